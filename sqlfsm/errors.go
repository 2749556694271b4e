package sqlfsm

import (
	"errors"
	"strings"

	"github.com/quorate/quorate/internal/errcode"
	"github.com/quorate/quorate/internal/feature"
	"github.com/quorate/quorate/internal/sqlite"
)

// isEnvironment reports that an error is the node's, not the statement's: the
// same statement may succeed on another node, or later.
func isEnvironment(c sqlite.Code) bool {
	switch c.Primary() {
	case sqlite.NoMem, sqlite.IOErr, sqlite.Full, sqlite.Busy, sqlite.Locked, sqlite.Corrupt, sqlite.NotADB,
		sqlite.CantOpen, sqlite.ReadOnly, sqlite.Protocol, sqlite.NoLFS, sqlite.Interrupt, sqlite.Internal,
		sqlite.Perm, sqlite.Misuse, sqlite.Abort, sqlite.Schema:
		return true
	}
	return false
}

// IsFull reports whether an error says that there is no room: on the disk of the
// database, on that of temporary files, or in the greatest size that a database has.
func IsFull(err error) bool {
	var e *sqlite.Error
	return errors.As(err, &e) && e.Code.Primary() == sqlite.Full
}

// environmentError tells a query's client what is wrong with the node.
func environmentError(e *sqlite.Error) *errcode.Error {
	code, hint := errcode.InternalError, ""
	switch e.Code.Primary() {
	case sqlite.Full:
		code, hint = errcode.DiskFull, "A query needs room for temporary files (SQLITE_TMPDIR, TMPDIR or /var/tmp of the node) when it sorts much."
	case sqlite.NoMem:
		code = errcode.OutOfMemory
	case sqlite.Corrupt, sqlite.NotADB:
		code = errcode.DataCorrupted
	case sqlite.Interrupt:
		code = errcode.QueryCanceled
	}
	return errcode.Newf(code, "the database of this node failed: %s", e.Message).WithHint("%s", hint)
}

// explain sorts out an error of a command's statement: an *errcode.Error is
// the command's and the same on every node; anything else is this node's.
func (x *executor) explain(p *prepared, err error) error {
	var e *sqlite.Error
	if !errors.As(err, &e) {
		if x.highest { // a function's, maybe of a random number
			return errHighestRowID()
		}
		return err
	}
	code := e.Code.Primary()
	exhausted := x.budget.exhausted() && (code == sqlite.Interrupt || code == sqlite.NoMem || !isEnvironment(e.Code))
	switch {
	case e.Code == sqlite.CorruptVTab && !exhausted:
		return errFullTextDiffers(e)
	case code == sqlite.Full && x.writer.db.RowIDsUsedUp():
		return errHighestRowID()
	case x.highest && (exhausted || code == sqlite.Full || !isEnvironment(e.Code)):
		return errHighestRowID() // what else came of it depends on a random number
	case exhausted:
		return x.budget.exceeded()
	case isEnvironment(e.Code):
		return err
	}
	if e.Code == sqlite.ConstraintTrigger && strings.HasPrefix(e.Message, "FOREIGN KEY ") && x.meta.level >= feature.ClockReset {
		return foreignKeyViolation(p) // RESTRICT
	}
	return violatedByRow(translate(x.writer, p, e, &x.violations))
}

// translate makes of an SQLite error what PostgreSQL would have said, an
// *errcode.Error that depends on the statement and the schema only; any other
// error is the node's, which could not look up the names for it. p may be nil,
// and violated is nil on readers.
func translate(c *connection, p *prepared, e *sqlite.Error, violated *violations) error {
	switch e.Code.Primary() {
	case sqlite.Constraint:
		if violated == nil { // no query violates any
			break
		}
		return violated.translate(c, p, e)
	case sqlite.Mismatch:
		return keyViolation(c, p)
	case sqlite.TooBig:
		return errcode.Newf(errcode.ProgramLimitExceeded, "%s", e.Message)
	case sqlite.Auth:
		return errcode.Newf(errcode.InsufficientPrivilege, "%s", e.Message)
	case sqlite.Range:
		return errcode.Newf(errcode.ProtocolViolation, "%s", e.Message)
	}
	if p != nil && p.fullText && e.Message == "SQL logic error" {
		return errcode.Newf(errcode.InvalidParameterValue, "the full text index %s does not know this command, or not its operand", p.target)
	}
	return translateMessage(e.Message)
}

// messages are the beginnings or parts of SQLite's messages and what they
// are in PostgreSQL; %s is the rest of the message. The first that fits wins.
var messages = []struct {
	part   string // "x" anywhere, "^x" at the beginning
	code   errcode.Code
	format string // "" keeps SQLite's words
}{
	{"^no such table: ", errcode.UndefinedTable, `relation "%s" does not exist`},
	{"^no such view: ", errcode.UndefinedTable, `view "%s" does not exist`},
	{"^no such column: ", errcode.UndefinedColumn, `column "%s" does not exist`},
	{"^no such index: ", errcode.UndefinedObject, `index "%s" does not exist`},
	{"^no such trigger: ", errcode.UndefinedObject, `trigger "%s" does not exist`},
	{"^no such collation sequence: ", errcode.UndefinedObject, `collation "%s" does not exist`},
	{"^no such function: ", errcode.UndefinedFunction, `function %s does not exist`},
	{"^wrong number of arguments to function ", errcode.UndefinedFunction, `function %s does not exist with these arguments`},
	{"^ambiguous column name: ", errcode.AmbiguousColumn, `column reference "%s" is ambiguous`},
	{"^duplicate column name: ", errcode.DuplicateColumn, `column "%s" specified more than once`},
	{"has no column named ", errcode.UndefinedColumn, `column "%s" does not exist`},
	{"already another table or index with this name", errcode.DuplicateTable, ""},
	{"^there is already ", errcode.DuplicateTable, ""},
	{"^trigger ", errcode.DuplicateObject, ""},
	{"already exists", errcode.DuplicateTable, ""},
	{": syntax error", errcode.SyntaxError, ""},
	{"^incomplete input", errcode.SyntaxError, "syntax error at end of input"},
	{"^unrecognized token", errcode.SyntaxError, ""},
	{"values were supplied", errcode.SyntaxError, ""},
	{"values for ", errcode.SyntaxError, ""},
	{"^integer overflow", errcode.NumericValueOutOfRange, "bigint out of range"},
	{"^malformed JSON", errcode.InvalidTextRepresentation, "invalid input syntax for type json"},
	{"^JSON cannot hold BLOB", errcode.InvalidParameterValue, "JSON cannot hold a bytea value"},
	{"^bad JSON path", errcode.InvalidParameterValue, ""},
	{"^too many columns", errcode.TooManyColumns, ""},
	{"^too many ", errcode.StatementTooComplex, ""},
	{"nested too deep", errcode.StatementTooComplex, ""},
	{"^parser stack overflow", errcode.StatementTooComplex, ""},
	{"^Expression tree is too large", errcode.StatementTooComplex, ""},
	{"^string or blob too big", errcode.ProgramLimitExceeded, ""},
	{"^misuse of aggregate", errcode.GroupingError, ""},
	{"^misuse of window", errcode.GroupingError, ""},
	{"^argument of ntile", "22014", ""},
	{"^second argument to nth_value", "22016", ""},
	{"offset must be a non-negative", "22013", ""},
	{"because it is a view", errcode.WrongObjectType, ""},
	{"^foreign key mismatch", errcode.InvalidTableDefinition, ""},
	{"non-deterministic", errcode.InvalidTableDefinition, ""},
	{"^Cannot add a", errcode.InvalidTableDefinition, ""},
	{"ON CONFLICT clause does not match", errcode.InvalidColumnReference, "there is no unique constraint matching the ON CONFLICT specification"},
	{"sub-select returns", errcode.SyntaxError, ""},
	{"^row value misused", errcode.SyntaxError, ""},
	{"^cannot ", errcode.FeatureNotSupported, ""},
	{"may not be ", errcode.InsufficientPrivilege, ""},
	{"reserved for internal use", errcode.InsufficientPrivilege, ""},
	{"is prohibited", errcode.InsufficientPrivilege, ""},
	{"not authorized", errcode.InsufficientPrivilege, ""},
	{"error in ", errcode.InvalidTableDefinition, ""},
	// Full text search.
	{"^no such tokenizer: ", errcode.UndefinedObject, `tokenizer "%s" does not exist`},
	{"^reserved fts5 ", errcode.InvalidTableDefinition, ""},
	{"^unterminated string", errcode.SyntaxError, "syntax error in the full text query: unterminated string"},
	{"^unknown special query", errcode.InvalidParameterValue, ""},
	{"^no such cursor", errcode.FeatureNotSupported, "a full text function outside a full text query"}, // the message has a number of the connection's
	{"^unable to use function", errcode.FeatureNotSupported, ""},
	{"^'delete", errcode.FeatureNotSupported, ""},
	{"RETURNING is not available", errcode.FeatureNotSupported, ""},
	{"^UPSERT not implemented", errcode.FeatureNotSupported, ""},
}

func translateMessage(message string) *errcode.Error {
	for _, m := range messages {
		part, anchored := strings.CutPrefix(m.part, "^")
		i := strings.Index(message, part)
		if i < 0 || anchored && i > 0 {
			continue
		}
		if strings.Contains(m.format, "%s") {
			rest, _, _ := strings.Cut(message[i+len(part):], " - should this be ")
			return errcode.Newf(m.code, m.format, strings.Trim(rest, `"`))
		}
		if m.format != "" {
			message = m.format
		}
		return &errcode.Error{Code: m.code, Message: message}
	}
	return &errcode.Error{Code: errcode.InternalError, Message: "the database refused the statement: " + message}
}
