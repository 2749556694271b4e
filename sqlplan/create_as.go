package sqlplan

import (
	"slices"

	"github.com/quorate/quorate/internal/errcode"
	"github.com/quorate/quorate/sqlplan/pgtype"
)

// createTableAs is CREATE TABLE AS or SELECT INTO.
type createTableAs struct {
	target      *tableRef
	ifNotExists bool
	columns     []nameAt
	query       *query
	again       *query // the same, because resolving a query changes it
	onCommit    *OnCommit
	noData      bool
	warnings    []string
}

func (*createTableAs) statement() {}

// createTableAs reads what follows the name and columns of CREATE TABLE AS.
func (p *parser) createTableAs(s *createTableAs) statement {
	var executed *sessionStatement
	if again := *p; p.is("execute") {
		executed = p.execute()
	} else {
		s.query, s.again = p.query(), again.query()
	}
	end := p.last
	if p.accept("with") {
		s.noData = p.accept("no")
		p.expect("data")
	}
	if executed != nil {
		executed.prepared.After = "\n" + p.text(end)
		return executed
	}
	return s
}

// selectStatement returns the statement for a query, which may have INTO.
func (p *parser) selectStatement(q *query) statement {
	if q.core == nil || q.core.into == nil || p.err != nil {
		return &selectStatement{q}
	}
	s := &createTableAs{target: q.core.into, query: q}
	if p.into = nil; !p.again {
		again := newParser(p.src)
		again.again, again.types, again.anyType = true, p.types, p.anyType
		again.path, again.tables = p.path, p.tables
		whole := again.statement()
		if x, ok := whole.(*explainStatement); ok {
			whole = x.explained
		}
		if same, ok := whole.(*createTableAs); ok {
			s.again = same.query
		}
	}
	return s
}

// createTableAs plans the table and the INSERT that fills it.
func (r *resolver) createTableAs(s *createTableAs) *Plan {
	r.write = true
	exists := r.newName(s.target, s.ifNotExists)
	if r.err != nil {
		return &Plan{}
	}
	if exists {
		return nothingToDo("CREATE TABLE AS", "relation", s.target.name, "already exists")
	}
	cols := r.query(s.query, nil)
	if r.err == nil && len(s.columns) > len(cols) {
		r.fail(s.columns[len(cols)].pos, errcode.SyntaxError, "too many column names were specified")
	}
	table := &createTable{target: s.target, warnings: s.warnings}
	insert := &insertStatement{target: s.target, source: s.again}
	for i, c := range cols {
		d := columnDef{nameAt: nameAt{s.target.pos, c.name}, typ: c.typ.Shown(), domain: c.domain}
		if i < len(s.columns) {
			d.nameAt = s.columns[i]
		}
		if d.typ.OID == pgtype.Unknown {
			d.typ = pgtype.Of(pgtype.Text)
		}
		table.columns, insert.columns = append(table.columns, d), append(insert.columns, d.nameAt)
	}
	if r.err != nil {
		return &Plan{}
	}
	definer := &resolver{schema: r.schema, src: r.src, zone: r.zone, write: true}
	created := definer.createTable(table)
	if r.err = definer.err; r.err != nil {
		return &Plan{}
	}
	if s.noData {
		only := *created
		only.Tag = "CREATE TABLE AS"
		return &only
	}
	base := r.schema
	r.schema = r.schema.After(created)
	defer func() { r.schema = base }()
	filled := r.planChange(insert)
	if r.err != nil {
		return &Plan{}
	}
	return r.inParts("SELECT", slices.Clip([]*Plan{created, filled}))
}

// tableAs reads the rest of CREATE TABLE if it has a query; nil: it has none, and nothing was read.
func (p *parser) tableAs(t *createTable) statement {
	from := *p
	s := &createTableAs{target: t.target, ifNotExists: t.ifNotExists}
	if p.isOp("(") {
		s.columns = p.names()
	}
	if p.is("with") && p.peek().isOp("(") {
		p.advance()
		p.skipParenthesis()
	}
	if p.is("on") {
		s.onCommit = p.onCommit()
	}
	if p.accept("as") {
		return p.createTableAs(s)
	}
	*p = from
	return nil
}
