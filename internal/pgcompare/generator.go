package pgcompare

import (
	"fmt"
	"math/rand/v2"
	"slices"
)

// generator makes random statements about the table v.
type generator struct {
	*rand.Rand

	signatures *signatures
}

// statement is a random statement whose expression can be replaced.
type statement struct {
	before, after string
	expression    *expression
}

func (s statement) String() string { return s.before + s.expression.String() + s.after }

func newGenerator(seed uint64, s *signatures) *generator {
	return &generator{rand.New(rand.NewPCG(seed, 0)), s}
}

func pick[T any](g *generator, list []T) T { return list[g.IntN(len(list))] }

func (g *generator) statement() statement {
	depth := 1 + g.IntN(3)
	k := pick(g, kinds)
	switch g.IntN(12) {
	case 0:
		return statement{"select id from v where ", " order by id", g.expression(16, depth)}
	case 1:
		return statement{"select id from v order by ", ", id", g.expression(k.oid, depth)}
	case 2:
		a := pick(g, g.signatures.aggregates)
		return statement{"select ", " from v", g.call(a, depth-1)}
	case 3:
		a := pick(g, g.signatures.aggregates)
		return statement{"select " + g.leaf(k.oid).String() + " as g, ", " from v group by 1 order by 1", g.call(a, depth-1)}
	case 4:
		return statement{"select distinct ", " as d from v order by 1", g.expression(k.oid, depth)}
	case 5:
		return statement{"select " + k.column() + " from v union select ", " from v order by 1", g.expression(pick(g, kinds).oid, depth)}
	case 6:
		return statement{"select ", " from v order by id", g.expression(k.oid, depth)}
	}
	return statement{"select ", fmt.Sprint(" from v where id = ", g.IntN(9)), g.expression(k.oid, depth)}
}

// expression returns a random expression of a type.
func (g *generator) expression(oid uint32, depth int) *expression {
	list := g.signatures.scalars[oid]
	if depth <= 0 || len(list) == 0 {
		return g.leaf(oid)
	}
	sub := func(oid uint32) *expression { return g.expression(oid, depth-1) }
	node := func(parts []string, args ...*expression) *expression { return &expression{oid, parts, args} }
	switch g.IntN(24) {
	case 0:
		return node([]string{"case when ", " then ", " else ", " end"}, sub(16), sub(oid), sub(oid))
	case 1:
		return node([]string{"coalesce(", ", ", ")"}, sub(oid), sub(oid))
	case 2:
		return node([]string{"nullif(", ", ", ")"}, sub(oid), sub(oid))
	case 3:
		return node([]string{pick(g, []string{"greatest(", "least("}), ", ", ")"}, sub(oid), sub(oid))
	case 4, 5:
		if oid != 16 {
			break
		}
		other := pick(g, kinds).oid
		switch g.IntN(5) {
		case 0:
			return node([]string{"(", " between ", " and ", ")"}, sub(other), sub(other), sub(other))
		case 1:
			return node([]string{"(", " in (", ", ", "))"}, sub(other), sub(other), sub(other))
		case 2:
			return node([]string{"(", pick(g, []string{" is null)", " is not null)"})}, sub(other))
		case 3:
			return node([]string{"(", " is distinct from ", ")"}, sub(other), sub(other))
		case 4:
			return node([]string{"(", pick(g, []string{" and ", " or "}), ")"}, sub(16), sub(16))
		}
	}
	return g.call(pick(g, list), depth-1)
}

// call returns a call of a function or an operator, now and then with an argument of a related type, or with a last one of
// unknown type.
func (g *generator) call(s signature, depth int) *expression {
	e := &expression{oid: s.result, parts: s.parts}
	for i, oid := range s.args {
		for _, types := range related {
			if slices.Contains(types, oid) && g.IntN(20) == 0 {
				oid = pick(g, types)
			}
		}
		arg := g.expression(oid, depth)
		if i > 0 && i == len(s.args)-1 && g.IntN(8) == 0 {
			arg = leaf(oid, quote(pick(g, kindOf(oid).values)))
		}
		e.args = append(e.args, arg)
	}
	return e
}

// related are the numbers, the strings and the points in time.
var related = [][]uint32{{21, 23, 20, 1700, 701}, {25, 1043}, {1082, 1114, 1184}}

// leaf returns a column or a literal.
func (g *generator) leaf(oid uint32) *expression {
	var of []kind
	for _, k := range kinds {
		if k.oid == oid {
			of = append(of, k)
		}
	}
	k := pick(g, of)
	switch v := pick(g, k.values); g.IntN(8) {
	case 0, 1, 2:
		return leaf(oid, quote(v)+"::"+k.name)
	case 3:
		if oid == 23 || oid == 1700 && v[0] <= '9' {
			return leaf(oid, "("+v+")")
		}
		return leaf(oid, "null::"+k.name)
	}
	return leaf(oid, k.column())
}
