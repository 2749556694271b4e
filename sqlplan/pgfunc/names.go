package pgfunc

import (
	"strings"

	"github.com/quorate/quorate/internal/value"
)

// The key of a schema stands between these brackets at the start of a stored name.
const KeyOpen, KeyClose = "⟦", "⟧"

// SchemaMark stands in a shown definition before a name that may need its schema.
const SchemaMark = "\x01"

// SplitStored returns the part of a stored name that says the schema, and the rest.
func SplitStored(stored string) (prefix, name string) {
	if rest, ok := strings.CutPrefix(stored, KeyOpen); ok {
		if name, ok := strings.CutPrefix(strings.TrimLeft(rest, plainCharacters), KeyClose); ok {
			return stored[:len(stored)-len(name)], name
		}
	}
	return "", stored
}

// plainCharacters are those of keys, and of names without quotes.
const plainCharacters = "abcdefghijklmnopqrstuvwxyz0123456789_"

// The planner gives functions what they need of the search path as one text of pairs, which they search without decoding it.
const pairStart, pairMiddle = "\x02", "\x03"

// Pair returns an item of a text of pairs.
func Pair(key, value string) string { return pairStart + key + pairMiddle + value }

// paired returns the values that a key has in a text of pairs.
func paired(pairs, key string) []string {
	found := strings.Split(pairs, Pair(key, ""))[1:]
	for i := range found {
		found[i], _, _ = strings.Cut(found[i], pairStart)
	}
	return found
}

// Qualify replaces each SchemaMark, and the prefix after it, by what the pairs have for the prefix or for the whole name.
func Qualify(text, pairs string) string {
	parts := strings.Split(text, SchemaMark)
	for i := 1; i < len(parts); i++ {
		prefix, rest := SplitStored(parts[i])
		parts[i] = rest
		if found := append(paired(pairs, prefix), paired(pairs, prefix+leadingName(rest))...); len(found) > 0 {
			parts[i] = found[0] + rest
		}
	}
	return strings.Join(parts, "")
}

// leadingName returns the name at the start of SQL, with its quotes.
func leadingName(sql string) string {
	rest := strings.TrimLeft(sql, plainCharacters)
	for strings.HasPrefix(rest, `"`) {
		_, rest, _ = strings.Cut(rest[1:], `"`)
	}
	return sql[:len(sql)-len(rest)]
}

func qualify(_ Context, args []value.Value) (value.Value, error) {
	return value.String(Qualify(args[0].Text(), args[1].Text())), nil
}

// storedNames returns the stored names that [schema.]name can mean, for candidates. The pairs have the prefix of each schema, and
// under the empty key those of the search path.
func storedNames(ctx Context, args []value.Value) (value.Value, error) {
	parts := append([]string{""}, splitName(args[0].Text())...)
	names := Pair("written", args[0].Text())
	for _, prefix := range paired(args[1].Text(), parts[len(parts)-2]) {
		if err := ctx.Spend(sequenceSteps); err != nil {
			return value.Value{}, err
		}
		names += Pair("", prefix+parts[len(parts)-1])
	}
	return value.String(names), nil
}

// candidates reads the result of storedNames. Another text is a name in a database that has only the schema public.
func candidates(text string) (written string, stored []string) {
	if found := paired(text, "written"); len(found) > 0 {
		return found[0], paired(text, "")
	}
	parts := splitName(text)
	if len(parts) > 1 && parts[0] != "public" {
		return text, nil
	}
	return text, parts[len(parts)-1:]
}
