package pgwire

import (
	"maps"
	"strings"

	"github.com/quorate/quorate/internal/errcode"
	"github.com/quorate/quorate/internal/value"
	"github.com/quorate/quorate/procedural"
	"github.com/quorate/quorate/sqlplan"
	"github.com/quorate/quorate/sqlplan/pgfunc"
	"github.com/quorate/quorate/sqlplan/pgtype"
)

// executeOwn executes a statement in the session's own transaction, with its functions and triggers.
func (s *session) executeOwn(b sqlplan.Bound) (value.Result, error) {
	if b.Plan.Interpreted == nil && s.own.Schema().Routines == nil {
		return s.own.Execute(b)
	}
	return s.openInterpreter().Execute(b)
}

func (s *session) openInterpreter() *procedural.Interpreter {
	if s.interpreter == nil {
		s.interpreter = procedural.New(routineHost{s})
	}
	return s.interpreter
}

// Interpreter implements pgfunc.InterpreterSession.
func (s *session) Interpreter() pgfunc.Interpreter {
	if !s.interpreter.Running() {
		return nil
	}
	return s.interpreter
}

// routineHost implements procedural.Host.
type routineHost struct{ *session }

func (h routineHost) Schema() *sqlplan.Schema    { return h.schema() }
func (h routineHost) Options() sqlplan.Options   { return h.env.options(nil) }
func (h routineHost) Encoding() *pgtype.Encoding { return &h.env.encoding }
func (h routineHost) Refresh() error             { return h.own.Refresh() }
func (h routineHost) Err() error                 { return h.ctx.Err() }

func (h routineHost) Bind(plan *sqlplan.Plan, params []value.Value) (sqlplan.Bound, error) {
	if plan.Copy != nil {
		return sqlplan.Bound{}, errNotInFunction(plan)
	}
	return h.bound(&portal{plan: plan, params: params, env: h.env}), h.env.checkWritable(plan)
}

func (h routineHost) Execute(b sqlplan.Bound) (result value.Result, err error) {
	switch plan := b.Plan; {
	case isQueued(plan.Kind):
		return h.executeSQL(b)
	case plan.Kind == sqlplan.Set:
		return result, h.setAll(plan, true)
	case plan.Kind == sqlplan.Lock:
		return result, h.own.LockTable(plan.LockTable)
	case plan.Kind == sqlplan.Constraints && !h.interpreter.Nested():
		return result, h.own.SetConstraints(plan.Constraints)
	}
	return result, errNotInFunction(b.Plan)
}

func errNotInFunction(plan *sqlplan.Plan) error {
	return errcode.Newf(errcode.FeatureNotSupported, "%s is not supported in a function", plan.Tag).
		WithHint("Let the client send this statement.")
}

func (h routineHost) executeSQL(b sqlplan.Bound) (value.Result, error) {
	held, taken := len(h.advisory.held), len(h.advisory.taken)
	result, err := h.own.Execute(b)
	h.sequences.note([]value.Result{result})
	if err == nil && h.interpreter.Nested() && len(h.advisory.held) > held && len(h.advisory.taken) > taken {
		err = h.own.Refresh() // what follows a new lock must see what its last holder has committed
	}
	return result, err
}

func (h routineHost) Set(settings []sqlplan.Setting) (restore func(), err error) {
	before := map[string]*string{}
	restore = func() {
		h.settings.restoreLocal(before)
		h.settingsChanged()
	}
	for _, setting := range settings {
		h.settings.saveLocal(setting.Name, before)
		if err := h.settings.set(setting.Name, setting.Value); err != nil {
			return restore, err
		}
	}
	h.settingsChanged()
	return restore, nil
}

func (h routineHost) Savepoint() (release func(rollback bool)) {
	h.own.Savepoint()
	h.handlers++
	number, env, settings, local := h.savepoints(), h.env, h.settings.save(), maps.Clone(h.tx.local)
	return func(rollback bool) {
		if rollback {
			h.own.RollbackTo(number)
			h.advisory.rollback(h.session, number)
			h.settings.restore(settings)
			h.env, h.tx.local = env, local
		}
		h.own.Release(number)
		h.advisory.keep(number - 1)
		h.handlers--
	}
}

func (h routineHost) EndTransaction(commit bool) error {
	if h.block != nil || h.tx.statements > 1 {
		return procedural.ErrTransactionTermination()
	}
	if !commit {
		h.own.Close()
		if h.own = nil; h.tx.saved != nil {
			h.settings.restore(h.tx.saved)
		}
	} else if err := h.commitOwn(); err != nil {
		return err
	} else {
		h.settings.restoreLocal(h.tx.local)
	}
	h.tx.saved, h.tx.local = nil, nil
	h.settingsChanged()
	h.advisory.rollback(h.session, 0)
	return h.openOwn()
}

func (h routineHost) Notice(level string, e *errcode.Error) error {
	if level != "info" && noticeRank(level) < h.env.minNotice {
		return nil
	}
	h.out = appendError(h.out, strings.ToUpper(level), e)
	return h.flush()
}
