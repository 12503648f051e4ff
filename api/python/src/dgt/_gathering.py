"""Sends the batches that threads commit at the same time in one request.

A batch leaves at once unless a post is under way at its node. Then it waits for the end of that post, but never long,
and leaves with all that have come meanwhile. Each thread learns what a post of its own would have told it, so failover
and verdicts work as without gathering.
"""

import copy
import os
import threading
from collections.abc import Mapping
from typing import Any

from ._errors import Error, NodeError, reading_answer
from ._http import Deadline, Node, Passing

# How long a slow post can hold up the next one, and an undecided batch the verdicts of the others.
_LONGEST_WAIT, _VERDICT_SECONDS = 0.25, 2
_MOST_BATCHES = 100
# A larger batch gains nothing, and would slow the others down.
_BATCH_BYTES = 8 << 10
_BYTES = "application/octet-stream"


class _List:
    def __init__(self) -> None:
        self.contents: list[bytes] = []
        self.is_answered = threading.Event()
        self.answer: Any = None
        self.error: Exception | None = Passing("the thread that posted the batch was interrupted")

    def is_full(self) -> bool:
        return len(self.contents) >= _MOST_BATCHES


class Gathering:
    """The posts to one node."""

    def __init__(self, node: Node) -> None:
        self._node = node
        self._reset()

    def _reset(self) -> None:
        self._process = os.getpid()
        self._changed = threading.Condition()
        self._under_way = 0
        self._open: _List | None = None

    def post(self, deadline: Deadline, query: Mapping[str, str], content: bytes) -> Any:
        """The answer of `POST /batches` for one encoded batch. It has no `data` while the batch is undecided."""
        # A caller that is nearly out of time would end the request for all.
        if len(content) > _BATCH_BYTES or deadline.left() < _VERDICT_SECONDS + 1:
            return self._node.ask(deadline, "/batches", query, (_BYTES, content))
        if self._process != os.getpid():
            # A forked process lacks the threads that were to post.
            self._reset()
        with self._changed:
            if self._open is None or self._open.is_full():
                self._open = _List()
            joined, place = self._open, len(self._open.contents)
            joined.contents.append(content)
            if joined.is_full():
                self._changed.notify_all()
        if place == 0:
            try:
                self._lead(joined, deadline, query)
            finally:
                joined.is_answered.set()
        elif not joined.is_answered.wait(deadline.left()):
            raise Passing("timed out")
        if (error := joined.error) is None:
            with reading_answer():
                status = joined.answer["data"][place] if "data" in joined.answer else None
                return {"data": [status]} if status and status["status"] != "PENDING" else {}
        # The node takes all or none, so another batch may be the cause.
        is_refusal = error.code is not None if isinstance(error, NodeError) else getattr(error, "status", 0) == 429
        if is_refusal and len(joined.contents) > 1:
            return self._node.ask(deadline, "/batches", query, (_BYTES, content))
        raise copy.copy(error)

    def _lead(self, led: _List, deadline: Deadline, query: Mapping[str, str]) -> None:
        query = {"verdict": str(min(int(query["verdict"]), _VERDICT_SECONDS)), "receipts": "true"}
        with self._changed:
            try:
                self._changed.wait_for(lambda: self._under_way == 0 or led.is_full(), _LONGEST_WAIT)
            finally:
                self._open = None if self._open is led else self._open
            self._under_way += 1
        try:
            led.answer = self._node.ask(deadline, "/batches", query, (_BYTES, b"".join(led.contents)))
            led.error = None
        except (Passing, Error) as error:
            led.error = error
        finally:
            with self._changed:
                self._under_way -= 1
                self._changed.notify_all()
