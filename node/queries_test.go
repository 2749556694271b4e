package node

import (
	"context"
	"errors"
	"fmt"
	"os"
	"strings"
	"testing"

	"github.com/cockroachdb/datadriven"
	"github.com/jackc/pgx/v5/pgconn"
)

// TestQueries executes each line of the commands in testdata/queries as a statement. The results of "run" are those of
// PostgreSQL 15, and those of "own" are not. To get the former from a server, whose schema public is dropped:
//
//	PGT_DSN='host=/tmp user=postgres dbname=test' go test ./node -run TestQueries -args -rewrite
func TestQueries(t *testing.T) {
	dsn := os.Getenv("PGT_DSN")
	datadriven.Walk(t, "testdata/queries", func(t *testing.T, path string) {
		conn := emptyDatabase(t, dsn)
		datadriven.RunTest(t, path, func(t *testing.T, d *datadriven.TestData) string {
			if d.Cmd == "own" && dsn != "" {
				return d.Expected
			}
			var b strings.Builder
			for statement := range strings.Lines(d.Input) {
				b.WriteString(answerInOneLine(t, conn, statement) + "\n")
			}
			return b.String()
		})
	})
}

// emptyDatabase connects to PostgreSQL, or to a new node if dsn is empty.
func emptyDatabase(t *testing.T, dsn string) *pgconn.PgConn {
	if dsn == "" {
		c := startCluster(t, 1)
		c.awaitLevel(t)
		return connectTo(t, c.nodes[0])
	}
	conn, err := pgconn.Connect(t.Context(), dsn)
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() { conn.Close(context.Background()) })
	if err := conn.Exec(t.Context(), "DROP SCHEMA public CASCADE; CREATE SCHEMA public").Close(); err != nil {
		t.Fatal(err)
	}
	return conn
}

// answerInOneLine returns the command tag and the rows of a statement, or its SQLSTATE.
func answerInOneLine(t *testing.T, conn *pgconn.PgConn, statement string) string {
	result := conn.ExecParams(t.Context(), statement, nil, nil, nil, nil).Read()
	if e := (*pgconn.PgError)(nil); errors.As(result.Err, &e) {
		return e.Code
	} else if result.Err != nil {
		t.Fatal(result.Err)
	}
	line := result.CommandTag.String()
	for _, row := range result.Rows {
		values := make([]string, len(row))
		for i, v := range row {
			if values[i] = string(v); v == nil {
				values[i] = "NULL"
			}
		}
		line += fmt.Sprintf(" (%s)", strings.Join(values, ", "))
	}
	return line
}
