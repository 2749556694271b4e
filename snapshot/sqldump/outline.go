package sqldump

import (
	"errors"
	"fmt"
	"io"
	"slices"
	"strings"

	"github.com/quorate/quorate/internal/sqltext"
)

// Outline decides how a PostgreSQL script is imported. pg_dump first creates a table with its columns only, and adds
// keys and defaults after the rows, by ALTER TABLE. The Outline moves them into CREATE TABLE. It skips what a cluster does not
// have, such as roles.
type Outline struct {
	Statements int // to execute
	CRLFLine   int // Reader.CRLFLine
	instead    map[int64]replacement
	skipped    []skipped
	extensions []string
	defining   []Statement
	other      *Statement // the \connect to another database

	drafts []*draft          // all tables
	tables map[string]*draft // tables that were not dropped, by lower-case name
}

// replacement is executed instead of a statement. If its text is "", nothing is.
type replacement struct {
	text   string
	format Format
}

// skipped counts the statements that are skipped for one reason.
type skipped struct {
	reason string
	line   int // of the first
	count  int
}

// Survey reads a whole script. extensions are those that a cluster can create.
func Survey(in io.Reader, extensions ...string) (*Outline, error) {
	o := &Outline{extensions: extensions, instead: make(map[int64]replacement), tables: make(map[string]*draft)}
	r := NewReader(in, PostgreSQL, 0, 1)
	for {
		s, err := r.Next()
		if errors.Is(err, io.EOF) {
			o.CRLFLine = r.CRLFLine()
			o.end()
			return o, nil
		}
		if err == nil {
			o.Statements++
			err = o.read(s)
		}
		if err != nil {
			return nil, err
		}
	}
}

// Revise returns the text to execute for a statement, "" for nothing, and its format. revised reports whether it
// differs from the statement.
func (o *Outline) Revise(s Statement) (text string, format Format, revised bool) {
	if r, ok := o.instead[s.End]; ok {
		return r.text, r.format, true
	}
	return s.Text, PostgreSQL, false
}

// Definitions returns the DDL statements to execute, and those that set their search path.
func (o *Outline) Definitions() []Statement {
	var all []Statement
	for _, s := range o.defining {
		if s.Text, _, _ = o.Revise(s); s.Text != "" {
			all = append(all, s)
		}
	}
	return all
}

// Notes describe what is not imported.
func (o *Outline) Notes() []string {
	var notes []string
	for _, s := range o.skipped {
		more := ""
		if s.count > 1 {
			more = fmt.Sprintf(" and %d more", s.count-1)
		}
		notes = append(notes, fmt.Sprintf("%s (line %d%s)", s.reason, s.line, more))
	}
	return notes
}

// replace sets the text to execute instead of the statement that ends at an offset.
func (o *Outline) replace(end int64, text string, format Format) {
	if text == "" {
		o.Statements--
	}
	o.instead[end] = replacement{text, format}
}

func (o *Outline) skip(s Statement, reason string) {
	o.replace(s.End, "", "")
	for i := range o.skipped {
		if o.skipped[i].reason == reason {
			o.skipped[i].count++
			return
		}
	}
	o.skipped = append(o.skipped, skipped{reason, s.Line, 1})
}

const (
	noRoles     = "owners, roles and privileges are not imported: a cluster has none"
	noDatabases = "databases are not created: everything is imported into one, which --database chooses"
	noComments  = "comments are imported only for schemas and what they contain"
	noExtension = "extensions that are not built in are not imported"
	noEscapes   = "backslashes in strings are ordinary characters, although the file sets standard_conforming_strings to off"
	noObjects   = "large objects are not imported"
	noStorage   = "storage settings of tables are not imported"
	noSession   = "settings for dates and time zones are not used: dates are read as year-month-day or month/day/year, times without a zone as UTC"
)

func (o *Outline) read(s Statement) error {
	if s.Text[0] == '\\' {
		return o.readCommand(s)
	}
	t := postgresTokens(s.Text[:min(len(s.Text), 200)])
	word := func(i int, words ...string) bool { return i < len(t) && t[i].Is(words...) }
	if o.other != nil && (word(0, "INSERT") || word(0, "CREATE") && !word(1, "DATABASE")) {
		return &LineError{o.other.Line, "the file continues with another database: " + Abbreviate(o.other.Text), "Import each database separately: pg_dump DATABASE | quorate import -"}
	}
	if SetsPath(s.Text) || word(0, "CREATE", "ALTER", "DROP") && word(1, "SCHEMA") {
		clear(o.tables) // names may mean other tables from here on
	}
	if word(0, "CREATE", "ALTER", "DROP") || SetsPath(s.Text) {
		o.defining = append(o.defining, s)
	}
	switch {
	case word(0, "INSERT"):
	case word(0, "CREATE") && word(1, "TABLE", "UNLOGGED"):
		o.readTable(s)
	case word(0, "DROP") && word(1, "TABLE"):
		o.forget(postgresTokens(s.Text)[2:])
	case word(0, "ALTER") && word(1, "TABLE"):
		o.readAlter(s)
	case word(0, "CREATE", "DROP", "ALTER") && word(1, "DATABASE"):
		o.skip(s, noDatabases)
	case word(0, "CREATE", "DROP", "ALTER") && word(1, "ROLE", "USER", "GROUP"), word(0, "GRANT", "REVOKE"),
		word(0, "ALTER") && (word(1, "DEFAULT") || hasWords(t, "OWNER", "TO")):
		o.skip(s, noRoles)
	case word(0, "COMMENT"):
		if !word(2, "TABLE", "VIEW", "INDEX", "SEQUENCE", "COLUMN", "CONSTRAINT", "TRIGGER", "SCHEMA", "TYPE", "DOMAIN", "MATERIALIZED", "FUNCTION", "PROCEDURE") {
			o.skip(s, noComments)
		}
	case word(0, "CREATE", "DROP") && word(1, "EXTENSION"):
		builtIn := func(name string) bool { return hasWords(t, name) || hasWords(t, `"`+name+`"`) }
		if !slices.ContainsFunc(o.extensions, builtIn) {
			o.skip(s, noExtension)
		}
	case word(0, "CREATE") && word(1, "SCHEMA") && word(2, "public"):
		o.replace(s.End, "CREATE SCHEMA IF NOT EXISTS public", PostgreSQL)
	case word(0, "SET") && (word(1, "datestyle", "timezone") || word(1, "TIME")) && !hasWords(t, "UTC") && !hasWords(t, "ISO"):
		o.skip(s, noSession)
	case word(0, "SET") && word(1, "standard_conforming_strings") && hasWords(t, "off"):
		o.skip(s, noEscapes)
	case word(0, "SELECT") && (hasWords(t, "lo_create") || hasWords(t, "lo_open") || hasWords(t, "lowrite") || hasWords(t, "lo_close")):
		o.skip(s, noObjects)
	}
	return nil
}

// hasWords reports whether words follow each other somewhere, quoted or not.
func hasWords(tokens []sqltext.Token, words ...string) bool {
	for i := range tokens {
		n := 0
		for n < len(words) && i+n < len(tokens) && strings.EqualFold(strings.Trim(tokens[i+n].Text, "'"), words[n]) {
			n++
		}
		if n == len(words) {
			return true
		}
	}
	return false
}

// readCommand skips or refuses a command of psql.
func (o *Outline) readCommand(s Statement) error {
	name, _, _ := strings.Cut(s.Text[1:], " ")
	switch name {
	case "c", "connect":
		if len(o.drafts) > 0 {
			o.other = &s
		}
		o.skip(s, noDatabases)
	case "encoding", "set", "unset", "echo", "qecho", "warn", "timing", "pset", "x", "a", "t", "H", "o":
		o.replace(s.End, "", "")
	default:
		return CheckCommand(s)
	}
	return nil
}

// CheckCommand returns an error if a statement is a command of psql.
func CheckCommand(s Statement) error {
	if s.Text[0] != '\\' {
		return nil
	}
	return &LineError{s.Line, fmt.Sprintf("%s is a command of psql, not SQL", Abbreviate(s.Text)), "Remove the line, or run the file with psql."}
}
