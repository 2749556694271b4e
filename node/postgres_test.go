package node

import (
	"context"
	"errors"
	"flag"
	"os"
	"strings"
	"testing"

	"github.com/jackc/pgx/v5/pgconn"
	"github.com/quorate/quorate/internal/pgcompare"
)

var (
	compareFrom   = flag.Uint64("node.compare.from", 1, "first seed of TestRandomAnswers")
	compareSeeds  = flag.Int("node.compare.seeds", 10, "how many seeds TestRandomAnswers runs")
	compareAlways = flag.Bool("node.compare.required", false, "fail if PostgreSQL is not installed")
)

// TestRandomAnswers compares the answers to random statements with those of PostgreSQL, where it is installed.
func TestRandomAnswers(t *testing.T) {
	c := comparison(t)
	corpus, err := os.ReadFile("../testdata/seeds/postgres.txt")
	if err != nil {
		t.Fatal(err)
	}
	for sql := range strings.Lines(string(corpus)) {
		if strings.HasPrefix(sql, "#") {
			continue
		}
		if d, _, err := c.Ask(context.Background(), sql); d != nil || err != nil {
			t.Error(d, err)
		}
	}
	const statements = 100 // of a seed
	refused := 0
	for seed := *compareFrom; seed < *compareFrom+uint64(*compareSeeds); seed++ {
		d, no, err := c.Random(context.Background(), seed, statements)
		if err != nil {
			t.Fatalf("seed %d: %v", seed, err)
		}
		refused += no
		if d != nil {
			t.Errorf("seed %d: %v", seed, d)
		}
	}
	t.Logf("%d statements, %d of them refused", *compareSeeds*statements, refused)
}

// TestClaims calls all functions, operators and casts of the catalogue, and compares the results with PostgreSQL's.
func TestClaims(t *testing.T) {
	c := comparison(t)
	if err := c.Binary(context.Background()); err != nil {
		t.Error(err)
	}
	shares, different, err := c.Claims(context.Background())
	if err != nil {
		t.Fatal(err)
	}
	for _, d := range different {
		t.Error(d)
	}
	for class, s := range shares {
		t.Logf("%ss: %v; refused: %s", class, s, strings.Join(s.Refused, " "))
	}
}

// comparison starts PostgreSQL and a node.
func comparison(t *testing.T) *pgcompare.Comparison {

	ctx := context.Background()
	server, err := pgcompare.StartPostgres()
	if errors.Is(err, pgcompare.ErrNotInstalled) && !*compareAlways {
		t.Skip(err)
	}
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() {
		if err := server.Close(); err != nil {
			t.Error(err)
		}
	})
	connect := func(dsn string) *pgconn.PgConn {
		c, err := pgconn.Connect(ctx, dsn)
		if err != nil {
			t.Fatal(err)
		}
		t.Cleanup(func() { _ = c.Close(ctx) })
		return c
	}
	c, err := pgcompare.Prepare(ctx, connect("postgres://postgres@"+startCluster(t, 1).nodes[0].listeners.sql.Addr().String()+"/quorate"), connect(server.DSN))
	if err != nil {
		t.Fatal(err)
	}
	return c
}
