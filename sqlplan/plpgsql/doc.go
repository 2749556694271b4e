// Package plpgsql parses PL/pgSQL (PostgreSQL manual, chapter 43). Package procedural executes it.
//
// Expressions, types and SQL statements stay text: they are planned when they are reached, with the schema of that moment.
package plpgsql
