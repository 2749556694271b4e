package node

import (
	"errors"

	"github.com/quorate/quorate/internal/value"
	"github.com/quorate/quorate/node/locks"
	"github.com/quorate/quorate/pgwire"
	"github.com/quorate/quorate/sqlfsm"
	"github.com/quorate/quorate/sqlplan"
)

// DDL in a transaction locks the names that it defines and uses (sqlplan.Footprint). When others have committed DDL, the transaction
// executes its own again on their schema, if it would be planned in the same way there. The log accepts DDL only for the newest
// schema, so one such transaction commits at a time.

// The keys of locks in sqlfsm.SchemaSpace.
const (
	anyKey      = iota + 1 // of all transactions that have locks, so that the leader refuses DDL outside of transactions
	schemaKey              // shared by transactions with DDL, unless one conflicts with all others
	numberedKey            // sqlplan.Footprint.Numbered
	commitKey
)

func schemaLock(key uint64, mode locks.Mode) locks.Lock {
	return locks.Lock{Name: locks.Name{Space: sqlfsm.SchemaSpace, Key: key}, Mode: mode}
}

// anyLock conflicts with nothing.
var anyLock = schemaLock(anyKey, locks.AccessShare)

func tableLock(name string, mode locks.Mode) locks.Lock {
	return locks.Lock{Name: locks.Name{Space: sqlfsm.Space(name)}, Mode: mode}
}

// define executes DDL.
func (t *transaction) define(b sqlplan.Bound) (value.Result, error) {
	if err := t.lockDefinition(b.Plan); err != nil {
		return value.Result{}, err
	}
	t.Defining(b.Plan)
	var results []value.Result
	for _, part := range b.Parts() {
		planned := *part.Plan
		part.Plan = &planned
		for {
			planned.SchemaVersion = t.Schema().Version
			result, err := t.executePart(part)
			if err == nil {
				results = append(results, result)
				break
			}
			// After the first part, moving to the new schema has shown that the plan is still valid.
			if !errors.Is(err, pgwire.ErrSchemaChanged) || results == nil || planned.SchemaVersion == t.Schema().Version {
				return value.Result{}, err
			}
		}
	}
	return sqlplan.JoinResults([]sqlplan.Bound{b}, results)[0], nil
}

// lockDefinition gets the locks of DDL. It returns pgwire.ErrSchemaChanged if the plan is not valid after that.
func (t *transaction) lockDefinition(plan *sqlplan.Plan) error {
	if f := t.Schema().Footprint(plan); f != nil {
		list := []locks.Lock{anyLock, schemaLock(schemaKey, locks.Share)}
		if f.All || t.snapshot { // a snapshot cannot move to another schema
			list[1].Mode = locks.Exclusive
		}
		if f.Numbered {
			list = append(list, schemaLock(numberedKey, locks.Exclusive))
		}
		for _, name := range f.Changed {
			list = append(list, tableLock(name, locks.AccessExclusive))
		}
		for _, name := range f.Used {
			list = append(list, tableLock(name, locks.AccessShare))
		}
		grant, err := t.ask(list, locks.Wait)
		if err == nil && !t.snapshot && uint64(grant.Index) > t.Index() {
			err = t.Transaction.Refresh()
		}
		if err != nil {
			return err
		}
		t.defines = true
	}
	if plan.SchemaVersion != t.Schema().Version && !plan.ValidFor(t.Schema()) {
		return pgwire.ErrSchemaChanged
	}
	return nil
}

// lockSchema moves a transaction with DDL to the newest schema, which then stays until the transaction ends.
func (t *transaction) lockSchema() error {
	if !t.defines || t.snapshot {
		return nil
	}
	if _, err := t.node.lock(t.ctx, t.locks, []locks.Lock{schemaLock(commitKey, locks.Exclusive)}, locks.Wait); err != nil {
		return err
	}
	if t.Base() == t.node.Schema().Version {
		return nil
	}
	return t.Transaction.Refresh()
}
