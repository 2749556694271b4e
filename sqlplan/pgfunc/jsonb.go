package pgfunc

import (
	"slices"

	"github.com/quorate/quorate/internal/errcode"
	"github.com/quorate/quorate/internal/value"
	"github.com/quorate/quorate/sqlplan/pgjson"
	"github.com/quorate/quorate/sqlplan/pgtype"
)

// Functions that read and change documents, among them those of the operators (manual, tables 9.45 to 9.48). The planner
// replaces the operators by these functions.
var documentFunctions = slices.Concat(jsonSetFunctions, jsonPathFunctions, []entry{
	{"json_object_field(json, text) json = q_json_field; level1", jsonPart(jsonField)},
	{"json_object_field_text(json, text) text = q_json_field_text; level1", jsonPartText(jsonField)},
	{"json_array_element(json, int4) json = q_json_element; level1", jsonPart(jsonElement)},
	{"json_array_element_text(json, int4) text = q_json_element_text; level1", jsonPartText(jsonElement)},
	{"json_extract_path(json, text…) json = q_json_path; level1", jsonPart(jsonSteps)},
	{"json_extract_path_text(json, text…) text = q_json_path_text; level1", jsonPartText(jsonSteps)},
	{"quorate_json_path(json, _text) json = q_json_at; level1", jsonPart(jsonPath)},
	{"quorate_json_path_text(json, _text) text = q_json_at_text; level1", jsonPartText(jsonPath)},
	{"jsonb_object_field(jsonb, text) jsonb = q_jsonb_field; level1", jsonPart(jsonField)},
	{"jsonb_object_field_text(jsonb, text) text = q_jsonb_field_text; level1", jsonPartText(jsonField)},
	{"jsonb_array_element(jsonb, int4) jsonb = q_jsonb_element; level1", jsonPart(jsonbElement)},
	{"jsonb_array_element_text(jsonb, int4) text = q_jsonb_element_text; level1", jsonPartText(jsonbElement)},
	{"jsonb_extract_path(jsonb, text…) jsonb = q_jsonb_path; level1", jsonPart(jsonSteps)},
	{"jsonb_extract_path_text(jsonb, text…) text = q_jsonb_path_text; level1", jsonPartText(jsonSteps)},
	{"quorate_jsonb_path(jsonb, _text) jsonb = q_jsonb_at; level1", jsonPart(jsonPath)},
	{"quorate_jsonb_path_text(jsonb, _text) text = q_jsonb_at_text; level1", jsonPartText(jsonPath)},
	{"json_strip_nulls(json) json = q_json_strip_nulls; level1", stripNulls(pgtype.JSON)},
	{"jsonb_strip_nulls(jsonb) jsonb = q_jsonb_strip_nulls; level1", stripNulls(pgtype.JSONB)},
	{"jsonb_pretty(jsonb) text = q_jsonb_pretty; level1", jsonbPretty},

	{"jsonb_contains(jsonb, jsonb) bool = q_jsonb_contains; level1", jsonbContains},
	{"jsonb_contained(jsonb, jsonb) bool = q_jsonb_contained; level1", func(ctx Context, args []value.Value) (value.Value, error) {
		return jsonbContains(ctx, []value.Value{args[1], args[0]})
	}},
	{"jsonb_exists(jsonb, text) bool = q_jsonb_exists; level1", document(func(doc []byte, args []value.Value) (value.Value, error) {
		return value.Bool(pgjson.HasKey(doc, args[0].Text())), nil
	})},
	{"jsonb_exists_any(jsonb, _text) bool = q_jsonb_exists_any; level1", jsonbExists(false)},
	{"jsonb_exists_all(jsonb, _text) bool = q_jsonb_exists_all; level1", jsonbExists(true)},
	{"jsonb_concat(jsonb, jsonb) jsonb = q_jsonb_concat; level1", document(func(doc []byte, args []value.Value) (value.Value, error) {
		return jsonbResult(pgjson.Concat(doc, args[0].Bytes()))
	})},
	{"jsonb_delete(jsonb, text) jsonb = q_jsonb_delete_key; level1", document(func(doc []byte, args []value.Value) (value.Value, error) {
		return jsonbResult(pgjson.DeleteKeys(doc, []string{args[0].Text()}))
	})},
	{"jsonb_delete(jsonb, _text) jsonb = q_jsonb_delete_keys; level1", document(func(doc []byte, args []value.Value) (value.Value, error) {
		keys, _, err := textElements(args[0])
		if err != nil {
			return value.Value{}, err
		}
		return jsonbResult(pgjson.DeleteKeys(doc, keys))
	})},
	{"jsonb_delete(jsonb, int4) jsonb = q_jsonb_delete_element; level1", document(func(doc []byte, args []value.Value) (value.Value, error) {
		return jsonbResult(pgjson.DeleteIndex(doc, args[0].Int()))
	})},
	{"jsonb_delete_path(jsonb, _text) jsonb = q_jsonb_delete_path; level1", document(func(doc []byte, args []value.Value) (value.Value, error) {
		return setPath(doc, args[0], pgjson.Remove, nil)
	})},
	{"jsonb_set(jsonb, _text, jsonb) jsonb = q_jsonb_set; level1", jsonbSet},
	{"jsonb_set(jsonb, _text, jsonb, bool) jsonb = q_jsonb_set; level1", jsonbSet},
	{"jsonb_set_lax(jsonb, _text, jsonb) jsonb = q_jsonb_set_lax; null level1", jsonbSetLax},
	{"jsonb_set_lax(jsonb, _text, jsonb, bool) jsonb = q_jsonb_set_lax; null level1", jsonbSetLax},
	{"jsonb_set_lax(jsonb, _text, jsonb, bool, text) jsonb = q_jsonb_set_lax; null level1", jsonbSetLax},
	{"jsonb_insert(jsonb, _text, jsonb) jsonb = q_jsonb_insert; level1", jsonbInsert},
	{"jsonb_insert(jsonb, _text, jsonb, bool) jsonb = q_jsonb_insert; level1", jsonbInsert},
	{"quorate_jsonb_assign(jsonb, _text, jsonb, bool) jsonb = q_jsonb_assign; null level1", jsonbAssign},
})

// documentBytes is the number of bytes of a document that are read in the time of one step.
const documentBytes = 16

// document makes a function of a document and further arguments. It counts the time that it takes to read them once.
func document(f func(doc []byte, args []value.Value) (value.Value, error)) impl {
	return func(ctx Context, args []value.Value) (value.Value, error) {
		if err := spendBytes(ctx, args); err != nil {
			return value.Value{}, err
		}
		return f(args[0].Bytes(), args[1:])
	}
}

func spendBytes(ctx Context, args []value.Value) error {
	n := 0
	for _, a := range args {
		if a.Kind() == value.Text {
			n += len(a.Bytes())
		}
	}
	return ctx.Spend(n / documentBytes)
}

func jsonbResult(doc []byte, err error) (value.Value, error) {
	if err != nil {
		return value.Value{}, err
	}
	return value.TextBytes(doc), checkSize(len(doc))
}

// finder finds a part of a document.
type finder func(doc []byte, args []value.Value) (found []byte, ok bool, err error)

func jsonField(doc []byte, args []value.Value) ([]byte, bool, error) {
	v, ok := pgjson.Field(doc, args[0].Text())
	return v, ok, nil
}

func jsonElement(doc []byte, args []value.Value) ([]byte, bool, error) {
	v, ok := pgjson.Element(doc, args[0].Int())
	return v, ok, nil
}

// jsonbElement takes a scalar for an array of one element, as PostgreSQL does.
func jsonbElement(doc []byte, args []value.Value) ([]byte, bool, error) {
	if kind := pgjson.KindOf(doc); kind != pgjson.Array && kind != pgjson.Object {
		return doc, args[0].Int() == 0 || args[0].Int() == -1, nil
	}
	return jsonElement(doc, args)
}

func jsonSteps(doc []byte, args []value.Value) ([]byte, bool, error) {
	path := make([]string, len(args))
	for i, a := range args {
		path[i] = a.Text()
	}
	v, ok := pgjson.At(doc, path)
	return v, ok, nil
}

func jsonPath(doc []byte, args []value.Value) ([]byte, bool, error) {
	path, hasNull, err := textElements(args[0])
	if err != nil || hasNull {
		return nil, false, err
	}
	v, ok := pgjson.At(doc, path)
	return v, ok, nil
}

func jsonPart(find finder) impl {
	return document(func(doc []byte, args []value.Value) (value.Value, error) {
		if err := pgjson.CheckStrings(doc); err != nil {
			return value.Value{}, err
		}
		v, ok, err := find(doc, args)
		if !ok || err != nil {
			return value.Value{}, err
		}
		return value.TextBytes(v), nil
	})
}

func jsonPartText(find finder) impl {
	return document(func(doc []byte, args []value.Value) (value.Value, error) {
		if err := pgjson.CheckStrings(doc); err != nil {
			return value.Value{}, err
		}
		v, ok, err := find(doc, args)
		if !ok || err != nil {
			return value.Value{}, err
		}
		if v, ok, err = pgjson.Text(v); !ok || err != nil {
			return value.Value{}, err
		}
		return value.TextBytes(v), nil
	})
}

// textElements returns the elements of an array of texts that are not NULL, and whether there are others.
func textElements(array value.Value) (texts []string, hasNull bool, err error) {
	list, err := pgtype.ListElements(array.Bytes())
	for _, v := range list {
		if v.IsNull() {
			hasNull = true
			continue
		}
		texts = append(texts, v.Text())
	}
	return texts, hasNull, err
}

func stripNulls(result uint32) impl {
	return document(func(doc []byte, _ []value.Value) (value.Value, error) {
		if err := pgjson.CheckStrings(doc); err != nil {
			return value.Value{}, err
		}
		return jsonValue(result, pgjson.StripNulls(doc))
	})
}

func jsonbPretty(ctx Context, args []value.Value) (value.Value, error) {
	if err := spendBytes(ctx, args); err != nil {
		return value.Value{}, err
	}
	out := pgjson.Pretty(args[0].Bytes())
	if err := ctx.Spend(len(out) / documentBytes); err != nil {
		return value.Value{}, err
	}
	return jsonbResult(out, nil)
}

func jsonbContains(ctx Context, args []value.Value) (value.Value, error) {
	m := &meter{ctx: ctx}
	found, err := pgjson.Contains(args[0].Bytes(), args[1].Bytes(), func(bytes int) error {
		m.work(1 + bytes/(documentBytes/unitsPerStep))
		return m.err
	})
	if err == nil {
		err = m.end()
	}
	return value.Bool(found), err
}

// jsonbExists is jsonb_exists_any() and jsonb_exists_all().
func jsonbExists(all bool) impl {
	return func(ctx Context, args []value.Value) (value.Value, error) {
		keys, _, err := textElements(args[1])
		if err != nil {
			return value.Value{}, err
		}
		for _, k := range keys {
			if err := spendBytes(ctx, args[:1]); err != nil {
				return value.Value{}, err
			}
			if pgjson.HasKey(args[0].Bytes(), k) != all {
				return value.Bool(!all), nil
			}
		}
		return value.Bool(all), nil
	}
}

// setPath changes the value at a path, which is an array of texts.
func setPath(doc []byte, path value.Value, change pgjson.Change, to []byte) (value.Value, error) {
	list, err := pgtype.ListElements(path.Bytes())
	if err != nil {
		return value.Value{}, err
	}
	steps := make([]pgjson.Step, len(list))
	for i, v := range list {
		if steps[i].Null = v.IsNull(); !v.IsNull() {
			steps[i].Key = v.Text()
		}
	}
	return jsonbResult(pgjson.SetPath(doc, steps, change, to))
}

// jsonbSet is jsonb_set(document, path, value [, create]).
var jsonbSet = document(func(doc []byte, args []value.Value) (value.Value, error) {
	change := pgjson.Set
	if len(args) == 3 && args[2].Int() == 0 {
		change = pgjson.Replace
	}
	return setPath(doc, args[0], change, args[1].Bytes())
})

// jsonbInsert is jsonb_insert(document, path, value [, after]).
var jsonbInsert = document(func(doc []byte, args []value.Value) (value.Value, error) {
	change := pgjson.InsertBefore
	if len(args) == 3 && args[2].Int() != 0 {
		change = pgjson.InsertAfter
	}
	return setPath(doc, args[0], change, args[1].Bytes())
})

// jsonbSetLax is jsonb_set_lax(document, path, value [, create [, treatment of NULL]]).
func jsonbSetLax(ctx Context, args []value.Value) (value.Value, error) {
	if args[0].IsNull() || args[1].IsNull() || len(args) > 3 && args[3].IsNull() {
		return value.Value{}, nil
	}
	treatment := "use_json_null"
	if len(args) == 5 {
		treatment = args[4].Text()
	}
	if !args[2].IsNull() && treatment != "" {
		return jsonbSet(ctx, args[:min(len(args), 4)])
	}
	switch treatment {
	case "use_json_null":
		return jsonbSet(ctx, append([]value.Value{args[0], args[1], value.String("null")}, args[3:min(len(args), 4)]...))
	case "delete_key":
		return setPath(args[0].Bytes(), args[1], pgjson.Remove, nil)
	case "return_target":
		return args[0], nil
	case "raise_exception":
		return value.Value{}, errcode.Newf(errcode.NullValueNotAllowed, "JSON value must not be null").
			WithDetail(`Exception was raised because null_value_treatment is "raise_exception".`).
			WithHint("To avoid, either change the null_value_treatment argument or ensure that an SQL NULL is not passed.")
	}
	return fail(errcode.InvalidParameterValue, `null_value_treatment must be "delete_key", "return_target", "use_json_null", or "raise_exception"`)
}

// jsonbAssign is SET document[…][…] = value. The last argument says whether a NULL document becomes an array.
func jsonbAssign(ctx Context, args []value.Value) (value.Value, error) {
	if err := spendBytes(ctx, args); err != nil {
		return value.Value{}, err
	}
	doc, to := args[0].Bytes(), args[2].Bytes()
	if args[0].IsNull() {
		if doc = []byte("{}"); args[3].Int() != 0 {
			doc = []byte("[]")
		}
	}
	if args[2].IsNull() {
		to = []byte("null")
	}
	return setPath(doc, args[1], pgjson.Assign, to)
}
