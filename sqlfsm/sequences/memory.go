// Package sequences keeps the sequences of the database in memory: their definitions, and the numbers that they have
// reached.
//
// What it holds follows from the applied entries alone: it is equal on every node at the same index, however the entries were
// batched. The rows are written once a batch, to the table _quorate_sequences, and read again when a batch is undone.
//
// As in PostgreSQL, numbers that a failed command has got stay used, but its definitions are undone. After a command has changed a
// sequence's definition, the numbers that it gets from the sequence are undone too.
package sequences

import (
	"encoding/binary"
	"slices"

	"github.com/quorate/quorate/internal/value"
	"github.com/quorate/quorate/sqlplan"
)

// Row is the stored form of a sequence.
type Row struct {
	sqlplan.Sequence
	ID int64 // pg_class.oid
	sqlplan.SequencePosition
	Gone bool // it was dropped: delete its row
}

// sequence is a sequence with what the running command has got from it.
type sequence struct {
	Row
	touched bool
	before  sqlplan.SequencePosition // at the first touch
	drawn   bool                     // it has got numbers, of which number is the last
	number  int64
}

// Memory has all sequences. The zero Memory is empty.
type Memory struct {
	byKey  map[string]*sequence
	byName map[string]*sequence // by folded name
	// changed are the keys of sequences that have changed since the rows were written.
	changed map[string]bool
	// stale are the names of sequences that were defined or dropped since Definitions was called; allStale: all may have been.
	stale    map[string]bool
	allStale bool

	// Of the running command:
	touched []string  // the keys of the sequences that it has changed
	undo    []defined // what it has defined
	last    *sequence // the one that Next was called for last
	renamed []Renaming
}

// Renaming is a new name of a sequence; To is "" if it was dropped.
type Renaming struct{ From, To string }

// defined is the state of a sequence before the running command has defined it; nil: it did not exist.
type defined struct {
	key    string
	before *sequence
}

// Load replaces the content by rows that Changes wrote.
func (m *Memory) Load(rows []Row) {
	*m = Memory{byKey: make(map[string]*sequence, len(rows)), byName: make(map[string]*sequence, len(rows)), changed: make(map[string]bool),
		stale: make(map[string]bool), allStale: true}
	for _, r := range rows {
		m.put(r.Key, &sequence{Row: r})
	}
}

// put makes s, which may be nil, the sequence with the key.
func (m *Memory) put(key string, s *sequence) {
	if old := m.byKey[key]; old != nil {
		name := sqlplan.FoldName(old.Name)
		if m.byName[name] == old {
			delete(m.byName, name)
		}
		m.stale[name] = true
	}
	if s == nil {
		delete(m.byKey, key)
		return
	}
	name := sqlplan.FoldName(s.Name)
	m.byKey[key], m.byName[name], m.stale[name] = s, s, true
}

// Begin begins a command.
func (m *Memory) Begin() {
	for _, key := range m.touched {
		if s := m.byKey[key]; s != nil {
			s.touched, s.drawn = false, false
		}
	}
	m.touched, m.undo, m.last, m.renamed = m.touched[:0], m.undo[:0], nil, nil
}

// Fail undoes the definitions of the running command.
func (m *Memory) Fail() {
	for _, d := range slices.Backward(m.undo) {
		m.put(d.key, d.before)
	}
	m.undo = m.undo[:0]
}

// Rewind takes back the numbers that the running command has got, after Fail.
func (m *Memory) Rewind() {
	for _, key := range m.touched {
		if s := m.byKey[key]; s != nil && s.touched {
			s.SequencePosition, s.drawn = s.before, false
		}
	}
}

// touch is called before a sequence's position changes.
func (m *Memory) touch(s *sequence) {
	m.changed[s.Key] = true
	if !s.touched {
		s.touched, s.before = true, s.SequencePosition
		m.note(s.Key)
	}
}

func (m *Memory) note(key string) {
	m.touched = append(m.touched, key)
	m.changed[key] = true
}

// Touched returns the sequences that the running command has changed.
func (m *Memory) Touched() (rows []Row) {
	for _, key := range m.touched {
		rows = append(rows, m.Row(key))
	}
	return rows
}

// Row returns a sequence as it is stored.
func (m *Memory) Row(key string) Row {
	if s := m.byKey[key]; s != nil {
		return s.Row
	}
	return Row{Sequence: sqlplan.Sequence{Key: key}, Gone: true}
}

// Repeat makes the running command use the numbers that Touched returned after it had failed.
func (m *Memory) Repeat(rows []Row) {
	for _, r := range rows {
		if s := m.byKey[r.Key]; s != nil {
			m.touch(s)
			s.SequencePosition = r.SequencePosition
		}
	}
}

// AppendTouched appends what the running command has changed to dst, for the effects digest.
func (m *Memory) AppendTouched(dst []byte) []byte {
	for _, key := range m.touched {
		r := m.Row(key)
		dst = append(append(dst, key...), 0)
		dst = binary.BigEndian.AppendUint64(dst, uint64(r.ID))
		dst = binary.BigEndian.AppendUint64(dst, uint64(r.Last))
		if dst = append(dst, 0); r.Called {
			dst[len(dst)-1] = 1
		}
	}
	return dst
}

// Numbers returns the last number that the running command has got from each sequence, for its client's session.
func (m *Memory) Numbers() (list []value.SequenceNumber) {
	for _, key := range m.touched {
		if s := m.byKey[key]; s != nil && s.drawn {
			list = append(list, value.SequenceNumber{Key: key, Number: s.number, Last: s == m.last})
		}
	}
	return list
}

// Changes calls write for each row that has changed since the last call.
func (m *Memory) Changes(write func(Row) error) error {
	if len(m.changed) == 0 {
		return nil
	}
	for key := range m.changed {
		if err := write(m.Row(key)); err != nil {
			return err
		}
	}
	clear(m.changed)
	return nil
}

// Named reports whether there is a sequence with a folded name.
func (m *Memory) Named(name string) bool { return m.byName[name] != nil }

// Definitions brings a schema up to date, which had all definitions at the last call.
func (m *Memory) Definitions(schema *sqlplan.Schema) {
	if m.allStale {
		for name, rel := range schema.Relations {
			if rel.Kind == sqlplan.SequenceRelation {
				m.stale[name] = true
			}
		}
	}
	for name := range m.stale {
		if rel := schema.Relations[name]; rel != nil && rel.Kind == sqlplan.SequenceRelation {
			schema.Remove(name)
		}
		if s := m.byName[name]; s != nil {
			definition := s.Sequence
			schema.Add(definition.Relation(uint32(s.ID)))
		}
	}
	m.allStale = false
	clear(m.stale)
}
