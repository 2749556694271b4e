package pgtype

import (
	"encoding/binary"
	"math"
	"strconv"

	"github.com/quorate/quorate/internal/errcode"
	"github.com/quorate/quorate/internal/value"
	"github.com/quorate/quorate/sqlplan/pgnum"
)

// decimal is the number 0.d1d2d3… × 10^point. It has no leading or trailing zeros; zero has no digits.
type decimal struct {
	negative bool
	digits   []byte // '0' … '9'
	point    int
}

// maxDecimalExponent bounds exponents in input. It is far beyond what can be stored.
const maxDecimalExponent = 100000

// parseDecimal reads [sign] digits [. digits] [e exponent].
func parseDecimal(s []byte) (d decimal, ok bool) {
	if len(s) > 0 && (s[0] == '-' || s[0] == '+') {
		d.negative = s[0] == '-'
		s = s[1:]
	}
	d.digits = make([]byte, 0, len(s))
	seen, fraction := false, false
	i := 0
	for ; i < len(s); i++ {
		c := s[i]
		if c == '.' && !fraction {
			fraction = true
			continue
		}
		if !isDigit(c) {
			break
		}
		seen = true
		d.digits = append(d.digits, c)
		if !fraction {
			d.point++
		}
	}
	if !seen {
		return d, false
	}
	if i < len(s) {
		if lower(s[i]) != 'e' {
			return d, false
		}
		exponent, ok := parseExponent(s[i+1:])
		if !ok {
			return d, false
		}
		d.point += exponent
	}
	return d.trim(), true
}

// parseExponent reads what follows the e, and clamps it.
func parseExponent(s []byte) (exponent int, ok bool) {
	negative := false
	if len(s) > 0 && (s[0] == '-' || s[0] == '+') {
		negative = s[0] == '-'
		s = s[1:]
	}
	if len(s) == 0 {
		return 0, false
	}
	for _, c := range s {
		if !isDigit(c) {
			return 0, false
		}
		exponent = min(exponent*10+int(c-'0'), maxDecimalExponent)
	}
	if negative {
		exponent = -exponent
	}
	return exponent, true
}

func (d decimal) trim() decimal {
	for len(d.digits) > 0 && d.digits[0] == '0' {
		d.digits = d.digits[1:]
		d.point--
	}
	for len(d.digits) > 0 && d.digits[len(d.digits)-1] == '0' {
		d.digits = d.digits[:len(d.digits)-1]
	}
	if len(d.digits) == 0 {
		return decimal{}
	}
	return d
}

// round rounds to scale digits after the decimal point, halves away from zero.
func (d decimal) round(scale int) decimal {
	keep := d.point + scale
	if keep >= len(d.digits) {
		return d
	}
	if keep < 0 {
		return decimal{}
	}
	up := d.digits[keep] >= '5'
	d.digits = append([]byte(nil), d.digits[:keep]...)
	if up {
		i := keep - 1
		for ; i >= 0; i-- {
			if d.digits[i] != '9' {
				d.digits[i]++
				break
			}
			d.digits[i] = '0'
		}
		if i < 0 {
			d.digits = append([]byte{'1'}, d.digits...)
			d.point++
		}
	}
	return d.trim()
}

// int64 returns the number if it is an integer of 64 bits.
func (d decimal) int64() (i int64, ok bool) {
	if d.point < len(d.digits) || d.point > 19 {
		return 0, false
	}
	var n uint64
	for k := range d.point {
		c := uint64(0)
		if k < len(d.digits) {
			c = uint64(d.digits[k] - '0')
		}
		if n > (math.MaxUint64-c)/10 {
			return 0, false
		}
		n = n*10 + c
	}
	if d.negative {
		return -int64(n), n <= 1<<63
	}
	return int64(n), n < 1<<63
}

// float64 returns the double whose shortest decimal form is d, if there is one.
func (d decimal) float64() (f float64, ok bool) {
	if len(d.digits) > 17 || d.point < -330 || d.point > 310 {
		return 0, false
	}
	var buf [40]byte
	s := buf[:0]
	if d.negative {
		s = append(s, '-')
	}
	s = append(append(s, "0."...), d.digits...)
	s = strconv.AppendInt(append(s, 'e'), int64(d.point), 10)
	f, err := strconv.ParseFloat(string(s), 64)
	if err != nil {
		return 0, false
	}
	return f, floatDecimal(f).equal(d)
}

// floatDecimal returns the shortest decimal form of a finite double.
func floatDecimal(f float64) decimal {
	var buf [32]byte
	d, _ := parseDecimal(strconv.AppendFloat(buf[:0], f, 'e', -1, 64))
	return d
}

func (d decimal) equal(e decimal) bool {
	return d.negative == e.negative && d.point == e.point && string(d.digits) == string(e.digits)
}

// append writes the number without an exponent and with at least scale digits after the point.
func (d decimal) append(dst []byte, scale int) []byte {
	if d.negative {
		dst = append(dst, '-')
	}
	if d.point <= 0 {
		dst = append(dst, '0')
	}
	for i := range max(d.point, 0) {
		dst = append(dst, d.digit(i))
	}
	scale = max(scale, len(d.digits)-d.point, 0)
	if scale > 0 {
		dst = append(dst, '.')
		for i := range scale {
			dst = append(dst, d.digit(d.point+i))
		}
	}
	return dst
}

func (d decimal) digit(i int) byte {
	if i < 0 || i >= len(d.digits) {
		return '0'
	}
	return d.digits[i]
}

func parseNumeric(t Type, b []byte) (value.Value, error) {
	s := trimSpace(b)
	if t.Mod < 0 && len(s) <= 18 {
		if v, err := parseInt(Int8, s); err == nil {
			return v, nil
		}
	}
	d, ok := parseDecimal(s)
	if !ok {
		return value.Value{}, errNumericWord(b, s)
	}
	return d.numeric(t)
}

// errNumericWord is the error for text that is not a number, or is infinity or NaN.
func errNumericWord(b, s []byte) error {
	word := s
	if len(word) > 0 && (word[0] == '-' || word[0] == '+') {
		word = word[1:]
	}
	switch {
	case equalFold(s, "nan"):
		return errNaN(Numeric)
	case equalFold(word, "infinity"), equalFold(word, "inf"):
		return errcode.Newf(errcode.NumericValueOutOfRange, "infinity cannot be stored as numeric").
			WithHint("Use double precision.")
	}
	return errSyntax(Numeric, b)
}

// numeric returns the stored form, rounded to t's scale.
func (d decimal) numeric(t Type) (value.Value, error) {
	if precision, scale, ok := t.Precision(); ok {
		d = d.round(scale)
		if len(d.digits) > 0 && d.point > precision-scale {
			return value.Value{}, pgnum.ErrPrecision(precision, scale)
		}
	}
	if i, ok := d.int64(); ok {
		return value.Int(i), nil
	}
	if f, ok := d.float64(); ok {
		return value.Float(f), nil
	}
	return value.Value{}, errInexact(d)
}

func errInexact(d decimal) error {
	shown := d
	if d.point > 40 || d.point < -40 {
		shown.point = 1
	}
	s := shown.append(nil, 0)
	if shown.point != d.point {
		s = strconv.AppendInt(append(s, 'e'), int64(d.point-1), 10)
	}
	return errcode.Newf(errcode.NumericValueOutOfRange, "numeric value %s cannot be stored exactly", quoted(s)).
		WithHint("A numeric has 64 bits: integers up to 9223372036854775807, or 15 significant digits. Round the number, or store it as text.")
}

// appendNumeric writes a stored numeric with the scale of its type.
func appendNumeric(dst []byte, t Type, v value.Value) []byte {
	if v.Kind() == value.Text {
		return append(dst, v.Bytes()...)
	}
	_, scale, scaled := t.Precision()
	if v.Kind() == value.Integer {
		dst = strconv.AppendInt(dst, v.Int(), 10)
		if scaled && scale > 0 {
			dst = append(dst, '.')
			for range scale {
				dst = append(dst, '0')
			}
		}
		return dst
	}
	f := v.Float()
	switch {
	case math.IsInf(f, 1):
		return append(dst, "Infinity"...)
	case math.IsInf(f, -1):
		return append(dst, "-Infinity"...)
	case f == 0:
		f = 0 // numeric has no negative zero
	}
	if !scaled {
		return strconv.AppendFloat(dst, f, 'f', -1, 64)
	}
	return floatDecimal(f).round(scale).append(dst, scale)
}

// The binary format of numeric (src/backend/utils/adt/numeric.c, numeric_send):
//
//	+---------+---------+---------+---------+----------------------+
//	| ndigits | weight  |  sign   | dscale  | ndigits × 0 … 9999   |
//	|  int16  |  int16  | uint16  | uint16  |        uint16        |
//	+---------+---------+---------+---------+----------------------+
//
// The number is the sum of digit[i] × 10000^(weight-i); dscale is the number of decimal digits to show after the point.
// The code calls a digit of base 10000 a group.
const (
	numericHeaderBytes = 8
	numericPositive    = 0x0000
	numericNegative    = 0x4000
	numericNaN         = 0xC000
	numericInfinity    = 0xD000
	numericNegInfinity = 0xF000
	maxNumericScale    = 0x3FFF
	infinityScale      = 32 // what PostgreSQL sends
	digitsPerGroup     = 4  // decimal digits in a group
	numericBase        = 10000
)

func parseNumericBinary(t Type, b []byte) (value.Value, error) {
	if len(b) < numericHeaderBytes {
		return value.Value{}, errBinary(Numeric)
	}
	groups := int(binary.BigEndian.Uint16(b))
	weight := int(int16(binary.BigEndian.Uint16(b[2:])))
	sign := binary.BigEndian.Uint16(b[4:])
	scale := int(binary.BigEndian.Uint16(b[6:]))
	b = b[numericHeaderBytes:]
	switch {
	case sign == numericNaN:
		return DecimalOf(pgnum.NaN), nil
	case sign == numericInfinity:
		return toDecimal(t, DecimalOf(pgnum.Infinity(1)))
	case sign == numericNegInfinity:
		return toDecimal(t, DecimalOf(pgnum.Infinity(-1)))
	case sign != numericPositive && sign != numericNegative, scale > maxNumericScale, len(b) != 2*groups:
		return value.Value{}, errBinary(Numeric)
	}
	d := decimal{
		negative: sign == numericNegative,
		digits:   make([]byte, 0, groups*digitsPerGroup),
		point:    (weight + 1) * digitsPerGroup,
	}
	for ; len(b) > 0; b = b[2:] {
		group := binary.BigEndian.Uint16(b)
		if group >= numericBase {
			return value.Value{}, errBinary(Numeric)
		}
		d.digits = append(d.digits, byte('0'+group/1000), byte('0'+group/100%10), byte('0'+group/10%10), byte('0'+group%10))
	}
	// Digits beyond dscale are truncated, as in numeric_recv.
	if keep := d.point + scale; keep < len(d.digits) {
		d.digits = d.digits[:max(keep, 0)]
	}
	return toDecimal(t, value.TextBytes(d.trim().append(nil, scale)))
}

func appendNumericBinary(dst []byte, t Type, v value.Value) []byte {
	if _, scale, ok := t.Precision(); v.Kind() == value.Integer && (!ok || scale >= 0) {
		return appendIntegerBinary(dst, v.Int(), scale)
	}
	if units, scale, small := pgnum.ParseSmall(v.Bytes()); small && scale == 0 {
		return appendIntegerBinary(dst, units, 0)
	}
	var buf [48]byte
	text := appendNumeric(buf[:0], t, v)
	sign := uint16(numericPositive)
	if text[0] == '-' {
		sign = numericNegative
		text = text[1:]
	}
	switch {
	case text[0] == 'N':
		return appendUint16s(dst, 0, 0, numericNaN, 0)
	case text[0] == 'I' && sign == numericNegative:
		return appendUint16s(dst, 0, 0, numericNegInfinity, infinityScale)
	case text[0] == 'I':
		return appendUint16s(dst, 0, 0, numericInfinity, infinityScale)
	}
	scale := 0
	for i, c := range text {
		if c == '.' {
			scale = len(text) - i - 1
		}
	}
	d, _ := parseDecimal(text)
	// Groups are aligned to the decimal point.
	weight := (d.point+digitsPerGroup-1)/digitsPerGroup - 1
	if d.point <= 0 {
		weight = -(-d.point / digitsPerGroup) - 1
	}
	lead := d.point - (weight+1)*digitsPerGroup // minus the number of zeros before digits[0] in its group
	groups := (len(d.digits) - lead + digitsPerGroup - 1) / digitsPerGroup
	if len(d.digits) == 0 {
		weight, groups = 0, 0
	}
	dst = appendUint16s(dst, uint16(groups), uint16(weight), sign, uint16(scale))
	for g := range groups {
		group := uint16(0)
		for k := range digitsPerGroup {
			group = group*10 + uint16(d.digit(g*digitsPerGroup+k+lead)-'0')
		}
		dst = binary.BigEndian.AppendUint16(dst, group)
	}
	return dst
}

// appendIntegerBinary is appendNumericBinary for integers.
func appendIntegerBinary(dst []byte, i int64, scale int) []byte {
	sign, rest := uint16(numericPositive), uint64(i)
	if i < 0 {
		sign, rest = numericNegative, -rest
	}
	var groups [5]uint16 // least significant first
	n, skip := 0, 0      // skip counts the trailing groups that are zero
	for ; rest > 0; rest /= numericBase {
		groups[n] = uint16(rest % numericBase)
		if n == skip && groups[n] == 0 {
			skip++
		}
		n++
	}
	dst = appendUint16s(dst, uint16(n-skip), uint16(max(n-1, 0)), sign, uint16(scale))
	for n--; n >= skip; n-- {
		dst = binary.BigEndian.AppendUint16(dst, groups[n])
	}
	return dst
}

func appendUint16s(dst []byte, numbers ...uint16) []byte {
	for _, n := range numbers {
		dst = binary.BigEndian.AppendUint16(dst, n)
	}
	return dst
}
