package sqlplan

import (
	"slices"
	"strings"

	"github.com/quorate/quorate/internal/errcode"
	"github.com/quorate/quorate/sqlplan/pgtype"
)

// similar reads what follows x [NOT] in SIMILAR TO.
func (p *parser) similar(left expr, not bool, pos int) expr {
	p.expect("similar", "to")
	pattern := &call{node: node{pos: pos}, name: "similar_to_escape", args: []expr{p.exprAbove(precIn)}}
	if p.accept("escape") {
		pattern.args = append(pattern.args, p.exprAbove(precIn))
	}
	x := &binary{node: node{pos: pos}, op: "~", l: left, r: pattern}
	if not {
		x.op = "!~"
	}
	return x
}

// overlaps reads OVERLAPS (start, end) after another period.
func (p *parser) overlaps(pos int, first []expr) expr {
	p.term()
	p.advance()
	p.expectOp("(")
	second := p.exprList()
	if p.expectOp(")"); len(first) != 2 || len(second) != 2 {
		p.stop(p.fail(pos, errcode.SyntaxError, "wrong number of parameters in OVERLAPS expression"))
	}
	return &call{node: node{pos: pos}, name: "overlaps", args: append(first, second...)}
}

// bitString reads B'01' or X'1f'.
func (p *parser) bitString() expr {
	t := p.tok
	p.advance()
	v, err := pgtype.ParseText(pgtype.Of(pgtype.Bit), []byte(p.src[t.pos:t.pos+1]+t.text), nil)
	if err != nil {
		p.stop(asError(err).At(position(p.src, t.pos)))
	}
	return &constant{node: node{t.pos, pgtype.Of(pgtype.Bit)}, val: v}
}

// currentTypes are the types of CURRENT_TIMESTAMP and the others that can have a precision.
var currentTypes = map[string]uint32{"current_timestamp": pgtype.Timestamptz, "current_time": pgtype.Timetz, "localtimestamp": pgtype.Timestamp, "localtime": pgtype.Time}

// missingTypes are types of PostgreSQL that Quorate does not have, with a hint.
var missingTypes = []struct{ names, hint string }{
	{"money", "Use numeric(19, 2)."},
	{"xml", "Store the document as text."},
	{"point line lseg box path polygon circle", "Store the coordinates as double precision, or the shape as jsonb."},
	{"tsvector tsquery", "For full text search, use CREATE VIRTUAL TABLE … USING fts5."},
	{"pg_lsn pg_snapshot txid_snapshot", "Store the value as text."},
}

// missingType returns the hint for one of missingTypes, and else "".
func missingType(name string) (hint string) {
	for _, m := range missingTypes {
		if slices.Contains(strings.Fields(m.names), name) {
			return m.hint
		}
	}
	return ""
}
