package sqlplan

import "strings"

// A statement on a view whose INSTEAD OF triggers call functions changes nothing itself. It is a query that passes its rows to
// the triggers as to BEFORE triggers, and returns what they return.

// callsInstead reports whether a relation is a view with such triggers for an event.
func (r *resolver) callsInstead(rel *Relation, event string) bool {
	return rel != nil && rel.Kind == View && len(r.beforeTriggers(rel, strings.ToUpper(event), nil)) > 0
}

// planInstead plans such a statement. It returns nil for others.
func (r *resolver) planInstead(s statement) *Plan {
	var target *tableRef
	var common **with
	var returning *[]selectItem
	var event string
	switch x := s.(type) {
	case *insertStatement:
		target, common, returning, event = x.target, &x.with, &x.returning, "INSERT"
	case *updateStatement:
		target, common, returning, event = x.target, &x.with, &x.returning, "UPDATE"
	case *deleteStatement:
		target, common, returning, event = x.target, &x.with, &x.returning, "DELETE"
	}
	if r.schema.Routines == nil || !r.callsInstead(r.locate(target), event) {
		return nil
	}
	q := &query{with: *common, core: &selectCore{items: *returning}}
	*common, *returning, r.instead = nil, nil, target
	defer r.with(q.with, nil)()
	r.change(s)
	rows := r.insteadRows(s)
	if r.err != nil {
		return &Plan{}
	}
	returned := namedItem(target.item.relation, target)
	rows.cols = nil
	for _, c := range returned.columns {
		rows.cols = append(rows.cols, outColumn{emit: c.emit})
	}
	q.core.from = []fromItem{&subqueryRef{sub: rows, item: returned}}
	var columns []ResultColumn
	if q.core.items == nil {
		q.addColumn(integer(0, 1))
	} else {
		q.cols = r.items(&q.core.items, &scope{items: []*rangeItem{returned}, clause: "RETURNING"})
		columns = r.resultColumns(q.cols)
	}
	plan := r.finish(Write, event, func(p *printer) { p.query(q, false) })
	plan.Columns, r.interpreted().Instead = columns, true
	return plan
}

// insteadRows returns the query of the rows that the triggers of a resolved statement return.
func (r *resolver) insteadRows(s statement) *query {
	if r.err != nil {
		return nil
	}
	switch x := s.(type) {
	case *updateStatement:
		return r.existingRows(x.target, x.from, x.where, r.newValues(x.sets, x.target.item))
	case *deleteStatement:
		return r.existingRows(x.target, x.using, x.where, nil)
	}
	x := s.(*insertStatement)
	if x.conflict != nil {
		r.unsupported(x.conflict.pos, "ON CONFLICT for a view with an INSTEAD OF trigger")
	}
	return x.source
}

// existingRows is insteadRows for UPDATE, with the new values, and for DELETE.
func (r *resolver) existingRows(target *tableRef, others []fromItem, where expr, new []expr) *query {
	n := len(target.item.columns)
	found := selection(append(target.item.columnValues(), new...), append([]fromItem{target}, others...), where)
	fire, values := subqueryOf(found, len(found.cols), true)
	rows, _ := r.returnedRows(target.item, fire, values[:n], values[n:])
	return rows
}
