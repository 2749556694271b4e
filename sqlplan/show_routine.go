package sqlplan

import (
	"cmp"
	"fmt"
	"strings"

	"github.com/quorate/quorate/sqlplan/pgtype"
)

// showDeclared returns a type for a message.
func (s *Schema) showDeclared(d DeclaredType) string {
	return s.Namespaces.readableText(s.declaredText(d))
}

// readableText returns a Text for a message.
func (l *Namespaces) readableText(text string) string {
	return SearchPath{}.in(l).readable(strings.ReplaceAll(text, SchemaMark, ""))
}

// declaredText returns a type for a Text.
func (s *Schema) declaredText(d DeclaredType) string {
	switch {
	case pseudoTypes[d.Name] != 0:
		return d.Name
	case d.Array:
		return Qualified(d.Table) + "[]"
	case d.Table != "":
		return Qualified(d.Table)
	}
	return s.nameTypes(formatType(s.TypeOf(d, 0)), SchemaMark)
}

// Signature returns the name of a routine with its input types, for a message.
func (s *Schema) Signature(f *Routine) string {
	var types []string
	for _, p := range f.Inputs() {
		types = append(types, s.declaredText(p.Type))
	}
	return s.Namespaces.readableText(Qualified(f.Name) + "(" + strings.Join(types, ",") + ")")
}

// RoutineTexts are what the functions pg_get_function… return.
type RoutineTexts struct{ Definition, Arguments, Identity, Result string }

// ShowRoutine returns the definition of a routine.
func (s *Schema) ShowRoutine(f *Routine) RoutineTexts {
	var arguments, identity, table []string
	for _, p := range f.Parameters {
		text := s.declaredText(p.Type)
		if p.Name != "" {
			text = QuoteIdentifier(p.Name) + " " + text
		}
		if p.Mode == "table" {
			table = append(table, text)
			continue
		}
		if p.Mode != "in" || f.Procedure {
			text = strings.ToUpper(p.Mode) + " " + text
		}
		if identity = append(identity, text); p.Default != "" {
			text += " DEFAULT " + s.showDefault(p)
		}
		arguments = append(arguments, text)
	}
	t := RoutineTexts{Arguments: strings.Join(arguments, ", "), Identity: strings.Join(identity, ", ")}
	switch {
	case table != nil:
		t.Result = "TABLE(" + strings.Join(table, ", ") + ")"
	case f.Set:
		t.Result = "SETOF " + s.declaredText(f.Result)
	case !f.Procedure:
		t.Result = s.declaredText(f.Result)
	}
	t.Definition = fmt.Sprintf("CREATE OR REPLACE %s %s(%s)\n", strings.ToUpper(f.Kind()), s.Namespaces.FullName(f.Name), t.Arguments)
	if t.Result != "" {
		t.Definition += " RETURNS " + t.Result + "\n"
	}
	quote := "$" + f.Kind()
	for strings.Contains(f.Body, quote) {
		quote += "x"
	}
	t.Definition += " LANGUAGE " + f.Language + "\n" + f.options() + "AS " + quote + "$" + f.Body + quote + "$\n"
	return t
}

// showDefault returns the default of a parameter. As in PostgreSQL, a literal gets its type.
func (s *Schema) showDefault(p Parameter) string {
	c, ok := s.parser(p.Default).expr().(*constant)
	switch {
	case !ok || c.typ.OID != pgtype.Unknown:
		return p.Default
	case c.val.IsNull():
		return "NULL::" + s.declaredText(p.Type)
	}
	return p.Default + "::" + s.declaredText(p.Type)
}

// options returns the lines with the options that are not the default.
func (f *Routine) options() (text string) {
	add := func(given bool, option string) {
		if given {
			text += " " + strings.ToUpper(option)
		}
	}
	add(f.Volatility != "volatile", f.Volatility)
	add(f.Parallel != "unsafe", "parallel "+f.Parallel)
	add(f.Strict, "strict")
	add(f.Definer, "security definer")
	add(f.Leakproof, "leakproof")
	add(f.Cost != 0 && f.Cost != 100, fmt.Sprint("cost ", f.Cost))
	add(f.Rows != 0 && f.Rows != 1000, fmt.Sprint("rows ", f.Rows))
	if text != "" {
		text += "\n"
	}
	for _, s := range f.Settings {
		value := quoteText(s.Value)
		if s.Name == "search_path" {
			value = strings.NewReplacer(", ", "', '", `"`, "").Replace(value)
		}
		text += " SET " + QuoteIdentifier(s.Name) + " TO " + value + "\n"
	}
	return text
}

// ShowTrigger returns the definition of a trigger, and its condition.
func (s *Schema) ShowTrigger(t *RoutineTrigger) (whole, when Text) {
	join := func(list []string, quote func(string) string) string {
		quoted := make([]string, len(list))
		for i, item := range list {
			quoted[i] = quote(item)
		}
		return strings.Join(quoted, ", ")
	}
	kind, events, options := "TRIGGER", strings.Join(t.Events, " OR "), ""
	if t.Columns != nil {
		events = strings.Replace(events, "UPDATE", "UPDATE OF "+join(t.Columns, QuoteIdentifier), 1)
	}
	if t.Constraint {
		kind, options = "CONSTRAINT TRIGGER", "NOT DEFERRABLE INITIALLY IMMEDIATE "
	}
	if t.OldTable != "" {
		options = "REFERENCING OLD TABLE AS " + QuoteIdentifier(t.OldTable) + " "
	}
	if t.NewTable != "" {
		options = cmp.Or(options, "REFERENCING ") + "NEW TABLE AS " + QuoteIdentifier(t.NewTable) + " "
	}
	show := func(table, when string) string {
		if when != "" {
			when = "WHEN (" + when + ") "
		}
		return fmt.Sprintf("CREATE %s %s %s %s ON %s %sFOR EACH %s %sEXECUTE FUNCTION %s(%s)", kind, QuoteIdentifier(t.Name), t.Timing(), events,
			table, options, t.Level(), when, Qualified(s.Routines.Keyed(t.Function).Name), join(t.Args, quoteText))
	}
	when = s.showCondition(t)
	return Text{Plain: show(s.Namespaces.FullName(t.Table), when.Plain), Pretty: show(Qualified(t.Table), when.Pretty)}, when
}

// showCondition returns the condition of a trigger as that of SQLite's triggers is shown, or else as it was written.
func (s *Schema) showCondition(t *RoutineTrigger) Text {
	written := Text{Plain: t.When, Pretty: t.When}
	r, rel := &resolver{schema: s.along(SearchPath{}), stored: "a trigger"}, s.find(t.Table)
	when := r.triggerCondition(t, rel)
	if r.err != nil {
		return written
	}
	sql := r.print(func(p *printer) {
		p.trigger(&createTrigger{name: nameAt{name: t.Name}, timing: "AFTER", event: "UPDATE", when: when}, rel)
	})
	if strings.Contains(sql, "q_row") {
		return written
	}
	return cmp.Or(s.Define(rel, sql).Trigger.When, written)
}

// routineCall shows q_call and q_call_set.
func (d *shower) routineCall(x *call) shown {
	f, element := d.schema.Routines.Keyed(textArgument(x, 0)), oidArgument(x, 1)
	if f == nil || len(x.args) != 3+len(f.Inputs()) {
		return d.fail()
	}
	var args []string
	for i, p := range f.Inputs() {
		t := d.schema.valueType(p.Type, element).OID
		if args = append(args, d.bare(d.converted(typedConstant(x.args[3+i], t), t))); p.Mode == "variadic" {
			args[i] = "VARIADIC " + args[i]
		}
	}
	return shown{text: Qualified(f.Name) + "(" + strings.Join(args, ", ") + ")", typ: d.schema.valueType(f.Result, element).OID, name: BareName(f.Name), call: true}
}

// routineInFrom is setFunction for the results of a user-defined function. The relation is nil for other arrays.
func (d *shower) routineInFrom(array expr) (string, *Relation) {
	once, ok := array.(*subquery)
	if !ok || once.sub.core == nil || len(once.sub.core.items) != 1 {
		return "", nil
	}
	x, ok := once.sub.core.items[0].x.(*call)
	if !ok || x.name != "q_call_set" {
		return "", nil
	}
	result := d.routineCall(x)
	rel := &Relation{Kind: View, Columns: []Column{{Name: "value", Type: pgtype.Of(result.typ)}, {Name: "ordinality", Type: pgtype.Of(pgtype.Int8)}}}
	if pgtype.IsRow(result.typ) { // the stored query takes the fields out of whole rows
		return "LATERAL (SELECT result, row_number() OVER () FROM " + result.text + " result)", rel
	}
	return "LATERAL " + result.text + " WITH ORDINALITY", rel
}
