package sqlfsm

import (
	"slices"
	"strings"

	"github.com/quorate/quorate/internal/errcode"
	"github.com/quorate/quorate/internal/sqlite"
	"github.com/quorate/quorate/internal/value"
	"github.com/quorate/quorate/sqlplan"
	"github.com/quorate/quorate/sqlplan/pgtype"
)

// violations makes PostgreSQL's errors of SQLite's violated constraints. It remembers the tables that it has described.
type violations struct{ tables map[string]*sqlplan.Relation }

func (x *violations) forget() { x.tables = nil }

// translate handles the SQLITE_CONSTRAINT codes. As in package errors.go, other errors than *errcode.Error are the node's.
func (x *violations) translate(c *connection, p *prepared, e *sqlite.Error) error {
	_, what, _ := strings.Cut(e.Message, " constraint failed: ")
	if what == "" && p != nil {
		what = p.target + ".rowid" // of a full text index, which tells no names
	}
	switch e.Code {
	case sqlite.ConstraintUnique, sqlite.ConstraintPrimaryKey, sqlite.ConstraintRowID:
		return x.unique(c, p, e, what)
	case sqlite.ConstraintNotNull:
		name, column, _ := strings.Cut(what, ".")
		t, err := x.table(c, name)
		if err != nil {
			return err
		}
		return nullViolation(name, column).WithDetail("%s", failingRow(t, e.Row))
	case sqlite.ConstraintForeignKey:
		return foreignKeyViolation(p)
	case sqlite.ConstraintCheck:
		return x.check(c, p, what, e.Row)
	case sqlite.ConstraintDataType:
		return datatypeViolation(c, e.Message)
	}
	return errcode.Newf(errcode.IntegrityConstraintViolation, "%s", e.Message) // RAISE in a trigger
}

// table describes a table, as far as errors tell of it. It returns a relation without columns if there is none.
func (x *violations) table(c *connection, name string) (*sqlplan.Relation, error) {
	if t := x.tables[name]; t != nil {
		return t, nil
	}
	t := &sqlplan.Relation{Name: name}
	err := c.query(`SELECT x.name, coalesce(t.type, ''), t.modifier FROM pragma_table_xinfo(?1, 'main') x
		LEFT JOIN main._quorate_types t ON t.relation = ?1 AND t."column" = x.name ORDER BY x.cid`, func(row []value.Value) {
		oid, _ := pgtype.ByName(row[1].Text())
		t.Columns = append(t.Columns, sqlplan.Column{Name: row[0].Text(), Type: pgtype.Type{OID: oid, Mod: int32(row[2].Int())}})
	}, value.String(name))
	if err != nil {
		return nil, err
	}
	if o := c.schema.find(tableObject, name); o != nil {
		t.ReadDeclaration(o.sql)
	}
	if x.tables == nil {
		x.tables = make(map[string]*sqlplan.Relation)
	}
	x.tables[name] = t
	return t, nil
}

// unique translates a duplicate key. what is "t.a, t.b" or "index 'i'".
func (x *violations) unique(c *connection, p *prepared, e *sqlite.Error, what string) error {
	var table, constraint string
	var columns []string
	if index, ok := strings.CutPrefix(what, "index '"); ok {
		constraint = strings.TrimSuffix(index, "'")
		if o := c.schema.find(indexObject, constraint); o != nil {
			table = o.table
		}
	} else {
		for _, column := range strings.Split(what, ", ") {
			t, name, _ := strings.Cut(column, ".")
			table, columns = t, append(columns, name)
		}
	}
	t, err := x.table(c, table)
	if err != nil {
		return err
	}
	if p != nil && p.class == defining && len(p.redefines.created) == 1 {
		v := errcode.Newf(errcode.UniqueViolation, `could not create unique index "%s"`, p.redefines.created[0])
		v.Table, v.Constraint = table, p.redefines.created[0]
		return v
	}
	if columns != nil {
		constraint = keyName(c.schema, t, e.Code != sqlite.ConstraintUnique, columns)
	}
	v := errcode.Newf(errcode.UniqueViolation, `duplicate key value violates unique constraint "%s"`, constraint)
	v.Table, v.Constraint = table, constraint
	if names, types := keyParts(c.schema, t, constraint, columns); len(e.Key) > 0 && len(names) >= len(e.Key) {
		v.WithDetail("Key (%s)=(%s) already exists.", strings.Join(names[:len(e.Key)], ", "), shownValues(types, e.Key))
	}
	return v
}

// keyName returns the name of the primary key, or of the unique index or constraint over the columns, as pg_constraint and
// pg_class have it.
func keyName(schema *schemaTable, t *sqlplan.Relation, primary bool, columns []string) string {
	for _, k := range t.Constraints() {
		if primary && k.Kind == 'p' || !primary && k.Kind == 'u' && sqlplan.SameColumns(k.Columns, columns) {
			return k.Name
		}
	}
	if primary {
		return t.Name + "_pkey"
	}
	for _, o := range slices.Backward(schema.objects) {
		if o.kind != indexObject || o.table != t.Name {
			continue
		}
		if d := (*sqlplan.Schema)(nil).Define(t, o.sql).Index; d.Unique && slices.EqualFunc(d.Keys, columns, func(k sqlplan.IndexKey, column string) bool {
			return sqlplan.FoldName(k.Column) == sqlplan.FoldName(column)
		}) {
			return o.name
		}
	}
	return t.Name + "_" + strings.Join(columns, "_") + "_key"
}

// keyParts returns what a key consists of, as PostgreSQL writes it, with the types. columns is nil for an index with expressions.
func keyParts(schema *schemaTable, t *sqlplan.Relation, index string, columns []string) (names []string, types []pgtype.Type) {
	for _, name := range columns {
		names, types = append(names, name), append(types, typeOf(t, name))
	}
	o := schema.find(indexObject, index)
	if columns != nil || o == nil {
		return names, types
	}
	known := (&sqlplan.Schema{}).Clone()
	known.Add(t)
	for _, k := range known.Define(t, o.sql).Index.Keys {
		switch {
		case k.Column != "":
			names, types = append(names, k.Column), append(types, typeOf(t, k.Column))
		case k.Call:
			names, types = append(names, k.Expr.Pretty), append(types, pgtype.Of(k.Type))
		default:
			names, types = append(names, "("+k.Expr.Pretty+")"), append(types, pgtype.Of(k.Type))
		}
	}
	return names, types
}

func typeOf(t *sqlplan.Relation, column string) pgtype.Type {
	if c := columnOf(t, column); c != nil {
		return c.Type
	}
	return pgtype.Type{}
}

// failingRow returns the DETAIL with a row, "" if it is not known.
func failingRow(t *sqlplan.Relation, row []value.Value) string {
	if row == nil || len(row) != len(t.Columns) {
		return ""
	}
	types := make([]pgtype.Type, len(row))
	for i := range row {
		types[i] = t.Columns[i].Type
	}
	return "Failing row contains (" + shownValues(types, row) + ")."
}

// shownBytes is the length to which PostgreSQL shortens the values of a failing row.
const shownBytes = 64

// shownValues returns values as PostgreSQL shows them in errors.
func shownValues(types []pgtype.Type, values []value.Value) string {
	var b []byte
	for i := range values {
		if i > 0 {
			b = append(b, ", "...)
		}
		if values[i].IsNull() {
			b = append(b, "null"...)
			continue
		}
		text, err := pgtype.AppendText(nil, types[i], values[i], nil)
		if err != nil {
			text = values[i].Bytes()
		}
		if len(text) > shownBytes {
			text = append([]byte(strings.ToValidUTF8(string(text[:shownBytes]), "")), "..."...)
		}
		b = append(b, text...)
	}
	return string(b)
}

func nullViolation(table, column string) *errcode.Error {
	v := errcode.Newf(errcode.NotNullViolation, `null value in column "%s" of relation "%s" violates not-null constraint`, column, table)
	v.Table, v.Column = table, column
	return v
}

// keyViolation translates SQLITE_MISMATCH: a rowid, LIMIT or OFFSET is not an integer. The planner converts all values for
// a rowid, and replaces NULL, for which SQLite would generate one, by an empty text. So for a rowid the value was NULL.
func keyViolation(c *connection, p *prepared) error {
	var column string
	if p != nil && p.target != "" {
		err := c.query(`SELECT name FROM pragma_table_info(?1, 'main') WHERE pk = 1`, func(row []value.Value) { column = row[0].Text() }, value.String(p.target))
		if err != nil {
			return err
		}
	}
	if column == "" {
		return errcode.Newf(errcode.DatatypeMismatch, "a row number, LIMIT or OFFSET is not an integer")
	}
	return nullViolation(p.target, column)
}

func foreignKeyViolation(p *prepared) *errcode.Error {
	if p == nil || p.target == "" {
		return errcode.Newf(errcode.ForeignKeyViolation, "a foreign key constraint is violated")
	}
	verb := "insert or update"
	if p.verb == sqlite.Delete {
		verb = "update or delete"
	} else if p.verb == sqlite.Update {
		verb = "update"
	}
	v := errcode.Newf(errcode.ForeignKeyViolation, `%s on table "%s" violates a foreign key constraint`, verb, p.target)
	v.Table = p.target
	return v
}

// typeCheckPrefix begins the names of the CHECK constraints by which the planner enforces declared types:
// "quorate varchar 50".
const typeCheckPrefix = "quorate "

// check translates a failed CHECK. what is the constraint's name or, if it has none, its expression.
func (x *violations) check(c *connection, p *prepared, what string, row []value.Value) error {
	if key, ok := strings.CutPrefix(what, typeCheckPrefix+"enum "); ok {
		return errcode.Newf(errcode.InvalidTextRepresentation, "invalid input value for enum %s", key)
	}
	if words, ok := strings.CutPrefix(what, typeCheckPrefix); ok {
		return typeViolation(strings.Fields(words))
	}
	if p == nil || p.target == "" {
		v := errcode.Newf(errcode.CheckViolation, `new row violates check constraint "%s"`, what)
		v.Constraint = what
		return v
	}
	t, err := x.table(c, p.target)
	if err != nil {
		return err
	}
	for _, k := range t.Constraints() {
		if k.MatchFull && k.Name == what {
			return errMissingParent(t.Name, &k, "").WithDetail(sqlplan.MixedNulls)
		}
		if k.Kind == 'c' && k.Stored == what {
			what = k.Name
			break
		}
	}
	v := errcode.Newf(errcode.CheckViolation, `new row for relation "%s" violates check constraint "%s"`, t.Name, what).WithDetail("%s", failingRow(t, row))
	v.Table, v.Constraint = t.Name, what
	return v
}

// typeViolation returns the error for a value that does not have a declared type. words are the type's name and modifiers.
func typeViolation(words []string) *errcode.Error {
	if len(words) == 0 {
		return errcode.Newf(errcode.DatatypeMismatch, "a value does not fit its column's type")
	}
	oid, _ := pgtype.ByName(words[0])
	name := words[0]
	if oid != 0 {
		name = pgtype.Format(pgtype.Of(oid))
	}
	switch oid {
	case pgtype.Varchar, pgtype.BPChar:
		if len(words) > 1 {
			name += "(" + words[1] + ")"
		}
		return errcode.Newf(errcode.StringDataRightTruncation, "value too long for type %s", name)
	case pgtype.Int2, pgtype.Int4, pgtype.Int8, pgtype.Float4, pgtype.Float8:
		return errcode.Newf(errcode.NumericValueOutOfRange, "%s out of range", name)
	case pgtype.Numeric:
		v := errcode.Newf(errcode.NumericValueOutOfRange, "numeric field overflow")
		if len(words) > 2 {
			v.WithDetail("A field with precision %s, scale %s must round to an absolute value that fits it.", words[1], words[2])
		}
		return v
	case pgtype.Date, pgtype.Time, pgtype.Timestamp, pgtype.Timestamptz, pgtype.Interval:
		return errcode.Newf(errcode.InvalidDatetimeFormat, "invalid input syntax for type %s", name)
	}
	return errcode.Newf(errcode.InvalidTextRepresentation, "invalid input syntax for type %s", name)
}

// storageTypes maps SQLite's storage classes, as named in its messages about STRICT tables, to PostgreSQL's types.
var storageTypes = map[string]string{"INTEGER": "bigint", "REAL": "double precision", "TEXT": "text", "BLOB": "bytea", "NUMERIC": "numeric"}

// datatypeViolation translates "cannot store TEXT value in INTEGER column t.c", an error of STRICT tables.
func datatypeViolation(c *connection, message string) error {
	words := strings.SplitN(message, " ", 8)
	if len(words) < 8 {
		return errcode.Newf(errcode.DatatypeMismatch, "%s", message)
	}
	from := words[2]
	table, column, _ := strings.Cut(words[7], ".")
	to, err := c.declaredType(table, column)
	if err != nil {
		return err
	}
	if to == "" {
		to = storageTypes[words[5]]
	}
	v := errcode.Newf(errcode.DatatypeMismatch, `column "%s" is of type %s but expression is of type %s`, column, to, storageTypes[from])
	if from == "TEXT" {
		v = errcode.Newf(errcode.InvalidTextRepresentation, `invalid input syntax for type %s in column "%s"`, to, column)
	}
	v.Table, v.Column = table, column
	return v
}

// declaredType returns a column's declared type as PostgreSQL writes it, "" if it has none.
func (c *connection) declaredType(table, column string) (name string, err error) {
	err = c.query(`SELECT type, modifier FROM main._quorate_types WHERE relation = ?1 AND "column" = ?2`, func(row []value.Value) {
		if oid, ok := c.schema.types.StoredType(row[0].Text()); ok {
			if base, domain := c.schema.types.BaseType(pgtype.Of(oid)); domain != 0 {
				oid = base.OID
			}
			name = (&sqlplan.Schema{Types: c.schema.types}).Format(pgtype.Type{OID: oid, Mod: int32(row[1].Int())})
		}
	}, value.String(table), value.String(column))
	return name, err
}
