package pgwire

import (
	"cmp"
	"encoding/json"
	"net"
	"slices"
	"strconv"
	"strings"
	"time"

	"github.com/quorate/quorate/internal/value"
	"github.com/quorate/quorate/sqlplan/pgfunc"
	"github.com/quorate/quorate/sqlplan/pgtype"
)

// activity is what pg_stat_activity shows of a session. session.mu guards it.
type activity struct {
	began       time.Time // the session
	transaction time.Time // began; zero: there is none
	query       time.Time // began
	changed     time.Time // the state
	status      byte      // transactionStatus after the last message, 0 before the first
	text        string    // of the last query
	application string
	copy        *copyProgress // nil: no COPY is running
}

// maxActivityText is PostgreSQL's default of track_activity_query_size.
const maxActivityText = 1023

// noteQuery records the text of the query that is about to be executed.
func (s *session) noteQuery(text string) {
	if len(text) > maxActivityText {
		text = strings.ToValidUTF8(strings.Clone(text[:maxActivityText]), "")
	}
	s.mu.Lock()
	defer s.mu.Unlock()
	s.activity.text = text
}

// begins records that a message is being executed.
func (a *activity) begins() {
	now := time.Now()
	if a.status == 0 || a.status == 'I' {
		a.transaction = now
	}
	a.query, a.changed = now, now
}

// ends records that it was executed.
func (a *activity) ends(s *session) {
	a.changed, a.status, a.application = time.Now(), s.transactionStatus(), s.env.applicationName
	a.copy = nil
	if a.status == 'I' && !s.inTransaction() {
		a.transaction = time.Time{}
	}
}

// LockState is a lock that a session of this node holds or waits for.
type LockState struct {
	PID uint32
	// Type is PostgreSQL's name for what is locked: "relation", "tuple", "object" or "advisory".
	Type                string
	Relation            uint32 // its object id, for the first two
	High, Low, Subclass uint32 // of an advisory lock
	Mode                string
	Granted             bool
	// Blockers are the sessions of this node for which the session waits, or 0 if it waits for one of another node.
	Blockers []uint32
}

// activities returns sqlplan.Activity: the sessions in the order of their process ids.
func (s *Server) activities() value.Value {
	waits := map[uint32]string{}
	for _, l := range s.Backend.Locks() {
		if !l.Granted {
			waits[l.PID] = l.Type
		}
	}
	sessions := s.allSessions()
	slices.SortFunc(sessions, func(a, b *session) int { return cmp.Compare(a.pid, b.pid) })
	rows := make([][]any, len(sessions))
	for i, session := range sessions {
		rows[i] = session.activityRow(waits[session.pid])
	}
	return jsonRows(rows)
}

// activityRow returns the session's row, in which nil is NULL. waits is the type of the lock for which it waits, or "".
func (s *session) activityRow(waits string) []any {
	s.mu.Lock()
	a, running := s.activity, s.running
	s.mu.Unlock()
	state := "idle"
	switch {
	case running:
		state = "active"
	case a.status == 'T':
		state = "idle in transaction"
	case a.status == 'E':
		state = "idle in transaction (aborted)"
	}
	var waitType, waitEvent any
	if !running {
		waitType, waitEvent = "Client", "ClientRead"
	} else if waits != "" {
		waitType, waitEvent = "Lock", waits
	}
	var address, database any
	if d := s.database(); d != nil {
		database = d.Name
	}
	port := "-1"
	if host, number, err := net.SplitHostPort(remote(s.conn)); err == nil {
		address, port = host, number
	}
	return []any{strconv.Itoa(int(s.pid)), s.user, a.application, address, port, moment(a.began), moment(a.transaction),
		moment(a.query), moment(a.changed), waitType, waitEvent, state, a.text, number(s.databaseOID), database}
}

// moment returns a time as text, or nil for the zero time.
func moment(t time.Time) any {
	if t.IsZero() {
		return nil
	}
	return t.UTC().Format("2006-01-02 15:04:05.000000+00")
}

// lockStates returns sqlplan.Locks.
func (s *Server) lockStates() value.Value {
	var rows [][]any
	for _, l := range s.Backend.Locks() {
		var relation, class, object, subclass any
		switch l.Type {
		case "advisory":
			key := pgfunc.AdvisoryKey{High: l.High, Low: l.Low}
			if holder := s.session(int64(l.PID)); holder != nil {
				key = holder.inDatabase(key)
			}
			class, object, subclass = number(key.High), number(key.Low), number(l.Subclass)
		case "relation", "tuple":
			relation = number(l.Relation)
		}
		blockers := make([]string, len(l.Blockers))
		for i, pid := range l.Blockers {
			blockers[i] = number(pid)
		}
		granted := "f"
		if l.Granted {
			granted = "t"
		}
		rows = append(rows, []any{number(l.PID), l.Type, relation, class, object, subclass, l.Mode, granted, "{" + strings.Join(blockers, ",") + "}"})
	}
	return jsonRows(rows)
}

func number(n uint32) string { return strconv.FormatUint(uint64(n), 10) }

// jsonRows returns rows as the planner expects them of session values.
func jsonRows(rows [][]any) value.Value {
	if rows == nil {
		rows = [][]any{}
	}
	text, err := json.Marshal(rows)
	if err != nil {
		panic(err) // strings always have a JSON form
	}
	return value.TextBytes(text)
}

// session returns the session with a process id, or nil.
func (s *Server) session(pid int64) *session {
	s.mu.Lock()
	defer s.mu.Unlock()
	if pid < 0 || pid > 1<<32-1 {
		return nil
	}
	return s.sessions[uint32(pid)]
}

// startTime returns sqlplan.StartTime.
func (s *Server) startTime() value.Value {
	v, err := pgtype.ParseText(pgtype.Of(pgtype.Timestamptz), []byte(moment(s.started).(string)), nil)
	if err != nil {
		panic(err) // moment writes what ParseText reads
	}
	return v
}
