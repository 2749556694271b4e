package sqlplan

import (
	"cmp"

	"github.com/quorate/quorate/internal/errcode"
)

// Some translations write an operand several times, so nesting them multiplies the SQL. The resolver measures nested expressions as it
// goes, and refuses the statement before anything walks through all the copies.

const (
	// maxSQLBytes is SQLite's limit for a statement. The printer stops there.
	maxSQLBytes = 16 << 20
	// An expression can take expressionBytes, and bytesPerByte for each byte of the statement.
	expressionBytes = 512 << 10
	bytesPerByte    = 16
	// measuredHeight is the nesting from which expressions are measured.
	measuredHeight = 4
)

// Planning takes quadratic time for the columns and constraints of a table, and for the actions of ALTER TABLE.
const (
	maxTableElements = 1600
	maxAlterActions  = 400
)

// sizes are what the resolver has measured.
type sizes struct {
	height int // of the highest operand so far
	bytes  map[expr]int
}

// expr resolves an expression in a scope and returns the expression that replaces it.
func (r *resolver) expr(e expr, sc *scope) expr {
	siblings := r.sizes.height
	r.sizes.height = 0
	e = r.unmeasured(e, sc)
	if r.sizes.height++; r.sizes.height >= measuredHeight && r.err == nil {
		r.measure(e)
	}
	r.sizes.height = max(r.sizes.height, siblings)
	return e
}

func (r *resolver) measure(e expr) {
	if r.sizes.bytes == nil {
		r.sizes.bytes = map[expr]int{}
	}
	p := printer{measured: r.sizes.bytes, most: expressionBytes + bytesPerByte*len(r.src)}
	p.expr(e)
	if r.sizes.bytes[e] = len(p.buf) + p.skipped; p.full() {
		r.tooComplex(e.base().pos)
	}
}

func (r *resolver) tooComplex(pos int) {
	r.fail(pos, errcode.StatementTooComplex, "statement is too complex").WithHint("Split it into several statements, or nest it less deeply.")
}

// full reports whether the printer has written more than it may.
func (p *printer) full() bool { return len(p.buf)+p.skipped > cmp.Or(p.most, maxSQLBytes) }

// skips reports whether an expression is left out, because the printer is full or only needs its size.
func (p *printer) skips(e expr) bool {
	size, known := p.measured[e]
	p.skipped += size
	return known || p.full()
}
