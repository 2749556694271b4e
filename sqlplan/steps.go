package sqlplan

import (
	"slices"
	"strconv"

	"github.com/quorate/quorate/internal/errcode"
	"github.com/quorate/quorate/internal/feature"
)

// SQLite changes one table in a statement. MERGE and statements with a data-modifying WITH therefore take several steps, which a
// transaction executes as one statement. The rows of a step are an argument of the later ones.

// Step is one of SQLite's statements in Plan.Steps.
type Step struct {
	// SQL has the arguments of Plan.PickedSQL, and then one for the rows of each earlier step, made by EncodePicked. It may not use the
	// last ones.
	SQL string
	// Writes is the table that the step changes. Without one the step is a query, which sees the state before the first step.
	Writes string
	// Unchanged is set for a query whose first column is a rowid of this table. Rows that earlier steps have written are left out.
	Unchanged string
	// Upserts: it fails if it updates a row that an earlier step has written.
	Upserts bool
	// Answers: its rows and its number of changes are part of the statement's result.
	Answers bool
	// RowByRow: it is executed for each row of the step before. A row whose new key is taken is tried again after the others.
	RowByRow bool
	// Failure is the statement's error if the step returns a row.
	Failure *errcode.Error
}

// NeedsTransaction reports whether the statement cannot be part of a command, so that its node has to execute it.
func (p *Plan) NeedsTransaction() bool { return p.Steps != nil || p.Explain != nil }

// NeedsExecute reports whether a transaction has to execute even a Read like a statement that writes.
func (p *Plan) NeedsExecute() bool { return p.Locking != nil || p.Picks != nil || p.NeedsTransaction() }

// stepWriter writes the steps of a resolved statement.
type stepWriter struct {
	r       *resolver
	with    *with // of the statement, or nil
	picks   []*query
	steps   []Step
	bytes   int
	ready   map[*cte]*cte // the queries of with, as later steps read them
	written []*Relation
}

// detachWith takes the WITH from a statement and returns it, if it changes data.
func detachWith(s statement) *with {
	var at **with
	switch x := s.(type) {
	case *selectStatement:
		at = &x.query.with
	case *insertStatement:
		at = &x.with
	case *updateStatement:
		at = &x.with
	case *deleteStatement:
		at = &x.with
	default:
		return nil
	}
	w := *at
	if w == nil || !slices.ContainsFunc(w.ctes, func(c *cte) bool { return c.change != nil }) {
		return nil
	}
	*at = nil
	return w
}

// planModifying plans a statement whose WITH changes data.
func (r *resolver) planModifying(s statement, with *with) *Plan {
	r.write, r.stepped, with.top = true, true, true
	r.allKnow(with.ctes[0].pos, "a data-modifying statement in WITH")
	defer r.with(with, nil)()
	cols, tag := r.change(s)
	plan := r.planSteps(tag, with, func(p *printer) { p.change(s) }, func(w *stepWriter) {
		w.statement(s)
		w.steps[len(w.steps)-1].Answers = true
	})
	if cols != nil {
		plan.Columns = r.resultColumns(cols)
	}
	return plan
}

// change resolves INSERT, UPDATE, DELETE or SELECT. cols is nil if it returns no rows.
func (r *resolver) change(s statement) (cols []outColumn, tag string) {
	switch x := s.(type) {
	case *insertStatement:
		return r.insert(x), "INSERT"
	case *updateStatement:
		return r.update(x), "UPDATE"
	case *deleteStatement:
		return r.delete(x), "DELETE"
	}
	x := s.(*selectStatement)
	if cols = r.query(x.query, nil); slices.ContainsFunc(cols, func(c outColumn) bool { return r.isShownByName(c.typ.OID) }) {
		x.query = r.showObjects(x.query)
	}
	return cols, "SELECT"
}

// planSteps returns the plan of a resolved statement. print writes all that it reads apart from its WITH, and add adds its steps.
func (r *resolver) planSteps(tag string, with *with, print func(*printer), add func(*stepWriter)) *Plan {
	plan := r.finish(Write, tag, func(*printer) {})
	if r.err != nil {
		return plan
	}
	w := &stepWriter{r: r, with: with, ready: map[*cte]*cte{}}
	w.picks, plan.Picks = r.findPicks(func(p *printer) {
		p.with(with)
		print(p)
	})
	add(w)
	if with != nil {
		for _, c := range slices.Backward(with.ctes) { // the order in which PostgreSQL finishes those that nothing reads
			if c.change != nil {
				w.prepare(c)
			}
		}
	}
	plan.Steps = w.steps
	return plan
}

// needs adds the steps of the WITH queries that SQL reads. It returns the WITH for that SQL, and the relations that both read.
func (w *stepWriter) needs(print func(*printer)) (needed *with, reads []*Relation) {
	seen := map[*cte]bool{}
	var visit func(func(*printer))
	visit = func(print func(*printer)) {
		refs := w.r.references(print)
		reads = append(reads, refs.relations()...)
		used := missing(refs.ctes)
		slices.SortFunc(used, func(a, b *cte) int { return a.pos - b.pos })
		for _, c := range used {
			if seen[c] || w.r.err != nil {
				continue
			}
			seen[c] = true
			ready := w.prepare(c)
			visit(func(p *printer) { p.query(ready.query, false) })
			if needed == nil {
				needed = &with{recursive: w.with.recursive}
			}
			needed.ctes = append(needed.ctes, ready)
		}
	}
	visit(print)
	return needed, reads
}

// prepare returns a query of the statement's WITH as steps read it. One that must be executed only once gets steps of its own.
func (w *stepWriter) prepare(c *cte) *cte {
	if ready := w.ready[c]; ready != nil {
		return ready
	}
	w.ready[c] = c
	switch {
	case c.change != nil:
		w.statement(c.change)
	case c.volatile:
		w.add(Step{}, func(p *printer) {
			p.refs.cte(c, false)
			p.w("SELECT * FROM ", quoteName(c.emit))
		})
	default:
		return c
	}
	w.ready[c] = &cte{emit: c.emit, cols: c.cols, materialized: "MATERIALIZED", query: w.lastRows(len(c.cols))}
	return w.ready[c]
}

// add adds a step, after those that it needs. print must not begin with WITH.
func (w *stepWriter) add(step Step, print func(*printer)) { w.addWith(step, nil, print) }

// addWith is add for SQL that has a WITH of its own, or nil.
func (w *stepWriter) addWith(step Step, own *with, print func(*printer)) {
	all, _ := w.needs(func(p *printer) {
		p.with(own)
		print(p)
	})
	if all == nil {
		all = own
	} else if own != nil { // their names differ in SQLite
		all.ctes = append(all.ctes, own.ctes...)
	}
	step.SQL = w.r.printPicked(w.picks, func(p *printer) {
		p.with(all)
		print(p)
	})
	if w.bytes += len(step.SQL); w.bytes > maxSQLBytes { // each step repeats the WITH queries that it reads
		w.r.tooComplex(0)
	}
	w.steps = append(w.steps, step)
}

// lastRows returns a query of the rows of the last step.
func (w *stepWriter) lastRows(columns int) *query {
	argument := &param{n: len(w.r.params) + len(w.r.sessions) + len(w.picks) + len(w.steps)}
	q := &query{core: &selectCore{from: []fromItem{&setRef{arrays: []expr{argument}, item: &rangeItem{}}}}}
	for i := range columns {
		q.addColumn(&rawSQL{sql: pickedColumn(i)})
	}
	return q
}

// addColumn adds a column to a resolved SELECT.
func (q *query) addColumn(x expr) {
	name := "q column " + strconv.Itoa(len(q.cols)+1)
	q.core.items = append(q.core.items, selectItem{x: x})
	q.cols = append(q.cols, outColumn{name: name, emit: name, typ: x.base().typ})
}

// read adds a query as a step, and returns its rows as an item of FROM, with the columns.
func (w *stepWriter) read(step Step, own *with, q *query, columns int) (rows []fromItem, values []expr) {
	w.addWith(step, own, func(p *printer) { p.setOperand(q, true, false) })
	core, item := selectFrom(w.lastRows(columns))
	item.emit = "q rows"
	for i := range item.columns {
		values = append(values, item.ref(&item.columns[i], 0))
	}
	return core.from, values
}

// write adds INSERT, UPDATE or DELETE as a step.
func (w *stepWriter) write(step Step, own *with, target *tableRef, s statement) {
	step.Writes = target.item.relation.Name
	w.fireTriggers(s)
	w.addWith(step, own, func(p *printer) { p.change(s) })
	w.written = append(w.written, target.item.relation)
}

// fireTriggers makes a change call the functions of its triggers. The resolver has left that out, because the queries before the change
// see an earlier state, and rows that it does not write.
func (w *stepWriter) fireTriggers(s statement) {
	r := w.r
	if !r.stepped || r.schema.Routines == nil {
		return
	}
	r.stepped = false
	defer func() { r.stepped = true }()
	switch x := s.(type) {
	case *insertStatement:
		item := x.target.item
		var columns []int
		for _, c := range x.columns {
			columns = append(columns, item.relation.column(c.name))
		}
		x.columns = nil
		for _, i := range r.insertTriggers(x, item, columns) {
			x.columns = append(x.columns, nameAt{name: item.columns[i].emit})
		}
		if x.conflict != nil && x.conflict.update != nil {
			x.conflict.update = r.updateTriggers(x.conflict.update, item)
		}
	case *updateStatement:
		x.sets = r.updateTriggers(x.sets, x.target.item)
		r.separateRoutines(x, x.target.item.relation)
	case *deleteStatement:
		r.deleteTriggers(x, x.target.item)
	}
}

// statement adds the steps of a statement. A change that could see earlier ones becomes a query, and a change that reads its rows.
func (w *stepWriter) statement(s statement) {
	_, reads := w.needs(func(p *printer) { p.change(s) })
	sees := len(w.written) > 0 && len(reads) > 0
	switch x := s.(type) {
	case *selectStatement:
		w.add(Step{}, func(p *printer) { p.change(s) })
	case *insertStatement:
		insert := *x
		insert.with, insert.source = nil, nil
		w.refuseLateReads(x.target, func(p *printer) { p.insert(&insert) }, x.with, x.first)
		if insert.source = x.source; sees && x.source != nil {
			rows, values := w.read(Step{}, x.with, x.source, len(x.columns))
			insert.source = selection(values, rows, nil)
		}
		w.write(Step{Upserts: x.conflict != nil && x.target.item.hasRowids()}, x.with, x.target, &insert)
	case *updateStatement:
		update := *x
		update.with = nil
		w.refuseLateReads(x.target, func(p *printer) { p.returning(x.returning, x.target.item, x.notes) }, x.with, nil)
		if (sees || slices.Contains(w.written, x.target.item.relation)) && w.r.needsRowids(x.target) {
			update = *w.readUpdated(x, nil)
		}
		w.write(Step{}, x.with, x.target, &update)
	case *deleteStatement:
		remove := *x
		remove.with = nil
		w.refuseLateReads(x.target, func(p *printer) { p.returning(x.returning, x.target.item, x.notes) }, x.with, nil)
		if (sees || slices.Contains(w.written, x.target.item.relation)) && w.r.needsRowids(x.target) {
			q := targetRows(x.target, x.notes.values(), x.using, x.where)
			rows, values := w.read(Step{Unchanged: x.target.item.relation.Name}, x.with, q, len(q.cols))
			remove.using, remove.where, remove.notes = rows, equals(x.target.item.rowid(), values[0]), x.notes.from(values[1:])
		}
		w.write(Step{}, x.with, x.target, &remove)
	}
}

// refuseLateReads refuses clauses that SQLite computes during a change, if they read what an earlier step has written.
func (w *stepWriter) refuseLateReads(target *tableRef, clauses func(*printer), own *with, more []expr) {
	_, reads := w.needs(func(p *printer) {
		p.with(own)
		clauses(p)
		p.list(more)
	})
	for _, rel := range reads {
		if slices.Contains(w.written, rel) || rel.Kind == View && len(w.written) > 0 {
			w.r.unsupported(target.pos, "a subquery in RETURNING or ON CONFLICT on a table that another part of the statement changes").
				WithHint("Read the table in the main query.")
		}
	}
}

// readUpdated adds the query that computes the new values of an UPDATE, and returns the UPDATE that stores them.
func (w *stepWriter) readUpdated(x *updateStatement, order []orderItem) *updateStatement {
	columns, values := assignedValues(x.sets)
	q := targetRows(x.target, append(values, x.notes.values()...), x.from, x.where)
	q.order = order
	rows, values := w.read(Step{Unchanged: x.target.item.relation.Name}, x.with, q, len(q.cols))
	update := *x
	update.with, update.from, update.where = nil, rows, equals(x.target.item.rowid(), values[0])
	update.sets, update.notes = assignmentsOf(columns, values[1:]), x.notes.from(values[1+len(columns):])
	return &update
}

// reordered returns Plan.Reordered.
func (r *resolver) reordered(x *updateStatement) []Step {
	if r.err != nil || r.oneRow || r.locking || r.schema.Level < feature.ClockReset || !x.target.item.hasRowids() {
		return nil
	}
	// In the order of the keys, or in its reverse, all rows of a shift find their key free.
	item := x.target.item
	var keys, others []orderItem
	columns, values := assignedValues(x.sets)
	for i, c := range columns {
		switch values[i].(type) {
		case *constant, *param:
			continue
		}
		by := orderItem{x: item.ref(&rangeColumn{emit: c.name}, 0), keepNulls: true}
		if slices.ContainsFunc(item.relation.Constraints(), func(k Constraint) bool {
			return (k.Kind == 'p' || k.Kind == 'u') && slices.Contains(k.Columns, c.name)
		}) {
			keys = append(keys, by)
		} else {
			others = append(others, by)
		}
	}
	if keys = append(keys, others...); keys == nil {
		return nil
	}
	w := &stepWriter{r: r}
	w.write(Step{Answers: true, RowByRow: true}, x.with, x.target, w.readUpdated(x, keys))
	return w.steps
}

// hasRowids reports whether statements can name the rows of an item by their rowids.
func (item *rangeItem) hasRowids() bool {
	return item.relation != nil && item.relation.Kind == Table && !item.relation.WithoutRowid && item.rowidName() != ""
}

// needsRowids reports whether a target has rowids, and refuses the statement otherwise.
func (r *resolver) needsRowids(target *tableRef) bool {
	if !target.item.hasRowids() {
		r.unsupported(target.pos, "this statement on a view or a table without row ids").WithHint("Use several statements in a transaction.")
	}
	return r.err == nil
}

// targetRows returns the query of the rowids that UPDATE or DELETE finds, with values for each.
func targetRows(target *tableRef, values []expr, from []fromItem, where expr) *query {
	return selection(append([]expr{target.item.rowid()}, values...), append([]fromItem{target}, from...), where)
}

// selection returns a SELECT of resolved parts.
func selection(values []expr, from []fromItem, where expr) *query {
	q := &query{core: &selectCore{from: from, where: where}}
	for _, x := range values {
		q.addColumn(x)
	}
	return q
}

// equals returns SQLite's comparison of two resolved expressions.
func equals(a, b expr) expr { return &binary{node: node{typ: boolType()}, op: "=", l: a, r: b} }

// allOf returns the conjunction of the resolved conditions that are not nil, or nil.
func allOf(conditions ...expr) expr {
	switch conditions = slices.DeleteFunc(conditions, func(e expr) bool { return e == nil }); len(conditions) {
	case 0:
		return nil
	case 1:
		return conditions[0]
	}
	return &logical{node: node{typ: boolType()}, op: "AND", args: conditions}
}

// assignedValues returns the columns of resolved assignments, and a value for each.
func assignedValues(sets []assignment) (columns []nameAt, values []expr) {
	for _, a := range sets {
		columns = append(columns, a.columns...)
		if a.sub == nil {
			values = append(values, a.x)
			continue
		}
		core, item := selectFrom(a.sub)
		for i := range a.columns {
			values = append(values, &subquery{sub: selection([]expr{item.ref(&item.columns[i], 0)}, core.from, nil), single: singleRow(a.sub)})
		}
	}
	return columns, values
}

// assignmentsOf assigns the first values to the columns.
func assignmentsOf(columns []nameAt, values []expr) []assignment {
	sets := make([]assignment, len(columns))
	for i := range sets {
		sets[i] = assignment{columns: columns[i : i+1], x: values[i]}
	}
	return sets
}
