package pgfunc

import (
	"bytes"
	"strings"

	"github.com/quorate/quorate/internal/value"
)

// Pattern matching (manual, section 9.7).
//
// LIKE replaces SQLite's like() and so its operator LIKE: case matters, and a backslash escapes unless ESCAPE says
// otherwise.
//
// The regular expressions here, those of version 0.1.0, are Go's (RE2). They differ from PostgreSQL's: there are no back references, no lookaround
// (2201B), and no \m, \M and \y; \b is a word boundary. Of the leftmost matches they return the first in the order of
// alternatives, as Perl does, not the longest.
var patternFunctions = []entry{
	{"like(text, text) bool = q_like", likeFunction(false)}, // like(string, pattern), as in PostgreSQL
	{"notlike(text, text) bool = q_notlike", likeFunction(true)},
	{"regexp_replace(text, text, text) text = q_regexp_replace", regexpReplace},
	{"regexp_replace(text, text, text, text) text = q_regexp_replace", regexpReplace},

	{"regexp_like(text, text) bool = q_regexp_like", regexpLike},
	{"regexp_like(text, text, text) bool = q_regexp_like", regexpLike},
	{"regexp_count(text, text) int4 = q_regexp_count", regexpCount},
	{"regexp_substr(text, text) text = q_regexp_substr", regexpSubstr(false)},
	{"substring(text, text) text = q_regexp_substring", regexpSubstr(true)},
}

// patternOperators implement LIKE, ILIKE, ~ and ~*.
var patternOperators = []internalFunction{
	{name: "like", args: 2, strict: true, code: likeOperator(false)},
	{name: "like", args: 3, strict: true, code: likeOperator(false)},
	{name: "q_ilike", args: 2, strict: true, code: likeOperator(true)},
	{name: "q_ilike", args: 3, strict: true, code: likeOperator(true)},
	{name: "regexp", args: 2, strict: true, code: regexpOperator("")},
	{name: "q_iregexp", args: 2, strict: true, code: regexpOperator("i")},
}

// regexpOperator returns regexp(pattern, string), with SQLite's order of arguments.
func regexpOperator(flags string) impl {
	return func(ctx Context, args []value.Value) (value.Value, error) {
		match, err := regexpMatch(ctx, args[0], args[1], flags)
		return value.Bool(match), err
	}
}

func regexpLike(ctx Context, args []value.Value) (value.Value, error) {
	flags := ""
	if len(args) > 2 {
		flags = args[2].Text()
	}
	match, err := regexpMatch(ctx, args[1], args[0], flags)
	return value.Bool(match), err
}

func regexpMatch(ctx Context, pattern, s value.Value, flags string) (bool, error) {
	e, err := compile(ctx, pattern.Bytes(), flags)
	if err != nil {
		return false, err
	}
	match := e.matches(ctx, textOf(s), false)
	return match.next(), match.err
}

func regexpCount(ctx Context, args []value.Value) (value.Value, error) {
	e, err := compile(ctx, args[1].Bytes(), "")
	if err != nil {
		return value.Value{}, err
	}
	n := int64(0)
	all := e.matches(ctx, textOf(args[0]), true)
	for all.next() {
		n++
	}
	return value.Int(n), all.err
}

// regexpSubstr returns regexp_substr(s, pattern), or with group substring(s FROM pattern), which returns the first group
// if the pattern has one.
func regexpSubstr(group bool) impl {
	return func(ctx Context, args []value.Value) (value.Value, error) {
		e, err := compile(ctx, args[1].Bytes(), "")
		if err != nil {
			return value.Value{}, err
		}
		s := textOf(args[0])
		match := e.matches(ctx, s, false)
		if !match.next() {
			return value.Value{}, match.err
		}
		at := match.at
		if group && len(at) > 2 {
			at = at[2:]
		}
		if at[0] < 0 {
			return value.Value{}, nil
		}
		return value.TextBytes(s[at[0]:at[1]]), nil
	}
}

// regexpReplace replaces the first match, or all with the flag g.
func regexpReplace(ctx Context, args []value.Value) (value.Value, error) {
	flags := ""
	if len(args) > 3 {
		flags = args[3].Text()
	}
	e, err := compile(ctx, args[1].Bytes(), flags)
	if err != nil {
		return value.Value{}, err
	}
	s, replacement := textOf(args[0]), textOf(args[2])
	out := []byte{}
	done := 0
	global := strings.Contains(flags, "g")
	all := e.matches(ctx, s, global)
	for all.next() {
		out = append(out, s[done:all.at[0]]...)
		out = appendReplacement(out, replacement, s, all.at)
		done = all.at[1]
		if err := checkSize(len(out)); err != nil {
			return value.Value{}, err
		}
		if err := ctx.Spend(len(replacement) / searchStepBytes); err != nil {
			return value.Value{}, err
		}
		if !global {
			break
		}
	}
	if all.err != nil {
		return value.Value{}, all.err
	}
	return value.TextBytes(append(out, s[done:]...)), nil
}

// appendReplacement appends the replacement, in which \1 … \9 and \& stand for parts of the match.
func appendReplacement(dst, replacement, s []byte, at []int) []byte {
	for len(replacement) > 0 {
		i := bytes.IndexByte(replacement, '\\')
		if i < 0 || i+1 == len(replacement) {
			return append(dst, replacement...)
		}
		dst = append(dst, replacement[:i]...)
		c := replacement[i+1]
		replacement = replacement[i+2:]
		group := -1
		switch {
		case c == '&':
			group = 0
		case c >= '1' && c <= '9':
			group = int(c - '0')
		case c == '\\':
			dst = append(dst, c)
		default:
			dst = append(dst, '\\', c)
		}
		if group >= 0 && 2*group+1 < len(at) && at[2*group] >= 0 {
			dst = append(dst, s[at[2*group]:at[2*group+1]]...)
		}
	}
	return dst
}
