package pgnum

import (
	"cmp"
	"errors"
	"testing"

	"github.com/quorate/quorate/internal/errcode"
	"pgregory.net/rapid"
)

// TestStoredForms checks that the functions on texts agree with those on numbers.
func TestStoredForms(t *testing.T) {
	texts := rapid.StringMatching(`-?[019]{1,22}(\.[05]{0,3})?(e-?[0-9])?|NaN|-?inf`)
	rapid.Check(t, func(t *rapid.T) {
		text := texts.Draw(t, "a")
		a, errA := Parse([]byte(text))
		b, errB := Parse([]byte(texts.Draw(t, "b")))
		if errA != nil || errB != nil {
			t.Fatal(errA, errB)
		}
		if got := cmp.Compare(CompareText(a.Append(nil), b.Append(nil)), 0); got != a.Compare(b) {
			t.Errorf("the texts %v and %v compare as %d", a, b, got)
		}
		if got := IsStored([]byte(text)); got != (a.IsFinite() && a.String() == text) {
			t.Errorf("IsStored(%s) is %v", text, got)
		}
	})
}

// FuzzTemplates checks that errors have an SQLSTATE, and that nothing panics.
func FuzzTemplates(f *testing.F) {
	f.Add("-12.50", "FMS990D0099th")
	f.Add("0.001", "9.9EEEE")
	f.Add("inf", `"a\""99V99PR`)
	f.Fuzz(func(t *testing.T, text, template string) {
		d, notParsed := Parse([]byte(text))
		_, notWritten := d.Format(template)
		_, notRead := ParseFormatted(text, template)
		for _, err := range []error{notParsed, notWritten, notRead} {
			if err != nil && !errors.As(err, new(*errcode.Error)) {
				t.Error(err)
			}
		}
	})
}
