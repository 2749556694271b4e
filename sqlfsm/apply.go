package sqlfsm

import (
	"context"
	"errors"
	"fmt"
	"time"

	"github.com/quorate/quorate/internal/errcode"
	"github.com/quorate/quorate/internal/feature"
	"github.com/quorate/quorate/internal/sqlite"
	"github.com/quorate/quorate/internal/value"
	"github.com/quorate/quorate/sqlfsm/sequences"
)

// Entry is a committed log entry.
type Entry struct {
	Index, Term uint64
	Data        []byte // a command; nil: only the applied index changes
	Collect     bool   // return the rows of the results, for a client of this node
	// Members, when not nil, are the cluster's members from this entry on. The sessions of other nodes end.
	Members []uint64
}

// Result is the outcome of an entry.
type Result struct {
	Header Header
	// Results are those of the statements, in order; after a failure, of the statements before the failing one.
	Results []value.Result
	// Notifications are to be delivered to this node's sessions.
	Notifications []Notification
	// Err is an *errcode.Error, ErrSchemaChanged or another error of a command. With an error the entry had no effect.
	Err error
	// Duplicate: the command was applied before, and not again. The rest is what is remembered of its outcome.
	Duplicate bool
	// Took is the time of applying the entry, without the commit, which entries share.
	Took time.Duration
}

const (
	// batchEntries and batchBytes bound one SQLite transaction.
	batchEntries = 1024
	batchBytes   = 16 << 20
	// longBatch is the time after which a transaction is committed, even if there are more entries to apply. A node
	// that is stopped or killed repeats no more than that, and the entry that it was applying. A commit costs about
	// 0.1 ms.
	longBatch = 100 * time.Millisecond
)

func (f *FSM) setHooks() {
	db := f.writer.db
	f.writer.notify = f.notify
	f.budget.db, f.budget.effects, f.budget.watch = db, &f.effects, f.budget.allocate
	db.SetProgress(stepsGrain, func() bool {
		return f.interruptions && f.ctx.Err() != nil || !db.Nested() && f.budget.stop()
	})
	db.SetPreupdateHook(func(p *sqlite.Preupdate) {
		f.highest = f.highest || isHighest(p)
		f.rows.saw(p)
		f.writer.sawChange(p)
		f.effects.row(p)
		if f.effects.recording {
			f.changes.row(p, f.applying.Load())
		}
	})
	f.clears = f.cleared
	db.SetWALHook(f.checkpointer.grown)
}

// batchFailure means that the failure of one entry rolled back the whole transaction.
type batchFailure struct {
	index     uint64
	err       *errcode.Error
	took      time.Duration   // by the entry
	sequences []sequences.Row // that the entry has changed
}

func (u *batchFailure) Error() string {
	return fmt.Sprintf("sqlfsm: entry %d ended its transaction: %v", u.index, u.err)
}

// Apply applies all entries, in order, as ApplyNext does.
func (f *FSM) Apply(entries []Entry) ([]Result, error) {
	all := make([]Result, 0, len(entries))
	for len(all) < len(entries) {
		results, err := f.ApplyNext(context.Background(), entries[len(all):])
		all = append(all, results...)
		if err != nil {
			return all, err
		}
	}
	return all, nil
}

// ApplyNext applies the first of the committed entries, as many as fit in one SQLite transaction, and returns their
// results. After an error the FSM has failed, and applies no more. There are two exceptions, after which nothing has
// changed and the same entries can be given again: the disk is full (IsFull), or ctx ended, which ends whatever is running.
func (f *FSM) ApplyNext(ctx context.Context, entries []Entry) ([]Result, error) {
	if err := f.failed(); err != nil {
		return nil, err
	}
	f.ctx = ctx
	defer func() { f.ctx = context.Background() }()
	entries = entries[:batchEnd(entries)]
	results := make([]Result, len(entries))
	n, err := f.applyAlone(entries, results)
	var u *batchFailure
	if errors.As(err, &u) {
		// The failing entry must not undo its neighbours. Apply the entries before it again, and give it its known
		// error without running it.
		for entries[len(entries)-1].Index != u.index {
			entries = entries[:len(entries)-1]
		}
		n, err = f.applyBatch(entries, results, u)
	}
	if err == nil {
		return results[:n], nil
	}
	err = fmt.Errorf("sqlfsm: apply: %w", err)
	if IsFull(err) || ctx.Err() != nil && errors.Is(err, ctx.Err()) {
		return nil, err
	}
	return nil, f.fail(err)
}

// Applying returns the index of the entry that is being applied, 0 for none.
func (f *FSM) Applying() uint64 { return f.applying.Load() }

// interruptible runs a part of a command, which ends soon after f.ctx does. Whatever it returns then may be due to the
// interruption, success too, and is no result.
func (f *FSM) interruptible(run func() error) error {
	f.interruptions = true
	err := run()
	f.interruptions = false
	if stopped := f.ctx.Err(); stopped != nil {
		return stopped
	}
	return err
}

// batchEnd returns how many of the entries to apply in one transaction.
func batchEnd(entries []Entry) int {
	if maintenance(entries[0].Data) != "" {
		return 1
	}
	size := 0
	for i := range entries {
		if maintenance(entries[i].Data) != "" {
			return i
		}
		size += len(entries[i].Data)
		if i == batchEntries || size > batchBytes && i > 0 {
			return i
		}
	}
	return len(entries)
}

// applyBatch applies entries in one SQLite transaction, and returns how many: fewer than all if they take long. known
// is an entry that is not executed, because its failure is known already; nil: none.
func (f *FSM) applyBatch(entries []Entry, results []Result, known *batchFailure) (n int, err error) {
	before := f.meta
	n, err = f.runBatch(entries, results, known)
	if err == nil {
		return n, nil
	}
	f.meta = before
	f.ring.discard()
	if !f.writer.db.Autocommit() {
		f.runOwn(f.own.rollback) // the first error counts
	}
	f.writer.schema = f.published.Load().table
	if anew := errors.Join(f.forgetSchema(), f.loadSessions(), f.loadChanges(), f.loadSequences()); anew != nil {
		return 0, fmt.Errorf("%w (after: %v)", anew, err)
	}
	return 0, err
}

func (f *FSM) runBatch(entries []Entry, results []Result, known *batchFailure) (n int, err error) {
	if err := f.runOwn(f.own.begin); err != nil {
		return 0, err
	}
	began := time.Now()
	schemaVersion := f.meta.schemaVersion
	defer f.applying.Store(0)
	last := began
	for n < len(entries) && (n == 0 || last.Sub(began) < f.longBatch) {
		e, r := &entries[n], &results[n]
		n++
		if e.Index <= f.meta.index {
			return 0, fmt.Errorf("entry %d comes after entry %d", e.Index, f.meta.index)
		}
		*r = Result{}
		f.applying.Store(e.Index)
		if e.Data != nil {
			if err := f.interruptible(func() error { return f.applyEntry(e, r, known) }); err != nil {
				if u := (*batchFailure)(nil); errors.As(err, &u) {
					u.took = time.Since(last)
				}
				return 0, err
			}
		}
		if e.Members != nil {
			f.nodes.Retain(e.Members, e.Index)
		}
		if e.Members != nil || e.Data != nil && r.Header.Kind == KindRegister {
			if err := f.dropAbandonedPieces(); err != nil {
				return 0, err
			}
		}
		f.meta.index, f.meta.term = e.Index, e.Term
		f.ring.note(e.Index, f.meta.effects)
		now := time.Now()
		r.Took, last = now.Sub(last), now
		if known != nil && e.Index == known.index {
			r.Took = known.took
		}
	}
	if f.vacuum.dryRun() {
		return 0, errDryRun
	}
	if err := errors.Join(f.saveSessions(), f.saveChanges(), f.saveSequences()); err != nil {
		return 0, err
	}
	err = f.runOwn(f.own.setMeta, value.Int(int64(f.meta.index)), value.Int(int64(f.meta.term)),
		value.Int(f.meta.clock), value.Int(int64(f.meta.schemaVersion)), value.BlobBytes(f.meta.effects[:]))
	if err != nil {
		return 0, err
	}
	return n, f.commit(f.meta.schemaVersion != schemaVersion)
}

// commit commits the batch and makes it visible to readers.
func (f *FSM) commit(schemaChanged bool) error {
	if schemaChanged {
		f.gate.shut()
		defer f.gate.open()
	}
	if err := f.show(schemaChanged); err != nil {
		return err
	}
	return f.checkpointer.afterCommit(f)
}

// show commits, and publishes what has changed.
func (f *FSM) show(schemaChanged bool) error {
	f.committing.Lock()
	defer f.committing.Unlock()
	if err := f.runOwn(f.own.commit); err != nil {
		return err
	}
	f.ring.publish()
	f.applied.Store(&position{f.meta.index, f.meta.term, f.meta.clock, f.meta.effects})
	f.pages.Store(f.writer.db.Pages())
	if schemaChanged {
		return f.publishSchema()
	}
	return nil
}

// applyEntry applies one command and fills in its result. It returns only errors of the node, never of the command.
func (f *FSM) applyEntry(e *Entry, r *Result, known *batchFailure) error {
	var err error
	if r.Header, err = DecodeHeader(e.Data); err != nil {
		return fmt.Errorf("entry %d: %w", e.Index, err)
	}
	switch r.Header.Kind {
	case KindBarrier:
		return f.applyOnce(e, r, known)
	case KindSQL, KindLoad, KindLevel, KindClock, KindTransaction, KindNumbers, KindOutcome, KindPiece:
		f.effects.begin(e.Index, f.meta.effects)
		f.sequences.Begin()
		err = f.applyOnce(e, r, known)
		f.effects.numbers = f.sequences.AppendTouched(f.effects.numbers[:0])
		f.meta.effects = f.effects.end(e.Index, r)
		return err
	case KindRegister:
		f.effects.begin(e.Index, f.meta.effects)
		err = f.register(e, r)
		f.meta.effects = f.effects.end(e.Index, r)
		return err
	}
	return fmt.Errorf("entry %d: %w: kind %d, which this program does not know: update it", e.Index, errMalformed, r.Header.Kind)
}

// applySQL applies a command that has statements, or the changes of a transaction.
func (f *FSM) applySQL(e *Entry, r *Result, known *batchFailure) error {
	run := f.runStatements
	switch {
	case r.Header.Kind == KindTransaction:
		run = f.runTransaction
	case r.Header.Kind == KindNumbers:
		run = f.reserveNumbers
	case r.Header.Kind == KindOutcome:
		run = f.tellOutcome
	case r.Header.Kind == KindPiece:
		run = f.storePiece
	case r.Header.SchemaVersion != f.meta.schemaVersion:
		r.Err = ErrSchemaChanged
		return nil
	}
	f.meta.clock = max(f.meta.clock, r.Header.Time)
	if known != nil && known.index == e.Index {
		r.Err = known.err
		f.sequences.Repeat(known.sequences)
		return nil
	}
	if err := f.setLoading(r.Header.Kind == KindLoad); err != nil {
		return err
	}
	f.writer.setClock(f.meta.clock)
	f.writer.random.Seed(r.Header.Seed)
	f.writer.db.SetLastInsertRowID(0)
	f.writer.db.SetChanges(0)
	f.pending, f.notified = false, notifications{}
	if err := f.runOwn(f.own.savepoint); err != nil {
		return err
	}
	f.budget.quick = false
	before := f.writer.schema
	f.changes.Begin()
	defined, err := run(e, r)
	if err == nil {
		err = f.checkEntry(defined, before)
	}
	if err != nil {
		f.writer.schema = before
		f.sequences.Fail()
		if refused := (*errcode.Error)(nil); errors.As(err, &refused) && refused.Code == errcode.StatementTooComplex && f.budget.quick {
			f.sequences.Rewind() // its node executes it again
		}
	}
	if n := len(r.Results); n > 0 && e.Collect {
		r.Results[n-1].Numbers = f.sequences.Numbers()
	}
	return f.endEntry(e, r, defined, err)
}

// answer adds a row with one value to the result of an entry that has no statements.
func (f *FSM) answer(e *Entry, r *Result, v value.Value) {
	row := []value.Value{v}
	f.effects.resultRow(row)
	f.rowsShown = true
	if r.Results == nil {
		r.Results = make([]value.Result, 1)
	}
	if e.Collect {
		r.Results[0].Rows.Append(row)
	}
}

// endEntry keeps the effects of an entry or, if it has failed, undoes them.
func (f *FSM) endEntry(e *Entry, r *Result, defined bool, failure error) error {
	if failure == nil {
		r.Notifications = f.notified.list
		if defined {
			f.meta.schemaVersion = e.Index
		}
		if err := f.forgetFullText(); err != nil {
			return err
		}
		return f.runOwn(f.own.release)
	}
	var refusal *errcode.Error
	if !errors.As(failure, &refusal) {
		return fmt.Errorf("entry %d: %w", e.Index, failure)
	}
	if f.writer.db.Autocommit() {
		return &batchFailure{index: e.Index, err: refusal, sequences: f.sequences.Touched()}
	}
	f.changes.Undo()
	r.Err = refusal
	if err := f.runOwn(f.own.rollbackTo); err != nil {
		return err
	}
	if defined {
		if err := f.forgetSchema(); err != nil {
			return err
		}
	}
	if err := f.forgetFullText(); err != nil {
		return err
	}
	return f.runOwn(f.own.release)
}

// runStatements runs an entry's statements and reports whether there was DDL among them. An *errcode.Error is the
// command's, any other error the node's.
func (f *FSM) runStatements(e *Entry, r *Result) (defined bool, err error) {
	n := f.decoder.begin(e.Data)
	r.Results = make([]value.Result, 0, n)
	var s statement
	for i := 0; i < n; i++ {
		f.decoder.next(&s)
		if f.decoder.err != nil {
			return defined, f.decoder.err
		}
		defined = defined || s.schema
		f.rowsShown = f.rowsShown || s.hasRows
		var result value.Result
		if s.schema && maintenanceVerb(s.sql) == "VACUUM" {
			err = f.reachVacuum(n == 1)
		} else {
			err = f.runStatement(&s, &result, e.Collect, n == 1)
		}
		if s.schema {
			f.changes.table = 0
		}
		if err != nil {
			return defined, err
		}
		r.Results = append(r.Results, result)
	}
	return defined, f.decoder.end()
}

// checkEntry checks the effects of an entry as a whole. before is the schema before the entry.
func (f *FSM) checkEntry(defined bool, before *schemaTable) error {
	if err := f.flushFullText(); err != nil {
		return f.explain(nil, err)
	}
	// SQLite checks deferred foreign keys at COMMIT, which many entries share, and not at RELEASE.
	if f.writer.db.DeferredForeignKeys() {
		return errcode.Newf(errcode.ForeignKeyViolation, "a deferred foreign key constraint is violated at the end of the command")
	}
	if f.writer.guard.loading { // it may have written sqlite_sequence
		if used, err := f.writer.usedUp(); err != nil {
			return err
		} else if len(used) > 0 {
			return errHighestRowID()
		}
	}
	if !defined {
		return nil
	}
	if refused := f.checkSequenceNames(before); refused != nil {
		return refused
	}
	if refused := f.checkSchema(); refused != nil {
		return refused
	}
	// VACUUM may run again after a crash, and then finds the schema renumbered: hash the whole schema.
	if f.meta.level >= feature.ClockReset && f.vacuum.stage == noVacuum {
		f.effects.schemaChange(before.objects, f.writer.schema.objects)
	} else {
		f.effects.schema(f.writer.schema.objects)
	}
	return nil
}
