-- The views of information_schema about domains and composite types.

CREATE VIEW information_schema.domains AS
SELECT current_database(), quorate_namespace_name(t.typnamespace), t.typname,
  CASE WHEN b.typelem <> 0 AND b.typlen = -1 THEN 'ARRAY' WHEN b.typnamespace = 11 THEN format_type(b.oid, NULL) ELSE 'USER-DEFINED' END,
  _pg_char_max_length(b.oid, t.typtypmod), _pg_char_octet_length(b.oid, t.typtypmod), NULL, NULL, NULL, NULL, NULL, NULL,
  _pg_numeric_precision(b.oid, t.typtypmod), _pg_numeric_precision_radix(b.oid, -1), _pg_numeric_scale(b.oid, t.typtypmod),
  _pg_datetime_precision(b.oid, t.typtypmod), _pg_interval_type(b.oid, t.typtypmod), NULL, t.typdefault,
  current_database(), quorate_namespace_name(b.typnamespace), b.typname, NULL, NULL, NULL, NULL, '1'
FROM pg_catalog.pg_type t JOIN pg_catalog.pg_type b ON b.oid = t.typbasetype;

CREATE VIEW information_schema.domain_udt_usage AS
SELECT current_database(), quorate_namespace_name(b.typnamespace), b.typname, current_database(), quorate_namespace_name(t.typnamespace), t.typname
FROM pg_catalog.pg_type t JOIN pg_catalog.pg_type b ON b.oid = t.typbasetype;

CREATE VIEW information_schema.domain_constraints AS
SELECT current_database(), quorate_namespace_name(k.connamespace), k.conname, current_database(), quorate_namespace_name(t.typnamespace), t.typname,
  'NO', 'NO'
FROM pg_catalog.pg_constraint k JOIN pg_catalog.pg_type t ON t.oid = k.contypid;

CREATE VIEW information_schema.column_domain_usage AS
SELECT current_database(), quorate_namespace_name(t.typnamespace), t.typname, current_database(), quorate_namespace_name(c.relnamespace), c.relname,
  a.attname
FROM pg_catalog.pg_attribute a JOIN pg_catalog.pg_class c ON c.oid = a.attrelid JOIN pg_catalog.pg_type t ON t.oid = a.atttypid
WHERE t.typtype = 'd' AND c.relkind IN ('r', 'v');

CREATE VIEW information_schema.attributes AS
SELECT current_database(), quorate_namespace_name(c.relnamespace), c.relname, a.attname, a.attnum, NULL, CASE WHEN t.typnotnull THEN 'NO' ELSE 'YES' END,
  CASE WHEN t.typelem <> 0 AND t.typlen = -1 THEN 'ARRAY' WHEN t.typnamespace = 11 THEN format_type(t.oid, NULL) ELSE 'USER-DEFINED' END,
  _pg_char_max_length(b.oid, greatest(a.atttypmod, t.typtypmod)), _pg_char_octet_length(b.oid, greatest(a.atttypmod, t.typtypmod)),
  NULL, NULL, NULL, NULL, NULL, NULL, _pg_numeric_precision(b.oid, greatest(a.atttypmod, t.typtypmod)), _pg_numeric_precision_radix(b.oid, -1),
  _pg_numeric_scale(b.oid, greatest(a.atttypmod, t.typtypmod)), _pg_datetime_precision(b.oid, greatest(a.atttypmod, t.typtypmod)),
  _pg_interval_type(b.oid, greatest(a.atttypmod, t.typtypmod)), NULL, current_database(), quorate_namespace_name(t.typnamespace), t.typname,
  NULL, NULL, NULL, NULL, a.attnum::text, 'NO'
FROM pg_catalog.pg_class c JOIN pg_catalog.pg_attribute a ON a.attrelid = c.oid JOIN pg_catalog.pg_type t ON t.oid = a.atttypid
  JOIN pg_catalog.pg_type b ON b.oid = CASE WHEN t.typtype = 'd' THEN t.typbasetype ELSE t.oid END
WHERE c.relkind = 'c';
