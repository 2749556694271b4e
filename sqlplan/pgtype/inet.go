package pgtype

import (
	"bytes"
	"math/big"
	"net/netip"
	"strconv"
	"strings"

	"github.com/quorate/quorate/internal/errcode"
	"github.com/quorate/quorate/internal/feature"
	"github.com/quorate/quorate/internal/value"
)

// Inet and CIDR are the types of hosts and networks (manual, sections 8.9 and 9.12). Both are stored as address/length.
const (
	Inet uint32 = 869
	CIDR uint32 = 650
)

var _ = define(&Definition{
	OID: Inet, Array: 1041, Size: -1, Name: "inet", Since: feature.ClockReset,
	Parse: parseNetwork, Text: appendInet, ParseBinary: parseNetworkBinary, Binary: networkBinary(0), Key: networkKey,
	Casts: []DefinedCast{
		{From: Inet, To: CIDR, Context: AssignmentCast, Convert: func(v value.Value, _ Type) (value.Value, error) {
			return networkValue(networkOf(v.Bytes()).Masked()), nil
		}},
		{From: Inet, To: Text, Context: AssignmentCast},
		{From: Inet, To: Varchar, Context: AssignmentCast},
		{From: Inet, To: BPChar, Context: AssignmentCast},
	},
	Functions: []Operation{
		{"abbrev(inet) text = q_inet_abbrev", func(a []value.Value) (value.Value, error) {
			return value.TextBytes(appendInet(nil, a[0].Bytes(), Type{})), nil
		}},
		{"host(inet) text = q_inet_host", onNetwork(func(p netip.Prefix) string { return addressText(p.Addr()) }, value.String)},
		{"family(inet) int4 = q_inet_family", onNetwork(func(p netip.Prefix) int64 { return int64(6 - 2*bool2int(p.Addr().Is4())) }, value.Int)},
		{"masklen(inet) int4 = q_inet_masklen", onNetwork(func(p netip.Prefix) int64 { return int64(p.Bits()) }, value.Int)},
		{"network(inet) cidr = q_inet_network", onNetwork(netip.Prefix.Masked, networkValue)},
		{"broadcast(inet) inet = q_inet_broadcast", withMask(func(address, mask byte) byte { return address | ^mask }, false)},
		{"netmask(inet) inet = q_inet_netmask", withMask(func(_, mask byte) byte { return mask }, true)},
		{"hostmask(inet) inet = q_inet_hostmask", withMask(func(_, mask byte) byte { return ^mask }, true)},
		{"set_masklen(inet, int4) inet = q_inet_set_masklen", setMaskLength(Inet)},
		{"inet_same_family(inet, inet) bool = q_inet_same_family", relateNetworks(sameFamily)},
		{"inet_merge(inet, inet) cidr = q_inet_merge", mergeNetworks},
	},
	Operators: []Operation{
		{"<<(inet, inet) bool = q_inet_below", relateNetworks(func(p, q netip.Prefix) bool { return p.Bits() > q.Bits() && p.Overlaps(q) })},
		{"<<=(inet, inet) bool = q_inet_within", relateNetworks(func(p, q netip.Prefix) bool { return p.Bits() >= q.Bits() && p.Overlaps(q) })},
		{">>(inet, inet) bool = q_inet_above", relateNetworks(func(p, q netip.Prefix) bool { return p.Bits() < q.Bits() && p.Overlaps(q) })},
		{">>=(inet, inet) bool = q_inet_contains", relateNetworks(func(p, q netip.Prefix) bool { return p.Bits() <= q.Bits() && p.Overlaps(q) })},
		{"&&(inet, inet) bool = q_inet_overlaps", relateNetworks(netip.Prefix.Overlaps)},
		{"~(inet) inet = q_inet_not", withMask(func(address, _ byte) byte { return ^address }, false)},
		{"&(inet, inet) inet = q_inet_and", combineNetworks("AND", andBytes)},
		{"|(inet, inet) inet = q_inet_or", combineNetworks("OR", orBytes)},
		{"+(inet, int8) inet = q_inet_add", moveAddress(0, (*big.Int).Add)},
		{"+(int8, inet) inet = q_add_inet", moveAddress(1, (*big.Int).Add)},
		{"-(inet, inet) int8 = q_inet_distance", addressDistance},
		{"-(inet, int8) inet = q_inet_sub", moveAddress(0, (*big.Int).Sub)},
	},
})

var _ = define(&Definition{
	OID: CIDR, Array: 651, Size: -1, Name: "cidr", Since: feature.ClockReset,
	Parse: parseNetwork, ParseBinary: parseNetworkBinary, Binary: networkBinary(1), Key: networkKey,
	Casts: []DefinedCast{{From: CIDR, To: Inet, Context: ImplicitCast}},
	Functions: []Operation{
		{"abbrev(cidr) text = q_cidr_abbrev", onNetwork(abbreviateNetwork, value.String)},
		{"set_masklen(cidr, int4) cidr = q_cidr_set_masklen", setMaskLength(CIDR)},
	},
})

// networkOf reads a stored form. Other texts are 0.0.0.0/0.
func networkOf(stored []byte) netip.Prefix {
	p, err := netip.ParsePrefix(string(stored))
	if err != nil {
		return netip.PrefixFrom(netip.IPv4Unspecified(), 0)
	}
	return p
}

func networkFrom(address []byte, length int) netip.Prefix {
	a, _ := netip.AddrFromSlice(address) // otherwise the result is not valid
	return netip.PrefixFrom(a, length)
}

func networkValue(p netip.Prefix) value.Value {
	return value.String(addressText(p.Addr()) + "/" + strconv.Itoa(p.Bits()))
}

// addressText differs from Addr.String for addresses such as ::1.2.3.4.
func addressText(a netip.Addr) string {
	if b := a.As16(); [12]byte(b[:12]) == [12]byte{} && b[12]|b[13] != 0 {
		return "::" + netip.AddrFrom4([4]byte(b[12:])).String()
	}
	return a.String()
}

// appendInet leaves out the length of a single host.
func appendInet(dst, stored []byte, _ Type) []byte {
	if networkOf(stored).IsSingleIP() {
		stored, _, _ = bytes.Cut(stored, []byte("/"))
	}
	return append(dst, stored...)
}

func parseNetwork(t Type, text []byte) (value.Value, error) {
	address, digits, hasLength := strings.Cut(string(text), "/")
	length := -1
	if n, err := strconv.ParseUint(digits, 10, 8); err == nil {
		length = int(n)
	} else if hasLength {
		return value.Value{}, errSyntax(t.OID, text)
	}
	var p netip.Prefix
	if !strings.Contains(address, ":") {
		p = parseIPv4(address, length, t.OID == CIDR)
	} else if a, err := netip.ParseAddr(address); err == nil && a.Zone() == "" {
		if !hasLength {
			length = a.BitLen()
		}
		p = netip.PrefixFrom(a, length)
	}
	switch {
	case !p.IsValid():
		return value.Value{}, errSyntax(t.OID, text)
	case t.OID == CIDR && p != p.Masked():
		return value.Value{}, errcode.Newf(errcode.InvalidTextRepresentation, "invalid cidr value: %s", quoted(text)).WithDetail("Value has bits set to right of mask.")
	}
	return networkValue(p), nil
}

// parseIPv4 reads an address whose last bytes may be left out. length is -1 if the text has none.
func parseIPv4(text string, length int, network bool) netip.Prefix {
	var address [4]byte
	given := 0
	for part := range strings.SplitSeq(text, ".") {
		n, err := strconv.ParseUint(part, 10, 8)
		if err != nil || given == len(address) {
			return netip.Prefix{}
		}
		address[given] = byte(n)
		given++
	}
	switch {
	case length >= 0:
	case !network || address[0] >= 240:
		length = 32
	case address[0] == 224 && given == 1:
		length = 4
	case address[0] >= 224 || address[0] < 128:
		length = 8 * given
	case address[0] >= 192: // class C
		length = 8 * max(given, 3)
	default:
		length = 8 * max(given, 2)
	}
	if !network && length/8 > given {
		return netip.Prefix{}
	}
	return networkFrom(address[:], length)
}

// networkBinary returns the binary format: the family, the length, whether the type is cidr, the number of bytes, and the bytes.
func networkBinary(isCIDR byte) func(dst, stored []byte) []byte {
	return func(dst, stored []byte) []byte {
		p := networkOf(stored)
		address := p.Addr().AsSlice()
		return append(append(dst, familyOf(p), byte(p.Bits()), isCIDR, byte(len(address))), address...)
	}
}

func familyOf(p netip.Prefix) byte { return byte(2 + bool2int(p.Addr().Is6())) }

func parseNetworkBinary(t Type, b []byte) (value.Value, error) {
	if len(b) > 4 && len(b) == 4+int(b[3]) {
		if p := networkFrom(b[4:], int(b[1])); p.IsValid() && familyOf(p) == b[0] && (t.OID == Inet || p == p.Masked()) {
			return networkValue(p), nil
		}
	}
	return value.Value{}, errBinary(t.OID)
}

func networkKey(dst, stored []byte) []byte {
	p := networkOf(stored)
	network, address := p.Masked().Addr().As16(), p.Addr().As16()
	dst = append(append(dst, familyOf(p)), network[:]...)
	return append(append(dst, byte(p.Bits())), address[:]...)
}

// NetworkBounds returns the first and the last inet in a network.
func NetworkBounds(stored []byte) (first, last value.Value) {
	p := networkOf(stored).Masked()
	address := p.Addr().AsSlice()
	for i := range address {
		address[i] |= 0xff >> max(p.Bits()-8*i, 0)
	}
	return networkValue(p), networkValue(networkFrom(address, 8*len(address)))
}

// abbreviateNetwork leaves out the parts after the mask.
func abbreviateNetwork(p netip.Prefix) string {
	length := "/" + strconv.Itoa(p.Bits())
	if p.Addr().Is4() {
		return strings.Join(strings.Split(p.Addr().String(), ".")[:max((p.Bits()+7)/8, 1)], ".") + length
	}
	text := addressText(p.Addr())
	if short, ok := strings.CutSuffix(text, "::"); ok && p.Bits() > 16 && strings.Count(short, ":")+1 == (p.Bits()+15)/16 {
		text = short
	}
	return text + length
}

func onNetwork[T any](f func(netip.Prefix) T, stored func(T) value.Value) operationCode {
	return func(a []value.Value) (value.Value, error) { return stored(f(networkOf(a[0].Bytes()))), nil }
}

func sameFamily(p, q netip.Prefix) bool { return familyOf(p) == familyOf(q) }

func relateNetworks(f func(p, q netip.Prefix) bool) operationCode {
	return func(a []value.Value) (value.Value, error) {
		return value.Bool(f(networkOf(a[0].Bytes()), networkOf(a[1].Bytes()))), nil
	}
}

// withMask combines an address with its mask. The result is a single host, or has the same length.
func withMask(f func(address, mask byte) byte, single bool) operationCode {
	return onNetwork(func(p netip.Prefix) netip.Prefix {
		address, length := p.Addr().AsSlice(), p.Bits()
		for i, b := range address {
			address[i] = f(b, ^(byte(0xff) >> max(length-8*i, 0)))
		}
		if single {
			length = 8 * len(address)
		}
		return networkFrom(address, length)
	}, networkValue)
}

func setMaskLength(oid uint32) operationCode {
	return func(a []value.Value) (value.Value, error) {
		address, length := networkOf(a[0].Bytes()).Addr(), int(a[1].Int())
		if length == -1 {
			length = address.BitLen()
		}
		p := netip.PrefixFrom(address, length)
		if !p.IsValid() {
			return value.Value{}, errcode.Newf(errcode.InvalidParameterValue, "invalid mask length: %d", length)
		}
		if oid == CIDR {
			p = p.Masked()
		}
		return networkValue(p), nil
	}
}

// networkPair returns two arguments, which must have the same family.
func networkPair(a []value.Value, message string) (p, q netip.Prefix, err error) {
	if p, q = networkOf(a[0].Bytes()), networkOf(a[1].Bytes()); !sameFamily(p, q) {
		err = errcode.Newf(errcode.InvalidParameterValue, "%s", message)
	}
	return p, q, err
}

func mergeNetworks(a []value.Value) (value.Value, error) {
	p, q, err := networkPair(a, "cannot merge addresses from different families")
	for err == nil && (p.Bits() > q.Bits() || !p.Overlaps(q)) {
		p = netip.PrefixFrom(p.Addr(), p.Bits()-1)
	}
	return networkValue(p.Masked()), err
}

func combineNetworks(word string, f func(x, y byte) byte) operationCode {
	return func(a []value.Value) (value.Value, error) {
		p, q, err := networkPair(a, "cannot "+word+" inet values of different sizes")
		return networkValue(networkFrom(combineBytes(p.Addr().AsSlice(), q.Addr().AsSlice(), f), max(p.Bits(), q.Bits()))), err
	}
}

func addressNumber(p netip.Prefix) *big.Int { return new(big.Int).SetBytes(p.Addr().AsSlice()) }

func errAddressRange() error {
	return errcode.Newf(errcode.NumericValueOutOfRange, "result is out of range")
}

// moveAddress adds or subtracts a number. at says which argument is the address.
func moveAddress(at int, f func(z, x, y *big.Int) *big.Int) operationCode {
	return func(a []value.Value) (value.Value, error) {
		p := networkOf(a[at].Bytes())
		n := f(new(big.Int), addressNumber(p), big.NewInt(a[1-at].Int()))
		if n.Sign() < 0 || n.BitLen() > p.Addr().BitLen() {
			return value.Value{}, errAddressRange()
		}
		return networkValue(networkFrom(n.FillBytes(p.Addr().AsSlice()), p.Bits())), nil
	}
}

func addressDistance(a []value.Value) (value.Value, error) {
	p, q, err := networkPair(a, "cannot subtract inet values of different sizes")
	n := new(big.Int).Sub(addressNumber(p), addressNumber(q))
	if n.BitLen() == 128 { // PostgreSQL calculates modulo 2^128
		n.Sub(n, new(big.Int).Lsh(big.NewInt(int64(n.Sign())), 128))
	}
	if err == nil && !n.IsInt64() {
		err = errAddressRange()
	}
	return value.Int(n.Int64()), err
}
