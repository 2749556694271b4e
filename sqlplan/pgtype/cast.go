package pgtype

import (
	"math"
	"slices"
	"strconv"

	"github.com/quorate/quorate/internal/errcode"
	"github.com/quorate/quorate/internal/value"
)

// CastContext says where a cast is allowed (pg_cast.castcontext). Each context includes those before it.
type CastContext uint8

const (
	NoCast         CastContext = iota
	ExplicitCast               // CAST and ::
	AssignmentCast             // a value for a column
	ImplicitCast               // an operand or an argument
)

// casts lists the casts between types other than strings, as in pg_cast.
var casts = map[uint32]struct{ implicit, assignment, explicit []uint32 }{
	Int2:        {implicit: []uint32{Int4, Int8, Numeric, Float4, Float8, OID, RegClass, RegType}},
	Int4:        {implicit: []uint32{Int8, Numeric, Float4, Float8, OID, RegClass, RegType}, assignment: []uint32{Int2}, explicit: []uint32{Bool}},
	Int8:        {implicit: []uint32{Numeric, Float4, Float8, OID, RegClass, RegType}, assignment: []uint32{Int2, Int4}},
	Numeric:     {implicit: []uint32{Float4, Float8}, assignment: []uint32{Int2, Int4, Int8}},
	Float4:      {implicit: []uint32{Float8}, assignment: []uint32{Int2, Int4, Int8, Numeric}},
	Float8:      {assignment: []uint32{Int2, Int4, Int8, Numeric, Float4}},
	Bool:        {explicit: []uint32{Int4}},
	OID:         {implicit: []uint32{RegClass, RegType}, assignment: []uint32{Int4, Int8}},
	RegClass:    {implicit: []uint32{OID}, assignment: []uint32{Int4, Int8}},
	RegType:     {implicit: []uint32{OID}, assignment: []uint32{Int4, Int8}},
	Date:        {implicit: []uint32{Timestamp, Timestamptz}},
	Timestamp:   {implicit: []uint32{Timestamptz}, assignment: []uint32{Date, Time}},
	Timestamptz: {assignment: []uint32{Date, Time, Timestamp}},
	Time:        {implicit: []uint32{Interval}},
	Interval:    {assignment: []uint32{Time}},
	JSON:        {assignment: []uint32{JSONB}},
	JSONB:       {assignment: []uint32{JSON}, explicit: []uint32{Bool, Int2, Int4, Int8, Numeric, Float4, Float8}},
}

// CastOf returns the widest context in which PostgreSQL casts from one type to another. Type 0, of a column without a
// type, can be cast to and from all types.
func CastOf(from, to uint32) CastContext {
	if a, b := ElementOf(from), ElementOf(to); a != 0 && b != 0 {
		return CastOf(a, b)
	}
	from, to = StoredAs(from), StoredAs(to)
	if c := definedCast[[2]uint32{from, to}]; c != nil {
		return c.Context
	}
	switch {
	case from == to, from == 0, to == 0, from == Unknown, IsString(from) && IsString(to):
		return ImplicitCast
	case IsRow(from) && to == Record, from == Record && IsRow(to):
		return ImplicitCast
	case IsString(to):
		return AssignmentCast // through the text format
	case IsString(from):
		return ExplicitCast
	case slices.Contains(casts[from].implicit, to):
		return ImplicitCast
	case slices.Contains(casts[from].assignment, to):
		return AssignmentCast
	case slices.Contains(casts[from].explicit, to):
		return ExplicitCast
	}
	return NoCast
}

// Cast converts a stored value of one type to the stored form of another, as PostgreSQL does. An explicit cast (CAST,
// ::) truncates strings that are too long; an assignment refuses them. Cast does not check whether the cast is allowed
// in its context: see CastOf. If from is 0, Any or Unknown, the storage class determines the type.
func Cast(v value.Value, from, to Type, e *Encoding, explicit bool) (value.Value, error) {
	if v.IsNull() {
		return v, nil
	}
	from.OID, to.OID = StoredAs(from.OID), StoredAs(to.OID)
	if from.OID == 0 || from.OID == Any || from.OID == Unknown {
		from = Of(classType(v))
	}
	if ElementOf(from.OID) != 0 {
		return castArray(v, from, to, e, explicit)
	}
	if out, done, err := castDefined(v, from, to, e, explicit); done {
		return out, err
	}
	if IsString(from.OID) {
		if IsString(to.OID) && (to.OID != Char || e.released()) {
			return parseString(to, castText(nil, from, v), explicit)
		}
		return castFromString(v, from, to, e)
	}
	v, err := coerce(from, v)
	if err == nil && e.released() {
		v, err = Inexact(from.OID, v)
	}
	if err != nil && from.OID != JSON && from.OID != JSONB {
		return v, err
	}
	if !e.released() && (from.OID == Int4 && (to.OID == OID || to.OID == Char) || from.OID == OID && to.OID == Int4 || from.OID == Int2 && to.OID == OID) {
		return castSameBits(v.Int(), to.OID)
	}
	if IsString(to.OID) {
		text, err := appendCastText(from, v, e)
		if from.OID == Bool && to.OID == Name && !e.released() {
			text = text[:1]
		}
		if err != nil {
			return v, err
		}
		return parseString(to, text, explicit)
	}
	switch {
	case !e.released() && isDecimalCast(v, from.OID, to.OID):
		return castDecimal(v, from, to)
	case isInteger(from.OID):
		return castInt(v, from, to)
	case from.OID == Float4 || from.OID == Float8:
		return castFloat(v, from, to)
	case from.OID == Numeric:
		return castNumeric(v, from, to)
	case IsTime(from.OID) && (from.OID != to.OID || to.Mod >= 0):
		return castTime(v, from, to, e)
	case from.OID == to.OID:
		return v, nil
	}
	switch from.OID {
	case Bool:
		if to.OID == Int4 {
			return v, nil
		}
	case JSON, JSONB:
		return castJSON(v, from, to)
	}
	return v, errCast(from, to)
}

// castSameBits converts between integer and oid, and from integer to "char".
func castSameBits(i int64, to uint32) (value.Value, error) {
	switch {
	case to == OID:
		return value.Int(int64(uint32(i))), nil
	case to == Int4:
		return value.Int(int64(int32(i))), nil
	case i != int64(int8(i)):
		return value.Value{}, errOverflow(Char)
	}
	return parseChar([]byte{byte(i)}), nil
}

func errCast(from, to Type) error {
	return errcode.Newf(errcode.CannotCoerce, "cannot cast type %s to %s", typeName(from.OID), typeName(to.OID))
}

// classType returns the type that corresponds to a value's storage class.
func classType(v value.Value) uint32 {
	switch v.Kind() {
	case value.Integer:
		return Int8
	case value.Real:
		return Float8
	case value.Blob:
		return Bytea
	}
	return Text
}

func isInteger(oid uint32) bool {
	switch oid {
	case Int2, Int4, Int8, OID, RegClass, RegType:
		return true
	}
	return false
}

// castText returns the text of a value that has a string type, but possibly another storage class.
func castText(dst []byte, from Type, v value.Value) []byte {
	if v.Kind() == value.Text {
		return v.Bytes()
	}
	return appendAny(dst, v, &defaultEncoding)
}

func castFromString(v value.Value, from, to Type, e *Encoding) (value.Value, error) {
	text := castText(nil, from, v)
	if from.OID == Char && to.OID == Int4 {
		return value.Int(int64(int8(charByte(text)))), nil
	}
	return ParseText(to, text, e)
}

// appendCastText returns the text to which a value is cast. It differs from the text format for booleans: true, not t.
func appendCastText(from Type, v value.Value, e *Encoding) ([]byte, error) {
	if from.OID == Bool {
		return strconv.AppendBool(nil, v.Int() != 0), nil
	}
	return AppendText(nil, from, v, e.inCasts())
}

func castInt(v value.Value, from, to Type) (value.Value, error) {
	i := v.Int()
	switch to.OID {
	case Int2, Int4, Int8, OID, RegClass, RegType:
		if !inRange(to.OID, i) {
			return v, errOverflow(to.OID)
		}
		return v, nil
	case Float8:
		return value.Float(float64(i)), nil
	case Float4:
		return value.Float(float64(float32(i))), nil
	case Numeric:
		if to.Mod < 0 {
			return v, nil
		}
		return intDecimal(i).numeric(to)
	case Bool:
		if from.OID == Int4 || from.OID == Int8 {
			return value.Bool(i != 0), nil
		}
	}
	return v, errCast(from, to)
}

func intDecimal(i int64) decimal {
	var buf [24]byte
	d, _ := parseDecimal(strconv.AppendInt(buf[:0], i, 10))
	return d
}

func castFloat(v value.Value, from, to Type) (value.Value, error) {
	f := v.Float()
	switch to.OID {
	case Float8:
		return v, nil
	case Float4:
		return toFloat4(f)
	case Int2, Int4, Int8:
		return floatToInt(math.RoundToEven(f), to.OID)
	case Numeric:
		if math.IsInf(f, 0) {
			return v, errNumericWord(nil, []byte("inf"))
		}
		digits := 15 // as float8_numeric: the digits that a double always keeps
		if from.OID == Float4 {
			digits = 6
		}
		var buf [32]byte
		d, _ := parseDecimal(strconv.AppendFloat(buf[:0], f, 'e', digits-1, 64))
		return d.numeric(to)
	}
	return v, errCast(from, to)
}

// toFloat4 rounds to a real. Overflow and underflow are errors.
func toFloat4(f float64) (value.Value, error) {
	g := float64(float32(f))
	if math.IsInf(g, 0) && !math.IsInf(f, 0) {
		return value.Value{}, errOverflow(Float4)
	}
	if g == 0 && f != 0 {
		return value.Value{}, errcode.Newf(errcode.NumericValueOutOfRange, "value out of range: underflow")
	}
	return value.Float(g), nil
}

// floatToInt converts a double without a fraction to an integer type.
func floatToInt(f float64, oid uint32) (value.Value, error) {
	if !(f >= -1<<63 && f < 1<<63) || !inRange(oid, int64(f)) {
		return value.Value{}, errOverflow(oid)
	}
	return value.Int(int64(f)), nil
}

func castNumeric(v value.Value, from, to Type) (value.Value, error) {
	if !IsNumber(to.OID) && v.Kind() == value.Text {
		return v, errCast(from, to)
	}
	if v.Kind() == value.Integer {
		switch to.OID {
		case Int2, Int4, Int8, Float4, Float8, Numeric:
			return castInt(v, Of(Int8), to)
		}
		return v, errCast(from, to)
	}
	f := v.Float()
	if math.IsInf(f, 0) && (isInteger(to.OID) || to.OID == Numeric) {
		return v, errcode.Newf(errcode.FeatureNotSupported, "cannot convert infinity to %s", typeName(to.OID))
	}
	switch to.OID {
	case Float8:
		return v, nil
	case Float4:
		return toFloat4(f)
	case Int2, Int4, Int8:
		return floatToInt(math.Round(f), to.OID)
	case Numeric:
		return floatDecimal(f).numeric(to)
	}
	return v, errCast(from, to)
}

// castJSON converts json and jsonb to each other, and scalars in jsonb to their types.
func castJSON(v value.Value, from, to Type) (value.Value, error) {
	text := appendAny(nil, v, &defaultEncoding)
	switch {
	case to.OID == JSON:
		return parseJSON(text)
	case to.OID == JSONB:
		return parseJSONB(text)
	case from.OID == JSONB && to.OID == Bool && (string(text) == "true" || string(text) == "false"):
		return value.Bool(text[0] == 't'), nil
	case from.OID == JSONB && IsNumber(to.OID) && isJSONNumber(text):
		number, err := parseNumeric(Of(Numeric), text)
		if err != nil {
			return v, err
		}
		return castNumeric(number, Of(Numeric), to)
	case from.OID == JSONB && (to.OID == Bool || IsNumber(to.OID)):
		kind := JSONKind(text)
		if kind == "number" {
			kind = "numeric"
		}
		return v, errcode.Newf(errcode.InvalidParameterValue, "cannot cast jsonb %s to type %s", kind, typeName(to.OID))
	}
	return v, errCast(from, to)
}
