package sqlfsm

import (
	"slices"
	"strings"

	"github.com/cespare/xxhash/v2"

	"github.com/quorate/quorate/internal/errcode"
	"github.com/quorate/quorate/internal/value"
	"github.com/quorate/quorate/sqlplan"
)

// rowTable is what it takes to change the rows of a table one by one. Columns are known by their positions in the table.
type rowTable struct {
	name       string
	definition uint64   // see schemaTable.definition
	columns    []string // by position; "" for generated ones, which cannot be written
	key        []int    // the primary key of a table WITHOUT ROWID; nil: the table has rowids
	alias      int      // the column that is an alias for the rowid, -1: none
	rowID      string   // a name of the rowid that no column has
	quiet      int      // a column without an index or a foreign key, if there is one
	// autoincrement: SQLite never uses a rowid again (https://sqlite.org/autoinc.html).
	autoincrement bool
	triggers      bool
	unique        [][]int // columns of the unique indexes, and of the primary key
	references    []reference
}

// reference is a foreign key.
type reference struct {
	from  []int
	table string
	to    []string // columns of the table; nil: its primary key
}

// rowTable describes a table.
func (x *executor) rowTable(name string) (*rowTable, error) {
	if t := x.tables[name]; t != nil {
		return t, nil
	}
	var declared *object
	for _, o := range x.writer.schema.objects {
		if o.kind == tableObject && o.name == name {
			declared = o
		}
	}
	if declared == nil {
		return nil, errcode.Newf(errcode.UndefinedTable, `relation "%s" does not exist`, name)
	}
	t := &rowTable{name: name, definition: x.writer.schema.definition(name), alias: -1}
	t.triggers = slices.ContainsFunc(x.writer.schema.objects, func(o *object) bool { return o.isTrigger() && o.tableKey == declared.key })
	withoutRowID, _ := tableOptions(declared.sql)
	if err := x.describeColumns(t, withoutRowID); err != nil {
		return nil, err
	}
	if err := x.describeKeys(t); err != nil {
		return nil, err
	}
	if t.key == nil && t.rowID == "" {
		return nil, errcode.Newf(errcode.FeatureNotSupported, `an interactive transaction cannot change table "%s", whose columns hide all names of the rowid`, name)
	}
	if x.tables == nil {
		x.tables = make(map[string]*rowTable)
	}
	x.tables[name] = t
	return t, nil
}

func (x *executor) describeColumns(t *rowTable, withoutRowID bool) error {
	names := make(map[string]bool)
	var primary []int // by the position in the key
	integer := false
	err := x.writer.query("SELECT name, type, pk, hidden FROM pragma_table_xinfo(?1, 'main') ORDER BY cid", func(row []value.Value) {
		name := row[0].Text()
		names[strings.ToLower(name)] = true
		if n := int(row[2].Int()); n > 0 {
			for len(primary) < n {
				primary = append(primary, 0)
			}
			primary[n-1] = len(t.columns)
			integer = strings.EqualFold(row[1].Text(), "INTEGER")
		}
		if row[3].Int() > 1 { // https://sqlite.org/pragma.html#pragma_table_xinfo
			name = ""
		}
		t.columns = append(t.columns, name)
	}, value.String(t.name))
	if err != nil {
		return err
	}
	if primary != nil {
		t.unique = append(t.unique, primary)
	}
	if withoutRowID {
		t.key = primary
		return nil
	}
	t.rowID = rowIDName(names)
	if len(primary) != 1 || !integer {
		return nil
	}
	// INTEGER PRIMARY KEY DESC is no alias: it has an index.
	err = x.writer.query("SELECT NOT EXISTS (SELECT 1 FROM pragma_index_list(?1, 'main') WHERE origin = 'pk')", func(row []value.Value) {
		if row[0].Int() != 0 {
			t.alias = primary[0]
		}
	}, value.String(t.name))
	t.autoincrement = t.alias >= 0 && x.writer.db.Autoincrement(t.name, t.columns[t.alias])
	return err
}

// describeKeys finds the unique indexes and foreign keys.
func (x *executor) describeKeys(t *rowTable) error {
	used := make([]bool, len(t.columns))
	last := ""
	var columns []int
	end := func() {
		if len(columns) > 0 {
			t.unique = append(t.unique, columns)
		}
		columns = nil
	}
	err := x.writer.query(`SELECT l.name, l."unique" AND l.origin <> 'pk' OR l.origin = 'u', i.cid, l.partial FROM pragma_index_list(?1, 'main') l JOIN pragma_index_xinfo(l.name, 'main') i
		WHERE i.key ORDER BY l.seq, i.seqno`, func(row []value.Value) {
		if row[0].Text() != last {
			end()
			last = row[0].Text()
		}
		column := int(row[2].Int())
		if column >= 0 {
			used[column] = true
		}
		if row[3].Int() != 0 || column < 0 { // its condition or expression may use any column
			for i := range used {
				used[i] = true
			}
		}
		if row[1].Int() != 0 && column >= 0 {
			columns = append(columns, column)
		}
	}, value.String(t.name))
	end()
	if err != nil {
		return err
	}
	id := int64(-1)
	err = x.writer.query(`SELECT id, "table", "from", "to" FROM pragma_foreign_key_list(?1) ORDER BY id, seq`, func(row []value.Value) {
		if row[0].Int() != id {
			id = row[0].Int()
			t.references = append(t.references, reference{table: row[1].Text()})
		}
		r := &t.references[len(t.references)-1]
		for i, name := range t.columns {
			if strings.EqualFold(name, row[2].Text()) {
				r.from = append(r.from, i)
				used[i] = true
			}
		}
		if !row[3].IsNull() {
			r.to = append(r.to, row[3].Text())
		}
	}, value.String(t.name))
	t.quiet = -1
	for i, name := range t.columns {
		if name != "" && (t.quiet < 0 || used[t.quiet] && !used[i]) {
			t.quiet = i
		}
	}
	return err
}

// definition returns a hash of what a table's rows and their changes depend on: its declaration and triggers.
func (t *schemaTable) definition(name string) uint64 {
	key := sqlplan.FoldName(name)
	h := xxhash.New()
	for _, o := range t.objects {
		if o.tableKey == key && o.kind != indexObject {
			h.WriteString(o.sql)
			h.Write([]byte{0})
		}
	}
	for _, d := range t.routines.All() {
		if x := d.Trigger; x != nil && !x.Disabled && !d.IsTemporary() && sqlplan.FoldName(x.Table) == key {
			for _, text := range slices.Concat([]string{x.Timing(), x.Level(), x.When, x.Function}, x.Events, x.Columns, x.Args) {
				h.WriteString(text)
				h.Write([]byte{0})
			}
		}
	}
	return h.Sum64()
}
