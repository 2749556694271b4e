package pgfunc

import (
	"io"
	"regexp"
	"regexp/syntax"
	"strings"
	"sync"
	"unicode/utf8"

	"github.com/quorate/quorate/internal/errcode"
)

// The time of a search is proportional to the length of the text times the size of the compiled program. To find all
// matches, each may need a search through the rest of the text ("a*b|a" in "aaa…"). Go cannot interrupt a search. So in
// limited statements, a short search spends its steps in advance, and a long one reads through a reader that spends
// steps, and ends the text at the limit.

const (
	// maxExpressionBytes and maxProgramSize bound expressions; a{1000} has a program of 1000 instructions.
	maxExpressionBytes = 32 << 10
	maxProgramSize     = 10_000
	// compileSteps is the cost of compiling an instruction.
	compileSteps = 40
	// prepaidSteps is the largest cost that a search spends in advance.
	prepaidSteps = 2000
	// searchSteps is the cost of a search that reads nothing.
	searchSteps = 20
)

type expression struct {
	*regexp.Regexp
	program int // the approximate number of instructions
	// resume returns the expression for a search that does not begin at the start of the text. It also reads the
	// character before, on which ^ and \b depend. Its first group is the match.
	resume func() *regexp.Regexp
}

// Expressions has the last regular expression that a statement has used.
type Expressions struct {
	flags, pattern string
	last           *expression
	regexes        []compiledRegex
}

// Reset must be called at the start of a statement.
func (x *Expressions) Reset() { *x = Expressions{} }

// compiled caches regular expressions. When it is full, it is emptied. What a call spends does not depend on it.
var compiled struct {
	mu          sync.Mutex // guards expressions
	expressions map[string]*expression
}

const maxCompiled = 200

// compile returns a regular expression. flags are those of PostgreSQL's regexp functions that Go supports.
func compile(ctx Context, pattern []byte, flags string) (*expression, error) {
	x := ctx.Expressions()
	if x.last != nil && x.flags == flags && x.pattern == string(pattern) {
		return x.last, nil
	}
	if len(pattern) > maxExpressionBytes {
		return nil, errTooComplex()
	}
	e, err := cached(string(pattern), flags)
	if err != nil {
		return nil, err
	}
	x.flags, x.pattern, x.last = flags, string(pattern), e
	return e, ctx.Spend((len(pattern) + 2*e.program) * compileSteps)
}

func cached(pattern, flags string) (*expression, error) {
	key := flags + "/" + pattern
	compiled.mu.Lock()
	e := compiled.expressions[key]
	compiled.mu.Unlock()
	if e != nil {
		return e, nil
	}
	e, err := newExpression(pattern, flags)
	if err != nil {
		return nil, err
	}
	compiled.mu.Lock()
	defer compiled.mu.Unlock()
	if compiled.expressions == nil || len(compiled.expressions) >= maxCompiled {
		compiled.expressions = map[string]*expression{}
	}
	compiled.expressions[key] = e
	return e, nil
}

func newExpression(pattern, flags string) (*expression, error) {
	prefix := "s" // in PostgreSQL a dot matches a newline
	for _, flag := range flags {
		switch flag {
		case 'i':
			prefix += "i"
		case 'n', 'm':
			prefix = strings.ReplaceAll(prefix, "s", "m")
		case 'c', 'g', 's':
		default:
			return nil, errcode.Newf(errcode.InvalidParameterValue, "invalid regular expression option: %q", flag)
		}
	}
	pattern = "(?" + prefix + ")" + pattern
	tree, err := syntax.Parse(pattern, syntax.Perl)
	if err != nil {
		reason := err.Error()
		if e, ok := err.(*syntax.Error); ok {
			reason = string(e.Code)
		}
		return nil, errcode.Newf(errcode.InvalidRegularExpression, "invalid regular expression: %s", reason).
			WithHint("The syntax is RE2's: back references and lookaround are not supported.")
	}
	program := programSize(tree)
	if program > maxProgramSize {
		return nil, errTooComplex()
	}
	return &expression{
		Regexp:  regexp.MustCompile(pattern), // cannot fail, because syntax.Parse did not
		program: program,
		// tree.String() closes a \Q, which pattern need not do.
		resume: sync.OnceValue(func() *regexp.Regexp { return regexp.MustCompile(`(?s:\A.(?:.*?))(` + tree.String() + `)`) }),
	}, nil
}

func errTooComplex() error {
	return errcode.Newf(errcode.InvalidRegularExpression, "invalid regular expression: it is too complex").
		WithHint("An expression can have up to %d bytes, and %d instructions after compilation: x{1000} counts a thousand times.", maxExpressionBytes, maxProgramSize)
}

// programSize estimates the number of instructions of an expression. Above maxProgramSize the result is inexact.
func programSize(re *syntax.Regexp) (n int) {
	for _, sub := range re.Sub {
		n = min(n+programSize(sub), 2*maxProgramSize)
	}
	switch re.Op {
	case syntax.OpLiteral:
		n += len(re.Rune)
	case syntax.OpRepeat:
		n *= max(re.Min+1, re.Max)
	case syntax.OpAlternate:
		n += len(re.Sub)
	case syntax.OpCapture:
		n += 2
	case syntax.OpConcat:
	default:
		n++
	}
	return min(n, 2*maxProgramSize)
}

// steps returns the cost of reading n characters. At worst each character takes a step for every instruction; typically
// it takes a few.
func (e *expression) steps(n int) int { return n * (4 + e.program) / 4 }

// matches iterates over the matches of an expression in a text.
type matches struct {
	ctx Context
	e   *expression
	s   []byte
	at  []int // the last match: start and end of the whole and of each group
	err error
	// The start of the next search, and the end of the last match.
	from, end int
	prepaid   int     // largest cost of a first search that is spent in advance
	found     [][]int // the next matches, if the statement has no limit
}

// matches returns an iterator over all matches in s, or over the first one.
func (e *expression) matches(ctx Context, s []byte, all bool) *matches {
	m := &matches{ctx: ctx, e: e, s: s, end: -1, prepaid: prepaidSteps}
	if all && !ctx.Limited() {
		m.found = e.FindAllSubmatchIndex(s, -1)
		m.from = len(s) + 1
	}
	return m
}

// next advances to the next match. Like Regexp.FindAll, it skips an empty match directly after another match.
func (m *matches) next() bool {
	if len(m.found) > 0 {
		m.at, m.found = m.found[0], m.found[1:]
		return true
	}
	for m.err == nil && m.from <= len(m.s) {
		m.at = m.search()
		if m.at == nil || m.err != nil {
			break
		}
		accept := true
		if m.at[1] == m.from {
			accept = m.at[0] != m.end
			_, width := utf8.DecodeRune(m.s[m.from:])
			m.from += max(width, 1)
		} else {
			m.from = m.at[1]
		}
		m.end = m.at[1]
		if accept {
			return true
		}
	}
	m.from = len(m.s) + 1
	return false
}

// search finds the first match that starts at m.from or later.
func (m *matches) search() []int {
	if m.from == 0 {
		cost := searchSteps + m.e.steps(len(m.s))
		if cost <= m.prepaid || !m.ctx.Limited() {
			if m.err = m.ctx.Spend(cost); m.err != nil {
				return nil
			}
			return m.e.FindSubmatchIndex(m.s)
		}
		return m.read(m.e.Regexp, 0)
	}
	_, width := utf8.DecodeLastRune(m.s[:m.from])
	at := m.read(m.e.resume(), m.from-width)
	if at == nil {
		return nil
	}
	for i := range at {
		if at[i] >= 0 {
			at[i] += m.from - width
		}
	}
	return at[2:]
}

// read searches the text after a position, and spends the steps.
func (m *matches) read(re *regexp.Regexp, from int) []int {
	r := &countedReader{m: m, rest: m.s[from:]}
	at := re.FindReaderSubmatchIndex(r)
	if m.err == nil {
		m.err = m.ctx.Spend(searchSteps + m.e.steps(r.read))
	}
	return at
}

// countedReader reads text and spends steps. At the limit it returns io.EOF.
type countedReader struct {
	m    *matches
	rest []byte
	read int // characters for which no steps were spent yet
}

func (r *countedReader) ReadRune() (rune, int, error) {
	if len(r.rest) == 0 || r.m.err != nil {
		return 0, 0, io.EOF
	}
	if r.read++; r.read == 256 {
		r.m.err = r.m.ctx.Spend(r.m.e.steps(r.read))
		r.read = 0
	}
	c, size := utf8.DecodeRune(r.rest)
	r.rest = r.rest[size:]
	return c, size, nil
}
