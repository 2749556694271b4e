package pgtime

import (
	"fmt"
	"strconv"
	"strings"
	"time"

	"github.com/quorate/quorate/internal/errcode"
	"github.com/quorate/quorate/sqlplan/pgnum"
)

// formatted is what a template is filled with.
type formatted struct {
	Civil
	date     Date // of a timestamp
	interval bool
	zoned    bool
	offset   int
	zone     string
}

// Format implements to_char(). ok is false for infinite times, of which it returns NULL.
func (t Timestamp) Format(template string) (text []byte, ok bool, err error) {
	if !t.Finite() || template == "" {
		return nil, false, nil
	}
	text, err = (&formatted{Civil: t.Civil(), date: t.Date()}).write(template)
	return text, true, err
}

// FormatInZone is Format for a timestamptz.
func (t Timestamp) FormatInZone(template string, loc *time.Location) (text []byte, ok bool, err error) {
	if !t.Finite() || template == "" {
		return nil, false, nil
	}
	seconds, name, _ := offsetAt(t, loc)
	local := t + Timestamp(seconds)*Second
	if strings.HasPrefix(name, "<") {
		name, _, _ = strings.Cut(name[1:], ">")
	}
	text, err = (&formatted{Civil: local.Civil(), date: local.Date(), zoned: true, offset: seconds, zone: name}).write(template)
	return text, true, err
}

// Format implements to_char() for an interval.
func (iv Interval) Format(template string) (text []byte, ok bool, err error) {
	if template == "" {
		return nil, false, nil
	}
	f := formatted{interval: true}
	f.Year, f.Month, f.Day = int(iv.Months/12), int(iv.Months%12), int(iv.Days)
	f.setClock(iv.Micros)
	f.date = Date(daysOf(f.Year, f.Month, 1) + int64(f.Day) - 1)
	text, err = f.write(template)
	return text, true, err
}

func (f *formatted) write(template string) ([]byte, error) {
	out := []byte{}
	for _, p := range parseTemplate(template) {
		if p.patternInfo == nil {
			out = append(out, p.written...)
			continue
		}
		start := len(out)
		var err error
		if out, err = f.appendPart(out, &p); err != nil {
			return nil, err
		}
		if p.ordinal != "" && (p.isDigit || p.pattern == fractionPattern) && p.pattern != zoneMinuteNumber && len(out) > start {
			out = appendOrdinal(out, p.ordinal == "TH")
		}
	}
	return out, nil
}

// appendOrdinal appends st, nd, rd or th to a number.
func appendOrdinal(out []byte, upper bool) []byte {
	ending := pgnum.OrdinalSuffix(string(out[max(len(out)-2, 0):]))
	if !upper {
		ending = strings.ToLower(ending)
	}
	return append(out, ending...)
}

// appendNumber appends a number with at least width digits, unless FM says otherwise.
func appendNumber(out []byte, p *templatePart, n, width int) []byte {
	if n < 0 {
		switch p.pattern {
		case hour12, hour24, minuteNumber, secondNumber, monthNumber, centuryPattern, yearNumber:
			width++
		}
	}
	if p.fill {
		width = 0
	}
	return fmt.Appendf(out, "%0*d", width, n)
}

// appendName appends a name in the case of the pattern, with blanks up to width.
func appendName(out []byte, p *templatePart, name string, width int) []byte {
	if p.fill {
		width = 0
	}
	switch {
	case p.lowered():
		name = strings.ToLower(name)
	case !p.capital():
		name = strings.ToUpper(name)
	}
	return fmt.Appendf(out, "%-*s", width, name)
}

var romanMonths = [...]string{"I", "II", "III", "IV", "V", "VI", "VII", "VIII", "IX", "X", "XI", "XII"}

func (f *formatted) appendPart(out []byte, p *templatePart) ([]byte, error) {
	if f.interval {
		switch p.pattern {
		case eraPattern, dottedEra, dayName, shortDayName, monthName, shortMonthName, weekdayNumber, isoWeekday, zoneNamePattern, zoneHourNumber,
			zoneMinuteNumber, zoneOffset:
			return nil, errcode.Newf(errcode.InvalidDatetimeFormat, "invalid format specification for an interval value").
				WithHint("Intervals are not tied to specific calendar dates.")
		}
	}
	half := "AM"
	if f.Hour%24 >= 12 {
		half = "PM"
	}
	era := "AD"
	if f.Year <= 0 {
		era = "BC"
	}
	number := func(n, width int) ([]byte, error) { return appendNumber(out, p, n, width), nil }
	switch p.pattern {
	case halfPattern:
		return appendName(out, p, half, 0), nil
	case dottedHalf:
		return appendName(out, p, half[:1]+"."+half[1:]+".", 0), nil
	case eraPattern:
		return appendName(out, p, era, 0), nil
	case dottedEra:
		return appendName(out, p, era[:1]+"."+era[1:]+".", 0), nil
	case hour12:
		hour := f.Hour % 12
		if hour == 0 {
			hour = 12
		}
		return number(hour, 2)
	case hour24:
		return number(f.Hour, 2)
	case minuteNumber:
		return number(f.Minute, 2)
	case secondNumber:
		return number(f.Second, 2)
	case secondOfDay:
		return strconv.AppendInt(out, int64(f.Hour)*3600+int64(f.Minute)*60+int64(f.Second), 10), nil
	case fractionPattern:
		n := f.Micros
		for range 6 - p.digits {
			n /= 10
		}
		return fmt.Appendf(out, "%0*d", p.digits, n), nil
	case zoneNamePattern, zoneHourNumber, zoneMinuteNumber, zoneOffset:
		return f.appendZone(out, p), nil
	}
	return f.appendDatePart(out, p)
}

func (f *formatted) appendZone(out []byte, p *templatePart) []byte {
	sign, seconds := '+', f.offset
	if seconds < 0 {
		sign, seconds = '-', -seconds
	}
	switch p.pattern {
	case zoneNamePattern:
		return appendName(out, p, f.zone, 0)
	case zoneHourNumber:
		return fmt.Appendf(out, "%c%02d", sign, seconds/3600)
	case zoneMinuteNumber:
		return fmt.Appendf(out, "%02d", seconds/60%60)
	}
	out = appendNumber(append(out, byte(sign)), p, seconds/3600, 2)
	if minutes := seconds / 60 % 60; minutes != 0 {
		out = fmt.Appendf(out, ":%02d", minutes)
	}
	return out
}

func (f *formatted) appendDatePart(out []byte, p *templatePart) ([]byte, error) {
	number := func(n, width int) ([]byte, error) { return appendNumber(out, p, n, width), nil }
	shownYear := func(y int) int {
		if !f.interval && y <= 0 {
			return 1 - y
		}
		return y
	}
	yearDay := 0
	if f.interval {
		yearDay = (f.Year*12+f.Month)*30 + f.Day
	} else {
		yearDay = f.date.yearDay()
	}
	isoYear, isoWeek := f.date.isoWeek()
	switch p.pattern {
	case monthName:
		return appendName(out, p, monthNames[f.Month-1], 9), nil
	case shortMonthName:
		return appendName(out, p, monthNames[f.Month-1][:3], 0), nil
	case monthNumber:
		return number(f.Month, 2)
	case dayName:
		return appendName(out, p, dayNames[f.date.Weekday()], 9), nil
	case shortDayName:
		return appendName(out, p, dayNames[f.date.Weekday()][:3], 0), nil
	case dayOfYearNumber:
		return number(yearDay, 3)
	case isoDayOfYear:
		return number((isoWeek-1)*7+(f.date.Weekday()+6)%7+1, 3)
	case dayNumber:
		return number(f.Day, 2)
	case weekdayNumber:
		return number(f.date.Weekday()+1, 1)
	case isoWeekday:
		return number((f.date.Weekday()+6)%7+1, 1)
	case weekNumber:
		return number((yearDay-1)/7+1, 2)
	case isoWeekNumber:
		return number(isoWeek, 2)
	case weekOfMonth:
		return number((f.Day-1)/7+1, 1)
	case quarterNumber:
		if f.Month == 0 {
			return out, nil
		}
		return number((f.Month-1)/3+1, 1)
	case centuryPattern:
		n := f.Year / 100
		if !f.interval {
			n = periods(f.Year, 100)
		}
		return number(n, 2)
	case yearWithComma:
		y := shownYear(f.Year)
		return fmt.Appendf(out, "%d,%03d", y/1000, y%1000), nil
	case yearNumber:
		return number(lastDigits(shownYear(f.Year), p.digits), p.digits)
	case isoYearNumber:
		width := p.digits
		if f.interval && f.Year < 0 {
			width++
		}
		return number(lastDigits(shownYear(isoYear), p.digits), width)
	case julianNumber:
		return number(int(int64(f.date)-int64(minDate)), 0)
	case romanMonth:
		month := f.Month
		if f.interval && month == 0 {
			if f.Year == 0 {
				return out, nil
			}
			month = 12
			if f.Year < 0 {
				month = 1
			}
		} else if month < 0 {
			month += 13
		}
		return appendName(out, p, romanMonths[month-1], 4), nil
	}
	return out, nil
}

// lastDigits returns the last n digits of a year, which is not shortened for n = 4.
func lastDigits(year, n int) int {
	switch n {
	case 3:
		return year % 1000
	case 2:
		return year % 100
	case 1:
		return year % 10
	}
	return year
}
