package sqlplan

import (
	"cmp"
	"fmt"
	"slices"
	"strings"

	"github.com/quorate/quorate/internal/value"
	"github.com/quorate/quorate/sqlplan/pgfunc"
	"github.com/quorate/quorate/sqlplan/pgtype"
)

// pathFunction resolves the functions that depend on the database and the search path; nil: it is another one.
func (r *resolver) pathFunction(x *call, sc *scope) expr {
	p, n := cmp.Or(r.schema.path, defaultPath), len(x.args)
	name := &constant{node: node{x.pos, pgtype.Of(pgtype.Name)}}
	switch {
	case x.star:
	case n == 0 && (x.name == "current_database" || x.name == "current_catalog"):
		name.val = value.String(p.databaseName())
		return name
	case n == 0 && x.name == "current_schema":
		r.tables = r.tables || p.changed // another node may just have created the schema
		if len(p.listed) > 0 {
			name.val = value.String(p.listed[0].Name)
		}
		return name
	case r.own == 0:
	case x.name == "quorate_listed_schemas":
		r.tables = r.tables || p.changed
		return schemaNames(x.pos, p.listed)
	case x.name == "quorate_visible_schemas":
		return schemaNames(x.pos, p.visible(r.schema))
	case x.name == "quorate_path_place":
		var cases strings.Builder
		for i, schema := range p.visible(r.schema) {
			fmt.Fprintf(&cases, " WHEN %d THEN %d", schema.OID, i)
		}
		return &insertion{node: node{x.pos, pgtype.Of(pgtype.Int4)}, x: r.expr(x.args[0], sc), parts: []string{"(CASE ", cases.String() + " END)"}}
	case x.name == "quorate_temp_schema":
		return text(x.pos, TemporarySchema.Name)
	case x.name == "quorate_qualifiers":
		return text(x.pos, r.schema.qualifiers(p.visible(r.schema)))
	}
	return nil
}

// visible returns the schemas whose objects are shown without them, as current_schemas(true) has them.
func (p *path) visible(s *Schema) []*Namespace {
	list := p.listed
	if !p.lists("pg_catalog") {
		list = append([]*Namespace{{OID: systemSchemas["pg_catalog"], Name: "pg_catalog"}}, list...)
	}
	if temp := TemporarySchema; s.HasTemporary() && !p.lists(temp.Name) {
		list = append([]*Namespace{temp}, list...)
	}
	return list
}

// lists reports whether the path names an existing schema.
func (p *path) lists(schema string) bool {
	return p != nil && slices.ContainsFunc(p.listed, func(n *Namespace) bool { return n.Name == schema })
}

func schemaNames(pos int, list []*Namespace) expr {
	names := make([]value.Value, len(list))
	for i, n := range list {
		names[i] = value.String(n.Name)
	}
	return &constant{node: node{pos, pgtype.Of(pgtype.ArrayOf(pgtype.Name))}, val: pgtype.StoredArray(names)}
}

// qualifiers returns the pairs for pgfunc.Qualify: the schemas that are not visible, and the objects that others hide.
func (s *Schema) qualifiers(visible []*Namespace) string {
	var pairs []string
	for _, n := range s.Namespaces.Schemas(s.path.database) {
		if !slices.Contains(visible, n) {
			pairs = append(pairs, pgfunc.Pair(n.Stored(""), QuoteIdentifier(n.Name)+"."))
		}
	}
	add := func(stored, found string) {
		if n := s.Namespaces.Of(stored); !sameName(stored, found) && slices.Contains(visible, n) {
			pairs = append(pairs, pgfunc.Pair(strings.TrimPrefix(Qualified(stored), SchemaMark), QuoteIdentifier(n.Name)+"."))
		}
	}
	if len(s.path.searched) > 1 || s.HasTemporary() {
		for _, rel := range s.Relations {
			add(rel.Name, s.path.find("", BareName(rel.Name), s.taken))
		}
		for _, t := range cmp.Or(s.Types, &UserTypes{}).List {
			add(t.Name, s.path.findType(s.Types, "", BareName(t.Name)))
		}
	}
	slices.Sort(pairs)
	return strings.Join(pairs, "")
}

// storedNames returns the stored names that a text can mean when the statement runs.
func (r *resolver) storedNames(name expr) expr {
	p := r.schema.path
	if p.all == nil && p.database == FirstDatabaseOID && !r.schema.HasTemporary() {
		return name
	}
	var pairs strings.Builder
	if r.schema.HasTemporary() {
		for _, name := range []string{"", "pg_temp", TemporarySchema.Name} {
			pairs.WriteString(pgfunc.Pair(name, TemporaryPrefix))
		}
	}
	for _, n := range p.searched {
		pairs.WriteString(pgfunc.Pair("", n.Stored("")))
	}
	for _, n := range p.all.Schemas(p.database) {
		pairs.WriteString(pgfunc.Pair(n.Name, n.Stored("")))
	}
	return &emitCall{node: *name.base(), name: "q_stored_names", args: []expr{name, text(name.base().pos, pairs.String())}}
}
