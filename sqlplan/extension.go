package sqlplan

import (
	"slices"
	"strings"

	"github.com/quorate/quorate/internal/errcode"
)

// builtIn are the extensions whose functions exist without them.
var builtIn = []string{"plpgsql", "pgcrypto", "uuid-ossp", "citext"}

// extension is CREATE, ALTER, DROP or COMMENT ON EXTENSION. Nothing is stored about extensions.
type extension struct {
	tag         string
	names       []nameAt
	conditional bool // IF EXISTS, IF NOT EXISTS
}

func (*extension) statement() {}

func (p *parser) createExtension() statement {
	p.expect("extension")
	s := &extension{tag: "CREATE EXTENSION", conditional: p.ifNotExists()}
	s.names = []nameAt{p.nameAt()}
	p.accept("with")
	for p.err == nil && (p.is("schema") || p.is("version") || p.is("cascade")) {
		if cascade := p.is("cascade"); cascade {
			p.advance()
			continue
		}
		p.advance()
		p.advance() // a name or a string
	}
	return s
}

func (p *parser) dropExtension() statement {
	p.expect("extension")
	s := &extension{tag: "DROP EXTENSION", conditional: p.ifExists()}
	s.names = commaList(p, p.nameAt)
	if !p.accept("cascade") {
		p.accept("restrict")
	}
	return s
}

func (r *resolver) extension(s *extension) *Plan {
	plan := &Plan{Kind: Write, Tag: s.tag, SQL: noRows}
	for _, n := range s.names {
		known := slices.Contains(builtIn, n.name)
		switch {
		case s.tag == "DROP EXTENSION" && !known && s.conditional:
			plan.Warnings = append(plan.Warnings, `extension "`+n.name+`" does not exist, skipping`)
		case s.tag == "DROP EXTENSION" && !known:
			r.fail(n.pos, errcode.UndefinedObject, "extension \"%s\" does not exist", n.name)
		case !known:
			r.unsupported(n.pos, "the extension \"%s\"", n.name).
				WithHint("Built in is what these extensions offer: %s.", strings.Join(builtIn, ", "))
		case s.tag == "CREATE EXTENSION" && n.name == "plpgsql" && s.conditional:
			plan.Warnings = append(plan.Warnings, `extension "plpgsql" already exists, skipping`)
		case s.tag == "CREATE EXTENSION" && n.name == "plpgsql":
			r.fail(n.pos, errcode.DuplicateObject, "extension \"plpgsql\" already exists")
		}
	}
	return plan
}
