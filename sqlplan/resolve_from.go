package sqlplan

import (
	"slices"

	"github.com/quorate/quorate/internal/errcode"
	"github.com/quorate/quorate/sqlplan/pgtype"
)

// from resolves the items of FROM and adds them to the scope.
func (r *resolver) from(list []fromItem, sc *scope) {
	for i, f := range list {
		before := sc.items
		list[i] = r.fromItem(f, sc)
		if j, ok := f.(*join); ok && i > 0 && outerRight(j) { // it is written in parentheses
			r.refuseLateral(j.pos, j, before)
		}
	}
}

func (r *resolver) fromItem(f fromItem, sc *scope) fromItem {
	if r.err != nil {
		return f
	}
	switch x := f.(type) {
	case *tableRef:
		return r.tableRef(x, sc)
	case *subqueryRef:
		if x.lateral {
			return r.lateralQuery(x, sc)
		}
		var cols []outColumn
		randoms := r.randoms
		cols, x.once = r.queryActs(x.sub, sc.parent)
		if r.randoms > randoms && r.stored == "" && x.sub.offset == nil {
			x.sub.offset = integer(x.pos, 0) // or SQLite would call the function for each use of a column
		}
		return r.addSubquery(x, cols, sc)
	case *functionRef:
		return r.functionRef(x, sc)
	case *join:
		r.join(x, sc)
	}
	return f
}

// queryActs is query, and reports whether the query calls functions that do something (resolver.acts).
func (r *resolver) queryActs(q *query, outer *scope) (cols []outColumn, acts bool) {
	before := r.acts
	r.acts = false
	cols = r.query(q, outer)
	acts = r.acts
	r.acts = before || acts
	return cols, acts
}

// addSubquery adds a query in FROM, with the given columns, to the scope.
func (r *resolver) addSubquery(x *subqueryRef, cols []outColumn, sc *scope) fromItem {
	x.item = r.subqueryItem(x)
	x.item.columns = rangeColumns(cols)
	r.renameColumns(x.item, x.columns, x.pos)
	r.addItem(x.item, x.pos, sc)
	return x
}

// subqueryItem returns the item of a query in FROM, without columns.
func (r *resolver) subqueryItem(x *subqueryRef) *rangeItem {
	item := &rangeItem{name: x.alias, emit: x.alias}
	if r.unambiguous(item); x.alias == "" {
		item.emit = r.ownName("subquery")
	}
	return item
}

// maxFromItems is more than SQLite accepts, even if each join is an item too.
const maxFromItems = 600

func (r *resolver) addItem(item *rangeItem, pos int, sc *scope) {
	if len(sc.items) == maxFromItems {
		r.fail(pos, errcode.StatementTooComplex, "too many tables in FROM")
	}
	for _, other := range sc.items {
		if item.name != "" && sameName(other.name, item.name) && (other.relation == nil || item.relation == nil || sameName(other.emit, item.emit)) {
			r.fail(pos, errcode.DuplicateAlias, "table name \"%s\" specified more than once", item.name)
			return
		}
	}
	sc.items = append(sc.items, item)
}

// rangeColumns returns the columns of a subquery in FROM.
func rangeColumns(cols []outColumn) []rangeColumn {
	out := make([]rangeColumn, len(cols))
	for i, c := range cols {
		out[i] = rangeColumn{name: c.name, emit: c.emit, typ: c.typ, notNull: c.notNull}
	}
	return out
}

func (r *resolver) renameColumns(item *rangeItem, names []string, pos int) {
	visible := 0
	for i := range item.columns {
		if item.columns[i].hidden {
			continue
		}
		if visible < len(names) {
			item.columns[i].name = names[visible]
		}
		visible++
	}
	if len(names) > visible {
		r.fail(pos, errcode.InvalidColumnReference, "table \"%s\" has %d columns available but %d columns specified", item.name, visible, len(names))
	}
}

// tableRef resolves a name in FROM: a WITH query or a relation.
func (r *resolver) tableRef(x *tableRef, sc *scope) fromItem {
	name := x.alias
	if name == "" {
		name = x.name
	}
	if x.schema == "" {
		if x.cte = r.ctes.find(x.name); x.cte != nil {
			if r.readable(x.cte, x.pos) {
				x.item = &rangeItem{name: name, emit: name, columns: slices.Clone(x.cte.cols)}
				r.renameColumns(x.item, x.columns, x.pos)
				r.addItem(x.item, x.pos, sc)
			}
			return x
		}
	}
	if x.schema == "pg_catalog" || x.schema == "information_schema" || x.schema == "" && r.schema.find(r.schema.path.find("", x.name, r.schema.taken)) == nil {
		if rows := r.transitionTable(x, name, sc); rows != nil {
			return rows
		}
		if item := r.catalogRef(x, sc); item != nil {
			r.tables = r.tables || r.catalog // else only the session's values are read
			return item
		}
	}
	if rel := r.shownSequence(x); rel != nil {
		return r.sequenceRef(x, rel, sc)
	}
	rel := r.relation(x)
	if rel == nil {
		return x
	}
	if rel.Kind == SequenceRelation {
		return r.sequenceRef(x, rel, sc)
	}
	r.reads = append(r.reads, rel)
	r.checkFilled(x.pos, rel)
	x.item = namedItem(rel, x)
	x.item.zoned = r.zonedView(x.pos, rel)
	r.renameColumns(x.item, x.columns, x.pos)
	r.addItem(x.item, x.pos, sc)
	return x
}

// relation finds a table or view by name.
func (r *resolver) relation(x *tableRef) *Relation {
	r.tables = true
	if rel := r.locate(x); rel != nil {
		if rel.Kind == Index {
			r.fail(x.pos, errcode.WrongObjectType, "cannot open relation \"%s\"", x.name).WithDetail("This operation is not supported for indexes.")
			return nil
		}
		return rel
	}
	if sameName(x.name, "sqlite_schema") || sameName(x.name, "sqlite_master") {
		return sqliteSchema
	}
	r.fail(x.pos, errcode.UndefinedTable, "relation \"%s\" does not exist", x.shown())
	return nil
}

// sqliteSchema is SQLite's schema table (https://sqlite.org/schematab.html). It can be read.
var sqliteSchema = &Relation{
	Name: "sqlite_schema", Kind: View,
	Columns: []Column{
		{Name: "type", Type: pgtype.Of(pgtype.Text)},
		{Name: "name", Type: pgtype.Of(pgtype.Text)},
		{Name: "tbl_name", Type: pgtype.Of(pgtype.Text)},
		{Name: "rootpage", Type: pgtype.Of(pgtype.Int8)},
		{Name: "sql", Type: pgtype.Of(pgtype.Text)},
	},
}

func (s *Schema) find(name string) *Relation { return s.Relations[FoldName(name)] }

// relationItem returns a relation as an item of FROM.
func relationItem(rel *Relation, name string) *rangeItem {
	item := &rangeItem{name: BareName(name), emit: name, relation: rel, tableOID: rel.OID, columns: make([]rangeColumn, len(rel.Columns))}
	for i, c := range rel.Columns {
		typ := c.Type
		if typ.OID == 0 {
			typ.Mod = -1
		}
		item.columns[i] = rangeColumn{
			name: BareName(c.Name), emit: c.Name, typ: typ, hidden: c.Hidden, inexact: c.Inexact,
			notNull: c.NotNull || rel.RowidAlias() == i, attribute: int16(i + 1),
		}
	}
	return item
}

// RowidAlias returns the index of the column that is an alias for the rowid, or -1
// (https://sqlite.org/lang_createtable.html#rowid).
func (rel *Relation) RowidAlias() int {
	if rel.NoRowidAlias {
		return -1
	}
	return rel.integerKey()
}

// integerKey returns the index of the column that is an integer and the whole primary key, or -1. All integer types
// are declared INTEGER, so this column is an alias for the rowid, except in tables with NoRowidAlias.
func (rel *Relation) integerKey() int {
	if rel.Kind != Table || rel.WithoutRowid {
		return -1
	}
	key := -1
	for i := range rel.Columns {
		switch c := &rel.Columns[i]; {
		case c.PrimaryKey > 1:
			return -1
		case c.PrimaryKey == 1 && storageClass(c.Type.OID) == "INTEGER":
			key = i
		}
	}
	return key
}

// functionRef resolves f(…) in FROM.
func (r *resolver) functionRef(x *functionRef, sc *scope) fromItem {
	alias := x.alias
	if alias == "" {
		alias = x.call.name
	}
	if item := r.sqliteFunction(x, alias, sc); item != nil {
		return item
	}
	beside := lateral(sc)
	if x.ordinality || x.more != nil || x.call.definition != nil || returnsRecord(x.call) {
		return r.setInFrom(x, alias, r.allParts(x, beside), sc)
	}
	parts, lists, ok := r.setParts(x.call, beside, true)
	if r.err != nil {
		return x
	}
	if items := slices.Concat(lists...); len(items) > 0 && !slices.ContainsFunc(items, mayBeRow) {
		return r.unnestLists(x, alias, lists, sc)
	}
	if ok {
		r.constructorParts(parts, x.call.args[:len(lists)], beside)
		return r.setInFrom(x, alias, r.fieldParts(x.call, parts), sc)
	}
	column := alias
	if len(x.columns) > 0 {
		column = x.columns[0]
	}
	if len(x.columns) > 1 {
		r.fail(x.pos, errcode.InvalidColumnReference, "table \"%s\" has 1 columns available but %d columns specified", alias, len(x.columns))
		return x
	}
	sub := &subqueryRef{pos: x.pos, alias: alias}
	if x.call.name == "generate_series" {
		sub.sub = r.generateSeries(x.call)
	} else {
		sub.sub = &query{pos: x.pos, core: &selectCore{pos: x.pos, items: []selectItem{{x: x.call, alias: column}}}}
	}
	if r.err != nil {
		return x
	}
	sub.columns = []string{column}
	return r.functionQuery(sub, sc)
}

// functionQuery resolves a query that stands for a function in FROM. If it has one column, that is also its whole row.
func (r *resolver) functionQuery(x *subqueryRef, sc *scope) fromItem {
	f := r.fromItem(x, sc)
	if x.item != nil && len(x.item.columns) == 1 {
		x.item.whole = &x.item.columns[0]
	}
	return f
}

// allParts returns the columns of all functions of ROWS FROM, or of the one that stands alone. A function that returns no set
// returns one row.
func (r *resolver) allParts(x *functionRef, sc *scope) (all []setPart) {
	for _, c := range append([]*call{x.call}, x.more...) {
		parts, lists, ok := r.setParts(c, sc, false)
		if r.err != nil {
			return nil
		}
		r.constructorParts(parts, c.args[:len(lists)], sc)
		if !ok {
			value := r.call(c, sc)
			if r.err != nil {
				return nil
			}
			array := r.newArray(c.pos, value.base().typ, []expr{value})
			parts = []setPart{{typ: value.base().typ, array: array, column: -1}}
		}
		parts = r.fieldParts(c, parts)
		for i := range parts {
			if parts[i].name == "" && x.more != nil {
				parts[i].name = c.name
			}
		}
		all = append(all, parts...)
	}
	return all
}

// unnestLists resolves unnest of constructors and literals in FROM to VALUES. Shorter arrays are filled up with NULLs.
func (r *resolver) unnestLists(x *functionRef, alias string, lists [][]expr, sc *scope) fromItem {
	rows := zip(x.pos, lists)
	names := append([]string(nil), x.columns...)
	for len(names) < len(lists) {
		name := "unnest"
		if len(lists) == 1 {
			name = alias
		}
		names = append(names, name)
	}
	q := &query{pos: x.pos, values: &values{rows: rows}}
	return r.functionQuery(&subqueryRef{pos: x.pos, sub: q, alias: alias, columns: names}, sc)
}
