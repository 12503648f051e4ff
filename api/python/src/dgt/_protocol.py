"""The one check that every write passes before the library signs it.

Already signed batches, votes, `Wallet.withdraw` and `remove_user` do not pass it: a network that has yet to upgrade
must be able to vote, to stop a payment and to lock a user out.
"""

import hashlib
from typing import TYPE_CHECKING

from ._errors import NodeError, Unsupported, reading_answer
from ._http import FRESH_UNSUPPORTED
from ._transactions import _fields

if TYPE_CHECKING:
    from ._client import Client

VOTING_FAMILY = "sawtooth_settings"
_NEEDED = 7
_ADDRESS = "000000" + "".join(hashlib.sha256(part).hexdigest()[:16] for part in (b"dgt", b"protocol", b"", b""))


def require_protocol(client: "Client") -> None:
    """Raises `Unsupported` below protocol 7. Only a success is remembered, and threads share the read."""
    session = client._session

    def check() -> None:
        # Another thread may have just finished.
        if session.is_writable:
            return
        protocol = _confirmed_protocol(client)
        if protocol < _NEEDED:
            raise Unsupported(protocol, _NEEDED)
        session.is_writable = True

    if not session.is_writable:
        client._protocol_checks.read(_ADDRESS, check, may_join_late=True)


def _confirmed_protocol(client: "Client") -> int:
    protocol = read_protocol(client)
    if protocol >= _NEEDED:
        return protocol
    # A node that is behind the vote would refuse the retry of a write that is done.
    try:
        return read_protocol(client.fresh())
    except NodeError as error:
        if error.code != FRESH_UNSUPPORTED:
            raise
        return protocol


def read_protocol(client: "Client") -> int:
    setting = client.state(_ADDRESS) or b""
    with reading_answer():
        entries = map(_fields, _fields(setting).get(1, []))
        values = {entry[1][0]: entry.get(2, [b""])[0] for entry in entries}
    number, before = values.get(b"dgt.protocol"), values.get(b"dgt.protocol.before", b"")
    # Protocol 1 stores any value without effect. Only a checked vote stores the previous number beside it.
    if before.isdigit() and number == b"%d" % (int(before) + 1):
        return int(before) + 1
    return 2 if number == b"2" else 1
