package sqlplan

import (
	"slices"

	"github.com/quorate/quorate/internal/errcode"
	"github.com/quorate/quorate/sqlplan/pgtype"
)

// fieldDefinition reads the name and the type of a field.
func (p *parser) fieldDefinition() pgtype.Field { return p.fieldType(p.name()) }

func (p *parser) fieldType(name string) pgtype.Field {
	f := pgtype.Field{Name: name, Type: p.typeName()}
	if p.accept("collate") {
		p.collationName()
	}
	return f
}

// fieldDefinitions reads a list of them in parentheses. The result is not nil.
func (p *parser) fieldDefinitions() []pgtype.Field {
	pos := p.tok.pos
	fields := []pgtype.Field{}
	if p.expectOp("("); !p.isOp(")") {
		fields = commaList(p, p.fieldDefinition)
	}
	p.expectOp(")")
	if len(fields) > maxItems {
		p.stop(p.fail(pos, errcode.TooManyColumns, "a row can have at most %d columns", maxItems))
		return fields
	}
	for i, f := range fields {
		if p.err == nil && slices.ContainsFunc(fields[:i], func(other pgtype.Field) bool { return other.Name == f.Name }) {
			p.stop(p.fail(pos, errcode.DuplicateColumn, "column \"%s\" specified more than once", f.Name))
		}
	}
	return fields
}

// functionAlias reads the alias of a function in FROM, whose columns may have types: [AS] [alias] (name type, …).
func (p *parser) functionAlias(f *functionRef) {
	as := p.accept("as")
	if as && !p.isOp("(") || p.isName() && !p.isJoinWord() {
		f.alias = p.name()
	}
	if !p.isOp("(") || !as && f.alias == "" {
		return
	}
	l := lexer{src: p.src, at: p.peek().end}
	if second, err := l.next(); err == nil && f.alias != "" && (second.isOp(",") || second.isOp(")")) {
		f.columns = plain(p.names())
		return
	}
	f.call.definition = p.fieldDefinitions()
}

// storable refuses the types that the columns of tables and the fields of types cannot have.
func (r *resolver) storable(pos int, name string, t pgtype.Type) {
	switch oid := scalar(t.OID); {
	case oid == pgtype.Record:
		r.fail(pos, errcode.InvalidTableDefinition, "column \"%s\" has pseudo-type %s", name, formatType(t)).Position = 0
	case pgtype.IsRelationType(oid):
		r.unsupported(pos, "a column with the row type of a table").WithHint("Create a type with the same columns: CREATE TYPE … AS (…).")
	}
}

// viewColumnType returns the type that a view's column is stored with. The row type of a table becomes record: the table may change.
func viewColumnType(t pgtype.Type) pgtype.Type {
	switch {
	case pgtype.IsRelationType(t.OID):
		return pgtype.Of(pgtype.Record)
	case pgtype.IsRelationType(scalar(t.OID)):
		return pgtype.Of(pgtype.ArrayOf(pgtype.Record))
	}
	return outside(t)
}
