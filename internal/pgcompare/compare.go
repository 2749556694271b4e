package pgcompare

import (
	"context"
	"fmt"

	"github.com/jackc/pgx/v5/pgconn"
)

// Comparison has a connection to each server, with the same tables.
type Comparison struct {
	Quorate, Postgres *pgconn.PgConn

	catalogue  []signature
	signatures *signatures
}

// Difference is a statement that Quorate answers otherwise than PostgreSQL.
type Difference struct {
	Statement         string
	Quorate, Postgres *Answer
}

func (d *Difference) String() string {
	return d.Statement + "\n\tPostgreSQL: " + d.Postgres.String() + "\n\tQuorate:    " + d.Quorate.String()
}

// Prepare creates the tables in two empty databases.
func Prepare(ctx context.Context, quorate, postgres *pgconn.PgConn) (*Comparison, error) {
	c := &Comparison{Quorate: quorate, Postgres: postgres}

	for _, sql := range append(schema(), "set statement_timeout = '5s'") {
		for _, conn := range []*pgconn.PgConn{quorate, postgres} {
			if a, err := Ask(ctx, conn, sql); err != nil {
				return nil, err
			} else if a.Code != "" {
				return nil, fmt.Errorf("%s: %s", sql, a)
			}
		}
	}
	var err error
	if c.catalogue, err = readCatalogue(ctx, postgres); err == nil {
		c.signatures, err = supported(ctx, quorate, c.catalogue)
	}
	return c, err
}

// Ask sends a statement to both. It returns nil if they agree, or if Quorate refuses the statement.
func (c *Comparison) Ask(ctx context.Context, sql string, parameters ...string) (d *Difference, refused bool, err error) {
	ours, err := Ask(ctx, c.Quorate, sql, parameters...)
	if err != nil || ours.Refused() || ours.Code == overLimit {
		return nil, err == nil, err
	}
	theirs, err := Ask(ctx, c.Postgres, sql, parameters...)
	if err != nil || ours.Equal(theirs) {
		return nil, false, err
	}
	return &Difference{sql, ours, theirs}, false, nil
}

// Random compares n statements of a seed. It returns the first difference, with the smallest expression that has one, and how
// many statements were refused.
func (c *Comparison) Random(ctx context.Context, seed uint64, n int) (d *Difference, refused int, err error) {
	g := newGenerator(seed, c.signatures)
	for range n {
		s := g.statement()
		d, no, err := c.compare(ctx, s)
		if no {
			refused++
		}
		if d == nil && err == nil {
			continue
		}
		s.expression = s.expression.shrink(func(e *expression) bool {
			if err != nil {
				return false
			}
			var smaller *Difference
			if smaller, _, err = c.compare(ctx, statement{s.before, s.after, e}); smaller != nil {
				d = smaller
			}
			return smaller != nil
		})
		return d, refused, err
	}
	return nil, refused, nil
}

// compare is Ask without the differences that are excused.
func (c *Comparison) compare(ctx context.Context, s statement) (d *Difference, refused bool, err error) {
	d, refused, err = c.Ask(ctx, s.String())
	if d != nil {
		if excused, err := c.excused(ctx, d, s); excused || err != nil {
			return nil, false, err
		}
	}
	return d, refused, err
}
