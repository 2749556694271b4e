package sqlfsm

import (
	"cmp"
	"encoding/binary"
	"math"
	"slices"
	"strconv"
	"strings"

	"github.com/cespare/xxhash/v2"

	"github.com/quorate/quorate/internal/value"
	"github.com/quorate/quorate/sqlplan"
)

// RowLock is a lock that a transaction needs before it keeps its last statement, so that others do not change what the
// statement relies on. Besides rows, the values of unique keys are locked, whether a row has them or not: in mode Update by
// whoever inserts, changes or deletes them, and in mode KeyShare by whoever refers to them with a foreign key.
type RowLock struct {
	Table string
	// Space and Key are hashes of the table, and of the row or the unique value. Equal ones only cause a needless wait.
	Space, Key uint64
	Strength   sqlplan.LockStrength
}

// Space returns the hash of a table's name.
func Space(table string) uint64 { return xxhash.Sum64String(sqlplan.FoldName(table)) }

// Locks returns the locks for the last statement, each once.
func (t *Transaction) Locks() ([]RowLock, error) {
	t.reader.mu.Lock()
	defer t.reader.mu.Unlock()
	l := lockList{w: t.w, strengths: make(map[RowLock]sqlplan.LockStrength)}
	for i := range t.w.events {
		if err := l.event(&t.w.events[i]); err != nil {
			return nil, t.explainWrite(err)
		}
	}
	return l.list(), nil
}

// lockList collects locks.
type lockList struct {
	w         *workspace
	order     []RowLock // without strengths
	strengths map[RowLock]sqlplan.LockStrength
}

func (l *lockList) add(table string, key uint64, s sqlplan.LockStrength) {
	if sqlplan.IsTemporary(table) {
		key ^= l.w.salt << 1 // other sessions have tables of the same name
	}
	name := RowLock{Table: table, Space: Space(table), Key: key}
	if l.strengths[name] == 0 {
		l.order = append(l.order, name)
	}
	l.strengths[name] = max(l.strengths[name], s)
}

func (l *lockList) list() []RowLock {
	for i := range l.order {
		l.order[i].Strength = l.strengths[l.order[i]]
	}
	return l.order
}

// event adds the locks for the change of a row.
func (l *lockList) event(e *rowEvent) error {
	if sqlplan.IsTemporary(e.table) {
		return nil
	}
	t, err := l.w.rowTable(e.table)
	if err != nil {
		return err
	}
	changed := func(columns []int) bool {
		return e.old == nil || e.new == nil || slices.ContainsFunc(columns, func(i int) bool { return !e.old[i].Equal(e.new[i]) })
	}
	row := sqlplan.NoKeyUpdate
	for _, key := range t.unique {
		if !changed(key) {
			continue
		}
		row = sqlplan.Update
		l.key(t, key, e.old, sqlplan.Update)
		l.key(t, key, e.new, sqlplan.Update)
	}
	if e.old == nil {
		row = 0 // nobody else sees it
	} else if e.new == nil {
		row = sqlplan.Update
	}
	if row != 0 {
		l.row(t, e.oldNumber, e.old, row)
	}
	for i := range t.references {
		if r := &t.references[i]; e.new != nil && changed(r.from) {
			if err := l.reference(r, e.new); err != nil {
				return err
			}
		}
	}
	return nil
}

// row adds the lock of a row.
func (l *lockList) row(t *rowTable, number int64, row []value.Value, s sqlplan.LockStrength) {
	h := xxhash.New()
	h.WriteString("row")
	if t.key == nil {
		h.Write(binary.BigEndian.AppendUint64(nil, uint64(number)))
	}
	for _, i := range t.key {
		h.WriteString(lockText(row[i]))
	}
	l.add(t.name, h.Sum64()|1, s)
}

// key adds the lock of a unique key's value. NULLs are never equal.
func (l *lockList) key(t *rowTable, columns []int, row []value.Value, s sqlplan.LockStrength) {
	if row == nil || slices.ContainsFunc(columns, func(i int) bool { return row[i].IsNull() }) {
		return
	}
	names := make([]string, len(columns))
	for i, column := range columns {
		names[i] = t.columns[column]
	}
	l.value(t.name, names, columns, row, s)
}

// reference adds the lock of the key that a row refers to.
func (l *lockList) reference(r *reference, row []value.Value) error {
	if slices.ContainsFunc(r.from, func(i int) bool { return row[i].IsNull() }) {
		return nil
	}
	names := r.to
	if names == nil {
		parent, err := l.w.rowTable(r.table)
		if err != nil || len(parent.unique) == 0 {
			return nil // the statement would have failed
		}
		for _, i := range parent.unique[0] {
			names = append(names, parent.columns[i])
		}
	}
	if len(names) == len(r.from) {
		l.value(r.table, names, r.from, row, sqlplan.KeyShare)
	}
	return nil
}

// value adds the lock of the values that a row has in some columns. names are those of the key.
func (l *lockList) value(table string, names []string, columns []int, row []value.Value, s sqlplan.LockStrength) {
	pairs := make([]string, len(columns))
	for i, column := range columns {
		pairs[i] = sqlplan.FoldName(names[i]) + "\x00" + lockText(row[column])
	}
	slices.SortFunc(pairs, cmp.Compare)
	l.add(table, xxhash.Sum64String("key\x00"+strings.Join(pairs, "\x00"))|1, s)
}

// lockText returns a text that is the same for values that any collation or affinity makes equal.
func lockText(v value.Value) string {
	switch v.Kind() {
	case value.Integer:
		return strconv.FormatInt(v.Int(), 10)
	case value.Real:
		if f := v.Float(); f == math.Trunc(f) && math.Abs(f) < 1<<62 {
			return strconv.FormatInt(int64(f), 10)
		}
		return strconv.FormatFloat(v.Float(), 'g', -1, 64)
	}
	text := strings.ToLower(strings.TrimRight(v.Text(), " "))
	if strings.Contains(text, ".") { // 1.50 equals 1.5
		text = strings.TrimSuffix(strings.TrimRight(text, "0"), ".")
	}
	return text
}

// MetOneRow reports whether the last statement has changed exactly one row, of a table without triggers, which could read others.
func (t *Transaction) MetOneRow() bool {
	if len(t.w.events) != 1 {
		return false
	}
	table := t.last.rows.tables[t.w.events[0].table]
	return table != nil && !table.triggers
}

// ChangedTables returns the tables in which the last statement has changed rows.
func (t *Transaction) ChangedTables() (tables []string) {
	if t.last == nil {
		return nil
	}
	for _, r := range t.last.rows.list {
		if r.changes() && !slices.Contains(tables, r.name.table) && !sqlplan.IsTemporary(r.name.table) {
			tables = append(tables, r.name.table)
		}
	}
	return tables
}

// Obstacles returns locks of the rows because of which a statement has failed with a unique violation. If another
// transaction is deleting such a row, or giving it another key, the locks wait for that.
func (t *Transaction) Obstacles(b sqlplan.Bound) ([]RowLock, error) {
	verb, rest, _ := strings.Cut(b.Plan.SQL, " ")
	if verb != "INSERT" && verb != "UPDATE" || b.Plan.Schema {
		return nil, nil
	}
	// REPLACE deletes them, of which the hook is told. All of this is undone.
	if _, err := t.Execute(with(b, verb+" OR REPLACE "+rest)); err != nil {
		return nil, nil
	}
	t.reader.mu.Lock()
	defer t.reader.mu.Unlock()
	defer t.undo()
	l := lockList{w: t.w, strengths: make(map[RowLock]sqlplan.LockStrength)}
	for i := range t.w.events {
		e := &t.w.events[i]
		if e.old == nil || e.new != nil {
			continue
		}
		table, err := t.w.rowTable(e.table)
		if err != nil {
			return nil, t.explainWrite(err)
		}
		l.row(table, e.oldNumber, e.old, sqlplan.KeyShare)
	}
	return l.list(), nil
}

// Defines reports whether the last statement was DDL on the database.
func (t *Transaction) Defines() bool {
	return t.last != nil && t.last.statement != nil && !t.last.temporary
}

// DefinedTables returns the tables whose definition the last statement has changed, except new ones.
func (t *Transaction) DefinedTables() (tables []string) {
	if !t.Defines() {
		return nil
	}
	gone, made := difference(t.before.table.objects, t.shown.table.objects)
	for _, o := range slices.Concat(gone, made) {
		if r := t.before.schema.Relations[o.tableKey]; r != nil && r.Kind == sqlplan.Table && !slices.Contains(tables, r.Name) {
			tables = append(tables, r.Name)
		}
	}
	return tables
}
