#!/bin/sh
# Reads a chain with curl: sh read.sh http://127.0.0.1:8108
set -eu
url=$1

# Fetch the two newest blocks. The response includes a link to the next page.
curl -sSf "$url/blocks?limit=2"

# All state of the settings family (namespace 000000), as addresses and base64 values.
curl -sSf "$url/state?address=000000"

# The node's status.
curl -sSf "$url/status"

# Provoke an error with an address that is too short. The response has a code, a title and a message.
curl -sS "$url/state/000000"
