package pgfunc

import (
	"bytes"
	"slices"

	"github.com/quorate/quorate/internal/errcode"
	"github.com/quorate/quorate/internal/value"
	"github.com/quorate/quorate/sqlplan/pgjson"
	"github.com/quorate/quorate/sqlplan/pgtype"
)

// jsonSetFunctions convert between documents and sets or arrays. A function that returns a set in PostgreSQL has OwnPrefix here, and
// returns an array. If the set has two columns, the array has two dimensions.
var jsonSetFunctions = slices.Concat(jsonSetsOf("json", pgtype.JSON), jsonSetsOf("jsonb", pgtype.JSONB), []entry{
	{"array_to_json(anyarray) json = q_array_to_json; types zone level1", arrayToJSON},
	{"array_to_json(anyarray, bool) json = q_array_to_json; types zone level1", arrayToJSON},
	{"quorate_json_member(any, any) text = q_json_member; types zone null level1", jsonMember},
})

func jsonSetsOf(t string, oid uint32) []entry {
	own := func(name, args, result, flags string, code impl) entry {
		return entry{OwnPrefix + t + name + "(" + args + ") " + result + " = q_" + t + name + "; level1 " + flags, code}
	}
	return []entry{
		own("_each", t, "_"+t, "", jsonEach(t+"_each", documentValue)),
		own("_each_text", t, "_text", "", jsonEach(t+"_each_text", documentText)),
		own("_object_keys", t, "_text", "", jsonEach(t+"_object_keys", nil)),
		own("_array_elements", t, "_"+t, "", jsonElements(documentValue)),
		own("_array_elements_text", t, "_text", "", jsonElements(documentText)),
		own("_agg", "text, bool", t, "", collected(oid, "[", "]")),
		own("_object_agg", "text", t, "", collected(oid, "{ ", " }")),
		own("_populate_record", "record, "+t+", text, text, text", "record", "null", populate(populateOne)),
		own("_populate_recordset", "record, "+t+", text, text, text", "text", "null", populate(populateAll)),
		{t + "_build_object(any…) " + t + " = q_" + t + "_build_object" + correction + "; types zone null level1", scalarKeys(buildObject(oid))},
		{t + "_object(_text) " + t + " = q_" + t + "_object; level1", objectOfArrays(oid)},
		{t + "_object(_text, _text) " + t + " = q_" + t + "_object; level1", objectOfArrays(oid)},
	}
}

// partValue converts a part of a document to the value of a column.
type partValue func(part []byte) (value.Value, error)

func documentValue(part []byte) (value.Value, error) { return value.TextBytes(part), nil }

func documentText(part []byte) (value.Value, error) {
	text, ok, err := pgjson.Text(part)
	if !ok {
		return value.Value{}, err
	}
	return value.TextBytes(text), err
}

// kindWords returns "a scalar", "an array" or "an object".
func kindWords(doc []byte) string {
	if pgjson.IsScalar(doc) {
		return "a scalar"
	}
	return "an " + pgjson.KindOf(doc).String()
}

func errKind(function string, doc []byte) error {
	return errcode.Newf(errcode.InvalidParameterValue, "cannot call %s on %s", function, kindWords(doc))
}

// jsonEach returns the keys of an object, with their values unless convert is nil.
func jsonEach(name string, convert partValue) impl {
	return func(ctx Context, args []value.Value) (value.Value, error) {
		doc := args[0].Bytes()
		if pgjson.KindOf(doc) != pgjson.Object {
			return value.Value{}, errKind(name, doc)
		}
		if err := spendBytes(ctx, args); err != nil {
			return value.Value{}, err
		}
		members, err := pgjson.Members(doc)
		if err != nil {
			return value.Value{}, err
		}
		var list []value.Value
		for _, m := range members {
			if list = append(list, value.String(m.Key)); convert != nil {
				v, err := convert(m.Value)
				if err != nil {
					return v, err
				}
				list = append(list, v)
			}
		}
		a := pgtype.ListOf(list)
		if len(list) > len(members) {
			a.Dimensions = []pgtype.Dimension{{Lower: 1, Length: len(members)}, {Lower: 1, Length: 2}}
		}
		return spendResult(ctx, a.Stored())
	}
}

func jsonElements(convert partValue) impl {
	return func(ctx Context, args []value.Value) (value.Value, error) {
		doc := args[0].Bytes()
		if pgjson.KindOf(doc) != pgjson.Array {
			return fail(errcode.InvalidParameterValue, "cannot extract elements from %s", kindWords(doc))
		}
		return partsArray(ctx, pgjson.Elements(doc), convert)
	}
}

// partsArray returns parts of a document as an array.
func partsArray(ctx Context, parts [][]byte, convert partValue) (v value.Value, err error) {
	list, size := make([]value.Value, len(parts)), 0
	for i, part := range parts {
		if list[i], err = convert(part); err == nil {
			size += len(list[i].Bytes())
			err = checkSize(size)
		}
		if err != nil {
			return v, err
		}
	}
	return spendResult(ctx, pgtype.StoredArray(list))
}

// collected returns the last step of json_agg and json_object_agg, which joins the texts that json_group_array has collected. If a second
// argument is true, values begin a new line.
func collected(result uint32, first, last string) impl {
	return func(ctx Context, args []value.Value) (value.Value, error) {
		list, err := pgtype.ListElements(args[0].Bytes())
		if err != nil || len(list) == 0 {
			return value.Value{}, err
		}
		text := []byte(first)
		for i, v := range list {
			if i > 0 {
				text = append(text, ", "...)
			}
			if v.IsNull() {
				v = value.String("null")
			} else if i > 0 && len(args) > 1 && args[1].Int() != 0 {
				text = append(text, "\n "...)
			}
			text = append(text, v.Bytes()...)
		}
		if err := ctx.Spend(len(text) / partBytes); err != nil {
			return value.Value{}, err
		}
		return jsonValue(result, append(text, last...))
	}
}

// jsonMember is q_json_member(key, value), which json_object_agg collects: "key" : value.
func jsonMember(ctx Context, args []value.Value) (value.Value, error) {
	if args[0].IsNull() {
		return fail(errcode.InvalidParameterValue, "field name must not be null")
	}
	object, err := scalarKeys(buildObject(pgtype.JSON))(ctx, args)
	if err != nil {
		return object, err
	}
	return value.TextBytes(object.Bytes()[1 : len(object.Bytes())-1]), nil
}

// scalarKeys makes json_build_object refuse keys that are arrays, rows or documents.
func scalarKeys(build impl) impl {
	return func(ctx Context, args []value.Value) (value.Value, error) {
		n := len(args) / 2
		for i := 0; i+1 < n; i += 2 {
			if t := uint32(args[n+i].Int()); t == pgtype.JSON || t == pgtype.JSONB || pgtype.IsRow(t) || pgtype.ElementOf(t) != 0 {
				return fail(errcode.InvalidParameterValue, "key value must be scalar, not array, composite, or json")
			}
		}
		return build(ctx, args)
	}
}

// objectOfArrays is json_object(keys and values) and json_object(keys, values).
func objectOfArrays(result uint32) impl {
	return func(ctx Context, args []value.Value) (value.Value, error) {
		pairs, err := keysAndValues(ctx, args)
		if err != nil {
			return value.Value{}, err
		}
		for i := 0; i < len(pairs); i += 2 {
			if pairs[i].IsNull() {
				return fail(errcode.NullValueNotAllowed, "null value not allowed for object key")
			}
		}
		types := slices.Repeat([]value.Value{value.Int(int64(pgtype.Text))}, len(pairs))
		return buildObject(result)(ctx, append(slices.Concat(pairs, types), value.String("UTC")))
	}
}

func keysAndValues(ctx Context, args []value.Value) (pairs []value.Value, err error) {
	arrays := make([]pgtype.Array, len(args))
	for i := range args {
		if arrays[i], err = readArray(ctx, args[i], value.Int(int64(pgtype.ArrayOf(pgtype.Text)))); err != nil {
			return nil, err
		}
	}
	keys, values := arrays[0], arrays[len(arrays)-1]
	problem := ""
	switch n := len(keys.Dimensions); {
	case n > 2 || len(args) == 2 && (n > 1 || n != len(values.Dimensions)):
		problem = "wrong number of array subscripts"
	case len(keys.Elements) != len(values.Elements):
		problem = "mismatched array dimensions"
	case len(args) == 2:
		for i, key := range keys.Elements {
			pairs = append(pairs, key, values.Elements[i])
		}
		return pairs, nil
	case n == 2 && keys.Dimensions[1].Length != 2:
		problem = "array must have two columns"
	case len(keys.Elements)%2 != 0:
		problem = "array must have even number of elements"
	default:
		return keys.Elements, nil
	}
	return nil, errcode.Newf(errcode.ArraySubscriptError, "%s", problem)
}

// arrayToJSON is array_to_json(array [, pretty]).
func arrayToJSON(ctx Context, args []value.Value) (value.Value, error) {
	v, err := toJSON(pgtype.JSON)(ctx, args)
	if err != nil {
		return v, err
	}
	if len(args) > 3 && args[1].Int() != 0 {
		v = value.TextBytes(slices.Concat([]byte("["), bytes.Join(pgjson.Elements(v.Bytes()), []byte(",\n ")), []byte("]")))
	}
	return spendResult(ctx, v)
}
