package pgwire

import (
	"container/list"
	"context"
	"errors"
	"net"
	"sync"
	"time"

	"github.com/rs/zerolog"

	"github.com/quorate/quorate/internal/errcode"
	"github.com/quorate/quorate/sqlplan"
)

// Database is the name of the database that every cluster has.
const Database = sqlplan.FirstDatabase

// disconnectTimeout is how long a client has to receive the last message before it is disconnected.
const disconnectTimeout = time.Second

// Server serves clients with PostgreSQL's protocol. The exported fields must not change after Serve was called.
type Server struct {
	// Backend executes statements. It is required.
	Backend Backend

	// Available returns nil, or the reason why the server is unavailable. Then new sessions are refused, and open ones
	// end at their next message. It is called for every message. nil: always available.
	Available func() *errcode.Error

	// Version is Quorate's version. server_version is "15.18 (Quorate VERSION)"; drivers use its first number. Empty:
	// "dev".
	Version string

	// Logger logs the start and end of sessions, and internal errors. The zero Logger logs nothing.
	Logger zerolog.Logger

	// Metrics may be nil.
	Metrics *Metrics

	// MaxConnections is the largest number of sessions. More are refused with 53300. An idle session takes about 20
	// KiB. Zero: 500.
	MaxConnections int

	// ReservedConnections is the number of these connections that only local clients can use, so that an operator can
	// connect when other clients use all others.
	ReservedConnections int

	// MaxStarting is the largest number of connections without a session. A new one replaces the oldest. Zero:
	// MaxConnections.
	MaxStarting int

	// MaxMessageBytes limits a message, and so the text and the parameters of a statement. Longer ones are refused with
	// 54000. With a higher limit, a client can write a larger log entry, which delays all other clients. Zero: 16 MiB.
	MaxMessageBytes int

	// MaxSessionBytes limits the memory of a session for prepared statements, portals, and the messages of a pipeline
	// before Sync. Beyond it, messages are refused with 54000. Zero: 64 MiB.
	MaxSessionBytes int

	// PlanCacheBytes limits the cache of plans, which all sessions share. Zero: 16 MiB.
	PlanCacheBytes int

	// StartupTimeout is how long a client has to start a session. Zero: 60 s, as PostgreSQL's authentication_timeout.
	StartupTimeout time.Duration

	// WriteTimeout is how long a client may block output. A client that stops reading a result holds a read view, which
	// holds back the log. Zero: 60 s.
	WriteTimeout time.Duration

	// ClientCheckInterval is the interval of checks whether the clients of long statements are still connected. If not,
	// the statements are cancelled. Zero: 1 s.
	ClientCheckInterval time.Duration

	// QuorumTimeout is the value of quorate.quorum_timeout, for SHOW only. Zero: 10 s.
	QuorumTimeout time.Duration

	listeners listeners

	started time.Time
	once    sync.Once
	plans   *sqlplan.Cache

	mu         sync.Mutex // guards the fields below
	sessions   map[uint32]*session
	lastPID    uint32
	stops      map[int]context.CancelFunc
	serveCount int // calls of Serve so far
	closed     bool

	running sync.WaitGroup // running calls of Serve
}

// ErrServerClosed is the error of Serve after Close.
var ErrServerClosed = errors.New("pgwire: the server is closed")

// init sets the defaults.
func (s *Server) init() {
	s.once.Do(func() {
		if s.Backend == nil {
			panic("pgwire: Server.Backend is not set")
		}
		if s.Metrics == nil {
			s.Metrics = NewMetrics()
		}
		setDefault(&s.Version, "dev")
		setDefault(&s.MaxConnections, 500)
		setDefault(&s.MaxStarting, s.MaxConnections)
		setDefault(&s.MaxMessageBytes, 16<<20)
		setDefault(&s.MaxSessionBytes, 64<<20)
		setDefault(&s.PlanCacheBytes, 16<<20)
		setDefault(&s.StartupTimeout, 60*time.Second)
		setDefault(&s.WriteTimeout, 60*time.Second)
		setDefault(&s.ClientCheckInterval, time.Second)
		setDefault(&s.QuorumTimeout, 10*time.Second)
		s.plans = sqlplan.NewCache(s.PlanCacheBytes)
		s.sessions = map[uint32]*session{}
		s.stops = map[int]context.CancelFunc{}
		s.started = time.Now()
	})
}

func setDefault[T comparable](field *T, value T) {
	var zero T
	if *field == zero {
		*field = value
	}
}

// Serve accepts connections until ctx ends, Close is called or the listener fails. Then it closes the listener, ends
// all sessions with 57P01, and waits for them. It returns the listener's error, or nil. If the
// server was closed before the call, it returns ErrServerClosed.
func (s *Server) Serve(ctx context.Context, listener net.Listener) error {
	s.init()
	ctx, stop := context.WithCancel(ctx)
	defer stop()
	s.mu.Lock()
	if s.closed {
		s.mu.Unlock()
		listener.Close()
		return ErrServerClosed
	}
	id := s.serveCount
	s.serveCount++
	s.stops[id] = stop
	s.running.Add(1)
	s.mu.Unlock()
	defer s.running.Done()
	defer func() {
		s.mu.Lock()
		delete(s.stops, id)
		s.mu.Unlock()
	}()

	var own connections
	closeListener := context.AfterFunc(ctx, func() { listener.Close() })
	var watching sync.WaitGroup
	watching.Go(func() { s.watchClients(ctx) })
	err := s.accept(ctx, listener, &own)
	closeListener()
	listener.Close()
	own.end()
	stop()
	watching.Wait()
	return err
}

// accept accepts connections and starts their goroutines.
func (s *Server) accept(ctx context.Context, listener net.Listener, own *connections) error {
	var delay time.Duration
	for {
		conn, err := listener.Accept()
		if err == nil {
			delay = 0
			s.Metrics.accepted.Inc()
			own.start(s, conn)
			continue
		}
		if ctx.Err() != nil {
			return nil
		}
		if !isTemporary(err) {
			return err
		}
		// The process probably has no free file descriptors now.
		delay = min(max(2*delay, 5*time.Millisecond), time.Second)
		s.Logger.Warn().Err(err).Dur("retry_ms", delay).Msg("a connection could not be accepted")
		select {
		case <-time.After(delay):
		case <-ctx.Done():
			return nil
		}
	}
}

// isTemporary reports whether Accept may succeed later. net.Error.Temporary is deprecated because it is vague, but for
// Accept it has this meaning.
func isTemporary(err error) bool {
	var temporary interface{ Temporary() bool }
	return errors.As(err, &temporary) && temporary.Temporary()
}

// checkAvailable returns a fatalError if the server is unavailable.
func (s *Server) checkAvailable() error {
	if s.Available == nil {
		return nil
	}
	if e := s.Available(); e != nil {
		return &fatalError{e}
	}
	return nil
}

// Close ends all calls of Serve and waits for their sessions.
func (s *Server) Close() error {
	s.init()
	s.mu.Lock()
	s.closed = true
	for _, stop := range s.stops {
		stop()
	}
	s.mu.Unlock()
	s.running.Wait()
	return nil
}

// connections are the connections of a call of Serve.
type connections struct {
	wg sync.WaitGroup

	mu   sync.Mutex // guards the fields below
	open map[*connection]struct{}
	// starting has the connections without a session, the oldest first. They are limited, because clients that connect
	// and send nothing could use up the file descriptors that the log and the other members need.
	starting list.List
}

// connection is a client's connection, at first without a session.
type connection struct {
	conn    net.Conn
	group   *connections
	element *list.Element // in group.starting; guarded by group.mu

	mu      sync.Mutex // guards the fields below
	session *session
	ended   bool
}

func (c *connections) start(server *Server, conn net.Conn) {
	client := c.add(conn, server.MaxStarting)
	c.wg.Go(func() {
		defer c.remove(client)
		server.serveConn(client)
	})
}

// add adds a connection without a session. If there are maxStarting of them already, it closes the oldest.
func (c *connections) add(conn net.Conn, maxStarting int) *connection {
	client := &connection{conn: conn, group: c}
	c.mu.Lock()
	defer c.mu.Unlock()
	if c.open == nil {
		c.open = map[*connection]struct{}{}
	}
	c.open[client] = struct{}{}
	if c.starting.Len() == maxStarting {
		// Its goroutine gets an error and ends.
		c.starting.Remove(c.starting.Front()).(*connection).conn.Close()
	}
	client.element = c.starting.PushBack(client)
	return client
}

// sessionStarted removes a connection from starting.
func (c *connections) sessionStarted(client *connection) {
	c.mu.Lock()
	defer c.mu.Unlock()
	c.starting.Remove(client.element) // no effect if it was replaced before
}

func (c *connections) remove(client *connection) {
	client.conn.Close()
	c.mu.Lock()
	defer c.mu.Unlock()
	delete(c.open, client)
	c.starting.Remove(client.element)
}

// end ends all connections and waits for their goroutines.
func (c *connections) end() {
	c.mu.Lock()
	for client := range c.open {
		client.end()
	}
	c.mu.Unlock()
	c.wg.Wait()
}

// end ends the session, or closes the connection if it has none.
func (c *connection) end() {
	c.mu.Lock()
	defer c.mu.Unlock()
	c.ended = true
	if c.session != nil {
		c.session.shutdown()
	} else {
		c.conn.Close()
	}
}

// setSession sets the connection's session.
func (c *connection) setSession(session *session) {
	c.group.sessionStarted(c)
	c.mu.Lock()
	defer c.mu.Unlock()
	c.session = session
	if c.ended {
		session.shutdown()
	}
}

// register assigns a process id to a session, unless there are too many sessions.
func (s *Server) register(session *session) error {
	s.mu.Lock()
	defer s.mu.Unlock()
	if err := s.checkLimit(session.conn); err != nil {
		return &fatalError{err}
	}
	for {
		// Clients store the id as a signed number, and 0 means none.
		s.lastPID = s.lastPID%(1<<31-1) + 1
		if s.sessions[s.lastPID] == nil {
			break
		}
	}
	session.pid = s.lastPID
	s.sessions[session.pid] = session
	s.Metrics.open.Add(1)
	return nil
}

// checkLimit returns an error if a client cannot have a session because there are too many. The caller holds mu.
func (s *Server) checkLimit(client net.Conn) *errcode.Error {
	free := s.MaxConnections - len(s.sessions)
	if free <= 0 {
		return errcode.Newf(errcode.TooManyConnections, "sorry, too many clients already").
			WithHint("This node accepts %d connections (sql.max-connections). Close unused ones, use a connection pool, or connect to another node.", s.MaxConnections)
	}
	if free <= s.ReservedConnections && !isLocal(client) {
		return errcode.Newf(errcode.TooManyConnections, "remaining connection slots are reserved for connections from the node's own machine").
			WithHint("This node accepts %d connections (sql.max-connections), of which %d are reserved (sql.reserved-connections). Close unused ones, use a connection pool, or connect to another node.",
				s.MaxConnections, s.ReservedConnections)
	}
	return nil
}

func isLocal(client net.Conn) bool {
	address, ok := client.RemoteAddr().(*net.TCPAddr)
	return ok && address.IP.IsLoopback()
}

func (s *Server) unregister(session *session) {
	s.mu.Lock()
	defer s.mu.Unlock()
	delete(s.sessions, session.pid)
	s.Metrics.open.Add(-1)
}
