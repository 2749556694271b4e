package sqlplan

import (
	"slices"
	"strings"

	"github.com/quorate/quorate/internal/errcode"
)

func (r *resolver) dropRoutines(names []routineName, ifExists, cascade bool) *Plan {
	return r.inSteps("DROP "+strings.ToUpper(names[0].kind), func(add func(*Plan)) {
		for i := 0; i < len(names) && r.err == nil; i++ {
			f := r.routine(names[i])
			if e := r.err; e == nil {
				r.dropRoutine(f, cascade, add)
			} else if ifExists && e.Code != errcode.AmbiguousFunction && e.Code != errcode.WrongObjectType {
				r.err = nil
				add(&Plan{Kind: Write, SQL: noRows, Warnings: []string{e.Message + ", skipping"}})
			}
		}
	})
}

// dropRoutine adds the steps that drop a routine.
func (r *resolver) dropRoutine(f *Routine, cascade bool, step func(*Plan)) {
	what := f.Kind() + " " + r.schema.Signature(f)
	add := func(dependent string, plan *Plan) {
		r.cascadeTo(plan, what, dependent, cascade)
		step(plan)
	}
	for _, d := range r.schema.Routines.All() {
		if t := d.Trigger; t != nil && t.Function == f.Key && r.schema.find(t.Table) != nil {
			add("trigger "+t.Name+" on table "+t.Table, r.defineRoutines("", RoutineDefinition{Number: d.Number}))
		}
	}
	call := "(" + quoteText(f.Key) + ","
	for _, rel := range r.schema.mentioning("q_call"+call, "q_call_set"+call, inlinedMark(f)) {
		kind := kindWord(rel.Kind)
		dependent, target := strings.ToLower(kind)+" "+rel.Name, &tableRef{name: rel.Name}
		switch {
		case r.schema.find(rel.Name) == nil: // it has depended on an earlier one
		case rel.Kind != Table:
			add(dependent, r.dropAll(&drop{kind: kind, names: []*tableRef{target}, cascade: true}))
		case cascade:
			r.unsupported(0, "DROP … CASCADE of a function that the definition of a table uses").WithHint("Change %s first.", dependent).At(0)
		default:
			add(dependent, &Plan{})
		}
	}
	step(r.defineRoutines("", RoutineDefinition{Number: f.number}))
}

// cascadeTo refuses to drop an object on which another one depends or, with CASCADE, makes a plan say that it drops that too.
func (r *resolver) cascadeTo(plan *Plan, what, dependent string, cascade bool) {
	if !cascade {
		r.fail(0, errcode.DependentObjectsStillExist, "cannot drop %s because other objects depend on it", what).At(0).
			WithDetail("%s depends on %s", dependent, what).WithHint("Use DROP ... CASCADE to drop the dependent objects too.")
	}
	plan.Warnings = append(plan.Warnings, "drop cascades to "+dependent)
}

// mentioning returns the relations whose declarations contain one of the texts, by name.
func (s *Schema) mentioning(texts ...string) (found []*Relation) {
	for _, rel := range s.Relations {
		if slices.ContainsFunc(texts, func(text string) bool { return strings.Contains(rel.sql, text) }) {
			found = append(found, rel)
		}
	}
	slices.SortFunc(found, func(a, b *Relation) int { return strings.Compare(a.Name, b.Name) })
	return found
}

// followRoutines adds to the plan of any DDL what it means for routines and triggers: they follow tables and columns that are
// renamed, and go with those that are dropped.
func (r *resolver) followRoutines(plan *Plan, cascade bool) *Plan {
	var changes []TypeChange
	for _, part := range append([]*Plan{plan}, plan.Parts...) {
		changes = append(changes, filter(part.Types, func(c TypeChange) bool { return c.Op >= DropRelation && c.Op <= RenameColumn || c.Op == DropType })...)
	}
	if changes == nil {
		return plan
	}
	before := r.schema
	return r.inSteps(plan.Tag, func(add func(*Plan)) {
		add(plan)
		for _, d := range r.schema.Routines.All() {
			next := RoutineDefinition{Number: d.Number}
			if d.Trigger != nil {
				next.Trigger = r.followTrigger(plan, *d.Trigger, changes, cascade)
			} else {
				next.Routine = followTypes(*d.Routine, changes)
				if lost, ok := r.schema.lostType(next.Routine); ok {
					r.cascadeTo(plan, "type "+before.showDeclared(lost), "function "+before.Signature(d.Routine), cascade)
					r.dropRoutine(d.Routine, cascade, add)
					continue
				}
			}
			if next.String() != d.String() {
				add(r.defineRoutines("", next))
			}
		}
	})
}

// types returns the types in the definition of a routine.
func (f *Routine) types() []*DeclaredType {
	types := []*DeclaredType{&f.Result}
	for i := range f.Parameters {
		types = append(types, &f.Parameters[i].Type)
	}
	return types
}

// followTypes returns a routine with the new names of the tables whose row types it uses.
func followTypes(f Routine, changes []TypeChange) *Routine {
	f.Parameters = slices.Clone(f.Parameters)
	for _, c := range changes {
		for _, t := range f.types() {
			if c.Op == RenameRelation && sameName(t.Table, c.Relation) {
				t.Table = c.NewName
			}
		}
	}
	return &f
}

// lostType returns a type of a routine that does not exist any more, if there is one.
func (s *Schema) lostType(f *Routine) (lost DeclaredType, ok bool) {
	for _, t := range f.types() {
		if s.TypeOf(*t, 0).OID == 0 {
			return *t, true
		}
	}
	return lost, false
}

// followTrigger returns a trigger after changes, nil if it is dropped.
func (r *resolver) followTrigger(plan *Plan, t RoutineTrigger, changes []TypeChange, cascade bool) *RoutineTrigger {
	for _, c := range changes {
		if !sameName(c.Relation, t.Table) {
			continue
		}
		i, when := slices.Index(t.Columns, c.Column), renameField(t.When, c.Column, c.NewName)
		switch {
		case c.Op == RenameRelation:
			t.Table = c.NewName
		case c.Op == RenameColumn:
			if t.When, t.Columns = when, slices.Clone(t.Columns); i >= 0 {
				t.Columns[i] = c.NewName
			}
		case c.Op == DropColumn && (i >= 0 || when != t.When):
			r.cascadeTo(plan, "column "+c.Column+" of table "+t.Table, "trigger "+t.Name+" on table "+t.Table, cascade)
			return nil
		}
	}
	if r.schema.find(t.Table) == nil {
		return nil
	}
	return &t
}

// renameField renames a field of NEW and OLD in the condition of a trigger.
func renameField(condition, from, to string) string {
	var b strings.Builder
	copied := 0
	for p := newParser(condition); p.tok.kind != tokEnd; p.advance() {
		if (p.accept("new") || p.accept("old")) && p.acceptOp(".") && p.tok.text == from {
			b.WriteString(condition[copied:p.tok.pos] + quoteName(to))
			copied = p.tok.end
		}
	}
	return b.String() + condition[copied:]
}
