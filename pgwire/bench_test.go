package pgwire

import (
	"bytes"
	"context"
	"io"
	"strings"
	"testing"

	"github.com/jackc/pgx/v5/pgproto3"

	"github.com/quorate/quorate/internal/value"
	"github.com/quorate/quorate/sqlplan"
	"github.com/quorate/quorate/sqlplan/pgfunc"
)

// instantBackend returns the same row for every statement, without delay, so that benchmarks measure only the session.
type instantBackend struct {
	schema *sqlplan.Schema
	row    []value.Value
}

func (b *instantBackend) Schema() *sqlplan.Schema       { return b.schema }
func (b *instantBackend) InRecovery() bool              { return false }
func (b *instantBackend) Locks() []LockState            { return nil }
func (b *instantBackend) CatchUp(context.Context) error { return nil }
func (b *instantBackend) ReadView(context.Context, Consistency, uint64, bool) (ReadView, error) {
	return b, nil
}

func (b *instantBackend) LongReadView(ctx context.Context, c Consistency, version uint64, many bool) (ReadView, error) {
	return b.ReadView(ctx, c, version, many)
}
func (b *instantBackend) LockAdvisory(context.Context, pgfunc.AdvisoryKey, bool, bool) (uint64, error) {
	return 1, nil
}
func (b *instantBackend) UnlockAdvisory(context.Context, []uint64, bool) {}
func (b *instantBackend) Query(sqlplan.Bound) (Rows, error)              { return &instantRows{row: b.row}, nil }
func (b *instantBackend) Close()                                         {}
func (b *instantBackend) SetContext(context.Context)                     {}
func (b *instantBackend) Execute(_ context.Context, statements []sqlplan.Bound) ([]value.Result, error) {
	results := make([]value.Result, len(statements))
	for i := range results {
		results[i].Affected = 1
	}
	return results, nil
}

type instantRows struct{ row []value.Value }

func (r *instantRows) Next() ([]value.Value, error) {
	row := r.row
	r.row = nil
	return row, nil
}
func (r *instantRows) Close() {}

// repeatReader returns the same bytes n times.
type repeatReader struct {
	bytes []byte
	at, n int
}

func (r *repeatReader) Read(b []byte) (int, error) {
	if r.n == 0 {
		return 0, io.EOF
	}
	n := copy(b, r.bytes[r.at:])
	if r.at += n; r.at == len(r.bytes) {
		r.at, r.n = 0, r.n-1
	}
	return n, nil
}

func (*instantBackend) TransactionStatus(context.Context, string) (string, error) { panic("not used") }

func (*instantBackend) Begin(context.Context, Isolation, Temporary) (Transaction, error) {
	panic("not used")
}

// discardConn is a bufferConn that discards the output.
type discardConn struct{ bufferConn }

func (c *discardConn) Write(b []byte) (int, error) { return len(b), nil }

// benchmarkMessages sends messages b.N times in one session.
func benchmarkMessages(b *testing.B, before, messages []pgproto3.FrontendMessage) {
	schema, err := parseSchema(1, []string{"kv k:int8 v:text"})
	if err != nil {
		b.Fatal(err)
	}
	server := &Server{Backend: &instantBackend{schema: schema, row: []value.Value{value.Int(42), value.String(strings.Repeat("x", 100))}}}
	server.init()
	encode := func(messages []pgproto3.FrontendMessage) []byte {
		var out []byte
		for _, m := range messages {
			if out, err = m.Encode(out); err != nil {
				b.Fatal(err)
			}
		}
		return out
	}
	conn := &discardConn{bufferConn{in: io.MultiReader(bytes.NewReader(validStartup), bytes.NewReader(encode(before)),
		&repeatReader{bytes: encode(messages), n: b.N})}}
	b.ReportAllocs()
	b.ResetTimer()
	server.serveConn(new(connections).add(conn, 1))
}

// BenchmarkPreparedRead reads a row by its key, with the messages that pgx sends.
func BenchmarkPreparedRead(b *testing.B) {
	benchmarkMessages(b,
		[]pgproto3.FrontendMessage{&pgproto3.Parse{Name: "s", Query: "select k, v from kv where k = $1"}, &pgproto3.Sync{}},
		[]pgproto3.FrontendMessage{
			&pgproto3.Bind{PreparedStatement: "s", ParameterFormatCodes: []int16{1}, Parameters: [][]byte{{0, 0, 0, 0, 0, 0, 0, 42}}, ResultFormatCodes: []int16{1, 0}},
			&pgproto3.Describe{ObjectType: 'P'}, &pgproto3.Execute{}, &pgproto3.Sync{},
		})
}

// BenchmarkPreparedWrite inserts a row, with the messages that pgx sends.
func BenchmarkPreparedWrite(b *testing.B) {
	benchmarkMessages(b,
		[]pgproto3.FrontendMessage{&pgproto3.Parse{Name: "s", Query: "insert into kv values ($1, $2)"}, &pgproto3.Sync{}},
		[]pgproto3.FrontendMessage{
			&pgproto3.Bind{PreparedStatement: "s", ParameterFormatCodes: []int16{1, 0}, Parameters: [][]byte{{0, 0, 0, 0, 0, 0, 0, 42}, bytes.Repeat([]byte("x"), 100)}},
			&pgproto3.Describe{ObjectType: 'P'}, &pgproto3.Execute{}, &pgproto3.Sync{},
		})
}

// BenchmarkSimpleRead reads a row by its key, always with the same text.
func BenchmarkSimpleRead(b *testing.B) {
	benchmarkMessages(b, nil, []pgproto3.FrontendMessage{&pgproto3.Query{String: "select k, v from kv where k = 42"}})
}

func (*instantBackend) AwaitLevel(context.Context) error { return nil }
