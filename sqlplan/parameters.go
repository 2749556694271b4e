package sqlplan

import (
	"slices"
	"strconv"

	"github.com/quorate/quorate/internal/value"
)

// SQLite has at most 32,766 parameters, and PostgreSQL 65,535. So those after directParams are packed into BLOBs, from which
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
	args := slices.Clone(params[:directParams])
	for chunk := range slices.Chunk(params[directParams:], packedParams) {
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
	blob := func(n int) int { return directParams + 1 + (n-directParams-1)/packedParams }
	switch {
	case n <= directParams || p.args <= directParams:
		p.w("?", strconv.Itoa(n))
	case n > p.args:
		p.w("?", strconv.Itoa(blob(p.args)+n-p.args))
	default:
		p.w("q_parameter(?", strconv.Itoa(blob(n)), ", ", strconv.Itoa((n-directParams-1)%packedParams), ")")
	}
}
