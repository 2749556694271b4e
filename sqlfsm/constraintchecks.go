package sqlfsm

import (
	"fmt"
	"maps"
	"slices"
	"strings"

	"github.com/quorate/quorate/internal/errcode"
	"github.com/quorate/quorate/internal/value"
	"github.com/quorate/quorate/sqlplan"
	"github.com/quorate/quorate/sqlplan/pgtype"
)

// CheckDeferred returns an error if a deferred constraint is violated, so that the transaction cannot be committed.
func (t *Transaction) CheckDeferred() error {
	t.reader.mu.Lock()
	defer t.reader.mu.Unlock()
	err := t.checkAll(func(string, *sqlplan.Constraint) bool { return true })
	if err == nil && !t.lost && t.w.writer.db.DeferredForeignKeys() {
		err = errcode.Newf(errcode.ForeignKeyViolation, "a deferred foreign key constraint is violated")
	}
	return err
}

// checkAll returns an error if a deferrable constraint that includes accepts is violated.
func (t *Transaction) checkAll(includes func(table string, c *sqlplan.Constraint) bool) error {
	if t.lost {
		if err := t.remake(false); err != nil {
			return t.explainWrite(err)
		}
	}
	if t.shown.schema.HasDeferrableKeys() {
		for _, l := range t.levels {
			for _, p := range l.parts {
				if err := t.checkUnique(&p.rows, includes); err != nil {
					return err
				}
			}
		}
	}
	return t.checkForeignKeys(includes)
}

// checkForeignKeys is checkAll for foreign keys.
func (t *Transaction) checkForeignKeys(includes func(table string, c *sqlplan.Constraint) bool) error {
	if !t.w.writer.db.DeferredForeignKeys() {
		return nil
	}
	relations := t.shown.schema.Relations
	for _, name := range slices.Sorted(maps.Keys(relations)) {
		rel := relations[name]
		keys := rel.ForeignKeys()
		for i := range keys {
			if !includes(rel.Name, &keys[i]) {
				continue
			}
			if err := t.checkKey(rel.Name, &keys[i]); err != nil {
				return t.explainWrite(err)
			}
		}
	}
	return nil
}

// checkKey returns an error if a row refers to another that does not exist.
func (t *Transaction) checkKey(table string, key *sqlplan.Constraint) error {
	to := t.shown.schema.ReferencedColumns(key)
	if len(to) != len(key.Columns) {
		return nil
	}
	var columns, present, equal []string
	for i, name := range key.Columns {
		name = "child." + quoteName(name)
		columns, present = append(columns, name), append(present, name+" IS NOT NULL")
		equal = append(equal, "parent."+quoteName(to[i])+" = "+name)
	}
	var found []value.Value
	err := t.w.writer.query(fmt.Sprintf("SELECT %s FROM main.%s child WHERE %s AND NOT EXISTS (SELECT 1 FROM main.%s parent WHERE %s) LIMIT 1",
		strings.Join(columns, ", "), quoteName(table), strings.Join(present, " AND "), quoteName(key.Table), strings.Join(equal, " AND ")),
		func(row []value.Value) {
			for _, v := range row {
				found = append(found, v.Clone())
			}
		})
	if err != nil || found == nil {
		return err
	}
	return t.missingKey(table, key, to, found)
}

// missingKey returns the error for a row whose foreign key has the values, which no row of the other table has.
func (t *Transaction) missingKey(table string, key *sqlplan.Constraint, to []string, values []value.Value) error {
	rel := t.shown.schema.Relations[sqlplan.FoldName(table)]
	list := shownValues(typesOf(rel, key.Columns), values)
	if t.wrote(table) {
		return errMissingParent(table, key, list)
	}
	return errReferenced(table, key, to, list)
}

// wrote reports whether the transaction has written rows of a table that still exist.
func (t *Transaction) wrote(table string) bool {
	for _, l := range t.levels {
		for _, p := range l.parts {
			rows, err := p.rows.load()
			if err != nil {
				return true // it only decides the words of an error
			}
			for _, r := range rows.list {
				if r.name.table == table && r.row != nil && r.changes() {
					return true
				}
			}
		}
	}
	return false
}

// checkUnique returns an error if another row has the same values as one of rows in a deferrable unique constraint that
// includes accepts.
func (t *Transaction) checkUnique(rows *rowStates, includes func(table string, c *sqlplan.Constraint) bool) error {
	for _, name := range slices.Sorted(maps.Keys(rows.tables)) {
		rel := t.shown.schema.Relations[sqlplan.FoldName(name)]
		if rel == nil {
			continue
		}
		for _, key := range rel.DeferrableKeys() {
			if !includes(rel.Name, &key) {
				continue
			}
			if err := t.checkDuplicates(rows, rel, &key); err != nil {
				return t.explainWrite(err)
			}
		}
	}
	return nil
}

func (t *Transaction) checkDuplicates(changed *rowStates, rel *sqlplan.Relation, key *sqlplan.Constraint) error {
	columns := positions[int](rel, key.Columns)
	equal := make([]string, len(columns))
	for i, name := range key.Columns {
		equal[i] = quoteName(name) + " = ?"
	}
	c := t.w.writer
	defer func(before class) { c.guard.class = before }(c.guard.class)
	c.guard.start(internal)
	s, _, err := c.db.Prepare("SELECT 1 FROM main."+quoteName(rel.Name)+" WHERE "+strings.Join(equal, " AND ")+" LIMIT 2", false)
	if err != nil {
		return err
	}
	defer s.Finalize()
	values := make([]value.Value, len(columns))
	for _, r := range changed.list {
		if r.name.table != rel.Name || r.row == nil || !slices.ContainsFunc(columns, func(i int) bool { return i < len(r.row) && r.changed[i] }) {
			continue
		}
		for i, at := range columns {
			values[i] = r.row[at]
		}
		found := 0
		if err := rows(s, func([]value.Value) { found++ }, values...); err != nil {
			return err
		}
		if found > 1 {
			e := errcode.Newf(errcode.UniqueViolation, `duplicate key value violates unique constraint "%s"`, key.Name).
				WithDetail("Key (%s)=(%s) already exists.", strings.Join(key.Columns, ", "), shownValues(typesOf(rel, key.Columns), values))
			e.Table, e.Constraint = rel.Name, key.Name
			return e
		}
	}
	return nil
}

func typesOf(rel *sqlplan.Relation, columns []string) (types []pgtype.Type) {
	for _, name := range columns {
		types = append(types, typeOf(rel, name))
	}
	return types
}
