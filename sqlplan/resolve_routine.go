package sqlplan

import (
	"encoding/hex"
	"slices"
	"strconv"
	"strings"

	"github.com/quorate/quorate/internal/errcode"
	"github.com/quorate/quorate/sqlplan/pgfunc"
	"github.com/quorate/quorate/sqlplan/pgtype"
)

// Interpreted is what the interpreter must know about a statement that calls routines or fires their triggers.
type Interpreted struct {
	Block *Routine // of DO
	// Calls is set if SQLite calls the interpreter while it executes the statement.
	Calls bool
	// Repeatable is set for a query that calls a volatile routine, and whose calls depend on nothing but the results of earlier ones.
	Repeatable bool
	Changes    []Change
	// Instead is set if INSTEAD OF triggers make the changes. The statement counts the rows that they return.
	Instead bool
	// Outputs are the arguments of a CALL for OUT parameters, as names; nil for other expressions.
	Outputs [][]string
}

// routineUse is what the resolver knows about the routines of a statement.
type routineUse struct {
	interpretation             *Interpreted       // Plan.Interpreted
	variables                  []Variable         // Plan.Variables
	procedure                  *call              // of CALL
	searched                   []*Relation        // the targets of UPDATE and DELETE
	instead                    *tableRef          // the target in planInstead
	callsRoutine               bool               // the statement calls one by name
	random                     bool               // it calls a built-in function that returns something else each time
	inlining                   map[[2]string]expr // the arguments of the function that is being inlined, by qualifier and name
	expansions, expansionDepth int                // see expand
}

func (r *resolver) interpreted() *Interpreted {
	if r.interpretation == nil {
		r.interpretation = &Interpreted{}
	}
	return r.interpretation
}

// finishRoutines adds to a plan what concerns routines.
func (r *resolver) finishRoutines(plan *Plan) {
	if r.schema.Routines != nil && !plan.Schema && r.schema.callRoutines(r.reads, map[*Relation]bool{}) {
		r.interpreted().Calls = true
	}
	if plan.Explain != nil && !plan.Explain.Options.Analyze {
		r.interpretation = nil // nothing is executed
	}
	if x := r.interpretation; x != nil && !(plan.Schema && r.stored != "") {
		x.Repeatable = plan.Kind == Read && plan.Tableless && !plan.Catalog && !plan.Calls && (r.acts && !r.random || plan.Tag == "CALL")
		plan.Interpreted, plan.OneRow = x, plan.OneRow && !x.Calls
	}
	if r.options.Variables != nil {
		plan.Variables, plan.Reads = r.variables, slices.Concat(r.reads, r.searched)
		if plan.options != nil {
			plan.options.Variables = frozen(r.variables, r.options.Variables.Conflict)
		}
	}
}

// callRoutines reports whether any of the relations is a view that calls routines.
func (s *Schema) callRoutines(relations []*Relation, seen map[*Relation]bool) bool {
	return slices.ContainsFunc(relations, func(rel *Relation) bool {
		if rel == nil || rel.Kind != View || seen[rel] {
			return false
		}
		seen[rel] = true
		var used []*Relation
		for _, name := range rel.references {
			used = append(used, s.Relations[name])
		}
		return strings.Contains(rel.sql, "q_call") || s.callRoutines(used, seen)
	})
}

// routineMatch is a routine that can take the arguments of a call.
type routineMatch struct {
	*Routine
	places  []int  // by argument, the index in Arguments()
	element uint32 // what polymorphic types stand for
	score   int
}

// matchRoutine returns how a routine can take resolved arguments, or nil.
func (r *resolver) matchRoutine(f *Routine, x *call) *routineMatch {
	m, parameters := &routineMatch{Routine: f}, f.Arguments()
	last := len(parameters) - 1
	spread := last >= 0 && parameters[last].Mode == "variadic" && !x.variadic
	var elements []pgtype.Type
	for i, a := range x.args {
		place := i
		if name := x.argumentName(i); name != "" {
			place = slices.IndexFunc(parameters, func(p Parameter) bool { return p.Name == name })
			if place < 0 || slices.Contains(m.places, place) {
				return nil
			}
		} else if spread {
			place = min(i, last)
		} else if i > last {
			return nil
		}
		m.places = append(m.places, place)
		declared, have := parameters[place].Type, a.base().typ.OID
		want, isArray := r.schema.valueType(declared, 0).OID, declared.isAnyArray()
		if spread && place == last {
			want, isArray = scalar(want), false
			m.score--
		}
		switch {
		case declared.isPolymorphic() && have != pgtype.Unknown:
			if isArray {
				have = pgtype.ElementOf(have)
			}
			if have == 0 || declared.Name == "anyenum" && !pgtype.IsEnum(have) ||
				len(elements) > 0 && have != elements[0].OID && !strings.HasPrefix(declared.Name, "anycompatible") {
				return nil
			}
			elements = append(elements, pgtype.Of(have))
		case declared.isPolymorphic(), want == pgtype.Record && pgtype.IsRow(have), have == pgtype.Record && pgtype.IsRow(want):
		default:
			score := r.match(&pgfunc.Function{Args: []uint32{want}}, &call{args: []expr{a}})
			if score < 0 {
				return nil
			}
			m.score += score
		}
	}
	for i, p := range parameters {
		if p.Default == "" && !slices.Contains(m.places, i) {
			return nil
		}
	}
	if elements != nil {
		t, ok := commonType(elements)
		if m.element = t.OID; !ok {
			return nil
		}
	}
	return m
}

// chooseRoutine returns the routine that a call means. It returns nil if there is none, or if a built-in function fits as well.
func (r *resolver) chooseRoutine(x *call, sc *scope) (best *routineMatch) {
	candidates := r.routinesNamed(x.schema, x.name)
	if len(candidates) == 0 || r.own > 0 || x.own || x.keyword || x.star {
		return nil
	}
	for i, a := range x.args {
		x.args[i] = r.expr(a, sc)
	}
	unique := true
	for _, f := range candidates {
		if m := r.matchRoutine(f, x); m != nil && (best == nil || m.score >= best.score) {
			best, unique = m, best == nil || m.score > best.score
		}
	}
	if best == nil || r.err != nil {
		return nil
	}
	for _, f := range pgfunc.Lookup(x.name, r.level()) {
		if x.schema == "" && x.names == nil && r.match(f, x) >= max(best.score, 0) {
			return nil
		}
	}
	switch shown := x.name + "(" + typeList(x.args) + ")"; {
	case !unique:
		r.fail(x.pos, errcode.AmbiguousFunction, "function %s is not unique", shown).WithHint("Add casts to the arguments.")
	case best.Procedure && x != r.procedure:
		r.fail(x.pos, errcode.WrongObjectType, "%s is a procedure", shown).WithHint("To call a procedure, use CALL.")
	case !best.Procedure && x == r.procedure:
		r.fail(x.pos, errcode.WrongObjectType, "%s is not a procedure", shown).WithHint("To call a function, use SELECT.")
	case best.Result.Name == "trigger":
		r.fail(x.pos, errcode.FeatureNotSupported, "trigger functions can only be called as triggers")
	case best.element == 0 && slices.ContainsFunc(best.Parameters, func(p Parameter) bool { return p.Type.isPolymorphic() }):
		r.fail(x.pos, errcode.DatatypeMismatch, "could not determine polymorphic type because input has type unknown")
	}
	r.aggregateClauses(x, &pgfunc.Function{}, sc)
	return best
}

// routineArguments returns a value for each parameter in Arguments().
func (r *resolver) routineArguments(x *call, m *routineMatch) (args []expr) {
	for place, p := range m.Arguments() {
		t := r.schema.TypeOf(p.Type, m.element)
		switch i := slices.Index(m.places, place); {
		case i < 0:
			args = append(args, r.coerceDeclared(r.parameterDefault(p), t, assigned))
		case p.Mode == "variadic" && !x.variadic:
			args = append(args, r.arrayValue(&arrayList{node: node{pos: x.pos}, items: x.args[i:]}, elementOf(r.schema.valueType(p.Type, m.element)), nil))
		case t.OID == pgtype.Record:
			args = append(args, x.args[i])
		default:
			args = append(args, r.coerceDeclared(x.args[i], t, implicit))
		}
	}
	return args
}

// emitRoutine returns the call of q_call or q_call_set, with the type of one result.
func (r *resolver) emitRoutine(function string, x *call, m *routineMatch) *emitCall {
	result, heading := r.schema.ResultOf(m.Routine, m.element), ""
	if result.Type.OID == pgtype.Record && result.Fields != nil {
		result.Type = r.recordType(result.Fields)
	} else if x.definition != nil {
		heading = pgtype.Heading(x.definition)
	}
	volatile := m.Volatility == "volatile"
	r.interpreted().Calls, r.callsRoutine, r.acts, r.volatile = true, true, r.acts || volatile, r.volatile || volatile
	args := []expr{text(x.pos, m.Key), integer(x.pos, int64(m.element)), text(x.pos, heading)}
	return &emitCall{node: node{x.pos, result.Type}, name: function, args: append(args, r.routineArguments(x, m)...)}
}

// routineCall resolves the call of a user-defined function in an expression. It returns nil for other functions.
func (r *resolver) routineCall(x *call, sc *scope) expr {
	m := r.chooseRoutine(x, sc)
	switch {
	case r.err != nil:
		return x
	case m == nil:
		return nil
	case m.Set:
		r.fail(x.pos, errcode.FeatureNotSupported, "set-returning functions are not allowed here").WithHint("Write %s() in FROM.", x.name)
		return x
	case r.inlining != nil || sc != nil && sc.bare && !r.inDefault:
		return r.inlineRoutine(x, m)
	}
	return r.emitRoutine("q_call", x, m)
}

// routineParts is setParts for user-defined functions. In FROM, each returns a set.
func (r *resolver) routineParts(x *call, sc *scope) (parts []setPart, ok bool) {
	inFrom := sc.clause == lateralClause
	if !inFrom && !slices.ContainsFunc(r.routinesNamed(x.schema, x.name), func(f *Routine) bool { return f.Set }) {
		return nil, false
	}
	m := r.chooseRoutine(x, sc)
	if r.err != nil || m == nil || !m.Set && !inFrom {
		return nil, r.err != nil
	}
	results := r.emitRoutine("q_call_set", x, m)
	// SQLite computes a subquery once, unless it uses other tables.
	once := &query{core: &selectCore{items: []selectItem{{x: results}}}, cols: []outColumn{{emit: "results"}}}
	part := setPart{typ: results.typ, array: &subquery{node: node{x.pos, pgtype.Type{OID: pgtype.ArrayOf(results.typ.OID), Mod: results.typ.Mod}}, sub: once, single: true}, column: -1}
	if outputs := m.Outputs(); len(outputs) == 1 && !pgtype.IsRow(part.typ.OID) {
		part.name, part.out = outputs[0].Name, outputs[0].Name != ""
	}
	return []setPart{part}, true
}

// callProcedure plans CALL as SELECT * FROM procedure(…).
func (r *resolver) callProcedure(x *call) *Plan {
	written := slices.Clone(x.args)
	r.procedure = x
	m := r.chooseRoutine(x, nil)
	if m == nil {
		r.fail(x.pos, errcode.UndefinedFunction, "procedure %s with such arguments does not exist", x.name)
		return &Plan{}
	}
	plan := r.plan(&selectStatement{&query{core: &selectCore{items: []selectItem{{x: &star{}}}, from: []fromItem{&functionRef{pos: x.pos, call: x}}}}})
	for place, p := range m.Parameters {
		var names []string
		if i := slices.Index(m.places, place); i >= 0 {
			if ref, ok := written[i].(*columnRef); ok {
				names = filter([]string{ref.table, ref.column}, func(name string) bool { return name != "" })
			}
		}
		if p.IsOutput() {
			r.interpreted().Outputs = append(r.interpreted().Outputs, names)
		}
	}
	if plan.Tag = "CALL"; r.interpreted().Outputs == nil {
		plan.Columns = nil
	}
	return plan
}

// maxExpansions limits how often a statement is extended by the text of a default or a body. Such texts can call each other.
const maxExpansions, maxExpansionDepth = 10_000, 8

// expand counts such a text until the result is called.
func (r *resolver) expand() (done func()) {
	r.expansions++
	if r.expansionDepth++; r.expansions > maxExpansions || r.expansionDepth > maxExpansionDepth {
		r.fail(0, errcode.StatementTooComplex, "the definitions of the functions are nested too deeply")
	}
	return func() { r.expansionDepth-- }
}

// inlinedMark returns the comment by which a declaration says that it has the body of a function.
func inlinedMark(f *Routine) string { return "/*function " + hex.EncodeToString([]byte(f.Key)) + "*/" }

// inlineRoutine replaces a call by the function's body. Indexes, generated columns and CHECKs need that, because all members compute
// them.
func (r *resolver) inlineRoutine(x *call, m *routineMatch) expr {
	defer r.expand()()
	body := r.soleExpression(m.Routine)
	if body == nil {
		r.unsupported(x.pos, "%s() in an index, a generated column or a CHECK", x.name).
			WithHint("A function there must consist of one SELECT or RETURN of an expression. Otherwise use a trigger.")
		return x
	}
	args := r.routineArguments(x, m)
	defer func(outer map[[2]string]expr) { r.inlining = outer }(r.inlining)
	r.inlining = make(map[[2]string]expr)
	given := &logical{node: node{x.pos, boolType()}, op: "AND"}
	for i, p := range m.Arguments() {
		if r.err == nil && len(r.print(func(p *printer) { p.expr(args[i]) })) > len(r.src)+4096 { // each use repeats it
			r.fail(x.pos, errcode.StatementTooComplex, "the calls of %s() are nested too deeply", x.name)
		}
		for _, name := range [][2]string{{"", p.Name}, {BareName(m.Name), p.Name}, {"", "$" + strconv.Itoa(i+1)}} {
			r.inlining[name] = args[i]
		}
		given.args = append(given.args, &isTest{x: args[i], not: true, what: "NULL"})
	}
	t := r.schema.valueType(m.Result, m.element)
	body = r.coerce(r.expr(body, nil), t, explicit)
	if m.Strict && len(args) > 0 {
		body = &caseExpr{node: node{x.pos, t}, whens: []when{{given, body}}}
	}
	return &insertion{node: node{x.pos, t}, parts: []string{"(" + inlinedMark(m.Routine), ")"}, x: body}
}

// soleExpression returns the expression of a function that does nothing but return one, or nil.
func (r *resolver) soleExpression(f *Routine) expr {
	p := r.schema.parser(f.Body)
	if f.Language == "sql" {
		p.expect("select")
	} else {
		p.expect("begin", "return")
	}
	x := p.expr()
	if p.acceptOp(";"); f.Language != "sql" {
		p.expect("end")
		p.acceptOp(";")
	}
	if p.end(); p.err != nil {
		return nil
	}
	return x
}
