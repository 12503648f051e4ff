import hashlib
import json
from collections.abc import Iterator
from typing import Any

import pytest
from conftest import COIN, Node, Relay, intkey, started
from test_contracts import ECHO, routes

import dgt

AS_ADMIN = ("--key", "home/keys/admin.priv")


@pytest.fixture(scope="module")
def node(tmp_path_factory: pytest.TempPathFactory) -> Iterator[Node]:
    """Its member alpha has replaced its admin key by later.priv. The contract echo takes calls for roles."""
    with started(tmp_path_factory.mktemp("members")) as node:
        for name in ("bank", "consortium"):
            dgt.Key.generate().save(node.folder / f"{name}.priv")
        (node.folder / "coin.toml").write_text(COIN)
        node.run("dec", "emission", "coin.toml", *AS_ADMIN)
        node.run("member", "set", "alpha", "--no-nodes", *AS_ADMIN)
        dgt.Client(node.url).call(dgt.Key.generate(), "dgt_code", "1.0", ECHO)
        echo = {"code": [hashlib.sha256(ECHO).hexdigest()], "versions": ["1.0"], "writes": ["ec0000"]}
        node.run("proposal", "create", f"dgt.contract.echo={json.dumps(echo | {'roles': True})}", *AS_ADMIN)
        node.run("member", "replace-key", "later.priv", *AS_ADMIN)
        yield node


def enrol(node: Node, request: str, *options: str) -> None:
    (node.folder / "request").write_text(request)
    node.run("member", "enrol", "request", *options, "--key", "later.priv")


def test_a_request_is_that_of_the_command_also_after_a_removal(node: Node, client: dgt.Client, key: dgt.Key) -> None:
    later = dgt.Key.load(node.folder / "later.priv").public
    for member in ("alpha", later):
        request = dgt.enrolment_request(client, key, member, "desk")
        assert f"{request}\n" == node.run("member", "request", "alpha", "desk", "--key", node.key_file(key))
        enrol(node, request, "--force")
        node.run("member", "remove", "desk", "--key", "later.priv")
    with pytest.raises(ValueError, match=r"names \['alpha'\]"):
        dgt.enrolment_request(client, key, "Alpha", "desk")
    with pytest.raises(ValueError, match="a label"):
        dgt.enrolment_request(client, key, "alpha", "two words")


def test_a_role_pays_writes_and_calls(node: Node, client: dgt.Client, key: dgt.Key) -> None:
    treasurer = dgt.act_as(client, key, "alpha", "treasurer")
    with pytest.raises(dgt.WouldBeRejected, match="with the role treasurer"):
        client.call(treasurer, "echo", "1.0", b"1")
    enrol(node, dgt.enrolment_request(client, key, "alpha", "officer"), "--role", "treasurer")
    node.fund("member:alpha:treasurer", 50)

    wallet = dgt.Wallet(client, treasurer)
    assert wallet.account == dgt.account_of(dgt.role_key(client, "alpha", "treasurer"))
    assert [wallet.pay(dgt.account_of(key.public), 5, transfer_id="a").is_repeat for _ in range(2)] == [False, True]
    wallet.hold(10, ("echo", "1.0", b"1"), transfer_id="b")
    assert (wallet.balance(), dgt.Wallet(client, key).balance()) == (35, 5)

    table = dgt.Container(client, "treasury", treasurer)
    table.create([dgt.Column("id", "LONG")], ["id"])
    table.put([{"id": 1}], if_absent=True)
    assert (table.definition().owner, list(table.rows())) == (treasurer.role_key, [{"id": 1}])
    for simulate in (True, False):
        called = client.call(treasurer, "echo", "1.0", b"1", simulate=simulate)["id"]
        assert f"@{treasurer.member}.treasurer:" in client.get(f"/transactions/{called}")["data"]["header"]["nonce"]
    with pytest.raises(ValueError, match="needs network"):
        intkey(treasurer, "set", "a", 1)
    with pytest.raises(ValueError, match="a role"):
        dgt.role_key(client, "alpha", "Treasurer")


def test_a_hold_is_made_once_and_only_with_its_call(node: Node, proxy: Any, key: dgt.Key) -> None:
    wallet, call = dgt.Wallet(dgt.Client(proxy.url), key), ("echo", "1.0", b'"order"')
    node.fund(wallet.account, 50)
    with pytest.raises(dgt.Rejected, match="Contract echo failed"):
        wallet.hold(40, ("echo", "1.0", bytes(70_000)), transfer_id="order")
    proxy.faults["/batches"] = iter([Relay.lose_answer])
    first, second = (wallet.hold(40, call, transfer_id="order") for _ in range(2))
    assert (first.is_repeat, first.receipt.data) == (False, [b'"order"'])
    assert (second.is_repeat, second.transaction_id, wallet.balance()) == (True, first.transaction_id, 10)
    with pytest.raises(dgt.TransferIdUsed):
        wallet.hold(1, call, transfer_id="order")
    client = dgt.Client(node.url)
    [hold] = client.get(f"/dec/accounts/{wallet.account}")["data"]["holds"]
    contract = dgt.account_of(client.contracts()["echo"]["key"])
    assert (hold["name"], hold["payee"], hold["arbiter"]) == ("order", contract, contract)
    assert wallet.transfer("order").once


def test_a_later_admin_key_has_the_account_of_the_id(node: Node, proxy: Any, key: dgt.Key) -> None:
    client, later = dgt.Client(proxy.url), dgt.Key.load(node.folder / "later.priv")
    account = dgt.account_of((node.folder / "home/keys/admin.pub").read_text().strip())
    node.fund(account, 3)
    for transfer_id in ("a", "b"):
        assert dgt.Wallet(client, later).pay(dgt.account_of(key.public), 1, transfer_id=transfer_id).payer == account
    assert (dgt.Wallet(client, later).balance(), len(routes(proxy, "/names"))) == (1, 1)
    proxy.faults["/names"] = iter([lambda it: it.reply(404)])
    assert dgt.Wallet(dgt.Client(proxy.url, strict=False), key).balance() == 2


def test_a_strict_client_does_not_guess_the_account_of_a_key(node: Node, proxy: Any) -> None:
    proxy.faults["/names"] = iter([lambda request: request.reply(403)])
    wallet = dgt.Wallet(dgt.Client(proxy.url), dgt.Key.load(node.folder / "later.priv"))
    with pytest.raises(dgt.Risky, match="later admin key"):
        wallet.balance()


def test_a_search_for_a_label_that_is_cut_short_is_reported(
    node: Node, client: dgt.Client, key: dgt.Key, monkeypatch: pytest.MonkeyPatch
) -> None:
    admin = dgt.Key.load(node.folder / "later.priv")
    dgt.enrol(client, admin, dgt.enrolment_request(client, dgt.Key.generate(), "alpha", "twin"))
    monkeypatch.setattr(dgt._users, "_SEARCHED_USERS", 0)
    request = dgt.enrolment_request(client, key, "alpha", "twin")
    with pytest.raises(dgt.Risky, match="users were searched"):
        dgt.enrol(client, admin, request)
    with pytest.warns(dgt.UncheckedWarning, match="users were searched") as caught:
        dgt.enrol(dgt.Client(node.url, strict=False), admin, request)
    assert caught[0].filename == __file__
