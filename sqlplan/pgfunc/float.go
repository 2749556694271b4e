package pgfunc

import (
	"math"
	"math/big"

	"github.com/quorate/quorate/internal/errcode"
	"github.com/quorate/quorate/internal/value"
	"github.com/quorate/quorate/sqlplan/pgtype"
)

// floatFunctions are the mathematical functions and operators that came with feature level 1 (manual, section 9.3).
var floatFunctions = []entry{
	{"quorate_add(float8, float8) float8 = q_add_1; level1", floatOperator(func(x, y float64) float64 { return x + y }, false)},
	{"quorate_sub(float8, float8) float8 = q_sub_1; level1", floatOperator(func(x, y float64) float64 { return x - y }, false)},
	{"quorate_mul(float8, float8) float8 = q_mul_1; level1", floatOperator(func(x, y float64) float64 { return x * y }, true)},
	{"quorate_div(float8, float8) float8 = q_div_1; level1", divideFloats},
	{"quorate_neg(float8) float8 = q_neg_1; level1", float1(func(x float64) float64 { return -x })},
	{"sinh(float8) float8 = q_sinh; level1", unbounded(odd(func(x float64) float64 { return toFloat(hyperbolic(x, -1)) }))},
	{"cosh(float8) float8 = q_cosh; level1", unbounded(func(x float64) float64 { return toFloat(hyperbolic(math.Abs(x), 1)) })},
	{"tanh(float8) float8 = q_tanh; level1", unbounded(odd(func(x float64) float64 { return toFloat(zero().Quo(hyperbolic(x, -1), hyperbolic(x, 1))) }))},
	{"asinh(float8) float8 = q_asinh; level1", unbounded(odd(func(x float64) float64 { return area(x, 1) }))},
	{"acosh(float8) float8 = q_acosh; level1", within(1, math.Inf(1), func(x float64) float64 { return area(x, -1) })},
	{"atanh(float8) float8 = q_atanh; level1", within(-1, 1, odd(areaTangent))},
	{"sind(float8) float8 = q_sind; level1", ofDegrees(func(sin, _ *big.Float) *big.Float { return sin })},
	{"cosd(float8) float8 = q_cosd; level1", ofDegrees(func(_, cos *big.Float) *big.Float { return cos })},
	{"tand(float8) float8 = q_tand; level1", ofDegrees(func(sin, cos *big.Float) *big.Float { return sin.Quo(sin, cos) })},
	{"cotd(float8) float8 = q_cotd; level1", ofDegrees(func(sin, cos *big.Float) *big.Float { return cos.Quo(cos, sin) })},
	{"asind(float8) float8 = q_asind; level1", within(-1, 1, func(x float64) float64 { return degreesOf(newFloat(x), sqrtOneMinusSquare(x)) })},
	{"acosd(float8) float8 = q_acosd; level1", within(-1, 1, func(x float64) float64 { return degreesOf(sqrtOneMinusSquare(x), newFloat(x)) })},
	{"atand(float8) float8 = q_atand; level1", unbounded(func(x float64) float64 { return degreesOf(newFloat(x), newFloat(1)) })},
	{"atan2d(float8, float8) float8 = q_atan2d; level1", floatOperator(func(y, x float64) float64 { return degreesOf(newFloat(y), newFloat(x)) }, false)},
	{"cot(float8) float8 = q_cot; level1", within(-math.MaxFloat64, math.MaxFloat64, func(x float64) float64 { return 1 / exactTan(x) })},
	{"#(int2, int2) int2 = q_xor; level1", func(_ Context, a []value.Value) (value.Value, error) { return value.Int(a[0].Int() ^ a[1].Int()), nil }},
	{"#(int4, int4) int4 = q_xor; level1", nil},
	{"#(int8, int8) int8 = q_xor; level1", nil},
}

// floatOperator checks the result of an operator. scales: it is zero only if an operand is zero or infinite.
func floatOperator(f func(x, y float64) float64, scales bool) impl {
	return number2(func(a, b value.Value) (value.Value, error) {
		x, y := a.Float(), b.Float()
		z := f(x, y)
		switch {
		case math.IsNaN(z):
			return value.Value{}, pgtype.ErrFloatNaN()
		case scales && z == 0 && x != 0 && y != 0 && !math.IsInf(y, 0):
			return fail(errcode.NumericValueOutOfRange, "value out of range: underflow")
		}
		return floatResult(z, x, y)
	})
}

var floatQuotient = floatOperator(func(x, y float64) float64 { return x / y }, true)

func divideFloats(ctx Context, args []value.Value) (value.Value, error) {
	if args[1].Float() == 0 {
		return errDivision()
	}
	return floatQuotient(ctx, args)
}

// seriesSteps is the cost of a function that sums a series.
const seriesSteps = 1500

// within returns a function of numbers between two bounds. Its result may be infinite.
func within(low, high float64, f func(float64) float64) impl {
	return func(ctx Context, args []value.Value) (value.Value, error) {
		x := args[0].Float()
		if x < low || x > high {
			return fail(errcode.NumericValueOutOfRange, "input is out of range")
		}
		return value.Float(f(x)), ctx.Spend(seriesSteps)
	}
}

func unbounded(f func(float64) float64) impl { return within(math.Inf(-1), math.Inf(1), f) }

// odd extends a function of positive numbers, which is near x for small x, to all numbers.
func odd(f func(float64) float64) func(float64) float64 {
	return func(x float64) float64 {
		if math.Abs(x) < 1e-10 {
			return x
		}
		return math.Copysign(f(math.Abs(x)), x)
	}
}

// hyperbolic returns (e^x + sign × e^-x) / 2 for x ≥ 0.
func hyperbolic(x, sign float64) *big.Float {
	power := bigExp(newFloat(min(x, maxExponent)))
	return power.SetMantExp(power.Add(power, zero().Quo(newFloat(sign), power)), -1)
}

// lnOf is bigLn for a number with more bits than a double has, up to four times the largest double.
func lnOf(x *big.Float) float64 {
	near := min(toFloat(x), math.MaxFloat64)
	return toFloat(zero().Add(bigLn(near), lnNear1(zero().Quo(x, newFloat(near)))))
}

// area returns ln(x + √(x² + sign)) for x > 0.
func area(x, sign float64) float64 {
	if math.IsInf(x, 0) {
		return x
	}
	sum := zero().Mul(newFloat(x), newFloat(x))
	return lnOf(sum.Add(zero().Sqrt(sum.Add(sum, newFloat(sign))), newFloat(x)))
}

func areaTangent(x float64) float64 {
	if x == 1 {
		return math.Inf(1)
	}
	return lnOf(zero().Quo(zero().Add(newFloat(1), newFloat(x)), zero().Sub(newFloat(1), newFloat(x)))) / 2
}

// ofDegrees returns a function of an angle's sine and cosine. They are exact at multiples of 90°.
func ofDegrees(f func(sin, cos *big.Float) *big.Float) impl {
	return within(-math.MaxFloat64, math.MaxFloat64, func(x float64) float64 {
		x = math.Mod(x, 360)
		quarters := int(math.Round(x / 90))
		rest := zero().Mul(newFloat(x-float64(90*quarters)), bigPi)
		sin, cos := sinCos(rest.Quo(rest, newFloat(180)))
		for range quarters & 3 {
			sin, cos = cos, zero().Sub(zero(), sin)
		}
		if y := toFloat(f(sin, cos)); y != 0 {
			return y
		}
		return 0 // without a sign
	})
}

// degreesOf returns the angle of the point (x, y).
func degreesOf(y, x *big.Float) float64 {
	if y.Sign() == 0 || x.Sign() == 0 || y.IsInf() || x.IsInf() {
		return math.Round(math.Atan2(toFloat(y), toFloat(x)) * 180 / math.Pi)
	}
	angle := bigAtan(zero().Quo(y, x))
	angle.Quo(angle.Mul(angle, newFloat(180)), bigPi)
	if x.Sign() < 0 {
		angle.Add(angle, newFloat(float64(180*y.Sign())))
	}
	return toFloat(angle)
}
