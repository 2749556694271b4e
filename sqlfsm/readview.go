package sqlfsm

import (
	"context"
	"errors"
	"fmt"
	"sync"
	"sync/atomic"

	"github.com/quorate/quorate/internal/errcode"
	"github.com/quorate/quorate/internal/sqlite"
	"github.com/quorate/quorate/internal/value"
	"github.com/quorate/quorate/sqlplan"
	"github.com/quorate/quorate/sqlplan/pgfunc"
)

// reader is a connection for queries.
type reader struct {
	*connection
	cacheBytes    int
	begin, commit *sqlite.Stmt
	pin           *sqlite.Stmt                       // reads a row, which fixes what a transaction sees
	pool          *pool                              // that it belongs to; nil: it is for a long view
	file          *pool                              // of a long view or a transaction: the pool on the same database file
	catalog       *publishedSchema                   // whose catalogues are attached as pg_catalog; nil: none are
	database      uint32                             // that they describe
	ctx           context.Context                    // of the read view that uses the reader
	session       pgfunc.Session                     // that the running query can call, or nil
	waiting       atomic.Pointer[context.CancelFunc] // ends a call of the session, while there is one

	// since is the number of WAL frames that had been written when the view began: see age.go.
	since atomic.Int64

	mu    sync.Mutex // guards the fields below, and the connection while view is not nil
	view  *ReadView
	row   []value.Value // the last row, copied
	bytes []byte        // its TEXT and BLOB values
}

// cancelSteps is the number of instructions, about 20 µs, after which a query checks whether it was cancelled.
const cancelSteps = 1000

// findWAL reads something for which SQLite needs no schema. SQLite opens the WAL by its name at the first read, when the
// name must still be that of the right file: Install may rename another one to it.
const findWAL = "PRAGMA user_version;"

// openReader opens a reader without ready, because most readers are never used.
func openReader(path string, cacheBytes int, horizon *atomic.Int64) (*reader, error) {
	c, err := connect(path, sqlite.Existing, readerStatements)
	if err != nil {
		return nil, err
	}
	r := &reader{connection: c, cacheBytes: cacheBytes, ctx: context.Background()}
	r.since.Store(noView)
	c.seedReader()
	c.db.SetLimit(sqlite.LimitAttached, 1) // pg_catalog
	c.stopped = func() bool { return r.ctx.Err() != nil || r.since.Load() < horizon.Load() }
	c.inSession = r.callSession
	c.db.SetProgress(cancelSteps, c.stopped)
	if err := c.script("PRAGMA query_only=ON;" + findWAL); err != nil {
		r.close()
		return nil, fmt.Errorf("sqlfsm: open %s: %w", path, err)
	}
	return r, nil
}

// ready does the part of opening for which SQLite reads the schema.
func (r *reader) ready() error {
	if r.pin != nil {
		return nil
	}
	err := r.tune(r.cacheBytes)
	for _, s := range []struct {
		to  **sqlite.Stmt
		sql string
	}{
		{&r.begin, "BEGIN"},
		{&r.commit, "COMMIT"},
		{&r.pin, "SELECT schema_version FROM main._quorate_meta"},
	} {
		if err == nil && *s.to == nil {
			*s.to, _, err = r.db.Prepare(s.sql, true)
		}
	}
	var e *sqlite.Error
	if errors.As(err, &e) {
		return environmentError(e)
	}
	return err
}

func (r *reader) close() {
	for _, s := range []*sqlite.Stmt{r.begin, r.commit, r.pin} {
		if s != nil {
			s.Finalize()
		}
	}
	r.connection.close()
}

// run runs a prepared internal statement and returns the first column of its row.
func (r *reader) run(s *sqlite.Stmt) (v value.Value, err error) {
	r.guard.class = internal
	more, err := s.Step()
	if more {
		v = s.Row()[0]
	}
	s.Reset()
	return v, err
}

// ReadView is a view of the database at one index. One goroutine uses it, for one query at a time. While it is open, the
// WAL cannot be reused; so close it soon. When too much was written since it began, its queries fail
// (Options.ReaderAgeBytes).
type ReadView struct {
	fsm     *FSM
	reader  *reader
	version uint64
	shown   *publishedSchema
	many    bool // a transaction is open
	used    bool // the only query was started
	ended   bool // the view was too old
	acts    bool // its only query does more than to read, so that it cannot be repeated
	rows    Rows
}

// ReadView opens a view. It returns ErrSchemaChanged if the schema's version is not schemaVersion. With many, the view is
// as of now, and any number of queries see it. Without, it costs less, and is for one query, which sees the database as of
// its start, and may fail with ErrSchemaChanged too. When ctx ends, so do queries, with ctx's error.
func (f *FSM) ReadView(ctx context.Context, schemaVersion uint64, many bool) (*ReadView, error) {
	return f.openView(ctx, schemaVersion, many, func() (*reader, error) { return f.readers.take(ctx) })
}

// LongReadView is ReadView with a connection of its own. A client may leave such a view open, and must not take
// the readers of others.
func (f *FSM) LongReadView(ctx context.Context, schemaVersion uint64, many bool) (*ReadView, error) {
	return f.openView(ctx, schemaVersion, many, f.openLongReader)
}

func (f *FSM) openView(ctx context.Context, schemaVersion uint64, many bool, take func() (*reader, error)) (*ReadView, error) {
	if f.gate.version() != schemaVersion {
		if err := f.failed(); err != nil {
			return nil, err
		}
		return nil, ErrSchemaChanged
	}
	if err := f.failed(); err != nil {
		return nil, err
	}
	shown := f.published.Load()
	if shown.schema.Version != schemaVersion {
		return nil, ErrSchemaChanged
	}
	r, err := take()
	if err != nil {
		return nil, err
	}
	r.ctx, r.schema = ctx, shown.table
	r.setClock(f.options.Now())
	v := &ReadView{fsm: f, reader: r, version: schemaVersion, shown: shown}
	r.mu.Lock()
	r.view = v
	r.mu.Unlock()
	if many {
		if err := v.begin(); err != nil {
			v.Close()
			return nil, err
		}
	}
	return v, nil
}

// begin starts a transaction and fixes what it sees.
func (v *ReadView) begin() error {
	v.reader.mu.Lock()
	defer v.reader.mu.Unlock()
	v.reader.since.Store(v.fsm.written.Load())
	v.many = true // before BEGIN, which can begin a transaction and return that it was interrupted
	if _, err := v.reader.run(v.reader.begin); err != nil {
		return v.explain(nil, err)
	}
	version, err := v.reader.run(v.reader.pin)
	if err != nil {
		return v.explain(nil, err)
	}
	if uint64(version.Int()) != v.version {
		return ErrSchemaChanged
	}
	return nil
}

// Query starts a query and runs it up to its first row. Close its rows before the next query.
func (v *ReadView) Query(b sqlplan.Bound) (*Rows, error) {
	if v.rows.statement != nil {
		panic("sqlfsm: the rows of the last query are still open")
	}
	if v.used && !v.many {
		panic("sqlfsm: a second query on a read view for one")
	}
	v.used = true
	v.reader.mu.Lock()
	defer v.reader.mu.Unlock()
	v.acts = b.Plan.Calls
	if !v.many {
		v.reader.since.Store(v.fsm.written.Load())
	}
	v.reader.session = b.Session
	if v.tooOld() {
		return nil, errTooOld(v.fsm.options.ReaderAgeBytes)
	}
	if b.Plan.Catalog {
		if err := v.attachCatalog(b.Plan.Database); err != nil {
			return nil, v.explain(nil, err)
		}
	}
	v.reader.guard.start(reading) // SQLite may recompile a cached statement
	p := v.reader.cache.get(b.Plan.SQL)
	if p == nil {
		var err error
		if p, err = v.reader.prepare(b.Plan.SQL, reading); err != nil {
			return nil, v.explainFirst(nil, err)
		}
	}
	v.rows = Rows{view: v, statement: p}
	args := b.Args
	if n := p.Parameters(); n < len(args) { // the result does not depend on the last ones
		args = args[:n]
	}
	if err := p.Bind(args); err != nil {
		return nil, v.abandon(err)
	}
	more, err := p.Step()
	if err != nil {
		return nil, v.abandon(err)
	}
	if v.changed() {
		v.rows.close()
		return nil, ErrSchemaChanged
	}
	v.rows.ahead, v.rows.ended = more, !more
	return &v.rows, nil
}

// abandon ends a query that failed before its first row.
func (v *ReadView) abandon(err error) error {
	err = v.explainFirst(v.rows.statement, err)
	v.rows.close()
	return err
}

// explainFirst is explain for a query that may have run with a newer schema than it was planned with.
func (v *ReadView) explainFirst(p *prepared, err error) error {
	if v.changed() {
		return ErrSchemaChanged
	}
	return v.explain(p, err)
}

// changed reports whether the only query may have seen a newer schema.
func (v *ReadView) changed() bool {
	return !v.many && !v.acts && v.fsm.gate.visible.Load() != v.version
}

// explain returns the error for the client.
func (v *ReadView) explain(p *prepared, err error) error {
	if v.reader.ctx.Err() != nil {
		return v.reader.ctx.Err()
	}
	if v.tooOld() {
		return errTooOld(v.fsm.options.ReaderAgeBytes)
	}
	var e *sqlite.Error
	if errors.As(err, &e) {
		if isEnvironment(e.Code) {
			return environmentError(e)
		}
		return translate(v.reader.connection, p, e, nil)
	}
	var known *errcode.Error
	if errors.As(err, &known) {
		return known
	}
	return err
}

// SetContext replaces the context whose end ends queries.
func (v *ReadView) SetContext(ctx context.Context) {
	v.reader.mu.Lock()
	defer v.reader.mu.Unlock()
	v.reader.ctx = ctx
}

// Close ends the view and releases its reader. Further calls do nothing.
func (v *ReadView) Close() {
	if v.reader == nil {
		return
	}
	v.reader.mu.Lock()
	v.rows.close()
	if !v.ended {
		v.end()
	}
	v.reader.view, v.reader.session = nil, nil
	v.reader.mu.Unlock()
	v.reader.ctx = context.Background()
	v.fsm.readers.put(v.reader)
	v.reader = nil
}

// Rows are the rows of a running query.
type Rows struct {
	view      *ReadView
	statement *prepared
	ahead     bool // the statement is at a row that Next has not returned
	ended     bool
}

// Next returns the next row, or nil after the last. The row and its bytes are
// valid until the next call.
func (r *Rows) Next() ([]value.Value, error) {
	if r.statement == nil {
		return nil, nil
	}
	v := r.view
	v.reader.mu.Lock()
	defer v.reader.mu.Unlock()
	if r.ended {
		return nil, nil
	}
	if v.tooOld() {
		r.ended = true
		return nil, errTooOld(v.fsm.options.ReaderAgeBytes)
	}
	if !r.ahead {
		more, err := r.statement.Step()
		if err != nil {
			r.ended = true
			return nil, v.explain(r.statement, err)
		}
		if !more {
			r.ended = true
			return nil, nil
		}
	}
	r.ahead = false
	return v.reader.copyRow(r.statement.Row()), nil
}

// Close ends the query.
func (r *Rows) Close() {
	if r.statement == nil {
		return
	}
	r.view.reader.mu.Lock()
	defer r.view.reader.mu.Unlock()
	r.close()
}

// close is Close for callers that hold the reader's lock.
func (r *Rows) close() {
	if r.statement == nil {
		return
	}
	r.view.reader.cache.release(r.statement)
	r.statement = nil
	if !r.view.many {
		r.view.reader.since.Store(noView)
	}
}
