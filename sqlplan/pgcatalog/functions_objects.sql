-- What administration tools ask about objects.

CREATE FUNCTION oidvectortypes(oidvector) RETURNS text
RETURN (SELECT coalesce(string_agg(format_type(a.t, NULL), ', ' ORDER BY a.n), '') FROM unnest($1) WITH ORDINALITY a (t, n) HAVING $1 IS NOT NULL);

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

-- Nothing is counted, as in the views pg_stat_….

CREATE FUNCTION pg_stat_get_numscans(oid) RETURNS int8
RETURN CASE WHEN $1 IS NOT NULL THEN 0 END;

CREATE FUNCTION pg_stat_get_live_tuples(oid) RETURNS int8
RETURN pg_stat_get_numscans($1);

CREATE FUNCTION pg_stat_get_dead_tuples(oid) RETURNS int8
RETURN pg_stat_get_numscans($1);

CREATE FUNCTION pg_jit_available() RETURNS boolean
RETURN false;
