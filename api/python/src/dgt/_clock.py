"""Remembers that this machine's clock was the chain's time, so that a busy program need not ask before each write.

A chain that is ahead is never remembered. An estimate of its time could be later than what a cancellation then reads,
and a cancellation voids only what was signed earlier.
"""

import math
import time

# Short, so that a chain which jumps ahead is noticed about as soon as by asking each time.
_REMEMBERED_SECONDS = 1.0


def clock_ms() -> int:
    return time.time_ns() // 1_000_000


class ClockCheck:
    def __init__(self) -> None:
        self._valid_until = -math.inf

    def is_valid(self) -> bool:
        return time.monotonic() < self._valid_until

    def note(self, *, is_chain_ahead: bool) -> None:
        self._valid_until = -math.inf if is_chain_ahead else time.monotonic() + _REMEMBERED_SECONDS

    def forget(self) -> None:
        self._valid_until = -math.inf
