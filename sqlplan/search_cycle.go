package sqlplan

import (
	"slices"

	"github.com/quorate/quorate/internal/errcode"
)

// traversal is the SEARCH or CYCLE clause of a recursive query. Each adds columns to both parts of the query.
type traversal struct {
	pos     int
	clause  string // "search" or "cycle"
	breadth bool
	by      []string
	added   []string // the sequence column, or the mark and the path
	marks   []expr   // for a cycle, and for none
}

func (p *parser) traversals() (list []traversal) {
	if t := (traversal{pos: p.tok.pos, clause: "search"}); p.accept("search") {
		if t.breadth = p.accept("breadth"); !t.breadth {
			p.expect("depth")
		}
		p.expect("first", "by")
		t.by = commaList(p, p.name)
		p.expect("set")
		t.added = []string{p.name()}
		list = append(list, t)
	}
	if t := (traversal{pos: p.tok.pos, clause: "cycle"}); p.accept("cycle") {
		t.by = commaList(p, p.name)
		p.expect("set")
		t.added, t.marks = []string{p.name()}, parseOwn("true, false", (*parser).exprList)
		if p.accept("to") {
			t.marks[0] = p.expr()
			p.expect("default")
			t.marks[1] = p.expr()
		}
		p.expect("using")
		t.added = append(t.added, p.name())
		list = append(list, t)
	}
	return list
}

// traverse adds the columns of a clause to a resolved query of a WITH.
func (r *resolver) traverse(c *cte, t traversal) {
	positions := r.traversedColumns(c, t)
	if r.err != nil {
		return
	}
	set := c.query.set
	first, columns := r.around(set.left)
	next := set.right
	var self *rangeItem
	eachFromItem(next.core.from, func(f fromItem) {
		if table, ok := f.(*tableRef); ok && table.cte == c {
			self = table.item
		}
	})
	var firstKeys, nextKeys []expr
	for _, i := range positions {
		firstKeys, nextKeys = append(firstKeys, columns[i]), append(nextKeys, next.core.items[i].x)
	}
	rowOf := func(items ...expr) expr { return r.expr(&row{node: node{pos: t.pos}, items: items}, nil) }
	// add adds a column to the first part, and returns its value in the row that the second part reads.
	add := func(name string, x expr) expr {
		first.addColumn(x)
		column := rangeColumn{name: name, emit: r.ownName(name), typ: x.base().typ}
		c.cols = append(c.cols, column)
		return self.ref(&column, t.pos)
	}
	switch set.left = first; {
	case t.breadth:
		before := add(t.added[0], rowOf(slices.Insert(firstKeys, 0, r.formula("0::int8"))...))
		next.addColumn(rowOf(slices.Insert(nextKeys, 0, r.formula("($1).f1 + 1", before))...))
	case t.marks == nil:
		path := add(t.added[0], r.formula("ARRAY[$1]", rowOf(firstKeys...)))
		next.addColumn(r.formula("array_append($1, $2)", path, rowOf(nextKeys...)))
	default:
		marks := []expr{r.expr(t.marks[0], nil), r.expr(t.marks[1], nil)}
		r.unify(marks, "CYCLE")
		mark, path := add(t.added[0], marks[1]), add(t.added[1], r.formula("ARRAY[$1]", rowOf(firstKeys...)))
		key := rowOf(nextKeys...)
		next.addColumn(r.formula("CASE WHEN $1 = ANY ($2) THEN $3 ELSE $4 END", key, path, marks[0], marks[1]))
		next.addColumn(r.formula("array_append($1, $2)", path, key))
		next.core.where = allOf(next.core.where, r.formula("$1 <> $2", mark, marks[0]))
	}
}

// traversedColumns checks the names of a clause, and returns the positions of those that identify a row.
func (r *resolver) traversedColumns(c *cte, t traversal) (positions []int) {
	if r.err != nil || c.selfReads == 0 {
		r.fail(c.pos, errcode.SyntaxError, "WITH query is not recursive")
		return nil
	}
	index := func(name string) int {
		return slices.IndexFunc(c.cols, func(c rangeColumn) bool { return sameName(c.name, name) })
	}
	for _, name := range t.by {
		i := index(name)
		if i < 0 {
			r.fail(t.pos, errcode.SyntaxError, "%s column \"%s\" not in WITH query column list", t.clause, name)
			return nil
		}
		if slices.Contains(positions, i) {
			r.fail(t.pos, errcode.DuplicateColumn, "%s column \"%s\" specified more than once", t.clause, name)
			return nil
		}
		positions = append(positions, i)
	}
	for i, name := range t.added {
		if index(name) >= 0 || slices.Contains(t.added[:i], name) {
			r.fail(t.pos, errcode.SyntaxError, "%s column name \"%s\" already used in WITH query column list", t.clause, name)
		}
	}
	return positions
}
