package pgregex

import (
	"errors"
	"slices"
	"strings"
	"testing"
)

var errLimit = errors.New("too many steps")

// find searches with a limit of steps.
func find(pattern, text string) ([]int, error) {
	re, err := Compile(pattern, "")
	if err != nil {
		return nil, err
	}
	left := 1_000_000
	return re.In([]byte(text), func(steps int) error {
		if left -= steps; left < 0 {
			return errLimit
		}
		return nil
	}).Find(0, false)
}

func TestSteps(t *testing.T) {
	for pattern, want := range map[string]error{`(a*)*b`: nil, `(a|aa)+b`: nil, `(a*)*\1b`: errLimit, `(?=a*b)`: errLimit} {
		if at, err := find(pattern, strings.Repeat("a", 10_000)); at != nil || !errors.Is(err, want) {
			t.Errorf("%s: %v, %v; want the error %v", pattern, at, err, want)
		}
	}
}

// FuzzFind checks that all groups lie within the match.
func FuzzFind(f *testing.F) {
	f.Add(`(?i)(a|[^\d]+?)(?<!x)\1{0,2}$`, "xäbb")
	f.Add(`(?x) \m([[:alpha:][.-.]]*)* \x41`, "a-A")
	f.Fuzz(func(t *testing.T, pattern, text string) {
		at, _ := find(pattern, text) // most patterns are not valid
		for group := range slices.Chunk(at, 2) {
			if group[0] >= 0 && !slices.IsSorted([]int{0, at[0], group[0], group[1], at[1], len(text)}) {
				t.Errorf("offsets %v", at)
			}
		}
	})
}
