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
// most limits the bytes of the changed rows.
func (n *Node) executeLocked(ctx context.Context, statements []sqlplan.Bound, most int) (results []value.Result, err error) {
	for range statementAttempts {
		results, err = n.executeOnce(ctx, statements, most)
		var e *errcode.Error
		if !errors.As(err, &e) || e.Code != errcode.SerializationFailure && e.Code != errcode.DeadlockDetected {
			break
		}
	}
	return results, err
}

func (n *Node) executeOnce(ctx context.Context, statements []sqlplan.Bound, most int) ([]value.Result, error) {
	begun, err := n.Begin(ctx, pgwire.ReadCommitted, nil)
	if err != nil {
		return nil, err
	}
	t := begun.(*transaction)
	defer t.Close()
	if len(statements) > 1 || !statements[0].Plan.OneRow {
		if err := t.Refresh(); err != nil {
			return nil, err
		}
	}
	var results []value.Result
	version := statements[0].Plan.SchemaVersion
	for _, b := range statements {
		if t.Base() != statements[0].Plan.SchemaVersion && (len(statements) > 1 || !b.Plan.Schema) {
			return nil, pgwire.ErrSchemaChanged
		}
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
	if t.Bytes() > most {
		return nil, errcode.Newf(errcode.ProgramLimitExceeded, "the statement changes more than %d MiB of rows", most>>20)
	}
	if err := t.Commit(); err != nil {
		return nil, err
	}
	return results, nil
}
