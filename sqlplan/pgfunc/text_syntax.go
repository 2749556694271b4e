package pgfunc

import (
	"strconv"
	"strings"
	"unicode/utf16"
	"unicode/utf8"

	"github.com/quorate/quorate/internal/errcode"
	"github.com/quorate/quorate/internal/value"
	"github.com/quorate/quorate/sqlplan/pgtype"
)

// syntaxFunctions read parts of SQL's syntax from texts.
var syntaxFunctions = []entry{
	{"parse_ident(text) _text = q_parse_ident; level1", parseIdent},
	{"parse_ident(text, bool) _text = q_parse_ident; level1", parseIdent},
	{"unistr(text) text = q_unistr; level1", func(_ Context, args []value.Value) (value.Value, error) {
		text, err := Unescape(args[0].Text(), '\\', "+uU")
		return value.String(text), err
	}},
}

func parseIdent(ctx Context, args []value.Value) (value.Value, error) {
	const blanks = " \t\n\r\f"
	rest := args[0].Text()
	if err := ctx.Spend(len(rest)); err != nil {
		return value.Value{}, err
	}
	var names []value.Value
	var name []byte
	for more := true; more; {
		if name, rest = cutIdentifier(strings.TrimLeft(rest, blanks)); name == nil {
			break
		}
		names = append(names, value.TextBytes(name))
		rest, more = strings.CutPrefix(strings.TrimLeft(rest, blanks), ".")
	}
	if strict := len(args) == 1 || args[1].Int() != 0; name == nil || strict && rest != "" {
		return fail(errcode.InvalidParameterValue, `string is not a valid identifier: "%s"`, args[0].Text())
	}
	return pgtype.StoredArray(names), nil
}

// cutIdentifier returns the name at the start of a text, or nil.
func cutIdentifier(s string) (name []byte, rest string) {
	for strings.HasPrefix(s, `"`) {
		part, after, closed := strings.Cut(s[1:], `"`)
		if !closed {
			return nil, s
		}
		if name, s = append(name, part...), after; !strings.HasPrefix(s, `"`) {
			return name, s
		}
		name = append(name, '"')
	}
	for ; s != ""; s = s[1:] {
		switch c := s[0]; {
		case c >= 'A' && c <= 'Z':
			name = append(name, c-'A'+'a')
		case c >= 'a' && c <= 'z' || c == '_' || c >= utf8.RuneSelf || name != nil && (c == '$' || c >= '0' && c <= '9'):
			name = append(name, c)
		default:
			return name, s
		}
	}
	return name, ""
}

// Unescape replaces the Unicode escapes in the text of U&'…' or unistr(). marks are the characters that can precede the digits.
func Unescape(text string, escape byte, marks string) (string, error) {
	var out []byte
	for text != "" {
		if text[0] != escape {
			out, text = append(out, text[0]), text[1:]
			continue
		}
		if len(text) > 1 && text[1] == escape {
			out, text = append(out, escape), text[2:]
			continue
		}
		c, rest, err := cutCodePoint(text[1:], marks)
		if err == nil && utf16.IsSurrogate(c) {
			var second rune
			if rest != "" && rest[0] == escape {
				second, rest, err = cutCodePoint(rest[1:], marks)
			}
			if c = utf16.DecodeRune(c, second); c == utf8.RuneError {
				err = errcode.Newf(errcode.SyntaxError, "invalid Unicode surrogate pair")
			}
		}
		if err != nil {
			return "", err
		}
		out, text = utf8.AppendRune(out, c), rest
	}
	return string(out), nil
}

func cutCodePoint(s, marks string) (c rune, rest string, err error) {
	digits := 4
	if s != "" && strings.Contains(marks, s[:1]) {
		digits, s = 4+2*strings.Index("u+U", s[:1]), s[1:]
	}
	n, err := strconv.ParseUint(s[:min(digits, len(s))], 16, 32)
	switch {
	case err != nil || len(s) < digits:
		return 0, s, errcode.Newf(errcode.SyntaxError, "invalid Unicode escape").WithHint(`Unicode escapes must be \XXXX or \+XXXXXX.`)
	case n == 0 || n > utf8.MaxRune:
		return 0, s, errcode.Newf(errcode.InvalidParameterValue, "invalid Unicode code point: %04X", n)
	}
	return rune(n), s[digits:], nil
}
