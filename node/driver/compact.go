package driver

import "github.com/quorate/quorate/raft"

// compactor decides when the log is compacted, and up to which entry.
//
// The log may drop entries that the state machine has durably. It keeps SnapshotEntries for followers that are a little
// behind. It is compacted when it has twice as many, or its files have more than SnapshotBytes.
//
// A follower that is sent a snapshot will need the entries after it. They are kept until the log has twice as many
// entries or bytes as it may have otherwise: a follower that is slower would be too slow for the next snapshot too.
type compactor struct {
	driver *Driver
	base   raft.Index // the log begins after it
	// applied is the last applied index, and durable the last one that the state machine will have after a power loss.
	// Invariant: base <= durable <= applied, once durable is known.
	applied, durable raft.Index
	bytes            int64 // of the log's files

	asked    raft.Index // of the last Compact
	least    int64      // the lowest bytes since then
	flushing raft.Index // what the running Flush makes durable; 0: none is running
	// holds are the members to which a snapshot is being sent, with the index after which they need the log.
	holds map[raft.NodeID]raft.Index
}

// tick starts a compaction if one is due.
func (c *compactor) tick() {
	through := c.held(c.due())
	// Only whole segments are removed, so the last compaction may have left many of the entries up to asked: another
	// one pays only when there are enough new ones, or large ones.
	c.least = min(c.least, c.bytes)
	grown := c.bytes-c.least > c.driver.config.SnapshotBytes
	if through <= c.base || through < c.asked+raft.Index(c.driver.config.SnapshotEntries/8) && !grown {
		return
	}
	if through > c.durable && c.flushing == 0 {
		c.flushing = c.applied
		c.driver.out.Flush()
	}
	if through = min(through, c.durable); through > max(c.base, c.asked) {
		c.asked, c.least = through, c.bytes
		c.driver.out.Compact(through)
	}
}

// due returns the index up to which the log is to be compacted because of its size, or 0.
func (c *compactor) due() raft.Index {
	limit := c.driver.config.SnapshotBytes
	entries := int64(c.driver.core.Last() - c.base)
	keep := int64(c.driver.config.SnapshotEntries)
	if c.bytes <= limit && entries <= 2*keep {
		return 0
	}
	if c.bytes > limit { // keep about half of the limit
		keep = min(keep, int64(float64(entries)*float64(limit)/float64(2*c.bytes)))
	}
	return min(c.base+raft.Index(max(entries-keep, 0)), c.applied)
}

// held lowers the index up to which the log is compacted for members that are being sent a snapshot.
func (c *compactor) held(through raft.Index) raft.Index {
	if through <= c.base || len(c.holds) == 0 {
		return through
	}
	config := &c.driver.config
	if int64(c.driver.core.Last()-c.base) > 4*int64(config.SnapshotEntries) || c.bytes > 2*config.SnapshotBytes {
		clear(c.holds)
		return through
	}
	waiting := map[raft.NodeID]raft.Index{} // the last index that connected members have
	for _, p := range c.driver.core.Status().Peers {
		if p.Active {
			waiting[p.ID] = p.Match
		}
	}
	for id, index := range c.holds {
		if match, ok := waiting[id]; !ok || match >= through {
			delete(c.holds, id)
		} else {
			through = min(through, max(index, match))
		}
	}
	return through
}

// sending is called when a snapshot is being sent. Its index is at least the base.
func (c *compactor) sending(to raft.NodeID) { c.holds[to] = c.base }

// sent is called with the outcome.
func (c *compactor) sent(s SnapshotSent) {
	if _, held := c.holds[s.To]; held && s.Index > 0 {
		c.holds[s.To] = s.Index
	} else {
		delete(c.holds, s.To)
	}
}

// setDurable is called after a Flush, and with each applied batch.
func (c *compactor) setDurable(i raft.Index) {
	c.durable = max(c.durable, i)
	if c.durable >= c.flushing {
		c.flushing = 0
	}
}

// setBase is called when the log was compacted, or replaced by a snapshot.
func (c *compactor) setBase(i raft.Index) { c.base = max(c.base, i) }
