"""Bounds the requests that a client has under way at one node, and so its connections.

Each kind of request has a lane of its own, so that waiting for verdicts holds up neither reads nor posts.
"""

import threading
import time
from collections import OrderedDict
from collections.abc import Iterator
from contextlib import contextmanager

from ._deadline import Deadline
from ._failures import Unsent


class Lane:
    """A fair semaphore. Time in its queue does not count against a call while the requests ahead succeed."""

    def __init__(self, width: int) -> None:
        self._width = width
        self._lock = threading.Lock()
        self._holders: set[threading.Event] = set()
        self._queue: OrderedDict[threading.Event, None] = OrderedDict()
        self._succeeded_at = 0.0

    def load(self) -> float:
        """Below 1, a request would leave at once."""
        return (len(self._holders) + len(self._queue)) / self._width

    @contextmanager
    def turn(self, deadline: Deadline) -> Iterator[None]:
        turn = threading.Event()
        try:
            with self._lock:
                self._queue[turn] = None
                self._admit()
            if not self.wait_for(turn, deadline):
                raise Unsent(f"timed out behind {self._width} requests without an answer")
            yield
            self._succeeded_at = time.monotonic()
        finally:
            with self._lock:
                self._queue.pop(turn, None)
                self._holders.discard(turn)
                self._admit()

    def _admit(self) -> None:
        while self._queue and len(self._holders) < self._width:
            turn, _ = self._queue.popitem(last=False)
            self._holders.add(turn)
            turn.set()

    def wait_for(self, event: threading.Event, deadline: Deadline) -> bool:
        """Whether it was set in time. Only the time since the lane's last success counts."""
        counted_from = time.monotonic()
        while True:
            is_set = event.wait(deadline.next_wait())
            if (succeeded_at := self._succeeded_at) > counted_from:
                deadline.postpone(succeeded_at - counted_from)
                counted_from = succeeded_at
            if is_set or deadline.is_over():
                return is_set


class Lanes:
    """Together they take at most a quarter of the 512 connections that a node has by default."""

    def __init__(self) -> None:
        self.reads, self.posts, self.waits = Lane(32), Lane(64), Lane(32)
