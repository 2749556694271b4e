package node

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"testing"
	"time"

	"github.com/jackc/pgx/v5"
	"github.com/jackc/pgx/v5/pgconn"

	"github.com/quorate/quorate/internal/errcode"
	"github.com/quorate/quorate/node/locks"
)

// TestTransactionSnapshot: in a REPEATABLE READ transaction all queries see the same state, also after DDL, and after a
// statement was cancelled and ROLLBACK TO has ended the failed state. A cursor WITH HOLD does too after its transaction.
func TestTransactionSnapshot(t *testing.T) {
	c := startCluster(t, 1)
	reader, writer := connect(t, c.nodes[0]), connect(t, c.nodes[0])
	ctx := context.Background()
	exec := func(c *pgx.Conn, sql string) {
		t.Helper()
		if _, err := c.PgConn().Exec(ctx, sql).ReadAll(); err != nil {
			t.Fatalf("%s: %v", sql, err)
		}
	}
	exec(writer, "CREATE TABLE t (id int PRIMARY KEY); INSERT INTO t VALUES (1), (2)")
	exec(reader, "DECLARE h CURSOR WITH HOLD FOR SELECT id FROM t ORDER BY id")
	exec(reader, "BEGIN ISOLATION LEVEL REPEATABLE READ")
	count := func(when string, want int) {
		t.Helper()
		var got int
		if err := reader.QueryRow(ctx, "SELECT count(*) FROM t").Scan(&got); err != nil || got != want {
			t.Errorf("%s: %d rows, %v; want %d", when, got, err, want)
		}
	}
	count("at first", 2)
	exec(writer, "INSERT INTO t VALUES (3)")
	count("after an INSERT", 2)
	exec(writer, "ALTER TABLE t ADD COLUMN more text")
	count("after DDL", 2)

	exec(reader, "SAVEPOINT a; SET LOCAL statement_timeout = 50")
	_, err := reader.Exec(ctx, "WITH RECURSIVE n (i) AS (SELECT 1 UNION ALL SELECT i + 1 FROM n) SELECT count(*) FROM n")
	var e *pgconn.PgError
	if !errors.As(err, &e) || e.Code != string(errcode.QueryCanceled) {
		t.Fatalf("an endless query: %v", err)
	}
	exec(reader, "ROLLBACK TO a")
	count("after ROLLBACK TO", 2)
	exec(reader, "COMMIT")
	count("after COMMIT", 3)

	rows, err := reader.Query(ctx, "FETCH ALL FROM h", pgx.QueryExecModeExec)
	if err != nil {
		t.Fatal(err)
	}
	ids, err := pgx.CollectRows(rows, pgx.RowTo[int])
	if err != nil || len(ids) != 2 {
		t.Errorf("the cursor has %v, %v", ids, err)
	}
}

// TestTransactionStatus: the outcome of a transaction is known on every node, and asking for that of an open one ends it.
func TestTransactionStatus(t *testing.T) {
	c := startCluster(t, 3)
	ctx := context.Background()
	client, observer := connect(t, c.nodes[0]), connect(t, c.nodes[1])
	value := func(c *pgx.Conn, sql string) (text string) {
		t.Helper()
		if err := c.QueryRow(ctx, sql).Scan(&text); err != nil {
			t.Fatalf("%s: %v", sql, err)
		}
		return text
	}
	if _, err := client.Exec(ctx, "CREATE TABLE t (id int PRIMARY KEY)"); err != nil {
		t.Fatal(err)
	}
	for i, test := range []struct{ end, want string }{{"COMMIT", "committed"}, {"ROLLBACK", "aborted"}, {"", "aborted"}} {
		tx, err := client.Begin(ctx)
		if err != nil {
			t.Fatal(err)
		}
		id := value(client, "SELECT quorate_transaction_id()")
		if _, err := client.Exec(ctx, "INSERT INTO t VALUES ($1)", i); err != nil {
			t.Fatal(err)
		}
		if test.end != "" {
			if _, err := client.Exec(ctx, test.end); err != nil {
				t.Fatal(err)
			}
		}
		for range 2 {
			if got := value(observer, "SELECT quorate_transaction_status('"+id+"')"); got != test.want {
				t.Errorf("after %q the transaction is %s", test.end, got)
			}
		}
		if test.end == "" {
			var e *pgconn.PgError
			if err := tx.Commit(ctx); !errors.As(err, &e) || e.Code != string(errcode.SerializationFailure) {
				t.Errorf("COMMIT of a transaction that was ended: %v", err)
			}
		}
	}
	if got := value(observer, "SELECT count(*)::text FROM t"); got != "1" {
		t.Errorf("%s rows", got)
	}
}

// TestTransactionDefinitions: a transaction uses the tables that it defines, and after COMMIT they have what it has seen.
// Statements of others with DDL wait for locks as one command.
func TestTransactionDefinitions(t *testing.T) {
	c := startCluster(t, 1)
	one, other := connect(t, c.nodes[0]), connect(t, c.nodes[0])
	ctx := context.Background()
	run := func(c *pgx.Conn, sql string) string {
		t.Helper()
		results, err := c.PgConn().Exec(ctx, sql).ReadAll()
		if err != nil {
			t.Fatalf("%s: %v", sql, err)
		}
		return fmt.Sprintf("%s", results[len(results)-1].Rows)
	}
	run(one, "CREATE TABLE t (id int PRIMARY KEY, v int); INSERT INTO t VALUES (1, 0), (2, 0)")

	run(one, "BEGIN")
	run(one, "CREATE TABLE s (id serial PRIMARY KEY, v int)")
	if got := run(one, "INSERT INTO s (v) VALUES (1), (2) RETURNING id"); got != "[[1] [2]]" {
		t.Errorf("the new table numbers its rows %s", got)
	}
	run(other, "INSERT INTO t VALUES (3, 0)")
	run(one, "ALTER TABLE s ADD COLUMN at timestamptz DEFAULT now(), ADD COLUMN r double precision DEFAULT random()")
	run(one, "UPDATE s SET v = 9 WHERE id = 2")
	seen := run(one, "SELECT * FROM s")
	run(one, "COMMIT")
	if got := run(one, "SELECT * FROM s"); got != seen {
		t.Errorf("after COMMIT there is %s, before it was %s", got, seen)
	}

	run(one, "BEGIN")
	run(one, "UPDATE t SET v = 1 WHERE id = 1")
	run(one, "DECLARE rows CURSOR FOR SELECT i FROM generate_series(1, 5000) i")
	run(one, "FETCH rows")
	run(other, "CREATE TABLE n (id int); UPDATE t SET v = 2 WHERE id = 2")
	if got := run(one, "SELECT * FROM n"); got != "[]" {
		t.Errorf("a table that another session has just made has %s", got)
	}
	if got := run(one, "FETCH rows"); got != "[[2]]" {
		t.Errorf("the cursor goes on with %s", got)
	}
	run(one, "COMMIT")
}

// TestLockTable: after LOCK TABLE a transaction sees what others have committed while it waited.
func TestLockTable(t *testing.T) {
	c := startCluster(t, 1)
	holder, waiter := connect(t, c.nodes[0]), connect(t, c.nodes[0])
	ctx := context.Background()
	exec := func(c *pgx.Conn, sql string) error {
		_, err := c.PgConn().Exec(ctx, sql).ReadAll()
		return err
	}
	for _, sql := range []string{"CREATE TABLE t (id int)", "BEGIN", "LOCK TABLE t", "INSERT INTO t VALUES (1)"} {
		if err := exec(holder, sql); err != nil {
			t.Fatalf("%s: %v", sql, err)
		}
	}
	done := make(chan error, 1)
	go func() { done <- errors.Join(exec(waiter, "BEGIN"), exec(waiter, "LOCK TABLE t")) }()
	until(t, "the other session waits", func() bool {
		return slices.ContainsFunc(c.nodes[0].waitingLocks(), func(s locks.State) bool { return s.Waits.Mode != 0 })
	})
	if err := exec(holder, "COMMIT"); err != nil {
		t.Fatal(err)
	}
	if err := <-done; err != nil {
		t.Fatal(err)
	}
	var rows int
	if err := waiter.QueryRow(ctx, "SELECT count(*) FROM t").Scan(&rows); err != nil || rows != 1 {
		t.Errorf("it sees %d rows, %v", rows, err)
	}
}

// TestLongStatement: a statement that takes long can be cancelled, and others write meanwhile. One that is within its budget is
// executed as a whole.
func TestLongStatement(t *testing.T) {
	c := startCluster(t, 3)
	ctx := context.Background()
	long, other := connect(t, c.nodes[0]), connect(t, c.nodes[1])
	for _, sql := range []string{"CREATE TABLE t (id int PRIMARY KEY, v numeric)", "INSERT INTO t SELECT i, i FROM generate_series(1, 150) i"} {
		if _, err := other.Exec(ctx, sql); err != nil {
			t.Fatal(err)
		}
	}
	const endless = "UPDATE t SET v = (WITH RECURSIVE n (i) AS (SELECT 1 UNION ALL SELECT i + 1 FROM n) SELECT count(*) FROM n) WHERE id = 1"
	running, cancel := context.WithCancel(ctx)
	failed := make(chan error)
	go func() {
		_, err := long.Exec(running, endless)
		failed <- err
	}()
	for { // the statement has left the log when its node executes it as a transaction
		if c.nodes[0].fsm.ReadersActive() > 0 {
			break
		}
		select {
		case err := <-failed:
			t.Fatalf("the endless statement has ended: %v", err)
		case <-time.After(time.Millisecond):
		}
	}
	if _, err := other.Exec(ctx, "UPDATE t SET v = 0 WHERE id = 2"); err != nil {
		t.Error(err)
	}
	cancel()
	if err := <-failed; err == nil {
		t.Error("the endless statement has succeeded")
	}
	// Millions of steps, and one changed row.
	tag, err := other.Exec(ctx, "UPDATE t SET v = (SELECT count(*) FROM t a, t b, t c WHERE a.id + b.id + c.id > 0) WHERE id = 3")
	if err != nil || tag.RowsAffected() != 1 {
		t.Errorf("%v, %v", tag, err)
	}
	var v int
	if err := other.QueryRow(ctx, "SELECT v::int FROM t WHERE id = 3").Scan(&v); err != nil || v != 150*150*150 {
		t.Errorf("%d, %v", v, err)
	}
}

// TestDeadlockWithCommand: statements without BEGIN that close a circle of waiting transactions are executed again.
func TestDeadlockWithCommand(t *testing.T) {
	c := startCluster(t, 1)
	one, third, other := connect(t, c.nodes[0]), connect(t, c.nodes[0]), connect(t, c.nodes[0])
	exec := func(c *pgx.Conn, sql string) error {
		_, err := c.PgConn().Exec(context.Background(), sql).ReadAll()
		return err
	}
	must := func(c *pgx.Conn, sql string) {
		t.Helper()
		if err := exec(c, sql); err != nil {
			t.Fatalf("%s: %v", sql, err)
		}
	}
	// start runs SQL that waits, as so many do then.
	start := func(conn *pgx.Conn, sql string, waiting int) chan error {
		done := make(chan error, 1)
		go func() { done <- exec(conn, sql) }()
		until(t, "the statement waits", func() bool {
			n := 0
			for _, s := range c.nodes[0].waitingLocks() {
				if s.Waits.Mode != 0 {
					n++
				}
			}
			return n == waiting
		})
		return done
	}
	must(one, "CREATE TABLE t (id int PRIMARY KEY, v int); INSERT INTO t VALUES (1, 0), (2, 0), (3, 0)")
	must(one, "BEGIN; UPDATE t SET v = 1 WHERE id = 1")
	must(third, "BEGIN; UPDATE t SET v = 1 WHERE id = 3")
	command := start(other, "UPDATE t SET v = v + 1 WHERE id = 2; UPDATE t SET v = v + 1 WHERE id = 3; UPDATE t SET v = v + 1 WHERE id = 1", 1)
	update := start(one, "UPDATE t SET v = v + 1 WHERE id = 2", 2)
	must(third, "COMMIT") // the command goes on, to the row that the first transaction has
	if err := <-update; err != nil {
		t.Fatal(err)
	}
	must(one, "COMMIT")
	if err := <-command; err != nil {
		t.Fatal(err)
	}
	var values string
	if err := one.QueryRow(context.Background(), "SELECT string_agg(v::text, ' ' ORDER BY id) FROM t").Scan(&values); err != nil || values != "2 2 2" {
		t.Errorf("%s, %v", values, err)
	}
}
