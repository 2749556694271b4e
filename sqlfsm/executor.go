package sqlfsm

import (
	"cmp"
	"slices"

	"github.com/quorate/quorate/internal/errcode"
	"github.com/quorate/quorate/internal/feature"
	"github.com/quorate/quorate/internal/sqlite"
	"github.com/quorate/quorate/internal/value"
	"github.com/quorate/quorate/sqlfsm/sequences"
	"github.com/quorate/quorate/sqlplan"
)

// executor executes the statements of commands on one connection: the replicated database's in the state machine, or
// that of a private copy in an interactive transaction.
type executor struct {
	writer     *connection
	own        ownStatements
	meta       meta            // as of the last applied entry, whether its batch is committed or not
	budget     budget          // the instruction budget of the running statement
	violations violations      // for errors
	highest    bool            // the running statement used the highest rowid
	retyped    map[string]bool // relations whose column types were changed since the schema was published, by folded name
	pending    bool            // a full text index may hold words of the running entry in memory
	effects    effects
	reads      func(tables []string) // is told what statements read; nil: nobody wants to know
	clears     func(tables []string) // is told prepared.cleared; nil: nobody wants to know
	// notified are the notifications of the running entry or statement.
	notified notifications
	tables   map[string]*rowTable // by name, those of which rows were changed one by one
	rows     rowWriter
	// sequences are as of the last statement. writer.sequences is what the functions use.
	sequences sequences.Memory
}

// runOwn runs a prepared internal statement.
func (x *executor) runOwn(s *sqlite.Stmt, args ...value.Value) error {
	x.writer.guard.class = internal
	return s.Run(args...)
}

// runStatement runs one statement. alone: the command has no other.
func (x *executor) runStatement(s *statement, result *value.Result, collect, alone bool) error {
	if !s.schema || x.meta.level < feature.ClockReset || x.writer.guard.loading {
		return x.runPlain(s, result, collect, alone)
	}
	// As in PostgreSQL, DROP TABLE carries out no actions of foreign keys. The planner refuses it if others reference the table.
	if err := x.writer.db.Configure(sqlite.ForeignKeys, false); err != nil {
		return err
	}
	err := x.runPlain(s, result, collect, alone)
	return cmp.Or(err, x.writer.db.Configure(sqlite.ForeignKeys, true))
}

func (x *executor) runPlain(s *statement, result *value.Result, collect, alone bool) error {
	cl := writing
	if s.schema {
		cl = defining
		if maintenanceVerb(s.sql) == "ANALYZE" {
			// ANALYZE writes a row for each table in the order of a hash table, which depends on its former content.
			if err := x.forgetSchema(); err != nil {
				return err
			}
		}
	}
	x.highest = false
	x.budget.reset()
	x.writer.guard.start(cl)
	p := x.writer.cache.getBytes(s.sql)
	if p == nil || p.class != cl {
		var err error
		if p, err = x.writer.prepare(string(s.sql), cl); err != nil {
			return x.explain(nil, err)
		}
	}
	if p.commandsIndex() {
		x.writer.cache.release(p)
		if err := x.forgetSchema(); err != nil {
			return err
		}
		var err error
		if p, err = x.writer.prepare(string(s.sql), cl); err != nil {
			return x.explain(nil, err)
		}
	}
	if p.analyze && !alone {
		// If a later statement failed, the statistics on disk would be undone, but not those in this connection.
		x.writer.cache.release(p)
		return notSupported("ANALYZE must be alone in its command")
	}
	if x.reads != nil {
		x.reads(p.reads)
	}
	collect = collect && s.hasRows
	err := x.executeWithTriggers(p, s, result, collect)
	if err != nil {
		err = x.explain(p, err) // while the connection still has the statement
	}
	x.writer.cache.release(p)
	// If the failure has ended the transaction, endEntry must see that, and applyBatch forgets the schema.
	if s.schema && !x.writer.db.Autocommit() {
		if err != nil {
			return cmp.Or(x.forgetSchema(), err)
		}
		if err = x.redefined(p.redefines); err == nil {
			err = x.changeTypes(s)
		}
	}
	return err
}

// execute steps through a statement.
func (x *executor) execute(p *prepared, s *statement, result *value.Result, collect bool) error {
	args := s.args
	if n := p.Parameters(); n < len(args) && x.meta.level >= feature.ClockReset { // the statement does not depend on the last ones
		args = args[:n]
	}
	if err := p.Bind(args); err != nil {
		return err
	}
	if err := x.useFullText(p, s); err != nil {
		return err
	}
	x.effects.volume, x.effects.steps = 0, 0
	x.writer.expressions.Reset()
	x.writer.changes.Reset()
	x.budget.start(p, s)
	defer x.budget.end()
	x.writer.writing = !s.schema && !x.writer.guard.loading
	defer func() { x.writer.writing = false }()
	for {
		more, err := p.Step()
		if err != nil {
			return err
		}
		if x.budget.exhausted() { // SQLite may go on after a failed allocation
			return x.budget.exceeded()
		}
		if !more {
			break
		}
		row := p.Row()
		x.effects.resultRow(row)
		if collect {
			result.Rows.Append(row)
		}
	}
	if x.highest {
		return errHighestRowID()
	}
	// After DDL and SELECT, SQLite still returns the count of the statement before.
	if !s.schema && !p.ReadOnly() {
		result.Affected = x.writer.db.Changes()
	}
	if x.clears != nil { // for a trigger on a view, result.Affected is 0
		x.clears(p.cleared)
	}
	x.effects.statement(result.Affected)
	return x.effects.failure
}

// Writing implements pgfunc.WritingContext.
func (c *connection) Writing() bool { return c.writing }

// redefined updates what depends on the schema after a successful DDL statement. Plans, and with them the order of rows,
// must be those of a node that reads the schema from the file. SQLite's schema in memory is the same as the stored one
// (TestSchemaInMemory), except for the cases below.
func (x *executor) redefined(done redefinition) error {
	if err := x.flushFullText(); err != nil {
		return err
	}
	before := x.writer.schema
	table, err := x.writer.readSchemaTable(before, done)
	if err == nil {
		err = x.identify(before, table)
	}
	if err != nil {
		return err
	}
	x.writer.schema = table
	// SQLite may have other statistics in memory than in the file. And it remembers the columns of a view that reads a
	// module's table, such as json_each, even after another object has taken that name.
	stale := table.analyzed || slices.ContainsFunc(done.created, func(name string) bool { return len(before.views.on[sqlplan.FoldName(name)]) > 0 })
	if done.other || stale {
		return x.forgetSchema()
	}
	x.forgetStatements()
	x.writer.db.KeepSchema() // endEntry and applyBatch forget it when they undo DDL
	return nil
}

// checkSchema checks the schema after DDL.
func (x *executor) checkSchema() *errcode.Error {
	if refused := x.writer.schema.views.checkAll(); refused != nil {
		return refused
	}
	// ALTER TABLE … RENAME does not tell the authorizer the new name.
	if x.writer.schema.reserved != ownObjects(x.meta.level) {
		return errcode.Newf(errcode.InsufficientPrivilege, "names that begin with %s are reserved", reservedPrefix)
	}
	return nil
}

// forgetStatements drops what depends on the previous schema. SQLite would recompile cached statements by itself, but
// would count the instructions of the failed attempt.
func (x *executor) forgetStatements() {
	x.writer.cache.clear()
	x.violations.forget()
	x.rows.forget()
	clear(x.tables)
}

// forgetSchema also drops SQLite's schema in memory, which depends on the connection's history: statistics stay when
// the transaction that loaded them is rolled back, and when their index is dropped.
func (x *executor) forgetSchema() error {
	if err := x.flushFullText(); err != nil {
		return err
	}
	x.forgetStatements()
	// The pragma takes effect when it is prepared.
	return x.writer.script("PRAGMA writable_schema=RESET")
}

func errHighestRowID() *errcode.Error {
	return errcode.Newf(errcode.NumericValueOutOfRange, "the row number 9223372036854775807 cannot be used").
		WithHint("It is the highest possible one: no row could follow it.")
}
