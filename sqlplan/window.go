package sqlplan

import (
	"cmp"
	"slices"
	"strconv"

	"github.com/quorate/quorate/internal/errcode"
	"github.com/quorate/quorate/internal/value"
	"github.com/quorate/quorate/sqlplan/pgfunc"
	"github.com/quorate/quorate/sqlplan/pgtime"
	"github.com/quorate/quorate/sqlplan/pgtype"
)

// windows resolves the WINDOW clause.
func (r *resolver) windows(c *selectCore, sc *scope) {
	if len(c.windows) > 0 {
		sc.core.windows = map[string]*window{}
	}
	for _, w := range c.windows {
		if sc.core.windows[w.name] != nil {
			r.fail(w.def.pos, errcode.WindowingError, "window \"%s\" is already defined", w.name)
		}
		r.window(w.def, sc)
		sc.core.windows[w.name] = w.def
	}
}

// over resolves the window of a call.
func (r *resolver) over(x *call, sc *scope) {
	switch {
	case sc == nil || sc.core == nil || sc.clause != "":
		r.fail(x.pos, errcode.WindowingError, "window functions are not allowed in %s", sc.place())
	case sc.core.inside > 0:
		r.fail(x.pos, errcode.GroupingError, "aggregate function calls cannot contain window function calls")
	default:
		r.noWindowCall("the arguments of window functions", x.args...)
		r.window(x.over, sc)
		sc.core.windowed = true
	}
}

// windowArguments prepares the resolved arguments of a window function, and returns the function that SQLite has to call.
func (r *resolver) windowArguments(x *call, f *pgfunc.Function) *pgfunc.Function {
	if len(x.args) == 3 { // the value and the default of lag() and lead()
		pair := []expr{x.args[0], x.args[2]}
		if _, ok := commonType(typesOf(pair)); ok {
			r.unify(pair, x.name)
			x.args[0], x.args[2] = pair[0], pair[1]
		}
	}
	other := *f
	switch {
	case x.name == "ntile" && isNullConstant(x.args[0]), x.name == "nth_value" && isNullConstant(x.args[1]):
		other.SQLite = "lag" // which returns NULL, and no error
	case x.name == "lag" && len(x.args) > 1:
		if c, ok := x.args[1].(*constant); ok && c.val.Int() < 0 { // SQLite's lag() does not see later rows
			other.SQLite, x.args[1] = "lead", &constant{node: c.node, val: value.Int(-c.val.Int())}
		}
	}
	return &other
}

// place returns the name of the clause for messages.
func (sc *scope) place() string {
	if sc == nil || sc.clause == "" {
		return "this context"
	}
	return sc.clause
}

// noWindowCall refuses window functions in resolved expressions.
func (r *resolver) noWindowCall(where string, list ...expr) {
	for _, e := range list {
		if x := findCall(e, func(x *call) bool { return x.over != nil }); x != nil {
			r.fail(x.pos, errcode.WindowingError, "window functions are not allowed in %s", where)
		}
	}
}

func (r *resolver) window(w *window, sc *scope) {
	base := sc.core.windows[w.ref]
	switch {
	case w.ref == "":
	case base == nil:
		r.fail(w.pos, errcode.UndefinedObject, "window \"%s\" does not exist", w.ref)
	case w.nameOnly:
		return
	case w.partition != nil:
		r.fail(w.pos, errcode.WindowingError, "cannot override PARTITION BY clause of window \"%s\"", w.ref)
	case w.order != nil && base.sortedBy != nil:
		r.fail(w.pos, errcode.WindowingError, "cannot override ORDER BY clause of window \"%s\"", w.ref)
	case base.frame != nil:
		r.fail(w.pos, errcode.WindowingError, "cannot copy window \"%s\" because it has a frame clause", w.ref)
	default:
		w.sortedBy, w.base = base.sortedBy, base
	}
	for i, e := range w.partition {
		w.partition[i] = r.expr(e, sc)
	}
	for i := range w.order {
		o := &w.order[i]
		o.x = r.expr(o.x, sc)
		o.keepNulls = keepNulls(*o)
		w.sortedBy = append(w.sortedBy, *o)
		r.sortable(o.x)
		r.sortBy(o)
	}
	if r.noWindowCall("window definitions", w.keys()...); w.frame != nil && r.err == nil {
		r.frame(w, sc)
	}
}

// keys returns the expressions of PARTITION BY and ORDER BY.
func (w *window) keys() []expr {
	list := slices.Clone(w.partition)
	for _, o := range w.order {
		list = append(list, o.x)
	}
	return list
}

// frameBounds are the kinds of bound in their order.
var frameBounds = []string{"UNBOUNDED PRECEDING", "PRECEDING", "CURRENT ROW", "FOLLOWING", "UNBOUNDED FOLLOWING"}

const invalidFrameOffset = errcode.Code("22013")

func (r *resolver) frame(w *window, sc *scope) {
	f := w.frame
	start, end := slices.Index(frameBounds, f.start.kind), slices.Index(frameBounds, cmp.Or(f.end.kind, "CURRENT ROW"))
	if start > end || end == 0 || start == len(frameBounds)-1 {
		r.fail(w.pos, errcode.WindowingError, "a frame cannot start with %s and end with %s", frameBounds[start], frameBounds[end])
	}
	var offsets []*expr
	for _, offset := range []*expr{&f.start.offset, &f.end.offset} {
		if *offset == nil {
			continue
		}
		if *offset = r.expr(*offset, sc); r.err != nil {
			return
		}
		if isNullConstant(*offset) {
			r.fail(w.pos, errcode.Code("22004"), "frame offset must not be null")
		} else if r.usesColumns(*offset) {
			r.fail((*offset).base().pos, errcode.InvalidColumnReference, "argument of %s must not contain variables", f.unit)
		}
		offsets = append(offsets, offset)
	}
	switch {
	case offsets == nil:
	case f.unit != "RANGE":
		r.countedOffsets(offsets, pgtype.Int8)
	case len(w.sortedBy) != 1:
		r.fail(w.pos, errcode.WindowingError, "RANGE with offset PRECEDING/FOLLOWING requires exactly one ORDER BY column")
	default:
		r.rangeOffsets(w, offsets)
	}
	for _, offset := range offsets {
		switch x := (*offset).(type) {
		case *constant:
			if x.val.Kind() == value.Integer && x.val.Int() < 0 || x.val.Kind() == value.Real && x.val.Float() < 0 {
				r.fail(x.pos, invalidFrameOffset, "frame offset must not be negative")
			}
		case *emitCall, *subquery:
			r.unsupported(x.base().pos, "this frame offset").WithHint("Use a constant.")
		}
	}
}

// usesColumns reports whether a resolved expression, or nil, uses a column of a query around it.
func (r *resolver) usesColumns(e expr) bool {
	return e != nil && !independent(e) && missing(r.references(func(p *printer) { p.expr(e) }).items) != nil
}

func (r *resolver) countedOffsets(offsets []*expr, oid uint32) {
	for _, offset := range offsets {
		if t := (*offset).base().typ; t.OID != pgtype.Unknown && (numberRank(t.OID) == 0 || isInteger(oid) && !isInteger(t.OID)) {
			r.unsupported((*offset).base().pos, "a frame offset of type %s here", operandName(t))
		}
		*offset = r.coerce(*offset, pgtype.Of(oid), implicit)
	}
}

// rangeOffsets resolves the offsets of RANGE. SQLite can add them only to numbers, so times and decimals are sorted by their
// millionths.
func (r *resolver) rangeOffsets(w *window, offsets []*expr) {
	by := w.sortedBy[0]
	switch t := by.x.base().typ; {
	case isInteger(t.OID) || t.OID == 0 || t.OID == pgtype.Numeric && !r.hasDecimals():
		r.countedOffsets(offsets, pgtype.Int8)
		return
	case isFloat(t.OID):
		r.countedOffsets(offsets, pgtype.Float8)
		return
	case t.OID == pgtype.Numeric:
		by.x = r.formula("($1 * 1000000)::float8", by.x)
	case t.OID == pgtype.Interval: // its order has years of 360 days, and its epoch of 365.25
		by.x = r.formula("((extract(epoch FROM $1) - extract(year FROM $1) * 453600) * 1000000)::float8", by.x)
	case timeRank(t.OID) > 0 || t.OID == pgtype.Time:
		by.x = r.formula("(extract(epoch FROM $1) * 1000000)::float8", by.x)
	default:
		r.unsupported(w.pos, "RANGE with an offset for column type %s", formatType(t))
	}
	for _, offset := range offsets {
		*offset = &constant{node: node{(*offset).base().pos, pgtype.Of(pgtype.Float8)}, val: value.Float(r.millionths(*offset, w.sortedBy[0].x.base().typ.OID))}
	}
	for base := w.base; base != nil; base = base.base {
		w.partition = base.partition
	}
	w.ref, w.order = "", []orderItem{by}
}

// millionths returns a constant offset for decimals or times of a type.
func (r *resolver) millionths(offset expr, oid uint32) float64 {
	to := pgtype.Of(pgtype.Interval)
	if oid == pgtype.Numeric {
		to.OID = pgtype.Float8
	}
	c, ok := offset.(*constant)
	if ok = ok && pgtype.CastOf(c.typ.OID, to.OID) >= implicit; ok {
		c, ok = r.coerce(c, to, implicit).(*constant)
	}
	if !ok || r.err != nil {
		r.unsupported(offset.base().pos, "this offset of RANGE").WithHint("Use a constant number for numbers, and a constant interval for times.")
		return 0
	}
	if oid == pgtype.Numeric {
		scaled, err := strconv.ParseFloat(strconv.FormatFloat(c.val.Float(), 'f', -1, 64)+"e6", 64) // a product would be rounded twice
		if err != nil {
			return c.val.Float() * 1e6
		}
		return scaled
	}
	span, _ := pgtime.ReadInterval(c.val.Bytes())
	if oid == pgtype.Time {
		return float64(span.Micros)
	}
	if oid == pgtype.Interval {
		return (float64(span.Months)*30+float64(span.Days))*24*3600e6 + float64(span.Micros)
	}
	zoned := oid == pgtype.Timestamptz && span.Days != 0
	if r.zoneUsed = r.zoneUsed || zoned; span.Months != 0 || zoned && (r.stored != "" || r.location().String() != "UTC") {
		r.unsupported(c.pos, "an offset of RANGE whose length varies").WithHint("Write it in hours.")
	}
	return float64(span.Days)*24*3600e6 + float64(span.Micros)
}
