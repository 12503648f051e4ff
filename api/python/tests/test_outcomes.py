"""A wallet reports the outcome of a payment, which is not that of its batch."""

import json
import pickle
from dataclasses import replace
from datetime import timedelta
from itertools import repeat
from typing import Any
from urllib.request import ProxyHandler, build_opener

import pytest
from test_faults import answering

import dgt

PAYEE = dgt.account_of(dgt.Key.generate().public)


def raised(kind, call, *arguments, **options):
    """The error, as another process would get it."""
    with pytest.raises(dgt.Error) as caught:
        call(*arguments, **options)
    copy = pickle.loads(pickle.dumps(caught.value))
    assert (type(copy), str(copy), vars(copy)) == (kind, str(caught.value), vars(caught.value))
    return copy


def changing(**fields):
    def fault(request):
        with build_opener(ProxyHandler({})).open(f"http://{request.server.target}{request.path}") as answer:
            answering({"data": json.load(answer)["data"] | fields})(request)

    return fault


def hold_back(proxy, payer, amount):
    """The batch of a payment whose post a proxy has kept."""
    proxy.faults["/batches"] = iter([lambda it: it.reply(403)])
    return raised(dgt.OutcomeUnknown, payer.pay, PAYEE, amount, transfer_id="a").batch


@pytest.fixture
def payer(node, proxy, key):
    node.fund(dgt.account_of(key.public), 100)
    return dgt.Wallet(dgt.Client(proxy.url), key)


@pytest.fixture
def owners(node, proxy, key):
    keys = [dgt.Key.generate() for _ in range(2)]
    node.run("dec", "account", "open", "--owners", 2, *(it.public for it in keys), "--key", node.key_file(key))
    node.fund(dgt.account_of(key.public), 100)
    return [dgt.Wallet(dgt.Client(proxy.url), it, account=dgt.account_of(key.public)) for it in keys]


def test_each_id_finds_its_own_record(payer):
    for amount, transfer_id in enumerate(["..", "a/b", "a+b", "a b", "%2F", "/", "ä", "a&b,c", "a", "#?="], start=1):
        assert payer.transfer(transfer_id).status == "free"
        payment = payer.pay(PAYEE, amount, transfer_id=transfer_id)
        transfer = payer.transfer(transfer_id)
        assert (transfer.id, transfer.status, transfer.once, transfer.free_from) == (transfer_id, "done", True, None)
        assert (transfer.execution.order.to, transfer.execution.order.amount) == (PAYEE, amount)
        assert payer.pay(PAYEE, amount, transfer_id=transfer_id) == replace(payment, is_repeat=True)


def test_payments_do_not_make_the_account_grow(client, payer):
    sizes = set()
    for transfer_id in "abc":
        payer.pay(PAYEE, 1, transfer_id=transfer_id)
        sizes.add(len(client.state(payer.address)))
    assert len(sizes) == 1


def test_without_once_only_a_withdrawal_remembers_an_id_that_is_free_again(node, proxy, payer):
    payer.pay(PAYEE, 1, transfer_id="a")
    paid = dgt.Client(node.url).get(f"/dec/accounts/{payer.account}/transfer", {"id": "a"})["data"]
    node.run("dec", "govern", payer.account, "--freeze", "--key", "bank.priv")
    proxy.faults["/dec"] = repeat(changing(execution=paid["execution"], free_ms="1"))
    assert raised(dgt.Rejected, payer.pay, PAYEE, 1, transfer_id="b", once=False).is_final
    raised(dgt.AlreadyPaid, payer.withdraw, "b")


def test_a_repeated_approval_is_still_pending(owners):
    maker, checker = owners
    pending = maker.approve(PAYEE, 3, transfer_id="a", once=False)
    assert maker.approve(PAYEE, 3, transfer_id="a", once=False) == pending
    for error in (
        raised(dgt.StillPending, maker.pay, PAYEE, 3, transfer_id="a", once=False),
        raised(dgt.StillPending, maker.approve, PAYEE, 4, transfer_id="a", once=False),
        raised(dgt.StillPending, maker.approve, PAYEE, 3, transfer_id="a"),
    ):
        assert "still pending, 1 of 2" in str(error)
        assert (error.is_final, error.transfer.pending.order.amount) == (False, 3)
    assert checker.withdraw("a").status == "pending"
    assert maker.withdraw("a").status == "free"


def test_a_rejected_approval_does_not_count(node, owners):
    maker, checker = owners
    maker.approve(PAYEE, 3, transfer_id="a")
    node.run("dec", "govern", maker.account, "--freeze", "--key", "bank.priv")
    assert "frozen" in raised(dgt.StillPending, checker.approve, PAYEE, 3, transfer_id="a").reason


def test_a_rejection_is_not_final_while_an_earlier_attempt_may_pay(node, client, proxy, key, payer):
    batch = hold_back(proxy, payer, 400)
    other = dgt.Wallet(dgt.Client(proxy.url), key)
    assert "may still pay" in raised(dgt.OutcomeUnknown, other.pay, PAYEE, 400, transfer_id="a").reason
    assert raised(dgt.Rejected, other.pay, PAYEE, 400, transfer_id="b").is_final
    node.fund(payer.account, 300)
    client.submit(batch)
    assert other.pay(PAYEE, 400, transfer_id="a").is_repeat


def test_an_attempt_is_over_when_it_has_expired_or_is_finally_rejected(client, proxy, payer):
    batch = hold_back(proxy, payer, 400)
    proxy.faults["/dec"] = iter([changing(time_ms=str(client.now_ms() + 300_000))])
    assert raised(dgt.Rejected, payer.pay, PAYEE, 400, transfer_id="a").is_final
    raised(dgt.OutcomeUnknown, payer.pay, PAYEE, 400, transfer_id="a")
    raised(dgt.Rejected, client.submit, batch)
    assert raised(dgt.Rejected, payer.pay, PAYEE, 400, transfer_id="a").is_final


def test_an_interrupted_attempt_may_pay(proxy, key, payer):
    def token(_url):
        if any(it.body for it in proxy.requests):
            raise KeyboardInterrupt
        return "unused"

    proxy.faults["/batches"] = iter([lambda it: it.reply(503)])
    with pytest.raises(KeyboardInterrupt):
        dgt.Wallet(dgt.Client(proxy.url, token=token), key).pay(PAYEE, 400, transfer_id="a")
    raised(dgt.OutcomeUnknown, payer.pay, PAYEE, 400, transfer_id="a")


def test_an_attempt_that_the_node_refused_cannot_pay(proxy, payer):
    proxy.faults["/batches"] = iter([answering({"error": {"code": 30, "title": "No", "message": "No."}}, 400)])
    raised(dgt.NodeError, payer.pay, PAYEE, 400, transfer_id="a")
    assert raised(dgt.Rejected, payer.pay, PAYEE, 400, transfer_id="a").is_final


def test_a_sole_owners_withdrawal_returns_only_if_the_id_cannot_pay(node, client, proxy, payer):
    batch = hold_back(proxy, payer, 1)
    transfer = payer.withdraw("a")
    assert (transfer.status, transfer.free_from) == ("cancelled", transfer.cancellation.time + timedelta(days=7))
    raised(dgt.Rejected, client.submit, batch)
    assert "cancelled" in str(raised(dgt.TransferIdUsed, payer.pay, PAYEE, 1, transfer_id="a"))

    payment = payer.pay(PAYEE, 1, transfer_id="b")
    assert raised(dgt.AlreadyPaid, payer.withdraw, "b").transfer.execution.transaction_id == payment.transaction_id
    assert "send 1 to" in str(raised(dgt.TransferIdUsed, payer.pay, PAYEE, 2, transfer_id="b"))
    stranger = dgt.Wallet(dgt.Client(proxy.url), dgt.Key.generate(), account=payer.account)
    assert not raised(dgt.Rejected, stranger.withdraw, "c").is_final
    node.run("dec", "govern", payer.account, "--freeze", "--key", "bank.priv")
    assert payer.withdraw("c").status == "cancelled"


def test_a_repeated_withdrawal_finds_the_first(payer):
    assert payer.withdraw("a").cancellation == payer.withdraw("a").cancellation


def test_a_doubtful_answer_leaves_the_outcome_unknown(proxy, payer):
    faults = {
        "HTTP 403": answering({"error": {"code": 129, "title": "No", "message": "No."}}, 403),
        "HTTP 404": lambda request: request.reply(404),
        "malformed": answering({"data": {}}),
        "does not have the block": changing(block_num="0"),
        "another transfer id": changing(id="another"),
        "a later version": changing(status="suspended"),
        "cannot determine the transfer id": changing(status="used", free_ms="9000000000000", cancellation=None),
    }
    for number, (doubt, fault) in enumerate(faults.items()):
        proxy.faults["/dec"] = repeat(fault)
        assert doubt in raised(dgt.OutcomeUnknown, payer.pay, PAYEE, 400, transfer_id=str(number)).reason
        assert doubt in raised(dgt.OutcomeUnknown, payer.withdraw, str(number)).reason


def test_a_checker_does_not_approve_a_price_that_nobody_has_to_pay(owners):
    maker, checker = owners
    maker.approve(PAYEE, 40, transfer_id="sale")
    [pending] = checker.inbox()
    priced = replace(pending.order, verb="token_transfer", token="BOND", price=pending.order.amount)
    with pytest.raises(ValueError, match="without payment"):
        checker.approve_pending(replace(pending, order=priced))


def test_a_hold_that_co_signers_could_not_join_is_not_begun(proxy, owners):
    proxy.faults["/dec"] = iter([lambda request: request.reply(404)])
    raised(dgt.NodeError, owners[0].hold_for, PAYEE, 1, lasts=timedelta(days=1), transfer_id="goods")
    assert list(owners[0].pending()) == []


def test_a_history_that_ends_at_the_base_fails(proxy, payer):
    proxy.faults["/dec"] = iter([answering({"data": [], "paging": {"base": "7"}})])
    with pytest.raises(dgt.Risky, match="up to block 7"):
        list(payer.history())


@pytest.mark.parametrize("status", [403, 404])
def test_a_missing_route_is_never_taken_for_an_unpaid_id(proxy: Any, payer: dgt.Wallet, status: int) -> None:
    payer.pay(PAYEE, 1, transfer_id="a")
    proxy.faults["/dec"] = repeat(lambda request: request.reply(status))
    assert raised(dgt.NodeError, payer.transfer, "a").status == status
    raised(dgt.OutcomeUnknown, payer.pay, PAYEE, 1, transfer_id="a")
    raised(dgt.OutcomeUnknown, payer.withdraw, "a")
