// Package pgwire implements PostgreSQL's protocol, version 3. It executes statements through the interface Backend,
// which package node implements.
//
// # Files
//
//	server.go          accepts, counts and closes connections
//	startup.go         packets before a session starts; user, database and options
//	session.go         reads messages, executes them, and sends errors
//	wire.go            frames: one byte of type, four of length, the body
//	simple.go          Query
//	extended.go        Parse, Bind, Execute …
//	transaction.go     the implicit transaction, which executes the statements of both
//	block.go           transaction blocks, from BEGIN to COMMIT
//	own.go             transactions that write and are not complete in one message
//	procedural.go      what functions and triggers need of the session
//	cursor.go          DECLARE, CLOSE
//	fetch.go           FETCH, MOVE
//	temporary.go       temporary relations
//	sessionviews.go    pg_cursors, pg_prepared_statements, pg_stat_progress_copy
//	advisory.go        advisory locks, and queries that call functions of the session
//	notify.go          LISTEN, and notifications
//	activity.go        what pg_stat_activity and pg_locks show
//	portal.go          plans and parameters
//	rows.go            results
//	copyout.go         COPY TO STDOUT
//	copyin.go          COPY FROM STDIN
//	sessioncommand.go  SET, SHOW, DEALLOCATE, BEGIN …
//	settings.go        the settings for SET and SHOW
//	cancel.go          cancel requests, statement_timeout, shutdown
//	clientcheck.go     cancels the statements of disconnected clients
//	errors.go          errors for clients
//	metrics.go         metrics
//
// A message on the wire (PostgreSQL manual, section 55.7):
//
//	┌──────┬───────────────┬─────────────────┐
//	│ type │ length        │ body            │   length counts itself, not the
//	│ 1    │ 4, big endian │ length−4        │   type; startup packets have no type
//	└──────┴───────────────┴─────────────────┘
//
// # Transactions
//
// As in PostgreSQL, the statements of a Query message, or all Executes up to Sync, are one transaction, unless BEGIN has
// begun a longer one. Statements are queued as long as the whole transaction may still arrive with them. Then they are
// executed together: in one read view if they only read, and otherwise as one command in the log.
//
// If the client waits for an answer before the transaction is complete, the session opens a transaction of its own, which
// executes each statement as it comes (own.go). Transaction blocks that only read need none: at READ COMMITTED each message
// has a read view, and otherwise the block keeps one.
//
// If a pipeline that writes fails before it is executed, its earlier statements have no results.
//
// # Schema changes
//
// A plan is valid for one version of the schema. The Backend returns ErrSchemaChanged if it has another one, and the
// session plans the statement again. It does so too if a name is unknown, after the node has caught up with the
// cluster: a table that was created on one node can be used at once on another. DDL does not invalidate prepared
// statements, but if their result would change, they are refused with 0A000.
package pgwire
