"""Follows the events of receipts, across the ends of streams and across nodes."""

import base64
import json
import time
import warnings
from collections.abc import Generator, Iterable, Mapping
from contextlib import ExitStack, suppress
from dataclasses import dataclass, field
from datetime import datetime
from itertools import chain
from typing import Any

from ._deadline import Limit, Stop
from ._errors import BadAnswer, BehindWarning, NodeError, reading_answer
from ._failover import Failover
from ._failures import Passing
from ._http import Node
from ._session import POSITION, POSITION_HEADER, height_of
from ._streams import RECONNECT_SECONDS, Subscription, messages, open_stream
from ._transactions import checked
from ._values import time_of

# Another node may keep more history, or have the latest rollback.
_ABOUT_THE_NODE = (138, 150)


@dataclass(frozen=True)
class Selector:
    """Selects the events of a type, such as "contract/token/paid". A final `*` stands for any text.

    An event must have each attribute in `where`, and for each key in `matching` one that the regular expression finds.
    """

    type: str
    where: Mapping[str, str] = field(default_factory=dict)
    matching: Mapping[str, str] = field(default_factory=dict)


@dataclass(frozen=True)
class Event:
    """What a transaction emitted. A key can occur in several `attributes`; `dict(event.attributes)` has the last."""

    type: str
    attributes: tuple[tuple[str, str], ...]
    data: bytes
    transaction_id: str


@dataclass(frozen=True)
class EventBlock:
    """The selected events of a block, in order. There may be none. Resume after `position` once they are handled."""

    height: int
    id: str
    time: datetime
    position: str
    events: tuple[Event, ...]


def event_of(found: Any, transaction_id: str) -> Event:
    attributes = tuple((it.get("key", ""), it.get("value", "")) for it in found["attributes"])
    data = base64.b64decode(found.get("data", ""), validate=True)
    return Event(found.get("event_type", ""), attributes, data, transaction_id)


def selection_of(select: str | Selector | Iterable[str | Selector]) -> str:
    """The parameter `select`."""
    # Its keys, such as "type" and "where", would pass for event types, and no event would ever come.
    if isinstance(select, Mapping):
        raise TypeError("expected an event type, a Selector or a list of them, not a dict; use Selector(type, where)")
    selectors = []
    for given in [select] if isinstance(select, str | Selector) else select:
        selector = Selector(given) if isinstance(given, str) else given
        if not isinstance(selector, Selector):
            raise TypeError(f"expected an event type or a Selector, not {type(given).__name__}")
        filters = [
            {"filter_type": kind, "key": key, "match_string": text}
            for kind, pairs in (("SIMPLE_ANY", selector.where), ("REGEX_ANY", selector.matching))
            for key, text in pairs.items()
        ]
        if not all(isinstance(text, str) for it in filters for text in it.values()):
            raise TypeError("the keys and values of attributes are str")
        selectors.append({"event_type": selector.type, "filters": filters})
    return json.dumps(selectors, separators=(",", ":"))


def subscribe(nodes: Failover, query: dict[str, str]) -> Subscription[EventBlock]:
    stop = Stop()
    return Subscription(_follow(nodes, query, stop), stop)


def _follow(nodes: Failover, query: dict[str, str], stop: Stop) -> Generator[EventBlock, None, None]:
    """Each block replaces the position in `query`."""
    is_confirmed = False
    refusing: set[Node] = set()

    def connect(node: Node, deadline: Limit) -> tuple[Node, Limit, Iterable[tuple[bytes, bytes]]]:
        refusing.discard(node)
        try:
            with ExitStack() as attempt:
                answer = attempt.enter_context(open_stream(node, deadline, query, {}))
                received = messages(answer, deadline)
                first = next(received, None)
                if first is None:
                    raise Passing("the stream ended without a message")
                newest, last = height_of(answer.getheader(POSITION_HEADER)), height_of(query.get("position"))
                # A node that was restored sends nothing until it has other blocks at that height.
                if not first[0] and 0 <= newest < last:
                    behind = f"{node.name} is at block {newest}, but the subscription resumes after block {last}"
                    warnings.warn(behind, BehindWarning, stacklevel=7)
                stream.enter_context(attempt.pop_all())
                return node, deadline, chain([first], received)
        except NodeError as error:
            if error.code not in _ABOUT_THE_NODE:
                raise
            # A refusal is final only if it comes from every node.
            refusing.add(node)
            if len(refusing) == len(nodes.nodes):
                raise
            raise Passing(str(error)) from error

    while True:
        with suppress(Passing), ExitStack() as stream:
            # After a rollback the nodes have another network id, and must get to say what it means for the position.
            names_network = query.get("position", "").count(":") == 2
            node, limit, received = nodes.run(connect, is_read=False, names_network=names_network, stop=stop)
            refusing.clear()
            if nodes.move_if_unready(node, limit):
                continue
            stream.callback(nodes.leave, node)
            for kind, data in received:
                # An idle node cannot be told from one that is cut off, except by asking another.
                if not kind and len(nodes.nodes) > 1:
                    break
                if kind != b"events":
                    continue
                block = _block(data)
                height, last_id, *_ = query.get("position", "-1:").split(":")
                if block.height <= int(height):
                    # Each stream begins by confirming the position.
                    if block.id != last_id or block.events:
                        raise BadAnswer(f"{node.name} sent block {block.height} after block {height}")
                    if is_confirmed:
                        continue
                is_confirmed, query["position"] = True, block.position
                nodes.session.see(block.position)
                yield block
        time.sleep(RECONNECT_SECONDS)


def _block(data: bytes) -> EventBlock:
    with reading_answer():
        found = json.loads(data)
        events = tuple(event_of(it, it["transaction_id"]) for it in found["events"])
        position = checked(found["position"], POSITION)
        return EventBlock(int(found["block_num"]), found["block_id"], time_of(int(found["time_ms"])), position, events)
