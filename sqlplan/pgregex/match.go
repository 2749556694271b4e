package pgregex

import (
	"bytes"
	"slices"
	"unicode/utf8"

	"github.com/quorate/quorate/internal/errcode"
)

// Search finds matches in a text.
type Search struct {
	re    *Regexp
	text  []byte
	spend func(steps int) error
	work  int // not yet spent
	err   error
	slots []int
	stack []retry
	held  int // words in the tried of all runs
}

// retry is where the machine continues after a failure. With a negative pc it restores the slot ^pc instead.
type retry struct{ pc, at int32 }

const (
	workPerStep  = 3
	workPerSpend = 1 << 16
	// maxWords bounds the memory of a search, in words of eight bytes.
	maxWords = 24 << 20
)

// In prepares to search a text. spend is told the work in steps of about 25 ns, and its error ends the search.
func (re *Regexp) In(text []byte, spend func(steps int) error) *Search {
	return &Search{re: re, text: text, spend: spend, slots: slices.Repeat([]int{-1}, re.slots), work: re.slots}
}

// Find returns the offsets of the first match that begins at from or later, and those of its groups, or nil. Those of a group that
// took no part are -1. With anyLength the match need not be the longest or the shortest.
func (s *Search) Find(from int, anyLength bool) ([]int, error) {
	r := run{Search: s, origin: from, anyLength: anyLength}
	s.held = 0
	first := s.re.program[0]
	for at := from; at <= len(s.text) && s.working(1); at++ {
		if at < len(s.text) && (!utf8.RuneStart(s.text[at]) || first.kind == character && s.text[at] < utf8.RuneSelf && !first.node.set.ascii[s.text[at]]) {
			continue
		}
		s.slots[0] = at
		if r.try(0, at); r.best != nil || first.kind == constraint && first.node.n == 'A' {
			break
		}
	}
	s.account()
	return r.best, s.err
}

// working counts work, and reports whether the search can continue.
func (s *Search) working(n int) bool {
	if s.work += n; s.work >= workPerSpend {
		s.account()
	}
	return s.err == nil
}

func (s *Search) account() {
	if s.err == nil {
		s.err = s.spend(4 + s.work/workPerStep)
	}
	if s.work = 0; s.err == nil && len(s.stack)+s.held > maxWords {
		s.err = errcode.Newf(errcode.ProgramLimitExceeded, "the text is too long for this regular expression")
	}
}

// run is the search for one match, or the test of a lookaround.
type run struct {
	*Search
	origin               int
	anyLength, backwards bool
	tried                []uint64 // a bit for each branch at each distance from origin
	best                 []int
}

// try follows all paths from an instruction and a position that can give a better match.
func (r *run) try(pc, at int) {
	bottom := len(r.stack)
	r.follow(pc, at)
	for len(r.stack) > bottom {
		next := r.stack[len(r.stack)-1]
		r.stack = r.stack[:len(r.stack)-1]
		if next.pc < 0 {
			r.slots[^next.pc] = int(next.at)
		} else if r.best == nil || !r.anyLength && (r.re.shortest || r.best[1] < len(r.text)) {
			r.follow(int(next.pc), int(next.at))
		}
	}
}

// follow runs instructions until one fails.
func (r *run) follow(pc, at int) {
	for ok := true; ok && r.working(1); {
		in := &r.re.program[pc]
		pc = in.first
		switch in.kind {
		case character:
			at, ok = r.read(in.node.set, at)
		case constraint:
			ok = r.holds(in.node.n, at)
		case reference:
			at, ok = r.readGroup(in.node.n, at)
		case lookaround:
			inner := run{Search: r.Search, origin: at, anyLength: true, backwards: in.node.behind}
			inner.try(in.second, at)
			r.held -= len(inner.tried)
			ok = (inner.best == nil) == in.node.negated
		case branch:
			if ok = r.isNew(in.n, at); ok {
				r.stack = append(r.stack, retry{int32(in.second), int32(at)})
			}
		case save:
			r.stack = append(r.stack, retry{^int32(in.n), int32(r.slots[in.n])})
			r.slots[in.n] = at
		case progress:
			if r.slots[in.n] == at {
				pc, ok = pc+1, r.re.references || at == r.slots[0]
			}
		case accept:
			if r.best == nil || at != r.best[1] && at < r.best[1] == r.re.shortest {
				r.slots[1] = at
				r.best = append(r.best[:0], r.slots[:2*r.re.groups+2]...)
				r.work += r.re.groups
			}
			return
		}
	}
}

// isNew reports whether a branch at a position can lead to a better match than the paths so far.
func (r *run) isNew(branch, at int) bool {
	if r.best != nil && r.re.shortest && at >= r.best[1] {
		return false
	}
	if r.re.references { // what follows depends on the path
		return true
	}
	bit := max(at-r.origin, r.origin-at)*r.re.branches + branch
	if more := bit/64 + 1 - len(r.tried); more > 0 {
		if r.held += more; !r.working(more) {
			return false
		}
		r.tried = append(r.tried, make([]uint64, more)...)
	}
	before := r.tried[bit/64]
	r.tried[bit/64] |= 1 << (bit % 64)
	return r.tried[bit/64] != before
}

func (r *run) read(set *charSet, at int) (next int, ok bool) {
	c, n := utf8.DecodeRune(r.text[at:])
	if r.backwards {
		c, n = utf8.DecodeLastRune(r.text[:at])
		n = -n
	}
	if c >= utf8.RuneSelf {
		r.work += len(set.ranges) / 4
	}
	return at + n, n != 0 && set.has(c)
}

func (s *Search) readGroup(n, at int) (next int, ok bool) {
	from, to := s.slots[2*n], s.slots[2*n+1]
	if next = at + to - from; from < 0 || to < from || next > len(s.text) {
		return at, false
	}
	s.work += (to - from) / 4
	return next, bytes.Equal(s.text[from:to], s.text[at:next]) || s.re.fold && bytes.EqualFold(s.text[from:to], s.text[at:next])
}

// holds reports whether a constraint holds at a position.
func (s *Search) holds(letter, at int) bool {
	before, after := byte('\n'), byte('\n')
	if at > 0 {
		before = s.text[at-1]
	}
	if at < len(s.text) {
		after = s.text[at]
	}
	switch letter {
	case 'A':
		return at == 0
	case 'Z':
		return at == len(s.text)
	case '^':
		return before == '\n'
	case '$':
		return after == '\n'
	case 'm':
		return !isWord(before) && isWord(after)
	case 'M':
		return isWord(before) && !isWord(after)
	}
	return (isWord(before) != isWord(after)) == (letter == 'y')
}
