package sqlite

import (
	"fmt"
	"math/rand/v2"
	"path/filepath"
	"testing"
)

// TestTrees changes a table and its index in one overlay after the other, while the database grows and frees pages. They must stay
// equal to a table of the database that gets the same statements.
func TestTrees(t *testing.T) {
	must := func(err error) {
		t.Helper()
		if err != nil {
			t.Fatal(err)
		}
	}
	path := filepath.Join(t.TempDir(), "db")
	base, err := Open(path, Create)
	must(err)
	defer base.Close()
	must(base.Exec("PRAGMA journal_mode=WAL; PRAGMA synchronous=OFF; CREATE TABLE model (v)"))
	o, err := OpenOverlay(path)
	must(err)
	defer o.Close()
	number := func(sql string) int64 {
		t.Helper()
		s, _, err := o.Conn.Prepare(sql, false)
		must(err)
		defer s.Finalize()
		_, err = s.Step()
		must(err)
		return s.Row()[0].Int()
	}
	const table, index = "CREATE TABLE t (v)", "CREATE INDEX i ON t (v)"
	define, random, most := table+";"+index, rand.New(rand.NewPCG(1, 1)), 0
	var trees *Trees
	for round := range 40 {
		change := []string{
			"WITH RECURSIVE n(i) AS (SELECT 1 UNION ALL SELECT i + 1 FROM n LIMIT 150) INSERT INTO %s SELECT i || hex(zeroblob(i * i * %d %% 5000)) FROM n",
			"UPDATE %s SET v = substr(v, 2) || 'x' WHERE rowid %% %d = 0",
			"DELETE FROM %s WHERE rowid %% %d = 0",
		}[round%3]
		n, keep := 2+random.IntN(9), round%7 != 6
		if keep {
			must(base.Exec(fmt.Sprintf(change, "model", n)))
		}
		o.End()
		o.Use(trees)
		must(o.Begin())
		must(o.Conn.Exec("PRAGMA writable_schema=RESET; BEGIN;" + define + ";" + fmt.Sprintf(change, "t", n)))
		const differ = `SELECT (SELECT count(*) FROM t INDEXED BY i WHERE v > '') <> count(*) OR (SELECT count(*) FROM t NOT INDEXED) <> count(*) OR
			sum(EXISTS (SELECT 1 FROM t INDEXED BY i WHERE v = m.v) AND v IS (SELECT v FROM t WHERE rowid = m.rowid)) <> count(*) FROM model m`
		if keep && number(differ) != 0 {
			t.Fatalf("round %d: the tables differ", round)
		}
		roots := []uint32{uint32(number("SELECT rootpage FROM sqlite_schema WHERE name = 't'")), uint32(number("SELECT rootpage FROM sqlite_schema WHERE name = 'i'"))}
		saved, err := o.Save(roots)
		must(err)
		must(o.Conn.Exec("ROLLBACK"))
		if most = max(most, len(saved.links)); keep {
			trees = saved
			define = fmt.Sprintf("PRAGMA writable_schema=ON; INSERT INTO sqlite_schema VALUES ('table', 't', 't', %d, '%s'), ('index', 'i', 't', %d, '%s'); PRAGMA writable_schema=RESET",
				roots[0], table, roots[1], index)
		}
	}
	defer trees.Close()
	if stored := len(trees.storage.slots); stored > 2*most || stored <= pagesInMemory {
		t.Errorf("%d pages are stored for trees of at most %d", stored, most)
	}
}
