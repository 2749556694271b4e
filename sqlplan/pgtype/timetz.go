package pgtype

import (
	"encoding/binary"

	"github.com/quorate/quorate/internal/feature"
	"github.com/quorate/quorate/internal/value"
	"github.com/quorate/quorate/sqlplan/pgtime"
)

// Timetz is time with time zone. It is stored as a time with its offset: 14:05:09.250000+01. Its functions need the command's time,
// and are in package pgfunc.
const Timetz uint32 = 1266

var _ = define(&Definition{
	OID: Timetz, Array: 1270, Size: 12, Name: "timetz", Aliases: []string{"time with time zone"}, Format: "time with time zone", Since: feature.ClockReset,
	Input: parseZonedTime,
	Text: func(dst, stored []byte, _ Type) []byte {
		t := ReadZonedTime(stored)
		return pgtime.AppendOffset(pgtime.AppendTime(dst, t.OfDay), t.Offset)
	},
	ParseBinary: parseZonedTimeBinary,
	Binary: func(dst, stored []byte) []byte {
		t := ReadZonedTime(stored)
		return binary.BigEndian.AppendUint32(binary.BigEndian.AppendUint64(dst, uint64(t.OfDay)), uint32(-t.Offset))
	},
	Key: func(dst, stored []byte) []byte {
		t := ReadZonedTime(stored)
		return appendSigned(appendSigned(dst, t.UTC()), int64(-t.Offset))
	},
	Modifier: func(n int) (int32, error) { return int32(min(n, 6)), nil },
	Fit: func(to Type, stored []byte, _ bool) (value.Value, error) {
		t := ReadZonedTime(stored)
		t.OfDay = roundTimeOfDay(to, t.OfDay)
		return ZonedTimeOf(t), nil
	},
	Casts: []DefinedCast{
		{From: Time, To: Timetz, Context: ImplicitCast, InSession: parseZonedTime},
		{From: Timestamptz, To: Timetz, Context: AssignmentCast, InSession: func(stored []byte, e *Encoding) (value.Value, error) {
			if stamp, _ := pgtime.ReadTimestamp(stored); stamp.Finite() {
				return ZonedTimeOf(pgtime.ZonedTimeAt(stamp, stamp.InZone(e.location()))), nil
			}
			return value.Value{}, nil
		}},
		{From: Timetz, To: Time, Context: AssignmentCast, Convert: func(v value.Value, to Type) (value.Value, error) {
			return TimeOf(roundTimeOfDay(to, ReadZonedTime(v.Bytes()).OfDay)), nil
		}},
	},
})

// ZonedTimeOf returns the stored form.
func ZonedTimeOf(t pgtime.ZonedTime) value.Value {
	return value.TextBytes(pgtime.AppendOffset(pgtime.AppendStoredTime(nil, t.OfDay), t.Offset))
}

// ReadZonedTime reads the stored form. What another text lacks is 0.
func ReadZonedTime(stored []byte) (t pgtime.ZonedTime) {
	n := min(timeLength, len(stored))
	t.OfDay, _ = pgtime.ReadTime(stored[:n])
	t.Offset, _ = pgtime.ParseDisplacement(string(stored[n:]))
	return t
}

func parseZonedTime(text []byte, e *Encoding) (value.Value, error) {
	t, err := pgtime.ParseZonedTime(string(text), e.times())
	return ZonedTimeOf(t), err
}

func parseZonedTimeBinary(_ Type, b []byte) (value.Value, error) {
	if len(b) != 12 {
		return value.Value{}, errBinary(Timetz)
	}
	t := pgtime.ZonedTime{OfDay: int64(binary.BigEndian.Uint64(b)), Offset: -int(int32(binary.BigEndian.Uint32(b[8:])))}
	if t.OfDay < 0 || t.OfDay > pgtime.Day || max(t.Offset, -t.Offset) > pgtime.MaxZoneSeconds {
		return value.Value{}, errTimeOfDay()
	}
	return ZonedTimeOf(t), nil
}
