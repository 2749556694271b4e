package pgwire

import (
	"math"

	"github.com/quorate/quorate/internal/errcode"
	"github.com/quorate/quorate/internal/value"
	"github.com/quorate/quorate/sqlplan"
)

// cursorPosition is where FETCH and MOVE have left a cursor. SQLite's queries only go forward, so a cursor that can move back keeps
// the rows that it has passed.
type cursorPosition struct {
	scroll sqlplan.Scroll
	at     int64 // the number of the current row, from 1; 0 before the first, and read+1 after the last
	read   int64 // how many rows the query has returned
	packed []byte
	starts []int // of each row in packed
	row    []value.Value
	failed bool
}

// scrollBytes is how much a cursor keeps that was declared without SCROLL or NO SCROLL. After that it only moves forward.
const scrollBytes = 256 << 10

func (c *cursorPosition) bytes() int { return len(c.packed) + 8*len(c.starts) }

func (c *cursorPosition) onRow() bool { return c.at >= 1 && c.at <= c.read }

// fetch executes FETCH and MOVE. f is the statement's portal.
func (s *session) fetch(f *portal) error {
	x, move := f.plan.Cursor, f.plan.Tag == "MOVE"
	p, err := s.cursor(x.Name)
	if err != nil {
		return err
	}
	if err := s.runSteps(false); err != nil {
		return err
	}
	if p.position.failed {
		return errcode.Newf(errcode.ObjectNotInPrerequisiteState, "portal %q cannot be run", x.Name)
	}
	if p.state == portalNew {
		p.state = portalQueued
		if err := s.openCursor(p); err != nil {
			return err
		}
	}
	if p.view != nil {
		p.view.SetContext(s.ctx)
	}
	if f.described && !move {
		s.out = appendRowDescription(s.out, p.plan.Columns, p.formats)
	}
	formats := f.formats
	if f.described {
		formats = p.formats // BINARY affects only the simple protocol
	}
	var send func([]value.Value) error
	if !move {
		send = func(row []value.Value) error { return s.sendRow(p, formats, row) }
	}
	count, err := s.moveCursor(p, x, send)
	if err != nil {
		p.position.failed = true // another FETCH must not look like the end of the rows
		s.endCursor(p)
		return err
	}
	s.out = appendCommandComplete(s.out, f.plan.Tag, count)
	return nil
}

// moveCursor moves a cursor as x says, and returns the number of rows in the result. send may be nil.
func (s *session) moveCursor(p *portal, x *sqlplan.Cursor, send func([]value.Value) error) (int64, error) {
	c, distance := &p.position, x.Count
	switch {
	case x.Direction == sqlplan.Absolute && x.Count < 0:
		if _, err := s.passRows(p, math.MaxInt64, nil); err != nil {
			return 0, err
		}
	case x.Direction == sqlplan.Absolute:
		distance -= c.at
	case x.Direction == sqlplan.Sequential && distance != 0:
		return s.passRows(p, distance, send)
	}
	if distance == 0 && !c.onRow() {
		return 0, nil
	}
	if distance == 0 && send == nil {
		return 1, nil
	}
	last := int64(1)
	if distance < 0 {
		last = -1
	}
	if _, err := s.passRows(p, distance-last, nil); err != nil {
		return 0, err
	}
	return s.passRows(p, last, send)
}

// passRows moves a cursor by n rows or to an end, and returns how many rows it has met.
func (s *session) passRows(p *portal, n int64, send func([]value.Value) error) (count int64, err error) {
	c, step := &p.position, int64(1)
	if n < 0 {
		if n, step = -n, -1; c.scroll == sqlplan.NoScroll {
			return 0, errcode.Newf(errcode.ObjectNotInPrerequisiteState, "cursor can only scan forward").
				WithHint("Declare it with SCROLL option to enable backward scan.")
		}
	}
	for ; count < n; count++ {
		var row []value.Value
		if c.at = min(max(c.at+step, 0), c.read+1); c.onRow() {
			row, err = c.keptRow()
		} else if c.at > 0 {
			row, err = s.readCursor(p)
		}
		if row != nil && err == nil && send != nil {
			err = send(row)
		}
		if row == nil || err != nil {
			break
		}
	}
	return count, err
}

// keptRow returns the current row, which the cursor has passed before.
func (c *cursorPosition) keptRow() (row []value.Value, err error) {
	rest := c.packed[c.starts[c.at-1]:]
	for i := 0; i < len(c.row) && err == nil; i++ {
		c.row[i], rest, err = value.Decode(rest)
	}
	return c.row, err
}

// readCursor returns the next row of a cursor's query, or nil.
func (s *session) readCursor(p *portal) ([]value.Value, error) {
	if p.state != portalOpen {
		return nil, nil
	}
	row, err := p.rows.Next()
	if row == nil {
		s.endCursor(p)
		return nil, err
	}
	c := &p.position
	if c.read++; c.scroll == sqlplan.NoScroll {
		return row, nil
	}
	before := c.bytes()
	if c.starts = append(c.starts, len(c.packed)); c.row == nil {
		c.row = make([]value.Value, len(row))
	}
	for _, v := range row {
		c.packed = v.Append(c.packed)
	}
	if c.scroll == sqlplan.MayScroll && c.bytes() > min(scrollBytes, s.server.MaxSessionBytes/maxCursors) {
		c.scroll, c.packed, c.starts = sqlplan.NoScroll, nil, nil
	}
	p.bytes += c.bytes() - before
	if s.memory += c.bytes() - before; s.memory > s.server.MaxSessionBytes && c.scroll == sqlplan.MustScroll {
		p.bytes, s.memory = p.bytes-c.bytes(), s.memory-c.bytes()
		c.packed, c.starts = nil, nil
		return nil, errcode.Newf(errcode.ProgramLimitExceeded, "the rows that a cursor with SCROLL has passed take more than %d bytes", s.server.MaxSessionBytes-s.memory).
			WithHint("Declare it with NO SCROLL, or select fewer rows.")
	}
	return row, nil
}
