package sqlplan

import (
	"slices"
	"strconv"

	"github.com/quorate/quorate/internal/errcode"
	"github.com/quorate/quorate/internal/feature"
	"github.com/quorate/quorate/sqlplan/pgfunc"
	"github.com/quorate/quorate/sqlplan/pgtype"
)

// A row is one value (pgtype.Row), which q_row makes. Only constructors that are compared with each other stay SQLite's row values, for
// which it can use an index. These are called tuples here.

// needsLevel refuses what members of an older version cannot execute in a statement that writes, and keeps a query on its node.
func (r *resolver) needsLevel(pos int, what string) {
	if r.schema.Level < feature.ClockReset {
		r.local = true
		if r.write {
			r.allKnow(pos, what)
		}
	}
}

// tuple is expr, except that a row constructor stays a *row.
func (r *resolver) tuple(e expr, sc *scope) expr {
	x, ok := e.(*row)
	if !ok || x.typ.OID != 0 {
		return r.expr(e, sc)
	}
	x.items, x.typ = r.expandedList(x.items, sc), pgtype.Of(pgtype.Record)
	for i, item := range x.items {
		x.items[i] = r.expr(item, sc)
	}
	return x
}

// expandedList replaces t.* and (x).* in a list by their columns.
func (r *resolver) expandedList(list []expr, sc *scope) []expr {
	if !slices.ContainsFunc(list, func(e expr) bool { _, ok := e.(*star); return ok }) {
		return list
	}
	var out []expr
	for _, e := range list {
		s, ok := e.(*star)
		if !ok {
			out = append(out, e)
			continue
		}
		for _, item := range r.expandStar(s, sc) {
			out = append(out, item.x)
		}
	}
	if r.err != nil {
		return list
	}
	return out
}

// packed returns a tuple as one value, and other expressions as they are.
func (r *resolver) packed(e expr) expr {
	x, ok := e.(*row)
	if !ok || r.err != nil {
		return e
	}
	fields := make([]pgtype.Field, len(x.items))
	for i, item := range x.items {
		fields[i] = fieldFor("f"+strconv.Itoa(i+1), item.base().typ)
	}
	return r.newRow(x.pos, r.recordType(fields), x.items)
}

func fieldFor(name string, t pgtype.Type) pgtype.Field {
	if t.OID == pgtype.Unknown {
		t = pgtype.Of(pgtype.Text)
	}
	return pgtype.Field{Name: name, Type: t}
}

// newRow returns a row of a type with known fields, whose types the items have.
func (r *resolver) newRow(pos int, t pgtype.Type, items []expr) expr {
	r.needsLevel(pos, "a row as a value")
	fields, _ := r.fieldsOf(t)
	x := listCall(node{pos, pgtype.Of(textArray)}, "q_row", nil, append([]expr{text(pos, pgtype.Heading(fields))}, items...))
	x.base().typ = t
	return x
}

// rowItems returns the items of which newRow has made a row.
func rowItems(e expr) (items []expr, ok bool) {
	if x, ok := e.(*emitCall); ok && x.name == "q_row" {
		return x.args[1:], true
	}
	return nil, false
}

// wholeRow resolves the name of an item of FROM as a value. It returns nil if there is no such item.
func (r *resolver) wholeRow(pos int, name string, sc *scope) expr {
	for s := sc; s != nil; s = s.parent {
		i := slices.IndexFunc(s.items, func(item *rangeItem) bool { return sameName(item.name, name) })
		if i < 0 {
			continue
		}
		s.used = true
		item := s.items[i]
		if item.whole != nil && !pgtype.IsRow(item.whole.typ.OID) {
			return item.ref(item.whole, pos)
		}
		var fields []pgtype.Field
		var columns []expr
		for i := range item.columns {
			if c := &item.columns[i]; !c.hidden {
				fields, columns = append(fields, fieldFor(c.name, c.typ)), append(columns, item.ref(c, pos))
			}
		}
		t := r.recordType(fields)
		if item.whole != nil && item.whole.typ.OID != pgtype.Record && item.whole.set != nil {
			t = item.whole.typ
		} else if item.relation.hasRowType() && r.schema.RelationOfType(item.relation.RowType()) != nil {
			t = pgtype.Of(item.relation.RowType())
		}
		x := r.newRow(pos, t, columns)
		if item.optional && len(columns) > 0 {
			x.(*emitCall).written = joinedRowComment
			return &caseExpr{node: *x.base(), whens: []when{{item.present(pos), x}}}
		}
		return x
	}
	return nil
}

// present returns the condition that an outer join has found a row of the item. A query's row of NULLs counts as none.
func (item *rangeItem) present(pos int) expr {
	at := node{pos, boolType()}
	some := &logical{node: at, op: "OR"}
	for i := range item.columns {
		test := &isTest{node: at, x: item.ref(&item.columns[i], pos), not: true, what: "NULL"}
		if item.columns[i].notNull {
			return test
		}
		some.args = append(some.args, test)
	}
	if rowid := item.find("_rowid_"); rowid != nil && rowid.hidden {
		return &isTest{node: at, x: item.ref(rowid, pos), not: true, what: "NULL"}
	}
	return some
}

// starValue resolves t.* outside of lists, where it is the whole row.
func (r *resolver) starValue(x *star, sc *scope) expr {
	switch {
	case x.of != nil:
		r.fail(x.pos, errcode.FeatureNotSupported, "row expansion via \"*\" is not supported here")
	case x.table == "":
		r.fail(x.pos, errcode.SyntaxError, `syntax error at or near "*"`)
	default:
		if e := r.wholeRow(x.pos, x.table, sc); e != nil {
			return e
		}
		if v := r.variable(x.pos, "", x.table); v != nil {
			return v
		}
		r.fail(x.pos, errcode.UndefinedTable, "missing FROM-clause entry for table \"%s\"", x.table)
	}
	return x
}

// expandRow returns the fields of a resolved row, for (x).*.
func (r *resolver) expandRow(x expr) (items []selectItem) {
	t := x.base().typ
	fields, ok := r.fieldsOf(t)
	switch {
	case !ok && t.OID == pgtype.Record:
		r.fail(x.base().pos, errcode.WrongObjectType, "record type has not been registered")
	case !ok:
		r.fail(x.base().pos, errcode.WrongObjectType, "type %s is not composite", operandName(t))
	}
	for i, f := range fields {
		items = append(items, selectItem{x: r.rowField(x, i), alias: f.Name})
	}
	return items
}

// fieldNumber returns the number of a type's field, or -1.
func (r *resolver) fieldNumber(t pgtype.Type, name string) int {
	fields, _ := r.fieldsOf(t)
	return slices.IndexFunc(fields, func(f pgtype.Field) bool { return f.Name == name })
}

// rowFunction resolves t.f where f is no column, but a user's function of the row (manual, section 8.16.5). It returns nil if it is none.
func (r *resolver) rowFunction(x *columnRef, sc *scope) expr {
	if len(r.routinesNamed("", x.column)) > 0 {
		if whole := r.wholeRow(x.pos, x.table, sc); whole != nil && pgtype.IsRow(whole.base().typ.OID) {
			return r.call(&call{node: x.node, name: x.column, args: []expr{whole}}, sc)
		}
	}
	return nil
}

// field resolves (x).name.
func (r *resolver) field(x *fieldOf, sc *scope) expr {
	inner := r.expr(x.x, sc)
	t := inner.base().typ
	switch i := r.fieldNumber(t, x.name); {
	case r.err != nil:
	case i >= 0:
		return r.rowField(inner, i)
	case len(r.routinesNamed("", x.name)) > 0:
		return r.call(&call{node: x.node, name: x.name, args: []expr{inner}}, sc)
	case t.OID == pgtype.Record:
		r.fail(inner.base().pos, errcode.UndefinedColumn, "could not identify column \"%s\" in record data type", x.name)
	case pgtype.IsRow(t.OID):
		r.fail(inner.base().pos, errcode.UndefinedColumn, "column \"%s\" not found in data type %s", x.name, formatType(t))
	default:
		r.fail(inner.base().pos, errcode.WrongObjectType, "column notation .%s applied to type %s, which is not a composite type", x.name, operandName(t))
	}
	return x
}

// rowField returns a field of a resolved row whose fields are known.
func (r *resolver) rowField(x expr, i int) expr {
	if items, ok := rowItems(x); ok {
		return items[i]
	}
	pos := x.base().pos
	r.needsLevel(pos, "a row as a value")
	fields, _ := r.fieldsOf(x.base().typ)
	return fieldCall(x, i, fields[i])
}

func fieldCall(x expr, i int, f pgtype.Field) expr {
	pos := x.base().pos
	return &emitCall{node: node{pos, f.Type}, name: "q_row_field", args: []expr{x, integer(pos, int64(i)), text(pos, pgtype.Heading([]pgtype.Field{f}))}}
}

// rowIsNull resolves IS [NOT] NULL of a row.
func (r *resolver) rowIsNull(x *isTest) expr {
	r.needsLevel(x.pos, "a row as a value")
	return &emitCall{node: node{x.pos, boolType()}, name: "q_row_is", args: []expr{x.x, flag(x.pos, !x.not)}}
}

// flag returns an argument that is 1 for true.
func flag(pos int, set bool) expr {
	if set {
		return integer(pos, 1)
	}
	return integer(pos, 0)
}

// coerceRow is coerce if one of the types is compound (isCompound).
func (r *resolver) coerceRow(e expr, to pgtype.Type, c pgtype.CastContext) expr {
	pos, from := e.base().pos, e.base().typ
	r.needsLevel(pos, "a row or a range as a value")
	items, isConstructor := rowItems(e)
	switch x, isParam := e.(*param); {
	case pgtype.CastOf(from.OID, to.OID) < c:
		r.cannotConvert(pos, from, to)
		return e
	case isParam && from.OID == pgtype.Unknown:
		r.typeParam(x, to.OID)
		return r.schema.Types.checked(e, to.OID)
	case isNullConstant(e):
		return &constant{node: node{pos, to}}
	case from == to, to.Mod < 0 && (from.OID == to.OID || scalar(to.OID) == pgtype.Record && pgtype.HasRows(from.OID)):
		return e
	case isConstructor && pgtype.IsRow(to.OID):
		return r.castItems(pos, items, to, c)
	}
	if x, ok := e.(*constant); ok && from.OID == pgtype.Unknown {
		v, err := r.schema.ParseText(to, x.val.Bytes(), &pgtype.Encoding{Location: r.location(), Style: r.style})
		if err != nil {
			r.failWith(pos, asError(err))
			return e
		}
		if other, err := r.schema.ParseText(to, x.val.Bytes(), &pgtype.Encoding{Location: probeZone, Style: r.style}); err != nil || !other.Equal(v) {
			r.zoneUsed = true
		}
		return r.schema.Types.checked(&constant{node: node{pos, to}, val: v}, to.OID)
	}
	return r.convertCall(e, to, c)
}

// convertCall returns a call of q_convert.
func (r *resolver) convertCall(e expr, to pgtype.Type, c pgtype.CastContext) expr {
	pos, from := e.base().pos, e.base().typ
	return &emitCall{node: node{pos, to}, name: "q_convert", args: []expr{e, integer(pos, int64(from.OID)), text(pos, pgfunc.Describe(r.describe(to))),
		flag(pos, c == explicit), r.zoneFor(pos, from, to), r.textStyle(pos)}}
}

// castItems converts the items of a constructor to the fields of a type.
func (r *resolver) castItems(pos int, items []expr, to pgtype.Type, c pgtype.CastContext) expr {
	fields, _ := r.fieldsOf(to)
	refuse := func(format string, args ...any) expr {
		r.fail(pos, errcode.CannotCoerce, "cannot cast type record to %s", formatType(to)).WithDetail(format, args...)
		return &constant{node: node{pos, to}}
	}
	switch {
	case len(items) < len(fields):
		return refuse("Input has too few columns.")
	case len(items) > len(fields):
		return refuse("Input has too many columns.")
	}
	converted := make([]expr, len(items))
	for i, item := range items {
		if from := item.base().typ; pgtype.CastOf(from.OID, fields[i].Type.OID) < c {
			return refuse("Cannot cast type %s to %s in column %d.", formatType(from), formatType(fields[i].Type), i+1)
		}
		converted[i] = r.coerceField(item, fields[i], c)
	}
	return r.newRow(pos, to, converted)
}

// coerceField is coerce for a value that no CHECK of a column sees.
func (r *resolver) coerceField(e expr, f pgtype.Field, c pgtype.CastContext) expr {
	from := e.base().typ
	x := r.coerce(e, f.Type, c)
	_, isConstant := x.(*constant)
	if c == assigned && x == e && !isConstant && from != f.Type && (isInteger(f.Type.OID) || f.Type.OID == pgtype.Varchar) {
		x = r.castCall(x, from, f.Type, c)
	}
	if f.Key == "" {
		return x
	}
	return r.schema.Types.checked(x, r.schema.Types.Declared(f).OID)
}

// comparableRows is comparable for rows. It refuses those whose fields have other types, as far as these are known.
func (r *resolver) comparableRows(list []expr, pos int, op string) pgtype.Type {
	common := pgtype.Of(pgtype.Record)
	if allTuples(list...) {
		r.comparableTuples(list, pos, op)
		return common
	}
	for i, e := range list {
		list[i] = r.packed(e)
		if t := e.base().typ; pgtype.IsRow(t.OID) && t.OID != pgtype.Record {
			common = t
		}
	}
	for i, e := range list {
		switch t := e.base().typ; {
		case t.OID == pgtype.Unknown:
			list[i] = r.coerce(e, common, implicit)
		case !pgtype.IsRow(t.OID):
			r.noOperator(pos, op, list[0].base().typ, list[max(i, 1)].base().typ)
		}
		r.similarRows(pos, list[0].base().typ, list[i].base().typ)
	}
	r.needsLevel(pos, "a row as a value")
	list[0] = &collated{node: *list[0].base(), x: list[0], collation: pgfunc.RowCollation}
	return common
}

// comparableTuples converts the items of constructors, which are compared one by one.
func (r *resolver) comparableTuples(list []expr, pos int, op string) {
	first := list[0].(*row)
	if slices.ContainsFunc(list, func(e expr) bool { return len(e.(*row).items) != len(first.items) }) {
		r.fail(pos, errcode.SyntaxError, "unequal number of entries in row expressions")
		return
	}
	if len(first.items) == 0 {
		r.fail(pos, errcode.FeatureNotSupported, "cannot compare rows of zero length")
	}
	items := make([]expr, len(list))
	for i := range first.items {
		for k, e := range list {
			items[k] = e.(*row).items[i]
		}
		r.comparable(items, pos, op)
		for k, e := range list {
			e.(*row).items[i] = items[k]
		}
	}
}

func (r *resolver) similarRows(pos int, a, b pgtype.Type) {
	left, known := r.fieldsOf(a)
	right, knownToo := r.fieldsOf(b)
	if !known || !knownToo {
		return
	}
	for i := range min(len(left), len(right)) {
		switch x, y := left[i].Type, right[i].Type; {
		case pgtype.IsRow(x.OID) && pgtype.IsRow(y.OID):
			r.similarRows(pos, x, y)
		case x.OID != y.OID:
			r.fail(pos, errcode.DatatypeMismatch, "cannot compare dissimilar column types %s and %s at record column %d", formatType(x), formatType(y), i+1).Position = 0
		case scalar(x.OID) == pgtype.JSON:
			r.fail(pos, errcode.UndefinedFunction, "could not identify an equality operator for type %s", formatType(x)).Position = 0
		}
	}
	if len(left) != len(right) {
		r.fail(pos, errcode.DatatypeMismatch, "cannot compare record types with different numbers of columns").Position = 0
	}
}

// rowOperators are the functions of the operators of rows, besides comparisons.
var rowOperators = map[string]string{"*=": "record_image_eq", "*<>": "record_image_ne"}

// allTuples reports whether all expressions are row constructors.
func allTuples(list ...expr) bool {
	return !slices.ContainsFunc(list, func(e expr) bool { _, ok := e.(*row); return !ok })
}

// selections reads .name and .* after an expression.
func (p *parser) selections(x expr) expr {
	at := node{pos: x.base().pos}
	for p.acceptOp(".") {
		p.term()
		if p.acceptOp("*") {
			return &star{node: at, of: x}
		}
		x = &fieldOf{node: at, x: x, name: p.label()}
	}
	return x
}
