package sqlplan

import (
	"strconv"
	"strings"

	"github.com/quorate/quorate/internal/errcode"
	"github.com/quorate/quorate/internal/feature"
	"github.com/quorate/quorate/internal/value"
	"github.com/quorate/quorate/sqlplan/pgtype"
)

// changesSequence reports whether a function changes a sequence, so that a query that calls it goes through the log.
func changesSequence(function string) bool { return function == "nextval" || function == "setval" }

// sequenceArguments are the least and the greatest number of arguments.
var sequenceArguments = map[string][2]int{"nextval": {1, 1}, "currval": {1, 1}, "setval": {2, 3}, "lastval": {0, 0}}

// sequenceFunction resolves nextval(), currval(), setval() and lastval(). It returns nil if the number of arguments is wrong.
func (r *resolver) sequenceFunction(x *call, sc *scope) expr {
	n, limits := len(x.args), sequenceArguments[x.name]
	if x.star || n < limits[0] || n > limits[1] {
		return nil
	}
	if !r.allKnow(x.pos, x.name+"()") {
		return x
	}
	if r.stored == "a view" {
		r.unsupported(x.pos, "%s() in a view", x.name)
		return x
	}
	bigint := node{x.pos, pgtype.Of(pgtype.Int8)}
	if x.name == "lastval" {
		return &emitCall{node: bigint, name: "lastval", args: []expr{r.sessionNumbers(x.pos)}}
	}
	key, name := r.sequenceArgument(x.args[0], sc)
	if x.name == "currval" {
		return &emitCall{node: bigint, name: "currval", args: []expr{key, name, r.sessionNumbers(x.pos)}}
	}
	if isNullConstant(key) {
		key = &emitCall{node: node{x.pos, pgtype.Of(pgtype.Text)}, name: "q_sequence", args: []expr{name}}
	}
	r.volatile, r.sequenced, r.acts = true, true, true
	if x.name == "nextval" {
		r.draws = true
		return nextvalOf(x.pos, key)
	}
	to := r.coerce(r.expr(x.args[1], sc), pgtype.Of(pgtype.Int8), implicit)
	called := expr(&constant{node: node{x.pos, boolType()}, val: value.Bool(true)})
	if n == 3 {
		called = r.boolean(r.expr(x.args[2], sc), "setval")
	}
	return &emitCall{node: bigint, name: "setval", args: []expr{key, to, called}}
}

// sessionNumbers returns what the session has got from sequences. In a definition it is not known: there currval() and
// lastval() know what the command has got.
func (r *resolver) sessionNumbers(pos int) expr {
	if r.stored != "" {
		return &constant{node: node{pos, pgtype.Of(pgtype.Text)}}
	}
	return r.session(pos, SequenceNumbers)
}

// sequenceArgument resolves an argument of type regclass. key is a constant if the sequence is known now; otherwise it is
// NULL, and the function finds the sequence by its name or object id.
func (r *resolver) sequenceArgument(x expr, sc *scope) (key, name expr) {
	pos := x.base().pos
	null := &constant{node: node{pos, pgtype.Of(pgtype.Text)}}
	for {
		c, ok := x.(*cast)
		if !ok || c.to.OID != pgtype.RegClass && !isText(c.to.OID) {
			break
		}
		x = c.x
	}
	if c, ok := x.(*call); ok && c.name == "pg_get_serial_sequence" && len(c.args) == 2 {
		if owned := r.serialSequence(c); owned != nil {
			return text(pos, owned.Key), text(pos, owned.Name)
		}
	}
	if c, ok := x.(*constant); ok && c.val.Kind() == value.Text {
		if q := r.sequenceByText(pos, c.val.Text()); q != nil {
			return text(pos, q.Key), text(pos, q.Name)
		}
		return null, null
	}
	x = r.expr(x, sc)
	if t := x.base().typ.OID; !isInteger(t) && t != pgtype.OID && t != pgtype.RegClass {
		x = r.storedNames(r.coerce(x, pgtype.Of(pgtype.Text), implicit))
	}
	return null, x
}

// serialSequence returns the sequence that pg_get_serial_sequence() names, if its arguments are constants; nil if there is none.
func (r *resolver) serialSequence(x *call) *Sequence {
	table, ok := x.args[0].(*constant)
	column, ok2 := x.args[1].(*constant)
	if !ok || !ok2 || table.val.Kind() != value.Text || column.val.Kind() != value.Text {
		return nil
	}
	t := r.nameInText(x.args[0].base().pos, table.val.Text())
	if t == nil {
		return nil
	}
	rel := r.relation(t)
	if rel == nil {
		return nil
	}
	owned := r.schema.owned(rel.Name, column.val.Text())
	if len(owned) == 0 {
		return nil
	}
	return owned[0].Sequence
}

// nameInText reads a name that is written in a string, such as 'public."Order_id_seq"'.
func (r *resolver) nameInText(pos int, s string) *tableRef {
	p := newParser(s)
	t := p.tableName()
	p.end()
	if t.pos = pos; p.err != nil {
		r.fail(pos, errcode.Code("42602"), "invalid name syntax")
		return nil
	}
	return t
}

// sequenceByText finds the sequence that a string names.
func (r *resolver) sequenceByText(pos int, s string) *Sequence {
	t := r.nameInText(pos, s)
	if t == nil {
		return nil
	}
	if r.locate(t) == nil && !r.schema.taken(t.name) {
		if rel := r.numberedBySQLite(t.name); rel != nil && !r.loading {
			r.fail(pos, errcode.FeatureNotSupported, "the sequence \"%s\" cannot be used: SQLite numbers the rows of \"%s\"", t.name, rel.Name).
				WithDetail("The table was created with AUTOINCREMENT, or by version 0.1.0.").
				WithHint("INSERT … RETURNING returns the numbers.")
			return nil
		}
		if r.loading && r.stored != "" { // a later statement creates it
			return &Sequence{Key: FoldName(t.name), Name: t.name}
		}
	}
	if rel := r.sequenceNamed(t); rel != nil {
		return rel.Sequence
	}
	return nil
}

// numberedBySQLite returns the table whose AUTOINCREMENT column the catalogue shows with a sequence of the name, nil if there is none.
func (r *resolver) numberedBySQLite(sequence string) *Relation {
	if !strings.Contains(sequence, "_seq") {
		return nil
	}
	for _, rel := range r.schema.Relations {
		for i := range rel.Columns {
			if c := &rel.Columns[i]; c.Identity && sameName(beside(rel.Name, ObjectName(rel.Name, c.Name, "seq")), sequence) {
				return rel
			}
		}
	}
	return nil
}

// shownSequence returns a sequence without a key if the name is that of numberedBySQLite, else nil. pg_dump reads it.
func (r *resolver) shownSequence(t *tableRef) *Relation {
	if r.locate(t) != nil {
		return nil
	}
	table := r.numberedBySQLite(t.name)
	if table == nil {
		return nil
	}
	r.tables = true
	return (&Sequence{Name: t.name, Table: table.Name}).Relation(0)
}

// highestNumber returns a subquery with the state of a table's numbers, as a sequence would have it.
func (r *resolver) highestNumber(table string) string {
	numbers := "SELECT max(" + quoteName(r.schema.find(table).primaryKey()[0]) + ") AS n FROM main." + quoteName(table)
	if r.schema.find("sqlite_sequence") != nil {
		numbers += " UNION ALL SELECT seq FROM main.sqlite_sequence WHERE name = " + quoteText(table)
	}
	return "(SELECT ifnull(max(n), 1) AS last, count(*) > 0 AS called FROM (" + numbers + ") WHERE n > 0)"
}

// sequenceRef resolves a sequence in FROM: its state as a row.
func (r *resolver) sequenceRef(x *tableRef, rel *Relation, sc *scope) fromItem {
	if r.write || r.stored != "" {
		r.unsupported(x.pos, "reading the sequence \"%s\" in a statement that writes, or in a definition,", rel.Name)
		return x
	}
	r.local = true
	name := x.alias
	if name == "" {
		name = BareName(x.name)
	}
	state := "main._quorate_sequences WHERE key = " + quoteText(rel.Sequence.Key)
	if rel.Sequence.Key == "" {
		state = r.highestNumber(rel.Sequence.Table)
	}
	of := func(column string) string { return "(SELECT " + column + " FROM " + state + ")" }
	sub := &subqueryRef{pos: x.pos, alias: name, columns: x.columns, sub: &query{pos: x.pos, core: &selectCore{pos: x.pos, items: []selectItem{
		{x: &rawSQL{node: node{x.pos, rel.Columns[0].Type}, sql: of("last")}, alias: rel.Columns[0].Name},
		{x: integer(x.pos, 0), alias: rel.Columns[1].Name},
		{x: &rawSQL{node: node{x.pos, rel.Columns[2].Type}, sql: of("called")}, alias: rel.Columns[2].Name},
	}}}}
	fromItem := r.addSubquery(sub, r.query(sub.sub, sc.parent), sc)
	if sub.item != nil {
		sub.item.tableOID = rel.OID
	}
	return fromItem
}

// SequenceStorage begins pg_class.quorate_storage of a sequence. Its key follows.
const SequenceStorage = "sequence "

// lastNumber returns the last number of the sequence with an object id, NULL if it has given none. The catalogue does not have
// it, because it changes without the schema.
func (r *resolver) lastNumber(pos int, oid expr) expr {
	bigint := node{pos, pgtype.Of(pgtype.Int8)}
	if r.schema.Level < feature.ClockReset {
		return &constant{node: bigint}
	}
	return &insertion{node: bigint, x: oid, parts: []string{
		"(SELECT CASE WHEN q.called THEN q.last END FROM pg_catalog.pg_class c JOIN main._quorate_sequences q ON q.key = substr(c.quorate_storage, " +
			strconv.Itoa(len(SequenceStorage)+1) + ") WHERE c.relkind = 'S' AND c.oid = ", ")"}}
}

// sequenceCall shows nextval() or currval() of a sequence that the stored call names by its key.
func (d *shower) sequenceCall(x *call) shown {
	out := shown{typ: pgtype.Int8, name: x.name, call: true}
	key, ok := x.args[0].(*constant)
	if !ok {
		return d.fail()
	}
	name := key.val.Text()
	if rel := d.schema.SequenceByKey(name); rel != nil {
		name = rel.Name
	}
	out.text = x.name + "('" + strings.ReplaceAll(Qualified(name), "'", "''") + "'::regclass)"
	return out
}
