package pgfunc

import (
	"slices"
	"strings"

	"github.com/quorate/quorate/internal/errcode"
	"github.com/quorate/quorate/internal/value"
	"github.com/quorate/quorate/sqlplan/jsonpath"
	"github.com/quorate/quorate/sqlplan/pgjson"
)

// jsonPathFunctions evaluate paths. Those of the operators @? and @@ are silent.
var jsonPathFunctions = slices.Concat(
	pathFunction("jsonb_path_exists", "bool", pathExists),
	pathFunction("jsonb_path_match", "bool", pathMatch),
	pathFunction("jsonb_path_query_first", "jsonb", pathItems(func(_ Context, items [][]byte) (value.Value, error) {
		if len(items) == 0 {
			return value.Value{}, nil
		}
		return value.TextBytes(items[0]), nil
	})),
	pathFunction("jsonb_path_query_array", "jsonb", pathItems(func(ctx Context, items [][]byte) (value.Value, error) {
		return spendResult(ctx, value.TextBytes(pgjson.ArrayOf(items)))
	})),
	pathFunction(OwnPrefix+"jsonb_path_query", "_jsonb", pathItems(func(ctx Context, items [][]byte) (value.Value, error) {
		return partsArray(ctx, items, documentValue)
	})),
	[]entry{
		{"jsonb_path_exists_opr(jsonb, jsonpath) bool = q_jsonb_path_exists_opr; level1", evaluatePath(pathExists, true)},
		{"jsonb_path_match_opr(jsonb, jsonpath) bool = q_jsonb_path_match_opr; level1", evaluatePath(pathMatch, true)},
	})

// pathResult makes the result of a function. With a pgjson.ItemError it returns the result of a silent call.
type pathResult func(ctx Context, q *pgjson.Query) (value.Value, error)

// pathFunction returns the signatures of name(target, path [, vars [, silent]]).
func pathFunction(name, result string, f pathResult) (list []entry) {
	for _, more := range []string{"", ", jsonb", ", jsonb, bool"} {
		signature := name + "(jsonb, jsonpath" + more + ") " + result + " = q_" + strings.TrimPrefix(name, OwnPrefix) + "; level1"
		list = append(list, entry{signature, evaluatePath(f, false)})
	}
	return list
}

// pathItemSteps is the cost of passing an item to the next step of a path.
const pathItemSteps = 4

func evaluatePath(f pathResult, silent bool) impl {
	return func(ctx Context, args []value.Value) (value.Value, error) {
		if err := ctx.Spend(len(args[1].Bytes()) * pathItemSteps); err != nil {
			return value.Value{}, err
		}
		path, err := jsonpath.Parse(args[1].Text())
		if err != nil {
			return value.Value{}, err
		}
		q := &pgjson.Query{Path: path, Document: args[0].Bytes(),
			Spend: func(bytes int) error { return ctx.Spend(pathItemSteps + bytes/partBytes) },
			Match: func(text []byte, pattern, flags string) (bool, error) { return likeRegex(ctx, text, pattern, flags) }}
		if len(args) > 2 {
			if q.Variables = args[2].Bytes(); pgjson.KindOf(q.Variables) != pgjson.Object {
				return fail(errcode.InvalidParameterValue, `"vars" argument is not an object`)
			}
		}
		v, err := f(ctx, q)
		if pgjson.IsItemError(err) && (silent || len(args) > 3 && args[3].Int() != 0) {
			err = nil
		}
		return v, err
	}
}

// likeRegex matches a text with the flags of XQuery: with s a dot matches a line feed, and with m an anchor does.
func likeRegex(ctx Context, text []byte, pattern, flags string) (bool, error) {
	own := map[string]string{"": "p", "s": "s", "m": "n", "sm": "w"}[strings.Trim(flags, "ixq")]
	if strings.Contains(flags, "q") {
		own = "q"
	}
	if strings.Contains(flags, "i") {
		own += "i"
	}
	v, err := callRegex(regexCall{flags: own}, nil, (*regexCall).like)(ctx, []value.Value{value.TextBytes(text), value.String(pattern)})
	return v.Int() != 0, err
}

func pathExists(_ Context, q *pgjson.Query) (value.Value, error) {
	found, err := q.Exists()
	if err != nil {
		return value.Value{}, err
	}
	return value.Bool(found), nil
}

func pathMatch(_ Context, q *pgjson.Query) (value.Value, error) {
	holds, known, err := q.Holds()
	if !known {
		return value.Value{}, err
	}
	return value.Bool(holds), nil
}

func pathItems(f func(ctx Context, items [][]byte) (value.Value, error)) pathResult {
	return func(ctx Context, q *pgjson.Query) (value.Value, error) {
		items, itemErr := q.Items()
		if itemErr != nil && !pgjson.IsItemError(itemErr) {
			return value.Value{}, itemErr
		}
		v, err := f(ctx, items)
		if err != nil {
			return v, err
		}
		return v, itemErr
	}
}
