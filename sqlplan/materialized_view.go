package sqlplan

import (
	"cmp"
	"strings"

	"github.com/quorate/quorate/internal/errcode"
)

// A materialized view is a table with its rows, and a hidden view with its query. The name of that view is the table's after one of
// these prefixes, which says whether the table was filled.
const filledPrefix, unfilledPrefix = "quorate query of ", "quorate unused query of "

const materializedView = "MATERIALIZED VIEW"

func queryName(table string, filled bool) string {
	if filled {
		return beside(table, filledPrefix+BareName(table))
	}
	return beside(table, unfilledPrefix+BareName(table))
}

// QueryOf returns the hidden view of a materialized view, nil for other relations.
func (s *Schema) QueryOf(rel *Relation) (view *Relation, filled bool) {
	if view = s.find(queryName(rel.Name, true)); view != nil {
		return view, true
	}
	return s.find(queryName(rel.Name, false)), false
}

// materializedBy returns the materialized view whose hidden view rel is, nil for other relations.
func (s *Schema) materializedBy(rel *Relation) *Relation {
	for _, prefix := range []string{filledPrefix, unfilledPrefix} {
		if name, ok := strings.CutPrefix(BareName(rel.Name), prefix); ok && rel.Kind == View {
			return s.find(beside(rel.Name, name))
		}
	}
	return nil
}

// kindOf returns the kind of a relation as statements name it.
func (s *Schema) kindOf(rel *Relation) string {
	if view, _ := s.QueryOf(rel); view != nil {
		return materializedView
	}
	return kindWord(rel.Kind)
}

// describe returns the kind and the name of a relation for a message.
func (s *Schema) describe(rel *Relation) string {
	rel = cmp.Or(s.materializedBy(rel), rel)
	return strings.ToLower(s.kindOf(rel)) + " " + rel.Name
}

// mustBe refuses a relation of another kind, and reports whether there is no error.
func (r *resolver) mustBe(pos int, rel *Relation, kind string) bool {
	if rel != nil && r.schema.kindOf(rel) != kind {
		r.fail(pos, errcode.WrongObjectType, "\"%s\" is not a %s", rel.Name, strings.ToLower(kind))
	}
	return r.err == nil
}

type (
	createMaterialized  struct{ *createTableAs }
	refreshMaterialized struct {
		target               *tableRef
		concurrently, noData bool
	}
)

func (*refreshMaterialized) statement() {}

func (p *parser) createMaterialized() statement {
	p.expect("view")
	s, ok := p.tableAs(&createTable{ifNotExists: p.ifNotExists(), target: p.tableName()}).(*createTableAs)
	if !ok {
		p.unexpected()
	}
	return &createMaterialized{s}
}

func (p *parser) refreshMaterialized() statement {
	p.expect("materialized", "view")
	s := &refreshMaterialized{concurrently: p.accept("concurrently"), target: p.tableName()}
	if p.accept("with") {
		s.noData = p.accept("no")
		p.expect("data")
	}
	return s
}

func (s *createMaterialized) plan(r *resolver) *Plan {
	tag := "CREATE " + materializedView
	if r.allKnow(s.target.pos, tag) && r.newName(s.target, s.ifNotExists) {
		return nothingToDo(tag, "relation", s.target.name, "already exists")
	}
	if !s.noData {
		tag = "SELECT"
	}
	return r.inSteps(tag, func(add func(*Plan)) {
		name := queryName(s.target.name, !s.noData)
		view := r.createView(&createView{target: &tableRef{pos: s.target.pos, name: name}, columns: s.columns, query: s.query})
		if view.usesTemporary() {
			r.fail(s.target.pos, errcode.FeatureNotSupported, "materialized views must not use temporary tables or views")
		}
		if add(view); r.err != nil {
			return
		}
		table := &createTable{target: s.target}
		for _, c := range r.schema.find(name).Columns {
			table.columns = append(table.columns, columnDef{nameAt: nameAt{s.target.pos, c.Name}, typ: c.Type.Shown()})
		}
		if add(r.createTable(table)); !s.noData {
			add(r.fill(s.target.name, name))
		}
	})
}

// fill plans to insert the rows of a materialized view.
func (r *resolver) fill(table, view string) *Plan {
	r.stored, r.filling = "", true
	all := &selectCore{items: []selectItem{{x: &star{}}}, from: []fromItem{&tableRef{name: view}}}
	return r.planChange(&insertStatement{target: &tableRef{name: table}, source: &query{core: all}})
}

func (s *refreshMaterialized) plan(r *resolver) *Plan {
	return r.inSteps("REFRESH "+materializedView, func(add func(*Plan)) {
		rel := r.relation(s.target)
		if rel == nil {
			return
		}
		view, filled := r.schema.QueryOf(rel)
		switch {
		case view == nil:
			r.fail(s.target.pos, errcode.FeatureNotSupported, "\"%s\" is not a materialized view", rel.Name)
		case s.concurrently && !filled:
			r.fail(s.target.pos, errcode.FeatureNotSupported, "CONCURRENTLY cannot be used when the materialized view is not populated")
		case s.concurrently && s.noData:
			r.fail(s.target.pos, errcode.SyntaxError, "CONCURRENTLY and WITH NO DATA options cannot be used together")
		case filled == s.noData:
			add(renameStored(view, queryName(rel.Name, !filled)))
		}
		if add(&Plan{Kind: Write, SQL: "DELETE FROM " + quoteName(rel.Name)}); !s.noData && r.err == nil {
			add(r.fill(rel.Name, queryName(rel.Name, true)))
		}
	})
}

// checkFilled refuses to read a materialized view that was not filled, also through views.
func (r *resolver) checkFilled(pos int, rel *Relation) {
	check := func(rel *Relation) {
		if r.stored == "" && r.schema.find(queryName(rel.Name, false)) != nil {
			r.fail(pos, errcode.ObjectNotInPrerequisiteState, "materialized view \"%s\" has not been populated", rel.Name).
				WithHint("Use the REFRESH MATERIALIZED VIEW command.")
		}
	}
	if check(rel); rel.Kind == View {
		for _, source := range r.schema.sources(rel) {
			check(source)
		}
	}
}
