package node

import (
	"fmt"
	"io"
	"strings"
	"testing"

	"github.com/jackc/pgx/v5/pgconn"

	"github.com/quorate/quorate/internal/vfs"
)

// firstRow executes a query string, and returns the first row of its last result or the error.
func firstRow(t *testing.T, conn *pgconn.PgConn, sql string) string {
	results, err := conn.Exec(t.Context(), sql).ReadAll()
	if err != nil {
		return err.Error()
	}
	if rows := results[len(results)-1].Rows; len(rows) > 0 {
		return fmt.Sprintf("%s", rows[0])
	}
	return ""
}

func expectRow(t *testing.T, conn *pgconn.PgConn, sql, want string) {
	t.Helper()
	if got := firstRow(t, conn, sql); !strings.Contains(got, want) || want == "" && got != "" {
		t.Fatalf("%s: %q, want %q", sql, got, want)
	}
}

// TestLargeCopy copies more than fits into one entry. The leader changes while the pieces are sent.
func TestLargeCopy(t *testing.T) {
	c := startClusterWith(t, 3, func(int) vfs.FS { return vfs.OS{} }, func(c *Config) { c.SnapshotBytes, c.SnapshotEntries, c.SegmentBytes = 24<<20, 100_000, 1<<20 })
	follower := c.nodes[(c.leader(t)+1)%3]
	conn, other := connectTo(t, follower), connectTo(t, follower)
	expectRow(t, conn, "CREATE TABLE t (v text)", "")
	const rows = 360
	line := strings.Repeat("x", 99_999) + "\n"
	from, to := io.Pipe()
	done := make(chan error, 1)
	go func() {
		_, err := conn.CopyFrom(t.Context(), from, "COPY t (v) FROM STDIN")
		from.Close()
		done <- err
	}()
	io.WriteString(to, strings.Repeat(line, rows))
	until(t, "the progress shows all rows", func() bool {
		return firstRow(t, other, "SELECT relid::regclass, command, bytes_processed, tuples_processed FROM pg_stat_progress_copy") == "[t COPY FROM 36000000 360]"
	})
	expectRow(t, other, "SELECT count(*) FROM t", "[0]")
	next := follower.progress.applied() + 1
	to.Close()
	if err := follower.progress.wait(t.Context(), next); err != nil {
		t.Fatal(err)
	}
	until(t, "the follower leads", func() bool {
		_, err := follower.TransferLeadership(t.Context(), follower.cfg.Name)
		return err == nil
	})
	if err := <-done; err != nil {
		t.Fatal(err)
	}
	for _, n := range c.nodes {
		expectRow(t, connectTo(t, n), "SELECT count(*), sum(length(v)), (SELECT count(*) FROM _quorate_pieces) FROM t", "[360 35999640 0]")
	}
	expectRow(t, other, "SELECT count(*) FROM pg_stat_progress_copy", "[0]")
	until(t, "the log is compacted, although it has few entries", func() bool { return follower.view.Load().raft.Base > 0 })
}

// TestPiecesOfFailedCommit: the node deletes what it has sent ahead.
func TestPiecesOfFailedCommit(t *testing.T) {
	n := startCluster(t, 1).nodes[0]
	conn, other := connectTo(t, n), connectTo(t, n)
	expectRow(t, conn, "CREATE TABLE t (v text)", "")
	expectRow(t, conn, "BEGIN ISOLATION LEVEL SERIALIZABLE; SELECT count(v) FROM t; INSERT INTO t SELECT repeat('x', 100000) FROM generate_series(1, 50)", "")
	expectRow(t, other, "INSERT INTO t VALUES ('')", "")
	expectRow(t, conn, "COMMIT", "40001")
	until(t, "the pieces are deleted", func() bool { return firstRow(t, conn, "SELECT count(*) FROM _quorate_pieces") == "[0]" })
}

// TestFirstStatement: a new cluster has all features for the first statement of a client.
func TestFirstStatement(t *testing.T) {
	for _, sql := range []string{"CREATE SEQUENCE s", "CREATE TABLE t (id serial PRIMARY KEY); COMMENT ON SEQUENCE t_id_seq IS 'x'"} {
		c := launchCluster(t, 3, func(int) vfs.FS { return vfs.OS{} }, func(*Config) {})
		expectRow(t, connectTo(t, c.nodes[1]), sql, "")
	}
}

// TestTransactionInMixedCluster: the refusal of a transaction names the member that has to be upgraded.
func TestTransactionInMixedCluster(t *testing.T) {
	c := startClusterWith(t, 3, func(int) vfs.FS { return vfs.OS{} }, func(cfg *Config) { cfg.released = cfg.Name == "n3" })
	for _, n := range c.nodes[:2] {
		until(t, "all members are connected", func() bool { return !strings.Contains(fmt.Sprint(n.levelNotes()), "not been connected") })
		conn := connectTo(t, n)
		expectRow(t, conn, "CREATE TABLE t"+n.cfg.Name+" (n int)", "")
		expectRow(t, conn, "BEGIN; INSERT INTO tn1 VALUES (1); COMMIT", "")
		expectRow(t, conn, "BEGIN", "")
		expectRow(t, conn, "INSERT INTO tn1 VALUES (2)",
			"interactive transactions cannot be used yet: n3 runs version test, which supports level 0 at most (SQLSTATE 0A000)")
	}
}

// TestNumbersOfLongStatement: a statement that leaves the log to run as a transaction leaves no gap.
func TestNumbersOfLongStatement(t *testing.T) {
	conn := connectTo(t, startCluster(t, 1).nodes[0])
	expectRow(t, conn, "CREATE TABLE t (id serial, n int)", "")
	expectRow(t, conn, "INSERT INTO t (n) SELECT n FROM generate_series(0, 700000) n WHERE n & 65535 = 0", "")
	expectRow(t, conn, "SELECT min(id), max(id), nextval('t_id_seq') FROM t", "[1 11 12]")
}

// TestTemporaryLimits has the cases in which temporary tables differ from PostgreSQL's.
func TestTemporaryLimits(t *testing.T) {
	n := startCluster(t, 1).nodes[0]
	conn := connectTo(t, n)
	expectRow(t, conn, "CREATE TYPE mood AS ENUM ('sad')", "")
	before := n.Schema().Version
	expectRow(t, conn, "CREATE TEMP TABLE t (m mood, n serial); INSERT INTO t VALUES ('sad')", "")
	if index := n.progress.applied(); uint64(index) != before {
		t.Errorf("the log has grown from %d to %d", before, index)
	}
	expectRow(t, conn, "EXPLAIN SELECT * FROM t", "[")
	expectRow(t, connectTo(t, n), "DROP TYPE mood", "")
	expectRow(t, conn, "SELECT relname FROM pg_class WHERE relname = 't'", "[t]")
	expectRow(t, conn, "ALTER TABLE t DROP m; SELECT * FROM t", "[1]")
	expectRow(t, conn, "CREATE TEMP TABLE a (id integer PRIMARY KEY AUTOINCREMENT)", "0A000")
	if err := loadText(t, n, "dump", "-- Quorate SQL dump, format 2\nCREATE TABLE \"⟦temp⟧u\" (a INTEGER) STRICT;\n", 1<<20); !strings.Contains(fmt.Sprint(err), "temporary") {
		t.Errorf("an import of a temporary table: %v", err)
	}
}
