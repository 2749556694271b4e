package node

import (
	"errors"

	"github.com/quorate/quorate/internal/errcode"
	"github.com/quorate/quorate/pgwire"
	"github.com/quorate/quorate/sqlfsm"
	"github.com/quorate/quorate/sqlplan"
)

// Commit implements pgwire.Transaction.
func (t *transaction) Commit() error {
	defer t.Close()
	if t.Changed() || t.Changes() > 0 {
		if err := t.CheckDeferred(); err != nil {
			return err
		}
	}
	if err := t.dropOnCommit(); err != nil {
		return err
	}
	other, err := t.SaveTemporary()
	if err != nil {
		return err
	}
	if err = t.propose(); err == nil {
		t.temporary, other = other, t.temporary
	}
	if t.temporary == nil && other != nil {
		t.Transaction.Close()
		other.Close()
	}
	return err
}

// dropOnCommit drops the temporary tables with ON COMMIT DROP.
func (t *transaction) dropOnCommit() error {
	tables := t.OnCommit(sqlplan.DropTable)
	if tables == nil {
		return nil
	}
	plan, err := t.Schema().PlanDropTables(tables)
	if err == nil {
		_, err = t.Execute(sqlplan.Bound{Plan: plan})
	}
	return err
}

// propose commits what the transaction has changed in the database.
func (t *transaction) propose() error {
	if !t.Changed() {
		return nil
	}
	out := t.node.propose(t.ctx, func(h *sqlfsm.Header) []byte {
		data := t.AppendTransaction(nil, h, t.id())
		t.Transaction.Close() // the copy need not wait for the log
		return data
	})
	var e *errcode.Error
	if errors.As(out.Err, &e) && e.Code == errcode.StatementCompletionUnknown && t.since > 0 {
		return e.WithHint("Ask any member: SELECT quorate_transaction_status('%s').", t.ID())
	}
	return out.Err
}

// Temporary implements pgwire.Transaction.
func (t *transaction) Temporary() pgwire.Temporary {
	if t.temporary == nil {
		return nil
	}
	return t.temporary
}
