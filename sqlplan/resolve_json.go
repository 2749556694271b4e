package sqlplan

import (
	"github.com/quorate/quorate/internal/feature"
	"github.com/quorate/quorate/sqlplan/pgtype"
)

// jsonOperators has the function of each operator of json and jsonb, by the types of its operands (manual, section 9.16).
// The first line for an operator is that for a literal of unknown type.
var jsonOperators = []jsonOperator{
	{pgtype.JSON, "->", pgtype.Text, "json_object_field"},
	{pgtype.JSON, "->", pgtype.Int4, "json_array_element"},
	{pgtype.JSON, "->>", pgtype.Text, "json_object_field_text"},
	{pgtype.JSON, "->>", pgtype.Int4, "json_array_element_text"},
	{pgtype.JSON, "#>", textArray, "quorate_json_path"},
	{pgtype.JSON, "#>>", textArray, "quorate_json_path_text"},
	{pgtype.JSONB, "->", pgtype.Text, "jsonb_object_field"},
	{pgtype.JSONB, "->", pgtype.Int4, "jsonb_array_element"},
	{pgtype.JSONB, "->>", pgtype.Text, "jsonb_object_field_text"},
	{pgtype.JSONB, "->>", pgtype.Int4, "jsonb_array_element_text"},
	{pgtype.JSONB, "#>", textArray, "quorate_jsonb_path"},
	{pgtype.JSONB, "#>>", textArray, "quorate_jsonb_path_text"},
	{pgtype.JSONB, "@>", pgtype.JSONB, "jsonb_contains"},
	{pgtype.JSONB, "<@", pgtype.JSONB, "jsonb_contained"},
	{pgtype.JSONB, "?", pgtype.Text, "jsonb_exists"},
	{pgtype.JSONB, "?|", textArray, "jsonb_exists_any"},
	{pgtype.JSONB, "?&", textArray, "jsonb_exists_all"},
	{pgtype.JSONB, "||", pgtype.JSONB, "jsonb_concat"},
	{pgtype.JSONB, "-", pgtype.Text, "jsonb_delete"},
	{pgtype.JSONB, "-", pgtype.Int4, "jsonb_delete"},
	{pgtype.JSONB, "-", textArray, "jsonb_delete"},
	{pgtype.JSONB, "#-", textArray, "jsonb_delete_path"},
	{pgtype.JSONB, "@?", pgtype.JSONPath, "jsonb_path_exists_opr"},
	{pgtype.JSONB, "@@", pgtype.JSONPath, "jsonb_path_match_opr"},
}

type jsonOperator struct {
	left     uint32
	op       string
	right    uint32
	function string
}

const textArray = 1009 // text[]

// jsonOperator resolves an operator on json or jsonb to a call of its function. It returns nil for other operators.
func (r *resolver) jsonOperator(x *binary) expr {
	l, rt := x.l.base().typ.OID, x.r.base().typ.OID
	if !isJSON(l) && !isJSON(rt) {
		return nil
	}
	for _, o := range jsonOperators {
		if o.op != x.op || !fitsOperand(l, o.left) || !fitsOperand(rt, o.right) {
			continue
		}
		if r.level() < feature.ClockReset {
			if x.op == "->" || x.op == "->>" {
				return nil // jsonField has them
			}
			r.notYet(x.pos, "the operator "+x.op+" of "+formatType(pgtype.Of(o.left)))
			return x
		}
		left, right := r.coerce(x.l, pgtype.Of(o.left), implicit), r.coerce(x.r, pgtype.Of(o.right), implicit)
		return r.indexedField(*x, r.callOwnFunction(x.pos, o.function, left, right))
	}
	return nil
}

// shownInJSON converts the values that JSON has by their names, such as those of regclass, to text.
func (r *resolver) shownInJSON(list []expr) {
	for i, e := range list {
		items, isRow := rowItems(e)
		switch {
		case pgtype.IsReg(e.base().typ.OID):
			list[i] = r.coerce(e, pgtype.Of(pgtype.Text), explicit)
		case isRow && r.contains(e.base().typ, pgtype.IsReg):
			r.shownInJSON(items)
			before, _ := r.fieldsOf(e.base().typ)
			fields := make([]pgtype.Field, len(before))
			for k, f := range before {
				fields[k] = fieldFor(f.Name, items[k].base().typ)
			}
			list[i] = r.newRow(e.base().pos, r.recordType(fields), items)
		}
	}
}

// fitsOperand reports whether an operand can be used as a type. A literal of unknown type fits every type.
func fitsOperand(have, want uint32) bool {
	switch {
	case have == want, have == pgtype.Unknown:
		return true
	case want == pgtype.Text:
		return isText(have)
	case want == pgtype.Int4:
		return have == pgtype.Int2
	}
	return pgtype.ElementOf(want) != 0 && pgtype.ElementOf(have) != 0 && isText(pgtype.ElementOf(have))
}

// callOwnFunction calls a function that users may not be able to call.
func (r *resolver) callOwnFunction(pos int, name string, args ...expr) expr {
	if r.err != nil {
		return args[0]
	}
	return r.call(&call{node: node{pos: pos}, name: name, args: args, own: true}, nil)
}
