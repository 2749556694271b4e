package sim

import (
	"fmt"

	"github.com/anishathalye/porcupine"
)

// history is what the clients did and saw. Its clock counts the starts and ends of operations, so no two are at the
// same time.
type history struct {
	operations []*operation
	lists      []*listTransaction
	clock      int64
	values     uint64
}

// operation is an operation of a client.
type operation struct {
	op       op
	command  command // of a write
	from, to int64   // to == 0: no answer
	out      outcome
}

func (h *history) stamp() int64 {
	h.clock++
	return h.clock
}

// value returns a new value.
func (h *history) value() uint64 {
	h.values++
	return h.values
}

func (h *history) begin(o op) *operation {
	x := &operation{op: o, from: h.stamp()}
	h.operations = append(h.operations, x)
	return x
}

func (h *history) end(x *operation, out outcome) { x.to, x.out = h.stamp(), out }

// register is the model of one register. It begins with 0.
var register = porcupine.Model{
	Init: func() any { return uint64(0) },
	Step: func(state, input, output any) (bool, any) {
		value, o, out := state.(uint64), input.(op), output.(outcome)
		switch o.kind {
		case opRead:
			return out.value == value, state
		case opWrite:
			return out.value == value, o.value
		case opCommit:
			if !out.changed {
				return true, state
			}
		}
		if value != o.old {
			return !out.changed && out.value == value, state
		}
		return out.changed && out.value == value, o.value
	},
	Equal: func(a, b any) bool { return a.(uint64) == b.(uint64) },
	DescribeOperation: func(input, output any) string {
		o, out := input.(op), output.(outcome)
		switch o.kind {
		case opRead:
			return fmt.Sprintf("read %d", out.value)
		case opWrite:
			return fmt.Sprintf("write %d over %d", o.value, out.value)
		}
		return fmt.Sprintf("swap %d by %d at %d", o.old, o.value, out.value)
	},
}

// checkHistory checks that the clients' history is linearizable. A write is taken to happen when the first node
// applies it. That must be between its start and its answer. A read may happen at any time between its start and its
// end. So the checker is fast: it need not try other orders. And it checks more than clients could see: a read that
// begins after a write was applied must see it, even if the write's client has no answer yet.
//
// For writes without an answer, the committed entries say whether they were executed, and with which outcome.
func (w *World) checkHistory() {
	byKey := make([][]porcupine.Operation, maxKeys)
	for _, x := range w.history.operations {
		o := porcupine.Operation{Input: x.op, Output: x.out, Call: x.from, Return: x.to}
		switch {
		case x.op.kind == opRead && x.to == 0:
			continue
		case x.op.kind != opRead:
			index := w.oracle.commands[x.command]
			if index == 0 {
				continue // final has already checked the confirmed ones
			}
			c := &w.oracle.committed[index-1]
			if c.stamp < x.from || x.to != 0 && (c.stamp > x.to || c.outcome != x.out) {
				w.fail("command %v was applied at %d with outcome %v, but its client saw it between %d and %d with outcome %v", x.command, c.stamp, c.outcome, x.from, x.to, x.out)
			}
			o.Output, o.Call, o.Return = c.outcome, c.stamp, c.stamp
		}
		if x.op.kind != opInsert && x.op.kind != opAppend {
			byKey[x.op.key] = append(byKey[x.op.key], o)
		}
	}
	for key, operations := range byKey {
		if !porcupine.CheckOperations(register, operations) {
			w.fail("the history of register %d, %d operations, is not linearizable", key, len(operations))
		}
	}
}
