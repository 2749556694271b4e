package sim

import (
	"hash/maphash"
	"math/rand/v2"
	"slices"

	"github.com/quorate/quorate/sqlfsm/changes"
)

// SERIALIZABLE transactions read some lists in a snapshot, and append a unique element to some. Each list stands for a table. They
// take no locks, so only the check of the COMMIT (package changes) keeps them apart.

// listNames are the names of the tables.
var listNames = [...]string{"a", "b", "c", "d"}

// lists has the elements of each list. They are only appended to, so copies may share them.
type lists [len(listNames)][]uint64

// listSet has a bit for each list.
type listSet uint8

func (s listSet) has(i int) bool { return s>>i&1 != 0 }

// listState is the part of the state machine with the lists.
type listState struct {
	lists   lists
	hashed  uint64                 // all appends
	stored  [len(listNames)]uint64 // what the database has of changed
	changed *changes.Memory        // nil: it has to be loaded, as after a restart
}

func (s listState) copy() listState {
	for i := range s.lists {
		s.lists[i] = slices.Clip(s.lists[i])
	}
	s.changed = nil
	return s
}

// failingElements says which elements violate a constraint, so that their entries are undone: its multiples.
const failingElements = 5

// commit applies an opAppend, and reports whether it has succeeded.
func (s *listState) commit(o op, index uint64) bool {
	if s.changed == nil {
		s.changed = changes.New()
		for i, name := range listNames {
			s.changed.Load(name, s.stored[i])
		}
	}
	defer s.changed.Save(func(table string, index uint64) error {
		s.stored[slices.Index(listNames[:], table)] = index
		return nil
	})
	var read []string
	for i, name := range listNames {
		if listSet(o.other).has(i) {
			read = append(read, name)
		}
	}
	if s.changed.Begin(); s.changed.Since(o.old, read) {
		return false
	}
	next := s.lists
	for i, name := range listNames {
		if listSet(o.key).has(i) {
			s.changed.Note(name, index)
			next[i] = append(next[i], o.value)
		}
	}
	if o.value%failingElements == 0 {
		s.changed.Undo()
		return false
	}
	s.lists, s.hashed = next, maphash.Comparable(hashSeed, [...]uint64{s.hashed, o.value})
	return true
}

// listTransaction is what a client has seen of a transaction.
type listTransaction struct {
	read, appended listSet
	seen           lists
	element        uint64
	snapshot       *operation
	commit         *operation // nil: it was not sent
}

// appender is a client that runs one such transaction after the other, on all nodes.
type appender struct{ locker }

func (w *World) startAppenders(r *rand.Rand) {
	for range 2 + r.IntN(3) {
		(&appender{locker{world: w, rand: r}}).pauseAndGo()
	}
}

func (c *appender) pauseAndGo() { c.world.after(c.pause(), c.next) }

// some returns up to two lists.
func (c *appender) some() (s listSet) {
	for range c.rand.IntN(3) {
		s |= 1 << c.rand.IntN(len(listNames))
	}
	return s
}

func (c *appender) next() {
	w := c.world
	if w.healing {
		return
	}
	n := w.nodes[c.rand.IntN(len(w.nodes))]
	if !n.up {
		c.pauseAndGo()
		return
	}
	r := w.probe(n)
	r.done = func() {
		if r.op.to == 0 { // the node has crashed
			c.pauseAndGo()
			return
		}
		x := &listTransaction{read: c.some(), appended: c.some(), seen: n.machine.lists, element: w.history.value(), snapshot: r.op}
		w.history.lists = append(w.history.lists, x)
		o := op{kind: opAppend, key: uint8(x.appended), other: uint8(x.read), old: uint64(n.machine.index), value: x.element}
		session := n.session
		w.after(c.pause(), func() {
			if x.appended == 0 || !n.up || n.session != session || w.healing {
				c.pauseAndGo()
				return
			}
			w.tracef("%v, transaction %d has read lists %04b at %d, and appends to %04b", n, x.element, x.read, o.old, x.appended)
			x.commit = w.propose(n, o, n.commands.Begin().Number, c.pauseAndGo).op
		})
	}
}
