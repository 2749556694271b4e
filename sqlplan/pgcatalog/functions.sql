-- The functions that read the catalogues. The planner puts the expression after RETURN in the place of a call. SETOF
-- functions return an array with the set. Functions that begin with quorate_ are in package pgfunc.

-- Names of objects.

CREATE FUNCTION quorate_schema_prefix(oid) RETURNS text
RETURN (SELECT quote_ident(n.nspname) || '.' FROM pg_catalog.pg_namespace n WHERE n.oid = $1);

-- Whether [schema.]name can mean an object of a schema.
CREATE FUNCTION quorate_searches(text, oid) RETURNS boolean
RETURN CASE WHEN quorate_name_part($1, 2) IS NULL THEN quorate_path_place($2) IS NOT NULL ELSE (
  SELECT n.nspname = coalesce(nullif(quorate_name_part($1, 2), 'pg_temp'), quorate_temp_schema()) FROM pg_catalog.pg_namespace n WHERE n.oid = $2) END;

CREATE FUNCTION regclassout(regclass) RETURNS text
RETURN CASE WHEN $1::oid = 0 THEN '-' ELSE coalesce((
  SELECT CASE WHEN pg_table_is_visible(c.oid) THEN '' ELSE quorate_schema_prefix(c.relnamespace) END || quote_ident(c.relname)
  FROM pg_catalog.pg_class c WHERE c.oid = $1::oid), $1::oid::text) END;

CREATE FUNCTION to_regclass(text) RETURNS regclass
RETURN coalesce(quorate_oid($1), (
  SELECT c.oid FROM pg_catalog.pg_class c WHERE c.relname = quorate_name_part($1, 1) AND quorate_searches($1, c.relnamespace)
  ORDER BY c.relnamespace = 11, quorate_path_place(c.relnamespace) LIMIT 1));

CREATE FUNCTION regclassin(text) RETURNS regclass
RETURN coalesce(to_regclass($1)::oid, quorate_missing('relation', $1));

CREATE FUNCTION regnamespaceout(regnamespace) RETURNS text
RETURN CASE WHEN $1::oid = 0 THEN '-' ELSE coalesce((
  SELECT quote_ident(n.nspname) FROM pg_catalog.pg_namespace n WHERE n.oid = $1::oid), $1::oid::text) END;

CREATE FUNCTION to_regnamespace(text) RETURNS regnamespace
RETURN coalesce(quorate_oid($1), (
  SELECT n.oid FROM pg_catalog.pg_namespace n WHERE n.nspname = quorate_name_part($1, 1) LIMIT 1));

CREATE FUNCTION regnamespacein(text) RETURNS regnamespace
RETURN coalesce(to_regnamespace($1), quorate_missing('schema', $1)::regnamespace);

CREATE FUNCTION regroleout(regrole) RETURNS text
RETURN CASE WHEN $1::oid = 0 THEN '-' ELSE coalesce((
  SELECT quote_ident(a.rolname) FROM pg_catalog.pg_authid a WHERE a.oid = $1::oid), $1::oid::text) END;

CREATE FUNCTION to_regrole(text) RETURNS regrole
RETURN coalesce(quorate_oid($1), (
  SELECT a.oid FROM pg_catalog.pg_authid a WHERE a.rolname = quorate_name_part($1, 1) LIMIT 1));

CREATE FUNCTION regrolein(text) RETURNS regrole
RETURN coalesce(to_regrole($1), quorate_missing('role', $1)::regrole);

CREATE FUNCTION regprocout(regproc) RETURNS text
RETURN CASE WHEN $1::oid = 0 THEN '-' ELSE coalesce((
  SELECT quote_ident(p.proname) FROM pg_catalog.pg_proc p WHERE p.oid = $1::oid), $1::oid::text) END;

CREATE FUNCTION to_regproc(text) RETURNS regproc
RETURN coalesce(quorate_oid($1), (
  SELECT min(p.oid::int8)::oid FROM pg_catalog.pg_proc p WHERE p.proname = quorate_name_part($1, 1) HAVING count(*) = 1));

CREATE FUNCTION regprocin(text) RETURNS regproc
RETURN coalesce(to_regproc($1)::oid, quorate_missing('function', $1));

CREATE FUNCTION regprocedureout(regprocedure) RETURNS text
RETURN CASE WHEN $1::oid = 0 THEN '-' ELSE coalesce((
  SELECT quote_ident(p.proname) || '(' || coalesce(pg_get_function_identity_arguments(p.oid), '') || ')'
  FROM pg_catalog.pg_proc p WHERE p.oid = $1::oid), $1::oid::text) END;

-- The types in "name(type, type)" as an oidvector has them.
CREATE FUNCTION quorate_signature(text) RETURNS text
RETURN coalesce((SELECT string_agg(coalesce(quorate_type_oid(trim(a)), 0)::text, ' ' ORDER BY n)
  FROM unnest(string_to_array(rtrim(split_part($1, '(', 2), ') '), ',')) WITH ORDINALITY AS x (a, n)), '');

CREATE FUNCTION regprocedurein(text) RETURNS regprocedure
RETURN coalesce(quorate_oid($1), (
  SELECT p.oid FROM pg_catalog.pg_proc p
  WHERE p.proname = quorate_name_part(split_part($1, '(', 1), 1) AND p.proargtypes::text = quorate_signature($1)
  LIMIT 1), quorate_missing('function', $1));

CREATE FUNCTION regoperout(regoper) RETURNS text
RETURN coalesce((SELECT o.oprname FROM pg_catalog.pg_operator o WHERE o.oid = $1::oid), $1::oid::text);

CREATE FUNCTION regoperin(text) RETURNS regoper
RETURN coalesce(quorate_oid($1), (
  SELECT min(o.oid::int8)::oid FROM pg_catalog.pg_operator o WHERE o.oprname = $1 HAVING count(*) = 1), quorate_missing('operator', $1));

CREATE FUNCTION regoperatorout(regoperator) RETURNS text
RETURN coalesce((SELECT o.oprname || '(' || format_type(o.oprleft, NULL) || ',' || format_type(o.oprright, NULL) || ')'
  FROM pg_catalog.pg_operator o WHERE o.oid = $1::oid), $1::oid::text);

CREATE FUNCTION regoperatorin(text) RETURNS regoperator
RETURN coalesce(quorate_oid($1), (
  SELECT o.oid FROM pg_catalog.pg_operator o
  WHERE o.oprname = replace(trim(split_part($1, '(', 1)), 'pg_catalog.', '') AND o.oprleft::text || ' ' || o.oprright::text = quorate_signature($1)
  LIMIT 1), quorate_missing('operator', $1));

CREATE FUNCTION regcollationout(regcollation) RETURNS text
RETURN coalesce((SELECT quote_ident(c.collname) FROM pg_catalog.pg_collation c WHERE c.oid = $1::oid), $1::oid::text);

CREATE FUNCTION regcollationin(text) RETURNS regcollation
RETURN coalesce((SELECT c.oid FROM pg_catalog.pg_collation c WHERE c.collname = quorate_name_part($1, 1) LIMIT 1), quorate_missing('collation', $1));

CREATE FUNCTION regconfigout(regconfig) RETURNS text
RETURN $1::oid::text;

CREATE FUNCTION regconfigin(text) RETURNS regconfig
RETURN coalesce(quorate_oid($1), quorate_missing('text search configuration', $1));

CREATE FUNCTION regdictionaryout(regdictionary) RETURNS text
RETURN $1::oid::text;

CREATE FUNCTION regdictionaryin(text) RETURNS regdictionary
RETURN coalesce(quorate_oid($1), quorate_missing('text search dictionary', $1));

CREATE FUNCTION to_regtype(text) RETURNS regtype
RETURN coalesce(quorate_type_oid($1), quorate_user_type($1), (
  SELECT CASE WHEN $1 LIKE '%[]' THEN t.typarray ELSE t.oid END FROM pg_catalog.pg_type t
  WHERE t.oid < 16384 AND t.typname = quorate_name_part(rtrim($1, '[]'), 1)
    AND coalesce(quorate_name_part($1, 2), 'pg_catalog') = CASE t.typnamespace WHEN 11 THEN 'pg_catalog' ELSE 'information_schema' END LIMIT 1))::regtype;

-- The user-defined type with a name, which may be that of an array. The index has the rows with typnamespace <> 11.
CREATE FUNCTION quorate_user_type(text) RETURNS oid
RETURN (SELECT CASE WHEN $1 LIKE '%[]' THEN t.typarray ELSE t.oid END FROM pg_catalog.pg_type t
  WHERE t.typname = quorate_name_part(rtrim($1, '[]'), 1) AND t.typnamespace <> 11
    AND quorate_searches(rtrim($1, '[]'), t.typnamespace)
  ORDER BY quorate_path_place(t.typnamespace) LIMIT 1);

CREATE FUNCTION regtypein(text) RETURNS regtype
RETURN coalesce(to_regtype($1)::oid, quorate_missing('type', $1))::regtype;

CREATE FUNCTION regtypeout(regtype) RETURNS text
RETURN CASE WHEN $1::oid = 0 THEN '-' ELSE format_type($1::oid, NULL) END;

CREATE FUNCTION format_type(oid, int4) RETURNS text
RETURN CASE WHEN $1 >= 16300 OR quorate_format_type($1, NULL) = '???' THEN coalesce((
    SELECT CASE WHEN pg_type_is_visible(t.oid) THEN '' ELSE regnamespaceout(t.typnamespace::regnamespace) || '.' END
      || quote_ident(coalesce(e.typname, t.typname)) || CASE WHEN e.oid IS NOT NULL THEN '[]' ELSE '' END
    FROM pg_catalog.pg_type t LEFT JOIN pg_catalog.pg_type e ON e.oid = t.typelem AND t.typlen = -1 WHERE t.oid = $1), CASE WHEN $1 < 16384 THEN quorate_format_type($1, $2) ELSE '???' END)
  ELSE quorate_format_type($1, $2) END;

CREATE FUNCTION pg_get_userbyid(oid) RETURNS name
RETURN CASE $1 WHEN 10 THEN current_user
  ELSE coalesce((SELECT a.rolname::text FROM pg_catalog.pg_authid a WHERE a.oid = $1 LIMIT 1), 'unknown (OID=' || $1::text || ')') END;

-- An object is visible if its schema is in the search path, and no earlier one has an object of its name.

CREATE FUNCTION pg_table_is_visible(oid) RETURNS boolean
RETURN (SELECT quorate_path_place(c.relnamespace) IS NOT NULL AND NOT EXISTS (SELECT 1 FROM pg_catalog.pg_class o
    WHERE o.relname = c.relname AND quorate_path_place(o.relnamespace) < quorate_path_place(c.relnamespace))
  FROM pg_catalog.pg_class c WHERE c.oid = $1);

CREATE FUNCTION pg_type_is_visible(oid) RETURNS boolean
RETURN (SELECT quorate_path_place(t.typnamespace) IS NOT NULL AND NOT EXISTS (SELECT 1 FROM pg_catalog.pg_type o
    WHERE o.typname = t.typname AND o.typnamespace <> 11 AND quorate_path_place(o.typnamespace) < quorate_path_place(t.typnamespace))
  FROM pg_catalog.pg_type t WHERE t.oid = $1);

CREATE FUNCTION pg_function_is_visible(oid) RETURNS boolean
RETURN (SELECT quorate_path_place(p.pronamespace) IS NOT NULL AND NOT EXISTS (SELECT 1 FROM pg_catalog.pg_proc o
    WHERE o.proname = p.proname AND o.proargtypes::text = p.proargtypes::text AND quorate_path_place(o.pronamespace) < quorate_path_place(p.pronamespace))
  FROM pg_catalog.pg_proc p WHERE p.oid = $1);

CREATE FUNCTION pg_operator_is_visible(oid) RETURNS boolean
RETURN (SELECT true FROM pg_catalog.pg_operator o WHERE o.oid = $1);

CREATE FUNCTION pg_opclass_is_visible(oid) RETURNS boolean
RETURN (SELECT true FROM pg_catalog.pg_opclass o WHERE o.oid = $1);

CREATE FUNCTION pg_opfamily_is_visible(oid) RETURNS boolean
RETURN (SELECT true FROM pg_catalog.pg_opfamily o WHERE o.oid = $1);

CREATE FUNCTION pg_collation_is_visible(oid) RETURNS boolean
RETURN (SELECT true FROM pg_catalog.pg_collation c WHERE c.oid = $1);

CREATE FUNCTION pg_conversion_is_visible(oid) RETURNS boolean
RETURN NULL;

CREATE FUNCTION pg_statistics_obj_is_visible(oid) RETURNS boolean
RETURN NULL;

CREATE FUNCTION pg_ts_config_is_visible(oid) RETURNS boolean
RETURN NULL;

CREATE FUNCTION pg_ts_dict_is_visible(oid) RETURNS boolean
RETURN NULL;

CREATE FUNCTION pg_ts_parser_is_visible(oid) RETURNS boolean
RETURN NULL;

CREATE FUNCTION pg_ts_template_is_visible(oid) RETURNS boolean
RETURN NULL;

CREATE FUNCTION current_schemas(boolean) RETURNS name[]
RETURN CASE WHEN $1 THEN quorate_visible_schemas() ELSE quorate_listed_schemas() END;

-- Definitions. The tables have them as arrays of the plain and the pretty form.

CREATE FUNCTION pg_get_expr(pg_node_tree, oid) RETURNS text
RETURN quorate_qualify($1::text::json ->> 0);

CREATE FUNCTION pg_get_expr(pg_node_tree, oid, boolean) RETURNS text
RETURN quorate_qualify(CASE WHEN $3 THEN $1::text::json ->> 1 ELSE $1::text::json ->> 0 END);

-- Where a table's name needs its schema if that is not in the search path, they have the character 1.
CREATE FUNCTION quorate_qualify(text) RETURNS text
RETURN quorate_qualify_by($1, quorate_qualifiers());

CREATE FUNCTION pg_get_constraintdef(oid) RETURNS text
RETURN (SELECT quorate_qualify(c.quorate_definition[1]) FROM pg_catalog.pg_constraint c WHERE c.oid = $1);

CREATE FUNCTION pg_get_constraintdef(oid, boolean) RETURNS text
RETURN (SELECT quorate_qualify(c.quorate_definition[CASE WHEN $2 THEN 2 ELSE 1 END]) FROM pg_catalog.pg_constraint c WHERE c.oid = $1);

CREATE FUNCTION pg_get_indexdef(oid) RETURNS text
RETURN (SELECT quorate_qualify(i.quorate_definition[1]) FROM pg_catalog.pg_index i WHERE i.indexrelid = $1);

CREATE FUNCTION pg_get_indexdef(oid, int4, boolean) RETURNS text
RETURN (SELECT CASE WHEN $2 = 0 THEN quorate_qualify(i.quorate_definition[CASE WHEN $3 THEN 2 ELSE 1 END])
      WHEN $2 <= i.indnatts THEN coalesce(i.quorate_columns[CASE WHEN $3 THEN i.indnatts ELSE 0 END + $2], '') ELSE '' END
  FROM pg_catalog.pg_index i WHERE i.indexrelid = $1);

CREATE FUNCTION pg_get_viewdef(oid) RETURNS text
RETURN coalesce((SELECT quorate_qualify(r.quorate_definition[1]) FROM pg_catalog.pg_rewrite r WHERE r.ev_class = $1 LIMIT 1),
  (SELECT '' FROM pg_catalog.pg_class c WHERE c.oid = $1 AND c.relkind = 'v'));

CREATE FUNCTION pg_get_viewdef(oid, boolean) RETURNS text
RETURN coalesce((SELECT quorate_qualify(r.quorate_definition[CASE WHEN $2 THEN 2 ELSE 1 END]) FROM pg_catalog.pg_rewrite r WHERE r.ev_class = $1 LIMIT 1),
  (SELECT '' FROM pg_catalog.pg_class c WHERE c.oid = $1 AND c.relkind = 'v'));

CREATE FUNCTION pg_get_viewdef(oid, int4) RETURNS text
RETURN pg_get_viewdef($1, true);

CREATE FUNCTION pg_get_viewdef(text) RETURNS text
RETURN pg_get_viewdef($1::regclass::oid);

CREATE FUNCTION pg_get_viewdef(text, boolean) RETURNS text
RETURN pg_get_viewdef($1::regclass::oid, $2);

CREATE FUNCTION pg_get_triggerdef(oid) RETURNS text
RETURN (SELECT quorate_qualify(t.quorate_definition[1]) FROM pg_catalog.pg_trigger t WHERE t.oid = $1);

CREATE FUNCTION pg_get_triggerdef(oid, boolean) RETURNS text
RETURN (SELECT quorate_qualify(t.quorate_definition[CASE WHEN $2 THEN 2 ELSE 1 END]) FROM pg_catalog.pg_trigger t WHERE t.oid = $1);

CREATE FUNCTION pg_get_ruledef(oid) RETURNS text
RETURN NULL;

CREATE FUNCTION pg_get_ruledef(oid, boolean) RETURNS text
RETURN NULL;

CREATE FUNCTION pg_get_partkeydef(oid) RETURNS text
RETURN NULL;

CREATE FUNCTION pg_get_partition_constraintdef(oid) RETURNS text
RETURN NULL;

CREATE FUNCTION pg_get_statisticsobjdef(oid) RETURNS text
RETURN NULL;

CREATE FUNCTION pg_get_statisticsobjdef_columns(oid) RETURNS text
RETURN NULL;

CREATE FUNCTION pg_get_serial_sequence(text, text) RETURNS text
RETURN (SELECT quorate_schema_prefix(s.relnamespace) || quote_ident(s.relname)
  FROM pg_catalog.pg_depend d JOIN pg_catalog.pg_class s ON s.oid = d.objid AND s.relkind = 'S'
    JOIN pg_catalog.pg_attribute a ON a.attrelid = d.refobjid AND a.attnum = d.refobjsubid
  WHERE d.refobjid = $1::regclass::oid AND a.attname = $2 LIMIT 1);

CREATE FUNCTION pg_sequence_last_value(regclass) RETURNS bigint
RETURN quorate_sequence_last($1::oid);

CREATE FUNCTION pg_index_column_has_property(regclass, int4, text) RETURNS boolean
RETURN (SELECT CASE $3 WHEN 'asc' THEN i.indoption[$2 - 1] & 1 = 0 WHEN 'desc' THEN i.indoption[$2 - 1] & 1 = 1
    WHEN 'nulls_first' THEN i.indoption[$2 - 1] & 2 = 2 WHEN 'nulls_last' THEN i.indoption[$2 - 1] & 2 = 0
    WHEN 'orderable' THEN true WHEN 'distance_orderable' THEN false WHEN 'returnable' THEN true WHEN 'search_array' THEN true
    WHEN 'search_nulls' THEN true END
  FROM pg_catalog.pg_index i WHERE i.indexrelid = $1::oid AND $2 BETWEEN 1 AND i.indnatts);

-- Functions.

-- A user's function has its definition, arguments, identity arguments and result in quorate_definition.
CREATE FUNCTION pg_get_function_identity_arguments(oid) RETURNS text
RETURN (SELECT coalesce(quorate_qualify(p.quorate_definition[3]),
    (SELECT string_agg(format_type(a.t, NULL), ', ' ORDER BY a.n) FROM unnest(p.proargtypes) WITH ORDINALITY a(t, n)), '')
  FROM pg_catalog.pg_proc p WHERE p.oid = $1);

CREATE FUNCTION pg_get_function_arguments(oid) RETURNS text
RETURN (SELECT coalesce(quorate_qualify(p.quorate_definition[2]), pg_get_function_identity_arguments(p.oid)) FROM pg_catalog.pg_proc p WHERE p.oid = $1);

CREATE FUNCTION pg_get_function_result(oid) RETURNS text
RETURN (SELECT CASE WHEN p.quorate_definition IS NOT NULL THEN quorate_qualify(p.quorate_definition[4])
    ELSE CASE WHEN p.proretset THEN 'SETOF ' ELSE '' END || format_type(p.prorettype, NULL) END
  FROM pg_catalog.pg_proc p WHERE p.oid = $1);

CREATE FUNCTION pg_get_functiondef(oid) RETURNS text
RETURN (SELECT coalesce(quorate_qualify(p.quorate_definition[1]),
    'CREATE OR REPLACE FUNCTION pg_catalog.' || quote_ident(p.proname) || '(' || pg_get_function_arguments(p.oid) || E')\n RETURNS '
    || pg_get_function_result(p.oid) || E'\n LANGUAGE ' || l.lanname || E'\n'
    || CASE p.provolatile WHEN 'i' THEN ' IMMUTABLE' WHEN 's' THEN ' STABLE' ELSE '' END
    || CASE p.proparallel WHEN 's' THEN ' PARALLEL SAFE' WHEN 'r' THEN ' PARALLEL RESTRICTED' ELSE '' END
    || CASE WHEN p.proisstrict THEN ' STRICT' ELSE '' END || CASE WHEN p.proleakproof THEN ' LEAKPROOF' ELSE '' END
    || E'\nAS $function$' || p.prosrc || E'$function$\n')
  FROM pg_catalog.pg_proc p JOIN pg_catalog.pg_language l ON l.oid = p.prolang WHERE p.oid = $1);

CREATE FUNCTION pg_get_function_sqlbody(oid) RETURNS text
RETURN NULL;

-- Comments.

CREATE FUNCTION obj_description(oid, name) RETURNS text
RETURN (SELECT d.description FROM pg_catalog.pg_description d
  WHERE d.objoid = $1 AND d.objsubid = 0 AND d.classoid = (SELECT c.oid FROM pg_catalog.pg_class c WHERE c.relname = $2 AND c.relnamespace = 11 LIMIT 1));

CREATE FUNCTION obj_description(oid) RETURNS text
RETURN (SELECT d.description FROM pg_catalog.pg_description d WHERE d.objoid = $1 AND d.objsubid = 0 LIMIT 1);

CREATE FUNCTION col_description(oid, int4) RETURNS text
RETURN (SELECT d.description FROM pg_catalog.pg_description d WHERE d.objoid = $1 AND d.objsubid = $2 AND d.classoid = 1259);

CREATE FUNCTION shobj_description(oid, name) RETURNS text
RETURN (SELECT d.description FROM pg_catalog.pg_shdescription d
  WHERE d.objoid = $1 AND d.classoid = (SELECT c.oid FROM pg_catalog.pg_class c WHERE c.relname = $2 AND c.relnamespace = 11 LIMIT 1));

-- Encodings.

CREATE FUNCTION pg_encoding_to_char(int4) RETURNS name
RETURN CASE $1 WHEN 6 THEN 'UTF8' WHEN 0 THEN 'SQL_ASCII' ELSE '' END;

CREATE FUNCTION pg_char_to_encoding(name) RETURNS int4
RETURN CASE WHEN upper($1) IN ('UTF8', 'UTF-8', 'UNICODE') THEN 6 WHEN upper($1) = 'SQL_ASCII' THEN 0 ELSE -1 END;

CREATE FUNCTION getdatabaseencoding() RETURNS name
RETURN 'UTF8';

CREATE FUNCTION pg_client_encoding() RETURNS name
RETURN 'UTF8';

-- What there is none of.

CREATE FUNCTION pg_relation_is_publishable(regclass) RETURNS boolean
RETURN false;

CREATE FUNCTION ts_token_type(oid) RETURNS TABLE (tokid int4, alias text, description text)
RETURN SELECT 0, '', '' WHERE false;

CREATE FUNCTION pg_partition_ancestors(regclass) RETURNS SETOF regclass
RETURN ARRAY[]::regclass[];

CREATE FUNCTION pg_tablespace_location(oid) RETURNS text
RETURN CASE WHEN $1 IS NOT NULL THEN '' END;

CREATE FUNCTION pg_options_to_table(text[]) RETURNS TABLE (option_name text, option_value text)
RETURN SELECT split_part(o, '=', 1), substr(o, strpos(o, '=') + 1) FROM unnest($1) o;

CREATE FUNCTION regexp_split_to_table(text, text) RETURNS SETOF text
RETURN regexp_split_to_array($1, $2);

CREATE FUNCTION _pg_expandarray(anyarray) RETURNS TABLE (x int4, n int4)
RETURN SELECT a.x, a.n FROM unnest($1) WITH ORDINALITY a(x, n);

CREATE FUNCTION pg_partition_tree(regclass) RETURNS TABLE (relid regclass, parentrelid regclass, isleaf boolean, level int4)
RETURN SELECT 0::regclass, 0::regclass, true, 0 WHERE false;

-- Sizes in bytes. Tables and indexes share one file; only its whole size is known.

CREATE FUNCTION pg_relation_size(regclass) RETURNS int8
RETURN quorate_relation_bytes($1);

CREATE FUNCTION pg_relation_size(regclass, text) RETURNS int8
RETURN CASE WHEN $2 = 'main' THEN quorate_relation_bytes($1) ELSE 0 END;

CREATE FUNCTION pg_table_size(regclass) RETURNS int8
RETURN quorate_relation_bytes($1);

CREATE FUNCTION pg_indexes_size(regclass) RETURNS int8
RETURN coalesce((SELECT sum(quorate_relation_bytes(i.indexrelid::regclass)) FROM pg_catalog.pg_index i WHERE i.indrelid = $1::oid), 0)::int8;

CREATE FUNCTION pg_total_relation_size(regclass) RETURNS int8
RETURN pg_table_size($1) + pg_indexes_size($1);

CREATE FUNCTION pg_database_size(name) RETURNS int8
RETURN CASE WHEN $1 IN (SELECT d.datname FROM pg_catalog.pg_database d) THEN quorate_database_bytes() END;

CREATE FUNCTION pg_database_size(oid) RETURNS int8
RETURN quorate_database_bytes();

CREATE FUNCTION pg_tablespace_size(any) RETURNS int8
RETURN quorate_database_bytes();
