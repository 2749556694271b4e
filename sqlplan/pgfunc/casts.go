package pgfunc

import (
	"github.com/quorate/quorate/internal/errcode"
	"github.com/quorate/quorate/internal/value"
	"github.com/quorate/quorate/sqlplan/pgtime"
	"github.com/quorate/quorate/sqlplan/pgtype"
)

// castTargets are the types with functions q_cast_T and q_assign_T.
var castTargets = []uint32{
	pgtype.Bool, pgtype.Bytea, pgtype.Char, pgtype.Name, pgtype.Int8, pgtype.Int2, pgtype.Int4, pgtype.Text, pgtype.OID,
	pgtype.JSON, pgtype.Float4, pgtype.Float8, pgtype.BPChar, pgtype.Varchar, pgtype.Date, pgtype.Time, pgtype.Timestamp,
	pgtype.Timestamptz, pgtype.Interval, pgtype.Numeric, pgtype.RegClass, pgtype.RegType, pgtype.UUID, pgtype.JSONB,
}

// CastName returns the name of the function that casts to a type: q_cast_T for explicit casts, q_assign_T for
// assignments.
func CastName(to uint32, explicit bool) string {
	if explicit {
		return "q_cast_" + pgtype.InternalName(to)
	}
	return "q_assign_" + pgtype.InternalName(to)
}

// CorrectedTime returns the name in SQLite of an operator or a cast on dates, times and intervals from feature level 1 on, given
// that in version 0.1.0.
func CorrectedTime(name string) string { return name + correction }

func castFunctions() []internalFunction {
	var functions []internalFunction
	for _, oid := range append(definedCasts(), castTargets...) {
		for _, explicit := range []bool{true, false} {
			functions = append(functions, internalFunction{name: CastName(oid, explicit), args: -1, code: castTo(oid, explicit, true)},
				internalFunction{name: CastName(oid, explicit) + correction, args: -1, code: castTo(oid, explicit, false)})
		}
	}
	return functions
}

// castTo returns the function q_cast_T(x, from [, mod [, zone [, style]]]) or q_assign_T. zone is "" for UTC, and style a
// pgtime.Style. Released ones read and convert times as version 0.1.0 does, and have no style.
func castTo(oid uint32, explicit, released bool) impl {
	return func(ctx Context, args []value.Value) (value.Value, error) {
		if len(args) < 2 || len(args) > 5 || released && len(args) > 4 {
			return fail(errcode.UndefinedFunction, "%s takes two to four arguments", CastName(oid, explicit))
		}
		if args[0].IsNull() {
			return args[0], nil
		}
		from, to := pgtype.Of(uint32(args[1].Int())), pgtype.Of(oid)
		if len(args) > 2 {
			to.Mod = int32(args[2].Int())
		}
		settings := pgtype.Encoding{Released: released}
		if len(args) > 3 {
			var err error
			if settings.Location, err = pgtype.LoadLocation(args[3].Text()); err != nil {
				return value.Value{}, err
			}
		}
		if oid == pgtype.Timetz && len(args) > 3 { // for the zone's offset
			now := pgtime.FromUnixMicros(ctx.NowMicros())
			settings.Now = &now
		}
		if len(args) > 4 {
			settings.Style, _ = pgtime.ParseStyle(args[4].Text())
		}
		return pgtype.Cast(args[0], from, to, &settings, explicit)
	}
}
