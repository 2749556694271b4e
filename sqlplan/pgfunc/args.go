package pgfunc

import (
	"math"
	"slices"
	"strconv"

	"github.com/quorate/quorate/internal/errcode"
	"github.com/quorate/quorate/internal/value"
	"github.com/quorate/quorate/sqlplan/pgtype"
)

// textOf returns an argument as text. The planner passes TEXT where a function needs text; other values are formatted
// as in results.
func textOf(v value.Value) []byte {
	if v.Kind() == value.Text || v.Kind() == value.Blob {
		return v.Bytes()
	}
	text, _ := pgtype.AppendText(nil, pgtype.Of(pgtype.Text), v, nil)
	return text
}

// intOf returns an argument that counts characters or digits. It is clamped to int32, so that callers can add and
// multiply: a column without a type can contain any number, also as text.
func intOf(v value.Value) int {
	switch v.Kind() {
	case value.Real:
		f := v.Float()
		return int(math.Max(math.Min(f, math.MaxInt32), math.MinInt32))
	case value.Text:
		n, _ := strconv.Atoi(v.Text())
		return max(min(n, math.MaxInt32), math.MinInt32)
	}
	return int(max(min(v.Int(), math.MaxInt32), math.MinInt32))
}

// with1 returns a function of one argument, which a converts.
func with1[A any](a func(value.Value) (A, error), f func(A) (value.Value, error)) impl {
	return func(_ Context, args []value.Value) (value.Value, error) {
		x, err := a(args[0])
		if err != nil {
			return value.Value{}, err
		}
		return f(x)
	}
}

// with2 returns a function of two arguments, which a and b convert.
func with2[A, B any](a func(value.Value) (A, error), b func(value.Value) (B, error), f func(A, B) (value.Value, error)) impl {
	return func(_ Context, args []value.Value) (value.Value, error) {
		x, err := a(args[0])
		if err != nil {
			return value.Value{}, err
		}
		y, err := b(args[1])
		if err != nil {
			return value.Value{}, err
		}
		return f(x, y)
	}
}

// splitTyped splits the arguments of a function with TypeArgs and TimeZone.
func splitTyped(args []value.Value) (values, oids []value.Value, e *pgtype.Encoding, err error) {
	if len(args)%2 == 0 {
		return nil, nil, nil, errcode.Newf(errcode.InternalError, "a function was called without the types of its arguments")
	}
	if values, oids, err = spreadTyped(args); err != nil {
		return nil, nil, nil, err
	}
	loc, err := pgtype.LoadLocation(args[len(args)-1].Text())
	return values, oids, &pgtype.Encoding{Location: loc, ExtraFloatDigits: 1}, err
}

// spreadTyped splits the arguments of a function with TypeArgs. If the last type is negative, that argument has followed VARIADIC,
// and its elements take its place.
func spreadTyped(args []value.Value) (values, oids []value.Value, err error) {
	n := len(args) / 2
	if values, oids = args[:n], args[n:2*n]; n == 0 || oids[n-1].Int() >= 0 {
		return values, oids, nil
	}
	var a pgtype.Array
	element := pgtype.ElementOf(uint32(-oids[n-1].Int()))
	if !values[n-1].IsNull() {
		a, err = pgtype.ReadArray(element, values[n-1].Bytes())
	}
	return slices.Concat(values[:n-1], a.Elements), slices.Concat(oids[:n-1], slices.Repeat([]value.Value{value.Int(int64(element))}, len(a.Elements))), err
}

// textArgs formats the arguments as text, as in results. There must be at least minArgs.
func textArgs(args []value.Value, minArgs int) ([]value.Value, error) {
	values, oids, e, err := splitTyped(args)
	if err != nil {
		return nil, err
	}
	if len(values) < minArgs {
		return nil, errcode.Newf(errcode.UndefinedFunction, "a function was called with too few arguments")
	}
	shown := make([]value.Value, len(values))
	for i, v := range values {
		if v.IsNull() {
			continue
		}
		text, err := pgtype.AppendText([]byte{}, pgtype.Of(uint32(oids[i].Int())), v, e)
		if err != nil {
			return nil, err
		}
		shown[i] = value.TextBytes(text)
	}
	return shown, nil
}

// maxResultBytes bounds the results of functions such as repeat('x', 1e9).
const maxResultBytes = 64 << 20

func checkSize(bytes int) error {
	if bytes > maxResultBytes {
		return errcode.Newf(errcode.ProgramLimitExceeded, "requested length too large").
			WithHint("The result of a function can have up to %d MiB.", maxResultBytes>>20)
	}
	return nil
}

func fail(code errcode.Code, format string, args ...any) (value.Value, error) {
	return value.Value{}, errcode.Newf(code, format, args...)
}
