package sqldump

import (
	"fmt"
	"slices"
	"strings"

	"github.com/quorate/quorate/internal/sqltext"
)

// fidelity is how well an expression for sqlite3 matches the original.
type fidelity uint8

const (
	// near: equal in simple cases. Letters outside ASCII, decimal digits, and values that are errors in Quorate may
	// differ.
	near fidelity = iota
	// exact: the same value, bit for bit, unless the original fails.
	exact
)

// isFunction reports whether the source has a function with a lower-case name. Other names before a parenthesis are
// tables or keywords.
type isFunction func(name string) bool

// translation translates an expression, or a whole statement, for sqlite3.
type translation struct {
	sql       string
	functions isFunction

	fidelity fidelity
	missing  []string // functions without an equivalent
	syntax   []string // syntax that sqlite3 does not support
	usesTime bool     // the result depends on the current time
}

func newTranslation(sql string, functions isFunction) *translation {
	return &translation{sql: sql, functions: functions, fidelity: exact}
}

func (x *translation) ok() bool { return len(x.missing) == 0 && len(x.syntax) == 0 }

// why lists what has no equivalent.
func (x *translation) why() string {
	return strings.Join(append(slices.Clone(x.missing), x.syntax...), ", ")
}

func (x *translation) reject(list *[]string, what string) {
	x.fidelity = near
	if !slices.Contains(*list, what) {
		*list = append(*list, what)
	}
}

// expression translates a whole expression or statement.
func (x *translation) expression(tokens []sqltext.Token) string {
	text := x.text(tokens)
	if parserStack(text) > parserStackMax {
		x.reject(&x.syntax, "nested too deeply")
	}
	return text
}

// text translates consecutive tokens. Spaces and comments between them stay.
func (x *translation) text(tokens []sqltext.Token) string {
	var b strings.Builder
	for i := 0; i < len(tokens); {
		if i > 0 {
			b.WriteString(x.sql[tokens[i-1].End:tokens[i].Start])
		}
		text, n := x.call(tokens[i:])
		if n == 0 {
			text, n = x.decimalOperand(tokens[i:])
		}
		if n > 0 {
			b.WriteString(text)
			i += n
			continue
		}
		b.WriteString(x.token(tokens[i:]))
		i++
	}
	return b.String()
}

// token translates the first of some tokens, which does not begin a call that call translates.
func (x *translation) token(tokens []sqltext.Token) string {
	t := tokens[0].Text
	switch c := t[0]; {
	case c == '.' || c >= '0' && c <= '9':
		return withoutUnderscores(t)
	case c == '-' && len(tokens) > 1 && tokens[1].Text == ">" && tokens[1].Start == tokens[0].End:
		x.fidelity = near // -> returns JSON, whose form depends on the version
	case sqltext.IsOneOf(t, "CURRENT_DATE", "CURRENT_TIME", "CURRENT_TIMESTAMP"):
		x.fidelity, x.usesTime = near, true
	case sqltext.IsOneOf(t, "LIKE", "GLOB", "MATCH", "CAST"):
		x.fidelity = near // in Quorate they are case-sensitive
	case strings.EqualFold(t, "REGEXP"):
		x.reject(&x.missing, "regexp")
	case strings.EqualFold(t, "RAISE") && len(tokens) > 4 && tokens[1].Text == "(" && tokens[3].Text == ",":
		if close := sqltext.Closing(tokens, 1); close != 5 {
			x.reject(&x.syntax, "RAISE with a computed message")
		}
	case strings.EqualFold(t, "WITHIN") && len(tokens) > 1 && tokens[1].Is("GROUP"):
		x.reject(&x.syntax, "WITHIN GROUP")
	}
	return t
}

// withoutUnderscores changes 1_000 to 1000, for SQLite before 3.46.
func withoutUnderscores(number string) string { return strings.ReplaceAll(number, "_", "") }

// call translates a function call and returns the number of its tokens. n is 0 if there is no call, or if its tokens
// can be translated one by one.
func (x *translation) call(tokens []sqltext.Token) (text string, n int) {
	name := functionName(tokens)
	if name == "" || !x.functions(name) {
		return "", 0
	}
	close := sqltext.Closing(tokens, 1)
	inside := tokens[2:close]
	if ordered(inside) {
		x.reject(&x.syntax, "ORDER BY in "+name+"()")
		return "", 0
	}
	parts := sqltext.Split(inside)
	x.usesTime = x.usesTime || timeFunctions[name] || dateFunctions[name] && isNow(inside)
	if translate, ok := translations[name]; ok {
		c := functionCall{x: x, name: name}
		for _, part := range parts {
			c.args = append(c.args, x.argument(part))
		}
		if text, fidelity, ok := translate(&c); ok {
			x.fidelity = min(x.fidelity, fidelity)
			return text, close + 1
		}
		// The arguments are already translated. To do it again would double the time with each level of nesting.
		var plain []string
		for _, a := range c.args {
			plain = append(plain, a.plain)
		}
		text, n = x.sql[tokens[0].Start:tokens[1].End]+strings.Join(plain, ", ")+")", close+1
	}
	switch {
	case len(parts) > argumentsMax:
		x.reject(&x.syntax, fmt.Sprintf("more than %d arguments of %s()", argumentsMax, name))
	case name == "json_valid" && len(parts) > 1:
		x.reject(&x.missing, "json_valid with flags")
	case exactFunctions[name]:
	case shellFunctions[name]:
		x.fidelity = near
	default:
		x.reject(&x.missing, name)
	}
	return text, n
}

// isNow reports whether the arguments of a date function ask for the current time.
func isNow(inside []sqltext.Token) bool {
	return len(inside) == 0 || slices.ContainsFunc(inside, func(t sqltext.Token) bool { return t.Is("'now'") })
}

// functionName returns the lower-case name before the parenthesis if tokens begin like a call, and "" otherwise.
func functionName(tokens []sqltext.Token) string {
	if len(tokens) < 3 || tokens[1].Text != "(" || tokens[0].Text[0] == '\'' {
		return ""
	}
	return strings.ToLower(tokens[0].Name())
}

// ordered reports whether an aggregate's arguments contain ORDER BY, which SQLite has since 3.44.
func ordered(inside []sqltext.Token) bool {
	depth := 0
	for i, t := range inside {
		switch {
		case t.Text == "(":
			depth++
		case t.Text == ")":
			depth--
		case i > 0 && depth == 0 && t.Is("ORDER"):
			return true
		}
	}
	return false
}

// argument is a translated argument of a call.
type argument struct {
	text    string // in parentheses if an operator beside it needs them
	plain   string // without them
	literal string // the token if the argument is a number or a string, or ""
}

func (x *translation) argument(tokens []sqltext.Token) argument {
	a := argument{plain: x.text(tokens)}
	a.text = a.plain
	if !x.compact(a.plain) {
		a.text = "(" + a.plain + ")"
	}
	if len(tokens) == 1 && (tokens[0].Text[0] == '\'' || tokens[0].Text[0] >= '0' && tokens[0].Text[0] <= '9') {
		a.literal = tokens[0].Text
	}
	return a
}

// compact reports whether a text needs no parentheses beside an operator: it is a literal, a column, a call, or already
// in parentheses.
func (x *translation) compact(text string) bool {
	tokens := sqltext.Tokens(text)
	switch {
	case len(tokens) == 1:
		return true
	case len(tokens) == 3 && tokens[1].Text == ".":
		return true
	case tokens[0].Text == "(":
		return sqltext.Closing(tokens, 0) == len(tokens)-1
	case len(tokens) > 2 && tokens[1].Text == "(":
		name := strings.ToLower(tokens[0].Name())
		return (name == "cast" || shellFunctions[name] || exactFunctions[name]) && sqltext.Closing(tokens, 1) == len(tokens)-1
	}
	return false
}

// functionCall is a call to translate.
type functionCall struct {
	x    *translation
	name string
	args []argument
}

// fill inserts the arguments into a template, $1 for one beside an operator, and #1 for one between commas or
// parentheses.
func (c *functionCall) fill(template string) string {
	var pairs []string
	for i := len(c.args); i > 0; i-- { // $12 before $1
		pairs = append(pairs, fmt.Sprint("$", i), c.args[i-1].text, fmt.Sprint("#", i), c.args[i-1].plain)
	}
	return strings.NewReplacer(pairs...).Replace(template)
}
