package sqlfsm

import (
	"cmp"
	"slices"
)

// movedRows has the rows that got another rowid than in their transaction, by table. One row of another transaction moves all rows
// of a COPY, so they are kept as sorted runs.
type movedRows map[string][]movedRun

// movedRun says that the rowids from first to last have grown by shift.
type movedRun struct{ first, last, shift int64 }

// findRun returns the first run that does not end before n, and whether n is in it.
func findRun(runs []movedRun, n int64) (int, bool) {
	i, _ := slices.BinarySearchFunc(runs, n, func(r movedRun, n int64) int { return cmp.Compare(r.last, n) })
	return i, i < len(runs) && runs[i].first <= n
}

// number returns the rowid that a row has now.
func (m movedRows) number(table string, n int64) int64 {
	runs := m[table]
	if i, found := findRun(runs, n); found {
		return n + runs[i].shift
	}
	return n
}

// move notes the new rowid of a row.
func (m *movedRows) move(table string, from, to int64) {
	if m.number(table, from) == to {
		return
	}
	if *m == nil {
		*m = make(movedRows)
	}
	runs, own := (*m)[table], movedRun{from, from, to - from}
	switch i, found := findRun(runs, from); {
	case found: // the transaction has deleted a row, and used its number again
		old := runs[i]
		split := []movedRun{{old.first, from - 1, old.shift}, own, {from + 1, old.last, old.shift}}
		runs = slices.Replace(runs, i, i+1, slices.DeleteFunc(split, func(r movedRun) bool { return r.first > r.last })...)
	case i > 0 && runs[i-1].last == from-1 && runs[i-1].shift == own.shift:
		runs[i-1].last = from
	default:
		runs = slices.Insert(runs, i, own)
	}
	(*m)[table] = runs
}
