package sqlplan

import (
	"fmt"
	"slices"
	"strings"

	"github.com/quorate/quorate/internal/errcode"
	"github.com/quorate/quorate/internal/feature"
)

// freeName returns a name for a constraint that the table does not have.
func (c *tableChange) freeName(want string) string {
	_, list := c.d.described()
	names := ConstraintNames(c.rel.Name, list)
	return freeName(want, func(name string) bool {
		return slices.ContainsFunc(names, func(n string) bool { return sameName(n, name) })
	})
}

// taken reports whether a relation or the index of a key has the name. Those of keys that the change has dropped are free.
func (c *tableChange) taken(name string) bool {
	table, _ := c.r.schema.keyOf(beside(c.rel.Name, name))
	return c.r.schema.taken(beside(c.rel.Name, name)) && (table == nil || !sameName(table.Name, c.rel.Name) || c.freeName(name) != name)
}

// addConstraint applies ADD CONSTRAINT.
func (c *tableChange) addConstraint(a *alterAction) {
	r, x := c.r, &a.constraint
	isKey := x.kind == "PRIMARY KEY" || x.kind == "UNIQUE"
	if a.index != nil && !c.takeIndex(a) {
		return
	}
	if x.name != "" {
		if isKey && c.taken(x.name) {
			r.fail(x.pos, errcode.DuplicateTable, "relation \"%s\" already exists", x.name)
			return
		}
		if c.freeName(x.name) != x.name {
			r.fail(x.pos, errcode.DuplicateObject, "constraint \"%s\" for relation \"%s\" already exists", x.name, c.rel.Name)
			return
		}
	}
	t := &newTable{r: r, def: &createTable{target: &tableRef{pos: x.pos, name: c.rel.Name}}, relation: c.next, scope: c.scope()}
	switch x.kind {
	case "PRIMARY KEY":
		if slices.ContainsFunc(c.next.Columns, func(col Column) bool { return col.PrimaryKey > 0 }) {
			r.fail(x.pos, errcode.InvalidTableDefinition, "multiple primary keys for table \"%s\" are not allowed", c.rel.Name)
			return
		}
		for i, n := range x.columns {
			if col := t.find(n); col != nil {
				col.PrimaryKey, col.NotNull = i+1, true
				if d := c.d.column(n.name); d.find("not") < 0 {
					d.set("not", "NOT NULL")
				}
			}
		}
	case "CHECK":
		if x.x = r.boolean(r.expr(x.x, t.scope), "CHECK"); r.err != nil {
			return
		}
		if x.name == "" {
			column := ""
			if used := columnsOf(x.x, nil); len(used) == 1 {
				column = used[0]
			}
			x.name = c.freeName(ObjectName(c.rel.Name, column, "check"))
		}
		if !x.notValid {
			c.mustCheck(bareSQL(x.x), x.name)
		}
	default:
		t.constraint(x, nil)
	}
	if r.err != nil {
		return
	}
	if isKey {
		c.copied = true
		if x.name == "" {
			columns := strings.Join(plain(x.columns), "_")
			want := ObjectName(c.rel.Name, columns, "key")
			if x.kind == "PRIMARY KEY" {
				want = ObjectName(c.rel.Name, "", "pkey")
			}
			if name := freeName(want, func(name string) bool { return c.taken(name) || c.freeName(name) != name }); name != want {
				x.name = name
			}
		}
	}
	described, _ := x.described(nil)
	if x.kind == "CHECK" {
		described.Columns = columnsOf(x.x, nil)
	}
	if x.kind == "REFERENCES" && !x.notValid {
		c.mustRefer(x)
	}
	name := x.name
	x.name = ""
	part := declaredPart{word: strings.ToLower(strings.Fields(x.kind)[0]), name: name, described: &described, text: r.print(func(p *printer) {
		p.bare = true
		p.constraint(x)
	})}
	x.name = name
	c.d.constraints = append(c.d.constraints, part)
}

// mustRefer adds a check that all rows fulfil a foreign key.
func (c *tableChange) mustRefer(x *constraint) {
	target := c.next
	if !sameName(x.ref.table.name, c.rel.Name) {
		if target = c.r.schema.find(x.ref.table.name); target == nil {
			return
		}
	}
	to := plain(x.ref.columns)
	if x.ref.columns == nil {
		to = target.primaryKey()
	}
	if len(to) != len(x.columns) {
		return
	}
	table := quoteName(c.rel.Name)
	var given, same, values []string
	for i, n := range x.columns {
		value := table + "." + quoteName(n.name)
		given, same, values = append(given, value+" IS NOT NULL"), append(same, "referenced."+quoteName(to[i])+" = "+value), append(values, value)
	}
	name := x.name
	if name == "" {
		name = ObjectName(c.rel.Name, strings.Join(plain(x.columns), "_"), "fkey")
	}
	message := fmt.Sprintf(`insert or update on table "%s" violates foreign key constraint "%s"`, c.rel.Name, name)
	if condition := x.fullMatch(); condition != "" {
		c.after = append(c.after, c.refusal(table+" WHERE NOT ("+condition+")", errcode.ForeignKeyViolation, message, quoteText(MixedNulls)))
	}
	detail := quoteText("Key ("+strings.Join(plain(x.columns), ", ")+")=(") + " || " + strings.Join(values, " || ', ' || ") + " || " + quoteText(`) is not present in table "`+target.Name+`".`)
	c.after = append(c.after, c.refusal(table+" WHERE "+strings.Join(given, " AND ")+" AND NOT EXISTS (SELECT 1 FROM "+quoteName(target.Name)+" AS referenced WHERE "+strings.Join(same, " AND ")+")",
		errcode.ForeignKeyViolation, message, detail))
}

// takeIndex replaces an index by a constraint (USING INDEX).
func (c *tableChange) takeIndex(a *alterAction) bool {
	r := c.r
	index := r.schema.find(beside(c.rel.Name, a.index.name))
	if index == nil || index.Kind != Index || !sameName(index.Table, c.rel.Name) {
		r.fail(a.index.pos, errcode.UndefinedObject, "index \"%s\" does not exist", a.index.name)
		return false
	}
	definition := r.schema.Define(c.rel, index.sql).Index
	if !definition.Unique || definition.Where != (Text{}) || slices.ContainsFunc(definition.Keys, func(k IndexKey) bool { return k.Column == "" || k.Desc || k.Nulls }) {
		r.fail(a.index.pos, errcode.WrongObjectType, "\"%s\" is not a unique index", index.Name).
			WithDetail("Cannot create a primary key or unique constraint using such an index.")
		return false
	}
	for _, k := range definition.Keys {
		a.constraint.columns = append(a.constraint.columns, nameAt{a.index.pos, k.Column})
	}
	if a.constraint.name == "" {
		a.constraint.name = BareName(index.Name)
	} else if !sameName(a.constraint.name, BareName(index.Name)) {
		c.warnings = append(c.warnings, `ALTER TABLE / ADD CONSTRAINT USING INDEX will rename index "`+index.Name+`" to "`+a.constraint.name+`"`)
	}
	dropped := r.dropAll(&drop{kind: "INDEX", names: []*tableRef{{pos: a.index.pos, name: index.Name}}})
	c.before = append(c.before, dropped)
	r.schema = r.schema.After(dropped)
	return true
}

// changeConstraint applies DROP, VALIDATE and RENAME CONSTRAINT.
func (c *tableChange) changeConstraint(a *alterAction) {
	r := c.r
	parts, list := c.d.described()
	i := slices.IndexFunc(ConstraintNames(c.rel.Name, list), func(name string) bool { return sameName(name, a.name.name) })
	switch {
	case i < 0 && a.conditional:
		c.warnings = append(c.warnings, `constraint "`+a.name.name+`" of relation "`+c.rel.Name+`" does not exist, skipping`)
	case i < 0 && a.kind == "RENAME CONSTRAINT":
		r.fail(a.name.pos, errcode.UndefinedObject, "constraint \"%s\" for table \"%s\" does not exist", a.name.name, c.rel.Name)
	case i < 0:
		r.fail(a.name.pos, errcode.UndefinedObject, "constraint \"%s\" of relation \"%s\" does not exist", a.name.name, c.rel.Name)
	case a.kind == "RENAME CONSTRAINT":
		if c.freeName(a.to.name) != a.to.name {
			r.fail(a.to.pos, errcode.DuplicateObject, "constraint \"%s\" for relation \"%s\" already exists", a.to.name, c.rel.Name)
			return
		}
		if list[i].isKey() && c.taken(a.to.name) {
			r.fail(a.to.pos, errcode.DuplicateTable, "relation \"%s\" already exists", a.to.name)
			return
		}
		c.types = append(c.types, TypeChange{Op: RenameConstraint, Relation: c.rel.Name, Column: c.names[parts[i].described], NewName: a.to.name})
		parts[i].name = a.to.name
		c.names[parts[i].described] = a.to.name
	case a.kind == "DROP CONSTRAINT":
		c.dropConstraint(a, parts[i])
	default:
		c.alterConstraint(a, parts[i])
	}
}

// dropConstraint drops a constraint, with CASCADE also the foreign keys that need it.
func (c *tableChange) dropConstraint(a *alterAction, part *declaredPart) {
	x := part.described
	if x.isKey() {
		c.copied = true
		c.before = append(c.before, c.r.dropReferences(a, c.rel, x, c.names[x])...)
		c.dropOwnReferences(a, part)
		if c.r.err != nil {
			return
		}
	}
	if x.Kind == 'p' {
		for i := range c.next.Columns {
			if col := &c.next.Columns[i]; col.PrimaryKey > 0 {
				col.PrimaryKey, col.Identity = 0, false
				if d := c.d.column(col.Name); d.find("not") < 0 {
					d.set("not", "NOT NULL")
				}
			}
		}
	}
	c.types = append(c.types, TypeChange{Op: CommentOnConstraint, Relation: c.rel.Name, Column: c.names[x]})
	if x.isKey() {
		c.types = append(c.types, TypeChange{Op: CommentOnIndex, Relation: c.rel.Name, Column: c.names[x]})
	}
	parts, _ := c.d.described() // removing others has moved it
	c.d.remove(parts[slices.IndexFunc(parts, func(p *declaredPart) bool { return p.described == x })])
}

// dropOwnReferences drops the table's foreign keys to itself that need a key.
func (c *tableChange) dropOwnReferences(a *alterAction, key *declaredPart) {
	x := key.described
	for {
		parts, _ := c.d.described()
		i := slices.IndexFunc(parts, func(p *declaredPart) bool {
			return p.described.Kind == 'f' && sameName(p.described.Table, c.rel.Name) && p.described.needs(x)
		})
		if i < 0 {
			return
		}
		name := c.names[parts[i].described]
		if !a.cascade && !(a.kind == "DROP" && parts[i].uses(a.name.name)) {
			c.r.dependent(a, c.rel, c.names[x], name, c.rel)
			return
		}
		c.dropConstraint(a, parts[i])
	}
}

// dependent refuses to drop a key, or a column of it, that a foreign key needs.
func (r *resolver) dependent(a *alterAction, rel *Relation, key, name string, other *Relation) {
	what, index := "constraint "+key+" on", "index "+key
	if a.kind == "DROP" {
		what = "column " + a.name.name + " of"
		index = what + " table " + rel.Name
	}
	r.fail(a.name.pos, errcode.DependentObjectsStillExist, "cannot drop %s table %s because other objects depend on it", what, rel.Name).
		WithDetail("constraint %s on table %s depends on %s", name, other.Name, index).
		WithHint("Use DROP ... CASCADE to drop the dependent objects too.")
}

// dropUses drops the constraints because of which SQLite cannot drop a column, and those for the next actions that drop one.
func (c *tableChange) dropUses(a *alterAction, next []alterAction) {
	list := []*alterAction{a}
	for i := range next {
		if next[i].kind == "DROP" {
			list = append(list, &next[i])
		}
	}
	for _, a := range list {
		for c.r.err == nil {
			parts, _ := c.d.described()
			i := slices.IndexFunc(parts, func(part *declaredPart) bool { return part.uses(a.name.name) && c.d.entangles(part) })
			if i < 0 {
				break
			}
			c.dropConstraint(a, parts[i])
		}
	}
}

// dropReferences plans to drop the foreign keys that need a key of rel, nil for any.
func (r *resolver) dropReferences(a *alterAction, rel *Relation, key *Constraint, name string) (plans []*Plan) {
	tables := slices.Clone(r.schema.dependents[FoldName(rel.Name)])
	slices.SortFunc(tables, func(a, b *Relation) int { return strings.Compare(a.Name, b.Name) })
	for _, other := range slices.Compact(tables) {
		if other.Kind != Table || r.drops(other) {
			continue
		}
		var change *tableChange
		for i, n := range ConstraintNames(other.Name, other.constraints) {
			x := &other.constraints[i]
			if x.Kind != 'f' || !sameName(x.Table, rel.Name) || key != nil && !x.needs(key) || key != nil && other == rel {
				continue
			}
			if !a.cascade {
				r.dependent(a, rel, name, n, other)
				return nil
			}
			if change == nil {
				change = r.changeTable(a.pos, other)
			}
			if r.err != nil {
				return nil
			}
			change.changeConstraint(&alterAction{kind: "DROP CONSTRAINT", name: nameAt{a.pos, n}})
			change.warnings = append(change.warnings, "drop cascades to constraint "+n+" on table "+other.Name)
		}
		if change != nil && r.err == nil {
			plans = append(plans, change.plans()...)
		}
	}
	return plans
}

// keepNames plans to write the names of constraints into the declaration before an action that renames the table or a column: those
// that were declared without one would change theirs.
func (r *resolver) keepNames(rel *Relation, a *alterAction) []*Plan {
	if r.err != nil || r.schema.Level < feature.ClockReset || a.kind != "RENAME TABLE" && a.kind != "RENAME COLUMN" {
		return nil
	}
	table, list := a.to.name, rel.constraints
	if a.kind == "RENAME COLUMN" {
		table, list = rel.Name, renamed(rel.constraints, a.name.name, a.to.name)
	}
	names := ConstraintNames(rel.Name, rel.constraints)
	if _, ok := rel.declaration(); !ok || slices.Equal(names, ConstraintNames(table, list)) {
		return nil
	}
	c := r.changeTable(a.pos, rel)
	if r.err != nil {
		return nil
	}
	parts, _ := c.d.described()
	for i := range parts {
		parts[i].name = names[i]
	}
	return c.plans()
}

// keepNames gives constraints without a name the one that they had, if they would get another.
func (c *tableChange) keepNames() {
	for again := true; again; {
		again = false
		parts, list := c.d.described()
		for i, name := range ConstraintNames(c.rel.Name, list) {
			if before := c.names[parts[i].described]; before != "" && before != name {
				parts[i].name, again = before, true
			}
		}
	}
}
