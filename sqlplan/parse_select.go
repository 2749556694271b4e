package sqlplan

import (
	"cmp"
	"slices"
	"strings"

	"github.com/quorate/quorate/internal/errcode"
)

// startsQuery reports whether a query and not an expression begins here, after an opening parenthesis.
func (p *parser) startsQuery() bool {
	switch {
	case p.is("select"), p.is("values"), p.is("with"), p.is("table"):
		return true
	case p.isOp("("):
		return p.parenthesisedQuery() && p.queryAfterParenthesis()
	}
	return false
}

// parenthesisedQuery reports whether the opening parentheses here belong to a query, as in ((SELECT 1) UNION …), and
// not to an expression, as in ((a + b) * c).
func (p *parser) parenthesisedQuery() bool {
	l := lexer{src: p.src, at: p.tok.end}
	for depth := 0; depth < maxDepth; depth++ {
		t, err := l.next()
		if err != nil {
			return false
		}
		if t.isOp("(") {
			continue
		}
		if !t.is("select") && !t.is("values") && !t.is("with") && !t.is("table") {
			return false
		}
		return p.peek().kind == tokWord || p.queryAfterParenthesis()
	}
	return false
}

// queryAfterParenthesis distinguishes ((SELECT 1) UNION SELECT 2), a query, from ((SELECT 1) + 2) by what follows the
// inner parenthesis.
func (p *parser) queryAfterParenthesis() bool {
	opening := p.tok
	if p.peek().isOp("(") {
		opening = p.peek()
	}
	l := lexer{src: p.src, at: p.afterParenthesis(opening)}
	t, err := l.next()
	if err != nil {
		return true // the parser will report the error
	}
	switch t.text {
	case ")":
		return t.kind == tokOp
	case "union", "intersect", "except", "order", "limit", "offset", "fetch", "for":
		return t.kind == tokWord
	}
	return t.kind == tokEnd
}

// afterParenthesis returns the position after the parenthesis that closes an opening one, or the end of the text. It remembers those
// of the parentheses inside, so that nested queries are not read again for each level.
func (p *parser) afterParenthesis(opening token) int {
	if p.closings == nil {
		p.closings = map[int]int{}
	}
	l := lexer{src: p.src, at: opening.end}
	for open := []int{opening.pos}; p.closings[opening.pos] == 0; {
		switch t, err := l.next(); {
		case err != nil || t.kind == tokEnd || len(open) > 4*maxDepth:
			for _, pos := range open {
				p.closings[pos] = len(p.src)
			}
		case t.isOp("("):
			open = append(open, t.pos)
		case t.isOp(")"):
			p.closings[open[len(open)-1]], open = t.end, open[:len(open)-1]
		}
	}
	return p.closings[opening.pos]
}

// query reads [WITH …] select [set operations] [ORDER BY …] [LIMIT …]
// (PostgreSQL manual, SELECT).
func (p *parser) query() *query {
	p.enter()
	defer p.leave()
	var w *with
	if p.is("with") {
		w = p.with()
		if p.is("insert") || p.is("update") || p.is("delete") {
			p.unsupported(p.tok.pos, "a data-modifying statement inside a query")
		}
	}
	return p.queryAfterWith(w)
}

func (p *parser) queryAfterWith(w *with) *query {
	p.term()
	pos := p.tok.pos
	q := p.setOperand(0)
	if w != nil && q.with != nil {
		q = wrapQuery(q)
	}
	if w != nil {
		if q.order != nil || q.limit != nil || q.offset != nil {
			q = wrapQuery(q)
		}
		q.with = w
	}
	if !p.is("order") && !p.is("limit") && !p.is("offset") && !p.is("fetch") && !p.is("for") {
		return q
	}
	var tail query
	p.queryTail(&tail)
	// As in PostgreSQL, the clauses belong to a query in parentheses. It would refuse one that is there twice.
	if q.order != nil && tail.order != nil || q.limit != nil && tail.limit != nil || q.offset != nil && tail.offset != nil ||
		q.values != nil && slices.ContainsFunc(tail.order, func(o orderItem) bool { _, n := ordinal(o.x); return !n && !isColumn(o.x) }) {
		q = wrapQuery(q)
	}
	q.pos, q.order, q.locking = pos, append(q.order, tail.order...), append(q.locking, tail.locking...)
	q.limit, q.offset, q.ties = cmp.Or(q.limit, tail.limit), cmp.Or(q.offset, tail.offset), q.ties || tail.ties
	if q.ties && slices.ContainsFunc(q.locking, func(c lockingClause) bool { return c.wait == SkipLocked }) {
		p.stop(errcode.Newf(errcode.SyntaxError, "SKIP LOCKED and WITH TIES options cannot be used together"))
	}
	return q
}

// wrapQuery returns SELECT * FROM (q).
func wrapQuery(q *query) *query {
	return &query{pos: q.pos, core: &selectCore{
		pos:   q.pos,
		items: []selectItem{{x: &star{node: node{pos: q.pos}}}},
		from:  []fromItem{&subqueryRef{pos: q.pos, sub: q, alias: "subquery"}},
	}}
}

// queryTail reads ORDER BY, then LIMIT, OFFSET, FETCH and FOR in any order.
func (p *parser) queryTail(q *query) {
	if p.accept2("order", "by") {
		q.order = p.orderItems()
	}
	for p.err == nil {
		pos := p.tok.pos
		switch {
		case q.limit == nil && p.accept("limit"):
			if p.accept("all") || p.is("null") && !p.peek().isOp("::") && p.accept("null") {
				continue
			}
			q.limit = p.expr()
			if p.isOp(",") {
				p.stop(p.fail(p.tok.pos, errcode.SyntaxError, "LIMIT #,# syntax is not supported").
					WithHint("Use separate LIMIT and OFFSET clauses."))
			}
		case q.offset == nil && p.accept("offset"):
			q.offset = p.expr()
			if !p.accept("rows") {
				p.accept("row")
			}
		case q.limit == nil && p.accept("fetch"):
			p.fetch(q, pos)
		case p.accept("for"):
			q.locking = append(q.locking, p.locking())
		default:
			return
		}
	}
}

// fetch reads FETCH FIRST n ROWS ONLY.
func (p *parser) fetch(q *query, pos int) {
	if !p.accept("first") {
		p.expect("next")
	}
	if p.is("row") || p.is("rows") {
		q.limit = p.numeric(pos, "1")
	} else {
		q.limit = p.prefix()
	}
	if !p.accept("rows") {
		p.expect("row")
	}
	switch q.ties = p.accept2("with", "ties"); {
	case !q.ties:
		p.expect("only")
	case q.order == nil:
		p.stop(p.fail(pos, errcode.SyntaxError, "WITH TIES cannot be specified without ORDER BY clause"))
	case isNullConstant(q.limit):
		p.stop(p.fail(pos, errcode.Code("2201W"), "row count cannot be null in FETCH FIRST ... WITH TIES clause"))
	}
}

// setOperand reads a chain of set operations that bind tighter than above. INTERSECT binds tighter than UNION and
// EXCEPT. All are left-associative.
func (p *parser) setOperand(above int) *query {
	left := p.simpleQuery()
	for links := 0; p.err == nil; links++ {
		prec := 1
		switch {
		case p.is("union"), p.is("except"):
		case p.is("intersect"):
			if !p.stored { // SQLite groups from left to right
				prec = 2
			}
		default:
			return left
		}
		if prec <= above {
			return left
		}
		if links > maxDepth {
			p.stop(p.fail(p.tok.pos, errcode.StatementTooComplex, "too many set operations"))
		}
		s := &setOperation{pos: p.tok.pos, op: strings.ToUpper(p.tok.text), left: left}
		p.advance()
		if p.accept("all") {
			s.all = true
		} else {
			p.accept("distinct")
		}
		s.right = p.setOperand(prec)
		left = &query{pos: left.pos, set: s}
	}
	return left
}

// simpleQuery reads SELECT …, VALUES …, TABLE t or a query in parentheses.
func (p *parser) simpleQuery() *query {
	pos := p.tok.pos
	switch {
	case p.isOp("("):
		p.enter()
		defer p.leave()
		p.advance()
		q := p.query()
		p.expectOp(")")
		return q
	case p.accept("select"):
		return &query{pos: pos, core: p.selectCore(pos)}
	case p.accept("values"):
		return &query{pos: pos, values: &values{p.valueRows()}}
	case p.accept("table"):
		t := p.tableName()
		return &query{pos: pos, core: &selectCore{
			pos: pos, items: []selectItem{{x: &star{node: node{pos: pos}}}}, from: []fromItem{t},
		}}
	}
	p.unexpected()
	return &query{pos: pos, values: &values{}}
}

func (p *parser) valueRows() [][]expr {
	return commaList(p, func() []expr {
		p.expectOp("(")
		row := commaList(p, p.valueOrDefault)
		p.expectOp(")")
		return row
	})
}

func (p *parser) valueOrDefault() expr {
	if p.is("default") {
		d := &defaultValue{node{pos: p.tok.pos}}
		p.advance()
		return d
	}
	return p.expr()
}

func (p *parser) selectCore(pos int) *selectCore {
	c := &selectCore{pos: pos}
	if p.accept("distinct") {
		if c.distinct = !p.accept("on"); !c.distinct {
			p.expectOp("(")
			c.on = p.exprList()
			p.expectOp(")")
		}
	} else {
		p.accept("all")
	}
	if !slices.ContainsFunc([]string{"from", "where", "into", "group", "having", "union", "intersect", "except", "order", "limit", "offset"}, p.is) && p.tok.kind != tokEnd && !p.isOp(")") && !p.isOp(";") {
		c.items = p.selectItems()
	}
	if p.accept("into") {
		temporary := !p.peek().is("from") && p.temporary()
		p.accept("unlogged")
		p.accept("table")
		c.into = p.tableName()
		if temporary {
			p.makeTemporary(c.into)
		}
		p.into = c.into
	}
	if p.accept("from") {
		c.from = p.fromItems()
	}
	if p.accept("where") {
		c.where = p.expr()
	}
	if p.accept2("group", "by") {
		p.groupBy(c)
	}
	if p.accept("having") {
		c.having = p.expr()
	}
	if p.accept("window") {
		c.windows = p.windowClause()
	}
	return c
}

func (p *parser) windowClause() []namedWindow {
	return commaList(p, func() namedWindow {
		w := namedWindow{name: p.name()}
		p.expect("as")
		w.def = p.windowDefinition()
		return w
	})
}

// maxItems is the maximum length of a select list, as in PostgreSQL (MaxTupleAttributeNumber).
const (
	maxItems     = 1664
	tooManyItems = "target lists can have at most %d entries"
)

func (p *parser) selectItems() []selectItem {
	items := []selectItem{p.selectItem()}
	for p.acceptOp(",") {
		if len(items) == maxItems {
			p.stop(p.fail(p.tok.pos, errcode.TooManyColumns, tooManyItems, maxItems))
			break
		}
		items = append(items, p.selectItem())
	}
	return items
}

func (p *parser) selectItem() selectItem {
	if p.isOp("*") {
		x := &star{node: node{pos: p.tok.pos}}
		p.advance()
		return selectItem{x: x}
	}
	item := selectItem{x: p.expr()}
	switch {
	case p.accept("as"):
		item.alias = p.label()
	case p.tok.kind == tokQuoted,
		p.tok.kind == tokWord && !reserved[p.tok.text] && !reservedOrFunction[p.tok.text] && !needAs[p.tok.text]:
		item.alias = p.label()
	}
	return item
}

func (p *parser) orderItems() []orderItem {
	return commaList(p, func() orderItem {
		item := orderItem{x: p.expr()}
		if p.accept("using") {
			if item.desc = p.isOp(">") || p.isOp("~>~"); p.tok.kind != tokOp {
				p.unexpected()
			} else if !item.desc && !p.isOp("<") && !p.isOp("~<~") {
				p.stop(p.fail(p.tok.pos, errcode.WrongObjectType, "operator %s is not a valid ordering operator", clip(p.tok.text)))
			}
			p.advance()
		} else if !p.accept("asc") {
			item.desc = p.accept("desc")
		}
		switch {
		case p.accept2("nulls", "first"):
			item.nulls = "FIRST"
		case p.accept2("nulls", "last"):
			item.nulls = "LAST"
		}
		return item
	})
}

func (p *parser) fromItems() []fromItem { return commaList(p, p.joins) }

// joins reads one item of FROM and the joins that follow it.
func (p *parser) joins() fromItem {
	left := p.fromItem()
	for links := 0; p.err == nil; links++ {
		if links > maxDepth {
			p.stop(p.fail(p.tok.pos, errcode.StatementTooComplex, "too many joins"))
		}
		j := &join{pos: p.tok.pos, left: left}
		switch {
		case p.accept2("cross", "join"):
			j.kind = "CROSS"
		default:
			j.natural = p.accept("natural")
			switch {
			case p.accept("join"):
				j.kind = "INNER"
			case p.accept2("inner", "join"):
				j.kind = "INNER"
			case p.is("left"), p.is("right"), p.is("full"):
				j.kind = strings.ToUpper(p.tok.text)
				p.advance()
				p.accept("outer")
				p.expect("join")
			default:
				if j.natural {
					p.unexpected()
				}
				return left
			}
		}
		if j.kind == "CROSS" || j.natural {
			j.right = p.fromItem()
		} else {
			p.enter()
			j.right = p.joins() // in a JOIN b JOIN c ON … ON …, the conditions pair up like parentheses
			p.leave()
			p.joinCondition(j)
		}
		left = j
	}
	return left
}

func (p *parser) joinCondition(j *join) {
	switch {
	case p.accept("on"):
		j.on = p.expr()
	case p.accept("using"):
		j.using = plain(p.names())
		if p.accept("as") {
			j.usingAlias = p.name()
		}
	default:
		p.unexpected()
	}
}

func (p *parser) fromItem() fromItem {
	p.accept("only")
	switch {
	case p.accept("lateral"): // functions need no LATERAL
		if !p.isOp("(") {
			return p.fromItem()
		}
		item := p.parenthesisedFrom()
		if s, ok := item.(*subqueryRef); ok {
			s.lateral = true
		}
		return item
	case p.is("rows") && p.peek().is("from"):
		return p.rowsFrom()
	case p.isOp("("):
		return p.parenthesisedFrom()
	}
	if (p.tok.kind == tokWord && (p.isName() || reservedOrFunction[p.tok.text] || p.tok.text == "current_user" ||
		p.tok.text == "session_user")) || p.tok.kind == tokQuoted {
		if f := p.fromFunction(); f != nil {
			return f
		}
	}
	t := p.tableName()
	t.alias, t.columns = p.alias()
	if p.is("tablesample") {
		p.unsupported(p.tok.pos, "TABLESAMPLE")
	}
	return t
}

// parenthesisedFrom reads (query) [AS] alias or (joins).
func (p *parser) parenthesisedFrom() fromItem {
	pos := p.tok.pos
	p.enter()
	defer p.leave()
	if p.parenthesisedQuery() {
		p.advance()
		s := &subqueryRef{pos: pos, sub: p.query()}
		p.expectOp(")")
		s.alias, s.columns = p.alias()
		return s
	}
	p.advance()
	item := p.joins()
	p.expectOp(")")
	if j, ok := item.(*join); ok && j.alias == "" {
		j.alias, j.columns = p.alias()
	}
	return item
}

func (p *parser) isJoinWord() bool {
	return p.is("natural") || p.is("cross") || p.is("join") || p.is("inner") || p.is("left") || p.is("right") || p.is("full") ||
		p.is("set")
}

// fromFunction reads f(…) [AS] alias. It returns nil if there is no function call here.
func (p *parser) fromFunction() fromItem {
	pos := p.tok.pos
	prefixed, schema := p.peek().isOp("."), ""
	if !prefixed && !p.peek().isOp("(") {
		return nil
	}
	if prefixed {
		l := lexer{src: p.src, at: p.peek().end}
		l.next()
		if t, err := l.next(); err != nil || !t.isOp("(") {
			return nil
		}
		schema = p.label()
		p.advance()
	}
	name := p.label()
	c, ok := p.call(pos, name).(*call)
	if !ok {
		return nil
	}
	c.schema = schema
	f := &functionRef{pos: pos, call: c, ordinality: p.accept2("with", "ordinality")}
	p.functionAlias(f)
	return f
}

// rowsFrom reads ROWS FROM (f(…), …) [WITH ORDINALITY] [AS] alias.
func (p *parser) rowsFrom() fromItem {
	f := &functionRef{pos: p.tok.pos}
	p.advance()
	p.advance()
	p.expectOp("(")
	calls := commaList(p, func() *call {
		item, _ := p.fromFunction().(*functionRef)
		if item == nil {
			p.unexpected()
			return &call{}
		}
		return item.call
	})
	p.expectOp(")")
	f.call, f.more = calls[0], calls[1:]
	f.ordinality = p.accept2("with", "ordinality")
	p.functionAlias(f)
	return f
}

func (p *parser) tableName() *tableRef {
	t := &tableRef{pos: p.tok.pos, written: true}
	schema, name := p.relationName()
	t.schema, t.name = schema, name.name
	p.acceptOp("*")
	return t
}

// alias reads [AS] alias [(column, …)].
func (p *parser) alias() (name string, columns []string) {
	if p.accept("as") {
		name = p.name()
	} else if p.isName() && !p.isJoinWord() {
		name = p.name()
	}
	if name != "" && p.isOp("(") {
		columns = plain(p.names())
	}
	return name, columns
}
