package pgfunc

import (
	"github.com/quorate/quorate/internal/errcode"
	"github.com/quorate/quorate/internal/value"
)

// NotifyContext is the Context of calls that can send notifications, which are those of commands.
type NotifyContext interface {
	Context
	// Notify adds a notification to the command. pid is the process id of the session, 0 if that is not known.
	Notify(pid uint32, channel, payload string) error
}

var notifyFunctions = []entry{
	{"pg_notify(text, text) void; notifier volatile null level1", notify},
}

// PostgreSQL's limits, in bytes.
const (
	maxChannelBytes = 63
	maxPayloadBytes = 7999
)

func notify(ctx Context, args []value.Value) (value.Value, error) {
	var pid uint32
	if !args[2].IsNull() {
		pid = uint32(args[2].Int())
	}
	channel, payload := "", ""
	if !args[0].IsNull() {
		channel = args[0].Text()
	}
	if !args[1].IsNull() {
		payload = args[1].Text()
	}
	switch _, name := SplitStored(channel); {
	case name == "":
		return fail(errcode.InvalidParameterValue, "channel name cannot be empty")
	case len(name) > maxChannelBytes:
		return fail(errcode.InvalidParameterValue, "channel name too long")
	case len(payload) > maxPayloadBytes:
		return fail(errcode.InvalidParameterValue, "payload string too long")
	}
	c, ok := ctx.(NotifyContext)
	if !ok {
		return fail(errcode.FeatureNotSupported, "pg_notify() cannot be called here")
	}
	return nothing, c.Notify(pid, channel, payload)
}
