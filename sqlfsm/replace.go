package sqlfsm

import (
	"errors"
	"fmt"
	"strings"

	"github.com/quorate/quorate/internal/errcode"
	"github.com/quorate/quorate/internal/feature"
	"github.com/quorate/quorate/internal/sqlite"
	"github.com/quorate/quorate/internal/sqltext"
	"github.com/quorate/quorate/internal/value"
	"github.com/quorate/quorate/sqlplan"
)

// SQLite cannot change a constraint, a column's type or the name of an index. So the planner has it create a second table with the
// new declaration, and fill that if rows or keys must have another form. Here the first table takes over its declaration and
// pages. Indexes, triggers, views and foreign keys keep referring to the first table, which keeps its id.
//
// Only text that SQLite has compiled gets into sqlite_schema, apart from the name in it. No user's SQL can write there.

// replace carries out ReplaceDeclaration, ReplaceTable and RenameIndex.
func (x *executor) replace(t *sqlplan.TypeChange) error {
	if x.meta.level < feature.ClockReset {
		return fmt.Errorf("%w: type change %d below its feature level", errMalformed, t.Op)
	}
	kind := tableObject
	if t.Op != sqlplan.ReplaceTable && x.writer.schema.find(viewObject, t.Relation) != nil {
		kind = viewObject
	} else if t.Op == sqlplan.RenameIndex {
		kind = indexObject
	}
	old, err := x.object(kind, t.Relation)
	if err != nil {
		return err
	}
	err = x.writer.writeSchemaTable(func() error {
		if t.Op == sqlplan.RenameIndex && kind == viewObject {
			return x.writer.renameView(old, t.NewName)
		}
		if t.Op == sqlplan.RenameIndex {
			return x.writer.query("UPDATE main.sqlite_schema SET name = ?2, sql = ?3 WHERE rowid = ?1", nil,
				value.Int(old.rowid), value.String(t.NewName), value.String(renamedDeclaration(old.sql, quoteName(t.NewName))))
		}
		made, err := x.object(kind, t.NewName)
		if err != nil {
			return err
		}
		return x.replaceTable(old, made, t.Op == sqlplan.ReplaceTable)
	})
	if err != nil {
		return err
	}
	x.retyped[old.key] = true
	return x.redefined(redefinition{other: true})
}

func (x *executor) object(kind objectKind, name string) (*object, error) {
	for _, o := range x.writer.schema.objects {
		if o.kind == kind && o.key == sqlplan.FoldName(name) && o.sql != "" && !o.reserved {
			return o, nil
		}
	}
	return nil, errcode.Newf(errcode.UndefinedTable, "relation \"%s\" does not exist", name)
}

// declaredName returns where CREATE … TABLE, INDEX or VIEW has the name, and CREATE TRIGGER that of its table.
func declaredName(sql string) (start, end int) {
	s := sqltext.Scanner{SQL: sql}
	for word := s.Word(); word != "" && !sqltext.IsOneOf(word, "TABLE", "INDEX", "VIEW", "ON"); {
		word = s.Word()
	}
	s.Word()
	return s.Start, s.End
}

func renamedDeclaration(sql, quoted string) string {
	start, end := declaredName(sql)
	return sql[:start] + quoted + sql[end:]
}

// renameView renames a view, also in its triggers.
func (c *connection) renameView(view *object, to string) error {
	for _, o := range c.schema.objects {
		if o.tableKey != view.key {
			continue
		}
		err := c.query("UPDATE main.sqlite_schema SET name = iif(type = 'view', ?2, name), tbl_name = ?2, sql = ?3 WHERE rowid = ?1", nil,
			value.Int(o.rowid), value.String(to), value.String(renamedDeclaration(o.sql, quoteName(to))))
		if err != nil {
			return err
		}
	}
	return nil
}

// replaceTable exchanges the declarations of two tables, and with pages what they contain.
func (x *executor) replaceTable(old, made *object, pages bool) error {
	w := x.writer
	declare := func(o *object, sql string) error {
		start, end := declaredName(o.sql)
		return w.query("UPDATE main.sqlite_schema SET sql = ?2 WHERE rowid = ?1", nil, value.Int(o.rowid), value.String(renamedDeclaration(sql, o.sql[start:end])))
	}
	if err := declare(old, made.sql); err != nil || !pages {
		return err
	}
	if err := errors.Join(declare(made, old.sql), w.exchangePages(old, made)); err != nil {
		return err
	}
	// The indexes of keys belong to a table by their names, which have the number of the key: not each key has an index.
	last := x.writer.schema.objects[len(x.writer.schema.objects)-1].rowid
	for _, index := range x.writer.schema.objects {
		if index.kind != indexObject || index.sql != "" {
			continue
		}
		var err error
		switch index.tableKey {
		case old.key:
			last++ // SQLite must read the table first
			err = w.giveIndex(index, old, made, last)
		case made.key:
			err = w.giveIndex(index, made, old, index.rowid)
		}
		if err != nil {
			return err
		}
	}
	return nil
}

// exchangePages exchanges the rows of two tables.
func (c *connection) exchangePages(a, b *object) error {
	var roots [2]value.Value
	for i, o := range []*object{a, b} {
		err := c.query("SELECT rootpage FROM main.sqlite_schema WHERE rowid = ?1", func(row []value.Value) { roots[i] = value.Int(row[0].Int()) }, value.Int(o.rowid))
		if err != nil {
			return err
		}
	}
	const set = "UPDATE main.sqlite_schema SET rootpage = ?2 WHERE rowid = ?1"
	return errors.Join(c.query(set, nil, value.Int(a.rowid), roots[1]), c.query(set, nil, value.Int(b.rowid), roots[0]))
}

// giveIndex makes the index of a table's key that of another table's.
func (c *connection) giveIndex(index, from, to *object, rowid int64) error {
	number := strings.TrimPrefix(index.name, "sqlite_autoindex_"+from.name+"_")
	return c.query("UPDATE main.sqlite_schema SET rowid = ?2, name = ?3, tbl_name = ?4 WHERE rowid = ?1", nil,
		value.Int(index.rowid), value.Int(rowid), value.String("sqlite_autoindex_"+to.name+"_"+number), value.String(to.name))
}

// violatedByRow returns PostgreSQL's error for a row that cannot be copied to a table with a new declaration.
func violatedByRow(err error) error {
	var e *errcode.Error
	if !errors.As(err, &e) || !strings.HasPrefix(e.Table, sqlplan.ReplacementPrefix) {
		return err
	}
	table := strings.TrimPrefix(e.Table, sqlplan.ReplacementPrefix)
	constraint := strings.TrimPrefix(e.Constraint, sqlplan.ReplacementPrefix)
	v := *e
	v.Detail = ""
	switch v.Table, v.Constraint = table, constraint; e.Code {
	case errcode.UniqueViolation:
		v.Message = fmt.Sprintf(`could not create unique index "%s"`, constraint)
		if key, ok := strings.CutSuffix(e.Detail, "already exists."); ok {
			v.Detail = key + "is duplicated."
		}
	case errcode.NotNullViolation:
		v.Message = fmt.Sprintf(`column "%s" of relation "%s" contains null values`, e.Column, table)
	case errcode.CheckViolation:
		v.Message = fmt.Sprintf(`check constraint "%s" of relation "%s" is violated by some row`, constraint, table)
	}
	return &v
}

// writeSchemaTable calls write, which may change sqlite_schema.
func (c *connection) writeSchemaTable(write func() error) error {
	err := errors.Join(c.db.Configure(sqlite.Defensive, false), c.db.Configure(sqlite.WritableSchema, true))
	if err == nil {
		err = write()
	}
	return errors.Join(err, c.db.Configure(sqlite.WritableSchema, false), c.db.Configure(sqlite.Defensive, true))
}
