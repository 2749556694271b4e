package sqlplan

import (
	"slices"
	"strconv"

	"github.com/quorate/quorate/internal/value"
)

// SQLite has at most 32,766 parameters, and PostgreSQL 65,535. So more than directParams are packed into BLOBs, from which
// q_parameter reads them. The session values follow.
const (
	maxParams    = 65535
	directParams = 32000
	packedParams = 64 // in one BLOB
)

// PackParameters returns the first of Bound.Args for the values of a plan's parameters.
func PackParameters(params []value.Value) []value.Value {
	if len(params) <= directParams {
		return params
	}
	var args []value.Value
	for chunk := range slices.Chunk(params, packedParams) {
		var packed []byte
		for _, v := range chunk {
			packed = v.Append(packed)
		}
		args = append(args, value.BlobBytes(packed))
	}
	return args
}

// parameter writes the argument with a number, which counts each of the user's parameters.
func (p *printer) parameter(n int) {
	blob := func(n int) int { return 1 + (n-1)/packedParams }
	switch {
	case p.args <= directParams:
		p.w("?", strconv.Itoa(n))
	case n > p.args:
		p.w("?", strconv.Itoa(blob(p.args)+n-p.args))
	default:
		p.w("q_parameter(?", strconv.Itoa(blob(n)), ", ", strconv.Itoa((n-1)%packedParams), ")")
	}
}
