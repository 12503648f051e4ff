"""The worker processes of a back end. Each has a burst, keeps its connections, and then commits a batch.

Usage: workers.py URL COUNT. It prints JSON.
"""

import hashlib
import json
import multiprocessing
import secrets
import sys
import time
from concurrent.futures import ThreadPoolExecutor
from http.client import HTTPConnection
from multiprocessing.synchronize import Barrier

import cbor2

import dgt

BURST = 16
url, count = sys.argv[1], int(sys.argv[2])


def work(together: Barrier) -> None:
    client, key, name = dgt.Client(url), dgt.Key.generate(), secrets.token_hex(8)
    # Each request takes a second, as a write can, so each thread needs a connection.
    query = {"id": secrets.token_hex(64), "wait": 1}
    with ThreadPoolExecutor(BURST) as threads:
        list(threads.map(lambda _: client.get("/batch_statuses", query), range(BURST)))
    together.wait(120)
    addresses = ["1cf126" + hashlib.sha512(name.encode()).hexdigest()[-64:]]
    payload = cbor2.dumps({"Verb": "set", "Name": name, "Value": 1})
    transaction = dgt.Transaction.sign(
        key, "intkey", "1.0", payload, inputs=addresses, outputs=addresses
    )
    client.submit(dgt.Batch.sign(key, [transaction]))
    together.wait(120)


def seconds_of_health_check() -> float:
    began = time.monotonic()
    connection = HTTPConnection(url.removeprefix("http://"), timeout=120)
    connection.request("GET", "/healthz")
    assert connection.getresponse().status == 200
    connection.close()
    return time.monotonic() - began


forking, began = multiprocessing.get_context("fork"), time.monotonic()
together = forking.Barrier(count)
workers = [
    forking.Process(target=work, args=[together], daemon=True) for _ in range(count)
]
for worker in workers:
    worker.start()
checks = []
for worker in workers:
    while worker.is_alive():
        checks.append(seconds_of_health_check())
        worker.join(0.1)
served = sum(worker.exitcode == 0 for worker in workers)
seconds = time.monotonic() - began
print(json.dumps({"served": served, "seconds": seconds, "slowest_check": max(checks)}))
