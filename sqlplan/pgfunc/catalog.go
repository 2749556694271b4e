package pgfunc

import (
	"fmt"
	"regexp"
	"strconv"
	"strings"
	"time"

	"github.com/quorate/quorate/internal/errcode"
	"github.com/quorate/quorate/internal/value"
	"github.com/quorate/quorate/sqlplan/pgtime"
	"github.com/quorate/quorate/sqlplan/pgtype"
)

// OwnPrefix begins the names of functions that only the functions of package pgcatalog call.
const OwnPrefix = "quorate_"

// catalogFunctions are what the functions of package pgcatalog need of Go. Only the client's node calls them, so their
// answers may change.
var catalogFunctions = []entry{
	{"quorate_format_type(oid, int4) text; null", formatType},
	{"quorate_type_oid(text) oid", typeOID},
	{"quorate_zones() _text", zoneNames},
	{"quorate_zone_state(text) text; volatile", zoneState},
	{"quorate_value_size(any) int4; types", valueSize},
	{"quorate_oid(text) oid", numericOID},
	{"quorate_name_part(text, int4) text", namePart},
	{"quorate_qualify_by(text, text) text", qualify},
	{"quorate_missing(text, text) oid; volatile", missing},
	{"quorate_refuse(text) text; volatile", refuse},
}

// formatType is format_type(oid, modifier).
func formatType(_ Context, args []value.Value) (value.Value, error) {
	switch {
	case args[0].IsNull():
		return value.Value{}, nil
	case args[0].Int() == 0:
		return value.String("-"), nil
	}
	oid := uint32(args[0].Int())
	if args[1].IsNull() {
		return value.String(pgtype.FormatName(oid)), nil
	}
	return value.String(pgtype.Format(pgtype.Type{OID: oid, Mod: int32(args[1].Int())})), nil
}

var typeModifiers = regexp.MustCompile(`\s*\(\s*\d+\s*(,\s*-?\d+\s*)?\)`)

// typeOID returns the type with the name, NULL if there is none.
func typeOID(_ Context, args []value.Value) (value.Value, error) {
	v, err := pgtype.ParseText(pgtype.Of(pgtype.RegType), typeModifiers.ReplaceAll(args[0].Bytes(), nil), nil)
	if err != nil {
		return value.Value{}, nil
	}
	return v, nil
}

// numericOID returns the object id that a text is: a number or, for 0, a hyphen. It returns NULL for other texts.
func numericOID(_ Context, args []value.Value) (value.Value, error) {
	s := args[0].Text()
	if s == "-" {
		return value.Int(0), nil
	}
	n, err := strconv.ParseUint(s, 10, 32)
	if err != nil {
		return value.Value{}, nil
	}
	return value.Int(int64(n)), nil
}

// namePart returns a part of schema.name, counted from the end; NULL if there is none.
func namePart(_ Context, args []value.Value) (value.Value, error) {
	parts := splitName(args[0].Text())
	n := args[1].Int()
	if n < 1 || n > int64(len(parts)) {
		return value.Value{}, nil
	}
	return value.String(parts[len(parts)-int(n)]), nil
}

// splitName returns the parts of a name with dots, as PostgreSQL reads them: in lower case unless they are quoted.
func splitName(s string) []string {
	parts := []string{""}
	quoted := false
	for i := 0; i < len(s); i++ {
		last := &parts[len(parts)-1]
		switch c := s[i]; {
		case c == '"' && quoted && i+1 < len(s) && s[i+1] == '"':
			*last += `"`
			i++
		case c == '"':
			quoted = !quoted
		case quoted:
			*last += s[i : i+1]
		case c == '.':
			parts = append(parts, "")
		case c >= 'A' && c <= 'Z':
			*last += string(rune(c + 'a' - 'A'))
		case c != ' ':
			*last += s[i : i+1]
		}
	}
	return parts
}

// refuse fails with a message.
func refuse(_ Context, args []value.Value) (value.Value, error) {
	return fail(errcode.FeatureNotSupported, "%s", args[0].Text())
}

// missing fails because there is no object of a kind with a name.
func missing(_ Context, args []value.Value) (value.Value, error) {
	code, name := errcode.UndefinedObject, args[1].Text()
	switch args[0].Text() {
	case "relation":
		code, name = errcode.UndefinedTable, strings.Join(splitName(name), ".")
	case "function":
		code = errcode.UndefinedFunction
	case "schema":
		code = errcode.InvalidSchemaName
	}
	return fail(code, "%s \"%s\" does not exist", args[0].Text(), name)
}

func zoneNames(Context, []value.Value) (value.Value, error) {
	var names []value.Value
	for _, name := range pgtime.ZoneNames() {
		names = append(names, value.String(name))
	}
	return pgtype.StoredArray(names), nil
}

// zoneState returns the current abbreviation of a time zone, its offset in seconds, and whether that is daylight saving time.
func zoneState(ctx Context, args []value.Value) (value.Value, error) {
	location, err := pgtime.LoadLocation(args[0].Text())
	if err != nil {
		return value.Value{}, err
	}
	now := time.UnixMicro(ctx.NowMicros()).In(location)
	abbreviation, offset := now.Zone()
	return value.String(fmt.Sprintf("%s %d %t", abbreviation, offset, now.IsDST())), nil
}

// valueSize returns the size of a value's type or, if that varies, of its stored form with a byte for the length.
func valueSize(_ Context, args []value.Value) (value.Value, error) {
	if size := pgtype.Size(uint32(args[1].Int())); size > 0 {
		return value.Int(int64(size)), nil
	}
	return value.Int(int64(len(textOf(args[0])) + 1)), nil
}
