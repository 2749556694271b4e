package jsonpath

import "testing"

// FuzzParse: the stored form of a path can be read, and gives the same path.
func FuzzParse(f *testing.F) {
	for _, s := range []string{`strict $.a[1, 2 to last].**{1 to 2}`, `$ ? (!(@.b > 1 + 2 * -3) && exists (@."c d"))`, `(1).type() - - $x`,
		`($ like_regex "a" flag "i") is unknown`, `($.a + 1).abs() /* c */`, `$.a\u00e4."\ud83d\ude04\x01"`, `($ starts with "a").type()`, `1e2.`, `$.datetime("HH")`} {
		f.Add(s)
	}
	f.Fuzz(func(t *testing.T, text string) {
		path, err := Parse(text)
		if err != nil {
			return
		}
		again, err := Parse(path.String())
		if err != nil || again.String() != path.String() {
			t.Errorf("%s is stored as %s, and read as %s, %v", text, path, again, err)
		}
	})
}
