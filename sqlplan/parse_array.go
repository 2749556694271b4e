package sqlplan

import (
	"strings"

	"github.com/quorate/quorate/sqlplan/pgtype"
)

// arrayType reads what makes an array type of t: [], [n] or ARRAY. The numbers of dimensions and elements have no effect.
func (p *parser) arrayType(t pgtype.Type, pos int) pgtype.Type {
	if !p.isOp("[") && !p.is("array") || p.err != nil {
		return t
	}
	array := pgtype.ArrayOf(t.OID)
	if base, _ := p.types.BaseType(t); pgtype.ArrayOf(base.OID) == 0 {
		p.unsupported(pos, "an array of %s", formatType(t))
	}
	word := p.accept("array")
	for p.acceptOp("[") {
		if p.tok.kind == tokInt {
			p.advance()
		}
		p.expectOp("]")
		if word {
			break
		}
	}
	return pgtype.Type{OID: array, Mod: t.Mod}
}

// arrayList reads ARRAY[x, …], or an inner list without the word.
func (p *parser) arrayList() expr {
	p.enter()
	defer p.leave()
	a := &arrayList{node: node{pos: p.tok.pos}}
	p.accept("array")
	p.expectOp("[")
	switch {
	case p.isOp("["):
		a.items = commaList(p, p.arrayList)
	case !p.isOp("]"):
		a.items = p.exprList()
	}
	p.expectOp("]")
	return a
}

// subscripts reads [i], [l:u], [l:], [:u] and [:], as often as they follow each other.
func (p *parser) subscripts() []subscriptPart {
	var list []subscriptPart
	for p.acceptOp("[") {
		var s subscriptPart
		if !p.isOp(":") {
			s.lower = p.expr()
		}
		if s.slice = p.acceptOp(":"); s.slice && !p.isOp("]") {
			s.upper = p.expr()
		}
		p.expectOp("]")
		list = append(list, s)
	}
	return list
}

// quantified reads x op ANY (…) and x op ALL (…). = ANY is IN, and <> ALL is NOT IN.
func (p *parser) quantified(left expr, op string, pos int) expr {
	all := p.is("all")
	p.advance()
	if !p.isOp("(") {
		p.unexpected()
		return left
	}
	p.advance()
	if op == "!=" {
		op = "<>"
	}
	q := &quantified{node: node{pos: pos}, x: left, op: op, all: all}
	if p.startsQuery() {
		q.sub = p.query()
	} else {
		q.array = p.expr()
	}
	p.expectOp(")")
	if op == "=" && !all || op == "<>" && all {
		return &in{node: q.node, x: left, not: all, sub: q.sub, array: q.array}
	}
	return q
}

// likeOperator returns the operator that a key word stands for.
func likeOperator(not, fold bool) string {
	op := "~~"
	if not {
		op = "!~~"
	}
	if fold {
		op += "*"
	}
	return op
}

// target reads the name of a column to assign to, and the subscripts and fields of the part of it.
func (p *parser) target() (nameAt, []subscriptPart) {
	n := p.nameAt()
	parts := p.subscripts()
	for p.acceptOp(".") {
		parts = append(append(parts, subscriptPart{field: p.label()}), p.subscripts()...)
	}
	return n, parts
}

// targets reads a list of them in parentheses. parts is nil if none has subscripts.
func (p *parser) targets() (names []nameAt, parts [][]subscriptPart) {
	p.expectOp("(")
	partial := false
	commaList(p, func() bool {
		n, part := p.target()
		names, parts = append(names, n), append(parts, part)
		partial = partial || part != nil
		return partial
	})
	p.expectOp(")")
	if !partial {
		parts = nil
	}
	return names, parts
}

// sliceForm returns the letters by which a slice is called (pgfunc's q_array_slice), and its subscripts.
func sliceForm(list []subscriptPart) (form string, subscripts []expr) {
	var b strings.Builder
	for _, s := range list {
		switch {
		case s.lower != nil && s.upper != nil:
			b.WriteByte('b')
		case s.lower != nil:
			b.WriteByte('l')
		case s.upper != nil:
			b.WriteByte('u')
		default:
			b.WriteByte('n')
		}
		for _, e := range []expr{s.lower, s.upper} {
			if e != nil {
				subscripts = append(subscripts, e)
			}
		}
	}
	return b.String(), subscripts
}
