"""The time that a call has, and each of its attempts."""

import math
import time

# In bytes per second. A transfer that keeps to it never runs out of time.
LEAST_RATE = 32 << 10
# A wait that can be stopped looks at its `Stop` this often.
_STOP_SECONDS = 0.2


class Stopped(Exception):
    """Ends a wait whose `Stop` is set. It never reaches the caller."""


class Stop:
    """A flag. Unlike a `threading.Event` it has no lock, so a signal handler or a forked child may set it, too."""

    is_set = False


class Deadline:
    """A moment on the monotonic clock, which moving bytes postpone. That of an attempt also postpones its `call`."""

    def __init__(self, seconds: float, stop: Stop | None = None, call: "Deadline | None" = None) -> None:
        self.reset(seconds)
        self._stop, self._call = stop, call

    def reset(self, seconds: float) -> None:
        self._end, self._seconds = time.monotonic() + seconds, seconds
        self._call = None
        self._moved = 0
        self.received = 0

    def grant(self, seconds: float) -> None:
        """Adds time to this deadline alone."""
        self._end += seconds

    def postpone(self, seconds: float) -> None:
        """Gives back time that the call could not use."""
        self._end += seconds
        if self._call:
            self._call.postpone(seconds)

    def count_moved(self, count: int) -> None:
        """Adds time for bytes that were sent or received, but a fast beginning does not pay for a long silence."""
        self._moved += count
        self._end += min(count / LEAST_RATE, max(self._seconds - self.left(), 0.0))
        # Only the attempt that got furthest counts, or repeats could keep a call alive for ever.
        if self._call and self._moved > self._call._moved:
            self._call.count_moved(self._moved - self._call._moved)

    def left(self) -> float:
        # To a socket, a timeout of 0 means something else.
        return max(self._end - time.monotonic(), 0.001)

    def is_over(self) -> bool:
        return time.monotonic() >= self._end

    def next_wait(self, until: float = math.inf) -> float:
        """How long a thread may block now, at most `until` a moment. Raises `Stopped`."""
        if self._stop and self._stop.is_set:
            raise Stopped
        return max(min(self.left(), until - time.monotonic(), _STOP_SECONDS if self._stop else math.inf), 0.001)

    def sleep(self, seconds: float) -> None:
        until = time.monotonic() + seconds
        while time.monotonic() < until:
            time.sleep(self.next_wait(until))


class Limit(Deadline):
    """The deadline of one attempt at one node, with the rules for its requests, and what their answers have shown."""

    # How long a request may go unanswered before its connection is taken for dead.
    silence = math.inf
    # Whether a post of batches may be given up then. That happens once in a call, since the node may only be slow.
    may_give_up = True
    # Whether the node must show that it lives while an answer is due.
    is_probed = False
    # Whether the last answer said that the node is not ready.
    is_unready = False
