package raft

// A linearizable read (thesis §6.4) needs the leader's commit index, and proof that the leader
// still led after the read was requested: a majority must answer a round of heartbeats.
//
// A round is identified by the leader's term and a counter, which the responses return, so late
// responses to earlier rounds confirm nothing. There is one round at a time; reads that arrive
// meanwhile share the next one. If a heartbeat is lost, the next periodic one repeats the
// round's number.
//
// A follower forwards its reads in numbered batches: one ReadIndex message for all reads since
// its last Ready. The answer to a batch is also valid for all earlier batches, because their
// reads were requested before.
//
// That message shows what a response to a heartbeat would: the follower was in the leader's term
// after the reads were requested. So they need no round if the two members are a majority.

// readsMax limits the reads that wait on one member.
const readsMax = 1 << 16

// readState holds the reads that wait for an answer.
type readState struct {
	term Term // in which the reads were requested

	// On a leader.
	waiting    []leaderRead // for the next round
	confirming []leaderRead // in the current round
	index      Index        // commit index at the start of the current round
	round      uint64       // number of the newest round

	// On a follower.
	unsent    []uint64        // not forwarded yet
	forwarded []forwardedRead // their batch numbers do not decrease
	batch     uint64          // number of the newest batch
}

// leaderRead is a request of this leader's driver, or a batch of another member.
type leaderRead struct {
	from    NodeID
	request uint64
}

type forwardedRead struct {
	batch   uint64
	request uint64
}

// ReadIndex requests the index that a linearizable read has to wait for. The answer comes in
// Ready.Reads or Ready.LostReads with the same request number, which must never be reused. If a
// message is lost, the answer may come late or never: ask again with a new number, and ignore
// the late answer.
func (r *Raft) ReadIndex(request uint64) error {
	if r.leader == 0 {
		return &NotLeaderError{}
	}
	s := &r.reads
	if len(s.waiting)+len(s.unsent) >= readsMax {
		return ErrReadDropped
	}
	if len(s.forwarded) >= readsMax {
		// Messages are being lost. Fail these reads, so that new ones can be forwarded.
		r.failForwarded()
	}
	if r.role == Leader {
		s.waiting = append(s.waiting, leaderRead{r.id, request})
	} else {
		s.unsent = append(s.unsent, request)
	}
	return nil
}

// openReadRound starts a round for all waiting reads. It first waits until an entry of the
// leader's own term is committed: before that, its commit index may be lower than what the
// previous leader acknowledged.
func (r *Raft) openReadRound() {
	s := &r.reads
	if len(s.waiting) == 0 || len(s.confirming) > 0 || r.log.commit < r.termStart {
		return
	}
	s.confirming, s.waiting = s.waiting, s.confirming
	s.index = r.log.commit
	s.round++
	r.broadcastHeartbeat()
	r.confirmReadRound() // a single member is a majority
}

// confirmReadRound answers the reads of the current round if a majority has confirmed it.
func (r *Raft) confirmReadRound() {
	s := &r.reads
	if len(s.confirming) == 0 {
		return
	}
	if atQuorum(r, s.round, func(p *peer) uint64 { return p.round }) < s.round {
		return
	}
	for _, read := range s.confirming {
		if read.from == r.id {
			r.answers = append(r.answers, ReadState{Request: read.request, Index: s.index})
		} else {
			r.send(Message{Type: ReadIndexResponse, To: read.from, Request: read.request, Index: s.index})
		}
	}
	s.confirming = s.confirming[:0]
}

func (r *Raft) handleReadIndex(m *Message) {
	if r.role != Leader || len(r.reads.waiting) >= readsMax {
		r.send(Message{Type: ReadIndexResponse, To: m.From, Request: m.Request, Reject: true})
		return
	}
	if r.log.commit >= r.termStart && r.isMajorityWith(m.From) {
		r.send(Message{Type: ReadIndexResponse, To: m.From, Request: m.Request, Index: r.log.commit})
		return
	}
	r.reads.waiting = append(r.reads.waiting, leaderRead{m.From, m.Request})
}

// isMajorityWith reports whether this leader and another member are a majority.
func (r *Raft) isMajorityWith(id NodeID) bool {
	return atQuorum(r, 1, func(p *peer) uint64 {
		if p.id == id {
			return 1
		}
		return 0
	}) == 1
}

// forwardReads sends the leader one message for all unsent reads. There is a leader, because
// ReadIndex refuses reads without one.
func (r *Raft) forwardReads() {
	s := &r.reads
	if len(s.unsent) == 0 {
		return
	}
	s.batch++
	for _, request := range s.unsent {
		s.forwarded = append(s.forwarded, forwardedRead{s.batch, request})
	}
	s.unsent = s.unsent[:0]
	r.send(Message{Type: ReadIndex, To: r.leader, Request: s.batch})
}

// handleReadIndexResponse answers or fails every batch up to the one in the message.
func (r *Raft) handleReadIndexResponse(m *Message) {
	s := &r.reads
	if m.From != r.leader || m.Request > s.batch {
		return
	}
	n := 0
	for n < len(s.forwarded) && s.forwarded[n].batch <= m.Request {
		if m.Reject {
			r.lostReads = append(r.lostReads, s.forwarded[n].request)
		} else {
			r.answers = append(r.answers, ReadState{Request: s.forwarded[n].request, Index: m.Index})
		}
		n++
	}
	s.forwarded = append(s.forwarded[:0], s.forwarded[n:]...)
}

// failReads fails every read, because the role, the leader or the term changed.
func (r *Raft) failReads() {
	s := &r.reads
	for _, reads := range [...][]leaderRead{s.confirming, s.waiting} {
		for _, read := range reads {
			if read.from == r.id {
				r.lostReads = append(r.lostReads, read.request)
			} else {
				r.send(Message{Type: ReadIndexResponse, To: read.from, Request: read.request, Reject: true})
			}
		}
	}
	r.failForwarded()
	r.lostReads = append(r.lostReads, s.unsent...)
	s.confirming, s.waiting, s.unsent = s.confirming[:0], s.waiting[:0], s.unsent[:0]
}

// failForwarded fails the reads that wait for the leader's answer.
func (r *Raft) failForwarded() {
	s := &r.reads
	for _, read := range s.forwarded {
		r.lostReads = append(r.lostReads, read.request)
	}
	s.forwarded = s.forwarded[:0]
}
