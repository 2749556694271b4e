package sqlplan

import (
	"slices"
	"strings"

	"github.com/quorate/quorate/internal/value"
)

// zoneFunction stands for the time zone of the session that inserts. A DEFAULT may depend on it: CURRENT_DATE does,
// and so does now() for a timestamp without time zone. SQLite has no sessions, so the stored DEFAULT calls q_zone(),
// which returns UTC. When an INSERT leaves the column out, the planner adds it with the DEFAULT's expression and the
// session's time zone. An INSERT in a trigger has no session and uses UTC.
const zoneFunction = "q_zone"

// zonedParts splits a default at its calls of q_zone(), except in quotes.
func zonedParts(def string) []string { return splitAtCalls(def, zoneFunction+"()") }

func splitAtCalls(def, call string) []string {
	var parts []string
	quotes, start := 0, 0
	for i := 0; i < len(def); i++ {
		if def[i] == '\'' {
			quotes++
		}
		if quotes%2 == 0 && strings.HasPrefix(def[i:], call) {
			parts = append(parts, def[start:i])
			start = i + len(call)
		}
	}
	return append(parts, def[start:])
}

// fillDefaults adds the columns that are left out and whose default SQLite does not know: it may depend on the session's time
// zone or be that of a domain, and for the alias of the rowid SQLite ignores it and chooses a number.
func (r *resolver) fillDefaults(s *insertStatement, item *rangeItem, columns []int) []int {
	if r.err != nil {
		return columns
	}
	alias := item.relation.RowidAlias()
	for i := range item.relation.Columns {
		c := &item.relation.Columns[i]
		zoned := r.stored == "" && (len(zonedParts(c.Default)) > 1 || asksSession(r.schema.Types.defaultSQL(c)))
		numbered := i == alias && c.Default != "" && !c.Identity
		inherited := r.schema.Types.defaultSQL(c) != c.Default
		if !zoned && !numbered && !inherited || slices.Contains(columns, i) {
			continue
		}
		columns = append(columns[:len(columns):len(columns)], i)
		switch x := r.defaultOf(s.target.pos, item, i); {
		case s.source == nil:
			s.source = &query{pos: s.target.pos, values: &values{rows: [][]expr{{x}}}}
		case s.source.values != nil && s.source.order == nil && s.source.limit == nil && s.source.offset == nil:
			for k := range s.source.values.rows {
				s.source.values.rows[k] = append(s.source.values.rows[k], x)
			}
		default:
			if (numbered || inherited) && !s.source.isPlain() {
				s.source = rowByRow(s.source)
			} else if s.source.core == nil || s.source.core.on != nil {
				s.source = starOf(s.source)
			}
			s.source.core.items = append(s.source.core.items, selectItem{x: x})
		}
	}
	// For a table with BEFORE triggers SQLite calculates the key of a single row of VALUES twice, once for the triggers; that of a
	// SELECT once.
	if key := slices.Index(columns, alias); key >= 0 && s.source != nil && s.source.values != nil && len(s.source.values.rows) == 1 && r.mayDraw(s.source.values.rows[0][key]) {
		s.source = selectOf(s.source)
	}
	return columns
}

// mayDraw reports whether an expression may call nextval().
func (r *resolver) mayDraw(e expr) bool {
	switch x := e.(type) {
	case *constant, *param:
		return false
	case *rawSQL: // a default
		return strings.Contains(x.sql, "nextval(")
	case *emitCall:
		return x.name == "nextval" || slices.ContainsFunc(x.args, r.mayDraw)
	}
	return r.draws
}

// selectOf returns the one row of VALUES as a SELECT.
func selectOf(q *query) *query {
	core := &selectCore{pos: q.pos}
	for _, x := range q.values.rows[0] {
		core.items = append(core.items, selectItem{x: x})
	}
	next := *q
	next.values, next.core = nil, core
	return &next
}

// isPlain reports whether each row of a SELECT that SQLite reads becomes one of its result, in the same order.
func (q *query) isPlain() bool {
	return q.core != nil && !q.core.distinct && q.core.on == nil && q.order == nil && q.limit == nil && q.offset == nil
}

// rowByRow returns a query of all columns of q whose further expressions are calculated once for each row of q's result, in
// its order. LIMIT and WHERE prevent SQLite from combining the two queries (https://sqlite.org/optoverview.html#flattening).
func rowByRow(q *query) *query {
	if q.limit == nil {
		q.limit = integer(q.pos, -1)
	}
	outer := starOf(q)
	outer.core.where = &constant{node: node{q.pos, boolType()}, val: value.Bool(true)}
	return outer
}

// starOf returns a query of all columns of q, which is resolved.
func starOf(q *query) *query {
	outer, from := selectFrom(q)
	for i := range from.columns {
		outer.items = append(outer.items, selectItem{x: from.ref(&from.columns[i], q.pos)})
	}
	return &query{pos: q.pos, core: outer}
}

// selectFrom returns SELECT … FROM (q) without a select list, and q as the item of FROM. q is resolved.
func selectFrom(q *query) (*selectCore, *rangeItem) {
	item := &rangeItem{name: "subquery", emit: "subquery", columns: rangeColumns(q.cols)}
	return &selectCore{pos: q.pos, from: []fromItem{&subqueryRef{pos: q.pos, sub: q, alias: "subquery", item: item}}}, item
}
