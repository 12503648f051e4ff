"""With default settings, an id pays once, a checker approves what it saw, and a client signs for its own network."""

import json
from collections.abc import Callable
from datetime import timedelta
from itertools import repeat
from pathlib import Path
from typing import Any

import cbor2
import pytest
from conftest import Node, Relay, run_dgt, started
from test_faults import answering
from test_outcomes import PAYEE, raised
from test_protocol import set_intkey
from test_rejections import owners_of_new_account

import dgt
from dgt._values import milliseconds_of

DAY = timedelta(days=1)


@pytest.fixture
def payer(node: Node, client: dgt.Client, key: dgt.Key) -> dgt.Wallet:
    node.fund(dgt.account_of(key.public), 100)
    return dgt.Wallet(client, key)


def for_verdicts(fault: Callable[[Relay], None]) -> Callable[[Relay], None]:
    """A fault for `/dec` that passes its other routes."""
    return lambda request: fault(request) if "/verdict" in request.path else request.forward()


def test_w1_every_order_uses_its_id_for_ever(payer: dgt.Wallet, name: str) -> None:
    token = name[:12].upper()
    orders: dict[str, Callable[[str], Any]] = {
        "pay": lambda label: payer.pay(PAYEE, 1, transfer_id=label),
        "approve": lambda label: payer.approve(PAYEE, 1, transfer_id=label),
        "deposit": lambda label: payer.hold_for(PAYEE, 1, lasts=DAY, transfer_id=label),
        "release": lambda label: payer.release(payer.account, "deposit", transfer_id=label),
        "define": lambda label: payer.define_token(token, transfer_id=label),
        "mint": lambda label: payer.mint_token(token, 2, to=payer.account, transfer_id=label),
        "give": lambda label: payer.transfer_token(token, 1, to=PAYEE, transfer_id=label),
        "burn": lambda label: payer.burn_token(token, 1, transfer_id=label),
    }
    for transfer_id, give in orders.items():
        first, again, transfer = give(transfer_id), give(transfer_id), payer.transfer(transfer_id)
        assert (transfer.once, transfer.free_from) == (True, None)
        assert (first.is_repeat, first.first_time_ms) == (False, None)
        assert (again.is_repeat, again.first_time_ms) == (True, milliseconds_of(transfer.execution.time))
    assert payer.balance() == 97


def test_w1_on_day_8_only_a_reusable_id_has_lapsed(
    client: dgt.Client, payer: dgt.Wallet, monkeypatch: pytest.MonkeyPatch
) -> None:
    payer.pay(PAYEE, 1, transfer_id="invoice")
    rent = payer.pay(PAYEE, 2, transfer_id="rent", once=False)
    assert payer.pay(PAYEE, 2, transfer_id="rent").is_repeat
    monkeypatch.setattr(client, "_signing_time_ms", lambda: client.now_ms() + 8 * 86_400_000)
    assert payer.pay(PAYEE, 1, transfer_id="invoice").is_repeat
    lapsed = raised(dgt.TransferIdLapsed, payer.pay, PAYEE, 2, transfer_id="rent")
    assert lapsed.transfer.execution.transaction_id == rent.transaction_id
    assert "once=False" in str(lapsed)
    assert not isinstance(lapsed, dgt.TransferIdUsed)
    assert payer.balance() == 97


def test_w1_an_approval_takes_once_from_the_pending_order(node: Node, proxy: Any) -> None:
    maker, checker = owners_of_new_account(node, dgt.Client(proxy.url), 2)
    maker.approve(PAYEE, 1, transfer_id="invoice")
    maker.approve(PAYEE, 1, transfer_id="rent", once=False)
    for pending in list(checker.inbox()):
        assert isinstance(checker.approve_pending(pending), dgt.Done)
        # The maker's `once` alone binds the order, so only the signed header's family and version show the checker's.
        batch = [request.body for request in proxy.requests if request.path.startswith("/batches")][-1]
        assert (b"dec\x22\x031.1" in batch) == (pending.id == "invoice")
    assert (maker.transfer("invoice").once, maker.transfer("rent").once) == (True, False)


def test_w2_a_payment_needs_an_id(payer: dgt.Wallet) -> None:
    with pytest.raises(TypeError, match="transfer_id"):
        payer.pay(PAYEE, 1)
    with pytest.raises(ValueError, match="a transfer id must be"):
        payer.pay(PAYEE, 1, transfer_id=None)
    assert payer.balance() == 100


def test_w4_a_checker_approves_only_what_it_has_seen(node: Node, client: dgt.Client) -> None:
    maker, checker = owners_of_new_account(node, client, 2, coins=1000)
    maker.approve(PAYEE, 10, transfer_id="order")
    [seen] = checker.inbox()
    maker.withdraw("order")
    maker.approve(PAYEE, 990, transfer_id="order")
    raised(dgt.StillPending, checker.approve_pending, seen)

    maker.approve_run("run", [dgt.RunLine(PAYEE, 10, "line")])
    lines = checker.run_lines("run")
    maker.withdraw("run")
    maker.approve_run("run", [dgt.RunLine(PAYEE, 990, "line")])
    with pytest.raises(ValueError, match="run_lines"):
        checker.approve_run("run")
    raised(dgt.RunRefused, checker.approve_run, "run", lines)
    assert maker.balance() == 1000


def test_w5_cancel_succeeds_only_if_the_id_is_void_for_ever(node: Node, client: dgt.Client) -> None:
    maker, first, second = owners_of_new_account(node, client, 3)
    maker.approve(PAYEE, 9, transfer_id="a")
    assert first.withdraw("a").status == "pending"
    raised(dgt.StillPending, first.cancel, "a")
    void = second.cancel("a")
    assert (void.status, void.once, void.free_from) == ("cancelled", True, None)
    raised(dgt.TransferIdUsed, maker.approve, PAYEE, 9, transfer_id="a")
    assert maker.balance() == 100


def test_w7_signing_for_a_remote_url_needs_the_networks_id(
    client: dgt.Client, proxy: Any, payer: dgt.Wallet, key: dgt.Key, name: str
) -> None:
    def sign(message: bytes, _digest: bytes) -> bytes:
        signed.append(message)
        return bytes.fromhex(key.sign(message))

    signed: list[bytes] = []
    # This is the proxy, but the client does not know that.
    url, signer = proxy.url.replace("127.0.0.1", "127.1"), dgt.ExternalKey(key.public, sign)
    dgt.Container(client, name, key).create([dgt.Column("id", "LONG")], ["id"])
    remote = dgt.Client([proxy.url, url])
    wallet, table = dgt.Wallet(remote, signer), dgt.Container(remote, name, signer)
    payload = cbor2.dumps({"Verb": "set", "Name": name, "Value": 1})
    writes: list[Callable[[], object]] = [
        lambda: wallet.pay(PAYEE, 1, transfer_id="a"),
        lambda: wallet.pay_run("run", [dgt.RunLine(PAYEE, 1, "a")]),
        lambda: wallet.hold(1, ("shop", "1.0", b""), transfer_id="a"),
        lambda: wallet.cancel("a"),
        lambda: wallet.withdraw("a"),
        lambda: remote.call(signer, "intkey", "1.0", payload),
        lambda: remote.call(signer, "shop", "1.0", b"", idempotency_key="a"),
        lambda: remote.prepare(signer, "sawtooth_settings", "1.0", b""),
        lambda: dgt.cancel_write(remote, signer, "a"),
        lambda: dgt.enrolment_request(remote, signer, key.public, "ann"),
        lambda: table.put([{"id": 1}]),
        lambda: table.put([{"id": 1}], idempotency_key="a"),
        lambda: table.delete([1]),
        lambda: table.alter(add=[dgt.Column("note", "STRING")]),
        table.drop,
    ]
    for write in writes:
        with pytest.raises(ValueError, match=r"127\.1:.* is not a loopback address.* Pass network_id="):
            write()
    assert (signed, {request.command for request in proxy.requests}) == ([], {"GET"})
    assert dgt.Wallet(dgt.Client(url), key).balance() == 100
    dgt.Wallet(dgt.Client(url, network_id=client.network_id()), signer).pay(PAYEE, 1, transfer_id="a")
    assert payer.balance() == 99


def test_w7_on_loopback_a_client_follows_a_rollback_but_no_other_network(
    node: Node, proxy: Any, key: dgt.Key, tmp_path: Path
) -> None:
    client = dgt.Client(proxy.url)
    with started(tmp_path) as own:
        proxy.target = own.url.removeprefix("http://")
        set_intkey(client, key, "kept")
        first_id, (height, block, _) = client.network_id(), client.position.split(":")
        set_intkey(dgt.Client(own.url), key, "undone")
    run_dgt(tmp_path, "rollback", "--to-height", height, "--to-block", block, "--home", "home")
    with started(tmp_path) as own:
        proxy.target = own.url.removeprefix("http://")
        client.state("0" * 70)
        set_intkey(client, key, "later")
        own_id = client.network_id()
    assert own_id != first_id

    proxy.target = node.url.removeprefix("http://")
    node.fund(dgt.account_of(key.public), 100)
    assert raised(dgt.NodeError, client.state, "0" * 70).code == 150
    proxy.requests.clear()
    wallet = dgt.Wallet(client, key)
    for _ in range(2):
        refusal = str(raised(dgt.OtherNetwork, wallet.pay, PAYEE, 1, transfer_id="a"))
        assert own_id in refusal
        assert client.network_id() in refusal
    assert (wallet.balance(), {request.command for request in proxy.requests}) == (100, {"GET"})


def test_w9_a_payee_is_an_account_and_never_a_name(payer: dgt.Wallet) -> None:
    for name in ("contract:shop", "alpha/teller-7", "alpha"):
        with pytest.raises(ValueError, match="expected an account"):
            payer.pay(name, 1, transfer_id="a")
    assert payer.balance() == 100


def test_the_node_is_asked_only_if_an_order_has_the_id(proxy: Any, payer: dgt.Wallet, key: dgt.Key) -> None:
    def questions() -> list[Any]:
        return [json.loads(request.body) for request in proxy.requests if "/verdict" in request.path]

    wallet = dgt.Wallet(dgt.Client(proxy.url), key)
    wallet.pay(PAYEE, 1, transfer_id="paid")
    wallet.cancel("void")
    raised(dgt.Rejected, wallet.pay, PAYEE, 400, transfer_id="free")
    raised(dgt.TransferIdUsed, wallet.pay, PAYEE, 1, transfer_id="void")
    assert questions() == []
    assert wallet.pay(PAYEE, 1, transfer_id="paid").is_repeat
    [question] = questions()
    assert (question["version"], question["signer"]) == ("1.1", payer.account)

    transfer = dgt.Client(proxy.url).get(f"/dec/accounts/{payer.account}/transfer", {"id": "paid"})["data"]
    # The retries are rejected in later blocks.
    transfer |= {"block_num": "1000000"}
    later = {"verdict": "suspended", "approved": False, "same_order": False, "transfer": transfer}
    for doubt, found in [
        ("'suspended'", later),
        ("pruned", later | {"verdict": "unknown", "reason": "the block is pruned"}),
        ("does not have the block", later | {"verdict": "unused", "transfer": transfer | {"block_num": "0"}}),
    ]:
        proxy.faults["/dec"] = repeat(for_verdicts(answering({"data": found})))
        assert doubt in raised(dgt.OutcomeUnknown, wallet.pay, PAYEE, 1, transfer_id="paid").reason


def test_a_node_without_verdicts_leaves_a_retry_unknown(node: Node, proxy: Any) -> None:
    proxy.faults["/dec"] = repeat(for_verdicts(lambda request: request.reply(404, body=b"404: Not Found")))
    advice = f"{proxy.url} cannot say what this retry means; upgrade that node to 0.7.0, or ask another"
    maker, checker = owners_of_new_account(node, dgt.Client(proxy.url), 2)
    maker.hold_for(PAYEE, 1, lasts=DAY, transfer_id="goods")
    assert advice in str(raised(dgt.OutcomeUnknown, checker.hold_for, PAYEE, 1, lasts=DAY, transfer_id="goods"))
    for owner in (maker, checker):
        owner.approve(PAYEE, 1, transfer_id="a")
    assert advice in str(raised(dgt.OutcomeUnknown, checker.approve, PAYEE, 1, transfer_id="a"))

    upgraded = dgt.Wallet(dgt.Client([proxy.url, node.url]), checker._key, account=checker.account)
    assert upgraded.approve(PAYEE, 1, transfer_id="a").is_repeat
    assert isinstance(upgraded.hold_for(PAYEE, 1, lasts=DAY, transfer_id="goods"), dgt.Done)
