package pgfunc

import (
	"github.com/quorate/quorate/internal/errcode"
	"github.com/quorate/quorate/internal/value"
)

// Changes are what a statement has done to the rows of its own table so far, as far as the statement asks for it. A statement
// that does not call one of these functions pays nothing:
//
//	q_watch(x)               x. From now on, the statement remembers which rows it inserts and updates.
//	q_once(rowid)            true, or 21000 if the statement has inserted or updated the row. For DO UPDATE.
//	q_replaced()             0 if the last change has inserted a row, else 1. For xmax.
//	q_note(x, rowid, v, …)   x. Notes values for a row that the statement is about to change.
//	q_noted(i)               the i-th value that was noted for the row that was changed last. For RETURNING.
//	q_noted(i, rowid)        the same for a given row.
type Changes struct {
	// Watching is set if Saw must be called.
	Watching bool
	touched  map[int64]bool
	notes    map[int64][]value.Value
	bytes    int
	last     int64 // the row that was changed last, by its rowid before that
	replaced bool
	count    int           // of the changes that Saw has taken
	held     []value.Value // see q_hold
}

// Reset begins a statement.
func (c *Changes) Reset() {
	if c.Watching {
		*c = Changes{}
	}
}

// Saw takes a change that the statement makes itself, not by a trigger. insert and remove: there is no row before or after.
func (c *Changes) Saw(before, after int64, insert, remove bool) {
	c.last, c.replaced = before, !insert
	c.count++
	if c.touched != nil && !remove {
		c.touched[after] = true
	}
}

// ChangesContext is the Context of statements that change rows.
type ChangesContext interface {
	Context
	Changes() *Changes
}

// noteBytes bounds the size of all notes of a statement.
const noteBytes = 256 << 20

var changeFunctions = []internalFunction{
	{name: "q_watch", args: 1, volatile: true, code: watchChanges},
	{name: "q_once", args: 1, volatile: true, code: changedOnce},
	{name: "q_replaced", args: 0, volatile: true, code: rowReplaced},
	{name: "q_note", args: -1, volatile: true, code: noteRow},
	{name: "q_noted", args: 1, volatile: true, code: notedValue},
	{name: "q_noted", args: 2, volatile: true, code: notedValue},
}

func changesOf(ctx Context) (*Changes, error) {
	c, ok := ctx.(ChangesContext)
	if !ok || c.Changes() == nil {
		return nil, errcode.Newf(errcode.InternalError, "only a statement that changes rows can ask for its changes")
	}
	return c.Changes(), ctx.Spend(4)
}

func watchChanges(ctx Context, args []value.Value) (value.Value, error) {
	c, err := changesOf(ctx)
	if err != nil {
		return value.Value{}, err
	}
	if c.Watching = true; c.touched == nil {
		c.touched = make(map[int64]bool)
	}
	return args[0], nil
}

func changedOnce(ctx Context, args []value.Value) (value.Value, error) {
	c, err := changesOf(ctx)
	if err == nil && c.touched[args[0].Int()] {
		err = UpsertedTwice()
	}
	return value.Bool(true), err
}

// UpsertedTwice returns the error of an upsert that meets a row which its statement has written.
func UpsertedTwice() error {
	return errcode.Newf(errcode.CardinalityViolation, "ON CONFLICT DO UPDATE command cannot affect row a second time").
		WithHint("Ensure that no rows proposed for insertion within the same command have duplicate constrained values.")
}

func rowReplaced(ctx Context, _ []value.Value) (value.Value, error) {
	c, err := changesOf(ctx)
	if err != nil {
		return value.Value{}, err
	}
	return value.Bool(c.replaced), nil
}

func noteRow(ctx Context, args []value.Value) (value.Value, error) {
	c, err := changesOf(ctx)
	if err != nil {
		return value.Value{}, err
	}
	c.Watching = true
	if c.notes == nil {
		c.notes = make(map[int64][]value.Value)
	}
	row := make([]value.Value, len(args)-2)
	for i, v := range args[2:] {
		row[i] = v.Clone()
		c.bytes += 32 + len(v.Bytes())
	}
	if c.notes[args[1].Int()] = row; c.bytes > noteBytes {
		return fail(errcode.ProgramLimitExceeded, "RETURNING needs more than %d MiB of values from before the statement", noteBytes>>20)
	}
	return args[0], nil
}

func notedValue(ctx Context, args []value.Value) (value.Value, error) {
	c, err := changesOf(ctx)
	if err != nil {
		return value.Value{}, err
	}
	row := c.last
	if len(args) > 1 {
		row = args[1].Int()
	}
	noted, i := c.notes[row], int(args[0].Int())
	if i >= len(noted) {
		return fail(errcode.InternalError, "no value was noted for the row %d", row)
	}
	return noted[i], nil
}
