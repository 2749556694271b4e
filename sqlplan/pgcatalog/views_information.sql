-- The views of information_schema.

CREATE VIEW information_schema.information_schema_catalog_name AS
SELECT current_database();

CREATE VIEW information_schema.enabled_roles AS
SELECT rolname FROM pg_catalog.pg_authid;

CREATE VIEW information_schema.schemata AS
SELECT current_database(), nspname, pg_get_userbyid(nspowner), NULL, NULL, NULL, NULL FROM pg_catalog.pg_namespace;

CREATE VIEW information_schema.tables AS
SELECT current_database(), n.nspname, c.relname, CASE WHEN c.relpersistence = 't' THEN 'LOCAL TEMPORARY' WHEN c.relkind = 'v' THEN 'VIEW' ELSE 'BASE TABLE' END,
  NULL, NULL, NULL, NULL, NULL, CASE WHEN pg_relation_is_updatable(c.oid::regclass, false) > 0 THEN 'YES' ELSE 'NO' END, 'NO', NULL
FROM pg_catalog.pg_class c JOIN pg_catalog.pg_namespace n ON n.oid = c.relnamespace
WHERE c.relkind IN ('r', 'v');

CREATE VIEW information_schema.views AS
SELECT current_database(), n.nspname, c.relname, quorate_qualify(r.quorate_definition[1]), 'NONE',
  CASE WHEN pg_relation_is_updatable(c.oid::regclass, false) > 0 THEN 'YES' ELSE 'NO' END,
  CASE WHEN pg_relation_is_updatable(c.oid::regclass, false) > 0 THEN 'YES' ELSE 'NO' END, 'NO', 'NO', 'NO'
FROM pg_catalog.pg_class c JOIN pg_catalog.pg_namespace n ON n.oid = c.relnamespace
  LEFT JOIN pg_catalog.pg_rewrite r ON r.ev_class = c.oid
WHERE c.relkind = 'v';

CREATE VIEW information_schema.columns AS
SELECT current_database(), n.nspname, c.relname, a.attname, a.attnum,
  CASE WHEN a.attgenerated = '' THEN pg_get_expr(d.adbin, d.adrelid) END,
  CASE WHEN a.attnotnull OR t.typnotnull THEN 'NO' ELSE 'YES' END,
  CASE WHEN b.typelem <> 0 AND b.typlen = -1 THEN 'ARRAY' WHEN b.typnamespace = 11 THEN format_type(b.oid, NULL) ELSE 'USER-DEFINED' END,
  _pg_char_max_length(b.oid, greatest(a.atttypmod, t.typtypmod)), _pg_char_octet_length(b.oid, greatest(a.atttypmod, t.typtypmod)),
  _pg_numeric_precision(b.oid, greatest(a.atttypmod, t.typtypmod)), _pg_numeric_precision_radix(b.oid, -1),
  _pg_numeric_scale(b.oid, greatest(a.atttypmod, t.typtypmod)), _pg_datetime_precision(b.oid, greatest(a.atttypmod, t.typtypmod)),
  _pg_interval_type(b.oid, greatest(a.atttypmod, t.typtypmod)), NULL, NULL, NULL, NULL,
  CASE WHEN a.attcollation NOT IN (0, 100) THEN current_database() END, CASE WHEN a.attcollation NOT IN (0, 100) THEN 'pg_catalog' END,
  (SELECT o.collname FROM pg_catalog.pg_collation o WHERE o.oid = a.attcollation AND o.oid <> 100),
  CASE WHEN t.typtype = 'd' THEN current_database() END, CASE WHEN t.typtype = 'd' THEN quorate_namespace_name(t.typnamespace) END,
  CASE WHEN t.typtype = 'd' THEN t.typname END,
  current_database(), quorate_namespace_name(b.typnamespace), b.typname, NULL, NULL, NULL, NULL, a.attnum::text, 'NO',
  CASE WHEN a.attidentity = '' THEN 'NO' ELSE 'YES' END,
  CASE a.attidentity WHEN 'a' THEN 'ALWAYS' WHEN 'd' THEN 'BY DEFAULT' END,
  CASE WHEN a.attidentity <> '' THEN (SELECT s.seqstart::text FROM pg_catalog.pg_depend x JOIN pg_catalog.pg_sequence s ON s.seqrelid = x.objid WHERE x.refobjid = a.attrelid AND x.refobjsubid = a.attnum AND x.deptype = 'i') END,
  CASE WHEN a.attidentity <> '' THEN (SELECT s.seqincrement::text FROM pg_catalog.pg_depend x JOIN pg_catalog.pg_sequence s ON s.seqrelid = x.objid WHERE x.refobjid = a.attrelid AND x.refobjsubid = a.attnum AND x.deptype = 'i') END,
  CASE WHEN a.attidentity <> '' THEN (SELECT s.seqmax::text FROM pg_catalog.pg_depend x JOIN pg_catalog.pg_sequence s ON s.seqrelid = x.objid WHERE x.refobjid = a.attrelid AND x.refobjsubid = a.attnum AND x.deptype = 'i') END,
  CASE WHEN a.attidentity <> '' THEN (SELECT s.seqmin::text FROM pg_catalog.pg_depend x JOIN pg_catalog.pg_sequence s ON s.seqrelid = x.objid WHERE x.refobjid = a.attrelid AND x.refobjsubid = a.attnum AND x.deptype = 'i') END,
  CASE WHEN a.attidentity <> '' AND (SELECT s.seqcycle FROM pg_catalog.pg_depend x JOIN pg_catalog.pg_sequence s ON s.seqrelid = x.objid WHERE x.refobjid = a.attrelid AND x.refobjsubid = a.attnum AND x.deptype = 'i') THEN 'YES' ELSE 'NO' END,
  CASE WHEN a.attgenerated = '' THEN 'NEVER' ELSE 'ALWAYS' END,
  CASE WHEN a.attgenerated <> '' THEN pg_get_expr(d.adbin, d.adrelid) END,
  CASE WHEN c.relkind = 'r' OR pg_column_is_updatable(c.oid::regclass, a.attnum, false) THEN 'YES' ELSE 'NO' END
FROM pg_catalog.pg_attribute a JOIN pg_catalog.pg_class c ON c.oid = a.attrelid
  JOIN pg_catalog.pg_namespace n ON n.oid = c.relnamespace JOIN pg_catalog.pg_type t ON t.oid = a.atttypid
  LEFT JOIN pg_catalog.pg_type b ON b.oid = CASE WHEN t.typtype = 'd' THEN t.typbasetype ELSE t.oid END
  LEFT JOIN pg_catalog.pg_attrdef d ON d.adrelid = a.attrelid AND d.adnum = a.attnum
WHERE c.relkind IN ('r', 'v') AND a.attnum > 0;

CREATE VIEW information_schema.sequences AS
SELECT current_database(), n.nspname, c.relname, format_type(s.seqtypid, NULL), CASE s.seqtypid WHEN 21 THEN 16 WHEN 23 THEN 32 ELSE 64 END, 2, 0,
  s.seqstart::text, s.seqmin::text, s.seqmax::text, s.seqincrement::text, CASE WHEN s.seqcycle THEN 'YES' ELSE 'NO' END
FROM pg_catalog.pg_sequence s JOIN pg_catalog.pg_class c ON c.oid = s.seqrelid JOIN pg_catalog.pg_namespace n ON n.oid = c.relnamespace
WHERE NOT EXISTS (SELECT 1 FROM pg_catalog.pg_depend d WHERE d.classid = 1259 AND d.objid = s.seqrelid AND d.deptype = 'i');

CREATE VIEW information_schema.table_constraints AS
SELECT current_database(), n.nspname, k.conname, current_database(), n.nspname, c.relname,
  CASE k.contype WHEN 'c' THEN 'CHECK' WHEN 'f' THEN 'FOREIGN KEY' WHEN 'p' THEN 'PRIMARY KEY' WHEN 'u' THEN 'UNIQUE' END,
  CASE WHEN k.condeferrable THEN 'YES' ELSE 'NO' END, CASE WHEN k.condeferred THEN 'YES' ELSE 'NO' END, 'YES',
  CASE WHEN k.contype = 'u' THEN 'YES' END
FROM pg_catalog.pg_constraint k JOIN pg_catalog.pg_class c ON c.oid = k.conrelid JOIN pg_catalog.pg_namespace n ON n.oid = c.relnamespace
UNION ALL
SELECT current_database(), n.nspname, n.oid::text || '_' || c.oid::text || '_' || a.attnum::text || '_not_null',
  current_database(), n.nspname, c.relname, 'CHECK', 'NO', 'NO', 'YES', NULL
FROM pg_catalog.pg_attribute a JOIN pg_catalog.pg_class c ON c.oid = a.attrelid JOIN pg_catalog.pg_namespace n ON n.oid = c.relnamespace
WHERE a.attnotnull AND a.attnum > 0 AND c.relkind = 'r';

CREATE VIEW information_schema.check_constraints AS
SELECT current_database(), n.nspname, k.conname, substr(k.quorate_definition[1], 7)
FROM pg_catalog.pg_constraint k JOIN pg_catalog.pg_namespace n ON n.oid = k.connamespace
WHERE k.contype = 'c'
UNION ALL
SELECT current_database(), n.nspname, n.oid::text || '_' || c.oid::text || '_' || a.attnum::text || '_not_null', a.attname || ' IS NOT NULL'
FROM pg_catalog.pg_attribute a JOIN pg_catalog.pg_class c ON c.oid = a.attrelid JOIN pg_catalog.pg_namespace n ON n.oid = c.relnamespace
WHERE a.attnotnull AND a.attnum > 0 AND c.relkind = 'r';

CREATE VIEW information_schema.key_column_usage AS
SELECT current_database(), n.nspname, k.conname, current_database(), n.nspname, c.relname, a.attname, x.position,
  CASE WHEN k.contype = 'f' THEN (
    SELECT u.position FROM pg_catalog.pg_index i, unnest(i.indkey) WITH ORDINALITY u(number, position)
    WHERE i.indrelid = k.confrelid AND i.indisunique AND u.number = k.confkey[x.position::int4] ORDER BY i.indisprimary DESC LIMIT 1) END
FROM pg_catalog.pg_constraint k JOIN pg_catalog.pg_class c ON c.oid = k.conrelid JOIN pg_catalog.pg_namespace n ON n.oid = c.relnamespace
  JOIN unnest(k.conkey) WITH ORDINALITY x(number, position) ON true
  JOIN pg_catalog.pg_attribute a ON a.attrelid = k.conrelid AND a.attnum = x.number
WHERE k.contype IN ('p', 'u', 'f');

CREATE VIEW information_schema.constraint_column_usage AS
SELECT current_database(), n.nspname, c.relname, a.attname, current_database(), n.nspname, k.conname
FROM pg_catalog.pg_constraint k
  JOIN pg_catalog.pg_class c ON c.oid = CASE WHEN k.contype = 'f' THEN k.confrelid ELSE k.conrelid END
  JOIN pg_catalog.pg_namespace n ON n.oid = c.relnamespace
  JOIN unnest(CASE WHEN k.contype = 'f' THEN k.confkey ELSE k.conkey END) x(number) ON true
  JOIN pg_catalog.pg_attribute a ON a.attrelid = c.oid AND a.attnum = x.number;

CREATE VIEW information_schema.constraint_table_usage AS
SELECT current_database(), n.nspname, c.relname, current_database(), n.nspname, k.conname
FROM pg_catalog.pg_constraint k
  JOIN pg_catalog.pg_class c ON c.oid = CASE WHEN k.contype = 'f' THEN k.confrelid ELSE k.conrelid END
  JOIN pg_catalog.pg_namespace n ON n.oid = c.relnamespace
WHERE k.contype IN ('f', 'p', 'u');

CREATE VIEW information_schema.referential_constraints AS
SELECT current_database(), n.nspname, k.conname, current_database(), n.nspname,
  (SELECT u.conname FROM pg_catalog.pg_constraint u
   WHERE u.conrelid = k.confrelid AND u.contype IN ('p', 'u') AND u.conkey @> k.confkey AND u.conkey <@ k.confkey
   ORDER BY u.contype LIMIT 1),
  'NONE',
  CASE k.confupdtype WHEN 'c' THEN 'CASCADE' WHEN 'n' THEN 'SET NULL' WHEN 'd' THEN 'SET DEFAULT' WHEN 'r' THEN 'RESTRICT' ELSE 'NO ACTION' END,
  CASE k.confdeltype WHEN 'c' THEN 'CASCADE' WHEN 'n' THEN 'SET NULL' WHEN 'd' THEN 'SET DEFAULT' WHEN 'r' THEN 'RESTRICT' ELSE 'NO ACTION' END
FROM pg_catalog.pg_constraint k JOIN pg_catalog.pg_namespace n ON n.oid = k.connamespace
WHERE k.contype = 'f';

CREATE VIEW information_schema.table_privileges AS
SELECT current_user, current_user, current_database(), n.nspname, c.relname, p.privilege, 'YES', CASE WHEN p.privilege = 'SELECT' THEN 'YES' ELSE 'NO' END
FROM pg_catalog.pg_class c JOIN pg_catalog.pg_namespace n ON n.oid = c.relnamespace
  CROSS JOIN (SELECT 'INSERT' AS privilege UNION ALL SELECT 'SELECT' UNION ALL SELECT 'UPDATE' UNION ALL SELECT 'DELETE'
    UNION ALL SELECT 'TRUNCATE' UNION ALL SELECT 'REFERENCES' UNION ALL SELECT 'TRIGGER') p
WHERE c.relkind IN ('r', 'v');

CREATE VIEW information_schema.role_table_grants AS
SELECT * FROM information_schema.table_privileges;

CREATE VIEW information_schema.collations AS
SELECT current_database(), n.nspname, c.collname, 'NO PAD'
FROM pg_catalog.pg_collation c JOIN pg_catalog.pg_namespace n ON n.oid = c.collnamespace;

CREATE VIEW information_schema.character_sets AS
SELECT NULL, NULL, 'UTF8', 'UCS', 'UTF8', current_database(), 'pg_catalog', 'C';
