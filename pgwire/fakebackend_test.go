package pgwire

import (
	"context"
	"fmt"
	"strconv"
	"strings"
	"sync"

	"github.com/quorate/quorate/internal/errcode"
	"github.com/quorate/quorate/internal/value"
	"github.com/quorate/quorate/sqlplan"
	"github.com/quorate/quorate/sqlplan/pgfunc"
	"github.com/quorate/quorate/sqlplan/pgtype"
)

// fakeBackend returns scripted results, by the text of the statement. It logs the calls, and counts the open read
// views.
type fakeBackend struct {
	mu       sync.Mutex // guards the fields below
	schema   *sqlplan.Schema
	replies  map[string]fakeReply
	calls    []string
	open     int    // read views
	locks    uint64 // advisory, given so far
	follower bool
	late     *sqlplan.Schema // the schema after the next CatchUp
	racing   *sqlplan.Schema // the schema from the next ReadView or Execute on, which fails
	noQuorum bool            // CatchUp fails
	silent   bool            // CatchUp waits until its context ends

	blocked chan struct{} // receives a value when a statement blocks
}

// fakeReply is the result of a statement.
type fakeReply struct {
	rows     [][]value.Value
	affected int64
	err      error
	block    bool // until the context ends; then returns err, or the context's error
	repeat   int  // number of times that the rows are returned; 0 is once
}

func newFakeBackend() *fakeBackend {
	return &fakeBackend{
		schema:  &sqlplan.Schema{Version: 1, Relations: map[string]*sqlplan.Relation{}},
		replies: map[string]fakeReply{},
		blocked: make(chan struct{}, 100),
	}
}

func (b *fakeBackend) logf(format string, args ...any) {
	b.calls = append(b.calls, fmt.Sprintf(format, args...))
}

// takeCalls returns the log and clears it.
func (b *fakeBackend) takeCalls() []string {
	b.mu.Lock()
	defer b.mu.Unlock()
	calls := b.calls
	b.calls = nil
	return calls
}

// forgetBlocked discards the signals of statements that have blocked.
func (b *fakeBackend) forgetBlocked() {
	for {
		select {
		case <-b.blocked:
		default:
			return
		}
	}
}

func (b *fakeBackend) Schema() *sqlplan.Schema {
	b.mu.Lock()
	defer b.mu.Unlock()
	return b.schema
}

func (b *fakeBackend) Locks() []LockState { return nil }

func (b *fakeBackend) InRecovery() bool {
	b.mu.Lock()
	defer b.mu.Unlock()
	return b.follower
}

func (b *fakeBackend) CatchUp(ctx context.Context) error {
	b.mu.Lock()
	defer b.mu.Unlock()
	b.logf("catch up")
	if b.silent {
		b.mu.Unlock()
		<-ctx.Done()
		b.mu.Lock()
		return ctx.Err()
	}
	if b.noQuorum {
		return errcode.Newf(errcode.CannotConnectNow, "there is no quorum")
	}
	if b.late != nil {
		b.schema, b.late = b.late, nil
	}
	return nil
}

// checkVersion fails if the schema has changed.
func (b *fakeBackend) checkVersion(version uint64) error {
	if b.racing != nil {
		b.schema, b.racing = b.racing, nil
	}
	if version != b.schema.Version {
		b.logf("schema changed: planned with %d, is %d", version, b.schema.Version)
		return ErrSchemaChanged
	}
	return nil
}

func (b *fakeBackend) ReadView(ctx context.Context, consistency Consistency, version uint64, many bool) (ReadView, error) {
	b.mu.Lock()
	defer b.mu.Unlock()
	if many {
		if err := b.checkVersion(version); err != nil {
			return nil, err
		}
	}
	b.logf("read view, %s", map[Consistency]string{Linearizable: "linearizable", Stale: "stale"}[consistency])
	b.open++
	return &fakeView{backend: b, ctx: ctx, many: many, version: version}, nil
}

func (b *fakeBackend) LongReadView(ctx context.Context, consistency Consistency, version uint64, many bool) (ReadView, error) {
	return b.ReadView(ctx, consistency, version, many)
}

func (b *fakeBackend) LockAdvisory(_ context.Context, key pgfunc.AdvisoryKey, shared, wait bool) (uint64, error) {
	b.mu.Lock()
	defer b.mu.Unlock()
	b.locks++
	b.logf("advisory lock %d: %v shared=%v wait=%v", b.locks, key, shared, wait)
	return b.locks, nil
}

func (b *fakeBackend) UnlockAdvisory(_ context.Context, numbers []uint64, wait bool) {
	b.mu.Lock()
	defer b.mu.Unlock()
	b.logf("advisory unlock %v", numbers)
}

func (b *fakeBackend) TransactionStatus(_ context.Context, id string) (string, error) {
	return map[string]string{"1-1": "committed", "1-2": "aborted"}[id], nil
}

func (b *fakeBackend) AwaitLevel(context.Context) error { return nil }

func (b *fakeBackend) Begin(ctx context.Context, isolation Isolation, _ Temporary) (Transaction, error) {
	b.mu.Lock()
	defer b.mu.Unlock()
	b.logf("transaction%s", map[bool]string{true: " with a snapshot"}[isolation > ReadCommitted])
	b.open++
	return &fakeTransaction{fakeView: fakeView{backend: b, ctx: ctx, many: true, version: b.schema.Version}, schema: b.schema, snapshot: isolation > ReadCommitted}, nil
}

// fakeTransaction logs what it is asked to do.
type fakeTransaction struct {
	fakeView
	schema   *sqlplan.Schema
	snapshot bool
	parts    int
}

func (t *fakeTransaction) logf(format string, args ...any) {
	t.backend.mu.Lock()
	defer t.backend.mu.Unlock()
	if t.closed || t.querying {
		panic("a transaction is used that is busy or closed")
	}
	t.backend.logf(format, args...)
}

func (t *fakeTransaction) Schema() *sqlplan.Schema { return t.schema }

func (t *fakeTransaction) Temporary() Temporary { return nil }

func (t *fakeTransaction) Refresh() error {
	if !t.snapshot {
		t.logf("  refresh")
	}
	return t.ctx.Err()
}

func (t *fakeTransaction) Execute(b sqlplan.Bound) (value.Result, error) {
	t.logf("  %s", showBound(b))
	t.backend.mu.Lock()
	reply := t.backend.reply(b)
	t.backend.mu.Unlock()
	result := value.Result{Affected: reply.affected}
	if reply.block {
		t.backend.blocked <- struct{}{}
		<-t.ctx.Done()
		reply.err = t.ctx.Err()
	}
	if reply.err != nil {
		return result, reply.err
	}
	for _, row := range reply.rows {
		result.Rows.Append(row)
	}
	if b.Plan.Schema {
		t.schema = t.schema.After(b.Plan)
	}
	return result, nil
}

func (t *fakeTransaction) SetConstraints(x *sqlplan.SetConstraints) error {
	t.logf("  constraints %v, immediate: %v", x.Names, x.Immediate)
	return nil
}

func (t *fakeTransaction) LockTable(x *sqlplan.LockTable) error {
	t.logf("  lock %s in mode %v", strings.Join(x.Tables, ", "), x.Mode)
	return nil
}

func (t *fakeTransaction) Savepoint() {
	t.parts++
	t.logf("  savepoint %d", t.parts)
}

func (t *fakeTransaction) RollbackTo(savepoint int) {
	t.check(savepoint)
	t.parts = savepoint
	t.logf("  rollback to %d", savepoint)
}

func (t *fakeTransaction) Release(savepoint int) {
	t.check(savepoint)
	t.parts = savepoint - 1
	t.logf("  release %d", savepoint)
}

func (t *fakeTransaction) check(savepoint int) {
	if savepoint < 1 || savepoint > t.parts {
		panic(fmt.Sprintf("savepoint %d of %d", savepoint, t.parts))
	}
}

func (t *fakeTransaction) ID() string { return "1-1" }

func (t *fakeTransaction) Commit() error {
	t.logf("  commit")
	t.fakeView.Close()
	return nil
}

func (t *fakeTransaction) Close() {
	t.logf("  rollback")
	t.fakeView.Close()
}

func (b *fakeBackend) Execute(ctx context.Context, statements []sqlplan.Bound) ([]value.Result, error) {
	b.mu.Lock()
	defer b.mu.Unlock()
	for _, statement := range statements {
		if err := b.checkVersion(statement.Plan.SchemaVersion); err != nil {
			return nil, err
		}
	}
	b.logf("command")
	var results []value.Result
	schema := b.schema
	for _, statement := range statements {
		b.logf("  %s", showBound(statement))
		reply := b.reply(statement)
		if reply.block {
			b.mu.Unlock()
			b.blocked <- struct{}{}
			<-ctx.Done()
			b.mu.Lock()
			if reply.err != nil {
				return results, reply.err
			}
			return results, ctx.Err()
		}
		if reply.err != nil {
			return results, reply.err
		}
		result := value.Result{Affected: reply.affected}
		for _, row := range reply.rows {
			result.Rows.Append(row)
		}
		results = append(results, result)
		if statement.Plan.Schema {
			schema = schema.After(statement.Plan)
		}
	}
	if schema != b.schema {
		next := *schema
		next.Version = b.schema.Version + 1
		b.schema = &next
	}
	return results, nil
}

// reply returns the result of a statement. The caller holds mu.
func (b *fakeBackend) reply(statement sqlplan.Bound) fakeReply {
	reply, ok := b.replies[statement.Plan.Source]
	if !ok && statement.Plan.Kind == sqlplan.Write {
		return fakeReply{affected: 1}
	}
	if !ok {
		return fakeReply{err: errcode.Newf(errcode.InternalError, "no reply is scripted for %q", statement.Plan.Source)}
	}
	return reply
}

func showBound(statement sqlplan.Bound) string {
	text := statement.Plan.Source
	for i, arg := range statement.Args {
		text += fmt.Sprintf(" [%d]=%#v", i+1, arg)
	}
	for _, row := range statement.Rows {
		text += fmt.Sprintf(" %v", row)
	}
	return text
}

type fakeView struct {
	backend *fakeBackend
	ctx     context.Context
	version uint64 // without many, Query checks it
	many, used,
	querying,
	closed bool
}

func (s *fakeView) Query(statement sqlplan.Bound) (Rows, error) {
	s.backend.mu.Lock()
	defer s.backend.mu.Unlock()
	if s.querying || s.closed {
		panic("a query on a read view that is busy or closed")
	}
	if !s.many {
		if s.used {
			panic("a second query on a read view for one query")
		}
		s.used = true
		if err := s.backend.checkVersion(s.version); err != nil {
			return nil, err
		}
	}
	if err := s.ctx.Err(); err != nil {
		return nil, err
	}
	s.backend.logf("  %s", showBound(statement))
	reply := s.backend.reply(statement)
	if reply.err != nil && reply.rows == nil {
		return nil, reply.err
	}
	s.querying = true
	return &fakeRows{view: s, reply: reply}, nil
}

func (s *fakeView) SetContext(ctx context.Context) { s.ctx = ctx }

func (s *fakeView) Close() {
	s.backend.mu.Lock()
	defer s.backend.mu.Unlock()
	if s.querying || s.closed {
		panic("a read view is closed twice, or while its rows are open")
	}
	s.closed = true
	s.backend.open--
}

type fakeRows struct {
	view   *fakeView
	reply  fakeReply
	at     int
	closed bool
}

func (r *fakeRows) Next() ([]value.Value, error) {
	if r.closed {
		panic("rows are read after they were closed")
	}
	if err := r.view.ctx.Err(); err != nil {
		return nil, err
	}
	if r.reply.block {
		r.view.backend.blocked <- struct{}{}
		<-r.view.ctx.Done()
		return nil, r.view.ctx.Err()
	}
	if r.at == len(r.reply.rows)*max(r.reply.repeat, 1) {
		return nil, r.reply.err
	}
	r.at++
	return r.reply.rows[(r.at-1)%len(r.reply.rows)], nil
}

func (r *fakeRows) Close() {
	if !r.closed {
		r.closed = true
		r.view.querying = false
	}
}

// parseReply parses a scripted result: rows of literals separated by |, "affected N", "error CODE message", "block",
// "repeat N".
func parseReply(lines []string) (fakeReply, error) {
	var reply fakeReply
	for _, line := range lines {
		word, rest, _ := strings.Cut(line, " ")
		switch word {
		case "affected":
			n, err := strconv.ParseInt(rest, 10, 64)
			if err != nil {
				return reply, err
			}
			reply.affected = n
		case "repeat":
			n, err := strconv.Atoi(rest)
			if err != nil {
				return reply, err
			}
			reply.repeat = n
		case "block":
			reply.block = true
		case "error":
			code, message, _ := strings.Cut(rest, " ")
			if code == "internal" {
				reply.err = fmt.Errorf("%s", message)
			} else {
				reply.err = errcode.Newf(errcode.Code(code), "%s", message)
			}
		default:
			var row []value.Value
			for _, literal := range strings.Split(line, "|") {
				v, err := parseLiteral(strings.TrimSpace(literal))
				if err != nil {
					return reply, err
				}
				row = append(row, v)
			}
			reply.rows = append(reply.rows, row)
		}
	}
	return reply, nil
}

func parseLiteral(s string) (value.Value, error) {
	switch {
	case s == "null":
		return value.Value{}, nil
	case strings.HasPrefix(s, "'"):
		return value.String(strings.Trim(s, "'")), nil
	case strings.HasPrefix(s, "x'"):
		var b []byte
		_, err := fmt.Sscanf(strings.Trim(s[1:], "'"), "%x", &b)
		return value.BlobBytes(b), err
	case strings.ContainsAny(s, ".e"):
		f, err := strconv.ParseFloat(s, 64)
		return value.Float(f), err
	}
	i, err := strconv.ParseInt(s, 10, 64)
	return value.Int(i), err
}

// parseSchema parses tables, one in each line: "t id:int8 name:text".
func parseSchema(version uint64, lines []string) (*sqlplan.Schema, error) {
	schema := &sqlplan.Schema{Version: version, Relations: map[string]*sqlplan.Relation{}}
	for i, line := range lines {
		words := strings.Fields(line)
		relation := &sqlplan.Relation{Name: words[0], Kind: sqlplan.Table, OID: uint32(16384 + i)}
		for _, word := range words[1:] {
			name, typeName, _ := strings.Cut(word, ":")
			oid, ok := pgtype.ByName(typeName)
			if !ok {
				return nil, fmt.Errorf("unknown type %q", typeName)
			}
			relation.Columns = append(relation.Columns, sqlplan.Column{Name: name, Type: pgtype.Of(oid)})
		}
		schema.Relations[words[0]] = relation
	}
	return schema, nil
}
