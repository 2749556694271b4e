package procedural

import (
	"errors"
	"slices"
	"strconv"
	"strings"

	"github.com/quorate/quorate/internal/errcode"
	"github.com/quorate/quorate/internal/value"
	"github.com/quorate/quorate/sqlplan"
	"github.com/quorate/quorate/sqlplan/pgtime"
	"github.com/quorate/quorate/sqlplan/pgtype"
	"github.com/quorate/quorate/sqlplan/plpgsql"
)

// rows is the result of a statement.
type rows struct {
	value.Result
	plan   *sqlplan.Plan
	fields []pgtype.Field
}

// all iterates over the rows.
func (r *rows) all(yield func(pgtype.Row) bool) {
	cursor := r.Rows.Cursor()
	for range r.Rows.Len() {
		row := pgtype.Row{Fields: r.fields, Values: slices.Clone(cursor.Next()[:len(r.fields)])}
		for i, v := range row.Values {
			if pgtype.IsReg(r.fields[i].Type.OID) && v.Kind() == value.Text { // a result has the name after the number
				number, _, _ := strings.Cut(v.Text(), " ")
				oid, _ := strconv.ParseInt(number, 10, 64)
				row.Values[i] = value.Int(oid)
			}
		}
		if !yield(row) {
			return
		}
	}
}

// first returns the first row, or one of NULLs.
func (r *rows) first() pgtype.Row {
	for row := range r.all {
		return row
	}
	return nullRow(r.fields)
}

// planCache has the plans of routines' statements for one schema.
type planCache struct {
	schema *sqlplan.Schema
	plans  map[planKey]*sqlplan.Plan
	bytes  int
}

// planKey has all that a plan depends on, but for the types of its variables.
type planKey struct {
	routine    *sqlplan.Routine
	at         *plpgsql.Statement
	text, zone string
	style      pgtime.Style
	path       sqlplan.SearchPath
}

// planCacheBytes is the approximate size at which the cache is emptied.
const planCacheBytes = 4 << 20

// options returns those for planning with the present variables.
func (f *frame) options() sqlplan.Options {
	o := f.host.Options()
	o.Variables = &sqlplan.Variables{Conflict: f.conflict, Find: func(qualifier, name string) (*pgtype.Field, error) {
		d, found, err := f.read(qualifier, name)
		if !found {
			return nil, err
		}
		return new(shapeOf(d)), nil
	}}
	return o
}

// shapeOf returns the type of a value, with the fields of a record.
func shapeOf(d datum) pgtype.Field {
	shape := pgtype.Field{Type: d.typ}
	if d.typ.OID == pgtype.Record && !d.val.IsNull() {
		if row, err := pgtype.ReadRow(d.val.Bytes()); err == nil {
			shape.Fields = row.Fields
		}
	}
	return shape
}

// planner returns the plan of a statement for the present schema, with its parameters.
type planner func() (*sqlplan.Plan, []value.Value, error)

// static returns the planner of a statement in the routine's text. assign is sqlplan.Variables.Assign.
func (f *frame) static(text string, assign bool) planner {
	return func() (*sqlplan.Plan, []value.Value, error) {
		schema, o := f.host.Schema(), f.options()
		if f.plans.schema != schema || f.plans.bytes > planCacheBytes {
			f.plans = planCache{schema: schema, plans: make(map[planKey]*sqlplan.Plan)}
		}
		key := planKey{f.routine, f.at, text, o.TimeZone, o.Style, o.Path}
		if plan := f.plans.plans[key]; plan != nil {
			if params, ok := f.parameters(plan); ok {
				return plan, params, nil
			}
		}
		o.Variables.Assign = assign
		plan, err := schema.Plan(text, o)
		if err != nil {
			return nil, nil, err
		}
		f.plans.plans[key] = plan
		f.plans.bytes += 1024 + len(f.routine.Body) + len(plan.SQL) // the key keeps the body of a DO
		params, _ := f.parameters(plan)
		return plan, params, nil
	}
}

// parameters returns the values of a plan's variables. ok is false if they have other types now.
func (f *frame) parameters(plan *sqlplan.Plan) (params []value.Value, ok bool) {
	for _, v := range plan.Variables {
		d, found, _ := f.read(v.Qualifier, v.Name) // planning reports the error
		if !found || d.typ != v.Found.Type || pgtype.Heading(shapeOf(d).Fields) != pgtype.Heading(v.Found.Fields) {
			return nil, false
		}
		params = append(params, d.val)
	}
	return params, true
}

// query executes a statement in the routine's text.
func (f *frame) query(text string) (*rows, error) { return f.planAndRun(f.static(text, false)) }

// dynamicQuery executes statements that see no variables, and returns the result of the last one.
func (f *frame) dynamicQuery(text string, args []datum) (*rows, error) {
	defer count(&f.atomic)()
	statements, err := sqlplan.Split(text)
	last := &rows{plan: &sqlplan.Plan{}}
	for i := 0; i < len(statements) && err == nil; i++ {
		last, err = f.planAndRun(f.dynamic(statements[i].Text, args, 0))
	}
	return last, err
}

// dynamic returns the planner of a statement that sees no variables. cast is sqlplan.Variables.Cast.
func (f *frame) dynamic(text string, args []datum, cast uint32) planner {
	return func() (plan *sqlplan.Plan, params []value.Value, err error) {
		o := f.host.Options()
		o.Variables = &sqlplan.Variables{Cast: pgtype.Of(cast), Find: func(qualifier, name string) (*pgtype.Field, error) {
			if d, found := f.argument(args, qualifier, name); found {
				return new(shapeOf(d)), nil
			}
			return nil, nil
		}}
		if plan, err = f.host.Schema().Plan(text, o); err != nil {
			return nil, nil, err
		}
		for _, v := range plan.Variables {
			d, _ := f.argument(args, v.Qualifier, v.Name)
			params = append(params, d.val)
		}
		return plan, params, nil
	}
}

// argument is read for EXECUTE, which has $1 … and the transition tables.
func (f *frame) argument(args []datum, qualifier, name string) (d datum, found bool) {
	if qualifier == sqlplan.TransitionTable {
		d, found = f.tables[name]
	} else if n, err := strconv.Atoi(strings.TrimPrefix(name, "$")); err == nil && name[0] == '$' && n > 0 && n <= len(args) {
		d, found = args[n-1], true
	}
	return d, found
}

// runQuery executes a statement of PL/pgSQL.
func (f *frame) runQuery(q *plpgsql.Query) (*rows, error) {
	if !q.Dynamic {
		r, err := f.query(q.Text)
		return r, inContext(err, `SQL statement "%s"`, q.Text)
	}
	text, err := f.required(q.Text, pgtype.Text, "query string argument of EXECUTE")
	if err != nil {
		return nil, err
	}
	args, err := f.evaluateAll(q.Using)
	if err != nil {
		return nil, err
	}
	r, err := f.dynamicQuery(text.Text(), args)
	return r, inContext(err, `SQL statement "%s"`, text.Text())
}

// selectRows is runQuery for a statement that must return rows.
func (f *frame) selectRows(q *plpgsql.Query) (*rows, error) {
	r, err := f.runQuery(q)
	if err == nil && r.plan.Columns == nil {
		err = errcode.Newf(errcode.InvalidCursorDefinition, "cannot open %s query as cursor", r.plan.Tag)
	}
	return r, err
}

// planAttempts is how often a statement is planned again because the schema has changed.
const planAttempts = 10

func (f *frame) planAndRun(planner planner) (*rows, error) {
	// As in PostgreSQL, each statement of a volatile function sees what others have committed meanwhile.
	refresh := f.routine.Volatility == "volatile" && !f.Nested()
	for range planAttempts {
		plan, params, err := planner()
		if refresh && (err != nil || !plan.OneRow && (!plan.Tableless || plan.Catalog || plan.Interpreted != nil && !plan.Interpreted.Repeatable)) {
			if err := f.host.Refresh(); err != nil {
				return nil, err
			}
			plan, params, err = planner()
		}
		if err != nil {
			return nil, err
		}
		if r, err := f.runPlan(plan, params); !errors.Is(err, ErrSchemaChanged) {
			return r, err
		}
	}
	return nil, errConcurrentDDL()
}

func (f *frame) runPlan(plan *sqlplan.Plan, params []value.Value) (*rows, error) {
	if f.routine.Volatility != "volatile" && (plan.Tag != "SELECT" || plan.Schema) {
		return nil, errcode.Newf(errcode.FeatureNotSupported, "%s is not allowed in a non-volatile function", plan.Tag)
	}
	if err := f.checkAhead(plan); err != nil {
		return nil, err
	}
	b, err := f.host.Bind(plan, params)
	if err != nil {
		return nil, err
	}
	r := &rows{plan: plan}
	for _, c := range plan.Columns {
		r.fields = append(r.fields, pgtype.Field{Name: c.Name, Type: c.Type})
	}
	r.Result, err = f.Execute(b)
	for i := 0; i < len(plan.Warnings) && err == nil; i++ {
		err = f.notify("notice", &errcode.Error{Code: codeNotice, Message: plan.Warnings[i]})
	}
	return r, err
}

// evaluate returns the value of an expression.
func (f *frame) evaluate(expression string) (datum, error) {
	return oneValue(f.query("SELECT " + expression))
}

func oneValue(r *rows, err error) (datum, error) {
	switch {
	case err != nil:
		return datum{}, err
	case len(r.fields) != 1:
		return datum{}, errcode.Newf(errcode.SyntaxError, "query returned %d columns", len(r.fields))
	case r.Rows.Len() > 1:
		return datum{}, errcode.Newf(errcode.CardinalityViolation, "query returned more than one row")
	}
	return field(r.first(), 0), nil
}

func (f *frame) evaluateAll(expressions []string) (values []datum, err error) {
	values = make([]datum, len(expressions))
	for i := 0; i < len(values) && err == nil; i++ {
		values[i], err = f.evaluate(expressions[i])
	}
	return values, err
}

func (f *frame) evaluateAs(expression string, oid uint32) (value.Value, error) {
	d, err := f.evaluate(expression)
	if err != nil {
		return d.val, err
	}
	return f.convert(d, pgtype.Field{Type: pgtype.Of(oid)})
}

// required is evaluateAs for a value that cannot be NULL.
func (f *frame) required(expression string, oid uint32, what string) (value.Value, error) {
	v, err := f.evaluateAs(expression, oid)
	if err == nil && v.IsNull() {
		err = errcode.Newf(errcode.NullValueNotAllowed, "%s cannot be null", what)
	}
	return v, err
}

// holds reports whether a condition is true, or "".
func (f *frame) holds(condition string) (bool, error) {
	if condition == "" {
		return true, nil
	}
	v, err := f.evaluateAs(condition, pgtype.Bool)
	return err == nil && v.Int() != 0, err
}
