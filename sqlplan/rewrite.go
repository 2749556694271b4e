package sqlplan

import (
	"cmp"
	"slices"

	"github.com/quorate/quorate/internal/errcode"
	"github.com/quorate/quorate/sqlplan/pgtype"
)

// Clauses that SQLite lacks become queries around the resolved one.

// unreplaced is x itself, where selectCore.replaced has something else for it.
type unreplaced struct {
	node
	x expr
}

// replace makes the printer write other wherever the SELECT has e.
func (c *selectCore) replace(e, other expr) {
	if c.replaced == nil {
		c.replaced = map[expr]expr{}
	}
	c.replaced[e] = other
}

// derived returns a resolved query as an item of FROM, and its columns.
func (r *resolver) derived(q *query) (fromItem, []expr) {
	core, item := selectFrom(q)
	item.emit = r.ownName("rows")
	columns := make([]expr, len(item.columns))
	for i := range columns {
		columns[i] = item.ref(&item.columns[i], q.pos)
	}
	return core.from[0], columns
}

// around returns a SELECT of all columns of a resolved query, and these.
func (r *resolver) around(q *query) (*query, []expr) {
	from, columns := r.derived(q)
	return selection(columns, []fromItem{from}, nil), columns
}

// become makes q the SELECT of other, of which it keeps as many columns as it has.
func (q *query) become(other *query) {
	q.core, q.set, q.values = other.core, nil, nil
	q.core.items = q.core.items[:len(q.cols)]
}

func windowCall(name string, w *window) expr {
	return &call{node: node{typ: pgtype.Of(pgtype.Int8)}, name: name, emit: name, over: w}
}

// keepDuplicates rewrites INTERSECT ALL and EXCEPT ALL: equal rows of each side get numbers, which make them distinct.
func (r *resolver) keepDuplicates(q *query) {
	numbered := func(side *query) *query {
		outer, columns := r.around(side)
		outer.addColumn(windowCall("row_number", &window{partition: slices.Concat(columns)}))
		return outer
	}
	set := &setOperation{op: q.set.op, left: numbered(q.set.left), right: numbered(q.set.right)}
	outer, _ := r.around(&query{set: set, cols: set.left.cols})
	q.become(outer)
}

// limitByNumbers replaces LIMIT and OFFSET by conditions on the numbers of the rows. That allows WITH TIES, and operands that use
// an outer query.
func (r *resolver) limitByNumbers(q *query) {
	if q.locking != nil {
		r.unsupported(q.pos, "%s with this limit", q.locking[0].strength).WithHint("Lock the rows in a query around this one.")
		return
	}
	inner := &query{core: q.core, set: q.set, values: q.values, cols: slices.Clone(q.cols)}
	if q.core != nil && q.core.on != nil {
		inner.order = q.order
	}
	order := slices.Clone(q.order)
	for i, o := range order {
		if o.ordinal == 0 {
			inner.addColumn(o.x)
			order[i].ordinal = len(inner.cols)
		}
	}
	numbered, columns := r.around(inner)
	for i, o := range order {
		order[i].x, order[i].ordinal = columns[o.ordinal-1], 0
	}
	numbered.addColumn(windowCall("row_number", &window{order: order}))
	if q.ties {
		numbered.addColumn(windowCall("rank", &window{order: order}))
	}
	outer, columns := r.around(numbered)
	number, rank, skipped := columns[len(inner.cols)], columns[len(columns)-1], expr(integer(0, 0))
	if q.offset != nil {
		skipped = &emitCall{name: "coalesce", args: []expr{q.offset, skipped}}
		outer.core.where = &binary{op: ">", l: number, r: skipped}
	}
	if q.limit != nil {
		within := allOf(&binary{op: "<=", l: &binary{op: "-", l: rank, r: skipped}, r: q.limit}, &binary{op: ">", l: q.limit, r: integer(0, 0)})
		outer.core.where = allOf(outer.core.where, &isTest{x: within, not: true, what: "FALSE"})
	}
	q.become(outer)
	q.order, q.limit, q.offset = []orderItem{{x: number, keepNulls: true}}, nil, nil
}

// expandSetsLast moves a SELECT into a subquery, apart from the set-returning functions of its select list. PostgreSQL calls them after
// aggregates and window functions.
func (r *resolver) expandSetsLast(q *query, sets []fromItem) {
	c := q.core
	if c.replaced != nil {
		r.unsupported(c.pos, "a set-returning function in a select list with grouping sets").WithHint("Call it in a query around this one.")
		return
	}
	rest := *c
	rest.items, rest.distinct, rest.on = nil, false, nil
	inner := &query{core: &rest}
	var moved []expr
	var move func(e expr)
	move = func(e expr) {
		x, isCall := e.(*call)
		_, isConstant := e.(*constant)
		_, isRow := e.(*row)
		_, isCollated := e.(*collated)
		switch uses := r.usesSets(e, sets); {
		case isConstant:
		case uses && isCall && x.over != nil:
			r.fail(x.pos, errcode.FeatureNotSupported, "window function calls cannot contain set-returning function calls")
		case uses || isRow || isCollated:
			for _, child := range children(e) {
				move(child)
			}
		default:
			moved = append(moved, e)
			inner.addColumn(e)
		}
	}
	for _, e := range q.outputs() {
		move(e)
	}
	for _, set := range sets {
		for _, array := range set.(*setRef).arrays {
			if rows, ok := array.(*packedRows); ok {
				r.unsupported(rows.pos, "this function beside aggregates or window functions").WithHint("Call it in FROM.")
			}
			move(array)
		}
	}
	*c = selectCore{pos: c.pos, distinct: c.distinct, on: c.on, items: c.items, from: sets}
	r.readMoved(c, inner, moved)
}

// distinctLast moves a SELECT into a subquery, apart from DISTINCT ON. That becomes a window function, which cannot use others.
func (r *resolver) distinctLast(q *query) {
	c, rest := q.core, *q.core
	rest.items, rest.on = nil, nil
	inner := &query{core: &rest}
	for _, e := range q.outputs() {
		inner.addColumn(e)
	}
	outer, columns := r.around(inner)
	items, on := len(c.items), len(c.items)+len(c.on)
	*c = selectCore{pos: c.pos, items: outer.core.items[:items], on: columns[items:on], from: outer.core.from}
	for i := range q.order {
		if q.order[i].ordinal == 0 {
			q.order[i].x, on = columns[on], on+1
		}
	}
}

// actLast moves a sorted SELECT into a subquery, apart from calls such as nextval() in its select list. PostgreSQL makes them for the
// rows of the result in their order, and SQLite would for all rows that it sorts.
func (r *resolver) actLast(q *query) {
	c := q.core
	if c == nil || c.distinct || c.on != nil || c.replaced != nil || q.locking != nil || !slices.ContainsFunc(q.cols, func(c outColumn) bool { return c.acts }) {
		return
	}
	for i, item := range c.items {
		if q.cols[i].acts && (slices.Contains(c.group, item.x) || slices.ContainsFunc(q.order, func(o orderItem) bool { return o.ordinal == i+1 })) {
			return
		}
	}
	rest := *c
	rest.items = nil
	// With OFFSET, SQLite does not combine the queries.
	inner := &query{core: &rest, order: q.order, limit: q.limit, offset: cmp.Or(q.offset, expr(integer(0, 0)))}
	var moved []expr
	var move func(e expr, whole bool)
	move = func(e expr, whole bool) {
		switch x := e.(type) {
		case *call:
			whole = whole || x.agg || x.over != nil
		case *constant, *emitCall, *binary, *unary, *logical, *isTest, *caseExpr, *storageCast, *collated, *row, *inlinedArgument:
		default:
			whole = true
		}
		if whole {
			moved = append(moved, e)
			inner.addColumn(e)
			return
		}
		for _, child := range children(e) {
			move(child, false)
		}
	}
	ordinals := []int{0}
	for i, item := range c.items {
		move(item.x, !q.cols[i].acts)
		ordinals = append(ordinals, len(moved))
	}
	for i := range inner.order {
		inner.order[i].ordinal = ordinals[inner.order[i].ordinal]
	}
	q.core, q.order, q.limit, q.offset = &selectCore{pos: c.pos, items: c.items}, nil, nil, nil
	r.readMoved(q.core, inner, moved)
}

// readMoved makes a SELECT read expressions from the columns of a subquery, which becomes the first item of its FROM.
func (r *resolver) readMoved(c *selectCore, inner *query, moved []expr) {
	from, columns := r.derived(inner)
	c.from = slices.Insert(c.from, 0, from)
	inner.core.computes = moved
	for i, e := range moved {
		c.replace(e, columns[i])
	}
}

// usesSets reports whether an expression uses a result of set-returning functions.
func (r *resolver) usesSets(e expr, sets []fromItem) bool {
	used := r.references(func(p *printer) { p.expr(e) }).columns
	return slices.ContainsFunc(sets, func(f fromItem) bool { return used[f.(*setRef).item] != nil })
}

// outputs returns the expressions of a SELECT's list, DISTINCT ON and ORDER BY.
func (q *query) outputs() (list []expr) {
	for _, item := range q.core.items {
		list = append(list, item.x)
	}
	list = append(list, q.core.on...)
	for _, o := range q.order {
		if o.ordinal == 0 {
			list = append(list, o.x)
		}
	}
	return list
}

// compareWithQuery resolves (a, b) op (SELECT …).
func (r *resolver) compareWithQuery(x *binary, sub *query, sc *scope) expr {
	x.l = r.tuple(x.l, sc)
	if r.query(sub, sc); r.err != nil {
		return x
	}
	if needsOwnQuery(x.l) {
		r.unsupported(x.pos, "comparing a row of aggregates with a subquery").WithHint("Compute them in a subquery in FROM.")
	}
	from, columns := r.derived(sub)
	x.r = r.operandOfQuery(x.l, columns, x.pos)
	return &subquery{node: node{x.pos, boolType()}, sub: selection([]expr{r.binary(x)}, []fromItem{from}, nil), single: singleRow(sub)}
}

// operandOfQuery returns the columns of a query as what left is compared with.
func (r *resolver) operandOfQuery(left expr, columns []expr, pos int) expr {
	wanted := 1
	tuple, isRow := left.(*row)
	if isRow = isRow && !(len(columns) == 1 && pgtype.IsRow(columns[0].base().typ.OID)); isRow {
		wanted = len(tuple.items)
	}
	switch {
	case len(columns) > wanted:
		r.fail(pos, errcode.SyntaxError, "subquery has too many columns")
	case len(columns) < wanted:
		r.fail(pos, errcode.SyntaxError, "subquery has too few columns")
	case isRow:
		return r.tuple(&row{node: node{pos: pos}, items: columns}, nil)
	default:
		return columns[0]
	}
	return left
}

// formula resolves an expression of our own, whose parameters stand for resolved arguments.
func (r *resolver) formula(text string, arguments ...expr) (e expr) {
	r.separately(func() {
		r.arguments = arguments
		e = r.expr(parseOwn(text, (*parser).expr), nil)
	})
	return e
}
