package catalog

import (
	"fmt"
	"slices"

	"github.com/quorate/quorate/internal/value"
	"github.com/quorate/quorate/sqlplan"
	"github.com/quorate/quorate/sqlplan/pgtype"
)

const (
	pgExtensionOID    = 3079
	plpgsqlOID        = 13559
	firstExtensionOID = sqlplan.FirstNamespaceOID - 1000
)

// extensions inserts the extensions that exist, and those that can be created.
func (f *filler) extensions() {
	const available = "name, default_version, installed_version"
	f.insert("pg_available_extensions", available, value.String("plpgsql"), value.String("1.0"), value.String("1.0"))
	f.comment(described{pgExtensionOID, plpgsqlOID, 0}, "PL/pgSQL procedural language")
	for i, e := range sqlplan.Extensions {
		oid, namespace := int64(firstExtensionOID+i), int64(pgCatalogOID)
		var installed value.Value
		if n := f.schema.Namespaces.ExtensionSchema(f.database, e.Name); n != nil {
			installed, namespace = value.String(e.Version), int64(n.OID)
			f.insert("pg_extension", "oid, extname, extowner, extnamespace, extrelocatable, extversion",
				value.Int(oid), value.String(e.Name), value.Int(ownerOID), value.Int(namespace), value.Bool(true), installed)
			f.exec(fmt.Sprintf("INSERT INTO pg_depend VALUES (%d, %d, 0, %d, %d, 0, 'n')", pgExtensionOID, oid, pgNamespaceOID, namespace))
		}
		f.insert("pg_available_extensions", available, value.String(e.Name), value.String(e.Version), installed)
		if e.Name == "citext" && (!installed.IsNull() || f.usesCIText()) {
			f.exec(fmt.Sprintf(ciTextRows, pgtype.CIText, pgtype.ArrayOf(pgtype.CIText), namespace))
		}
	}
}

// ciTextRows makes the rows of citext and its array from those of text. Without the extension they are in pg_catalog.
const ciTextRows = `CREATE TABLE citext AS SELECT * FROM pg_type WHERE oid IN (25, 1009);
UPDATE citext SET oid = iif(typelem, %[2]d, %[1]d), typname = iif(typelem, '_citext', 'citext'), typnamespace = %[3]d, typispreferred = 0,
  typelem = iif(typelem, %[1]d, 0), typarray = iif(typelem, 0, %[2]d);
INSERT INTO pg_type SELECT * FROM citext;
INSERT INTO pg_depend SELECT 1247, %[1]d, 0, 3079, oid, 0, 'e' FROM pg_extension WHERE extname = 'citext';
DROP TABLE citext`

// usesCIText reports whether a column or a type is made of citext.
func (f *filler) usesCIText() bool {
	is := func(t pgtype.Type) bool { return t.OID == pgtype.CIText || t.OID == pgtype.ArrayOf(pgtype.CIText) }
	for _, r := range f.schema.Relations {
		if slices.ContainsFunc(r.Columns, func(c sqlplan.Column) bool { return is(c.Type) }) {
			return true
		}
	}
	return f.schema.Types != nil && slices.ContainsFunc(f.schema.Types.List, func(t *sqlplan.UserType) bool {
		return t.Domain != nil && is(t.Domain.Base) || slices.ContainsFunc(t.Fields, func(field pgtype.Field) bool { return is(field.Type) })
	})
}
