package procedural

import (
	"slices"

	"github.com/quorate/quorate/internal/errcode"
	"github.com/quorate/quorate/internal/value"
	"github.com/quorate/quorate/sqlplan"
	"github.com/quorate/quorate/sqlplan/pgfunc"
	"github.com/quorate/quorate/sqlplan/pgtype"
)

// changeOf returns what a statement does to a row, as far as it decides which triggers fire.
func (st *statement) changeOf(rel *sqlplan.Relation, row pgfunc.ChangedRow) sqlplan.Change {
	c := sqlplan.Change{Table: rel.Name, Event: eventOf(row)}
	if c.Event != "UPDATE" {
		return c
	}
	for _, planned := range st.Changes {
		if row.Direct && planned.Table == c.Table {
			c.Columns = append(c.Columns, planned.Columns...)
		}
	}
	for _, i := range differences(row.Old, row.New) {
		if !row.Direct || rel.Columns[i].Generated && !row.New[i].IsNull() {
			c.Columns = append(c.Columns, rel.Columns[i].Name)
		}
	}
	return c
}

func eventOf(row pgfunc.ChangedRow) string {
	switch {
	case row.Old == nil:
		return "INSERT"
	case row.New == nil:
		return "DELETE"
	}
	return "UPDATE"
}

// differences returns the columns in which two rows differ.
func differences(a, b []value.Value) (columns []int) {
	for i := range a {
		if !a[i].Equal(b[i]) {
			columns = append(columns, i)
		}
	}
	return columns
}

// relationOf returns the table of a row.
func (in *Interpreter) relationOf(row *pgfunc.ChangedRow) (*sqlplan.Relation, error) {
	rel := in.host.Schema().Relations[sqlplan.FoldName(row.Table)]
	if rel == nil || len(rel.Columns) != max(len(row.Old), len(row.New)) {
		return nil, errcode.Newf(errcode.ObjectInUse, `cannot change table "%s" because it has pending trigger events`, sqlplan.BareName(row.Table))
	}
	return rel, nil
}

// fireAfter fires the triggers that follow a statement.
func (in *Interpreter) fireAfter(st *statement) error {
	changes := slices.Clone(st.Changes)
	if len(changes) > 0 && changes[0].Event == "TRUNCATE" {
		st.changes = nil // SQLite has deleted them one by one
	}
	slices.Reverse(changes) // an upsert ends with its INSERT
	for i := range st.changes {
		row := &st.changes[i]
		rel, err := in.relationOf(row)
		if err != nil {
			return err
		}
		c := st.changeOf(rel, *row)
		if !row.Direct {
			if !hasEvent(changes, c) {
				changes = append(changes, c)
				if _, err := in.fireStatement(true, []sqlplan.Change{c}, nil); err != nil {
					return err
				}
			}
			if err := in.fireLate(c, rel, row); err != nil {
				return err
			}
		}
		for _, t := range in.triggersFor(false, true, c) {
			if _, err := in.fire(t, c, *row, st.changes); err != nil {
				return err
			}
		}
	}
	_, err := in.fireStatement(false, changes, st.changes)
	return err
}

// hasEvent reports whether a list has a change with the table and event of c.
func hasEvent(list []sqlplan.Change, c sqlplan.Change) bool {
	return slices.ContainsFunc(list, func(o sqlplan.Change) bool { return o.Table == c.Table && o.Event == c.Event })
}

// fireStatement fires statement triggers, each once for an event, and reports whether there were any.
func (in *Interpreter) fireStatement(before bool, changes []sqlplan.Change, rows []pgfunc.ChangedRow) (fired bool, err error) {
	type firing struct {
		trigger *sqlplan.RoutineTrigger
		event   string
	}
	var done []firing
	for _, c := range changes {
		for _, t := range in.triggersFor(before, false, c) {
			if slices.Contains(done, firing{t, c.Event}) {
				continue
			}
			done = append(done, firing{t, c.Event})
			if _, err := in.fire(t, c, pgfunc.ChangedRow{}, rows); err != nil {
				return true, err
			}
		}
	}
	return done != nil, nil
}

func (in *Interpreter) triggersFor(before, row bool, c sqlplan.Change) []*sqlplan.RoutineTrigger {
	return in.host.Schema().Routines.Firing(before, row, c)
}

// fire calls the function of a trigger if its condition holds. For a BEFORE ROW trigger it returns the row to go on with, or nil.
// all are the changes of the statement.
func (in *Interpreter) fire(t *sqlplan.RoutineTrigger, c sqlplan.Change, row pgfunc.ChangedRow, all []pgfunc.ChangedRow) ([]value.Value, error) {
	schema := in.host.Schema()
	rel, routine := schema.Relations[sqlplan.FoldName(c.Table)], schema.Routines.Keyed(t.Function)
	if rel == nil || routine == nil {
		return nil, nil // an earlier trigger has dropped this one
	}
	if t.Row { // an earlier trigger may have changed the table
		if _, err := in.relationOf(&row); err != nil {
			return nil, err
		}
	}
	f := in.newFrame(routine)
	f.result = pgtype.Field{Type: pgtype.Of(rel.RowType()), Fields: rel.Fields()}
	f.define("old", f.result.Type, rel.Row(row.Old))
	f.define("new", f.result.Type, rel.Row(row.New))
	if t.When != "" {
		if holds, err := f.holds(t.When); !holds {
			return goesOn(row), err
		}
	}
	f.describeTrigger(t, c.Event, rel)
	if err := f.defineTransitions(t, c, rel, all); err != nil {
		return nil, err
	}
	decides := t.Before && t.Row
	if !decides {
		f.result = pgtype.Field{Type: pgtype.Of(pgtype.Record)}
	}
	defer count(&in.triggers)()
	if err := f.run(); err != nil || !decides || f.results[0].IsNull() {
		return nil, err
	}
	return rel.ReadRow(f.results[0])
}

// goesOn returns the row with which a statement goes on if no trigger interferes.
func goesOn(row pgfunc.ChangedRow) []value.Value {
	if row.New == nil {
		return row.Old
	}
	return row.New
}

// describeTrigger defines the variables TG_….
func (f *frame) describeTrigger(t *sqlplan.RoutineTrigger, event string, rel *sqlplan.Relation) {
	name, text := pgtype.Of(pgtype.Name), pgtype.Of(pgtype.Text)
	table := value.String(sqlplan.BareName(rel.Name))
	f.define("tg_name", name, value.String(t.Name))
	f.define("tg_relname", name, table)
	f.define("tg_table_name", name, table)
	f.define("tg_table_schema", name, value.String(f.host.Schema().Namespaces.Of(rel.Name).Name))
	f.define("tg_relid", pgtype.Of(pgtype.OID), value.Int(int64(rel.OID)))
	f.define("tg_when", text, value.String(t.Timing()))
	f.define("tg_level", text, value.String(t.Level()))
	f.define("tg_op", text, value.String(event))
	f.define("tg_nargs", pgtype.Of(pgtype.Int4), value.Int(int64(len(t.Args))))
	argv := f.define("tg_argv", pgtype.Of(pgtype.ArrayOf(pgtype.Text)), value.Value{})
	if t.Args != nil {
		args := pgtype.Array{Dimensions: []pgtype.Dimension{{Lower: 0, Length: len(t.Args)}}}
		for _, a := range t.Args {
			args.Elements = append(args.Elements, value.String(a))
		}
		argv.val = args.Stored()
	}
}

// defineTransitions defines the transition tables of a trigger.
func (f *frame) defineTransitions(t *sqlplan.RoutineTrigger, c sqlplan.Change, rel *sqlplan.Relation, all []pgfunc.ChangedRow) error {
	if t.OldTable == "" && t.NewTable == "" {
		return nil
	}
	var old, new []value.Value
	for _, row := range all {
		if row.Table == c.Table && eventOf(row) == c.Event {
			if _, err := f.relationOf(&row); err != nil {
				return err
			}
			old, new = append(old, rel.Row(row.Old)), append(new, rel.Row(row.New))
		}
	}
	rows := pgtype.Of(pgtype.ArrayOf(rel.RowType()))
	f.tables = map[string]datum{t.OldTable: {rows, pgtype.StoredArray(old)}, t.NewTable: {rows, pgtype.StoredArray(new)}}
	return nil
}
