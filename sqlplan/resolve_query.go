package sqlplan

import (
	"slices"
	"strconv"
	"strings"

	"github.com/quorate/quorate/internal/errcode"
	"github.com/quorate/quorate/sqlplan/pgtype"
)

// query resolves a query inside the scope outer and returns its columns.
func (r *resolver) query(q *query, outer *scope) []outColumn {
	if r.err != nil {
		return nil
	}
	acts := r.acts
	r.acts = false
	defer r.with(q.with, outer)()
	switch {
	case q.core != nil:
		q.cols = r.core(q, outer)
	case q.set != nil:
		if q.cols = r.setOperation(q.set, outer); r.err == nil && q.set.all && q.set.op != "UNION" {
			r.keepDuplicates(q)
		}
		r.orderSet(q)
	default:
		q.cols = r.values(q.values, outer)
		r.orderSet(q)
	}
	r.locking = r.locking || q.locking != nil
	if q.locking != nil && r.acts && r.write { // a transaction reads the rows before it knows which of them it can lock
		r.unsupported(q.pos, "pg_notify() or nextval() in a query with FOR UPDATE or a similar clause").
			WithHint("Call it in another query, which reads from this one.")
	}
	r.acts = r.acts || acts
	if q.locking != nil && (q.set != nil || q.values != nil) {
		r.fail(q.pos, errcode.FeatureNotSupported, "FOR UPDATE is not allowed with UNION/INTERSECT/EXCEPT")
	}
	q.limit = r.limit(q.limit, "LIMIT", outer)
	q.offset = r.limit(q.offset, "OFFSET", outer)
	if r.write {
		r.noteUnorderedLimit(q)
	}
	if r.err == nil && (q.ties || r.usesColumns(q.limit) || r.usesColumns(q.offset)) {
		r.limitByNumbers(q)
	} else if r.err == nil && q.order != nil && r.stored == "" {
		r.actLast(q)
	}
	return q.cols
}

// limit resolves the operand of LIMIT or OFFSET: a bigint that is not negative.
func (r *resolver) limit(e expr, clause string, outer *scope) expr {
	if e == nil || r.err != nil {
		return e
	}
	var sc *scope
	if outer != nil {
		sc = &scope{parent: outer, clause: clause}
	}
	e = r.expr(e, sc)
	t := e.base().typ
	if r.err == nil && t.OID != pgtype.Unknown && numberRank(t.OID) == 0 {
		r.fail(e.base().pos, errcode.DatatypeMismatch, "argument of %s must be type bigint, not type %s", clause, operandName(t))
		return e
	}
	e = r.coerce(e, pgtype.Of(pgtype.Int8), assigned)
	if c, ok := e.(*constant); ok && c.val.Int() < 0 {
		r.fail(e.base().pos, map[string]errcode.Code{"LIMIT": "2201W", "OFFSET": "2201X"}[clause], "%s must not be negative", clause)
	}
	return e
}

func (r *resolver) cteColumns(c *cte, cols []outColumn) {
	if r.err != nil {
		return
	}
	if len(c.columns) > len(cols) {
		r.fail(c.pos, errcode.InvalidColumnReference, "WITH query \"%s\" has %d columns available but %d columns specified", c.name, len(cols), len(c.columns))
		return
	}
	c.cols = rangeColumns(cols)
	if c.cols == nil {
		c.cols = []rangeColumn{}
	}
	used := names{}
	for i := range c.cols {
		if i < len(c.columns) {
			c.cols[i].name = c.columns[i]
		}
		c.cols[i].emit = used.unique(c.cols[i].name)
	}
}

// names makes the column names of a query unique. It maps each name in use, in lower case, to the number to try next
// when the name is repeated. Starting from 1 each time would take quadratic time for SELECT 1, 1, 1 ….
type names map[string]int

// unique returns name, with a number added if it is in use. If columns had the same name, SQLite would always take
// the first.
func (used names) unique(name string) string {
	key := strings.ToLower(name)
	next, taken := used[key]
	if !taken {
		used[key] = 1
		return name
	}
	for {
		suffix := ":" + strconv.Itoa(next)
		next++
		if _, taken := used[key+suffix]; !taken {
			used[key], used[key+suffix] = next, 1
			return name + suffix
		}
	}
}

// core resolves SELECT … FROM … with its ORDER BY.
func (r *resolver) core(q *query, outer *scope) []outColumn {
	c := q.core
	sc := &scope{parent: outer, core: &grouping{}}
	r.from(c.from, sc)
	r.checkLocked(q, sc)
	if c.where != nil {
		sc.clause = "WHERE"
		c.where = r.boolean(r.expr(c.where, sc), "WHERE")
		sc.clause = ""
	}
	if c.sets != nil {
		setOptional(sc.items)
	}
	r.windows(c, sc)
	sc.core.setsAllowed = true
	cols := r.items(&c.items, sc)
	listAggregates := sc.core.calls != nil
	sc.core.listed = true
	r.groupBy(c, cols, sc)
	r.orderCore(q, cols, sc)
	r.distinctOn(q, cols, sc)
	if sc.core.setsAllowed = false; c.having != nil {
		c.having = r.boolean(r.expr(c.having, sc), "HAVING")
		r.noWindowCall("HAVING", c.having)
	}
	c.aggregated = sc.core.calls != nil || c.having != nil
	if c.aggregated && !listAggregates && c.group == nil && c.sets == nil {
		c.sets = [][]int{nil} // SQLite would not know that there is one group
	}
	if r.err == nil {
		r.groupAndExpand(q, sc)
	}
	for i := range cols {
		cols[i].notNull = cols[i].notNull && c.sets == nil
	}
	if q.locking != nil && (c.distinct || c.on != nil || c.group != nil || sc.core.calls != nil) {
		r.fail(q.pos, errcode.FeatureNotSupported, "FOR UPDATE is not allowed with DISTINCT, GROUP BY or aggregate functions")
	}
	return cols
}

// items resolves a select list and expands * in it.
func (r *resolver) items(list *[]selectItem, sc *scope) []outColumn {
	var items []selectItem
	for _, item := range *list {
		if s, ok := item.x.(*star); ok {
			if item.alias != "" {
				r.fail(s.pos, errcode.SyntaxError, `syntax error at or near "%s"`, item.alias)
			}
			items = append(items, r.expandStar(s, sc)...)
			continue
		}
		items = append(items, item)
	}
	if len(items) > maxItems { // the parser has checked the number before * was expanded
		r.fail((*list)[0].x.base().pos, errcode.TooManyColumns, tooManyItems, maxItems)
		return nil
	}
	cols := make([]outColumn, 0, len(items))
	for i := range items {
		item := &items[i]
		name := item.alias
		if name == "" {
			name, _ = figureName(item.x)
			name = r.schema.columnName(name)
		}
		written, acts := item.x, r.acts
		r.acts = false
		item.x = r.expr(item.x, sc)
		if r.err != nil {
			return nil
		}
		if x, ok := item.x.(*subquery); ok && name == "?column?" && expr(x) == written {
			name = x.sub.cols[0].name // of *
		}
		cols = append(cols, r.outColumn(item, name, isColumn(written)))
		cols[i].acts, r.acts = r.acts, r.acts || acts
	}
	used := names{}
	for i := range cols {
		cols[i].emit = used.unique(cols[i].name)
	}
	*list = items
	return cols
}

// outColumn describes a result column. isColumn is set if it was written as a column, without a cast.
func (r *resolver) outColumn(item *selectItem, name string, isColumn bool) outColumn {
	col := outColumn{name: name, typ: item.x.base().typ, notNull: notNull(item.x)}
	if _, isCall := item.x.(*emitCall); isColumn || isCall {
		_, col.domain = r.schema.Types.BaseType(r.declaredType(item.x))
	}
	if x, ok := item.x.(*columnRef); ok && isColumn && x.from != nil && x.from.relation != nil && x.col.attribute > 0 {
		col.relation, col.attribute = x.from.relation.OID, x.col.attribute
	}
	return col
}

// figureName returns the name that PostgreSQL gives a result column without AS (FigureColname in its parser).
// strength is 2 for a name found in the expression, 1 for the name of a type or CASE, and 0 for none.
func figureName(e expr) (name string, strength int) {
	switch x := e.(type) {
	case *columnRef:
		return x.column, 2
	case *collate:
		return figureName(x.x)
	case *call:
		if x.own {
			return figureName(x.args[0])
		}
		return x.name, 2
	case *cast:
		if !x.literal {
			if name, strength := figureName(x.x); strength == 2 {
				return name, 2
			}
		}
		if element := pgtype.ElementOf(x.to.OID); element != 0 && !pgtype.IsVector(x.to.OID) {
			return typeColumn(element), 1
		}
		return typeColumn(x.to.OID), 1
	case *caseExpr:
		if x.other != nil {
			if name, strength := figureName(x.other); strength == 2 {
				return name, 2
			}
		}
		return "case", 1
	case *arrayList, *arrayQuery:
		return "array", 2
	case *subscript:
		return figureName(x.x)
	case *fieldOf:
		return x.name, 2
	case *exists:
		return "exists", 2
	case *subquery:
		q := x.sub
		for q.set != nil {
			q = q.set.left
		}
		if q.core != nil && len(q.core.items) > 0 {
			if a := q.core.items[0].alias; a != "" {
				return a, 2
			}
			return figureName(q.core.items[0].x)
		}
		return "column1", 2
	case *row:
		return "row", 2
	}
	return "?column?", 0
}

// groupBy resolves GROUP BY. A name means an input column or else a result column, and a number means a result column
// (PostgreSQL manual, SELECT).
func (r *resolver) groupBy(c *selectCore, cols []outColumn, sc *scope) {
	sc.clause = "GROUP BY"
	defer func() { sc.clause = "" }()
	for i, e := range c.group {
		if r.err != nil {
			return
		}
		if n, ok := ordinal(e); ok {
			if n < 1 || n > len(cols) {
				r.fail(e.base().pos, errcode.InvalidColumnReference, "GROUP BY position %d is not in select list", n)
				return
			}
			c.group[i] = c.items[n-1].x
			continue
		}
		if x, ok := e.(*columnRef); ok && x.table == "" && !sc.has(x.column) {
			if j := byName(cols, x.column); j >= 0 {
				c.group[i] = c.items[j].x
				continue
			}
		}
		c.group[i] = r.expr(e, sc)
	}
}

// ordinal returns the number of a result column, if e is one in ORDER BY or GROUP BY.
func ordinal(e expr) (int, bool) {
	c, ok := e.(*constant)
	if !ok || c.typ.OID != pgtype.Int4 {
		return 0, false
	}
	return int(c.val.Int()), true
}

func (sc *scope) has(column string) bool {
	for _, item := range sc.items {
		if item.find(column) != nil {
			return true
		}
	}
	return false
}

func byName(cols []outColumn, name string) int {
	for i, c := range cols {
		if sameName(c.name, name) {
			return i
		}
	}
	return -1
}

// orderCore resolves ORDER BY of a SELECT. Each item is the name or number of a result column, or else an expression
// over the input columns.
func (r *resolver) orderCore(q *query, cols []outColumn, sc *scope) {
	for i := range q.order {
		o := &q.order[i]
		if r.err != nil {
			return
		}
		if r.orderOutput(o, cols) {
			if o.ordinal == 0 {
				continue
			}
			x := q.core.items[o.ordinal-1].x
			if r.sortable(x); !hasKey(x.base().typ, "<") {
				o.collation = r.collation(x.base().typ.OID)
				continue
			}
			if q.core.distinct && x.base().typ.OID == pgtype.Interval && !r.hasTimes() {
				r.unsupported(o.x.base().pos, "SELECT DISTINCT sorted by an interval")
			}
			o.x, o.ordinal = r.sortKey(x), 0
			continue
		}
		if c, ok := o.x.(*constant); ok {
			r.fail(c.pos, errcode.SyntaxError, "non-integer constant in ORDER BY")
			return
		}
		o.x = r.expr(o.x, sc)
		if r.err != nil {
			return
		}
		r.sortable(o.x)
		if c, ok := o.x.(*constant); ok { // such as 1::text; SQLite would take a number for that of a column
			o.x = text(c.pos, "")
		}
		o.keepNulls = keepNulls(*o)
		if q.core.distinct && !inList(o.x, q.core.items) {
			r.fail(o.x.base().pos, errcode.InvalidColumnReference, "for SELECT DISTINCT, ORDER BY expressions must appear in select list")
		}
		if q.core.distinct && o.x.base().typ.OID == pgtype.Interval && !r.hasTimes() {
			r.unsupported(o.x.base().pos, "SELECT DISTINCT sorted by an interval")
		}
		r.sortBy(o)
	}
}

// distinctOn resolves DISTINCT ON. Its expressions are read like those of ORDER BY and must match the first of them.
func (r *resolver) distinctOn(q *query, cols []outColumn, sc *scope) {
	c := q.core
	seen := map[string]bool{}
	for i, e := range c.on {
		if r.err != nil {
			return
		}
		o := orderItem{x: e}
		if r.orderOutput(&o, cols) && r.err == nil {
			c.on[i] = c.items[o.ordinal-1].x
		} else {
			c.on[i] = r.expr(e, sc)
		}
		if r.err == nil {
			seen[sqlOf(c.on[i])] = true
		}
	}
	matched := map[string]bool{}
	for _, o := range q.order {
		if r.err != nil || len(matched) == len(seen) {
			return
		}
		x := withoutKey(o.x)
		if o.ordinal > 0 {
			x = c.items[o.ordinal-1].x
		}
		if !seen[sqlOf(x)] {
			r.fail(c.on[0].base().pos, errcode.InvalidColumnReference, "SELECT DISTINCT ON expressions must match initial ORDER BY expressions")
			return
		}
		matched[sqlOf(x)] = true
	}
}

// orderOutput reports whether an item of ORDER BY is the name or number of a result column, and sets its ordinal.
func (r *resolver) orderOutput(o *orderItem, cols []outColumn) bool {
	if n, ok := ordinal(o.x); ok {
		if n < 1 || n > len(cols) {
			r.fail(o.x.base().pos, errcode.InvalidColumnReference, "ORDER BY position %d is not in select list", n)
			return true
		}
		o.ordinal = n
	} else if x, ok := o.x.(*columnRef); ok && x.table == "" && x.col == nil {
		o.ordinal = byName(cols, x.column) + 1
	}
	if o.ordinal == 0 {
		return false
	}
	o.keepNulls = nullsMatch(*o) || cols[o.ordinal-1].notNull && o.nulls == ""
	return true
}

// nullsMatch reports whether SQLite puts NULLs where the item wants them. By default NULL sorts as the smallest value
// in SQLite, and as the largest in PostgreSQL.
func nullsMatch(o orderItem) bool {
	return o.nulls == "FIRST" && !o.desc || o.nulls == "LAST" && o.desc
}

// keepNulls reports whether NULLS FIRST and NULLS LAST can be left out. SQLite can then use an index for the order.
func keepNulls(o orderItem) bool { return nullsMatch(o) || notNull(o.x) }

func inList(e expr, items []selectItem) bool {
	text := sqlOf(e)
	for _, item := range items {
		if sqlOf(item.x) == text {
			return true
		}
	}
	return false
}

// setOperation resolves both sides and gives their columns common types.
func (r *resolver) setOperation(s *setOperation, outer *scope) []outColumn {
	left := s.left.cols
	if left == nil {
		left = r.query(s.left, outer)
	}
	right := r.query(s.right, outer)
	if r.err != nil {
		return nil
	}
	name := s.op
	if len(left) != len(right) {
		r.fail(s.right.pos, errcode.SyntaxError, "each %s query must have the same number of columns", name)
		return nil
	}
	cols := append([]outColumn(nil), left...)
	want := make([]pgtype.Type, len(cols))
	for i := range cols {
		t, ok := commonType([]pgtype.Type{left[i].typ, right[i].typ})
		if !ok {
			r.unmatched(s.right.pos, name, left[i].typ, right[i].typ)
			return nil
		}
		want[i] = t
		cols[i].typ, cols[i].domain, cols[i].relation, cols[i].attribute = t, 0, 0, 0
		cols[i].notNull = left[i].notNull && right[i].notNull
	}
	s.left = r.coerceQuery(s.left, want, implicit)
	s.right = r.coerceQuery(s.right, want, implicit)
	return cols
}

// orderSet resolves ORDER BY of a set operation or VALUES, which can only name result columns.
func (r *resolver) orderSet(q *query) {
	keys := false // a column is not sorted by its stored form
	for i := range q.order {
		o := &q.order[i]
		if r.err != nil {
			return
		}
		if !r.orderOutput(o, q.cols) {
			if x, ok := o.x.(*columnRef); ok {
				r.noColumn(x, nil)
			}
			r.fail(o.x.base().pos, errcode.FeatureNotSupported, "invalid UNION/INTERSECT/EXCEPT ORDER BY clause").
				WithDetail("Only result column names can be used, not expressions or functions.").
				WithHint("Add the expression/function to every SELECT, or move the UNION into a FROM clause.")
			return
		}
		if r.err == nil {
			o.collation = r.collation(q.cols[o.ordinal-1].typ.OID)
		}
		keys = keys || r.err == nil && hasKey(q.cols[o.ordinal-1].typ, "<")
	}
	if keys && r.err == nil && q.locking == nil {
		r.orderByKeys(q)
	}
}

// orderByKeys makes the query SELECT … FROM (query) ORDER BY, which can sort by expressions.
func (r *resolver) orderByKeys(q *query) {
	core, item := selectFrom(&query{pos: q.pos, core: q.core, set: q.set, values: q.values, cols: q.cols})
	for i := range item.columns {
		core.items = append(core.items, selectItem{x: item.ref(&item.columns[i], q.pos)})
	}
	q.core, q.set, q.values = core, nil, nil
	for i := range q.order {
		o := &q.order[i]
		x := core.items[o.ordinal-1].x
		if r.sortable(x); hasKey(x.base().typ, "<") {
			o.x, o.ordinal = r.sortKey(x), 0
		}
	}
}

// values resolves VALUES as a query.
func (r *resolver) values(v *values, outer *scope) []outColumn {
	var sc *scope
	if outer != nil {
		sc = &scope{parent: outer, clause: "VALUES"}
	}
	for i, row := range v.rows {
		v.rows[i] = r.expandedList(row, sc)
	}
	for _, row := range v.rows {
		if len(row) != len(v.rows[0]) {
			r.fail(row[0].base().pos, errcode.SyntaxError, "VALUES lists must all be the same length")
			return nil
		}
		for i, e := range row {
			row[i] = r.expr(e, sc)
		}
	}
	if r.err != nil || len(v.rows) == 0 {
		return nil
	}
	cols := make([]outColumn, len(v.rows[0]))
	for i := range cols {
		list := make([]expr, len(v.rows))
		for j, row := range v.rows {
			list[j] = row[i]
		}
		typ := r.unifyValues(list)
		for j, row := range v.rows {
			row[i] = list[j]
		}
		name := "column" + strconv.Itoa(i+1)
		cols[i] = outColumn{name: name, emit: name, typ: typ}
	}
	return cols
}

// unifyValues is unify, except that a column with only literals of unknown type keeps that type.
func (r *resolver) unifyValues(list []expr) pgtype.Type {
	for _, e := range list {
		if e.base().typ.OID != pgtype.Unknown {
			return r.unify(list, "VALUES")
		}
	}
	return pgtype.Of(pgtype.Unknown)
}

// coerceQuery converts a query's columns to the types in want: in its select list if that does not change which rows
// it returns, otherwise in a query around it.
func (r *resolver) coerceQuery(q *query, want []pgtype.Type, c pgtype.CastContext) *query {
	if r.err != nil {
		return q
	}
	same := true
	for i, t := range want {
		have := q.cols[i].typ
		same = same && (have == t || t.OID == 0 && (have.OID != pgtype.Numeric || !r.hasDecimals()) || t.Mod < 0 && have.OID == t.OID)
	}
	if same {
		return q
	}
	convert := func(i int, x expr) expr { return r.coerce(x, want[i], c) }
	if literals(q, want) && q.core != nil {
		return r.changeItems(q, convert)
	}
	return r.changeColumns(q, convert)
}

// changeColumns replaces the columns of a resolved query by expressions of them: in its select list if that does not
// change which rows it returns, otherwise in a query around it.
func (r *resolver) changeColumns(q *query, change func(i int, x expr) expr) *query {
	if r.err != nil {
		return q
	}
	switch {
	case q.core != nil && !q.core.distinct && q.core.on == nil && len(q.order) == 0:
		return r.changeItems(q, change)
	case q.values != nil && len(q.order) == 0:
		for _, row := range q.values.rows {
			for i := range row {
				row[i] = change(i, row[i])
				q.cols[i].typ = row[i].base().typ
			}
		}
		return q
	}
	core, item := selectFrom(q)
	outer := &query{pos: q.pos, core: core, cols: slices.Clone(q.cols)}
	for i := range q.cols {
		x := change(i, item.ref(&item.columns[i], q.pos))
		outer.core.items = append(outer.core.items, selectItem{x: x})
		outer.cols[i].typ = x.base().typ
	}
	return outer
}

func (r *resolver) changeItems(q *query, change func(i int, x expr) expr) *query {
	for i := range q.cols {
		q.core.items[i].x = change(i, q.core.items[i].x)
		q.cols[i].typ = q.core.items[i].x.base().typ
	}
	return q
}

// literals reports whether the conversion affects only literals and parameters of unknown type. It cannot change the
// order or DISTINCT then.
func literals(q *query, want []pgtype.Type) bool {
	for i, t := range want {
		if q.cols[i].typ.OID == t.OID || q.cols[i].typ.OID == pgtype.Unknown {
			continue
		}
		return false
	}
	return true
}
