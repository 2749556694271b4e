package pgtype

import (
	"bytes"
	"encoding/hex"
	"fmt"
	"unicode/utf8"

	"github.com/quorate/quorate/internal/errcode"
	"github.com/quorate/quorate/internal/value"
)

// CheckUTF8 returns an error for invalid UTF-8 and zero bytes, with the message of PostgreSQL's pg_verifymbstr.
func CheckUTF8(b []byte) error {
	if utf8.Valid(b) && bytes.IndexByte(b, 0) < 0 {
		return nil
	}
	for {
		r, size := utf8.DecodeRune(b)
		if r == 0 || r == utf8.RuneError && size == 1 {
			return errcode.Newf(errcode.CharacterNotInRepertoire, `invalid byte sequence for encoding "UTF8": % #x`, b[:min(sequenceBytes(b[0]), len(b))])
		}
		b = b[size:]
	}
}

// sequenceBytes returns the length of a UTF-8 sequence that starts with c.
func sequenceBytes(c byte) int {
	switch {
	case c&0xe0 == 0xc0:
		return 2
	case c&0xf0 == 0xe0:
		return 3
	case c&0xf8 == 0xf0:
		return 4
	}
	return 1
}

// MaxNameBytes is PostgreSQL's NAMEDATALEN without the final zero byte.
const MaxNameBytes = 63

// parseString reads the string types. An explicit cast truncates what is too long; otherwise only blanks may be
// removed.
func parseString(t Type, b []byte, explicit bool) (value.Value, error) {
	if err := CheckUTF8(b); err != nil {
		return value.Value{}, err
	}
	b = notNil(b)
	switch t.OID {
	case Varchar, BPChar:
		return limitString(t, b, explicit)
	case Name:
		b = truncateBytes(b, MaxNameBytes)
	case Char:
		if _, size := utf8.DecodeRune(b); size < len(b) {
			b = b[:size]
		}
	}
	return value.TextBytes(b), nil
}

// parseChar reads a "char": the first byte of a text, or one in octal. Bytes that are not ASCII are stored in octal.
func parseChar(b []byte) value.Value {
	switch c := charByte(b); {
	case c == 0:
		return value.String("")
	case c >= utf8.RuneSelf:
		return value.String(fmt.Sprintf(`\%o`, c))
	default:
		return value.TextBytes([]byte{c})
	}
}

func charByte(b []byte) byte {
	switch {
	case len(b) == 0:
		return 0
	case len(b) == 4 && b[0] == '\\' && isOctal(b[1]) && isOctal(b[2]) && isOctal(b[3]):
		return b[1]&7<<6 | b[2]&7<<3 | b[3]&7
	}
	return b[0]
}

// truncateBytes returns at most n bytes, without a partial character at the end.
func truncateBytes(b []byte, n int) []byte {
	if len(b) <= n {
		return b
	}
	for n > 0 && !utf8.RuneStart(b[n]) {
		n--
	}
	return b[:n]
}

// limitString applies the n of varchar(n) and char(n). character(n) is stored without its trailing blanks, because
// comparisons ignore them.
func limitString(t Type, b []byte, explicit bool) (value.Value, error) {
	if n, ok := t.Length(); ok && len(b) > n {
		kept := truncateCharacters(b, n)
		if !explicit && len(bytes.TrimRight(b[len(kept):], " ")) > 0 {
			return value.Value{}, errcode.Newf(errcode.StringDataRightTruncation, "value too long for type %s", Format(t))
		}
		b = kept
	}
	if t.OID == BPChar {
		b = bytes.TrimRight(b, " ")
	}
	return value.TextBytes(b), nil
}

// truncateCharacters returns the first n characters.
func truncateCharacters(b []byte, n int) []byte {
	for i := 0; i < len(b); n-- {
		if n == 0 {
			return b[:i]
		}
		_, size := utf8.DecodeRune(b[i:])
		i += size
	}
	return b
}

// appendBlankPadded writes a character(n) with its trailing blanks.
func appendBlankPadded(dst []byte, t Type, b []byte) []byte {
	dst = append(dst, b...)
	if n, ok := t.Length(); ok {
		for pad := n - utf8.RuneCount(b); pad > 0; pad-- {
			dst = append(dst, ' ')
		}
	}
	return dst
}

const hexDigits = "0123456789abcdef"

// hexValue returns the value of a hexadecimal digit, or -1.
func hexValue(c byte) int {
	switch {
	case isDigit(c):
		return int(c - '0')
	case c >= 'a' && c <= 'f':
		return int(c-'a') + 10
	case c >= 'A' && c <= 'F':
		return int(c-'A') + 10
	}
	return -1
}

// parseBytea reads both text formats of bytea (manual, section 8.4).
func parseBytea(b []byte) (value.Value, error) {
	if len(b) >= 2 && b[0] == '\\' && b[1] == 'x' {
		out, err := DecodeHex(b[2:])
		return value.BlobBytes(out), err
	}
	out := make([]byte, 0, len(b))
	for i := 0; i < len(b); i++ {
		if b[i] != '\\' {
			out = append(out, b[i])
			continue
		}
		switch rest := b[i+1:]; {
		case len(rest) >= 1 && rest[0] == '\\':
			out = append(out, '\\')
			i++
		case len(rest) >= 3 && rest[0] >= '0' && rest[0] <= '3' && isOctal(rest[1]) && isOctal(rest[2]):
			out = append(out, (rest[0]-'0')<<6|(rest[1]-'0')<<3|(rest[2]-'0'))
			i += 3
		default:
			return value.Value{}, errcode.Newf(errcode.InvalidTextRepresentation, "invalid input syntax for type bytea")
		}
	}
	return value.BlobBytes(out), nil
}

func isOctal(c byte) bool { return c >= '0' && c <= '7' }

// DecodeHex decodes hexadecimal digits. Blanks are allowed between bytes.
func DecodeHex(b []byte) ([]byte, error) {
	out := make([]byte, 0, len(b)/2)
	for i := 0; i < len(b); i++ {
		if b[i] == ' ' || b[i] == '\t' || b[i] == '\n' || b[i] == '\r' {
			continue
		}
		high := hexValue(b[i])
		if high < 0 {
			return nil, errHexDigit(b[i:])
		}
		if i++; i == len(b) {
			return nil, errcode.Newf(errcode.InvalidParameterValue, "invalid hexadecimal data: odd number of digits")
		}
		low := hexValue(b[i])
		if low < 0 {
			return nil, errHexDigit(b[i:])
		}
		out = append(out, byte(high<<4|low))
	}
	return out, nil
}

func errHexDigit(b []byte) error {
	_, size := utf8.DecodeRune(b)
	return errcode.Newf(errcode.InvalidParameterValue, `invalid hexadecimal digit: "%s"`, bytes.ToValidUTF8(b[:size], []byte("?")))
}

func appendBytea(dst, b []byte, escape bool) []byte {
	if !escape {
		return hex.AppendEncode(append(dst, '\\', 'x'), b)
	}
	for _, c := range b {
		switch {
		case c == '\\':
			dst = append(dst, '\\', '\\')
		case c < 0x20 || c > 0x7e:
			dst = append(dst, '\\', '0'+c>>6, '0'+c>>3&7, '0'+c&7)
		default:
			dst = append(dst, c)
		}
	}
	return dst
}

const uuidLength = 36

// parseUUID reads what PostgreSQL accepts as a UUID (manual, section 8.12): digits in either case, optional braces, and
// optional hyphens after every four digits.
func parseUUID(b []byte) (value.Value, error) {
	if isCanonicalUUID(b) {
		return value.TextBytes(b), nil
	}
	s := b
	if len(s) >= 2 && s[0] == '{' && s[len(s)-1] == '}' {
		s = s[1 : len(s)-1]
	}
	var raw [16]byte
	digits := 0
	for i, c := range s {
		if c == '-' && digits > 0 && digits%4 == 0 && digits < 32 && s[i-1] != '-' {
			continue
		}
		h := hexValue(c)
		if h < 0 || digits == 32 {
			return value.Value{}, errSyntax(UUID, b)
		}
		raw[digits/2] = raw[digits/2]<<4 | byte(h)
		digits++
	}
	if digits != 32 {
		return value.Value{}, errSyntax(UUID, b)
	}
	return value.TextBytes(appendUUID(make([]byte, 0, uuidLength), raw[:])), nil
}

func isUUIDHyphen(i int) bool { return i == 8 || i == 13 || i == 18 || i == 23 }

func isCanonicalUUID(b []byte) bool {
	if len(b) != uuidLength {
		return false
	}
	for i, c := range b {
		if isUUIDHyphen(i) != (c == '-') || c != '-' && !isDigit(c) && (c < 'a' || c > 'f') {
			return false
		}
	}
	return true
}

// appendUUID writes 16 bytes as a canonical UUID.
func appendUUID(dst, raw []byte) []byte {
	for i, c := range raw {
		if i == 4 || i == 6 || i == 8 || i == 10 {
			dst = append(dst, '-')
		}
		dst = append(dst, hexDigits[c>>4], hexDigits[c&15])
	}
	return dst
}

// FormatUUID returns the stored form of a UUID.
func FormatUUID(raw [16]byte) value.Value {
	return value.TextBytes(appendUUID(make([]byte, 0, uuidLength), raw[:]))
}

func appendUUIDBinary(dst, text []byte) []byte {
	for i := 0; i < len(text); i += 2 {
		if isUUIDHyphen(i) {
			i++
		}
		dst = append(dst, byte(hexValue(text[i])<<4|hexValue(text[i+1])))
	}
	return dst
}
