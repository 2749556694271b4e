package pgwire

import (
	"errors"
	"strings"
	"unicode/utf8"

	"github.com/jackc/pgx/v5/pgproto3"

	"github.com/quorate/quorate/internal/errcode"
	"github.com/quorate/quorate/internal/value"
	"github.com/quorate/quorate/sqlplan"
)

// A cursor of SQL is a portal that is open from DECLARE on. It has a read view of its own, so that other queries do not
// disturb it and WITH HOLD can keep it after the transaction. In a transaction with a snapshot it uses that.

// maxCursors limits the cursors of a session, each of which has a connection to SQLite.
const maxCursors = 32

// declareCursor executes DECLARE. d is the statement's portal. several: its query string has other statements.
func (s *session) declareCursor(d *portal, several bool) error {
	x := d.plan.Cursor
	switch {
	case s.portals[x.Name] != nil:
		return errcode.Newf(errcode.DuplicateCursor, "cursor %q already exists", x.Name)
	case s.block == nil && !x.Hold && !several:
		return errcode.Newf(errcode.NoActiveSQLTransaction, "DECLARE CURSOR can only be used in transaction blocks")
	case s.hasSnapshot() && x.Hold && s.own == nil && s.env.readOnly:
		return errcode.Newf(errcode.FeatureNotSupported, "a cursor WITH HOLD in a transaction with a snapshot is not supported").
			WithHint("Declare it outside the transaction, or in one with ISOLATION LEVEL READ COMMITTED.")
	case len(s.portals) >= maxCursors:
		return errcode.Newf(errcode.ProgramLimitExceeded, "a session can have at most %d cursors", maxCursors)
	}
	if err := s.runSteps(false); err != nil {
		return err
	}
	p := &portal{
		types: d.types, params: d.params, env: s.env,
		affected: countRows, bytes: max(d.bytes, portalBytes+len(x.Text)),
		state: portalQueued, hold: x.Hold, origin: originOf(d), position: cursorPosition{scroll: x.Scroll},
	}
	if x.Binary {
		p.formats = []formatCode{pgproto3.BinaryFormat}
	}
	var err error
	p.text, p.plan, p.schema, err = s.planText(x.Text, d.types)
	switch {
	case err != nil:
		return movePosition(err, utf8.RuneCountInString(d.text[:x.Offset]))
	case len(p.plan.Params) > len(p.params):
		return errcode.Newf(errcode.UndefinedParameter, "there is no parameter $%d", len(p.plan.Params))
	case p.plan.Kind != sqlplan.Read:
		return errcode.Newf(errcode.InvalidCursorDefinition, "DECLARE CURSOR must not contain data-modifying statements in WITH")
	case p.plan.Locking != nil && x.Scroll == sqlplan.MustScroll:
		return errcode.Newf(errcode.FeatureNotSupported, "DECLARE SCROLL CURSOR ... FOR UPDATE is not supported").WithDetail("Scrollable cursors must be READ ONLY.")
	}
	var e *errcode.Error
	if err := s.openCursor(p); errors.As(err, &e) && strings.HasPrefix(string(e.Code), dataExceptions) && !x.Hold && p.plan.Interpreted == nil {
		p.rows, p.state, p.cursor = failedRows{err}, portalOpen, true
	} else if err != nil {
		return err
	}
	if s.block != nil {
		s.block.queried = true
		s.block.cursors++
		p.number = s.block.cursors
	}
	s.portals[x.Name] = p
	s.memory += p.bytes
	return s.checkMemory()
}

// dataExceptions is the class of SQLSTATEs for wrong values.
const dataExceptions = "22"

// failedRows are those of a query that has failed before its first row. As in PostgreSQL, FETCH gets the error, not DECLARE.
type failedRows struct{ err error }

func (r failedRows) Next() ([]value.Value, error) { return nil, r.err }
func (r failedRows) Close()                       {}

// openCursor starts a cursor's query.
func (s *session) openCursor(p *portal) error {
	if s.own != nil || p.plan.NeedsExecute() || p.plan.Interpreted != nil || s.needsTemporary(p.plan) || s.hasSnapshot() && s.needsOwn(false) {
		if err := s.openOwn(); err != nil {
			return err
		}
		p.cursor = true
		return s.startOwn(p)
	}
	own := !s.hasSnapshot()
	if own {
		outer := s.tx
		s.tx = implicitTx{base: outer.base, schema: outer.schema, long: true}
		defer func() { s.tx = outer }()
	} else if err := s.bufferOpen(); err != nil {
		return err
	}
	s.tx.steps = append(s.tx.steps, step{portal: p})
	err := s.openView(true)
	s.tx.clearSteps()
	if err != nil {
		return err
	}
	rows, err := s.tx.view.Query(s.bound(p))
	if err != nil {
		if own {
			s.tx.view.Close()
		}
		return err
	}
	p.rows, p.state, p.cursor = rows, portalOpen, true
	if own {
		p.view = s.tx.view
	} else {
		s.tx.open = p
	}
	return nil
}

// cursor returns a cursor. As in PostgreSQL, portals of the extended protocol are cursors too.
func (s *session) cursor(name string) (*portal, error) {
	if p := s.portals[name]; p != nil && p.plan.Kind == sqlplan.Read {
		return p, nil
	}
	return nil, errcode.Newf(errcode.InvalidCursorName, "cursor %q does not exist", name)
}

// endCursor frees what a cursor needs to have rows.
func (s *session) endCursor(p *portal) {
	if p.state == portalOpen {
		p.rows.Close()
	}
	p.state = portalDone
	if s.tx.open == p {
		s.tx.open = nil
	}
	if p.view != nil {
		p.view.Close()
		p.view = nil
	}
}

// closeCursor executes CLOSE. The name "" means all.
func (s *session) closeCursor(name string) error {
	if name != "" {
		if _, err := s.cursor(name); err != nil {
			return err
		}
		s.dropPortal(name)
		return nil
	}
	for name := range s.portals {
		s.dropPortal(name)
	}
	return nil
}
