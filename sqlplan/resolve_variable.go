package sqlplan

import (
	"slices"
	"strconv"
	"strings"

	"github.com/quorate/quorate/internal/errcode"
	"github.com/quorate/quorate/sqlplan/pgtype"
)

// Variables are those that a statement of a routine can use. Each one that it uses becomes a parameter of the plan.
type Variables struct {
	// Find returns the type of a variable or of its field, with the fields of a record; nil if there is none. The qualifier is a
	// label, a variable, both with a dot between them, TransitionTable or "". $1 is a name too.
	Find func(qualifier, name string) (*pgtype.Field, error)
	// Conflict is plpgsql.Program.Conflict.
	Conflict string
	// Assign makes SELECT a[i], x return a with x in that place.
	Assign bool
	// Cast makes SELECT x return x as a value of a declared type, unless that is zero.
	Cast pgtype.Type
}

// TransitionTable is the qualifier of a trigger's transition tables, which are arrays of rows.
const TransitionTable = "transition table"

// Variable is a variable that a plan uses, with what Variables.Find has returned.
type Variable struct {
	Qualifier, Name string
	Found           pgtype.Field
}

// frozen returns the variables with which a statement can be planned again after its routine has ended.
func frozen(used []Variable, conflict string) *Variables {
	return &Variables{Conflict: conflict, Find: func(qualifier, name string) (*pgtype.Field, error) {
		if i := variableIndex(used, qualifier, name); i >= 0 {
			return new(used[i].Found), nil
		}
		return nil, nil
	}}
}

func variableIndex(list []Variable, qualifier, name string) int {
	return slices.IndexFunc(list, func(v Variable) bool { return v.Qualifier == qualifier && v.Name == name })
}

// VariableType returns the type in the declaration of a variable.
func (s *Schema) VariableType(text string, o Options) (pgtype.Type, error) {
	r := &resolver{schema: s.along(o.Path), options: o}
	t := r.writtenType(writtenType{text: text})
	if r.err != nil {
		return t, r.err
	}
	return t, nil
}

// findVariable returns a variable, or nil. As in PostgreSQL, definitions have none.
func (r *resolver) findVariable(pos int, qualifier, name string) *pgtype.Field {
	if r.options.Variables == nil || r.own > 0 || r.stored != "" {
		return nil
	}
	found, err := r.options.Variables.Find(qualifier, name)
	if err != nil {
		r.failWith(pos, asError(err))
	}
	return found
}

// variable returns the parameter for a variable, or nil.
func (r *resolver) variable(pos int, qualifier, name string) expr {
	if x := r.inlining[[2]string{qualifier, name}]; x != nil {
		return &inlinedArgument{node: *x.base(), x: x}
	}
	found := r.findVariable(pos, qualifier, name)
	if found == nil {
		return nil
	}
	i := variableIndex(r.variables, qualifier, name)
	if i < 0 {
		i, r.variables, r.params = len(r.variables), append(r.variables, Variable{qualifier, name, *found}), append(r.params, found.Type)
	}
	x := &param{node: node{pos, found.Type}, n: i + 1}
	if found.Type.OID == pgtype.Record && found.Fields != nil {
		x.typ = r.recordType(found.Fields)
	}
	return x
}

// numberedVariable resolves $n in a routine.
func (r *resolver) numberedVariable(x *param) expr {
	if v := r.variable(x.pos, "", "$"+strconv.Itoa(x.n)); v != nil {
		return v
	}
	r.fail(x.pos, errcode.UndefinedParameter, "there is no parameter $%d", x.n)
	return x
}

// inRoutine reports whether names can be variables.
func (r *resolver) inRoutine() bool { return r.options.Variables != nil || r.inlining != nil }

// columnVariable returns the variable that a name stands for. It returns nil if there is none, or if a column comes first.
func (r *resolver) columnVariable(x *columnRef, sc *scope) expr {
	isColumn := false
	for s := sc; s != nil && !isColumn; s = s.parent {
		isColumn = slices.ContainsFunc(s.items, func(item *rangeItem) bool {
			return (x.table == "" || sameName(x.table, item.name)) &&
				slices.ContainsFunc(item.columns, func(c rangeColumn) bool { return sameName(c.name, x.column) })
		})
	}
	v := r.options.Variables
	if !isColumn || v != nil && v.Conflict == "use_variable" {
		return r.variable(x.pos, strings.TrimPrefix(x.schema+"."+x.table, "."), x.column)
	}
	if v != nil && v.Conflict == "error" && r.own == 0 && r.stored == "" {
		if found, _ := v.Find(x.table, x.column); found != nil { // a record without such a field is no conflict
			r.fail(x.pos, errcode.AmbiguousColumn, `column reference "%s" is ambiguous`, strings.TrimPrefix(x.table+"."+x.column, ".")).
				WithDetail("It could refer to either a PL/pgSQL variable or a table column.")
		}
	}
	return nil
}

// variableFields returns what v.* stands for, nil if v is no variable with fields.
func (r *resolver) variableFields(x *star) (items []selectItem) {
	v := r.findVariable(x.pos, "", x.table)
	if v == nil {
		return nil
	}
	if fields, ok := r.schema.Fields(v.Type.OID); ok {
		v.Fields = fields
	}
	for _, f := range v.Fields {
		if field := r.variable(x.pos, x.table, f.Name); field != nil {
			items = append(items, selectItem{x: field, alias: f.Name})
		}
	}
	return items
}

// transitionTable resolves a name in FROM as a transition table. It returns nil if there is none.
func (r *resolver) transitionTable(x *tableRef, alias string, sc *scope) fromItem {
	rows := r.variable(x.pos, TransitionTable, x.name)
	if rows == nil {
		return nil
	}
	// SQLite can index the rows of a subquery for a join, but not those of a function.
	all := &query{core: &selectCore{items: []selectItem{{x: &star{}}}, from: []fromItem{&functionRef{call: &call{name: "unnest", args: []expr{rows}}}}}}
	return r.addSubquery(&subqueryRef{pos: x.pos, sub: all, alias: alias, columns: x.columns, once: true}, r.query(all, nil), sc)
}

// prepareAssignment carries out Variables.Assign and Variables.Cast.
func (r *resolver) prepareAssignment(s statement) {
	if v := r.options.Variables; v.Assign {
		r.assignPart(s)
	} else if v.Cast.OID != 0 {
		item := &s.(*selectStatement).query.core.items[0]
		item.x = &cast{x: item.x, to: v.Cast}
	}
}

func (r *resolver) assignPart(s statement) {
	if x, ok := s.(*selectStatement); ok && x.query.core != nil && len(x.query.core.items) == 2 {
		items := &x.query.core.items
		if part, ok := (*items)[0].x.(*subscript); ok {
			*items = []selectItem{{x: r.newPart(r.expr(part.x, nil), nameAt{}, part.parts, (*items)[1].x)}}
			return
		}
	}
	r.unsupported(0, "this assignment to a part of a variable").WithHint("Assign to a whole element.")
}
