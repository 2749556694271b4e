package procedural

import (
	"slices"

	"github.com/quorate/quorate/internal/errcode"
	"github.com/quorate/quorate/internal/value"
	"github.com/quorate/quorate/sqlplan"
)

// Copy fires the triggers of a COPY FROM, which inserts its rows in batches. Statement triggers fire once. AFTER ROW triggers fire
// after each batch, unless a transition table needs all rows.
type Copy struct {
	in    *Interpreter
	whole statement
	keeps bool // whole collects the rows
	bytes int
}

// BeginCopy fires the BEFORE STATEMENT triggers.
func (in *Interpreter) BeginCopy(x *sqlplan.Interpreted) (*Copy, error) {
	c := &Copy{in: in, whole: statement{Interpreted: *x}}
	for _, change := range x.Changes {
		after := slices.Concat(in.triggersFor(false, false, change), in.triggersFor(false, true, change))
		c.keeps = c.keeps || slices.ContainsFunc(after, func(t *sqlplan.RoutineTrigger) bool { return t.NewTable != "" })
	}
	_, err := in.fireStatement(true, x.Changes, nil)
	return c, err
}

// Execute inserts a batch.
func (c *Copy) Execute(b sqlplan.Bound) (value.Result, error) {
	st := &statement{Interpreted: c.whole.Interpreted}
	st.Changes = nil
	b.Plan = new(*b.Plan)
	b.Plan.Interpreted = &st.Interpreted
	result, err := c.in.run(st, b)
	if err != nil {
		return result, err
	}
	if !c.keeps {
		return result, c.in.fireAfter(st)
	}
	for _, row := range st.changes {
		for _, v := range row.New {
			c.bytes += 8 + len(v.Bytes())
		}
	}
	if c.bytes > maxResultBytes {
		return result, errcode.Newf(errcode.ProgramLimitExceeded, "the transition table has more than %d MiB", maxResultBytes>>20).
			WithHint("Copy fewer rows at a time.")
	}
	c.whole.changes = append(c.whole.changes, st.changes...)
	return result, nil
}

// End fires the triggers that follow the last batch.
func (c *Copy) End() error { return c.in.fireAfter(&c.whole) }
