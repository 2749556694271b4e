package sqlplan

import (
	"errors"
	"fmt"
	"path/filepath"
	"strings"
	"testing"

	"github.com/cockroachdb/datadriven"
	"github.com/quorate/quorate/internal/errcode"
	"github.com/quorate/quorate/internal/feature"
	"github.com/quorate/quorate/internal/sqlite"
	"github.com/quorate/quorate/internal/value"
	"github.com/quorate/quorate/sqlplan/pgfunc"
	"github.com/quorate/quorate/sqlplan/pgtype"
)

// engine runs plans on a SQLite database with pgfunc's functions.
type engine struct {
	db        *sqlite.Conn
	random    uint64
	sequences engineSequences
	changes   pgfunc.Changes
	types     *UserTypes
	level     feature.Level
}

func (e *engine) Changes() *pgfunc.Changes { return &e.changes }

// NowMicros is a fixed instant, 2026-01-02 03:04:05 UTC.
func (e *engine) NowMicros() int64 { return 1767323045_000000 }

func (e *engine) Uint64() uint64 {
	e.random += 0x9e3779b97f4a7c15
	return e.random
}

func (e *engine) Spend(int) error                  { return nil }
func (e *engine) Limited() bool                    { return false }
func (e *engine) Expressions() *pgfunc.Expressions { return new(pgfunc.Expressions) }

// Labels implements pgfunc.EnumContext.
func (e *engine) Labels(key string) *pgtype.Labels {
	if t := e.types.Keyed(key); t != nil {
		return t.Enum()
	}
	return nil
}

func newEngine(t testing.TB) *engine {
	t.Helper()
	db, err := sqlite.Open(filepath.Join(t.TempDir(), "db"), sqlite.Create)
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() {
		if err := db.Close(); err != nil {
			t.Error(err)
		}
	})
	e := &engine{db: db}
	db.SetPreupdateHook(func(p *sqlite.Preupdate) {
		if e.changes.Watching && p.Direct() {
			e.changes.Saw(p.OldRowID, p.NewRowID, p.Op == sqlite.RowInsert, p.Op == sqlite.RowDelete)
		}
	})
	db.SetCollations(func(name string) sqlite.Collation {
		if key, isEnum := pgfunc.EnumOf(name); isEnum {
			return func(a, b []byte) int { return e.Labels(key).Compare(a, b) }
		}
		return pgfunc.Collation(name)
	})
	db.SetClockMicros(e.NowMicros())
	for _, f := range pgfunc.Implementations() {
		impl := f.Impl
		err := db.CreateFunction(sqlite.Function{Name: f.Name, Args: f.Args, Deterministic: f.Deterministic,
			Scalar: func(args []value.Value) (value.Value, error) { return impl(e, args) }})
		if err != nil {
			t.Fatal(err)
		}
	}
	for _, a := range pgfunc.Aggregates() {
		if err := db.CreateAggregate(sqlite.Aggregate{Name: a.Name, Args: a.Args, Window: a.Window, New: func() sqlite.Group { return a.Group(e) }}); err != nil {
			t.Fatal(err)
		}
	}
	for _, option := range []sqlite.Option{sqlite.DQSInDML, sqlite.DQSInDDL} {
		if err := db.Configure(option, false); err != nil {
			t.Fatal(err)
		}
	}
	if err := db.Exec("PRAGMA foreign_keys=1; PRAGMA recursive_triggers=1"); err != nil {
		t.Fatal(err)
	}
	return e
}

// run plans and executes the statements of a query. It returns their rows as text, as a client sees them. args=(…)
// are the parameters as text, which are converted to the types of the plan, as in pgwire.
func (e *engine) run(schema **Schema, d *datadriven.TestData) string {
	shown := eachPlan(schema, d, func(b *strings.Builder, plan *Plan) {
		if err := e.execute(b, plan, d); err != nil {
			b.WriteString(engineError(err))
			return
		}
		if err := e.sequences.apply(plan); err != nil {
			b.WriteString(err.Error())
		}
		*schema = (*schema).After(plan)
		e.types, e.level = (*schema).Types, (*schema).Level
	})
	if shown == "" {
		return "ok\n"
	}
	return shown
}

// locks runs the queries of Plan.Locking. It shows their rows as SQLite returns them.
func (e *engine) locks(schema *Schema, d *datadriven.TestData) string {
	return eachPlan(&schema, d, func(b *strings.Builder, plan *Plan) {
		l := plan.Locking
		fmt.Fprintf(b, "locks: %s\n", showLocks(l))
		keys := 0
		for _, t := range l.Tables {
			keys += t.Key
		}
		if err := e.lockingQuery(b, l.SQL, plan, len(plan.Columns)+keys, d); err != nil {
			b.WriteString(engineError(err))
		}
		if l.Bounds == "" {
			return
		}
		b.WriteString("bounds: ")
		if err := e.lockingQuery(b, l.Bounds, plan, 2, d); err != nil {
			b.WriteString(engineError(err))
		}
	})
}

func (e *engine) lockingQuery(b *strings.Builder, sql string, plan *Plan, columns int, d *datadriven.TestData) error {
	args, err := e.args(plan, d)
	if err != nil {
		return err
	}
	return e.query(sql, args, func(row []value.Value) error {
		if len(row) != columns {
			return fmt.Errorf("%d values for %d columns", len(row), columns)
		}
		b.WriteString(listOf(row, value.Value.GoString) + "\n")
		return nil
	})
}

func engineError(err error) string {
	var coded *errcode.Error
	if errors.As(err, &coded) {
		return showError(coded)
	}
	return err.Error() + "\n"
}

// execute runs Plan.SQL. picked are arguments after those of the plan.
func (e *engine) execute(b *strings.Builder, plan *Plan, d *datadriven.TestData, picked ...value.Value) error {
	for _, part := range plan.Parts {
		if err := e.execute(b, part, d); err != nil {
			return err
		}
	}
	if plan.Parts != nil {
		return nil
	}
	args, err := e.args(plan, d)
	if err != nil {
		return err
	}
	args = append(args, picked...)
	e.changes.Reset()
	s, tail, err := e.db.Prepare(plan.SQL, false)
	if err != nil {
		return fmt.Errorf("%w in %s", err, plan.SQL)
	}
	defer s.Finalize()
	if strings.TrimSpace(tail) != "" {
		return fmt.Errorf("a second statement: %q", tail)
	}
	if err := s.Bind(args); err != nil {
		return err
	}
	for {
		more, err := s.Step()
		if err != nil {
			return err
		}
		if !more {
			return nil
		}
		if err := showRow(b, plan, s.Row()); err != nil {
			return err
		}
	}
}

func (e *engine) args(plan *Plan, d *datadriven.TestData) ([]value.Value, error) {
	var args []value.Value
	for _, arg := range d.CmdArgs {
		if arg.Key != "args" {
			continue
		}
		for i, text := range arg.Vals {
			if i >= len(plan.Params) {
				break
			}
			if text == "null" {
				args = append(args, value.Value{})
				continue
			}
			t := plan.Params[i]
			if t.OID == 0 {
				t = pgtype.Of(pgtype.Text)
			}
			if pgtype.ElementOf(t.OID) != 0 {
				text = strings.ReplaceAll(text, ";", ",") // commas separate the arguments
			}
			v, err := (&Schema{Types: e.types}).ParseText(t, []byte(text), &pgtype.Encoding{Released: e.level == feature.Released})
			if err != nil {
				return nil, err
			}
			args = append(args, v)
		}
	}
	for len(args) < len(plan.Params) {
		args = append(args, value.Value{})
	}
	for _, s := range plan.Session {
		args = append(args, map[SessionValue]value.Value{
			CurrentUser: value.String("alice"), TimeZone: value.String("Europe/Berlin"), ApplicationName: value.String("test"),
			BackendPID: value.Int(7), InRecovery: value.Bool(false),
		}[s])
	}
	return args, nil
}

// showRow writes a row as pgwire sends it in text format.
func showRow(b *strings.Builder, plan *Plan, row []value.Value) error {
	if plan.Columns == nil {
		return nil
	}
	if len(row) != len(plan.Columns) && len(plan.Columns) > 0 {
		return fmt.Errorf("%d values for %d columns", len(row), len(plan.Columns))
	}
	for i, c := range plan.Columns {
		if i > 0 {
			b.WriteString(" | ")
		}
		if row[i].IsNull() {
			b.WriteString("NULL")
			continue
		}
		t := c.Type
		if t.OID == 0 {
			t = pgtype.Of(pgtype.Text)
		}
		text, err := pgtype.AppendText(nil, t, row[i], nil)
		if err != nil {
			return err
		}
		b.Write(text)
	}
	b.WriteString("\n")
	return nil
}
