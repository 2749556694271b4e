package sqlplan

import (
	"slices"

	"fmt"

	"github.com/quorate/quorate/internal/value"
	"github.com/quorate/quorate/sqlplan/pgtype"
)

// castToReg resolves a cast to regclass and similar types, whose values are object ids.
func (r *resolver) castToReg(x *cast, e expr) expr {
	from := e.base().typ.OID
	switch {
	case r.write && !r.onlyHere(x.pos, "a cast to "+formatType(x.to)):
		return x
	case from != pgtype.Unknown && !isText(from):
		return r.coerce(e, x.to, explicit)
	case x.to.OID == pgtype.RegType:
		if c, ok := e.(*constant); ok && r.schema.Types == nil {
			if _, builtIn := pgtype.ByName(c.val.Text()); builtIn {
				return r.convertConstant(c, x.to, explicit)
			}
		}
	}
	return r.objectNamed(x.pos, e, x.to)
}

// objectNamed returns the object whose name is the text e, as a value of a type such as regclass.
func (r *resolver) objectNamed(pos int, e expr, to pgtype.Type) expr {
	return r.callOwn(pos, pgtype.InternalName(to.OID)+"in", r.coerce(e, pgtype.Of(pgtype.Text), explicit))
}

// callOwn calls a function of package pgcatalog.
func (r *resolver) callOwn(pos int, name string, args ...expr) expr {
	if r.err != nil {
		return args[0]
	}
	return r.call(&call{node: node{pos: pos}, name: name, args: args}, nil)
}

// showObjects converts the results of a query that are regclass and similar to their result form, "16385 users". Whether
// the client gets the number or the name depends on the format that it asks for.
func (r *resolver) showObjects(q *query) *query {
	if r.err == nil && slices.ContainsFunc(q.cols, func(c outColumn) bool { return r.isShownByName(pgtype.ElementOf(c.typ.OID)) }) {
		cols := slices.Clone(q.cols)
		q = starOf(q) // SQLite cannot give an aggregate to json_each
		q.cols = cols
	}
	return r.changeColumns(q, func(i int, x expr) expr {
		t := q.cols[i].typ
		if r.isShownByName(pgtype.ElementOf(t.OID)) && r.err == nil {
			return r.showObjectList(x)
		}
		if !r.isShownByName(t.OID) || r.err != nil {
			return x
		}
		if c, ok := x.(*constant); ok && c.written != "" {
			return &constant{node: c.node, val: value.String(fmt.Sprint(c.val.Int(), " ", c.written))}
		}
		number := &storageCast{node: node{x.base().pos, pgtype.Of(pgtype.Text)}, x: x, class: "TEXT"}
		name := r.callOwn(x.base().pos, pgtype.InternalName(t.OID)+"out", x)
		parts := &binary{node: number.node, op: "||", l: number, r: text(number.pos, " ")}
		return &binary{node: node{x.base().pos, t}, op: "||", l: parts, r: name}
	})
}

// showObjectList gives the elements of an array with one dimension their result form.
func (r *resolver) showObjectList(x expr) expr {
	typ := x.base().typ
	list := r.formula("CASE WHEN array_ndims($1) = 1 THEN ARRAY(SELECT e::oid::text || ' ' || e::text FROM unnest($1) e) END", x)
	return &emitCall{node: node{x.base().pos, typ}, name: "coalesce", args: []expr{list, x}}
}

// isShownByName reports whether the names of a type's values are in the catalogues. Those of built-in types are in the program.
func (r *resolver) isShownByName(oid uint32) bool {
	return pgtype.IsReg(oid) && (oid != pgtype.RegType || r.schema.Types != nil || r.catalog)
}
