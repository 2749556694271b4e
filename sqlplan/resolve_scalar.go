package sqlplan

import (
	"cmp"
	"slices"
	"strings"

	"github.com/quorate/quorate/internal/errcode"
	"github.com/quorate/quorate/internal/feature"
	"github.com/quorate/quorate/internal/value"
	"github.com/quorate/quorate/sqlplan/pgfunc"
	"github.com/quorate/quorate/sqlplan/pgtype"
)

// declaredOperator resolves an operator that has a signature in package pgfunc. It returns nil if none fits.
func (r *resolver) declaredOperator(pos int, op string, args ...expr) expr {
	candidates := pgfunc.Operators(op)
	if len(candidates) == 0 {
		return nil
	}
	// A literal alone does not choose such a type: '1' + 2 is no address.
	special := func(oid uint32) bool { return oid == pgtype.Bytea || pgtype.Defined(oid) != nil }
	hasSpecial := slices.ContainsFunc(args, func(e expr) bool { return special(e.base().typ.OID) })
	var best *pgfunc.Function
	bestScore := -1
	for _, f := range candidates {
		if !hasSpecial && slices.ContainsFunc(f.Args, special) {
			continue
		}
		if score := r.match(f, &call{args: args}); score > bestScore {
			best, bestScore = f, score
		}
	}
	if best == nil || slices.ContainsFunc(args, func(e expr) bool { return e.base().typ.OID == 0 }) {
		return nil
	}
	r.needsLevel(pos, "the operator "+op)
	x := &call{node: node{pos: pos}, name: op, args: slices.Clone(args)}
	e := r.applyFunction(x, best, nil)
	switch op {
	case "<<", "<<=":
		return r.withinNetwork(e, x.args[0], x.args[1])
	case ">>", ">>=":
		return r.withinNetwork(e, x.args[1], x.args[0])
	}
	return e
}

// withinNetwork adds the bounds of a network to a test for its addresses, so that SQLite can use an index.
func (r *resolver) withinNetwork(test, address, network expr) expr {
	c, isConstant := network.(*constant)
	if _, isColumn := address.(*columnRef); !isColumn || !isConstant || c.typ.OID != pgtype.Inet || c.val.IsNull() || r.stored != "" {
		return test
	}
	first, last := pgtype.NetworkBounds(c.val.Bytes())
	bounds := &between{node: *test.base(), x: r.comparedBy(address, "<"), lo: &constant{node: c.node, val: first}, hi: &constant{node: c.node, val: last}}
	return &logical{node: bounds.node, op: "AND", args: []expr{bounds, test}}
}

// prefixFunctions are the functions for prefix operators.
var prefixFunctions = map[string]string{"@": "abs", "|/": "sqrt", "||/": "cbrt"}

// likeBytes converts the operands of LIKE on bytea to texts with a character for each byte.
func (r *resolver) likeBytes(x *like) {
	if x.fold || x.x.base().typ.OID != pgtype.Bytea && x.pattern.base().typ.OID != pgtype.Bytea {
		return
	}
	for _, e := range []*expr{&x.x, &x.pattern, &x.escape} {
		if *e != nil {
			*e = r.call(&call{node: node{pos: x.pos}, name: "quorate_latin1", own: true, args: []expr{*e}}, nil)
		}
	}
}

// adaptArguments changes the resolved arguments of the functions that take more than their signatures say.
func (r *resolver) adaptArguments(x *call) {
	switch {
	case x.name == "overlaps" && len(x.args) == 4:
		for i := 1; i < len(x.args); i += 2 {
			if x.args[i].base().typ.OID == pgtype.Interval {
				if x.args[i-1].base().typ.OID == pgtype.Unknown {
					start := pgtype.Timestamptz
					for _, t := range typesOf(x.args) {
						if timeRank(t.OID) > 0 || t.OID == pgtype.Time {
							start = t.OID
						}
					}
					x.args[i-1] = r.coerce(x.args[i-1], pgtype.Of(start), implicit)
				}
				x.args[i] = r.binary(&binary{node: node{pos: x.pos}, op: "+", l: x.args[i-1], r: x.args[i]})
			}
		}
	case x.name == "string_agg" && len(x.args) == 2 && slices.Contains(typesOf(x.args), pgtype.Of(pgtype.Bytea)) && pgtype.CastOf(x.args[1].base().typ.OID, pgtype.Bytea) == implicit && !notNull(x.args[1]):
		empty := &constant{node: node{x.pos, pgtype.Of(pgtype.Bytea)}, val: value.BlobBytes(nil)}
		x.args[1] = r.unifyCall(&call{node: x.node, name: "coalesce", args: []expr{x.args[1], empty}})
	case (x.name == "quote_literal" || x.name == "quote_nullable") && len(x.args) == 1 && r.hasTimes():
		x.args[0] = r.toText(x.args[0])
	case x.name == "make_interval":
		for len(x.args) < len(pgfunc.Lookup(x.name, feature.Newest)[0].Args) {
			x.args = append(x.args, &constant{node: node{x.pos, pgtype.Of(pgtype.Int4)}, val: value.Int(0)})
		}
	case seesBlanks[x.name] && r.stored == "":
		for i, a := range x.args {
			if i > 0 || x.name != "format" && x.name != "concat_ws" {
				x.args[i] = padded(a)
			}
			if (x.name == "format" || strings.HasPrefix(x.name, "concat")) && !x.variadic && r.hasTimes() && r.castStyle(x.pos, a.base().typ.OID, pgtype.Text) != "" {
				x.args[i] = r.toText(a)
			}
		}
	case x.name == "substring" && len(x.args) == 3 && unknownParams(x.args[1:]): // as in version 0.1.0, they are no pattern
		x.args[1] = r.coerce(x.args[1], pgtype.Of(pgtype.Int4), implicit)
	}
}

// seesBlanks are the functions for which the blanks at the end of a character(n) count.
var seesBlanks = words("octet_length", "concat", "concat_ws", "format", "to_json", "to_jsonb", "json_agg", "jsonb_agg",
	"json_build_object", "jsonb_build_object", "json_build_array", "jsonb_build_array")

// padded returns a character(n) as a text with its blanks, and other expressions as they are.
func padded(e expr) expr {
	at := e.base()
	if n, ok := at.typ.Length(); ok && at.typ.OID == pgtype.BPChar {
		return &emitCall{node: node{at.pos, pgtype.Of(pgtype.Text)}, name: "q_rpad", args: []expr{e, integer(at.pos, int64(n))}}
	}
	return e
}

// withoutModifier returns e with a type that has no modifier, unless its values need that to be shown.
func (r *resolver) withoutModifier(e expr) expr {
	if t := &e.base().typ; scalar(t.OID) != pgtype.BPChar && !pgtype.HasRows(t.OID) && r.hasDecimals() {
		t.Mod = -1
	}
	return e
}

// nullIf gives NULLIF its type: that of the left operand of the comparison.
func (r *resolver) nullIf(x *call) expr {
	first := x.args[0].base().typ
	t, ok := commonType(typesOf(x.args))
	if ok && isFloat(t.OID) && isInteger(first.OID) {
		x.args[0] = r.toFloat(x.args[0])
	}
	if ok && r.hasDecimals() && pgfunc.GroupCollation(t.OID) != "" && sameElements(typesOf(x.args)) && !pgtype.HasRows(t.OID) {
		r.unify(x.args, "NULLIF")
		x.args[0] = r.byValue(x.args[0])
	} else if t = r.comparable(x.args, x.pos, "="); hasKey(t, "=") {
		r.unsupported(x.pos, "NULLIF of %s", formatType(t))
	}
	switch x.typ, x.emit = x.args[0].base().typ, "nullif"; {
	case x.typ.OID == pgtype.CIDR:
		x.typ.OID = pgtype.Inet
	case timeRank(first.OID) > 0 && first.OID != x.typ.OID:
		return r.coerce(x, first, explicit)
	case first.OID == pgtype.Name:
		x.typ = first
	}
	return x
}

// typeConstant returns the result of pg_typeof(). Where the catalogues cannot be read to show a regtype, it is the name.
func (r *resolver) typeConstant(pos int, t pgtype.Type) expr {
	name := r.schema.path.readable(r.schema.nameTypes(pgtype.FormatName(cmp.Or(t.OID, pgtype.Unknown)), ""))
	if r.write || t.OID == 0 || !r.hasTimes() {
		return text(pos, name)
	}
	return &constant{node: node{pos, pgtype.Of(pgtype.RegType)}, val: value.Int(int64(t.OID)), written: name}
}

// interchangeable reports whether two different types convert to each other implicitly, and neither truncates strings.
func interchangeable(a, b uint32) bool {
	plain := func(oid uint32) bool {
		return oid == pgtype.Text || oid == pgtype.Varchar || pgtype.Defined(oid) != nil && !pgtype.IsRow(oid)
	}
	return a != b && plain(a) && plain(b) && pgtype.CastOf(a, b) == implicit && pgtype.CastOf(b, a) == implicit
}

// extremeType returns the type of min() and max().
func extremeType(t pgtype.Type) pgtype.Type {
	switch t.OID {
	case pgtype.Varchar, pgtype.Name:
		return pgtype.Of(pgtype.Text)
	case pgtype.CIDR:
		return pgtype.Of(pgtype.Inet)
	case pgtype.BPChar:
		return t
	}
	return pgtype.Of(t.OID)
}

// spread completes the call e of a built-in function whose last argument follows VARIADIC. A negative object id tells the function
// to take the elements of that array.
func (r *resolver) spread(e expr, x *call, f *pgfunc.Function) expr {
	c, ok := e.(*emitCall)
	if r.err != nil || !f.Variadic {
		return e
	}
	if !ok || !f.TypeArgs {
		r.unsupported(x.pos, "VARIADIC in %s()", x.name).WithHint("Give the values one by one.")
		return e
	}
	n := argumentCount(f, x)
	array := c.args[n-1]
	if pgtype.ElementOf(array.base().typ.OID) == 0 {
		r.fail(array.base().pos, errcode.DatatypeMismatch, "VARIADIC argument must be an array")
	}
	if r.stored != "" {
		r.unsupported(x.pos, "VARIADIC in %s", r.stored)
	}
	r.needsArrays(x.pos)
	c.args[2*n-1] = integer(x.pos, -int64(array.base().typ.OID))
	if x.name == "format" {
		return c
	}
	return &caseExpr{node: c.node, whens: []when{{&isTest{node: node{x.pos, boolType()}, x: array, not: true, what: "NULL"}, c}}}
}

// declaredOperator shows the call for an operator that has a signature.
func (d *shower) declaredOperator(f *pgfunc.Function, args []expr) shown {
	out := shown{form: formOperator, op: f.Name, typ: f.Result}
	operand := func(i int) string {
		if isInteger(f.Result) && isInteger(f.Args[i]) {
			return d.argument(d.expr(args[i], 0), out, i == 0)
		}
		return d.argument(d.converted(args[i], f.Args[i]), out, i == 0)
	}
	if out.text = f.Name + " " + operand(len(args)-1); len(args) == 2 {
		out.text = operand(0) + " " + out.text
	}
	return out
}
