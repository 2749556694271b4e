package pgtype

import (
	"github.com/quorate/quorate/internal/feature"
	"github.com/quorate/quorate/internal/value"
	"github.com/quorate/quorate/sqlplan/jsonpath"
)

// JSONPath is the type jsonpath. It is stored as PostgreSQL writes it.
const JSONPath uint32 = 4072

// jsonPathVersion is the first byte of the binary format; the text follows.
const jsonPathVersion = 1

var _ = define(&Definition{
	OID: JSONPath, Array: 4073, Size: -1, Name: "jsonpath", Since: feature.ClockReset,
	Parse: parseJSONPath,
	ParseBinary: func(t Type, b []byte) (value.Value, error) {
		if len(b) == 0 || b[0] != jsonPathVersion || CheckUTF8(b) != nil {
			return value.Value{}, errBinary(JSONPath)
		}
		return parseJSONPath(t, b[1:])
	},
	Binary: func(dst, stored []byte) []byte { return append(append(dst, jsonPathVersion), stored...) },
})

func parseJSONPath(_ Type, text []byte) (value.Value, error) {
	path, err := jsonpath.Parse(string(text))
	if err != nil {
		return value.Value{}, err
	}
	return value.String(path.String()), nil
}
