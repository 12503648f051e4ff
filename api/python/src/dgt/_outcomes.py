"""What a wallet reports: the outcome of an order, which is not that of its batch."""

from dataclasses import dataclass, field
from decimal import Decimal
from typing import Any

from ._commands import Signing
from ._errors import BadAnswer, reading_answer
from ._orders import Order
from ._receipts import Receipt
from ._values import decimal_of


@dataclass(frozen=True)
class Payment:
    """Coins have moved. If `is_repeat`, an earlier transaction with this transfer id moved them.

    `first_time_ms` is the time of that transaction's block since 1970, and is set only in a repeat. After a `hold`
    that is no repeat, `receipt` has what the call did.
    """

    payer: str
    payee: str
    amount: Decimal
    transfer_id: str
    transaction_id: str
    is_repeat: bool
    receipt: Receipt | None = field(default=None, repr=False)
    first_time_ms: int | None = field(default=None, compare=False)


@dataclass(frozen=True)
class Done:
    """Like a `Payment`, for any order. An offer is done when its buyer has accepted it."""

    transfer_id: str
    transaction_id: str
    is_repeat: bool
    receipt: Receipt | None = field(default=None, repr=False)
    first_time_ms: int | None = field(default=None, compare=False)


@dataclass(frozen=True)
class Offered:
    """The offer is open, and has moved nothing yet. If `is_repeat`, it was opened earlier, at `first_time_ms`."""

    transfer_id: str
    transaction_id: str
    is_repeat: bool
    first_time_ms: int | None = field(default=None, compare=False)


@dataclass(frozen=True)
class PendingApproval:
    """An approval was counted, and nothing is paid yet. After a repeat, `transaction_id` had the first approval."""

    approvals: int
    needed: int
    transfer_id: str
    transaction_id: str


Outcome = Done | Offered | PendingApproval


def outcome_of(signing: Signing, order: Order, receipt: dict[str, Any]) -> Outcome:
    """What the receipt of a committed order says."""
    transfer_id, transaction_id = signing.transfer_id, receipt["id"]
    with reading_answer():
        for event in receipt["events"]:
            fields = {pair["key"]: pair.get("value", "") for pair in event["attributes"]}
            if event["event_type"] == "dec/approval":
                return PendingApproval(int(fields["approvals"]), int(fields["needed"]), transfer_id, transaction_id)
            if event["event_type"] == "dec/balance" and fields["account"] == signing.account:
                paid = decimal_of(fields["change"]).copy_negate()
                if (fields["with"], paid) == (order.to, order.amount):
                    return Done(transfer_id, transaction_id, is_repeat=False)
    if order.verb == "send":
        raise BadAnswer("the receipt shows neither this payment nor an approval")
    return (Offered if order.verb == "offer" else Done)(transfer_id, transaction_id, is_repeat=False)
