package sqlfsm

import (
	"cmp"
	"errors"
	"slices"

	"github.com/quorate/quorate/internal/errcode"
	"github.com/quorate/quorate/internal/value"
	"github.com/quorate/quorate/sqlplan"
	"github.com/quorate/quorate/sqlplan/pgfunc"
)

// stepRun executes the steps of a statement (sqlplan.Step) while the workspace collects their changes.
type stepRun struct {
	t       *Transaction
	args    []value.Value
	first   int              // the first of the workspace's events that belongs to the statement
	written map[rowName]bool // the rows that steps have changed in their own tables
	changed map[string]bool  // all changed tables, by folded name
}

// runPlan executes a statement that is no DDL. s has its SQL.
func (t *Transaction) runPlan(b sqlplan.Bound, s *statement, result *value.Result) error {
	if b.Plan.Steps != nil {
		return t.runSteps(b.Plan.Steps, b.Args, result)
	}
	taken, err := t.w.tryKeys(func() error { return t.w.runRows(s, b.Rows, result) })
	if taken && b.Plan.Reordered != nil {
		*result = value.Result{}
		return t.runSteps(b.Plan.Reordered, b.Args, result)
	}
	return err
}

// tryKeys runs one of SQLite's statements. If that fails because a key is taken, the workspace forgets what it has done.
func (w *workspace) tryKeys(run func() error) (taken bool, err error) {
	events, bytes, notified := len(w.events), w.bytes, w.notified
	if err = run(); err == nil {
		return false, nil
	}
	if e := (*errcode.Error)(nil); !errors.As(err, &e) || e.Code != errcode.UniqueViolation || w.nesting.interpreted { // SQLite may have kept what functions have changed
		return false, err
	}
	w.events, w.bytes = w.events[:events], bytes
	for _, n := range w.notified.list[len(notified.list):] {
		delete(notified.known, n)
	}
	w.notified = notified
	return true, err
}

// runSteps executes steps. After an error, the caller has to undo them.
func (t *Transaction) runSteps(steps []sqlplan.Step, args []value.Value, result *value.Result) error {
	w := t.w
	run := stepRun{t: t, args: slices.Clip(args), first: len(w.events), written: map[rowName]bool{}, changed: map[string]bool{}}
	var last value.Result
	for i := range steps {
		step, events := &steps[i], len(w.events)
		var err error
		switch {
		case step.RowByRow:
			last, err = run.rowByRow(step, &last.Rows)
		case i > 0:
			run.args = append(run.args, sqlplan.EncodePicked(&last.Rows))
			fallthrough
		default:
			last, err = run.execute(step, run.args)
		}
		if err != nil {
			return err
		}
		if step.Failure != nil && last.Rows.Cursor().Next() != nil {
			failure := *step.Failure
			return &failure
		}
		if step.Upserts && slices.ContainsFunc(w.events[events:], func(e rowEvent) bool {
			return e.direct && e.old != nil && e.table == step.Writes && run.written[rowName{table: e.table, number: e.oldNumber}]
		}) {
			return pgfunc.UpsertedTwice()
		}
		run.note(step, w.events[events:])
		if step.Unchanged != "" {
			last.Rows = run.unchanged(step.Unchanged, &last.Rows)
		}
		if step.Answers {
			result.Rows, result.Affected = last.Rows, result.Affected+last.Affected
			last = value.Result{}
		}
	}
	if w.writer.db.DeferredForeignKeys() {
		if violated := t.violatedKey(w.events[run.first:], false); violated != nil {
			return violated
		}
	}
	return nil
}

func (run *stepRun) note(step *sqlplan.Step, events []rowEvent) {
	for i := range events {
		e := &events[i]
		run.changed[sqlplan.FoldName(e.table)] = true
		if e.table == step.Writes && e.new != nil {
			run.written[rowName{table: e.table, number: e.newNumber}] = true
		}
		if e.table == step.Writes && e.old != nil {
			run.written[rowName{table: e.table, number: e.oldNumber}] = true
		}
	}
}

// unchanged returns one row for each rowid that no step has written.
func (run *stepRun) unchanged(table string, rows *value.Rows) (kept value.Rows) {
	seen := map[int64]bool{}
	cursor := rows.Cursor()
	for row := cursor.Next(); row != nil; row = cursor.Next() {
		if n := row[0].Int(); !seen[n] && !run.written[rowName{table: table, number: n}] {
			seen[n] = true
			kept.Append(row)
		}
	}
	return kept
}

// execute executes a step once. Foreign keys do not stop it, because a later step may satisfy them.
func (run *stepRun) execute(step *sqlplan.Step, args []value.Value) (result value.Result, err error) {
	w := run.t.w
	w.writer.db.IgnoreForeignKeys(true)
	defer w.writer.db.IgnoreForeignKeys(false)
	sql := []byte(step.SQL + " ") // another text, because SQLite compiles it in another way
	p := w.writer.cache.getBytes(sql)
	if p == nil {
		if p, err = w.writer.prepare(string(sql), writing); err != nil {
			return result, w.explain(nil, err)
		}
	}
	s := statement{hasRows: true, sql: sql, args: args[:p.Parameters()]}
	outdated := step.Writes == "" && slices.ContainsFunc(p.reads, func(table string) bool { return run.changed[table] })
	w.writer.cache.release(p)
	query := func() error { return w.runStatement(&s, &result, true, false) }
	if outdated {
		err = run.onFirstState(query)
	} else {
		err = query()
	}
	return result, err
}

// onFirstState undoes the steps so far, calls query, and changes the rows again. It cannot use a savepoint, which SQLite refuses in a
// nested statement.
func (run *stepRun) onFirstState(query func() error) error {
	w := run.t.w
	done := w.events[run.first:]
	if _, err := w.restoreRows(done); err != nil {
		return err
	}
	if err := query(); err != nil {
		return err
	}
	if len(w.events) > run.first+len(done) {
		return notSupported("a function that writes is not supported in a query on a table that another part of the statement changes").
			WithHint("Use several statements in a transaction.")
	}
	undone := make([]rowEvent, 0, len(done))
	for _, e := range slices.Backward(done) {
		undone = append(undone, rowEvent{table: e.table, oldNumber: e.newNumber, newNumber: e.oldNumber, old: e.new, new: e.old})
	}
	_, err := w.restoreRows(undone)
	return err
}

// rowByRow executes a step for each of rows. It tries those whose key is taken again, backwards, as long as some succeed.
func (run *stepRun) rowByRow(step *sqlplan.Step, rows *value.Rows) (all value.Result, err error) {
	var inputs []value.Value
	var waiting []int
	cursor := rows.Cursor()
	for row := cursor.Next(); row != nil; row = cursor.Next() {
		var one value.Rows
		one.Append(row)
		waiting, inputs = append(waiting, len(inputs)), append(inputs, sqlplan.EncodePicked(&one))
	}
	results := make([]value.Result, len(inputs))
	for len(waiting) > 0 {
		var again []int
		var failure error
		for _, i := range waiting {
			taken, err := run.t.w.tryKeys(func() (err error) {
				results[i], err = run.execute(step, append(run.args, inputs[i]))
				return cmp.Or(run.t.reader.ctx.Err(), err)
			})
			if taken {
				again, failure = append(again, i), err
			} else if err != nil {
				return all, err
			}
		}
		if len(again) == len(waiting) {
			return all, failure
		}
		slices.Reverse(again)
		waiting = again
	}
	for i := range results {
		all.Affected += results[i].Affected
		if row := results[i].Rows.Cursor().Next(); row != nil {
			all.Rows.Append(row)
		}
	}
	return all, nil
}
