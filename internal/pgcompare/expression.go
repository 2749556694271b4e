package pgcompare

import (
	"slices"
	"strings"
)

// expression is an SQL expression as a tree: its text is parts[0], the first argument, parts[1] and so on.
type expression struct {
	oid   uint32
	parts []string
	args  []*expression
}

func leaf(oid uint32, text string) *expression { return &expression{oid: oid, parts: []string{text}} }

func (e *expression) String() string {
	var b strings.Builder
	e.write(&b)
	return b.String()
}

func (e *expression) write(b *strings.Builder) {
	for i, part := range e.parts {
		b.WriteString(part)
		if i < len(e.args) {
			e.args[i].write(b)
		}
	}
}

// operands returns all parts of the expression that are expressions themselves.
func (e *expression) operands() []*expression {
	all := append([]*expression(nil), e.args...)
	for _, a := range e.args {
		all = append(all, a.operands()...)
	}
	return all
}

// shrink returns a smaller expression for which fails still returns true.
func (e *expression) shrink(fails func(*expression) bool) *expression {
	for {
		smaller := e.smaller(fails)
		if smaller == nil {
			return e
		}
		e = smaller
	}
}

// smaller returns an expression with one change that makes it smaller and still fails, or nil.
func (e *expression) smaller(fails func(*expression) bool) *expression {
	var try func(e *expression, in func(*expression) *expression) *expression
	try = func(e *expression, in func(*expression) *expression) *expression {
		if len(e.args) == 0 {
			return nil
		}
		changes := e.args
		if k := kindOf(e.oid); k != nil {
			changes = append(slices.Clip(changes), k.ordinary())
		}
		for _, c := range changes {
			if whole := in(c); c.oid == e.oid && fails(whole) {
				return whole
			}
		}
		for i, arg := range e.args {
			inside := func(c *expression) *expression {
				changed := *e
				changed.args = append([]*expression(nil), e.args...)
				changed.args[i] = c
				return in(&changed)
			}
			if whole := try(arg, inside); whole != nil {
				return whole
			}
		}
		return nil
	}
	return try(e, func(c *expression) *expression { return c })
}
