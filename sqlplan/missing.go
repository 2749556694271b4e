package sqlplan

import (
	"slices"

	"github.com/quorate/quorate/sqlplan/pgcatalog"
	"github.com/quorate/quorate/sqlplan/pgtype"
)

// PostgreSQL's functions and operators that Quorate does not have are refused as not supported. "Does not exist" would suggest
// a typing error.

// missingFunction reports whether PostgreSQL has a function for the call.
func missingFunction(x *call) bool {
	return anyAccepts(pgcatalog.KnownFunction(x.name), typesOf(x.args))
}

// missingOperator reports whether PostgreSQL has an operator for the operands. A prefix operator has no left one: its type is 0.
func missingOperator(op string, left, right pgtype.Type) bool {
	return anyAccepts(pgcatalog.KnownOperator(op), []pgtype.Type{left, right})
}

func anyAccepts(signatures []pgcatalog.Signature, args []pgtype.Type) bool {
	return slices.ContainsFunc(signatures, func(s pgcatalog.Signature) bool {
		if len(args) != len(s.Args) && !(s.Variadic && len(args) >= len(s.Args)-1) {
			return false
		}
		for i, a := range args {
			if !accepts(s.Args[min(i, len(s.Args)-1)], a.OID) {
				return false
			}
		}
		return agree(s, args)
	})
}

// agree reports whether the arguments for polymorphic types have a common type. For anyarray and anyelement it must be theirs.
func agree(s pgcatalog.Signature, args []pgtype.Type) bool {
	var exact, compatible []pgtype.Type
	for i, a := range args {
		element := a
		if pgtype.ElementOf(a.OID) != 0 {
			element = pgtype.Of(pgtype.ElementOf(a.OID))
		}
		switch s.Args[min(i, len(s.Args)-1)] {
		case pgtype.AnyArray:
			exact = append(exact, element)
		case pgtype.AnyElement:
			exact = append(exact, a)
		case 5077, 5079:
			compatible = append(compatible, a)
		case 5078:
			compatible = append(compatible, element)
		}
	}
	for _, t := range exact {
		if t.OID != exact[0].OID && t.OID != pgtype.Unknown && exact[0].OID != pgtype.Unknown {
			return false
		}
	}
	_, ok := commonType(compatible)
	return ok
}

// accepts reports whether PostgreSQL accepts an argument of a type for one that may be declared with a polymorphic type.
func accepts(want, have uint32) bool {
	switch want {
	case have:
		return true
	case 0:
		return false
	case 3831: // anyrange
		return have == pgtype.Unknown || category(have) == "R"
	case pgtype.Any, pgtype.AnyElement, 2776, 5077, 5079: // anynonarray, anycompatible, anycompatiblenonarray
		return true
	case pgtype.AnyArray, 5078: // anycompatiblearray
		return have == pgtype.Unknown || pgtype.ElementOf(have) != 0
	}
	return have == pgtype.Unknown || pgtype.StoredAs(want) == want && !pgtype.IsVector(want) && pgtype.CastOf(have, want) >= implicit
}
