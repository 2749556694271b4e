package pgwire

import (
	"maps"
	"slices"
	"strings"
	"time"

	"github.com/quorate/quorate/internal/errcode"
	"github.com/quorate/quorate/internal/feature"
	"github.com/quorate/quorate/sqlplan"
)

// block is a transaction block, from BEGIN to COMMIT or ROLLBACK.
type block struct {
	failed     bool // an error has ended it, and only ROLLBACK is left
	continued  bool // the query string or pipeline with BEGIN has ended
	before     int  // number of queued steps before BEGIN
	queried    bool // a query was executed or queued
	savepoints []savepoint
	bytes      int // of savepoints
	cursors    int // number of DECLAREs
	// deadline is when transaction_timeout ends the session; zero: never.
	deadline time.Time
}

// savepoint has what ROLLBACK TO restores.
type savepoint struct {
	name     string
	settings map[string]string
	local    map[string]*string // implicitTx.local
	cursors  int                // block.cursors
	readOnly bool               // RELEASE restores it too
}

// bytes estimates the memory of a savepoint.
func (p *savepoint) bytes() int { return 256 + len(p.name) + 64*(len(p.settings)+len(p.local)) }

// savepoints returns how many savepoints the transaction has.
func (s *session) savepoints() int {
	if s.block == nil {
		return s.handlers
	}
	return len(s.block.savepoints) + s.handlers
}

// hasSnapshot reports whether all queries of the block see the same state of the database.
func (s *session) hasSnapshot() bool { return s.block != nil && s.isolation() > ReadCommitted }

// isolation returns the isolation level. READ UNCOMMITTED is READ COMMITTED, as in PostgreSQL.
func (s *session) isolation() Isolation {
	switch level, _ := s.setting("transaction_isolation"); level {
	case "repeatable read":
		return RepeatableRead
	case "serializable":
		return Serializable
	}
	return ReadCommitted
}

// openedView opens a read view for the next queries.
func (s *session) openedView(consistency Consistency, many bool) (ReadView, error) {
	version := s.tx.base.Version
	if s.hasSnapshot() || s.tx.long {
		s.tx.long = true
		return s.server.Backend.LongReadView(s.ctx, consistency, version, true)
	}
	if plan := s.tx.steps[0].portal.plan; plan.Calls { // it is the only step
		return s.server.Backend.LongReadView(s.ctx, consistency, version, !plan.Tableless)
	}
	return s.server.Backend.ReadView(s.ctx, consistency, version, many)
}

// beginBlock executes BEGIN.
func (s *session) beginBlock(plan *sqlplan.Plan) error {
	begins := s.block == nil
	if !begins {
		s.notice(severityWarning, errcode.Newf(errcode.ActiveSQLTransaction, "there is already a transaction in progress"))
	} else {
		s.block = &block{before: len(s.tx.steps), queried: len(s.tx.steps) > 0 || s.tx.view != nil}
	}
	if timeout := s.env.txTimeout; begins && timeout > 0 {
		s.block.deadline = time.Now().Add(timeout)
	}
	for _, setting := range plan.Settings {
		if err := s.set(setting, true); err != nil {
			if begins {
				s.block = nil
			}
			return err
		}
	}
	return nil
}

// checkMode refuses a setting that changes a mode of the block too late. name is in lower case.
func (s *session) checkMode(name string, setting sqlplan.Setting) error {
	b := s.block
	if b == nil || !b.queried && len(b.savepoints) == 0 {
		return nil
	}
	refuse := func(afterQuery, afterSavepoint string) error {
		if len(b.savepoints) > 0 {
			afterQuery = afterSavepoint
		}
		return errcode.Newf(errcode.ActiveSQLTransaction, "%s", afterQuery)
	}
	to := setting.Value
	if setting.Default {
		to, _ = s.setting("default_" + name)
	}
	switch current, _ := s.setting(name); {
	case name == "transaction_isolation" && !strings.EqualFold(to, current):
		return refuse("SET TRANSACTION ISOLATION LEVEL must be called before any query", "SET TRANSACTION ISOLATION LEVEL must not be called in a subtransaction")
	case name == "transaction_read_only" && s.env.readOnly:
		if canonical, _ := settingByName[name].check(to); canonical == "off" {
			return refuse("transaction read-write mode must be set before any query", "cannot set transaction read-write mode inside a read-only transaction")
		}
	}
	return nil
}

// endBlock executes COMMIT and ROLLBACK, and returns the command tag. chain: another block with the same modes follows.
func (s *session) endBlock(tag string, chain bool) (string, error) {
	if s.block.failed {
		tag = "ROLLBACK"
	}
	if err := s.runSteps(tag == "COMMIT"); err != nil {
		return "", err
	}
	var modes []sqlplan.Setting
	for _, name := range []string{"transaction_isolation", "transaction_read_only", "transaction_deferrable"} {
		if current, _ := s.setting(name); chain {
			modes = append(modes, sqlplan.Setting{Name: name, Value: current})
		}
	}
	s.block = nil
	if err := s.endWork(tag); err != nil || !chain {
		return tag, err
	}
	return tag, s.beginBlock(&sqlplan.Plan{Settings: modes})
}

// endWork commits what the session has done, or rolls it back. After an error too, the transaction has ended.
func (s *session) endWork(tag string) error {
	if tag == "ROLLBACK" {
		s.rollback()
		return nil
	}
	if err := s.commitOwn(); err != nil {
		return err
	}
	s.commit()
	return nil
}

// stepFailed is called when a queued step has failed. A BEGIN after it was not executed.
func (s *session) stepFailed(i int) {
	if s.block != nil && i < s.block.before {
		s.block = nil
	}
}

// continueBlock is called at the end of a query string or pipeline within a block. Between messages, a block without a
// snapshot holds no read view, so that idle ones cost nothing.
func (s *session) continueBlock() error {
	s.block.continued = true
	if s.own != nil {
		return nil
	}
	if s.hasSnapshot() && s.tx.view != nil && s.tx.long {
		return nil
	}
	if err := s.bufferOpen(); err != nil {
		return err
	}
	if s.tx.view != nil {
		s.tx.view.Close()
	}
	s.tx.clearSteps()
	s.tx = implicitTx{steps: s.tx.steps, tail: s.tx.tail, saved: s.tx.saved, local: s.tx.local}
	return nil
}

// checkFailed refuses a statement in a block that has failed, unless it ends the block. plan is nil if it has none.
func (s *session) checkFailed(plan *sqlplan.Plan) error {
	if s.block == nil || !s.block.failed || plan != nil && plan.Kind == sqlplan.Empty {
		return nil
	}
	if plan != nil && plan.Kind == sqlplan.Transaction && (plan.Tag == "COMMIT" || plan.Tag == "ROLLBACK") {
		return nil
	}
	return errcode.Newf(errcode.InFailedSQLTransaction, "current transaction is aborted, commands ignored until end of transaction block")
}

// savepointCommand executes SAVEPOINT, RELEASE and ROLLBACK TO.
func (s *session) savepointCommand(tag, name string) error {
	b := s.block
	if s.tx.writes {
		if err := s.runSteps(false); err != nil {
			return err
		}
	}
	if tag == "SAVEPOINT" {
		if s.own != nil {
			s.own.Savepoint()
		}
		p := savepoint{name, s.settings.save(), maps.Clone(s.tx.local), b.cursors, s.env.readOnly}
		b.savepoints = append(b.savepoints, p)
		b.bytes += p.bytes()
		return s.checkMemory()
	}
	i := len(b.savepoints) - 1
	for i >= 0 && b.savepoints[i].name != name {
		i--
	}
	if i < 0 {
		return errcode.Newf(errcode.InvalidSavepoint, "savepoint %q does not exist", name)
	}
	if tag == "RELEASE" {
		if s.own != nil {
			s.own.Release(i + 1)
		}
		s.advisory.keep(i)
		s.keepListening(i)
		if s.env.readOnly && !b.savepoints[i].readOnly {
			if s.tx.local == nil {
				s.tx.local = map[string]*string{}
			}
			s.settings.saveLocal("transaction_read_only", s.tx.local)
			s.settings.set("transaction_read_only", "off") // the value is valid
			s.settingsChanged()
		}
		b.cutSavepoints(i)
		return nil
	}
	if err := s.runSteps(false); err != nil {
		return err
	}
	if s.own != nil {
		if err := s.bufferOpen(); err != nil {
			return err
		}
		s.own.RollbackTo(i + 1)
	}
	s.advisory.rollback(s, i+1)
	s.rollbackListening(i + 1)
	b.cutSavepoints(i + 1)
	b.failed = false
	p := &b.savepoints[i]
	s.settings.restore(maps.Clone(p.settings))
	s.tx.local = maps.Clone(p.local)
	s.settingsChanged()
	for name, c := range s.portals {
		if c.cursor && !c.kept && c.number > p.cursors {
			s.dropPortal(name)
		}
	}
	return nil
}

// cutSavepoints keeps the first n savepoints.
func (b *block) cutSavepoints(n int) {
	for i := range b.savepoints[n:] {
		b.bytes -= b.savepoints[n+i].bytes()
	}
	b.savepoints = slices.Delete(b.savepoints, n, len(b.savepoints))
}

// lockTable executes LOCK TABLE.
func (s *session) lockTable(x *sqlplan.LockTable) error {
	if s.block == nil {
		return errcode.Newf(errcode.NoActiveSQLTransaction, "LOCK TABLE can only be used in transaction blocks")
	}
	if err := s.runSteps(false); err != nil {
		return err
	}
	if x.Mode == sqlplan.AccessShareLock && s.hasSnapshot() {
		return nil // it forbids others to change the definition, which does not change in a snapshot
	}
	if err := s.openOwn(); err != nil {
		return err
	}
	return s.own.LockTable(x)
}

// setConstraints executes SET CONSTRAINTS.
func (s *session) setConstraints(x *sqlplan.SetConstraints) error {
	if s.block == nil {
		s.notice(severityWarning, errcode.Newf(errcode.NoActiveSQLTransaction, "SET CONSTRAINTS can only be used in transaction blocks"))
		return nil
	}
	if err := s.runSteps(false); err != nil {
		return err
	}
	if !x.Immediate && x.Names == nil && s.schema().Level < feature.ClockReset {
		return nil // version 0.1.0 accepts this, and defers no others than usual
	}
	if err := s.openOwn(); err != nil {
		return err
	}
	return s.own.SetConstraints(x)
}

// failBlock ends what a block is doing after an error. Its settings stay until ROLLBACK, and its snapshot if ROLLBACK TO can
// follow.
func (s *session) failBlock() {
	s.block.failed, s.block.before = true, 0
	s.advisory.rollback(s, len(s.block.savepoints))
	failed := s.tx
	next := implicitTx{steps: failed.steps, tail: failed.tail, saved: failed.saved, local: failed.local}
	if len(s.block.savepoints) > 0 {
		for _, p := range s.portals {
			// ROLLBACK TO closes those that were declared later. Rows in a view that is about to be closed are lost.
			p.spared = p.cursor && p.rows != nil && (p.view != nil || p.state == portalDone || s.own != nil || s.hasSnapshot() && failed.long)
		}
	}
	if s.hasSnapshot() && failed.long && len(s.block.savepoints) > 0 {
		if failed.open != nil && failed.open.spared {
			next.open, s.tx.open = failed.open, nil
		}
		next.long = true
		next.view, next.consistency, next.base, next.schema = failed.view, failed.consistency, failed.base, failed.base
		s.tx.view = nil
	}
	if s.own != nil && len(s.block.savepoints) > 0 {
		if failed.open != nil && failed.open.spared {
			next.open, s.tx.open = failed.open, nil
		}
		own := s.own
		s.own = nil
		defer func() { s.own = own }()
	}
	s.closePortals()
	s.tx = next
	s.tx.clearSteps()
}
