"""State that a forked process must not inherit."""

import os
from collections.abc import Callable
from typing import Generic, TypeVar

T = TypeVar("T")


class PerProcess(Generic[T]):
    """A value that each process makes anew, such as a lock. A child lacks the threads that would release its parent's.

    It needs no hook, since a server that forks in C, such as uWSGI, may run none.
    """

    def __init__(self, make: Callable[[], T]) -> None:
        self._make = make
        self._values: dict[int, T] = {}

    def get(self) -> T:
        process = os.getpid()
        if process not in self._values:
            # Of several threads that come here at once, the first one's value counts.
            self._values.setdefault(process, self._make())
            # A descendant may get the id of an ancestor that has ended.
            for ancestor in set(self._values) - {process}:
                self._values.pop(ancestor, None)
        return self._values[process]
