package pgtype

import (
	"bytes"
	"encoding/binary"
	"math"
	"strconv"
	"time"

	"github.com/quorate/quorate/internal/errcode"
	"github.com/quorate/quorate/internal/value"
	"github.com/quorate/quorate/sqlplan/pgnum"
	"github.com/quorate/quorate/sqlplan/pgtime"
)

// Encoding holds the session settings that affect the text formats of values, in both directions. Nil means PostgreSQL's
// defaults, in UTC.
type Encoding struct {
	Location *time.Location // the setting TimeZone; nil: UTC
	// ExtraFloatDigits is the setting extra_float_digits. Above 0 (PostgreSQL's default is 1), floats have the fewest
	// digits that identify them; else 15 (6 for real) plus this number.
	ExtraFloatDigits int
	ByteaEscape      bool         // the setting bytea_output is escape
	Style            pgtime.Style // the settings DateStyle and IntervalStyle
	// Now is the time for the words now, today, tomorrow and yesterday. Without it they are refused (pgtime.ErrNow).
	Now *pgtime.Timestamp
	// Released: numerics, dates, times and intervals are read and converted as by version 0.1.0, whose functions must not change.
	Released bool
}

func (e *Encoding) location() *time.Location {
	if e == nil {
		return nil
	}
	return e.Location
}

// inCasts returns the settings that affect a cast to or from text.
func (e *Encoding) inCasts() *Encoding {
	if e == nil {
		return &defaultEncoding
	}
	return &Encoding{Location: e.Location, ExtraFloatDigits: 1, Style: e.Style, Now: e.Now, Released: e.Released}
}

var defaultEncoding = Encoding{Location: time.UTC, ExtraFloatDigits: 1}

// ParseText converts a text parameter or a literal to the stored form of t. The value may share memory with b.
func ParseText(t Type, b []byte, e *Encoding) (value.Value, error) {
	t.OID = StoredAs(t.OID)
	if d := Defined(t.OID); d != nil {
		return d.fit(t, false)(d.parse(t, b, e))
	}
	switch t.OID {
	case Int4, Int8, Int2:
		return parseInt(t.OID, b)
	case Text, Varchar, BPChar, Name, Char, Unknown:
		if t.OID == Char && !e.released() {
			return parseChar(b), nil
		}
		return parseString(t, b, false)
	case Bool:
		return parseBool(b)
	case Float8, Float4:
		if !e.released() && equalFold(bytes.TrimLeft(trimSpace(b), "+-"), "nan") {
			return value.Value{}, ErrFloatNaN()
		}
		return parseFloat(t.OID, b)
	case Numeric:
		if e.released() {
			return parseNumeric(t, b)
		}
		return toDecimal(t, value.TextBytes(b))
	case Timestamptz, Timestamp, Date, Time, Interval:
		return parseTime(t, b, e)
	case UUID:
		return parseUUID(b)
	case JSON:
		return parseJSON(b)
	case JSONB:
		return parseJSONB(b)
	case Bytea:
		return parseBytea(b)
	case OID:
		if v, err := parseInt(Int4, b); err == nil && !e.released() { // negative numbers wrap around
			return value.Int(int64(uint32(v.Int()))), nil
		}
		return parseOID(b)
	case RegClass, RegType:
		return parseReg(t.OID, b)
	case Void:
		return value.Value{}, nil
	}
	if ElementOf(t.OID) != 0 {
		return parseArray(t, b, e)
	}
	return value.Value{}, errNoInput(t.OID)
}

func errNoInput(oid uint32) error {
	return errcode.Newf(errcode.FeatureNotSupported, "cannot accept a value of type %s", typeName(oid))
}

// ParseBinary converts a binary parameter to the stored form of t. The value may share memory with b.
func ParseBinary(t Type, b []byte) (value.Value, error) {
	t.OID = StoredAs(t.OID)
	if d := Defined(t.OID); d != nil {
		return d.fit(t, false)(d.parseBinary(t, b))
	}
	if size := Size(t.OID); size > 0 && len(b) != int(size) && t.OID != Name {
		return value.Value{}, errBinary(t.OID)
	}
	switch t.OID {
	case Int2:
		return value.Int(int64(int16(binary.BigEndian.Uint16(b)))), nil
	case Int4:
		return value.Int(int64(int32(binary.BigEndian.Uint32(b)))), nil
	case Int8:
		return value.Int(int64(binary.BigEndian.Uint64(b))), nil
	case OID, RegClass, RegType:
		return value.Int(int64(binary.BigEndian.Uint32(b))), nil
	case Bool:
		return value.Bool(b[0] != 0), nil
	case Float4:
		return floatValue(Float4, float64(math.Float32frombits(binary.BigEndian.Uint32(b))))
	case Float8:
		return floatValue(Float8, math.Float64frombits(binary.BigEndian.Uint64(b)))
	case Char:
		if b[0] == 0 {
			return value.String(""), nil
		}
		return parseString(t, b, false)
	case Text, Varchar, BPChar, Name, Unknown:
		return parseString(t, b, false)
	case Bytea:
		return value.BlobBytes(notNil(b)), nil
	case UUID:
		return value.TextBytes(appendUUID(make([]byte, 0, uuidLength), b)), nil
	case JSON:
		return parseJSON(b)
	case JSONB:
		if len(b) == 0 || b[0] != jsonbVersion {
			return value.Value{}, errBinary(JSONB)
		}
		return parseJSONB(b[1:])
	case Numeric:
		return parseNumericBinary(t, b)
	case Date, Time, Timestamp, Timestamptz, Interval:
		return parseTimeBinary(t, b)
	}
	if ElementOf(t.OID) != 0 {
		return parseArrayBinary(t, b, ParseBinary)
	}
	return value.Value{}, errNoInput(t.OID)
}

// notNil returns an empty slice for nil, which callers may take for NULL.
func notNil(b []byte) []byte {
	if b == nil {
		return []byte{}
	}
	return b
}

// AppendText appends the text format of a stored value, and nothing for NULL. It fails if the value is not of type t.
func AppendText(dst []byte, t Type, v value.Value, e *Encoding) ([]byte, error) {
	if v.IsNull() {
		return dst, nil
	}
	if e == nil {
		e = &defaultEncoding
	}
	t.OID = StoredAs(t.OID)
	if d := Defined(t.OID); d != nil && v.Kind() == value.Text {
		return d.appendText(dst, v.Bytes(), t, e)
	}
	switch t.OID {
	case Text, Varchar, Name, Char, Unknown, JSON, JSONB, Record, Any, 0:
		return appendAny(dst, v, e), nil
	case Void:
		return dst, nil
	case RegClass, RegType:
		if v.Kind() == value.Text && (t.OID == RegClass || isNamed(v.Bytes())) {
			_, name := named(v.Bytes())
			return append(dst, name...), nil
		}
	case Int2, Int4, Int8, OID, Bool, Float4, Float8, Numeric, BPChar, Bytea, Timestamptz, Timestamp, Time, Date, UUID, Interval:
	default:
		if ElementOf(t.OID) != 0 {
			return appendArrayText(dst, t, v, e)
		}
	}
	v, err := coerce(t, v)
	if err != nil {
		return dst, err
	}
	switch t.OID {
	case Int2, Int4, Int8, OID:
		return strconv.AppendInt(dst, v.Int(), 10), nil
	case Bool:
		return append(dst, "ft"[v.Int()]), nil
	case Float4, Float8:
		return appendFloat(dst, t.OID, v.Float(), e.ExtraFloatDigits), nil
	case Numeric:
		return appendNumeric(dst, t, v), nil
	case BPChar:
		return appendBlankPadded(dst, t, v.Bytes()), nil
	case Bytea:
		return appendBytea(dst, v.Bytes(), e.ByteaEscape), nil
	case Date, Time, Timestamp, Timestamptz, Interval:
		return appendTimeText(dst, t, v.Bytes(), e)
	case UUID:
		return append(dst, v.Bytes()...), nil
	case RegType, RegClass:
		return appendReg(dst, t.OID, v), nil
	}
	return dst, errStored(t.OID, v)
}

// AppendBinary appends the binary format of a stored value, and nothing for NULL. It fails if the value is not of type
// t.
func AppendBinary(dst []byte, t Type, v value.Value) ([]byte, error) {
	if v.IsNull() || t.OID == Void {
		return dst, nil
	}
	t.OID = StoredAs(t.OID)
	if d := Defined(t.OID); d != nil && v.Kind() == value.Text {
		return d.appendBinary(dst, v.Bytes(), t)
	}
	switch t.OID {
	case Text, Varchar, Name, Unknown, JSON, Record, Any, 0:
		return appendAny(dst, v, &defaultEncoding), nil
	case Char:
		return append(dst, charByte(v.Bytes())), nil
	case JSONB:
		return appendAny(append(dst, jsonbVersion), v, &defaultEncoding), nil
	case Int2, Int4, Int8, OID, Bool, Float4, Float8, Numeric, BPChar, Bytea, Timestamptz, Timestamp, Time, Date, UUID, Interval, RegType, RegClass:
	default:
		if ElementOf(t.OID) != 0 {
			return appendArrayBinary(dst, t, v)
		}
	}
	v, err := coerce(t, v)
	if err != nil {
		return dst, err
	}
	switch t.OID {
	case Int2:
		return binary.BigEndian.AppendUint16(dst, uint16(v.Int())), nil
	case Int4, OID, RegClass, RegType:
		return binary.BigEndian.AppendUint32(dst, uint32(v.Int())), nil
	case Int8:
		return binary.BigEndian.AppendUint64(dst, uint64(v.Int())), nil
	case Bool:
		return append(dst, byte(v.Int())), nil
	case Float4:
		return binary.BigEndian.AppendUint32(dst, math.Float32bits(float32(v.Float()))), nil
	case Float8:
		return binary.BigEndian.AppendUint64(dst, math.Float64bits(v.Float())), nil
	case Numeric:
		return appendNumericBinary(dst, t, v), nil
	case BPChar:
		return appendBlankPadded(dst, t, v.Bytes()), nil
	case Bytea:
		return append(dst, v.Bytes()...), nil
	case UUID:
		return appendUUIDBinary(dst, v.Bytes()), nil
	case Date, Time, Timestamp, Timestamptz, Interval:
		return appendTimeBinary(dst, t, v.Bytes())
	}
	return dst, errStored(t.OID, v)
}

// HasBinary reports whether the type has a binary format.
func HasBinary(oid uint32) bool {
	switch StoredAs(oid) {
	case Bool, Bytea, Char, Name, Int8, Int2, Int4, Text, OID, JSON, Float4, Float8, Unknown, BPChar, Varchar,
		Date, Time, Timestamp, Timestamptz, Interval, Numeric, RegClass, RegType, Void, UUID, JSONB:
		return true
	}
	return ElementOf(oid) != 0 || Defined(oid) != nil
}

// coerce returns v in the storage class and canonical form of t, or an error. It changes only values that SQLite
// computed, such as a double without a fraction for an integer, or a time without a fraction.
func coerce(t Type, v value.Value) (value.Value, error) {
	if v.Kind() == value.Text && (t.OID == RegClass || t.OID == RegType && isNamed(v.Bytes())) {
		number, _ := named(v.Bytes())
		return parseOID(number)
	}
	switch t.OID {
	case Int2, Int4, Int8, OID, RegClass, RegType:
		return coerceInt(t.OID, v)
	case Bool:
		if v.Kind() == value.Integer && uint64(v.Int()) <= 1 {
			return v, nil
		}
	case Float4, Float8:
		switch v.Kind() {
		case value.Real:
			return v, nil
		case value.Integer:
			return value.Float(v.Float()), nil
		}
	case Numeric:
		if v.Kind() == value.Text && pgnum.IsStored(v.Bytes()) || v.Kind() == value.Integer || v.Kind() == value.Real {
			return v, nil
		}
	case BPChar:
		if v.Kind() == value.Text {
			return v, nil
		}
		return value.TextBytes(appendAny(nil, v, &defaultEncoding)), nil
	case Bytea:
		switch v.Kind() {
		case value.Blob:
			return v, nil
		case value.Text:
			return value.BlobBytes(v.Bytes()), nil
		}
		return v, errStored(t.OID, v)
	case UUID:
		if v.Kind() == value.Text && isCanonicalUUID(v.Bytes()) {
			return v, nil
		}
	case Date, Time, Timestamp, Timestamptz:
		if v.Kind() == value.Text && isStoredTime(t.OID, v.Bytes()) {
			return v, nil
		}
	case Interval:
		if _, ok := pgtime.ReadInterval(v.Bytes()); ok && v.Kind() == value.Text {
			return v, nil
		}
	}
	if v.Kind() == value.Text {
		if parsed, err := ParseText(t, v.Bytes(), nil); err == nil {
			return parsed, nil
		}
	}
	return v, errStored(t.OID, v)
}

// appendAny writes a value as text according to its storage class.
func appendAny(dst []byte, v value.Value, e *Encoding) []byte {
	switch v.Kind() {
	case value.Integer:
		return strconv.AppendInt(dst, v.Int(), 10)
	case value.Real:
		return appendFloat(dst, Float8, v.Float(), e.ExtraFloatDigits)
	case value.Blob:
		return appendBytea(dst, v.Bytes(), e.ByteaEscape)
	}
	return append(dst, v.Bytes()...)
}
