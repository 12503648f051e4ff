"""Tries the nodes of one network in turn, until one of them serves a request."""

import random
import threading
import time
from collections.abc import Callable, Collection, Sequence
from contextlib import suppress
from typing import TypeVar

from ._deadline import LEAST_RATE, Deadline, Limit, Stop
from ._errors import BadAnswer, Error, MissingRoute, NodeError, OtherNetwork, Unavailable, reading_answer
from ._failures import Passing, Silent, Stale, TooLarge
from ._forks import PerProcess
from ._http import Node, Request
from ._session import Session

T = TypeVar("T")

_FIRST_PAUSE = 0.1
_LONGEST_PAUSE = 2.0
# After this long without an answer, or a quarter of a shorter timeout, a connection is taken for dead.
_SILENCE_SECONDS = 10.0
# How long a node has to say that it is ready, and how long the client does not ask again if none was.
_READY_SECONDS = 1.0
_NONE_READY_SECONDS = 10.0


class Failover:
    """Stays with a node until it fails, or says that it is not ready.

    Unless the timeout `is_firm`, a large body gets its time in advance: a replica answers only after passing it on.
    """

    def __init__(self, nodes: Sequence[Node], session: Session, timeout: float, is_firm: bool) -> None:
        self.nodes, self.session, self.timeout, self._is_firm = nodes, session, timeout, is_firm
        self.silence = min(_SILENCE_SECONDS, timeout / 4)
        self._current = 0
        self._searching = PerProcess(threading.Lock)
        # What the last search for a ready node has found, and until when that holds.
        self._found_ready: Node | None = None
        self._found_until = 0.0

    def run(
        self,
        attempt: Callable[[Node, Limit], T],
        behind: Collection[int] = (),
        *,
        is_read: bool = True,
        is_slow: bool = False,
        sent: int = 0,
        names_network: bool = False,
        stop: Stop | None = None,
    ) -> T:
        """Repeats `attempt` while it raises `Passing`, or an error whose code says that its node is `behind`.

        An attempt gets a share of the time, so that a silent node leaves some for the others. One that `is_slow` gets
        all of it, while its node answers probes. `sent` is the size of its body. A request that `names_network` leaves
        that check to the node. One that `is_read` is repeated if its node is not ready, and another one is.
        """
        deadline, sending = Deadline(self.timeout, stop), sent / LEAST_RATE
        deadline.grant(0 if self._is_firm else sending)
        share = self.timeout if is_slow else self.timeout / min(len(self.nodes), 3)
        share += min(sending, (self.timeout - share) / 2) if self._is_firm else sending
        # A post that the deadline cuts short leaves the outcome open, so none begins at the last moment.
        reserve = min(self.timeout / 8, 1.0) if sent else 0.0
        # When each node may be asked next. Among equals, the first in this order is chosen.
        ready = dict.fromkeys([*self.nodes[self._current :], *self.nodes[: self._current]], 0.0)
        pauses = dict.fromkeys(self.nodes, _FIRST_PAUSE)
        failures: dict[str, str] = {}
        excused: set[tuple[Node, type[Passing]]] = set()

        def limit_at(node: Node) -> Limit:
            limit = Limit(min(deadline.left(), share), stop, deadline)
            limit.silence, limit.may_give_up = self.silence, (node, Silent) not in excused
            limit.is_probed = is_slow and len(self.nodes) > 1
            return limit

        def ask_if_ready(node: Node) -> T:
            """An error such as "not found" may be as outdated as a success."""
            limit = limit_at(node)
            if not names_network or self.session.pinned_network:
                self.network_of(node, limit)
            try:
                answer = attempt(node, limit)
            except NodeError:
                with suppress(Passing):
                    return ask_ready_one(node, limit)
                raise
            with suppress(Passing):
                return ask_ready_one(node, limit)
            return answer

        def ask_ready_one(first: Node, limit: Limit) -> T:
            """Raises `Passing` if the first answer stands."""
            other = self.move_if_unready(first, limit)
            if other is None or not is_read:
                raise Passing("nothing to repeat")
            try:
                return attempt(other, limit_at(other))
            except (Passing, BadAnswer, NodeError) as error:
                if isinstance(error, NodeError) and not _is_about_the_node(error):
                    raise
            self._return_to(first)
            raise Passing("the ready node does not serve this read")

        while True:
            node = min(ready, key=ready.__getitem__)
            pause = max(ready[node] - time.monotonic(), 0.0)
            if pause + reserve >= deadline.left() or deadline.is_over():
                reasons = "; ".join(f"{name}: {reason}" for name, reason in failures.items())
                raise Unavailable(f"no success within {self.timeout:g} s: {reasons}")
            deadline.sleep(pause)
            self._current = self.nodes.index(node)
            try:
                return ask_if_ready(node)
            except (MissingRoute, OtherNetwork) as error:
                failures[node.name] = str(error)
                del ready[node]
                if not ready:
                    raise
                continue
            except BadAnswer:
                self.leave(node)
                raise
            except NodeError as error:
                if _is_about_the_node(error):
                    self.leave(node)
                if error.code not in behind:
                    raise
                failure = Passing(str(error))
            except Passing as error:
                failure = error
            # An attempt that the deadline cut short says less than the one before it.
            if node.name not in failures or not deadline.is_over():
                failures[node.name] = str(failure)
            if isinstance(failure, TooLarge):
                continue
            # That says nothing about the node, unless it happens again.
            if isinstance(failure, Stale | Silent) and (node, type(failure)) not in excused:
                excused.add((node, type(failure)))
                continue
            ready[node] = time.monotonic() + max(failure.pause, pauses[node] * random.uniform(0.5, 1))
            pauses[node] = min(2 * pauses[node], _LONGEST_PAUSE)
            self.leave(node)

    def move_if_unready(self, node: Node, limit: Limit) -> Node | None:
        """The ready node to which the client has moved, if the attempt's last answer said that `node` is not."""
        if not limit.is_unready:
            return None
        # Threads that learn it at the same time share one search.
        with self._searching.get():
            if time.monotonic() >= self._found_until or self._found_ready is node:
                at = self.nodes.index(node)
                others = [*self.nodes[at + 1 :], *self.nodes[:at]]
                self._found_ready = next(filter(self._is_ready, others), None)
                self._found_until = time.monotonic() + (_READY_SECONDS if self._found_ready else _NONE_READY_SECONDS)
            if self._found_ready:
                self._current = self.nodes.index(self._found_ready)
            return self._found_ready

    def _return_to(self, unready: Node) -> None:
        """Pauses the search, as if it had found nothing."""
        with self._searching.get():
            self._found_ready, self._found_until = None, time.monotonic() + _NONE_READY_SECONDS
            self._current = self.nodes.index(unready)

    def _is_ready(self, node: Node) -> bool:
        limit = Limit(_READY_SECONDS)
        limit.silence = _READY_SECONDS / 2
        with suppress(Passing, Error):
            with node.open(limit, Request("/readyz", {}, {})):
                pass
            # It must also belong to this network, and accept this client.
            return bool(self.network_of(node, Limit(_READY_SECONDS)))
        return False

    def leave(self, node: Node) -> None:
        """Makes the next request begin with the node after this one."""
        self._current = (self.nodes.index(node) + 1) % len(self.nodes)

    def network_of(self, node: Node, deadline: Limit) -> str:
        """The id of a node's network. A node of another network than the others would give wrong answers."""
        networks = self.session.networks
        if node.name not in networks:
            status = node.ask(deadline, "/status", {}, in_session=False)
            with reading_answer():
                network = str(status["data"]["node"]["network_id"])
            self.session.check_network(node.name, network)
            for other, theirs in networks.copy().items():
                if theirs != network:
                    raise BadAnswer(f"{node.name} and {other} belong to different networks")
            self.session.own_network = self.session.own_network or network
            networks[node.name] = network
        return networks[node.name]


def _is_about_the_node(error: NodeError) -> bool:
    """Whether it says nothing about what was asked. Each node has its own proxy, tokens and roles."""
    return error.code is None or error.status in (401, 403)
