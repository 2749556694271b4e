package pgcompare

import (
	"fmt"
	"slices"
	"strings"
)

// A kind is a type with values to try: ordinary ones first, then extreme ones.
type kind struct {
	name   string
	oid    uint32
	values []string
}

var kinds = []kind{
	{"boolean", 16, []string{"true", "false"}},
	{"smallint", 21, []string{"3", "0", "1", "-7", "32767", "-32768"}},
	{"integer", 23, []string{"2", "0", "1", "-5", "42", "1000", "2147483647", "-2147483648"}},
	{"bigint", 20, []string{"5", "0", "1", "-1", "123456789012", "9223372036854775807", "-9223372036854775808"}},
	{"real", 700, []string{"1.5", "0", "-2.25", "0.1", "1e10", "3.4028235e38", "1e-45"}},
	{"double precision", 701, []string{"2.5", "0", "-1", "0.1", "1e15", "1e300", "-1e-300", "123456.789"}},
	{"numeric", 1700, []string{"1.50", "0", "1", "-2.5", "100", "0.001", "99999999999999999999.99", "1e-20", "NaN"}},
	{"numeric(10,2)", 1700, []string{"12.34", "0", "-0.05", "99999999.99"}},
	{"text", 25, []string{"abc", "", "Hello World", "a%b_c", " x ", "42", "§€日本", "O'Brien", "2024-02-29"}},
	{"varchar(12)", 1043, []string{"abc", "", "Zeta", "ab  ", "12.5"}},
	{"char(5)", 1042, []string{"ab", "", "abcde", "a b"}},
	{"bytea", 17, []string{`\x00ff10`, `\x`, `\x616263`}},
	{"date", 1082, []string{"2024-02-29", "2000-01-01", "1999-12-31", "1970-01-01", "9999-12-31", "0001-01-01"}},
	{"time", 1083, []string{"12:30:00", "00:00:00", "23:59:59.999999", "24:00:00"}},
	{"timestamp", 1114, []string{"2024-02-29 12:30:45.5", "2000-01-01 00:00:00", "1969-12-31 23:59:59", "9999-12-31 23:59:59.999999"}},
	{"timestamptz", 1184, []string{"2024-03-31 01:30:00+00", "2000-01-01 00:00:00+00", "1999-06-15 12:00:00.123456+00"}},
	{"interval", 1186, []string{"1 day", "00:00:00", "1 mon -3 days 04:05:06.7", "2 years", "-1 days", "36:00:00"}},
	{"uuid", 2950, []string{"6f1c2d3e-4b5a-6978-8796-a5b4c3d2e1f0", "00000000-0000-0000-0000-000000000000"}},
	{"json", 114, []string{`{"a": 1, "b": [1, 2, {"c": null}]}`, `[1,2,3]`, `"x"`, `null`, `{"b":1,"a":2,"b":3}`}},
	{"jsonb", 3802, []string{`{"a": 1, "b": [1, 2, {"c": null}]}`, `[1, 2, 3]`, `"x"`, `null`, `{}`, `12.50`, `{"a": {"b": "c"}}`}},
	{"integer[]", 1007, []string{"{1,2,3}", "{}", "{5,NULL,-1}", "{{1,2},{3,4}}"}},
	{"text[]", 1009, []string{"{a,b,c}", "{}", `{"x y",NULL,"\"q\""}`}},
	{"inet", 869, []string{"192.168.1.5/24", "10.0.0.1", "::1"}},
	{"cidr", 650, []string{"192.168.1.0/24", "10.0.0.0/8"}},
	{"macaddr", 829, []string{"08:00:2b:01:02:03", "ff:ff:ff:ff:ff:ff"}},
	{"macaddr8", 774, []string{"08:00:2b:ff:fe:01:02:03", "01:02:03:04:05:06:07:08"}},
	{"bit(4)", 1560, []string{"1010", "0000", "0111"}},
	{"varbit", 1562, []string{"101", "", "0000111100001"}},
	{"timetz", 1266, []string{"12:30:00+02", "10:30:00+00", "23:59:59.999999-08:30"}},
	{"int4range", 3904, []string{"[1,5)", "empty", "(,3)", "[5,)"}},
	{"name", 19, []string{"utf8", "", "Abc"}},
	{"oid", 26, []string{"7", "0", "4294967295"}},
	{"numeric[]", 1231, []string{"{1.50,2}", "{}", "{10,NULL,9.0}"}},
}

// kindOf returns the first kind of a type, or nil.
func kindOf(oid uint32) *kind {
	if i := slices.IndexFunc(kinds, func(k kind) bool { return k.oid == oid }); i >= 0 {
		return &kinds[i]
	}
	return nil
}

func (k *kind) ordinary() *expression { return leaf(k.oid, quote(k.values[0])+"::"+k.name) }

// quote returns a string literal.
func quote(s string) string { return "'" + strings.ReplaceAll(s, "'", "''") + "'" }

// column is the name of the column that has a kind's values, in the table v.
func (k *kind) column() string {
	return "c_" + strings.Map(func(r rune) rune {
		if r >= 'a' && r <= 'z' || r >= '0' && r <= '9' {
			return r
		}
		return '_'
	}, k.name)
}

// schema returns the statements that create the table v: a column for each kind, and NULL after its last value.
func schema() []string {
	columns, rows := "id integer primary key", []string{}
	for i := range kinds {
		columns += ", " + kinds[i].column() + " " + kinds[i].name
	}
	for id := range 9 {
		row := fmt.Sprint("insert into v values (", id)
		for i := range kinds {
			if k := &kinds[i]; id < len(k.values) {
				row += ", " + quote(k.values[id])
			} else {
				row += ", null"
			}
		}
		rows = append(rows, row+")")
	}
	return append([]string{"create table v (" + columns + ")"}, rows...)
}
