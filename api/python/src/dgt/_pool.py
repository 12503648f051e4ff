"""The open connections to one node that no request is using."""

import os
import socket
import ssl
import time
import weakref
from collections import deque
from contextlib import suppress

# Each takes one of the node's `api.limits.connections`.
_MOST_IDLE = 16
# Well below the node's 75 s and the 60 s of most proxies, so that neither closes one just as a request sets out.
_IDLE_SECONDS = 30.0

# Each with the process that opened it, and the time since when it is idle.
_Idle = deque[tuple[socket.socket, int, float]]


class Pool:
    """Threads may share it. A deque needs no lock, which a forked child could inherit while it is held."""

    def __init__(self) -> None:
        self._idle: _Idle = deque()
        # Programs need not close their clients.
        weakref.finalize(self, _trim, self._idle, 0)
        _pools.add(self)

    def take(self) -> socket.socket | None:
        """The connection that was used last, among those that still look usable."""
        with suppress(IndexError):
            while True:
                connected, process, since = self._idle.pop()
                # A server that forks in C, such as uWSGI, may not run `_after_fork`.
                if process == os.getpid() and time.monotonic() - since < _IDLE_SECONDS and _is_quiet(connected):
                    return connected
                connected.close()
        return None

    def keep(self, connected: socket.socket) -> None:
        self._idle.append((connected, os.getpid(), time.monotonic()))
        _trim(self._idle, _MOST_IDLE)

    def close(self) -> None:
        _trim(self._idle, 0)


def _trim(idle: _Idle, most: int) -> None:
    with suppress(IndexError):
        while len(idle) > most:
            idle.popleft()[0].close()


def _is_quiet(connected: socket.socket) -> bool:
    """Whether the other end has neither closed the connection, nor sent something that would pass for an answer."""
    try:
        connected.setblocking(False)
        connected.recv(1)
    except OSError as error:
        return isinstance(error, BlockingIOError | ssl.SSLWantReadError)
    return False


def _after_fork() -> None:
    """Closes the child's copies at once. Later, a daemon may have given their numbers to other files."""
    for pool in _pools:
        pool.close()


_pools: weakref.WeakSet[Pool] = weakref.WeakSet()
if hasattr(os, "register_at_fork"):
    os.register_at_fork(after_in_child=_after_fork)
