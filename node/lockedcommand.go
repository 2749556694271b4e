package node

import (
	"context"
	"errors"

	"github.com/quorate/quorate/internal/errcode"
	"github.com/quorate/quorate/internal/value"
	"github.com/quorate/quorate/pgwire"
	"github.com/quorate/quorate/sqlplan"
)

// executeLocked executes statements of which some may write rows that transactions have locked: as a transaction that waits
// for them. If it fails because rows have changed, or in a deadlock, it begins again, because nobody has seen its results.
func (n *Node) executeLocked(ctx context.Context, statements []sqlplan.Bound) (results []value.Result, err error) {
	for range statementAttempts {
		results, err = n.executeOnce(ctx, statements)
		var e *errcode.Error
		if !errors.As(err, &e) || e.Code != errcode.SerializationFailure && e.Code != errcode.DeadlockDetected {
			break
		}
	}
	return results, err
}

func (n *Node) executeOnce(ctx context.Context, statements []sqlplan.Bound) ([]value.Result, error) {
	t, err := n.Begin(ctx, pgwire.ReadCommitted, nil)
	if err != nil {
		return nil, err
	}
	defer t.Close()
	var results []value.Result
	version := statements[0].Plan.SchemaVersion
	for _, b := range statements {
		plan := *b.Plan
		plan.SchemaVersion, b.Plan = version, &plan
		result, err := t.Execute(b)
		if err != nil {
			return results, err
		}
		results = append(results, result)
		if plan.Schema { // the next statements were planned with what it has made of the schema
			version = t.Schema().Version
		}
	}
	if err := t.Commit(); err != nil {
		return nil, err
	}
	return results, nil
}
