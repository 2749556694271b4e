package sqlplan

import (
	"github.com/quorate/quorate/internal/value"
	"github.com/quorate/quorate/sqlplan/pgfunc"
	"github.com/quorate/quorate/sqlplan/pgtype"
)

// Kind is the kind of a statement. It decides where the statement is executed.
type Kind uint8

// The kinds of statement.
const (
	Empty       Kind = iota // nothing but blanks and comments
	Read                    // reads from SQLite
	Write                   // goes through the log
	Set                     // SET, RESET: changes the session (Plan.Setting)
	Show                    // SHOW (Plan.Setting)
	Transaction             // BEGIN, COMMIT, ROLLBACK, SAVEPOINT … (Plan.Tag says which)
	Prepare                 // PREPARE (Plan.Prepared)
	Execute                 // EXECUTE (Plan.Prepared), until its statement is planned
	Lock                    // LOCK TABLE (Plan.LockTable)
	Constraints             // SET CONSTRAINTS (Plan.Constraints)
	Declare                 // DECLARE (Plan.Cursor)
	Fetch                   // FETCH and MOVE (Plan.Cursor)
	CloseCursor             // CLOSE (Plan.Cursor)
	Listen                  // LISTEN and UNLISTEN (Plan.Setting.Name is the channel, "" for all)
	Deallocate              // DEALLOCATE name or ALL (Plan.Setting.Name, "" for ALL)
	Discard                 // DISCARD ALL
	CopyIn                  // COPY FROM (Plan.Copy)
)

// Plan is a planned statement. It is immutable and shared by all sessions that send the same text.
type Plan struct {
	Kind Kind
	// Source is the text of the statement, without blanks around it and its semicolon.
	Source string
	// SQL is what SQLite executes, or "" if the statement does not need it.
	SQL string
	// Parts are set if the statement takes several of SQLite. SQL is then empty, and the parts have it with Types. They have
	// nothing else of a plan.
	Parts []*Plan
	// Tag is the command tag without numbers, such as "INSERT" or "CREATE TABLE".
	Tag string
	// Params are the types of $1 …. OID 0 means unknown.
	Params []pgtype.Type
	// Session are the session values that the statement reads, such as the time zone. They are bound after the
	// parameters.
	Session []SessionValue
	// Columns describe the result. They are nil if the statement returns no rows.
	Columns []ResultColumn
	// Tableless is set for a Read that uses no table or view. Its result does not depend on what the node has
	// applied.
	Tableless bool
	// Catalog is set if the statement reads the system catalogues.
	Catalog bool
	// Database is the object id of the session's database.
	Database uint32
	// DatabaseChange is set for CREATE, ALTER and DROP DATABASE.
	DatabaseChange *DatabaseChange
	// Local is set for a statement that only this node can execute. It cannot be in a command,
	// because all members execute those: it reads the system catalogues or the session's settings, or it uses what the
	// cluster's feature level does not include yet.
	Local bool
	// Calls is set for a statement that calls functions of the client's session (pgfunc.Session). It changes more than its result
	// shows, and may wait for other sessions. So it is executed once, and by itself.
	Calls bool
	// Schema is set for DDL, which changes the schema version.
	Schema bool
	// Temporary is set if the statement uses temporary relations, and OnlyTemporary if it is no DDL and writes to no others.
	Temporary, OnlyTemporary bool
	// OnCommit is that of the temporary table that the statement creates.
	OnCommit OnCommit
	// Types are the changes to the type table that belong to the DDL.
	Types []TypeChange
	// ScanOrder says what in a Write depends on the order in which SQLite reads a table, or "" (scanorder.go).
	ScanOrder string
	// OneRow is set for a Write that changes at most one row, which it inserts or finds by its primary key, and reads no
	// other. Triggers may do more.
	OneRow bool
	// SchemaVersion is the version of the Schema that the plan was made with.
	SchemaVersion uint64
	// Setting is the operand of SET, RESET, SHOW and DEALLOCATE.
	Setting Setting
	// Chain is set for COMMIT AND CHAIN and ROLLBACK AND CHAIN.
	Chain bool
	// Settings are the modes of BEGIN and SET TRANSACTION.
	Settings []Setting
	Prepared *Prepared
	Cursor   *Cursor
	// Locking is set for a Read with FOR UPDATE or a similar clause. SQL ignores the clause.
	Locking *Locking
	// Picks are the locking queries inside the statement, in the order in which they are to be executed. An interactive
	// transaction executes PickedSQL instead of SQL. After the arguments of SQL it has one for the result of each, made by
	// EncodePicked. If the transaction must refuse the statement, there is one pick, which says why. Picks are set for a
	// Write, and for a Read without Locking.
	Picks     []*Locking
	PickedSQL string
	// Steps are executed in place of SQL, after the picks. Only a transaction can do that.
	Steps []Step
	// Reordered are steps that a transaction executes if an UPDATE meets a key that another of its rows may give up.
	Reordered []Step
	Explain   *Explain
	LockTable *LockTable
	// Copy is set for COPY. COPY TO has the plan of its query, whose rows are to be sent in that format.
	Copy        *Copy
	Constraints *SetConstraints
	// UsesTimeZone is set if a literal was read in the time zone of Options. The plan is then valid only for that
	// time zone.
	UsesTimeZone bool
	// Volatile is set if the statement calls a function whose result differs from call to call.
	Volatile bool
	Warnings []string // sent as notices
	// Interpreted is set if the statement needs package procedural.
	Interpreted *Interpreted
	// For a statement of a routine, Variables are its parameters, and Reads the relations whose rows it finds.
	Variables []Variable
	Reads     []*Relation

	options    *Options    // of DDL, for ValidFor
	edits      []edit      // changes to the schema, for Schema.After
	types      *UserTypes  // if set, they replace those of the schema
	routines   *Routines   // likewise
	namespaces *Namespaces // likewise
}

// SessionValue is a value that the session supplies.
type SessionValue uint8

// The session values.
const (
	CurrentUser SessionValue = iota + 1
	TimeZone
	ApplicationName
	BackendPID
	InRecovery // true on followers
	// Settings are all settings of the session, as a JSON array of rows (sessionTables).
	Settings
	// TransactionID is what quorate_transaction_id() returns: NULL outside of an interactive transaction that can write.
	TransactionID
	// Activity are the sessions of this node, and Locks what they have locked, as JSON arrays of rows (resolve_set.go).
	// StartTime is the time at which the node has started.
	Activity
	Locks
	StartTime
	// Cursors and Statements are the session's portals and prepared statements, and Copies the running COPYs of this node, like Activity.
	Cursors
	Statements
	Copies
	// Channels are those to which the session listens, as an array.
	Channels
	// Notifier is the process id of the session, for notifications.
	Notifier
	TriggerDepth // what pg_trigger_depth() returns
	// SequenceNumbers are what the session has got from sequences, as pgfunc.SessionNumbers in JSON.
	SequenceNumbers
)

// Setting is the operand of SET, RESET and SHOW. Package pgwire checks the name.
type Setting struct {
	Name    string // lower case; "all" for SHOW ALL and RESET ALL
	Value   string // SET: the value; lists joined by ", "
	Default bool   // SET … TO DEFAULT, RESET
	Local   bool   // SET LOCAL
}

// ResultColumn describes one column of a result, as RowDescription does.
type ResultColumn struct {
	Name string
	Type pgtype.Type
	// Relation and Attribute identify the table column that is shown. They are 0 for other expressions.
	Relation  uint32
	Attribute int16
}

// Bound is a plan with its arguments: the parameters in their stored form, then the session values in the order of
// Plan.Session.
type Bound struct {
	Plan *Plan
	Args []value.Value
	// Rows are the arguments of each execution, if the statement is to be executed several times (COPY FROM). Only interactive
	// transactions do that. The error is a RowError if one of them fails.
	Rows [][]value.Value
	// Session is what functions of the session call. It is needed if Plan.Calls is set.
	Session pgfunc.Session
	// Quick stops the statement in a command after a fraction of a second, with 54001. The database must have
	// feature.ClockReset.
	Quick bool
}

// RowError is the error of one execution of Bound.Rows.
type RowError struct {
	Row int // its index
	Err error
}

func (e *RowError) Error() string { return e.Err.Error() }
func (e *RowError) Unwrap() error { return e.Err }
