-- The functions of information_schema. Most take a type and its modifier.

CREATE FUNCTION _pg_char_max_length(oid, int4) RETURNS int4
RETURN CASE WHEN $1 IN (1042, 1043) THEN nullif($2, -1) - 4 WHEN $1 IN (1560, 1562) THEN nullif($2, -1) END;

CREATE FUNCTION _pg_char_octet_length(oid, int4) RETURNS int4
RETURN CASE WHEN $1 IN (25, 1042, 1043) THEN coalesce((nullif($2, -1) - 4) * 4, 1073741824) END;

CREATE FUNCTION _pg_numeric_precision(oid, int4) RETURNS int4
RETURN CASE $1 WHEN 21 THEN 16 WHEN 23 THEN 32 WHEN 20 THEN 64 WHEN 700 THEN 24 WHEN 701 THEN 53 WHEN 1700 THEN (nullif($2, -1) - 4) / 65536 END;

CREATE FUNCTION _pg_numeric_precision_radix(oid, int4) RETURNS int4
RETURN CASE WHEN $1 IN (20, 21, 23, 700, 701) THEN 2 WHEN $1 = 1700 THEN 10 END;

CREATE FUNCTION _pg_numeric_scale(oid, int4) RETURNS int4
RETURN CASE WHEN $1 IN (20, 21, 23) THEN 0 WHEN $1 = 1700 THEN (nullif($2, -1) - 4) & 2047 END;

CREATE FUNCTION _pg_datetime_precision(oid, int4) RETURNS int4
RETURN CASE WHEN $1 = 1082 THEN 0 WHEN $1 IN (1083, 1114, 1184, 1186, 1266) THEN least($2 & 65535, 6) END;

CREATE FUNCTION _pg_interval_type(oid, int4) RETURNS text
RETURN CASE WHEN $1 = 1186 AND quorate_format_type($1, $2) LIKE 'interval %' THEN upper(substr(quorate_format_type($1, $2), 10)) END;

CREATE FUNCTION _pg_index_position(oid, int2) RETURNS int4
RETURN (SELECT k.n FROM pg_catalog.pg_index i, unnest(i.indkey) WITH ORDINALITY k (number, n) WHERE i.indexrelid = $1 AND k.number = $2 LIMIT 1);

CREATE FUNCTION quorate_namespace_name(oid) RETURNS name
RETURN (SELECT n.nspname FROM pg_catalog.pg_namespace n WHERE n.oid = $1);

-- These two take a row of pg_attribute and one of pg_type.

CREATE FUNCTION _pg_truetypid(any, any) RETURNS oid
RETURN coalesce(nullif(($2).typbasetype, 0), ($1).atttypid);

CREATE FUNCTION _pg_truetypmod(any, any) RETURNS int4
RETURN greatest(($2).typtypmod, ($1).atttypmod);
