package node

import (
	"cmp"
	"context"
	"errors"
	"time"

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
	if err := t.lockSchema(); err != nil {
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
func (t *transaction) propose() (err error) {
	if !t.Changed() {
		return nil
	}
	ahead := false
	defer func() {
		if ahead && err != nil {
			go t.node.dropPieces(t.locks.Number)
		}
	}()
	err = t.Encode(func(p sqlfsm.Piece) error {
		ahead = true
		return cmp.Or(t.node.proposePiece(t.ctx, t.locks.Number, p), t.ctx.Err())
	})
	if hasCode(err, errcode.StatementCompletionUnknown) {
		return errNotExecuted(errcode.CannotConnectNow, whyNoQuorum) // pieces have no effect
	} else if err != nil {
		return err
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

func (n *Node) proposePiece(ctx context.Context, transaction uint64, p sqlfsm.Piece) error {
	return n.propose(ctx, func(h *sqlfsm.Header) []byte { return sqlfsm.AppendPiece(nil, h, transaction, p) }).Err
}

// dropPieces deletes what a transaction has sent ahead of a COMMIT that has failed. It tries until the node stops, whose next start
// deletes them too.
func (n *Node) dropPieces(transaction uint64) {
	for n.proposePiece(context.Background(), transaction, sqlfsm.Piece{}) != nil {
		select {
		case <-n.stopped:
			return
		case <-time.After(n.cfg.QuorumTimeout):
		}
	}
}

// Temporary implements pgwire.Transaction.
func (t *transaction) Temporary() pgwire.Temporary {
	if t.temporary == nil {
		return nil
	}
	return t.temporary
}
