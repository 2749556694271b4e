package node

import (
	"context"

	"github.com/quorate/quorate/sqlfsm"
)

// changeSequence is the sqlfsm.SharedSequences of transactions: each call is a command in the log.
func (n *Node) changeSequence(ctx context.Context, op sqlfsm.SequenceOp, key string, a, b int64) (numbers []int64, err error) {
	out := n.propose(ctx, func(h *sqlfsm.Header) []byte { return sqlfsm.AppendSequenceOp(nil, h, op, key, a, b) })
	if out.Err != nil || op != sqlfsm.TakeNumbers {
		return nil, out.Err
	}
	cursor := out.Results[0].Rows.Cursor()
	for row := cursor.Next(); row != nil; row = cursor.Next() {
		numbers = append(numbers, row[0].Int())
	}
	return numbers, nil
}
