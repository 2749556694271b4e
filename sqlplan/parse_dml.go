package sqlplan

import (
	"slices"
	"strings"

	"github.com/quorate/quorate/internal/errcode"
)

// insert reads INSERT after its WITH (PostgreSQL manual, INSERT).
func (p *parser) insert(w *with) *insertStatement {
	p.expect("insert")
	p.refuseOr("INSERT")
	p.expect("into")
	s := &insertStatement{with: w, target: p.tableName()}
	if p.accept("as") {
		s.target.alias = p.name()
	}
	p.insertedColumns(s)
	if p.accept2("default", "values") {
		s.source = nil
	} else {
		s.source = p.query()
		if p.err == nil && s.source.isValues() && len(s.source.values.rows) == 1 && slices.ContainsFunc(s.source.values.rows[0], callsSet) {
			s.source = selectOf(s.source)
		}
	}
	if p.accept2("on", "conflict") {
		s.conflict = p.onConflict()
	}
	s.returning = p.returning()
	return s
}

// callsSet reports whether an expression that is not resolved calls generate_series() or unnest().
func callsSet(e expr) bool {
	if x, ok := e.(*cast); ok {
		return callsSet(x.x)
	}
	x, ok := e.(*call)
	return ok && (x.name == "generate_series" || x.name == "unnest") || slices.ContainsFunc(children(e), callsSet)
}

// insertedColumns reads [(column, …)] [OVERRIDING … VALUE].
func (p *parser) insertedColumns(s *insertStatement) {
	if p.isOp("(") && !p.parenthesisedQuery() {
		s.columns, s.parts = p.targets()
	}
	if p.accept("overriding") {
		if s.overriding = "SYSTEM"; !p.accept("system") {
			s.overriding = "USER"
			p.expect("user")
		}
		p.expect("value")
	}
}

// refuseOr refuses SQLite's OR clause. ON CONFLICT can do the same as OR IGNORE and OR REPLACE, and OR ABORT is the
// default. OR FAIL would keep half a statement. OR ROLLBACK would undo the entries of other clients in the same
// transaction.
func (p *parser) refuseOr(verb string) {
	if p.is("or") {
		p.unsupported(p.tok.pos, "%s OR %s", verb, strings.ToUpper(p.peek().text)).
			WithHint("Use INSERT … ON CONFLICT. A statement that fails changes nothing.")
	}
}

func (p *parser) conflictTarget(c *onConflict) {
	from := p.tok.pos
	p.expectOp("(")
	c.target = commaList(p, p.conflictColumn)
	p.expectOp(")")
	if p.accept("where") {
		c.where = p.expr()
	}
	c.written = p.text(from)
}

func (p *parser) onConflict() *onConflict {
	c := &onConflict{pos: p.last}
	if p.isOp("(") {
		p.conflictTarget(c)
	} else if p.accept2("on", "constraint") {
		c.constraint = p.nameAt()
	}
	p.expect("do")
	if p.accept("nothing") {
		c.doing = "NOTHING"
		return c
	}
	pos := p.tok.pos
	p.expect("update", "set")
	c.doing = "UPDATE"
	if c.target == nil && c.constraint.name == "" && p.err == nil {
		p.stop(p.fail(pos, errcode.SyntaxError, "ON CONFLICT DO UPDATE requires inference specification or constraint name").
			WithHint("For example, ON CONFLICT (column_name)."))
	}
	c.update = p.assignments()
	if p.accept("where") {
		c.filter = p.expr()
	}
	return c
}

func (p *parser) conflictColumn() indexColumn {
	column := indexColumn{x: p.exprAbove(precCompare)}
	if p.isName() { // an operator class, which indexes ignore too
		p.relationName()
	}
	return column
}

func (p *parser) returning() []selectItem {
	if !p.accept("returning") {
		return nil
	}
	return p.selectItems()
}

// update reads UPDATE after its WITH (PostgreSQL manual, UPDATE).
func (p *parser) update(w *with) *updateStatement {
	p.expect("update")
	p.refuseOr("UPDATE")
	p.accept("only")
	s := &updateStatement{with: w, target: p.tableName()}
	s.target.alias, _ = p.alias()
	p.expect("set")
	s.sets = p.assignments()
	if p.accept("from") {
		s.from = p.fromItems()
	}
	s.where = p.dmlWhere()
	s.returning = p.returning()
	return s
}

func (p *parser) dmlWhere() expr {
	if !p.accept("where") {
		return nil
	}
	if p.is("current") && p.peek().is("of") {
		p.unsupported(p.tok.pos, "WHERE CURRENT OF").WithHint("Name the row by its primary key.")
	}
	return p.expr()
}

func (p *parser) assignments() []assignment {
	return slices.Concat(commaList(p, p.assignment)...)
}

// assignment reads c = x, (a, b) = (SELECT …), or (a, b) = (x, y), which becomes two assignments.
func (p *parser) assignment() []assignment {
	if !p.isOp("(") {
		column, part := p.target()
		p.expectOp("=")
		return []assignment{{columns: []nameAt{column}, part: part, x: p.valueOrDefault()}}
	}
	columns, parts := p.targets()
	pos := p.tok.pos
	p.expectOp("=")
	p.accept("row")
	if p.isOp("(") && p.parenthesisedQuery() {
		p.advance()
		if parts != nil {
			p.unsupported(pos, "assigning a query to a part of a column")
		}
		q := p.query()
		p.expectOp(")")
		return []assignment{{columns: columns, sub: q}}
	}
	p.expectOp("(")
	values := commaList(p, p.valueOrDefault)
	p.expectOp(")")
	if parts == nil && slices.ContainsFunc(values, isStar) {
		return []assignment{{columns: columns, sub: &query{pos: pos, core: selection(values, nil, nil).core}}}
	}
	if len(values) != len(columns) {
		p.stop(p.fail(pos, errcode.SyntaxError, "number of columns does not match number of values"))
		return nil
	}
	list := assignmentsOf(columns, values)
	for i := range parts {
		list[i].part = parts[i]
	}
	return list
}

// delete reads DELETE after its WITH (PostgreSQL manual, DELETE).
func (p *parser) delete(w *with) *deleteStatement {
	p.expect("delete", "from")
	p.accept("only")
	s := &deleteStatement{with: w, target: p.tableName()}
	s.target.alias, _ = p.alias()
	if p.accept("using") {
		s.using = p.fromItems()
	}
	s.where = p.dmlWhere()
	s.returning = p.returning()
	return s
}
