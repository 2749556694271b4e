package sqlplan

import (
	"cmp"
	"slices"

	"github.com/quorate/quorate/internal/errcode"
)

// groupAndExpand completes a resolved SELECT that has aggregates, groups or set-returning functions.
func (r *resolver) groupAndExpand(q *query, sc *scope) {
	c := q.core
	var sets []fromItem
	for _, set := range sc.core.levels {
		sets = append(sets, set)
	}
	grouped := c.aggregated || c.group != nil || c.sets != nil
	if !grouped && !sc.core.windowed || sets != nil && slices.ContainsFunc(c.group, func(e expr) bool { return r.usesSets(e, sets) }) {
		for _, set := range sc.core.levels {
			sc.items = append(sc.items, set.item)
		}
		c.from, sets = append(c.from, sets...), nil
	}
	for _, set := range sets {
		sc.core.grouped = append(sc.core.grouped, set.(*setRef).arrays...)
	}
	if grouped {
		r.checkGrouping(q, sc)
	}
	if sets != nil && r.err == nil {
		r.expandSetsLast(q, sets)
	} else if c.on != nil && sc.core.windowed && r.err == nil {
		r.distinctLast(q)
	}
}

// aggregatingScope returns the scope of the query that computes an aggregate: the innermost one whose columns it uses (PostgreSQL
// manual, section 4.2.7). x is not resolved yet.
func aggregatingScope(x *call, sc *scope) *scope {
	if sc == nil || sc.parent == nil {
		return sc
	}
	var columns []*columnRef
	for todo := children(x); len(todo) > 0; todo = append(todo[1:], children(todo[0])...) {
		switch e := todo[0].(type) {
		case *columnRef:
			columns = append(columns, e)
		case *cast:
			todo = append(todo, e.x)
		case nil, *constant, *binary, *unary, *logical, *isTest, *call:
		default: // it may use columns that are not seen here
			return sc
		}
	}
	for s := sc; s != nil && s.core != nil; s = s.parent {
		for _, item := range s.items {
			if slices.ContainsFunc(columns, func(c *columnRef) bool {
				return c.table == "" && item.find(c.column) != nil || sameName(cmp.Or(c.table, c.column), item.name)
			}) {
				return s
			}
		}
	}
	return sc
}

// findCall returns a call in a resolved expression that matches, or nil. It does not look into subqueries.
func findCall(e expr, matches func(*call) bool) *call {
	if x, ok := e.(*call); ok && matches(x) {
		return x
	}
	for _, child := range children(e) {
		if x := findCall(child, matches); x != nil {
			return x
		}
	}
	return nil
}

// needsOwnQuery reports whether a resolved expression has a call that would mean something else in a subquery.
func needsOwnQuery(e expr) bool {
	return findCall(e, func(x *call) bool { return x.agg || x.over != nil }) != nil
}

func isAggregate(x *call) bool { return x.agg }

// checkGrouping enforces PostgreSQL's rule for grouped queries (PostgreSQL manual, SELECT, GROUP BY). Outside of
// aggregates it allows only grouped expressions, and the columns of a table whose primary key is grouped. SQLite
// would take the value of any row.
func (r *resolver) checkGrouping(q *query, sc *scope) {
	c := q.core
	g := groups{r: r, sc: sc, seen: map[string]bool{}, sets: setsOf(c)}
	for _, e := range c.group {
		key := sqlOf(e)
		g.seen[key], g.longest = true, max(g.longest, len(key))
		if x := findCall(e, isAggregate); x != nil {
			r.fail(x.pos, errcode.GroupingError, "aggregate functions are not allowed in GROUP BY")
		}
		if _, ok := e.(*constant); ok { // equal constants elsewhere are not the key
			g.keys = append(g.keys, e)
		}
	}
	r.noWindowCall("GROUP BY", c.group...)
	checked := slices.Concat(q.outputs(), sc.core.grouped, []expr{c.having})
	for _, w := range c.windows {
		if c.sets != nil {
			checked = append(checked, w.def.keys()...)
		}
	}
	for _, e := range checked {
		g.check(e)
	}
	for _, ref := range sc.core.outer {
		g.column(ref, "subquery uses ungrouped column \"%s\" from outer query")
	}
	if r.err == nil {
		g.expand(c)
	}
}

type groups struct {
	longest int // of seen
	sets    *groupingSets
	keys    []expr // where grouped expressions are used outside of aggregates
	r       *resolver
	sc      *scope
	seen    map[string]bool // the grouped expressions, as SQL
}

func (g *groups) check(e expr) {
	if _, isConstant := e.(*constant); isConstant || e == nil || g.r.err != nil {
		return
	}
	p := printer{most: g.longest + 1}
	if p.expr(e); g.seen[string(p.buf)] {
		g.keys = append(g.keys, e)
		return
	}
	switch x := e.(type) {
	case *columnRef:
		g.column(x, `column "%s" must appear in the GROUP BY clause or be used in an aggregate function`)
		return
	case *call:
		if x.agg {
			return
		}
	}
	for _, child := range children(e) {
		g.check(child)
	}
}

func (g *groups) column(x *columnRef, message string) {
	mine := false
	for _, item := range g.sc.items {
		mine = mine || item == x.from
	}
	switch {
	case !mine:
	case g.seen[sqlOf(x)]:
		g.keys = append(g.keys, x)
	case x.col.stands != nil && x.from.relation == nil:
		g.check(x.col.stands)
	case !g.keyGrouped(x.from):
		g.r.fail(x.pos, errcode.GroupingError, message, x.from.name+"."+x.col.name)
	}
}

// keyGrouped reports whether the whole primary key of a table is grouped.
func (g *groups) keyGrouped(item *rangeItem) bool {
	if item.relation == nil {
		return false
	}
	found := false
	for i, c := range item.relation.Columns {
		if c.PrimaryKey == 0 {
			continue
		}
		if key := sqlOf(item.ref(&item.columns[i], 0)); !g.seen[key] || !g.sets.always(key) {
			return false
		}
		found = true
	}
	return found
}

// children returns the expressions directly inside another, except those in subqueries.
func children(e expr) []expr {
	switch x := e.(type) {
	case *unary:
		return []expr{x.x}
	case *inlinedArgument:
		return []expr{x.x}
	case *binary:
		return []expr{x.l, x.r}
	case *logical:
		return x.args
	case *isTest:
		return []expr{x.x}
	case *between:
		return []expr{x.x, x.lo, x.hi}
	case *in:
		list := append([]expr{x.x}, x.list...)
		if x.array != nil {
			list = append(list, x.array)
		}
		return list
	case *quantified:
		list := []expr{x.x}
		if x.array != nil {
			list = append(list, x.array)
		}
		return list
	case *subscript:
		list := []expr{x.x}
		for _, p := range x.parts {
			for _, e := range []expr{p.lower, p.upper} {
				if e != nil {
					list = append(list, e)
				}
			}
		}
		return list
	case *arrayList:
		return x.items
	case *like:
		return []expr{x.x, x.pattern}
	case *caseExpr:
		list := []expr{}
		if x.operand != nil {
			list = append(list, x.operand)
		}
		for _, w := range x.whens {
			list = append(list, w.cond, w.then)
		}
		if x.other != nil {
			list = append(list, x.other)
		}
		return list
	case *row:
		return x.items
	case *emitCall:
		return x.args
	case *storageCast:
		return []expr{x.x}
	case *collated:
		return []expr{x.x}
	case *call:
		list := append([]expr(nil), x.args...)
		if x.over != nil {
			list = append(list, x.over.keys()...)
		}
		for _, o := range x.order {
			list = append(list, o.x)
		}
		if x.filter != nil {
			list = append(list, x.filter)
		}
		return list
	}
	return nil
}
