package sqlfsm

import (
	"cmp"
	"fmt"

	"github.com/quorate/quorate/internal/errcode"
	"github.com/quorate/quorate/internal/value"
	"github.com/quorate/quorate/sqlplan"
)

// createNamespaces creates the table of the databases and schemas that differ from those of a new cluster. The text must not change:
// see createScript.
const createNamespaces = `
CREATE TABLE main._quorate_namespaces (
  id INTEGER PRIMARY KEY, -- pg_database.oid or pg_namespace.oid
  name TEXT NOT NULL, -- '' for one that was dropped
  definition TEXT NOT NULL
) STRICT;
`

// loadNamespaces adds the databases and schemas to a table that was read from the file.
func (c *connection) loadNamespaces(t *schemaTable) error {
	var list []*sqlplan.Namespace
	var broken error
	err := c.query("SELECT id, definition FROM main._quorate_namespaces", func(row []value.Value) {
		n, err := sqlplan.ReadNamespace(row[1].Text())
		if err != nil {
			broken = fmt.Errorf("the database or schema %d: %w", row[0].Int(), err)
		}
		list = append(list, n)
	})
	if t.namespaces = nil; list != nil {
		t.namespaces = t.namespaces.With(list...)
	}
	return cmp.Or(err, broken)
}

// changeNamespace creates, changes or drops a database or schema.
func (x *executor) changeNamespace(t *sqlplan.TypeChange) error {
	if x.writer.schema.nextID == 0 {
		return fmt.Errorf("%w: type change %d below its feature level", errMalformed, t.Op)
	}
	n, err := sqlplan.ReadNamespace(t.NewName)
	if err != nil {
		return fmt.Errorf("%w: a database or schema: %w", errMalformed, err)
	}
	table := *x.writer.schema
	for _, other := range []*sqlplan.Namespace{table.namespaces.Keyed(n.Key), table.namespaces.Named(n.Database, n.Name), table.namespaces.ByOID(n.OID)} {
		if other != nil && (other.OID != n.OID || other.Key != n.Key) {
			return errcode.Newf(errcode.DuplicateSchema, "database or schema \"%s\" already exists", other.Name)
		}
	}
	table.namespaces = table.namespaces.With(n)
	x.writer.schema = &table
	err = x.writer.query("INSERT OR REPLACE INTO main._quorate_namespaces VALUES (?1, ?2, ?3)", nil,
		value.Int(int64(n.OID)), value.String(n.Name), value.String(n.Definition()))
	if err != nil || n.Name != "" {
		return err
	}
	// Rows stay for what a new cluster has, and for the highest id, which must not be used again.
	return cmp.Or(
		x.writer.query("DELETE FROM main._quorate_namespaces WHERE name = '' AND id >= ?1 AND id < (SELECT max(id) FROM main._quorate_namespaces)", nil,
			value.Int(sqlplan.FirstNamespaceOID)),
		x.writer.query("DELETE FROM main._quorate_comments WHERE relation = '' AND type IN ('schema', 'database') AND name = ?1", nil, value.String(n.Key)))
}
