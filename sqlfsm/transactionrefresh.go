package sqlfsm

import (
	"errors"
	"slices"

	"github.com/quorate/quorate/internal/errcode"
	"github.com/quorate/quorate/internal/sqlite"
)

// Refresh moves the transaction to the newest state of the database, with its own changes on top. No query may be open. If
// rows of the last statement have changed, it undoes that and returns ErrRowsChanged. After any other *errcode.Error the
// transaction cannot be committed.
func (t *Transaction) Refresh() error {
	t.reader.mu.Lock()
	defer t.reader.mu.Unlock()
	if !t.lost && !t.tooOld() && t.IsNewest() {
		return nil
	}
	return t.explainWrite(t.remake(true))
}

// IsNewest reports whether the transaction is on the newest state that this node has applied.
func (t *Transaction) IsNewest() bool { return t.index == t.fsm.applied.Load().index }

// TooOld reports whether so much was written to the database that statements fail until Refresh.
func (t *Transaction) TooOld() bool {
	t.reader.mu.Lock()
	defer t.reader.mu.Unlock()
	return t.tooOld()
}

// VerifyAlone is Verify without the transaction's earlier statements. It costs less, but may fail because it needs them.
func (t *Transaction) VerifyAlone() error {
	last := &transactionPart{rows: rowStates{tables: t.last.rows.tables, base: t.last.rows.base}}
	for _, r := range t.last.rows.list {
		if !t.has(r.name) {
			last.rows.list = append(last.rows.list, r)
		}
	}
	return t.verify(last)
}

// Verify returns an error if the last statement could not be executed on the newest state, or would have met other rows.
func (t *Transaction) Verify() error {
	err := t.VerifyAlone()
	if err == nil || !t.Changed() && t.Changes() == 0 && t.shown == t.levels[0].shown {
		return err
	}
	// The statement may need what the transaction has done before.
	return t.verify(append(slices.Collect(t.parts()), t.last)...)
}

// verify makes the changes of parts on the newest state.
func (t *Transaction) verify(parts ...*transactionPart) error {
	probe, err := t.fsm.BeginWith(t.reader.ctx, false, t.temporary)
	if err != nil {
		return err
	}
	defer probe.Close()
	probe.reader.mu.Lock()
	defer probe.reader.mu.Unlock()
	for _, p := range parts {
		own := *p // repeat notes the state in it
		if err := probe.repeat(&own); err != nil {
			return probe.explainWrite(err)
		}
	}
	if !t.violates && probe.w.writer.db.DeferredForeignKeys() {
		return errcode.Newf(errcode.SerializationFailure, "could not serialize access due to concurrent update")
	}
	return nil
}

// has reports whether the transaction has changed a row before its last statement.
func (t *Transaction) has(r rowName) bool {
	for _, l := range t.levels {
		for _, p := range l.parts {
			if p.rows.byName[r] != nil {
				return true
			}
		}
	}
	return false
}

// remake makes the transaction's changes again, on the state that it has seen so far or on the newest.
func (t *Transaction) remake(newest bool) error {
	err := t.tryRemake(newest)
	if err != nil && err != ErrRowsChanged {
		t.lost = true // a savepoint may be left, to which the client can return
	}
	return err
}

func (t *Transaction) tryRemake(newest bool) error {
	w := t.w
	w.undo()
	var err error
	if newest || t.ended {
		w.overlay.End()
		err = t.open()
	} else {
		w.overlay.Restore()
		t.shown = t.levels[0].shown
		err = t.start()
	}
	if err != nil {
		return err
	}
	w.rows.moved = nil
	for table, n := range t.sequences {
		if err := w.setSequence(table, n.last); err != nil {
			return err
		}
	}
	for i := range t.levels {
		t.levels[i].shown = t.shown
		for _, p := range t.levels[i].parts {
			if err := t.repeat(p); err != nil {
				return err
			}
		}
	}
	var changed error
	if t.last != nil {
		if err := w.runOwn(w.own.savepoint); err != nil {
			return err
		}
		t.before = t.shown
		violated := w.writer.db.DeferredForeignKeys()
		err := t.repeat(t.last)
		// A foreign key may be violated by a row that others have inserted or deleted meanwhile.
		newly := !violated && !t.violates && w.writer.db.DeferredForeignKeys()
		if e := (*errcode.Error)(nil); newly || errors.As(err, &e) {
			t.undo()
			changed, err = ErrRowsChanged, nil
		}
		if err != nil {
			return err
		}
	}
	if err := t.renumber(); err != nil {
		return err
	}
	t.numbers.goOn()
	return changed
}

// repeat makes the changes of a part again.
func (t *Transaction) repeat(p *transactionPart) error {
	if p.statement != nil {
		if p.base != t.base && p.whole != nil && !p.whole.ValidFor(t.shown.schema) {
			return errSchemaConflict()
		}
		return t.define(p)
	}
	if t.base != p.rows.base {
		for name, table := range p.rows.tables {
			if t.w.writer.schema.definition(name) != table.definition {
				return errSchemaConflict()
			}
		}
		p.rows.base = t.base
	}
	rows, err := p.rows.load()
	if err != nil {
		return err
	}
	list := rows.changes()
	return t.w.changeRows(func(c *rowChange) (*rowTable, error) {
		if len(list) == 0 {
			return nil, nil
		}
		if t.w.writer.stopped() { // a row needs too few instructions for a check by SQLite
			return nil, &sqlite.Error{Code: sqlite.Interrupt, Message: "interrupted", Offset: -1}
		}
		next := list[0]
		*c, list = next.rowChange, list[1:]
		return next.table, nil
	})
}

func errSchemaConflict() *errcode.Error {
	return errcode.Newf(errcode.SerializationFailure, "could not serialize access due to a concurrent change of the schema")
}

// renumber gives rows whose rowid is no column the numbers that they have got on the newer state.
func (t *Transaction) renumber() error {
	moved := t.w.rows.moved
	if len(moved) == 0 {
		return nil
	}
	t.w.rows.moved = nil
	for p := range t.parts() {
		if err := p.rows.renumber(moved); err != nil {
			return err
		}
	}
	if t.last == nil {
		return nil
	}
	return t.last.rows.renumber(moved)
}
