package pgregex

import (
	"github.com/quorate/quorate/internal/errcode"
)

// Regexp is a compiled expression. Several goroutines can use it.
type Regexp struct {
	program  []instruction
	groups   int
	slots    int // two for the match and for each group, and one for each loop
	branches int
	work     int // of compiling

	fold, shortest, references bool
}

type instruction struct {
	kind          kind
	node          *node
	n             int // the slot, or the number of a branch
	first, second int // where a branch or a jump continues; first is also what follows a lookaround
}

// MaxSize bounds the bytes of an expression, and its instructions.
const MaxSize = 64 << 10

// Compile compiles an expression with the flags of PostgreSQL's functions, except g. Its errors are *errcode.Error.
func Compile(pattern, flags string) (*Regexp, error) {
	if len(pattern) > MaxSize {
		return nil, errInvalid(tooComplex)
	}
	p := &parser{rest: pattern}
	for _, c := range flags {
		if !p.option(c) {
			return nil, errcode.Newf(errcode.InvalidParameterValue, `invalid regular expression option: "%c"`, c)
		}
	}
	tree := p.expression()
	if p.err != nil {
		return nil, p.err
	}
	re := &Regexp{groups: len(p.closed), slots: 2*len(p.closed) + 2, fold: p.fold, shortest: tree.prefers == shortest, references: p.references}
	re.compile(tree, false)
	if re.add(accept, nil, 0); re.work > MaxSize {
		return nil, errInvalid(tooComplex)
	}
	return re, nil
}

// Size returns a measure for the time that compiling has taken.
func (re *Regexp) Size() int { return re.work }

func (re *Regexp) add(k kind, x *node, n int) (at int) {
	at = len(re.program)
	if k == branch {
		n = re.branches
		re.branches++
	}
	re.program = append(re.program, instruction{k, x, n, at + 1, at + 1})
	return at
}

// compile appends the instructions for a node. Those of a lookbehind read the text backwards.
func (re *Regexp) compile(x *node, backwards bool) {
	if re.work++; re.work > MaxSize {
		return
	}
	switch x.kind {
	case sequence:
		for i := range x.subs {
			if backwards {
				i = len(x.subs) - 1 - i
			}
			re.compile(x.subs[i], backwards)
		}
	case choice:
		var ends []int
		for _, sub := range x.subs[:len(x.subs)-1] {
			at := re.add(branch, nil, 0)
			re.compile(sub, backwards)
			ends = append(ends, re.add(jump, nil, 0))
			re.program[at].second = len(re.program)
		}
		re.compile(x.subs[len(x.subs)-1], backwards)
		for _, at := range ends {
			re.program[at].first = len(re.program)
		}
	case group:
		re.add(save, nil, 2*x.n)
		re.compile(x.subs[0], backwards)
		re.add(save, nil, 2*x.n+1)
	case lookaround:
		at := re.add(lookaround, x, 0)
		re.compile(x.subs[0], x.behind)
		re.add(accept, nil, 0)
		re.program[at].first = len(re.program)
	case repetition:
		re.repeat(x, backwards)
	default:
		re.add(x.kind, x, 0)
	}
}

func (re *Regexp) repeat(x *node, backwards bool) {
	sub := x.subs[0]
	for range x.min {
		re.compile(sub, backwards)
	}
	var exits []int
	for range x.max - x.min {
		exits = append(exits, re.add(branch, nil, 0))
		re.compile(sub, backwards)
	}
	if x.max < 0 {
		exits = append(exits, re.add(branch, nil, 0))
		if sub.kind == character {
			re.compile(sub, backwards)
		} else { // a turn that reads nothing is the last
			slot := re.slots
			re.slots++
			re.add(save, nil, slot)
			re.compile(sub, backwards)
			re.add(progress, nil, slot)
		}
		back := re.add(jump, nil, 0)
		re.program[back].first = exits[0]
	}
	for _, at := range exits {
		if x.prefers == shortest {
			re.program[at].first = len(re.program)
		} else {
			re.program[at].second = len(re.program)
		}
	}
}
