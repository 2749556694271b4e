package pgnum

import (
	"math/big"
	"strconv"

	"github.com/quorate/quorate/internal/errcode"
)

// aligned returns the units of two finite numbers at the same scale. The caller must not change them.
func aligned(d, e Decimal) (x, y *big.Int, scale int) {
	scale = max(d.scale, e.scale)
	return shifted(d.int(), scale-d.scale), shifted(e.int(), scale-e.scale), scale
}

// Neg returns -d.
func (d Decimal) Neg() Decimal {
	if d.IsNaN() {
		return d
	}
	return Decimal{new(big.Int).Neg(d.int()), d.scale, -d.class}
}

// Abs returns d without its sign.
func (d Decimal) Abs() Decimal {
	if d.Sign() < 0 {
		return d.Neg()
	}
	return d
}

// plus and times are exact, and have no limits.
func (d Decimal) plus(e Decimal) Decimal {
	switch {
	case d.IsFinite() && e.IsFinite():
		x, y, scale := aligned(d, e)
		return Decimal{units: new(big.Int).Add(x, y), scale: scale}
	case d.IsFinite():
		return e
	case e.IsFinite() || d.class == e.class:
		return d
	}
	return NaN
}

func (d Decimal) times(e Decimal) Decimal {
	switch sign := d.Sign() * e.Sign(); {
	case d.IsFinite() && e.IsFinite():
		return Decimal{units: new(big.Int).Mul(d.int(), e.int()), scale: d.scale + e.scale}
	case d.IsNaN() || e.IsNaN() || sign == 0:
		return NaN
	default:
		return Infinity(sign)
	}
}

// Add returns d + e with the larger scale.
func (d Decimal) Add(e Decimal) (Decimal, error) { return d.plus(e).checked() }

// Sub returns d - e with the larger scale.
func (d Decimal) Sub(e Decimal) (Decimal, error) { return d.Add(e.Neg()) }

// Mul returns d × e with the sum of the scales.
func (d Decimal) Mul(e Decimal) (Decimal, error) { return d.times(e).Round(d.scale + e.scale) }

func errDivision() error { return errcode.Newf(errcode.DivisionByZero, "division by zero") }

// divide returns what quotient returns for finite numbers, and handles the others.
func (d Decimal) divide(e Decimal, quotient func() Decimal) (Decimal, error) {
	switch {
	case d.IsNaN() || e.IsNaN() || !d.IsFinite() && !e.IsFinite():
		return NaN, nil
	case e.Sign() == 0:
		return Decimal{}, errDivision()
	case !d.IsFinite():
		return d.times(e), nil
	case !e.IsFinite():
		return Decimal{}, nil
	}
	return quotient().checked()
}

// Div returns d / e with at least 16 digits.
func (d Decimal) Div(e Decimal) (Decimal, error) {
	return d.divide(e, func() Decimal {
		weight, first := d.firstGroup()
		otherWeight, otherFirst := e.firstGroup()
		if first <= otherFirst {
			weight--
		}
		scale := resultScale((weight-otherWeight)*groupDigits, d.scale, e.scale)
		x, y, _ := aligned(d, e)
		return Decimal{units: roundedQuotient(shifted(x, scale), y), scale: scale}
	})
}

// Quotient returns d / e without the fraction.
func (d Decimal) Quotient(e Decimal) (Decimal, error) {
	return d.divide(e, func() Decimal {
		x, y, _ := aligned(d, e)
		return Decimal{units: new(big.Int).Quo(x, y)}
	})
}

// Mod returns the remainder, with the sign of d.
func (d Decimal) Mod(e Decimal) (Decimal, error) {
	switch {
	case e.Sign() == 0 && !d.IsNaN():
		return Decimal{}, errDivision()
	case !d.IsFinite() || e.IsNaN():
		return NaN, nil
	case !e.IsFinite():
		return d, nil
	}
	x, y, scale := aligned(d, e)
	return Decimal{units: new(big.Int).Rem(x, y), scale: scale}, nil
}

// groupDigits is the number of decimal digits in a digit of PostgreSQL. The scales of some results depend on these groups.
const groupDigits = 4

// firstGroup returns the exponent and the value of the first digit in base 10000.
func (d Decimal) firstGroup() (weight int, group int64) {
	weight = d.magnitude() >> 2
	group = shifted(d.int(), -d.scale-weight*groupDigits).Int64()
	return weight, max(group, -group)
}

// maxResultScale bounds the scale of results that are not exact.
const maxResultScale = 1000

// resultScale returns the scale of a result that is not exact, given its estimated magnitude and the scales of the operands.
func resultScale(magnitude, a, b int) int { return min(max(16-magnitude, a, b), maxResultScale) }

// roundedQuotient rounds halves away from zero.
func roundedQuotient(x, y *big.Int) *big.Int {
	q, rest := new(big.Int).QuoRem(x, y, new(big.Int))
	if rest.Lsh(rest, 1).CmpAbs(y) >= 0 {
		q.Add(q, big.NewInt(int64(x.Sign()*y.Sign())))
	}
	return q
}

// rescaled returns d with a scale, which may be negative. quotient removes digits.
func (d Decimal) rescaled(scale int, quotient func(x, y *big.Int) *big.Int) Decimal {
	switch scale = min(scale, maxScale); {
	case !d.IsFinite():
		return d
	case scale >= d.scale:
		return Decimal{units: shifted(d.int(), scale-d.scale), scale: scale}
	case -scale > d.int().BitLen()+1:
		return Decimal{}
	}
	return Decimal{units: shifted(quotient(d.int(), pow10(d.scale-scale)), max(-scale, 0)), scale: max(scale, 0)}
}

func (d Decimal) rounded(scale int) Decimal { return d.rescaled(scale, roundedQuotient) }

// Round returns d with so many digits after the point. Halves are rounded away from zero.
func (d Decimal) Round(scale int) (Decimal, error) { return d.rounded(scale).checked() }

// Trunc is Round, but rounds towards zero.
func (d Decimal) Trunc(scale int) Decimal { return d.rescaled(scale, new(big.Int).Quo) }

// Floor returns the greatest integer that is not above d.
func (d Decimal) Floor() (Decimal, error) { return d.rescaled(0, new(big.Int).Div).checked() }

// Ceil returns the smallest integer that is not below d.
func (d Decimal) Ceil() (Decimal, error) {
	floor, err := d.Neg().Floor()
	return floor.Neg(), err
}

// Trim removes the zeros at the end of the fraction.
func (d Decimal) Trim() Decimal {
	_, fraction := splitText(d.Append(nil))
	return d.Trunc(len(fraction))
}

// Fit returns d as a value of numeric(precision, scale).
func (d Decimal) Fit(precision, scale int) (Decimal, error) {
	d = d.rounded(scale)
	if d.IsNaN() || d.IsFinite() && (d.Sign() == 0 || d.magnitude() < precision-scale) {
		return d, nil
	}
	err := ErrPrecision(precision, scale)
	if !d.IsFinite() {
		err.WithDetail("A field with precision %d, scale %d cannot hold an infinite value.", precision, scale)
	}
	return d, err
}

// ErrPrecision is the error for a number that is too large for numeric(precision, scale).
func ErrPrecision(precision, scale int) *errcode.Error {
	limit := "10^" + strconv.Itoa(precision-scale)
	if precision == scale {
		limit = "1"
	}
	return errcode.Newf(errcode.NumericValueOutOfRange, "numeric field overflow").
		WithDetail("A field with precision %d, scale %d must round to an absolute value less than %s.", precision, scale, limit)
}

// GCD returns the greatest common divisor.
func (d Decimal) GCD(e Decimal) (Decimal, error) {
	if !d.IsFinite() || !e.IsFinite() {
		return NaN, nil
	}
	x, y, scale := aligned(d, e)
	return Decimal{units: new(big.Int).GCD(nil, nil, x, y), scale: scale}, nil
}

// LCM returns the least common multiple.
func (d Decimal) LCM(e Decimal) (Decimal, error) {
	divisor, err := d.GCD(e)
	if err != nil || divisor.IsNaN() || divisor.Sign() == 0 {
		return divisor, err
	}
	x, y, scale := aligned(d, e)
	product := new(big.Int).Mul(x, y)
	return Decimal{units: product.Quo(product, divisor.units), scale: scale}.Abs().checked()
}

// Factorial returns n!.
func Factorial(n int64) (Decimal, error) {
	const largest = 32177
	switch {
	case n < 0:
		return Decimal{}, errcode.Newf(errcode.NumericValueOutOfRange, "factorial of a negative number is undefined")
	case n > largest:
		return Decimal{}, errOverflow()
	}
	return Decimal{units: new(big.Int).MulRange(1, n)}, nil
}

// Bucket implements width_bucket(): which of count equal parts between two bounds has d.
func (d Decimal) Bucket(from, to Decimal, count int64) (int64, error) {
	const invalid = errcode.Code("2201G")
	direction := to.Compare(from)
	switch {
	case count <= 0:
		return 0, errcode.Newf(invalid, "count must be greater than zero")
	case d.IsNaN() || from.IsNaN() || to.IsNaN():
		return 0, errcode.Newf(invalid, "operand, lower bound, and upper bound cannot be NaN")
	case !from.IsFinite() || !to.IsFinite():
		return 0, errcode.Newf(invalid, "lower and upper bounds must be finite")
	case direction == 0:
		return 0, errcode.Newf(invalid, "lower bound cannot equal upper bound")
	case from.Compare(d) == direction:
		return 0, nil
	case to.Compare(d) != direction:
		return count + 1, nil
	}
	part, err := d.plus(from.Neg()).times(Int(count)).Quotient(to.plus(from.Neg()))
	return part.int().Int64() + 1, err
}
