package sim

import (
	"encoding/binary"
	"fmt"
	"hash/maphash"

	"github.com/quorate/quorate/raft"
	"github.com/quorate/quorate/sqlfsm"
	"github.com/quorate/quorate/sqlfsm/sessions"
)

// opKind is a kind of operation.
type opKind uint8

const (
	opRead  opKind = iota // reads the register
	opWrite               // writes the register
	opSwap                // writes the register if its value is old (compare and set)
	opInsert
	opCommit // opSwap that also needs the register other to have the value seen
	opAppend // appends value to the lists in key, if those in other are unchanged since the index old (lists.go)
)

// op is an operation on a key, which names a register and a set. Written values are unique, so that a value
// identifies its write.
type op struct {
	kind       opKind
	key        uint8
	old, value uint64
	other      uint8
	seen       uint64
}

// outcome is the register's value before the operation, and whether the operation changed anything. Of an opCommit that has
// changed nothing it is the value that was not expected.
type outcome struct {
	value   uint64
	changed bool
}

// opBytes is the length of an encoded operation. It is the end of a command.
const opBytes = 3 + 3*8

func encodeCommand(h *sqlfsm.Header, o op, transaction uint64) []byte {
	b := append(appendKind(h, transaction), byte(o.kind), o.key, o.other)
	b = binary.BigEndian.AppendUint64(b, o.old)
	b = binary.BigEndian.AppendUint64(b, o.value)
	return binary.BigEndian.AppendUint64(b, o.seen)
}

func decodeOp(data []byte) op {
	b := data[len(data)-opBytes:]
	return op{
		kind: opKind(b[0]), key: b[1], other: b[2],
		old: binary.BigEndian.Uint64(b[3:]), value: binary.BigEndian.Uint64(b[11:]), seen: binary.BigEndian.Uint64(b[19:]),
	}
}

func headerOf(e *raft.Entry) sqlfsm.Header {
	h, err := sqlfsm.DecodeHeader(e.Data)
	if err != nil {
		panic(err) // we have encoded it
	}
	return h
}

func nameOf(h *sqlfsm.Header) sessions.Name {
	return sessions.Name{Node: h.Node, Session: h.Session, Seq: h.Seq}
}

func memberIDs(data []byte) []uint64 {
	c, err := raft.DecodeConfiguration(data)
	if err != nil {
		panic(err) // the core has decoded it
	}
	var ids []uint64
	for _, m := range c.Members {
		ids = append(ids, uint64(m.ID))
	}
	return ids
}

// registrationSeen returns the last field of a registration.
func registrationSeen(data []byte) uint64 { return binary.BigEndian.Uint64(data[len(data)-8:]) }

// encode returns an outcome as sessions stores it.
func (o outcome) encode() sessions.Outcome {
	b := binary.BigEndian.AppendUint64([]byte{'n'}, o.value)
	if o.changed {
		b[0] = 'y'
	}
	return sessions.Outcome(b)
}

func decodeOutcome(o sessions.Outcome) outcome {
	return outcome{value: binary.BigEndian.Uint64([]byte(o[1:])), changed: o[0] == 'y'}
}

// maxKeys is the maximum number of keys in a run.
const maxKeys = 8

// machineState is the result of all entries up to index.
type machineState struct {
	index     raft.Index
	term      raft.Term
	registers [maxKeys]uint64
	inserted  [maxKeys]uint64 // number of elements in the set
	sets      [maxKeys]uint64 // hash of the elements, in the order of insertion
	sessions  sessions.Memory // the product's own code
	listState
}

// applied is the result of an entry.
type applied struct {
	header  sqlfsm.Header
	verdict sessions.Verdict // of a command
	late    bool             // a registration was refused
	outcome
}

// refused reports whether a command was neither applied now nor before.
func (a *applied) refused() bool { return a.verdict > sessions.Seen }

// apply applies the next entry.
func (s *machineState) apply(e *raft.Entry) (a applied) {
	if e.Index != s.index+1 {
		panic(violation(fmt.Sprintf("entry %d is applied after entry %d", e.Index, s.index)))
	}
	s.index, s.term = e.Index, e.Term
	switch e.Type {
	case raft.EntryConfiguration:
		s.sessions.Retain(memberIDs(e.Data), uint64(e.Index))
		return a
	case raft.EntryNormal:
	default:
		return a
	}
	a.header = headerOf(e)
	name := nameOf(&a.header)
	if a.header.Kind == sqlfsm.KindRegister {
		a.late = s.sessions.Register(name.Node, name.Session, registrationSeen(e.Data), uint64(e.Index)) != nil
		return a
	}
	var known sessions.Outcome
	a.verdict, known = s.sessions.Lookup(name, a.header.LowWater)
	switch a.verdict {
	case sessions.Fresh:
		a.outcome = s.execute(decodeOp(e.Data))
		s.sessions.Remember(name, a.outcome.encode())
	case sessions.Seen:
		a.outcome = decodeOutcome(known)
	}
	return a
}

// recall returns the outcome of a command, or whether a registration is valid.
func (s *machineState) recall(data []byte) (a applied, ok bool) {
	var err error
	if a.header, err = sqlfsm.DecodeHeader(data); err != nil {
		panic(err) // we have encoded it
	}
	name := nameOf(&a.header)
	if a.header.Kind == sqlfsm.KindRegister {
		a.late = !s.sessions.Registered(name.Node, name.Session)
		return a, true
	}
	known := s.sessions.Recall(name)
	if known == "" {
		return a, false
	}
	a.outcome = decodeOutcome(known)
	return a, true
}

// execute executes a new command.
func (s *machineState) execute(o op) outcome {
	if o.kind == opAppend {
		return outcome{changed: s.commit(o, uint64(s.index))}
	}
	before := outcome{value: s.registers[o.key], changed: true}
	switch o.kind {
	case opWrite:
		s.registers[o.key] = o.value
	case opSwap:
		if before.value != o.old {
			before.changed = false
			break
		}
		s.registers[o.key] = o.value
	case opCommit:
		if before.value == o.old && s.registers[o.other] != o.seen {
			before.value = s.registers[o.other]
		}
		if before.value != o.old {
			before.changed = false
			break
		}
		s.registers[o.key] = o.value
	case opInsert:
		s.inserted[o.key]++
		s.sets[o.key] = maphash.Comparable(hashSeed, [...]uint64{s.sets[o.key], o.value})
	}
	return before
}

// hashSeed is the seed of all hashes: they are compared only within a run.
var hashSeed = maphash.MakeSeed()

// hash is never 0.
func (s *machineState) hash() uint64 {
	h := maphash.Comparable(hashSeed, [...][maxKeys]uint64{{uint64(s.term), s.hashed}, s.registers, s.inserted, s.sets})
	s.sessions.Rows(func(r sessions.Row) {
		h = maphash.Comparable(hashSeed, [...]uint64{h, r.Node, r.Session, r.Registered, r.Low, maphash.Bytes(hashSeed, r.Window)})
	})
	return h | 1
}

// copy returns a deep copy. The sessions are copied through their rows, as on disk and in snapshots.
func (s *machineState) copy() machineState {
	c := *s
	c.sessions, c.listState = sessions.Memory{}, s.listState.copy()
	s.sessions.Rows(func(r sessions.Row) {
		if err := c.sessions.Load(r); err != nil {
			panic(violation(err.Error()))
		}
	})
	return c
}

// machine is a node's state machine. As in the real one, only a checkpoint makes changes durable, and they become
// durable in order: after a crash it is at any index since the last checkpoint.
type machine struct {
	machineState
	durable machineState
	since   []raft.Entry // applied since durable
}

func (m *machine) apply(e *raft.Entry) applied {
	out := m.machineState.apply(e)
	m.since = append(m.since, *e)
	return out
}

func (m *machine) checkpoint() {
	m.durable = m.machineState.copy()
	m.since = m.since[:0:0]
}

// crash loses the newest changes. rand returns a number in [0, n).
func (m *machine) crash(rand func(n int) int) {
	keep := m.since[:rand(len(m.since)+1)]
	m.machineState = m.durable.copy()
	for i := range keep {
		m.machineState.apply(&keep[i])
	}
	m.checkpoint()
}

// chain returns the hash of an entry and all entries before it.
func chain(before uint64, e *raft.Entry) uint64 {
	return maphash.Comparable(hashSeed, [...]uint64{before, uint64(e.Index), uint64(e.Term), uint64(e.Type), maphash.Bytes(hashSeed, e.Data)})
}
