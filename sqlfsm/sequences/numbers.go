package sequences

import (
	"github.com/quorate/quorate/internal/errcode"
	"github.com/quorate/quorate/sqlplan"
	"github.com/quorate/quorate/sqlplan/pgfunc"
)

var _ pgfunc.Sequences = (*Memory)(nil)

// find returns the sequence with a key.
func (m *Memory) find(key string) (*sequence, error) {
	if s := m.byKey[key]; s != nil {
		return s, nil
	}
	return nil, errcode.Newf(errcode.UndefinedTable, "relation \"%s\" does not exist", key)
}

// Next implements pgfunc.Sequences.
func (m *Memory) Next(key string) (int64, error) {
	s, err := m.find(key)
	if err != nil {
		return 0, err
	}
	next := s.Last
	if s.Called {
		if next, err = s.following(); err != nil {
			return 0, err
		}
	}
	m.touch(s)
	s.Last, s.Called = next, true
	m.draw(s)
	m.last = s
	return next, nil
}

// following returns the number after the last one.
func (s *sequence) following() (int64, error) {
	// The sums must not overflow.
	above := s.Increment > 0 && (s.Max >= 0 && s.Last > s.Max-s.Increment || s.Max < 0 && s.Last+s.Increment > s.Max)
	below := s.Increment < 0 && (s.Min < 0 && s.Last < s.Min-s.Increment || s.Min >= 0 && s.Last+s.Increment < s.Min)
	switch {
	case above && s.Cycle:
		return s.Min, nil
	case below && s.Cycle:
		return s.Max, nil
	case above:
		return 0, errcode.Newf(errcode.SequenceLimitExceeded, "nextval: reached maximum value of sequence \"%s\" (%d)", s.Name, s.Max)
	case below:
		return 0, errcode.Newf(errcode.SequenceLimitExceeded, "nextval: reached minimum value of sequence \"%s\" (%d)", s.Name, s.Min)
	}
	return s.Last + s.Increment, nil
}

func (m *Memory) draw(s *sequence) {
	s.drawn, s.number = true, s.Last
}

// Set implements pgfunc.Sequences.
func (m *Memory) Set(key string, n int64, called bool) error {
	s, err := m.find(key)
	if err != nil {
		return err
	}
	if n < s.Min || n > s.Max {
		return errcode.Newf(errcode.NumericValueOutOfRange, "setval: value %d is out of bounds for sequence \"%s\" (%d..%d)", n, s.Name, s.Min, s.Max)
	}
	m.touch(s)
	s.Last, s.Called = n, called
	if called {
		m.draw(s)
	}
	return nil
}

// Return takes back the numbers from first to last, unless the sequence has given others since.
func (m *Memory) Return(key string, first, last int64) {
	s := m.byKey[key]
	if s == nil || !s.Called || s.Last != last || first < s.Min || first > s.Max {
		return
	}
	m.touch(s)
	s.Last = first - s.Increment
	if overflows := s.Last < first != (s.Increment > 0); overflows || s.Last < s.Min || s.Last > s.Max {
		s.Last, s.Called = first, false
	}
}

// Drawn implements pgfunc.Sequences.
func (m *Memory) Drawn(key string) (n int64, ok bool) {
	s := m.last
	if key != "" {
		s = m.byKey[key]
	}
	if s == nil || !s.drawn {
		return 0, false
	}
	return s.number, true
}

// Find implements pgfunc.Sequences.
func (m *Memory) Find(name string, id int64) (key string, err error) {
	if name != "" {
		if s := m.byName[sqlplan.FoldName(name)]; s != nil {
			return s.Key, nil
		}
		return "", errcode.Newf(errcode.UndefinedTable, "relation \"%s\" does not exist", name)
	}
	for _, s := range m.byKey {
		if s.ID == id {
			return s.Key, nil
		}
	}
	return "", errcode.Newf(errcode.UndefinedTable, "could not open relation with OID %d", id)
}
