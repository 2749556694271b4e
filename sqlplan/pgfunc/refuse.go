package pgfunc

import (
	"github.com/quorate/quorate/internal/errcode"
	"github.com/quorate/quorate/internal/value"
)

// q_refuse(code, message, detail) fails. ALTER TABLE calls it for the first row that violates a new constraint. It is volatile, so
// that SQLite does not call it if there is no such row.
var refusal = []internalFunction{{name: "q_refuse", args: 3, volatile: true, code: refuseRow}}

// WritingContext is the Context of calls in statements that may write rows.
type WritingContext interface {
	// Writing reports whether a statement of a user writes rows, and not one that copies, imports or verifies them.
	Writing() bool
}

// validityFunctions are for constraints that are NOT VALID.
var validityFunctions = []entry{{"quorate_old_row() bool = q_old_row; volatile level1", oldRow}}

func oldRow(ctx Context, _ []value.Value) (value.Value, error) {
	c, ok := ctx.(WritingContext)
	return value.Bool(!ok || !c.Writing()), nil
}

func refuseRow(_ Context, args []value.Value) (value.Value, error) {
	code := errcode.Code(args[0].Text())
	if len(code) != len(errcode.InternalError) {
		return value.Value{}, errcode.Newf(errcode.InternalError, "q_refuse: %q is not a SQLSTATE", string(code))
	}
	err := errcode.Newf(code, "%s", args[1].Text())
	if !args[2].IsNull() {
		err.Detail = args[2].Text()
	}
	return value.Value{}, err
}
