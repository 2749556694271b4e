package procedural

import (
	"slices"
	"strings"

	"github.com/quorate/quorate/internal/errcode"
	"github.com/quorate/quorate/internal/value"
	"github.com/quorate/quorate/sqlplan"
	"github.com/quorate/quorate/sqlplan/plpgsql"
)

// act executes the action of a statement.
func (f *frame) act(action any) error {
	switch s := action.(type) {
	case *plpgsql.Block:
		return f.block(s)
	case *plpgsql.Assign:
		return f.assignment(s)
	case *plpgsql.If:
		return f.choose(s)
	case *plpgsql.Loop:
		return f.loop(s)
	case *plpgsql.Exit:
		if holds, err := f.holds(s.When); !holds {
			return err
		}
		return jump{s}
	case *plpgsql.Return:
		return f.returnStatement(s)
	case *plpgsql.Run:
		return f.runStatement(s)
	case *plpgsql.Raise:
		return f.raise(s)
	case *plpgsql.Assert:
		return f.assert(s)
	case *plpgsql.Diagnostics:
		return f.diagnostics(s)
	case *plpgsql.Open:
		return f.open(s)
	case *plpgsql.Fetch:
		return f.fetch(s)
	case *plpgsql.Close:
		return f.close(s)
	case *plpgsql.EndTransaction:
		if f.atomic > 0 || f.Nested() {
			return ErrTransactionTermination()
		}
		return f.host.EndTransaction(s.Commit)
	}
	return nil
}

// ErrTransactionTermination returns the error of a COMMIT or ROLLBACK in a place where the transaction cannot end.
func ErrTransactionTermination() error {
	return errcode.Newf(errcode.InvalidTransactionTermination, "invalid transaction termination")
}

func (f *frame) assignment(s *plpgsql.Assign) error {
	text, part := s.Value, s.Target.Subscripts != ""
	if part {
		var names []string
		for _, name := range s.Target.Names {
			names = append(names, sqlplan.QuoteIdentifier(name))
		}
		text = strings.Join(names, ".") + s.Target.Subscripts + ", " + text
	}
	d, err := oneValue(f.planAndRun(f.static("SELECT "+text, part)))
	if err != nil {
		return err
	}
	return f.assign(s.Target.Names, d)
}

func (f *frame) returnStatement(s *plpgsql.Return) error {
	switch {
	case s.Query != nil:
		r, err := f.selectRows(s.Query)
		if err != nil {
			return err
		}
		f.counted(r.Rows.Len())
		return f.returnRows(r)
	case s.Value != "":
		d, err := f.evaluate(s.Value)
		if err == nil {
			err = f.returnValue(d)
		}
		if err != nil || s.Next {
			return err
		}
	case s.Next:
		return f.returnOutputs()
	}
	return errReturn
}

// counted sets ROW_COUNT and FOUND.
func (f *frame) counted(rows int) { f.rowCount, f.found.val = int64(rows), value.Bool(rows > 0) }

func (f *frame) runStatement(s *plpgsql.Run) error {
	r, err := f.runQuery(&s.Query)
	if err != nil {
		return err
	}
	n, changes := r.Rows.Len(), slices.Contains([]string{"INSERT", "UPDATE", "DELETE", "MERGE"}, r.plan.Tag)
	if r.plan.Columns == nil {
		n = int(r.Affected)
	}
	if f.rowCount = int64(n); !s.Query.Dynamic && (changes || r.plan.Tag == "SELECT") {
		f.counted(n)
	}
	switch {
	case r.plan.Tag == "CALL" && !s.Query.Dynamic:
		return f.assignOutputs(r)
	case s.Into == nil && (s.Discard || r.plan.Columns == nil):
		return nil
	case s.Into == nil:
		return errcode.Newf(errcode.SyntaxError, "query has no destination for result data").WithHint("Use PERFORM to discard the result.")
	case r.plan.Columns == nil:
		return errcode.Newf(errcode.SyntaxError, "INTO used with a command that cannot return data")
	case n == 0 && s.Strict:
		return errcode.Newf(errcode.NoDataFound, "query returned no rows")
	case n > 1 && (s.Strict || changes && !s.Query.Dynamic):
		return errcode.Newf(errcode.TooManyRows, "query returned more than one row")
	}
	return f.assignRow(s.Into, r.first())
}

// assignOutputs gives the result of a CALL to the variables that are its arguments.
func (f *frame) assignOutputs(r *rows) error {
	for i, names := range r.plan.Interpreted.Outputs {
		if names == nil {
			return errcode.Newf(errcode.SyntaxError, `the argument for the output parameter "%s" is not a variable`, r.fields[i].Name)
		}
		if err := f.assign(names, field(r.first(), i)); err != nil {
			return err
		}
	}
	return nil
}
