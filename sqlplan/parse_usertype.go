package sqlplan

import (
	"strings"

	"github.com/quorate/quorate/internal/errcode"
	"github.com/quorate/quorate/sqlplan/pgtype"
)

type (
	createEnum struct {
		target *tableRef
		labels []nameAt
		fields []pgtype.Field // of a composite type; nil for an enum
	}
	// alterType is ALTER TYPE. Without a kind it has no effect.
	alterType struct {
		target      *tableRef
		word        string // TYPE or DOMAIN
		kind        string // ADD VALUE, RENAME VALUE, RENAME
		conditional bool   // IF NOT EXISTS
		label, to   nameAt
		place       string // BEFORE or AFTER neighbour; "" for the end
		neighbour   nameAt
	}
	dropTypes struct {
		domains  bool // DROP DOMAIN
		ifExists bool
		names    []*tableRef
		cascade  bool
	}
)

func (*createEnum) statement() {}
func (*alterType) statement()  {}
func (*dropTypes) statement()  {}

func (p *parser) createType() statement {
	pos := p.tok.pos
	p.expect("type")
	s := &createEnum{target: p.tableName()}
	switch {
	case p.accept2("as", "enum"):
	case p.is("as") && p.peek().isOp("("):
		p.advance()
		s.fields = p.fieldDefinitions()
		return s
	case p.is("as"):
		p.advance()
		p.unsupported(pos, "CREATE TYPE … AS %s", strings.ToUpper(p.tok.text)).WithHint("Types can be enums, composite types and domains.")
	default:
		p.unsupported(pos, "a base type").WithHint("Types can be enums, composite types and domains.")
	}
	p.expectOp("(")
	if !p.isOp(")") {
		s.labels = commaList(p, p.stringConstant)
	}
	p.expectOp(")")
	return s
}

func (p *parser) stringConstant() nameAt {
	label := nameAt{p.tok.pos, p.tok.text}
	if p.tok.kind != tokString {
		p.unexpected()
	}
	p.advance()
	return label
}

func (p *parser) alterType() statement {
	s := &alterType{word: strings.ToUpper(p.label()), target: p.tableName()}
	if s.word == "DOMAIN" {
		if own := p.alterDomain(s.target); own != nil {
			return own
		}
	} else if p.peek().is("attribute") {
		return &alterFields{target: s.target, changes: commaList(p, p.fieldChange)}
	}
	pos := p.tok.pos
	switch {
	case p.accept2("add", "value"):
		s.kind, s.conditional = "ADD VALUE", p.ifNotExists()
		s.label = p.stringConstant()
		if p.is("before") || p.is("after") {
			s.place = strings.ToUpper(p.tok.text)
			p.advance()
			s.neighbour = p.stringConstant()
		}
	case p.accept2("rename", "value"):
		s.kind, s.label = "RENAME VALUE", p.stringConstant()
		p.expect("to")
		s.to = p.stringConstant()
	case p.accept2("rename", "to"):
		s.kind, s.to = "RENAME", p.nameAt()
	case p.accept2("owner", "to"):
		p.label()
	case p.tok.kind == tokWord:
		p.unsupported(pos, "ALTER TYPE … %s", strings.ToUpper(p.tok.text))
	default:
		p.unexpected()
	}
	return s
}

func (p *parser) dropTypes() statement {
	s := &dropTypes{domains: p.label() == "domain", ifExists: p.ifExists(), names: commaList(p, p.tableName)}
	if s.cascade = p.accept("cascade"); !s.cascade {
		p.accept("restrict")
	}
	return s
}

// typeNamed finds a type by its name, of which the token was read before. schema is what stood before it. Built-in types come first.
func (p *parser) typeNamed(name string, quoted bool, schema string, builtIn func(string) (uint32, bool)) (oid uint32, ok bool) {
	own := p.userTypeNamed(schema, name)
	if own != 0 && schema != "" {
		return own, true
	}
	if oid, ok = builtIn(name); ok && (!quoted || name == strings.ToLower(name)) {
		return oid, true
	}
	if element, isArray := strings.CutPrefix(name, "_"); isArray && own == 0 {
		own = pgtype.ArrayOf(p.userTypeNamed(schema, element))
	}
	if own == 0 {
		return pgtype.Text, p.anyType
	}
	return own, true
}

// userTypeNamed returns the user-defined type or the row type with a name, 0 if there is none.
func (p *parser) userTypeNamed(schema, name string) uint32 {
	named := func(stored string) uint32 {
		if t := p.types.Named(stored); t != nil {
			return t.OID()
		}
		if p.tables != nil && p.tables.find(stored).hasRowType() {
			return p.tables.find(stored).RowType()
		}
		return 0
	}
	return named(p.path.find(schema, name, func(stored string) bool { return named(stored) != 0 }))
}

// named replaces the object ids of user-defined types in an error by their names.
func (s *Schema) named(err *errcode.Error) *errcode.Error {
	for _, text := range []*string{&err.Message, &err.Detail, &err.Hint} {
		*text = s.nameTypes(*text, "")
	}
	return err
}
