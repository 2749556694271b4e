package sqlfsm

import (
	"fmt"
	"maps"
	"slices"
	"strings"

	"github.com/quorate/quorate/internal/sqlite"
	"github.com/quorate/quorate/internal/sqltext"
	"github.com/quorate/quorate/internal/value"
	"github.com/quorate/quorate/sqlplan"
	"github.com/quorate/quorate/sqlplan/pgtype"
)

// readSchema reads the schema of the whole database for the planner.
func (c *connection) readSchema() (*sqlplan.Schema, error) {
	table, err := c.readSchemaTable(nil, redefinition{})
	if err != nil {
		return nil, err
	}
	table.types = c.userTypes()
	return c.describeSchema(&publishedSchema{schema: &sqlplan.Schema{}, table: &schemaTable{}}, table, nil)
}

// describeSchema returns the schema for the planner. It starts from the previous one, and reads only relations that have
// changed, or depend on such. retyped are the relations whose column types were changed, by folded name.
func (c *connection) describeSchema(before *publishedSchema, table *schemaTable, retyped map[string]bool) (*sqlplan.Schema, error) {
	next := before.schema.Clone()
	next.Types, next.Namespaces = table.types, table.namespaces
	next.Routines = table.routines
	gone, made := difference(before.table.objects, table.objects)
	stale := make(map[string]bool, len(retyped)) // the relations to read
	maps.Copy(stale, retyped)
	for _, o := range slices.Concat(gone, made) {
		if rel := next.Relations[o.tableKey]; o.isTrigger() && rel != nil && rel.Kind == sqlplan.View {
			stale[o.tableKey] = true
		}
	}
	gone, made = slices.DeleteFunc(gone, (*object).isTrigger), slices.DeleteFunc(made, (*object).isTrigger)
	for _, o := range gone {
		next.Remove(o.name)
		stale[o.key] = true
	}
	existing := false // a relation of the previous schema is stale
	for _, o := range made {
		stale[o.key] = true
		existing = existing || before.schema.Relations[o.key] != nil
	}
	table.views.addDependent(stale)
	for name := range stale {
		existing = existing || next.Relations[name] != nil
	}
	if existing {
		made = slices.DeleteFunc(slices.Clone(table.objects), func(o *object) bool { return o.isTrigger() || !stale[o.key] && !stale[o.tableKey] })
	}
	d, err := c.newDescriber(next)
	if err != nil {
		return nil, err
	}
	defer d.columns.Finalize()
	// Tables come first, because views take the types of their columns.
	for _, views := range []bool{false, true} {
		for _, o := range made {
			if (o.kind == viewObject) == views {
				if err := d.describe(o, table); err != nil {
					return nil, fmt.Errorf("%s: %w", o.name, err)
				}
			}
		}
	}
	if d.unknown != "" {
		return nil, fmt.Errorf("the type table names a type %q that this program does not know: use the version that wrote it", d.unknown)
	}
	return next, nil
}

// difference returns the objects that only one of two lists has.
func difference(before, after []*object) (gone, made []*object) {
	for len(before) > 0 || len(after) > 0 {
		switch {
		case len(before) > 0 && len(after) > 0 && before[0] == after[0]:
			before, after = before[1:], after[1:]
		case len(after) == 0 || len(before) > 0 && before[0].rowid <= after[0].rowid:
			gone, before = append(gone, before[0]), before[1:]
		default:
			made, after = append(made, after[0]), after[1:]
		}
	}
	return gone, made
}

// describer converts objects of the schema to Relations.
type describer struct {
	c        *connection
	schema   *sqlplan.Schema // so far
	columns  *sqlite.Stmt
	numbered bool   // the primary key of the last relation is the rowid, if it is one column
	unknown  string // a type of the type table that this program does not know
}

func (c *connection) newDescriber(schema *sqlplan.Schema) (*describer, error) {
	c.guard.start(internal)
	columns, _, err := c.db.Prepare(`SELECT x.name, x."notnull", coalesce(x.dflt_value, ''), x.pk, x.hidden, coalesce(t.type, ''), t.modifier, x.type
		FROM pragma_table_xinfo(?1, 'main') x LEFT JOIN main._quorate_types t ON t.relation = ?1 AND t."column" = x.name ORDER BY x.cid`, false)
	return &describer{c: c, schema: schema, columns: columns}, err
}

// describe adds an object to the schema.
func (d *describer) describe(o *object, table *schemaTable) error {
	r := &sqlplan.Relation{OID: uint32(o.id), Name: o.name}
	var err error
	switch o.kind {
	case indexObject:
		r.Kind, r.Table = sqlplan.Index, o.table
	case viewObject:
		r.Kind = sqlplan.View
		for _, other := range table.objects {
			if other.isTrigger() && other.tableKey == o.key {
				r.AddTrigger(other.sql)
			}
		}
		if d.readColumns(r) == nil { // else a table of the view is missing; the view can still be dropped
			d.readViewTypes(r)
		}
	case virtualTableObject:
		r.Kind = sqlplan.VirtualTable
		err = d.readColumns(r)
		r.Columns = append(r.Columns, sqlplan.RowIDColumn())
	default:
		var strict bool // all tables that the planner creates are; others come from SQLite databases
		r.WithoutRowid, strict = tableOptions(o.sql)
		err = d.readColumns(r)
		r.NoRowidAlias = !d.numbered
		key := r.RowidAlias()
		for i := range r.Columns {
			column := &r.Columns[i]
			// Programs written for SQLite let it number the rows of any such table.
			column.Identity = i == key && !strict || column.PrimaryKey == 1 && d.c.db.Autoincrement(r.Name, column.Name)
		}
	}
	r.ReadDeclaration(o.sql)
	d.schema.Add(r)
	return err
}

// readColumns fills in a relation's columns.
func (d *describer) readColumns(r *sqlplan.Relation) error {
	d.numbered = false
	return rows(d.columns, func(row []value.Value) {
		column := sqlplan.Column{Name: row[0].Text(), NotNull: row[1].Int() != 0, Default: row[2].Text(), PrimaryKey: int(row[3].Int())}
		column.Hidden = row[4].Int() == 1 || column.Name == sqlplan.NoColumn
		column.Generated = row[4].Int() >= 2
		d.numbered = d.numbered || column.PrimaryKey == 1 && strings.EqualFold(row[7].Text(), "INTEGER")
		// In a STRICT table a primary key implies NOT NULL
		// (https://sqlite.org/stricttables.html).
		column.NotNull = column.NotNull || column.PrimaryKey > 0
		if name := row[5].Text(); name != "" {
			oid, ok := d.schema.Types.StoredType(name)
			if !ok {
				d.unknown = name
			}
			column.Type, column.Domain = d.schema.Types.BaseType(pgtype.Type{OID: oid, Mod: int32(row[6].Int())})
		}
		column.Inexact = column.Type.OID == pgtype.Numeric && row[7].Text() != "TEXT"
		r.Columns = append(r.Columns, column)
	}, value.String(r.Name))
}

func columnOf(r *sqlplan.Relation, name string) *sqlplan.Column {
	name = sqlplan.FoldName(name)
	for i := range r.Columns {
		if sqlplan.FoldName(r.Columns[i].Name) == name {
			return &r.Columns[i]
		}
	}
	return nil
}

// readViewTypes sets the types of a view's columns to those of the table columns that they show.
func (d *describer) readViewTypes(r *sqlplan.Relation) {
	d.c.guard.start(internal)
	s, _, err := d.c.db.Prepare("SELECT * FROM main."+quoteName(r.Name), false)
	if err != nil {
		return // a table of the view is missing, as in describe
	}
	defer s.Finalize()
	for i := range r.Columns {
		if r.Columns[i].Type.OID == 0 && i < s.Columns() {
			table, column := s.Origin(i)
			if from := d.schema.Relations[sqlplan.FoldName(table)]; from != nil {
				if c := columnOf(from, column); c != nil {
					r.Columns[i].Type, r.Columns[i].Inexact = c.Type, c.Inexact
				}
			}
		}
	}
}

// tableOptions parses the options after the columns of CREATE TABLE.
func tableOptions(sql string) (withoutRowID, strict bool) {
	s := sqltext.Scanner{SQL: sql}
	depth, closed := 0, false
	for word := s.Word(); word != ""; word = s.Word() {
		switch {
		case word == "(":
			depth++
		case word == ")":
			depth--
			closed = depth == 0
		case closed:
			withoutRowID = withoutRowID || strings.EqualFold(word, "WITHOUT")
			strict = strict || strings.EqualFold(word, "STRICT")
		}
	}
	return withoutRowID, strict
}
