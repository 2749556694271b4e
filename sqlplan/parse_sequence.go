package sqlplan

import (
	"strconv"

	"github.com/quorate/quorate/internal/errcode"
	"github.com/quorate/quorate/sqlplan/pgtype"
)

type (
	createSequence struct {
		target      *tableRef
		ifNotExists bool
		options     sequenceOptions
	}
	alterSequence struct {
		target   *tableRef
		ifExists bool
		options  sequenceOptions
	}
	// sequenceOptions are those of CREATE and ALTER SEQUENCE and of identity columns. nil: not given.
	sequenceOptions struct {
		pos                     int
		typ                     *pgtype.Type
		increment, start, cache *int64
		min, max                *int64
		defaultMin, defaultMax  bool // NO MINVALUE, NO MAXVALUE
		cycle                   *bool
		restart                 bool
		restartWith             *int64
		owner                   *tableRef // of OWNED BY
		ownerColumn             nameAt
		ownedByNone             bool
		name                    *tableRef // SEQUENCE NAME of an identity column
		identity                string    // SET GENERATED: Sequence.Identity, or ""
		given                   map[string]bool
	}
)

func (*createSequence) statement() {}
func (*alterSequence) statement()  {}

func (p *parser) createSequence() statement {
	p.expect("sequence")
	s := &createSequence{ifNotExists: p.ifNotExists(), target: p.tableName()}
	s.options.pos = p.tok.pos
	for p.sequenceOption(&s.options) {
	}
	return s
}

func (p *parser) alterSequence() statement {
	p.expect("sequence")
	s := &alterSequence{ifExists: p.ifExists(), target: p.tableName()}
	s.options.pos = p.tok.pos
	if !p.sequenceOption(&s.options) {
		p.unexpected()
	}
	for p.sequenceOption(&s.options) {
	}
	return s
}

// sequenceOption reads an option of a sequence. It returns false if there is none.
func (p *parser) sequenceOption(o *sequenceOptions) bool {
	if p.err != nil || p.tok.kind != tokWord {
		return false
	}
	pos, word := p.tok.pos, p.tok.text
	if word == "no" {
		p.advance()
		word = p.tok.text
		switch {
		case p.accept("minvalue"):
			o.defaultMin = true
		case p.accept("maxvalue"):
			o.defaultMax = true
		case p.accept("cycle"):
			o.cycle = new(bool)
		default:
			p.unexpected()
		}
		p.once(o, pos, word)
		return true
	}
	switch word {
	case "as":
		p.advance()
		t := p.typeName()
		o.typ = &t
	case "increment":
		p.advance()
		p.accept("by")
		o.increment = p.bigint()
	case "minvalue":
		p.advance()
		o.min = p.bigint()
	case "maxvalue":
		p.advance()
		o.max = p.bigint()
	case "start":
		p.advance()
		p.accept("with")
		o.start = p.bigint()
	case "restart":
		p.advance()
		o.restart = true
		if p.accept("with") || p.tok.kind == tokInt || p.isOp("-") || p.isOp("+") {
			o.restartWith = p.bigint()
		}
	case "cache":
		p.advance()
		o.cache = p.bigint()
	case "cycle":
		p.advance()
		yes := true
		o.cycle = &yes
	case "owned":
		p.advance()
		p.expect("by")
		p.ownedBy(o)
	case "sequence":
		p.advance()
		p.expect("name")
		o.name = p.tableName()
	default:
		return false
	}
	p.once(o, pos, word)
	return true
}

// once refuses an option that was given before.
func (p *parser) once(o *sequenceOptions, pos int, option string) {
	if o.given[option] {
		p.stop(p.fail(pos, errcode.SyntaxError, "conflicting or redundant options"))
	}
	if o.given == nil {
		o.given = make(map[string]bool)
	}
	o.given[option] = true
}

// ownedBy reads [schema.]table.column or NONE.
func (p *parser) ownedBy(o *sequenceOptions) {
	names := []nameAt{p.nameAt()}
	for p.acceptOp(".") {
		names = append(names, p.nameAt())
	}
	n := len(names)
	switch {
	case p.err != nil:
	case n == 1 && names[0].name == "none":
		o.ownedByNone = true
	case n == 2 || n == 3:
		o.owner, o.ownerColumn = &tableRef{pos: names[0].pos, name: names[n-2].name, written: true}, names[n-1]
		if n == 3 {
			o.owner.schema = names[0].name
		}
	default:
		p.stop(p.fail(names[0].pos, errcode.SyntaxError, "invalid OWNED BY option").WithHint("Specify OWNED BY table.column or OWNED BY NONE."))
	}
}

// bigint reads an integer with its sign.
func (p *parser) bigint() *int64 {
	sign, pos := "", p.tok.pos
	if p.isOp("-") || p.isOp("+") {
		sign = p.tok.text
		p.advance()
	}
	if p.tok.kind != tokInt {
		p.unexpected()
		return nil
	}
	n, err := strconv.ParseInt(sign+p.tok.text, 10, 64)
	if err != nil {
		p.stop(p.fail(pos, errcode.NumericValueOutOfRange, "value \"%s\" is out of range for type bigint", sign+p.tok.text))
		return nil
	}
	p.advance()
	return &n
}

// identityOptions reads the options of an identity column in parentheses.
func (p *parser) identityOptions() *sequenceOptions {
	o := &sequenceOptions{pos: p.tok.pos}
	if !p.acceptOp("(") {
		return o
	}
	for p.sequenceOption(o) {
	}
	p.expectOp(")")
	return o
}

// alteredIdentity reads ADD GENERATED … AS IDENTITY, DROP IDENTITY, and changes of an identity column: SET GENERATED …, SET option and
// RESTART. It returns false for other actions.
func (p *parser) alteredIdentity(a *alterAction) bool {
	switch {
	case p.is("add") && p.peek().is("generated"):
		p.advance()
		p.advance()
		var c constraint
		if p.generated(&c); c.kind != "IDENTITY" {
			p.unexpected()
		}
		a.kind, a.identity = "ADD IDENTITY", c.options
		return true
	case p.accept2("drop", "identity"):
		a.kind, a.conditional = "DROP IDENTITY", p.ifExists()
		return true
	}
	a.identity = p.identityChanges()
	if a.identity != nil {
		a.kind = "IDENTITY"
	}
	return a.identity != nil
}

// identityChanges reads the changes of an identity column. It returns nil if there are none.
func (p *parser) identityChanges() *sequenceOptions {
	o := &sequenceOptions{pos: p.tok.pos}
	for p.err == nil {
		switch {
		case p.is("restart"):
		case p.is("set") && p.peek().is("generated"):
			p.advance()
			pos := p.tok.pos
			p.advance()
			if o.identity = "a"; !p.accept("always") {
				p.expect("by", "default")
				o.identity = "d"
			}
			p.once(o, pos, "generated")
			continue
		case p.is("set") && (p.peek().is("increment") || p.peek().is("minvalue") || p.peek().is("maxvalue") || p.peek().is("no") ||
			p.peek().is("start") || p.peek().is("cache") || p.peek().is("cycle")):
			p.advance()
		case o.given == nil:
			return nil
		default:
			return o
		}
		p.sequenceOption(o)
	}
	return o
}
