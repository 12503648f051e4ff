"""Lists the holds that are neither released nor refunded."""

from collections.abc import Iterator
from dataclasses import dataclass
from datetime import datetime
from decimal import Decimal
from typing import Any

from ._client import Client
from ._past import Moment, moments
from ._tokens import accounts_query, read_list
from ._values import decimal_of, time_of


@dataclass(frozen=True)
class OpenHold:
    """Coins that are set aside. The hold stays after `until`, but its payer can then refund it.

    `made_by` is the transaction that made it.
    """

    payer: str
    name: str
    payee: str
    amount: Decimal
    arbiter: str | None
    until: datetime
    made_by: str


def holds(
    client: Client,
    *,
    payer: str | None = None,
    payee: str | None = None,
    arbiter: str | None = None,
    head: Moment | None = None,
) -> Iterator[OpenHold]:
    """The open holds with these parties, or all, as of one block."""
    query = accounts_query(payer=payer, payee=payee, arbiter=arbiter) | moments(head=head)
    return read_list(client, "/dec/holds", query, _hold_of)


def _hold_of(found: Any) -> OpenHold:
    return OpenHold(
        **{name: found[name] for name in ("payer", "name", "payee", "arbiter")},
        amount=decimal_of(found["amount"]),
        until=time_of(int(found["until_ms"])),
        made_by=found["made_by"],
    )
