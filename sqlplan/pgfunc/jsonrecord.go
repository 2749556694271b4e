package pgfunc

import (
	"github.com/quorate/quorate/internal/errcode"
	"github.com/quorate/quorate/internal/value"
	"github.com/quorate/quorate/sqlplan/pgjson"
	"github.com/quorate/quorate/sqlplan/pgtype"
)

// populator converts documents to rows, for json_populate_record() and its kin (manual, table 9.47).
type populator struct {
	ctx  Context
	in   *pgtype.Input
	typ  *pgtype.Field
	base value.Value // has the fields that a document leaves out
}

// populate returns a function of a base row, a document, the description of the rows, the time zone and the style.
func populate(f func(p *populator, doc value.Value) (value.Value, error)) impl {
	return func(ctx Context, args []value.Value) (v value.Value, err error) {
		p := &populator{ctx: ctx, base: args[0]}
		if p.typ, err = Described(args[2].Bytes()); err != nil {
			return v, err
		}
		if p.in, err = inputOf(args[3], args[4]); err != nil {
			return v, err
		}
		return f(p, args[1])
	}
}

func populateOne(p *populator, doc value.Value) (value.Value, error) {
	if doc.IsNull() {
		return p.base, nil
	}
	return p.checkedRow(doc.Bytes())
}

func populateAll(p *populator, doc value.Value) (value.Value, error) {
	if doc.IsNull() {
		return doc, nil
	}
	if pgjson.KindOf(doc.Bytes()) != pgjson.Array {
		return value.Value{}, errKind("populate_recordset", doc.Bytes())
	}
	return partsArray(p.ctx, pgjson.Elements(doc.Bytes()), p.checkedRow)
}

func (p *populator) checkedRow(doc []byte) (value.Value, error) {
	v, err := p.row(p.typ, p.base, doc)
	if err != nil {
		return v, err
	}
	return checkedResult(p.ctx, p.typ, v)
}

func (p *populator) row(f *pgtype.Field, base value.Value, doc []byte) (v value.Value, err error) {
	if pgjson.KindOf(doc) != pgjson.Object {
		return v, errKind("populate_composite", doc)
	}
	r := pgtype.Row{Fields: f.Fields, Values: make([]value.Value, len(f.Fields))}
	if !base.IsNull() {
		given, err := readRow(p.ctx, base)
		if err != nil {
			return v, err
		}
		copy(r.Values, given.Values)
	}
	if err := p.ctx.Spend(len(doc)/partBytes + len(f.Fields)); err != nil {
		return v, err
	}
	members, err := pgjson.Members(doc)
	named := make(map[string][]byte, len(members))
	for _, m := range members {
		named[m.Key] = m.Value
	}
	for i := 0; i < len(f.Fields) && err == nil; i++ {
		if part, ok := named[f.Fields[i].Name]; ok {
			r.Values[i], err = p.value(&f.Fields[i], r.Values[i], part)
		}
	}
	return r.Stored(), err
}

func (p *populator) value(f *pgtype.Field, base value.Value, doc []byte) (value.Value, error) {
	switch kind, oid := pgjson.KindOf(doc), f.Type.OID; {
	case kind == pgjson.Null:
		return value.Value{}, nil
	case oid == pgtype.JSON || oid == pgtype.JSONB:
	case kind == pgjson.String:
		text, err := pgjson.Unquote(doc)
		if err != nil {
			return value.Value{}, err
		}
		return p.in.Text(f, text)
	case pgtype.IsRow(oid):
		return p.row(f, base, doc)
	case pgtype.ElementOf(oid) != 0:
		return p.array(f, doc)
	}
	return p.in.Text(f, doc)
}

// array converts a JSON array. The first element at each depth says whether there is a further dimension.
func (p *populator) array(f *pgtype.Field, doc []byte) (value.Value, error) {
	var a pgtype.Array
	parts := [][]byte{doc}
	for len(a.Dimensions) == 0 || len(parts) > 0 && pgjson.KindOf(parts[0]) == pgjson.Array {
		if len(a.Dimensions) == pgtype.MaxDimensions {
			return value.Value{}, pgtype.ErrDimensions(pgtype.MaxDimensions + 1)
		}
		var inner [][]byte
		for i, part := range parts {
			if pgjson.KindOf(part) != pgjson.Array {
				return value.Value{}, errcode.Newf(errcode.InvalidTextRepresentation, "expected JSON array").WithHint("See the value of key \"%s\".", f.Name)
			}
			elements := pgjson.Elements(part)
			if len(inner) != i*len(elements) {
				return value.Value{}, errcode.Newf(errcode.InvalidTextRepresentation, "malformed JSON array").
					WithDetail("Multidimensional arrays must have sub-arrays with matching dimensions.")
			}
			inner = append(inner, elements...)
		}
		a.Dimensions, parts = append(a.Dimensions, pgtype.Dimension{Lower: 1, Length: len(inner) / len(parts)}), inner
	}
	element := f.Element()
	for _, part := range parts {
		v, err := p.value(element, value.Value{}, part)
		if err != nil {
			return v, err
		}
		a.Elements = append(a.Elements, v)
	}
	if len(parts) == 0 {
		a.Dimensions = nil
	}
	return a.Stored(), nil
}
