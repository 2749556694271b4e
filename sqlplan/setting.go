package sqlplan

import (
	"strconv"
	"strings"

	"github.com/quorate/quorate/internal/errcode"
	"github.com/quorate/quorate/internal/feature"
	"github.com/quorate/quorate/sqlplan/pgtime"
)

// The version of PostgreSQL whose catalogues Quorate has, and with which its answers are compared.
const (
	PostgresVersion       = "15.18"
	PostgresVersionNumber = "150018"
)

// serverVersion is the result of version(). Clients look for the number after "PostgreSQL".
const serverVersion = "PostgreSQL " + PostgresVersion + " (Quorate) on Linux, compiled by Go, 64-bit"

// assumedSettings are what current_setting() returns in what all members execute, where there is no session to ask.
var assumedSettings = map[string]string{
	"transaction_read_only": "off", "default_transaction_read_only": "off",
	"transaction_isolation": "serializable", "default_transaction_isolation": "serializable",
	"standard_conforming_strings": "on", "integer_datetimes": "on",
	"server_encoding": "UTF8", "client_encoding": "UTF8",
}

// currentSetting resolves the calls of current_setting() that do not ask the session. It returns nil for all others.
func (r *resolver) currentSetting(x *call) expr {
	if !r.write || len(x.args) != 1 && len(x.args) != 2 {
		return nil
	}
	c, ok := x.args[0].(*constant)
	if !ok {
		return nil
	}
	switch name := strings.ToLower(c.val.Text()); {
	case name == "timezone":
		return r.session(x.pos, TimeZone)
	case name == "application_name":
		return r.session(x.pos, ApplicationName)
	case name == "search_path":
		return text(x.pos, r.schema.path.Setting())
	case r.everywhere() && assumedSettings[name] != "":
		return text(x.pos, assumedSettings[name])
	}
	return nil
}

// zoneInterval reads what follows SET TIME ZONE INTERVAL, and returns the hours east of UTC.
func (p *parser) zoneInterval() string {
	literal := p.tok
	if literal.kind != tokString {
		p.unexpected()
		return ""
	}
	p.advance()
	unit := ""
	hours := p.accept("hour")
	if hours && p.accept2("to", "minute") {
		unit = " minutes"
	} else if hours {
		unit = " hours"
	}
	if _, err := strconv.ParseFloat(literal.text, 64); err == nil {
		literal.text += unit
	}
	offset, err := pgtime.ParseInterval(literal.text, 0, &pgtime.Settings{})
	if err != nil || offset.Months != 0 || offset.Days != 0 {
		p.stop(p.fail(literal.pos, errcode.InvalidParameterValue, "invalid value for parameter \"TimeZone\": \"INTERVAL '%s'\"", literal.text))
	}
	const hour = 3600e6
	if unit == " hours" {
		offset.Micros -= offset.Micros % hour
	}
	return strconv.FormatFloat(float64(offset.Micros)/hour, 'f', -1, 64)
}

// userSetting is what a stored DEFAULT current_user asks the session for.
const userSetting = "session_authorization"

// inSessionDefault reports whether a DEFAULT is being resolved that may ask the session for settings.
func (r *resolver) inSessionDefault() bool {
	return r.inDefault && r.schema.Level >= feature.ClockReset
}

// asksSession reports whether a stored DEFAULT may do so. Only the client's node can then execute what uses it.
func asksSession(def string) bool {
	return strings.Contains(def, "current_setting(") && len(splitAtCalls(def, "current_setting(")) > 1
}
