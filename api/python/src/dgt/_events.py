"""Follows `/events`, across the ends of streams and across nodes."""

import base64
import json
import time
from collections.abc import Generator, Iterator, Mapping
from contextlib import ExitStack, closing, contextmanager, suppress
from dataclasses import dataclass, field
from http.client import HTTPResponse

from ._errors import BadAnswer, Unavailable, reading_answer
from ._failover import Failover
from ._http import Deadline, Node, Passing

# A node sends a comment after 20 s without a block.
_SILENCE_SECONDS = 45.0
RECONNECT_SECONDS = 0.1
_INVALID_HEIGHT = 107
_HISTORY_NOT_KEPT = 138


@dataclass(frozen=True)
class Block:
    """A committed block. `changes` has the new value of each changed address, or None if it was deleted."""

    height: int
    id: str
    previous_id: str
    changes: Mapping[str, bytes | None] = field(repr=False)


def follow(nodes: Failover, query: Mapping[str, str], after: int | None) -> Generator[Block, None, None]:
    """Without `after`, the first block is read at once, so that none is missed before the caller begins to iterate."""
    blocks = _follow(nodes, query, after)
    first = [next(blocks)] if after is None else []

    def joined() -> Generator[Block, None, None]:
        with closing(blocks):
            yield from first
            yield from blocks

    return joined()


def _follow(nodes: Failover, query: Mapping[str, str], after: int | None) -> Generator[Block, None, None]:
    last_id = None
    # It runs while streams end without a sign of life.
    patience: Deadline | None = None

    def connect(node: Node, deadline: Deadline) -> tuple[Node, Deadline, HTTPResponse]:
        headers = {} if after is None else {"Last-Event-ID": str(after)}
        return node, deadline, stream.enter_context(open_stream(node, deadline, query, headers))

    while True:
        with suppress(Passing), ExitStack() as stream:
            # A node that refuses the height may only be behind the one that sent it, also to an earlier process.
            may_lag = last_id or len(nodes.nodes) > 1
            behind = [_INVALID_HEIGHT] if may_lag else []
            # Another node may keep more history.
            behind += [_HISTORY_NOT_KEPT] if len(nodes.nodes) > 1 else []
            node, deadline, answer = nodes.run(connect, behind)
            # A node that is cut off from its peers still serves streams, so each new stream goes to the next node.
            stream.callback(nodes.leave, node)
            for block in _blocks(answer, deadline):
                patience = None
                if block is None:
                    # An idle node cannot be told from one that is cut off, except by asking another.
                    if len(nodes.nodes) > 1:
                        break
                    continue
                if after is not None and block.height != after + 1:
                    raise BadAnswer(f"{node.name} sent block {block.height} after block {after}")
                if last_id not in (None, block.previous_id):
                    raise BadAnswer(f"block {block.height} of {node.name} continues another chain than the last block")
                after, last_id = block.height, block.id
                nodes.session.see(f"{block.height}:{block.id}")
                yield block
        patience = patience or Deadline(nodes.timeout)
        if patience.is_over():
            raise Unavailable(f"for {nodes.timeout:g} s, each stream ended without an event; the last: {node.name}")
        time.sleep(RECONNECT_SECONDS)


@contextmanager
def open_stream(
    node: Node, deadline: Deadline, query: Mapping[str, str], headers: Mapping[str, str]
) -> Iterator[HTTPResponse]:
    with node.open(deadline, "/events", query, headers, None) as answer:
        if answer.headers.get_content_type() != "text/event-stream":
            raise BadAnswer(f"the answer of {node.name} is not a stream of events")
        yield answer


def messages(answer: HTTPResponse, deadline: Deadline) -> Iterator[tuple[bytes, bytes]]:
    """The kind and the data of each message. A comment, by which an idle node shows that it is alive, has no kind."""
    kind, data = b"", b""
    while (line := answer.readline()).endswith(b"\n"):
        name, _, value = line.partition(b":")
        if name == b"event":
            kind = value.strip()
        elif name == b"data":
            data = value
        elif not name:
            yield b"", b""
            deadline.reset(_SILENCE_SECONDS)
        elif not line.strip() and kind:
            yield kind, data
            deadline.reset(_SILENCE_SECONDS)
            kind, data = b"", b""


def _blocks(answer: HTTPResponse, deadline: Deadline) -> Generator[Block | None, None, None]:
    """The blocks of one stream, and None for each comment."""
    deadline.reset(_SILENCE_SECONDS)
    for kind, data in messages(answer, deadline):
        if kind in (b"", b"state-delta"):
            yield _block(data) if kind else None


def _block(data: bytes) -> Block:
    with reading_answer():
        delta = json.loads(data)
        changes = {
            change["address"]: None if change["type"] == "DELETE" else base64.b64decode(change["value"], validate=True)
            for change in delta["state_changes"]
        }
        return Block(int(delta["block_num"]), delta["block_id"], delta["previous_block_id"], changes)
