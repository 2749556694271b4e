package sqlplan

import (
	"slices"
	"strconv"
	"strings"

	"github.com/quorate/quorate/internal/value"
)

// printer writes a resolved tree as SQLite's SQL.
type printer struct {
	// For size.go:
	most     int // bytes; 0: maxSQLBytes
	measured map[expr]int
	skipped  int
	buf      []byte
	args     int  // number of the user's parameters; session values follow them
	bare     bool // write columns without their tables, as in index expressions and CHECK
	named    bool // write AS for all columns of subqueries, so that renaming a column of a table does not rename them

	sessions []SessionValue
	picks    *[]*query     // if set, arguments stand for the results of locking queries, which are collected here
	replaced map[expr]expr // what is written in the place of an expression
	refs     *references   // if set, they are collected
	notes    *notes        // of the RETURNING that is written
	types    *UserTypes    // of the schema

	decimals   bool // numerics have the exact form (decimal.go)
	stored     bool // a definition is written
	collations int  // counts the COLLATEs that were written
	merging    int  // depth of the set operations that compare rows
}

func (p *printer) w(parts ...string) {
	for _, s := range parts {
		p.buf = append(p.buf, s...)
	}
}

func (p *printer) name(s string) { p.w(quoteName(s)) }

// quoteName returns an identifier, in quotes if it needs them.
func quoteName(s string) string {
	plain := s != "" && !isDigit(s[0])
	for i := 0; i < len(s) && plain; i++ {
		plain = 'a' <= s[i] && s[i] <= 'z' || s[i] == '_' || isDigit(s[i])
	}
	if plain && !sqliteKeywords[s] {
		return s
	}
	return `"` + strings.ReplaceAll(s, `"`, `""`) + `"`
}

// sqlOf returns an expression as text, to compare it with others.
func sqlOf(e expr) string {
	p := printer{}
	p.expr(e)
	return string(p.buf)
}

func quoteText(s string) string { return "'" + strings.ReplaceAll(s, "'", "''") + "'" }

func (p *printer) value(v value.Value) {
	switch v.Kind() {
	case value.Null:
		p.w("NULL")
	case value.Integer:
		p.w(strconv.FormatInt(v.Int(), 10))
	case value.Real:
		p.real(v.Float())
	case value.Text:
		p.w(quoteText(v.Text()))
	default:
		p.w(v.GoString())
	}
}

// real writes a double so that SQLite reads the same double.
func (p *printer) real(f float64) {
	s := strconv.FormatFloat(f, 'g', -1, 64)
	switch {
	case s == "+Inf":
		s = "9e999"
	case s == "-Inf":
		s = "-9e999"
	case !strings.ContainsAny(s, ".e"):
		s += ".0"
	}
	p.w(s)
}

// writeList writes items with commas between them.
func writeList[T any](p *printer, items []T, write func(T)) {
	for i, item := range items {
		if i > 0 {
			p.w(", ")
		}
		write(item)
	}
}

func (p *printer) list(list []expr) { writeList(p, list, p.expr) }

// operand writes an operand of an operator, in parentheses if it may need them.
func (p *printer) operand(e expr) {
	switch x := e.(type) {
	case *constant:
		if x.val.Kind() == value.Integer && x.val.Int() < 0 || x.val.Kind() == value.Real && x.val.Float() < 0 {
			p.w("(")
			p.value(x.val)
			p.w(")")
			return
		}
	case *inlinedArgument:
		p.operand(x.x)
		return
	case *quantified, *arrayQuery, *packedRows, *param, *columnRef, *call, *emitCall, *storageCast, *subquery, *row, *sessionRef, *caseExpr, *rawSQL, *exists:
	default:
		p.w("(")
		p.expr(e)
		p.w(")")
		return
	}
	p.expr(e)
}

func (p *printer) expr(e expr) {
	if p.skips(e) {
		return
	}
	if other := p.replaced[e]; other != nil {
		p.operand(other)
		return
	}
	if x, ok := e.(*unreplaced); ok {
		e = x.x
	}
	if e == nil || p.noted(e) || p.decimal(e) {
		return
	}
	before := p.collations
	if p.node(e); p.collations > before {
		p.ownCollation(e)
	}
}

func (p *printer) node(e expr) {
	switch x := e.(type) {
	case *constant:
		p.value(x.val)
	case *inlinedArgument:
		p.expr(x.x)
	case *param:
		p.parameter(x.n)
	case *sessionRef:
		for i, s := range p.sessions {
			if s == x.which {
				p.parameter(p.args + i + 1)
			}
		}
	case *rawSQL:
		p.w(x.sql)
	case *insertion:
		p.w("(")
		for i, part := range x.parts {
			if i > 0 {
				p.expr(x.x)
			}
			p.w(part)
		}
		p.w(")")
	case *arrayQuery:
		p.w("(SELECT ")
		column := &columnRef{column: x.sub.cols[0].emit}
		p.expr(x.collect.array(node{}, &emitCall{name: "json_group_array", args: []expr{x.collect.item(column)}}))
		p.w(" FROM (")
		p.query(x.sub, true)
		p.w("))")
	case *quantified:
		p.quantified(x)
	case *packedRows:
		p.packedRows(x.sub)
	case *columnRef:
		if x.col != nil && x.col.tableOID != 0 {
			p.w(strconv.FormatUint(uint64(x.col.tableOID), 10))
			return
		}
		if x.col != nil && x.col.stands != nil {
			p.operand(x.col.stands)
			return
		}
		if x.col != nil && x.col.sql != "" {
			p.w(x.col.sql)
			return
		}
		p.refs.item(x.from, false)
		p.refs.column(x)
		if x.col != nil && x.col.set != nil {
			p.setColumn(x)
			return
		}
		if x.from != nil && x.from.emit != "" && !p.bare {
			p.name(x.from.emit)
			p.w(".")
		}
		if x.col != nil {
			p.name(x.col.emit)
		} else {
			p.name(x.column)
		}
	case *unary:
		p.w(x.op)
		if x.op == "NOT" {
			p.w(" ")
		}
		p.operand(x.x)
	case *binary:
		p.operand(x.l)
		p.w(" ", x.op, " ")
		p.operand(x.r)
	case *logical:
		p.logical(x.op, x.args)
	case *isTest:
		p.isTest(x)
	case *between:
		p.operand(x.x)
		p.w(not(x.not), " BETWEEN ")
		p.operand(x.lo)
		p.w(" AND ")
		p.operand(x.hi)
	case *in:
		p.in(x)
	case *like:
		p.like(x)
	case *caseExpr:
		p.caseExpr(x)
	case *call:
		p.call(x)
	case *emitCall:
		p.name(x.name)
		p.w("(")
		p.list(x.args)
		p.w(")")
		if x.written != "" {
			p.w("/* ", x.written, " */")
		}
	case *collated:
		p.operand(x.x)
		p.collation(x.collation)
	case *storageCast:
		p.w("CAST(")
		p.expr(x.x)
		p.w(" AS ", x.class, ")")
	case *exists:
		p.w("EXISTS (")
		p.query(x.sub, false)
		p.w(")")
	case *subquery:
		p.w("(")
		p.singleRow(x.sub, x.single)
		p.w(")")
	case *row:
		p.w("(")
		p.list(x.items)
		p.w(")")
	case *raise:
		p.w("RAISE(", x.action)
		if x.message != nil {
			p.w(", ")
			p.expr(x.message)
		}
		p.w(")")
	}
}

func not(yes bool) string {
	if yes {
		return " NOT"
	}
	return ""
}

// logical writes a chain. Long chains are written as a balanced tree, because SQLite counts each link of a flat one
// as a level of nesting.
func (p *printer) logical(op string, args []expr) {
	const flat = 64
	if len(args) > flat {
		half := len(args) / 2
		p.w("(")
		p.logical(op, args[:half])
		p.w(") ", op, " (")
		p.logical(op, args[half:])
		p.w(")")
		return
	}
	for i, a := range args {
		if i > 0 {
			p.w(" ", op, " ")
		}
		p.operand(a)
	}
}

func (p *printer) isTest(x *isTest) {
	p.operand(x.x)
	p.w(" IS")
	p.w(not(x.not))
	switch x.what {
	case "TRUE":
		p.w(" 1")
	case "FALSE":
		p.w(" 0")
	default:
		p.w(" NULL")
	}
}

func (p *printer) in(x *in) {
	p.operand(x.x)
	p.w(not(x.not), " IN (")
	switch {
	case x.sub != nil:
		p.query(x.sub, false)
	case x.array != nil: // comparing with a NULL array gives NULL
		p.w("SELECT value FROM json_each(ifnull(")
		p.expr(x.array)
		p.w(", '[null]'))")
	default:
		if _, ok := x.x.(*row); ok {
			p.w("VALUES ") // SQLite has no lists of rows
		}
		p.list(x.list)
	}
	p.w(")")
}

// quantified writes ANY and ALL as an aggregate of the comparisons, in which 0.5 stands for NULL: with ANY the result is true if one
// of them is, else NULL if one of them is, else false.
func (p *printer) quantified(x *quantified) {
	start, none := "max", "0"
	if x.all {
		start, none = "min", "1"
	}
	p.w("(SELECT nullif(ifnull(", start, "(ifnull(")
	p.expr(x.holds)
	p.w(", 0.5)), ", none, "), 0.5) FROM ")
	if x.sub != nil {
		p.w("(")
		p.query(x.sub, true)
		p.w(")")
	} else { // comparing with a NULL array gives NULL
		p.w("json_each(ifnull(")
		p.expr(x.from.(*setRef).arrays[0])
		p.w(", '[null]'))")
	}
	p.w(" AS ")
	p.name(x.emit)
	p.w(")")
}

func (p *printer) like(x *like) {
	if x.fold {
		if x.not {
			p.w("NOT ")
		}
		p.w("q_ilike(")
		p.expr(x.pattern)
		p.w(", ")
		p.expr(x.x)
		if x.escape != nil {
			p.w(", ")
			p.expr(x.escape)
		}
		p.w(")")
		return
	}
	p.operand(x.x)
	p.w(not(x.not), " LIKE ")
	p.operand(x.pattern)
	if x.escape != nil {
		p.w(" ESCAPE ")
		p.operand(x.escape)
	}
}

func (p *printer) caseExpr(x *caseExpr) {
	p.w("CASE")
	if x.operand != nil {
		p.w(" ")
		p.expr(x.operand)
	}
	for _, w := range x.whens {
		p.w(" WHEN ")
		p.expr(w.cond)
		p.w(" THEN ")
		p.expr(w.then)
	}
	if x.other != nil {
		p.w(" ELSE ")
		p.expr(x.other)
	}
	p.w(" END")
}

func (p *printer) call(x *call) {
	p.name(x.emit)
	p.w("(")
	switch {
	case x.star:
		p.w("*")
	case x.distinct:
		p.w("DISTINCT ")
	}
	if x.distinct {
		writeList(p, x.args, p.grouped)
	} else {
		p.list(x.args)
	}
	if x.order != nil {
		p.w(" ORDER BY ")
		p.orderItems(x.order)
	}
	p.w(")")
	if x.filter != nil {
		p.w(" FILTER (WHERE ")
		p.expr(x.filter)
		p.w(")")
	}
	if x.over != nil {
		p.w(" OVER ")
		p.window(x.over)
	}
}

func (p *printer) window(w *window) {
	if w.nameOnly {
		p.name(w.ref)
		return
	}
	p.w("(")
	sep := ""
	if w.ref != "" {
		p.name(w.ref)
		sep = " "
	}
	if w.partition != nil {
		p.w(sep, "PARTITION BY ")
		writeList(p, w.partition, p.grouped)
		sep = " "
	}
	if w.order != nil {
		p.w(sep, "ORDER BY ")
		p.orderItems(w.order)
		sep = " "
	}
	if f := w.frame; f != nil {
		p.w(sep, f.unit, " ")
		if f.end.kind != "" {
			p.w("BETWEEN ")
		}
		p.frameBound(f.start)
		if f.end.kind != "" {
			p.w(" AND ")
			p.frameBound(f.end)
		}
		if f.exclude != "" {
			p.w(" EXCLUDE ", f.exclude)
		}
	}
	p.w(")")
}

func (p *printer) frameBound(b frameBound) {
	if b.offset != nil {
		p.expr(b.offset)
		p.w(" ")
	}
	p.w(b.kind)
}

func (p *printer) orderItems(items []orderItem) {
	writeList(p, items, func(o orderItem) {
		if o.x = notFolded(o.x); o.ordinal > 0 {
			p.w(strconv.Itoa(o.ordinal))
		} else if o.collation != "" {
			p.operand(o.x)
		} else {
			p.expr(o.x)
		}
		p.collation(o.collation)
		if o.desc {
			p.w(" DESC")
		}
		if o.keepNulls {
			return
		}
		switch {
		case o.nulls != "":
			p.w(" NULLS ", o.nulls)
		case o.desc:
			p.w(" NULLS FIRST")
		default:
			p.w(" NULLS LAST")
		}
	})
}

// notFolded wraps a condition for ORDER BY or GROUP BY if SQLite's parser may replace it by 0 or 1, the number of a column.
func notFolded(e expr) expr {
	var operands []expr
	switch e.(type) {
	case *logical, *isTest:
		operands = children(e)
	}
	folds := func(a expr) bool {
		_, isConstant := a.(*constant)
		return isConstant || notFolded(a) != a
	}
	if x, ok := e.(*binary); ok && strings.HasPrefix(x.op, "IS") {
		operands = []expr{x.l}
	}
	if !slices.ContainsFunc(operands, folds) {
		return e
	}
	return &emitCall{node: *e.base(), name: "ifnull", args: []expr{e, &constant{}}}
}
