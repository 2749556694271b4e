package procedural

import (
	"cmp"
	"slices"
	"strings"

	"github.com/quorate/quorate/internal/errcode"
	"github.com/quorate/quorate/internal/value"
	"github.com/quorate/quorate/sqlplan/pgtype"
	"github.com/quorate/quorate/sqlplan/plpgsql"
)

// The codes of messages that are no errors.
const codeNotice, codeWarning errcode.Code = "00000", "01000"

type notice struct {
	level   string
	message *errcode.Error
	bytes   int // with the notices before it
}

// notify sends a message to the client.
func (in *Interpreter) notify(level string, e *errcode.Error) error {
	if !in.Nested() {
		return in.host.Notice(level, e)
	}
	n := notice{level, e, 64 + len(e.Message) + len(e.Detail) + len(e.Hint)}
	if len(in.notices) > 0 {
		n.bytes += in.notices[len(in.notices)-1].bytes
	}
	if n.bytes > maxNoticeBytes {
		return errcode.Newf(errcode.ProgramLimitExceeded, "the notices of the statement take more than %d MiB", maxNoticeBytes>>20)
	}
	in.notices = append(in.notices, n)
	return nil
}

// errorField returns a field of an error by its name in RAISE or in GET STACKED DIAGNOSTICS.
func errorField(e *errcode.Error, name string) *string {
	switch name {
	case "errcode", "returned_sqlstate":
		return (*string)(&e.Code)
	case "message", "message_text":
		return &e.Message
	case "detail", "pg_exception_detail":
		return &e.Detail
	case "hint", "pg_exception_hint":
		return &e.Hint
	case "column", "column_name":
		return &e.Column
	case "constraint", "constraint_name":
		return &e.Constraint
	case "datatype", "pg_datatype_name":
		return &e.DataType
	case "table", "table_name":
		return &e.Table
	case "schema", "schema_name":
		return &e.Schema
	}
	return &e.Context
}

func (f *frame) raise(s *plpgsql.Raise) error {
	if s.Level == "" {
		return cmp.Or(f.handled, errcode.Newf(errcode.NoActiveHandler, "RAISE without parameters cannot be used outside an exception handler"))
	}
	e, err := f.message(s)
	if err != nil {
		return err
	}
	condition := cmp.Or(s.Condition, string(e.Code))
	switch {
	case e.Code.Valid():
	case e.Code != "":
		if e.Code = errcode.Named(condition); e.Code == "" {
			return errcode.Newf(errcode.UndefinedObject, `unrecognized exception condition "%s"`, condition)
		}
	case s.Level == "exception":
		e.Code = errcode.RaiseException
	case s.Level == "warning":
		e.Code = codeWarning
	default:
		e.Code = codeNotice
	}
	if s.Format == nil {
		e.Message = cmp.Or(e.Message, condition, string(e.Code))
	}
	if s.Level == "exception" {
		return e
	}
	return f.notify(s.Level, e)
}

// message evaluates the format and the options of RAISE.
func (f *frame) message(s *plpgsql.Raise) (*errcode.Error, error) {
	args, err := f.evaluateAll(s.Args)
	if err != nil {
		return nil, err
	}
	var message strings.Builder
	for i, part := range s.Format {
		if message.WriteString(part); i == len(args) {
			break
		}
		text := "<NULL>"
		if !args[i].val.IsNull() {
			if text, err = f.text(args[i]); err != nil {
				return nil, err
			}
		}
		message.WriteString(text)
	}
	e := &errcode.Error{Code: s.Code, Message: message.String()}
	for _, o := range s.Options {
		v, err := f.required(o.Value, pgtype.Text, "RAISE statement option")
		if err != nil {
			return nil, err
		}
		if *errorField(e, o.Name) != "" {
			return nil, errcode.Newf(errcode.SyntaxError, "RAISE option already specified: %s", strings.ToUpper(o.Name))
		}
		*errorField(e, o.Name) = v.Text()
	}
	return e, nil
}

func (f *frame) assert(s *plpgsql.Assert) error {
	if holds, err := f.holds(s.Condition); holds || err != nil {
		return err
	}
	message, err := f.evaluateAs(cmp.Or(s.Message, "NULL"), pgtype.Text)
	if err != nil {
		return err
	}
	return &errcode.Error{Code: errcode.AssertFailure, Message: cmp.Or(message.Text(), "assertion failed")}
}

func (f *frame) diagnostics(s *plpgsql.Diagnostics) error {
	if s.Stacked && f.handled == nil {
		return errcode.Newf(errcode.NoActiveHandler, "GET STACKED DIAGNOSTICS cannot be used outside an exception handler")
	}
	for i, item := range s.Items {
		if err := f.assign(s.Targets[i].Names, f.diagnostic(item)); err != nil {
			return err
		}
	}
	return nil
}

func (f *frame) diagnostic(item string) datum {
	switch item {
	case "row_count":
		return datum{pgtype.Of(pgtype.Int8), value.Int(f.rowCount)}
	case "pg_context":
		var lines []string
		for _, caller := range slices.Backward(f.frames) {
			lines = append(lines, caller.context())
		}
		return textDatum(strings.Join(lines, "\n"))
	}
	return textDatum(*errorField(f.handled, item))
}
