"""Calls a contract with the module of notes.wat as any Sawtooth family, and prints its status and events as JSON.

Usage: contract_client.py REST_URL COMPONENT_URL FAMILY ADDRESS TEXT
"""

import hashlib
import json
import sys
from urllib.request import Request, urlopen

from sawtooth_sdk.messaging.stream import Stream
from sawtooth_sdk.protobuf.batch_pb2 import Batch, BatchHeader, BatchList
from sawtooth_sdk.protobuf.client_event_pb2 import ClientEventsSubscribeRequest, ClientEventsSubscribeResponse
from sawtooth_sdk.protobuf.events_pb2 import EventFilter, EventList, EventSubscription
from sawtooth_sdk.protobuf.transaction_pb2 import Transaction, TransactionHeader
from sawtooth_sdk.protobuf.validator_pb2 import Message
from sawtooth_signing import CryptoFactory, create_context

PATIENCE = 60

rest, component, family, address, text = sys.argv[1:]
context = create_context("secp256k1")
signer = CryptoFactory(context).new_signer(context.new_random_private_key())
key = signer.get_public_key().as_hex()

payload = b"s" + bytes.fromhex(address) + text.encode()
header = TransactionHeader(
    family_name=family,
    family_version="1.0",
    inputs=[address],
    outputs=[address],
    signer_public_key=key,
    batcher_public_key=key,
    payload_sha512=hashlib.sha512(payload).hexdigest(),
).SerializeToString()
transaction = Transaction(header=header, payload=payload, header_signature=signer.sign(header))
header = BatchHeader(signer_public_key=key, transaction_ids=[transaction.header_signature]).SerializeToString()
batch = Batch(header=header, transactions=[transaction], header_signature=signer.sign(header))

stream = Stream(component)
try:
    by_notes = EventFilter(key="by", match_string="notes", filter_type=EventFilter.SIMPLE_ALL)
    subscription = EventSubscription(event_type=f"contract/{family}/stored", filters=[by_notes])
    request = ClientEventsSubscribeRequest(subscriptions=[subscription]).SerializeToString()
    answer = stream.send(Message.CLIENT_EVENTS_SUBSCRIBE_REQUEST, request).result(PATIENCE).content
    assert ClientEventsSubscribeResponse.FromString(answer).status == ClientEventsSubscribeResponse.OK

    body = BatchList(batches=[batch]).SerializeToString()
    link = json.load(urlopen(Request(rest + "/batches", body, {"Content-Type": "application/octet-stream"})))["link"]
    status = json.load(urlopen(f"{link}&wait={PATIENCE}"))["data"][0]
    events = []
    while status["status"] == "COMMITTED" and not events:
        events = EventList.FromString(stream.receive().result(PATIENCE).content).events
    print(json.dumps({
        "status": status["status"],
        "messages": [invalid["message"] for invalid in status["invalid_transactions"]],
        "events": [[event.event_type, event.data.decode()] for event in events],
    }))
finally:
    stream.close()
