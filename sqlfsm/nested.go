package sqlfsm

import (
	"cmp"
	"errors"
	"slices"

	"github.com/quorate/quorate/internal/errcode"
	"github.com/quorate/quorate/internal/sqlite"
	"github.com/quorate/quorate/internal/value"
	"github.com/quorate/quorate/sqlplan"
	"github.com/quorate/quorate/sqlplan/pgfunc"
)

// A statement of a transaction can call procedural code, which executes statements of its own while SQLite waits for the result.
// Such nested statements are a part of the outermost one: their changes are locked, kept, undone and repeated with it.

// nesting is what a transaction knows about nested statements.
type nesting struct {
	depth       int
	writable    bool // the outermost statement collects changes
	interpreted bool // it has called procedural code
	// savepoints are those that nested code has set. SQLite cannot set one while a statement writes.
	savepoints []nestedSavepoint
}

// nestedSavepoint has the numbers of changes and notifications at a savepoint.
type nestedSavepoint struct{ events, notifications int }

// Nested reports whether a statement is running, and waits for procedural code.
func (t *Transaction) Nested() bool { return t.w.nesting.depth > 0 }

var _ pgfunc.RoutineContext = (*connection)(nil)

// Interpret implements pgfunc.RoutineContext.
func (c *connection) Interpret(f func(pgfunc.Interpreter) (value.Value, error)) (value.Value, error) {
	if c.guard.class == defining {
		return value.Value{}, notSupported("a change of the schema cannot call user-defined functions").
			WithHint("Create the table or column first, and fill it with INSERT or UPDATE.")
	}
	if c.workspace == nil || c.workspace.interpreter() == nil {
		return value.Value{}, pgfunc.NeedsInterpreter()
	}
	return c.workspace.interpret(f)
}

// interpreter returns the interpreter of the running statement, or nil.
func (w *workspace) interpreter() pgfunc.Interpreter {
	if s, ok := w.reader.session.(pgfunc.InterpreterSession); ok {
		return s.Interpreter()
	}
	return nil
}

// interpret puts the state of the running statement aside while f runs.
func (w *workspace) interpret(f func(pgfunc.Interpreter) (value.Value, error)) (result value.Value, err error) {
	c, r := w.writer, w.reader
	rows, session, statements := r.view.rows, r.session, c.cache
	guard, changes, budget, highest := c.guard, c.changes, w.budget, w.highest
	if statements.nested == nil {
		statements.nested = newCache(nestedStatements)
	}
	r.view.rows, c.cache, c.changes = Rows{}, statements.nested, pgfunc.Changes{}
	w.nesting.depth++
	w.nesting.interpreted = true
	r.mu.Unlock()
	defer func() {
		r.mu.Lock()
		w.nesting.depth--
		r.view.rows, r.session, c.cache = rows, session, statements
		c.guard, c.changes, w.budget, w.highest = guard, changes, budget, highest
		if err == nil {
			err = w.checkOpen()
		}
	}()
	return f(w.interpreter())
}

// nestedStatements is the number of compiled statements that are kept for each level of nesting.
const nestedStatements = 32

// checkOpen returns an error if SQLite has ended the transaction, as it does when a limit interrupts a write.
func (w *workspace) checkOpen() error {
	if w.writer.db.Autocommit() {
		return errcode.Newf(errcode.ProgramLimitExceeded, "a statement of a function has exceeded a limit, and the calling statement cannot go on")
	}
	return nil
}

// checkNested returns an error if a nested statement cannot change or lock rows.
func (w *workspace) checkNested() error {
	if !w.nesting.writable {
		return notSupported("a function cannot change or lock rows if a query with FOR UPDATE or FOR SHARE calls it").
			WithHint("Lock the rows first, and call the function in another statement.")
	}
	return w.checkOpen()
}

// executeNested is Execute for a nested statement. After an error, RollbackTo must follow, or the calling statement must fail.
func (t *Transaction) executeNested(b sqlplan.Bound) (result value.Result, err error) {
	w := t.w
	if err := w.checkNested(); err != nil {
		return result, err
	}
	s := statement{hasRows: b.Plan.Columns != nil, sql: []byte(b.Plan.SQL), args: b.Args}
	if err = t.runPlan(b, &s, &result); err != nil {
		return value.Result{}, t.explainWrite(err)
	}
	result.Numbers = t.numbers.numbers()
	return result, nil
}

// executeWithTriggers is execute. It tells the interpreter which rows of tables with procedural triggers the statement itself has
// changed. Without an interpreter it refuses a statement that may change such rows.
func (x *executor) executeWithTriggers(p *prepared, s *statement, result *value.Result, collect bool) error {
	w, routines := x.writer.workspace, x.writer.schema.routines
	hasTriggers := func(table string) bool { return routines.TriggersOn(table) != nil }
	if routines == nil || !slices.ContainsFunc(p.writes, hasTriggers) {
		return x.executeWithCalls(p, s, result, collect)
	}
	if w == nil || w.interpreter() == nil {
		return pgfunc.NeedsInterpreter()
	}
	from := len(w.events)
	if err := x.executeWithCalls(p, s, result, collect); err != nil {
		return err
	}
	var changes []pgfunc.ChangedRow
	for i := from; i < len(w.events); i++ {
		if e := &w.events[i]; !e.reported && hasTriggers(e.table) {
			e.reported = true
			changes = append(changes, pgfunc.ChangedRow{Table: e.table, RowID: e.oldNumber, NewRowID: e.newNumber, Old: e.old, New: e.new, Direct: e.direct})
		}
	}
	w.interpreter().Complete(changes, result)
	return nil
}

// executeWithCalls is execute. It refuses an UPDATE of a row that the statement's functions have updated before, because the
// statement has computed its values from the older row.
func (x *executor) executeWithCalls(p *prepared, s *statement, result *value.Result, collect bool) error {
	w := x.writer.workspace
	if w == nil || p.verb != sqlite.Update {
		return x.execute(p, s, result, collect)
	}
	from := len(w.events)
	if err := x.execute(p, s, result, collect); err != nil || !w.nesting.interpreted {
		return err
	}
	updated := make(map[rowName]bool)
	for _, e := range w.events[from:] {
		if e.table != p.target || e.old == nil || e.new == nil {
			continue
		}
		t, err := w.rowTable(e.table)
		if err != nil {
			return err
		}
		if name, _ := t.rowName(e.oldNumber, e.old); int(e.depth) > w.nesting.depth {
			updated[name] = updated[name] || !slices.EqualFunc(e.old, e.new, value.Value.Equal)
		} else if e.direct && updated[name] {
			return errcode.Newf(errcode.TriggeredDataChangeViolation, "tuple to be updated was already modified by an operation triggered by the current command").
				WithHint("Call the function in a statement of its own.")
		}
	}
	return nil
}

// MetExistingRows reports whether the last statement has updated, deleted or locked a row.
func (t *Transaction) MetExistingRows() bool {
	return slices.ContainsFunc(t.w.events, func(e rowEvent) bool { return e.old != nil })
}

// Seed sets from where the transaction's random values go on.
func (t *Transaction) Seed(seed [32]byte) { t.w.writer.random.Seed(seed) }

// selectNested is SelectLocking for a nested query.
func (t *Transaction) selectNested(b sqlplan.Bound, s *lockingScan) (value.Result, error) {
	from := len(t.w.events)
	err := t.w.checkNested()
	if err == nil {
		err = s.run(b)
	}
	for i := from; i < len(t.w.events); i++ {
		t.w.events[i].reported = true
	}
	return s.result, t.explainWrite(err)
}

// rollbackNested undoes everything since a savepoint of nested code. They are numbered from 0.
func (w *workspace) rollbackNested(savepoint int) {
	at := w.nesting.savepoints[savepoint]
	w.nesting.savepoints = w.nesting.savepoints[:savepoint+1]
	for _, n := range w.notified.list[at.notifications:] {
		delete(w.notified.known, n)
	}
	w.notified.list = w.notified.list[:at.notifications]
	if len(w.events) > at.events && w.checkOpen() == nil {
		existed, err := w.restoreRows(w.events[at.events:])
		w.events, w.failure = append(w.events[:at.events], existed...), cmp.Or(w.failure, err)
	}
}

// restoreRows gives the rows that events have changed their former values. SQLite may or may not have undone a failed
// statement, so restoreRows does not rely on their present state: it deletes them all, and inserts those that existed. It
// returns an event without effect for each of these, because its new record may have other bytes than the old one.
func (w *workspace) restoreRows(events []rowEvent) (existed []rowEvent, err error) {
	w.watching = false
	defer func() { w.watching = true }()
	w.rows.only.Begin(w.writer.db)
	defer w.rows.only.End()
	w.writer.guard.start(internal)
	seen := make(map[rowName]bool)
	for _, e := range events {
		t, err := w.rowTable(e.table)
		if err != nil {
			return nil, err
		}
		remove := func(number int64, row []value.Value) (first bool) {
			name, key := t.rowName(number, row)
			if first = row != nil && !seen[name]; first {
				seen[name] = true
				err = errors.Join(err, w.deleteRow(t, &rowChange{number: number, key: key}))
			}
			return first
		}
		if remove(e.oldNumber, e.old) {
			same := e
			same.newNumber, same.new, same.reported = e.oldNumber, e.old, true
			existed = append(existed, same)
		}
		if remove(e.newNumber, e.new); err != nil {
			return nil, err
		}
	}
	for _, e := range existed {
		t := w.tables[e.table]
		insert, _ := (&rowState{name: rowName{number: e.oldNumber}, row: e.old}).change(t)
		if err := w.changeRow(t, &insert); err != nil {
			return nil, err
		}
	}
	return existed, nil
}

// deleteRow deletes a row, if it exists.
func (w *workspace) deleteRow(t *rowTable, c *rowChange) error {
	s, err := w.rowStatement(t, rowDelete, nil)
	if err != nil {
		return err
	}
	return s.Run(t.where(c)...)
}
