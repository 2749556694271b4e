package sqlplan

import (
	"strings"

	"github.com/quorate/quorate/internal/errcode"
)

// maintenance is VACUUM or ANALYZE. Both go through the log like DDL, because they affect later statements. VACUUM
// can change the rowids of tables without an integer key, and ANALYZE the order of rows without ORDER BY.
type maintenance struct {
	verb    string
	targets []*tableRef // none: the whole database
	columns [][]nameAt  // of each target
	analyze bool        // VACUUM ANALYZE
}

func (*maintenance) statement() {}

// vacuum reads VACUUM (PostgreSQL manual, VACUUM). SQLite always rewrites the whole database, like VACUUM FULL. It
// cannot vacuum one table, or analyze in the same statement: that of tables has no effect, and VACUUM ANALYZE is ANALYZE.
func (p *parser) vacuum() statement {
	p.expect("vacuum")
	s := &maintenance{verb: "VACUUM"}
	full := false
	for _, option := range p.maintenanceOptions() {
		switch option.name {
		case "full":
			full = true
		case "verbose", "freeze":
		case "analyze", "analyse":
			s.analyze = true
		default:
			p.unsupported(option.pos, "VACUUM with %s", strings.ToUpper(option.name))
		}
	}
	if p.is("into") {
		p.unsupported(p.tok.pos, "VACUUM INTO").WithHint("Use quorate snapshot save FILE. sqlite3 can open the file.")
	}
	p.analyzed(s)
	if full && s.analyze && s.targets == nil {
		p.unsupported(p.tok.pos, "VACUUM FULL with ANALYZE").WithHint("Send VACUUM, then ANALYZE.")
	}
	return s
}

// analyzed reads the tables of VACUUM and ANALYZE, with their columns.
func (p *parser) analyzed(s *maintenance) {
	for more := p.isName(); more; more = p.acceptOp(",") {
		t := p.tableName()
		var columns []nameAt
		if p.isOp("(") {
			columns = p.names()
		}
		s.targets, s.columns = append(s.targets, t), append(s.columns, columns)
	}
}

// analyze reads ANALYZE [table].
func (p *parser) analyze() statement {
	p.advance()
	for _, option := range p.maintenanceOptions() {
		if option.name != "verbose" {
			p.unsupported(option.pos, "ANALYZE with %s", strings.ToUpper(option.name))
		}
	}
	s := &maintenance{verb: "ANALYZE"}
	p.analyzed(s)
	return s
}

// maintenanceOptions reads FULL VERBOSE or (FULL, VERBOSE).
func (p *parser) maintenanceOptions() (options []nameAt) {
	if p.acceptOp("(") {
		options = commaList(p, func() nameAt {
			pos := p.tok.pos
			return nameAt{pos, p.label()}
		})
		p.expectOp(")")
		return options
	}
	for p.is("full") || p.is("freeze") || p.is("verbose") || p.is("analyze") || p.is("analyse") {
		options = append(options, nameAt{p.tok.pos, p.tok.text})
		p.advance()
	}
	return options
}

func (r *resolver) maintenance(s *maintenance) *Plan {
	for i, t := range s.targets {
		rel := r.relation(t)
		switch {
		case rel == nil:
			return &Plan{}
		case rel.Kind != Table || systemName(rel.Name):
			r.fail(t.pos, errcode.WrongObjectType, "\"%s\" is not a table that can be analyzed", rel.Name)
			return &Plan{}
		}
		for _, c := range s.columns[i] {
			if rel.column(c.name) < 0 {
				r.fail(c.pos, errcode.UndefinedColumn, "column \"%s\" of relation \"%s\" does not exist", c.name, rel.Name)
				return &Plan{}
			}
		}
	}
	verb := s.verb
	switch {
	case len(s.targets) == 1 && IsTemporary(s.targets[0].name):
		return &Plan{Kind: Write, Tag: verb, SQL: noRows}
	case s.analyze:
		verb = "ANALYZE"
	case verb == "VACUUM" && len(s.targets) > 0:
		return &Plan{Kind: Write, Tag: verb, SQL: noRows}
	}
	return r.schemaPlan(s.verb, func(p *printer) {
		p.w(verb)
		if len(s.targets) == 1 { // SQLite analyzes one table or all
			p.w(" main.")
			p.name(s.targets[0].name)
		}
	})
}
