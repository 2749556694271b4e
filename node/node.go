package node

import (
	"cmp"
	"context"
	"crypto/rand"
	"encoding/binary"
	"errors"
	"fmt"
	"io"
	mathrand "math/rand/v2"
	"net"
	"net/http"
	"sync"
	"sync/atomic"
	"time"

	"github.com/rs/zerolog"
	"golang.org/x/sync/errgroup"

	"github.com/quorate/quorate/admin"
	"github.com/quorate/quorate/internal/exitcode"
	"github.com/quorate/quorate/internal/sqlite"
	"github.com/quorate/quorate/internal/vfs"
	"github.com/quorate/quorate/node/driver"
	"github.com/quorate/quorate/node/quarantine"
	"github.com/quorate/quorate/node/verify"
	"github.com/quorate/quorate/pgwire"
	"github.com/quorate/quorate/raft"
	"github.com/quorate/quorate/raft/wal"
	"github.com/quorate/quorate/snapshot"
	"github.com/quorate/quorate/sqlfsm"
	"github.com/quorate/quorate/transport"
)

// Node is one running server.
type Node struct {
	cfg     Config
	id      raft.NodeID
	cluster [16]byte
	engine  string
	started time.Time
	tick    time.Duration

	fs        vfs.FS
	dirLock   io.Closer
	log       *wal.Log
	fsm       *sqlfsm.FSM
	snapshots *snapshot.Store
	registry  *transport.Registry
	transport *transport.Transport
	pg        *pgwire.Server
	listeners listeners

	driver     *driver.Driver
	inbox      *inbox
	questions  *queue[func(*raft.Raft)] // answered by the driver's goroutine
	writes     *queue[driver.LogWrite]
	work       *queue[applierWork]
	fetches    *queue[raft.Fetch]
	sending    *queue[snapshotRequest]
	tasks      *queue[func() error]
	commands   *driver.Commands
	clock      *clock
	reads      *driver.ReadQueue
	progress   *progress
	disk       *disk
	lowLog     atomic.Bool // the log could not preallocate a segment
	refusals   refusals
	watch      *watch
	engines    atomic.Pointer[[]memberEngine] // nil: all members run the same engine
	heardBy    time.Time                      // when to stop waiting for members to report their engine
	service    service
	quarantine *quarantine.Quarantine
	receiving  atomic.Int32 // the number of snapshots that are arriving
	replayCost replayCost
	fatal      chan error // has room for one error that ends Run

	attempts attempts
	present  atomic.Pointer[[]problem] // what watchProblems found last
	view     atomic.Pointer[view]
	members  atomic.Pointer[membership]
	// The fields below belong to the driver's goroutine.
	leavers      []leaver // removed members that are still connected
	peersPending bool     // the transport has to be told about changed members
	removed      bool     // this node was removed

	verifier *verify.Verifier
	removals chan struct{} // has room for one: members are removed one at a time

	metrics    *metrics
	slowLog    zerolog.Logger
	front      context.Context    // ends when the sessions have to end
	closeFront context.CancelFunc // ends front, at once
	draining   atomic.Bool        // closeFront was called
	drained    chan struct{}      // closed when no session is left
	stopped    chan struct{}      // closed when no session may wait any longer
	stopOnce   sync.Once

	seedMu sync.Mutex
	seeds  *mathrand.ChaCha8 // guarded by seedMu

	levelAwaited atomic.Bool // a statement has waited for the feature level, so that later ones do not
}

// view is the state of the Raft core after the driver's last turn.
type view struct {
	raft   raft.Status
	stalls int
}

// listeners are for SQL clients, other members and operators.
type listeners struct{ sql, peer, admin net.Listener }

func (l *listeners) close() {
	for _, x := range []net.Listener{l.sql, l.peer, l.admin} {
		if x != nil {
			x.Close() // nothing can be lost
		}
	}
}

// Open locks the data directory, recovers log and database, and binds the listeners. Errors are
// *exitcode.Error, or context.Cause(ctx) if ctx ends while a node that joins looks for a member.
func Open(ctx context.Context, cfg Config) (*Node, error) {
	return open(ctx, cfg, listeners{}, vfs.OS{})
}

// open is Open with a file system, and with listeners of which some may be bound already.
func open(ctx context.Context, cfg Config, bound listeners, fs vfs.FS) (_ *Node, err error) {
	n := &Node{
		cfg:       cfg,
		fs:        fs,
		listeners: bound,
		engine:    cmp.Or(cfg.engine, sqlfsm.Engine()),
		started:   time.Now(),
		inbox:     newInbox(),
		questions: newQueue[func(*raft.Raft)](),
		writes:    newQueue[driver.LogWrite](),
		work:      newQueue[applierWork](),
		fetches:   newQueue[raft.Fetch](),
		sending:   newQueue[snapshotRequest](),
		tasks:     newQueue[func() error](),
		progress:  &progress{},
		clock:     newClock(cfg.clock),
		watch:     newWatch(),
		fatal:     make(chan error, 1),
		metrics:   newMetrics(),
		slowLog:   newSlowLog(cfg.Logger),
		drained:   make(chan struct{}),
		stopped:   make(chan struct{}),
		removals:  make(chan struct{}, 1),
	}
	n.disk = newDisk(n.inbox)
	n.front, n.closeFront = context.WithCancel(context.Background())
	n.reads = &driver.ReadQueue{Wake: n.inbox.signal}
	defer func() {
		if err != nil {
			n.release()
		}
	}()
	var seed [32]byte
	if _, err := rand.Read(seed[:]); err != nil {
		return nil, fmt.Errorf("node: no random numbers: %w", err)
	}
	n.seeds = mathrand.NewChaCha8(seed)
	n.commands = driver.NewCommands(binary.LittleEndian.Uint64(seed[:]) | 1)

	state, err := n.openStorage(ctx)
	if err != nil {
		return nil, err
	}
	n.verifier = n.newVerifier()
	if err := n.listen(); err != nil {
		return nil, err
	}
	if err := n.openCore(state); err != nil {
		return nil, err
	}
	if err := n.openTransport(); err != nil {
		return nil, err
	}
	n.pg = &pgwire.Server{Backend: clients{n}, Logger: cfg.Logger.With().Str("component", "pgwire").Logger(), Version: cfg.Version, Metrics: pgwire.NewMetrics(),
		QuorumTimeout: cfg.QuorumTimeout, Available: n.service.barred.Load}
	n.limitClients(openFilesLimit())
	n.showCore()
	n.warnAddress()
	if err := n.registerMetrics(cfg.Metrics); err != nil {
		return nil, fmt.Errorf("node: register metrics: %w", err)
	}
	return n, nil
}

// openCore creates the Raft core and its driver.
func (n *Node) openCore(state raft.State) error {
	n.tick = tickFor(n.cfg.Heartbeat)
	ticks := func(d time.Duration) int { return int((d + n.tick - 1) / n.tick) }
	core, err := raft.New(raft.Config{
		ID:               n.id,
		ElectionTicks:    ticks(n.cfg.ElectionMin),
		ElectionTicksMax: ticks(n.cfg.ElectionMax),
		HeartbeatTicks:   ticks(n.cfg.Heartbeat),
		Rand:             mathrand.IntN,
	}, state)
	if err != nil {
		return &exitcode.Error{Code: exitcode.Usage, Err: fmt.Errorf("raft: %w", err)}
	}
	n.driver = driver.New(driver.Config{
		Self: n.id, Core: core, Effects: n, Commands: n.commands, Reads: n.reads,
		ResendTicks: 2 * ticks(n.cfg.Heartbeat), ElectionTicks: ticks(n.cfg.ElectionMax),
		TicksPerSecond: ticks(time.Second), QuorumTicks: ticks(n.cfg.QuorumTimeout),
		Writes:          n.fsm.Writes,
		LocksUsed:       n.hasTransactions,
		MaxBatchEntries: n.cfg.MaxBatchEntries, MaxBatchBytes: n.cfg.MaxBatchBytes, MaxBatchDelay: n.cfg.MaxBatchDelay.Microseconds(),
		SnapshotEntries: n.cfg.SnapshotEntries, SnapshotBytes: n.cfg.SnapshotBytes,
	})
	n.progress.advance(state.Applied)
	size, _ := n.log.Size()
	n.inbox.put(func(e *driver.Events) { e.Durable, e.LogBytes = raft.Index(n.fsm.Durable()), size })
	return nil
}

// tickFor returns the Raft core's tick: a fifth of the heartbeat interval, between 1 and 10 ms.
func tickFor(heartbeat time.Duration) time.Duration {
	return max(min(heartbeat/5, 10*time.Millisecond), time.Millisecond)
}

// listen binds the three addresses.
func (n *Node) listen() (err error) {
	for _, l := range []struct {
		to      *net.Listener
		address string
		flag    string
	}{
		{&n.listeners.sql, n.cfg.SQLListen, "--sql-listen"},
		{&n.listeners.peer, n.cfg.PeerListen, "--peer-listen"},
		{&n.listeners.admin, n.cfg.AdminListen, "--admin-listen"},
	} {
		if *l.to != nil {
			continue
		}
		if *l.to, err = net.Listen("tcp", l.address); err != nil {
			return &exitcode.Error{
				Code: exitcode.Failed,
				Err:  fmt.Errorf("cannot listen: %w", err),
				Hint: "Choose a free address of this machine with " + l.flag + ".",
			}
		}
	}
	return nil
}

// Run serves until ctx ends, and then returns nil. If this node cannot go on, it returns an
// *exitcode.Error.
func (n *Node) Run(ctx context.Context) error {
	defer n.release()
	// The sessions stop first, so that they can still answer statements that are being executed.
	inner, stop := context.WithCancel(context.Background())
	defer stop()
	group, inner := errgroup.WithContext(inner)
	for _, run := range []func(context.Context) error{
		n.runDriver, n.runLog, n.runApplier, n.runFetcher, n.runTasks, n.runSnapshots, n.transport.Run, n.runAdmin,
		n.runJoin, n.watchDisk, n.stayDrained, n.runWatch, n.watchProblems, n.runLevel, n.runClock, n.quarantine.Run, n.verifier.Run, n.watchApplier,
	} {
		group.Go(func() error { return run(inner) })
	}
	group.Go(func() error {
		select {
		case <-inner.Done():
			return nil
		case err := <-n.fatal:
			return err
		}
	})
	// If a goroutine fails, the sessions end at once, because what they wait for will not happen. If
	// ctx ends, they get some time.
	defer context.AfterFunc(inner, func() { n.stop(); n.closeFront() })()
	left := make(chan struct{})
	defer context.AfterFunc(ctx, func() { defer close(left); n.leave(inner) })()
	served := n.pg.Serve(n.front, n.listeners.sql)
	close(n.drained)
	if served == nil { // the node is drained or stops, and hands over the leadership
		select {
		case <-left:
		case <-inner.Done():
		}
	}
	n.stop()
	stop()
	err := group.Wait()
	if err == nil || errors.Is(err, context.Canceled) {
		err = served
	}
	if err == nil || errors.Is(err, context.Canceled) {
		return nil
	}
	return exitError(err)
}

const (
	// stopGrace is how long sessions may wait for the outcomes of statements when the node stops. It is
	// enough for the election of another leader, in case the present one stops too.
	stopGrace = time.Second
	// StopTime bounds how long Run takes after ctx has ended, except while SQLite does something that
	// cannot be interrupted, such as the last part of a VACUUM. The process may end without waiting for
	// that. The data survive it, as they survive a power failure.
	StopTime = stopGrace + 500*time.Millisecond
)

// leave ends the sessions and hands over the leadership, because this node stops.
func (n *Node) leave(ctx context.Context) {
	time.AfterFunc(stopGrace, n.stop)
	n.endSessions()
	if err := n.handOver(ctx); err != nil {
		n.cfg.Logger.Info().Str("component", "drain").Err(err).Msg("the leadership could not be handed over; the others elect a new leader")
	}
}

// stop ends every wait of a session.
func (n *Node) stop() { n.stopOnce.Do(func() { close(n.stopped) }) }

func (n *Node) stopping() bool {
	select {
	case <-n.stopped:
		return true
	default:
		return false
	}
}

// exitError adds exit code and hint to an error that ends the node.
func exitError(err error) error {
	var known *exitcode.Error
	var database *sqlite.Error
	damaged, full := false, vfs.IsNoSpace(err)
	if errors.As(err, &database) {
		code := database.Code.Primary()
		damaged, full = code == sqlite.Corrupt || code == sqlite.NotADB, code == sqlite.Full
	}
	switch {
	case errors.As(err, &known):
		return known
	case logHint(err) != "":
		return &exitcode.Error{Code: exitcode.DataDir, Err: err, Hint: logHint(err)}
	case damaged:
		return &exitcode.Error{Code: exitcode.DataDir, Err: err, Hint: "The database is damaged: replace the member. " + hintReplace}
	case full:
		return &exitcode.Error{Code: exitcode.DiskFull, Err: err, Hint: hintRoom}
	}
	return &exitcode.Error{Code: exitcode.Failed, Err: err, Hint: "The node has stopped so that it cannot do harm; see the log above, then start it again."}
}

// runAdmin serves HTTP for operators.
func (n *Node) runAdmin(ctx context.Context) error {
	server := &http.Server{Handler: admin.Handler(n, n, n.cfg.Gatherer), ReadHeaderTimeout: 10 * time.Second, IdleTimeout: 2 * time.Minute}
	admin.LimitConnections(server, adminPlaces(openFilesLimit()))
	context.AfterFunc(ctx, func() { server.Close() })
	if err := server.Serve(&spareListener{Listener: n.listeners.admin}); !errors.Is(err, http.ErrServerClosed) {
		return fmt.Errorf("node: admin endpoints: %w", err)
	}
	return nil
}

// release closes everything that open has opened.
func (n *Node) release() {
	n.stop()
	n.closeFront()
	n.listeners.close()
	if n.fsm != nil {
		if err := n.fsm.Close(); err != nil {
			n.cfg.Logger.Error().Err(err).Msg("closing the database")
		}
	}
	if n.snapshots != nil {
		if err := n.snapshots.Close(); err != nil {
			n.cfg.Logger.Error().Err(err).Msg("closing the snapshots")
		}
	}
	if n.log != nil {
		if err := n.log.Close(); err != nil {
			n.cfg.Logger.Error().Err(err).Msg("closing the log")
		}
	}
	if n.dirLock != nil {
		n.dirLock.Close() // the end of the process releases it too
	}
}
