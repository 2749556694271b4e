package sqlplan

import (
	"maps"
	"slices"

	"github.com/quorate/quorate/internal/feature"
	"github.com/quorate/quorate/sqlplan/pgtype"
)

// Schema is what the planner knows about the database. It is immutable: when DDL is applied, sqlfsm makes a new one
// from SQLite's schema and the type table.
type Schema struct {
	// Version is the log index of the last entry that changed the schema.
	Version uint64
	// Level is the cluster's feature level. Plans do not use features above it.
	Level feature.Level
	// Relations maps the names of relations, as FoldName returns them, to the relations.
	Relations map[string]*Relation
	// Types are the types that users have defined; nil: there are none, and never were.
	Types *UserTypes
	// Routines are the functions and procedures, with the triggers that call them; nil: there are none, and never were.
	Routines *Routines
	// Namespaces are the databases and their schemas.
	Namespaces *Namespaces
	// path is that of the statement that is being planned.
	path *path
	// dependents maps a folded name to the relations whose declarations refer to it.
	dependents map[string][]*Relation
	// keys counts the constraints that have an index, by its folded name.
	keys map[string]int
	// deferrable counts the tables with DeferrableKeys.
	deferrable int
	// temporary counts the temporary relations.
	temporary int
}

// Clone returns a copy that can be changed with Add and Remove until it is shared.
func (s *Schema) Clone() *Schema {
	next := *s
	next.Relations, next.dependents, next.keys = maps.Clone(s.Relations), maps.Clone(s.dependents), maps.Clone(s.keys)
	if next.Relations == nil {
		next.Relations = make(map[string]*Relation)
	}
	if next.dependents == nil {
		next.dependents = make(map[string][]*Relation)
	}
	if next.keys == nil {
		next.keys = make(map[string]int)
	}
	return &next
}

// Add adds a relation, or replaces the one with the same name.
func (s *Schema) Add(rel *Relation) {
	s.Remove(rel.Name)
	s.Relations[FoldName(rel.Name)] = rel
	if IsTemporary(rel.Name) {
		s.temporary++
	}
	for _, name := range rel.references {
		s.dependents[name] = append(slices.Clip(s.dependents[name]), rel)
	}
	for _, name := range rel.keys {
		s.keys[name]++
	}
	if rel.DeferrableKeys() != nil {
		s.deferrable++
	}
}

// Remove removes the relation called name, if there is one.
func (s *Schema) Remove(name string) {
	rel := s.Relations[FoldName(name)]
	if rel == nil {
		return
	}
	delete(s.Relations, FoldName(name))
	if IsTemporary(rel.Name) {
		s.temporary--
	}
	if rel.DeferrableKeys() != nil {
		s.deferrable--
	}
	for _, name := range rel.keys {
		if s.keys[name]--; s.keys[name] == 0 {
			delete(s.keys, name)
		}
	}
	for _, name := range rel.references {
		left := slices.DeleteFunc(slices.Clone(s.dependents[name]), func(r *Relation) bool { return r == rel })
		if s.dependents[name] = left; len(left) == 0 {
			delete(s.dependents, name)
		}
	}
}

// FoldName returns the form in which SQLite compares names: ASCII letters are in lower case.
func FoldName(name string) string { return foldASCII(name) }

// Relation is a table, a view or an index.
type Relation struct {
	Name    string // the stored name (namespace.go)
	Kind    RelationKind
	OID     uint32 // assigned by sqlfsm; does not change within a schema version
	Columns []Column
	// WithoutRowid tables have no rowid, oid or _rowid_ column.
	WithoutRowid bool
	// NoRowidAlias tables have no column that is an alias for the rowid, whatever their primary key is. One cause is
	// SQLite's INT PRIMARY KEY.
	NoRowidAlias bool
	// Catalog is set for relations of pg_catalog, which are stored apart from the user's.
	Catalog bool
	// Table is the table of an index.
	Table string
	// Sequence is the definition of a sequence.
	Sequence *Sequence
	// references are the folded names of the relations that the declaration refers to.
	references  []string
	constraints []Constraint
	sql         string   // the declaration
	keys        []string // the folded names of constraints that have an index
	instead     []string // the events for which a view has triggers
}

// ReadDeclaration finds the constraints of a table, and the relations that rel depends on: those that foreign keys
// reference, that a view's query names, and that hold the texts of a full text index. sql is the declaration as SQLite
// stores it. Call it before Schema.Add.
func (rel *Relation) ReadDeclaration(sql string) {
	rel.references, rel.sql = nil, sql
	if rel.Kind == Table {
		rel.readConstraints(sql)
	}
	if rel.Kind == Index || rel.Kind == SequenceRelation {
		return
	}
	if rel.Kind == View {
		tokens := storedTokens(sql)
		for _, i := range fromNames(tokens) {
			rel.references = append(rel.references, FoldName(tokens[i].text))
		}
		return
	}
	l := lexer{src: sql}
	var before, first token
	for {
		t, err := l.next()
		if err != nil || t.kind == tokEnd {
			return
		}
		isName := t.kind == tokWord || t.kind == tokQuoted
		if isName && before.is("references") ||
			rel.Kind == VirtualTable && before.isOp("=") && first.is("content") { // a name or a string
			rel.references = append(rel.references, FoldName(t.text))
		}
		first, before = before, t
	}
}

// RelationKind is the kind of a Relation.
type RelationKind uint8

// The kinds of relation.
const (
	Table RelationKind = iota
	View
	VirtualTable
	Index
	SequenceRelation
)

// Column is a column of a table or view.
type Column struct {
	Name       string
	Type       pgtype.Type // OID 0: declared without a type (a table), or not known (a view)
	Domain     uint32      // the declared type, if that is a domain or an array of one; Type is its base type
	NotNull    bool
	Default    string // the SQLite expression, "" for none
	PrimaryKey int    // position in the primary key from 1; 0: not part of it
	Identity   bool   // SQLite numbers it if it is left out: INTEGER PRIMARY KEY, with or without AUTOINCREMENT
	Inexact    bool   // a numeric that is stored as INTEGER or REAL; in a view: that may be
	Generated  bool   // GENERATED ALWAYS AS (…)
	Hidden     bool   // a virtual table's hidden column, or NoColumn
}

// RowIDColumn returns the last column of a full text index, which SQLite does not list. It joins the index to the
// table with the texts.
func RowIDColumn() Column {
	return Column{Name: "rowid", Type: pgtype.Of(pgtype.Int8), NotNull: true, Hidden: true}
}

// TypeChange is a change to the type table, or to the table of comments. The replicated type table stores the PostgreSQL
// type and modifier of every declared column.
type TypeChange struct {
	Op       TypeOp
	Relation string
	Column   string
	Type     pgtype.Type // SetType
	NewName  string      // RenameRelation, RenameColumn, RenameConstraint; the comment; a SequenceChange
}

// TypeOp is the operation of a TypeChange.
type TypeOp uint8

// The operations. Their numbers are stored in the log.
const (
	SetType        TypeOp = iota + 1 // sets the type of a column
	DropRelation                     // removes a relation
	RenameRelation                   // renames Relation to NewName
	DropColumn                       // removes a column
	RenameColumn                     // renames Column to NewName

	// From feature.ClockReset on. An empty comment removes it. Column is the name of the described part.
	CommentOnRelation
	CommentOnColumn
	CommentOnConstraint
	CommentOnIndex // of the constraint Column
	CommentOnTrigger
	RenameConstraint // the constraint Column is called NewName now, and its index too
	CommentOnSchema  // without a Relation
	CommentOnDatabase
	ReplaceDeclaration // Relation gets the declaration of the table NewName
	ReplaceTable       // and its rows, and NewName gets those of Relation
	RenameIndex        // the index or view Relation is called NewName now
	DefineSequence     // creates the sequence with the key Relation, or changes it; NewName is a SequenceChange
	DropSequence       // with the key Relation
	DefineType         // creates a type, or changes the one with its number; NewName is its definition
	DropType           // with the key Relation
	CommentOnType
	DefineNamespace // creates, changes or drops a database or schema; NewName is its definition
	DefineRoutine   // NewName is a RoutineDefinition, and Relation the table of a trigger
	CopyComments    // the columns of Relation get the comments on those of NewName
)

// ReplacementPrefix begins the names of tables that replace others (ReplaceTable). Errors name the replaced one.
const ReplacementPrefix = "quorate new "

// commentTypes are the names under which comments are stored.
var commentTypes = map[TypeOp]string{CommentOnRelation: "relation", CommentOnColumn: "column", CommentOnConstraint: "constraint",
	CommentOnIndex: "index", CommentOnTrigger: "trigger", CommentOnSchema: "schema", CommentOnDatabase: "database", CommentOnType: "type"}

// CommentType returns the type of what the operation describes, as it is stored; "" for other operations.
func (o TypeOp) CommentType() string { return commentTypes[o] }

// CommentOn returns the operation that describes something of a stored type, 0 for an unknown one.
func CommentOn(stored string) TypeOp {
	for op, name := range commentTypes {
		if name == stored {
			return op
		}
	}
	return 0
}
