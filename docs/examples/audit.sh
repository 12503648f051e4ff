#!/bin/sh
# Checks a payment without trusting the node that reports it:
#   sh audit.sh http://127.0.0.1:8108 TRANSACTION_ID network.toml
set -eu
url=$1 transaction=$2 network=$3
folder=$(mktemp -d)
trap 'rm -rf "$folder"' EXIT

# Verify that the transaction is in a final block, and show its contents.
curl -sSf "$url/transactions/$transaction/proof" -o "$folder/transaction.json"
dgt verify-proof "$folder/transaction.json" --network "$network"

# Verify the transaction's receipt, which lists the state changes.
curl -sSf "$url/receipts/$transaction/proof" -o "$folder/receipt.json"
dgt verify-proof "$folder/receipt.json" --network "$network"
