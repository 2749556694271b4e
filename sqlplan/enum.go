package sqlplan

import (
	"github.com/quorate/quorate/internal/errcode"
	"github.com/quorate/quorate/sqlplan/pgtype"
)

// castToEnum converts an expression to an enum or an array of enums.
func (r *resolver) castToEnum(e expr, from, to pgtype.Type, t *UserType, c pgtype.CastContext) expr {
	at := node{e.base().pos, to}
	if from.OID == to.OID {
		return e
	}
	name := "q_enum"
	if pgtype.ElementOf(to.OID) != 0 {
		name = "q_enum_array"
		e = r.castCall(e, from, pgtype.Of(pgtype.ArrayOf(pgtype.Text)), c)
	}
	return &emitCall{node: at, name: name, args: []expr{text(at.pos, t.Key), e}}
}

// enumFunction resolves enum_first, enum_last and enum_range, whose argument only says which enum is meant if it is NULL. It returns
// nil for other functions.
func (r *resolver) enumFunction(x *call, sc *scope) expr {
	switch x.name {
	case "enum_first", "enum_last":
		if len(x.args) != 1 {
			return nil
		}
	case "enum_range":
		if len(x.args) != 1 && len(x.args) != 2 {
			return nil
		}
	default:
		return nil
	}
	var t *UserType
	for i, a := range x.args {
		if x.args[i] = r.expr(a, sc); r.err != nil {
			return x
		}
		if oid := x.args[i].base().typ.OID; pgtype.IsEnum(oid) {
			t = r.schema.Types.Of(oid)
		}
	}
	if t == nil {
		r.fail(x.pos, errcode.UndefinedFunction, "function %s(%s) does not exist", x.name, typeList(x.args)).
			WithHint("No function matches the given name and argument types. You might need to add explicit type casts.")
		return x
	}
	null := func() expr { return &constant{node: node{x.pos, pgtype.Of(t.OID())}} }
	bounds := []expr{null(), null()}
	if len(x.args) == 2 {
		bounds[0], bounds[1] = r.coerce(x.args[0], pgtype.Of(t.OID()), implicit), r.coerce(x.args[1], pgtype.Of(t.OID()), implicit)
	}
	list := &emitCall{node: node{x.pos, pgtype.Of(pgtype.ArrayOf(t.OID()))}, name: "q_enum_range", args: append([]expr{text(x.pos, t.Key)}, bounds...)}
	if x.name == "enum_range" {
		return list
	}
	index := "$[0]"
	if x.name == "enum_last" {
		index = "$[#-1]"
	}
	return &binary{node: node{x.pos, pgtype.Of(t.OID())}, op: "->>", l: list, r: text(x.pos, index)}
}
