package errcode

import (
	_ "embed"
	"fmt"
	"strings"
)

// The codes of functions and triggers.
const (
	NoActiveHandler               Code = "0Z002"
	CaseNotFound                  Code = "20000"
	ErrorInAssignment             Code = "22005"
	TriggeredDataChangeViolation  Code = "27000"
	InvalidTransactionTermination Code = "2D000"
	NoReturnStatement             Code = "2F005"
	DuplicateFunction             Code = "42723"
	InvalidFunctionDefinition     Code = "42P13"
	RaiseException                Code = "P0001"
	NoDataFound                   Code = "P0002"
	TooManyRows                   Code = "P0003"
	AssertFailure                 Code = "P0004"
)

// conditions has a line with the code and the name of each of PostgreSQL's error conditions (manual, appendix A).
//
//go:embed conditions.txt
var conditions string

// Named returns the code of a condition such as unique_violation, "" if there is none.
func Named(name string) Code {
	for line := range strings.Lines(conditions) {
		if code, known, _ := strings.Cut(strings.TrimSpace(line), " "); known == name {
			return Code(code)
		}
	}
	return ""
}

// Valid reports whether c has the form of an SQLSTATE.
func (c Code) Valid() bool {
	return len(c) == 5 && !strings.ContainsFunc(string(c), func(r rune) bool { return (r < '0' || r > '9') && (r < 'A' || r > 'Z') })
}

// Includes reports whether other is c, or belongs to the class that c stands for.
func (c Code) Includes(other Code) bool { return c == other || c[2:] == "000" && c[:2] == other[:2] }

// InContext returns a copy of the error with another line of context, and without its position, which was in the inner text.
func (e *Error) InContext(format string, args ...any) *Error {
	outer := *e
	outer.Position = 0
	outer.Context = strings.TrimPrefix(e.Context+"\n"+fmt.Sprintf(format, args...), "\n")
	return &outer
}
