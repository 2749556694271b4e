package sqlfsm

import (
	"slices"
	"strings"

	"github.com/quorate/quorate/internal/sqlite"
	"github.com/quorate/quorate/internal/value"
	"github.com/quorate/quorate/sqlplan"
)

// schemaTable is a copy of sqlite_schema, with what is derived from it. It is immutable: DDL creates a new one, which
// shares the unchanged objects.
type schemaTable struct {
	objects    []*object // ordered by rowid, which is the order of their creation
	views      *views
	fullText   map[string]bool // the full text indexes, by lower-case name
	analyzed   bool            // there may be statistics
	nextID     int64           // the id of the next object; 0 below feature.ClockReset
	types      *sqlplan.UserTypes
	routines   *sqlplan.Routines
	namespaces *sqlplan.Namespaces
	reserved   int // number of objects with reserved names
}

// statisticsPrefix begins the names of the tables of ANALYZE.
const statisticsPrefix = "sqlite_stat"

// object is a row of sqlite_schema without its root page.
type object struct {
	rowid         int64
	id            int64 // see objectids.go
	kind          objectKind
	name, sql     string
	table         string // that an index or trigger belongs to; its own name for others
	key, tableKey string // name and table, folded
	row           []byte // encoded for the effects digest
	// Whether the name has that prefix. Checking all names each time would be slow with thousands of objects.
	statistics, reserved bool
}

func (o *object) isTrigger() bool { return o.kind == triggerObject }

type objectKind uint8

const (
	tableObject objectKind = iota + 1
	virtualTableObject
	indexObject
	viewObject
	triggerObject
)

var objectKinds = map[string]objectKind{"table": tableObject, "index": indexObject, "view": viewObject, "trigger": triggerObject}

// name returns the type that sqlite_schema has for the kind.
func (k objectKind) name() string {
	switch k {
	case indexObject:
		return "index"
	case viewObject:
		return "view"
	case triggerObject:
		return "trigger"
	}
	return "table"
}

// redefinition is the change of the schema by a DDL statement, collected by the authorizer while SQLite compiles it.
type redefinition struct {
	created []string        // tables, indexes and views
	dropped []droppedObject // a table's indexes are dropped with it
	altered bool            // ALTER TABLE
	other   bool            // anything else, such as a virtual table
}

type droppedObject struct {
	kind objectKind // never a virtual table, which is other
	name string
}

// notice adds an access that the authorizer is asked about.
func (r *redefinition) notice(a sqlite.Access) {
	switch a.Action {
	case sqlite.CreateTable, sqlite.CreateIndex, sqlite.CreateView:
		r.created = append(r.created, a.First.String())
	case sqlite.CreateTrigger, sqlite.Reindex:
	case sqlite.DropTable:
		r.dropped = append(r.dropped, droppedObject{tableObject, a.First.String()})
	case sqlite.DropView:
		r.dropped = append(r.dropped, droppedObject{viewObject, a.First.String()})
	case sqlite.DropIndex:
		r.dropped = append(r.dropped, droppedObject{indexObject, a.First.String()})
	case sqlite.DropTrigger:
		r.dropped = append(r.dropped, droppedObject{triggerObject, a.First.String()})
	case sqlite.AlterTable:
		r.altered = true
	default:
		r.other = true
	}
}

// readSchemaTable reads sqlite_schema after the change done to before. If before is nil, it reads all of it.
func (c *connection) readSchemaTable(before *schemaTable, done redefinition) (*schemaTable, error) {
	if before != nil && !done.altered && !done.other {
		kept := before.without(done.dropped)
		last := int64(0)
		if len(kept) > 0 {
			last = kept[len(kept)-1].rowid
		}
		made, err := c.readObjects(last)
		if err != nil {
			return nil, err
		}
		// Counting the rows is cheap, and shows whether SQLite has changed anything else.
		var rows int64
		err = c.query("SELECT count(*) FROM main.sqlite_schema", func(row []value.Value) { rows = row[0].Int() })
		if objects := slices.Concat(kept, made); err != nil || rows == int64(len(objects)) {
			return newSchemaTable(objects, before), err
		}
	}
	objects, err := c.readObjects(0)
	if err != nil {
		return nil, err
	}
	if before != nil {
		before.share(objects)
	}
	return newSchemaTable(objects, before), nil
}

// readObjects reads the rows with greater rowids than after.
func (c *connection) readObjects(after int64) (objects []*object, err error) {
	err = c.query(`SELECT rowid, type, name, tbl_name, sql, rootpage FROM main.sqlite_schema WHERE rowid > ?1 ORDER BY rowid`, func(row []value.Value) {
		o := &object{rowid: row[0].Int(), id: firstOID + row[0].Int(), kind: objectKinds[row[1].Text()], name: row[2].Text(), table: row[3].Text(), sql: row[4].Text()}
		if o.kind == tableObject && row[5].Int() == 0 {
			o.kind = virtualTableObject
		}
		o.key, o.tableKey = sqlplan.FoldName(o.name), sqlplan.FoldName(o.table)
		o.statistics, o.reserved = strings.HasPrefix(o.key, statisticsPrefix), strings.HasPrefix(o.key, reservedPrefix)
		o.row = appendValues(nil, effectSchema, row[:5])
		objects = append(objects, o)
	}, value.Int(after))
	return objects, err
}

// without returns the objects that remain when some are dropped.
func (t *schemaTable) without(dropped []droppedObject) []*object {
	if len(dropped) == 0 {
		return t.objects
	}
	return slices.DeleteFunc(slices.Clone(t.objects), func(o *object) bool {
		for _, d := range dropped {
			if o.kind == d.kind && o.name == d.name || o.kind == indexObject && d.kind == tableObject && o.table == d.name {
				return true
			}
		}
		return false
	})
}

// share replaces unchanged objects by those of t, so that what is derived from them is kept.
func (t *schemaTable) share(objects []*object) {
	i := 0
	for j, o := range objects {
		for i < len(t.objects) && t.objects[i].rowid < o.rowid {
			i++
		}
		if i < len(t.objects) && string(t.objects[i].row) == string(o.row) && t.objects[i].kind == o.kind {
			objects[j] = t.objects[i]
		}
	}
}

// newSchemaTable returns the table with the objects.
func newSchemaTable(objects []*object, before *schemaTable) *schemaTable {
	t := &schemaTable{objects: objects, fullText: make(map[string]bool)}
	var list []*object
	for _, o := range objects {
		switch o.kind {
		case viewObject:
			list = append(list, o)
		case virtualTableObject:
			t.fullText[strings.ToLower(o.name)] = true
		}
		t.analyzed = t.analyzed || o.statistics
		if o.reserved {
			t.reserved++
		}
	}
	if before != nil && slices.Equal(list, before.views.list) {
		t.views = before.views
	} else {
		t.views = newViews(list)
	}
	return t
}

// find returns the object of a kind with a name, nil if there is none.
func (t *schemaTable) find(kind objectKind, name string) *object {
	key := sqlplan.FoldName(name)
	for _, o := range t.objects {
		if o.kind == kind && o.key == key {
			return o
		}
	}
	return nil
}
