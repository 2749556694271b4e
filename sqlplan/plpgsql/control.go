package plpgsql

import (
	"slices"
	"strconv"
	"strings"

	"github.com/quorate/quorate/internal/errcode"
)

// label reads <<label>>, if it is there.
func (p *parser) label() string {
	if !p.accept("<<") {
		return ""
	}
	defer p.expect(">>")
	return p.name()
}

func (p *parser) endLabel(label string) {
	if p.at(0).isName() {
		if end := p.name(); end != label {
			p.fail(errcode.SyntaxError, `end label "%s" differs from block's label "%s"`, end, label)
		}
	}
}

func (p *parser) block(label string) *Block {
	b := &Block{Label: label}
	p.push(label, false)
	defer p.pop()
	for p.accept("declare") {
		for p.err == nil && !p.is("begin", "declare") {
			b.Declarations = append(b.Declarations, p.declaration())
			p.expect(";")
		}
	}
	p.expect("begin")
	b.Body = p.statements()
	if p.accept("exception") {
		p.push("", false, "sqlstate", "sqlerrm")
		defer p.pop()
		for p.accept("when") {
			h := Handler{Codes: list(p, "or", func() (code errcode.Code) {
				if !p.accept("others") {
					code, _ = p.condition()
				}
				return code
			})}
			p.expect("then")
			h.Body = p.statements()
			b.Handlers = append(b.Handlers, h)
		}
	}
	p.expect("end")
	p.endLabel(label)
	return b
}

// condition reads the name of a condition, or SQLSTATE 'code'.
func (p *parser) condition() (code errcode.Code, written string) {
	if p.accept("sqlstate") {
		t := p.next()
		if code = errcode.Code(t.Text); t.Kind != String || !code.Valid() {
			p.fail(errcode.SyntaxError, "invalid SQLSTATE code")
		}
		return code, t.Text
	}
	written = p.name()
	if code = errcode.Named(written); code == "" {
		p.fail(errcode.UndefinedObject, `unrecognized exception condition "%s"`, written)
	}
	return code, written
}

func (p *parser) declaration() Declaration {
	d := Declaration{Line: p.line()}
	d.Name = p.name()
	declared := &d
	switch {
	case p.accept("alias"):
		p.expect("for")
		d.Alias = list(p, ".", p.name)
		if declared, _ = p.find(d.Alias...); declared == nil {
			p.fail(errcode.UndefinedObject, `variable "%s" does not exist`, strings.Join(d.Alias, "."))
		}
	case p.is("no", "scroll", "cursor"):
		p.cursorDeclaration(&d)
	default:
		d.Constant = p.accept("constant")
		d.Type = p.text("collate", "not", "default", ":=", "=")
		if p.accept("collate") { // all texts are compared by their bytes
			list(p, ".", p.name)
		}
		if d.NotNull = p.accept("not"); d.NotNull {
			p.expect("null")
		}
		if p.accept("default", ":=", "=") {
			d.Default = p.expression()
		} else if d.NotNull {
			p.fail(errcode.NullValueNotAllowed, `variable "%s" must have a default value, since it's declared NOT NULL`, d.Name)
		}
	}
	variables := p.scopes[len(p.scopes)-1].variables
	if variables[d.Name] != nil {
		p.fail(errcode.SyntaxError, `duplicate declaration at or near "%s"`, d.Name)
	}
	variables[d.Name] = declared
	p.program.AnyField = p.program.AnyField || d.Name == "new" || d.Name == "old"
	return d
}

func (p *parser) branch(condition string) Branch {
	p.expect("then")
	return Branch{condition, p.statements()}
}

func (p *parser) ifStatement() *If {
	s := &If{}
	for more := true; more; more = p.accept("elsif", "elseif") {
		s.Branches = append(s.Branches, p.branch(p.expression("then")))
	}
	if p.accept("else") {
		s.Else = p.statements()
	}
	p.expect("end", "if")
	return s
}

func (p *parser) caseStatement() *If {
	s := &If{}
	if !p.is("when") {
		s.Operand = p.expression("when")
	}
	for p.accept("when") {
		condition := p.expression("then")
		if s.Operand != "" {
			condition = `"` + CaseOperand + `" IN (` + condition + ")"
		}
		s.Branches = append(s.Branches, p.branch(condition))
	}
	if s.MustMatch = !p.accept("else"); !s.MustMatch {
		s.Else = p.statements()
	}
	p.expect("end", "case")
	return s
}

func (p *parser) loop(label string) (name string, s *Loop) {
	name, s = "LOOP", &Loop{Label: label}
	var declared []string
	switch {
	case p.accept("while"):
		name, s.While = "WHILE", p.expression("loop")
	case p.accept("foreach"):
		s.Targets = list(p, ",", p.target)
		slice := 0
		if p.accept("slice") {
			slice, _ = strconv.Atoi(p.oneOf("0", "1", "2", "3", "4", "5", "6"))
		}
		p.expect("in", "array")
		name, s.Over = "FOREACH over array", &Elements{p.expression("loop"), slice}
	case p.accept("for"):
		name, declared = p.forHead(s)
	}
	p.push(label, true, declared...)
	defer p.pop()
	p.expect("loop")
	s.Body = p.statements()
	p.expect("end", "loop")
	p.endLabel(label)
	return name, s
}

// forHead reads what is between FOR and LOOP. Loops over numbers and cursors declare their variable.
func (p *parser) forHead(s *Loop) (name string, declared []string) {
	s.Targets = list(p, ",", func() Target { return Target{Names: list(p, ".", p.name)} })
	p.expect("in")
	switch cursor, _ := p.find(p.at(0).Text); {
	case p.at(p.span("..", "loop")).is(".."):
		r := &Range{Reverse: p.accept("reverse")}
		r.From = p.expression("..")
		p.expect("..")
		if r.To = p.expression("by", "loop"); p.accept("by") {
			r.By = p.expression("loop")
		}
		name, s.Over = "FOR with integer loop variable", r
	case cursor != nil && cursor.Query != "":
		name, s.Over = "FOR over cursor", p.open()
	default:
		for _, t := range s.Targets {
			p.checkTarget(t)
		}
		s.Over = p.query("loop")
		return "FOR over SELECT rows", nil
	}
	if len(s.Targets) > 1 || len(s.Targets[0].Names) > 1 {
		p.fail(errcode.SyntaxError, "this FOR loop must have only one target variable")
	}
	return name, s.Targets[0].Names
}

// exit reads what follows the word EXIT or CONTINUE.
func (p *parser) exit(word string) *Exit {
	s := &Exit{Continue: word == "CONTINUE"}
	if !p.is(";", "when") {
		s.Label = p.name()
	}
	found := slices.ContainsFunc(p.scopes, func(sc scope) bool {
		return s.Label == "" && sc.loop || s.Label != "" && sc.label == s.Label && (sc.loop || !s.Continue)
	})
	if !found && s.Label == "" {
		p.fail(errcode.SyntaxError, "%s cannot be used outside a loop", word)
	} else if !found {
		p.fail(errcode.SyntaxError, `there is no label "%s" that %s can use here`, s.Label, word)
	}
	if p.accept("when") {
		s.When = p.expression()
	}
	return s
}

func (p *parser) returnStatement() (name string, s *Return) {
	name, s = "RETURN", &Return{}
	if p.is("next", "query") {
		if name += " " + strings.ToUpper(p.next().Text); !p.Set {
			p.fail(errcode.DatatypeMismatch, "cannot use %s in a non-SETOF function", name)
		}
		if s.Next = name == "RETURN NEXT"; !s.Next {
			s.Query = p.query()
			return name, s
		}
	}
	if !p.NoValue && p.Set == s.Next {
		p.program.AnyField = p.program.AnyField || !p.is("new", "old", "null") || !p.at(1).is(";")
		s.Value = p.expression()
	} else if !p.is(";") {
		p.fail(errcode.DatatypeMismatch, "%s cannot have a parameter in this function", name).
			WithDetail("The function returns a set or nothing, or has OUT parameters.")
	}
	return name, s
}
