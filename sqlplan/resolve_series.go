package sqlplan

import (
	"fmt"

	"github.com/quorate/quorate/internal/errcode"
	"github.com/quorate/quorate/internal/value"
	"github.com/quorate/quorate/sqlplan/pgtype"
)

// seriesType returns the type of generate_series for its arguments, 0 if there is none.
func seriesType(args []expr) pgtype.Type {
	types := typesOf(args)
	if len(args) == 3 && (timeRank(types[0].OID) > 0 || timeRank(types[1].OID) > 0) {
		t, ok := commonType(types[:2])
		if t.Mod = -1; !ok || types[2].OID != pgtype.Interval && types[2].OID != pgtype.Unknown {
			return pgtype.Type{}
		}
		if t.OID == pgtype.Date {
			t.OID = pgtype.Timestamptz
		}
		return t
	}
	t, ok := commonType(types)
	switch {
	case !ok || len(args) != 2 && len(args) != 3:
		return pgtype.Type{}
	case t.OID == pgtype.Int2 || t.OID == pgtype.Text && unknownTypes(types):
		return pgtype.Of(pgtype.Int4)
	case isInteger(t.OID):
		return pgtype.Of(t.OID)
	case t.OID == pgtype.Numeric:
		return seriesScale(args)
	}
	return pgtype.Type{}
}

func unknownTypes(types []pgtype.Type) bool {
	for _, t := range types {
		if t.OID != pgtype.Unknown {
			return false
		}
	}
	return true
}

// seriesScale returns numeric with the scale of the results, if it is known.
func seriesScale(args []expr) pgtype.Type {
	scale := 0
	for _, a := range args {
		s, known := scaleOf(a)
		if !known {
			return pgtype.Of(pgtype.Numeric)
		}
		scale = max(scale, s)
	}
	return numericOf(scale)
}

// seriesParts resolves generate_series as an array. With stream, ok is false if generateSeries can return the same, which needs no
// memory for the numbers.
func (r *resolver) seriesParts(c *call, sc *scope, stream bool) (parts []setPart, ok bool) {
	for i, a := range c.args {
		c.args[i] = r.expr(a, sc)
	}
	if r.err != nil {
		return nil, true
	}
	typ := seriesType(c.args)
	if r.hasDecimals() {
		typ.Mod = -1
	}
	if typ.OID == 0 {
		r.fail(c.pos, errcode.UndefinedFunction, "function generate_series(%s) does not exist", typeList(c.args)).
			WithHint("No function matches the given name and argument types. You might need to add explicit type casts.")
		return nil, true
	}
	if stream && isInteger(typ.OID) && !sc.used {
		step, constant := c.args[len(c.args)-1].(*constant)
		if len(c.args) == 2 || constant && step.val.Kind() == value.Integer && step.val.Int() != 0 {
			return nil, false
		}
	}
	r.needsArrays(c.pos)
	args := make([]expr, 0, 5)
	for i, a := range c.args {
		to := pgtype.Of(typ.OID)
		if i == 2 && timeRank(typ.OID) > 0 {
			to.OID = pgtype.Interval
		}
		args = append(args, r.coerce(a, to, implicit))
	}
	if len(args) == 2 {
		args = append(args, integer(c.pos, 1))
	}
	name := "q_series"
	switch {
	case typ.OID == pgtype.Numeric:
		name = "q_numeric_series"
	case typ.OID == pgtype.Timestamptz:
		name, args = "q_time_series", append(args, r.session(c.pos, TimeZone))
	case timeRank(typ.OID) > 0:
		name, args = "q_time_series", append(args, text(c.pos, "UTC"))
	}
	array := &emitCall{node: node{c.pos, pgtype.Of(pgtype.ArrayOf(typ.OID))}, name: name, args: args}
	return []setPart{{typ: typ, array: array, column: -1}}, true
}

// generateSeries returns generate_series(start, stop [, step]) of integers as a query:
//
//	WITH RECURSIVE s(n) AS (SELECT start WHERE start <= stop
//	  UNION ALL SELECT n + step FROM s WHERE n + step <= stop) SELECT n FROM s
func (r *resolver) generateSeries(c *call) *query {
	typ := seriesType(c.args)
	for i := range c.args {
		c.args[i] = r.coerce(c.args[i], pgtype.Of(pgtype.Int8), implicit)
	}
	step := expr(integer(c.pos, 1))
	op := "<="
	if len(c.args) == 3 {
		if step = c.args[2]; step.(*constant).val.Int() < 0 {
			op = ">="
		}
	}
	name := fmt.Sprintf("series %d", c.pos)
	n := &columnRef{node: node{pos: c.pos}, column: "n"}
	from := func() []fromItem { return []fromItem{&tableRef{pos: c.pos, name: name}} }
	next := func() expr {
		return &binary{node: node{pos: c.pos}, op: "+", l: &columnRef{node: node{pos: c.pos}, column: "n"}, r: step}
	}
	compare := func(l expr) expr { return &binary{node: node{pos: c.pos}, op: op, l: l, r: c.args[1]} }
	first := &query{pos: c.pos, core: &selectCore{pos: c.pos, items: []selectItem{{x: c.args[0]}}, where: compare(c.args[0])}}
	more := &query{pos: c.pos, core: &selectCore{pos: c.pos, items: []selectItem{{x: next()}}, from: from(), where: compare(next())}}
	return &query{
		pos: c.pos,
		with: &with{recursive: true, ctes: []*cte{{pos: c.pos, name: name, columns: []string{"n"},
			query: &query{pos: c.pos, set: &setOperation{pos: c.pos, op: "UNION", all: true, left: first, right: more}}}}},
		core: &selectCore{pos: c.pos, items: []selectItem{{x: &cast{node: node{pos: c.pos}, x: n, to: typ}}}, from: from()},
	}
}
