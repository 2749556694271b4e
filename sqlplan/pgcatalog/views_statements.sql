-- Views of cursors, prepared statements and running statements.

CREATE VIEW pg_catalog.pg_cursors AS
SELECT c.name, c.statement, c.holdable::boolean, c.is_binary::boolean, c.scrollable::boolean, c.created::timestamptz
FROM quorate_cursors() c;

CREATE VIEW pg_catalog.pg_prepared_statements AS
SELECT s.name, s.statement, s.created::timestamptz, s.types::oid[]::regtype[], s.from_sql::boolean, s.uses::bigint, 0
FROM quorate_statements() s;

CREATE VIEW pg_catalog.pg_stat_progress_copy AS
SELECT a.pid, a.datid, a.datname, c.relid::oid, c.command, 'PIPE', c.bytes::bigint, 0, c.tuples::bigint, c.skipped::bigint
FROM quorate_copies() c JOIN pg_catalog.pg_stat_activity a ON a.pid = c.pid::integer;
