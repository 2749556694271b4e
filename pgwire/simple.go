package pgwire

import (
	"errors"

	"github.com/jackc/pgx/v5/pgproto3"

	"github.com/quorate/quorate/internal/errcode"
	"github.com/quorate/quorate/sqlplan"
)

// query handles Query. Its statements, separated by semicolons, are one transaction (PostgreSQL manual, section
// 55.2.2.1).
func (s *session) query(body []byte) error {
	var message pgproto3.Query
	if err := message.Decode(body); err != nil {
		return errMessageFormat()
	}
	// As in PostgreSQL, this ends a pipeline without Sync.
	if err := s.endPipeline(); err != nil {
		return err
	}
	s.noteQuery(message.String)
	s.dropStatement("")
	statements, err := sqlplan.Split(message.String)
	if err != nil {
		return err
	}
	answered, checked := false, false
	for i, statement := range statements {
		s.tx.statements += min(len(statements)-1, 1)
		p, err := s.simplePortal(message.String, statement)
		if err == nil && !checked && !isQueued(p.plan.Kind) {
			checked = true
			err = checkSyntax(message.String, statements[i+1:])
		}
		if err == nil && p.plan.Kind == sqlplan.Empty {
			continue
		}
		if err == nil {
			err = p.locate(s.runPortal(p, 0, len(statements) > 1))
		}
		if err != nil {
			if isSyntaxError(err) {
				// PostgreSQL parses the whole string before it runs any statement.
				s.tx.clearSteps()
			}
			return err
		}
		answered = true
	}
	if !answered {
		s.send(&pgproto3.EmptyQueryResponse{})
	}
	return s.endPipeline()
}

// simplePortal creates a portal for one statement of a query string.
func (s *session) simplePortal(query string, statement sqlplan.Statement) (*portal, error) {
	p := &portal{
		text:      statement.Text,
		env:       s.env,
		described: true,
		query:     query,
		offset:    statement.Offset,
		affected:  countRows,
	}
	var err error
	p.text, p.plan, p.schema, err = s.planText(statement.Text, nil)
	if err != nil {
		s.countUnplanned(err)
		return nil, p.locate(err)
	}
	if len(p.plan.Params) > 0 {
		return nil, p.locate(errcode.Newf(errcode.UndefinedParameter, "there is no parameter $%d", len(p.plan.Params)))
	}
	return p, nil
}

// checkSyntax returns the first syntax error of statements. PostgreSQL finds it before it runs any statement, and COMMIT
// could not be undone.
func checkSyntax(query string, statements []sqlplan.Statement) error {
	for _, statement := range statements {
		if err := sqlplan.CheckSyntax(statement.Text); isSyntaxError(err) {
			return (&portal{query: query, offset: statement.Offset}).locate(err)
		}
	}
	return nil
}

// isSyntaxError reports whether PostgreSQL's parser would have returned the error.
func isSyntaxError(err error) bool {
	var e *errcode.Error
	return errors.As(err, &e) && e.Code == errcode.SyntaxError
}

// countUnplanned counts a statement that could not be planned.
func (s *session) countUnplanned(err error) {
	e, _ := clientError(s.ctx, err)
	s.server.Metrics.failed(kindSession, e.Code)
}

func errMessageFormat() error {
	return errcode.Newf(errcode.ProtocolViolation, "invalid message format")
}
