package pgwire

import (
	"maps"
	"slices"
	"strconv"
	"strings"
	"sync/atomic"
	"time"

	"github.com/quorate/quorate/internal/value"
	"github.com/quorate/quorate/sqlplan"
)

// origin is what pg_cursors and pg_prepared_statements show about the creation of a portal or statement.
type origin struct {
	command string // the DECLARE or PREPARE; "": a message of the protocol has made it
	time    time.Time
}

func (o *origin) statement(text string) string {
	if o.command == "" {
		return text
	}
	return o.command
}

// originOf returns the origin of what the statement of a portal creates. As in PostgreSQL, that is the whole query string.
func originOf(p *portal) origin {
	if p.query != "" && len(p.query) <= len(p.text)+maxActivityText {
		return origin{p.query, time.Now()}
	}
	return origin{p.text, time.Now()}
}

// cursorRows returns sqlplan.Cursors.
func (s *session) cursorRows() value.Value {
	var rows [][]any
	for _, name := range slices.Sorted(maps.Keys(s.portals)) {
		p := s.portals[name]
		rows = append(rows, []any{name, p.origin.statement(p.text), onOff(p.hold), onOff(p.origin.command != "" && p.formats != nil),
			onOff(p.position.scroll != sqlplan.NoScroll), moment(p.origin.time)})
	}
	return jsonRows(rows)
}

// statementRows returns sqlplan.Statements.
func (s *session) statementRows() value.Value {
	var rows [][]any
	for _, name := range slices.Sorted(maps.Keys(s.statements)) {
		if name == "" {
			continue
		}
		st := s.statements[name]
		types := make([]string, len(st.types))
		for i, oid := range st.types {
			types[i] = number(oid)
		}
		rows = append(rows, []any{name, st.origin.statement(st.text), moment(st.origin.time), "{" + strings.Join(types, ",") + "}",
			onOff(st.origin.command != ""), strconv.FormatInt(st.uses, 10)})
	}
	return jsonRows(rows)
}

// copyProgress is what pg_stat_progress_copy shows of a running COPY.
type copyProgress struct {
	command               string
	relation              uint32
	bytes, rows, excluded atomic.Int64
}

// beginProgress shows the COPY of a portal to other sessions, until the next call of endProgress.
func (s *session) beginProgress(command string, p *portal) *copyProgress {
	c := &copyProgress{command: command}
	if rel := p.schema.Relations[sqlplan.FoldName(p.plan.Copy.Relation)]; rel != nil {
		c.relation = rel.OID
	}
	s.mu.Lock()
	defer s.mu.Unlock()
	s.activity.copy = c
	return c
}

func (s *session) endProgress() {
	s.mu.Lock()
	defer s.mu.Unlock()
	s.activity.copy = nil
}

// copies returns sqlplan.Copies.
func (s *Server) copies() value.Value {
	var rows [][]any
	count := func(n *atomic.Int64) string { return strconv.FormatInt(n.Load(), 10) }
	for _, session := range s.allSessions() {
		session.mu.Lock()
		c := session.activity.copy
		session.mu.Unlock()
		if c != nil {
			rows = append(rows, []any{number(session.pid), number(c.relation), c.command, count(&c.bytes), count(&c.rows), count(&c.excluded)})
		}
	}
	return jsonRows(rows)
}
