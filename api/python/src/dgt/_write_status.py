"""Reads the ledger's record of an idempotency key."""

import hashlib
from dataclasses import dataclass, field
from datetime import datetime
from typing import TYPE_CHECKING, Any, Literal, get_args

from ._accounts import checked_label
from ._errors import BadAnswer, reading_answer
from ._keys import Actor, Key
from ._members import current_id_of, seen_as
from ._receipts import Receipt, receipt_of
from ._transactions import PUBLIC_KEY, checked
from ._values import time_of

if TYPE_CHECKING:
    from ._client import Client

_NAMESPACE = "00d005"
_Status = Literal["unused", "done", "cancelled"]


@dataclass(frozen=True)
class WriteStatus:
    """What became of an idempotency key. While it is "unused", an earlier attempt may still take effect.

    `signer` is the public key that families see. `transaction_id` is that of the transaction that recorded the key.
    `receipts` are those of the request's own transactions, which follow it. `height`, `batch_id` and `receipts` are
    None if the node no longer stores the block.
    """

    signer: str
    idempotency_key: str
    status: _Status
    transaction_id: str | None
    time: datetime | None
    height: int | None
    batch_id: str | None
    receipts: tuple[Receipt, ...] | None = field(repr=False)
    digest: str | None = field(repr=False)
    private_digest: str | None = field(repr=False)


def write_status(client: "Client", key: Key | str, idempotency_key: str) -> WriteStatus:
    """What became of a signer's idempotency key, by a fresh read. `key` may also be a public key as families see it."""
    idempotency_key = checked_idempotency_key(idempotency_key)
    if isinstance(key, str):
        return _read_status(client, checked(key, PUBLIC_KEY), idempotency_key)
    found = _read_status(client, seen_as(client, key), idempotency_key)
    if found.status != "unused" or isinstance(key, Actor) or found.signer != key.public:
        return found
    # The key may have become a member's admin key since it was looked up, or the node may have been behind.
    signer = current_id_of(client, key.public)
    return found if signer == found.signer else _read_status(client, signer, idempotency_key)


def _read_status(client: "Client", signer: str, idempotency_key: str) -> WriteStatus:
    answer = client.fresh().get("/idempotency_key", {"signer": signer, "key": idempotency_key})
    with reading_answer():
        found = _status_of(answer["data"])
    if (found.signer, found.idempotency_key) != (signer, idempotency_key):
        raise BadAnswer("the node returned another idempotency key")
    return found


def checked_idempotency_key(text: str) -> str:
    return checked_label(text, "an idempotency key", 255)


def record_address(signer: str, idempotency_key: str) -> str:
    return _NAMESPACE + hashlib.sha256(f"dgt.request.{signer}.{idempotency_key}".encode()).hexdigest()


def _status_of(found: Any) -> WriteStatus:
    if found["status"] not in get_args(_Status):
        raise ValueError("the key's status is unknown to this version")
    if found["status"] == "done" and not (found["digest"] and found["transaction_id"] and found["time_ms"]):
        raise ValueError("the record of a used key is incomplete")
    return WriteStatus(
        signer=found["signer"],
        idempotency_key=found["key"],
        status=found["status"],
        transaction_id=found["transaction_id"],
        time=None if found["time_ms"] is None else time_of(int(found["time_ms"])),
        height=None if found["block_num"] is None else int(found["block_num"]),
        batch_id=found["batch_id"],
        receipts=None if found["receipts"] is None else tuple(map(receipt_of, found["receipts"][1:])),
        digest=found["digest"],
        private_digest=found["private_digest"],
    )
