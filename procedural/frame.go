package procedural

import (
	"fmt"
	"slices"
	"strings"

	"github.com/quorate/quorate/internal/errcode"
	"github.com/quorate/quorate/internal/value"
	"github.com/quorate/quorate/sqlplan"
	"github.com/quorate/quorate/sqlplan/pgtype"
	"github.com/quorate/quorate/sqlplan/plpgsql"
)

// frame is a running routine.
type frame struct {
	*Interpreter
	routine  *sqlplan.Routine
	at       *plpgsql.Statement // nil in SQL
	conflict string             // see plpgsql.Program
	scope    *scope
	tables   map[string]datum // the transition tables
	outputs  []*variable
	found    *variable
	rowCount int64          // of the last statement
	handled  *errcode.Error // by the innermost handler that is running
	located  *errcode.Error // the error that has got its line of context

	result      pgtype.Field // the type of results
	results     []value.Value
	resultBytes int
}

// scope has the variables of a routine, a block or a loop.
type scope struct {
	outer     *scope
	label     string
	variables map[string]*variable
}

type variable struct {
	datum
	name    string
	notNull bool
	domain  uint32  // with which it was declared, or 0
	cursor  *cursor // if it is one
}

func (in *Interpreter) newFrame(routine *sqlplan.Routine) *frame {
	f := &frame{Interpreter: in, routine: routine, conflict: "use_column"}
	f.enter(sqlplan.BareName(routine.Name))
	return f
}

// enter begins a scope, until leave is called.
func (f *frame) enter(label string) (leave func()) {
	outer := f.scope
	f.scope = &scope{outer, label, make(map[string]*variable)}
	return func() { f.scope = outer }
}

func (f *frame) define(name string, t pgtype.Type, v value.Value) *variable {
	var domain uint32
	if pgtype.IsUserDefined(t.OID) {
		t, domain = f.host.Schema().Types.BaseType(t)
	}
	f.scope.variables[name] = &variable{datum: datum{t, v}, name: name, domain: domain}
	return f.scope.variables[name]
}

// name returns the routine as the context of an error names it.
func (f *frame) name() string {
	if f.routine.Key == "" {
		return f.routine.Name
	}
	return f.host.Schema().Signature(f.routine)
}

// context returns the line of context for the running statement.
func (f *frame) context() string {
	if f.at == nil {
		return fmt.Sprintf(`SQL function "%s"`, sqlplan.BareName(f.routine.Name))
	}
	return fmt.Sprintf("PL/pgSQL function %s line %d at %s", f.name(), f.at.Line, f.at.Name)
}

// find returns the variable with which a dotted name begins, or nil, and the rest of the name.
func (f *frame) find(names ...string) (v *variable, fields []string) {
	for s := f.scope; s != nil; s = s.outer {
		if v := s.variables[names[0]]; v != nil && (len(names) == 1 || pgtype.IsRow(v.typ.OID)) {
			return v, names[1:]
		}
		if len(names) > 1 && s.label == names[0] && s.variables[names[1]] != nil {
			return s.variables[names[1]], names[2:]
		}
	}
	return nil, nil
}

// read returns the value of a name in an SQL statement (sqlplan.Variables.Find).
func (f *frame) read(qualifier, name string) (d datum, found bool, err error) {
	names := append(strings.Split(qualifier, "."), name)
	switch qualifier {
	case sqlplan.TransitionTable:
		d, found = f.tables[name]
		return d, found, nil
	case "":
		names = names[1:]
	}
	v, fields := f.find(names...)
	switch {
	case v == nil || len(fields) > 1:
		return d, false, nil
	case len(fields) == 0:
		return v.datum, true, nil
	}
	row, i, err := f.findField(v.datum, qualifier, name)
	if err != nil {
		return d, false, err
	}
	return field(row, i), true, nil
}

// findField returns the row in a variable, and the index of a field.
func (f *frame) findField(d datum, variable, name string) (row pgtype.Row, i int, err error) {
	if d.val.IsNull() && d.typ.OID == pgtype.Record {
		return row, 0, errcode.Newf(errcode.ObjectNotInPrerequisiteState, `record "%s" is not assigned yet`, variable)
	}
	if row, err = f.rowOf(d); err != nil {
		return row, 0, err
	}
	if i = slices.IndexFunc(row.Fields, func(f pgtype.Field) bool { return f.Name == name }); i < 0 {
		err = errcode.Newf(errcode.UndefinedColumn, `record "%s" has no field "%s"`, variable, name)
	}
	return row, i, err
}

// assign gives a variable or one of its fields a value.
func (f *frame) assign(names []string, d datum) error {
	v, fields := f.find(names...)
	if v == nil {
		return errcode.Newf(errcode.SyntaxError, `"%s" is not a known variable`, strings.Join(names, "."))
	}
	whole, err := f.withField(v.datum, v.name, fields, d)
	if err == nil {
		err = f.checkDomain(datum{v.typ, whole}, v.domain)
	}
	if err != nil {
		return err
	}
	if whole.IsNull() && v.notNull {
		return errcode.Newf(errcode.NullValueNotAllowed, `null value cannot be assigned to variable "%s" declared NOT NULL`, v.name)
	}
	v.val = whole
	return nil
}

// withField returns the value called name with d at the end of a path of fields.
func (f *frame) withField(whole datum, name string, path []string, d datum) (value.Value, error) {
	if len(path) == 0 {
		return f.convert(d, pgtype.Field{Type: whole.typ})
	}
	row, i, err := f.findField(whole, name, path[0])
	if err != nil {
		return value.Value{}, err
	}
	row.Values[i], err = f.withField(field(row, i), path[0], path[1:], d)
	return row.Stored(), err
}

// assignRow gives a row to a row variable, or its values to a list of variables.
func (f *frame) assignRow(targets []plpgsql.Target, row pgtype.Row) error {
	if v, fields := f.find(targets[0].Names...); len(targets) == 1 && v != nil && len(fields) == 0 && pgtype.IsRow(v.typ.OID) {
		return f.assign(targets[0].Names, record(row))
	}
	for i, t := range targets {
		if err := f.assign(t.Names, field(row, i)); err != nil {
			return err
		}
	}
	return nil
}

// declare defines a variable of a block.
func (f *frame) declare(d *plpgsql.Declaration) (err error) {
	if d.Alias != nil {
		v, fields := f.find(d.Alias...)
		if v == nil || len(fields) > 0 {
			return errcode.Newf(errcode.FeatureNotSupported, "an alias for a field is not supported")
		}
		f.scope.variables[d.Name] = v
		return nil
	}
	if strings.EqualFold(d.Type, plpgsql.CursorType) {
		f.define(d.Name, pgtype.Of(pgtype.Text), value.String(d.Name)).cursor = &cursor{Declaration: d, scope: f.scope}
		return nil
	}
	var initial datum
	if d.Default != "" {
		if initial, err = f.evaluate(d.Default); err != nil {
			return err
		}
	}
	return f.declareWith(d, initial)
}

func (f *frame) declareWith(d *plpgsql.Declaration, initial datum) error {
	t, err := f.host.Schema().VariableType(d.Type, f.options())
	if err != nil {
		return err
	}
	f.define(d.Name, t, value.Value{}).notNull = d.NotNull
	return f.assign([]string{d.Name}, initial)
}
