package sqlplan

import (
	"cmp"
	"slices"
	"strings"

	"github.com/quorate/quorate/internal/feature"
)

// renaming is a new name for a relation or, if column is set, for a column of it. SQLite corrects the declarations that have the old
// name. The planner must too, because later statements of the same command write them again.
type renaming struct{ relation, column, to string }

// follow adds the corrected declarations to the plan's edits.
func (n renaming) follow(s *Schema, plan *Plan) *Plan {
	affected := func(rel *Relation) bool {
		return slices.Contains(rel.references, FoldName(n.relation)) || rel.Kind == Index && n.column != "" && sameName(rel.Table, n.relation)
	}
	for _, rel := range s.After(plan).where(affected) {
		tokens := storedTokens(rel.sql)
		var sql strings.Builder
		from := 0
		for _, i := range n.places(rel.Kind, tokens) {
			if t := tokens[i]; t.isIdentifier() && sameName(t.text, cmp.Or(n.column, n.relation)) {
				sql.WriteString(rel.sql[from:t.pos] + quoteName(n.to))
				from = t.end
			}
		}
		next := copyOf(rel)
		next.ReadDeclaration(sql.String() + rel.sql[from:])
		if rel.Kind == View {
			s.renameInSource(rel, next, n)
		}
		plan.edits = append(plan.edits, edit{next.Name, next})
	}
	return plan
}

// places returns, in their order, the tokens of a declaration that mean what is renamed if they have its name.
func (n renaming) places(kind RelationKind, tokens []token) (places []int) {
	tables, aliases := fromNames(tokens), aliasesOf(n.relation, tokens)
	open := 0 // the parenthesis of the list around the token
	for i := 2; i < len(tokens)-1; i++ {
		if tokens[i].isOp("(") {
			open = i
		} else if tokens[i].isOp(")") && kind == Table {
			open = 0
		}
		is := false
		switch {
		case kind == Index:
			is = open > 0 && !tokens[i+1].isOp("(")
		case kind == Table && n.column == "":
			is = tokens[i-1].is("references")
		case kind == Table:
			is = open > 0 && tokens[open-2].is("references") && sameName(tokens[open-1].text, n.relation)
		case kind == View && n.column == "":
			_, is = slices.BinarySearch(tables, i)
			is = is || tokens[i+1].isOp(".")
		case kind == View:
			is = tokens[i-1].isOp(".") && aliases[FoldName(tokens[i-2].text)]
		}
		if is {
			places = append(places, i)
		}
	}
	return places
}

// aliasesOf returns the folded names that can qualify the columns of a relation in a query.
func aliasesOf(relation string, tokens []token) map[string]bool {
	aliases := map[string]bool{FoldName(relation): true}
	for _, i := range fromNames(tokens) {
		if sameName(tokens[i].text, relation) {
			if tokens[i+1].is("as") {
				i++
			}
			aliases[FoldName(tokens[i+1].text)] = true
		}
	}
	return aliases
}

// hasNestedJoin reports whether a view has a join in parentheses after another item of FROM.
func (rel *Relation) hasNestedJoin() bool {
	tokens := storedTokens(rel.sql)
	return slices.ContainsFunc(fromNames(tokens), func(i int) bool { return tokens[i-1].isOp("(") && !tokens[i-2].is("from") })
}

// sparingViews completes the plan of SQLite's RENAME or DROP COLUMN. These fail if any view has a nested join, whose columns SQLite does
// not find then. So such views return NULLs meanwhile. So do those whose written query changes.
func (r *resolver) sparingViews(plan *Plan) *Plan {
	if r.err != nil || r.schema.Level < feature.ClockReset || !plan.Schema {
		return plan
	}
	parts, after := []*Plan{plan}, r.schema.After(plan)
	spared := func(rel *Relation) bool {
		return rel.Kind == View && (rel.hasNestedJoin() || rel.sourceRemark() != after.find(rel.Name).sourceRemark())
	}
	for _, view := range r.schema.where(spared) {
		if len(view.Columns) == 0 { // a table of it is missing
			continue
		}
		empty := copyOf(view)
		empty.sql = "AS SELECT NULL" + strings.Repeat(", NULL", len(view.Columns)-1)
		parts = slices.Concat([]*Plan{r.redeclareView("", empty)}, parts, []*Plan{r.redeclareView("", after.find(view.Name))})
	}
	return r.inParts(plan.Tag, parts)
}
