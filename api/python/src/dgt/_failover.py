"""Tries the nodes of one network in turn, until one of them serves a request."""

import math
import random
import time
from collections.abc import Callable, Collection, Sequence
from typing import TypeVar

from ._errors import BadAnswer, NodeError, Unavailable, reading_answer
from ._http import Deadline, Node, Passing, Stale
from ._session import Session

T = TypeVar("T")

_FIRST_PAUSE = 0.1
_LONGEST_PAUSE = 2.0


class Failover:
    """Stays with a node until it fails. Unless the timeout `is_firm`, transfers that move add to it."""

    def __init__(self, nodes: Sequence[Node], session: Session, timeout: float, is_firm: bool) -> None:
        self.nodes, self.session, self.timeout, self._is_firm = nodes, session, timeout, is_firm
        self._current = 0

    def run(
        self,
        attempt: Callable[[Node, Deadline], T],
        behind: Collection[int] = (),
        is_slow: bool = False,
        sent: int = 0,
        names_network: bool = False,
    ) -> T:
        """Repeats `attempt` while it raises `Passing`, or an error whose code says that its node is `behind`.

        An attempt gets a share of the time, so that a silent node leaves some for the others. One that `is_slow` gets
        all of it, while its node answers probes. The time for `sent` bytes is added once. A request that
        `names_network` leaves that check to the node.
        """
        deadline = Deadline(self.timeout, time.monotonic() + self.timeout if self._is_firm else math.inf)
        deadline.count_sent(sent)
        share = self.timeout if is_slow else self.timeout / min(len(self.nodes), 3)
        # When each node may be asked next. Among equals, the first in this order is chosen.
        ready = dict.fromkeys([*self.nodes[self._current :], *self.nodes[: self._current]], 0.0)
        pauses = dict.fromkeys(self.nodes, _FIRST_PAUSE)
        failures: dict[str, str] = {}
        excused: set[Node] = set()
        while True:
            node = min(ready, key=ready.__getitem__)
            pause = max(ready[node] - time.monotonic(), 0.0)
            if pause >= deadline.left() or deadline.is_over():
                reasons = "; ".join(f"{name}: {reason}" for name, reason in failures.items())
                raise Unavailable(f"no success within {self.timeout:g} s: {reasons}")
            time.sleep(pause)
            self._current = self.nodes.index(node)
            try:
                probed = node if is_slow and len(self.nodes) > 1 else None
                limit = Deadline(min(deadline.left(), share), deadline.latest, probed)
                if not names_network:
                    self.network_of(node, limit)
                return attempt(node, limit)
            except BadAnswer:
                self.leave(node)
                raise
            except NodeError as error:
                # Each node has its own tokens and roles.
                if error.code is None or error.status in (401, 403):
                    self.leave(node)
                if error.code not in behind:
                    raise
                failure = Passing(str(error))
            except Passing as error:
                failure = error
            # An attempt that the deadline cut short says less than the one before it.
            if node.name not in failures or not deadline.is_over():
                failures[node.name] = str(failure)
            # That says nothing about the node, unless it happens again.
            if isinstance(failure, Stale) and node not in excused:
                excused.add(node)
                continue
            ready[node] = time.monotonic() + max(failure.pause, pauses[node] * random.uniform(0.5, 1))
            pauses[node] = min(2 * pauses[node], _LONGEST_PAUSE)
            self.leave(node)

    def leave(self, node: Node) -> None:
        """Makes the next request begin with the node after this one."""
        self._current = (self.nodes.index(node) + 1) % len(self.nodes)

    def network_of(self, node: Node, deadline: Deadline) -> str:
        """The id of a node's network. A node of another network than the others would give wrong answers."""
        networks = self.session.networks
        if node.name not in networks:
            status = node.ask(deadline, "/status", {}, in_session=False)
            with reading_answer():
                network = str(status["data"]["node"]["network_id"])
            for other, theirs in networks.copy().items():
                if theirs != network:
                    raise BadAnswer(f"{node.name} and {other} belong to different networks")
            networks[node.name] = network
        return networks[node.name]
