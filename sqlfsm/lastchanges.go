package sqlfsm

import (
	"fmt"
	"strings"

	"github.com/quorate/quorate/internal/errcode"
	"github.com/quorate/quorate/internal/feature"
	"github.com/quorate/quorate/internal/sqlite"
	"github.com/quorate/quorate/internal/value"
	"github.com/quorate/quorate/sqlfsm/changes"
	"github.com/quorate/quorate/sqlplan"
)

// createChanges creates the table of package changes. The text must not change: see createScript.
const createChanges = `
CREATE TABLE main._quorate_changes (
  relation TEXT PRIMARY KEY, -- in lower case
  entry INTEGER NOT NULL -- the index of the last entry that has changed its rows
) STRICT, WITHOUT ROWID;
`

// lastChanges are the rows of that table, as of the last applied entry.
type lastChanges struct {
	*changes.Memory
	// The table and entry of the last row, because most changes are of the same. DDL sets table to 0, because SQLite may
	// use the memory of the name for another.
	table sqlite.Name
	index uint64
}

// row is called by the preupdate hook.
func (l *lastChanges) row(p *sqlite.Preupdate, index uint64) {
	if p.Table == l.table && index == l.index {
		return
	}
	l.table, l.index = p.Table, index
	if !p.Shadow() { // a full text index writes its tables at the end of a batch, which nodes choose
		l.note(p.Table.String(), index)
	}
}

func (l *lastChanges) note(table string, index uint64) {
	name := sqlplan.FoldName(table)
	if strings.HasPrefix(name, reservedPrefix) || strings.HasPrefix(name, "sqlite_") {
		return
	}
	l.Note(name, index)
}

// forget forgets all changes: those before the table exists must not be in it, because other nodes may have written them with
// an earlier batch.
func (l *lastChanges) forget() { l.Memory = changes.New() }

// loadChanges reads the table.
func (f *FSM) loadChanges() error {
	f.changes = lastChanges{Memory: changes.New()}
	if f.meta.level < feature.ClockReset {
		return nil
	}
	return f.writer.query("SELECT relation, entry FROM main._quorate_changes", func(row []value.Value) {
		f.changes.Load(row[0].Text(), uint64(row[1].Int()))
	})
}

// cleared is called with the tables that a statement may have changed without telling the preupdate hook (guard.cleared).
func (f *FSM) cleared(tables []string) {
	for _, name := range tables {
		f.changes.note(name, f.applying.Load())
	}
}

// saveChanges writes the rows that the batch has changed.
func (f *FSM) saveChanges() error {
	f.changes.table = 0
	return f.changes.Save(func(table string, index uint64) error {
		if f.meta.level < feature.ClockReset {
			return nil
		}
		return f.runOwn(f.own.setChange, value.String(table), value.Int(int64(index)))
	})
}

// appendReads appends the part of an entry that names the tables that a SERIALIZABLE transaction has read.
func appendReads(dst []byte, snapshot uint64, tables map[string]bool) []byte {
	names := make([]value.Value, 0, len(tables))
	for name := range tables {
		names = append(names, value.String(name))
	}
	dst = append(dst, partReads)
	dst = appendList(dst, []value.Value{value.Int(int64(snapshot))})
	return appendList(dst, names)
}

// checkReads refuses a transaction if a table that it has read has changed.
func (f *FSM) checkReads(d *decoder, sameSchema bool) error {
	snapshot, tables := d.list(nil), d.list(nil)
	if d.err != nil || len(snapshot) != 1 {
		return fmt.Errorf("%w: the tables that a transaction has read", errMalformed)
	}
	names := make([]string, len(tables))
	for i := range tables {
		names[i] = tables[i].Text()
	}
	if sameSchema && !f.changes.Since(uint64(snapshot[0].Int()), names) {
		return nil
	}
	return errcode.Newf(errcode.SerializationFailure, "could not serialize access due to read/write dependencies among transactions").
		WithHint("The transaction might succeed if retried.")
}
