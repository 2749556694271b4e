package node

import (
	"context"
	"encoding/binary"
	"errors"
	"math"
	"slices"
	"time"

	"github.com/quorate/quorate/internal/errcode"
	"github.com/quorate/quorate/internal/value"
	"github.com/quorate/quorate/node/driver"
	"github.com/quorate/quorate/pgwire"
	"github.com/quorate/quorate/raft"
	"github.com/quorate/quorate/sqlfsm"
	"github.com/quorate/quorate/sqlplan"
)

var _ pgwire.Backend = (*Node)(nil)

const (
	// maxCommandBytes bounds one command, which must fit into a message between members.
	maxCommandBytes = 32 << 20
	// maxPendingBytes bounds the commands of this node that have no outcome yet.
	maxPendingBytes = 128 << 20
)

// Schema returns the schema as this node has applied it.
func (n *Node) Schema() *sqlplan.Schema { return n.fsm.Schema() }

// InRecovery reports whether this node is not the leader.
func (n *Node) InRecovery() bool { return n.view.Load().raft.Role != raft.Leader }

// CatchUp waits until this node has applied everything that was committed before the call.
func (n *Node) CatchUp(ctx context.Context) error {
	if err := n.service.refusal(false); err != nil {
		return err
	}
	began := time.Now()
	ctx, cancel := context.WithTimeoutCause(ctx, n.cfg.QuorumTimeout, errQuorumTimeout)
	defer cancel()
	index, err := n.reads.Index(ctx)
	if err == nil {
		err = n.progress.wait(ctx, index)
	}
	if err != nil {
		n.metrics.reads.WithLabelValues("failed").Inc()
		return n.waitError(ctx, index, err)
	}
	n.metrics.reads.WithLabelValues("confirmed").Inc()
	n.metrics.readIndex.Observe(time.Since(began).Seconds())
	return nil
}

var errQuorumTimeout = errors.New("node: no quorum in time")

// hintStale is for SQL clients. dumpError and loadError replace it for operators.
const hintStale = "SET quorate.read_consistency = 'stale' reads what this node has."

// waitError translates the error of CatchUp for clients. index is the read index, or 0 if there was none. If the
// caller's context has ended, it returns err.
func (n *Node) waitError(ctx context.Context, index raft.Index, err error) error {
	switch {
	case n.stopping():
		return errStopping()
	case errors.Is(context.Cause(ctx), errQuorumTimeout) && index > 0:
		hint := "It may be busy with a large statement, or have just started: try again, or another member."
		if n.disk.full() != nil {
			hint = "Its disk is full, so it takes no entries: make room (see /readyz/disk), or connect to another member."
		}
		return errcode.Newf(errcode.CannotConnectNow, "this node is behind: after %v it still has %d committed entries to apply before the read", n.cfg.QuorumTimeout, index-min(index, n.progress.applied())).
			WithHint("%s %s", hint, hintStale)
	case errors.Is(context.Cause(ctx), errQuorumTimeout):
		return errcode.Newf(errcode.CannotConnectNow, "the cluster has no quorum: no leader could confirm the read within %v", n.cfg.QuorumTimeout).
			WithHint("A majority of the members must be up and connected; see quorate status. %s", hintStale)
	}
	return err
}

func errStopping() error {
	return errcode.Newf(errcode.AdminShutdown, "terminating connection: this node is shutting down").
		WithHint("Connect to another member.")
}

// ReadView implements pgwire.Backend.
func (n *Node) ReadView(ctx context.Context, consistency pgwire.Consistency, schemaVersion uint64, many bool) (pgwire.ReadView, error) {
	return n.readView(ctx, consistency, func() (*sqlfsm.ReadView, error) { return n.fsm.ReadView(ctx, schemaVersion, many) })
}

// LongReadView implements pgwire.Backend.
func (n *Node) LongReadView(ctx context.Context, consistency pgwire.Consistency, schemaVersion uint64, many bool) (pgwire.ReadView, error) {
	return n.readView(ctx, consistency, func() (*sqlfsm.ReadView, error) { return n.fsm.LongReadView(ctx, schemaVersion, many) })
}

func (n *Node) readView(ctx context.Context, consistency pgwire.Consistency, open func() (*sqlfsm.ReadView, error)) (pgwire.ReadView, error) {
	if consistency == pgwire.Linearizable {
		if err := n.CatchUp(ctx); err != nil {
			return nil, err
		}
	}
	if err := n.service.refusal(consistency == pgwire.Stale); err != nil {
		return nil, err
	}
	s, err := open()
	if errors.Is(err, sqlfsm.ErrSchemaChanged) {
		return nil, pgwire.ErrSchemaChanged
	}
	if err != nil {
		return nil, err
	}
	return reading{s}, nil
}

// reading implements pgwire.ReadView.
type reading struct{ *sqlfsm.ReadView }

func (s reading) Query(b sqlplan.Bound) (pgwire.Rows, error) {
	rows, err := s.ReadView.Query(b)
	if errors.Is(err, sqlfsm.ErrSchemaChanged) {
		return nil, pgwire.ErrSchemaChanged
	}
	if err != nil {
		return nil, err
	}
	return rows, nil
}

// Execute executes statements through the log, as one command.
func (n *Node) Execute(ctx context.Context, statements []sqlplan.Bound) ([]value.Result, error) {
	return n.execute(ctx, sqlfsm.KindSQL, statements)
}

// execute is Execute with the kind of the command: KindSQL, or KindLoad for imports.
func (n *Node) execute(ctx context.Context, kind sqlfsm.Kind, statements []sqlplan.Bound) ([]value.Result, error) {
	if err := n.service.refusal(false); err != nil {
		return nil, err
	}
	if slices.ContainsFunc(statements, func(b sqlplan.Bound) bool { return b.Plan.NeedsTransaction() }) {
		return n.executeLocked(ctx, statements, math.MaxInt)
	}
	if kind == sqlfsm.KindLoad && slices.ContainsFunc(statements, func(b sqlplan.Bound) bool { return b.Plan.DefinesTemporary() }) {
		return nil, errcode.Newf(errcode.FeatureNotSupported, "an import cannot create temporary relations").WithHint("Execute the script with psql.")
	}
	if err := n.refuseScanOrder(ctx, statements); err != nil {
		return nil, err
	}
	quick := kind == sqlfsm.KindSQL && n.hasTransactions()
	results, err := n.executeCommand(ctx, kind, statements, quick)
	if quick && hasCode(err, errcode.StatementTooComplex) {
		// It holds up nobody as a transaction, and can be cancelled there. If that cannot execute it, all wait for it.
		if results, err = n.executeLocked(ctx, statements, maxCommandBytes); hasCode(err, errcode.ProgramLimitExceeded, errcode.FeatureNotSupported, errcode.SerializationFailure) {
			return n.executeCommand(ctx, kind, statements, false)
		}
	}
	if quick && hasCode(err, errcode.UniqueViolation) && n.deferrable(err) {
		return n.executeLocked(ctx, statements, math.MaxInt) // the log checks such a key at each row, and not after the statement
	}
	if quick && hasCode(err, errcode.UniqueViolation) && len(results) < len(statements) && statements[len(results)].Plan.Reordered != nil {
		if results, err := n.executeLocked(ctx, statements, math.MaxInt); !hasCode(err, errcode.ProgramLimitExceeded, errcode.FeatureNotSupported) {
			return results, err
		}
	}
	if quick && hasCode(err, errcode.ForeignKeyViolation) {
		err = n.explainForeignKey(ctx, statements, err)
	}
	return results, err
}

// deferrable reports whether a unique violation is one of a constraint that can be deferred.
func (n *Node) deferrable(err error) bool {
	var e *errcode.Error
	errors.As(err, &e)
	rel := n.fsm.Schema().Relations[sqlplan.FoldName(e.Table)]
	return rel != nil && slices.ContainsFunc(rel.DeferrableKeys(), func(key sqlplan.Constraint) bool { return key.Name == e.Constraint })
}

// explainForeignKey returns the error of statements that were refused because of a foreign key, with its name.
func (n *Node) explainForeignKey(ctx context.Context, statements []sqlplan.Bound, failure error) error {
	t, err := n.fsm.Begin(ctx, false)
	if err != nil {
		return failure
	}
	defer t.Close()
	t.UseSequences(n.changeSequence)
	numbers := t.BeginNumbers(0)
	defer t.EndNumbers()
	defer t.ReuseNumbers(numbers)
	for _, b := range statements {
		for _, part := range b.Parts() {
			planned := *part.Plan
			planned.SchemaVersion = t.Schema().Version
			part.Plan = &planned
			if planned.Kind == sqlplan.Read {
				continue
			}
			if _, err := t.Execute(part); err != nil {
				return t.ExplainForeignKey(part, failure)
			}
			if t.Keep() != nil {
				return failure
			}
		}
	}
	if err := t.CheckDeferred(); err != nil {
		return err
	}
	return failure
}

// executeCommand executes statements as one command. quick: none may take long.
func (n *Node) executeCommand(ctx context.Context, kind sqlfsm.Kind, statements []sqlplan.Bound, quick bool) ([]value.Result, error) {
	for i := range statements {
		statements[i].Quick = quick
	}
	out := n.propose(ctx, func(h *sqlfsm.Header) []byte {
		h.Kind, h.SchemaVersion = kind, statements[0].Plan.SchemaVersion
		return sqlfsm.AppendCommand(nil, h, statements)
	})
	if errors.Is(out.Err, driver.ErrLocked) {
		return n.executeLocked(ctx, statements, math.MaxInt)
	}
	return sqlplan.JoinResults(statements, out.Results), clientSchemaError(out.Err)
}

// hasCode reports whether an error for clients has one of the codes.
func hasCode(err error, codes ...errcode.Code) bool {
	var e *errcode.Error
	return errors.As(err, &e) && slices.Contains(codes, e.Code)
}

// propose sends a command to the leader and waits for its outcome. encode encodes the command with the given header.
func (n *Node) propose(ctx context.Context, encode func(h *sqlfsm.Header) []byte) driver.Outcome {
	p := n.commands.Reserve()
	data := encode(n.header(p))
	if len(data) > maxCommandBytes {
		n.commands.Remove(p)
		return driver.Outcome{Err: errcode.Newf(errcode.ProgramLimitExceeded, "the transaction takes %d bytes in the log, more than the limit of %d", len(data), maxCommandBytes).
			WithHint("Split it into smaller transactions.")}
	}
	if !n.commands.Charge(p, data, maxPendingBytes) {
		n.commands.Remove(p)
		return driver.Outcome{Err: errTooManyWrites()}
	}
	n.inbox.put(func(e *driver.Events) { e.Commands = append(e.Commands, p) })
	out := n.await(ctx, p)
	if errors.Is(out.Err, sqlfsm.ErrUnregistered) || errors.Is(out.Err, sqlfsm.ErrOutsideWindow) {
		out.Err = errcode.Newf(errcode.CannotConnectNow, "the statement was not executed: this node was removed from the cluster").
			WithHint("Connect to a member.").WithDetail("%v", out.Err)
	}
	return out
}

func errTooManyWrites() error {
	return errcode.Newf(errcode.InsufficientResources, "this node has too many unfinished writes").
		WithHint("Try again later, or with fewer connections.")
}

// header returns the header of a command, with its name, time and PRNG seed.
func (n *Node) header(p *driver.Pending) *sqlfsm.Header {
	h := &sqlfsm.Header{Node: uint64(n.id), Session: n.commands.Session, Seq: p.Seq, LowWater: p.LowWater, Time: n.clock.micros()}
	n.seedMu.Lock()
	defer n.seedMu.Unlock()
	for i := 0; i < len(h.Seed); i += 8 {
		binary.LittleEndian.PutUint64(h.Seed[i:], n.seeds.Uint64())
	}
	return h
}

// applyPoll is how often await checks, after the timeout, whether this node has applied what was committed by then.
const applyPoll = 50 * time.Millisecond

// await waits for a command's outcome. A client can cancel the command only until it is proposed.
func (n *Node) await(ctx context.Context, p *driver.Pending) driver.Outcome {
	began := time.Now()
	timeout := time.NewTimer(n.cfg.QuorumTimeout)
	defer timeout.Stop()
	cancelled := ctx.Done()
	interrupted := n.service.interrupted()
	var commit raft.Index // the commit index at the timeout
	for {
		select {
		case o := <-p.Done:
			if refused := n.refusal(o.Err); refused != nil {
				return driver.Outcome{Err: refused}
			}
			n.metrics.proposals.WithLabelValues("committed").Inc()
			n.metrics.commit.Observe(time.Since(began).Seconds())
			return o
		case <-cancelled:
			cancelled = nil
			if n.commands.Withdraw(p) {
				n.metrics.proposals.WithLabelValues("dropped").Inc()
				return driver.Outcome{Err: ctx.Err()}
			}
		case <-timeout.C:
			// If the command is committed, there was a quorum, and the outcome will come when this node has applied it.
			view := n.view.Load().raft
			if commit == 0 {
				commit = view.Commit
			}
			switch {
			case n.service.barred.Load() != nil:
				return n.giveUp(p, errcode.CannotConnectNow, whyQuarantined)
			case view.Applied >= commit:
				return n.giveUp(p, errcode.CannotConnectNow, whyNoQuorum)
			case n.disk.full() != nil:
				return n.giveUp(p, errcode.DiskFull, "this node's disk is full")
			}
			timeout.Reset(applyPoll)
		case <-interrupted:
			return n.giveUp(p, errcode.CannotConnectNow, whyQuarantined)
		case <-n.stopped:
			return n.giveUp(p, errcode.AdminShutdown, "terminating connection: this node is shutting down")
		}
	}
}

// refusal returns the client's error for a command that was refused because of a full disk, or nil.
func (n *Node) refusal(err error) error {
	if errors.Is(err, driver.ErrFull) {
		n.metrics.proposals.WithLabelValues("dropped").Inc()
		return errcode.Newf(errcode.DiskFull, "the statement was not executed: the disk of this node or of the leader, or those of a majority of the members, are full").
			WithHint("Make room; /readyz/disk of each member says where. Then writes work again. If only this node's disk is full, connect to another.")
	}
	return nil
}

// giveUp ends the wait for a command. The error has the given code if the command was certainly not executed, and 40003
// otherwise.
func (n *Node) giveUp(p *driver.Pending, code errcode.Code, why string) driver.Outcome {
	mayBeApplied, settled := n.commands.Abandon(p)
	switch {
	case settled:
		o := <-p.Done
		if refused := n.refusal(o.Err); refused != nil {
			return driver.Outcome{Err: refused}
		}
		return o
	case mayBeApplied:
		n.metrics.proposals.WithLabelValues("timeout").Inc()
		return driver.Outcome{Err: errcode.Newf(errcode.StatementCompletionUnknown, "%s: it is not known whether the statement was executed", why).
			WithHint("Look at the data before you repeat the statement.")}
	}
	n.metrics.proposals.WithLabelValues("dropped").Inc()
	return driver.Outcome{Err: errNotExecuted(code, why)}
}

// Why a statement was not executed.
const (
	whyNoQuorum    = "the cluster has no quorum"
	whyQuarantined = "this node is quarantined, because its database differs from that of the majority"
)

func errNotExecuted(code errcode.Code, why string) error {
	return errcode.Newf(code, "%s: the statement was not executed", why).
		WithHint("A majority of the members must be up and connected; see quorate status.")
}
