package pgregex

import (
	"math"
	"strings"
	"unicode"
	"unicode/utf8"
)

// charSet is a set of characters.
type charSet struct {
	ranges        []rune // the first and the last character of each
	negated, fold bool
	ascii         [utf8.RuneSelf]bool // what search returns
}

func (s *charSet) has(c rune) bool {
	if c < utf8.RuneSelf {
		return s.ascii[c]
	}
	return s.search(c)
}

func (s *charSet) search(c rune) bool {
	return (inRanges(s.ranges, c) || s.fold && (inRanges(s.ranges, unicode.ToLower(c)) || inRanges(s.ranges, unicode.ToUpper(c)))) != s.negated
}

func inRanges(ranges []rune, c rune) bool {
	for i := 0; i < len(ranges); i += 2 {
		if ranges[i] <= c && c <= ranges[i+1] {
			return true
		}
	}
	return false
}

func (p *parser) oneOf(ranges []rune, negated bool) *node {
	if negated && p.lineSets {
		ranges = append(ranges, '\n', '\n')
	}
	s := &charSet{ranges: ranges, negated: negated, fold: p.fold}
	for c := range s.ascii {
		s.ascii[c] = s.search(rune(c))
	}
	return &node{kind: character, set: s}
}

// classes has ordered ranges.
var classes = map[string]string{
	"alnum": "09AZaz", "alpha": "AZaz", "ascii": "\x00\x7f", "blank": "\t\t  ", "cntrl": "\x00\x1f\x7f\u009f", "digit": "09", "graph": "!~",
	"lower": "az", "print": " ~", "punct": "!/:@[`{~", "space": "\t\r  ", "upper": "AZ", "word": "09AZ__az", "xdigit": "09AFaf",
}

var classEscapes = map[rune]string{'d': "digit", 's': "space", 'w': "word"}

// escape reads what follows a backslash, if that stands for characters.
func (p *parser) escape() []rune {
	const letters, meanings = "abBefnrtv", "\a\b\\\x1b\f\n\r\t\v"
	c := -1
	switch {
	case p.rest == "":
	case p.sees("dsw"):
		return []rune(classes[classEscapes[p.next()]])
	case p.sees("DSW"):
		others := []rune{0}
		for i, c := range classes[classEscapes[unicode.ToLower(p.next())]] {
			others = append(others, c+rune(i%2*2-1))
		}
		return append(others, unicode.MaxRune)
	case p.sees(letters):
		c = int(meanings[strings.IndexRune(letters, p.next())])
	case len(p.rest) > 1 && p.take("c"):
		c = int(p.next() & 0x1f)
	case p.take("u"):
		c = p.number(16, 4, 4)
	case p.take("U"):
		c = p.number(16, 8, 8)
	case p.take("x"):
		c = p.number(16, 1, 255)
	case p.sees("0123"):
		c = p.number(8, 1, 3)
	case p.sees("4567"):
		c = p.number(8, 2, 2)
	case p.sees("_") || !isWord(p.rest[0]):
		c = int(p.next())
	}
	if c < 0 || c == math.MaxInt32 {
		p.fail(`invalid escape \ sequence`)
	}
	return []rune{rune(c), rune(c)}
}

func isWord(c byte) bool { return c == '_' || c >= '0' && c <= '9' || c|0x20 >= 'a' && c|0x20 <= 'z' }

// bracket reads what follows [.
func (p *parser) bracket() *node {
	negated := p.take("^")
	single := func(r []rune) bool { return len(r) == 2 && r[0] == r[1] }
	var ranges []rune
	for first := true; first || !p.take("]"); first = false {
		if p.rest == "" {
			return p.fail("brackets [] not balanced")
		}
		item := p.bracketItem()
		if !strings.HasPrefix(p.rest, "-]") && p.take("-") {
			last := p.bracketItem()
			if !single(item) || !single(last) || last[0] < item[0] {
				return p.fail("invalid character range")
			}
			item[1] = last[0]
		}
		ranges = append(ranges, item...)
	}
	return p.oneOf(ranges, negated)
}

func (p *parser) bracketItem() []rune {
	var name string
	switch before := p.rest; {
	case p.take(`\`):
		return p.escape()
	case p.take("[:"):
		if name, p.rest, _ = strings.Cut(p.rest, ":]"); classes[name] == "" {
			p.fail("invalid character class")
		}
		return []rune(classes[name])
	case p.take("[."), p.take("[="):
		if name, p.rest, _ = strings.Cut(p.rest, before[1:2]+"]"); utf8.RuneCountInString(name) != 1 {
			p.fail("invalid collating element")
		}
		c, _ := utf8.DecodeRuneInString(name)
		return []rune{c, c}
	}
	c := p.next()
	return []rune{c, c}
}
