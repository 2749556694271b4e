package sqlplan

import (
	"cmp"
	"slices"
	"strconv"
	"strings"

	"github.com/quorate/quorate/internal/value"
	"github.com/quorate/quorate/sqlplan/pgtype"
)

// SQLite's triggers cannot change the new row. So a statement itself passes its rows to the BEFORE ROW triggers that call
// functions (q_before), and writes what they return. The interpreter fires all other such triggers around the statement.

// Change is what a statement does to a table with triggers.
type Change struct {
	Table, Event string
	Columns      []string // that an UPDATE assigns to
}

// beforeTriggers returns the BEFORE ROW triggers that a statement has to fire.
func (r *resolver) beforeTriggers(rel *Relation, event string, columns []string) []*RoutineTrigger {
	if r.stored != "" {
		return nil
	}
	return r.schema.Routines.Firing(true, true, Change{rel.Name, event, columns})
}

// noteChange records a change for the interpreter, and returns its BEFORE ROW triggers.
func (r *resolver) noteChange(rel *Relation, event string, columns []string) []*RoutineTrigger {
	if r.err != nil || r.schema.Routines == nil || r.stored != "" || r.stepped { // see stepWriter.fireTriggers
		return nil
	}
	if r.schema.Routines.TriggersOn(rel.Name) != nil {
		r.interpreted().Changes = append(r.interpreted().Changes, Change{rel.Name, event, columns})
	}
	if event != "INSERT" {
		r.searched = append(r.searched, rel)
	}
	triggers := r.beforeTriggers(rel, event, columns)
	if len(triggers) > 0 || event == "INSERT" && strings.Contains(rel.sql, "q_call") {
		r.interpreted().Calls = true
	}
	return triggers
}

// packed returns values as one, whatever their number.
func packed(values []expr) expr {
	var all expr = &constant{}
	for part := range slices.Chunk(values, maxArguments) {
		all = &emitCall{name: "q_pack", args: append([]expr{all}, part...)}
	}
	return all
}

func fireBefore(item *rangeItem, rowid expr, old, new []expr) expr {
	return &emitCall{name: "q_before", args: []expr{text(0, item.relation.Name), rowid, packed(old), packed(new)}}
}

// columnValues returns references to all columns of an item.
func (item *rangeItem) columnValues() (values []expr) {
	for i := range item.columns {
		values = append(values, item.ref(&item.columns[i], 0))
	}
	return values
}

// triggerValue returns a call of the function that gives a column the value that the triggers have returned.
func (r *resolver) triggerValue(rel *Relation, column int, function string, args ...expr) expr {
	c := &rel.Columns[column]
	x := &emitCall{node: node{typ: c.Type}, name: function, args: args}
	if c.Inexact {
		return r.forSQLite(x)
	}
	if rel.RowidAlias() == column && !c.Identity {
		return r.notNullKey(x, rel, c)
	}
	return x
}

// subqueryOf returns SELECT … FROM (q) without a select list, and the columns of q. once is subqueryRef.once.
func subqueryOf(q *query, columns int, once bool) (*selectCore, []expr) {
	q.cols = q.cols[:min(columns, len(q.cols))]
	for i := len(q.cols); i < columns; i++ {
		q.cols = append(q.cols, outColumn{emit: "column" + strconv.Itoa(i+1)})
	}
	core, from := selectFrom(q)
	core.from[0].(*subqueryRef).once = once
	return core, from.columnValues()
}

// insertTriggers makes a resolved INSERT fire its triggers. It returns the columns that get values then.
func (r *resolver) insertTriggers(s *insertStatement, item *rangeItem, columns []int) []int {
	rel := item.relation
	if len(r.noteChange(rel, "INSERT", nil)) == 0 {
		return columns
	}
	fire, given := &selectCore{}, []expr(nil)
	if s.source != nil {
		fire, given = subqueryOf(s.source, len(columns), true)
	}
	values := make([]expr, len(rel.Columns))
	for i := range values {
		if k := slices.Index(columns, i); k >= 0 {
			values[i] = given[k]
		} else {
			values[i] = r.defaultOf(s.target.pos, item, i)
		}
	}
	s.source, columns = r.returnedRows(item, fire, nil, values)
	return columns
}

// returnedRows returns the query of the rows that triggers return for those of a SELECT, with the columns that can be written.
func (r *resolver) returnedRows(item *rangeItem, fire *selectCore, old, new []expr) (rows *query, columns []int) {
	fire.items = []selectItem{{x: fireBefore(item, &constant{}, old, new)}}
	// With OFFSET, SQLite does not copy the call to each place that uses its result.
	core, row := subqueryOf(&query{core: fire, limit: integer(0, -1), offset: integer(0, 0)}, 1, false)
	rows, core.where = &query{core: core}, &isTest{x: row[0], not: true, what: "NULL"}
	for i := range item.relation.Columns {
		if !item.relation.Columns[i].Generated {
			columns = append(columns, i)
			rows.addColumn(r.triggerValue(item.relation, i, "q_unpack", row[0], integer(0, int64(i))))
		}
	}
	return rows, columns
}

// newValues returns the values of all columns after resolved assignments.
func (r *resolver) newValues(list []assignment, item *rangeItem) []expr {
	values := item.columnValues()
	for _, a := range list {
		if a.sub != nil {
			r.unsupported(a.sub.pos, "SET (…) = (SELECT …) with a trigger that gets the new row before it is written").WithHint("Use UPDATE … FROM.")
			break
		}
		values[item.relation.column(a.columns[0].name)] = a.x
	}
	return values
}

// updateTriggers makes resolved assignments fire the triggers. The one that SQLite computes first does that for all.
func (r *resolver) updateTriggers(list []assignment, item *rangeItem) []assignment {
	if r.schema.Routines == nil {
		return list
	}
	rel := item.relation
	var names []string
	for _, a := range list {
		names = append(names, plain(a.columns)...)
	}
	triggers := r.noteChange(rel, "UPDATE", names)
	if len(triggers) == 0 || rel.Kind == View {
		return list
	}
	old, values := item.columnValues(), r.newValues(list, item)
	columns := r.assignedColumns(rel, triggers, names)
	list = nil
	for _, i := range columns {
		x := r.triggerValue(rel, i, "q_held", integer(0, int64(i)))
		if list == nil {
			// The triggers may move SQLite's cursor. It finds the row again when it reads a column.
			again := old[(rel.RowidAlias()+1)%len(old)]
			x = r.triggerValue(rel, i, "q_hold", fireBefore(item, item.rowid(), old, values), integer(0, int64(i)), again)
		}
		list = append(list, assignment{columns: []nameAt{{name: rel.Columns[i].Name}}, x: x})
	}
	return list
}

// assignedColumns returns the columns that an UPDATE or its triggers may change, in the order in which SQLite computes them. The
// others are left out because SQLite would check their foreign keys and write their indexes.
func (r *resolver) assignedColumns(rel *Relation, triggers []*RoutineTrigger, names []string) (columns []int) {
	all := false
	for _, t := range triggers {
		if program, err := r.schema.Routines.Keyed(t.Function).Program(); err == nil { // else the trigger fails
			all, names = all || program.AnyField, slices.Concat(names, program.NewFields)
		}
	}
	for i, c := range rel.Columns {
		switch {
		case c.Generated || !all && !slices.ContainsFunc(names, func(name string) bool { return sameName(name, c.Name) }):
		case i == rel.RowidAlias():
			columns = slices.Insert(columns, 0, i)
		default:
			columns = append(columns, i)
		}
	}
	return columns
}

// deleteTriggers sets what a resolved DELETE selects to find its rows: the rowid, unless a trigger keeps the row.
func (r *resolver) deleteTriggers(s *deleteStatement, item *rangeItem) {
	if len(r.noteChange(item.relation, "DELETE", nil)) > 0 {
		goesOn := &isTest{x: fireBefore(item, item.rowid(), item.columnValues(), nil), not: true, what: "NULL"}
		s.rowid = &caseExpr{node: node{typ: pgtype.Of(pgtype.Int8)}, whens: []when{{goesOn, item.rowid()}}}
	} else if r.callsRoutine && item.relation.Kind == Table && !item.relation.WithoutRowid {
		s.rowid = item.rowid() // functions see the table as it was before the statement
	}
}

// separateRoutines keeps the routines that a resolved UPDATE calls away from its half-done work.
func (r *resolver) separateRoutines(s *updateStatement, rel *Relation) {
	if r.interpretation == nil || !r.interpretation.Calls || rel.Kind != Table {
		return
	}
	s.readsOwn = s.readsOwn || r.callsRoutine
	// With a subquery in WHERE, SQLite finds all rows before it changes the first, and does not meet those that triggers insert.
	always := &rawSQL{node: node{typ: boolType()}, sql: "(SELECT 1)"}
	s.where = &logical{node: always.node, op: "AND", args: []expr{cmp.Or[expr](s.where, always), always}}
}

// RowUpdate returns the plan that stores some columns of a row without firing triggers, and its parameters.
func (s *Schema) RowUpdate(rel *Relation, rowid int64, columns []int, row []value.Value) (plan *Plan, params []value.Value) {
	var sets []string
	for _, i := range columns {
		x := "?"
		if rel.Columns[i].Inexact {
			x = "q_nearest(?)"
		}
		sets, params = append(sets, quoteName(rel.Columns[i].Name)+" = "+x), append(params, row[i])
	}
	sql := "UPDATE " + quoteName(rel.Name) + " SET " + strings.Join(sets, ", ") + " WHERE " + relationItem(rel, "").rowidName() + " = ?"
	return &Plan{Kind: Write, Tag: "UPDATE", SQL: sql, SchemaVersion: s.Version}, append(params, value.Int(rowid))
}
