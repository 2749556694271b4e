package sqlfsm

import (
	"github.com/quorate/quorate/internal/errcode"
	"github.com/quorate/quorate/internal/sqlite"
	"github.com/quorate/quorate/internal/value"
)

// The budget of a statement. A statement over a limit fails with 54001 at the same place on all nodes, so that none can
// block them for ever or fill their disks. Like limits, it must be equal on all nodes.
const (
	// statementSteps is the number of SQLite instructions that a statement may run: about 5 s of computing, less than
	// the default quorum timeout.
	statementSteps = 200_000_000
	// quickSteps is the same for statements that are to be executed as a transaction if they take longer: about 0.2 s.
	quickSteps = 8_000_000
	// definitionFactor is the factor by which DDL may run more: it loops only over existing rows, and without the
	// factor a large table could have no index.
	definitionFactor = 20
	// statementBytes bounds the rows that a statement writes, sorts or has in temporary tables, together with four
	// times those that it returns. Temporary ones are on disk.
	statementBytes = 1 << 30
	// statementHeldBytes bounds what a statement has in memory at one time: values, what aggregates such as
	// group_concat() have gathered, and what is being sorted. Not included are the working memory of one function, and
	// small values in registers that were made since the last check.
	statementHeldBytes = 512 << 20
	// largeBytes is the size from which an allocation counts as large. It is above what SQLite allocates for itself,
	// which depends on the connection's history: the first twenty pages of a cache, 90 KiB, and chunks of journals.
	largeBytes = 128 << 10
	// fullTextLargeBytes is the same for statements that use a full text index. The module keeps its table of new words
	// (up to 512 KiB) and its buffer for a word, once grown, until it is closed. After a larger allocation, the module
	// is reopened at the end of the entry (fullTextGrew).
	fullTextLargeBytes = 512 << 10
	// An instruction may process a value of 64 MiB, and take as long as a million others. So these count as one step
	// each: stepBytes bytes of a function's arguments and result, or of a large allocation; and freshBytes bytes of a
	// value that was not there at the last check. A loop that makes a value in each turn makes about twenty between
	// checks.
	stepBytes, freshBytes = 32, 2
	// Writing a row is one of the fourteen instructions that an UPDATE runs for it, but takes as long as rowSteps
	// others. Adding or removing an index entry takes as long as indexSteps if the cache does not hold the index (a
	// third if it does), and rowStepBytes bytes of the old and new row take as long as one. See BenchmarkStatementCost.
	rowSteps, indexSteps, rowStepBytes = 30, 160, 16
	// Putting a row into a sort or a temporary table is one of thirty instructions, but takes as long as a hundred
	// others. It is noticed when the temporary bytes have grown since the last check. Each new byte counts as two
	// steps, up to sortSteps in all, because few rows lie between two checks, however long they are; and each
	// rowStepBytes bytes as one more.
	sortSteps = 8000
	// stepsGrain is the number of instructions between checks of the budget. SQLite checks only at jumps of its program:
	// a row with a hundred calls of hex() is made between two checks. So each large allocation is checked too.
	stepsGrain = 250
)

// budget counts the instructions and the memory of a statement. Not counted are instructions while SQLite compiles, which
// a cached statement does not need, and those of statements that the running one starts itself, whose counts continue
// from entry to entry.
type budget struct {
	effects   *effects // what the running statement has written
	db        *sqlite.Conn
	watch     func(n int, held int64) bool // the method allocate
	running   *prepared                    // nil: nothing is counted
	weight    int                          // steps for each instruction
	steps     int
	maxSteps  int   // for statements that are not DDL
	maxBytes  int64 // written, sorted or returned
	stepLimit int   // for the running statement
	maxHeld   int64 // in memory at one time
	called    int64 // bytes of large allocations, and of our functions' arguments and results
	// temporary is the size of sorts and temporary tables at the last check.
	temporary int64
	// fullTextGrew: a full text index may have made an allocation above fullTextLargeBytes that it keeps, and so will
	// not repeat. After a restart it would.
	fullTextGrew bool
	compiled     int // steps of functions while the statement was compiled
	// changingRows: rows are changed one by one. Only instructions are counted then, because a row needs so few that there is
	// no check, unless a foreign key without an index makes SQLite search a table for each.
	changingRows bool
	// The limits that the statement has exceeded.
	tooLong, tooLarge, tooMuchHeld bool
	quick                          bool // the last statement had sqlplan.Bound.Quick
}

func (b *budget) reset() {
	b.steps, b.called, b.compiled = 0, 0, 0
	b.temporary = 0
	b.tooLong, b.tooLarge, b.tooMuchHeld = false, false, false
}

// start begins counting for a statement.
func (b *budget) start(p *prepared, s *statement) {
	b.weight, b.stepLimit, b.quick = 1, b.maxSteps, s.quick
	if s.schema {
		b.stepLimit *= definitionFactor
	} else if s.quick {
		b.stepLimit = min(b.stepLimit, quickSteps)
	}
	larger := largeBytes
	if p.fullText {
		b.weight, larger = fullTextWeight, fullTextLargeBytes
	}
	p.ResetSteps()
	b.running = p
	b.db.WatchAllocations(larger, b.watch)
}

func (b *budget) end() {
	b.running = nil
	b.db.UnwatchAllocations()
}

// stop counts stepsGrain instructions and reports whether the statement must end.
func (b *budget) stop() bool {
	if b.changingRows {
		b.weight, b.stepLimit = 1, b.maxSteps
		b.steps += stepsGrain
		b.tooLong = b.tooLong || b.steps >= b.stepLimit
		return b.tooLong
	}
	if b.running == nil {
		return false
	}
	fresh, held := b.running.RegisterBytes()
	b.steps += stepsGrain*b.weight + int(fresh/freshBytes)
	temporary := b.running.TemporaryBytes()
	if more := temporary - b.temporary; more > 0 {
		b.steps += int(min(2*more, sortSteps) + more/rowStepBytes)
	}
	b.temporary = temporary
	b.tooLong = b.tooLong || b.taken() >= b.stepLimit
	b.tooMuchHeld = b.tooMuchHeld || held+b.db.WatchedBytes() > b.maxHeld
	b.tooLarge = b.tooLarge || temporary+b.effects.volume > b.maxBytes
	return b.exhausted()
}

// taken returns the steps of the statement so far.
func (b *budget) taken() int { return b.steps + int(b.called/stepBytes) + b.effects.steps }

// allocate counts a large allocation of n bytes, after which held bytes are allocated in all, and reports whether it is
// allowed.
func (b *budget) allocate(n int, held int64) bool {
	b.fullTextGrew = b.fullTextGrew || b.weight == fullTextWeight
	b.called += int64(n)
	b.tooLong = b.tooLong || b.taken() >= b.stepLimit
	b.tooMuchHeld = b.tooMuchHeld || held > b.maxHeld
	return !b.exhausted()
}

func (b *budget) exhausted() bool { return b.tooLong || b.tooLarge || b.tooMuchHeld }

// call counts a call of one of our functions.
func (b *budget) call(args []value.Value, result value.Value) {
	for i := range args {
		b.called += int64(len(args[i].Bytes()))
	}
	b.called += int64(len(result.Bytes()))
}

// spend counts the steps that a function is about to take. It returns an error if they exceed the budget.
func (b *budget) spend(steps int) error {
	b.called += int64(steps) * stepBytes
	b.tooLong = b.tooLong || b.taken() >= b.stepLimit
	if b.tooLong {
		return b.exceeded()
	}
	return nil
}

// spendCompiling is spend for calls by the compiler. A cached statement does not repeat them, so they have a limit of
// their own.
func (b *budget) spendCompiling(steps int) error {
	if b.compiled += steps; b.compiled >= b.maxSteps {
		return errcode.Newf(errcode.StatementTooComplex, "compiling the statement takes more than %d steps", b.maxSteps).
			WithHint("Give the values of functions as parameters.")
	}
	return nil
}

// exceeded returns the error for the limit that was exceeded.
func (b *budget) exceeded() *errcode.Error {
	if b.tooLong {
		return errcode.Newf(errcode.StatementTooComplex, "the statement takes more than %d steps", b.stepLimit/b.weight).
			WithHint("Split it into smaller statements, or add an index.")
	}
	if b.tooMuchHeld {
		return errcode.Newf(errcode.StatementTooComplex, "the statement has more than %d MiB of values in memory at one time", b.maxHeld>>20).
			WithHint("Split it into smaller statements.")
	}
	return errcode.Newf(errcode.StatementTooComplex, "the statement writes, sorts or returns more than %d MiB of rows", b.maxBytes>>20).
		WithHint("Split it into smaller statements.")
}
