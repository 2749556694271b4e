package sqlplan

import (
	"cmp"
	"strings"

	"github.com/quorate/quorate/sqlplan/pgtype"
)

// Expressions never have a domain as their type, but its base type. Only declarations keep the domain: those of columns, fields and
// casts. They call q_checked, for which the state machine evaluates the domain's present constraints. So ALTER DOMAIN changes no table.

// Domain is the definition of a domain. Its expressions are SQLite's SQL.
type Domain struct {
	Base    pgtype.Type // can be another domain
	NotNull bool
	Default string
	Checks  []DomainCheck // by name, which is the order in which they are tested
}

// DomainCheck is a CHECK of a domain.
type DomainCheck struct {
	Number    int64 // makes pg_constraint.oid
	Name      string
	Condition string // of the column domainValue
}

// domainValue is the name of VALUE in stored conditions.
const domainValue = "quorate_value"

// Query returns a query that has a row if its parameter violates the constraint.
func (c *DomainCheck) Query() string {
	return "SELECT 1 FROM (SELECT ?1 AS " + domainValue + ") WHERE NOT (" + c.Condition + ")"
}

// BaseType returns the type of the values of a domain or of its arrays, with the object id that was given. It returns other types as
// they are, with 0.
func (l *UserTypes) BaseType(declared pgtype.Type) (base pgtype.Type, domain uint32) {
	t := l.Of(declared.OID)
	if t == nil || t.Domain == nil {
		return declared, 0
	}
	if base, _ = l.BaseType(t.Domain.Base); declared.OID != t.OID() {
		base.OID = pgtype.ArrayOf(base.OID)
	}
	return base, declared.OID
}

func declaredAs(base pgtype.Type, domain uint32) pgtype.Type {
	if domain != 0 {
		return pgtype.Of(domain)
	}
	return base
}

// Declared returns the type with which the column was declared.
func (c *Column) Declared() pgtype.Type { return declaredAs(c.Type, c.Domain) }

// field returns a field that is declared with a type.
func (l *UserTypes) field(name string, declared pgtype.Type) pgtype.Field {
	base, domain := l.BaseType(declared)
	f := pgtype.Field{Name: name, Type: base}
	if domain != 0 {
		f.Key, f.Each = l.Of(domain).Key, !pgtype.IsDomain(domain)
	}
	return f
}

// Declared returns the type with which a field was declared.
func (l *UserTypes) Declared(f pgtype.Field) pgtype.Type {
	switch t := l.Keyed(f.Key); {
	case t == nil:
		return f.Type
	case f.Each:
		return pgtype.Of(pgtype.ArrayOf(t.OID()))
	default:
		return pgtype.Of(t.OID())
	}
}

// Describe is Schema.Describe for a declared type that contains no row type of a table.
func (l *UserTypes) Describe(declared pgtype.Type) *pgtype.Field {
	return (&Schema{Types: l}).Describe(l.field("", declared))
}

// parts returns the declared types that a type is made of.
func (l *UserTypes) parts(t *UserType) (parts []pgtype.Type) {
	if t.Domain != nil {
		parts = append(parts, t.Domain.Base)
	}
	for _, f := range t.Fields {
		parts = append(parts, l.Declared(f))
	}
	return parts
}

// includes reports whether is returns true for a declared type, for its elements, or for one that they are made of.
func (l *UserTypes) includes(oid uint32, is func(*UserType) bool) bool {
	t := l.Of(oid)
	if t == nil {
		return false
	}
	for _, part := range l.parts(t) {
		if l.includes(part.OID, is) {
			return true
		}
	}
	return is(t)
}

func (t *UserType) isDomain() bool { return t.Domain != nil }

func (t *UserType) is(other *UserType) bool { return t.Number == other.Number }

// checked returns an expression that fails if x violates a domain in a declared type. It is x itself if there is none.
func (l *UserTypes) checked(x expr, declared uint32) expr {
	if !l.includes(declared, (*UserType).isDomain) {
		return x
	}
	at, name := *x.base(), l.StoredTypeName(declared)
	if c, ok := x.(*emitCall); ok && c.name == "q_checked" && c.args[0].(*constant).val.Text() == name {
		return x
	}
	return &emitCall{node: at, name: "q_checked", args: []expr{text(at.pos, name), x}}
}

// domainCheckName is the name of the CHECK that domainCheck returns.
const domainCheckName = typeCheckName + "domain"

// domainCheck returns the CHECK of a column whose type includes a domain, "" for others.
func (l *UserTypes) domainCheck(c *Column) string {
	column := &columnRef{column: c.Name}
	if x := l.checked(column, c.Declared().OID); x != expr(column) {
		return sqlOf(x) + " IS " + sqlOf(column)
	}
	return ""
}

// valueType is TypeOf, but returns the base type of a domain.
func (s *Schema) valueType(d DeclaredType, element uint32) pgtype.Type {
	base, _ := s.Types.BaseType(s.TypeOf(d, element))
	return base
}

// coerceDeclared is coerce for a type that can be a domain.
func (r *resolver) coerceDeclared(e expr, declared pgtype.Type, c pgtype.CastContext) expr {
	return r.coerceField(e, r.schema.Types.field("", declared), c)
}

// declaredType returns the domain of a table's column or of a cast, and the type of other expressions.
func (r *resolver) declaredType(e expr) pgtype.Type {
	var domain uint32
	switch x := e.(type) {
	case *columnRef:
		if x.col != nil && x.from != nil && x.from.relation != nil && x.col.attribute > 0 {
			domain = x.from.relation.Columns[x.col.attribute-1].Domain
		}
	case *emitCall:
		if x.name == "q_checked" {
			domain, _ = r.schema.Types.StoredType(x.args[0].(*constant).val.Text())
		}
	}
	if base, _ := r.schema.Types.BaseType(pgtype.Of(domain)); base.OID != e.base().typ.OID { // a cast has changed it
		domain = 0
	}
	return declaredAs(e.base().typ, domain)
}

// defaultSQL returns the default of a column or else that of its domain, "" for none.
func (l *UserTypes) defaultSQL(c *Column) string {
	if pgtype.IsDomain(c.Domain) && !c.Generated && !c.Identity {
		return cmp.Or(c.Default, l.Of(c.Domain).Domain.Default)
	}
	return c.Default
}

// ShowDomain returns the default of a domain, or the condition of one of its checks, as PostgreSQL shows it.
func (s *Schema) ShowDomain(t *UserType, sql string) Text {
	base, _ := s.Types.BaseType(t.Domain.Base)
	table := &Relation{Columns: []Column{{Name: domainValue, Type: base}}}
	if sql != t.Domain.Default {
		base = boolType()
	}
	p := &definitionParser{parser: &parser{lexer: lexer{src: sql, stored: true}}, schema: s, table: table}
	p.advance()
	shown := cmp.Or(p.show(p.expr(), 0, base), Text{sql, sql})
	return Text{strings.ReplaceAll(shown.Plain, domainValue, "VALUE"), strings.ReplaceAll(shown.Pretty, domainValue, "VALUE")}
}
