package node

import (
	"cmp"
	"context"
	"errors"
	"slices"
	"strings"

	"github.com/quorate/quorate/internal/errcode"
	"github.com/quorate/quorate/internal/feature"
	"github.com/quorate/quorate/internal/value"
	"github.com/quorate/quorate/node/locks"
	"github.com/quorate/quorate/pgwire"
	"github.com/quorate/quorate/sqlfsm"
	"github.com/quorate/quorate/sqlplan"
)

// An interactive transaction runs on a private copy of this node's database (sqlfsm.Transaction), and COMMIT proposes what
// it has changed. When that is applied, each row must be as the transaction has seen it. At READ COMMITTED, programs do not
// expect an error there, so the leader's locks (package locks) keep others away from the rows:
//
//  1. The node catches up, and moves the copy to the newest state, with the transaction's own changes on top.
//  2. It executes the statement.
//  3. It asks for locks on the rows and unique values that the statement has met. Others may have committed changes of them
//     in the meantime.
//  4. So it applies everything up to the grant, and moves the copy again. If such a row has changed, it undoes the
//     statement and executes it again.
//
// With a snapshot (REPEATABLE READ, SERIALIZABLE) the copy never moves, and a changed row is an error.

// transaction implements pgwire.Transaction.
type transaction struct {
	*sqlfsm.Transaction
	node     *Node
	ctx      context.Context
	locks    *locks.Transaction
	snapshot bool   // it never moves to a newer state
	since    uint64 // see sqlfsm.TransactionID
	newest   bool   // the running statement has seen what was acknowledged before it
	code     nestedCode
	defines  bool // it has executed DDL on the database
	// temporary are the session's temporary relations, as of the beginning or of the commit.
	temporary *sqlfsm.Temporary
}

// statementAttempts is how often a statement is executed because rows have changed. Its locks stay from attempt to attempt,
// so each needs another row that was not met before.
const statementAttempts = 100

// manyChanges is for how many changes it is cheaper to try a statement that changes one row on another copy than to move the
// transaction's.
const manyChanges = 50

// Begin implements pgwire.Backend.
func (n *Node) Begin(ctx context.Context, isolation pgwire.Isolation, temporary pgwire.Temporary) (pgwire.Transaction, error) {
	if err := n.checkTransactions(ctx, "interactive transactions"); err != nil {
		return nil, err
	}
	// A node that is behind may have to install a snapshot, which ends its open transactions.
	if err := n.CatchUp(ctx); err != nil {
		return nil, err
	}
	if err := n.service.refusal(false); err != nil {
		return nil, err
	}
	relations, _ := temporary.(*sqlfsm.Temporary)
	t, err := n.fsm.BeginWith(ctx, isolation == pgwire.Serializable, relations)
	if err != nil {
		return nil, err
	}
	t.UseSequences(n.changeSequence)
	return &transaction{Transaction: t, node: n, ctx: ctx, locks: n.beginLocks(ctx), snapshot: isolation > pgwire.ReadCommitted, temporary: relations}, nil
}

// hasTransactions reports whether all members support transactions.
func (n *Node) hasTransactions() bool { return n.fsm.Schema().Level >= feature.ClockReset }

// checkTransactions returns an error if not all members support transactions. what cannot be used then.
func (n *Node) checkTransactions(ctx context.Context, what string) error {
	if n.hasTransactions() {
		return nil
	}
	holders := n.levelHolders(feature.ClockReset)
	if len(holders) == 0 { // a new cluster, or the last member was just upgraded
		n.awaitLevel(ctx, feature.ClockReset)
		if n.hasTransactions() {
			return nil
		}
		holders = []string{"the leader has not raised the feature level yet"}
	}
	return errcode.Newf(errcode.FeatureNotSupported, "%s cannot be used yet: %s", what, holders[0]).
		WithHint("Finish the rolling upgrade. Until then, send the statements of a transaction as one query string.")
}

// SetContext implements pgwire.ReadView.
func (t *transaction) SetContext(ctx context.Context) {
	t.ctx = ctx
	t.Transaction.SetContext(ctx)
}

// Query implements pgwire.ReadView.
func (t *transaction) Query(b sqlplan.Bound) (pgwire.Rows, error) {
	rows, err := t.Transaction.Query(b)
	if err != nil {
		return nil, clientSchemaError(err)
	}
	return rows, nil
}

func clientSchemaError(err error) error {
	if errors.Is(err, sqlfsm.ErrSchemaChanged) {
		return pgwire.ErrSchemaChanged
	}
	return err
}

// Refresh implements pgwire.Transaction.
func (t *transaction) Refresh() error {
	if t.snapshot || t.Nested() && t.code.outdated {
		return nil
	}
	if err := t.node.CatchUp(t.ctx); err != nil {
		return err
	}
	if t.Nested() {
		t.code.outdated = !t.IsNewest()
		return nil
	}
	return t.Transaction.Refresh()
}

// Execute implements pgwire.Transaction. After an error, parts of the statement may have been executed: nothing but a rollback
// can follow.
func (t *transaction) Execute(b sqlplan.Bound) (value.Result, error) {
	if b.Plan.Explain != nil {
		return t.explain(b)
	}
	if b.Plan.Tag == "ANALYZE" { // migrations contain it, but only a command of its own can change the statistics
		return value.Result{}, nil
	}
	if b.Plan.Schema {
		if t.Nested() {
			return value.Result{}, errNestedDDL()
		}
		return t.define(b)
	}
	if b.Plan.Parts == nil {
		return t.executePart(b)
	}
	var results []value.Result
	version := b.Plan.SchemaVersion
	for _, part := range b.Parts() {
		planned := *part.Plan
		planned.SchemaVersion = version
		result, err := t.executePart(sqlplan.Bound{Plan: &planned, Args: part.Args, Session: part.Session})
		if err != nil {
			return value.Result{}, err
		}
		results, version = append(results, result), t.Schema().Version
	}
	return sqlplan.JoinResults([]sqlplan.Bound{b}, results)[0], nil
}

func (t *transaction) executePart(b sqlplan.Bound) (value.Result, error) {
	if len(b.Plan.Picks) == 0 {
		return t.execute(b)
	}
	plan, args := *b.Plan, slices.Clone(b.Args)
	for _, x := range b.Plan.Picks {
		plan.Locking = x
		result, err := t.execute(sqlplan.Bound{Plan: &plan, Args: args, Session: b.Session})
		if err != nil {
			return result, err
		}
		args = append(args, sqlplan.EncodePicked(&result.Rows))
	}
	plan.Locking, plan.SQL = nil, b.Plan.PickedSQL
	return t.execute(sqlplan.Bound{Plan: &plan, Args: args, Session: b.Session})
}

func (t *transaction) execute(b sqlplan.Bound) (value.Result, error) {
	t.code.reads = t.code.reads || t.Nested() && len(b.Plan.Reads) > 0
	if b.Plan.Kind == sqlplan.Read && b.Plan.Locking == nil {
		return t.read(b)
	}
	if t.Nested() {
		return t.executeNested(b)
	}
	t.newest, t.code = false, nestedCode{}
	if b.Rows != nil && !t.snapshot && t.TooOld() { // COPY does not move between its batches
		if err := t.Transaction.Refresh(); err != nil {
			return value.Result{}, err
		}
	}
	numbers := t.BeginNumbers(len(b.Rows))
	defer t.EndNumbers()
	for range statementAttempts {
		t.ReuseNumbers(numbers)
		result, again, err := t.attempt(b)
		if err != nil {
			return value.Result{}, clientSchemaError(err)
		}
		if !again {
			return result, t.Keep()
		}
	}
	return value.Result{}, errcode.Newf(errcode.SerializationFailure, "could not serialize access: the rows of the statement keep changing")
}

// readBytes bounds the result of read.
const readBytes = 256 << 20

// read executes a query.
func (t *transaction) read(b sqlplan.Bound) (result value.Result, err error) {
	rows, err := t.Query(b)
	if err != nil {
		return result, err
	}
	defer rows.Close()
	for {
		row, err := rows.Next()
		if row == nil {
			return result, err
		}
		if result.Rows.Append(row); result.Rows.Size() > readBytes {
			return result, errcode.Newf(errcode.ProgramLimitExceeded, "the query returns more than %d MiB", readBytes>>20).WithHint("Read in smaller pieces.")
		}
	}
}

// attempt executes a statement and gets its locks. again: the statement was undone, and has to be executed again.
func (t *transaction) attempt(b sqlplan.Bound) (result value.Result, again bool, err error) {
	var grant locks.Grant
	t.code.outdated = false
	if x := b.Plan.Locking; x != nil {
		result, err = t.SelectLocking(b, x, func(wanted []sqlfsm.RowLock) (granted []bool, err error) {
			grant, err = t.lock(wanted, policies[x.Wait])
			return grant.Granted, err
		})
		if t.code.outdated {
			return result, true, t.repeatOutdated(err != nil)
		}
		if err != nil {
			return result, false, err
		}
	} else {
		result, err = t.Transaction.Execute(b)
		if t.code.outdated {
			return result, true, t.repeatOutdated(err != nil)
		}
		if b.Plan.OneRow && !t.snapshot && !t.newest && (err != nil || !t.MetOneRow()) {
			// Another row may have the key on the newest state, or triggers have read more.
			late := t.node.CatchUp(t.ctx)
			if t.newest = true; late != nil || !t.IsNewest() {
				if err == nil {
					t.Undo()
				}
				if late != nil {
					return result, false, late
				}
				return result, true, t.Transaction.Refresh()
			}
		}
		if err != nil {
			numbers := t.BeginNumbers(0) // both may execute the statement again
			again, err = t.awaitKeys(b, t.ExplainForeignKey(b, err))
			t.ReuseNumbers(numbers)
			t.EndNumbers()
			return result, again, err
		}
		if again, err = t.reserveNumbers(); again || err != nil {
			return result, again, err
		}
		var wanted []sqlfsm.RowLock
		if wanted, err = t.Locks(); err == nil {
			grant, err = t.lock(wanted, locks.Wait)
		}
		if err != nil {
			t.Undo()
			return result, false, err
		}
	}
	if uint64(grant.Index) <= t.Index() {
		return result, false, nil
	}
	if t.snapshot {
		err = t.Verify()
		var e *errcode.Error
		if errors.As(err, &e) && e.Code == errcode.UniqueViolation && strings.Contains(b.Plan.SQL, "ON CONFLICT") {
			// The statement would have done something else with a row that the snapshot does not have.
			err = errcode.Newf(errcode.SerializationFailure, "could not serialize access due to concurrent update")
		}
		if err != nil {
			t.Undo()
		}
		return result, false, err
	}
	if t.readTooEarly() {
		return result, true, t.repeatOutdated(false)
	}
	if (b.Plan.OneRow && !t.newest || b.Rows != nil) && t.Changes() > manyChanges && t.VerifyAlone() == nil {
		return result, false, nil
	}
	if err = t.Transaction.Refresh(); errors.Is(err, sqlfsm.ErrRowsChanged) {
		return result, true, nil
	}
	return result, false, err
}

// awaitKeys is called when a statement has failed. If a key is taken by rows that other transactions may be deleting, it
// waits for those. again: there is a newer state, on which the statement may succeed.
func (t *transaction) awaitKeys(b sqlplan.Bound, failure error) (again bool, err error) {
	var e *errcode.Error
	if t.snapshot || !errors.As(failure, &e) || e.Code != errcode.UniqueViolation {
		return false, failure
	}
	rows, err := t.Obstacles(b)
	if err != nil || len(rows) == 0 {
		return false, cmp.Or(err, failure)
	}
	grant, err := t.lock(rows, locks.Wait)
	if err != nil {
		return false, err
	}
	if uint64(grant.Index) <= t.Index() {
		return false, failure
	}
	return true, t.Transaction.Refresh()
}

var policies = map[sqlplan.WaitPolicy]locks.Policy{sqlplan.Wait: locks.Wait, sqlplan.NoWait: locks.NoWait, sqlplan.SkipLocked: locks.Skip}

var strengths = [...]locks.Mode{sqlplan.KeyShare: locks.ForKeyShare, sqlplan.Share: locks.ForShare, sqlplan.NoKeyUpdate: locks.ForNoKeyUpdate, sqlplan.Update: locks.ForUpdate}

// lock gets the locks of a statement. The result has an entry for each of wanted.
func (t *transaction) lock(wanted []sqlfsm.RowLock, policy locks.Policy) (locks.Grant, error) {
	var list []locks.Lock
	for _, l := range wanted {
		list = append(list, locks.Lock{Name: locks.Name{Space: l.Space, Key: l.Key}, Mode: strengths[l.Strength]})
	}
	for _, table := range t.ChangedTables() {
		list = append(list, tableLock(table, locks.RowExclusive))
	}
	for _, table := range t.DefinedTables() {
		list = append(list, tableLock(table, locks.AccessExclusive))
	}
	if len(list) == 0 {
		return locks.Grant{}, nil
	}
	list = append(list, anyLock)
	grant, err := t.ask(list, policy)
	if errors.Is(err, errLockNotAvailable) && len(wanted) > 0 {
		return grant, errcode.Newf(errcode.LockNotAvailable, `could not obtain lock on row in relation "%s"`, wanted[0].Table)
	}
	if grant.Granted != nil {
		grant.Granted = grant.Granted[:len(wanted)]
	}
	return grant, err
}

// ask asks the leader for locks, for no longer than the session's lock_timeout.
func (t *transaction) ask(list []locks.Lock, policy locks.Policy) (locks.Grant, error) {
	ctx := t.ctx
	if timeout := pgwire.LockTimeout(ctx); timeout > 0 {
		var cancel context.CancelFunc
		ctx, cancel = context.WithTimeoutCause(ctx, timeout, errLockTimeout)
		defer cancel()
	}
	grant, err := t.node.lock(ctx, t.locks, list, policy)
	if err != nil && context.Cause(ctx) == errLockTimeout {
		err = errLockTimeout
	}
	return grant, err
}

var errLockTimeout = errcode.Newf(errcode.LockNotAvailable, "canceling statement due to lock timeout")

// LockTable implements pgwire.Transaction.
func (t *transaction) LockTable(x *sqlplan.LockTable) error {
	var list []locks.Lock
	for _, table := range x.Tables {
		if sqlplan.IsTemporary(table) {
			continue
		}
		list = append(list, tableLock(table, locks.Mode(x.Mode)))
	}
	policy := locks.Wait
	if x.NoWait {
		policy = locks.NoWait
	}
	if list == nil {
		return nil
	}
	grant, err := t.ask(list, policy)
	t.noteGrant(grant)
	if errors.Is(err, errLockNotAvailable) {
		return errcode.Newf(errcode.LockNotAvailable, `could not obtain lock on relation "%s"`, x.Tables[0])
	}
	return err
}

// reserveNumbers reserves the row numbers that SQLite has chosen for the last statement. again: they are taken, and the
// statement was undone.
func (t *transaction) reserveNumbers() (again bool, err error) {
	used, err := t.Numbers()
	if err != nil {
		t.Undo()
		return false, err
	}
	for _, x := range used {
		out := t.node.propose(t.ctx, func(h *sqlfsm.Header) []byte { return sqlfsm.AppendNumbers(nil, h, x.Table, x.Count) })
		if out.Err != nil {
			t.Undo()
			return false, out.Err
		}
		first := out.Results[0].Rows.Cursor().Next()[0].Int()
		if again, err = t.Reserved(x, first); again || err != nil {
			return again, err
		}
	}
	return false, nil
}

// ID implements pgwire.Transaction.
func (t *transaction) ID() string {
	if t.since == 0 {
		t.since = t.Index()
	}
	return t.id().String()
}

func (t *transaction) id() sqlfsm.TransactionID {
	return sqlfsm.TransactionID{Session: t.node.commands.Session, Number: t.locks.Number, Since: t.since}
}

// TransactionStatus implements pgwire.Backend.
func (n *Node) TransactionStatus(ctx context.Context, text string) (string, error) {
	id, err := sqlfsm.ParseTransactionID(text)
	if err != nil {
		return "", err
	}
	if err := n.checkTransactions(ctx, "transaction ids"); err != nil {
		return "", err
	}
	out := n.propose(ctx, func(h *sqlfsm.Header) []byte { return sqlfsm.AppendOutcome(nil, h, id) })
	if out.Err != nil {
		return "", out.Err
	}
	switch committed := out.Results[0].Rows.Cursor().Next()[0]; {
	case committed.IsNull():
		return "", nil
	case committed.Int() != 0:
		return "committed", nil
	}
	return "aborted", nil
}

// Close implements pgwire.ReadView. Without a Commit before, it rolls the transaction back.
func (t *transaction) Close() {
	t.Transaction.Close()
	if t.locks != nil {
		t.node.unlock(t.locks)
		t.locks = nil
	}
}
