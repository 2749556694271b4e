-- Views of information_schema about what uses what.

CREATE VIEW information_schema.view_table_usage AS
SELECT DISTINCT current_database(), quorate_namespace_name(v.relnamespace), v.relname, current_database(), quorate_namespace_name(t.relnamespace), t.relname
FROM pg_catalog.pg_rewrite r JOIN pg_catalog.pg_class v ON v.oid = r.ev_class
  JOIN pg_catalog.pg_depend d ON d.classid = 2618 AND d.objid = r.oid AND d.refclassid = 1259 AND d.deptype = 'n'
  JOIN pg_catalog.pg_class t ON t.oid = d.refobjid
WHERE v.relkind = 'v' AND t.relkind IN ('r', 'v');

CREATE VIEW information_schema.column_udt_usage AS
SELECT udt_catalog, udt_schema, udt_name, table_catalog, table_schema, table_name, column_name FROM information_schema.columns;

CREATE VIEW information_schema.element_types AS
SELECT current_database(), quorate_namespace_name(c.relnamespace), c.relname, 'TABLE', a.attnum::text,
  CASE WHEN e.typnamespace = 11 THEN format_type(e.oid, NULL) ELSE 'USER-DEFINED' END,
  NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL,
  current_database(), quorate_namespace_name(e.typnamespace), e.typname, NULL, NULL, NULL, NULL, 'a' || a.attnum::text
FROM pg_catalog.pg_class c JOIN pg_catalog.pg_attribute a ON a.attrelid = c.oid
  JOIN pg_catalog.pg_type t ON t.oid = a.atttypid AND t.typlen = -1 JOIN pg_catalog.pg_type e ON e.oid = t.typelem
WHERE c.relkind IN ('r', 'v');

CREATE VIEW information_schema.column_privileges AS
SELECT current_user, current_user, c.table_catalog, c.table_schema, c.table_name, c.column_name, p.privilege, 'YES'
FROM information_schema.columns c CROSS JOIN (VALUES ('INSERT'), ('REFERENCES'), ('SELECT'), ('UPDATE')) p (privilege);

CREATE VIEW information_schema.role_column_grants AS
SELECT * FROM information_schema.column_privileges;

CREATE VIEW information_schema.triggered_update_columns AS
SELECT current_database(), n.nspname, t.tgname, current_database(), n.nspname, c.relname, a.attname
FROM pg_catalog.pg_trigger t JOIN pg_catalog.pg_class c ON c.oid = t.tgrelid JOIN pg_catalog.pg_namespace n ON n.oid = c.relnamespace
  JOIN pg_catalog.pg_attribute a ON a.attrelid = c.oid AND a.attnum = ANY (t.tgattr);
