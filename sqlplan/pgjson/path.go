package pgjson

import (
	"errors"
	"strconv"

	"github.com/quorate/quorate/internal/errcode"
	"github.com/quorate/quorate/sqlplan/jsonpath"
)

// Query evaluates a path on a jsonb document (manual, section 9.16.2).
type Query struct {
	Path      *jsonpath.Path
	Document  []byte
	Variables []byte // an object
	// Spend is called with the number of bytes that are about to be read.
	Spend func(bytes int) error
	// Match reports whether a text matches the pattern of like_regex.
	Match func(text []byte, pattern, flags string) (bool, error)

	objects int // that keyvalue() has numbered
}

// ItemError says that the document does not fit the path. It makes a condition unknown, and silent functions suppress it.
type ItemError struct{ error }

func (e ItemError) Unwrap() error { return e.error }

// The SQLSTATEs of an ItemError.
const (
	invalidSubscript  errcode.Code = "22033"
	nonNumericItem    errcode.Code = "22036"
	singletonRequired errcode.Code = "22038"
	arrayNotFound     errcode.Code = "22039"
	memberNotFound    errcode.Code = "2203A"
	numberNotFound    errcode.Code = "2203B"
	objectNotFound    errcode.Code = "2203C"
)

func itemError(code errcode.Code, format string, args ...any) error {
	return ItemError{errcode.Newf(code, format, args...)}
}

// IsItemError reports whether an error is an ItemError.
func IsItemError(err error) bool { return err != nil && errors.As(err, new(ItemError)) }

// place is the state of the evaluation at a place in the path.
type place struct {
	*Query
	current []byte // @
	last    int    // the subscript "last"
	lenient bool   // an accessor that does not fit returns nothing
}

// yield takes the next item of a result. An error ends the evaluation.
type yield func(item []byte) error

func (q *Query) start() place { return place{Query: q, lenient: !q.Path.Strict} }

// Items returns the result. After an error these are the items that were found before it.
func (q *Query) Items() ([][]byte, error) { return q.start().items(q.Path.Expr, false) }

// Exists reports whether the result has an item.
func (q *Query) Exists() (bool, error) { return q.start().exists(q.Path.Expr) }

// Holds returns the result of a path that is a condition. known is false for null.
func (q *Query) Holds() (holds, known bool, err error) {
	items, err := q.Items()
	if err == nil && (len(items) != 1 || KindOf(items[0]) != Boolean && KindOf(items[0]) != Null) {
		err = itemError(singletonRequired, "single boolean result is expected")
	}
	if err != nil {
		return false, false, err
	}
	return items[0][0] == 't', KindOf(items[0]) == Boolean, nil
}

// maxResultBytes bounds the items of a result, which can repeat a document many times.
const maxResultBytes = 64 << 20

// items returns the result of an expression. If unwrap is set, lax mode replaces arrays by their elements.
func (p place) items(e *jsonpath.Expr, unwrap bool) (list [][]byte, err error) {
	size := 0
	err = p.expr(e, func(item []byte) error {
		if size += len(item) + 24; size > maxResultBytes { // with the slice
			return errcode.Newf(errcode.ProgramLimitExceeded, "the result of a jsonpath is too large")
		}
		if unwrap && !p.Path.Strict && KindOf(item) == Array {
			list = append(list, Elements(item)...)
		} else {
			list = append(list, item)
		}
		return nil
	})
	return list, err
}

var errEnough = errors.New("no further items are needed")

func (p place) exists(e *jsonpath.Expr) (found bool, err error) {
	err = p.expr(e, func([]byte) error {
		if found = true; p.Path.Strict { // it reports all errors
			return nil
		}
		return errEnough
	})
	if errors.Is(err, errEnough) {
		err = nil
	}
	return found, err
}

func (p place) expr(e *jsonpath.Expr, out yield) error {
	next := func(item []byte) error { return p.steps(e.Steps, item, true, out) }
	switch e.Op {
	case jsonpath.Literal:
		return next([]byte(e.Text))
	case jsonpath.Root:
		return next(p.Document)
	case jsonpath.Current:
		return next(p.current)
	case jsonpath.Last:
		return next(strconv.AppendInt(nil, int64(p.last), 10))
	case jsonpath.Variable:
		if err := p.Spend(len(p.Variables)); err != nil {
			return err
		}
		if v, ok := Field(p.Variables, e.Text); ok {
			return next(v)
		}
		return errcode.Newf(errcode.UndefinedObject, "could not find jsonpath variable \"%s\"", e.Text)
	}
	if !e.IsCondition() {
		return p.arithmetic(e, next)
	}
	t, err := p.condition(e)
	if err != nil {
		return err
	}
	return next([]byte([...]string{no: "false", unknown: "null", yes: "true"}[t]))
}

func each(items [][]byte, out yield) error {
	for _, item := range items {
		if err := out(item); err != nil {
			return err
		}
	}
	return nil
}

// misfit is the result of an accessor that does not fit an item.
func (p place) misfit(code errcode.Code, format string, args ...any) error {
	if p.lenient {
		return nil
	}
	return itemError(code, format, args...)
}

// takesArrays reports whether lax mode applies a step to an array, and not to its elements.
func takesArrays(s *jsonpath.Step) bool {
	return s.Kind == jsonpath.Elements || s.Kind == jsonpath.AllElements || s.Kind == jsonpath.Descendants ||
		s.Kind == jsonpath.Method && (s.Name == "type" || s.Name == "size")
}

// steps applies steps to an item. unwrap is false for the elements of an array that lax mode has unwrapped for the first step.
func (p place) steps(steps []jsonpath.Step, item []byte, unwrap bool, out yield) error {
	if err := p.Spend(len(item)); err != nil {
		return err
	}
	if len(steps) == 0 {
		return out(item)
	}
	s, kind := &steps[0], KindOf(item)
	if kind == Array && unwrap && !p.Path.Strict && !takesArrays(s) {
		return each(Elements(item), func(element []byte) error { return p.steps(steps, element, false, out) })
	}
	p.lenient = p.lenient || s.Kind == jsonpath.Descendants
	next := func(item []byte) error { return p.steps(steps[1:], item, true, out) }
	switch s.Kind {
	case jsonpath.Member:
		if kind != Object {
			return p.misfit(memberNotFound, "jsonpath member accessor can only be applied to an object")
		}
		if v, ok := Field(item, s.Name); ok {
			return next(v)
		}
		return p.misfit(memberNotFound, "JSON object does not contain key \"%s\"", s.Name)
	case jsonpath.AllMembers:
		if kind != Object {
			return p.misfit(objectNotFound, "jsonpath wildcard member accessor can only be applied to an object")
		}
		return each(children(item), next)
	case jsonpath.Descendants:
		return p.descend(s, item, 0, next)
	case jsonpath.Filter:
		inner := p
		inner.current = item
		if t, err := inner.condition(s.X); t != yes || err != nil {
			return err
		}
		return next(item)
	case jsonpath.Method:
		return p.method(s.Name, item, next)
	}
	if kind != Array && p.Path.Strict {
		return p.misfit(arrayNotFound, "jsonpath array accessor can only be applied to an array")
	}
	if s.Kind == jsonpath.AllElements {
		return each(asElements(item), next)
	}
	return p.elements(s, asElements(item), next)
}

// children returns the elements of an array or the values of an object.
func children(item []byte) [][]byte {
	list := parts(item)
	if KindOf(item) == Array {
		return list
	}
	for i := range len(list) / 2 {
		list[i] = list[2*i+1]
	}
	return list[:len(list)/2]
}

func (p place) descend(s *jsonpath.Step, item []byte, level int, out yield) error {
	err := p.Spend(len(item))
	if err == nil && (level >= s.From || s.From == jsonpath.LastLevel && s.To == s.From && level > 0 && IsScalar(item)) {
		err = out(item)
	}
	if err != nil || IsScalar(item) || level >= s.To {
		return err
	}
	return each(children(item), func(child []byte) error { return p.descend(s, child, level+1, out) })
}

func (p place) elements(s *jsonpath.Step, list [][]byte, out yield) error {
	p.last = len(list) - 1
	for _, bounds := range s.Subscripts {
		from, err := p.subscript(bounds[0])
		to := from
		if err == nil && bounds[1] != nil {
			to, err = p.subscript(bounds[1])
		}
		if err == nil && (from < 0 || from > to || to > p.last) {
			err = p.misfit(invalidSubscript, "jsonpath array subscript is out of bounds")
		}
		if from, to = max(from, 0), min(to, p.last); err == nil && from <= to {
			err = each(list[from:to+1], out)
		}
		if err != nil {
			return err
		}
	}
	return nil
}

func (p place) subscript(e *jsonpath.Expr) (int, error) {
	d, err := p.number(e, false, invalidSubscript, "jsonpath array subscript")
	if err != nil {
		return 0, err
	}
	i, ok := d.Trunc(0).Int64()
	if !ok || i != int64(int32(i)) {
		return 0, itemError(invalidSubscript, "jsonpath array subscript is out of integer range")
	}
	return int(i), nil
}
