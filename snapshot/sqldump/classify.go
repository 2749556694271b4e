package sqldump

import (
	"strings"

	"github.com/quorate/quorate/internal/sqltext"
)

// Kind is how import treats a statement of SQLite's SQL.
type Kind uint8

// The kinds of statement.
const (
	Rows      Kind = iota // changes rows
	Define                // CREATE, DROP, REINDEX
	Types                 // inserts into typesTable
	Comments              // inserts into commentsTable
	Sequences             // inserts into sequencesTable
	Registry              // inserts into a registry
	Sequence              // inserts into sqlite_sequence
	Analyze               // ANALYZE, which needs a command of its own
	Skip                  // not needed in a cluster
	Refuse                // not possible in a cluster
)

// Classify returns the kind of a statement of SQLite's SQL, by its first words. why is the reason for Refuse, without a
// line.
func Classify(text string) (kind Kind, why *LineError) {
	s := sqltext.Scanner{SQL: text}
	first := strings.ToUpper(s.Next())
	switch first {
	case "BEGIN", "COMMIT", "END", "SAVEPOINT", "RELEASE", "PRAGMA", "VACUUM", "SELECT", "VALUES", "EXPLAIN":
		return Skip, nil
	case "ROLLBACK":
		return Refuse, &LineError{Problem: "ROLLBACK: the file undoes what it has written. sqlite3 ends the dump of a damaged database like this"}
	case "ATTACH", "DETACH":
		return Refuse, &LineError{Problem: first + ": other database files cannot be attached"}
	case "ANALYZE":
		if t := strings.ToLower(sqltext.NameOf(s.Next())); t == "sqlite_schema" || t == "sqlite_master" {
			return Skip, nil // it loads statistics, which import computes again
		}
		return Analyze, nil
	case "CREATE":
		return classifyCreate(&s)
	case "DROP", "REINDEX":
		return Define, nil
	case "ALTER":
		return Refuse, &LineError{Problem: "ALTER TABLE cannot be imported from a file in SQLite's SQL", Hint: "Run it with psql, or import the file with --format postgresql."}
	case "INSERT", "REPLACE", "UPDATE", "DELETE", "WITH":
		return classifyChange(first, &s)
	}
	return Refuse, &LineError{Problem: "this is not an SQL statement: " + Abbreviate(text)}
}

func classifyCreate(s *sqltext.Scanner) (Kind, *LineError) {
	token := strings.ToUpper(s.Next())
	if token == "TEMP" || token == "TEMPORARY" {
		return Refuse, &LineError{Problem: "temporary objects cannot be imported"}
	}
	if token != "TABLE" {
		return Define, nil
	}
	token = s.Next()
	if strings.EqualFold(token, "IF") {
		s.Next() // NOT
		s.Next() // EXISTS
		token = s.Next()
	}
	switch name := strings.ToLower(sqltext.NameOf(token)); {
	case isRegistry(name), name == typesTable, name == commentsTable, name == sequencesTable, name == definitionsTable, name == "sqlite_sequence", strings.HasPrefix(name, "sqlite_stat"):
		return Skip, nil // the cluster creates them itself
	}
	return Define, nil
}

// classifyChange returns the kind of a statement that changes rows, by its table.
func classifyChange(first string, s *sqltext.Scanner) (Kind, *LineError) {
	token := s.Next()
	if first == "WITH" {
		return Rows, nil
	}
	for sqltext.IsOneOf(token, "OR", "REPLACE", "IGNORE", "ABORT", "FAIL", "INTO", "FROM") {
		token = s.Next()
	}
	table := strings.ToLower(sqltext.NameOf(token))
	switch {
	case table == typesTable && first == "INSERT":
		return Types, nil
	case isRegistry(table) && first == "INSERT":
		return Registry, nil
	case table == commentsTable && first == "INSERT":
		return Comments, nil
	case table == sequencesTable && first == "INSERT":
		return Sequences, nil
	case table == "sqlite_sequence" && first == "INSERT":
		return Sequence, nil
	case table == definitionsTable, table == "sqlite_sequence", strings.HasPrefix(table, "sqlite_stat"):
		return Skip, nil
	case table == "sqlite_schema", table == "sqlite_master":
		return Refuse, &LineError{Problem: "the file creates a virtual table by writing to " + table + ", which is not possible in a cluster",
			Hint: "Import the database file itself instead of its .dump: quorate import FILE.sqlite"}
	}
	return Rows, nil
}

// CreatedTable returns the table of a CREATE TABLE.
func CreatedTable(text string) string {
	s := sqltext.Scanner{SQL: text}
	for token := s.Next(); token != ""; token = s.Next() {
		if sqltext.IsOneOf(token, "CREATE", "TABLE", "IF", "NOT", "EXISTS") {
			continue
		}
		if s.Next() == "." { // main.t
			return sqltext.NameOf(s.Next())
		}
		return sqltext.NameOf(token)
	}
	return ""
}

// ChangedTable returns the table of an INSERT, UPDATE, DELETE or DROP, "" for other statements.
func ChangedTable(text string) string {
	s := sqltext.Scanner{SQL: text}
	first := s.Next()
	if !sqltext.IsOneOf(first, "INSERT", "REPLACE", "UPDATE", "DELETE", "DROP") {
		return ""
	}
	token := s.Next()
	for sqltext.IsOneOf(token, "OR", "REPLACE", "IGNORE", "ABORT", "FAIL", "INTO", "FROM", "TABLE", "VIEW", "IF", "EXISTS") {
		token = s.Next()
	}
	if s.Next() == "." { // main.t
		return sqltext.NameOf(s.Next())
	}
	return sqltext.NameOf(token)
}

// SessionOnly reports whether a statement of PostgreSQL's SQL is a query or changes only its session, like the settings
// at the beginning of pg_dump's files. A query that calls setval() is not.
func SessionOnly(text string) bool {
	s := sqltext.Scanner{SQL: text}
	first := s.Next()
	if sqltext.IsOneOf(first, "SELECT") && hasWords(postgresTokens(text), "setval") {
		return false
	}
	return sqltext.IsOneOf(first, "SELECT", "VALUES", "TABLE", "SET", "RESET", "SHOW")
}

// SetsPath reports whether a statement of PostgreSQL's SQL may change the search path.
func SetsPath(text string) bool {
	s := sqltext.Scanner{SQL: text}
	if !sqltext.IsOneOf(s.Next(), "SET", "RESET", "SELECT") {
		return false
	}
	t := postgresTokens(text)
	return hasWords(t, "search_path") || hasWords(t, "SET", "SCHEMA") || hasWords(t, "RESET", "ALL")
}

// Abbreviate returns the beginning of a statement in one line.
func Abbreviate(text string) string {
	const most = 60
	short := strings.Join(strings.Fields(text[:min(len(text), 4*most)]), " ")
	if len(short) > most {
		short = strings.ToValidUTF8(short[:most], "") + "…"
	}
	return short
}
