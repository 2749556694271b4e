package sqlplan

import (
	"strings"

	"github.com/quorate/quorate/internal/errcode"
	"github.com/quorate/quorate/internal/feature"
	"github.com/quorate/quorate/internal/value"
	"github.com/quorate/quorate/sqlplan/pgfunc"
	"github.com/quorate/quorate/sqlplan/pgtype"
)

// binary gives an operator its type and chooses the SQL for it. The operands are resolved already.
func (r *resolver) binary(x *binary) expr {
	if r.err != nil {
		return x
	}
	if x.op == "-" && x.l.base().typ.OID == pgtype.Unknown && isText(scalar(x.r.base().typ.OID)) {
		x.l = r.coerce(x.l, pgtype.Of(pgtype.JSONB), implicit)
	}
	if e := r.declaredOperator(x.pos, x.op, x.l, x.r); e != nil {
		return e
	}
	if name := rowOperators[x.op]; name != "" && pgtype.IsRow(x.l.base().typ.OID) {
		return r.callOwn(x.pos, name, x.l, x.r)
	}
	if e := r.jsonOperator(x); e != nil {
		return e
	}
	switch x.op {
	case "=", "<>", "<", ">", "<=", ">=", "IS", "IS NOT":
		return r.compare(x)
	case "~<~", "~>~", "~<=~", "~>=~": // all texts are compared by their bytes
		x.l, x.r, x.op = r.textOperand(x.l, x.r, x.op, x.pos, false), r.textOperand(x.r, x.l, x.op, x.pos, false), strings.Trim(x.op, "~")
		return r.compare(x)
	case "+", "-", "*", "/", "%", "^":
		return r.arithmetic(x)
	case "||":
		return r.concat(x)
	case "->", "->>":
		return r.jsonField(x)
	case "~", "~*", "!~", "!~*":
		return r.regexp(x)
	case "~~", "~~*", "!~~", "!~~*":
		return r.like(&like{node: node{pos: x.pos}, x: x.l, pattern: x.r, not: x.op[0] == '!', fold: strings.HasSuffix(x.op, "*")}, nil)
	case "&", "|", "<<", ">>":
		return r.bitwise(x)
	case "MATCH":
		x.r = r.textOperand(x.r, x.l, "MATCH", x.pos, false)
		x.typ = boolType()
		return x
	}
	if x.op == "@>" || x.op == "<@" || x.op == "&&" {
		if pgtype.ElementOf(x.l.base().typ.OID) != 0 || pgtype.ElementOf(x.r.base().typ.OID) != 0 {
			return r.compareArrays(x)
		}
	}
	switch x.op {
	case "#>", "#>>", "@>", "<@", "?", "?|", "?&", "@?", "@@", "#", "#-", "&&", "||/", "|/", "^@", "@", "!!", "->>>", "-|-":
		r.unsupported(x.pos, "the operator %s", x.op)
		return x
	}
	r.noOperator(x.pos, x.op, x.l.base().typ, x.r.base().typ)
	return x
}

func (r *resolver) compare(x *binary) expr {
	x.typ = boolType()
	pair := []expr{x.l, x.r}
	r.comparable(pair, x.pos, x.op)
	x.l, x.r = pair[0], pair[1]
	return x
}

// arithmetic resolves + - * / % ^.
//
// In SQLite an integer overflow gives a double and a division by zero gives NULL. Both are errors in PostgreSQL, so
// pgfunc's checked functions are used unless the operands rule them out.
func (r *resolver) arithmetic(x *binary) expr {
	l, rt := x.l.base().typ.OID, x.r.base().typ.OID
	if timeRank(l) > 0 || timeRank(rt) > 0 || l == pgtype.Interval || rt == pgtype.Interval || l == pgtype.Time || rt == pgtype.Time {
		return r.timeArithmetic(x)
	}
	if l == 0 || rt == 0 {
		r.untypedNumber(x)
		return x
	}
	switch {
	case x.op == "^" && (l == pgtype.Unknown && (rt == l || isInteger(rt) || isFloat(rt)) || rt == pgtype.Unknown && (isInteger(l) || isFloat(l))):
		x.l, x.r = r.toFloat(x.l), r.toFloat(x.r)
	case l == pgtype.Unknown && rt == pgtype.Unknown:
		if unknownParams([]expr{x.l, x.r}) || isNullConstant(x.l) || isNullConstant(x.r) {
			x.l, x.r = r.coerce(x.l, pgtype.Of(pgtype.Int8), implicit), r.coerce(x.r, pgtype.Of(pgtype.Int8), implicit)
			break
		}
		r.fail(x.pos, errcode.AmbiguousFunction, "operator is not unique: unknown %s unknown", x.op).
			WithHint("Could not choose a best candidate operator. You might need to add explicit type casts.")
		return x
	case l == pgtype.Unknown:
		x.l = r.coerce(x.l, pgtype.Of(rt), implicit)
	case rt == pgtype.Unknown:
		x.r = r.coerce(x.r, pgtype.Of(l), implicit)
	}
	if r.err != nil {
		return x
	}
	l, rt = x.l.base().typ.OID, x.r.base().typ.OID
	result := arithmeticType(l, rt, x.op)
	if result == 0 {
		r.noOperator(x.pos, x.op, x.l.base().typ, x.r.base().typ)
		return x
	}
	x.typ = pgtype.Of(result)
	return r.chooseArithmetic(x)
}

// untypedNumber resolves arithmetic on a column without a type. SQLite's rules apply to it.
func (r *resolver) untypedNumber(x *binary) {
	for _, e := range []expr{x.l, x.r} {
		if t := e.base().typ.OID; t != 0 && t != pgtype.Unknown && numberRank(t) == 0 {
			r.noOperator(x.pos, x.op, x.l.base().typ, x.r.base().typ)
			return
		}
	}
	if x.op == "^" {
		r.unsupported(x.pos, "^ on a column without a type")
		return
	}
	r.untyped([]expr{x.l, x.r})
	x.l, x.r = r.forSQLite(x.l), r.forSQLite(x.r)
	x.typ = pgtype.Type{Mod: -1}
}

func isNullConstant(e expr) bool {
	c, ok := e.(*constant)
	return ok && c.val.IsNull()
}

// arithmeticType returns the result type of an operator on two numbers, or 0 if there is no such operator.
func arithmeticType(l, rt uint32, op string) uint32 {
	a, b := numberRank(l), numberRank(rt)
	switch {
	case a == 0 || b == 0:
		return 0
	case op == "^":
		if l == pgtype.Numeric && b <= 4 || rt == pgtype.Numeric && a <= 4 {
			return pgtype.Numeric
		}
		return pgtype.Float8
	case op == "%" && (isFloat(l) || isFloat(rt)):
		return 0
	case l == pgtype.Float4 && rt == pgtype.Float4:
		return pgtype.Float4
	case isFloat(l) || isFloat(rt):
		return pgtype.Float8
	case a >= b:
		return l
	}
	return rt
}

// operatorNames are the suffixes of pgfunc's functions for operators, such as q_add.
var operatorNames = map[string]string{"+": "add", "-": "sub", "*": "mul", "/": "div", "%": "mod", "^": "pow"}

func (r *resolver) chooseArithmetic(x *binary) expr {
	t := x.typ.OID
	emit := func(name string) expr {
		return &emitCall{node: node{x.pos, x.typ}, name: name, args: []expr{x.l, x.r}}
	}
	switch {
	case r.isDecimal(x):
		return emit("q_decimal_" + operatorNames[x.op])
	case x.op == "^":
		x.l, x.r = r.forSQLite(x.l), r.forSQLite(x.r)
		return emit("q_power")
	case t == pgtype.Numeric:
		x.typ = scaledNumeric(x.op, x.l, x.r)
		return emit("q_numeric_" + operatorNames[x.op])
	case isFloat(t):
		x.l, x.r = r.toFloat(x.l), r.toFloat(x.r)
		if x.op == "/" || r.hasTimes() {
			return r.roundFloat(emit(r.timeFunction("q_" + operatorNames[x.op])))
		}
		return r.roundFloat(x)
	case x.op == "/" || x.op == "%":
		if safeDivisor(x.r) {
			return x
		}
	case bits(x) <= 63:
		return x
	}
	return emit("q_" + operatorNames[x.op])
}

// roundFloat gives a result of type real its precision. SQLite calculates with doubles.
func (r *resolver) roundFloat(e expr) expr {
	if e.base().typ.OID != pgtype.Float4 {
		return e
	}
	e.base().typ = pgtype.Of(pgtype.Float8)
	return r.coerce(e, pgtype.Of(pgtype.Float4), assigned)
}

// toFloat converts an operand so that SQLite calculates with doubles.
func (r *resolver) toFloat(e expr) expr {
	if isFloat(e.base().typ.OID) {
		return e
	}
	return r.coerce(e, pgtype.Of(pgtype.Float8), implicit)
}

// safeDivisor reports whether e is a constant by which every integer can be divided: not 0, and not -1, for which the
// smallest bigint overflows.
func safeDivisor(e expr) bool {
	c, ok := e.(*constant)
	return ok && c.val.Kind() == value.Integer && c.val.Int() != 0 && c.val.Int() != -1
}

// bits returns a bound for an integer expression: its magnitude is below 2^bits, except for the smallest number of
// its type.
func bits(e expr) int {
	switch x := e.(type) {
	case *constant:
		n, v := 0, x.val.Int()
		for ; v != 0 && v != -1; v >>= 1 {
			n++
		}
		return n
	case *binary:
		switch x.op {
		case "+", "-":
			return max(bits(x.l), bits(x.r)) + 1
		case "*":
			return bits(x.l) + bits(x.r) + 1
		case "/", "%":
			return bits(x.l)
		}
	}
	switch e.base().typ.OID {
	case pgtype.Int2:
		return 15
	case pgtype.Int4:
		return 31
	}
	return 63
}

// timeArithmetic resolves arithmetic on dates, times and intervals.
func (r *resolver) timeArithmetic(x *binary) expr {
	l, rt := x.l.base().typ.OID, x.r.base().typ.OID
	if x.op == "*" || x.op == "/" {
		for _, e := range []*expr{&x.l, &x.r} {
			switch (*e).base().typ.OID {
			case pgtype.Unknown:
				*e = r.toFloat(*e)
			case pgtype.Time:
				*e = r.coerce(*e, pgtype.Of(pgtype.Interval), implicit)
			}
		}
		l, rt = x.l.base().typ.OID, x.r.base().typ.OID
	}
	if rt == pgtype.Time && (timeRank(l) > 1 || x.op == "-" && (l == pgtype.Date || l == pgtype.Interval)) {
		x.r = r.coerce(x.r, pgtype.Of(pgtype.Interval), implicit)
	}
	if l == pgtype.Unknown && x.op == "-" {
		x.l = r.coerce(x.l, pgtype.Of(rt), implicit)
	} else if l == pgtype.Unknown {
		x.l = r.coerce(x.l, pgtype.Of(addendType(rt)), implicit)
	}
	if rt == pgtype.Unknown {
		to := l
		if x.op == "+" {
			to = addendType(l)
		}
		x.r = r.coerce(x.r, pgtype.Of(to), implicit)
	}
	if r.err != nil {
		return x
	}
	l, rt = x.l.base().typ.OID, x.r.base().typ.OID
	if x.op == "+" && ((timeRank(rt) > 0 || rt == pgtype.Time) && (l == pgtype.Interval || isInteger(l))) {
		x.l, x.r, l, rt = x.r, x.l, rt, l
	}
	emit := func(name string, t uint32, args ...expr) expr {
		return &emitCall{node: node{x.pos, pgtype.Of(t)}, name: r.timeFunction(name), args: args}
	}
	if x.op == "+" && l == pgtype.Time && rt == pgtype.Date {
		x.l, x.r, l, rt = x.r, x.l, rt, l
	}
	if corrected := r.hasTimes(); corrected && x.op == "+" && l == pgtype.Date && rt == pgtype.Time {
		return &emitCall{node: node{x.pos, pgtype.Of(pgtype.Timestamp)}, name: "q_date_add_time", args: []expr{x.l, x.r}}
	} else if corrected && x.op == "-" && l == pgtype.Time && rt == pgtype.Time {
		return &emitCall{node: node{x.pos, pgtype.Of(pgtype.Interval)}, name: "q_time_sub", args: []expr{x.l, x.r}}
	}
	if x.op == "+" || x.op == "-" {
		switch {
		case l == pgtype.Date && isInteger(rt):
			days := x.r
			if x.op == "-" {
				days = &emitCall{node: node{x.pos, pgtype.Of(rt)}, name: "q_neg", args: []expr{days}}
			}
			return emit("q_date_add", pgtype.Date, x.l, days)
		case l == pgtype.Date && rt == pgtype.Date && x.op == "-":
			return emit("q_date_sub", pgtype.Int4, x.l, x.r)
		case rt == pgtype.Interval:
			return r.addInterval(x)
		case timeRank(l) > 0 && timeRank(rt) > 0 && x.op == "-":
			pair := []expr{x.l, x.r}
			r.comparable(pair, x.pos, "-")
			return emit("q_timestamp_sub", pgtype.Interval, pair[0], pair[1])
		}
	}
	if (x.op == "*" || x.op == "/") && l == pgtype.Interval && numberRank(rt) > 0 {
		return emit("q_interval_"+operatorNames[x.op], pgtype.Interval, x.l, r.toFloat(x.r))
	}
	if x.op == "*" && rt == pgtype.Interval && numberRank(l) > 0 {
		return emit("q_interval_mul", pgtype.Interval, x.r, r.toFloat(x.l))
	}
	if l == pgtype.Time && rt == pgtype.Time && x.op == "+" {
		r.fail(x.pos, errcode.AmbiguousFunction, "operator is not unique: time without time zone + time without time zone")
	}
	r.noOperator(x.pos, x.op, x.l.base().typ, x.r.base().typ)
	return x
}

// addendType returns the type of a literal that is added to a date or time of type oid.
func addendType(oid uint32) uint32 {
	if oid == pgtype.Date {
		return pgtype.Int4
	}
	return pgtype.Interval
}

// addInterval adds an interval to a time or interval, or subtracts it.
func (r *resolver) addInterval(x *binary) expr {
	interval := x.r
	if x.op == "-" {
		interval = &emitCall{node: node{x.pos, pgtype.Of(pgtype.Interval)}, name: r.timeFunction("q_interval_neg"), args: []expr{interval}}
	}
	l := x.l.base().typ.OID
	out := &emitCall{node: node{x.pos, pgtype.Of(l)}, args: []expr{x.l, interval}}
	switch l {
	case pgtype.Timestamptz:
		out.name = "q_timestamptz_add"
		out.args = append(out.args, r.session(x.pos, TimeZone))
	case pgtype.Timestamp:
		out.name = "q_timestamp_add"
	case pgtype.Date:
		out.name, out.typ = "q_date_add_interval", pgtype.Of(pgtype.Timestamp)
	case pgtype.Time:
		out.name = "q_time_add"
	case pgtype.Interval:
		out.name = "q_interval_add"
	default:
		r.noOperator(x.pos, x.op, x.l.base().typ, x.r.base().typ)
	}
	out.name = r.timeFunction(out.name)
	return out
}

// timeFunction returns the name of a function for an operator on times at the schema's feature level.
func (r *resolver) timeFunction(name string) string {
	if r.hasTimes() {
		return pgfunc.CorrectedTime(name)
	}
	return name
}

// hasTimes reports whether the statement can use package pgtime. Otherwise it has the dates and times of version 0.1.0.
func (r *resolver) hasTimes() bool { return r.schema.Level >= feature.ClockReset }

// concat resolves ||. At least one side must be text.
func (r *resolver) concat(x *binary) expr {
	l, rt := x.l.base().typ, x.r.base().typ
	if l.OID == 0 || rt.OID == 0 {
		r.untyped([]expr{x.l, x.r})
		x.typ = pgtype.Of(pgtype.Text)
		return x
	}
	if a, b := pgtype.ElementOf(l.OID) != 0, pgtype.ElementOf(rt.OID) != 0; a || b {
		name := "array_cat"
		if a && !b && rt.OID != pgtype.Unknown {
			name = "array_append"
		} else if b && !a && l.OID != pgtype.Unknown {
			name = "array_prepend"
		}
		r.needsArrays(x.pos)
		joined := r.callOwn(x.pos, name, x.l, x.r)
		if c, ok := joined.(*emitCall); ok {
			c.name = "q_array_join"
		}
		return joined
	}
	if pgtype.CastOf(l.OID, pgtype.Text) < implicit && pgtype.CastOf(rt.OID, pgtype.Text) < implicit {
		r.noOperator(x.pos, "||", l, rt)
		return x
	}
	x.l, x.r = r.toText(x.l), r.toText(x.r)
	x.typ = pgtype.Of(pgtype.Text)
	return x
}

// toText converts an operand of ||, which can have any type except an array.
func (r *resolver) toText(e expr) expr {
	if t := e.base().typ.OID; isText(t) {
		return e
	}
	return r.coerce(e, pgtype.Of(pgtype.Text), explicit)
}

// jsonField resolves j -> key and j ->> key (PostgreSQL manual, section 9.16).
//
// SQLite formats extracted JSON differently, and its ->> returns numbers and booleans instead of text. So the result
// of -> is cast to its type, which restores the stored form. ->> returns the text of a string, and the JSON of
// anything else.
func (r *resolver) jsonField(x *binary) expr {
	l := x.l.base().typ
	if !isJSON(l.OID) {
		if l.OID != pgtype.Unknown {
			r.noOperator(x.pos, x.op, l, x.r.base().typ)
		} else {
			r.fail(x.pos, errcode.AmbiguousFunction, "operator is not unique: unknown %s unknown", x.op).
				WithHint("Cast the left side to json or jsonb.")
		}
		return x
	}
	if t := x.r.base().typ.OID; t == pgtype.Unknown || isText(t) {
		x.r = jsonPath(r.coerce(x.r, pgtype.Of(pgtype.Text), implicit))
	} else if t != pgtype.Int4 && t != pgtype.Int2 {
		r.noOperator(x.pos, x.op, l, x.r.base().typ)
		return x
	}
	if r.err != nil {
		return x
	}
	if !repeatable(x.l) || !repeatable(x.r) {
		r.unsupported(x.pos, "%s on the result of a volatile function or a query", x.op)
		return x
	}
	field := &binary{node: node{x.pos, l}, op: "->", l: x.l, r: x.r}
	stored := &emitCall{node: node{x.pos, l}, name: "q_cast_" + pgtype.InternalName(l.OID), args: []expr{field, integer(x.pos, int64(pgtype.JSON))}}
	if x.op == "->" {
		return stored
	}
	kind := &emitCall{node: node{x.pos, pgtype.Of(pgtype.Text)}, name: "json_type", args: []expr{field}}
	plain := &binary{node: node{x.pos, pgtype.Of(pgtype.Text)}, op: "->>", l: x.l, r: x.r}
	return &caseExpr{node: node{x.pos, pgtype.Of(pgtype.Text)}, operand: kind,
		whens: []when{{text(x.pos, "text"), plain}, {text(x.pos, "null"), &constant{node: node{x.pos, pgtype.Of(pgtype.Text)}}}}, other: stored}
}

// jsonPath returns a key that SQLite cannot take for a path. If necessary it is quoted as a member of $.
func jsonPath(e expr) expr {
	if c, ok := e.(*constant); ok && !c.val.IsNull() {
		key := c.val.Text()
		if key != "" && !strings.ContainsAny(key[:1], "$[") && !strings.ContainsAny(key, "\"\\") {
			return e
		}
	}
	at := node{e.base().pos, pgtype.Of(pgtype.Text)}
	quoted := &emitCall{node: at, name: "json_quote", args: []expr{e}}
	return &binary{node: at, op: "||", l: text(at.pos, "$."), r: quoted}
}

// repeatable reports whether an expression can be written several times in the SQL: its value is the same each time.
func repeatable(e expr) bool {
	switch x := e.(type) {
	case *constant, *param, *columnRef, *sessionRef:
		return true
	case *binary:
		return repeatable(x.l) && repeatable(x.r)
	case *inlinedArgument:
		return repeatable(x.x)
	case *emitCall:
		for _, a := range x.args {
			if !repeatable(a) {
				return false
			}
		}
		return strings.HasPrefix(x.name, "q_cast_") || x.name == "json_type" || x.name == "json_quote"
	}
	return false
}

func (r *resolver) regexp(x *binary) expr {
	fold := strings.HasSuffix(x.op, "*") || x.l.base().typ.OID == pgtype.CIText
	x.l = r.textOperand(x.l, x.r, x.op, x.pos, true)
	x.r = r.textOperand(x.r, x.l, x.op, x.pos, false)
	name := "regexp"
	if fold {
		name = "q_iregexp"
	}
	name = r.timeFunction(name)
	var e expr = &emitCall{node: node{x.pos, boolType()}, name: name, args: []expr{x.r, x.l}}
	if x.op[0] == '!' {
		e = &unary{node: node{x.pos, boolType()}, op: "NOT", x: e}
	}
	return e
}

func (r *resolver) bitwise(x *binary) expr {
	l, rt := x.l.base().typ, x.r.base().typ
	if l.OID == pgtype.Unknown && isInteger(rt.OID) && shifts[x.op] == "" {
		x.l = r.coerce(x.l, pgtype.Of(rt.OID), implicit)
	}
	if rt.OID == pgtype.Unknown && isInteger(l.OID) && shifts[x.op] == "" {
		x.r = r.coerce(x.r, pgtype.Of(l.OID), implicit)
	}
	for _, e := range []*expr{&x.l, &x.r} {
		if (*e).base().typ.OID == pgtype.Unknown {
			*e = r.coerce(*e, pgtype.Of(pgtype.Int4), implicit)
		}
	}
	l, rt = x.l.base().typ, x.r.base().typ
	if r.err == nil && (!isInteger(l.OID) || !isInteger(rt.OID)) {
		r.noOperator(x.pos, x.op, l, rt)
		return x
	}
	x.typ = pgtype.Of(l.OID)
	if numberRank(rt.OID) > numberRank(l.OID) && (x.op == "&" || x.op == "|") {
		x.typ = pgtype.Of(rt.OID)
	}
	if name := shifts[x.op]; name != "" && r.err == nil && r.schema.Level >= feature.ClockReset {
		width := int64(pgtype.Size(l.OID)) * 8
		return &emitCall{node: node{x.pos, x.typ}, name: name, args: []expr{x.l, x.r, integer(x.pos, width)}}
	}
	return x
}

// shifts has pgfunc's functions for shifts.
var shifts = map[string]string{"<<": "q_shl", ">>": "q_shr"}

// compareArrays types @>, <@ and && on arrays.
func (r *resolver) compareArrays(x *binary) expr {
	r.needsArrays(x.pos)
	pair := []expr{x.l, x.r}
	t := r.comparable(pair, x.pos, "=")
	for i := range pair {
		pair[i] = withoutKey(pair[i])
	}
	name := "q_array_contains"
	switch x.op {
	case "<@":
		name = "q_array_contained"
	case "&&":
		name = "q_array_overlaps"
	}
	return &emitCall{node: node{x.pos, boolType()}, name: name, args: append(pair, integer(x.pos, int64(t.OID)))}
}
