package sqlplan

import (
	"maps"
	"slices"
	"strconv"
	"strings"

	"github.com/quorate/quorate/internal/value"
	"github.com/quorate/quorate/sqlplan/pgtype"
)

// shownFrom has the tables of FROM.
type shownFrom struct {
	names  map[string]string // the names that are shown, by folded name
	tables []*shownTable
	outer  *shownFrom // of the query around this one
}

// declare chooses the names of tables. PostgreSQL adds a number if a query around this one has a table of the same name.
func (from *shownFrom) declare(f fromItem) {
	name := ""
	switch x := f.(type) {
	case *tableRef:
		if name = x.alias; name == "" {
			name = x.name
		}
	case *subqueryRef:
		name = x.alias
	case *functionRef:
		name = x.alias
	case *join:
		from.declare(x.left)
		from.declare(x.right)
		return
	}
	shown := BareName(name)
	for i := 1; from.uses(shown); i++ {
		shown = BareName(name) + "_" + strconv.Itoa(i)
	}
	from.names[FoldName(name)] = shown
}

func (from *shownFrom) uses(name string) bool {
	for ; from != nil; from = from.outer {
		for _, shown := range from.names {
			if shown == name {
				return true
			}
		}
	}
	return false
}

type shownTable struct {
	alias    string // folded
	name     string // that is shown
	relation *Relation
	optional bool // an outer join may fill its columns with NULL
}

// showQuery returns a view's query in both forms, and the relations that it reads. view has the names of its columns.
func (s *Schema) showQuery(q *query, view *Relation, text string) (Text, []*Relation) {
	plain, pretty := &shower{schema: s, view: view}, &shower{schema: s, view: view, pretty: true}
	a, _ := plain.query(q, view)
	b, _ := pretty.query(q, view)
	if plain.failed || pretty.failed {
		text = " " + text + ";"
		return Text{text, text}, plain.reads
	}
	return Text{finish(a) + ";", finish(b) + ";"}, plain.reads
}

// columnFrom shows a column of a query's tables.
func (d *shower) columnFrom(x *columnRef) shown {
	for from := d.from; from != nil; from = from.outer {
		for _, t := range from.tables {
			if x.table != "" && t.alias != FoldName(x.table) {
				continue
			}
			i := t.relation.column(x.column)
			if i < 0 && x.table == "" {
				continue
			}
			out := shown{text: QuoteIdentifier(t.name) + "." + QuoteIdentifier(x.column), name: x.column, column: true}
			if i >= 0 {
				c := &t.relation.Columns[i]
				out.typ, out.notNull = c.Type.OID, (c.NotNull || t.relation.Kind == Table && t.relation.RowidAlias() == i) && !t.optional
			}
			return out
		}
	}
	return d.fail()
}

// subquery shows a query in parentheses, and returns its columns.
func (d *shower) subquery(q *query) (string, *Relation) {
	text, result := d.query(q, nil)
	return "(" + text + ")", result
}

// query shows a query, and returns its columns. view has the names of the columns, nil if they are the query's own.
func (d *shower) query(q *query, view *Relation) (text string, result *Relation) {
	from, ctes, level := d.from, d.ctes, d.level
	d.from = &shownFrom{outer: from, names: make(map[string]string)}
	defer func() { d.from, d.ctes, d.level = from, ctes, level }()
	q = written(q)
	if q.core != nil {
		for _, f := range q.core.from {
			d.from.declare(f)
		}
	}
	if q.with != nil {
		text = d.with(q.with)
	}
	var body string
	switch {
	case q.core != nil:
		body, result = d.core(q.core, view)
	case q.set != nil:
		body, result = d.setOperation(q.set, view)
	default:
		body, result = d.values(q.values.rows)
	}
	if d.failed {
		return "", nil
	}
	text += body
	if q.order != nil {
		text += d.line(-8, 8, 1) + " ORDER BY " + d.order(q.order, func(o orderItem) (shown, bool) {
			n, ok := ordinal(o.x)
			switch {
			case !ok || n > len(result.Columns):
				return shown{}, false
			case q.core == nil:
				return shown{text: strconv.Itoa(n), column: true, notNull: o.nulls == ""}, true
			}
			return d.expr(q.core.items[n-1].x, 0), true
		})
	}
	if offset := writtenLimit(q.offset); offset != nil {
		text += d.line(-8, 8, 0) + " OFFSET " + d.bare(d.expr(offset, pgtype.Int8))
	}
	if limit := writtenLimit(q.limit); limit != nil {
		text += d.line(-8, 8, 0) + " LIMIT " + d.bare(d.expr(limit, pgtype.Int8))
	}
	return text, result
}

// with shows WITH, and adds its queries to the tables that can be used.
func (d *shower) with(w *with) string {
	d.ctes = maps.Clone(d.ctes)
	if d.ctes == nil {
		d.ctes = make(map[string]*Relation)
	}
	d.level += 8
	text := " WITH "
	if w.recursive {
		text += "RECURSIVE "
	}
	for i, c := range w.ctes {
		first := c.query
		for first.set != nil {
			first = first.set.left
		}
		listed := c.columns != nil && (first.values != nil || w.recursive && first != c.query) // the names are before AS
		names := &Relation{Name: c.name, Kind: View}
		for k, name := range c.columns {
			if listed && first.core != nil && k < len(first.core.items) {
				if name, _ = figureName(first.core.items[k].x); strings.HasPrefix(name, "q_") { // an operator
					name = "?column?"
				}
			}
			names.Columns = append(names.Columns, Column{Name: name})
		}
		if listed && first.core != nil && slices.ContainsFunc(names.Columns, func(n Column) bool { return slices.Contains(c.columns, n.Name) }) {
			listed = false
			for k, name := range c.columns {
				names.Columns[k].Name = name
			}
		}
		if w.recursive && c.query.set != nil { // the first part decides the types
			d.ctes[FoldName(c.name)] = names
			if _, first := d.query(c.query.set.left, names); first != nil {
				d.ctes[FoldName(c.name)] = first.renamed(c.columns)
			}
		}
		query, result := d.query(c.query, names)
		if d.failed {
			return ""
		}
		if i > 0 {
			text += ", "
		}
		text += QuoteIdentifier(c.name)
		if listed {
			text += "(" + quotedNames(c.columns) + ")"
		}
		text += " AS "
		if c.materialized != "" {
			text += c.materialized + " "
		}
		text += "(" + d.line(0, 0, 0) + query + d.line(0, 0, 0) + ")"
		d.ctes[FoldName(c.name)] = result.renamed(c.columns)
	}
	return text + d.line(-8, 0, 0)
}

// renamed gives the first columns other names.
func (rel *Relation) renamed(names []string) *Relation {
	for i := range min(len(names), len(rel.Columns)) {
		rel.Columns[i].Name = names[i]
	}
	return rel
}

func quotedNames(names []string) string {
	quoted := make([]string, len(names))
	for i, n := range names {
		quoted[i] = QuoteIdentifier(n)
	}
	return strings.Join(quoted, ", ")
}

// core shows SELECT up to HAVING and WINDOW.
func (d *shower) core(c *selectCore, view *Relation) (string, *Relation) {
	d.level += 8
	from := "" // first, because the other clauses use its tables
	for i, f := range c.from {
		if i == 0 {
			from = d.line(-8, 8, 2) + " FROM "
		} else {
			from += "," + d.line(-8, 8, 4)
		}
		from += d.fromItem(f, false)
	}
	if d.failed {
		return "", nil
	}
	var b strings.Builder
	b.WriteString(" SELECT")
	switch {
	case c.on != nil:
		b.WriteString(" DISTINCT ON (" + d.keys(c.on) + ")")
	case c.distinct:
		b.WriteString(" DISTINCT")
	}
	list, result := d.selectList(d.expanded(c.items), view)
	b.WriteString(list + from)
	if c.where != nil {
		b.WriteString(d.line(-8, 8, 1) + " WHERE " + d.bare(d.expr(c.where, pgtype.Bool)))
	}
	if c.group != nil {
		b.WriteString(d.line(-8, 8, 1) + " GROUP BY " + d.keys(c.group))
	}
	if c.having != nil {
		b.WriteString(d.line(-8, 8, 0) + " HAVING " + d.bare(d.expr(c.having, pgtype.Bool)))
	}
	for i, w := range c.windows {
		if i == 0 {
			b.WriteString(d.line(-8, 8, 1) + " WINDOW ")
		} else {
			b.WriteString(", ")
		}
		b.WriteString(QuoteIdentifier(w.name) + " AS " + d.window(w.def))
	}
	return b.String(), result
}

// expanded returns a select list with the columns that * stands for. Only declarations of other programs have it.
func (d *shower) expanded(items []selectItem) []selectItem {
	var list []selectItem
	for _, item := range items {
		all, ok := item.x.(*star)
		if !ok {
			list = append(list, item)
			continue
		}
		for _, t := range d.from.tables {
			for i := range t.relation.Columns {
				if c := &t.relation.Columns[i]; !c.Hidden && (all.table == "" || t.alias == FoldName(all.table)) {
					list = append(list, selectItem{x: &columnRef{table: t.alias, column: c.Name}})
				}
			}
		}
	}
	return list
}

// selectList shows the columns of a SELECT, and returns them.
func (d *shower) selectList(items []selectItem, view *Relation) (string, *Relation) {
	result := &Relation{Kind: View}
	text := ""
	for i, item := range items {
		c := Column{Name: item.alias}
		if view != nil && i < len(view.Columns) {
			c = view.Columns[i]
		}
		x := d.expr(item.x, c.Type.OID)
		if k, ok := item.x.(*constant); ok && k.val.Kind() == value.Integer && c.Type.OID != 0 && x.typ != c.Type.OID {
			x = d.cast(x, pgtype.Of(c.Type.OID))
		}
		shown := d.bare(x)
		if i > 0 {
			text += ","
		}
		switch {
		case strings.HasPrefix(shown, newLine):
		case i > 0:
			text += d.line(-8, 8, 4)
		default:
			text += " "
		}
		text += shown
		if c.Name == "" {
			c.Name = x.name
		}
		if c.Name != "" && (!x.column || c.Name != x.name) {
			text += " AS " + QuoteIdentifier(c.Name)
		}
		c.Type, c.NotNull = pgtype.Of(x.typ), x.notNull
		result.Columns = append(result.Columns, c)
	}
	return text, result
}

func (d *shower) values(rows [][]expr) (string, *Relation) {
	result := &Relation{Kind: View}
	for i := range rows[0] {
		column := make([]expr, len(rows))
		for k, row := range rows {
			column[k] = row[i]
		}
		result.Columns = append(result.Columns, Column{Name: "column" + strconv.Itoa(i+1), Type: pgtype.Of(d.unified(column, 0))})
	}
	list := make([]string, len(rows))
	for i, row := range rows {
		fields := make([]string, len(row))
		for k, e := range row {
			fields[k] = d.bare(d.converted(e, result.Columns[k].Type.OID))
		}
		list[i] = "(" + strings.Join(fields, ",") + ")"
	}
	return " VALUES " + strings.Join(list, ", "), result
}

func (d *shower) setOperation(s *setOperation, view *Relation) (string, *Relation) {
	op := s.op + " "
	if s.all {
		op += "ALL "
	}
	left, right := written(s.left), written(s.right)
	var text, more string
	var result *Relation
	if nested := left.set; nested != nil && !hasClauses(left) && (nested.op != s.op || nested.all != s.all) {
		text = "(" + d.line(8, 0, 0)
		more, result = d.setOperation(nested, view)
		text += more + d.line(-8, 0, 0) + ") "
	} else {
		text, result = d.operandQuery(left, view)
		text += d.line(0, 0, 0)
	}
	text += op
	if view != d.view { // the names of a subquery are those of its first SELECT
		view = nil
	}
	if right.set != nil && !hasClauses(right) {
		text += "(" + d.line(8, 0, 0)
		more, _ = d.setOperation(right.set, view)
		d.level -= 8
		return text + more + d.line(0, 0, 0) + ")", result
	}
	text += d.line(0, 0, 0)
	more, _ = d.operandQuery(right, view)
	return text + more, result
}

// operandQuery shows one side of a set operation.
func (d *shower) operandQuery(q *query, view *Relation) (string, *Relation) {
	text, result := d.query(q, view)
	if hasClauses(q) {
		text = "(" + text + ")"
	}
	return text, result
}

// hasClauses reports whether a query has clauses around its SELECT or set operation.
func hasClauses(q *query) bool {
	return q.with != nil || q.order != nil || q.limit != nil || q.offset != nil
}

// keys shows the expressions of GROUP BY, DISTINCT ON or PARTITION BY.
func (d *shower) keys(list []expr) string {
	keys := make([]string, len(list))
	for i, e := range list {
		keys[i] = d.key(d.expr(e, 0))
	}
	return strings.Join(keys, ", ")
}

// key shows an expression by which rows are grouped or ordered.
func (d *shower) key(x shown) string {
	if !x.column && (d.pretty || x.call) {
		return "(" + x.text + ")"
	}
	return d.bare(x)
}

// order shows the list after ORDER BY. known returns what an item stands for, if it is no expression of its own.
func (d *shower) order(items []orderItem, known func(orderItem) (shown, bool)) string {
	list := make([]string, len(items))
	for i, o := range items {
		x, ok := known(o)
		if !ok {
			x = d.expr(o.x, 0)
		}
		nulls := o.nulls
		if nulls == "" && !x.notNull { // the planner leaves out what SQLite does anyway
			if nulls = "FIRST"; o.desc {
				nulls = "LAST"
			}
		}
		list[i] = d.key(x)
		if o.desc {
			list[i] += " DESC"
		}
		if nulls != "" && (nulls == "FIRST") != o.desc {
			list[i] += " NULLS " + nulls
		}
	}
	return strings.Join(list, ", ")
}

func (d *shower) window(w *window) string {
	if w.nameOnly {
		return QuoteIdentifier(w.ref)
	}
	var parts []string
	if w.ref != "" {
		parts = append(parts, QuoteIdentifier(w.ref))
	}
	if w.partition != nil {
		parts = append(parts, "PARTITION BY "+d.keys(w.partition))
	}
	if w.order != nil {
		parts = append(parts, "ORDER BY "+d.order(w.order, func(orderItem) (shown, bool) { return shown{}, false }))
	}
	if f := w.frame; f != nil {
		frame := f.unit + " " + d.bound(f.start)
		if f.end.kind != "" {
			frame = f.unit + " BETWEEN " + d.bound(f.start) + " AND " + d.bound(f.end)
		}
		if f.exclude != "" {
			frame += " EXCLUDE " + f.exclude
		}
		parts = append(parts, frame)
	}
	return "(" + strings.Join(parts, " ") + ")"
}

func (d *shower) bound(b frameBound) string {
	if b.offset == nil {
		return b.kind
	}
	return d.bare(d.expr(b.offset, 0)) + " " + b.kind
}

// fromItem shows an item of FROM, and adds its tables. optional: an outer join may fill it with NULLs.
func (d *shower) fromItem(f fromItem, optional bool) string {
	add := func(name string, rel *Relation) (shown string) {
		shown = d.from.names[FoldName(name)]
		d.from.tables = append(d.from.tables, &shownTable{FoldName(name), shown, rel, optional})
		return shown
	}
	switch x := f.(type) {
	case *tableRef:
		var text string
		name, rel := x.name, d.ctes[FoldName(x.name)]
		if rel == nil {
			if rel = d.schema.find(x.name); rel == nil || x.schema != "" && x.schema != "main" {
				d.fail()
				return ""
			}
			name = rel.Name
			text = SchemaMark + beside(name, "")
			if !slices.Contains(d.reads, rel) {
				d.reads = append(d.reads, rel)
			}
		}
		text += QuoteIdentifier(name)
		alias := x.alias
		if alias == "" {
			alias = x.name
		}
		if shown := add(alias, rel); shown != BareName(name) {
			text += " " + QuoteIdentifier(shown)
		}
		return text
	case *subqueryRef:
		if series, typ := seriesArguments(x.sub); series != nil {
			args := make([]string, len(series))
			for i, a := range series {
				args[i] = d.bare(d.expr(a, typ))
			}
			shown := add(x.alias, &Relation{Kind: View, Columns: []Column{{Name: "n", Type: pgtype.Of(typ)}}})
			return "generate_series(" + strings.Join(args, ", ") + ") " + QuoteIdentifier(shown) + "(n)"
		}
		text, result := d.subquery(x.sub)
		if d.failed {
			return ""
		}
		text += " " + QuoteIdentifier(add(x.alias, result))
		if x.sub.values != nil {
			names := make([]string, len(result.Columns))
			for i, c := range result.Columns {
				names[i] = c.Name
			}
			text += "(" + quotedNames(names) + ")"
		}
		return text
	case *functionRef:
		text, result := d.setFunction(x)
		if d.failed {
			return ""
		}
		return text + " " + QuoteIdentifier(add(x.alias, result)) + "(value, ordinality)"
	case *join:
		return d.join(x, optional)
	}
	d.fail()
	return ""
}

func (d *shower) join(x *join, optional bool) string {
	if x.natural || x.using != nil {
		d.fail()
		return ""
	}
	text := d.fromItem(x.left, optional || x.kind == "RIGHT" || x.kind == "FULL") + d.line(-8, 8, 4) + " "
	if x.kind != "INNER" {
		text += x.kind + " "
	}
	right := d.fromItem(x.right, optional || x.kind == "LEFT" || x.kind == "FULL")
	if _, nested := x.right.(*join); nested && d.pretty {
		right = "(" + right + ")"
	}
	text += "JOIN " + right
	if x.on != nil {
		on := d.bare(d.expr(x.on, pgtype.Bool))
		if !d.pretty {
			on = "(" + on + ")"
		}
		text += " ON " + on
	}
	if !d.pretty {
		return "(" + text + ")"
	}
	return text
}
