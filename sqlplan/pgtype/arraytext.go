package pgtype

import (
	"math"
	"strconv"

	"github.com/quorate/quorate/internal/errcode"
	"github.com/quorate/quorate/internal/value"
)

// ArrayText is the text of an array, split into elements: {a,"b c",NULL} or [2:3]={a,b} (PostgreSQL manual, section 8.15.2).
type ArrayText struct {
	Dimensions []Dimension
	Elements   [][]byte // nil is NULL
}

// SplitArray splits the text of an array.
func SplitArray(b []byte) (ArrayText, error) {
	p := &arraySplitter{in: trimSpace(b)}
	declared, err := p.bounds()
	if err != nil {
		return ArrayText{}, err
	}
	from := p.at
	if p.at == len(p.in) || p.in[p.at] != '{' {
		if declared != nil {
			return ArrayText{}, errArrayText(b, "Array contents must start with \"{\".")
		}
		return ArrayText{}, errArrayText(b, `Array value must start with "{" or dimension information.`)
	}
	if err := p.list(0); err != nil {
		return ArrayText{}, err
	}
	if p.problem == "" && p.at < len(p.in) {
		p.problem = "Junk after closing right brace."
	}
	if p.problem != "" {
		return ArrayText{}, errArrayText(p.in[from:], p.problem)
	}
	out := ArrayText{Elements: p.elements}
	for _, n := range p.lengths {
		out.Dimensions = append(out.Dimensions, Dimension{1, n})
	}
	if len(p.elements) == 0 {
		out.Dimensions = nil
	}
	if declared == nil {
		return out, nil
	}
	same := len(declared) == len(out.Dimensions)
	for i := 0; i < len(declared) && same; i++ {
		same = declared[i].Length == out.Dimensions[i].Length
	}
	if !same {
		return ArrayText{}, errArrayText(b, "Specified array dimensions do not match array contents.")
	}
	out.Dimensions = declared
	return out, CheckBounds(declared)
}

func errArrayText(b []byte, detail string) error {
	return errcode.Newf(errcode.InvalidTextRepresentation, "malformed array literal: %s", quoted(b)).WithDetail("%s", detail)
}

type arraySplitter struct {
	in       []byte
	at       int
	lengths  []int // of the dimensions; -1: not known yet
	elements [][]byte
	problem  string // what is wrong with the text
}

func (p *arraySplitter) skipSpace() {
	for p.at < len(p.in) && isSpace(p.in[p.at]) {
		p.at++
	}
}

// bounds reads [lower:upper]…= before the elements. Without a colon the lower bound is 1.
func (p *arraySplitter) bounds() (dimensions []Dimension, err error) {
	for p.at < len(p.in) && p.in[p.at] == '[' {
		if len(dimensions) == MaxDimensions {
			return nil, ErrDimensions(len(dimensions) + 1)
		}
		p.at++
		lower, upper := 1, 0
		n, ok := p.bound()
		if upper = n; ok && p.at < len(p.in) && p.in[p.at] == ':' {
			p.at++
			lower = n
			upper, ok = p.bound()
		}
		if !ok {
			return nil, errArrayText(p.in, `"[" must introduce explicitly-specified array dimensions.`)
		}
		if p.at == len(p.in) || p.in[p.at] != ']' {
			return nil, errArrayText(p.in, `Missing "]" after array dimensions.`)
		}
		p.at++
		if upper < lower {
			return nil, errcode.Newf(errcode.ArraySubscript, "upper bound cannot be less than lower bound")
		}
		dimensions = append(dimensions, Dimension{lower, upper - lower + 1})
		p.skipSpace()
	}
	if dimensions != nil {
		if p.at == len(p.in) || p.in[p.at] != '=' {
			return nil, errArrayText(p.in, `Missing "=" after array dimensions.`)
		}
		p.at++
		p.skipSpace()
	}
	return dimensions, nil
}

func (p *arraySplitter) bound() (n int, ok bool) {
	from := p.at
	for p.at < len(p.in) && (isDigit(p.in[p.at]) || p.at == from && (p.in[p.at] == '-' || p.in[p.at] == '+')) {
		p.at++
	}
	n, err := strconv.Atoi(string(p.in[from:p.at]))
	if err != nil && p.at-from < 10 {
		return 0, false
	}
	return max(min(n, math.MaxInt32), math.MinInt32), true
}

// list reads {…}. All lists at the same depth must have the same length, and all elements the same depth.
func (p *arraySplitter) list(depth int) error {
	if depth == MaxDimensions {
		return ErrDimensions(depth + 1)
	}
	if depth == len(p.lengths) {
		p.lengths = append(p.lengths, -1)
	}
	p.at++
	p.skipSpace()
	n := 0
	for ; p.problem == ""; n++ {
		if p.at == len(p.in) {
			p.problem = "Unexpected end of input."
			return nil
		}
		switch c := p.in[p.at]; {
		case c == '}' && n == 0 && depth == 0:
			p.at++
			return nil
		case c == '}':
			p.problem = `Unexpected "}" character.`
			return nil
		case c == '{' && len(p.elements) > 0 && depth+1 == len(p.lengths):
			p.problem = `Unexpected "{" character.`
			return nil
		case c == '{':
			if err := p.list(depth + 1); err != nil {
				return err
			}
		case depth+1 < len(p.lengths):
			p.problem = "Unexpected array element."
			return nil
		default:
			p.element()
		}
		p.skipSpace()
		if p.problem != "" {
			return nil
		}
		if p.at < len(p.in) && p.in[p.at] == '}' {
			n++
			break
		}
		if p.at < len(p.in) && p.in[p.at] != ',' {
			p.problem = "Unexpected array element."
			return nil
		}
		p.at = min(p.at+1, len(p.in))
		p.skipSpace()
	}
	p.at++
	if p.lengths[depth] >= 0 && p.lengths[depth] != n {
		p.problem = "Multidimensional arrays must have sub-arrays with matching dimensions."
	}
	p.lengths[depth] = n
	return nil
}

// element reads an element: quoted, or up to the next comma or brace, without the blanks around it.
func (p *arraySplitter) element() {
	element := []byte{}
	if p.in[p.at] == '"' {
		for p.at++; p.at < len(p.in) && p.in[p.at] != '"'; p.at++ {
			if p.in[p.at] == '\\' {
				p.at++
			}
			if p.at < len(p.in) {
				element = append(element, p.in[p.at])
			}
		}
		if p.at >= len(p.in) {
			p.at, p.problem = len(p.in), "Unexpected end of input."
			return
		}
		p.at++
		p.elements = append(p.elements, element)
		return
	}
	end := 0 // of the element without trailing blanks
	escaped := false
	for ; p.at < len(p.in) && p.in[p.at] != ',' && p.in[p.at] != '}'; p.at++ {
		c := p.in[p.at]
		if c == '"' {
			p.problem = "Unexpected array element."
			return
		}
		if c == '{' {
			p.problem = `Unexpected "{" character.`
			return
		}
		if c == '\\' {
			if p.at++; p.at == len(p.in) {
				break
			}
			escaped = true
			element = append(element, p.in[p.at])
			end = len(element)
			continue
		}
		element = append(element, c)
		if !isSpace(c) {
			end = len(element)
		}
	}
	switch element = element[:end]; {
	case p.at == len(p.in):
		p.problem = "Unexpected end of input."
	case !escaped && equalFold(element, "null"):
		p.elements = append(p.elements, nil)
	case end == 0:
		p.problem = `Unexpected "` + string(p.in[p.at]) + `" character.`
	default:
		p.elements = append(p.elements, element)
	}
}

// Value returns the stored form of the array, given the conversion of its elements.
func (a ArrayText) Value(convert func(element []byte) (value.Value, error)) (value.Value, error) {
	out := Array{Dimensions: a.Dimensions, Elements: make([]value.Value, len(a.Elements))}
	for i, e := range a.Elements {
		if e == nil {
			continue
		}
		v, err := convert(e)
		if err != nil {
			return v, err
		}
		out.Elements[i] = v
	}
	return out.Stored(), nil
}

func parseArray(t Type, b []byte, e *Encoding) (value.Value, error) {
	if IsVector(t.OID) {
		b = vectorAsArray(b)
	}
	split, err := SplitArray(b)
	if err != nil {
		return value.Value{}, err
	}
	return split.Value(func(b []byte) (value.Value, error) { return ParseText(t.element(), b, e) })
}

// appendArrayText writes a stored array as {a,"b c",NULL}, and a vector as 1 2 3.
func appendArrayText(dst []byte, t Type, v value.Value, e *Encoding) ([]byte, error) {
	a, err := ReadArray(ElementOf(t.OID), v.Bytes())
	if err != nil {
		return dst, err
	}
	if IsVector(t.OID) {
		for i, v := range a.Elements {
			if i > 0 {
				dst = append(dst, ' ')
			}
			if dst, err = AppendText(dst, t.element(), v, e); err != nil {
				return dst, err
			}
		}
		return dst, nil
	}
	if len(a.Dimensions) == 0 {
		return append(dst, "{}"...), nil
	}
	for _, d := range a.Dimensions {
		if d.Lower != 1 {
			dst = append(AppendBounds(dst, a.Dimensions), '=')
			break
		}
	}
	w := arrayTextWriter{dimensions: a.Dimensions, elements: a.Elements, element: t.element(), encoding: e}
	return w.list(dst, 0)
}

// AppendBounds writes the dimensions of an array: [1:3][0:1].
func AppendBounds(dst []byte, dimensions []Dimension) []byte {
	for _, d := range dimensions {
		dst = strconv.AppendInt(append(dst, '['), int64(d.Lower), 10)
		dst = strconv.AppendInt(append(dst, ':'), int64(d.Upper()), 10)
		dst = append(dst, ']')
	}
	return dst
}

type arrayTextWriter struct {
	dimensions []Dimension
	elements   []value.Value // that are not written yet
	element    Type
	encoding   *Encoding
}

func (w *arrayTextWriter) list(dst []byte, depth int) (_ []byte, err error) {
	dst = append(dst, '{')
	for i := range w.dimensions[depth].Length {
		if i > 0 {
			dst = append(dst, ',')
		}
		if depth+1 < len(w.dimensions) {
			if dst, err = w.list(dst, depth+1); err != nil {
				return dst, err
			}
			continue
		}
		v := w.elements[0]
		w.elements = w.elements[1:]
		if v.IsNull() {
			dst = append(dst, "NULL"...)
			continue
		}
		start := len(dst)
		if dst, err = AppendText(dst, w.element, v, w.encoding); err != nil {
			return dst, err
		}
		if text := string(dst[start:]); needsQuotes(text) {
			dst = appendQuotedElement(dst[:start], text)
		}
	}
	return append(dst, '}'), nil
}

// needsQuotes reports whether an element's text would read as something else without quotes.
func needsQuotes(s string) bool {
	if s == "" || len(s) == 4 && equalFold([]byte(s), "null") {
		return true
	}
	for i := range len(s) {
		switch c := s[i]; c {
		case '{', '}', ',', '"', '\\':
			return true
		default:
			if isSpace(c) {
				return true
			}
		}
	}
	return false
}

func appendQuotedElement(dst []byte, s string) []byte {
	dst = append(dst, '"')
	for i := range len(s) {
		if s[i] == '"' || s[i] == '\\' {
			dst = append(dst, '\\')
		}
		dst = append(dst, s[i])
	}
	return append(dst, '"')
}

// castArray converts a stored array to another array type, or to text.
func castArray(v value.Value, from, to Type, e *Encoding, explicit bool) (value.Value, error) {
	if ElementOf(to.OID) == 0 {
		text, err := AppendText(nil, from, v, e.inCasts())
		if err != nil {
			return v, err
		}
		if IsString(to.OID) && !e.released() {
			return parseString(to, text, explicit)
		}
		return ParseText(to, text, e)
	}
	a, err := ReadArray(ElementOf(from.OID), v.Bytes())
	if err != nil {
		return v, err
	}
	if IsVector(from.OID) && len(a.Elements) > 0 {
		a.Dimensions[0].Lower = 0
	}
	for i := range a.Elements {
		if a.Elements[i], err = Cast(a.Elements[i], from.element(), to.element(), e, explicit); err != nil {
			return v, err
		}
	}
	return a.Stored(), nil
}
