package sqlscript

import (
	"context"
	"errors"
	"fmt"
	"path/filepath"
	"strings"
	"testing"

	"github.com/cockroachdb/datadriven"

	"github.com/quorate/quorate/internal/sqlite"
	"github.com/quorate/quorate/internal/value"
	"github.com/quorate/quorate/snapshot/sqldump"
)

// TestRun shows the databases that scripts create, or their errors. The lines of a script in "run crlf" end in \r\n.
//
//	go test ./snapshot/sqlscript -run TestRun -rewrite
func TestRun(t *testing.T) {
	datadriven.RunTest(t, "testdata/run", func(t *testing.T, d *datadriven.TestData) string {
		path := filepath.Join(t.TempDir(), "db")
		text, crlf := d.Input+"\n", d.HasArg("crlf")
		if crlf {
			text = strings.ReplaceAll(text, "\n", "\r\n")
		}
		script, err := Run(t.Context(), path, strings.NewReader(text), crlf, nil)
		var missing *MissingError
		var line *sqldump.LineError
		switch {
		case errors.As(err, &missing):
			return fmt.Sprintf("%v (table %q is missing)\n", err, missing.Table)
		case errors.As(err, &line):
			return strings.TrimSpace(err.Error()+". "+line.Hint) + "\n"
		case err != nil:
			t.Fatal(err)
		}
		return fmt.Sprintf("%d statements, IF NOT EXISTS: %q\n%s", script.Statements, script.Conditional, contents(t, path))
	})
}

// contents returns the schema and the rows of a database as text.
func contents(t *testing.T, path string) string {
	db, err := sqlite.Open(path, sqlite.Existing)
	if err != nil {
		t.Fatal(err)
	}
	defer db.Close()
	var b strings.Builder
	query := func(sql string, each func(row []value.Value)) {
		err := db.Query(sql, func(row []value.Value) error {
			each(row)
			return nil
		})
		if err != nil {
			t.Fatal(err)
		}
	}
	var tables []string
	query(`SELECT name, type, sql FROM sqlite_schema WHERE name NOT LIKE 'sqlite_%' AND name NOT LIKE '%\_%' ESCAPE '\'`, func(row []value.Value) {
		b.WriteString(row[2].Text() + "\n")
		if row[1].Text() == "table" {
			tables = append(tables, row[0].Text())
		}
	})
	for _, table := range tables {
		query(`SELECT * FROM "`+table+`"`, func(row []value.Value) {
			fmt.Fprintf(&b, "%s %s\n", table, sqldump.AppendRow(nil, row))
		})
	}
	return b.String()
}

// TestRunStops: a long statement ends with its context.
func TestRunStops(t *testing.T) {
	ctx, cancel := context.WithCancel(t.Context())
	const endless = "CREATE TABLE t AS WITH RECURSIVE n(i) AS (SELECT 1 UNION ALL SELECT i + 1 FROM n) SELECT count(*) FROM n;"
	read := readerFunc(func(b []byte) (int, error) {
		defer cancel() // the statement begins next
		return copy(b, endless), nil
	})
	if _, err := Run(ctx, filepath.Join(t.TempDir(), "db"), read, false, nil); !errors.Is(err, context.Canceled) {
		t.Errorf("error %v", err)
	}
}

type readerFunc func(b []byte) (int, error)

func (f readerFunc) Read(b []byte) (int, error) { return f(b) }
