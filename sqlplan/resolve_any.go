package sqlplan

import (
	"slices"

	"github.com/quorate/quorate/internal/errcode"
	"github.com/quorate/quorate/internal/feature"
	"github.com/quorate/quorate/sqlplan/pgtype"
)

// inArray resolves the array of = ANY and <> ALL. A constructor or literal becomes the list of an IN, which the caller resolves
// when inArray returns nil. Another array becomes IN (SELECT value FROM json_each(array)), for which SQLite can use an index.
func (r *resolver) inArray(x *in, sc *scope) expr {
	if r.err != nil {
		return x
	}
	items, array, element := r.arrayOperand(x.array, sc)
	if r.err != nil {
		return x
	}
	if array == nil {
		x.list, x.array = items, nil
		return nil
	}
	x.array = array
	if p, ok := array.(*param); ok && element == 0 {
		if element = arrayElementFor(x.x); !r.arrayParam(p, element) {
			return x
		}
	}
	if e := r.inNumbers(x, element); e != nil {
		return e
	}
	pos := array.base().pos
	pair := []expr{x.x, &columnRef{node: node{pos, pgtype.Of(element)}}}
	common := r.comparable(pair, x.pos, "=")
	numbers := numberRank(common.OID) > 0 && numberRank(element) > 0
	same := common.OID == element || common.OID == 0 || numbers || isText(common.OID) && isText(element)
	if r.err != nil {
		return x
	}
	if !same || hasKey(common, "=") || element == pgtype.Bytea || !independent(array) {
		op := "="
		if x.not {
			op = "<>"
		}
		return r.quantified(&quantified{node: node{pos: x.pos}, x: x.x, op: op, all: x.not, array: array}, sc)
	}
	x.x, x.array = pair[0], r.listOf(array)
	return x
}

// arrayElementFor returns the type of the elements of an array parameter or literal that e is compared with.
func arrayElementFor(e expr) uint32 {
	element := e.base().typ.OID
	if element == 0 || isText(element) && element != pgtype.BPChar || element == pgtype.Unknown {
		return pgtype.Text
	}
	return element
}

// listOf returns an array as a list for json_each, whatever its dimensions are. Members of the first release, whose arrays have
// one dimension, do not have the function.
func (r *resolver) listOf(array expr) expr {
	if r.own > 0 || r.write && r.schema.Level < feature.ClockReset {
		return array
	}
	if c, ok := array.(*constant); ok && r.stored == "" && (c.val.IsNull() || pgtype.IsList(c.val.Bytes())) {
		return array
	}
	return &emitCall{node: *array.base(), name: "q_array_elements", args: []expr{array, integer(array.base().pos, int64(array.base().typ.OID))}}
}

// quantified resolves x op ANY (…) and x op ALL (…), as a query over the elements of an array or the rows of a query.
func (r *resolver) quantified(x *quantified, sc *scope) expr {
	left := r.tuple(x.x, sc)
	aggregated := r.err == nil && needsOwnQuery(left)
	if _, isRow := left.(*row); aggregated && !isRow && x.sub != nil {
		x.sub, x.array = nil, &arrayQuery{node: node{pos: x.pos}, sub: x.sub}
	}
	if x.array != nil {
		left = r.packed(left)
	}
	if r.err != nil {
		return x
	}
	if x.array != nil {
		if e := r.arrayAny(x, left, sc); e != nil || r.err != nil {
			return e
		}
	}
	if aggregated {
		r.unsupported(x.pos, "an aggregate before this ANY or ALL").WithHint("Compute it in a subquery in FROM.")
	}
	x.emit = r.ownName("any")
	var element expr
	if x.sub != nil {
		cols := r.query(x.sub, sc)
		if r.err != nil {
			return x
		}
		if len(cols) == 1 && cols[0].typ.OID == pgtype.Unknown {
			x.sub = r.coerceQuery(x.sub, []pgtype.Type{pgtype.Of(pgtype.Text)}, implicit)
		}
		from, columns := r.derived(x.sub)
		from.(*subqueryRef).item.emit = x.emit
		element = r.operandOfQuery(left, columns, x.pos)
	} else {
		array := r.quantifiedArray(x.array, left, sc)
		if r.err != nil {
			return x
		}
		set := &setRef{arrays: []expr{r.listOf(array)}, item: &rangeItem{emit: x.emit}}
		column := &rangeColumn{typ: elementOf(array.base().typ), set: &setColumn{set: set, column: -1}}
		x.from, element = set, set.item.ref(column, x.pos)
	}
	x.x = left
	x.holds = r.binary(&binary{node: node{pos: x.pos}, op: x.op, l: left, r: element})
	if t := x.holds.base().typ.OID; r.err == nil && t != pgtype.Bool {
		r.fail(x.pos, errcode.WrongObjectType, "op ANY/ALL (array) requires operator to yield boolean")
	}
	x.typ = boolType()
	return x
}

// arrayAny resolves ANY and ALL with a comparison as a call, which needs no query: CHECKs and indexes can have none. It returns nil for
// other operators.
func (r *resolver) arrayAny(x *quantified, left expr, sc *scope) expr {
	array := r.quantifiedArray(x.array, left, sc)
	if x.array = array; r.err != nil {
		return x
	}
	element := elementOf(array.base().typ)
	pair := []expr{left, &columnRef{node: node{x.pos, element}}}
	if !slices.Contains(comparisons, x.op) || left.base().typ.OID == 0 || r.own > 0 {
		return nil
	}
	r.needsArrays(x.pos)
	common, ok := commonType(typesOf(pair))
	if !ok || common.OID == pgtype.JSON || pgtype.ElementOf(common.OID) != 0 {
		r.noOperator(x.pos, x.op, left.base().typ, element)
		return x
	}
	to := pgtype.Of(r.arrayOf(x.pos, common.OID))
	all := int64(0)
	if x.all {
		all = 1
	}
	args := []expr{r.coerce(left, pgtype.Of(common.OID), implicit), text(x.pos, x.op), integer(x.pos, all), r.coerce(array, to, implicit), integer(x.pos, int64(to.OID))}
	return &emitCall{node: node{x.pos, boolType()}, name: "q_array_any", args: args}
}

// independent reports whether an array is the same for all rows, so that = ANY (array) can use an index.
func independent(array expr) bool {
	switch x := array.(type) {
	case *constant, *param, *sessionRef:
		return true
	case *emitCall:
		return x.name == "q_cast_array" && independent(x.args[0])
	case *arrayQuery:
		return true
	}
	return false
}

func elementOf(array pgtype.Type) pgtype.Type {
	return pgtype.Type{OID: pgtype.ElementOf(array.OID), Mod: array.Mod}
}

// quantifiedArray resolves the array beside ANY or ALL. A literal or parameter gets the type of the left side's arrays.
func (r *resolver) quantifiedArray(e, left expr, sc *scope) expr {
	e = r.expr(e, sc)
	if r.err != nil {
		return e
	}
	t := e.base().typ.OID
	if t == pgtype.Unknown {
		return r.coerce(e, pgtype.Of(r.arrayOf(e.base().pos, arrayElementFor(left))), implicit)
	}
	if pgtype.ElementOf(t) == 0 {
		r.notArray(e.base().pos)
	}
	return e
}

// hasKey reports whether an operator compares values of a type by a key instead of their stored form (sortKey).
func hasKey(t pgtype.Type, op string) bool {
	if t.OID == pgtype.Interval {
		return true
	}
	return pgtype.ElementOf(t.OID) != 0 && !(isEquality(op) && pgtype.SameStored(t.OID))
}
