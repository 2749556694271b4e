package pgtype

import (
	"encoding/binary"
	"math"

	"github.com/quorate/quorate/internal/errcode"
	"github.com/quorate/quorate/internal/value"
)

// SameStored reports whether equal values of a type always have the same stored form.
func SameStored(oid uint32) bool {
	if element := ElementOf(oid); element != 0 {
		oid = element
	}
	d := Defined(oid)
	return oid != Interval && oid != Numeric && (d == nil || !d.Folds)
}

// AppendOrder appends a key of the array. The keys of arrays with elements of the same type are ordered by their bytes as
// PostgreSQL orders the arrays: by elements, with NULL last, then by the number of elements, dimensions and bounds. For labels see AppendKey.
func (a Array) AppendOrder(dst []byte, element uint32, labels func(enum uint32) *Labels) ([]byte, error) {
	const end, present = 0, 1
	element = StoredAs(element)
	for _, v := range a.Elements {
		if v.IsNull() || IsRow(element) || IsEnum(element) {
			dst = AppendKey(dst, element, v, labels)
			continue
		}
		var err error
		if dst, err = appendOrder(append(dst, present), element, v); err != nil {
			return dst, err
		}
	}
	return a.appendBoundsOrder(append(dst, end)), nil
}

func (a Array) appendBoundsOrder(dst []byte) []byte {
	dst = append(dst, byte(len(a.Dimensions)))
	for _, d := range a.Dimensions {
		dst = binary.BigEndian.AppendUint32(dst, uint32(d.Length))
	}
	for _, d := range a.Dimensions {
		dst = binary.BigEndian.AppendUint32(dst, uint32(d.Lower)^1<<31)
	}
	return dst
}

// appendOrder appends a key of a value, none of which begins with another one.
func appendOrder(dst []byte, oid uint32, v value.Value) ([]byte, error) {
	if d := Defined(oid); d != nil && d.Key != nil {
		return d.Key(dst, v.Bytes()), nil
	}
	switch oid {
	case JSON:
		return dst, errcode.Newf(errcode.UndefinedFunction, "could not identify a comparison function for type json")
	case JSONB:
		return appendJSONBOrder(dst, v.Bytes())
	case Float4, Float8:
		bits := math.Float64bits(v.Float() + 0) // -0 equals 0
		if bits>>63 != 0 {
			return binary.BigEndian.AppendUint64(dst, ^bits), nil
		}
		return binary.BigEndian.AppendUint64(dst, bits|1<<63), nil
	case Numeric:
		return appendNumericOrder(dst, v)
	case Interval:
		iv, err := ReadInterval(v.Bytes())
		return iv.AppendKey(dst), err
	}
	switch v.Kind() {
	case value.Integer:
		return appendSigned(dst, v.Int()), nil
	case value.Real:
		return dst, errStored(oid, v)
	}
	for _, c := range v.Bytes() { // a 0, which texts do not have, is followed by 255
		if dst = append(dst, c); c == 0 {
			dst = append(dst, 255)
		}
	}
	return append(dst, 0, 0), nil
}

// appendNumericOrder appends the sign, the exponent and the digits of a number. For a negative one all bits are inverted.
func appendNumericOrder(dst []byte, v value.Value) ([]byte, error) {
	const negative, zero, positive, infinite, notANumber = 1, 2, 3, 4, 5
	text, err := AppendText(nil, Of(Numeric), v, nil)
	if err != nil {
		return dst, err
	}
	switch string(text) {
	case "-Infinity":
		return append(dst, 0), nil
	case "Infinity":
		return append(dst, infinite), nil
	case "NaN":
		return append(dst, notANumber), nil
	}
	d, ok := parseDecimal(text)
	switch {
	case !ok:
		return dst, errStored(Numeric, v)
	case len(d.digits) == 0:
		return append(dst, zero), nil
	}
	from := len(dst) + 1
	dst = binary.BigEndian.AppendUint32(append(dst, positive), uint32(d.point)^1<<31)
	dst = append(append(dst, d.digits...), 0)
	if d.negative {
		dst[from-1] = negative
		for i := range dst[from:] {
			dst[from+i] ^= 255
		}
	}
	return dst, nil
}

func appendSigned(dst []byte, i int64) []byte {
	return binary.BigEndian.AppendUint64(dst, uint64(i)^1<<63)
}
