package pgfunc

import (
	"bytes"
	"strings"

	"github.com/quorate/quorate/internal/value"
	"github.com/quorate/quorate/sqlplan/pgtype"
)

// citextFunctions search a citext without regard to case.
var citextFunctions = []entry{
	{"regexp_match(citext, citext) _text = q_citext_match; level1", caseless(false, "i", "", (*regexCall).match)},
	{"regexp_match(citext, citext, text) _text = q_citext_match; level1", caseless(false, "i", "flags", (*regexCall).match)},
	{"quorate_matches(citext, citext) _text = q_citext_matches; level1", caseless(true, "i", "", (*regexCall).matches)},
	{"quorate_matches(citext, citext, text) _text = q_citext_matches; level1", caseless(true, "i", "flags", (*regexCall).matches)},
	{"regexp_split_to_array(citext, citext) _text = q_citext_split; level1", caseless(false, "i", "", (*regexCall).split)},
	{"regexp_split_to_array(citext, citext, text) _text = q_citext_split; level1", caseless(false, "i", "flags", (*regexCall).split)},
	{"regexp_replace(citext, citext, text) text = q_citext_regex_replace; level1", caseless(true, "i", "replacement", (*regexCall).replace)},
	{"regexp_replace(citext, citext, text, text) text = q_citext_regex_replace; level1", caseless(true, "i", "replacement flags", (*regexCall).replace)},
	{"replace(citext, citext, citext) text = q_citext_replace; level1", caseless(true, "iqg", "replacement", (*regexCall).replace)},
	{"strpos(citext, citext) int4 = q_citext_position; level1", caseless(false, "iq", "", (*regexCall).instr)},
	{"split_part(citext, citext, int4) text = q_citext_part; level1", caselessPart},
	{"translate(citext, citext, text) text = q_citext_translate; level1", caselessTranslate},
}

func caseless(repeats bool, flags, parameters string, f func(*regexCall) value.Value) impl {
	return callRegex(regexCall{name: "this function", repeats: repeats, flags: flags}, strings.Fields(parameters), f)
}

func caselessPart(ctx Context, args []value.Value) (value.Value, error) {
	list, err := caseless(false, "iq", "", (*regexCall).split)(ctx, args[:2])
	if err != nil {
		return list, err
	}
	parts, err := pgtype.ListElements(list.Bytes())
	if n := intOf(args[2]); n >= 1 && n <= len(parts) {
		return parts[n-1], nil
	}
	return value.Value{}, err
}

func caselessTranslate(ctx Context, args []value.Value) (v value.Value, err error) {
	v = args[0]
	for _, from := range [][]byte{bytes.ToLower(args[1].Bytes()), bytes.ToUpper(args[1].Bytes())} {
		if err == nil {
			v, err = translate(ctx, []value.Value{v, value.TextBytes(from), args[2]})
		}
	}
	return v, err
}
