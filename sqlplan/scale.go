package sqlplan

import (
	"github.com/quorate/quorate/internal/value"
	"github.com/quorate/quorate/sqlplan/pgtype"
)

// At feature level 0, a numeric has no zeros at its end. PostgreSQL also stores how many digits to show after the decimal
// point. Here that is known only for columns with a scale, for literals, and for what + - * %, sum(), min(), max() and
// round() calculate from them. Other numerics are shown without zeros at the end.

// scaleOf returns the number of digits after the decimal point of e's values, if it is known.
func scaleOf(e expr) (scale int, known bool) {
	t := e.base().typ
	if isInteger(t.OID) {
		return 0, true
	}
	if t.OID != pgtype.Numeric {
		return 0, false
	}
	_, scale, known = t.Precision()
	return scale, known && scale >= 0
}

// numericOf returns numeric with a scale and the greatest precision.
func numericOf(scale int) pgtype.Type {
	const scaleMost = 1000
	if scale < 0 || scale > scaleMost {
		return pgtype.Of(pgtype.Numeric)
	}
	return pgtype.Type{OID: pgtype.Numeric, Mod: pgtype.PrecisionMod(pgtype.ScaleOnly, scale)}
}

// scaledNumeric returns the type of an operator's result.
func scaledNumeric(op string, l, r expr) pgtype.Type {
	a, ok1 := scaleOf(l)
	b, ok2 := scaleOf(r)
	switch {
	case !ok1 || !ok2:
	case op == "+" || op == "-" || op == "%":
		return numericOf(max(a, b))
	case op == "*":
		return numericOf(a + b)
	}
	return pgtype.Of(pgtype.Numeric)
}

// scaledCall returns the type of a function's result, with a scale if it is known.
func scaledCall(x *call) pgtype.Type {
	if x.typ.OID != pgtype.Numeric || len(x.args) == 0 {
		return x.typ
	}
	scale, known := scaleOf(x.args[0])
	switch x.name {
	case "sum", "min", "max", "abs":
		if known && x.args[0].base().typ.OID == pgtype.Numeric {
			return numericOf(scale)
		}
	case "round", "trunc":
		if len(x.args) == 1 {
			return numericOf(0)
		}
		if c, ok := x.args[1].(*constant); ok && c.val.Kind() == value.Integer {
			return numericOf(int(max(min(c.val.Int(), 2000), 0)))
		}
	}
	return x.typ
}
