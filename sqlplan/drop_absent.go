package sqlplan

import (
	"maps"
	"slices"
	"strings"

	"github.com/quorate/quorate/internal/errcode"
)

// absentKinds are kinds of objects that cannot be created, with the SQLSTATE for a missing one. Programs drop them before they
// create them.
var absentKinds = map[string]errcode.Code{
	"AGGREGATE":  errcode.UndefinedFunction,
	"COLLATION":  errcode.UndefinedObject,
	"CONVERSION": errcode.UndefinedObject, "FOREIGN TABLE": errcode.UndefinedTable,
	"SERVER": errcode.UndefinedObject, "PUBLICATION": errcode.UndefinedObject,
	"ACCESS METHOD": errcode.UndefinedObject, "CAST": errcode.UndefinedObject, "EVENT TRIGGER": errcode.UndefinedObject, "LANGUAGE": errcode.UndefinedObject,
	"FOREIGN DATA WRAPPER": errcode.UndefinedObject, "OPERATOR CLASS": errcode.UndefinedObject, "OPERATOR FAMILY": errcode.UndefinedObject,
	"POLICY": errcode.UndefinedObject, "RULE": errcode.UndefinedObject, "STATISTICS": errcode.UndefinedObject, "SUBSCRIPTION": errcode.UndefinedObject,
	"ROLE": errcode.UndefinedObject, "USER": errcode.UndefinedObject, "GROUP": errcode.UndefinedObject, "TABLESPACE": errcode.UndefinedObject,
	"TEXT SEARCH CONFIGURATION": errcode.UndefinedObject, "TEXT SEARCH DICTIONARY": errcode.UndefinedObject,
	"TEXT SEARCH PARSER": errcode.UndefinedObject, "TEXT SEARCH TEMPLATE": errcode.UndefinedObject,
	"OPERATOR": errcode.UndefinedFunction,
}

// dropAbsent is DROP of such objects.
type dropAbsent struct {
	kind     string
	ifExists bool
	names    []nameAt  // as messages show them
	table    *tableRef // of a rule or policy
}

func (*dropAbsent) statement() {}

// dropAbsent reads DROP of an object that cannot exist; nil: it is another kind, and nothing was read.
func (p *parser) dropAbsent() statement {
	kinds := slices.Sorted(maps.Keys(absentKinds))
	slices.Reverse(kinds) // OPERATOR CLASS before OPERATOR
	kind := p.oneOf(kinds...)
	if kind == "" {
		return nil
	} else if kind == "USER" || kind == "GROUP" {
		kind = "ROLE"
	}
	s := &dropAbsent{kind: kind, ifExists: p.ifExists()}
	s.names = commaList(p, func() nameAt {
		name := nameAt{pos: p.tok.pos}
		if kind == "OPERATOR" || kind == "CAST" {
			for !p.isOp("(") && !p.isOp(";") && p.tok.kind != tokEnd {
				name.name += p.tok.text
				p.advance()
			}
		} else {
			_, name = p.relationName()
		}
		if p.isOp("(") {
			from := p.tok.pos
			p.skipParenthesis()
			name.name += p.text(from)
		} else if absentKinds[kind] == errcode.UndefinedFunction {
			name.name += "()"
		}
		return name
	})
	if p.accept("using") {
		p.name()
	} else if p.accept("on") {
		s.table = p.tableName()
	}
	p.dropBehavior()
	return s
}

func (r *resolver) dropAbsent(s *dropAbsent) *Plan {
	plan := &Plan{Kind: Write, Tag: "DROP " + s.kind, SQL: noRows}
	word := strings.ToLower(s.kind)
	if s.table != nil && !s.ifExists && r.checkSchema(s.table) {
		r.relation(s.table)
	}
	for _, n := range s.names {
		shown := `"` + n.name + `"`
		if absentKinds[s.kind] == errcode.UndefinedFunction {
			shown = n.name
		}
		if !s.ifExists {
			r.fail(n.pos, absentKinds[s.kind], "%s %s does not exist", word, shown)
			return plan
		}
		plan.Warnings = append(plan.Warnings, word+" "+shown+" does not exist, skipping")
	}
	return plan
}
