package sqlfsm

import (
	"github.com/quorate/quorate/internal/value"
	"github.com/quorate/quorate/sqlplan"
)

// Each row of sqlite_schema has an object id, which clients see as pg_class.oid or pg_trigger.oid.
//
// Below feature.ClockReset it is firstOID plus the row's rowid. So VACUUM changes it, and a new object can get that of a
// dropped one. The entry that raises the level stores the ids of that moment in _quorate_objects. From then on objects
// keep their ids, and new ones get the next numbers in the order of their creation. An entry that fails has used none.

// firstOID is PostgreSQL's first object id of user objects (FirstNormalObjectId).
const firstOID = 16384

// createObjects creates the table of ids. The text must not change: see createScript.
const createObjects = `
CREATE TABLE main._quorate_objects (
  id INTEGER PRIMARY KEY,
  type TEXT NOT NULL, -- as in sqlite_schema; 'next' for the id of the next object
  name TEXT NOT NULL
) STRICT, WITHOUT ROWID;
`

// nextType is the type of the row with the next free id.
const nextType = "next"

// storeIDs creates the tables of comments, sequences and ids, with the ids that are valid now.
func (f *FSM) storeIDs() error {
	if err := f.writer.script(createObjects + createComments + createChanges + createOutcomes + createSequences + createUserTypes + createNamespaces + createPieces + createRoutines); err != nil {
		return err
	}
	f.changes.forget()
	if err := f.redefined(redefinition{other: true}); err != nil {
		return err
	}
	if err := f.prepareChange(); err != nil {
		return err
	}
	table := f.writer.schema
	table.nextID = table.objects[len(table.objects)-1].id + 1
	err := f.writer.query("INSERT INTO main._quorate_objects SELECT ?1 + rowid, type, name FROM main.sqlite_schema", nil, value.Int(firstOID))
	if err == nil {
		err = f.writer.query("INSERT INTO main._quorate_objects VALUES (?1, ?2, '')", nil, value.Int(table.nextID), value.String(nextType))
	}
	return err
}

// namespaced identifies an object at one time. Triggers have names of their own.
type namespaced struct {
	trigger bool
	key     string
}

func (o *object) namespaced() namespaced { return namespaced{o.isTrigger(), o.key} }

// loadIDs gives the objects of a table that was read from the file their stored ids, and the table the user-defined types.
func (c *connection) loadIDs(t *schemaTable) error {
	named := make(map[namespaced]*object, len(t.objects))
	for _, o := range t.objects {
		named[o.namespaced()] = o
	}
	err := c.query("SELECT id, type, name FROM main._quorate_objects", func(row []value.Value) {
		id, kind, name := row[0].Int(), row[1].Text(), row[2].Text()
		if kind == nextType {
			t.nextID = id
		} else if o := named[namespaced{objectKinds[kind] == triggerObject, sqlplan.FoldName(name)}]; o != nil {
			o.id = id
		}
	})
	if err != nil {
		return err
	}
	if err := c.loadNamespaces(t); err != nil {
		return err
	}
	if err := c.loadRoutines(t); err != nil {
		return err
	}
	return c.loadUserTypes(t)
}

// identify gives the objects that a statement has created or changed their ids, and stores the difference.
func (x *executor) identify(before, after *schemaTable) error {
	after.nextID, after.types = before.nextID, before.types
	after.namespaces, after.routines = before.namespaces, before.routines
	if before.nextID == 0 { // below feature.ClockReset
		return nil
	}
	// VACUUM changes the rowids and no name, a statement that renames objects no rowid.
	gone, made := difference(before.objects, after.objects)
	named, left := make(map[namespaced]*object, len(gone)), make(map[int64]*object, len(gone))
	for _, o := range gone {
		named[o.namespaced()], left[o.rowid] = o, o
	}
	var others []*object
	for _, o := range made {
		old := named[o.namespaced()]
		if old == nil {
			others = append(others, o)
			continue
		}
		o.id = old.id
		delete(left, old.rowid)
	}
	for _, o := range others {
		var err error
		if old := left[o.rowid]; old != nil && old.kind == o.kind {
			o.id = old.id
			delete(left, o.rowid)
			err = x.writer.query("UPDATE main._quorate_objects SET name = ?2 WHERE id = ?1", nil, value.Int(o.id), value.String(o.name))
			if err == nil {
				err = x.writer.moveComments(old, o)
			}
		} else {
			o.id = after.nextID
			after.nextID++
			// The first one replaces the row with the next id.
			err = x.writer.query("INSERT OR REPLACE INTO main._quorate_objects VALUES (?1, ?2, ?3)", nil, value.Int(o.id), value.String(o.kind.name()), value.String(o.name))
		}
		if err != nil {
			return err
		}
	}
	for _, o := range gone {
		if left[o.rowid] == nil {
			continue
		}
		err := x.writer.query("DELETE FROM main._quorate_objects WHERE id = ?1", nil, value.Int(o.id))
		if err == nil {
			err = x.writer.dropComments(o)
		}
		if err != nil {
			return err
		}
	}
	if after.nextID == before.nextID {
		return nil
	}
	return x.writer.query("INSERT INTO main._quorate_objects VALUES (?1, ?2, '')", nil, value.Int(after.nextID), value.String(nextType))
}
