"""What counts against a call's time, and the ways to a node that the shared scenarios cannot stage."""

import json
import socket
import time
from concurrent.futures import ThreadPoolExecutor
from itertools import repeat
from urllib.parse import urlsplit

import pytest
from conftest import Relay, intkey_batch

import dgt


def test_waiting_for_a_turn_costs_no_time_while_others_succeed(proxy):
    def slow(request):
        if request.path not in arrived:
            arrived.add(request.path)
            under_way.add(request.path)
            counts.append(len(under_way))
        time.sleep(0.4)
        under_way.discard(request.path)
        request.reply(200, body=b"7")

    # A hedged request counts once, even if its copy arrives after the answer.
    arrived, under_way, counts = set(), set(), []
    proxy.socket.listen(256)
    proxy.faults["/slow"] = repeat(slow)
    client = dgt.Client(proxy.url, timeout=3, connections=34)
    client.network_id()
    with ThreadPoolExecutor(320) as threads:
        assert list(threads.map(client.get, [f"/slow/{at}" for at in range(320)])) == [7] * 320
    assert max(counts) <= 32


def test_a_silent_node_ends_the_calls_that_wait_for_a_turn(proxy):
    proxy.socket.listen(256)
    proxy.faults["/silent"] = repeat(lambda it: it.rfile.read())
    client, began = dgt.Client(proxy.url, timeout=1, connections=34), time.monotonic()
    with ThreadPoolExecutor(256) as threads:
        calls = [threads.submit(client.get, "/silent") for _ in range(256)]
    assert {type(call.exception()) for call in calls} == {dgt.Unavailable}
    assert time.monotonic() - began < 6


def test_an_upload_that_moves_outlasts_the_timeout(proxy, key):
    class SlowReader(Relay):
        def do_POST(self):
            for left in range(int(self.headers["Content-Length"]), 0, -(1 << 17)):
                self.rfile.read(min(left, 1 << 17))
                time.sleep(0.1)
            status = {"id": batch.id, "status": "COMMITTED", "block_num": "1"}
            self.reply(202, body=json.dumps({"data": [status]}).encode())

    batch = dgt.Batch.sign(key, [dgt.Transaction.sign(key, "a", "1", bytes(4 << 20), inputs=[], outputs=[])])
    proxy.RequestHandlerClass = SlowReader
    proxy.socket.setsockopt(socket.SOL_SOCKET, socket.SO_RCVBUF, 1 << 16)
    began = time.monotonic()
    dgt.Client(proxy.url, timeout=2).submit(batch)
    assert time.monotonic() - began > 3


def test_a_transfer_that_stands_still_is_repeated(proxy, monkeypatch, caplog):
    monkeypatch.setattr("dgt._wire._STALL_SECONDS", 0.5)
    proxy.faults["/blocks"] = iter([lambda it: (it.reply(200, {"Content-Length": 9}, b"{"), it.rfile.read())])
    assert dgt.Client(proxy.url).get("/blocks")["data"]
    assert f"{proxy.url} has gone silent" in caplog.text


def test_a_dead_first_address_costs_little(node, monkeypatch):
    # A listener whose queue is full drops further attempts, as a dead host does.
    with socket.create_server(("127.0.0.1", 0), backlog=0) as full, socket.create_connection(full.getsockname()):
        addresses = [full.getsockname(), ("127.0.0.1", urlsplit(node.url).port)]
        found = [(socket.AF_INET, socket.SOCK_STREAM, 0, "", address) for address in addresses]
        monkeypatch.setattr(socket, "getaddrinfo", lambda *_, **__: list(found))
        began = time.monotonic()
        assert dgt.Client("http://localhost").network_id()
        assert time.monotonic() - began < 4


def test_a_batch_that_never_left_has_an_unknown_outcome(closed_url, key, name):
    with pytest.raises(dgt.OutcomeUnknown, match="refused"):
        dgt.Client(closed_url, timeout=0.3).submit(intkey_batch(key, "set", name, 1))


def test_names_are_asked_in_lists_that_a_proxy_passes(proxy):
    proxy.faults["/names"] = repeat(lambda it: it.reply(414) if len(it.path) > 1200 else it.forward())
    client, keys = dgt.Client(proxy.url), [dgt.Key.generate().public for _ in range(60)]
    for _ in range(2):
        assert client.names(keys) == {}
    paths = [it.path for it in proxy.requests]
    assert len([path for path in paths if len(path) > 1200]) == 2
    assert all(sum(key in path for path in paths if len(path) <= 1200) == 2 for key in keys)


def test_a_read_may_say_that_it_need_not_be_fresh(proxy):
    for fresh in (True, "True", False, "False"):
        assert dgt.Client(proxy.url).get("/blocks", {"fresh": fresh})["data"]
        assert ("fresh" in proxy.requests[-1].path) == (str(fresh) == "True")


def test_a_proxy_that_fails_says_nothing_about_a_key(proxy, key):
    proxy.faults["/names"] = iter([lambda it: it.reply(400)])
    with pytest.raises(dgt.NodeError, match="HTTP 400"):
        dgt.id_of(dgt.Client(proxy.url), key.public)
