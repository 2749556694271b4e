package sqlscript

import (
	"context"
	"errors"
	"fmt"
	"io"
	"strings"

	"github.com/quorate/quorate/internal/sqlite"
	"github.com/quorate/quorate/internal/value"
	"github.com/quorate/quorate/snapshot/sqldump"
)

// Script describes a script that was run.
type Script struct {
	Statements  int
	Conditional []string // tables that it creates IF NOT EXISTS
	Drops       []string // its DROP … IF EXISTS statements
}

// MissingError is the use of a table that the script does not create.
type MissingError struct {
	Table string
	line  *sqldump.LineError
}

func (e *MissingError) Error() string { return e.line.Error() }
func (e *MissingError) Unwrap() error { return e.line }

// stepsPerCheck is the number of instructions that SQLite runs between checks of the context.
const stepsPerCheck = 100_000

// Run runs a script in a new database. It skips queries, and refuses statements that affect anything outside of that
// database. With crlf, the script's lines end in \r\n, which sqlite3 reads as \n, also in strings. collations, if not
// nil, finds those that the sqlite3 shell adds to SQLite.
func Run(ctx context.Context, path string, in io.Reader, crlf bool, collations func(string) sqlite.Collation) (*Script, error) {
	db, err := sqlite.Open(path, sqlite.Create)
	if err != nil {
		return nil, err
	}
	if collations != nil {
		db.SetCollations(collations)
	}
	r := runner{db: db, crlf: crlf}
	err = db.Exec("PRAGMA journal_mode=MEMORY; PRAGMA synchronous=OFF; PRAGMA cache_size=-65536;")
	db.SetLimit(sqlite.LimitAttached, 0)
	db.SetProgress(stepsPerCheck, func() bool { return ctx.Err() != nil })
	if err == nil {
		err = r.run(ctx, sqldump.NewReader(in, sqldump.SQLite, 0, 1))
	}
	if ctx.Err() != nil {
		err = ctx.Err()
	}
	return &r.script, errors.Join(err, db.Close())
}

type runner struct {
	db        *sqlite.Conn
	crlf      bool
	script    Script
	began     int // line of the last BEGIN
	temporary int // line that creates the last temporary table
}

func (r *runner) run(ctx context.Context, script *sqldump.Reader) error {
	for ctx.Err() == nil {
		s, err := script.Next()
		if errors.Is(err, io.EOF) {
			if !r.db.Autocommit() {
				return &sqldump.LineError{Line: r.began, Problem: "the transaction that begins here has no COMMIT", Hint: "Is the file truncated?"}
			}
			if r.temporary > 0 && r.finds("SELECT 1 FROM sqlite_temp_schema") {
				return &sqldump.LineError{Line: r.temporary, Problem: "a temporary table would be lost", Hint: "Remove TEMPORARY, or drop the table at the end."}
			}
			return nil
		}
		if err == nil {
			err = r.statement(s)
		}
		if err != nil {
			return err
		}
	}
	return ctx.Err()
}

// pragmas change the meaning of a script. Others are skipped: they change the file or the connection.
var pragmas = []string{"foreign_keys", "defer_foreign_keys", "ignore_check_constraints", "recursive_triggers", "legacy_alter_table", "writable_schema", "encoding"}

func (r *runner) statement(s sqldump.Statement) error {
	if r.crlf {
		s.Text = strings.ReplaceAll(s.Text, "\r\n", "\n")
	}
	r.script.Statements++
	words := strings.FieldsFunc(s.Text[:min(len(s.Text), 200)], func(c rune) bool { return strings.ContainsRune(" \t\r\n(=;", c) })
	word := func(i int, list ...string) bool {
		for _, w := range list {
			if i < len(words) && strings.EqualFold(words[i], w) {
				return true
			}
		}
		return false
	}
	switch {
	case s.Text[0] == '.':
		line, _, _ := strings.Cut(s.Text, "\n")
		return &sqldump.LineError{Line: s.Line, Problem: sqldump.Abbreviate(line) + " is a command of the sqlite3 shell, not SQL", Hint: "Remove the line; or run the file with sqlite3, and import the database."}
	case word(0, "PRAGMA") && !word(1, pragmas...), word(0, "SELECT", "VALUES", "EXPLAIN", "VACUUM"):
		return nil
	case word(0, "ROLLBACK") && !word(1, "TO") && !word(2, "TO"), word(0, "ATTACH", "DETACH"):
		_, why := sqldump.Classify(s.Text)
		why.Line = s.Line
		return why
	case word(0, "BEGIN"):
		r.began = s.Line
	case word(0, "CREATE") && word(1, "TEMP", "TEMPORARY"):
		r.temporary = s.Line
	case word(0, "DROP") && word(2, "IF"):
		r.script.Drops = append(r.script.Drops, s.Text)
	case word(0, "CREATE") && word(1, "TABLE") && word(2, "IF"):
		r.script.Conditional = append(r.script.Conditional, sqldump.CreatedTable(s.Text))
	}
	err := r.exec(s.Text)
	var refused *sqlite.Error
	if !errors.As(err, &refused) {
		return err
	}
	if table := sqldump.ChangedTable(s.Text); table != "" && r.isShadow(table) {
		// DB Browser for SQLite exports the virtual table and its shadow tables, without row numbers.
		return &sqldump.LineError{Line: s.Line, Problem: table + " is part of a virtual table, and cannot be written directly", Hint: "Import the database file instead of its script."}
	}
	if refused.Offset < 0 { // not a syntax error
		if row := r.failingRow(s); row != nil {
			s = *row
		}
	}
	return explain(s, refused)
}

// isShadow reports whether a table stores the content of a virtual table.
func (r *runner) isShadow(table string) bool {
	return r.finds("SELECT 1 FROM pragma_table_list WHERE lower(name) = lower(?1) AND type = 'shadow'", value.String(table))
}

// finds reports whether a query returns a row.
func (r *runner) finds(query string, args ...value.Value) bool {
	s, _, err := r.db.Prepare(query, false)
	if err != nil {
		return false
	}
	defer s.Finalize()
	if err := s.Bind(args); err != nil {
		return false
	}
	found, err := s.Step()
	return found && err == nil
}

// exec executes one statement.
func (r *runner) exec(text string) error {
	s, _, err := r.db.Prepare(text, false)
	if err != nil || s == nil {
		return err
	}
	defer s.Finalize()
	for more := true; more && err == nil; {
		more, err = s.Step()
	}
	return err
}

// failingRow returns the row for which an INSERT of several rows fails, nil if there is none.
func (r *runner) failingRow(s sqldump.Statement) *sqldump.Statement {
	for _, row := range sqldump.SplitInsert(s, sqldump.SQLite) {
		if r.exec(row.Text) != nil {
			return &row
		}
	}
	return nil
}

// explain adds the line and the text to an error of SQLite.
func explain(s sqldump.Statement, refused *sqlite.Error) error {
	line, text := s.Line, s.Text
	if at := refused.Offset; at > 0 && at <= len(text) {
		line += strings.Count(text[:at], "\n")
		text = text[strings.LastIndexByte(text[:at], '\n')+1:]
	}
	named := &sqldump.LineError{Line: line, Problem: fmt.Sprintf("%s, in: %s", refused.Message, sqldump.Abbreviate(text))}
	if refused.Code.Primary() == sqlite.Full {
		named.Hint = "The file is read in the directory for temporary files. Set TMPDIR to one with more space."
	}
	if table, found := strings.CutPrefix(refused.Message, "no such table: "); found {
		return &MissingError{strings.TrimPrefix(table, "main."), named}
	}
	return named
}
