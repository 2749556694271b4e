package jsonpath

import (
	"slices"
	"strconv"
	"strings"
	"unicode/utf16"
	"unicode/utf8"

	"github.com/quorate/quorate/internal/errcode"
	"github.com/quorate/quorate/sqlplan/pgnum"
)

// maxOperations bounds the operations and steps of a path, and so the depth of all that works on it.
const maxOperations = 5000

const (
	blanks  = " \t\n\r\f"
	special = blanks + `?%$.[]{}()|&!=<>@#,*:-+/"` // the characters that end a word
)

var methods = []string{"type", "size", "double", "ceiling", "floor", "abs", "keyvalue", "datetime"}

// parser keeps the first error, after which there is nothing left to read.
type parser struct {
	rest                string
	err                 error
	operations          int
	filters, subscripts int // around the position
}

// Parse reads a path. Errors are *errcode.Error.
func Parse(text string) (*Path, error) {
	p := &parser{rest: text}
	if p.peek() == 0 || strings.Contains(text, "\x00") {
		return nil, errcode.Newf(errcode.InvalidTextRepresentation, "invalid input syntax for type jsonpath: \"%s\"", text)
	}
	path := &Path{Strict: p.accept("strict")}
	if !path.Strict {
		p.accept("lax")
	}
	if path.Expr = p.expr(0); p.peek() != 0 {
		p.unexpected()
	}
	return path, p.err
}

func (p *parser) fail(code errcode.Code, format string, args ...any) {
	if p.err == nil {
		p.err = errcode.Newf(code, format, args...)
	}
	p.rest = ""
}

func (p *parser) unexpected() {
	if p.peek() == 0 {
		p.fail(errcode.SyntaxError, "syntax error at end of jsonpath input")
		return
	}
	p.fail(errcode.SyntaxError, "syntax error at or near \"%s\" of jsonpath input", p.rest[:max(p.wordLength(), 1)])
}

// peek skips blanks and comments, and returns the next byte, or 0 at the end.
func (p *parser) peek() byte {
	for {
		if p.rest = strings.TrimLeft(p.rest, blanks); p.rest == "" {
			return 0
		}
		if !strings.HasPrefix(p.rest, "/*") {
			return p.rest[0]
		}
		var closed bool
		if _, p.rest, closed = strings.Cut(p.rest[2:], "*/"); !closed {
			p.unexpected()
		}
	}
}

func (p *parser) wordLength() int {
	if n := strings.IndexAny(p.rest, special); n >= 0 {
		return n
	}
	return len(p.rest)
}

// accept reads an operator, or a key word in any case, and reports whether it was there.
func (p *parser) accept(token string) bool {
	p.peek()
	n := len(token)
	if len(p.rest) < n || !strings.EqualFold(p.rest[:n], token) || !strings.Contains(special, token[:1]) && p.wordLength() != n {
		return false
	}
	p.rest = p.rest[n:]
	return true
}

func (p *parser) expect(token string) {
	if !p.accept(token) {
		p.unexpected()
	}
}

func (p *parser) count() {
	if p.operations++; p.operations > maxOperations {
		p.fail(errcode.StatementTooComplex, "a jsonpath can have at most %d operations", maxOperations)
	}
}

// is returns e, which must be a condition or must not be one.
func (p *parser) is(condition bool, e *Expr) *Expr {
	if condition != (e.IsCondition() && e.Steps == nil) {
		p.unexpected()
	}
	return e
}

// operator reads an operator with a higher precedence than above. It returns "" if there is none.
func (p *parser) operator(above int) Op {
	switch compares := above < compareLevel; {
	case compares && p.accept("<>"):
		return "!="
	case compares && p.accept("like_regex"):
		return LikeRegex
	case compares && p.accept("starts"):
		p.expect("with")
		return StartsWith
	}
	for _, op := range [...]Op{"||", "&&", "==", "!=", "<=", ">=", "<", ">", "+", "-", "*", "/", "%"} {
		if p.peek() == op[0] && binaryLevels[op] > above && p.accept(string(op)) {
			return op
		}
	}
	return ""
}

func (p *parser) expr(above int) *Expr {
	e := p.operand()
	for op := p.operator(above); op != ""; op = p.operator(above) {
		logical := op == "&&" || op == "||"
		if e = (&Expr{Op: op, L: p.is(logical, e)}); op == LikeRegex {
			p.pattern(e)
			continue
		}
		e.R = p.is(logical, p.expr(binaryLevels[op]))
		if op == StartsWith && e.R.Op != Variable && (e.R.Op != Literal || e.R.Text[0] != '"') {
			p.unexpected()
		}
	}
	return e
}

func (p *parser) pattern(e *Expr) {
	const all = "ismxq"
	if e.Text = p.quoted(); !p.accept("flag") {
		return
	}
	flags := p.quoted()
	if strings.Trim(flags, all) != "" {
		p.fail(errcode.SyntaxError, "unrecognized flag character in LIKE_REGEX predicate: \"%s\"", flags)
	}
	if strings.Contains(flags, "x") && !strings.Contains(flags, "q") {
		p.fail(errcode.FeatureNotSupported, "the flag \"x\" of like_regex is not supported")
	}
	for _, flag := range all {
		if strings.ContainsRune(flags, flag) {
			e.Flags += string(flag)
		}
	}
}

func (p *parser) operand() *Expr {
	p.count()
	switch sign := p.peek(); {
	case p.accept("+"), p.accept("-"):
		x := p.is(false, p.operand())
		if !x.isNumber() || x.Steps != nil {
			return &Expr{Op: Op(sign), L: x}
		}
		if sign == '-' && strings.Trim(x.Text, "0.") != "" {
			x.Text = strings.TrimPrefix("-"+x.Text, "--")
		}
		return x
	case p.accept("!"):
		return &Expr{Op: "!", L: p.is(true, p.operand())}
	case p.accept("exists"):
		return &Expr{Op: Exists, L: p.is(false, p.enclosed())}
	}
	e := p.primary()
	if p.accept("is") {
		p.expect("unknown")
		return &Expr{Op: IsUnknown, L: p.is(true, e)}
	}
	for c := p.peek(); c == '.' || c == '[' || c == '?'; c = p.peek() {
		p.count()
		e.Steps = append(e.Steps, p.step())
	}
	return e
}

func (p *parser) enclosed() *Expr {
	p.expect("(")
	defer p.expect(")")
	return p.expr(0)
}

func isDigit(c byte) bool { return c >= '0' && c <= '9' }

func (p *parser) primary() *Expr {
	switch c := p.peek(); {
	case c == '(':
		return p.enclosed()
	case c == '"':
		return &Expr{Op: Literal, Text: quote(p.quoted())}
	case isDigit(c) || c == '.':
		return &Expr{Op: Literal, Text: p.number()}
	case p.accept("$"):
		if p.wordLength() > 0 || strings.HasPrefix(p.rest, `"`) {
			return &Expr{Op: Variable, Text: p.name()}
		}
		return &Expr{Op: Root}
	case p.accept("@"):
		if p.filters == 0 {
			p.fail(errcode.SyntaxError, "@ is not allowed in root expressions")
		}
		return &Expr{Op: Current}
	case p.accept("last"):
		if p.subscripts == 0 {
			p.fail(errcode.SyntaxError, "LAST is allowed only in array subscripts")
		}
		return &Expr{Op: Last}
	}
	if word := p.rest[:p.wordLength()]; word == "null" || word == "true" || word == "false" {
		p.expect(word)
		return &Expr{Op: Literal, Text: word}
	}
	p.unexpected()
	return &Expr{Op: Root}
}

// maxExponentDigits keeps a short number from becoming a long one.
const maxExponentDigits = 3

func (p *parser) number() string {
	start := p.rest
	one := func(of string) bool {
		found := p.rest != "" && strings.IndexByte(of, p.rest[0]) >= 0
		if found {
			p.rest = p.rest[1:]
		}
		return found
	}
	digits := func() (n int) {
		for one("0123456789") {
			n++
		}
		return n
	}
	if !one("0") {
		digits()
	}
	if one(".") {
		digits()
	}
	if one("eE") {
		if one("+-"); digits() > maxExponentDigits {
			p.fail(errcode.NumericValueOutOfRange, "a number in a jsonpath is out of range")
			return "0"
		}
	}
	d, err := pgnum.Parse([]byte(start[:len(start)-len(p.rest)]))
	if err != nil || p.wordLength() > 0 {
		p.unexpected()
		return "0"
	}
	return d.String()
}

func (p *parser) step() Step {
	switch {
	case p.accept("?"):
		p.filters++
		defer func() { p.filters-- }()
		return Step{Kind: Filter, X: p.is(true, p.enclosed())}
	case p.accept("["):
		defer p.expect("]")
		if p.accept("*") {
			return Step{Kind: AllElements}
		}
		return p.elements()
	}
	switch p.expect("."); {
	case p.accept("**"):
		s := Step{Kind: Descendants, To: LastLevel}
		if p.accept("{") {
			s.From = p.level()
			if s.To = s.From; p.accept("to") {
				s.To = p.level()
			}
			p.expect("}")
		}
		return s
	case p.accept("*"):
		return Step{Kind: AllMembers}
	case isDigit(p.peek()):
		p.unexpected()
	}
	s := Step{Kind: Member, Name: p.name()}
	if name := strings.ToLower(s.Name); slices.Contains(methods, name) && p.accept("(") {
		if s.Kind, s.Name = Method, name; name == "datetime" && p.peek() == '"' {
			s.X = p.primary()
		}
		p.expect(")")
	}
	return s
}

func (p *parser) elements() Step {
	p.subscripts++
	s := Step{Kind: Elements}
	for more := true; more; more = p.accept(",") {
		bounds := [2]*Expr{p.is(false, p.expr(0))}
		if p.accept("to") {
			bounds[1] = p.is(false, p.expr(0))
		}
		s.Subscripts = append(s.Subscripts, bounds)
	}
	p.subscripts--
	return s
}

func (p *parser) level() int {
	if p.accept("last") {
		return LastLevel
	}
	n, err := strconv.ParseUint(p.number(), 10, 31)
	if err != nil {
		p.unexpected()
	}
	return int(n)
}

// name reads a word or a string.
func (p *parser) name() string {
	if p.peek() == '"' || p.wordLength() == 0 {
		return p.quoted()
	}
	return p.textUntil(special)
}

func (p *parser) quoted() string {
	p.expect(`"`)
	defer p.expect(`"`)
	return p.textUntil(`"`)
}

// textUntil reads characters and escapes up to one of some bytes.
func (p *parser) textUntil(ends string) string {
	var b []byte
	for p.rest != "" && strings.IndexByte(ends, p.rest[0]) < 0 {
		c := p.rest[0]
		if p.rest = p.rest[1:]; c == '\\' {
			b = utf8.AppendRune(b, p.escape())
		} else {
			b = append(b, c)
		}
	}
	return string(b)
}

// escape reads what follows a backslash.
func (p *parser) escape() rune {
	c, size := utf8.DecodeRuneInString(p.rest)
	p.rest = p.rest[size:]
	switch i := strings.IndexRune(escapes, c); {
	case size == 0:
		p.unexpected()
	case i >= 0:
		return rune(escaped[i])
	case c == 'v':
		return '\v'
	case c == 'x':
		return p.codePoint(2)
	case c == 'u':
		if c = p.codePoint(4); utf16.IsSurrogate(c) {
			second := rune(0)
			if rest, ok := strings.CutPrefix(p.rest, `\u`); ok {
				p.rest = rest
				second = p.codePoint(4)
			}
			if c = utf16.DecodeRune(c, second); c == utf8.RuneError {
				p.fail(errcode.InvalidTextRepresentation, "invalid input syntax for type jsonpath")
			}
		}
	}
	return c
}

// codePoint reads a number of hexadecimal digits, or any number of them in braces.
func (p *parser) codePoint(digits int) rune {
	text := ""
	if strings.HasPrefix(p.rest, "{") {
		text, p.rest, _ = strings.Cut(p.rest[1:], "}")
	} else if len(p.rest) >= digits {
		text, p.rest = p.rest[:digits], p.rest[digits:]
	}
	n, err := strconv.ParseUint(text, 16, 32)
	if err != nil || n > utf8.MaxRune {
		p.fail(errcode.SyntaxError, "invalid escape sequence in jsonpath input")
	} else if n == 0 {
		p.fail(errcode.UntranslatableCharacter, "unsupported Unicode escape sequence")
	}
	return rune(n)
}
