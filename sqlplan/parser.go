package sqlplan

import (
	"strconv"
	"strings"

	"github.com/quorate/quorate/internal/errcode"
)

// parser turns the text of one statement into a tree. It keeps the first error. After that it sees only the end of
// the text, so that all loops end.
type parser struct {
	lexer
	symmetric int   // counts BETWEEN SYMMETRIC
	tok       token // the current token
	ahead     token // the one after it, when peeked
	peeked    bool
	last      int         // end of the token before tok
	depth     int         // of nesting, at most maxDepth
	terms     int         // number of operators and similar so far, at most maxTerms
	closings  map[int]int // see afterParenthesis
	err       *errcode.Error

	into    *tableRef // of a SELECT INTO that is not a statement
	again   bool      // the statement is read for the second time (createTableAs)
	trigger bool      // in a trigger, where RAISE is allowed
	changes bool      // a function is called that only commands can call

	types   *UserTypes // that the statement can name
	tables  *Schema    // has the relations whose row types it can name; can be nil
	path    *path      // along which it finds them
	anyType bool       // it can name any type: there is no schema
}

// maxDepth limits the nesting of expressions and queries. SQLite's own limit for expressions is 1000.
const maxDepth = 400

// maxTerms limits the operators, calls, CASE branches and queries of a statement. SQLite's prepare takes quadratic
// time for them and cannot be interrupted: a = 1 OR a = 2 … takes 90 ms with 5,000 terms and 10 s with 40,000.
// Constants in IN lists and VALUES, with or without casts, take linear time and do not count.
const maxTerms = 10_240

// term counts one of the terms that maxTerms limits.
func (p *parser) term() {
	if p.terms == maxTerms {
		p.stop(p.fail(p.tok.pos, errcode.StatementTooComplex, "statement is too complex").
			WithHint("At most %d operators, function calls, CASE branches and subqueries are allowed. Use IN (…) or = ANY (…) for many values, and several statements for many rows.", maxTerms))
		return
	}
	p.terms++
}

func newParser(src string) *parser {
	p := &parser{lexer: lexer{src: src}}
	p.advance()
	return p
}

func (p *parser) advance() {
	p.last = p.tok.end
	if p.peeked {
		p.tok, p.peeked = p.ahead, false
		return
	}
	p.tok = p.read()
}

func (p *parser) read() token {
	if p.err == nil {
		t, err := p.next()
		if err == nil {
			return t
		}
		p.err = err
	}
	return token{kind: tokEnd, pos: len(p.src), end: len(p.src)}
}

func (p *parser) peek() token {
	if !p.peeked {
		p.ahead, p.peeked = p.read(), true
	}
	return p.ahead
}

// stop records an error and skips the rest of the text. It returns the error, so that a hint can be added.
func (p *parser) stop(err *errcode.Error) *errcode.Error {
	if p.err == nil {
		p.err = err
	}
	p.tok, p.peeked = token{kind: tokEnd, pos: len(p.src), end: len(p.src)}, false
	return err
}

func (p *parser) unexpected() *errcode.Error {
	if p.tok.kind == tokEnd {
		return p.stop(p.fail(len(p.src), errcode.SyntaxError, "syntax error at end of input"))
	}
	return p.stop(p.fail(p.tok.pos, errcode.SyntaxError, `syntax error at or near "%s"`, clip(p.src[p.tok.pos:p.tok.end])))
}

func (p *parser) unsupported(pos int, format string, args ...any) *errcode.Error {
	return p.stop(p.fail(pos, errcode.FeatureNotSupported, format+" is not supported", args...))
}

// enter and leave count the levels of nesting.
func (p *parser) enter() {
	if p.depth++; p.depth > maxDepth {
		p.stop(p.fail(p.tok.pos, errcode.StatementTooComplex, "the statement is nested too deeply").
			WithHint("At most %d levels are allowed.", maxDepth))
	}
}

func (p *parser) leave() { p.depth-- }

func (t token) is(word string) bool { return t.kind == tokWord && t.text == word }
func (t token) isOp(op string) bool { return t.kind == tokOp && t.text == op }

func (p *parser) is(word string) bool { return p.tok.is(word) }
func (p *parser) isOp(op string) bool { return p.tok.isOp(op) }

// accept skips a word, if it is next.
func (p *parser) accept(word string) bool {
	if p.is(word) {
		p.advance()
		return true
	}
	return false
}

// accept2 skips two words, if both are next.
func (p *parser) accept2(first, second string) bool {
	if p.is(first) && p.peek().is(second) {
		p.advance()
		p.advance()
		return true
	}
	return false
}

func (p *parser) acceptOp(op string) bool {
	if p.isOp(op) {
		p.advance()
		return true
	}
	return false
}

func (p *parser) expect(words ...string) {
	for _, w := range words {
		if !p.accept(w) {
			p.unexpected()
			return
		}
	}
}

func (p *parser) expectOp(op string) {
	if !p.acceptOp(op) {
		p.unexpected()
	}
}

// isName reports whether the token can name a column or a table.
func (p *parser) isName() bool {
	return p.tok.kind == tokQuoted || p.tok.kind == tokWord && !reserved[p.tok.text] && !reservedOrFunction[p.tok.text]
}

func (p *parser) name() string {
	if !p.isName() {
		p.unexpected()
		return ""
	}
	name := p.tok.text
	p.advance()
	return name
}

// nameAt reads a name with its position. nameAt{p.tok.pos, p.name()} could evaluate the two in the wrong order.
func (p *parser) nameAt() nameAt {
	pos := p.tok.pos
	return nameAt{pos, p.name()}
}

// label reads a name where every key word is allowed, as after AS.
func (p *parser) label() string {
	if p.tok.kind != tokQuoted && p.tok.kind != tokWord {
		p.unexpected()
		return ""
	}
	name := p.tok.text
	p.advance()
	return name
}

// commaList reads one or more items with commas between them.
func commaList[T any](p *parser, read func() T) []T {
	items := []T{read()}
	for p.acceptOp(",") {
		items = append(items, read())
	}
	return items
}

// names reads ( name, … ).
func (p *parser) names() []nameAt {
	p.expectOp("(")
	list := commaList(p, p.nameAt)
	p.expectOp(")")
	return list
}

func plain(list []nameAt) []string {
	names := make([]string, len(list))
	for i, n := range list {
		names[i] = n.name
	}
	return names
}

// relationName reads [[database.]schema.]name.
func (p *parser) relationName() (schema string, name nameAt) {
	name = p.nameAt()
	for parts := 1; p.acceptOp("."); parts++ {
		if parts > 2 {
			p.stop(p.fail(name.pos, errcode.SyntaxError, "improper qualified name (too many dotted names)"))
		} else if parts == 2 && schema != p.path.databaseName() && !p.anyType {
			p.stop(p.fail(name.pos, errcode.FeatureNotSupported, "cross-database references are not implemented"))
		}
		schema, name.pos = name.name, p.tok.pos
		name.name = p.label()
	}
	return schema, name
}

// checkSchema refuses the schema of a type, function or column if it does not exist.
func (p *parser) checkSchema(pos int, schema string) {
	if !p.anyType && !p.path.exists(schema) {
		p.stop(p.fail(pos, errcode.InvalidSchemaName, "schema \"%s\" does not exist", schema))
	}
}

// number reads an unsigned integer that is at most most.
func (p *parser) number(most int) int {
	n, err := strconv.Atoi(p.tok.text)
	if p.tok.kind != tokInt || err != nil || n > most {
		p.unexpected()
		return 0
	}
	p.advance()
	return n
}

// end checks that the statement has ended.
func (p *parser) end() {
	if p.err == nil && p.tok.kind != tokEnd {
		p.unexpected()
	}
	if p.err == nil && p.into != nil {
		p.stop(p.fail(p.into.pos, errcode.SyntaxError, "SELECT ... INTO is not allowed here"))
	}
}

// text returns the source from an offset to the end of the last token before the current one.
func (p *parser) text(from int) string {
	return strings.TrimSpace(p.src[min(from, p.last):p.last])
}
