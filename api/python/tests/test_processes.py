"""A process that forks while its threads use a client, and one that must end while it follows events."""

import asyncio
import os
import signal
import threading
import time
from concurrent.futures import ThreadPoolExecutor
from contextlib import closing
from itertools import repeat

import pytest
from conftest import intkey_address, intkey_batch

import dgt

pytestmark = pytest.mark.filterwarnings("ignore:.*fork:DeprecationWarning")


def fork(action):
    """The id of a child that exits with 0 if the action returns within 20 s."""
    if child := os.fork():
        return child
    try:
        signal.signal(signal.SIGALRM, signal.SIG_DFL)
        signal.alarm(20)
        action()
        os._exit(0)
    finally:
        os._exit(1)


def status_of(child):
    return os.waitpid(child, 0)[1]


def test_a_child_inherits_no_lock_that_is_held(client):
    def see_until_over():
        while not is_over.is_set():
            client.see(client.position)

    client.get("/blocks", {"limit": 1})
    is_over = threading.Event()
    with ThreadPoolExecutor(1) as threads:
        threads.submit(see_until_over)
        # The pause lets the other thread run, so that each fork interrupts it somewhere else.
        children = [time.sleep(0.01) or fork(lambda: client.get("/blocks", {"limit": 1})) for _ in range(10)]
        is_over.set()
    assert [status_of(child) for child in children] == [0] * 10


def test_a_child_waits_for_no_request_of_its_parent(proxy, key, name):
    def hold(request):
        arrived.release()
        is_over.wait(60)
        request.forward()

    arrived, is_over = threading.Semaphore(0), threading.Event()
    proxy.socket.listen(64)
    proxy.faults = {"/blocks": repeat(hold, 32), "/batches": iter([hold])}
    client = dgt.Client(proxy.url, gather=True)
    client.network_id()
    with ThreadPoolExecutor(33) as threads:
        calls = [threads.submit(client.submit, intkey_batch(key, "set", name, 1))]
        calls += [threads.submit(client.get, "/blocks", {"limit": 1}) for _ in range(32)]
        assert all(arrived.acquire(timeout=60) for _ in calls)
        status = status_of(fork(lambda: (client.get("/dag"), client.submit(intkey_batch(key, "set", f"{name}x", 1)))))
        is_over.set()
    assert status == 0
    assert not any(call.exception() for call in calls)


def test_a_child_takes_no_block_from_the_stream_of_its_parent(client, key, name):
    def read_own_block():
        assert intkey_address(name) in next(blocks).changes

    with closing(client.events()) as blocks, ThreadPoolExecutor(1) as threads:
        next(blocks)
        client.submit(intkey_batch(key, "set", name, 1))
        assert status_of(fork(read_own_block)) == 0
        reading = threads.submit(read_own_block)
        client.submit(intkey_batch(key, "set", f"{name}x", 1))
        reading.result(10)


@pytest.mark.parametrize("begin", [lambda client: client.subscribe("*"), dgt.Client.events])
def test_an_asyncio_program_ends_while_no_block_comes(connections, client, begin):
    async def follow():
        with begin(client) as blocks:
            while await asyncio.to_thread(next, blocks, None):
                has_begun.set()

    async def main():
        following = asyncio.create_task(follow())
        await asyncio.wait([following, asyncio.create_task(has_begun.wait())], return_when=asyncio.FIRST_COMPLETED)
        assert not (await asyncio.wait([following], timeout=0.3))[0]
        following.cancel()

    has_begun, began = asyncio.Event(), time.monotonic()
    asyncio.run(main())
    assert time.monotonic() - began < 5
    assert [it.fileno() for it in connections] == [-1]


@pytest.mark.parametrize("fault", [lambda it: it.reply(503, {"Retry-After": "30"}), lambda it: it.rfile.read()])
def test_a_subscription_can_be_closed_while_it_connects(proxy, fault):
    arrived = threading.Event()
    proxy.faults["/events"] = repeat(lambda it: (arrived.set(), fault(it)))
    blocks = dgt.Client(proxy.url).subscribe("*")
    with ThreadPoolExecutor(1) as threads:
        following = threads.submit(list, blocks)
        assert arrived.wait(60)
        blocks.close()
        assert following.result(5) == []
