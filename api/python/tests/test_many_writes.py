"""What puts and payments read before they post, and how threads share their requests."""

import itertools
import json
import threading
import time
from concurrent.futures import ThreadPoolExecutor

import pytest
from conftest import Relay, intkey_batch

import dgt
from dgt import Column

SECRET = "only for holders"


def count(proxy, route):
    return sum(request.path.startswith(route) for request in proxy.requests)


def texts(*names, private=()):
    return [Column(name, "STRING", private=name in private) for name in names]


def test_a_put_follows_each_change_of_its_container(proxy, client, key, name):
    owned = dgt.Container(client, name, key)
    table = dgt.Container(dgt.Client(proxy.url, gather=True), name, key)

    def put_and_get():
        row = {"id": "1", "a": "in a", "b": "in b"}
        table.put([row])
        assert owned.get("1") == row

    owned.create(texts("id", "a", "b"), ["id"])
    put_and_get()
    for old, new in [("a", "c"), ("b", "a"), ("c", "b")]:
        owned.alter(rename={old: new})
    put_and_get()
    owned.drop()
    owned.create(texts("a", "id", "b"), ["id"])
    put_and_get()
    owned.drop()
    owned.create(texts("a", "id", "b", private=["b"]), ["id"])
    # This node holds no private values, so it must not even see them.
    with pytest.raises(dgt.NodeError):
        table.put([{"id": "1", "a": "in a", "b": SECRET}])
    assert not any(SECRET.encode() in request.body for request in proxy.requests)


def test_a_put_takes_no_definition_that_was_read_before_it_began(proxy, client, key, name):
    has_read, may_answer = threading.Event(), threading.Event()

    def answer_late(request):
        request.forward(lambda passed: has_read.set() or may_answer.wait(60))

    owned = dgt.Container(client, name, key)
    owned.create(texts("id", "a", "b"), ["id"])
    table = dgt.Container(dgt.Client(proxy.url, gather=True), name, key)
    proxy.faults["/containers"] = iter([answer_late])
    with ThreadPoolExecutor(2) as threads:
        first = threads.submit(table.put, [{"id": "1"}])
        assert has_read.wait(60)
        owned.alter(rename={"a": "c"})
        owned.alter(rename={"b": "a"})
        second = threads.submit(table.put, [{"id": "2", "a": "in a"}])
        try:
            second.result(30)
        finally:
            may_answer.set()
        first.result()
    assert owned.get("2") == {"id": "2", "a": "in a", "c": None}


def test_threads_share_the_definition_and_its_error(proxy, client, key, name):
    proxy.socket.listen(128)
    table, together = dgt.Container(dgt.Client(proxy.url, gather=True), name, key), threading.Barrier(32)

    def put(number):
        together.wait(60)
        try:
            return table.put([{"id": str(number)}])
        except dgt.NodeError as error:
            return error.code

    with ThreadPoolExecutor(32) as threads:
        assert list(threads.map(put, range(32))) == [121] * 32
        dgt.Container(client, name, key).create(texts("id"), ["id"])
        proxy.requests.clear()
        assert list(threads.map(put, range(96))) == [None] * 96
    assert len(list(dgt.Container(client, name).rows())) == 96
    assert count(proxy, "/containers") < 48
    assert count(proxy, "/dag") < 48


def test_the_time_is_remembered_only_while_it_is_the_clock(node, proxy, key):
    def pay(amount=1):
        wallet.pay(payee, amount, transfer_id=str(next(numbers)))

    def reads_of(action):
        before = count(proxy, "/dag")
        action()
        return count(proxy, "/dag") - before

    def ahead(request):
        body = json.dumps({"data": [{"time_ms": str(time.time_ns() // 1_000_000 + 60_000)}]}).encode()
        request.reply(200, {"content-length": len(body)}, body)

    client, numbers = dgt.Client(proxy.url), itertools.count()
    wallet, payee = dgt.Wallet(client, key), dgt.account_of(dgt.Key.generate().public)
    node.fund(wallet.account, 100)
    assert reads_of(lambda: [pay() for _ in range(20)]) < 10
    assert reads_of(lambda: wallet.withdraw("never")) == 1
    with pytest.raises(dgt.Rejected):
        pay(1000)
    assert reads_of(pay) == 1

    proxy.faults["/dag"] = itertools.repeat(ahead)
    client.now_ms()
    assert reads_of(lambda: [pay() for _ in range(3)]) == 3


def test_a_call_does_not_wait_for_the_verdicts_of_earlier_posts(proxy, key, name):
    arrived, is_over, delays = threading.Semaphore(0), threading.Event(), []

    def hold(request):
        arrived.release()
        is_over.wait(60)
        Relay.forward(request)

    proxy.faults["/batches"] = itertools.repeat(hold)
    busy = dgt.Client(proxy.url, gather=True)
    with ThreadPoolExecutor(8) as threads:
        calls = []
        for number in range(8):
            began = time.monotonic()
            calls.append(threads.submit(busy.submit, intkey_batch(key, "set", f"{name}{number}", 1)))
            assert arrived.acquire(timeout=60)
            delays.append(time.monotonic() - began)
        is_over.set()
    assert [call.result() for call in calls] == [None] * 8
    assert min(delays[1:]) < 0.2


def test_a_refused_token_fails_only_the_read_of_its_own_thread(proxy, client, key, name):
    refusals = iter([lambda it: it.reply(401, {"content-length": 0})] * 4)
    dgt.Container(client, name, key).create(texts("id"), ["id"])
    proxy.socket.listen(128)
    proxy.faults["/containers"] = refusals
    table, together = dgt.Container(dgt.Client(proxy.url, gather=True), name, key), threading.Barrier(32)

    def put(number):
        together.wait(60)
        table.put([{"id": str(number)}])

    with ThreadPoolExecutor(32) as threads:
        calls = [threads.submit(put, number) for number in range(32)]
    assert sum(call.exception() is not None for call in calls) == 4


def test_calls_gather_while_no_connection_is_free(proxy, key, name):
    def slowly(request):
        # The node stands for one whose commits take this long.
        time.sleep(0.2)
        request.forward()

    def submit(number):
        time.sleep(0.02 * number)
        busy.submit(intkey_batch(key, "set", f"{name}{number}", 1))

    proxy.faults["/batches"] = itertools.repeat(slowly)
    busy = dgt.Client(proxy.url, gather=True, connections=1)
    with ThreadPoolExecutor(10) as threads:
        list(threads.map(submit, range(10)))
    assert count(proxy, "/batches") <= 4
