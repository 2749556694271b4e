package sqlplan

import (
	"cmp"
	"slices"

	"github.com/quorate/quorate/internal/errcode"
	"github.com/quorate/quorate/internal/feature"
	"github.com/quorate/quorate/internal/value"
)

// One statement of PostgreSQL can take several of SQLite: these are its parts (Plan.Parts). They stand one after the other in
// a command, and a client sees one result.

// inParts returns the plan of a statement that is executed as several.
func (r *resolver) inParts(tag string, parts []*Plan) *Plan {
	whole := &Plan{Kind: Write, Tag: tag, Params: r.params, Session: r.sessions}
	for _, p := range parts {
		if len(p.Parts) > 0 {
			whole.Parts = append(whole.Parts, p.Parts...)
		} else {
			whole.Parts = append(whole.Parts, p)
		}
		whole.Schema = whole.Schema || p.Schema
		whole.Warnings = append(whole.Warnings, p.Warnings...)
		whole.edits = append(whole.edits, p.edits...)
		if p.routines != nil {
			whole.routines = p.routines
		}
		if p.types != nil {
			whole.types = p.types
		}
		whole.namespaces = cmp.Or(p.namespaces, whole.namespaces)
		if whole.ScanOrder == "" {
			whole.ScanOrder = p.ScanOrder
		}
	}
	if some := slices.DeleteFunc(slices.Clone(whole.Parts), func(p *Plan) bool { return p.SQL == noRows }); len(some) > 0 {
		whole.Parts = some
	} else if len(whole.Parts) > 0 {
		whole.Parts = whole.Parts[:1]
	}
	if len(whole.Parts) != 1 {
		return whole
	}
	only := *whole.Parts[0]
	only.Tag, only.Warnings = tag, whole.Warnings
	only.edits, only.types = whole.edits, whole.types
	only.namespaces = whole.namespaces
	only.routines = whole.routines
	return &only
}

// allKnow refuses what needs feature.ClockReset until all members know it.
func (r *resolver) allKnow(pos int, what string) bool {
	if r.schema.Level >= feature.ClockReset {
		return true
	}
	r.fail(pos, errcode.FeatureNotSupported, "%s cannot be used yet: not all members of the cluster support it", what).
		WithHint("Finish the rolling upgrade; quorate status says which members hold it back.")
	return false
}

// Parts returns the statements that SQLite executes, in their order.
func (b Bound) Parts() []Bound {
	if len(b.Plan.Parts) == 0 {
		return []Bound{b}
	}
	parts := make([]Bound, len(b.Plan.Parts))
	for i, p := range b.Plan.Parts {
		parts[i].Plan, parts[i].Session = p, b.Session
		if len(p.Params)+len(p.Session) > 0 {
			parts[i].Args = b.Args
		}
	}
	return parts
}

// JoinResults returns the results of statements whose parts have the given ones. After a failure, that of the failed statement is
// left out with the following ones.
func JoinResults(statements []Bound, results []value.Result) []value.Result {
	if !slices.ContainsFunc(statements, func(b Bound) bool { return b.Plan.Parts != nil }) {
		return results
	}
	joined := make([]value.Result, 0, len(statements))
	for i := range statements {
		n := max(len(statements[i].Plan.Parts), 1)
		if len(results) < n {
			break
		}
		result := results[0]
		for _, part := range results[1:n] {
			result.Affected += part.Affected
			result.Numbers = part.Numbers
		}
		joined, results = append(joined, result), results[n:]
	}
	return joined
}
