// Package procedural executes user-defined functions, procedures, DO blocks and the triggers that call functions.
//
// Such code runs only on the client's node, in an interactive transaction, and the log gets the rows that it has changed. So it
// need not be deterministic, and it holds up nobody. Each expression is a query: package sqlplan plans it with the variables as
// parameters, and SQLite computes it.
//
// Code runs in one of two places:
//
//   - Between statements: DO, CALL, AFTER triggers, statement triggers, and functions that a query without tables calls. Its
//     statements are like those of the client. For a call, the query is stopped, and repeated with the result (statement.go).
//   - Inside a statement that SQLite is executing: BEFORE ROW triggers, and functions that are called for rows. Its statements
//     are a part of that one (sqlfsm/nested.go), and cannot change the schema.
//
// # Files
//
//	interpreter.go  what the interpreter needs of the session
//	statement.go    executes an SQL statement, and answers its calls
//	trigger.go      fires triggers
//	before.go       BEFORE ROW triggers
//	copy.go         the triggers of COPY FROM
//	call.go         calls a routine
//	frame.go        variables
//	query.go        plans the expressions and statements of a routine
//	convert.go      gives values the types of variables and results
//	control.go      blocks, conditions and loops
//	action.go       the other statements of PL/pgSQL
//	cursor.go       cursors
//	raise.go        RAISE, ASSERT and GET DIAGNOSTICS
package procedural
