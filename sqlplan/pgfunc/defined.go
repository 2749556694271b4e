package pgfunc

import (
	"bytes"
	"cmp"
	"slices"
	"strings"

	"github.com/quorate/quorate/internal/feature"
	"github.com/quorate/quorate/internal/value"
	"github.com/quorate/quorate/sqlplan/pgjson"
	"github.com/quorate/quorate/sqlplan/pgnum"
	"github.com/quorate/quorate/sqlplan/pgtype"
)

// CollationPrefix begins the names of the collations by which types are compared.
const CollationPrefix = "q_"

// JSONBCollation compares jsonb.
const JSONBCollation = CollationPrefix + "jsonb"

// TypeCollation returns the name of the collation by which values of a type are compared, "" if their bytes are. Those of enums are
// named by the planner.
func TypeCollation(oid uint32) string {
	if oid == pgtype.Numeric {
		return decimalCollation
	}
	if d := pgtype.Defined(oid); d != nil && d.Key != nil {
		return CollationPrefix + d.Name
	}
	return ""
}

// decimalCollation compares numerics. The program sqlite3 also has a collation of this name.
const decimalCollation = "decimal"

// GroupCollation returns the name of the collation by which DISTINCT and GROUP BY find equal values of a type, "" if their bytes are
// equal.
func GroupCollation(oid uint32) string {
	if pgtype.IsRow(oid) {
		return RowCollation
	}
	if pgtype.SameStored(oid) || pgtype.InternalName(oid) == "" || pgtype.HasRows(oid) {
		return ""
	}
	return cmp.Or(TypeCollation(oid), CollationPrefix+pgtype.InternalName(oid))
}

// byKey compares values of a type by the keys that order arrays.
func byKey(oid uint32) func(a, b []byte) int {
	element := pgtype.ElementOf(oid)
	key := func(stored []byte) (key []byte) {
		a, err := pgtype.ListOf([]value.Value{value.TextBytes(stored)}), error(nil)
		if element != 0 {
			a, err = pgtype.ReadArray(element, stored)
		}
		if err == nil {
			key, err = a.AppendOrder(nil, cmp.Or(element, oid), nil)
		}
		if err != nil {
			return stored
		}
		return key
	}
	return func(a, b []byte) int { return bytes.Compare(key(a), key(b)) }
}

// Collation returns the comparison with a name of TypeCollation or GroupCollation, nil for other names.
func Collation(name string) func(a, b []byte) int {
	if name = strings.ToLower(name); name == decimalCollation {
		return pgnum.CompareText
	}
	switch name {
	case JSONBCollation:
		return pgjson.Compare
	case RowCollation:
		return pgtype.Defined(pgtype.Record).Compare
	}
	for _, d := range pgtype.Definitions() {
		if d.Key != nil && name == CollationPrefix+d.Name {
			return d.Compare
		}
	}
	if oid, ok := pgtype.CatalogByName(strings.TrimPrefix(name, CollationPrefix)); ok && GroupCollation(oid) == name {
		return byKey(oid)
	}
	return nil
}

// typeOperators has the operators of types with definitions, by name.
var typeOperators = map[string][]*Function{}

// Operators returns the operators with a name that types with definitions have. The caller must not change them.
func Operators(name string) []*Function { return typeOperators[name] }

// OperatorOf returns the operator that a function in SQLite implements, nil if it is none.
func OperatorOf(emitted string) *Function {
	for _, list := range typeOperators {
		for _, f := range list {
			if f.SQLite == emitted {
				return f
			}
		}
	}
	return nil
}

// definedFunctions declares the functions and operators of types with definitions, and returns the functions.
func definedFunctions() (functions []*Function) {
	for _, d := range pgtype.Definitions() {
		for _, o := range d.Functions {
			functions = append(functions, declare(o, d.Since))
		}
		for _, o := range d.Operators {
			f := declare(o, d.Since)
			typeOperators[f.Name] = append(typeOperators[f.Name], f)
		}
	}
	return functions
}

func declare(o pgtype.Operation, since feature.Level) *Function {
	f := parseSignature(o.Signature)
	f.Since = max(f.Since, since)
	if !slices.ContainsFunc(implementations, func(i Implementation) bool { return i.Name == f.SQLite && i.Args == f.arity() }) {
		implement(f.SQLite, f.arity(), f.Strict, true, func(_ Context, args []value.Value) (value.Value, error) { return o.Code(args) })
		implementedSince[f.SQLite] = f.Since
	}
	return f
}

// definedCasts are the types with definitions to which q_cast_T and q_assign_T cast.
func definedCasts() (oids []uint32) {
	for _, d := range pgtype.Definitions() {
		oids = append(oids, d.OID)
	}
	return oids
}
