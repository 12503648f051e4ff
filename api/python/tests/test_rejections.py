"""A rejection closes a transfer id for ever, and the wallet reports what has become of the id."""

import re
from datetime import timedelta
from itertools import repeat
from typing import Any

import pytest
from conftest import Node, Relay
from test_outcomes import PAYEE, raised

import dgt


def owners_of_new_account(node: Node, client: dgt.Client, count: int, coins: int = 100) -> list[dgt.Wallet]:
    """The account needs two approvals."""
    opener, *keys = (dgt.Key.generate() for _ in range(count + 1))
    node.run("dec", "account", "open", "--owners", 2, *(key.public for key in keys), "--key", node.key_file(opener))
    node.fund(dgt.account_of(opener.public), coins)
    return [dgt.Wallet(client, key, account=dgt.account_of(opener.public)) for key in keys]


@pytest.fixture
def payer(node: Node, client: dgt.Client, key: dgt.Key) -> dgt.Wallet:
    node.fund(dgt.account_of(key.public), 100)
    return dgt.Wallet(client, key)


def test_d6_a_rejected_id_never_pays(payer: dgt.Wallet) -> None:
    void = payer.reject("a", "doppelt erfaßt")
    assert (void.status, void.once, void.free_from) == ("cancelled", True, None)
    assert [(rejection.owner, rejection.reason) for rejection in void.rejections] == [(payer.account, "doppelt erfaßt")]
    assert payer.reject("a", "again").rejections == void.rejections
    assert payer.cancel("a").cancellation == payer.withdraw("a").cancellation == void.cancellation
    error = raised(dgt.TransferIdUsed, payer.pay, PAYEE, 1, transfer_id="a")
    assert re.search(f"rejected for ever at .* by {payer.account}: 'doppelt erfaßt'", str(error))
    assert payer.balance() == 100


def test_a_rejection_after_the_payment_is_too_late(payer: dgt.Wallet) -> None:
    payment = payer.pay(PAYEE, 1, transfer_id="a", once=False)
    transfer = raised(dgt.AlreadyPaid, payer.reject, "a").transfer
    assert (transfer.status, transfer.once, transfer.cancellation) == ("done", True, None)
    assert payer.seal("a").execution.transaction_id == payment.transaction_id
    assert payer.pay(PAYEE, 1, transfer_id="a").is_repeat


def test_the_name_of_an_open_hold_is_not_rejected(node: Node, key: dgt.Key, payer: dgt.Wallet) -> None:
    node.run("dec", "hold", "order-18", PAYEE, 40, "--until", "14d", "--tid", "h", "--key", node.key_file(key))
    assert "use refund" in str(raised(dgt.WouldBeRejected, payer.reject, "order-18"))
    assert payer.transfer("order-18").status == "free"
    payer.hold_for(PAYEE, 1, lasts=timedelta(days=1), transfer_id="same")
    raised(dgt.AlreadyPaid, payer.reject, "same")


def test_a_sealed_id_is_never_called_unpaid(payer: dgt.Wallet) -> None:
    for _ in range(2):
        sealed = payer.seal("old")
        assert (sealed.status, sealed.once, sealed.cancellation) == ("used", True, None)
    assert "sealed" in raised(dgt.OutcomeUnknown, payer.pay, PAYEE, 1, transfer_id="old").reason
    for stop in (payer.reject, payer.cancel, payer.withdraw):
        assert "sealed" in raised(dgt.OutcomeUnknown, stop, "old").reason
    assert payer.balance() == 100


def test_o2_one_checker_stops_an_order_of_two_owners(node: Node, client: dgt.Client) -> None:
    maker, checker = owners_of_new_account(node, client, 2)
    maker.approve(PAYEE, 9, transfer_id="a")
    [listed] = checker.inbox()
    assert checker.reject("a", "no invoice").rejected == listed.order
    assert list(maker.pending()) == []
    raised(dgt.TransferIdUsed, checker.approve_pending, listed)
    assert maker.balance() == 100


def test_stale_approvals_do_not_enter_a_withdrawn_order_again(node: Node, client: dgt.Client) -> None:
    maker, first, second = owners_of_new_account(node, client, 3)
    maker.approve(PAYEE, 9, transfer_id="a")
    [listed] = first.inbox()
    maker.withdraw("a")
    for checker in (first, second):
        assert raised(dgt.Rejected, checker.approve_pending, listed).code == "approval_void"
    assert (maker.balance(), list(maker.pending())) == (100, [])


def test_d7_an_order_stays_pending_while_enough_owners_remain(node: Node, client: dgt.Client) -> None:
    maker, first, second = owners_of_new_account(node, client, 3)
    maker.approve(PAYEE, 9, transfer_id="a")
    assert not raised(dgt.StillPending, first.reject, "a", "too much").is_final
    assert list(first.inbox()) == []
    raised(dgt.StillPending, first.approve, PAYEE, 9, transfer_id="a")
    [listed] = second.inbox()
    assert [rejection.reason for rejection in listed.rejections] == ["too much"]
    assert [dgt.account_of(signer.key) for signer in listed.signers] == list(listed.approved_by)
    assert isinstance(second.approve_pending(listed), dgt.Done)
    assert {signer.key for signer in maker.transfer("a").signers} == {maker._key.public, second._key.public}


def test_a_stranger_cannot_reject(client: dgt.Client, payer: dgt.Wallet) -> None:
    stranger = dgt.Wallet(client, dgt.Key.generate(), account=payer.account)
    error = raised(dgt.Rejected, stranger.reject, "a")
    assert (error.code, error.is_final, payer.transfer("a").status) == ("not_authorized", False, "free")


def test_a_rejection_closes_an_offer(payer: dgt.Wallet, name: str) -> None:
    token = name[:12].upper()
    payer.define_token(token, transfer_id="define")
    payer.mint_token(token, 1, to=payer.account, transfer_id="mint")
    payer.offer(PAYEE, token, 1, price=1, lasts=timedelta(days=1), transfer_id="sale")
    assert (payer.reject("sale").status, list(payer.offers())) == ("cancelled", [])


def test_a_bad_reason_is_not_signed(payer: dgt.Wallet) -> None:
    for reason in ("ä" * 101, "a\nb", "\x1b[2J", "a\u202eb"):
        with pytest.raises(ValueError, match="200 bytes of text without control characters"):
            payer.reject("a", reason)
    assert payer.transfer("a").status == "free"
    assert payer.reject("a", "ä" * 100).rejections[0].reason == "ä" * 100


def test_a_rejection_without_the_status_is_unknown(proxy: Any, key: dgt.Key, payer: dgt.Wallet) -> None:
    proxy.faults["/dec"] = iter([Relay.forward, *repeat(lambda request: request.reply(400), 9)])
    raised(dgt.OutcomeUnknown, dgt.Wallet(dgt.Client(proxy.url), key).reject, "a")
    assert payer.transfer("a").status == "cancelled"
