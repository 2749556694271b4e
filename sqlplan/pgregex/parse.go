package pgregex

import (
	"cmp"
	"math"
	"slices"
	"strconv"
	"strings"
	"unicode"
	"unicode/utf8"

	"github.com/quorate/quorate/internal/errcode"
)

// node is a part of an expression.
type node struct {
	kind            kind
	subs            []*node
	set             *charSet
	n               int // the number of a group, or the letter of a constraint
	min, max        int // of a repetition; max is -1 for no limit
	prefers         preference
	behind, negated bool // of lookaround
}

type kind uint8

// The kinds of nodes. Those up to lookaround are also instructions.
const (
	character kind = iota
	constraint
	reference
	lookaround
	sequence
	choice
	repetition
	group

	// Only instructions:
	branch
	jump
	save
	progress
	accept
)

type preference uint8

const (
	longest preference = iota + 1
	shortest
)

const (
	maxDepth = 200
	maxBound = 1000
)

// parser keeps the first error, and then sees the end of the text.
type parser struct {
	rest string
	err  error

	fold, expanded, literal bool
	lineSets, lineAnchors   bool // a newline is special for . and [^…], for ^ and $

	closed         []bool // for each group
	references     bool
	depth, looking int
}

func errInvalid(why string) error {
	return errcode.Newf(errcode.InvalidRegularExpression, "invalid regular expression: %s", why)
}

const tooComplex = "regular expression is too complex"

func (p *parser) stop(err error) *node {
	p.err, p.rest = cmp.Or(p.err, err), ""
	return &node{kind: sequence}
}

func (p *parser) fail(why string) *node { return p.stop(errInvalid(why)) }

func (p *parser) take(s string) (ok bool) {
	p.rest, ok = strings.CutPrefix(p.rest, s)
	return ok
}

func (p *parser) sees(set string) bool { return p.rest != "" && strings.Contains(set, p.rest[:1]) }

func (p *parser) next() rune {
	c, n := utf8.DecodeRuneInString(p.rest)
	p.rest = p.rest[n:]
	return c
}

// option applies a flag, and reports whether it is one.
func (p *parser) option(c rune) bool {
	switch c {
	case 'i', 'c':
		p.fold = c == 'i'
	case 'x', 't':
		p.expanded = c == 'x'
	case 'n', 'm', 'p', 'w', 's':
		p.lineSets, p.lineAnchors = c != 's' && c != 'w', c != 's' && c != 'p'
	case 'q':
		p.literal = true
	case 'b', 'e':
		p.stop(errcode.Newf(errcode.FeatureNotSupported, `the regular expression option "%c" is not supported`, c).WithHint("Use the default syntax."))
	default:
		return false
	}
	return true
}

// expression reads the options at the start, and the rest.
func (p *parser) expression() *node {
	if p.literal = p.literal || p.take("***="); !p.literal {
		p.take("***:")
	}
	if !p.literal && len(p.rest) > 2 && unicode.IsLetter(rune(p.rest[2])) && p.take("(?") {
		for !p.take(")") {
			if !p.option(p.next()) {
				return p.fail("invalid embedded option")
			}
		}
	}
	if p.literal {
		all := &node{kind: sequence}
		for _, c := range p.rest {
			all.subs = append(all.subs, p.oneOf([]rune{c, c}, false))
		}
		return all
	}
	all := p.choice()
	if p.rest != "" {
		return p.fail("parentheses () not balanced")
	}
	return all
}

func (p *parser) skipComments() {
	for {
		switch {
		case p.take("(?#"):
			_, p.rest, _ = strings.Cut(p.rest, ")")
		case p.expanded && p.take("#"):
			_, p.rest, _ = strings.Cut(p.rest, "\n")
		case p.expanded && p.sees(" \t\n\v\f\r"):
			p.next()
		default:
			return
		}
	}
}

func (p *parser) choice() *node {
	all, groups := &node{kind: choice, prefers: longest}, len(p.closed)
	for more := true; more; more = p.take("|") {
		list := &node{kind: sequence}
		for p.skipComments(); p.rest != "" && !p.sees("|)"); p.skipComments() {
			part := p.quantified(p.atom())
			list.subs, list.prefers = append(list.subs, part), cmp.Or(list.prefers, part.prefers)
		}
		all.subs = append(all.subs, list)
	}
	if len(all.subs) == 1 {
		return all.subs[0]
	}
	if len(p.closed) == groups { // otherwise the order says which group matches
		slices.SortStableFunc(all.subs, func(a, b *node) int { return len(b.subs) - len(a.subs) })
	}
	return all
}

const decimalDigits = "0123456789"

func (p *parser) seesQuantifier() bool {
	return p.sees("*+?") || p.sees("{") && len(p.rest) > 1 && strings.Contains(decimalDigits, p.rest[1:2])
}

// number reads up to so many digits. It returns -1 if there are too few.
func (p *parser) number(base, fewest, most int) (n int) {
	for i := range most {
		digit, err := strconv.ParseUint(p.rest[:min(1, len(p.rest))], base, 8)
		if err != nil && i < fewest {
			return -1
		} else if err != nil {
			break
		}
		n, p.rest = min(n*base+int(digit), math.MaxInt32), p.rest[1:]
	}
	return n
}

func (p *parser) quantified(x *node) *node {
	if p.skipComments(); !p.seesQuantifier() || x.kind == constraint || x.kind == lookaround {
		return x
	}
	r, fixed := &node{kind: repetition, subs: []*node{x}, max: -1, prefers: longest}, false
	switch p.next() {
	case '+':
		r.min = 1
	case '?':
		r.max = 1
	case '{':
		r.min = p.number(10, 1, 9)
		if r.max, fixed = r.min, !p.take(","); !fixed {
			r.max = p.number(10, 1, 9)
		}
		if !p.take("}") || max(r.min, r.max) > maxBound || r.max >= 0 && r.max < r.min {
			return p.fail("invalid repetition count(s)")
		}
	}
	if p.take("?") {
		r.prefers = shortest
	}
	if fixed {
		r.prefers = x.prefers
	} else if r.min == 1 && r.max == 1 {
		x.prefer(r.prefers)
	}
	return r
}

// prefer changes the preference of a node and its parts.
func (x *node) prefer(length preference) {
	x.prefers = length
	for _, sub := range x.subs {
		sub.prefer(length)
	}
}

func (p *parser) atom() *node {
	switch {
	case p.seesQuantifier():
		return p.fail("quantifier operand invalid")
	case p.take("("):
		return p.parenthesis()
	case p.take("[[:<:]]"):
		return &node{kind: constraint, n: 'm'}
	case p.take("[[:>:]]"):
		return &node{kind: constraint, n: 'M'}
	case p.take("["):
		return p.bracket()
	case p.take("."):
		return p.oneOf(nil, true)
	case p.lineAnchors && p.sees("^$"):
		return &node{kind: constraint, n: int(p.next())}
	case p.take("^"):
		return &node{kind: constraint, n: 'A'}
	case p.take("$"):
		return &node{kind: constraint, n: 'Z'}
	case !p.take(`\`):
		c := p.next()
		return p.oneOf([]rune{c, c}, false)
	case p.sees("AZmMyY"):
		return &node{kind: constraint, n: int(p.next())}
	case p.sees(decimalDigits[1:]):
		digits := p.rest
		if n := p.number(10, 1, 9); n < 10 || n <= len(p.closed) {
			if n > len(p.closed) || !p.closed[n-1] || p.looking > 0 {
				return p.fail("invalid backreference number")
			}
			p.references = true
			return &node{kind: reference, n: n}
		}
		p.rest = digits
	}
	return p.oneOf(p.escape(), false)
}

func (p *parser) parenthesis() *node {
	if p.depth++; p.depth > maxDepth {
		return p.fail(tooComplex)
	}
	x := &node{kind: sequence}
	if i := slices.IndexFunc([]string{"?=", "?!", "?<=", "?<!"}, p.take); i >= 0 {
		x.kind, x.negated, x.behind = lookaround, i%2 == 1, i >= 2
		p.looking++
	} else if !p.take("?:") && p.looking == 0 {
		p.closed = append(p.closed, false)
		x.kind, x.n = group, len(p.closed)
	}
	x.subs = []*node{p.choice()}
	if p.depth--; !p.take(")") {
		return p.fail("parentheses () not balanced")
	}
	switch x.kind {
	case lookaround:
		p.looking--
		return x
	case group:
		p.closed[x.n-1] = true
	}
	x.prefers = x.subs[0].prefers
	return x
}
