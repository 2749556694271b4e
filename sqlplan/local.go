package sqlplan

import (
	"github.com/quorate/quorate/internal/errcode"
	"github.com/quorate/quorate/internal/feature"
)

// Only the client's node has the catalogues and the session. A statement that uses them and writes is executed there, in a
// transaction, and the others get its rows. DDL cannot use them, because every member executes it.

// everywhere reports whether all members execute what is being resolved, whatever it uses.
func (r *resolver) everywhere() bool {
	return r.write && (r.stored != "" || r.schema.Level < feature.ClockReset)
}

// onlyHere records that the statement uses what only this node has, and reports whether it may.
func (r *resolver) onlyHere(pos int, what string) bool {
	r.local = true
	switch {
	case r.stored != "":
		r.unsupported(pos, "%s in %s", what, r.stored)
	case r.everywhere():
		r.notYet(pos, what+" in a statement that writes")
	case r.write && r.localUse.name == "":
		r.localUse = nameAt{name: what, pos: pos}
	}
	return r.err == nil
}

// keepLocal completes the plan of a statement that writes, if it uses what only this node has.
func (r *resolver) keepLocal(plan *Plan) {
	if r.err != nil || r.localUse.name == "" {
		return
	}
	if plan.Schema || plan.Kind == CopyIn {
		r.fail(r.localUse.pos, errcode.FeatureNotSupported, "%s is not supported in this statement", r.localUse.name).
			WithHint("Ask for it first, and give the statement the answer.")
		return
	}
	for _, p := range append([]*Plan{plan}, plan.Parts...) {
		p.Local, p.Catalog, p.Calls, p.Database = true, r.catalog, p.Calls || r.calls, r.schema.path.database
	}
}
