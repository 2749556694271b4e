-- The relations that are views here. The columns take their names and types from relations.txt.

CREATE VIEW pg_catalog.pg_authid AS
SELECT 10, current_user, true, true, true, true, true, true, true, -1, NULL, NULL
UNION ALL SELECT r.id, r.name, false, true, false, false, false, false, false, -1, NULL, NULL
FROM (VALUES (6171, 'pg_database_owner'), (6181, 'pg_read_all_data'), (6182, 'pg_write_all_data'), (3373, 'pg_monitor'),
  (3374, 'pg_read_all_settings'), (3375, 'pg_read_all_stats'), (3377, 'pg_stat_scan_tables'), (4569, 'pg_read_server_files'),
  (4570, 'pg_write_server_files'), (4571, 'pg_execute_server_program'), (4200, 'pg_signal_backend'), (4544, 'pg_checkpoint')) r (id, name);

CREATE VIEW pg_catalog.pg_roles AS
SELECT rolname, rolsuper, rolinherit, rolcreaterole, rolcreatedb, rolcanlogin, rolreplication, rolconnlimit, '********',
  rolvaliduntil, rolbypassrls, NULL, oid
FROM pg_catalog.pg_authid;

CREATE VIEW pg_catalog.pg_shadow AS
SELECT rolname, oid, rolcreatedb, rolsuper, rolreplication, rolbypassrls, rolpassword, rolvaliduntil, NULL
FROM pg_catalog.pg_authid WHERE rolcanlogin;

CREATE VIEW pg_catalog.pg_user AS
SELECT usename, usesysid, usecreatedb, usesuper, userepl, usebypassrls, '********', valuntil, useconfig FROM pg_catalog.pg_shadow;

CREATE VIEW pg_catalog.pg_group AS
SELECT rolname, oid, ARRAY[]::oid[] FROM pg_catalog.pg_authid WHERE NOT rolcanlogin;

CREATE VIEW pg_catalog.pg_tables AS
SELECT n.nspname, c.relname, pg_get_userbyid(c.relowner), NULL, c.relhasindex, c.relhasrules, c.relhastriggers, c.relrowsecurity
FROM pg_catalog.pg_class c JOIN pg_catalog.pg_namespace n ON n.oid = c.relnamespace
WHERE c.relkind IN ('r', 'p');

CREATE VIEW pg_catalog.pg_views AS
SELECT n.nspname, c.relname, pg_get_userbyid(c.relowner), quorate_qualify(r.quorate_definition[1])
FROM pg_catalog.pg_class c JOIN pg_catalog.pg_namespace n ON n.oid = c.relnamespace
  LEFT JOIN pg_catalog.pg_rewrite r ON r.ev_class = c.oid
WHERE c.relkind = 'v';

CREATE VIEW pg_catalog.pg_matviews AS
SELECT n.nspname, c.relname, pg_get_userbyid(c.relowner), NULL, c.relhasindex, c.relispopulated, pg_get_viewdef(c.oid)
FROM pg_catalog.pg_class c JOIN pg_catalog.pg_namespace n ON n.oid = c.relnamespace
WHERE c.relkind = 'm';

CREATE VIEW pg_catalog.pg_indexes AS
SELECT n.nspname, c.relname, i.relname, NULL, quorate_qualify(x.quorate_definition[1])
FROM pg_catalog.pg_index x JOIN pg_catalog.pg_class c ON c.oid = x.indrelid JOIN pg_catalog.pg_class i ON i.oid = x.indexrelid
  JOIN pg_catalog.pg_namespace n ON n.oid = c.relnamespace;

CREATE VIEW pg_catalog.pg_sequences AS
SELECT n.nspname, c.relname, pg_get_userbyid(c.relowner), s.seqtypid::regtype, s.seqstart, s.seqmin, s.seqmax, s.seqincrement, s.seqcycle, s.seqcache, quorate_sequence_last(s.seqrelid)
FROM pg_catalog.pg_sequence s JOIN pg_catalog.pg_class c ON c.oid = s.seqrelid JOIN pg_catalog.pg_namespace n ON n.oid = c.relnamespace;

-- Nothing is counted for a table or an index: these views name them, so that joins find them.

CREATE VIEW pg_catalog.pg_stat_all_tables AS
SELECT c.oid, n.nspname, c.relname, 0, 0, 0, 0, 0, 0, 0, 0, 0, 0, 0, 0, NULL, NULL, NULL, NULL, 0, 0, 0, 0
FROM pg_catalog.pg_class c JOIN pg_catalog.pg_namespace n ON n.oid = c.relnamespace WHERE c.relkind = 'r';

CREATE VIEW pg_catalog.pg_stat_user_tables AS
SELECT * FROM pg_catalog.pg_stat_all_tables WHERE schemaname NOT IN ('pg_catalog', 'information_schema');

CREATE VIEW pg_catalog.pg_stat_sys_tables AS
SELECT * FROM pg_catalog.pg_stat_all_tables WHERE schemaname IN ('pg_catalog', 'information_schema');

CREATE VIEW pg_catalog.pg_stat_all_indexes AS
SELECT c.oid, i.oid, n.nspname, c.relname, i.relname, 0, 0, 0
FROM pg_catalog.pg_index x JOIN pg_catalog.pg_class c ON c.oid = x.indrelid JOIN pg_catalog.pg_class i ON i.oid = x.indexrelid
  JOIN pg_catalog.pg_namespace n ON n.oid = c.relnamespace;

CREATE VIEW pg_catalog.pg_stat_user_indexes AS
SELECT * FROM pg_catalog.pg_stat_all_indexes WHERE schemaname NOT IN ('pg_catalog', 'information_schema');

CREATE VIEW pg_catalog.pg_stat_sys_indexes AS
SELECT * FROM pg_catalog.pg_stat_all_indexes WHERE schemaname IN ('pg_catalog', 'information_schema');

-- The sessions of this node.

CREATE VIEW pg_catalog.pg_stat_activity AS
SELECT a.datid::oid, a.datname, a.pid::int4, NULL, 10, a.usename, a.application_name, a.client_addr, NULL, a.client_port, a.backend_start, a.xact_start,
  a.query_start, a.state_change, a.wait_event_type, a.wait_event, a.state, NULL, NULL, NULL, a.query, 'client backend'
FROM quorate_activity() a;

CREATE VIEW pg_catalog.pg_locks AS
SELECT l.locktype, 5, l.relation, NULL, NULL, NULL, NULL, l.classid, l.objid, l.objsubid, l.pid, l.pid::int4, l.mode, l.granted = 't', false, NULL
FROM quorate_locks() l;
