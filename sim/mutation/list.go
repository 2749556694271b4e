package mutation

// List are the mutations of the simulator.
var List = []Mutation{

	// Elections.

	{
		Name: "request-vote-before-own-vote",
		Rule: "RequestVote waits until the candidate's own vote is durable",
		File: "raft/election.go",
		Old:  "r.sendDurable(Message{Type: RequestVote, ",
		New:  "r.send(Message{Type: RequestVote, ",
	},
	{
		Name: "vote-before-durable",
		Rule: "a vote is sent when it is durable",
		File: "raft/election.go",
		Old:  "		response.Reject = true\n	}\n	r.sendDurable(response)",
		New:  "		response.Reject = true\n	}\n	r.send(response)",
	},
	{
		Name: "two-votes-a-term",
		Rule: "one vote a term (§5.2)",
		File: "raft/election.go",
		Old:  "(r.vote == 0 || r.vote == m.From) && ",
		New:  "",
	},
	{
		Name: "vote-for-any-log",
		Rule: "a node votes only for candidates whose log is at least as up-to-date (§5.4.1)",
		File: "raft/log.go",
		Old:  "return t > own || t == own && i >= l.last()",
		New:  "return t >= own",
	},
	{
		Name: "longest-log-wins",
		Rule: "up-to-date compares the last terms first, then the lengths (§5.4.1)",
		File: "raft/log.go",
		Old:  "return t > own || t == own && i >= l.last()",
		New:  "return t > 0 && own > 0 && i >= l.last() || l.last() == 0",
	},
	{
		Name:     "step-down-forgets-vote",
		Rule:     "stepping down in the same term keeps the vote",
		File:     "raft/raft.go",
		Old:      "	if term > r.term {\n		r.term, r.vote = term, 0",
		New:      "	if term > r.term || r.role != Follower {\n		r.term, r.vote = term, 0",
		Restless: true,
	},
	{
		Name: "restart-forgets-vote",
		Rule: "term and vote survive a restart (Figure 2)",
		File: "raft/raft.go",
		Old:  "state.HardState.Vote,",
		New:  "0,",
	},
	{
		Name: "pre-vote-counts-as-vote",
		Rule: "a granted pre-vote does not count as a vote",
		File: "raft/election.go",
		Old:  "r.role != PreCandidate || !m.Reject && m.Term != r.term+1",
		New:  "r.role != PreCandidate && r.role != Candidate",
	},
	{
		Name:     "old-votes-count",
		Rule:     "a vote counts only in its own term",
		File:     "raft/raft.go",
		Old:      "	if m.Term < r.term {\n		r.answerStale(m)",
		New:      "	if m.Term < r.term && m.Type != RequestVoteResponse {\n		r.answerStale(m)",
		Restless: true,
	},
	{
		Name:     "pre-vote-refusal-teaches-no-term",
		Rule:     "a refused pre-candidate adopts the higher term of the response",
		File:     "raft/election.go",
		Old:      "	if m.Reject && m.Term > r.term {\n		r.becomeFollower(m.Term, 0)\n		return\n	}",
		New:      "	if m.Reject && m.Term > r.term {\n		return\n	}",
		Restless: true,
	},
	{
		Name: "leader-without-quorum-stays",
		Rule: "a leader that hears no majority steps down, so that the others can elect another one",
		File: "raft/raft.go",
		Old:  "active < r.quorum()",
		New:  "active < 0",
	},
	{
		Name: "half-is-a-majority",
		Rule: "a majority is more than half (§5.2)",
		File: "raft/membership.go",
		Old:  "func (r *Raft) quorum() int { return r.voters/2 + 1 }",
		New:  "func (r *Raft) quorum() int { return (r.voters + 1) / 2 }",
	},

	// Replication.

	{
		Name: "commit-beyond-message",
		Rule: "a follower commits no further than the message's last entry",
		File: "raft/replication.go",
		Old:  "r.commitTo(min(m.Commit, matching))",
		New:  "r.commitTo(min(m.Commit, r.log.last()))",
	},
	{
		Name: "heartbeat-commits-beyond-match",
		Rule: "a heartbeat carries min(match, commit)",
		File: "raft/replication.go",
		Old:  "Commit: min(p.match, r.log.commit)",
		New:  "Commit: min(p.next-1, r.log.commit)",
	},
	{
		Name: "acknowledged-before-durable",
		Rule: "an entry is acknowledged when it is durable",
		File: "raft/replication.go",
		Old:  "	response.Index = matching\n	r.sendDurable(response)",
		New:  "	response.Index = matching\n	r.send(response)",
	},
	{
		Name: "leader-counts-itself-early",
		Rule: "a leader counts itself when its own disk has the entry",
		File: "raft/replication.go",
		Old:  "atQuorum(r, r.log.stable, ",
		New:  "atQuorum(r, r.log.last(), ",
	},
	{
		Name:     "figure-8",
		Rule:     "only an entry of the leader's own term is committed by counting (§5.4.2)",
		File:     "raft/replication.go",
		Old:      "if n <= r.log.commit || !r.log.matches(n, r.term) {",
		New:      "if n <= r.log.commit {",
		Restless: true,
	},
	{
		Name: "no-consistency-check",
		Rule: "entries are appended only where the previous one matches (§5.3)",
		File: "raft/replication.go",
		Old:  "if !r.log.matches(m.Index, m.LogTerm) {",
		New:  "if m.Index > r.log.last() {",
	},
	{
		Name: "old-message-truncates",
		Rule: "matching entries are not truncated: the message may be old",
		File: "raft/replication.go",
		Old:  "	matching += Index(room)\n",
		New:  "	matching += Index(room)\n		if matching >= r.log.commit && matching < r.log.last() && matching >= r.log.first {\n			r.truncate(matching)\n		}\n",
	},
	{
		Name:     "old-acknowledgement-counts",
		Rule:     "an acknowledgement counts only in its own term",
		File:     "raft/raft.go",
		Old:      "	if m.Term < r.term {\n		r.answerStale(m)",
		New:      "	if m.Term < r.term && m.Type != AppendEntriesResponse {\n		r.answerStale(m)",
		Restless: true,
	},
	{
		Name:     "truncated-write-counts",
		Rule:     "a durable write does not confirm the entries that have replaced its own",
		File:     "raft/log.go",
		Old:      "l.writes[i].last = min(l.writes[i].last, k)",
		New:      "_ = i",
		Restless: true,
	},

	// Membership, transfers and snapshots.

	{
		Name: "two-changes-at-once",
		Rule: "a change is proposed when the one before it is committed",
		File: "raft/membership.go",
		Old:  "	if r.latestConfiguration().Index > r.log.commit {\n		return 0, 0, retryLater",
		New:  "	if r.latestConfiguration().Index > r.log.last() {\n		return 0, 0, retryLater",
	},
	{
		Name:     "change-before-own-commit",
		Rule:     "a change is proposed when the leader has committed an entry of its own term",
		File:     "raft/membership.go",
		Old:      "	if r.log.commit < r.termStart {\n		return 0, 0, retryLater",
		New:      "	if r.log.commit > r.log.last() {\n		return 0, 0, retryLater",
		Restless: true,
	},
	{
		Name:     "configuration-not-rolled-back",
		Rule:     "a configuration whose entry is removed is no longer in force",
		File:     "raft/membership.go",
		Old:      "for n > 1 && r.configurations[n-1].Index > k {",
		New:      "for n > 1 && r.configurations[n-1].Index > k+1 {",
		Restless: true,
	},
	{
		Name: "learners-count",
		Rule: "learners do not count in majorities (thesis §4.2.1)",
		File: "raft/membership.go",
		Old:  "		if p.voter {\n			values[n] = of(p)",
		New:  "		if p.voter || n < 2 {\n			values[n] = of(p)",
	},
	{
		Name: "removed-leader-counts-itself",
		Rule: "a leader that removes itself does not count itself (thesis §4.2.2)",
		File: "raft/membership.go",
		Old:  "	if r.voter {\n		values[n] = own",
		New:  "	if n == 0 {\n		values[n] = own",
	},
	{
		Name: "image-acknowledged-before-durable",
		Rule: "a snapshot is acknowledged when the log after it is durable",
		File: "raft/snapshot.go",
		Old:  "r.sendDurable(Message{Type: AppendEntriesResponse, ",
		New:  "r.send(Message{Type: AppendEntriesResponse, ",
	},
	{
		Name:     "image-drops-matching-log",
		Rule:     "if the log contains a snapshot's last entry, the entries after it stay",
		File:     "raft/snapshot.go",
		Old:      "case r.log.matches(s.Index, s.Term):",
		New:      "case r.log.matches(s.Index, s.Term) && s.Index == 0:",
		Restless: true,
	},
	{
		Name: "cut-beyond-durable",
		Rule: "the log keeps entries that are not durable in the state machine",
		File: "node/driver/compact.go",
		Old:  "if through = min(through, c.durable); through",
		New:  "if through",
	},

	// Reads.

	{
		Name: "read-without-round",
		Rule: "a leader answers a read after a majority has confirmed its leadership",
		File: "raft/readindex.go",
		Old:  "if atQuorum(r, s.round, func(p *peer) uint64 { return p.round }) < s.round {",
		New:  "if s.round == 0 {",
	},
	{
		Name: "any-heartbeat-confirms",
		Rule: "a response confirms only the round that it answers",
		File: "raft/replication.go",
		Old:  "p.round = max(p.round, m.Round)",
		New:  "p.round = r.reads.round",
	},
	{
		Name: "read-before-own-commit",
		Rule: "a new leader answers reads after it has committed an entry of its term",
		File: "raft/readindex.go",
		Old:  " || r.log.commit < r.termStart",
		New:  "",
	},
	{
		Name: "question-used-twice",
		Rule: "each ReadIndex question has its own number, so that a late answer is not taken for another one's",
		File: "raft/readindex.go",
		Old:  "	s.batch++\n",
		New:  "",
	},

	// Commands.

	{
		Name: "copies-are-appended",
		Rule: "a leader accepts a command once a term",
		File: "node/driver/accept.go",
		Old:  "seen || p.Seq < set.low {",
		New:  "seen && p.Seq < set.low {",
	},
	{
		Name: "no-fence",
		Rule: "a leader accepts only commands that were sent for its own term",
		File: "node/driver/accept.go",
		Old:  "a.driver.core.Role() == raft.Leader && a.driver.core.Term() == term",
		New:  "a.driver.core.Role() == raft.Leader && term > 0",
	},
	{
		Name: "proposed-again-too-early",
		Rule: "a command is proposed again when an entry of a later term was applied",
		File: "node/driver/proposals.go",
		Old:  "case c.term < p.fence:",
		New:  "case c.term <= p.fence:",
	},
	{
		Name: "stalled-leader-stays",
		Rule: "a leader whose disk hangs gives up its leadership",
		File: "node/driver/driver.go",
		Old:  "d.core.StepDown()",
		New:  "_ = d.core",
	},

	// Exactly once.

	{
		Name: "copies-are-new",
		Rule: "a command is applied once",
		File: "sqlfsm/sessions/memory.go",
		Old:  "outcome := n.window.get(name.Seq); outcome != \"\" {",
		New:  "outcome := n.window.get(name.Seq); outcome != \"\" && name.Seq%8 > 0 {",
	},
	{
		Name: "window-not-kept",
		Rule: "the applied commands are known after a restart and in a snapshot",
		File: "sqlfsm/sessions/memory.go",
		Old:  "Low: n.window.low, Window: m.row,",
		New:  "Low: n.window.low,",
	},
	{
		Name: "low-water-not-kept",
		Rule: "the low-water mark is known after a restart and in a snapshot",
		File: "sqlfsm/sessions/window.go",
		Old:  "w := window{low: low, high: low}",
		New:  "w := window{low: low / 2, high: low / 2}",
	},
	{
		Name: "late-registration-counts",
		Rule: "a registration counts only if its node had applied its previous one",
		File: "sqlfsm/sessions/memory.go",
		Old:  "case n != nil && seen < n.registered, n == nil && seen < m.horizon:",
		New:  "case false:",
	},
	{
		Name: "commands-before-registration",
		Rule: "commands wait until the node's registration is applied",
		File: "node/driver/register.go",
		Old:  "	if r.registered {\n		r.driver",
		New:  "	if r.applied >= 0 {\n		r.driver",
	},
	{
		Name: "lost-registration",
		Rule: "a refused registration is tried again",
		File: "node/driver/register.go",
		Old:  "	case err == nil:\n",
		New:  "	case !errors.Is(err, ErrFull):\n",
	},

	// Locks of transactions.

	{
		Name: "grant-before-applied",
		Rule: "a transaction has a lock when its node has applied what others have committed under it",
		File: "node/locks/agent.go",
		Old:  "if m.Index > a.applied {",
		New:  "if m.Index > a.applied+3 {",
	},
	{
		Name: "old-grants-count",
		Rule: "a grant whose index is not applied when the leader changes is void",
		File: "node/locks/agent.go",
		Old:  "	a.unheard, a.granted = nil, nil\n",
		New:  "	a.unheard = nil\n	if len(a.granted) > 0 {\n		return\n	}\n",
	},
	{
		Name: "grants-before-reports",
		Rule: "a new leader grants nothing until it knows what the transactions hold",
		File: "node/locks/reports.go",
		Old:  "return found && t.nodes[i].reported\n",
		New:  "return !found || t.nodes[i].reported\n",
	},
	{
		Name: "writes-ignore-locks",
		Rule: "a statement outside of transactions does not write tables in which they have locks",
		File: "node/driver/locking.go",
		Old:  "slices.ContainsFunc(l.writes(data), l.table.Held)",
		New:  "slices.Contains(l.writes(data), 0)",
	},
	{
		Name: "writes-before-reports",
		Rule: "a new leader appends no command until it knows the locks",
		File: "node/driver/batch.go",
		Old:  "d.locker.unsure()",
		New:  "d.now == 0",
	},
	{
		Name: "late-open-message",
		Rule: "an old list of the open transactions ends none that is newer",
		File: "node/locks/reports.go",
		Old:  "case !found && x.count < m.Count:",
		New:  "case !found:",
	},
	{
		Name: "reports-forget-locks",
		Rule: "a new leader is told all locks that transactions hold",
		File: "node/locks/agent.go",
		Old:  "		o.held = taken(o.held, c.locks, m.Skipped)\n",
		New:  "",
	},

	// The log.

	{
		Name: "no-sync",
		Rule: "a write with Sync is durable when Append returns",
		File: "raft/wal/append.go",
		Old:  "		if writes[i].Sync {\n",
		New:  "		if writes[i].Sync && i > 0 {\n",
	},
	{
		Name: "failed-sync-forgiven",
		Rule: "after a failed fsync the node stops, and does not try again",
		File: "raft/wal/append.go",
		Old:  "if err := a.file.Sync(); err != nil {",
		New:  "if err := a.file.Sync(); err != nil && a.file.Sync() != nil {",
	},
	{
		Name: "sealed-without-sync",
		Rule: "a segment is durable before the next one gets its name",
		File: "raft/wal/segment.go",
		Old:  "	if err := l.sync(); err != nil {\n		return err\n	}\n	sealed := l.active",
		New:  "	sealed := l.active",
	},
	{
		Name: "checksum-ignored",
		Rule: "a torn record is ignored",
		File: "raft/wal/reader.go",
		Old:  "if !rec.dataMatches(whole[recordHeaderBytes:]) {",
		New:  "if !rec.dataMatches(whole[recordHeaderBytes:]) && rec.dataBytes == 0 {",
	},
	{
		Name: "tail-not-rewritten",
		Rule: "data that can be read after a failed fsync is written again before it is used",
		File: "raft/wal/repair.go",
		Old:  "if err := s.rewrite(r, s.synced, end); err != nil {",
		New:  "if err := s.rewrite(r, end, end); err != nil {",
	},

	// Serializable transactions.

	{
		Name: "next-entry-in-snapshot",
		Rule: "a snapshot has no entry after its index",
		File: "sqlfsm/changes/memory.go",
		Old:  "m.entries[table] > snapshot",
		New:  "m.entries[table] > snapshot+1",
	},
	{
		Name: "one-read-table-checked",
		Rule: "all tables that were read are checked",
		File: "sqlfsm/changes/memory.go",
		Old:  "range tables {",
		New:  "range tables[:min(1, len(tables))] {",
	},
	{
		Name: "change-not-saved",
		Rule: "the last change of a table survives restarts and snapshots",
		File: "sqlfsm/changes/memory.go",
		Old:  "m.unsaved[table] = true",
		New:  "",
	},
	{
		Name: "undo-forgets-earlier-change",
		Rule: "a failed entry restores the last change before it",
		File: "sqlfsm/changes/memory.go",
		Old:  "m.before[table] = m.entries[table]",
		New:  "m.before[table] = 0",
	},
	{
		Name: "undo-of-earlier-entries",
		Rule: "a failed entry undoes only its own changes",
		File: "sqlfsm/changes/memory.go",
		Old:  "{ clear(m.before) }",
		New:  "{}",
	},
}
