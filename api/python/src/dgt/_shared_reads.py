"""Request coalescing for reads: threads that need the same answer at the same time share one request.

A thread joins only a request that has not left yet. So its answer is as new as that of a request of its own, and
nothing is cached. A request leaves at once unless the same one is under way. Then it waits for that, but never long.
"""

import copy
import threading
from collections.abc import Callable, Hashable
from typing import Any

from ._errors import Error, NodeError
from ._forks import PerProcess

_LONGEST_WAIT = 0.01
# A token may depend on the thread, so these refusals say nothing about the others.
_TOKEN_REFUSED = (401, 403)


class _Read:
    def __init__(self) -> None:
        self.is_over = threading.Event()
        self.has_left = False
        self.is_answered = False
        self.answer: Any = None
        self.error: Error | None = None


class _Reads:
    """The newest read of each question in one process, until it is over. `lock` guards them and their `has_left`."""

    def __init__(self) -> None:
        self.lock = threading.Lock()
        self.newest: dict[Hashable, _Read] = {}


class SharedReads:
    def __init__(self) -> None:
        self._reads = PerProcess(_Reads)

    def read(self, question: Hashable, ask: Callable[[], Any], *, may_join_late: bool = False) -> Any:
        """What `ask` returns here, or in another thread with the same question. Nobody may change the answer.

        With `may_join_late`, the answer to a request that has already left is good enough.
        """
        reads, own = self._reads.get(), _Read()
        # Everything is inside, so that an interrupt leaves no read behind for which others would wait.
        try:
            with reads.lock:
                earlier = reads.newest.get(question)
                if earlier is None:
                    is_joining = False
                elif may_join_late:
                    is_joining = not earlier.is_over.is_set()
                else:
                    is_joining = not earlier.has_left
                if not is_joining:
                    reads.newest[question] = own
            if earlier and is_joining:
                return _follow(earlier, ask)
            if earlier:
                earlier.is_over.wait(_LONGEST_WAIT)
            with reads.lock:
                own.has_left = True
            return _lead(own, ask)
        finally:
            # Even if a second interrupt cuts this short, later threads lead reads of their own.
            own.has_left = True
            own.is_over.set()
            with reads.lock:
                if reads.newest.get(question) is own:
                    del reads.newest[question]


def _lead(led: _Read, ask: Callable[[], Any]) -> Any:
    try:
        led.answer = ask()
    except Error as error:
        led.error = None if isinstance(error, NodeError) and error.status in _TOKEN_REFUSED else error
        raise
    led.is_answered = True
    return led.answer


def _follow(joined: _Read, ask: Callable[[], Any]) -> Any:
    joined.is_over.wait()
    if joined.error:
        raise copy.copy(joined.error)
    # Otherwise the thread that asked has failed for a reason of its own.
    return joined.answer if joined.is_answered else ask()
