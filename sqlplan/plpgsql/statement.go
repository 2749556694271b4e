package plpgsql

import (
	"slices"
	"strings"

	"github.com/quorate/quorate/internal/errcode"
)

// statements reads statements up to the word that ends their list.
func (p *parser) statements() (body []Statement) {
	if p.depth++; p.depth > maxDepth {
		p.fail(errcode.StatementTooComplex, "the function is nested too deeply").WithHint("At most %d levels are allowed.", maxDepth)
	}
	for p.err == nil && !p.is("end", "else", "elsif", "elseif", "when", "exception") {
		s := Statement{Line: p.line()}
		s.Name, s.Action = p.statement()
		p.expect(";")
		body = append(body, s)
	}
	p.depth--
	return body
}

func (p *parser) statement() (name string, action any) {
	label := p.label()
	name = strings.ToUpper(p.at(0).Text)
	switch {
	case p.is("declare", "begin"):
		return "statement block", p.block(label)
	case p.is("loop", "while", "for", "foreach") || label != "":
		return p.loop(label)
	case p.at(0).isName() && p.at(1).is(":=", "=", ".", "["):
		return "assignment", p.assign()
	case p.accept("if"):
		return name, p.ifStatement()
	case p.accept("case"):
		return name, p.caseStatement()
	case p.accept("exit", "continue"):
		return name, p.exit(name)
	case p.accept("return"):
		return p.returnStatement()
	case p.accept("raise"):
		return name, p.raise()
	case p.accept("assert"):
		s := &Assert{Condition: p.expression(",")}
		if p.accept(",") {
			s.Message = p.expression()
		}
		return name, s
	case p.accept("perform"):
		return name, &Run{Query: Query{Text: "SELECT " + p.expression()}, Discard: true}
	case p.is("execute"):
		return name, p.execute()
	case p.accept("get"):
		return "GET DIAGNOSTICS", p.diagnostics()
	case p.accept("open"):
		return name, p.open()
	case p.accept("fetch", "move"):
		return name, p.fetch(name == "FETCH")
	case p.accept("close"):
		return name, &Close{p.cursor().Name}
	case p.accept("commit", "rollback"):
		return name, &EndTransaction{Commit: name == "COMMIT"}
	case p.accept("null"):
		return name, nil
	}
	return "SQL statement", p.sql()
}

func (p *parser) assign() *Assign {
	s := &Assign{Target: p.target()}
	if p.is("[") {
		s.Target.Subscripts = p.text(":=", "=")
	}
	p.oneOf(":=", "=")
	s.Value = p.expression()
	return s
}

// sql reads an SQL statement, and takes its INTO clause out.
func (p *parser) sql() *Run {
	s := &Run{}
	var text strings.Builder
	from := p.at(0).Pos
	for before := (Token{}); len(p.tokens) > 0 && !p.is(";"); {
		if !p.is("into") || before.is("insert", "merge", "as") {
			before = p.next()
			continue
		}
		text.WriteString(p.src[from:p.at(0).Pos])
		p.into(s)
		from = p.last
	}
	text.WriteString(p.src[from:max(from, p.last)])
	if text.Len() == 0 {
		p.unexpected()
	}
	s.Query.Text = p.checked(strings.TrimSpace(text.String()))
	return s
}

// into reads INTO [STRICT] targets, if it is there.
func (p *parser) into(s *Run) {
	if !p.accept("into") {
		return
	}
	if s.Into != nil {
		p.fail(errcode.SyntaxError, "INTO specified more than once")
	}
	s.Strict = p.accept("strict")
	s.Into = list(p, ",", p.target)
}

func (p *parser) execute() *Run {
	s := &Run{Query: *p.query("into"), Discard: true}
	if p.into(s); s.Query.Using == nil {
		s.Query.Using = p.using()
	}
	return s
}

// query reads an SQL statement, or EXECUTE with an expression.
func (p *parser) query(stops ...string) *Query {
	if !p.accept("execute") {
		return &Query{Text: p.checked(p.text(stops...))}
	}
	q := &Query{Dynamic: true, Text: p.expression(append(stops, "using")...)}
	q.Using = p.using(stops...)
	return q
}

func (p *parser) using(stops ...string) []string {
	if !p.accept("using") {
		return nil
	}
	return list(p, ",", func() string { return p.expression(append(stops, ",")...) })
}

func (p *parser) raise() *Raise {
	if p.is(";") {
		return &Raise{}
	}
	s := &Raise{Level: "exception"}
	if p.is("debug", "log", "info", "notice", "warning", "exception") {
		s.Level = p.next().Text
	}
	if p.at(0).Kind == String {
		s.Format = splitFormat(p.next().Text)
		for p.accept(",") {
			s.Args = append(s.Args, p.expression(",", "using"))
		}
		if len(s.Args) < len(s.Format)-1 {
			p.fail(errcode.SyntaxError, "too few parameters specified for RAISE")
		} else if len(s.Args) >= len(s.Format) {
			p.fail(errcode.SyntaxError, "too many parameters specified for RAISE")
		}
	} else if !p.is("using") {
		s.Code, s.Condition = p.condition()
	}
	if p.accept("using") {
		s.Options = list(p, ",", func() Option {
			name := p.oneOf("message", "detail", "hint", "errcode", "column", "constraint", "datatype", "table", "schema")
			p.oneOf("=", ":=")
			return Option{name, p.expression(",")}
		})
	}
	return s
}

// splitFormat returns the texts between the placeholders of a format. %% is a percent sign.
func splitFormat(format string) []string {
	parts := strings.Split(strings.ReplaceAll(format, "%%", "\x00"), "%") // SQL has no NUL
	for i := range parts {
		parts[i] = strings.ReplaceAll(parts[i], "\x00", "%")
	}
	return parts
}

var stackedItems = []string{"returned_sqlstate", "message_text", "pg_exception_detail", "pg_exception_hint", "pg_exception_context",
	"column_name", "constraint_name", "pg_datatype_name", "table_name", "schema_name"}

func (p *parser) diagnostics() *Diagnostics {
	s := &Diagnostics{Stacked: p.is("stacked")}
	p.accept("stacked", "current")
	p.expect("diagnostics")
	items := []string{"pg_context", "row_count"}
	if s.Stacked {
		items = slices.Concat(items[:1], stackedItems)
	}
	s.Items = list(p, ",", func() string {
		s.Targets = append(s.Targets, p.target())
		p.oneOf("=", ":=")
		return p.oneOf(items...)
	})
	return s
}
