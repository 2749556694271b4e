package catalog

import (
	"fmt"
	"strings"
	"sync"

	"github.com/quorate/quorate/internal/sqlite"
	"github.com/quorate/quorate/internal/value"
	"github.com/quorate/quorate/sqlplan/pgcatalog"
	"github.com/quorate/quorate/sqlplan/pgtype"
)

// template returns a database with the rows that do not depend on the schema. Copying them is much faster than reading them
// again for each version of the schema. It stays open until the process ends.
var template = sync.OnceValues(func() (*Database, error) {
	d := &Database{name: "/quorate-catalog-template"}
	var err error
	if d.db, err = sqlite.Open(d.name, sqlite.Memory); err != nil {
		return nil, err
	}
	f := &filler{db: d.db, statements: make(map[string]*sqlite.Stmt)}
	f.createTables()
	f.constantRows()
	f.readTypes()
	f.systemRelations()
	f.exec("UPDATE pg_class SET reltype = t.oid FROM pg_type t WHERE t.typrelid = pg_class.oid; COMMIT")
	for _, s := range f.statements {
		s.Finalize()
	}
	return d, f.err
})

// createTables begins a transaction, and creates the stored tables.
func (f *filler) createTables() {
	f.exec("PRAGMA page_size=16384; PRAGMA journal_mode=OFF; PRAGMA synchronous=OFF; PRAGMA temp_store=MEMORY; PRAGMA cache_spill=OFF; BEGIN")
	for _, r := range pgcatalog.Relations() {
		if r.Stored {
			f.exec(r.SQL())
		}
	}
}

// copyTemplate creates the tables with the rows of the template, and leaves a transaction open.
func (f *filler) copyTemplate() error {
	t, err := template()
	if err != nil {
		return err
	}
	f.createTables()
	f.exec("ATTACH '" + t.URI() + "' AS template")
	for _, r := range pgcatalog.Relations() {
		if r.Stored {
			f.exec("INSERT INTO main." + r.Name + " SELECT * FROM template." + r.Name)
		}
	}
	f.exec("COMMIT; DETACH template; BEGIN")
	return f.err
}

// constantRows inserts the rows that do not depend on the schema.
func (f *filler) constantRows() {
	for table, rows := range pgcatalog.Rows() {
		relation := pgcatalog.Find("pg_catalog", table)
		var columns []string
		var types []pgtype.Type
		for _, c := range relation.Columns {
			if !c.Own {
				columns, types = append(columns, c.Name), append(types, pgtype.Of(c.Type))
			}
		}
		list := strings.Join(columns, ", ")
		for _, row := range rows {
			values := make([]value.Value, len(row))
			for i, text := range row {
				if text == nil {
					continue
				}
				v, err := pgtype.ParseText(types[i], text, nil)
				if err != nil && f.err == nil {
					f.err = fmt.Errorf("%s.%s: %w", table, columns[i], err)
				}
				values[i] = v
			}
			f.insert(table, list, values...)
		}
	}
}
