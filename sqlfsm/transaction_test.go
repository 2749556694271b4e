package sqlfsm

import (
	"context"
	"errors"
	"fmt"
	"math"
	"strings"
	"testing"

	"github.com/quorate/quorate/internal/value"
	"github.com/quorate/quorate/sqlplan"
)

// own is a client's transaction in a test.
type own struct {
	t *testing.T
	*Transaction
}

func beginTest(t *testing.T, f *FSM) own {
	t.Helper()
	tx, err := f.Begin(context.Background(), false)
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(tx.Close)
	return own{t, tx}
}

func (o own) plan(sql string) sqlplan.Bound {
	b := bound(sql)
	b.Plan.SchemaVersion = o.Schema().Version
	return b
}

// run executes a statement and keeps it. It returns the result in a line.
func (o own) run(sql string) string {
	o.t.Helper()
	if strings.HasPrefix(sql, "SELECT") {
		rows, err := o.Query(o.plan(sql))
		if err != nil {
			return showError(err)
		}
		defer rows.Close()
		return showRows(rows)
	}
	r, err := o.Execute(o.plan(sql))
	if err != nil {
		return showError(err)
	}
	if err := o.Keep(); err != nil {
		o.t.Fatal(err)
	}
	return fmt.Sprint(r.Affected)
}

// encode encodes a transaction that fits into one entry.
func (o own) encode() {
	if err := o.Encode(func(Piece) error { return fmt.Errorf("the transaction has pieces") }); err != nil {
		o.t.Fatal(err)
	}
}

// entry ends the transaction and returns its entry.
func (o own) entry(l *log) Entry {
	e := l.entry()
	h, err := DecodeHeader(e.Data)
	if err != nil {
		o.t.Fatal(err)
	}
	o.encode()
	e.Data = o.AppendTransaction(nil, &h, TransactionID{Number: 1})
	o.Close()
	return e
}

// TestTransaction shows what a transaction sees, and what others see, up to its entry.
func TestTransaction(t *testing.T) {
	r := newReplicas(t)
	do := func(sql, want string) {
		t.Helper()
		if got := r.apply(r.log.entry(bound(sql))); got != want {
			t.Errorf("%s: %s, want %s", sql, got, want)
		}
	}
	do("CREATE TABLE t (id INTEGER PRIMARY KEY, v TEXT UNIQUE) STRICT", "0")
	do("INSERT INTO t VALUES (1, 'a'), (2, 'b'), (3, 'c')", "3")
	tx := beginTest(t, r.f)
	const all = "SELECT id, v FROM t"
	step := func(sql, want string) {
		t.Helper()
		if got := tx.run(sql); got != want {
			t.Errorf("%s: %s, want %s", sql, got, want)
		}
	}
	step("UPDATE t SET v = 'x' WHERE id = 1", "1")
	step("INSERT INTO t VALUES (4, 'd')", "1")
	step(all, "(1, 'x') (2, 'b') (3, 'c') (4, 'd')")
	step("INSERT INTO t VALUES (5, 'b')", `error 23505: duplicate key value violates unique constraint "t_v_key" [table t] [constraint t_v_key]`)
	do("UPDATE t SET v = 'z' WHERE id = 2", "1")
	step(all, "(1, 'x') (2, 'b') (3, 'c') (4, 'd')")
	if got := queryLine(r.f, all); got != "(1, 'a') (2, 'z') (3, 'c')" {
		t.Errorf("others see %s", got)
	}
	if err := tx.Refresh(); err != nil {
		t.Fatal(err)
	}
	step(all, "(1, 'x') (2, 'z') (3, 'c') (4, 'd')")
	tx.Savepoint()
	step("CREATE TABLE n (a)", "0")
	step("INSERT INTO n VALUES (7)", "1")
	step("DELETE FROM t", "4")
	step("SELECT a FROM n", "(7)")
	tx.RollbackTo(1)
	step("CREATE TABLE m (a)", "0")
	step("INSERT INTO m VALUES (8)", "1")
	if got := r.apply(tx.entry(&r.log)); got != "" {
		t.Errorf("COMMIT: %s", got)
	}
	if got := queryLine(r.f, all) + queryLine(r.f, "SELECT a FROM m"); got != "(1, 'x') (2, 'z') (3, 'c') (4, 'd')(8)" {
		t.Errorf("after COMMIT: %s", got)
	}
	if d := r.difference(); d != "" {
		t.Error(d)
	}
}

// TestTransactionConflicts shows entries that are refused because others have changed what the transaction has seen.
func TestTransactionConflicts(t *testing.T) {
	const changed, schema = "error 40001: could not serialize access due to concurrent update", `error 40001: could not serialize access due to a concurrent change of table "t"`
	for _, test := range []struct{ own, other, want string }{
		{"UPDATE t SET v = 5 WHERE id = 1", "UPDATE t SET v = 9 WHERE id = 2", ""},
		{"UPDATE t SET v = 5 WHERE id = 1", "UPDATE t SET v = 9 WHERE id = 1", changed},
		{"UPDATE t SET v = v WHERE id = 1", "DELETE FROM t WHERE id = 1", changed},
		{"DELETE FROM t WHERE id = 1", "UPDATE t SET v = 9 WHERE id = 1", changed},
		{"INSERT INTO t VALUES (8, 'new', 1)", "INSERT INTO t VALUES (7, 'new', 1)", `error 23505: duplicate key value violates unique constraint "t_u_key" [table t] [constraint t_u_key]`},
		{"INSERT INTO h VALUES ('x')", "INSERT INTO h VALUES ('y')", ""}, // both get the next hidden rowid
		{"INSERT INTO k VALUES (1)", "DELETE FROM t WHERE id = 1", "error 23503: a deferred foreign key constraint is violated at the end of the command"},
		{"UPDATE t SET v = 5 WHERE id = 1", "CREATE INDEX i ON t (v)", ""},
		{"UPDATE t SET v = 5 WHERE id = 1", "CREATE TABLE other (a)", ""},
		{"UPDATE t SET v = 5 WHERE id = 1", "ALTER TABLE t ADD COLUMN w", schema},
		{"CREATE TABLE n (a)", "CREATE TABLE other (a)", "error 40001: could not serialize access due to a concurrent change of the schema"},
	} {
		r := newReplicas(t)
		for _, sql := range []string{"CREATE TABLE t (id INTEGER PRIMARY KEY, u UNIQUE, v)", "CREATE TABLE h (a)", "CREATE TABLE k (t REFERENCES t)",
			"INSERT INTO t VALUES (1, 'a', 1), (2, 'b', 2)"} {
			r.apply(r.log.entry(bound(sql)))
		}
		tx := beginTest(t, r.f)
		if got := tx.run(test.own); strings.HasPrefix(got, "error") {
			t.Fatalf("%s: %s", test.own, got)
		}
		r.apply(r.log.entry(bound(test.other)))
		if got := r.apply(tx.entry(&r.log)); got != test.want {
			t.Errorf("%s, and meanwhile %s: %q, want %q", test.own, test.other, got, test.want)
		}
		if d := r.difference(); d != "" {
			t.Errorf("%s, and meanwhile %s: %s", test.own, test.other, d)
		}
	}
}

// TestTransactionAfterErrors: after a statement that was given up half-way, a client that returns to a savepoint sees its own
// earlier changes, and nothing of that statement.
func TestTransactionAfterErrors(t *testing.T) {
	r := newReplicas(t)
	r.apply(r.log.entry(bound("CREATE TABLE q (id INTEGER PRIMARY KEY, v)")))
	tx := beginTest(t, r.f)
	tx.run("INSERT INTO q WITH RECURSIVE n (i) AS (SELECT 1 UNION ALL SELECT i + 1 FROM n WHERE i < 20000) SELECT i, 0 FROM n")
	see := func(when, want string) {
		t.Helper()
		if got := tx.run("SELECT count(*), sum(v) FROM q"); got != want {
			t.Errorf("%s: %s, want %s", when, got, want)
		}
	}
	tx.Savepoint()
	r.apply(r.log.entry(bound("INSERT INTO q VALUES (30000, 0)")))
	ctx, cancel := context.WithCancel(context.Background())
	cancel()
	tx.SetContext(ctx)
	if err := tx.Refresh(); !errors.Is(err, context.Canceled) {
		t.Fatal(err)
	}
	tx.SetContext(context.Background())
	tx.RollbackTo(1)
	see("after an interrupted Refresh", "(20001, 0)")

	if _, err := tx.Execute(tx.plan("UPDATE q SET v = 1")); err != nil {
		t.Fatal(err)
	}
	tx.RollbackTo(1)
	see("after a statement that was not kept", "(20001, 0)")
	r.apply(r.log.entry(bound("INSERT INTO q VALUES (30001, 0)")))
	if err := tx.Refresh(); err != nil {
		t.Fatal(err)
	}
	see("on a newer state", "(20002, 0)")
}

// TestTransactionRepeatsStatement: a statement is executed again on a state in which the transaction's own row has another
// hidden rowid.
func TestTransactionRepeatsStatement(t *testing.T) {
	r := newReplicas(t)
	r.apply(r.log.entry(bound("CREATE TABLE q (k, v)")))
	r.apply(r.log.entry(bound("INSERT INTO q VALUES ('x', 0)")))
	tx := beginTest(t, r.f)
	tx.run("INSERT INTO q VALUES ('own', 0)")
	if _, err := tx.Execute(tx.plan("UPDATE q SET v = v + 1")); err != nil {
		t.Fatal(err)
	}
	r.apply(r.log.entry(bound("INSERT INTO q VALUES ('other', 0)")))
	r.apply(r.log.entry(bound("UPDATE q SET v = 10 WHERE k = 'x'")))
	if err := tx.Refresh(); err != ErrRowsChanged {
		t.Fatal(err)
	}
	tx.run("UPDATE q SET v = v + 1")
	if got := r.apply(tx.entry(&r.log)); got != "" {
		t.Errorf("COMMIT: %s", got)
	}
	if got := queryLine(r.f, "SELECT k, v FROM q ORDER BY k"); got != "('other', 1) ('own', 1) ('x', 11)" {
		t.Errorf("after COMMIT: %s", got)
	}
	if d := r.difference(); d != "" {
		t.Error(d)
	}
}

// TestTransactionInstall: a transaction that is open while a snapshot replaces the database cannot move to the new one.
func TestTransactionInstall(t *testing.T) {
	for _, other := range []string{"INSERT INTO q VALUES (2)", "CREATE TABLE more (a)"} {
		r := newReplicas(t)
		r.apply(r.log.entry(bound("CREATE TABLE q (id INTEGER PRIMARY KEY)")))
		r.difference()
		tx := beginTest(t, r.g)
		tx.run("INSERT INTO q VALUES (1)")
		r.apply(r.log.entry(bound(other)))
		install(t, r.g, r.f)
		if got := tx.run("SELECT id FROM q"); got != "(1)" {
			t.Errorf("before Refresh, it sees %s", got)
		}
		if got := showError(tx.Refresh()); !strings.HasPrefix(got, "error 40001") {
			t.Errorf("after %s and Install, Refresh returns %s", other, got)
		}
	}
}

// TestTransactionHighestRow: neither a transaction nor its entry can use the highest rowid, whatever follows it.
func TestTransactionHighestRow(t *testing.T) {
	const refused = "error 22003: the row number 9223372036854775807 cannot be used"
	r := newReplicas(t)
	r.apply(r.log.entry(bound("CREATE TABLE q (id INTEGER PRIMARY KEY)")))
	tx := beginTest(t, r.f)
	if got := tx.run("INSERT INTO q VALUES (9223372036854775807)"); got != refused {
		t.Errorf("INSERT: %s", got)
	}
	tx.run("INSERT INTO q VALUES (1)")
	tx.run("CREATE TABLE n (a)")
	row := tx.levels[0].parts[0].rows.list[0]
	row.name.number, row.row[0] = math.MaxInt64, value.Int(math.MaxInt64)
	if got := r.apply(tx.entry(&r.log)); got != refused {
		t.Errorf("COMMIT: %s", got)
	}
}

// TestSerializable: a SERIALIZABLE transaction is refused if a table that it has read has changed in any way.
func TestSerializable(t *testing.T) {
	for _, test := range []struct {
		other   string
		refused bool
	}{
		{"DELETE FROM q", true},
		{"DELETE FROM q WHERE id = 1", true},
		{"DELETE FROM calls", true}, // a trigger deletes all rows of q
		{"DELETE FROM view", true},  // the same
		{`INSERT INTO "Ärger" VALUES (1)`, true},
		{"DELETE FROM w", false},
	} {
		r := newReplicas(t)
		for _, sql := range []string{"CREATE TABLE q (id INTEGER PRIMARY KEY)", `CREATE TABLE "Ärger" (id INTEGER PRIMARY KEY)`, "CREATE TABLE w (id INTEGER PRIMARY KEY)",
			"CREATE TABLE calls (a)", "CREATE TRIGGER clear AFTER DELETE ON calls BEGIN DELETE FROM q; END",
			"CREATE VIEW view AS SELECT a FROM calls", "CREATE TRIGGER clear2 INSTEAD OF DELETE ON view BEGIN DELETE FROM q; END",
			"INSERT INTO q VALUES (1)", "INSERT INTO w VALUES (1)", "INSERT INTO calls VALUES (1)"} {
			r.apply(r.log.entry(bound(sql)))
		}
		x, err := r.f.Begin(context.Background(), true)
		if err != nil {
			t.Fatal(err)
		}
		tx := own{t, x}
		tx.run(`SELECT count(*) FROM q, "Ärger"`)
		tx.run("INSERT INTO w VALUES (2)")
		r.apply(r.log.entry(bound(test.other)))
		if got := r.apply(tx.entry(&r.log)); strings.HasPrefix(got, "error 40001") != test.refused {
			t.Errorf("%s: %q", test.other, got)
		}
	}
}

// TestTransactionSteps: an entry cannot hold up the nodes with foreign keys that search a whole table for each row.
func TestTransactionSteps(t *testing.T) {
	r := newReplicas(t)
	const numbers = "WITH RECURSIVE n (i) AS (SELECT 1 UNION ALL SELECT i + 1 FROM n WHERE i < 2000) SELECT i FROM n"
	for _, sql := range []string{"CREATE TABLE p (id INTEGER PRIMARY KEY)", "CREATE TABLE k (id INTEGER PRIMARY KEY, p REFERENCES p)",
		"INSERT INTO p " + numbers, "INSERT INTO k (id) " + numbers} {
		r.apply(r.log.entry(bound(sql)))
	}
	r.f.budget.maxSteps, r.g.budget.maxSteps = 1_000_000, 1_000_000
	for _, test := range []struct{ sql, want string }{
		{"DELETE FROM p", "error 54001: the statement takes more than 1000000 steps"},
		{"DELETE FROM p WHERE id < 10", ""},
		{"UPDATE k SET id = -id", ""},
	} {
		tx := beginTest(t, r.f)
		tx.run(test.sql)
		if got := r.apply(tx.entry(&r.log)); got != test.want {
			t.Errorf("%s: %s", test.sql, got)
		}
	}
	if d := r.difference(); d != "" {
		t.Error(d)
	}
}
