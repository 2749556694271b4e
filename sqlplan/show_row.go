package sqlplan

import (
	"slices"
	"strconv"
	"strings"

	"github.com/quorate/quorate/sqlplan/pgfunc"
	"github.com/quorate/quorate/sqlplan/pgtype"
)

// textArgument returns a text that is an argument of a stored call, "" if there is none.
func textArgument(x *call, i int) string {
	if i < len(x.args) {
		if c, ok := x.args[i].(*constant); ok {
			return c.val.Text()
		}
	}
	return ""
}

// rowSyntax shows the functions by which the planner implements rows, user-defined types and JSON aggregates. ok is false for others.
func (d *shower) rowSyntax(x *call) (out shown, ok bool) {
	switch last := x.args[len(x.args)-1]; x.name {
	case "q_row":
		return d.row(x), true
	case "q_row_field":
		if fields, _ := pgtype.ReadHeading(textArgument(x, 2)); len(fields) == 1 {
			f := fields[0]
			return shown{text: "(" + d.expr(x.args[0], 0).text + ")." + QuoteIdentifier(f.Name), typ: f.Type.OID, name: f.Name}, true
		}
	case "q_row_is":
		return d.expr(&isTest{x: x.args[0], not: oidArgument(x, 1) == 0, what: "NULL"}, 0), true
	case "q_convert":
		if to, err := pgfunc.Described([]byte(textArgument(x, 2))); err == nil {
			return d.cast(d.expr(x.args[0], oidArgument(x, 1)), to.Type), true
		}
	case "q_enum", "q_enum_array":
		oid, _ := d.schema.Types.StoredType(userTypePrefix + textArgument(x, 0))
		if x.name == "q_enum_array" {
			oid = pgtype.ArrayOf(oid)
		}
		return d.cast(d.expr(last, 0), pgtype.Of(oid)), true
	case "q_checked":
		oid, _ := d.schema.Types.StoredType(textArgument(x, 0))
		base, domain := d.schema.Types.BaseType(pgtype.Of(oid))
		if out = d.expr(last, base.OID); domain != 0 {
			out = d.cast(out, pgtype.Of(oid))
			out.typ = base.OID
		}
		return out, true
	case "q_json_agg", "q_jsonb_agg", "q_json_object_agg", "q_jsonb_object_agg":
		return d.jsonAggregate(x), true
	}
	return out, false
}

// row shows q_row as a constructor, or as the whole row of an item of FROM.
func (d *shower) row(x *call) shown {
	heading, items := textArgument(x, 0), x.args[1:]
	fields, _ := pgtype.ReadHeading(heading)
	if len(fields) != len(items) {
		return d.fail()
	}
	list, anonymous := make([]string, len(items)), true
	for i, f := range fields {
		list[i] = d.bare(d.expr(items[i], f.Type.OID))
		anonymous = anonymous && f.Name == "f"+strconv.Itoa(i+1)
	}
	out := shown{text: "ROW(" + strings.Join(list, ", ") + ")", typ: pgtype.Record, name: "row"}
	if t := d.schema.Types.find(func(t *UserType) bool { return len(t.Fields) > 0 && pgtype.Heading(t.Fields) == heading }); t != nil {
		out.text, out.typ = out.text+"::"+pgtype.Format(pgtype.Of(t.OID())), t.OID()
		return out
	}
	if anonymous {
		return out
	}
	table, _, qualified := strings.Cut(list[0], ".")
	if !qualified || !slices.EqualFunc(list, fields, func(text string, f pgtype.Field) bool { return text == table+"."+QuoteIdentifier(f.Name) }) {
		return d.fail()
	}
	return shown{text: table + ".*", typ: pgtype.Record}
}

// joinedRow shows the CASE that resolver.wholeRow writes for a table of an outer join. ok is false for others.
func (d *shower) joinedRow(x *caseExpr) (out shown, ok bool) {
	c, isCall := x.whens[0].then.(*call)
	if !isCall || c.name != "q_row" || c.written != joinedRowComment {
		return out, false
	}
	return d.row(c), true
}

// jsonAggregate shows what resolver.jsonAggregate writes.
func (d *shower) jsonAggregate(x *call) shown {
	list, ok := x.args[0].(*call)
	if !ok || len(list.args) != 1 {
		return d.fail()
	}
	item, ok := list.args[0].(*call)
	if !ok || len(item.args) < 2 {
		return d.fail()
	}
	whole, name := *list, strings.TrimPrefix(x.name, "q_")
	if whole.args = item.args[:len(item.args)/2]; whole.distinct && len(whole.order) == 1 && !whole.order[0].desc {
		whole.order = nil // the planner has added it
	}
	out := d.namedFunction(name, &whole)
	out.typ, _ = jsonFunction(name)
	return out
}
