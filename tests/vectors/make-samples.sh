#!/bin/bash
# Pins what a release writes: make-samples.sh RELEASE_BINARY release-COMMIT.tar.gz
# Run it once for each release in cli/releases.txt. Never make a pinned tarball again.
# A debug build reads the chart from its sources, which .ci/release deletes. So build the binary in a checkout that stays.
#
# Needs curl, jq, faketime, wat2wasm, mdb_dump, GNU tar, Node.js, the ports $PORT to $PORT + 25, and PG* variables that
# name an empty database. Use the oldest supported PostgreSQL, whose dumps load on all later ones. The mirror records
# the name of the role, so connect as postgres.
set -euo pipefail
# Date the chain in the past. On a machine whose clock is behind the last block, new transactions would have expired.
day=2024-06-01
[ -n "${FAKETIME:-}" ] || FAKETIME_DONT_FAKE_MONOTONIC=1 NO_FAKE_STAT=1 exec faketime "$day" bash "$0" "$@"
tables=$(realpath "$(dirname "$0")/protocol-4/tables.wat")
library=$(realpath "$(dirname "$0")/../../api/javascript/src/index.js")
binary=$(realpath "$1") tarball=$(realpath "$2") port=${PORT:-32100} work=$(mktemp -d) pid= other=
trap 'for process in $pid $other; do kill "$process"; done; rm -rf "$work"' EXIT
# Commands run at the top of the sample, as they do in the tests, and with relative paths, which the files may record.
mkdir -p "$work"/out/{expected,test-keys} && cd "$work/out"
export HOME="$work" DGT_HOME=../node DGT_API_URL="http://127.0.0.1:$port" PGTZ=UTC
node=$DGT_HOME keys=test-keys admin_port=http://127.0.0.1:$((port + 7))

dgt() { "$binary" "$@"; }
as() { who=$1 && shift && dgt "$@" --key "$keys/$who.priv"; }
get() { curl -fsS "$DGT_API_URL$1"; }
newest() { get '/dag?limit=1' | jq -r .head; }
await() { for _ in $(seq 300); do "$@" >/dev/null 2>&1 && return; sleep 0.1; done; "$@"; }
in_epoch() { [ "$(get /network | jq -r .data.epoch)" = "$1" ]; }
start() {
    "$binary" start --api "127.0.0.1:$port" --set store.file_mib=1 --log-level warn "$@" &
    pid=$!
    await get /readyz
}
stop() { kill "$pid" && wait "$pid" && pid=; }
# Prints an object with the answer to each question: a route's data or error code, or a command's JSON or text.
answers() {
    for question; do
        case $question in
        /*) curl -sS "$DGT_API_URL$question" | jq '.data // .error.code' ;;
        *) eval "$question" | jq -Rs '. as $text | try fromjson catch $text' ;;
        esac | jq -c --arg question "$question" '{($question): .}'
    done | jq -cs add
}
# Records under the name $1 what the running node answers, stops it, and records its digests.
record() {
    answers "/blocks/$(newest)" /dec /dec/accounts "/dec/accounts/$alice" "/dec/accounts/$alice/history" /containers \
        /containers/{goods,deals}/rows '/containers/goods/rows?key=1&proof=true' "/transactions/$payment" \
        "/batch_statuses?id=$rejected" "/receipts?id=$payment" "/receipts?id=$call" /state\?address={000000,00001d} \
        /containers/{tills,shelf}/rows /state\?address={00d002,00b10c01} "dgt member users alpha -F json" \
        "/batch_statuses?id=$final" /containers/cheques/rows "dgt member list -F json" \
        /state\?address={00d003,00d004} /dec/{pending,offers,tokens,tokens/BOND/holders} \
        "/dec/accounts/$alice/"{statement,history?token=BOND,transfer?id={rent,invoice,void,sold,open,closed}} \
        "/dec/accounts/$joint/transfer?id="{approved,waiting} "/dec/accounts/$claimed" \
        "/dec/accounts/$alice/"{run?id=wages,transfer?id={wage-1,mistake,sealed}} /containers/deliveries/rows \
        "/dec/accounts/$joint/"{run?id=bonuses,transfer?id=refused} /state\?address=00d005 \
        "/idempotency_key?signer=$(cat $keys/alice.pub)&key="{delivery-1,delivery-2,delivery-3} \
        "dgt contract call diary --binary expected/call.cbor --dry-run --key $keys/bob.priv -F json" \
        "dgt query -F csv 'SELECT sum(cost), max(entry) FROM goods, entries'" |
        # A simulation has the time of day.
        jq -c 'del(.[] | objects | .time_ms)' >"expected/$1.answers.json"
    dgt query -F csv "$(cat expected/query.sql)" >"expected/$1.query.csv"
    stop
    dgt digest $node/data >"expected/$1.digests.txt"
}
keep_folder() { record "$1" && mkdir "$1" && cp -a $node/{etc,keys,data} "$1"; }
# Leaves out the free pages of files. They have old records, which would be a third of the tarball.
compact() { for file; do dgt mdb copy -n -c "$file" ../compact && chmod 600 ../compact && mv ../compact "$file"; done; }
feed() { as alice feed --from "$DGT_API_URL" --once; }
sql() { psql -Xq -v ON_ERROR_STOP=1 -c "$1"; }

cat >README.txt <<END
Samples written by a release of dgt ($(dgt version)) and made by make-samples.sh.
The clock was set to $day.

ALL KEYS AND TOKENS IN HERE ARE TEST KEYS. They are public: never use them in a real network.

plain       the only validator's folder after a change of the committee. It holds no private values yet
holder      the same folder at the end of the chain, with a closed pair and a private store
pruned      the holder after 64 more blocks, without its closed pair
installed   the holder after it lost its ledger, installed the snapshot and committed a block
dumps       what mdb_dump prints for the files of the installed node
backups     a full set with a closed pair, and two up to the end of the chain: without and with private values
snapshot    the end of the chain, from dgt snapshot save
archive     the whole chain, from dgt archive
mirror.sql  pg_dump of a mirror, at the height of the full set
sites       what dgt deploy wrote for Compose and for Helm
gateway     the folder of a gateway that signs for alice
testnet     another network, with the saved states one-row and two-rows
relaunched  the remaining validator of a third network, which was relaunched without its second validator and member
expected    what the release answered
test-keys   the keys of the clients, and the member's: its first key bundle, and one from the end of the chain
END
echo 'SELECT *, price * stock AS worth FROM goods ORDER BY id' >expected/query.sql
for name in alice bob bank consortium clerk former beta gamma joint maker checker; do dgt keygen "$name" --key-dir $keys; done
dgt keygen carol --key-type secp256k1 --key-dir $keys
alice=$(dgt dec account id $keys/alice.pub) joint=$(dgt dec account id $keys/joint.pub)

# Nobody dials the address of the only validator.
(cd $keys && dgt member init alpha --node a1=127.0.0.1:$((port + 1)) && cp alpha/admin.p* .)
dgt genesis new --name sample --open --budget none --member $keys/alpha.pub --out ../network.toml
network=$(dgt genesis show ../network.toml | awk '$1 == "network" { print $2 }')
for kind in compose helm; do
    dgt deploy $kind $keys/alpha.pub --network ../network.toml --network-id "$network" --out sites/$kind
done
dgt keys import $keys/alpha/a1.keys
start --network sites/compose/network.toml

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
as alice dec hold order $keys/bob.pub 40 --until 14d --arbiter $keys/bank.pub
as carol bgt set till 100
as alice container create goods --index name "id LONG PRIMARY KEY, name STRING, price DOUBLE, stock INTEGER,
    fresh BOOL, seen TIMESTAMP, tag BLOB, weight FLOAT, shelf SHORT, grade BYTE, cost DECIMAL(18,2)"
as alice container import goods - <<END
id,name,price,stock,fresh,seen,tag,weight,shelf,grade,cost
1,Käse,12.5,4,true,2024-03-01T08:00:00.250Z,00ff,0.5,300,-7,999999999999999.99
2,bread,3.25,10,false,2024-03-02T09:30:00Z,,1.5,2,1,-0.10
3,salt,0.75,,,,,,,,
END
as alice container put goods id=2 name=rye price=3.5 stock=9 cost=0.07 --replace
as alice container delete goods 3

wat2wasm - -o ../diary.wasm <<'END'
;; Outputs the previous payload, stores the new one, and passes it on to the family container.
(module
  (import "dgt1" "input" (func $input (param i32) (result i32)))
  (import "dgt1" "take" (func $take (param i32)))
  (import "dgt1" "get" (func $get (param i32) (result i32)))
  (import "dgt1" "set" (func $set (param i32 i32 i32)))
  (import "dgt1" "output" (func $output (param i32 i32)))
  (import "dgt1" "call" (func $call (param i32 i32 i32 i32) (result i32)))
  (memory 1)
  (data (i32.const 0) "\d1\a1\21")
  (data (i32.const 40) "container")
  (func (export "apply") (local $length i32)
    (local.set $length (call $get (i32.const 0)))
    (call $take (i32.const 100))
    (if (i32.gt_s (local.get $length) (i32.const 0)) (then (call $output (i32.const 100) (local.get $length))))
    (local.set $length (call $input (i32.const 0)))
    (call $take (i32.const 100))
    (call $set (i32.const 0) (i32.const 100) (local.get $length))
    (drop (call $call (i32.const 40) (i32.const 9) (i32.const 100) (local.get $length)))))
END
# The CBOR of {"Verb": "put", "Name": "entries", "Rows": [[$1]]}, for a word of five letters.
entry() { printf '\xa3dVerbcputdNamegentriesdRows\x81\x81e%s' "$1"; }
entry later >expected/call.cbor
as admin contract deploy ../diary.wasm --name diary --writes d1a121 --calls container
as alice container create entries "entry STRING PRIMARY KEY" --writer contract:diary
entry first | as bob contract call diary --binary -
call=$(get '/transactions?limit=1' | jq -r '.data[0].header_signature')

as admin member set alpha --node a1
as admin member enrol $keys/{clerk,former}.priv --role teller --expires 2999-12-31
as admin member remove former
as alice container create tills "id LONG PRIMARY KEY" --writer member:alpha:teller
as clerk container put tills id=1
wat2wasm "$tables" -o ../shop.wasm
as admin contract deploy ../shop.wasm --name shop
as admin proposal create "dgt.contract.shop=$(jq -nc --arg code "$(sha256sum <../shop.wasm | cut -c1-64)" \
    '{code: [$code], versions: ["1.0"], writes: [], tables: ["shelf"], deadline: true}')"
# Opens the table shelf, which has only the key k, and puts the row $1.
shelve() { printf 'o\x30\0\xa4dVerbfcreatedNameeshelfcKey\x81akgColumns\x81\x82akdLONGp\x02\0\x81%b' "\\x0$1"; }
shelve 2 >expected/table.bin
shelve 1 >expected/keyed-call.bin
as bob contract call shop --binary expected/keyed-call.bin --idempotency-key shelf-1
as admin proposal create sawtooth.validator.batch_injectors=block_info

# The tests post this batch again, once the number exists. No command keeps the bytes of a batch that it has signed.
final=$(node --input-type=module - "$library" <<'END'
import { createHash } from 'node:crypto';
import { readFileSync, writeFileSync } from 'node:fs';
const dgt = await import(process.argv[2]);
const key = await dgt.Key.fromHex(...['priv', 'pub'].map(type => readFileSync(`test-keys/alice.${type}`, 'utf8')));
const address = '1cf126' + createHash('sha512').update('late').digest('hex').slice(-64);
const payload = dgt.encodeCbor({ Verb: 'inc', Name: 'late', Value: 1n });
const increment = { family: 'intkey', version: '1.0', payload, inputs: [address], outputs: [address] };
const batch = await dgt.signBatch(key, [await dgt.signTransaction(key, increment)], { final: true });
writeFileSync('expected/final.batches', dgt.encodeBatch(batch));
console.log(batch.id);
END
)
curl -fsS -H 'Content-Type: application/octet-stream' --data-binary @expected/final.batches "$DGT_API_URL/batches"
get "/batch_statuses?id=$final&wait=30" | jq -e '.data[0].final'

as clerk container create cheques "id LONG PRIMARY KEY, state STRING" --as teller
as clerk container put cheques id=1 state=open --if-absent --as teller
dgt container rows cheques 1 --versions -F csv | tail -1 | cut -d, -f3 >expected/cheque.version
as bank dec payout minting 20 --to member:alpha:teller --tid float

# A vote on a member's key needs two other members. Beta first replaces its key itself, and then they vote for a third.
as admin proposal create "sawtooth.settings.vote.authorized_keys=$(cat $keys/{admin,beta,gamma}.pub | paste -sd,)"
as beta member set beta --no-nodes
as beta container create vault "id LONG PRIMARY KEY"
as beta member replace-key $keys/beta-own.priv
proposal=$(dgt member replace-key $keys/beta-voted.priv --lost beta)
eval "$proposal --key $keys/admin.priv"
as gamma proposal vote "$(dgt proposal list -F csv | tail -1 | cut -d, -f1)" accept

# A transfer id's record in each status, and the side records: an open offer, holdings and a pending claim.
as alice dec send $keys/bob.pub 3 --tid invoice --once
as alice dec cancel void
as joint dec account open --owners 2 $keys/{maker,checker}.pub
as bank dec payout minting 50 --to $keys/joint.pub --tid capital
for tid in approved waiting; do as maker dec send $keys/bob.pub 1 --by $keys/joint.pub --tid $tid --once; done
as checker dec approve approved
as bank dec token define BOND
as bank dec token mint BOND 100 --to $keys/alice.pub
for tid in sold open closed; do as alice dec trade offer BOND 40 --price 9 --to $keys/bob.pub --until 14d --tid $tid; done
as bob dec trade accept $keys/alice.pub sold BOND 40 --price 9
as alice dec cancel closed
as admin dec account claim member:alpha:teller --owners 2 member:alpha:teller member:alpha
claimed=$(dgt dec account show member:alpha:teller -F json | jq -er .account)

# Payment runs, paid and pending. Ids that are closed for ever: rejected without and with an order, and sealed.
printf '%s\n' to,amount,id $keys/bob.pub,7,wage-1 $keys/carol.pub,11.50,wage-2 >expected/wages.csv
as alice dec run expected/wages.csv --tid wages
as maker dec run expected/wages.csv --tid bonuses --by $keys/joint.pub
as alice dec reject mistake
as maker dec send $keys/bob.pub 2 --by $keys/joint.pub --tid refused --once
as checker dec reject refused --by $keys/joint.pub --reason 'wrong payee'
as alice dec reject sealed --used --yes
as bank dec payout minting 5 --to $keys/bob.pub --tid grant --once
as bank dec reject withheld --payout

# Idempotency keys: used by a command, cancelled, and used by a gateway.
as alice container create deliveries "id LONG PRIMARY KEY, crates LONG"
as alice container put deliveries id=1 crates=7 --idempotency-key delivery-1
as alice container put deliveries id=1 crates=8
as alice batch cancel-key delivery-2
dgt gateway init gateway --url "$DGT_API_URL" --listen "127.0.0.1:$((port + 2))" --key $keys/alice.priv \
    --container deliveries --order send >$keys/gateway.token
"$binary" gateway start gateway &
other=$!
jq -nc '{steps: [{put: {container: "deliveries", rows: [{id: 3, crates: 9}]}}]}' >expected/gateway-write.json
await curl -fsS -X PUT "http://127.0.0.1:$((port + 2))/writes?key=delivery-3" -d @expected/gateway-write.json \
    -H "Authorization: Bearer $(cat $keys/gateway.token)"
kill $other && wait $other && other=

as admin member budget set --default "10GB/day 1GB"
as admin member budget set beta "1GB/day 100MB"
as admin member budget suspend $keys/gamma.pub

as admin container create deals "id STRING PRIMARY KEY, amount DECIMAL(12,2) PRIVATE, terms STRING PRIVATE"
as admin proposal create "sawtooth.identity.allowed_keys=$(cat $keys/admin.pub)" dgt.state.keep_versions=64
as admin identity policy create clients "DENY_KEY $(cat $keys/consortium.pub)" "PERMIT_KEY *"
as admin identity role create transactor clients
dgt rotate
as alice container create notes --insert-only "id LONG PRIMARY KEY, note STRING"
keep_folder plain

printf '[private]\nmember = "%s"\n' "$(cat $keys/admin.pub)" >$node/etc/dgt.toml
dgt client add dealer --role write --private >$keys/dealer.token
dgt client add reviewer --role read --container goods --expires 2999-12-31 >$keys/reviewer.token
dgt client add visitor --role read --expires 1d >$keys/visitor.token
start
dgt private accept "$(cat $keys/beta-voted.pub)" --url "$admin_port"
as admin container import deals - <<END
id,amount,terms
D-1,950000.01,net 30
D-2,-4.50,
D-3,7,to be erased
END
as admin container delete deals D-3

# Rows that compress well fill the first pair of files.
as alice container create padding "id LONG PRIMARY KEY, filler STRING"
for id in $(seq 18); do printf "$id,%060000d\n" 0; done | as alice container import padding - --columns id,filler
as bob dec send $keys/carol.pub 0.25 --tid tip
await test -e $node/data/block-01.filter -a -e $node/data/txn-receipts-01.filter

feed
sql "SELECT ledger.receive('public.stock', 'goods');
    CREATE SCHEMA stage; CREATE TABLE stage.notes (LIKE containers.notes); SELECT ledger.publish('stage.notes', 'notes');
    INSERT INTO stage.notes VALUES (1, 'published by the release')"
feed
# Only the newest patch releases of psql know the commands restrict and unrestrict.
pg_dump --no-owner --file ../dump.sql
grep -Ev '^\\(un)?restrict ' ../dump.sql >mirror.sql
dgt backup create full --no-private --url "$admin_port"
dgt archive archive --from "$DGT_API_URL"

as alice container alter goods --add "origin STRING"
as admin topology quorum nodes
await in_epoch 2
as alice container put goods id=4 name=tea price=6 stock=2 origin=Assam
as alice container delete goods 2
as alice dec send $keys/carol.pub 7 --tid last
last=$(newest)
dgt backup create incremental --since full --no-private --url "$admin_port"
dgt backup create holder --since incremental --url "$admin_port"
dgt archive archive --from "$DGT_API_URL"
dgt snapshot save snapshot --from "$DGT_API_URL" --block "$last"
dgt keys export $keys/alpha/a1.newest.keys
dgt transaction proof "$payment" --network $node/etc/network.toml >expected/proof.json
dgt verify-proof expected/proof.json -F json --network $node/etc/network.toml >expected/proven.json
dgt dec transfer invoice --by $keys/alice.pub --proof >expected/transfer-proof.json
dgt verify-proof expected/transfer-proof.json -F json --network $node/etc/network.toml >expected/transfer-proven.json
dgt container rows deals D-1 --private --proof >expected/private-proof.json
answers "dgt query --private -F csv 'SELECT * FROM deals ORDER BY id'" "dgt container export deals --private" \
    "dgt verify-proof expected/private-proof.json -F json --network plain/etc/network.toml" \
    >expected/private.answers.json
dgt member usage --month "${day%-*}" -F csv >expected/usage.csv
keep_folder holder
compact holder/data/{merkle,pbft_consensus}-01.lmdb
mv $node/backup backups

# The newest 64 blocks are never pruned.
start
for _ in $(seq 64); do as carol bgt inc till 1; done
stop
dgt prune --before 1000 --archive archive --force
start
keep_folder pruned
compact pruned/data/*.lmdb

rm -r $node && mkdir -p $node/data && cp -a holder/{etc,keys} $node && cp -a holder/data/private-01.lmdb $node/data
dgt snapshot install snapshot --block "$last"
start --trust-vote-store
record snapshot
start
as alice container put goods id=5 name=rice
keep_folder installed
mkdir dumps
for file in "$node"/data/*.lmdb; do mdb_dump -n "$file" >"dumps/${file##*/}.dump"; done

# The full set has no answers of its own, so record the digests of what the release restores from it.
rm -r $node && mkdir $node && cp -a plain/etc $node
dgt backup restore backups/full
dgt digest $node/data >expected/full.digests.txt

dgt testnet create --clusters 1 --nodes 1 --port-base $((port + 10)) --out testnet
node=testnet/dgt_clust/c1/dgt1 && DGT_HOME=$node
start
as alice container create notes "id LONG PRIMARY KEY"
as alice container put notes id=1
stop
dgt testnet save testnet one-row
start
as alice container put notes id=2
stop
dgt testnet save testnet two-rows

# A relaunch must remove a validator, so it needs a network of two.
dgt testnet create --clusters 1 --nodes 2 --voters 2 --port-base $((port + 20)) --out ../pair
cp ../pair/keys/admin2.priv ../pair/keys/admin2.pub $keys
"$binary" start --home ../pair/dgt_clust/c1/dgt2 --log-level warn &
other=$!
node=../pair/dgt_clust/c1/dgt1 && DGT_HOME=$node
start
as alice container create notes "id LONG PRIMARY KEY"
as alice container put notes id=1 --idempotency-key note-1
agreed=$(dgt block list --limit 1 -F csv | tail -1)
kill $other && wait $other && other=
stop
dgt rollback --to-height "${agreed%%,*}" --to-block "$(cut -d, -f2 <<<"$agreed")"
relaunch() { dgt relaunch --validators c1-1 --members ../pair/keys/admin.pub --threshold 1 "$@"; }
relaunch --to-network "$(relaunch --dry-run | awk '$1 == "network" && NF == 2 { print $2 }')"
start
as alice container put notes id=2
answers "/blocks/$(newest)" /containers/notes/rows '/containers/notes/rows?key=1&proof=true' \
    >expected/relaunched.answers.json
stop
dgt digest $node/data >expected/relaunched.digests.txt
mkdir relaunched && cp -a $node/{etc,keys,data} relaunched
cp ../pair/network.toml expected/before-relaunch.toml

tar --sort=name --mtime="$day" --owner=0 --group=0 --numeric-owner -c -- * | gzip -9n >"$tarball"
