package sqlfsm

import (
	"context"
	"errors"
	"fmt"
	"math/rand/v2"
	"strings"

	"github.com/quorate/quorate/internal/errcode"
	"github.com/quorate/quorate/internal/sqlite"
)

// workspace is a connection to a private copy of the database, on which an interactive transaction runs.
type workspace struct {
	executor
	reader   *reader // the same connection, for queries
	overlay  *sqlite.Overlay
	catalogs catalogs // those of schemas that the transaction has defined
	version  uint64   // of the schema that the connection's statements were compiled with
	salt     uint64   // for locks that exclude nobody
	defined  bool     // the schema was changed: SQLite may have one in memory that does not exist any more

	nesting   nesting
	deferring bool // foreign keys may be deferred otherwise than they were declared

	// While a statement runs, the hook adds the changes of rows to events.
	watching bool
	events   []rowEvent
	bytes    int
	table    sqlite.Name // of the last event, with its text
	name     string
	fullText bool  // a full text index was written
	failure  error // from reading a row
	// explaining: the statement is executed to find out which foreign key it violates, and violated ones do not stop it.
	explaining bool
}

// eventBytes bounds the changes of one statement, before they are reduced to one for each row.
const eventBytes = 128 << 20

// openWorkspace opens a workspace on the database as it is now.
func (f *FSM) openWorkspace() (*workspace, error) {
	overlay, err := sqlite.OpenOverlay(f.path)
	if err != nil {
		return nil, err
	}
	c := &connection{db: overlay.Conn, cache: newCache(readerStatements), random: rand.NewChaCha8([32]byte{})}
	r := &reader{connection: c, ctx: context.Background()}
	r.since.Store(noView)
	w := &workspace{overlay: overlay, salt: rand.Uint64(), reader: r, executor: executor{writer: c, budget: budget{maxSteps: unlimitedSteps, maxBytes: statementBytes, maxHeld: statementHeldBytes}}}
	r.workspace = w
	w.setHooks(f)
	if err := w.prepare(); err != nil {
		return nil, errors.Join(fmt.Errorf("sqlfsm: open a copy of %s: %w", f.path, err), w.close())
	}
	overlay.End()
	return w, nil
}

// unlimitedSteps is more than any statement can take. Statements on a workspace hold up nobody, and their client can end
// them.
const unlimitedSteps = 1 << 50

func (w *workspace) setHooks(f *FSM) {
	c := w.writer
	c.notify = w.notify
	c.inSession = w.reader.callSession
	c.stopped = func() bool { return w.reader.ctx.Err() != nil || w.reader.since.Load() < f.horizon.Load() }
	w.budget.db, w.budget.effects, w.budget.watch = c.db, &w.effects, w.budget.allocate
	c.db.SetProgress(cancelSteps, func() bool {
		return c.stopped() || w.bytes > eventBytes || (!c.db.Nested() || w.nesting.depth > 0) && w.budget.stop()
	})
	c.db.SetPreupdateHook(w.changing)
}

func (w *workspace) prepare() error {
	c := w.writer
	if err := c.configure(); err != nil {
		return err
	}
	c.seedReader()
	c.everyRow = true
	c.db.SetLimit(sqlite.LimitAttached, 1) // pg_catalog
	if err := c.script(fmt.Sprintf("PRAGMA cache_size=%d", -workspaceCacheBytes>>10)); err != nil {
		return err
	}
	return w.prepareOwn()
}

// workspaceCacheBytes is the page cache of a workspace.
const workspaceCacheBytes = 1 << 20

// changing is the preupdate hook.
func (w *workspace) changing(p *sqlite.Preupdate) {
	w.rows.saw(p)
	w.writer.sawChange(p)
	if !w.watching {
		return
	}
	w.highest = w.highest || isHighest(p)
	if p.Table != w.table {
		w.table, w.name = p.Table, p.Table.String()
	}
	switch {
	case p.Shadow():
		w.fullText = true
		return
	case strings.HasPrefix(w.name, reservedPrefix), strings.HasPrefix(w.name, "sqlite_"):
		return // DDL writes them, and does so again when the transaction's entry is applied
	}
	if w.nesting.interpreted && p.Moved() {
		w.failure = notSupported("a function cannot change the table while ON CONFLICT DO UPDATE computes a row of it").WithHint("Call the function in a statement of its own.")
		return
	}
	e, err := newRowEvent(p, w.name)
	if err != nil {
		w.failure = errors.Join(w.failure, err)
	}
	e.depth = int32(w.nesting.depth)
	w.bytes += rowBytes(e.old) + rowBytes(e.new)
	w.events = append(w.events, e)
}

// watch begins to collect the changes of a statement.
func (w *workspace) watch() {
	w.events, w.bytes, w.fullText, w.failure, w.table = w.events[:0], 0, false, nil, 0
	w.watching = true
}

// unwatch ends that, and returns why the statement cannot be part of a transaction.
func (w *workspace) unwatch() error {
	w.watching, w.highest = false, false
	switch {
	case w.failure != nil:
		return w.failure
	case w.fullText:
		return errcode.Newf(errcode.FeatureNotSupported, "an interactive transaction cannot write to a full text index").
			WithHint("Send the statement by itself, or all statements of the transaction as one query string.")
	case w.bytes > eventBytes:
		return errcode.Newf(errcode.ProgramLimitExceeded, "the statement changes more than %d MiB of rows", eventBytes>>20).
			WithHint("Split it into smaller statements.")
	}
	return nil
}

// end ends the transaction on the copy, and the read transaction on the database.
func (w *workspace) end() {
	w.watching = false
	w.undo()
	w.overlay.End()
}

// undo ends the transaction on the copy.
func (w *workspace) undo() {
	if !w.writer.db.Autocommit() {
		w.own.rollback.ResetSteps() // or SQLite may look whether it was cancelled, and leave the transaction open
		w.runOwn(w.own.rollback)    // what it undoes is private
	}
}

func (w *workspace) close() error {
	w.own.finalize()
	w.rows.forget()
	w.writer.cache.clear()
	return errors.Join(w.overlay.Close(), w.catalogs.close())
}
