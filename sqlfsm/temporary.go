package sqlfsm

import (
	"maps"
	"slices"
	"strings"

	"github.com/quorate/quorate/internal/errcode"
	"github.com/quorate/quorate/internal/sqlite"
	"github.com/quorate/quorate/internal/sqltext"
	"github.com/quorate/quorate/internal/value"
	"github.com/quorate/quorate/sqlfsm/sequences"
	"github.com/quorate/quorate/sqlplan"
	"github.com/quorate/quorate/sqlplan/pgtype"
)

// In a transaction's copy of the database, temporary relations are like all others, apart from their names (sqlplan.IsTemporary).
// The transaction takes no locks for them, and leaves them out of its entry. At COMMIT it saves their pages and definitions as a
// Temporary, which the session's next transaction adds to its copy.

// Temporary are the temporary relations of a session between its transactions. One goroutine uses it.
type Temporary struct {
	*temporarySchema
	trees     *sqlite.Trees
	roots     map[string]uint32        // by the names of tables and indexes
	sequences map[string]sequences.Row // by key; transactions advance them even if they are rolled back
}

// temporarySchema has the definitions of temporary relations.
type temporarySchema struct {
	objects   []*object
	relations []*sqlplan.Relation
	routines  []sqlplan.RoutineDefinition
	rows      map[string][][]value.Value // of describingTables
	temporaryIDs

	// The last results of Schema and over, and their arguments.
	base, schema *sqlplan.Schema
	shown        *publishedSchema
}

// temporaryIDs has what belongs to the object ids of temporary relations.
type temporaryIDs struct {
	nextID   int64
	onCommit map[int64]sqlplan.OnCommit
}

const (
	// firstTemporaryID is the first object id of a session's temporary relations. The database's own are lower.
	firstTemporaryID = 4_000_000
	// firstTemporaryRow is their first rowid in sqlite_schema.
	firstTemporaryRow = 1 << 40
)

// describingTables are the internal tables with rows about relations, and their columns with the relation's name.
var describingTables = map[string]string{"_quorate_types": "relation", "_quorate_comments": "relation", "_quorate_sequences": "name"}

// Close drops the relations.
func (m *Temporary) Close() { m.trees.Close() }

// Schema returns a schema of the database with the temporary relations. It has the same version.
func (m *Temporary) Schema(base *sqlplan.Schema) *sqlplan.Schema {
	if m.base != base {
		m.base, m.schema, m.shown = base, base.Clone(), nil
		for _, rel := range m.relations {
			m.schema.Add(withKnownTypes(rel, base.Types))
		}
		if len(m.routines) > 0 {
			m.schema.Routines = base.Routines.With(m.routines...)
		}
	}
	return m.schema
}

// withKnownTypes returns a relation in which columns have no type if another session has dropped theirs.
func withKnownTypes(rel *sqlplan.Relation, types *sqlplan.UserTypes) *sqlplan.Relation {
	known := *rel
	known.Columns = slices.Clone(rel.Columns)
	for i, c := range rel.Columns {
		if types.StoredTypeName(c.Type.OID) == "" {
			known.Columns[i].Type = pgtype.Type{}
		}
	}
	return &known
}

// over is Schema for a published schema. m may be nil.
func (m *Temporary) over(base *publishedSchema) *publishedSchema {
	if m == nil {
		return base
	}
	if schema := m.Schema(base.schema); m.shown == nil {
		table := *base.table
		table.routines = schema.Routines
		table.objects = slices.Concat(table.objects, m.objects)
		table.views = newSchemaTable(table.objects, base.table).views
		m.shown = &publishedSchema{schema, &table}
	}
	return m.shown
}

// useTemporary makes the transaction begin with temporary relations. m may be nil.
func (t *Transaction) useTemporary(m *Temporary) {
	t.temporary, t.ids.nextID = m, firstTemporaryID
	if m == nil {
		t.w.overlay.Use(nil)
		return
	}
	t.w.overlay.Use(m.trees)
	t.ids = temporaryIDs{m.nextID, maps.Clone(m.onCommit)}
	maps.Copy(t.numbers.own, m.sequences)
}

// addTemporary adds the definitions of the temporary relations to a new copy.
func (t *Transaction) addTemporary() error {
	m, c := t.temporary, t.w.writer
	if m == nil {
		return nil
	}
	t.w.defined = true
	for table, list := range m.rows {
		c.guard.start(internal)
		s, _, err := c.db.Prepare("INSERT INTO main."+table+" VALUES (?"+strings.Repeat(", ?", len(list[0])-1)+")", false)
		if err != nil {
			return err
		}
		for i := 0; i < len(list) && err == nil; i++ {
			if table == "_quorate_types" {
				if _, known := t.shown.schema.Types.StoredType(list[i][2].Text()); !known {
					continue // see withKnownTypes
				}
			}
			err = s.Run(list[i]...)
		}
		if s.Finalize(); err != nil {
			return err
		}
	}
	err := c.writeSchemaTable(func() (err error) {
		for i := 0; i < len(m.objects) && err == nil; i++ {
			o := m.objects[i]
			err = c.query("INSERT INTO main.sqlite_schema (rowid, type, name, tbl_name, sql, rootpage) VALUES (?, ?, ?, ?, ?, ?)", nil,
				append(o.values(), value.Int(o.root(m.roots)))...)
		}
		return err
	})
	if err == nil {
		err = t.w.forgetSchema()
	}
	if err == nil && len(m.sequences) > 0 {
		err = t.numbers.load()
		t.numbers.goOn()
	}
	return err
}

// values returns the object's row of sqlite_schema, as readObjects reads it.
func (o *object) values() []value.Value {
	row := []value.Value{value.Int(o.rowid), value.String(o.kind.name()), value.String(o.name), value.String(o.table), {}}
	if o.sql != "" {
		row[4] = value.String(o.sql)
	}
	return row
}

func (o *object) root(roots map[string]uint32) int64 {
	if o.isTrigger() {
		return 0
	}
	return int64(roots[o.name])
}

func (o *object) isTemporary() bool { return sqlplan.IsTemporary(o.table) }

// defineTemporary calls run, which executes the DDL of a part on temporary relations. That uses none of the database's object ids.
func (t *Transaction) defineTemporary(p *transactionPart, run func() error) error {
	c := t.w.writer
	if p.firstID == 0 {
		p.firstID = t.ids.nextID
	}
	before, during := c.schema, *c.schema
	during.nextID, c.schema = p.firstID, &during
	if err := run(); err != nil {
		return err
	}
	after := *c.schema
	t.ids.nextID = max(t.ids.nextID, after.nextID)
	after.nextID, c.schema = before.nextID, &after
	gone, made := difference(before.objects, after.objects)
	for _, o := range slices.Concat(gone, made) {
		if o.kind == tableObject && o.isTemporary() && hasWord(o.sql, "AUTOINCREMENT") {
			return notSupported("AUTOINCREMENT in a temporary table is not supported").WithHint("Use serial.")
		}
		if !o.isTemporary() {
			return errcode.Newf(errcode.InvalidTableDefinition, `permanent relation "%s" cannot depend on a temporary one`, o.table)
		}
		if o.kind == virtualTableObject {
			return notSupported("a temporary full text index is not supported").WithHint("Create an ordinary one, and drop it after use.")
		}
		if action := p.statement.Plan.OnCommit; action != sqlplan.PreserveRows && o.kind == tableObject {
			if t.ids.onCommit == nil {
				t.ids.onCommit = make(map[int64]sqlplan.OnCommit)
			}
			t.ids.onCommit[o.id] = action
		}
	}
	return nil
}

// hasWord reports whether SQL has a keyword.
func hasWord(sql, keyword string) bool {
	s := sqltext.Scanner{SQL: sql}
	for token := s.Next(); token != ""; token = s.Next() {
		if strings.EqualFold(token, keyword) {
			return true
		}
	}
	return false
}

// OnCommit returns the temporary tables that were created with an action.
func (t *Transaction) OnCommit(action sqlplan.OnCommit) (tables []string) {
	if len(t.ids.onCommit) == 0 {
		return nil
	}
	for _, o := range t.shown.table.objects {
		if o.isTemporary() && t.ids.onCommit[o.id] == action {
			tables = append(tables, o.name)
		}
	}
	return tables
}

// SaveTemporary returns the temporary relations as the transaction leaves them if it commits, nil if there are none. No statement may
// follow. The result shares its storage with the relations that the transaction began with: the caller goes on with one of the
// two, and closes the other only if that one is nil.
func (t *Transaction) SaveTemporary() (*Temporary, error) {
	if t.temporary == nil && t.ids.nextID == firstTemporaryID && len(t.shown.schema.Routines.Temporary()) == 0 {
		return nil, nil
	}
	t.reader.mu.Lock()
	defer t.reader.mu.Unlock()
	m, err := t.saveTemporary()
	return m, t.explainWrite(err)
}

func (t *Transaction) saveTemporary() (m *Temporary, err error) {
	defined, written := false, false
	for p := range t.parts() {
		defined = defined || p.statement != nil
		for name := range p.rows.tables {
			written = written || sqlplan.IsTemporary(name)
		}
	}
	if !defined && !written {
		return t.temporary, nil
	}
	if t.tooOld() && t.reads != nil { // its entry must name its snapshot
		return nil, errTooOld(t.fsm.options.ReaderAgeBytes)
	}
	if t.lost || t.tooOld() {
		if err := t.remake(t.tooOld()); err != nil {
			return nil, err
		}
	}
	m = &Temporary{roots: make(map[string]uint32), sequences: make(map[string]sequences.Row)}
	if !defined {
		m.temporarySchema = t.temporary.temporarySchema
	} else if m.temporarySchema, err = t.describeTemporary(); err != nil || len(m.relations)+len(m.routines) == 0 {
		return nil, err
	}
	for _, rel := range m.relations {
		if rel.Sequence != nil {
			m.sequences[rel.Sequence.Key] = t.w.sequences.Row(rel.Sequence.Key)
		}
	}
	if err := t.deleteOnCommit(m.relations); err != nil {
		return nil, err
	}
	var names []string
	var roots []uint32
	err = t.w.writer.query("SELECT name, tbl_name, rootpage FROM main.sqlite_schema WHERE rootpage > 0", func(row []value.Value) {
		if sqlplan.IsTemporary(row[1].Text()) {
			names, roots = append(names, row[0].Text()), append(roots, uint32(row[2].Int()))
		}
	})
	if err != nil {
		return nil, err
	}
	if m.trees, err = t.w.overlay.Save(roots); err != nil {
		return nil, errcode.Newf(errcode.DiskFull, "could not store the temporary tables: %v", err)
	}
	for i, name := range names {
		m.roots[name] = roots[i]
	}
	return m, nil
}

// deleteOnCommit empties the tables with ON COMMIT DELETE ROWS. That fires no triggers.
func (t *Transaction) deleteOnCommit(relations []*sqlplan.Relation) error {
	w := t.w
	w.rows.only.Begin(w.writer.db)
	defer w.rows.only.End()
	tables := t.OnCommit(sqlplan.DeleteRows)
	for _, rel := range relations {
		for _, key := range rel.ForeignKeys() {
			if slices.Contains(tables, key.Table) && !slices.Contains(tables, rel.Name) {
				return notSupported("unsupported ON COMMIT and foreign key combination").WithHint(`Create "%s" with ON COMMIT DELETE ROWS too.`, rel.Name)
			}
		}
	}
	for _, name := range tables {
		if err := w.writer.query("DELETE FROM main."+quoteName(name), nil); err != nil {
			return err
		}
	}
	return nil
}

// describeTemporary returns the definitions of the temporary relations that the transaction has now.
func (t *Transaction) describeTemporary() (*temporarySchema, error) {
	s := &temporarySchema{rows: make(map[string][][]value.Value), temporaryIDs: temporaryIDs{t.ids.nextID, make(map[int64]sqlplan.OnCommit)}}
	for _, o := range t.shown.table.objects {
		if !o.isTemporary() {
			continue
		}
		saved := *o
		saved.rowid = firstTemporaryRow + int64(len(s.objects))
		saved.row = appendValues(nil, effectSchema, saved.values())
		s.objects = append(s.objects, &saved)
		if action, ok := t.ids.onCommit[o.id]; ok {
			s.onCommit[o.id] = action
		}
	}
	s.routines = t.shown.schema.Routines.Temporary()
	for _, rel := range t.shown.schema.Relations {
		if sqlplan.IsTemporary(rel.Name) || sqlplan.IsTemporary(rel.Table) {
			s.relations = append(s.relations, rel)
		}
	}
	if err := t.w.saveSequences(); err != nil {
		return nil, err
	}
	for table, column := range describingTables {
		err := t.w.writer.query("SELECT * FROM main."+table+" WHERE instr("+column+", ?1) = 1", func(row []value.Value) {
			own := make([]value.Value, len(row))
			for i := range row {
				own[i] = row[i].Clone()
			}
			s.rows[table] = append(s.rows[table], own)
		}, value.String(sqlplan.TemporaryPrefix))
		if err != nil {
			return nil, err
		}
	}
	return s, nil
}
