package sqlfsm

import (
	"github.com/quorate/quorate/internal/errcode"
	"github.com/quorate/quorate/internal/value"
	"github.com/quorate/quorate/sqlplan"
)

// lockChunk is how many rows are asked for at a time if locked ones are skipped.
const lockChunk = 100

// SelectLocking executes a SELECT with a locking clause. It calls ask for the locks of rows, which returns which of them
// were granted (nil: all). As after Execute, Keep or Undo must follow.
func (t *Transaction) SelectLocking(b sqlplan.Bound, x *sqlplan.Locking, ask func([]RowLock) (granted []bool, err error)) (result value.Result, err error) {
	if x.Refused != "" {
		return result, errcode.Newf(errcode.FeatureNotSupported, "%s", x.Refused)
	}
	skip, most, err := t.bounds(b, x)
	if err != nil {
		return result, err
	}
	s := lockingScan{t: t, x: x, ask: ask, skip: skip, left: most}
	if t.Nested() {
		return t.selectNested(b, &s)
	}
	t.reader.mu.Lock()
	err = t.w.runOwn(t.w.own.savepoint)
	t.reader.mu.Unlock()
	if err != nil {
		return result, t.explainWrite(err)
	}
	t.last, t.before = &transactionPart{}, t.shown
	t.w.watch()
	defer func() { t.w.watching = false }()
	if err = s.run(b); err == nil {
		err = t.last.rows.addAll(t.w)
	}
	if err != nil {
		t.Undo()
		return result, t.explainWrite(err)
	}
	return s.result, nil
}

// bounds returns the values of OFFSET and LIMIT, -1 for no limit.
func (t *Transaction) bounds(b sqlplan.Bound, x *sqlplan.Locking) (skip, most int64, err error) {
	if x.Bounds == "" {
		return 0, -1, nil
	}
	rows, err := t.Query(with(b, x.Bounds))
	if err != nil {
		return 0, 0, err
	}
	defer rows.Close()
	row, err := rows.Next()
	if err != nil || row == nil {
		return 0, 0, err
	}
	most = -1
	if !row[0].IsNull() {
		most = row[0].Int()
	}
	return max(row[1].Int(), 0), most, nil
}

// with returns the statement with another text.
func with(b sqlplan.Bound, sql string) sqlplan.Bound {
	plan := *b.Plan
	plan.SQL = sql
	return sqlplan.Bound{Plan: &plan, Args: b.Args, Session: b.Session}
}

// lockingScan reads the rows of a query, and locks them.
type lockingScan struct {
	t       *Transaction
	x       *sqlplan.Locking
	ask     func([]RowLock) ([]bool, error)
	skip    int64 // rows to leave out. Like PostgreSQL, we lock them
	left    int64 // rows to return; negative: all
	waiting [][]value.Value
	result  value.Result
}

func (s *lockingScan) run(b sqlplan.Bound) error {
	rows, err := s.t.Query(with(b, s.x.SQL))
	if err != nil {
		return err
	}
	for s.left != 0 && err == nil {
		var row []value.Value
		row, err = rows.Next()
		if row == nil {
			break
		}
		own := make([]value.Value, len(row))
		for i := range row {
			own[i] = row[i].Clone()
		}
		s.waiting = append(s.waiting, own)
		switch wanted := s.left + s.skip; {
		case s.x.Wait == sqlplan.SkipLocked && (int64(len(s.waiting)) == wanted || len(s.waiting) == lockChunk):
			err = s.lock()
		case s.x.Wait != sqlplan.SkipLocked && s.left > 0 && int64(len(s.waiting)) == wanted:
			err = s.lock()
		}
	}
	rows.Close()
	if err == nil {
		err = s.lock()
	}
	return err
}

// lock locks the waiting rows, and adds them to the result.
func (s *lockingScan) lock() error {
	rows := s.waiting
	s.waiting = nil
	if len(rows) == 0 {
		return nil
	}
	l := lockList{w: s.t.w, strengths: make(map[RowLock]sqlplan.LockStrength)}
	needed := make([][]int, len(rows)) // by row, positions in the list of locks
	for i, row := range rows {
		err := s.tables(row, func(t *rowTable, strength sqlplan.LockStrength, key []value.Value) error {
			before := len(l.order)
			if err := l.locked(t, strength, key); err != nil {
				return err
			}
			for n := before; n < len(l.order); n++ {
				needed[i] = append(needed[i], n)
			}
			return nil
		})
		if err != nil {
			return err
		}
	}
	granted, err := s.ask(l.list())
	if err != nil {
		return err
	}
	for i, row := range rows {
		if s.left == 0 {
			break
		}
		got := true
		for _, n := range needed[i] {
			got = got && (granted == nil || granted[n])
		}
		if !got {
			continue
		}
		if err := s.tables(row, s.touch); err != nil {
			return err
		}
		if s.skip > 0 {
			s.skip--
			continue
		}
		s.left--
		s.result.Rows.Append(row[:s.columns(row)])
	}
	return nil
}

// columns returns how many values of a row belong to the result. The keys of the locked tables follow.
func (s *lockingScan) columns(row []value.Value) int {
	n := len(row)
	for _, x := range s.x.Tables {
		n -= x.Key
	}
	return n
}

// tables calls each for the rows of locked tables that are part of a row.
func (s *lockingScan) tables(row []value.Value, each func(t *rowTable, strength sqlplan.LockStrength, key []value.Value) error) error {
	s.t.reader.mu.Lock() // an old view may be ended at any time
	defer s.t.reader.mu.Unlock()
	at := s.columns(row)
	for _, x := range s.x.Tables {
		key := row[at : at+x.Key]
		at += x.Key
		if key[0].IsNull() {
			continue // an outer join has found no row
		}
		t, err := s.t.w.rowTable(x.Name)
		if err != nil {
			return err
		}
		if err := each(t, x.Strength, key); err != nil {
			return err
		}
	}
	return nil
}

// touch changes nothing in a row, so that the transaction knows it and its entry checks it.
func (s *lockingScan) touch(t *rowTable, _ sqlplan.LockStrength, key []value.Value) error {
	w := s.t.w
	w.rows.only.Begin(w.writer.db)
	defer w.rows.only.End()
	w.writer.guard.start(internal)
	touch, err := w.rowStatement(t, rowLock, nil)
	if err != nil {
		return err
	}
	return touch.Run(key...)
}

// locked adds the locks for a row that a SELECT locks. FOR UPDATE also keeps others from referring to it.
func (l *lockList) locked(t *rowTable, s sqlplan.LockStrength, key []value.Value) error {
	row := make([]value.Value, len(t.columns))
	for i, column := range t.key {
		row[column] = key[i]
	}
	number := int64(0)
	if t.key == nil {
		number = key[0].Int()
	}
	l.row(t, number, row, s)
	if s != sqlplan.Update {
		return nil
	}
	read, err := l.w.rowStatement(t, rowRead, nil)
	if err != nil {
		return err
	}
	l.w.writer.guard.start(internal)
	return rows(read, func(found []value.Value) {
		for _, columns := range t.unique {
			l.key(t, columns, found, s)
		}
	}, key...)
}
