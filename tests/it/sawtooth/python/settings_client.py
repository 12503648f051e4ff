"""Proposes a setting with the unmodified Sawtooth SDK.

Usage: settings_client.py URL PRIVATE_KEY_FILE KEY=VALUE

Prints the status of the batch, and the reason if it is INVALID.
"""

import hashlib
import json
import sys
import urllib.request

from sawtooth_sdk.protobuf.batch_pb2 import Batch, BatchHeader, BatchList
from sawtooth_sdk.protobuf.transaction_pb2 import Transaction, TransactionHeader
from sawtooth_signing import CryptoFactory, create_context
from sawtooth_signing.secp256k1 import Secp256k1PrivateKey

PROPOSE = 1


def address(key):
    parts = key.split(".", 3)
    parts += [""] * (4 - len(parts))
    return "000000" + "".join(hashlib.sha256(part.encode()).hexdigest()[:16] for part in parts)


def field(number, data):
    """Encodes a length-delimited protobuf field. The SDK has no protobuf classes for the settings family."""
    length, varint = len(data), b""
    while length > 127:
        varint += bytes([length & 127 | 128])
        length >>= 7
    return bytes([number << 3 | 2]) + varint + bytes([length]) + data


def post(url, body, content_type):
    request = urllib.request.Request(url, data=body, headers={"Content-Type": content_type})
    with urllib.request.urlopen(request, timeout=60) as response:
        return json.load(response)


def main(url, key_file, setting):
    with open(key_file) as file:
        private_key = Secp256k1PrivateKey.from_hex(file.read().strip())
    signer = CryptoFactory(create_context("secp256k1")).new_signer(private_key)
    public_key = signer.get_public_key().as_hex()
    key, value = setting.split("=", 1)
    proposal = field(1, key.encode()) + field(2, value.encode()) + field(3, b"nonce")
    payload = bytes([1 << 3, PROPOSE]) + field(2, proposal)
    changed = [address("sawtooth.settings.vote.proposals"), address(key)]
    read = ["sawtooth.settings.vote.authorized_keys", "sawtooth.settings.vote.approval_threshold"]
    header = TransactionHeader(
        batcher_public_key=public_key,
        family_name="sawtooth_settings",
        family_version="1.0",
        inputs=changed + [address(name) for name in read],
        outputs=changed,
        payload_sha512=hashlib.sha512(payload).hexdigest(),
        signer_public_key=public_key,
    ).SerializeToString()
    transaction = Transaction(header=header, header_signature=signer.sign(header), payload=payload)
    header = BatchHeader(
        signer_public_key=public_key, transaction_ids=[transaction.header_signature]
    ).SerializeToString()
    batch = Batch(header=header, header_signature=signer.sign(header), transactions=[transaction])
    post(url + "/batches", BatchList(batches=[batch]).SerializeToString(), "application/octet-stream")
    ids = json.dumps([batch.header_signature]).encode()
    status = post(url + "/batch_statuses?wait=30", ids, "application/json")["data"][0]
    print(status["status"], *(invalid["message"] for invalid in status["invalid_transactions"]))


if __name__ == "__main__":
    main(*sys.argv[1:])
