package sqlplan

import (
	"strconv"
	"strings"

	"github.com/quorate/quorate/internal/value"
	"github.com/quorate/quorate/sqlplan/pgfunc"
	"github.com/quorate/quorate/sqlplan/pgtype"
)

// checkedOperators are the operators that the planner's functions stand for.
var checkedOperators = map[string]string{
	"q_add": "+", "q_sub": "-", "q_mul": "*", "q_div": "/", "q_mod": "%", "q_power": "^", "q_shl": "<<", "q_shr": ">>",
	"q_numeric_add": "+", "q_numeric_sub": "-", "q_numeric_mul": "*", "q_numeric_div": "/", "q_numeric_mod": "%",
	"q_decimal_add": "+", "q_decimal_sub": "-", "q_decimal_mul": "*", "q_decimal_div": "/", "q_decimal_mod": "%", "q_decimal_pow": "^",
	"q_timestamptz_add": "+", "q_timestamp_add": "+", "q_date_add_interval": "+", "q_time_add": "+", "q_date_add": "+",
	"q_interval_add": "+", "q_timestamp_sub": "-", "q_date_sub": "-", "q_interval_mul": "*", "q_interval_div": "/",
}

// timeOperands are the types of the operands where literals do not show it.
var timeOperands = map[string][2]uint32{
	"q_timestamptz_add": {pgtype.Timestamptz, pgtype.Interval}, "q_timestamp_add": {pgtype.Timestamp, pgtype.Interval},
	"q_date_add_interval": {pgtype.Date, pgtype.Interval}, "q_time_add": {pgtype.Time, pgtype.Interval}, "q_date_add": {pgtype.Date, pgtype.Int4},
	"q_interval_add": {pgtype.Interval, pgtype.Interval}, "q_timestamp_sub": {pgtype.Timestamp, pgtype.Timestamp},
	"q_date_sub": {pgtype.Date, pgtype.Date}, "q_interval_mul": {pgtype.Interval, pgtype.Float8}, "q_interval_div": {pgtype.Interval, pgtype.Float8},
}

// typedConstant gives a literal its type.
func typedConstant(e expr, typ uint32) expr {
	c, ok := e.(*constant)
	switch {
	case !ok:
		return e
	case c.val.Kind() == value.Text && c.typ.OID != pgtype.Numeric:
		return &constant{node: node{typ: pgtype.Of(typ)}, val: c.val}
	case typ == pgtype.Float8:
		return &cast{x: e, to: pgtype.Of(typ)}
	}
	return e
}

// patternOperators are the operators that functions with a pattern and a text stand for.
var patternOperators = map[string]string{"regexp": "~", "q_iregexp": "~*", "q_ilike": "~~*"}

// keywords are functions that PostgreSQL shows as key words without parentheses.
var keywords = map[string]string{"current_date": "CURRENT_DATE", "current_time": "CURRENT_TIME", "current_timestamp": "CURRENT_TIMESTAMP",
	"localtimestamp": "LOCALTIMESTAMP", "localtime": "LOCALTIME"}

func (d *shower) call(x *call, as uint32) shown {
	if released := pgfunc.Released(x.name); released != x.name {
		same := *x
		same.name, x = released, &same
	}
	if x.over == nil && x.filter == nil && !x.distinct && x.order == nil && len(x.args) > 0 {
		if out, ok := d.syntax(x, as); ok {
			return out
		}
	}
	return d.function(x)
}

// syntax shows functions by which the planner implements operators and other syntax. ok is false for other functions.
func (d *shower) syntax(x *call, as uint32) (out shown, ok bool) {
	if op := checkedOperators[x.name]; op != "" && len(x.args) >= 2 {
		left, right := x.args[0], x.args[1]
		if c, ok := right.(*call); ok && op == "+" && len(c.args) == 1 && (pgfunc.Released(c.name) == "q_interval_neg" || c.name == "q_neg" && x.name == "q_date_add") {
			op, right = "-", c.args[0]
		}
		if types, ok := timeOperands[x.name]; ok {
			left, right = typedConstant(left, types[0]), typedConstant(right, types[1])
		}
		if (strings.HasPrefix(x.name, "q_numeric_") || strings.HasPrefix(x.name, "q_decimal_")) && isInteger(d.typeOf(left)) && isInteger(d.typeOf(right)) { // of 2.0, 2 is stored
			left, right = &cast{x: left, to: pgtype.Of(pgtype.Numeric)}, &cast{x: right, to: pgtype.Of(pgtype.Numeric)}
		}
		return d.binary(op, left, right), true
	}
	if op := patternOperators[x.name]; op != "" && len(x.args) == 2 {
		return d.binary(op, x.args[1], x.args[0]), true
	}
	if o, ok := shownJSONOperators()[x.name]; ok && len(x.args) == 2 {
		return d.jsonOperator(o, x.args[0], x.args[1]), true
	}
	if f := pgfunc.OperatorOf(x.name); f != nil && len(f.Args) == len(x.args) {
		return d.declaredOperator(f, x.args), true
	}
	if out, ok := d.rowSyntax(x); ok {
		return out, true
	}
	if out, ok := d.arraySyntax(x); ok {
		return out, true
	}
	switch x.name {
	case "current_setting":
		if sqlOf(x.args[0]) == quoteText(userSetting) {
			return shown{text: "CURRENT_USER", typ: pgtype.Name, name: "current_user", call: true}, true
		}
	case "q_call":
		return d.routineCall(x), true
	case "nextval", "currval":
		return d.sequenceCall(x), true
	case "q_interval_order":
		return d.expr(x.args[0], pgtype.Interval), true
	case "q_decimal", "q_inexact", "q_nearest", "q_equal_number":
		return d.converted(x.args[0], pgtype.Numeric), true
	case "q_neg", "q_interval_neg", "q_decimal_neg":
		if c, ok := x.args[0].(*constant); ok && c.val.Kind() == value.Real {
			return d.prefixed("-", typedConstant(c, pgtype.Float8)), true
		}
		return d.prefixed("-", x.args[0]), true
	case "coalesce":
		return d.choice("COALESCE", x.args, as), true
	case "nullif":
		return d.choice("NULLIF", x.args, as), true
	case "max", "min":
		if len(x.args) > 1 {
			return d.choice(map[string]string{"max": "GREATEST", "min": "LEAST"}[x.name], withoutFallbacks(x.args), as), true
		}
	case "q_numeric_sum", "q_numeric_avg":
		if c, ok := x.args[0].(*call); ok {
			return d.namedFunction(strings.TrimPrefix(x.name, "q_numeric_"), c), true
		}
	case "q_part", "q_part_zone", "q_part_time", "q_part_interval", "q_extract", "q_extract_zone", "q_extract_date", "q_extract_time", "q_extract_interval":
		if unit, ok := x.args[0].(*constant); ok && len(x.args) > 1 {
			return shown{text: "EXTRACT(" + unit.val.Text() + " FROM " + d.bare(d.expr(x.args[1], 0)) + ")", typ: pgtype.Numeric, name: "extract", call: true}, true
		}
	case "trim", "btrim":
		text := "TRIM(BOTH "
		if len(x.args) > 1 {
			text += d.bare(d.expr(x.args[1], pgtype.Text)) + " "
		}
		return shown{text: text + "FROM " + d.bare(d.expr(x.args[0], pgtype.Text)) + ")", typ: pgtype.Text, name: "btrim", call: true}, true
	case "q_position":
		text := "POSITION((" + d.bare(d.expr(x.args[0], pgtype.Text)) + ") IN (" + d.bare(d.expr(x.args[1], pgtype.Text)) + "))"
		return shown{text: text, typ: pgtype.Int4, name: "position", call: true}, true
	case "q_overlay":
		text := "OVERLAY("
		for i, word := range []string{"", " PLACING ", " FROM ", " FOR "}[:len(x.args)] {
			text += word + d.bare(d.expr(x.args[i], pgtype.Text))
		}
		return shown{text: text + ")", typ: pgtype.Text, name: "overlay", call: true}, true
	case "q_to_zone", "q_from_zone":
		typ := pgtype.Timestamp
		if x.name == "q_from_zone" {
			typ = pgtype.Timestamptz
		}
		at := shown{form: formOperator, op: "AT TIME ZONE"}
		text := d.argument(d.expr(x.args[1], 0), at, true) + " AT TIME ZONE " + d.argument(d.expr(x.args[0], pgtype.Text), at, false)
		return shown{text: "(" + text + ")", typ: typ, name: "timezone", call: true}, true
	}
	for _, explicit := range []bool{true, false} {
		if name, isCast := strings.CutPrefix(x.name, castPrefix(explicit)); isCast && len(x.args) >= 2 {
			return d.castCall(x, name), true
		}
	}
	return out, false
}

// castPrefix begins the names of the functions that convert values.
func castPrefix(explicit bool) string {
	return strings.TrimSuffix(pgfunc.CastName(pgtype.Text, explicit), "text")
}

// castCall shows q_cast_T(x, type of x, modifier).
func (d *shower) castCall(x *call, name string) shown {
	oid, _ := pgtype.CatalogByName(name)
	from, ok := x.args[1].(*constant)
	if oid == 0 || !ok {
		return d.fail()
	}
	if field, ok := x.args[0].(*binary); ok && field.op == "->" {
		return d.jsonField(field, oid)
	}
	if from.val.Int() == 0 { // of a database that was made with SQLite
		return d.expr(x.args[0], oid)
	}
	to := pgtype.Of(oid)
	if len(x.args) > 2 {
		if mod, ok := x.args[2].(*constant); ok && mod.val.Kind() == value.Integer {
			to.Mod = int32(mod.val.Int())
		}
	}
	operand := d.expr(x.args[0], uint32(from.val.Int()))
	if operand.call && keywords[operand.name] == operand.text && operand.typ == oid && to.Mod >= 0 { // CURRENT_TIMESTAMP(3)
		operand.text += "(" + strconv.Itoa(int(to.Mod)) + ")"
		return operand
	}
	return d.cast(operand, to)
}

// withoutFallbacks returns the arguments of GREATEST and LEAST, to which the planner adds fallbacks for NULL.
func withoutFallbacks(args []expr) []expr {
	plain := make([]expr, len(args))
	for i, a := range args {
		plain[i] = a
		if c, ok := a.(*call); ok && c.name == "coalesce" && len(c.args) == len(args) {
			plain[i] = c.args[0]
		}
	}
	return plain
}

// choice shows COALESCE, NULLIF, GREATEST and LEAST.
func (d *shower) choice(name string, list []expr, as uint32) shown {
	as = d.unified(list, as)
	args := make([]string, len(list))
	for i, a := range list {
		args[i] = d.bare(d.converted(a, as))
	}
	return shown{text: name + "(" + strings.Join(args, ", ") + ")", typ: as, name: strings.ToLower(name), call: true}
}

// function shows the call of a function that PostgreSQL also has.
func (d *shower) function(x *call) shown {
	if x.star {
		return d.clauses(x, shown{text: x.name + "(*)", typ: pgtype.Int8, name: x.name, call: true, notNull: true}, nil)
	}
	if word := keywords[x.name]; word != "" && len(x.args) == 0 {
		return shown{text: word, name: x.name, call: true}
	}
	if x.name == "group_concat" && x.distinct && len(x.args) == 1 { // SQLite takes one argument after DISTINCT
		whole := *x
		whole.args = []expr{x.args[0], &constant{val: value.String(",")}}
		return d.namedFunction("string_agg", &whole)
	}
	var found *pgfunc.Function
	for _, f := range pgfunc.Emitted(x.name) {
		if f.Name == "array_agg" || !takes(f, x) {
			continue
		}
		if f.Name == x.written {
			found = f
			break
		}
		if found == nil {
			found = f
		}
		if x.written == "" && d.exactly(f, x) {
			found = f
			break
		}
	}
	if found == nil {
		return d.fail()
	}
	return d.declared(x, found)
}

// namedFunction shows a call as that of a function with another name.
func (d *shower) namedFunction(name string, x *call) shown {
	return d.declared(x, &pgfunc.Function{Name: name, Args: []uint32{pgtype.Any}, Variadic: true, Result: pgtype.Any})
}

// argumentCount returns how many arguments of a stored call of f users see.
func argumentCount(f *pgfunc.Function, x *call) int {
	n := len(x.args)
	if f.TimeZone {
		n--
	}
	if f.TypeArgs {
		n /= 2
	}
	return n
}

// takes reports whether the stored call may be one of f.
func takes(f *pgfunc.Function, x *call) bool {
	n := argumentCount(f, x)
	return n == len(f.Args) || f.Variadic && n >= len(f.Args)-1
}

// exactly reports whether the arguments have the types that f declares.
func (d *shower) exactly(f *pgfunc.Function, x *call) bool {
	for i := range argumentCount(f, x) {
		if d.typeOf(x.args[i]) != argument(f, i) {
			return false
		}
	}
	return true
}

func (d *shower) declared(x *call, f *pgfunc.Function) shown {
	if word := keywords[f.Name]; word != "" {
		return shown{text: word, typ: f.Result, name: f.Name, call: true}
	}
	args, list := make([]shown, argumentCount(f, x)), make([]string, argumentCount(f, x))
	result := f.Result
	for i := range args {
		want := argument(f, i)
		if want == pgtype.Any {
			want = 0
		}
		if (want == pgtype.AnyArray || want == pgtype.AnyElement) && f.TypeArgs {
			want = oidArgument(x, len(args)+i)
		}
		args[i] = d.expr(typedConstant(x.args[i], want), want)
		if args[i].typ == pgtype.Varchar && (want == pgtype.Text || f.Name == "min" || f.Name == "max") ||
			args[i].typ == pgtype.BPChar && want == pgtype.Text && f.Name != "length" && f.Name != "octet_length" {
			args[i] = d.cast(args[i], pgtype.Of(pgtype.Text))
		}
		if f.Result == pgtype.Any && i == 0 {
			result = args[i].typ
		}
		list[i] = d.bare(args[i])
	}
	distinct := ""
	if x.distinct {
		distinct = "DISTINCT "
	}
	if result == pgtype.AnyArray {
		result = d.unified(x.args[:1], 0)
	}
	out := shown{text: d.schema.BuiltInName(d.table, f.Name) + "(" + distinct + strings.Join(list, ", "), typ: result, name: f.Name, call: true, notNull: notNull(x)}
	return d.clauses(x, out, args)
}

// clauses adds ORDER BY, the closing parenthesis, FILTER and OVER to a call.
func (d *shower) clauses(x *call, out shown, args []shown) shown {
	if x.order != nil {
		out.text += " ORDER BY " + d.order(x.order, func(o orderItem) (shown, bool) {
			for i, a := range args {
				if sqlOf(x.args[i]) == sqlOf(o.x) {
					return a, true
				}
			}
			return shown{}, false
		})
	}
	if !x.star {
		out.text += ")"
	}
	if x.filter != nil {
		out.text += " FILTER (WHERE " + d.bare(d.expr(x.filter, pgtype.Bool)) + ")"
	}
	if x.over != nil {
		out.text += " OVER " + d.window(x.over)
	}
	return out
}
