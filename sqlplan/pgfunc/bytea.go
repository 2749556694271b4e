package pgfunc

import (
	"cmp"
	"math/bits"
	"slices"
	"strings"
	"unicode"
	"unicode/utf8"

	"github.com/quorate/quorate/internal/errcode"
	"github.com/quorate/quorate/internal/value"
	"github.com/quorate/quorate/sqlplan/pgtype"
)

// byteaFunctions are those functions and operators of bytea that share no code with those of text (manual, section 9.5).
var byteaFunctions = []entry{
	{"||(bytea, bytea) bytea = q_bytea_concat; level1", func(_ Context, a []value.Value) (value.Value, error) {
		return value.BlobBytes(slices.Concat(a[0].Bytes(), a[1].Bytes())), nil
	}},
	{"get_byte(bytea, int4) int4 = q_get_byte; level1", accessBytea(8)},
	{"set_byte(bytea, int4, int4) bytea = q_set_byte; level1", accessBytea(8)},
	{"get_bit(bytea, int8) int4 = q_get_bit; level1", accessBytea(1)},
	{"set_bit(bytea, int8, int4) bytea = q_set_bit; level1", accessBytea(1)},
	{"bit_count(bytea) int8 = q_bit_count; level1", countOnes},
	{"btrim(bytea, bytea) bytea = q_bytea_trim; level1", trimBytea(true, true)},
	{"ltrim(bytea, bytea) bytea = q_bytea_ltrim; level1", trimBytea(true, false)},
	{"rtrim(bytea, bytea) bytea = q_bytea_rtrim; level1", trimBytea(false, true)},
	{"overlay(bytea, bytea, int4) bytea = q_bytea_overlay; level1", bytewise(overlay)},
	{"overlay(bytea, bytea, int4, int4) bytea = q_bytea_overlay; level1", bytewise(overlay)},
	{"position(bytea, bytea) int4 = q_bytea_position; level1", bytewise(position)},
	{"quorate_position(text, text) int4 = q_bits_position; level1", bitsPosition},
	{"quorate_latin1(bytea) text = q_latin1; level1", text1(fromLatin1)},
	{"quorate_parameter(bytea, int4) any = q_parameter; level1", unpackParameter},
	{"convert_from(bytea, name) text = q_convert_from; level1", convertFrom},
	{"convert_to(text, name) bytea = q_convert_to; level1", convertTo},
	{"float4send(float4) bytea = q_send; types level1", binaryFormat},
	{"float8send(float8) bytea = q_send; types level1", nil},
	{"int2send(int2) bytea = q_send; types level1", nil},
	{"int4send(int4) bytea = q_send; types level1", nil},
	{"int8send(int8) bytea = q_send; types level1", nil},
	{"uuid_send(uuid) bytea = q_send; types level1", nil},
}

// unpackParameter returns one of the values that sqlplan.PackParameters has packed.
func unpackParameter(_ Context, args []value.Value) (v value.Value, err error) {
	rest := args[0].Bytes()
	for range args[1].Int() + 1 {
		if v, rest, err = value.Decode(rest); err != nil {
			return fail(errcode.InvalidParameterValue, "invalid packed parameters: %v", err)
		}
	}
	return v, nil
}

func binaryFormat(_ Context, args []value.Value) (value.Value, error) {
	b, err := pgtype.AppendBinary(nil, pgtype.Of(uint32(args[1].Int())), args[0])
	return value.BlobBytes(b), err
}

// accessBytea returns the function that gets or sets a part of so many bits.
func accessBytea(width int64) impl {
	return func(_ Context, args []value.Value) (value.Value, error) {
		b, i := args[0].Bytes(), args[1].Int()
		if n := int64(len(b)) * 8 / width; i < 0 || i >= n {
			return fail(errcode.ArraySubscriptError, "index %d out of valid range, 0..%d", i, n-1)
		}
		at, shift, mask := i*width/8, i*width%8, byte(0xff)>>(8-width)
		if len(args) == 2 {
			return value.Int(int64(b[at] >> shift & mask)), nil
		}
		if width == 1 && uint64(args[2].Int()) > 1 {
			return fail(errcode.InvalidParameterValue, "new bit must be 0 or 1")
		}
		b = slices.Clone(b)
		b[at] = b[at]&^(mask<<shift) | byte(args[2].Int())<<shift
		return value.BlobBytes(b), nil
	}
}

func countOnes(_ Context, args []value.Value) (value.Value, error) {
	n := 0
	for _, c := range args[0].Bytes() {
		n += bits.OnesCount8(c)
	}
	return value.Int(int64(n)), nil
}

// bitsPosition is position(), except that nothing is found in an empty string.
func bitsPosition(ctx Context, args []value.Value) (value.Value, error) {
	if len(args[1].Bytes()) == 0 {
		return value.Int(0), nil
	}
	return position(ctx, args)
}

func trimBytea(left, right bool) impl {
	return func(_ Context, args []value.Value) (value.Value, error) {
		var removed [256]bool
		for _, c := range args[1].Bytes() {
			removed[c] = true
		}
		b := args[0].Bytes()
		for left && len(b) > 0 && removed[b[0]] {
			b = b[1:]
		}
		for right && len(b) > 0 && removed[b[len(b)-1]] {
			b = b[:len(b)-1]
		}
		return value.BlobBytes(b), nil
	}
}

// fromLatin1 returns a text with a character for each byte.
func fromLatin1(b []byte) []byte {
	text := make([]byte, 0, len(b))
	for _, c := range b {
		text = utf8.AppendRune(text, rune(c))
	}
	return text
}

func toLatin1(text []byte) (value.Value, error) {
	b := make([]byte, 0, len(text))
	for _, c := range string(text) {
		if c > unicode.MaxLatin1 {
			return fail("22P05", `character with byte sequence % #x in encoding "UTF8" has no equivalent in encoding "LATIN1"`, string(c))
		}
		b = append(b, byte(c))
	}
	return value.BlobBytes(b), nil
}

// bytewise applies a function whose first two arguments are texts to bytes.
func bytewise(f impl) impl {
	return func(ctx Context, args []value.Value) (value.Value, error) {
		texts := []value.Value{value.TextBytes(fromLatin1(args[0].Bytes())), value.TextBytes(fromLatin1(args[1].Bytes()))}
		v, err := f(ctx, append(texts, args[2:]...))
		if v.Kind() == value.Text {
			return toLatin1(v.Bytes())
		}
		return v, err
	}
}

// isLatin1 reports whether an encoding is LATIN1 rather than UTF8.
func isLatin1(name value.Value) (bool, error) {
	switch strings.NewReplacer("-", "", "_", "").Replace(strings.ToLower(name.Text())) {
	case "utf8", "unicode", "sqlascii":
		return false, nil
	case "latin1", "iso88591":
		return true, nil
	}
	return false, errcode.Newf(errcode.FeatureNotSupported, "the encoding %q is not supported", name.Text()).WithHint("Use UTF8 or LATIN1.")
}

func convertFrom(_ Context, args []value.Value) (value.Value, error) {
	text := args[0].Bytes()
	latin, err := isLatin1(args[1])
	if latin {
		text = fromLatin1(text)
	}
	return value.TextBytes(text), cmp.Or(err, pgtype.CheckUTF8(text))
}

func convertTo(_ Context, args []value.Value) (value.Value, error) {
	latin, err := isLatin1(args[1])
	if latin {
		return toLatin1(args[0].Bytes())
	}
	return value.BlobBytes(args[0].Bytes()), err
}
