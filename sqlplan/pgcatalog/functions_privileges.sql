-- Privileges: everybody has all.

CREATE FUNCTION has_any_column_privilege(any, text) RETURNS boolean
RETURN true;

CREATE FUNCTION has_any_column_privilege(any, any, text) RETURNS boolean
RETURN true;

CREATE FUNCTION has_column_privilege(any, any, text) RETURNS boolean
RETURN true;

CREATE FUNCTION has_column_privilege(any, any, any, text) RETURNS boolean
RETURN true;

CREATE FUNCTION has_database_privilege(any, text) RETURNS boolean
RETURN true;

CREATE FUNCTION has_database_privilege(any, any, text) RETURNS boolean
RETURN true;

CREATE FUNCTION has_function_privilege(any, text) RETURNS boolean
RETURN true;

CREATE FUNCTION has_function_privilege(any, any, text) RETURNS boolean
RETURN true;

CREATE FUNCTION has_schema_privilege(any, text) RETURNS boolean
RETURN true;

CREATE FUNCTION has_schema_privilege(any, any, text) RETURNS boolean
RETURN true;

CREATE FUNCTION has_sequence_privilege(any, text) RETURNS boolean
RETURN true;

CREATE FUNCTION has_sequence_privilege(any, any, text) RETURNS boolean
RETURN true;

CREATE FUNCTION has_table_privilege(any, text) RETURNS boolean
RETURN true;

CREATE FUNCTION has_table_privilege(any, any, text) RETURNS boolean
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
