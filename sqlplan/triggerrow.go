package sqlplan

import (
	"slices"

	"github.com/quorate/quorate/internal/value"
	"github.com/quorate/quorate/sqlplan/pgtype"
)

// Fields returns the fields of the relation's row type.
func (rel *Relation) Fields() (fields []pgtype.Field) {
	for i := range rel.Columns {
		if c := &rel.Columns[i]; !c.Hidden {
			fields = append(fields, pgtype.Field{Name: c.Name, Type: c.Type})
		}
	}
	return fields
}

// Row returns the values that SQLite has for the columns of a table as a value of its row type; NULL for nil.
func (rel *Relation) Row(values []value.Value) value.Value {
	if values == nil {
		return value.Value{}
	}
	row := pgtype.Row{Fields: rel.Fields()}
	for i, v := range values {
		switch c := &rel.Columns[i]; {
		case c.Hidden:
			continue
		case isInteger(c.Type.OID) && v.Kind() == value.Text: // see notNullKey
			v = value.Value{}
		case isFloat(c.Type.OID) && v.Kind() == value.Integer:
			v = value.Float(float64(v.Int()))
		case c.Inexact:
			if exact, err := pgtype.Cast(v, c.Type, c.Type, nil, true); err == nil {
				v = exact
			}
		}
		row.Values = append(row.Values, v)
	}
	return row.Stored()
}

// ReadRow is the inverse of Row.
func (rel *Relation) ReadRow(v value.Value) ([]value.Value, error) {
	row, err := pgtype.ReadRow(v.Bytes())
	for i := range rel.Columns {
		if err == nil && rel.Columns[i].Hidden {
			row.Values = slices.Insert(row.Values, i, value.Value{})
		}
	}
	return row.Values, err
}
