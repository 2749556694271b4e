package sqlplan

import (
	"slices"
	"strconv"

	"github.com/quorate/quorate/internal/errcode"
	"github.com/quorate/quorate/internal/feature"
	"github.com/quorate/quorate/sqlplan/pgfunc"
	"github.com/quorate/quorate/sqlplan/pgtype"
)

// withinGroup resolves an ordered-set aggregate. Percentiles and mode() are functions of the sorted values, and the ranks of a
// hypothetical row are counts.
func (r *resolver) withinGroup(x *call, sc *scope) expr {
	r.needsArrays(x.pos)
	for i, a := range x.args {
		if x.args[i] = r.expr(a, sc); r.err == nil && findCall(x.args[i], isAggregate) != nil {
			r.fail(a.base().pos, errcode.GroupingError, "aggregate function calls cannot be nested")
		}
	}
	sc = aggregatingScope(&call{order: x.order, filter: x.filter}, sc)
	if !r.beginAggregate(&call{node: x.node}, sc) {
		return x
	}
	all := slices.Clone(x.args)
	for i := range x.order {
		o := &x.order[i]
		if o.x = r.expr(o.x, sc); o.x.base().typ.OID == pgtype.Unknown || o.x.base().typ.OID == 0 {
			o.x = r.coerce(o.x, pgtype.Of(pgtype.Text), explicit)
		}
		all = append(all, o.x)
	}
	if x.filter != nil {
		x.filter = r.boolean(r.expr(x.filter, sc), "FILTER")
	}
	sc.core.inside--
	var e expr
	switch {
	case r.err != nil:
	case x.over != nil:
		r.fail(x.pos, errcode.FeatureNotSupported, "OVER is not supported for ordered-set aggregate %s", x.name)
	case hypothetical[x.name] != "":
		e = r.hypotheticalRank(x, sc)
	case x.name == "mode" || x.name == "percentile_disc" || x.name == "percentile_cont":
		e = r.ofSortedValues(x, sc)
	case r.matchesAny(pgfunc.Lookup(x.name, feature.Newest), &call{args: all}):
		r.fail(x.pos, errcode.WrongObjectType, "%s is not an ordered-set aggregate, so it cannot have WITHIN GROUP", x.name)
	}
	if e == nil {
		r.fail(x.pos, errcode.UndefinedFunction, "function %s(%s) does not exist", x.name, typeList(all))
		return x
	}
	return e
}

// ofSortedValues resolves mode() and the percentiles. It returns nil if they do not take the arguments.
func (r *resolver) ofSortedValues(x *call, sc *scope) expr {
	if len(x.order) != 1 || len(x.args) > 1 || (x.name == "mode") != (len(x.args) == 0) {
		return nil
	}
	by := x.order[0]
	switch oid := by.x.base().typ.OID; {
	case x.name == "percentile_cont" && numberRank(oid) > 0:
		by.x = r.coerce(by.x, pgtype.Of(pgtype.Float8), implicit)
	case x.name == "percentile_cont" && oid != pgtype.Interval:
		return nil
	case pgtype.ElementOf(oid) != 0:
		r.unsupported(x.pos, "%s() of arrays", x.name)
	}
	result := pgtype.Of(by.x.base().typ.OID)
	sorted := r.expr(&call{node: x.node, name: "array_agg", args: []expr{by.x}, order: []orderItem{by}, filter: x.filter}, sc)
	e := &emitCall{node: node{x.pos, result}, name: "q_" + x.name, args: []expr{sorted, integer(x.pos, int64(result.OID))}}
	for _, fraction := range x.args {
		want, have := uint32(pgtype.Float8), fraction.base().typ.OID
		if pgtype.ElementOf(have) != 0 {
			want, e.typ.OID = pgtype.ArrayOf(want), r.arrayOf(x.pos, result.OID)
		}
		if pgtype.CastOf(have, want) < implicit {
			return nil
		}
		e.args = append(e.args, r.coerce(fraction, pgtype.Of(want), implicit))
	}
	return e
}

// hypothetical has the ranks as formulas of the rows before the hypothetical one, and of all rows.
var hypothetical = map[string]string{
	"rank":         "$1 + 1",
	"dense_rank":   "$1 + 1",
	"percent_rank": "$1::float8 / greatest($2, 1)",
	"cume_dist":    "($1 + 1)::float8 / ($2 + 1)",
}

// hypotheticalRank returns nil if the arguments do not match the sorted values.
func (r *resolver) hypotheticalRank(x *call, sc *scope) expr {
	if len(x.args) != len(x.order) {
		return nil
	}
	before := &caseExpr{node: node{x.pos, boolType()}, other: r.formula(strconv.FormatBool(x.name == "cume_dist"))}
	keys := &row{node: x.node}
	for i, o := range x.order {
		pair := []expr{o.x, x.args[i]}
		r.unify(pair, "WITHIN GROUP")
		less, null := "$1 < $2", "$2 IS NULL"
		if o.desc {
			less = "$1 > $2"
		}
		if o.nulls == "FIRST" || o.nulls == "" && o.desc {
			null = "$1 IS NULL"
		}
		before.whens = append(before.whens, when{r.formula("$1 IS DISTINCT FROM $2", pair...), r.formula("coalesce("+less+", "+null+")", pair...)})
		if r.isDecimal(pair[0]) { // DISTINCT compares rows by their texts
			pair[0] = r.formula("trim_scale($1)", pair[0])
		}
		keys.items = append(keys.items, pair[0])
		sc.core.grouped = append(sc.core.grouped, pair[1])
	}
	count := &call{node: x.node, name: "count", star: true, filter: allOf(x.filter, before)}
	if x.name == "dense_rank" {
		count.star, count.distinct, count.args = false, true, []expr{keys}
	}
	return r.formula(hypothetical[x.name], r.expr(count, sc), r.expr(&call{node: x.node, name: "count", star: true, filter: x.filter}, sc))
}

// distinctStrings resolves string_agg(DISTINCT x, separator) as an array, because SQLite allows DISTINCT only with one argument. It
// returns nil for other calls, and for the separator that group_concat() has by itself.
func (r *resolver) distinctStrings(x *call, sc *scope) expr {
	if x.name != "string_agg" || !x.distinct || len(x.args) != 2 || x.over != nil {
		return nil
	}
	separator := x.args[1]
	if c, ok := separator.(*cast); ok {
		separator = c.x
	}
	if c, ok := separator.(*constant); ok && c.val.Text() == "," || !independent(separator) {
		return nil
	}
	values := *x
	values.name, values.args = "array_agg", x.args[:1]
	array := r.call(&values, sc)
	if element := elementOf(array.base().typ); r.err == nil && !pgtype.IsString(element.OID) {
		r.fail(x.pos, errcode.UndefinedFunction, "function string_agg(%s, unknown) does not exist", formatType(element))
	}
	return r.formula("array_to_string(nullif(array_remove($1::text[], NULL), '{}'), coalesce($2, ''))", array, r.coerce(r.expr(x.args[1], sc), pgtype.Of(pgtype.Text), implicit))
}
