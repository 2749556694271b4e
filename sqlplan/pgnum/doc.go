// Package pgnum has the values of PostgreSQL's type numeric: exact decimal numbers with a scale, NaN and the infinities. Results
// have the digits that PostgreSQL 15 gives them. Errors are *errcode.Error.
//
// A number is stored as the text that clients see, such as 1.50. CompareText orders these texts by value.
//
// All calculations use integers, so that every machine gets the same digits.
package pgnum
