package sqlplan

import (
	"slices"

	"github.com/quorate/quorate/internal/errcode"
	"github.com/quorate/quorate/sqlplan/pgtype"
)

// from resolves the items of FROM and adds them to the scope.
func (r *resolver) from(list []fromItem, sc *scope) {
	for i, f := range list {
		list[i] = r.fromItem(f, sc)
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
		cols, x.once = r.queryActs(x.sub, sc.parent)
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
	x.item = &rangeItem{name: x.alias, emit: x.alias, columns: rangeColumns(cols)}
	r.unambiguous(x.item)
	r.renameColumns(x.item, x.columns, x.pos)
	r.addItem(x.item, x.pos, sc)
	return x
}

func (r *resolver) addItem(item *rangeItem, pos int, sc *scope) {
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
		for s := r.ctes; s != nil; s = s.parent {
			if sameName(s.cte.name, x.name) {
				x.cte = s.cte
				if s.cte.cols == nil {
					r.fail(x.pos, errcode.UndefinedTable, "relation \"%s\" does not exist", x.name).
						WithDetail("There is a WITH item named \"%s\", but it cannot be referenced from this part of the query.", x.name)
					return x
				}
				x.item = &rangeItem{name: name, emit: name, columns: append([]rangeColumn(nil), s.cte.cols...)}
				r.renameColumns(x.item, x.columns, x.pos)
				r.addItem(x.item, x.pos, sc)
				return x
			}
		}
	}
	if x.schema == "pg_catalog" || x.schema == "information_schema" || x.schema == "" && r.schema.find(r.schema.path.find("", x.name, r.schema.taken)) == nil {
		if item := r.catalogRef(x, sc); item != nil {
			r.tables = r.tables || r.catalog // else only the session's values are read
			return item
		}
	}
	rel := r.relation(x)
	if rel == nil {
		return x
	}
	if rel.Kind == SequenceRelation {
		return r.sequenceRef(x, rel, sc)
	}
	r.reads = append(r.reads, rel)
	x.item = namedItem(rel, x)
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

func (r *resolver) join(j *join, sc *scope) {
	inner := &scope{parent: sc.parent, beside: sc, core: sc.core, clause: "JOIN conditions"}
	j.left = r.fromItem(j.left, inner)
	split := len(inner.items)
	mergedLeft := len(inner.merged)
	right := &scope{parent: sc.parent, beside: inner, core: sc.core}
	j.right = r.fromItem(j.right, right)
	if r.err != nil {
		return
	}
	for _, item := range right.items {
		r.addItem(item, j.pos, inner)
	}
	inner.merged = append(inner.merged, right.merged...)
	if j.natural {
		j.using = commonNames(inner, split)
	}
	if j.on != nil {
		j.on = r.boolean(r.expr(j.on, inner), "JOIN/ON")
	}
	for _, name := range j.using {
		r.using(j, name, inner, split, mergedLeft)
	}
	if j.kind == "LEFT" || j.kind == "FULL" {
		setOptional(inner.items[split:])
	}
	if j.kind == "RIGHT" || j.kind == "FULL" {
		setOptional(inner.items[:split])
	}
	for _, item := range inner.items {
		r.addItem(item, j.pos, sc)
	}
	sc.merged = append(sc.merged, inner.merged...)
}

func setOptional(items []*rangeItem) {
	for _, item := range items {
		item.optional = true
	}
}

// commonNames returns the names of the columns that NATURAL JOIN compares.
func commonNames(sc *scope, split int) []string {
	var names []string
	for _, item := range sc.items[:split] {
		for i, c := range item.columns {
			if c.hidden {
				continue
			}
			for _, other := range sc.items[split:] {
				if o := other.find(c.name); o != nil && !o.hidden && !sc.isMergedRight(&item.columns[i]) {
					names = append(names, c.name)
				}
			}
		}
	}
	return names
}

// using adds the join condition and the merged column for one column of USING.
func (r *resolver) using(j *join, name string, sc *scope, split, mergedLeft int) {
	find := func(items []*rangeItem, side string) (*rangeItem, *rangeColumn) {
		var from *rangeItem
		var col *rangeColumn
		for _, item := range items {
			if c := item.find(name); c != nil && !c.hidden && !sc.isMergedRight(c) {
				if col != nil {
					r.fail(j.pos, errcode.AmbiguousColumn, "common column name \"%s\" appears more than once in %s table", name, side)
				}
				from, col = item, c
			}
		}
		if col == nil {
			r.fail(j.pos, errcode.UndefinedColumn, "column \"%s\" specified in USING clause does not exist in %s table", name, side)
		}
		return from, col
	}
	li, lc := find(sc.items[:split], "left")
	ri, rc := find(sc.items[split:], "right")
	if r.err != nil {
		return
	}
	for i := range sc.merged[:mergedLeft] {
		if sameName(sc.merged[i].name, name) && j.kind != "INNER" && j.kind != "LEFT" {
			r.unsupported(j.pos, "a %s JOIN with USING over a column that is merged already", j.kind)
			return
		}
	}
	equal := r.compare(&binary{node: node{pos: j.pos}, op: "=", l: li.ref(lc, j.pos), r: ri.ref(rc, j.pos)})
	if j.on == nil {
		j.on = equal
	} else {
		j.on = &logical{node: node{j.pos, pgtype.Of(pgtype.Bool)}, op: "AND", args: []expr{j.on, equal}}
	}
	m := mergedColumn{name: lc.name, left: lc, right: rc}
	switch j.kind {
	case "RIGHT":
		m.make = func(pos int) expr { return ri.ref(rc, pos) }
	case "FULL":
		m.make = func(pos int) expr {
			c := &call{node: node{pos: pos}, name: "coalesce", keyword: true, args: []expr{li.ref(lc, pos), ri.ref(rc, pos)}}
			return r.unifyCall(c)
		}
	default:
		m.make = func(pos int) expr { return li.ref(lc, pos) }
	}
	// a JOIN b USING (x) JOIN c USING (x) has only one merged x.
	for i := range sc.merged {
		if sameName(sc.merged[i].name, name) {
			sc.merged = append(sc.merged, mergedColumn{name: "", left: rc, right: rc})
			return
		}
	}
	sc.merged = append(sc.merged, m)
}

// isMergedRight reports whether c is the right column of a merged one.
func (sc *scope) isMergedRight(c *rangeColumn) bool {
	for _, m := range sc.merged {
		if m.right == c {
			return true
		}
	}
	return false
}

// functionRef resolves f(…) in FROM.
func (r *resolver) functionRef(x *functionRef, sc *scope) fromItem {
	alias := x.alias
	if alias == "" {
		alias = x.call.name
	}
	beside := lateral(sc)
	if x.ordinality || x.more != nil || x.call.definition != nil {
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
	return r.fromItem(sub, sc)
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
	return r.fromItem(&subqueryRef{pos: x.pos, sub: q, alias: alias, columns: names}, sc)
}
