package node

import (
	"bytes"
	"context"
	"errors"
	"fmt"
	"os"
	"strconv"
	"strings"
	"testing"

	"github.com/cockroachdb/datadriven"
	"github.com/jackc/pgx/v5/pgconn"
)

// TestCopy compares COPY with PostgreSQL 15's answers. To get them from a server for new or changed commands:
//
//	PGT_DSN='host=/tmp user=postgres dbname=test' go test ./node -run TestCopy$ -args -rewrite
//
// The commands are:
//
//	sql   executes the statements
//	copy  executes the first line, and sends the others as its data; with quoted, these are Go strings without ends of
//	      lines. It shows what COPY TO returns
//
// Errors are shown without details and hints.
func TestCopy(t *testing.T) {
	connect := func() *pgconn.PgConn {
		conn, err := pgconn.Connect(t.Context(), os.Getenv("PGT_DSN"))
		if err != nil {
			t.Fatal(err)
		}
		t.Cleanup(func() { conn.Close(context.Background()) })
		return conn
	}
	if os.Getenv("PGT_DSN") == "" {
		c := startCluster(t, 1)
		c.awaitLevel(t)
		connect = func() *pgconn.PgConn {
			return connectTo(t, c.nodes[0])
		}
	}
	datadriven.Walk(t, "testdata/copy", func(t *testing.T, path string) {
		conn := connect()
		datadriven.RunTest(t, path, func(t *testing.T, d *datadriven.TestData) string {
			if d.Cmd == "sql" {
				var tags []string
				results, err := conn.Exec(t.Context(), d.Input).ReadAll()
				for _, r := range results {
					tags = append(tags, r.CommandTag.String())
				}
				return strings.Join(tags, ", ") + "\n" + showCopyError(t, err)
			}
			statement, data, _ := strings.Cut(d.Input, "\n")
			if data != "" && !d.HasArg("quoted") {
				data += "\n"
			}
			if d.HasArg("quoted") && data != "" {
				var b strings.Builder
				for _, line := range strings.Split(data, "\n") {
					text, err := strconv.Unquote(line)
					if err != nil {
						t.Fatalf("%s: %s: %v", path, line, err)
					}
					b.WriteString(text)
				}
				data = b.String()
			}
			var out bytes.Buffer
			var tag pgconn.CommandTag
			var err error
			if strings.Contains(strings.ToLower(statement), "to stdout") {
				tag, err = conn.CopyTo(t.Context(), &out, statement)
			} else {
				tag, err = conn.CopyFrom(t.Context(), strings.NewReader(data), statement)
			}
			text := out.String()
			if d.HasArg("quoted") && text != "" {
				text = strconv.Quote(text) + "\n"
			}
			return text + tag.String() + "\n" + showCopyError(t, err)
		})
	})
}

func connectTo(t testing.TB, n *Node) *pgconn.PgConn {
	conn, err := pgconn.Connect(t.Context(), fmt.Sprintf("postgres://quorate@%s/quorate", n.listeners.sql.Addr()))
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() { conn.Close(context.Background()) })
	return conn
}

func showCopyError(t *testing.T, err error) string {
	var e *pgconn.PgError
	if err == nil {
		return ""
	}
	if !errors.As(err, &e) {
		t.Fatal(err)
	}
	text := fmt.Sprintf("%s: %s\n", e.Code, e.Message)
	if e.Position != 0 {
		text = fmt.Sprintf("%s at %d: %s\n", e.Code, e.Position, e.Message)
	}
	if e.Where != "" {
		text += e.Where + "\n"
	}
	return text
}
