package sqlfsm

import (
	"fmt"
	"testing"

	"github.com/quorate/quorate/sqlplan"
)

// BenchmarkCatalog fills the system catalogues for 5000 tables of ten columns.
func BenchmarkCatalog(b *testing.B) {
	f := openTest(b)
	var l log
	for i := range 5000 {
		p, err := f.Schema().Plan(fmt.Sprintf(`CREATE TABLE t%d (id serial PRIMARY KEY, name text NOT NULL UNIQUE, a int, b int, c int, d int,
			e text DEFAULT 'x', f text, g text, parent int CHECK (parent > 0))`, i), sqlplan.Options{})
		if err != nil {
			b.Fatal(err)
		}
		l.schemaVersion = p.SchemaVersion
		apply(b, f, l.entry(sqlplan.Bound{Plan: p}))
	}
	r, err := f.readers.take(b.Context())
	if err != nil {
		b.Fatal(err)
	}
	defer f.readers.put(r)
	for b.Loop() {
		if _, err := f.catalogs.of(f.published.Load(), sqlplan.FirstDatabaseOID, r); err != nil {
			b.Fatal(err)
		}
		b.StopTimer()
		if err := f.catalogs.close(); err != nil {
			b.Fatal(err)
		}
		b.StartTimer()
	}
}
