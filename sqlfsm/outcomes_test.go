package sqlfsm

import (
	"strings"
	"testing"
)

// TestOldOutcomes: when outcomes may have been deleted, the answer is that the outcome is not known, and such a transaction
// cannot be committed.
func TestOldOutcomes(t *testing.T) {
	r := newReplicas(t)
	r.apply(r.log.entry(bound("CREATE TABLE t (id INTEGER PRIMARY KEY) STRICT")))
	// commit applies the entry of a transaction that has inserted a row.
	commit := func(row string, id TransactionID) string {
		t.Helper()
		tx := beginTest(t, r.f)
		tx.run("INSERT INTO t VALUES (" + row + ")")
		e := r.log.entry()
		h, err := DecodeHeader(e.Data)
		if err != nil {
			t.Fatal(err)
		}
		id.Session = h.Session
		tx.encode()
		e.Data = tx.AppendTransaction(nil, &h, id)
		tx.Close()
		return r.apply(e)
	}
	ask := func(id TransactionID) string {
		t.Helper()
		e := r.log.entry()
		h, err := DecodeHeader(e.Data)
		if err != nil {
			t.Fatal(err)
		}
		id.Session = h.Session
		e.Data = AppendOutcome(nil, &h, id)
		return r.apply(e)
	}
	one, two := TransactionID{Number: 1, Since: 1}, TransactionID{Number: 2, Since: 1}
	if got := commit("1", one); strings.Contains(got, "error") {
		t.Fatal(got)
	}
	if got := ask(one); !strings.Contains(got, "1") {
		t.Errorf("a committed transaction: %s", got)
	}
	r.log.index += outcomeEntries
	for _, id := range []TransactionID{one, two} {
		if got := ask(id); !strings.Contains(got, "NULL") {
			t.Errorf("an old transaction: %s", got)
		}
	}
	if got := commit("2", two); !strings.Contains(got, "40001") {
		t.Errorf("an old transaction is committed: %s", got)
	}
}
