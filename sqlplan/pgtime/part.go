package pgtime

import (
	"strings"
	"time"

	"github.com/quorate/quorate/internal/errcode"
	"github.com/quorate/quorate/sqlplan/pgnum"
)

// Part is the value of a part of a time: n/10^Scale, or for infinite times Infinite with its sign. Null: an infinite time has
// no such part.
type Part struct {
	N        int64
	Scale    int
	Infinite int
	Null     bool
	Exact    *pgnum.Decimal // instead of N, if that has too few digits
}

// unitNamed returns a unit for the first argument of extract() and date_trunc(). known is set for words that are no unit, but
// have another meaning in times.
func unitNamed(name string) (u unit, known bool) {
	name = shortWord(strings.ToLower(name))
	if u := units[name]; u != noUnit {
		return u, true
	}
	w, ok := words[name]
	switch {
	case w.kind == unitWord:
		return unit(w.val), true
	case w.kind == reservedWord && w.val == epochWord:
		return epochUnit, true
	}
	return noUnit, ok || name == "ago"
}

func errUnit(name, typ string, known bool) error {
	if known {
		return errcode.Newf(errcode.FeatureNotSupported, "unit %s not supported for type %s", quote(strings.ToLower(name)), typ)
	}
	return errcode.Newf(errcode.InvalidParameterValue, "unit %s not recognized for type %s", quote(strings.ToLower(name)), typ)
}

// The names of types in messages.
const (
	timestampName   = "timestamp without time zone"
	timestamptzName = "timestamp with time zone"
)

// Part returns a part of a timestamp.
func (t Timestamp) Part(name string) (Part, error) { return t.part(name, timestampName, nil) }

// PartInZone returns a part of a timestamptz in the local time of a zone.
func (t Timestamp) PartInZone(name string, loc *time.Location) (Part, error) {
	if loc == nil {
		loc = time.UTC
	}
	return t.part(name, timestamptzName, loc)
}

func (t Timestamp) part(name, typ string, loc *time.Location) (Part, error) {
	u, known := unitNamed(name)
	if u == noUnit || u >= zoneUnit && loc == nil {
		return Part{}, errUnit(name, typ, known)
	}
	if !t.Finite() {
		return infinitePart(u, t == End), nil
	}
	local, offset := t, 0
	if loc != nil {
		offset, _, _ = offsetAt(t, loc)
		local += Timestamp(offset) * Second
	}
	d, ofDay := local.Split()
	switch u {
	case epochUnit:
		micros, ok := t.Unix()
		if !ok {
			return exactPart(unixSeconds, pgnum.Scaled(int64(t), 6))
		}
		return Part{N: micros, Scale: 6}, nil
	case zoneUnit:
		return Part{N: int64(offset)}, nil
	case zoneHour:
		return Part{N: int64(offset / 3600)}, nil
	case zoneMinute:
		return Part{N: int64(offset / 60 % 60)}, nil
	case julian:
		fraction, _ := pgnum.Int(ofDay).Div(pgnum.Int(Day)) // Day is not zero
		return exactPart(int64(d)-int64(minDate), fraction)
	}
	if p, ok := clockPart(u, ofDay); ok {
		return p, nil
	}
	p, ok := d.part(u)
	if !ok {
		return Part{}, errUnit(name, typ, true)
	}
	return p, nil
}

func exactPart(whole int64, rest pgnum.Decimal) (Part, error) {
	sum, err := rest.Add(pgnum.Int(whole))
	return Part{Exact: &sum}, err
}

// Part returns a part of a date. extract() accepts only those that a date has.
func (d Date) Part(name string) (Part, error) {
	u, known := unitNamed(name)
	if u == noUnit || u < day || u >= zoneUnit {
		return Part{}, errUnit(name, "date", known)
	}
	if !d.Finite() {
		return infinitePart(u, d == DateEnd), nil
	}
	switch u {
	case epochUnit:
		return Part{N: int64(d)*86400 + unixSeconds}, nil
	case julian:
		return Part{N: int64(d) - int64(minDate)}, nil
	}
	p, ok := d.part(u)
	if !ok {
		return p, errUnit(name, "date", true)
	}
	return p, nil
}

func infinitePart(u unit, positive bool) Part {
	switch u {
	case year, decade, century, millennium, julian, isoYear, epochUnit:
		if positive {
			return Part{Infinite: 1}
		}
		return Part{Infinite: -1}
	}
	return Part{Null: true}
}

func clockPart(u unit, ofDay int64) (Part, bool) {
	switch u {
	case microsecond:
		return Part{N: ofDay % Minute}, true
	case millisecond:
		return Part{N: ofDay % Minute, Scale: 3}, true
	case second:
		return Part{N: ofDay % Minute, Scale: 6}, true
	case minute:
		return Part{N: ofDay / Minute % 60}, true
	case hour:
		return Part{N: ofDay / Hour}, true
	}
	return Part{}, false
}

func (d Date) part(u unit) (Part, bool) {
	y, m, dayOfMonth := d.Civil()
	n := 0
	switch u {
	case day:
		n = dayOfMonth
	case month:
		n = m
	case quarter:
		n = (m-1)/3 + 1
	case week:
		_, n = d.isoWeek()
	case year:
		n = withoutYearZero(y)
	case isoYear:
		n, _ = d.isoWeek()
		n = withoutYearZero(n)
	case decade:
		n = int(floorDiv(int64(y), 10))
	case century:
		n = periods(y, 100)
	case millennium:
		n = periods(y, 1000)
	case dayOfWeek:
		n = d.Weekday()
	case isoDayOfWeek:
		n = (d.Weekday()+6)%7 + 1
	case dayOfYear:
		n = d.yearDay()
	default:
		return Part{}, false
	}
	return Part{N: int64(n)}, true
}

func withoutYearZero(y int) int {
	if y < 1 {
		return y - 1
	}
	return y
}

// periods returns the number of the century or millennium of a year. There is no number 0.
func periods(y, length int) int {
	if y > 0 {
		return (y + length - 1) / length
	}
	return -((length - 1 - (y - 1)) / length)
}

func (d Date) yearDay() int {
	y, _, _ := d.Civil()
	return int(int64(d)-daysOf(y, 1, 1)) + 1
}

// isoWeek returns the year and the week that contain the Thursday of d's week.
func (d Date) isoWeek() (year, week int) {
	thursday := d + Date(3-(d.Weekday()+6)%7)
	year, _, _ = thursday.Civil()
	return year, (thursday.yearDay()-1)/7 + 1
}

// TimePart returns a part of a time of day.
func TimePart(name string, ofDay int64) (Part, error) {
	u, known := unitNamed(name)
	if u == epochUnit {
		return Part{N: ofDay, Scale: 6}, nil
	}
	if p, ok := clockPart(u, ofDay); ok {
		return p, nil
	}
	return Part{}, errUnit(name, "time without time zone", known)
}

// Part returns a part of an interval. Its epoch has 365.25 days in a year, and 30 in a month.
func (iv Interval) Part(name string) (Part, error) {
	u, known := unitNamed(name)
	months := int64(iv.Months)
	switch u {
	case epochUnit:
		days := months/12*1461 + (months%12*30+int64(iv.Days))*4 // in quarters
		micros, ok := mulInt(days, Day/4)
		if ok {
			micros, ok = addInt(micros, iv.Micros)
		}
		if !ok {
			return exactPart(days*(86400/4), pgnum.Scaled(iv.Micros, 6))
		}
		return Part{N: micros, Scale: 6}, nil
	case hour:
		return Part{N: iv.Micros / Hour}, nil
	case day:
		return Part{N: int64(iv.Days)}, nil
	case month:
		return Part{N: months % 12}, nil
	case quarter:
		return Part{N: months%12/3 + 1}, nil
	case year:
		return Part{N: months / 12}, nil
	case decade:
		return Part{N: months / 120}, nil
	case century:
		return Part{N: months / 1200}, nil
	case millennium:
		return Part{N: months / 12000}, nil
	}
	if p, ok := clockPart(u, iv.Micros); ok {
		return p, nil
	}
	return Part{}, errUnit(name, "interval", known)
}
