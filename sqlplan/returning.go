package sqlplan

import (
	"cmp"
	"maps"
	"slices"
	"strconv"

	"github.com/quorate/quorate/internal/feature"
	"github.com/quorate/quorate/sqlplan/pgtype"
)

// SQLite computes RETURNING after it has changed a row, and from its new values alone. In PostgreSQL, RETURNING also has the
// tables of FROM and USING, and its subqueries see the state before the statement. So the statement computes such parts
// before its first change, and notes them for each row (pgfunc.Changes).

// notes are the parts of a RETURNING that are computed before the change.
type notes struct {
	parts []expr
	// constant: they are the same for all rows, as in an INSERT.
	constant bool
	computed []expr // the values of the parts, if an earlier step has computed them
}

// returning resolves RETURNING. others are the tables in FROM or USING. unchanged reports whether a column still has its value
// from before the statement; it is nil for an INSERT.
func (r *resolver) returning(list *[]selectItem, item *rangeItem, others []*rangeItem, unchanged func(attribute int16) bool) ([]outColumn, *notes) {
	if *list == nil || r.err != nil {
		return nil, nil
	}
	if item.relation.Kind == VirtualTable {
		r.unsupported((*list)[0].x.base().pos, "RETURNING of a full text index").WithHint("SELECT the rows in the same transaction.")
		return nil, nil
	}
	sc := &scope{parent: r.outer, items: append([]*rangeItem{item.named()}, others...), clause: "RETURNING"}
	cols := r.items(list, sc)
	if r.err != nil {
		return cols, nil
	}
	f := noteFinder{r: r, target: item, others: others, unchanged: unchanged}
	for _, selected := range *list {
		f.find(selected.x)
	}
	if len(f.parts) == 0 || r.err != nil {
		return cols, nil
	}
	pos := f.parts[0].base().pos
	if unchanged != nil && (item.relation.Kind != Table || item.relation.WithoutRowid || item.rowidName() == "") {
		r.unsupported(pos, "RETURNING what was there before, for a table without row ids,")
	}
	if len(f.parts) > maxNotes {
		r.unsupported(pos, "RETURNING so many columns of other tables")
	}
	if !r.allKnow(pos, "this in RETURNING") {
		return cols, nil
	}
	return cols, &notes{parts: f.parts, constant: unchanged == nil}
}

// maxNotes leaves room for the other arguments of q_note.
const maxNotes = 120

// noteFinder finds the parts of a RETURNING that have to be noted.
type noteFinder struct {
	r         *resolver
	target    *rangeItem
	others    []*rangeItem
	unchanged func(attribute int16) bool
	parts     []expr
}

func (f *noteFinder) find(e expr) {
	switch x := e.(type) {
	case nil:
		return
	case *columnRef:
		if slices.Contains(f.others, x.from) {
			f.parts = append(f.parts, e)
		}
		return
	case *subquery, *exists, *arrayQuery, *in, *quantified:
		if f.before(e) {
			f.parts = append(f.parts, e)
			return
		}
	}
	for _, child := range children(e) {
		f.find(child)
	}
}

// before reports whether an expression with a subquery must be computed before the change.
func (f *noteFinder) before(e expr) bool {
	refs := f.r.references(func(p *printer) { p.expr(e) })
	// The new values cannot be had before the change. Without them, a WITH query that may read the target is safe there.
	reads := f.unchanged != nil && missing(refs.ctes) != nil && refs.columns[f.target] == nil && f.target.hasRowids() &&
		f.r.schema.Level >= feature.ClockReset && slices.Contains(f.r.reads, f.target.relation)
	for item, inFrom := range refs.items {
		reads = reads || slices.Contains(f.others, item) || inFrom && item.relation != nil && (item.relation == f.target.relation || item.relation.Kind == View)
	}
	if !reads {
		return false
	}
	for _, c := range refs.columns[f.target] {
		if f.unchanged == nil || !f.unchanged(c.attribute) {
			f.r.unsupported(e.base().pos, "a subquery in RETURNING that reads the changed table, and uses the new value of \"%s\",", c.name)
			return false
		}
	}
	return true
}

// note returns x as a call that also notes the parts for a row.
func (n *notes) note(x, row expr) expr {
	return &emitCall{node: *x.base(), name: "q_note", args: append([]expr{x, row}, n.values()...)}
}

// values returns what is noted. Like from and inSets, it accepts nil.
func (n *notes) values() []expr {
	switch {
	case n == nil:
		return nil
	case n.computed != nil:
		return n.computed
	}
	return n.parts
}

// from returns the notes with values that an earlier step has computed.
func (n *notes) from(computed []expr) *notes {
	if n == nil {
		return nil
	}
	return &notes{parts: n.parts, computed: computed}
}

// inSets returns the assignments of an UPDATE, of which the first also notes the parts.
func (n *notes) inSets(sets []assignment, target *rangeItem) []assignment {
	if n != nil {
		sets = assignmentsOf(assignedValues(sets))
		sets[0].x = n.note(sets[0].x, target.rowid())
	}
	return sets
}

// rowid returns the rowid of a table's row.
func (item *rangeItem) rowid() expr {
	return item.ref(&rangeColumn{emit: item.rowidName(), typ: pgtype.Of(pgtype.Int8), notNull: true}, 0)
}

// noted writes a part that was noted, and reports whether e is one.
func (p *printer) noted(e expr) bool {
	if p.notes == nil {
		return false
	}
	i := slices.Index(p.notes.parts, e)
	if i < 0 {
		return false
	}
	p.w("q_noted(", strconv.Itoa(i))
	if p.notes.constant {
		p.w(", 0")
	}
	p.w(")")
	return true
}

func (p *printer) returning(items []selectItem, target *rangeItem, notes *notes) {
	if len(items) == 0 {
		return
	}
	// SQLite accepts the table's name here but not its alias.
	alias := target.emit
	target.emit, p.notes = target.relation.Name, notes
	p.w(" RETURNING ")
	writeList(p, items, func(item selectItem) { p.expr(item.x) })
	target.emit, p.notes = alias, nil
}

// xmax is the column that PostgreSQL has for the transaction which has deleted a row. Programs ask for it after an upsert: it is
// 0 if the row was inserted.
func xmaxColumn(upsert bool) *rangeColumn {
	c := &rangeColumn{name: "xmax", typ: pgtype.Of(pgtype.XID), notNull: true, hidden: true, sql: "0"}
	if upsert {
		c.sql = "q_replaced()"
	}
	return c
}

// watchUpsert makes an INSERT … ON CONFLICT DO UPDATE fail if it meets a row twice (21000), and know which rows it has replaced.
func (r *resolver) watchUpsert(s *insertStatement, item *rangeItem) {
	c := s.conflict
	// In a trigger, the changes would be those of the statement that fires it.
	if r.err != nil || r.schema.Level < feature.ClockReset || c == nil || c.doing != "UPDATE" || item.relation.Kind != Table || r.outer != nil {
		return
	}
	several := s.source != nil && (s.source.values == nil || len(s.source.values.rows) > 1)
	if several {
		r.copyForUpsert(s, item.relation)
	}
	if several && !item.relation.WithoutRowid && item.rowidName() != "" {
		once := expr(&emitCall{node: node{c.pos, boolType()}, name: "q_once", args: []expr{item.rowid()}})
		if c.filter != nil { // AND would not say which is first
			once = &caseExpr{node: *once.base(), whens: []when{{once, c.filter}}}
		}
		c.filter = once
	} else if !item.xmaxUsed {
		return
	}
	r.first(s, func(x expr) expr { return &emitCall{node: *x.base(), name: "q_watch", args: []expr{x}} })
}

// copyForUpsert makes the subqueries of DO UPDATE read a copy of the target from before the statement, and of views on it.
func (r *resolver) copyForUpsert(s *insertStatement, target *Relation) {
	refs := r.references(func(p *printer) { p.conflict(s.conflict) })
	readers := map[string][]*rangeItem{}
	for item, inFrom := range refs.items {
		if rel := item.relation; inFrom && rel != nil && (rel == target || slices.Contains(r.schema.sources(rel), target)) {
			readers[rel.Name] = append(readers[rel.Name], item)
		}
	}
	for _, name := range slices.Sorted(maps.Keys(readers)) {
		source := relationItem(readers[name][0].relation, name)
		source.zoned = readers[name][0].zoned
		c := &cte{emit: r.ownName("before"), materialized: "MATERIALIZED", query: selection(nil, []fromItem{&tableRef{item: source}}, nil)}
		used := map[string]bool{}
		for _, item := range readers[name] {
			item.zoned = &rawSQL{sql: quoteName(c.emit)} // the printer writes it in place of the relation
			for _, column := range refs.columns[item] {
				used[column.emit] = true
			}
		}
		for _, column := range slices.Sorted(maps.Keys(used)) {
			c.cols = append(c.cols, rangeColumn{emit: column})
			c.query.addColumn(source.ref(&rangeColumn{emit: column}, 0))
		}
		s.with = cmp.Or(s.with, &with{})
		s.with.ctes, c.with = append(s.with.ctes, c), s.with
		s.first = append(s.first, &rawSQL{sql: "(SELECT count(*) >= 0 FROM " + quoteName(c.emit) + ")"}) // makes the copy
	}
}

// first makes an INSERT call a function before it inserts the first row.
func (r *resolver) first(s *insertStatement, call func(x expr) expr) {
	switch {
	case s.source == nil:
		r.unsupported(s.target.pos, "this RETURNING after DEFAULT VALUES")
	case s.source.values != nil && !r.stepped: // an earlier step may compute the rows
		x := &s.source.values.rows[0][0]
		*x = call(*x)
	default:
		s.first = append(s.first, call(integer(s.source.pos, 1)))
	}
}
