package pgtype

import (
	"encoding/binary"

	"github.com/quorate/quorate/internal/errcode"
	"github.com/quorate/quorate/internal/value"
)

// The binary format of an array (src/backend/utils/adt/arrayfuncs.c, array_send):
//
//	+------------+-----------+---------+--------------------+------------------+
//	| dimensions | has NULLs | element | length, lower bound | length, element … |
//	|   int32    |   int32   |   oid   |   2 × int32 each    |   int32 (-1: NULL) |
//	+------------+-----------+---------+--------------------+------------------+
func parseArrayBinary(t Type, b []byte, parse func(Type, []byte) (value.Value, error)) (value.Value, error) {
	const headerBytes, dimensionBytes = 12, 8
	element := t.element()
	if len(b) < headerBytes {
		return value.Value{}, errBinary(t.OID)
	}
	dimensions := int(binary.BigEndian.Uint32(b))
	if oid := binary.BigEndian.Uint32(b[8:]); oid != element.OID && !IsDomain(oid) {
		return value.Value{}, errcode.Newf(errcode.DatatypeMismatch, "wrong element type")
	}
	if dimensions > MaxDimensions {
		return value.Value{}, ErrDimensions(dimensions)
	}
	b = b[headerBytes:]
	if len(b) < dimensions*dimensionBytes {
		return value.Value{}, errBinary(t.OID)
	}
	var a Array
	count := min(dimensions, 1)
	for range dimensions {
		d := Dimension{Lower: int(int32(binary.BigEndian.Uint32(b[4:]))), Length: int(binary.BigEndian.Uint32(b))}
		a.Dimensions = append(a.Dimensions, d)
		b = b[dimensionBytes:]
		if err := CheckBounds(a.Dimensions); err != nil {
			return value.Value{}, err
		}
		count *= d.Length
	}
	for range count {
		v, rest, err := cutPartBinary(t.OID, b, func(b []byte) (value.Value, error) { return parse(element, b) })
		if err != nil {
			return v, err
		}
		a.Elements, b = append(a.Elements, v), rest
	}
	if len(b) > 0 {
		return value.Value{}, errBinary(t.OID)
	}
	if count == 0 {
		a.Dimensions = nil
	}
	return a.Stored(), nil
}

// appendArrayBinary writes the format that parseArrayBinary reads.
func appendArrayBinary(dst []byte, t Type, v value.Value) ([]byte, error) {
	element := t.element()
	a, err := ReadArray(element.OID, v.Bytes())
	if err != nil {
		return dst, err
	}
	if IsVector(t.OID) {
		a.Dimensions = []Dimension{{0, len(a.Elements)}}
	}
	nulls := uint32(0)
	for _, v := range a.Elements {
		if v.IsNull() {
			nulls = 1
		}
	}
	for _, n := range []uint32{uint32(len(a.Dimensions)), nulls, element.OID} {
		dst = binary.BigEndian.AppendUint32(dst, n)
	}
	for _, d := range a.Dimensions {
		dst = binary.BigEndian.AppendUint32(dst, uint32(d.Length))
		dst = binary.BigEndian.AppendUint32(dst, uint32(d.Lower))
	}
	for _, v := range a.Elements {
		if dst, err = appendPartBinary(dst, element, v); err != nil {
			return dst, err
		}
	}
	return dst, nil
}
