package sqlplan

import (
	"slices"
	"strings"

	"github.com/quorate/quorate/internal/errcode"
)

// argumentName reads name => or name := before the next argument of a call, if it is there.
func (p *parser) argumentName(c *call) {
	if !p.peek().isOp("=>") && !p.peek().isOp(":=") {
		if c.names != nil {
			p.stop(p.fail(p.tok.pos, errcode.SyntaxError, "positional argument cannot follow named argument"))
		}
		return
	}
	if p.term(); slices.Contains(c.names, p.tok.text) {
		p.stop(p.fail(p.tok.pos, errcode.SyntaxError, `argument name "%s" used more than once`, p.tok.text))
	}
	c.names = append(c.names, p.label())
	p.advance()
}

// argumentName returns the name of an argument, "" for a positional one.
func (c *call) argumentName(i int) string {
	if i -= len(c.args) - len(c.names); i >= 0 {
		return c.names[i]
	}
	return ""
}

// builtInParameters has the built-in functions whose parameters have names, with the defaults after "=".
var builtInParameters = map[string]string{
	"make_interval":    "years=0 months=0 weeks=0 days=0 hours=0 mins=0 secs=0",
	"make_date":        "year month day",
	"make_time":        "hour min sec",
	"make_timestamp":   "year month mday hour min sec",
	"make_timestamptz": "year month mday hour min sec timezone",
	"jsonb_set":        "jsonb_in path replacement create_if_missing",
	"jsonb_set_lax":    "jsonb_in path replacement create_if_missing=true null_value_treatment",
	"jsonb_insert":     "jsonb_in path replacement insert_after",
	"parse_ident":      "str strict",
}

// positional puts the named arguments of a built-in function in their places.
func (r *resolver) positional(x *call) {
	parameters := strings.Fields(builtInParameters[x.name])
	if strings.HasPrefix(x.name, "jsonb_path_") {
		parameters = []string{"target", "path", "vars='{}'", "silent"}
	}
	first := len(x.args) - len(x.names)
	args := slices.Clone(x.args[:first])
	hasDefault := func(i int) bool { return i < len(parameters) && strings.Contains(parameters[i], "=") }
	for left := len(x.names); left > 0 || hasDefault(len(args)); {
		var name, otherwise string
		if len(args) < len(parameters) {
			name, otherwise, _ = strings.Cut(parameters[len(args)], "=")
		}
		if i := slices.Index(x.names, name); i >= 0 {
			args, left = append(args, x.args[first+i]), left-1
		} else if otherwise != "" {
			args = append(args, parseOwn(otherwise, (*parser).expr))
		} else {
			r.fail(x.pos, errcode.UndefinedFunction, "function %s with the arguments %s does not exist", x.name, strings.Join(x.names, ", "))
			return
		}
	}
	x.args, x.names = args, nil
}
