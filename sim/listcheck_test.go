package sim

import (
	"fmt"
	"strings"
	"testing"
)

// TestCheckLists shows that each check finds its anomaly. In all histories transaction 1 reads the empty list b and appends to a.
func TestCheckLists(t *testing.T) {
	const a, b = 1, 2
	transaction := func(element uint64, from int64, read, appended listSet, seen lists) *listTransaction {
		x := &listTransaction{read: read, appended: appended, seen: seen, element: element, snapshot: &operation{from: from, to: from + 1}}
		if appended != 0 {
			x.commit = &operation{to: from + 5, out: outcome{changed: true}}
		}
		return x
	}
	for name, test := range map[string]struct {
		second *listTransaction
		final  lists
		want   string
	}{
		"serial":      {transaction(2, 10, a, b, lists{{1}}), lists{{1}, {2}}, "<nil>"},
		"write skew":  {transaction(2, 2, a, b, lists{}), lists{{1}, {2}}, "[1 2] depend on each other"},
		"lost update": {transaction(2, 2, a, a, lists{}), lists{{1, 2}}, "[1 2] depend on each other"},
		"stale read":  {transaction(2, 10, a, 0, lists{}), lists{{1}}, "not linearizable"},
		"dirty read":  {transaction(2, 10, a, 0, lists{{3}}), lists{{1}}, "no prefix"},
		"half":        {transaction(2, 10, 0, a|b, lists{}), lists{{1, 2}}, "does not expect"},
		"lost commit": {transaction(2, 10, 0, b, lists{}), lists{{1}}, "does not expect"},
		"twice":       {transaction(2, 10, 0, b, lists{}), lists{{1}, {2, 2}}, "twice"},
	} {
		_, err := checkLists([]*listTransaction{transaction(1, 1, b, a, lists{}), test.second}, test.final)
		if !strings.Contains(fmt.Sprint(err), test.want) {
			t.Errorf("%s: %v, want %q", name, err, test.want)
		}
	}
}
