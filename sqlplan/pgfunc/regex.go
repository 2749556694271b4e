package pgfunc

import (
	"bytes"
	"cmp"
	"fmt"
	"slices"
	"strings"
	"unicode/utf8"

	"github.com/quorate/quorate/internal/errcode"
	"github.com/quorate/quorate/internal/value"
	"github.com/quorate/quorate/sqlplan/pgregex"
	"github.com/quorate/quorate/sqlplan/pgtype"
)

// regexFunctions use the regular expressions of package pgregex. From feature level 1 on they replace those in pattern.go.
var regexFunctions = slices.Concat(
	regexFunction("regexp_like", "bool", "flags", (*regexCall).like),
	regexFunction("regexp_count", "int4", "start flags", (*regexCall).count),
	regexFunction("regexp_instr", "int4", "start n endoption flags subexpr", (*regexCall).instr),
	regexFunction("regexp_substr", "text", "start n flags subexpr", (*regexCall).substr),
	regexFunction("regexp_match", "_text", "flags", (*regexCall).match),
	regexFunction("quorate_matches", "_text", "flags", (*regexCall).matches),
	regexFunction("regexp_split_to_array", "_text", "flags", (*regexCall).split),
	regexFunction("regexp_replace", "text", "replacement flags", (*regexCall).replace)[1:],
	regexFunction("regexp_replace", "text", "replacement start n flags", (*regexCall).replace)[2:],
	[]entry{
		{"quorate_regex(text, text) bool = regexp_1; level1", swapped(callRegex(regexCall{}, nil, (*regexCall).like))},
		{"quorate_iregex(text, text) bool = q_iregexp_1; level1", swapped(callRegex(regexCall{flags: "i"}, nil, (*regexCall).like))},
		{"substring(text, text) text = q_regexp_substring_1; level1", regexSubstring},
		{"substring(text, text, text) text = q_similar_substring; level1", similarSubstring},
		{"similar_to_escape(text) text = q_similar; level1", similarPattern},
		{"similar_to_escape(text, text) text = q_similar; level1", similarPattern},
	},
)

// regexFunction returns the signatures of a function of a text and a pattern, with more and more of its optional parameters.
func regexFunction(name, result, optional string, f func(*regexCall) value.Value) (entries []entry) {
	parameters, types := strings.Fields(optional), "text, text"
	emitted := "q_regex" + name[strings.Index(name, "_"):]
	if slices.Contains(parameters, "n") {
		emitted += "_nth"
	}
	code := callRegex(regexCall{name: name, repeats: name == "regexp_replace" || name == "quorate_matches"}, parameters, f)
	for _, next := range append(slices.Clone(parameters), "") {
		entries = append(entries, entry{fmt.Sprintf("%s(%s) %s = %s; level1", name, types, result, emitted), code})
		if next == "flags" || next == "replacement" {
			types += ", text"
		} else {
			types += ", int4"
		}
	}
	return entries
}

// regexCall has the arguments of a call, and its first error.
type regexCall struct {
	name    string
	repeats bool // the function takes the flag g

	ctx                        Context
	text, pattern, replacement []byte
	flags                      string
	start, n, end, group       int // n is 0 for all matches
	anyLength                  bool
	err                        error
}

func callRegex(defaults regexCall, parameters []string, f func(*regexCall) value.Value) impl {
	return func(ctx Context, args []value.Value) (value.Value, error) {
		c := defaults
		c.ctx, c.text, c.pattern, c.start, c.n = ctx, textOf(args[0]), textOf(args[1]), 1, -1
		for i, v := range args[2:] {
			if !c.set(parameters[i], v) {
				return fail(errcode.InvalidParameterValue, "invalid value for parameter %q: %d", parameters[i], intOf(v))
			}
		}
		global := strings.Contains(c.flags, "g")
		if c.n < 0 {
			c.n = bool2int(!global)
		}
		c.flags = strings.ReplaceAll(c.flags, "g", "")
		if global && !c.repeats {
			return fail(errcode.InvalidParameterValue, `%s() does not support the "global" option`, c.name)
		}
		v := f(&c)
		return v, c.err
	}
}

// set sets a parameter, and reports whether the value is valid.
func (c *regexCall) set(parameter string, v value.Value) bool {
	switch parameter {
	case "flags":
		c.flags += v.Text()
	case "replacement":
		c.replacement = textOf(v)
	case "start":
		c.start = intOf(v)
	case "endoption":
		c.end = intOf(v)
	case "subexpr":
		c.group = intOf(v)
	case "n":
		c.n = intOf(v)
		return c.n > 0 || c.n == 0 && c.repeats
	}
	return c.start > 0 && c.group >= 0 && uint(c.end) <= 1
}

// maxRegexes is the number of expressions that a statement keeps compiled.
const maxRegexes = 16

type compiledRegex struct {
	pattern, flags string
	re             *pgregex.Regexp
	err            error
}

func (c *regexCall) compile() (*pgregex.Regexp, error) {
	x := c.ctx.Expressions()
	for _, r := range x.regexes {
		if r.flags == c.flags && r.pattern == string(c.pattern) {
			return r.re, r.err
		}
	}
	r := compiledRegex{pattern: string(c.pattern), flags: c.flags}
	r.re, r.err = pgregex.Compile(r.pattern, r.flags)
	x.regexes = append(x.regexes[:min(len(x.regexes), maxRegexes-1)], r)
	size := len(r.pattern)
	if r.err == nil {
		size += r.re.Size()
	}
	return r.re, cmp.Or(c.ctx.Spend(size*compileSteps), r.err)
}

// onlyRE2 is syntax that version 0.1.0 accepts and PostgreSQL does not.
var onlyRE2 = []string{`\p`, `\P`, `\z`, `\Q`, `\x{`, "(?P<", "(?<", "(?i", "(?s", "(?m", "(?U", "(?-", "[:^", `\w-`, `\d-`, `\s-`}

// all yields the offsets of all matches and their groups.
func (c *regexCall) all(yield func([]int) bool) {
	var re *pgregex.Regexp
	if re, c.err = c.compile(); c.err != nil {
		c.allOfRE2(yield)
		return
	}
	skipped, _ := head(c.text, c.start-1)
	if utf8.RuneCount(skipped) < c.start-1 {
		return
	}
	search := re.In(c.text, c.ctx.Spend)
	for from := len(skipped); c.err == nil; {
		var at []int
		if at, c.err = search.Find(from, c.anyLength); at == nil || c.err != nil || !yield(at) {
			return
		}
		from = max(at[1], at[0]+1)
	}
}

// allOfRE2 is all for an expression that package pgregex has refused.
func (c *regexCall) allOfRE2(yield func([]int) bool) {
	if c.start > 1 || !slices.ContainsFunc(onlyRE2, func(s string) bool { return bytes.Contains(c.pattern, []byte(s)) }) {
		return
	}
	e, err := compile(c.ctx, c.pattern, c.flags)
	if err != nil {
		return
	}
	m := e.matches(c.ctx, c.text, false)
	for c.err = nil; c.err == nil && m.next(); {
		if !yield(m.at) {
			return
		}
	}
	c.err = cmp.Or(c.err, m.err)
}

// chosen yields the match with the number n, or all.
func (c *regexCall) chosen(yield func([]int) bool) {
	i := 0
	for at := range c.all {
		if i++; i >= c.n && (!yield(at) || c.n > 0) {
			return
		}
	}
}

// bounds returns the offsets of the chosen group of the chosen match, -1 if there is none.
func (c *regexCall) bounds() []int {
	for at := range c.chosen {
		if len(at) == 2 && c.group == 1 {
			return at
		}
		if 2*c.group < len(at) {
			return at[2*c.group:]
		}
	}
	return []int{-1, -1}
}

func (c *regexCall) part(at []int) value.Value {
	if at[0] < 0 {
		return value.Value{}
	}
	return value.TextBytes(c.text[at[0]:at[1]])
}

func (c *regexCall) like() value.Value {
	c.anyLength = true
	return value.Bool(c.bounds()[0] >= 0)
}

func (c *regexCall) count() value.Value {
	n := int64(0)
	for range c.all {
		n++
	}
	return value.Int(n)
}

func (c *regexCall) instr() value.Value {
	if at := c.bounds()[c.end]; at >= 0 {
		return value.Int(int64(utf8.RuneCount(c.text[:at]) + 1))
	}
	return value.Int(0)
}

func (c *regexCall) substr() value.Value { return c.part(c.bounds()) }

// groups returns an array of the groups for each chosen match.
func (c *regexCall) groups() (arrays []value.Value) {
	size := 0
	for at := range c.chosen {
		var parts []value.Value
		for pair := range slices.Chunk(at[min(2, len(at)-2):], 2) {
			parts, size = append(parts, c.part(pair)), size+pair[1]-pair[0]+16
		}
		if c.err = checkSize(size); c.err == nil {
			arrays = append(arrays, pgtype.StoredArray(parts))
		}
	}
	return arrays
}

func (c *regexCall) match() value.Value { return append(c.groups(), value.Value{})[0] }

func (c *regexCall) matches() value.Value { return pgtype.StoredArray(c.groups()) }

// split ignores empty matches at the ends of the text and directly after another match.
func (c *regexCall) split() value.Value {
	var parts []value.Value
	done := 0
	for at := range c.all {
		if at[0] < len(c.text) && at[1] > done {
			parts, done = append(parts, value.TextBytes(c.text[done:at[0]])), at[1]
		}
		c.err = checkSize(16 * len(parts))
	}
	return pgtype.StoredArray(append(parts, value.TextBytes(c.text[done:])))
}

func (c *regexCall) replace() value.Value {
	out, done, references := []byte{}, 0, bytes.Count(c.replacement, []byte(`\`))
	for at := range c.chosen {
		if c.err = cmp.Or(checkSize(len(out)+references*(at[1]-at[0])), c.ctx.Spend(references+len(c.replacement)/searchStepBytes)); c.err == nil {
			out, done = appendReplacement(append(out, c.text[done:at[0]]...), c.replacement, c.text, at), at[1]
		}
	}
	return value.TextBytes(append(out, c.text[done:]...))
}

var regexSubstring = callRegex(regexCall{group: 1}, nil, (*regexCall).substr)

func similarPattern(ctx Context, args []value.Value) (value.Value, error) {
	pattern, escape := args[0].Text(), `\`
	if len(args) > 1 {
		escape = args[1].Text()
	}
	if err := ctx.Spend(len(pattern)); err != nil {
		return value.Value{}, err
	}
	pattern, err := pgregex.FromSimilar(pattern, escape)
	return value.String(pattern), err
}

func similarSubstring(ctx Context, args []value.Value) (value.Value, error) {
	pattern, err := similarPattern(ctx, args[1:])
	if err != nil {
		return pattern, err
	}
	return regexSubstring(ctx, []value.Value{args[0], pattern})
}
