package pgwire

import (
	"context"
	"errors"
	"io"
	"net"
	"os"
	"runtime/debug"
	"sync"
	"time"

	"github.com/jackc/pgx/v5/pgproto3"
	"github.com/rs/zerolog"

	"github.com/quorate/quorate/internal/errcode"
	"github.com/quorate/quorate/procedural"
)

// session is the session of a client. Only its own goroutine uses the fields that mu does not guard.
type session struct {
	server      *Server
	conn        net.Conn
	pid         uint32
	secret      []byte // for CancelRequest
	user        string
	databaseOID uint32
	logger      zerolog.Logger

	in    frameReader
	out   []byte     // not yet sent
	large *outBuffer // from the pool, used by out; nil: out is the session's own
	small []byte     // the session's own buffer while large is in use

	settings    *settings
	env         *environment      // derived from settings
	statusSent  map[string]string // the values of reported that the client knows
	statusStale bool              // settings have changed since then
	standbySent bool              // the value of in_hot_standby that the client knows
	statements  map[string]*prepared
	portals     map[string]*portal
	memory      int // bytes of statements and portals
	sequences   sequenceNumbers
	tx          implicitTx
	block       *block // nil: no transaction block
	advisory    advisoryLocks
	listening   listening
	own         Transaction             // executes the statements of a transaction that writes; nil: there is none
	interpreter *procedural.Interpreter // nil until it is needed
	handlers    int                     // running blocks with an EXCEPTION clause, each of which has a savepoint
	temporary   Temporary               // nil: the session has no temporary relations
	skipping    bool                    // after an error, until Sync
	copying     bool                    // COPY FROM is reading messages
	ctx         context.Context         // of the message that is being executed
	timer       *time.Timer             // statement_timeout of that message
	txTimer     *time.Timer             // transaction_timeout during that message
	deadlineSet bool                    // conn has a read deadline

	mu         sync.Mutex     // guards the fields below
	closing    bool           // end was called
	reason     *errcode.Error // for it
	inbox      inbox
	activity   activity
	running    bool   // a message is being executed
	messageID  uint64 // of the last message; counts from 1
	checkedID  uint64 // messageID at the last call of checkClient
	base       context.Context
	cancelBase context.CancelCauseFunc
}

// errTerminate ends a session without a message, because the client has ended it.
var errTerminate = errors.New("pgwire: the client has terminated the session")

// connectionError means that the connection to the client is broken.
type connectionError struct{ err error }

func (e *connectionError) Error() string { return "pgwire: connection lost: " + e.err.Error() }
func (e *connectionError) Unwrap() error { return e.err }

func newSession(server *Server, conn net.Conn, user string, minor uint16, settings *settings) *session {
	s := &session{
		server:      server,
		conn:        conn,
		secret:      newSecret(minor),
		user:        user,
		databaseOID: settings.path.Database,
		settings:    settings,
		env:         settings.environment(),
		statusSent:  map[string]string{},
		statements:  map[string]*prepared{},
		portals:     map[string]*portal{},
	}
	s.newBase()
	s.activity = activity{began: time.Now(), changed: time.Now(), application: s.env.applicationName}
	s.in = frameReader{conn: conn, buf: make([]byte, readBufferBytes), beforeRead: s.beforeRead, wasWoken: s.wasWoken}
	return s
}

// run runs the session until it ends.
func (s *session) run(packet *startupPacket) {
	s.logger = s.server.Logger.With().Uint32("session", s.pid).Str("user", s.user).
		Str("app", s.env.applicationName).Str("remote", remote(s.conn)).Logger()
	defer s.cancelBase(nil)
	defer s.releaseLargeBuffer()
	defer s.dropTemporary()
	defer s.closeCursor("")
	defer s.closePortals()
	defer s.advisory.end(s)
	defer s.unlistenAll()
	// A panic ends only this session. Otherwise the client could repeat the statement on the next node, and so crash
	// one node after another.
	defer func() {
		if r := recover(); r != nil {
			s.logger.Error().Interface("panic", r).Bytes("stack", debug.Stack()).Msg("a session ended by a panic")
			s.sendFatal(errcode.Newf(errcode.InternalError, "internal error: see the server's log"))
		}
	}()
	s.logger.Debug().Msg("session begins")
	s.sendStartupResponse(packet)
	err := s.serve()
	var e *fatalError
	var lost *connectionError
	switch {
	case errors.As(err, &e):
		s.logger.Info().Str("sqlstate", string(e.err.Code)).Msg("session ends: " + e.err.Message)
		s.sendFatal(e.err)
	case errors.As(err, &lost):
		s.logger.Info().Err(lost.err).Msg("session ends: connection lost")
	default:
		s.logger.Debug().Msg("session ends")
	}
}

// serve executes messages until one ends the session.
func (s *session) serve() error {
	for {
		kind, body, err := s.receive()
		if err != nil {
			return err
		}
		if err := s.server.checkAvailable(); err != nil {
			return err
		}
		s.startStatement()
		err = s.handle(kind, body)
		s.endStatement()
		if err != nil {
			return err
		}
		if s.isClosing() {
			return &fatalError{s.endReason()}
		}
	}
}

// sendFatal sends the last message. It does not close the connection.
func (s *session) sendFatal(e *errcode.Error) {
	s.out = appendError(s.out, severityFatal, e)
	s.mu.Lock()
	s.closing = true
	s.conn.SetWriteDeadline(time.Now().Add(disconnectTimeout))
	s.mu.Unlock()
	if _, err := s.conn.Write(s.out); err == nil {
		linger(s.conn)
	}
}

// receive waits for the next message. It returns only errors that end the session; a message that is too long is
// refused.
func (s *session) receive() (kind byte, body []byte, err error) {
	for {
		kind, n, err := s.in.header()
		if err != nil {
			return 0, nil, s.readError(err)
		}
		limit, known := s.messageLimit(kind)
		switch {
		case !known:
			return 0, nil, fatalf(errcode.ProtocolViolation, "invalid frontend message type %d", kind)
		case n < 0 || n > maxLargeMessageBytes || n > limit && limit == maxSmallMessageBytes:
			return 0, nil, fatalf(errcode.ProtocolViolation, "invalid message length")
		case n > limit:
			if err := s.in.discard(n); err != nil {
				return 0, nil, s.readError(err)
			}
			s.refuseMessage(kind, errcode.Newf(errcode.ProgramLimitExceeded,
				"a message of %d bytes is longer than the limit of %d", n, limit))
			continue
		}
		body, err = s.in.body(n)
		if err != nil {
			return 0, nil, s.readError(err)
		}
		return kind, body, nil
	}
}

// messageLimit returns the largest length for a type of message; known is false if there is no such type.
func (s *session) messageLimit(kind byte) (limit int, known bool) {
	switch kind {
	case 'Q', 'P', 'B', 'F', 'd':
		return s.server.MaxMessageBytes, true
	case 'D', 'E', 'C', 'H', 'S', 'X', 'c', 'f':
		return maxSmallMessageBytes, true
	}
	return 0, false
}

// refuseMessage sends an error for a message that was discarded.
func (s *session) refuseMessage(kind byte, e *errcode.Error) {
	s.startStatement()
	defer s.endStatement()
	if kind == 'd' || s.skipping {
		return
	}
	s.fail(e)
	if kind == 'Q' || kind == 'F' {
		s.skipping = false
		s.readyForQuery()
	}
}

// readError converts an error of reading from the connection.
func (s *session) readError(err error) error {
	var lost *connectionError
	switch {
	case errors.As(err, &lost):
		return err
	case errors.Is(err, io.EOF):
		return errTerminate
	case errors.Is(err, os.ErrDeadlineExceeded):
		if s.isClosing() {
			return &fatalError{s.endReason()}
		}
		if s.block != nil && !s.block.deadline.IsZero() && !time.Now().Before(s.block.deadline) {
			return &fatalError{errTransactionTimeout}
		}
		if s.inTransaction() {
			return fatalf(errcode.IdleInTransactionTimeout, "terminating connection due to idle-in-transaction timeout")
		}
		return fatalf(errcode.IdleSessionTimeout, "terminating connection due to idle-session timeout")
	case s.isClosing():
		return &fatalError{s.endReason()}
	}
	return &connectionError{err}
}

// beforeRead is called before the session waits for its client. It sends the output and sets the idle timeout.
func (s *session) beforeRead() error {
	for {
		if err := s.flush(); err != nil {
			return err
		}
		if s.waitForClient() {
			s.releaseLargeBuffer()
			return nil
		}
	}
}

// waitForClient prepares for a read. It returns false if there are notifications to send first.
func (s *session) waitForClient() bool {
	timeout := s.env.idleTimeout
	inTransaction := s.inTransaction()
	if inTransaction {
		timeout = s.env.idleInTxTimeout
	}
	if s.block != nil && !s.block.deadline.IsZero() {
		if left := max(time.Until(s.block.deadline), 1); timeout == 0 || left < timeout {
			timeout = left
		}
	}
	if s.copying {
		timeout = 0
	}
	s.mu.Lock()
	defer s.mu.Unlock()
	if !inTransaction && len(s.inbox.list) > 0 && !s.closing {
		s.takeNotifications()
		return false
	}
	s.inbox.idle, s.inbox.woken = !inTransaction, false
	switch {
	case s.closing:
		s.conn.SetReadDeadline(time.Now())
	case timeout > 0:
		s.conn.SetReadDeadline(time.Now().Add(timeout))
		s.deadlineSet = true
	case s.deadlineSet:
		s.conn.SetReadDeadline(time.Time{})
		s.deadlineSet = false
	}
	return true
}

// flush sends the output.
func (s *session) flush() error {
	if len(s.out) == 0 {
		return nil
	}
	s.mu.Lock()
	if !s.closing {
		s.conn.SetWriteDeadline(time.Now().Add(s.server.WriteTimeout))
	}
	s.mu.Unlock()
	_, err := s.conn.Write(s.out)
	s.out = s.out[:0]
	if err != nil {
		return &connectionError{err}
	}
	return nil
}

// handle executes a message. It returns only errors that end the session; others are sent to the client.
func (s *session) handle(kind byte, body []byte) error {
	if s.skipping && kind != 'S' && kind != 'X' {
		return nil
	}
	var err error
	switch kind {
	case 'Q':
		return s.finish(s.query(body))
	case 'P':
		err = s.parse(body)
	case 'B':
		err = s.bind(body)
	case 'D':
		err = s.describe(body)
	case 'E':
		err = s.execute(body)
	case 'C':
		err = s.close(body)
	case 'H':
		err = s.flushMessage()
	case 'S':
		return s.finish(s.sync())
	case 'F':
		return s.finish(errcode.Newf(errcode.FeatureNotSupported, "the function call protocol is not supported"))
	case 'X':
		return errTerminate
	case 'd', 'c', 'f':
		return nil // of a COPY that has failed (PostgreSQL manual, section 55.2.6)
	}
	return s.reportError(err)
}

// finish sends the error, if there is one, and ReadyForQuery.
func (s *session) finish(err error) error {
	if err := s.reportError(err); err != nil {
		return err
	}
	s.skipping = false
	s.readyForQuery()
	return nil
}

// reportError sends an error to the client, or returns it if it ends the session.
func (s *session) reportError(err error) error {
	if err == nil {
		return nil
	}
	if endsSession(err) {
		return err
	}
	if s.isClosing() {
		// Drivers show only the last error, and 57P01 would suggest that nothing was executed.
		var e *errcode.Error
		if errors.As(err, &e) && e.Code == errcode.StatementCompletionUnknown {
			s.rollback()
			return &fatalError{e}
		}
	}
	s.fail(err)
	if s.isClosing() {
		return &fatalError{s.endReason()}
	}
	return nil
}

// fail sends an error and ends the implicit transaction. Messages are skipped until Sync.
func (s *session) fail(err error) {
	// Send the results of reads before the error.
	if !s.tx.writes {
		if earlier := s.runSteps(false); earlier != nil {
			err = earlier
		}
	}
	if s.block != nil {
		s.failBlock()
	} else {
		s.rollback()
	}
	e, internal := clientError(s.ctx, err)
	if internal {
		s.logger.Error().Err(err).Msg("a statement failed for a reason that clients should not see")
	}
	if s.isClosing() && e == s.endReason() {
		return // sendFatal will send it
	}
	s.out = appendError(s.out, severityError, s.readable(e))
	s.skipping = true
}

// inTransaction reports whether the client has to end a transaction.
func (s *session) inTransaction() bool { return s.tx.isOpen() || s.block != nil || s.own != nil }

// transactionStatus returns the status for ReadyForQuery.
func (s *session) transactionStatus() byte {
	switch {
	case s.block == nil:
		return 'I'
	case s.block.failed:
		return 'E'
	}
	return 'T'
}

// readyForQuery sends ReadyForQuery, and before it the reported settings that have changed.
func (s *session) readyForQuery() {
	if s.statusStale || s.server.Backend.InRecovery() != s.standbySent {
		s.reportSettings()
	}
	if s.transactionStatus() == 'I' {
		s.mu.Lock()
		s.takeNotifications()
		s.mu.Unlock()
	}
	s.out = append(s.out, 'Z', 0, 0, 0, 5, s.transactionStatus())
}

// notice sends a NoticeResponse after the results of earlier statements, unless client_min_messages excludes it.
func (s *session) notice(severity string, e *errcode.Error) {
	if severity == severityNotice && s.env.minNotice > 0 || s.env.minNotice > 1 {
		return
	}
	out := s.queue()
	*out = appendError(*out, severity, e)
}

// send sends a message after the results of earlier statements.
func (s *session) send(message pgproto3.BackendMessage) {
	out := s.queue()
	*out = appendMessage(*out, message)
}
