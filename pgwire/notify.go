package pgwire

import (
	"errors"
	"maps"
	"os"
	"slices"
	"sync"
	"time"

	"github.com/jackc/pgx/v5/pgproto3"

	"github.com/quorate/quorate/internal/errcode"
	"github.com/quorate/quorate/internal/value"
	"github.com/quorate/quorate/sqlplan"
	"github.com/quorate/quorate/sqlplan/pgtype"
)

// Notification is what NOTIFY sends to the sessions that listen to a channel.
type Notification struct {
	PID              uint32 // of the session that has sent it
	Channel, Payload string
}

// listeners are the sessions that listen, by channel.
type listeners struct {
	mu       sync.Mutex // guards the field below
	channels map[string]map[*session]bool
}

// Notify gives notifications to the sessions that listen. It does not wait for their clients. The calls are in the order of
// the log.
func (s *Server) Notify(list []Notification) {
	l := &s.listeners
	l.mu.Lock()
	defer l.mu.Unlock()
	if len(l.channels) == 0 {
		return
	}
	for i := range list {
		n := &list[i]
		listening := l.channels[n.Channel]
		if len(listening) == 0 {
			continue
		}
		message := notificationMessage{n.Channel, appendMessage(nil, &pgproto3.NotificationResponse{PID: n.PID, Channel: sqlplan.BareName(n.Channel), Payload: n.Payload})}
		for session := range listening {
			session.notify(message)
		}
	}
}

// NotificationsLost ends the sessions that listen, because this node has skipped entries of the log. Their clients connect
// again, and then know that they may have missed something.
func (s *Server) NotificationsLost() {
	l := &s.listeners
	l.mu.Lock()
	defer l.mu.Unlock()
	for _, listening := range l.channels {
		for session := range listening {
			session.end(errNotificationsLost)
		}
	}
}

var errNotificationsLost = errcode.Newf(errcode.AdminShutdown, "terminating connection: this node has missed notifications").
	WithHint("Connect again, and LISTEN again.")

// inbox are the notifications that a session has not sent to its client yet.
type inbox struct {
	list  []notificationMessage
	bytes int
	idle  bool // the session waits for its client, and is in no transaction
	woken bool // its read was interrupted because of notifications
}

type notificationMessage struct {
	channel string
	encoded []byte
}

// notify adds a notification to the inbox, and wakes the session if it is idle.
func (s *session) notify(m notificationMessage) {
	s.mu.Lock()
	defer s.mu.Unlock()
	in := &s.inbox
	if in.bytes += len(m.encoded); in.bytes > s.server.MaxSessionBytes {
		s.endLocked(errcode.Newf(errcode.ProgramLimitExceeded, "terminating connection: its notifications take more than %d bytes", s.server.MaxSessionBytes).
			WithHint("Notifications wait for the end of the session's transaction."))
		return
	}
	in.list = append(in.list, m)
	if in.idle && !in.woken && !s.closing {
		in.woken, s.deadlineSet = true, true
		s.conn.SetReadDeadline(time.Now())
	}
}

// takeNotifications moves the inbox to the output, without channels to which the session does not listen any more. The caller
// holds mu, and is in no transaction.
func (s *session) takeNotifications() {
	for _, m := range s.inbox.list {
		if s.listening.channels[m.channel] {
			s.out = append(s.out, m.encoded...)
		}
	}
	s.inbox.list, s.inbox.bytes = nil, 0
}

// wasWoken reports whether a read has failed only because there are notifications to send.
func (s *session) wasWoken(err error) bool {
	if !errors.Is(err, os.ErrDeadlineExceeded) {
		return false
	}
	s.mu.Lock()
	defer s.mu.Unlock()
	woken := s.inbox.woken && !s.closing
	s.inbox.woken = false
	return woken
}

// listening is what a session listens to.
type listening struct {
	channels map[string]bool
	// changes are the LISTENs and UNLISTENs of the transaction, which its end carries out.
	changes []listenChange
}

type listenChange struct {
	channel    string // "": all
	listen     bool
	savepoints int // how many the transaction had
}

// listen executes LISTEN and UNLISTEN.
func (s *session) listen(plan *sqlplan.Plan) error {
	listen := plan.Tag == "LISTEN"
	if listen && s.env.consistency != Stale { // what was committed before is not delivered
		if err := s.server.Backend.CatchUp(s.ctx); err != nil {
			return err
		}
	}
	s.listening.changes = append(s.listening.changes, listenChange{plan.Setting.Name, listen, s.savepoints()})
	return nil
}

// prepareListening registers the session for the channels of the transaction's LISTENs. It comes before the transaction is
// committed, so that nothing is missed that is committed later.
func (s *session) prepareListening() {
	if len(s.listening.changes) == 0 {
		return
	}
	l := &s.server.listeners
	l.mu.Lock()
	defer l.mu.Unlock()
	for _, c := range s.listening.changes {
		if !c.listen {
			continue
		}
		if l.channels == nil {
			l.channels = make(map[string]map[*session]bool)
		}
		if l.channels[c.channel] == nil {
			l.channels[c.channel] = make(map[*session]bool)
		}
		l.channels[c.channel][s] = true
	}
}

// commitListening carries out the transaction's LISTENs and UNLISTENs.
func (s *session) commitListening() {
	x := &s.listening
	if len(x.changes) == 0 {
		return
	}
	for _, c := range x.changes {
		switch {
		case c.listen:
			if x.channels == nil {
				x.channels = make(map[string]bool)
			}
			x.channels[c.channel] = true
		case c.channel != "":
			delete(x.channels, c.channel)
		default:
			clear(x.channels)
		}
	}
	s.unregister()
}

// rollbackListening drops the LISTENs and UNLISTENs since so many savepoints were set.
func (s *session) rollbackListening(savepoints int) {
	x := &s.listening
	if len(x.changes) == 0 {
		return
	}
	x.changes = slices.DeleteFunc(x.changes, func(c listenChange) bool { return c.savepoints >= savepoints })
	if savepoints == 0 {
		s.unregister()
	}
}

// keepListening gives the LISTENs and UNLISTENs since a savepoint to what was before it. Savepoints are numbered from 0.
func (s *session) keepListening(savepoint int) {
	for i := range s.listening.changes {
		c := &s.listening.changes[i]
		c.savepoints = min(c.savepoints, savepoint)
	}
}

// unregister removes the session from all channels to which it does not listen.
func (s *session) unregister() {
	s.listening.changes = nil
	all := &s.server.listeners
	all.mu.Lock()
	defer all.mu.Unlock()
	for channel, listening := range all.channels {
		if !s.listening.channels[channel] {
			if delete(listening, s); len(listening) == 0 {
				delete(all.channels, channel)
			}
		}
	}
}

// unlistenAll ends what the session listens to.
func (s *session) unlistenAll() {
	s.listening.changes = append(s.listening.changes, listenChange{})
	s.commitListening()
}

// value returns sqlplan.Channels.
func (x *listening) value() value.Value {
	list := []value.Value{}
	for _, channel := range slices.Sorted(maps.Keys(x.channels)) {
		list = append(list, value.String(sqlplan.BareName(channel)))
	}
	return pgtype.StoredArray(list)
}
