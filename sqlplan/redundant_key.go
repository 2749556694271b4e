package sqlplan

import (
	"cmp"
	"slices"
)

// dropRedundantKeys removes the UNIQUE constraints that repeat the primary key or an earlier one, as CREATE TABLE does in PostgreSQL.
// If the key that stays has no name, it gets theirs.
func (s *createTable) dropRedundantKeys() {
	kept := map[string]*constraint{}
	visit := func(kind string, list []constraint, column string) {
		for i := range list {
			c := &list[i]
			if c.kind != kind {
				continue
			}
			key := c.deferrable + column
			for _, n := range c.columns {
				key += "\x00" + n.name
			}
			if first := kept[key]; first != nil && kind == "UNIQUE" {
				first.name, c.kind = cmp.Or(first.name, c.name), ""
			} else {
				kept[key] = c
			}
		}
	}
	for _, kind := range []string{"PRIMARY KEY", "UNIQUE"} {
		for i := range s.columns {
			visit(kind, s.columns[i].constraints, "\x00"+s.columns[i].name)
		}
		visit(kind, s.constraints, "")
	}
	dropped := func(c constraint) bool { return c.kind == "" }
	for i := range s.columns {
		s.columns[i].constraints = slices.DeleteFunc(s.columns[i].constraints, dropped)
	}
	s.constraints = slices.DeleteFunc(s.constraints, dropped)
}
