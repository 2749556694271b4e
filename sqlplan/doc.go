// Package sqlplan translates PostgreSQL's SQL to SQLite's. It parses a statement, checks it against a Schema, and
// returns a Plan: whether the statement reads, writes or changes the session, its SQL for SQLite, and the types of
// its parameters and results. Errors are *errcode.Error with PostgreSQL's code, message and position.
//
// Planning is a pure function. It uses no clock and no files, and its only state is the Cache.
//
//	text ──lexer──▶ tokens ──parser──▶ tree ──resolver──▶ typed tree ──printer──▶ SQLite SQL
//	                                            ▲
//	                                         Schema
//
// # Differences between PostgreSQL and SQLite
//
// SQL that the planner does not understand is refused with 42601, or with 0A000 and a hint. It is never passed on,
// because SQLite would accept much of it with another meaning. Where the databases differ silently, the plan does
// what PostgreSQL does:
//
//   - $n becomes ?n. SQLite would number $n by appearance.
//   - A literal of unknown type gets the type of the other operand: compared with an integer, '2' is 2. Constants are
//     converted to their stored form.
//   - Operands that PostgreSQL cannot compare are refused (42883).
//   - Integer arithmetic that may overflow, and division by what may be zero, call checked functions (pgfunc's q_add,
//     q_div …). Smallint and integer are calculated in 64 bits. If the result is too large for its type, it is an error
//     to store or send it.
//   - DISTINCT ON finds the first row of each group with row_number(). Intervals are compared by q_interval_order.
//   - ORDER BY puts NULLs last, or first with DESC. For columns that cannot be NULL the SQL does not say so, and SQLite
//     can use an index.
//   - The columns of a SELECT with aggregates must be grouped or aggregated (42803).
//   - Set operations have PostgreSQL's precedence, and joins with commas its grouping. Columns of a subquery get unique
//     names.
//   - A query used as a value is refused if it returns several rows (21000).
//   - sum() of bigint and numeric, and avg() of all exact numbers, are pgfunc's aggregates.
//   - LIMIT NULL means no limit, DEFAULT in VALUES is the column's default, GREATEST and LEAST ignore NULLs, and ->>
//     returns text.
//
// # Types
//
// Every column value has the stored form of the column's type (package pgtype). Literals are converted while
// planning. Parameters get the column's type, and pgwire converts them. Other expressions are converted by q_assign_T
// if PostgreSQL has an assignment cast, and refused if it has none (42804). Tables are STRICT. What a type demands
// beyond its storage class is a CHECK named "quorate <type> <modifiers>", from which the state machine makes
// PostgreSQL's error.
//
// Numerics are exact (decimal.go). At feature level 0 they have the digits of a double (scale.go).
//
// A column without a type, which PostgreSQL does not have, can hold any value. Comparisons and arithmetic with it
// follow SQLite's rules.
//
// # Arrays
//
// In SQLite an array is a text in JSON (package pgtype), from which json_each reads the elements. Equal arrays have the same text,
// so = needs no function, and UNIQUE, GROUP BY and DISTINCT are right. Other comparisons and ORDER BY use the key that q_array_order
// returns. Functions that return sets are json_each over an array; several of them are read together. x = ANY (array) is IN with
// json_each if the array does not depend on the row, so that SQLite can use an index, and q_array_any otherwise.
//
// An assignment to a[i] or a[l:u] becomes one to the column, whose new value q_array_set returns.
//
// # Keys
//
// A primary key of one integer column is an alias for SQLite's rowid, the fastest key. SQLite ignores its DEFAULT, so the
// planner adds that to each INSERT without the column. For a missing or NULL key SQLite would choose an id: that is refused
// while planning (23502). If a key turns out to be NULL later, it is replaced by an empty text, which SQLite refuses as a key
// (SQLITE_MISMATCH).
//
// # Sequences
//
// The state machine has the sequences, and SQLite functions such as nextval() change them. The DEFAULT of SERIAL and IDENTITY
// columns calls nextval(). A SELECT that calls it or setval() is a Write. currval() also needs what the session has got
// (SequenceNumbers). Stored definitions call a sequence by its key, its first name.
//
// Below feature.ClockReset, SERIAL and IDENTITY become INTEGER PRIMARY KEY AUTOINCREMENT, for SERIAL with a comment that tells them
// apart. Such columns stay as they are.
//
// # Names
//
// Unquoted names are converted to lower case. Names are truncated to 63 bytes, and compared without regard to ASCII
// case, as in SQLite. The resolver replaces a written name by a stored name, which begins with the key of its schema
// (namespace.go). So plans depend on the search path (search_path.go).
//
// # Row locks
//
// Plan.SQL ignores FOR UPDATE and similar clauses. Plan.Locking has what an interactive transaction needs to lock the rows:
// the query with their keys, and apart from it the values of LIMIT and OFFSET. Plan.Picks are such queries inside other
// statements. The transaction executes them first, and gives their results to Plan.PickedSQL as arguments.
//
// # Steps
//
// MERGE and statements with a data-modifying WITH have Plan.Steps in place of SQL: queries that see the state before the statement,
// and changes that read the rows of these (steps.go). Other clauses that SQLite lacks become joins (grouping_sets.go) or queries around
// the resolved one (rewrite.go).
//
// # Triggers and full text search
//
// Calls of user-defined functions, and triggers that call them, reach package procedural (resolve_routine.go, resolve_trigger.go).
// SQLite itself fires triggers of its own form, with a body between BEGIN and END. CREATE VIRTUAL TABLE … USING fts5 creates a
// full text index, which is searched with table MATCH 'words'.
package sqlplan
