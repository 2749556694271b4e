package catalog

import (
	"cmp"
	"fmt"
	"math"
	"slices"
	"strconv"
	"strings"
	"sync"

	"github.com/quorate/quorate/internal/value"
	"github.com/quorate/quorate/sqlplan"
	"github.com/quorate/quorate/sqlplan/pgtype"
)

// userRelations inserts the relations of the schema, with their constraints, indexes and triggers.
func (f *filler) userRelations(objects []Object) {
	indexes, triggers := make(map[string][]*Object), make(map[string][]*Object) // by folded name of the table
	for i := range objects {
		o := &objects[i]
		switch r := f.schema.Relations[sqlplan.FoldName(o.Name)]; {
		case o.Trigger:
			triggers[sqlplan.FoldName(o.Table)] = append(triggers[sqlplan.FoldName(o.Table)], o)
		case r != nil && r.Kind == sqlplan.Index && o.SQL != "":
			indexes[sqlplan.FoldName(o.Table)] = append(indexes[sqlplan.FoldName(o.Table)], o)
		}
	}
	relations := slices.Clone(objects)
	relations = slices.DeleteFunc(relations, func(o Object) bool {
		r := f.schema.Relations[sqlplan.FoldName(o.Name)]
		return o.Trigger || r == nil || r.Kind == sqlplan.Index || f.schema.Hidden(r)
	})
	definitions := f.define(relations)
	for i := range relations {
		o := &relations[i]
		key := sqlplan.FoldName(o.Name)
		f.relation(f.schema.Relations[key], o, definitions[i](), indexes[key], triggers[key])
	}
	f.sequences()
}

// define returns the definitions of relations. They are read ahead on another goroutine, because they are a third of the
// work.
func (f *filler) define(relations []Object) []func() sqlplan.Definition {
	definitions := make([]func() sqlplan.Definition, len(relations))
	for i := range relations {
		o := &relations[i]
		definitions[i] = sync.OnceValue(func() sqlplan.Definition {
			r := f.schema.Relations[sqlplan.FoldName(o.Name)]
			if r.Kind == sqlplan.VirtualTable {
				return sqlplan.Definition{}
			}
			return f.schema.Define(r, o.SQL)
		})
	}
	ahead(func() {
		for _, definition := range definitions {
			definition()
		}
	})
	return definitions
}

// table is a relation whose rows are being inserted.
type table struct {
	*sqlplan.Relation
	def sqlplan.Definition
	// automatic is the number of indexes that SQLite has made for constraints, so far.
	automatic int
}

// number returns the attnum of a column, 0 if there is none.
func (t *table) number(column string) int64 {
	for i := range t.Columns {
		if sqlplan.FoldName(t.Columns[i].Name) == sqlplan.FoldName(column) {
			return int64(i + 1)
		}
	}
	return 0
}

func (t *table) numbers(columns []string) []value.Value {
	list := make([]value.Value, len(columns))
	for i, c := range columns {
		list[i] = value.Int(t.number(c))
	}
	return list
}

func (f *filler) relation(r *sqlplan.Relation, o *Object, def sqlplan.Definition, indexes, triggers []*Object) {
	t := &table{Relation: r, def: def}
	kind, am := "r", int64(heapOID)
	query, filled := f.schema.QueryOf(r)
	if query != nil {
		kind, t.def = "m", f.schema.DefinitionOf(query)
	} else if r.Kind == sqlplan.View {
		kind, am = "v", 0
	}
	if kind != "r" {
		rule := f.ownOID(t, 0, false)
		f.depends(pgRewriteOID, rule, int64(r.OID), 0, "i")
		for _, used := range t.def.Reads { // pg_dump creates them before the view
			f.depends(pgRewriteOID, rule, int64(used.OID), 0, "n")
		}
		var updatable []value.Value
		for _, n := range f.schema.UpdatableColumns(r) {
			updatable = append(updatable, value.Int(int64(n)))
		}
		f.insert("pg_rewrite", "quorate_updatable, oid, rulename, ev_class, ev_type, ev_enabled, is_instead, quorate_definition", pgtype.StoredArray(updatable),
			value.Int(rule), value.String("_RETURN"), value.Int(int64(r.OID)), value.String("1"), value.String("O"), value.Bool(true), texts(t.def.Query))
	}
	f.describe(pgClassOID, int64(t.OID), 0, t.Name, "relation", "")
	if kind != "v" {
		f.systemColumns(r.OID)
	}
	columns := f.columns(t)
	checks, indexed, references := 0, len(indexes) > 0, false
	names := sqlplan.ConstraintNames(t.Name, t.def.Constraints)
	for i := range t.def.Constraints {
		c := &t.def.Constraints[i]
		f.constraint(t, c, t.constraintPlace(i), names[i])
		checks += count(c.Kind == 'c')
		indexed = indexed || c.Kind == 'p' || c.Kind == 'u'
		references = references || c.Kind == 'f'
	}
	for _, index := range indexes {
		f.declaredIndex(t, index)
	}
	calling := f.schema.Routines.TriggersOn(r.Name)
	for _, trigger := range calling {
		f.routineTrigger(t, trigger)
	}
	for _, trigger := range triggers {
		f.trigger(t, trigger)
	}
	f.insert("pg_class", "reltype, "+classColumns, value.Int(int64(r.RowType())),
		value.Int(int64(r.OID)), value.String(r.Name), value.Int(publicOID), value.Int(ownerOID), value.Int(am),
		value.Int(fileNode(r)), value.Float(-1), value.Bool(indexed), value.String("p"), value.String(kind), value.Int(int64(columns)), value.Int(int64(checks)),
		value.Bool(kind != "r"), value.Bool(references || len(triggers)+len(calling) > 0), value.Bool(filled || query == nil), value.String(replicaIdentity(r)), value.String(r.Name))
}

func count(yes bool) int {
	if yes {
		return 1
	}
	return 0
}

func fileNode(r *sqlplan.Relation) int64 {
	if r.Kind == sqlplan.View {
		return 0
	}
	return int64(r.OID)
}

func replicaIdentity(r *sqlplan.Relation) string {
	if r.Kind == sqlplan.View {
		return "n"
	}
	return "d"
}

// columns inserts the columns with their defaults, and returns their number.
func (f *filler) columns(t *table) int {
	n := 0
	for i := range t.Columns {
		c := &t.Columns[i]
		if c.Hidden {
			continue
		}
		n++
		identity, generated := "", ""
		def, hasDefault := t.def.Defaults[c.Name]
		sequence := f.schema.SequenceOf(c)
		if sequence != nil && sequence.Sequence.IdentityOf(t.Name, c.Name) {
			identity, hasDefault = sequence.Sequence.Identity, false
		}
		if sequence != nil && hasDefault {
			f.depends(pgAttrdefOID, 1<<31-f.defaults-1, int64(sequence.OID), 0, "n")
		}
		switch {
		case c.Identity && t.def.Serial:
			name, sequence := f.sequence(t, c, n, "a")
			next := "nextval('" + strings.ReplaceAll(sqlplan.Qualified(name), "'", "''") + "'::regclass)"
			def, hasDefault = sqlplan.Text{Plain: next, Pretty: next}, true
			f.depends(pgAttrdefOID, 1<<31-f.defaults-1, sequence, 0, "n")
		case c.Identity:
			identity = "d"
			f.sequence(t, c, n, "i")
		}
		if c.Generated {
			generated = "s"
		}
		f.attribute(int64(t.OID), n, c.Name, declaredType(c), c.NotNull, identity, generated, hasDefault)
		if collation := f.collations[t.def.Collations[c.Name]]; collation != 0 {
			f.exec(fmt.Sprintf("UPDATE pg_attribute SET attcollation = %d WHERE attrelid = %d AND attnum = %d", collation, t.OID, n))
		}
		f.describe(pgClassOID, int64(t.OID), n, t.Name, "column", c.Name)
		if hasDefault {
			f.defaults++
			f.insert("pg_attrdef", "oid, adrelid, adnum, adbin", value.Int(1<<31-f.defaults), value.Int(int64(t.OID)), value.Int(int64(n)), texts(def))
		}
	}
	return n
}

// sequence inserts a sequence for a column that SQLite numbers, and returns its name and id. kind is that of pg_depend.
func (f *filler) sequence(t *table, c *sqlplan.Column, number int, kind string) (name string, oid int64) {
	name = f.schema.Namespaces.Of(t.Name).Stored(sqlplan.ObjectName(t.Name, c.Name, "seq"))
	for i := 1; f.schema.Relations[sqlplan.FoldName(name)] != nil; i++ {
		name = f.schema.Namespaces.Of(t.Name).Stored(sqlplan.ObjectName(t.Name, c.Name, "seq"+strconv.Itoa(i)))
	}
	oid = f.ownOID(t, sequencePlace, true)
	most := int64(math.MaxInt64)
	switch c.Type.OID {
	case pgtype.Int2:
		most = math.MaxInt16
	case pgtype.Int4:
		most = math.MaxInt32
	}
	f.insertSequence(oid, &sqlplan.Sequence{Name: name, Type: c.Type.OID, Start: 1, Increment: 1, Min: 1, Max: most, Cache: 1})
	f.depends(pgClassOID, oid, int64(t.OID), number, kind)
	return name, oid
}

// depends inserts that an object depends on a relation, or on its column number.
func (f *filler) depends(class, oid, relation int64, column int, kind string) {
	f.insert("pg_depend", "classid, objid, refclassid, refobjid, refobjsubid, deptype", value.Int(class), value.Int(oid),
		value.Int(pgClassOID), value.Int(relation), value.Int(int64(column)), value.String(kind))
}

// texts returns the stored form of the plain and the pretty form.
func texts(t sqlplan.Text) value.Value {
	if t == (sqlplan.Text{}) {
		return value.Value{}
	}
	return pgtype.StoredArray([]value.Value{value.String(t.Plain), value.String(t.Pretty)})
}

// both returns both forms, each with f applied.
func both(t sqlplan.Text, f func(string) string) sqlplan.Text {
	return sqlplan.Text{Plain: f(t.Plain), Pretty: f(t.Pretty)}
}

// free returns a name that is not used, and uses it: the one that is wanted, or that with a number.
func free(want string, used map[string]bool) string {
	name := want
	for i := 1; used[name]; i++ {
		name = want + strconv.Itoa(i)
	}
	used[name] = true
	return name
}

// describe notes that an object, or the column sub of a relation, can have a comment.
func (f *filler) describe(class, oid int64, sub int, relation, typ, name string) {
	f.described = append(f.described, describable{Comment{Relation: sqlplan.FoldName(relation), Type: typ, Name: name}, described{class, oid, sub}})
}

const constraintColumns = "oid, conname, connamespace, contype, condeferrable, condeferred, convalidated, conrelid, conindid, confrelid, " +
	"confupdtype, confdeltype, confmatchtype, conislocal, connoinherit, conkey, confkey, conpfeqop, conppeqop, conffeqop, conbin, quorate_definition"

func (f *filler) constraint(t *table, c *sqlplan.Constraint, place int, name string) {
	oid := f.ownOID(t, place, false)
	f.describe(pgConstraintOID, oid, 0, t.Name, "constraint", name)
	var index, referenced int64
	var conbin, confkey, operators value.Value
	onUpdate, onDelete, match := " ", " ", " "
	var def sqlplan.Text
	switch c.Kind {
	case 'c':
		conbin = texts(c.Check)
		def = both(c.Check, func(s string) string { return "CHECK (" + s + ")" })
	case 'p', 'u':
		word := "UNIQUE"
		if c.Kind == 'p' {
			word = "PRIMARY KEY"
		}
		text := word + " (" + names(c.Columns) + ")" + deferral(c)
		def = sqlplan.Text{Plain: text, Pretty: text}
		index = f.ownOID(t, place, true)
		f.describe(pgClassOID, index, 0, t.Name, "index", name)
		keys := make([]sqlplan.IndexKey, len(c.Columns))
		for k, column := range c.Columns {
			keys[k].Column = column
		}
		f.index(t, index, name, t.automaticIndex(c), sqlplan.IndexDefinition{Unique: true, Method: "btree", Keys: keys}, c.Kind == 'p', !c.Deferrable)
	case 'f':
		other := f.schema.Relations[sqlplan.FoldName(c.Table)]
		if other == nil {
			return
		}
		to := &table{Relation: other}
		if c.References == nil {
			c.References = primaryKey(other)
		}
		referenced, confkey = int64(other.OID), pgtype.StoredArray(to.numbers(c.References))
		onUpdate, onDelete, match = string(c.OnUpdate), string(c.OnDelete), "s"
		if c.MatchFull {
			match = "f"
		}
		operators = f.equality(t, c.Columns)
		text := foreignKey(c, other)
		def = sqlplan.Text{Plain: text, Pretty: text}
	}
	if c.NotValid {
		def = both(def, func(s string) string { return s + " NOT VALID" })
	}
	f.insert("pg_constraint", constraintColumns, value.Int(oid), value.String(name), value.Int(publicOID), value.String(string(c.Kind)),
		value.Bool(c.Deferrable), value.Bool(c.Deferred), value.Bool(!c.NotValid), value.Int(int64(t.OID)), value.Int(index), value.Int(referenced),
		value.String(onUpdate), value.String(onDelete), value.String(match), value.Bool(true), value.Bool(c.Kind != 'c'),
		pgtype.StoredArray(t.numbers(c.Columns)), confkey, operators, operators, operators, conbin, texts(def))
}

// automaticIndex returns the name of the index that SQLite has made for a constraint, "" if the rowid is the key.
func (t *table) automaticIndex(c *sqlplan.Constraint) string {
	if c.Kind == 'p' && (t.WithoutRowid || t.RowidAlias() >= 0) {
		return ""
	}
	t.automatic++
	return "sqlite_autoindex_" + t.Name + "_" + strconv.Itoa(t.automatic)
}

func primaryKey(r *sqlplan.Relation) []string {
	var key []string
	for n := 1; ; n++ {
		found := false
		for i := range r.Columns {
			if r.Columns[i].PrimaryKey == n {
				key, found = append(key, r.Columns[i].Name), true
			}
		}
		if !found {
			return key
		}
	}
}

// foreignKey returns the definition of a foreign key.
func foreignKey(c *sqlplan.Constraint, other *sqlplan.Relation) string {
	s := "FOREIGN KEY (" + names(c.Columns) + ") REFERENCES " + sqlplan.Qualified(other.Name) + "(" + names(c.References) + ")"
	if c.MatchFull {
		s += " MATCH FULL"
	}
	if a := sqlplan.ActionWords[c.OnUpdate]; a != "" {
		s += " ON UPDATE " + a
	}
	if a := sqlplan.ActionWords[c.OnDelete]; a != "" {
		s += " ON DELETE " + a
	}
	return s + deferral(c)
}

func deferral(c *sqlplan.Constraint) (s string) {
	if c.Deferrable {
		s += " DEFERRABLE"
	}
	if c.Deferred {
		s += " INITIALLY DEFERRED"
	}
	return s
}

func names(columns []string) string {
	quoted := make([]string, len(columns))
	for i, c := range columns {
		quoted[i] = sqlplan.QuoteIdentifier(c)
	}
	return strings.Join(quoted, ", ")
}

// declaredIndex inserts an index that CREATE INDEX made.
func (f *filler) declaredIndex(t *table, o *Object) {
	f.describe(pgClassOID, int64(o.OID), 0, o.Name, "relation", "")
	f.index(t, int64(o.OID), o.Name, o.Name, f.schema.Define(t.Relation, o.SQL).Index, false, true)
}

const indexColumns = "indexrelid, indrelid, indnatts, indnkeyatts, indisunique, indisprimary, indimmediate, indisvalid, indisready, indislive, " +
	"indkey, indcollation, indclass, indoption, indexprs, indpred, quorate_columns, quorate_definition"

// index inserts an index, whose name in SQLite is storage, as a relation, with its columns.
func (f *filler) index(t *table, oid int64, name, storage string, def sqlplan.IndexDefinition, primary, immediate bool) {
	var numbers, collations, classes, options, columns, prettyColumns, expressions []value.Value
	var plain, pretty []string
	used := make(map[string]bool)
	for i, key := range def.Keys {
		n := t.number(key.Column)
		typ := pgtype.Of(key.Type)
		text, column := sqlplan.Text{Plain: sqlplan.QuoteIdentifier(key.Column), Pretty: sqlplan.QuoteIdentifier(key.Column)}, key.Column
		if n > 0 {
			typ = columnType(&t.Columns[n-1])
		} else {
			if key.Type == 0 {
				typ = pgtype.Of(pgtype.Text)
			}
			if text = key.Expr; !key.Call {
				text = both(text, func(s string) string { return "(" + s + ")" })
			}
			if column = key.Name; column == "" {
				column = "expr"
			}
			expressions = append(expressions, value.String(key.Expr.Plain))
		}
		column = free(column, used)
		option := int64(0)
		columns, prettyColumns = append(columns, value.String(text.Plain)), append(prettyColumns, value.String(text.Pretty))
		if key.Collation != "" && key.Collation != t.def.Collations[key.Column] {
			text = both(text, func(s string) string { return s + " COLLATE " + sqlplan.QuoteIdentifier(key.Collation) })
		}
		class, isDefault := f.class(def.Method, key.Class, typ.OID)
		if !isDefault {
			text = both(text, func(s string) string { return s + " " + f.schema.BuiltInName(t.Relation, key.Class) })
		}
		if key.Desc {
			option = 3 // and NULLs first
			text = both(text, func(s string) string { return s + " DESC" })
		}
		if key.Nulls {
			option ^= 2
			word := " NULLS FIRST"
			if key.Desc {
				word = " NULLS LAST"
			}
			text = both(text, func(s string) string { return s + word })
		}
		plain, pretty = append(plain, text.Plain), append(pretty, text.Pretty)
		numbers = append(numbers, value.Int(n))
		f.attribute(oid, i+1, column, typ, false, "", "", false)
		if i >= len(def.Keys)-def.Included {
			continue
		}
		collations = append(collations, value.Int(cmp.Or(f.collations[key.Collation], f.collations[t.def.Collations[key.Column]], f.types[typ.OID].collation.Int())))
		classes = append(classes, value.Int(class))
		options = append(options, value.Int(option))
	}
	create := "CREATE "
	if def.Unique {
		create += "UNIQUE "
	}
	create += "INDEX " + sqlplan.QuoteIdentifier(name) + " ON "
	keys := len(def.Keys) - def.Included
	using := func(columns []string) string {
		text := " USING " + def.Method + " (" + strings.Join(columns[:keys], ", ") + ")"
		if def.Included > 0 {
			text += " INCLUDE (" + strings.Join(columns[keys:], ", ") + ")"
		}
		return text
	}
	whole := sqlplan.Text{Plain: create + f.schema.Namespaces.FullName(t.Name) + using(plain), Pretty: create + sqlplan.Qualified(t.Name) + using(pretty)}
	var predicate value.Value
	if def.Where != (sqlplan.Text{}) {
		predicate = texts(def.Where)
		whole.Plain += " WHERE " + def.Where.Plain
		whole.Pretty += " WHERE " + def.Where.Pretty
	}
	var expressionList value.Value
	if expressions != nil {
		list := make([]string, len(expressions))
		for i, e := range expressions {
			list[i] = e.Text()
		}
		text := strings.Join(list, ", ")
		expressionList = texts(sqlplan.Text{Plain: text, Pretty: text})
	}
	f.insert("pg_index", indexColumns, value.Int(oid), value.Int(int64(t.OID)), value.Int(int64(len(def.Keys))), value.Int(int64(keys)),
		value.Bool(def.Unique), value.Bool(primary), value.Bool(immediate), value.Bool(true), value.Bool(true), value.Bool(true),
		pgtype.StoredArray(numbers), pgtype.StoredArray(collations), pgtype.StoredArray(classes), pgtype.StoredArray(options), expressionList, predicate,
		pgtype.StoredArray(append(columns, prettyColumns...)), texts(whole))
	f.insert("pg_class", classColumns+", relpages", value.Int(oid), value.String(name), value.Int(publicOID), value.Int(ownerOID), value.Int(indexMethods[def.Method]),
		value.Int(oid), value.Float(0), value.Bool(false), value.String("p"), value.String("i"), value.Int(int64(len(def.Keys))), value.Int(0),
		value.Bool(false), value.Bool(false), value.Bool(true), value.String("n"), value.String(storage), value.Int(1))
}

func (f *filler) trigger(t *table, o *Object) {
	f.describe(pgTriggerOID, int64(o.OID), 0, t.Name, "trigger", o.Name)
	def := f.schema.Define(t.Relation, o.SQL).Trigger
	typ := triggerBits["ROW"] + triggerBits[def.Event] + triggerBits[def.Timing]
	head := "CREATE TRIGGER " + sqlplan.QuoteIdentifier(o.Name) + " " + def.Timing + " " + def.Event
	if def.Columns != nil {
		head += " OF " + names(def.Columns)
	}
	rest := " FOR EACH ROW "
	whole := sqlplan.Text{Plain: head + " ON " + f.schema.Namespaces.FullName(t.Name) + rest, Pretty: head + " ON " + sqlplan.Qualified(t.Name) + rest}
	var condition value.Value
	if def.When != (sqlplan.Text{}) {
		condition = texts(def.When)
		whole.Plain += "WHEN (" + def.When.Plain + ") "
		whole.Pretty += "WHEN (" + def.When.Pretty + ") "
	}
	whole = both(whole, func(s string) string { return s + def.Body })
	f.insert("pg_trigger", "oid, tgrelid, tgname, tgtype, tgenabled, tgattr, tgqual, quorate_definition", value.Int(int64(o.OID)), value.Int(int64(t.OID)),
		value.String(o.Name), value.Int(typ), value.String("O"), pgtype.StoredArray(t.numbers(def.Columns)), condition, texts(whole))
}
