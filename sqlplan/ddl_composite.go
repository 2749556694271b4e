package sqlplan

import (
	"slices"
	"strconv"
	"strings"

	"github.com/quorate/quorate/internal/errcode"
	"github.com/quorate/quorate/sqlplan/pgtype"
)

// fieldDefinition reads the name and the type of a field.
func (p *parser) fieldDefinition() pgtype.Field { return p.fieldType(p.name()) }

func (p *parser) fieldType(name string) pgtype.Field {
	f := p.types.field(name, p.declaredType())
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
	case isCompound(oid) && !r.allKnow(pos, "the type "+formatType(t)):
	case pgtype.IsRelationType(oid):
		r.unsupported(pos, "a column with the row type of a table").WithHint("Create a type with the same columns: CREATE TYPE … AS (…).")
	}
}

// maxTypeParts limits the fields and base types of a type, with all those within them. Checks of values visit each.
const maxTypeParts = 5000

// checkTypeSizes refuses a definition that makes a type too large. One from a dump can also be circular or incomplete.
func (r *resolver) checkTypeSizes(types *UserTypes, defined *UserType) {
	if (defined.Kind == DomainType) != defined.isDomain() {
		r.fail(0, errcode.InvalidTextRepresentation, "the definition of the type \"%s\" is not valid", defined.Name)
	}
	for _, t := range types.List {
		parts := types.parts(t)
		for i := 0; i < len(parts) && r.err == nil; i++ {
			if inner := types.Of(parts[i].OID); inner != nil {
				parts = append(parts, types.parts(inner)...)
			}
			if len(parts) > maxTypeParts {
				r.fail(0, errcode.ProgramLimitExceeded, "type %s would have more than %d nested fields", t.Name, maxTypeParts)
			}
		}
	}
}

// checkRowTypeName refuses a new table whose row type would have the name of another type.
func (r *resolver) checkRowTypeName(name *tableRef) {
	switch t := r.schema.Types.Named(name.name); {
	case t == nil:
	case t.Kind == CompositeType:
		r.fail(name.pos, errcode.DuplicateTable, "relation \"%s\" already exists", t.Name)
	default:
		r.fail(name.pos, errcode.DuplicateObject, "type \"%s\" already exists", t.Name)
	}
}

// viewColumnType returns the type that a view's column is stored with. The row type of a table becomes record: the table may change.
func viewColumnType(t pgtype.Type) pgtype.Type {
	switch {
	case pgtype.IsRelationType(t.OID):
		return pgtype.Of(pgtype.Record)
	case pgtype.IsRelationType(scalar(t.OID)):
		return pgtype.Of(pgtype.ArrayOf(pgtype.Record))
	case pgtype.HasRows(t.OID):
		return t.Shown()
	}
	return t
}

// alterFields is ALTER TYPE … ADD, DROP, ALTER or RENAME ATTRIBUTE.
type alterFields struct {
	target  *tableRef
	changes []fieldChange
}

// fieldChange replaces the field called name. It adds one if name is "", and drops it if the new one has no name. If the new one has no type,
// it keeps the old one's.
type fieldChange struct {
	name     string
	to       pgtype.Field
	ifExists bool
}

func (*alterFields) statement() {}

func (p *parser) fieldChange() (c fieldChange) {
	switch {
	case p.accept2("add", "attribute"):
		c.to = p.fieldDefinition()
	case p.accept2("drop", "attribute"):
		c.ifExists, c.name = p.ifExists(), p.name()
	case p.accept2("rename", "attribute"):
		c.name = p.name()
		p.expect("to")
		c.to.Name = p.name()
	default:
		p.expect("alter", "attribute")
		c.name = p.name()
		p.accept2("set", "data")
		p.expect("type")
		c.to = p.fieldType(c.name)
	}
	if !p.accept("cascade") {
		p.accept("restrict")
	}
	return c
}

func (s *alterFields) plan(r *resolver) *Plan {
	if t := r.locateType(s.target); t == nil || t.Kind != CompositeType {
		r.fail(s.target.pos, errcode.UndefinedTable, "relation \"%s\" does not exist", s.target.shown())
	}
	return r.inSteps("ALTER TYPE", func(add func(*Plan)) {
		for i := 0; i < len(s.changes) && r.err == nil; i++ {
			r.changeField(s.target.pos, r.locateType(s.target), s.changes[i], add)
		}
	})
}

func (t *UserType) field(name string) int {
	return slices.IndexFunc(t.Fields, func(f pgtype.Field) bool { return f.Name == name })
}

func (r *resolver) changeField(pos int, old *UserType, c fieldChange, add func(*Plan)) {
	t, i := *old, old.field(c.name)
	t.Fields = slices.Clone(t.Fields)
	r.storable(pos, c.to.Name, c.to.Type)
	switch {
	case i < 0 && c.ifExists:
		add(nothingToDo("", `column "`+c.name+`" of relation`, t.Name, "does not exist"))
		return
	case i < 0 && c.name != "":
		r.fail(pos, errcode.UndefinedColumn, "column \"%s\" of relation \"%s\" does not exist", c.name, t.Name)
	case c.to.Name != c.name && t.field(c.to.Name) >= 0:
		r.fail(pos, errcode.DuplicateColumn, "column \"%s\" of relation \"%s\" already exists", c.to.Name, t.Name)
	case r.schema.Types.includes(c.to.Type.OID, t.is):
		r.fail(pos, errcode.InvalidTableDefinition, "composite type %s cannot be made a member of itself", t.Name)
	case i < 0:
		t.Fields = append(t.Fields, c.to)
	case c.to.Name == "":
		t.Fields = slices.Delete(t.Fields, i, i+1)
	case c.to.Type.OID == 0:
		t.Fields[i].Name = c.to.Name
	default:
		t.Fields[i] = c.to
	}
	r.checkChangeable(pos, old, c.name == c.to.Name)
	add(r.defineType("ALTER TYPE", &t))
	r.changeColumnsOf(pos, &t, add, func(change *tableChange, col *Column) {
		column := &columnRef{column: col.Name}
		items := make([]expr, len(t.Fields))
		for k, f := range t.Fields {
			if from := old.field(f.Name); from >= 0 {
				items[k] = fieldCall(column, from, f)
			} else if items[k] = fieldCall(column, i, f); i < 0 { // it is renamed or new
				items[k] = &constant{}
			}
		}
		change.copied = true
		change.values[FoldName(col.Name)] = "CASE WHEN " + sqlOf(column) + " IS NOT NULL THEN " + sqlOf(r.newRow(pos, col.Type, items)) + " END"
	})
}

// checkChangeable refuses to change the fields of a type, unless only plain columns of tables have it. Stored expressions have the numbers
// of fields. If a field gets another type, no column may have the type.
func (r *resolver) checkChangeable(pos int, t *UserType, retyped bool) {
	types := r.schema.Types
	refuse := func(user string) {
		r.fail(pos, errcode.FeatureNotSupported, "cannot alter type \"%s\" because %s uses it", t.Name, user).
			WithHint("Create a new type, and convert the columns with ALTER COLUMN … TYPE … USING.")
	}
	uses := func(sql string) bool {
		return len(t.Fields) > 0 && strings.Contains(sql, pgtype.Heading(t.Fields)) || strings.Contains(sql, strconv.Itoa(int(t.OID()))) ||
			slices.ContainsFunc(t.Fields, func(f pgtype.Field) bool { return strings.Contains(sql, quoteText(pgtype.Heading([]pgtype.Field{f}))) })
	}
	for _, rel := range r.schema.where(func(*Relation) bool { return true }) {
		for _, c := range rel.Columns {
			if oid := c.Declared().OID; rel.Kind == Table && types.includes(oid, t.is) && (retyped || oid != t.OID()) {
				refuse(`column "` + rel.Name + "." + c.Name + `"`)
			}
		}
		if uses(rel.sql) {
			refuse(`the definition of "` + rel.Name + `"`)
		}
	}
	for _, other := range types.List {
		if d := other.Domain; d != nil && (uses(d.Default) || slices.ContainsFunc(d.Checks, func(c DomainCheck) bool { return uses(c.Condition) })) {
			refuse(`domain "` + other.Name + `"`)
		}
	}
}
