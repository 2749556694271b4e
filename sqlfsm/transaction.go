package sqlfsm

import (
	"cmp"
	"context"
	"crypto/rand"
	"encoding/binary"
	"errors"
	"iter"

	"github.com/quorate/quorate/internal/errcode"
	"github.com/quorate/quorate/internal/sqlite"
	"github.com/quorate/quorate/internal/value"
	"github.com/quorate/quorate/sqlplan"
)

// Transaction is an interactive transaction. It runs on a private copy of the database, so it neither waits for the log
// nor holds it up. AppendTransaction encodes what it has changed as an entry. One goroutine uses it.
type Transaction struct {
	ReadView
	w     *workspace
	index uint64 // of the state that it began with, or has moved to
	base  uint64 // that state's version of the schema
	lost  bool   // the copy has lost the transaction's changes: they have to be made again
	// levels has what was done before the first savepoint, between it and the next, and so on.
	levels []transactionLevel
	// last is what the last statement has done, until Keep or Undo, and before is the schema that it has seen.
	last      *transactionPart
	violates  bool // the last statement has left a deferred foreign key violated
	before    *publishedSchema
	schemas   uint64              // number of schemas that the transaction has defined
	sequences map[string]sequence // by AUTOINCREMENT table
	reads     map[string]bool     // tables that a SERIALIZABLE transaction has read; nil: it is another one
	numbers   *transactionSequences
	modes     *constraintModes
	temporary *Temporary // that it began with, or nil
	ids       temporaryIDs
	defining  *sqlplan.Plan // see Defining
	continued bool          // a part of it was kept
	spilled   spillFile
	// encoded are the parts for the entry of the COMMIT, and pieces counts those that were sent ahead.
	encoded []byte
	pieces  uint64
}

type transactionLevel struct {
	parts []*transactionPart
	shown *publishedSchema // at its beginning
	modes *constraintModes // at its beginning
}

// ErrRowsChanged is returned by Transaction.Refresh if others have changed rows that the last statement has met. It was
// undone, and can be executed again.
var ErrRowsChanged = errors.New("sqlfsm: rows of the last statement have changed")

// Begin opens a transaction on the newest state that this node has applied. When ctx ends, so do its statements, with ctx's
// error. A serializable one can be committed only if no table that it has read has changed since. The caller must call
// Close.
func (f *FSM) Begin(ctx context.Context, serializable bool) (*Transaction, error) {
	return f.BeginWith(ctx, serializable, nil)
}

// BeginWith is Begin for a session with temporary relations, which may be nil.
func (f *FSM) BeginWith(ctx context.Context, serializable bool, temporary *Temporary) (*Transaction, error) {
	w, err := f.takeWorkspace()
	if err != nil {
		return nil, err
	}
	w.reader.ctx = ctx
	w.writer.setClock(f.options.Now())
	t := &Transaction{ReadView: ReadView{fsm: f, reader: w.reader, many: true}, w: w, sequences: make(map[string]sequence)}
	if serializable {
		t.reads = make(map[string]bool)
		w.reads = t.note
	} else {
		w.reads = nil
	}
	t.numbers = newTransactionSequences(t)
	w.writer.sequences = t.numbers
	t.useTemporary(temporary)
	if err := t.begin(); err != nil {
		t.Close()
		return nil, err
	}
	return t, nil
}

func (t *Transaction) begin() error {
	t.reader.mu.Lock()
	defer t.reader.mu.Unlock()
	t.reader.view = &t.ReadView
	if err := t.open(); err != nil {
		return t.explainWrite(err)
	}
	t.levels = []transactionLevel{{shown: t.shown}}
	return nil
}

// open makes the workspace a copy of the newest state. After an error, nothing but another open can follow.
func (t *Transaction) open() error {
	err := t.tryOpen()
	if err != nil {
		t.end()
		t.ended = true
	}
	return err
}

func (t *Transaction) tryOpen() error {
	f, w := t.fsm, t.w
	if err := f.failed(); err != nil {
		return err
	}
	f.committing.RLock()
	if w.reader.file != f.readers.current.Load() {
		f.committing.RUnlock()
		return errcode.Newf(errcode.SerializationFailure, "this node has replaced its database since the transaction began").
			WithHint("Repeat the transaction.")
	}
	t.reader.since.Store(f.written.Load())
	err := w.overlay.Begin()
	t.index, t.shown = f.applied.Load().index, f.published.Load()
	f.committing.RUnlock()
	if err != nil {
		return err
	}
	t.ended, t.shown = false, t.temporary.over(t.shown)
	t.base = t.shown.schema.Version
	t.version = t.base
	return t.start()
}

// start begins SQLite's transaction on the copy.
func (t *Transaction) start() error {
	w := t.w
	w.meta.level, w.meta.schemaVersion = t.shown.schema.Level, t.base
	w.writer.schema = t.shown.table
	if w.defined {
		w.defined = false
		if err := w.forgetSchema(); err != nil {
			return err
		}
	}
	if w.version != t.base {
		w.version = t.base
		w.forgetStatements()
	}
	w.retyped = make(map[string]bool)
	t.numbers.loaded = false
	t.lost = false
	if err := w.runOwn(w.own.begin); err != nil {
		return err
	}
	if err := t.addTemporary(); err != nil {
		return err
	}
	return t.deferConstraints()
}

// Schema returns the schema that the transaction sees. Statements must be planned with it.
func (t *Transaction) Schema() *sqlplan.Schema { return t.shown.schema }

// Base returns the version of the database's schema on which the transaction is.
func (t *Transaction) Base() uint64 { return t.base }

// Defining is called before the parts of DDL are executed. The transaction can move to a newer schema only while the plan is valid for it.
func (t *Transaction) Defining(whole *sqlplan.Plan) { t.defining, t.continued = whole, false }

// Index returns the index of the state that the transaction sees, apart from its own changes.
func (t *Transaction) Index() uint64 { return t.index }

// Changed reports whether the transaction has changed anything in the database, so that it needs an entry.
func (t *Transaction) Changed() bool {
	for p := range t.parts() {
		if p.statement != nil && !p.temporary || p.rows.written() || len(p.notified.list) > 0 {
			return true
		}
	}
	return false
}

// parts returns what the transaction has done before its last statement.
func (t *Transaction) parts() iter.Seq[*transactionPart] {
	return func(yield func(*transactionPart) bool) {
		for _, l := range t.levels {
			for _, p := range l.parts {
				if !yield(p) {
					return
				}
			}
		}
	}
}

// Query starts a query.
func (t *Transaction) Query(b sqlplan.Bound) (*Rows, error) {
	t.reader.mu.Lock()
	err := t.ready(b.Plan)
	if err == nil && t.numbers.loaded && len(t.numbers.own) > 0 {
		err = t.w.saveSequences() // the query may read their rows
	}
	err = t.explainWrite(err)
	t.reader.mu.Unlock()
	if err != nil {
		return nil, err
	}
	rows, err := t.ReadView.Query(b)
	if err == nil && t.reads != nil {
		t.note(rows.statement.reads)
	}
	return rows, err
}

func (t *Transaction) note(tables []string) {
	for _, name := range tables {
		t.reads[name] = true
	}
}

// ready prepares the copy for a statement.
func (t *Transaction) ready(plan *sqlplan.Plan) error {
	if t.tooOld() {
		return errTooOld(t.fsm.options.ReaderAgeBytes)
	}
	if t.lost {
		if err := t.remake(false); err != nil {
			return err
		}
	}
	if plan.SchemaVersion != t.shown.schema.Version {
		return ErrSchemaChanged
	}
	if !plan.Catalog && (plan.Interpreted == nil || t.Nested()) { // procedural code may read the catalogues
		return nil
	}
	if t.reader.catalog != nil && (t.reader.catalog != t.shown || t.reader.database != plan.Database) {
		if t.Nested() {
			return notSupported("this function cannot read the system catalogues here").WithHint("Call it by name.")
		}
		// SQLite cannot detach what the open transaction has read.
		t.w.undo()
		if err := errors.Join(t.reader.detachCatalog(), t.remake(false)); err != nil {
			return err
		}
	}
	if !plan.Catalog {
		return nil
	}
	return t.attachCatalog(plan.Database)
}

// Execute executes a statement that writes. Keep or Undo must follow before the next one. After an error it has changed
// nothing.
func (t *Transaction) Execute(b sqlplan.Bound) (result value.Result, err error) {
	t.reader.mu.Lock()
	defer t.reader.mu.Unlock()
	if err := t.ready(b.Plan); err != nil {
		return result, t.explainWrite(err)
	}
	if t.reader.session = b.Session; t.Nested() {
		return t.executeNested(b)
	}
	if b.Plan.Schema {
		if verb := maintenanceVerb([]byte(b.Plan.SQL)); verb != "" {
			return result, errcode.Newf(errcode.ActiveSQLTransaction, "%s cannot run inside a transaction block", verb)
		}
	}
	w := t.w
	if err := t.deferConstraints(); err != nil {
		return result, t.explainWrite(err)
	}
	if err := w.runOwn(w.own.savepoint); err != nil {
		return result, t.explainWrite(err)
	}
	t.before = t.shown
	s := statement{schema: b.Plan.Schema, hasRows: b.Plan.Columns != nil, sql: []byte(b.Plan.SQL), types: b.Plan.Types, args: b.Args}
	t.last = &transactionPart{}
	w.events, w.notified = w.events[:0], notifications{}
	t.numbers.begin()
	if s.schema {
		t.last.temporary, t.last.whole = b.Plan.DefinesTemporary(), cmp.Or(t.defining, b.Plan)
		if t.last.temporary || t.continued {
			t.last.whole = nil
		}
		t.last.statement, t.last.micros = &b, w.writer.micros
		rand.Read(t.last.seed[:])
		err = t.define(t.last)
	} else {
		w.watch()
		w.nesting = nesting{writable: true}
		if in := w.interpreter(); in != nil {
			in.Attempt()
		}
		w.writer.db.IgnoreForeignKeys(w.explaining)
		err = t.runPlan(b, &s, &result)
		w.writer.db.IgnoreForeignKeys(false)
		w.nesting = nesting{}
		if refused := w.unwatch(); refused != nil {
			err = refused
		}
		if err == nil {
			err = t.last.rows.addAll(w)
		}
		t.last.notified = w.notified
		if err == nil && t.last.notified.bytes > 0 {
			err = t.checkNotifications()
		}
	}
	if err == nil && t.heldBytes() > transactionBytes {
		err = errcode.Newf(errcode.ProgramLimitExceeded, "the transaction holds more than %d MiB of changed rows in memory", transactionBytes>>20).
			WithHint("Release savepoints, make deferred unique constraints immediate, or split the transaction.")
	}
	if err != nil {
		err = t.explainWrite(err)
		t.undo()
		return value.Result{}, err
	}
	t.violates = w.writer.db.DeferredForeignKeys()
	result.Numbers = t.numbers.numbers()
	return result, nil
}

// runRows executes a statement once, or for each of rows (sqlplan.Bound.Rows).
func (w *workspace) runRows(s *statement, rows [][]value.Value, result *value.Result) error {
	if rows == nil {
		return w.runStatement(s, result, true, false)
	}
	affected := int64(0)
	for i, args := range rows {
		s.args = args
		if err := w.runStatement(s, result, false, false); err != nil {
			return &sqlplan.RowError{Row: i, Err: err}
		}
		affected += result.Affected
	}
	result.Affected = affected
	return nil
}

// transactionBytes bounds the changed rows that a transaction cannot spill.
const transactionBytes = 31 << 20

// Changes returns in how many rows the transaction has met a change, without the last statement.
func (t *Transaction) Changes() (n int) {
	for p := range t.parts() {
		if n += len(p.rows.list); p.rows.spilled != nil {
			n += p.rows.spilled.count
		}
	}
	return n
}

// Bytes returns about how much the changed rows take in the log.
func (t *Transaction) Bytes() (n int) {
	for p := range t.parts() {
		n += p.rows.bytes
	}
	return n
}

// heldBytes is Bytes for the rows in memory.
func (t *Transaction) heldBytes() (n int) {
	for p := range t.parts() {
		if p.rows.spilled == nil {
			n += p.rows.bytes
		}
	}
	return n
}

// define executes the DDL of a part. It also describes the new schema, once for each schema of the database.
func (t *Transaction) define(p *transactionPart) error {
	w, b := t.w, p.statement
	w.defined = true
	if err := t.numbers.load(); err != nil {
		return err
	}
	w.sequences.Begin()
	if err := t.numbers.define(b.Plan.Types, p.defined != nil); err != nil {
		return err
	}
	w.writer.random.Seed(p.seed)
	defer w.writer.seedReader() // later statements must not get the same numbers again
	run := func() error {
		return w.runStatement(&statement{schema: true, sql: []byte(b.Plan.SQL), types: b.Plan.Types, args: b.Args}, new(value.Result), false, false)
	}
	var err error
	if p.temporary {
		err = t.defineTemporary(p, run)
	} else {
		err = run()
	}
	if err != nil {
		return err
	}
	if refused := w.checkSchema(); refused != nil {
		return refused
	}
	if p.defined == nil || p.base != t.base {
		p.base = t.base
		t.schemas++
		schema, err := w.writer.describeSchema(t.shown, w.writer.schema, w.retyped)
		if err != nil {
			return err
		}
		w.sequences.Definitions(schema)
		schema.Version, schema.Level = ownSchema|t.schemas, t.shown.schema.Level
		p.defined = &publishedSchema{schema, w.writer.schema}
	}
	clear(w.retyped)
	t.shown, w.writer.schema = p.defined, p.defined.table
	return w.writer.query("UPDATE main._quorate_meta SET schema_version = ?1", nil, value.Int(int64(t.shown.schema.Version)))
}

// ownSchema marks the versions of schemas that exist only in a transaction.
const ownSchema = 1 << 63

// Keep makes the last statement a part of the transaction. If a deferrable unique constraint that is immediate is violated, it
// undoes the statement and returns an error.
func (t *Transaction) Keep() error {
	t.reader.mu.Lock()
	defer t.reader.mu.Unlock()
	t.use()
	if t.shown.schema.HasDeferrableKeys() && !t.lost && !t.ended {
		err := t.checkUnique(&t.last.rows, func(table string, c *sqlplan.Constraint) bool { return !t.modes.deferred(table, c) })
		if err != nil {
			t.undo()
			return err
		}
	}
	if in := t.w.interpreter(); in != nil {
		in.Keep()
	}
	t.levels[len(t.levels)-1].add(t.last)
	t.continued = t.continued || t.defining != nil && t.last.whole != nil
	t.last = nil
	if err := t.spill(); err != nil {
		t.lost = true
		return err
	}
	if t.lost || t.ended {
		return nil
	}
	return t.explainWrite(t.w.runOwn(t.w.own.release))
}

// add adds a part. Changes of rows that follow others become one part with them.
func (l *transactionLevel) add(p *transactionPart) {
	if n := len(l.parts); n > 0 && p.statement == nil && l.parts[n-1].statement == nil && p.rows.spilled == nil && l.parts[n-1].rows.spilled == nil {
		l.parts[n-1].rows.merge(&p.rows)
		l.parts[n-1].notified.join(&p.notified)
		return
	}
	l.parts = append(l.parts, p)
}

// Undo undoes the last statement.
func (t *Transaction) Undo() {
	t.reader.mu.Lock()
	defer t.reader.mu.Unlock()
	t.undo()
}

func (t *Transaction) undo() {
	w := t.w
	// After DDL, making everything again is simpler than to restore what was known of the schema.
	defined := t.last != nil && t.last.statement != nil
	t.last, t.shown = nil, t.before
	if defined {
		t.numbers.prune()
	}
	// SQLite may have undone the whole transaction.
	t.lost = t.lost || defined || w.writer.db.Autocommit() || errors.Join(w.runOwn(w.own.rollbackTo), w.runOwn(w.own.release)) != nil
}

// Savepoint begins a part of the transaction that RollbackTo can undo. Savepoints are numbered from 1.
func (t *Transaction) Savepoint() {
	if w := t.w; t.Nested() {
		w.nesting.savepoints = append(w.nesting.savepoints, nestedSavepoint{len(w.events), len(w.notified.list)})
		return
	}
	t.levels = append(t.levels, transactionLevel{shown: t.shown, modes: t.modes})
}

// RollbackTo undoes everything since a savepoint, which remains.
func (t *Transaction) RollbackTo(savepoint int) {
	t.reader.mu.Lock()
	defer t.reader.mu.Unlock()
	if t.Nested() {
		t.w.rollbackNested(savepoint - len(t.levels))
		return
	}
	t.lost = t.lost || t.last != nil // it has failed after Execute
	t.last = nil
	for _, l := range t.levels[savepoint:] {
		t.lost = t.lost || len(l.parts) > 0
	}
	t.shown, t.modes = t.levels[savepoint].shown, t.levels[savepoint].modes
	t.levels = append(t.levels[:savepoint], transactionLevel{shown: t.shown, modes: t.modes})
	t.numbers.prune()
}

// Release removes a savepoint and those after it, and keeps what was done since.
func (t *Transaction) Release(savepoint int) {
	if n := &t.w.nesting; t.Nested() {
		n.savepoints = n.savepoints[:savepoint-len(t.levels)]
		return
	}
	if savepoint == len(t.levels) {
		return
	}
	into := &t.levels[savepoint-1]
	for _, l := range t.levels[savepoint:] {
		for _, p := range l.parts {
			into.add(p)
		}
	}
	t.levels = t.levels[:savepoint]
	if len(into.parts) > 0 {
		t.spill() // after a failure the rows stay in memory
	}
}

// AppendTransaction appends the encoded command that commits the transaction to dst, after Encode.
func (t *Transaction) AppendTransaction(dst []byte, h *Header, id TransactionID) []byte {
	own := *h
	own.Kind, own.SchemaVersion = KindTransaction, t.base
	dst = binary.AppendUvarint(appendHeader(dst, &own), id.Number)
	if id.Since > 0 {
		dst = binary.AppendUvarint(append(dst, partIdentified), id.Since)
	}
	if t.reads != nil {
		dst = appendReads(dst, t.index, t.reads)
	}
	if t.pieces > 0 {
		dst = binary.AppendUvarint(append(dst, partPieces), t.pieces)
	}
	dst = append(dst, t.encoded...)
	if positions := t.numbers.positions(); positions != nil {
		dst = (&transactionPart{statement: positions}).append(dst)
	}
	return t.appendNotifications(dst)
}

// explainWrite returns the error for the client.
func (t *Transaction) explainWrite(err error) error {
	var known *errcode.Error
	if err == nil || err == ErrRowsChanged || err == ErrSchemaChanged || errors.As(err, &known) && known.Code != errcode.QueryCanceled {
		return err
	}
	var e *sqlite.Error
	if failure := t.w.overlay.Failure(); failure != nil && errors.As(err, &e) && t.reader.ctx.Err() == nil && !t.tooOld() {
		return errcode.Newf(errcode.InternalError, "the transaction's copy of the database failed: %v", failure)
	}
	return t.explain(nil, err)
}
