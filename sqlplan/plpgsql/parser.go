package plpgsql

import (
	"slices"
	"strings"

	"github.com/quorate/quorate/internal/errcode"
)

// Token is a token of SQL. Pos and End are byte offsets in the source.
type Token struct {
	Kind     TokenKind
	Text     string
	Pos, End int
}

// TokenKind is the kind of a Token.
type TokenKind uint8

// The kinds of token.
const (
	End    TokenKind = iota
	Word             // unquoted, in lower case
	Name             // a quoted name, or $n
	String           // Text is its value
	Symbol           // an operator, a punctuation mark or a number
)

// Function is what the parser must know about the function.
type Function struct {
	Name      string
	Variables []string // that exist from the start
	Set       bool     // it returns a set
	// NoValue is set if RETURN takes no value: the function has OUT parameters or no result.
	NoValue bool
	// CheckSQL returns the syntax error of an SQL statement, or nil.
	CheckSQL func(text string) *errcode.Error
}

// parser keeps the first error. After that it sees only the end of the text, so that all loops end.
type parser struct {
	Function
	src     string
	tokens  []Token // those that are left
	last    int     // the end of the token before them
	scopes  []scope
	depth   int
	program Program
	err     *errcode.Error
	// lines is the number of line breaks before the offset counted.
	lines, counted int
}

// scope has the names of a block or a loop.
type scope struct {
	label     string
	loop      bool
	variables map[string]*Declaration
}

// maxDepth limits the nesting of statements.
const maxDepth = 200

// Parse parses the body of a function.
func Parse(src string, tokens []Token, f Function) (*Program, *errcode.Error) {
	p := &parser{Function: f, src: src, tokens: tokens, program: Program{Conflict: "error"}}
	p.push(f.Name, false, f.Variables...)
	for p.accept("#") {
		if p.oneOf("variable_conflict", "print_strict_params") == "variable_conflict" {
			p.program.Conflict = p.oneOf("error", "use_column", "use_variable")
		} else {
			p.oneOf("on", "off")
		}
	}
	p.program.Body = Statement{Line: p.line(), Name: "statement block"}
	p.program.Body.Action = p.block(p.label())
	if p.accept(";"); len(p.tokens) > 0 {
		p.unexpected()
	}
	if p.err != nil {
		return nil, p.err
	}
	program := p.program
	return &program, nil
}

// at returns the token i places ahead.
func (p *parser) at(i int) Token {
	if i < len(p.tokens) {
		return p.tokens[i]
	}
	return Token{Pos: len(p.src), End: len(p.src)}
}

func (p *parser) next() Token {
	t := p.at(0)
	if t.Kind != End {
		p.tokens, p.last = p.tokens[1:], t.End
	}
	return t
}

func (t Token) is(texts ...string) bool {
	return (t.Kind == Word || t.Kind == Symbol) && slices.Contains(texts, t.Text)
}

func (t Token) isName() bool { return t.Kind == Word || t.Kind == Name }

func (p *parser) is(texts ...string) bool { return p.at(0).is(texts...) }

// accept skips the next token if it is one of texts.
func (p *parser) accept(texts ...string) bool {
	found := p.is(texts...)
	if found {
		p.next()
	}
	return found
}

// oneOf reads a token that must be one of texts.
func (p *parser) oneOf(texts ...string) string {
	if !p.is(texts...) {
		p.unexpected()
	}
	return p.next().Text
}

// expect reads all of texts.
func (p *parser) expect(texts ...string) {
	for _, text := range texts {
		p.oneOf(text)
	}
}

func (p *parser) name() string {
	if !p.at(0).isName() {
		p.unexpected()
	}
	return p.next().Text
}

// list reads one or more items with a separator between them.
func list[T any](p *parser, separator string, read func() T) []T {
	items := []T{read()}
	for p.accept(separator) {
		items = append(items, read())
	}
	return items
}

// line returns the line of the next token.
func (p *parser) line() int {
	pos := p.at(0).Pos
	p.lines, p.counted = p.lines+strings.Count(p.src[p.counted:pos], "\n"), pos
	return p.lines + 1
}

func (p *parser) fail(code errcode.Code, format string, args ...any) *errcode.Error {
	err := errcode.Newf(code, format, args...)
	if p.err == nil {
		p.err = err.InContext(`compilation of PL/pgSQL function "%s" near line %d`, p.Name, p.line())
		err, p.tokens = p.err, nil
	}
	return err
}

func (p *parser) unexpected() {
	if t := p.at(0); t.Kind != End {
		p.fail(errcode.SyntaxError, `syntax error at or near "%.40s"`, p.src[t.Pos:t.End])
	}
	p.fail(errcode.SyntaxError, "syntax error at end of input")
}

// span returns the number of tokens before a semicolon, or before one of stops outside of parentheses and CASE.
func (p *parser) span(stops ...string) int {
	depth := 0
	for i, t := range p.tokens {
		switch {
		case t.Kind == Word && i > 0 && p.tokens[i-1].is(".", "as"): // any word is a name there
		case t.is(";"), depth <= 0 && t.is(stops...):
			return i
		case t.is("(", "[", "case"):
			depth++
		case t.is(")", "]", "end"):
			depth--
		}
	}
	return len(p.tokens)
}

// text reads the tokens that span counts, and returns their source.
func (p *parser) text(stops ...string) string {
	n := p.span(stops...)
	if n == 0 {
		p.unexpected()
		return ""
	}
	from := p.at(0).Pos
	p.last, p.tokens = p.tokens[n-1].End, p.tokens[n:]
	return p.src[from:p.last]
}

func (p *parser) expression(stops ...string) string {
	text := p.text(stops...)
	p.checked("SELECT " + text)
	return text
}

// checked returns an SQL statement after it has checked its syntax.
func (p *parser) checked(text string) string {
	if p.err == nil {
		if err := p.CheckSQL(text); err != nil {
			p.fail(err.Code, "%s", err.Message)
		}
	}
	return text
}

func (p *parser) push(label string, loop bool, names ...string) {
	s := scope{label, loop, make(map[string]*Declaration)}
	for _, name := range names {
		s.variables[name] = &Declaration{Name: name}
	}
	p.scopes = append(p.scopes, s)
}

func (p *parser) pop() { p.scopes = p.scopes[:len(p.scopes)-1] }

// find returns the variable with which a dotted name begins, or nil, and the rest of the name.
func (p *parser) find(names ...string) (d *Declaration, fields []string) {
	for _, s := range slices.Backward(p.scopes) {
		if len(names) > 1 && s.label == names[0] && s.variables[names[1]] != nil {
			return s.variables[names[1]], names[2:]
		}
		if d := s.variables[names[0]]; d != nil {
			return d, names[1:]
		}
	}
	return nil, nil
}

// target reads the name of what gets a value.
func (p *parser) target() Target {
	t := Target{Names: list(p, ".", p.name)}
	p.checkTarget(t)
	return t
}

func (p *parser) checkTarget(t Target) {
	switch d, fields := p.find(t.Names...); {
	case d == nil:
		p.fail(errcode.SyntaxError, `"%s" is not a known variable`, strings.Join(t.Names, "."))
	case d.Constant:
		p.fail(errcode.ErrorInAssignment, `variable "%s" is declared CONSTANT`, d.Name)
	case d.Name == "new" && len(fields) > 0:
		p.program.NewFields = append(p.program.NewFields, fields[0])
	case d.Name == "new" || d.Name == "old":
		p.program.AnyField = true
	}
}
