package pgfunc

import (
	"errors"

	"github.com/quorate/quorate/internal/errcode"
	"github.com/quorate/quorate/internal/value"
)

// Interpreter executes user-defined functions and triggers for a running statement. Plans reach it through these functions:
//
//	q_call(key, element, heading, x, …)      the result of a function
//	q_call_set(key, element, heading, x, …)  all its results as an array
//	q_before(table, rowid, old, new)         the row that the BEFORE triggers return, or NULL. Rows are packed, or NULL.
//	q_pack(packed, x, …)                     packed values, followed by further ones
//	q_unpack(packed, i)                      one of them
//	q_hold(packed, i, ignored)               the same, and the statement remembers packed
//	q_held(i)                                one of the values that it remembers
type Interpreter interface {
	Call(c Call) (value.Value, error)
	// Before fires the BEFORE ROW triggers, and returns the row to go on with, or nil. changed is the number of rows that the
	// statement has changed so far.
	Before(row ChangedRow, changed int) ([]value.Value, error)
	// Attempt says that SQLite begins a statement. What has happened since the last Keep was undone.
	Attempt()
	// Complete says that SQLite has executed a statement, with its changes of tables that have triggers. It takes the rows
	// that triggers have skipped out of the result.
	Complete(changes []ChangedRow, result *value.Result)
	// Keep says that the statement will not be repeated.
	Keep()
}

// Call is a call of a user-defined function.
type Call struct {
	Key     string
	Element uint32 // what anyelement stands for
	Heading string // the caller's column definition list (pgtype.Heading), or ""
	Args    []value.Value
	Set     bool // the caller wants an array
}

// ChangedRow is the change of a row. Old is nil for an INSERT, and New for a DELETE.
type ChangedRow struct {
	Table           string
	RowID, NewRowID int64 // before and after
	Old, New        []value.Value
	Direct          bool // the statement makes it itself, not by a foreign key's action or a trigger of SQLite
}

// InterpreterSession is a Session that can have an interpreter.
type InterpreterSession interface {
	// Interpreter returns that of the running statement, or nil.
	Interpreter() Interpreter
}

// RoutineContext is the Context of statements that can call user-defined functions.
type RoutineContext interface {
	// Interpret calls f, which can execute other statements. Without an interpreter it returns NeedsInterpreter().
	Interpret(f func(Interpreter) (value.Value, error)) (value.Value, error)
}

const needsInterpreter = "user-defined functions and triggers cannot be executed here"

// NeedsInterpreter returns the error of a statement that has reached procedural code without an interpreter, as in the log.
func NeedsInterpreter() error {
	return &errcode.Error{Code: errcode.FeatureNotSupported, Message: needsInterpreter, Hint: "Execute the statement between BEGIN and COMMIT."}
}

// IsNeedsInterpreter reports whether an error is that of NeedsInterpreter.
func IsNeedsInterpreter(err error) bool {
	if err == nil {
		return false
	}
	e, ok := errors.AsType[*errcode.Error](err)
	return ok && e.Message == needsInterpreter
}

var routineFunctions = []internalFunction{
	{name: "q_call", args: -1, volatile: true, code: callRoutine(false)},
	{name: "q_call_set", args: -1, volatile: true, code: callRoutine(true)},
	{name: "q_before", args: 4, volatile: true, code: fireBefore},
	{name: "q_pack", args: -1, code: packValues},
	{name: "q_unpack", args: 2, code: func(_ Context, a []value.Value) (value.Value, error) { return packedValue(unpack(a[0]), a[1]), nil }},
	{name: "q_hold", args: 3, volatile: true, code: holdValues},
	{name: "q_held", args: 1, volatile: true, code: heldValue},
}

func interpret(ctx Context, f func(Interpreter) (value.Value, error)) (value.Value, error) {
	if c, ok := ctx.(RoutineContext); ok {
		return c.Interpret(f)
	}
	return value.Value{}, NeedsInterpreter()
}

func callRoutine(set bool) impl {
	return func(ctx Context, a []value.Value) (value.Value, error) {
		if len(a) < 3 {
			return value.Value{}, errcode.Newf(errcode.UndefinedFunction, "wrong number of arguments to function q_call()")
		}
		c := Call{Key: a[0].Text(), Element: uint32(a[1].Int()), Heading: a[2].Text(), Set: set}
		for _, v := range a[3:] { // a nested call overwrites a
			c.Args = append(c.Args, v.Clone())
		}
		return interpret(ctx, func(in Interpreter) (value.Value, error) { return in.Call(c) })
	}
}

func fireBefore(ctx Context, a []value.Value) (value.Value, error) {
	changes, err := changesOf(ctx)
	if err != nil {
		return value.Value{}, err
	}
	changes.Watching = true
	changed := changes.count
	row := ChangedRow{Table: a[0].Text(), RowID: a[1].Int(), Old: unpack(a[2].Clone()), New: unpack(a[3].Clone()), Direct: true}
	return interpret(ctx, func(in Interpreter) (value.Value, error) {
		result, err := in.Before(row, changed)
		if result == nil {
			return value.Value{}, err
		}
		return packValues(ctx, append([]value.Value{{}}, result...))
	})
}

func packValues(_ Context, a []value.Value) (value.Value, error) {
	packed := []byte{}
	for i, v := range a {
		if i == 0 {
			packed = append(packed, v.Bytes()...)
		} else {
			packed = v.Append(packed)
		}
	}
	return value.BlobBytes(packed), nil
}

// unpack returns packed values, which share their memory with packed.
func unpack(packed value.Value) (values []value.Value) {
	for b := packed.Bytes(); len(b) > 0; {
		v, rest, err := value.Decode(b)
		if err != nil {
			return nil
		}
		values, b = append(values, v), rest
	}
	return values
}

func packedValue(values []value.Value, index value.Value) value.Value {
	if i := index.Int(); i >= 0 && i < int64(len(values)) {
		return values[i]
	}
	return value.Value{}
}

func holdValues(ctx Context, a []value.Value) (value.Value, error) {
	changes, err := changesOf(ctx)
	if err != nil {
		return value.Value{}, err
	}
	changes.Watching, changes.held = true, unpack(a[0].Clone())
	return packedValue(changes.held, a[1]), nil
}

func heldValue(ctx Context, a []value.Value) (value.Value, error) {
	changes, err := changesOf(ctx)
	if err != nil {
		return value.Value{}, err
	}
	return packedValue(changes.held, a[0]), nil
}
