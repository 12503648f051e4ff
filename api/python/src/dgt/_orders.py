"""An account's orders, as a wallet signs them and as a node lists them."""

import hashlib
import re
from dataclasses import dataclass, replace
from datetime import datetime
from decimal import Decimal
from typing import Any

from ._accounts import account_of
from ._values import decimal_of, time_of

# A contract's name, a version and a payload.
Call = tuple[str, str, bytes]


@dataclass(frozen=True)
class Order:
    """What an account does. The fields that its `verb` lacks are None. `text` is the node's wording, for people.

    `amount` is of `token`, or else of coins. `name` is that of a hold, or of a token's item. `to` gets something; in
    an "offer" or "accept" it is the other party, `price` has the coins for all the tokens, and `offer` the seller's id.
    """

    verb: str
    text: str = ""
    to: str | None = None
    amount: Decimal | None = None
    name: str | None = None
    token: str | None = None
    arbiter: str | None = None
    price: Decimal | None = None
    offer: str | None = None
    until: datetime | None = None
    # Of the hold that is released or refunded. `made_by` is the transaction that made it.
    payer: str | None = None
    payee: str | None = None
    made_by: str | None = None
    # Of a new token, which is "fungible" or "unique".
    kind: str | None = None
    decimals: int | None = None
    cap: Decimal | None = None
    # Of "opts", and of "govern", which changes another `account`.
    account: str | None = None
    limit: Decimal | None = None
    spend_period: int | None = None
    on: bool | None = None
    frozen: bool | None = None


def order_of(found: Any) -> Order:
    decimals: dict[str, Any] = {name: optional_decimal(found[name]) for name in ("amount", "price", "cap", "limit")}
    texts = ("verb", "text", "to", "name", "token", "arbiter", "offer", "payer", "payee", "made_by", "kind", "account")
    others = {name: found[name] for name in (*texts, "decimals", "spend_period", "on", "frozen")}
    until = None if found["until_ms"] is None else time_of(int(found["until_ms"]))
    return Order(**(others | decimals), until=until)


def optional_decimal(found: Any) -> Decimal | None:
    return None if found is None else decimal_of(found)


def account_of_contract(name: str) -> str:
    return account_of(hashlib.sha256(f"dgt.contract.{name}".encode()).hexdigest())


def hold_for_call(call: Call, amount: Decimal | None, until: datetime | None) -> Order:
    """The hold that only this call can take, because its name is the call's hash."""
    contract, version, payload = call
    name = "call-" + hashlib.sha256(hashlib.sha256(version.encode()).digest() + payload).hexdigest()[:56]
    account = account_of_contract(contract)
    return Order("hold", to=account, amount=amount, name=name, arbiter=account, until=until)


def is_for_call(order: Order, call: Call) -> bool:
    return hold_for_call(call, order.amount, order.until) == replace(order, text="")


def needs_call(order: Order) -> bool:
    return order.verb == "hold" and re.fullmatch("call-[0-9a-f]{56}", order.name or "") is not None
