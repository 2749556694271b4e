package sqlplan

import (
	"slices"
	"strconv"

	"github.com/quorate/quorate/internal/errcode"
)

// A join with USING or an alias has columns of its own. They are an item of the scope that SQLite does not know: each column stands
// for an expression. The joined items stay in the scope, covered by it.

func (r *resolver) join(j *join, sc *scope) {
	inner := &scope{parent: sc.parent, beside: sc, core: sc.core, clause: "JOIN conditions"}
	j.left = r.fromItem(j.left, inner)
	beside := &scope{parent: sc.parent, beside: inner, core: sc.core}
	j.right = r.fromItem(j.right, beside)
	if r.err != nil {
		return
	}
	left, right := inner.items, beside.items
	r.checkLateral(j, left, sc)
	for _, item := range right {
		r.addItem(item, j.pos, inner)
	}
	if j.on != nil {
		j.on = r.boolean(r.expr(j.on, inner), "JOIN/ON")
	}
	if j.kind == "LEFT" || j.kind == "FULL" {
		setOptional(right)
	}
	if j.kind == "RIGHT" || j.kind == "FULL" {
		setOptional(left)
	}
	if j.natural || j.using != nil || j.alias != "" {
		r.cover(j, r.joinedColumns(j, visibleColumns(left), visibleColumns(right)), inner)
	}
	for _, item := range inner.items {
		r.addItem(item, j.pos, sc)
	}
}

func setOptional(items []*rangeItem) {
	for _, item := range items {
		item.optional = true
	}
}

// checkLateral refuses a right side that uses tables to its left where that has no meaning, or where SQLite cannot.
func (r *resolver) checkLateral(j *join, left []*rangeItem, sc *scope) {
	outer := j.kind == "RIGHT" || j.kind == "FULL"
	if outer {
		if item := r.lateralUse(j.right, left); item != nil {
			r.fail(j.pos, errcode.InvalidColumnReference, "invalid reference to FROM-clause entry for table \"%s\"", item.name).
				WithDetail("The combining JOIN type must be INNER or LEFT for a LATERAL reference.")
		}
	}
	if _, nested := j.right.(*join); nested || outer {
		r.refuseLateral(j.pos, j.right, slices.Concat(left, lateral(sc).items))
	}
}

func (r *resolver) refuseLateral(pos int, f fromItem, outside []*rangeItem) {
	if r.lateralUse(f, outside) != nil {
		r.unsupported(pos, "a LATERAL reference out of a nested, RIGHT or FULL join").WithHint("Write the join as a LATERAL subquery.")
	}
}

// lateralUse returns one of the items that a resolved item of FROM uses, or nil.
func (r *resolver) lateralUse(f fromItem, items []*rangeItem) (used *rangeItem) {
	eachFromItem([]fromItem{f}, func(f fromItem) {
		if _, isSet := f.(*setRef); isSet && r.err == nil {
			columns := r.references(func(p *printer) { p.fromItem(f) }).columns
			if i := slices.IndexFunc(items, func(item *rangeItem) bool { return columns[item] != nil }); i >= 0 {
				used = items[i]
			}
		}
	})
	return used
}

// visibleColumns returns the columns that * stands for, as those of a join.
func visibleColumns(items []*rangeItem) (columns []rangeColumn) {
	for _, item := range items {
		for i := range item.columns {
			if c := &item.columns[i]; !c.hidden && !item.covered {
				columns = append(columns, rangeColumn{name: c.name, typ: c.typ, stands: item.ref(c, 0)})
			}
		}
	}
	return columns
}

// joinedColumns returns the columns of a join, with those of USING first, and adds the conditions of these.
func (r *resolver) joinedColumns(j *join, left, right []rangeColumn) []rangeColumn {
	index := func(columns []rangeColumn, name string) int {
		return slices.IndexFunc(columns, func(c rangeColumn) bool { return sameName(c.name, name) })
	}
	take := func(columns *[]rangeColumn, name, side string) (ref columnRef) {
		i := index(*columns, name)
		if i < 0 {
			r.fail(j.pos, errcode.UndefinedColumn, "column \"%s\" specified in USING clause does not exist in %s table", name, side)
			return ref
		}
		ref = *(*columns)[i].stands.(*columnRef)
		if ref.pos, *columns = j.pos, slices.Delete(*columns, i, i+1); index(*columns, name) >= 0 {
			r.fail(j.pos, errcode.AmbiguousColumn, "common column name \"%s\" appears more than once in %s table", name, side)
		}
		return ref
	}
	for _, c := range left {
		if j.natural && index(right, c.name) >= 0 {
			j.using = append(j.using, c.name)
		}
	}
	var merged []rangeColumn
	var conditions []expr
	for _, name := range j.using {
		if index(merged, name) >= 0 {
			r.fail(j.pos, errcode.DuplicateColumn, "column name \"%s\" appears more than once in USING clause", name)
		}
		a, b := take(&left, name, "left"), take(&right, name, "right")
		if r.err != nil {
			return nil
		}
		sides := []expr{new(a), new(b)}
		r.unify(sides, "JOIN/USING")
		conditions = append(conditions, r.compare(&binary{node: node{pos: j.pos}, op: "=", l: &a, r: &b}))
		x := sides[0]
		switch j.kind {
		case "RIGHT":
			x = sides[1]
		case "FULL":
			x = r.unifyCall(&call{node: node{pos: j.pos}, name: "coalesce", keyword: true, args: sides})
		}
		merged = append(merged, rangeColumn{name: name, typ: x.base().typ, stands: x})
	}
	j.on = allOf(append(conditions, j.on)...)
	return slices.Concat(merged, left, right)
}

// cover adds the columns of a join to its scope. An alias also hides the names of the joined items.
func (r *resolver) cover(j *join, columns []rangeColumn, sc *scope) {
	if r.err != nil {
		return
	}
	if j.usingAlias != "" {
		r.addItem(&rangeItem{name: j.usingAlias, columns: slices.Clone(columns[:len(j.using)])}, j.pos, sc)
	}
	for _, item := range sc.items {
		if item.covered = true; j.alias != "" && item.name != "" {
			item.name, item.emit = "", r.ownName(item.emit)
		}
	}
	joined := &rangeItem{name: j.alias, columns: columns}
	r.renameColumns(joined, j.columns, j.pos)
	sc.items = append(sc.items, joined)
}

// ownName returns a name for SQLite's SQL that the statement has nowhere else.
func (r *resolver) ownName(name string) string {
	r.ranges++
	return name + " " + strconv.Itoa(r.ranges)
}
