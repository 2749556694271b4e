package sqlplan

import (
	"slices"
	"strings"

	"github.com/quorate/quorate/internal/errcode"
	"github.com/quorate/quorate/internal/feature"
)

// likeClause is LIKE in CREATE TABLE.
type likeClause struct {
	source   *tableRef
	place    int // the number of declared columns before it
	includes map[string]bool
}

var likeOptions = []string{"comments", "compression", "constraints", "defaults", "generated", "identity", "indexes", "statistics", "storage"}

func (p *parser) likeClause(place int) likeClause {
	c := likeClause{source: p.tableName(), place: place, includes: map[string]bool{}}
	for p.is("including") || p.is("excluding") {
		included := p.label() == "including"
		if p.accept("all") {
			for _, option := range likeOptions {
				c.includes[option] = included
			}
		} else if option := p.oneOf(likeOptions...); option != "" {
			c.includes[option] = included
		} else {
			p.unexpected()
		}
	}
	return c
}

// createLike plans CREATE TABLE with LIKE.
func (r *resolver) createLike(s *createTable) *Plan {
	return r.inSteps("CREATE TABLE", func(add func(*Plan)) {
		table := *s
		table.likes = nil
		var indexes []*createIndex
		var comments []TypeChange
		for _, like := range slices.Backward(s.likes) {
			rel := r.relation(like.source)
			if rel != nil && rel.Kind == SequenceRelation {
				r.fail(like.source.pos, errcode.WrongObjectType, "relation \"%s\" is invalid in LIKE clause", rel.Name)
			}
			if r.err != nil {
				return
			}
			c := &likeCopy{like, r, rel, r.schema.DefinitionOf(rel)}
			table.columns = slices.Insert(table.columns, like.place, c.columns()...)
			table.constraints = append(table.constraints, c.constraints()...)
			if like.includes["indexes"] {
				indexes = append(c.indexes(s.target), indexes...)
			}
			if like.includes["comments"] && r.schema.Level >= feature.ClockReset && IsTemporary(rel.Name) == IsTemporary(s.target.name) {
				comments = append(comments, TypeChange{Op: CopyComments, Relation: s.target.name, NewName: rel.Name})
			}
		}
		created := r.createTable(&table)
		created.Types = append(created.Types, comments...)
		add(created)
		for i := 0; i < len(indexes) && r.err == nil; i++ {
			add(r.createIndex(indexes[i]))
		}
	})
}

// likeCopy makes the parts of a new table from the definition of another relation.
type likeCopy struct {
	likeClause
	r   *resolver
	rel *Relation
	def Definition
}

func (c *likeCopy) expr(t Text) expr {
	x, err := c.r.parseExpression(t.Plain)
	if err != nil {
		c.r.unsupported(c.source.pos, "copying the expression %s", t.Pretty).WithHint("Leave it out with EXCLUDING.")
	}
	return x
}

func (c *likeCopy) columns() (list []columnDef) {
	pos := c.source.pos
	for i := range c.rel.Columns {
		col := &c.rel.Columns[i]
		if col.Hidden {
			continue
		}
		d := columnDef{nameAt: nameAt{pos, col.Name}, typ: col.Type.Shown(), domain: col.Domain}
		if col.NotNull {
			d.constraints = append(d.constraints, constraint{pos: pos, kind: "NOT NULL"})
		}
		text, hasDefault := c.def.Defaults[col.Name]
		switch q := c.r.schema.identity(c.rel, col); {
		case q != nil && c.includes["identity"]:
			d.constraints = append(d.constraints, constraint{pos: pos, kind: "IDENTITY", options: &sequenceOptions{pos: pos, identity: q.Identity,
				start: &q.Start, increment: &q.Increment, min: &q.Min, max: &q.Max, cache: &q.Cache, cycle: &q.Cycle}})
		case col.Identity && (c.includes["identity"] || c.includes["defaults"]): // SQLite's numbers cannot be shared
			d.serial, d.pseudo = true, true
		case col.Generated && c.includes["generated"]:
			d.constraints = append(d.constraints, constraint{pos: pos, kind: "GENERATED", x: c.expr(text)})
		case hasDefault && q == nil && !col.Generated && c.includes["defaults"]:
			d.constraints = append(d.constraints, constraint{pos: pos, kind: "DEFAULT", x: c.expr(text)})
		}
		list = append(list, d)
	}
	return list
}

func (c *likeCopy) constraints() (list []constraint) {
	for i, name := range ConstraintNames(c.rel.Name, c.def.Constraints) {
		switch k := &c.def.Constraints[i]; {
		case k.Kind == 'c' && c.includes["constraints"]:
			list = append(list, constraint{pos: c.source.pos, name: name, kind: "CHECK", x: c.expr(k.Check)})
		case k.isKey() && c.includes["indexes"]:
			list = append(list, k.declared(c.source.pos))
		}
	}
	return list
}

func (c *likeCopy) indexes(table *tableRef) (list []*createIndex) {
	for _, index := range c.r.schema.indexes(c.rel) {
		d := c.r.schema.Define(c.rel, index.sql).Index
		s := &createIndex{table: table, unique: d.Unique, method: strings.TrimPrefix(d.Method, "btree"), included: d.Included}
		for _, key := range d.Keys {
			s.columns = append(s.columns, indexColumn{x: c.expr(key.Expr), desc: key.Desc, nulls: key.Nulls})
		}
		if d.Where != (Text{}) {
			s.where = c.expr(d.Where)
		}
		list = append(list, s)
	}
	return list
}
