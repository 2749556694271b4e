package sqlplan

import (
	"slices"
	"strings"

	"github.com/quorate/quorate/internal/errcode"
	"github.com/quorate/quorate/sqlplan/pgtype"
)

type (
	createDomain struct {
		target      *tableRef
		base        pgtype.Type
		constraints []constraint
	}
	alterDomain struct {
		target *tableRef
		// change is a constraint to add, or has one of the kinds DROP DEFAULT, NULL, DROP, RENAME and VALIDATE.
		change   constraint
		ifExists bool
		to       string
	}
)

func (*createDomain) statement() {}
func (*alterDomain) statement()  {}

func (p *parser) createDomain() statement {
	p.expect("domain")
	s := &createDomain{target: p.tableName()}
	p.accept("as")
	s.base = p.declaredType()
	for p.err == nil && p.startsColumnConstraint() {
		c := constraint{pos: p.tok.pos, kind: strings.ToUpper(p.tok.text)}
		if p.accept("collate") {
			p.collationName()
		} else if !p.accept("null") {
			c, _ = p.columnConstraint()
		}
		s.constraints = append(s.constraints, c)
	}
	return s
}

// alterDomain reads the forms of ALTER DOMAIN that ALTER TYPE does not have. It returns nil for others.
func (p *parser) alterDomain(target *tableRef) statement {
	s := &alterDomain{target: target, change: constraint{pos: p.tok.pos}}
	switch c := &s.change; {
	case p.is("add"), p.is("set") && (p.peek().is("default") || p.peek().is("not")):
		p.advance()
		*c, _ = p.columnConstraint()
		p.accept2("not", "valid")
	case p.accept2("drop", "default"):
		c.kind = "DROP DEFAULT"
	case p.accept2("drop", "not"):
		p.expect("null")
		c.kind = "NULL"
	case p.accept2("drop", "constraint"):
		s.ifExists = p.ifExists()
		if c.kind, c.name = "DROP", p.name(); !p.accept("cascade") {
			p.accept("restrict")
		}
	case p.accept2("rename", "constraint"):
		c.kind, c.name = "RENAME", p.name()
		p.expect("to")
		s.to = p.name()
	case p.accept2("validate", "constraint"):
		c.kind, c.name = "VALIDATE", p.name()
	default:
		return nil
	}
	return s
}

func (s *createDomain) plan(r *resolver) *Plan {
	t := r.newType(s.target, "CREATE DOMAIN")
	if scalar(s.base.OID) == pgtype.Record {
		r.fail(s.target.pos, errcode.DatatypeMismatch, "\"%s\" is not a valid base type for a domain", formatType(s.base))
	}
	r.storable(s.target.pos, t.Name, s.base)
	t.Kind, t.Domain = DomainType, &Domain{Base: s.base}
	if pgtype.IsDomain(s.base.OID) {
		t.Domain.Default = r.schema.Types.Of(s.base.OID).Domain.Default
	}
	seen := map[string]int{}
	for i := range s.constraints {
		c := &s.constraints[i]
		if seen[c.kind]++; seen["DEFAULT"] > 1 {
			r.fail(c.pos, errcode.SyntaxError, "multiple default expressions")
		} else if seen["NULL"] > 0 && seen["NOT NULL"] > 0 {
			r.fail(c.pos, errcode.SyntaxError, "conflicting NULL/NOT NULL constraints")
		}
		r.constrainDomain(t, c, t.Number+1+int64(i))
	}
	return r.defineType("CREATE DOMAIN", t)
}

func (d *Domain) check(name string) int {
	return slices.IndexFunc(d.Checks, func(c DomainCheck) bool { return c.Name == name })
}

// constrainDomain adds a constraint or the default. A CHECK gets the number.
func (r *resolver) constrainDomain(t *UserType, c *constraint, number int64) {
	r.stored = "a domain"
	d := t.Domain
	base, _ := r.schema.Types.BaseType(d.Base)
	switch c.kind {
	case "NULL", "NOT NULL":
		d.NotNull = c.kind == "NOT NULL"
	case "COLLATE": // all collations compare alike
		if !isText(scalar(base.OID)) {
			r.fail(c.pos, errcode.DatatypeMismatch, "collations are not supported by type %s", formatType(base))
		}
	case "DROP DEFAULT":
		d.Default = ""
	case "DEFAULT":
		d.Default = ""
		if x := r.defaultFor(c.x, &Column{Name: t.Name, Type: base}); !isNullConstant(x) {
			d.Default = r.domainSQL(x, "DEFAULT expression")
		}
	case "CHECK":
		value := &rangeItem{columns: []rangeColumn{{name: "value", emit: domainValue, typ: base}}}
		x := r.boolean(r.expr(c.x, &scope{items: []*rangeItem{value}, clause: "check constraints", bare: true}), "CHECK")
		if c.name == "" {
			c.name = freeName(ObjectName(BareName(t.Name), "", "check"), func(name string) bool { return d.check(name) >= 0 })
		}
		if r.sequenced || r.acts {
			r.unsupported(c.pos, "a function with effects in the CHECK of a domain")
		}
		r.addDomainCheck(c.pos, t, DomainCheck{number, c.name, r.domainSQL(x, "check constraint")})
	default:
		r.fail(c.pos, errcode.SyntaxError, "%s constraints not possible for domains", strings.ToLower(c.kind))
	}
}

func (r *resolver) addDomainCheck(pos int, t *UserType, c DomainCheck) {
	i, found := slices.BinarySearchFunc(t.Domain.Checks, c, func(a, b DomainCheck) int { return strings.Compare(a.Name, b.Name) })
	if found {
		r.fail(pos, errcode.DuplicateObject, "constraint \"%s\" for domain \"%s\" already exists", c.Name, t.Name)
	}
	t.Domain.Checks = slices.Insert(t.Domain.Checks, i, c)
}

// domainSQL returns an expression of a domain, which must contain no query.
func (r *resolver) domainSQL(x expr, what string) string {
	if r.err != nil {
		return ""
	}
	sql := r.print(func(p *printer) { p.expr(x) })
	l := lexer{src: sql, stored: true}
	for t, err := l.next(); err == nil && t.kind != tokEnd; t, err = l.next() {
		if t.is("select") {
			r.fail(x.base().pos, errcode.FeatureNotSupported, "cannot use subquery in %s", what)
		}
	}
	return sql
}

// domain finds the domain that a statement is about.
func (r *resolver) domain(name *tableRef) *UserType {
	t := r.userType(name)
	if t != nil && !t.isDomain() {
		r.fail(name.pos, errcode.WrongObjectType, "\"%s\" is not a domain", t.Name)
	}
	return t
}

func (s *alterDomain) plan(r *resolver) *Plan {
	const tag = "ALTER DOMAIN"
	before := r.domain(s.target)
	if r.err != nil {
		return &Plan{}
	}
	t, d, c := *before, *before.Domain, &s.change
	t.Domain, d.Checks = &d, slices.Clone(d.Checks)
	switch i := d.check(c.name); {
	case c.kind != "DROP" && c.kind != "RENAME" && c.kind != "VALIDATE":
		r.constrainDomain(&t, c, r.schema.Types.Next)
	case i < 0 && s.ifExists:
		return nothingToDo(tag, `constraint "`+c.name+`" of domain`, t.Name, "does not exist")
	case i < 0:
		r.fail(c.pos, errcode.UndefinedObject, "constraint \"%s\" of domain \"%s\" does not exist", c.name, t.Name)
	case c.kind != "VALIDATE":
		old := d.Checks[i]
		if d.Checks = slices.Delete(d.Checks, i, i+1); c.kind == "RENAME" {
			r.addDomainCheck(c.pos, &t, DomainCheck{old.Number, s.to, old.Condition})
		}
	}
	return r.inSteps(tag, func(add func(*Plan)) {
		add(r.defineType(tag, &t))
		if c.kind == "CHECK" || c.kind == "NOT NULL" {
			r.checkColumnsOf(&t, add)
		}
	})
}

// checkColumnsOf adds queries that fail if a table has a value that violates a domain.
func (r *resolver) checkColumnsOf(t *UserType, add func(*Plan)) {
	types := r.schema.Types
	for _, rel := range r.schema.where(func(rel *Relation) bool { return rel.Kind == Table }) {
		for i := range rel.Columns {
			if c := &rel.Columns[i]; types.includes(c.Declared().OID, t.is) {
				add(&Plan{Kind: Write, Schema: true, SQL: "SELECT NULL FROM " + quoteName(rel.Name) + " WHERE NOT (" + types.domainCheck(c) + ")"})
			}
		}
	}
}
