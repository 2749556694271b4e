package pgtime

import (
	"strconv"
	"strings"
	"time"

	"github.com/quorate/quorate/internal/errcode"
)

// reader reads a text by a template. Numbers that are 0 count as not given.
type reader struct {
	text string // the rest
	all  string

	fixed   bool // FX
	skipped int  // characters that were skipped, less those in the template

	convention                                  string // of dates: "ISO" or "Gregorian"
	year, century, month, day, weekday, yearDay int
	week, weekOfMonth, julian                   int
	yearDigits                                  int
	hour, minute, second, secondOfDay           int
	millis, micros                              int
	half, bc                                    int // 1: PM, BC
	twelve                                      bool
	zoneSign, zoneHour, zoneMinute              int
}

// FormattedTimestamp implements to_timestamp(text, template).
func FormattedTimestamp(text, template string, loc *time.Location) (Timestamp, error) {
	r := reader{text: text, all: text}
	c, err := r.read(template)
	if err != nil {
		return 0, err
	}
	t, ok := c.local()
	if ok && r.zoneSign != 0 {
		t -= Timestamp(r.zoneSign*(r.zoneHour*60+r.zoneMinute)) * Minute
	} else if ok {
		t = t.FromZone(loc)
	}
	if !ok || !t.Valid() {
		return 0, errTimestampRange()
	}
	return t, nil
}

// FormattedDate implements to_date().
func FormattedDate(text, template string) (Date, error) {
	r := reader{text: text, all: text}
	c, err := r.read(template)
	if err != nil {
		return 0, err
	}
	d, ok := MakeDate(c.Year, c.Month, c.Day)
	if !ok {
		return 0, outOfRange("date out of range: %s", quote(text))
	}
	return d, nil
}

func (r *reader) read(template string) (Civil, error) {
	parts := parseTemplate(template)
	for i := range parts {
		if r.text == "" {
			break
		}
		p := &parts[i]
		if !r.fixed && (p.patternInfo != nil && p.pattern != fixedPattern || i == 0) {
			r.skipBlanks()
		}
		if p.patternInfo == nil {
			r.skipCharacter(p.written)
			continue
		}
		digitFollows := i+1 < len(parts) && p.ordinal == "" &&
			(parts[i+1].patternInfo != nil && parts[i+1].isDigit || parts[i+1].patternInfo == nil && isDigit(parts[i+1].written[0]))
		if err := r.part(p, !digitFollows || p.fill); err != nil {
			return Civil{}, err
		}
		if !r.fixed {
			r.skipped = 0
			r.skipBlanks()
		}
	}
	return r.civil()
}

func (r *reader) skipBlanks() {
	n := span(r.text, isSpace)
	r.text = r.text[n:]
	r.skipped += n
}

// skipCharacter skips what stands for a character of the template.
func (r *reader) skipCharacter(c string) {
	separator := isPunct(c[0]) || isSpace(c[0])
	switch {
	case r.fixed:
		r.text = r.text[runeLength(r.text):]
	case separator:
		r.skipped--
		if isPunct(r.text[0]) || isSpace(r.text[0]) {
			r.text = r.text[1:]
			r.skipped++
		}
	case r.skipped > 0:
		r.skipped--
	default:
		r.text = r.text[runeLength(r.text):]
	}
}

func errTemplate(format string, args ...any) *errcode.Error {
	return errcode.Newf(errcode.InvalidDatetimeFormat, format, args...)
}

// number reads a number. free: as many digits as there are, otherwise as many as the pattern has.
func (r *reader) number(p *templatePart, digits int, free bool) (n, length int, err error) {
	r.text = r.text[span(r.text, isSpace):]
	end := 0
	if end < len(r.text) && (r.text[0] == '-' || r.text[0] == '+') {
		end = 1
	}
	end += span(r.text[end:], isDigit)
	if !free && digits > 0 {
		if len(r.text) < digits {
			return 0, 0, errTemplate("source string too short for %s formatting field", quote(p.written)).
				WithDetail("Field requires %d characters, but only %d remain.", digits, len(r.text)).
				WithHint(`If your source string is not fixed-width, try using the "FM" modifier.`)
		}
		if end > 0 && end < digits {
			return 0, 0, errTemplate("invalid value %s for %s", quote(r.text[:digits]), quote(p.written)).
				WithDetail("Field requires %d characters, but only %d could be parsed.", digits, end).
				WithHint(`If your source string is not fixed-width, try using the "FM" modifier.`)
		}
		end = min(end, digits)
	}
	v, parseError := strconv.ParseInt(r.text[:end], 10, 64)
	switch {
	case parseError != nil && span(r.text[:end], func(c byte) bool { return !isDigit(c) }) == end:
		word := r.text
		if digits > 0 {
			word = word[:min(len(word), digits)]
		}
		return 0, 0, errTemplate("invalid value %s for %s", quote(word), quote(p.written)).WithDetail("Value must be an integer.")
	case parseError != nil || v != int64(int32(v)):
		return 0, 0, outOfRange("value for %s in source string is out of range", quote(p.written))
	}
	r.text = r.text[end:]
	return int(v), end, nil
}

// set gives a field its value, which must not contradict an earlier one.
func set(field *int, n int, p *templatePart) error {
	if *field != 0 && *field != n {
		return errTemplate("conflicting values for %s field in formatting string", quote(p.written)).
			WithDetail("This value contradicts a previous setting for the same field type.")
	}
	*field = n
	return nil
}

func (r *reader) setConvention(name string) error {
	if r.convention != "" && r.convention != name {
		return errTemplate("invalid combination of date conventions").
			WithHint("Do not mix Gregorian and ISO week date conventions in a formatting template.")
	}
	r.convention = name
	return nil
}

// name reads one of the names, and returns its index.
func (r *reader) name(p *templatePart, names []string, width int) (int, error) {
	for i, name := range names {
		if width > 0 {
			name = name[:width]
		}
		if len(r.text) >= len(name) && strings.EqualFold(r.text[:len(name)], name) {
			r.text = r.text[len(name):]
			return i, nil
		}
	}
	word := r.text[:span(r.text, func(c byte) bool { return !isSpace(c) })]
	return 0, errTemplate("invalid value %s for %s", quote(word), quote(p.written)).
		WithDetail("The given value did not match any of the allowed values for this field.")
}

func (r *reader) part(p *templatePart, free bool) error {
	var field *int
	digits := p.digits
	switch p.pattern {
	case fixedPattern:
		r.fixed = true
		return nil
	case zoneNamePattern, zoneOffset:
		return errcode.Newf(errcode.FeatureNotSupported, "formatting field %s is only supported in to_char", quote(p.written))
	case halfPattern, dottedHalf:
		n, err := r.name(p, []string{"AM", "PM", "A.M.", "P.M."}[2*int(p.pattern-halfPattern):][:2], 0)
		r.twelve = true
		return firstError(err, func() error { return set(&r.half, n, p) })
	case eraPattern, dottedEra:
		n, err := r.name(p, []string{"AD", "BC", "A.D.", "B.C."}[2*int(p.pattern-eraPattern):][:2], 0)
		return firstError(err, func() error { return set(&r.bc, n, p) })
	case monthName, shortMonthName, dayName, shortDayName, romanMonth:
		return r.namedPart(p)
	case fractionPattern:
		return r.fraction(p, free)
	case zoneHourNumber:
		r.readZoneSign()
		field = &r.zoneHour
	case zoneMinuteNumber:
		r.zoneSign = max(r.zoneSign, -1)
		if r.zoneSign == 0 {
			r.zoneSign = 1
		}
		field = &r.zoneMinute
	case yearWithComma, yearNumber, isoYearNumber:
		return r.yearPart(p, free)
	case hour12:
		r.twelve = true
		field = &r.hour
	case hour24:
		field = &r.hour
	case minuteNumber:
		field = &r.minute
	case secondNumber:
		field = &r.second
	case secondOfDay:
		field = &r.secondOfDay
	case monthNumber:
		field = &r.month
	case dayNumber:
		field = &r.day
	case dayOfYearNumber, isoDayOfYear:
		field = &r.yearDay
	case weekdayNumber, isoWeekday:
		field = &r.weekday
	case weekNumber, isoWeekNumber:
		field = &r.week
	case weekOfMonth:
		field = &r.weekOfMonth
	case julianNumber:
		field = &r.julian
	case centuryPattern:
		field = &r.century
	case quarterNumber: // does not say which date in the quarter
		_, _, err := r.number(p, digits, free)
		return err
	}
	if err := r.setConventionOf(p); err != nil {
		return err
	}
	n, _, err := r.number(p, digits, free)
	if err != nil {
		return err
	}
	if err := set(field, n, p); err != nil {
		return err
	}
	if p.pattern == isoWeekday {
		if *field++; *field > 7 {
			*field = 1
		}
	}
	r.skipOrdinal(p)
	return nil
}

// skipOrdinal skips the ending that TH stands for.
func (r *reader) skipOrdinal(p *templatePart) {
	for range len(p.ordinal) {
		if r.text != "" {
			r.text = r.text[runeLength(r.text):]
		}
	}
}

func firstError(err error, next func() error) error {
	if err != nil {
		return err
	}
	return next()
}

// setConventionOf notes whether a pattern is of the ISO week date or the Gregorian calendar.
func (r *reader) setConventionOf(p *templatePart) error {
	switch p.pattern {
	case isoDayOfYear, isoWeekday, isoWeekNumber, isoYearNumber:
		return r.setConvention("ISO")
	case dayOfYearNumber, weekdayNumber, weekNumber, yearNumber, yearWithComma, monthNumber, dayNumber, weekOfMonth, monthName, shortMonthName,
		romanMonth:
		return r.setConvention("Gregorian")
	}
	return nil
}

func (r *reader) namedPart(p *templatePart) error {
	if err := r.setConventionOf(p); err != nil {
		return err
	}
	switch p.pattern {
	case monthName:
		n, err := r.name(p, monthNames[:], 0)
		return firstError(err, func() error { return set(&r.month, n+1, p) })
	case shortMonthName:
		n, err := r.name(p, monthNames[:], 3)
		return firstError(err, func() error { return set(&r.month, n+1, p) })
	case romanMonth:
		n, err := r.name(p, romanOrder[:], 0)
		return firstError(err, func() error { return set(&r.month, romanNumber(romanOrder[n]), p) })
	}
	width := 0
	if p.pattern == shortDayName {
		width = 3
	}
	n, err := r.name(p, dayNames[:], width)
	return firstError(err, func() error { return set(&r.weekday, n+1, p) })
}

// romanOrder has each month before those that begin it.
var romanOrder = [...]string{"XII", "XI", "X", "IX", "VIII", "VII", "VI", "V", "IV", "III", "II", "I"}

func romanNumber(name string) int {
	for i, month := range romanMonths {
		if month == name {
			return i + 1
		}
	}
	return 0
}

// fraction reads digits after the decimal point: for MS, 25 is 0.25.
func (r *reader) fraction(p *templatePart, free bool) error {
	n, length, err := r.number(p, p.digits, free)
	if err != nil {
		return err
	}
	field, width := &r.micros, 6
	if p.name == "MS" {
		field, width = &r.millis, 3
	}
	for ; length < width; length++ {
		n *= 10
	}
	r.skipOrdinal(p)
	return set(field, n, p)
}

func (r *reader) readZoneSign() {
	r.zoneSign = 1
	switch {
	case r.text[0] == '+' || r.text[0] == '-' || r.text[0] == ' ':
		if r.text[0] == '-' {
			r.zoneSign = -1
		}
		r.text = r.text[1:]
	case r.skipped > 0 && strings.HasSuffix(r.all[:len(r.all)-len(r.text)], "-"):
		r.zoneSign = -1
	}
}

func (r *reader) yearPart(p *templatePart, free bool) error {
	if err := r.setConventionOf(p); err != nil {
		return err
	}
	if p.pattern == yearWithComma {
		digits := span(r.text, isDigit)
		if digits == 0 || digits == len(r.text) || r.text[digits] != ',' {
			return errTemplate(`invalid input string for "Y,YYY"`)
		}
		rest := r.text[digits+1:]
		low := min(span(rest, isDigit), 3)
		n, err := strconv.Atoi(r.text[:digits] + "000")
		years, err2 := strconv.Atoi(rest[:low])
		if err != nil || err2 != nil || n > 1<<30 {
			return errTemplate(`invalid input string for "Y,YYY"`)
		}
		r.text, r.yearDigits = rest[low:], 4
		return set(&r.year, n+years, p)
	}
	n, length, err := r.number(p, p.digits, free)
	if err != nil {
		return err
	}
	if err := set(&r.year, n, p); err != nil {
		return err
	}
	if length < 4 && p.digits < 4 { // the year nearest to 2020
		switch {
		case n < 70:
			r.year += 2000
		case n < 100:
			r.year += 1900
		case n < 520:
			r.year += 2000
		case n < 1000:
			r.year += 1000
		}
	}
	r.yearDigits = p.digits
	r.skipOrdinal(p)
	return nil
}
