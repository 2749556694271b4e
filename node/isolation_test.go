package node

import (
	"context"
	"flag"
	"fmt"
	"math"
	"os"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
	"testing"

	"github.com/jackc/pgx/v5/pgconn"
	"github.com/rs/zerolog"

	"github.com/quorate/quorate/internal/vfs"
	"github.com/quorate/quorate/node/locks"
)

var isolationPostgres = flag.String("node.postgres", "",
	"connection string of an empty database of PostgreSQL 15: TestIsolation writes its results into testdata/isolation")

// isolationDifferences has the scripts whose results differ from PostgreSQL's, one in each line, by the reason.
var isolationDifferences = map[string]string{
	"at SERIALIZABLE all of a table counts as read, and only COMMIT fails": `
skew/a report between two writers, serializable
snapshots/serializable, only one reads what the other writes`,
	"a delete of a parent does not wait for the delete of its child": `
references/deleted child`,
	"an insert does not wait for a change of the row that has its key": `
timeouts/lock_timeout of a single statement`,
	"a deferred foreign key locks the parent at the statement, not at COMMIT": `
deferred/parent deleted before commit
deferred/commit waits for the delete of the parent
deferred/commit waits, and the delete is rolled back
deferred/parent inserted by another`,
	"a statement that has waited runs again on the newest rows": `
predicates/delete by a value that is being changed, read committed
waits/another row matches after the wait
waits/the row is deleted and inserted again
waits/a subquery after the wait`,
	"a write fails if the triggers of its table are newer than the snapshot": `
routines/a trigger that is newer than the snapshot`,
	"queries take no locks of tables": `
ddl/new column
ddl/new column waits for a reader
tables/statements during access exclusive
tables/later statements wait behind the lock
timeouts/lock_timeout of a table lock`,
	"locks are held until the transaction ends, also after ROLLBACK TO": `
deadlocks/the loser tries again since the savepoint
deadlocks/after a savepoint
savepoints/a row locked before and changed after
savepoints/rollback to a savepoint frees later locks
savepoints/a unique key`,
}

// isolationWording matches errors of which only the SQLSTATE is compared. SQLite does not tell which foreign key is violated,
// and a conflict does not tell updates from deletes.
var isolationWording = regexp.MustCompile(`(ERROR (?:23503|40001)): .*`)

// TestIsolation runs the scripts of several sessions in testdata/isolation on three nodes, and compares the results with
// those of PostgreSQL 15. This command gets them from a database whose tables it removes:
//
//	go test ./node -run TestIsolation -node.postgres 'host=… dbname=…'
func TestIsolation(t *testing.T) {
	paths, err := filepath.Glob("testdata/isolation/*.txt")
	if err != nil || len(paths) == 0 {
		t.Fatal("no scripts", err)
	}
	if *isolationPostgres != "" {
		server := isolationOnPostgres(t, *isolationPostgres)
		for _, path := range paths {
			f := readIsolationFile(t, path)
			for i, s := range f.scripts {
				f.scripts[i].lines = server.run(t, f.head, s)
			}
			if err := os.WriteFile(path, []byte(f.String()), 0o644); err != nil {
				t.Fatal(err)
			}
		}
		return
	}

	reasons := map[string]string{}
	for reason, names := range isolationDifferences {
		for name := range strings.Lines(strings.TrimSpace(names)) {
			reasons[strings.TrimSpace(name)] = reason
		}
	}
	server := isolationOnCluster(t, startClusterWith(t, 3, func(int) vfs.FS { return vfs.OS{} }, func(c *Config) { c.Logger = zerolog.Nop() }))
	for _, path := range paths {
		f := readIsolationFile(t, path)
		for _, s := range f.scripts {
			name := strings.TrimSuffix(filepath.Base(path), ".txt") + "/" + s.name
			reason := reasons[name]
			delete(reasons, name)
			t.Run(name, func(t *testing.T) {
				lines := server.run(t, f.head, s)
				equal := slices.EqualFunc(lines, s.lines, func(a, b string) bool {
					return isolationWording.ReplaceAllString(a, "$1") == isolationWording.ReplaceAllString(b, "$1")
				})
				if !equal {
					t.Logf("results:\n%s\nPostgreSQL's:\n%s", strings.Join(lines, "\n"), strings.Join(s.lines, "\n"))
				}
				if equal && reason != "" {
					t.Errorf("the results are PostgreSQL's: remove the script from isolationDifferences (%s)", reason)
				} else if !equal && reason == "" {
					t.Error("the results differ")
				}
			})
		}
	}
	for name := range reasons {
		t.Errorf("isolationDifferences has %s, which does not exist", name)
	}
}

// isolationOnPostgres runs scripts on PostgreSQL.
func isolationOnPostgres(t *testing.T, connString string) isolationServer {
	ctx := context.Background()
	connect := func(t *testing.T, deadlockTimeout string) *pgconn.PgConn {
		t.Helper()
		cfg, err := pgconn.ParseConfig(connString)
		if err != nil {
			t.Fatal(err)
		}
		cfg.RuntimeParams["deadlock_timeout"] = deadlockTimeout
		conn, err := pgconn.ConnectConfig(ctx, cfg)
		if err != nil {
			t.Fatal(err)
		}
		return conn
	}
	observer := connect(t, "1s")
	t.Cleanup(func() { observer.Close(ctx) })
	return isolationServer{
		clear: func(t *testing.T) {
			if _, err := observer.Exec(ctx, "DROP SCHEMA public CASCADE; CREATE SCHEMA public").ReadAll(); err != nil {
				t.Fatal(err)
			}
		},
		connect: func(t *testing.T, session int, last bool) *pgconn.PgConn {
			if last {
				return connect(t, "10ms")
			}
			return connect(t, "1h") // it never looks for deadlocks
		},
		allWait: func(t *testing.T, sessions []*pgconn.PgConn) bool {
			var ids []string
			for _, s := range sessions {
				ids = append(ids, fmt.Sprint(s.PID()))
			}
			// Autovacuum sometimes locks a table of the catalogue for a moment. Their numbers are below 16384.
			results, err := observer.Exec(ctx, "SELECT count(DISTINCT pid) FROM pg_locks WHERE NOT granted AND pid IN ("+strings.Join(ids, ", ")+
				") AND NOT (locktype = 'relation' AND relation < 16384)").ReadAll()
			if err != nil {
				t.Fatal(err)
			}
			return string(results[0].Rows[0][0]) == fmt.Sprint(len(sessions))
		},
	}
}

// isolationOnCluster runs the sessions of scripts on different nodes.
func isolationOnCluster(t *testing.T, c *cluster) isolationServer {
	connect := func(t *testing.T, session int, _ bool) *pgconn.PgConn {
		t.Helper()
		n := c.nodes[session%len(c.nodes)]
		conn, err := pgconn.Connect(context.Background(), fmt.Sprintf("postgres://quorate@%s/quorate", n.listeners.sql.Addr()))
		if err != nil {
			t.Fatal(err)
		}
		return conn
	}
	observer := connect(t, 0, false)
	t.Cleanup(func() { observer.Close(context.Background()) })
	return isolationServer{
		clear: func(t *testing.T) {
			t.Helper()
			ctx := context.Background()
			results, err := observer.Exec(ctx, "SELECT relname FROM pg_class WHERE relkind = 'r' AND relnamespace = 'public'::regnamespace ORDER BY oid DESC").ReadAll()
			if err != nil {
				t.Fatal(err)
			}
			for _, row := range results[0].Rows { // those that refer to others come first
				if _, err := observer.Exec(ctx, "DROP TABLE "+string(row[0])).ReadAll(); err != nil {
					t.Fatal(err)
				}
			}
		},
		connect: connect,
		allWait: func(t *testing.T, sessions []*pgconn.PgConn) bool {
			before := c.waitingCalls()
			if len(before) != len(sessions) {
				return false
			}
			// A release may be on its way to the leader, and a grant on its way back. Other messages overtake neither.
			for range 2 {
				for _, n := range c.nodes {
					x := n.commands.Begin()
					lockRow(t, n, x, locks.Lock{Name: locks.Name{Space: math.MaxUint64, Key: uint64(n.id)}, Mode: locks.ForUpdate})
					n.unlock(x)
				}
			}
			return slices.Equal(before, c.waitingCalls())
		},
	}
}

// waitingCalls returns a line for each transaction that has asked for locks and not got them all.
func (c *cluster) waitingCalls() (lines []string) {
	for _, n := range c.nodes {
		for _, s := range n.waitingLocks() {
			if s.Waits.Mode != 0 {
				lines = append(lines, fmt.Sprint(n.id, s))
			}
		}
	}
	return lines
}
