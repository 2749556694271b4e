package sqlfsm

import (
	"context"
	"testing"
)

// TestWorkspaceAfterInterrupt checks that a transaction whose context has ended leaves its workspace ready for the next one.
func TestWorkspaceAfterInterrupt(t *testing.T) {
	f := openTest(t)
	for i := range cancelSteps {
		ctx, cancel := context.WithCancel(t.Context())
		tx, err := f.Begin(ctx, false)
		cancel()
		if err != nil {
			t.Fatalf("transaction %d: %v", i, err)
		}
		tx.Close()
	}
}
