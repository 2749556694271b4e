package procedural

import (
	"cmp"
	"errors"

	"github.com/quorate/quorate/internal/errcode"
	"github.com/quorate/quorate/internal/value"
	"github.com/quorate/quorate/sqlplan"
	"github.com/quorate/quorate/sqlplan/pgfunc"
)

// statement is a running SQL statement.
type statement struct {
	sqlplan.Interpreted
	outer *statement
	// changes are the changed rows of tables with triggers.
	changes []pgfunc.ChangedRow
	// keptChanges and keptNotices are how many there were at the last Keep.
	keptChanges, keptNotices int
	before                   beforeRows

	// If stops is set, a call stops the query, and is executed without it. results are those of such calls, and calls is
	// how many of them the query has repeated since it began again.
	stops   bool
	stopped *pgfunc.Call
	results []value.Value
	calls   int
}

// maxStops limits how often a query is stopped and repeated, because that takes quadratic time. Further calls are nested.
const maxStops = 256

var errStopped = errcode.Newf(errcode.InternalError, "the query was stopped for the call of a function")

// Execute executes a statement with its calls and triggers. After an error, a rollback must follow.
func (in *Interpreter) Execute(b sqlplan.Bound) (result value.Result, err error) {
	st := &statement{}
	if b.Plan.Interpreted != nil {
		st.Interpreted = *b.Plan.Interpreted
	}
	if st.Block != nil {
		_, err := in.call(st.Block, pgfunc.Call{})
		return result, err
	}
	fired, err := in.fireStatement(true, st.Changes, nil)
	if err != nil {
		return result, err
	}
	result, err = in.runStopping(st, b)
	if errors.Is(err, ErrSchemaChanged) && (fired || st.results != nil) {
		err = errConcurrentDDL()
	}
	if err == nil && len(st.changes)+len(st.Changes) > 0 {
		err = in.fireAfter(st)
	}
	if st.Instead {
		result.Affected = int64(st.before.passed)
	}
	if b.Plan.Columns == nil {
		result.Rows = value.Rows{}
	}
	return result, err
}

func errConcurrentDDL() error {
	return errcode.Newf(errcode.SerializationFailure, "could not serialize access due to a concurrent change of the schema")
}

// runStopping executes a statement, again and again if its calls stop it.
func (in *Interpreter) runStopping(st *statement, b sqlplan.Bound) (value.Result, error) {
	if !st.Calls || in.Nested() || b.Plan.Kind != sqlplan.Read || b.Plan.Locking != nil {
		return in.run(st, b)
	}
	for b.Plan = new(*b.Plan); ; b.Plan.SchemaVersion = in.host.Schema().Version { // a query that stops uses no tables
		st.stops, st.stopped, st.calls = st.Repeatable && len(st.results) < maxStops, nil, 0
		if !st.stops {
			b.Plan.Kind = sqlplan.Write // its functions may
		}
		result, err := in.run(st, b)
		if st.stopped == nil {
			return result, err
		}
		v, err := in.callKeyed(*st.stopped)
		if err != nil {
			return value.Result{}, err
		}
		st.results = append(st.results, v)
	}
}

// run gives a statement to the session.
func (in *Interpreter) run(st *statement, b sqlplan.Bound) (value.Result, error) {
	st.outer, in.statement = in.statement, st
	defer func() { in.statement = st.outer }()
	result, err := in.host.Execute(b)
	if !in.Nested() {
		for _, n := range in.notices {
			err = cmp.Or(in.host.Notice(n.level, n.message), err)
		}
		in.notices, st.keptNotices = nil, 0
	}
	return result, err
}

var _ pgfunc.Interpreter = (*Interpreter)(nil)

// Call implements pgfunc.Interpreter.
func (in *Interpreter) Call(c pgfunc.Call) (value.Value, error) {
	switch st := in.statement; {
	case st.calls < len(st.results):
		st.calls++
		return st.results[st.calls-1], nil
	case st.stops:
		st.stopped = &c
		return value.Value{}, errStopped
	}
	defer count(&in.nested)()
	return in.callKeyed(c)
}

// Attempt implements pgfunc.Interpreter.
func (in *Interpreter) Attempt() {
	st := in.statement
	st.changes, in.notices = st.changes[:st.keptChanges], in.notices[:st.keptNotices]
	st.before, st.calls = beforeRows{}, 0
}

// Keep implements pgfunc.Interpreter.
func (in *Interpreter) Keep() {
	in.statement.keptChanges, in.statement.keptNotices = len(in.statement.changes), len(in.notices)
}

// Complete implements pgfunc.Interpreter.
func (in *Interpreter) Complete(changes []pgfunc.ChangedRow, result *value.Result) {
	st := in.statement
	for outer := st.outer; outer != nil; outer = outer.outer {
		outer.before.changedByTrigger(changes)
	}
	st.changes = append(st.changes, st.before.withoutSkipped(changes, result)...)
	st.before = beforeRows{}
}
