package sqlplan

import (
	"bytes"
	"slices"
	"strconv"
	"strings"

	"github.com/quorate/quorate/internal/value"
	"github.com/quorate/quorate/sqlplan/pgfunc"
	"github.com/quorate/quorate/sqlplan/pgtype"
)

// Stored expressions are SQLite's SQL. Here they become what PostgreSQL shows for them: operators instead of checked
// functions, literals with their types, casts where PostgreSQL adds them.

// shown is an expression as PostgreSQL shows it.
type shown struct {
	text string // without parentheses around it
	form form
	op   string // of formOperator
	typ  uint32 // 0: not known
	// name is that of a result column with the expression; "" if PostgreSQL has none for it.
	name    string
	column  bool // a column of a table
	call    bool // of a function
	notNull bool
}

// form says when an expression needs parentheses.
type form uint8

const (
	formSimple form = iota
	formOperator
	formArrayOperator // = ANY
	formTest          // IS NULL
	formAnd
	formOr
	formNot
	formQuery // has its own parentheses
)

// shower shows expressions of a table.
type shower struct {
	schema *Schema
	table  *Relation // of a definition; nil in a query
	view   *Relation
	from   *shownFrom
	ctes   map[string]*Relation // by folded name
	types  map[expr]uint32      // that typeOf has found
	reads  []*Relation          // the tables and views in FROM
	level  int                  // the indentation
	pretty bool
	failed bool // something has no PostgreSQL form
}

// showExpression returns an expression of a table's definition in both forms. typ is the type that it is used as. text is
// its SQLite form, which is shown if there is no other.
func (s *Schema) showExpression(e expr, table *Relation, typ pgtype.Type, text string) Text {
	if c, ok := e.(*call); ok && len(c.args) > 1 && strings.HasPrefix(c.name, castPrefix(false)) { // nobody wrote this cast
		e = c.args[0]
	}
	plain, pretty := &shower{schema: s, table: table}, &shower{schema: s, table: table, pretty: true}
	a, b := plain.bare(plain.expr(e, typ.OID)), pretty.bare(pretty.expr(e, typ.OID))
	if plain.failed || pretty.failed {
		return Text{"(" + text + ")", text}
	}
	return Text{s.nameTypes(finish(a), SchemaMark), s.nameTypes(finish(b), SchemaMark)}
}

// line begins a new line, whose indentation is plus blanks more than the level. before and after change the level.
func (d *shower) line(before, after, plus int) string {
	d.level += before
	line := newLine + "\n" + strings.Repeat(" ", max(d.level, 0)+plus)
	d.level = max(d.level+after, 0)
	return line
}

// newLine marks the lines that line begins. PostgreSQL leaves out blanks before them.
const newLine = "\x00"

func finish(text string) string {
	parts := strings.Split(text, newLine)
	for i := range parts[:len(parts)-1] {
		parts[i] = strings.TrimRight(parts[i], " ")
	}
	return strings.Join(parts, "")
}

// bare returns an expression that stands alone, for example as the argument of a function.
func (d *shower) bare(x shown) string {
	if d.pretty {
		return x.text
	}
	return d.argument(x, shown{}, false)
}

// argument returns an expression as a part of another one. left: it is the left operand.
func (d *shower) argument(x, parent shown, left bool) string {
	logical := parent.form == formAnd || parent.form == formOr || parent.form == formNot
	simple := x.form == formSimple
	switch {
	case !d.pretty:
		simple = simple || x.form == formQuery
	case x.form == formOperator:
		simple = logical || bindsTighter(x.op, parent, left)
	case x.form == formTest, x.form == formQuery:
		simple = logical
	case x.form == formAnd, x.form == formNot:
		simple = parent.form == formAnd || parent.form == formOr
	case x.form == formOr:
		simple = parent.form == formOr
	}
	if simple {
		return x.text
	}
	return "(" + x.text + ")"
}

// bindsTighter reports whether arithmetic needs no parentheses within other arithmetic.
func bindsTighter(op string, parent shown, left bool) bool {
	const low, high = "+-", "*/%"
	if parent.form != formOperator || len(op) != 1 || len(parent.op) != 1 {
		return false
	}
	switch {
	case strings.Contains(high, op) && strings.Contains(low, parent.op):
		return true
	case strings.Contains(low, op) && strings.Contains(low, parent.op), strings.Contains(high, op) && strings.Contains(high, parent.op):
		return left
	}
	return false
}

func (d *shower) fail() shown {
	d.failed = true
	return shown{}
}

// expr shows an expression that is used as a type; 0: any.
func (d *shower) expr(e expr, as uint32) shown {
	if d.failed {
		return shown{}
	}
	switch x := e.(type) {
	case *constant:
		if t := x.typ.OID; timeRank(t) > 0 || t == pgtype.Time || t == pgtype.Interval || t == pgtype.Numeric { // see typedConstant
			as = t
		}
		return d.constant(x.val, as)
	case *columnRef:
		return d.column(x)
	case *cast:
		if x.to.OID == pgtype.Float4 { // SQLite's REAL
			return d.cast(d.expr(x.x, x.to.OID), pgtype.Of(pgtype.Float8))
		}
		return d.cast(d.expr(x.x, x.to.OID), x.to)
	case *collate:
		return d.expr(x.x, as)
	case *unary:
		if x.op == "NOT" {
			return d.not(x.x)
		}
		return d.prefixed(x.op, x.x)
	case *binary:
		return d.binary(x.op, x.l, x.r)
	case *logical:
		return d.logical(x)
	case *isTest:
		what := " IS "
		if x.not {
			what += "NOT "
		}
		return shown{text: d.argument(d.expr(x.x, 0), shown{form: formTest}, false) + what + x.what, form: formTest, typ: pgtype.Bool, notNull: true}
	case *between:
		low, high := d.binary(">=", x.x, x.lo), d.binary("<=", x.x, x.hi)
		and := shown{form: formAnd, typ: pgtype.Bool}
		if x.not {
			low, high = d.binary("<", x.x, x.lo), d.binary(">", x.x, x.hi)
			and.form = formOr
		}
		word := " AND "
		if x.not {
			word = " OR "
		}
		and.text = d.argument(low, and, true) + word + d.argument(high, and, false)
		return and
	case *in:
		return d.in(x)
	case *like:
		op := "~~"
		if x.not {
			op = "!~~"
		}
		if x.escape != nil {
			return d.fail()
		}
		return d.binary(op, x.x, x.pattern)
	case *exists:
		text, _ := d.subquery(x.sub)
		return shown{text: "(EXISTS " + text + ")", form: formQuery, typ: pgtype.Bool, name: "exists", notNull: true}
	case *subquery:
		text, result := d.subquery(writtenValue(x.sub))
		if d.failed || len(result.Columns) == 0 {
			return d.fail()
		}
		return shown{text: text, form: formQuery, typ: result.Columns[0].Type.OID, name: result.Columns[0].Name}
	case *caseExpr:
		return d.caseExpr(x, as)
	case *call:
		return d.call(x, as)
	}
	return d.fail()
}

// constant shows a stored value of a type.
func (d *shower) constant(v value.Value, as uint32) shown {
	typed := func(text string, typ uint32) shown {
		return shown{text: quoteText(text) + "::" + formatType(pgtype.Of(typ)), typ: typ}
	}
	switch v.Kind() {
	case value.Null:
		if as == 0 {
			as = pgtype.Text
		}
		return shown{text: "NULL::" + formatType(pgtype.Of(as)), typ: as}
	case value.Integer:
		n := strconv.FormatInt(v.Int(), 10)
		switch {
		case as == pgtype.Bool && v.Int() == 0:
			return shown{text: "false", typ: as}
		case as == pgtype.Bool:
			return shown{text: "true", typ: as}
		case v.Int() != int64(int32(v.Int())):
			return typed(n, pgtype.Int8)
		case v.Int() < 0:
			return typed(n, pgtype.Int4)
		}
		return shown{text: n, typ: pgtype.Int4}
	case value.Real:
		text := strconv.FormatFloat(v.Float(), 'f', -1, 64)
		if v.Float() < 0 {
			return typed(text, pgtype.Numeric)
		}
		return shown{text: text, typ: pgtype.Numeric}
	case value.Blob:
		as = pgtype.Bytea
	}
	if as == 0 || as == pgtype.Unknown {
		as = pgtype.Text
	}
	text, err := pgtype.AppendText(nil, pgtype.Of(as), v, nil)
	if err != nil {
		return d.fail()
	}
	if as == pgtype.Numeric && isDigit(text[0]) && bytes.Contains(text, []byte(".")) {
		return shown{text: string(text), typ: as}
	}
	return typed(string(text), as)
}

func (d *shower) column(x *columnRef) shown {
	name := QuoteIdentifier(x.column)
	if d.from != nil {
		return d.columnFrom(x)
	}
	out := shown{text: name, name: x.column, column: true}
	if table := FoldName(x.table); table == "new" || table == "old" { // of a trigger
		out.text = table + "." + name
	}
	if i := d.table.column(x.column); i >= 0 {
		out.typ = d.table.Columns[i].Type.OID
	}
	return out
}

// QuoteIdentifier quotes a name if PostgreSQL needs it. It leaves out the prefix of a stored name.
func QuoteIdentifier(name string) string {
	name = BareName(name)
	plain := name != "" && !isDigit(name[0]) && !pgfunc.Quoted(name)
	for i := 0; i < len(name) && plain; i++ {
		plain = 'a' <= name[i] && name[i] <= 'z' || name[i] == '_' || isDigit(name[i])
	}
	if plain {
		return name
	}
	return `"` + strings.ReplaceAll(name, `"`, `""`) + `"`
}

// cast adds a cast to a type.
func (d *shower) cast(x shown, to pgtype.Type) shown {
	text := d.bare(x)
	if !d.pretty || x.form != formSimple {
		text = "(" + text + ")"
	}
	if x.name == "" {
		x.name = strings.TrimPrefix(pgtype.InternalName(to.OID), "_")
	}
	return shown{text: text + "::" + pgtype.Format(to), typ: to.OID, name: x.name, notNull: x.notNull}
}

// operand shows an operand beside another one of type other, with the cast that PostgreSQL adds.
func (d *shower) operand(e expr, other uint32) shown {
	want := other
	if c, ok := e.(*constant); ok && c.val.Kind() == value.Text && (other == pgtype.Varchar || other == 0) {
		want = pgtype.Text
	}
	x := d.expr(e, want)
	switch {
	case x.typ == pgtype.Varchar:
		return d.cast(x, pgtype.Of(pgtype.Text))
	case isInteger(x.typ) && (other == pgtype.Numeric || isFloat(other)):
		return d.cast(x, pgtype.Of(widest(other)))
	case x.typ == pgtype.Numeric && isFloat(other):
		return d.cast(x, pgtype.Of(pgtype.Float8))
	}
	return x
}

func widest(number uint32) uint32 {
	if isFloat(number) {
		return pgtype.Float8
	}
	return number
}

// not shows NOT. The negated operators are stored as NOT with a function.
func (d *shower) not(e expr) shown {
	if c, ok := e.(*call); ok && len(c.args) == 2 {
		if op := patternOperators[pgfunc.Released(c.name)]; op != "" {
			return d.binary("!"+op, c.args[1], c.args[0])
		}
	}
	return shown{text: "NOT " + d.argument(d.expr(e, pgtype.Bool), shown{form: formNot}, false), form: formNot, typ: pgtype.Bool}
}

// prefixed shows an operator with one operand.
func (d *shower) prefixed(op string, e expr) shown {
	x := d.expr(e, 0)
	return shown{text: op + " " + d.argument(x, shown{form: formOperator}, false), form: formOperator, op: "prefix", typ: x.typ}
}

func (d *shower) binary(op string, l, r expr) shown {
	if x, ok := d.ordinality(op, l, r); ok {
		return x
	}
	switch op {
	case "MATCH", "GLOB", "REGEXP":
		return d.fail()
	case "IS", "IS NOT":
		return d.distinct(op == "IS", l, r)
	case "->", "->>":
		return d.jsonField(&binary{op: op, l: l, r: r}, pgtype.JSONB)
	}
	if a, b, ok := rows(l, r); ok && (op == "=" || op == "<>") {
		return d.rows(op, a, b)
	}
	leftType, rightType := d.typeOf(l), d.typeOf(r)
	switch {
	case op == "^" && leftType != pgtype.Numeric && rightType != pgtype.Numeric:
		l, r = d.float(l), d.float(r)
	case op == "||":
		l, r, leftType, rightType = d.character(l), d.character(r), pgtype.Text, pgtype.Text
	case strings.HasSuffix(op, "~") || strings.HasSuffix(op, "~*"):
		if padded, ok := l.(*call); ok && strings.HasSuffix(padded.name, "rpad") && d.typeOf(padded.args[0]) == pgtype.BPChar {
			l = padded.args[0]
		}
		leftType = pgtype.Text
	case slices.Contains(comparisons, op):
		l, r = withoutDateCast(l), withoutDateCast(r)
		l, r = d.besideCharacter(l, r), d.besideCharacter(r, l)
	}
	left, right := d.operand(l, rightType), d.operand(r, leftType)
	x := shown{form: formOperator, op: op, typ: pgtype.Bool}
	if strings.Contains("+-*/%^||", op) {
		x.typ = left.typ
		if numberRank(right.typ) > numberRank(left.typ) {
			x.typ = right.typ
		}
		if op == "||" {
			x.typ = pgtype.Text
		}
	}
	x.text = d.argument(left, x, true) + " " + op + " " + d.argument(right, x, false)
	return x
}

var comparisons = []string{"=", "<>", "<", ">", "<=", ">="}

// withoutDateCast drops the cast of a date that is compared with a timestamp, which PostgreSQL does without a cast.
func withoutDateCast(e expr) expr {
	if c, ok := e.(*call); ok && len(c.args) == 2 && pgfunc.Released(c.name) == pgfunc.CastName(pgtype.Timestamp, true) {
		if from, ok := c.args[1].(*constant); ok && from.val.Kind() == value.Integer && uint32(from.val.Int()) == pgtype.Date {
			return c.args[0]
		}
	}
	return e
}

// float adds a cast to double precision where it is needed.
func (d *shower) float(e expr) expr {
	if isFloat(d.typeOf(e)) {
		return e
	}
	return &cast{x: e, to: pgtype.Of(pgtype.Float8)}
}

// character adds a cast to text to char(n).
func (d *shower) character(e expr) expr {
	if d.typeOf(e) == pgtype.BPChar {
		return &cast{x: e, to: pgtype.Of(pgtype.Text)}
	}
	return e
}

// besideCharacter adds the casts with which PostgreSQL compares e, if one of the values is char(n): both become char(n)
// or, if the other is text, text.
func (d *shower) besideCharacter(e, other expr) expr {
	switch d.typeOf(other) {
	case pgtype.Text:
		return d.character(e)
	case pgtype.BPChar:
		if d.typeOf(e) == pgtype.Varchar {
			return &cast{x: e, to: pgtype.Of(pgtype.BPChar)}
		}
	}
	return e
}

// rows returns the fields of two rows.
func rows(l, r expr) (a, b []expr, ok bool) {
	x, ok1 := l.(*row)
	y, ok2 := r.(*row)
	if !ok1 || !ok2 || len(x.items) != len(y.items) {
		return nil, nil, false
	}
	return x.items, y.items, true
}

// rows shows a comparison of rows as those of their fields.
func (d *shower) rows(op string, a, b []expr) shown {
	all := &logical{op: "AND"}
	if op == "<>" {
		all.op = "OR"
	}
	for i := range a {
		all.args = append(all.args, &binary{op: op, l: a[i], r: b[i]})
	}
	return d.logical(all)
}

// distinct shows SQLite's IS and IS NOT, which compare NULLs.
func (d *shower) distinct(equal bool, l, r expr) shown {
	if c, ok := r.(*constant); ok && c.val.Kind() == value.Integer && d.typeOf(l) == pgtype.Bool {
		what := "FALSE"
		if c.val.Int() != 0 {
			what = "TRUE"
		}
		return d.expr(&isTest{x: l, not: !equal, what: what}, 0)
	}
	x := shown{form: formTest, typ: pgtype.Bool, notNull: true}
	x.text = d.argument(d.operand(l, d.typeOf(r)), x, true) + " IS DISTINCT FROM " + d.argument(d.operand(r, d.typeOf(l)), x, false)
	if equal {
		return shown{text: "NOT " + d.argument(x, shown{form: formNot}, false), form: formNot, typ: pgtype.Bool, notNull: true}
	}
	return x
}

// typeOf returns the type of an expression; 0 for literals that take that of the other operand.
func (d *shower) typeOf(e expr) uint32 {
	if c, ok := e.(*constant); ok && c.typ.OID != pgtype.Numeric && (c.val.Kind() == value.Text || c.val.IsNull()) {
		return 0
	}
	if typ, ok := d.types[e]; ok {
		return typ
	}
	level := d.level
	typ := d.expr(e, 0).typ
	d.level = level
	if d.types == nil {
		d.types = make(map[expr]uint32)
	}
	d.types[e] = typ
	return typ
}

// unified returns the type that the expressions of a list have together, as in COALESCE; as if nothing is known.
func (d *shower) unified(list []expr, as uint32) uint32 {
	var types []pgtype.Type
	for _, e := range list {
		if t := d.typeOf(e); t != 0 {
			types = append(types, pgtype.Of(t))
		}
	}
	if t, ok := commonType(types); ok && len(types) > 0 && t.OID != 0 {
		return t.OID
	}
	if as == 0 {
		return pgtype.Text
	}
	return as
}

// converted shows an expression with a cast if it has another type.
func (d *shower) converted(e expr, to uint32) shown {
	x := d.expr(e, to)
	if x.typ != to && x.typ != 0 && to != 0 {
		return d.cast(x, pgtype.Of(to))
	}
	return x
}

func (d *shower) logical(x *logical) shown {
	out := shown{form: formAnd, typ: pgtype.Bool}
	if x.op == "OR" {
		out.form = formOr
	}
	args := x.args
	if x.op == "AND" {
		args = withoutPrefixRanges(args)
	}
	if len(args) == 1 {
		return d.expr(args[0], pgtype.Bool)
	}
	parts := make([]string, len(args))
	for i, a := range args {
		parts[i] = d.argument(d.expr(a, pgtype.Bool), out, i == 0)
	}
	out.text = strings.Join(parts, " "+x.op+" ")
	return out
}

// withoutPrefixRanges drops the range that the planner adds to column LIKE 'prefix%' for the sake of indexes.
func withoutPrefixRanges(args []expr) []expr {
	if len(args) != 3 {
		return args
	}
	low, ok1 := args[0].(*binary)
	high, ok2 := args[1].(*binary)
	pattern, ok3 := args[2].(*like)
	if !ok1 || !ok2 || !ok3 || low.op != ">=" || high.op != "<" || sqlOf(low.l) != sqlOf(pattern.x) || sqlOf(high.l) != sqlOf(pattern.x) {
		return args
	}
	return args[2:]
}

// in shows x IN (a, b) as x = ANY (ARRAY[a, b]).
func (d *shower) in(x *in) shown {
	switch {
	case x.sub != nil:
		return d.inQuery(x)
	case x.array != nil || len(x.list) == 0:
		return d.fail()
	case len(x.list) == 1:
		op := "="
		if x.not {
			op = "<>"
		}
		return d.binary(op, x.x, x.list[0])
	}
	typ := d.typeOf(x.x)
	left := d.operand(x.x, typ)
	items := make([]string, len(x.list))
	for i, e := range x.list {
		item := d.expr(e, typ)
		if isInteger(item.typ) && item.typ != typ && numberRank(typ) > numberRank(item.typ) {
			item = d.cast(item, pgtype.Of(typ))
		}
		items[i] = d.bare(item)
	}
	array := "ARRAY[" + strings.Join(items, ", ") + "]"
	if typ == pgtype.Varchar {
		array = d.cast(shown{text: array}, pgtype.Of(pgtype.ArrayOf(pgtype.Text))).text
	}
	op := " = ANY ("
	if x.not {
		op = " <> ALL ("
	}
	out := shown{form: formArrayOperator, typ: pgtype.Bool}
	out.text = d.argument(left, out, true) + op + array + ")"
	return out
}

func (d *shower) inQuery(x *in) shown {
	left := d.bare(d.expr(x.x, 0))
	query, _ := d.subquery(x.sub)
	in := shown{text: "(" + left + " IN " + query + ")", form: formQuery, typ: pgtype.Bool}
	if x.not {
		return shown{text: "NOT " + d.argument(in, shown{form: formNot}, false), form: formNot, typ: pgtype.Bool}
	}
	return in
}

func (d *shower) caseExpr(x *caseExpr, as uint32) shown {
	if whole, ok := d.joinedRow(x); ok {
		return whole
	}
	if field, typ := jsonText(x); field != nil {
		return d.jsonField(field, typ)
	}
	results := make([]expr, 0, len(x.whens)+1)
	for _, w := range x.whens {
		results = append(results, w.then)
	}
	if x.other != nil {
		results = append(results, x.other)
	}
	as = d.unified(results, as)
	var b strings.Builder
	b.WriteString(d.line(0, 4, 0) + "CASE")
	want := pgtype.Bool
	if x.operand != nil {
		o := d.expr(x.operand, 0)
		want = o.typ
		b.WriteString(" " + d.bare(o))
	}
	for _, w := range x.whens {
		b.WriteString(d.line(0, 0, 0) + "WHEN " + d.bare(d.expr(w.cond, want)) + " THEN " + d.bare(d.converted(w.then, as)))
	}
	other := "NULL::" + formatType(pgtype.Of(as))
	if x.other != nil {
		other = d.bare(d.converted(x.other, as))
	}
	b.WriteString(d.line(0, 0, 0) + "ELSE " + other + d.line(-4, 0, 0) + "END")
	return shown{text: b.String(), typ: as, name: "case"}
}
