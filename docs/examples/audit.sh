#!/bin/sh
# Checks a payment without trusting the node that reports it:
#   sh audit.sh http://127.0.0.1:8108 TRANSACTION_ID network.toml
set -eu
url=$1 transaction=$2 network=$3
folder=$(mktemp -d)
trap 'rm -rf "$folder"' EXIT

curl -sSf "$url/transactions/$transaction/proof" -o "$folder/transaction.json"
curl -sSf "$url/receipts/$transaction/proof" -o "$folder/receipt.json"

# Only the receipt shows whether the transaction has paid, or was a mere approval. So verify both together.
jq -s '{data: .[0].data, receipt: .[1].data}' "$folder/transaction.json" "$folder/receipt.json" > "$folder/proof.json"
dgt verify-proof "$folder/proof.json" --network "$network"
