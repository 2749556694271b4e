package sqlplan

import (
	"cmp"
	"fmt"
	"slices"

	"github.com/quorate/quorate/internal/errcode"
	"github.com/quorate/quorate/sqlplan/pgtype"
)

// SQLite has no grouping sets. So each row is joined with the numbers of the sets, and a key is NULL in the sets that lack it. The
// outer join gives an empty set its row even without input; aggregates leave that row out.
//
//	SELECT CASE WHEN sets.n IN (0) THEN a END, count(*) FILTER (WHERE input.present)
//	FROM (VALUES (0), (1)) sets LEFT JOIN (… JOIN (SELECT 1 AS present) input ON condition)
//	WHERE input.present OR sets.n IN (1) GROUP BY CASE WHEN sets.n IN (0) THEN a END, sets.n

// maxGroupingSets is PostgreSQL's limit. maxGroupingKeys bounds the keys of all sets together.
const (
	maxGroupingSets = 4096
	maxGroupingKeys = 1 << 17
)

// groupBy reads the list after GROUP BY.
func (p *parser) groupBy(c *selectCore) {
	if c.distinctSets = p.accept("distinct"); !c.distinctSets {
		p.accept("all")
	}
	sets := [][]int{nil}
	for more := true; more; more = p.acceptOp(",") {
		sets = p.crossSets(sets, p.groupingElement(c))
	}
	if len(sets) > 1 || c.group == nil {
		c.sets = sets
	}
}

// groupingElement adds the expressions of an element to c.group, and returns its sets as positions there.
func (p *parser) groupingElement(c *selectCore) (sets [][]int) {
	p.enter()
	defer p.leave()
	switch {
	case p.isOp("(") && p.peek().isOp(")"):
		p.open()
		return [][]int{nil}
	case p.accept2("grouping", "sets"):
		p.expectOp("(")
		for more := true; more; more = p.acceptOp(",") {
			sets = append(sets, p.groupingElement(c)...)
			p.limitSets(len(sets), keysIn(sets))
		}
	case (p.is("rollup") || p.is("cube")) && p.peek().isOp("("):
		cube := p.is("cube")
		p.open()
		sets = [][]int{nil}
		for more := true; more; more = p.acceptOp(",") {
			if keys := c.addKeys(p.expr()); cube {
				sets = p.crossSets(sets, [][]int{keys, nil})
			} else {
				sets = slices.Insert(sets, 0, slices.Concat(sets[0], keys))
				p.limitSets(len(sets), keysIn(sets))
			}
		}
	default:
		return [][]int{c.addKeys(p.expr())}
	}
	p.expectOp(")")
	return sets
}

// addKeys adds an expression, or those of a list in parentheses, to c.group.
func (c *selectCore) addKeys(e expr) (positions []int) {
	list, ok := e.(*row)
	if !ok || len(list.items) < 2 || slices.ContainsFunc(list.items, isStar) {
		c.group = append(c.group, e)
		return []int{len(c.group) - 1}
	}
	for _, item := range list.items {
		positions = append(positions, c.addKeys(item)...)
	}
	return positions
}

// crossSets returns the unions of each set of a with each of b.
func (p *parser) crossSets(a, b [][]int) (sets [][]int) {
	if p.limitSets(len(a)*len(b), keysIn(a)*len(b)+keysIn(b)*len(a)); p.err != nil {
		return a
	}
	for _, x := range a {
		if len(b) > 1 {
			x = slices.Clip(x)
		}
		for _, y := range b {
			sets = append(sets, append(x, y...))
		}
	}
	return sets
}

func keysIn(sets [][]int) (n int) {
	for _, set := range sets {
		n += len(set)
	}
	return n
}

func (p *parser) limitSets(sets, keys int) {
	if sets > 1 {
		p.term()
	}
	if sets > maxGroupingSets || keys > maxGroupingKeys {
		p.stop(p.fail(p.tok.pos, errcode.StatementTooComplex, "too many grouping sets present (maximum %d)", maxGroupingSets))
	}
}

// groupingCall resolves GROUPING(…). groups.expand gives it its value.
func (r *resolver) groupingCall(x *call, sc *scope) expr {
	if len(x.args) > 31 {
		r.fail(x.pos, errcode.Code("54023"), "GROUPING must have fewer than 32 arguments")
	}
	if sc = aggregatingScope(x, sc); !r.beginAggregate(x, sc) {
		return x
	}
	for i, a := range x.args {
		x.args[i] = r.expr(a, sc)
	}
	sc.core.inside--
	x.typ, x.emit = pgtype.Of(pgtype.Int4), "grouping"
	return x
}

// groupingSets are the sets of a SELECT.
type groupingSets struct {
	count  int
	number expr              // of a row's set
	having map[string][]expr // by the SQL of a key, the numbers of the sets that have it
	empty  []expr            // the numbers of those without keys
}

func setsOf(c *selectCore) *groupingSets {
	s := &groupingSets{having: map[string][]expr{}}
	texts := make([]string, len(c.group))
	first := map[string]int{}
	same := make([]int, len(c.group)) // for each key, one position for all that equal it
	for i, e := range c.group {
		texts[i] = sqlOf(e)
		first[texts[i]] = cmp.Or(first[texts[i]], i+1)
		same[i] = first[texts[i]] - 1
	}
	seen := map[string]bool{}
	for _, set := range c.sets {
		keys := make([]int, len(set))
		for i, at := range set {
			keys[i] = same[at]
		}
		slices.Sort(keys)
		keys = slices.Compact(keys)
		name := fmt.Sprint(keys)
		if c.distinctSets && seen[name] {
			continue
		}
		number := integer(0, int64(s.count))
		seen[name], s.count = true, s.count+1
		for _, at := range keys {
			s.having[texts[at]] = append(s.having[texts[at]], number)
		}
		if len(keys) == 0 {
			s.empty = append(s.empty, number)
		}
	}
	return s
}

// always reports whether all sets have a key.
func (s *groupingSets) always(key string) bool { return len(s.having[key]) == s.count }

// choose returns an expression that is yes in the sets with the key, and no in the others. no can be nil.
func (s *groupingSets) choose(key string, yes, no expr) expr {
	if s.always(key) {
		return yes
	}
	return &caseExpr{node: *yes.base(), whens: []when{{&in{x: s.number, list: s.having[key]}, yes}}, other: no}
}

// expand rewrites a checked SELECT for its grouping sets and its calls of GROUPING.
func (g *groups) expand(c *selectCore) {
	s := g.sets
	var present expr
	if c.sets != nil {
		present = g.joinSets(c)
	}
	for _, x := range g.sc.core.calls {
		if x.emit != "grouping" {
			x.filter = allOf(present, x.filter)
			continue
		}
		var bits expr
		for i, a := range x.args {
			if !g.seen[sqlOf(a)] {
				g.r.fail(a.base().pos, errcode.GroupingError, "arguments to GROUPING must be grouping expressions of the associated query level")
			}
			bit := s.choose(sqlOf(a), integer(0, 0), integer(0, 1<<(len(x.args)-1-i)))
			bits = &binary{op: "+", l: cmp.Or(bits, expr(integer(0, 0))), r: bit}
		}
		c.replace(x, bits)
	}
	if c.sets == nil {
		return
	}
	masked := func(e expr) expr { return s.choose(sqlOf(e), &unreplaced{*e.base(), e}, nil) }
	for _, e := range g.keys {
		c.replace(e, masked(e))
	}
	var group []expr
	done := map[string]bool{}
	for _, e := range c.group {
		switch key := sqlOf(e); {
		case done[key]:
		case s.always(key):
			done[key], group = true, append(group, &emitCall{node: *e.base(), name: "coalesce", args: []expr{masked(e), &constant{}}})
		default: // the first expression puts a total after its groups
			null := &caseExpr{whens: []when{{&isTest{x: masked(e), what: "NULL"}, integer(0, 1)}}, other: integer(0, 0)}
			done[key], group = true, append(group, s.choose(key, null, integer(0, 2)), masked(e))
		}
	}
	c.group = append(group, s.number)
}

// joinSets joins the rows of a SELECT with the numbers of its sets. It returns the condition that is true for rows of the input.
func (g *groups) joinSets(c *selectCore) (present expr) {
	s := g.sets
	numbers := &query{values: &values{}, cols: []outColumn{{name: "column1", emit: "column1", typ: pgtype.Of(pgtype.Int4)}}}
	for n := range s.count {
		numbers.values.rows = append(numbers.values.rows, []expr{integer(0, int64(n))})
	}
	sets, number := g.r.derived(numbers)
	marker, one := g.r.derived(selection([]expr{integer(0, 1)}, nil, nil))
	s.number, present = number[0], &isTest{x: one[0], not: true, what: "NULL"}
	var input fromItem
	for _, f := range c.from {
		input = appendJoin(input, f)
	}
	all := &join{kind: "LEFT", left: sets, right: marker, on: c.where}
	if input != nil {
		all.right, all.on = &join{kind: "INNER", left: input, right: marker, on: c.where}, nil
	}
	c.from, c.where = []fromItem{all}, present
	if s.empty != nil {
		c.where = &logical{op: "OR", args: []expr{present, &in{x: s.number, list: s.empty}}}
	}
	return present
}

// appendJoin returns the join that a comma between two items of FROM stands for. left can be nil.
func appendJoin(left, right fromItem) fromItem {
	if left == nil {
		return right
	}
	if j, ok := right.(*join); ok && !outerRight(j) { // without parentheses, LATERAL can use left
		chain := *j
		chain.left = appendJoin(left, j.left)
		return &chain
	}
	return &join{kind: "INNER", left: left, right: right}
}
