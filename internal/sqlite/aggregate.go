package sqlite

import (
	"fmt"

	"github.com/quorate/quorate/internal/value"
	"modernc.org/libc"
	lib "modernc.org/sqlite/lib"
)

// Aggregate is an aggregate function written in Go.
type Aggregate struct {
	Name   string
	Args   int
	Window bool // it can be called with OVER
	New    func() Group
}

// Group is the state of an aggregate for a group of rows or the frame of a window. Its errors are treated as those of a Function.
type Group interface {
	// Change adds a row, or removes the oldest one. The arguments are valid during the call.
	Change(args []value.Value, remove bool) error
	Result() (value.Value, error)
}

// aggregate is an Aggregate with its open groups, by the address of the memory that SQLite has for each.
type aggregate struct {
	Aggregate
	groups map[uintptr]Group
	args   []value.Value
}

// CreateAggregate registers an aggregate, which may be used in views and triggers.
func (c *Conn) CreateAggregate(a Aggregate) error {
	index := uintptr(len(c.aggregates))
	c.aggregates = append(c.aggregates, &aggregate{Aggregate: a})
	name := cString(c.tls, a.Name)
	defer free(c.tls, name)
	var current, remove uintptr
	if a.Window {
		current, remove = funcPtr(onGroupValue), funcPtr(onGroupRemove)
	}
	rc := lib.Xsqlite3_create_window_function(c.tls, c.db, name, int32(a.Args), lib.SQLITE_UTF8|lib.SQLITE_INNOCUOUS, c.handle<<handleShift|index,
		funcPtr(onGroupAdd), funcPtr(onGroupEnd), current, remove, 0)
	if rc != lib.SQLITE_OK {
		return fmt.Errorf("sqlite: aggregate %s: %w", a.Name, c.errorFor(rc))
	}
	return nil
}

func aggregateOf(tls *libc.TLS, ctx uintptr) (*Conn, *aggregate) {
	data := lib.Xsqlite3_user_data(tls, ctx)
	c := connections.lookup(data >> handleShift)
	c.compiling = false
	return c, c.aggregates[data&(1<<handleShift-1)]
}

func onGroupAdd(tls *libc.TLS, ctx uintptr, n int32, argv uintptr) {
	changeGroup(ctx, Arguments{tls, argv, int(n)}, false)
}

func onGroupRemove(tls *libc.TLS, ctx uintptr, n int32, argv uintptr) {
	changeGroup(ctx, Arguments{tls, argv, int(n)}, true)
}

func changeGroup(ctx uintptr, args Arguments, remove bool) {
	c, a := aggregateOf(args.tls, ctx)
	key := lib.Xsqlite3_aggregate_context(args.tls, ctx, 1)
	if key == 0 {
		lib.Xsqlite3_result_error_nomem(args.tls, ctx)
		return
	}
	g := a.groups[key]
	if g == nil {
		if g = a.New(); a.groups == nil {
			a.groups = map[uintptr]Group{}
		}
		a.groups[key] = g
	}
	a.args = a.args[:0]
	for i := range args.n {
		a.args = append(a.args, args.Value(i))
	}
	if err := g.Change(a.args, remove); err != nil {
		c.fail(ctx, err)
	}
}

func onGroupValue(tls *libc.TLS, ctx uintptr) { groupResult(tls, ctx, false) }

// onGroupEnd is called once for each group, also if the statement ends early.
func onGroupEnd(tls *libc.TLS, ctx uintptr) { groupResult(tls, ctx, true) }

func groupResult(tls *libc.TLS, ctx uintptr, last bool) {
	c, a := aggregateOf(tls, ctx)
	key := lib.Xsqlite3_aggregate_context(tls, ctx, 0)
	g := a.groups[key]
	if g == nil {
		g = a.New()
	}
	if last {
		delete(a.groups, key)
	}
	if c.failure != nil { // the statement is ending with that error
		return
	}
	v, err := g.Result()
	if err != nil {
		c.fail(ctx, err)
		return
	}
	setResult(tls, ctx, v)
}
