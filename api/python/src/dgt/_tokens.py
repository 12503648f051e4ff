"""Reads tokens, their holders and items, offers and pending orders."""

from collections.abc import Callable, Iterator, Mapping
from dataclasses import dataclass
from datetime import datetime
from decimal import Decimal
from typing import Any, TypeVar

from ._accounts import checked_account, checked_token
from ._client import Client
from ._errors import reading_answer
from ._orders import optional_decimal
from ._past import Moment, moments
from ._transfers import PendingOrder, pending_of
from ._values import decimal_of, time_of

T = TypeVar("T")


@dataclass(frozen=True)
class Token:
    """`kind` is "fungible" or "unique". `issuer` is the account that has defined it, and alone can mint it."""

    token: str
    kind: str
    issuer: str
    decimals: int
    supply: Decimal
    cap: Decimal


@dataclass(frozen=True)
class Holding:
    """How much of a token an account has. For a unique token, that is the number of items."""

    account: str
    token: str
    amount: Decimal


@dataclass(frozen=True)
class TokenItem:
    """An item of a unique token. `holder` is None if the item was burnt."""

    token: str
    item: str
    holder: str | None


@dataclass(frozen=True)
class Offer:
    """An open offer of an `amount` or an `item`. `id` is the seller's transfer id, and `price` is for all of it."""

    seller: str
    id: str
    buyer: str
    token: str
    issuer: str
    amount: Decimal | None
    item: str | None
    price: Decimal
    until: datetime


def token(client: Client, token: str) -> Token:
    """A token by its id. Raises `NodeError` if there is none."""
    answer = client.get(f"/dec/tokens/{checked_token(token)}")
    with reading_answer():
        return _token_of(answer["data"])


def tokens(client: Client) -> Iterator[Token]:
    """All tokens."""
    return read_list(client, "/dec/tokens", {}, _token_of)


def token_holders(client: Client, token: str, *, head: Moment | None = None) -> Iterator[Holding]:
    """The accounts that have some of a token, all as of one block. `head` is as for `Client.block_at`."""

    def read(found: Any) -> Holding:
        return Holding(checked_account(found["account"]), token, decimal_of(found["amount"]))

    path = f"/dec/tokens/{checked_token(token)}/holders"
    return read_list(client, path, moments(head=head), read)


def token_items(
    client: Client, token: str, *, holder: str | None = None, head: Moment | None = None
) -> Iterator[TokenItem]:
    """The items of a unique token, also the burnt ones, or those of one `holder`."""
    return read_items(client, f"/dec/tokens/{checked_token(token)}", accounts_query(holder=holder) | moments(head=head))


def token_item(client: Client, token: str, item: str, *, head: Moment | None = None) -> TokenItem | None:
    """One item of a unique token, or None if it was never minted."""
    items = read_items(client, f"/dec/tokens/{checked_token(token)}", {"item": item} | moments(head=head))
    return next((found for found in items if found.item == item), None)


def read_items(client: Client, owner_path: str, query: Mapping[str, str]) -> Iterator[TokenItem]:
    """`owner_path` is that of a token or of an account."""

    def read(found: Any) -> TokenItem:
        return TokenItem(found["token"], found["item"], found["holder"])

    return read_list(client, f"{owner_path}/items", query, read)


def read_holdings(client: Client, account: str, head: Moment | None) -> Iterator[Holding]:
    def read(found: Any) -> Holding:
        return Holding(account, found["token"], decimal_of(found["amount"]))

    query = moments(head=head) | {"limit": "1000"}
    return read_list(client, f"/dec/accounts/{account}/holdings", query, read)


def offers(client: Client, *, account: str | None = None) -> Iterator[Offer]:
    """The open offers from and to an account, or all. Those that end first come first."""
    return read_list(client, "/dec/offers", accounts_query(account=account), _offer_of)


def pending_orders(client: Client, *, account: str | None = None, owner: str | None = None) -> Iterator[PendingOrder]:
    """The orders that await approval: of one account, or of those that have the account `owner` among their owners."""
    return read_list(client, "/dec/pending", accounts_query(account=account, owner=owner), pending_of)


def accounts_query(**given: str | None) -> dict[str, str]:
    return {name: checked_account(account) for name, account in given.items() if account is not None}


def read_list(client: Client, path: str, query: Mapping[str, str | None], read: Callable[[Any], T]) -> Iterator[T]:
    for found in client.items(path, {name: it for name, it in query.items() if it is not None}):
        with reading_answer():
            item = read(found)
        yield item


def _token_of(found: Any) -> Token:
    supply, cap = decimal_of(found["supply"]), decimal_of(found["cap"])
    return Token(found["token"], found["kind"], found["issuer"], int(found["decimals"]), supply, cap)


def _offer_of(found: Any) -> Offer:
    return Offer(
        **{name: found[name] for name in ("seller", "id", "buyer", "token", "issuer", "item")},
        amount=optional_decimal(found["amount"]),
        price=decimal_of(found["price"]),
        until=time_of(int(found["until_ms"])),
    )
