package pgcompare

import (
	"context"
	"fmt"
)

// Share says how many of PostgreSQL's functions or operators Quorate has.
type Share struct {
	All     int // that SQL can call
	Tried   int // those with arguments of the types in values.go, and results that are equal on all servers
	Refused []string
}

func (s *Share) String() string {
	return fmt.Sprintf("%d of %d that were tried, of %d in all", s.Tried-len(s.Refused), s.Tried, s.All)
}

// Claims calls the functions, operators and casts of PostgreSQL's catalogue with ordinary arguments. It returns the shares by
// "function", "operator" and "cast".
func (c *Comparison) Claims(ctx context.Context) (shares map[string]*Share, different []*Difference, err error) {
	shares = map[string]*Share{"function": {}, "operator": {}, "cast": {}}
	for _, s := range c.catalogue {
		share := shares[s.class]
		if share.All++; s.example == nil {
			continue
		}
		share.Tried++
		d, refused, err := c.compare(ctx, statement{"select ", "", s.example})
		if err != nil {
			return nil, nil, err
		}
		if refused {
			share.Refused = append(share.Refused, s.name)
		}
		if d != nil {
			different = append(different, d)
		}
	}
	return shares, different, nil
}
