"""Follows `/events`, across the ends of streams and across nodes."""

import base64
import json
import time
from collections.abc import Generator, Iterable, Mapping
from contextlib import ExitStack, closing, suppress
from dataclasses import dataclass, field
from http.client import HTTPResponse

from ._deadline import Deadline, Limit, Stop
from ._errors import BadAnswer, Unavailable, reading_answer
from ._failover import Failover
from ._failures import Passing
from ._http import Node
from ._session import POSITION_HEADER, height_of
from ._streams import RECONNECT_SECONDS, SILENCE_SECONDS, Subscription, messages, open_stream

# No proxy takes a stream for idle sooner.
_IDLE_SECONDS = 1.0
_INVALID_HEIGHT = 107
_HISTORY_NOT_KEPT = 138


@dataclass(frozen=True)
class Block:
    """A committed block. `changes` has the new value of each changed address, or None if it was deleted."""

    height: int
    id: str
    previous_id: str
    changes: Mapping[str, bytes | None] = field(repr=False)


def follow(nodes: Failover, query: Mapping[str, str], after: int | None) -> Subscription[Block]:
    """Without `after`, the first block is read at once, so that none is missed before the caller begins to iterate."""
    stop = Stop()
    blocks = _follow(nodes, query, after, stop)
    first = [next(blocks)] if after is None else []

    def joined() -> Generator[Block, None, None]:
        with closing(blocks):
            yield from first
            yield from blocks

    return Subscription(joined(), stop)


def _follow(nodes: Failover, query: Mapping[str, str], after: int | None, stop: Stop) -> Generator[Block, None, None]:
    last_id = None
    # It runs while streams end without a sign of life.
    patience: Deadline | None = None

    def connect(node: Node, limit: Limit) -> tuple[Node, Limit, HTTPResponse]:
        headers = {} if after is None else {"Last-Event-ID": str(after)}
        return node, limit, stream.enter_context(open_stream(node, limit, query, headers))

    while True:
        with suppress(Passing), ExitStack() as stream:
            # A node that refuses the height may only be behind the one that sent it, also to an earlier process.
            may_lag = last_id or len(nodes.nodes) > 1
            behind = [_INVALID_HEIGHT] if may_lag else []
            # Another node may keep more history.
            behind += [_HISTORY_NOT_KEPT] if len(nodes.nodes) > 1 else []
            node, limit, answer = nodes.run(connect, behind, is_read=False, stop=stop)
            opened_at = time.monotonic()
            if nodes.move_if_unready(node, limit):
                continue
            # A node that is cut off from its peers still serves streams, so each new stream goes to the next node.
            stream.callback(nodes.leave, node)
            limit.reset(SILENCE_SECONDS)
            for block in _blocks(messages(answer, limit)):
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
        if _was_idle(answer, after, time.monotonic() - opened_at):
            patience = None
        patience = patience or Deadline(nodes.timeout)
        if patience.is_over():
            raise Unavailable(f"for {nodes.timeout:g} s, each stream ended without an event; the last: {node.name}")
        time.sleep(RECONNECT_SECONDS)


def _was_idle(answer: HTTPResponse, after: int | None, seconds: float) -> bool:
    """Whether the node had nothing to send. A proxy may end such a stream before the node's first comment."""
    newest = height_of(answer.getheader(POSITION_HEADER))
    return after is not None and (newest <= after if newest >= 0 else _IDLE_SECONDS <= seconds < SILENCE_SECONDS)


def _blocks(received: Iterable[tuple[bytes, bytes]]) -> Generator[Block | None, None, None]:
    """The blocks of one stream, and None for each comment."""
    for kind, data in received:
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
