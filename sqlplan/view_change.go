package sqlplan

import (
	"slices"
	"strings"

	"github.com/quorate/quorate/internal/errcode"
	"github.com/quorate/quorate/sqlplan/pgtype"
)

// SQLite can only create and drop views. The state machine changes their declarations and names in place, so that they keep their
// object ids, triggers and comments.

// definitionPart returns a part of a plan that changes the schema.
func definitionPart(sql string, types ...TypeChange) *Plan {
	return &Plan{Kind: Write, SQL: sql, Schema: true, Types: types}
}

// viewOptions reads WITH (…) of a view. Those that it accepts have no effect, because all users are superusers.
func (p *parser) viewOptions() {
	p.expectOp("(")
	for more := true; more; more = p.acceptOp(",") {
		option, given := p.nameAt(), "true"
		if p.acceptOp("=") {
			given = p.settingItem()
		}
		switch _, err := pgtype.ParseText(boolType(), []byte(given), nil); {
		case option.name == "check_option":
			p.unsupported(option.pos, "the option check_option").WithHint("Give the table a CHECK.")
		case option.name != "security_barrier" && option.name != "security_invoker":
			p.stop(p.fail(option.pos, errcode.InvalidParameterValue, "unrecognized parameter \"%s\"", option.name))
		case err != nil:
			p.stop(p.fail(option.pos, errcode.InvalidParameterValue, "invalid value for boolean option \"%s\": %s", option.name, given))
		}
	}
	p.expectOp(")")
}

// columnNames returns the names of the columns as a list in SQL.
func (rel *Relation) columnNames() string {
	p := &printer{}
	writeList(p, rel.Columns, func(c Column) { p.name(c.Name) })
	return "(" + string(p.buf) + ")"
}

// viewQuery returns the stored query of a view.
func (rel *Relation) viewQuery() string {
	l := lexer{src: rel.sql, stored: true}
	for t, err := l.next(); err == nil && t.kind != tokEnd; t, err = l.next() {
		if t.is("as") {
			return strings.TrimSpace(rel.sql[t.end:])
		}
	}
	return ""
}

// viewSQL returns the declaration of a view with another name.
func (rel *Relation) viewSQL(name string) string {
	return "CREATE VIEW " + quoteName(name) + " " + rel.columnNames() + rel.sourceRemark() + " AS " + rel.viewQuery()
}

// sources returns the relations that a view reads, also through other views. Each comes after its own sources.
func (s *Schema) sources(view *Relation) (list []*Relation) {
	seen := map[*Relation]bool{nil: true}
	var visit func(*Relation)
	visit = func(rel *Relation) {
		for i := 0; rel.Kind == View && i < len(rel.references); i++ {
			if other := s.Relations[rel.references[i]]; !seen[other] {
				seen[other] = true
				visit(other)
				list = append(list, other)
			}
		}
	}
	visit(view)
	return list
}

// replaceView plans CREATE OR REPLACE VIEW of a view that exists. created is the plan that would create next.
func (r *resolver) replaceView(pos int, old, next *Relation, created *Plan) *Plan {
	invalid := func(format string, args ...any) { r.fail(pos, errcode.InvalidTableDefinition, format, args...) }
	r.allKnow(pos, "CREATE OR REPLACE VIEW of a view that exists")
	r.mustBe(pos, old, "VIEW")
	if len(next.Columns) < len(old.Columns) {
		invalid("cannot drop columns from view")
	}
	for i := 0; i < len(old.Columns) && r.err == nil; i++ {
		if a, b := old.Columns[i], next.Columns[i]; a.Name != b.Name {
			invalid("cannot change name of view column \"%s\" to \"%s\"", a.Name, b.Name)
		} else if a.Type.OID != 0 && a.Type.Shown() != b.Type.Shown() {
			invalid("cannot change data type of view column \"%s\" from %s to %s", a.Name, formatType(a.Type), formatType(b.Type))
		}
	}
	if slices.Contains(r.schema.sources(next), old) {
		r.fail(pos, errcode.InvalidObjectDefinition, "view \"%s\" would read itself", old.Name)
	}
	next.Name, next.OID, next.instead = old.Name, old.OID, old.instead
	return r.redeclareView("CREATE VIEW", next, created.Types...)
}

// redeclareView plans to give a view the columns and the query of next, which has its name.
func (r *resolver) redeclareView(tag string, next *Relation, types ...TypeChange) *Plan {
	made := freeName(ReplacementPrefix+next.Name, r.schema.taken)
	last := definitionPart("DROP VIEW "+quoteName(made), types...)
	last.edits = []edit{{next.Name, next}}
	return r.inParts(tag, []*Plan{definitionPart(next.viewSQL(made), TypeChange{Op: ReplaceDeclaration, Relation: next.Name, NewName: made}), last})
}

// renameStored plans to rename an index or view, but not in the declarations that name it.
func renameStored(rel *Relation, to string) *Plan {
	next := copyOf(rel)
	next.Name = to
	plan := definitionPart(noDefinition, TypeChange{Op: RenameIndex, Relation: rel.Name, NewName: to})
	if rel.Kind == View {
		plan.Types = append(plan.Types, TypeChange{Op: RenameRelation, Relation: rel.Name, NewName: to})
	}
	plan.edits = []edit{{name: rel.Name}, {to, next}}
	return plan
}

// renameInView plans to rename a view or its column. A table takes the view's place meanwhile, because for a table SQLite corrects
// the views and triggers that name it.
func (r *resolver) renameInView(old *Relation, n renaming, add func(*Plan)) {
	action, to := " RENAME TO ", n.to
	if n.column != "" {
		action, to = " RENAME COLUMN "+quoteName(n.column)+" TO ", old.Name
	}
	aside := freeName(ReplacementPrefix+old.Name, r.schema.taken)
	add(renameStored(r.schema.find(old.Name), aside))
	add(definitionPart("CREATE TABLE " + quoteName(old.Name) + " " + old.columnNames()))
	add(r.sparingViews(n.follow(r.schema, definitionPart("ALTER TABLE "+quoteName(old.Name)+action+quoteName(n.to)))))
	add(definitionPart("DROP TABLE " + quoteName(to)))
	if r.err == nil {
		add(renameStored(r.schema.find(aside), to))
	}
}

// renameViewColumn plans RENAME COLUMN of a view.
func (r *resolver) renameViewColumn(view *Relation, a *alterAction, add func(*Plan)) {
	types := r.renameColumn(view, a).Types
	if r.err != nil {
		return
	}
	next := copyOf(view)
	next.Columns[view.column(a.name.name)].Name = a.to.name
	add(r.redeclareView("", next, types...))
	r.renameInView(view, renaming{view.Name, a.name.name, a.to.name}, add)
}

// storedTokens returns the tokens of a declaration, and two that end it.
func storedTokens(sql string) []token { return allTokens(lexer{src: sql, stored: true}) }

func allTokens(l lexer) (list []token) {
	for t, err := l.next(); err == nil && t.kind != tokEnd; t, err = l.next() {
		list = append(list, t)
	}
	return append(list, token{kind: tokEnd}, token{kind: tokEnd})
}

func (t token) isIdentifier() bool { return t.kind == tokWord || t.kind == tokQuoted }

// fromNames returns the places of the tokens that name a relation, or a WITH query, in FROM.
func fromNames(tokens []token) (places []int) {
	inFrom := []bool{false} // for each open parenthesis
	expected := false
	for i, t := range tokens {
		top, here := &inFrom[len(inFrom)-1], expected
		expected = false
		switch {
		case t.isOp("("):
			inFrom, expected = append(inFrom, here), here
		case t.isOp(")") && len(inFrom) > 1:
			inFrom = inFrom[:len(inFrom)-1]
		case t.is("from") && (i == 0 || !tokens[i-1].is("distinct")), t.is("join"):
			*top, expected = true, true
		case t.isOp(","):
			expected = *top
		case t.kind == tokWord && afterFrom[t.text]:
			*top = false
		case here && (t.isOp(".") || t.isIdentifier() && tokens[i+1].isOp(".")): // main.t
			expected = true
		case here && t.isIdentifier():
			places = append(places, i)
		}
	}
	return places
}

// afterFrom are the words after which a comma does not separate the items of FROM.
var afterFrom = words("select", "values", "with", "where", "group", "having", "window", "order", "limit")

// usesColumn reports whether the query of a view may use a column of a table.
func (rel *Relation) usesColumn(table *Relation, column string) bool {
	tokens := storedTokens(rel.viewQuery())
	aliases := aliasesOf(table.Name, tokens)
	for i := 1; i < len(tokens)-1; i++ {
		switch t, before := tokens[i], tokens[i-1]; {
		case !t.isOp("*") && !(t.isIdentifier() && sameName(t.text, column)), tokens[i+1].isOp("."), before.is("as"):
		case before.isOp(".") && i > 1:
			if aliases[FoldName(tokens[i-2].text)] {
				return true
			}
		case !t.isOp("*") || before.is("select") || before.isOp(","):
			return true
		}
	}
	return false
}

// zonedView returns the query of a view with the session's time zone in the place of zoneFunction; nil if it does not depend on that.
func (r *resolver) zonedView(pos int, view *Relation) expr {
	if view.Kind != View || r.stored != "" {
		return nil
	}
	all := append(slices.DeleteFunc(r.schema.sources(view), func(rel *Relation) bool { return rel == view }), view)
	if !slices.ContainsFunc(all, func(rel *Relation) bool { return rel.Kind == View && len(zonedParts(rel.sql)) > 1 }) {
		return nil
	}
	var queries []string
	source := FoldName(r.src)
	for _, rel := range all {
		if name := quoteName(rel.Name); rel.Kind == View {
			queries = append(queries, name+" "+rel.columnNames()+" AS NOT MATERIALIZED ("+rel.viewQuery()+")")
		} else if strings.Contains(source, "with") && strings.Contains(source, FoldName(rel.Name)) { // a WITH query may hide the table
			queries = append(queries, name+" AS NOT MATERIALIZED (SELECT * FROM main."+name+")")
		}
	}
	return &insertion{node: node{pos: pos}, x: r.session(pos, TimeZone),
		parts: zonedParts("WITH " + strings.Join(queries, ", ") + " SELECT * FROM " + quoteName(view.Name))}
}
