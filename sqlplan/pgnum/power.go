package pgnum

import (
	"math"
	"math/big"

	"github.com/quorate/quorate/internal/errcode"
)

// Roots, powers and logarithms. Each chooses the scale of its result from an estimate, and then calculates with enough bits to
// round to it.

// Meter is told the cost of a long calculation before it begins, in steps of about 25 ns. Its error ends the calculation.
type Meter func(steps int) error

// estimateBits is the precision of estimates.
const estimateBits = 64

// bitsFor returns the precision for a result with so many digits.
func bitsFor(digits int) uint { return uint(max(digits, 0))*10/3 + 128 }

// products spends the steps of n multiplications.
func (m Meter) products(n, bits uint) error {
	words := int(bits / 64)
	return m(int(n) * (16 + words*words/32))
}

func newFloat(bits uint) *big.Float { return new(big.Float).SetPrec(bits) }

func (d Decimal) float(bits uint) *big.Float {
	f := newFloat(bits).SetInt(d.int())
	return f.Quo(f, newFloat(bits).SetInt(pow10(d.scale)))
}

func fromFloat(f *big.Float, scale int) (Decimal, error) {
	units, _ := newFloat(f.Prec()).Mul(f, new(big.Float).SetInt(pow10(scale+1))).Int(nil)
	return Decimal{units: units, scale: scale + 1}.Round(scale)
}

func estimate(f *big.Float) float64 {
	x, _ := f.Float64()
	return x
}

// Sqrt returns the square root.
func (d Decimal) Sqrt() (Decimal, error) {
	switch {
	case d.Sign() < 0:
		return d, errcode.Newf(errcode.InvalidArgumentForPower, "cannot take square root of a negative number")
	case !d.IsFinite():
		return d, nil
	}
	weight, _ := d.firstGroup()
	return d.root(resultScale(2*weight+1, d.scale, 0)), nil
}

func (d Decimal) root(scale int) Decimal {
	return Decimal{units: new(big.Int).Sqrt(shifted(d.int(), 2*(scale+1)-d.scale)), scale: scale + 1}.rounded(scale)
}

// exponential returns e^x for |x| up to some thousands: the series for x / 2^n, squared n times.
func exponential(x *big.Float) *big.Float {
	bits, halvings := x.Prec(), max(x.MantExp(nil)+10, 0)
	x = newFloat(bits).SetMantExp(x, -halvings)
	sum, term := newFloat(bits).SetInt64(1), newFloat(bits).SetInt64(1)
	for n := 1.0; term.Sign() != 0 && term.MantExp(nil) > -int(bits); n++ {
		sum.Add(sum, term.Quo(term.Mul(term, x), big.NewFloat(n)))
	}
	for range halvings {
		sum.Mul(sum, sum)
	}
	return sum
}

// lnSeries returns ln((1+y) / (1-y)) for |y| ≤ 1/3.
func lnSeries(y *big.Float) *big.Float {
	bits := y.Prec()
	square, sum, power, term := newFloat(bits).Mul(y, y), newFloat(bits).Set(y), newFloat(bits).Set(y), newFloat(bits)
	for n := 3.0; power.Sign() != 0 && power.MantExp(nil) > y.MantExp(nil)-int(bits); n += 2 {
		sum.Add(sum, term.Quo(power.Mul(power, square), big.NewFloat(n)))
	}
	return sum.SetMantExp(sum, 1)
}

// ln returns the logarithm of a positive finite number.
func (d Decimal) ln(bits uint) *big.Float {
	mantissa, unit := newFloat(bits), big.NewFloat(1)
	exponent := d.float(bits).MantExp(mantissa)
	if exponent == 0 || exponent == 1 { // near 1, only the exact difference has enough digits
		return lnSeries(newFloat(bits).Quo(d.plus(one.Neg()).float(bits), d.plus(one).float(bits)))
	}
	twos := lnSeries(newFloat(bits).Quo(unit, big.NewFloat(3)))
	twos.Mul(twos, big.NewFloat(float64(exponent)))
	return twos.Add(twos, lnSeries(newFloat(bits).Quo(newFloat(bits).Sub(mantissa, unit), newFloat(bits).Add(mantissa, unit))))
}

// lnMagnitude estimates the magnitude of the logarithm.
func (d Decimal) lnMagnitude() int {
	if distance := d.plus(one.Neg()); distance.Abs().Compare(Scaled(1, 1)) <= 0 {
		return distance.magnitude()
	}
	weight, _ := d.firstGroup() // PostgreSQL looks at two groups
	ln := math.Abs(estimate(d.Trunc((1 - weight) * groupDigits).ln(estimateBits)))
	if ln < 0.1 {
		return -1
	}
	return Int(int64(ln)).magnitude()
}

// maxExponent is the power of e from which results overflow.
const maxExponent = 6000

// Exp returns e^d.
func (d Decimal) Exp(m Meter) (Decimal, error) {
	switch {
	case d.class == negativeInfinity:
		return Decimal{}, nil
	case !d.IsFinite():
		return d, nil
	}
	return powerOfE(m, d.float, d.scale)
}

// powerOfE returns e to the power of what exponent calculates, with at least a scale.
func powerOfE(m Meter, exponent func(bits uint) *big.Float, scale int) (Decimal, error) {
	x := estimate(exponent(estimateBits))
	switch {
	case x >= maxExponent:
		return Decimal{}, errOverflow()
	case x <= -maxExponent:
		return Decimal{scale: maxResultScale}, nil
	}
	magnitude := int(x * 0.434294481903252)
	scale = resultScale(magnitude, scale, 0)
	bits := bitsFor(magnitude + scale)
	if err := m.products(bits, bits); err != nil {
		return Decimal{}, err
	}
	return fromFloat(exponential(exponent(bits)), scale)
}

func checkLogarithm(sign int) error {
	switch sign {
	case 0:
		return errcode.Newf(errcode.InvalidArgumentForLogarithm, "cannot take logarithm of zero")
	case -1:
		return errcode.Newf(errcode.InvalidArgumentForLogarithm, "cannot take logarithm of a negative number")
	}
	return nil
}

// Ln returns the natural logarithm.
func (d Decimal) Ln(m Meter) (Decimal, error) {
	if err := checkLogarithm(d.Sign()); err != nil || !d.IsFinite() {
		return d, err
	}
	scale := resultScale(d.lnMagnitude(), d.scale, 0)
	bits := bitsFor(scale)
	if err := m.products(bits, bits); err != nil {
		return d, err
	}
	return fromFloat(d.ln(bits), scale)
}

// Log returns the logarithm of x to the base d.
func (d Decimal) Log(x Decimal, m Meter) (Decimal, error) {
	if d.IsNaN() || x.IsNaN() {
		return NaN, nil
	}
	if err := checkLogarithm(min(d.Sign(), x.Sign())); err != nil {
		return d, err
	}
	switch {
	case !d.IsFinite() || !x.IsFinite():
		return x.Div(d)
	case d.Compare(one) == 0:
		return d, errDivision()
	}
	magnitude := x.lnMagnitude() - d.lnMagnitude()
	scale := resultScale(magnitude, d.scale, x.scale)
	bits := bitsFor(magnitude + scale)
	if err := m.products(2*bits, bits); err != nil {
		return d, err
	}
	return fromFloat(newFloat(bits).Quo(x.ln(bits), d.ln(bits)), scale)
}

// Pow returns d^e.
func (d Decimal) Pow(e Decimal, m Meter) (Decimal, error) {
	whole := e.Trunc(0)
	integral, special := whole.Compare(e) == 0, !d.IsFinite() || !e.IsFinite()
	switch {
	case special && (e.Sign() == 0 || d.Compare(one) == 0):
		return one, nil
	case d.IsNaN() || e.IsNaN():
		return NaN, nil
	case d.Sign() == 0 && e.Sign() < 0:
		return d, errcode.Newf(errcode.InvalidArgumentForPower, "zero raised to a negative power is undefined")
	case d.Sign() < 0 && !integral:
		return d, errcode.Newf(errcode.InvalidArgumentForPower, "a negative number raised to a non-integer power yields a complex result")
	case d.Sign() < 0:
		power, err := d.Neg().Pow(e, m)
		if whole.int().Bit(0) == 1 {
			power = power.Neg()
		}
		return power, err
	case special && d.Compare(one) == e.Sign():
		return Infinity(1), nil
	case special:
		return Decimal{}, nil
	}
	if n, ok := whole.Int64(); ok && integral && n == int64(int32(n)) {
		return d.integerPower(int(n), m)
	}
	if d.Sign() == 0 {
		return Decimal{scale: resultScale(0, 0, 0)}, nil
	}
	return powerOfE(m, func(bits uint) *big.Float { return newFloat(bits).Mul(d.ln(bits), e.float(bits)) }, max(d.scale, e.scale))
}

// integerPower returns d^n for a finite d that is not negative.
func (d Decimal) integerPower(n int, m Meter) (Decimal, error) {
	const exactBits = 20_000 // up to here the power is calculated exactly, and so are its halves
	scale, count := resultScale(0, d.scale, 0), max(n, -n)
	if d.Sign() == 0 && n > 0 {
		return Decimal{scale: scale}, nil
	}
	if bits := count * max(d.int().BitLen(), 3*d.scale); bits <= exactBits {
		x, y := new(big.Int).Exp(d.int(), big.NewInt(int64(count)), nil), pow10(d.scale*count)
		if n < 0 {
			x, y = y, x
		}
		return Decimal{units: roundedQuotient(shifted(x, scale), y), scale: scale}, m.products(2, uint(bits))
	}
	magnitude := int(estimate(d.ln(estimateBits)) * float64(n) * math.Log10E)
	switch {
	case magnitude > maxWholeDigits:
		return d, errOverflow()
	case magnitude < -scale-1:
		return Decimal{scale: scale}, nil
	}
	bits := bitsFor(magnitude + scale)
	if err := m.products(32, bits); err != nil {
		return d, err
	}
	power := newFloat(bits).SetInt(bigOne)
	for base := d.float(bits); count > 0; count /= 2 {
		if count%2 == 1 {
			power.Mul(power, base)
		}
		base.Mul(base, base)
	}
	if n < 0 {
		power.Quo(big.NewFloat(1), power)
	}
	return fromFloat(power, scale)
}
