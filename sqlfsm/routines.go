package sqlfsm

import (
	"cmp"
	"fmt"

	"github.com/quorate/quorate/internal/value"
	"github.com/quorate/quorate/sqlplan"
)

// createRoutines creates the table of functions, procedures and the triggers that call them. The text must not change: see
// createScript.
const createRoutines = `
CREATE TABLE main._quorate_routines (
  number INTEGER PRIMARY KEY, -- makes the object id; 0: the definition has only the highest number that was used
  definition TEXT NOT NULL
) STRICT;
`

// loadRoutines adds the routines to a table that was read from the file.
func (c *connection) loadRoutines(t *schemaTable) error {
	var all []sqlplan.RoutineDefinition
	var broken error
	err := c.query("SELECT number, definition FROM main._quorate_routines ORDER BY number", func(row []value.Value) {
		d, err := sqlplan.ReadRoutineDefinition(row[1].Text())
		if err != nil {
			broken = fmt.Errorf("routine %d: %w", row[0].Int(), err)
		}
		all = append(all, d)
	})
	if all != nil {
		t.routines = new(sqlplan.Routines).With(all...)
	}
	return cmp.Or(err, broken)
}

// changeRoutine applies a change to the routines.
func (x *executor) changeRoutine(t *sqlplan.TypeChange) error {
	if x.writer.schema.nextID == 0 {
		return fmt.Errorf("%w: type change %d below its feature level", errMalformed, t.Op)
	}
	d, err := sqlplan.ReadRoutineDefinition(t.NewName)
	if err != nil {
		return fmt.Errorf("%w: a routine: %w", errMalformed, err)
	}
	table := *x.writer.schema
	table.routines = table.routines.With(d)
	x.writer.schema = &table
	if d.IsTemporary() {
		return nil
	}
	if d.Routine != nil || d.Trigger != nil {
		return x.writer.query("REPLACE INTO main._quorate_routines VALUES (?1, ?2)", nil, value.Int(d.Number), value.String(t.NewName))
	}
	if err := x.writer.query("DELETE FROM main._quorate_routines WHERE number = ?1", nil, value.Int(d.Number)); err != nil {
		return err
	}
	last := sqlplan.RoutineDefinition{Number: table.routines.Last()}
	return x.writer.query("REPLACE INTO main._quorate_routines VALUES (0, ?1)", nil, value.String(last.String()))
}
