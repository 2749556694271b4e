package pgtime

import (
	"math"
	"time"

	"github.com/quorate/quorate/internal/errcode"
)

func errTimestampRange() error { return outOfRange("timestamp out of range") }

// Add adds an interval to a local time: first the months, where a day that the month does not have becomes its last one, then
// the days, then the rest. Infinity stays as it is.
func (t Timestamp) Add(iv Interval) (Timestamp, error) {
	if !t.Finite() {
		return t, nil
	}
	t, err := t.addDays(iv)
	if err != nil {
		return 0, err
	}
	return t.addMicros(iv.Micros)
}

func (t Timestamp) addMicros(n int64) (Timestamp, error) {
	sum, ok := addInt(int64(t), n)
	if !ok || !Timestamp(sum).Finite() || !Timestamp(sum).Valid() {
		return 0, errTimestampRange()
	}
	return Timestamp(sum), nil
}

// addDays adds the months and days of an interval.
func (t Timestamp) addDays(iv Interval) (Timestamp, error) {
	if iv.Months != 0 {
		c := t.Civil()
		months := int64(c.Year)*12 + int64(c.Month) - 1 + int64(iv.Months)
		c.Year = int(floorDiv(months, 12))
		c.Month = int(months-int64(c.Year)*12) + 1
		c.Day = min(c.Day, DaysIn(c.Year, c.Month))
		var ok bool
		if t, ok = c.Timestamp(); !ok {
			return 0, errTimestampRange()
		}
	}
	if iv.Days != 0 {
		half, ok := mulInt(int64(iv.Days), Day/2) // the range of timestamps has more microseconds than an int64
		middle, err := t.addMicros(half)
		if !ok || err != nil {
			return 0, errTimestampRange()
		}
		return middle.addMicros(half)
	}
	return t, nil
}

// AddInZone adds an interval to a point in time. Months and days are added to the local time, so that a day has 23 or 25 hours
// when the clocks change.
func (t Timestamp) AddInZone(iv Interval, loc *time.Location) (Timestamp, error) {
	if !t.Finite() {
		return t, nil
	}
	if iv.Months != 0 || iv.Days != 0 {
		local, err := t.InZone(loc).addDays(iv)
		if err != nil {
			return 0, err
		}
		t = local.FromZone(loc)
	}
	return t.addMicros(iv.Micros)
}

// Sub returns the difference in days and time, without months.
func (t Timestamp) Sub(u Timestamp) (Interval, error) {
	if !t.Finite() || !u.Finite() {
		return Interval{}, outOfRange("cannot subtract infinite timestamps")
	}
	difference, ok := addInt(int64(t), -int64(u))
	if !ok {
		return Interval{}, errIntervalRange()
	}
	return Interval{Micros: difference}.JustifyHours()
}

// AddDays adds days to a date.
func (d Date) AddDays(n int64) (Date, error) {
	if !d.Finite() {
		return d, nil
	}
	if sum := int64(d) + n; sum >= int64(minDate) && sum <= int64(maxDate) {
		return Date(sum), nil
	}
	return 0, outOfRange("date out of range")
}

// Age returns the difference in years, months, days and time.
func (t Timestamp) Age(u Timestamp) (Interval, error) {
	if !t.Finite() || !u.Finite() {
		return Interval{}, errTimestampRange()
	}
	if t < u {
		age, err := u.Age(t)
		if err != nil {
			return age, err
		}
		return age.Negate()
	}
	a, b := t.Civil(), u.Civil()
	months := int64(a.Year-b.Year)*12 + int64(a.Month-b.Month)
	days := int64(a.Day - b.Day)
	micros := a.clock() - b.clock()
	if micros < 0 {
		micros += Day
		days--
	}
	if days < 0 {
		days += int64(DaysIn(b.Year, b.Month))
		months--
	}
	return makeInterval(months, days, micros, true)
}

// Bin returns the start of the bin that contains t. Bins have the length stride, and one begins at origin.
func (t Timestamp) Bin(stride Interval, origin Timestamp) (Timestamp, error) {
	if !t.Finite() {
		return t, nil
	}
	if !origin.Finite() {
		return 0, outOfRange("origin out of range")
	}
	if stride.Months != 0 {
		return 0, errcode.Newf(errcode.FeatureNotSupported, "timestamps cannot be binned into intervals containing months or years")
	}
	width, ok := mulInt(int64(stride.Days), Day)
	if ok {
		width, ok = addInt(width, stride.Micros)
	}
	if !ok {
		return 0, errIntervalRange()
	}
	if width <= 0 {
		return 0, outOfRange("stride must be greater than zero")
	}
	difference, ok := addInt(int64(t), -int64(origin))
	if !ok {
		return 0, errIntervalRange()
	}
	start := difference - difference%width
	if difference%width < 0 {
		if start, ok = addInt(start, -width); !ok {
			return 0, errTimestampRange()
		}
	}
	return origin.addMicros(start)
}

// FromUnix converts seconds since 1970.
func FromUnix(seconds float64) (Timestamp, error) {
	switch {
	case math.IsNaN(seconds):
		return 0, outOfRange("timestamp cannot be NaN")
	case math.IsInf(seconds, 1):
		return End, nil
	case math.IsInf(seconds, -1):
		return Begin, nil
	}
	if seconds >= float64(minTime)/Second+unixSeconds && seconds < maxTime/Second+unixSeconds {
		t := Timestamp(math.RoundToEven(float64((seconds - unixSeconds) * Second)))
		if t.Valid() {
			return t, nil
		}
	}
	return 0, outOfRange(`timestamp out of range: "%g"`, seconds)
}

// Unix returns the microseconds since 1970.
func (t Timestamp) Unix() (micros int64, ok bool) { return addInt(int64(t), unixSeconds*Second) }

// FromUnixMicros is the inverse of Unix.
func FromUnixMicros(micros int64) Timestamp { return Timestamp(micros - unixSeconds*Second) }
