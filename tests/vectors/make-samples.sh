#!/bin/bash
# Pins what a release writes: make-samples.sh RELEASE_BINARY release-COMMIT.tar.gz
# Run it once for each release, and add the tarball to tests/it/samples.rs. Never make a pinned tarball again.
#
# Needs curl, jq, faketime, GNU tar, the ports $PORT and $PORT + 7, and PG* variables that name an empty database.
# Use the oldest supported PostgreSQL, whose dumps load on all later ones. The mirror records the name of the role, so
# connect as postgres.
set -euo pipefail
# Date the chain in the past. On a machine whose clock is behind the last block, new transactions would have expired.
day=2024-06-01
[ -n "${FAKETIME:-}" ] || FAKETIME_DONT_FAKE_MONOTONIC=1 NO_FAKE_STAT=1 exec faketime "$day" bash "$0" "$@"
binary=$(realpath "$1") tarball=$(realpath "$2") port=${PORT:-32100} work=$(mktemp -d) pid=
trap '[ -z "$pid" ] || kill "$pid"; rm -rf "$work"' EXIT
cd "$work"
export HOME="$work" DGT_HOME=node DGT_API_URL="http://127.0.0.1:$port" PGTZ=UTC
mkdir -p out/test-keys out/expected
keys=out/test-keys

dgt() { "$binary" "$@"; }
as() { who=$1 && shift && dgt "$@" --key "$keys/$who.priv"; }
get() { curl -fsS "$DGT_API_URL$1"; }
await() { for _ in $(seq 300); do "$@" >/dev/null 2>&1 && return; sleep 0.1; done; "$@"; }
in_epoch() { [ "$(get /network | jq -r .data.epoch)" = "$1" ]; }
start() {
    "$binary" start --api "127.0.0.1:$port" --set store.file_mib=1 --log-level warn &
    pid=$!
    await get /readyz
}
# Records the answers of the running node, stops it, and keeps its folder under the name $1.
keep_folder() {
    head=$(get '/blocks?limit=1' | jq -r '.data[0].header_signature')
    for route in "/blocks/$head" /dec /dec/accounts "/dec/accounts/$alice/history" /containers /containers/goods/rows \
        '/containers/goods/rows?key=1&proof=true' "/batch_statuses?id=$rejected" "/transactions/$payment" \
        "/receipts?id=$payment" '/state?address=000000' '/state?address=00001d'; do
        get "$route" | jq -c --arg route "$route" '{($route): .data}'
    done | jq -cs add >"out/expected/$1.answers.json"
    dgt query -F csv "$(cat out/expected/query.sql)" >"out/expected/$1.query.csv"
    kill "$pid" && wait "$pid" && pid=
    dgt digest node/data >"out/expected/$1.digests.txt"
    mkdir "out/$1" && cp -a node/etc node/keys node/data "out/$1"
}
feed() { as alice feed --from "$DGT_API_URL" --once; }
sql() { psql -Xq -v ON_ERROR_STOP=1 -c "$1"; }

cat >out/README.txt <<END
Samples of one chain, written by a release of dgt ($(dgt version)) and made by make-samples.sh.
The clock was set to $day.

ALL KEYS IN HERE ARE TEST KEYS. They are public: never use them in a real network.

format-5    the only validator's folder after a change of the committee
format-6    the same folder at the end of the chain, with a closed pair
backups     a full set with a closed pair, and an incremental one up to the end of the chain
archive     the whole chain, from dgt archive
mirror.sql  pg_dump of a mirror, at the height of the full set
expected    what the release answered
test-keys   the keys of the clients
END
echo 'SELECT *, price * stock AS worth FROM goods ORDER BY id' >out/expected/query.sql
for name in alice bob bank consortium; do dgt keygen "$name" --key-dir $keys; done
dgt keygen carol --key-type secp256k1 --key-dir $keys
alice=$(dgt dec account id $keys/alice.pub)
dgt init --name sample
start
cp node/keys/admin.p* $keys

cat >$keys/coin.toml <<END
name = "DEC"
total = 1000000
decimals = 2
foundation_share = 20
minting_share = 70
burns = 3
limit = 0
spend_period = 0
admin = "admin.pub"
consortium = "consortium.pub"
issuers = { needed = 1, members = ["bank.pub"] }
signers = { needed = 1, members = ["bank.pub"] }
END
as admin dec emission $keys/coin.toml && rm $keys/coin.toml
as bank dec payout minting 500 --to $keys/alice.pub --tid first
as alice dec send $keys/bob.pub 100.25 --tid rent
payment=$(get '/transactions?limit=1' | jq -r '.data[0].header_signature')
rejected=$(as bob dec send $keys/alice.pub 5000 --wait 0 | grep -Eo '[0-9a-f]{128}')
get "/batch_statuses?id=$rejected&wait=30" | jq -e '.data[0].status == "INVALID"'
as carol bgt set till 100
as alice container create goods --index name "id LONG PRIMARY KEY, name STRING, price DOUBLE, stock INTEGER,
    fresh BOOL, seen TIMESTAMP, tag BLOB, weight FLOAT, shelf SHORT, grade BYTE"
as alice container import goods - <<END
id,name,price,stock,fresh,seen,tag,weight,shelf,grade
1,Käse,12.5,4,true,2024-03-01T08:00:00.250Z,00ff,0.5,300,-7
2,bread,3.25,10,false,2024-03-02T09:30:00Z,,1.5,2,1
3,salt,0.75,,,,,,,
END
as alice container put goods id=2 name=rye price=3.5 stock=9
as alice container delete goods 3
as admin proposal create "sawtooth.identity.allowed_keys=$(cat $keys/admin.pub)"
as admin identity policy create clients "DENY_KEY $(cat $keys/consortium.pub)" "PERMIT_KEY *"
as admin identity role create transactor clients
dgt rotate
as alice container create notes --insert-only "id LONG PRIMARY KEY, note STRING"
keep_folder format-5

# Rows that compress well fill the first pair of files.
start
as alice container create padding "id LONG PRIMARY KEY, filler STRING"
for id in $(seq 18); do printf "$id,%060000d\n" 0; done | as alice container import padding - --columns id,filler
as bob dec send $keys/carol.pub 0.25 --tid tip
await test -e node/data/block-01.filter -a -e node/data/txn-receipts-01.filter

feed
sql "SELECT ledger.receive('public.stock', 'goods');
    CREATE SCHEMA stage; CREATE TABLE stage.notes (LIKE containers.notes); SELECT ledger.publish('stage.notes', 'notes');
    INSERT INTO stage.notes VALUES (1, 'published by the release')"
feed
# Only the newest patch releases of psql know the commands restrict and unrestrict.
pg_dump --no-owner --file dump.sql
grep -Ev '^\\(un)?restrict ' dump.sql >out/mirror.sql
dgt backup create full --compress --url "http://127.0.0.1:$((port + 7))"
dgt archive out/archive --from "$DGT_API_URL"

as alice container alter goods --add "origin STRING"
as admin topology quorum nodes
await in_epoch 2
as alice container put goods id=4 name=tea price=6 stock=2 origin=Assam
as alice container delete goods 2
as alice dec send $keys/carol.pub 7 --tid last
dgt backup create incremental --since full --url "http://127.0.0.1:$((port + 7))"
dgt archive out/archive --from "$DGT_API_URL"
dgt transaction proof "$payment" --network node/etc/network.toml >out/expected/proof.json
dgt verify-proof out/expected/proof.json -F json --network node/etc/network.toml >out/expected/proven.json
keep_folder format-6
mv node/backup out/backups

# The full set has no answers of its own, so record the digests of what the release restores from it.
mkdir restored && cp -a node/etc restored
dgt backup restore out/backups/full --home restored
dgt digest restored/data >out/expected/full.digests.txt

(cd out && tar --sort=name --mtime="$day" --owner=0 --group=0 --numeric-owner -c -- *) | gzip -9n >"$tarball"
