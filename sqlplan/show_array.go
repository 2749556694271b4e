package sqlplan

import (
	"slices"
	"strings"

	"github.com/quorate/quorate/internal/value"
	"github.com/quorate/quorate/sqlplan/pgfunc"
	"github.com/quorate/quorate/sqlplan/pgtype"
)

// arrayOperators are the operators that functions of two arrays stand for. The type of the arrays is the last argument.
var arrayOperators = map[string]string{"q_array_contains": "@>", "q_array_contained": "<@", "q_array_overlaps": "&&"}

// oidArgument returns a type that is an argument of a stored call, 0 if there is none.
func oidArgument(x *call, i int) uint32 {
	if i < len(x.args) {
		if c, ok := x.args[i].(*constant); ok && c.val.Kind() == value.Integer {
			return uint32(c.val.Int())
		}
	}
	return 0
}

// arraySyntax shows the functions by which the planner implements the syntax of arrays. ok is false for other functions.
func (d *shower) arraySyntax(x *call) (out shown, ok bool) {
	if op := arrayOperators[x.name]; op != "" && len(x.args) == 3 {
		array := oidArgument(x, 2)
		return d.operator(op, x.args[0], x.args[1], array, array, pgtype.Bool), true
	}
	switch x.name {
	case "q_array_order":
		return d.expr(typedConstant(x.args[0], oidArgument(x, 1)), oidArgument(x, 1)), true
	case "q_array_get", "q_array_slice":
		return d.subscript(x), true
	case "q_array", "q_array_stack":
		return d.arrayList(x), true
	case "q_array_join":
		left, right := oidArgument(x, 2), oidArgument(x, 3)
		result := left
		if pgtype.ElementOf(left) == 0 {
			result = right
		}
		return d.operator("||", x.args[0], x.args[1], left, right, result), true
	case "q_array_any":
		return d.arrayAny(x), true
	case "q_cast_array":
		to := pgtype.Type{OID: oidArgument(x, 2), Mod: -1}
		if c, ok := x.args[3].(*constant); ok && c.val.Kind() == value.Integer {
			to.Mod = int32(c.val.Int())
		}
		return d.cast(d.expr(x.args[0], oidArgument(x, 1)), to), true
	case "q_array_items", "q_array_stack_items", "nullif":
		if list, ok := x.args[0].(*call); ok && list.name == "json_group_array" {
			return d.arrayAggregate(list), true
		}
	case "q_array_max", "q_array_min":
		if list, ok := x.args[0].(*call); ok && list.name == "json_group_array" {
			return d.namedFunction(strings.TrimPrefix(x.name, "q_array_"), list), true
		}
	case "ifnull":
		if q, ok := x.args[0].(*subquery); ok && q.sub.core != nil && len(q.sub.core.from) == 1 {
			if from, ok := q.sub.core.from[0].(*subqueryRef); ok {
				text, result := d.subquery(from.sub)
				if d.failed || len(result.Columns) != 1 {
					return d.fail(), true
				}
				return shown{text: "ARRAY" + text, typ: pgtype.ArrayOf(result.Columns[0].Type.OID), name: "array", call: true}, true
			}
		}
	}
	return out, false
}

// operator shows an operator whose operands have known types.
func (d *shower) operator(op string, l, r expr, left, right, result uint32) shown {
	x := shown{form: formOperator, op: op, typ: result}
	x.text = d.argument(d.expr(typedConstant(l, left), left), x, true) + " " + op + " " + d.argument(d.expr(typedConstant(r, right), right), x, false)
	return x
}

func (d *shower) subscript(x *call) shown {
	array := oidArgument(x, 1)
	a := d.expr(typedConstant(x.args[0], array), array)
	out := shown{text: a.text, typ: pgtype.ElementOf(array), name: a.name}
	if !a.column {
		out.text = "(" + a.text + ")"
	}
	next := 2
	subscript := func() string {
		if next == len(x.args) {
			d.fail()
			return ""
		}
		next++
		return d.bare(d.expr(x.args[next-1], pgtype.Int4))
	}
	if x.name == "q_array_get" {
		for next < len(x.args) {
			out.text += "[" + subscript() + "]"
		}
		return out
	}
	form, ok := x.args[2].(*constant)
	if !ok {
		return d.fail()
	}
	out.typ, next = array, 3
	for _, c := range form.val.Text() {
		out.text += "["
		if c == 'b' || c == 'l' {
			out.text += subscript()
		}
		out.text += ":"
		if c == 'b' || c == 'u' {
			out.text += subscript()
		}
		out.text += "]"
	}
	return out
}

func (d *shower) arrayList(x *call) shown {
	items, array := x.args, uint32(0)
	if x.name == "q_array_stack" {
		items, array = items[1:], oidArgument(x, 0)
	}
	element := array
	if array == 0 {
		element = d.unified(items, 0)
		array = pgtype.ArrayOf(element)
	}
	list := make([]string, len(items))
	for i, item := range items {
		list[i] = d.bare(d.converted(typedConstant(item, element), element))
	}
	return shown{text: "ARRAY[" + strings.Join(list, ", ") + "]", typ: array, name: "array"}
}

// arrayAny shows q_array_any(x, operator, all, y, array).
func (d *shower) arrayAny(x *call) shown {
	op, ok := x.args[1].(*constant)
	all, ok2 := x.args[2].(*constant)
	if !ok || !ok2 {
		return d.fail()
	}
	array := oidArgument(x, 4)
	word := " ANY ("
	if all.val.Int() != 0 {
		word = " ALL ("
	}
	out := shown{form: formArrayOperator, typ: pgtype.Bool}
	element := pgtype.ElementOf(array)
	out.text = d.argument(d.expr(typedConstant(x.args[0], element), element), out, true) + " " + op.val.Text() + word +
		d.bare(d.expr(typedConstant(x.args[3], array), array)) + ")"
	return out
}

// arrayAggregate shows json_group_array over what collector.item returns as array_agg.
func (d *shower) arrayAggregate(list *call) shown {
	whole := *list
	switch item := list.args[0].(type) {
	case *call:
		if item.name == "q_array_item" {
			whole.args = item.args
		}
	case *binary:
		if item.op == "||" {
			whole.args = []expr{item.l}
		}
	}
	if whole.distinct && len(whole.order) == 1 && sqlOf(withoutStoredKey(whole.order[0].x)) == sqlOf(whole.args[0]) {
		whole.order = nil // the planner has added it
	}
	out := d.namedFunction("array_agg", &whole)
	if out.typ = pgtype.ArrayOf(out.typ); out.typ == 0 {
		out.typ = d.typeOf(whole.args[0])
	}
	return out
}

// withoutStoredKey returns the expression by whose key a stored query sorts.
func withoutStoredKey(e expr) expr {
	if c, ok := e.(*call); ok && (c.name == "q_array_order" || c.name == "q_interval_order") {
		return c.args[0]
	}
	return e
}

// setFunction shows json_each over the array of a set-returning function in FROM. The columns have the names value and ordinality.
func (d *shower) setFunction(x *functionRef) (string, *Relation) {
	if x.call.name != "json_each" || len(x.call.args) != 1 {
		d.fail()
		return "", nil
	}
	if text, rel := d.routineInFrom(x.call.args[0]); rel != nil {
		return text, rel
	}
	list, ok := x.call.args[0].(*call)
	if !ok || len(list.args) == 0 {
		d.fail()
		return "", nil
	}
	text, element := "", uint32(0)
	args := func(name string, list []expr, types ...uint32) string {
		shown := make([]string, len(list))
		for i, a := range list {
			typ := types[min(i, len(types)-1)]
			shown[i] = d.bare(d.converted(typedConstant(a, typ), typ))
		}
		return name + "(" + strings.Join(shown, ", ") + ")"
	}
	switch list.name {
	case "q_array_elements":
		array := oidArgument(list, 1)
		text, element = args("unnest", list.args[:1], array), pgtype.ElementOf(array)
	case "q_series":
		element = pgtype.Int4
		if slices.ContainsFunc(list.args, func(a expr) bool { return d.typeOf(a) == pgtype.Int8 }) {
			element = pgtype.Int8
		}
		text = args("generate_series", list.args, element)
	case "q_numeric_series":
		text, element = args("generate_series", list.args, pgtype.Numeric), pgtype.Numeric
	case "q_time_series":
		text, element = args("generate_series", list.args[:3], pgtype.Timestamp, pgtype.Timestamp, pgtype.Interval), pgtype.Timestamp
	case "q_json_array_elements", "q_jsonb_array_elements", "q_json_array_elements_text", "q_jsonb_array_elements_text", "q_json_object_keys",
		"q_jsonb_object_keys", "q_jsonb_path_query":
		signatures := pgfunc.Emitted(list.name)
		f := signatures[len(signatures)-1] // has the most arguments
		text, element = args(strings.TrimPrefix(list.name, "q_"), list.args, f.Args...), pgtype.ElementOf(f.Result)
	case "q_regexp_split":
		text, element = args("regexp_split_to_table", list.args, pgtype.Text), pgtype.Text
	case "q_string_to_array":
		text, element = args("string_to_table", list.args, pgtype.Text), pgtype.Text
	case "q_array":
		value := d.expr(list.args[0], 0)
		if text, element = value.text, value.typ; !value.call {
			d.fail()
		}
	default:
		d.fail()
	}
	if pgtype.IsRow(element) { // its fields are the columns
		d.fail()
	}
	text += " WITH ORDINALITY"
	if hasColumn(list) {
		text = "LATERAL " + text
	}
	return text, &Relation{Kind: View, Columns: []Column{{Name: "value", Type: pgtype.Of(element)}, {Name: "ordinality", Type: pgtype.Of(pgtype.Int8)}}}
}

func hasColumn(e expr) bool {
	if _, ok := e.(*columnRef); ok {
		return true
	}
	return slices.ContainsFunc(children(e), hasColumn)
}

// ordinality shows key + 1 of json_each.
func (d *shower) ordinality(op string, l, r expr) (shown, bool) {
	key, ok1 := l.(*columnRef)
	one, ok2 := r.(*constant)
	if op != "+" || !ok1 || !ok2 || key.column != "key" || one.val.Int() != 1 || d.from == nil {
		return shown{}, false
	}
	for from := d.from; from != nil; from = from.outer {
		for _, t := range from.tables {
			if t.alias == FoldName(key.table) && t.relation.column("ordinality") == 1 && t.relation.column("value") == 0 && t.relation.OID == 0 {
				return d.column(&columnRef{table: key.table, column: "ordinality"}), true
			}
		}
	}
	return shown{}, false
}
