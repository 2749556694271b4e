// Package sqldump writes a database as SQL text, and reads SQL scripts statement by statement, for quorate dump and
// quorate import.
//
// Write reads the database from a Source. A Reader returns the statements of a dump, of sqlite3's .dump or of any other
// script, with their line numbers; ParseInsert returns the values of an INSERT of literals. The package opens no files
// and does not know the state machine.
//
// # Reading
//
//	file ──Decode──▶ text and format ──Reader──▶ statements ──Outline──▶ statements to execute
//
// Decode detects the encoding and the SQL dialect of a file. A Reader turns the rows of COPY into INSERTs. The Outline
// is for PostgreSQL's scripts: it moves the keys that ALTER TABLE adds later into CREATE TABLE, and skips what is not
// supported. Package sqlscript runs scripts for sqlite3.
//
// # Format of dumps
//
// Two programs read a dump: quorate import, and the sqlite3 shell from version 3.40 on.
//
//	-- Quorate SQL dump, format 2                 import recognizes a dump by this line
//	-- in sqlite3, …                              what is different in a database that sqlite3 makes
//	PRAGMA foreign_keys=OFF;                      for sqlite3: rows are in any order,
//	PRAGMA ignore_check_constraints=ON;           and were checked before
//	BEGIN;                                        for sqlite3: all or nothing
//	CREATE TABLE "_quorate_definitions" …         see below
//	CREATE TABLE "_quorate_types" …               the columns' PostgreSQL types
//	CREATE TABLE "_quorate_namespaces" …; INSERT  databases, schemas and types of users (registries.go)
//	CREATE TABLE … ; INSERT INTO "_quorate_types" …   each table, and its types
//	INSERT INTO sqlite_sequence …                 the last numbers of AUTOINCREMENT
//	CREATE TABLE "_quorate_sequences" …; INSERT … sequences, if there are any
//	INSERT INTO … VALUES …                        rows, many in a statement, one in a line
//	CREATE INDEX …, VIEW …, TRIGGER …             after the rows, so that no trigger fires
//	CREATE TABLE "_quorate_comments" …; INSERT …  what COMMENT ON says, if there are comments
//	COMMIT;
//	PRAGMA ignore_check_constraints=OFF;
//	-- end of dump: 2 tables, 7 rows              missing in a truncated dump
//
// Rows of a table without INTEGER PRIMARY KEY have their rowid. Generated columns are left out, as are statistics,
// which ANALYZE computes again. Of a full text index there are the CREATE statement and the rows or, if it indexes
// another table, the command that rebuilds it, but not the tables in which SQLite stores it.
//
// Indexes and views are in the order in which they were created. SQLite looks up a view's tables when the view is used,
// so the order of views does not matter.
//
// # Definitions for sqlite3
//
// When the shell creates a CHECK, a generated column or an index, it refuses functions that it does not have: Quorate's
// own (q_add, q_numeric_mul …) and those of later SQLite versions. It also parses views and triggers completely. For a
// definition with such a function, the dump therefore has two statements:
//
//	-- in sqlite3, …                              what is different there, if anything
//	INSERT INTO "_quorate_definitions" … VALUES
//	('table','t',0,'CREATE TABLE …','5a158af4');  Quorate's definition
//	CREATE TABLE …;                               the one for sqlite3, if there is one
//
// A Reader returns the first instead of both. The checksum covers both: if one was edited, the dump is refused. For
// sqlite3, _quorate_definitions is an ordinary table. With it, a dump of a database that sqlite3 has made from a dump
// is the same text again, except for later changes.
//
// There are also two statements for definitions that the shell would read differently (CRLF in them) or that are nested
// too deeply for SQLite's parser (shellinput.go).
//
// functions.go has sqlite3's equivalent of each function, and whether its result is exactly the same. If it is not, a
// generated column becomes an ordinary column: the INSERTs contain its values, and a mark after its name tells
// ParseInsert to leave them out. A unique index is then not unique. A CHECK or an index without an equivalent is left
// out. Each difference is noted at its place and at the beginning of the dump.
//
// # Values
//
// Each value is read back bit for bit (AppendLiteral). Text that cannot be quoted is written as CAST(X'…' AS TEXT):
// invalid UTF-8, NUL, and carriage returns, which the shell drops before a newline.
package sqldump
