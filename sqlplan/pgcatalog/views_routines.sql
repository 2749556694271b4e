-- The views of information_schema about functions, procedures and triggers.

CREATE VIEW information_schema.triggers AS
SELECT current_database(), n.nspname, t.tgname, e.event, current_database(), n.nspname, c.relname,
  rank() OVER (PARTITION BY t.tgrelid, e.event, t.tgtype & 67 ORDER BY t.tgname), pg_get_expr(t.tgqual, t.tgrelid),
  substr(pg_get_triggerdef(t.oid), strpos(pg_get_triggerdef(t.oid), CASE t.tgfoid WHEN 0 THEN 'BEGIN' ELSE 'EXECUTE FUNCTION' END)),
  CASE t.tgtype & 1 WHEN 1 THEN 'ROW' ELSE 'STATEMENT' END,
  CASE t.tgtype & 66 WHEN 2 THEN 'BEFORE' WHEN 64 THEN 'INSTEAD OF' ELSE 'AFTER' END, t.tgoldtable, t.tgnewtable, NULL, NULL, NULL
FROM pg_catalog.pg_trigger t JOIN pg_catalog.pg_class c ON c.oid = t.tgrelid JOIN pg_catalog.pg_namespace n ON n.oid = c.relnamespace
  JOIN (SELECT 4 AS bit, 'INSERT' AS event UNION ALL SELECT 8, 'DELETE' UNION ALL SELECT 16, 'UPDATE') e ON t.tgtype & e.bit <> 0;

CREATE VIEW information_schema.routines AS
SELECT current_database(), n.nspname, p.proname || '_' || p.oid, current_database(), n.nspname, p.proname,
  CASE p.prokind WHEN 'f' THEN 'FUNCTION' WHEN 'p' THEN 'PROCEDURE' END, NULL, NULL, NULL, NULL, NULL, NULL,
  CASE WHEN t.typcategory = 'A' THEN 'ARRAY' WHEN t.typnamespace <> 11 THEN 'USER-DEFINED' ELSE format_type(t.oid, NULL) END, NULL, NULL,
  NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, CASE WHEN p.prokind <> 'p' THEN current_database() END,
  tn.nspname, t.typname, NULL, NULL, NULL, NULL, CASE WHEN p.prokind <> 'p' THEN '0' END,
  CASE l.lanname WHEN 'sql' THEN 'SQL' ELSE 'EXTERNAL' END, p.prosrc, NULL, upper(l.lanname), 'GENERAL',
  CASE p.provolatile WHEN 'i' THEN 'YES' ELSE 'NO' END, 'MODIFIES', CASE WHEN p.proisstrict THEN 'YES' WHEN p.prokind <> 'p' THEN 'NO' END,
  NULL, 'YES', 0, NULL, NULL, CASE WHEN p.prosecdef THEN 'DEFINER' ELSE 'INVOKER' END, NULL, NULL, NULL, 'NO', NULL, NULL, NULL, 'NO', NULL,
  NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL
FROM pg_catalog.pg_proc p JOIN pg_catalog.pg_namespace n ON n.oid = p.pronamespace
  JOIN pg_catalog.pg_language l ON l.oid = p.prolang LEFT JOIN pg_catalog.pg_type t ON t.oid = p.prorettype AND p.prokind <> 'p'
  LEFT JOIN pg_catalog.pg_namespace tn ON tn.oid = t.typnamespace;

CREATE VIEW information_schema.parameters AS
SELECT current_database(), n.nspname, p.proname || '_' || p.oid, a.n,
  CASE p.proargmodes[a.n] WHEN 'b' THEN 'INOUT' WHEN 'o' THEN 'OUT' WHEN 't' THEN 'OUT' ELSE 'IN' END, 'NO', 'NO',
  nullif(p.proargnames[a.n], ''),
  CASE WHEN t.typcategory = 'A' THEN 'ARRAY' WHEN t.typnamespace <> 11 THEN 'USER-DEFINED' ELSE format_type(t.oid, NULL) END, NULL, NULL,
  NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, current_database(), tn.nspname, t.typname, NULL, NULL, NULL, NULL,
  a.n, NULL
FROM pg_catalog.pg_proc p JOIN pg_catalog.pg_namespace n ON n.oid = p.pronamespace
  CROSS JOIN unnest(coalesce(p.proallargtypes, p.proargtypes::oid[])) WITH ORDINALITY a(type, n)
  JOIN pg_catalog.pg_type t ON t.oid = a.type JOIN pg_catalog.pg_namespace tn ON tn.oid = t.typnamespace;
