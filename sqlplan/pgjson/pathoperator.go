package pgjson

import (
	"bytes"
	"math"
	"strconv"

	"github.com/quorate/quorate/internal/errcode"
	"github.com/quorate/quorate/sqlplan/jsonpath"
	"github.com/quorate/quorate/sqlplan/pgnum"
)

// truth is the result of a condition in a path. In this order && is the minimum, and || the maximum.
type truth uint8

const (
	no truth = iota
	unknown
	yes
)

func truthOf(b bool) truth {
	if b {
		return yes
	}
	return no
}

// condition evaluates a condition. It returns no ItemError.
func (p place) condition(e *jsonpath.Expr) (t truth, err error) {
	switch e.Op {
	case "&&", "||":
		if t, err = p.condition(e.L); err != nil || t == truthOf(e.Op == "||") {
			return t, err
		}
		other, err := p.condition(e.R)
		if e.Op == "||" {
			return max(t, other), err
		}
		return min(t, other), err
	case "!":
		t, err = p.condition(e.L)
		return yes - t, err
	case jsonpath.IsUnknown:
		t, err = p.condition(e.L)
		return truthOf(t == unknown), err
	case jsonpath.Exists:
		var found bool
		found, err = p.exists(e.L)
		t = truthOf(found)
	default:
		t, err = p.anyPair(e)
	}
	if IsItemError(err) {
		return unknown, nil
	}
	return t, err
}

// anyPair evaluates a comparison, which holds if it does for some items of its operands. In strict mode none may be unknown.
func (p place) anyPair(e *jsonpath.Expr) (result truth, err error) {
	left, err := p.items(e.L, true)
	right := [][]byte{nil}
	if err == nil && e.R != nil {
		right, err = p.items(e.R, e.Op != jsonpath.StartsWith)
	}
	if err != nil {
		return unknown, err
	}
	for _, a := range left {
		for _, b := range right {
			t, err := p.test(e, a, b)
			if err != nil || t == unknown && p.Path.Strict || t == yes && !p.Path.Strict {
				return t, err
			}
			result = max(result, t)
		}
	}
	return result, nil
}

func (p place) test(e *jsonpath.Expr, a, b []byte) (truth, error) {
	if err := p.Spend(len(a) + len(b)); err != nil {
		return unknown, err
	}
	switch kind, other := KindOf(a), KindOf(b); {
	case e.Op == jsonpath.LikeRegex && kind == String:
		text, err := Unquote(a)
		if err != nil {
			return unknown, err
		}
		matched, err := p.Match(text, e.Text, e.Flags)
		return truthOf(matched), err
	case e.Op == jsonpath.StartsWith && kind == String && other == String: // equal characters have equal escapes
		return truthOf(bytes.HasPrefix(a, b[:len(b)-1])), nil
	case e.Op == jsonpath.LikeRegex || e.Op == jsonpath.StartsWith:
		return unknown, nil
	case kind != other && (kind == Null || other == Null):
		return truthOf(e.Op == "!="), nil
	case kind != other || kind >= Array:
		return unknown, nil
	}
	switch order := compareValues(a, b); {
	case order < 0:
		return truthOf(e.Op == "<" || e.Op == "<=" || e.Op == "!="), nil
	case order > 0:
		return truthOf(e.Op == ">" || e.Op == ">=" || e.Op == "!="), nil
	}
	return truthOf(e.Op == "==" || e.Op == "<=" || e.Op == ">="), nil
}

// number evaluates an expression that must return one number. what is its name in the error.
func (p place) number(e *jsonpath.Expr, unwrap bool, code errcode.Code, what string) (pgnum.Decimal, error) {
	items, err := p.items(e, unwrap)
	if err == nil && (len(items) != 1 || KindOf(items[0]) != Number) {
		err = itemError(code, "%s is not a single numeric value", what)
	}
	if err != nil {
		return pgnum.Decimal{}, err
	}
	return p.decimal(items[0])
}

// decimal reads a number. The time for that and for arithmetic grows with the square of its length.
func (p place) decimal(item []byte) (pgnum.Decimal, error) {
	if err := p.Spend(len(item) * (16 + len(item)/64)); err != nil {
		return pgnum.Decimal{}, err
	}
	return pgnum.Parse(item)
}

// result passes on the result of a calculation.
func (out yield) result(d pgnum.Decimal, err error) error {
	if err != nil {
		return ItemError{err}
	}
	return out(d.Append(nil))
}

var pathArithmetic = map[jsonpath.Op]func(a, b pgnum.Decimal) (pgnum.Decimal, error){
	"+": pgnum.Decimal.Add, "-": pgnum.Decimal.Sub, "*": pgnum.Decimal.Mul, "/": pgnum.Decimal.Div, "%": pgnum.Decimal.Mod,
}

func (p place) arithmetic(e *jsonpath.Expr, out yield) error {
	calculate := pathArithmetic[e.Op]
	if e.R != nil {
		a, err := p.number(e.L, true, singletonRequired, "left operand of jsonpath operator "+string(e.Op))
		if err != nil {
			return err
		}
		b, err := p.number(e.R, true, singletonRequired, "right operand of jsonpath operator "+string(e.Op))
		if err != nil {
			return err
		}
		return out.result(calculate(a, b))
	}
	items, err := p.items(e.L, true)
	if err != nil {
		return err
	}
	return each(items, func(item []byte) error {
		if KindOf(item) != Number {
			return itemError(numberNotFound, "operand of unary jsonpath operator %s is not a numeric value", e.Op)
		}
		d, err := p.decimal(item)
		if err != nil {
			return err
		}
		return out.result(calculate(pgnum.Int(0), d))
	})
}

func (p place) method(name string, item []byte, out yield) error {
	kind := KindOf(item)
	switch name {
	case "type":
		return out(Quote([]byte(kind.String())))
	case "size":
		if kind != Array && p.Path.Strict {
			return p.misfit(arrayNotFound, "jsonpath item method .size() can only be applied to an array")
		}
		return out(strconv.AppendInt(nil, int64(len(asElements(item))), 10))
	case "keyvalue":
		return p.keyValues(item, out)
	case "double":
		return toDouble(item, out)
	case "datetime":
		return errcode.Newf(errcode.FeatureNotSupported, "the jsonpath item method .datetime() is not supported").
			WithHint("Compare the strings, or cast the result of ->>.")
	}
	if kind != Number {
		return itemError(nonNumericItem, "jsonpath item method .%s() can only be applied to a numeric value", name)
	}
	switch d, err := p.decimal(item); {
	case err != nil:
		return err
	case name == "floor":
		return out.result(d.Floor())
	case name == "ceiling":
		return out.result(d.Ceil())
	default:
		return out.result(d.Abs(), nil)
	}
}

func toDouble(item []byte, out yield) error {
	f, err := strconv.ParseFloat(string(bytes.Trim(item, `" `)), 64)
	if err != nil || math.IsInf(f, 0) || math.IsNaN(f) {
		return itemError(nonNumericItem, "argument of jsonpath item method .double() is not a valid double precision number")
	}
	if KindOf(item) == Number {
		return out(item)
	}
	return out.result(pgnum.Float(f, 15), nil)
}

func (p place) keyValues(item []byte, out yield) error {
	if KindOf(item) != Object {
		return itemError(objectNotFound, "jsonpath item method .keyvalue() can only be applied to an object")
	}
	id := strconv.AppendInt(nil, int64(p.objects), 10)
	p.objects++
	var err error
	for list := parts(item); len(list) > 1 && err == nil; list = list[2:] {
		err = out(appendObject(nil, []Member{{"id", id}, {"key", list[0]}, {"value", list[1]}}))
	}
	return err
}

// ArrayOf returns a jsonb array with the elements.
func ArrayOf(elements [][]byte) []byte { return appendArray(nil, elements) }
