package pgtype

import (
	"bytes"
	"encoding/binary"

	"github.com/quorate/quorate/internal/errcode"
	"github.com/quorate/quorate/internal/value"
)

// appendRowText writes a stored row as (1,"b c",), where nothing stands for NULL (manual, section 8.16.6).
func appendRowText(dst, stored []byte, e *Encoding) ([]byte, error) {
	r, err := ReadRow(stored)
	if err != nil {
		return dst, err
	}
	dst = append(dst, '(')
	for i, v := range r.Values {
		if i > 0 {
			dst = append(dst, ',')
		}
		if dst, err = appendPartText(dst, r.Fields[i].Type, v, e, "(),"); err != nil {
			return dst, err
		}
	}
	return append(dst, ')'), nil
}

// appendPartText writes a field of a row or a bound of a range, in quotes if it contains one of the delimiters.
func appendPartText(dst []byte, t Type, v value.Value, e *Encoding, delimiters string) ([]byte, error) {
	text, err := AppendText(nil, t, v, e)
	if err != nil || v.IsNull() {
		return dst, err
	}
	if len(text) > 0 && !bytes.ContainsAny(text, "\"\\ \t\n\v\f\r") && !bytes.ContainsAny(text, delimiters) {
		return append(dst, text...), nil
	}
	dst = append(dst, '"')
	for _, c := range text {
		if c == '"' || c == '\\' {
			dst = append(dst, c)
		}
		dst = append(dst, c)
	}
	return append(dst, '"'), nil
}

// cutPartText reads what appendPartText writes, up to one of the delimiters. part is nil if there is nothing before that. rest begins
// with the delimiter, and is empty if there is none.
func cutPartText(b []byte, delimiters string) (part, rest []byte) {
	inQuotes := false
	for i := 0; i < len(b); i++ {
		if !inQuotes && bytes.ContainsAny(b[i:i+1], delimiters) {
			return part, b[i:]
		}
		part = notNil(part)
		switch c := b[i]; {
		case i+1 < len(b) && (c == '\\' || c == '"' && inQuotes && b[i+1] == '"'):
			i++
			part = append(part, b[i])
		case c == '"':
			inQuotes = !inQuotes
		default:
			part = append(part, c)
		}
	}
	return nil, nil
}

func (in *Input) rowText(fields []Field, b []byte) (value.Value, error) {
	malformed := func(detail string) (value.Value, error) {
		return value.Value{}, errcode.Newf(errcode.InvalidTextRepresentation, "malformed record literal: %s", quoted(b)).WithDetail("%s", detail)
	}
	rest, ok := bytes.CutPrefix(trimSpace(b), []byte("("))
	if !ok {
		return malformed("Missing left parenthesis.")
	}
	r := Row{fields, make([]value.Value, len(fields))}
	for i := range fields {
		if i > 0 {
			if rest, ok = bytes.CutPrefix(rest, []byte(",")); !ok {
				return malformed("Too few columns.")
			}
		}
		var part []byte
		if part, rest = cutPartText(rest, ",)"); len(rest) == 0 {
			return malformed("Unexpected end of input.")
		}
		if part != nil {
			var err error
			if r.Values[i], err = in.Text(&fields[i], part); err != nil {
				return value.Value{}, err
			}
		}
	}
	switch {
	case len(rest) == 0 || rest[0] != ')':
		return malformed("Too many columns.")
	case len(rest) > 1:
		return malformed("Junk after right parenthesis.")
	}
	return r.Stored(), nil
}

// appendRowBinary writes the number of fields, and for each its type and what appendPartBinary writes.
func appendRowBinary(dst, stored []byte) ([]byte, error) {
	r, err := ReadRow(stored)
	dst = binary.BigEndian.AppendUint32(dst, uint32(len(r.Fields)))
	for i := 0; i < len(r.Fields) && err == nil; i++ {
		t := r.Fields[i].Type
		dst, err = appendPartBinary(binary.BigEndian.AppendUint32(dst, t.OID), t, r.Values[i])
	}
	return dst, err
}

// appendPartBinary writes a part of an array, a row or a range: its length, -1 for NULL, and its binary format.
func appendPartBinary(dst []byte, t Type, v value.Value) ([]byte, error) {
	start := len(dst)
	dst, err := AppendBinary(append(dst, 255, 255, 255, 255), t, v)
	if err == nil && !v.IsNull() {
		binary.BigEndian.PutUint32(dst[start:], uint32(len(dst)-start-4))
	}
	return dst, err
}

// cutPartBinary reads what appendPartBinary writes. whole is the type that the part belongs to.
func cutPartBinary(whole uint32, b []byte, parse func([]byte) (value.Value, error)) (v value.Value, rest []byte, err error) {
	if len(b) < 4 {
		return v, nil, errBinary(whole)
	}
	size, b := int32(binary.BigEndian.Uint32(b)), b[4:]
	if size == -1 {
		return v, b, nil
	}
	if size < 0 || int(size) > len(b) {
		return v, nil, errBinary(whole)
	}
	v, err = parse(b[:size:size])
	return v, b[size:], err
}

func (in *Input) rowBinary(fields []Field, b []byte) (v value.Value, err error) {
	if len(b) < 4 {
		return v, errBinary(Record)
	}
	if n := int32(binary.BigEndian.Uint32(b)); int(n) != len(fields) {
		return v, errcode.Newf(errcode.DatatypeMismatch, "wrong number of columns: %d, expected %d", n, len(fields))
	}
	b = b[4:]
	r := Row{fields, make([]value.Value, len(fields))}
	for i := range fields {
		f := &fields[i]
		if len(b) < 4 {
			return v, errBinary(Record)
		}
		if oid := binary.BigEndian.Uint32(b); oid != f.Type.OID && oid < firstComposite {
			return v, errcode.Newf(errcode.DatatypeMismatch, "binary data has type %d instead of expected %d in record column %d", oid, f.Type.OID, i+1)
		}
		if r.Values[i], b, err = cutPartBinary(Record, b[4:], func(b []byte) (value.Value, error) { return in.Binary(f, b) }); err != nil {
			return v, err
		}
	}
	if len(b) > 0 {
		return v, errBinary(Record)
	}
	return r.Stored(), nil
}
