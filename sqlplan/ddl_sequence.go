package sqlplan

import (
	"cmp"
	"math"
	"slices"
	"strings"

	"github.com/quorate/quorate/internal/errcode"
	"github.com/quorate/quorate/sqlplan/pgtype"
)

// The state machine stores sequences (sqlfsm/sequences.go): SQLite has nothing to do for their DDL.

// sequencePlan returns the plan of a change of a sequence.
func (r *resolver) sequencePlan(tag string, c *SequenceChange, edits ...edit) *Plan {
	plan := r.schemaPlan(tag, func(p *printer) { p.w(noDefinition) })
	plan.defines(c)
	plan.edits = append(edits, plan.edits...)
	return plan
}

// defines adds the definition of a sequence to a plan.
func (p *Plan) defines(c *SequenceChange) {
	p.Types = append(p.Types, c.TypeChange())
	definition := c.Sequence
	p.edits = append(p.edits, edit{c.Name, definition.Relation(0)})
}

func (r *resolver) createSequence(s *createSequence) *Plan {
	if !r.allKnow(s.target.pos, "CREATE SEQUENCE") {
		return &Plan{}
	}
	exists := r.newName(s.target, s.ifNotExists)
	if r.err != nil {
		return &Plan{}
	}
	if exists {
		return nothingToDo("CREATE SEQUENCE", "relation", s.target.name, "already exists")
	}
	c := &SequenceChange{Sequence: Sequence{Name: s.target.name, Type: pgtype.Int8}}
	r.completeSequence(c, &s.options)
	r.owner(c, &s.options)
	if r.err != nil {
		return &Plan{}
	}
	return r.sequencePlan("CREATE SEQUENCE", c)
}

// completeSequence completes the definition of a new sequence.
func (r *resolver) completeSequence(c *SequenceChange, o *sequenceOptions) {
	c.Create, c.Cache = true, 1
	c.Key = freeName(FoldName(c.Name), func(key string) bool { return r.schema.SequenceByKey(key) != nil })
	r.setSequence(c, o)
	if c.Position == nil {
		c.Position = &SequencePosition{Last: c.Start}
	}
}

// setSequence applies options to a definition, as PostgreSQL's init_params does.
func (r *resolver) setSequence(c *SequenceChange, o *sequenceOptions) {
	invalid := func(format string, args ...any) { r.fail(o.pos, errcode.InvalidParameterValue, format, args...) }
	lowestMin, highestMax := c.Create, c.Create
	if o.typ != nil {
		if !isInteger(o.typ.OID) {
			invalid("sequence type must be smallint, integer, or bigint")
			return
		}
		low, high := integerRange(c.Type)
		lowestMin, highestMax = lowestMin || c.Min == low, highestMax || c.Max == high
		c.Type = o.typ.OID
	}
	low, high := integerRange(c.Type)
	typeName := pgtype.Format(pgtype.Of(c.Type))
	if o.increment != nil {
		c.Increment = *o.increment
	} else if c.Create {
		c.Increment = 1
	}
	if c.Increment == 0 {
		invalid("INCREMENT must not be zero")
	}
	if o.cycle != nil {
		c.Cycle = *o.cycle
	}
	switch {
	case o.max != nil:
		c.Max = *o.max
	case highestMax || o.defaultMax:
		if c.Max = high; c.Increment < 0 && (c.Create || !highestMax) {
			c.Max = -1
		}
	}
	if c.Max < low || c.Max > high {
		invalid("MAXVALUE (%d) is out of range for sequence data type %s", c.Max, typeName)
	}
	switch {
	case o.min != nil:
		c.Min = *o.min
	case lowestMin || o.defaultMin:
		if c.Min = 1; c.Increment < 0 || lowestMin && !c.Create {
			c.Min = low
		}
	}
	if c.Min < low || c.Min > high {
		invalid("MINVALUE (%d) is out of range for sequence data type %s", c.Min, typeName)
	}
	if c.Min >= c.Max {
		invalid("MINVALUE (%d) must be less than MAXVALUE (%d)", c.Min, c.Max)
	}
	if o.start != nil {
		c.Start = *o.start
	} else if c.Create {
		if c.Start = c.Min; c.Increment < 0 {
			c.Start = c.Max
		}
	}
	if c.Start < c.Min {
		invalid("START value (%d) cannot be less than MINVALUE (%d)", c.Start, c.Min)
	}
	if c.Start > c.Max {
		invalid("START value (%d) cannot be greater than MAXVALUE (%d)", c.Start, c.Max)
	}
	if o.restart {
		c.Position = &SequencePosition{Last: c.Start}
		if o.restartWith != nil {
			c.Position.Last = *o.restartWith
		}
	}
	if o.cache != nil {
		if c.Cache = *o.cache; c.Cache < 1 {
			invalid("CACHE (%d) must be greater than zero", c.Cache)
		}
	}
}

// integerRange returns the lowest and the highest number of an integer type.
func integerRange(oid uint32) (low, high int64) {
	switch oid {
	case pgtype.Int2:
		return math.MinInt16, math.MaxInt16
	case pgtype.Int4:
		return math.MinInt32, math.MaxInt32
	}
	return math.MinInt64, math.MaxInt64
}

// owner applies OWNED BY.
func (r *resolver) owner(c *SequenceChange, o *sequenceOptions) {
	if o.owner == nil && !o.ownedByNone || r.err != nil {
		return
	}
	if c.Identity != "" {
		r.fail(o.pos, errcode.FeatureNotSupported, "cannot change ownership of identity sequence").
			WithDetail("Sequence \"%s\" is linked to table \"%s\".", c.Name, c.Table)
		return
	}
	if c.Table, c.Column = "", ""; o.ownedByNone {
		return
	}
	rel := r.relation(o.owner)
	if rel == nil {
		return
	}
	if rel.Kind != Table {
		r.fail(o.owner.pos, errcode.WrongObjectType, "sequence cannot be owned by relation \"%s\"", rel.Name)
		return
	}
	if beside(rel.Name, c.Name) != c.Name {
		r.fail(o.owner.pos, errcode.ObjectNotInPrerequisiteState, "sequence must be in same schema as table it is linked to")
		return
	}
	i := rel.column(o.ownerColumn.name)
	if i < 0 {
		r.fail(o.ownerColumn.pos, errcode.UndefinedColumn, "column \"%s\" of relation \"%s\" does not exist", o.ownerColumn.name, rel.Name)
		return
	}
	c.Table, c.Column = rel.Name, rel.Columns[i].Name
}

// sequenceNamed finds a sequence by name.
func (r *resolver) sequenceNamed(t *tableRef) *Relation {
	if rel := r.locate(t); (rel == nil || rel.Kind != Index) && (rel != nil || !r.schema.taken(t.name)) {
		if rel = r.relation(t); rel == nil || rel.Kind == SequenceRelation {
			return rel
		}
	}
	r.fail(t.pos, errcode.WrongObjectType, "\"%s\" is not a sequence", t.name)
	return nil
}

func (r *resolver) alterSequence(s *alterSequence) *Plan {
	if !r.allKnow(s.target.pos, "ALTER SEQUENCE") {
		return &Plan{}
	}
	if s.ifExists && r.locate(s.target) == nil {
		return nothingToDo("ALTER SEQUENCE", "relation", s.target.name, "does not exist")
	}
	rel := r.sequenceNamed(s.target)
	if rel == nil {
		return &Plan{}
	}
	c := &SequenceChange{Sequence: *rel.Sequence}
	r.setSequence(c, &s.options)
	r.owner(c, &s.options)
	return r.sequencePlan("ALTER SEQUENCE", c)
}

// alterIdentity plans ALTER TABLE … ALTER COLUMN … SET GENERATED, SET option and RESTART.
func (r *resolver) alterIdentity(rel *Relation, a *alterAction) *Plan {
	if !r.allKnow(a.pos, "ALTER COLUMN of an identity column") {
		return &Plan{}
	}
	i := rel.column(a.name.name)
	if i < 0 {
		r.fail(a.name.pos, errcode.UndefinedColumn, "column \"%s\" of relation \"%s\" does not exist", a.name.name, rel.Name)
		return &Plan{}
	}
	q := r.schema.identity(rel, &rel.Columns[i])
	if q == nil {
		err := r.fail(a.name.pos, errcode.ObjectNotInPrerequisiteState, "column \"%s\" of relation \"%s\" is not an identity column", a.name.name, rel.Name)
		if rel.Columns[i].Identity {
			err.WithDetail("SQLite numbers the column: it was created with AUTOINCREMENT, or by version 0.1.0.")
		}
		return &Plan{}
	}
	c := &SequenceChange{Sequence: *q}
	if a.identity.identity != "" {
		c.Identity = a.identity.identity
	}
	r.setSequence(c, a.identity)
	return r.sequencePlan("ALTER TABLE", c)
}

// dropSequence plans DROP SEQUENCE.
func (r *resolver) dropSequence(s *drop) *Plan {
	t := s.names[0]
	if !r.allKnow(t.pos, "DROP SEQUENCE") {
		return &Plan{}
	}
	rel := r.schema.find(t.name)
	var parts []*Plan
	switch {
	case rel == nil && !r.schema.taken(t.name) && s.ifExists:
		return nothingToDo("DROP SEQUENCE", "sequence", t.name, "does not exist")
	case rel == nil && !r.schema.taken(t.name):
		r.fail(t.pos, errcode.UndefinedTable, "sequence \"%s\" does not exist", t.name)
	case rel == nil || rel.Kind != SequenceRelation:
		err := r.fail(t.pos, errcode.WrongObjectType, "\"%s\" is not a sequence", t.name)
		if rel != nil {
			err.WithHint("Use DROP %s to remove it.", kindWord(rel.Kind))
		}
	case rel.Sequence.Identity != "":
		r.fail(t.pos, errcode.DependentObjectsStillExist, "cannot drop sequence %s because column %s of table %s requires it", rel.Name, rel.Sequence.Column, rel.Sequence.Table).
			WithHint("You can drop column %s of table %s instead.", rel.Sequence.Column, rel.Sequence.Table)
	default:
		parts = r.dropNumbered(t.pos, "sequence "+rel.Name, s.cascade, rel, "")
	}
	if r.err != nil {
		return &Plan{}
	}
	plan := r.schemaPlan("DROP SEQUENCE", func(p *printer) { p.w(noDefinition) })
	plan.Types = []TypeChange{{Op: DropSequence, Relation: rel.Sequence.Key}}
	plan.edits = []edit{{name: rel.Name}}
	return r.inParts("DROP SEQUENCE", append(parts, plan))
}

// numbered returns the columns whose defaults call nextval() of a sequence, as table and column, sorted. Those of the table except,
// and of tables that the statement drops too, do not count.
func (r *resolver) numbered(sequence *Relation, except string) (users [][2]string) {
	for _, rel := range r.schema.Relations {
		if rel.Kind != Table || sameName(rel.Name, except) || r.drops(rel) {
			continue
		}
		for i := range rel.Columns {
			if c := &rel.Columns[i]; strings.Contains(c.Default, nextvalCall(sequence.Sequence.Key)) {
				users = append(users, [2]string{rel.Name, c.Name})
			}
		}
	}
	slices.SortFunc(users, func(a, b [2]string) int { return cmp.Or(strings.Compare(a[0], b[0]), strings.Compare(a[1], b[1])) })
	return users
}

// dropNumbered refuses to drop a sequence that defaults of other tables use or, with CASCADE, plans to drop the defaults. what is
// dropped.
func (r *resolver) dropNumbered(pos int, what string, cascade bool, sequence *Relation, except string) (parts []*Plan) {
	call := "nextval(" + quoteText(sequence.Sequence.Key)
	if t := r.schema.Types.find(func(t *UserType) bool { return t.isDomain() && strings.Contains(t.Domain.Default, call) }); t != nil && !cascade {
		r.fail(pos, errcode.DependentObjectsStillExist, "cannot drop %s because other objects depend on it", what).
			WithDetail("type %s depends on sequence %s", t.Name, sequence.Name).WithHint("Drop the default of the domain first.")
	}
	var details, warnings []string
	changes := make(map[string]*alterTable)
	var tables []string
	for _, user := range r.numbered(sequence, except) {
		object := "default value for column " + user[1] + " of table " + user[0]
		details, warnings = append(details, object+" depends on sequence "+sequence.Name), append(warnings, "drop cascades to "+object)
		if changes[user[0]] == nil {
			changes[user[0]] = &alterTable{target: &tableRef{pos: pos, name: user[0]}}
			tables = append(tables, user[0])
		}
		changes[user[0]].actions = append(changes[user[0]].actions, alterAction{pos: pos, kind: "DROP DEFAULT", name: nameAt{pos, user[1]}})
	}
	if cascade {
		for _, table := range tables {
			parts = append(parts, r.alter(changes[table]))
		}
		if len(parts) > 0 {
			last := *parts[len(parts)-1]
			last.Warnings = append(slices.Clone(last.Warnings), warnings...)
			parts[len(parts)-1] = &last
		}
		return parts
	}
	if details != nil {
		r.fail(pos, errcode.DependentObjectsStillExist, "cannot drop %s because other objects depend on it", what).
			WithDetail("%s", strings.Join(details, "\n")).
			WithHint("Use DROP ... CASCADE to drop the dependent objects too.")
	}
	return parts
}

// restartSequences returns plans that restart the sequences that tables own.
func (r *resolver) restartSequences(tables []*Relation) (parts []*Plan) {
	for _, rel := range tables {
		for _, owned := range r.schema.owned(rel.Name, "") {
			parts = append(parts, r.sequencePlan("", &SequenceChange{Sequence: *owned.Sequence, Position: &SequencePosition{Last: owned.Sequence.Start}}))
		}
	}
	return parts
}

// followOwner returns the sequences of a table or, if it is not "", of its column, changed because the owner's name changes. The
// state machine does the same.
func (r *resolver) followOwner(rel *Relation, column string, change func(*Sequence)) (edits []edit) {
	for _, owned := range r.schema.owned(rel.Name, column) {
		q := *owned.Sequence
		change(&q)
		edits = append(edits, edit{q.Name, q.Relation(owned.OID)})
	}
	return edits
}

func sortByName(list []*Relation) {
	slices.SortFunc(list, func(a, b *Relation) int { return strings.Compare(a.Name, b.Name) })
}
