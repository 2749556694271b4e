package sqlfsm

import (
	"errors"
	"sync"

	"github.com/quorate/quorate/sqlfsm/catalog"
)

// catalogs keeps the system catalogues of the current schema, once somebody has asked for them.
type catalogs struct {
	mu      sync.Mutex // held while a database is made: others need the same one
	schema  *publishedSchema
	current map[uint32]*catalog.Database // by database
}

// keptCatalogs limits the number of databases whose catalogues are kept in memory.
const keptCatalogs = 16

// of returns the catalogues of a schema, which the reader sees.
func (c *catalogs) of(schema *publishedSchema, database uint32, r *reader) (*catalog.Database, error) {
	c.mu.Lock()
	defer c.mu.Unlock()
	if c.schema == schema && c.current[database] != nil {
		return c.current[database], nil
	}
	objects := make([]catalog.Object, len(schema.table.objects))
	for i, o := range schema.table.objects {
		objects[i] = catalog.Object{OID: uint32(o.id), Name: o.name, Table: o.table, SQL: o.sql, Trigger: o.isTrigger()}
	}
	made, err := catalog.Create(schema.schema, database, objects, func() ([]catalog.Comment, error) { return r.comments(schema.schema) })
	if err != nil {
		return nil, err
	}
	if c.schema != schema || len(c.current) == keptCatalogs {
		if err := c.release(); err != nil {
			return nil, err
		}
		c.schema, c.current = schema, make(map[uint32]*catalog.Database)
	}
	c.current[database] = made
	return made, nil
}

// release closes the current catalogues. Readers that have attached one keep it until they detach it.
func (c *catalogs) release() (err error) {
	for _, d := range c.current {
		err = errors.Join(err, d.Close())
	}
	c.schema, c.current = nil, nil
	return err
}

func (c *catalogs) close() error {
	c.mu.Lock()
	defer c.mu.Unlock()
	return c.release()
}

// attachCatalog makes pg_catalog the catalogues of the view's schema.
func (v *ReadView) attachCatalog(database uint32) error {
	r := v.reader
	if r.catalog == v.shown && r.database == database {
		return nil
	}
	kept := &v.fsm.catalogs
	if r.workspace != nil && v.shown != v.fsm.published.Load() {
		kept = &r.workspace.catalogs
	}
	d, err := kept.of(v.shown, database, r)
	if err != nil {
		return err
	}
	if err := r.detachCatalog(); err != nil {
		return err
	}
	if err := r.script("ATTACH '" + d.URI() + "' AS pg_catalog"); err != nil {
		return err
	}
	r.catalog, r.database = v.shown, database
	return nil
}

// detachCatalog releases the attached catalogues, if there are any.
func (r *reader) detachCatalog() error {
	if r.catalog == nil {
		return nil
	}
	r.catalog = nil
	return r.script("DETACH pg_catalog")
}
