package sqlplan

import (
	"strconv"
	"strings"

	"github.com/quorate/quorate/internal/errcode"
	"github.com/quorate/quorate/sqlplan/pgtype"
	"github.com/quorate/quorate/sqlplan/plpgsql"
)

// routineStatement is a statement about routines or their triggers.
type routineStatement func(r *resolver) *Plan

func (routineStatement) statement() {}

// routineName is the name of a routine, with its parameters if they were written.
type routineName struct {
	*tableRef
	kind       string // function, procedure or routine
	listed     bool
	parameters []writtenParameter
}

type writtenParameter struct {
	Parameter
	typ writtenType
}

// writtenType is a type of a parameter, a result or a variable. It is looked up later, so that DROP … IF EXISTS can name any.
type writtenType struct {
	pos  int
	text string
}

// routineStatement reads a statement about routines or their triggers. It returns nil, and reads nothing, for others.
func (p *parser) routineStatement() statement {
	switch {
	case p.is("do"):
		return p.do()
	case p.is("call"):
		return p.callProcedure()
	case !p.is("create") && !p.is("alter") && !p.is("drop") && !p.is("comment"):
		return nil
	}
	start := *p
	verb, replace := p.label(), false
	if verb == "create" {
		replace = p.accept2("or", "replace")
	}
	switch {
	case verb == "create" && (p.is("function") || p.is("procedure")):
		return p.createRoutine(replace)
	case verb == "create" && (p.is("trigger") || p.is("constraint")) && p.callsFunction():
		return p.createRoutineTrigger(replace)
	case verb == "alter" && p.isRoutine():
		return p.alterRoutine()
	case verb == "alter" && p.is("trigger"):
		return p.alterTrigger()
	case verb == "drop" && p.isRoutine():
		return p.dropRoutines()
	case verb == "comment" && p.accept("on") && p.isRoutine():
		return p.commentOnRoutine()
	}
	*p = start
	return nil
}

func (p *parser) isRoutine() bool { return p.is("function") || p.is("procedure") || p.is("routine") }

func (p *parser) routineName(kind string) routineName {
	n := routineName{kind: kind, tableRef: &tableRef{pos: p.tok.pos, written: true}}
	if n.name = p.label(); p.acceptOp(".") {
		n.schema, n.name = n.name, p.label()
	}
	if n.listed = p.isOp("("); n.listed {
		n.parameters = p.parameters()
	}
	return n
}

func (p *parser) parameters() (list []writtenParameter) {
	if p.expectOp("("); !p.isOp(")") {
		list = commaList(p, p.parameter)
	}
	p.expectOp(")")
	return list
}

// parameter reads [mode] [name] [mode] type [DEFAULT x].
func (p *parser) parameter() (w writtenParameter) {
	w.Mode = p.parameterMode("in")
	ahead := *p
	if ahead.writtenType(); !ahead.isOp(",") && !ahead.isOp(")") && !ahead.isOp("=") && !ahead.is("default") {
		w.Name = p.label()
		w.Mode = p.parameterMode(w.Mode)
	}
	if w.typ = p.writtenType(); p.accept("default") || p.acceptOp("=") {
		w.Default = p.exprText()
	}
	return w
}

// exprText reads an expression and returns its source.
func (p *parser) exprText() string {
	from := p.tok.pos
	p.expr()
	return p.text(from)
}

func (p *parser) parameterMode(otherwise string) string {
	switch {
	case p.accept2("in", "out"):
		return "inout"
	case p.is("in"), p.is("out"), p.is("inout"), p.is("variadic"):
		return p.label()
	}
	return otherwise
}

// typeReference reads name%TYPE or name%ROWTYPE. It reads nothing if something else is there.
func (p *parser) typeReference() (names []string, row bool) {
	ahead := *p
	for more := true; more; more = ahead.acceptOp(".") {
		if ahead.tok.kind == tokParam {
			ahead.tok.kind, ahead.tok.text = tokQuoted, "$"+ahead.tok.text
		}
		names = append(names, ahead.label())
	}
	if !ahead.acceptOp("%") {
		return nil, false
	}
	*p = ahead
	if row = p.accept("rowtype"); !row {
		p.expect("type")
	}
	return names, row
}

func (p *parser) writtenType() writtenType {
	pos := p.tok.pos
	if p.acceptPseudoType() {
		return writtenType{pos, strings.TrimPrefix(strings.ToLower(strings.ReplaceAll(p.text(pos), `"`, "")), "pg_catalog.")}
	}
	if names, _ := p.typeReference(); names == nil {
		defer func(before bool) { p.anyType = before }(p.anyType)
		p.anyType = true
		p.castType()
	}
	return writtenType{pos, p.text(pos)}
}

// acceptPseudoType skips the name of a pseudo-type, if one is next.
func (p *parser) acceptPseudoType() bool {
	ahead := *p
	if ahead.tok.text == "pg_catalog" {
		ahead.advance()
		ahead.expectOp(".")
	}
	if pseudoTypes[ahead.label()] == 0 || ahead.isOp("[") || ahead.isOp(".") {
		return false
	}
	*p = ahead
	return true
}

// writtenType looks a type up.
func (r *resolver) writtenType(w writtenType) pgtype.Type {
	if oid := pseudoTypes[strings.ToLower(w.text)]; oid != 0 {
		return pgtype.Of(oid)
	}
	if name := FoldName(w.text); name == plpgsql.CursorType || strings.HasPrefix(name, "any") && strings.HasSuffix(name, "range") {
		r.unsupported(w.pos, "a parameter or result of type %s", name).WithHint("Name a definite type, or return a set.")
	}
	var names []string
	var row bool
	t := parsePart(r, w.text, func(p *parser) (t pgtype.Type) {
		if names, row = p.typeReference(); names == nil {
			t = p.castType()
		}
		return t
	})
	if names == nil {
		return t
	}
	names = append([]string{"", ""}, names...)
	last := len(names) - 1
	if row {
		last++
	} else if v := r.findVariable(w.pos, names[last-1], names[last]); v != nil {
		return v.Type
	}
	rel := r.relation(&tableRef{pos: w.pos, schema: names[last-2], name: names[last-1], written: true})
	switch {
	case rel == nil:
	case row:
		return pgtype.Of(rel.RowType())
	default:
		if i := r.targetColumn(relationItem(rel, ""), nameAt{w.pos, names[last]}); i >= 0 {
			return rel.Columns[i].Declared()
		}
	}
	return t
}

// parsePart parses a text that is a part of a definition.
func parsePart[T any](r *resolver, text string, parse func(*parser) T) T {
	p := r.schema.parser(text)
	parsed := parse(p)
	if p.end(); p.err != nil && r.err == nil {
		r.err = p.err.At(0)
	}
	r.write = r.write || p.changes
	return parsed
}

// createRoutine reads CREATE FUNCTION and CREATE PROCEDURE.
func (p *parser) createRoutine(replace bool) statement {
	name := p.routineName(p.label())
	if !name.listed {
		p.unexpected()
	}
	f := &Routine{Procedure: name.kind == "procedure", Volatility: "volatile", Parallel: "unsafe"}
	var result writtenType
	if !p.peek().is("null") && !f.Procedure && p.accept("returns") {
		if f.Set = p.accept("table"); f.Set {
			for _, column := range p.parameters() {
				column.Mode = "table"
				name.parameters = append(name.parameters, column)
			}
		} else {
			f.Set = p.accept("setof")
			result = p.writtenType()
		}
	}
	hasBody := false
	for p.tok.kind == tokWord {
		if p.routineBody(f) {
			hasBody = true
		} else if p.accept("language") {
			f.Language = p.language()
		} else {
			p.routineOption()(f)
		}
	}
	if f.Language == "" {
		p.stop(errcode.Newf(errcode.InvalidFunctionDefinition, "no language specified"))
	} else if !hasBody {
		p.stop(errcode.Newf(errcode.InvalidFunctionDefinition, "no function body specified"))
	}
	return routineStatement(func(r *resolver) *Plan { return r.createRoutine(f, name, result, replace) })
}

// routineBody reads the body of a routine, and reports whether one was next.
func (p *parser) routineBody(f *Routine) bool {
	switch {
	case p.accept("as"):
		f.Body = commaList(p, p.stringConstant)[0].name // only languages that are refused have two
	case p.accept("return"):
		f.Language, f.Body = "sql", "SELECT "+p.exprText()
	case p.accept2("begin", "atomic"):
		for f.Language = "sql"; p.err == nil && !p.accept("end"); p.expectOp(";") {
			if p.accept("return") {
				f.Body += "SELECT "
			}
			from := p.tok.pos
			for p.tok.kind != tokEnd && !p.isOp(";") {
				p.advance()
			}
			p.term()
			f.Body += p.text(from) + ";"
		}
	default:
		return false
	}
	return true
}

func (p *parser) language() string {
	name := strings.ToLower(p.tok.text)
	switch {
	case p.tok.kind == tokEnd:
		p.unexpected()
	case name != "sql" && name != "plpgsql":
		p.unsupported(p.tok.pos, "the language %s", name).WithHint("Functions can be written in sql and plpgsql.")
	}
	p.advance()
	return name
}

// routineOption reads an option that CREATE and ALTER have in common, and returns its effect.
func (p *parser) routineOption() func(f *Routine) {
	p.accept("external")
	word, next := p.tok.text, p.peek().text
	switch {
	case p.accept("volatile"), p.accept("stable"), p.accept("immutable"):
		return func(f *Routine) { f.Volatility = word }
	case p.accept("called"), p.accept2("returns", "null"):
		p.expect("on", "null", "input")
		fallthrough
	case p.accept("strict"):
		return func(f *Routine) { f.Strict = word != "called" }
	case p.accept2("security", "definer"), p.accept2("security", "invoker"):
		return func(f *Routine) { f.Definer = next == "definer" }
	case p.accept("leakproof"), p.accept2("not", "leakproof"):
		return func(f *Routine) { f.Leakproof = word != "not" }
	case p.accept2("parallel", "safe"), p.accept2("parallel", "restricted"), p.accept2("parallel", "unsafe"):
		return func(f *Routine) { f.Parallel = next }
	case p.accept("cost"), p.accept("rows"):
		n, err := strconv.ParseFloat(next, 32)
		if err != nil || p.tok.kind != tokInt && p.tok.kind != tokNumber {
			break
		}
		if p.advance(); word == "cost" {
			return func(f *Routine) { f.Cost = n }
		}
		return func(f *Routine) { f.Rows = n }
	case p.accept("set"), p.accept("reset"):
		return p.routineSetting(word == "reset")
	}
	p.unexpected()
	return func(*Routine) {}
}

// routineSetting reads what follows SET or RESET. Local stands for FROM CURRENT until the statement is resolved.
func (p *parser) routineSetting(reset bool) func(f *Routine) {
	s := Setting{Name: p.settingName(), Default: reset}
	if s.Local = p.accept2("from", "current"); !s.Local && !reset {
		if !p.accept("to") {
			p.expectOp("=")
		}
		p.settingValue(&s)
	}
	return func(f *Routine) {
		if f.Settings = filter(f.Settings, func(o Setting) bool { return o.Name != s.Name && s.Name != "all" }); !s.Default {
			f.Settings = append(f.Settings, s)
		}
	}
}

func (p *parser) alterRoutine() statement {
	name := p.routineName(p.label())
	var options []func(*Routine)
	var renamed, schema string
	switch {
	case p.accept2("rename", "to"):
		renamed = p.name()
	case p.accept2("set", "schema"):
		schema = p.name()
	case p.accept2("owner", "to"):
		p.label()
	default:
		for more := true; more; more = p.tok.kind == tokWord && !p.accept("restrict") {
			options = append(options, p.routineOption())
		}
	}
	return routineStatement(func(r *resolver) *Plan {
		return r.alterRoutine("ALTER "+strings.ToUpper(name.kind), name, func(f *Routine) {
			for _, option := range options {
				option(f)
			}
			r.moveRoutine(f, schema, renamed)
		})
	})
}

func (p *parser) dropRoutines() statement {
	kind, ifExists := p.label(), p.ifExists()
	names := commaList(p, func() routineName { return p.routineName(kind) })
	cascade := !p.accept("restrict") && p.accept("cascade")
	return routineStatement(func(r *resolver) *Plan { return r.dropRoutines(names, ifExists, cascade) })
}

// commentOnRoutine reads what follows COMMENT ON.
func (p *parser) commentOnRoutine() statement {
	name, text := p.routineName(p.label()), ""
	if p.expect("is"); !p.accept("null") {
		text = p.stringConstant().name
	}
	return routineStatement(func(r *resolver) *Plan {
		return r.alterRoutine("COMMENT", name, func(f *Routine) { f.Comment = text })
	})
}

// do reads DO.
func (p *parser) do() statement {
	p.expect("do")
	f := &Routine{Name: "inline_code_block", Language: "plpgsql", Volatility: "volatile", Procedure: true, Result: DeclaredType{Name: "void"}, code: &compiled{}}
	language := func() {
		if p.accept("language") && p.language() == "sql" {
			p.stop(errcode.Newf(errcode.FeatureNotSupported, `language "sql" does not support inline code execution`))
		}
	}
	language()
	f.Body = p.stringConstant().name
	language()
	return routineStatement(func(r *resolver) *Plan {
		r.allKnow(0, "DO")
		r.interpreted().Block = f
		return &Plan{Kind: Read, Tag: "DO"}
	})
}

// callProcedure reads CALL.
func (p *parser) callProcedure() statement {
	p.expect("call")
	name := p.tableName()
	c, _ := p.call(name.pos, name.name).(*call)
	if c == nil {
		p.unexpected()
		return nil
	}
	c.schema = name.schema
	return routineStatement(func(r *resolver) *Plan { return r.callProcedure(c) })
}
