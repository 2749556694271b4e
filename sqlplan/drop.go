package sqlplan

import (
	"cmp"
	"slices"
	"strings"

	"github.com/quorate/quorate/internal/errcode"
	"github.com/quorate/quorate/internal/value"
)

// dropAll plans DROP with any number of names. What depends on others is dropped first.
func (r *resolver) dropAll(s *drop) *Plan {
	if s.table != nil {
		return r.dropTrigger(s)
	}
	base := r.schema
	defer func() { r.schema = base }()
	var left []*tableRef
	for _, t := range s.names {
		if r.locate(t); !s.ifExists && !r.checkSchema(t) {
			return &Plan{}
		}
		if slices.ContainsFunc(left, func(o *tableRef) bool { return sameName(o.name, t.name) }) {
			continue
		}
		if rel := r.schema.find(t.name); rel != nil && r.schema.materializedBy(rel) != nil { // its table drops it
			t = &tableRef{pos: t.pos, name: r.schema.materializedBy(rel).Name}
		}
		left = append(left, t)
		if rel := r.schema.find(t.name); rel != nil && s.kind != "TRIGGER" {
			r.dropped = append(r.dropped, rel)
		}
	}
	var views []*tableRef
	var parts []*Plan
	if s.cascade {
		views = r.dependentViews()
		left = append(left, views...)
		for _, rel := range r.dropped {
			for _, part := range r.dropReferences(&alterAction{pos: s.names[0].pos, name: nameAt{pos: s.names[0].pos}, cascade: true}, rel, nil, "") {
				parts, r.schema = append(parts, part), r.schema.After(part)
			}
		}
	}
	for len(left) > 0 && r.err == nil {
		next := 0 // in a circle of references any can be the first
		for i, t := range left {
			if rel := r.schema.find(t.name); rel == nil || !r.isReferenced(rel) {
				next = i
				break
			}
		}
		one := *s
		one.names = left[next : next+1]
		if t := one.names[0]; s.ifExists && r.lacksSchema(t) {
			parts = append(parts, nothingToDo("", "schema", t.schema, "does not exist"))
			left = slices.Delete(slices.Clone(left), next, next+1)
			continue
		}
		if rel := r.schema.find(one.names[0].name); rel != nil && !slices.Contains(s.names, one.names[0]) {
			one.kind = r.schema.kindOf(rel)
		}
		left = slices.Delete(slices.Clone(left), next, next+1)
		part := r.drop(&one)
		if r.err == nil {
			parts, r.schema = append(parts, part), r.schema.After(part)
		}
	}
	if r.err != nil {
		return &Plan{}
	}
	plan := r.inParts("DROP "+s.kind, parts)
	var cascaded []string
	for _, t := range views {
		cascaded = append(cascaded, base.describe(base.find(t.name)))
	}
	plan.Warnings = append(plan.Warnings, cascadeNotice(cascaded)...)
	return plan
}

// isReferenced reports whether another relation that is dropped by the same statement depends on rel.
func (r *resolver) isReferenced(rel *Relation) bool {
	return slices.ContainsFunc(r.schema.dependents[FoldName(rel.Name)], func(other *Relation) bool { return other != rel && r.drops(other) })
}

// drops reports whether the statement drops the relation.
func (r *resolver) drops(rel *Relation) bool {
	rel = cmp.Or(r.schema.materializedBy(rel), rel)
	return slices.ContainsFunc(r.dropped, func(d *Relation) bool { return sameName(d.Name, rel.Name) })
}

// dependentViews adds the views that depend on what is dropped.
func (r *resolver) dependentViews() (names []*tableRef) {
	for i := 0; i < len(r.dropped); i++ {
		for _, other := range r.schema.dependents[FoldName(r.dropped[i].Name)] {
			if other.Kind == View && !r.drops(other) {
				other = cmp.Or(r.schema.materializedBy(other), other)
				r.dropped = append(r.dropped, other)
				names = append(names, &tableRef{name: other.Name})
			}
		}
	}
	return names
}

// planTruncate plans TRUNCATE. A table that others reference can only be emptied together with them: the actions of foreign keys
// are not for TRUNCATE.
func (r *resolver) planTruncate(s *truncate) *Plan {
	r.write = true
	var tables []*Relation
	for _, t := range s.names {
		item := r.target(t)
		if r.err != nil {
			return &Plan{}
		}
		if item.relation.Kind == View {
			r.fail(t.pos, errcode.WrongObjectType, "\"%s\" is not a table", item.relation.Name)
			return &Plan{}
		}
		if !slices.Contains(tables, item.relation) {
			tables = append(tables, item.relation)
		}
	}
	var warnings []string
	for i := 0; i < len(tables); i++ {
		others := slices.Clone(r.schema.dependents[FoldName(tables[i].Name)])
		slices.SortFunc(others, func(a, b *Relation) int { return strings.Compare(a.Name, b.Name) })
		for _, other := range others {
			if other.Kind != Table || slices.Contains(tables, other) {
				continue
			}
			if !s.cascade {
				r.fail(s.names[0].pos, errcode.FeatureNotSupported, "cannot truncate a table referenced in a foreign key constraint").
					WithDetail("Table \"%s\" references \"%s\".", other.Name, tables[i].Name).
					WithHint("Truncate table \"%s\" at the same time, or use TRUNCATE ... CASCADE.", other.Name)
				return &Plan{}
			}
			tables = append(tables, other)
			warnings = append(warnings, `truncate cascades to table "`+other.Name+`"`)
		}
	}
	r.dropped = tables
	truncated := tables
	var parts []*Plan
	for len(tables) > 0 {
		next := max(0, slices.IndexFunc(tables, func(rel *Relation) bool { return !r.isReferenced(rel) }))
		rel := tables[next]
		tables = slices.Delete(slices.Clone(tables), next, next+1)
		r.dropped = tables
		r.noteChange(rel, "TRUNCATE", nil)
		parts = append(parts, r.finish(Write, "", func(p *printer) {
			p.w("DELETE FROM ")
			p.name(rel.Name)
		}))
		if s.restart && slices.ContainsFunc(rel.Columns, func(c Column) bool { return c.Identity }) && r.allKnow(s.names[0].pos, "RESTART IDENTITY") {
			parts = append(parts, r.schemaPlan("", func(p *printer) {
				p.w("DELETE FROM sqlite_sequence WHERE name = ")
				p.value(value.String(rel.Name))
			}))
		}
	}
	if s.restart {
		parts = append(parts, r.restartSequences(truncated)...)
	}
	if r.err != nil {
		return &Plan{}
	}
	plan := r.inParts("TRUNCATE TABLE", parts)
	plan.Warnings = warnings
	return plan
}
