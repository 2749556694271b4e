package sqlplan

import (
	"slices"
	"strconv"

	"github.com/quorate/quorate/internal/errcode"
)

// mergeStatement is MERGE. Its first step joins source and target, and computes for each row which clause applies, and with what
// values. Each clause is another step.
type mergeStatement struct {
	with    *with
	target  *tableRef
	source  fromItem
	on      expr
	clauses []*mergeClause
}

func (*mergeStatement) statement() {}

// mergeClause is WHEN [NOT] MATCHED.
type mergeClause struct {
	pos       int
	matched   bool
	condition expr
	action    mergeAction
	sets      []assignment
	insert    *insertStatement

	// Set by the resolver:
	columns []nameAt
	values  []expr
}

type mergeAction uint8

// The actions, in the order of their steps: keys become free before they are taken.
const (
	mergeDelete mergeAction = iota
	mergeUpdate
	mergeInsert
	mergeNothing
)

// merge reads MERGE after its WITH (PostgreSQL manual, MERGE).
func (p *parser) merge(w *with) statement {
	if w != nil && w.recursive {
		p.stop(p.fail(p.tok.pos, errcode.SyntaxError, "WITH RECURSIVE is not supported for MERGE statement"))
	}
	p.expect("merge", "into")
	p.accept("only")
	s := &mergeStatement{with: w, target: p.tableName()}
	s.target.alias, _ = p.alias()
	p.expect("using")
	s.source = p.joins()
	p.expect("on")
	s.on = p.expr()
	complete := map[bool]bool{} // by matched: a clause takes all rows
	for p.err == nil && (s.clauses == nil || p.is("when")) {
		c := p.mergeClause(*s.target)
		if complete[c.matched] {
			p.stop(errcode.Newf(errcode.SyntaxError, "unreachable WHEN clause specified after unconditional WHEN clause"))
		}
		complete[c.matched] = c.condition == nil
		s.clauses = append(s.clauses, c)
	}
	return s
}

func (p *parser) mergeClause(target tableRef) *mergeClause {
	p.term()
	c := &mergeClause{pos: p.tok.pos}
	p.expect("when")
	c.matched = !p.accept("not")
	p.expect("matched")
	if p.accept("and") {
		c.condition = p.expr()
	}
	p.expect("then")
	switch {
	case p.accept2("do", "nothing"):
		c.action = mergeNothing
	case c.matched && p.accept("delete"):
		c.action = mergeDelete
	case c.matched:
		p.expect("update", "set")
		c.action, c.sets = mergeUpdate, p.assignments()
	default:
		p.expect("insert")
		c.action, c.insert = mergeInsert, &insertStatement{target: &target}
		if p.accept2("default", "values") {
			break
		}
		p.insertedColumns(c.insert)
		p.expect("values")
		p.expectOp("(")
		c.insert.source = &query{pos: c.pos, values: &values{rows: [][]expr{commaList(p, p.valueOrDefault)}}}
		p.expectOp(")")
	}
	return c
}

func (r *resolver) planMerge(s *mergeStatement) *Plan {
	r.write, r.stepped = true, true
	r.allKnow(s.target.pos, "MERGE")
	if s.with != nil {
		s.with.top = true
	}
	defer r.with(s.with, nil)()
	item := r.target(s.target)
	if r.err != nil || !r.needsRowids(s.target) {
		return &Plan{}
	}
	source := &scope{parent: r.outer, clause: "MERGE WHEN conditions"}
	s.source = r.fromItem(s.source, source)
	both := *source
	r.addItem(item, s.target.pos, &both)
	s.on = r.boolean(r.expr(s.on, &both), "JOIN/ON")
	for _, c := range s.clauses {
		if c.matched {
			r.mergeClause(c, item, &both)
		} else {
			r.mergeClause(c, item, source)
		}
	}
	if r.err != nil {
		return &Plan{}
	}
	q := s.decisions()
	return r.planSteps("MERGE", s.with, func(p *printer) { p.query(q, false) }, func(w *stepWriter) { w.merge(s, q) })
}

func (r *resolver) mergeClause(c *mergeClause, target *rangeItem, sc *scope) {
	if c.condition != nil {
		c.condition = r.boolean(r.expr(c.condition, sc), "WHEN")
	}
	switch c.action {
	case mergeUpdate:
		if sets := r.sets(c.sets, target, sc); r.err == nil {
			c.columns, c.values = assignedValues(sets)
		}
	case mergeInsert:
		outer := r.outer
		r.outer = sc
		r.insert(c.insert)
		r.outer = outer
		switch source := c.insert.source; {
		case r.err != nil:
		case source == nil:
			rows := [][]expr{{&defaultValue{node{pos: c.pos}}}}
			for _, i := range r.defaultRows(rows, target) {
				c.columns, c.values = []nameAt{{name: target.columns[i].emit}}, rows[0]
			}
		case source.values != nil:
			c.columns, c.values = c.insert.columns, source.values.rows[0]
		default:
			c.columns = c.insert.columns
			for _, item := range source.core.items {
				c.values = append(c.values, item.x)
			}
		}
	}
}

// decisions returns the query of the first step. Its columns are the target's rowid, the number of the clause or NULL, and the values
// of that clause. The number comes from a json_each, so that the conditions are computed once.
func (s *mergeStatement) decisions() *query {
	rowid := s.target.item.rowid()
	joined := &join{kind: "INNER", left: s.source, right: s.target, on: s.on}
	choice := &caseExpr{}
	chosen := &setRef{arrays: []expr{choice}, item: &rangeItem{emit: "q clause"}}
	number := chosen.item.ref(&rangeColumn{emit: "value"}, 0)
	values := []expr{rowid, number}
	for n, c := range s.clauses {
		if !c.matched {
			joined.kind = "LEFT"
		}
		var result expr = &constant{} // gives no row
		if c.action != mergeNothing {
			result = text(0, strconv.Itoa(n))
		}
		choice.whens = append(choice.whens, when{allOf(&isTest{x: rowid, not: c.matched, what: "NULL"}, c.condition), result})
		for i, x := range c.values {
			if len(values) == 2+i {
				values = append(values, &caseExpr{operand: number})
			}
			value := values[2+i].(*caseExpr)
			value.whens = append(value.whens, when{integer(0, int64(n)), x})
		}
	}
	return selection(values, []fromItem{&join{kind: "CROSS", left: joined, right: chosen}}, nil)
}

func (w *stepWriter) merge(s *mergeStatement, decisions *query) {
	rows, values := w.read(Step{}, nil, decisions, len(decisions.cols))
	rowid, number, values := values[0], values[1], values[2:]
	if slices.Contains(w.written, s.target.item.relation) {
		w.r.unsupported(s.target.pos, "MERGE into a table that its WITH changes").WithHint("Use several statements in a transaction.")
	}
	twice := selection(nil, rows, &isTest{x: rowid, not: true, what: "NULL"})
	twice.core.group, twice.core.having = []expr{rowid}, &rawSQL{sql: "count(*) > 1"}
	w.add(Step{Failure: errcode.Newf(errcode.CardinalityViolation, "MERGE command cannot affect row a second time").
		WithHint("Ensure that not more than one source row matches any one target row.")}, func(p *printer) { p.query(twice, false) })
	for action := range mergeNothing {
		for n, c := range s.clauses {
			if c.action != action || w.r.err != nil {
				continue
			}
			chosen := equals(number, integer(0, int64(n)))
			found := allOf(chosen, equals(s.target.item.rowid(), rowid))
			var change statement
			switch action {
			case mergeDelete:
				change = &deleteStatement{target: s.target, using: rows, where: found}
			case mergeUpdate:
				change = &updateStatement{target: s.target, sets: assignmentsOf(c.columns, values), from: rows, where: found}
			default:
				change = &insertStatement{target: s.target, columns: c.columns, source: selection(values[:len(c.columns)], rows, chosen)}
			}
			w.write(Step{Answers: true}, nil, s.target, change)
		}
	}
}
