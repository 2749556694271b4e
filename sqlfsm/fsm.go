package sqlfsm

import (
	"context"
	"crypto/sha256"
	"errors"
	"fmt"
	"path/filepath"
	"runtime"
	"runtime/debug"
	"sort"
	"strings"
	"sync"
	"sync/atomic"
	"time"

	"github.com/quorate/quorate/internal/feature"
	"github.com/quorate/quorate/internal/limit"
	"github.com/quorate/quorate/internal/sqlite"
	"github.com/quorate/quorate/internal/value"
	"github.com/quorate/quorate/internal/vfs"
	"github.com/quorate/quorate/sqlfsm/sessions"
	"github.com/quorate/quorate/sqlplan"
	"github.com/quorate/quorate/sqlplan/pgfunc"
)

// Options configure one node's resources. They never change the effects of a command.
type Options struct {
	// Readers is the number of concurrent queries. Each needs a connection, with its part of the cache and about
	// 200 KiB for the schema and statements. Default: twice the processors, at least 4.
	Readers int
	// LongViews is the number of long read views that can be open. Each takes two file descriptors and up to 500 KiB.
	// Default: 1000.
	LongViews int
	// CacheBytes is the page cache of all readers together; the writer has writerCacheBytes. Reading a page that is
	// not cached takes about 1 µs if the operating system has it. Default: 16 MiB.
	CacheBytes int
	// CheckpointBytes is the size of the WAL at which it is copied into the database file. A larger one writes fewer
	// pages twice, and takes longer to recover after a crash (about 1 s a GiB). Default: 16 MiB.
	CheckpointBytes int
	// ReaderAgeBytes bounds what is written to the WAL while a read view is open, because the WAL cannot be reused
	// before that. Then the view's queries fail with 57014, and a Pinned with OutdatedError. Snapshots are not
	// limited. A larger value allows longer queries beside many writes, and takes as much more disk. Default: 1 GiB.
	ReaderAgeBytes int
	// OnCheckpoint, when not nil, is called with the duration of each checkpoint.
	OnCheckpoint func(took time.Duration)
	// Now returns the time for queries, in µs since the Unix epoch. Default: the system's clock.
	Now func() int64
	// FS writes snapshots and replaces databases. SQLite itself reads and writes the database through the operating
	// system, so an FS must be a wrapper of vfs.OS, which is the default.
	FS vfs.FS
	// Limits are lower limits for tests. Default, nil: the real ones.
	Limits *limit.Statement
}

func (o *Options) setDefaults() {
	if o.Readers <= 0 {
		o.Readers = max(4, 2*runtime.GOMAXPROCS(0))
	}
	if o.LongViews <= 0 {
		o.LongViews = 1000
	}
	if o.Now == nil {
		o.Now = func() int64 { return time.Now().UnixMicro() }
	}
	if o.CacheBytes <= 0 {
		o.CacheBytes = 16 << 20
	}
	if o.CheckpointBytes <= 0 {
		o.CheckpointBytes = 16 << 20
	}
	if o.ReaderAgeBytes <= 0 {
		o.ReaderAgeBytes = 1 << 30
	}
	if o.FS == nil {
		o.FS = vfs.OS{}
	}
}

const (
	writerStatements = 512 // cached by the writer
	// writerCacheBytes is the writer's page cache. It is the same on all nodes, because SQLite sorts in pieces of
	// this size, and the budget counts what a sort writes to disk.
	writerCacheBytes = 16 << 20
	readerStatements = 256 // cached by each reader
	pageBytes        = 4096

	// applicationID is "QUOR" in the database's header.
	applicationID = 0x51554f52
)

// ErrSchemaChanged means that a statement was planned with another version of the schema, and was not executed.
var ErrSchemaChanged = errors.New("sqlfsm: the schema has changed since the statement was planned")

// ErrClosed is returned by an FSM that is closed.
var ErrClosed = errors.New("sqlfsm: closed")

// FSM is the state machine on one database file. One goroutine calls Apply and Install; all other methods but Close may
// be called concurrently.
type FSM struct {
	path    string
	options Options

	// Used by Apply.
	executor
	ctx           context.Context // ends interruptible work
	interruptions bool            // the writer's work is interruptible
	longBatch     time.Duration   // the constant, which tests change
	vacuum        vacuum          // progress of the VACUUM that is being applied
	changes       lastChanges
	decoder       decoder
	onceState

	applying   atomic.Uint64            // the index of the running entry; 0: none runs
	applied    atomic.Pointer[position] // as of the last committed batch
	published  atomic.Pointer[publishedSchema]
	gate       schemaGate
	committing sync.RWMutex // held while a batch or another database becomes visible
	ring       effectsRing
	readers    readers
	catalogs   catalogs
	finder     writeFinder
	pins       pins
	pages      atomic.Int64 // of the database, as of the last committed batch
	// files is held while files of the database are opened by name, and, for writing, while Install renames them.
	files sync.RWMutex
	checkpointer

	failure atomic.Pointer[error] // why the FSM neither applies entries nor serves reads any more
}

// position is a place in the log, with the state there.
type position struct {
	index, term uint64
	clock       int64
	effects     EffectsDigest
}

// meta is the row of _quorate_meta, and the feature level.
type meta struct {
	index, term   uint64
	clock         int64 // the time of the last command, µs since the Unix epoch
	schemaVersion uint64
	effects       EffectsDigest
	level         feature.Level // stored as the file's format
}

// ownStatements are the writer's prepared internal statements.
type ownStatements struct {
	begin, commit, rollback                  *sqlite.Stmt
	savepoint, release, rollbackTo           *sqlite.Stmt
	setMeta                                  *sqlite.Stmt
	setType, dropRelation                    *sqlite.Stmt
	renameRelation, dropColumn, renameColumn *sqlite.Stmt
	setSession, dropSession                  *sqlite.Stmt
	setChange                                *sqlite.Stmt // nil below feature.ClockReset
	setSequence, dropSequence                *sqlite.Stmt // prepared when they are used first
}

// Open opens a database file, or creates it.
func Open(path string, o Options) (*FSM, error) {
	o.setDefaults()
	f := &FSM{path: path, options: o, readers: readers{idle: spares{most: maxIdleReaders}, free: spares{most: maxFreeWorkspaces}}, ctx: context.Background(), longBatch: longBatch, executor: executor{budget: budget{maxSteps: statementSteps, maxBytes: statementBytes, maxHeld: statementHeldBytes}}}
	if l := o.Limits; l != nil {
		f.budget = budget{maxSteps: l.Steps, maxBytes: l.Bytes, maxHeld: l.HeldBytes}
	}
	f.gate.visible.Store(schemaChanging)
	if err := f.open(); err != nil {
		f.closeConnections()
		return nil, err
	}
	f.checkpointer.start(f)
	return f, nil
}

func (f *FSM) open() error {
	if err := finishInstall(f.options.FS, f.path); err != nil {
		return err
	}
	if err := rewriteWAL(f.options.FS, f.path); err != nil {
		return err
	}
	if err := f.openConnections(); err != nil {
		return err
	}
	// Make the names of a new database and its WAL durable.
	if err := f.options.FS.SyncDir(filepath.Dir(f.path)); err != nil {
		return fmt.Errorf("sqlfsm: open: %w", err)
	}
	return nil
}

// openConnections opens the database that is at the path now, and makes readers use it instead of the previous one.
func (f *FSM) openConnections() (err error) {
	f.writer, err = openConnection(f.path, sqlite.Create, writerCacheBytes, writerStatements)
	if err != nil {
		return err
	}
	f.writer.budget = &f.budget
	f.writer.guard.level = &f.meta.level
	if l := f.options.Limits; l != nil {
		f.writer.db.SetLimit(sqlite.LimitLength, l.LengthBytes)
	}
	if err := f.initialize(); err != nil {
		return fmt.Errorf("sqlfsm: open %s: %w", f.path, err)
	}
	p, err := openPool(f.path, f.options, &f.readers.open, &f.horizon)
	if err != nil {
		return err
	}
	if err := f.checkpointer.open(f); err != nil {
		p.retire()
		return err
	}
	f.gate.shut()
	f.committing.Lock()
	old := f.readers.replace(p)
	f.ring.reset(f.meta.index, f.meta.effects)
	f.applied.Store(&position{f.meta.index, f.meta.term, f.meta.clock, f.meta.effects}) // readers of the new file are in place
	f.pages.Store(f.writer.db.Pages())
	err = f.publishSchema()
	f.committing.Unlock()
	f.gate.open()
	if old != nil {
		old.retire()
	}
	if err != nil {
		return fmt.Errorf("sqlfsm: open %s: %w", f.path, err)
	}
	return nil
}

// initialize creates the internal tables in a new file, or reads them from an existing one. It writes nothing to an
// existing file, so that a node starts on a full disk.
func (f *FSM) initialize() error {
	w := f.writer
	if err := w.refuseFunctions(); err != nil {
		return err
	}
	if err := w.meterFunctions(); err != nil {
		return err
	}
	isNew, level, err := f.checkIdentity()
	if err != nil {
		return err
	}
	mode, err := w.queryText("PRAGMA journal_mode=WAL")
	if err != nil {
		return err
	}
	if mode != "wal" {
		return fmt.Errorf("the journal mode is %q and cannot be made WAL", mode)
	}
	if isNew {
		if err := w.script(fmt.Sprintf(createScript, applicationID, formatOf(level))); err != nil {
			return err
		}
	}
	err = w.query(`SELECT applied_index, applied_term, clock, schema_version, digest FROM main._quorate_meta`, func(row []value.Value) {
		f.meta = meta{index: uint64(row[0].Int()), term: uint64(row[1].Int()), clock: row[2].Int(), schemaVersion: uint64(row[3].Int()), level: level}
		copy(f.meta.effects[:], row[4].Bytes())
	})
	if err != nil {
		return err
	}
	if w.schema, err = w.readSchemaTable(nil, redefinition{}); err != nil {
		return err
	}
	if level >= feature.ClockReset {
		if err := w.loadIDs(w.schema); err != nil {
			return err
		}
	}
	f.retyped = make(map[string]bool)
	if err := errors.Join(f.loadSessions(), f.loadChanges(), f.loadSequences()); err != nil {
		return err
	}
	w.sequences = &f.sequences
	if err := f.prepareOwn(); err != nil {
		return err
	}
	f.setHooks()
	return nil
}

// createScript creates the internal tables. SQLite stores the text of each CREATE TABLE, comments included, and all
// nodes must have the same: it must not change.
const createScript = `
BEGIN IMMEDIATE;
CREATE TABLE main._quorate_meta (
  id INTEGER PRIMARY KEY CHECK (id = 1),
  applied_index INTEGER NOT NULL,
  applied_term INTEGER NOT NULL,
  clock INTEGER NOT NULL, -- microseconds since 1970-01-01 UTC
  schema_version INTEGER NOT NULL,
  digest BLOB NOT NULL CHECK (length(digest) = 16) -- of the effects of all entries
) STRICT;
INSERT INTO main._quorate_meta VALUES (1, 0, 0, 0, 0, zeroblob(16));
CREATE TABLE main._quorate_types (
  relation TEXT NOT NULL COLLATE NOCASE,
  "column" TEXT NOT NULL COLLATE NOCASE,
  type TEXT NOT NULL, -- pg_type.typname
  modifier INTEGER NOT NULL, -- pg_attribute.atttypmod
  PRIMARY KEY (relation, "column")
) STRICT, WITHOUT ROWID;
` + createSessions + `
PRAGMA application_id=%d;
PRAGMA user_version=%d;
COMMIT;
`

// ownObjects returns the number of schema objects with the reserved prefix.
func ownObjects(l feature.Level) int {
	if l < feature.ClockReset {
		return 3
	}
	return 12
}

// checkIdentity returns whether the file is new, and its feature level. It refuses the database of another program or of
// a newer version.
func (f *FSM) checkIdentity() (isNew bool, level feature.Level, err error) {
	var id, version, objects int64
	err = f.writer.query(`SELECT (SELECT application_id FROM pragma_application_id), (SELECT user_version FROM pragma_user_version),
		(SELECT count(*) FROM sqlite_schema)`, func(row []value.Value) {
		id, version, objects = row[0].Int(), row[1].Int(), row[2].Int()
	})
	switch {
	case err != nil:
		return false, 0, err
	case id == 0 && objects == 0:
		return true, feature.Released, nil
	case id != applicationID:
		return false, 0, errors.New("this is not a Quorate database; name another file, or move this one away")
	}
	level, err = levelOf(version)
	return false, level, err
}

// script runs internal statements.
func (c *connection) script(sql string) error {
	c.guard.start(internal)
	return c.db.Exec(sql)
}

func (x *executor) prepareOwn() error {
	x.writer.guard.start(internal)
	for _, s := range []struct {
		to  **sqlite.Stmt
		sql string
	}{
		{&x.own.begin, "BEGIN IMMEDIATE"},
		{&x.own.commit, "COMMIT"},
		{&x.own.rollback, "ROLLBACK"},
		{&x.own.savepoint, "SAVEPOINT entry"},
		{&x.own.release, "RELEASE entry"},
		{&x.own.rollbackTo, "ROLLBACK TO entry"},
		{&x.own.setMeta, "UPDATE main._quorate_meta SET applied_index=?1, applied_term=?2, clock=?3, schema_version=?4, digest=?5 WHERE id=1"},
		{&x.own.setType, "INSERT OR REPLACE INTO main._quorate_types VALUES (?1, ?2, ?3, ?4)"},
		{&x.own.dropRelation, "DELETE FROM main._quorate_types WHERE relation=?1"},
		{&x.own.renameRelation, "UPDATE OR REPLACE main._quorate_types SET relation=?2 WHERE relation=?1"},
		{&x.own.dropColumn, `DELETE FROM main._quorate_types WHERE relation=?1 AND "column"=?2`},
		{&x.own.renameColumn, `UPDATE OR REPLACE main._quorate_types SET "column"=?3 WHERE relation=?1 AND "column"=?2`},
		{&x.own.setSession, "INSERT OR REPLACE INTO main._quorate_origins VALUES (?1, ?2, ?3, ?4, ?5)"},
		{&x.own.dropSession, "DELETE FROM main._quorate_origins WHERE origin=?1"},
	} {
		var err error
		if *s.to, _, err = x.writer.db.Prepare(s.sql, true); err != nil {
			return err
		}
	}
	if x.meta.level >= feature.ClockReset {
		return x.prepareChange()
	}
	return nil
}

// prepareChange prepares the statement that needs feature.ClockReset. The entry that raises the level does so again if its batch is
// repeated.
func (x *executor) prepareChange() (err error) {
	if x.own.setChange != nil {
		x.own.setChange.Finalize()
		x.own.setChange = nil
	}
	x.writer.guard.start(internal)
	x.own.setChange, _, err = x.writer.db.Prepare("INSERT OR REPLACE INTO main._quorate_changes VALUES (?1, ?2)", true)
	return err
}

func (o *ownStatements) finalize() {
	for _, s := range []*sqlite.Stmt{o.begin, o.commit, o.rollback, o.savepoint, o.release, o.rollbackTo, o.setMeta,
		o.setType, o.dropRelation, o.renameRelation, o.dropColumn, o.renameColumn, o.setSession, o.dropSession, o.setChange, o.setSequence, o.dropSequence} {
		if s != nil {
			s.Finalize()
		}
	}
}

// Applied returns the index and term of the last applied entry.
func (f *FSM) Applied() (index, term uint64) {
	p := f.applied.Load()
	return p.index, p.term
}

// Clock returns the time of the last command, in µs since the Unix epoch. The next command's time is not before it.
func (f *FSM) Clock() int64 { return f.applied.Load().clock }

// Schema returns the schema as of the last Apply. It is immutable.
func (f *FSM) Schema() *sqlplan.Schema { return f.published.Load().schema }

// Size returns the size of the database as of the last commit, whether its pages are in the file or still in the WAL.
// Nodes with equal databases return the same.
func (f *FSM) Size() int64 { return f.pages.Load() * pageBytes }

// ReadersActive returns the number of open read views. At Options.Readers, further queries wait.
func (f *FSM) ReadersActive() int { return int(f.readers.active.Load()) }

// fail makes all further calls fail with err, unless the FSM has failed before, and returns err.
func (f *FSM) fail(err error) error {
	f.failure.CompareAndSwap(nil, &err)
	return err
}

// failed returns why the FSM has failed, nil if it has not.
func (f *FSM) failed() error {
	if p := f.failure.Load(); p != nil {
		return *p
	}
	return nil
}

// Close waits until all read views are closed, and closes the file. A snapshot that is being written is cancelled.
// Neither Apply nor Install may be running.
func (f *FSM) Close() error {
	f.files.Lock()
	f.fail(ErrClosed) // no further snapshot begins
	f.files.Unlock()
	f.checkpointer.stop()
	return f.closeConnections()
}

// closeConnections closes all connections. The writer is the last: it copies the rest of the WAL into the file, unless
// the FSM has failed. Then the disk may lack parts of the WAL, and a power loss during the checkpoint would leave a file
// that nothing can repair.
func (f *FSM) closeConnections() error {
	f.readers.close()
	f.finder.mu.Lock()
	f.finder.close()
	f.finder.mu.Unlock()
	f.checkpointer.close()
	err := f.catalogs.close()
	if f.writer == nil {
		return err
	}
	if err == nil && f.failed() == ErrClosed {
		err = f.writer.db.Configure(sqlite.NoCheckpointOnClose, false)
	}
	if closeErr := f.closeWriter(); err == nil {
		err = closeErr
	}
	if err != nil {
		return fmt.Errorf("sqlfsm: close %s: %w", f.path, err)
	}
	return nil
}

// closeWriter closes the writer without a checkpoint.
func (f *FSM) closeWriter() error {
	f.own.finalize()
	f.rows.forget()
	err := f.writer.close()
	f.writer, f.own = nil, ownStatements{}
	return err
}

// Engine names everything that may change the result of a statement: SQLite's version and build, with its C library; our
// functions; Go's version (Unicode tables, time zones, regular expressions); the limits; and the processor, because a
// few floating-point functions of SQLite, such as full text ranks, may differ in the last bit. Nodes with equal names
// execute every command alike.
func Engine() string { return engine() }

var engine = sync.OnceValue(func() string {
	build := sha256.New()
	fmt.Fprintln(build, sqlite.SourceID())
	fmt.Fprintln(build, strings.Join(sqlite.CompileOptions(), "\n"))
	fmt.Fprintln(build, settings, limits, statementSteps, quickSteps, definitionFactor, fullTextWeight, statementBytes, statementHeldBytes, largeBytes, fullTextLargeBytes, stepBytes, freshBytes, rowSteps, indexSteps, rowStepBytes, sortSteps, stepsGrain, writerCacheBytes, expandedWords)
	fmt.Fprintln(build, sessions.Window, sessions.MaxOutcomeBytes, sessions.MaxNodes)
	var functions []string
	for _, f := range pgfunc.Implementations() {
		functions = append(functions, fmt.Sprintf("%s/%d/%t", f.Name, f.Args, f.Deterministic))
	}
	sort.Strings(functions)
	fmt.Fprintln(build, functions, functionCostsVersion)
	fmt.Fprintln(build, runtime.Version(), libraries())
	return fmt.Sprintf("sqlite-%s-%.6x-%s", sqlite.Version(), build.Sum(nil), runtime.GOARCH)
})

// libraries returns the modules whose code influences results, with their versions.
func libraries() (list []string) {
	info, ok := debug.ReadBuildInfo()
	if !ok {
		return nil
	}
	for _, m := range info.Deps {
		if strings.HasPrefix(m.Path, "modernc.org/") || strings.HasPrefix(m.Path, "golang.org/x/text") {
			list = append(list, m.Path+" "+m.Version)
		}
	}
	sort.Strings(list)
	return list
}
