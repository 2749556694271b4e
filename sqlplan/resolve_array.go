package sqlplan

import (
	"github.com/quorate/quorate/internal/errcode"
	"github.com/quorate/quorate/internal/feature"
	"github.com/quorate/quorate/internal/value"
	"github.com/quorate/quorate/sqlplan/pgfunc"
	"github.com/quorate/quorate/sqlplan/pgtype"
)

// arrayOperand returns the elements of a constructor or literal. For other arrays it returns the expression and the type of
// its elements, which is 0 for a parameter whose type is not known yet.
func (r *resolver) arrayOperand(e expr, sc *scope) (items []expr, array expr, element uint32) {
	if t := e.base().typ.OID; pgtype.ElementOf(t) != 0 { // resolved before
		return nil, e, pgtype.ElementOf(t)
	}
	if _, ok := e.(*param); ok && r.own > 0 {
		return r.arrayExpression(e, sc)
	}
	to := pgtype.Type{}
	if c, ok := e.(*cast); ok {
		if pgtype.IsDomain(scalar(c.to.OID)) {
			return r.arrayExpression(e, sc)
		}
		switch c.x.(type) {
		case *arrayList, *constant, *param:
		default:
			return r.arrayExpression(e, sc)
		}
		if element = pgtype.ElementOf(c.to.OID); element == 0 {
			r.notArray(c.pos)
			return nil, nil, 0
		}
		to = pgtype.Type{OID: element, Mod: c.to.Mod}
		e = c.x
	}
	switch a := e.(type) {
	case *arrayList:
		items = a.flat()
	case *constant:
		items = r.arrayLiteral(a)
	case *param:
		r.declare(a)
		if a.typ.OID == pgtype.Unknown {
			if element != 0 {
				r.arrayParam(a, element)
			}
			return nil, a, element
		}
		declared := pgtype.ElementOf(a.typ.OID)
		switch {
		case declared == 0:
			r.notArray(a.pos)
		case element != 0 && declared != element:
			return nil, r.coerce(a, pgtype.Of(pgtype.ArrayOf(element)), explicit), element
		}
		return nil, a, declared
	default:
		return r.arrayExpression(e, sc)
	}
	if to.OID != 0 {
		for i, item := range items {
			items[i] = &cast{node: node{pos: item.base().pos}, x: item, to: to}
		}
	}
	return items, nil, element
}

// flat returns the elements of a constructor with several dimensions.
func (a *arrayList) flat() []expr {
	items := make([]expr, 0, len(a.items))
	for _, item := range a.items {
		if list, ok := item.(*arrayList); ok {
			items = append(items, list.flat()...)
		} else {
			items = append(items, item)
		}
	}
	return items
}

func (r *resolver) arrayExpression(e expr, sc *scope) (items []expr, array expr, element uint32) {
	e = r.expr(e, sc)
	if element = pgtype.ElementOf(e.base().typ.OID); element == 0 && r.err == nil {
		r.notArray(e.base().pos)
	}
	return nil, e, element
}

func (r *resolver) notArray(pos int) {
	r.fail(pos, errcode.WrongObjectType, "op ANY/ALL (array) requires array on right side")
}

// arrayParam gives a parameter the type of arrays of a type.
func (r *resolver) arrayParam(p *param, element uint32) bool {
	if r.err != nil {
		return false
	}
	array := r.arrayOf(p.pos, element)
	if r.err == nil {
		r.typeParam(p, array)
	}
	return r.err == nil
}

// arrayOf returns the type of arrays with elements of a type.
func (r *resolver) arrayOf(pos int, element uint32) uint32 {
	array := pgtype.ArrayOf(element)
	if array == 0 {
		r.unsupported(pos, "an array of %s", formatType(pgtype.Of(element)))
	}
	return array
}

// arrayLiteral reads '{a,b}' as literals that are not decided yet. A NULL
// array is one whose element is not known.
func (r *resolver) arrayLiteral(c *constant) []expr {
	literal := func(b []byte) expr {
		x := &constant{node: node{c.pos, pgtype.Of(pgtype.Unknown)}}
		if b != nil {
			x.val = value.String(string(b))
		}
		return x
	}
	if c.val.IsNull() {
		return []expr{literal(nil)}
	}
	if c.typ.OID != pgtype.Unknown {
		r.notArray(c.pos)
		return nil
	}
	split, err := pgtype.SplitArray(c.val.Bytes())
	if err != nil {
		r.failWith(c.pos, asError(err))
		return nil
	}
	items := make([]expr, len(split.Elements))
	for i, b := range split.Elements {
		items[i] = literal(b)
	}
	return items
}

// arrayValue resolves ARRAY[…] to its stored form. element is the type of the elements, or 0 to choose it by them.
func (r *resolver) arrayValue(x *arrayList, element pgtype.Type, sc *scope) expr {
	nested := false // it has several dimensions
	for i, item := range x.items {
		if list, ok := item.(*arrayList); ok {
			x.items[i] = r.arrayValue(list, element, sc)
		} else {
			x.items[i] = r.expr(item, sc)
		}
		nested = nested || pgtype.ElementOf(x.items[i].base().typ.OID) != 0
	}
	if r.err != nil {
		return x
	}
	to := element
	switch {
	case element.OID != 0 && nested:
		to.OID = r.arrayOf(x.pos, element.OID)
	case element.OID != 0:
	case len(x.items) == 0:
		r.fail(x.pos, errcode.IndeterminateDatatype, "cannot determine type of empty array").
			WithHint("Explicitly cast to the desired type, for example ARRAY[]::integer[].")
		return x
	default:
		if to = r.unify(x.items, "ARRAY"); to.OID == pgtype.Unknown || to.OID == 0 {
			to = pgtype.Of(pgtype.Text)
		}
	}
	for i, item := range x.items {
		x.items[i] = r.coerce(item, to, explicit)
	}
	if r.err != nil {
		return x
	}
	if nested {
		return r.stackArrays(x.pos, to, x.items)
	}
	return r.newArray(x.pos, to, x.items)
}

// newArray returns the array of values of a type.
func (r *resolver) newArray(pos int, element pgtype.Type, items []expr) expr {
	r.needsArrays(pos)
	at := node{pos, pgtype.Type{OID: r.arrayOf(pos, element.OID), Mod: element.Mod}}
	if values, ok := constants(items); ok {
		return &constant{node: at, val: pgtype.StoredArray(values)}
	}
	return listCall(at, "q_array", nil, items)
}

// stackArrays returns the array of arrays of a type.
func (r *resolver) stackArrays(pos int, array pgtype.Type, items []expr) expr {
	at := node{pos, array}
	if values, ok := constants(items); ok {
		v, err := pgfunc.Stack(array.OID, values)
		if err != nil {
			r.failWith(pos, asError(err))
		}
		return &constant{node: at, val: v}
	}
	return listCall(at, "q_array_stack", []expr{integer(pos, int64(array.OID))}, items)
}

// listCall returns a call with a list of arguments after the first ones. SQLite limits their number, so for a long list the
// results for its parts are concatenated.
func listCall(at node, name string, first, items []expr) expr {
	const most = 90
	if len(items) <= most {
		return &emitCall{node: at, name: name, args: append(first[:len(first):len(first)], items...)}
	}
	half := len(items) / 2
	oid := integer(at.pos, int64(at.typ.OID))
	return &emitCall{node: at, name: "q_array_cat", args: []expr{listCall(at, name, first, items[:half]), listCall(at, name, first, items[half:]), oid, oid}}
}

// constants returns the values if all expressions are constants.
func constants(items []expr) (values []value.Value, ok bool) {
	for _, item := range items {
		c, ok := item.(*constant)
		if !ok {
			return nil, false
		}
		values = append(values, c.val)
	}
	return values, true
}

// needsArrays refuses arrays as values in statements that members of an older version would execute.
func (r *resolver) needsArrays(pos int) {
	if r.schema.Level >= feature.ClockReset {
		return
	}
	r.local = true
	if r.write {
		r.allKnow(pos, "an array here")
	}
}

// arrayQuery resolves ARRAY(SELECT …).
func (r *resolver) arrayQuery(x *arrayQuery, sc *scope) expr {
	cols := r.query(x.sub, sc)
	if r.err != nil {
		return x
	}
	if len(cols) != 1 {
		r.fail(x.pos, errcode.SyntaxError, "subquery must return only one column")
		return x
	}
	if cols[0].typ.OID == pgtype.Unknown || cols[0].typ.OID == 0 {
		x.sub = r.coerceQuery(x.sub, []pgtype.Type{pgtype.Of(pgtype.Text)}, implicit)
	}
	r.needsArrays(x.pos)
	element := x.sub.cols[0].typ
	x.collect = collectorOf(element.OID)
	if x.typ = (pgtype.Type{OID: element.OID, Mod: element.Mod}); x.collect != stackItems {
		x.typ.OID = r.arrayOf(x.pos, element.OID)
	}
	return &emitCall{node: x.node, name: "ifnull", args: []expr{x, text(x.pos, "[]")}}
}

// collector says how json_group_array collects the elements of an array.
type collector uint8

const (
	plainItems collector = iota // json_group_array returns the array's stored form
	packItems                   // each value is written by q_array_item
	stackItems                  // the values are arrays
)

func collectorOf(element uint32) collector {
	class := storageClass(pgtype.StoredAs(element))
	switch {
	case pgtype.ElementOf(element) != 0:
		return stackItems
	case class == "INTEGER", class == "TEXT" && !isJSON(element):
		return plainItems
	}
	return packItems
}

// item returns what json_group_array collects for a value.
func (c collector) item(x expr) expr {
	at := node{x.base().pos, pgtype.Of(pgtype.Text)}
	switch c {
	case packItems:
		return &emitCall{node: at, name: "q_array_item", args: []expr{x}}
	case stackItems: // an array that SQLite has made would not become a text in the list
		return &binary{node: at, op: "||", l: x, r: text(at.pos, "")}
	}
	return x
}

// array returns the array that has been collected, NULL for an empty one.
func (c collector) array(at node, list expr) expr {
	switch c {
	case packItems:
		return &emitCall{node: at, name: "q_array_items", args: []expr{list}}
	case stackItems:
		return &emitCall{node: at, name: "q_array_stack_items", args: []expr{list}}
	}
	return &emitCall{node: at, name: "nullif", args: []expr{list, text(at.pos, "[]")}}
}

// arrayAggregate implements array_agg.
func (r *resolver) arrayAggregate(x *call) expr {
	element := x.args[0].base().typ
	if element.OID == pgtype.Unknown || element.OID == 0 {
		element = pgtype.Of(pgtype.Text)
	}
	collect := collectorOf(element.OID)
	if x.typ = element; collect != stackItems {
		x.typ.OID = r.arrayOf(x.pos, element.OID)
	}
	x.args = []expr{collect.item(x.args[0])}
	return collect.array(x.node, x)
}
