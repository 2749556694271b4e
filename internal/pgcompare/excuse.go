package pgcompare

import (
	"context"
	"math"
	"regexp"
	"slices"
	"strconv"
	"strings"

	"github.com/quorate/quorate/sqlplan/pgfunc"
	"github.com/quorate/quorate/sqlplan/pgnum"
	"github.com/quorate/quorate/sqlplan/pgtype"
)

// The differences that we accept are in this file and in docs/internals/testing.md.
var (
	// lenient matches PostgreSQL's errors for statements that Quorate answers.
	lenient = regexp.MustCompile(`is not unique|non-integer constant|could not determine polymorphic|operator for type json|^(integer|smallint) out of range|(date [+-]|<<|>>) bigint|bigint \+ date|` +
		`function (min|max|date|time|char|json_object|varchar|bpchar\w*|name)\(.*\) does not exist|types (interval and time w|time without time zone and interval)`)
	// choosing matches what returns any one of equal values.
	choosing = regexp.MustCompile(`union|distinct|"(min|max)"|greatest|least|_larger|_smaller`)
)

// known matches Difference.String of the other differences.
var known = regexp.MustCompile("(?s)" + strings.Join([]string{
	// SQLite has a function of the same name.
	`"(time|char)"\(|"date"\('[^']*'\)|"date"\(.*PostgreSQL: 2200`,
	`"replace"\(.*(null|PostgreSQL: [^\n]*NULL)`,
	// Quorate takes a path of several dimensions, and has no negative zero in arrays and columns.
	`jsonb.*PostgreSQL: 2202E|PostgreSQL: [^\n]*[{,]-0[},]`,
	// Quorate calculates these with more bits.
	`"width_bucket"\(.*(double|real)`,
	`"(sum|avg)"\(.*PostgreSQL: [^\n]*((sum|avg) 70[01]|out of range: overflow)`,
	// PostgreSQL 15 overflows without an error.
	`Quorate: +22008 interval out of range`,
	`inet.*(c_bigint|-9223372036854775808).*22003 result`,
	`Quorate: +2201B invalid regular expression: invalid escape`,
	`"right"\(.*(c_integer|-2147483648)`,
	// PostgreSQL takes many texts for the rules of a time zone, and for MAC addresses.
	`"(timezone|date_trunc|make_timestamptz)"\(.*(numeric|real|double|varchar|'101')`,
	`22023 time zone "|type macaddr|"macaddr" value`,
	// PostgreSQL may round a power to the other side if it is nearly a half.
	`pow.*numeric_inc`,
	// PostgreSQL compares a date with a timestamp without converting it.
	`Quorate: +22008 date out of range for timestamp`,
	// Only one server checks an argument if another is NULL.
	`null::oid.*Quorate: +22003 OID`,
	`22004 initial position|PostgreSQL: 22025 invalid escape string`,
	// Several things are wrong.
	`PostgreSQL: 22003 value.*Quorate: +22P02`,
	`"array_fill"\(.*PostgreSQL: 22.*Quorate: +22|null_value_treatment`,
	`PostgreSQL: 42.*Quorate: +42`,
}, "|"))

// excused reports whether a difference is one that we accept.
func (c *Comparison) excused(ctx context.Context, d *Difference, s statement) (bool, error) {
	ours, theirs := d.Quorate, d.Postgres
	switch {
	case ours.close(theirs, choosing.MatchString(d.Statement)), lenient.MatchString(theirs.Message), known.MatchString(d.String()),
		theirs.Code == timedOut, theirs.Code == overLimit, theirs.Refused(),

		ours.Code != "" && theirs.Code != "" && isDataError(ours) != isDataError(theirs) && ours.Code[0] != 'X': // a value and a type are wrong
		return true, nil
	}
	oneRow := strings.Contains(s.after, "where id")
	// Whether an operand is evaluated at all, and which first, is not defined. A small difference in one can cause a large one.
	for _, operand := range append(s.expression.operands(), s.expression) {
		sql := statement{"select ", " from v", operand}.String()
		if oneRow {
			sql = statement{"select ", s.after, operand}.String()
		}
		a, err := Ask(ctx, c.Quorate, sql)
		if err != nil {
			return false, err
		}
		b, err := Ask(ctx, c.Postgres, sql)
		if err != nil {
			return false, err
		}
		fails := (isDataError(b) || b.Code == overLimit || b.Refused()) && (isDataError(a) || a.Code == overLimit || a.Refused() || lenient.MatchString(b.Message)) && (isDataError(ours) || isDataError(theirs))
		fails = fails || a.Code != "" && a.Code == b.Code && (ours.Code == a.Code || theirs.Code == a.Code)
		if operand == s.expression {
			fails = fails && !oneRow && s.after != ""
		}
		if fails || !a.Equal(b) && a.close(b, choosing.MatchString(sql)) {
			return true, nil
		}
	}
	return false, nil
}

// isDataError reports whether a value was wrong: class 22.
func isDataError(a *Answer) bool { return strings.HasPrefix(a.Code, "22") }

// close reports whether answers differ only in the last digits of floats, and in the blanks at the end of a character(n) that was
// calculated. anyScale also allows other forms of equal numerics and intervals.
func (a *Answer) close(b *Answer, anyScale bool) bool {
	if a.Code != b.Code || len(a.Columns) != len(b.Columns) || len(a.Rows) != len(b.Rows) {
		return false
	}
	for i, column := range a.Columns {
		other := b.Columns[i]
		if (column.Type == pgtype.BPChar || pgtype.ElementOf(column.Type) == pgtype.BPChar) && other.Modifier < 0 {
			column.Modifier = other.Modifier
		}
		if column != other {
			return false
		}
		for r := range a.Rows {
			if !column.close(unquoted(a.Rows[r][i]), unquoted(b.Rows[r][i]), anyScale) {
				return false
			}
		}
	}
	return true
}

func unquoted(s string) string { return strings.TrimPrefix(strings.TrimSuffix(s, `"`), `"`) }

func (c Column) close(a, b string, anyScale bool) bool {
	switch {
	case a == b:
		return true
	case c.Type == pgtype.BPChar && c.Modifier < 0:
		return strings.TrimRight(a, " ") == strings.TrimRight(b, " ")
	case anyScale && pgtype.ElementOf(c.Type) == pgtype.Numeric:
		elements := func(array string) []string { return strings.Split(strings.Trim(array, "{}"), ",") }
		return slices.EqualFunc(elements(a), elements(b), func(a, b string) bool { return Column{Type: pgtype.Numeric}.close(a, b, true) })
	case c.Type == pgtype.Interval:
		return anyScale && pgfunc.Collation(pgfunc.GroupCollation(c.Type))([]byte(a), []byte(b)) == 0
	case c.Type == pgtype.Numeric:
		return anyScale && pgnum.CompareText([]byte(a), []byte(b)) == 0
	}
	tolerance, isFloat := map[uint32]float64{pgtype.Float4: 1e-6, pgtype.Float8: 1e-14}[c.Type]
	x, errX := strconv.ParseFloat(a, 64)
	y, errY := strconv.ParseFloat(b, 64)
	return isFloat && errX == nil && errY == nil && math.Abs(x-y) <= tolerance*max(min(math.Abs(x), math.Abs(y)), 1e-305)
}
