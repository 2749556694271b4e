package pgfunc

import (
	"time"

	"github.com/quorate/quorate/internal/errcode"
	"github.com/quorate/quorate/internal/value"
	"github.com/quorate/quorate/sqlplan/pgtime"
	"github.com/quorate/quorate/sqlplan/pgtype"
)

// seriesMost is the length of the longest series that becomes an array.
const seriesMost = 1_000_000

// seriesOf returns the array of start and the values that next returns, until one is after stop.
func seriesOf(ctx Context, start value.Value, after func(v value.Value) (bool, error), next func(v value.Value) (_ value.Value, more bool, err error)) (value.Value, error) {
	var list []value.Value
	for v, more := start, true; more; {
		done, err := after(v)
		if err != nil {
			return value.Value{}, err
		}
		if done {
			break
		}
		if len(list) == seriesMost {
			return fail(errcode.ProgramLimitExceeded, "generate_series has more than %d values here", seriesMost)
		}
		list = append(list, v)
		if err := ctx.Spend(4); err != nil {
			return value.Value{}, err
		}
		if v, more, err = next(v); err != nil {
			return value.Value{}, err
		}
	}
	return pgtype.StoredArray(list), nil
}

func errStep() (value.Value, error) {
	return fail(errcode.InvalidParameterValue, "step size cannot equal zero")
}

// series is q_series(start, stop, step) of integers.
func series(ctx Context, args []value.Value) (value.Value, error) {
	stop, step := args[1].Int(), args[2].Int()
	if step == 0 {
		return errStep()
	}
	return seriesOf(ctx, args[0],
		func(v value.Value) (bool, error) {
			return step > 0 && v.Int() > stop || step < 0 && v.Int() < stop, nil
		},
		func(v value.Value) (value.Value, bool, error) {
			n, ok := addInt(v.Int(), step)
			return value.Int(n), ok, nil
		})
}

// numericSeries is q_numeric_series(start, stop, step).
func numericSeries(ctx Context, args []value.Value) (value.Value, error) {
	d, err := decimalArgs(ctx, args)
	if err != nil {
		return value.Value{}, err
	}
	for i, what := range []string{"start value", "stop value", "step size"} {
		if d[i].IsNaN() {
			return fail(errcode.InvalidParameterValue, "%s cannot be NaN", what)
		}
		if !d[i].IsFinite() {
			return fail(errcode.InvalidParameterValue, "%s cannot be infinity", what)
		}
	}
	at, stop, step := d[0], d[1], d[2]
	if step.Sign() == 0 {
		return errStep()
	}
	list, err := seriesOf(ctx, args[0],
		func(value.Value) (bool, error) { return at.Compare(stop) == step.Sign(), nil },
		func(value.Value) (v value.Value, more bool, err error) {
			if at.Passes(step, stop) {
				return v, false, nil
			}
			at, err = at.Add(step)
			v, err = decimalResult(ctx, at, err)
			return v, true, err
		})
	if err == nil && args[0].Kind() != value.Text {
		return pgtype.Inexact(pgtype.ArrayOf(pgtype.Numeric), list)
	}
	return list, err
}

// timeSeries is q_time_series(start, stop, step, zone) of timestamps.
func timeSeries(ctx Context, args []value.Value) (value.Value, error) {
	stop, err := stampArg(args[1])
	if err != nil {
		return value.Value{}, err
	}
	step, err := spanArg(args[2])
	if err != nil {
		return value.Value{}, err
	}
	loc, err := pgtime.LoadLocation(args[3].Text())
	if err != nil {
		return value.Value{}, err
	}
	sign := step.Compare(pgtime.Interval{})
	if sign == 0 {
		return errStep()
	}
	return seriesOf(ctx, args[0],
		func(v value.Value) (bool, error) {
			at, err := stampArg(v)
			return sign > 0 && at > stop || sign < 0 && at < stop, err
		},
		func(v value.Value) (value.Value, bool, error) {
			at, err := stampArg(v)
			if err != nil {
				return v, false, err
			}
			if loc == time.UTC {
				at, err = at.Add(step)
			} else {
				at, err = at.AddInZone(step, loc)
			}
			if err != nil {
				return v, false, err
			}
			return pgtype.TimestampOf(at), true, nil
		})
}
