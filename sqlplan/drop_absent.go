package sqlplan

import (
	"strings"

	"github.com/quorate/quorate/internal/errcode"
)

// absentKinds are kinds of objects that cannot be created, with the SQLSTATE for a missing one. Programs drop them before they
// create them.
var absentKinds = map[string]errcode.Code{
	"FUNCTION": errcode.UndefinedFunction, "PROCEDURE": errcode.UndefinedFunction, "ROUTINE": errcode.UndefinedFunction, "AGGREGATE": errcode.UndefinedFunction,
	"DOMAIN": errcode.UndefinedObject, "COLLATION": errcode.UndefinedObject,
	"CONVERSION": errcode.UndefinedObject, "MATERIALIZED VIEW": errcode.UndefinedTable, "FOREIGN TABLE": errcode.UndefinedTable,
	"SERVER": errcode.UndefinedObject, "PUBLICATION": errcode.UndefinedObject,
}

// dropAbsent is DROP of such objects.
type dropAbsent struct {
	kind     string
	ifExists bool
	names    []nameAt // as messages show them
}

func (*dropAbsent) statement() {}

// dropAbsent reads DROP of an object that cannot exist; nil: it is another kind, and nothing was read.
func (p *parser) dropAbsent() statement {
	kind := strings.ToUpper(p.tok.text)
	if kind == "MATERIALIZED" || kind == "FOREIGN" {
		kind += " " + strings.ToUpper(p.peek().text)
	}
	if p.tok.kind != tokWord || absentKinds[kind] == "" {
		return nil
	}
	for range strings.Fields(kind) {
		p.advance()
	}
	s := &dropAbsent{kind: kind, ifExists: p.ifExists()}
	s.names = commaList(p, func() nameAt {
		_, name := p.relationName()
		if p.isOp("(") {
			from := p.tok.pos
			p.skipParenthesis()
			name.name += p.text(from)
		} else if absentKinds[kind] == errcode.UndefinedFunction {
			name.name += "()"
		}
		return name
	})
	if !p.accept("cascade") {
		p.accept("restrict")
	}
	return s
}

func (r *resolver) dropAbsent(s *dropAbsent) *Plan {
	plan := &Plan{Kind: Write, Tag: "DROP " + s.kind, SQL: noRows}
	word := strings.ToLower(s.kind)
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
