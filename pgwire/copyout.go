package pgwire

import (
	"encoding/binary"

	"github.com/jackc/pgx/v5/pgproto3"

	"github.com/quorate/quorate/internal/errcode"
	"github.com/quorate/quorate/internal/value"
	"github.com/quorate/quorate/pgwire/copydata"
	"github.com/quorate/quorate/sqlplan/pgtype"
)

// COPY TO STDOUT is a query whose rows are sent in CopyData messages (PostgreSQL manual, section 55.2.6).

// copyOut is what a portal needs for that.
type copyOut struct {
	header   []byte // in binary format, it is in the message of the first row
	text     []byte // of one value
	progress *copyProgress
}

// beginCopyOut sends what precedes the first row.
func (s *session) beginCopyOut(p *portal) {
	x := p.plan.Copy
	p.copied.progress = s.beginProgress("COPY TO", p)
	s.out = appendCopyResponse(s.out, 'H', x.Binary, len(x.Columns))
	switch {
	case x.Binary:
		p.copied.header = copydata.AppendBinaryHeader(nil)
	case x.Header != 0:
		out, start := beginMessage(s.out, 'd')
		s.out = endMessage(copydata.AppendHeader(out, &x.CopyFormat, x.Columns), start)
	}
}

// appendCopyResponse appends a CopyInResponse ('G') or a CopyOutResponse ('H').
func appendCopyResponse(dst []byte, kind byte, isBinary bool, columns int) []byte {
	code := pgproto3.TextFormat
	if isBinary {
		code = pgproto3.BinaryFormat
	}
	dst, start := beginMessage(dst, kind)
	dst = binary.BigEndian.AppendUint16(append(dst, byte(code)), uint16(columns))
	for range columns {
		dst = binary.BigEndian.AppendUint16(dst, uint16(code))
	}
	return endMessage(dst, start)
}

// appendCopyRow appends a CopyData message with a row of a portal.
func appendCopyRow(dst []byte, p *portal, row []value.Value) ([]byte, error) {
	x, c := p.plan.Copy, &p.copied
	dst, start := beginMessage(dst, 'd')
	data := len(dst)
	dst = append(dst, c.header...)
	c.header = nil
	if len(x.Columns) == 0 {
		row = nil // as in appendDataRow
	}
	if x.Binary {
		dst = binary.BigEndian.AppendUint16(dst, uint16(len(row)))
	}
	for i, v := range row {
		var err error
		t := x.Columns[i].Type
		switch {
		case !x.Binary:
			if c.text = c.text[:0]; !v.IsNull() {
				c.text, err = pgtype.AppendText(c.text, t, v, &p.env.encoding)
			}
			dst = copydata.AppendField(dst, &x.CopyFormat, i, len(row), c.text, v.IsNull())
		case v.IsNull():
			dst = append(dst, 0xff, 0xff, 0xff, 0xff)
		case !pgtype.HasBinary(t.OID):
			err = errcode.Newf(errcode.UndefinedFunction, "no binary output function available for type %s", pgtype.Format(t))
		default:
			at := len(dst)
			if dst, err = pgtype.AppendBinary(append(dst, 0, 0, 0, 0), t, v); err == nil {
				binary.BigEndian.PutUint32(dst[at:], uint32(len(dst)-at-4))
			}
		}
		if err != nil {
			return dst, err
		}
	}
	if !x.Binary {
		dst = append(dst, '\n')
	}
	if len(dst)-start > maxLargeMessageBytes {
		return dst, errRowTooLong()
	}
	c.progress.rows.Add(1)
	c.progress.bytes.Add(int64(len(dst) - data))
	return endMessage(dst, start), nil
}

// endCopyOut sends what follows the last row.
func (s *session) endCopyOut(p *portal) {
	s.endProgress()
	if p.plan.Copy.Binary {
		out, start := beginMessage(s.out, 'd')
		s.out = endMessage(copydata.AppendBinaryTrailer(append(out, p.copied.header...)), start)
	}
	s.out = appendMessage(s.out, &pgproto3.CopyDone{})
}
