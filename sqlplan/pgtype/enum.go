package pgtype

import (
	"bytes"
	"cmp"
	"strconv"

	"github.com/quorate/quorate/internal/errcode"
	"github.com/quorate/quorate/internal/feature"
	"github.com/quorate/quorate/internal/value"
)

// Types that users define have object ids of their own range, which say what kind of type it is. So this package needs to know
// nothing else about them. The labels of enums are in the schema: those who read values check them (sqlplan.Schema.ParseText).
const (
	firstUserType = 1 << 29
	afterUserType = 1 << 30
	userTypeKinds = 4
)

// The kinds of user-defined types. The next number is that of their arrays.
const (
	enumKind   = 0
	domainKind = 2
)

// EnumOID returns the object id of the enum with a number.
func EnumOID(number int64) uint32 { return uint32(firstUserType + number*userTypeKinds + enumKind) }

// DomainOID returns the object id of the domain with a number.
func DomainOID(number int64) uint32 { return uint32(firstUserType + number*userTypeKinds + domainKind) }

func isUserType(oid uint32, kind uint32) bool {
	return oid >= firstUserType && oid < afterUserType && oid%userTypeKinds == kind
}

// IsEnum reports whether a type is an enum.
func IsEnum(oid uint32) bool { return isUserType(oid, enumKind) }

// IsDomain reports whether a type is a domain.
func IsDomain(oid uint32) bool { return isUserType(oid, domainKind) }

// IsUserDefined reports whether only the schema knows a type, or the elements of an array type.
func IsUserDefined(oid uint32) bool { return oid >= firstComposite && oid < afterUserType }

// userArrayOf returns the type of arrays of a user-defined type, or 0.
func userArrayOf(oid uint32) uint32 {
	if IsUserDefined(oid) && oid%2 == 0 {
		return oid + 1
	}
	return 0
}

// userElementOf is the inverse of userArrayOf.
func userElementOf(oid uint32) uint32 {
	if IsUserDefined(oid) && oid%2 == 1 {
		return oid - 1
	}
	return 0
}

// TypeMark stands before and after the object id of a user-defined type in what Format returns: only the schema has its name.
const TypeMark = "\x02"

func markedType(oid uint32) string { return TypeMark + strconv.FormatUint(uint64(oid), 10) + TypeMark }

// enumDefinition is that of all enums. The stored form is the label.
var enumDefinition = Definition{
	Size:  4,
	Since: feature.ClockReset,
	Parse: func(_ Type, text []byte) (value.Value, error) { return value.TextBytes(text), nil },
}

// Labels are the labels of an enum, in their order.
type Labels struct {
	name     string // of the type
	list     []string
	position map[string]int
}

// NewLabels returns the labels of the enum with a name.
func NewLabels(name string, list []string) *Labels {
	l := &Labels{name: name, list: list, position: make(map[string]int, len(list))}
	for i, label := range list {
		l.position[label] = i
	}
	return l
}

// List returns the labels. The caller must not change them.
func (l *Labels) List() []string { return l.list }

// Has reports whether there is a label.
func (l *Labels) Has(label []byte) bool {
	_, ok := l.position[string(label)]
	return ok
}

// Check returns PostgreSQL's error if a text is no label.
func (l *Labels) Check(text []byte) error {
	if l.Has(text) {
		return nil
	}
	return errcode.Newf(errcode.InvalidTextRepresentation, "invalid input value for enum %s: %s", l.name, quoted(text))
}

// Compare orders labels. Texts that are none come first.
func (l *Labels) Compare(a, b []byte) int {
	i, isLabel := l.position[string(a)]
	j, isOther := l.position[string(b)]
	if isLabel && isOther {
		return i - j
	}
	return cmp.Or(bool2int(isLabel)-bool2int(isOther), bytes.Compare(a, b))
}

func bool2int(b bool) int {
	if b {
		return 1
	}
	return 0
}

// CheckArray is Check for the elements of a stored array.
func (l *Labels) CheckArray(stored value.Value) error {
	array, err := ReadArray(Text, stored.Bytes())
	for _, v := range array.Elements {
		if err == nil && !v.IsNull() {
			err = l.Check(v.Bytes())
		}
	}
	return err
}
