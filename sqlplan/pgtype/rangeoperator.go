package pgtype

import (
	"cmp"
	"slices"
	"strings"

	"github.com/quorate/quorate/internal/errcode"
	"github.com/quorate/quorate/internal/value"
)

// operation returns a function or operator of ranges. In its signature R is the type and S the subtype.
func (t rangeType) operation(signature string, code func(args []value.Value) (value.Value, error)) Operation {
	subtype := typeInfos[slices.IndexFunc(typeInfos, func(info typeInfo) bool { return info.oid == t.subtype })]
	return Operation{strings.NewReplacer("R", t.name, "S", subtype.names[0]).Replace(signature), code}
}

func (t rangeType) functions() []Operation {
	part := func(name, result string, f func(span) value.Value) Operation {
		return t.operation(name+"(R) "+result+" = q_R_"+name, func(args []value.Value) (value.Value, error) {
			s, err := t.read(args[0].Bytes())
			return f(s), err
		})
	}
	return []Operation{
		t.operation("R(S, S) R = q_R; null", t.construct),
		t.operation("R(S, S, text) R = q_R; null", t.construct),
		part("lower", "S", func(s span) value.Value { return s.lower.value }),
		part("upper", "S", func(s span) value.Value { return s.upper.value }),
		part("isempty", "bool", func(s span) value.Value { return value.Bool(s.empty) }),
		part("lower_inc", "bool", func(s span) value.Value { return value.Bool(s.includesLower()) }),
		part("upper_inc", "bool", func(s span) value.Value { return value.Bool(s.includesUpper()) }),
		part("lower_inf", "bool", func(s span) value.Value { return value.Bool(!s.empty && s.lower.value.IsNull()) }),
		part("upper_inf", "bool", func(s span) value.Value { return value.Bool(!s.empty && s.upper.value.IsNull()) }),
		t.ofTwo("range_merge(R, R) R = q_R_merge", t.merge),
	}
}

func (t rangeType) ofTwo(signature string, f func(a, b span) (value.Value, error)) Operation {
	return t.operation(signature, func(args []value.Value) (value.Value, error) {
		a, err := t.read(args[0].Bytes())
		b, other := t.read(args[1].Bytes())
		if err = cmp.Or(err, other); err != nil {
			return value.Value{}, err
		}
		return f(a, b)
	})
}

func (t rangeType) operators() []Operation {
	// position compares the places of ranges, which empty ones do not have.
	position := func(op, name string, holds func(a, b span) bool) Operation {
		return t.ofTwo(op+"(R, R) bool = q_R_"+name, func(a, b span) (value.Value, error) { return value.Bool(!a.empty && !b.empty && holds(a, b)), nil })
	}
	has := func(r, element value.Value) (value.Value, error) {
		s, err := t.read(r.Bytes())
		return t.contains(s, newSpan(element, element, true, true)), err
	}
	return []Operation{
		t.ofTwo("@>(R, R) bool = q_R_contains", func(a, b span) (value.Value, error) { return t.contains(a, b), nil }),
		t.ofTwo("<@(R, R) bool = q_R_contained", func(a, b span) (value.Value, error) { return t.contains(b, a), nil }),
		t.operation("@>(R, S) bool = q_R_has", func(args []value.Value) (value.Value, error) { return has(args[0], args[1]) }),
		t.operation("<@(S, R) bool = q_R_in", func(args []value.Value) (value.Value, error) { return has(args[1], args[0]) }),
		position("&&", "overlaps", func(a, b span) bool { return t.gap(a, b) < 0 }),
		position("-|-", "adjacent", func(a, b span) bool { return t.gap(a, b) == 0 }),
		position("<<", "before", func(a, b span) bool { return t.compare(a.upper, b.lower) <= 0 }),
		position(">>", "after", func(a, b span) bool { return t.compare(a.lower, b.upper) >= 0 }),
		position("&<", "ends_within", func(a, b span) bool { return t.compare(a.upper, b.upper) <= 0 }),
		position("&>", "begins_within", func(a, b span) bool { return t.compare(a.lower, b.lower) >= 0 }),
		t.ofTwo("+(R, R) R = q_R_union", t.union),
		t.ofTwo("-(R, R) R = q_R_minus", t.minus),
		t.ofTwo("*(R, R) R = q_R_intersect", func(a, b span) (value.Value, error) {
			return t.stored(span{t.last(a.lower, b.lower), t.first(a.upper, b.upper), a.empty || b.empty})
		}),
	}
}

// construct is R(lower, upper [, brackets]).
func (t rangeType) construct(args []value.Value) (value.Value, error) {
	brackets := "[)"
	if len(args) > 2 {
		if brackets = args[2].Text(); args[2].IsNull() {
			return value.Value{}, errcode.Newf(errcode.DataException, "range constructor flags argument must not be null")
		}
	}
	if !slices.Contains([]string{"[]", "[)", "(]", "()"}, brackets) {
		return value.Value{}, errcode.Newf(errcode.SyntaxError, "invalid range bound flags").WithHint(`Valid values are "[]", "[)", "(]", and "()".`)
	}
	for _, v := range args[:2] {
		if v.Kind() == value.Integer && t.subtype == Int4 && !inRange(Int4, v.Int()) { // integers are calculated in 64 bits
			return value.Value{}, errOverflow(Int4)
		}
	}
	return t.checked(newSpan(args[0], args[1], brackets[0] == '[', brackets[1] == ']'))
}

func (t rangeType) first(bounds ...bound) bound { return slices.MinFunc(bounds, t.compare) }
func (t rangeType) last(bounds ...bound) bound  { return slices.MaxFunc(bounds, t.compare) }

// gap is positive if there are values between two ranges, 0 if the ranges touch, and negative if they overlap. None is empty.
func (t rangeType) gap(a, b span) int {
	return t.compare(t.last(a.lower, b.lower), t.first(a.upper, b.upper))
}

func (t rangeType) contains(a, b span) value.Value {
	return value.Bool(b.empty || !a.empty && t.compare(a.lower, b.lower) <= 0 && t.compare(a.upper, b.upper) >= 0)
}

func (t rangeType) merge(a, b span) (value.Value, error) {
	switch {
	case a.empty:
		return t.stored(b)
	case b.empty:
		return t.stored(a)
	}
	return t.stored(span{lower: t.first(b.lower, a.lower), upper: t.last(b.upper, a.upper)})
}

func (t rangeType) union(a, b span) (value.Value, error) {
	if !a.empty && !b.empty && t.gap(a, b) > 0 {
		return value.Value{}, errcode.Newf(errcode.DataException, "result of range union would not be contiguous")
	}
	return t.merge(a, b)
}

func (t rangeType) minus(a, b span) (value.Value, error) {
	switch {
	case a.empty || b.empty || t.gap(a, b) >= 0:
	case t.compare(a.lower, b.lower) >= 0:
		a.lower = b.upper
	case t.compare(a.upper, b.upper) <= 0:
		a.upper = b.lower
	default:
		return value.Value{}, errcode.Newf(errcode.DataException, "result of range difference would not be contiguous")
	}
	return t.stored(a)
}
