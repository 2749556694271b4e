package sqlfsm

import (
	"context"
	"slices"
	"strings"

	"github.com/quorate/quorate/internal/value"
	"github.com/quorate/quorate/sqlfsm/sequences"
	"github.com/quorate/quorate/sqlplan"
	"github.com/quorate/quorate/sqlplan/pgfunc"
)

// SharedSequences executes a command of AppendSequenceOp for an interactive transaction, and returns the numbers in its result.
type SharedSequences func(ctx context.Context, op SequenceOp, key string, a, b int64) ([]int64, error)

// UseSequences sets from where the transaction gets numbers.
func (t *Transaction) UseSequences(s SharedSequences) { t.numbers.shared = s }

// transactionSequences implements pgfunc.Sequences for an interactive transaction. The sequences that it has created or restarted are
// its own until it commits; others belong to the cluster.
type transactionSequences struct {
	t         *Transaction
	shared    SharedSequences
	loaded    bool                     // the workspace's sequences are those of the database, with the transaction's changes
	own       map[string]sequences.Row // what its own sequences have reached, by key
	restarted map[string]bool          // the keys of those that it has created or restarted
	ahead     map[string][]int64       // numbers that are still to be used
	asked     map[string]int           // how many numbers the running statement has asked for
	drawn     map[string]int64         // the last number of each sequence
	last      string                   // the sequence that Next was called for last
	given     []string                 // the keys of the sequences that have given numbers to the running statement

	// See BeginNumbers.
	depth, expected int
	used            []usedNumber
}

var _ pgfunc.Sequences = (*transactionSequences)(nil)

func newTransactionSequences(t *Transaction) *transactionSequences {
	return &transactionSequences{t: t, own: make(map[string]sequences.Row), ahead: make(map[string][]int64), drawn: make(map[string]int64)}
}

// begin begins a statement.
func (s *transactionSequences) begin() { s.given = nil }

// isOwn reports whether the transaction has created or restarted a sequence.
func (s *transactionSequences) isOwn(key string) bool {
	_, own := s.own[key]
	return own
}

// Next implements pgfunc.Sequences.
func (s *transactionSequences) Next(key string) (n int64, err error) {
	before := s.own[key].SequencePosition
	if s.isOwn(key) {
		if n, err = s.t.w.sequences.Next(key); err != nil {
			return 0, err
		}
		s.reached(s.t.w.sequences.Row(key))
	} else {
		if len(s.ahead[key]) == 0 {
			count := min(max(1, s.expected, 4*s.asked[key]), mostAhead)
			if s.ahead[key], err = s.shared(s.t.reader.ctx, TakeNumbers, key, int64(count), 0); err != nil {
				return 0, err
			}
			if s.asked == nil {
				s.asked = make(map[string]int)
			}
			s.asked[key] += count
		}
		n, s.ahead[key] = s.ahead[key][0], s.ahead[key][1:]
	}
	s.last, s.used = key, append(s.used, usedNumber{key, n, before})
	s.draw(key, n)
	return n, nil
}

// reached notes the position of an own sequence. A temporary one keeps it after a rollback, unless the transaction has defined it.
func (s *transactionSequences) reached(row sequences.Row) {
	s.own[row.Key] = row
	if m := s.t.temporary; m != nil && m.sequences[row.Key].ID == row.ID && row.ID != 0 && !s.restarted[row.Key] {
		m.sequences[row.Key] = row
	}
}

func (s *transactionSequences) draw(key string, n int64) {
	s.drawn[key] = n
	if !slices.Contains(s.given, key) {
		s.given = append(s.given, key)
	}
}

// Set implements pgfunc.Sequences.
func (s *transactionSequences) Set(key string, n int64, called bool) error {
	if s.isOwn(key) {
		if err := s.t.w.sequences.Set(key, n, called); err != nil {
			return err
		}
		s.reached(s.t.w.sequences.Row(key))
	} else {
		delete(s.ahead, key)
		for i := range s.used {
			if s.used[i].key == key {
				s.used[i].key = "" // it cannot be used again
			}
		}
		if _, err := s.shared(s.t.reader.ctx, SetNumber, key, n, value.Bool(called).Int()); err != nil {
			return err
		}
	}
	if called {
		s.draw(key, n)
	}
	return nil
}

// Drawn implements pgfunc.Sequences.
func (s *transactionSequences) Drawn(key string) (n int64, ok bool) {
	if key == "" {
		key = s.last
	}
	n, ok = s.drawn[key]
	return n, ok
}

// Find implements pgfunc.Sequences.
func (s *transactionSequences) Find(name string, id int64) (key string, err error) {
	if err := s.load(); err != nil {
		return "", err
	}
	return s.t.w.sequences.Find(name, id)
}

// load reads the definitions.
func (s *transactionSequences) load() error {
	if s.loaded {
		return nil
	}
	s.loaded = true
	return s.t.w.loadSequences()
}

// numbers returns what the last statement has got.
func (s *transactionSequences) numbers() (list []value.SequenceNumber) {
	for _, key := range s.given {
		list = append(list, value.SequenceNumber{Key: key, Number: s.drawn[key], Last: key == s.last})
	}
	return list
}

// define notes which sequences a statement has created or restarted. again: it was executed before, and the sequences go on.
func (s *transactionSequences) define(types []sqlplan.TypeChange, again bool) error {
	for i := range types {
		if types[i].Op != sqlplan.DefineSequence {
			continue
		}
		c, err := sqlplan.ReadSequence(&types[i])
		if err != nil {
			return err
		}
		if c.Position != nil && !again {
			if s.restarted == nil {
				s.restarted = make(map[string]bool)
			}
			s.restarted[c.Key] = true
			s.own[c.Key] = sequences.Row{Sequence: c.Sequence, SequencePosition: *c.Position}
		}
	}
	return nil
}

// prune forgets own sequences whose definitions were undone.
func (s *transactionSequences) prune() {
	defined := make(map[string]bool)
	for _, l := range s.t.levels {
		for _, p := range l.parts {
			if p.statement == nil {
				continue
			}
			for i := range p.statement.Plan.Types {
				if c := &p.statement.Plan.Types[i]; c.Op == sqlplan.DefineSequence {
					defined[c.Relation] = true
				}
			}
		}
	}
	for key := range s.restarted {
		if defined[key] {
			continue
		}
		delete(s.restarted, key)
		delete(s.own, key)
		if m := s.t.temporary; m != nil && m.sequences[key].Key == key {
			s.own[key] = m.sequences[key]
		}
	}
}

// goOn makes the transaction's own sequences go on after their definitions were executed again.
func (s *transactionSequences) goOn() {
	rows := make([]sequences.Row, 0, len(s.own))
	for _, row := range s.own {
		rows = append(rows, row)
	}
	s.t.w.sequences.Repeat(rows)
}

// positions returns a statement that sets what the transaction's own sequences have reached, nil if there are none.
func (s *transactionSequences) positions() *sqlplan.Bound {
	plan := &sqlplan.Plan{Kind: sqlplan.Write, SQL: "DROP VIEW IF EXISTS " + quoteName(reservedPrefix+"comment"), Schema: true}
	for key, row := range s.own {
		if rel := s.t.shown.schema.SequenceByKey(key); rel != nil && !sqlplan.IsTemporary(rel.Name) {
			c := sqlplan.SequenceChange{Sequence: *rel.Sequence, Position: &row.SequencePosition}
			plan.Types = append(plan.Types, c.TypeChange())
		}
	}
	if plan.Types == nil {
		return nil
	}
	slices.SortFunc(plan.Types, func(a, b sqlplan.TypeChange) int { return strings.Compare(a.Relation, b.Relation) })
	return &sqlplan.Bound{Plan: plan}
}
