package procedural

import (
	"errors"

	"github.com/quorate/quorate/internal/errcode"
	"github.com/quorate/quorate/internal/value"
	"github.com/quorate/quorate/sqlplan"
	"github.com/quorate/quorate/sqlplan/pgtype"
)

// Host is the client's session with its open transaction.
type Host interface {
	Schema() *sqlplan.Schema
	Options() sqlplan.Options
	Encoding() *pgtype.Encoding
	// Refresh makes visible what others have committed, if the isolation level allows it.
	Refresh() error
	// Bind adds the session's values to a statement. It refuses a write in a read-only transaction.
	Bind(plan *sqlplan.Plan, params []value.Value) (sqlplan.Bound, error)
	// Execute executes a statement of any kind.
	Execute(b sqlplan.Bound) (value.Result, error)
	// Set changes settings until restore is called. restore must also be called after an error.
	Set(settings []sqlplan.Setting) (restore func(), err error)
	// Savepoint sets a savepoint. release removes it, after it has undone everything since if rollback is set.
	Savepoint() (release func(rollback bool))
	// EndTransaction commits the transaction or rolls it back, and begins another one.
	EndTransaction(commit bool) error
	// Notice sends a message with a level of RAISE to the client.
	Notice(level string, e *errcode.Error) error
	// Err returns an error if the client's statement was cancelled.
	Err() error
}

// ErrSchemaChanged is the error of Host.Execute and Interpreter.Execute for a statement that must be planned again.
var ErrSchemaChanged = errors.New("the schema has changed since the statement was planned")

// Interpreter executes the procedural code of one session.
type Interpreter struct {
	host      Host
	statement *statement // the innermost one that is running
	frames    []*frame
	// nested is the number of statements that SQLite has begun and that wait for procedural code.
	nested int
	// atomic is the number of running functions and blocks in which the transaction cannot end.
	atomic   int
	triggers int // that are running
	// notices are those of nested code. They wait for the end of the statement, which may be repeated.
	notices []notice
	plans   planCache
}

// The limits of procedural code. Its time is limited only by statement_timeout.
const (
	maxDepth       = 500      // of calls
	maxResultBytes = 64 << 20 // of a function that returns a set, as for any value
	maxNoticeBytes = 16 << 20 // of the notices that wait
)

// New returns the interpreter of a session.
func New(host Host) *Interpreter { return &Interpreter{host: host} }

// Running reports whether the interpreter is executing a statement. The receiver can be nil.
func (in *Interpreter) Running() bool { return in != nil && in.statement != nil }

// Nested reports whether the code that runs now is inside a statement that SQLite is executing.
func (in *Interpreter) Nested() bool { return in.nested > 0 }

// TriggerDepth returns the number of triggers that are running. The receiver can be nil.
func (in *Interpreter) TriggerDepth() int {
	if in == nil {
		return 0
	}
	return in.triggers
}

// count adds one to a counter until the result is called.
func count(n *int) (done func()) {
	*n++
	return func() { *n-- }
}

// inContext adds a line of context to an error for the client.
func inContext(err error, format string, args ...any) error {
	const contextBytes = 16 << 10
	if e, ok := err.(*errcode.Error); ok && len(e.Context) < contextBytes {
		return e.InContext(format, args...)
	}
	return err
}
