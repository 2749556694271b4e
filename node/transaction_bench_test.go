package node

import (
	"bytes"
	"fmt"
	"math/rand/v2"
	"strings"
	"sync"
	"sync/atomic"
	"syscall"
	"testing"

	"github.com/jackc/pgx/v5"
	"github.com/rs/zerolog"

	"github.com/quorate/quorate/internal/vfs"
)

// BenchmarkTransactions runs transactions of three updates and two queries by key, with 64 clients on three nodes. It reports the
// processor time of nodes and clients, which depends little on what else the machine does.
func BenchmarkTransactions(b *testing.B) {
	c := startClusterWith(b, 3, func(int) vfs.FS { return vfs.OS{} }, func(c *Config) { c.Logger = zerolog.Nop() })
	exec := func(conn *pgx.Conn, sql string, args ...any) {
		if _, err := conn.Exec(b.Context(), sql, args...); err != nil {
			b.Error(err)
		}
	}
	conns := make([]*pgx.Conn, 64)
	for i := range conns {
		var err error
		if conns[i], err = pgx.Connect(b.Context(), fmt.Sprintf("postgres://quorate@%s/quorate", c.nodes[i%3].listeners.sql.Addr())); err != nil {
			b.Fatal(err)
		}
		defer conns[i].Close(b.Context())
	}
	exec(conns[0], "CREATE TABLE kv (k text PRIMARY KEY, v text); INSERT INTO kv SELECT n, repeat('x', 100) FROM generate_series(0, 9999) n")
	processor := func() float64 {
		var u syscall.Rusage
		syscall.Getrusage(syscall.RUSAGE_SELF, &u)
		return float64(u.Utime.Nano()+u.Stime.Nano()) / 1000
	}
	var begun atomic.Int64
	var clients sync.WaitGroup
	b.ResetTimer()
	before := processor()
	for _, conn := range conns {
		clients.Go(func() {
			for n := begun.Add(1); n <= int64(b.N) && !b.Failed(); n = begun.Add(1) {
				exec(conn, "BEGIN")
				for i := range 5 {
					if key := fmt.Sprint(2000*i + rand.IntN(2000)); i%2 == 0 {
						exec(conn, "UPDATE kv SET v = $2 WHERE k = $1", key, strings.Repeat(fmt.Sprintf("%10d", n), 10))
					} else {
						exec(conn, "SELECT v FROM kv WHERE k = $1", key)
					}
				}
				exec(conn, "COMMIT")
			}
		})
	}
	clients.Wait()
	b.StopTimer()
	b.ReportMetric((processor()-before)/float64(b.N), "cpu-µs/op")
}

// BenchmarkCopy copies rows of 100 bytes into a table of one node, in one statement.
func BenchmarkCopy(b *testing.B) {
	c := startClusterWith(b, 1, func(int) vfs.FS { return vfs.OS{} }, func(c *Config) { c.Logger = zerolog.Nop() })
	conn := connectTo(b, c.nodes[0])
	if _, err := conn.Exec(b.Context(), "CREATE TABLE t (id int PRIMARY KEY, a text, b int, c text)").ReadAll(); err != nil {
		b.Fatal(err)
	}
	var rows bytes.Buffer
	for i := range b.N {
		fmt.Fprintf(&rows, "%d\tname %[1]d\t%[1]d\t%070[1]d\n", i)
	}
	b.ResetTimer()
	if _, err := conn.CopyFrom(b.Context(), &rows, "COPY t FROM STDIN"); err != nil {
		b.Fatal(err)
	}
}
