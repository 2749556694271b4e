package sqlplan

import (
	"slices"
	"strings"

	"github.com/quorate/quorate/internal/errcode"
	"github.com/quorate/quorate/internal/feature"
)

// alterPasses is the order in which the actions of ALTER TABLE are carried out, as in PostgreSQL. Others come last.
var alterPasses = map[string]int{"DROP CONSTRAINT": 1, "DROP DEFAULT": 1, "DROP NOT NULL": 1, "DROP": 2, "TYPE": 3, "ADD": 4, "SET NOT NULL": 5, "ADD KEY": 6}

// alter plans ALTER TABLE. SQLite can rename tables and columns, and add or drop simple columns (alterTable). For everything else
// the table gets a new declaration or is rebuilt (tableChange). Consecutive actions of this kind are one change.
func (r *resolver) alter(s *alterTable) *Plan {
	if r.locate(s.target); !s.ifExists && !r.checkSchema(s.target) {
		return &Plan{}
	}
	if plan := r.withoutEffect(s); plan != nil {
		return plan
	}
	base := r.schema
	defer func() { r.schema = base }()
	var parts []*Plan
	var change *tableChange
	add := func(plans ...*Plan) {
		for _, p := range plans {
			if r.err == nil {
				parts, r.schema = append(parts, p), r.schema.After(p)
			}
		}
	}
	flush := func() {
		if change != nil && r.err == nil {
			add(change.plans()...)
		}
		change = nil
	}
	actions := slices.Clone(s.actions)
	slices.SortStableFunc(actions, func(a, b alterAction) int { return pass(&a) - pass(&b) })
	for i := range actions {
		a := &actions[i]
		one := *s
		one.actions = actions[i : i+1]
		rel := r.schema.find(s.target.name)
		if rel == nil || rel.Kind != Table || systemName(rel.Name) {
			return r.alterTable(&one) // says what is wrong
		}
		if !strings.HasPrefix(a.kind, "RENAME") && !r.mustBe(s.target.pos, rel, "TABLE") {
			return &Plan{}
		}
		r.stored = "a table's definition"
		if strings.HasSuffix(a.kind, " TRIGGER") {
			add(r.enableTriggers(s.target, a.name.name, a.kind == "ENABLE TRIGGER"))
		} else if r.isNative(rel, a) {
			if a.kind == "DROP" {
				if change == nil && r.isEntangled(rel, a.name.name) {
					change = r.changeTable(a.pos, rel)
				}
				if change != nil {
					change.dropUses(a, actions[i+1:])
				}
				flush()
				add(r.dropUses(r.schema.find(rel.Name), a)...)
			}
			flush()
			add(r.keepColumn(r.schema.find(rel.Name), a)...)
			add(r.keepNames(r.schema.find(rel.Name), a)...)
			if r.err == nil {
				add(r.alterTable(&one))
			}
		} else if a.kind != "" {
			if change == nil {
				change = r.changeTable(a.pos, rel)
			}
			if r.err == nil {
				change.apply(a)
			}
		}
		if r.err != nil {
			return &Plan{}
		}
	}
	flush()
	add(r.dropNoColumn(r.schema.find(s.target.name))...)
	if r.err != nil {
		return &Plan{}
	}
	if len(parts) == 0 {
		return &Plan{Kind: Write, Tag: "ALTER TABLE", SQL: noRows}
	}
	return r.inParts("ALTER TABLE", parts)
}

func pass(a *alterAction) int {
	if a.kind == "ADD CONSTRAINT" && (a.constraint.kind == "PRIMARY KEY" || a.constraint.kind == "UNIQUE") {
		return alterPasses["ADD KEY"]
	}
	if n := alterPasses[a.kind]; n > 0 {
		return n
	}
	return 7
}

// isNative reports whether alterTable can plan the action.
func (r *resolver) isNative(rel *Relation, a *alterAction) bool {
	switch a.kind {
	case "ADD":
		return rel.column(a.column.name) >= 0 || a.column.isSimple()
	case "DROP", "RENAME COLUMN", "RENAME TABLE", "IDENTITY":
		return true
	}
	return false
}

// isSimple reports whether SQLite can add the column to a table that has rows.
func (d *columnDef) isSimple() bool {
	if d.domain != 0 || isCompound(d.typ.OID) {
		return false
	}
	notNull, value, references := false, false, false
	for i := range d.constraints {
		switch c := &d.constraints[i]; c.kind {
		case "NOT NULL":
			notNull = true
		case "DEFAULT":
			x, ok := c.x.(*constant)
			if !ok {
				return false
			}
			value = !x.val.IsNull()
		case "REFERENCES":
			references = true
		case "CHECK":
		case "GENERATED":
			if !c.virtual {
				return false
			}
		default:
			return false
		}
	}
	return !d.serial && (value || !notNull) && !(value && references)
}

// isEntangled reports whether constraints prevent SQLite from dropping a column.
func (r *resolver) isEntangled(rel *Relation, column string) bool {
	d, ok := rel.declaration()
	if !ok || r.schema.Level < feature.ClockReset {
		return false
	}
	parts, _ := d.described()
	return slices.ContainsFunc(parts, func(part *declaredPart) bool { return part.uses(column) && d.entangles(part) })
}

// uses reports whether a constraint is about the column.
func (part *declaredPart) uses(column string) bool {
	return part.described != nil && slices.ContainsFunc(part.described.Columns, func(c string) bool { return sameName(c, column) })
}

// entangles reports whether the constraint is not dropped with its column.
func (d *declaration) entangles(part *declaredPart) bool {
	if part.described.isKey() {
		return true
	}
	for i := range d.constraints {
		if &d.constraints[i] == part {
			return true
		}
	}
	return false
}

// dropUses plans to drop the indexes on a column, and with CASCADE the views that show it.
func (r *resolver) dropUses(rel *Relation, a *alterAction) (plans []*Plan) {
	column := a.name.name
	if rel.column(column) < 0 || r.err != nil {
		return nil
	}
	var indexes, views []*Relation
	for _, other := range r.schema.Relations {
		switch {
		case other.Kind == Index && sameName(other.Table, rel.Name) && other.mentions(column):
			indexes = append(indexes, other)
		case other.Kind == View && slices.Contains(r.schema.dependents[FoldName(rel.Name)], other) && other.usesColumn(rel, column):
			views = append(views, other)
		}
	}
	byName := func(a, b *Relation) int { return strings.Compare(a.Name, b.Name) }
	slices.SortFunc(indexes, byName)
	slices.SortFunc(views, byName)
	if len(views) > 0 && !a.cascade {
		r.fail(a.name.pos, errcode.DependentObjectsStillExist, "cannot drop column %s of table %s because other objects depend on it", column, rel.Name).
			WithDetail("%s depends on column %s of table %s", r.schema.describe(views[0]), column, rel.Name).
			WithHint("Use DROP ... CASCADE to drop the dependent objects too.")
		return nil
	}
	for kind, list := range map[string][]*Relation{"INDEX": indexes, "VIEW": views} {
		if len(list) == 0 {
			continue
		}
		d := &drop{kind: kind, cascade: kind == "VIEW"}
		for _, other := range list {
			d.names = append(d.names, &tableRef{pos: a.pos, name: other.Name})
		}
		plan := *r.dropAll(d)
		for i := range views {
			if kind == "VIEW" {
				plan.Warnings = append(plan.Warnings, "drop cascades to "+r.schema.describe(views[i]))
			}
		}
		plans = append(plans, &plan)
	}
	slices.SortFunc(plans, func(a, b *Plan) int { return strings.Compare(a.Tag, b.Tag) })
	return plans
}

// mentions reports whether the declaration has the name of a column.
func (rel *Relation) mentions(column string) bool {
	return slices.ContainsFunc(storedTokens(rel.sql), func(t token) bool { return t.isIdentifier() && sameName(t.text, column) })
}

// withoutEffect plans actions that have none, for any kind of relation; nil: there are others.
func (r *resolver) withoutEffect(s *alterTable) *Plan {
	if slices.ContainsFunc(s.actions, func(a alterAction) bool { return a.kind != "" }) {
		return nil
	}
	rel := r.schema.find(s.target.name)
	if rel == nil && s.ifExists {
		return nil
	}
	if rel == nil || rel.Kind != Index {
		r.relation(s.target)
	}
	for _, a := range s.actions {
		if rel != nil && a.name.name != "" && rel.column(a.name.name) < 0 {
			r.fail(a.name.pos, errcode.UndefinedColumn, "column \"%s\" of relation \"%s\" does not exist", a.name.name, rel.Name)
		}
	}
	return &Plan{Kind: Write, Tag: "ALTER TABLE", SQL: noRows}
}

// alterIndex plans ALTER INDEX. The index of a constraint is renamed with it.
func (r *resolver) alterIndex(s *alterIndex) *Plan {
	t := s.target
	rel := r.locate(t)
	table, key := r.schema.keyOf(t.name)
	switch {
	case rel == nil && table == nil && s.ifExists:
		return nothingToDo("ALTER INDEX", "relation", t.name, "does not exist")
	case rel == nil && table == nil:
		r.fail(t.pos, errcode.UndefinedTable, "relation \"%s\" does not exist", t.name)
	case rel != nil && rel.Kind != Index:
		r.fail(t.pos, errcode.WrongObjectType, "\"%s\" is not an index", rel.Name)
	case s.to.name == "":
		return &Plan{Kind: Write, Tag: "ALTER INDEX", SQL: noRows}
	case rel == nil:
		plan := *r.alter(&alterTable{target: &tableRef{pos: t.pos, name: table.Name}, actions: []alterAction{{pos: t.pos, kind: "RENAME CONSTRAINT", name: nameAt{t.pos, key}, to: s.to}}})
		plan.Tag = "ALTER INDEX"
		return &plan
	default:
		s.to.name = beside(rel.Name, s.to.name)
		r.newName(&tableRef{pos: s.to.pos, name: s.to.name}, false)
	}
	if r.err != nil || !r.allKnow(t.pos, "ALTER INDEX") {
		return &Plan{}
	}
	return renameStored(rel, s.to.name)
}
