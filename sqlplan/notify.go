package sqlplan

import (
	"github.com/quorate/quorate/sqlplan/pgtype"
)

// notifies reports whether a function sends notifications, so that a query that calls it goes through the log.
func notifies(function string) bool { return function == "pg_notify" }

// notifyStatement is NOTIFY.
type notifyStatement struct {
	query *query // of the same function
}

func (*notifyStatement) statement() {}

// notify reads NOTIFY channel [, payload].
func (p *parser) notify() statement {
	p.expect("notify")
	pos := p.tok.pos
	channel, payload := p.name(), ""
	if p.acceptOp(",") {
		if p.tok.kind != tokString {
			p.unexpected()
			return nil
		}
		payload = p.tok.text
		p.advance()
	}
	p.changes = true
	c := &call{node: node{pos: pos}, name: "pg_notify", args: []expr{text(pos, channel), text(pos, payload)}}
	return &notifyStatement{&query{pos: pos, core: &selectCore{pos: pos, items: []selectItem{{x: c}}}}}
}

// planNotify plans NOTIFY, which has no result.
func (r *resolver) planNotify(x *notifyStatement) *Plan {
	r.query(x.query, nil)
	return r.finish(Write, "NOTIFY", func(p *printer) { p.query(x.query, false) })
}

// listen reads LISTEN and UNLISTEN.
func (p *parser) listen() statement {
	s := &sessionStatement{kind: Listen, tag: "LISTEN"}
	if p.accept("unlisten") {
		s.tag = "UNLISTEN"
		if p.acceptOp("*") {
			return s
		}
	} else {
		p.expect("listen")
	}
	s.setting.Name = p.path.channelPrefix() + p.name()
	return s
}

// channelPrefix returns what keeps the channels of the database apart from those of others.
func (p *path) channelPrefix() string {
	if p == nil || p.database == FirstDatabaseOID {
		return ""
	}
	return p.all.ByOID(p.database).Stored("")
}

// channel returns the name of a channel with its prefix.
func (r *resolver) channel(name expr) expr {
	if prefix := r.schema.path.channelPrefix(); prefix != "" {
		return &binary{node: *name.base(), op: "||", l: text(name.base().pos, prefix), r: name}
	}
	return name
}

// notifier returns the process id of the session, for its notifications. In definitions it is not known.
func (r *resolver) notifier(pos int) expr {
	if r.stored != "" {
		return &constant{node: node{pos, pgtype.Of(pgtype.Int4)}}
	}
	return r.session(pos, Notifier)
}

// noteNotified records that the rows of a query send notifications in the order in which they are read.
func (r *resolver) noteNotified() {
	if r.write && len(r.reads) > 0 {
		r.scanOrder = "pg_notify() for the rows of a table"
	}
}
