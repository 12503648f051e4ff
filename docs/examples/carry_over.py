"""Posts the batches of an old chain to a new one, in their order and with their signatures.

python carry_over.py tcp://old-validator:4004 http://127.0.0.1:8108

The old chain is read over ZeroMQ, because REST does not return the bytes that were signed.
"""

import itertools
import json
import sys
from urllib.error import HTTPError
from urllib.request import Request, urlopen

from sawtooth_sdk.messaging.stream import Stream
from sawtooth_sdk.protobuf.batch_pb2 import BatchList
from sawtooth_sdk.protobuf.client_block_pb2 import ClientBlockGetByNumRequest, ClientBlockGetResponse
from sawtooth_sdk.protobuf.transaction_pb2 import TransactionHeader
from sawtooth_sdk.protobuf.validator_pb2 import Message

# These describe the old network, not the application.
LEFT_OUT = {"sawtooth_settings", "sawtooth_identity", "block_info", "dgt_topology"}
# How a SabrePayload begins whose action is EXECUTE_CONTRACT. Votes replace Sabre's other actions.
EXECUTE_CONTRACT = b"\x08\x03"


def is_left_out(transaction):
    family = TransactionHeader.FromString(transaction.header).family_name
    return family in LEFT_OUT or (family == "sabre" and not transaction.payload.startswith(EXECUTE_CONTRACT))


def blocks(stream):
    for number in itertools.count():
        request = ClientBlockGetByNumRequest(block_num=number).SerializeToString()
        answer = stream.send(Message.CLIENT_BLOCK_GET_BY_NUM_REQUEST, request).result(60)
        response = ClientBlockGetResponse.FromString(answer.content)
        if response.status == response.NO_RESOURCE:
            return
        if response.status != response.OK:
            sys.exit(f"cannot read block {number}: {response}")
        yield response.block


def commit(url, batch):
    """Waits for the result, because separate posts have no order."""
    body = BatchList(batches=[batch]).SerializeToString()
    try:
        link = json.load(urlopen(Request(url + "/batches", body, {"Content-Type": "application/octet-stream"})))["link"]
    except HTTPError as error:
        sys.exit(f"batch {batch.header_signature} was refused: {error.read().decode()}")
    status = json.load(urlopen(link + "&wait=60"))["data"][0]
    if status["status"] != "COMMITTED":
        sys.exit(json.dumps(status, indent=2))


if len(sys.argv) != 3:
    sys.exit(__doc__)
old, new = sys.argv[1], sys.argv[2].rstrip("/")
committed = left_out = 0
stream = Stream(old)
try:
    for block in blocks(stream):
        for batch in block.batches:
            if any(map(is_left_out, batch.transactions)):
                left_out += 1
            else:
                commit(new, batch)
                committed += 1
finally:
    stream.close()
print(committed, "batches are committed,", left_out, "were left out")
