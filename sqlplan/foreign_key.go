package sqlplan

import (
	"slices"
	"strings"

	"github.com/quorate/quorate/internal/errcode"
	"github.com/quorate/quorate/sqlplan/pgtype"
)

// primaryKey returns the columns of the primary key in its order.
func (rel *Relation) primaryKey() []string {
	var columns []Column
	for _, c := range rel.Columns {
		if c.PrimaryKey > 0 {
			columns = append(columns, c)
		}
	}
	slices.SortFunc(columns, func(a, b Column) int { return a.PrimaryKey - b.PrimaryKey })
	names := make([]string, len(columns))
	for i := range columns {
		names[i] = columns[i].Name
	}
	return names
}

// hasKey reports whether a foreign key can reference the columns of a table.
func (s *Schema) hasKey(rel *Relation, columns []string) bool {
	x := &Constraint{References: columns}
	for i := range rel.constraints {
		if key := &rel.constraints[i]; key.isKey() && x.needs(key) {
			return true
		}
	}
	for _, other := range s.Relations {
		if other.Kind != Index || !sameName(other.Table, rel.Name) || other.sql == "" {
			continue
		}
		index := s.Define(rel, other.sql).Index
		key := &Constraint{}
		for _, k := range index.Keys {
			key.Columns = append(key.Columns, k.Column)
		}
		if index.Unique && index.Where == (Text{}) && x.needs(key) {
			return true
		}
	}
	return false
}

// needs reports whether a foreign key references the columns of a key.
func (x *Constraint) needs(key *Constraint) bool {
	if x.References == nil {
		return key.Kind == 'p'
	}
	return len(x.References) == len(key.Columns) && !slices.ContainsFunc(x.References, func(c string) bool {
		return !slices.ContainsFunc(key.Columns, func(k string) bool { return sameName(k, c) })
	})
}

// comparable refuses a foreign key whose columns have other types than the referenced ones. SQLite would find no row.
func (t *newTable) comparable(c *constraint, col *Column) {
	t.nameFullMatch(c)
	target := t.relation
	if !sameName(c.ref.table.name, target.Name) {
		target = t.r.schema.find(c.ref.table.name)
	}
	if t.r.err != nil || target == nil {
		return
	}
	from, to := plain(c.columns), plain(c.ref.columns)
	if c.columns == nil {
		from = []string{col.Name}
	}
	if c.ref.columns == nil {
		to = target.primaryKey()
	}
	for i := range min(len(from), len(to)) {
		a, b := t.relation.column(from[i]), target.column(to[i])
		if a < 0 || b < 0 {
			return
		}
		x, y := t.relation.Columns[a].Type, target.Columns[b].Type
		if x.OID == y.OID && t.relation.Columns[a].Inexact != target.Columns[b].Inexact {
			t.r.mixedForms(c.pos)
		}
		if isInteger(x.OID) && isInteger(y.OID) || pgtype.CastOf(x.OID, y.OID) >= implicit {
			continue
		}
		name := c.name
		if name == "" {
			name = ObjectName(t.relation.Name, strings.Join(from, "_"), "fkey")
		}
		t.r.fail(c.pos, errcode.DatatypeMismatch, "foreign key constraint \"%s\" cannot be implemented", name).
			WithDetail("Key columns \"%s\" and \"%s\" are of incompatible types: %s and %s.", from[i], to[i], formatType(x), formatType(y))
		return
	}
}
