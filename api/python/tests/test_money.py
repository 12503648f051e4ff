from datetime import datetime, timedelta, timezone
from decimal import Decimal, localcontext
from itertools import repeat

import pytest
from conftest import Node, Relay

import dgt


@pytest.fixture
def payer(node, client, key):
    wallet = dgt.Wallet(client, key)
    node.fund(wallet.account, 100)
    return wallet


@pytest.fixture
def payee(client):
    return dgt.Wallet(client, dgt.Key.generate("secp256k1"))


def test_a_payment_is_exact(node, payer, payee):
    node.fund(payer.account, 100_000_000_000)
    assert (payee.balance(), list(payee.history())) == (0, [])
    amount = Decimal("99999999999.9999999")
    with localcontext() as context:
        context.prec = 3
        payment = payer.pay(payee.account, amount, transfer_id="Miete März")
    assert (payment.payer, payment.payee, payment.amount) == (payer.account, payee.account, amount)
    assert (payer.balance(), payee.balance()) == (Decimal("100.0000001"), amount)
    [entry] = payee.history()
    assert (entry.change, entry.other, entry.transfer_id) == (amount, payer.account, "Miete März")
    for spelling in ("1E-7", "1E+2", "0.100000000000"):
        assert payee.pay(payer.account, Decimal(spelling), transfer_id=spelling).amount == Decimal(spelling)


def test_a_transfer_id_pays_once(node, key, payer, payee):
    first = payer.pay(payee.account, 100, transfer_id="a b")
    payee.pay(payer.account, 1, transfer_id="a b")
    again = payer.pay(payee.account, Decimal("100.0"), transfer_id="a b")
    assert (first.is_repeat, again.is_repeat, again.transaction_id) == (False, True, first.transaction_id)
    with pytest.raises(dgt.TransferIdUsed, match="send 100 to"):
        payer.pay(payee.account, 1, transfer_id="a b")
    node.run("dec", "cancel", "void", "--key", node.key_file(key))
    with pytest.raises(dgt.TransferIdUsed, match="rejected for ever"):
        payer.pay(payee.account, 1, transfer_id="void")
    node.run("dec", "govern", payer.account, "--freeze", "--key", "bank.priv")
    assert payer.pay(payee.account, 100, transfer_id="a b").is_repeat
    assert payee.balance() == 99


def test_a_payment_without_its_receipt_is_unknown(proxy, key, payer, payee):
    proxy.faults["/batches"] = proxy.faults["/batch_statuses"] = repeat(Relay.forward_without_verdict)
    proxy.faults["/receipts"] = repeat(lambda it: it.reply(403))
    with pytest.raises(dgt.OutcomeUnknown, match="receipt"):
        dgt.Wallet(dgt.Client(proxy.url), key).pay(payee.account, 5, transfer_id="a")
    assert payer.pay(payee.account, 5, transfer_id="a").is_repeat
    assert payee.balance() == 5


def test_an_approval_is_no_payment(node, client, key, payee):
    keys = [dgt.Key.generate() for _ in range(2)]
    node.run("dec", "account", "open", "--owners", 2, *(it.public for it in keys), "--key", node.key_file(key))
    first, second = (dgt.Wallet(client, it, account=dgt.account_of(key.public)) for it in keys)
    node.fund(first.account, 10)
    with pytest.raises(dgt.Rejected, match="only 1 of 2 approvals"):
        first.pay(payee.account, 3, transfer_id="a")
    pending = first.approve(payee.account, 3, transfer_id="a")
    assert (type(pending), pending.approvals, pending.needed, payee.balance()) == (dgt.PendingApproval, 1, 2, 0)
    assert second.approve(payee.account, 3, transfer_id="a").amount == payee.balance() == 3
    # The command line approves the same command.
    first.approve(payee.account, Decimal("0.50"), transfer_id="b")
    node.run("dec", "send", payee.account, "0.5", "--by", first.account, "--tid", "b", "--key", node.key_file(keys[1]))
    assert payee.balance() == Decimal("3.5")


def test_bad_payments_move_nothing(key, payer, payee):
    mistyped = payee.account[:-1] + ("1" if payee.account[-1] == "0" else "0")
    for to, amount, error, reason in [
        (payee.account, 0.5, TypeError, "not float"),
        (payee.account, True, TypeError, "not bool"),
        (payee.account, Decimal("NaN"), ValueError, "not finite"),
        (payee.account, Decimal("1e999999999"), ValueError, "out of range"),
        (payee.account, Decimal("1e-8"), dgt.Rejected, "more than 7 decimals"),
        (payee.account, -1, dgt.Rejected, "out of range"),
        (payee.account, 101, dgt.Rejected, "has 100, not 101"),
        (mistyped, 1, ValueError, "checksum"),
        (key.public, 1, ValueError, "checksum"),
        (payer.account, 1, ValueError, "the payee is the payer"),
    ]:
        with pytest.raises(error, match=reason):
            payer.pay(to, amount, transfer_id="a")
    assert payer.balance() == 100


def test_a_statement_lies_between_its_balances(payer, payee):
    for amount in (1, 2, 4, 8):
        payer.pay(payee.account, amount, transfer_id=f"t{amount}")
    _, third, second, _ = payee.history()
    statement = payee.statement(second.time, third.time)
    assert (statement.opening_balance, statement.closing_balance) == (1, 7)
    assert [(line.change, line.transfer_id) for line in statement.lines] == [(2, "t2"), (4, "t4")]
    assert payee.balance(head=statement.closing_block.time) == 7
    assert (payee.statement().opening_balance, payee.statement().closing_balance) == (0, 15)
    with pytest.raises(dgt.Rejected) as rejection:
        payee.pay(payer.account, 16, transfer_id="much")
    assert rejection.value.code == "insufficient_funds"


def test_a_statement_that_ends_just_before_midnight_is_a_doubt(node: Node, payer: dgt.Wallet) -> None:
    strict = dgt.Wallet(dgt.Client(node.url), account=payer.account)
    local = datetime(2999, 12, 31, 23, 59, 59, tzinfo=timezone(timedelta(hours=1)))
    for last in (local, local.replace(second=0), "2999-12-31T23:59:59.000Z"):
        with pytest.raises(dgt.Risky, match="omits the rest of that day"):
            strict.statement(last=last)
    with pytest.warns(dgt.PeriodWarning), pytest.raises(dgt.NodeError, match="code 161"):
        dgt.Wallet(dgt.Client(node.url, strict=False), account=payer.account).statement(last=local)
    for last in (local.date(), local.replace(microsecond=999_000), local.replace(hour=22), "2999-12-31T23:59:59Z"):
        with pytest.raises(dgt.NodeError, match="code 161"):
            strict.statement(last=last)


def test_a_later_retry_may_give_the_same_duration_or_the_same_end(
    payer: dgt.Wallet, payee: dgt.Wallet, client: dgt.Client, monkeypatch: pytest.MonkeyPatch
) -> None:
    def hold(hours: int) -> dgt.Outcome:
        return payer.hold_for(payee.account, 1, lasts=timedelta(hours=hours), transfer_id="goods")

    hold(24)
    monkeypatch.setattr(client, "_signing_time_ms", lambda: client.now_ms() + 3_600_000)
    assert [hold(hours).is_repeat for hours in (24, 23)] == [True, True]
    with pytest.raises(dgt.TransferIdUsed, match="used for something else"):
        hold(22)
