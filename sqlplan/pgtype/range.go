package pgtype

import (
	"bytes"
	"cmp"

	"github.com/quorate/quorate/internal/errcode"
	"github.com/quorate/quorate/internal/feature"
	"github.com/quorate/quorate/internal/value"
	"github.com/quorate/quorate/sqlplan/pgtime"
)

// rangeType is a type of ranges (manual, section 8.17). They are stored as "empty" or "[1,5)", with the stored forms of the bounds.
type rangeType struct {
	oid, subtype uint32
	name         string
}

var rangeTypes = [...]rangeType{{3904, Int4, "int4range"}, {3906, Numeric, "numrange"}, {3908, Timestamp, "tsrange"},
	{3910, Timestamptz, "tstzrange"}, {3912, Date, "daterange"}, {3926, Int8, "int8range"}}

var _ = defineRanges()

func defineRanges() (list []*Definition) {
	for _, t := range rangeTypes {
		list = append(list, define(&Definition{
			OID: t.oid, Array: t.oid + 1, Size: -1, Name: t.name, Since: feature.ClockReset,
			Input: t.parse, Output: t.appendText, ParseBinary: t.parseBinary, OutputBinary: t.appendBinary,
			Key: t.appendKey, Folds: t.subtype == Numeric, Functions: t.functions(), Operators: t.operators(),
		}))
	}
	return list
}

// SubtypeOf returns the type of a range's bounds, or 0 if the type is no range.
func SubtypeOf(oid uint32) uint32 {
	for i := range rangeTypes {
		if rangeTypes[i].oid == oid {
			return rangeTypes[i].subtype
		}
	}
	return 0
}

// bound is a place just before or just after a value. Without a value it is before or after all. So a range contains the values between
// its bounds, and lower and upper bounds are compared alike.
type bound struct {
	value value.Value
	after bool
}

// span is the value of a range.
type span struct {
	lower, upper bound
	empty        bool
}

func newSpan(lower, upper value.Value, lowerIncluded, upperIncluded bool) span {
	return span{lower: bound{lower, !lower.IsNull() && !lowerIncluded}, upper: bound{upper, upper.IsNull() || upperIncluded}}
}

func (s span) includesLower() bool { return !s.lower.value.IsNull() && !s.lower.after }
func (s span) includesUpper() bool { return !s.upper.value.IsNull() && s.upper.after }

func (t rangeType) appendBoundKey(dst []byte, b bound) []byte {
	if b.value.IsNull() && !b.after {
		return append(dst, 0)
	}
	return append(AppendKey(dst, t.subtype, b.value, nil), byte(bool2int(b.after)))
}

func (t rangeType) compare(a, b bound) int {
	return bytes.Compare(t.appendBoundKey(nil, a), t.appendBoundKey(nil, b))
}

func (t rangeType) appendKey(dst, stored []byte) []byte {
	s, err := t.read(stored)
	if err != nil || s.empty {
		return append(dst, 0)
	}
	return t.appendBoundKey(t.appendBoundKey(append(dst, 1), s.lower), s.upper)
}

// checked returns the stored form of a range that a user has given.
func (t rangeType) checked(s span) (value.Value, error) {
	if t.compare(bound{s.lower.value, false}, bound{s.upper.value, true}) > 0 {
		return value.Value{}, errcode.Newf(errcode.DataException, "range lower bound must be less than or equal to range upper bound")
	}
	if t.compare(s.lower, s.upper) < 0 {
		if err := cmp.Or(t.canonical(&s.lower), t.canonical(&s.upper)); err != nil {
			return value.Value{}, err
		}
	}
	return t.stored(s)
}

// canonical replaces a bound after an integer or a date by that before the next one.
func (t rangeType) canonical(b *bound) error {
	switch {
	case !b.after || b.value.IsNull():
	case isInteger(t.subtype):
		next := b.value.Int() + 1
		if next < b.value.Int() || !inRange(t.subtype, next) {
			return errOverflow(t.subtype)
		}
		*b = bound{value: value.Int(next)}
	case t.subtype == Date:
		next, err := nextDay(b.value)
		*b = bound{next, next.Equal(b.value)} // infinity has no next day
		return err
	}
	return nil
}

func (t rangeType) stored(s span) (value.Value, error) {
	s.empty = s.empty || t.compare(s.lower, s.upper) >= 0
	text, err := s.append(nil, func(dst []byte, v value.Value) ([]byte, error) { return appendAny(dst, v, &defaultEncoding), nil })
	return value.TextBytes(text), err
}

func (s span) append(dst []byte, write func(dst []byte, v value.Value) ([]byte, error)) ([]byte, error) {
	if s.empty {
		return append(dst, "empty"...), nil
	}
	dst, err := write(append(dst, "(["[bool2int(s.includesLower())]), s.lower.value)
	if err == nil {
		dst, err = write(append(dst, ','), s.upper.value)
	}
	return append(dst, ")]"[bool2int(s.includesUpper())]), err
}

func (t rangeType) read(stored []byte) (span, error) {
	return splitRange(stored, func(b []byte) (value.Value, error) {
		if isInteger(t.subtype) {
			return parseInt(t.subtype, b)
		}
		return value.TextBytes(b), nil
	})
}

// splitRange reads the text format or the stored form.
func splitRange(text []byte, parse func([]byte) (value.Value, error)) (s span, err error) {
	malformed := func(detail string) (span, error) {
		return s, errcode.Newf(errcode.InvalidTextRepresentation, "malformed range literal: %s", quoted(text)).WithDetail("%s", detail)
	}
	b := trimSpace(text)
	if bytes.EqualFold(b, []byte("empty")) {
		return span{empty: true}, nil
	}
	if len(b) == 0 || b[0] != '[' && b[0] != '(' {
		return malformed("Missing left parenthesis or bracket.")
	}
	var parts [2][]byte
	rest := b
	for i := range parts {
		switch parts[i], rest = cutPartText(rest[1:], ",)]"); {
		case len(rest) == 0:
			return malformed("Unexpected end of input.")
		case i == 0 && rest[0] != ',':
			return malformed("Missing comma after lower bound.")
		case i == 1 && rest[0] == ',':
			return malformed("Too many commas.")
		}
	}
	if len(rest) > 1 {
		return malformed("Junk after right parenthesis or bracket.")
	}
	var values [2]value.Value
	for i, part := range parts {
		if part != nil && err == nil {
			values[i], err = parse(part)
		}
	}
	return newSpan(values[0], values[1], b[0] == '[', rest[0] == ']'), err
}

func (t rangeType) parse(text []byte, e *Encoding) (value.Value, error) {
	settings := *e.inCasts()
	settings.Released = false
	s, err := splitRange(text, func(b []byte) (value.Value, error) { return ParseText(Of(t.subtype), b, &settings) })
	if err != nil {
		return value.Value{}, err
	}
	return t.checked(s)
}

func (t rangeType) appendText(dst, stored []byte, e *Encoding) ([]byte, error) {
	s, err := t.read(stored)
	if err != nil {
		return dst, err
	}
	return s.append(dst, func(dst []byte, v value.Value) ([]byte, error) {
		return appendPartText(dst, Of(t.subtype), v, e, "()[],")
	})
}

// The flags in the first byte of the binary format. The bounds that have a value follow.
const (
	rangeEmpty = 1 << iota
	lowerIncluded
	upperIncluded
	lowerUnbounded
	upperUnbounded
)

func (t rangeType) appendBinary(dst, stored []byte) ([]byte, error) {
	s, err := t.read(stored)
	if err != nil || s.empty {
		return append(dst, rangeEmpty), err
	}
	flags := len(dst)
	dst = append(dst, byte(bool2int(s.includesLower())*lowerIncluded|bool2int(s.includesUpper())*upperIncluded))
	for i, v := range []value.Value{s.lower.value, s.upper.value} {
		if v.IsNull() {
			dst[flags] |= [...]byte{lowerUnbounded, upperUnbounded}[i]
		} else if dst, err = appendPartBinary(dst, Of(t.subtype), v); err != nil {
			break
		}
	}
	return dst, err
}

func (t rangeType) parseBinary(_ Type, b []byte) (v value.Value, err error) {
	if len(b) == 0 {
		return v, errBinary(t.oid)
	}
	flags, b := b[0], b[1:]
	var values [2]value.Value
	for i, unbounded := range [...]byte{lowerUnbounded, upperUnbounded} {
		if flags&(rangeEmpty|unbounded) != 0 {
			continue
		}
		if values[i], b, err = cutPartBinary(t.oid, b, func(b []byte) (value.Value, error) { return ParseBinary(Of(t.subtype), b) }); err != nil {
			return v, err
		}
	}
	if len(b) > 0 {
		return v, errBinary(t.oid)
	}
	s := newSpan(values[0], values[1], flags&lowerIncluded != 0, flags&upperIncluded != 0)
	s.empty = flags&rangeEmpty != 0
	return t.checked(s)
}

func nextDay(date value.Value) (value.Value, error) {
	d, ok := pgtime.ReadDate(date.Bytes())
	if !ok {
		return date, errStored(Date, date)
	}
	d, err := d.AddDays(1)
	return DateOf(d), err
}
