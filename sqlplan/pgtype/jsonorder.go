package pgtype

import (
	"encoding/binary"
	"slices"
)

// The first byte of a jsonb value's key, in the order of PostgreSQL (manual, section 8.14.4).
const (
	jsonEmptyDocument = iota // an empty array sorts first, unless it is a part of a document
	jsonNull
	jsonString
	jsonNegative
	jsonZero
	jsonPositive
	jsonFalse
	jsonTrue
	jsonArray
	jsonObject
)

// appendJSONBOrder appends the key of a stored jsonb.
func appendJSONBOrder(dst, stored []byte) ([]byte, error) {
	if string(stored) == "[]" {
		return append(dst, jsonEmptyDocument), nil
	}
	p := jsonParser{in: stored, out: dst}
	err := p.order(0)
	return p.out, err
}

// order reads a value and writes its key.
func (p *jsonParser) order(depth int) error {
	c := p.peek()
	switch {
	case depth > maxJSONDepth:
		return errJSON()
	case c == '"':
		s, err := p.string()
		p.out = append(append(append(p.out, jsonString), s...), 0)
		return err
	case c == '[':
		return p.containerOrder(jsonArray, ']', depth)
	case c == '{':
		return p.containerOrder(jsonObject, '}', depth)
	}
	word := p.in[p.at:]
	if end := slices.IndexFunc(word, func(c byte) bool { return c == ',' || c == ']' || c == '}' }); end >= 0 {
		word = word[:end]
	}
	p.at += len(word)
	switch c {
	case 'n':
		p.out = append(p.out, jsonNull)
	case 'f':
		p.out = append(p.out, jsonFalse)
	case 't':
		p.out = append(p.out, jsonTrue)
	default:
		return p.numberOrder(word)
	}
	return nil
}

func (p *jsonParser) numberOrder(word []byte) error {
	d, ok := parseDecimal(word)
	if !ok {
		return errJSON()
	}
	if len(d.digits) == 0 {
		p.out = append(p.out, jsonZero)
		return nil
	}
	start := len(p.out)
	p.out = binary.BigEndian.AppendUint32(append(p.out, jsonPositive), uint32(d.point)^1<<31)
	p.out = append(append(p.out, d.digits...), 0)
	if d.negative {
		for i := start; i < len(p.out); i++ {
			p.out[i] ^= 255
		}
		p.out[start] = jsonNegative
	}
	return nil
}

// containerOrder writes the number of parts of an array or object, and then their keys.
func (p *jsonParser) containerOrder(kind, last byte, depth int) error {
	p.out = append(p.out, kind, 0, 0, 0, 0)
	start, count := len(p.out)-4, uint32(0)
	for p.at++; p.peek() != last; count++ {
		if c := p.peek(); c == ',' || c == ':' {
			p.at++
		}
		if err := p.order(depth + 1); err != nil {
			return err
		}
	}
	p.at++
	binary.BigEndian.PutUint32(p.out[start:], count)
	return nil
}
