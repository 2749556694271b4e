// Package jsonpath reads and writes the SQL/JSON path language (PostgreSQL manual, section 9.16.2). Package pgjson evaluates it.
package jsonpath

import (
	"fmt"
	"math"
	"strconv"
	"strings"
)

// Path is a value of the type jsonpath.
type Path struct {
	Strict bool
	Expr   *Expr
}

// Expr is an operation, and the steps that are applied to its result.
type Expr struct {
	Op    Op
	Text  string // the JSON of a Literal, the name of a Variable, the pattern of LikeRegex
	Flags string // of LikeRegex
	L, R  *Expr  // the operands; R is nil if there is only one
	Steps []Step
}

// Op is an operation. Those that have no name here are written as in a path: + - * / % == != < <= > >= && || !.
type Op string

// The operations.
const (
	Literal    Op = "literal"
	Variable   Op = "variable"
	Root       Op = "$"
	Current    Op = "@"
	Last       Op = "last"
	Exists     Op = "exists"
	IsUnknown  Op = "is unknown"
	StartsWith Op = "starts with"
	LikeRegex  Op = "like_regex"
)

// Step is an accessor, a filter or a method.
type Step struct {
	Kind       StepKind
	Name       string     // of a Member or Method
	X          *Expr      // the condition of a Filter, the argument of a Method
	Subscripts [][2]*Expr // of Elements: the first and, unless it is nil, the last
	From, To   int        // the levels of Descendants
}

// StepKind is the kind of a Step.
type StepKind uint8

// The kinds of steps.
const (
	Member      StepKind = iota // .name
	AllMembers                  // .*
	Descendants                 // .**{1 to 2}
	Elements                    // [1, 2 to 3]
	AllElements                 // [*]
	Filter                      // ? (condition)
	Method                      // .name()
)

// LastLevel is the level "last" of Descendants.
const LastLevel = math.MaxInt32

// The precedences of operations.
const (
	orLevel = iota + 1
	andLevel
	compareLevel
	addLevel
	multiplyLevel
	signLevel
	primaryLevel
)

var binaryLevels = map[Op]int{"||": orLevel, "&&": andLevel, "==": compareLevel, "!=": compareLevel, "<": compareLevel, "<=": compareLevel,
	">": compareLevel, ">=": compareLevel, StartsWith: compareLevel, "+": addLevel, "-": addLevel, "*": multiplyLevel, "/": multiplyLevel, "%": multiplyLevel}

func (e *Expr) level() int {
	switch {
	case e.R != nil:
		return binaryLevels[e.Op]
	case e.Op == "+" || e.Op == "-":
		return signLevel
	}
	return primaryLevel
}

// IsCondition reports whether the result of the operation, before the steps, is true, false or unknown.
func (e *Expr) IsCondition() bool {
	return e.level() <= compareLevel || e.Op == "!" || e.Op == Exists || e.Op == IsUnknown || e.Op == LikeRegex
}

// String returns the path as PostgreSQL writes it.
func (p *Path) String() string {
	var w writer
	if p.Strict {
		w.WriteString("strict ")
	}
	w.expr(p.Expr, true)
	return w.String()
}

type writer struct{ strings.Builder }

// expr writes an expression. If enclose is set, an operator is in parentheses.
func (w *writer) expr(e *Expr, enclose bool) {
	enclose = enclose && (e.level() < primaryLevel || e.Op == LikeRegex) || e.Steps != nil && (e.L != nil || e.isNumber())
	if enclose {
		w.WriteByte('(')
	}
	operand := func(x *Expr) { w.expr(x, x.level() <= e.level()) }
	switch {
	case e.Op == Literal:
		w.WriteString(e.Text)
	case e.Op == Variable:
		w.WriteString("$" + quote(e.Text))
	case e.Op == "!":
		w.between("!(", e.L, ")")
	case e.Op == Exists:
		w.between("exists (", e.L, ")")
	case e.Op == IsUnknown:
		w.between("(", e.L, ") is unknown")
	case e.Op == LikeRegex:
		operand(e.L)
		if w.WriteString(" like_regex " + quote(e.Text)); e.Flags != "" {
			w.WriteString(" flag " + quote(e.Flags))
		}
	case e.R != nil:
		operand(e.L)
		w.WriteString(" " + string(e.Op) + " ")
		operand(e.R)
	default:
		if w.WriteString(string(e.Op)); e.L != nil {
			operand(e.L)
		}
	}
	if enclose {
		w.WriteByte(')')
	}
	for i := range e.Steps {
		w.step(&e.Steps[i])
	}
}

func (e *Expr) isNumber() bool { return e.Op == Literal && (e.Text[0] == '-' || isDigit(e.Text[0])) }

func (w *writer) between(before string, e *Expr, after string) {
	if w.WriteString(before); e != nil {
		w.expr(e, false)
	}
	w.WriteString(after)
}

func (w *writer) step(s *Step) {
	switch s.Kind {
	case Member:
		w.WriteString("." + quote(s.Name))
	case AllMembers:
		w.WriteString(".*")
	case AllElements:
		w.WriteString("[*]")
	case Filter:
		w.between("?(", s.X, ")")
	case Method:
		w.between("."+s.Name+"(", s.X, ")")
	case Descendants:
		if w.WriteString(".**"); s.From == s.To {
			w.WriteString("{" + levelText(s.From) + "}")
		} else if s.From != 0 || s.To != LastLevel {
			w.WriteString("{" + levelText(s.From) + " to " + levelText(s.To) + "}")
		}
	case Elements:
		before := "["
		for _, bounds := range s.Subscripts {
			if w.between(before, bounds[0], ""); bounds[1] != nil {
				w.between(" to ", bounds[1], "")
			}
			before = ","
		}
		w.WriteByte(']')
	}
}

func levelText(level int) string {
	if level == LastLevel {
		return "last"
	}
	return strconv.Itoa(level)
}

// The characters that strings have after a backslash, and those that they stand for.
const escapes, escaped = `"\bfnrt`, "\"\\\b\f\n\r\t"

// quote returns a text as a string of a path, which is also one of JSON.
func quote(s string) string {
	b := []byte{'"'}
	for _, c := range []byte(s) {
		switch i := strings.IndexByte(escaped, c); {
		case i >= 0:
			b = append(b, '\\', escapes[i])
		case c < ' ':
			b = fmt.Appendf(b, `\u%04x`, c)
		default:
			b = append(b, c)
		}
	}
	return string(append(b, '"'))
}
