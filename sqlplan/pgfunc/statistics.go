package pgfunc

import (
	"cmp"
	"math"
	"slices"
	"strings"

	"github.com/quorate/quorate/internal/value"
	"github.com/quorate/quorate/sqlplan/pgnum"
	"github.com/quorate/quorate/sqlplan/pgtime"
	"github.com/quorate/quorate/sqlplan/pgtype"
)

const exactTypes = "int2 int4 int8 numeric"

// accumulators are the aggregates that SQLite does not have, or calculates differently (manual, section 9.21).
var accumulators = []accumulated{
	{"sum(T) numeric = q_decimal_sum", "int8 numeric", func() Accumulator { return &exactSum{result: (*pgnum.Sum).Total} }},
	{"avg(T) numeric = q_decimal_avg", exactTypes, func() Accumulator { return &exactSum{result: (*pgnum.Sum).Mean} }},
	{"var_pop(T) numeric = q_decimal_var_pop", exactTypes, exactSpread(0, false)},
	{"var_pop(T) float8 = q_var_pop", "float4 float8", floatSpread(0, false)},
	{"var_samp(T) numeric = q_decimal_var_samp", exactTypes, exactSpread(1, false)},
	{"var_samp(T) float8 = q_var_samp", "float4 float8", floatSpread(1, false)},
	{"variance(T) numeric = q_decimal_variance", exactTypes, exactSpread(1, false)},
	{"variance(T) float8 = q_variance", "float4 float8", floatSpread(1, false)},
	{"stddev_pop(T) numeric = q_decimal_stddev_pop", exactTypes, exactSpread(0, true)},
	{"stddev_pop(T) float8 = q_stddev_pop", "float4 float8", floatSpread(0, true)},
	{"stddev_samp(T) numeric = q_decimal_stddev_samp", exactTypes, exactSpread(1, true)},
	{"stddev_samp(T) float8 = q_stddev_samp", "float4 float8", floatSpread(1, true)},
	{"stddev(T) numeric = q_decimal_stddev", exactTypes, exactSpread(1, true)},
	{"stddev(T) float8 = q_stddev", "float4 float8", floatSpread(1, true)},
	{"regr_avgx(T, T) T = q_regr_avgx", "float8", statistic(func(m *moments) (float64, bool) { return m.x / m.n, true })},
	{"regr_avgy(T, T) T = q_regr_avgy", "float8", statistic(func(m *moments) (float64, bool) { return m.y / m.n, true })},
	{"regr_sxx(T, T) T = q_regr_sxx", "float8", statistic(func(m *moments) (float64, bool) { return m.xx, true })},
	{"regr_syy(T, T) T = q_regr_syy", "float8", statistic(func(m *moments) (float64, bool) { return m.yy, true })},
	{"regr_sxy(T, T) T = q_regr_sxy", "float8", statistic(func(m *moments) (float64, bool) { return m.xy, true })},
	{"covar_pop(T, T) T = q_covar_pop", "float8", statistic(func(m *moments) (float64, bool) { return m.xy / m.n, true })},
	{"covar_samp(T, T) T = q_covar_samp", "float8", statistic(func(m *moments) (float64, bool) { return m.xy / (m.n - 1), m.n > 1 })},
	{"regr_slope(T, T) T = q_regr_slope", "float8", statistic(func(m *moments) (float64, bool) { return m.xy / m.xx, m.xx != 0 })},
	{"regr_intercept(T, T) T = q_regr_intercept", "float8", statistic((*moments).intercept)},
	{"regr_r2(T, T) T = q_regr_r2", "float8", statistic((*moments).determination)},
	{"corr(T, T) T = q_corr", "float8", statistic((*moments).correlation)},
	{"regr_count(T, T) int8 = q_regr_count", "float8", func() Accumulator { return new(rowCount) }},
	{"bit_and(T) T = q_bit_and", "int2 int4 int8", foldIntegers(func(a, b int64) int64 { return a & b })},
	{"bit_or(T) T = q_bit_or", "int2 int4 int8", foldIntegers(func(a, b int64) int64 { return a | b })},
	{"bit_xor(T) T = q_bit_xor", "int2 int4 int8", foldIntegers(func(a, b int64) int64 { return a ^ b })},
	{"bit_and(T) T = q_all_bits", "bit", foldBits("&")},
	{"bit_or(T) T = q_any_bits", "bit", foldBits("|")},
	{"bit_xor(T) T = q_odd_bits", "bit", foldBits("#")},
	{"string_agg(T, T) T = q_bytea_agg", "bytea", func() Accumulator { return new(joinedBytes) }},
	{"sum(T) T = q_interval_sum", "interval", foldIntervals(pgtime.Interval.Add, false)},
	{"avg(T) T = q_interval_avg", "interval", foldIntervals(pgtime.Interval.Add, true)},
	{"min(T) T = q_interval_min", "interval", foldIntervals(extremeInterval(-1), false)},
	{"max(T) T = q_interval_max", "interval", foldIntervals(extremeInterval(1), false)},
}

// exactSum adds integers or numerics.
type exactSum struct {
	sum     pgnum.Sum
	squares *pgnum.Sum // nil if result does not need them
	tooFew  int64      // the result is NULL up to so many rows
	result  func(*pgnum.Sum) (pgnum.Decimal, error)
}

// exactSpread returns the variance or its root. lost is 1 for that of a sample, and 0 for that of a population.
func exactSpread(lost int64, root bool) func() Accumulator {
	return func() Accumulator {
		squares := new(pgnum.Sum)
		return &exactSum{squares: squares, tooFew: lost, result: func(s *pgnum.Sum) (pgnum.Decimal, error) {
			return s.Variance(squares, s.Count()-lost, root)
		}}
	}
}

func (s *exactSum) Add(ctx Context, args []value.Value) error {
	units, scale, small := args[0].Int(), 0, args[0].Kind() == value.Integer
	if !small {
		units, scale, small = pgnum.ParseSmall(args[0].Bytes())
	}
	if !small || s.squares != nil {
		return s.change(ctx, args[0], 1)
	}
	s.sum.AddScaled(units, scale)
	return nil
}

func (s *exactSum) Remove(ctx Context, args []value.Value) error { return s.change(ctx, args[0], -1) }

func (s *exactSum) change(ctx Context, v value.Value, sign int64) error {
	d, err := decimalArg(ctx, v)
	if err != nil {
		return err
	}
	s.sum.Add(d, sign)
	if s.squares != nil {
		s.squares.AddSquare(d, sign)
	}
	return nil
}

func (s *exactSum) Result(ctx Context) (value.Value, error) {
	if err := ctx.Spend(s.sum.Scales() * s.sum.Scales()); err != nil || s.sum.Count() <= s.tooFew {
		return value.Value{}, err
	}
	d, err := s.result(&s.sum)
	return decimalResult(ctx, d, err)
}

// moments has the sums of pairs (y, x), and of the products of their distances from the means. It updates them by the method of
// Youngs and Cramer. The conversions to float64 forbid fused multiply-add, which only some machines have.
type moments struct {
	n, x, y, xx, yy, xy float64
	result              func(*moments) (_ float64, defined bool)
}

func statistic(result func(*moments) (float64, bool)) func() Accumulator {
	return func() Accumulator { return &moments{result: result} }
}

// floatSpread is exactSpread for floats.
func floatSpread(lost float64, root bool) func() Accumulator {
	return statistic(func(m *moments) (float64, bool) {
		variance := m.xx / (m.n - lost)
		if root {
			variance = math.Sqrt(variance)
		}
		return variance, m.n > lost
	})
}

func (m *moments) Add(_ Context, args []value.Value) error {
	y, x := args[0].Float(), args[len(args)-1].Float()
	if math.IsInf(x, 0) || math.IsInf(y, 0) {
		return pgtype.ErrFloatNaN()
	}
	m.n, m.x, m.y = m.n+1, m.x+x, m.y+y
	dx, dy, pairs := float64(x*m.n)-m.x, float64(y*m.n)-m.y, m.n*(m.n-1)
	switch {
	case m.n == 1:
	case len(args) == 1:
		m.xx += dx * dx / pairs
	default:
		m.xx += float64(dx * dx * (1 / pairs))
		m.yy += float64(dy * dy * (1 / pairs))
		m.xy += float64(dx * dy * (1 / pairs))
	}
	_, err := floatResult(max(m.xx, m.yy))
	return err
}

func (m *moments) Result(Context) (value.Value, error) {
	f, defined := m.result(m)
	if m.n == 0 || !defined {
		return value.Value{}, nil
	}
	return floatResult(f, f)
}

func (m *moments) intercept() (float64, bool) { return (m.y - m.x*m.xy/m.xx) / m.n, m.xx != 0 }

func (m *moments) correlation() (float64, bool) {
	return m.xy / math.Sqrt(m.xx*m.yy), m.xx != 0 && m.yy != 0
}

func (m *moments) determination() (float64, bool) {
	if m.yy == 0 {
		return 1, m.xx != 0
	}
	return m.xy * m.xy / (m.xx * m.yy), m.xx != 0
}

type rowCount int64

func (n *rowCount) Add(Context, []value.Value) error {
	*n++
	return nil
}

func (n *rowCount) Result(Context) (value.Value, error) { return value.Int(int64(*n)), nil }

// folded combines each value with the result for those before it.
type folded[T any] struct {
	read    func(value.Value) (T, error)
	combine func(a, b T) (T, error)
	write   func(state T, rows int64) (value.Value, error)
	state   T
	rows    int64
}

func (f *folded[T]) Add(ctx Context, args []value.Value) error {
	if err := ctx.Spend(len(args[0].Bytes()) / 4); err != nil {
		return err
	}
	x, err := f.read(args[0])
	if f.rows++; f.rows > 1 && err == nil {
		x, err = f.combine(f.state, x)
	}
	f.state = x
	return err
}

func (f *folded[T]) Result(Context) (value.Value, error) {
	if f.rows == 0 {
		return value.Value{}, nil
	}
	return f.write(f.state, f.rows)
}

func foldIntegers(combine func(a, b int64) int64) func() Accumulator {
	return func() Accumulator {
		return &folded[int64]{
			read:    func(v value.Value) (int64, error) { return v.Int(), nil },
			combine: func(a, b int64) (int64, error) { return combine(a, b), nil },
			write:   func(n, _ int64) (value.Value, error) { return value.Int(n), nil },
		}
	}
}

// foldBits combines bit strings by one of their operators.
func foldBits(op string) func() Accumulator {
	return func() Accumulator {
		operators := pgtype.Defined(pgtype.Bit).Operators
		code := operators[slices.IndexFunc(operators, func(o pgtype.Operation) bool { return strings.HasPrefix(o.Signature, op) })].Code
		return &folded[value.Value]{
			read:    infallible(value.Value.Clone),
			combine: func(a, b value.Value) (value.Value, error) { return code([]value.Value{a, b}) },
			write:   func(v value.Value, _ int64) (value.Value, error) { return v, nil },
		}
	}
}

// joinedBytes implements string_agg() of bytea. The planner replaces a separator that is NULL.
type joinedBytes struct{ value.Value }

func (j *joinedBytes) Add(ctx Context, args []value.Value) error {
	b := j.Bytes()
	if !j.IsNull() {
		b = append(b, args[1].Bytes()...)
	}
	j.Value = value.BlobBytes(append(b, args[0].Bytes()...))
	return cmp.Or(checkSize(len(j.Bytes())), ctx.Spend(len(args[0].Bytes())+len(args[1].Bytes())))
}

func (j *joinedBytes) Result(Context) (value.Value, error) { return j.Value, nil }

func foldIntervals(combine func(a, b pgtime.Interval) (pgtime.Interval, error), mean bool) func() Accumulator {
	write := func(iv pgtime.Interval, rows int64) (_ value.Value, err error) {
		if mean {
			iv, err = iv.Divide(float64(rows))
		}
		return pgtype.IntervalOf(iv), err
	}
	return func() Accumulator { return &folded[pgtime.Interval]{read: spanArg, combine: combine, write: write} }
}

func extremeInterval(sign int) func(a, b pgtime.Interval) (pgtime.Interval, error) {
	return func(a, b pgtime.Interval) (pgtime.Interval, error) {
		if a.Compare(b)*sign > 0 {
			return a, nil
		}
		return b, nil
	}
}
