package pgtype

import (
	"strconv"
	"strings"

	"github.com/quorate/quorate/internal/errcode"
	"github.com/quorate/quorate/internal/feature"
	"github.com/quorate/quorate/internal/value"
)

// Row types have even object ids in ranges of their own. The next odd one is that of their arrays.
const (
	firstComposite    = 1 << 27
	firstRelationType = 1 << 28
	recordArray       = 2287

	// RelationTypes is the number of row types that relations can have.
	RelationTypes = (firstUserType - firstRelationType) / 2
)

// CompositeOID returns the object id of the composite type with a number. Its row of pg_class has that id plus 2.
func CompositeOID(number int64) uint32 { return uint32(firstComposite + number*4) }

// RelationTypeOID returns the object id of a relation's row type. The number is less than RelationTypes.
func RelationTypeOID(number uint32) uint32 { return firstRelationType + number*2 }

func isNamedRow(oid uint32) bool { return oid >= firstComposite && oid < firstUserType && oid%2 == 0 }

// IsRow reports whether a type is record, a composite type, or the row type of a relation.
func IsRow(oid uint32) bool { return oid == Record || isNamedRow(oid) }

// IsRelationType reports whether a type is the row type of a relation.
func IsRelationType(oid uint32) bool { return oid >= firstRelationType && isNamedRow(oid) }

// Field is a field of a row type. With Key and Fields it has all that is needed to read values of its type (Input).
type Field struct {
	Name string `json:",omitempty"`
	Type Type
	// Key names the enum or domain whose values the field has. If Each is set, it is that of an array's elements.
	Key  string `json:",omitempty"`
	Each bool   `json:",omitempty"`
	// Fields are those of a row, or of the rows in an array.
	Fields []Field `json:",omitempty"`
}

// Row is the value of a row.
type Row struct {
	Fields []Field
	Values []value.Value
}

var (
	escapeFieldName   = strings.NewReplacer("%", "%25", ",", "%2C", ":", "%3A")
	unescapeFieldName = strings.NewReplacer("%25", "%", "%2C", ",", "%3A", ":")
)

// Heading returns the names and types of fields as a stored row has them: "id:23,code:1042:7". Only character(n) has its
// modifier there, which its text format needs.
func Heading(fields []Field) string {
	var b []byte
	for i, f := range fields {
		if i > 0 {
			b = append(b, ',')
		}
		b = append(b, escapeFieldName.Replace(f.Name)...)
		b = strconv.AppendUint(append(b, ':'), uint64(f.Type.OID), 10)
		if oid := f.Type.OID; f.Type.Mod >= 0 && (oid == BPChar || ElementOf(oid) == BPChar) {
			b = strconv.AppendInt(append(b, ':'), int64(f.Type.Mod), 10)
		}
	}
	return string(b)
}

// ReadHeading is the inverse of Heading. ok is false for other texts.
func ReadHeading(heading string) (fields []Field, ok bool) {
	if heading == "" {
		return nil, true
	}
	fields = make([]Field, 0, strings.Count(heading, ",")+1)
	for part := range strings.SplitSeq(heading, ",") {
		name, rest, _ := strings.Cut(part, ":")
		number, modifier, modified := strings.Cut(rest, ":")
		oid, err := strconv.ParseUint(number, 10, 32)
		mod := int64(-1)
		if err == nil && modified {
			mod, err = strconv.ParseInt(modifier, 10, 32)
		}
		if err != nil {
			return nil, false
		}
		if strings.Contains(name, "%") {
			name = unescapeFieldName.Replace(name)
		}
		fields = append(fields, Field{Name: name, Type: Type{uint32(oid), int32(mod)}})
	}
	return fields, true
}

// Stored returns the stored form: that of an array with the Heading and the values. So a row can be written and compared without the schema.
func (r Row) Stored() value.Value {
	return StoredArray(append([]value.Value{value.String(Heading(r.Fields))}, r.Values...))
}

// ReadRow returns a stored row. Its fields have only names and types. Its values may share memory with stored.
func ReadRow(stored []byte) (Row, error) {
	list, err := ListElements(stored)
	if err != nil || len(list) == 0 {
		return Row{}, errStored(Record, value.TextBytes(stored))
	}
	fields, ok := ReadHeading(list[0].Text())
	if !ok || len(fields) != len(list)-1 {
		return Row{}, errStored(Record, value.TextBytes(stored))
	}
	r := Row{fields, list[1:]}
	for i, v := range r.Values {
		switch {
		case fields[i].Type.OID == 0: // a column without a type
			fields[i].Type = Of(classType(v))
		case fields[i].Type.OID == Bytea && !v.IsNull():
			if r.Values[i], err = parseBytea(v.Bytes()); err != nil {
				return Row{}, err
			}
		}
	}
	return r, nil
}

// rowDefinition is that of all row types. Only Input can read their values, because it has the fields.
var rowDefinition = Definition{Name: "record", Size: -1, Since: feature.ClockReset, Folds: true}

func init() {
	addArray(Record, recordArray)
	d := &rowDefinition
	d.Parse = func(Type, []byte) (value.Value, error) { return value.Value{}, errAnonymousInput() }
	d.Output, d.OutputBinary = appendRowText, appendRowBinary
	d.Key = func(dst, stored []byte) []byte { return AppendKey(dst, Record, value.TextBytes(stored), nil) }
}

func errAnonymousInput() error {
	return errcode.Newf(errcode.FeatureNotSupported, "input of anonymous composite types is not implemented")
}

// AppendKey appends a key by whose bytes rows, arrays and their parts are ordered. NULL is last. labels returns those of an enum; if it
// is nil, enums have the order of their texts. So do values of types without an order, which the planner does not compare.
func AppendKey(dst []byte, oid uint32, v value.Value, labels func(enum uint32) *Labels) []byte {
	const end, present, null = 0, 1, 2
	if v.IsNull() {
		return append(dst, null)
	}
	dst = append(dst, present)
	switch element := ElementOf(oid); {
	case IsRow(oid):
		if r, err := ReadRow(v.Bytes()); err == nil {
			for i, f := range r.Fields {
				dst = AppendKey(dst, f.Type.OID, r.Values[i], labels)
			}
			return append(dst, end)
		}
	case element != 0:
		if a, err := ReadArray(element, v.Bytes()); err == nil {
			for _, e := range a.Elements {
				dst = AppendKey(dst, element, e, labels)
			}
			return a.appendBoundsOrder(append(dst, end))
		}
	case IsEnum(oid) && labels != nil:
		if l := labels(oid); l != nil {
			return appendSigned(dst, int64(l.position[v.Text()]))
		}
	default:
		if key, err := appendOrder(dst, StoredAs(oid), v); err == nil {
			return key
		}
	}
	return append(append(dst, v.Bytes()...), 0)
}
