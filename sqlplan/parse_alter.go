package sqlplan

import (
	"strings"

	"github.com/quorate/quorate/internal/errcode"
	"github.com/quorate/quorate/sqlplan/pgtype"
)

// alterIndex is ALTER INDEX … RENAME TO. Without to it has no effect.
type alterIndex struct {
	target   *tableRef
	ifExists bool
	to       nameAt
}

func (*alterIndex) statement() {}

func (p *parser) alterIndex() statement {
	p.expect("index")
	s := &alterIndex{ifExists: p.ifExists(), target: p.tableName()}
	pos := p.tok.pos
	if a := (alterAction{pos: pos}); !p.withoutEffect(&a) {
		p.unsupported(pos, "ALTER INDEX … %s", strings.ToUpper(p.tok.text))
	}
	return s
}

// withoutEffect reads an action about what Quorate does not have: owners, storage, and what superusers are exempt from. Its kind
// stays empty.
func (p *parser) withoutEffect(a *alterAction) bool {
	switch {
	case p.accept2("owner", "to"):
		p.label()
	case p.is("set") && p.peek().isOp("("), p.is("reset") && p.peek().isOp("("):
		p.advance()
		p.skipParenthesis()
	case p.accept2("set", "logged"), p.accept2("set", "unlogged"):
	case p.accept2("set", "tablespace"), p.accept2("set", "without"), p.accept2("cluster", "on"):
		p.label()
	case p.accept2("replica", "identity"):
		if p.accept2("using", "index") {
			p.name()
		} else {
			p.label()
		}
	case (p.is("enable") || p.is("disable") || p.is("force") || p.is("no")) && (p.peek().is("row") || p.peek().is("force")):
		p.advance()
		p.accept("force")
		p.expect("row", "level", "security")
	default:
		return false
	}
	return true
}

// addedConstraint reads what follows ADD, if it is a constraint.
func (p *parser) addedConstraint(a *alterAction) bool {
	if !p.is("constraint") && !p.is("primary") && !p.is("unique") && !p.is("check") && !p.is("foreign") && !p.is("exclude") {
		return false
	}
	a.kind = "ADD CONSTRAINT"
	from := *p
	named := constraint{pos: p.tok.pos}
	if p.accept("constraint") {
		named.name = p.name()
	}
	if p.accept2("primary", "key") {
		named.kind = "PRIMARY KEY"
	} else if p.accept("unique") {
		named.kind = "UNIQUE"
	}
	if named.kind != "" && p.accept2("using", "index") {
		index := p.nameAt()
		p.keyOptions(&named)
		a.constraint, a.index = named, &index
		return true
	}
	if p.err == nil {
		*p = from
		a.constraint = p.tableConstraint()
	}
	x := &a.constraint
	if x.notValid = p.accept2("not", "valid"); x.notValid && x.kind != "CHECK" && x.kind != "REFERENCES" {
		p.stop(p.fail(x.pos, errcode.FeatureNotSupported, "%s constraints cannot be marked NOT VALID", x.kind))
	}
	for x.ref != nil && p.deferral(&x.ref.deferrable) {
	}
	p.accept2("no", "inherit")
	return true
}

// alteredColumn reads what follows ALTER [COLUMN] name.
func (p *parser) alteredColumn(a *alterAction) {
	switch {
	case p.alteredIdentity(a):
	case p.accept2("set", "default"):
		a.kind, a.x = "SET DEFAULT", p.expr()
	case p.accept2("drop", "expression"):
		a.kind, a.conditional = "DROP EXPRESSION", p.ifExists()
	case p.accept2("drop", "default"):
		a.kind = "DROP DEFAULT"
	case p.accept2("set", "not"):
		p.expect("null")
		a.kind = "SET NOT NULL"
	case p.accept2("drop", "not"):
		p.expect("null")
		a.kind = "DROP NOT NULL"
	case p.is("type"), p.is("set") && p.peek().is("data"):
		if p.accept2("set", "data") {
			p.expect("type")
		} else {
			p.advance()
		}
		a.kind = "TYPE"
		a.column.typ = pgtype.Type{Mod: -1}
		a.column.typ, a.column.domain = p.types.BaseType(p.declaredType())
		if p.accept("collate") {
			a.column.collation = p.collationName()
		}
		if p.accept("using") {
			a.x = p.expr()
		}
	case p.accept2("set", "statistics"):
		p.settingItem()
	case p.accept2("set", "storage"), p.accept2("set", "compression"):
		p.label()
	case p.is("set") && p.peek().isOp("("), p.is("reset") && p.peek().isOp("("):
		p.advance()
		p.skipParenthesis()
	default:
		p.unsupported(a.pos, "ALTER TABLE … ALTER COLUMN … %s", strings.ToUpper(p.tok.text))
	}
}
