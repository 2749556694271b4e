package pgnum

import (
	"cmp"
	"errors"
	"slices"
	"strings"
	"unicode/utf8"

	"github.com/quorate/quorate/internal/errcode"
)

// template is the second argument of to_char() and to_number() (manual, section 9.8). The locale is C.
type template struct {
	parts []templatePart
	seen  map[string]bool // the patterns
	// The places for digits: before the point, after it, and after V.
	whole, fraction, shift int
	// firstZero is the place from which leading zeros are shown, -1 for none. Up to lastZero those at the end stay in spite of FM.
	firstZero, lastZero int
	beforeSign          int // the places before S
}

// templatePart is a pattern in upper case, or a character. text is what the template has.
type templatePart struct{ pattern, text string }

// patterns has the longer ones first.
var patterns = strings.Fields("EEEE FM MI PL PR RN SG SP TH 9 0 . , B C D G L S V")

// conflicts are the groups of patterns of which the first cannot be used with the others.
var conflicts = [][]string{{"S", "MI", "PL", "SG", "PR"}, {"V", "."}, {"EEEE", "FM", "S", "PR", "MI", "PL", "SG", "RN", "V"}}

func (t *template) has(patterns ...string) bool {
	return slices.ContainsFunc(patterns, func(p string) bool { return t.seen[p] })
}

func parseTemplate(text string) (*template, error) {
	t := &template{seen: map[string]bool{}, firstZero: -1}
	for quoted := false; text != ""; {
		if text[0] == '"' {
			text, quoted = text[1:], !quoted
			continue
		}
		i := slices.IndexFunc(patterns, func(p string) bool { return strings.HasPrefix(text, p) || strings.HasPrefix(text, strings.ToLower(p)) })
		if i >= 0 && !quoted {
			n := len(patterns[i])
			if err := t.add(patterns[i], text[:n]); err != nil {
				return nil, err
			}
			text = text[n:]
			continue
		}
		if len(text) > 1 && text[0] == '\\' && (quoted || text[1] == '"') {
			text = text[1:]
		}
		_, n := utf8.DecodeRuneInString(text)
		t.parts, text = append(t.parts, templatePart{text: text[:n]}), text[n:]
	}
	for _, group := range conflicts {
		for _, other := range group[1:] {
			if t.has(group[0]) && t.has(other) {
				return nil, errcode.Newf(errcode.SyntaxError, "cannot use %q and %q together", group[0], other)
			}
		}
	}
	return t, nil
}

func (t *template) add(pattern, text string) error {
	switch pattern {
	case "D":
		pattern = "."
	case "G":
		pattern = ","
	}
	switch digit := isDigit(pattern[0]); {
	case t.has("EEEE"):
		return errcode.Newf(errcode.SyntaxError, `"EEEE" must be the last pattern used`)
	case digit && t.has("PR"):
		return errcode.Newf(errcode.SyntaxError, `%q must be ahead of "PR"`, pattern)
	case pattern == "PR" && t.has("MI", "PL", "SG"):
		return errcode.Newf(errcode.SyntaxError, `cannot use "PR" and "S"/"PL"/"MI"/"SG" together`)
	case pattern == "." && t.has("."):
		return errcode.Newf(errcode.SyntaxError, "multiple decimal points")
	case pattern == "S" && t.has("S"):
		return errcode.Newf(errcode.SyntaxError, `cannot use "S" twice`)
	case pattern == "S":
		t.beforeSign = t.whole
	case pattern == "9" && t.has("V"):
		t.shift++
	case digit && t.has("."):
		t.fraction++
	case digit:
		t.whole++
	}
	if pattern == "0" {
		if t.lastZero = t.whole + t.fraction; t.firstZero < 0 && !t.has(".") {
			t.firstZero = t.whole - 1
		}
	}
	t.parts, t.seen[pattern] = append(t.parts, templatePart{pattern, text}), true
	return nil
}

// ParseFormatted implements to_number().
func ParseFormatted(text, format string) (Decimal, error) {
	t, err := parseTemplate(format)
	if err != nil {
		return Decimal{}, err
	}
	for _, p := range []string{"EEEE", "RN"} {
		if t.has(p) {
			return Decimal{}, errcode.Newf(errcode.FeatureNotSupported, "%q not supported for input", p)
		}
	}
	r := numberReader{template: t, rest: text}
	for _, p := range t.parts {
		r.read(p.pattern)
	}
	d, err := Parse(r.digits)
	if errors.Is(err, ErrSyntax) {
		return d, errcode.Newf(ErrSyntax.Code, `%s: "%s"`, ErrSyntax.Message, cmp.Or(r.sign, " "))
	} else if err != nil {
		return d, err
	}
	if r.sign == "-" || r.sign == "<" {
		d = d.Neg()
	}
	if d, err = d.Fit(t.whole+t.shift+d.scale, d.scale); err != nil || !t.has("V") {
		return d, err
	}
	return d.Mul(Scaled(1, t.shift).rounded(resultScale(0, 0, 0)))
}

type numberReader struct {
	*template
	rest, sign string
	digits     []byte // with the point
	pointEnd   int    // the length of digits up to the point, 0 for none
}

// take reads one of some characters.
func (r *numberReader) take(set string) (c string) {
	if r.rest != "" && strings.Contains(set, r.rest[:1]) {
		c, r.rest = r.rest[:1], r.rest[1:]
	}
	return c
}

// skip skips a character, unless it is one of some.
func (r *numberReader) skip(except string) {
	if c, n := utf8.DecodeRuneInString(r.rest); !strings.ContainsRune(except, c) {
		r.rest = r.rest[n:]
	}
}

// signsOf has the signs that a pattern stands for.
var signsOf = map[string]string{"MI": "-", "PL": "+", "SG": "+-"}

func (r *numberReader) read(pattern string) {
	const data = "0123456789.,+-"
	switch pattern {
	case "":
		r.skip("")
	case "9", "0", ".":
		r.place(pattern)
	case ",":
		if !r.has("FM") {
			r.take(",")
		}
	case "TH":
		if !r.has(".") {
			r.skip(data)
			r.skip(data)
		}
	case "MI", "PL", "SG", "L":
		if sign := r.take(signsOf[pattern]); sign != "" {
			r.sign = sign
		} else {
			r.skip(data)
		}
	}
}

// place reads a digit or the point, with a sign beside it. It skips any other character.
func (r *numberReader) place(pattern string) {
	r.take(" ")
	if r.sign == "" && r.digits == nil && pattern != "." {
		if r.sign = r.take("+-"); r.sign == "" && r.has("PR") {
			r.sign = r.take("<")
		}
	}
	switch c := r.take("0123456789"); {
	case c != "" && r.pointEnd > 0 && len(r.digits)-r.pointEnd == r.fraction:
		return
	case c != "":
		r.digits = append(r.digits, c...)
	case r.has(".") && r.pointEnd == 0 && r.take(".") != "":
		r.digits = append(r.digits, '.')
		r.pointEnd = len(r.digits)
	default:
		if c = r.take("+-"); c == "" {
			r.skip("")
		} else if r.sign == "" && r.digits != nil && r.has("MI", "PL", "SG") {
			r.sign = c
		}
		return
	}
	if r.sign == "" && r.has("S") {
		r.sign = r.take("+-")
	}
}
