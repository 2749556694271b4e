package sqlite

import (
	"fmt"
	"os"
	"strings"
	"sync"
	"sync/atomic"
	"time"
	"unsafe"

	"modernc.org/libc"
	lib "modernc.org/sqlite/lib"

	"github.com/quorate/quorate/internal/value"
)

// Mode says how a file is opened.
type Mode int

// The modes of Open.
const (
	Existing Mode = iota // read and write; the file must exist
	Create               // read and write; a missing file is created
	// Immutable reads a file that nobody changes meanwhile. It takes no lock, writes nothing, and ignores a WAL or
	// journal (https://sqlite.org/c3ref/open.html, "immutable").
	Immutable
	// Memory keeps the database in memory, and creates it if there is none of that name in the process. It is released with
	// its last connection. The name begins with /. Others can attach it as MemoryURI(name).
	Memory
)

// MemoryURI returns the name by which ATTACH finds a database of mode Memory.
func MemoryURI(name string) string { return "file:" + escapeURI.Replace(name) + "?vfs=memdb" }

// escapeURI escapes the characters that have a meaning in a file's URI.
var escapeURI = strings.NewReplacer("%", "%25", "?", "%3f", "#", "%23")

// Conn is a connection. The package comment says who may use it when.
type Conn struct {
	rowIDsUsedUp bool // see RowIDsUsedUp
	tls          *libc.TLS
	db           uintptr
	out          uintptr // 32 bytes of C memory for results through pointers
	handle       uintptr // index in connections

	clock int64 // milliseconds since the Julian epoch; 0: the real clock
	// tempName is the C string that names the connection's temporary files. Each is unlinked as soon as it is open.
	tempName uintptr

	fullText uintptr // FTS5's Fts5Global, after its first use

	hooks      hooks
	watched    watched
	changing   Preupdate // during the preupdate hook
	functions  []*function
	collations []Collation
	aggregates []*aggregate
	overrides  map[uintptr]*override // by the address of SQLite's TFuncDef
	compiling  bool                  // see Compiling
	failure    error                 // the last error that a Go function returned
	violating  Violation             // see Error.Violation
}

// Open opens a database file.
func Open(path string, mode Mode) (*Conn, error) {
	initialize()
	// With URI, ATTACH takes URIs, and a path that begins with file: would be one.
	flags := int32(lib.SQLITE_OPEN_READWRITE | lib.SQLITE_OPEN_NOMUTEX | lib.SQLITE_OPEN_EXRESCODE | lib.SQLITE_OPEN_URI)
	uri := path
	if strings.HasPrefix(path, "file:") {
		uri = "./" + path
	}
	switch mode {
	case Create:
		flags |= lib.SQLITE_OPEN_CREATE
	case Immutable:
		flags = flags&^lib.SQLITE_OPEN_READWRITE | lib.SQLITE_OPEN_READONLY
		uri = "file:" + escapeURI.Replace(path) + "?immutable=1"
	case Memory:
		flags |= lib.SQLITE_OPEN_CREATE
		uri = MemoryURI(path)
	}
	c, err := connect(uri, vfsName, flags, path)
	if err != nil {
		return nil, fmt.Errorf("sqlite: open %s: %w", path, err)
	}
	return c, nil
}

// connect opens a connection through a VFS. Its temporary files get names that begin with path.
func connect(uri, vfs string, flags int32, path string) (*Conn, error) {
	tls := libc.NewTLS()
	c := &Conn{tls: tls, out: malloc(tls, 32)}
	name, module := cString(tls, uri), cString(tls, vfs)
	defer free(tls, name)
	defer free(tls, module)
	rc := lib.Xsqlite3_open_v2(tls, name, c.out, flags, module)
	c.db = *(*uintptr)(unsafe.Pointer(c.out))
	if rc != lib.SQLITE_OK {
		err := &Error{Code: Code(rc), Message: Code(rc).String(), Offset: -1}
		lib.Xsqlite3_close_v2(tls, c.db)
		free(tls, c.out)
		tls.Close()
		return nil, err
	}
	c.handle = connections.add(c)
	temp := fmt.Sprintf("%s-temp-%d", path, c.handle)
	os.Remove(temp) // left by a crash between open and unlink
	c.tempName = cString(tls, temp)
	threads.set(tls, c)
	// On macOS, fsync leaves data in the disk's cache. With this pragma SQLite uses F_FULLFSYNC there. It has no
	// effect elsewhere.
	if err := c.Exec("PRAGMA fullfsync=ON"); err != nil {
		c.Close()
		return nil, err
	}
	return c, nil
}

// Close closes the connection. All its statements must have been finalized. The last connection to a file checkpoints
// and removes its WAL.
func (c *Conn) Close() error {
	rc := lib.Xsqlite3_close(c.tls, c.db)
	if rc != lib.SQLITE_OK {
		return c.errorFor(rc)
	}
	threads.set(c.tls, nil)
	connections.remove(c.handle)
	free(c.tls, c.tempName)
	free(c.tls, c.out)
	c.tls.Close()
	c.db = 0
	return nil
}

// SetClock fixes the time that the date functions and CURRENT_TIMESTAMP return, to the millisecond. The zero Time
// sets the machine's clock again.
func (c *Conn) SetClock(t time.Time) {
	if t.IsZero() {
		c.clock = 0
		return
	}
	c.SetClockMicros(t.UnixMicro())
}

// SetClockMicros is SetClock for a time in microseconds since the Unix epoch.
func (c *Conn) SetClockMicros(micros int64) {
	millis := micros / 1000
	if micros%1000 < 0 {
		millis--
	}
	c.clock = millis + julianEpochMillis
}

// Exec runs all statements of a script and discards their rows.
func (c *Conn) Exec(script string) error {
	for script != "" {
		s, tail, err := c.Prepare(script, false)
		if err != nil {
			return err
		}
		script = tail
		if s == nil {
			continue
		}
		err = s.Run()
		s.Finalize()
		if err != nil {
			return err
		}
	}
	return nil
}

// Query calls each for each row of a query. The values are valid until each returns. An error of each ends the query and
// is returned unchanged.
func (c *Conn) Query(sql string, each func(row []value.Value) error) error {
	s, _, err := c.Prepare(sql, false)
	if err != nil || s == nil {
		return err
	}
	defer s.Finalize()
	for {
		more, err := s.Step()
		if !more {
			return err
		}
		if err := each(s.Row()); err != nil {
			return err
		}
	}
}

// Changes returns the number of rows that the last INSERT, UPDATE or DELETE changed. DDL does not change it.
func (c *Conn) Changes() int64 { return lib.Xsqlite3_changes64(c.tls, c.db) }

// LastInsertRowID returns the result of the SQL function last_insert_rowid().
func (c *Conn) LastInsertRowID() int64 { return lib.Xsqlite3_last_insert_rowid(c.tls, c.db) }

// SetLastInsertRowID sets the result of last_insert_rowid().
func (c *Conn) SetLastInsertRowID(id int64) { lib.Xsqlite3_set_last_insert_rowid(c.tls, c.db, id) }

// Autocommit reports whether no transaction is open.
func (c *Conn) Autocommit() bool { return lib.Xsqlite3_get_autocommit(c.tls, c.db) != 0 }

// Reading reports whether the connection reads from a database or writes to it: it sees a state that cannot be overwritten.
// BEGIN alone does not do that.
func (c *Conn) Reading() bool {
	return lib.Xsqlite3_txn_state(c.tls, c.db, 0) != lib.SQLITE_TXN_NONE
}

// Interrupt makes the running statement end soon with Interrupt. Any goroutine may call it while the connection is
// open. A statement that starts before the interrupted one has ended is interrupted, too.
func (c *Conn) Interrupt() {
	tls := libc.NewTLS()
	defer tls.Close()
	lib.Xsqlite3_interrupt(tls, c.db)
}

// Checkpoint moves as much of the WAL into the database file as is possible without waiting
// (SQLITE_CHECKPOINT_PASSIVE). It returns the number of frames in the WAL and how many of them are in the file now;
// both are -1 without a WAL.
func (c *Conn) Checkpoint() (frames, moved int, err error) {
	rc := lib.Xsqlite3_wal_checkpoint_v2(c.tls, c.db, 0, lib.SQLITE_CHECKPOINT_PASSIVE, c.out, c.out+8)
	frames, moved = int(*(*int32)(unsafe.Pointer(c.out))), int(*(*int32)(unsafe.Pointer(c.out + 8)))
	if rc != lib.SQLITE_OK {
		return frames, moved, c.errorFor(rc)
	}
	return frames, moved, nil
}

// Autoincrement reports whether a table's column was declared INTEGER PRIMARY KEY AUTOINCREMENT.
func (c *Conn) Autoincrement(table, column string) bool {
	t, n := cString(c.tls, table), cString(c.tls, column)
	defer free(c.tls, t)
	defer free(c.tls, n)
	rc := lib.Xsqlite3_table_column_metadata(c.tls, c.db, 0, t, n, 0, 0, 0, 0, c.out)
	return rc == lib.SQLITE_OK && *(*int32)(unsafe.Pointer(c.out)) != 0
}

// errorFor returns an Error with the connection's message, or the error itself that one of our functions returned.
func (c *Conn) errorFor(rc int32) error {
	message := goString(lib.Xsqlite3_errmsg(c.tls, c.db))
	if failure := c.failure; failure != nil {
		c.failure = nil
		if Code(rc).Primary() == ErrError && message == failure.Error() {
			return failure
		}
	}
	e := &Error{Code: Code(rc), Message: message, Offset: int(lib.Xsqlite3_error_offset(c.tls, c.db))}
	if e.Code.Primary() == Constraint {
		e.Violation, c.violating = c.violating, Violation{}
	}
	return e
}

// handles finds what C code refers to by the handles that are passed through it. Lookups never wait: add and remove copy
// the slice.
type handles[T any] struct {
	mu    sync.Mutex // guards changes of slots
	slots atomic.Pointer[[]*T]
}

var connections handles[Conn]

func (t *handles[T]) lookup(handle uintptr) *T { return (*t.slots.Load())[handle] }

func (t *handles[T]) add(x *T) uintptr {
	t.mu.Lock()
	defer t.mu.Unlock()
	var next []*T
	if old := t.slots.Load(); old != nil {
		next = append(next, *old...)
	}
	for i, slot := range next {
		if slot == nil {
			next[i] = x
			t.slots.Store(&next)
			return uintptr(i)
		}
	}
	next = append(next, x)
	t.slots.Store(&next)
	return uintptr(len(next) - 1)
}

func (t *handles[T]) remove(handle uintptr) {
	t.mu.Lock()
	defer t.mu.Unlock()
	next := append([]*T(nil), *t.slots.Load()...)
	next[handle] = nil
	t.slots.Store(&next)
}

// Version returns SQLite's version, such as "3.54.1".
func Version() string {
	tls := libc.NewTLS()
	defer tls.Close()
	return goString(lib.Xsqlite3_libversion(tls))
}

// SourceID returns the check-in that SQLite was built from.
func SourceID() string {
	tls := libc.NewTLS()
	defer tls.Close()
	return goString(lib.Xsqlite3_sourceid(tls))
}

// CompileOptions returns the options that SQLite was built with.
func CompileOptions() []string {
	tls := libc.NewTLS()
	defer tls.Close()
	var options []string
	for i := int32(0); ; i++ {
		p := lib.Xsqlite3_compileoption_get(tls, i)
		if p == 0 {
			return options
		}
		options = append(options, goString(p))
	}
}
