"""Sends a name to the family of tally_processor.py, and prints its count.

python tally_client.py http://127.0.0.1:8108 alice
"""

import base64
import hashlib
import json
import secrets
import sys
from urllib.request import Request, urlopen

from sawtooth_sdk.protobuf.batch_pb2 import Batch, BatchHeader, BatchList
from sawtooth_sdk.protobuf.transaction_pb2 import Transaction, TransactionHeader
from sawtooth_signing import CryptoFactory, create_context

if len(sys.argv) != 3:
    sys.exit(__doc__)
url, name = sys.argv[1].rstrip("/"), sys.argv[2]
payload = name.encode()
address = hashlib.sha512(b"tally").hexdigest()[:6] + hashlib.sha512(payload).hexdigest()[:64]

context = create_context("secp256k1")
signer = CryptoFactory(context).new_signer(context.new_random_private_key())
public_key = signer.get_public_key().as_hex()

header = TransactionHeader(
    family_name="tally",
    family_version="1.0",
    inputs=[address],
    outputs=[address],
    nonce=secrets.token_hex(16),
    signer_public_key=public_key,
    batcher_public_key=public_key,
    payload_sha512=hashlib.sha512(payload).hexdigest(),
).SerializeToString()
transaction = Transaction(header=header, payload=payload, header_signature=signer.sign(header))
header = BatchHeader(signer_public_key=public_key, transaction_ids=[transaction.header_signature]).SerializeToString()
batch = Batch(header=header, transactions=[transaction], header_signature=signer.sign(header))

body = BatchList(batches=[batch]).SerializeToString()
link = json.load(urlopen(Request(url + "/batches", body, {"Content-Type": "application/octet-stream"})))["link"]
status = json.load(urlopen(link + "&wait=30"))["data"][0]
if status["status"] != "COMMITTED":
    sys.exit(json.dumps(status, indent=2))

state = json.load(urlopen(url + "/state/" + address))
print(name, "has", int(base64.b64decode(state["data"])))
