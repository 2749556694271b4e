package sqlfsm

import "encoding/binary"

// KindTransaction commits a transaction. Its body begins with the transaction's number, as a uvarint.
const KindTransaction Kind = 6

// KindNumbers reserves rowids for an interactive transaction (numbers.go). It needs feature.ClockReset.
const KindNumbers Kind = 7

// KindOutcome asks for the outcome of a transaction (outcomes.go). It needs feature.ClockReset.
const KindOutcome Kind = 8

// KindPiece stores a piece of a large transaction (pieces.go). It needs feature.ClockReset.
const KindPiece Kind = 9

// ChangesRows reports whether a command may change rows that the leader cannot know: it is not the COMMIT of a transaction.
func ChangesRows(data []byte) bool {
	if len(data) < headerBytes {
		return true
	}
	switch Kind(data[1]) {
	case KindTransaction, KindNumbers, KindOutcome, KindPiece, KindRegister, KindBarrier:
		return false
	}
	return true
}

// TransactionOf returns the number of the transaction that a command commits. ok is false for a command of another kind.
func TransactionOf(data []byte) (number uint64, ok bool) {
	if len(data) <= headerBytes || data[0] != commandVersion || Kind(data[1]) != KindTransaction {
		return 0, false
	}
	number, n := binary.Uvarint(data[headerBytes:])
	return number, n > 0
}
