package sqlplan

import (
	"encoding/json"
	"slices"
	"strconv"
	"strings"

	"github.com/quorate/quorate/sqlplan/pgfunc"
	"github.com/quorate/quorate/sqlplan/pgtype"
)

// UserType is a type that CREATE TYPE or CREATE DOMAIN has made. It is immutable.
type UserType struct {
	// Number makes its object ids (pgtype.EnumOID).
	Number int64
	// Key is the name by which stored definitions refer to the type. Renaming the type does not change it.
	Key    string
	Name   string
	Kind   TypeKind       `json:",omitempty"`
	Labels []EnumLabel    // of an enum, in their order
	Fields []pgtype.Field `json:",omitempty"` // of a composite type
	Domain *Domain        `json:",omitempty"`

	labels *pgtype.Labels
}

// TypeKind is the kind of a UserType. The numbers are stored.
type TypeKind uint8

// The kinds of types.
const (
	EnumType TypeKind = iota
	CompositeType
	DomainType
)

// EnumLabel is a label of an enum.
type EnumLabel struct {
	Number int64 // makes pg_enum.oid
	Name   string
	Order  float32 // pg_enum.enumsortorder
}

// UserTypes are the types that users have defined. They are immutable.
type UserTypes struct {
	List []*UserType // by number
	// Next is the next free number. Numbers are never used twice. The planner assigns them, because it needs the object ids: its
	// plans are carried out on the same schema or not at all.
	Next int64
}

// OID returns pg_type.oid.
func (t *UserType) OID() uint32 {
	switch t.Kind {
	case CompositeType:
		return pgtype.CompositeOID(t.Number)
	case DomainType:
		return pgtype.DomainOID(t.Number)
	}
	return pgtype.EnumOID(t.Number)
}

// Enum returns the labels of an enum.
func (t *UserType) Enum() *pgtype.Labels { return t.labels }

// complete sets what follows from the definition.
func (t *UserType) complete() {
	names := make([]string, len(t.Labels))
	for i, l := range t.Labels {
		names[i] = l.Name
	}
	t.labels = pgtype.NewLabels(t.Name, names)
}

// Definition returns the definition as it is stored, and sent in the NewName of a TypeChange.
func (t *UserType) Definition() string {
	text, err := json.Marshal(t)
	if err != nil {
		panic("sqlplan: " + err.Error()) // there are only numbers and strings
	}
	return string(text)
}

// ReadUserType returns what Definition has written.
func ReadUserType(definition string) (*UserType, error) {
	t := &UserType{}
	if err := json.Unmarshal([]byte(definition), t); err != nil {
		return nil, err
	}
	t.complete()
	return t, nil
}

// find returns the first type for which is returns true. The receiver can be nil.
func (l *UserTypes) find(is func(*UserType) bool) *UserType {
	if l != nil {
		if i := slices.IndexFunc(l.List, is); i >= 0 {
			return l.List[i]
		}
	}
	return nil
}

// Named returns the type with a name, nil if there is none.
func (l *UserTypes) Named(name string) *UserType {
	return l.find(func(t *UserType) bool { return t.Name == name })
}

// Keyed returns the type with a key, nil if there is none.
func (l *UserTypes) Keyed(key string) *UserType {
	return l.find(func(t *UserType) bool { return t.Key == key })
}

// Of returns the type with an object id, or whose arrays have it; nil if there is none.
func (l *UserTypes) Of(oid uint32) *UserType {
	if element := pgtype.ElementOf(oid); element != 0 {
		oid = element
	}
	if !pgtype.IsUserDefined(oid) {
		return nil
	}
	return l.find(func(t *UserType) bool { return t.OID() == oid })
}

// With returns the types with a new one, or with a changed one in the place of that with the same number.
func (l *UserTypes) With(t *UserType) *UserTypes {
	next := &UserTypes{Next: t.Number + 1}
	if l != nil {
		next.List, next.Next = slices.Clone(l.List), max(next.Next, l.Next)
	}
	for _, label := range t.Labels {
		next.Next = max(next.Next, label.Number+1)
	}
	if t.Domain != nil {
		for _, check := range t.Domain.Checks {
			next.Next = max(next.Next, check.Number+1)
		}
	}
	i, found := slices.BinarySearchFunc(next.List, t.Number, func(a *UserType, n int64) int { return int(a.Number - n) })
	if found {
		next.List[i] = t
	} else {
		next.List = slices.Insert(next.List, i, t)
	}
	return next
}

// Without returns the types without one.
func (l *UserTypes) Without(t *UserType) *UserTypes {
	return &UserTypes{List: slices.DeleteFunc(slices.Clone(l.List), func(o *UserType) bool { return o.Number == t.Number }), Next: l.Next}
}

// StoredTypeName returns the name of a type in the type table. User-defined ones are there with their key after "public.".
func (l *UserTypes) StoredTypeName(oid uint32) string {
	t := l.Of(oid)
	if t == nil {
		return pgtype.InternalName(oid)
	}
	if pgtype.ElementOf(oid) != 0 {
		return userTypePrefix + t.Key + "[]"
	}
	return userTypePrefix + t.Key
}

// StoredType is the inverse of StoredTypeName.
func (l *UserTypes) StoredType(name string) (oid uint32, ok bool) {
	key, isUser := strings.CutPrefix(name, userTypePrefix)
	if !isUser {
		return pgtype.ByName(name)
	}
	element, isArray := strings.CutSuffix(key, "[]")
	if isArray {
		key = element
	}
	t := l.Keyed(key)
	switch {
	case t == nil:
		return 0, false
	case isArray:
		return pgtype.ArrayOf(t.OID()), true
	}
	return t.OID(), true
}

const userTypePrefix = "public."

// nameTypes replaces the object ids of user-defined types in a text that contains results of pgtype.Format by their names. schema
// stands before each name.
func (s *Schema) nameTypes(text, schema string) string {
	for {
		before, rest, marked := strings.Cut(text, pgtype.TypeMark)
		number, after, closed := strings.Cut(rest, pgtype.TypeMark)
		if !marked || !closed {
			return text
		}
		name := Qualified(s.markedType(number))
		if schema == "" {
			name = strings.TrimPrefix(name, SchemaMark)
		}
		text = before + name + after
	}
}

// markedType returns the stored name of the type whose object id stands between two pgtype.TypeMark.
func (s *Schema) markedType(number string) string {
	oid, _ := strconv.ParseUint(number, 10, 32) // no type has 0
	if t := s.Types.Of(uint32(oid)); t != nil {
		return t.Name
	}
	if rel := s.RelationOfType(uint32(oid)); rel != nil {
		return rel.Name
	}
	return "???"
}

// Format is pgtype.Format with the names of user-defined types.
func (s *Schema) Format(t pgtype.Type) string { return s.nameTypes(pgtype.Format(t), "") }

// TypeSQL returns the name of a type as a statement can have it with a search path.
func (s *Schema) TypeSQL(path SearchPath, oid uint32) string {
	name := pgtype.Format(pgtype.Of(oid))
	if !pgtype.IsUserDefined(oid) {
		return name
	}
	return pgfunc.Qualify(s.nameTypes(name, SchemaMark), s.along(path).qualifiers(nil))
}

// typeColumn returns the name of a result column that is called like a type. That of a user-defined type is for columnName.
func typeColumn(oid uint32) string {
	if pgtype.IsUserDefined(oid) {
		return pgtype.Format(pgtype.Of(oid))
	}
	return pgtype.InternalName(oid)
}

func (s *Schema) columnName(name string) string {
	if strings.HasPrefix(name, pgtype.TypeMark) {
		return BareName(s.markedType(strings.Trim(name, pgtype.TypeMark)))
	}
	return name
}
