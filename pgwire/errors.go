package pgwire

import (
	"context"
	"errors"
	"strings"
	"unicode/utf8"

	"github.com/jackc/pgx/v5/pgproto3"

	"github.com/quorate/quorate/internal/errcode"
)

// The severities in ErrorResponse and NoticeResponse (PostgreSQL manual, section 55.8).
const (
	severityError   = "ERROR"
	severityFatal   = "FATAL"
	severityWarning = "WARNING"
	severityNotice  = "NOTICE"
)

// codeNotice is successful_completion, the SQLSTATE of PostgreSQL's notices.
const codeNotice errcode.Code = "00000"

// noticeCode returns the SQLSTATE of a notice. What exists already has that of the error which it would be without IF NOT EXISTS.
func noticeCode(notice string) errcode.Code {
	kind, _, _ := strings.Cut(notice, " ")
	if code, ok := existingCodes[kind]; ok && strings.HasSuffix(notice, " already exists, skipping") {
		return code
	}
	return codeNotice
}

var existingCodes = map[string]errcode.Code{"relation": errcode.DuplicateTable, "column": errcode.DuplicateColumn, "schema": errcode.DuplicateSchema,
	"extension": errcode.DuplicateObject, "type": errcode.DuplicateObject}

// codeWarning is that of its warnings without one of their own.
const codeWarning errcode.Code = "01000"

// The causes for which a statement's context is cancelled.
var (
	errUserCancel       = errcode.Newf(errcode.QueryCanceled, "canceling statement due to user request")
	errStatementTimeout = errcode.Newf(errcode.QueryCanceled, "canceling statement due to statement timeout")
	errClientGone       = errcode.Newf(errcode.QueryCanceled, "canceling statement because the client has disconnected")
	errShutdown         = errcode.Newf(errcode.AdminShutdown, "terminating connection due to administrator command")
)

// fatalError is an error that ends the session, after it was sent to the client.
type fatalError struct{ err *errcode.Error }

func (e *fatalError) Error() string { return e.err.Error() }
func (e *fatalError) Unwrap() error { return e.err }

// endsSession reports whether the session cannot go on after an error.
func endsSession(err error) bool {
	var fatal *fatalError
	var lost *connectionError
	return errors.As(err, &fatal) || errors.As(err, &lost) || errors.Is(err, errTerminate)
}

func fatalf(code errcode.Code, format string, args ...any) error {
	return &fatalError{errcode.Newf(code, format, args...)}
}

// positionedError is an error in one of several statements in a query string.
type positionedError struct {
	err  error
	text string // the query string
	// offset is the start of the statement in text, in bytes.
	offset int
}

func (e *positionedError) Error() string { return e.err.Error() }
func (e *positionedError) Unwrap() error { return e.err }

// movePosition adds characters to the position of an error, if it has one. -1 removes the position.
func movePosition(err error, characters int) error {
	var e *errcode.Error
	if !errors.As(err, &e) || e.Position == 0 {
		return err
	}
	moved := *e
	if moved.Position += characters; characters < 0 {
		moved.Position = 0
	}
	return &moved
}

// clientError converts an error for the client. internal is true if the error was not made for clients, and should be
// logged.
func clientError(ctx context.Context, err error) (e *errcode.Error, internal bool) {
	if errors.As(err, &e) {
		var at *positionedError
		if errors.As(err, &at) {
			errors.As(movePosition(e, utf8.RuneCountInString(at.text[:at.offset])), &e)
		}
		return e, false
	}
	if errors.Is(err, ErrSchemaChanged) {
		// The statement could not be planned again, because rows were already sent.
		return errSchemaKeepsChanging(), false
	}
	if errors.Is(err, context.Canceled) || errors.Is(err, context.DeadlineExceeded) {
		if errors.As(context.Cause(ctx), &e) {
			return e, false
		}
	}
	return &errcode.Error{Code: errcode.InternalError, Message: err.Error()}, true
}

func errSchemaKeepsChanging() *errcode.Error {
	return errcode.Newf(errcode.SerializationFailure, "could not run the statement because the schema keeps changing").
		WithHint("Run it again.")
}

// appendError appends an ErrorResponse, or a NoticeResponse if the severity is that of a notice.
func appendError(dst []byte, severity string, e *errcode.Error) []byte {
	response := pgproto3.ErrorResponse{
		Severity:            severity,
		SeverityUnlocalized: severity,
		Code:                string(e.Code),
		Message:             e.Message,
		Detail:              e.Detail,
		Hint:                e.Hint,
		Position:            int32(e.Position),
		Where:               e.Context,
		SchemaName:          e.Schema,
		TableName:           e.Table,
		ColumnName:          e.Column,
		ConstraintName:      e.Constraint,
		DataTypeName:        e.DataType,
		Routine:             e.Routine,
	}
	if severity == severityWarning || severity == severityNotice {
		notice := pgproto3.NoticeResponse(response)
		return appendMessage(dst, &notice)
	}
	return appendMessage(dst, &response)
}
