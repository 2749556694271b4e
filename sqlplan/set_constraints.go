package sqlplan

import (
	"slices"

	"github.com/quorate/quorate/internal/errcode"
)

// SetConstraints is the operand of SET CONSTRAINTS.
type SetConstraints struct {
	// Names are the constraints; nil: all that can be deferred.
	Names []ConstraintName
	// Immediate is set if they are to be checked now, and at the end of each later statement.
	Immediate bool
}

// ConstraintName identifies a constraint.
type ConstraintName struct{ Table, Name string }

// constraintRef is a constraint in SET CONSTRAINTS.
type constraintRef struct {
	schema string
	nameAt
}

// constraintModes reads the rest of SET CONSTRAINTS.
func (p *parser) constraintModes() statement {
	s := &sessionStatement{kind: Constraints, tag: "SET CONSTRAINTS", modes: &SetConstraints{}}
	if !p.accept("all") {
		s.constraints = commaList(p, func() (c constraintRef) {
			c.schema, c.nameAt = p.relationName()
			return c
		})
	}
	if s.modes.Immediate = p.accept("immediate"); !s.modes.Immediate {
		p.expect("deferred")
	}
	return s
}

// add finds the constraints that have the name of ref. In PostgreSQL too, several tables can have one of the same name.
func (x *SetConstraints) add(r *resolver, ref constraintRef) {
	if !r.checkSchema(&tableRef{pos: ref.pos, schema: ref.schema}) {
		return
	}
	stored := r.schema.path.find(ref.schema, ref.name, func(stored string) bool {
		return r.schema.where(func(rel *Relation) bool {
			return slices.ContainsFunc(rel.Constraints(), func(c Constraint) bool { return sameName(beside(rel.Name, c.Name), stored) })
		}) != nil
	})
	found := false
	for _, rel := range r.schema.Relations {
		for i, name := range ConstraintNames(rel.Name, rel.constraints) {
			c := &rel.constraints[i]
			if c.Kind == 'c' || !sameName(beside(rel.Name, name), stored) {
				continue
			}
			found = true
			if c.Deferrable {
				x.Names = append(x.Names, ConstraintName{rel.Name, name})
			} else if !x.Immediate {
				r.fail(ref.pos, errcode.WrongObjectType, "constraint \"%s\" is not deferrable", ref.name)
				return
			}
		}
	}
	if !found {
		r.fail(ref.pos, errcode.UndefinedObject, "constraint \"%s\" does not exist", ref.name)
	}
}

// ForeignKeys returns the foreign keys of a table, with their names, in the order of its declaration.
func (rel *Relation) ForeignKeys() (keys []Constraint) {
	names := ConstraintNames(rel.Name, rel.constraints)
	for i, c := range rel.constraints {
		if c.Kind == 'f' {
			c.Name = names[i]
			keys = append(keys, c)
		}
	}
	return keys
}

// DeferrableKeys returns the unique constraints that can be deferred, with their names.
func (rel *Relation) DeferrableKeys() (keys []Constraint) {
	for i, c := range rel.constraints {
		if c.Kind == 'u' && c.Deferrable {
			c.Name = ConstraintNames(rel.Name, rel.constraints)[i]
			keys = append(keys, c)
		}
	}
	return keys
}

// HasDeferrableKeys reports whether a table has a unique constraint that can be deferred.
func (s *Schema) HasDeferrableKeys() bool { return s.deferrable > 0 }

// ReferencedColumns returns the columns of the table to which a foreign key refers.
func (s *Schema) ReferencedColumns(key *Constraint) []string {
	if rel := s.find(key.Table); key.References == nil && rel != nil {
		return rel.primaryKey()
	}
	return key.References
}
