package sqlplan

import (
	"slices"
	"strings"

	"github.com/quorate/quorate/internal/errcode"
	"github.com/quorate/quorate/sqlplan/pgtype"
)

func (r *resolver) createIndex(s *createIndex) *Plan {
	rel := r.relation(s.table)
	if rel == nil {
		return &Plan{}
	}
	if systemName(rel.Name) {
		r.fail(s.table.pos, errcode.InsufficientPrivilege, "permission denied for table %s", rel.Name)
		return &Plan{}
	}
	if rel.Kind != Table {
		r.fail(s.table.pos, errcode.WrongObjectType, "cannot create index on relation \"%s\"", rel.Name)
		return &Plan{}
	}
	r.stored = "an index"
	item := relationItem(rel, rel.Name)
	sc := &scope{items: []*rangeItem{item}, clause: "index expressions", bare: true}
	parts := make([]string, len(s.columns))
	for i := range s.columns {
		c := &s.columns[i]
		name, known := figureName(c.x)
		if known == 0 {
			name = "expr"
		}
		if i < maxIdentifierBytes { // the index's name has no room for more
			parts[i] = freeName(name, func(name string) bool { return slices.Contains(parts[:i], name) })
		}
		c.x = r.expr(c.x, sc)
		if r.err == nil && !isEmptyMethod(s.method) {
			if r.sortable(c.x); c.x.base().typ.OID == pgtype.JSONB {
				c.x = r.comparedBy(c.x, "=")
			}
		}
		if x := unconverted(c.x); x != nil {
			c.x = x
		} else if _, isColumn := c.x.(*columnRef); !isColumn {
			c.x = r.comparedBy(c.x, "=")
		}
	}
	if s.where != nil {
		s.where = r.boolean(r.expr(s.where, sc), "WHERE")
	}
	if s.name.name == "" {
		s.name.name = freeName(beside(rel.Name, ObjectName(rel.Name, strings.Join(parts, "_"), "idx")), r.schema.taken)
	}
	s.name.name = beside(rel.Name, s.name.name)
	if s.unique && s.included > 0 { // SQLite would take them for a part of the key
		s.columns, s.included = s.columns[:len(s.columns)-s.included], 0
	}
	exists := r.newName(&tableRef{pos: s.name.pos, name: s.name.name}, s.ifNotExists)
	if r.err != nil {
		return &Plan{}
	}
	if exists {
		return nothingToDo("CREATE INDEX", "relation", s.name.name, "already exists")
	}
	plan := r.schemaPlan("CREATE INDEX", func(p *printer) { p.createIndex(s, rel) })
	plan.Warnings = s.warnings
	index := &Relation{Name: s.name.name, Kind: Index, Table: rel.Name, sql: plan.SQL}
	plan.edits = []edit{{index.Name, index}}
	return plan
}

func (p *printer) createIndex(s *createIndex, rel *Relation) {
	p.bare = true
	p.w("CREATE ")
	if s.unique {
		p.w("UNIQUE ")
	}
	p.w("INDEX ")
	p.ifNotExists(s.ifNotExists)
	p.name(s.name.name)
	p.w(" ON ")
	p.name(rel.Name)
	p.w(" (")
	writeList(p, s.columns, func(c indexColumn) {
		p.operand(c.x)
		if c.desc {
			p.w(" DESC")
		}
		nulls := ""
		if c.nulls {
			nulls = nullsComment
		}
		p.remark(nulls, "collate="+c.collation, "class="+c.class)
	})
	p.w(")")
	p.remark(s.remark())
	switch {
	case isEmptyMethod(s.method) && s.where != nil:
		p.w(" WHERE (")
		p.expr(s.where)
		p.w(") AND 0")
	case isEmptyMethod(s.method):
		p.w(" WHERE 0")
	case s.where != nil:
		p.w(" WHERE ")
		p.expr(s.where)
	}
}
