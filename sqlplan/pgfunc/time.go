package pgfunc

import (
	"math"
	"strconv"
	"time"

	"github.com/quorate/quorate/internal/errcode"
	"github.com/quorate/quorate/internal/value"
	"github.com/quorate/quorate/sqlplan/pgnum"
	"github.com/quorate/quorate/sqlplan/pgtime"
	"github.com/quorate/quorate/sqlplan/pgtype"
)

// Functions of dates, times and intervals (manual, section 9.9), from feature level 1 on. They replace those of version 0.1.0 in
// released_time.go, whose names in SQLite they have with the ending _1.
var timeFunctions = []entry{
	{"date_trunc(text, timestamptz) timestamptz = q_date_trunc_zone_1; zone level1", truncateInZone},
	{"date_trunc(text, timestamptz, text) timestamptz = q_date_trunc_zone_1; level1", nil},
	{"date_trunc(text, timestamp) timestamp = q_date_trunc_1; level1", named(stampArg, pgtime.Timestamp.Truncate, pgtype.TimestampOf)},
	{"date_trunc(text, interval) interval = q_interval_trunc_1; level1", named(spanArg, pgtime.Interval.Truncate, pgtype.IntervalOf)},
	{"date_bin(interval, timestamptz, timestamptz) timestamptz = q_date_bin; level1", dateBin},
	{"date_bin(interval, timestamp, timestamp) timestamp = q_date_bin; level1", nil},
	{"date_part(text, timestamptz) float8 = q_part_zone_1; zone level1", partInZone(partFloat)},
	{"date_part(text, timestamp) float8 = q_part_1; level1", named(stampArg, pgtime.Timestamp.Part, partFloat)},
	{"date_part(text, date) float8 = q_part_1; level1", nil},
	{"date_part(text, time) float8 = q_part_time_1; level1", named(clockArg, timePart, partFloat)},
	{"date_part(text, interval) float8 = q_part_interval_1; level1", named(spanArg, pgtime.Interval.Part, partFloat)},
	{"extract(text, timestamptz) numeric = q_extract_zone; zone level1", partInZone(partNumeric)},
	{"extract(text, timestamp) numeric = q_extract; level1", named(stampArg, pgtime.Timestamp.Part, partNumeric)},
	{"extract(text, date) numeric = q_extract_date; level1", named(dateArg, pgtime.Date.Part, partNumeric)},
	{"extract(text, time) numeric = q_extract_time; level1", named(clockArg, timePart, partNumeric)},
	{"extract(text, interval) numeric = q_extract_interval; level1", named(spanArg, pgtime.Interval.Part, partNumeric)},
	{"age(timestamptz, timestamptz) interval = q_age_zone_1; zone level1", ageInZone},
	{"age(timestamp, timestamp) interval = q_age_1; level1", time2(stampArg, stampArg, pgtime.Timestamp.Age, pgtype.IntervalOf)},
	{"age(timestamptz) interval = q_age_today_zone_1; volatile zone level1", ageFromToday(true)},
	{"age(timestamp) interval = q_age_today_1; volatile zone level1", ageFromToday(false)},
	{"to_timestamp(float8) timestamptz = q_to_timestamp_1; level1", time1(floatArg, pgtime.FromUnix, pgtype.TimestampOf)},
	{"to_timestamp(text, text) timestamptz = q_read_timestamp; zone level1", readTimestamp},
	{"to_date(text, text) date = q_read_date; level1", readDate},
	{"to_char(timestamptz, text) text = q_format_timestamptz; zone level1", formatInZone},
	{"to_char(timestamp, text) text = q_format_timestamp; level1", formatted(stampArg, pgtime.Timestamp.Format)},
	{"to_char(interval, text) text = q_format_interval; level1", formatted(spanArg, pgtime.Interval.Format)},
	{"make_date(int4, int4, int4) date = q_make_date_1; level1", makeDateValue},
	{"make_time(int4, int4, float8) time = q_make_time_1; level1", makeTimeValue},
	{"make_timestamp(int4, int4, int4, int4, int4, float8) timestamp = q_make_timestamp_1; level1", makeLocalTimestamp},
	{"make_timestamptz(int4, int4, int4, int4, int4, float8) timestamptz = q_make_timestamptz_1; zone level1", makeZoned(pgtime.FindZone)},
	{"make_timestamptz(int4, int4, int4, int4, int4, float8, text) timestamptz = q_make_timestamptz_in; level1", makeZoned(pgtime.NumericZone)},
	{"make_interval(int4, int4, int4, int4, int4, int4, float8) interval = q_make_interval; level1", makeIntervalValue},
	{"timezone(text, timestamptz) timestamp = q_to_zone_1; level1", atZone(pgtime.Zone.InZone)},
	{"timezone(text, timestamp) timestamptz = q_from_zone_1; level1", atZone(pgtime.Zone.FromZone)},
	{"timezone(interval, timestamptz) timestamp = q_to_offset; level1", atOffset(1)},
	{"timezone(interval, timestamp) timestamptz = q_from_offset; level1", atOffset(-1)},
	{"justify_hours(interval) interval = q_justify_hours_1; level1", time1(spanArg, pgtime.Interval.JustifyHours, pgtype.IntervalOf)},
	{"justify_days(interval) interval = q_justify_days_1; level1", time1(spanArg, pgtime.Interval.JustifyDays, pgtype.IntervalOf)},
	{"justify_interval(interval) interval = q_justify_interval; level1", time1(spanArg, pgtime.Interval.Justify, pgtype.IntervalOf)},
	{"isfinite(date) bool = q_isfinite; level1", isFinite},
	{"isfinite(timestamp) bool = q_isfinite; level1", nil},
	{"isfinite(timestamptz) bool = q_isfinite; level1", nil},
	{"isfinite(interval) bool = q_isfinite; level1", nil},
	{"timeofday() text = q_timeofday; volatile zone level1", timeOfDay},
}

// timeOperators are the operators on dates, times and intervals.
var timeOperators = []internalFunction{
	{name: "q_timestamptz_add_1", args: 3, strict: true, code: addInZone},
	{name: "q_timestamp_add_1", args: 2, strict: true, code: time2(stampArg, spanArg, pgtime.Timestamp.Add, pgtype.TimestampOf)},
	{name: "q_timestamp_sub_1", args: 2, strict: true, code: time2(stampArg, stampArg, pgtime.Timestamp.Sub, pgtype.IntervalOf)},
	{name: "q_date_add_1", args: 2, strict: true, code: time2(dateArg, intArg, pgtime.Date.AddDays, pgtype.DateOf)},
	{name: "q_date_sub_1", args: 2, strict: true, code: time2(dateArg, dateArg, subDates, value.Int)},
	{name: "q_date_add_interval_1", args: 2, strict: true, code: time2(stampArg, spanArg, pgtime.Timestamp.Add, pgtype.TimestampOf)},
	{name: "q_date_add_time", args: 2, strict: true, code: time2(stampArg, clockArg, addClock, pgtype.TimestampOf)},
	{name: "q_time_add_1", args: 2, strict: true, code: time2(clockArg, spanArg, addToClock, pgtype.TimeOf)},
	{name: "q_time_sub", args: 2, strict: true, code: time2(clockArg, clockArg, subClocks, pgtype.IntervalOf)},
	{name: "q_interval_add_1", args: 2, strict: true, code: time2(spanArg, spanArg, pgtime.Interval.Add, pgtype.IntervalOf)},
	{name: "q_interval_neg_1", args: 1, strict: true, code: time1(spanArg, pgtime.Interval.Negate, pgtype.IntervalOf)},
	{name: "q_interval_order_1", args: 1, strict: true, code: intervalKey},
	{name: "q_interval_mul_1", args: 2, strict: true, code: time2(spanArg, floatArg, pgtime.Interval.Times, pgtype.IntervalOf)},
	{name: "q_time_of_word", args: 5, strict: true, volatile: true, code: timeOfWord},
	{name: "q_interval_div_1", args: 2, strict: true, code: time2(spanArg, floatArg, divideInterval, pgtype.IntervalOf)},
}

// timeOfWord is q_time_of_word(text, oid, mod, zone, style). It reads a literal with one of the words now, today, tomorrow and
// yesterday.
func timeOfWord(ctx Context, args []value.Value) (value.Value, error) {
	loc, err := pgtime.LoadLocation(args[3].Text())
	if err != nil {
		return value.Value{}, err
	}
	now := pgtime.FromUnixMicros(ctx.NowMicros())
	settings := &pgtype.Encoding{Location: loc, Now: &now}
	settings.Style, _ = pgtime.ParseStyle(args[4].Text())
	return pgtype.ParseText(pgtype.Type{OID: uint32(args[1].Int()), Mod: int32(args[2].Int())}, args[0].Bytes(), settings)
}

// The arguments of functions in their Go types. Text that is not in its stored form is read like a literal.

func dateArg(v value.Value) (pgtime.Date, error) {
	if d, ok := pgtime.ReadDate(v.Bytes()); ok {
		return d, nil
	}
	return pgtime.ParseDate(string(textOf(v)), &pgtime.Settings{})
}

// stampArg also takes a date, for its midnight.
func stampArg(v value.Value) (pgtime.Timestamp, error) {
	if t, ok := pgtime.ReadTimestamp(v.Bytes()); ok {
		return t, nil
	}
	if d, ok := pgtime.ReadDate(v.Bytes()); ok {
		return d.Timestamp()
	}
	return pgtime.ParseTimestamp(string(textOf(v)), false, &pgtime.Settings{})
}

func clockArg(v value.Value) (int64, error) {
	if t, ok := pgtime.ReadTime(v.Bytes()); ok {
		return t, nil
	}
	return pgtime.ParseTime(string(textOf(v)), &pgtime.Settings{})
}

func spanArg(v value.Value) (pgtime.Interval, error) { return pgtype.ReadInterval(textOf(v)) }
func floatArg(v value.Value) (float64, error)        { return v.Float(), nil }
func intArg(v value.Value) (int64, error)            { return int64(intOf(v)), nil }

// time1 returns a function of one argument. in converts the argument, and out the result.
func time1[A, R any](in func(value.Value) (A, error), f func(A) (R, error), out func(R) value.Value) impl {
	return with1(in, func(a A) (value.Value, error) {
		r, err := f(a)
		if err != nil {
			return value.Value{}, err
		}
		return out(r), nil
	})
}

func time2[A, B, R any](a func(value.Value) (A, error), b func(value.Value) (B, error), f func(A, B) (R, error), out func(R) value.Value) impl {
	return with2(a, b, func(a A, b B) (value.Value, error) {
		r, err := f(a, b)
		if err != nil {
			return value.Value{}, err
		}
		return out(r), nil
	})
}

// named returns a function of a unit's name and another argument.
func named[A, R any](in func(value.Value) (A, error), f func(A, string) (R, error), out func(R) value.Value) impl {
	return func(_ Context, args []value.Value) (value.Value, error) {
		a, err := in(args[1])
		if err != nil {
			return value.Value{}, err
		}
		r, err := f(a, string(textOf(args[0])))
		if err != nil {
			return value.Value{}, err
		}
		return out(r), nil
	}
}

// stampAndZone reads a timestamptz and the session's time zone.
func stampAndZone(stamp, zone value.Value) (pgtime.Timestamp, *time.Location, error) {
	t, err := stampArg(stamp)
	if err != nil {
		return 0, nil, err
	}
	loc, err := pgtime.LoadLocation(zone.Text())
	return t, loc, err
}

func stampResult(t pgtime.Timestamp, err error) (value.Value, error) {
	if err != nil {
		return value.Value{}, err
	}
	return pgtype.TimestampOf(t), nil
}

// truncateInZone implements date_trunc. The zone is the session's or the last argument.
func truncateInZone(_ Context, args []value.Value) (value.Value, error) {
	t, err := stampArg(args[1])
	if err != nil {
		return value.Value{}, err
	}
	z, err := pgtime.FindZone(args[2].Text())
	if err != nil {
		return value.Value{}, err
	}
	return stampResult(t.TruncateInZone(string(textOf(args[0])), z.Location))
}

func dateBin(_ Context, args []value.Value) (value.Value, error) {
	stride, err := spanArg(args[0])
	if err != nil {
		return value.Value{}, err
	}
	return time2(stampArg, stampArg, func(t, origin pgtime.Timestamp) (pgtime.Timestamp, error) { return t.Bin(stride, origin) },
		pgtype.TimestampOf)(nil, args[1:])
}

func timePart(ofDay int64, name string) (pgtime.Part, error) { return pgtime.TimePart(name, ofDay) }

func partInZone(out func(pgtime.Part) value.Value) impl {
	return func(_ Context, args []value.Value) (value.Value, error) {
		t, loc, err := stampAndZone(args[1], args[2])
		if err != nil {
			return value.Value{}, err
		}
		p, err := t.PartInZone(string(textOf(args[0])), loc)
		if err != nil {
			return value.Value{}, err
		}
		return out(p), nil
	}
}

func partFloat(p pgtime.Part) value.Value {
	switch {
	case p.Null:
		return value.Value{}
	case p.Infinite != 0:
		return value.Float(math.Inf(p.Infinite))
	}
	if p.Exact != nil {
		f, _ := strconv.ParseFloat(p.Exact.String(), 64) // it is in range
		return value.Float(f)
	}
	return value.Float(float64(p.N) / math.Pow10(p.Scale))
}

func partNumeric(p pgtime.Part) value.Value {
	switch {
	case p.Null:
		return value.Value{}
	case p.Infinite != 0:
		return pgtype.DecimalOf(pgnum.Infinity(p.Infinite))
	case p.Exact != nil:
		return pgtype.DecimalOf(*p.Exact)
	}
	return pgtype.DecimalOf(pgnum.Scaled(p.N, p.Scale))
}

func addInZone(_ Context, args []value.Value) (value.Value, error) {
	t, loc, err := stampAndZone(args[0], args[2])
	if err != nil {
		return value.Value{}, err
	}
	iv, err := spanArg(args[1])
	if err != nil {
		return value.Value{}, err
	}
	return stampResult(t.AddInZone(iv, loc))
}

func subDates(d, e pgtime.Date) (int64, error) {
	if !d.Finite() || !e.Finite() {
		return 0, errcode.Newf(errcode.DatetimeFieldOverflow, "cannot subtract infinite dates")
	}
	return int64(d) - int64(e), nil
}

func addClock(t pgtime.Timestamp, ofDay int64) (pgtime.Timestamp, error) {
	return t.Add(pgtime.Interval{Micros: ofDay})
}

// addToClock wraps around at midnight.
func addToClock(ofDay int64, iv pgtime.Interval) (int64, error) {
	sum := (ofDay + iv.Micros%pgtime.Day) % pgtime.Day
	if sum < 0 {
		sum += pgtime.Day
	}
	return sum, nil
}

func subClocks(a, b int64) (pgtime.Interval, error) { return pgtime.Interval{Micros: a - b}, nil }

func divideInterval(iv pgtime.Interval, f float64) (pgtime.Interval, error) {
	if f == 0 {
		return iv, errcode.Newf(errcode.DivisionByZero, "division by zero")
	}
	return iv.Divide(f)
}

// intervalKey returns a text by which intervals are compared: equal for those of equal length.
func intervalKey(_ Context, args []value.Value) (value.Value, error) {
	iv, err := spanArg(args[0])
	if err != nil {
		return value.Value{}, err
	}
	return value.TextBytes(iv.AppendKey(nil)), nil
}

func ageInZone(_ Context, args []value.Value) (value.Value, error) {
	a, loc, err := stampAndZone(args[0], args[2])
	if err != nil {
		return value.Value{}, err
	}
	return time2(stampArg, stampArg, func(_, b pgtime.Timestamp) (pgtime.Interval, error) { return a.InZone(loc).Age(b.InZone(loc)) },
		pgtype.IntervalOf)(nil, args[:2])
}

// ageFromToday implements age(t): the time from t to the start of today.
func ageFromToday(zoned bool) impl {
	return func(ctx Context, args []value.Value) (value.Value, error) {
		t, loc, err := stampAndZone(args[0], args[1])
		if err != nil {
			return value.Value{}, err
		}
		if zoned {
			t = t.InZone(loc)
		}
		today, err := pgtime.FromUnixMicros(ctx.NowMicros()).InZone(loc).Date().Timestamp()
		if err != nil {
			return value.Value{}, err
		}
		age, err := today.Age(t)
		return pgtype.IntervalOf(age), err
	}
}

// atZone implements AT TIME ZONE with the name of a zone.
func atZone(convert func(pgtime.Zone, pgtime.Timestamp) pgtime.Timestamp) impl {
	return func(_ Context, args []value.Value) (value.Value, error) {
		t, err := stampArg(args[1])
		if err != nil {
			return value.Value{}, err
		}
		z, err := pgtime.FindZone(args[0].Text())
		if err != nil {
			return value.Value{}, err
		}
		return stampResult(checked(convert(z, t)))
	}
}

func checked(t pgtime.Timestamp) (pgtime.Timestamp, error) {
	if !t.Valid() {
		return 0, errcode.Newf(errcode.DatetimeFieldOverflow, "timestamp out of range")
	}
	return t, nil
}

// atOffset implements AT TIME ZONE with an interval.
func atOffset(sign int64) impl {
	return time2(spanArg, stampArg, func(offset pgtime.Interval, t pgtime.Timestamp) (pgtime.Timestamp, error) {
		if err := checkOffset(offset); err != nil {
			return 0, err
		}
		return t.Add(pgtime.Interval{Micros: sign * (offset.Micros - offset.Micros%pgtime.Second)})
	}, pgtype.TimestampOf)
}

func checkOffset(offset pgtime.Interval) error {
	if offset.Months == 0 && offset.Days == 0 {
		return nil
	}
	return errcode.Newf(errcode.InvalidParameterValue, "interval time zone \"%s\" must not include months or days", offset.Append(nil, pgtime.IntervalPostgres))
}

func isFinite(_ Context, args []value.Value) (value.Value, error) {
	text := args[0].Text()
	return value.Bool(text != "infinity" && text != "-infinity"), nil
}

// timeOfDay returns the time as text, in a format of its own.
func timeOfDay(ctx Context, args []value.Value) (value.Value, error) {
	loc, err := pgtime.LoadLocation(args[0].Text())
	now := time.UnixMicro(ctx.NowMicros())
	if loc != nil {
		now = now.In(loc)
	}
	return value.String(now.Format("Mon Jan 02 15:04:05.000000 2006 MST")), err
}
