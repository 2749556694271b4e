package pgtype

import (
	"bytes"
	"slices"
	"strings"
)

// Types of the system catalogues' columns. User tables cannot have them.
const (
	Int2Vector   uint32 = 22
	RegProc      uint32 = 24
	XID          uint32 = 28
	OIDVector    uint32 = 30
	RegNamespace uint32 = 4089
	RegRole      uint32 = 4096

	AnyArray   uint32 = 2277 // in function tables: an array of any type
	AnyElement uint32 = 2283 // in function tables: an element of the AnyArray beside it
)

// catalogType is a type of catalogue columns, which is stored, read and written like another one.
type catalogType struct {
	oid, array uint32
	size       int16
	name       string
	as         uint32
}

var catalogTypes = []catalogType{
	{Int2Vector, 1006, -1, "int2vector", 0},
	{RegProc, 1008, 4, "regproc", RegClass},
	{XID, 1011, 4, "xid", OID},
	{29, 1012, 4, "cid", OID},
	{OIDVector, 1013, -1, "oidvector", 0},
	{194, 0, -1, "pg_node_tree", Text},

	{1033, 1034, 12, "aclitem", Text},
	{2202, 2207, 4, "regprocedure", RegClass},
	{2203, 2208, 4, "regoper", RegClass},
	{2204, 2209, 4, "regoperator", RegClass},
	{269, 0, 4, "table_am_handler", Text},
	{325, 0, 4, "index_am_handler", Text},
	{2275, 1263, -2, "cstring", Text},
	{2279, 0, 4, "trigger", Text},
	{2281, 0, 8, "internal", Text},
	{AnyArray, 0, -1, "anyarray", Text},
	{AnyElement, 0, 4, "anyelement", Text},
	{3220, 3221, 8, "pg_lsn", Text},
	{3361, 0, -1, "pg_ndistinct", Text},
	{3402, 0, -1, "pg_dependencies", Text},
	{3734, 3735, 4, "regconfig", RegClass},
	{3769, 3770, 4, "regdictionary", RegClass},
	{RegNamespace, 4090, 4, "regnamespace", RegClass},
	{RegRole, 4097, 4, "regrole", RegClass},
	{4191, 4192, 4, "regcollation", RegClass},
	{5017, 0, -1, "pg_mcv_list", Text},
	{5069, 271, 8, "xid8", Int8},
	{10029, 10028, -1, "pg_statistic", Text},
}

var catalogByName = map[string]uint32{}

func init() {
	for _, c := range catalogTypes {
		byOID[c.oid] = &typeInfo{oid: c.oid, size: c.size, format: c.name, names: []string{c.name}}
		catalogByName[c.name] = c.oid
		addArray(c.oid, c.array)
	}
	elements[Int2Vector], elements[OIDVector] = Int2, OID
	addArray(Char, 1002)
	addArray(RegClass, 2210)
	addArray(RegType, 2211)
}

func addArray(element, array uint32) {
	if array != 0 {
		arrays[element], elements[array] = array, element
	}
}

// CatalogByName finds a type as ByName does, those of the system catalogues' columns and arrays ("_text") included.
func CatalogByName(name string) (oid uint32, ok bool) {
	if oid, ok = ByName(name); ok {
		return oid, true
	}
	name = strings.ToLower(name)
	if oid, ok = catalogByName[name]; ok {
		return oid, true
	}
	if element, isArray := strings.CutPrefix(name, "_"); isArray {
		if of, ok := CatalogByName(element); ok && ArrayOf(of) != 0 {
			return ArrayOf(of), true
		}
	}
	return 0, false
}

// StoredAs returns the type whose form values of a catalogue's type have, and other types as they are.
func StoredAs(oid uint32) uint32 {
	switch oid {
	case RegProc, RegNamespace, RegRole, 2202, 2203, 2204, 3734, 3769, 4191:
		return RegClass
	case XID, 29:
		return OID
	case 5069:
		return Int8
	case 194, 269, 325, 1033, 2275, 2277, 2279, 2281, 3220, 3361, 3402, 5017, 10029:
		return Text
	}
	return oid
}

// IsReg reports whether a type's values are object ids that are shown as names.
func IsReg(oid uint32) bool { return oid == RegType || StoredAs(oid) == RegClass }

// IsVector reports whether a type is int2vector or oidvector: arrays that begin at 0 and are shown without braces.
func IsVector(oid uint32) bool { return oid == Int2Vector || oid == OIDVector }

// named splits a result of a reg type: "16385 users" is the object 16385, shown as users.
func named(b []byte) (number, name []byte) {
	number, name, _ = bytes.Cut(b, []byte(" "))
	return number, name
}

// isNamed reports whether a text has the form that named splits.
func isNamed(b []byte) bool { return len(b) > 0 && isDigit(b[0]) && bytes.IndexByte(b, ' ') > 0 }

// vectorAsArray returns the text of a vector, "1 2 3", as that of an array.
func vectorAsArray(b []byte) []byte {
	return slices.Concat([]byte("{"), bytes.Join(bytes.Fields(b), []byte(",")), []byte("}"))
}
