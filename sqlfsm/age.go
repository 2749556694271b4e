package sqlfsm

import (
	"math"

	"github.com/quorate/quorate/internal/errcode"
	"github.com/quorate/quorate/internal/value"
)

// While a read view is open, SQLite cannot reuse the WAL from its beginning: everything written since then stays in it. So
// the age of a view is limited. It is measured in bytes written since the view began (Options.ReaderAgeBytes), not in
// time, because an old view costs nothing where nobody writes.
//
// The checkpointer ends views that are too old, and Pinned ones. A running query notices by itself. A view that is not
// running a query is ended from another goroutine, which is why a reader has a lock and rows are copied.

// noView is a reader's since while it has no view.
const noView = math.MaxInt64

// endOldViews ends the views that are too old.
func (f *FSM) endOldViews() {
	horizon := f.written.Load() - int64(f.options.ReaderAgeBytes/pageBytes)
	f.horizon.Store(horizon)
	for _, r := range f.readers.all() {
		if r.since.Load() < horizon {
			r.endCall()
			r.endOldView(horizon)
		}
	}
	f.pins.endOld(horizon)
}

// endOldView ends the reader's view if it is too old.
func (r *reader) endOldView(horizon int64) {
	r.mu.Lock()
	defer r.mu.Unlock()
	if v := r.view; v != nil && r.since.Load() < horizon && (r.workspace == nil || r.workspace.nesting.depth == 0) { // a running statement ends by itself
		v.end()
		v.ended = true
	}
}

// tooOld reports whether the view was ended for its age, or is about to be.
func (v *ReadView) tooOld() bool {
	return v.ended || v.reader.since.Load() < v.fsm.horizon.Load()
}

// end closes the view's read transaction.
func (v *ReadView) end() {
	if v.rows.statement != nil {
		v.rows.statement.Reset()
	}
	switch {
	case v.reader.workspace != nil:
		v.reader.workspace.end()
	case v.many:
		// Ending a read transaction cannot fail with a loss.
		v.reader.commit.ResetSteps() // see workspace.undo
		v.reader.run(v.reader.commit)
	}
	v.reader.since.Store(noView)
}

func errTooOld(ageBytes int) error {
	return errcode.Newf(errcode.QueryCanceled, "canceling statement because more than %d MiB were written to the database since it began to read", ageBytes>>20).
		WithHint("While it reads, the disk space of writes cannot be reused. Read in smaller pieces, or give the node a larger reader.age-bytes.")
}

// keepBytes is the largest buffer for a row that a reader keeps.
const keepBytes = 64 << 10

// copyRow copies a row out of SQLite's memory, which is invalid after an old view was ended.
func (r *reader) copyRow(row []value.Value) []value.Value {
	r.row, r.bytes = r.row[:0], r.bytes[:0]
	if cap(r.bytes) > keepBytes {
		r.bytes = nil
	}
	for _, v := range row {
		switch v.Kind() {
		case value.Text:
			v = value.TextBytes(r.keep(v.Bytes()))
		case value.Blob:
			v = value.BlobBytes(r.keep(v.Bytes()))
		}
		r.row = append(r.row, v)
	}
	return r.row
}

func (r *reader) keep(b []byte) []byte {
	at := len(r.bytes)
	r.bytes = append(r.bytes, b...)
	if r.bytes == nil {
		return []byte{} // an empty TEXT is not NULL
	}
	return r.bytes[at:len(r.bytes):len(r.bytes)]
}
