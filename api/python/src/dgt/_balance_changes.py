"""The entries of an account's history."""

from dataclasses import dataclass, field
from datetime import datetime
from decimal import Decimal
from typing import Any

from ._errors import reading_answer
from ._values import decimal_of, time_of


@dataclass(frozen=True)
class BalanceChange:
    """An entry of an account's history. `other` is the other account, a pool, or "supply" for minted or burnt tokens.

    The amounts are of `token`, or else of coins. `transfer_id` is that of the account that gave.

    `hold` names the hold that was made, released or refunded, `invoice` is the number of a purchase's invoice, and
    `run` is the id of a payment run's part.
    """

    time: datetime
    change: Decimal
    balance: Decimal
    verb: str
    other: str
    transfer_id: str | None
    transaction_id: str
    token: str | None = None
    item: str | None = None
    # Keywords only, so that the fields of `StatementLine` keep their positions.
    hold: str | None = field(default=None, kw_only=True)
    invoice: str | None = field(default=None, kw_only=True)
    run: str | None = field(default=None, kw_only=True)


def balance_change_of(found: Any) -> BalanceChange:
    with reading_answer():
        return BalanceChange(
            time=time_of(int(found["time_ms"])),
            change=decimal_of(found["change"]),
            balance=decimal_of(found["balance"]),
            verb=found["verb"],
            other=found["with"],
            transfer_id=found["tid"],
            transaction_id=found["transaction_id"],
            token=found["token"],
            item=found["item"],
            hold=found["hold"],
            invoice=found["invoice"],
            run=found["run"],
        )
