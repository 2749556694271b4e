package pgcompare

import (
	"bytes"
	"context"
	"fmt"
	"slices"
	"strings"
)

// Binary returns an error unless Quorate writes all values in PostgreSQL's binary format, and reads them from it.
func (c *Comparison) Binary(ctx context.Context) error {
	for _, k := range kinds {
		for id := range k.values {
			sql := fmt.Sprintf("select %[1]s, %[1]s from v where id = %d", k.column(), id)
			formats := []int16{1, 0} // binary and text
			theirs := c.Postgres.ExecParams(ctx, sql, nil, nil, nil, formats).Read()
			if theirs.Err != nil {
				return theirs.Err
			}
			want := theirs.Rows[0]
			ours := c.Quorate.ExecParams(ctx, strings.Replace(sql, ", "+k.column(), ", $1::"+k.name, 1), want[:1], nil, formats[:1], formats).Read()
			if ours.Err != nil || !slices.EqualFunc(ours.Rows[0], want, bytes.Equal) {
				return fmt.Errorf("%s: %q, want %q; error: %v", k.name, ours.Rows, want, ours.Err)
			}
		}
	}
	return nil
}
