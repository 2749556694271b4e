package sim

import (
	"errors"

	"github.com/quorate/quorate/node/driver"
	"github.com/quorate/quorate/raft"
	"github.com/quorate/quorate/sqlfsm"
)

// client executes one operation after the other, mostly on one node.
type client struct {
	world *World
	id    int
	home  int // the node to which it is connected
	busy  bool
}

// pendingCall is a write that waits for its outcome.
type pendingCall struct {
	op      *operation
	pending *driver.Pending
	settled bool
	// done is called when the client goes on, whatever has happened.
	done func()
}

// pendingRead is a read that waits for its read index.
type pendingRead struct {
	op       *operation
	done     func() // is called when it is over
	question driver.Question
	floor    raft.Index // the index that it must see
	over     bool
}

func (w *World) startClients() {
	for i := range w.plan.clients {
		c := &client{world: w, id: i, home: w.rand.IntN(len(w.nodes))}
		w.clients = append(w.clients, c)
		c.pauseAndGo()
	}
}

// pauseAndGo schedules the client's next operation.
func (c *client) pauseAndGo() {
	c.busy = false
	c.world.after(exponential(c.world.rand, c.world.plan.thinkTime), c.next)
}

func (c *client) next() {
	w := c.world
	if w.healing {
		return
	}
	if w.rand.IntN(40) == 0 {
		c.home = w.rand.IntN(len(w.nodes))
	}
	n := w.nodes[c.home]
	if !n.up {
		if w.rand.IntN(3) == 0 {
			c.home = w.rand.IntN(len(w.nodes))
		}
		c.pauseAndGo()
		return
	}
	c.busy = true
	key := uint8(w.rand.IntN(w.plan.keys))
	if w.rand.IntN(100) < w.plan.readPercent {
		w.read(n, c, key)
		return
	}
	o := op{kind: opWrite, key: key, value: w.history.value()}
	switch w.rand.IntN(4) {
	case 0:
		o.kind, o.old = opSwap, n.machine.registers[key] // as a client that has just read it
	case 1:
		o.kind = opInsert
	}
	w.write(n, c, o)
}

// done ends a client's operation.
func (c *client) done() {
	if c != nil {
		c.pauseAndGo()
	}
}

// write starts a command on a running node.
func (w *World) write(n *node, c *client, o op) *pendingCall {
	call := w.propose(n, o, 0, c.done)
	if c != nil && w.plan.faults&GiveUps != 0 {
		session := n.session
		w.after(w.plan.clientTimeout, func() {
			if n.up && n.session == session && !call.settled {
				w.count(GiveUps)
				n.giveUp(call)
			}
		})
	}
	return call
}

// propose starts a command on a running node. transaction is the number of the one that it commits, or 0.
func (w *World) propose(n *node, o op, transaction uint64, done func()) *pendingCall {
	call := &pendingCall{op: w.history.begin(o), pending: n.commands.Reserve(), done: done}
	h := sqlfsm.Header{
		Node: uint64(n.id), Session: n.session, Seq: call.pending.Seq, LowWater: call.pending.LowWater, Time: n.clock(),
	}
	n.commands.Charge(call.pending, encodeCommand(&h, o, transaction), 1<<30)
	call.op.command = nameOf(&h)
	n.open[h.Seq] = call
	n.calls = append(n.calls, call)
	n.inbox.Commands = append(n.inbox.Commands, call.pending)
	n.wake()
	return call
}

// giveUp makes a client stop waiting for its command.
func (n *node) giveUp(call *pendingCall) {
	mayBeApplied, settled := n.commands.Abandon(call.pending)
	if settled { // the outcome has just arrived
		n.takeOutcomes()
		return
	}
	if !mayBeApplied {
		n.world.oracle.notApplied[call.op.command] = true
	}
	n.forget(call)
	call.done()
}

// commandRefused is called when a command of this session was refused. That may happen only if the node was removed.
func (n *node) commandRefused(seq uint64) {
	call := n.open[seq]
	if call == nil {
		n.world.fail("%v refuses command %d, which nobody waits for", n, seq)
	}
	<-call.pending.Done
	o := &n.world.oracle
	o.must(o.removed[n.id], "command %v of a session of %v, which was not removed, is refused", call.op.command, n)
	o.must(o.commands[call.op.command] == 0, "command %v is refused, and was applied at %d", call.op.command, o.commands[call.op.command])
	o.notApplied[call.op.command] = true
	n.forget(call)
	call.done()
}

// commandApplied is called when a command of this session was applied at index.
func (n *node) commandApplied(seq uint64, index raft.Index, out outcome) {
	call := n.open[seq]
	if call == nil {
		n.world.fail("%v settles command %d, which nobody waits for", n, seq)
	}
	<-call.pending.Done
	o := &n.world.oracle
	o.confirmed = append(o.confirmed, confirmation{call.op.command, index})
	o.acknowledged = max(o.acknowledged, index)
	n.world.history.end(call.op, out)
	n.forget(call)
	call.done()
}

// takeOutcomes handles commands that the driver has settled although they were not applied here.
func (n *node) takeOutcomes() {
	for i := 0; i < len(n.calls); i++ {
		call := n.calls[i]
		select {
		case out := <-call.pending.Done:
			if errors.Is(out.Err, driver.ErrFull) || errors.Is(out.Err, driver.ErrLocked) {
				n.world.oracle.notApplied[call.op.command] = true
			} else {
				n.world.fail("%v tells a client %v", n, out.Err)
			}
			n.forget(call)
			call.done()
			i--
		default:
		}
	}
}

func (n *node) forget(call *pendingCall) {
	call.settled = true
	delete(n.open, call.pending.Seq)
	for i, c := range n.calls {
		if c == call {
			n.calls = append(n.calls[:i], n.calls[i+1:]...)
			return
		}
	}
}

// read starts a linearizable read on a running node.
func (w *World) read(n *node, c *client, key uint8) *pendingRead {
	r := &pendingRead{op: w.history.begin(op{kind: opRead, key: key}), done: c.done, floor: w.oracle.acknowledged}
	r.question = n.reads.Ask()
	n.readers = append(n.readers, r)
	return r
}

// probe starts a read that belongs to no client.
func (w *World) probe(n *node) *pendingRead { return w.read(n, nil, 0) }

// answerReads answers the reads whose read index is known and applied.
func (n *node) answerReads() {
	keep := n.readers[:0]
	var answered []*pendingRead
	for _, r := range n.readers {
		index, ok := r.question.Answer()
		if ok && index < r.floor {
			n.world.fail("stale read: %v may read at %d, but %d was acknowledged before it was asked", n, index, r.floor)
		}
		if ok && index <= n.machine.index {
			answered = append(answered, r)
		} else {
			keep = append(keep, r)
		}
	}
	clear(n.readers[len(keep):])
	n.readers = keep
	for _, r := range answered {
		n.world.oracle.acknowledged = max(n.world.oracle.acknowledged, n.machine.index)
		n.world.history.end(r.op, outcome{value: n.machine.registers[r.op.op.key]})
		r.over = true
		r.done()
	}
}

// abandonCalls ends all calls of a crashed node without an outcome.
func (w *World) abandonCalls(n *node) {
	for _, call := range n.calls {
		call.settled = true
		call.done()
	}
	for _, r := range n.readers {
		r.over = true
		r.done()
	}
	n.open, n.calls, n.readers = nil, nil, nil
	w.abandonTransactions(n)
}
