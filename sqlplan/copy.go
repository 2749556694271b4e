package sqlplan

import (
	"slices"
	"strings"

	"github.com/quorate/quorate/internal/errcode"
	"github.com/quorate/quorate/sqlplan/pgtype"
)

// Copy is the operand of COPY.
type Copy struct {
	CopyFormat
	// Relation is the name of the table, "" if rows come from a query.
	Relation string
	// View is set if Relation is a view.
	View bool
	// Columns are those of the data.
	Columns []ResultColumn
	// Insert is the statement that COPY FROM executes for each row. Its parameters are the columns.
	Insert *Plan
	// Refused is the error of each row. Insert cannot be executed then.
	Refused *errcode.Error
}

// CopyFormat is how COPY writes rows.
type CopyFormat struct {
	Binary, CSV              bool
	Delimiter, Quote, Escape byte
	Null                     string
	Header                   CopyHeader
	// ForceQuote, ForceNotNull and ForceNull have an entry for each column, or are nil.
	ForceQuote, ForceNotNull, ForceNull []bool
}

// CopyHeader says whether the first line has the names of the columns.
type CopyHeader uint8

// The values of the option HEADER.
const (
	NoHeader CopyHeader = iota
	Header
	HeaderMatch // COPY FROM compares the names
)

// copyStatement is COPY.
type copyStatement struct {
	table   *tableRef
	columns []nameAt
	source  statement // of COPY (…) TO
	from    bool
	where   expr
	options []copyOption
}

func (*copyStatement) statement() {}

// planCopy plans COPY. COPY TO is its query, with Plan.Copy.
func (r *resolver) planCopy(s *copyStatement) *Plan {
	x := &Copy{}
	if s.source != nil {
		x.CopyFormat = r.copyFormat(s)
		plan := r.plan(s.source)
		if r.err != nil {
			return plan
		}
		return r.copyTo(s, x, plan)
	}
	if !s.from && r.schema.find(r.schema.path.find(s.table.schema, s.table.name, r.schema.taken)) == nil || s.table.schema == "pg_catalog" || s.table.schema == "information_schema" {
		return r.copyCatalog(s, x)
	}
	rel := r.copyRelation(s)
	if r.err != nil {
		r.err.Position = 0
		return nil
	}
	columns := r.copyColumns(s, rel)
	x.CopyFormat = r.copyFormat(s)
	if r.err != nil {
		return nil
	}
	x.Relation, x.View = rel.Name, rel.Kind == View
	if s.from {
		return r.copyFrom(s, x, rel, columns)
	}
	if rel.Kind == View {
		r.fail(0, errcode.WrongObjectType, `cannot copy from view "%s"`, rel.Name).
			WithHint("Try the COPY (SELECT ...) TO variant.").Position = 0
		return nil
	}
	core := &selectCore{pos: s.table.pos, from: []fromItem{s.table}}
	for _, i := range columns {
		core.items = append(core.items, selectItem{x: &columnRef{node: node{pos: s.table.pos}, column: rel.Columns[i].Name}})
	}
	return r.copyTo(s, x, r.plan(&selectStatement{&query{pos: s.table.pos, core: core}}))
}

// copyCatalog plans COPY TO for a relation of the system catalogues.
func (r *resolver) copyCatalog(s *copyStatement, x *Copy) *Plan {
	core := &selectCore{pos: s.table.pos, from: []fromItem{s.table}}
	for _, n := range s.columns {
		core.items = append(core.items, selectItem{x: &columnRef{node: node{pos: n.pos}, column: n.name}})
	}
	if s.columns == nil {
		core.items = []selectItem{{x: &star{node: node{pos: s.table.pos}}}}
	}
	if x.CopyFormat = r.copyFormat(s); r.err != nil {
		return nil
	}
	return r.copyTo(s, x, r.plan(&selectStatement{&query{pos: s.table.pos, core: core}}))
}

// copyRelation returns the table or view of COPY.
func (r *resolver) copyRelation(s *copyStatement) *Relation {
	if s.from {
		item := r.target(s.table)
		if r.err != nil {
			return nil
		}
		return item.relation
	}
	rel := r.relation(s.table)
	if rel != nil && rel.Kind == SequenceRelation {
		r.fail(s.table.pos, errcode.WrongObjectType, `cannot copy from sequence "%s"`, rel.Name)
	}
	return rel
}

// copyColumns returns the columns that the statement names, or all that can be written.
func (r *resolver) copyColumns(s *copyStatement, rel *Relation) (columns []int) {
	if s.columns == nil {
		for i, c := range rel.Columns {
			if !c.Hidden && !c.Generated {
				columns = append(columns, i)
			}
		}
		return columns
	}
	item := relationItem(rel, rel.Name)
	for _, n := range s.columns {
		i := r.targetColumn(item, n)
		switch {
		case r.err != nil:
			r.err.Position = 0
			return nil
		case rel.Columns[i].Generated:
			r.fail(n.pos, errcode.InvalidColumnReference, `column "%s" is a generated column`, n.name).
				WithDetail("Generated columns cannot be used in COPY.").Position = 0
		case slices.Contains(columns, i):
			r.fail(n.pos, errcode.DuplicateColumn, `column "%s" specified more than once`, n.name).Position = 0
		}
		columns = append(columns, i)
	}
	return columns
}

// copyTo makes a plan of COPY TO from that of its query.
func (r *resolver) copyTo(s *copyStatement, x *Copy, plan *Plan) *Plan {
	if r.err != nil {
		return plan
	}
	if plan.Columns == nil {
		r.fail(0, errcode.FeatureNotSupported, "COPY query must have a RETURNING clause").Position = 0
		return plan
	}
	plan.Tag, plan.Copy = "COPY", x
	x.Columns = plan.Columns
	r.forceColumns(s, x)
	return plan
}

// copyFrom plans COPY FROM.
func (r *resolver) copyFrom(s *copyStatement, x *Copy, rel *Relation, columns []int) *Plan {
	r.write = true
	r.params = nil
	row := make([]expr, len(columns))
	insert := &insertStatement{target: s.table, overriding: "SYSTEM"}
	for i, at := range columns {
		c := &rel.Columns[at]
		row[i] = &param{node{pos: s.table.pos}, i + 1}
		r.params = append(r.params, pgtype.Of(c.Type.OID))
		insert.columns = append(insert.columns, nameAt{s.table.pos, c.Name})
		x.Columns = append(x.Columns, ResultColumn{Name: c.Name, Type: c.Type})
	}
	r.forceColumns(s, x)
	if r.err != nil {
		return nil
	}
	if len(columns) > 0 {
		insert.source = &query{pos: s.table.pos, values: &values{rows: [][]expr{row}}}
	}
	if s.where != nil {
		insert.source = r.copyWhere(s, rel, columns, row)
	}
	plan := r.planChange(insert)
	if r.err != nil && r.err.Code == errcode.NotNullViolation { // the column is not in the data
		x.Refused, r.err = r.err, nil
		x.Refused.Position = 0
	}
	r.explainCopyWhere(s, rel)
	plan.ScanOrder, plan.OneRow = "", false // only the client's node executes it, for many rows
	plan.Source, plan.SchemaVersion = r.src, r.schema.Version
	x.Insert = plan
	return &Plan{Kind: CopyIn, Tag: "COPY", Copy: x}
}

// copyWhere returns a query with one row, if that fulfils WHERE.
func (r *resolver) copyWhere(s *copyStatement, rel *Relation, columns []int, row []expr) *query {
	pos := s.table.pos
	core := &selectCore{pos: pos, where: s.where}
	from := &subqueryRef{pos: pos, alias: s.table.name}
	for _, at := range columns {
		core.items = append(core.items, selectItem{x: &columnRef{node: node{pos: pos}, column: rel.Columns[at].Name}})
		from.columns = append(from.columns, rel.Columns[at].Name)
	}
	row = slices.Clone(row)
	for i := range rel.Columns {
		if c := &rel.Columns[i]; !slices.Contains(columns, i) && c.Default == "" && !c.Generated && !c.Hidden && !c.Identity {
			row = append(row, &constant{node: node{pos, c.Type}})
			from.columns = append(from.columns, c.Name)
		}
	}
	from.sub = &query{pos: pos, values: &values{rows: [][]expr{row}}}
	core.from = []fromItem{from}
	return &query{pos: pos, core: core}
}

// explainCopyWhere corrects the error of a WHERE clause, which was resolved as that of a SELECT.
func (r *resolver) explainCopyWhere(s *copyStatement, rel *Relation) {
	switch {
	case s.where == nil:
	case r.err == nil:
	case r.err.Code == errcode.UndefinedColumn:
		for i := range rel.Columns {
			if c := &rel.Columns[i]; strings.HasSuffix(r.err.Message, `column "`+c.Name+`" does not exist`) {
				r.err.Code, r.err.Message = errcode.FeatureNotSupported, `column "`+c.Name+`" in WHERE, which gets its default, is not supported`
				r.err.Hint = "Name only columns that the data have."
			}
		}
	case r.err.Code == errcode.GroupingError:
		r.err.Message = strings.Replace(r.err.Message, "in WHERE", "in COPY FROM WHERE conditions", 1)
	}
}
