package procedural

import (
	"strconv"

	"github.com/quorate/quorate/internal/errcode"
	"github.com/quorate/quorate/internal/value"
	"github.com/quorate/quorate/sqlplan"
	"github.com/quorate/quorate/sqlplan/pgfunc"
	"github.com/quorate/quorate/sqlplan/pgtype"
)

func (in *Interpreter) callKeyed(c pgfunc.Call) (value.Value, error) {
	routine := in.host.Schema().Routines.Keyed(c.Key)
	if routine == nil || len(routine.Arguments()) != len(c.Args) {
		return value.Value{}, errcode.Newf(errcode.UndefinedFunction, "function %s does not exist any more", sqlplan.BareName(c.Key))
	}
	results, err := in.call(routine, c)
	if len(results) == 0 && !routine.Set {
		results = []value.Value{{}}
	}
	if c.Set || routine.Set {
		return pgtype.StoredArray(results), err
	}
	return results[0], err
}

// call executes a routine and returns its results.
func (in *Interpreter) call(routine *sqlplan.Routine, c pgfunc.Call) ([]value.Value, error) {
	schema, f := in.host.Schema(), in.newFrame(routine)
	if f.result = schema.ResultOf(routine, c.Element); f.result.Fields == nil {
		f.result.Fields, _ = pgtype.ReadHeading(c.Heading)
	}
	number := 0
	for _, p := range routine.Parameters {
		var v value.Value
		if p.IsInput() {
			if v = c.Args[0]; v.IsNull() && routine.Strict {
				return nil, nil
			}
		}
		if p.IsInput() || routine.Procedure {
			c.Args = c.Args[1:]
		}
		if !p.IsInput() && routine.Language == "sql" {
			continue
		}
		number++
		parameter := f.define(p.Name, schema.TypeOf(p.Type, c.Element), v)
		if f.scope.variables["$"+strconv.Itoa(number)] = parameter; p.IsOutput() {
			f.outputs = append(f.outputs, parameter)
		}
	}
	err := f.run()
	return f.results, err
}

// run executes the body of the routine.
func (f *frame) run() error {
	if len(f.frames) >= maxDepth {
		return errcode.Newf(errcode.StatementTooComplex, "stack depth limit exceeded").WithHint("At most %d calls can be nested.", maxDepth)
	}
	f.frames = append(f.frames, f)
	defer func() { f.frames[len(f.frames)-1], f.frames = nil, f.frames[:len(f.frames)-1] }()
	if !f.routine.Procedure || len(f.routine.Settings) > 0 {
		defer count(&f.atomic)()
	}
	if len(f.routine.Settings) > 0 {
		restore, err := f.host.Set(f.routine.Settings)
		defer restore()
		if err != nil {
			return err
		}
	}
	if f.routine.Language == "sql" {
		return f.runSQL()
	}
	return f.runProgram()
}

func (f *frame) runSQL() error {
	statements, err := sqlplan.Split(f.routine.Body)
	if err != nil {
		return err
	}
	last := &rows{}
	for i, s := range statements {
		if last, err = f.query(s.Text); err != nil {
			return inContext(err, `SQL function "%s" statement %d`, sqlplan.BareName(f.routine.Name), i+1)
		}
	}
	if f.result.Type.OID == pgtype.Void {
		return nil
	}
	return f.returnRows(last)
}

func (f *frame) runProgram() error {
	program, err := f.routine.Program()
	if err != nil {
		return err
	}
	f.conflict, f.found = program.Conflict, f.define("found", pgtype.Of(pgtype.Bool), value.Bool(false))
	switch err := f.execute(&program.Body); {
	case err != nil && err != errReturn:
		return err
	case f.routine.Set || f.results != nil:
		return nil
	case f.outputs != nil:
		return f.returnOutputs()
	case f.result.Type.OID == pgtype.Void:
		f.results = []value.Value{value.String("")}
		return nil
	}
	return errcode.Newf(errcode.NoReturnStatement, "control reached end of function without RETURN").InContext("PL/pgSQL function %s", f.name())
}

// returnValue adds a result.
func (f *frame) returnValue(d datum) error {
	if pgtype.IsRow(f.result.Type.OID) && !d.val.IsNull() {
		if !pgtype.IsRow(d.typ.OID) {
			return errcode.Newf(errcode.DatatypeMismatch, "cannot return non-composite value from function returning composite type")
		}
		if row, err := pgtype.ReadRow(d.val.Bytes()); err == nil && f.result.Fields != nil && len(row.Fields) != len(f.result.Fields) {
			return errResultColumns(len(row.Fields), len(f.result.Fields))
		}
	}
	v, err := f.convert(d, f.result)
	if err != nil {
		return err
	}
	if f.resultBytes += 8 + len(v.Bytes()); f.resultBytes > maxResultBytes {
		return errcode.Newf(errcode.ProgramLimitExceeded, "the function returns more than %d MiB", maxResultBytes>>20).WithHint("Use a view.")
	}
	f.results = append(f.results, v)
	return nil
}

func errResultColumns(have, want int) error {
	return errcode.Newf(errcode.DatatypeMismatch, "structure of query does not match function result type").
		WithDetail("Number of returned columns (%d) does not match expected column count (%d).", have, want)
}

// returnOutputs adds the present values of the OUT parameters as a result.
func (f *frame) returnOutputs() error {
	if len(f.outputs) == 1 && !f.routine.Procedure {
		return f.returnValue(f.outputs[0].datum)
	}
	row := pgtype.Row{Fields: f.result.Fields}
	for _, v := range f.outputs {
		row.Values = append(row.Values, v.val)
	}
	return f.returnValue(record(row))
}

// returnRows adds the rows of a query as results; only the first if the function returns no set.
func (f *frame) returnRows(r *rows) error {
	whole := !pgtype.IsRow(f.result.Type.OID) || len(r.fields) == 1 && pgtype.IsRow(r.fields[0].Type.OID) && f.routine.Language == "sql"
	if whole && len(r.fields) != 1 {
		return errResultColumns(len(r.fields), 1)
	}
	for row := range r.all {
		d := record(row)
		if whole {
			d = field(row, 0)
		}
		if err := f.returnValue(d); err != nil || !f.routine.Set {
			return err
		}
	}
	return nil
}
