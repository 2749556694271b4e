package node

import (
	"errors"
	"os"
	"path/filepath"
	"reflect"
	"strings"
	"testing"

	"github.com/jackc/pgx/v5"
	"github.com/jackc/pgx/v5/pgconn"
	"github.com/jackc/pgx/v5/pgtype"
)

// answerOf executes a statement, and returns its columns and rows or its SQLSTATE, each line with an indentation.
func answerOf(t *testing.T, c *pgx.Conn, sql string) string {
	t.Helper()
	result := c.PgConn().ExecParams(t.Context(), sql, nil, nil, nil, nil).Read()
	var e *pgconn.PgError
	if errors.As(result.Err, &e) {
		return "    ERROR " + e.Code + "\n"
	} else if result.Err != nil {
		t.Fatalf("%s: %v", sql, result.Err)
	}
	if len(result.Rows) == 0 {
		return ""
	}
	cells := make([]string, len(result.FieldDescriptions))
	for i, f := range result.FieldDescriptions {
		cells[i] = f.Name
	}
	text := strings.Join(cells, " | ")
	for _, row := range result.Rows {
		for i, v := range row {
			if cells[i] = strings.ReplaceAll(string(v), "\n", `\n`); v == nil {
				cells[i] = "NULL"
			}
		}
		text += "\n    " + strings.Join(cells, " | ")
	}
	return "    " + text + "\n"
}

// reloadLine makes a script go on in a new cluster, which has imported a dump of the present one.
const reloadLine = "-- after dump and import\n"

func TestTypes(t *testing.T) { runScripts(t, "testdata/types/*.txt") }

// runScripts runs the scripts that match a pattern. Each line is a statement, and the indented lines after it are the answer of PostgreSQL 15.
// The flag node.postgres records them. It drops the schema public of that database.
func runScripts(t *testing.T, pattern string) {
	paths, err := filepath.Glob(pattern)
	if err != nil || len(paths) == 0 {
		t.Fatal("no scripts", err)
	}
	for _, path := range paths {
		t.Run(filepath.Base(path), func(t *testing.T) {
			text, err := os.ReadFile(path)
			if err != nil {
				t.Fatal(err)
			}
			var statements, answers []string
			for line := range strings.Lines(string(text)) {
				if strings.HasPrefix(line, " ") {
					answers[len(answers)-1] += line
				} else {
					statements, answers = append(statements, line), append(answers, "")
				}
			}
			if *isolationPostgres != "" {
				recordAnswers(t, path, statements)
				return
			}
			n := startCluster(t, 3).nodes[1]
			c := connect(t, n)
			for i, sql := range statements {
				if sql == reloadLine {
					n = reloaded(t, n)
					c = connect(t, n)
				}
				if got := answerOf(t, c, sql); got != answers[i] {
					t.Errorf("%s%sPostgreSQL answers:\n%s", sql, got, answers[i])
				}
			}
		})
	}
}

// reloaded checks that the members of a cluster are equal, and returns a new node with its dump.
func reloaded(t *testing.T, n *Node) *Node {
	if report := compare(t, n); report.Verdict != "equal" {
		t.Error(showReport(report))
	}
	next := startCluster(t, 1).nodes[0]
	if err := loadText(t, next, "dump", dumpText(t, n), 1<<20); err != nil {
		t.Fatal(err)
	}
	return next
}

func recordAnswers(t *testing.T, path string, statements []string) {
	c, err := pgx.Connect(t.Context(), *isolationPostgres)
	if err != nil {
		t.Fatal(err)
	}
	defer c.Close(t.Context())
	if _, err := c.Exec(t.Context(), "DROP SCHEMA public CASCADE; CREATE SCHEMA public; SET TIME ZONE 'UTC'"); err != nil {
		t.Fatal(err)
	}
	var b strings.Builder
	for _, sql := range statements {
		if sql == reloadLine {
			answerOf(t, c, "reset statement_timeout")
		}
		b.WriteString(sql + answerOf(t, c, sql))
	}
	if err := os.WriteFile(path, []byte(b.String()), 0o644); err != nil {
		t.Fatal(err)
	}
}

// TestTypesInBinary: a driver that reads composite types from the catalogues can send and receive them, and ranges, in the binary format.
func TestTypesInBinary(t *testing.T) {
	n := startCluster(t, 1).nodes[0]
	execSQL(t, n, "CREATE DOMAIN positive AS int CHECK (VALUE > 0)", "CREATE TYPE item AS (n positive, name text, data bytea, span int4range)",
		"CREATE TABLE t (one item, many item[])")
	c := connect(t, n)
	for _, name := range []string{"positive", "item", "_item"} {
		loaded, err := c.LoadType(t.Context(), name)
		if err != nil {
			t.Fatal(name, err)
		}
		c.TypeMap().RegisterType(loaded)
	}
	type item struct {
		N    int32
		Name *string
		Data []byte
		Span pgtype.Range[int32]
	}
	sent := item{N: 1, Data: []byte{0, 255}, Span: pgtype.Range[int32]{Lower: -3, LowerType: pgtype.Inclusive, UpperType: pgtype.Unbounded, Valid: true}}
	var one item
	var many []item
	var record any
	var text string
	err := c.QueryRow(t.Context(), "INSERT INTO t VALUES ($1, $2) RETURNING one, many, ROW(2, 'b'), one::text", sent, []item{sent, sent}).Scan(&one, &many, &record, &text)
	got, want := []any{one, many, record, text}, []any{sent, []item{sent, sent}, []any{int32(2), "b"}, `(1,,"\\x00ff","[-3,)")`}
	if err != nil || !reflect.DeepEqual(got, want) {
		t.Errorf("received %v, %v; want %v", got, err, want)
	}
	sent.N = 0
	var e *pgconn.PgError
	if _, err := c.Exec(t.Context(), "SELECT $1::item", sent); !errors.As(err, &e) || e.ConstraintName != "positive_check" {
		t.Errorf("a field that violates its domain: %v", err)
	}
}
