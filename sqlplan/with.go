package sqlplan

import (
	"slices"

	"github.com/quorate/quorate/internal/errcode"
	"github.com/quorate/quorate/sqlplan/pgtype"
)

type with struct {
	recursive bool
	ctes      []*cte
	top       bool // it belongs to the statement itself, and can change data
}

// cte is a query of a WITH.
type cte struct {
	pos          int
	name         string
	columns      []string
	materialized string // "", MATERIALIZED, NOT MATERIALIZED
	query        *query
	change       statement // INSERT, UPDATE or DELETE in place of query
	traversals   []traversal

	// Set by the resolver:
	emit      string // its name in SQLite's SQL
	cols      []rangeColumn
	with      *with  // that it is in
	volatile  bool   // executing it twice could give other rows, or do something twice
	resolve   func() // nil once it was called
	resolving bool
	waiting   bool // for another query of its WITH to be resolved
	selfReads int
}

// maxWithQueries limits the queries of one WITH. Looking up their names takes quadratic time, also in SQLite.
const maxWithQueries = 2000

func (p *parser) with() *with {
	w := &with{}
	p.expect("with")
	w.recursive = p.accept("recursive")
	w.ctes = commaList(p, p.withQuery)
	if len(w.ctes) > maxWithQueries && !p.stored {
		p.stop(p.fail(w.ctes[maxWithQueries].pos, errcode.StatementTooComplex, "a WITH can have at most %d queries", maxWithQueries))
	}
	return w
}

func (p *parser) withQuery() *cte {
	p.enter()
	defer p.leave()
	at := p.nameAt()
	c := &cte{pos: at.pos, name: at.name}
	if p.isOp("(") {
		c.columns = plain(p.names())
	}
	p.expect("as")
	switch {
	case p.accept("materialized"):
		c.materialized = "MATERIALIZED"
	case p.accept2("not", "materialized"):
		c.materialized = "NOT MATERIALIZED"
	}
	p.expectOp("(")
	var own *with
	if p.is("with") {
		own = p.with()
	}
	if p.is("merge") {
		p.unsupported(p.tok.pos, "MERGE in a WITH query")
	}
	if c.change = p.changeAfter(own); c.change == nil {
		c.query = p.queryAfterWith(own)
	} else if p.stored {
		p.unexpected()
	}
	p.expectOp(")")
	c.traversals = p.traversals()
	return c
}

// recursiveView reads CREATE RECURSIVE VIEW as a view of a recursive query with its name.
func (p *parser) recursiveView(replace bool) statement {
	s := p.createView(replace).(*createView)
	at := s.target.pos
	if s.columns == nil {
		p.stop(p.fail(at, errcode.SyntaxError, "a recursive view needs the names of its columns"))
	}
	c := &cte{pos: at, name: s.target.name, columns: plain(s.columns), query: s.query}
	s.query = wrapQuery(s.query)
	s.query.with, s.query.core.from[0] = &with{recursive: true, ctes: []*cte{c}}, &tableRef{pos: at, name: c.name}
	return s
}

// changeAfter reads INSERT, UPDATE or DELETE after its WITH. It returns nil if none begins here.
func (p *parser) changeAfter(w *with) statement {
	switch {
	case p.is("insert"):
		return p.insert(w)
	case p.is("update"):
		return p.update(w)
	case p.is("delete"):
		return p.delete(w)
	}
	return nil
}

// with resolves the queries of a WITH and adds them to r.ctes. The returned function removes them.
func (r *resolver) with(w *with, outer *scope) (restore func()) {
	if w == nil {
		return func() {}
	}
	saved := r.ctes
	all := saved
	for _, c := range w.ctes {
		c.with, c.emit = w, c.name
		other := all.find(c.name)
		if other != nil && other.with == w {
			r.fail(c.pos, errcode.DuplicateAlias, "WITH query name \"%s\" specified more than once", c.name)
		}
		// In SQLite the name would hide the other one in the whole WITH.
		if other != nil || r.schema.Relations[FoldName(c.name)] != nil {
			c.emit = r.ownName(c.name)
		}
		visible := all
		c.resolve = func() {
			if w.recursive {
				visible = all
			}
			before := r.ctes
			r.ctes, c.resolve = visible, nil
			r.withQuery(c, outer)
			r.ctes = before
		}
		all = &cteScope{all, c}
	}
	for _, c := range w.ctes {
		if c.resolve != nil {
			c.resolve()
		}
	}
	r.ctes = all
	return func() { r.ctes = saved }
}

func (s *cteScope) find(name string) *cte {
	for ; s != nil; s = s.parent {
		if sameName(s.cte.name, name) {
			return s.cte
		}
	}
	return nil
}

func (r *resolver) withQuery(c *cte, outer *scope) {
	volatile, acts, randoms := r.volatile, r.acts, r.randoms
	r.volatile, r.acts, c.resolving = false, false, true
	switch {
	case r.err != nil:
	case c.change != nil && !c.with.top:
		r.fail(c.pos, errcode.FeatureNotSupported, "WITH clause containing a data-modifying statement must be at the top level")
	case c.change != nil:
		if cols, _ := r.change(c.change); cols != nil {
			r.cteColumns(c, cols)
		}
	case c.with.recursive && c.query.set != nil && c.query.set.op == "UNION":
		r.recursive(c, outer)
	default:
		r.cteColumns(c, r.query(c.query, outer))
	}
	for _, t := range c.traversals {
		r.traverse(c, t)
	}
	c.volatile = r.volatile || r.acts
	if (r.acts || r.randoms > randoms && r.stored == "") && c.selfReads == 0 {
		c.materialized = "MATERIALIZED"
	}
	r.volatile, r.acts, c.resolving = r.volatile || volatile, r.acts || acts, false
}

const invalidRecursion = errcode.Code("42P19")

// readable reports whether FROM can read a WITH query here. It resolves a later query of a WITH RECURSIVE.
func (r *resolver) readable(c *cte, pos int) bool {
	if c.resolve != nil {
		i := slices.IndexFunc(c.with.ctes, func(c *cte) bool { return c.resolving && !c.waiting })
		c.with.ctes[i].waiting = true
		c.resolve()
		c.with.ctes[i].waiting = false
	}
	switch {
	case c.waiting:
		r.fail(c.pos, errcode.FeatureNotSupported, "mutual recursion between WITH items is not implemented")
	case c.resolving && c.change != nil:
		r.fail(c.pos, invalidRecursion, "recursive query \"%s\" must not contain data-modifying statements", c.name)
	case c.resolving && (c.query.set == nil || c.query.set.op != "UNION"):
		r.fail(c.pos, invalidRecursion, "recursive query \"%s\" does not have the form non-recursive-term UNION [ALL] recursive-term", c.name)
	case c.resolving && c.cols == nil:
		r.misplacedRecursion(c, pos, "within its non-recursive term")
	case c.resolving:
		if c.selfReads++; c.selfReads > 1 {
			r.misplacedRecursion(c, pos, "more than once")
		}
	case c.cols == nil:
		r.fail(pos, errcode.FeatureNotSupported, "WITH query \"%s\" does not have a RETURNING clause", c.name)
	}
	return r.err == nil
}

func (r *resolver) misplacedRecursion(c *cte, pos int, where string) {
	r.fail(pos, invalidRecursion, "recursive reference to query \"%s\" must not appear %s", c.name, where)
}

// recursive resolves a UNION in WITH RECURSIVE. Its first part gives the columns their types, so that the second part
// can read from the query itself.
func (r *resolver) recursive(c *cte, outer *scope) {
	set, own := c.query.set, c.query.with
	defer r.with(own, outer)()
	first := slices.Clone(r.query(set.left, outer))
	for i := range first {
		if first[i].typ.OID == pgtype.Unknown {
			first[i].typ = pgtype.Of(pgtype.Text)
		}
		first[i].typ.Mod, first[i].notNull = -1, false // the second part may differ in them
	}
	r.cteColumns(c, first)
	c.query.with = nil
	r.query(c.query, outer)
	c.query.with = own
	if r.err != nil || c.selfReads == 0 {
		r.cteColumns(c, c.query.cols)
		return
	}
	r.checkRecursiveTerm(c, set.right)
	for i, col := range c.query.cols {
		if c.cols[i].typ.OID != 0 && col.typ.OID != c.cols[i].typ.OID {
			r.fail(c.pos, errcode.DatatypeMismatch, "recursive query \"%s\" column %d has type %s in non-recursive term but type %s overall",
				c.name, i+1, formatType(c.cols[i].typ), formatType(col.typ)).
				WithHint("Cast the output of the non-recursive term to the correct type.")
			return
		}
	}
}

// checkRecursiveTerm checks where the second part of a recursive query reads the query. SQLite allows only its own FROM.
func (r *resolver) checkRecursiveTerm(c *cte, term *query) {
	direct, nested := false, term.core == nil || term.with != nil || term.order != nil || term.limit != nil || term.offset != nil || term.core.on != nil
	if !nested {
		eachFromItem(term.core.from, func(f fromItem) {
			if t, ok := f.(*tableRef); ok && t.cte == c {
				direct = true
			}
		})
	}
	switch {
	case direct && term.core.aggregated:
		r.fail(term.pos, invalidRecursion, "aggregate functions are not allowed in a recursive query's recursive term")
	case direct:
	case nested || slices.Contains(missing(r.references(func(p *printer) { p.from(term.core.from) }).ctes), c):
		r.unsupported(term.pos, "a recursive reference to query \"%s\" in a nested query", c.name).
			WithHint("Name it in the FROM that follows UNION.")
	default:
		r.misplacedRecursion(c, term.pos, "within a subquery")
	}
}

// eachFromItem calls visit for the items of a FROM, with the sides of joins in place of these.
func eachFromItem(list []fromItem, visit func(fromItem)) {
	for _, f := range list {
		if j, ok := f.(*join); ok {
			eachFromItem([]fromItem{j.left, j.right}, visit)
		} else {
			visit(f)
		}
	}
}
