package sqlplan

import (
	"encoding/hex"
	"strconv"
	"strings"

	"github.com/quorate/quorate/internal/errcode"
	"github.com/quorate/quorate/internal/value"
	"github.com/quorate/quorate/sqlplan/pgfunc"
	"github.com/quorate/quorate/sqlplan/pgtype"
)

// Operator precedence, from PostgreSQL's grammar (manual, section 4.1.6).
const (
	precOr = iota + 1
	precAnd
	precNot
	precIs
	precCompare
	precIn // BETWEEN IN LIKE
	precOther
	precAdd
	precMul
	precPower
	precZone
	precCollate
	precUnary
	precCast
)

func (p *parser) expr() expr { return p.exprAbove(0) }

// exprAbove reads an expression whose operators bind tighter than above.
func (p *parser) exprAbove(above int) expr {
	p.enter()
	defer p.leave()
	left := p.prefix()
	for links := 0; p.err == nil; links++ {
		if links > maxDepth {
			p.stop(p.fail(p.tok.pos, errcode.StatementTooComplex, "the expression has too many operators").
				WithHint("At most %d are allowed in a chain.", maxDepth))
			break
		}
		prec := p.infixPrecedence()
		if prec <= above {
			break
		}
		if prec == precCompare && above == precCompare {
			break
		}
		left = p.infix(left, prec)
	}
	return left
}

// infixPrecedence returns the precedence of the operator at the current token, or 0 if there is none.
func (p *parser) infixPrecedence() int {
	switch p.tok.kind {
	case tokOp:
		switch p.tok.text {
		case "=", "<", ">", "<=", ">=", "<>", "!=":
			return precCompare
		case "+", "-":
			return precAdd
		case "*", "/", "%":
			return precMul
		case "^":
			return precPower
		case "::":
			return precCast
		case "[":
			return precCast
		case "(", ")", "]", ",", ";", ".", ":", ":=":
			return 0
		}
		return precOther
	case tokWord:
		switch p.tok.text {
		case "or":
			return precOr
		case "and":
			return precAnd
		case "is", "isnull", "notnull":
			return precIs
		case "between", "in", "like", "ilike":
			return precIn
		case "similar":
			if p.peek().is("to") {
				return precIn
			}
		case "not":
			switch n := p.peek(); {
			case n.is("between"), n.is("in"), n.is("like"), n.is("ilike"), n.is("similar"):
				return precIn
			}
		case "match":
			return precIn // SQLite's full text search
		case "operator":
			if p.peek().isOp("(") {
				return precOther
			}
		case "at":
			return precZone
		case "collate":
			return precCollate
		}
	}
	return 0
}

func (p *parser) infix(left expr, prec int) expr {
	pos := p.tok.pos
	op := p.tok.text
	if p.tok.kind == tokOp {
		switch op {
		case "::":
			if _, ok := left.(*constant); !ok {
				p.term()
			}
			p.advance()

			return &cast{node: node{pos: pos}, x: left, to: p.castType()}
		case "[":
			p.term()
			return p.selections(&subscript{node: node{pos: pos}, x: left, parts: p.subscripts()})
		}
		p.term()
		p.advance()
		if p.is("any") || p.is("some") || p.is("all") {
			return p.quantified(left, op, pos)
		}
		right := p.exprAbove(prec)
		if prec == precCompare && p.infixPrecedence() == precCompare {
			p.unexpected() // a < b < c
		}
		if op == "!=" {
			op = "<>"
		}
		return &binary{node: node{pos: pos}, op: op, l: left, r: right}
	}
	if op != "and" && op != "or" { // logical counts these
		p.term()
	}
	switch op {
	case "and", "or":
		return p.logical(left, op, prec)
	case "is":
		return p.isPredicate(left)
	case "isnull", "notnull":
		p.advance()
		return &isTest{node: node{pos: pos}, x: left, not: op == "notnull", what: "NULL"}
	case "operator":
		return p.namedOperator(left, pos)
	case "match":
		p.advance()
		return &binary{node: node{pos: pos}, op: "MATCH", l: left, r: p.exprAbove(precIn)}
	case "at":
		p.advance()
		p.expect("time", "zone")
		zone := p.exprAbove(precZone)
		return &call{node: node{pos: pos}, name: "timezone", args: []expr{zone, left}}
	case "collate":
		return p.collation(left)
	}
	not := p.accept("not")
	switch word := p.tok.text; word {
	case "between":
		return p.between(left, not, pos)
	case "in":
		return p.in(left, not, pos)
	case "similar":
		return p.similar(left, not, pos)
	default: // like, ilike
		p.advance()
		l := &like{node: node{pos: pos}, x: left, not: not, fold: word == "ilike"}
		if p.is("any") || p.is("all") || p.is("some") {
			return p.quantified(left, likeOperator(not, l.fold), pos)
		}
		l.pattern = p.exprAbove(precIn)
		if p.accept("escape") {
			l.escape = p.exprAbove(precIn)
		}
		return l
	}
}

// logical reads a chain x AND y AND … as one node, because tools generate chains that would otherwise be nested too
// deeply.
func (p *parser) logical(left expr, op string, prec int) expr {
	l := &logical{node: node{pos: p.tok.pos}, op: strings.ToUpper(op), args: []expr{left}}
	for p.accept(op) {
		p.term()
		l.args = append(l.args, p.exprAbove(prec))
	}
	return l
}

func (p *parser) isPredicate(left expr) expr {
	pos := p.tok.pos
	p.advance()
	not := p.accept("not")
	for _, what := range [...]string{"null", "true", "false", "unknown"} {
		if p.accept(what) {
			return &isTest{node: node{pos: pos}, x: left, not: not, what: strings.ToUpper(what)}
		}
	}
	if p.accept2("distinct", "from") {
		op := "IS NOT"
		if not {
			op = "IS"
		}
		return &binary{node: node{pos: pos}, op: op, l: left, r: p.exprAbove(precIs)}
	}
	if p.stored { // SQLite compares NULLs with IS
		op := "IS"
		if not {
			op = "IS NOT"
		}
		return &binary{node: node{pos: pos}, op: op, l: left, r: p.exprAbove(precIs)}
	}
	if p.is("json") || p.is("document") || p.is("normalized") || p.is("of") {
		p.unsupported(p.tok.pos, "IS %s", strings.ToUpper(p.tok.text))
		return left
	}
	p.unexpected()
	return left
}

const maxSymmetric = 8

func (p *parser) between(left expr, not bool, pos int) expr {
	p.advance()
	b := &between{node: node{pos: pos}, x: left, not: not, symmetric: !p.accept("asymmetric") && p.accept("symmetric")}
	if b.symmetric { // the operands are written twice, so that nesting multiplies their size
		if p.symmetric++; p.symmetric > maxSymmetric {
			p.unsupported(pos, "BETWEEN SYMMETRIC more than %d times", maxSymmetric).WithHint("Use BETWEEN least(a, b) AND greatest(a, b).")
		}
	}
	b.lo = p.exprAbove(precIn)
	p.expect("and")
	b.hi = p.exprAbove(precIn)
	return b
}

func (p *parser) in(left expr, not bool, pos int) expr {
	p.advance()
	p.expectOp("(")
	n := &in{node: node{pos: pos}, x: left, not: not}
	if p.startsQuery() {
		n.sub = p.query()
	} else {
		n.list = p.exprList()
	}
	p.expectOp(")")
	return n
}

// namedOperator reads OPERATOR(pg_catalog.~).
func (p *parser) namedOperator(left expr, pos int) expr {
	p.advance()
	p.advance()
	if p.accept("pg_catalog") {
		p.expectOp(".")
	}
	if p.tok.kind != tokOp {
		p.unexpected()
		return left
	}
	op := p.tok.text
	p.advance()
	p.expectOp(")")
	if p.is("any") || p.is("some") || p.is("all") {
		return p.quantified(left, op, pos)
	}
	return &binary{node: node{pos: pos}, op: op, l: left, r: p.exprAbove(precOther)}
}

// collation reads COLLATE "C" and similar, which have no effect.
func (p *parser) collation(left expr) expr {
	p.advance()
	pos := p.tok.pos
	ours := p.stored && (p.is("binary") || pgfunc.Collation(p.tok.text) != nil)
	p.collationName()
	if ours {
		return left
	}
	return &collate{node: node{pos: pos}, x: left}
}

func (p *parser) exprList() []expr { return commaList(p, p.expr) }

// prefix reads an operand with its prefix operators.
func (p *parser) prefix() expr {
	t := p.tok
	at := node{pos: t.pos}
	switch t.kind {
	case tokString:
		number := p.writtenNumber()
		if p.advance(); number != nil {
			return number
		}
		return &constant{node: node{t.pos, pgtype.Of(pgtype.Unknown)}, val: value.String(t.text)}
	case tokBlob:
		if !p.stored {
			return p.bitString()
		}
		p.advance()
		b, _ := hex.DecodeString(t.text) // SQLite has checked it
		return &constant{node: node{t.pos, pgtype.Of(pgtype.Bytea)}, val: value.BlobBytes(b)}
	case tokInt, tokNumber:
		p.advance()
		return p.numeric(t.pos, t.text)
	case tokParam:
		p.advance()
		n, err := strconv.Atoi(t.text)
		if err != nil || n < 1 || n > maxParams {
			p.stop(p.fail(t.pos, errcode.UndefinedParameter, "there is no parameter $%s", t.text).
				WithHint("Parameters are $1 to $%d.", maxParams))
			n = 1
		}
		return p.selections(&param{node: node{t.pos, pgtype.Of(pgtype.Unknown)}, n: n})
	case tokOp:
		switch t.text {
		case "(":
			return p.parenthesis()
		case "-":
			p.advance()
			if n := p.tok; n.kind == tokInt || n.kind == tokNumber {
				if next := p.peek(); !next.isOp("^") && !next.isOp("::") {
					p.advance()
					return p.numeric(t.pos, "-"+n.text)
				}
			}
			p.term()
			x := p.exprAbove(precUnary)
			if c, ok := x.(*constant); ok && isInteger(c.typ.OID) {
				// The sign is part of the number, so that the type is that of -2147483648 and not of 2147483648.
				text, negative := strings.CutPrefix(strconv.FormatInt(c.val.Int(), 10), "-")
				if !negative {
					text = "-" + text
				}
				return p.numeric(t.pos, text)
			}
			return &unary{node: at, op: "-", x: x}
		case "+":
			p.advance()
			p.term()
			return &unary{node: at, op: "+", x: p.exprAbove(precUnary)}
		case "~", "@", "|/", "||/":
			p.term()
			p.advance()
			return &unary{node: at, op: t.text, x: p.exprAbove(precOther)}
		}
	case tokQuoted:
		return p.reference()
	case tokWord:
		if e := p.keywordExpr(); e != nil {
			return e
		}
		if !reserved[t.text] && (!reservedOrFunction[t.text] || p.peek().isOp("(")) {
			return p.reference()
		}
	}
	p.unexpected()
	return &constant{node: at}
}

// numeric returns a number as a constant of the first type that can hold it: integer, bigint or numeric (PostgreSQL
// manual, section 4.1.2.6).
func (p *parser) numeric(pos int, text string) expr {
	if i, err := strconv.ParseInt(text, 10, 64); err == nil {
		oid := pgtype.Int4
		if i != int64(int32(i)) {
			oid = pgtype.Int8
		}
		return &constant{node: node{pos, pgtype.Of(oid)}, val: value.Int(i)}
	}
	v, err := pgtype.ParseText(pgtype.Of(pgtype.Numeric), []byte(text), nil)
	if err != nil {
		p.stop(asError(err).At(position(p.src, pos)))
	}
	if number, err := pgtype.Inexact(pgtype.Numeric, v); err == nil && p.stored { // a REAL has no scale
		v = number
	}
	return &constant{node: node{pos, pgtype.Of(pgtype.Numeric)}, val: v}
}

// parenthesis reads (expr), (query) or a row.
func (p *parser) parenthesis() expr {
	pos := p.tok.pos
	p.enter()
	defer p.leave()
	p.advance()
	if p.startsQuery() {
		q := p.query()
		p.expectOp(")")
		return p.selections(&subquery{node: node{pos: pos}, sub: q})
	}
	list := p.exprList()
	p.expectOp(")")
	if p.is("overlaps") && p.peek().isOp("(") {
		return p.overlaps(pos, list)
	}
	if len(list) == 1 {
		return p.selections(list[0])
	}
	return &row{node: node{pos: pos}, items: list}
}

// keywordExpr reads an expression that begins with a key word. It returns nil if the word is an ordinary name here.
func (p *parser) keywordExpr() expr {
	t := p.tok
	at := node{pos: t.pos}
	switch t.text {
	case "true", "false":
		p.advance()
		return &constant{node: node{t.pos, pgtype.Of(pgtype.Bool)}, val: value.Bool(t.text == "true")}
	case "null":
		p.advance()
		return &constant{node: node{t.pos, pgtype.Of(pgtype.Unknown)}}
	case "not":
		p.term()
		p.advance()
		return &unary{node: at, op: "NOT", x: p.exprAbove(precNot - 1)}
	case "case":
		return p.caseExpr()
	case "array":
		switch n := p.peek(); {
		case n.isOp("["):
			return p.arrayList()
		case n.isOp("("):
			p.open()
			a := &arrayQuery{node: at, sub: p.query()}
			p.expectOp(")")
			return a
		}
	case "current_date", "current_time", "current_timestamp", "localtime", "localtimestamp":
		return p.currentTime()
	case "current_user", "session_user", "user", "current_role", "current_catalog":
		p.advance()
		return &call{node: at, name: t.text, keyword: true}
	case "current_schema":
		if !p.peek().isOp("(") {
			p.advance()
			return &call{node: at, name: t.text, keyword: true}
		}
	case "interval":
		if p.peek().kind == tokString {
			return p.intervalLiteral()
		}
	}
	if n := p.peek(); n.isOp("(") {
		if e := p.specialCall(); e != nil {
			return e
		}
	}
	return p.typedLiteral()
}

// currentTime reads CURRENT_TIMESTAMP and similar.
func (p *parser) currentTime() expr {
	c := &call{node: node{pos: p.tok.pos}, name: p.tok.text, keyword: true}
	p.advance()
	if oid := currentTypes[c.name]; oid != 0 && p.isOp("(") {
		return &cast{node: c.node, x: c, to: p.typeModifier(pgtype.Of(oid), c.pos)}
	}
	return c
}

func (p *parser) caseExpr() expr {
	p.enter()
	defer p.leave()
	c := &caseExpr{node: node{pos: p.tok.pos}}
	p.advance()
	if !p.is("when") {
		c.operand = p.expr()
	}
	for p.accept("when") {
		p.term()
		w := when{cond: p.expr()}
		p.expect("then")
		w.then = p.expr()
		c.whens = append(c.whens, w)
	}
	if len(c.whens) == 0 {
		p.unexpected()
	}
	if p.accept("else") {
		c.other = p.expr()
	}
	p.expect("end")
	return c
}

// reference reads a column reference or a function call.
func (p *parser) reference() expr {
	pos := p.tok.pos
	name := p.label()
	if p.isOp("(") {
		return p.call(pos, name)
	}
	if !p.acceptOp(".") {
		return &columnRef{node: node{pos: pos}, column: name}
	}
	if p.acceptOp("*") {
		return &star{node: node{pos: pos}, table: name}
	}
	second := p.label()
	if p.isOp("(") {
		p.checkSchema(pos, name)
		x := p.call(pos, second)
		if c, ok := x.(*call); ok {
			c.schema = name
		}
		return x
	}
	if p.acceptOp(".") { // schema.t.c
		if p.acceptOp("*") {
			return &star{node: node{pos: pos}, schema: name, table: second}
		}
		return &columnRef{node: node{pos: pos}, schema: name, table: second, column: p.label()}
	}
	return &columnRef{node: node{pos: pos}, table: name, column: second}
}
