package sqlfsm

import (
	"github.com/quorate/quorate/internal/sqlite"
	"github.com/quorate/quorate/internal/value"
	"github.com/quorate/quorate/sqlplan/pgfunc"
)

// registerAggregates registers the aggregates that are written in Go.
func (c *connection) registerAggregates() error {
	for _, a := range pgfunc.Aggregates() {
		err := c.db.CreateAggregate(sqlite.Aggregate{Name: a.Name, Args: a.Args, Window: a.Window,
			New: func() sqlite.Group { return &aggregateGroup{a.Name, a.Group(c)} }})
		if err != nil {
			return err
		}
	}
	return nil
}

// aggregateGroup implements sqlite.Group. As in connection.call, a panic fails only the statement.
type aggregateGroup struct {
	name  string
	state pgfunc.Group
}

func (g *aggregateGroup) Change(args []value.Value, remove bool) (err error) {
	defer g.catch(&err)
	return g.state.Change(args, remove)
}

func (g *aggregateGroup) Result() (v value.Value, err error) {
	defer g.catch(&err)
	return g.state.Result()
}

func (g *aggregateGroup) catch(err *error) {
	if r := recover(); r != nil {
		*err = errFunctionFailed(g.name, r)
	} else if *err != nil {
		*err = withoutNUL(*err)
	}
}
