package pgtype

import (
	"encoding/binary"
	"fmt"
	"strconv"
	"strings"

	"github.com/quorate/quorate/internal/errcode"
	"github.com/quorate/quorate/internal/feature"
	"github.com/quorate/quorate/internal/value"
)

// TID is the type of the column ctid. Its stored form is a rowid in decimal digits. The last 16 bits are shown as the offset, and
// the others as the block.
const TID = 27

var _ = define(&Definition{
	OID: TID, Array: 1010, Size: 6, Name: "tid", Since: feature.ClockReset,
	Parse: parseTID,
	Text: func(dst, stored []byte, _ Type) []byte {
		return fmt.Appendf(dst, "(%d,%d)", rowidOf(stored)>>16, uint16(rowidOf(stored)))
	},
	ParseBinary: func(_ Type, b []byte) (value.Value, error) {
		if len(b) != 6 {
			return value.Value{}, errcode.Newf(errcode.InvalidBinaryRepresentation, "incorrect binary data format for type tid")
		}
		return storedTID(int64(binary.BigEndian.Uint32(b)), binary.BigEndian.Uint16(b[4:])), nil
	},
	OutputBinary: func(dst, stored []byte) ([]byte, error) {
		n := rowidOf(stored)
		if n>>48 != 0 {
			return nil, errcode.Newf(errcode.NumericValueOutOfRange, "the ctid of row %d has no binary format", n).WithHint("Cast it to text.")
		}
		return binary.BigEndian.AppendUint16(binary.BigEndian.AppendUint32(dst, uint32(n>>16)), uint16(n)), nil
	},
	Key: func(dst, stored []byte) []byte {
		return binary.BigEndian.AppendUint64(dst, uint64(rowidOf(stored))^1<<63)
	},
})

func parseTID(_ Type, text []byte) (value.Value, error) {
	inner, opens := strings.CutPrefix(strings.TrimSpace(string(text)), "(")
	inner, closes := strings.CutSuffix(inner, ")")
	first, second, _ := strings.Cut(inner, ",")
	block, blockErr := strconv.ParseInt(strings.TrimSpace(first), 10, 48)
	offset, offsetErr := strconv.ParseUint(strings.TrimSpace(second), 10, 16)
	if !opens || !closes || blockErr != nil || offsetErr != nil {
		return value.Value{}, errcode.Newf(errcode.InvalidTextRepresentation, "invalid input syntax for type tid: \"%s\"", text)
	}
	return storedTID(block, uint16(offset)), nil
}

func storedTID(block int64, offset uint16) value.Value {
	return value.String(strconv.FormatInt(block<<16|int64(offset), 10))
}

// rowidOf returns 0 for a text that is no stored tid.
func rowidOf(stored []byte) int64 {
	n, _ := strconv.ParseInt(string(stored), 10, 64)
	return n
}
