package sqlplan

import (
	"slices"
	"strconv"
	"strings"
	"sync"

	"github.com/quorate/quorate/internal/feature"
	"github.com/quorate/quorate/sqlplan/pgcatalog"
	"github.com/quorate/quorate/sqlplan/pgfunc"
	"github.com/quorate/quorate/sqlplan/pgtype"
)

// implementation is what a function does that PostgreSQL has for an operator or a cast: int4pl(a, b) is a + b, and int8(a) is
// a::bigint.
type implementation struct {
	pgfunc.Function
	operator string // "" for a cast
}

// implementations finds an implementation by its Function. It is complete before implementing returns.
var implementations = map[*pgfunc.Function]*implementation{}

// implementing has the functions of implementations by name, without those that package pgfunc has.
var implementing = sync.OnceValue(func() map[string][]*pgfunc.Function {
	tables := map[string][][][]byte{}
	for table, rows := range pgcatalog.Rows() {
		tables[table] = rows
	}
	operators, casts := map[string]string{}, map[string]bool{} // by the function's OID
	for _, row := range tables["pg_operator"] {
		operators[string(row[12])] = string(row[1])
	}
	for _, row := range tables["pg_cast"] {
		casts[string(row[3])] = true
	}
	byName := map[string][]*pgfunc.Function{}
	for _, row := range tables["pg_proc"] {
		name, operator := string(row[1]), operators[string(row[0])]
		if operator == "" && !casts[string(row[0])] {
			continue
		}
		result, _ := strconv.ParseUint(string(row[18]), 10, 32)
		f := &implementation{pgfunc.Function{Name: name, Result: uint32(result)}, operator}
		for arg := range strings.FieldsSeq(string(row[19])) {
			oid, _ := strconv.ParseUint(arg, 10, 32)
			f.Args = append(f.Args, uint32(oid))
		}
		if operator == "" && len(f.Args) != 1 { // the type's modifier is an argument
			continue
		}
		if !slices.ContainsFunc(pgfunc.Lookup(name, feature.Newest), func(g *pgfunc.Function) bool {
			return slices.Equal(g.Args, f.Args) || len(g.Args) > 0 && g.Args[0] == pgtype.Any // SQLite's time('now')
		}) {
			byName[name] = append(byName[name], &f.Function)
			implementations[&f.Function] = f
		}
	}
	return byName
})

// implementation resolves a call of such a function. The arguments are resolved already.
func (r *resolver) implementation(x *call, f *implementation) expr {
	for i, a := range x.args {
		want := f.Args[i]
		if want == pgtype.AnyArray || want == pgtype.AnyElement {
			continue
		}
		if _, literal := a.(*constant); literal && f.operator == "" && a.base().typ.OID == pgtype.Unknown {
			want = f.Result // int8('5') is a bigint from the beginning
		}
		x.args[i] = r.coerce(a, pgtype.Of(want), implicit)
	}
	switch {
	case r.err != nil:
		return x
	case f.operator == "":
		return r.coerce(x.args[0], pgtype.Of(f.Result), explicit)
	case len(x.args) == 1:
		return r.prefix(&unary{node: x.node, op: f.operator, x: x.args[0]})
	}
	return r.binary(&binary{node: x.node, op: f.operator, l: x.args[0], r: x.args[1]})
}

// castNamed returns the type to which a call converts its argument because the function's name is that of the type: text(5). Only
// casts through the text form have no function of that name.
func castNamed(x *call) (to pgtype.Type, ok bool) {
	oid, known := pgtype.ByName(x.name)
	from := x.args[0].base().typ.OID
	if !known || pgtype.InternalName(oid) != x.name || x.distinct || x.order != nil || x.filter != nil || x.over != nil {
		return to, false
	}
	return pgtype.Of(oid), (isText(oid) || pgtype.IsString(from) || from == oid || sameStored(oid, from) || sameStored(from, oid) && oid == pgtype.OID) && pgtype.CastOf(from, oid) >= explicit
}

// isIdentityCast reports whether the name of a call is a type with the values of its argument. date, time and json are functions of SQLite.
func isIdentityCast(x *call) bool {
	from := x.args[0].base().typ.OID
	return x.name == "oid" && from == pgtype.Int4 || x.name == pgtype.InternalName(from) && pgfunc.Lookup(x.name, feature.Released) == nil
}
