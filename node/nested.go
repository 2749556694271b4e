package node

import (
	"github.com/quorate/quorate/internal/errcode"
	"github.com/quorate/quorate/internal/value"
	"github.com/quorate/quorate/sqlfsm"
	"github.com/quorate/quorate/sqlplan"
)

// executeNested executes a statement of procedural code that another statement has called. The outermost statement asks for the
// locks of the changed rows, and is repeated as a whole if they have changed. Only a locking query asks at once.
func (t *transaction) executeNested(b sqlplan.Bound) (value.Result, error) {
	x := b.Plan.Locking
	if x == nil {
		return t.Transaction.Execute(b)
	}
	return t.SelectLocking(b, x, func(wanted []sqlfsm.RowLock) ([]bool, error) {
		grant, err := t.lock(wanted, policies[x.Wait])
		t.outdated = t.outdated || !t.snapshot && uint64(grant.Index) > t.Index()
		return grant.Granted, err
	})
}

// repeatOutdated prepares another attempt of a statement whose procedural code has got a lock, and would have moved to a newer
// state then. failed: the statement is undone already.
func (t *transaction) repeatOutdated(failed bool) error {
	if t.outdated = false; !failed {
		t.Undo()
	}
	return t.Refresh()
}

func errNestedDDL() error {
	return errcode.Newf(errcode.FeatureNotSupported, "a function cannot change the schema if it is called for the rows of a statement").
		WithHint("Call it by itself, as in SELECT f(1), or with PERFORM in a FOR loop.")
}
