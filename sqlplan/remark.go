package sqlplan

import (
	"slices"
	"strings"

	"github.com/quorate/quorate/internal/value"
	"github.com/quorate/quorate/sqlplan/pgtype"
)

// A remark is a comment in a stored declaration. It says what has no effect in SQLite, but is shown in the catalogues: programs
// that compare schemas would otherwise find differences again and again. It consists of words, and of pairs key=value.

// remark writes a remark, unless it is empty.
func (p *printer) remark(words ...string) {
	if words = slices.DeleteFunc(words, func(w string) bool { return w == "" || strings.HasSuffix(w, "=") }); len(words) > 0 {
		p.w("/* ", strings.Join(words, " "), " */")
	}
}

// remarked returns the value of a key in a remark, "" if it has none.
func remarked(remark, key string) string {
	for word := range strings.FieldsSeq(remark) {
		if v, ok := strings.CutPrefix(word, key+"="); ok {
			return v
		}
	}
	return ""
}

// shownCollations are the collations besides the default.
var shownCollations = words("C", "POSIX", "ucs_basic")

// shownCollation returns the clause by which a column of a type remembers its COLLATE, "" if it needs none.
func shownCollation(name string, t pgtype.Type) string {
	if name == "" || !isText(t.OID) && !isText(pgtype.ElementOf(t.OID)) {
		return ""
	}
	return "COLLATE /* " + name + " */ BINARY"
}

// The ways to write a constant DEFAULT that its stored value does not show.
const (
	quotedDefault = "quoted" // '0' for a number
	arrayDefault  = "array"  // ARRAY[…]
)

// defaultForm returns the remark for the DEFAULT of a column, which is not resolved yet.
func defaultForm(x expr, t pgtype.Type) string {
	if c, ok := x.(*cast); ok && c.to.OID == t.OID {
		x = c.x
	}
	switch x := x.(type) {
	case *arrayList:
		return arrayDefault
	case *constant:
		if x.typ.OID == pgtype.Unknown && !x.val.IsNull() && pgtype.IsNumber(t.OID) && t.OID != pgtype.Int4 && t.OID != pgtype.Numeric {
			return quotedDefault
		}
	}
	return ""
}

// writtenDefault shows a constant DEFAULT in the form that its remark names. It returns "" if showExpression does so.
func (s *Schema) writtenDefault(v value.Value, t pgtype.Type, form string) string {
	t, d := pgtype.Of(t.OID), &shower{schema: s}
	text, err := pgtype.AppendText(nil, t, v, nil)
	switch {
	case err != nil:
	case form == quotedDefault && pgtype.IsNumber(t.OID) && t.OID != pgtype.Numeric:
		return quoteText(string(text)) + "::" + formatType(t)
	case form == arrayDefault && pgtype.ElementOf(t.OID) != 0:
		a, err := pgtype.ReadArray(pgtype.ElementOf(t.OID), v.Bytes())
		if err != nil || len(a.Dimensions) > 1 {
			return ""
		}
		if len(a.Elements) == 0 {
			return "ARRAY[]::" + formatType(t)
		}
		list := make([]string, len(a.Elements))
		for i, e := range a.Elements {
			list[i] = d.constant(e, pgtype.ElementOf(t.OID)).text
		}
		return "ARRAY[" + strings.Join(list, ", ") + "]"
	}
	return ""
}
