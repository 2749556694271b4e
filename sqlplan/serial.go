package sqlplan

import (
	"slices"

	"github.com/quorate/quorate/internal/errcode"
	"github.com/quorate/quorate/sqlplan/pgtype"
)

// isAutoincrement reports whether the column was declared with SQLite's AUTOINCREMENT. SQLite numbers it.
func (d *columnDef) isAutoincrement() bool {
	return slices.ContainsFunc(d.constraints, func(c constraint) bool { return c.serial })
}

// numberColumns gives serial and identity columns a sequence, and a DEFAULT that calls nextval().
func (t *newTable) numberColumns() {
	r := t.r
	taken := func(name string) bool {
		return sameName(name, t.relation.Name) || r.schema.taken(name) || slices.ContainsFunc(t.sequences, func(c *SequenceChange) bool { return sameName(c.Name, name) })
	}
	for i := range t.relation.Columns {
		d, col := &t.def.columns[i], &t.relation.Columns[i]
		if !d.serial || col.Identity || r.err != nil {
			continue
		}
		c := &SequenceChange{Sequence: Sequence{Type: d.typ.OID}}
		options := t.identityOptions(d, col)
		if r.err != nil {
			return
		}
		c.Identity = options.identity
		if c.Name = freeName(beside(t.relation.Name, ObjectName(t.relation.Name, d.name, "seq")), taken); options.name != nil {
			options.name.name, options.name.written = beside(t.relation.Name, options.name.name), false
			r.newName(options.name, false)
			c.Name = options.name.name
		}
		r.completeSequence(c, options)
		c.Table, c.Column = t.relation.Name, d.name
		t.sequences = append(t.sequences, c)
		call := nextvalOf(d.pos, text(d.pos, c.Key))
		d.constraints = append(d.constraints, constraint{pos: d.pos, kind: "DEFAULT", x: call})
		if !slices.ContainsFunc(d.constraints, func(c constraint) bool { return c.kind == "NOT NULL" }) && col.PrimaryKey == 0 {
			d.constraints = append(d.constraints, constraint{pos: d.pos, kind: "NOT NULL"})
		}
		col.Default = bareSQL(call)
	}
}

// identityOptions returns the options of a column's sequence.
func (t *newTable) identityOptions(d *columnDef, col *Column) *sequenceOptions {
	options := &sequenceOptions{pos: d.pos}
	for i := range d.constraints {
		c := &d.constraints[i]
		switch {
		case c.kind == "DEFAULT" && !d.pseudo:
			t.r.fail(c.pos, errcode.SyntaxError, "both default and identity specified for column \"%s\" of table \"%s\"", col.Name, t.relation.Name)
		case c.kind == "DEFAULT", c.kind == "GENERATED":
			t.r.fail(c.pos, errcode.SyntaxError, "multiple default values specified for column \"%s\" of table \"%s\"", col.Name, t.relation.Name)
		case c.kind == "IDENTITY" && options.identity != "":
			t.r.fail(c.pos, errcode.SyntaxError, "multiple identity specifications for column \"%s\" of table \"%s\"", col.Name, t.relation.Name)
		case c.kind == "IDENTITY":
			if d.pseudo {
				t.r.fail(c.pos, errcode.SyntaxError, "both default and identity specified for column \"%s\" of table \"%s\"", col.Name, t.relation.Name)
			}
			options = c.options
		}
	}
	if options.owner != nil || options.ownedByNone {
		t.r.fail(options.pos, errcode.SyntaxError, "conflicting or redundant options")
	}
	return options
}

// nextvalOf returns a call of nextval() with a sequence's key.
func nextvalOf(pos int, key expr) expr {
	return &emitCall{node: node{pos, pgtype.Of(pgtype.Int8)}, name: "nextval", args: []expr{key}}
}

// alwaysGenerated refuses a value for a column that is GENERATED ALWAYS AS IDENTITY.
func (r *resolver) alwaysGenerated(pos int, rel *Relation, c *Column, format, hint string) {
	if q := r.schema.identity(rel, c); q == nil || q.Identity != "a" {
		return
	}
	err := r.fail(pos, errcode.GeneratedAlways, format, c.Name).
		WithDetail("Column \"%s\" is an identity column defined as GENERATED ALWAYS.", c.Name)
	if hint != "" {
		err.WithHint("%s", hint)
	}
}

// overriding applies what INSERT … OVERRIDING says about a column's value, and returns the value.
func (r *resolver) overriding(s *insertStatement, item *rangeItem, column int, x expr) expr {
	rel, c := item.relation, &item.relation.Columns[column]
	switch s.overriding {
	case "USER":
		if r.schema.identity(rel, c) != nil {
			return r.defaultOf(x.base().pos, item, column)
		}
	case "":
		if r.loading { // as with COPY
			return x
		}
		r.alwaysGenerated(x.base().pos, rel, c, "cannot insert a non-DEFAULT value into column \"%s\"", "Use OVERRIDING SYSTEM VALUE to override.")
	}
	return x
}
