package node

import (
	"context"
	"fmt"
	"slices"
	"strings"
	"time"

	"github.com/quorate/quorate/internal/errcode"
	"github.com/quorate/quorate/internal/feature"
	"github.com/quorate/quorate/node/driver"
	"github.com/quorate/quorate/raft"
	"github.com/quorate/quorate/sqlfsm"
	"github.com/quorate/quorate/transport"
)

// The leader raises the cluster's feature level (package feature) when all members support the next one. Members report
// their highest level when they connect. The level is not raised while a member has not been connected since the leader
// was started, because it may run any version.

// supportedLevel returns the highest feature level that this node supports.
func (n *Node) supportedLevel() feature.Level {
	if n.cfg.released {
		return feature.Released
	}
	return feature.Newest
}

// levelInterval is how often a node checks whether the level was raised, and the leader whether it can raise it.
const levelInterval = 100 * time.Millisecond

// runLevel raises the level while this node leads, and logs each new level. It returns when the level is the highest
// that this node supports.
func (n *Node) runLevel(ctx context.Context) error {
	log := n.cfg.Logger.With().Str("component", "feature_level").Logger()
	ticker := time.NewTicker(levelInterval)
	defer ticker.Stop()
	for logged := n.fsm.Schema().Level; logged < n.supportedLevel(); {
		select {
		case <-ctx.Done():
			return nil
		case <-ticker.C:
		}
		level := n.fsm.Schema().Level
		if level != logged {
			log.Info().Uint32("feature_level", uint32(level)).Msg("the cluster has reached a new feature level")
			logged = level
		}
		if level >= n.supportedLevel() || n.view.Load().raft.Role != raft.Leader || len(n.levelHolders(level+1)) > 0 {
			continue
		}
		if err := n.raiseLevel(ctx, level+1); err != nil && ctx.Err() == nil {
			log.Warn().Uint32("feature_level", uint32(level+1)).Err(err).Msg("the feature level is not raised yet")
		}
	}
	return nil
}

func (n *Node) raiseLevel(ctx context.Context, to feature.Level) error {
	ctx, cancel := context.WithTimeout(ctx, n.cfg.QuorumTimeout)
	defer cancel()
	return n.proposeOwn(ctx, func(h *sqlfsm.Header) []byte { return sqlfsm.AppendLevel(nil, h, to) })
}

// newClusterWait is how long a new cluster may need until its members have connected and the level is raised.
const newClusterWait = 5 * time.Second

// AwaitLevel implements pgwire.Backend.
func (n *Node) AwaitLevel(ctx context.Context) error {
	level := n.supportedLevel()
	if n.fsm.Schema().Level >= level || n.levelAwaited.Load() || n.hasOlderPeer(level) {
		return nil
	}
	if err := n.CatchUp(ctx); err != nil {
		return err
	}
	// A member that has not connected may be starting, or down for long.
	limited, cancel := context.WithTimeout(ctx, absentMemberWait)
	defer cancel()
	if n.awaitLevel(limited, level); len(n.levelHolders(level)) == 0 {
		n.awaitLevel(ctx, level)
	}
	n.levelAwaited.Store(ctx.Err() == nil)
	return ctx.Err()
}

// hasOlderPeer reports whether another node has said that it does not support the level.
func (n *Node) hasOlderPeer(level feature.Level) bool {
	older := func(p transport.PeerState) bool { return p.Hello.NodeID != 0 && feature.Level(p.Hello.Level) < level }
	return slices.ContainsFunc(n.transport.Peers(), older)
}

// absentMemberWait is how long the first statements wait for a member that holds the level back because it has not connected.
const absentMemberWait = 2 * time.Second

// awaitLevel waits for a feature level that a new cluster is about to reach. It may return before that.
func (n *Node) awaitLevel(ctx context.Context, level feature.Level) {
	ctx, cancel := context.WithTimeout(ctx, newClusterWait)
	defer cancel()
	for {
		next := n.progress.applied() + 1
		if n.fsm.Schema().Level >= level || n.hasOlderPeer(level) || n.progress.wait(ctx, next) != nil {
			return
		}
	}
}

// levelHolders returns why the cluster cannot go to the level: one text for each member that may not support it.
// Connected nodes count as members, because one that is being removed may still get entries.
func (n *Node) levelHolders(level feature.Level) (holders []string) {
	members := slices.Clone(n.members.Load().Configuration.Members)
	hellos := map[raft.NodeID]transport.Hello{n.id: n.hello()}
	for _, p := range n.transport.Peers() {
		hellos[p.ID] = p.Hello
		if !slices.ContainsFunc(members, func(m raft.Member) bool { return m.ID == p.ID }) {
			members = append(members, raft.Member{ID: p.ID, Name: p.Name})
		}
	}
	for _, m := range byName(raft.Configuration{Members: members}) {
		switch h := hellos[m.ID]; {
		case h.NodeID == 0:
			holders = append(holders, m.Name+" has not been connected since "+n.cfg.Name+" was started")
		case feature.Level(h.Level) < level:
			holders = append(holders, fmt.Sprintf("%s runs version %s, which supports level %d at most", m.Name, h.Version, h.Level))
		}
	}
	return holders
}

// levelNotes returns the notes of quorate status about the feature level.
func (n *Node) levelNotes() []string {
	level := n.fsm.Schema().Level
	if level >= n.supportedLevel() {
		return nil
	}
	holders := n.levelHolders(level + 1)
	if len(holders) == 0 {
		return nil // the leader is about to raise it
	}
	return []string{fmt.Sprintf("the cluster is at feature level %d, and cannot go on to %d: %s", level, level+1, strings.Join(holders, "; "))}
}

// proposeOwn proposes a command that does not come from a client, and waits until this node has applied it. encode sets
// the rest of the header.
func (n *Node) proposeOwn(ctx context.Context, encode func(h *sqlfsm.Header) []byte) error {
	p := n.commands.Reserve()
	data := encode(&sqlfsm.Header{Node: uint64(n.id), Session: n.commands.Session, Seq: p.Seq, LowWater: p.LowWater, Time: n.clock.micros()})
	if !n.commands.Charge(p, data, maxPendingBytes) {
		n.commands.Remove(p)
		return errTooManyWrites()
	}
	n.inbox.put(func(e *driver.Events) { e.Commands = append(e.Commands, p) })
	select {
	case out := <-p.Done:
		return out.Err
	case <-ctx.Done():
		return n.giveUp(p, errcode.CannotConnectNow, whyNoQuorum).Err
	case <-n.stopped:
		return n.giveUp(p, errcode.AdminShutdown, "this node is shutting down").Err
	}
}
