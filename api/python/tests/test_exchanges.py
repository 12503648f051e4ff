"""How many requests and connections a client needs, and what it does when a kept connection ends."""

import gc
import json
import os
import socket
import threading
from concurrent.futures import ThreadPoolExecutor
from contextlib import closing
from itertools import repeat

import cbor2
import pytest
from conftest import Relay, intkey, intkey_address, intkey_batch, intkey_value

import dgt
from dgt import _pool
from dgt._protocol import _ADDRESS


class KeepingRelay(Relay):
    protocol_version = "HTTP/1.1"
    disable_nagle_algorithm = True

    def do_GET(self):
        self.server.routes.append(self.path.partition("?")[0])
        super().do_GET()

    do_POST = do_GET


@pytest.fixture
def proxy(proxy):
    """It keeps its connections open, as a node does. `routes` has the path of each request."""
    proxy.RequestHandlerClass, proxy.routes = KeepingRelay, []
    return proxy


@pytest.fixture
def client(proxy):
    """It has an idle connection to the proxy."""
    with dgt.Client(proxy.url) as client:
        client.network_id()
        proxy.routes.clear()
        yield client


def answering(body, status=200, missing=0):
    return lambda it: it.reply(status, {"Content-Length": len(body) + missing}, body)


def test_only_a_lenient_client_reads_from_a_node_that_is_not_ready(proxy):
    error = {"code": 153, "title": "Fresh Read Unconfirmed", "message": "the node is behind"}
    accepted_stale = []
    is_ready = False

    def respond(request):
        accepts_stale = "stale=true" in request.path
        accepted_stale.append(accepts_stale)
        status, content = (200, {"data": 1}) if is_ready or accepts_stale else (503, {"error": error})
        body = json.dumps(content).encode()
        request.reply(status, {"Content-Length": len(body)} | ({} if is_ready else {"dgt-ready": "false"}), body)

    proxy.faults["/dec"] = repeat(respond)
    with dgt.Client(proxy.url, timeout=1) as strict, pytest.raises(dgt.Unavailable, match="the node is behind"):
        strict.get("/dec")
    assert set(accepted_stale) == {False}

    accepted_stale.clear()
    with dgt.Client(proxy.url, strict=False) as lenient:
        assert lenient.get("/dec")["data"] == 1
        is_ready = True
        lenient.get("/dec")
        lenient.get("/dec")
    assert accepted_stale == [False, True, True, False]


def hang_up(request):
    request.close_connection = True
    request.connection.shutdown(socket.SHUT_RDWR)


def lose_answer(request):
    request.lose_answer()
    hang_up(request)


def still_open(connections):
    return [it for it in connections if it.fileno() >= 0]


def forged(key, name):
    batch = intkey_batch(key, "set", name, 1)
    return dgt.Batch("1" * 128, batch.header, batch.transactions)


def test_one_request_has_the_verdict_and_the_receipt(connections, node, client, proxy, key, name):
    batch = dgt.Batch.sign(key, [intkey(key, "set", name, 0), intkey(key, "inc", name, 1)])
    receipt = client.commit(batch)
    assert receipt.transaction_id == batch.transactions[1].id
    assert cbor2.loads(receipt.changes[intkey_address(name)]) == {name: 1}
    client.submit(last := intkey_batch(key, "inc", name, 1))
    assert "receipts" not in proxy.requests[-1].path
    assert proxy.routes == ["/batches"] * 2
    client.submit(batch)
    assert intkey_value(client, name) == 2
    assert proxy.requests[-1].path.endswith(f"after={last.id}")

    proxy.routes.clear()
    for _ in range(20):
        found = client.call(key, "intkey", "1.0", cbor2.dumps({"Verb": "inc", "Name": name, "Value": 1}))
    node.fund(dgt.account_of(key.public), 2)
    for transfer_id in "ab":
        dgt.Wallet(client, key).pay(dgt.account_of(dgt.Key.generate().public), 1, transfer_id=transfer_id)
    # The second payment asks for the time only if the first one took a second.
    first = [f"/state/{_ADDRESS}"] + ["/simulate", "/batches"] * 20 + ["/names", "/dag", "/batches"]
    assert proxy.routes in ([*first, "/batches"], [*first, "/dag", "/batches"])
    assert found == client.receipt(found["id"])
    assert len(connections) == 1


def test_what_an_answer_lacks_is_asked_for(client, proxy, key, name):
    def routes_of_commit(**faults):
        proxy.routes.clear()
        proxy.faults = {f"/{route}": iter([fault]) for route, fault in faults.items()}
        assert client.commit(batch).transaction_id == batch.transactions[0].id
        return proxy.routes

    def status(**fields):
        return answering(json.dumps({"data": [{"id": batch.id, **fields}]}).encode(), 202)

    batch, plain = intkey_batch(key, "set", name, 1), Relay.forward_without_verdict
    assert routes_of_commit(batches=plain, batch_statuses=plain) == [
        "/batches",
        "/batch_statuses",
        "/find",
        "/receipts",
    ]
    assert routes_of_commit(batches=status(status="PENDING")) == ["/batches", "/batch_statuses"]
    assert routes_of_commit(batches=status(status="UNKNOWN")) == ["/batches", "/batches"]
    assert routes_of_commit(batches=status(status="COMMITTED", block_num="1")) == ["/batches", "/receipts"]
    for wrong in ({"id": "0" * 128}, {"block_num": None}, {"receipts": 7}, {"receipts": [{"id": "0" * 128}]}):
        with pytest.raises(dgt.OutcomeUnknown):
            routes_of_commit(batches=status(**{"status": "COMMITTED", "block_num": "1"} | wrong))


def test_a_short_timeout_still_lets_the_first_node_wait_for_the_commit(proxy, key, name):
    dgt.Client([proxy.url] * 3, timeout=5).submit(intkey_batch(key, "set", name, 1))
    assert proxy.requests[1].path == "/batches?verdict=1"


@pytest.mark.parametrize("status", [401, 403])
def test_a_node_that_refuses_the_token_is_left(node, proxy, status):
    proxy.faults["/blocks"] = repeat(answering(b'{"error": {"code": 136, "title": "No", "message": "No."}}', status))
    client = dgt.Client([proxy.url, node.url])
    with pytest.raises(dgt.NodeError):
        client.get("/blocks")
    assert client.get("/blocks")["data"]


def test_a_connection_that_was_closed_while_idle_is_not_used(connections, client, proxy, key, name):
    hang_up(proxy.requests[-1])
    connections[0].settimeout(30)
    assert connections[0].recv(1, socket.MSG_PEEK) == b""
    with pytest.raises(dgt.NodeError, match="invalid signature"):
        client.submit(forged(key, name))
    assert proxy.routes == ["/batches"]


def test_what_arrives_while_idle_is_no_answer(connections, client, proxy):
    proxy.requests[-1].wfile.write(b"HTTP/1.1 200 OK\r\nContent-Length: 1\r\n\r\n7")
    connections[0].settimeout(30)
    assert connections[0].recv(1, socket.MSG_PEEK)
    assert client.get("/blocks")["data"]


def test_a_node_is_excused_once_for_closing_as_a_request_sets_out(node, proxy, key, name):
    client = dgt.Client([proxy.url, node.url])
    proxy.faults = {"/blocks": iter([hang_up]), "/batches": iter([hang_up])}
    assert client.get("/blocks")["data"]
    client.submit(intkey_batch(key, "set", name, 1))
    assert proxy.routes == ["/status", "/blocks", "/blocks", "/batches", "/batch_statuses", "/batches"]

    proxy.routes.clear()
    proxy.faults = {"/batches": iter([Relay.forward_without_verdict]), "/batch_statuses": iter([hang_up])}
    client.submit(intkey_batch(key, "inc", name, 1))
    assert proxy.routes.count("/batches") == 1

    proxy.routes.clear()
    proxy.faults = {"/batches": repeat(hang_up)}
    client.submit(intkey_batch(key, "inc", name, 1))
    assert proxy.routes.count("/batches") == 2


def test_a_post_on_a_connection_that_then_ends_may_have_arrived(client, proxy, key, name):
    refusal = answering(b'{"error": {"code": 100, "title": "No", "message": "too large"}}', 413)
    proxy.faults = {"/batches": iter([lose_answer, refusal]), "/batch_statuses": repeat(answering(b"", 502))}
    with pytest.raises(dgt.OutcomeUnknown, match="too large"):
        client.submit(intkey_batch(key, "set", name, 1))
    assert intkey_value(client, name) == 1


def test_only_a_whole_success_keeps_its_connection(connections, proxy):
    client = dgt.Client(proxy.url, timeout=1)
    for fault in (answering(b"{}", missing=1), answering(b"<html>"), answering(b"", 404), lambda it: None):
        proxy.faults["/blocks"] = repeat(fault)
        with pytest.raises(dgt.Error):
            client.get("/blocks")
        assert not still_open(connections)
    proxy.faults["/blocks"] = iter([lambda it: it.reply(200, {"Content-Length": 1, "Connection": "close"}, b"7")])
    assert client.get("/blocks") == 7
    assert not still_open(connections)


def test_a_stream_and_a_client_close_their_connections(connections, node):
    with dgt.Client(node.url) as client:
        with closing(client.events()):
            client.get("/blocks")
        gc.collect()
        assert still_open(connections) == [connections[1]]
    assert not still_open(connections)
    client.get("/blocks")
    assert still_open(connections)
    del client
    gc.collect()
    assert not still_open(connections)


def test_idle_connections_are_bounded_in_number_and_time(connections, client, proxy, monkeypatch):
    def echo(request):
        together.wait(30)
        answering(request.path.rpartition("=")[2].encode())(request)

    together = threading.Barrier(20)
    proxy.socket.listen(20)
    proxy.faults["/echo"] = repeat(echo)
    with ThreadPoolExecutor(20) as threads:
        for _ in range(2):
            assert list(threads.map(lambda number: client.get("/echo", {"n": number}), range(20))) == [*range(20)]
    assert (len(connections), len(still_open(connections))) == (24, 16)
    monkeypatch.setattr(_pool, "_IDLE_SECONDS", 0)
    client.get("/blocks")
    assert still_open(connections) == [connections[24]]


@pytest.mark.filterwarnings("ignore:.*fork:DeprecationWarning")
@pytest.mark.parametrize("runs_hooks", [True, False])
def test_a_forked_child_has_connections_of_its_own(connections, node, runs_hooks):
    client = dgt.Client(node.url)
    client.network_id()
    if not runs_hooks:
        _pool._pools.clear()
    if (child := os.fork()) == 0:
        try:
            inherited = len(still_open(connections))
            client.get("/blocks")
            os._exit(int((inherited, len(connections)) != (0 if runs_hooks else 1, 2)))
        finally:
            os._exit(2)
    assert os.waitpid(child, 0)[1] == 0
    client.get("/blocks")
    assert len(connections) == 1
