package pgwire

import (
	"encoding/json"
	"slices"
	"strconv"
	"strings"

	"github.com/quorate/quorate/internal/errcode"
	"github.com/quorate/quorate/internal/value"
	"github.com/quorate/quorate/sqlplan"
)

// Setting implements pgfunc.Session.
func (s *session) Setting(name string) (string, bool) { return s.setting(name) }

// SetSetting implements pgfunc.Session.
func (s *session) SetSetting(name string, to value.Value, local bool) error {
	if strings.EqualFold(name, "all") {
		return unrecognized(name)
	}
	return s.set(sqlplan.Setting{Name: name, Value: to.Text(), Default: to.IsNull(), Local: local}, true)
}

// beforeSet executes the queued statements if one of them may ask the session for a setting.
func (s *session) beforeSet() error {
	if slices.ContainsFunc(s.tx.steps, func(st step) bool { return st.portal.plan.Local }) {
		return s.closeView()
	}
	return nil
}

// checkRole refuses to change the session's user or role to another one.
func (s *session) checkRole(name string, to sqlplan.Setting) error {
	if name != "role" && name != "session_authorization" || to.Default || to.Value == s.user || name == "role" && strings.EqualFold(to.Value, "none") {
		return nil
	}
	return errcode.Newf(errcode.FeatureNotSupported, "changing to the role %q is not supported", to.Value).
		WithHint("There are no roles: all users are superusers.")
}

// allSettings returns sqlplan.Settings. As in PostgreSQL, custom settings are not listed.
func (s *session) allSettings() value.Value {
	rows := make([][]string, len(settingTable))
	for i := range settingTable {
		def := &settingTable[i]
		current, _ := s.setting(def.name)
		context, source, initial, reset := "user", "default", def.initial, def.initial
		if def.check == nil {
			context, initial, reset = "internal", current, current
		}
		if own, ok := s.settings.startup[strings.ToLower(def.name)]; ok {
			source, reset = "client", own
		}
		if _, ok := s.settings.session[strings.ToLower(def.name)]; ok {
			source = "session"
		}
		current, unit := def.inBaseUnit(current)
		initial, _ = def.inBaseUnit(initial)
		reset, _ = def.inBaseUnit(reset)
		rows[i] = []string{def.name, current, def.about, context, unit, source, initial, reset}
	}
	text, err := json.Marshal(rows)
	if err != nil {
		panic(err) // strings always have a JSON form
	}
	return value.TextBytes(text)
}

// inBaseUnit returns a value as pg_settings shows it, with its unit or "".
func (def *setting) inBaseUnit(canonical string) (number, unit string) {
	switch {
	case strings.HasSuffix(def.name, "_timeout"):
		return strconv.FormatInt(durationOf(canonical).Milliseconds(), 10), "ms"
	case strings.HasSuffix(def.initial, "B"):
		kilobytes, _ := parseMemory(canonical)
		return strconv.FormatInt(kilobytes, 10), "kB"
	}
	return canonical, ""
}
