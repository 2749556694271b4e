package sqldump

import (
	"fmt"
	"strings"

	"github.com/quorate/quorate/internal/sqltext"
	"github.com/quorate/quorate/internal/value"
)

// Source answers queries on one read view of a database.
type Source interface {
	// Query calls each for each row. The values are valid until each returns. An error of each ends the query and is
	// returned unchanged.
	Query(sql string, each func(row []value.Value) error) error
}

// ProgressTable is the table in which imports store their progress. Dumps leave it out.
const ProgressTable = "quorate_imports"

// typesTable is the state machine's table of declared types.
const typesTable = "_quorate_types"

// commentsTable has what COMMENT ON says: in databases of a cluster from feature level 1 on, in dumps with comments, and in the
// databases that sqlite3 makes from them.
const commentsTable = "_quorate_comments"

// sequencesTable has the sequences, likewise.
const sequencesTable = "_quorate_sequences"

// metaTable is only in databases of a cluster.
const metaTable = "_quorate_meta"

// object is a row of sqlite_schema.
type object struct {
	kind, name, table, sql string
	shell                  shellText // the definition for sqlite3
}

// table is a table with rows to dump.
type table struct {
	object
	virtual      bool
	withoutRowID bool
	columns      []string // columns to insert, quoted
	computed     []string // columns to insert in sqlite3 only, quoted
	key          []string // columns of the primary key, quoted
	rowID        string   // name for a rowid that is not in a column, or ""
}

// schema is the content of a dump without the rows of tables.
type schema struct {
	tables   []*table
	rest     []object            // indexes, views and triggers, in the order in which to create them
	types    map[string][]string // rows of typesTable as literals, by lower-case relation
	comments []string            // rows of commentsTable as literals
	sequence []string            // rows of sqlite_sequence as literals
	// sequences are rows of sequencesTable as literals, with sequenceColumns.
	sequences     []string
	sequenceNames []string
	registries    []string // their statements
	routines      []string // likewise
	analyzed      bool
	leftOut       []string // what cannot be dumped, and why
	restored      bool     // sqlite3 has made the database from a dump
}

func readSchema(src Source) (*schema, error) {
	s := &schema{types: make(map[string][]string)}
	kinds := make(map[string]string)
	without := make(map[string]bool)
	err := src.Query(`SELECT name, type, wr FROM pragma_table_list WHERE schema = 'main'`, func(row []value.Value) error {
		kinds[row[0].Text()], without[row[0].Text()] = row[1].Text(), row[2].Int() != 0
		return nil
	})
	if err != nil {
		return nil, err
	}
	var objects []object
	err = src.Query(`SELECT type, name, tbl_name, sql FROM main.sqlite_schema ORDER BY rowid`, func(row []value.Value) error {
		objects = append(objects, object{kind: row[0].Text(), name: row[1].Text(), table: row[2].Text(), sql: row[3].Text()})
		return nil
	})
	if err != nil {
		return nil, err
	}
	is := make(map[string]bool)
	for _, o := range objects {
		is[o.name] = true
	}
	var missing []definition
	if is[definitionsTable] && !is[metaTable] {
		s.restored = true
		if missing, err = restoreDefinitions(src, objects); err != nil {
			return nil, err
		}
	}
	s.analyzed = is["sqlite_stat1"]
	for _, o := range objects {
		if o.sql == "" || Reserved(o.name) || Reserved(o.table) || o.kind == "table" && kinds[o.name] == "shadow" {
			continue
		}
		if o.kind != "table" {
			s.rest = append(s.rest, o)
			continue
		}
		t := &table{object: o, virtual: kinds[o.name] == "virtual", withoutRowID: without[o.name]}
		if t.virtual && fullText(o.sql) == noFullText {
			s.leftOut = append(s.leftOut, fmt.Sprintf("the virtual table %s: only fts5 can be dumped", o.name))
			continue
		}
		if err := t.readColumns(src); err != nil {
			return nil, fmt.Errorf("table %s: %w", o.name, err)
		}
		s.tables = append(s.tables, t)
	}
	s.sortRest()
	s.addMissing(missing)
	if err := s.translate(src); err != nil {
		return nil, err
	}
	if err := s.readRegistries(src, is); err != nil {
		return nil, err
	}
	if is[typesTable] {
		if err := s.readTypes(src); err != nil {
			return nil, err
		}
	}
	if is[sequencesTable] {
		if err := s.readSequences(src); err != nil {
			return nil, err
		}
	}
	if is[commentsTable] {
		if err := s.readComments(src); err != nil {
			return nil, err
		}
	}
	if is["sqlite_sequence"] {
		return s, s.readSequence(src)
	}
	return s, nil
}

// objects returns all objects, in the order in which to create them.
func (s *schema) objects() []object {
	var all []object
	for _, t := range s.tables {
		all = append(all, t.object)
	}
	return append(all, s.rest...)
}

// differs reports whether the definition for sqlite3 is another one.
func (o object) differs() bool { return o.shell.sql != statementText(o.sql) }

// Reserved reports whether a name belongs to a table of SQLite or Quorate.
func Reserved(name string) bool {
	lower := strings.ToLower(name)
	return strings.HasPrefix(lower, "sqlite_") || strings.HasPrefix(lower, "_quorate_") || lower == ProgressTable
}

// sortRest puts indexes before views, and views before triggers, which may belong to views.
func (s *schema) sortRest() {
	var sorted []object
	for _, kind := range []string{"index", "view", "trigger"} {
		for _, o := range s.rest {
			if o.kind == kind {
				sorted = append(sorted, o)
			}
		}
	}
	s.rest = sorted
}

func (t *table) readColumns(src Source) error {
	names := make(map[string]bool)
	keys := make(map[int64]string)
	integerKey := false
	err := src.Query(`SELECT name, type, pk, hidden FROM pragma_table_xinfo(`+sqltext.QuoteText(t.name)+`, 'main') ORDER BY cid`, func(row []value.Value) error {
		name := row[0].Text()
		names[strings.ToLower(name)] = true
		if row[3].Int() == 0 { // neither generated nor a virtual table's own
			t.columns = append(t.columns, sqltext.QuoteName(name))
		}
		if pk := row[2].Int(); pk > 0 {
			keys[pk] = sqltext.QuoteName(name)
			integerKey = pk == 1 && strings.EqualFold(row[1].Text(), "INTEGER")
		}
		return nil
	})
	if err != nil {
		return err
	}
	for i := int64(1); i <= int64(len(keys)); i++ {
		t.key = append(t.key, keys[i])
	}
	if t.withoutRowID {
		return nil
	}
	for _, name := range []string{"rowid", "_rowid_", "oid"} {
		if !names[name] {
			t.rowID = name
			break
		}
	}
	if integerKey && len(keys) == 1 {
		// The key is the rowid (https://sqlite.org/rowidtable.html), unless it is INTEGER PRIMARY KEY DESC, which has
		// an index.
		isIndex := false
		err = src.Query(`SELECT 1 FROM pragma_index_list(`+sqltext.QuoteText(t.name)+`, 'main') WHERE origin = 'pk'`, func([]value.Value) error {
			isIndex = true
			return nil
		})
		if !isIndex {
			t.rowID = ""
		}
	}
	return err
}

func (s *schema) readTypes(src Source) error {
	return src.Query(`SELECT relation, "column", type, modifier FROM main._quorate_types ORDER BY relation, "column"`, func(row []value.Value) error {
		if Reserved(row[0].Text()) {
			return nil
		}
		key := strings.ToLower(row[0].Text())
		s.types[key] = append(s.types[key], string(AppendRow(nil, row)))
		return nil
	})
}

// readComments reads the comments on what is in the dump.
func (s *schema) readComments(src Source) error {
	dumped := map[string]bool{"": true} // for the schema and the database
	for _, o := range s.objects() {
		dumped[strings.ToLower(o.name)] = true
	}
	for _, name := range s.sequenceNames {
		dumped[strings.ToLower(name)] = true
	}
	return src.Query(`SELECT relation, type, name, comment FROM main._quorate_comments ORDER BY relation, type, name`, func(row []value.Value) error {
		if dumped[strings.ToLower(row[0].Text())] {
			s.comments = append(s.comments, string(AppendRow(nil, row)))
		}
		return nil
	})
}

// sequenceColumns are the columns of sequencesTable that a dump contains: all but the object id.
const sequenceColumns = `key, name, type, start, increment, minimum, maximum, cache, cycle, owner, "column", identity, last, called`

// readSequences reads the sequences.
func (s *schema) readSequences(src Source) error {
	return src.Query(`SELECT `+sequenceColumns+` FROM main._quorate_sequences ORDER BY key`, func(row []value.Value) error {
		s.sequences, s.sequenceNames = append(s.sequences, string(AppendRow(nil, row))), append(s.sequenceNames, row[1].Text())
		return nil
	})
}

func (s *schema) readSequence(src Source) error {
	return src.Query(`SELECT rowid, name, seq FROM main.sqlite_sequence ORDER BY rowid`, func(row []value.Value) error {
		if !Reserved(row[1].Text()) {
			s.sequence = append(s.sequence, string(AppendRow(nil, row)))
		}
		return nil
	})
}

// AppendRow appends the row of an INSERT: (…, …).
func AppendRow(dst []byte, row []value.Value) []byte {
	dst = append(dst, '(')
	for i, v := range row {
		if i > 0 {
			dst = append(dst, ',')
		}
		dst = AppendLiteral(dst, v)
	}
	return append(dst, ')')
}

// content is where the text of a full text index is stored.
type content int

const (
	noFullText   content = iota // the virtual table is not a full text index
	ownContent                  // in the index
	otherContent                // in another table
	noContent                   // nowhere
)

// fullText parses CREATE VIRTUAL TABLE (https://sqlite.org/fts5.html, section 4.4).
func fullText(sql string) content {
	tokens := sqltext.Tokens(sql)
	kind := noFullText
	for i, t := range tokens {
		if t.Is("USING") && i+1 < len(tokens) && tokens[i+1].Is("fts5") {
			kind = ownContent
		}
		if kind == ownContent && t.Is("content") && i+2 < len(tokens) && tokens[i+1].Text == "=" {
			if strings.Trim(tokens[i+2].Text, `'"`) == "" {
				return noContent
			}
			return otherContent
		}
	}
	return kind
}
