package sqlite

import (
	"fmt"
	"unsafe"

	"github.com/quorate/quorate/internal/value"

	"modernc.org/libc"
	lib "modernc.org/sqlite/lib"
)

// Function is an SQL function written in Go.
type Function struct {
	Name string
	Args int // how many; -1: any number
	// Deterministic functions return the same result for the same arguments within a statement. Only they may be used
	// in indexes and generated columns.
	Deterministic bool
	// Scalar computes the function. The arguments are valid during the call, and the result may alias them. Step
	// returns its error unchanged.
	Scalar func(args []value.Value) (value.Value, error)
}

// function is a Function with a buffer for its arguments. A function that runs SQL must copy them first, because it may
// be called again before it returns.
type function struct {
	Function
	args []value.Value
}

// handleShift is the position of the connection's handle in a function's user data. The bits below hold the
// function's index.
const handleShift = 16

// CreateFunction registers a function. It replaces SQLite's function of that name and number of arguments, and may be
// used in views, triggers and defaults (SQLITE_INNOCUOUS).
func (c *Conn) CreateFunction(f Function) error {
	if len(c.functions) == 1<<handleShift {
		panic("sqlite: too many functions")
	}
	flags := int32(lib.SQLITE_UTF8 | lib.SQLITE_INNOCUOUS)
	if f.Deterministic {
		flags |= lib.SQLITE_DETERMINISTIC
	}
	index := uintptr(len(c.functions))
	c.functions = append(c.functions, &function{Function: f, args: make([]value.Value, max(f.Args, 0))})
	name := cString(c.tls, f.Name)
	defer free(c.tls, name)
	rc := lib.Xsqlite3_create_function_v2(c.tls, c.db, name, int32(f.Args), flags, c.handle<<handleShift|index, funcPtr(onScalar), 0, 0, 0)
	if rc != lib.SQLITE_OK {
		return fmt.Errorf("sqlite: function %s: %w", f.Name, c.errorFor(rc))
	}
	return nil
}

func onScalar(tls *libc.TLS, ctx uintptr, n int32, argv uintptr) {
	data := lib.Xsqlite3_user_data(tls, ctx)
	c := connections.lookup(data >> handleShift)
	c.noteCall(ctx)
	f := c.functions[data&(1<<handleShift-1)]
	if int(n) > len(f.args) {
		f.args = make([]value.Value, n)
	}
	args := f.args[:n]
	for i := range args {
		args[i] = argument(tls, *(*uintptr)(unsafe.Pointer(argv + uintptr(i)*unsafe.Sizeof(argv))))
	}
	result, err := f.Scalar(args)
	if err != nil {
		c.fail(ctx, err)
		return
	}
	setResult(tls, ctx, result)
}

// noteCall records whether the compiler makes the call, for Compiling.
func (c *Conn) noteCall(ctx uintptr) {
	c.compiling = (*lib.Tsqlite3_context)(unsafe.Pointer(ctx)).FpVdbe == 0
}

// Compiling reports whether the running function was called by the compiler, which looks its result up in the
// statistics (STAT4, valueFromFunction in vdbemem.c), and not by a statement.
func (c *Conn) Compiling() bool { return c.compiling }

// argument reads an sqlite3_value. TEXT and BLOB alias it.
func argument(tls *libc.TLS, v uintptr) value.Value {
	switch lib.Xsqlite3_value_type(tls, v) {
	case lib.SQLITE_INTEGER:
		return value.Int(lib.Xsqlite3_value_int64(tls, v))
	case lib.SQLITE_FLOAT:
		return value.Float(lib.Xsqlite3_value_double(tls, v))
	case lib.SQLITE_TEXT:
		p := lib.Xsqlite3_value_text(tls, v)
		return value.TextBytes(bytesAt(p, lib.Xsqlite3_value_bytes(tls, v)))
	case lib.SQLITE_BLOB:
		p := lib.Xsqlite3_value_blob(tls, v)
		return value.BlobBytes(bytesAt(p, lib.Xsqlite3_value_bytes(tls, v)))
	}
	return value.Value{}
}

// setResult gives SQLite a copy of a function's result.
func setResult(tls *libc.TLS, ctx uintptr, v value.Value) {
	switch v.Kind() {
	case value.Null:
		lib.Xsqlite3_result_null(tls, ctx)
	case value.Integer:
		lib.Xsqlite3_result_int64(tls, ctx, v.Int())
	case value.Real:
		lib.Xsqlite3_result_double(tls, ctx, v.Float())
	case value.Text, value.Blob:
		b := v.Bytes()
		p := resultBytes(tls, b)
		if p == 0 {
			lib.Xsqlite3_result_error_nomem(tls, ctx)
			return
		}
		if v.Kind() == value.Text {
			lib.Xsqlite3_result_text64(tls, ctx, p, uint64(len(b)), destructor, lib.SQLITE_UTF8)
		} else {
			lib.Xsqlite3_result_blob64(tls, ctx, p, uint64(len(b)), destructor)
		}
	}
}
