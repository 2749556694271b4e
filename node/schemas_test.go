package node

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"io"
	"os"
	"regexp"
	"strings"
	"testing"

	"github.com/cockroachdb/datadriven"
	"github.com/jackc/pgx/v5/pgconn"
)

// TestSchemas runs statements about schemas, databases and other DDL, one in a line, through a follower. A line with \c NAME
// continues in the session of another database, \c in the first. Then the members must be equal, and a dump must bring back the same.
//
// With PGT_DSN for an empty database, a file runs against PostgreSQL, whose answers all but own.txt have.
func TestSchemas(t *testing.T) {
	datadriven.Walk(t, "testdata/schemas", func(t *testing.T, path string) {
		if dsn := os.Getenv("PGT_DSN"); dsn != "" {
			runLines(t, path, dsn)
			return
		}
		c := startCluster(t, 2)
		leader := c.leader(t)
		runLines(t, path, fmt.Sprintf("postgres://quorate@%s/quorate", c.nodes[1-leader].listeners.sql.Addr()))
		dump := dumpText(t, c.nodes[leader])
		if other := dumpText(t, c.nodes[1-leader]); other != dump {
			t.Errorf("the follower has\n%s\nthe leader\n%s", other, dump)
		}
		restored := startCluster(t, 1).nodes[0]
		if err := loadText(t, restored, "dump", dump, 2000); err != nil {
			t.Fatal(err)
		}
		if again := dumpText(t, restored); namespaceIDs.ReplaceAllString(again, "") != namespaceIDs.ReplaceAllString(dump, "") {
			t.Errorf("the import has made\n%s\nof\n%s", again, dump)
		}
	})
}

// namespaceIDs matches object ids that an import may change.
var namespaceIDs = regexp.MustCompile(`"OID":\d+`)

func runLines(t *testing.T, path, dsn string) {
	config, err := pgconn.ParseConfig(dsn)
	if err != nil {
		t.Fatal(err)
	}
	var out strings.Builder
	config.OnNotification = func(_ *pgconn.PgConn, n *pgconn.Notification) { fmt.Fprintln(&out, "notified:", n.Channel, n.Payload) }
	first, sessions := config.Database, map[string]*pgconn.PgConn{}
	run := func(line string) error {
		if name, ok := strings.CutPrefix(line, `\c`); ok {
			config.Database, line = cmp.Or(strings.TrimSpace(name), first), ""
		}
		if sessions[config.Database] == nil {
			conn, err := pgconn.ConnectConfig(t.Context(), config.Copy())
			if err != nil {
				return err
			}
			t.Cleanup(func() { conn.Close(context.Background()) })
			sessions[config.Database] = conn
		}
		results, err := sessions[config.Database].Exec(t.Context(), line).ReadAll()
		for _, r := range results {
			for _, row := range r.Rows {
				fmt.Fprintf(&out, "%s\n", row)
			}
		}
		return err
	}
	datadriven.RunTest(t, path, func(t *testing.T, d *datadriven.TestData) string {
		out.Reset()
		for line := range strings.SplitSeq(d.Input, "\n") {
			writeError(t, &out, run(line))
		}
		return out.String()
	})
}

// writeError writes an error of the server, for a duplicate key with the fields that name it.
func writeError(t *testing.T, out io.Writer, err error) {
	var e *pgconn.PgError
	if errors.As(err, &e) {
		fmt.Fprintf(out, "%s: %s\n", e.Code, e.Message)
		if e.Code == "23505" {
			fmt.Fprintln(out, " ", e.SchemaName, e.TableName, e.ConstraintName)
		}
	} else if err != nil {
		t.Fatal(err)
	}
}
