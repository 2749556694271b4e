package sqlplan

import (
	"cmp"
	"maps"
	"regexp"
	"slices"
	"strconv"
	"strings"

	"github.com/quorate/quorate/internal/errcode"
	"github.com/quorate/quorate/internal/feature"
	"github.com/quorate/quorate/internal/value"
	"github.com/quorate/quorate/sqlplan/pgcatalog"
	"github.com/quorate/quorate/sqlplan/pgfunc"
	"github.com/quorate/quorate/sqlplan/pgtype"
)

// From feature level 1 on, every expression of type numeric has the exact form: a text that a collation compares by value. Older
// columns keep their INTEGER and REAL values (Column.Inexact). This file converts where the forms meet.

// hasDecimals reports whether expressions of type numeric have the exact form.
func (r *resolver) hasDecimals() bool { return r.schema.Level >= feature.ClockReset }

// isDecimal reports whether an expression is a numeric in the exact form.
func (r *resolver) isDecimal(e expr) bool {
	return e.base().typ.OID == pgtype.Numeric && r.hasDecimals()
}

// literal returns a number that the parser has read in the form of the feature level.
func (r *resolver) literal(x *constant) expr {
	if !r.knowsType(x.pos, x.typ) || r.hasDecimals() || x.typ.OID != pgtype.Numeric || x.val.Kind() != value.Text {
		return x
	}
	v, err := pgtype.Inexact(pgtype.Numeric, x.val)
	if err != nil {
		r.failWith(x.pos, asError(err))
	}
	_, fraction, _ := strings.Cut(x.val.Text(), ".")
	return &constant{node: node{x.pos, numericOf(len(fraction))}, val: v}
}

// toDecimal converts an integer.
func toDecimal(e expr) expr {
	return &emitCall{node: node{e.base().pos, pgtype.Of(pgtype.Numeric)}, name: "q_decimal", args: []expr{e}}
}

// inexactColumn returns e if it is a column in the inexact form, and else nil.
func inexactColumn(e expr) *columnRef {
	if x, ok := e.(*columnRef); ok && x.col != nil && x.col.inexact {
		return x
	}
	return nil
}

// unconverted returns a column of a table in the inexact form as it is stored, and nil for other expressions. The columns of views
// can have either form.
func unconverted(e expr) expr {
	x := inexactColumn(e)
	if x == nil || x.from.relation == nil || x.from.relation.Kind != Table {
		return nil
	}
	stored := *x
	stored.unconverted = true
	return &stored
}

// storedNumber returns e as an INTEGER or REAL if that needs no call, and else nil.
func storedNumber(e expr) expr {
	t := e.base().typ.OID
	if isInteger(t) {
		return e
	}
	if c, ok := e.(*constant); ok && t == pgtype.Numeric {
		if v, err := pgtype.Inexact(t, c.val); err == nil {
			return &constant{node: c.node, val: v}
		}
	}
	return unconverted(e)
}

// toNumber converts a numeric to an INTEGER or REAL, if necessary by a function. Other expressions stay as they are.
func (r *resolver) toNumber(e expr, function string) expr {
	if !r.isDecimal(e) {
		return e
	}
	if number := storedNumber(e); number != nil {
		return number
	}
	return &emitCall{node: *e.base(), name: function, args: []expr{e}}
}

// forSQLite converts a numeric for SQLite's own functions and for columns without a type, which expect its numbers.
func (r *resolver) forSQLite(e expr) expr { return r.toNumber(e, "q_nearest") }

// toInexact converts a numeric for a column in the inexact form. A quotient has more digits than the column can hold, so the
// results of calculations are rounded, as they always were for such columns. Other values are refused if they do not fit.
func (r *resolver) toInexact(e expr, calculated bool) expr {
	if calculated {
		return r.forSQLite(e)
	}
	return r.toNumber(e, "q_inexact")
}

// isCalculated reports whether an expression is more than a literal, a parameter or the column of a table.
func isCalculated(e expr) bool {
	switch x := e.(type) {
	case *constant, *param:
		return false
	case *columnRef:
		return x.from == nil || x.from.relation == nil || x.from.relation.Kind != Table
	}
	return true
}

// isNumberColumn reports whether e is a column with INTEGER or REAL values that stand for exact numbers.
func isNumberColumn(e expr) bool {
	x, ok := e.(*columnRef)
	return ok && x.col != nil && storedNumber(e) != nil
}

// compareNumbers prepares the comparison of numerics with a column of INTEGER or REAL values, so that SQLite can use the column's
// indexes. It reports whether that is possible.
func (r *resolver) compareNumbers(list []expr, op string) bool {
	if !isNumberColumn(list[0]) && !(len(list) == 2 && isNumberColumn(list[1])) {
		return false
	}
	inexact := slices.ContainsFunc(list, func(e expr) bool { return unconverted(e) != nil })
	for i, e := range list {
		if e.base().typ.OID == pgtype.Unknown {
			list[i] = r.coerce(e, pgtype.Of(pgtype.Numeric), implicit)
		}
		_, isParam := e.(*param)
		_, isColumn := e.(*columnRef)
		if isColumn && !isNumberColumn(e) || storedNumber(list[i]) == nil && !isEquality(op) && !(isParam && inexact) {
			return false
		}
	}
	function := "q_inexact"
	if isEquality(op) {
		function = "q_equal_number"
	}
	for i, e := range list {
		list[i] = r.toNumber(e, function)
	}
	return true
}

// inNumbers resolves x = ANY (array) of numbers of which one side is a numeric. It returns nil for other types.
func (r *resolver) inNumbers(x *in, element uint32) expr {
	t, ok := commonType([]pgtype.Type{x.x.base().typ, pgtype.Of(element)})
	if !r.hasDecimals() || !ok || t.OID == 0 || !r.isDecimal(x.x) && element != pgtype.Numeric || !independent(x.array) {
		return nil
	}
	if t.OID == pgtype.Numeric && isNumberColumn(x.x) {
		x.x, x.array = storedNumber(x.x), &emitCall{node: *x.array.base(), name: "q_equal_numbers", args: []expr{x.array}}
		return x
	}
	if isFloat(t.OID) {
		t.OID = pgtype.Float8
	}
	x.x = r.comparedBy(r.coerce(x.x, pgtype.Of(t.OID), implicit), "=")
	x.array = r.listOf(r.coerce(x.array, pgtype.Of(pgtype.ArrayOf(t.OID)), implicit))
	return x
}

// anyArgument converts the argument of a function that takes any type and is not told which. result is the type of the call.
func (r *resolver) anyArgument(a expr, f *pgfunc.Function, result uint32) expr {
	t := a.base().typ.OID
	switch {
	case !r.hasDecimals() || f.TypeArgs:
	case f.Result == pgtype.Any && result == pgtype.Numeric && (numberRank(t) > 0 || t == 0 || t == pgtype.Unknown):
		return r.coerce(a, pgtype.Of(result), assigned)
	case f.Result == pgtype.Any && result != pgtype.Any, f.Result != pgtype.Any && pgcatalog.KnownFunction(f.Name) == nil && f.Since == feature.Released, f.Name == "date", f.Name == "time":
		if t == pgtype.Timetz && f.Result != pgtype.Any { // such as CURRENT_TIME; SQLite cannot read the stored form
			return r.coerce(a, pgtype.Of(pgtype.Time), assigned)
		}
		return r.forSQLite(a)
	}
	return a
}

// atLevel converts the result of a function that a query calls before the cluster has reached its feature level.
func (r *resolver) atLevel(e expr, f *pgfunc.Function) expr {
	if f.Result != pgtype.Numeric || f.Since <= r.schema.Level {
		return e
	}
	return &emitCall{node: *e.base(), name: "q_nearest", args: []expr{e}}
}

// decimal writes the numerics that need more than their name or value, and reports whether e is one.
func (p *printer) decimal(e expr) bool {
	if !p.decimals || e.base().typ.OID != pgtype.Numeric {
		return false
	}
	switch x := e.(type) {
	case *param: // it may have been read before the feature level rose
		p.w("q_decimal(")
		p.parameter(x.n)
		p.w(")")
		return true
	case *constant:
		if p.stored && x.val.Kind() == value.Text {
			p.w("/* ", cmp.Or(x.written, writtenNumber(x.typ.OID, x.val)), " */")
		}
	case *columnRef:
		if inexactColumn(x) == nil || x.unconverted {
			return false
		}
		stored := *x
		stored.unconverted = true
		p.w("q_decimal(")
		p.expr(&stored)
		if _, scale, ok := x.col.typ.Precision(); ok {
			p.w(", ", strconv.Itoa(scale))
		}
		p.w(")")
		return true
	}
	return false
}

// writtenNumber returns the comment that precedes a numeric in a stored definition. It tells the number from a text, and has it as it
// was before it got the scale of a column.
func writtenNumber(oid uint32, v value.Value) string {
	d, _ := pgtype.ReadDecimal(v) // the caller has converted it
	if isInteger(oid) {
		return "integer " + d.String()
	}
	return "numeric " + d.String()
}

// writtenNumber returns the constant for such a comment before the current token, or nil.
func (p *parser) writtenNumber() expr {
	if !p.stored {
		return nil
	}
	switch kind, number, _ := strings.Cut(p.commentBefore(), " "); kind {
	case "integer":
		return p.numeric(p.tok.pos, number)
	case "numeric":
		return &constant{node: node{p.tok.pos, pgtype.Of(pgtype.Numeric)}, val: value.String(number)}
	}
	return nil
}

// storedOrder returns an ORDER BY in which columns of the inexact form are not converted, so that SQLite can use their indexes.
func (p *printer) storedOrder(q *query) []orderItem {
	if !p.decimals || q.core == nil || q.core.distinct {
		return q.order
	}
	order := slices.Clone(q.order)
	for i, o := range order {
		if o.ordinal > 0 {
			o.x = q.core.items[o.ordinal-1].x
		}
		if x := unconverted(o.x); x != nil {
			order[i].x, order[i].ordinal, order[i].collation = x, 0, ""
		}
	}
	return order
}

// chooseForms gives the inexact form to new columns that need it: a foreign key finds only values of its own form.
func (r *resolver) chooseForms(rel *Relation, columns []columnDef, constraints []constraint) {
	follow := func(c constraint, from []string) {
		if c.kind != "REFERENCES" {
			return
		}
		target := r.schema.find(c.ref.table.name)
		if target == nil {
			return
		}
		to := plain(c.ref.columns)
		if c.ref.columns == nil {
			to = target.primaryKey()
		}
		for i := range min(len(from), len(to)) {
			if a, b := rel.column(from[i]), target.column(to[i]); a >= 0 && b >= 0 && target.Columns[b].Inexact {
				rel.Columns[a].Inexact = rel.Columns[a].Type.OID == pgtype.Numeric
			}
		}
	}
	for _, d := range columns {
		if i := rel.column(d.name); i >= 0 {
			rel.Columns[i].Inexact = d.typ.OID == pgtype.Numeric && !r.hasDecimals()
		}
		for _, c := range d.constraints {
			follow(c, []string{d.name})
		}
	}
	for _, c := range constraints {
		follow(c, plain(c.columns))
	}
}

// checkConversion refuses to make a column exact while a foreign key, an index's expression or a trigger expects the old form.
func (c *tableChange) checkConversion(pos int, col *Column) {
	has := func(names []string) bool {
		return slices.ContainsFunc(names, func(n string) bool { return sameName(n, col.Name) })
	}
	for _, rel := range append([]*Relation{c.rel}, c.r.schema.dependents[FoldName(c.rel.Name)]...) {
		for _, k := range rel.constraints {
			if k.Kind == 'f' && (rel == c.rel && has(k.Columns) || sameName(k.Table, c.rel.Name) && (has(k.References) || k.References == nil && col.PrimaryKey > 0)) {
				c.r.mixedForms(pos)
			}
		}
	}
	message := `column "` + col.Name + `" cannot become exact while a trigger or the expression of an index uses it`
	for _, name := range slices.Sorted(maps.Keys(c.r.schema.Relations)) {
		if rel := c.r.schema.Relations[name]; rel.Kind == Index && sameName(rel.Table, c.rel.Name) && rel.mentions(col.Name) {
			index := c.r.schema.Define(c.rel, rel.sql).Index
			if index.Where != (Text{}) || slices.ContainsFunc(index.Keys, func(k IndexKey) bool { return k.Column == "" }) {
				c.r.fail(pos, errcode.FeatureNotSupported, "%s", message).WithHint("Drop the index %s, and create it again afterwards.", rel.Name)
			}
		}
	}
	mentions := func(name string) string {
		return " AND q_iregexp_1(" + quoteText(`\W`+regexp.QuoteMeta(quoteName(name))+`\W`) + ", sql)"
	}
	c.after = append(c.after, c.refusal("sqlite_schema WHERE type = 'trigger'"+mentions(c.rel.Name)+mentions(col.Name),
		errcode.FeatureNotSupported, message, "'Drop the trigger ' || name || ', and create it again afterwards.'"))
}

func (r *resolver) mixedForms(pos int) {
	r.unsupported(pos, "a foreign key between an exact numeric column and one of 15 digits").
		WithHint("Make both exact with ALTER COLUMN … TYPE numeric while there is no foreign key, and then add it.")
}
