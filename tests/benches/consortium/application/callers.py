"""The callers of `threads.rs`, in Python. `script.rs` starts them."""

import itertools
import json
import os
import random
import sys
import threading
import time
import traceback
from collections.abc import Callable
from concurrent.futures import ThreadPoolExecutor
from decimal import Decimal

import dgt

ROWS = 4

task = json.loads(sys.argv[1])
key = dgt.Key(bytes.fromhex(task["secret"]), "ed25519")
clients = [dgt.Client(url, network_id=task["network_id"], gather=not task["simulates"]) for url in task["urls"]]
latencies_ms: list[float] = []
lock = threading.Lock()
draws = random.Random(1)
last_arrival = 0.0


def next_call() -> float:
    """When a free caller's next call is due, as in `pace.rs`."""
    global last_arrival
    with lock:
        if task["arrivals"] is None:
            return time.monotonic() + draws.expovariate(1) * float(task["pause_ms"]) / 1e3
        last_arrival += draws.expovariate(task["arrivals"])
        return last_arrival


def prepare(number: int) -> Callable[[int], None]:
    """Creates a caller's rows, and returns the function that makes its call of a turn."""
    client = clients[number % len(clients)]
    wallet, orders = dgt.Wallet(client, key), dgt.Container(client, "orders", key)
    payees = [dgt.account_of(dgt.Key.generate().public) for _ in range(ROWS)]

    def call(turn: int) -> None:
        row, value = f"own-{number}-{turn % ROWS}", f"{turn}.25"
        if task["work"] == "pay":
            wallet.pay(payees[turn % ROWS], 1, transfer_id=f"{number}-{turn}")
        elif task["work"] == "put":
            orders.put([{"id": row, "customer": "Meier", "total": Decimal(value)}])
        else:
            command = {"create": {"id": row}} if turn < ROWS else {"update": {"ids": [row], "value": value}}
            client.call(key, "assets", "1.0", json.dumps(command).encode(), simulate=task["simulates"])

    for turn in range(ROWS):
        call(turn)
    return call


def work(call: Callable[[int], None]) -> None:
    for turn in itertools.count(ROWS):
        due = next_call()
        time.sleep(max(0, due - time.monotonic()))
        call(turn)
        with lock:
            latencies_ms.append((time.monotonic() - due) * 1e3)


def fail(failure: threading.ExceptHookArgs) -> None:
    traceback.print_exception(failure.exc_value)
    os._exit(1)


threading.excepthook = fail
with ThreadPoolExecutor(task["callers"]) as pool:
    callers = list(pool.map(prepare, range(task["callers"])))
last_arrival = time.monotonic()
for caller in callers:
    threading.Thread(target=work, args=[caller], daemon=True).start()
for _ in sys.stdin:
    with lock:
        print(json.dumps(latencies_ms), flush=True)
        latencies_ms.clear()
os._exit(0)
