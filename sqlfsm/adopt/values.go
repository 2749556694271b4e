package adopt

import (
	"bytes"
	"math"
	"regexp"
	"strconv"
	"strings"
	"unicode/utf8"

	"github.com/quorate/quorate/internal/value"
	"github.com/quorate/quorate/sqlplan/pgtype"
)

// fit returns a value in the format that we store for the type. ok is false when the value is not of the type, or
// ambiguous. The result may alias v.
func (o option) fit(v value.Value) (stored value.Value, ok bool) {
	if v.IsNull() {
		return v, true
	}
	if o.emptyIsNull && v.Kind() == value.Text && len(bytes.TrimSpace(v.Bytes())) == 0 {
		return value.Value{}, true
	}
	switch o.t.OID {
	case pgtype.Int8:
		return v, v.Kind() == value.Integer
	case pgtype.Float8:
		return fitFloat(v)
	case pgtype.Numeric:
		return fitNumeric(o.t, v)
	case pgtype.Bytea:
		return v, v.Kind() == value.Blob
	case pgtype.Text:
		return v, v.Kind() == value.Text
	case pgtype.Varchar, pgtype.BPChar:
		n, _ := o.t.Length()
		length := utf8.RuneCount(v.Bytes())
		// PostgreSQL pads char(n) with blanks, and ignores blanks at the end.
		return v, v.Kind() == value.Text && length <= n && (o.t.OID == pgtype.Varchar || length == n && !bytes.HasSuffix(v.Bytes(), []byte(" ")))
	case pgtype.Bool:
		if v.Kind() == value.Integer {
			return v, uint64(v.Int()) <= 1
		}
	case pgtype.JSON, pgtype.JSONB: // SQLite has converted the text 1 to a number
		switch v.Kind() {
		case value.Integer:
			return value.String(strconv.FormatInt(v.Int(), 10)), true
		case value.Real:
			v = value.String(strconv.FormatFloat(v.Float(), 'g', -1, 64))
		}
	case pgtype.Date, pgtype.Time, pgtype.Timestamp, pgtype.Timestamptz:
		return o.fitTime(v)
	}
	if v.Kind() != value.Text {
		return v, false
	}
	stored, err := pgtype.ParseText(o.t, v.Bytes(), nil)
	return stored, err == nil
}

// fitFloat also accepts an integer, if a double can represent it.
func fitFloat(v value.Value) (value.Value, bool) {
	switch v.Kind() {
	case value.Real:
		return v, true
	case value.Integer:
		const exact = 1 << 53
		return v, v.Int() >= -exact && v.Int() <= exact
	}
	return v, false
}

// fitNumeric accepts a number that does not change when it is read as the type.
func fitNumeric(t pgtype.Type, v value.Value) (value.Value, bool) {
	switch {
	case v.Kind() == value.Integer && t.Mod < 0:
		return v, true
	case v.Kind() != value.Integer && (v.Kind() != value.Real || math.IsInf(v.Float(), 0)):
		return v, false
	}
	text, err := pgtype.AppendText(nil, t, v, nil)
	if err != nil {
		return v, false
	}
	read, err := pgtype.ParseText(t, text, &pgtype.Encoding{Released: true})
	return v, err == nil && read.Float() == v.Float() && (v.Kind() != value.Integer || read.Kind() == value.Integer && read.Int() == v.Int())
}

// The unambiguous formats of dates and times: the year comes first, as in ISO 8601. In others, the first number may
// be a day or a month.
var (
	dateText = regexp.MustCompile(`^ *\d{4}[-/]\d{1,2}[-/]\d{1,2}(?:[ T]+(\d{1,2}:\d{2}(?::\d{2}(?:\.(\d+))?)?)(?: ?(Z|z|[+-]\d{2}(?::?\d{2})?))?)? *$`)
	timeText = regexp.MustCompile(`^ *\d{1,2}:\d{2}(?::\d{2}(?:\.(\d+))?)? *$`)
)

// fitTime accepts dates and times.
func (o option) fitTime(v value.Value) (value.Value, bool) {
	if v.Kind() != value.Text {
		return v, false // a number does not say its unit and epoch
	}
	fraction := ""
	if o.t.OID == pgtype.Time {
		m := timeText.FindSubmatch(v.Bytes())
		if m == nil {
			return v, false
		}
		fraction = string(m[1])
	} else {
		m := dateText.FindSubmatch(v.Bytes())
		if m == nil {
			return v, false
		}
		if o.t.OID == pgtype.Date && strings.Trim(string(m[1]), "0:.") != "" || o.zoned != (len(m[3]) > 0) {
			return v, false
		}
		fraction = string(m[2])
	}
	if digits := len(strings.TrimRight(fraction, "0")); digits > 6 && !o.rounded || o.t.Mod >= 0 && digits > int(o.t.Mod) {
		return v, false
	}
	stored, err := pgtype.ParseText(o.t, v.Bytes(), nil)
	return stored, err == nil
}
