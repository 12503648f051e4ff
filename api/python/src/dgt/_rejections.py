"""Rejects and seals transfer ids.

An owner's rejection always commits, even if the id has paid or other owners can still approve the order. The result
therefore follows from the id's state after that block, as in the Rust client's `Closure`.
"""

import re
from dataclasses import replace
from enum import IntEnum, auto

from ._accounts import address
from ._client import Client
from ._commands import Signing, sign_reject
from ._errors import AlreadyPaid, PartlyPaid, Rejected, WouldBeRejected
from ._runs import read_run
from ._standing import still_pending, transfer_after, unknown_use
from ._transactions import Batch
from ._transfers import Transfer, has_paid, read_transfer
from ._values import plain
from ._verdicts import Verdict

_REASON_BYTES = 200
_CONTROL_CHARACTER = re.compile(r"[\x00-\x1f\x7f-\x9f\u2028-\u202e\u2066-\u2069]")


class _Closure(IntEnum):
    """What a rejection has achieved, from the best result to the worst."""

    VOID = auto()
    SEALED = auto()
    PAID = auto()
    USED = auto()
    OPEN = auto()
    PENDING = auto()


def checked_reason(reason: str | None) -> str | None:
    if reason is None:
        return None
    if not isinstance(reason, str):
        raise TypeError(f"the reason must be a str, not {type(reason).__name__}")
    if len(reason.encode()) > _REASON_BYTES or _CONTROL_CHARACTER.search(reason):
        raise ValueError(f"the reason must be at most {_REASON_BYTES} bytes of text without control characters")
    return plain(reason)


def reject(client: Client, signing: Signing, reason: str | None, *, is_seal: bool) -> Transfer:
    if not is_seal:
        _refuse_name_of_hold(client, signing)
    ids = _ids_to_reject(client, signing)
    rejections = (sign_reject(replace(signing, transfer_id=part_id), reason, is_seal=is_seal) for part_id in ids)
    batch, failure = Batch.sign(signing.key, rejections, final=True), None
    try:
        client.submit(batch)
    except Rejected as error:
        failure = error
    verdict = Verdict(client, signing, batch, failure)
    parts = [transfer_after(verdict, part_id) for part_id in ids]
    with verdict.asking():
        begun_meanwhile = [part_id for part_id in _ids_to_reject(client, signing) if part_id not in ids]
    return _conclude(verdict, parts + [transfer_after(verdict, part_id) for part_id in begun_meanwhile], is_seal)


def _conclude(verdict: Verdict, parts: list[Transfer], is_seal: bool) -> Transfer:
    closures = [_closure_of(part, is_seal) for part in parts]
    worst = max(closures)
    transfer = parts[closures.index(worst)]
    match worst:
        case _Closure.VOID | _Closure.SEALED:
            return transfer
        case _Closure.PAID:
            raise PartlyPaid(tuple(parts)) if _Closure.VOID in closures else AlreadyPaid(transfer)
        case _Closure.USED:
            raise unknown_use(verdict, transfer)
        case _Closure.PENDING:
            raise still_pending(verdict, transfer, "other owners can still approve the order")
    if verdict.rejection and not any(map(has_paid, parts)):
        # Nothing was rejected, so nothing about the payment is final.
        raise verdict.rejected(may_be_final=False)
    raise verdict.unknown(f"the transfer id {transfer.id!r} can still be used; reject again")


def _closure_of(transfer: Transfer, is_seal: bool) -> _Closure:
    if transfer.status == "pending":
        return _Closure.PENDING
    if transfer.status == "offered":
        return _Closure.OPEN
    if transfer.once and transfer.cancellation and not has_paid(transfer):
        return _Closure.VOID
    if transfer.once and is_seal:
        return _Closure.SEALED
    if has_paid(transfer):
        return _Closure.PAID
    return _Closure.USED if transfer.status == "used" else _Closure.OPEN


def _ids_to_reject(client: Client, signing: Signing) -> list[str]:
    """The id itself, followed by those of the other parts if it names a run."""
    run = read_run(client, signing.account, signing.transfer_id)
    later_parts = run.parts[1:] if run.id == signing.transfer_id else ()
    # An unrelated order may have the id of a part that was never begun.
    return [signing.transfer_id, *(part.transfer.id for part in later_parts if part.state != "used")]


def _refuse_name_of_hold(client: Client, signing: Signing) -> None:
    """The command gives a hold a transfer id that differs from its name. Voiding the name would pass for its end."""
    if client.state(address("holds", signing.transfer_id, signing.account)) is None:
        return
    transfer = read_transfer(client, signing.account, signing.transfer_id)
    has_order = transfer.execution or transfer.offer or transfer.rejected or transfer.run
    if transfer.status in ("free", "cancelled") and not has_order:
        raise WouldBeRejected(
            f"{transfer.id!r} is the name of an open hold, not the transfer id of an order. "
            "A rejection would not stop the hold; use refund"
        )
