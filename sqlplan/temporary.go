package sqlplan

import (
	"maps"
	"slices"
	"strings"

	"github.com/quorate/quorate/internal/errcode"
)

// TemporaryPrefix begins the stored names of temporary relations. Each session has its own, so all use the same prefix.
const TemporaryPrefix = "⟦temp⟧"

// TemporarySchema is the schema pg_temp. It is in every database, and in no Namespaces.
var TemporarySchema = &Namespace{OID: 16383, Database: FirstDatabaseOID, Key: "temp", Name: "pg_temp_1"}

func isPermanent(n *Namespace) bool { return n != TemporarySchema }

// HasTemporary reports whether there are temporary relations.
func (s *Schema) HasTemporary() bool { return s.temporary > 0 }

// IsTemporary reports whether a stored name is that of a temporary relation, or of a table that replaces one.
func IsTemporary(name string) bool { return strings.Contains(name, TemporaryPrefix) }

// OnCommit says what COMMIT does with a temporary table.
type OnCommit uint8

// The actions of ON COMMIT.
const (
	PreserveRows OnCommit = iota
	DeleteRows
	DropTable
)

// DefinesTemporary reports whether a plan, or one of its parts, is DDL on temporary relations.
func (p *Plan) DefinesTemporary() bool {
	return p.Schema && (namesTemporary(p.SQL) || slices.ContainsFunc(p.Parts, (*Plan).DefinesTemporary) ||
		slices.ContainsFunc(p.Types, func(c TypeChange) bool { return IsTemporary(c.Relation) }))
}

// namesTemporary reports whether SQL has the name of a temporary relation outside of strings.
func namesTemporary(sql string) bool {
	if !IsTemporary(sql) {
		return false
	}
	l := lexer{src: sql}
	for t, err := l.next(); err == nil && t.kind != tokEnd; t, err = l.next() {
		if (t.kind == tokQuoted || t.kind == tokWord) && IsTemporary(t.text) {
			return true
		}
	}
	return false
}

// usesTemporary reports whether a plan may need the session's temporary relations.
func (p *Plan) usesTemporary() bool {
	return IsTemporary(p.SQL) || p.DefinesTemporary() || slices.ContainsFunc(p.Parts, (*Plan).usesTemporary) ||
		slices.ContainsFunc(p.Steps, func(s Step) bool { return IsTemporary(s.SQL) }) || p.Explain != nil && p.Explain.Statement.usesTemporary()
}

// PlanDropTables plans DROP TABLE … CASCADE for stored names.
func (s *Schema) PlanDropTables(names []string) (*Plan, error) {
	r := &resolver{schema: s.along(SearchPath{}), write: true}
	plan := r.dropStored(Table, names)
	if r.err != nil {
		return nil, r.err
	}
	plan.SchemaVersion = s.Version
	return plan, nil
}

// dropStored plans DROP … CASCADE for relations of one kind.
func (r *resolver) dropStored(kind RelationKind, names []string) *Plan {
	x := &drop{kind: kindWord(kind), cascade: true}
	for _, name := range names {
		x.names = append(x.names, &tableRef{name: name})
	}
	return r.planSchema(x)
}

// noteTemporary sets Temporary and OnlyTemporary.
func (p *Plan) noteTemporary() {
	if p.Temporary = p.usesTemporary(); !p.Temporary || p.Kind != Write || p.Schema || p.Parts != nil || p.Tag == "TRUNCATE TABLE" {
		return
	}
	l := lexer{src: p.SQL}
	var first, before token
	for t, err := l.next(); err == nil && t.kind != tokEnd; t, err = l.next() {
		written := before.is("into") || before.is("update") && !first.is("do") || before.is("from") && first.is("delete") ||
			before.isOp("(") && changesSequence(first.text)
		if written {
			if p.OnlyTemporary = IsTemporary(t.text); !p.OnlyTemporary {
				return
			}
		}
		first, before = before, t
	}
}

// temporary reads TEMP and its synonyms, and reports whether one was there.
func (p *parser) temporary() bool {
	if next := p.peek(); (p.is("local") || p.is("global")) && (next.is("temp") || next.is("temporary")) {
		p.advance()
	}
	return p.accept("temp") || p.accept("temporary")
}

// createTemporary reads what follows CREATE TEMP.
func (p *parser) createTemporary(pos int, replace bool) statement {
	if !p.is("table") && !p.is("view") && !p.is("recursive") && !p.is("sequence") {
		p.unexpected()
	}
	s := p.createObject(pos, replace)
	if target, _ := createdRelation(s); target != nil {
		p.makeTemporary(target)
	}
	return s
}

// createdRelation returns the name of the table, view or sequence that a statement creates, and its ON COMMIT. Both may be nil.
func createdRelation(s statement) (*tableRef, *OnCommit) {
	switch x := s.(type) {
	case *createTable:
		return x.target, x.onCommit
	case *createTableAs:
		return x.target, x.onCommit
	case *createView:
		return x.target, nil
	case *createSequence:
		return x.target, nil
	}
	return nil, nil
}

func (p *parser) makeTemporary(t *tableRef) {
	if t.schema != "" && t.schema != "pg_temp" && t.schema != TemporarySchema.Name {
		p.stop(p.fail(t.pos, errcode.InvalidTableDefinition, "cannot create temporary relation in non-temporary schema"))
	}
	t.schema = "pg_temp"
}

// onCommit reads ON COMMIT.
func (p *parser) onCommit() *OnCommit {
	p.expect("on", "commit")
	action := PreserveRows
	switch {
	case p.accept("drop"):
		action = DropTable
	case p.accept2("delete", "rows"):
		action = DeleteRows
	default:
		p.expect("preserve", "rows")
	}
	return &action
}

// checkTemporary applies the rules of temporary relations to the plan of DDL.
func (r *resolver) checkTemporary(s statement, plan *Plan) *Plan {
	if r.err != nil {
		return plan
	}
	target, action := createdRelation(s)
	if action != nil {
		if !IsTemporary(target.name) {
			r.fail(target.pos, errcode.InvalidTableDefinition, "ON COMMIT can only be used on temporary tables")
		}
		plan.OnCommit = *action
		for _, part := range plan.Parts {
			part.OnCommit = *action
		}
	}
	if _, view := s.(*createView); view && !IsTemporary(target.name) && plan.usesTemporary() {
		return r.temporaryView(target)
	}
	for _, e := range plan.edits {
		if e.relation == nil || e.relation.Kind != Table {
			continue
		}
		temporary := IsTemporary(e.relation.Name)
		if slices.ContainsFunc(e.relation.references, func(name string) bool { return IsTemporary(name) != temporary }) {
			r.fail(0, errcode.InvalidTableDefinition, "constraints on %s tables may reference only %[1]s tables", map[bool]string{true: "temporary", false: "permanent"}[temporary])
		}
	}
	for _, part := range append([]*Plan{plan}, plan.Parts...) {
		for _, c := range part.Types {
			if c.Op == RenameRelation && IsTemporary(c.Relation) != IsTemporary(c.NewName) {
				r.fail(0, errcode.FeatureNotSupported, "cannot move objects into or out of temporary schemas")
			} else if c.Op == DefineType && IsTemporary(c.Relation+c.NewName) {
				r.unsupported(0, "a temporary type").WithHint("Create an ordinary one, and drop it after use.")
			}
		}
	}
	return plan
}

// temporaryView plans CREATE VIEW again, because the view reads a temporary relation and so is temporary itself.
func (r *resolver) temporaryView(target *tableRef) *Plan {
	p := newParser(r.src)
	p.types, p.path = r.schema.Types, r.schema.path
	again, ok := p.statement().(*createView)
	if !ok || target.schema != "" {
		r.fail(target.pos, errcode.InvalidTableDefinition, "cannot create temporary relation in non-temporary schema")
		return &Plan{}
	}
	p.makeTemporary(again.target)
	plan := r.planDefinition(again)
	plan.Warnings = append(plan.Warnings, `view "`+target.name+`" will be a temporary view`)
	return plan
}

// discardTemporary is DISCARD TEMP.
type discardTemporary struct{}

func (*discardTemporary) statement() {}

func (r *resolver) discardTemporary() *Plan {
	base := r.schema
	defer func() { r.schema = base }()
	parts := []*Plan{{Kind: Write, SQL: noRows}}
	for _, kind := range []RelationKind{View, Table, SequenceRelation} {
		var names []string
		for _, key := range slices.Sorted(maps.Keys(r.schema.Relations)) {
			if rel := r.schema.Relations[key]; rel.Kind == kind && IsTemporary(key) {
				names = append(names, rel.Name)
			}
		}
		if r.dropped = nil; names != nil && r.err == nil {
			part := r.dropStored(kind, names)
			parts, r.schema = append(parts, part), r.schema.After(part)
		}
	}
	plan := r.inParts("DISCARD TEMP", parts)
	plan.Warnings, plan.OnlyTemporary = nil, true
	return plan
}
