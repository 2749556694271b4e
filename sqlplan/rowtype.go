package sqlplan

import (
	"cmp"
	"hash/crc32"
	"slices"

	"github.com/quorate/quorate/internal/value"
	"github.com/quorate/quorate/sqlplan/pgtype"
)

// RowType returns the object id of the relation's row type. A relation that is only planned has no id yet: until then the type has one
// that is made of its name.
func (rel *Relation) RowType() uint32 {
	const half = pgtype.RelationTypes / 2
	if rel.OID == 0 || rel.OID >= half {
		return pgtype.RelationTypeOID(half + crc32.ChecksumIEEE([]byte(rel.Name))%half)
	}
	return pgtype.RelationTypeOID(rel.OID)
}

// hasRowType reports whether the relation is a user's table or view. The receiver can be nil.
func (rel *Relation) hasRowType() bool {
	return rel != nil && (rel.Kind == Table || rel.Kind == View) && !rel.Catalog && !systemName(rel.Name)
}

// RelationOfType returns the relation with a row type, nil if there is none.
func (s *Schema) RelationOfType(oid uint32) *Relation {
	if pgtype.IsRelationType(oid) {
		for _, rel := range s.Relations {
			if rel.RowType() == oid && rel.hasRowType() {
				return rel
			}
		}
	}
	return nil
}

// Fields returns the fields of a composite type or of a relation's row type. The caller must not change them.
func (s *Schema) Fields(oid uint32) (fields []pgtype.Field, ok bool) {
	if rel := s.RelationOfType(oid); rel != nil {
		for i := range rel.Columns {
			if c := &rel.Columns[i]; !c.Hidden {
				fields = append(fields, s.Types.field(c.Name, c.Declared()))
			}
		}
		return fields, true
	}
	if t := s.Types.Of(oid); t != nil && pgtype.IsRow(oid) {
		return t.Fields, true
	}
	return nil, false
}

// describe adds to a field what pgtype.Input needs. fieldsOf returns the fields of a row type.
func (l *UserTypes) describe(f pgtype.Field, fieldsOf func(pgtype.Type) ([]pgtype.Field, bool)) *pgtype.Field {
	oid := scalar(f.Type.OID)
	if t := l.Of(oid); t != nil && pgtype.IsEnum(oid) && f.Key == "" {
		f.Key, f.Each = t.Key, oid != f.Type.OID
	}
	if pgtype.IsRow(oid) {
		fields, _ := fieldsOf(pgtype.Type{OID: oid, Mod: f.Type.Mod})
		f.Fields, f.Type.Mod = nil, -1
		for _, inner := range fields {
			f.Fields = append(f.Fields, *l.describe(inner, fieldsOf))
		}
	}
	return &f
}

// Describe returns a type as pgtype.Input needs it.
func (s *Schema) Describe(f pgtype.Field) *pgtype.Field {
	return s.Types.describe(f, func(t pgtype.Type) ([]pgtype.Field, bool) { return s.Fields(t.OID) })
}

func (r *resolver) describe(t pgtype.Type) *pgtype.Field {
	return r.schema.Types.describe(pgtype.Field{Type: t}, r.fieldsOf)
}

// ParseText is pgtype.ParseText for all types of the schema. It checks the labels of enums.
func (s *Schema) ParseText(t pgtype.Type, b []byte, e *pgtype.Encoding) (value.Value, error) {
	if !pgtype.IsUserDefined(t.OID) {
		return pgtype.ParseText(t, b, e)
	}
	return s.parse(t, b, (&pgtype.Input{Encoding: e}).Text)
}

// ParseBinary is ParseText for the binary format.
func (s *Schema) ParseBinary(t pgtype.Type, b []byte) (value.Value, error) {
	if !pgtype.IsUserDefined(t.OID) {
		return pgtype.ParseBinary(t, b)
	}
	return s.parse(t, b, (&pgtype.Input{}).Binary)
}

func (s *Schema) parse(t pgtype.Type, b []byte, read func(*pgtype.Field, []byte) (value.Value, error)) (value.Value, error) {
	f := s.Describe(pgtype.Field{Type: t})
	v, err := read(f, b)
	if err != nil {
		return v, err
	}
	return v, f.Check(v, s.Types.checkLabel)
}

// checkLabel returns an error if a key is that of an enum, and the value is neither NULL nor one of its labels.
func (l *UserTypes) checkLabel(key string, v value.Value) error {
	if t := l.Keyed(key); t != nil && t.Kind == EnumType && !v.IsNull() {
		return t.Enum().Check(v.Bytes())
	}
	return nil
}

// recordType returns the type of records with known fields. Its modifier is an index of r.records, so it is valid only in this statement.
func (r *resolver) recordType(fields []pgtype.Field) pgtype.Type {
	same := func(a, b pgtype.Field) bool { return a.Name == b.Name && a.Type == b.Type && a.Key == b.Key }
	i := slices.IndexFunc(r.records, func(known []pgtype.Field) bool { return slices.EqualFunc(known, fields, same) })
	if i < 0 {
		i, r.records = len(r.records), append(r.records, fields)
	}
	return pgtype.Type{OID: pgtype.Record, Mod: int32(i)}
}

// fieldsOf returns the fields of a row type. ok is false if they are not known, and for other types.
func (r *resolver) fieldsOf(t pgtype.Type) (fields []pgtype.Field, ok bool) {
	if t.OID == pgtype.Record && t.Mod >= 0 && int(t.Mod) < len(r.records) {
		return r.records[t.Mod], true
	}
	return r.schema.Fields(t.OID)
}

// isCompound reports whether a type is a row, a range, or an array of these. coerceRow converts them.
func isCompound(oid uint32) bool { return pgtype.HasRows(oid) || pgtype.SubtypeOf(scalar(oid)) != 0 }

// textStyle returns the style of dates and times in the texts of compound types.
func (r *resolver) textStyle(pos int) expr {
	return text(pos, r.castStyle(pos, pgtype.Date, pgtype.Text))
}

// contains reports whether is returns true for a type, its elements, bounds or fields. For records with unknown fields it gets pgtype.Record.
func (r *resolver) contains(t pgtype.Type, is func(oid uint32) bool) bool {
	t.OID = scalar(t.OID)
	if fields, ok := r.fieldsOf(t); ok {
		return slices.ContainsFunc(fields, func(f pgtype.Field) bool { return r.contains(f.Type, is) })
	}
	return is(cmp.Or(pgtype.SubtypeOf(t.OID), t.OID))
}

// zoneFor returns the time zone for converting values of the types from or to text: the session's, if it can matter.
func (r *resolver) zoneFor(pos int, types ...pgtype.Type) expr {
	for _, t := range types {
		if r.contains(t, func(oid uint32) bool { return oid == pgtype.Timestamptz || oid == pgtype.Record }) {
			return r.session(pos, TimeZone)
		}
	}
	return text(pos, "UTC")
}
