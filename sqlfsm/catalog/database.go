package catalog

import (
	"cmp"
	"fmt"
	"slices"
	"strings"
	"sync"
	"sync/atomic"

	"github.com/quorate/quorate/internal/sqlite"
	"github.com/quorate/quorate/internal/value"
	"github.com/quorate/quorate/sqlplan"
)

// Object is a row of sqlite_schema.
type Object struct {
	OID              uint32
	Name, Table, SQL string
	Trigger          bool
}

// Comment is what COMMENT ON says about a relation or a part of it.
type Comment struct {
	Relation string
	Type     string // as sqlplan.TypeOp.CommentType
	Name     string // of the part
	Text     string
}

// Database is the catalogue of one version of the schema. SQLite keeps it until it is closed and no reader has it attached.
type Database struct {
	name string
	db   *sqlite.Conn
}

// created numbers the databases of this process.
var created atomic.Int64

// Create makes the catalogue of a database. objects are all rows of sqlite_schema. Meanwhile, comments is called on another
// goroutine: its reader may have to load the new schema first, which takes long with many tables.
func Create(schema *sqlplan.Schema, database uint32, objects []Object, comments func() ([]Comment, error)) (*Database, error) {
	d := &Database{name: fmt.Sprintf("/quorate-catalog-%d", created.Add(1))}
	var err error
	if d.db, err = sqlite.Open(d.name, sqlite.Memory); err != nil {
		return nil, err
	}
	f := &filler{db: d.db, schema: schema.Within(database), database: database, statements: make(map[string]*sqlite.Stmt)}
	if err := f.fill(objects, comments); err != nil {
		d.Close()
		return nil, fmt.Errorf("catalog: %w", err)
	}
	return d, nil
}

// URI returns the name to attach the database by.
func (d *Database) URI() string { return sqlite.MemoryURI(d.name) }

// Close releases the database.
func (d *Database) Close() error { return d.db.Close() }

// filler inserts the rows.
type filler struct {
	db         *sqlite.Conn
	schema     *sqlplan.Schema
	database   uint32
	statements map[string]*sqlite.Stmt // by table and columns
	types      map[uint32]layout
	classes    map[operatorClass]int64
	collations map[string]int64
	equals     map[uint32]int64 // the operator = of a type
	defaults   int64            // the number of rows in pg_attrdef
	others     int64            // the number of ids of constraints that are not made of their table's
	described  []describable
	err        error // the first one
}

// described is the key of a row in pg_description.
type described struct {
	class, oid int64
	sub        int
}

// describable is what can have a comment, with a Comment without its text.
type describable struct {
	name Comment
	row  described
}

func (f *filler) fill(objects []Object, comments func() ([]Comment, error)) error {
	comments = sync.OnceValues(comments)
	ahead(func() { comments() })
	defer comments() // its reader is in use until it returns, also if this panics
	err := f.fillTables(objects)
	list, commentsErr := comments()
	f.comments(list)
	for _, s := range f.statements {
		s.Finalize()
	}
	if err := cmp.Or(err, commentsErr, f.err); err != nil {
		return err
	}
	return f.db.Exec("COMMIT")
}

// ahead begins work on another goroutine. It calls functions of sync.OnceValue, which panic again for those who need their
// results.
func ahead(work func()) {
	go func() {
		defer func() { _ = recover() }()
		work()
	}()
}

// fillTables fills all tables but those of comments.
func (f *filler) fillTables(objects []Object) error {
	if err := f.copyTemplate(); err != nil {
		return err
	}
	f.extensions()
	f.userTypes()
	f.readTypes()
	f.readOperators()
	f.userRelations(objects)
	f.routines()
	f.namespaces()
	f.derive()
	return f.err
}

// comments inserts the comments.
func (f *filler) comments(list []Comment) {
	public := f.schema.Namespaces.Named(f.database, "public")
	texts := make(map[Comment]string, len(list))
	for _, c := range list {
		texts[Comment{Relation: sqlplan.FoldName(c.Relation), Type: c.Type, Name: c.Name}] = c.Text
		if d := f.schema.Namespaces.Keyed(c.Name); c.Type == "database" && d != nil {
			f.insert("pg_shdescription", "objoid, classoid, description", value.Int(int64(d.OID)), value.Int(pgDatabaseOID), value.String(c.Text))
		}
	}
	for _, d := range f.described {
		if text, ok := texts[d.name]; ok {
			f.comment(d.row, text)
			delete(texts, d.name)
		}
	}
	if public != nil && !slices.ContainsFunc(list, func(c Comment) bool { return c.Type == "schema" && c.Name == public.Key }) {
		f.comment(described{pgNamespaceOID, int64(public.OID), 0}, "standard public schema")
	}
}

func (f *filler) comment(of described, text string) {
	f.insert("pg_description", "objoid, classoid, objsubid, description", value.Int(of.oid), value.Int(of.class), value.Int(int64(of.sub)), value.String(text))
}

// insert adds a row to a table. Columns that are not listed have the value that PostgreSQL has where there is nothing to say.
func (f *filler) insert(table, columns string, values ...value.Value) {
	f.run(table+" "+columns, values, func() string {
		return fmt.Sprintf("INSERT INTO %s (%s) VALUES (?%s)", table, columns, strings.Repeat(", ?", len(values)-1))
	})
}

// run executes a statement that is prepared once for each key.
func (f *filler) run(key string, values []value.Value, sql func() string) {
	if f.err != nil {
		return
	}
	s := f.statements[key]
	if s == nil {
		if s, _, f.err = f.db.Prepare(sql(), true); f.err != nil {
			return
		}
		f.statements[key] = s
	}
	f.err = s.Run(values...)
}

// exec executes statements.
func (f *filler) exec(script string) {
	if f.err == nil {
		f.err = f.db.Exec(script)
	}
}

// query reads rows, whose values are valid during the call.
func (f *filler) query(sql string, each func(row []value.Value)) {
	if f.err != nil {
		return
	}
	s, _, err := f.db.Prepare(sql, false)
	if err != nil {
		f.err = err
		return
	}
	defer s.Finalize()
	for {
		more, err := s.Step()
		if !more {
			f.err = err
			return
		}
		each(s.Row())
	}
}
