"""Reads at a height or a date, and statements of accounts. The node finds the blocks."""

import re
from collections.abc import Iterable
from dataclasses import dataclass
from datetime import date, datetime, timezone
from decimal import Decimal
from typing import Any

from ._balance_changes import BalanceChange, balance_change_of
from ._errors import reading_answer
from ._values import decimal_of, plain, time_of

# A block's id, a height, an instant, a day, or a text such as "2026-12-31[Europe/Berlin]". A day is one of UTC.
Moment = str | int | datetime | date


@dataclass(frozen=True)
class NamedBlock:
    """The block that a height, a day or an instant stands for."""

    id: str
    height: int
    time: datetime


@dataclass(frozen=True)
class StatementLine(BalanceChange):
    """`name` is today's name of the member, user, role or contract whose account `other` is."""

    name: str | None = None


@dataclass(frozen=True)
class Statement:
    """An account's changes in a period, oldest first.

    `opening_block` is the last one before the period, unless that begins with the chain.
    """

    opening_balance: Decimal
    opening_block: NamedBlock | None
    lines: list[StatementLine]
    closing_balance: Decimal
    closing_block: NamedBlock


def moment_text(moment: Moment) -> str:
    if isinstance(moment, str):
        return plain(moment)
    if isinstance(moment, datetime):
        if moment.utcoffset() is None:
            raise ValueError("an instant needs a time zone")
        return moment.astimezone(timezone.utc).isoformat(timespec="milliseconds")
    if isinstance(moment, date):
        return moment.isoformat()
    if isinstance(moment, bool) or not isinstance(moment, int):
        raise TypeError(f"expected a block's id or height, a date or a datetime, not {type(moment).__name__}")
    return str(int(moment))


def is_just_before_midnight(end: Moment | None) -> bool:
    """Whether it is exactly 23:59:00.000 or 23:59:59.000 in its own zone. Payments can follow that on the same day."""
    text = end.isoformat(timespec="milliseconds") if isinstance(end, datetime) else str(end)
    return re.search(r"[Tt]23:59:(59|00)[.,]0+($|[Zz+\[-])", text) is not None


def moments(**given: Moment | None) -> dict[str, str]:
    """The parameters of a query, for those that are given."""
    return {name.rstrip("_"): moment_text(moment) for name, moment in given.items() if moment is not None}


def block_of(found: Any) -> NamedBlock:
    return NamedBlock(found["id"], int(found["block_num"]), time_of(int(found["time_ms"])))


def statement_of(pages: Iterable[Any]) -> Statement:
    """The pages and their lines go backwards in time."""
    lines: list[StatementLine] = []
    closing = None
    for page in pages:
        with reading_answer():
            lines += (StatementLine(**vars(balance_change_of(it)), name=it["name"]) for it in page["data"])
            closing = page["closing_balance"] if closing is None else closing
    with reading_answer():
        return Statement(
            opening_balance=decimal_of(page["opening_balance"]),
            opening_block=page["opening_block"] and block_of(page["opening_block"]),
            lines=lines[::-1],
            closing_balance=decimal_of(str(closing)),
            closing_block=block_of(page["closing_block"]),
        )
