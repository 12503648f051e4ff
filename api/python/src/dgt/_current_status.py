"""Keeps a node that is behind from reporting a paid invoice as unpaid."""

from collections.abc import Callable
from typing import TypeVar

from ._client import Client
from ._errors import NodeError
from ._http import FRESH_UNSUPPORTED
from ._protocol import read_protocol

T = TypeVar("T")

_FRESH_READS_SINCE = 5


def current_status(client: Client, read: Callable[[Client], T], is_final: Callable[[T], bool]) -> T:
    """Repeats a read as a fresh one. A status that `is_final` is true at any node, so it needs no quorum."""
    known = read(client)
    if client._is_fresh or is_final(known):
        return known
    try:
        return read(client.fresh())
    except NodeError as error:
        # An old network has no fresh reads. On a newer one, this code means that a proxy drops the confirmation.
        if error.code == FRESH_UNSUPPORTED and read_protocol(client) < _FRESH_READS_SINCE:
            return known
        raise
