package pgwire

import (
	"cmp"
	"strconv"
	"strings"
	"time"
	"unicode/utf8"

	"github.com/jackc/pgx/v5/pgproto3"

	"github.com/quorate/quorate/internal/errcode"
	"github.com/quorate/quorate/internal/value"
	"github.com/quorate/quorate/sqlplan"
	"github.com/quorate/quorate/sqlplan/pgtype"
)

// isQueued reports whether statements of a kind are queued until Sync. All others affect only the session, and run
// immediately.
func isQueued(kind sqlplan.Kind) bool { return kind == sqlplan.Read || kind == sqlplan.Write }

// runPortal queues a portal, or runs it if it affects only the session. several is true if the query string has more
// than one statement.
func (s *session) runPortal(p *portal, maxRows uint32, several bool) error {
	if err := s.checkFailed(p.plan); err != nil {
		return err
	}
	if p.plan.DatabaseChange != nil {
		if err := s.checkDatabaseChange(p.plan, several); err != nil {
			return err
		}
	}
	skipped := p.plan.Tag == "ANALYZE" && (several || s.block != nil) // SQLite could not undo it
	if isQueued(p.plan.Kind) && !skipped {
		if p.plan.Copy != nil {
			maxRows = 0 // it cannot be suspended
		}
		if p.state == portalNew {
			if schema := s.schema(); s.block != nil && s.block.continued && p.schema != schema { // it was bound before the last Sync
				if err := s.planPortal(p, schema); err != nil {
					return err
				}
			}
		}
		return s.enqueue(p, maxRows)
	}
	p.state = portalDone
	started := time.Now()
	err := s.sessionCommand(p, several)
	if err != nil {
		e, _ := clientError(s.ctx, err)
		s.server.Metrics.failed(kindOf(p.plan), e.Code)
		return err
	}
	s.server.Metrics.succeeded(kindOf(p.plan), time.Since(started))
	return nil
}

// sessionCommand executes a statement that affects only the session.
func (s *session) sessionCommand(p *portal, several bool) error {
	plan := p.plan
	switch plan.Kind {
	case sqlplan.Empty:
		s.send(&pgproto3.EmptyQueryResponse{})
		return nil
	case sqlplan.Show:
		return s.show(p)
	case sqlplan.Fetch:
		return s.fetch(p)
	}
	tag, count := plan.Tag, int64(0)
	var err error
	switch plan.Kind {
	case sqlplan.Set:
		if err = s.beforeSet(); err == nil {
			err = s.setAll(plan, several || s.block != nil)
		}
	case sqlplan.Transaction:
		tag, err = s.transactionCommand(plan)
	case sqlplan.Write: // one that is skipped
	case sqlplan.CopyIn:
		count, err = s.copyFrom(p)
	case sqlplan.Lock:
		err = s.lockTable(plan.LockTable)
	case sqlplan.Constraints:
		err = s.setConstraints(plan.Constraints)
	case sqlplan.Declare:
		err = s.declareCursor(p, several)
	case sqlplan.CloseCursor:
		err = s.closeCursor(plan.Cursor.Name)
	case sqlplan.Prepare:
		err = s.prepareCommand(p)
	case sqlplan.Listen:
		err = s.listen(plan)
	case sqlplan.Deallocate:
		err = s.deallocate(plan.Setting.Name)
	case sqlplan.Discard:
		if tag == "DISCARD ALL" && (several || s.block != nil || s.own != nil || len(s.tx.steps) > 0 && s.temporary != nil) {
			err = errcode.Newf(errcode.ActiveSQLTransaction, "%s cannot run inside a transaction block", tag)
		} else {
			s.discard(tag)
		}
	default:
		panic("pgwire: a plan of an unknown kind")
	}
	if err != nil {
		return err
	}
	out := s.queue()
	*out = appendCommandComplete(*out, tag, count)
	return nil
}

// setAll executes SET and RESET.
func (s *session) setAll(plan *sqlplan.Plan, several bool) (err error) {
	settings := plan.Settings
	if settings == nil {
		settings = []sqlplan.Setting{plan.Setting}
	}
	for i := 0; i < len(settings) && err == nil; i++ {
		err = s.set(settings[i], several)
	}
	return err
}

// set changes a setting. An error later in the transaction undoes that.
func (s *session) set(setting sqlplan.Setting, several bool) error {
	name := strings.ToLower(setting.Name)
	if err := s.checkRole(name, setting); err != nil {
		return err
	}
	if err := s.checkMode(name, setting); err != nil {
		return err
	}
	if s.tx.saved == nil {
		s.tx.saved = s.settings.save()
	}
	local := setting.Local
	switch name {
	case "transaction_isolation", "transaction_read_only", "transaction_deferrable":
		local = true
	}
	if local {
		if !several {
			s.notice(severityWarning, errcode.Newf(errcode.NoActiveSQLTransaction, "SET LOCAL can only be used in transaction blocks"))
		}
		if s.tx.local == nil {
			s.tx.local = map[string]*string{}
		}
		s.settings.saveLocal(name, s.tx.local)
	} else {
		delete(s.tx.local, name) // this value remains after the transaction
	}
	var err *errcode.Error
	switch {
	case setting.Default && name == "all":
		s.settings.resetAll()
	case setting.Default:
		err = s.settings.reset(name)
	default:
		err = s.settings.set(name, setting.Value)
	}
	if err != nil {
		return err
	}
	s.settingsChanged()
	return nil
}

// settingsChanged updates what depends on the settings.
func (s *session) settingsChanged() {
	s.env = s.settings.environment()
	s.statusStale = true
}

// transactionCommand executes BEGIN, COMMIT and others, and returns the command tag.
func (s *session) transactionCommand(plan *sqlplan.Plan) (tag string, err error) {
	tag = plan.Tag
	savepoint := plan.Setting.Name
	switch {
	case tag == "BEGIN", tag == "START TRANSACTION":
		return tag, s.beginBlock(plan)
	case s.block != nil && savepoint != "":
		return tag, s.savepointCommand(tag, savepoint)
	case s.block != nil:
		return s.endBlock(tag, plan.Chain)
	case plan.Chain:
		return tag, errcode.Newf(errcode.NoActiveSQLTransaction, "%s AND CHAIN can only be used in transaction blocks", tag)
	case savepoint != "":
		what := map[string]string{"ROLLBACK": "ROLLBACK TO SAVEPOINT", "RELEASE": "RELEASE SAVEPOINT"}[tag]
		return tag, errcode.Newf(errcode.NoActiveSQLTransaction, "%s can only be used in transaction blocks", cmp.Or(what, tag))
	}
	if err := s.runSteps(tag == "COMMIT"); err != nil {
		return tag, err
	}
	s.notice(severityWarning, errcode.Newf(errcode.NoActiveSQLTransaction, "there is no transaction in progress"))
	return tag, s.endWork(tag)
}

// prepareCommand executes PREPARE.
func (s *session) prepareCommand(p *portal) error {
	x := p.plan.Prepared
	if err := s.checkNewStatement(x.Name); err != nil {
		return err
	}
	return movePosition(s.addStatement(x.Name, x.Text, x.Types, originOf(p)), utf8.RuneCountInString(p.text[:x.Offset]))
}

// deallocate executes DEALLOCATE. The name "" means all.
func (s *session) deallocate(name string) error {
	if name == "" {
		for name := range s.statements {
			s.dropStatement(name)
		}
		return nil
	}
	if s.statements[name] == nil {
		return errcode.Newf(errcode.InvalidSQLStatementName, "prepared statement %q does not exist", name)
	}
	s.dropStatement(name)
	return nil
}

// discard executes DISCARD ALL, SEQUENCES and PLANS.
func (s *session) discard(tag string) {
	if tag != "DISCARD PLANS" { // plans are never stale
		s.sequences = sequenceNumbers{}
	}
	if tag != "DISCARD ALL" {
		return
	}
	s.settings.resetAll()
	s.settingsChanged()
	s.deallocate("")
	s.closeCursor("")
	s.UnlockAll(s.ctx)
	s.unlistenAll()
	if s.temporary != nil {
		s.dropTemporary()
		s.tx.schema = s.tx.base
	}
}

// show executes SHOW.
func (s *session) show(p *portal) error {
	columns := s.resultColumns(p.plan)
	var rows [][]value.Value
	if p.plan.Setting.Name == "all" {
		for i := range settingTable {
			def := &settingTable[i]
			current, _ := s.setting(def.name)
			rows = append(rows, []value.Value{value.String(def.name), value.String(current), value.String(def.about)})
		}
	} else {
		current, ok := s.setting(p.plan.Setting.Name)
		if !ok {
			return unrecognized(p.plan.Setting.Name)
		}
		rows = [][]value.Value{{value.String(current)}}
	}
	out := s.queue()
	if p.described {
		*out = appendRowDescription(*out, columns, p.formats)
	}
	for _, row := range rows {
		var err error
		if *out, err = appendDataRow(*out, columns, p.formats, row, &p.env.encoding); err != nil {
			return err
		}
	}
	*out = appendCommandComplete(*out, "SHOW", 0)
	return nil
}

// resultColumns describes the result of a plan. The planner does not know the columns of SHOW and FETCH.
func (s *session) resultColumns(plan *sqlplan.Plan) []sqlplan.ResultColumn {
	if plan.Kind == sqlplan.Fetch && plan.Tag == "FETCH" {
		if p, err := s.cursor(plan.Cursor.Name); err == nil {
			return p.plan.Columns
		}
	}
	if plan.Copy != nil {
		return nil
	}
	if plan.Kind != sqlplan.Show {
		return plan.Columns
	}
	column := func(name string) sqlplan.ResultColumn {
		return sqlplan.ResultColumn{Name: name, Type: pgtype.Of(pgtype.Text)}
	}
	name := plan.Setting.Name
	if name == "all" {
		return []sqlplan.ResultColumn{column("name"), column("setting"), column("description")}
	}
	if def := settingByName[strings.ToLower(name)]; def != nil {
		name = def.name
	}
	return []sqlplan.ResultColumn{column(name)}
}

// setting returns the value of a setting for SHOW, and false if it does not exist.
func (s *session) setting(name string) (string, bool) {
	switch strings.ToLower(name) {
	case "in_hot_standby":
		return onOff(s.server.Backend.InRecovery()), true
	case "max_connections":
		return strconv.Itoa(s.server.MaxConnections), true
	case "superuser_reserved_connections":
		return strconv.Itoa(s.server.ReservedConnections), true
	case "quorate.quorum_timeout":
		canonical, _ := duration(strconv.FormatInt(s.server.QuorumTimeout.Milliseconds(), 10))
		return canonical, true
	case "server_version":
		return sqlplan.PostgresVersion + " (Quorate " + s.server.Version + ")", true
	case "session_authorization":
		return s.user, true
	case "transaction_isolation":
		if own, _ := s.settings.get(name); own != "" {
			return own, true
		}
		return s.settings.get("default_transaction_isolation")
	case "transaction_read_only":
		return onOff(s.settings.readOnly()), true
	}
	return s.settings.get(name)
}

func onOff(b bool) string {
	if b {
		return "on"
	}
	return "off"
}

// reportSettings sends the ParameterStatus messages for values that the client does not know.
func (s *session) reportSettings() {
	for _, name := range reported {
		current, _ := s.setting(name)
		if known, ok := s.statusSent[name]; !ok || known != current {
			s.out = appendMessage(s.out, &pgproto3.ParameterStatus{Name: name, Value: current})
			s.statusSent[name] = current
		}
	}
	s.standbySent = s.statusSent["in_hot_standby"] == "on"
	s.statusStale = false
}
