"""The lists of tokens, items and holds, also beyond the 1,000 that an account's own route has."""

import re
from collections.abc import Iterable
from datetime import datetime, timedelta, timezone
from decimal import Decimal
from itertools import repeat
from typing import Any

import pytest
from conftest import Node, Relay
from test_outcomes import raised

import dgt
from dgt._commands import Signing, Terms, sign_order


def give_all(client: dgt.Client, key: dgt.Key, orders: Iterable[dgt.Order]) -> None:
    """One batch is much faster than a wallet's call for each order."""
    signer = key, client.network_id(), dgt.account_of(key.public)
    now_ms = client.now_ms()
    signed = [sign_order(Signing(*signer, f"order-{at}", now_ms), Terms(order)) for at, order in enumerate(orders)]
    for start in range(0, len(signed), 250):
        client.submit(dgt.Batch.sign(key, signed[start : start + 250]))


def without_lists(request: Relay) -> None:
    if re.search("/(holds|holdings|items)($|[?])", request.path):
        request.reply(404)
    else:
        request.forward()


@pytest.fixture
def payer(node: Node, client: dgt.Client, key: dgt.Key) -> dgt.Wallet:
    node.fund(dgt.account_of(key.public), 2000)
    return dgt.Wallet(client, key)


@pytest.fixture
def shop(client: dgt.Client) -> dgt.Wallet:
    return dgt.Wallet(client, dgt.Key.generate())


def test_o6_1001_pushed_tokens_do_not_break_holdings(
    client: dgt.Client, proxy: Any, key: dgt.Key, name: str, payer: dgt.Wallet, shop: dgt.Wallet
) -> None:
    tokens = [f"{name[:8].upper()}{number:04}" for number in range(1001)]
    defined = [dgt.Order("token_define", token=token, kind="fungible", decimals=0) for token in tokens]
    minted = [dgt.Order("token_mint", token=token, to=shop.account, amount=Decimal(1)) for token in tokens]
    give_all(client, key, defined + minted)
    assert sorted((holding.token, holding.amount) for holding in shop.holdings()) == [(token, 1) for token in tokens]
    proxy.faults["/dec"] = repeat(without_lists)
    assert raised(dgt.NodeError, dgt.Wallet(dgt.Client(proxy.url), account=shop.account).holdings).status == 404


def test_o6_a_hold_beyond_the_first_1000_is_listed_and_released(
    client: dgt.Client, key: dgt.Key, payer: dgt.Wallet, shop: dgt.Wallet
) -> None:
    names, until = {f"cart-{number}" for number in range(1001)}, datetime.now(timezone.utc) + timedelta(days=1)
    give_all(client, key, (dgt.Order("hold", to=shop.account, amount=Decimal(1), name=it, until=until) for it in names))
    assert sorted(hold.name for hold in shop.incoming_holds()) == sorted(names)
    [unlisted] = names - {hold["name"] for hold in client.get(f"/dec/accounts/{payer.account}")["data"]["holds"]}
    payer.release(payer.account, unlisted, transfer_id="delivered")
    assert {hold.name for hold in payer.holds()} == names - {unlisted}
    for [change] in (shop.history(), shop.statement().lines):
        assert (change.hold, change.invoice, change.run) == (unlisted, None, None)


def test_a_hold_is_listed_for_its_payer(payer: dgt.Wallet, shop: dgt.Wallet) -> None:
    made = payer.hold_for(shop.account, Decimal("2.5"), lasts=timedelta(days=1), transfer_id="cart")
    [hold] = payer.holds()
    assert (hold.payee, hold.amount, hold.made_by) == (shop.account, Decimal("2.5"), made.transaction_id)
    assert (list(payer.incoming_holds()), list(shop.holds())) == ([], [])


def test_o7_items_are_listed_with_their_holders(
    client: dgt.Client, name: str, payer: dgt.Wallet, shop: dgt.Wallet
) -> None:
    token = name[:12].upper()
    payer.define_token(token, unique=True, transfer_id="define")
    for item, holder in (("a&b", shop), ("kept", payer), ("burnt", payer)):
        payer.mint_token(token, item=item, to=holder.account, transfer_id=item)
    payer.burn_token(token, item="burnt", transfer_id="burn")
    holders = {found.item: found.holder for found in dgt.token_items(client, token)}
    assert holders == {"a&b": shop.account, "kept": payer.account, "burnt": None}
    sold = dgt.TokenItem(token, "a&b", shop.account)
    assert list(shop.items()) == list(dgt.token_items(client, token, holder=shop.account)) == [sold]
    assert [dgt.token_item(client, token, item) for item in ("a&b", "never")] == [sold, None]
