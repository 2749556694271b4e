package sqlplan

import (
	"github.com/quorate/quorate/sqlplan/pgtype"
)

// NoColumn is the hidden column of a table without columns, which SQLite does not allow.
const NoColumn = "quorate no column"

func noColumnDef(pos int) columnDef {
	return columnDef{nameAt: nameAt{pos, NoColumn}, typ: pgtype.Type{Mod: -1}}
}

// keepColumn plans to add NoColumn before the last column of a table is dropped.
func (r *resolver) keepColumn(rel *Relation, a *alterAction) []*Plan {
	if r.err != nil || a.kind != "DROP" || len(rel.Columns) > 1 || rel.column(a.name.name) < 0 || !r.allKnow(a.pos, "a table without columns") {
		return nil
	}
	return []*Plan{r.addColumn(rel, &alterAction{column: noColumnDef(a.pos)})}
}

// dropNoColumn plans to drop NoColumn if a table has other columns now.
func (r *resolver) dropNoColumn(rel *Relation) []*Plan {
	if r.err != nil || rel == nil || len(rel.Columns) == 1 || rel.column(NoColumn) < 0 {
		return nil
	}
	return []*Plan{r.sparingViews(r.dropColumn(rel, &alterAction{name: nameAt{name: NoColumn}}))}
}
