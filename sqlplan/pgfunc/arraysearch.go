package pgfunc

import (
	"bytes"
	"slices"

	"github.com/quorate/quorate/internal/errcode"
	"github.com/quorate/quorate/internal/value"
	"github.com/quorate/quorate/sqlplan/pgtype"
)

// arrayOrder is q_array_order(x, array), by which arrays are compared and sorted.
func arrayOrder(ctx Context, args []value.Value) (value.Value, error) {
	a, err := readArray(ctx, args[0], args[1])
	if err != nil {
		return value.Value{}, err
	}
	key, err := a.AppendOrder(nil, pgtype.ElementOf(uint32(args[1].Int())), typesOf(ctx).EnumLabels)
	return value.BlobBytes(key), err
}

// arrayExtreme returns the greatest (1) or smallest (-1) of the arrays that json_group_array has collected.
func arrayExtreme(sign int) impl {
	return func(ctx Context, args []value.Value) (value.Value, error) {
		list, err := readArray(ctx, args[0], value.Int(int64(pgtype.ArrayOf(pgtype.Text))))
		if err != nil {
			return value.Value{}, err
		}
		var found, foundKey value.Value
		for _, v := range list.Elements {
			if v.IsNull() {
				continue
			}
			key, err := arrayOrder(ctx, []value.Value{v, args[1]})
			if err != nil {
				return value.Value{}, err
			}
			if found.IsNull() || bytes.Compare(key.Bytes(), foundKey.Bytes())*sign > 0 {
				found, foundKey = v, key
			}
		}
		return found, nil
	}
}

// elementKeys returns what elements of a type are compared by: equal elements have the same key. NULL has none.
func elementKeys(ctx Context, list []value.Value, element uint32) ([][]byte, error) {
	keys := make([][]byte, len(list))
	for i, v := range list {
		if v.IsNull() {
			continue
		}
		key, err := pgtype.ListOf(list[i:i+1]).AppendOrder(nil, element, typesOf(ctx).EnumLabels)
		if err != nil {
			return nil, err
		}
		keys[i] = key
	}
	return keys, nil
}

// equalTo returns the indexes of the elements that equal x. NULL equals NULL here.
func equalTo(ctx Context, a pgtype.Array, x value.Value, array value.Value) (found []int, err error) {
	element := pgtype.ElementOf(uint32(array.Int()))
	list, err := elementKeys(ctx, a.Elements, element)
	if err != nil {
		return nil, err
	}
	key, err := elementKeys(ctx, []value.Value{x}, element)
	if err != nil {
		return nil, err
	}
	for i, k := range list {
		if (k == nil) == (key[0] == nil) && bytes.Equal(k, key[0]) {
			found = append(found, i)
		}
	}
	return found, nil
}

// arrayPosition is array_position(array, x [, start]).
func arrayPosition(ctx Context, args []value.Value) (value.Value, error) {
	n := len(args) / 2
	if args[0].IsNull() {
		return value.Value{}, nil
	}
	if n == 3 && args[2].IsNull() && args[0].Text() != "[]" {
		return fail(errcode.NullValueNotAllowed, "initial position must not be null")
	}
	a, found, err := positions(ctx, args)
	if err != nil {
		return value.Value{}, err
	}
	for _, i := range found {
		if at := int64(a.Dimensions[0].Lower + i); n < 3 || at >= args[2].Int() {
			return value.Int(at), nil
		}
	}
	return value.Value{}, nil
}

func arrayPositions(ctx Context, args []value.Value) (value.Value, error) {
	if args[0].IsNull() {
		return value.Value{}, nil
	}
	a, found, err := positions(ctx, args)
	if err != nil {
		return value.Value{}, err
	}
	list := make([]value.Value, len(found))
	for k, i := range found {
		list[k] = value.Int(int64(a.Dimensions[0].Lower + i))
	}
	return pgtype.StoredArray(list), nil
}

func positions(ctx Context, args []value.Value) (a pgtype.Array, found []int, err error) {
	array := args[len(args)/2]
	if a, err = readArray(ctx, args[0], array); err != nil {
		return a, nil, err
	}
	if len(a.Dimensions) > 1 {
		return a, nil, errcode.Newf(errcode.FeatureNotSupported, "searching for elements in multidimensional arrays is not supported")
	}
	found, err = equalTo(ctx, a, args[1], array)
	return a, found, err
}

func arrayRemove(ctx Context, args []value.Value) (value.Value, error) {
	if args[0].IsNull() {
		return value.Value{}, nil
	}
	a, err := readArray(ctx, args[0], args[2])
	if err != nil {
		return value.Value{}, err
	}
	if len(a.Dimensions) > 1 {
		return fail(errcode.FeatureNotSupported, "removing elements from multidimensional arrays is not supported")
	}
	found, err := equalTo(ctx, a, args[1], args[2])
	if err != nil || len(found) == 0 {
		return args[0], err
	}
	if len(found) == len(a.Elements) {
		return value.String("[]"), nil
	}
	kept := a.Elements[:0]
	for i, v := range a.Elements {
		if _, remove := slices.BinarySearch(found, i); !remove {
			kept = append(kept, v)
		}
	}
	a.Elements, a.Dimensions[0].Length = kept, len(kept)
	return stored(a)
}

func arrayReplace(ctx Context, args []value.Value) (value.Value, error) {
	if args[0].IsNull() {
		return value.Value{}, nil
	}
	a, err := readArray(ctx, args[0], args[3])
	if err != nil {
		return value.Value{}, err
	}
	found, err := equalTo(ctx, a, args[1], args[3])
	if err != nil || len(found) == 0 {
		return args[0], err
	}
	for _, i := range found {
		a.Elements[i] = args[2]
	}
	return stored(a)
}

func arrayContains(ctx Context, args []value.Value) (value.Value, error) {
	missing, _, err := compareSets(ctx, args[1], args[0], args[2])
	return value.Bool(!missing), err
}

func arrayContained(ctx Context, args []value.Value) (value.Value, error) {
	return arrayContains(ctx, []value.Value{args[1], args[0], args[2]})
}

// arrayAny is q_array_any(x, operator, all, y, array): x operator ANY (y), or ALL. x and the elements have the same type.
func arrayAny(ctx Context, args []value.Value) (value.Value, error) {
	all := args[2].Int() != 0
	if args[3].IsNull() {
		return value.Value{}, nil
	}
	a, err := readArray(ctx, args[3], args[4])
	if err != nil {
		return value.Value{}, err
	}
	element := pgtype.ElementOf(uint32(args[4].Int()))
	keys, err := elementKeys(ctx, a.Elements, element)
	if err != nil {
		return value.Value{}, err
	}
	x, err := elementKeys(ctx, args[:1], element)
	if err != nil {
		return value.Value{}, err
	}
	null := false
	for _, k := range keys {
		if k == nil || x[0] == nil {
			null = true
			continue
		}
		if holds(args[1].Text(), bytes.Compare(x[0], k)) != all {
			return value.Bool(!all), nil
		}
	}
	if null {
		return value.Value{}, nil
	}
	return value.Bool(all), nil
}

// holds reports whether an operator holds for operands that compare as order says.
func holds(operator string, order int) bool {
	switch operator {
	case "=":
		return order == 0
	case "<>":
		return order != 0
	case "<":
		return order < 0
	case "<=":
		return order <= 0
	case ">":
		return order > 0
	}
	return order >= 0
}

func arrayOverlaps(ctx Context, args []value.Value) (value.Value, error) {
	_, common, err := compareSets(ctx, args[1], args[0], args[2])
	return value.Bool(common), err
}

// compareSets reports whether an element of one array is missing in the other, and whether one is in both. NULL is in none.
func compareSets(ctx Context, one, other, array value.Value) (missing, common bool, err error) {
	var keys [2][][]byte
	for i, v := range []value.Value{one, other} {
		a, err := readArray(ctx, v, array)
		if err != nil {
			return false, false, err
		}
		if keys[i], err = elementKeys(ctx, a.Elements, pgtype.ElementOf(uint32(array.Int()))); err != nil {
			return false, false, err
		}
	}
	known := make(map[string]bool, len(keys[1]))
	for _, k := range keys[1] {
		known[string(k)] = k != nil
	}
	for _, k := range keys[0] {
		in := k != nil && known[string(k)]
		missing, common = missing || !in, common || in
	}
	return missing, common, nil
}

// widthBucket is width_bucket(x, thresholds): how many of them are not greater than x.
func widthBucket(ctx Context, args []value.Value) (value.Value, error) {
	a, err := readArray(ctx, args[1], args[3])
	if err != nil {
		return value.Value{}, err
	}
	if len(a.Dimensions) > 1 {
		return fail(errcode.ArraySubscript, "thresholds must be one-dimensional array")
	}
	if slices.ContainsFunc(a.Elements, value.Value.IsNull) {
		return fail(errcode.NullValueNotAllowed, "thresholds array must not contain NULLs")
	}
	element := pgtype.ElementOf(uint32(args[3].Int()))
	thresholds, err := elementKeys(ctx, a.Elements, element)
	if err != nil {
		return value.Value{}, err
	}
	x, err := elementKeys(ctx, args[:1], element)
	if err != nil {
		return value.Value{}, err
	}
	low, high := 0, len(thresholds)
	for low < high { // as PostgreSQL does, which matters if they are not sorted
		if mid := (low + high) / 2; bytes.Compare(x[0], thresholds[mid]) < 0 {
			high = mid
		} else {
			low = mid + 1
		}
	}
	return value.Int(int64(low)), nil
}
