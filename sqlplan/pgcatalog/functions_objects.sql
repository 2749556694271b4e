-- What administration tools ask about objects.

CREATE FUNCTION oidvectortypes(oidvector) RETURNS text
RETURN (SELECT coalesce(string_agg(format_type(a.t, NULL), ', ' ORDER BY a.n), '') FROM unnest($1) WITH ORDINALITY a (t, n) HAVING $1 IS NOT NULL);

CREATE FUNCTION pg_column_size(any) RETURNS int4
RETURN quorate_value_size($1);

CREATE FUNCTION pg_relation_filenode(regclass) RETURNS oid
RETURN (SELECT nullif(c.relfilenode, 0) FROM pg_catalog.pg_class c WHERE c.oid = $1::oid);

CREATE FUNCTION row_security_active(regclass) RETURNS boolean
RETURN (SELECT c.relrowsecurity FROM pg_catalog.pg_class c WHERE c.oid = $1::oid);

CREATE FUNCTION pg_partition_root(regclass) RETURNS regclass
RETURN NULL::oid;

CREATE FUNCTION pg_indexam_has_property(oid, text) RETURNS boolean
RETURN (SELECT CASE lower($2) WHEN 'can_order' THEN m.amname = 'btree' WHEN 'can_unique' THEN m.amname = 'btree'
    WHEN 'can_multi_col' THEN m.amname NOT IN ('hash', 'spgist') WHEN 'can_exclude' THEN false
    WHEN 'can_include' THEN m.amname IN ('btree', 'gist', 'spgist') END
  FROM pg_catalog.pg_am m WHERE m.oid = $1 AND m.amtype = 'i');

CREATE FUNCTION pg_index_has_property(regclass, text) RETURNS boolean
RETURN (SELECT CASE WHEN lower($2) IN ('index_scan', 'backward_scan') THEN c.relam IN (403, 405) WHEN lower($2) IN ('clusterable', 'bitmap_scan') THEN false END
  FROM pg_catalog.pg_class c WHERE c.oid = $1::oid AND c.relkind = 'i');

-- These two do not consider triggers. 28 has the bits for UPDATE, INSERT and DELETE.

CREATE FUNCTION pg_relation_is_updatable(regclass, boolean) RETURNS int4
RETURN (SELECT CASE WHEN c.relkind = 'r' OR c.relkind = 'v' AND cardinality(r.quorate_updatable) > 0 THEN 28 ELSE 0 END
  FROM pg_catalog.pg_class c LEFT JOIN pg_catalog.pg_rewrite r ON r.ev_class = c.oid WHERE c.oid = $1::oid LIMIT 1);

CREATE FUNCTION pg_column_is_updatable(regclass, int2, boolean) RETURNS boolean
RETURN (SELECT c.relkind = 'r' AND $2 > 0 OR c.relkind = 'v' AND coalesce($2 = ANY (r.quorate_updatable), false)
  FROM pg_catalog.pg_class c LEFT JOIN pg_catalog.pg_rewrite r ON r.ev_class = c.oid WHERE c.oid = $1::oid LIMIT 1);

CREATE FUNCTION quorate_describe_relation(oid, int4) RETURNS text
RETURN (SELECT CASE WHEN $2 = 0 THEN '' ELSE 'column ' || a.attname || ' of ' END
    || CASE c.relkind WHEN 'v' THEN 'view ' WHEN 'm' THEN 'materialized view ' WHEN 'i' THEN 'index ' WHEN 'S' THEN 'sequence '
      WHEN 'c' THEN 'composite type ' ELSE 'table ' END || c.oid::regclass::text
  FROM pg_catalog.pg_class c LEFT JOIN pg_catalog.pg_attribute a ON a.attrelid = c.oid AND a.attnum = $2 WHERE c.oid = $1 LIMIT 1);

CREATE FUNCTION pg_describe_object(oid, oid, int4) RETURNS text
RETURN CASE $1 WHEN 1259 THEN quorate_describe_relation($2, $3)
  WHEN 1247 THEN 'type ' || nullif(format_type($2, NULL), '???')
  WHEN 1255 THEN (SELECT 'function ' || p.oid::regprocedure::text FROM pg_catalog.pg_proc p WHERE p.oid = $2)
  WHEN 2604 THEN (SELECT 'default value for ' || quorate_describe_relation(d.adrelid, d.adnum) FROM pg_catalog.pg_attrdef d WHERE d.oid = $2 LIMIT 1)
  WHEN 2606 THEN (SELECT 'constraint ' || k.conname || coalesce(' on ' || quorate_describe_relation(k.conrelid, 0), '') FROM pg_catalog.pg_constraint k WHERE k.oid = $2)
  WHEN 2612 THEN (SELECT 'language ' || l.lanname FROM pg_catalog.pg_language l WHERE l.oid = $2)
  WHEN 2615 THEN 'schema ' || quorate_namespace_name($2)
  WHEN 2618 THEN (SELECT 'rule ' || r.rulename || ' on ' || quorate_describe_relation(r.ev_class, 0) FROM pg_catalog.pg_rewrite r WHERE r.oid = $2)
  WHEN 2620 THEN (SELECT 'trigger ' || t.tgname || ' on ' || quorate_describe_relation(t.tgrelid, 0) FROM pg_catalog.pg_trigger t WHERE t.oid = $2)
  WHEN 3079 THEN (SELECT 'extension ' || x.extname FROM pg_catalog.pg_extension x WHERE x.oid = $2)
  ELSE (SELECT quorate_refuse('pg_describe_object() is not supported for ' || c.relname) FROM pg_catalog.pg_class c WHERE c.oid = $1) END;

-- Nothing is counted, as in the views pg_stat_….

CREATE FUNCTION pg_stat_get_numscans(oid) RETURNS int8
RETURN CASE WHEN $1 IS NOT NULL THEN 0 END;

CREATE FUNCTION pg_stat_get_live_tuples(oid) RETURNS int8
RETURN pg_stat_get_numscans($1);

CREATE FUNCTION pg_stat_get_dead_tuples(oid) RETURNS int8
RETURN pg_stat_get_numscans($1);

CREATE FUNCTION pg_jit_available() RETURNS boolean
RETURN false;
