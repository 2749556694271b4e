package procedural

import (
	"slices"

	"github.com/quorate/quorate/internal/errcode"
	"github.com/quorate/quorate/sqlplan/pgtype"
	"github.com/quorate/quorate/sqlplan/plpgsql"
)

// cursor is a cursor variable. OPEN reads all its rows, and it ends with its block.
type cursor struct {
	*plpgsql.Declaration
	scope    *scope         // of the declaration
	fields   []pgtype.Field // nil: it is closed
	rows     []pgtype.Row
	position int // from 0, before the first row
}

// cursor returns a cursor that must be open, or closed.
func (f *frame) cursor(name string, open bool) (*cursor, error) {
	switch v, _ := f.find(name); {
	case v == nil || v.cursor == nil:
		return nil, errcode.Newf(errcode.DatatypeMismatch, `variable "%s" must be of type cursor or refcursor`, name)
	case open && v.cursor.fields == nil:
		return nil, errcode.Newf(errcode.InvalidCursorName, `cursor "%s" does not exist`, name)
	case !open && v.cursor.fields != nil:
		return nil, errcode.Newf(errcode.DuplicateCursor, `cursor "%s" already in use`, name)
	default:
		return v.cursor, nil
	}
}

// cursorRows executes the query of a closed cursor.
func (f *frame) cursorRows(s *plpgsql.Open) (*cursor, *rows, error) {
	c, err := f.cursor(s.Cursor, false)
	if err != nil {
		return nil, nil, err
	}
	query := s.Query
	if query == nil {
		args, err := f.evaluateAll(s.Args)
		defer f.enter(c.Name)()
		f.scope.outer, query = c.scope, &plpgsql.Query{Text: c.Query}
		for i := 0; i < len(args) && err == nil; i++ {
			err = f.declareWith(&c.Parameters[i], args[i])
		}
		if err != nil {
			return nil, nil, err
		}
	}
	r, err := f.selectRows(query)
	return c, r, err
}

func (f *frame) open(s *plpgsql.Open) error {
	c, r, err := f.cursorRows(s)
	if err == nil {
		c.fields, c.rows, c.position = r.fields, slices.Collect(r.all), 0
	}
	return err
}

func (f *frame) fetch(s *plpgsql.Fetch) error {
	c, err := f.cursor(s.Cursor, true)
	if err != nil {
		return err
	}
	n, err := f.required(s.Count, pgtype.Int4, "the position of a cursor")
	if err != nil {
		return err
	}
	from, end := c.position, len(c.rows)+1
	if s.Absolute && n.Int() < 0 {
		from = end
	} else if s.Absolute {
		from = 0
	}
	c.position = min(max(from+int(n.Int()), 0), end)
	row, passed := nullRow(c.fields), 0
	if c.position > 0 && c.position < end {
		row, passed = c.rows[c.position-1], 1
	}
	if s.Several {
		passed += max(c.position-from, from-c.position, 1) - 1
	}
	if f.counted(passed); s.Into == nil {
		return nil
	}
	return f.assignRow(s.Into, row)
}

func (f *frame) close(s *plpgsql.Close) error {
	c, err := f.cursor(s.Cursor, true)
	if err == nil {
		c.fields, c.rows = nil, nil
	}
	return err
}
