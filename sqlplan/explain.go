package sqlplan

import (
	"slices"
	"strings"

	"github.com/quorate/quorate/internal/errcode"
	"github.com/quorate/quorate/sqlplan/explain"
	"github.com/quorate/quorate/sqlplan/pgtype"
)

// Explain is the operand of EXPLAIN. The statement has the same arguments.
type Explain struct {
	explain.Options
	Statement *Plan
}

type explainStatement struct {
	options   explain.Options
	explained statement
}

func (*explainStatement) statement() {}

// explain reads EXPLAIN (PostgreSQL manual, EXPLAIN).
func (p *parser) explain() statement {
	p.expect("explain")
	s := &explainStatement{}
	flags := map[string]bool{}
	switch {
	case p.isOp("(") && !p.parenthesisedQuery():
		p.advance()
		for more := true; more; more = p.acceptOp(",") {
			p.explainOption(&s.options, flags)
		}
		p.expectOp(")")
	case p.accept2("query", "plan"): // SQLite's form
	default:
		flags["analyze"] = p.accept("analyze") || p.accept("analyse")
		flags["verbose"] = p.accept("verbose")
	}
	for _, name := range []string{"timing", "wal", "summary"} {
		on, given := flags[name]
		if on && !flags["analyze"] && name != "summary" {
			p.stop(errcode.Newf(errcode.InvalidParameterValue, "EXPLAIN option %s requires ANALYZE", strings.ToUpper(name)))
		}
		flags[name] = flags["analyze"] && (on || !given)
	}
	s.options.Analyze, s.options.Verbose, s.options.Timing, s.options.Summary = flags["analyze"], flags["verbose"], flags["timing"], flags["summary"]
	switch {
	case p.is("execute"):
		return p.execute()
	case p.is("declare"), p.is("refresh"):
		p.unsupported(p.tok.pos, "EXPLAIN %s", strings.ToUpper(p.tok.text)).WithHint("Explain the query.")
	case p.is("create"):
		pos := p.tok.pos
		switch s.explained = p.create(); s.explained.(type) {
		case *createTableAs:
		case *sessionStatement: // AS EXECUTE
			return s.explained
		default:
			p.stop(p.fail(pos, errcode.SyntaxError, `syntax error at or near "CREATE"`))
		}
	case p.startsPreparable():
		s.explained = p.statement()
	default:
		p.unexpected()
	}
	return s
}

func (p *parser) explainOption(o *explain.Options, flags map[string]bool) {
	pos := p.tok.pos
	name, word := strings.Replace(p.label(), "analyse", "analyze", 1), "on"
	if !p.isOp(",") && !p.isOp(")") {
		word = strings.ToLower(p.tok.text)
		p.advance()
	}
	switch name {
	case "format":
		var ok bool
		if o.Format, ok = explain.FormatNamed(word); !ok {
			p.stop(p.fail(pos, errcode.InvalidParameterValue, `unrecognized value for EXPLAIN option "format": "%s"`, clip(word)))
		}
	case "analyze", "verbose", "costs", "settings", "buffers", "wal", "timing", "summary":
		i := slices.Index([]string{"off", "on", "false", "true", "0", "1"}, word)
		if flags[name] = i%2 == 1; i < 0 {
			p.stop(errcode.Newf(errcode.SyntaxError, "%s requires a Boolean value", name))
		}
	default:
		p.stop(p.fail(pos, errcode.SyntaxError, `unrecognized EXPLAIN option "%s"`, name))
	}
}

func (r *resolver) planExplain(s *explainStatement) *Plan {
	r.allKnow(0, "EXPLAIN")
	if create, ok := s.explained.(*createTableAs); ok && !s.options.Analyze {
		s.explained = &selectStatement{create.query}
	}
	inner := r.plan(s.explained)
	if r.err != nil {
		return inner
	}
	column := ResultColumn{Name: "QUERY PLAN", Type: pgtype.Of(pgtype.Text)}
	if s.options.Format == explain.JSON {
		column.Type = pgtype.Of(pgtype.JSON)
	}
	plan := Plan{Kind: Read, Params: inner.Params, Session: inner.Session}
	if s.options.Analyze {
		plan = *inner
	}
	plan.Tag, plan.Columns, plan.Local, plan.Explain = "EXPLAIN", []ResultColumn{column}, true, &Explain{s.options, inner}
	return &plan
}
