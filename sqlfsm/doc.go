// Package sqlfsm is the replicated state machine: it applies committed commands to an SQLite database, and runs queries
// on it.
//
// Its input are log entries that hold commands (AppendCommand), in the order of their indexes. The same entries give
// the same database and the same results on every node, however they are batched, and wherever a node was stopped and
// restarted. The package knows neither raft nor pgwire: indexes and terms are plain numbers here.
//
// # The file
//
// One SQLite database in WAL mode holds the users' tables and internal ones, which users' SQL cannot write:
//
//	_quorate_meta    one row: applied index and term, clock, schema version, effects digest
//	_quorate_types   relation, column → PostgreSQL type name and modifier
//	_quorate_origins which commands were applied, so that none is applied twice (package sessions)
//
// and from feature level 1 on:
//
//	_quorate_objects  the ids of tables, views, indexes and triggers (objectids.go)
//	_quorate_comments what COMMENT ON says about them
//	_quorate_sequences the sequences (package sequences)
//	_quorate_namespaces databases and schemas (namespaces.go)
//	_quorate_user_types the types of CREATE TYPE (usertypes.go)
//	_quorate_routines functions, procedures, and the triggers that call them (routines.go)
//	_quorate_changes  the last entry that has changed each table (lastchanges.go)
//	_quorate_outcomes which transactions were committed, for clients that ask (outcomes.go)
//	_quorate_pieces   the changes of large transactions, until their COMMIT (pieces.go)
//
// The row of _quorate_meta is updated in the SQLite transaction that applies the entries. So the file always is at
// exactly one index. After a power loss it may be at an earlier one (synchronous=NORMAL), and the node applies the rest
// again.
//
// Checkpoints make the database durable up to the index Durable, outside the write path. MakeDurable does so at any
// time, also while reads hold up checkpoints. The log may be compacted up to there. After a failed sync the WAL is not
// trusted: Close leaves it as it is, and Open writes it again.
//
// # Snapshots
//
// A snapshot is the whole database at one index, as an SQLite file. Its header (offsets 18 and 19) says that there is
// no WAL beside it. WriteSnapshot writes one while entries are applied. Install changes the header back and replaces the
// database by the snapshot. Beside the database NAME there may be
//
//	NAME-wal      SQLite's WAL
//	NAME-install  a snapshot that is to replace NAME; Open finishes that
//
// # Commands
//
// Numbers are big endian; a uvarint is that of encoding/binary.
//
//	+---------+------+------+---------+-----+-----------+
//	| version | kind | node | session | seq | low water |
//	|    1    |  1   |  8   |    8    |  8  |     8     |
//	+---------+------+------+---------+-----+-----------+----------------+
//	| time 8 | PRNG seed 32 | schema version 8                           |
//	+--------------------------------------------------------------------+
//	| statements: uvarint count, then each:                              |
//	|   flags 1 (1: DDL, 2: returns rows, 4: quick) | uvarint length, SQL          |
//	|   uvarint count of type changes, each: op 1 | relation | column |  |
//	|     new name (each uvarint length, text) | type OID 4 | modifier 4 |
//	|   uvarint count of arguments, each as value.Value.Append writes it |
//	+--------------------------------------------------------------------+
//
// Only KindSQL and KindLoad have statements. KindTransaction has the rows that an interactive transaction has changed
// (transactionentry.go). A registration ends with the index (8 bytes) up to which its node had
// applied the log, a change of the feature level with the new level (4 bytes).
//
// # Rules of Apply
//
//   - An entry is applied as a whole or not at all: it runs in a SAVEPOINT of the batch's transaction.
//   - No state of the connection outlives an entry: the clock, the PRNG, last_insert_rowid(), changes() and the budget
//     start anew, and full text indexes write what they hold in memory (fulltext.go).
//   - SQL whose effects could differ between nodes is refused (guard.go). Execution is limited by a budget (budget.go,
//     functions.go), compilation by the length of the statement with its views written out (views.go).
//   - VACUUM and ANALYZE are batches of their own (maintenance.go).
//   - Query plans depend on the file alone. Where SQLite's schema in memory could differ from the stored one, as after
//     ANALYZE or an undone batch, the connection reads it again, as after a restart (redefined in apply.go).
//   - An error that depends on the node (I/O, full disk, memory) is never a result: Apply returns it, and reports
//     nothing of the batch. Nor is an outcome that an entry reached after its context had ended.
//
// docs/internals/determinism.md lists the rules by kinds of SQL.
package sqlfsm
