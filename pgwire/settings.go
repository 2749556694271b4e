package pgwire

import (
	"maps"
	"slices"
	"strconv"
	"strings"
	"time"

	"github.com/quorate/quorate/internal/errcode"
	"github.com/quorate/quorate/sqlplan"
	"github.com/quorate/quorate/sqlplan/pgtime"
	"github.com/quorate/quorate/sqlplan/pgtype"
)

// setting describes a setting.
type setting struct {
	name    string // as shown by SHOW
	initial string
	// check returns the canonical form of a value. nil: the setting cannot be changed.
	check func(value string) (string, *errcode.Error)
	about string // the description in SHOW ALL
}

// reported are the settings that clients get in ParameterStatus messages, in PostgreSQL's order.
var reported = []string{
	"application_name", "client_encoding", "DateStyle", "default_transaction_read_only", "in_hot_standby",
	"integer_datetimes", "IntervalStyle", "is_superuser", "server_encoding", "server_version",
	"session_authorization", "standard_conforming_strings", "TimeZone",
}

// settingTable has all settings, in the order of SHOW ALL. Method session.setting computes the values of some.
var settingTable = slices.SortedFunc(slices.Values(slices.Concat(sessionSettings, acceptedSettings())), func(a, b setting) int {
	return strings.Compare(strings.ToLower(a.name), strings.ToLower(b.name))
})

var sessionSettings = []setting{
	{"application_name", "", anyName, "Sets the application name to be reported in statistics and logs."},
	{"backslash_quote", "safe_encoding", oneOf("safe_encoding", "on", "off"), `Sets whether "\'" is allowed in string literals.`},
	{"bytea_output", "hex", oneOf("hex", "escape"), "Sets the output format for bytea."},
	{"check_function_bodies", "on", boolean, "Check the body of a function when it is created."},
	{"client_encoding", "UTF8", clientEncoding, "Sets the client's character set encoding: UTF8."},
	{"client_min_messages", "notice", oneOf("debug5", "debug4", "debug3", "debug2", "debug1", "log", "notice", "warning", "error"),
		"Sets the message levels that are sent to the client."},
	{"DateStyle", "ISO, MDY", dateStyle, "Sets the display format for date and time values."},
	{"default_table_access_method", "heap", oneOf("heap"), "Accepted for dump files."},
	{"default_tablespace", "", oneOf(""), "Accepted for dump files; there are no tablespaces."},
	{"default_transaction_deferrable", "off", boolean, "Has no effect: no transaction waits for another."},
	{"default_transaction_isolation", "read committed", isolation, "Sets the isolation level of new transactions."},
	{"default_transaction_read_only", "off", boolean, "Refuses statements that write."},
	{"escape_string_warning", "on", boolean, "Has no effect."},
	{"extra_float_digits", "1", integer(-15, 3), "Sets the number of digits displayed for floating-point values."},
	{"idle_in_transaction_session_timeout", "0", duration, "Ends a session that is idle in a transaction for this long."},
	{"idle_session_timeout", "0", duration, "Ends a session that is idle for this long."},
	{"in_hot_standby", "", nil, "Shows whether this node is a follower."},
	{"integer_datetimes", "on", nil, "Shows whether datetimes are integer based."},
	{"IntervalStyle", "postgres", intervalStyle, "Sets the display format for interval values."},
	{"is_superuser", "on", nil, "Shows whether the current user is a superuser."},
	{"jit", "off", boolean, "Has no effect."},
	{"lc_collate", "C", nil, "Shows the collation order locale."},
	{"lc_ctype", "C", nil, "Shows the character classification and case conversion locale."},
	{"lock_timeout", "0", duration, "Ends a statement that waits longer than this for a lock."},
	{"max_connections", "", nil, "Shows the maximum number of sessions."},
	{"max_identifier_length", strconv.Itoa(pgtype.MaxNameBytes), nil, "Shows the maximum identifier length."},
	{"max_index_keys", "32", nil, "Shows how many columns an index can have in PostgreSQL."},
	{"quorate.quorum_timeout", "", nil, "Shows how long a statement waits for a quorum."},
	{"quorate.read_consistency", "linearizable", readConsistency, "Sets how fresh a read must be: linearizable or stale."},
	{"quote_all_identifiers", "off", boolean, "Has no effect."},
	{"role", "none", anyText, "Sets the current role."},
	{"row_security", "on", boolean, "Has no effect: there are no policies."},
	{"search_path", sqlplan.DefaultSearchPath, anyText, "The schemas in which names without one are looked up."},
	{"server_encoding", "UTF8", nil, "Shows the server's character set encoding."},
	{"server_version", "", nil, "Shows the server version."},
	{"server_version_num", sqlplan.PostgresVersionNumber, nil, "Shows the server version as an integer."},
	{"session_authorization", "", anyText, "Shows the session user."},
	{"standard_conforming_strings", "on", only("standard_conforming_strings", "on"), "Causes '...' strings to treat backslashes literally: on."},
	{"statement_timeout", "0", duration, "Cancels a statement that takes longer than this; not a write that is in the log already."},
	{"superuser_reserved_connections", "", nil, "Shows how many sessions are reserved for clients on the node's own machine."},
	{"synchronize_seqscans", "on", boolean, "Has no effect."},
	{"synchronous_commit", "on", oneOf("local", "remote_write", "remote_apply", "on", "off"),
		"Has no effect: a commit is answered when a majority has it on disk."},
	{"TimeZone", "UTC", timeZone, "Sets the time zone for displaying and interpreting time stamps."},
	{"transaction_deferrable", "off", boolean, "Has no effect: no transaction waits for another."},
	{"transaction_isolation", "", isolation, "Sets the isolation level of the current transaction."},
	{"transaction_read_only", "", boolean, "Refuses statements that write, until the end of the transaction."},
	{"transaction_timeout", "0", duration, "Ends a session whose transaction takes longer than this."},
	{"xmloption", "content", oneOf("content", "document"), "Accepted for dump files."},
}

// settingByName finds a setting by its name in lower case.
var settingByName = func() map[string]*setting {
	byName := make(map[string]*setting, len(settingTable))
	for i := range settingTable {
		byName[strings.ToLower(settingTable[i].name)] = &settingTable[i]
	}
	return byName
}()

// settings has the values that differ from settingTable: those of the startup packet, and those of SET, which take
// precedence. Names are in lower case. Names with a dot that are not in the table are custom settings of the client.
type settings struct {
	startup map[string]string
	session map[string]string
	path    sqlplan.SearchPath // the database and the user
}

func newSettings() *settings {
	return &settings{startup: map[string]string{}, session: map[string]string{}}
}

// get returns the value of a setting, and false if it does not exist.
func (s *settings) get(name string) (string, bool) {
	name = strings.ToLower(name)
	if value, ok := s.session[name]; ok {
		return value, true
	}
	if value, ok := s.startup[name]; ok {
		return value, true
	}
	if def := settingByName[name]; def != nil {
		return def.initial, true
	}
	return "", false
}

// set sets a value for the session.
func (s *settings) set(name, value string) *errcode.Error {
	if strings.EqualFold(name, "DateStyle") { // a part that is not named stays as it is
		if style, ok := s.style().SetDateStyle(value); ok {
			value = style.DateStyle()
		}
	}
	s.introduce(name)
	return assign(s.session, name, value)
}

// introduce makes a custom setting exist for the rest of the session. After RESET and ROLLBACK it is empty.
func (s *settings) introduce(name string) {
	name = strings.ToLower(name)
	if _, known := s.startup[name]; !known && isCustom(name) {
		s.startup[name] = ""
	}
}

// setDefault sets the value that RESET restores.
func (s *settings) setDefault(name, value string) *errcode.Error {
	if strings.EqualFold(name, "role") && !strings.EqualFold(value, "none") || strings.EqualFold(name, "session_authorization") {
		return cannotChange(settingByName[strings.ToLower(name)])
	}
	return assign(s.startup, name, value)
}

// reset restores the default.
func (s *settings) reset(name string) *errcode.Error {
	name = strings.ToLower(name)
	if def := settingByName[name]; def != nil && def.check == nil {
		return cannotChange(def)
	} else if def == nil && !isCustom(name) {
		return unrecognized(name)
	}
	s.introduce(name)
	delete(s.session, name)
	return nil
}

func (s *settings) resetAll() { clear(s.session) }

// save returns the values for restore.
func (s *settings) save() map[string]string { return maps.Clone(s.session) }

func (s *settings) restore(saved map[string]string) { s.session = saved }

// style returns DateStyle and IntervalStyle.
func (s *settings) style() pgtime.Style {
	dates, _ := s.get("DateStyle")
	intervals, _ := s.get("IntervalStyle")
	style, _ := pgtime.Style{}.SetDateStyle(dates)
	style, _ = style.SetIntervalStyle(intervals)
	return style
}

// saveLocal stores the session's value in local, unless local has one already.
func (s *settings) saveLocal(name string, local map[string]*string) {
	if _, done := local[name]; done {
		return
	}
	local[name] = nil
	if value, ok := s.session[name]; ok {
		local[name] = &value
	}
}

// restoreLocal restores the values that saveLocal has stored.
func (s *settings) restoreLocal(local map[string]*string) {
	for name, value := range local {
		if value == nil {
			delete(s.session, name)
		} else {
			s.session[name] = *value
		}
	}
}

func assign(values map[string]string, name, value string) *errcode.Error {
	name = strings.ToLower(name)
	def := settingByName[name]
	if def == nil {
		if !isCustom(name) {
			return unrecognized(name)
		}
		values[name] = value
		return nil
	}
	if def.check == nil {
		return cannotChange(def)
	}
	canonical, err := def.check(value)
	if err != nil {
		if err.Message == "" {
			err.Message = "invalid value for parameter " + strconv.Quote(def.name) + ": " + strconv.Quote(value)
		}
		return err
	}
	values[name] = canonical
	return nil
}

// isCustom reports whether PostgreSQL accepts a name for a custom setting: words with a dot. The prefix quorate is
// reserved.
func isCustom(name string) bool {
	prefix, rest, ok := strings.Cut(name, ".")
	return ok && prefix != "" && rest != "" && prefix != "quorate"
}

func unrecognized(name string) *errcode.Error {
	return errcode.Newf(errcode.UndefinedObject, "unrecognized configuration parameter %q", name)
}

func cannotChange(def *setting) *errcode.Error {
	return errcode.Newf(errcode.CantChangeRuntimeParam, "parameter %q cannot be changed", def.name)
}

// environment has the settings that statements use. SET creates a new one, so that portals keep theirs.
type environment struct {
	timeZone         string
	applicationName  string
	path             sqlplan.SearchPath
	encoding         pgtype.Encoding
	consistency      Consistency
	readOnly         bool
	statementTimeout time.Duration
	idleTimeout      time.Duration
	lockTimeout      time.Duration
	idleInTxTimeout  time.Duration
	txTimeout        time.Duration
	minNotice        int // rank of client_min_messages
	uncheckedBodies  bool
}

func (s *settings) environment() *environment {
	value := func(name string) string {
		v, _ := s.get(name)
		return v
	}
	env := &environment{
		timeZone:         value("TimeZone"),
		applicationName:  value("application_name"),
		path:             s.path.With(value("search_path")),
		readOnly:         s.readOnly(),
		statementTimeout: durationOf(value("statement_timeout")),
		idleTimeout:      durationOf(value("idle_session_timeout")),
		lockTimeout:      durationOf(value("lock_timeout")),
		txTimeout:        durationOf(value("transaction_timeout")),
		idleInTxTimeout:  durationOf(value("idle_in_transaction_session_timeout")),
		minNotice:        noticeRank(value("client_min_messages")),
		uncheckedBodies:  value("check_function_bodies") == "off",
	}
	if value("quorate.read_consistency") == "stale" {
		env.consistency = Stale
	}
	env.encoding.ByteaEscape = value("bytea_output") == "escape"
	env.encoding.ExtraFloatDigits, _ = strconv.Atoi(value("extra_float_digits"))
	env.encoding.Style = s.style()
	// SET has checked both values.
	env.encoding.Location, _ = pgtype.LoadLocation(env.timeZone)
	return env
}

// options returns what plans depend on.
func (e *environment) options(types []uint32) sqlplan.Options {
	return sqlplan.Options{ParamTypes: types, TimeZone: e.timeZone, Style: e.encoding.Style, Path: e.path, UncheckedBodies: e.uncheckedBodies}
}

// readOnly reports whether statements that write are refused.
func (s *settings) readOnly() bool {
	if own, _ := s.get("transaction_read_only"); own != "" {
		return own == "on"
	}
	byDefault, _ := s.get("default_transaction_read_only")
	return byDefault == "on"
}

// noticeRank ranks the values of client_min_messages: 0 if notices are sent, 1 if only warnings are, and 2 if neither.
func noticeRank(level string) int {
	switch level {
	case "error":
		return 2
	case "warning":
		return 1
	case "notice", "info":
		return 0
	case "log":
		return -1
	}
	return -2
}
