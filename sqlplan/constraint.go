package sqlplan

import (
	"slices"
	"strconv"
	"strings"

	"github.com/quorate/quorate/internal/errcode"
	"github.com/quorate/quorate/internal/feature"
)

// Primary keys and unique constraints have indexes of their names, which share a namespace with tables, views and other
// indexes. SQLite does not know these names, so databases of earlier versions can have a table with such a name too.

// ConstraintNames returns the names of a table's constraints. Those that were declared without one have the name that
// PostgreSQL would choose. Comments are stored by these names: one that changes between versions loses its comment.
func ConstraintNames(table string, constraints []Constraint) []string {
	names := make([]string, len(constraints))
	used := make(map[string]bool)
	for i := range constraints {
		names[i] = constraints[i].Name
		used[names[i]] = true
	}
	for i := range constraints {
		if c := &constraints[i]; names[i] == "" {
			columns := ""
			if c.Kind != 'p' && (c.Kind != 'c' || len(c.Columns) == 1) {
				columns = strings.Join(c.Columns, "_")
			}
			name := ObjectName(table, columns, map[byte]string{'p': "pkey", 'u': "key", 'f': "fkey", 'c': "check"}[c.Kind])
			names[i] = freeName(name, func(name string) bool { return used[name] })
			used[names[i]] = true
		}
	}
	return names
}

// ObjectName returns the name that PostgreSQL gives to an object of a table that has none: table_columns_label. If it is too long,
// the longer one of table and columns is truncated.
func ObjectName(table, columns, label string) string {
	table = BareName(table)
	if columns == "" {
		return clipTo(table, maxIdentifierBytes-len(label)-1) + "_" + label
	}
	a, b := len(table), len(columns)
	for a+b > maxIdentifierBytes-len(label)-2 {
		if a > b {
			a--
		} else {
			b--
		}
	}
	return clipTo(table, a) + "_" + clipTo(columns, b) + "_" + label
}

// freeName returns the wanted name, or that with the first number that makes it free.
func freeName(want string, taken func(string) bool) string {
	name := want
	for i := 1; taken(name); i++ {
		name = want + strconv.Itoa(i)
	}
	return name
}

// isKey reports whether the constraint has an index.
func (c *Constraint) isKey() bool { return c.Kind == 'p' || c.Kind == 'u' }

// readConstraints finds the constraints in the declaration of a table.
func (rel *Relation) readConstraints(sql string) {
	p := &definitionParser{parser: &parser{lexer: lexer{src: sql, stored: true}}, table: rel}
	p.advance()
	p.def.Defaults = make(map[string]Text)
	p.expect("create", "table")
	p.createTable()
	rel.setConstraints(p.def.Constraints)
}

func (rel *Relation) setConstraints(constraints []Constraint) {
	rel.constraints, rel.keys = constraints, nil
	for i, name := range ConstraintNames(rel.Name, constraints) {
		if constraints[i].isKey() {
			rel.keys = append(rel.keys, FoldName(beside(rel.Name, name)))
		}
	}
}

// Constraints returns the constraints of a table, all with their names. ReadDeclaration must have found them.
func (rel *Relation) Constraints() []Constraint {
	list := slices.Clone(rel.constraints)
	for i, name := range ConstraintNames(rel.Name, list) {
		list[i].Name = name
	}
	return list
}

// Referencing returns the tables whose foreign keys refer to rel, by name.
func (s *Schema) Referencing(rel *Relation) []*Relation {
	list := slices.DeleteFunc(slices.Clone(s.dependents[FoldName(rel.Name)]), func(r *Relation) bool { return r.Kind != Table })
	slices.SortFunc(list, func(a, b *Relation) int { return strings.Compare(a.Name, b.Name) })
	return slices.Compact(list)
}

// SameColumns reports whether two lists have the same columns in the same order.
func SameColumns(a, b []string) bool { return slices.EqualFunc(a, b, sameName) }

// taken reports whether a relation, or the index of a constraint, has the name.
func (s *Schema) taken(name string) bool {
	return s.find(name) != nil || s.keys[FoldName(name)] > 0
}

// keyOf returns the table whose constraint has an index of the name, and the constraint's name; nil: there is none.
func (s *Schema) keyOf(index string) (table *Relation, name string) {
	if s.keys[FoldName(index)] == 0 {
		return nil, ""
	}
	for _, rel := range s.Relations {
		if !slices.Contains(rel.keys, FoldName(index)) || table != nil && table.Name < rel.Name {
			continue
		}
		table = rel
		for _, n := range ConstraintNames(rel.Name, rel.constraints) {
			if sameName(n, BareName(index)) {
				name = n
			}
		}
	}
	return table, name
}

// described returns the constraint as ConstraintNames needs it. column is the one that it belongs to, nil for a table's
// constraint. ok is false if pg_constraint does not have it.
func (c *constraint) described(column []string) (described Constraint, ok bool) {
	if column == nil {
		column = plain(c.columns)
	}
	kind, ok := map[string]byte{"PRIMARY KEY": 'p', "UNIQUE": 'u', "REFERENCES": 'f', "CHECK": 'c'}[c.kind]
	return Constraint{Kind: kind, Name: c.name, Columns: column}, ok
}

// nameKeys refuses names of keys that are taken. A key without a name whose usual one is taken gets another.
func (t *newTable) nameKeys() {
	var declared []*constraint
	var list []Constraint
	add := func(constraints []constraint, column []string) {
		for i := range constraints {
			if c, ok := constraints[i].described(column); ok {
				declared, list = append(declared, &constraints[i]), append(list, c)
			}
		}
	}
	for i := range t.def.columns {
		add(t.def.columns[i].constraints, []string{t.def.columns[i].name})
	}
	add(t.def.constraints, nil)
	used := map[string]bool{FoldName(BareName(t.relation.Name)): true}
	taken := func(name string) bool { return used[FoldName(name)] || t.r.schema.taken(beside(t.relation.Name, name)) }
	for i, c := range declared {
		if c.name == "" || !list[i].isKey() {
			continue
		}
		if taken(c.name) {
			t.r.fail(c.pos, errcode.DuplicateTable, "relation \"%s\" already exists", c.name)
			return
		}
		used[FoldName(c.name)] = true
	}
	for i, name := range ConstraintNames(t.relation.Name, list) {
		if list[i].Name != "" || !list[i].isKey() {
			continue
		}
		if taken(name) {
			name = freeName(name, taken)
			declared[i].name = name
		}
		used[FoldName(name)] = true
	}
}

// followNames completes the plan of a change of a table's or column's name. Constraints that were declared without a name
// change theirs too, and comments follow them.
func (r *resolver) followNames(plan *Plan, pos int, rel, next *Relation) {
	after := ConstraintNames(next.Name, next.constraints)
	for i, name := range ConstraintNames(rel.Name, rel.constraints) {
		if after[i] == name {
			continue
		}
		if next.constraints[i].isKey() && !sameName(after[i], name) && r.schema.taken(beside(next.Name, after[i])) {
			r.fail(pos, errcode.DuplicateTable, "relation \"%s\" already exists", after[i]).
				WithDetail("The constraint \"%s\" would get this name.", name)
			return
		}
		if r.schema.Level >= feature.ClockReset {
			plan.Types = append(plan.Types, TypeChange{Op: RenameConstraint, Relation: next.Name, Column: name, NewName: after[i]})
		}
	}
	next.setConstraints(next.constraints)
}

// renamed returns the constraints with another name for a column.
func renamed(constraints []Constraint, column, to string) []Constraint {
	list := slices.Clone(constraints)
	for i := range list {
		list[i].Columns = slices.Clone(list[i].Columns)
		for k, c := range list[i].Columns {
			if sameName(c, column) {
				list[i].Columns[k] = to
			}
		}
	}
	return list
}

// dropConstraints completes the plan of dropping a column: its constraints are dropped with it, and their comments.
func (r *resolver) dropConstraints(plan *Plan, rel, next *Relation, column string) {
	names := ConstraintNames(rel.Name, rel.constraints)
	var left []Constraint
	for i, c := range rel.constraints {
		if !slices.ContainsFunc(c.Columns, func(c string) bool { return sameName(c, column) }) {
			left = append(left, c)
		} else if r.schema.Level >= feature.ClockReset {
			plan.Types = append(plan.Types, TypeChange{Op: CommentOnConstraint, Relation: rel.Name, Column: names[i]})
		}
	}
	next.setConstraints(left)
}
