package sqlplan

import (
	"errors"
	"fmt"
	"math"
	"strings"
	"testing"

	"github.com/cockroachdb/datadriven"

	"github.com/quorate/quorate/internal/value"
)

// picks runs each statement twice: its SQL, and PickedSQL with the results of the picks. It shows these and the rows that
// the statement returns, and reports an error if the two differ in those or in what they write. All changes are undone.
func (e *engine) picks(schema *Schema, d *datadriven.TestData) string {
	return eachPlan(&schema, d, func(b *strings.Builder, plan *Plan) {
		if plan.Picks == nil {
			b.WriteString("no picks\n")
			return
		}
		want, err := e.effects(plan, d)
		if err != nil {
			b.WriteString(engineError(err))
			return
		}
		var args []value.Value
		for _, l := range plan.Picks {
			arg, err := e.pick(plan, l, d, args)
			if err != nil {
				b.WriteString(engineError(err))
				return
			}
			fmt.Fprintf(b, "%s: %s\n", showLocks(l), arg.Text())
			args = append(args, arg)
		}
		picked := *plan
		picked.SQL = plan.PickedSQL
		got, err := e.effects(&picked, d, args...)
		if err != nil {
			b.WriteString(engineError(err))
			return
		}
		if got != want {
			fmt.Fprintf(b, "SQL:\n%sPickedSQL:\n%s", want, got)
			return
		}
		returned, _, _ := strings.Cut(got, effectsEnd)
		b.WriteString(returned)
	})
}

// effectsEnd is after the rows that a statement returns and their number.
const effectsEnd = "tables:\n"

// effects executes a statement and undoes it. It returns its rows, and those of all tables after it.
func (e *engine) effects(plan *Plan, d *datadriven.TestData, args ...value.Value) (string, error) {
	var b strings.Builder
	err := e.db.Exec("BEGIN")
	if err == nil {
		err = e.execute(&b, plan, d, args...)
	}
	if plan.Kind == Write {
		fmt.Fprintf(&b, "%s %d\n", plan.Tag, e.db.Changes())
	}
	b.WriteString(effectsEnd)
	if err == nil {
		err = e.query("SELECT name FROM sqlite_schema WHERE type = 'table' ORDER BY 1", nil, func(row []value.Value) error {
			name := row[0].Text()
			return e.query("SELECT * FROM "+quoteName(name)+" ORDER BY 1, 2", nil, func(row []value.Value) error {
				b.WriteString(name + ": " + listOf(row, value.Value.GoString) + "\n")
				return nil
			})
		})
	}
	return b.String(), errors.Join(err, e.db.Exec("ROLLBACK"))
}

// pick executes a locking query as a transaction does that finds no locks. It returns the argument for its result.
func (e *engine) pick(plan *Plan, l *Locking, d *datadriven.TestData, picked []value.Value) (value.Value, error) {
	if l.Refused != "" {
		return value.Value{}, errors.New(l.Refused)
	}
	args, err := e.args(plan, d)
	if err != nil {
		return value.Value{}, err
	}
	args = append(args, picked...)
	limit, offset := int64(math.MaxInt64), int64(0)
	if l.Bounds != "" {
		err = e.query(l.Bounds, args, func(row []value.Value) error {
			if !row[0].IsNull() {
				limit = row[0].Int()
			}
			offset = row[1].Int()
			return nil
		})
		if err != nil {
			return value.Value{}, err
		}
	}
	var rows value.Rows
	err = e.query(l.SQL, args, func(row []value.Value) error {
		if offset--; offset < 0 && int64(rows.Len()) < limit {
			rows.Append(row)
		}
		return nil
	})
	return EncodePicked(&rows), err
}

// query calls use for each row of a query. It may have fewer parameters than args.
func (e *engine) query(sql string, args []value.Value, use func(row []value.Value) error) error {
	s, _, err := e.db.Prepare(sql, false)
	if err != nil {
		return fmt.Errorf("%w in %s", err, sql)
	}
	defer s.Finalize()
	if err := s.Bind(args[:s.Parameters()]); err != nil {
		return err
	}
	for {
		more, err := s.Step()
		if err != nil || !more {
			return err
		}
		if err := use(s.Row()); err != nil {
			return err
		}
	}
}

// TestEncodePicked checks that every value arrives in PickedSQL as it was.
func TestEncodePicked(t *testing.T) {
	e := newEngine(t)
	schema := emptySchema()
	plan, err := schema.Plan("CREATE TABLE v (id int PRIMARY KEY, a)", Options{})
	if err != nil {
		t.Fatal(err)
	}
	plan, err = schema.After(plan).Plan("WITH p AS (SELECT a FROM v FOR UPDATE) SELECT a FROM p", Options{})
	if err != nil {
		t.Fatal(err)
	}
	text := make([]byte, 256)
	for i := range text {
		text[i] = byte(i)
	}
	want := []value.Value{
		{}, value.Int(0), value.Int(math.MaxInt64), value.Int(math.MinInt64), value.Int(1<<53 + 1),
		value.Float(0), value.Float(math.Copysign(0, -1)), value.Float(1), value.Float(0.1), value.Float(1e300), value.Float(-1 << 62),
		value.Float(math.MaxFloat64), value.Float(math.SmallestNonzeroFloat64), value.Float(math.Inf(1)), value.Float(math.Inf(-1)),
		value.String(""), value.String("1"), value.String("null"), value.String(`["00"]`), value.String(`a"b\u0041`), value.String("é\u2028😀"),
		value.TextBytes(text), value.String("\xc3"), value.String("\xf0"),
		value.BlobBytes([]byte{}), value.BlobBytes(text), value.BlobBytes([]byte("a")),
	}
	var rows value.Rows
	for _, v := range want {
		rows.Append([]value.Value{v, value.Int(7)})
	}
	n := 0
	err = e.query(plan.PickedSQL, []value.Value{EncodePicked(&rows)}, func(row []value.Value) error {
		if n < len(want) && !row[0].Equal(want[n]) {
			t.Errorf("%s %#v became %s %#v", want[n].Kind(), want[n], row[0].Kind(), row[0])
		}
		n++
		return nil
	})
	if err != nil || n != len(want) {
		t.Fatalf("%d rows, want %d: %v", n, len(want), err)
	}
}

// TestPickPlaces puts locking queries of several forms in all places of a statement where a query can be.
func TestPickPlaces(t *testing.T) {
	e, schema := newEngine(t), emptySchema()
	tables := `
		CREATE TABLE task (id int PRIMARY KEY, note text, weight numeric);
		CREATE TABLE worker (name text PRIMARY KEY, task int);
		CREATE TABLE log (id serial PRIMARY KEY, task int UNIQUE);
		INSERT INTO task VALUES (1, 'a', 2), (2, 'b', 1.5), (3, NULL, NULL);
		INSERT INTO worker VALUES ('ann', 1), ('bob', 1), ('cyd', 3), ('dan', NULL)`
	if shown := e.run(&schema, &datadriven.TestData{Input: tables}); shown != "ok\n" {
		t.Fatal(shown)
	}
	queries := []string{
		"SELECT id FROM task ORDER BY id LIMIT 1 FOR UPDATE",
		"SELECT id AS x FROM task ORDER BY id DESC LIMIT 2 OFFSET 1 FOR SHARE SKIP LOCKED",
		"SELECT w.task FROM worker w LEFT JOIN task ON task.id = w.task ORDER BY name FOR UPDATE OF w",
		"SELECT s.id FROM (SELECT id FROM task ORDER BY id LIMIT 2) s ORDER BY 1 FOR UPDATE",
		"SELECT w.task FROM task, LATERAL (SELECT task FROM worker WHERE worker.task = task.id ORDER BY name LIMIT 1) w ORDER BY 1 FOR UPDATE",
		"SELECT CAST(weight AS int) FROM task WHERE id IN (SELECT task FROM worker) ORDER BY id FOR UPDATE",
	}
	places := []string{
		"UPDATE task SET note = 'x' WHERE id IN (%s) RETURNING *",
		"UPDATE task SET note = 'x' WHERE id NOT IN (%s) RETURNING *",
		"UPDATE task SET weight = (SELECT min(i) FROM (%s) p (i)) WHERE EXISTS (%[1]s)",
		"WITH p (i) AS (%s) UPDATE task SET note = p.i FROM p WHERE p.i = task.id RETURNING task.*",
		"WITH p (i) AS (%s), q AS (SELECT i + 1 AS j FROM p) DELETE FROM worker WHERE (task, 1) IN (SELECT j - 1, 1 FROM q) RETURNING *",
		"DELETE FROM worker USING (%s) AS p (i) WHERE i = task RETURNING name",
		"INSERT INTO log (task) SELECT DISTINCT i FROM (%s) p (i) ORDER BY 1 RETURNING *",
		"INSERT INTO log (task) %s ON CONFLICT (task) DO UPDATE SET task = excluded.task + 10 RETURNING *",
		"INSERT INTO log (task) VALUES ((SELECT sum(i) FROM (%s) p (i))), (7) RETURNING *",
		"WITH p (i) AS (%s) SELECT sum(i), count(*), min(i) FROM p",
		"SELECT * FROM task WHERE id IN (%s) ORDER BY id",
		"SELECT i FROM ((%s) UNION SELECT 9) p (i) ORDER BY 1",
	}
	for _, place := range places {
		for _, query := range queries {
			sql := fmt.Sprintf(place, query)
			shown := e.picks(schema, &datadriven.TestData{Input: sql})
			if !strings.Contains(shown, ": [[") || strings.Contains(shown, "PickedSQL:") || strings.Contains(shown, "sqlite:") {
				t.Errorf("%s\n%s", sql, shown)
			}
		}
	}
}
