package sim

import (
	"fmt"
	"math"
	"slices"

	"github.com/anishathalye/porcupine"
)

// checkLists checks that transactions on lists are strictly serializable. It uses only what their clients have seen, and the lists at
// the end. It returns the number of committed transactions.
func checkLists(history []*listTransaction, final lists) (int, error) {
	committed, err := committedTransactions(history, final)
	if err != nil {
		return 0, err
	}
	if cycle := findCycle(committed, dependencies(committed, final)); cycle != nil {
		return 0, fmt.Errorf("the transactions %v depend on each other in a cycle", cycle)
	}
	operations := make([]porcupine.Operation, len(committed))
	for i, x := range committed {
		operations[i] = porcupine.Operation{Input: x, Call: x.snapshot.from, Return: x.snapshot.to}
		if x.commit != nil {
			if operations[i].Return = x.commit.to; x.commit.to == 0 {
				operations[i].Return = math.MaxInt64
			}
		}
	}
	if !porcupine.CheckOperations(listModel(final), operations) {
		return 0, fmt.Errorf("the history of %d transactions on lists is not linearizable", len(committed))
	}
	return len(committed), nil
}

// committedTransactions returns the transactions that only read or whose elements are in the lists. It checks that the lists agree with
// what each client was told.
func committedTransactions(history []*listTransaction, final lists) (committed []*listTransaction, err error) {
	found := make(map[uint64]listSet)
	for i, list := range final {
		for _, element := range list {
			if found[element].has(i) {
				return nil, fmt.Errorf("the element %d is twice in list %d", element, i)
			}
			found[element] |= 1 << i
		}
	}
	for _, x := range history {
		for i, seen := range x.seen {
			if x.read.has(i) && (len(seen) > len(final[i]) || !slices.Equal(seen, final[i][:len(seen)])) {
				return nil, fmt.Errorf("transaction %d has read what is no prefix of list %d", x.element, i)
			}
		}
		in := found[x.element]
		if in != 0 && (in != x.appended || x.commit == nil) || x.commit != nil && x.commit.to != 0 && x.commit.out.changed != (in != 0) {
			return nil, fmt.Errorf("the element %d is in the lists %04b, which its client does not expect", x.element, in)
		}
		if in == x.appended {
			committed = append(committed, x)
		}
	}
	return committed, nil
}

// dependencies returns, by their elements, the transactions that must come after each: who appends next, who has read its element as the
// last, and who appends to what it has read.
func dependencies(committed []*listTransaction, final lists) map[uint64][]uint64 {
	after := make(map[uint64][]uint64)
	for i, list := range final {
		for n := 1; n < len(list); n++ {
			after[list[n-1]] = append(after[list[n-1]], list[n])
		}
		for _, x := range committed {
			n := len(x.seen[i])
			if x.read.has(i) && n > 0 {
				after[list[n-1]] = append(after[list[n-1]], x.element)
			}
			if x.read.has(i) && n < len(list) && list[n] != x.element {
				after[x.element] = append(after[x.element], list[n])
			}
		}
	}
	return after
}

// findCycle returns the elements of a cycle, or nil.
func findCycle(committed []*listTransaction, after map[uint64][]uint64) []uint64 {
	var path []uint64
	onPath := make(map[uint64]bool) // false: it is in no cycle
	var leadsToCycle func(element uint64) bool
	leadsToCycle = func(element uint64) bool {
		if on, visited := onPath[element]; visited {
			if on {
				path = path[slices.Index(path, element):]
			}
			return on
		}
		onPath[element], path = true, append(path, element)
		if slices.ContainsFunc(after[element], leadsToCycle) {
			return true
		}
		onPath[element], path = false, path[:len(path)-1]
		return false
	}
	for _, x := range committed {
		if leadsToCycle(x.element) {
			return path
		}
	}
	return nil
}

// listModel executes a whole transaction in one step. Its state is the length of each list.
func listModel(final lists) porcupine.Model {
	type lengths [len(listNames)]int
	return porcupine.Model{
		Init: func() any { return lengths{} },
		Step: func(state, input, _ any) (bool, any) {
			next, x := state.(lengths), input.(*listTransaction)
			for i, n := range next {
				if x.read.has(i) && len(x.seen[i]) != n || x.appended.has(i) && final[i][n] != x.element {
					return false, state
				}
				if x.appended.has(i) {
					next[i]++
				}
			}
			return true, next
		},
	}
}
