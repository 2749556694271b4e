package pgtype

import (
	"encoding/hex"
	"fmt"
	"slices"
	"strings"

	"github.com/quorate/quorate/internal/errcode"
	"github.com/quorate/quorate/internal/feature"
	"github.com/quorate/quorate/internal/value"
)

// The types of MAC addresses with six and eight bytes (manual, section 8.9), stored as they are shown.
const (
	macaddr  uint32 = 829
	macaddr8 uint32 = 774
)

var _ = defineMAC(&Definition{OID: macaddr, Array: 1040, Size: 6, Name: "macaddr"}, macaddr8)

var _ = defineMAC(&Definition{OID: macaddr8, Array: 775, Size: 8, Name: "macaddr8", Functions: []Operation{
	{"macaddr8_set7bit(macaddr8) macaddr8 = q_macaddr8_set7bit", maskMAC([8]byte{2}, orBytes)},
}}, macaddr)

// defineMAC adds what both types have.
func defineMAC(d *Definition, other uint32) *Definition {
	named := strings.NewReplacer("T", d.Name).Replace
	combine := func(f func(x, y byte) byte) operationCode {
		return func(a []value.Value) (value.Value, error) {
			return macValue(combineBytes(macBytes(a[0].Bytes()), macBytes(a[1].Bytes()), f)), nil
		}
	}
	d.Since, d.Parse, d.ParseBinary = feature.ClockReset, parseMAC, parseMACBinary
	d.Binary = func(dst, stored []byte) []byte { return append(dst, macBytes(stored)...) }
	d.Casts = []DefinedCast{{From: d.OID, To: other, Context: ImplicitCast, Convert: convertMAC}}
	d.Functions = append(d.Functions, Operation{named("trunc(T) T = q_T_trunc"), maskMAC([8]byte{0xff, 0xff, 0xff}, andBytes)})
	d.Operators = []Operation{
		{named("~(T) T = q_T_not"), maskMAC([8]byte{}, func(x, _ byte) byte { return ^x })},
		{named("&(T, T) T = q_T_and"), combine(andBytes)},
		{named("|(T, T) T = q_T_or"), combine(orBytes)},
	}
	return define(d)
}

func maskMAC(mask [8]byte, f func(x, y byte) byte) operationCode {
	return func(a []value.Value) (value.Value, error) {
		return macValue(combineBytes(macBytes(a[0].Bytes()), mask[:], f)), nil
	}
}

func macValue(b []byte) value.Value {
	return value.String(strings.ReplaceAll(fmt.Sprintf("% x", b), " ", ":"))
}

func macBytes(stored []byte) []byte {
	b, _ := hex.DecodeString(strings.ReplaceAll(string(stored), ":", "")) // parseMAC has checked it
	return b
}

// parseMAC reads groups of digits with one kind of separator. For macaddr they have the same length.
func parseMAC(t Type, text []byte) (value.Value, error) {
	s, separator := string(trimSpace(text)), ":"
	if i := strings.IndexAny(s, ":-."); i >= 0 {
		separator = s[i : i+1]
	}
	groups := strings.SplitN(s, separator, 9)
	valid := t.OID == macaddr8 || len(groups) == 3 && separator != ":" || len(groups) != 3 && separator != "."
	for i, g := range groups {
		if t.OID == macaddr && len(g) == 1 {
			g = "0" + g
		}
		groups[i], valid = g, valid && g != "" && len(g)%2 == 0 && (t.OID == macaddr8 || len(g)*len(groups) == 12)
	}
	if b, err := hex.DecodeString(strings.Join(groups, "")); err == nil && valid && (len(b) == 6 || len(b) == 8) {
		return parseMACBinary(t, b)
	}
	return value.Value{}, errSyntax(t.OID, text)
}

// macFiller is in the middle of a macaddr8 that was made of six bytes.
const macFiller = "\xff\xfe"

func parseMACBinary(t Type, b []byte) (value.Value, error) {
	if t.OID == macaddr8 && len(b) == 6 {
		b = slices.Concat(b[:3], []byte(macFiller), b[3:])
	}
	if len(b) != int(Size(t.OID)) {
		return value.Value{}, errBinary(t.OID)
	}
	return macValue(b), nil
}

func convertMAC(v value.Value, to Type) (value.Value, error) {
	b := macBytes(v.Bytes())
	if len(b) == 8 {
		if string(b[3:5]) != macFiller {
			return v, errcode.Newf(errcode.NumericValueOutOfRange, "macaddr8 data out of range to convert to macaddr")
		}
		b = slices.Delete(b, 3, 5)
	}
	return parseMACBinary(to, b)
}
