package sqlplan

import (
	"encoding/hex"
	"fmt"
	"slices"

	"github.com/quorate/quorate/internal/value"
)

// references are what SQL refers to.
type references struct {
	// Whether the SQL has the item in a FROM, or the query in a WITH. If not, it only uses them.
	items map[*rangeItem]bool
	ctes  map[*cte]bool
	// The columns that the SQL uses, by item.
	columns map[*rangeItem][]*rangeColumn
}

func newReferences() *references {
	return &references{items: map[*rangeItem]bool{}, ctes: map[*cte]bool{}, columns: map[*rangeItem][]*rangeColumn{}}
}

// references returns what SQL refers to.
func (r *resolver) references(write func(*printer)) *references {
	p := &printer{refs: newReferences()}
	if write(p); p.full() {
		r.tooComplex(0)
	}
	return p.refs
}

// relations returns the tables and views that the SQL has in a FROM.
func (refs *references) relations() (list []*Relation) {
	for item, inFrom := range refs.items {
		if inFrom && item.relation != nil {
			list = append(list, item.relation)
		}
	}
	return list
}

// item notes that the SQL has a column of an item, or has the item in a FROM.
func (refs *references) item(item *rangeItem, inFrom bool) {
	if refs != nil && item != nil {
		refs.items[item] = refs.items[item] || inFrom
	}
}

// column notes that the SQL uses a column.
func (refs *references) column(x *columnRef) {
	if refs != nil && x.from != nil && x.col != nil {
		refs.columns[x.from] = append(refs.columns[x.from], x.col)
	}
}

// cte notes that the SQL reads a query of a WITH, or defines it.
func (refs *references) cte(c *cte, defined bool) {
	if refs != nil {
		refs.ctes[c] = refs.ctes[c] || defined
	}
}

// missing returns what the SQL uses but does not have.
func missing[K comparable](used map[K]bool) []K {
	var keys []K
	for key, defined := range used {
		if !defined {
			keys = append(keys, key)
		}
	}
	return keys
}

// pick sets Plan.Picks and PickedSQL. write writes Plan.SQL.
func (r *resolver) pick(plan *Plan, write func(*printer)) {
	var picks []*query
	if picks, plan.Picks = r.findPicks(write); picks != nil {
		plan.PickedSQL = r.printPicked(picks, write)
	}
}

// findPicks returns the locking queries in SQL, each after those that it reads, and Plan.Picks. If that is refused, there are none.
func (r *resolver) findPicks(write func(*printer)) (picks []*query, lockings []*Locking) {
	if !r.locking || r.err != nil {
		return nil, nil
	}
	var refused *Locking
	var add func(list []*query, depth int)
	add = func(list []*query, depth int) {
		for _, q := range list {
			for refused == nil && !slices.Contains(picks, q) {
				l, found := findLocks(q)
				var inner []*query
				if found != nil {
					l, inner = r.writeLocking(l, found, q, picks)
				}
				switch {
				case r.affinity: // the columns of json_each have none
					refused = refusedLocking(q, "in a statement that compares values without a type is not supported in a transaction")
				case depth == maxPickDepth:
					refused = refusedLocking(q, "in recursive or deeply nested queries is not supported in a transaction")
				case l.Refused != "":
					refused = l
				case len(inner) > 0:
					add(inner, depth+1)
				default:
					picks, lockings = append(picks, q), append(lockings, l)
				}
			}
		}
	}
	var outermost []*query
	r.print(func(p *printer) {
		p.picks = &outermost
		write(p)
	})
	if add(outermost, 0); refused != nil {
		return nil, []*Locking{refused}
	}
	return picks, lockings
}

const maxPickDepth = 16

// printPicked returns SQL in which arguments stand for the results of picks.
func (r *resolver) printPicked(picks []*query, write func(*printer)) string {
	return r.print(func(p *printer) {
		p.picks = &picks
		write(p)
	})
}

// pickedColumn returns the SQL for a column of the rows that json_each reads from EncodePicked.
func pickedColumn(i int) string {
	return fmt.Sprintf("ifnull(unhex(json_extract(value, '$[%d][0]')), json_extract(value, '$[%d]'))", i, i)
}

// picked writes the result of a locking query, which is an argument made by EncodePicked.
func (p *printer) picked(q *query, aliases bool) {
	n := slices.Index(*p.picks, q)
	if n < 0 {
		n = len(*p.picks)
		*p.picks = append(*p.picks, q)
	}
	p.w("SELECT ")
	if len(q.cols) == 0 {
		p.w("NULL")
	}
	for i, c := range q.cols {
		if i > 0 {
			p.w(", ")
		}
		p.w(pickedColumn(i))
		if aliases {
			p.w(" AS ")
			p.name(c.emit)
		}
	}
	p.w(" FROM json_each(")
	p.parameter(p.args + len(p.sessions) + n + 1)
	p.w(")")
}

// EncodePicked returns the argument of Plan.PickedSQL for the result of one of Plan.Picks: those rows of Locking.SQL that
// are within Bounds and locked. They may still have the keys.
//
// It is a JSON array of rows. A BLOB is an array with its hexadecimal digits, so that it differs from a TEXT.
func EncodePicked(rows *value.Rows) value.Value {
	p := printer{buf: []byte("[")}
	cursor := rows.Cursor()
	for row := cursor.Next(); row != nil; row = cursor.Next() {
		if len(p.buf) > 1 {
			p.w(",")
		}
		p.w("[")
		for i, v := range row {
			if i > 0 {
				p.w(",")
			}
			p.json(v)
		}
		p.w("]")
	}
	p.w("]")
	return value.TextBytes(p.buf)
}

func (p *printer) json(v value.Value) {
	switch v.Kind() {
	case value.Null:
		p.w("null")
	case value.Text:
		p.w(`"`)
		for _, c := range v.Bytes() { // bytes that are not UTF-8 are kept
			if c < ' ' || c == '"' || c == '\\' {
				p.w(`\u00`)
				p.buf = hex.AppendEncode(p.buf, []byte{c})
				continue
			}
			p.buf = append(p.buf, c)
		}
		p.w(`"`)
	case value.Blob:
		p.w(`["`)
		p.buf = hex.AppendEncode(p.buf, v.Bytes())
		p.w(`"]`)
	default:
		p.value(v)
	}
}
