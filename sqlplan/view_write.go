package sqlplan

import (
	"cmp"
	"slices"
	"strings"

	"github.com/quorate/quorate/internal/errcode"
	"github.com/quorate/quorate/sqlplan/pgfunc"
)

// A statement that writes to a simple view is planned for the view's table (PostgreSQL manual, CREATE VIEW, Updatable Views). Its names
// are looked up in an item whose columns stand for those of the table.

// simpleView is the stored query of a view that selects from one relation.
type simpleView struct {
	view, source *Relation
	alias        string   // of source
	columns      []string // of source; "" for an expression
	values       []string // in SQLite's SQL
	where        string
}

// writtenViews are the views through which a statement writes.
type writtenViews struct {
	chain []*simpleView // beginning with that which reads the table
	item  *rangeItem    // of the last one
	where expr          // which rows of the table it shows, or nil
}

// AddTrigger notes a trigger of a view, given its declaration. Call it before Schema.Add.
func (rel *Relation) AddTrigger(sql string) {
	l := lexer{src: sql, stored: true}
	for t, err := l.next(); err == nil && t.kind != tokEnd; t, err = l.next() {
		if t.is("insert") || t.is("update") || t.is("delete") {
			rel.instead = append(slices.Clip(rel.instead), t.text)
			return
		}
	}
}

// simpleView returns nil if a view is not simple.
func (s *Schema) simpleView(view *Relation) *simpleView {
	p := &parser{lexer: lexer{src: view.viewQuery(), stored: true}}
	p.advance()
	p.expect("select")
	v := &simpleView{view: view}
	for more := true; more; more = p.acceptOp(",") {
		from := p.tok.pos
		x, name := p.expr(), ""
		if p.err != nil || combinesRows(x) {
			return nil
		}
		if c, ok := x.(*columnRef); ok {
			name = c.column
		}
		v.columns, v.values = append(v.columns, name), append(v.values, p.text(from))
		p.alias()
	}
	p.expect("from")
	name := p.label()
	alias, _ := p.alias()
	v.source, v.alias = s.Relations[FoldName(name)], cmp.Or(alias, name)
	if p.accept("where") {
		from := p.tok.pos
		p.expr()
		v.where = p.text(from)
	}
	if p.accept2("order", "by") {
		p.orderItems()
	}
	if p.end(); p.err != nil || v.source == nil || len(v.columns) != len(view.Columns) {
		return nil
	}
	return v
}

// UpdatableColumns returns the numbers of the columns that statements can write without a trigger.
func (s *Schema) UpdatableColumns(rel *Relation) (numbers []int) {
	if rel.Kind != View {
		for i := range rel.Columns {
			numbers = append(numbers, i+1)
		}
	} else if v := s.simpleView(rel); v != nil {
		below := s.UpdatableColumns(v.source)
		for i, name := range v.columns {
			if slices.Contains(below, v.source.column(name)+1) {
				numbers = append(numbers, i+1)
			}
		}
	}
	return numbers
}

// combinesRows reports whether a stored expression calls an aggregate or a window function.
func combinesRows(e expr) bool {
	switch x := e.(type) {
	case *cast:
		return combinesRows(x.x)
	case *collate:
		return combinesRows(x.x)
	case *call:
		if x.over != nil || slices.ContainsFunc(pgfunc.Emitted(x.name), func(f *pgfunc.Function) bool { return f.Aggregate }) {
			return true
		}
	}
	return slices.ContainsFunc(children(e), combinesRows)
}

// writtenTable is target for the event "insert", "update" or "delete". For a view without a trigger it returns the table.
func (r *resolver) writtenTable(t *tableRef, event string) *rangeItem {
	item := r.target(t)
	if r.err != nil || r.stored != "" || t == r.instead { // a view can get its trigger later
		return item
	}
	var chain []*simpleView
	rel := item.relation
	for rel.Kind == View && !slices.Contains(rel.instead, event) {
		if r.callsInstead(rel, event) {
			r.unsupported(t.pos, "firing an INSTEAD OF trigger from WITH, MERGE or another view").WithHint("Write to %s in a statement of its own.", rel.Name)
			return nil
		}
		v := r.schema.simpleView(rel)
		if v == nil || len(chain) == maxDepth {
			r.fail(t.pos, errcode.ObjectNotInPrerequisiteState, "cannot %s rows of view \"%s\"", event, rel.Name).
				WithHint("Give it an INSTEAD OF trigger. Only a view of one table without groups, DISTINCT or LIMIT needs none.")
			return nil
		}
		chain, r.reads, rel = slices.Insert(chain, 0, v), append(r.reads, rel), v.source
	}
	if chain == nil {
		return item
	}
	*t = tableRef{pos: t.pos, name: rel.Name}
	if rel.Kind == Table { // SQLite ignores the alias of a view in some statements
		t.alias = r.ownName("target")
	}
	table := r.target(t)
	if r.err == nil {
		table.seenThrough(chain, item.name)
	}
	return table
}

// seenThrough makes statements see an item through views, under a name.
func (item *rangeItem) seenThrough(chain []*simpleView, name string) {
	item.views = &writtenViews{chain: chain, item: item}
	for _, v := range chain {
		source := item.views.item
		next := &rangeItem{name: name, columns: relationItem(v.view, name).columns}
		for i := range next.columns {
			c := &next.columns[i]
			if c.stands = v.compute(v.values[i], source); v.columns[i] != "" && source.find(v.columns[i]) != nil {
				c.stands = source.ref(source.find(v.columns[i]), 0)
			}
		}
		if item.views.item = next; v.where != "" {
			item.views.where = allOf(item.views.where, v.compute(v.where, source))
		}
	}
}

// compute returns the value of the view's SQL for the current row of its source. That SQL has its own name for the source.
func (v *simpleView) compute(sql string, source *rangeItem) expr {
	row, folded := &query{core: &selectCore{}}, FoldName(sql)
	for _, c := range source.columns {
		if strings.Contains(folded, FoldName(strings.ReplaceAll(c.emit, `"`, `""`))) {
			c.inexact = false // the SQL converts it
			row.addColumn(source.ref(&c, 0))
			row.cols[len(row.cols)-1].emit = c.emit
		}
	}
	core, item := selectFrom(row)
	item.emit = v.alias
	return &subquery{sub: selection([]expr{&rawSQL{sql: sql}}, core.from, nil), single: true}
}

// named returns the item in which a statement looks up the columns of its target.
func (item *rangeItem) named() *rangeItem {
	if item.views == nil {
		return item
	}
	return item.views.item
}

// restricted adds the conditions of a target's views to a resolved one, which can be nil.
func (item *rangeItem) restricted(where expr) expr {
	if item.views == nil {
		return where
	}
	return allOf(item.views.where, where)
}

// viewColumn is targetColumn for a target that is written through views.
func (r *resolver) viewColumn(item *rangeItem, n nameAt) int {
	view := item.views.chain[len(item.views.chain)-1].view
	c := item.views.item.find(n.name)
	if c == nil {
		r.fail(n.pos, errcode.UndefinedColumn, "column \"%s\" of relation \"%s\" does not exist", n.name, view.Name)
		return -1
	}
	ref, ok := c.stands.(*columnRef)
	if !ok || ref.from != item || ref.col.attribute == 0 {
		r.fail(n.pos, errcode.FeatureNotSupported, "cannot write column \"%s\" of view \"%s\"", n.name, view.Name).
			WithHint("Write only columns that the view takes from its table unchanged.")
		return -1
	}
	return int(ref.col.attribute) - 1
}

// nameViewColumns gives an INSERT into a view without a list of columns as many as it seems to have values.
func (s *insertStatement) nameViewColumns(item *rangeItem) {
	if item.views == nil || s.columns != nil || s.source == nil {
		return
	}
	var values []expr
	if s.source.values != nil {
		values = s.source.values.rows[0]
	} else if s.source.core != nil {
		values = (&query{core: &selectCore{items: s.source.core.items}}).outputs()
	}
	for i, c := range item.views.item.columns {
		if i < len(values) || values == nil || slices.ContainsFunc(values, isStar) {
			s.columns = append(s.columns, nameAt{s.target.pos, c.name})
		}
	}
}

func isStar(e expr) bool {
	_, ok := e.(*star)
	return ok
}
