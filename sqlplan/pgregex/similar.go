package pgregex

import (
	"cmp"
	"strings"
	"unicode/utf8"

	"github.com/quorate/quorate/internal/errcode"
)

// FromSimilar returns the regular expression for a pattern of SIMILAR TO (manual, section 9.7.2). Its group is the part between the
// escaped double quotes.
func FromSimilar(pattern, escape string) (string, error) {
	if utf8.RuneCountInString(escape) > 1 {
		return "", errcode.Newf(errcode.InvalidEscapeSequence, "invalid escape string").WithHint("Escape string must be empty or one character.")
	}
	separators := []string{"){1,1}?(", "){1,1}(?:"}
	var out strings.Builder
	escaped, brackets, inside := false, 0, "" // inside has the first characters in the brackets
	for c := range strings.SplitSeq(pattern, "") {
		switch {
		case escaped && c == `"` && brackets == 0:
			if len(separators) == 0 {
				return "", errcode.Newf("2200C", "SQL regular expression may not contain more than two escape-double-quote separators")
			}
			c, separators = separators[0], separators[1:]
		case escaped:
			c, inside = `\`+c, "a"
		case c == escape:
			escaped = true
			continue
		case c == "[":
			inside = strings.Repeat(c, min(brackets, 1))
			brackets++
		case brackets == 0 || c == `\`:
			c, inside = cmp.Or(similarWords[c], c), c
		case c == "]" && inside != "" && inside != "^":
			brackets--
		case len(inside) < 2:
			inside += c
		}
		escaped = false
		out.WriteString(c)
	}
	return "^(?:" + out.String() + ")$", nil
}

var similarWords = map[string]string{"%": ".*", "_": ".", "(": "(?:", `\`: `\\`, ".": `\.`, "^": `\^`, "$": `\$`}
