package sqlplan

import (
	"errors"
	"time"

	"github.com/quorate/quorate/internal/errcode"
	"github.com/quorate/quorate/internal/feature"
	"github.com/quorate/quorate/sqlplan/pgtime"
	"github.com/quorate/quorate/sqlplan/pgtype"
)

// resolver finds the tables that names refer to, gives expressions their types, and replaces what means something
// else in SQLite. Like the parser it keeps the first error.
type resolver struct {
	schema *Schema
	src    string
	zone   string // the session's time zone
	style  pgtime.Style
	loc    *time.Location

	params   []pgtype.Type
	sessions []SessionValue
	ctes     *cteScope
	err      *errcode.Error

	outer   *scope      // NEW and OLD in a trigger's body
	loading bool        // Options.Loading
	write   bool        // the statement goes through the log
	tables  bool        // the statement names a table or view
	reads   []*Relation // the tables and views that the statement has named in FROM so far
	stored  string      // in a definition, which cannot use parameters and session values: what is defined, such as "a view"
	// inDefault is set in a column's DEFAULT, where the time zone is that of the session that inserts (default.go).
	inDefault    bool
	zoneUsed     bool   // a literal was read in the session's time zone
	volatile     bool   // a volatile function was called
	draws        bool   // nextval() was called
	sequenced    bool   // nextval() or setval() was called
	scanOrder    string // Plan.ScanOrder
	oneRow       bool   // Plan.OneRow
	indexAllowed bool   // the next column may stand for a full text index (checkIndexColumn)
	// records are the fields of the statement's records (recordType).
	records  [][]pgtype.Field
	catalog  bool        // Plan.Catalog
	local    bool        // Plan.Local
	calls    bool        // Plan.Calls
	acts     bool        // a function was called that does more than to return a result
	localUse nameAt      // the first reason for which a statement that writes is local
	locking  bool        // a query has a locking clause
	affinity bool        // the result of a query is compared by SQLite's rules for values without a type
	dropped  []*Relation // by this DROP or TRUNCATE
	stepped  bool        // the statement gets Plan.Steps
	randoms  int         // counts the calls of functions with random results
	sizes    sizes

	filling bool // the statement may write to a materialized view
	// For SQL of the program itself (catalog.go):
	own       int    // how deep it is nested
	arguments []expr // of the inlined function
	ranges    int    // the number of names given by unambiguous

	options Options
	routineUse
}

func (r *resolver) fail(pos int, code errcode.Code, format string, args ...any) *errcode.Error {
	err := errcode.Newf(code, format, args...)
	r.failWith(pos, err)
	return err
}

func (r *resolver) failWith(pos int, err *errcode.Error) {
	if r.err == nil {
		if err.Position == 0 {
			err.Position = position(r.src, pos)
		}
		r.err = err
	}
}

func (r *resolver) unsupported(pos int, format string, args ...any) *errcode.Error {
	return r.fail(pos, errcode.FeatureNotSupported, format+" is not supported", args...)
}

// asError returns err as an error for the client. Errors of pgtype are that already.
func asError(err error) *errcode.Error {
	var e *errcode.Error
	if errors.As(err, &e) {
		copy := *e
		return &copy
	}
	return errcode.Newf(errcode.InternalError, "%v", err)
}

// location returns the session's time zone.
func (r *resolver) location() *time.Location {
	if r.loc == nil {
		r.loc = time.UTC
		if r.zone != "" {
			loc, err := pgtype.LoadLocation(r.zone)
			if err != nil {
				r.failWith(0, asError(err))
				return time.UTC
			}
			r.loc = loc
		}
	}
	return r.loc
}

// session returns a reference to a session value, which becomes a parameter after those of the user.
func (r *resolver) session(pos int, which SessionValue) expr {
	if (r.inDefault || r.stored == "a view" && r.schema.Level >= feature.ClockReset) && which == TimeZone {
		return &emitCall{node: node{pos, pgtype.Of(pgtype.Text)}, name: zoneFunction}
	}
	if r.stored == columnConversion && which == TimeZone {
		r.zoneUsed = true
		return text(pos, r.location().String())
	}
	if r.stored != "" {
		err := r.unsupported(pos, "%s in %s", sessionNames[which], r.stored)
		if which == TimeZone {
			err.WithHint("A timestamptz with DEFAULT now() does not depend on it.")
		}
	}
	local := false
	switch which {
	case BackendPID, InRecovery, Settings, Channels, Activity, Locks, Cursors, Statements, Copies, StartTime:
		local = true
	}
	if local {
		r.onlyHere(pos, sessionNames[which])
	}
	found := false
	for _, s := range r.sessions {
		found = found || s == which
	}
	if !found {
		r.sessions = append(r.sessions, which)
	}
	return &sessionRef{node: node{pos, pgtype.Of(sessionTypes[which])}, which: which}
}

var sessionNames = map[SessionValue]string{
	CurrentUser: "current_user", TimeZone: "a conversion by the session's time zone",
	ApplicationName: "application_name", BackendPID: "pg_backend_pid()", InRecovery: "pg_is_in_recovery()",
	Settings: "a setting of the session", Notifier: "the process id", TriggerDepth: "pg_trigger_depth()",
	TransactionID: "the transaction's id",
	Channels:      "the session's channels", Activity: "the node's sessions", Locks: "the node's locks", StartTime: "the node's start time",
	Cursors: "the session's cursors", Statements: "the session's statements", Copies: "the progress of COPY",
	SequenceNumbers: "currval()",
}

var sessionTypes = map[SessionValue]uint32{
	CurrentUser: pgtype.Name, TimeZone: pgtype.Text, ApplicationName: pgtype.Text,
	BackendPID: pgtype.Int4, InRecovery: pgtype.Bool, Settings: pgtype.Text, Notifier: pgtype.Int4, Channels: pgtype.ArrayOf(pgtype.Text),
	TransactionID: pgtype.Text, Activity: pgtype.Text, Locks: pgtype.Text, StartTime: pgtype.Timestamptz,
	Cursors: pgtype.Text, Statements: pgtype.Text, Copies: pgtype.Text,
	SequenceNumbers: pgtype.Text, TriggerDepth: pgtype.Int4,
}

// cteScope is a list of the WITH queries that can be used.
type cteScope struct {
	parent *cteScope
	cte    *cte
}

// scope is where column names are looked up: first in the items of a FROM, then in the parent scope.
type scope struct {
	parent *scope
	items  []*rangeItem
	core   *grouping // of the SELECT that the scope belongs to
	beside *scope    // in FROM: the tables to the left, for LATERAL
	used   bool      // a column was found here
	bare   bool      // columns are printed without their table
	clause string    // a clause that cannot contain aggregates, such as "WHERE"
}

// rangeItem is an item of FROM.
type rangeItem struct {
	name     string // the name that can qualify its columns, or ""
	emit     string // its name in SQLite's SQL
	relation *Relation
	tableOID uint32 // of a relation; 0: there is no column tableoid
	columns  []rangeColumn
	optional bool // an outer join may fill its columns with NULL
	xmax     *rangeColumn
	zoned    expr // resolver.zonedView
	xmaxUsed bool
	views    *writtenViews // of a statement's target
	covered  bool          // a join has its columns: only qualified names find them here
	whole    *rangeColumn  // of a function: its result, which the item's name stands for
}

type rangeColumn struct {
	name, emit string
	typ        pgtype.Type
	notNull    bool
	hidden     bool // left out of *
	inexact    bool // Column.Inexact
	set        *setColumn
	tableOID   uint32 // the column is tableoid
	sql        string // what the column stands for, if the table does not have it
	stands     expr   // the same as an expression
	attribute  int16
}

// grouping collects the aggregates and columns of a SELECT, to check that each column is grouped or aggregated.
type grouping struct {
	calls       []*call   // of aggregates and GROUPING
	grouped     []expr    // expressions inside aggregates that must be grouped all the same
	windowed    bool      // it calls a window function
	levels      []*setRef // of set-returning functions: the arguments of each use the ones before
	depth       int       // how many levels the arguments of the current call have used
	current     nameAt    // that call
	listed      bool      // the select list is resolved: equal calls that follow mean the same set
	inside      int       // depth of aggregate calls
	windows     map[string]*window
	outer       []*columnRef // columns of this SELECT that its subqueries use
	setsAllowed bool         // the clause that is being resolved can call set-returning functions
}
