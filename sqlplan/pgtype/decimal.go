package pgtype

import (
	"errors"

	"github.com/quorate/quorate/internal/errcode"
	"github.com/quorate/quorate/internal/value"
	"github.com/quorate/quorate/sqlplan/pgnum"
)

// The exact form of numeric: a TEXT of package pgnum. The inexact form, an INTEGER or REAL, is in numeric.go.

// DecimalOf returns the exact form of a number.
func DecimalOf(d pgnum.Decimal) value.Value { return value.TextBytes(d.Append(nil)) }

// ReadDecimal reads a numeric in either form.
func ReadDecimal(v value.Value) (pgnum.Decimal, error) {
	switch v.Kind() {
	case value.Integer:
		return pgnum.Int(v.Int()), nil
	case value.Real:
		return pgnum.Float(v.Float(), -1), nil
	}
	d, err := pgnum.Parse(v.Bytes())
	if errors.Is(err, pgnum.ErrSyntax) {
		err = errSyntax(Numeric, v.Bytes())
	}
	return d, err
}

// toDecimal returns the exact form of a number or its text as a value of t.
func toDecimal(t Type, v value.Value) (value.Value, error) {
	if t.Mod < 0 && pgnum.IsStored(v.Bytes()) {
		return value.TextBytes(v.Bytes()), nil
	}
	d, err := ReadDecimal(v)
	if precision, scale, ok := t.Precision(); ok && err == nil {
		d, err = d.Fit(precision, scale)
	}
	if err != nil {
		return value.Value{}, err
	}
	return DecimalOf(d), nil
}

// Inexact returns a numeric, or an array of them, in the inexact form. It fails if that cannot hold the number. Values of other
// types stay as they are.
func Inexact(oid uint32, v value.Value) (value.Value, error) {
	switch {
	case v.Kind() != value.Text:
	case oid == Numeric:
		return parseNumeric(Of(Numeric), v.Bytes())
	case ElementOf(oid) == Numeric:
		a, err := ReadArray(Numeric, v.Bytes())
		for i := 0; i < len(a.Elements) && err == nil; i++ {
			a.Elements[i], err = Inexact(Numeric, a.Elements[i])
		}
		return a.Stored(), err
	}
	return v, nil
}

// castDecimal converts between numeric in its exact form and the other numbers, and from numbers in jsonb.
func castDecimal(v value.Value, from, to Type) (value.Value, error) {
	switch from.OID { // floats have the digits that they always keep
	case Float4:
		v = DecimalOf(pgnum.Float(v.Float(), 6))
	case Float8:
		v = DecimalOf(pgnum.Float(v.Float(), 15))
	}
	if to.OID == Numeric {
		return toDecimal(to, v)
	}
	d, err := ReadDecimal(v)
	switch {
	case err != nil:
		return v, err
	case to.OID == Float4 || to.OID == Float8:
		return ParseText(to, d.Append(nil), nil)
	case d.IsNaN():
		return v, errcode.Newf(errcode.FeatureNotSupported, "cannot convert NaN to %s", typeName(to.OID))
	case !d.IsFinite():
		return v, errcode.Newf(errcode.FeatureNotSupported, "cannot convert infinity to %s", typeName(to.OID))
	}
	i, ok := d.Int64()
	if !ok || !inRange(to.OID, i) {
		return v, errOverflow(to.OID)
	}
	return value.Int(i), nil
}

// isDecimalCast reports whether castDecimal converts a value.
func isDecimalCast(v value.Value, from, to uint32) bool {
	return IsNumber(to) && (from == Numeric || to == Numeric && IsNumber(from) || from == JSONB && isJSONNumber(appendAny(nil, v, &defaultEncoding)))
}
