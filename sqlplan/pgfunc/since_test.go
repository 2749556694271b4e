package pgfunc

import (
	"fmt"
	"os"
	"slices"
	"strings"
	"testing"

	"github.com/quorate/quorate/internal/feature"
)

// TestSince checks that exactly the functions of version 0.1.0 need no feature level. Otherwise an entry could succeed on some members
// of a mixed cluster and fail on others. testdata/released.txt has the Implementations of that version.
func TestSince(t *testing.T) {
	text, err := os.ReadFile("testdata/released.txt")
	if err != nil {
		t.Fatal(err)
	}
	released := strings.Fields(string(text))
	var unlimited []string
	for _, f := range Implementations() {
		if Since(f.Name) == feature.Released {
			unlimited = append(unlimited, fmt.Sprintf("%s/%d", f.Name, f.Args))
		}
	}
	for _, f := range unlimited {
		if !slices.Contains(released, f) {
			t.Errorf("%s is new, and needs a feature level", f)
		}
	}
	for _, f := range released {
		if !slices.Contains(unlimited, f) {
			t.Errorf("%s is released, and must exist at every level", f)
		}
	}
}
