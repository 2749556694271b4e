package pgfunc

import (
	"bytes"
	"cmp"
	"math"
	"slices"

	"github.com/quorate/quorate/internal/errcode"
	"github.com/quorate/quorate/internal/value"
	"github.com/quorate/quorate/sqlplan/pgtime"
	"github.com/quorate/quorate/sqlplan/pgtype"
)

// The ordered-set aggregates (manual, section 9.21) take an array of the sorted values, the OID of its elements, and a fraction or an
// array of fractions.
var orderedSetFunctions = []internalFunction{
	{name: "q_mode", args: 2, strict: true, code: mostFrequent},
	{name: "q_percentile_disc", args: 3, strict: true, code: percentiles(discretePercentile)},
	{name: "q_percentile_cont", args: 3, strict: true, code: percentiles(continuousPercentile)},
}

// sortedValues returns the values that are not NULL.
func sortedValues(ctx Context, args []value.Value) ([]value.Value, error) {
	if err := ctx.Spend(4 + len(args[0].Bytes())); err != nil {
		return nil, err
	}
	array, err := pgtype.ReadArray(uint32(args[1].Int()), args[0].Bytes())
	return slices.DeleteFunc(array.Elements, value.Value.IsNull), err
}

func mostFrequent(ctx Context, args []value.Value) (best value.Value, err error) {
	values, err := sortedValues(ctx, args)
	var key, before []byte
	first, most := 0, 0
	for i := 0; i < len(values) && err == nil; i++ {
		if key, err = pgtype.ListOf(values[i:i+1]).AppendOrder(key[:0], uint32(args[1].Int()), typesOf(ctx).EnumLabels); !bytes.Equal(key, before) {
			first, key, before = i, before, key
		}
		if i-first >= most {
			best, most = values[first], i-first+1
		}
	}
	return best, err
}

func percentiles(of func(values []value.Value, fraction float64) (value.Value, error)) impl {
	return func(ctx Context, args []value.Value) (value.Value, error) {
		values, err := sortedValues(ctx, args)
		if err != nil || len(values) == 0 {
			return value.Value{}, err
		}
		one := func(v value.Value) (value.Value, error) {
			switch fraction := v.Float(); {
			case v.IsNull():
				return v, nil
			case fraction >= 0 && fraction <= 1:
				result, err := of(values, fraction)
				return result, cmp.Or(err, ctx.Spend(8+len(result.Bytes())))
			default:
				return fail(errcode.NumericValueOutOfRange, "percentile value %g is not between 0 and 1", fraction)
			}
		}
		if args[2].Kind() != value.Text {
			return one(args[2])
		}
		all, err := pgtype.ReadArray(pgtype.Float8, args[2].Bytes())
		for i := 0; i < len(all.Elements) && err == nil; i++ {
			all.Elements[i], err = one(all.Elements[i])
		}
		if err != nil {
			return value.Value{}, err
		}
		return all.Stored(), nil
	}
}

func discretePercentile(values []value.Value, fraction float64) (value.Value, error) {
	return values[max(int(math.Ceil(fraction*float64(len(values)))), 1)-1], nil
}

// continuousPercentile interpolates between two doubles or intervals. The conversions keep the compiler from fusing operations,
// which would round differently on some processors.
func continuousPercentile(values []value.Value, fraction float64) (value.Value, error) {
	at, part := math.Modf(float64(fraction * float64(len(values)-1)))
	low := values[int(at)]
	if part == 0 {
		return low, nil
	}
	high := values[int(at)+1]
	if low.Kind() != value.Text {
		return value.Float(low.Float() + float64(part*(high.Float()-low.Float()))), nil
	}
	a, err1 := spanArg(low)
	b, err2 := spanArg(high)
	span, err3 := a.Negate()
	span, err4 := span.Add(b)
	span, err5 := span.Times(part)
	span, err6 := span.Add(a)
	return value.TextBytes(span.Append(nil, pgtime.IntervalStyle(0))), cmp.Or(err1, err2, err3, err4, err5, err6)
}
