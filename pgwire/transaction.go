package pgwire

import (
	"errors"
	"time"

	"github.com/quorate/quorate/internal/errcode"
	"github.com/quorate/quorate/internal/value"
	"github.com/quorate/quorate/sqlplan"
	"github.com/quorate/quorate/sqlplan/pgfunc"
)

// implicitTx is the implicit transaction of a simple query, or of the Executes up to Sync (PostgreSQL manual, sections
// 55.2.2.1 and 55.2.3). Its statements are queued as steps and executed together: in one read view if they only read,
// and otherwise in one command or, if that is not possible, one by one (own.go). tail has the other messages that belong between the results:
//
//	out ◄─ tail[0:b₀] result₀ tail[b₀:b₁] result₁ … tail[bₙ:]
//	                  ▲ steps[0]         ▲ steps[1]; bᵢ = steps[i].before
type implicitTx struct {
	steps []step
	tail  []byte
	// writes: a step writes, or has written.
	writes bool
	// statements counts those that read or write. A query string with several counts as one more.
	statements int

	// base is the schema of the database with which all steps are planned; nil: there are none. schema is base after
	// the DDL of earlier steps, except that in defined.
	base, schema *sqlplan.Schema
	defined      []*sqlplan.Plan

	// view is the read view after some reads were executed, and consistency is its consistency. open is the portal with
	// a running query; a read view can have only one.
	view        ReadView
	consistency Consistency
	open        *portal
	long        bool // view is for long

	// saved has the session's settings before the first SET, which an error restores. nil: there was no SET.
	saved map[string]string
	// local has the values from before SET LOCAL, which the end of the transaction restores. nil: the setting had its
	// default.
	local map[string]*string
}

// step is an Execute.
type step struct {
	portal  *portal
	maxRows uint32 // 0: all
	before  int    // position of its result in tail
}

// planAttempts is how often statements are planned again because the schema has changed.
const planAttempts = 10

// isOpen reports whether there are statements that Sync has not ended.
func (tx *implicitTx) isOpen() bool { return tx.base != nil || tx.view != nil }

// queue returns the buffer for the next message, which follows all queued results.
func (s *session) queue() *[]byte {
	if len(s.tx.steps) > 0 {
		return &s.tx.tail
	}
	return &s.out
}

// schema returns the schema for planning the next statement.
func (s *session) schema() *sqlplan.Schema {
	if s.own != nil {
		return s.own.Schema()
	}
	if s.tx.schema == nil {
		s.tx.base = s.server.Backend.Schema()
		s.tx.schema = s.withTemporary(s.tx.base)
	}
	for _, plan := range s.tx.defined {
		s.tx.schema = s.tx.schema.After(plan)
	}
	s.tx.defined = nil
	return s.tx.schema
}

// checkWritable refuses a statement that writes in a read-only transaction.
func (e *environment) checkWritable(plan *sqlplan.Plan) error {
	if plan.Kind == sqlplan.Write && e.readOnly && !plan.OnlyTemporary {
		return errcode.Newf(errcode.ReadOnlySQLTransaction, "cannot execute %s in a read-only transaction", plan.Tag)
	}
	return nil
}

// enqueue adds a step for a statement that reads or writes.
func (s *session) enqueue(p *portal, maxRows uint32) error {
	plan := p.plan
	if p.state == portalNew {
		if err := p.env.checkWritable(plan); err != nil {
			return err
		}
		s.tx.statements++
	}
	if err := s.checkMemory(); err != nil {
		return err
	}
	if s.block != nil {
		s.block.queried = true
	}
	if plan.Calls && s.own == nil && !s.needsTemporary(plan) && p.state == portalNew {
		return s.runCall(p, maxRows)
	}
	s.tx.steps = append(s.tx.steps, step{portal: p, maxRows: maxRows, before: len(s.tx.tail)})
	s.tx.writes = s.tx.writes || plan.Kind == sqlplan.Write
	if plan.Schema && p.state == portalNew && s.own == nil {
		s.schema()
		s.tx.defined = append(s.tx.defined, plan) // schema() applies it, which few transactions need
	}
	if p.state == portalNew {
		p.state = portalQueued
	}
	// Procedural code may change the schema and the settings with which the next statement is planned.
	if s.own != nil || plan.Interpreted != nil || s.tx.writes && (s.tx.view != nil || s.block != nil && s.block.continued) {
		return s.runSteps(false)
	}
	return nil
}

// runSteps executes the queued steps and sends their results, up to an error. last: the transaction ends after them.
func (s *session) runSteps(last bool) error {
	tx := &s.tx
	if last {
		s.prepareListening()
	}
	if len(tx.steps) == 0 {
		return nil
	}
	var err error
	switch {
	case s.needsOwn(last):
		err = s.runOwn()
	case tx.writes:
		err = s.runCommand()
	default:
		err = s.runReads(last)
	}
	tx.clearSteps()
	if s.block != nil {
		s.block.before = 0
	}
	return err
}

// clearSteps empties the queue.
func (tx *implicitTx) clearSteps() {
	clear(tx.steps)
	tx.steps = tx.steps[:0]
	if cap(tx.tail) > flushBytes {
		tx.tail = nil
	}
	tx.tail = tx.tail[:0]
}

// runReads executes steps that only read.
func (s *session) runReads(last bool) error {
	tx := &s.tx
	// Most transactions are a single query, for which a read view costs less.
	many := !last || len(tx.steps) > 1 || tx.view != nil
	return s.runEach(s.openView(many), func(st *step) error {
		err := s.runRead(st)
		for n := 0; n < planAttempts && errors.Is(err, ErrSchemaChanged); n++ {
			if err = s.replaceView(); err == nil {
				err = s.runRead(st)
			}
		}
		return err
	})
}

// runEach runs the queued steps one after the other, and sends what the client gets between them. failure is an error before
// the first.
func (s *session) runEach(failure error, run func(*step) error) error {
	tx := &s.tx
	if failure != nil {
		s.stepFailed(0)
		s.countFailures(tx.steps[:1], failure)
		return failure
	}
	sent := 0
	for i := range tx.steps {
		st := &tx.steps[i]
		s.out = append(s.out, tx.tail[sent:st.before]...)
		sent = st.before
		if err := run(st); err != nil {
			s.countFailures(tx.steps[i:i+1], err)
			s.stepFailed(i)
			return st.portal.locate(err)
		}
	}
	s.out = append(s.out, tx.tail[sent:]...)
	return nil
}

// replaceView handles a schema change that the query itself has found: it plans again and opens a new read view.
func (s *session) replaceView() error {
	s.tx.view.Close()
	s.tx.view = nil
	if err := s.planAgain(); err != nil {
		return err
	}
	return s.openView(false)
}

// openView opens the view for all reads. If the schema has changed, it plans them again. It replaces an earlier view
// with a weaker consistency. many: there may be more than one read.
func (s *session) openView(many bool) error {
	tx := &s.tx
	// Use the strongest consistency of all reads.
	consistency, queries, fixed := Stale, false, false
	for i := range tx.steps {
		if p := tx.steps[i].portal; p.state == portalQueued {
			consistency, queries = min(consistency, p.consistency()), true
			fixed = fixed || !p.plan.Tableless
		}
	}
	if fixed && s.hasSnapshot() {
		defer func() { tx.consistency = Linearizable }() // no other view replaces this one
	}
	if !queries {
		return nil // the steps only fetch more rows of earlier queries
	}
	if tx.view != nil {
		if tx.consistency <= consistency {
			return nil
		}
		if err := s.bufferOpen(); err != nil {
			return err
		}
		tx.view.Close()
		tx.view = nil
	}
	for range planAttempts {
		view, err := s.openedView(consistency, many)
		if err == nil {
			tx.view, tx.consistency = view, consistency
			return nil
		}
		if !errors.Is(err, ErrSchemaChanged) {
			return err
		}
		if err := s.planAgain(); err != nil {
			return err
		}
	}
	return errSchemaKeepsChanging()
}

// runRead starts or continues a portal's query and sends its rows.
func (s *session) runRead(st *step) error {
	tx, p := &s.tx, st.portal
	started, first := time.Now(), p.state == portalQueued
	if p.view != nil {
		p.view.SetContext(s.ctx)
	}
	if first {
		if err := s.bufferOpen(); err != nil {
			return err
		}
		rows, err := tx.view.Query(s.bound(p))
		if err != nil {
			return err
		}
		p.rows, p.state, tx.open = rows, portalOpen, p
		s.begin(p)
	}
	done, err := s.sendRows(p, st.maxRows)
	if err != nil {
		return err
	}
	if done {
		s.endCursor(p)
	}
	if first {
		s.server.Metrics.succeeded(kindRead, time.Since(started))
	}
	return nil
}

// bufferOpen reads the remaining rows of the open portal into memory, so that another query can use the read view.
func (s *session) bufferOpen() (err error) {
	p := s.tx.open
	if p == nil {
		return nil
	}
	s.tx.open = nil
	rows := p.rows
	defer func() {
		rows.Close()
		if err != nil {
			p.rows, p.state = nil, portalDone
		}
	}()
	var rest value.Rows
	for {
		row, err := rows.Next()
		if err != nil {
			return err
		}
		if row == nil {
			break
		}
		rest.Append(row)
		if s.memory+rest.Size() > s.server.MaxSessionBytes {
			return errcode.Newf(errcode.ProgramLimitExceeded, "the rest of a suspended portal takes more than %d bytes", s.server.MaxSessionBytes-s.memory).
				WithHint("Fetch all rows of one portal before executing another.")
		}
	}
	p.rows = packedRows{rest.Cursor()}
	if p.bytes > 0 {
		p.bytes += rest.Size()
		s.memory += rest.Size()
	}
	return nil
}

// packedRows are rows in memory.
type packedRows struct{ cursor *value.Cursor }

func (r packedRows) Next() ([]value.Value, error) { return r.cursor.Next(), nil }
func (r packedRows) Close()                       {}

// runCommand executes steps as one command, because at least one writes.
func (s *session) runCommand() error {
	tx := &s.tx
	started := time.Now()
	results, err := s.executeCommand()
	if pgfunc.IsNeedsInterpreter(err) { // such as for a trigger that the action of a foreign key fires
		return s.runOwn()
	}
	took := time.Since(started)
	if last := tx.steps[len(tx.steps)-1].portal; err != nil && last.described && last.state == portalQueued && len(results) == tx.queued() {
		results = results[:len(results)-1] // a deferred constraint has failed: in a query string, that is the last statement's error
	}
	sent, next := 0, 0 // next is an index of results
	for i := range tx.steps {
		st := &tx.steps[i]
		p := st.portal
		s.out = append(s.out, tx.tail[sent:st.before]...)
		sent = st.before
		if p.state == portalQueued {
			if next == len(results) {
				if err == nil {
					panic("pgwire: the backend has returned fewer results than statements")
				}
				s.countFailures(tx.steps[i:i+1], err)
				s.stepFailed(i)
				return p.locate(err)
			}
			result := &results[next]
			next++
			p.rows, p.state = packedRows{result.Rows.Cursor()}, portalOpen
			if countsChanges(p.plan) {
				p.affected = result.Affected
			}
			s.server.Metrics.succeeded(kindOf(p.plan), took)
			s.begin(p)
		}
		if _, err := s.sendRows(p, st.maxRows); err != nil {
			return p.locate(err)
		}
	}
	if err != nil {
		return err // an error of the whole command
	}
	s.out = append(s.out, tx.tail[sent:]...)
	return nil
}

// queued returns how many statements the steps have that were not executed yet.
func (tx *implicitTx) queued() int {
	portals := make(map[*portal]bool)
	for i := range tx.steps {
		if p := tx.steps[i].portal; p.state == portalQueued {
			portals[p] = true
		}
	}
	return len(portals)
}

// executeCommand executes the statements of the steps. If the schema has changed, it plans them again.
func (s *session) executeCommand() ([]value.Result, error) {
	tx := &s.tx
	for range planAttempts {
		statements := make([]sqlplan.Bound, 0, len(tx.steps))
		var last *portal
		for i := range tx.steps {
			p := tx.steps[i].portal
			if p.state != portalQueued || p.inCommand {
				continue
			}
			if err := checkInCommand(p.plan); err != nil {
				return nil, err
			}
			p.inCommand, last = true, p
			statements = append(statements, s.bound(p))
		}
		for i := range tx.steps {
			tx.steps[i].portal.inCommand = false
		}
		if last == nil {
			return nil, nil // the steps only fetch more rows of earlier statements
		}
		results, err := s.server.Backend.Execute(s.ctx, statements)
		s.sequences.note(results)
		if !errors.Is(err, ErrSchemaChanged) {
			return results, err
		}
		if err := s.planAgain(); err != nil {
			return nil, err
		}
	}
	return nil, errSchemaKeepsChanging()
}

// checkInCommand refuses a read that only this node can execute, beside statements that write.
func checkInCommand(plan *sqlplan.Plan) error {
	if !plan.Local {
		return nil
	}
	return errcode.Newf(errcode.FeatureNotSupported, "a query on this node, its session or the system catalogues cannot run in one transaction with statements that write").
		WithHint("Send it in a transaction of its own.")
}

// planAgain plans the queued steps with the newest schema.
func (s *session) planAgain() error {
	tx := &s.tx
	base := s.server.Backend.Schema()
	if base == tx.base {
		// This node has not yet applied the schema change.
		if err := s.server.Backend.CatchUp(s.ctx); err != nil {
			return err
		}
		base = s.server.Backend.Schema()
	}
	tx.base, tx.schema, tx.defined = base, s.withTemporary(base), nil
	for i := range tx.steps {
		p := tx.steps[i].portal
		if p.state != portalQueued {
			continue
		}
		if p.schema != tx.schema {
			if err := s.planPortal(p, tx.schema); err != nil {
				return p.locate(err)
			}
		}
		if p.plan.Schema {
			tx.schema = tx.schema.After(p.plan)
		}
	}
	return nil
}

// commit ends the implicit transaction after its steps were executed.
func (s *session) commit() {
	s.commitListening()
	for _, p := range s.portals {
		p.kept = p.hold
	}
	if s.tx.local != nil {
		s.settings.restoreLocal(s.tx.local)
		s.settingsChanged()
	}
	s.endTransaction()
}

// rollback ends the implicit transaction without executing the queued steps.
func (s *session) rollback() {
	if s.tx.saved != nil {
		s.settings.restore(s.tx.saved)
		s.settingsChanged()
	}
	s.endTransaction()
}

// endTransaction closes the portals and the read view.
func (s *session) endTransaction() {
	s.closePortals()
	s.advisory.rollback(s, 0)
	s.rollbackListening(0)
	s.tx.clearSteps()
	s.tx = implicitTx{steps: s.tx.steps, tail: s.tx.tail}
}

// closePortals closes the read view and the transaction's portals.
func (s *session) closePortals() {
	for name, p := range s.portals {
		if !p.kept && !p.spared {
			s.dropPortal(name)
		}
		p.spared = false
	}
	s.closeOpen()
	if s.tx.view != nil {
		s.tx.view.Close()
		s.tx.view = nil
	}
	if s.own != nil {
		s.own.Close()
		s.own = nil
	}
}

// closeOpen ends the open portal's query.
func (s *session) closeOpen() {
	if s.tx.open != nil {
		s.tx.open.rows.Close()
		s.tx.open = nil
	}
}

func (s *session) countFailures(steps []step, err error) {
	e, _ := clientError(s.ctx, err)
	for i := range steps {
		s.server.Metrics.failed(kindOf(steps[i].portal.plan), e.Code)
	}
}

// checkMemory returns an error if the session exceeds MaxSessionBytes.
func (s *session) checkMemory() error {
	bytes := s.memory + len(s.tx.tail) + len(s.tx.steps)*64
	if s.block != nil {
		bytes += s.block.bytes
	}
	if bytes > s.server.MaxSessionBytes {
		return errcode.Newf(errcode.ProgramLimitExceeded, "prepared statements and pipelined messages take %d bytes, the limit is %d",
			bytes, s.server.MaxSessionBytes).WithHint("Close prepared statements, or send Sync more often.")
	}
	return nil
}
