package pgwire

import (
	"bytes"
	"unicode/utf8"

	"github.com/jackc/pgx/v5/pgproto3"

	"github.com/quorate/quorate/internal/errcode"
	"github.com/quorate/quorate/sqlplan"
	"github.com/quorate/quorate/sqlplan/pgtype"
)

// The extended query protocol (PostgreSQL manual, section 55.2.3), with a method for each message.

// statementBytes and portalBytes estimate the memory of a prepared statement and a portal, without their text and
// parameters. Plans are shared.
const (
	statementBytes = 512
	portalBytes    = 512
)

// parse handles Parse: it creates a prepared statement.
func (s *session) parse(body []byte) error {
	var message pgproto3.Parse
	if err := message.Decode(body); err != nil {
		return errMessageFormat()
	}
	if err := pgtype.CheckUTF8([]byte(message.Name)); err != nil {
		return err
	}
	if message.Name == "" {
		s.dropStatement("")
	} else if err := s.checkNewStatement(message.Name); err != nil {
		return err
	}
	for i, oid := range message.ParameterOIDs {
		if oid == pgtype.Unknown {
			message.ParameterOIDs[i] = 0 // as in PostgreSQL, both mean that the server decides
		}
	}
	if err := s.addStatement(message.Name, message.Query, message.ParameterOIDs, origin{time: s.activity.query}); err != nil {
		s.countUnplanned(err)
		return err
	}
	s.send(&pgproto3.ParseComplete{})
	return nil
}

// addStatement creates a prepared statement.
func (s *session) addStatement(name, query string, types []uint32, o origin) error {
	st, err := s.prepare(query, types)
	if err != nil {
		return err
	}
	st.name, st.origin = name, o
	st.bytes = statementBytes + len(st.text)
	s.memory += st.bytes
	s.statements[name] = st
	if err := s.checkMemory(); err != nil {
		s.dropStatement(name)
		return err
	}
	return nil
}

// prepare plans the text of a Parse message.
func (s *session) prepare(query string, types []uint32) (*prepared, error) {
	statements, err := sqlplan.Split(query)
	if err != nil {
		return nil, err
	}
	if len(statements) > 1 {
		return nil, errcode.Newf(errcode.SyntaxError, "cannot insert multiple commands into a prepared statement")
	}
	statement := sqlplan.Statement{}
	if len(statements) == 1 {
		statement = statements[0]
	}
	text, plan, schema, err := s.planText(statement.Text, types)
	if err != nil {
		if statement.Offset > 0 {
			err = &positionedError{err: err, text: query, offset: statement.Offset}
		}
		return nil, err
	}
	params := plan.Params
	if plan.Kind == sqlplan.Declare { // they are those of its query
		_, query, _, err := s.planText(plan.Cursor.Text, types)
		if err != nil {
			return nil, movePosition(err, utf8.RuneCountInString(text[:plan.Cursor.Offset]))
		}
		params = query.Params
	}
	return &prepared{text: text, types: oids(params), params: params, plan: plan, schema: schema, path: s.env.path, timeZone: s.env.timeZone, style: s.env.encoding.Style}, nil
}

func (s *session) checkNewStatement(name string) error {
	if s.statements[name] == nil {
		return nil
	}
	return errcode.Newf(errcode.DuplicatePreparedStatement, "prepared statement %q already exists", name)
}

// dropStatement removes a prepared statement, if it exists.
func (s *session) dropStatement(name string) {
	if st := s.statements[name]; st != nil {
		s.memory -= st.bytes
		delete(s.statements, name)
	}
}

// statement returns a prepared statement.
func (s *session) statement(name string) (*prepared, error) {
	st := s.statements[name]
	switch {
	case st != nil:
		return st, nil
	case name == "":
		return nil, errcode.Newf(errcode.InvalidSQLStatementName, "unnamed prepared statement does not exist")
	}
	if err := pgtype.CheckUTF8([]byte(name)); err != nil {
		return nil, err
	}
	return nil, errcode.Newf(errcode.InvalidSQLStatementName, "prepared statement %q does not exist", name)
}

// bind handles Bind: it creates a portal.
func (s *session) bind(body []byte) error {
	// The parameters are needed until Sync, but body is not valid for so long.
	kept := bytes.Clone(body)
	var message pgproto3.Bind
	if err := message.Decode(kept); err != nil {
		return errMessageFormat()
	}
	st, err := s.statement(message.PreparedStatement)
	if err != nil {
		return err
	}
	if err := s.refresh(st); err != nil {
		return err
	}
	if err := s.checkBind(&message, st); err != nil {
		return err
	}
	name := message.DestinationPortal
	if err := pgtype.CheckUTF8([]byte(name)); err != nil {
		return err
	}
	if name == "" {
		s.dropPortal("")
	} else if s.portals[name] != nil {
		return errcode.Newf(errcode.DuplicateCursor, "cursor %q already exists", name)
	}
	params, err := s.decodeParams(&message, st)
	if err != nil {
		return err
	}
	p := &portal{
		text: st.text, types: st.types, plan: st.plan, schema: st.schema,
		params: params, env: s.env, formats: message.ResultFormatCodes,
		affected: countRows, origin: origin{time: s.activity.query},
		bytes: portalBytes + len(kept),
	}
	st.uses++
	s.portals[name] = p
	s.memory += p.bytes
	if err := s.checkMemory(); err != nil {
		return err
	}
	s.send(&pgproto3.BindComplete{})
	return nil
}

// checkBind checks the numbers of values and the formats in a Bind message.
func (s *session) checkBind(m *pgproto3.Bind, st *prepared) error {
	formats, given, wanted := len(m.ParameterFormatCodes), len(m.Parameters), len(st.params)
	if formats > 1 && formats != given {
		return errcode.Newf(errcode.ProtocolViolation, "bind message has %d parameter formats but %d parameters", formats, given)
	}
	if given != wanted {
		return errcode.Newf(errcode.ProtocolViolation, "bind message supplies %d parameters, but prepared statement %q requires %d", given, st.name, wanted)
	}
	columns := s.resultColumns(st.plan)
	if n := len(m.ResultFormatCodes); n > 1 && n != len(columns) {
		return errcode.Newf(errcode.ProtocolViolation, "bind message has %d result formats but query has %d columns", n, len(columns))
	}
	for _, codes := range [][]formatCode{m.ParameterFormatCodes, m.ResultFormatCodes} {
		for _, code := range codes {
			if code != pgproto3.TextFormat && code != pgproto3.BinaryFormat {
				return errcode.Newf(errcode.InvalidParameterValue, "unsupported format code: %d", code)
			}
		}
	}
	for i := range columns {
		t := columns[i].Type
		if formatOf(m.ResultFormatCodes, i) == pgproto3.BinaryFormat && t.OID != 0 && !pgtype.HasBinary(t.OID) {
			return errcode.Newf(errcode.UndefinedFunction, "no binary output function available for type %s", pgtype.Format(t))
		}
	}
	return nil
}

// dropPortal removes a portal, if it exists. If it is queued, it will still be executed.
func (s *session) dropPortal(name string) {
	p := s.portals[name]
	if p == nil {
		return
	}
	s.memory -= p.bytes
	p.bytes = 0
	delete(s.portals, name)
	if p.cursor {
		s.endCursor(p)
	} else if s.tx.open == p && len(s.tx.steps) == 0 {
		p.rows.Close()
		s.tx.open = nil
	}
}

// describe handles Describe.
func (s *session) describe(body []byte) error {
	var message pgproto3.Describe
	if err := message.Decode(body); err != nil {
		return errMessageFormat()
	}
	switch message.ObjectType {
	case 'S':
		st, err := s.statement(message.Name)
		if err != nil {
			return err
		}
		if err := s.refresh(st); err != nil {
			return err
		}
		s.send(&pgproto3.ParameterDescription{ParameterOIDs: st.types})
		s.sendDescription(s.resultColumns(st.plan), nil)
	case 'P':
		p, err := s.portal(message.Name)
		if err != nil {
			return err
		}
		s.sendDescription(s.resultColumns(p.plan), p.formats)
	default:
		return errcode.Newf(errcode.ProtocolViolation, "invalid DESCRIBE message subtype %d", message.ObjectType)
	}
	return nil
}

func (s *session) sendDescription(columns []sqlplan.ResultColumn, formats []formatCode) {
	if columns == nil {
		s.send(&pgproto3.NoData{})
		return
	}
	out := s.queue()
	*out = appendRowDescription(*out, columns, formats)
}

func (s *session) portal(name string) (*portal, error) {
	p := s.portals[name]
	if p == nil {
		if err := pgtype.CheckUTF8([]byte(name)); err != nil {
			return nil, err
		}
		return nil, errcode.Newf(errcode.InvalidCursorName, "portal %q does not exist", name)
	}
	return p, nil
}

// execute handles Execute: it runs a portal, or continues it.
func (s *session) execute(body []byte) error {
	var message pgproto3.Execute
	if err := message.Decode(body); err != nil {
		return errMessageFormat()
	}
	p, err := s.portal(message.Portal)
	if err != nil {
		return err
	}
	maxRows := message.MaxRows
	if int32(maxRows) < 0 {
		maxRows = 0 // as in PostgreSQL
	}
	if p.state != portalNew && (p.plan.Columns == nil || !isQueued(p.plan.Kind)) {
		return errcode.Newf(errcode.ObjectNotInPrerequisiteState, "portal %q cannot be run", message.Portal)
	}
	s.noteQuery(p.text)
	if p.cursor {
		return s.executeCursor(p, message.Portal, maxRows)
	}
	return s.runPortal(p, maxRows, false)
}

// executeCursor handles Execute for a portal that DECLARE made. It runs at once, because CLOSE frees the rows.
func (s *session) executeCursor(p *portal, name string, maxRows uint32) error {
	err := s.runPortal(p, maxRows, false)
	if err == nil {
		err = s.runSteps(false)
	}
	if err != nil {
		s.dropPortal(name)
	}
	return err
}

// close handles Close. It is no error if the statement or portal does not exist.
func (s *session) close(body []byte) error {
	var message pgproto3.Close
	if err := message.Decode(body); err != nil {
		return errMessageFormat()
	}
	switch message.ObjectType {
	case 'S':
		s.dropStatement(message.Name)
	case 'P':
		s.dropPortal(message.Name)
	default:
		return errcode.Newf(errcode.ProtocolViolation, "invalid CLOSE message subtype %d", message.ObjectType)
	}
	s.send(&pgproto3.CloseComplete{})
	return nil
}

// flushMessage handles Flush: it executes the queued statements. The results are sent before the session waits for the
// next message.
func (s *session) flushMessage() error {
	return s.runSteps(false)
}

// sync handles Sync: it ends the pipeline and its transaction.
func (s *session) sync() error {
	if s.skipping {
		return nil // the error has ended the transaction, or has made its block fail
	}
	return s.endPipeline()
}

// endPipeline executes the queued statements and commits.
func (s *session) endPipeline() error {
	if err := s.runSteps(s.block == nil); err != nil {
		return err
	}
	if s.block != nil {
		return s.continueBlock()
	}
	return s.endWork("COMMIT")
}
