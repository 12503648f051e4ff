"""The callers of `threads.rs`, in Python. `script.rs` starts them."""

import itertools
import json
import os
import sys
import threading
import traceback
from decimal import Decimal

import dgt

ROWS = 4

task = json.loads(sys.argv[1])
key = dgt.Key(bytes.fromhex(task["secret"]), "ed25519")
clients = [dgt.Client(url, gather=not task["simulates"]) for url in task["urls"]]
calls = [0] * task["callers"]


def work(number: int) -> None:
    client = clients[number % len(clients)]
    wallet, orders = dgt.Wallet(client, key), dgt.Container(client, "orders", key)
    payees = [dgt.account_of(dgt.Key.generate().public) for _ in range(ROWS)]
    for turn in itertools.count():
        row, value = f"own-{number}-{turn % ROWS}", f"{turn}.25"
        if task["work"] == "pay":
            wallet.pay(payees[turn % ROWS], 1, transfer_id=f"{number}-{turn}")
        elif task["work"] == "put":
            orders.put([{"id": row, "customer": "Meier", "total": Decimal(value)}])
        else:
            command = {"create": {"id": row}} if turn < ROWS else {"update": {"ids": [row], "value": value}}
            client.call(key, "assets", "1.0", json.dumps(command).encode(), simulate=task["simulates"])
        calls[number] += 1


def fail(failure: threading.ExceptHookArgs) -> None:
    traceback.print_exception(failure.exc_value)
    os._exit(1)


threading.excepthook = fail
for number in range(task["callers"]):
    threading.Thread(target=work, args=[number], daemon=True).start()
for _ in sys.stdin:
    print(sum(calls), flush=True)
os._exit(0)
