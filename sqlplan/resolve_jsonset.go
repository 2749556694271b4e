package sqlplan

import (
	"strings"

	"github.com/quorate/quorate/internal/errcode"
	"github.com/quorate/quorate/internal/feature"
	"github.com/quorate/quorate/sqlplan/pgfunc"
	"github.com/quorate/quorate/sqlplan/pgtype"
)

// jsonFunction splits a name such as jsonb_each into the type and the rest. For other names rest is "".
func jsonFunction(name string) (typ uint32, rest string) {
	switch prefix, rest, _ := strings.Cut(name, "_"); prefix {
	case "json":
		return pgtype.JSON, rest
	case "jsonb":
		return pgtype.JSONB, rest
	}
	return 0, ""
}

// jsonSetColumns are the columns of the JSON functions that return sets. "" is the alias.
var jsonSetColumns = map[string][]string{"each": {"key", "value"}, "each_text": {"key", "value"}, "array_elements": {"value"},
	"array_elements_text": {"value"}, "object_keys": {""}, "path_query": {""}}

// jsonParts is setParts for JSON functions.
func (r *resolver) jsonParts(c *call, sc *scope) (parts []setPart, ok bool) {
	_, kind := jsonFunction(c.name)
	if kind == "to_recordset" || kind == "populate_recordset" {
		rows := r.populate(c, sc)
		return []setPart{{typ: elementOf(rows.base().typ), array: rows, column: -1}}, true
	}
	columns := jsonSetColumns[kind]
	if columns == nil {
		return nil, false
	}
	for i, a := range c.args {
		c.args[i] = r.expr(a, sc)
	}
	r.needsLevel(c.pos, c.name+"()")
	if r.err != nil || r.overload(c, pgfunc.Lookup(pgfunc.OwnPrefix+c.name, feature.Newest)) == nil {
		return nil, true
	}
	array := r.callOwnFunction(c.pos, pgfunc.OwnPrefix+c.name, c.args...)
	last := setPart{name: columns[len(columns)-1], typ: elementOf(array.base().typ), array: array, column: -1, out: true}
	if len(columns) == 1 {
		return []setPart{last}, true
	}
	last.column = 1
	return []setPart{{name: columns[0], typ: pgtype.Of(pgtype.Text), array: array}, last}, true
}

// returnsRecord reports whether a call is one of json_to_record(), json_populate_record(), or the same for jsonb.
func returnsRecord(c *call) bool {
	_, kind := jsonFunction(c.name)
	return kind == "to_record" || kind == "populate_record"
}

// populate resolves the functions that convert documents to rows. Those that return a set return an array here.
func (r *resolver) populate(c *call, sc *scope) expr {
	typ, kind := jsonFunction(c.name)
	for i, a := range c.args {
		c.args[i] = r.expr(a, sc)
	}
	args := c.args
	if strings.HasPrefix(kind, "to_") {
		args = append([]expr{&constant{node: node{c.pos, pgtype.Of(pgtype.Record)}}}, args...)
	}
	r.needsLevel(c.pos, c.name+"()")
	if len(args) != 2 || !fitsOperand(args[1].base().typ.OID, typ) {
		r.overload(c, nil)
		return c
	}
	base := args[0]
	if base.base().typ.OID == pgtype.Record && c.definition != nil {
		base = r.asDefined(c, base)
	}
	t := base.base().typ
	if _, known := r.fieldsOf(t); !pgtype.IsRow(t.OID) {
		r.fail(c.pos, errcode.DatatypeMismatch, "first argument of %s must be a row type", c.name)
	} else if !known {
		r.fail(c.pos, errcode.FeatureNotSupported, "could not determine row type for result of %s", c.name).
			WithHint("Call it in FROM with a column definition list.")
	}
	rows := r.schema.Types.describe(r.schema.Types.field("", r.declaredType(base)), r.fieldsOf)
	x := &emitCall{node: node{c.pos, t}, name: "q_" + strings.Replace(c.name, "_to_", "_populate_", 1), args: []expr{base,
		r.coerce(args[1], pgtype.Of(typ), implicit), text(c.pos, pgfunc.Describe(rows)), r.zoneFor(c.pos, t), r.textStyle(c.pos)}}
	if !returnsRecord(c) {
		x.typ.OID = pgtype.ArrayOf(t.OID)
	}
	return x
}

// asDefined gives a record the fields of a call's column definition list, whose types it must have.
func (r *resolver) asDefined(c *call, x expr) expr {
	fields, known := r.fieldsOf(x.base().typ)
	same := len(fields) == len(c.definition)
	for i := 0; same && i < len(fields); i++ {
		same = fields[i].Type.OID == c.definition[i].Type.OID
	}
	if known && !same {
		r.fail(c.pos, errcode.DatatypeMismatch, "function return row and query-specified return row do not match")
	}
	return r.coerce(x, r.recordType(c.definition), assigned)
}

// isJSONAggregate reports whether jsonAggregate implements a call. Below its feature level SQLite's aggregates do (jsonElements).
func (r *resolver) isJSONAggregate(x *call) bool {
	_, kind := jsonFunction(x.name)
	return (kind == "agg" || kind == "object_agg") && r.schema.Level >= feature.ClockReset
}

// jsonAggregate implements json_agg and json_object_agg, whose arguments are resolved. json_group_array collects their texts.
func (r *resolver) jsonAggregate(x *call, f *pgfunc.Function, sc *scope) expr {
	r.shownInJSON(x.args)
	item := &emitCall{node: node{x.pos, pgtype.Of(pgtype.Text)}, name: "q_json_member", args: x.args}
	whole := &emitCall{node: x.node, name: "q_" + x.name, args: []expr{x}}
	types := typesOf(x.args)
	for _, t := range types {
		if t.OID == 0 {
			t.OID = pgtype.Any
		}
		item.args = append(item.args, integer(x.pos, int64(t.OID)))
	}
	item.args = append(item.args, r.zoneFor(x.pos, types...))
	if t := types[0].OID; len(types) == 1 {
		item.name = "q_to_json"
		whole.args = append(whole.args, flag(x.pos, pgtype.IsRow(t) || pgtype.ElementOf(t) != 0))
	}
	if x.distinct && x.order == nil && x.over == nil {
		x.order = []orderItem{{x: x.args[0]}}
	}
	x.emit, x.args = "json_group_array", []expr{item}
	r.aggregateClauses(x, f, sc)
	return whole
}

// jsonSubscripts returns the subscripts of jsonb as a path, and whether the first one is a number.
func (r *resolver) jsonSubscripts(pos int, parts []subscriptPart, sc *scope) (path expr, numbered bool) {
	steps := make([]expr, len(parts))
	for i, p := range parts {
		if p.slice {
			r.fail(pos, errcode.DatatypeMismatch, "jsonb subscript does not support slices")
			return text(pos, ""), false
		}
		e := r.expr(p.lower, sc)
		t := e.base().typ
		if !fitsOperand(t.OID, pgtype.Text) && !fitsOperand(t.OID, pgtype.Int4) {
			r.fail(e.base().pos, errcode.DatatypeMismatch, "subscript type %s is not supported", operandName(t)).
				WithHint("jsonb subscript must be coercible to either integer or text.")
		}
		numbered = numbered || i == 0 && isInteger(t.OID)
		steps[i] = r.coerce(e, pgtype.Of(pgtype.Text), explicit)
	}
	return r.newArray(pos, pgtype.Of(pgtype.Text), steps), numbered
}
