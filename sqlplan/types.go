package sqlplan

import (
	"errors"
	"strings"
	"time"

	"github.com/quorate/quorate/internal/errcode"
	"github.com/quorate/quorate/internal/value"
	"github.com/quorate/quorate/sqlplan/pgfunc"
	"github.com/quorate/quorate/sqlplan/pgtime"
	"github.com/quorate/quorate/sqlplan/pgtype"
)

// The contexts of casts.
const (
	implicit = pgtype.ImplicitCast
	assigned = pgtype.AssignmentCast
	explicit = pgtype.ExplicitCast
)

// numberRank orders the numeric types: each converts implicitly to those with a higher rank. It is 0 for other types.
func numberRank(oid uint32) int {
	switch oid {
	case pgtype.Int2:
		return 1
	case pgtype.Int4:
		return 2
	case pgtype.Int8:
		return 3
	case pgtype.Numeric:
		return 4
	case pgtype.Float4:
		return 5
	case pgtype.Float8:
		return 6
	}
	return 0
}

// timeRank orders date, timestamp and timestamptz in the same way.
func timeRank(oid uint32) int {
	switch oid {
	case pgtype.Date:
		return 1
	case pgtype.Timestamp:
		return 2
	case pgtype.Timestamptz:
		return 3
	}
	return 0
}

func isInteger(oid uint32) bool {
	return oid == pgtype.Int2 || oid == pgtype.Int4 || oid == pgtype.Int8
}

func isFloat(oid uint32) bool { return oid == pgtype.Float4 || oid == pgtype.Float8 }

// isText is pgtype.IsString without pgtype.Unknown.
func isText(oid uint32) bool { return oid != pgtype.Unknown && pgtype.IsString(oid) }

func isJSON(oid uint32) bool { return oid == pgtype.JSON || oid == pgtype.JSONB }

// commonType finds the common type of operands, branches of CASE, or rows of VALUES (section 10.5). ok is false if
// there is none. The type has a modifier only if all of them have the same one. Otherwise it would truncate literals.
func commonType(types []pgtype.Type) (t pgtype.Type, ok bool) {
	t = pgtype.Of(pgtype.Unknown)
	unknown := false
	for _, u := range types {
		switch {
		case u.OID == pgtype.Unknown:
			unknown = true
		case u == t:
		case t.OID == pgtype.Unknown:
			t = u
		case t.OID == 0 || u.OID == 0:
			t = pgtype.Type{Mod: -1}
		case t.OID == u.OID:
			t.Mod = -1
		case t.OID == pgtype.Record && pgtype.IsRow(u.OID):
			t = u
		case u.OID == pgtype.Name && (t.OID == pgtype.Varchar || t.OID == pgtype.BPChar):
			t = u
		case pgtype.CastOf(u.OID, t.OID) >= implicit: // of strings, the first type remains
			t.Mod = -1
		case pgtype.CastOf(t.OID, u.OID) >= implicit:
			t = pgtype.Of(u.OID)
		default:
			return t, false
		}
	}
	switch {
	case t.OID == pgtype.Unknown:
		t = pgtype.Of(pgtype.Text)
	case unknown:
		t.Mod = -1
	}
	return t, true
}

// scalar returns the type of the elements of an array type, and other types as they are.
func scalar(oid uint32) uint32 {
	if element := pgtype.ElementOf(oid); element != 0 {
		return element
	}
	return oid
}

// needsZone reports whether a conversion depends on the session's time zone.
func needsZone(from, to uint32) bool {
	from, to = scalar(from), scalar(to)
	if to == pgtype.Timetz {
		return from != to
	}
	return (from == pgtype.Timestamptz) != (to == pgtype.Timestamptz) &&
		(timeRank(from) > 0 || timeRank(to) > 0)
}

// sameStored reports whether every value of one type is stored like the same value of another type, if nothing has to
// be checked or rounded.
func sameStored(from, to uint32) bool {
	if a, b := pgtype.ElementOf(from), pgtype.ElementOf(to); a != 0 && b != 0 {
		return sameStored(a, b) && (from == to || !pgtype.IsVector(from)) // a vector is stored without its lower bound
	}
	from, to = pgtype.StoredAs(from), pgtype.StoredAs(to)
	isObject := func(oid uint32) bool { return oid == pgtype.OID || pgtype.IsReg(oid) }
	if isObject(from) && (isObject(to) || to == pgtype.Int8) || isObject(to) && (from == pgtype.Int2 || from == pgtype.Int4) {
		return true
	}
	switch {
	case from == to:
		return true
	case isInteger(from) && isInteger(to) && numberRank(from) <= numberRank(to):
		return true
	case (isText(from) || pgtype.IsStoredAsText(from)) && isText(to):
		return to != pgtype.BPChar && to != pgtype.Char && to != pgtype.Name
	case isInteger(from) && to == pgtype.OID, from == pgtype.OID && to == pgtype.Int8:
		return from != pgtype.Int8 || to != pgtype.OID
	case from == pgtype.JSONB && to == pgtype.JSON:
		return true
	case from == pgtype.Float4 && to == pgtype.Float8:
		return true
	}
	return false
}

// coerce converts e to a type, or fails as PostgreSQL does.
func (r *resolver) coerce(e expr, to pgtype.Type, c pgtype.CastContext) expr {
	n := e.base()
	if r.err != nil || to.OID == 0 {
		return r.forSQLite(e)
	}
	if !r.knowsType(n.pos, to) || !r.knowsType(n.pos, n.typ) {
		return e
	}
	if isCompound(to.OID) || isCompound(n.typ.OID) {
		return r.coerceRow(e, to, c)
	}
	if n.typ.OID == pgtype.Unknown && r.isShownByName(to.OID) && !r.everywhere() {
		return r.objectNamed(n.pos, e, to)
	}
	if x, ok := e.(*param); ok && n.typ.OID == pgtype.Unknown {
		r.typeParam(x, to.OID)
	}
	if c == explicit && r.stored == "" && pgtype.CastOf(n.typ.OID, to.OID) == explicit {
		e = padded(e)
	}
	if x, ok := e.(*constant); ok {
		return r.convertConstant(x, to, c)
	}
	from := n.typ
	if from.OID == pgtype.Unknown { // text of unknown type from a subquery or CASE
		from.OID = pgtype.Text
		if !isText(to.OID) {
			c = explicit
		}
	}
	if pgtype.CastOf(from.OID, to.OID) < c {
		r.cannotConvert(n.pos, from, to)
		return e
	}
	if from.OID == to.OID && to.Mod < 0 && n.typ.OID == to.OID {
		return e // keeps its modifier
	}
	if r.own == 0 && r.stored == "" && isInteger(from.OID) && to.OID == pgtype.OID && r.hasTimes() { // a negative number wraps around
		return r.castCall(e, from, to, c)
	}
	widened := isInteger(scalar(from.OID)) && scalar(to.OID) == pgtype.Numeric
	if widened && r.hasDecimals() && to == pgtype.Of(pgtype.Numeric) {
		return toDecimal(e)
	}
	if (sameStored(from.OID, to.OID) || widened && !r.hasDecimals()) && (to.Mod < 0 || to.Mod == from.Mod && from.OID == to.OID || r.checked(to, c)) {
		n.typ = pgtype.Type{OID: to.OID, Mod: max(to.Mod, -1)}
		return e
	}
	if c > explicit && numberRank(from.OID) > 0 && to.OID == pgtype.Float8 && !r.isDecimal(e) {
		return &storageCast{node: node{n.pos, to}, x: e, class: "REAL"}
	}
	if c == assigned && isInteger(from.OID) && isInteger(to.OID) {
		n.typ = to // the column's CHECK enforces the range
		return e
	}
	return r.castCall(e, from, to, c)
}

// knowsType refuses types that version 0.1.0 did not have, if the cluster may have members of it.
func (r *resolver) knowsType(pos int, t pgtype.Type) bool {
	if d := pgtype.Defined(scalar(t.OID)); d != nil && d.Since > r.schema.Level {
		r.needsLevel(pos, "the type "+formatType(t))
	}
	if t.OID == pgtype.Interval && t.Mod > 0xffff && !r.hasTimes() {
		r.unsupported(pos, "INTERVAL with a field")
		return false
	}
	return true
}

// checked reports whether the column's CHECK is enough to enforce a modifier. It is for varchar, whose length refuses
// values but does not change them.
func (r *resolver) checked(to pgtype.Type, c pgtype.CastContext) bool {
	return c == assigned && to.OID == pgtype.Varchar
}

// castCall returns a call of pgfunc's q_cast_T or q_assign_T.
func (r *resolver) castCall(e expr, from, to pgtype.Type, c pgtype.CastContext) expr {
	pos := e.base().pos
	if isCompound(to.OID) {
		return r.convertCall(e, to, c)
	}
	if t := r.schema.Types.Of(to.OID); t != nil {
		return r.castToEnum(e, from, to, t, c)
	}
	if r.isShownByName(from.OID) && isText(to.OID) && !r.everywhere() {
		return r.coerce(r.callOwn(pos, pgtype.InternalName(from.OID)+"out", e), to, c)
	}
	if r.isShownByName(pgtype.ElementOf(from.OID)) && isText(scalar(to.OID)) && !r.everywhere() {
		e = r.showObjectList(e)
	}
	if pgtype.ElementOf(to.OID) != 0 {
		r.needsArrays(pos)
		var zone expr = text(pos, "UTC")
		if needsZone(from.OID, to.OID) {
			zone = r.session(pos, TimeZone)
		}
		isExplicit := int64(0)
		if c != assigned {
			isExplicit = 1
		}
		args := []expr{e, integer(pos, int64(from.OID)), integer(pos, int64(to.OID)), integer(pos, int64(max(to.Mod, -1))), integer(pos, isExplicit), zone, text(pos, r.castStyle(pos, from.OID, to.OID))}
		return &emitCall{node: node{pos, to}, name: "q_cast_array", args: args}
	}
	if scale, ok := scaleOf(e); ok && !r.hasDecimals() && from.OID == pgtype.Numeric && isText(to.OID) {
		e = &emitCall{node: node{pos, pgtype.Of(pgtype.Text)}, name: "q_numeric_text", args: []expr{e, integer(pos, int64(scale))}}
		if from = e.base().typ; sameStored(from.OID, to.OID) && to.Mod < 0 {
			return e
		}
	}
	call := &emitCall{node: node{pos, to}, name: pgfunc.CastName(pgtype.StoredAs(to.OID), c != assigned)}
	call.args = []expr{e, integer(pos, int64(from.OID))}
	if isCorrectedCast(scalar(from.OID), to.OID) || pgtype.ElementOf(from.OID) != 0 && to.Mod >= 0 {
		call.name = r.timeFunction(call.name)
	}
	zone, style := needsZone(from.OID, to.OID), r.castStyle(pos, from.OID, to.OID)
	if to.Mod >= 0 || zone || style != "" {
		call.args = append(call.args, integer(pos, int64(max(to.Mod, -1))))
	}
	if zone {
		call.args = append(call.args, r.session(pos, TimeZone))
	} else if style != "" {
		call.args = append(call.args, text(pos, ""))
	}
	if style != "" {
		call.args = append(call.args, text(pos, style))
	}
	return call
}

// isCorrectedCast reports whether a cast differs from that of version 0.1.0.
func isCorrectedCast(from, to uint32) bool {
	corrected := func(oid uint32) bool { return pgtype.IsTime(oid) || oid == pgtype.Numeric || oid == pgtype.OID }
	return corrected(from) || corrected(to) || pgtype.Defined(to) != nil || from == pgtype.JSONB && pgtype.IsNumber(to) || isText(from) && isFloat(to) || to == pgtype.Char || from == pgtype.Bool && to == pgtype.Name
}

func integer(pos int, i int64) *constant {
	return &constant{node: node{pos, pgtype.Of(pgtype.Int8)}, val: value.Int(i)}
}

func (r *resolver) cannotConvert(pos int, from, to pgtype.Type) {
	r.fail(pos, errcode.CannotCoerce, "cannot cast type %s to %s", formatType(from), formatType(to))
}

// formatType returns the name of a type without its modifier, for messages.
func formatType(t pgtype.Type) string { return pgtype.Format(pgtype.Of(t.OID)) }

// typeParam sets the type of a parameter, which its first use decides. It has no modifier, because each use can have
// a different one.
func (r *resolver) typeParam(x *param, oid uint32) {
	x.typ = pgtype.Of(oid)
	r.params[x.n-1] = x.typ
}

// convertConstant converts a literal to its stored form while planning, so that all nodes use the same value.
func (r *resolver) convertConstant(x *constant, to pgtype.Type, c pgtype.CastContext) expr {
	from := x.typ
	if from.OID == pgtype.RegType && x.written != "" && isText(to.OID) {
		return r.coerce(text(x.pos, x.written), to, c)
	}
	if x.val.IsNull() {
		if pgtype.CastOf(from.OID, to.OID) < c {
			r.cannotConvert(x.pos, from, to)
		}
		if from.OID != to.OID || to.Mod >= 0 {
			x.typ = to
		}
		return x
	}
	if from == to || from.OID == to.OID && to.Mod < 0 {
		return x
	}
	if pgtype.CastOf(from.OID, to.OID) < c {
		r.cannotConvert(x.pos, from, to)
		return x
	}
	convert := func(zone *time.Location) (value.Value, error) {
		settings := &pgtype.Encoding{Location: zone, ExtraFloatDigits: 1, Style: r.style, Released: !r.hasTimes()}
		if from.OID == pgtype.Unknown {
			if to.OID == pgtype.Interval { // the fields of its type say what a number means
				return pgtype.ParseText(to, x.val.Bytes(), settings)
			}
			v, err := pgtype.ParseText(pgtype.Of(to.OID), x.val.Bytes(), settings)
			if err != nil || to.Mod < 0 {
				return v, err
			}
			return pgtype.Cast(v, pgtype.Of(to.OID), to, settings, c == explicit)
		}
		return pgtype.Cast(x.val, from, to, settings, c == explicit)
	}
	zone := time.UTC
	hasZone := func(oid uint32) bool { return scalar(oid) == pgtype.Timestamptz || scalar(oid) == pgtype.Timetz }
	if needsZone(from.OID, to.OID) || from.OID == pgtype.Unknown && hasZone(to.OID) {
		zone = r.location()
	}
	v, err := convert(zone)
	if errors.Is(err, pgtime.ErrNow) {
		return r.currentWord(x, to)
	}
	if err == nil && pgtype.IsUserDefined(to.OID) {
		err = r.describe(to).Check(v, r.schema.Types.checkLabel)
	}
	if err != nil {
		r.failWith(x.pos, asError(err))
		return x
	}
	if zone != time.UTC || hasZone(to.OID) || hasZone(from.OID) {
		if other, err := convert(probeZone); err != nil || !other.Equal(v) {
			r.zoneUsed = true
		}
	}
	if pgtype.ElementOf(to.OID) != 0 {
		r.needsArrays(x.pos)
	}
	converted := &constant{node: node{x.pos, to}, val: v.Clone()}
	if r.stored != "" && r.isDecimal(converted) && (c != explicit || to.Mod < 0 && isInteger(from.OID)) {
		converted.written = writtenNumber(from.OID, x.val)
	}
	return converted
}

// castStyle returns the session's DateStyle and IntervalStyle for a cast that depends on them, and else "". Stored definitions
// have the default style.
func (r *resolver) castStyle(pos int, from, to uint32) string {
	from, to = scalar(from), scalar(to)
	if r.style == (pgtime.Style{}) || r.stored != "" || !(pgtype.IsTime(from) && isText(to) || isText(from) && pgtype.IsTime(to)) {
		return ""
	}
	if !r.hasTimes() {
		if r.style == (pgtime.Style{Order: r.style.Order}) {
			return "" // as in version 0.1.0, which ignores the order
		}
		r.unsupported(pos, "a cast of a date or time with this DateStyle or IntervalStyle").
			WithHint("It will be when all members of the cluster are upgraded. Until then: SET DateStyle TO ISO.")
	}
	return r.style.String()
}

// currentWord returns a call that reads a literal with one of the words now, today, tomorrow and yesterday when the statement is
// executed.
func (r *resolver) currentWord(x *constant, to pgtype.Type) expr {
	if r.inDefault && r.hasTimes() && strings.EqualFold(strings.Trim(x.val.Text(), " ()"), "now") {
		// PostgreSQL stores the time of the DDL, which the planner does not know.
		return r.coerce(r.call(&call{node: node{pos: x.pos}, name: "now"}, nil), to, explicit)
	}
	if r.stored != "" || !r.hasTimes() || pgtype.ElementOf(to.OID) != 0 {
		r.failWith(x.pos, asError(pgtime.ErrNow))
		return x
	}
	r.volatile = true
	return &emitCall{node: node{x.pos, to}, name: "q_time_of_word",
		args: []expr{x, integer(x.pos, int64(to.OID)), integer(x.pos, int64(max(to.Mod, -1))), r.session(x.pos, TimeZone), text(x.pos, r.style.String())}}
}

// probeZone is a time zone that nobody uses. A literal that has the same value there does not depend on the time
// zone.
var probeZone = time.FixedZone("probe", 11*60+7)
