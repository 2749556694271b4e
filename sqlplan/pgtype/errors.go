package pgtype

import (
	"unicode/utf8"

	"github.com/quorate/quorate/internal/errcode"
	"github.com/quorate/quorate/internal/value"
)

// errSyntax is the error for text that the type cannot read.
func errSyntax(oid uint32, b []byte) error {
	code, word := errcode.InvalidTextRepresentation, typeName(oid)
	switch oid {
	case Time, Timestamp: // PostgreSQL omits "without time zone" only here
		code, word = errcode.InvalidDatetimeFormat, InternalName(oid)
	case Date, Timestamptz, Interval:
		code = errcode.InvalidDatetimeFormat
	}
	return errcode.Newf(code, "invalid input syntax for type %s: %s", word, quoted(b))
}

// errRange is the error for text with a number that the type cannot hold.
func errRange(oid uint32, b []byte) error {
	return errcode.Newf(errcode.NumericValueOutOfRange, "value %s is out of range for type %s", quoted(b), typeName(oid))
}

// errOverflow is the error for a computed number that the type cannot hold.
func errOverflow(oid uint32) error {
	switch oid {
	case Float4, Float8:
		return errcode.Newf(errcode.NumericValueOutOfRange, "value out of range: overflow")
	case OID:
		return errcode.Newf(errcode.NumericValueOutOfRange, "OID out of range")
	}
	return errcode.Newf(errcode.NumericValueOutOfRange, "%s out of range", typeName(oid))
}

func errBinary(oid uint32) error {
	return errcode.Newf(errcode.InvalidBinaryRepresentation, "incorrect binary data format for type %s", typeName(oid))
}

// errStored is the error for a stored value that does not have the type of its column or expression.
func errStored(oid uint32, v value.Value) error {
	return errcode.Newf(errcode.InvalidTextRepresentation, "stored value %s is not of type %s", shortened(v.GoString()), typeName(oid))
}

// errNaN refuses NaN, which SQLite would store as NULL.
func errNaN(oid uint32) error {
	return errcode.Newf(errcode.NumericValueOutOfRange, "NaN cannot be stored as %s", typeName(oid)).
		WithHint("Use NULL for an unknown number.")
}

// typeName returns the type's name in error messages.
func typeName(oid uint32) string {
	if info := byOID[oid]; info != nil {
		return info.format
	}
	return "unknown"
}

func quoted(b []byte) string { return `"` + shortened(string(b)) + `"` }

// shortened truncates s for an error message.
func shortened(s string) string {
	const limit = 200
	if len(s) <= limit {
		return s
	}
	cut := limit
	for cut > 0 && !utf8.RuneStart(s[cut]) {
		cut--
	}
	return s[:cut] + "…"
}

// trimSpace removes the blanks that PostgreSQL ignores around numbers and times.
func trimSpace(b []byte) []byte {
	for len(b) > 0 && isSpace(b[0]) {
		b = b[1:]
	}
	for len(b) > 0 && isSpace(b[len(b)-1]) {
		b = b[:len(b)-1]
	}
	return b
}

func isSpace(c byte) bool { return c == ' ' || c >= '\t' && c <= '\r' }
func isDigit(c byte) bool { return c >= '0' && c <= '9' }
func isAlpha(c byte) bool { return c >= 'a' && c <= 'z' || c >= 'A' && c <= 'Z' }

func lower(c byte) byte {
	if c >= 'A' && c <= 'Z' {
		return c + 'a' - 'A'
	}
	return c
}

// ErrFloatNaN refuses NaN as a real or double precision.
func ErrFloatNaN() error {
	return errcode.Newf(errcode.FeatureNotSupported, "NaN is not supported for real and double precision").WithHint("Use NULL, or the type numeric.")
}
