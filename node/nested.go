package node

import (
	"crypto/rand"

	"github.com/quorate/quorate/internal/errcode"
	"github.com/quorate/quorate/internal/value"
	"github.com/quorate/quorate/node/locks"
	"github.com/quorate/quorate/sqlfsm"
	"github.com/quorate/quorate/sqlplan"
)

// nestedCode is what the procedural code inside the running statement has done.
type nestedCode struct {
	outdated bool      // see repeatOutdated
	reads    bool      // it has read a table
	reread   bool      // see readTooEarly
	seed     *[32]byte // of repeated attempts
}

// noteGrant notes that nested code has got a lock.
func (t *transaction) noteGrant(grant locks.Grant) {
	if t.Nested() && !t.snapshot && uint64(grant.Index) > t.Index() {
		t.code.outdated = true
	}
}

// readTooEarly reports whether a statement whose locks need a newer state must be repeated even if its rows are unchanged.
// PostgreSQL locks a row before the code goes on, so the code sees all that the last holder has committed. That is reported once,
// because each attempt may insert other keys, and need new locks for them.
func (t *transaction) readTooEarly() bool {
	early := t.code.reads && !t.code.reread && t.MetExistingRows()
	t.code.reread = t.code.reread || early
	return early
}

// executeNested executes a statement of procedural code that another statement has called. The outermost statement asks for the
// locks of the changed rows, and is repeated as a whole if they have changed. Only a locking query asks at once.
func (t *transaction) executeNested(b sqlplan.Bound) (value.Result, error) {
	x := b.Plan.Locking
	if x == nil {
		return t.Transaction.Execute(b)
	}
	return t.SelectLocking(b, x, func(wanted []sqlfsm.RowLock) ([]bool, error) {
		grant, err := t.lock(wanted, policies[x.Wait])
		t.noteGrant(grant)
		return grant.Granted, err
	})
}

// repeatOutdated prepares another attempt of a statement whose procedural code has got a lock, and would have moved to a newer
// state then. failed: the statement is undone already.
func (t *transaction) repeatOutdated(failed bool) error {
	if !failed {
		t.Undo()
	}
	// With new random values, each attempt could ask for another lock.
	if t.code.seed == nil {
		t.code.seed = new([32]byte)
		rand.Read(t.code.seed[:])
	}
	t.Seed(*t.code.seed)
	return t.Refresh()
}

func errNestedDDL() error {
	return errcode.Newf(errcode.FeatureNotSupported, "a function cannot change the schema if it is called for the rows of a statement").
		WithHint("Call it by itself, as in SELECT f(1), or with PERFORM in a FOR loop.")
}
