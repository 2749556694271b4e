package sqlplan

import (
	"cmp"
	"encoding/json"
	"maps"
	"slices"
	"strings"

	"github.com/quorate/quorate/sqlplan/pgfunc"
)

// SQLite has one set of names, which holds all databases and schemas. The stored name of an object is its name after a prefix with
// the key of its schema: ⟦billing⟧invoices. The schema public of the first database has no prefix.

// Namespace is a database, or a schema of one. It is immutable.
type Namespace struct {
	OID      uint32
	Database uint32 `json:",omitempty"` // of a schema; 0: this is a database
	// Key identifies it in stored names and comments. Renaming does not change it.
	Key  string
	Name string // "": it was dropped
	// Settings are the defaults for the sessions of a database.
	Settings map[string]string `json:",omitempty"`
	// Extensions are those that were created in a schema.
	Extensions []string `json:",omitempty"`
}

// The database and the schema that version 0.1.0 has.
const (
	FirstDatabase    = "quorate"
	FirstDatabaseOID = 5
	PublicOID        = 2200
	publicName       = "public"
)

// FirstNamespaceOID is the object id of the first database or schema that a user creates.
const FirstNamespaceOID = 1 << 26

// Namespaces are all databases and schemas. They are immutable. nil means those that a new cluster has.
type Namespaces struct {
	byOID  map[uint32]*Namespace
	byKey  map[string]*Namespace
	byName map[namespaceName]*Namespace
	next   uint32 // the next free object id; none is used twice
}

type namespaceName struct {
	database uint32
	name     string
}

// initialNamespaces include the database postgres, to which programs connect in order to create theirs.
var initialNamespaces = (&Namespaces{next: FirstNamespaceOID}).with([]*Namespace{
	{OID: FirstDatabaseOID, Key: FirstDatabase, Name: FirstDatabase},
	{OID: PublicOID, Database: FirstDatabaseOID, Key: publicName, Name: publicName},
	{OID: 6, Key: "postgres", Name: "postgres"},
	{OID: 2201, Database: 6, Key: "postgres_public", Name: publicName},
})

func (l *Namespaces) orInitial() *Namespaces { return cmp.Or(l, initialNamespaces) }

// With returns the namespaces after changes, each of which replaces the one with its object id.
func (l *Namespaces) With(changed ...*Namespace) *Namespaces { return l.orInitial().with(changed) }

func (l *Namespaces) with(changed []*Namespace) *Namespaces {
	next := &Namespaces{byOID: map[uint32]*Namespace{}, byKey: map[string]*Namespace{}, byName: map[namespaceName]*Namespace{}, next: l.next}
	maps.Copy(next.byOID, l.byOID)
	for _, n := range changed {
		next.byOID[n.OID], next.next = n, max(next.next, n.OID+1)
		if n.Name == "" {
			delete(next.byOID, n.OID)
		}
	}
	for _, n := range next.byOID {
		next.byKey[n.Key], next.byName[namespaceName{n.Database, n.Name}] = n, n
	}
	return next
}

// Database returns the database with a name, nil if there is none.
func (l *Namespaces) Database(name string) *Namespace { return l.Named(0, name) }

// Named returns a schema of a database, nil if there is none.
func (l *Namespaces) Named(database uint32, name string) *Namespace {
	return l.orInitial().byName[namespaceName{database, name}]
}

// Keyed returns the database or schema with a key, nil if there is none.
func (l *Namespaces) Keyed(key string) *Namespace {
	if key == TemporarySchema.Key {
		return TemporarySchema
	}
	return l.orInitial().byKey[key]
}

// ByOID returns the database or schema with an object id, nil if there is none.
func (l *Namespaces) ByOID(oid uint32) *Namespace { return l.orInitial().byOID[oid] }

// Of returns the schema of a stored name, nil if there is none.
func (l *Namespaces) Of(stored string) *Namespace {
	prefix, _ := pgfunc.SplitStored(stored)
	if prefix == "" {
		return l.Keyed(publicName)
	}
	return l.Keyed(prefix[len(pgfunc.KeyOpen) : len(prefix)-len(pgfunc.KeyClose)])
}

// Databases returns the databases in the order of their creation.
func (l *Namespaces) Databases() []*Namespace { return l.Schemas(0) }

// Schemas returns the schemas of a database in the order of their creation.
func (l *Namespaces) Schemas(database uint32) (list []*Namespace) {
	for _, n := range l.orInitial().byOID {
		if n.Database == database {
			list = append(list, n)
		}
	}
	slices.SortFunc(list, func(a, b *Namespace) int { return cmp.Compare(a.OID, b.OID) })
	return list
}

// newSchema returns a new schema of a database, or for 0 a new database.
func (l *Namespaces) newSchema(database uint32, name string) *Namespace {
	key := strings.Map(func(c rune) rune {
		if 'a' <= c && c <= 'z' || '0' <= c && c <= '9' {
			return c
		}
		return '_'
	}, FoldName(name))
	if parent := l.ByOID(database); parent != nil && database != FirstDatabaseOID {
		key = parent.Key + "_" + key
	}
	key = freeName(key, func(key string) bool {
		return l.Keyed(key) != nil || key == publicName && database == 0
	})
	return &Namespace{OID: l.orInitial().next, Database: database, Key: key, Name: name}
}

// Stored returns the stored name of an object in the schema.
func (n *Namespace) Stored(name string) string {
	if n.Key == publicName {
		return name
	}
	return pgfunc.KeyOpen + n.Key + pgfunc.KeyClose + name
}

// has reports whether a stored name belongs to the schema.
func (n *Namespace) has(stored string) bool { return beside(stored, "") == n.Stored("") }

// nowhere is the prefix of a name that was not found. No object has it.
const nowhere = pgfunc.KeyOpen + pgfunc.KeyClose

// BareName returns a stored name without its prefix.
func BareName(stored string) string {
	_, name := pgfunc.SplitStored(stored)
	return name
}

// BareNames returns a text without the prefixes of the stored names in it.
func BareNames(text string) string {
	parts := strings.Split(text, pgfunc.KeyOpen)
	for i := 1; i < len(parts); i++ {
		parts[i] = BareName(pgfunc.KeyOpen + parts[i])
	}
	return strings.Join(parts, "")
}

// beside returns the stored name of an object in the same schema as another.
func beside(other, name string) string {
	prefix, _ := pgfunc.SplitStored(other)
	return prefix + BareName(name)
}

// Qualified returns a stored name for a Text, where it gets its schema if the search path does not find it.
func Qualified(stored string) string { return SchemaMark + beside(stored, QuoteIdentifier(stored)) }

// FullName returns a stored name as schema.name in SQL.
func (l *Namespaces) FullName(stored string) string {
	if n := l.Of(stored); n != nil {
		return QuoteIdentifier(n.Name) + "." + QuoteIdentifier(stored)
	}
	return QuoteIdentifier(stored)
}

// Definition returns the definition as it is stored, and sent in the NewName of a TypeChange.
func (n *Namespace) Definition() string {
	text, err := json.Marshal(n)
	if err != nil {
		panic("sqlplan: " + err.Error()) // there are only numbers and strings
	}
	return string(text)
}

// ReadNamespace returns what Definition has written.
func ReadNamespace(definition string) (*Namespace, error) {
	n := &Namespace{}
	return n, json.Unmarshal([]byte(definition), n)
}

// Within returns the part of the schema that belongs to one database.
func (s *Schema) Within(database uint32) *Schema {
	outside := func(stored string) bool {
		n := s.Namespaces.Of(stored)
		return n == nil || n.Database != database && n != TemporarySchema
	}
	part := s.Clone()
	for _, rel := range s.Relations {
		if outside(rel.Name) {
			part.Remove(rel.Name)
		}
	}
	if s.Types != nil {
		types := *s.Types
		types.List = slices.DeleteFunc(slices.Clone(types.List), func(t *UserType) bool { return outside(t.Name) })
		part.Types = &types
	}
	part.Routines = new(Routines).With(filter(s.Routines.All(), func(d RoutineDefinition) bool { return !outside(d.storedName()) })...)
	return part
}
