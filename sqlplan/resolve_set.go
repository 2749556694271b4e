package sqlplan

import (
	"slices"
	"strings"

	"github.com/quorate/quorate/internal/errcode"
	"github.com/quorate/quorate/sqlplan/pgtype"
)

// A set-returning function becomes json_each over arrays, in FROM. SQLite's table-valued functions may use the tables to
// their left, as PostgreSQL's functions do. Several arrays are read together: their n-th elements are one row.

// setPart is a column that a set-returning function returns.
type setPart struct {
	name  string // "" for the alias
	typ   pgtype.Type
	array expr
	// column is the number of a column if the elements of the array are lists or rows, otherwise -1.
	column int
	row    pgtype.Type // of the elements, if they are rows and the part is a field
	out    bool        // the column keeps its name if it is the only one
}

// setColumn is a column of a setRef.
type setColumn struct {
	set     *setRef
	array   int          // of set.arrays
	column  int          // see setPart
	ordinal bool         // WITH ORDINALITY
	row     *rangeColumn // of which it is a field
}

// sessionTables are the functions of our own SQL whose rows the session has. All columns are texts.
var sessionTables = map[string]struct {
	value   SessionValue
	columns string
}{
	"quorate_settings":   {Settings, "name setting description context unit source initial reset"},
	"quorate_activity":   {Activity, "pid usename application_name client_addr client_port backend_start xact_start query_start state_change wait_event_type wait_event state query datid datname"},
	"quorate_locks":      {Locks, "pid locktype relation classid objid objsubid mode granted blockers"},
	"quorate_cursors":    {Cursors, "name statement holdable is_binary scrollable created"},
	"quorate_statements": {Statements, "name statement created types from_sql uses"},
	"quorate_copies":     {Copies, "pid relid command bytes tuples skipped"},
}

// arraySets are functions that return the elements of another function's array.
var arraySets = map[string]string{"string_to_table": "string_to_array", "regexp_split_to_table": "regexp_split_to_array"}

// setParts resolves a call of a set-returning function. ok is false for other functions. lists are the elements of the
// arguments of unnest if all of them are constructors or literals. stream: generate_series may be left to generateSeries.
func (r *resolver) setParts(c *call, sc *scope, stream bool) (parts []setPart, lists [][]expr, ok bool) {
	if parts, ok := r.routineParts(c, sc); ok {
		return parts, nil, true
	}
	switch c.name {
	case "unnest":
		parts, lists = r.unnest(c, sc)
		return parts, lists, true
	case "generate_subscripts":
		return r.generateSubscripts(c, sc), nil, true
	case "generate_series":
		parts, ok = r.seriesParts(c, sc, stream)
		return parts, nil, ok
	}
	if c.name == "regexp_matches" {
		list := r.call(&call{node: c.node, name: "quorate_matches", own: true, args: c.args}, sc)
		return []setPart{{typ: list.base().typ, array: list, column: -1}}, nil, true
	}
	if parts, ok := r.jsonParts(c, sc); ok {
		return parts, nil, true
	}
	if name := arraySets[c.name]; name != "" {
		r.needsArrays(c.pos)
		array := r.call(&call{node: c.node, name: name, args: c.args}, sc)
		return []setPart{{typ: elementOf(array.base().typ), array: array, column: -1}}, nil, true
	}
	if t, ok := sessionTables[c.name]; ok && r.own > 0 {
		all := r.session(c.pos, t.value)
		for i, name := range strings.Fields(t.columns) {
			parts = append(parts, setPart{name: name, typ: pgtype.Of(pgtype.Text), array: all, column: i})
		}
		return parts, nil, true
	}
	list := catalogFunctions()[c.name]
	if len(list) == 0 {
		return nil, nil, false
	}
	switch f := inlined[list[0]]; {
	case f.set:
		array := r.call(c, sc)
		element := pgtype.ElementOf(array.base().typ.OID)
		return []setPart{{typ: pgtype.Of(element), array: array, column: -1}}, nil, true
	case f.table != nil:
		for i, a := range c.args {
			c.args[i] = r.expr(a, sc)
		}
		if r.err != nil || r.overload(c, list) == nil {
			return nil, nil, true
		}
		rows := r.inlineTable(c, f)
		for i, column := range f.table {
			parts = append(parts, setPart{name: column.Name, typ: pgtype.Of(column.Type), array: rows, column: i})
		}
		return parts, nil, true
	}
	return nil, nil, false
}

func (r *resolver) unnest(c *call, sc *scope) (parts []setPart, lists [][]expr) {
	if len(c.args) == 0 {
		r.fail(c.pos, errcode.UndefinedFunction, "function unnest() does not exist")
		return nil, nil
	}
	constructors := make([]expr, len(c.args))
	for i, a := range c.args {
		items, array, element := r.arrayOperand(a, sc)
		if r.err != nil {
			return nil, nil
		}
		if array == nil {
			lists, constructors[i] = append(lists, items), a
			parts = append(parts, setPart{name: "unnest", column: -1})
			continue
		}
		if element == 0 {
			r.fail(c.pos, errcode.AmbiguousFunction, "function unnest(unknown) is not unique").
				WithHint("Could not choose a best candidate function. You might need to add explicit type casts.")
			return nil, nil
		}
		parts = append(parts, setPart{name: "unnest", typ: elementOf(array.base().typ), array: r.listOf(array), column: -1})
	}
	if len(lists) == len(c.args) {
		return parts, lists
	}
	r.constructorParts(parts, constructors, sc)
	return parts, nil
}

// constructorParts gives the parts that are constructors or literals their arrays.
func (r *resolver) constructorParts(parts []setPart, constructors []expr, sc *scope) {
	for i, a := range constructors {
		if a != nil {
			array := r.expr(a, sc)
			parts[i].array, parts[i].typ = r.listOf(array), elementOf(array.base().typ)
		}
	}
}

func (r *resolver) generateSubscripts(c *call, sc *scope) []setPart {
	if len(c.args) != 2 && len(c.args) != 3 {
		r.fail(c.pos, errcode.UndefinedFunction, "function generate_subscripts with %d arguments does not exist", len(c.args))
		return nil
	}
	_, array, _ := r.arrayExpression(c.args[0], sc)
	args := []expr{array, integer(c.pos, int64(array.base().typ.OID)), r.coerce(r.expr(c.args[1], sc), pgtype.Of(pgtype.Int4), implicit)}
	if len(c.args) == 3 {
		args = append(args, r.coerce(r.expr(c.args[2], sc), boolType(), implicit))
	}
	r.needsArrays(c.pos)
	subscripts := &emitCall{node: node{c.pos, pgtype.Of(pgtype.ArrayOf(pgtype.Int4))}, name: "q_array_subscripts", args: args}
	return []setPart{{typ: pgtype.Of(pgtype.Int4), array: subscripts, column: -1}}
}

// setInFrom resolves a set-returning function in FROM.
func (r *resolver) setInFrom(x *functionRef, alias string, parts []setPart, sc *scope) fromItem {
	if r.err != nil {
		return x
	}
	set := &setRef{item: &rangeItem{name: alias, emit: alias}}
	r.unambiguous(set.item)
	for _, part := range parts {
		name := part.name
		if name == "" || len(parts) == 1 && !part.out {
			name = alias
		}
		set.item.columns = append(set.item.columns, rangeColumn{name: name, typ: part.typ, set: set.add(part)})
	}
	if len(set.arrays) == 1 && !x.ordinality {
		first := set.item.columns[0]
		if set.item.whole = first.set.row; first.set.row == nil && len(parts) == 1 {
			set.item.whole = &first
		}
	}
	if x.ordinality {
		set.item.columns = append(set.item.columns, rangeColumn{name: "ordinality", typ: pgtype.Of(pgtype.Int8), notNull: true,
			set: &setColumn{set: set, ordinal: true}})
	}
	if len(set.arrays) > 1 && r.stored != "" { // the definition could not be shown
		r.unsupported(x.pos, "reading several functions that return sets together in %s", r.stored)
	}
	r.renameColumns(set.item, x.columns, x.pos)
	r.addItem(set.item, x.pos, sc)
	return set
}

// add returns the column for a part, whose array it adds.
func (s *setRef) add(part setPart) *setColumn {
	array := slices.Index(s.arrays, part.array)
	if array < 0 {
		array = len(s.arrays)
		s.arrays = append(s.arrays, part.array)
	}
	c := &setColumn{set: s, array: array, column: part.column}
	if part.row.OID != 0 {
		c.row = &rangeColumn{typ: part.row, set: &setColumn{set: s, array: array, column: -1}}
	}
	return c
}

// fieldParts replaces the rows that a function in FROM returns by their fields.
func (r *resolver) fieldParts(c *call, parts []setPart) (all []setPart) {
	for _, part := range parts {
		t := part.typ
		switch {
		case r.err != nil:
			return nil
		case c.definition != nil && part.column >= 0:
			r.fail(c.pos, errcode.SyntaxError, "a column definition list is redundant for a function with OUT parameters")
		case c.definition != nil && !pgtype.IsRow(t.OID):
			r.fail(c.pos, errcode.SyntaxError, "a column definition list is only allowed for functions returning \"record\"")
		case c.definition != nil && t.OID != pgtype.Record:
			r.fail(c.pos, errcode.SyntaxError, "a column definition list is redundant for a function returning a named composite type")
		case c.definition != nil:
			part.array.base().typ = pgtype.Type{OID: pgtype.ArrayOf(t.OID), Mod: t.Mod}
			t = r.recordType(c.definition)
			part.array = r.coerce(part.array, pgtype.Type{OID: pgtype.ArrayOf(t.OID), Mod: t.Mod}, assigned)
		case !pgtype.IsRow(t.OID) || part.column >= 0:
			all = append(all, part)
			continue
		}
		fields, known := r.fieldsOf(t)
		if !known {
			r.fail(c.pos, errcode.SyntaxError, "a column definition list is required for functions returning \"record\"")
		} else if len(fields) == 0 {
			r.unsupported(c.pos, "a function without columns in FROM")
		}
		for i, f := range fields {
			all = append(all, setPart{name: f.Name, typ: f.Type, array: part.array, column: i, row: t, out: true})
		}
	}
	return all
}

// mayBeRow reports whether an expression that is not resolved can be a row, or use other tables of FROM.
func mayBeRow(e expr) bool {
	switch x := e.(type) {
	case *cast:
		return pgtype.IsUserDefined(x.to.OID) || mayBeRow(x.x)
	case *row, *columnRef, *fieldOf:
		return true
	}
	return slices.ContainsFunc(children(e), mayBeRow)
}

// setInList resolves a set-returning function in a select list: it joins the SELECT's tables. Several columns become a row.
func (r *resolver) setInList(x *call, sc *scope) (expr, bool) {
	if sc == nil || sc.core == nil || !sc.core.setsAllowed || sc.clause != "" && sc.clause != "GROUP BY" ||
		sc.core.current == (nameAt{x.pos, x.name}) { // setParts resolves it as the call that returns the array
		return nil, false
	}
	before, around := sc.core.depth, sc.core.current
	sc.core.depth, sc.core.current = 0, nameAt{x.pos, x.name}
	defer func() { sc.core.depth, sc.core.current = max(sc.core.depth, before), around }()
	parts, lists, ok := r.setParts(x, sc, false)
	if !ok {
		return nil, false
	}
	if x.over != nil || x.filter != nil || x.distinct {
		r.fail(x.pos, errcode.WrongObjectType, "%s is not a window function nor an aggregate function", x.name)
	}
	if r.err == nil && sc.core.inside > 0 {
		r.fail(x.pos, errcode.FeatureNotSupported, "aggregate function calls cannot contain set-returning function calls")
	}
	if lists != nil {
		r.constructorParts(parts, x.args, sc)
	}
	if x.name == "unnest" && len(parts) > 1 {
		r.unsupported(x.pos, "%s() with several columns in a select list", x.name).WithHint("Write it in FROM.")
	}
	if r.err != nil {
		return x, true
	}
	level := sc.core.depth
	if sc.core.depth++; len(sc.core.levels) == level {
		sc.core.levels = append(sc.core.levels, &setRef{item: &rangeItem{emit: r.ownName("set")}})
	}
	sets := sc.core.levels[level]
	for i, part := range parts {
		if at := slices.IndexFunc(sets.arrays, func(a expr) bool { return sc.core.listed && sqlOf(a) == sqlOf(part.array) }); at >= 0 {
			parts[i].array = sets.arrays[at]
		}
	}
	fields, columns := make([]pgtype.Field, len(parts)), make([]expr, len(parts))
	for i, part := range parts {
		fields[i] = fieldFor(part.name, part.typ)
		columns[i] = sets.item.ref(&rangeColumn{name: x.name, typ: part.typ, set: sets.add(part)}, x.pos)
	}
	if len(parts) == 1 {
		return columns[0], true
	}
	return r.newRow(x.pos, r.recordType(fields), columns), true
}

const lateralClause = "functions in FROM"

// lateral returns the scope of what may use the tables to its left in FROM.
func lateral(sc *scope) *scope {
	l := &scope{parent: sc.parent, core: sc.core, clause: lateralClause}
	for s := sc; s != nil; s = s.beside {
		l.items = append(l.items, s.items...)
	}
	return l
}

// lateralQuery resolves LATERAL (query). If the query uses tables to its left, SQLite needs it as an expression: its rows
// become arrays in an array.
func (r *resolver) lateralQuery(x *subqueryRef, sc *scope) fromItem {
	beside := lateral(sc)
	cols := r.query(x.sub, beside)
	if r.err != nil {
		return x
	}
	if !beside.used {
		return r.addSubquery(x, cols, sc)
	}
	set := &setRef{arrays: []expr{&packedRows{sub: x.sub}}, item: r.subqueryItem(x)}
	for i, c := range cols {
		set.item.columns = append(set.item.columns, rangeColumn{name: c.name, typ: c.typ, set: &setColumn{set: set, column: i}})
	}
	r.renameColumns(set.item, x.columns, x.pos)
	r.addItem(set.item, x.pos, sc)
	return set
}

// zip makes rows of lists.
func zip(pos int, lists [][]expr) [][]expr {
	var rows [][]expr
	for i, list := range lists {
		for len(rows) < len(list) {
			row := make([]expr, len(lists))
			for k := range row {
				row[k] = &constant{node: node{pos, pgtype.Of(pgtype.Unknown)}}
			}
			rows = append(rows, row)
		}
		for k, e := range list {
			rows[k][i] = e
		}
	}
	return rows
}
