// Package pgregex has PostgreSQL's regular expressions (manual, section 9.7.3), with back references and lookaround.
//
// An expression is compiled to a program, which a backtracking machine runs. The machine tries no branch twice at the same position,
// so a search takes linear time unless there are back references or lookaround. It counts its steps.
//
// Of the matches that begin first, the longest one is found, or the shortest if the expression prefers that. If the groups can divide
// that match in several ways, repeated groups and alternatives may get other parts than in PostgreSQL. Classes such as \w have only ASCII
// characters, as in the locale C.
package pgregex
