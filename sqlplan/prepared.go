package sqlplan

import (
	"slices"
	"strconv"
	"strings"

	"github.com/quorate/quorate/internal/errcode"
)

// Prepared is the operand of PREPARE and EXECUTE.
type Prepared struct {
	Name string

	// Text is the statement in a PREPARE, and Offset its position, in bytes. Types are those of the first parameters.
	Text   string
	Offset int
	Types  []uint32

	// Args are the expressions in an EXECUTE.
	Args []string
	// Before and After are the text around an EXECUTE in EXPLAIN or CREATE TABLE AS.
	Before, After string
}

// prepare reads PREPARE name (types) AS statement.
func (p *parser) prepare() statement {
	pos := p.tok.pos
	p.expect("prepare")
	if p.is("transaction") && p.peek().kind == tokString {
		p.unsupported(pos, "PREPARE TRANSACTION")
		return nil
	}
	x := &Prepared{Name: p.name()}
	if p.acceptOp("(") {
		for _, t := range commaList(p, p.castType) {
			x.Types = append(x.Types, t.OID)
		}
		p.expectOp(")")
	}
	p.expect("as")
	if !p.startsPreparable() {
		p.unexpected()
	}
	x.Text, x.Offset = p.rest()
	return &sessionStatement{kind: Prepare, tag: "PREPARE", prepared: x}
}

// startsPreparable reports whether a query or a statement that changes rows begins here.
func (p *parser) startsPreparable() bool {
	return p.isOp("(") || slices.ContainsFunc([]string{"select", "values", "table", "with", "insert", "update", "delete", "merge"}, p.is)
}

// execute reads EXECUTE name (arguments).
func (p *parser) execute() *sessionStatement {
	x := &Prepared{Before: p.src[:p.tok.pos]}
	p.expect("execute")
	x.Name = p.name()
	if p.acceptOp("(") {
		x.Args = commaList(p, func() string {
			start := p.tok.pos
			p.expr()
			return p.text(start)
		})
		p.expectOp(")")
	}
	return &sessionStatement{kind: Execute, tag: "EXECUTE", prepared: x}
}

// WithArguments returns the text of a prepared statement with expressions in place of its parameters. It can have up to
// maxBytes.
func (s *Schema) WithArguments(path SearchPath, text string, types []uint32, args []string, maxBytes int) (string, error) {
	var b strings.Builder
	l := lexer{src: text}
	for copied := 0; ; {
		t, err := l.next()
		if err != nil {
			return "", err
		}
		if t.kind != tokParam && t.kind != tokEnd {
			continue
		}
		b.WriteString(text[copied:t.pos])
		copied = t.end
		if t.kind == tokEnd {
			return b.String(), nil
		}
		n, convErr := strconv.Atoi(t.text)
		if convErr != nil || n < 1 || n > len(args) {
			return "", errcode.Newf(errcode.UndefinedParameter, "there is no parameter $%s", t.text)
		}
		arg := "(" + args[n-1] + ")"
		if oid := types[n-1]; oid != 0 {
			arg = "CAST(" + arg + " AS " + s.TypeSQL(path, oid) + ")"
		}
		if l.byteAt(t.end) == '.' { // a field is selected
			arg = "(" + arg + ")"
		}
		if b.Len()+len(arg) > maxBytes {
			return "", errcode.Newf(errcode.ProgramLimitExceeded, "the statement with its arguments takes more than %d bytes", maxBytes)
		}
		b.WriteString(arg)
	}
}
