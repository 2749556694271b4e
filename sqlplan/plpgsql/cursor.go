package plpgsql

import (
	"slices"

	"github.com/quorate/quorate/internal/errcode"
)

// CursorType is the type of variables that hold cursors.
const CursorType = "refcursor"

// scroll skips [NO] SCROLL: all cursors can move back.
func (p *parser) scroll() {
	p.accept("no")
	p.accept("scroll")
}

func (p *parser) cursorDeclaration(d *Declaration) {
	p.scroll()
	p.expect("cursor")
	if p.accept("(") {
		d.Parameters = list(p, ",", func() Declaration {
			name := p.name()
			return Declaration{Name: name, Type: p.text(",", ")")}
		})
		p.expect(")")
	}
	p.oneOf("for", "is")
	d.Type, d.Query = CursorType, p.checked(p.text())
}

// cursor reads the name of a cursor.
func (p *parser) cursor() *Declaration {
	name := p.name()
	d, _ := p.find(name)
	if d == nil {
		p.fail(errcode.SyntaxError, `"%s" is not a known variable`, name)
		return &Declaration{}
	}
	return d
}

func (p *parser) open() *Open {
	d := p.cursor()
	s := &Open{Cursor: d.Name, Args: make([]string, len(d.Parameters))}
	if d.Query == "" {
		p.scroll()
		p.expect("for")
		s.Query = p.query()
	}
	if len(s.Args) == 0 {
		return s
	}
	p.expect("(")
	for i := range s.Args {
		if i > 0 {
			p.expect(",")
		}
		if p.at(1).is(":=") {
			name := p.name()
			p.next()
			i = slices.IndexFunc(d.Parameters, func(d Declaration) bool { return d.Name == name })
		}
		if i < 0 || s.Args[i] != "" {
			p.fail(errcode.SyntaxError, `the arguments do not match the parameters of cursor "%s"`, d.Name)
			break
		}
		s.Args[i] = p.expression(",", ")")
	}
	p.expect(")")
	return s
}

func (p *parser) fetch(into bool) *Fetch {
	s := &Fetch{Count: "1", Absolute: p.is("first", "last", "absolute")}
	if !p.at(1).is("into", ";") {
		backward := p.is("prior", "last", "backward")
		s.Several = !p.accept("next", "prior", "first", "last", "absolute", "relative")
		if p.accept("forward", "backward"); !p.is("from", "in") {
			if s.Several && into {
				p.fail(errcode.FeatureNotSupported, "FETCH statement cannot return multiple rows")
			}
			if s.Count = "2147483647"; !p.accept("all") {
				s.Count = p.expression("from", "in")
			}
		}
		if backward {
			s.Count = "-(" + s.Count + ")"
		}
		p.oneOf("from", "in")
	}
	if s.Cursor = p.cursor().Name; into {
		p.expect("into")
		s.Into = list(p, ",", p.target)
	}
	return s
}
