package sqlplan

import (
	"fmt"
	"strings"
	"sync"

	"github.com/quorate/quorate/internal/value"
	"github.com/quorate/quorate/sqlplan/pgcatalog"
	"github.com/quorate/quorate/sqlplan/pgfunc"
	"github.com/quorate/quorate/sqlplan/pgtype"
)

// catalogRelation is a relation of pg_catalog or information_schema for the planner.
type catalogRelation struct {
	*pgcatalog.Relation
	planned *Relation // of a stored one
}

// catalogRelations has the relations of pg_catalog and information_schema by schema and name.
var catalogRelations = sync.OnceValue(func() map[[2]string]*catalogRelation {
	all := make(map[[2]string]*catalogRelation)
	for _, r := range pgcatalog.Relations() {
		c := &catalogRelation{Relation: r}
		if r.Stored {
			c.planned = &Relation{Name: r.Name, Kind: Table, OID: r.OID, WithoutRowid: true, Catalog: true}
			for _, column := range r.Columns {
				c.planned.Columns = append(c.planned.Columns, Column{Name: column.Name, Type: pgtype.Of(column.Type),
					NotNull: column.NotNull, PrimaryKey: r.KeyPosition(column.Name), Hidden: column.Own})
			}
		}
		all[[2]string{r.Schema, r.Name}] = c
	}
	return all
})

// catalogRef resolves a name in FROM as a relation of pg_catalog or information_schema; nil: there is none.
func (r *resolver) catalogRef(x *tableRef, sc *scope) fromItem {
	schema := x.schema
	if schema == "" {
		schema = "pg_catalog"
		if !strings.HasPrefix(x.name, "pg_") && r.schema.path.lists("information_schema") {
			schema = "information_schema"
		}
	}
	c := catalogRelations()[[2]string{schema, x.name}]
	if c == nil {
		return nil
	}
	if !r.onlyHere(x.pos, "reading "+schema+"."+x.name) {
		return x
	}
	name := x.alias
	if name == "" {
		name = x.name
	}
	r.catalog = r.catalog || c.Stored
	if c.Stored {
		x.item = relationItem(c.planned, name)
		r.unambiguous(x.item)
		r.renameColumns(x.item, x.columns, x.pos)
		r.addItem(x.item, x.pos, sc)
		return x
	}
	sub := &subqueryRef{pos: x.pos, alias: name, columns: x.columns, sub: r.catalogQuery(c)}
	if r.err != nil {
		return x
	}
	sub.item = &rangeItem{name: name, emit: name, tableOID: c.OID, columns: rangeColumns(sub.sub.cols)}
	r.unambiguous(sub.item)
	r.renameColumns(sub.item, sub.columns, sub.pos)
	r.addItem(sub.item, sub.pos, sc)
	return sub
}

// catalogQuery returns the resolved query of a relation that is not stored: of its view, or without rows.
func (r *resolver) catalogQuery(c *catalogRelation) *query {
	want := make([]pgtype.Type, len(c.Columns))
	for i, column := range c.Columns {
		want[i] = pgtype.Of(column.Type)
	}
	text := c.Query()
	if text == "" {
		q := &query{core: &selectCore{where: &constant{node: node{typ: boolType()}, val: value.Bool(false)}}}
		for i, column := range c.Columns {
			q.core.items = append(q.core.items, selectItem{x: &constant{node: node{typ: want[i]}}, alias: column.Name})
		}
		r.query(q, nil)
		return q
	}
	var q *query
	r.separately(func() {
		q = parseOwn(text, (*parser).query)
		r.query(q, nil)
		if r.err == nil && len(q.cols) != len(want) {
			panic(fmt.Sprintf("sqlplan: the view of %s.%s has %d columns, want %d", c.Schema, c.Name, len(q.cols), len(want)))
		}
		q = r.coerceQuery(q, want, explicit)
	})
	if r.err == nil {
		used := names{}
		for i, column := range c.Columns {
			q.cols[i].name, q.cols[i].emit = column.Name, used.unique(column.Name)
		}
	}
	return q
}

// separately resolves SQL of our own within a user's statement: names of the statement are not known there, and its own
// names for tables cannot hide the statement's.
func (r *resolver) separately(resolve func()) {
	ctes, arguments := r.ctes, r.arguments
	r.ctes = nil
	r.own++
	resolve()
	r.own--
	r.ctes, r.arguments = ctes, arguments
}

// unambiguous gives a table of our own SQL a name for SQLite that no user's table has: the arguments of an inlined function
// are expressions with names of the user's.
func (r *resolver) unambiguous(item *rangeItem) {
	if r.own > 0 {
		r.ranges++
		item.emit = fmt.Sprintf("%s %d", item.emit, r.ranges)
	}
}

// parseOwn parses SQL that belongs to the program.
func parseOwn[T any](text string, parse func(*parser) T) T {
	p := newParser(text)
	parsed := parse(p)
	p.end()
	if p.err != nil {
		panic(fmt.Sprintf("sqlplan: %s: %v", text, p.err))
	}
	return parsed
}

// catalogFunction is a function that is written in SQL.
type catalogFunction struct {
	pgfunc.Function
	body   string
	result pgtype.Type
	set    bool               // it returns a set, and the body is an array with that
	table  []pgcatalog.Column // it returns a set of rows, and the body is a query
}

// catalogFunctions has the functions of package pgcatalog by name.
var catalogFunctions = sync.OnceValue(func() map[string][]*pgfunc.Function {
	byName := map[string][]*pgfunc.Function{}
	for name, list := range pgcatalog.Functions() {
		for _, f := range list {
			own := &catalogFunction{body: f.Body}
			if columns, table := strings.CutPrefix(f.Result, "TABLE ("); table {
				own.result = pgtype.Of(pgtype.Record)
				for column := range strings.SplitSeq(strings.TrimSuffix(columns, ")"), ", ") {
					name, typ, _ := strings.Cut(column, " ")
					own.table = append(own.table, pgcatalog.Column{Name: name, Type: ownType(typ).OID})
				}
			} else if element, set := strings.CutPrefix(f.Result, "SETOF "); set {
				own.result, own.set = pgtype.Of(pgtype.ArrayOf(ownType(element).OID)), true
			} else {
				own.result = ownType(f.Result)
			}
			own.Name, own.Result = name, own.result.OID
			for _, arg := range f.Args {
				own.Args = append(own.Args, ownType(arg).OID)
			}
			byName[name] = append(byName[name], &own.Function)
			inlined[&own.Function] = own
		}
	}
	return byName
})

// inlined finds a catalogFunction by its Function. It is complete before catalogFunctions returns.
var inlined = map[*pgfunc.Function]*catalogFunction{}

func ownType(name string) pgtype.Type {
	if name == "any" {
		return pgtype.Of(pgtype.Any)
	}
	return parseOwn(name, (*parser).castType)
}

// inline replaces a call by the function's expression.
func (r *resolver) inline(x *call, f *catalogFunction) expr {
	if f.table != nil {
		r.unsupported(x.pos, "%s() here", x.name).WithHint("Write it in FROM.")
		return x
	}
	e := expr(x)
	r.withArguments(x, f, func() {
		e = r.expr(parseOwn(f.body, (*parser).expr), nil)
		e = r.coerce(e, f.result, explicit)
	})
	return e
}

// inlineTable returns the rows of a function that returns a table, packed in an array.
func (r *resolver) inlineTable(x *call, f *catalogFunction) expr {
	rows := &packedRows{node: node{pos: x.pos}}
	r.withArguments(x, f, func() {
		rows.sub = parseOwn(f.body, (*parser).query)
		r.query(rows.sub, nil)
		want := make([]pgtype.Type, len(f.table))
		for i, c := range f.table {
			want[i] = pgtype.Of(c.Type)
		}
		rows.sub = r.coerceQuery(rows.sub, want, explicit)
	})
	return rows
}

// withArguments resolves SQL of a function in the place of a call.
func (r *resolver) withArguments(x *call, f *catalogFunction, resolve func()) {
	arguments := make([]expr, len(x.args))
	for i, a := range x.args {
		if want := f.Args[i]; want == pgtype.AnyArray {
			if pgtype.ElementOf(a.base().typ.OID) == 0 {
				a = r.coerce(a, pgtype.Of(pgtype.ArrayOf(pgtype.Text)), implicit)
			}
		} else if want != pgtype.Any {
			a = r.coerce(a, pgtype.Of(want), implicit)
		} else if a.base().typ.OID == pgtype.Unknown {
			a = r.coerce(a, pgtype.Of(pgtype.Text), implicit)
		}
		arguments[i] = a
	}
	if r.err != nil {
		return
	}
	if !r.onlyHere(x.pos, x.name+"()") {
		return
	}
	r.separately(func() {
		r.arguments = arguments
		resolve()
	})
}

// inlinedArgument is a use of an inlined function's argument. It has a type of its own, because the same argument may be used as
// different types.
type inlinedArgument struct {
	node
	x expr
}

// argumentOf returns the argument that stands for $n in an inlined function.
func (r *resolver) argumentOf(n int) expr {
	x := r.arguments[n-1]
	if _, ok := x.(*param); ok {
		return x
	}
	return &inlinedArgument{node: *x.base(), x: x}
}
