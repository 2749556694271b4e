-- Views of the session and the server.

CREATE VIEW pg_catalog.pg_settings AS
SELECT s.name, s.setting, nullif(s.unit, ''), 'Quorate', s.description, NULL, s.context,
  CASE WHEN s.initial IN ('on', 'off') THEN 'bool' WHEN s.name LIKE '%_cost' OR s.initial ~ '^[0-9]+[.][0-9]+$' THEN 'real'
    WHEN s.initial ~ '^-?[0-9]+$' THEN 'integer' ELSE 'string' END,
  s.source, NULL, NULL, NULL, s.initial, s.reset, NULL, NULL, false
FROM quorate_settings() s;

CREATE VIEW pg_catalog.pg_timezone_names AS
SELECT z.name, split_part(z.state, ' ', 1), split_part(z.state, ' ', 2)::int4 * interval '1 second', split_part(z.state, ' ', 3)::boolean
FROM (SELECT name, quorate_zone_state(name) AS state FROM unnest(quorate_zones()) n (name)) z;

CREATE VIEW pg_catalog.pg_available_extension_versions AS
SELECT name, default_version, installed_version IS NOT NULL, true, true, name <> 'plpgsql', CASE name WHEN 'plpgsql' THEN 'pg_catalog' END, NULL, comment
FROM pg_catalog.pg_available_extensions;

-- Only sessions are counted.

CREATE VIEW pg_catalog.pg_stat_database AS
SELECT d.oid, d.datname, (SELECT count(*) FROM pg_catalog.pg_stat_activity a WHERE a.datid = d.oid),
  0, 0, 0, 0, 0, 0, 0, 0, 0, 0, 0, 0, 0, NULL, NULL, 0, 0, 0, 0, 0, 0, 0, 0, 0, NULL
FROM pg_catalog.pg_database d;

CREATE VIEW pg_catalog.pg_stat_ssl AS
SELECT pid, false, NULL, NULL, NULL, NULL, NULL, NULL FROM pg_catalog.pg_stat_activity;

CREATE VIEW pg_catalog.pg_statio_all_tables AS
SELECT relid, schemaname, relname, 0, 0, 0, 0, NULL, NULL, NULL, NULL FROM pg_catalog.pg_stat_all_tables;

CREATE VIEW pg_catalog.pg_statio_user_tables AS
SELECT * FROM pg_catalog.pg_statio_all_tables WHERE relid >= 16384;

CREATE VIEW pg_catalog.pg_statio_all_indexes AS
SELECT relid, indexrelid, schemaname, relname, indexrelname, 0, 0 FROM pg_catalog.pg_stat_all_indexes;

CREATE VIEW pg_catalog.pg_statio_user_indexes AS
SELECT * FROM pg_catalog.pg_statio_all_indexes WHERE relid >= 16384;
