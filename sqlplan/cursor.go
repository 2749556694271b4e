package sqlplan

import (
	"math"
	"strconv"
	"strings"

	"github.com/quorate/quorate/internal/errcode"
)

// Cursor is the operand of DECLARE, FETCH, MOVE and CLOSE.
type Cursor struct {
	Name string // "" for CLOSE ALL

	// Text is the query in a DECLARE, and Offset its position, in bytes.
	Text         string
	Offset       int
	Hold, Binary bool
	Scroll       Scroll

	// Direction and Count say where to FETCH or MOVE. A negative Count is backward, or from the end.
	Direction Direction
	Count     int64
}

// Scroll says whether a cursor can move back.
type Scroll uint8

// The options of DECLARE.
const (
	NoScroll  Scroll = iota
	MayScroll        // none
	MustScroll
)

// Direction is the kind of a FETCH or MOVE.
type Direction uint8

// The directions.
const (
	Sequential Direction = iota // Count rows
	Relative                    // the row at a distance of Count
	Absolute                    // the row with the number Count
)

// declare reads DECLARE name CURSOR FOR query.
func (p *parser) declare() statement {
	p.expect("declare")
	x := &Cursor{Name: p.name(), Scroll: MayScroll}
	for p.err == nil && !p.is("cursor") {
		switch {
		case p.accept("binary"):
			x.Binary = true
		case p.accept("insensitive"), p.accept("asensitive"):
		case p.is("scroll"), p.is("no"):
			scroll := MustScroll
			if p.accept("no") {
				scroll = NoScroll
			}
			if p.expect("scroll"); x.Scroll != MayScroll && x.Scroll != scroll {
				p.stop(p.fail(p.last, errcode.InvalidCursorDefinition, "cannot specify both SCROLL and NO SCROLL"))
			}
			x.Scroll = scroll
		default:
			p.unexpected()
		}
	}
	p.expect("cursor")
	if p.accept2("with", "hold") {
		x.Hold = true
	} else {
		p.accept2("without", "hold")
	}
	p.expect("for")
	if !p.is("select") && !p.is("values") && !p.is("with") && !p.is("table") && !p.isOp("(") {
		p.unexpected()
	}
	x.Text, x.Offset = p.rest()
	return &sessionStatement{kind: Declare, tag: "DECLARE CURSOR", cursor: x}
}

// fetchCursor reads FETCH and MOVE.
func (p *parser) fetchCursor() statement {
	s := &sessionStatement{kind: Fetch, tag: strings.ToUpper(p.tok.text)}
	p.advance()
	x := &Cursor{Count: 1}
	s.cursor = x
	if next := p.peek().kind; next != tokEnd || p.tok.kind != tokWord {
		p.direction(x)
		if !p.accept("from") {
			p.accept("in")
		}
	}
	x.Name = p.name()
	return s
}

// direction reads where to FETCH or MOVE.
func (p *parser) direction(x *Cursor) {
	switch {
	case p.accept("next"):
	case p.accept("prior"):
		x.Count = -1
	case p.accept("first"):
		x.Direction = Absolute
	case p.accept("last"):
		x.Direction, x.Count = Absolute, -1
	case p.accept("absolute"):
		x.Direction, x.Count = Absolute, p.fetchCount()
	case p.accept("relative"):
		x.Direction, x.Count = Relative, p.fetchCount()
	default:
		if !p.accept("forward") && p.accept("backward") {
			x.Count = -1
		}
		if p.accept("all") {
			x.Count *= math.MaxInt64
		} else if p.tok.kind == tokInt || p.isOp("-") || p.isOp("+") {
			x.Count *= p.fetchCount()
		}
	}
}

// fetchCount reads an integer with its sign.
func (p *parser) fetchCount() int64 {
	sign := int64(1)
	if !p.acceptOp("+") && p.acceptOp("-") {
		sign = -1
	}
	n, err := strconv.ParseInt(p.tok.text, 10, 32)
	if p.tok.kind != tokInt || err != nil {
		p.unexpected()
	}
	p.advance()
	return sign * n
}

// closeCursor reads CLOSE.
func (p *parser) closeCursor() statement {
	p.expect("close")
	s := &sessionStatement{kind: CloseCursor, tag: "CLOSE CURSOR", cursor: &Cursor{}}
	if p.accept("all") {
		s.tag = "CLOSE CURSOR ALL"
		return s
	}
	s.cursor.Name = p.name()
	return s
}

// rest skips the rest of the statement, and returns it with its position.
func (p *parser) rest() (text string, offset int) {
	offset = p.tok.pos
	for p.err == nil && p.tok.kind != tokEnd && !p.isOp(";") {
		p.advance()
	}
	if p.err != nil {
		return "", 0
	}
	return p.src[offset:p.last], offset
}
