package sqlplan

import (
	"slices"
	"strings"

	"github.com/quorate/quorate/internal/feature"
)

// SQLite finds an index on an expression only by the same SQL. Many expressions have another SQL from feature level 1 on, and
// indexes keep the SQL with which they were created. This file writes the older SQL where an index has it.

// indexesOf returns the indexes that CREATE INDEX has made on a table, in no order.
func (s *Schema) indexesOf(table *Relation) (list []*Relation) {
	for _, rel := range s.Relations {
		if rel.Kind == Index && sameName(rel.Table, table.Name) {
			list = append(list, rel)
		}
	}
	return list
}

// bareSQL writes an expression as an index has it: without the names of tables.
func (r *resolver) bareSQL(e expr) string {
	return r.print(func(p *printer) { p.bare = true; p.expr(e) })
}

// releasedTarget gives ON CONFLICT the target that it has at feature.Released, if a unique index has this target.
func (r *resolver) releasedTarget(c *onConflict, sc *scope, table *Relation) {
	isExpression := func(t indexColumn) bool { _, column := t.x.(*rawSQL); return !column }
	if r.err != nil || r.schema.Level == feature.Released || c.where == nil && !slices.ContainsFunc(c.target, isExpression) {
		return
	}
	schema := *r.schema
	schema.Level = feature.Released
	old := &resolver{schema: &schema, src: c.written, zone: r.zone, style: r.style, write: true, stored: "an index"}
	p, target := schema.parser(c.written), &onConflict{}
	if p.conflictTarget(target); p.err != nil {
		return
	}
	if old.conflictTarget(target, sc, table); old.err != nil {
		return
	}
	var keys []string
	for i, t := range target.target {
		keys = append(keys, old.bareSQL(t.x))
		target.target[i].x = &rawSQL{node: *t.x.base(), sql: keys[i]}
	}
	where := ""
	if target.where != nil {
		where = old.bareSQL(target.where)
		target.where = &rawSQL{node: *target.where.base(), sql: where}
	}
	if slices.ContainsFunc(r.schema.indexesOf(table), func(index *Relation) bool {
		return r.schema.Define(table, index.sql).Index.isArbiter(keys, where)
	}) {
		c.target, c.where = target.target, target.where
	}
}

// isArbiter reports whether the index is the one for an ON CONFLICT with these keys and this condition, in SQLite's SQL.
func (x IndexDefinition) isArbiter(keys []string, where string) bool {
	if !x.Unique || len(x.Keys) != len(keys) || x.whereSQL != "" && !sameSQL(x.whereSQL, where) {
		return false
	}
	for _, k := range x.Keys {
		if !slices.ContainsFunc(keys, func(key string) bool { return sameSQL(k.sql, key) }) {
			return false
		}
	}
	return true
}

// sameSQL reports whether a stored expression is e, apart from comments and from parentheses around it.
func sameSQL(stored, e string) bool {
	same := func(a, b token) bool {
		return a.text == b.text && (a.kind == b.kind || a.isIdentifier() && b.isIdentifier())
	}
	tokens := storedTokens(stored)
	return slices.EqualFunc(tokens, storedTokens(e), same) || slices.EqualFunc(tokens, storedTokens("("+e+")"), same)
}

// indexedField returns column ->> constant in the SQL of feature.Released if the table's indexes have it only in that form. Otherwise
// it returns current, the resolved x.
func (r *resolver) indexedField(x binary, current expr) expr {
	column, isColumn := x.l.(*columnRef)
	_, isConstant := x.r.(*constant)
	if r.err != nil || r.stored != "" || x.op != "->>" || !isConstant || !isColumn || column.from == nil || column.from.relation == nil {
		return current
	}
	indexes := r.schema.indexesOf(column.from.relation)
	isIndexed := func(e expr) bool {
		sql := r.bareSQL(e)
		return slices.ContainsFunc(indexes, func(index *Relation) bool { return strings.Contains(index.sql, sql) })
	}
	if old := r.jsonField(&x); isIndexed(old) && !isIndexed(current) {
		return old
	}
	return current
}
