package sqlplan

import (
	"github.com/quorate/quorate/internal/errcode"
)

func (p *parser) startsColumnConstraint() bool {
	switch p.tok.text {
	case "constraint", "not", "null", "default", "primary", "unique", "check", "references", "generated", "as", "collate":
		return p.tok.kind == tokWord
	}
	return false
}

// columnConstraint reads one constraint of a column. ok is false if it has no effect, such as NULL.
func (p *parser) columnConstraint() (c constraint, ok bool) {
	c.pos = p.tok.pos
	if p.accept("constraint") {
		c.name = p.name()
	}
	switch {
	case p.accept2("not", "null"):
		c.kind = "NOT NULL"
	case p.accept("null"):
		return c, false
	case p.accept("default"):
		c.kind, c.x = "DEFAULT", p.exprAbove(precNot)
	case p.accept2("primary", "key"):
		c.kind = "PRIMARY KEY"
		c.serial = p.accept("autoincrement") // SQLite's word for IDENTITY
		c.pseudo = c.serial && p.commentBefore() == serialComment
		p.keyOptions(&c)
	case p.accept("unique"):
		c.kind = "UNIQUE"
		p.keyOptions(&c)
	case p.accept("check"):
		c.kind, c.x = "CHECK", p.checked()
	case p.accept("references"):
		c.kind, c.ref = "REFERENCES", p.foreignKey()
	case p.accept("generated"):
		p.generated(&c)
	case p.accept("as"): // SQLite's short form of GENERATED ALWAYS AS
		p.computed(&c)
	default:
		p.unexpected()
	}
	return c, true
}

// collationName reads the name of a collation. All supported ones compare by code point. It returns "" for the default.
func (p *parser) collationName() string {
	pos, remark := p.tok.pos, p.commentBefore()
	name := p.label()
	if p.acceptOp(".") {
		name = p.label()
	}
	if name == "binary" && shownCollations[remark] {
		return remark
	}
	switch {
	case shownCollations[name]:
		return name
	case name == "default", name == "binary":
	default:
		if p.stored { // SQLite has others
			return ""
		}
		p.stop(p.fail(pos, errcode.UndefinedObject, "collation \"%s\" for encoding \"UTF8\" does not exist", name).
			WithHint(`Text is compared by code point, as with "C".`))
	}
	return ""
}

func (p *parser) checked() expr {
	p.expectOp("(")
	x := p.expr()
	p.expectOp(")")
	if p.is("no") && p.peek().is("inherit") {
		p.advance()
		p.advance()
	}
	return x
}

// generated reads GENERATED ALWAYS AS (x) and GENERATED … AS IDENTITY.
func (p *parser) generated(c *constraint) {
	always := p.accept("always")
	if !always {
		p.expect("by", "default")
	}
	p.expect("as")
	if p.accept("identity") {
		c.kind = "IDENTITY"
		c.options = p.identityOptions()
		if c.options.identity = "d"; always {
			c.options.identity = "a"
		}
		return
	}
	if !always {
		p.unexpected()
	}
	p.computed(c)
}

// computed reads (x) [STORED | VIRTUAL]. VIRTUAL is the default, as in PostgreSQL 18 and SQLite.
func (p *parser) computed(c *constraint) {
	c.kind = "GENERATED"
	p.expectOp("(")
	c.x = p.expr()
	p.expectOp(")")
	if c.virtual = !p.accept("stored"); c.virtual {
		p.accept("virtual")
	}
}

// indexOptions skips the options of a constraint's index that change no result.
func (p *parser) indexOptions() {
	p.distinctNulls()
	if p.accept("include") {
		p.names()
	}
	if p.is("with") && p.peek().isOp("(") {
		p.advance()
		p.skipParenthesis()
	}
	if p.oneOf("USING INDEX TABLESPACE") != "" {
		p.name()
	}
}

// distinctNulls reads NULLS DISTINCT, which is the default.
func (p *parser) distinctNulls() {
	if !p.accept2("nulls", "distinct") && p.is("nulls") {
		p.refuseOfTable("NULLS NOT DISTINCT")
	}
}

// keyOptions reads what follows a primary key or a unique constraint.
func (p *parser) keyOptions(c *constraint) {
	p.indexOptions()
	pos := p.tok.pos
	for p.deferral(&c.deferrable) {
	}
	if c.deferrable != "" && c.kind == "PRIMARY KEY" {
		p.unsupported(pos, "a deferrable primary key").WithHint("Use UNIQUE with DEFERRABLE, and NOT NULL.")
	}
}

// deferral reads a part of [NOT] DEFERRABLE [INITIALLY DEFERRED | IMMEDIATE].
func (p *parser) deferral(d *string) bool {
	switch {
	case p.is("not") && p.peek().is("deferrable"):
		p.advance()
		p.advance()
	case p.accept("deferrable"):
		if *d == "" {
			*d = "DEFERRABLE"
		}
	case p.accept2("initially", "deferred"):
		*d = "DEFERRABLE INITIALLY DEFERRED"
	case p.accept2("initially", "immediate"):
	default:
		return false
	}
	return true
}

func (p *parser) tableConstraint() constraint {
	c := constraint{pos: p.tok.pos}
	if p.accept("constraint") {
		c.name = p.name()
	}
	switch {
	case p.accept2("primary", "key"):
		c.kind, c.columns = "PRIMARY KEY", p.names()
		p.keyOptions(&c)
	case p.accept("unique"):
		c.kind = "UNIQUE"
		p.distinctNulls()
		c.columns = p.names()
		p.keyOptions(&c)
	case p.accept("check"):
		c.kind, c.x = "CHECK", p.checked()
	case p.accept2("foreign", "key"):
		c.kind, c.columns = "REFERENCES", p.names()
		p.expect("references")
		c.ref = p.foreignKey()
	case p.is("exclude"):
		p.refuseOfTable("an exclusion constraint")
	default:
		p.unexpected()
	}
	return c
}

// foreignKey reads what follows REFERENCES.
func (p *parser) foreignKey() *reference {
	ref := &reference{table: p.tableName()}
	if p.isOp("(") {
		ref.columns = p.names()
	}
	for p.err == nil {
		switch {
		case p.accept2("on", "delete"):
			ref.onDelete = p.referentialAction()
		case p.accept2("on", "update"):
			ref.onUpdate = p.referentialAction()
		case p.accept2("match", "simple"):
		case p.accept2("match", "full"):
			ref.full = true
		case p.isOp("(") && ref.onDelete+ref.onUpdate != "":
			p.unsupported(p.tok.pos, "an action for some columns of a foreign key").WithHint("Set them in a trigger.")
		case p.is("match"):
			p.unsupported(p.tok.pos, "MATCH PARTIAL")
		case p.deferral(&ref.deferrable):
		default:
			return ref
		}
	}
	return ref
}

func (p *parser) referentialAction() string {
	switch {
	case p.accept2("no", "action"):
		return "NO ACTION"
	case p.accept("restrict"):
		return "RESTRICT"
	case p.accept("cascade"):
		return "CASCADE"
	case p.accept2("set", "null"):
		return "SET NULL"
	case p.accept2("set", "default"):
		return "SET DEFAULT"
	}
	p.unexpected()
	return ""
}
