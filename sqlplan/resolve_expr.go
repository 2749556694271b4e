package sqlplan

import (
	"slices"
	"strings"
	"unicode/utf8"

	"github.com/quorate/quorate/internal/errcode"
	"github.com/quorate/quorate/sqlplan/pgtype"
)

func boolType() pgtype.Type { return pgtype.Of(pgtype.Bool) }

// unmeasured is expr without the limit for the size.
func (r *resolver) unmeasured(e expr, sc *scope) expr {
	if r.err != nil {
		return e
	}
	if x, ok := e.(*constant); ok {
		return r.literal(x)
	}
	if t := e.base().typ.OID; t != 0 && t != pgtype.Unknown {
		return e // a constant, or already resolved
	}
	switch x := e.(type) {
	case *param:
		if r.own > 0 {
			return r.argumentOf(x.n)
		}
		if r.inRoutine() {
			return r.numberedVariable(x)
		}
		return r.param(x)
	case *columnRef:
		if x.col != nil {
			return x
		}
		return r.column(x, sc)
	case *unary:
		return r.unary(x, sc)
	case *binary:
		if _, isRow := x.l.(*row); isRow && (slices.Contains(comparisons, x.op) || x.op == "IS" || x.op == "IS NOT") {
			if q, ok := x.r.(*subquery); ok {
				return r.compareWithQuery(x, q.sub, sc)
			}
			x.l, x.r = r.tuple(x.l, sc), r.tuple(x.r, sc)
			return r.binary(x)
		}
		x.l = r.exprOrIndex(x.op == "MATCH", x.l, sc)
		x.r = r.expr(x.r, sc)
		return r.binary(x)
	case *logical:
		for i, a := range x.args {
			x.args[i] = r.boolean(r.expr(a, sc), x.op)
		}
		x.typ = boolType()
	case *isTest:
		x.x = r.expr(x.x, sc)
		if x.what != "NULL" {
			x.x = r.boolean(x.x, "IS "+x.what)
		} else if pgtype.IsRow(x.x.base().typ.OID) {
			return r.rowIsNull(x)
		}
		x.typ = boolType()
	case *between:
		return r.between(x, sc)
	case *in:
		return r.in(x, sc)
	case *like:
		return r.like(x, sc)
	case *caseExpr:
		return r.caseExpr(x, sc)
	case *cast:
		return r.cast(x, sc)
	case *call:
		return r.call(x, sc)
	case *exists:
		r.query(x.sub, sc)
		x.typ = boolType()
	case *subquery:
		cols := r.query(x.sub, sc)
		if r.err == nil && len(cols) != 1 {
			r.fail(x.pos, errcode.SyntaxError, "subquery must return only one column")
			return x
		}
		if r.err == nil {
			x.typ = cols[0].typ
			x.single = singleRow(x.sub)
		}
	case *row:
		return r.packed(r.tuple(x, sc))
	case *collate:
		inner := r.expr(x.x, sc)
		if t := inner.base().typ.OID; r.err == nil && t != 0 && !pgtype.IsString(t) {
			r.fail(x.pos, errcode.DatatypeMismatch, "collations are not supported by type %s", formatType(inner.base().typ))
		}
		return inner
	case *arrayList:
		return r.arrayValue(x, pgtype.Type{}, sc)
	case *arrayQuery:
		return r.arrayQuery(x, sc)
	case *subscript:
		return r.subscript(x, sc)
	case *changedPart:
		return r.changedPart(x, sc)
	case *quantified:
		return r.quantified(x, sc)
	case *fieldOf:
		return r.field(x, sc)
	case *defaultValue:
		r.fail(x.pos, errcode.SyntaxError, "DEFAULT is not allowed in this context")
	case *star:
		return r.starValue(x, sc)
	case *raise:
		if x.message != nil {
			x.message = r.coerce(r.expr(x.message, sc), pgtype.Of(pgtype.Text), implicit)
		}
		x.typ = pgtype.Of(pgtype.Text)
	}
	return e
}

func (r *resolver) param(x *param) expr {
	e := r.declare(x)
	if pgtype.ElementOf(x.typ.OID) != 0 {
		r.needsArrays(x.pos)
	}
	return e
}

// declare gives a parameter the type that is known for it so far.
func (r *resolver) declare(x *param) expr {
	if r.stored != "" {
		r.fail(x.pos, errcode.UndefinedParameter, "there is no parameter $%d", x.n).
			WithDetail("Parameters are not allowed in %s.", r.stored)
		return x
	}
	if x.n > directParams {
		r.needsLevel(x.pos, "a parameter after $32000")
	}
	for len(r.params) < x.n {
		r.params = append(r.params, pgtype.Type{Mod: -1})
	}
	if t := r.params[x.n-1]; t.OID != 0 {
		x.typ = t
	} else {
		x.typ = pgtype.Of(pgtype.Unknown)
	}
	return x
}

// boolean checks that e can be a condition.
func (r *resolver) boolean(e expr, where string) expr {
	t := e.base().typ
	if r.err != nil || t.OID == pgtype.Bool || t.OID == 0 {
		return e
	}
	if t.OID != pgtype.Unknown {
		r.fail(e.base().pos, errcode.DatatypeMismatch, "argument of %s must be type boolean, not type %s", where, formatType(t))
		return e
	}
	return r.coerce(e, boolType(), implicit)
}

func (r *resolver) unary(x *unary, sc *scope) expr {
	x.x = r.expr(x.x, sc)
	return r.prefix(x)
}

// prefix gives a prefix operator its type. The operand is resolved already.
func (r *resolver) prefix(x *unary) expr {
	if r.err != nil {
		return x
	}
	if x.op == "NOT" {
		x.x = r.boolean(x.x, "NOT")
		x.typ = boolType()
		return x
	}
	if name := prefixFunctions[x.op]; name != "" {
		if x.op != "@" && numberRank(x.x.base().typ.OID) > 0 {
			x.x = r.toFloat(x.x)
		}
		return r.call(&call{node: node{pos: x.pos}, name: name, args: []expr{x.x}}, nil)
	}
	if e := r.declaredOperator(x.pos, x.op, x.x); e != nil {
		return e
	}
	t := x.x.base().typ
	if t.OID == pgtype.Unknown {
		x.x = r.coerce(x.x, pgtype.Of(pgtype.Float8), implicit)
		t = x.x.base().typ
	}
	switch {
	case t.OID == 0, numberRank(t.OID) > 0 && (x.op != "~" || isInteger(t.OID)):
	case t.OID == pgtype.Interval && x.op == "-":
		return &emitCall{node: node{x.pos, t}, name: r.timeFunction("q_interval_neg"), args: []expr{x.x}}
	case missingOperator(x.op, pgtype.Type{}, t):
		r.unsupported(x.pos, "the operator %s of %s", x.op, operandName(t))
	default:
		r.fail(x.pos, errcode.UndefinedFunction, "operator does not exist: %s %s", x.op, formatType(t)).
			WithHint("No operator matches the given name and argument type. You might need to add an explicit type cast.")
	}
	x.typ = pgtype.Type{OID: t.OID, Mod: -1}
	if x.op == "-" && r.isDecimal(x) {
		return &emitCall{node: x.node, name: "q_decimal_neg", args: []expr{x.x}}
	}
	if x.op == "-" && isFloat(t.OID) && r.hasTimes() { // SQLite subtracts from 0, which loses the sign of a zero
		return &emitCall{node: x.node, name: r.timeFunction("q_neg"), args: []expr{x.x}}
	}
	if x.op == "-" && isInteger(t.OID) {
		return &emitCall{node: node{x.pos, x.typ}, name: "q_neg", args: []expr{x.x}}
	}
	if x.op == "+" {
		return r.withoutModifier(x.x)
	}
	return x
}

func (r *resolver) between(x *between, sc *scope) expr {
	x.x, x.lo, x.hi = r.tuple(x.x, sc), r.tuple(x.lo, sc), r.tuple(x.hi, sc)
	if r.err != nil {
		return x
	}
	list := []expr{x.x, x.lo, x.hi}
	r.comparable(list, x.pos, ">=")
	x.x, x.lo, x.hi = list[0], list[1], list[2]
	x.typ = boolType()
	if x.symmetric {
		both := &logical{node: x.node, op: "OR", args: []expr{x, &between{node: x.node, x: x.x, lo: x.hi, hi: x.lo, not: x.not}}}
		if x.not {
			both.op = "AND"
		}
		return both
	}
	return x
}

func (r *resolver) in(x *in, sc *scope) expr {
	x.x = r.tuple(x.x, sc)
	x.typ = boolType()
	if x.sub != nil {
		return r.inQuery(x, sc)
	}
	if x.array != nil {
		x.x = r.packed(x.x)
		if e := r.inArray(x, sc); e != nil {
			return e
		}
	}
	for i, e := range x.list {
		x.list[i] = r.tuple(e, sc)
	}
	if r.err != nil {
		return x
	}
	list := append([]expr{x.x}, x.list...)
	r.comparable(list, x.pos, "=")
	x.x, x.list = list[0], list[1:]
	return x
}

func (r *resolver) inQuery(x *in, sc *scope) expr {
	cols := r.query(x.sub, sc)
	if r.err != nil {
		return x
	}
	left := []expr{x.x}
	tuple, isRow := x.x.(*row)
	if isRow {
		left = tuple.items
	}
	if len(cols) != len(left) {
		word := "many"
		if len(cols) < len(left) {
			word = "few"
		}
		r.fail(x.pos, errcode.SyntaxError, "subquery has too %s columns", word)
		return x
	}
	want := make([]pgtype.Type, len(cols))
	for i := range cols {
		pair := []expr{left[i], &columnRef{node: node{left[i].base().pos, cols[i].typ}}}
		if want[i] = r.comparable(pair, x.pos, "="); hasKey(want[i], "=") {
			r.unsupported(x.pos, "IN (SELECT …) of %s", formatType(want[i])).WithHint("Use EXISTS, or = ANY (ARRAY(SELECT …)).")
		}
		left[i] = pair[0]
	}
	if !isRow {
		x.x = left[0]
	}
	x.sub = r.coerceQuery(x.sub, want, implicit)
	return x
}

func (r *resolver) like(x *like, sc *scope) expr {
	x.x, x.pattern = r.expr(x.x, sc), r.expr(x.pattern, sc)
	if x.escape != nil {
		x.escape = r.expr(x.escape, sc)
	}
	r.likeBytes(x)
	x.fold = x.fold || x.x.base().typ.OID == pgtype.CIText
	if x.escape != nil {
		x.escape = r.coerce(x.escape, pgtype.Of(pgtype.Text), implicit)
	}
	if r.err != nil {
		return x
	}
	op := "~~"
	if x.fold {
		op = "~~*"
	}
	x.x = r.textOperand(x.x, x.pattern, op, x.pos, true)
	x.pattern = r.textOperand(x.pattern, x.x, op, x.pos, false)
	x.typ = boolType()
	if r.err != nil {
		return x
	}
	return x.ranged()
}

// ranged adds the range of the prefix to column LIKE 'prefix%', so that SQLite can use an index. SQLite does this
// itself only for its own LIKE.
func (x *like) ranged() expr {
	column, ok1 := x.x.(*columnRef)
	pattern, ok2 := x.pattern.(*constant)
	if !ok1 || !ok2 || x.not || x.fold || x.escape != nil || pattern.val.IsNull() || !isText(column.typ.OID) {
		return x
	}
	prefix, _, _ := strings.Cut(pattern.val.Text(), "%")
	prefix, _, _ = strings.Cut(prefix, "_")
	prefix, _, _ = strings.Cut(prefix, `\`)
	last, size := utf8.DecodeLastRuneInString(prefix)
	if size == 0 || last == utf8.MaxRune || last == utf8.RuneError {
		return x
	}
	next := last + 1
	if next == 0xD800 { // skip the surrogates, which are not characters
		next = 0xE000
	}
	bound := func(op, s string) expr {
		return &binary{node: node{x.pos, boolType()}, op: op, l: column, r: text(pattern.pos, s)}
	}
	end := prefix[:len(prefix)-size] + string(next)
	return &logical{node: x.node, op: "AND", args: []expr{bound(">=", prefix), bound("<", end), x}}
}

// textOperand checks that one side of a text operator is text.
func (r *resolver) textOperand(e, other expr, op string, pos int, left bool) expr {
	t := e.base().typ
	if _, isConstant := e.(*constant); t.OID == pgtype.Unknown || t.OID == pgtype.CIText || t.OID == pgtype.RegType && isConstant {
		return r.coerce(e, pgtype.Of(pgtype.Text), implicit)
	}
	if t.OID != 0 && !isText(t.OID) {
		l, rt := t, other.base().typ
		if !left {
			l, rt = rt, l
		}
		r.noOperator(pos, op, l, rt)
	}
	if left {
		return padded(e)
	}
	return e
}

func (r *resolver) noOperator(pos int, op string, l, rt pgtype.Type) {
	if missingOperator(op, l, rt) {
		r.unsupported(pos, "the operator %s of %s and %s", op, operandName(l), operandName(rt))
		return
	}
	r.fail(pos, errcode.UndefinedFunction, "operator does not exist: %s %s %s", operandName(l), op, operandName(rt)).
		WithHint("No operator matches the given name and argument types. You might need to add explicit type casts.")
}

func operandName(t pgtype.Type) string {
	if t.OID == 0 {
		return "unknown"
	}
	return formatType(t)
}

// comparable converts the operands of a comparison to a common type (PostgreSQL manual, section 10.2) and returns it.
func (r *resolver) comparable(list []expr, pos int, op string) pgtype.Type {
	types := typesOf(list)
	if slices.ContainsFunc(types, func(t pgtype.Type) bool { return pgtype.IsRow(t.OID) }) {
		return r.comparableRows(list, pos, op)
	}
	t, ok := commonType(types)
	if !ok || !sameElements(types) {
		other := conflicting(types)
		if other < 0 {
			other = len(types) - 1
		}
		r.noOperator(pos, op, types[0], types[other])
		return t
	}
	// Operators take strings as text, unless all are name or character(n).
	if isText(t.OID) && t.OID != pgtype.Text && slices.ContainsFunc(types, func(u pgtype.Type) bool {
		return u.OID == pgtype.Text || u.OID == pgtype.Varchar && t.OID != pgtype.BPChar
	}) {
		t.OID = pgtype.Text
	}
	if t.OID == pgtype.JSON {
		r.noOperator(pos, op, t, t)
		return t
	}
	if t.OID == pgtype.ArrayOf(pgtype.JSON) {
		r.fail(pos, errcode.UndefinedFunction, "could not identify an equality operator for type json")
		return t
	}
	if t.OID == 0 {
		r.untyped(list)
		r.affinity = r.affinity || slices.ContainsFunc(list, fromQuery)
		return t
	}
	decimals := slices.ContainsFunc(list, r.isDecimal)
	if decimals && isFloat(t.OID) {
		t.OID = pgtype.Float8
	} else if decimals && r.compareNumbers(list, op) {
		return t
	}
	for i, e := range list {
		if u := e.base().typ; numberRank(u.OID) > 0 && numberRank(t.OID) > 0 && !decimals {
			continue // SQLite compares integers and doubles by value
		}
		if list[i] = r.coerce(e, pgtype.Of(t.OID), implicit); hasKey(t, op) {
			list[i] = r.sortKey(list[i])
		}
		if i == 0 { // SQLite compares by the collation of the left operand
			list[i] = r.comparedBy(list[i], op)
		}
	}
	return t
}

// sameElements reports whether operators can compare values of the types if they are arrays: elements are converted to a common type,
// but arrays are not.
func sameElements(types []pgtype.Type) bool {
	first := uint32(0)
	for _, t := range types {
		element := pgtype.ElementOf(t.OID)
		if element != 0 && first != 0 && element != first && !pgtype.IsVector(t.OID) && !pgtype.IsRow(element) {
			return false
		}
		first = max(first, element)
	}
	return true
}

// fromQuery reports whether an expression is a query or a column of one.
func fromQuery(e expr) bool {
	if x, ok := e.(*columnRef); ok {
		return x.from == nil || x.from.relation == nil
	}
	_, ok := e.(*subquery)
	return ok
}

func typesOf(list []expr) []pgtype.Type {
	types := make([]pgtype.Type, len(list))
	for i, e := range list {
		types[i] = e.base().typ
	}
	return types
}

// conflicting returns the index of the first type that has no common type with types[0], or -1.
func conflicting(types []pgtype.Type) int {
	return slices.IndexFunc(types, func(t pgtype.Type) bool {
		_, ok := commonType([]pgtype.Type{types[0], t})
		return !ok
	})
}

// sortKey returns the expression by which a value is sorted. For intervals and arrays that is not their stored form.
func (r *resolver) sortKey(e expr) expr {
	t := e.base().typ
	switch {
	case !hasKey(t, "<"):
		return e
	case t.OID == pgtype.Interval:
		return &emitCall{node: *e.base(), name: r.timeFunction("q_interval_order"), args: []expr{e}}
	}
	return &emitCall{node: *e.base(), name: "q_array_order", args: []expr{e, integer(e.base().pos, int64(t.OID))}}
}

// withoutKey returns the expression of which sortKey has made the key.
func withoutKey(e expr) expr {
	if c, ok := e.(*emitCall); ok && (c.name == "q_interval_order" || c.name == "q_array_order") {
		return c.args[0]
	}
	return e
}

// untyped prepares the operands of an operator with a column that has no type. SQLite's rules apply: literals of
// unknown type are text, and parameters have the type that the client sends.
func (r *resolver) untyped(list []expr) {
	for i, e := range list {
		list[i] = r.forSQLite(e)
		if c, ok := e.(*constant); ok && c.typ.OID == pgtype.Unknown {
			c.typ = pgtype.Of(pgtype.Text)
		}
	}
}

func (r *resolver) caseExpr(x *caseExpr, sc *scope) expr {
	var conds []expr
	if x.operand != nil {
		x.operand = r.tuple(x.operand, sc)
		conds = append(conds, x.operand)
	}
	var results []expr
	for _, w := range x.whens {
		cond := r.tuple(w.cond, sc)
		if x.operand == nil {
			cond = r.boolean(cond, "CASE/WHEN")
		}
		conds = append(conds, cond)
		results = append(results, r.expr(w.then, sc))
	}
	if x.other != nil {
		results = append(results, r.expr(x.other, sc))
	}
	if r.err != nil {
		return x
	}
	if x.operand != nil {
		r.comparable(conds, x.pos, "=")
		x.operand, conds = conds[0], conds[1:]
	}
	if first, last := results[0].base().typ.OID, results[len(results)-1].base().typ.OID; x.other != nil && interchangeable(first, last) { // ELSE decides
		results[0] = r.coerce(results[0], pgtype.Of(last), implicit)
	}
	x.typ = r.unify(results, "CASE")
	for i := range x.whens {
		x.whens[i] = when{conds[i], results[i]}
	}
	if x.other != nil {
		x.other = results[len(results)-1]
	}
	return x
}

// unify converts alternatives, such as the branches of CASE, to their common type.
func (r *resolver) unify(list []expr, what string) pgtype.Type {
	types := typesOf(list)
	t, ok := commonType(types)
	if !ok {
		if i := conflicting(types); i >= 0 {
			r.unmatched(list[i].base().pos, what, types[0], types[i])
			return t
		}
		r.fail(list[0].base().pos, errcode.DatatypeMismatch, "%s types cannot be matched", what)
		return t
	}
	if t.OID == 0 {
		r.untyped(list)
		return t
	}
	if unknownParams(list) {
		return pgtype.Of(pgtype.Unknown)
	}
	for i, e := range list {
		list[i] = r.coerce(e, t, implicit)
	}
	return t
}

// unmatched fails because two alternatives have no common type.
func (r *resolver) unmatched(pos int, what string, first, other pgtype.Type) {
	if category(first.OID) == category(other.OID) {
		r.fail(pos, errcode.CannotCoerce, "%s could not convert type %s to %s", what, formatType(other), formatType(first))
		return
	}
	r.fail(pos, errcode.DatatypeMismatch, "%s types %s and %s cannot be matched", what, formatType(first), formatType(other))
}

// unknownParams reports whether all expressions are parameters of unknown type. The context can still decide their
// type.
func unknownParams(list []expr) bool {
	for _, e := range list {
		if _, ok := e.(*param); !ok || e.base().typ.OID != pgtype.Unknown {
			return false
		}
	}
	return true
}

func (r *resolver) cast(x *cast, sc *scope) expr {
	if base, domain := r.schema.Types.BaseType(x.to); domain != 0 {
		return r.schema.Types.checked(r.cast(&cast{node: x.node, x: x.x, to: base}, sc), domain)
	}
	if element := pgtype.ElementOf(x.to.OID); element != 0 {
		r.needsArrays(x.pos)
		if list, ok := x.x.(*arrayList); ok {
			return r.arrayValue(list, elementOf(x.to), sc)
		}
	}
	inner := r.expr(x.x, sc)
	if r.err != nil || !r.knowsType(x.pos, x.to) {
		return x
	}
	if isCompound(x.to.OID) || isCompound(inner.base().typ.OID) {
		return r.coerceRow(inner, x.to, explicit)
	}
	if pgtype.IsReg(x.to.OID) {
		return r.castToReg(x, inner)
	}
	if x.to.OID == pgtype.Char && inner.base().typ.OID == pgtype.Int4 && !r.hasTimes() { // q_cast_char would give the first digit
		r.unsupported(x.pos, "a cast of integer to \"char\"").WithHint("Use chr().")
		return x
	}
	if p, ok := inner.(*param); ok {
		if p.typ.OID == pgtype.Unknown {
			r.typeParam(p, x.to.OID)
		}
		if x.to.Mod < 0 && inner.base().typ.OID == x.to.OID {
			return inner
		}
	}
	if x.to == pgtype.Of(inner.base().typ.OID) {
		inner = r.withoutModifier(inner)
	}
	if c, ok := inner.(*constant); ok && c.typ.OID != pgtype.BPChar {
		return r.convertConstant(c, x.to, explicit)
	}
	if t := inner.base().typ; t.OID == 0 {
		return r.castCall(inner, t, x.to, explicit)
	}
	return r.coerce(inner, x.to, explicit)
}
