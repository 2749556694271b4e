package sqlplan

import (
	"cmp"
	"slices"
	"strconv"
	"strings"

	"github.com/quorate/quorate/internal/errcode"
	"github.com/quorate/quorate/sqlplan/pgtype"
)

// The state machine stores user-defined types (sqlfsm/usertypes.go): SQLite has nothing to do for their DDL, except where columns
// change with them.

// defineType returns the plan of a change of the types.
func (r *resolver) defineType(tag string, t *UserType) *Plan {
	t.complete()
	plan := r.schemaPlan(tag, func(p *printer) { p.w(noDefinition) })
	plan.Types = []TypeChange{{Op: DefineType, Relation: t.Key, NewName: t.Definition()}}
	plan.types = r.schema.Types.With(t)
	r.checkTypeSizes(plan.types, t)
	return plan
}

// newTypeName checks the name of a new type.
func (r *resolver) newTypeName(t *tableRef) bool {
	switch _, builtIn := pgtype.ByName(BareName(t.name)); {
	case !r.place(t):
	case r.schema.Types.Named(t.name) != nil:
		r.fail(t.pos, errcode.DuplicateObject, "type \"%s\" already exists", t.name)
	case r.schema.find(t.name) != nil && r.schema.find(t.name).Name == t.name && r.schema.find(t.name).Kind <= View: // it has a row type
		r.fail(t.pos, errcode.DuplicateObject, "type \"%s\" already exists", t.name)
	case builtIn && t.name == strings.ToLower(t.name):
		r.unsupported(t.pos, "a type with the name of a built-in one")
	}
	return r.err == nil
}

// newType returns a type with a new name, number and key.
func (r *resolver) newType(name *tableRef, tag string) *UserType {
	if !r.allKnow(name.pos, tag) || !r.newTypeName(name) {
		return &UserType{}
	}
	t := &UserType{Name: name.name}
	if r.schema.Types != nil {
		t.Number = r.schema.Types.Next
	}
	t.Key = freeName(strings.TrimSuffix(t.Name, "[]"), func(key string) bool { return r.schema.Types.Keyed(key) != nil })
	return t
}

func (r *resolver) createEnum(s *createEnum) *Plan {
	t := r.newType(s.target, "CREATE TYPE")
	if s.fields != nil {
		t.Kind, t.Fields = CompositeType, s.fields
	}
	for _, f := range s.fields {
		r.storable(s.target.pos, f.Name, f.Type)
	}
	for i, label := range s.labels {
		r.checkLabel(label)
		if slices.ContainsFunc(t.Labels, func(l EnumLabel) bool { return l.Name == label.name }) {
			r.fail(label.pos, errcode.UniqueViolation, "duplicate key value violates unique constraint \"pg_enum_typid_label_index\"")
		}
		t.Labels = append(t.Labels, EnumLabel{Number: t.Number + 1 + int64(i), Name: label.name, Order: float32(i + 1)})
	}
	if r.err != nil {
		return &Plan{}
	}
	return r.defineType("CREATE TYPE", t)
}

func (r *resolver) checkLabel(label nameAt) {
	const most = 63 // as names
	if len(label.name) > most {
		r.fail(label.pos, errcode.InvalidName, "invalid enum label \"%s\"", label.name).WithDetail("Labels must be %d bytes or less.", most)
	}
}

// userType finds the type that a statement is about.
func (r *resolver) userType(t *tableRef) *UserType {
	found := r.locateType(t)
	switch {
	case !r.checkSchema(t):
	case found == nil:
		if _, builtIn := pgtype.ByName(BareName(t.name)); builtIn {
			r.fail(t.pos, errcode.DependentObjectsStillExist, "cannot drop type %s because it is required by the database system", t.name)
		} else {
			r.fail(t.pos, errcode.UndefinedObject, "type \"%s\" does not exist", t.shown())
		}
	}
	return found
}

func (r *resolver) alterType(s *alterType) *Plan {
	t := r.userType(s.target)
	if s.word == "DOMAIN" {
		r.domain(s.target)
	}
	if t != nil && t.Kind != EnumType && strings.HasSuffix(s.kind, "VALUE") {
		r.fail(s.target.pos, errcode.WrongObjectType, "%s is not an enum", t.Name)
	}
	if r.err != nil || !r.allKnow(s.target.pos, "ALTER TYPE") {
		return &Plan{}
	}
	next := *t
	switch s.kind {
	case "":
		return &Plan{Kind: Write, Tag: "ALTER " + s.word, SQL: noRows}
	case "RENAME":
		s.to.name = beside(t.Name, s.to.name)
		if r.newTypeName(&tableRef{pos: s.to.pos, name: s.to.name}) {
			next.Name = s.to.name
		}
	case "ADD VALUE":
		if next.has(s.label.name) && s.conditional {
			return nothingToDo("ALTER TYPE", "enum label", s.label.name, "already exists")
		}
		r.addLabel(&next, s)
	case "RENAME VALUE":
		return r.renameLabel(&next, s)
	}
	if r.err != nil {
		return &Plan{}
	}
	return r.defineType("ALTER "+s.word, &next)
}

func (t *UserType) label(name string) int {
	return slices.IndexFunc(t.Labels, func(l EnumLabel) bool { return l.Name == name })
}

func (t *UserType) has(label string) bool { return t.label(label) >= 0 }

// addLabel adds a label. As in PostgreSQL, its place is a number between those of its neighbours, and all are numbered again when there
// is none.
func (r *resolver) addLabel(t *UserType, s *alterType) {
	r.checkLabel(s.label)
	at := len(t.Labels)
	if s.place != "" {
		if at = t.label(s.neighbour.name); at < 0 {
			r.fail(s.neighbour.pos, errcode.InvalidParameterValue, "\"%s\" is not an existing enum label", s.neighbour.name)
		}
		if s.place == "AFTER" {
			at++
		}
	}
	if t.has(s.label.name) {
		r.fail(s.label.pos, errcode.DuplicateObject, "enum label \"%s\" already exists", s.label.name)
	}
	if r.err != nil {
		return
	}
	t.Labels = slices.Clone(t.Labels)
	order, ok := t.between(at)
	if !ok {
		for i := range t.Labels {
			t.Labels[i].Order = float32(i + 1)
		}
		order, _ = t.between(at)
	}
	t.Labels = slices.Insert(t.Labels, at, EnumLabel{Number: r.schema.Types.Next, Name: s.label.name, Order: order})
}

// between returns the order of a label that is inserted at a place; ok is false if there is no number left.
func (t *UserType) between(at int) (order float32, ok bool) {
	n := len(t.Labels)
	switch {
	case n == 0:
		return 1, true
	case at == n:
		return t.Labels[n-1].Order + 1, true
	case at == 0:
		return t.Labels[0].Order - 1, true
	}
	before, after := t.Labels[at-1].Order, t.Labels[at].Order
	order = (before + after) / 2
	return order, order != before && order != after
}

// renameLabel plans ALTER TYPE … RENAME VALUE. Values are stored as labels, so the tables that have them are copied.
func (r *resolver) renameLabel(t *UserType, s *alterType) *Plan {
	at := t.label(s.label.name)
	switch {
	case at < 0:
		r.fail(s.label.pos, errcode.InvalidParameterValue, "\"%s\" is not an existing enum label", s.label.name)
	case t.has(s.to.name):
		r.fail(s.to.pos, errcode.DuplicateObject, "enum label \"%s\" already exists", s.to.name)
	}
	r.checkLabel(s.to)
	if r.err != nil {
		return &Plan{}
	}
	t.Labels = slices.Clone(t.Labels)
	t.Labels[at].Name = s.to.name
	if other := r.schema.Types.madeOf(t); other != nil {
		r.unsupported(s.label.pos, "renaming a label of an enum that type %s uses", other.Name).WithHint("Add a new label, and update the rows.")
	}
	return r.inSteps("ALTER TYPE", func(add func(*Plan)) {
		add(r.defineType("ALTER TYPE", t))
		r.changeColumnsOf(s.target.pos, t, add, func(c *tableChange, col *Column) { c.renameLabel(col, s) })
	})
}

// madeOf returns a domain or composite type that is declared with a type or its arrays, or whose expressions cast to it; nil for none.
func (l *UserTypes) madeOf(t *UserType) *UserType {
	return l.find(func(other *UserType) bool {
		return !other.is(t) && (t.namedIn(other.Definition()) ||
			slices.ContainsFunc(l.parts(other), func(part pgtype.Type) bool { return scalar(part.OID) == t.OID() }))
	})
}

// namedIn reports whether stored SQL needs the definition of the type.
func (t *UserType) namedIn(sql string) bool {
	return strings.Contains(sql, "q_enum") && strings.Contains(sql, quoteText(t.Key)) ||
		strings.Contains(sql, "q_checked("+quoteText(userTypePrefix+t.Key)) || strings.Contains(sql, "q_checked("+quoteText(userTypePrefix+t.Key+"[]"))
}

// changeColumnsOf adds the plans that change the tables with columns of a type or of its arrays.
func (r *resolver) changeColumnsOf(pos int, t *UserType, add func(*Plan), change func(*tableChange, *Column)) {
	for _, use := range r.usesOf(t.OID()) {
		if use.rel.Kind != Table {
			continue
		}
		c := r.changeTable(pos, use.rel)
		for _, i := range use.columns {
			if r.err == nil {
				change(c, &use.rel.Columns[i])
			}
		}
		if r.err != nil {
			return
		}
		for _, part := range c.plans() {
			add(part)
		}
	}
}

// renameLabel renames a label in the rows of a table, and in the column's default. Other definitions that mention it are refused:
// their text may mean something else.
func (c *tableChange) renameLabel(col *Column, s *alterType) {
	column := col.Name
	from, to := quoteText(s.label.name), quoteText(s.to.name)
	c.copied = true
	name := quoteName(column)
	c.values[FoldName(column)] = "CASE " + name + " WHEN " + from + " THEN " + to + " ELSE " + name + " END"
	if pgtype.ElementOf(col.Type.OID) != 0 {
		labels := &rawSQL{node: node{typ: pgtype.Of(textArray)}, sql: name}
		c.values[FoldName(column)] = sqlOf(c.r.callOwn(0, "array_replace", labels, text(0, s.label.name), text(0, s.to.name)))
	}
	d := c.d.column(column)
	if i := d.find("default"); i >= 0 && d.parts[i].text == "DEFAULT "+from {
		d.parts[i].text = "DEFAULT " + to
		c.next.Columns[c.next.column(column)].Default = to
	}
	used := ""
	if (&Relation{sql: c.d.sql(c.rel.Name)}).quotes(s.label.name) {
		used = "the table " + c.rel.Name
	}
	for _, other := range c.r.schema.Relations {
		if (other.Kind == Index && sameName(other.Table, c.rel.Name) || other.Kind == View) && other.quotes(s.label.name) {
			used = cmp.Or(used, strings.ToLower(kindWord(other.Kind))+" "+other.Name)
		}
	}
	if used != "" {
		c.r.unsupported(s.label.pos, "renaming a label that definitions mention").
			WithDetail("The definition of %s has the text %s.", used, from).
			WithHint("Drop it first, and create it again with the new label.")
	}
}

// quotes reports whether the declaration has a text, alone or as an element of an array.
func (rel *Relation) quotes(text string) bool {
	element := string(pgtype.AppendJSONString(nil, []byte(text)))
	return strings.Contains(rel.sql, quoteText(text)) || strings.Contains(rel.sql, "["+element) || strings.Contains(rel.sql, ","+element)
}

// typeUse is a relation with columns of a type.
type typeUse struct {
	rel     *Relation
	columns []int
}

// usesOf returns the relations with columns of a type or of its arrays, by name.
func (r *resolver) usesOf(oid uint32) (uses []typeUse) {
	for _, rel := range r.schema.Relations {
		use := typeUse{rel: rel}
		for i := range rel.Columns {
			if t := rel.Columns[i].Declared().OID; t == oid || pgtype.ElementOf(t) == oid {
				use.columns = append(use.columns, i)
			}
		}
		if use.columns != nil {
			uses = append(uses, use)
		}
	}
	slices.SortFunc(uses, func(a, b typeUse) int { return strings.Compare(a.rel.Name, b.rel.Name) })
	return uses
}

func (r *resolver) dropTypes(s *dropTypes) *Plan {
	tag, find := "DROP TYPE", r.userType
	if s.domains {
		tag, find = "DROP DOMAIN", r.domain
	}
	return r.inSteps(tag, func(add func(*Plan)) {
		var list []*UserType
		for _, name := range s.names {
			if _, builtIn := pgtype.ByName(name.name); s.ifExists && r.locateType(name) == nil && !builtIn {
				add(nothingToDo("", "type", name.name, "does not exist"))
			} else if t := find(name); t != nil {
				list = append(list, t)
			}
		}
		slices.SortFunc(list, func(a, b *UserType) int { return cmp.Compare(b.Number, a.Number) }) // later types can be made of earlier ones
		for _, t := range slices.Compact(list) {
			r.dropType(t, s.names[0], s.cascade, add)
		}
	})
}

// dropType adds the plans that drop a type and, with CASCADE, the domains, fields and columns that have it.
func (r *resolver) dropType(t *UserType, at *tableRef, cascade bool, add func(*Plan)) {
	for other := r.schema.Types.madeOf(t); other != nil && r.err == nil; other = r.schema.Types.madeOf(t) {
		i := slices.IndexFunc(r.schema.Types.parts(other), func(part pgtype.Type) bool { return scalar(part.OID) == t.OID() })
		switch {
		case !cascade || i < 0:
			r.fail(at.pos, errcode.DependentObjectsStillExist, "cannot drop type %s because other objects depend on it", t.Name).
				WithDetail("type %s depends on type %s", other.Name, t.Name).WithHint("Drop %s first.", other.Name)
		case other.isDomain():
			add(withoutChange("", "drop cascades to type "+other.Name))
			r.dropType(other, at, true, add)
		default:
			add(withoutChange("", "drop cascades to column "+other.Fields[i].Name+" of composite type "+other.Name))
			r.changeField(at.pos, other, fieldChange{name: other.Fields[i].Name}, add)
		}
	}
	r.dropUsesOf(t, at, cascade, add)
	plan := r.schemaPlan("DROP TYPE", func(p *printer) { p.w(noDefinition) })
	plan.Types = []TypeChange{{Op: DropType, Relation: t.Key}}
	plan.types = r.schema.Types.Without(t)
	add(plan)
}

// dropUsesOf refuses to drop a type that is used or, with CASCADE, drops the columns.
func (r *resolver) dropUsesOf(t *UserType, at *tableRef, cascade bool, add func(*Plan)) {
	var details []string
	for _, use := range r.usesOf(t.OID()) {
		for _, i := range use.columns {
			details = append(details, "column "+use.rel.Columns[i].Name+" of "+strings.ToLower(kindWord(use.rel.Kind))+" "+use.rel.Name)
		}
		if !cascade {
			continue
		}
		if use.rel.Kind != Table {
			if r.schema.find(use.rel.Name) != nil {
				add(r.dropAll(&drop{kind: kindWord(use.rel.Kind), names: []*tableRef{{pos: at.pos, name: use.rel.Name}}, cascade: true}))
			}
			continue
		}
		change := &alterTable{target: &tableRef{pos: at.pos, name: use.rel.Name}}
		for _, i := range use.columns {
			change.actions = append(change.actions, alterAction{pos: at.pos, kind: "DROP", name: nameAt{at.pos, use.rel.Columns[i].Name}, cascade: true})
		}
		add(r.alter(change))
	}
	for _, rel := range r.schema.where(func(rel *Relation) bool { return t.namedIn(rel.sql) }) {
		if cascade && rel.Kind != Table {
			add(r.dropAll(&drop{kind: kindWord(rel.Kind), names: []*tableRef{{pos: at.pos, name: rel.Name}}, ifExists: true, cascade: true}))
		} else if cascade || details == nil {
			r.fail(at.pos, errcode.DependentObjectsStillExist, "cannot drop type %s because other objects depend on it", t.Name).
				WithDetail("%s %s depends on type %s", strings.ToLower(kindWord(rel.Kind)), rel.Name, t.Name).
				WithHint("Drop %s first.", rel.Name)
		}
	}
	switch {
	case len(details) == 0 || r.err != nil:
	case !cascade:
		for i := range details {
			details[i] += " depends on type " + t.Name
		}
		r.fail(at.pos, errcode.DependentObjectsStillExist, "cannot drop type %s because other objects depend on it", t.Name).
			WithDetail("%s", strings.Join(details, "\n")).
			WithHint("Use DROP ... CASCADE to drop the dependent objects too.")
	default:
		note := *nothingToDo("", "", "", "")
		if note.Warnings = []string{"drop cascades to " + details[0]}; len(details) > 1 {
			note.Warnings[0] = "drop cascades to " + strconv.Itoa(len(details)) + " other objects"
		}
		add(&note)
	}
}
