-- The sessions of this node.

CREATE FUNCTION pg_blocking_pids(int4) RETURNS int4[]
RETURN coalesce((SELECT l.blockers::int4[] FROM quorate_locks() l WHERE l.pid = $1::text AND l.granted = 'f' LIMIT 1), ARRAY[]::int4[]);

CREATE FUNCTION pg_safe_snapshot_blocking_pids(int4) RETURNS int4[]
RETURN ARRAY[]::int4[];

CREATE FUNCTION pg_postmaster_start_time() RETURNS timestamptz
RETURN quorate_start_time();

CREATE FUNCTION pg_conf_load_time() RETURNS timestamptz
RETURN quorate_start_time();

-- The session.

CREATE FUNCTION inet_client_addr() RETURNS inet
RETURN (SELECT a.client_addr::inet FROM quorate_activity() a WHERE a.pid = pg_backend_pid()::text);

CREATE FUNCTION inet_client_port() RETURNS int4
RETURN (SELECT a.client_port::int4 FROM quorate_activity() a WHERE a.pid = pg_backend_pid()::text);

CREATE FUNCTION pg_listening_channels() RETURNS SETOF text
RETURN quorate_channels();

CREATE FUNCTION pg_notification_queue_usage() RETURNS float8
RETURN 0;
