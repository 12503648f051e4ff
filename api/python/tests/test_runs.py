"""A payment run pays each line once, however often it is interrupted."""

import json
from collections.abc import Callable
from dataclasses import replace
from decimal import Decimal, localcontext
from itertools import chain, repeat
from typing import Any
from urllib.request import ProxyHandler, Request, build_opener

import pytest
from conftest import Node, Relay
from test_faults import answering
from test_outcomes import changing, raised
from test_rejections import owners_of_new_account

import dgt

PAYEE = dgt.account_of(dgt.Key.generate().public)


def lines_of(count: int) -> list[dgt.RunLine]:
    return [dgt.RunLine(PAYEE, Decimal("0.10"), f"line-{number}") for number in range(count)]


def after(action: Callable[[], object]) -> Callable[[Relay], None]:
    """Lets something happen between the plan and a post."""

    def fault(request: Relay) -> None:
        action()
        request.forward()

    return fault


def refuse(request: Relay) -> None:
    request.reply(403)


@pytest.fixture
def payer(node: Node, client: dgt.Client, key: dgt.Key) -> dgt.Wallet:
    node.fund(dgt.account_of(key.public), 100)
    return dgt.Wallet(client, key)


@pytest.fixture
def proxied(proxy: Any, key: dgt.Key) -> dgt.Wallet:
    """The payer's wallet, behind the proxy."""
    return dgt.Wallet(dgt.Client(proxy.url), key)


def test_d8_a_run_pays_each_line_exactly_and_once(node: Node, client: dgt.Client, payer: dgt.Wallet) -> None:
    node.fund(payer.account, 100_000_000_000)
    payee = dgt.Wallet(client, dgt.Key.generate())
    lines = [dgt.RunLine(payee.account, Decimal("99999999999.9999999"), "März"), dgt.RunLine(PAYEE, 7, "b")]
    with localcontext() as context:
        context.prec = 3
        outcome = payer.pay_run("run", iter(lines))
    assert (outcome.is_paid, outcome.is_repeat, outcome.count) == (True, False, 2)
    assert (outcome.total, payer.balance()) == (Decimal("100000000006.9999999"), Decimal("93.0000001"))
    node.run("dec", "govern", payer.account, "--freeze", "--key", "bank.priv")
    assert payer.pay_run("run", lines) == replace(outcome, is_repeat=True)
    assert payer.pay(PAYEE, 7, transfer_id="b").is_repeat
    assert (payer.run("run").status, payer.run_lines("run")) == ("paid", lines)
    for [change] in (payee.history(), payee.statement().lines):
        assert (change.change, change.transfer_id, change.run) == (lines[0].amount, "März", "run")


def test_the_id_of_a_paid_run_is_not_called_unpaid(payer: dgt.Wallet) -> None:
    payer.pay_run("run", lines_of(1))
    for stop in (payer.cancel, payer.reject):
        assert raised(dgt.AlreadyPaid, stop, "run").transfer.run.payment is not None
    raised(dgt.TransferIdUsed, payer.pay, PAYEE, 1, transfer_id="run")


def test_lines_that_are_paid_are_left_out(payer: dgt.Wallet) -> None:
    payer.pay_run("first", lines_of(2))
    outcome = payer.pay_run("second", lines_of(3))
    assert (outcome.left_out, outcome.count, outcome.total) == ((0, 1), 1, Decimal("0.1"))
    outcome = payer.pay_run("third", lines_of(3))
    assert (outcome.is_paid, outcome.parts, payer.balance()) == (True, (), Decimal("99.7"))


def test_all_bad_lines_are_reported_and_nothing_is_signed(payer: dgt.Wallet) -> None:
    payer.reject("void")
    bad = [(PAYEE[:-1], 1, "a"), (PAYEE, -1, "b"), (PAYEE, 1, "line-0"), (payer.account, 1, "c"), (PAYEE, 1, "void")]
    lines = [*lines_of(1), *(dgt.RunLine(*line) for line in bad)]
    error = raised(dgt.RunRefused, payer.pay_run, "run", lines)
    faults = {note.index: note.kind for note in error.plan.notes if note.effect == "fault"}
    assert faults == {1: "invalid_account", 2: "invalid_amount", 3: "repeated", 4: "to_payer", 5: "void"}
    assert "lines[5]: " in str(error)
    assert not payer.plan_run("run", lines).payable
    with pytest.raises(TypeError, match=r"lines\[1\]: .* not float"):
        payer.pay_run("run", [*lines_of(1), dgt.RunLine(PAYEE, 0.5, "a")])
    assert (payer.balance(), payer.run("run").status) == (100, "none")


def test_o3_a_list_beyond_the_balance_pays_nobody(payer: dgt.Wallet) -> None:
    plan = raised(dgt.RunRefused, payer.pay_run, "run", lines_of(1001)).plan
    assert ([problem.kind for problem in plan.problems], plan.remaining) == (["balance"], Decimal("100.1"))
    assert payer.balance() == 100


def test_a_checker_approves_all_parts_at_once(node: Node, client: dgt.Client) -> None:
    (maker, checker), lines = owners_of_new_account(node, client, 2), lines_of(501)
    outcome = maker.approve_run("run", lines)
    assert [(part.id, part.approvals, part.needed) for part in outcome.parts] == [("run", 1, 2), ("run.2", 1, 2)]
    assert (outcome.is_paid, maker.approve_run("run", lines).is_repeat) == (False, True)
    raised(dgt.StillPending, maker.pay_run, "run", lines)
    assert "Reject the run instead" in str(raised(dgt.StillPending, maker.withdraw, "run"))
    assert sum(pending.run.total for pending in checker.inbox()) == Decimal("50.1")
    changed = [replace(lines[0], amount=1), *lines[1:]]
    assert "changed" in [it.kind for it in raised(dgt.RunRefused, checker.approve_run, "run", changed).plan.problems]
    assert checker.approve_run("run", checker.run_lines("run")).is_paid
    assert maker.balance() == Decimal("49.9")


def test_a_rejection_voids_the_parts_that_have_not_paid(node: Node, client: dgt.Client) -> None:
    (maker, checker), lines = owners_of_new_account(node, client, 2), lines_of(501)
    maker.approve_run("first", lines)
    assert checker.reject("first", "last month's").status == "cancelled"
    assert [part.state for part in maker.run("first").parts] == ["void", "void"]
    raised(dgt.RunRefused, maker.approve_run, "first", lines)
    raised(dgt.WouldBeRejected, checker.run_lines, "first")

    maker.approve_run("second", lines)
    [listed] = (pending for pending in checker.inbox() if pending.id == "second.2")
    assert [checker.approve_pending(listed).is_repeat for _ in range(2)] == [False, True]
    assert [part.status for part in raised(dgt.PartlyPaid, checker.reject, "second").parts] == ["cancelled", "done"]
    assert maker.balance() == 100 - listed.run.total


def test_a_strangers_rejection_does_not_hide_a_paid_part(
    client: dgt.Client, proxy: Any, payer: dgt.Wallet, proxied: dgt.Wallet
) -> None:
    proxy.faults["/batches"] = iter([Relay.forward, refuse])
    raised(dgt.OutcomeUnknown, proxied.pay_run, "run", lines_of(501))
    raised(dgt.OutcomeUnknown, dgt.Wallet(client, dgt.Key.generate(), account=payer.account).reject, "run")
    assert [part.status for part in raised(dgt.PartlyPaid, payer.reject, "run").parts] == ["done", "cancelled"]


def test_a_checker_signs_only_the_lines_of_the_listed_part(node: Node, client: dgt.Client) -> None:
    maker, checker = owners_of_new_account(node, client, 2)
    maker.approve_run("run", lines_of(1))
    [listed] = checker.inbox()
    maker.withdraw("run")
    maker.approve_run("run", [dgt.RunLine(PAYEE, Decimal("0.1"), "other")])
    assert "differ from the listed order" in str(raised(dgt.WouldBeRejected, checker.approve_pending, listed))
    assert maker.balance() == 100


def test_a_run_whose_lines_are_pruned_needs_the_checkers_own(node: Node, proxy: Any) -> None:
    maker, checker = owners_of_new_account(node, dgt.Client(proxy.url), 2)
    maker.approve_run("run", lines_of(2))
    proxy.faults["/dec"] = repeat(changing(lines=None), 2)
    assert "your own list" in str(raised(dgt.WouldBeRejected, checker.run_lines, "run"))
    assert checker.approve_run("run", lines_of(2)).is_paid


def test_an_interrupted_run_is_unknown_and_continues(proxy: Any, payer: dgt.Wallet, proxied: dgt.Wallet) -> None:
    proxy.faults["/batches"] = iter([Relay.forward, refuse])
    held_back = raised(dgt.OutcomeUnknown, proxied.pay_run, "run", lines_of(501)).batch
    assert (payer.transfer("run").run.parts, payer.run("run").status) == (2, "incomplete")
    # The lost batch arrives just before its repeat.
    proxy.faults["/batches"] = iter([after(lambda: payer._client.submit(held_back))])
    outcome = proxied.pay_run("run", lines_of(501))
    assert (outcome.is_paid, outcome.is_repeat, payer.balance()) == (True, True, Decimal("49.9"))


def test_a_failed_part_does_not_hide_the_paid_ones(proxy: Any, payer: dgt.Wallet, proxied: dgt.Wallet) -> None:
    proxy.faults["/batches"] = iter(
        [Relay.forward, after(lambda: payer.pay(PAYEE, payer.balance(), transfer_id="all"))]
    )
    error = raised(dgt.RunIncomplete, proxied.pay_run, "run", lines_of(501))
    assert (error.paid_parts, error.parts) == (1, 2)
    assert "1 of its 2 parts are already paid" in str(raised(dgt.RunRefused, payer.pay_run, "run", lines_of(501)))


def test_a_line_that_is_paid_meanwhile_is_left_out(proxy: Any, payer: dgt.Wallet, proxied: dgt.Wallet) -> None:
    proxy.faults["/batches"] = iter([after(lambda: payer.pay(PAYEE, Decimal("0.1"), transfer_id="line-1"))])
    assert (proxied.pay_run("run", lines_of(3)).left_out, payer.balance()) == ((1,), Decimal("99.7"))


def test_a_rejected_run_is_final_only_with_a_new_plan(node: Node, proxy: Any) -> None:
    maker, _ = owners_of_new_account(node, dgt.Client(proxy.url), 2)
    error = raised(dgt.Rejected, maker.pay_run, "run", lines_of(1))
    assert (error.code, error.is_final) == ("approvals_missing", True)
    proxy.faults["/dec"] = chain([Relay.forward] * 2, repeat(refuse))
    raised(dgt.OutcomeUnknown, maker.pay_run, "run", lines_of(1))


def test_a_plan_that_does_not_fit_the_lines_is_refused(proxy: Any, payer: dgt.Wallet, proxied: dgt.Wallet) -> None:
    def editing(**fields: object) -> Callable[[Relay], None]:
        def fault(request: Relay) -> None:
            post = Request(f"http://{proxy.target}{request.path}", request.body, {"Content-Type": "application/json"})
            with build_opener(ProxyHandler({})).open(post) as response:
                plan = json.load(response)
            plan["data"]["parts"][0] |= fields
            answering(plan)(request)

        return fault

    other_lines = editing(lines=[0]), editing(lines=[0, 0]), editing(lines=[1, 0], state="paid")
    for fault in (*other_lines, editing(id="other"), editing(parts=2), editing(state="void"), editing(to_sign=False)):
        proxy.faults["/dec"] = iter([fault])
        raised(dgt.BadAnswer, proxied.pay_run, "run", lines_of(2))
    assert payer.balance() == 100


def test_a_checker_does_not_enter_a_withdrawn_run_again(node: Node, proxy: Any) -> None:
    maker, checker = owners_of_new_account(node, dgt.Client(proxy.url), 2)
    maker.approve_run("late", lines_of(2))
    proxy.faults["/batches"] = iter([after(lambda: maker.withdraw("late"))])
    assert raised(dgt.Rejected, checker.approve_run, "late", lines_of(2)).code == "approval_void"
    assert list(maker.pending()) == []
