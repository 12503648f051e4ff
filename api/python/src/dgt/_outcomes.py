"""What a wallet reports: the outcome of a payment, which is not that of its batch."""

from dataclasses import dataclass, field
from decimal import Decimal
from typing import Any

from ._commands import Signing, Terms
from ._errors import BadAnswer, reading_answer
from ._receipts import Receipt
from ._values import decimal_of


@dataclass(frozen=True)
class Payment:
    """Coins have moved. If `is_repeat`, an earlier transaction with this transfer id moved them.

    After a `hold` that is no repeat, `receipt` has what the call did.
    """

    payer: str
    payee: str
    amount: Decimal
    transfer_id: str
    transaction_id: str
    is_repeat: bool
    receipt: Receipt | None = field(default=None, repr=False)


@dataclass(frozen=True)
class PendingApproval:
    """An approval was counted, and nothing is paid yet. After a repeat, `transaction_id` had the first approval."""

    approvals: int
    needed: int
    transfer_id: str
    transaction_id: str


def payment_of(
    signing: Signing, terms: Terms, transaction_id: str, *, is_repeat: bool, receipt: Receipt | None = None
) -> Payment:
    return Payment(signing.account, terms.to, terms.amount, signing.transfer_id, transaction_id, is_repeat, receipt)


def outcome_of_send(signing: Signing, terms: Terms, receipt: dict[str, Any]) -> Payment | PendingApproval:
    transfer_id, transaction_id = signing.transfer_id, receipt["id"]
    with reading_answer():
        for event in receipt["events"]:
            fields = {pair["key"]: pair.get("value", "") for pair in event["attributes"]}
            if event["event_type"] == "dec/approval":
                return PendingApproval(int(fields["approvals"]), int(fields["needed"]), transfer_id, transaction_id)
            if event["event_type"] == "dec/balance" and fields["account"] == signing.account:
                paid = decimal_of(fields["change"]).copy_negate()
                if (fields["with"], paid) == (terms.to, terms.amount):
                    return Payment(signing.account, terms.to, paid, transfer_id, transaction_id, is_repeat=False)
    raise BadAnswer("the receipt shows neither this payment nor an approval")
