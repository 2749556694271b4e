package catalog

import (
	"fmt"

	"github.com/quorate/quorate/internal/value"
	"github.com/quorate/quorate/sqlplan"
	"github.com/quorate/quorate/sqlplan/pgcatalog"
	"github.com/quorate/quorate/sqlplan/pgtype"
)

// The object ids of PostgreSQL that rows refer to.
const (
	ownerOID             = 10 // the bootstrap superuser
	publicOID            = sqlplan.PublicOID
	pgCatalogOID         = 11
	pgClassOID           = 1259
	pgAttrdefOID         = 2604
	pgConstraintOID      = 2606
	pgNamespaceOID       = 2615
	pgDatabaseOID        = 1262
	pgTriggerOID         = 2620
	pgRewriteOID         = 2618
	informationSchemaOID = 13207
	heapOID              = 2
	cCollation           = 950
)

var indexMethods = map[string]int64{"btree": 403, "hash": 405, "gist": 783, "gin": 2742, "brin": 3580, "spgist": 4000}

const classColumns = "oid, relname, relnamespace, relowner, relam, relfilenode, reltuples, relhasindex, relpersistence, relkind, " +
	"relnatts, relchecks, relhasrules, relhastriggers, relispopulated, relreplident, quorate_storage"

const attributeColumns = "attndims, attrelid, attname, atttypid, attstattarget, attlen, attnum, attcacheoff, atttypmod, attbyval, attalign, " +
	"attstorage, attnotnull, atthasdef, attidentity, attgenerated, attislocal, attcollation"

// systemRelations inserts the relations of pg_catalog and information_schema.
func (f *filler) systemRelations() {
	for _, r := range pgcatalog.Relations() {
		namespace, kind, replica, am := int64(pgCatalogOID), "r", "n", int64(heapOID)
		if r.Schema != "pg_catalog" {
			namespace = informationSchemaOID
		}
		if r.View {
			kind, am = "v", 0
		} else {
			f.systemColumns(r.OID)
		}
		n := 0
		for _, c := range r.Columns {
			if !c.Own {
				n++
				f.attribute(int64(r.OID), n, c.Name, pgtype.Of(c.Type), c.NotNull, "", "", false)
			}
		}
		f.insert("pg_class", classColumns, value.Int(int64(r.OID)), value.String(r.Name), value.Int(namespace), value.Int(ownerOID), value.Int(am),
			value.Int(0), value.Float(-1), value.Bool(false), value.String("p"), value.String(kind), value.Int(int64(n)), value.Int(0), value.Bool(r.View),
			value.Bool(false), value.Bool(true), value.String(replica), value.Value{})
	}
	if f.err == nil {
		f.err = f.db.Exec(fmt.Sprintf("UPDATE pg_attribute SET attcollation = %d WHERE attcollation <> 0 AND attrelid IN (SELECT oid FROM pg_class WHERE relkind = 'r' OR relnamespace = %d)",
			cCollation, informationSchemaOID))
	}
}

// systemColumns inserts the columns that every table has in PostgreSQL.
func (f *filler) systemColumns(table uint32) {
	f.run("system columns", []value.Value{value.Int(int64(table))}, func() string {
		return `INSERT INTO pg_attribute (attnum, attname, atttypid, attlen, attalign, attbyval, attrelid, attcacheoff, atttypmod, attstorage, attnotnull, attislocal)
  SELECT *, column4 = 4, ?1, -1, -1, 'p', 1, 1 FROM (VALUES (-6, 'tableoid', 26, 4, 'i'), (-5, 'cmax', 29, 4, 'i'), (-4, 'xmax', 28, 4, 'i'),
    (-3, 'cmin', 29, 4, 'i'), (-2, 'xmin', 28, 4, 'i'), (-1, 'ctid', 27, 6, 's'))`
	})
}

// attribute inserts a column.
func (f *filler) attribute(relation int64, number int, name string, typ pgtype.Type, notNull bool, identity, generated string, hasDefault bool) {
	layout := f.types[typ.OID]
	dimensions := int64(0) // of an array the declared number, which has no effect, is not stored
	if pgtype.ElementOf(typ.OID) != 0 && !pgtype.IsVector(typ.OID) {
		dimensions = 1
	}
	f.insert("pg_attribute", attributeColumns, value.Int(dimensions), value.Int(relation), value.String(name), value.Int(int64(typ.OID)), value.Int(-1),
		layout.length, value.Int(int64(number)), value.Int(-1), value.Int(int64(typ.Mod)), layout.byValue, layout.align, layout.storage,
		value.Bool(notNull), value.Bool(hasDefault), value.String(identity), value.String(generated), value.Bool(true), layout.collation)
}

// layout is what pg_attribute repeats of a column's type.
type layout struct{ length, byValue, align, storage, collation value.Value }

// readTypes reads the layouts of all types.
func (f *filler) readTypes() {
	f.types = make(map[uint32]layout)
	f.query("SELECT oid, typlen, typbyval, typalign, typstorage, typcollation FROM pg_type", func(row []value.Value) {
		f.types[uint32(row[0].Int())] = layout{row[1], row[2], row[3].Clone(), row[4].Clone(), row[5]}
	})
}

// declaredType is columnType, but returns a domain instead of its base type.
func declaredType(c *sqlplan.Column) pgtype.Type {
	if c.Domain != 0 {
		return c.Declared()
	}
	return columnType(c)
}

// columnType returns the type to show for a column: text for one that was declared without a type.
func columnType(c *sqlplan.Column) pgtype.Type {
	if c.Type.OID == 0 {
		return pgtype.Of(pgtype.Text)
	}
	return c.Type.Shown()
}
