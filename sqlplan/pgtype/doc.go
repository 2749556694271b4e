// Package pgtype has PostgreSQL's types: their object ids, names and modifiers, the form in which SQLite stores their
// values (the canonical form), and the conversions between it and the formats of the wire protocol.
//
// ParseText and ParseBinary convert parameters and literals to the stored form, Cast converts between types, and
// AppendText and AppendBinary write results. Errors are *errcode.Error with PostgreSQL's codes and messages.
//
// # Stored forms
//
//	type                      class            stored form
//	smallint integer bigint   INTEGER
//	oid                       INTEGER          0 … 4294967295
//	boolean                   INTEGER          0 or 1
//	real double precision     REAL             no NaN: SQLite has none
//	numeric                  TEXT             1.50, NaN (package pgnum)
//	numeric, inexact form    INTEGER or REAL  INTEGER if it is an integer of 64 bits,
//	                                           else the double whose shortest
//	                                           decimal form is the number; a number
//	                                           without one is refused (22003)
//	text varchar name "char"  TEXT
//	character(n)              TEXT             without trailing blanks; output adds
//	                                           them again
//	bytea                     BLOB
//	timestamp                 TEXT             2026-03-01 14:05:09.250000
//	timestamptz               TEXT             the same, in UTC
//	date                      TEXT             2026-03-01
//	time                      TEXT             14:05:09.250000
//	interval                  TEXT             1 year 2 mons 3 days 04:05:06.7
//	uuid                      TEXT             lower case, with hyphens
//	json                      TEXT             as given
//	jsonb                     TEXT             as PostgreSQL prints it
//	array                     TEXT             a JSON array of the elements' forms; bytea as \x00ff
//	row                       TEXT             the same, after a heading: ["a:23,b:25",1,"x"]
//	range                     TEXT             [1,5) with the bounds' forms, or empty
//
// Dates, times and intervals are those of package pgtime. Their texts have the order of the times, so that SQLite's comparison
// and max() are right. Intervals are compared with q_interval_order (package pgfunc), but unique indexes
// compare them as text: there '1 day' and '24 hours' differ.
//
// At feature level 0 they are those of version 0.1.0 (Encoding.Released, files released_….go): only years 0001 to 9999, and only
// DateStyle "ISO, MDY".
//
// Each further dimension of an array is an array in it. A dimension whose subscripts do not begin at 1 is a JSON object with the
// subscripts as names: [0:1]={a,b} is {"0":"a","1":"b"}. Arrays are compared with Array.AppendOrder. In arrays of intervals and
// numerics, equal elements can have different forms (SameStored).
//
// # Computed values
//
// AppendText and AppendBinary also accept what SQLite computes: a double without a fraction for an integer, a time
// without a fraction, and text that the type can read. Other values are refused with 22P02, and an integer that
// overflowed into a double with 22003. JSON is written as it is stored; jsonb from SQLite's own functions has their
// spacing unless it is cast to jsonb again.
//
// # Tests
//
// testdata has the answers of PostgreSQL 15. This updates them:
//
//	PGT_DSN='host=/tmp user=postgres' go test -tags capture -run Capture ./sqlplan/pgtype ./sqlplan/pgfunc
package pgtype
