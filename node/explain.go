package node

import (
	"time"

	"github.com/quorate/quorate/internal/value"
	"github.com/quorate/quorate/sqlplan"
	"github.com/quorate/quorate/sqlplan/explain"
)

// explain executes EXPLAIN.
func (t *transaction) explain(b sqlplan.Bound) (result value.Result, err error) {
	report := explain.Report{Options: b.Plan.Explain.Options}
	whole, plan := b.Plan, *b.Plan.Explain.Statement
	plan.SchemaVersion, b.Plan = b.Plan.SchemaVersion, &plan
	if report.Root, err = t.QueryPlan(b); err != nil {
		return result, clientSchemaError(err)
	}
	if report.Analyze {
		plan.Kind, plan.Interpreted = whole.Kind, whole.Interpreted // its functions may write
		began := time.Now()
		if report.Rows, result.Numbers, err = t.count(b); err != nil {
			return result, err
		}
		report.Time = time.Since(began)
	}
	for _, line := range report.Lines() {
		result.Rows.Append([]value.Value{value.String(line)})
	}
	return result, nil
}

// count executes a statement, and returns how many rows it has returned or changed. It does not keep those of a plain query.
func (t *transaction) count(b sqlplan.Bound) (n int64, numbers []value.SequenceNumber, err error) {
	if b.Plan.Kind == sqlplan.Write || b.Plan.NeedsExecute() {
		result, err := t.Execute(b)
		return max(result.Affected, int64(result.Rows.Len())), result.Numbers, err
	}
	rows, err := t.Query(b)
	if err != nil {
		return 0, nil, err
	}
	defer rows.Close()
	for ; ; n++ {
		if row, err := rows.Next(); row == nil {
			return n, nil, err
		}
	}
}
