package sqlplan

import (
	"slices"
	"strings"
)

// Footprint says with which other DDL a statement conflicts.
type Footprint struct {
	// Changed are the folded names of the relations that it creates, changes or drops, and Used of those that must stay as they are.
	// Both are sorted, and have no temporary ones.
	Changed, Used []string
	// Numbered: it defines types, functions or schemas, which are numbered in the order of their creation.
	Numbered bool
	// All: it changes or drops such objects, on which any other DDL may depend.
	All bool
}

// Footprint returns that of DDL that was planned with the schema, nil if it only defines temporary relations.
func (s *Schema) Footprint(p *Plan) (f *Footprint) {
	for _, part := range p.statements() {
		if part.Schema && !part.DefinesTemporary() {
			if f == nil {
				f = new(Footprint)
			}
			f.addChanges(part.Types)
		}
	}
	if f == nil {
		return nil
	}
	for _, part := range p.statements() {
		f.addNames(s, part.SQL, strings.HasSuffix(p.Tag, " TRIGGER"))
	}
	for _, e := range p.edits {
		for _, rel := range []*Relation{s.Relations[FoldName(e.name)], e.relation} {
			if rel != nil {
				f.Changed = append(append(f.Changed, rel.Name, rel.Table), rel.keys...)
				f.Used = append(f.Used, rel.references...)
			}
		}
	}
	verb, object, _ := strings.Cut(p.Tag, " ")
	f.All = f.Numbered && (verb == "ALTER" || verb == "DROP") && !slices.Contains([]string{"TABLE", "VIEW", "INDEX", "SEQUENCE", "TRIGGER"}, object)
	f.Used = slices.DeleteFunc(permanentNames(f.Used), func(name string) bool { return s.Relations[name] == nil })
	f.Changed = permanentNames(f.Changed)
	return f
}

func (f *Footprint) addChanges(list []TypeChange) {
	for _, c := range list {
		switch {
		case c.Op.CommentType() != "":
			f.Used = append(f.Used, c.Relation)
		case c.Op == DefineRoutine:
			f.Changed, f.Numbered = append(f.Changed, c.Relation), true
		case c.Op > DropSequence:
			f.Numbered = true
		default:
			f.Changed = append(f.Changed, c.Relation)
		}
	}
}

// addNames adds the relations that SQL reads, and a trigger with its table.
func (f *Footprint) addNames(s *Schema, sql string, trigger bool) {
	l := lexer{src: sql}
	var before token
	for t, err := l.next(); err == nil && t.kind != tokEnd; t, err = l.next() {
		if before.is("from") || before.is("join") {
			f.Used = append(f.Used, t.text)
		} else if before.is("trigger") || trigger && before.is("on") && s.Relations[FoldName(t.text)] != nil {
			f.Changed = append(f.Changed, t.text)
		}
		before = t
	}
}

func permanentNames(names []string) []string {
	for i := range names {
		names[i] = FoldName(names[i])
	}
	slices.Sort(names)
	return slices.DeleteFunc(slices.Compact(names), func(name string) bool { return name == "" || IsTemporary(name) })
}

// statements returns the plan's parts, or the plan if it has none.
func (p *Plan) statements() []*Plan {
	if p.Parts == nil {
		return []*Plan{p}
	}
	return p.Parts
}

// ValidFor reports whether DDL would be planned in the same way with another schema.
func (p *Plan) ValidFor(s *Schema) bool {
	if p.options == nil {
		return false
	}
	other, err := s.Plan(p.Source, *p.options)
	return err == nil && slices.EqualFunc(p.statements(), other.statements(), func(a, b *Plan) bool {
		return a.SQL == b.SQL && slices.Equal(a.Types, b.Types)
	})
}
