package pgnum

import (
	"bytes"
	"cmp"
	"errors"
	"math/big"
	"slices"
	"strconv"
	"strings"

	"github.com/quorate/quorate/internal/errcode"
)

// Decimal is a number. It is immutable.
type Decimal struct {
	units *big.Int // the number times 10^scale; nil is 0
	scale int      // digits after the point
	class class
}

// class orders the values that are not finite.
type class int8

const (
	negativeInfinity class = iota - 1
	finite
	positiveInfinity
	notANumber
)

// The limits of PostgreSQL (manual, section 8.1).
const (
	maxWholeDigits = 131072
	maxScale       = 16383
)

// NaN equals itself, and is greater than all numbers.
var NaN = Decimal{class: notANumber}

var (
	bigZero, bigOne = big.NewInt(0), big.NewInt(1)
	one             = Int(1)
)

// Infinity returns the infinity with a sign, 1 or -1.
func Infinity(sign int) Decimal { return Decimal{class: class(sign)} }

// Int returns an integer.
func Int(i int64) Decimal { return Scaled(i, 0) }

// Scaled returns units / 10^scale.
func Scaled(units int64, scale int) Decimal { return Decimal{units: big.NewInt(units), scale: scale} }

// Float returns the first digits of a double, or with -1 as many as identify it.
func Float(f float64, digits int) Decimal {
	d, _ := Parse(strconv.AppendFloat(nil, f, 'g', digits, 64)) // all doubles are in range
	return d
}

func (d Decimal) int() *big.Int {
	if d.units == nil {
		return bigZero
	}
	return d.units
}

// IsNaN reports whether d is NaN.
func (d Decimal) IsNaN() bool { return d.class == notANumber }

// IsFinite reports whether d is neither NaN nor infinite.
func (d Decimal) IsFinite() bool { return d.class == finite }

// Scale returns the number of digits after the point.
func (d Decimal) Scale() int { return d.scale }

// Sign returns -1, 0 or 1. That of NaN is 1.
func (d Decimal) Sign() int {
	if !d.IsFinite() {
		return min(int(d.class), 1)
	}
	return d.int().Sign()
}

// Int64 rounds to an integer, and reports whether that has 64 bits.
func (d Decimal) Int64() (int64, bool) {
	i := d.rounded(0).int()
	return i.Int64(), d.IsFinite() && i.IsInt64()
}

// magnitude returns the exponent of the first digit: 2 for 345, -2 for 0.05, and 0 for zero.
func (d Decimal) magnitude() int {
	if d.int().Sign() == 0 {
		return 0
	}
	digits := (d.units.BitLen() - 1) * 30102 / 100000 // not more than there are
	for d.units.CmpAbs(pow10(digits)) >= 0 {
		digits++
	}
	return digits - 1 - d.scale
}

var smallPowers = func() (powers [80]*big.Int) {
	powers[0] = big.NewInt(1)
	for i := 1; i < len(powers); i++ {
		powers[i] = new(big.Int).Mul(powers[i-1], big.NewInt(10))
	}
	return powers
}()

// pow10 returns 10^n. The caller must not change it.
func pow10(n int) *big.Int {
	if n < len(smallPowers) {
		return smallPowers[n]
	}
	return new(big.Int).Exp(smallPowers[1], big.NewInt(int64(n)), nil)
}

// shifted returns i × 10^n, without a fraction. The caller must not change it.
func shifted(i *big.Int, n int) *big.Int {
	switch {
	case n == 0 || i.Sign() == 0:
		return i
	case n < 0:
		return new(big.Int).Quo(i, pow10(-n))
	}
	return new(big.Int).Mul(i, pow10(n))
}

func errOverflow() error {
	return errcode.Newf(errcode.NumericValueOutOfRange, "value overflows numeric format")
}

// checked returns d if it is not too large.
func (d Decimal) checked() (Decimal, error) {
	if d.int().BitLen() > 3*maxWholeDigits && d.magnitude() >= maxWholeDigits {
		return Decimal{}, errOverflow()
	}
	return d, nil
}

// ErrSyntax is the error of Parse for a text that is no number.
var ErrSyntax = errcode.Newf(errcode.InvalidTextRepresentation, "invalid input syntax for type numeric")

// Parse reads a number with an optional exponent, NaN or an infinity.
func Parse(text []byte) (Decimal, error) {
	if units, scale, ok := ParseSmall(text); ok {
		return Scaled(units, scale), nil
	}
	s := strings.ToLower(strings.Trim(string(text), " \t\n\v\f\r"))
	if s == "nan" {
		return NaN, nil
	}
	sign := 1
	if rest, negative := strings.CutPrefix(s, "-"); negative {
		s, sign = rest, -1
	} else {
		s = strings.TrimPrefix(s, "+")
	}
	if s == "inf" || s == "infinity" {
		return Infinity(sign), nil
	}
	s, exponent, hasExponent := strings.Cut(s, "e")
	whole, fraction, _ := strings.Cut(s, ".")
	digits, scale := whole+fraction, len(fraction)
	if digits == "" || strings.Trim(digits, "0123456789") != "" {
		return Decimal{}, ErrSyntax
	}
	if hasExponent {
		n, err := strconv.ParseInt(exponent, 10, 31)
		if errors.Is(err, strconv.ErrRange) {
			return Decimal{}, errOverflow()
		} else if err != nil {
			return Decimal{}, ErrSyntax
		}
		scale -= int(n)
	}
	if digits = strings.TrimLeft(digits, "0"); scale > maxScale || digits != "" && len(digits)-scale > maxWholeDigits {
		return Decimal{}, errOverflow()
	}
	units, _ := new(big.Int).SetString("0"+digits, 10)
	if sign < 0 {
		units.Neg(units)
	}
	return Decimal{units: shifted(units, max(-scale, 0)), scale: max(scale, 0)}, nil
}

// ParseSmall reads the arguments of Scaled from a number of up to 18 digits without an exponent. It allocates nothing.
func ParseSmall(text []byte) (units int64, scale int, ok bool) {
	negative := len(text) > 0 && text[0] == '-'
	if negative {
		text = text[1:]
	}
	if len(text) == 0 || len(text) > 18 {
		return 0, 0, false
	}
	for i, c := range text {
		switch {
		case isDigit(c):
			units = units*10 + int64(c-'0')
		case c == '.' && scale == 0 && i < len(text)-1:
			scale = len(text) - 1 - i
		default:
			return 0, 0, false
		}
	}
	if negative {
		units = -units
	}
	return units, scale, true
}

// IsStored reports whether a text is the stored form of a finite number. It is false for very long ones.
func IsStored(text []byte) bool {
	digits, negative := bytes.CutPrefix(text, []byte("-"))
	point, zero := len(digits), true
	for i, c := range digits {
		if c == '.' && point == len(digits) {
			point = i
		} else if !isDigit(c) {
			return false
		}
		zero = zero && c <= '0'
	}
	return len(text) <= maxScale && point > 0 && point != len(digits)-1 && (point == 1 || digits[0] != '0') && !(negative && zero)
}

func isDigit(c byte) bool { return c >= '0' && c <= '9' }

// Append appends the stored form.
func (d Decimal) Append(dst []byte) []byte {
	switch d.class {
	case notANumber:
		return append(dst, "NaN"...)
	case positiveInfinity:
		return append(dst, "Infinity"...)
	case negativeInfinity:
		return append(dst, "-Infinity"...)
	}
	var buf [24]byte
	var digits []byte
	if i := d.int(); i.IsInt64() {
		digits = strconv.AppendInt(buf[:0], i.Int64(), 10)
	} else {
		digits = i.Append(nil, 10)
	}
	dst = slices.Grow(dst, max(len(digits), d.scale)+3)
	if digits[0] == '-' {
		dst, digits = append(dst, '-'), digits[1:]
	}
	whole := len(digits) - d.scale
	if whole > 0 {
		dst, digits = append(dst, digits[:whole]...), digits[whole:]
	} else {
		dst = append(dst, '0')
	}
	if d.scale > 0 {
		dst = append(dst, '.')
	}
	for range -whole {
		dst = append(dst, '0')
	}
	return append(dst, digits...)
}

func (d Decimal) String() string { return string(d.Append(nil)) }

// Passes reports whether adding a step to d goes beyond a limit.
func (d Decimal) Passes(step, limit Decimal) bool { return d.plus(step).Compare(limit) == step.Sign() }

// Compare orders numbers by value.
func (d Decimal) Compare(e Decimal) int {
	if !d.IsFinite() || !e.IsFinite() {
		return cmp.Compare(d.class, e.class)
	}
	x, y, _ := aligned(d, e)
	return x.Cmp(y)
}

// CompareText orders stored forms by value. It also gives all other texts a consistent order, which indexes need.
func CompareText(a, b []byte) int {
	x, y := textRank(a), textRank(b)
	if x != y {
		return x - y
	}
	if x < 0 {
		a, b = b, a
	}
	wholeA, fractionA := splitText(a)
	wholeB, fractionB := splitText(b)
	if len(wholeA) != len(wholeB) {
		return len(wholeA) - len(wholeB)
	}
	if c := bytes.Compare(wholeA, wholeB); c != 0 {
		return c
	}
	return bytes.Compare(fractionA, fractionB)
}

// textRank orders -Infinity, negative numbers, other numbers, Infinity and NaN.
func textRank(text []byte) int {
	switch {
	case len(text) < 2 || isDigit(text[0]):
		return 0
	case text[0] != '-':
		return int(text[0])
	case isDigit(text[1]):
		return -1
	}
	return -2
}

// splitText returns the digits before and after the point, without zeros at the end.
func splitText(text []byte) (whole, fraction []byte) {
	point := bytes.IndexByte(text, '.')
	if point < 0 {
		return text, nil
	}
	return text[:point], bytes.TrimRight(text[point+1:], "0")
}
