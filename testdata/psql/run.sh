#!/usr/bin/env bash
# Runs psql against a cluster of three, through a follower.
#
# What it shows for smoke.sql is compared with smoke.out. To accept what it shows now:
#
#   REWRITE=1 testdata/psql/run.sh [path of quorate]
#
# What \d and the other commands that describe a database show for describe/schema.sql must be what they show with
# PostgreSQL 15 (describe/postgres.out), but for describe/differences.sed. To get postgres.out from an empty database:
#
#   POSTGRES='host=/tmp user=postgres dbname=quorate' testdata/psql/run.sh [path of quorate]
#
# What pg_dump writes for dump/schema.sql must be what it writes for PostgreSQL (dump/postgres.out, made in the same way). It must
# come back through psql and through quorate import.
#
# Its ports may be moved with SQL_PORT, PEER_PORT and ADMIN_PORT.
set -euo pipefail
source "$(dirname "$0")/../dev.sh"
cd "$(dirname "$0")"

# describe CONNECTION shows the schema, without sizes.
describe() {
    psql -X -q -f describe/schema.sql "$1"
    psql -X -q -a -A -P footer=off -f describe/commands.sql "$1" 2>&1 | sed -E 's/\|[0-9]+ (bytes|kB|MB)\|/|size|/'
}

# dumped CONNECTION shows a dump, without what depends on versions and users. Quorate has no comments on extensions.
dumped() { pg_dump --no-owner "$1" | grep -vE '^(--|$|SET |COMMENT ON EXTENSION|\\(un)?restrict)'; }

# load CONNECTION runs a script.
load() { psql -X -q -v ON_ERROR_STOP=1 -o /dev/null -c 'set client_min_messages = warning' -f - "$1"; }

start_dev "${ports[@]}"
url=$(follower)
golden smoke.out psql -X -a -f smoke.sql "$url"
if psql -X -c 'select 1' "${url%/quorate}/other" 2>"$work/other"; then
    fail "a database that does not exist was not refused"
fi
grep -q 'FATAL:  database "other" does not exist' "$work/other" || { cat "$work/other" >&2; fail "that is not why"; }

psql -X -q -c 'drop table smoke' -c 'drop table pairs' "$url"
[[ -z ${POSTGRES:-} ]] || describe "$POSTGRES" >describe/postgres.out
sed -E -f describe/differences.sed describe/postgres.out >"$work/postgres"
describe "${url/quorate@/postgres@}" >"$work/quorate.out"
diff -u "$work/postgres" "$work/quorate.out"

if [[ -n ${POSTGRES:-} ]]; then
    createdb --maintenance-db "$POSTGRES" original
    load "$POSTGRES dbname=original" <dump/schema.sql
    dumped "$POSTGRES dbname=original" >dump/postgres.out
fi
server=${url%/quorate}
for name in original restored imported; do createdb --maintenance-db "$server/postgres" "$name"; done
load "$server/original" <dump/schema.sql
pg_dump "$server/original" >"$work/dump.sql"
load "$server/restored" <"$work/dump.sql"
"$quorate" import --endpoint "$(of n1 5)" --database imported --batch-size 1KiB "$work/dump.sql"
for name in original restored imported; do
    dumped "$server/$name" | diff -u dump/postgres.out -
    dropdb --maintenance-db "$url" "$name"
done
echo "psql shows what it should"
