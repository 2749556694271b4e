package sqlplan

import (
	"strings"

	"github.com/quorate/quorate/internal/errcode"
)

// ineffective is a statement that has nothing to do in Quorate. What it names must exist all the same.
type ineffective struct {
	tag       string
	relations []*tableRef
	schemas   []nameAt
	notices   []string
}

func (*ineffective) statement() {}

func (s *ineffective) plan(r *resolver) *Plan {
	for _, t := range s.relations {
		if r.locate(t); r.checkSchema(t) && !r.schema.taken(t.name) {
			r.relation(t)
		}
	}
	for _, n := range s.schemas {
		r.checkSchema(&tableRef{pos: n.pos, schema: n.name})
	}
	return withoutChange(s.tag, s.notices...)
}

// reindex reads REINDEX. SQLite's indexes do not grow with changes, as PostgreSQL's do.
func (p *parser) reindex() statement {
	s := &ineffective{tag: "REINDEX"}
	if p.isOp("(") {
		p.skipParenthesis()
	}
	kind := p.oneOf("INDEX", "TABLE", "SCHEMA", "DATABASE", "SYSTEM")
	p.accept("concurrently")
	switch kind {
	case "":
		p.unexpected()
	case "INDEX", "TABLE":
		s.relations = []*tableRef{p.tableName()}
	case "SCHEMA":
		s.schemas = []nameAt{p.nameAt()}
	default:
		if n := p.nameAt(); n.name != p.path.databaseName() && !p.anyType {
			p.stop(p.fail(n.pos, errcode.FeatureNotSupported, "can only reindex the currently open database"))
		}
	}
	return s
}

// cluster reads CLUSTER. SQLite always keeps rows in the order of their key.
func (p *parser) cluster() statement {
	s := &ineffective{tag: "CLUSTER"}
	p.maintenanceOptions()
	if p.isName() {
		s.relations = []*tableRef{p.tableName()}
		if p.accept("using") {
			s.relations = append(s.relations, p.tableName())
			s.relations[1].schema = s.relations[0].schema
		}
	}
	return s
}

// privileges reads the rest of GRANT, REVOKE and ALTER DEFAULT PRIVILEGES. As in PostgreSQL, they do not restrict superusers.
func (p *parser) privileges(tag string) statement {
	s := &ineffective{tag: tag, notices: []string{"privileges have no effect: all users are superusers"}}
	for !p.accept("to") && !p.accept("from") && p.err == nil {
		switch {
		case p.tok.kind == tokEnd || p.isOp(";"):
			p.unexpected()
		case p.accept("schema"):
			s.schemas = commaList(p, p.nameAt)
		case !p.accept("on"):
			p.advance()
		case strings.HasPrefix(tag, "ALTER"):
		case p.oneOf("TABLE", "SEQUENCE") != "", p.peek().is("to"), p.peek().is("from"), p.peek().kind == tokOp:
			s.relations = commaList(p, p.tableName)
		}
	}
	commaList(p, func() string {
		p.accept("group")
		return p.label()
	})
	p.oneOf("WITH GRANT OPTION", "WITH ADMIN OPTION")
	if p.accept2("granted", "by") {
		p.label()
	}
	p.dropBehavior()
	return s
}
