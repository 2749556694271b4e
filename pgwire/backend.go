package pgwire

import (
	"context"
	"time"

	"github.com/quorate/quorate/internal/value"
	"github.com/quorate/quorate/procedural"
	"github.com/quorate/quorate/sqlplan"
	"github.com/quorate/quorate/sqlplan/pgfunc"
)

// Backend executes the statements of sessions. Sessions call its methods concurrently. Errors for clients are
// *errcode.Error; context errors are those of ctx.
type Backend interface {
	// Schema returns the schema that this node has applied, without waiting.
	Schema() *sqlplan.Schema

	// CatchUp waits until this node has applied everything that was committed before the call (a ReadIndex). The
	// session then plans a statement again in which a name was unknown.
	CatchUp(ctx context.Context) error

	// AwaitLevel waits if the cluster is about to reach a higher feature level, as a new one is.
	AwaitLevel(ctx context.Context) error

	// ReadView opens a view of the database at one point of the log. With Linearizable it includes everything that was
	// acknowledged before the call; with Stale it is what this node has applied. With many, several queries may read
	// from the view. Without it there is at most one.
	//
	// The result is ErrSchemaChanged if the version of the schema is not schemaVersion. Without many, the query may
	// return that instead. The caller must close the view soon, because it holds back the log.
	ReadView(ctx context.Context, consistency Consistency, schemaVersion uint64, many bool) (ReadView, error)

	// LongReadView is ReadView for a view that may stay open for long. It does not use up the connections of others.
	LongReadView(ctx context.Context, consistency Consistency, schemaVersion uint64, many bool) (ReadView, error)

	// LockAdvisory gets an advisory lock for the session of ctx (SessionID), whose locks never exclude each other. It returns
	// a number for UnlockAdvisory, or 0 if wait is not set and another session has a conflicting lock.
	LockAdvisory(ctx context.Context, key pgfunc.AdvisoryKey, shared, wait bool) (number uint64, err error)

	// UnlockAdvisory releases locks. With wait, others can have them when it returns.
	UnlockAdvisory(ctx context.Context, numbers []uint64, wait bool)

	// Begin opens an interactive transaction that can write. temporary is nil, or from the session's last Transaction.
	Begin(ctx context.Context, isolation Isolation, temporary Temporary) (Transaction, error)

	// Execute executes statements as one atomic command in the log, and returns their results in order. After an error
	// nothing has changed, and results are those of the statements before the failed one. The error is ErrSchemaChanged
	// if the statements were planned with another schema.
	Execute(ctx context.Context, statements []sqlplan.Bound) (results []value.Result, err error)

	// TransactionStatus returns whether the transaction with the id was "committed" or never will be: "aborted". It returns ""
	// if that is not known any more.
	TransactionStatus(ctx context.Context, id string) (string, error)

	InRecovery() bool

	// Locks returns what the sessions of this node have locked.
	Locks() []LockState
}

// sessionKey is the key of the session in the contexts of its statements.
type sessionKey struct{}

// SessionID returns the process id of the session whose statement a context belongs to, 0 if it belongs to none.
func SessionID(ctx context.Context) uint32 {
	if s, ok := ctx.Value(sessionKey{}).(*session); ok {
		return s.pid
	}
	return 0
}

// LockTimeout returns how long a statement may wait for each lock (lock_timeout), 0 for any time. ctx is that of a statement.
func LockTimeout(ctx context.Context) time.Duration {
	if s, ok := ctx.Value(sessionKey{}).(*session); ok {
		return s.env.lockTimeout
	}
	return 0
}

// ReadView is a view of the database at one point of the log. Only one goroutine may use it, for one query at a time.
type ReadView interface {
	// Query starts a statement. Its rows must be closed before the next query.
	Query(statement sqlplan.Bound) (Rows, error)
	// SetContext replaces the context that the view was opened with.
	SetContext(ctx context.Context)
	Close()
}

// Isolation says what a transaction sees of others that are committed while it is open.
type Isolation uint8

const (
	// ReadCommitted: each statement sees what was acknowledged before it.
	ReadCommitted Isolation = iota
	// RepeatableRead: all statements see the state at the beginning.
	RepeatableRead
	// Serializable: as RepeatableRead, and no committed transaction has changed what this one has read.
	Serializable
)

// Transaction is an interactive transaction. Its statements see what it has changed, and nobody else does before Commit.
// Close rolls it back.
type Transaction interface {
	ReadView
	// Schema returns the schema that the next statement sees.
	Schema() *sqlplan.Schema
	// Refresh makes everything visible that was acknowledged before the call, at ReadCommitted. At the other levels it does nothing.
	Refresh() error
	// Execute executes a statement that writes or locks rows. After an error it has changed nothing. It may wait for other
	// transactions (LockTimeout).
	Execute(statement sqlplan.Bound) (value.Result, error)
	// SetConstraints changes when constraints are checked. It checks those that are immediate from now on.
	SetConstraints(x *sqlplan.SetConstraints) error
	// LockTable locks tables until the end of the transaction.
	LockTable(x *sqlplan.LockTable) error
	// Savepoint begins a part of the transaction. Parts are numbered from 1.
	Savepoint()
	// RollbackTo undoes a part and those after it. The part goes on.
	RollbackTo(savepoint int)
	// Release makes a part and those after it belong to the one before.
	Release(savepoint int)
	// ID returns a text by which Backend.TransactionStatus knows the transaction.
	ID() string
	// Commit ends the transaction, also with an error.
	Commit() error
	// Temporary returns the temporary relations that the session has after Commit, nil if it has none.
	Temporary() Temporary
}

// Rows are the rows of a running query.
type Rows interface {
	// Next returns the next row, or nil after the last one. The row and its bytes are valid until the next call.
	Next() ([]value.Value, error)
	Close()
}

// Consistency says how current a read must be.
type Consistency uint8

// The values of quorate.read_consistency.
const (
	Linearizable Consistency = iota
	Stale
)

// ErrSchemaChanged means that the schema has changed since a statement was planned, and that nothing was executed.
var ErrSchemaChanged = procedural.ErrSchemaChanged
