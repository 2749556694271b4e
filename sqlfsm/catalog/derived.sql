-- Rows that follow from those of other catalogues, in SQLite's SQL. Objects of users have ids from 16384 on.

-- PostgreSQL has triggers for foreign keys on both sides.
UPDATE pg_class SET relhastriggers = 1 WHERE oid IN (SELECT confrelid FROM pg_constraint WHERE contype = 'f');

-- The unique index that each foreign key refers to.
UPDATE pg_constraint SET conindid = coalesce((SELECT indexrelid FROM pg_index
  WHERE indrelid = confrelid AND indisunique AND indpred IS NULL AND json_array_length(indkey) = json_array_length(confkey)
    AND NOT EXISTS (SELECT value FROM json_each(confkey) EXCEPT SELECT value FROM json_each(indkey))
  ORDER BY indisprimary DESC, indexrelid LIMIT 1), 0) WHERE contype = 'f';

-- The row types of tables and views. The id after that of a row type is that of its arrays.
INSERT INTO pg_type (oid, typname, typnamespace, typowner, typlen, typtype, typcategory, typisdefined, typdelim, typrelid, typsubscript, typelem,
  typarray, typinput, typoutput, typreceive, typsend, typanalyze, typalign, typstorage, typtypmod)
SELECT c.reltype + (t.typelem <> 0), iif(t.typelem, substr('_' || c.relname, 1, 63), c.relname), c.relnamespace, c.relowner, -1, t.typtype,
  t.typcategory, 1, ',', iif(t.typelem, 0, c.oid), t.typsubscript, iif(t.typelem, c.reltype, 0), iif(t.typelem, 0, c.reltype + 1),
  t.typinput, t.typoutput, t.typreceive, t.typsend, t.typanalyze, 'd', 'x', -1
FROM pg_class c CROSS JOIN pg_type t
WHERE c.oid >= 16384 AND c.relkind IN ('r', 'v', 'm') AND t.oid IN (83, 273); -- those of pg_class

INSERT OR IGNORE INTO pg_depend (classid, objid, objsubid, refclassid, refobjid, refobjsubid, deptype)
-- Relations and types depend on their schemas, row types on their relations, and arrays on their elements.
SELECT 1259, oid, 0, 2615, relnamespace, 0, 'n' FROM pg_class WHERE oid >= 16384 AND relkind NOT IN ('i', 'c')
UNION ALL SELECT 1247, oid, 0, 2615, typnamespace, 0, 'n' FROM pg_type WHERE oid >= 16384 AND typelem = 0 AND typrelid = 0
UNION ALL SELECT 1247, reltype, 0, 1259, oid, 0, 'i' FROM pg_class WHERE oid >= 16384 AND relkind IN ('r', 'v', 'm')
UNION ALL SELECT 1247, oid, 0, 1247, typelem, 0, 'i' FROM pg_type WHERE oid >= 16384 AND typelem <> 0
-- Domains depend on their base types, and their constraints on them. The relation of a composite type is a part of it.
UNION ALL SELECT 1247, oid, 0, 1247, typbasetype, 0, 'n' FROM pg_type WHERE oid >= 16384 AND typbasetype >= 16384
UNION ALL SELECT 2606, oid, 0, 1247, contypid, 0, 'a' FROM pg_constraint WHERE contypid <> 0
UNION ALL SELECT 1259, oid, 0, 1247, reltype, 0, 'i' FROM pg_class WHERE oid >= 16384 AND relkind = 'c'
UNION ALL SELECT 1247, reltype, 0, 2615, relnamespace, 0, 'n' FROM pg_class WHERE oid >= 16384 AND relkind = 'c'
-- Columns depend on their types, and defaults on their columns.
UNION ALL SELECT 1259, attrelid, attnum, 1247, atttypid, 0, 'n' FROM pg_attribute
  WHERE EXISTS (SELECT 1 FROM pg_type WHERE oid >= 16384 AND typtype IN ('e', 'd') UNION ALL SELECT 1 FROM pg_class WHERE relkind = 'c')
    AND atttypid >= 16384 AND attrelid NOT IN (SELECT indexrelid FROM pg_index)
UNION ALL SELECT 2604, oid, 0, 1259, adrelid, adnum, 'a' FROM pg_attrdef
-- Constraints depend on their columns, and foreign keys on what they refer to.
UNION ALL SELECT 2606, k.oid, 0, 1259, conrelid, c.value, 'a' FROM pg_constraint k, json_each(conkey) c
UNION ALL SELECT 2606, k.oid, 0, 1259, confrelid, c.value, 'n' FROM pg_constraint k, json_each(confkey) c WHERE contype = 'f'
UNION ALL SELECT 2606, oid, 0, 1259, conindid, 0, 'n' FROM pg_constraint WHERE contype = 'f' AND conindid <> 0
-- Indexes depend on their constraints, or on their columns.
UNION ALL SELECT 1259, conindid, 0, 2606, oid, 0, 'i' FROM pg_constraint WHERE contype IN ('p', 'u')
UNION ALL SELECT 1259, indexrelid, 0, 1259, indrelid, c.value, 'a' FROM pg_index, json_each(indkey) c
  WHERE indexrelid NOT IN (SELECT conindid FROM pg_constraint WHERE contype IN ('p', 'u'))
UNION ALL SELECT 2620, oid, 0, 1259, tgrelid, 0, 'a' FROM pg_trigger
UNION ALL SELECT 2620, oid, 0, 1255, tgfoid, 0, 'n' FROM pg_trigger WHERE tgfoid <> 0
UNION ALL SELECT 1255, oid, 0, 2615, pronamespace, 0, 'n' FROM pg_proc WHERE oid >= 16384
UNION ALL SELECT DISTINCT 1255, p.oid, 0, 1247, t.value, 0, 'n'
  FROM pg_proc p, json_each(json_insert(coalesce(p.proallargtypes, p.proargtypes), '$[#]', p.prorettype)) t WHERE p.oid >= 16384 AND t.value >= 16384;
