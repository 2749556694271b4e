package pgfunc

import (
	"errors"

	"github.com/quorate/quorate/internal/errcode"
	"github.com/quorate/quorate/internal/value"
	"github.com/quorate/quorate/sqlplan/pgnum"
	"github.com/quorate/quorate/sqlplan/pgtype"
)

// Functions of numeric in its exact form. They replace those in math.go from feature level 1 on, and also take integers and the
// inexact form.
var decimalFunctions = []entry{
	{"abs(numeric) numeric = q_decimal_abs; level1", decimal1(infallible(pgnum.Decimal.Abs))},
	{"ceil(numeric) numeric = q_decimal_ceil; level1", decimal1(pgnum.Decimal.Ceil)},
	{"ceiling(numeric) numeric = q_decimal_ceil; level1", nil},
	{"floor(numeric) numeric = q_decimal_floor; level1", decimal1(pgnum.Decimal.Floor)},
	{"round(numeric) numeric = q_decimal_round; level1", onDecimals(roundDecimal)},
	{"round(numeric, int4) numeric = q_decimal_round; level1", onDecimals(roundDecimal)},
	{"trunc(numeric) numeric = q_decimal_trunc; level1", onDecimals(truncDecimal)},
	{"trunc(numeric, int4) numeric = q_decimal_trunc; level1", onDecimals(truncDecimal)},
	{"mod(numeric, numeric) numeric = q_decimal_mod; level1", decimal2(pgnum.Decimal.Mod)},
	{"div(numeric, numeric) numeric = q_decimal_quotient; level1", decimal2(pgnum.Decimal.Quotient)},
	{"sign(numeric) numeric = q_decimal_sign; level1", decimal1(infallible(decimalSign))},
	{"gcd(numeric, numeric) numeric = q_decimal_gcd; level1", decimal2(pgnum.Decimal.GCD)},
	{"lcm(numeric, numeric) numeric = q_decimal_lcm; level1", decimal2(pgnum.Decimal.LCM)},
	{"sqrt(numeric) numeric = q_decimal_sqrt; level1", decimal1(pgnum.Decimal.Sqrt)},
	{"exp(numeric) numeric = q_decimal_exp; level1", metered1(pgnum.Decimal.Exp)},
	{"ln(numeric) numeric = q_decimal_ln; level1", metered1(pgnum.Decimal.Ln)},
	{"log(numeric) numeric = q_decimal_log; level1", metered1(pgnum.Int(10).Log)},
	{"log10(numeric) numeric = q_decimal_log10; level1", metered1(pgnum.Int(10).Log)},
	{"log(numeric, numeric) numeric = q_decimal_log; level1", metered2(pgnum.Decimal.Log)},
	{"power(numeric, numeric) numeric = q_decimal_power; level1", metered2(pgnum.Decimal.Pow)},
	{"pow(numeric, numeric) numeric = q_decimal_power; level1", nil},
	{"factorial(int8) numeric = q_factorial; level1", decimal1(factorial)},
	{"scale(numeric) int4 = q_scale; level1", decimalScale(false)},
	{"min_scale(numeric) int4 = q_min_scale; level1", decimalScale(true)},
	{"trim_scale(numeric) numeric = q_trim_scale; level1", decimal1(infallible(pgnum.Decimal.Trim))},
	{"to_char(numeric, text) text = q_format_number; level1", formatNumber(0)},
	{"to_char(int4, text) text = q_format_number; level1", nil},
	{"to_char(int8, text) text = q_format_number; level1", nil},
	{"to_char(float4, text) text = q_format_float4; level1", formatNumber(6)},
	{"to_char(float8, text) text = q_format_float8; level1", formatNumber(15)},
	{"to_number(text, text) numeric = q_read_number; level1", readNumber},
	{"pg_size_pretty(int8) text = q_size_pretty; level1", prettySize},
	{"pg_size_pretty(numeric) text = q_size_pretty; level1", nil},
	{"pg_size_bytes(text) int8 = q_size_bytes; level1", sizeInBytes},
	{"numeric_inc(numeric) numeric = q_decimal_inc; level1", decimal1(pgnum.Int(1).Add)},
	{"width_bucket(numeric, numeric, numeric, int4) int4 = q_bucket; level1", bucket},
	{"width_bucket(float8, float8, float8, int4) int4 = q_bucket; level1", nil},

	{"quorate_add(numeric, numeric) numeric = q_decimal_add; level1", decimal2(pgnum.Decimal.Add)},
	{"quorate_sub(numeric, numeric) numeric = q_decimal_sub; level1", decimal2(pgnum.Decimal.Sub)},
	{"quorate_mul(numeric, numeric) numeric = q_decimal_mul; level1", decimal2(pgnum.Decimal.Mul)},
	{"quorate_div(numeric, numeric) numeric = q_decimal_div; level1", decimal2(pgnum.Decimal.Div)},
	{"quorate_pow(numeric, numeric) numeric = q_decimal_pow; level1", metered2(pgnum.Decimal.Pow)},
	{"quorate_neg(numeric) numeric = q_decimal_neg; level1", decimal1(infallible(pgnum.Decimal.Neg))},
	{"quorate_decimal(numeric) numeric = q_decimal; level1", exactForm},
	{"quorate_decimal(numeric, int4) numeric = q_decimal; level1", exactForm},
	{"quorate_inexact(numeric) numeric = q_inexact; level1", inexactForm},
	{"quorate_nearest(numeric) numeric = q_nearest; level1", nearestNumber},
	{"quorate_equal(numeric) numeric = q_equal_number; level1", equalNumber},
	{"quorate_equal(_numeric) _numeric = q_equal_numbers; level1", equalNumbers},
}

// spendDigits spends the steps for reading or writing a number, and for a calculation with it.
func spendDigits(ctx Context, v value.Value) error {
	n := len(v.Bytes())
	return ctx.Spend(4 + n + n*n/8192)
}

func decimalArg(ctx Context, v value.Value) (pgnum.Decimal, error) {
	if err := spendDigits(ctx, v); err != nil {
		return pgnum.Decimal{}, err
	}
	return pgtype.ReadDecimal(v)
}

func decimalResult(ctx Context, d pgnum.Decimal, err error) (value.Value, error) {
	if err != nil {
		return value.Value{}, err
	}
	v := pgtype.DecimalOf(d)
	return v, spendDigits(ctx, v)
}

// decimals are the arguments of a function. Missing ones are 0.
type decimals [4]pgnum.Decimal

func decimalArgs(ctx Context, args []value.Value) (d decimals, err error) {
	for i := 0; i < len(args) && err == nil; i++ {
		d[i], err = decimalArg(ctx, args[i])
	}
	return d, err
}

func onDecimals(f func(Context, decimals) (pgnum.Decimal, error)) impl {
	return func(ctx Context, args []value.Value) (value.Value, error) {
		d, err := decimalArgs(ctx, args)
		if err != nil {
			return value.Value{}, err
		}
		result, err := f(ctx, d)
		return decimalResult(ctx, result, err)
	}
}

func infallible[T any](f func(T) T) func(T) (T, error) {
	return func(x T) (T, error) { return f(x), nil }
}

func decimal1(f func(pgnum.Decimal) (pgnum.Decimal, error)) impl {
	return onDecimals(func(_ Context, d decimals) (pgnum.Decimal, error) { return f(d[0]) })
}

func decimal2(f func(a, b pgnum.Decimal) (pgnum.Decimal, error)) impl {
	return onDecimals(func(_ Context, d decimals) (pgnum.Decimal, error) { return f(d[0], d[1]) })
}

func metered1(f func(pgnum.Decimal, pgnum.Meter) (pgnum.Decimal, error)) impl {
	return onDecimals(func(ctx Context, d decimals) (pgnum.Decimal, error) { return f(d[0], ctx.Spend) })
}

func metered2(f func(a, b pgnum.Decimal, m pgnum.Meter) (pgnum.Decimal, error)) impl {
	return onDecimals(func(ctx Context, d decimals) (pgnum.Decimal, error) { return f(d[0], d[1], ctx.Spend) })
}

// countOf returns an argument that counts something, clamped as by intOf.
func countOf(d pgnum.Decimal) int {
	n, _ := d.Int64()
	return intOf(value.Int(n))
}

func roundDecimal(_ Context, d decimals) (pgnum.Decimal, error) { return d[0].Round(countOf(d[1])) }

func truncDecimal(_ Context, d decimals) (pgnum.Decimal, error) {
	return d[0].Trunc(countOf(d[1])), nil
}

func factorial(d pgnum.Decimal) (pgnum.Decimal, error) { return pgnum.Factorial(int64(countOf(d))) }

func decimalSign(d pgnum.Decimal) pgnum.Decimal {
	if d.IsNaN() {
		return d
	}
	return pgnum.Int(int64(d.Sign()))
}

func decimalScale(trimmed bool) impl {
	return func(ctx Context, args []value.Value) (value.Value, error) {
		d, err := decimalArg(ctx, args[0])
		if err != nil || !d.IsFinite() {
			return value.Value{}, err
		}
		if trimmed {
			d = d.Trim()
		}
		return value.Int(int64(d.Scale())), nil
	}
}

func bucket(ctx Context, args []value.Value) (value.Value, error) {
	d, err := decimalArgs(ctx, args)
	if err != nil {
		return value.Value{}, err
	}
	n, err := d[0].Bucket(d[1], d[2], int64(countOf(d[3])))
	return value.Int(n), err
}

// templateArg returns the template of to_char() or to_number(), and spends its steps.
func templateArg(ctx Context, v value.Value) (string, error) {
	const longest = 1 << 18
	if len(v.Bytes()) > longest {
		return "", errcode.Newf(errcode.ProgramLimitExceeded, "the format has more than %d bytes", longest)
	}
	return string(textOf(v)), ctx.Spend(32 * len(v.Bytes()))
}

// formatNumber returns to_char() for floats with so many digits, or with 0 for exact numbers.
func formatNumber(digits int) impl {
	return func(ctx Context, args []value.Value) (value.Value, error) {
		template, err := templateArg(ctx, args[1])
		if err != nil {
			return value.Value{}, err
		}
		if digits > 0 {
			text, err := pgnum.FormatFloat(args[0].Float(), digits, template)
			return value.TextBytes(text), err
		}
		d, err := decimalArg(ctx, args[0])
		if err != nil {
			return value.Value{}, err
		}
		text, err := d.Format(template)
		return value.TextBytes(text), err
	}
}

func readNumber(ctx Context, args []value.Value) (value.Value, error) {
	template, err := templateArg(ctx, args[1])
	if err != nil || template == "" {
		return value.Value{}, err
	}
	d, err := pgnum.ParseFormatted(string(textOf(args[0])), template)
	return decimalResult(ctx, d, err)
}

// exactForm is q_decimal(x [, scale]): the exact form of an integer or of a numeric in either form.
func exactForm(_ Context, args []value.Value) (value.Value, error) {
	if args[0].Kind() == value.Text {
		return args[0], nil
	}
	t := pgtype.Of(pgtype.Numeric)
	if len(args) > 1 {
		t.Mod = pgtype.PrecisionMod(pgtype.ScaleOnly, intOf(args[1]))
	}
	text, err := pgtype.AppendText(nil, t, args[0], nil)
	return value.TextBytes(text), err
}

// inexactForm is q_inexact(x): the INTEGER or REAL for a numeric, or an error if there is none.
func inexactForm(_ Context, args []value.Value) (value.Value, error) {
	v, err := pgtype.Inexact(pgtype.Numeric, args[0])
	var e *errcode.Error
	if errors.As(err, &e) {
		e.WithHint("The column holds 15 digits. Round the number, or make the column exact with ALTER TABLE … ALTER COLUMN … TYPE numeric.")
	}
	return v, err
}

// nearestNumber is q_nearest(x): the INTEGER or REAL that is nearest to a numeric.
func nearestNumber(_ Context, args []value.Value) (value.Value, error) {
	if v, err := pgtype.Inexact(pgtype.Numeric, args[0]); err == nil {
		return v, nil
	}
	return pgtype.ParseText(pgtype.Of(pgtype.Float8), args[0].Bytes(), nil)
}

// equalNumber is q_equal_number(x): the INTEGER or REAL for a numeric, or else a value that equals no number.
func equalNumber(_ Context, args []value.Value) (value.Value, error) {
	return numberOrNone(args[0]), nil
}

func numberOrNone(v value.Value) value.Value {
	if number, err := pgtype.Inexact(pgtype.Numeric, v); err == nil {
		return number
	}
	return value.String("none")
}

// equalNumbers is q_equal_number for the elements of an array. It returns a list.
func equalNumbers(ctx Context, args []value.Value) (value.Value, error) {
	a, err := pgtype.ReadArray(pgtype.Numeric, args[0].Bytes())
	if err != nil {
		return value.Value{}, err
	}
	for i, v := range a.Elements {
		a.Elements[i] = numberOrNone(v)
	}
	return pgtype.StoredArray(a.Elements), ctx.Spend(8 * len(a.Elements))
}
