package sqlplan

import (
	"slices"

	"github.com/quorate/quorate/internal/errcode"
	"github.com/quorate/quorate/sqlplan/pgtype"
)

// sameName reports whether two identifiers are equal in SQLite, which ignores the case of ASCII letters.
func sameName(a, b string) bool { return a == b || len(a) == len(b) && FoldName(a) == FoldName(b) }

// column resolves c or t.c from the innermost scope outwards.
func (r *resolver) column(x *columnRef, sc *scope) expr {
	if r.err != nil {
		return x
	}
	if r.inRoutine() {
		if v := r.columnVariable(x, sc); v != nil {
			return v
		}
	}
	allowed := r.indexAllowed
	r.indexAllowed = false
	for s := sc; s != nil; s = s.parent {
		found, e := r.columnIn(x, s)
		if r.err != nil {
			return x
		}
		if found {
			s.used = true
			r.checkIndexColumn(e, allowed)
			if x.typ.OID == pgtype.TID && x.col.hidden && r.knowsType(x.pos, x.typ) && r.stored != "" {
				r.unsupported(x.pos, "ctid in %s", r.stored).WithHint("Use the primary key.")
			}
			// checkGrouping checks the columns that subqueries use. WHERE, ON and GROUP BY are excepted, because they
			// see the rows before they are grouped. Their scopes have a clause.
			if s != sc && s.core != nil && s.clause == "" && s.core.inside == 0 && (sc.core == nil || sc.core != s.core) {
				if ref, ok := e.(*columnRef); ok {
					s.core.outer = append(s.core.outer, ref)
				}
			}
			return e
		}
	}
	if x.table == "" {
		if e := r.wholeRow(x.pos, x.column, sc); e != nil {
			return e
		}
	} else if e := r.rowFunction(x, sc); e != nil {
		return e
	}
	r.noColumn(x, sc)
	return x
}

// exprOrIndex resolves an expression. If allowed is set, it can be the name of a full text index.
func (r *resolver) exprOrIndex(allowed bool, e expr, sc *scope) expr {
	_, isColumn := e.(*columnRef)
	r.indexAllowed = allowed && isColumn
	defer func() { r.indexAllowed = false }()
	return r.expr(e, sc)
}

// checkIndexColumn refuses the column of a full text index that has the index's own name, because its value is an
// internal number. The name is allowed where it stands for the index: before MATCH, and as the first argument of bm25
// and similar functions.
func (r *resolver) checkIndexColumn(e expr, allowed bool) {
	ref, ok := e.(*columnRef)
	if !ok || allowed || !ref.col.hidden || ref.from.relation == nil {
		return
	}
	if rel := ref.from.relation; rel.Kind == VirtualTable && sameName(ref.col.emit, rel.Name) {
		r.unsupported(ref.pos, "the full text index \"%s\" as a value", rel.Name).
			WithHint("Search it with %s MATCH 'words', and select its columns by name.", rel.Name)
	}
}

// columnIn looks for a column in one scope.
func (r *resolver) columnIn(x *columnRef, s *scope) (found bool, e expr) {
	var hits int
	for _, item := range s.items {
		if x.table != "" && !r.isCalled(item, x.schema, x.table) {
			continue
		}
		if c := item.find(x.column); c != nil && (x.table != "" || c.hidden && hits == 0 || !c.hidden && !item.covered) {
			x.from, x.col = item, c
			hits++
			if item.isDuplicate(c) {
				hits++
			}
		}
	}
	switch hits {
	case 0:
		return false, nil
	case 1:
		if x.typ = x.col.typ; x.col.stands != nil {
			*x = *x.from.ref(x.col, x.pos)
		}
		return true, x
	}
	r.fail(x.pos, errcode.AmbiguousColumn, "column reference \"%s\" is ambiguous", x.column)
	return true, x
}

func (item *rangeItem) find(name string) *rangeColumn {
	for i := range item.columns {
		if sameName(item.columns[i].name, name) {
			return &item.columns[i]
		}
	}
	if r := item.relation; r != nil && r.Kind == Table && !r.WithoutRowid && (sameName(name, "rowid") || sameName(name, "_rowid_")) {
		return &rangeColumn{name: name, emit: name, typ: pgtype.Of(pgtype.Int8), notNull: true, hidden: true}
	}
	if name == "ctid" && item.hasRowids() {
		return &rangeColumn{name: name, typ: pgtype.Of(pgtype.TID), notNull: true, hidden: true, stands: &storageCast{x: item.rowid(), class: "TEXT"}}
	}
	if item.tableOID != 0 && name == "tableoid" {
		return &rangeColumn{name: name, typ: pgtype.Of(pgtype.OID), notNull: true, hidden: true, tableOID: item.tableOID}
	}
	if item.xmax != nil && name == "xmax" {
		item.xmaxUsed = true
		return item.xmax
	}
	return nil
}

// isDuplicate reports whether another column of item has the same name, as in (SELECT 1 AS x, 2 AS x).
func (item *rangeItem) isDuplicate(c *rangeColumn) bool {
	if item.relation != nil {
		return false
	}
	for i := range item.columns {
		if other := &item.columns[i]; other != c && sameName(other.name, c.name) {
			return true
		}
	}
	return false
}

func (r *resolver) noColumn(x *columnRef, sc *scope) {
	if slices.Contains([]string{"xmin", "xmax", "cmin", "cmax"}, x.column) && sc != nil && slices.ContainsFunc(sc.items, (*rangeItem).hasRowids) {
		r.unsupported(x.pos, "the system column %s", x.column).WithHint("Only the RETURNING of an INSERT has xmax. Keep the version of a row in a column.")
	}
	if x.table == "" {
		r.fail(x.pos, errcode.UndefinedColumn, "column \"%s\" does not exist", x.column)
		return
	}
	for s := sc; s != nil; s = s.parent {
		for _, item := range s.items {
			if r.isCalled(item, x.schema, x.table) {
				r.fail(x.pos, errcode.UndefinedColumn, "column %s.%s does not exist", x.table, x.column)
				return
			}
		}
	}
	r.fail(x.pos, errcode.UndefinedTable, "missing FROM-clause entry for table \"%s\"", x.table)
}

// ref returns a resolved reference to a column.
func (item *rangeItem) ref(c *rangeColumn, pos int) *columnRef {
	if other, ok := c.stands.(*columnRef); ok {
		return &columnRef{node: node{pos, c.typ}, table: other.table, column: c.name, from: other.from, col: other.col}
	}
	return &columnRef{node: node{pos, c.typ}, table: item.name, column: c.name, from: item, col: c}
}

// expandStar returns the columns that * or t.* stands for.
func (r *resolver) expandStar(x *star, sc *scope) []selectItem {
	if x.of != nil {
		return r.expandRow(r.expr(x.of, sc))
	}
	if sc == nil {
		sc = &scope{}
	}
	var items []selectItem
	if x.table == "" {
		if len(sc.items) == 0 {
			r.fail(x.pos, errcode.SyntaxError, "SELECT * with no tables specified is not valid")
		}
	}
	found := false
	for _, item := range sc.items {
		if x.table != "" && !r.isCalled(item, x.schema, x.table) {
			continue
		}
		found = true
		for i := range item.columns {
			c := &item.columns[i]
			if c.hidden || x.table == "" && item.covered {
				continue
			}
			items = append(items, selectItem{x: item.ref(c, x.pos), alias: c.name})
		}
	}
	if !found && x.table != "" && sc.parent != nil {
		return r.expandStar(x, sc.parent)
	}
	sc.used = sc.used || found
	if !found && x.table != "" {
		if fields := r.variableFields(x); fields != nil {
			return fields
		}
		r.fail(x.pos, errcode.UndefinedTable, "missing FROM-clause entry for table \"%s\"", x.table)
	}
	return items
}

// notNull reports whether an expression is known never to be NULL.
func notNull(e expr) bool {
	switch x := e.(type) {
	case *constant:
		return !x.val.IsNull()
	case *columnRef:
		return x.col != nil && x.col.notNull && !x.from.optional
	case *inlinedArgument:
		return notNull(x.x)
	case *isTest, *exists:
		return true
	case *call:
		return x.name == "count" || x.name == "row_number" || x.name == "rank" || x.name == "dense_rank"
	}
	return false
}
