package sqlfsm

import (
	"strings"

	"github.com/quorate/quorate/internal/errcode"
	"github.com/quorate/quorate/internal/feature"
	"github.com/quorate/quorate/internal/sqltext"
	"github.com/quorate/quorate/sqlplan/pgfunc"
)

// checkWords returns a statement's first word. It refuses what SQLite does not ask the
// authorizer about: statements of other kinds (VACUUM, EXPLAIN), and the conflict
// resolution ROLLBACK, which would end the transaction that other entries share
// (https://sqlite.org/lang_conflict.html).
func checkWords(sql string, c class, level *feature.Level) (first string, refused *errcode.Error) {
	s := sqltext.Scanner{SQL: sql}
	first = s.Word()
	switch {
	case first == "":
		return "", errEmpty()
	case c == defining && sqltext.IsOneOf(first, "CREATE", "DROP", "ALTER", "ANALYZE", "REINDEX"):
	case c == defining && sqltext.IsOneOf(first, "INSERT", "DELETE", "SELECT") && (level == nil || *level >= feature.ClockReset): // a part of DDL
	case c == writing && sqltext.IsOneOf(first, "INSERT", "REPLACE", "UPDATE", "DELETE", "WITH", "SELECT", "VALUES"):
	default:
		return first, notSupported("this statement cannot be part of a command: " + strings.ToUpper(first))
	}
	before, last := "", first
	for word := s.Word(); word != ""; before, last, word = last, word, s.Word() {
		if level != nil && *level < feature.ClockReset && strings.EqualFold(last, "COLLATE") && pgfunc.Collation(wordReference(&s)) != nil {
			return first, errcode.Newf(errcode.UndefinedObject, `collation "%s" does not exist`, wordReference(&s)) // as on members of version 0.1.0
		}
		if !strings.EqualFold(word, "ROLLBACK") {
			continue
		}
		if sqltext.IsOneOf(last, "OR", "CONFLICT") || last == "(" && strings.EqualFold(before, "RAISE") {
			return first, notSupported("the conflict resolution ROLLBACK is not supported").
				WithHint("A failing statement undoes the whole command anyway. Use ABORT.")
		}
	}
	return first, nil
}

func errEmpty() *errcode.Error { return errcode.Newf(errcode.SyntaxError, "empty statement") }

// wordName returns the name that a scanner's last word is, "" when it is none. A string is no name, but a number is.
// Like Scanner.Word, it must return the same in all versions.
func wordName(s *sqltext.Scanner) string {
	if s.SQL[s.Start] == '\'' {
		return ""
	}
	return wordReference(s)
}

// wordReference is wordName where SQLite takes a string for a name too.
func wordReference(s *sqltext.Scanner) string {
	text := s.SQL[s.Start:s.End]
	if text[0] >= '0' && text[0] <= '9' {
		return text
	}
	return sqltext.NameOf(text)
}
