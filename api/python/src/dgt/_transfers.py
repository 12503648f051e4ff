"""Asks a node what has become of a transfer id."""

import base64
from dataclasses import dataclass
from datetime import datetime
from decimal import Decimal
from typing import Any, Literal, get_args

from ._client import Client
from ._errors import BadAnswer, reading_answer
from ._orders import Call, Order, is_for_call, order_of
from ._transactions import ID, checked
from ._values import decimal_of, time_of

_Status = Literal["free", "pending", "offered", "expired", "cancelled", "done", "used"]


@dataclass(frozen=True)
class Execution:
    """An order took effect, in the transaction that had its last approval.

    `approved_by` is empty for an account that belongs to its own key, and before protocol 6.
    """

    order: Order
    time: datetime
    transaction_id: str
    approved_by: tuple[str, ...] = ()


@dataclass(frozen=True)
class Cancellation:
    """The owners have voided the id with `reject` or `withdraw`, or closed its offer."""

    time: datetime
    transaction_id: str


@dataclass(frozen=True)
class OrderRejection:
    """One owner's rejection of a transfer id. `reason` is that owner's own text."""

    owner: str
    reason: str | None
    time: datetime
    transaction_id: str


@dataclass(frozen=True)
class OrderSigner:
    """The public `key` that signed an owner's approval, and its present name, such as "alpha/anna".

    `key` is None if a contract gave the approval, or the node no longer has its block.
    """

    owner: str
    key: str | None
    user: str | None
    transaction_id: str | None


@dataclass(frozen=True)
class RunPayment:
    """Like an `Execution`, for one part of a payment run."""

    time: datetime
    transaction_id: str
    approved_by: tuple[str, ...]


@dataclass(frozen=True)
class RunSummary:
    """One part of the payment run with this `id`. `count`, `total`, `digest` and `payment` are of that part alone."""

    id: str
    part: int
    parts: int
    count: int
    total: Decimal
    digest: str
    text: str
    payment: RunPayment | None


@dataclass(frozen=True)
class PendingOrder:
    """An order that awaits approval. `transaction_id` had the first one. `order` is None if the node cannot tell.

    `id` is its transfer id. `call` is the contract's name, version and payload that a hold is for, checked by its hash.
    A part of a payment run has `run` instead of `order`. With `rejections`, the other owners are still enough.
    """

    account: str
    id: str
    order: Order | None
    call: Call | None
    approved_by: tuple[str, ...]
    needed: int
    once: bool
    lapses: datetime
    transaction_id: str
    run: RunSummary | None = None
    rejections: tuple[OrderRejection, ...] = ()
    signers: tuple[OrderSigner, ...] = ()


@dataclass(frozen=True)
class Transfer:
    """A transfer id as of the block with this `height` and `time`. It is "used" if the node cannot tell for what.

    `execution` is the latest known one, even if the id has been free or cancelled since. With `once`, the id is used
    for ever. Otherwise it can be used again from `free_from` on, which is None if no use is known.

    `offer` is the opening of an offer, which is "offered" until it is accepted ("done"), "cancelled" or "expired".

    A rejected id is "cancelled" with `once`, and a sealed one is "used" with `once`. A part of a payment run has `run`
    instead of `execution`, and `status` is of that part alone; see `Wallet.run`. `signers` are those of the pending
    order, or else of the offer or the execution.
    """

    account: str
    id: str
    status: _Status
    height: int
    time: datetime
    once: bool = False
    free_from: datetime | None = None
    pending: PendingOrder | None = None
    execution: Execution | None = None
    cancellation: Cancellation | None = None
    offer: Execution | None = None
    # The order that was pending when rejections closed the id.
    rejected: Order | None = None
    run: RunSummary | None = None
    rejections: tuple[OrderRejection, ...] = ()
    signers: tuple[OrderSigner, ...] = ()


def has_paid(transfer: Transfer) -> bool:
    return transfer.execution is not None or (transfer.run is not None and transfer.run.payment is not None)


def read_transfer(client: Client, account: str, transfer_id: str) -> Transfer:
    answer = client.get(f"/dec/accounts/{account}/transfer", {"id": transfer_id})
    with reading_answer():
        return checked_transfer(answer["data"], account, transfer_id)


def checked_transfer(found: Any, account: str, transfer_id: str) -> Transfer:
    transfer = transfer_of(found)
    if (transfer.account, transfer.id) != (account, transfer_id):
        raise BadAnswer("the node returned another transfer id")
    if transfer.status not in get_args(_Status):
        raise BadAnswer(f"the transfer id has the status {transfer.status!r}, which only a later version knows")
    return transfer


def transfer_of(found: Any) -> Transfer:
    return Transfer(
        account=found["account"],
        id=found["id"],
        status=found["status"],
        height=int(found["block_num"]),
        time=time_of(int(found["time_ms"])),
        once=found["once"] is True,
        free_from=None if found["free_ms"] is None else time_of(int(found["free_ms"])),
        pending=None if found["pending"] is None else pending_of(found["pending"]),
        execution=None if found["execution"] is None else _execution_of(found["execution"]),
        cancellation=None if found["cancellation"] is None else _cancellation_of(found["cancellation"]),
        offer=None if found["offer"] is None else _execution_of(found["offer"]),
        rejected=None if found["rejected"] is None else order_of(found["rejected"]),
        **_shared_fields(found),
    )


def pending_of(found: Any) -> PendingOrder:
    order = None if found["order"] is None else order_of(found["order"])
    shown = found["call"]
    call = shown and (shown["contract"], shown["version"], base64.b64decode(shown["payload"], validate=True))
    return PendingOrder(
        account=found["account"],
        id=found["id"],
        order=order,
        # The owner reads the call, but signs only the hold.
        call=call if order and call and is_for_call(order, call) else None,
        approved_by=tuple(found["approved_by"]),
        needed=int(found["needed"]),
        once=found["once"] is True,
        lapses=time_of(int(found["lapses_ms"])),
        transaction_id=checked(found["transaction_id"], ID),
        **_shared_fields(found),
    )


def _shared_fields(found: Any) -> dict[str, Any]:
    """The fields that a transfer and a pending order both have."""
    return {
        "run": None if found["run"] is None else _summary_of(found["run"]),
        "rejections": tuple(map(_rejection_of, found["rejections"])),
        "signers": tuple(map(_signer_of, found["signers"])),
    }


def _summary_of(found: Any) -> RunSummary:
    return RunSummary(
        id=found["id"],
        part=int(found["part"]),
        parts=int(found["parts"]),
        count=int(found["count"]),
        total=decimal_of(found["total"]),
        digest=found["digest"],
        text=found["text"],
        payment=None if found["payment"] is None else _payment_of(found["payment"]),
    )


def _payment_of(found: Any) -> RunPayment:
    return RunPayment(time_of(int(found["time_ms"])), checked(found["transaction_id"], ID), tuple(found["approved_by"]))


def _rejection_of(found: Any) -> OrderRejection:
    time, transaction_id = time_of(int(found["time_ms"])), checked(found["transaction_id"], ID)
    return OrderRejection(found["owner"], found["reason"], time, transaction_id)


def _signer_of(found: Any) -> OrderSigner:
    return OrderSigner(found["owner"], found["key"], found["user"], found["transaction_id"])


def _execution_of(found: Any) -> Execution:
    time, transaction_id = time_of(int(found["time_ms"])), checked(found["transaction_id"], ID)
    return Execution(order_of(found["order"]), time, transaction_id, tuple(found["approved_by"]))


def _cancellation_of(found: Any) -> Cancellation:
    return Cancellation(time_of(int(found["time_ms"])), checked(found["transaction_id"], ID))
