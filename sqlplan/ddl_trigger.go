package sqlplan

import (
	"slices"
	"strings"

	"github.com/quorate/quorate/internal/errcode"
)

// callsFunction reports whether the CREATE TRIGGER that is being read has PostgreSQL's form, and not SQLite's.
func (p *parser) callsFunction() bool {
	for ahead := *p; ahead.tok.kind != tokEnd && !ahead.isOp(";"); ahead.advance() {
		if ahead.is("execute") && (ahead.peek().is("function") || ahead.peek().is("procedure")) {
			return true
		}
	}
	return false
}

// triggerEvents are in the order in which PostgreSQL shows them.
var triggerEvents = []string{"INSERT", "DELETE", "UPDATE", "TRUNCATE"}

// createRoutineTrigger reads CREATE TRIGGER … EXECUTE FUNCTION.
func (p *parser) createRoutineTrigger(replace bool) statement {
	t := &RoutineTrigger{Constraint: p.accept("constraint")}
	p.expect("trigger")
	t.Name = p.name()
	t.Instead = !t.Constraint && p.accept2("instead", "of")
	if t.Before = t.Instead || !t.Constraint && p.accept("before"); !t.Before {
		p.expect("after")
	}
	for more := true; more; more = p.accept("or") {
		event := strings.ToUpper(p.tok.text)
		if !slices.Contains(triggerEvents, event) || slices.Contains(t.Events, event) {
			p.unexpected()
		}
		if p.advance(); event == "UPDATE" && p.accept("of") {
			t.Columns = commaList(p, p.name)
		}
		t.Events = filter(triggerEvents, func(e string) bool { return e == event || slices.Contains(t.Events, e) })
	}
	p.expect("on")
	table := p.tableName()
	p.triggerOptions(t)
	p.expect("execute")
	p.advance()
	function := routineName{tableRef: p.tableName(), kind: "function", listed: true}
	if p.expectOp("("); !p.isOp(")") {
		t.Args = commaList(p, func() string {
			if p.tok.kind == tokOp {
				p.unexpected()
			}
			defer p.advance()
			return p.tok.text
		})
	}
	p.expectOp(")")
	return routineStatement(func(r *resolver) *Plan { return r.createRoutineTrigger(t, table, function, replace) })
}

// triggerOptions reads what is between the table and EXECUTE.
func (p *parser) triggerOptions(t *RoutineTrigger) {
	for more := t.Constraint; more; {
		if p.is("deferrable") || p.peek().is("deferred") {
			p.unsupported(p.tok.pos, "a deferrable trigger").WithHint("Without DEFERRABLE it fires after each statement.")
		}
		more = p.accept2("not", "deferrable") || p.accept2("initially", "immediate")
	}
	for more := !t.Constraint && p.accept("referencing"); more; more = p.is("old") || p.is("new") {
		name := &t.OldTable
		if !p.accept("old") {
			p.expect("new")
			name = &t.NewTable
		}
		p.expect("table")
		p.accept("as")
		*name = p.name()
	}
	if p.accept("for") {
		p.accept("each")
		if t.Row = p.accept("row"); !t.Row {
			p.expect("statement")
		}
	}
	if p.accept("when") {
		p.expectOp("(")
		t.When = p.exprText()
		p.expectOp(")")
	}
}

func (r *resolver) createRoutineTrigger(t *RoutineTrigger, table *tableRef, function routineName, replace bool) *Plan {
	item := r.target(table)
	if r.err != nil {
		return &Plan{}
	}
	rel := item.relation
	t.Table, t.number = rel.Name, r.schema.Routines.newNumber(rel.Name)
	r.checkTrigger(t, item)
	f := r.routine(function)
	if r.err != nil {
		return &Plan{}
	}
	if t.Function = f.Key; f.Result.Name != "trigger" {
		r.fail(0, errcode.InvalidObjectDefinition, "function %s must return type trigger", f.Name).At(0)
	}
	if IsTemporary(f.Name) && !IsTemporary(rel.Name) {
		r.unsupported(0, "a temporary function in a trigger of a permanent table").At(0)
	}
	if old := r.schema.Routines.trigger(rel.Name, t.Name); old != nil && replace {
		t.number, t.Comment = old.number, old.Comment
	} else if old != nil {
		r.fail(0, errcode.DuplicateObject, `trigger "%s" for relation "%s" already exists`, t.Name, rel.Name).At(0)
	}
	return r.defineTriggers("CREATE TRIGGER", *t)
}

func (r *resolver) defineTriggers(tag string, triggers ...RoutineTrigger) *Plan {
	var changes []RoutineDefinition
	for _, t := range triggers {
		changes = append(changes, RoutineDefinition{Number: t.number, Trigger: &t})
	}
	return r.defineRoutines(tag, changes...)
}

func (r *resolver) checkTrigger(t *RoutineTrigger, item *rangeItem) {
	rel := item.relation
	on := func(event string) bool { return slices.Contains(t.Events, event) }
	switch transition := t.OldTable != "" || t.NewTable != ""; {
	case rel.Kind == View && (t.Row && !t.Instead || on("TRUNCATE") || transition):
		r.fail(0, errcode.WrongObjectType, `"%s" is a view`, rel.Name).At(0)
	case rel.Kind != View && t.Instead:
		r.fail(0, errcode.WrongObjectType, `"%s" is a table`, rel.Name).WithHint("Only views have INSTEAD OF triggers.").At(0)
	case t.Instead && (!t.Row || t.When != "" || t.Columns != nil):
		r.unsupported(0, "an INSTEAD OF trigger FOR EACH STATEMENT, with WHEN, or with a list of columns").At(0)
	case rel.Kind == VirtualTable || rel.WithoutRowid && rel.Kind == Table || item.rowidName() == "":
		r.unsupported(0, "a trigger that calls a function, on a relation without row ids,").At(0)
	case t.Row && on("TRUNCATE"):
		r.unsupported(0, "a TRUNCATE trigger FOR EACH ROW").At(0)
	case transition && (len(t.Events) > 1 || t.Columns != nil || on("TRUNCATE")):
		r.unsupported(0, "a transition table for several events, a list of columns, or TRUNCATE").At(0)
	case transition && (t.Before || t.OldTable != "" && on("INSERT") || t.NewTable != "" && on("DELETE") || t.OldTable == t.NewTable):
		r.fail(0, errcode.InvalidObjectDefinition, "the trigger cannot have these transition tables").At(0)
	}
	for i, name := range t.Columns {
		if k := r.targetColumn(item, nameAt{name: name}); k >= 0 {
			t.Columns[i] = rel.Columns[k].Name
		}
		if slices.Contains(t.Columns[:i], t.Columns[i]) {
			r.fail(0, errcode.DuplicateColumn, `column "%s" specified more than once`, name).At(0)
			return
		}
	}
	if t.When != "" && r.err == nil {
		apart := r.apart()
		if apart.triggerCondition(t, rel); apart.err != nil {
			r.err = apart.err.At(0)
		}
	}
}

// triggerCondition resolves the WHEN of a trigger.
func (r *resolver) triggerCondition(t *RoutineTrigger, rel *Relation) expr {
	old := &scope{items: []*rangeItem{relationItem(rel, "old")}}
	sc := &scope{parent: old, items: []*rangeItem{relationItem(rel, "new")}, clause: "trigger WHEN conditions"}
	when := r.boolean(r.expr(parsePart(r, t.When, (*parser).expr), sc), "WHEN")
	if old.used && (!t.Row || slices.Contains(t.Events, "INSERT")) || sc.used && (!t.Row || slices.Contains(t.Events, "DELETE")) {
		r.fail(0, errcode.InvalidObjectDefinition, "the WHEN condition refers to a row that the trigger does not always have")
	}
	return when
}

// routineTrigger returns a trigger that calls a function, nil if there is none or no such table.
func (r *resolver) routineTrigger(table *tableRef, name string) *RoutineTrigger {
	if table == nil || r.schema.Routines == nil {
		return nil
	}
	r.locate(table)
	return r.schema.Routines.trigger(table.name, name)
}

func (r *resolver) noTrigger(table *tableRef, name string) *Plan {
	if rel := r.relation(table); rel != nil {
		r.fail(0, errcode.UndefinedObject, `trigger "%s" for table "%s" does not exist`, name, rel.Name).At(0).
			WithHint("Only triggers that call a function can be changed.")
	}
	return &Plan{}
}

// alterTrigger reads ALTER TRIGGER … RENAME.
func (p *parser) alterTrigger() statement {
	p.expect("trigger")
	name := p.name()
	p.expect("on")
	table := p.tableName()
	p.expect("rename", "to")
	to := p.name()
	return routineStatement(func(r *resolver) *Plan {
		t := r.routineTrigger(table, name)
		if t == nil {
			return r.noTrigger(table, name)
		}
		if to != name && r.routineTrigger(table, to) != nil {
			r.fail(0, errcode.DuplicateObject, `trigger "%s" for relation "%s" already exists`, to, t.Table).At(0)
		}
		renamed := *t
		renamed.Name = to
		return r.defineTriggers("ALTER TRIGGER", renamed)
	})
}

// enableTriggers plans ALTER TABLE … ENABLE TRIGGER and DISABLE TRIGGER. The name "" stands for all.
func (r *resolver) enableTriggers(table *tableRef, name string, enable bool) *Plan {
	rel := r.relation(table)
	if rel == nil {
		return &Plan{}
	}
	var changed []RoutineTrigger
	for _, t := range r.schema.Routines.TriggersOn(rel.Name) {
		if name == "" || t.Name == name {
			changed = append(changed, *t)
			changed[len(changed)-1].Disabled = !enable
		}
	}
	switch {
	case changed != nil:
		return r.defineTriggers("ALTER TABLE", changed...)
	case name != "":
		return r.noTrigger(table, name)
	}
	return &Plan{Kind: Write, Tag: "ALTER TABLE", SQL: noRows}
}

// dropTrigger plans DROP TRIGGER … ON for both kinds of triggers.
func (r *resolver) dropTrigger(s *drop) *Plan {
	if t := r.routineTrigger(s.table, s.names[0].name); t != nil && len(s.names) == 1 {
		return r.defineRoutines("DROP TRIGGER", RoutineDefinition{Number: t.number})
	}
	if rel := r.locate(s.table); rel != nil {
		for _, t := range s.names {
			t.name, t.written = beside(rel.Name, t.name), false
		}
	} else if s.ifExists {
		return nothingToDo("DROP TRIGGER", "relation", s.table.name, "does not exist")
	} else if r.checkSchema(s.table) {
		r.relation(s.table)
	}
	s.table = nil
	return r.dropAll(s)
}

// triggerSwitch reads ENABLE TRIGGER and DISABLE TRIGGER in ALTER TABLE, and reports whether one is next.
func (p *parser) triggerSwitch(a *alterAction) bool {
	word := p.tok.text
	if p.accept2("enable", "always") {
		p.expect("trigger")
	} else if !p.accept2("enable", "trigger") && !p.accept2("disable", "trigger") {
		return false
	}
	if a.kind = strings.ToUpper(word) + " TRIGGER"; !p.accept("all") && !p.accept("user") {
		a.name = p.nameAt()
	}
	return true
}
