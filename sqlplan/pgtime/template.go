package pgtime

import (
	"sort"
	"strings"
	"unicode/utf8"
)

// pattern is a template pattern of to_char() and to_date() (manual, section 9.8).
type pattern uint8

const (
	noPattern pattern = iota
	fixedPattern
	halfPattern      // AM, PM
	dottedHalf       // A.M., P.M.
	eraPattern       // AD, BC
	dottedEra        // A.D., B.C.
	centuryPattern   // CC
	dayName          // DAY
	shortDayName     // DY
	dayOfYearNumber  // DDD
	isoDayOfYear     // IDDD
	dayNumber        // DD
	weekdayNumber    // D: Sunday is 1
	isoWeekday       // ID: Monday is 1
	fractionPattern  // FF1 to FF6, MS and US; digits says which
	hour12           // HH, HH12
	hour24           // HH24
	isoWeekNumber    // IW
	weekNumber       // WW
	weekOfMonth      // W
	isoYearNumber    // IYYY to I; digits says which
	yearNumber       // YYYY to Y
	yearWithComma    // Y,YYY
	julianNumber     // J
	minuteNumber     // MI
	monthNumber      // MM
	monthName        // MONTH
	shortMonthName   // MON
	romanMonth       // RM
	quarterNumber    // Q
	secondNumber     // SS
	secondOfDay      // SSSS, SSSSS
	zoneHourNumber   // TZH
	zoneMinuteNumber // TZM
	zoneNamePattern  // TZ
	zoneOffset       // OF
)

type patternInfo struct {
	name    string
	pattern pattern
	digits  int  // of a number; 0: any number of them
	isDigit bool // a number is read and written
}

// patterns are the names in upper case, the longest first.
var patterns = []patternInfo{
	{"A.D.", dottedEra, 0, false}, {"A.M.", dottedHalf, 0, false}, {"AD", eraPattern, 0, false}, {"AM", halfPattern, 0, false},
	{"B.C.", dottedEra, 0, false}, {"BC", eraPattern, 0, false}, {"CC", centuryPattern, 2, true}, {"DAY", dayName, 0, false},
	{"DDD", dayOfYearNumber, 3, true}, {"DD", dayNumber, 2, true}, {"DY", shortDayName, 0, false}, {"D", weekdayNumber, 1, true},
	{"FF1", fractionPattern, 1, false}, {"FF2", fractionPattern, 2, false}, {"FF3", fractionPattern, 3, false},
	{"FF4", fractionPattern, 4, false}, {"FF5", fractionPattern, 5, false}, {"FF6", fractionPattern, 6, false},
	{"FX", fixedPattern, 0, false}, {"HH24", hour24, 2, true}, {"HH12", hour12, 2, true}, {"HH", hour12, 2, true},
	{"IDDD", isoDayOfYear, 3, true}, {"ID", isoWeekday, 1, true}, {"IW", isoWeekNumber, 2, true}, {"IYYY", isoYearNumber, 4, true},
	{"IYY", isoYearNumber, 3, true}, {"IY", isoYearNumber, 2, true}, {"I", isoYearNumber, 1, true}, {"J", julianNumber, 0, true},
	{"MI", minuteNumber, 2, true}, {"MM", monthNumber, 2, true}, {"MONTH", monthName, 0, false}, {"MON", shortMonthName, 0, false},
	{"MS", fractionPattern, 3, true}, {"OF", zoneOffset, 0, false}, {"P.M.", dottedHalf, 0, false}, {"PM", halfPattern, 0, false},
	{"Q", quarterNumber, 1, true}, {"RM", romanMonth, 0, false}, {"SSSSS", secondOfDay, 0, true}, {"SSSS", secondOfDay, 0, true},
	{"SS", secondNumber, 2, true}, {"TZH", zoneHourNumber, 2, false}, {"TZM", zoneMinuteNumber, 2, true}, {"TZ", zoneNamePattern, 0, false},
	{"US", fractionPattern, 6, true}, {"WW", weekNumber, 2, true}, {"W", weekOfMonth, 1, true}, {"Y,YYY", yearWithComma, 0, true},
	{"YYYY", yearNumber, 4, true}, {"YYY", yearNumber, 3, true}, {"YY", yearNumber, 2, true}, {"Y", yearNumber, 1, true},
}

func init() {
	sort.SliceStable(patterns, func(i, j int) bool { return len(patterns[i].name) > len(patterns[j].name) })
}

// templatePart is a pattern or a character of a template.
type templatePart struct {
	*patternInfo        // nil for a character
	written      string // as it stands in the template; for a character, itself
	fill         bool   // FM: no padding
	ordinal      string // "TH" or "th"
}

// lowered reports whether a name is to be written in lower case, and capital whether only its first letter is in upper case.
func (p *templatePart) lowered() bool { return p.written[0] >= 'a' }
func (p *templatePart) capital() bool {
	return len(p.written) > 1 && !p.lowered() && p.written[1] >= 'a'
}

// parseTemplate splits a template. Text in double quotes stands for itself.
func parseTemplate(s string) []templatePart {
	var parts []templatePart
	character := func(n int) {
		parts = append(parts, templatePart{written: s[:n]})
		s = s[n:]
	}
	for s != "" {
		var p templatePart
		rest := s
		for len(rest) > 2 && (strings.EqualFold(rest[:2], "FM") || strings.EqualFold(rest[:2], "TM")) {
			p.fill = p.fill || rest[0] == 'F' || rest[0] == 'f' || rest[0] == 'T' || rest[0] == 't'
			rest = rest[2:]
		}
		if p.patternInfo = patternAt(rest); p.patternInfo != nil {
			p.written, rest = rest[:len(p.name)], rest[len(p.name):]
			if len(rest) >= 2 && (rest[:2] == "TH" || rest[:2] == "th") {
				p.ordinal, rest = rest[:2], rest[2:]
			}
			if len(rest) >= 2 && strings.EqualFold(rest[:2], "SP") {
				rest = rest[2:]
			}
			parts, s = append(parts, p), rest
			continue
		}
		s = rest
		switch {
		case s == "":
		case s[0] == '"':
			s = s[1:]
			for s != "" && s[0] != '"' {
				if s[0] == '\\' && len(s) > 1 {
					s = s[1:]
				}
				character(runeLength(s))
			}
			if s != "" {
				s = s[1:]
			}
		default:
			if s[0] == '\\' && len(s) > 1 && s[1] == '"' {
				s = s[1:]
			}
			character(runeLength(s))
		}
	}
	return parts
}

func runeLength(s string) int {
	_, n := utf8.DecodeRuneInString(s)
	return n
}

// patternAt returns the longest pattern at the start of s. Its letters have one case, except for names like Month.
func patternAt(s string) *patternInfo {
	for i := range patterns {
		p := &patterns[i]
		if len(s) < len(p.name) || !strings.EqualFold(s[:len(p.name)], p.name) {
			continue
		}
		found := s[:len(p.name)]
		switch p.pattern {
		case dayName, shortDayName, monthName, shortMonthName:
			if found[1:] == strings.ToLower(found[1:]) {
				return p
			}
		}
		if found == p.name || found == strings.ToLower(p.name) {
			return p
		}
	}
	return nil
}
