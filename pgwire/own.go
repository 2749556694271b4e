package pgwire

import (
	"context"
	"errors"
	"slices"

	"github.com/quorate/quorate/internal/errcode"
	"github.com/quorate/quorate/internal/feature"
	"github.com/quorate/quorate/internal/value"
	"github.com/quorate/quorate/sqlplan"
)

// A transaction that writes is one command if the client sends all of it before it waits for an answer. Otherwise the
// session has a Transaction of its own (session.own), which executes each statement as it comes.

// needsOwn reports whether the queued steps have to be executed in a transaction of the session's own. last: the
// transaction ends after them.
func (s *session) needsOwn(last bool) bool {
	tx := &s.tx
	if s.own != nil {
		return true
	}
	local, locks, identified := false, false, false
	for i := range tx.steps {
		plan := tx.steps[i].portal.plan
		if plan.Interpreted != nil || s.needsTemporary(plan) {
			return true
		}
		local, locks = local || plan.Local, locks || plan.NeedsExecute()
		identified = identified || slices.Contains(plan.Session, sqlplan.TransactionID)
	}
	supported := s.server.Backend.Schema().Level >= feature.ClockReset
	switch {
	case identified && s.block != nil:
		return supported
	case tx.writes:
		return !last || local && supported
	case locks:
		return supported || s.block != nil && !last
	}
	return s.hasSnapshot() && !last && !s.env.readOnly && tx.view == nil && supported
}

// openOwn opens the session's own transaction, if it has none.
func (s *session) openOwn() error {
	if s.own != nil {
		return nil
	}
	if err := s.bufferOpen(); err != nil {
		return err
	}
	if s.tx.view != nil {
		if s.hasSnapshot() {
			return errcode.Newf(errcode.FeatureNotSupported, "this transaction cannot write, because it began to read before all members supported that").
				WithHint("Repeat the transaction.")
		}
		s.tx.view.Close()
		s.tx.view = nil
	}
	own, err := s.server.Backend.Begin(s.ctx, s.isolation(), s.temporary)
	if err != nil {
		return err
	}
	if s.block != nil {
		for range s.block.savepoints {
			own.Savepoint()
		}
	}
	s.own = own
	return nil
}

// runOwn executes the queued steps in the session's own transaction, and sends their results.
func (s *session) runOwn() error {
	err := s.runEach(s.openOwn(), func(st *step) error {
		p := st.portal
		if p.state == portalQueued {
			if err := s.startOwn(p); err != nil {
				return err
			}
			s.begin(p)
		}
		done, err := s.sendRows(p, st.maxRows)
		if done && err == nil {
			s.endCursor(p)
		}
		return err
	})
	if err == nil {
		s.tx.writes = false
	}
	return err
}

// startOwn starts a portal's statement in the session's own transaction.
func (s *session) startOwn(p *portal) error {
	if err := s.bufferOpen(); err != nil {
		return err
	}
	writes := p.plan.Kind == sqlplan.Write || p.plan.NeedsExecute()
	if !p.plan.OneRow && (writes || p.plan.Interpreted != nil || p.consistency() != Stale) {
		if err := s.own.Refresh(); err != nil {
			return err
		}
	}
	for range planAttempts {
		if schema := s.own.Schema(); p.schema != schema {
			if err := s.planPortal(p, schema); err != nil {
				return err
			}
		}
		err := s.queryOwn(p, writes)
		if !errors.Is(err, ErrSchemaChanged) {
			return err
		}
	}
	return errSchemaKeepsChanging()
}

func (s *session) queryOwn(p *portal, writes bool) error {
	if !writes && p.plan.Interpreted == nil {
		rows, err := s.own.Query(s.bound(p))
		if err == nil {
			p.rows, p.state, s.tx.open = rows, portalOpen, p
		}
		return err
	}
	result, err := s.executeOwn(s.bound(p))
	if err != nil {
		return err
	}
	s.sequences.note([]value.Result{result})
	p.rows, p.state = packedRows{result.Rows.Cursor()}, portalOpen
	if countsChanges(p.plan) {
		p.affected = result.Affected
	}
	return nil
}

// countsChanges reports whether the count in the command tag is that of the changed rows, not of the returned ones.
func countsChanges(plan *sqlplan.Plan) bool {
	return plan.Kind == sqlplan.Write && plan.Copy == nil && (plan.Tag != "SELECT" || plan.Columns == nil)
}

// commitOwn commits the session's own transaction, if it has one.
func (s *session) commitOwn() error {
	if s.own == nil {
		return nil
	}
	if p := s.tx.open; p != nil && p.hold {
		if err := s.bufferOpen(); err != nil {
			return err
		}
	}
	s.closeOpen()
	own := s.own
	s.own = nil
	err := own.Commit()
	s.temporary = own.Temporary()
	return err
}

// TransactionStatus implements pgfunc.Session.
func (s *session) TransactionStatus(ctx context.Context, id string) (string, error) {
	return s.server.Backend.TransactionStatus(ctx, id)
}
