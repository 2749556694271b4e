package sqlfsm

import (
	"fmt"
	"slices"

	"github.com/quorate/quorate/internal/value"
	"github.com/quorate/quorate/sqlfsm/sequences"
	"github.com/quorate/quorate/sqlplan"
)

// An interactive transaction gets numbers of sequences by commands of KindNumbers. A statement that needs many asks for more than
// it may use. At its end it returns the rest, which succeeds if nobody has asked since. So a session that is alone gets consecutive
// numbers.

// SequenceOp is what a command of KindNumbers does to a sequence.
type SequenceOp int64

// The operations on the numbers a and b. Their values are stored in the log.
const (
	// TakeNumbers returns a rows with the next numbers, or fewer if the sequence ends.
	TakeNumbers SequenceOp = iota + 1
	// SetNumber is setval(a, b != 0).
	SetNumber
	// ReturnNumbers takes back the numbers from a to b, if b is the last that the sequence has given.
	ReturnNumbers
)

// mostAhead bounds how many numbers a statement asks for at once.
const mostAhead = 4096

// AppendSequenceOp appends an encoded command that changes the sequence with a key to dst.
func AppendSequenceOp(dst []byte, h *Header, op SequenceOp, key string, a, b int64) []byte {
	return appendNumbers(dst, h, key, value.Int(int64(op)), value.Int(a), value.Int(b))
}

func appendNumbers(dst []byte, h *Header, name string, args ...value.Value) []byte {
	own := *h
	own.Kind = KindNumbers
	return AppendCommand(dst, &own, []sqlplan.Bound{{Plan: &sqlplan.Plan{SQL: name, Columns: []sqlplan.ResultColumn{}}, Args: args}})
}

// applySequenceOp applies a command of AppendSequenceOp.
func (f *FSM) applySequenceOp(e *Entry, r *Result, s *statement) error {
	key, a, b := string(s.sql), s.args[1].Int(), s.args[2].Int()
	r.Results = make([]value.Result, 1)
	switch SequenceOp(s.args[0].Int()) {
	case TakeNumbers:
		for i := range min(a, mostAhead) {
			n, err := f.sequences.Next(key)
			if err != nil && i == 0 {
				return err
			} else if err != nil {
				break
			}
			f.answer(e, r, value.Int(n))
		}
		return nil
	case SetNumber:
		return f.sequences.Set(key, a, b != 0)
	case ReturnNumbers:
		f.sequences.Return(key, a, b)
		return nil
	}
	return fmt.Errorf("%w: an operation on a sequence", errMalformed)
}

// usedNumber is a number that a running statement has got.
type usedNumber struct {
	key    string
	number int64
	before sqlplan.SequencePosition // of a sequence that is the transaction's own
}

// BeginNumbers begins a statement that may be executed several times, and that is expected to insert so many rows. EndNumbers must
// follow. Such pairs can be nested. The result is for ReuseNumbers.
func (t *Transaction) BeginNumbers(rows int) (start int) {
	t.numbers.depth++
	t.numbers.expected = rows
	return len(t.numbers.used)
}

// ReuseNumbers makes the next execution of a statement get the numbers of the one that was undone.
func (t *Transaction) ReuseNumbers(start int) {
	s := t.numbers
	shared := make(map[string][]int64)
	for _, u := range slices.Backward(s.used[start:]) {
		if row, own := s.own[u.key]; own {
			row.SequencePosition = u.before
			t.w.sequences.Repeat([]sequences.Row{row})
			s.reached(row)
		} else if u.key != "" {
			shared[u.key] = append(shared[u.key], u.number)
		}
	}
	for key, numbers := range shared {
		slices.Reverse(numbers)
		s.ahead[key] = append(numbers, s.ahead[key]...)
	}
	s.used = s.used[:start]
}

// EndNumbers returns the numbers that the statement has not used to their sequences.
func (t *Transaction) EndNumbers() {
	s := t.numbers
	if s.depth--; s.depth > 0 {
		return
	}
	for key, left := range s.ahead {
		if len(left) > 0 {
			s.shared(t.reader.ctx, ReturnNumbers, key, left[0], left[len(left)-1]) // a failure only leaves a gap
		}
	}
	clear(s.ahead)
	s.used, s.asked = nil, nil
}
