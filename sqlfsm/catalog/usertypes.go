package catalog

import (
	"fmt"
	"strings"

	"github.com/quorate/quorate/internal/value"
	"github.com/quorate/quorate/sqlplan"
	"github.com/quorate/quorate/sqlplan/pgtype"
)

const pgTypeOID = 1247

const typeColumns = "oid, typname, typnamespace, typowner, typlen, typbyval, typtype, typcategory, typispreferred, typisdefined, typdelim, " +
	"typsubscript, typelem, typarray, typinput, typoutput, typreceive, typsend, typanalyze, typalign, typstorage, typtypmod"

// The input, output, receive and send functions of types (pg_proc.oid).
var (
	enumFunctions   = [4]int64{3506, 3507, 3532, 3533}
	arrayFunctions  = [4]int64{750, 751, 2400, 2401}
	recordFunctions = [4]int64{2290, 2291, 2402, 2403}
)

const (
	arraySubscript = 6179
	arrayAnalyze   = 3816
)

// userTypes inserts the types that users have defined.
func (f *filler) userTypes() {
	if f.schema.Types == nil {
		return
	}
	for _, t := range f.schema.Types.List {
		switch t.Kind {
		case sqlplan.EnumType:
			f.enum(t)
		case sqlplan.CompositeType:
			f.composite(t)
		case sqlplan.DomainType:
			f.domain(t)
		}
		f.describe(pgTypeOID, int64(t.OID()), 0, "", "type", t.Key)
	}
	f.readTypes()
	for _, t := range f.schema.Types.List {
		for i, field := range t.Fields {
			f.attribute(compositeClass(t), i+1, field.Name, f.schema.Types.Declared(field), false, "", "", false)
		}
	}
}

// compositeClass returns the id of a composite type in pg_class.
func compositeClass(t *sqlplan.UserType) int64 { return int64(t.OID()) + 2 }

func (f *filler) composite(t *sqlplan.UserType) {
	oid := int64(t.OID())
	f.userType(oid, t.Name, -1, "c", "C", 0, 0, oid+1, 0, recordFunctions, "d", "x")
	f.userType(oid+1, "_"+t.Name, -1, "b", "A", arraySubscript, oid, 0, arrayAnalyze, arrayFunctions, "d", "x")
	f.exec(fmt.Sprintf("UPDATE pg_type SET typrelid = %d WHERE oid = %d", compositeClass(t), oid))
	f.insert("pg_class", "oid, relname, relnamespace, reltype, relowner, reltuples, relpersistence, relkind, relnatts, relispopulated, relreplident",
		value.Int(compositeClass(t)), value.String(t.Name), value.Int(publicOID), value.Int(oid), value.Int(ownerOID), value.Float(-1),
		value.String("p"), value.String("c"), value.Int(int64(len(t.Fields))), value.Bool(true), value.String("n"))
}

// inherited are the columns of pg_type that a domain has from its base type.
const inherited = "typlen, typbyval, typcategory, typoutput, typsend, typanalyze, typalign, typstorage, typcollation"

func (f *filler) domain(t *sqlplan.UserType) {
	const domainIn, domainReceive = 2597, 2598
	d, oid := t.Domain, int64(t.OID())
	var def, plain value.Value
	if d.Default != "" {
		shown := f.schema.ShowDomain(t, d.Default)
		def, plain = texts(shown), value.String(strings.ReplaceAll(shown.Plain, sqlplan.SchemaMark, ""))
	}
	f.insert("pg_type", "oid, typname, typnamespace, typowner, typtype, typisdefined, typdelim, typarray, typinput, typreceive, typnotnull, "+
		"typbasetype, typtypmod, typndims, typdefaultbin, typdefault", value.Int(oid), value.String(t.Name), value.Int(publicOID), value.Int(ownerOID),
		value.String("d"), value.Bool(true), value.String(","), value.Int(oid+1), value.Int(domainIn), value.Int(domainReceive), value.Bool(d.NotNull),
		value.Int(int64(d.Base.OID)), value.Int(int64(d.Base.Mod)), value.Bool(pgtype.ElementOf(d.Base.OID) != 0), def, plain)
	f.exec(fmt.Sprintf("UPDATE pg_type SET (%[1]s) = (SELECT %[1]s FROM pg_type WHERE oid = %d) WHERE oid = %d", inherited, d.Base.OID, oid))
	f.userType(oid+1, "_"+t.Name, -1, "b", "A", arraySubscript, oid, 0, arrayAnalyze, arrayFunctions, "i", "x")
	for _, c := range d.Checks {
		check, none := f.schema.ShowDomain(t, c.Condition), value.String(" ")
		f.insert("pg_constraint", "oid, conname, connamespace, contype, convalidated, contypid, confupdtype, confdeltype, confmatchtype, conislocal, "+
			"conbin, quorate_definition", value.Int(int64(pgtype.DomainOID(c.Number))), value.String(c.Name), value.Int(publicOID), value.String("c"),
			value.Bool(true), value.Int(oid), none, none, none, value.Bool(true), texts(check),
			texts(sqlplan.Text{Plain: "CHECK (" + check.Plain + ")", Pretty: "CHECK (" + check.Pretty + ")"}))
	}
}

func (f *filler) enum(t *sqlplan.UserType) {
	oid := int64(t.OID())
	array := int64(pgtype.ArrayOf(t.OID()))
	f.userType(oid, t.Name, 4, "e", "E", 0, 0, array, 0, enumFunctions, "i", "p")
	f.userType(array, "_"+t.Name, -1, "b", "A", arraySubscript, oid, 0, arrayAnalyze, arrayFunctions, "i", "x")
	for _, l := range t.Labels {
		f.insert("pg_enum", "oid, enumtypid, enumsortorder, enumlabel", value.Int(int64(pgtype.EnumOID(l.Number))), value.Int(oid),
			value.Float(float64(l.Order)), value.String(l.Name))
	}
}

func (f *filler) userType(oid int64, name string, size int, kind, category string, subscript, element, array, analyze int64, functions [4]int64, align, storage string) {
	f.insert("pg_type", typeColumns, value.Int(oid), value.String(name), value.Int(publicOID), value.Int(ownerOID), value.Int(int64(size)),
		value.Bool(size == 4), value.String(kind), value.String(category), value.Bool(false), value.Bool(true), value.String(","),
		value.Int(subscript), value.Int(element), value.Int(array), value.Int(functions[0]), value.Int(functions[1]), value.Int(functions[2]),
		value.Int(functions[3]), value.Int(analyze), value.String(align), value.String(storage), value.Int(-1))
}
