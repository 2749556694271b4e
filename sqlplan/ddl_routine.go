package sqlplan

import (
	"slices"
	"strings"

	"github.com/quorate/quorate/internal/errcode"
)

// defineRoutines returns the plan of changes to routines and triggers. The state machine stores them (sqlfsm/routines.go).
func (r *resolver) defineRoutines(tag string, changes ...RoutineDefinition) *Plan {
	plan := r.schemaPlan(tag, func(p *printer) { p.w(noDefinition) })
	plan.Params, plan.Session = nil, nil
	for _, d := range changes {
		c := TypeChange{Op: DefineRoutine, NewName: d.String()}
		if d.Trigger != nil {
			c.Relation = d.Trigger.Table
		} else if d.IsTemporary() {
			c.Relation = TemporaryPrefix
		}
		plan.Types = append(plan.Types, c)
	}
	plan.routines = r.schema.Routines.With(changes...)
	return plan
}

// maxArguments is the number of arguments that a routine can have, as in PostgreSQL.
const maxArguments = 100

func (r *resolver) routineType(w writtenType) DeclaredType {
	if pseudoTypes[w.text] != 0 {
		return DeclaredType{Name: w.text}
	}
	return r.schema.declared(r.writtenType(w).OID)
}

func (r *resolver) declaredParameters(name routineName) (list []Parameter) {
	if len(name.parameters) > 16*maxArguments {
		r.fail(name.pos, errcode.TooManyColumns, "the function has too many parameters")
		return nil
	}
	for _, w := range name.parameters {
		w.Type = r.routineType(w.typ)
		list = append(list, w.Parameter)
	}
	return list
}

func (r *resolver) invalidRoutine(format string, args ...any) *errcode.Error {
	return r.fail(0, errcode.InvalidFunctionDefinition, format, args...).At(0)
}

func (r *resolver) createRoutine(f *Routine, name routineName, result writtenType, replace bool) *Plan {
	tag := "CREATE " + strings.ToUpper(f.Kind())
	r.allKnow(name.pos, tag)
	r.place(name.tableRef)
	f.Name, f.Parameters = name.name, r.declaredParameters(name)
	r.declareResult(f, result)
	r.checkParameters(f)
	if !IsTemporary(f.Name) && slices.ContainsFunc(f.types(), func(t *DeclaredType) bool { return IsTemporary(t.Table) }) {
		r.unsupported(name.pos, "the type of a temporary table in a permanent function").WithHint("Create the function in pg_temp.")
	}
	r.currentSettings(f)
	if old := r.sameRoutine(f); old == nil {
		f.number = r.schema.Routines.newNumber(f.Name)
		f.Key = freeName(f.Name, func(key string) bool { return r.schema.Routines.Keyed(key) != nil })
	} else if replace {
		r.checkReplacement(old, f)
		f.number, f.Key, f.Comment = old.number, old.Key, old.Comment
	} else {
		r.fail(0, errcode.DuplicateFunction, `function "%s" already exists with same argument types`, BareName(f.Name)).At(0)
	}
	if r.err != nil {
		return &Plan{}
	}
	plan := r.defineRoutines(tag, RoutineDefinition{Number: f.number, Routine: f})
	if !r.options.UncheckedBodies && !r.loading {
		r.checkBody(r.schema.After(plan), plan.routines.Keyed(f.Key))
	}
	return plan
}

// declareResult sets the result type, which follows from the OUT parameters if there are any.
func (r *resolver) declareResult(f *Routine, written writtenType) {
	switch outputs := f.Outputs(); {
	case len(outputs) == 1 && !f.Procedure:
		f.Result = outputs[0].Type
	case len(outputs) > 0:
		f.Result.Name = "record"
	case f.Procedure:
		f.Result.Name = "void"
	case written.text == "":
		r.invalidRoutine("function result type must be specified")
	default:
		f.Result = r.routineType(written)
	}
	if written.text != "" && r.routineType(written) != f.Result {
		r.invalidRoutine("function result type must be %s because of OUT parameters", r.schema.showDeclared(f.Result))
	}
	if f.Result.Name == "trigger" && f.Language == "sql" {
		r.invalidRoutine("SQL functions cannot return type trigger")
	} else if f.Result.Name == "trigger" && len(f.Parameters) > 0 {
		r.invalidRoutine("trigger functions cannot have declared arguments").WithHint("Read the trigger's arguments from TG_ARGV.")
	}
}

func (r *resolver) checkParameters(f *Routine) {
	if len(f.Arguments()) > maxArguments {
		r.fail(0, errcode.ProgramLimitExceeded, "functions cannot have more than %d arguments", maxArguments)
	}
	polymorphic := func(p Parameter) bool { return p.Type.isPolymorphic() }
	if (f.Result.isPolymorphic() || slices.ContainsFunc(f.Parameters, polymorphic)) && !slices.ContainsFunc(f.Inputs(), polymorphic) {
		r.invalidRoutine("cannot determine result data type").WithDetail("A polymorphic result needs a polymorphic argument.")
	}
	families := map[bool]bool{}
	for _, t := range filter(f.types(), (*DeclaredType).isPolymorphic) {
		families[strings.HasPrefix(t.Name, "anycompatible")] = true
	}
	if len(families) > 1 {
		r.unsupported(0, "anycompatible together with anyelement or anyarray").At(0)
	}
	var before Parameter // the last input
	for i, p := range f.Parameters {
		t := r.schema.valueType(p.Type, 0)
		switch {
		case p.Name != "" && slices.ContainsFunc(f.Parameters[:i], func(o Parameter) bool {
			return o.Name == p.Name && (o.IsInput() && p.IsInput() || o.IsOutput() && p.IsOutput() || f.Language == "plpgsql")
		}):
			r.invalidRoutine(`parameter name "%s" used more than once`, p.Name)
		case !p.IsInput() && p.Default != "":
			r.invalidRoutine("only input parameters can have default values")
		case !p.IsInput():
			continue
		case before.Mode == "variadic":
			r.invalidRoutine("VARIADIC parameter must be the last input parameter")
		case p.Mode == "variadic" && scalar(t.OID) == t.OID && !p.Type.isAnyArray():
			r.invalidRoutine("VARIADIC parameter must be an array")
		case before.Default != "" && p.Default == "":
			r.invalidRoutine("input parameters after one with a default value must also have defaults")
		case p.Default != "" && !polymorphic(p) && r.err == nil:
			apart := r.apart()
			apart.coerce(apart.parameterDefault(p), t, assigned)
			r.err = apart.err
		}
		before = p
	}
}

// apart returns a resolver for an expression that is no part of the plan.
func (r *resolver) apart() *resolver {
	return &resolver{schema: r.schema, zone: r.zone, style: r.style}
}

func (r *resolver) parameterDefault(p Parameter) expr {
	defer func(v *Variables) { r.options.Variables = v }(r.options.Variables)
	defer r.expand()()
	r.options.Variables = nil
	return r.expr(parsePart(r, p.Default, (*parser).expr), nil)
}

// currentSettings resolves SET … FROM CURRENT.
func (r *resolver) currentSettings(f *Routine) {
	for i, s := range f.Settings {
		if s.Local && s.Name != "search_path" {
			r.unsupported(0, "SET %s FROM CURRENT", s.Name).WithHint("Write the value.")
		} else if s.Local {
			f.Settings[i] = Setting{Name: s.Name, Value: r.options.Path.Setting()}
		}
	}
}

func sameTypes(a, b []Parameter) bool {
	return slices.EqualFunc(a, b, func(a, b Parameter) bool { return a.Type == b.Type })
}

// sameRoutine returns the routine with the name and the input types of f, or nil.
func (r *resolver) sameRoutine(f *Routine) *Routine {
	for _, other := range r.schema.Routines.orNone().names[f.Name] {
		if sameTypes(other.Inputs(), f.Inputs()) {
			return other
		}
	}
	return nil
}

// checkReplacement refuses what CREATE OR REPLACE cannot change, because callers rely on it.
func (r *resolver) checkReplacement(old, f *Routine) {
	refuse := func(format string, args ...any) {
		r.invalidRoutine(format, args...).WithHint("Use DROP %s %s first.", strings.ToUpper(old.Kind()), r.schema.Signature(old))
	}
	if old.Procedure != f.Procedure {
		r.fail(0, errcode.WrongObjectType, "cannot change routine kind").WithDetail(`"%s" is a %s.`, old.Name, old.Kind()).At(0)
	}
	if old.Result != f.Result || old.Set != f.Set || f.Result.Name == "record" && !slices.Equal(old.Outputs(), f.Outputs()) {
		refuse("cannot change return type of existing function")
	}
	inputs := f.Inputs()
	for i, p := range old.Inputs() {
		if p.Name != "" && p.Name != inputs[i].Name {
			refuse(`cannot change name of input parameter "%s"`, p.Name)
		} else if p.Default != "" && inputs[i].Default == "" {
			refuse("cannot remove parameter defaults from existing function")
		}
	}
	if old.Body == f.Body {
		return
	}
	for _, rel := range r.schema.mentioning(inlinedMark(old)) {
		r.unsupported(0, "replacing a function that an index, a generated column or a CHECK uses").
			WithHint("Drop that part of %s first, and add it again afterwards.", rel.Name).At(0)
	}
}

// routinesNamed returns the routines that a name can mean. Those of a later schema in the path are left out if an earlier one has
// a routine with the same input types.
func (r *resolver) routinesNamed(schema, name string) (found []*Routine) {
	if r.schema.Routines == nil {
		return nil
	}
	for _, stored := range r.schema.path.candidates(schema, name) {
		for _, f := range r.schema.Routines.names[stored] {
			if !slices.ContainsFunc(found, func(o *Routine) bool { return sameTypes(o.Inputs(), f.Inputs()) }) {
				found = append(found, f)
			}
		}
	}
	return found
}

// routine finds the routine that a statement is about.
func (r *resolver) routine(name routineName) *Routine {
	written := &Routine{Name: name.name, Parameters: r.declaredParameters(name)}
	found := filter(r.routinesNamed(name.schema, name.name), func(f *Routine) bool {
		return !name.listed || sameTypes(f.Inputs(), written.Inputs()) || sameTypes(f.Arguments(), written.Parameters)
	})
	switch {
	case len(found) == 0 && !name.listed:
		r.fail(0, errcode.UndefinedFunction, `could not find a %s named "%s"`, name.kind, name.name).At(0)
	case len(found) == 0:
		r.fail(0, errcode.UndefinedFunction, "%s %s does not exist", name.kind, r.schema.Signature(written)).At(0)
	case len(found) > 1:
		r.fail(0, errcode.AmbiguousFunction, `%s name "%s" is not unique`, name.kind, name.name).WithHint("Add the types of its arguments.").At(0)
	case name.kind != "routine" && name.kind != found[0].Kind():
		r.fail(0, errcode.WrongObjectType, "%s is not a %s", r.schema.Signature(found[0]), name.kind).At(0)
	default:
		return found[0]
	}
	return nil
}

func (r *resolver) alterRoutine(tag string, name routineName, change func(f *Routine)) *Plan {
	f := r.routine(name)
	if f == nil {
		return &Plan{}
	}
	f = new(*f)
	change(f)
	r.currentSettings(f)
	if other := r.sameRoutine(f); other != nil && other.number != f.number {
		r.fail(0, errcode.DuplicateFunction, "function %s already exists", r.schema.Signature(f)).At(0)
	}
	return r.defineRoutines(tag, RoutineDefinition{Number: f.number, Routine: f})
}

// moveRoutine gives a routine another schema or another name, unless they are "".
func (r *resolver) moveRoutine(f *Routine, schema, name string) {
	if schema != "" {
		to := &tableRef{schema: schema, name: BareName(f.Name), written: true}
		if r.place(to); IsTemporary(to.name) != IsTemporary(f.Name) {
			r.unsupported(0, "moving a function into or out of pg_temp")
		}
		f.Name = to.name
	}
	if name != "" {
		f.Name = beside(f.Name, name)
	}
}
