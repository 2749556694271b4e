package sqlplan

import (
	"fmt"
	"hash/crc32"
	"slices"
	"strings"

	"github.com/quorate/quorate/internal/feature"
	"github.com/quorate/quorate/sqlplan/pgfunc"
	"github.com/quorate/quorate/sqlplan/pgtype"
)

// The catalogues translate the stored query of a view back to PostgreSQL's SQL (show_query.go), which is not possible for all queries.
// Then a comment in the declaration has the query as it was written, so that pg_dump gets one that can be restored. It counts only
// while the stored query is the same: SQLite changes that when a column is renamed.

const sourceComment = "/* source "

// The comment has no characters that would end it, or that count as quotes or ends of lines.
var (
	escapeSource   = strings.NewReplacer("%", "%25", "/", "%2F", "'", "%27", "\r", "%0D", "\n", "%0A", SchemaMark, "%01")
	unescapeSource = strings.NewReplacer("%25", "%", "%2F", "/", "%27", "'", "%0D", "\r", "%0A", "\n", "%01", SchemaMark)
)

// sourceRemark returns the comment with the written query, after a blank; "" if the view has none.
func (rel *Relation) sourceRemark() string {
	head := strings.TrimSuffix(rel.sql, rel.viewQuery())
	start, end := strings.LastIndex(head, ") "+sourceComment), strings.LastIndex(head, "*/ AS")
	if start < 0 || end < start {
		return ""
	}
	return head[start+1:end] + "*/"
}

// sourceStart returns how the comment begins for the view as it is now.
func (rel *Relation) sourceStart() string {
	return fmt.Sprintf(" %s%08x ", sourceComment, crc32.ChecksumIEEE([]byte(rel.columnNames()+rel.viewQuery())))
}

// writtenDefinition returns the definition of a view from its comment. ok is false if there is none that counts.
func (s *Schema) writtenDefinition(view *Relation) (d Definition, ok bool) {
	escaped, ok := strings.CutPrefix(view.sourceRemark(), view.sourceStart())
	text := unescapeSource.Replace(strings.TrimSuffix(escaped, " */"))
	if !ok {
		return d, false
	}
	for _, name := range view.references {
		if rel := s.Relations[name]; rel != nil && !slices.Contains(d.Reads, rel) {
			d.Reads = append(d.Reads, rel)
		}
	}
	d.Query = Text{" " + text + ";", " " + text + ";"}
	return d, true
}

// keepSource adds the comment to the plan of a new view, if that needs it.
func (r *resolver) keepSource(s *createView, view *Relation, plan *Plan) {
	if r.err != nil || r.schema.Level < feature.ClockReset || r.restores(view, r.schema.DefinitionOf(view).Query.Plain) {
		return
	}
	if text := r.writtenQuery(s, view); r.restores(view, text) {
		view.setSource(text)
		plan.SQL = view.sql
	}
}

func (rel *Relation) setSource(text string) {
	rel.sql = "CREATE VIEW " + quoteName(rel.Name) + " " + rel.columnNames() + rel.sourceStart() + escapeSource.Replace(text) + " */ AS " + rel.viewQuery()
}

// renameInSource gives next the written query of view, in which a relation has a new name and its old one as the alias.
func (s *Schema) renameInSource(view, next *Relation, n renaming) {
	d, ok := s.writtenDefinition(view)
	if !ok || n.column != "" {
		return
	}
	parts := strings.Split(strings.TrimSuffix(d.Query.Plain[1:], ";"), Qualified(n.relation))
	for i := 1; i < len(parts); i++ {
		old := QuoteIdentifier(n.relation)
		switch p := newParser(old + parts[i]); {
		case p.label() != BareName(n.relation): // a longer name
			parts[i] = Qualified(n.relation) + parts[i]
		case p.is("as") || p.isName():
			parts[i] = Qualified(n.to) + parts[i]
		default:
			parts[i] = Qualified(n.to) + " " + old + parts[i]
		}
	}
	next.setSource(strings.Join(parts, ""))
}

// restores reports whether a shown query makes a view with the same columns.
func (r *resolver) restores(view *Relation, shown string) bool {
	p := r.schema.parser(strings.TrimSuffix(pgfunc.Qualify(shown, r.schema.qualifiers(nil)), ";"))
	q := p.query()
	if p.end(); p.err != nil || strings.TrimSpace(p.src) == view.viewQuery() && len(view.references) > 0 || strings.Contains(shown, "ifnull(") {
		return false // the last two are SQLite's SQL
	}
	again := &resolver{schema: r.schema, src: p.src, write: true, stored: r.stored}
	cols := again.query(q, nil)
	return again.err == nil && slices.EqualFunc(cols, view.Columns, func(a outColumn, b Column) bool {
		return a.name == b.Name && (a.typ.OID == b.Type.OID || a.typ.OID == pgtype.Unknown)
	})
}

// writtenQuery returns the query of CREATE VIEW with marks before the names of users' objects.
func (r *resolver) writtenQuery(s *createView, view *Relation) string {
	p := r.schema.parser(r.src[s.target.pos:])
	for p.tok.kind != tokEnd && !p.accept("as") {
		p.advance()
	}
	from := p.tok.pos
	p.query()
	text, stars := r.markNames(p.text(from), view)
	if !stars && s.columns == nil {
		return text
	}
	var names []string // a table may get more columns, and pg_dump leaves out the view's list
	for _, c := range view.Columns {
		names = append(names, QuoteIdentifier(c.Name))
	}
	head := "SELECT " + strings.Join(names, ", ") + " FROM ("
	if s.columns == nil && strings.HasPrefix(text, head) { // the view is restored
		return text
	}
	if text = head + text + ") query"; s.columns != nil {
		text += " (" + strings.Join(names, ", ") + ")"
	}
	return text
}

// markNames replaces the names of relations, types and functions of users in a view's query by what Qualified returns. stars reports
// whether a select list has one.
func (r *resolver) markNames(text string, view *Relation) (marked string, stars bool) {
	tokens := append([]token{{}, {}, {}}, allTokens(lexer{src: text})...)
	relations := map[int]bool{}
	for _, i := range fromNames(tokens) {
		relations[i] = true
	}
	var b strings.Builder
	copied := 0
	for i := 3; i < len(tokens)-1; i++ {
		t, first, schema := tokens[i], i, ""
		if tokens[i-1].isOp(".") {
			first, schema = i-2, tokens[i-2].text
		}
		before, after := tokens[first-1], tokens[i+1]
		stars = stars || t.isOp("*") && (after.is("from") || after.isOp(","))
		if !t.isIdentifier() || after.isOp(".") {
			continue
		}
		for _, stored := range r.schema.path.candidates(schema, t.text) {
			if relations[i] && r.schema.find(stored) != nil && slices.Contains(view.references, FoldName(stored)) ||
				after.isOp("(") && !before.is("as") && r.schema.Routines.orNone().names[stored] != nil ||
				(before.isOp("::") || before.is("as") && after.isOp(")")) && r.schema.Types.Named(stored) != nil {
				b.WriteString(text[copied:tokens[first].pos] + Qualified(stored))
				copied = t.end
				break
			}
		}
	}
	return b.String() + text[copied:], stars
}
