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
		kind        string // ADD VALUE, RENAME VALUE, RENAME
		conditional bool   // IF NOT EXISTS
		label, to   nameAt
		place       string // BEFORE or AFTER neighbour; "" for the end
		neighbour   nameAt
	}
	dropTypes struct {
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
		p.unsupported(pos, "CREATE TYPE … AS %s", strings.ToUpper(p.tok.text)).WithHint("Types can be enums and domains.")
	default:
		p.unsupported(pos, "a base type").WithHint("Types can be enums and domains.")
	}
	p.expectOp("(")
	if !p.isOp(")") {
		s.labels = commaList(p, p.enumLabel)
	}
	p.expectOp(")")
	return s
}

func (p *parser) enumLabel() nameAt {
	label := nameAt{p.tok.pos, p.tok.text}
	if p.tok.kind != tokString {
		p.unexpected()
	}
	p.advance()
	return label
}

func (p *parser) alterType() statement {
	p.expect("type")
	s := &alterType{target: p.tableName()}
	pos := p.tok.pos
	switch {
	case p.accept2("add", "value"):
		s.kind, s.conditional = "ADD VALUE", p.ifNotExists()
		s.label = p.enumLabel()
		if p.is("before") || p.is("after") {
			s.place = strings.ToUpper(p.tok.text)
			p.advance()
			s.neighbour = p.enumLabel()
		}
	case p.accept2("rename", "value"):
		s.kind, s.label = "RENAME VALUE", p.enumLabel()
		p.expect("to")
		s.to = p.enumLabel()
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
	p.expect("type")
	s := &dropTypes{ifExists: p.ifExists(), names: commaList(p, p.tableName)}
	if s.cascade = p.accept("cascade"); !s.cascade {
		p.accept("restrict")
	}
	return s
}

// typeNamed finds a type by its name, of which the token was read before. schema is what stood before it. Built-in types come first.
func (p *parser) typeNamed(name string, quoted bool, schema string, builtIn func(string) (uint32, bool)) (oid uint32, ok bool) {
	t := p.types.Named(p.path.findType(p.types, schema, name))
	if t != nil && schema != "" {
		return t.OID(), true
	}
	if oid, ok = builtIn(name); ok && (!quoted || name == strings.ToLower(name)) {
		return oid, true
	}
	if element, isArray := strings.CutPrefix(name, "_"); isArray && t == nil {
		if t = p.types.Named(p.path.findType(p.types, schema, element)); t != nil {
			return pgtype.ArrayOf(t.OID()), true
		}
	}
	if t == nil {
		return pgtype.Text, p.anyType
	}
	return t.OID(), true
}

// named replaces the object ids of user-defined types in an error by their names.
func (l *UserTypes) named(err *errcode.Error) *errcode.Error {
	for _, text := range []*string{&err.Message, &err.Detail, &err.Hint} {
		*text = l.nameTypes(*text, "")
	}
	return err
}
