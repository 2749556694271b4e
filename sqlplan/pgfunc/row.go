package pgfunc

import (
	"encoding/json"
	"slices"
	"sync"

	"github.com/quorate/quorate/internal/errcode"
	"github.com/quorate/quorate/internal/value"
	"github.com/quorate/quorate/sqlplan/pgtime"
	"github.com/quorate/quorate/sqlplan/pgtype"
)

// rowFunctions are called by what the planner writes for rows. Fields are numbered from 0.
var rowFunctions = []entry{
	{"quorate_row(any…) record = q_row; null level1", newRow},
	{"quorate_row_field(record, int4, text) any = q_row_field; level1", rowField},
	{"quorate_row_set(record, text, int4, any) record = q_row_set; null level1", setField},
	{"quorate_row_is(record, bool) bool = q_row_is; null level1", rowIs},
	{"record_image_eq(record, record) bool = q_row_same; level1", sameRows(true)},
	{"record_image_ne(record, record) bool = q_row_differs; level1", sameRows(false)},
	{"quorate_convert(any, oid, text, bool, text, text) any = q_convert; null level1", convert},
	{"row_to_json(record) json = q_row_to_json; types zone level1", rowToJSON},
	{"row_to_json(record, bool) json = q_row_to_json; types zone level1", rowToJSON},
}

// RowCollation orders rows. The state machine implements it, because it knows the order of enums.
const RowCollation = CollationPrefix + "record"

// newRow is q_row(heading, x, …).
func newRow(ctx Context, args []value.Value) (value.Value, error) {
	return spendResult(ctx, pgtype.StoredArray(args))
}

// spendResult counts the time that it took to write a result, and checks its size.
func spendResult(ctx Context, v value.Value) (value.Value, error) {
	if err := checkSize(len(v.Bytes())); err != nil {
		return value.Value{}, err
	}
	return v, ctx.Spend(len(v.Bytes()) / partBytes)
}

// partBytes is the number of bytes that are split into values, or made of values, in the time of one step.
const partBytes = 4

func readRow(ctx Context, v value.Value) (pgtype.Row, error) {
	if err := ctx.Spend(len(v.Bytes()) / partBytes); err != nil {
		return pgtype.Row{}, err
	}
	return pgtype.ReadRow(v.Bytes())
}

func fieldNumber(r pgtype.Row, number value.Value) (int64, error) {
	if i := number.Int(); i >= 0 && i < int64(len(r.Values)) {
		return i, nil
	}
	return 0, errcode.Newf(errcode.DatatypeMismatch, "the row has no field number %d", number.Int()+1)
}

// rowField is q_row_field(row, number, heading of the field). The heading is for showing definitions.
func rowField(ctx Context, args []value.Value) (value.Value, error) {
	r, err := readRow(ctx, args[0])
	if err != nil {
		return value.Value{}, err
	}
	i, err := fieldNumber(r, args[1])
	if err != nil {
		return value.Value{}, err
	}
	return r.Values[i], nil
}

// setField is q_row_set(row, heading, number, x). A NULL becomes a row of NULLs first.
func setField(ctx Context, args []value.Value) (v value.Value, err error) {
	var r pgtype.Row
	if args[0].IsNull() {
		r.Fields, _ = pgtype.ReadHeading(args[1].Text()) // without fields, fieldNumber fails
		r.Values = make([]value.Value, len(r.Fields))
	} else if r, err = readRow(ctx, args[0]); err != nil {
		return v, err
	}
	i, err := fieldNumber(r, args[2])
	if err != nil {
		return v, err
	}
	r.Values[i] = args[3]
	return spendResult(ctx, r.Stored())
}

// rowIs is q_row_is(row, null): row IS NULL or row IS NOT NULL, which must hold for all fields.
func rowIs(ctx Context, args []value.Value) (value.Value, error) {
	null := args[1].Int() != 0
	if args[0].IsNull() {
		return value.Bool(null), nil
	}
	r, err := readRow(ctx, args[0])
	return value.Bool(!slices.ContainsFunc(r.Values, func(v value.Value) bool { return v.IsNull() != null })), err
}

// sameRows returns the operator *= or *<>, which compares the stored forms of fields. So they need no equality of their own.
func sameRows(same bool) impl {
	return func(ctx Context, args []value.Value) (value.Value, error) {
		a, err := readRow(ctx, args[0])
		if err != nil {
			return value.Value{}, err
		}
		b, err := readRow(ctx, args[1])
		if err == nil && !slices.EqualFunc(a.Fields, b.Fields, func(f, g pgtype.Field) bool { return f.Type.OID == g.Type.OID }) {
			return fail(errcode.DatatypeMismatch, "cannot compare records with different column types")
		}
		return value.Bool(slices.EqualFunc(a.Values, b.Values, value.Value.Equal) == same), err
	}
}

// Describe returns the description of a type as an argument of q_convert and similar functions.
func Describe(f *pgtype.Field) string {
	text, err := json.Marshal(f)
	if err != nil {
		panic("pgfunc: " + err.Error()) // there are only numbers and strings
	}
	return string(text)
}

type description struct {
	text  string
	field pgtype.Field
}

// descriptions caches what Described has read, by the length of the text: a statement passes the same text for each row.
var descriptions sync.Map

const cachedDescriptions = 64

// Described is the inverse of Describe. The caller must not change the result.
func Described(text []byte) (*pgtype.Field, error) {
	slot := len(text) % cachedDescriptions
	cached, _ := descriptions.Load(slot)
	d, _ := cached.(*description)
	if d == nil || d.text != string(text) {
		d = &description{text: string(text)}
		if json.Unmarshal(text, &d.field) != nil {
			return nil, errcode.Newf(errcode.InvalidParameterValue, "invalid description of a type")
		}
		descriptions.Store(slot, d)
	}
	return &d.field, nil
}

// inputOf returns the Input with a time zone and a pgtime.Style.
func inputOf(zone, style value.Value) (*pgtype.Input, error) {
	location, err := pgtype.LoadLocation(zone.Text())
	e := &pgtype.Encoding{Location: location, ExtraFloatDigits: 1}
	e.Style, _ = pgtime.ParseStyle(style.Text())
	return &pgtype.Input{Encoding: e}, err
}

// convert is q_convert(x, type of x, description of the new type, explicit, zone, style), the cast from and to rows.
func convert(ctx Context, args []value.Value) (value.Value, error) {
	to, err := Described(args[2].Bytes())
	if err != nil {
		return value.Value{}, err
	}
	in, err := inputOf(args[4], args[5])
	if err != nil {
		return value.Value{}, err
	}
	in.Explicit = args[3].Int() != 0
	v, err := in.Cast(args[0], pgtype.Of(uint32(args[1].Int())), to)
	if err != nil {
		return v, err
	}
	return checkedResult(ctx, to, v)
}

// checkedResult is spendResult for a value whose enums and domains must be checked.
func checkedResult(ctx Context, f *pgtype.Field, v value.Value) (value.Value, error) {
	if err := f.Check(v, typesOf(ctx).CheckKeyed); err != nil {
		return v, err
	}
	return spendResult(ctx, v)
}

// appendRowJSON writes a row as an object, with a separator between its members.
func appendRowJSON(dst []byte, v value.Value, separator string, e *pgtype.Encoding) ([]byte, error) {
	r, err := pgtype.ReadRow(v.Bytes())
	dst = append(dst, '{')
	for i := 0; i < len(r.Fields) && err == nil; i++ {
		if i > 0 {
			dst = append(dst, separator...)
		}
		f, v := r.Fields[i], r.Values[i]
		dst = append(pgtype.AppendJSONString(dst, []byte(f.Name)), ':')
		if f.Type.OID == pgtype.BPChar && !v.IsNull() { // the modifier adds blanks
			var text []byte
			text, err = pgtype.AppendText(nil, f.Type, v, e)
			dst = pgtype.AppendJSONString(dst, text)
			continue
		}
		dst, err = appendJSON(dst, v, f.Type.OID, e)
	}
	return append(dst, '}'), err
}

// rowToJSON is row_to_json(row [, pretty]).
func rowToJSON(ctx Context, args []value.Value) (value.Value, error) {
	values, _, e, err := splitTyped(args)
	if err != nil {
		return value.Value{}, err
	}
	separator := ","
	if len(values) > 1 && values[1].Int() != 0 {
		separator = ",\n "
	}
	text, err := appendRowJSON(nil, values[0], separator, e)
	if err != nil {
		return value.Value{}, err
	}
	return spendResult(ctx, value.TextBytes(text))
}
