package sqlplan

import (
	"cmp"
	"maps"
	"slices"
	"strconv"
	"strings"

	"github.com/quorate/quorate/sqlplan/pgtype"
)

// query writes a query. With aliases, its columns get the names that the query around it uses.
func (p *printer) query(q *query, aliases bool) {
	if p.picks != nil && q.locking != nil {
		p.picked(q, aliases)
		return
	}
	if c := q.core; c != nil && (c.replaced != nil || c.computes != nil) {
		around := p.replaced
		defer func() { p.replaced = around }()
		p.replaced = map[expr]expr{}
		maps.Copy(p.replaced, around)
		maps.Copy(p.replaced, c.replaced)
		for _, e := range c.computes {
			delete(p.replaced, e)
		}
	}
	p.with(q.with)
	switch {
	case q.core != nil && q.core.on != nil:
		p.distinctOn(q, aliases)
		return
	case q.core != nil:
		p.core(q, aliases)
	case q.set != nil:
		if !q.set.all {
			p.merging++
			defer func() { p.merging-- }()
		}
		p.setOperand(q.set.left, true, aliases)
		p.w(" ", q.set.op)
		if q.set.all {
			p.w(" ALL")
		}
		p.w(" ")
		p.setOperand(q.set.right, false, false)
	case aliases && slices.ContainsFunc(q.values.rows[0], isColumn): // SQLite would name the result after it
		first := &query{core: selectOf(q).core, cols: q.cols}
		p.w("SELECT * FROM (")
		if p.core(first, true); len(q.values.rows) > 1 {
			p.w(" UNION ALL VALUES ")
			p.rows(q.values.rows[1:])
		}
		p.w(")")
	case q.order != nil || q.limit != nil || q.offset != nil:
		p.w("SELECT * FROM (VALUES ") // SQLite does not support these after VALUES
		p.rows(q.values.rows)
		p.w(")")
	default:
		p.w("VALUES ")
		p.rows(q.values.rows)
	}
	if q.order != nil {
		p.w(" ORDER BY ")
		p.orderItems(p.storedOrder(q))
	}
	p.limits(q)
}

func isColumn(e expr) bool {
	if x, ok := e.(*inlinedArgument); ok {
		return isColumn(x.x)
	}
	_, ok := e.(*columnRef)
	return ok
}

func (p *printer) limits(q *query) {
	if q.limit != nil {
		p.w(" LIMIT ")
		p.limit(q.limit)
	} else if q.offset != nil {
		p.w(" LIMIT -1")
	}
	if q.offset != nil {
		p.w(" OFFSET ")
		p.limit(q.offset)
	}
}

// distinctOn writes SELECT DISTINCT ON, which SQLite does not have. row_number() finds the first row of each group:
//
//	SELECT a, b FROM (SELECT a, b, row_number() OVER (PARTITION BY … ORDER BY …) AS "row",
//	  … AS "order 1" FROM …) WHERE "row" = 1 ORDER BY "order 1" …
func (p *printer) distinctOn(q *query, aliases bool) {
	c := *q.core
	c.on = nil
	inner := &query{pos: q.pos, core: &c, cols: append([]outColumn(nil), q.cols...)}
	c.items = append([]selectItem(nil), c.items...)
	used := names{}
	for _, col := range q.cols {
		used[strings.ToLower(col.emit)] = 1
	}
	add := func(x expr, name string) (emit string) {
		emit = used.unique(name)
		c.items = append(c.items, selectItem{x: x})
		inner.cols = append(inner.cols, outColumn{name: emit, emit: emit})
		return emit
	}
	order := append([]orderItem(nil), q.order...)
	outer := append([]orderItem(nil), q.order...)
	for i, o := range order {
		if o.ordinal > 0 {
			order[i].x, order[i].ordinal = c.items[o.ordinal-1].x, 0
		}
		name := add(order[i].x, "order "+strconv.Itoa(i+1))
		outer[i].x, outer[i].ordinal = &columnRef{node: *order[i].x.base(), column: name}, 0
	}
	row := add(&call{name: "row_number", emit: "row_number", over: &window{partition: q.core.on, order: order}}, "row")
	p.w("SELECT ")
	writeList(p, q.cols, func(c outColumn) { p.name(c.emit) })
	p.w(" FROM (")
	p.core(inner, true)
	p.w(") WHERE ")
	p.name(row)
	p.w(" = 1")
	if outer != nil {
		p.w(" ORDER BY ")
		p.orderItems(outer)
	}
	p.limits(q)
}

// singleRow writes a query that is used as a value. PostgreSQL reports an error if there are several rows, but SQLite
// takes the first. So unless it is known that there is at most one, up to two rows are counted:
//
//	SELECT q_single(count(*), max(a)), max(b) FROM (SELECT * FROM (query) LIMIT 2)
func (p *printer) singleRow(q *query, known bool) {
	if known {
		p.query(q, false)
		return
	}
	p.w("SELECT ")
	for i, c := range q.cols {
		if i == 0 {
			p.w("q_single(count(*), max(")
			p.name(c.emit)
			p.w("))")
			continue
		}
		p.w(", max(")
		p.name(c.emit)
		p.w(")")
	}
	p.w(" FROM (SELECT * FROM (")
	p.query(q, true)
	p.w(") LIMIT 2)")
}

// limit writes the operand of LIMIT or OFFSET. In PostgreSQL NULL means that there is none. In SQLite NULL is an
// error, and a negative number means that there is none.
func (p *printer) limit(e expr) {
	if notNull(e) {
		p.expr(e)
		return
	}
	p.w("ifnull(")
	p.expr(e)
	p.w(", -1)")
}

// setOperand writes one side of a set operation. SQLite has neither parentheses nor precedence there, and groups from
// left to right. Any other grouping needs a subquery.
func (p *printer) setOperand(q *query, left, aliases bool) {
	if q.with == nil && q.order == nil && q.limit == nil && q.offset == nil && (q.set == nil || left) && (q.core == nil || q.core.on == nil) {
		p.query(q, aliases)
		return
	}
	p.w("SELECT * FROM (")
	p.query(q, aliases)
	p.w(")")
}

func (p *printer) rows(rows [][]expr) {
	writeList(p, rows, func(row []expr) {
		p.w("(")
		if p.merging > 0 {
			writeList(p, row, p.grouped)
		} else {
			p.list(row)
		}
		p.w(")")
	})
}

func (p *printer) with(w *with) {
	if w == nil {
		return
	}
	p.w("WITH ")
	if w.recursive {
		p.w("RECURSIVE ")
	}
	for _, c := range w.ctes {
		p.refs.cte(c, true)
	}
	writeList(p, w.ctes, func(c *cte) {
		if c.change != nil { // only to collect its references
			p.change(c.change)
			return
		}
		p.name(c.emit)
		if len(c.cols) > 0 {
			p.w("(")
			writeList(p, c.cols, func(col rangeColumn) { p.name(col.emit) })
			p.w(")")
		}
		p.w(" AS ")
		if c.materialized != "" {
			p.w(c.materialized, " ")
		}
		p.w("(")
		p.query(c.query, false)
		p.w(")")
	})
	p.w(" ")
}

func (p *printer) core(q *query, aliases bool) {
	c := q.core
	p.w("SELECT ")
	if c.distinct {
		p.w("DISTINCT ")
	}
	if len(c.items) == 0 {
		p.w("NULL") // a SELECT without columns also returns rows
	}
	for i, item := range c.items {
		if i > 0 {
			p.w(", ")
		}
		if c.distinct || p.merging > 0 {
			p.grouped(item.x)
		} else {
			p.expr(item.x)
		}
		if aliases && i < len(q.cols) {
			if ref, ok := item.x.(*columnRef); !ok || p.named || ref.col == nil || ref.col.set != nil || ref.col.stands != nil || c.replaced != nil || ref.col.inexact && p.decimals || ref.col.emit != q.cols[i].emit {
				p.w(" AS ")
				p.name(q.cols[i].emit)
			}
		}
	}
	p.from(c.from)
	if c.where != nil {
		p.w(" WHERE ")
		p.expr(c.where)
	}
	if c.group != nil {
		p.w(" GROUP BY ")
		p.groups(c.group)
	}
	if c.having != nil {
		p.w(" HAVING ")
		p.expr(c.having)
	}
	if len(c.windows) > 0 {
		p.w(" WINDOW ")
		writeList(p, c.windows, func(w namedWindow) {
			p.name(w.name)
			p.w(" AS ")
			p.window(w.def)
		})
	}
}

// groups writes GROUP BY. A constant is wrapped in ifnull(), because SQLite would take it for the number of a column.
func (p *printer) groups(list []expr) {
	writeList(p, list, func(e expr) {
		if c, ok := e.(*constant); ok {
			p.w("ifnull(")
			p.value(c.val)
			p.w(", NULL)")
			return
		}
		p.grouped(notFolded(e))
	})
}

func (p *printer) from(list []fromItem) {
	for i, f := range list {
		if i == 0 {
			p.w(" FROM ")
		} else {
			p.w(", ")
		}
		if j, ok := f.(*join); ok && i > 0 && outerRight(j) {
			p.w("(")
			p.fromItem(f)
			p.w(")")
			continue
		}
		p.fromItem(f)
	}
}

// outerRight reports whether a chain of joins contains a RIGHT or FULL join. Without parentheses SQLite would also
// apply it to the earlier items of FROM, because its comma binds like a join.
func outerRight(j *join) bool {
	left, ok := j.left.(*join)
	return j.kind == "RIGHT" || j.kind == "FULL" || ok && outerRight(left)
}

func (p *printer) fromItem(f fromItem) {
	switch x := f.(type) {
	case *tableRef:
		p.refs.item(x.item, true)
		if x.cte != nil {
			p.refs.cte(x.cte, false)
			p.name(x.cte.emit)
			p.alias(x.item.emit, x.cte.emit)
			return
		}
		if x.item.zoned != nil {
			p.expr(x.item.zoned)
			p.alias(x.item.emit, "")
			return
		}
		if x.item.relation.Catalog {
			p.w("pg_catalog.")
		}
		p.name(x.item.relation.Name)
		if x.search != nil {
			p.expr(&row{items: x.search})
		}
		p.alias(x.item.emit, x.item.relation.Name)
	case *subqueryRef:
		p.refs.item(x.item, true)
		p.w("(")
		if x.once {
			p.w("WITH \"q once\" AS MATERIALIZED (")
		}
		p.query(x.sub, true)
		if x.once {
			p.w(") SELECT * FROM \"q once\"")
		}
		p.w(")")
		p.alias(x.item.emit, "")
	case *setRef:
		p.refs.item(x.item, true)
		if x.function != "" {
			p.expr(&emitCall{name: x.function, args: x.arrays})
		} else {
			p.arrays(x.arrays)
		}
		p.alias(x.item.emit, "")
	case *join:
		p.fromItem(x.left)
		switch x.kind {
		case "INNER":
			p.w(" JOIN ")
		default:
			p.w(" ", x.kind, " JOIN ")
		}
		if _, nested := x.right.(*join); nested {
			p.w("(")
			p.fromItem(x.right)
			p.w(")")
		} else {
			p.fromItem(x.right)
		}
		if x.on != nil {
			p.w(" ON ")
			p.expr(x.on)
		} else if x.kind != "CROSS" { // PostgreSQL needs a condition when a view is shown
			p.w(" ON 1 = 1")
		}
	}
}

func (p *printer) arrays(arrays []expr) {
	p.w("json_each(")
	if len(arrays) == 1 {
		p.expr(arrays[0]) // a NULL array gives no rows
	} else {
		p.w("q_zip(")
		p.list(arrays)
		p.w(")")
	}
	p.w(")")
}

// setColumn writes a column of what arrays returns.
func (p *printer) setColumn(x *columnRef) {
	c := x.col.set
	if c.row != nil {
		p.expr(fieldCall(x.from.ref(c.row, x.pos), c.column, pgtype.Field{Name: x.col.name, Type: x.col.typ}))
		return
	}
	row := quoteName(x.from.emit)
	if x.col.typ.OID == pgtype.Bytea { // in a list it is \\x and digits
		p.w("unhex(substr(")
		defer p.w(", 3))")
	}
	switch {
	case c.ordinal:
		p.w("(", row, ".key + 1)")
	case c.column < 0 && len(c.set.arrays) == 1:
		p.w(row, ".value")
	default:
		p.w("json_extract(", row, ".value, '$")
		if len(c.set.arrays) > 1 {
			p.w("[", strconv.Itoa(c.array), "]")
		}
		if c.column >= 0 {
			p.w("[", strconv.Itoa(c.column), "]")
		}
		p.w("')")
	}
}

// packedRows writes a query as an array of its rows.
func (p *printer) packedRows(q *query) {
	p.w("(SELECT json_group_array(json_array(")
	for i, c := range q.cols {
		if i > 0 {
			p.w(", ")
		}
		if name := quoteName(c.emit); c.typ.OID == pgtype.Bytea {
			p.w("CASE WHEN ", name, ` IS NOT NULL THEN '\x' || hex(`, name, ") END")
		} else {
			p.w(name)
		}
	}
	p.w(")) FROM (")
	p.query(q, true)
	p.w("))")
}

func (p *printer) alias(name, own string) {
	if name != own {
		p.w(" AS ")
		p.name(name)
	}
}

func (p *printer) insert(s *insertStatement) {
	p.with(s.with)
	p.w("INSERT INTO ")
	p.target(s.target)
	if s.source == nil {
		p.w(" DEFAULT VALUES")
	} else {
		p.w(" ")
		p.columnList(s.columns)
		p.w(" ")
		p.source(s)
	}
	if s.conflict != nil {
		p.conflict(s.conflict)
	}
	p.returning(s.returning, s.target.item, s.notes)
}

// source writes the inserted query. Before ON CONFLICT it needs a WHERE, because SQLite would take ON for a join
// condition (https://sqlite.org/lang_upsert.html, section 2.2).
func (p *printer) source(s *insertStatement) {
	if s.first != nil || s.conflict != nil && !s.source.isValues() {
		p.w("SELECT * FROM (")
		p.query(s.source, false)
		p.w(") WHERE 1")
		for _, call := range s.first {
			p.w(" AND ")
			p.expr(call)
		}
		return
	}
	p.query(s.source, false)
}

// target writes the changed table with its alias.
func (p *printer) target(t *tableRef) {
	p.name(t.item.relation.Name)
	if t.alias != "" {
		p.w(" AS ")
		p.name(t.alias)
	} else if t.item.emit != t.item.relation.Name {
		t.item.emit = t.item.relation.Name
	}
}

func (p *printer) conflict(c *onConflict) {
	p.w(" ON CONFLICT")
	if c.target != nil {
		p.w(" (")
		writeList(p, c.target, func(t indexColumn) { p.expr(t.x) })
		p.w(")")
	}
	if c.where != nil {
		p.w(" WHERE ")
		bare := p.bare
		p.bare = true
		p.expr(c.where)
		p.bare = bare
	}
	p.w(" DO ", c.doing)
	if c.doing != "UPDATE" {
		return
	}
	p.sets(c.update)
	if c.filter != nil {
		p.w(" WHERE ")
		p.expr(c.filter)
	}
}

func (p *printer) sets(list []assignment) {
	p.w(" SET ")
	writeList(p, list, func(a assignment) {
		if a.sub == nil {
			p.name(a.columns[0].name)
			p.w(" = ")
			p.expr(a.x)
			return
		}
		p.columnList(a.columns)
		p.w(" = (")
		p.singleRow(a.sub, singleRow(a.sub))
		p.w(")")
	})
}

func (p *printer) update(s *updateStatement) {
	p.with(s.with)
	p.w("UPDATE ")
	p.target(s.target)
	p.sets(s.notes.inSets(s.sets, s.target.item))
	if p.from(s.from); s.from == nil && s.readsOwn {
		// With FROM, SQLite computes all new values before it changes the first row.
		p.w(" FROM (SELECT 1) AS one_row")
	}
	if s.where != nil {
		p.w(" WHERE ")
		p.expr(s.where)
	}
	p.returning(s.returning, s.target.item, s.notes)
}

// delete writes DELETE. SQLite has no USING, so a subquery finds the rows.
func (p *printer) delete(s *deleteStatement) {
	p.with(s.with)
	p.w("DELETE FROM ")
	p.target(s.target)
	switch {
	case s.using != nil || s.notes != nil || s.rowid != nil:
		rowid := cmp.Or(s.rowid, s.target.item.rowid())
		p.w(" WHERE ", s.target.item.rowidName(), " IN (SELECT ")
		if s.notes != nil {
			rowid = s.notes.note(rowid, s.target.item.rowid())
		}
		p.expr(rowid)
		p.w(" FROM ")
		p.fromItem(s.target)
		for _, f := range s.using {
			p.w(", ")
			p.fromItem(f)
		}
		if s.where != nil {
			p.w(" WHERE ")
			p.expr(s.where)
		}
		p.w(")")
	case s.where != nil:
		p.w(" WHERE ")
		p.expr(s.where)
	}
	p.returning(s.returning, s.target.item, s.notes)
}
