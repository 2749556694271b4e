package procedural

import (
	"cmp"
	"errors"
	"slices"

	"github.com/quorate/quorate/internal/errcode"
	"github.com/quorate/quorate/internal/value"
	"github.com/quorate/quorate/sqlplan/pgtype"
	"github.com/quorate/quorate/sqlplan/plpgsql"
)

// Statements that leave their block return an error that is none: errReturn, or a jump.
var errReturn = errors.New("procedural: RETURN")

// jump is an EXIT or a CONTINUE on its way to its loop or block.
type jump struct{ *plpgsql.Exit }

func (jump) Error() string { return "procedural: EXIT or CONTINUE" }

func (f *frame) executeAll(body []plpgsql.Statement) error {
	err := f.host.Err()
	for i := 0; i < len(body) && err == nil; i++ {
		err = f.execute(&body[i])
	}
	return err
}

func (f *frame) execute(s *plpgsql.Statement) error {
	outer := f.at
	f.at = s
	err := f.act(s.Action)
	if e, ok := err.(*errcode.Error); ok && e != f.located && e != f.handled {
		err = inContext(e, "%s", f.context())
	}
	f.located, _ = err.(*errcode.Error)
	f.at = outer
	return err
}

func (f *frame) block(b *plpgsql.Block) (err error) {
	defer f.enter(b.Label)()
	for i := range b.Declarations {
		if err := f.declare(&b.Declarations[i]); err != nil {
			return err
		}
	}
	if b.Handlers == nil {
		err = f.executeAll(b.Body)
	} else {
		err = f.try(b)
	}
	if j, ok := err.(jump); ok && j.Label != "" && j.Label == b.Label && !j.Continue {
		return nil
	}
	return err
}

// try executes a block with an EXCEPTION clause.
func (f *frame) try(b *plpgsql.Block) error {
	release, done := f.host.Savepoint(), count(&f.atomic)
	err := f.executeAll(b.Body)
	e, failed := err.(*errcode.Error)
	done()
	if release(failed); !failed || f.host.Err() != nil {
		return err
	}
	for _, h := range b.Handlers {
		if slices.ContainsFunc(h.Codes, func(c errcode.Code) bool { return catches(c, e.Code) }) {
			return f.handle(e, h.Body)
		}
	}
	return err
}

func catches(condition, code errcode.Code) bool {
	if condition == "" {
		return code != errcode.QueryCanceled && code != errcode.AssertFailure
	}
	return condition.Includes(code)
}

func (f *frame) handle(e *errcode.Error, body []plpgsql.Statement) error {
	defer f.enter("")()
	defer func(outer *errcode.Error) { f.handled = outer }(f.handled)
	f.handled = f.host.Schema().Namespaces.Readable(e, f.host.Options().Path)
	f.define("sqlstate", pgtype.Of(pgtype.Text), value.String(string(e.Code)))
	f.define("sqlerrm", pgtype.Of(pgtype.Text), value.String(f.handled.Message))
	return f.executeAll(body)
}

func (f *frame) choose(s *plpgsql.If) error {
	if s.Operand != "" {
		d, err := f.evaluate(s.Operand)
		if err != nil {
			return err
		}
		defer f.enter("")()
		f.define(plpgsql.CaseOperand, d.typ, d.val)
	}
	for _, b := range s.Branches {
		if holds, err := f.holds(b.Condition); err != nil {
			return err
		} else if holds {
			return f.executeAll(b.Body)
		}
	}
	if s.MustMatch {
		return errcode.Newf(errcode.CaseNotFound, "case not found").WithHint("CASE statement is missing ELSE part.")
	}
	return f.executeAll(s.Else)
}

// stepper prepares the next turn of a loop, and reports whether there is one.
type stepper func() (bool, error)

func (f *frame) loop(s *plpgsql.Loop) error {
	defer f.enter(s.Label)()
	step, err := f.stepper(s)
	if err != nil {
		return err
	}
	turns := 0
	if s.Over != nil {
		defer func() { f.found.val = value.Bool(turns > 0) }()
	}
	for {
		if more, err := step(); !more || err != nil {
			return err
		}
		turns++
		err := f.executeAll(s.Body)
		if j, ok := err.(jump); ok && (j.Label == "" || j.Label == s.Label) {
			if !j.Continue {
				return nil
			}
		} else if err != nil {
			return err
		}
	}
}

func (f *frame) stepper(s *plpgsql.Loop) (stepper, error) {
	switch over := s.Over.(type) {
	case *plpgsql.Range:
		return f.overNumbers(s.Targets[0].Names[0], over)
	case *plpgsql.Elements:
		return f.overElements(s.Targets, over)
	case *plpgsql.Query:
		r, err := f.selectRows(over)
		if err != nil {
			return nil, err
		}
		return f.overRows(s.Targets, r)
	case *plpgsql.Open:
		_, r, err := f.cursorRows(over)
		if err != nil {
			return nil, err
		}
		f.define(s.Targets[0].Names[0], pgtype.Of(pgtype.Record), value.Value{})
		return f.overRows(s.Targets, r)
	}
	return func() (bool, error) { return f.holds(s.While) }, nil
}

func (f *frame) overNumbers(name string, r *plpgsql.Range) (stepper, error) {
	var bounds [3]int64
	for i, expression := range []string{r.From, r.To, cmp.Or(r.By, "1")} {
		v, err := f.required(expression, pgtype.Int4, []string{"lower bound", "upper bound", "BY value"}[i]+" of FOR loop")
		if err != nil {
			return nil, err
		}
		bounds[i] = v.Int()
	}
	next, last, by := bounds[0], bounds[1], bounds[2]
	if by <= 0 {
		return nil, errcode.Newf(errcode.InvalidParameterValue, "BY value of FOR loop must be greater than zero")
	}
	if r.Reverse {
		by = -by
	}
	v := f.define(name, pgtype.Of(pgtype.Int4), value.Value{})
	return func() (bool, error) {
		more := next == last || (next < last) != r.Reverse
		v.val, next = value.Int(next), next+by
		return more, nil
	}, nil
}

// each returns the stepper that calls assign for the items of a list.
func each[T any](list []T, assign func(T) error) stepper {
	return func() (bool, error) {
		if len(list) == 0 {
			return false, nil
		}
		item := list[0]
		list = list[1:]
		return true, assign(item)
	}
}

func (f *frame) overRows(targets []plpgsql.Target, r *rows) (stepper, error) {
	assign := func(row pgtype.Row) error { return f.assignRow(targets, row) }
	return each(slices.Collect(r.all), assign), assign(r.first()) // without rows the targets become NULL
}

func (f *frame) overElements(targets []plpgsql.Target, over *plpgsql.Elements) (stepper, error) {
	d, err := f.evaluate(over.Array)
	element := pgtype.ElementOf(d.typ.OID)
	switch {
	case err != nil:
		return nil, err
	case d.val.IsNull():
		return nil, errcode.Newf(errcode.NullValueNotAllowed, "FOREACH expression must not be null")
	case element == 0:
		return nil, errcode.Newf(errcode.DatatypeMismatch, "FOREACH expression must yield an array")
	}
	array, err := pgtype.ReadArray(element, d.val.Bytes())
	if v, fields := f.find(targets[0].Names...); v != nil && len(fields) == 0 && (pgtype.ElementOf(v.typ.OID) != 0) != (over.Slice > 0) {
		return nil, errcode.Newf(errcode.DatatypeMismatch, "the variable of FOREACH must be an array with SLICE, and none without")
	}
	if err == nil && over.Slice > 0 {
		element = d.typ.OID
		array.Elements, err = slicesOf(array, over.Slice)
	}
	return each(array.Elements, func(v value.Value) error {
		d := datum{pgtype.Of(element), v}
		if len(targets) == 1 {
			return f.assign(targets[0].Names, d)
		}
		row, err := f.rowOf(d)
		return cmp.Or(err, f.assignRow(targets, row))
	}), err
}

// slicesOf returns the parts of an array that have its last n dimensions.
func slicesOf(a pgtype.Array, n int) (parts []value.Value, err error) {
	if n > len(a.Dimensions) {
		return nil, errcode.Newf(errcode.ArraySubscriptError, "slice dimension (%d) is out of the valid range 0..%d", n, len(a.Dimensions))
	}
	inner, size := a.Dimensions[len(a.Dimensions)-n:], 1
	for _, d := range inner {
		size *= d.Length
	}
	for elements := range slices.Chunk(a.Elements, size) {
		parts = append(parts, pgtype.Array{Dimensions: inner, Elements: elements}.Stored())
	}
	return parts, nil
}
