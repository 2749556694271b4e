package pgnum

import (
	"math/big"
	"slices"
)

// Sum is an exact sum from which numbers can be removed again, as from the frame of a window.
type Sum struct {
	count   int64
	parts   []sumPart                                // ordered by scale
	classes [notANumber - negativeInfinity + 1]int64 // counts the values that are not finite
}

// sumPart is the sum of the numbers with one scale, in its units.
type sumPart struct {
	scale int
	count int64
	small int64 // not yet added to large
	large *big.Int
}

// Count returns the number of values.
func (s *Sum) Count() int64 { return s.count }

// Scales returns how many different scales the values have had. The time of Total depends on that.
func (s *Sum) Scales() int { return len(s.parts) }

func (s *Sum) counted(scale int, sign int64) *sumPart {
	i, found := slices.BinarySearchFunc(s.parts, scale, func(p sumPart, scale int) int { return p.scale - scale })
	if !found {
		s.parts = slices.Insert(s.parts, i, sumPart{scale: scale, large: new(big.Int)})
	}
	s.count += sign
	s.parts[i].count += sign
	return &s.parts[i]
}

// AddScaled is a faster Add(Scaled(units, scale), 1).
func (s *Sum) AddScaled(units int64, scale int) {
	p := s.counted(scale, 1)
	if sum := p.small + units; (sum > p.small) == (units > 0) {
		p.small = sum
		return
	}
	p.large.Add(p.large, big.NewInt(units))
}

// Add adds a value if sign is 1, and removes it if sign is -1.
func (s *Sum) Add(d Decimal, sign int64) {
	s.classes[d.class-negativeInfinity] += sign
	if p := s.counted(d.scale, sign); sign > 0 {
		p.large.Add(p.large, d.int())
	} else {
		p.large.Sub(p.large, d.int())
	}
}

// AddSquare is Add for the square of d.
func (s *Sum) AddSquare(d Decimal, sign int64) { s.Add(d.times(d), sign) }

func (s *Sum) exact() (total Decimal) {
	for _, p := range s.parts {
		if p.count > 0 {
			total = total.plus(Decimal{units: new(big.Int).Add(p.large, big.NewInt(p.small)), scale: p.scale})
		}
	}
	for i, n := range s.classes {
		if n > 0 {
			total = total.plus(Decimal{class: class(i) + negativeInfinity})
		}
	}
	return total
}

// Total returns the sum, with the largest scale of the values.
func (s *Sum) Total() (Decimal, error) { return s.exact().checked() }

// Mean returns the average.
func (s *Sum) Mean() (Decimal, error) { return s.exact().Div(Int(s.count)) }

// Variance returns the sum of the squared distances from the mean, divided by n. With root it returns the square root of that.
func (s *Sum) Variance(squares *Sum, n int64, root bool) (Decimal, error) {
	total := s.exact()
	spread := squares.exact().times(Int(s.count)).plus(total.times(total).Neg())
	if spread.Sign() <= 0 {
		return Decimal{}, nil
	}
	variance, err := spread.Div(Int(s.count).times(Int(n)))
	if root && variance.IsFinite() {
		variance = variance.root(variance.scale)
	}
	return variance, err
}
