package sqlplan

import (
	"slices"
	"strconv"
	"strings"
)

// indexMethods are PostgreSQL's index methods, except btree. SQLite has only that. It can take the place of hash. What the others are
// for cannot be searched with an index: these stay empty, so that they cost nothing.
var indexMethods = []string{"hash", "gin", "gist", "spgist", "brin"}

func (p *parser) createIndex() statement {
	s := &createIndex{pos: p.tok.pos, unique: p.accept("unique")}
	p.expect("index")
	p.accept("concurrently")
	s.ifNotExists = p.ifNotExists()
	if !p.is("on") {
		_, s.name = p.relationName()
	} else if s.ifNotExists {
		p.unexpected()
	}
	p.expect("on")
	p.accept("only")
	s.table = p.tableName()
	if p.accept("using") {
		p.indexMethod(s)
	}
	p.expectOp("(")
	s.columns = commaList(p, p.indexColumn)
	p.expectOp(")")
	if p.accept("include") {
		p.expectOp("(")
		included := commaList(p, p.indexColumn)
		p.expectOp(")")
		s.columns, s.included = append(s.columns, included...), len(included)
	}
	p.distinctNulls()
	if p.is("with") && p.peek().isOp("(") {
		p.advance()
		p.skipParenthesis()
	}
	if p.accept("tablespace") {
		p.name()
	}
	if p.accept("where") {
		s.where = p.expr()
	}
	return s
}

func (p *parser) indexMethod(s *createIndex) {
	pos := p.tok.pos
	method := p.name()
	switch {
	case method == "btree" || p.err != nil:
		return
	case !slices.Contains(indexMethods, method):
		p.unsupported(pos, "the index method %s", method).WithHint("Use btree, the default.")
		return
	case s.unique:
		p.unsupported(pos, "a unique index with the method %s", method)
		return
	}
	if s.method = method; method != "hash" {
		s.warnings = append(s.warnings, "indexes with the method "+method+" have no effect: queries read the whole table")
	}
}

// isEmptyMethod reports whether indexes with the method contain no rows.
func isEmptyMethod(method string) bool { return method != "" && method != "hash" }

// indexColumn reads a column or (expression) with its direction. NULLS FIRST and NULLS LAST do not change results. Nor do
// operator classes: those of btree mean the default comparison.
func (p *parser) indexColumn() indexColumn {
	var c indexColumn
	if p.isOp("(") {
		p.advance()
		c.x = p.expr()
		p.expectOp(")")
	} else {
		c.x = p.exprAbove(precCollate) // a column or a function call
	}
	if p.accept("collate") {
		c.collation = p.collationName()
	}
	if (p.tok.kind == tokWord || p.tok.kind == tokQuoted) && p.peek().isOp(".") { // the schema of the operator class
		p.advance()
		p.advance()
	}
	if (p.tok.kind == tokWord || p.tok.kind == tokQuoted && QuoteIdentifier(p.tok.text) == p.tok.text) && strings.HasSuffix(p.tok.text, "_ops") {
		c.class = p.label()
		if p.isOp("(") {
			p.skipParenthesis()
		}
	}
	if !p.accept("asc") {
		c.desc = p.accept("desc")
	}
	switch {
	case p.accept2("nulls", "first"):
		c.nulls = !c.desc
	case p.accept2("nulls", "last"):
		c.nulls = c.desc
	}
	return c
}

// indexRemark returns the comment in a stored declaration that says what SQLite does not distinguish, "" for none: the method, and how
// many of the columns are INCLUDEd.
func (s *createIndex) remark() string {
	var words []string
	if s.method != "" {
		words = append(words, s.method)
	}
	if s.included > 0 {
		words = append(words, "include "+strconv.Itoa(s.included))
	}
	return strings.Join(words, " ")
}
