package sqlplan

import (
	"github.com/quorate/quorate/internal/errcode"
	"github.com/quorate/quorate/internal/value"
	"github.com/quorate/quorate/sqlplan/pgtype"
)

// typeName reads a type with its modifiers (PostgreSQL manual, chapter 8). For a domain it returns the base type.
func (p *parser) typeName() pgtype.Type {
	base, _ := p.types.BaseType(p.declaredType())
	return base
}

// declaredType is typeName, but returns a domain as it is.
func (p *parser) declaredType() pgtype.Type {
	pos := p.tok.pos
	return p.arrayType(p.scalarType(pgtype.ByName), pos)
}

// castType reads the type of a cast, which can also be one of the catalogue's.
func (p *parser) castType() pgtype.Type {
	pos := p.tok.pos
	return p.arrayType(p.scalarType(pgtype.CatalogByName), pos)
}

func (p *parser) scalarType(byName func(string) (uint32, bool)) pgtype.Type {
	pos := p.tok.pos
	if p.tok.kind == tokQuoted && p.tok.text == "char" {
		p.advance()
		return pgtype.Of(pgtype.Char)
	}
	quoted, schema := p.tok.kind == tokQuoted, ""
	name := p.label()
	if p.acceptOp(".") {
		p.checkSchema(pos, name)
		quoted, schema = p.tok.kind == tokQuoted, name
		name = p.label()
	}
	if name == "setof" {
		p.unsupported(pos, "SETOF")
	}
	name = p.typeWords(name)
	if serialTypes[name] != 0 {
		p.stop(p.fail(pos, errcode.UndefinedObject, "type \"%s\" does not exist", name))
	}
	oid, ok := p.typeNamed(name, quoted, schema, byName)
	if !ok && missingType(name) != "" {
		p.unsupported(pos, "the type %s", name).WithHint("%s", missingType(name))
	}
	if !ok || oid == pgtype.Unknown || oid == pgtype.Any || oid == pgtype.Void {
		p.stop(p.fail(pos, errcode.UndefinedObject, "type \"%s\" does not exist", name))
		return pgtype.Type{}
	}
	t := pgtype.Of(oid)
	if p.isOp("(") {
		t = p.typeModifier(t, pos)
	} else if name == "character" || name == "char" || name == "nchar" {
		t.Mod = pgtype.LengthMod(1)
	} else if name == "bit" && !quoted && p.tok.kind != tokString {
		t.Mod = 1
	}
	if oid == pgtype.Time || oid == pgtype.Timestamp {
		t = p.timeZoneWords(t)
	}
	if oid == pgtype.Interval && t.Mod < 0 {
		t = p.intervalRange(t)
	}
	return t
}

// typeWords reads the other words of a type such as double precision, and returns its full name.
func (p *parser) typeWords(name string) string {
	switch name {
	case "double":
		p.expect("precision")
		return "double precision"
	case "bit":
		if p.accept("varying") {
			return "bit varying"
		}
	case "national":
		if !p.accept("character") {
			p.expect("char")
		}
		name = "character"
	}
	if (name == "character" || name == "char" || name == "nchar") && p.accept("varying") {
		return "character varying"
	}
	return name
}

// timeZoneWords reads WITH TIME ZONE or WITHOUT TIME ZONE after timestamp or time.
func (p *parser) timeZoneWords(t pgtype.Type) pgtype.Type {
	if p.is("with") && p.peek().is("time") {
		p.expect("with", "time", "zone")
		if t.OID == pgtype.Time {
			t.OID = pgtype.Timetz
		} else {
			t.OID = pgtype.Timestamptz
		}
	} else if p.is("without") && p.peek().is("time") {
		p.advance()
		p.expect("time", "zone")
	}
	return t
}

// typeModifier reads (n) or (p, s).
func (p *parser) typeModifier(t pgtype.Type, pos int) pgtype.Type {
	bad := func(format string, args ...any) pgtype.Type {
		p.stop(p.fail(pos, errcode.InvalidParameterValue, format, args...))
		return t
	}
	p.expectOp("(")
	const most = 1 << 24
	first := p.number(most)
	second, two := 0, false
	if p.acceptOp(",") {
		negative := p.acceptOp("-")
		second, two = p.number(most), true
		if negative {
			second = -second
		}
	}
	p.expectOp(")")
	if p.err != nil {
		return t
	}
	if d := pgtype.Defined(t.OID); d != nil && d.Modifier != nil && !two {
		var err error
		if t.Mod, err = d.Modifier(first); err != nil {
			p.stop(asError(err).At(position(p.src, pos)))
		}
		return t
	}
	switch t.OID {
	case pgtype.Varchar, pgtype.BPChar:
		if two {
			break
		}
		if first < 1 || first > 10485760 {
			return bad("length for type %s must be between 1 and 10485760", pgtype.InternalName(t.OID))
		}
		t.Mod = pgtype.LengthMod(first)
		return t
	case pgtype.Numeric:
		if first < 1 || first > 1000 {
			return bad("NUMERIC precision %d must be between 1 and 1000", first)
		}
		if second < -1000 || second > 1000 {
			return bad("NUMERIC scale %d must be between -1000 and 1000", second)
		}
		t.Mod = pgtype.PrecisionMod(first, second)
		return t
	case pgtype.Timestamp, pgtype.Timestamptz, pgtype.Time, pgtype.Interval:
		if two {
			break
		}
		t.Mod = int32(min(first, 6))
		return t
	case pgtype.Float8: // float(p), section 8.1.3
		if two {
			break
		}
		switch {
		case first < 1:
			return bad("precision for type float must be at least 1 bit")
		case first <= 24:
			t.OID = pgtype.Float4
		case first > 53:
			return bad("precision for type float must be less than 54 bits")
		}
		return t
	}
	p.stop(p.fail(pos, errcode.SyntaxError, "type modifier is not allowed for type \"%s\"", pgtype.InternalName(t.OID)))
	return t
}

// typedLiteral reads type 'literal'. It returns nil if there is none.
func (p *parser) typedLiteral() expr {
	t := p.tok
	if reserved[t.text] {
		return nil
	}
	next := p.peek()
	words := next.kind == tokWord && (t.text == "double" && next.text == "precision" || next.text == "varying" && (t.text == "bit" || t.text == "character") ||
		(t.text == "timestamp" || t.text == "time") && (next.text == "with" || next.text == "without"))
	modified := next.isOp("(") && p.modifiedLiteral()
	if next.kind != tokString && !words && !modified {
		return nil
	}
	if _, known := p.typeNamed(t.text, t.kind == tokQuoted, "", pgtype.ByName); !known && !words && missingType(t.text) == "" {
		return nil
	}
	to := p.declaredType()
	if p.tok.kind != tokString {
		p.unexpected()
		return &constant{}
	}
	s := p.tok
	p.advance()
	x := &constant{node: node{s.pos, pgtype.Of(pgtype.Unknown)}, val: value.String(s.text)}
	return &cast{node: node{pos: t.pos}, x: x, to: to, literal: true}
}

// serialTypes maps the pseudo-types of CREATE TABLE to the types of their columns.
var serialTypes = map[string]uint32{
	"serial": pgtype.Int4, "serial4": pgtype.Int4,
	"bigserial": pgtype.Int8, "serial8": pgtype.Int8,
	"smallserial": pgtype.Int2, "serial2": pgtype.Int2,
}
