-- Privileges: everybody has all, on what exists. A relation or schema is given by its name or its object id, after the role if there is one.

CREATE FUNCTION has_table_privilege(any, text) RETURNS boolean
RETURN (SELECT true FROM pg_catalog.pg_class c WHERE c.oid = $1::regclass::oid);

CREATE FUNCTION has_table_privilege(any, any, text) RETURNS boolean
RETURN has_table_privilege($2, $3);

CREATE FUNCTION has_sequence_privilege(any, text) RETURNS boolean
RETURN has_table_privilege($1, $2);

CREATE FUNCTION has_sequence_privilege(any, any, text) RETURNS boolean
RETURN has_table_privilege($2, $3);

CREATE FUNCTION has_any_column_privilege(any, text) RETURNS boolean
RETURN has_table_privilege($1, $2);

CREATE FUNCTION has_any_column_privilege(any, any, text) RETURNS boolean
RETURN has_table_privilege($2, $3);

CREATE FUNCTION has_column_privilege(any, any, text) RETURNS boolean
RETURN has_table_privilege($1, $3);

CREATE FUNCTION has_column_privilege(any, any, any, text) RETURNS boolean
RETURN has_table_privilege($2, $4);

CREATE FUNCTION has_schema_privilege(any, text) RETURNS boolean
RETURN CASE WHEN $1::text = 'pg_temp' OR EXISTS (SELECT 1 FROM pg_catalog.pg_namespace n WHERE $1::text IN (n.nspname::text, quote_ident(n.nspname), n.oid::text)) THEN true
  WHEN quorate_oid($1::text) IS NULL THEN quorate_missing('schema', $1::text) = 0 END;

CREATE FUNCTION has_schema_privilege(any, any, text) RETURNS boolean
RETURN has_schema_privilege($2, $3);

CREATE FUNCTION has_database_privilege(any, text) RETURNS boolean
RETURN true;

CREATE FUNCTION has_database_privilege(any, any, text) RETURNS boolean
RETURN true;

CREATE FUNCTION has_function_privilege(any, text) RETURNS boolean
RETURN true;

CREATE FUNCTION has_function_privilege(any, any, text) RETURNS boolean
RETURN true;

CREATE FUNCTION has_language_privilege(any, text) RETURNS boolean
RETURN true;

CREATE FUNCTION has_language_privilege(any, any, text) RETURNS boolean
RETURN true;

CREATE FUNCTION has_parameter_privilege(any, text) RETURNS boolean
RETURN true;

CREATE FUNCTION has_parameter_privilege(any, any, text) RETURNS boolean
RETURN true;

CREATE FUNCTION has_tablespace_privilege(any, text) RETURNS boolean
RETURN true;

CREATE FUNCTION has_tablespace_privilege(any, any, text) RETURNS boolean
RETURN true;

CREATE FUNCTION has_type_privilege(any, text) RETURNS boolean
RETURN true;

CREATE FUNCTION has_type_privilege(any, any, text) RETURNS boolean
RETURN true;

CREATE FUNCTION pg_has_role(any, text) RETURNS boolean
RETURN true;

CREATE FUNCTION pg_has_role(any, any, text) RETURNS boolean
RETURN true;

CREATE FUNCTION acldefault("char", oid) RETURNS aclitem[]
RETURN (SELECT CASE $1::text
    WHEN 'r' THEN ARRAY[o.n || '=arwdDxt/' || o.n] WHEN 's' THEN ARRAY[o.n || '=rwU/' || o.n] WHEN 'n' THEN ARRAY[o.n || '=UC/' || o.n]
    WHEN 'f' THEN ARRAY['=X/' || o.n, o.n || '=X/' || o.n] WHEN 'T' THEN ARRAY['=U/' || o.n, o.n || '=U/' || o.n]
    WHEN 'l' THEN ARRAY['=U/' || o.n, o.n || '=U/' || o.n] WHEN 'd' THEN ARRAY['=Tc/' || o.n, o.n || '=CTc/' || o.n]
    WHEN 't' THEN ARRAY[o.n || '=C/' || o.n] WHEN 'F' THEN ARRAY[o.n || '=U/' || o.n] WHEN 'S' THEN ARRAY[o.n || '=U/' || o.n]
    WHEN 'L' THEN ARRAY[o.n || '=rw/' || o.n] WHEN 'p' THEN ARRAY[o.n || '=sA/' || o.n] ELSE ARRAY[]::text[] END
  FROM (SELECT quote_ident(pg_get_userbyid($2)::text) AS n) o);

CREATE FUNCTION aclexplode(aclitem[]) RETURNS TABLE (grantor oid, grantee oid, privilege_type text, is_grantable boolean)
RETURN SELECT to_regrole(split_part(a.item::text, '/', 2))::oid, coalesce(to_regrole(split_part(a.item::text, '=', 1))::oid, 0), p.name,
  strpos(a.item::text, p.letter || '*') > 0
FROM unnest($1) WITH ORDINALITY a (item, n)
  JOIN (VALUES (1, 'a', 'INSERT'), (2, 'r', 'SELECT'), (3, 'w', 'UPDATE'), (4, 'd', 'DELETE'), (5, 'D', 'TRUNCATE'), (6, 'x', 'REFERENCES'), (7, 't', 'TRIGGER'),
    (8, 'X', 'EXECUTE'), (9, 'U', 'USAGE'), (10, 'C', 'CREATE'), (11, 'T', 'TEMPORARY'), (12, 'c', 'CONNECT')) p (n, letter, name)
  ON strpos(split_part(split_part(a.item::text, '=', 2), '/', 1), p.letter) > 0
ORDER BY a.n, p.n;
