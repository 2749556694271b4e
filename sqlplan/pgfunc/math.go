package pgfunc

import (
	"math"
	"math/bits"

	"github.com/quorate/quorate/internal/errcode"
	"github.com/quorate/quorate/internal/value"
	"github.com/quorate/quorate/sqlplan/pgtype"
)

// Mathematical functions (manual, section 9.3). The last bit must be the same on every node. So those that differ
// between processors or C libraries are computed in exact.go, and replace SQLite's functions with the same names.
var mathFunctions = []entry{
	{"abs(int2) int2", nil},
	{"abs(int4) int4", nil},
	{"abs(int8) int8", nil},
	{"abs(numeric) numeric", nil},
	{"abs(float4) float4", nil},
	{"abs(float8) float8", nil},
	{"ceil(numeric) numeric", nil},
	{"ceil(float8) float8", nil},
	{"ceiling(numeric) numeric = ceil", nil},
	{"ceiling(float8) float8 = ceil", nil},
	{"floor(numeric) numeric", nil},
	{"floor(float8) float8", nil},
	{"round(numeric) numeric = q_round", roundNumeric(pgtype.NumericRound)},
	{"round(float8) float8 = q_round_float8", float1(math.RoundToEven)},
	{"round(numeric, int4) numeric = q_round", roundNumeric(pgtype.NumericRound)},
	{"trunc(numeric) numeric = q_trunc", roundNumeric(pgtype.NumericTrunc)},
	{"trunc(float8) float8 = q_trunc_float8", float1(math.Trunc)},
	{"trunc(numeric, int4) numeric = q_trunc", roundNumeric(pgtype.NumericTrunc)},
	{"mod(int2, int2) int2 = q_mod", nil},
	{"mod(int4, int4) int4 = q_mod", nil},
	{"mod(int8, int8) int8 = q_mod", nil},
	{"mod(numeric, numeric) numeric = q_numeric_mod", nil},
	{"div(numeric, numeric) numeric = q_numeric_quotient", number2(pgtype.NumericQuotient)},
	{"sign(numeric) numeric", nil},
	{"sign(float8) float8", nil},
	{"gcd(int4, int4) int4 = q_gcd", gcd},
	{"gcd(int8, int8) int8 = q_gcd", nil},
	{"lcm(int4, int4) int4 = q_lcm4; level1", lcm(math.MaxInt32)},
	{"lcm(int8, int8) int8 = q_lcm8; level1", lcm(math.MaxInt64)},
	{"sqrt(float8) float8", number1(squareRoot)},
	{"sqrt(numeric) numeric", nil},
	{"cbrt(float8) float8 = q_cbrt", float1(exactCbrt)},
	{"exp(float8) float8", number1(exponential)},
	{"exp(numeric) numeric", nil},
	{"ln(float8) float8", logarithm(exactLn)},
	{"ln(numeric) numeric", nil},
	{"log(float8) float8", logarithm(exactLog10)},
	{"log(numeric) numeric", nil},
	{"log10(float8) float8", logarithm(exactLog10)},
	{"log10(numeric) numeric", nil},
	{"log(numeric, numeric) numeric", number2(logBase)},
	{"power(float8, float8) float8", number2(power)},
	{"power(numeric, numeric) numeric", nil},
	{"pow(float8, float8) float8", number2(power)},
	{"pow(numeric, numeric) numeric", nil},
	{"pi() float8", nil},
	{"degrees(float8) float8", float1(func(x float64) float64 { return x / (math.Pi / 180) })},
	{"radians(float8) float8", float1(func(x float64) float64 { return x * (math.Pi / 180) })},
	{"sin(float8) float8", trigonometric(exactSin)},
	{"cos(float8) float8", trigonometric(exactCos)},
	{"tan(float8) float8", trigonometric(exactTan)},
	{"cot(float8) float8", trigonometric(func(x float64) float64 { return 1 / exactTan(x) })},
	{"asin(float8) float8", inverse(exactAsin)},
	{"acos(float8) float8", inverse(exactAcos)},
	{"atan(float8) float8", float1(exactAtan)},
	{"atan2(float8, float8) float8", number2(arcTangent2)},
	{"num_nulls(any, any…) int4 = q_num_nulls; types null level1", countNulls(true)},
	{"num_nonnulls(any, any…) int4 = q_num_nonnulls; types null level1", countNulls(false)},
	{"greatest(any…) any = q_greatest; null", extreme(1)},
	{"least(any…) any = q_least; null", extreme(-1)},
}

func float1(f func(float64) float64) impl {
	return number1(func(v value.Value) (value.Value, error) { return floatResult(f(v.Float()), v.Float()) })
}

// roundNumeric returns round() or trunc() of numeric, with or without digits.
func roundNumeric(f func(v value.Value, digits int) value.Value) impl {
	return func(_ Context, args []value.Value) (value.Value, error) {
		v, err := numberOf(args[0])
		if err != nil {
			return v, err
		}
		digits := 0
		if len(args) > 1 {
			digits = intOf(args[1])
		}
		return f(v, digits), nil
	}
}

func gcd(_ Context, args []value.Value) (value.Value, error) {
	divisor := commonDivisor(magnitude(args[0].Int()), magnitude(args[1].Int()))
	if divisor > math.MaxInt64 {
		return errOutOfRange()
	}
	return value.Int(int64(divisor)), nil
}

func commonDivisor(a, b uint64) uint64 {
	for b != 0 {
		a, b = b, a%b
	}
	return a
}

// lcm returns the function lcm() for a type with the given largest number.
func lcm(largest uint64) impl {
	return func(_ Context, args []value.Value) (value.Value, error) {
		a, b := magnitude(args[0].Int()), magnitude(args[1].Int())
		if a == 0 || b == 0 {
			return value.Int(0), nil
		}
		high, low := bits.Mul64(a/commonDivisor(a, b), b)
		if high != 0 || low > largest {
			return errOutOfRange()
		}
		return value.Int(int64(low)), nil
	}
}

// squareRoot is exact: IEEE 754 requires it.
func squareRoot(v value.Value) (value.Value, error) {
	if v.Float() < 0 {
		return fail(errcode.InvalidArgumentForPower, "cannot take square root of a negative number")
	}
	return value.Float(math.Sqrt(v.Float())), nil
}

func exponential(v value.Value) (value.Value, error) {
	f := exactExp(v.Float())
	if f == 0 && !math.IsInf(v.Float(), -1) {
		return fail(errcode.NumericValueOutOfRange, "value out of range: underflow")
	}
	return floatResult(f, v.Float())
}

func errLogarithm(x float64) error {
	if x == 0 {
		return errcode.Newf(errcode.InvalidArgumentForLogarithm, "cannot take logarithm of zero")
	}
	return errcode.Newf(errcode.InvalidArgumentForLogarithm, "cannot take logarithm of a negative number")
}

func logarithm(f func(float64) float64) impl {
	return number1(func(v value.Value) (value.Value, error) {
		if v.Float() <= 0 {
			return value.Value{}, errLogarithm(v.Float())
		}
		return value.Float(f(v.Float())), nil
	})
}

// logBase implements log(base, x).
func logBase(b, x value.Value) (value.Value, error) {
	for _, f := range []float64{b.Float(), x.Float()} {
		if f <= 0 {
			return value.Value{}, errLogarithm(f)
		}
	}
	if b.Float() == 1 {
		return errDivision()
	}
	return floatResult(exactLogBase(b.Float(), x.Float()), x.Float())
}

func power(a, b value.Value) (value.Value, error) {
	x, y := a.Float(), b.Float()
	switch {
	case x == 0 && y < 0:
		return fail(errcode.InvalidArgumentForPower, "zero raised to a negative power is undefined")
	case x < 0 && y != math.Trunc(y):
		return fail(errcode.InvalidArgumentForPower, "a negative number raised to a non-integer power yields a complex result")
	}
	f := exactPow(x, y)
	if f == 0 && x != 0 && !math.IsInf(x, 0) && !math.IsInf(y, 0) {
		return fail(errcode.NumericValueOutOfRange, "value out of range: underflow")
	}
	return floatResult(f, x, y)
}

func trigonometric(f func(float64) float64) impl {
	return number1(func(v value.Value) (value.Value, error) {
		if math.IsInf(v.Float(), 0) {
			return fail(errcode.NumericValueOutOfRange, "input is out of range")
		}
		return floatResult(f(v.Float()))
	})
}

func inverse(f func(float64) float64) impl {
	return number1(func(v value.Value) (value.Value, error) {
		if math.Abs(v.Float()) > 1 {
			return fail(errcode.NumericValueOutOfRange, "input is out of range")
		}
		return value.Float(f(v.Float())), nil
	})
}

func arcTangent2(y, x value.Value) (value.Value, error) {
	return value.Float(exactAtan2(y.Float(), x.Float())), nil
}

// extreme returns GREATEST (1) or LEAST (-1), which ignore NULLs.
func extreme(sign int) impl {
	return func(_ Context, args []value.Value) (value.Value, error) {
		var best value.Value
		for _, a := range args {
			if !a.IsNull() && (best.IsNull() || compare(a, best)*sign > 0) {
				best = a
			}
		}
		return best, nil
	}
}
