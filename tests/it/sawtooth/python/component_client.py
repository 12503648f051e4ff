"""Submits a batch over the component port with Sawtooth's SDK, and prints as JSON what the port then reports.

Usage: component_client.py URL FILE_WITH_A_BATCH ADDRESS EVENT_TYPE
"""

import json
import sys
from pathlib import Path

from sawtooth_sdk.messaging.stream import Stream
from sawtooth_sdk.protobuf import client_batch_submit_pb2 as submit
from sawtooth_sdk.protobuf import client_event_pb2 as events
from sawtooth_sdk.protobuf import client_state_pb2 as state
from sawtooth_sdk.protobuf.batch_pb2 import Batch
from sawtooth_sdk.protobuf.events_pb2 import EventList, EventSubscription
from sawtooth_sdk.protobuf.validator_pb2 import Message

PATIENCE = 60

url, file, address, event_type = sys.argv[1:]
stream = Stream(url)


def ask(message_type, request, response_class):
    response = response_class.FromString(stream.send(message_type, request.SerializeToString()).result(PATIENCE).content)
    assert response.status == response_class.OK, response
    return response


try:
    request = events.ClientEventsSubscribeRequest(subscriptions=[EventSubscription(event_type=event_type)])
    ask(Message.CLIENT_EVENTS_SUBSCRIBE_REQUEST, request, events.ClientEventsSubscribeResponse)
    batch = Batch.FromString(Path(file).read_bytes())
    request = submit.ClientBatchSubmitRequest(batches=[batch])
    ask(Message.CLIENT_BATCH_SUBMIT_REQUEST, request, submit.ClientBatchSubmitResponse)
    request = submit.ClientBatchStatusRequest(batch_ids=[batch.header_signature], wait=True)
    status = ask(Message.CLIENT_BATCH_STATUS_REQUEST, request, submit.ClientBatchStatusResponse).batch_statuses[0]
    request = state.ClientStateGetRequest(address=address)
    value = ask(Message.CLIENT_STATE_GET_REQUEST, request, state.ClientStateGetResponse).value
    received = []
    while not received:
        received = EventList.FromString(stream.receive().result(PATIENCE).content).events
    attributes = [[attribute.key, attribute.value] for event in received for attribute in event.attributes]
    name = submit.ClientBatchStatus.Status.Name(status.status)
    print(json.dumps({"status": name, "value": value.decode(), "attributes": attributes}))
finally:
    stream.close()
