package pgwire

import (
	"errors"
	"fmt"
	"io"
	"slices"
	"unicode/utf8"

	"github.com/jackc/pgx/v5/pgproto3"

	"github.com/quorate/quorate/internal/errcode"
	"github.com/quorate/quorate/internal/value"
	"github.com/quorate/quorate/pgwire/copydata"
	"github.com/quorate/quorate/procedural"
	"github.com/quorate/quorate/sqlplan"
)

// COPY FROM STDIN is an INSERT for each row, in the session's own transaction. The rows are executed in batches.

const (
	copyBatchRows  = 1000
	copyBatchBytes = 64 << 10
)

// copyIn is a running COPY FROM.
type copyIn struct {
	s      *session
	p      *portal
	reader *copydata.Reader
	left   int  // bytes of the current CopyData message that were not read
	done   bool // CopyDone or CopyFail was read

	rows     []copiedRow // not executed yet
	bytes    int
	progress *copyProgress
	triggers *procedural.Copy // nil: the statement began without procedural code
}

type copiedRow struct {
	params []value.Value
	number int
	line   []byte
}

// copyFrom executes COPY FROM, and returns the number of rows.
func (s *session) copyFrom(p *portal) (int64, error) {
	if p.env.readOnly && !sqlplan.IsTemporary(p.plan.Copy.Relation) {
		return 0, errcode.Newf(errcode.ReadOnlySQLTransaction, "cannot execute COPY FROM in a read-only transaction")
	}
	if err := s.runSteps(false); err != nil {
		return 0, err
	}
	if s.block != nil {
		s.block.queried = true
	}
	if err := s.openOwn(); err != nil {
		return 0, err
	}
	if err := s.bufferOpen(); err != nil {
		return 0, err
	}
	if err := s.own.Refresh(); err != nil {
		return 0, err
	}
	if schema := s.own.Schema(); p.schema != schema {
		if err := s.planPortal(p, schema); err != nil {
			return 0, err
		}
	}
	x := p.plan.Copy
	s.out = appendCopyResponse(s.out, 'G', x.Binary, len(x.Columns))
	c := &copyIn{s: s, p: p, progress: s.beginProgress("COPY FROM", p)}
	defer s.endProgress()
	c.reader = copydata.NewReader(&x.CopyFormat, x.Columns, s.server.MaxMessageBytes, c.read)
	s.copying = true
	defer func() { s.copying = false }()
	err := c.runWithTriggers()
	if late := c.skipMessage(); late != nil {
		return 0, late
	}
	return c.progress.rows.Load(), err
}

// runWithTriggers is run between the statement triggers.
func (c *copyIn) runWithTriggers() (err error) {
	x := c.p.plan.Interpreted
	if x == nil {
		return c.run()
	}
	if c.triggers, err = c.s.openInterpreter().BeginCopy(x); err != nil {
		return err
	}
	if err := c.run(); err != nil {
		return err
	}
	return c.triggers.End()
}

// run reads and executes all rows.
func (c *copyIn) run() error {
	for {
		row, err := c.next()
		if endsSession(err) {
			return err
		}
		if err == io.EOF {
			return c.execute()
		}
		if err != nil {
			// Rows before may have an error too, which comes first. PostgreSQL looks for equal keys later.
			var e *errcode.Error
			if earlier := c.execute(); errors.As(earlier, &e) && e.Code != errcode.UniqueViolation {
				return earlier
			}
			return err
		}
		c.rows = append(c.rows, row)
		c.bytes += len(row.line)
		for _, v := range row.params {
			c.bytes += len(v.Bytes())
		}
		if len(c.rows) == copyBatchRows || c.bytes >= copyBatchBytes {
			if err := c.execute(); err != nil {
				return err
			}
		}
	}
}

// next reads a row and converts its values.
func (c *copyIn) next() (row copiedRow, err error) {
	fields, err := c.reader.Next()
	if err == io.EOF {
		return row, err
	}
	number, line := c.reader.Position()
	if err != nil {
		if column := c.reader.Column(); column != "" {
			return row, inContext(err, fmt.Sprintf("COPY %s, line %d, column %s", c.p.plan.Copy.Relation, number, column))
		}
		return row, c.inLine(err, number, line)
	}
	x, encoding := c.p.plan.Copy, &c.p.env.encoding
	format := formatCode(pgproto3.TextFormat)
	if x.Binary {
		format = pgproto3.BinaryFormat
	}
	row = copiedRow{params: make([]value.Value, len(x.Columns)), number: number, line: line}
	for i := range x.Columns {
		column := &x.Columns[i]
		if i >= len(fields) {
			return row, c.inLine(errcode.Newf(errcode.BadCopyFileFormat, `missing data for column "%s"`, column.Name), number, line)
		}
		if fields[i] == nil {
			continue
		}
		if row.params[i], err = decodeParam(c.p.schema, fields[i], column.Type, format, encoding); err != nil {
			context := fmt.Sprintf("COPY %s, line %d, column %s", x.Relation, number, column.Name)
			if !x.Binary {
				context += `: "` + clipData(fields[i]) + `"`
			}
			return row, inContext(err, context)
		}
	}
	return row, nil
}

// inLine adds a line to an error.
func (c *copyIn) inLine(err error, number int, line []byte) error {
	if number == 0 {
		return err // in the header of the binary format
	}
	context := fmt.Sprintf("COPY %s, line %d", c.p.plan.Copy.Relation, number)
	if line != nil {
		context += `: "` + clipData(line) + `"`
	}
	return inContext(err, context)
}

// clipData returns what an error shows of a line or field.
func clipData(b []byte) string {
	const most = 100
	if len(b) <= most {
		return string(b)
	}
	end := most
	for end > 0 && !utf8.RuneStart(b[end]) {
		end--
	}
	return string(b[:end]) + "..."
}

// inContext sets the context of an error, if it has none.
func inContext(err error, context string) error {
	var e *errcode.Error
	if endsSession(err) || !errors.As(err, &e) || e.Context != "" {
		return err
	}
	about := *e
	about.Context = context
	return &about
}

// execute executes the rows that were read.
func (c *copyIn) execute() error {
	if len(c.rows) == 0 {
		return nil
	}
	if err := c.s.ctx.Err(); err != nil {
		return err
	}
	for range planAttempts {
		err := c.tryExecute()
		if !errors.Is(err, ErrSchemaChanged) {
			c.rows, c.bytes = c.rows[:0], 0
			return err
		}
		x := c.p.plan.Copy
		if err := c.s.planPortal(c.p, c.s.own.Schema()); err != nil {
			return err
		}
		if !slices.Equal(x.Columns, c.p.plan.Copy.Columns) {
			return errcode.Newf(errcode.SerializationFailure, `could not serialize access: the columns of "%s" have changed during COPY`, x.Relation)
		}
	}
	return errSchemaKeepsChanging()
}

func (c *copyIn) tryExecute() error {
	x := c.p.plan.Copy
	if x.Refused != nil {
		return c.inLine(x.Refused, c.rows[0].number, c.rows[0].line)
	}
	insert := portal{plan: x.Insert, env: c.p.env}
	b := c.s.bound(&insert)
	session := b.Args
	b.Args, b.Rows = nil, make([][]value.Value, len(c.rows))
	for i := range c.rows {
		b.Rows[i] = append(c.rows[i].params, session...)
	}
	execute := c.s.executeOwn
	if c.triggers != nil {
		execute = c.triggers.Execute
	}
	result, err := execute(b)
	if err == nil {
		c.s.sequences.note([]value.Result{result})
		if x.View {
			result.Affected = int64(len(c.rows))
		}
		c.progress.rows.Add(result.Affected)
		c.progress.excluded.Add(int64(len(c.rows)) - result.Affected)
		return nil
	}
	var failed *sqlplan.RowError
	var e *errcode.Error
	if !errors.As(err, &failed) || !errors.As(err, &e) {
		return err
	}
	row := &c.rows[failed.Row]
	switch {
	case e.Code == errcode.ForeignKeyViolation:
		return e
	case e.Code == errcode.WrongObjectType && x.View:
		return errcode.Newf(e.Code, `cannot copy to view "%s"`, x.Relation).
			WithHint("To enable copying to a view, provide an INSTEAD OF INSERT trigger.")
	case e.Code == errcode.UniqueViolation:
		return c.inLine(e, row.number, nil)
	}
	return c.inLine(e, row.number, row.line)
}

// read returns the next piece of the data.
func (c *copyIn) read() ([]byte, error) {
	s := c.s
	for c.left == 0 {
		if c.done {
			return nil, io.EOF
		}
		kind, n, err := s.in.header()
		if err != nil {
			return nil, s.readError(err)
		}
		if err := s.ctx.Err(); err != nil {
			return nil, err
		}
		_, known := s.messageLimit(kind)
		switch {
		case !known || n < 0 || n > maxLargeMessageBytes || kind != 'd' && n > maxSmallMessageBytes && kind != 'f':
			return nil, fatalf(errcode.ProtocolViolation, "invalid message during COPY from stdin")
		case kind == 'd':
			c.left = n
			continue
		case kind == 'X':
			return nil, errTerminate
		}
		body, err := s.in.body(n)
		if err != nil {
			return nil, s.readError(err)
		}
		switch kind {
		case 'H', 'S': // from a client that did not know that the statement is a COPY
		case 'c':
			c.done = true
		case 'f':
			c.done = true
			var message pgproto3.CopyFail
			if err := message.Decode(body); err != nil {
				return nil, errMessageFormat()
			}
			return nil, errcode.Newf(errcode.QueryCanceled, "COPY from stdin failed: %s", message.Message)
		default:
			return nil, fatalf(errcode.ProtocolViolation, "unexpected message type 0x%02X during COPY from stdin", kind)
		}
	}
	n := min(c.left, growBytes)
	piece, err := s.in.body(n)
	if err != nil {
		return nil, s.readError(err)
	}
	c.left -= n
	c.progress.bytes.Add(int64(n))
	return piece, nil
}

// skipMessage reads the rest of the current message. The session ignores the later ones.
func (c *copyIn) skipMessage() error {
	if c.left == 0 {
		return nil
	}
	if err := c.s.in.discard(c.left); err != nil {
		return c.s.readError(err)
	}
	return nil
}
