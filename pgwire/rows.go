package pgwire

import (
	"encoding/binary"
	"strconv"

	"github.com/jackc/pgx/v5/pgproto3"

	"github.com/quorate/quorate/internal/errcode"
	"github.com/quorate/quorate/internal/value"
	"github.com/quorate/quorate/sqlplan"
	"github.com/quorate/quorate/sqlplan/pgtype"
)

// formatCode is the format of a value on the wire: 0 for text, 1 for binary.
type formatCode = int16

// Rows are encoded here and not by pgproto3, for speed. They go directly into the output buffer, which is sent whenever
// it is full, so that a result is never in memory as a whole.

// begin sends what precedes a portal's first row: the plan's notices, and in the simple protocol the description.
func (s *session) begin(p *portal) {
	for _, notice := range p.plan.Warnings {
		if s.env.minNotice <= 0 {
			s.out = appendError(s.out, severityNotice, &errcode.Error{Code: noticeCode(notice), Message: notice})
		}
	}
	if p.plan.Copy != nil {
		s.beginCopyOut(p)
	} else if p.described && p.plan.Columns != nil {
		s.out = appendRowDescription(s.out, p.plan.Columns, p.formats)
	}
}

// sendRows sends up to maxRows rows of a portal (0: all), and the message that ends them. done is false if the portal
// is suspended.
func (s *session) sendRows(p *portal, maxRows uint32) (done bool, err error) {
	if p.state == portalDone {
		s.out = appendCommandComplete(s.out, p.plan.Tag, max(p.affected, 0))
		return true, nil
	}
	count := int64(0)
	for maxRows == 0 || count < int64(maxRows) {
		row, err := p.rows.Next()
		if err != nil {
			return false, err
		}
		if row == nil {
			p.rows.Close()
			p.state = portalDone
			if p.affected != countRows {
				count = p.affected
			}
			if p.plan.Copy != nil {
				s.endCopyOut(p)
			}
			s.out = appendCommandComplete(s.out, p.plan.Tag, count)
			return true, nil
		}
		if err := s.sendRow(p, p.formats, row); err != nil {
			return false, err
		}
		count++
	}
	s.out = appendMessage(s.out, &pgproto3.PortalSuspended{})
	return false, nil
}

// sendRow sends a row of a portal.
func (s *session) sendRow(p *portal, formats []formatCode, row []value.Value) error {
	s.useLargeBuffer()
	start := len(s.out)
	var err error
	if p.plan.Copy != nil {
		s.out, err = appendCopyRow(s.out, p, row)
	} else {
		s.out, err = appendDataRow(s.out, p.plan.Columns, formats, row, &p.env.encoding)
	}
	if err != nil {
		s.out = s.out[:start]
		return err
	}
	if len(s.out) < flushBytes {
		return nil
	}
	if err := s.ctx.Err(); err != nil {
		return err
	}
	return s.flush()
}

// formatOf returns the format of a value. As in Bind, no code means text, and a single one applies to all values.
func formatOf(formats []formatCode, i int) formatCode {
	switch len(formats) {
	case 0:
		return pgproto3.TextFormat
	case 1:
		return formats[0]
	}
	return formats[i]
}

// appendDataRow appends a DataRow.
func appendDataRow(dst []byte, columns []sqlplan.ResultColumn, formats []formatCode, row []value.Value,
	encoding *pgtype.Encoding) ([]byte, error) {
	if len(columns) == 0 {
		row = nil // SELECT without a list: SQLite has no rows without columns, and returns a NULL
	}
	if len(row) != len(columns) {
		return dst, errcode.Newf(errcode.InternalError, "a row has %d values for %d columns", len(row), len(columns))
	}
	dst, start := beginMessage(dst, 'D')
	dst = binary.BigEndian.AppendUint16(dst, uint16(len(row)))
	var err error
	for i, v := range row {
		if v.IsNull() {
			dst = append(dst, 0xff, 0xff, 0xff, 0xff)
			continue
		}
		at := len(dst)
		dst = append(dst, 0, 0, 0, 0)
		t := columns[i].Type
		if formatOf(formats, i) == pgproto3.BinaryFormat && t.OID != 0 {
			dst, err = pgtype.AppendBinary(dst, t, v)
		} else {
			dst, err = pgtype.AppendText(dst, t, v, encoding)
		}
		if err != nil {
			return dst, err
		}
		binary.BigEndian.PutUint32(dst[at:], uint32(len(dst)-at-4))
	}
	if len(dst)-start > maxLargeMessageBytes {
		return dst, errRowTooLong()
	}
	return endMessage(dst, start), nil
}

func errRowTooLong() error {
	return errcode.Newf(errcode.ProgramLimitExceeded, "a row takes more than %d bytes", maxLargeMessageBytes)
}

// appendRowDescription appends a RowDescription.
func appendRowDescription(dst []byte, columns []sqlplan.ResultColumn, formats []formatCode) []byte {
	dst, start := beginMessage(dst, 'T')
	dst = binary.BigEndian.AppendUint16(dst, uint16(len(columns)))
	for i := range columns {
		c := &columns[i]
		dst = append(dst, c.Name...)
		dst = append(dst, 0)
		dst = binary.BigEndian.AppendUint32(dst, c.Relation)
		dst = binary.BigEndian.AppendUint16(dst, uint16(c.Attribute))
		dst = binary.BigEndian.AppendUint32(dst, c.Type.OID)
		dst = binary.BigEndian.AppendUint16(dst, uint16(pgtype.Size(c.Type.OID)))
		dst = binary.BigEndian.AppendUint32(dst, uint32(max(c.Type.Shown().Mod, -1)))
		dst = binary.BigEndian.AppendUint16(dst, uint16(formatOf(formats, i)))
	}
	return endMessage(dst, start)
}

// appendCommandComplete appends a CommandComplete. Some tags include the count (PostgreSQL manual, section 55.7).
func appendCommandComplete(dst []byte, tag string, count int64) []byte {
	dst, start := beginMessage(dst, 'C')
	dst = append(dst, tag...)
	switch tag {
	case "INSERT":
		dst = append(dst, " 0 "...)
		dst = strconv.AppendInt(dst, count, 10)
	case "SELECT", "UPDATE", "DELETE", "MERGE", "FETCH", "MOVE", "COPY":
		dst = append(dst, ' ')
		dst = strconv.AppendInt(dst, count, 10)
	}
	dst = append(dst, 0)
	return endMessage(dst, start)
}
