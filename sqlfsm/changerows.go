package sqlfsm

import (
	"errors"
	"fmt"
	"strings"

	"github.com/quorate/quorate/internal/errcode"
	"github.com/quorate/quorate/internal/sqlite"
	"github.com/quorate/quorate/internal/value"
)

// rowWriter changes rows as a transaction has changed them: on every node when its entry is applied, and on the
// transaction's own copy when that moves to a newer state. Triggers, foreign key actions and CHECK constraints have
// already had their effects.
type rowWriter struct {
	only       sqlite.RowsOnly
	statements map[string]*sqlite.Stmt
	found      *foundRow // by the running statement; nil: none runs
	moved      movedRows
}

// foundRow is what the preupdate hook has seen.
type foundRow struct {
	exists bool
	digest uint64
	err    error
}

// saw is called by the preupdate hook.
func (w *rowWriter) saw(p *sqlite.Preupdate) {
	if w.found == nil || p.Op == sqlite.RowInsert {
		return
	}
	w.found.exists = true
	w.found.digest, w.found.err = recordDigest(p)
}

// rowStatements is the number of statements that a rowWriter keeps.
const rowStatements = 256

func (w *rowWriter) forget() {
	for _, s := range w.statements {
		s.Finalize()
	}
	clear(w.statements)
}

// errRowChanged means that a row is not as the transaction found it.
func errRowChanged() *errcode.Error {
	return errcode.Newf(errcode.SerializationFailure, "could not serialize access due to concurrent update")
}

// errTaken means that an update met a unique value that another row has.
var errTaken = errors.New("sqlfsm: a key is taken")

// stuckRow is an update that met a unique value which another row of the transaction may be about to give up.
type stuckRow struct {
	table  *rowTable
	change rowChange
}

// changeRows carries out the changes that next returns, in the order of their kinds. An *errcode.Error says that the
// transaction cannot be committed on this state.
func (x *executor) changeRows(next func(c *rowChange) (*rowTable, error)) error {
	x.rows.only.Begin(x.writer.db)
	defer x.rows.only.End()
	x.budget.changingRows = true
	defer func() { x.budget.changingRows = false }()
	x.writer.guard.start(internal)
	var stuck []stuckRow
	var c rowChange
	for {
		t, err := next(&c)
		if err != nil {
			return err
		}
		if t == nil || c.kind >= rowInsert {
			if err := x.rewriteRows(stuck); err != nil {
				return err
			}
			stuck = nil
		}
		if t == nil {
			return nil
		}
		if c.kind != rowAppend {
			c.number = x.rows.moved.number(t.name, c.number)
		}
		err = x.changeRow(t, &c)
		if err == errTaken {
			stuck = append(stuck, stuckRow{t, c.clone()})
		} else if err != nil {
			return err
		}
	}
}

// rewriteRows deletes the stuck rows, and then inserts them with their new values.
func (x *executor) rewriteRows(stuck []stuckRow) error {
	for i := range stuck {
		t, c := stuck[i].table, &stuck[i].change
		var row []value.Value
		s, err := x.rowStatement(t, rowRead, nil)
		if err != nil {
			return err
		}
		err = rows(s, func(found []value.Value) {
			for _, v := range found {
				row = append(row, v.Clone())
			}
		}, t.where(c)...)
		if err != nil {
			return err
		}
		if row == nil {
			return errRowChanged()
		}
		for j, at := range c.columns {
			row[at] = c.values[j]
		}
		c.kind, c.columns, c.values = rowDelete, nil, nil
		if err := x.changeRow(t, c); err != nil {
			return err
		}
		for at, name := range t.columns {
			if name != "" {
				c.columns, c.values = append(c.columns, at), append(c.values, row[at])
			}
		}
	}
	for i := range stuck {
		t, c := stuck[i].table, &stuck[i].change
		c.kind = rowInsert
		if t.key == nil && t.alias < 0 {
			c.kind = rowAppend
		}
		if err := x.changeRow(t, c); err != nil {
			return err
		}
	}
	return nil
}

// changeRow carries out one change.
func (x *executor) changeRow(t *rowTable, c *rowChange) error {
	s, err := x.rowStatement(t, c.kind, c.columns)
	if err != nil {
		return err
	}
	args := c.values
	switch c.kind {
	case rowInsert:
	case rowAppend:
		args = append(args, value.Int(c.number))
	default:
		args = append(args, t.where(c)...)
	}
	found := foundRow{}
	x.rows.found = &found
	s.ResetSteps()
	err = s.Run(args...)
	if e := (*sqlite.Error)(nil); c.kind == rowAppend && errors.As(err, &e) && e.Code == sqlite.ConstraintRowID {
		args[len(args)-1] = value.Value{}
		err = s.Run(args...)
	}
	if err == nil && c.kind == rowAppend && x.writer.db.LastInsertRowID() != c.number {
		x.rows.moved.move(t.name, c.number, x.writer.db.LastInsertRowID())
	}
	x.rows.found = nil
	var e *sqlite.Error
	switch {
	case errors.As(err, &e) && e.Code.Primary() == sqlite.Constraint && c.kind == rowUpdate:
		return errTaken
	case err != nil:
		return x.explain(nil, err)
	case found.err != nil:
		return found.err
	case c.kind < rowInsert && (!found.exists || found.digest != c.before):
		return errRowChanged()
	}
	return nil
}

// where returns the values by which a statement finds the row.
func (t *rowTable) where(c *rowChange) []value.Value {
	if t.key != nil {
		return c.key
	}
	return []value.Value{value.Int(c.number)}
}

// rowRead reads the columns of a row, in their order.
const rowRead rowChangeKind = 0

// rowStatement returns the statement that changes a row.
func (x *executor) rowStatement(t *rowTable, kind rowChangeKind, columns []int) (*sqlite.Stmt, error) {
	var name strings.Builder
	name.WriteByte(byte(kind))
	if kind == rowUpdate {
		for _, i := range columns {
			fmt.Fprintf(&name, "%d,", i)
		}
	}
	name.WriteString(t.name)
	if s := x.rows.statements[name.String()]; s != nil {
		return s, nil
	}
	s, _, err := x.writer.db.Prepare(t.statement(kind, columns), true)
	if err != nil {
		return nil, fmt.Errorf("sqlfsm: change a row of %s: %w", t.name, err)
	}
	if len(x.rows.statements) >= rowStatements {
		x.rows.forget()
	}
	if x.rows.statements == nil {
		x.rows.statements = make(map[string]*sqlite.Stmt)
	}
	x.rows.statements[name.String()] = s
	return s, nil
}

// statement returns the text of a statement that changes one row. With OR ABORT, a table's own ON CONFLICT REPLACE does not
// delete another row.
func (t *rowTable) statement(kind rowChangeKind, columns []int) string {
	var where []string
	for _, i := range t.key {
		where = append(where, quoteName(t.columns[i])+"=?")
	}
	if t.key == nil {
		where = []string{t.rowID + "=?"}
	}
	table, condition := "main."+quoteName(t.name), " WHERE "+strings.Join(where, " AND ")
	switch kind {
	case rowDelete:
		return "DELETE FROM " + table + condition
	case rowUpdate:
		var set []string
		for _, i := range columns {
			set = append(set, quoteName(t.columns[i])+"=?")
		}
		return "UPDATE OR ABORT " + table + " SET " + strings.Join(set, ",") + condition
	case rowLock:
		quiet := quoteName(t.columns[t.quiet])
		return "UPDATE OR ABORT " + table + " SET " + quiet + "=" + quiet + condition
	}
	var names []string
	for _, name := range t.columns {
		if name != "" {
			names = append(names, quoteName(name))
		} else if kind == rowRead {
			names = append(names, "NULL")
		}
	}
	if kind == rowRead {
		return "SELECT " + strings.Join(names, ",") + " FROM " + table + condition
	}
	if kind == rowAppend {
		names = append(names, t.rowID)
	}
	return "INSERT OR ABORT INTO " + table + " (" + strings.Join(names, ",") + ") VALUES (?" + strings.Repeat(",?", len(names)-1) + ")"
}
