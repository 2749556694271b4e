package sqlfsm

import (
	"encoding/binary"
	"errors"
	"fmt"
	"math/rand/v2"
	"strings"

	"github.com/quorate/quorate/internal/errcode"
	"github.com/quorate/quorate/internal/sqlite"
	"github.com/quorate/quorate/internal/sqltext"
	"github.com/quorate/quorate/internal/value"
	"github.com/quorate/quorate/sqlplan/pgfunc"
)

// connection is an SQLite connection with its statements. It is the pgfunc.Context of the functions that run on it.
type connection struct {
	db     *sqlite.Conn
	cache  *cache
	guard  guard
	schema *schemaTable // that the connection's statements are compiled with
	micros int64        // the clock, µs since the Unix epoch
	budget *budget      // of the writer; nil on readers
	// checker evaluates the CHECKs of domains for this connection, and this one does so for checked. Both can be nil.
	checker, checked *connection
	// random is the command's stream of random numbers, or a reader's, which need not be equal anywhere.
	random      *rand.ChaCha8
	expressions pgfunc.Expressions
	changes     pgfunc.Changes           // by the running statement
	sequences   pgfunc.Sequences         // nil on readers
	everyRow    bool                     // DELETE without WHERE reports each row to the preupdate hook
	stopped     func() bool              // of a reader: reports whether its query is to end; nil on others
	inSession   sessionCaller            // of a reader; nil on others
	notify      func(Notification) error // nil on readers
	workspace   *workspace               // whose connection this is; nil: another one
	writing     bool                     // see Writing
}

// NowMicros implements pgfunc.Context.
func (c *connection) NowMicros() int64 { return c.micros }

// Uint64 implements pgfunc.Context.
func (c *connection) Uint64() uint64 { return c.random.Uint64() }

// Limited implements pgfunc.Context: statements of commands are limited.
func (c *connection) Limited() bool {
	if c.checked != nil {
		return c.checked.Limited()
	}
	return c.budget != nil && (c.budget.running != nil || c.db.Compiling())
}

// Spend implements pgfunc.Context.
func (c *connection) Spend(steps int) error {
	switch {
	case c.checked != nil:
		return c.checked.Spend(steps)
	case c.Limited() && c.db.Compiling():
		return c.budget.spendCompiling(steps)
	case c.Limited():
		return c.budget.spend(steps)
	case c.stopped != nil && steps >= cancelSteps && c.stopped():
		return errInterrupted // ReadView.explain knows why
	}
	return nil
}

var errInterrupted = errcode.Newf(errcode.QueryCanceled, "canceling statement due to user request")

// Expressions implements pgfunc.Context.
func (c *connection) Expressions() *pgfunc.Expressions {
	if c.checked != nil {
		return c.checked.Expressions()
	}
	return &c.expressions
}

// Changes implements pgfunc.ChangesContext.
func (c *connection) Changes() *pgfunc.Changes { return &c.changes }

// sawChange is a part of the preupdate hook.
func (c *connection) sawChange(p *sqlite.Preupdate) {
	if c.changes.Watching && p.Direct() {
		c.changes.Saw(p.OldRowID, p.NewRowID, p.Op == sqlite.RowInsert, p.Op == sqlite.RowDelete)
	}
}

// Sequences implements pgfunc.SequenceContext.
func (c *connection) Sequences() pgfunc.Sequences { return c.sequences }

func (c *connection) setClock(micros int64) {
	c.micros = micros
	c.db.SetClockMicros(micros)
}

// settings must be equal on every connection of every node, because the effects of statements depend on them.
const settings = synchronous + `
PRAGMA foreign_keys=ON;
PRAGMA recursive_triggers=ON;
PRAGMA cell_size_check=ON;
PRAGMA temp_store=FILE;
PRAGMA wal_autocheckpoint=0;
PRAGMA journal_size_limit=67108864;
PRAGMA busy_timeout=10000;
`

const synchronous = `
PRAGMA synchronous=NORMAL;`

// limits must be equal on all nodes: a statement over a limit fails with the same error everywhere.
var limits = []struct {
	id sqlite.LimitID
	n  int
}{
	{sqlite.LimitLength, 64 << 20}, // a value or row: 64 MiB
	{sqlite.LimitSQLLength, 16 << 20},
	{sqlite.LimitColumns, 1600}, // as in PostgreSQL, appendix K
	{sqlite.LimitExprDepth, 1000},
	{sqlite.LimitCompoundSelect, 500},
	{sqlite.LimitVDBEOps, 250_000_000},
	{sqlite.LimitFunctionArgs, 127},
	{sqlite.LimitLikePatternLength, 50_000},
	{sqlite.LimitVariables, 32766},
	{sqlite.LimitTriggerDepth, 100},
	{sqlite.LimitAttached, 0},
	{sqlite.LimitWorkerThreads, 0},
}

// openConnection opens a connection with a page cache of cacheBytes and so many cached statements.
func openConnection(path string, mode sqlite.Mode, cacheBytes, statements int) (*connection, error) {
	c, err := connect(path, mode, statements)
	if err != nil {
		return nil, err
	}
	if err := c.tune(cacheBytes); err != nil {
		c.close()
		return nil, fmt.Errorf("sqlfsm: open %s: %w", path, err)
	}
	return c, nil
}

// connect opens a connection without tune.
func connect(path string, mode sqlite.Mode, statements int) (*connection, error) {
	db, err := sqlite.Open(path, mode)
	if err != nil {
		return nil, err
	}
	c := &connection{db: db, cache: newCache(statements), random: rand.NewChaCha8([32]byte{})}
	if err := c.configure(); err != nil {
		db.Close()
		return nil, fmt.Errorf("sqlfsm: open %s: %w", path, err)
	}
	return c, nil
}

// tune changes the settings for which SQLite reads the whole schema.
func (c *connection) tune(cacheBytes int) error {
	return c.script(synchronous + fmt.Sprintf("PRAGMA cache_size=%d;", -max(cacheBytes>>10, 64)))
}

func (c *connection) configure() error {
	if err := c.db.Exec(strings.TrimPrefix(settings, synchronous)); err != nil {
		return err
	}
	for _, o := range []struct {
		option sqlite.Option
		on     bool
	}{
		{sqlite.QPSG, true},
		{sqlite.Defensive, true},
		{sqlite.DQSInDML, false},
		{sqlite.DQSInDDL, false},
		{sqlite.TrustedSchema, false},
		{sqlite.LoadExtension, false},
		{sqlite.AttachCreate, false},
		{sqlite.AttachWrite, false},
		// The writer does it as the last one: see closeConnections.
		{sqlite.NoCheckpointOnClose, true},
	} {
		if err := c.db.Configure(o.option, o.on); err != nil {
			return err
		}
	}
	for _, l := range limits {
		c.db.SetLimit(l.id, l.n)
	}
	c.db.SetAuthorizer(c.guard.decide)
	return c.register()
}

// register registers our collations and functions. They replace SQLite's functions of the same names.
func (c *connection) register() error {
	c.db.SetCollations(func(name string) sqlite.Collation { return c.collation(name) })
	for _, f := range pgfunc.Implementations() {
		err := c.db.CreateFunction(sqlite.Function{Name: f.Name, Args: f.Args, Deterministic: f.Deterministic,
			Scalar: func(args []value.Value) (value.Value, error) { return c.call(&f, args) }})
		if err != nil {
			return err
		}
	}
	return c.registerAggregates()
}

// call calls a function. A panic fails only the statement: functions are pure, so nothing is left in a half-changed state,
// and a command that stopped the process would do so on every node at every start.
func (c *connection) call(f *pgfunc.Implementation, args []value.Value) (v value.Value, err error) {
	defer func() {
		if r := recover(); r != nil {
			err = errFunctionFailed(f.Name, r)
		}
	}()
	v, err = f.Impl(c, args)
	if c.budget != nil && !c.db.Nested() && !c.db.Compiling() {
		c.budget.call(args, v)
	}
	if err != nil {
		err = withoutNUL(err)
	}
	return v, err
}

func errFunctionFailed(name string, why any) error {
	return errcode.Newf(errcode.InternalError, "the function %s failed: %v", name, why)
}

// withoutNUL replaces NULs in the message of a function's error, which may quote a value: SQLite and clients read messages
// up to the first NUL.
func withoutNUL(err error) error {
	var e *errcode.Error
	if !errors.As(err, &e) || !strings.Contains(e.Message, "\x00") {
		return err
	}
	shown := *e
	shown.Message = strings.ReplaceAll(e.Message, "\x00", `\0`)
	return &shown
}

// refusedFunctions depend on the connection, the file or the program version. Defaults and triggers can call them without
// the authorizer being asked, so the writer replaces them by functions that fail.
var refusedFunctions = []struct {
	name string
	args int
}{
	{"total_changes", 0},
	{"sqlite_version", 0}, {"sqlite_source_id", 0},
	{"sqlite_compileoption_get", 1}, {"sqlite_compileoption_used", 1},
	{"sqlite_offset", 1}, {"sqlite_log", 2},
	{"load_extension", 1}, {"load_extension", 2}, {"fts5_source_id", 0},
	// Of modules that are not supported.
	{"rtreecheck", -1}, {"rtreedepth", 1}, {"rtreenode", 2},
	{"geopoly_area", 1}, {"geopoly_bbox", 1}, {"geopoly_blob", 1}, {"geopoly_ccw", 1}, {"geopoly_contains_point", 3},
	{"geopoly_debug", 1}, {"geopoly_group_bbox", 1}, {"geopoly_json", 1}, {"geopoly_overlap", 2}, {"geopoly_regular", 4},
	{"geopoly_svg", -1}, {"geopoly_within", 2}, {"geopoly_xform", 7},
}

// refuseFunctions makes refusedFunctions fail.
func (c *connection) refuseFunctions() error {
	for _, f := range refusedFunctions {
		refusal := notSupported("the function " + f.name + " cannot be used in a write")
		err := c.db.CreateFunction(sqlite.Function{Name: f.name, Args: f.args,
			Scalar: func([]value.Value) (value.Value, error) { return value.Value{}, refusal }})
		if err != nil {
			return err
		}
	}
	return nil
}

// prepare compiles a statement that is not in the cache, and caches it. The caller releases it with cache.release.
func (c *connection) prepare(text string, cl class) (*prepared, error) {
	if refused := c.schema.views.checkStatement(text); refused != nil {
		return nil, refused
	}
	c.guard.start(cl)
	c.guard.indexes = c.schema.fullText
	if cl != reading {
		first, refused := checkWords(text, cl, c.guard.level)
		if refused != nil {
			return nil, refused
		}
		c.guard.create = sqltext.IsOneOf(first, "CREATE", "INSERT", "DELETE", "SELECT")
	}
	if !c.everyRow { // without the hook, DELETE without WHERE need not read each row: see effects
		c.db.HoldPreupdateHook()
	}
	s, tail, err := c.db.Prepare(text, cl != defining)
	if !c.everyRow {
		c.db.ResumePreupdateHook()
	}
	if err != nil {
		if c.guard.refused != nil {
			return nil, c.guard.refused
		}
		return nil, err
	}
	if s == nil {
		return nil, errEmpty()
	}
	if rest := (sqltext.Scanner{SQL: tail}); rest.Word() != "" {
		s.Finalize()
		return nil, errcode.Newf(errcode.SyntaxError, "cannot insert multiple commands into a prepared statement")
	}
	p := &prepared{Stmt: s, text: text, class: cl, target: c.guard.target, verb: c.guard.verb, reads: c.guard.reads, writes: c.guard.writes, cleared: c.guard.cleared, analyze: c.guard.analyzes,
		fullText: c.guard.fullText, redefines: c.guard.redefines}
	if cl != defining {
		c.cache.put(p)
	}
	return p, nil
}

// query runs an internal statement and calls each, which may be nil, for its rows.
func (c *connection) query(sql string, each func(row []value.Value), args ...value.Value) error {
	before := c.guard.class
	c.guard.start(internal)
	defer func() { c.guard.class = before }()
	s, _, err := c.db.Prepare(sql, false)
	if err != nil {
		return err
	}
	defer s.Finalize()
	return rows(s, each, args...)
}

// rows runs a prepared internal statement.
func rows(s *sqlite.Stmt, each func(row []value.Value), args ...value.Value) error {
	if err := s.Bind(args); err != nil {
		return err
	}
	defer s.Reset()
	for {
		more, err := s.Step()
		if !more {
			return err
		}
		if each != nil {
			each(s.Row())
		}
	}
}

// queryText runs an internal statement that returns one value.
func (c *connection) queryText(sql string, args ...value.Value) (text string, err error) {
	err = c.query(sql, func(row []value.Value) {
		text = row[0].Text()
		if row[0].Kind() == value.Integer {
			text = fmt.Sprint(row[0].Int())
		}
	}, args...)
	return text, err
}

func (c *connection) close() error {
	c.cache.clear()
	if c.checker != nil {
		return errors.Join(c.checker.close(), c.db.Close())
	}
	return c.db.Close()
}

// quoteName quotes an identifier.
func quoteName(name string) string { return `"` + strings.ReplaceAll(name, `"`, `""`) + `"` }

// seedReader gives a reader's random numbers their own PRNG seed.
func (c *connection) seedReader() {
	var seed [32]byte
	for i := 0; i < len(seed); i += 8 {
		binary.LittleEndian.PutUint64(seed[i:], rand.Uint64())
	}
	c.random.Seed(seed)
}
