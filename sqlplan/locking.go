package sqlplan

import (
	"slices"
	"strings"

	"github.com/quorate/quorate/internal/errcode"
	"github.com/quorate/quorate/sqlplan/pgtype"
)

// Locking says how a SELECT with FOR UPDATE or a similar clause locks rows.
type Locking struct {
	// SQL is the query without LIMIT and OFFSET. Its columns are those of the result, and after them the keys of Tables.
	// Like Bounds it has the parameters of Plan.SQL under the same numbers, but may not use the last ones.
	SQL string
	// Tables are the tables with rows to lock. There are none if the query only reads system catalogues or functions.
	Tables []LockedTable
	// Bounds is a query of one row with the values of LIMIT and OFFSET, or "" if there are neither. Values that are NULL or
	// negative do not limit the result.
	Bounds string
	Wait   WaitPolicy
	// Refused is the message with which an interactive transaction must refuse the statement (0A000), or "". If it is set,
	// the other fields are not.
	Refused string
}

func (l *Locking) bytes() int { return len(l.SQL) + len(l.Bounds) }

// LockedTable is a table in Locking. A table that the query reads twice is there twice.
type LockedTable struct {
	Name     string // as in the schema
	Strength LockStrength
	// Key is the number of its key columns in Locking.SQL: one for the rowid, or those of the primary key of a WITHOUT
	// ROWID table, in the key's order. If all are NULL, an outer join has found no row.
	Key int
}

// LockStrength is the strength of a row lock.
type LockStrength uint8

// The strengths of row locks, the weakest first.
const (
	KeyShare LockStrength = iota + 1
	Share
	NoKeyUpdate
	Update
)

// String returns the clause that asks for the lock.
func (s LockStrength) String() string {
	return [...]string{"", "FOR KEY SHARE", "FOR SHARE", "FOR NO KEY UPDATE", "FOR UPDATE"}[s]
}

// WaitPolicy says what happens to rows that others have locked.
type WaitPolicy uint8

// The policies. If clauses differ about a table, the last of them applies.
const (
	Wait       WaitPolicy = iota
	SkipLocked            // leave them out of the result
	NoWait                // fail
)

// lockingClause is FOR UPDATE or a similar clause.
type lockingClause struct {
	rowLock
	of []nameAt // nil: all tables
}

// rowLock is how the rows of a table are locked. Without a strength they are not.
type rowLock struct {
	strength LockStrength
	wait     WaitPolicy
}

// locking reads a locking clause after FOR (PostgreSQL manual, SELECT, The Locking Clause).
func (p *parser) locking() lockingClause {
	var c lockingClause
	switch {
	case p.accept("update"):
		c.strength = Update
	case p.accept("share"):
		c.strength = Share
	case p.accept("no"):
		p.expect("key", "update")
		c.strength = NoKeyUpdate
	default:
		p.expect("key", "share")
		c.strength = KeyShare
	}
	if p.accept("of") {
		c.of = commaList(p, p.nameAt)
		if p.isOp(".") {
			p.stop(p.fail(c.of[len(c.of)-1].pos, errcode.SyntaxError, "%s must specify unqualified relation names", c.strength))
		}
	}
	switch {
	case p.accept("nowait"):
		c.wait = NoWait
	case p.accept("skip"):
		p.expect("locked")
		c.wait = SkipLocked
	}
	return c
}

// names reports whether the clause locks an item of its query's FROM by name.
func (c *lockingClause) names(item *rangeItem) bool {
	return slices.ContainsFunc(c.of, func(n nameAt) bool { return sameName(n.name, item.name) })
}

// checkLocked checks that the tables of a query's locking clauses are in its FROM.
func (r *resolver) checkLocked(q *query, sc *scope) {
	for _, c := range q.locking {
		for _, n := range c.of {
			if i := slices.IndexFunc(sc.items, func(item *rangeItem) bool { return sameName(n.name, item.name) }); i < 0 {
				r.fail(n.pos, errcode.UndefinedTable, "relation \"%s\" in %s clause not found in FROM clause", n.name, c.strength)
			} else if sc.items[i].emit == "" {
				r.fail(n.pos, errcode.FeatureNotSupported, "%s cannot be applied to a join", c.strength)
			}
		}
	}
}

// lockFinder finds the rows that a resolved query locks.
type lockFinder struct {
	tables  []LockedTable
	wait    WaitPolicy // for all tables
	refused string     // why they cannot be locked
}

// refusedLocking returns the Locking of a query that an interactive transaction refuses.
func refusedLocking(q *query, message string) *Locking {
	var clause LockStrength
	if q.locking != nil {
		clause = q.locking[0].strength
	}
	return &Locking{Refused: clause.String() + " " + message}
}

// findLocks returns a Locking without its SQL, and the query for that, or nil if the Locking is refused.
func findLocks(q *query) (*Locking, *query) {
	f := &lockFinder{}
	unlimited := *q
	unlimited.limit, unlimited.offset = nil, nil
	found := f.query(&unlimited, rowLock{})
	if f.refused != "" {
		return refusedLocking(q, f.refused), nil
	}
	return &Locking{Tables: f.tables, Wait: f.wait}, found
}

// writeLocking returns l with its SQL and Bounds, or a refused Locking. found is the query that findLocks returned for q.
// The SQL can use the results of picks. If it needs those of other locking queries, these are returned as inner.
func (r *resolver) writeLocking(l *Locking, found, q *query, picks []*query) (_ *Locking, inner []*query) {
	bounded := *q
	var outer []*cte // queries of a WITH around q, which become a part of the SQL
	for {
		refs, all := newReferences(), slices.Clip(picks)
		l.SQL = r.print(func(p *printer) {
			p.refs, p.picks = refs, &all
			p.query(found, false)
		})
		if q.limit != nil || q.offset != nil {
			l.Bounds = r.print(func(p *printer) {
				p.refs, p.picks = refs, &all
				p.bounds(&bounded)
			})
		}
		more := missing(refs.ctes)
		outer = append(outer, more...)
		switch {
		case len(missing(refs.items)) > 0:
			return refusedLocking(q, "of a subquery that uses columns from outside is not supported in a transaction"), nil
		case len(more) == 0:
			return l, all[len(picks):]
		case slices.ContainsFunc(more, func(c *cte) bool { return c.change != nil }):
			return refusedLocking(q, "of a query that reads a data-modifying WITH query is not supported"), nil
		case slices.ContainsFunc(more, func(c *cte) bool { return c.volatile && c.query.locking == nil }): // other parts could read another result
			return refusedLocking(q, "of a query that reads a WITH query is not supported in a transaction with volatile functions"), nil
		}
		w := outer[0].with.only(outer)
		if q.with != nil || len(w.ctes) < len(outer) {
			return refusedLocking(q, "of a query that reads from several WITH clauses is not supported in a transaction"), nil
		}
		found.with, bounded.with = w, w
	}
}

// only returns a WITH with those of its queries that are in list.
func (w *with) only(list []*cte) *with {
	kept := &with{recursive: w.recursive}
	for _, c := range w.ctes {
		if slices.Contains(list, c) {
			kept.ctes = append(kept.ctes, c)
		}
	}
	return kept
}

// refuse says why the rows cannot be locked, unless there is a reason already.
func (f *lockFinder) refuse(message string) {
	if f.refused == "" {
		f.refused = message
	}
}

// query returns a copy of a query that has the keys of its locked rows after its columns. around is how the query around
// it locks them.
func (f *lockFinder) query(q *query, around rowLock) *query {
	before := len(f.tables)
	if q.set != nil {
		found, set := *q, *q.set
		found.set = &set
		set.left, set.right = f.query(set.left, around), f.query(set.right, around)
		if len(f.tables) > before {
			f.refuse("is not allowed with UNION/INTERSECT/EXCEPT")
		}
		return &found
	}
	if q.core == nil {
		return q
	}
	found, core := *q, *q.core
	found.core, found.locking = &core, nil
	core.from = nil
	core.items, found.cols = slices.Clone(core.items), slices.Clone(q.cols)
	used := names{}
	for _, c := range q.cols {
		used[strings.ToLower(c.emit)] = 1
	}
	for _, item := range q.core.from {
		item, keys := f.fromItem(item, q, around)
		core.from = append(core.from, item)
		for _, key := range keys {
			core.items = append(core.items, selectItem{x: key})
			found.cols = append(found.cols, outColumn{name: "key", emit: used.unique("key"), typ: key.typ})
		}
	}
	if len(f.tables) == before {
		return &found
	}
	switch {
	case core.distinct, core.on != nil:
		f.refuse("is not allowed with DISTINCT clause")
	case core.group != nil:
		f.refuse("is not allowed with GROUP BY clause")
	case core.having != nil:
		f.refuse("is not allowed with HAVING clause")
	case core.aggregated:
		f.refuse("is not allowed with aggregate functions")
	case f.wait == SkipLocked && (q.limit != nil || q.offset != nil):
		f.refuse("SKIP LOCKED of a subquery with LIMIT or OFFSET is not supported in a transaction")
	}
	return &found
}

// fromItem returns a copy of an item of q's FROM that has the keys of its locked rows, and references to those.
func (f *lockFinder) fromItem(item fromItem, q *query, around rowLock) (fromItem, []*columnRef) {
	switch x := item.(type) {
	case *tableRef:
		if x.cte != nil {
			if slices.ContainsFunc(q.locking, func(c lockingClause) bool { return c.names(x.item) }) {
				f.refuse("cannot be applied to a WITH query")
			}
			return x, nil
		}
		return x, f.table(x.item, lockOf(x.item, q, around))
	case *subqueryRef:
		found := *x
		found.sub = f.query(x.sub, lockOf(x.item, q, around))
		var keys []*columnRef
		for _, c := range found.sub.cols[len(x.sub.cols):] {
			keys = append(keys, x.item.ref(&rangeColumn{emit: c.emit, typ: c.typ}, x.pos))
		}
		return &found, keys
	case *setRef:
		if rows, ok := x.arrays[0].(*packedRows); ok {
			return f.lateral(x, rows, lockOf(x.item, q, around))
		}
	case *join:
		found := *x
		var left, right []*columnRef
		found.left, left = f.fromItem(x.left, q, around)
		found.right, right = f.fromItem(x.right, q, around)
		return &found, append(left, right...)
	}
	return item, nil
}

// lateral is fromItem for LATERAL, whose rows are arrays.
func (f *lockFinder) lateral(x *setRef, rows *packedRows, lock rowLock) (fromItem, []*columnRef) {
	packed := *rows
	packed.sub = f.query(rows.sub, lock)
	found := &setRef{arrays: slices.Clone(x.arrays), item: x.item}
	found.arrays[0] = &packed
	var keys []*columnRef
	for i, c := range packed.sub.cols[len(rows.sub.cols):] {
		if class := storageClass(c.typ.OID); class != "INTEGER" && class != "TEXT" {
			f.refuse("of a LATERAL query is not supported in a transaction for a key of this type")
		}
		set := &setColumn{set: found, column: len(rows.sub.cols) + i}
		keys = append(keys, x.item.ref(&rangeColumn{typ: c.typ, set: set}, rows.pos))
	}
	return found, keys
}

// lockOf returns how q locks the rows of an item of its FROM.
func lockOf(item *rangeItem, q *query, lock rowLock) rowLock {
	for _, c := range q.locking {
		if c.of == nil || c.names(item) {
			lock.strength, lock.wait = max(lock.strength, c.strength), max(lock.wait, c.wait)
		}
	}
	return lock
}

// table adds a table, and returns references to its key.
func (f *lockFinder) table(item *rangeItem, lock rowLock) []*columnRef {
	rel := item.relation
	if lock.strength == 0 || rel.Catalog || systemName(rel.Name) {
		return nil
	}
	if rel.Kind != Table {
		f.refuse("of a view or a full text index is not supported in a transaction")
		return nil
	}
	var keys []*columnRef
	if rel.WithoutRowid {
		for n := 1; ; n++ {
			i := slices.IndexFunc(rel.Columns, func(c Column) bool { return c.PrimaryKey == n })
			if i < 0 {
				break
			}
			keys = append(keys, item.ref(&item.columns[i], 0))
		}
	} else if name := item.rowidName(); name != "" {
		keys = []*columnRef{item.ref(&rangeColumn{emit: name, typ: pgtype.Of(pgtype.Int8)}, 0)}
	} else {
		f.refuse("of a table with columns called rowid, _rowid_ and oid is not supported in a transaction")
	}
	if len(f.tables) > 0 && f.wait != lock.wait {
		f.refuse("with different NOWAIT or SKIP LOCKED options for its tables is not supported in a transaction")
	}
	f.wait = lock.wait
	f.tables = append(f.tables, LockedTable{Name: rel.Name, Strength: lock.strength, Key: len(keys)})
	return keys
}

// bounds writes Locking.Bounds.
func (p *printer) bounds(q *query) {
	p.with(q.with)
	p.w("SELECT ")
	writeList(p, []expr{q.limit, q.offset}, func(e expr) {
		if e == nil {
			p.w("NULL")
			return
		}
		p.expr(e)
	})
}
