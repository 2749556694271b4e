package pgtype

import (
	"slices"

	"github.com/quorate/quorate/internal/errcode"
	"github.com/quorate/quorate/internal/value"
)

// Input converts values to types that a Field describes, which include rows and their arrays. Field.Check checks enums and domains.
type Input struct {
	Encoding *Encoding
	Explicit bool // see Cast
}

// HasRows reports whether a type is a row or an array of rows.
func HasRows(oid uint32) bool { return IsRow(oid) || IsRow(ElementOf(oid)) }

// Element returns the description of an array's elements.
func (f *Field) Element() *Field {
	element := &Field{Name: f.Name, Type: f.Type.element(), Fields: f.Fields}
	if f.Each {
		element.Key = f.Key
	}
	return element
}

// Text is ParseText for any type.
func (in *Input) Text(f *Field, b []byte) (value.Value, error) {
	switch oid := f.Type.OID; {
	case oid == 0:
		return value.TextBytes(b), nil
	case isNamedRow(oid):
		return in.rowText(f.Fields, b)
	case isNamedRow(ElementOf(oid)):
		split, err := SplitArray(b)
		if err != nil {
			return value.Value{}, err
		}
		return split.Value(func(b []byte) (value.Value, error) { return in.rowText(f.Fields, b) })
	}
	return ParseText(f.Type, b, in.Encoding)
}

// Binary is ParseBinary for any type.
func (in *Input) Binary(f *Field, b []byte) (value.Value, error) {
	switch oid := f.Type.OID; {
	case isNamedRow(oid):
		return in.rowBinary(f.Fields, b)
	case isNamedRow(ElementOf(oid)):
		return parseArrayBinary(f.Type, b, func(_ Type, b []byte) (value.Value, error) { return in.rowBinary(f.Fields, b) })
	}
	return ParseBinary(f.Type, b)
}

// Cast is the function Cast for any type. Rows are converted field by field.
func (in *Input) Cast(v value.Value, from Type, to *Field) (value.Value, error) {
	switch {
	case v.IsNull() || to.Type.OID == 0:
		return v, nil
	case !HasRows(to.Type.OID):
		return Cast(v, from, to.Type, in.Encoding, in.Explicit)
	case IsString(from.OID) || from.OID == 0:
		return in.Text(to, castText(nil, from, v))
	case IsRow(from.OID) && IsRow(to.Type.OID):
		return in.castRow(v, to)
	case ElementOf(from.OID) == 0 || IsRow(to.Type.OID):
		return v, errCast(from, Of(Record))
	}
	a, err := ReadArray(ElementOf(from.OID), v.Bytes())
	for i := 0; i < len(a.Elements) && err == nil; i++ {
		a.Elements[i], err = in.Cast(a.Elements[i], from.element(), to.Element())
	}
	return a.Stored(), err
}

func (in *Input) castRow(v value.Value, to *Field) (value.Value, error) {
	r, err := ReadRow(v.Bytes())
	if err != nil || to.Type.OID == Record && to.Fields == nil {
		return v, err
	}
	if len(r.Fields) != len(to.Fields) {
		return v, errcode.Newf(errcode.CannotCoerce, "cannot cast a record with %d fields to a type with %d", len(r.Fields), len(to.Fields))
	}
	for i := 0; i < len(r.Values) && err == nil; i++ {
		r.Values[i], err = in.Cast(r.Values[i], r.Fields[i].Type, &to.Fields[i])
	}
	return Row{to.Fields, r.Values}.Stored(), err
}

// HasKey reports whether is returns true for the Key of the field, or of one in it.
func (f *Field) HasKey(is func(key string) bool) bool {
	return f.Key != "" && is(f.Key) || slices.ContainsFunc(f.Fields, func(inner Field) bool { return inner.HasKey(is) })
}

// Check calls check for each part of a value that is of an enum or a domain, and returns the first error.
func (f *Field) Check(v value.Value, check func(key string, v value.Value) error) error {
	switch {
	case f.Key != "" && !f.Each:
		return check(f.Key, v)
	case v.IsNull() || !f.HasKey(func(string) bool { return true }):
		return nil
	case IsRow(f.Type.OID):
		r, err := ReadRow(v.Bytes())
		for i := 0; i < min(len(r.Values), len(f.Fields)) && err == nil; i++ {
			err = f.Fields[i].Check(r.Values[i], check)
		}
		return err
	}
	element := f.Element()
	a, err := ReadArray(element.Type.OID, v.Bytes())
	for i := 0; i < len(a.Elements) && err == nil; i++ {
		err = element.Check(a.Elements[i], check)
	}
	return err
}
