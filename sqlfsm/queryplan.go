package sqlfsm

import (
	"cmp"
	"strconv"

	"github.com/quorate/quorate/internal/value"
	"github.com/quorate/quorate/sqlplan"
	"github.com/quorate/quorate/sqlplan/explain"
)

// QueryPlan returns how SQLite would execute a statement.
func (t *Transaction) QueryPlan(b sqlplan.Bound) (*explain.Node, error) {
	// A query attaches the catalogues and makes SQLite read a changed schema, which EXPLAIN does not.
	rows, err := t.Query(with(b, "SELECT 1 FROM main.sqlite_schema LIMIT 0"))
	if err != nil {
		return nil, err
	}
	rows.Close()
	t.reader.mu.Lock()
	defer t.reader.mu.Unlock()
	root := &explain.Node{Name: b.Plan.Tag, SQL: b.Plan.SQL}
	if root.SQL != "" {
		err = t.w.writer.addQueryPlan(root)
	}
	for i, step := range b.Plan.Steps {
		root.Children = append(root.Children, &explain.Node{Name: "STEP " + strconv.Itoa(i+1), SQL: step.SQL})
		err = cmp.Or(err, t.w.writer.addQueryPlan(root.Children[i]))
	}
	return root, t.explainWrite(err)
}

// addQueryPlan adds the lines of SQLite's plan to the node of a statement.
func (c *connection) addQueryPlan(statement *explain.Node) error {
	if refused := c.schema.views.checkStatement(statement.SQL); refused != nil {
		return refused
	}
	defer func(before class) { c.guard.class = before }(c.guard.class)
	c.guard.start(internal)
	s, _, err := c.db.Prepare("EXPLAIN QUERY PLAN "+statement.SQL, false)
	if err != nil {
		return err
	}
	defer s.Finalize()
	byID := map[int64]*explain.Node{}
	return rows(s, func(row []value.Value) { // id, parent, unused, detail
		n, parent := &explain.Node{Name: sqlplan.BareNames(string(row[3].Bytes()))}, cmp.Or(byID[row[1].Int()], statement)
		byID[row[0].Int()], parent.Children = n, append(parent.Children, n)
	}, make([]value.Value, s.Parameters())...)
}
