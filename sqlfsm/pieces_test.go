package sqlfsm

import (
	"fmt"
	"math/rand/v2"
	"strings"
	"testing"

	"github.com/quorate/quorate/internal/feature"
)

// TestPieces sends a transaction in pieces, and lets something happen before its COMMIT.
func TestPieces(t *testing.T) {
	const node, session = 1, 7
	for between, want := range map[string]string{
		"restart": "", "snapshot": "", "conflict": "error 23505", "deleted": "error 40001", "new session": "not registered", "removal": "not registered",
	} {
		t.Run(between, func(t *testing.T) {
			f, l, seq := openTest(t), &log{}, uint64(0)
			do := func(e Entry) Result {
				r := apply(t, f, e)[0]
				l.schemaVersion = f.Schema().Version
				return r
			}
			command := func(encode func(h *Header) []byte) error {
				e := l.entry()
				seq++
				e.Data = encode(&Header{Node: node, Session: session, Seq: seq, LowWater: seq})
				return do(e).Err
			}
			register := func(session uint64) {
				e := l.entry()
				e.Data = AppendRegistration(nil, &Header{Node: node, Session: session}, e.Index-1)
				do(e)
			}
			send := func(p Piece) error { return command(func(h *Header) []byte { return AppendPiece(nil, h, 1, p) }) }
			expect := func(sql, want string) {
				t.Helper()
				if got := query(t, f, sql)[0]; got != want {
					t.Errorf("%s: %s, want %s", sql, got, want)
				}
			}
			do(l.raise(feature.Newest))
			register(session)
			do(l.entry(bound("CREATE TABLE t (n UNIQUE, v)")))

			tx := beginTest(t, f)
			fill := func(from, count int) {
				tx.run(fmt.Sprintf("INSERT INTO t WITH RECURSIVE i(n) AS (SELECT %d UNION ALL SELECT n + 1 FROM i LIMIT %d) SELECT n, zeroblob(10000) FROM i", from, count))
			}
			fill(1, 500)
			tx.Savepoint()
			fill(1000, 200)
			tx.RollbackTo(1)
			do(l.entry(bound("INSERT INTO t VALUES (-1, NULL)"))) // it takes a rowid of the transaction
			if err := tx.Refresh(); err != nil {
				t.Fatal(err)
			}
			fill(501, 300)
			tx.run("DELETE FROM t WHERE n % 100 = 0")
			do(l.entry(bound("INSERT INTO t VALUES (-2, NULL)")))
			if err := tx.Encode(send); err != nil || tx.heldBytes() > spillBytes {
				t.Fatal(err, tx.heldBytes())
			}
			tx.Close()
			expect("SELECT count(*), (SELECT count(*) FROM _quorate_pieces) FROM t", "(2, 3)")

			switch between {
			case "restart":
				f.Close()
				f = reopenTest(t, f.path)
			case "snapshot":
				other := openTest(t)
				install(t, other, f)
				f = other
			case "conflict":
				do(l.entry(bound("UPDATE t SET n = 799 WHERE n = -2")))
			case "deleted":
				send(Piece{})
			case "new session":
				register(session + 1)
			case "removal":
				e := l.entry()
				e.Data, e.Members = nil, []uint64{node + 1}
				do(e)
			}
			err := command(func(h *Header) []byte { return tx.AppendTransaction(nil, h, TransactionID{Number: 1}) })
			switch {
			case err == nil && want == "":
				expect("SELECT count(*), sum(n % 100 = 0), sum(length(v)) FROM t", "(794, 0, 7920000)")
			case err != nil && want != "" && strings.Contains(showError(err), want):
				expect("SELECT count(*) FROM t", "(2)")
			default:
				t.Fatalf("COMMIT: %v, want %q", err, want)
			}
			if between == "conflict" {
				send(Piece{})
			}
			expect("SELECT count(*) FROM _quorate_pieces", "(0)")
		})
	}
}

func TestMovedRows(t *testing.T) {
	random := rand.New(rand.NewPCG(1, 1))
	for range 100 {
		var moved movedRows
		var shifts [20]int64
		for range 40 {
			n := random.Int64N(int64(len(shifts)))
			shifts[n] = random.Int64N(3)
			moved.move("t", n, n+shifts[n])
			for i, shift := range shifts {
				if got := moved.number("t", int64(i)); got != int64(i)+shift {
					t.Fatalf("row %d has number %d in %v, want a shift of %d", i, got, moved, shift)
				}
			}
		}
	}
}
