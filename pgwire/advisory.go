package pgwire

import (
	"context"
	"errors"

	"github.com/quorate/quorate/internal/errcode"
	"github.com/quorate/quorate/sqlplan"
	"github.com/quorate/quorate/sqlplan/pgfunc"
)

// advisoryLocks are the advisory locks of a session (PostgreSQL manual, section 13.3.5). The zero value has none.
type advisoryLocks struct {
	held map[advisoryName]*advisoryLock
	// taken are those of the transaction, in order. A lock that was taken several times is there as often.
	taken []takenLock
}

// advisoryName is what the backend locks at most once for a session.
type advisoryName struct {
	key    pgfunc.AdvisoryKey
	shared bool
}

type advisoryLock struct {
	number uint64 // Backend.LockAdvisory
	// How often the session and the transaction hold it.
	session, transaction int
}

type takenLock struct {
	name       advisoryName
	savepoints int // how many the transaction had
}

// maxAdvisoryLocks is how many advisory locks a session can hold.
const maxAdvisoryLocks = 10_000

var errLockTimeout = errcode.Newf(errcode.LockNotAvailable, "canceling statement due to lock timeout")

// Lock implements pgfunc.Session.
func (s *session) Lock(ctx context.Context, l pgfunc.AdvisoryLock, wait bool) (bool, error) {
	a := &s.advisory
	name := advisoryName{l.AdvisoryKey, l.Shared}
	held := a.held[name]
	if held == nil {
		if len(a.held) >= maxAdvisoryLocks {
			return false, errcode.Newf(errcode.ProgramLimitExceeded, "a session can have at most %d advisory locks", maxAdvisoryLocks)
		}
		number, err := s.lockAdvisory(ctx, name, wait)
		if number == 0 || err != nil {
			return false, err
		}
		if a.held == nil {
			a.held = make(map[advisoryName]*advisoryLock)
		}
		held = &advisoryLock{number: number}
		a.held[name] = held
	}
	if !l.Transaction {
		held.session++
		return true, nil
	}
	held.transaction++
	a.taken = append(a.taken, takenLock{name, s.savepoints()})
	return true, nil
}

// lockAdvisory asks the backend for a lock. lock_timeout ends the wait.
func (s *session) lockAdvisory(ctx context.Context, name advisoryName, wait bool) (uint64, error) {
	if timeout := s.env.lockTimeout; wait && timeout > 0 {
		var cancel context.CancelFunc
		ctx, cancel = context.WithTimeoutCause(ctx, timeout, errLockTimeout)
		defer cancel()
	}
	number, err := s.server.Backend.LockAdvisory(ctx, s.inDatabase(name.key), name.shared, wait)
	if err != nil && errors.Is(context.Cause(ctx), errLockTimeout) {
		err = errLockTimeout
	}
	return number, err
}

// Unlock implements pgfunc.Session.
func (s *session) Unlock(ctx context.Context, l pgfunc.AdvisoryLock) (bool, error) {
	name := advisoryName{l.AdvisoryKey, l.Shared}
	held := s.advisory.held[name]
	if held == nil || held.session == 0 {
		mode := "ExclusiveLock"
		if l.Shared {
			mode = "ShareLock"
		}
		s.warnInCall("you don't own a lock of type %s", mode)
		return false, nil
	}
	held.session--
	s.advisory.release(ctx, s, []advisoryName{name})
	return true, nil
}

// warnInCall sends a warning from a function of the session, before the rows of its query.
func (s *session) warnInCall(format string, args ...any) {
	if s.env.minNotice <= 1 {
		s.out = appendError(s.out, severityWarning, errcode.Newf(codeWarning, format, args...))
	}
}

// UnlockAll implements pgfunc.Session.
func (s *session) UnlockAll(ctx context.Context) error {
	var names []advisoryName
	for name, held := range s.advisory.held {
		held.session = 0
		names = append(names, name)
	}
	s.advisory.release(ctx, s, names)
	return nil
}

// release releases those of the locks that neither the session nor the transaction holds any more.
func (a *advisoryLocks) release(ctx context.Context, s *session, names []advisoryName) {
	var numbers []uint64
	for _, name := range names {
		if held := a.held[name]; held != nil && held.session+held.transaction == 0 {
			numbers = append(numbers, held.number)
			delete(a.held, name)
		}
	}
	if len(numbers) > 0 {
		s.server.Backend.UnlockAdvisory(ctx, numbers, true)
	}
}

// rollback releases the transaction's locks that were taken after so many savepoints were set.
func (a *advisoryLocks) rollback(s *session, savepoints int) {
	n := len(a.taken)
	for n > 0 && a.taken[n-1].savepoints >= savepoints {
		n--
	}
	if n == len(a.taken) {
		return
	}
	var names []advisoryName
	for _, t := range a.taken[n:] {
		a.held[t.name].transaction--
		names = append(names, t.name)
	}
	a.taken = a.taken[:n]
	a.release(s.ctx, s, names)
}

// keep gives the locks that were taken since a savepoint to what was before it. Savepoints are numbered from 0.
func (a *advisoryLocks) keep(savepoint int) {
	for i := range a.taken {
		a.taken[i].savepoints = min(a.taken[i].savepoints, savepoint)
	}
}

// end releases all locks, because the session ends.
func (a *advisoryLocks) end(s *session) {
	var numbers []uint64
	for _, held := range a.held {
		numbers = append(numbers, held.number)
	}
	*a = advisoryLocks{}
	if len(numbers) > 0 {
		s.server.Backend.UnlockAdvisory(context.Background(), numbers, false)
	}
}

// runCall executes a query that calls functions of the session. The statements after it see what others have committed
// while it has waited.
func (s *session) runCall(p *portal, maxRows uint32) error {
	if err := s.closeView(); err != nil {
		return err
	}
	s.tx.steps = append(s.tx.steps, step{portal: p, maxRows: maxRows})
	p.state, s.tx.writes = portalQueued, p.plan.Kind == sqlplan.Write
	return s.closeView()
}

// closeView executes the queued steps, and closes their view unless later ones have to see the same.
func (s *session) closeView() error {
	if err := s.runSteps(false); err != nil {
		return err
	}
	if s.own != nil || s.tx.view == nil || s.hasSnapshot() {
		return nil
	}
	if err := s.bufferOpen(); err != nil {
		return err
	}
	s.tx.view.Close()
	s.tx.view = nil
	return nil
}
