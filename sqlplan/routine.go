package sqlplan

import (
	"cmp"
	"encoding/json"
	"errors"
	"slices"
	"strings"

	"github.com/quorate/quorate/sqlplan/pgtype"
)

// Routine is a user-defined function or procedure. It is immutable.
type Routine struct {
	// Key is the name by which plans and stored definitions call it. Renaming does not change it.
	Key, Name  string
	Procedure  bool `json:",omitempty"`
	Parameters []Parameter
	Result     DeclaredType
	Set        bool   `json:",omitempty"`
	Language   string // sql or plpgsql
	Body       string
	Volatility string    // volatile, stable or immutable
	Strict     bool      `json:",omitempty"`
	Settings   []Setting `json:",omitempty"` // that hold while it runs
	// Only the catalogues show these:
	Parallel           string
	Definer, Leakproof bool    `json:",omitempty"`
	Cost, Rows         float64 `json:",omitempty"`
	Comment            string  `json:",omitempty"`

	number int64
	code   *compiled
}

// Parameter is a parameter of a routine.
type Parameter struct {
	Name    string `json:",omitempty"`
	Mode    string // in, out, inout, variadic or table
	Type    DeclaredType
	Default string `json:",omitempty"` // as it was written
}

// IsInput reports whether the routine gets a value for the parameter.
func (p Parameter) IsInput() bool { return p.Mode != "out" && p.Mode != "table" }

// IsOutput reports whether the parameter is a part of the result.
func (p Parameter) IsOutput() bool { return p.Mode != "in" && p.Mode != "variadic" }

// Inputs returns the parameters that tell routines of the same name apart.
func (f *Routine) Inputs() []Parameter { return filter(f.Parameters, Parameter.IsInput) }

// Outputs returns the parameters of which the result consists.
func (f *Routine) Outputs() []Parameter { return filter(f.Parameters, Parameter.IsOutput) }

// Arguments returns the parameters for which a call has arguments. CALL has them for OUT parameters too.
func (f *Routine) Arguments() []Parameter {
	if f.Procedure {
		return f.Parameters
	}
	return f.Inputs()
}

func filter[T any](list []T, keep func(T) bool) []T {
	return slices.DeleteFunc(slices.Clone(list), func(x T) bool { return !keep(x) })
}

// Kind returns "function" or "procedure".
func (f *Routine) Kind() string {
	if f.Procedure {
		return "procedure"
	}
	return "function"
}

// firstRoutineOID begins the object ids of routines and their triggers.
const firstRoutineOID = 3 << 25

// OID returns pg_proc.oid.
func (f *Routine) OID() uint32 { return uint32(firstRoutineOID + f.number) }

// DeclaredType is a type in the definition of a routine. It has a name, because object ids change with an import.
type DeclaredType struct {
	Name  string `json:",omitempty"` // as in the type table, or that of a pseudo-type
	Table string `json:",omitempty"` // whose row type it is
	Array bool   `json:",omitempty"` // of such rows
}

// TriggerType is the result type of trigger functions.
const TriggerType = 2279

// pseudoTypes are the types that only routines can have.
var pseudoTypes = map[string]uint32{"void": pgtype.Void, "record": pgtype.Record, "trigger": TriggerType, "anyelement": pgtype.AnyElement,
	"anyarray": pgtype.AnyArray, "anynonarray": 2776, "anyenum": 3500, "anycompatible": 5077, "anycompatiblearray": 5078, "anycompatiblenonarray": 5079}

func (d DeclaredType) isPolymorphic() bool { return strings.HasPrefix(d.Name, "any") }
func (d DeclaredType) isAnyArray() bool {
	return d.Name == "anyarray" || d.Name == "anycompatiblearray"
}

// TypeOf returns a declared type. element is what polymorphic types stand for; 0 leaves them as they are.
func (s *Schema) TypeOf(d DeclaredType, element uint32) pgtype.Type {
	oid := pseudoTypes[d.Name]
	switch rel := s.find(d.Table); {
	case d.isPolymorphic() && element != 0:
		oid, d.Array = element, d.isAnyArray()
	case rel != nil:
		oid = rel.RowType()
	case oid == 0:
		if oid, _ = s.Types.StoredType(d.Name); oid == 0 {
			oid, _ = pgtype.CatalogByName(d.Name)
		}
	}
	if d.Array {
		oid = pgtype.ArrayOf(oid)
	}
	return pgtype.Of(oid)
}

// declared is the inverse of TypeOf.
func (s *Schema) declared(oid uint32) DeclaredType {
	if rel := s.RelationOfType(scalar(oid)); rel != nil {
		return DeclaredType{Table: rel.Name, Array: scalar(oid) != oid}
	}
	return DeclaredType{Name: s.Types.StoredTypeName(oid)}
}

// RoutineTrigger is a trigger that calls a function. SQLite does not know it. It is immutable.
type RoutineTrigger struct {
	Name, Table string
	Before, Row bool
	Instead     bool     `json:",omitempty"` // Before and Row are set too
	Events      []string // INSERT, DELETE, UPDATE, TRUNCATE
	Columns     []string `json:",omitempty"` // of UPDATE OF
	When        string   `json:",omitempty"` // as it was written
	// OldTable and NewTable are the names of the transition tables.
	OldTable, NewTable string   `json:",omitempty"`
	Function           string   // its key
	Args               []string `json:",omitempty"`
	Disabled           bool     `json:",omitempty"`
	Constraint         bool     `json:",omitempty"`
	Comment            string   `json:",omitempty"`

	number int64
}

// OID returns pg_trigger.oid.
func (t *RoutineTrigger) OID() uint32 { return uint32(firstRoutineOID + t.number) }

// Timing returns BEFORE, AFTER or INSTEAD OF.
func (t *RoutineTrigger) Timing() string {
	if t.Instead {
		return "INSTEAD OF"
	}
	if t.Before {
		return "BEFORE"
	}
	return "AFTER"
}

// Level returns ROW or STATEMENT.
func (t *RoutineTrigger) Level() string {
	if t.Row {
		return "ROW"
	}
	return "STATEMENT"
}

// RoutineDefinition is a routine or a trigger as it is stored and logged. With neither, it removes the one with the number.
type RoutineDefinition struct {
	Number  int64
	Routine *Routine        `json:",omitempty"`
	Trigger *RoutineTrigger `json:",omitempty"`
}

// firstTemporaryRoutine is the first number of what only one session has: routines in pg_temp, and triggers of temporary tables.
const firstTemporaryRoutine = 1 << 24

// IsTemporary reports whether only one session has the definition.
func (d RoutineDefinition) IsTemporary() bool { return d.Number >= firstTemporaryRoutine }

// storedName returns the name of the routine, or of the trigger's table.
func (d RoutineDefinition) storedName() string {
	if d.Trigger != nil {
		return d.Trigger.Table
	}
	return d.Routine.Name
}

// String returns the definition as JSON.
func (d RoutineDefinition) String() string {
	text, err := json.Marshal(d)
	if err != nil {
		panic("sqlplan: " + err.Error()) // there are only finite numbers and strings
	}
	return string(text)
}

// ReadRoutineDefinition is the inverse of String.
func ReadRoutineDefinition(text string) (d RoutineDefinition, err error) {
	if err = json.Unmarshal([]byte(text), &d); err == nil && d.Number <= 0 {
		err = errors.New("the definition has no number")
	}
	return d, err
}

// Routines are the routines of a database, and the triggers that call them. They are immutable. nil has none.
type Routines struct {
	list     []RoutineDefinition // by number
	last     int64               // numbers are never used twice
	keys     map[string]*Routine
	names    map[string][]*Routine
	triggers map[string][]*RoutineTrigger // by the folded name of the table
}

var noRoutines = &Routines{}

func (l *Routines) orNone() *Routines { return cmp.Or(l, noRoutines) }

// With returns the routines after changes.
func (l *Routines) With(changes ...RoutineDefinition) *Routines {
	next := &Routines{list: slices.Clone(l.All()), last: l.Last(),
		keys: map[string]*Routine{}, names: map[string][]*Routine{}, triggers: map[string][]*RoutineTrigger{}}
	for _, d := range changes {
		if !d.IsTemporary() {
			next.last = max(next.last, d.Number)
		}
		i, found := slices.BinarySearchFunc(next.list, d.Number, func(o RoutineDefinition, n int64) int { return cmp.Compare(o.Number, n) })
		if found {
			next.list = slices.Delete(next.list, i, i+1)
		}
		switch {
		case d.Routine != nil:
			d.Routine = new(*d.Routine)
			d.Routine.number, d.Routine.code = d.Number, &compiled{}
		case d.Trigger != nil:
			d.Trigger = new(*d.Trigger)
			d.Trigger.number = d.Number
		default:
			continue
		}
		next.list = slices.Insert(next.list, i, d)
	}
	for _, d := range next.list {
		if f := d.Routine; f != nil {
			next.keys[f.Key], next.names[f.Name] = f, append(next.names[f.Name], f)
		}
	}
	for _, d := range next.list {
		if d.Trigger != nil && next.keys[d.Trigger.Function] != nil { // another session can drop the function of a temporary trigger
			table := FoldName(d.Trigger.Table)
			next.triggers[table] = append(next.triggers[table], d.Trigger)
		}
	}
	for _, list := range next.triggers {
		slices.SortFunc(list, func(a, b *RoutineTrigger) int { return strings.Compare(a.Name, b.Name) })
	}
	return next
}

// All returns the routines and triggers in the order of their creation.
func (l *Routines) All() []RoutineDefinition { return l.orNone().list }

// Last returns the highest number that was ever used.
func (l *Routines) Last() int64 { return l.orNone().last }

// Keyed returns the routine with a key, or nil.
func (l *Routines) Keyed(key string) *Routine { return l.orNone().keys[key] }

// TriggersOn returns the triggers of a table in the order in which they fire.
func (l *Routines) TriggersOn(table string) []*RoutineTrigger {
	if l == nil {
		return nil
	}
	return l.triggers[FoldName(table)]
}

// trigger returns the trigger of a table with a name, or nil.
func (l *Routines) trigger(table, name string) *RoutineTrigger {
	for _, t := range l.TriggersOn(table) {
		if t.Name == name {
			return t
		}
	}
	return nil
}

// Firing returns the triggers of a kind that a change fires.
func (l *Routines) Firing(before, row bool, c Change) []*RoutineTrigger {
	assigned := func(column string) bool { return slices.Contains(c.Columns, column) }
	return filter(l.TriggersOn(c.Table), func(t *RoutineTrigger) bool {
		return !t.Disabled && t.Before == before && t.Row == row && slices.Contains(t.Events, c.Event) &&
			(c.Event != "UPDATE" || t.Columns == nil || slices.ContainsFunc(t.Columns, assigned))
	})
}

// Temporary returns what only the session has.
func (l *Routines) Temporary() []RoutineDefinition {
	return filter(l.All(), RoutineDefinition.IsTemporary)
}

// newNumber returns the number for a new routine with a stored name, or for a new trigger of the table with that name.
func (l *Routines) newNumber(name string) int64 {
	if !IsTemporary(name) {
		return l.Last() + 1
	}
	if own := l.Temporary(); len(own) > 0 {
		return own[len(own)-1].Number + 1
	}
	return firstTemporaryRoutine
}
