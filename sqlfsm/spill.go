package sqlfsm

import (
	"encoding/binary"
	"os"
	"path/filepath"

	"github.com/quorate/quorate/internal/errcode"
	"github.com/quorate/quorate/sqlplan"
)

// A transaction keeps its changed rows in memory until a part has spillBytes. Then it writes them to a temporary file, and begins a
// new part.

// spillBytes is a rowStates.bytes. The rows take ten to twenty times as much memory.
const spillBytes = 1 << 20

// spillFile has the spilled rows of a transaction.
type spillFile struct {
	file *os.File // without a name; nil: there are none
	size int64
}

// spilledRows is where the rows of a part are.
type spilledRows struct {
	file        *os.File
	offset      int64
	size, count int
	written     bool // rowStates.written
}

// spill moves the rows of the last part to the file, if they are many.
func (t *Transaction) spill() error {
	parts := t.levels[len(t.levels)-1].parts
	s := &parts[len(parts)-1].rows
	if s.bytes < spillBytes || s.spilled != nil {
		return nil
	}
	for name := range s.tables {
		// Each part must leave the unique keys right, and a deferred one may be violated until a later statement.
		if rel := t.shown.schema.Relations[sqlplan.FoldName(name)]; rel != nil {
			for _, key := range rel.DeferrableKeys() {
				if t.modes.deferred(rel.Name, &key) {
					return nil
				}
			}
		}
	}
	to := &t.spilled
	if to.file == nil {
		file, err := os.CreateTemp(filepath.Dir(t.fsm.path), filepath.Base(t.fsm.path)+"-rows-")
		if err != nil {
			return errSpill(err)
		}
		os.Remove(file.Name())
		to.file = file
	}
	data := s.encode()
	if _, err := to.file.WriteAt(data, to.size); err != nil {
		return errSpill(err)
	}
	s.spilled = &spilledRows{to.file, to.size, len(data), len(s.list), s.written()}
	s.list, s.byName = nil, nil
	to.size += int64(len(data))
	return nil
}

func errSpill(err error) error {
	return errcode.Newf(errcode.DiskFull, "could not keep the rows of the transaction in a temporary file: %v", err)
}

// encode encodes the rows for the file. The length does not depend on their rowids.
func (s *rowStates) encode() (dst []byte) {
	flag := func(set bool) {
		if dst = append(dst, 0); set {
			dst[len(dst)-1] = 1
		}
	}
	for _, r := range s.list {
		dst = binary.BigEndian.AppendUint64(appendText(dst, r.name.table), uint64(r.name.number))
		dst = appendList(appendList(binary.AppendUvarint(dst, r.before), r.key), r.row)
		flag(r.existed)
		for i := range r.row {
			flag(r.changed[i])
		}
	}
	return dst
}

// load returns s with its list of rows: s itself, unless they were spilled.
func (s *rowStates) load() (*rowStates, error) {
	at := s.spilled
	if at == nil {
		return s, nil
	}
	d := decoder{data: make([]byte, at.size)}
	if _, err := at.file.ReadAt(d.data, at.offset); err != nil {
		return nil, errSpill(err)
	}
	loaded := &rowStates{tables: s.tables, list: make([]*rowState, at.count)}
	rows := make([]rowState, at.count)
	for i := range rows {
		r, table := &rows[i], s.tables[string(d.bytes())]
		if table == nil {
			return nil, errSpill(errMalformed)
		}
		r.name, r.before = rowName{table: table.name, number: int64(d.uint64())}, d.uvarint()
		r.key, r.row, r.existed = d.list(nil), d.list(nil), d.byte() != 0
		r.changed = make([]bool, len(r.row))
		for i := range r.changed {
			r.changed[i] = d.byte() != 0
		}
		loaded.list[i] = r
	}
	if err := d.end(); err != nil {
		return nil, errSpill(err)
	}
	return loaded, nil
}

// renumber gives rows other rowids.
func (s *rowStates) renumber(moved movedRows) error {
	loaded, err := s.load()
	if err != nil {
		return err
	}
	clear(s.byName)
	for _, r := range loaded.list {
		if r.name.number = moved.number(r.name.table, r.name.number); s.byName != nil {
			s.byName[r.name] = r
		}
	}
	if at := s.spilled; at != nil {
		if _, err := at.file.WriteAt(loaded.encode(), at.offset); err != nil {
			return errSpill(err)
		}
	}
	return nil
}

// Close ends the transaction on this node. Further calls do nothing.
func (t *Transaction) Close() {
	t.ReadView.Close()
	if t.spilled.file != nil {
		t.spilled.file.Close() // nobody reads it any more
		t.spilled.file = nil
	}
}
