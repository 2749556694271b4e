// Package pgjson reads, compares, queries and changes JSON as PostgreSQL's operators and functions do (manual, section 9.16).
//
// A document is its text, which must be valid JSON: package pgtype checks it before it is stored. A part of a document is a
// slice of that text. So json keeps its blanks and the order of its keys, and numbers keep all their digits.
//
// Functions that return jsonb need documents in jsonb's canonical form (pgtype.ParseText), and return that form.
package pgjson
