package pgfunc

import (
	"crypto"
	"crypto/hmac"
	"encoding/hex"
	"strings"
	"unicode"

	// These register themselves with package crypto.
	_ "crypto/md5"
	_ "crypto/sha1"
	_ "crypto/sha256"
	_ "crypto/sha512"

	"github.com/quorate/quorate/internal/errcode"
	"github.com/quorate/quorate/internal/value"
	"github.com/quorate/quorate/sqlplan/pgtype"
)

// extensionFunctions are those of pgcrypto, uuid-ossp and pg_trgm.
var extensionFunctions = []entry{
	{"digest(text, text) bytea = q_digest; level1", namedDigest},
	{"digest(bytea, text) bytea = q_digest; level1", nil},
	{"hmac(text, text, text) bytea = q_hmac; level1", namedDigest},
	{"hmac(bytea, bytea, text) bytea = q_hmac; level1", nil},
	{"gen_random_bytes(int4) bytea = q_gen_random_bytes; volatile level1", genRandomBytes},
	{"uuid_generate_v3(uuid, text) uuid = q_uuid_v3; level1", uuidOfName(crypto.MD5, 3)},
	{"uuid_generate_v5(uuid, text) uuid = q_uuid_v5; level1", uuidOfName(crypto.SHA1, 5)},
	{"uuid_nil() uuid = q_uuid_nil; level1", fixedUUID("00000000-0000-0000-0000-000000000000")},
	{"uuid_ns_dns() uuid = q_uuid_ns_dns; level1", fixedUUID("6ba7b810-9dad-11d1-80b4-00c04fd430c8")},
	{"uuid_ns_url() uuid = q_uuid_ns_url; level1", fixedUUID("6ba7b811-9dad-11d1-80b4-00c04fd430c8")},
	{"uuid_ns_oid() uuid = q_uuid_ns_oid; level1", fixedUUID("6ba7b812-9dad-11d1-80b4-00c04fd430c8")},
	{"uuid_ns_x500() uuid = q_uuid_ns_x500; level1", fixedUUID("6ba7b814-9dad-11d1-80b4-00c04fd430c8")},
	{"similarity(text, text) float4 = q_similarity; level1", similarity},
}

var digests = map[string]crypto.Hash{"md5": crypto.MD5, "sha1": crypto.SHA1, "sha224": crypto.SHA224, "sha256": crypto.SHA256,
	"sha384": crypto.SHA384, "sha512": crypto.SHA512}

// namedDigest is digest(data, algorithm) and hmac(data, key, algorithm).
func namedDigest(ctx Context, args []value.Value) (value.Value, error) {
	name := string(textOf(args[len(args)-1]))
	algorithm, ok := digests[strings.ToLower(name)]
	if !ok {
		return fail(errcode.InvalidParameterValue, "Cannot use \"%s\": No such hash algorithm", name)
	}
	if err := ctx.Spend(40 + (len(args[0].Bytes())+len(args[1].Bytes()))/8); err != nil {
		return value.Value{}, err
	}
	h := algorithm.New()
	if len(args) == 3 {
		h = hmac.New(algorithm.New, args[1].Bytes())
	}
	h.Write(args[0].Bytes())
	return value.BlobBytes(h.Sum(nil)), nil
}

func genRandomBytes(ctx Context, args []value.Value) (value.Value, error) {
	if n := args[0].Int(); n < 1 || n > 1024 {
		return fail(errcode.Code("39000"), "Length not in range")
	}
	return randomBlob(ctx, args)
}

func fixedUUID(id string) impl {
	return func(Context, []value.Value) (value.Value, error) { return value.String(id), nil }
}

// uuidOfName makes a UUID of a namespace and a name (RFC 4122, section 4.3).
func uuidOfName(algorithm crypto.Hash, version byte) impl {
	return func(ctx Context, args []value.Value) (value.Value, error) {
		namespace, err := hex.DecodeString(strings.ReplaceAll(string(textOf(args[0])), "-", ""))
		if err != nil {
			return fail(errcode.InvalidTextRepresentation, "invalid input syntax for type uuid")
		}
		name := textOf(args[1])
		if err := ctx.Spend(20 + len(name)/8); err != nil {
			return value.Value{}, err
		}
		h := algorithm.New()
		h.Write(append(namespace, name...))
		raw := [16]byte(h.Sum(nil))
		raw[6], raw[8] = raw[6]&0x0f|version<<4, raw[8]&0x3f|0x80
		return pgtype.FormatUUID(raw), nil
	}
}

// similarity returns the share of trigrams that both texts have. Each word counts with two blanks before it and one after.
func similarity(ctx Context, args []value.Value) (value.Value, error) {
	foundIn := map[[3]rune]byte{} // a bit for each text
	for i, a := range args {
		text := string(textOf(a))
		if err := ctx.Spend(8 * len(text)); err != nil {
			return value.Value{}, err
		}
		for word := range strings.FieldsFuncSeq(text, func(c rune) bool { return !unicode.IsLetter(c) && !unicode.IsDigit(c) }) {
			last := [3]rune{' ', ' ', ' '}
			for _, c := range word + " " {
				last = [3]rune{last[1], last[2], unicode.ToLower(c)}
				foundIn[last] |= 1 << i
			}
		}
	}
	both := 0
	for _, texts := range foundIn {
		if texts == 3 {
			both++
		}
	}
	return value.Float(float64(float32(both) / float32(max(len(foundIn), 1)))), nil
}
