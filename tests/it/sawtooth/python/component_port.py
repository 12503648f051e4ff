"""Uses the component port through Sawtooth's SDK: component_port.py URL PART [ARGUMENT]. See tests/it/sawtooth/component_port/sdk.rs."""

import hashlib
import os
import signal
import sys
import traceback

import zmq
from sawtooth_sdk.messaging.stream import Stream
from sawtooth_sdk.processor.core import TransactionProcessor
from sawtooth_sdk.processor.exceptions import InternalError, InvalidTransaction
from sawtooth_sdk.protobuf import client_batch_submit_pb2 as submit
from sawtooth_sdk.protobuf import client_block_pb2 as blocks
from sawtooth_sdk.protobuf import client_event_pb2 as subscribe
from sawtooth_sdk.protobuf import client_state_pb2 as state
from sawtooth_sdk.protobuf.batch_pb2 import Batch, BatchHeader
from sawtooth_sdk.protobuf.block_pb2 import BlockHeader
from sawtooth_sdk.protobuf.events_pb2 import EventFilter, EventList, EventSubscription
from sawtooth_sdk.protobuf.processor_pb2 import TpRegisterRequest
from sawtooth_sdk.protobuf.transaction_pb2 import Transaction, TransactionHeader
from sawtooth_sdk.protobuf.transaction_receipt_pb2 import StateChange, StateChangeList
from sawtooth_sdk.protobuf.validator_pb2 import Message
from sawtooth_signing import CryptoFactory, create_context

NAMESPACE = "f111ed"


def address(number):
    return f"{NAMESPACE}{number:064x}"


def call(stream, kind, request, answer_class, status="OK"):
    answer = answer_class.FromString(stream.send(kind, request.SerializeToString()).result().content)
    assert answer_class.Status.Name(answer.status) == status, answer
    return answer


def subscription(*known):
    in_namespace = EventFilter(key="address", match_string=f"^{NAMESPACE}.*", filter_type=EventFilter.REGEX_ANY)
    subscriptions = [
        EventSubscription(event_type="sawtooth/block-commit"),
        EventSubscription(event_type="sawtooth/state-delta", filters=[in_namespace]),
    ]
    return subscribe.ClientEventsSubscribeRequest(subscriptions=subscriptions, last_known_block_ids=known)


def subscribed(url, *known):
    stream = Stream(url)
    kind = Message.CLIENT_EVENTS_SUBSCRIBE_REQUEST
    call(stream, kind, subscription(*known), subscribe.ClientEventsSubscribeResponse)
    return stream


def events_of(message):
    assert message.message_type == Message.CLIENT_EVENTS, message
    return EventList.FromString(message.content).events


def print_block(message):
    commit = {it.key: it.value for it in events_of(message)[0].attributes}
    print(commit["block_num"], commit["block_id"])


def fill(payload):
    context = create_context("secp256k1")
    signer = CryptoFactory(context).new_signer(context.new_random_private_key())
    key = signer.get_public_key().as_hex()
    header = TransactionHeader(
        family_name="fill",
        family_version="1.0",
        outputs=[address(1)],
        signer_public_key=key,
        batcher_public_key=key,
        payload_sha512=hashlib.sha512(payload).hexdigest(),
    ).SerializeToString()
    transaction = Transaction(header=header, header_signature=signer.sign(header), payload=payload)
    header = BatchHeader(signer_public_key=key, transaction_ids=[transaction.header_signature]).SerializeToString()
    return Batch(header=header, header_signature=signer.sign(header), transactions=[transaction])


def client(url):
    stream = subscribed(url)

    def decide(batch):
        request = submit.ClientBatchSubmitRequest(batches=[batch])
        call(stream, Message.CLIENT_BATCH_SUBMIT_REQUEST, request, submit.ClientBatchSubmitResponse)
        request = submit.ClientBatchStatusRequest(batch_ids=[batch.header_signature], wait=True)
        answer = call(stream, Message.CLIENT_BATCH_STATUS_REQUEST, request, submit.ClientBatchStatusResponse)
        return answer.batch_statuses[0]

    batch = fill(b"3")
    assert decide(batch).status == submit.ClientBatchStatus.COMMITTED
    rejected = decide(fill(b"many"))
    assert (rejected.status, rejected.invalid_transactions[0].message) == (submit.ClientBatchStatus.INVALID, "no size")

    commit, delta = events_of(stream.receive().result())
    change = StateChange(address=address(1), value=b"\0\1\2", type=StateChange.SET)
    assert list(StateChangeList.FromString(delta.data).state_changes) == [change]
    request = state.ClientStateGetRequest(address=address(1))
    assert call(stream, Message.CLIENT_STATE_GET_REQUEST, request, state.ClientStateGetResponse).value == change.value
    request = state.ClientStateListRequest(address=NAMESPACE)
    page = call(stream, Message.CLIENT_STATE_LIST_REQUEST, request, state.ClientStateListResponse)
    assert ([(it.address, it.data) for it in page.entries], page.paging.limit) == ([(address(1), change.value)], 100)

    request = blocks.ClientBlockGetByNumRequest(block_num=1)
    block = call(stream, Message.CLIENT_BLOCK_GET_BY_NUM_REQUEST, request, blocks.ClientBlockGetResponse).block
    header = BlockHeader.FromString(block.header)
    announced = {it.key: it.value for it in commit.attributes}
    assert announced == {
        "block_id": block.header_signature,
        "block_num": str(header.block_num),
        "previous_block_id": header.previous_block_id,
        "state_root_hash": header.state_root_hash,
    }
    assert (list(block.batches), header.batch_ids) == ([batch], [batch.header_signature])
    request = blocks.ClientBlockListRequest()
    page = call(stream, Message.CLIENT_BLOCK_LIST_REQUEST, request, blocks.ClientBlockListResponse)
    assert block in page.blocks and page.head_id == page.blocks[0].header_signature
    request = subscribe.ClientEventsUnsubscribeRequest()
    call(stream, Message.CLIENT_EVENTS_UNSUBSCRIBE_REQUEST, request, subscribe.ClientEventsUnsubscribeResponse)
    print("done")


def from_zeros(url):
    stream = subscribed(url, "0" * 16)
    while True:
        print_block(stream.receive().result())


def paused(url):
    """Reads no event until a line arrives on standard input. The SDK's Stream would read ahead without a limit."""
    socket = zmq.Context().socket(zmq.DEALER)
    socket.rcvhwm = 1
    socket.connect(url)
    content = subscription().SerializeToString()
    socket.send(Message(message_type=Message.CLIENT_EVENTS_SUBSCRIBE_REQUEST, content=content).SerializeToString())
    assert Message.FromString(socket.recv()).message_type == Message.CLIENT_EVENTS_SUBSCRIBE_RESPONSE
    print("subscribed")
    input()
    while True:
        print_block(Message.FromString(socket.recv()))


class Jar:
    family_name = "jar"
    family_versions = ["1.0"]
    namespaces = [NAMESPACE]

    def apply(self, transaction, context):
        if transaction.payload == b"eat":
            raise InvalidTransaction("the jar is empty")
        if transaction.payload == b"burn":
            raise InternalError("the oven is on fire")
        if transaction.payload == b"crash":
            raise KeyError("an exception that the SDK does not catch")
        if transaction.payload == b"hang":
            input()
        if transaction.payload == b"steal":
            context.set_state({address(3): b"oat"})
        assert len(context.set_state({address(1): b"oat", address(2): b"rye"})) == 2
        assert context.delete_state([address(2)]) == [address(2)]
        assert [it.data for it in context.get_state([address(2), address(1)])] == [b"oat"]
        context.add_receipt_data(b"receipt")
        context.add_event("jar/baked", [("kind", "oat")], b"data")


def processor(url, style):
    program = TransactionProcessor(url)
    if style == "RAW":
        program.set_header_style(TpRegisterRequest.RAW)
    program.add_handler(Jar())
    program.start()


if __name__ == "__main__":
    # Ends a test that would wait for ever.
    signal.alarm(100)
    url, part, *arguments = sys.argv[1:]
    try:
        globals()[part](url, *arguments)
    except AssertionError:
        traceback.print_exc()
        # The SDK's thread would keep the process alive.
        os._exit(1)
