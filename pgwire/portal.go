package pgwire

import (
	"context"
	"errors"
	"slices"
	"strings"
	"time"

	"github.com/jackc/pgx/v5/pgproto3"

	"github.com/quorate/quorate/internal/errcode"
	"github.com/quorate/quorate/internal/feature"
	"github.com/quorate/quorate/internal/value"
	"github.com/quorate/quorate/sqlplan"
	"github.com/quorate/quorate/sqlplan/pgtime"
	"github.com/quorate/quorate/sqlplan/pgtype"
)

// prepared is a prepared statement with its latest plan.
type prepared struct {
	name string
	text string
	// types are the types of the parameters, from the client or from the first plan. They do not change, because the
	// client relies on them.
	types    []uint32
	params   []pgtype.Type // likewise
	plan     *sqlplan.Plan
	schema   *sqlplan.Schema    // for which plan is valid
	timeZone string             // likewise
	path     sqlplan.SearchPath // likewise
	style    pgtime.Style       // likewise
	bytes    int                // included in session.memory
	origin   origin
	uses     int64 // by Bind and EXECUTE
}

// portal is a statement with its parameters. In the simple protocol too, each statement has one.
type portal struct {
	text    string
	types   []uint32
	plan    *sqlplan.Plan
	schema  *sqlplan.Schema
	params  []value.Value
	env     *environment // of the session at the time of Bind
	formats []formatCode // of the result's columns: none, one for all, or one for each
	bytes   int          // included in session.memory; 0: the portal has no name

	// described: RowDescription is sent before the rows (simple protocol). Otherwise the client relies on an earlier
	// description, and the type of the result must not change.
	described bool
	query     string // the query string, in the simple protocol
	offset    int    // of text in query, in bytes

	cursor bool     // DECLARE made it
	view   ReadView // that only this cursor uses, or nil
	number int      // block.cursors at its DECLARE
	hold   bool     // WITH HOLD
	kept   bool     // its transaction was committed
	spared bool     // its block has failed, and ROLLBACK TO can follow

	origin   origin
	position cursorPosition
	copied   copyOut // COPY TO

	state     portalState
	inCommand bool // included in the current command
	rows      Rows
	// affected is the count in the command tag; countRows means the number of rows that were sent.
	affected int64
}

type portalState uint8

const (
	portalNew    portalState = iota // after Bind
	portalQueued                    // after Execute, but the statement has not run
	portalOpen                      // has more rows
	portalDone                      // all rows were sent, or there are none
)

// countRows is a value of portal.affected.
const countRows = -1

// locate adds the position of the statement in the query string to an error.
func (p *portal) locate(err error) error {
	if err == nil || p.offset == 0 {
		return err
	}
	return &positionedError{err: err, text: p.query, offset: p.offset}
}

// consistency returns the consistency that the portal needs. A statement that reads no table needs no quorum: drivers
// and operators use SELECT 1 and pg_is_in_recovery() to find out the state of a node.
func (p *portal) consistency() Consistency {
	if p.plan.Tableless {
		return Stale
	}
	return p.env.consistency
}

// plan plans a statement with a schema and the session's settings.
func (s *session) plan(schema *sqlplan.Schema, text string, types []uint32) (*sqlplan.Plan, error) {
	options := s.env.options(types)
	var plan *sqlplan.Plan
	var err error
	if schema == s.tx.base || s.own != nil && schema == s.server.Backend.Schema() {
		plan, err = s.server.plans.Plan(schema, text, options)
	} else { // only this transaction has this schema
		plan, err = schema.Plan(text, options)
	}
	var refused *errcode.Error
	if errors.As(err, &refused) && refused.Code == errcode.FeatureNotSupported {
		s.server.Metrics.unsupported.Inc()
	}
	return plan, err
}

// planStatement plans a statement. If a name is unknown, it plans again after this node has caught up, because another
// node may just have created the table.
func (s *session) planStatement(text string, types []uint32) (*sqlplan.Plan, *sqlplan.Schema, error) {
	schema := s.schema()
	plan, err := s.plan(schema, text, types)
	if s.block != nil && s.block.failed && !isSyntaxError(err) {
		return plan, schema, s.checkFailed(plan)
	}
	if schema.Level < feature.Newest && s.dependsOnLevel(plan, err) {
		if err := s.server.Backend.AwaitLevel(s.ctx); err != nil {
			return nil, nil, err
		}
		if s.server.Backend.Schema().Level > schema.Level {
			if err := s.planAgain(); err != nil {
				return nil, nil, err
			}
			return s.planStatement(text, types)
		}
	}
	if err == nil || !isUnresolved(err) || s.tx.view != nil {
		return plan, schema, err
	}
	if s.own != nil {
		if late := s.bufferOpen(); late != nil {
			return nil, nil, late
		}
		if late := s.own.Refresh(); late != nil {
			return nil, nil, late
		}
		if s.schema() == schema {
			return nil, nil, err
		}
		schema = s.schema()
		plan, err = s.plan(schema, text, types)
		return plan, schema, err
	}
	if late := s.catchUpForName(); late != nil {
		if s.env.consistency == Stale {
			return nil, nil, err // this node does not know it
		}
		return nil, nil, late
	}
	if s.server.Backend.Schema() == s.tx.base {
		return nil, nil, err
	}
	if err := s.planAgain(); err != nil {
		return nil, nil, err
	}
	schema = s.schema()
	plan, err = s.plan(schema, text, types)
	return plan, schema, err
}

// dependsOnLevel reports whether a statement should wait for a feature level that the cluster is about to reach: it was refused,
// or it writes. Others must also work without a quorum.
func (s *session) dependsOnLevel(plan *sqlplan.Plan, err error) bool {
	if s.own != nil || s.tx.view != nil {
		return false
	}
	if err != nil {
		return !isSyntaxError(err) && s.env.consistency != Stale
	}
	return plan.Kind == sqlplan.Write || plan.Kind == sqlplan.Listen
}

// planText plans a statement. If it is an EXECUTE, the text and the plan are those of the prepared statement with the
// arguments in it.
func (s *session) planText(text string, types []uint32) (string, *sqlplan.Plan, *sqlplan.Schema, error) {
	plan, schema, err := s.planStatement(text, types)
	if err != nil || plan.Kind != sqlplan.Execute {
		return text, plan, schema, err
	}
	x := plan.Prepared
	st, err := s.statement(x.Name)
	if err != nil {
		return "", nil, nil, err
	}
	if len(x.Args) != len(st.types) {
		return "", nil, nil, errcode.Newf(errcode.SyntaxError, "wrong number of parameters for prepared statement %q", x.Name).
			WithDetail("Expected %d parameters but got %d.", len(st.types), len(x.Args))
	}
	st.uses++
	if len(x.Args) > 0 {
		// By themselves the arguments have no columns. In the statement they would get its own.
		options := s.env.options(types)
		values, err := schema.Plan("SELECT "+strings.Join(x.Args, ", "), options)
		if err != nil {
			return "", nil, nil, movePosition(err, -1)
		}
		if values.Volatile { // the statement would call it for each row
			return "", nil, nil, errcode.Newf(errcode.FeatureNotSupported, "a volatile function in an argument of EXECUTE is not supported")
		}
	}
	if text, err = schema.WithArguments(s.env.options(nil).Path, st.text, st.types, x.Args, s.server.MaxMessageBytes); err == nil {
		text = x.Before + strings.TrimRight(text, "; \t\r\n") + x.After
		plan, schema, err = s.planStatement(text, nil)
	}
	return text, plan, schema, movePosition(err, -1)
}

// staleCatchUpTimeout is how long a session with stale reads waits for the cluster if a name is unknown. Such a session
// should also work without a quorum, but it may write to a table that another node has just created.
const staleCatchUpTimeout = 500 * time.Millisecond

// catchUpForName waits until this node has all tables that existed before the call.
func (s *session) catchUpForName() error {
	ctx := s.ctx
	if s.env.consistency == Stale {
		var cancel context.CancelFunc
		ctx, cancel = context.WithTimeout(ctx, staleCatchUpTimeout)
		defer cancel()
	}
	return s.server.Backend.CatchUp(ctx)
}

// isUnresolved reports whether a statement may succeed with a newer schema.
func isUnresolved(err error) bool {
	var e *errcode.Error
	if !errors.As(err, &e) {
		return false
	}
	switch e.Code {
	case errcode.UndefinedTable, errcode.UndefinedColumn, errcode.UndefinedFunction, errcode.UndefinedObject,
		errcode.InvalidSchemaName, errcode.InvalidCatalogName, errcode.DuplicateSchema, errcode.DuplicateDatabase:
		return true
	}
	return false
}

// planPortal plans a queued portal again.
func (s *session) planPortal(p *portal, schema *sqlplan.Schema) error {
	options := p.env.options(p.types)
	plan, err := schema.Plan(p.text, options)
	if err != nil {
		return err
	}
	if !p.described && !sameResult(p.plan.Columns, plan.Columns) {
		return errResultChanged()
	}
	p.plan, p.schema = plan, schema
	return nil
}

// errResultChanged is the error after which JDBC prepares the statement again, if it has this routine.
func errResultChanged() error {
	e := errcode.Newf(errcode.FeatureNotSupported, "cached plan must not change result type")
	e.Routine = "RevalidateCachedQuery"
	return e
}

// sameResult reports whether two results have the same description.
func sameResult(a, b []sqlplan.ResultColumn) bool {
	return (a == nil) == (b == nil) && slices.EqualFunc(a, b, func(a, b sqlplan.ResultColumn) bool {
		return a.Name == b.Name && a.Type == b.Type
	})
}

// refresh plans a prepared statement again if the schema, the search path or the time zone has changed.
func (s *session) refresh(st *prepared) error {
	if err := s.checkFailed(st.plan); err != nil {
		return err
	}
	schema := s.schema()
	if st.schema == schema && st.path == s.env.path && st.style == s.env.encoding.Style && (st.timeZone == s.env.timeZone || !st.plan.UsesTimeZone) {
		return nil
	}
	plan, schema, err := s.planStatement(st.text, st.types)
	if err != nil {
		return err
	}
	if !sameResult(st.plan.Columns, plan.Columns) || len(plan.Params) != len(st.plan.Params) {
		return errResultChanged()
	}
	st.path = s.env.path
	st.plan, st.schema, st.timeZone, st.style = plan, schema, s.env.timeZone, s.env.encoding.Style
	return nil
}

func oids(types []pgtype.Type) []uint32 {
	oids := make([]uint32, len(types))
	for i, t := range types {
		oids[i] = t.OID
	}
	return oids
}

// bound returns the portal's statement with its arguments.
func (s *session) bound(p *portal) sqlplan.Bound {
	args := sqlplan.PackParameters(p.params)
	if len(p.plan.Session) > 0 {
		args = slices.Grow(slices.Clip(args), len(p.plan.Session))
		for _, v := range p.plan.Session {
			args = append(args, s.sessionValue(v, p.env))
		}
	}
	return sqlplan.Bound{Plan: p.plan, Args: args, Session: s}
}

func (s *session) sessionValue(v sqlplan.SessionValue, env *environment) value.Value {
	switch v {
	case sqlplan.CurrentUser:
		return value.String(s.user)
	case sqlplan.TimeZone:
		return value.String(env.timeZone)
	case sqlplan.ApplicationName:
		return value.String(env.applicationName)
	case sqlplan.TriggerDepth:
		return value.Int(int64(s.interpreter.TriggerDepth()))
	case sqlplan.BackendPID, sqlplan.Notifier:
		return value.Int(int64(s.pid))
	case sqlplan.InRecovery:
		return value.Bool(s.server.Backend.InRecovery())
	case sqlplan.Activity:
		return s.server.activities()
	case sqlplan.Locks:
		return s.server.lockStates()
	case sqlplan.Cursors:
		return s.cursorRows()
	case sqlplan.Statements:
		return s.statementRows()
	case sqlplan.Copies:
		return s.server.copies()
	case sqlplan.StartTime:
		return s.server.startTime()
	case sqlplan.Channels:
		return s.listening.value()
	case sqlplan.Settings:
		return s.allSettings()
	case sqlplan.TransactionID:
		if s.own == nil {
			return value.Value{}
		}
		return value.String(s.own.ID())
	case sqlplan.SequenceNumbers:
		return s.sequences.value(s.schema())
	}
	panic("pgwire: the plan needs an unknown session value")
}

// decodeParams converts the parameters of a Bind message to their stored forms, which share the message's memory.
func (s *session) decodeParams(message *pgproto3.Bind, st *prepared) ([]value.Value, error) {
	params := make([]value.Value, len(message.Parameters))
	now := pgtime.FromUnixMicros(time.Now().UnixMicro())
	encoding := s.env.encoding
	encoding.Now, encoding.Released = &now, s.schema().Level < feature.ClockReset
	for i, b := range message.Parameters {
		if b == nil {
			continue
		}
		v, err := decodeParam(st.schema, b, st.params[i], formatOf(message.ParameterFormatCodes, i), &encoding)
		if err != nil {
			return nil, inParameter(err, i+1)
		}
		params[i] = v
	}
	return params, nil
}

func decodeParam(schema *sqlplan.Schema, b []byte, t pgtype.Type, format formatCode, encoding *pgtype.Encoding) (value.Value, error) {
	switch {
	case format == pgproto3.TextFormat:
		if err := pgtype.CheckUTF8(b); err != nil {
			return value.Value{}, err
		}
		if t.OID == 0 {
			return value.TextBytes(b), nil
		}
		return schema.ParseText(t, b, encoding)
	case t.OID == 0:
		return value.Value{}, errcode.Newf(errcode.IndeterminateDatatype, "could not determine the data type of a parameter in binary format").
			WithHint("Send it as text, or write a cast: $1::bigint.")
	case pgtype.HasBinary(t.OID):
		v, err := schema.ParseBinary(t, b)
		if err == nil && encoding.Released {
			if err = pgtype.CheckReleased(t, v); err == nil {
				return pgtype.Inexact(t.OID, v)
			}
		}
		return v, err
	}
	return value.Value{}, errcode.Newf(errcode.UndefinedFunction, "no binary input function available for type %s", pgtype.Format(t))
}

// inParameter adds the number of the parameter to an error. PostgreSQL puts it in the CONTEXT field.
func inParameter(err error, n int) error {
	var e *errcode.Error
	if !errors.As(err, &e) || e.Detail != "" {
		return err
	}
	about := *e
	return about.WithDetail("It is the value of parameter $%d.", n)
}
