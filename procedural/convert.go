package procedural

import (
	"github.com/quorate/quorate/internal/errcode"
	"github.com/quorate/quorate/internal/value"
	"github.com/quorate/quorate/sqlplan/pgtype"
)

// datum is a value in its stored form, with its type.
type datum struct {
	typ pgtype.Type
	val value.Value
}

func textDatum(s string) datum { return datum{pgtype.Of(pgtype.Text), value.String(s)} }

func record(row pgtype.Row) datum { return datum{pgtype.Of(pgtype.Record), row.Stored()} }

// field returns a field of a row, NULL after the last one.
func field(row pgtype.Row, i int) datum {
	if i >= len(row.Fields) {
		return datum{}
	}
	return datum{row.Fields[i].Type, row.Values[i]}
}

func nullRow(fields []pgtype.Field) pgtype.Row {
	return pgtype.Row{Fields: fields, Values: make([]value.Value, len(fields))}
}

// rowOf returns the fields of a value. Those of NULL are NULL, and a value of another type has none.
func (f *frame) rowOf(d datum) (pgtype.Row, error) {
	if d.val.IsNull() || !pgtype.IsRow(d.typ.OID) {
		fields, _ := f.host.Schema().Fields(d.typ.OID)
		return nullRow(fields), nil
	}
	return pgtype.ReadRow(d.val.Bytes())
}

// text returns a value as its type writes it.
func (f *frame) text(d datum) (string, error) {
	if pgtype.IsReg(d.typ.OID) {
		name, err := f.cast(d, pgtype.Text)
		return name.Text(), err
	}
	b, err := pgtype.AppendText(nil, d.typ, d.val, f.host.Encoding())
	return string(b), err
}

// convert converts a value as PL/pgSQL assigns it: by an assignment cast if there is one, and otherwise through its text.
func (f *frame) convert(d datum, to pgtype.Field) (value.Value, error) {
	if to.Key != "" {
		domain := f.host.Schema().Types.Declared(to).OID
		to.Key = ""
		v, err := f.convert(d, to)
		if err != nil {
			return v, err
		}
		return v, f.checkDomain(datum{to.Type, v}, domain)
	}
	from, t := d.typ.OID, to.Type
	switch {
	case d.val.IsNull() || t.OID == 0:
		return d.val, nil
	case pgtype.IsRow(from) && pgtype.IsRow(t.OID):
		return f.convertRow(d, to)
	case t.OID == pgtype.Record:
		return d.val, errcode.Newf(errcode.DatatypeMismatch, "cannot assign non-composite value to a record variable")
	case from == t.OID && t.Mod < 0 && from != pgtype.Int4 && from != pgtype.Int2: // these are computed in 64 bits
		return d.val, nil
	case pgtype.IsReg(t.OID) || pgtype.IsReg(from):
		return f.cast(d, t.OID)
	case pgtype.CastOf(from, t.OID) >= pgtype.AssignmentCast && !pgtype.IsUserDefined(from) && !pgtype.IsUserDefined(t.OID):
		return pgtype.Cast(d.val, d.typ, t, f.host.Encoding(), false)
	}
	text, err := f.text(d)
	if err != nil {
		return value.Value{}, err
	}
	return f.host.Schema().ParseText(t, []byte(text), f.host.Encoding())
}

// cast converts a value by a query. Domains need that for their constraints, and types such as regclass for the catalogues.
func (f *frame) cast(d datum, to uint32) (value.Value, error) {
	d, err := oneValue(f.planAndRun(f.dynamic("SELECT $1", []datum{d}, to)))
	return d.val, err
}

// checkDomain returns an error if a value violates a domain. 0 is no domain.
func (f *frame) checkDomain(d datum, domain uint32) (err error) {
	if domain != 0 {
		_, err = f.cast(d, domain)
	}
	return err
}

// convertRow converts a row field by field. Missing ones are NULL, and surplus ones are left out.
func (f *frame) convertRow(d datum, to pgtype.Field) (value.Value, error) {
	if to.Fields == nil {
		if to.Fields, _ = f.host.Schema().Fields(to.Type.OID); to.Fields == nil {
			return d.val, nil
		}
	}
	row, err := f.rowOf(d)
	converted := nullRow(to.Fields)
	for i := 0; i < len(to.Fields) && err == nil; i++ {
		converted.Values[i], err = f.convert(field(row, i), to.Fields[i])
	}
	return converted.Stored(), err
}
