"""Request coalescing: sends the batches that threads commit at the same time in one request.

A batch leaves at once unless other callers are expected: those whose post is under way at its node, and those that have
just got their verdicts. Then it waits for them briefly, and leaves with all that have come. It does not wait for an
earlier post's verdict, or each call would take two commits.

Each thread learns what a post of its own would have told it, so failover and verdicts work as without gathering. If a
proxy does not pass a list, the next ones are at most half as large.
"""

import copy
import math
import threading
import time
from collections.abc import Mapping
from typing import Any

from ._deadline import Limit
from ._errors import Error, NodeError, reading_answer
from ._failures import Passing, Reset, TooLarge, may_have_arrived, refusal_in
from ._forks import PerProcess
from ._http import Node

# How long a list waits for other callers, and how long after their verdicts these are expected back.
_LINGER = 0.015
# With so many posts under way, or no free connection, a list waits for one of them to end, but at most this long.
_MANY_POSTS, _LONGEST_WAIT = 5, 0.25
# How long an undecided batch can hold up the verdicts of the others.
SHARED_VERDICT_SECONDS = 2
_MOST_BATCHES = 100
# A larger batch gains nothing, and would slow the others down.
_BATCH_BYTES = 8 << 10
# A limit may be raised, or may have been something else.
_LIMIT_KEPT_SECONDS = 600.0
_BYTES = "application/octet-stream"


class _List:
    def __init__(self) -> None:
        self.contents: list[bytes] = []
        self.size = 0
        self.is_full = False
        self.is_answered = threading.Event()
        self.answer: Any = None
        self.error: Exception | None = Passing("the thread that posted the batch was interrupted")


class _Posts:
    """The posts of one process. `changed` guards them."""

    def __init__(self) -> None:
        self.changed = threading.Condition()
        self.under_way = 0
        self.open: _List | None = None
        # The callers that have got their verdicts and have not come back, and until when they are expected.
        self.released, self.expected_until = 0, 0.0

    def seconds_to_wait(self, waited: float, has_connection: bool) -> float:
        """How much longer a list waits for other callers, unless something changes."""
        if self.under_way:
            return (_LINGER if has_connection and self.under_way < _MANY_POSTS else _LONGEST_WAIT) - waited
        return min(_LINGER - waited, self.expected_until - time.monotonic()) if self.released else 0.0

    def end_post(self, callers: int) -> None:
        now = time.monotonic()
        self.under_way -= 1
        self.released = callers + (self.released if now < self.expected_until else 0)
        self.expected_until = now + _LINGER


class _SizeLimit:
    """What the way to a node has shown about the size of lists."""

    def __init__(self) -> None:
        self._bytes, self._until = 0, 0.0
        # The size of a list that was reset, until one as large has passed.
        self._suspect: int | None = None

    def most_bytes(self) -> float:
        return self._bytes if time.monotonic() < self._until else math.inf

    def note_success(self, size: int) -> None:
        if size >= (self._suspect or 0):
            self._suspect = None

    def shrinks_after(self, failure: Exception, size: int) -> bool:
        """Proxies refuse a size with 413, but also with 400 or 403, or by a reset. One reset may have any cause."""
        if isinstance(failure, Reset) and self._suspect is None:
            self._suspect = size
            return False
        is_refused = isinstance(failure, NodeError) and (failure.code is None or failure.status == 413)
        if is_refused or isinstance(failure, Reset):
            self._bytes, self._until = int(min(self.most_bytes(), size // 2)), time.monotonic() + _LIMIT_KEPT_SECONDS
            return True
        return False


class Gathering:
    """The posts to one node."""

    def __init__(self, node: Node) -> None:
        self._node = node
        self._posts = PerProcess(_Posts)
        self._size_limit = _SizeLimit()

    def post(self, limit: Limit, query: Mapping[str, str], content: bytes) -> Any:
        """The answer of `POST /batches` for one encoded batch."""
        # A caller that is nearly out of time would end the request for all.
        if len(content) > _BATCH_BYTES or limit.left() < SHARED_VERDICT_SECONDS + 1 or not limit.may_give_up:
            return self._node.ask(limit, "/batches", query, (_BYTES, content))
        joined, place = self._join(content)
        if place == 0:
            try:
                self._lead(joined, limit, query)
            finally:
                joined.is_answered.set()
        elif not self._node.lanes.get().posts.wait_for(joined.is_answered, limit):
            raise Passing("timed out")
        if (error := joined.error) is None:
            with reading_answer():
                status = joined.answer["data"][place] if "data" in joined.answer else None
                return {"data": [status]} if status and status["status"] != "PENDING" else {}
        # The node takes all or none, so another batch may be the cause.
        refusal = refusal_in(error)
        if refusal and refusal.status < 500 and not may_have_arrived(error) and len(joined.contents) > 1:
            return self._node.ask(limit, "/batches", query, (_BYTES, content))
        raise copy.copy(error)

    def _join(self, content: bytes) -> tuple[_List, int]:
        posts = self._posts.get()
        with posts.changed:
            joined = posts.open
            if joined and joined.size + len(content) > self._size_limit.most_bytes():
                joined.is_full = True
                posts.changed.notify_all()
            if joined is None or joined.is_full:
                joined = posts.open = _List()
            joined.contents.append(content)
            joined.size += len(content)
            joined.is_full = len(joined.contents) >= _MOST_BATCHES
            is_last_back = posts.released == 1
            posts.released = max(posts.released - 1, 0)
            if joined.is_full or is_last_back:
                posts.changed.notify_all()
            return joined, len(joined.contents) - 1

    def _lead(self, led: _List, limit: Limit, query: Mapping[str, str]) -> None:
        query = {"verdict": str(min(int(query["verdict"]), SHARED_VERDICT_SECONDS)), "receipts": "true"}
        posts, lanes, began = self._posts.get(), self._node.lanes.get(), time.monotonic()
        with posts.changed:
            try:
                while not led.is_full:
                    seconds = posts.seconds_to_wait(time.monotonic() - began, lanes.has_room(lanes.posts))
                    if seconds <= 0:
                        break
                    posts.changed.wait(seconds)
            finally:
                posts.open = None if posts.open is led else posts.open
            posts.under_way += 1
        try:
            led.answer = self._node.ask(limit, "/batches", query, (_BYTES, b"".join(led.contents)))
            led.error = None
            self._size_limit.note_success(led.size)
        except (Passing, Error) as error:
            led.error = error
            if len(led.contents) > 1 and self._size_limit.shrinks_after(error, led.size) and may_have_arrived(error):
                led.error = TooLarge(str(error))
        finally:
            with posts.changed:
                posts.end_post(len(led.contents))
                posts.changed.notify_all()
