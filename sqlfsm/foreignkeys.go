package sqlfsm

import (
	"errors"
	"slices"
	"strings"

	"github.com/quorate/quorate/internal/errcode"
	"github.com/quorate/quorate/internal/value"
	"github.com/quorate/quorate/sqlplan"
	"github.com/quorate/quorate/sqlplan/pgtype"
)

// SQLite only says that some foreign key is violated. PostgreSQL names it, with the value. A transaction finds it out on its
// copy of the database, which holds up nobody.

// ExplainForeignKey returns the error of a statement that has failed because of a foreign key, with the key's name. It
// executes the statement again and undoes it.
func (t *Transaction) ExplainForeignKey(b sqlplan.Bound, failure error) error {
	var e *errcode.Error
	if !errors.As(failure, &e) || e.Code != errcode.ForeignKeyViolation || e.Constraint != "" || b.Plan.Schema {
		return failure
	}
	t.w.explaining = true
	_, err := t.Execute(with(b, b.Plan.SQL+" ")) // another text, because SQLite compiles it in another way
	t.w.explaining = false
	t.reader.mu.Lock()
	defer t.reader.mu.Unlock()
	found := t.violatedKey(t.w.events, err != nil)
	if err == nil {
		t.undo()
	}
	if found == nil {
		return failure
	}
	return found
}

// violatedKey finds the first foreign key that changes have violated. undone: the changes were undone, because the last of them
// has violated a RESTRICT.
func (t *Transaction) violatedKey(changes []rowEvent, undone bool) *errcode.Error {
	schema := t.shown.schema
	for i, c := range changes {
		rel := schema.Relations[sqlplan.FoldName(c.table)]
		if rel == nil {
			continue
		}
		if c.new != nil && !undone {
			for _, k := range rel.Constraints() {
				if e := t.missingParent(rel, k, c.new); e != nil {
					return e
				}
			}
		}
		if c.old == nil || undone && i < len(changes)-1 {
			continue
		}
		for _, child := range schema.Referencing(rel) {
			for _, k := range child.Constraints() {
				if k.Kind != 'f' || !strings.EqualFold(k.Table, rel.Name) || !undone && t.modes.deferred(child.Name, &k) {
					continue
				}
				if e := t.referenced(rel, child, k, c.old, undone); e != nil {
					return e
				}
			}
		}
	}
	return nil
}

// missingParent returns the error if a row refers to one that does not exist.
func (t *Transaction) missingParent(child *sqlplan.Relation, k sqlplan.Constraint, row []value.Value) *errcode.Error {
	if k.Kind != 'f' || t.modes.deferred(child.Name, &k) {
		return nil
	}
	parent := t.shown.schema.Relations[sqlplan.FoldName(k.Table)]
	key, types, ok := partOf(child, row, k.Columns)
	if !ok || parent == nil || t.hasRow(parent.Name, t.shown.schema.ReferencedColumns(&k), key) {
		return nil
	}
	return errMissingParent(child.Name, &k, shownValues(types, key))
}

func errMissingParent(table string, k *sqlplan.Constraint, values string) *errcode.Error {
	e := errcode.Newf(errcode.ForeignKeyViolation, `insert or update on table "%s" violates foreign key constraint "%s"`, table, k.Name).
		WithDetail(`Key (%s)=(%s) is not present in table "%s".`, strings.Join(k.Columns, ", "), values, k.Table)
	e.Table, e.Constraint = table, k.Name
	return e
}

// referenced returns the error if rows of child refer to a row of parent that is gone or has another key now.
func (t *Transaction) referenced(parent, child *sqlplan.Relation, k sqlplan.Constraint, row []value.Value, undone bool) *errcode.Error {
	columns := t.shown.schema.ReferencedColumns(&k)
	key, types, ok := partOf(parent, row, columns)
	if !ok || !undone && t.hasRow(parent.Name, columns, key) || !t.hasRow(child.Name, k.Columns, key) {
		return nil
	}
	return errReferenced(child.Name, &k, columns, shownValues(types, key))
}

func errReferenced(table string, k *sqlplan.Constraint, columns []string, values string) *errcode.Error {
	e := errcode.Newf(errcode.ForeignKeyViolation, `update or delete on table "%s" violates foreign key constraint "%s" on table "%s"`, k.Table, k.Name, table).
		WithDetail(`Key (%s)=(%s) is still referenced from table "%s".`, strings.Join(columns, ", "), values, table)
	e.Table, e.Constraint = table, k.Name
	return e
}

// partOf returns the values of some columns of a row. ok is false if one is NULL.
func partOf(rel *sqlplan.Relation, row []value.Value, columns []string) (key []value.Value, types []pgtype.Type, ok bool) {
	for _, name := range columns {
		i := slices.IndexFunc(rel.Columns, func(c sqlplan.Column) bool { return sqlplan.FoldName(c.Name) == sqlplan.FoldName(name) })
		if i < 0 || i >= len(row) || row[i].IsNull() {
			return nil, nil, false
		}
		key, types = append(key, row[i]), append(types, rel.Columns[i].Type)
	}
	return key, types, len(key) > 0
}

func (t *Transaction) hasRow(table string, columns []string, key []value.Value) (has bool) {
	var where []string
	for _, name := range columns {
		where = append(where, quoteName(name)+" = ?")
	}
	if len(columns) != len(key) {
		return true
	}
	err := t.w.writer.query("SELECT 1 FROM main."+quoteName(table)+" WHERE "+strings.Join(where, " AND ")+" LIMIT 1", func([]value.Value) { has = true }, key...)
	return has || err != nil
}
