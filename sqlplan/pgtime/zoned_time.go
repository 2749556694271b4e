package pgtime

import (
	"cmp"
	"time"
)

// ZonedTime is a value of the type time with time zone.
type ZonedTime struct {
	OfDay  int64 // microseconds since the local midnight
	Offset int   // seconds east of UTC
}

const zonedTimeName = "time with time zone"

// ParseZonedTime reads a time. A zone whose offset changes has that of the given date, or of today.
func ParseZonedTime(text string, s *Settings) (ZonedTime, error) {
	p := parser{settings: s, timeOnly: true}
	if err := p.read(zonedTimeName, text); err != nil {
		return ZonedTime{}, err
	}
	ofDay, loc := p.civil.clock(), cmp.Or(p.zone.Location, s.Location, time.UTC)
	switch {
	case p.have&hasDate == hasDate:
	case p.zone.Location == nil && p.have&hasZone != 0 || fixedOffset(loc):
		p.civil.Year, p.civil.Month, p.civil.Day = 2000, 1, 1
	case s.Now == nil:
		return ZonedTime{}, ErrNow
	default:
		p.civil.Year, p.civil.Month, p.civil.Day = s.Now.InZone(s.Location).Date().Civil()
	}
	local, ok := p.civil.local()
	if !ok {
		return ZonedTime{}, overflow.describe(zonedTimeName, text)
	}
	return ZonedTime{ofDay, int((local - p.inUTC(local)) / Second)}, nil
}

// ZonedTimeAt returns the time of day of an instant whose local time is known.
func ZonedTimeAt(instant, local Timestamp) ZonedTime {
	_, ofDay := local.Split()
	return ZonedTime{ofDay, int((local - instant) / Second)}
}

// UTC returns the microseconds since midnight in UTC, which can be outside of the day.
func (t ZonedTime) UTC() int64 { return t.OfDay - int64(t.Offset)*Second }

// Add wraps around at midnight.
func (t ZonedTime) Add(micros int64) ZonedTime {
	return ZonedTime{(t.OfDay + micros%Day + Day) % Day, t.Offset}
}

// At returns the same time with another offset.
func (t ZonedTime) At(offset int) ZonedTime {
	return ZonedTime{t.OfDay, offset}.Add(int64(offset-t.Offset) * Second)
}

// Part returns a part of the time.
func (t ZonedTime) Part(name string) (Part, error) {
	u, known := unitNamed(name)
	switch u {
	case epochUnit:
		return Part{N: t.UTC(), Scale: 6}, nil
	case zoneUnit:
		return Part{N: int64(t.Offset)}, nil
	case zoneHour:
		return Part{N: int64(t.Offset / 3600)}, nil
	case zoneMinute:
		return Part{N: int64(t.Offset / 60 % 60)}, nil
	}
	if p, ok := clockPart(u, t.OfDay); ok {
		return p, nil
	}
	return Part{}, errUnit(name, zonedTimeName, known)
}
