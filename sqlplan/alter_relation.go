package sqlplan

import (
	"slices"
	"strings"

	"github.com/quorate/quorate/internal/errcode"
)

// alterRelation is ALTER with an action that all kinds of relations have: a new name, schema or name of a column, or one without
// effect. Types can get a new schema too.
type alterRelation struct {
	kind     string
	ifExists bool
	target   *tableRef
	action   alterAction // its kind can also be SET SCHEMA
}

func (*alterRelation) statement() {}

// alterRelation reads such a statement; nil: it is another one, and nothing was read.
func (p *parser) alterRelation() statement {
	from := *p
	p.expect("alter")
	s := &alterRelation{kind: p.oneOf("TABLE", "VIEW", materializedView, "SEQUENCE", "INDEX", "TYPE", "DOMAIN"), ifExists: p.ifExists()}
	p.accept("only")
	s.target = p.tableName()
	isView := strings.HasSuffix(s.kind, "VIEW")
	switch {
	case s.kind == "":
	case s.kind != "INDEX" && p.accept2("set", "schema"):
		s.action = alterAction{kind: "SET SCHEMA", to: p.nameAt()}
		return s
	case s.kind == "TYPE", s.kind == "DOMAIN":
	case p.is("rename") && !p.peek().is("constraint"):
		if s.action = p.alterAction(); !p.isOp(",") {
			return s
		}
	case s.kind == "VIEW" && p.accept("set"):
		p.viewOptions()
		return s
	case (isView || s.kind == "SEQUENCE") && p.withoutEffect(&s.action):
		return s
	case s.kind == "INDEX" && p.accept("alter"):
		p.accept("column")
		p.number(1 << 15)
		p.expect("set", "statistics")
		p.settingItem()
		return s
	case isView:
		p.unsupported(p.tok.pos, "this form of ALTER %s", s.kind).WithHint("A view can get another name, schema or name of a column.")
		return s
	}
	*p = from
	return nil
}

// oneOf reads the first phrase that follows, and returns it; "" if none does.
func (p *parser) oneOf(phrases ...string) string {
	from := *p
	for _, phrase := range phrases {
		if !slices.ContainsFunc(strings.Fields(FoldName(phrase)), func(word string) bool { return !p.accept(word) }) {
			return phrase
		}
		*p = from
	}
	return ""
}

func (s *alterRelation) plan(r *resolver) *Plan {
	tag, t, a := "ALTER "+s.kind, s.target, &s.action
	if s.kind == "TYPE" || s.kind == "DOMAIN" {
		return r.moveType(tag, t, a.to)
	}
	rel := r.locate(t)
	return r.inSteps(tag, func(add func(*Plan)) {
		switch {
		case !r.schema.taken(t.name) && s.ifExists:
			add(nothingToDo(tag, "relation", t.name, "does not exist"))
		case r.schema.taken(t.name) && (rel == nil || rel.Kind == Index) && (a.kind == "" || a.kind == "RENAME TABLE"):
			add(r.alterIndex(&alterIndex{target: t, to: a.to}))
		case !r.checkSchema(t) || r.relation(t) == nil:
		case systemName(t.name):
			r.fail(t.pos, errcode.InsufficientPrivilege, "permission denied for table %s", t.name)
		case s.kind != "TABLE" && s.kind != "INDEX" && !r.mustBe(t.pos, rel, s.kind), a.kind == "":
		case a.kind == "SET SCHEMA":
			r.moveRelation(rel, a.to, add)
		case rel.Kind == Table || rel.Kind == VirtualTable:
			view, filled := r.schema.QueryOf(rel)
			if view != nil && a.kind == "RENAME TABLE" {
				add(renameStored(view, queryName(beside(rel.Name, a.to.name), filled)))
			} else if view != nil {
				r.renameViewColumn(view, a, add)
			}
			add(r.alter(&alterTable{target: t, actions: []alterAction{*a}}))
		case !r.allKnow(t.pos, tag+" … RENAME"):
		case a.kind == "RENAME TABLE":
			r.rename(rel, nameAt{a.to.pos, beside(rel.Name, a.to.name)}, add)
		case r.mustBe(t.pos, rel, "VIEW"):
			r.renameViewColumn(rel, a, add)
		}
	})
}

// rename plans to give a relation another stored name.
func (r *resolver) rename(rel *Relation, to nameAt, add func(*Plan)) {
	if r.newName(&tableRef{pos: to.pos, name: to.name}, false); r.err != nil {
		return
	}
	switch rel.Kind {
	case Index:
		add(renameStored(rel, to.name))
	case View:
		r.renameInView(rel, renaming{relation: rel.Name, to: to.name}, add)
	case SequenceRelation:
		c := &SequenceChange{Sequence: *rel.Sequence}
		c.Name = to.name
		add(r.sequencePlan("", c, edit{name: rel.Name}))
	default:
		add(r.sparingViews(r.renameTable(rel, &alterAction{pos: to.pos, to: to})))
	}
}

// movedName returns the stored name of an object in another schema; "" if it stays where it is, or after an error.
func (r *resolver) movedName(stored string, schema nameAt) string {
	n := r.userSchema(schema)
	if n == TemporarySchema || IsTemporary(stored) {
		r.fail(schema.pos, errcode.FeatureNotSupported, "cannot move objects into or out of temporary schemas")
	}
	if r.err != nil || n.has(stored) {
		return ""
	}
	return n.Stored(BareName(stored))
}

// moveRelation plans SET SCHEMA. A table takes its indexes and sequences along.
func (r *resolver) moveRelation(rel *Relation, schema nameAt, add func(*Plan)) {
	if rel.Kind == SequenceRelation && rel.Sequence.Table != "" {
		r.fail(schema.pos, errcode.FeatureNotSupported, "cannot move an owned sequence into another schema")
	}
	to := r.movedName(rel.Name, schema)
	if to == "" {
		return
	}
	r.newName(&tableRef{pos: schema.pos, name: to}, false)
	for _, key := range rel.keys {
		r.newName(&tableRef{pos: schema.pos, name: beside(to, key)}, false)
	}
	parts := r.schema.where(func(other *Relation) bool { return r.schema.materializedBy(other) == rel })
	for _, part := range slices.Concat(parts, r.schema.indexes(rel), r.schema.owned(rel.Name, ""), []*Relation{rel}) {
		r.rename(part, nameAt{schema.pos, beside(to, part.Name)}, add)
	}
}

// indexes returns the indexes of a table that CREATE INDEX has made.
func (s *Schema) indexes(table *Relation) []*Relation {
	return s.where(func(rel *Relation) bool {
		return rel.Kind == Index && sameName(rel.Table, table.Name) && !systemName(rel.Name)
	})
}

func (r *resolver) moveType(tag string, name *tableRef, schema nameAt) *Plan {
	t := r.userType(name)
	if r.err != nil {
		return &Plan{}
	}
	next := *t
	if next.Name = r.movedName(t.Name, schema); next.Name == "" || !r.newTypeName(&tableRef{pos: schema.pos, name: next.Name}) {
		return withoutChange(tag)
	}
	return r.defineType(tag, &next)
}
