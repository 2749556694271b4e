package pgcompare

import (
	"context"
	"strings"
)

// excused reports whether a difference is one that we accept (docs/reference/sql.md, "Numbers"):
//
//   - An operand fails in both. Whether an operand is evaluated at all, and which first, is not defined.
//   - Both fail, one because of a value and one because of a type.
//   - PostgreSQL finds a call with an untyped literal ambiguous, and Quorate chooses a function.
//   - Quorate compares values of type json, and has max(uuid).
//   - A number of an expression is beyond its type, but is neither stored nor returned.
func (c *Comparison) excused(ctx context.Context, d *Difference, s statement) (bool, error) {
	switch {
	case d.Postgres.Code == "42725",
		strings.Contains(d.Postgres.Message, "equality operator for type json"), strings.HasSuffix(d.Postgres.Message, "(uuid) does not exist"),
		isDataError(d.Quorate) && d.Postgres.Code != "" && !isDataError(d.Postgres),
		isDataError(d.Postgres) && d.Quorate.Code != "" && !isDataError(d.Quorate),
		(d.Postgres.Message == "integer out of range" || d.Postgres.Message == "smallint out of range") && d.Quorate.Code == "":
		return true, nil
	}
	if !isDataError(d.Postgres) && !isDataError(d.Quorate) {
		return false, nil
	}
	for _, operand := range s.expression.operands() {
		sql := statement{"select ", " from v", operand}.String()
		ours, err := Ask(ctx, c.Quorate, sql)
		if err != nil {
			return false, err
		}
		theirs, err := Ask(ctx, c.Postgres, sql)
		if err != nil {
			return false, err
		}
		if isDataError(ours) && isDataError(theirs) {
			return true, nil
		}
	}
	return false, nil
}

// isDataError reports whether a value was wrong: class 22.
func isDataError(a *Answer) bool { return strings.HasPrefix(a.Code, "22") }
