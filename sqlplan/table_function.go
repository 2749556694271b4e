package sqlplan

import (
	"strings"

	"github.com/quorate/quorate/sqlplan/pgtype"
)

// sqliteFunction resolves the table-valued functions of SQLite: the search of a full text index, json_tree(), and json_each() where
// PostgreSQL's function of that name cannot be meant. It returns nil for other functions.
func (r *resolver) sqliteFunction(x *functionRef, alias string, sc *scope) fromItem {
	c, beside := x.call, lateral(sc)
	if x.ordinality || x.more != nil || len(c.args) == 0 || len(c.args) > 2 {
		return nil
	}
	table := &tableRef{pos: x.pos, schema: c.schema, name: c.name, alias: alias, columns: x.columns}
	if index := r.fullTextIndex(table); index != nil {
		for _, a := range c.args {
			table.search = append(table.search, r.coerce(r.expr(a, beside), pgtype.Of(pgtype.Text), implicit))
		}
		return r.tableRef(table, sc)
	}
	if c.name != "json_each" && c.name != "json_tree" {
		return nil
	}
	c.args[0] = r.expr(c.args[0], beside)
	literal, _ := c.args[0].(*constant)
	oid := c.args[0].base().typ.OID
	list := literal != nil && oid == pgtype.Unknown && strings.HasPrefix(strings.TrimSpace(literal.val.Text()), "[")
	if c.name == "json_each" && len(c.args) == 1 && !list && oid != 0 && oid != pgtype.Text && oid != pgtype.Varchar && oid != pgtype.JSONB {
		return nil
	}
	set := &setRef{function: c.name, item: &rangeItem{name: alias, emit: alias}}
	for i, a := range c.args {
		if i > 0 {
			a = r.expr(a, beside)
		}
		set.arrays = append(set.arrays, r.coerce(a, pgtype.Of(pgtype.Text), assigned))
	}
	types := map[string]uint32{"type": pgtype.Text, "id": pgtype.Int8, "parent": pgtype.Int8, "fullkey": pgtype.Text, "path": pgtype.Text}
	for _, name := range strings.Fields("key value type atom id parent fullkey path") {
		set.item.columns = append(set.item.columns, rangeColumn{name: name, emit: name, typ: pgtype.Of(types[name])})
	}
	r.renameColumns(set.item, x.columns, x.pos)
	r.addItem(set.item, x.pos, sc)
	return set
}

// fullTextIndex returns the full text index with a name, or nil.
func (r *resolver) fullTextIndex(t *tableRef) *Relation {
	for _, name := range r.schema.path.candidates(t.schema, t.name) {
		if rel := r.schema.find(name); rel != nil && rel.Kind == VirtualTable && r.ctes.find(t.name) == nil {
			return rel
		}
	}
	return nil
}
