"""Follows `/events`, across the ends of streams and across nodes."""

import base64
import json
import time
from collections.abc import Generator, Mapping
from contextlib import ExitStack, suppress
from dataclasses import dataclass, field
from http.client import HTTPResponse

from ._errors import BadAnswer, reading_answer
from ._failover import Failover
from ._http import LARGEST_ANSWER, Deadline, Node, Passing

# A node sends a comment after 20 s without a block.
_SILENCE_SECONDS = 45.0
_RECONNECT_SECONDS = 0.1
_INVALID_HEIGHT = 107


@dataclass(frozen=True)
class Block:
    """A committed block. `changes` has the new value of each changed address, or None if it was deleted."""

    height: int
    id: str
    previous_id: str
    changes: Mapping[str, bytes | None] = field(repr=False)


def follow(nodes: Failover, query: Mapping[str, str], after: int | None) -> Generator[Block, None, None]:
    last_id = None

    def connect(node: Node, deadline: Deadline) -> tuple[Node, Deadline, HTTPResponse]:
        headers = {} if after is None else {"Last-Event-ID": str(after)}
        answer = stream.enter_context(node.open(deadline, "/events", query, headers, None))
        if answer.headers.get_content_type() != "text/event-stream":
            raise BadAnswer(f"the answer of {node.name} is not a stream of events")
        return node, deadline, answer

    while True:
        with suppress(Passing), ExitStack() as stream:
            # Once a node has sent a block, one that refuses its height is only behind.
            node, deadline, answer = nodes.run(connect, behind=[_INVALID_HEIGHT] if last_id else [])
            for block in _blocks(answer, deadline):
                if after is not None and block.height != after + 1:
                    raise BadAnswer(f"{node.name} sent block {block.height} after block {after}")
                if last_id not in (None, block.previous_id):
                    raise BadAnswer(f"block {block.height} of {node.name} continues another chain than the last block")
                after, last_id = block.height, block.id
                yield block
        # A node that is cut off from its peers still serves streams, so each new stream goes to the next node.
        nodes.leave(node)
        time.sleep(_RECONNECT_SECONDS)


def _blocks(answer: HTTPResponse, deadline: Deadline) -> Generator[Block, None, None]:
    kind, data = b"", b""
    while True:
        deadline.reset(_SILENCE_SECONDS)
        line = answer.readline(LARGEST_ANSWER)
        if len(line) >= LARGEST_ANSWER:
            raise BadAnswer(f"an event is larger than {LARGEST_ANSWER >> 20} MiB")
        if not line.endswith(b"\n"):
            return
        name, _, value = line.partition(b":")
        if name == b"event":
            kind = value.strip()
        elif name == b"data":
            data = value
        elif not line.strip():
            if kind == b"state-delta":
                yield _block(data)
            kind, data = b"", b""


def _block(data: bytes) -> Block:
    with reading_answer():
        delta = json.loads(data)
        changes = {
            change["address"]: None if change["type"] == "DELETE" else base64.b64decode(change["value"], validate=True)
            for change in delta["state_changes"]
        }
        return Block(int(delta["block_num"]), delta["block_id"], delta["previous_block_id"], changes)
