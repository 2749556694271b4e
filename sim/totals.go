package sim

import "fmt"

// Totals is the sum of several results.
type Totals struct {
	Seeds, Events, Elections, Crashes, Writes, Reads, FromSnapshots int
	Time                                                            Time
	Injected                                                        FaultCounts
	Transactions, Conflicts, Deadlocks, Serializable, Violations    int
}

// Add adds a result.
func (t *Totals) Add(r *Result) {
	t.Seeds++
	t.Events += r.Events
	t.Elections += r.Elections
	t.Crashes += r.Crashes
	t.Writes += r.Writes
	t.Reads += r.Reads
	t.FromSnapshots += r.FromSnapshots
	t.Transactions += r.Transactions
	t.Conflicts += r.Conflicts
	t.Deadlocks += r.Deadlocks
	t.Serializable += r.Serializable
	t.Time += r.Time
	t.Injected.Add(&r.Injected)
	if r.Violation != "" {
		t.Violations++
	}
}

func (t *Totals) String() string {
	return fmt.Sprintf("seeds %d, events %d, virtual hours %.2f, writes %d (%d from snapshots), reads %d, transactions %d (%d conflicts, %d deadlocks), serializable %d, elections %d, crashes %d; faults: %v; violations %d",
		t.Seeds, t.Events, float64(t.Time)/float64(Second)/3600, t.Writes, t.FromSnapshots, t.Reads, t.Transactions, t.Conflicts, t.Deadlocks, t.Serializable, t.Elections, t.Crashes, &t.Injected, t.Violations)
}
