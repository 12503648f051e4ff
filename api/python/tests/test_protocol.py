"""Writes need protocol 7. Votes, signed batches, withdrawals and removals do not."""

import base64
import re
import shutil
from collections.abc import Callable, Iterator
from concurrent.futures import ThreadPoolExecutor
from contextlib import contextmanager
from itertools import repeat
from pathlib import Path
from threading import Barrier
from typing import Any

import cbor2
import pytest
from conftest import Node, Relay, intkey_batch, intkey_value, started
from test_faults import answering
from test_outcomes import PAYEE, raised

import dgt
from dgt._protocol import _ADDRESS
from dgt._transactions import _single


@contextmanager
def network_on(protocol: int, node: Node, folder: Path) -> Iterator[tuple[str, dgt.Key]]:
    """The URL and the admin key of a new network."""
    shutil.copytree(node.folder / "home/keys", folder / "home/keys")
    network = (node.folder / "home/etc/network.toml").read_text()
    (folder / "network.toml").write_text(re.sub(r"protocol = \d+", f"protocol = {protocol}", network))
    with started(folder, "--network", "network.toml") as old:
        yield old.url, dgt.Key.load(folder / "home/keys/admin.priv")


def reporting(protocol: int, is_checked: bool = True) -> Callable[[Relay], None]:
    """A fault for `/state` that changes only what a read without `fresh` says about the protocol."""
    setting = _single(1, _single(1, "dgt.protocol") + _single(2, str(protocol)))
    if is_checked:
        setting += _single(1, _single(1, "dgt.protocol.before") + _single(2, str(protocol - 1)))
    answer = answering({"data": base64.b64encode(setting).decode()})
    return lambda request: answer(request) if is_check(request) and "fresh" not in request.path else request.forward()


def is_check(request: Relay) -> bool:
    return request.path.startswith(f"/state/{_ADDRESS}")


def set_intkey(client: dgt.Client, key: dgt.Key, name: str) -> None:
    client.call(key, "intkey", "1.0", cbor2.dumps({"Verb": "set", "Name": name, "Value": 1}))


@pytest.mark.parametrize("protocol", [4, 6])
def test_no_write_is_sent_until_the_members_have_voted(
    node: Node, proxy: Any, tmp_path: Path, key: dgt.Key, protocol: int
) -> None:
    with network_on(protocol, node, tmp_path) as (url, admin):
        proxy.target = url.removeprefix("http://")
        client = dgt.Client(proxy.url)
        wallet, table = dgt.Wallet(client, key), dgt.Container(client, "table", key)
        request = dgt.enrolment_request(client, key, admin.public, "ann")
        writes: list[Callable[[], object]] = [
            lambda: set_intkey(client, key, "a"),
            lambda: client.prepare(key, "intkey", "1.0", b"", simulate=False),
            lambda: client.call(key, "shop", "1.0", b"", idempotency_key="a"),
            lambda: dgt.cancel_write(client, key, "a"),
            lambda: wallet.pay(PAYEE, 1, transfer_id="a"),
            lambda: wallet.pay_run("run", [dgt.RunLine(PAYEE, 1, "a")]),
            lambda: wallet.define_token("TEA", transfer_id="a"),
            lambda: wallet.reject("a"),
            lambda: wallet.cancel("a"),
            lambda: wallet.seal("a"),
            lambda: table.create([dgt.Column("id", "LONG")], ["id"]),
            lambda: table.alter(index=["id"]),
            lambda: table.put([{"id": 1}], if_absent=True),
            lambda: table.delete([1]),
            lambda: dgt.enrol(client, admin, request),
        ]
        missing = [str(number) for number in range(protocol + 1, 8)]
        for write in writes:
            refusal = raised(dgt.Unsupported, write)
            assert f"the network runs {protocol}. Upgrade all nodes" in str(refusal)
            assert "`withdraw` still stops a payment" in str(refusal)
            assert re.findall(r"`dgt proposal create dgt\.protocol=(\d+)`", str(refusal)) == missing
        assert {request.command for request in proxy.requests} == {"GET"}

        client.submit(intkey_batch(key, "set", "signed", 5))
        assert intkey_value(client, "signed") == 5
        for number in missing:
            proposal = _single(1, "dgt.protocol") + _single(2, number) + _single(3, "nonce")
            client.call(admin, "sawtooth_settings", "1.0", b"\x08\x01" + _single(2, proposal))
        set_intkey(client, key, "a")


def test_a_key_of_more_than_64_bytes_needs_protocol_8(node: Node, proxy: Any, tmp_path: Path, key: dgt.Key) -> None:
    with network_on(7, node, tmp_path) as (url, admin):
        proxy.target = url.removeprefix("http://")
        client, short, long = dgt.Client(proxy.url), "ä" * 32, "ä" * 32 + "k"
        table = dgt.Container(client, "events", key)
        table.create([dgt.Column("id", "LONG")], ["id"])
        assert not table.put([{"id": 1}], idempotency_key=short).is_repeat

        proxy.requests.clear()
        writes: list[Callable[[], object]] = [
            lambda: table.put([{"id": 2}], idempotency_key=long),
            lambda: dgt.cancel_write(client, key, long),
        ]
        for write in writes:
            refusal = raised(dgt.Unsupported, write)
            assert (refusal.protocol, refusal.needed) == (7, 8)
            assert "keys of more than 64 bytes need dgt.protocol 8" in str(refusal)
            assert "vote with `dgt proposal create dgt.protocol=8`: see" in str(refusal)
        assert {request.command for request in proxy.requests} == {"GET"}

        proposal = _single(1, "dgt.protocol") + _single(2, "8") + _single(3, "nonce")
        client.call(admin, "sawtooth_settings", "1.0", b"\x08\x01" + _single(2, proposal))
        for text in (long, "k" * 255):
            assert [table.put([{"id": 2}], idempotency_key=text).is_repeat for _ in range(2)] == [False, True]
            assert dgt.write_status(client, key, text).status == "done"


def test_a_user_is_removed_under_protocol_5(node: Node, tmp_path: Path, key: dgt.Key) -> None:
    with network_on(5, node, tmp_path) as (url, admin):
        unchecked = dgt.Client(url)
        unchecked._session.known_protocol = 7
        dgt.enrol(unchecked, admin, dgt.enrolment_request(unchecked, key, admin.public, "ann"))
        change = dgt.remove_user(dgt.Client(url), admin, key.public)
        assert (change.user.removed, change.is_repeat) == (True, False)


def test_a_withdrawal_does_not_read_the_protocol(node: Node, proxy: Any, key: dgt.Key) -> None:
    node.fund(dgt.account_of(key.public), 1)
    assert dgt.Wallet(dgt.Client(proxy.url), key).withdraw("a").status == "cancelled"
    assert not any(map(is_check, proxy.requests))


@pytest.mark.parametrize(("reported", "reads"), [(6, 2), (9, 1)])
def test_a_node_behind_the_vote_and_a_newer_protocol_pass(
    proxy: Any, key: dgt.Key, name: str, reported: int, reads: int
) -> None:
    proxy.faults["/state"] = repeat(reporting(reported))
    set_intkey(dgt.Client(proxy.url), key, name)
    assert sum(map(is_check, proxy.requests)) == reads


def test_a_number_that_no_checked_vote_has_stored_does_not_count(proxy: Any, key: dgt.Key, name: str) -> None:
    proxy.faults["/state"] = repeat(reporting(7, is_checked=False))
    set_intkey(dgt.Client(proxy.url), key, name)
    # Only a number below 7 is confirmed by a second read.
    assert sum(map(is_check, proxy.requests)) == 2


def test_the_protocol_is_read_again_after_a_rollback(proxy: Any, key: dgt.Key, name: str) -> None:
    client = dgt.Client(proxy.url)
    set_intkey(client, key, name)
    height, _, network = (client.position or "").split(":")
    client.see(f"{height}:{'0' * 128}:{network}")
    with pytest.raises(dgt.NodeError, match="not part of this chain"):
        client.state("0" * 70)
    set_intkey(client, key, name[:-1] + "_")
    assert sum(map(is_check, proxy.requests)) == 2


def test_threads_and_views_share_one_read(proxy: Any, key: dgt.Key, name: str) -> None:
    client, start = dgt.Client(proxy.url), Barrier(4)

    def write(number: int) -> None:
        start.wait()
        set_intkey(client, key, f"{name}{number}")

    with ThreadPoolExecutor(4) as threads:
        list(threads.map(write, range(4)))
    set_intkey(client.fresh(), key, name)
    assert sum(map(is_check, proxy.requests)) == 1


def test_a_failed_read_sends_nothing_and_is_not_remembered(proxy: Any, key: dgt.Key, name: str) -> None:
    client = dgt.Client(proxy.url)
    proxy.faults["/state"] = repeat(lambda request: request.reply(404), 2)
    assert raised(dgt.NodeError, set_intkey, client, key, name).status == 404
    assert raised(dgt.OutcomeUnknown, dgt.cancel_write, client, key, "a").batch is None
    assert {request.command for request in proxy.requests} == {"GET"}
    set_intkey(client, key, name)
