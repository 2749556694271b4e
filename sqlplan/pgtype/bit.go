package pgtype

import (
	"bytes"
	"encoding/binary"
	"slices"

	"github.com/quorate/quorate/internal/errcode"
	"github.com/quorate/quorate/internal/feature"
	"github.com/quorate/quorate/internal/value"
)

// Bit and VarBit are the types of bit strings (manual, sections 8.10 and 9.6), stored as the digits 0 and 1.
const (
	Bit    uint32 = 1560
	VarBit uint32 = 1562
)

// maxBits bounds the n of bit(n).
const maxBits = 10 << 20

var _ = define(&Definition{
	OID: Bit, Array: 1561, Size: -1, Name: "bit", Since: feature.ClockReset,
	Parse: parseBits, ParseBinary: parseBitsBinary, Binary: appendBitsBinary, Modifier: bitLength, Fit: fitBits,
	Casts: []DefinedCast{
		{From: Bit, To: VarBit, Context: ImplicitCast},
		{From: Bit, To: Int4, Context: ExplicitCast, Convert: bitsToInteger},
		{From: Bit, To: Int8, Context: ExplicitCast, Convert: bitsToInteger},
		{From: Int4, To: Bit, Context: ExplicitCast, Convert: integerToBits},
		{From: Int8, To: Bit, Context: ExplicitCast, Convert: integerToBits},
	},
	Functions: []Operation{
		{"length(bit) int4 = q_bits_length", countBits(func(b []byte) int { return len(b) })},
		{"bit_length(bit) int4 = q_bits_length", nil},
		{"octet_length(bit) int4 = q_bits_bytes", countBits(func(b []byte) int { return (len(b) + 7) / 8 })},
		{"bit_count(bit) int8 = q_bits_count", countBits(func(b []byte) int { return bytes.Count(b, []byte("1")) })},
		{"get_bit(bit, int4) int4 = q_bits_get", accessBit},
		{"set_bit(bit, int4, int4) bit = q_bits_set", accessBit},
		{"position(bit, bit) int4 = q_bits_position", nil},
		{"substring(bit, int4) bit = q_substr", nil},
		{"substring(bit, int4, int4) bit = q_substr", nil},
		{"overlay(bit, bit, int4) bit = q_overlay", nil},
		{"overlay(bit, bit, int4, int4) bit = q_overlay", nil},
	},
	Operators: []Operation{
		{"&(bit, bit) bit = q_bits_and", combineBits("AND", andBytes)},
		{"|(bit, bit) bit = q_bits_or", combineBits("OR", orBytes)},
		{"#(bit, bit) bit = q_bits_xor", combineBits("XOR", func(x, y byte) byte { return x ^ y | '0' })},
		{"~(bit) bit = q_bits_not", combineBits("", func(x, _ byte) byte { return x ^ 1 })},
		{"<<(bit, int4) bit = q_bits_left", shiftBits(1)},
		{">>(bit, int4) bit = q_bits_right", shiftBits(-1)},
	},
})

var _ = define(&Definition{
	OID: VarBit, Array: 1563, Size: -1, Name: "varbit", Aliases: []string{"bit varying"}, Format: "bit varying", Since: feature.ClockReset,
	Parse: parseBits, ParseBinary: parseBitsBinary, Binary: appendBitsBinary, Modifier: bitLength, Fit: fitBits,
	Casts: []DefinedCast{{From: VarBit, To: Bit, Context: ImplicitCast}},
	Operators: []Operation{{"||(varbit, varbit) varbit = q_bits_concat", func(a []value.Value) (value.Value, error) {
		return value.TextBytes(slices.Concat(a[0].Bytes(), a[1].Bytes())), nil
	}}},
})

func bitLength(n int) (int32, error) {
	if n < 1 || n > maxBits {
		return 0, errcode.Newf(errcode.InvalidParameterValue, "length for type bit must be between 1 and %d", maxBits)
	}
	return int32(n), nil
}

// parseBits reads binary digits, or hexadecimal ones after an x.
func parseBits(_ Type, text []byte) (value.Value, error) {
	width, base := 1, "binary"
	if len(text) > 0 && lower(text[0]) == 'x' {
		text, width, base = text[1:], 4, "hexadecimal"
	} else if len(text) > 0 && lower(text[0]) == 'b' {
		text = text[1:]
	}
	bits := make([]byte, 0, len(text)*width)
	for i, c := range string(text) {
		digit := hexValue(text[i])
		if digit < 0 || digit >= 1<<width {
			return value.Value{}, errcode.Newf(errcode.InvalidTextRepresentation, `"%c" is not a valid %s digit`, c, base)
		}
		bits = appendBits(bits, int64(digit), width)
	}
	return value.TextBytes(bits), nil
}

// appendBits appends the last bits of a number.
func appendBits(dst []byte, n int64, count int) []byte {
	for count--; count >= 0; count-- {
		dst = append(dst, '0'+byte(n>>count&1))
	}
	return dst
}

func fitBits(t Type, bits []byte, explicit bool) (value.Value, error) {
	switch n := int(min(t.Mod, maxBits)); {
	case len(bits) == n || len(bits) < n && t.OID == VarBit:
		return value.TextBytes(bits), nil
	case explicit:
		fitted := appendBits(nil, 0, n)
		copy(fitted, bits)
		return value.TextBytes(fitted), nil
	case t.OID == VarBit:
		return value.Value{}, errcode.Newf(errcode.StringDataRightTruncation, "bit string too long for type bit varying(%d)", n)
	}
	return value.Value{}, errcode.Newf(lengthMismatch, "bit string length %d does not match type bit(%d)", len(bits), t.Mod)
}

const lengthMismatch = errcode.Code("22026")

// parseBitsBinary reads the number of bits and their bytes.
func parseBitsBinary(t Type, b []byte) (value.Value, error) {
	if len(b) < 4 || (int(binary.BigEndian.Uint32(b))+7)/8 != len(b)-4 {
		return value.Value{}, errBinary(t.OID)
	}
	bits := []byte{}
	for _, c := range b[4:] {
		bits = appendBits(bits, int64(c), 8)
	}
	return value.TextBytes(bits[:binary.BigEndian.Uint32(b)]), nil
}

func appendBitsBinary(dst, bits []byte) []byte {
	dst = binary.BigEndian.AppendUint32(dst, uint32(len(bits)))
	for i, c := range bits {
		if i%8 == 0 {
			dst = append(dst, 0)
		}
		dst[len(dst)-1] |= c & 1 << (7 - i%8)
	}
	return dst
}

func integerToBits(v value.Value, to Type) (value.Value, error) {
	return value.TextBytes(appendBits(nil, v.Int(), int(max(min(to.Mod, maxBits), 1)))), nil
}

func bitsToInteger(v value.Value, to Type) (value.Value, error) {
	if len(v.Bytes()) > 8*int(Size(to.OID)) {
		return v, errOverflow(to.OID)
	}
	n := int64(0)
	for _, c := range v.Bytes() {
		n = n<<1 | int64(c&1)
	}
	if to.OID == Int4 {
		n = int64(int32(n))
	}
	return value.Int(n), nil
}

func countBits(count func([]byte) int) operationCode {
	return func(a []value.Value) (value.Value, error) { return value.Int(int64(count(a[0].Bytes()))), nil }
}

// accessBit implements get_bit() and set_bit().
func accessBit(a []value.Value) (value.Value, error) {
	bits, i := a[0].Bytes(), a[1].Int()
	switch {
	case i < 0 || i >= int64(len(bits)):
		return value.Value{}, errcode.Newf(errcode.ArraySubscriptError, "bit index %d out of valid range (0..%d)", i, len(bits)-1)
	case len(a) == 2:
		return value.Int(int64(bits[i] & 1)), nil
	case uint64(a[2].Int()) > 1:
		return value.Value{}, errcode.Newf(errcode.InvalidParameterValue, "new bit must be 0 or 1")
	}
	return value.TextBytes(slices.Concat(bits[:i], appendBits(nil, a[2].Int(), 1), bits[i+1:])), nil
}

func andBytes(x, y byte) byte { return x & y }

func orBytes(x, y byte) byte { return x | y }

// combineBytes combines the bytes at the positions that both lists have.
func combineBytes(a, b []byte, f func(x, y byte) byte) []byte {
	out := make([]byte, min(len(a), len(b)))
	for i := range out {
		out[i] = f(a[i], b[i])
	}
	return out
}

func combineBits(word string, f func(x, y byte) byte) operationCode {
	return func(a []value.Value) (value.Value, error) {
		x, y := a[0].Bytes(), a[len(a)-1].Bytes()
		if len(x) != len(y) {
			return value.Value{}, errcode.Newf(lengthMismatch, "cannot %s bit strings of different sizes", word)
		}
		return value.TextBytes(combineBytes(x, y, f)), nil
	}
}

func shiftBits(left int64) operationCode {
	return func(a []value.Value) (value.Value, error) {
		bits := a[0].Bytes()
		out, n := appendBits(nil, 0, len(bits)), int64(len(bits))
		by := max(min(a[1].Int(), n), -n) * left
		copy(out[max(-by, 0):], bits[max(by, 0):])
		return value.TextBytes(out), nil
	}
}
