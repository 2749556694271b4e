package sqlplan

import (
	"slices"
	"strings"
)

// TemporaryPrefix begins the stored names of temporary relations. Each session has its own, so all use the same prefix.
const TemporaryPrefix = "⟦temp⟧"

// IsTemporary reports whether a stored name is that of a temporary relation, or of a table that replaces one.
func IsTemporary(name string) bool { return strings.Contains(name, TemporaryPrefix) }

// OnCommit says what COMMIT does with a temporary table.
type OnCommit uint8

// The actions of ON COMMIT.
const (
	PreserveRows OnCommit = iota
	DeleteRows
	DropTable
)

// DefinesTemporary reports whether a plan without parts is DDL on temporary relations.
func (p *Plan) DefinesTemporary() bool {
	return p.Schema && (namesTemporary(p.SQL) || slices.ContainsFunc(p.Types, func(c TypeChange) bool { return IsTemporary(c.Relation) }))
}

// namesTemporary reports whether SQL has the name of a temporary relation outside of strings.
func namesTemporary(sql string) bool {
	if !IsTemporary(sql) {
		return false
	}
	l := lexer{src: sql}
	for t, err := l.next(); err == nil && t.kind != tokEnd; t, err = l.next() {
		if (t.kind == tokQuoted || t.kind == tokWord) && IsTemporary(t.text) {
			return true
		}
	}
	return false
}

// usesTemporary reports whether a plan may need the session's temporary relations.
func (p *Plan) usesTemporary() bool {
	return IsTemporary(p.SQL) || p.DefinesTemporary() || slices.ContainsFunc(p.Parts, (*Plan).usesTemporary)
}

// PlanDropTables plans DROP TABLE … CASCADE for stored names.
func (s *Schema) PlanDropTables(names []string) (*Plan, error) {
	r := &resolver{schema: s, write: true}
	plan := r.dropStored(Table, names)
	if r.err != nil {
		return nil, r.err
	}
	plan.SchemaVersion = s.Version
	return plan, nil
}

// dropStored plans DROP … CASCADE for relations of one kind.
func (r *resolver) dropStored(kind RelationKind, names []string) *Plan {
	x := &drop{kind: kindWord(kind), cascade: true}
	for _, name := range names {
		x.names = append(x.names, &tableRef{name: name})
	}
	return r.planSchema(x)
}

// noteTemporary sets Temporary and OnlyTemporary.
func (p *Plan) noteTemporary() {
	if p.Temporary = p.usesTemporary(); !p.Temporary || p.Kind != Write || p.Schema || p.Parts != nil || p.Tag == "TRUNCATE TABLE" {
		return
	}
	l := lexer{src: p.SQL}
	var first, before token
	for t, err := l.next(); err == nil && t.kind != tokEnd; t, err = l.next() {
		written := before.is("into") || before.is("update") && !first.is("do") || before.is("from") && first.is("delete") ||
			before.isOp("(") && changesSequence(first.text)
		if written {
			if p.OnlyTemporary = IsTemporary(t.text); !p.OnlyTemporary {
				return
			}
		}
		first, before = before, t
	}
}
