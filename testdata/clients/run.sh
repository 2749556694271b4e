#!/usr/bin/env bash
# Lets PostgreSQL's usual clients work on a cluster of three, and compares what they show with NAME.out:
#
#   testdata/clients/run.sh [path of quorate [NAME…]]
#
# REWRITE=1 accepts what they show now, and writes docs/reference/clients.md if all have run.
# POSTGRES=URL uses an empty database of PostgreSQL 15 instead of the cluster.
#
# It needs what drivers() in .ci/run installs. Its ports may be moved with SQL_PORT, PEER_PORT and ADMIN_PORT.
set -euo pipefail
source "$(dirname "$0")/../dev.sh"
cd "$(dirname "$0")"
chosen=${*:2}

if [[ -n ${POSTGRES:-} ]]; then
    urls=("$POSTGRES" "$POSTGRES" "$POSTGRES")
else
    start_dev "${ports[@]}"
    mapfile -t urls < <(awk '$3 == "follower" || $3 == "leader" { print $3, $4 }' "$work/dev.out" | sort | cut -d' ' -f2)
fi
url=${urls[0]} # of a follower

# These run a program of ours. Debian's own python3 is the one that has Debian's packages.
in_python() { /usr/bin/python3 "$1" "${urls[@]}"; }
in_java() { java -Dfile.encoding=UTF-8 -Dstdout.encoding=UTF-8 -cp /usr/share/java/postgresql.jar "$1" "postgresql://${url#*@}"; }
in_go() {
    [[ -e $work/$1 ]] || CGO_ENABLED=0 quietly nice go -C go build -o "$work/$1" "./$1" || return
    "$work/$1" "${@:2}" "${urls[@]}"
}
in_node() {
    [[ -e $work/node ]] || { cp -r node "$work" && (cd "$work/node" && quietly npm ci --ignore-scripts --no-audit --prefer-offline); } || return
    node "$work/node/$1" "${urls[@]}"
}
quietly() { "$@" >"$work/quiet" 2>&1 || { cat "$work/quiet"; return 1; }; }

# These print the version of a package.
debian() { dpkg-query -W -f '${source:Upstream-Version}' "$1" | cut -d+ -f1; }
module() { awk -v name="$1" '$1 == name { print substr($2, 2) }' go/go.mod; }
package() { node -p "require('./node/package.json').dependencies['$1']"; }

# bench runs pgbench on all nodes at once, in another mode on each. No update may get lost.
bench() {
    local modes=(simple extended prepared) i
    quietly pgbench -i "$url" || return
    for i in 0 1 2; do pgbench -n -c 2 -t 25 -M "${modes[i]}" "${urls[i]}" & done | grep -E 'processed|failed'
    psql -XAt "$url" -c 'select count(*), sum(delta) = (select sum(abalance) from pgbench_accounts),
        sum(delta) = (select sum(bbalance) from pgbench_branches) from pgbench_history'
    quietly pgbench -i -I d "$url"
}

# dump prints what pg_dump says, without comments, versions and its random key. Loading that must lose nothing.
# In PostgreSQL too, it changes how IN is shown.
dump() {
    local noise='^(--.*|\\(un)?restrict .*|)$'
    psql -Xq -f dump.sql "$url"
    pg_dump "$url" | grep -Ev "$noise" | tee "$work/dump"
    psql -Xq -c 'create database restored' "$url"
    pg_dump "${urls[1]}" | quietly psql -Xq -v ON_ERROR_STOP=1 "${urls[2]%/*}/restored"
    diff <(grep -v ANY "$work/dump") <(pg_dump "${url%/*}/restored" | grep -Ev "$noise|ANY")
    psql -Xq -c 'drop database restored (force)' "$url"
}

# client NAME PROGRAM VERSION WHAT COMMAND… runs a test, and adds its row to the table of clients.
failed=
client() {
    [[ -z $chosen || " $chosen " == *" $1 "* ]] || return 0
    if golden "$1.out" "${@:5}" && ! grep '^exit code' "$1.out"; then
        echo "| $2 | $3 | $4 |" | tee -a "$work/table"
    else
        failed+=" $1"
    fi
}

client pgx pgx "$(module github.com/jackc/pgx/v5)" 'binary `COPY`, batches, `LISTEN`, `SKIP LOCKED`' in_go drivers pgx
client pq lib/pq "$(module github.com/lib/pq)" '`COPY`, arrays, fields of errors' in_go drivers pq
client gorm GORM "$(module gorm.io/gorm)" '`AutoMigrate`, associations, upserts' in_go drivers gorm
client migrate golang-migrate "$(module github.com/golang-migrate/migrate/v4)" 'up through three nodes at once, down' in_go drivers migrate
client pg node-postgres "$(package pg)" 'types, competing transactions on three nodes' in_node pg.mjs
client postgres Postgres.js "$(package postgres)" 'pipelines, savepoints, cursors' in_node postgres.mjs
client knex Knex "$(package knex)" 'migrations, `columnInfo`, upserts, JSON' in_node knex.mjs
client typeorm TypeORM "$(package typeorm)" '`synchronize`, comparing schemas, relations' in_node typeorm.mjs
client django Django "$(debian python3-django)" '`migrate` up and down, queries, `inspectdb`, `flush`' in_python django_site.py
client pgbench pgbench "$(debian postgresql-15)" 'loading, all three modes at once on three nodes' bench
client psycopg2 psycopg2 "$(debian python3-psycopg2)" 'types, timeouts, cancelling' in_python psycopg2_smoke.py
client psycopg3 'psycopg 3' "$(debian python3-psycopg)" 'types, prepared statements, pipelines' in_python psycopg3_smoke.py
client jdbc JDBC "$(debian libpostgresql-jdbc-java)" 'types, prepared statements, batches' in_java Jdbc.java
client pg_dump 'pg_dump, psql' "$(debian postgresql-client-15)" 'dumping, and loading the dump' dump
# These two read the schema of pg_dump.
client sqlalchemy SQLAlchemy "$(debian python3-sqlalchemy)" 'reflection' in_python sqlalchemy_reflect.py
client jdbc_metadata JDBC "$(debian libpostgresql-jdbc-java)" '`DatabaseMetaData`' in_java JdbcMetadata.java
client kine "kine, etcd's client" "$(module github.com/k3s-io/kine), $(module go.etcd.io/etcd/client/v3)" \
    'one embedded kine on each node: competing updates, watching, lists, compaction' in_go kine
[[ -z $failed ]] || fail "$failed"

if [[ -n ${REWRITE:-} && -z $chosen${POSTGRES:-} ]]; then
    sed -i '/^|---/q' ../../docs/reference/clients.md
    cat "$work/table" >>../../docs/reference/clients.md
fi
