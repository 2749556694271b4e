package pgtime

import (
	"strings"
	"unicode/utf8"

	"github.com/quorate/quorate/internal/errcode"
)

// fault is why a text cannot be read. describe makes the error for the client.
type fault uint8

const (
	noFault       fault = iota
	badFormat           // it has not the form of a time
	overflow            // a field is out of range
	orderOverflow       // a month or day is out of range, perhaps because DateStyle has another order
	zoneOverflow        // an offset from UTC is out of range
	unknownZone         // parser.zoneName is no time zone
	needsNow            // the current time is needed, but not known
)

// ErrNow is the error for now, today, tomorrow and yesterday where the current time is not known.
var ErrNow = errcode.Newf(errcode.FeatureNotSupported, "the words now, today, tomorrow and yesterday are not supported here").
	WithHint("Use now(), current_date or current_timestamp and intervals.")

func (f fault) describe(typ, text string) error {
	code, message := errcode.InvalidDatetimeFormat, "invalid input syntax for type "+typ+": "+quote(text)
	switch f {
	case overflow, orderOverflow:
		code, message = errcode.DatetimeFieldOverflow, "date/time field value out of range: "+quote(text)
		if typ == "interval" {
			code, message = errcode.IntervalFieldOverflow, "interval field value out of range: "+quote(text)
		}
	case zoneOverflow:
		code, message = errcode.InvalidTimeZoneDisplacement, "time zone displacement out of range: "+quote(text)
	case needsNow:
		return ErrNow
	}
	err := errcode.Newf(code, "%s", message)
	if f == orderOverflow {
		err = err.WithHint(`Perhaps you need a different "datestyle" setting.`)
	}
	return err
}

func outOfRange(format string, args ...any) error {
	return errcode.Newf(errcode.DatetimeFieldOverflow, format, args...)
}

func errZone(name string) error {
	return errcode.Newf(errcode.InvalidParameterValue, "time zone %s not recognized", quote(name))
}

// quote quotes s for an error message, and truncates it.
func quote(s string) string {
	const limit = 200
	s = strings.ToValidUTF8(s, "?") // a field may end within a character
	if len(s) > limit {
		cut := limit
		for cut > 0 && !utf8.RuneStart(s[cut]) {
			cut--
		}
		s = s[:cut] + "…"
	}
	return `"` + s + `"`
}

func isSpace(c byte) bool { return c == ' ' || c >= '\t' && c <= '\r' }
func isDigit(c byte) bool { return c >= '0' && c <= '9' }
func isAlpha(c byte) bool { return c >= 'a' && c <= 'z' || c >= 'A' && c <= 'Z' }
func isPunct(c byte) bool { return c > ' ' && c < 0x7f && !isDigit(c) && !isAlpha(c) }
