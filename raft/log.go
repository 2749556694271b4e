package raft

import "sort"

// entryOverhead is the size of an Entry in memory beside its data. Its header on the wire is
// smaller.
const entryOverhead = 48

func entryBytes(e *Entry) int { return len(e.Data) + entryOverhead }

// raftLog is the log: its newest entries, the terms of all, and the progress of writing,
// committing and applying them.
//
//	1 ......... base ............ first .......................... last
//	 (compacted) |   (on disk)      | entries, in memory               |
//
//	base < first,  base <= commit <= last
//	applied <= delivered <= min(commit, stable)
//	stable <= written <= last
//	first <= max(base, min(applied, stable)) + 1
//
// Only while a snapshot is being installed, stable, delivered and applied are below base (see
// reset).
//
// Each position of the entries array is written only once, because a Ready shares it with the
// driver. When entries are truncated, the capacity is reduced, too, so that the next append
// copies to a new array.
type raftLog struct {
	entries []Entry   // entries[i] has index first+i
	first   Index     // last+1 when entries is empty
	bytes   int       // of entries
	runs    []TermRun // cover (base, last]; both fields strictly increase

	// base is the index after which the log begins, baseTerm the term there.
	base     Index
	baseTerm Term

	written   Index // handed to the driver to be written
	stable    Index // durable here
	commit    Index // known to be committed
	delivered Index // handed to the driver to be applied
	applied   Index // applied by the driver
	unapplied int   // bytes of the entries in (applied, last]

	// unwrittenReset is the snapshot of a reset that was not handed out to be written yet,
	// uninstalled one that was not handed out to be installed yet.
	unwrittenReset, uninstalled *Snapshot

	// writes are the unacknowledged writes with entries or a reset, oldest first. last is the
	// last index that is durable after the write, reduced if the log was truncated since.
	// Invariant: seq strictly increases, last does not decrease.
	writes []logWrite

	dropped int // bytes of the entries that may still be in the array of entries, before its start
}

type logWrite struct {
	seq  uint64
	last Index
}

func newLog(s State) raftLog {
	l := raftLog{
		entries: s.Entries[:len(s.Entries):len(s.Entries)],
		first:   s.Last + 1 - Index(len(s.Entries)),
		runs:    append([]TermRun(nil), s.Runs...),
		base:    s.Base, baseTerm: s.BaseTerm,
		written: s.Last, stable: s.Last,
		commit:    max(s.HardState.Commit, s.Applied),
		delivered: s.Applied, applied: s.Applied,
	}
	for i := range l.entries {
		n := entryBytes(&l.entries[i])
		l.bytes += n
		if l.entries[i].Index > l.applied {
			l.unapplied += n
		}
	}
	return l
}

func (l *raftLog) last() Index { return l.first + Index(len(l.entries)) - 1 }

func (l *raftLog) lastTerm() Term {
	if len(l.runs) == 0 {
		return l.baseTerm
	}
	return l.runs[len(l.runs)-1].Term
}

// run returns the position in runs of the run that covers i, for base < i <= last.
func (l *raftLog) run(i Index) int {
	n := len(l.runs)
	if l.runs[n-1].First <= i { // nearly always
		return n - 1
	}
	return sort.Search(n, func(k int) bool { return l.runs[k].First > i }) - 1
}

// term returns the term of the entry at i; false if i is before base or after last. At base it
// is baseTerm (0 before the first entry).
func (l *raftLog) term(i Index) (Term, bool) {
	if i == l.base {
		return l.baseTerm, true
	}
	if i < l.base || i > l.last() {
		return 0, false
	}
	return l.runs[l.run(i)].Term, true
}

// matches reports whether the entry at i has term t (the consistency check of §5.3).
func (l *raftLog) matches(i Index, t Term) bool {
	own, ok := l.term(i)
	return ok && own == t
}

// lastAtMost returns the largest index <= i in [base, last] whose term is <= t, and its term;
// 0, 0 if there is none.
func (l *raftLog) lastAtMost(i Index, t Term) (Index, Term) {
	i = min(i, l.last())
	if i > l.base {
		for k := l.run(i); k >= 0; k-- {
			if l.runs[k].Term <= t {
				return i, l.runs[k].Term
			}
			i = l.runs[k].First - 1
		}
	}
	if i == l.base && l.baseTerm <= t {
		return i, l.baseTerm
	}
	return 0, 0
}

// upToDate reports whether a log that ends at index i with term t is at least as up-to-date as
// this one (§5.4.1).
func (l *raftLog) upToDate(i Index, t Term) bool {
	own := l.lastTerm()
	return t > own || t == own && i >= l.last()
}

// append adds an entry after the last.
func (l *raftLog) append(e Entry) {
	assert(e.Index == l.last()+1, "an entry is appended that does not follow the last")
	assert(e.Term >= l.lastTerm(), "an entry is appended with a term lower than the last")
	if len(l.runs) == 0 || e.Term != l.lastTerm() { // a log that begins after base has no run yet
		l.runs = append(l.runs, TermRun{First: e.Index, Term: e.Term})
	}
	l.entries = append(l.entries, e)
	n := entryBytes(&e)
	l.bytes += n
	l.unapplied += n
}

// truncate removes every entry after k, which must be >= commit.
func (l *raftLog) truncate(k Index) {
	assert(k >= l.commit, "a committed entry is removed")
	n := int(k + 1 - l.first)
	for i := n; i < len(l.entries); i++ {
		size := entryBytes(&l.entries[i])
		l.bytes -= size
		l.unapplied -= size
	}
	l.entries = l.entries[:n:n]
	for len(l.runs) > 0 && l.runs[len(l.runs)-1].First > k {
		l.runs = l.runs[:len(l.runs)-1]
	}
	l.written = min(l.written, k)
	l.stable = min(l.stable, k)
	for i := range l.writes {
		l.writes[i].last = min(l.writes[i].last, k)
	}
}

// compact removes everything up to base, which must be applied.
func (l *raftLog) compact(base Index) {
	assert(base >= l.base && base <= l.applied, "the log is compacted where its entries are still needed")
	term, _ := l.term(base)
	if base == l.last() {
		l.runs = nil
	} else {
		l.runs = l.runs[l.run(base+1):]
		l.runs = append([]TermRun{{First: base + 1, Term: l.runs[0].Term}}, l.runs[1:]...)
	}
	l.base, l.baseTerm = base, term
	if base >= l.first {
		l.drop(int(base + 1 - l.first))
	}
}

// drop removes the n oldest entries from memory.
func (l *raftLog) drop(n int) {
	for i := range n {
		size := entryBytes(&l.entries[i])
		l.bytes, l.dropped = l.bytes-size, l.dropped+size
	}
	l.entries = l.entries[n:]
	if l.dropped > max(l.bytes, 1<<20) { // the array cannot be cleared: messages and writes share it
		l.entries, l.dropped = append([]Entry(nil), l.entries...), 0
	}
	l.first += Index(n)
}

// reset replaces the whole log by a snapshot of committed entries that are not in this log. The
// snapshot is written like an entry: until that write is durable, stable is below base, and
// until the snapshot is installed, delivered and applied are, too.
func (l *raftLog) reset(s Snapshot) {
	assert(s.Index > l.commit && !l.matches(s.Index, s.Term), "a snapshot replaces a log that has its entries")
	l.base, l.baseTerm = s.Index, s.Term
	l.entries, l.first, l.runs = nil, s.Index+1, nil
	l.bytes, l.unapplied = 0, 0
	l.commit, l.written = s.Index, s.Index
	l.stable = min(l.stable, s.Index-1)
	l.writes = nil
	l.unwrittenReset, l.uninstalled = &s, &s
}

// slice returns entries in [lo, hi), at least one, and as many as fit in maxEntries and
// maxBytes. All of them must be in memory.
func (l *raftLog) slice(lo, hi Index, maxEntries, maxBytes int) (entries []Entry, bytes int) {
	from := int(lo - l.first)
	to, end := from, min(int(hi-l.first), from+maxEntries)
	for to < end {
		n := entryBytes(&l.entries[to])
		if to > from && bytes+n > maxBytes {
			break
		}
		bytes += n
		to++
	}
	return l.entries[from:to:to], bytes
}

// isNoop reports whether the entry at i is in memory and a no-op.
func (l *raftLog) isNoop(i Index) bool {
	return i >= l.first && i <= l.last() && l.entries[i-l.first].Type == EntryNoop
}

// unwritten returns the reset and the entries to write with number seq.
func (l *raftLog) unwritten(seq uint64) (*Snapshot, []Entry) {
	if !l.mustWrite() {
		return nil, nil
	}
	reset, entries := l.unwrittenReset, l.entries[l.written+1-l.first:]
	l.unwrittenReset = nil
	l.written = l.last()
	l.writes = append(l.writes, logWrite{seq, l.written})
	return reset, entries[:len(entries):len(entries)]
}

// mustWrite reports whether entries or a reset were not handed out to be written yet.
func (l *raftLog) mustWrite() bool { return l.written < l.last() || l.unwrittenReset != nil }

// persisted records that all writes up to seq are durable.
func (l *raftLog) persisted(seq uint64) {
	n := 0
	for n < len(l.writes) && l.writes[n].seq <= seq {
		l.stable = max(l.stable, l.writes[n].last)
		n++
	}
	l.writes = append(l.writes[:0], l.writes[n:]...)
}

// install returns the snapshot to install now, if any: the log that begins after it must be
// durable.
func (l *raftLog) install() *Snapshot {
	if l.uninstalled == nil || l.stable < l.base {
		return nil
	}
	s := l.uninstalled
	l.uninstalled, l.delivered = nil, s.Index
	return s
}

// deliver returns the next entries to apply, as many as fit in maxBytes. They are committed and
// durable here.
func (l *raftLog) deliver(maxBytes int) []Entry {
	end := min(l.commit, l.stable)
	if end <= l.delivered || l.uninstalled != nil {
		return nil
	}
	entries, _ := l.slice(l.delivered+1, end+1, int(end-l.delivered), maxBytes)
	l.delivered += Index(len(entries))
	return entries
}

// appliedTo records that the driver applied everything up to i. If the entries in memory exceed
// maxBytes, it drops the oldest that are applied and durable.
func (l *raftLog) appliedTo(i Index, maxBytes int) {
	assert(i >= l.applied && i <= l.delivered, "the applied index decreases, or is past what was delivered")
	for k := max(l.applied+1, l.first); k <= i; k++ {
		l.unapplied -= entryBytes(&l.entries[k-l.first])
	}
	l.applied = i
	n, droppable, over := 0, int(min(l.applied, l.stable)+1)-int(l.first), l.bytes-maxBytes
	for n < droppable && over > 0 {
		over -= entryBytes(&l.entries[n])
		n++
	}
	l.drop(n)
}
