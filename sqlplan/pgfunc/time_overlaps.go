package pgfunc

import (
	"bytes"
	"slices"

	"github.com/quorate/quorate/internal/value"
	"github.com/quorate/quorate/sqlplan/pgtype"
)

// overlapFunctions implement (start, end) OVERLAPS (start, end). The planner converts a length to an end.
var overlapFunctions = []entry{
	{"overlaps(timestamptz, timestamptz, timestamptz, timestamptz) bool = q_overlaps; null level1", periodsOverlap(pgtype.Timestamp)},
	{"overlaps(timestamp, timestamp, timestamp, timestamp) bool = q_overlaps; null level1", nil},
	{"overlaps(time, time, time, time) bool = q_overlaps; null level1", nil},
	{"overlaps(timetz, timetz, timetz, timetz) bool = q_timetz_overlaps; null level1", periodsOverlap(pgtype.Timetz)},
}

func periodsOverlap(oid uint32) impl {
	order := func(a, b value.Value) int {
		return bytes.Compare(pgtype.AppendKey(nil, oid, a, nil), pgtype.AppendKey(nil, oid, b, nil))
	}
	return func(_ Context, args []value.Value) (value.Value, error) {
		first, second := slices.Clone(args[:2]), slices.Clone(args[2:])
		slices.SortFunc(first, order) // NULL is last
		slices.SortFunc(second, order)
		if order(first[0], second[0]) > 0 {
			first, second = second, first
		}
		together := order(first[0], second[0]) == 0
		switch {
		case first[1].IsNull():
		case !together && order(second[0], first[1]) < 0:
			return value.Bool(true), nil
		case !second[1].IsNull():
			return value.Bool(together), nil
		}
		return value.Value{}, nil
	}
}
