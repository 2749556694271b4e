package pgfunc

import (
	"strings"

	"github.com/quorate/quorate/internal/errcode"
	"github.com/quorate/quorate/internal/value"
	"github.com/quorate/quorate/sqlplan/pgtype"
)

// EnumContext is a Context that knows the enums by the keys by which definitions name them (sqlplan.UserType). It returns nil for an
// unknown key.
type EnumContext interface {
	Labels(key string) *pgtype.Labels
}

// TypeContext is a Context that also knows the types that are made of others.
type TypeContext interface {
	// EnumLabels returns the labels of an enum, nil if there is none.
	EnumLabels(oid uint32) *pgtype.Labels
	// CheckKeyed returns an error if a value is none of an enum or a domain.
	CheckKeyed(key string, v value.Value) error
	// CheckValue does so for all parts of a value. The type is named as in the type table.
	CheckValue(storedType string, v value.Value) error
}

// noTypes is the TypeContext of a database without user-defined types.
type noTypes struct{}

func (noTypes) EnumLabels(uint32) *pgtype.Labels            { return nil }
func (noTypes) CheckKeyed(key string, _ value.Value) error  { return errNoType(key) }
func (noTypes) CheckValue(name string, _ value.Value) error { return errNoType(name) }

func errNoType(key string) error {
	return errcode.Newf(errcode.UndefinedObject, "type \"%s\" does not exist", key)
}

func typesOf(ctx Context) TypeContext {
	if types, ok := ctx.(TypeContext); ok {
		return types
	}
	return noTypes{}
}

// enumFunctions are called by what the planner writes for enums and domains. Their answers depend on the schema, in which a label is
// only added or renamed with all its values, and a domain gets only constraints that its values meet.
var enumFunctions = []entry{
	{"quorate_checked(text, any) any = q_checked; null level1", func(ctx Context, args []value.Value) (value.Value, error) {
		if err := ctx.Spend(len(args[1].Bytes()) / partBytes); err != nil {
			return value.Value{}, err
		}
		return args[1], typesOf(ctx).CheckValue(args[0].Text(), args[1])
	}},
	{"quorate_is_label(text, text) bool = q_is_label; level1", isLabel},
	{"quorate_enum(text, text) text = q_enum; level1", toEnum},
	{"quorate_enum_array(text, text) text = q_enum_array; level1", toEnumArray},
	{"quorate_enum_range(text, text, text) text = q_enum_range; null level1", enumRange},
}

// enumOrder begins the names of the collations that order enums. The key follows.
const enumOrder = CollationPrefix + "enum "

// EnumCollation returns the name of the collation that orders the labels of an enum.
func EnumCollation(key string) string { return enumOrder + key }

// EnumOf returns the key of the enum that a collation orders.
func EnumOf(collation string) (key string, ok bool) { return strings.CutPrefix(collation, enumOrder) }

func labelsOf(ctx Context, key value.Value) (*pgtype.Labels, error) {
	if c, ok := ctx.(EnumContext); ok {
		if l := c.Labels(key.Text()); l != nil {
			return l, nil
		}
	}
	return nil, errNoType(key.Text())
}

// isLabel is the CHECK of an enum's columns.
func isLabel(ctx Context, args []value.Value) (value.Value, error) {
	l, err := labelsOf(ctx, args[0])
	return value.Bool(err == nil && l.Has(textOf(args[1]))), err
}

// toEnum converts a text to an enum.
func toEnum(ctx Context, args []value.Value) (value.Value, error) {
	l, err := labelsOf(ctx, args[0])
	if err == nil {
		err = l.Check(textOf(args[1]))
	}
	return args[1], err
}

// toEnumArray converts an array of texts, in its stored form, to one of enums.
func toEnumArray(ctx Context, args []value.Value) (value.Value, error) {
	l, err := labelsOf(ctx, args[0])
	if err == nil {
		err = l.CheckArray(args[1])
	}
	return args[1], err
}

// enumRange returns the labels from one to another, as an array. NULL is the first or the last one.
func enumRange(ctx Context, args []value.Value) (value.Value, error) {
	l, err := labelsOf(ctx, args[0])
	if err != nil {
		return value.Value{}, err
	}
	var list []value.Value
	for _, label := range l.List() {
		after := args[1].IsNull() || l.Compare([]byte(label), args[1].Bytes()) >= 0
		before := args[2].IsNull() || l.Compare([]byte(label), args[2].Bytes()) <= 0
		if after && before {
			list = append(list, value.String(label))
		}
	}
	return pgtype.StoredArray(list), nil
}
