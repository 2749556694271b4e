package pgcatalog

import (
	"fmt"
	"slices"
	"strings"

	"github.com/quorate/quorate/sqlplan/pgtype"
)

// storedTable says how a table is stored.
type storedTable struct {
	key string // the primary key: one column of integers, or several
	// inserted: rows are read in the order of their insertion, which is PostgreSQL's, and not in that of the key.
	inserted bool
	indexes  []string // the columns of further indexes, and perhaps WHERE with a condition
	own      []Column // columns that PostgreSQL does not have, which only functions.sql reads
}

// definition is the column with an object's definition as SQL, for the pg_get_…def functions: in the plain and in the pretty
// form.
var definition = []Column{{Name: "quorate_definition", Type: pgtype.ArrayOf(pgtype.Text), Own: true}}

var stored = map[string]storedTable{
	"pg_am":                   {key: "oid", inserted: true},
	"pg_attrdef":              {key: "adrelid, adnum", indexes: []string{"oid"}},
	"pg_attribute":            {key: "attrelid, attnum"},
	"pg_available_extensions": {key: "name"},
	"pg_cast":                 {key: "oid"},
	"pg_class":                {key: "oid", indexes: []string{"relname"}, own: []Column{{Name: "quorate_storage", Type: pgtype.Text, Own: true}}}, // its name in SQLite
	"pg_collation":            {key: "oid"},
	"pg_constraint":           {key: "oid", indexes: []string{"conrelid", "confrelid"}, own: definition},
	"pg_database":             {key: "oid"},
	"pg_db_role_setting":      {key: "setdatabase, setrole"},
	"pg_depend":               {key: "classid, objid, objsubid, refclassid, refobjid, refobjsubid", indexes: []string{"refobjid"}},
	"pg_description":          {key: "objoid, classoid, objsubid"},
	"pg_enum":                 {key: "oid", indexes: []string{"enumtypid"}},
	"pg_extension":            {key: "oid"},
	"pg_index":                {key: "indexrelid", indexes: []string{"indrelid"}, own: append([]Column{{Name: "quorate_columns", Type: pgtype.ArrayOf(pgtype.Text), Own: true}}, definition...)},
	"pg_language":             {key: "oid"},
	"pg_namespace":            {key: "oid"},
	"pg_opclass":              {key: "oid", inserted: true},
	"pg_operator":             {key: "oid"},
	"pg_opfamily":             {key: "oid", inserted: true},
	"pg_proc":                 {key: "oid", indexes: []string{"proname"}, own: definition},
	"pg_range":                {key: "rngtypid"},
	"pg_rewrite":              {key: "oid", indexes: []string{"ev_class"}, own: append([]Column{{Name: "quorate_updatable", Type: pgtype.ArrayOf(pgtype.Int4), Own: true}}, definition...)},
	"pg_sequence":             {key: "seqrelid"},
	"pg_shdescription":        {key: "objoid, classoid"},
	"pg_tablespace":           {key: "oid"},
	"pg_trigger":              {key: "oid", indexes: []string{"tgrelid"}, own: definition},
	"pg_type":                 {key: "oid", inserted: true, indexes: []string{"typname WHERE typnamespace <> 11"}},
}

// SQL returns the statements that create a stored table in SQLite.
func (r *Relation) SQL() string {
	def := stored[r.Name]
	var b strings.Builder
	fmt.Fprintf(&b, "CREATE TABLE %s (", r.Name)
	alone := !strings.Contains(def.key, ",")
	for _, c := range r.Columns {
		class, zero := storage(c.Type)
		fmt.Fprintf(&b, "%s %s", c.Name, class)
		if c.Name == "nspname" {
			// With the default collation, SQLite puts the constant of nspname = 'a' into the other conditions. It then tests
			// (nspname || '.' || relname)::regclass for the tables of all schemas, which fails.
			b.WriteString(" COLLATE RTRIM")
		}
		switch {
		case def.inserted && c.Name == def.key:
			b.WriteString(" NOT NULL UNIQUE")
		case alone && c.Name == def.key:
			b.WriteString(" PRIMARY KEY")
		case c.NotNull:
			fmt.Fprintf(&b, " NOT NULL DEFAULT %s", zero)
		}
		b.WriteString(", ")
	}
	if alone {
		sql := strings.TrimSuffix(b.String(), ", ") + ");\n"
		b.Reset()
		b.WriteString(sql)
	} else {
		fmt.Fprintf(&b, "PRIMARY KEY (%s)) WITHOUT ROWID;\n", def.key)
	}
	for i, columns := range def.indexes {
		list, _, _ := strings.Cut(columns, " WHERE ")
		fmt.Fprintf(&b, "CREATE INDEX %s_%d ON %s (%s)%s;\n", r.Name, i, r.Name, list, columns[len(list):])
	}
	return b.String()
}

// storage returns the SQLite type of a column, and the value that PostgreSQL has where there is nothing to say.
func storage(oid uint32) (class, zero string) {
	switch {
	case pgtype.ElementOf(oid) != 0:
		return "TEXT", "'[]'"
	case oid == pgtype.Bool, oid == pgtype.XID, oid == pgtype.OID, pgtype.IsReg(oid),
		pgtype.IsNumber(oid) && oid != pgtype.Float4 && oid != pgtype.Float8:
		return "INTEGER", "0"
	case pgtype.IsNumber(oid):
		return "REAL", "0"
	}
	return "TEXT", "''"
}

// KeyPosition returns the position of a column in a stored relation's primary key, from 1; 0: it is no part of it.
func (r *Relation) KeyPosition(column string) int {
	return 1 + slices.Index(strings.Split(stored[r.Name].key, ", "), column)
}
