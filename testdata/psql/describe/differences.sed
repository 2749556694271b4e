# What Quorate shows otherwise than PostgreSQL, and why. sed -E -f makes what Quorate must show of postgres.out.

# USING is stored as ON. Names for the columns of VALUES are not stored.
s/JOIN links USING \(id\)/JOIN links ON t.id = links.id/
s/^ SELECT pair\.a,$/ SELECT pair.column1 AS a,/
s/^    pair\.b$/    pair.column2 AS b/
s/pair\(a, b\);$/pair(column1, column2);/

# An aggregate with DISTINCT is stored with the order that it has in PostgreSQL.
s/(string_agg\(DISTINCT t\.x, ','::text)\)/\1 ORDER BY t.x)/

# The schemas of the catalogues have no privileges.
/^(information_schema|pg_catalog)\|.*=UC\//{
  N
  s/\|[a-z_]+=UC.*\|/||/
}

# PostgreSQL's catalogues have no indexes.
/^Table "pg_catalog\./,/^\\/{
  /^(Indexes:|    "pg_)/d
}

# Types, access methods, operators of families, conversions and text search configurations that Quorate does not have.
/^pg_catalog\|.*\|(any(multi)?range|money)\|/d
/^bigint\|money\|/d
/^(brin|gin|gist|hash|spgist)\|[^I]/d
/^btree\|interval_ops\|.*\|/d
/^pg_catalog\|utf8_to_iso_8859_1\|/d
/^pg_catalog\|(simple|default)\|/d
/^Text search configuration/,/^word\|/d

# PostgreSQL's own objects have no descriptions.
/^\\(dTS|df\+|daS|dA\+|dLS|dnS?\+|doS)/,/^\\/{
  /Description$|^public|^=U/!s/\|[^|]*$/|/
}
/^plpgsql\|postgres\|/s/PL\/pgSQL procedural language$//
