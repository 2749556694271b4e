package sqlfsm

import (
	"fmt"
	"maps"
	"math"
	"slices"

	"github.com/quorate/quorate/internal/errcode"
	"github.com/quorate/quorate/internal/value"
)

// SQLite numbers the rows of an AUTOINCREMENT table by the highest number that it has used so far. Two open transactions
// would use the same. So a transaction reserves its numbers with a command of its own (KindNumbers), and then makes SQLite
// use them.

// Numbers are rowids of an AUTOINCREMENT table that a statement has used and that are not reserved.
type Numbers struct {
	Table string
	First int64
	Count int64
}

// sequence is what a transaction knows of the rowids of an AUTOINCREMENT table.
type sequence struct {
	last     int64 // the transaction's next row gets a higher one
	reserved int64 // up to here, the transaction may use the numbers after last
}

// Numbers returns those of the last statement.
func (t *Transaction) Numbers() ([]Numbers, error) {
	t.reader.mu.Lock()
	defer t.reader.mu.Unlock()
	var list []Numbers
	for name, used := range t.inserted() {
		slices.Sort(used)
		last := t.sequences[name]
		err := (&connection{db: t.w.overlay.Base()}).query("SELECT CAST(seq AS INTEGER) FROM main.sqlite_sequence WHERE name = ?1", func(row []value.Value) {
			last.last = max(last.last, row[0].Int())
		}, value.String(name))
		if err != nil {
			return nil, t.explainWrite(err)
		}
		used = slices.DeleteFunc(used, func(n int64) bool { return n <= last.last || n <= last.reserved })
		// Numbers that the client has chosen follow no rule, and need not be reserved.
		if n := int64(len(used)); n > 0 && used[0] == max(last.last, last.reserved)+1 && used[n-1] == used[0]+n-1 {
			list = append(list, Numbers{name, used[0], n})
		}
	}
	return list, nil
}

// inserted returns the rowids of the rows that the last statement has inserted into AUTOINCREMENT tables. It leaves out the
// tables that the transaction has defined: nobody else can use them.
func (t *Transaction) inserted() map[string][]int64 {
	var numbers map[string][]int64
	for i := range t.w.events {
		e := &t.w.events[i]
		if table := t.w.tables[e.table]; table != nil && table.autoincrement && e.old == nil {
			if numbers == nil {
				numbers = make(map[string][]int64)
			}
			numbers[e.table] = append(numbers[e.table], e.newNumber)
		}
	}
	if t.shown.schema.Version&ownSchema != 0 {
		before := t.levels[0].shown.table
		maps.DeleteFunc(numbers, func(name string, _ []int64) bool { return before.definition(name) != t.w.tables[name].definition })
	}
	return numbers
}

// Reserved says that the numbers from first on are reserved in place of n. If they are others, it undoes the last
// statement, and returns true: executed again, the statement uses them.
func (t *Transaction) Reserved(n Numbers, first int64) (again bool, err error) {
	t.reader.mu.Lock()
	defer t.reader.mu.Unlock()
	x := sequence{last: first - 1, reserved: first + n.Count - 1}
	if first == n.First {
		x.last = t.sequences[n.Table].last
	}
	t.sequences[n.Table] = x
	if first == n.First {
		return false, nil
	}
	t.undo()
	return true, t.explainWrite(t.w.setSequence(n.Table, first-1))
}

// use notes the numbers that the last statement has used.
func (t *Transaction) use() {
	for name, used := range t.inserted() {
		x := t.sequences[name]
		x.last = max(x.last, slices.Max(used))
		t.sequences[name] = x
	}
}

// AppendNumbers appends an encoded command that reserves numbers to dst. Its result is a row with the first one.
func AppendNumbers(dst []byte, h *Header, table string, count int64) []byte {
	return appendNumbers(dst, h, table, value.Int(count))
}

// reserveNumbers applies a command of KindNumbers.
func (f *FSM) reserveNumbers(e *Entry, r *Result) (defined bool, err error) {
	var s statement
	f.decoder.begin(e.Data)
	if f.decoder.next(&s); f.decoder.err == nil && len(s.args) == 3 {
		return false, f.applySequenceOp(e, r, &s)
	}
	if f.decoder.err != nil || len(s.args) != 1 {
		return false, fmt.Errorf("%w: a reservation of numbers", errMalformed)
	}
	name, count := string(s.sql), s.args[0].Int()
	t, err := f.rowTable(name)
	if err != nil {
		return false, err
	}
	if !t.autoincrement {
		return false, errcode.Newf(errcode.ObjectNotInPrerequisiteState, `table "%s" does not number its rows any more`, name)
	}
	var last int64
	err = f.writer.query("SELECT max(coalesce((SELECT CAST(seq AS INTEGER) FROM main.sqlite_sequence WHERE name = ?1), 0), coalesce((SELECT max("+t.rowID+") FROM main."+quoteName(name)+"), 0))",
		func(row []value.Value) { last = row[0].Int() }, value.String(name))
	if err != nil {
		return false, err
	}
	if last >= math.MaxInt64-count {
		return false, errHighestRowID()
	}
	if err := f.setSequence(name, last+count); err != nil {
		return false, err
	}
	f.answer(e, r, value.Int(last+1))
	return false, nil
}

// setSequence makes n the last number that an AUTOINCREMENT table has used, unless it has used a higher one.
func (x *executor) setSequence(table string, n int64) error {
	found := false
	err := x.writer.query("UPDATE main.sqlite_sequence SET seq = max(seq, ?2) WHERE name = ?1 RETURNING 1", func([]value.Value) { found = true }, value.String(table), value.Int(n))
	if err == nil && !found {
		err = x.writer.query("INSERT INTO main.sqlite_sequence VALUES (?1, ?2)", nil, value.String(table), value.Int(n))
	}
	return err
}
