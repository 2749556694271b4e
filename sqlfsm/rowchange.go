package sqlfsm

import (
	"encoding/binary"
	"maps"
	"slices"

	"github.com/cespare/xxhash/v2"

	"github.com/quorate/quorate/internal/sqlite"
	"github.com/quorate/quorate/internal/value"
	"github.com/quorate/quorate/sqlplan"
)

// rowEvent is one change of a row, as the preupdate hook reports it.
type rowEvent struct {
	table                string
	oldNumber, newNumber int64         // the rowid before and after
	old, new             []value.Value // by column; nil: there is no row
	before               uint64        // digest of the old record
	direct               bool          // see sqlite.Preupdate.Direct
	reported             bool          // no trigger is left to fire for it
	depth                int32         // nesting.depth of its statement
}

// newRowEvent copies a change out of SQLite's memory.
func newRowEvent(p *sqlite.Preupdate, table string) (e rowEvent, err error) {
	e = rowEvent{table: table, oldNumber: p.OldRowID, newNumber: p.NewRowID, direct: p.Direct()}
	n := p.Columns()
	if p.Op != sqlite.RowInsert {
		if e.before, err = recordDigest(p); err == nil {
			e.old, err = columnsOf(n, p.Old)
		}
	}
	if p.Op != sqlite.RowDelete && err == nil {
		e.new, err = columnsOf(n, p.New)
	}
	return e, err
}

func columnsOf(n int, column func(int) (value.Value, error)) ([]value.Value, error) {
	row := make([]value.Value, n)
	for i := range row {
		v, err := column(i)
		if err != nil {
			return nil, err
		}
		row[i] = v.Clone()
	}
	return row, nil
}

// recordDigest returns a digest of a row as it is stored, before it changes.
func recordDigest(p *sqlite.Preupdate) (uint64, error) {
	record, err := p.OldRecord()
	return xxhash.Sum64(record), err
}

// rowChange is what a transaction has done to a row, in sum.
type rowChange struct {
	kind   rowChangeKind
	number int64         // the rowid
	key    []value.Value // in a table WITHOUT ROWID, the primary key
	before uint64        // digest of the record that the transaction found
	// columns are the changed ones, in ascending order, and values theirs. An insertion has all that can be written.
	columns []int
	values  []value.Value
}

type rowChangeKind uint8

// The kinds, in the order in which changes are carried out. Their numbers are stored in the log.
const (
	rowDelete rowChangeKind = iota + 1
	rowUpdate
	rowLock   // nothing changes, but the row must be as it was found
	rowInsert // with a key
	rowAppend // into a table whose rowid is no column: if the number is taken, the row gets the next free one
)

// rowName identifies a row of a transaction.
type rowName struct {
	table  string
	number int64
	key    string // encoded
}

// rowState is a row during a transaction.
type rowState struct {
	name    rowName
	key     []value.Value
	existed bool          // there was a row, with this digest
	before  uint64        //
	row     []value.Value // as it is now; nil: there is none
	changed []bool        // by column
}

// rowStates are the rows that a transaction has changed or locked.
type rowStates struct {
	tables  map[string]*rowTable
	base    uint64 // the version of the schema with which tables was last compared
	byName  map[rowName]*rowState
	list    []*rowState  // in the order of their first change
	bytes   int          // about what they take in the log
	spilled *spilledRows // if set, byName and list are empty
}

func (s *rowStates) state(name rowName, key []value.Value, existed bool, before uint64) *rowState {
	r := s.byName[name]
	if r == nil {
		if s.byName == nil {
			s.byName = make(map[rowName]*rowState)
		}
		r = &rowState{name: name, key: key, existed: existed, before: before}
		s.byName[name], s.list = r, append(s.list, r)
		s.bytes += rowOverheadBytes + len(name.key)
	}
	return r
}

// rowOverheadBytes is about what a changed row takes in the log, besides its values.
const rowOverheadBytes = 16

// addAll adds the events of a statement.
func (s *rowStates) addAll(w *workspace) error {
	s.base, s.tables = w.meta.schemaVersion, make(map[string]*rowTable)
	for i := range w.events {
		t, err := w.rowTable(w.events[i].table)
		if err != nil {
			return err
		}
		s.tables[t.name] = t
		s.add(t, &w.events[i])
	}
	return nil
}

// written reports whether rows of the database were changed, not only locked.
func (s *rowStates) written() bool {
	if s.spilled != nil {
		return s.spilled.written
	}
	return slices.ContainsFunc(s.list, func(r *rowState) bool { return r.changes() && !sqlplan.IsTemporary(r.name.table) })
}

// changes reports whether the row was changed, not only locked.
func (r *rowState) changes() bool {
	return r.existed != (r.row != nil) || r.row != nil && slices.Contains(r.changed, true)
}

// add adds an event.
func (s *rowStates) add(t *rowTable, e *rowEvent) {
	oldName, oldKey := t.rowName(e.oldNumber, e.old)
	newName, newKey := t.rowName(e.newNumber, e.new)
	if e.old != nil && e.new != nil && oldName == newName {
		s.state(oldName, oldKey, true, e.before).set(s, e.new, func(i int) bool { return !e.old[i].Equal(e.new[i]) })
		return
	}
	if e.old != nil {
		s.state(oldName, oldKey, true, e.before).set(s, nil, nil)
	}
	if e.new != nil {
		s.state(newName, newKey, false, 0).set(s, e.new, func(int) bool { return true })
	}
}

// set replaces the row.
func (r *rowState) set(s *rowStates, row []value.Value, changed func(i int) bool) {
	s.bytes += rowBytes(row) - rowBytes(r.row)
	r.row = row
	if row == nil {
		return
	}
	if len(r.changed) < len(row) { // the table may have got columns
		r.changed = append(r.changed, make([]bool, len(row)-len(r.changed))...)
	}
	for i := range row {
		r.changed[i] = r.changed[i] || changed(i)
	}
}

func rowBytes(row []value.Value) (n int) {
	for i := range row {
		n += 2 + len(row[i].Bytes())
	}
	return n
}

// merge adds the later changes of other.
func (s *rowStates) merge(other *rowStates) {
	maps.Copy(s.tables, other.tables)
	for _, o := range other.list {
		r := s.state(o.name, o.key, o.existed, o.before)
		r.set(s, o.row, func(i int) bool { return !o.existed || o.changed[i] })
	}
}

// rowName identifies a row by its number, or by its values in a table WITHOUT ROWID.
func (t *rowTable) rowName(number int64, row []value.Value) (name rowName, key []value.Value) {
	if t.key == nil || row == nil {
		return rowName{table: t.name, number: number}, nil
	}
	var encoded []byte
	for _, i := range t.key {
		key = append(key, row[i])
		encoded = row[i].Append(encoded)
	}
	return rowName{table: t.name, key: string(encoded)}, key
}

// change returns what has to be done to the row. ok is false if that is nothing.
func (r *rowState) change(t *rowTable) (c rowChange, ok bool) {
	c = rowChange{number: r.name.number, key: r.key, before: r.before}
	switch {
	case r.existed && r.row == nil:
		c.kind = rowDelete
		return c, true
	case r.row == nil:
		return c, false
	case r.existed:
		c.kind = rowUpdate
	case t.key == nil && t.alias < 0:
		c.kind = rowAppend
	default:
		c.kind = rowInsert
	}
	for i, name := range t.columns {
		if name != "" && (!r.existed || r.changed[i]) {
			c.columns, c.values = append(c.columns, i), append(c.values, r.row[i])
		}
	}
	if r.existed && c.columns == nil {
		c.kind = rowLock
	}
	return c, true
}

// append appends the encoded change to dst. table is the number of its table in the list before the changes.
func (c *rowChange) append(dst []byte, table int) []byte {
	dst = binary.AppendUvarint(append(dst, byte(c.kind)), uint64(table))
	dst = binary.AppendVarint(dst, c.number)
	dst = appendList(dst, c.key)
	if c.kind < rowInsert {
		dst = binary.BigEndian.AppendUint64(dst, c.before)
	}
	if c.kind == rowUpdate {
		dst = binary.AppendUvarint(dst, uint64(len(c.columns)))
		for _, i := range c.columns {
			dst = binary.AppendUvarint(dst, uint64(i))
		}
	}
	if c.kind != rowDelete && c.kind != rowLock {
		dst = appendList(dst, c.values)
	}
	return dst
}

func appendList(dst []byte, list []value.Value) []byte {
	dst = binary.AppendUvarint(dst, uint64(len(list)))
	for i := range list {
		dst = list[i].Append(dst)
	}
	return dst
}

// change decodes a change into c, whose slices it uses again, and returns the number of its table. Values alias the entry.
func (d *decoder) change(c *rowChange) (table int) {
	c.kind, table, c.number = rowChangeKind(d.byte()), int(d.uvarint()), d.varint()
	c.key = d.list(c.key[:0])
	c.before = 0
	if c.kind < rowInsert {
		c.before = d.uint64()
	}
	c.columns, c.values = c.columns[:0], c.values[:0]
	if c.kind == rowUpdate {
		for n := d.count(1); n > 0; n-- {
			c.columns = append(c.columns, int(d.uvarint()))
		}
	}
	if c.kind != rowDelete && c.kind != rowLock {
		c.values = d.list(c.values)
	}
	if c.kind < rowDelete || c.kind > rowAppend || c.kind == rowUpdate && len(c.columns) != len(c.values) {
		d.fail()
	}
	return table
}

func (d *decoder) list(list []value.Value) []value.Value {
	for n := d.count(1); n > 0 && d.err == nil; n-- {
		list = append(list, d.value())
	}
	return list
}

// clone returns a copy of the change that stays valid.
func (c *rowChange) clone() rowChange {
	own := *c
	own.key, own.columns, own.values = slices.Clone(c.key), slices.Clone(c.columns), slices.Clone(c.values)
	return own
}
