package pgtype

import (
	"bytes"

	"github.com/quorate/quorate/internal/feature"
	"github.com/quorate/quorate/internal/value"
)

// Definition has everything about a type. Its file registers it with define (docs/internals/types.md). Values are stored as TEXT.
type Definition struct {
	OID, Array uint32   // pg_type.oid and typarray
	Size       int16    // pg_type.typlen: bytes, -1 if variable
	Name       string   // pg_type.typname
	Aliases    []string // other names
	Format     string   // what format_type() returns without a modifier; "" for Name
	// Since is the feature level at which statements that write, and definitions, can use the type.
	Since feature.Level

	// Parse returns the stored form of a text.
	Parse func(t Type, text []byte) (value.Value, error)
	// Text appends the text format of a stored value. If it is nil, that is the stored form.
	Text func(dst, stored []byte, t Type) []byte
	// ParseBinary and Binary convert the binary format. If they are nil, that is the text format.
	ParseBinary func(t Type, b []byte) (value.Value, error)
	Binary      func(dst, stored []byte) []byte
	// Input, Output and OutputBinary replace Parse, Text and Binary for types that are made of others, whose formats depend on settings.
	Input        func(text []byte, e *Encoding) (value.Value, error)
	Output       func(dst, stored []byte, e *Encoding) ([]byte, error)
	OutputBinary func(dst, stored []byte) ([]byte, error)

	// Modifier returns Type.Mod for the number after the type's name. Fit applies it to a stored value. explicit is as for Cast.
	Modifier func(n int) (int32, error)
	Fit      func(t Type, stored []byte, explicit bool) (value.Value, error)

	// Key appends a key of a stored value, by whose bytes values are ordered. No key begins with another one. If Key is nil, the stored
	// form is the key.
	Key func(dst, stored []byte) []byte
	// Folds is set if values with other stored forms can have the same key, and are equal.
	Folds bool

	// Casts are those to and from other types than strings, to which and from which all types are cast by their text.
	Casts []DefinedCast
	// Functions and Operators have signatures as in package pgfunc. That of an operator names its function in SQLite:
	// "<<(inet, inet) bool = q_inet_within".
	Functions, Operators []Operation
}

// DefinedCast is a cast from one type to another.
type DefinedCast struct {
	From, To uint32
	Context  CastContext
	// Convert returns the stored form of the new type. If it is nil, the value stays as it is.
	Convert func(stored value.Value, to Type) (value.Value, error)
	// InSession replaces Convert for a cast that depends on the session's settings.
	InSession func(stored []byte, e *Encoding) (value.Value, error)
}

// Operation is a function or an operator. No argument of Code is NULL, unless the signature has the flag null. The result may share
// memory with the arguments.
type Operation struct {
	Signature string
	Code      operationCode // nil if the function in SQLite exists already
}

type operationCode = func(args []value.Value) (value.Value, error)

var (
	definitions []*Definition
	defined     = map[uint32]*Definition{}
	definedCast = map[[2]uint32]*DefinedCast{}
)

// define registers a type. It is called while the package's variables are initialized, so that the init functions know all types.
func define(d *Definition) *Definition {
	if d.Format == "" {
		d.Format = d.Name
	}
	definitions = append(definitions, d)
	return d
}

func init() {
	for _, d := range definitions {
		defined[d.OID] = d
		byOID[d.OID] = &typeInfo{oid: d.OID, size: d.Size, format: d.Format, names: append([]string{d.Name}, d.Aliases...)}
		for _, name := range byOID[d.OID].names {
			byName[name] = d.OID
		}
		addArray(d.OID, d.Array)
		for i := range d.Casts {
			c := &d.Casts[i]
			definedCast[[2]uint32{c.From, c.To}] = c
		}
	}
}

// Definitions returns all types that are registered. The caller must not change them.
func Definitions() []*Definition { return definitions }

// Defined returns the definition of a type, nil for the types that have none yet. All enums have the same, and so do all rows.
func Defined(oid uint32) *Definition {
	if IsEnum(oid) {
		return &enumDefinition
	}
	if IsRow(oid) {
		return &rowDefinition
	}
	return defined[oid]
}

// IsStoredAsText reports whether the stored form of a type with a definition is the text to which its values are cast.
func IsStoredAsText(oid uint32) bool {
	d := Defined(oid)
	return d != nil && d.Key == nil && d.Text == nil && d.Output == nil && definedCast[[2]uint32{oid, Text}] == nil
}

// castDefined casts a value if one of the types has a definition.
func castDefined(v value.Value, from, to Type, e *Encoding, explicit bool) (out value.Value, done bool, err error) {
	a, b := Defined(from.OID), Defined(to.OID)
	if a == nil && b == nil {
		return v, false, nil
	}
	c := definedCast[[2]uint32{from.OID, to.OID}]
	switch {
	case c != nil && c.Convert != nil:
		v, err = c.Convert(v, to)
	case c != nil && c.InSession != nil:
		v, err = c.InSession(v.Bytes(), e)
	case c != nil && IsString(to.OID):
		v, err = parseString(to, v.Bytes(), explicit)
	case c != nil || from.OID == to.OID:
	case IsString(to.OID):
		var text []byte
		if text, err = a.appendText(nil, v.Bytes(), from, e.inCasts()); err == nil {
			v, err = parseString(to, text, explicit)
		}
	case IsString(from.OID):
		v, err = b.parse(to, castText(nil, from, v), e)
	default:
		err = errCast(from, to)
	}
	v, err = b.fit(to, explicit)(v, err)
	return v, true, err
}

// fit returns a function that applies the modifier of t to the result of a conversion. d may be nil.
func (d *Definition) fit(t Type, explicit bool) func(value.Value, error) (value.Value, error) {
	return func(v value.Value, err error) (value.Value, error) {
		if err != nil || d == nil || d.Fit == nil || t.Mod < 0 || v.IsNull() {
			return v, err
		}
		return d.Fit(t, v.Bytes(), explicit)
	}
}

// Compare orders stored values.
func (d *Definition) Compare(a, b []byte) int {
	if d.Key == nil {
		return bytes.Compare(a, b)
	}
	var x, y [64]byte
	return bytes.Compare(d.Key(x[:0], a), d.Key(y[:0], b))
}

func (d *Definition) parse(t Type, text []byte, e *Encoding) (value.Value, error) {
	if d.Input != nil {
		return d.Input(text, e)
	}
	return d.Parse(t, text)
}

func (d *Definition) appendText(dst, stored []byte, t Type, e *Encoding) ([]byte, error) {
	switch {
	case d.Output != nil:
		return d.Output(dst, stored, e)
	case d.Text != nil:
		return d.Text(dst, stored, t), nil
	}
	return append(dst, stored...), nil
}

func (d *Definition) appendBinary(dst, stored []byte, t Type) ([]byte, error) {
	switch {
	case d.OutputBinary != nil:
		return d.OutputBinary(dst, stored)
	case d.Binary != nil:
		return d.Binary(dst, stored), nil
	}
	return d.appendText(dst, stored, t, nil)
}

func (d *Definition) parseBinary(t Type, b []byte) (value.Value, error) {
	if d.ParseBinary != nil {
		return d.ParseBinary(t, b)
	}
	return d.Parse(t, b)
}
