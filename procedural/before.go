package procedural

import (
	"slices"
	"strings"

	"github.com/quorate/quorate/internal/errcode"
	"github.com/quorate/quorate/internal/value"
	"github.com/quorate/quorate/sqlplan"
	"github.com/quorate/quorate/sqlplan/pgfunc"
)

// beforeRows is what the BEFORE ROW triggers of a statement have done.
type beforeRows struct {
	table string
	// returned is what the triggers have returned for existing rows, by rowid. A join can find a row again.
	returned map[int64][]value.Value
	passed   int  // rows that triggers have not skipped
	skipped  bool // they have skipped an UPDATE
	// ahead is set while triggers run if SQLite has not changed the earlier rows yet, as PostgreSQL would have.
	ahead bool
	// overwritten are the rows of the table that the triggers have updated or deleted, by rowid.
	overwritten map[int64]bool
}

// Before implements pgfunc.Interpreter.
func (in *Interpreter) Before(row pgfunc.ChangedRow, changed int) ([]value.Value, error) {
	defer count(&in.nested)()
	st := in.statement
	rel, err := in.relationOf(&row)
	if err != nil {
		return nil, err
	}
	b, c := &st.before, st.changeOf(rel, row)
	result, again := b.returned[row.RowID]
	switch {
	case st.Instead:
		result, err = in.fireBefore(c, row)
	case !again || row.Old == nil:
		result, err = in.fireWatched(b, c, row, changed)
	}
	if err != nil {
		return nil, err
	}
	if row.Old != nil && !st.Instead {
		if b.returned == nil {
			b.returned = make(map[int64][]value.Value)
		}
		b.returned[row.RowID] = result
	}
	if result != nil {
		b.passed++
	} else if c.Event == "UPDATE" && !st.Instead { // SQLite cannot leave the row out any more
		b.skipped, result = true, row.Old
	}
	return result, nil
}

// fireWatched is fireBefore for a row that SQLite is about to change. It refuses what the triggers cannot do meanwhile.
func (in *Interpreter) fireWatched(b *beforeRows, c sqlplan.Change, row pgfunc.ChangedRow, changed int) ([]value.Value, error) {
	upsert := row.Old != nil && b.returned == nil // it has passed this row before, as an INSERT
	b.table, b.ahead = c.Table, changed == 0 && b.passed > 0 && !upsert
	result, err := in.fireBefore(c, row)
	b.ahead = false
	if err == nil && row.Old != nil && b.overwritten[row.RowID] && (result != nil || c.Event == "UPDATE") {
		err = errcode.Newf(errcode.TriggeredDataChangeViolation, "tuple to be %sd was already modified by an operation triggered by the current command", strings.ToLower(c.Event)).
			WithHint("Assign to NEW, or use an AFTER trigger.")
	}
	return result, err
}

// fireBefore fires the BEFORE triggers of a row. It returns the row to go on with, or nil.
func (in *Interpreter) fireBefore(c sqlplan.Change, row pgfunc.ChangedRow) ([]value.Value, error) {
	for _, t := range in.triggersFor(true, true, c) {
		result, err := in.fire(t, c, row, nil)
		if result == nil {
			return nil, err
		}
		if row.New != nil {
			row.New = result
		}
	}
	return goesOn(row), nil
}

// fireLate fires the BEFORE triggers of a row that a foreign key's action or a trigger of SQLite has changed already, and then
// stores what they return.
func (in *Interpreter) fireLate(c sqlplan.Change, rel *sqlplan.Relation, row *pgfunc.ChangedRow) error {
	result, err := in.fireBefore(c, *row)
	if err != nil {
		return err
	}
	if result == nil {
		return errcode.Newf(errcode.FeatureNotSupported, `a trigger on "%s" cannot skip a row that a foreign key's action changes`, sqlplan.BareName(c.Table)).
			WithHint("Raise an exception in the trigger.")
	}
	columns := slices.DeleteFunc(differences(row.New, result), func(i int) bool { return rel.Columns[i].Generated })
	if len(columns) == 0 {
		return nil
	}
	plan, params := in.host.Schema().RowUpdate(rel, row.NewRowID, columns, result)
	b, err := in.host.Bind(plan, params)
	if err == nil {
		_, err = in.run(&statement{}, b)
	}
	if row.New = result; err == ErrSchemaChanged {
		return errConcurrentDDL()
	}
	return err
}

// changedByTrigger takes the changes of a nested statement.
func (b *beforeRows) changedByTrigger(changes []pgfunc.ChangedRow) {
	for _, row := range changes {
		if row.Table == b.table && row.Old != nil {
			if b.overwritten == nil {
				b.overwritten = make(map[int64]bool)
			}
			b.overwritten[row.RowID] = true
		}
	}
}

// withoutSkipped takes the rows out of changes and a result that an UPDATE has written unchanged because triggers have skipped them.
func (b *beforeRows) withoutSkipped(changes []pgfunc.ChangedRow, result *value.Result) (kept []pgfunc.ChangedRow) {
	if !b.skipped {
		return changes
	}
	all := result.Rows
	returning := all.Cursor()
	result.Rows = value.Rows{}
	for _, row := range changes {
		var returned []value.Value
		if row.Direct {
			returned = returning.Next()
		}
		if values, fired := b.returned[row.RowID]; row.Direct && fired && values == nil {
			result.Affected--
			continue
		}
		if kept = append(kept, row); returned != nil {
			result.Rows.Append(returned)
		}
	}
	return kept
}

// checkAhead refuses a statement of a trigger that would miss the earlier rows of the statement that fires it.
func (in *Interpreter) checkAhead(plan *sqlplan.Plan) error {
	for st := in.statement; st != nil; st = st.outer {
		if b := &st.before; b.ahead && slices.ContainsFunc(plan.Reads, func(rel *sqlplan.Relation) bool { return rel.Name == b.table }) {
			return errcode.Newf(errcode.FeatureNotSupported, `a BEFORE trigger cannot read its own table "%s" while this statement changes several rows`, sqlplan.BareName(b.table)).
				WithDetail("It would not see the changes of the earlier rows.").
				WithHint("Change one row with each statement, or use an AFTER trigger.")
		}
	}
	return nil
}
