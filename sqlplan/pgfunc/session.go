package pgfunc

import (
	"context"
	"time"

	"github.com/quorate/quorate/internal/errcode"
	"github.com/quorate/quorate/internal/value"
)

// Session is the client's session that executes a query. Its methods may wait until ctx ends.
type Session interface {
	// Lock gets an advisory lock. Without wait it returns false if another session has a conflicting one.
	Lock(ctx context.Context, l AdvisoryLock, wait bool) (bool, error)
	// Unlock releases a lock of the session once, and reports whether it held it. AdvisoryLock.Transaction is not set.
	Unlock(ctx context.Context, l AdvisoryLock) (bool, error)
	// UnlockAll releases all advisory locks but those of the transaction.
	UnlockAll(ctx context.Context) error
	// Signal cancels the statement of a session of this node or, with end, ends the session. It returns false if there is none
	// with the process id.
	Signal(pid int64, end bool) bool
	// Setting returns the value of a setting, and false if it does not exist.
	Setting(name string) (string, bool)
	// SetSetting changes a setting as SET or SET LOCAL does. NULL resets it.
	SetSetting(name string, to value.Value, local bool) error
	// TransactionStatus returns whether the transaction with the id was "committed" or "aborted", or "" if that is not known.
	TransactionStatus(ctx context.Context, id string) (string, error)
}

// AdvisoryLock is a lock whose meaning the client defines.
type AdvisoryLock struct {
	AdvisoryKey
	Shared      bool // it excludes only locks that are not shared
	Transaction bool // it ends with the transaction
}

// AdvisoryKey is what an advisory lock locks: either a bigint, or two integers if Pair is set.
type AdvisoryKey struct {
	High, Low uint32
	Pair      bool
}

// SessionContext is the Context of calls that have a session.
type SessionContext interface {
	Context
	// InSession calls f with the session, and a context that ends when the query has to. It fails if there is none: in
	// commands, which all nodes execute.
	InSession(f func(ctx context.Context, s Session) error) error
}

// sessionFunctions call the session. So only the client's node can execute them.
var sessionFunctions = slicesOf(
	advisoryFunctions("pg_advisory_lock", "void", lockAdvisory(true, AdvisoryLock{})),
	advisoryFunctions("pg_advisory_lock_shared", "void", lockAdvisory(true, AdvisoryLock{Shared: true})),
	advisoryFunctions("pg_advisory_xact_lock", "void", lockAdvisory(true, AdvisoryLock{Transaction: true})),
	advisoryFunctions("pg_advisory_xact_lock_shared", "void", lockAdvisory(true, AdvisoryLock{Shared: true, Transaction: true})),
	advisoryFunctions("pg_try_advisory_lock", "bool", lockAdvisory(false, AdvisoryLock{})),
	advisoryFunctions("pg_try_advisory_lock_shared", "bool", lockAdvisory(false, AdvisoryLock{Shared: true})),
	advisoryFunctions("pg_try_advisory_xact_lock", "bool", lockAdvisory(false, AdvisoryLock{Transaction: true})),
	advisoryFunctions("pg_try_advisory_xact_lock_shared", "bool", lockAdvisory(false, AdvisoryLock{Shared: true, Transaction: true})),
	advisoryFunctions("pg_advisory_unlock", "bool", unlockAdvisory(AdvisoryLock{})),
	advisoryFunctions("pg_advisory_unlock_shared", "bool", unlockAdvisory(AdvisoryLock{Shared: true})),
	[]entry{
		{"pg_advisory_unlock_all() void; session level1", unlockAllAdvisory},
		{"pg_cancel_backend(int4) bool; session level1", signal(false)},
		{"pg_terminate_backend(int4) bool; session level1", signal(true)},
		{"pg_terminate_backend(int4, int8) bool; session level1", signal(true)},
		{"quorate_transaction_status(text) text; session level1", transactionStatus},
		{"current_setting(text) text; session level1", currentSetting},
		{"current_setting(text, bool) text; session level1", currentSetting},
		{"set_config(text, text, bool) text; session null level1", setConfig},
		{"pg_sleep(float8) void; session level1", sleep},
	},
)

func slicesOf(lists ...[]entry) (all []entry) {
	for _, l := range lists {
		all = append(all, l...)
	}
	return all
}

// advisoryFunctions returns both forms of a function, whose argument is the lock's key.
func advisoryFunctions(name, result string, code func(s sessionCall, l AdvisoryKey) (value.Value, error)) []entry {
	call := func(ctx Context, args []value.Value) (v value.Value, err error) {
		key := AdvisoryKey{High: uint32(args[0].Int() >> 32), Low: uint32(args[0].Int())}
		if len(args) == 2 {
			key = AdvisoryKey{High: uint32(args[0].Int()), Low: uint32(args[1].Int()), Pair: true}
		}
		err = inSession(ctx, func(s sessionCall) error {
			v, err = code(s, key)
			return err
		})
		return v, err
	}
	return []entry{
		{name + "(int8) " + result + "; session level1", call},
		{name + "(int4, int4) " + result + "; session level1", call},
	}
}

// sessionCall is a call of a function that needs the session.
type sessionCall struct {
	Session
	ctx context.Context
}

func inSession(ctx Context, f func(s sessionCall) error) error {
	c, ok := ctx.(SessionContext)
	if !ok {
		return errcode.Newf(errcode.FeatureNotSupported, "functions of the session cannot be called here")
	}
	return c.InSession(func(ctx context.Context, s Session) error { return f(sessionCall{s, ctx}) })
}

// nothing is the value of type void.
var nothing = value.String("")

func lockAdvisory(wait bool, l AdvisoryLock) func(sessionCall, AdvisoryKey) (value.Value, error) {
	return func(s sessionCall, key AdvisoryKey) (value.Value, error) {
		l := l
		l.AdvisoryKey = key
		granted, err := s.Lock(s.ctx, l, wait)
		if wait {
			return nothing, err
		}
		return value.Bool(granted), err
	}
}

func unlockAdvisory(l AdvisoryLock) func(sessionCall, AdvisoryKey) (value.Value, error) {
	return func(s sessionCall, key AdvisoryKey) (value.Value, error) {
		l := l
		l.AdvisoryKey = key
		held, err := s.Unlock(s.ctx, l)
		return value.Bool(held), err
	}
}

func transactionStatus(ctx Context, args []value.Value) (v value.Value, err error) {
	err = inSession(ctx, func(s sessionCall) error {
		status, err := s.TransactionStatus(s.ctx, args[0].Text())
		if status != "" {
			v = value.String(status)
		}
		return err
	})
	return v, err
}

func unlockAllAdvisory(ctx Context, _ []value.Value) (value.Value, error) {
	return nothing, inSession(ctx, func(s sessionCall) error { return s.UnlockAll(s.ctx) })
}

func signal(end bool) impl {
	return func(ctx Context, args []value.Value) (v value.Value, err error) {
		err = inSession(ctx, func(s sessionCall) error {
			v = value.Bool(s.Signal(args[0].Int(), end))
			return nil
		})
		return v, err
	}
}

func sleep(ctx Context, args []value.Value) (value.Value, error) {
	return nothing, inSession(ctx, func(s sessionCall) error {
		const most = 1e9 // seconds
		seconds := min(max(args[0].Float(), 0), most)
		timer := time.NewTimer(time.Duration(seconds * float64(time.Second)))
		defer timer.Stop()
		select {
		case <-timer.C:
			return nil
		case <-s.ctx.Done():
			return s.ctx.Err()
		}
	})
}
