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
_WRITES_SINCE = 7
_LONG_KEYS_SINCE = 8
_SHORT_KEY_BYTES = 64
_ADDRESS = "000000" + "".join(hashlib.sha256(part).hexdigest()[:16] for part in (b"dgt", b"protocol", b"", b""))


def require_protocol(client: "Client", needed: int = _WRITES_SINCE, feature: str = "writes") -> None:
    """Raises `Unsupported` below that protocol. Only a success is remembered, and threads share the read."""
    session = client._session

    def check() -> None:
        # Another thread may have just finished.
        if session.known_protocol >= needed:
            return
        protocol = _confirmed_protocol(client, needed)
        if protocol < needed:
            raise Unsupported(protocol, needed, feature)
        session.known_protocol = protocol

    if session.known_protocol < needed:
        client._protocol_checks.read(feature, check, may_join_late=True)


def require_protocol_for_key(client: "Client", idempotency_key: str) -> None:
    if len(idempotency_key.encode()) <= _SHORT_KEY_BYTES:
        require_protocol(client)
    else:
        require_protocol(client, _LONG_KEYS_SINCE, f"idempotency keys of more than {_SHORT_KEY_BYTES} bytes")


def _confirmed_protocol(client: "Client", needed: int) -> int:
    protocol = read_protocol(client)
    if protocol >= needed:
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
