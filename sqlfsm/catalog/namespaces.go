package catalog

import (
	"fmt"
	"maps"
	"slices"

	"github.com/quorate/quorate/internal/value"
	"github.com/quorate/quorate/sqlplan"
	"github.com/quorate/quorate/sqlplan/pgfunc"
	"github.com/quorate/quorate/sqlplan/pgtype"
)

// namespaces inserts all databases, and the schemas of the catalogue's one. The other rows have stored names and the schema public so
// far: it moves them to their schemas.
func (f *filler) namespaces() {
	for _, d := range f.schema.Namespaces.Databases() {
		f.databaseRow(d)
	}
	if public := f.schema.Namespaces.Named(f.database, "public"); public != nil {
		f.exec(fmt.Sprintf("UPDATE pg_namespace SET oid = %d WHERE oid = %d", public.OID, publicOID))
	} else {
		f.exec(fmt.Sprintf("DELETE FROM pg_namespace WHERE oid = %d", publicOID))
	}
	f.exec("CREATE TABLE prefixes (prefix TEXT PRIMARY KEY, namespace INTEGER) WITHOUT ROWID")
	moved := false
	schemas := f.schema.Namespaces.Schemas(f.database)
	if f.schema.HasTemporary() {
		schemas = append(schemas, sqlplan.TemporarySchema)
	}
	for _, n := range schemas {
		if n.Name != "public" {
			f.insert("pg_namespace", "oid, nspname, nspowner", value.Int(int64(n.OID)), value.String(n.Name), value.Int(ownerOID))
		}
		f.describe(pgNamespaceOID, int64(n.OID), 0, "", "schema", n.Key)
		f.insert("prefixes", "prefix, namespace", value.String(n.Stored("")), value.Int(int64(n.OID)))
		moved = moved || n.OID != publicOID
	}
	if !moved {
		return
	}
	for _, t := range [][3]string{{"pg_class", "relname", "relnamespace"}, {"pg_type", "typname", "typnamespace"}, {"pg_proc", "proname", "pronamespace"}} {
		f.exec(fmt.Sprintf(moveRows, t[0], t[1], t[2], pgfunc.KeyOpen, pgfunc.KeyClose, publicOID))
	}
	f.exec(moveParts)
	f.exec(fmt.Sprintf("UPDATE pg_class SET relpersistence = 't' WHERE relnamespace = %d", sqlplan.TemporarySchema.OID))
}

// moveRows finds the prefix anywhere in a name, because that of an array type begins with an underscore.
const moveRows = `UPDATE %[1]s SET %[3]s = namespace, %[2]s = replace(%[2]s, prefix, '') FROM prefixes
  WHERE %[3]s = %[6]d AND prefix = substr(substr(%[2]s, 1, instr(%[2]s, '%[5]s')), instr(%[2]s, '%[4]s'))`

// moveParts moves indexes and constraints to the schema of their table or domain.
const moveParts = `
UPDATE pg_class SET relnamespace = t.relnamespace FROM pg_index JOIN pg_class t ON t.oid = indrelid WHERE indexrelid = pg_class.oid;
UPDATE pg_constraint SET connamespace = relnamespace FROM pg_class WHERE pg_class.oid = conrelid;
UPDATE pg_constraint SET connamespace = typnamespace FROM pg_type WHERE pg_type.oid = contypid;
UPDATE pg_trigger SET tgname = substr(tgname, instr(tgname, '` + pgfunc.KeyClose + `') + 1)`

func (f *filler) databaseRow(d *sqlplan.Namespace) {
	const utf8, defaultTablespace = 6, 1663
	f.insert("pg_database", "oid, datname, datdba, encoding, datlocprovider, datallowconn, datconnlimit, dattablespace, datcollate, datctype",
		value.Int(int64(d.OID)), value.String(d.Name), value.Int(ownerOID), value.Int(utf8), value.String("c"), value.Bool(true), value.Int(-1),
		value.Int(defaultTablespace), value.String("C"), value.String("C"))
	var settings []value.Value
	for _, name := range slices.Sorted(maps.Keys(d.Settings)) {
		settings = append(settings, value.String(name+"="+d.Settings[name]))
	}
	if settings != nil {
		f.insert("pg_db_role_setting", "setdatabase, setconfig", value.Int(int64(d.OID)), pgtype.StoredArray(settings))
	}
}
