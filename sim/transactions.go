package sim

import (
	"encoding/binary"
	"errors"
	"math/rand/v2"
	"slices"

	"github.com/quorate/quorate/node/locks"
	"github.com/quorate/quorate/raft"
	"github.com/quorate/quorate/sqlfsm"
)

// Interactive transactions lock registers, read them, and write one when they commit. Other clients do not use these
// registers. A COMMIT checks, as the real one, that what the transaction has read is still true. Locks make sure of that,
// unless a node has lost some: because it was silent, or ended.

// firstLocked is the first register that transactions use. All before are those of the other clients.
const firstLocked = 5

// locker is a client that runs one transaction after the other, on all nodes.
type locker struct {
	world *World
	rand  *rand.Rand
}

// transaction is an open one.
type transaction struct {
	client  *locker
	node    *node
	session uint64
	locks   *locks.Transaction
	call    *locks.Call // that it waits for, or nil
	keys    []uint8     // to lock
	seen    []uint64    // the registers that it has locked and read
	written uint64      // the value that it writes
	lost    bool        // others may have its locks
}

func (w *World) startLockers(seed uint64) {
	r := rand.New(rand.NewPCG(seed, 5))
	if r.IntN(2) == 0 {
		if r.IntN(2) == 0 {
			w.startAppenders(r)
		}
		return
	}
	for range 2 + r.IntN(5) {
		c := &locker{world: w, rand: r}
		c.pauseAndGo()
	}
}

func (c *locker) pause() Time { return exponential(c.rand, c.world.plan.thinkTime) }

func (c *locker) pauseAndGo() { c.world.after(c.pause(), c.next) }

func (c *locker) next() {
	w := c.world
	if w.healing {
		return
	}
	n := w.nodes[c.rand.IntN(len(w.nodes))]
	if !n.up {
		c.pauseAndGo()
		return
	}
	keys := c.rand.Perm(maxKeys - firstLocked)[:1+c.rand.IntN(maxKeys-firstLocked)]
	value := w.history.value()
	if c.rand.IntN(4) == 0 { // a statement outside of transactions, which is refused while others have locks
		w.propose(n, op{kind: opWrite, key: uint8(firstLocked + keys[0]), value: value}, 0, c.pauseAndGo)
		return
	}
	x := &transaction{client: c, node: n, session: n.session, locks: n.commands.Begin(), written: value}
	for _, key := range keys {
		x.keys = append(x.keys, uint8(firstLocked+key))
	}
	w.transactions = append(w.transactions, x)
	w.writers[value] = x
	x.step()
}

// step asks for the next lock, or ends the transaction if it has all.
func (x *transaction) step() {
	n := x.node
	switch {
	case len(x.seen) < len(x.keys):
		wanted := []locks.Lock{{Name: lockOf(x.keys[len(x.seen)]), Mode: locks.ForUpdate}}
		x.call = x.locks.Call(wanted, locks.Wait)
		n.inbox.LockEvents = append(n.inbox.LockEvents, locks.Event{Call: x.call})
		n.wake()
	case x.client.rand.IntN(8) == 0:
		x.end() // ROLLBACK
	default:
		last := len(x.keys) - 1
		o := op{kind: opCommit, key: x.keys[0], old: x.seen[0], other: x.keys[last], seen: x.seen[last], value: x.written}
		x.node.world.tracef("%v, transaction %d commits", n, x.written)
		var call *pendingCall
		call = n.world.propose(n, o, x.locks.Number, func() {
			if call.op.to != 0 && !call.op.out.changed {
				x.checkConflict(call.op.out.value)
			}
			x.end()
		})
	}
}

func lockOf(key uint8) locks.Name { return locks.Name{Space: 100 + uint64(key), Key: 1} }

// writtenSpaces is the driver's Config.Writes.
func writtenSpaces(data []byte) []uint64 { return []uint64{lockOf(decodeOp(data).key).Space} }

// takeLocks continues the transactions whose locks were granted.
func (n *node) takeLocks() {
	for _, x := range slices.Clone(n.world.transactions) {
		if x.node != n || x.call == nil {
			continue
		}
		select {
		case out := <-x.call.Done:
			x.take(out)
		default:
		}
	}
}

func (x *transaction) take(out locks.Outcome) {
	n := x.node
	if out.Err != nil {
		if errors.Is(out.Err, locks.ErrDeadlock) {
			n.world.deadlocks++
		}
		x.end()
		return
	}
	if n.machine.index < out.Index {
		n.world.fail("%v has applied %d, and tells a transaction that it has a lock since %d", n, n.machine.index, out.Index)
	}
	x.locks.Granted(x.call, out)
	x.call = nil
	key := x.keys[len(x.seen)]
	x.seen = append(x.seen, n.machine.registers[key])
	n.world.tracef("%v, transaction %d has the lock on register %d, which is %d, since %d of term %d", n, x.written, key, n.machine.registers[key], out.Index, out.Term)
	n.later(x.client.pause(), x.step)
}

// checkConflict checks that a COMMIT was refused for a reason. value is what the transaction did not expect.
func (x *transaction) checkConflict(value uint64) {
	w := x.node.world
	if writer := w.writers[value]; !x.lost && (writer == nil || !writer.lost) {
		w.fail("%v: a transaction with a lock on register %v is refused, because somebody has written %d", x.node, x.keys, value)
	}
	w.conflicts++
}

// end ends the transaction, and its client goes on.
func (x *transaction) end() {
	n, w := x.node, x.node.world
	w.transactions = slices.DeleteFunc(w.transactions, func(open *transaction) bool { return open == x })
	if n.up && n.session == x.session {
		n.inbox.LockEvents = append(n.inbox.LockEvents, locks.Event{End: x.locks})
		n.wake()
	}
	w.ended++
	x.client.pauseAndGo()
}

// loseLocks notes that others may get the locks of a node's transactions.
func (w *World) loseLocks(id raft.NodeID) {
	w.tracef("the transactions of n%d lose their locks", uint64(id))
	for _, x := range w.transactions {
		x.lost = x.lost || x.node.id == id
	}
}

// abandonTransactions ends the transactions of a crashed node.
func (w *World) abandonTransactions(n *node) {
	w.loseLocks(n.id)
	for _, x := range slices.Clone(w.transactions) {
		if x.node == n {
			x.end()
		}
	}
}

// appendKind appends the beginning of a command: for a transaction's COMMIT, number is not 0.
func appendKind(h *sqlfsm.Header, number uint64) []byte {
	if number == 0 {
		return sqlfsm.AppendCommand(nil, h, nil)
	}
	own := *h
	own.Kind = sqlfsm.KindTransaction
	b := sqlfsm.AppendCommand(nil, &own, nil)
	return binary.AppendUvarint(b[:len(b)-1], number) // instead of the number of statements
}
