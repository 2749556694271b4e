-- A session sees only its own temporary schema.

CREATE FUNCTION pg_my_temp_schema() RETURNS oid
RETURN coalesce((SELECT n.oid FROM pg_catalog.pg_namespace n WHERE n.nspname = quorate_temp_schema()), 0);

CREATE FUNCTION pg_is_other_temp_schema(oid) RETURNS boolean
RETURN $1 <> $1;
