package sqlplan

import (
	"cmp"
	"strconv"
	"strings"

	"github.com/quorate/quorate/internal/errcode"
	"github.com/quorate/quorate/internal/feature"
	"github.com/quorate/quorate/sqlplan/pgtype"
)

// edit is one change to the schema: relation replaces the relation called name. If it is nil, that one is dropped.
type edit struct {
	name     string
	relation *Relation
}

// After returns the schema with p's DDL applied, for planning the next statements of the same group. The version
// stays the same.
func (s *Schema) After(p *Plan) *Schema {
	if len(p.edits) == 0 && p.types == nil && p.routines == nil && p.namespaces == nil {
		return s
	}
	next := s.Clone()
	if p.namespaces != nil {
		next.Namespaces = p.namespaces
		next = next.along(cmp.Or(s.path, defaultPath).SearchPath)
	}
	if p.routines != nil {
		next.Routines = p.routines
	}
	if p.types != nil {
		next.Types = p.types
	}
	for _, e := range p.edits {
		if e.relation == nil {
			next.drop(e.name)
		} else {
			next.Add(e.relation)
		}
	}
	return next
}

// drop removes a relation, and with a table its indexes and sequences.
func (s *Schema) drop(name string) {
	s.Remove(name)
	for _, rel := range s.Relations {
		if rel.Kind == Index && sameName(rel.Table, name) || rel.Kind == SequenceRelation && rel.Sequence.ownedBy(name, "") {
			s.Remove(rel.Name)
		}
	}
}

func (r *resolver) planSchema(s statement) *Plan { return r.checkTemporary(s, r.planDefinition(s)) }

func (r *resolver) planDefinition(s statement) *Plan {
	r.write = true
	switch x := s.(type) {
	case schemaStatement:
		return x.plan(r)
	case *createTable:
		return r.createTable(x)
	case *discardTemporary:
		return r.discardTemporary()
	case *createVirtual:
		return r.createVirtual(x)
	case *createIndex:
		return r.createIndex(x)
	case *createView:
		return r.createView(x)
	case *createTrigger:
		return r.createTrigger(x)
	case *drop:
		return r.dropAll(x)
	case *alterTable:
		return r.alter(x)
	case *createTableAs:
		return r.createTableAs(x)
	case *dropAbsent:
		return r.dropAbsent(x)
	case *extension:
		return r.extension(x)
	case *alterIndex:
		return r.alterIndex(x)
	case *maintenance:
		return r.maintenance(x)
	case *comment:
		return r.comment(x)
	case *createSequence:
		return r.createSequence(x)
	case *alterSequence:
		return r.alterSequence(x)
	case *createEnum:
		return r.createEnum(x)
	case *alterType:
		return r.alterType(x)
	case *dropTypes:
		return r.dropTypes(x)
	}
	panic("sqlplan: a statement without a plan")
}

// schemaPlan returns the plan of a DDL statement whose SQL print writes.
func (r *resolver) schemaPlan(tag string, print func(*printer)) *Plan {
	p := r.finish(Write, tag, print)
	p.Schema = true
	return p
}

// nothingToDo plans DDL that changes nothing because of IF EXISTS or IF NOT EXISTS. It still goes through the log,
// where the schema version is compared, because the schema may have changed since it was planned.
func nothingToDo(tag, kind, name, state string) *Plan {
	return &Plan{Kind: Write, Tag: tag, SQL: noRows,
		Warnings: []string{kind + ` "` + name + `" ` + state + ", skipping"}}
}

// noRows is a statement without effect.
const noRows = "SELECT NULL WHERE 0"

// storageClass returns the SQLite type with which a column of the PostgreSQL type oid is declared.
func storageClass(oid uint32) string {
	switch oid {
	case pgtype.Int2, pgtype.Int4, pgtype.Int8, pgtype.Bool, pgtype.OID:
		return "INTEGER"
	case pgtype.Float4, pgtype.Float8:
		return "REAL"
	case pgtype.Bytea:
		return "BLOB"
	case 0:
		return "ANY"
	}
	return "TEXT"
}

// newName checks the name of a new relation and reports whether it exists, which is an error without ifNotExists.
func (r *resolver) newName(t *tableRef, ifNotExists bool) (exists bool) {
	if !r.place(t) {
		return false
	}
	if systemName(BareName(t.name)) {
		r.fail(t.pos, errcode.InsufficientPrivilege, "permission denied to create \"%s\"", t.name).
			WithDetail("Names that begin with sqlite_ and _quorate_ are reserved.")
		return false
	}
	if !r.schema.taken(t.name) {
		return false
	}
	if !ifNotExists {
		r.fail(t.pos, errcode.DuplicateTable, "relation \"%s\" already exists", t.name)
	}
	return true
}

// checkNameCase refuses a name that differs from an existing one only in the case of non-ASCII letters. Members of the
// first release take the two for the same name, so a write planned there would change the wrong table or column.
func (r *resolver) checkNameCase(plan *Plan) {
	confused := func(a, b string) bool { return strings.EqualFold(a, b) && !sameName(a, b) }
	refuse := func(name, other string) {
		r.fail(0, errcode.FeatureNotSupported, "the names \"%s\" and \"%s\" cannot be used together yet: not all members of the cluster distinguish them", name, other).
			WithHint("Finish the rolling upgrade; quorate status says which members hold it back.")
	}
	dropped := ""
	for _, e := range plan.edits {
		if e.relation == nil {
			dropped = e.name // RENAME TABLE drops the old name first
			continue
		}
		for _, other := range r.schema.Relations {
			if confused(e.name, other.Name) && !sameName(other.Name, dropped) {
				refuse(e.name, other.Name)
			}
		}
		for i, c := range e.relation.Columns {
			for _, other := range e.relation.Columns[:i] {
				if confused(c.Name, other.Name) {
					refuse(c.Name, other.Name)
				}
			}
		}
	}
}

// createTable plans CREATE TABLE. Each column gets a SQLite type, a CHECK for what its PostgreSQL type demands beyond
// that, and an entry in the type table.
func (r *resolver) createTable(s *createTable) *Plan {
	exists := r.newName(s.target, s.ifNotExists)
	if r.err != nil {
		return &Plan{}
	}
	if s.likes != nil && exists {
		return nothingToDo("CREATE TABLE", "relation", s.target.name, "already exists")
	} else if s.likes != nil {
		return r.createLike(s)
	}
	if len(s.columns) == 0 && r.allKnow(s.target.pos, "a table without columns") {
		s.columns = []columnDef{noColumnDef(s.target.pos)}
	}
	r.checkRowTypeName(s.target)
	r.stored = "a table's definition"
	if !r.loading {
		s.dropRedundantKeys()
	}
	t := r.newTable(s)
	if r.err != nil {
		return &Plan{}
	}
	if exists {
		return nothingToDo("CREATE TABLE", "relation", s.target.name, "already exists")
	}
	t.nameKeys()
	plan := r.schemaPlan("CREATE TABLE", t.print)
	plan.Warnings = s.warnings
	plan.creates(t.relation)
	for _, sequence := range t.sequences {
		plan.defines(sequence)
	}
	return plan
}

// newTable resolves a table definition.
type newTable struct {
	r        *resolver
	def      *createTable
	relation *Relation
	scope    *scope
	key      *constraint // the primary key
	// sequences are those of serial and identity columns.
	sequences []*SequenceChange
}

func (r *resolver) newTable(s *createTable) *newTable {
	t := &newTable{r: r, def: s, relation: &Relation{Name: s.target.name, WithoutRowid: s.withoutRowid}}
	for i := range s.columns {
		d := &s.columns[i]
		for _, c := range t.relation.Columns {
			if sameName(c.Name, d.name) {
				r.fail(d.pos, errcode.DuplicateColumn, "column \"%s\" specified more than once", d.name)
				return t
			}
		}
		r.storable(d.pos, d.name, d.typ)
		if pgtype.ElementOf(d.typ.OID) != 0 {
			r.needsArrays(d.pos)
		}
		r.knowsType(d.pos, d.typ)
		t.relation.Columns = append(t.relation.Columns, Column{Name: d.name, Hidden: d.name == NoColumn, Type: d.typ, Domain: d.domain})
	}
	t.primaryKey()
	r.chooseForms(t.relation, s.columns, s.constraints)
	t.scope = &scope{items: []*rangeItem{relationItem(t.relation, t.relation.Name)}, clause: "check constraints", bare: true}
	for i := range s.columns {
		t.column(i)
	}
	for i := range s.constraints {
		t.constraint(&s.constraints[i], nil)
	}
	t.numberColumns()
	return t
}

// primaryKey finds the primary key. If it is a serial column, it becomes SQLite's INTEGER PRIMARY KEY AUTOINCREMENT.
func (t *newTable) primaryKey() {
	r := t.r
	set := func(c *constraint, columns []nameAt) {
		if t.key != nil && r.err == nil {
			r.fail(c.pos, errcode.InvalidTableDefinition, "multiple primary keys for table \"%s\" are not allowed", t.relation.Name)
			return
		}
		t.key = c
		for i, n := range columns {
			k := t.find(n)
			if k == nil {
				return
			}
			if k.PrimaryKey > 0 {
				r.fail(n.pos, errcode.DuplicateColumn, "column \"%s\" appears twice in primary key constraint", n.name)
				return
			}
			k.PrimaryKey, k.NotNull = i+1, true
		}
	}
	for i := range t.def.columns {
		d := &t.def.columns[i]
		for j := range d.constraints {
			c := &d.constraints[j]
			switch c.kind {
			case "PRIMARY KEY":
				set(c, []nameAt{d.nameAt})
				if c.serial && !isInteger(d.typ.OID) {
					r.fail(c.pos, errcode.InvalidParameterValue, "identity column type must be smallint, integer, or bigint")
				}
			case "IDENTITY":
				if !isInteger(d.typ.OID) {
					r.fail(c.pos, errcode.InvalidParameterValue, "identity column type must be smallint, integer, or bigint")
				}
				d.serial = true
			case "NOT NULL":
				t.relation.Columns[i].NotNull = true
			}
		}
	}
	for i := range t.def.constraints {
		if c := &t.def.constraints[i]; c.kind == "PRIMARY KEY" {
			set(c, c.columns)
		}
	}
	t.serials()
	if t.def.withoutRowid && t.key == nil && r.err == nil {
		r.fail(t.def.target.pos, errcode.InvalidTableDefinition, "a table WITHOUT ROWID needs a primary key")
	}
}

func (t *newTable) serials() {
	for i := range t.def.columns {
		d := &t.def.columns[i]
		if !d.serial || t.r.err != nil {
			continue
		}
		if t.r.schema.Level >= feature.ClockReset && !d.isAutoincrement() {
			t.relation.Columns[i].NotNull = true
			continue // numberColumns
		}
		alone := t.key != nil && t.relation.Columns[i].PrimaryKey == 1 && (len(t.key.columns) <= 1)
		if !alone || t.def.withoutRowid {
			t.r.unsupported(d.pos, "a serial or identity column that is not the primary key by itself").
				WithHint("Make it the PRIMARY KEY.")
			return
		}
		t.relation.Columns[i].Identity = true
	}
}

func (t *newTable) find(n nameAt) *Column {
	for i := range t.relation.Columns {
		if sameName(t.relation.Columns[i].Name, n.name) {
			return &t.relation.Columns[i]
		}
	}
	t.r.fail(n.pos, errcode.UndefinedColumn, "column \"%s\" named in key does not exist", n.name)
	return nil
}

// column resolves a column's constraints.
func (t *newTable) column(i int) {
	d, col := &t.def.columns[i], &t.relation.Columns[i]
	for j := range d.constraints {
		t.constraint(&d.constraints[j], col)
	}
}

func (t *newTable) constraint(c *constraint, col *Column) {
	r := t.r
	if r.err != nil {
		return
	}
	switch c.kind {
	case "DEFAULT":
		if col.Identity {
			r.fail(c.pos, errcode.SyntaxError, "both default and identity specified for column \"%s\"", col.Name)
			return
		}
		c.x = r.defaultFor(c.x, col)
		if r.err == nil {
			col.Default = bareSQL(c.x)
		}
	case "GENERATED":
		x := r.expr(c.x, t.scope)
		item := t.scope.items[0]
		for k := range t.relation.Columns {
			if &t.relation.Columns[k] == col {
				x = r.assign(x, item, k)
			}
		}
		c.x, col.Generated = x, true
	case "CHECK":
		c.x = r.boolean(r.expr(c.x, t.scope), "CHECK")
		t.nameCheck(c, col)
	case "REFERENCES":
		t.reference(c)
		t.comparable(c, col)
	case "UNIQUE":
		for _, n := range c.columns {
			t.find(n)
		}
		if c.deferrable != "" && r.schema.Level < feature.ClockReset {
			r.unsupported(c.pos, "a deferrable constraint other than a foreign key")
		}
	}
}

// nameCheck gives an unnamed CHECK the name that PostgreSQL would choose (ChooseConstraintName), for error messages.
// It is table_column_check if the constraint belongs to a column or uses only one, otherwise table_check. A number is
// added if the name is taken.
func (t *newTable) nameCheck(c *constraint, col *Column) {
	if c.name != "" || t.r.err != nil {
		return
	}
	column := ""
	if used := columnsOf(c.x, nil); col != nil {
		column = col.Name
	} else if len(used) == 1 {
		column = used[0]
	}
	name := ObjectName(t.relation.Name, column, "check")
	taken := map[string]bool{}
	each := func(list []constraint) {
		for _, other := range list {
			taken[other.name] = true
		}
	}
	each(t.def.constraints)
	for _, d := range t.def.columns {
		each(d.constraints)
	}
	c.name = name
	for i := 1; taken[c.name]; i++ {
		c.name = name + strconv.Itoa(i)
	}
}

// columnsOf appends the names of the columns in e to names, without duplicates.
func columnsOf(e expr, names []string) []string {
	if ref, ok := e.(*columnRef); ok && ref.col != nil {
		for _, n := range names {
			if n == ref.col.name {
				return names
			}
		}
		return append(names, ref.col.name)
	}
	for _, child := range children(e) {
		names = columnsOf(child, names)
	}
	return names
}

// defaultFor resolves the DEFAULT of a column as an assignment to it.
func (r *resolver) defaultFor(x expr, col *Column) expr {
	sc := &scope{clause: "DEFAULT expressions"}
	r.inDefault = true
	defer func() { r.inDefault = false }()
	x = r.expr(x, sc)
	if r.err != nil {
		return x
	}
	item := &rangeItem{relation: &Relation{Name: "", Kind: View, Columns: []Column{*col}}}
	return r.assign(x, item, 0)
}

func bareSQL(e expr) string {
	p := printer{bare: true}
	p.expr(e)
	return string(p.buf)
}

// reference checks a foreign key against the referenced table.
func (t *newTable) reference(c *constraint) {
	r, ref := t.r, c.ref
	for _, n := range c.columns {
		t.find(n)
	}
	if r.err != nil {
		return
	}
	target := t.relation
	if x := ref.table; x.written {
		exists := func(name string) bool { return sameName(name, target.Name) || r.schema.taken(name) }
		x.name, x.written = r.schema.path.find(x.schema, x.name, exists), false
	}
	if !sameName(ref.table.name, t.relation.Name) {
		if r.loading && r.schema.find(ref.table.name) == nil {
			return // a later statement creates it
		}
		if target = r.relation(ref.table); target == nil {
			return
		}
	}
	if ref.full {
		r.allKnow(c.pos, "MATCH FULL")
	}
	if target.Kind != Table || r.schema.kindOf(target) == materializedView {
		r.fail(ref.table.pos, errcode.WrongObjectType, "referenced relation \"%s\" is not a table", ref.table.name)
		return
	}
	n := max(len(c.columns), 1)
	if ref.columns == nil {
		key := 0
		for _, col := range target.Columns {
			if col.PrimaryKey > 0 {
				key++
			}
		}
		switch {
		case key == 0:
			r.fail(ref.table.pos, errcode.UndefinedObject, "there is no primary key for referenced table \"%s\"", target.Name)
		case key != n:
			r.fail(ref.table.pos, errcode.InvalidForeignKey, "number of referencing and referenced columns for foreign key disagree")
		}
		return
	}
	if len(ref.columns) != n {
		r.fail(ref.table.pos, errcode.InvalidForeignKey, "number of referencing and referenced columns for foreign key disagree")
		return
	}
	for _, name := range ref.columns {
		found := false
		for _, col := range target.Columns {
			found = found || sameName(col.Name, name.name)
		}
		if !found {
			r.fail(name.pos, errcode.UndefinedColumn, "column \"%s\" referenced in foreign key constraint does not exist", name.name)
			return
		}
	}
	keys := target.DeferrableKeys()
	if target == t.relation {
		keys = t.deferrableKeys()
	}
	for _, key := range keys {
		if (&Constraint{References: plain(ref.columns)}).needs(&key) {
			r.fail(ref.table.pos, errcode.ObjectNotInPrerequisiteState, "cannot use a deferrable unique constraint for referenced table \"%s\"", target.Name)
			return
		}
	}
	if target != t.relation && !r.loading && !r.schema.hasKey(target, plain(ref.columns)) {
		r.fail(ref.table.pos, errcode.InvalidForeignKey, "there is no unique constraint matching given keys for referenced table \"%s\"", target.Name)
	}
}

// deferrableKeys returns what Relation.DeferrableKeys will return, without names.
func (t *newTable) deferrableKeys() (keys []Constraint) {
	add := func(list []constraint, column []string) {
		for i := range list {
			if c, ok := list[i].described(column); ok && list[i].deferrable != "" {
				keys = append(keys, c)
			}
		}
	}
	for i := range t.def.columns {
		add(t.def.columns[i].constraints, []string{t.def.columns[i].name})
	}
	add(t.def.constraints, nil)
	return keys
}

// createVirtual plans a full text index. All its columns are text.
func (r *resolver) createVirtual(s *createVirtual) *Plan {
	exists := r.newName(s.target, s.ifNotExists)
	if r.err != nil {
		return &Plan{}
	}
	if exists {
		return nothingToDo("CREATE VIRTUAL TABLE", "relation", s.target.name, "already exists")
	}
	rel := &Relation{Name: s.target.name, Kind: VirtualTable}
	for _, c := range s.columns {
		rel.Columns = append(rel.Columns, Column{Name: c.name, Type: pgtype.Of(pgtype.Text)})
	}
	rel.Columns = append(rel.Columns, Column{Name: rel.Name, Hidden: true}, Column{Name: "rank", Hidden: true, Type: pgtype.Of(pgtype.Float8)})
	r.contentTable(s)
	plan := r.schemaPlan("CREATE VIRTUAL TABLE", func(p *printer) {
		p.w("CREATE VIRTUAL TABLE ")
		p.ifNotExists(s.ifNotExists)
		p.name(s.target.name)
		p.w(" USING fts5(", strings.Join(s.arguments, ", "), ")")
	})
	plan.creates(rel)
	rel.Columns = append(rel.Columns, RowIDColumn())
	return plan
}

// contentTable checks the table that the option content of a full text index names. SQLite would report an error only
// when the index is used.
func (r *resolver) contentTable(s *createVirtual) {
	for i, argument := range s.arguments {
		l := lexer{src: argument}
		name, err := l.next()
		equals, err2 := l.next()
		table, err3 := l.next()
		if err != nil || err2 != nil || err3 != nil || !name.is("content") || !equals.isOp("=") || table.text == "" {
			continue
		}
		if stored := beside(s.target.name, table.text); stored != table.text {
			table.text, s.arguments[i] = stored, "content="+quoteText(stored)
		}
		switch {
		case systemName(table.text):
			r.fail(s.target.pos, errcode.InsufficientPrivilege, "permission denied for table %s", table.text)
		case r.schema.find(table.text) == nil:
			r.fail(s.target.pos, errcode.UndefinedTable, "relation \"%s\" does not exist", table.text).
				WithHint("The option content names the table that holds the texts.")
		}
	}
}

func (p *printer) ifNotExists(yes bool) {
	if yes {
		p.w("IF NOT EXISTS ")
	}
}

func (r *resolver) createView(s *createView) *Plan {
	r.place(s.target)
	old := r.schema.find(s.target.name)
	r.newName(s.target, s.replace && old != nil)
	if r.err != nil {
		return &Plan{}
	}
	r.stored = "a view"
	cols := r.query(s.query, nil)
	if r.err != nil {
		return &Plan{}
	}
	if len(s.columns) > len(cols) {
		r.fail(s.columns[len(cols)].pos, errcode.SyntaxError, "CREATE VIEW specifies more column names than columns")
		return &Plan{}
	}
	rel := &Relation{Name: s.target.name, Kind: View}
	for i, c := range cols {
		if i < len(s.columns) {
			c.name = s.columns[i].name
		}
		for _, other := range rel.Columns {
			if sameName(other.Name, c.name) {
				r.fail(s.target.pos, errcode.DuplicateColumn, "column \"%s\" specified more than once", c.name)
				return &Plan{}
			}
		}
		if c.typ.OID == pgtype.Unknown {
			c.typ = pgtype.Of(pgtype.Text)
		}
		rel.Columns = append(rel.Columns, Column{Name: c.name, Type: viewColumnType(c.typ), Domain: c.domain})
	}
	plan := r.schemaPlan("CREATE VIEW", func(p *printer) {
		p.named = true
		p.w("CREATE VIEW ")
		p.name(rel.Name)
		p.w(" (")
		writeList(p, rel.Columns, func(c Column) { p.name(c.Name) })
		p.w(") AS ")
		p.query(s.query, false)
	})
	plan.creates(rel)
	r.keepSource(s, rel, plan)
	if old != nil {
		return r.replaceView(s.target.pos, old, rel, plan)
	}
	return plan
}

// creates adds what creating a relation changes in the type table and the schema.
func (p *Plan) creates(rel *Relation) {
	for _, c := range rel.Columns {
		if c.Type.OID != 0 {
			p.Types = append(p.Types, TypeChange{Op: SetType, Relation: rel.Name, Column: c.Name, Type: c.Declared()})
		}
	}
	rel.ReadDeclaration(p.SQL)
	p.edits = []edit{{rel.Name, rel}}
}
