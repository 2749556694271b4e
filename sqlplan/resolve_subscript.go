package sqlplan

import (
	"github.com/quorate/quorate/internal/errcode"
	"github.com/quorate/quorate/sqlplan/pgtype"
)

// subscript resolves array[index], array[i][j] and array[l:u].
func (r *resolver) subscript(x *subscript, sc *scope) expr {
	array := r.expr(x.x, sc)
	if r.err != nil {
		return x
	}
	t := array.base().typ
	if t.OID == pgtype.JSONB {
		path, _ := r.jsonSubscripts(x.pos, x.parts, sc)
		return r.callOwnFunction(x.pos, "quorate_jsonb_path", array, path)
	}
	if t.OID == pgtype.Name && len(x.parts) == 1 && !x.parts[0].slice { // an array of "char" too
		from := &binary{node: node{x.pos, pgtype.Of(pgtype.Int8)}, op: "+", l: r.subscriptValue(x.parts[0].lower, sc), r: integer(x.pos, 1)}
		return &call{node: node{x.pos, pgtype.Of(pgtype.Char)}, name: "substr", emit: "substr", args: []expr{array, from, integer(x.pos, 1)}}
	}
	element := pgtype.ElementOf(t.OID)
	if element == 0 {
		r.fail(x.pos, errcode.DatatypeMismatch, "cannot subscript type %s because it does not support subscripting", operandName(t))
		return x
	}
	parts := r.subscriptParts(x.pos, x.parts, sc)
	if r.err != nil {
		return x
	}
	if pgtype.IsVector(t.OID) && !parts[0].slice && len(parts) == 1 {
		return vectorElement(x.pos, array, parts[0].lower)
	}
	r.needsArrays(x.pos)
	args := []expr{array, integer(x.pos, int64(t.OID))}
	if parts[0].slice {
		form, subscripts := sliceForm(parts)
		args = append(append(args, text(x.pos, form)), subscripts...)
		if pgtype.IsVector(t.OID) {
			t = pgtype.Of(pgtype.ArrayOf(element))
		}
		return &emitCall{node: node{x.pos, t}, name: "q_array_slice", args: args}
	}
	for _, p := range parts {
		args = append(args, p.lower)
	}
	return &emitCall{node: node{x.pos, pgtype.Type{OID: element, Mod: t.Mod}}, name: "q_array_get", args: args}
}

// vectorElement returns an element of an int2vector or oidvector. Its subscripts begin at 0, as SQLite's do, which takes
// negative ones from the end.
func vectorElement(pos int, vector, index expr) expr {
	at := node{pos, pgtype.Of(pgtype.ElementOf(vector.base().typ.OID))}
	if c, ok := index.(*constant); ok {
		if c.val.IsNull() || c.val.Int() < 0 {
			return &constant{node: at}
		}
		return &binary{node: at, op: "->>", l: vector, r: index}
	}
	inside := &binary{node: node{pos, boolType()}, op: ">=", l: index, r: integer(pos, 0)}
	return &caseExpr{node: at, whens: []when{{inside, &binary{node: at, op: "->>", l: vector, r: index}}}}
}

func (r *resolver) subscriptValue(e expr, sc *scope) expr {
	e = r.expr(e, sc)
	if t := e.base().typ; r.err == nil && pgtype.CastOf(t.OID, pgtype.Int4) < assigned {
		r.fail(e.base().pos, errcode.DatatypeMismatch, "array subscript must have type integer")
	}
	return r.coerce(e, pgtype.Of(pgtype.Int4), assigned)
}

// subscriptParts resolves subscripts. If one of them is a slice, [n] means [1:n].
func (r *resolver) subscriptParts(pos int, parts []subscriptPart, sc *scope) []subscriptPart {
	if len(parts) > pgtype.MaxDimensions {
		r.failWith(pos, asError(pgtype.ErrDimensions(len(parts))))
		return parts
	}
	slice := false
	for _, p := range parts {
		slice = slice || p.slice
	}
	list := make([]subscriptPart, len(parts))
	for i, p := range parts {
		if p.lower != nil {
			p.lower = r.subscriptValue(p.lower, sc)
		}
		if p.upper != nil {
			p.upper = r.subscriptValue(p.upper, sc)
		}
		if slice && !p.slice {
			p = subscriptPart{lower: integer(pos, 1), upper: p.lower, slice: true}
		}
		list[i] = p
	}
	return list
}

// maxInnerParts limits the assignments to parts of parts of one column. Each doubles the SQL of those before it.
const maxInnerParts = 12

// innerPart returns the new value for a part. If the assignment goes on into the part, it changes old.
func (r *resolver) innerPart(x *changedPart, old expr, rest []subscriptPart, sc *scope) expr {
	if len(rest) == 0 {
		return r.expr(x.x, sc)
	}
	if x.inner++; x.inner > maxInnerParts {
		r.fail(x.pos, errcode.StatementTooComplex, "too many assignments to parts of column \"%s\"", x.column).WithHint("Assign whole fields or elements.")
	}
	return r.expr(&changedPart{node: x.node, array: old, column: x.column, parts: rest, x: x.x, inner: x.inner}, sc)
}

// changedField is changedPart for a field of a row.
func (r *resolver) changedField(x *changedPart, sc *scope) expr {
	t, name := x.array.base().typ, x.parts[0].field
	fields, isRow := r.fieldsOf(t)
	i := r.fieldNumber(t, name)
	const refusal = "cannot assign to field \"%s\" of column \"%s\" because "
	switch {
	case !isRow:
		r.fail(x.pos, errcode.DatatypeMismatch, refusal+"its type %s is not a composite type", name, x.column, formatType(t))
		return x
	case i < 0:
		r.fail(x.pos, errcode.UndefinedColumn, refusal+"there is no such column in data type %s", name, x.column, formatType(t))
		return x
	}
	value := r.innerPart(x, r.rowField(x.array, i), x.parts[1:], sc)
	if from, to := value.base().typ, fields[i].Type; pgtype.CastOf(from.OID, to.OID) < assigned {
		r.fail(x.pos, errcode.DatatypeMismatch, "subfield \"%s\" is of type %s but expression is of type %s", name, formatType(to), formatType(from)).
			WithHint("You will need to rewrite or cast the expression.")
	}
	return &emitCall{node: node{x.pos, t}, name: "q_row_set",
		args: []expr{x.array, text(x.pos, pgtype.Heading(fields)), integer(x.pos, int64(i)), r.coerceField(value, fields[i], assigned)}}
}

// partValue converts the value that is assigned to a part with subscripts.
func (r *resolver) partValue(x *changedPart, value expr, want pgtype.Type) expr {
	if from := value.base().typ; pgtype.CastOf(from.OID, want.OID) < assigned {
		r.fail(x.pos, errcode.DatatypeMismatch, "subscripted assignment to \"%s\" requires type %s but expression is of type %s", x.column, formatType(want), formatType(from)).
			WithHint("You will need to rewrite or cast the expression.")
	}
	return r.coerceField(value, pgtype.Field{Type: want}, assigned)
}

// changedPart resolves the new value of an array, a row or a document of which an assignment changes a part.
func (r *resolver) changedPart(x *changedPart, sc *scope) expr {
	before, _ := x.array.(*changedPart)
	if x.array = r.expr(x.array, sc); before != nil {
		x.inner = before.inner
	}
	t := x.array.base().typ
	element := pgtype.ElementOf(t.OID)
	subscripts := 0
	for subscripts < len(x.parts) && x.parts[subscripts].field == "" {
		subscripts++
	}
	switch {
	case r.err != nil:
		return x
	case subscripts == 0:
		return r.changedField(x, sc)
	case t.OID == pgtype.JSONB:
		path, numbered := r.jsonSubscripts(x.pos, x.parts[:subscripts], sc)
		value := r.partValue(x, r.innerPart(x, x.array, x.parts[subscripts:], sc), t)
		return &emitCall{node: node{x.pos, t}, name: "q_jsonb_assign", args: []expr{x.array, path, value, flag(x.pos, numbered)}}
	}
	if element == 0 {
		r.fail(x.pos, errcode.DatatypeMismatch, "cannot subscript type %s because it does not support subscripting", operandName(t))
		return x
	}
	r.needsArrays(x.pos)
	parts := r.subscriptParts(x.pos, x.parts[:subscripts], sc)
	value := r.innerPart(x, &subscript{node: x.node, x: x.array, parts: parts}, x.parts[subscripts:], sc)
	if r.err != nil {
		return x
	}
	want := pgtype.Type{OID: element, Mod: t.Mod}
	if parts[0].slice {
		want = t
	}
	args := []expr{x.array, integer(x.pos, int64(t.OID)), r.partValue(x, value, want)}
	if parts[0].slice {
		form, subscripts := sliceForm(parts)
		args = append(append(args, text(x.pos, form)), subscripts...)
		return &emitCall{node: node{x.pos, t}, name: "q_array_set_slice", args: args}
	}
	for _, p := range parts {
		args = append(args, p.lower)
	}
	return &emitCall{node: node{x.pos, t}, name: "q_array_set", args: args}
}
