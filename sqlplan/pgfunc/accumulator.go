package pgfunc

import (
	"slices"
	"strings"

	"github.com/quorate/quorate/internal/value"
)

// Accumulator is the state of an aggregate that is written in Go. Arguments are valid only during a call.
type Accumulator interface {
	Add(ctx Context, args []value.Value) error
	Result(ctx Context) (value.Value, error)
}

// MovingAccumulator can also remove its oldest row, when the frame of a window moves on.
type MovingAccumulator interface {
	Accumulator
	Remove(ctx Context, args []value.Value) error
}

// Aggregate is an aggregate to register with SQLite.
type Aggregate struct {
	Name   string
	Args   int
	Window bool // New returns a MovingAccumulator
	New    func() Accumulator
}

// Group is an aggregate's state for one group of rows.
type Group struct {
	ctx   Context
	state Accumulator
}

// Group returns a group without rows.
func (a *Aggregate) Group(ctx Context) Group { return Group{ctx, a.New()} }

// Change adds or removes a row, unless an argument is NULL.
func (g Group) Change(args []value.Value, remove bool) error {
	switch {
	case slices.ContainsFunc(args, value.Value.IsNull):
		return nil
	case remove:
		return g.state.(MovingAccumulator).Remove(g.ctx, args)
	}
	return g.state.Add(g.ctx, args)
}

// Result returns the aggregate of the rows.
func (g Group) Result() (value.Value, error) { return g.state.Result(g.ctx) }

// Aggregates returns the aggregates to register on every connection. The caller must not change them.
func Aggregates() []Aggregate { return aggregates }

var aggregates []Aggregate

// WindowName returns the name in SQLite of an aggregate that is called with OVER.
func WindowName(name string) string {
	if bySQLite[name+overSuffix] != nil {
		return name + overSuffix
	}
	return name
}

const overSuffix = "_over"

// accumulated is a row of the table of aggregates. It has a signature for each of its types, which T stands for.
type accumulated struct {
	signature, types string
	start            func() Accumulator
}

// declareAggregates registers the aggregates that are written in Go, and returns their signatures.
func declareAggregates() (declared []*Function) {
	for _, a := range accumulators {
		_, moves := a.start().(MovingAccumulator)
		var f *Function
		for t := range strings.FieldsSeq(a.types) {
			f = parseSignature(strings.ReplaceAll(a.signature, "T", t) + "; aggregate level1")
			declared = append(declared, f)
			if !moves {
				bySQLite[f.SQLite+overSuffix] = append(bySQLite[f.SQLite+overSuffix], f)
			}
		}
		aggregates = append(aggregates, Aggregate{f.SQLite, len(f.Args), moves, a.start})
		implementedSince[f.SQLite] = f.Since
		if !moves {
			aggregates = append(aggregates, Aggregate{f.SQLite + overSuffix, len(f.Args), true, func() Accumulator { return &frameRows{start: a.start} }})
			implementedSince[f.SQLite+overSuffix] = f.Since
		}
	}
	return declared
}

// frameRows makes a MovingAccumulator of any other: it keeps the rows, and adds them again after one was removed.
type frameRows struct {
	start func() Accumulator
	rows  [][]value.Value
	state Accumulator // of the first rows
	added int
}

// keptRowSteps is the cost of keeping a row. It is high, so that the limit of steps also bounds the memory.
const keptRowSteps = 64

func (f *frameRows) Add(ctx Context, args []value.Value) error {
	row := make([]value.Value, len(args))
	for i, a := range args {
		row[i] = a.Clone()
	}
	f.rows = append(f.rows, row)
	return ctx.Spend(keptRowSteps + len(args[0].Bytes()))
}

func (f *frameRows) Remove(Context, []value.Value) error {
	f.rows, f.state, f.added = f.rows[1:], nil, 0
	return nil
}

func (f *frameRows) Result(ctx Context) (value.Value, error) {
	if f.state == nil {
		f.state = f.start()
	}
	err := ctx.Spend(4 * (len(f.rows) - f.added))
	for ; f.added < len(f.rows) && err == nil; f.added++ {
		err = f.state.Add(ctx, f.rows[f.added])
	}
	if err != nil {
		return value.Value{}, err
	}
	return f.state.Result(ctx)
}
