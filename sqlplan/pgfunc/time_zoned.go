package pgfunc

import (
	"github.com/quorate/quorate/internal/errcode"
	"github.com/quorate/quorate/internal/value"
	"github.com/quorate/quorate/sqlplan/pgtime"
	"github.com/quorate/quorate/sqlplan/pgtype"
)

// zonedTimeFunctions are the functions and operators of time with time zone.
var zonedTimeFunctions = []entry{
	{"date_part(text, timetz) float8 = q_part_timetz; level1", named(zonedArg, pgtime.ZonedTime.Part, partFloat)},
	{"extract(text, timetz) numeric = q_extract_timetz; level1", named(zonedArg, pgtime.ZonedTime.Part, partNumeric)},
	{"timezone(text, timetz) timetz = q_timetz_to_zone; volatile level1", zonedInZone},
	{"timezone(interval, timetz) timetz = q_timetz_to_offset; level1", time2(spanArg, zonedArg, zonedAtOffset, pgtype.ZonedTimeOf)},
	{"current_time() timetz = q_current_timetz; volatile zone level1", currentZonedTime},
	{"timestamptz(date, timetz) timestamptz = q_date_add_timetz; level1", dateAtZonedTime},
	{"timestamp(date, time) timestamp = q_date_add_time; level1", nil},
	{"timestamptz(date, time) timestamptz = q_date_at_time; zone level1", dateAtLocalTime},
	{"+(timetz, interval) timetz = q_timetz_add; level1", moveZonedTime(1)},
	{"+(interval, timetz) timetz = q_add_timetz; level1", swapped(moveZonedTime(1))},
	{"-(timetz, interval) timetz = q_timetz_sub; level1", moveZonedTime(-1)},
	{"+(date, timetz) timestamptz = q_date_add_timetz; level1", nil},
	{"+(timetz, date) timestamptz = q_timetz_add_date; level1", swapped(dateAtZonedTime)},
}

// swapped returns a function whose two arguments have the other order.
func swapped(f impl) impl {
	return func(ctx Context, args []value.Value) (value.Value, error) {
		return f(ctx, []value.Value{args[1], args[0]})
	}
}

func zonedArg(v value.Value) (pgtime.ZonedTime, error) { return pgtype.ReadZonedTime(v.Bytes()), nil }

var dateAtZonedTime = time2(stampArg, zonedArg, func(day pgtime.Timestamp, t pgtime.ZonedTime) (pgtime.Timestamp, error) {
	return addClock(day, t.UTC())
}, pgtype.TimestampOf)

func dateAtLocalTime(ctx Context, args []value.Value) (value.Value, error) {
	local, err := time2(stampArg, clockArg, addClock, pgtype.TimestampOf)(ctx, args)
	if err != nil {
		return local, err
	}
	t, loc, err := stampAndZone(local, args[2])
	return stampResult(t.FromZone(loc), err)
}

func moveZonedTime(sign int64) impl {
	return time2(zonedArg, spanArg, func(t pgtime.ZonedTime, iv pgtime.Interval) (pgtime.ZonedTime, error) {
		return t.Add(sign * iv.Micros), nil
	}, pgtype.ZonedTimeOf)
}

func currentZonedTime(ctx Context, args []value.Value) (value.Value, error) {
	loc, err := pgtime.LoadLocation(args[0].Text())
	now := pgtime.FromUnixMicros(ctx.NowMicros())
	return pgtype.ZonedTimeOf(pgtime.ZonedTimeAt(now, now.InZone(loc))), err
}

// zonedInZone uses the offset that the zone has now.
func zonedInZone(ctx Context, args []value.Value) (value.Value, error) {
	z, err := pgtime.FindZone(args[0].Text())
	if err != nil {
		return value.Value{}, err
	}
	now := pgtime.FromUnixMicros(ctx.NowMicros())
	return pgtype.ZonedTimeOf(pgtype.ReadZonedTime(args[1].Bytes()).At(pgtime.ZonedTimeAt(now, z.InZone(now)).Offset)), nil
}

func zonedAtOffset(offset pgtime.Interval, t pgtime.ZonedTime) (pgtime.ZonedTime, error) {
	seconds, err := int(offset.Micros/pgtime.Second), checkOffset(offset)
	if err == nil && max(seconds, -seconds) > pgtime.MaxZoneSeconds {
		err = errcode.Newf(errcode.FeatureNotSupported, "an offset of 16 hours or more is not supported")
	}
	return t.At(seconds), err
}
