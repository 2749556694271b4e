package catalog

import (
	"cmp"

	"github.com/quorate/quorate/internal/value"
	"github.com/quorate/quorate/sqlplan/pgtype"
)

// operatorClass finds a row of pg_opclass by its name, or the default one by its type.
type operatorClass struct {
	method int64
	typ    uint32
	name   string
}

// readOperators reads which operators and collations indexes and foreign keys use.
func (f *filler) readOperators() {
	f.classes, f.equals, f.collations = make(map[operatorClass]int64), make(map[uint32]int64), make(map[string]int64)
	f.query("SELECT oid, opcmethod, opcname, opcintype, opcdefault FROM pg_opclass", func(row []value.Value) {
		f.classes[operatorClass{method: row[1].Int(), name: row[2].Text()}] = row[0].Int()
		if row[4].Int() != 0 {
			f.classes[operatorClass{method: row[1].Int(), typ: uint32(row[3].Int())}] = row[0].Int()
		}
	})
	f.query("SELECT oprleft, oid FROM pg_operator WHERE oprname = '=' AND oprleft = oprright", func(row []value.Value) { f.equals[uint32(row[0].Int())] = row[1].Int() })
	f.query("SELECT collname, oid FROM pg_collation", func(row []value.Value) { f.collations[row[0].Text()] = row[1].Int() })
}

// comparedAs returns the type for which PostgreSQL declares the operators of another.
func comparedAs(typ uint32) uint32 {
	const anyEnum, cidr, inet = 3500, 650, 869
	switch {
	case typ == pgtype.Varchar, typ == pgtype.CIText:
		return pgtype.Text
	case typ == cidr:
		return inet
	case pgtype.ElementOf(typ) != 0:
		return pgtype.AnyArray
	case pgtype.IsEnum(typ):
		return anyEnum
	case pgtype.IsRow(typ):
		return pgtype.Record
	}
	return typ
}

// class returns the operator class of an index's column, and whether it is the default for the type. name may be "".
func (f *filler) class(method, name string, typ uint32) (oid int64, isDefault bool) {
	usual, named := f.classes[operatorClass{method: indexMethods[method], typ: comparedAs(typ)}], f.classes[operatorClass{method: indexMethods[method], name: name}]
	return cmp.Or(named, usual), name == "" || named == usual && named != 0
}

// equality returns the operators by which a foreign key compares its columns.
func (f *filler) equality(t *table, columns []string) value.Value {
	list := make([]value.Value, len(columns))
	for i, c := range columns {
		if n := t.number(c); n > 0 {
			list[i] = value.Int(f.equals[comparedAs(t.Columns[n-1].Type.OID)])
		}
	}
	return pgtype.StoredArray(list)
}
