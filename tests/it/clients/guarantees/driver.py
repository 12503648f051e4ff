"""Runs the Python library for drivers.rs: one order per line, and one answer for each."""

import hashlib
import http.client
import json
import queue
import secrets
import sys
import threading
import time
import warnings
from collections.abc import Iterable
from concurrent.futures import ThreadPoolExecutor
from contextlib import closing, suppress
from pathlib import Path

import cbor2
from keyed import driver as keyed
from office import driver as office

import dgt

options = json.loads(sys.argv[1])
urls, token, timeout_ms = options["urls"], options["token"], options["timeout_ms"]
service = options["key_service"]


def sign_at_service(_: bytes, digest: bytes) -> bytes:
    address = service["url"].removeprefix("http://")
    with closing(http.client.HTTPConnection(address)) as connection:
        connection.request("GET", f"/{digest.hex()}")
        response = connection.getresponse()
        if response.status != 200:
            raise RuntimeError(response.read().decode())
        return response.read()


if service:
    key = dgt.ExternalKey(bytes.fromhex(service["public_key"]), sign_at_service)
else:
    key = dgt.Key.load(options["key_file"])

if options["days_ahead"]:
    # Under faketime, either `time.sleep` fails or the timeouts of locks never end.
    real_time_ns = time.time_ns
    time.time_ns = lambda: real_time_ns() + options["days_ahead"] * 86_400 * 10**9


def connect(gather: bool = False) -> dgt.Client:
    timeout = timeout_ms / 1000 if timeout_ms else None
    bound = {"connections": options["connections"]} if options["connections"] else {}
    return dgt.Client(
        urls,
        token=token and {urls[0]: token},
        timeout=timeout,
        gather=gather,
        network_id=options["network_id"],
        **bound,
    )


client = connect()
# The pending orders that were checked, by their transfer ids.
checked: dict[str, dgt.PendingOrder] = {}


def new_batch() -> dgt.Batch:
    name = secrets.token_hex(8)
    addresses = ["1cf126" + hashlib.sha512(name.encode()).hexdigest()[-64:]]
    payload = cbor2.dumps({"Verb": "set", "Name": name, "Value": 1})
    transaction = dgt.Transaction.sign(
        key, "intkey", "1.0", payload, inputs=addresses, outputs=addresses
    )
    return dgt.Batch.sign(key, [transaction])


def many(order: dict) -> int:
    shared = connect(gather=True) if order.get("gather") else client
    together = threading.Barrier(order["count"])

    def call(_: int) -> object:
        together.wait()
        return perform(order["each"], shared)

    with ThreadPoolExecutor(order["count"]) as threads:
        return len(list(threads.map(call, range(order["count"]))))


def wait_in_vain() -> None:
    with suppress(dgt.Error):
        client.wait(secrets.token_hex(64))


def poll_in_vain() -> None:
    with suppress(dgt.Error):
        client.get("/batch_statuses", {"id": secrets.token_hex(64), "wait": 30})


def idle(order: dict) -> None:
    blocks = client.subscribe("*") if order["stream"] == "events" else client.events()
    with ThreadPoolExecutor(1) as threads:
        following = threads.submit(list, blocks)
        time.sleep(order["ms"] / 1000)
        blocks.close()
        following.result()


def perform(order, client=client):
    reader = client.fresh() if order.get("fresh") else client
    table = dgt.Container(reader, order.get("table", "plain"), key)
    version = order.get("version")
    match order["op"]:
        case "get":
            return (table.get(order["key"]) or {"v": 0})["v"]
        case "get_version":
            row = table.get(order["key"], version=True)
            return [row.get("v"), row["_version"]] if row else [0, None]
        case "put":
            row = {"id": order["key"], "v": order["v"]} | (
                {"_version": version} if version else {}
            )
            return table.put(
                [row],
                **({"if_absent": True} if "version" in order and not version else {}),
            )
        case "delete":
            return table.delete([order["key"]], if_versions=[version], erase=True)
        case "sql":
            return (
                reader.query("SELECT v FROM plain WHERE id = ?", [order["key"]]).rows
                or [[0]]
            )[0][0]
        case "state":
            return reader.state("ab" * 35)
        case "id_of":
            dgt.id_of(client, key.public)
            return None
        case "post":
            large = dgt.Transaction.sign(
                key, "intkey", "1.0", bytes(order["bytes"]), inputs=[], outputs=[]
            )
            return client.submit(dgt.Batch.sign(key, [large]))
        case "event":
            next(client.subscribe("*"))
            return None
        case "follow":
            said = queue.Queue()
            warnings.showwarning = lambda message, *_: said.put(str(message))
            threading.Thread(
                target=next,
                args=[client.subscribe("*", after=order["after"])],
                daemon=True,
            ).start()
            return said.get(timeout=10)
        case "commit":
            return client.submit(new_batch())
        case "call":
            payload = {"Verb": order["verb"], "Name": order["name"], "Value": 1}
            client.call(key, "intkey", "1.0", cbor2.dumps(payload))
            return None
        case "many":
            return many(order)
        case "begin_waits":
            for _ in range(order["count"]):
                for wait in (poll_in_vain, wait_in_vain):
                    threading.Thread(target=wait, daemon=True).start()
            return time.sleep(1)
        case "idle":
            return idle(order)
        case "see":
            return client.see(order["position"])


def use_wallet(order):
    if "do" in order:
        return office.perform(client, key, Path(options["key_file"]).parent, order)
    wallet = dgt.Wallet(client, key, account=order.get("account"))
    if order["op"] == "transfer":
        transfer = wallet.transfer(order["id"])
        reasons = [rejection.reason or "" for rejection in transfer.rejections]
        return {"ok": transfer.status, "once": transfer.once, "list": reasons}
    if order["op"] == "reject":
        wallet.reject(order["id"], order.get("reason"))
        return {"ok": "void"}
    if order["op"] == "seal":
        wallet.seal(order["id"])
        return {"ok": "sealed"}
    if order["op"].endswith("run"):
        return use_run(wallet, order)
    if order["op"] == "cancel":
        wallet.cancel(order["id"])
        return {"ok": "cancelled"}
    if order["op"] == "withdraw":
        wallet.withdraw(order["id"])
        return {"ok": "withdrawn"}
    if order["op"] == "check":
        checked[order["id"]] = wallet.transfer(order["id"]).pending
        return {"ok": "checked"}
    if order["op"] == "approve_checked":
        outcome = wallet.approve_pending(checked[order["id"]])
    else:
        send = wallet.pay if order["op"] == "pay" else wallet.approve
        once = {"once": order["once"]} if "once" in order else {}
        outcome = send(order["to"], order["amount"], transfer_id=order["id"], **once)
    if isinstance(outcome, dgt.PendingApproval):
        return {"ok": "pending", "tally": f"{outcome.approvals} of {outcome.needed}"}
    return {
        "ok": "paid",
        "is_repeat": outcome.is_repeat,
        "first_time_ms": outcome.first_time_ms,
        "transaction": outcome.transaction_id,
    }


def use_run(wallet: dgt.Wallet, order: dict) -> dict:
    if order["op"] == "run":
        parts = [part.transfer for part in wallet.run(order["id"]).parts]
        return {"ok": "run", "list": [f"{part.id} {part.status}" for part in parts]}
    lines = order.get("lines") and [dgt.RunLine(**line) for line in order["lines"]]
    if order["op"] == "plan_run":
        plan = wallet.plan_run(order["id"], lines)
        return {
            "ok": "planned",
            "list": findings(plan, plan.notes),
            "parts": len(plan.parts),
        }
    if order["op"] == "approve_listed_run":
        lines = wallet.run_lines(order["id"])
    give = wallet.pay_run if order["op"] == "pay_run" else wallet.approve_run
    outcome = give(order["id"], lines)
    if outcome.is_paid:
        return {"ok": "paid"}
    part = next(part for part in outcome.parts if not part.is_paid)
    return {"ok": "pending", "tally": f"{part.approvals} of {part.needed}"}


def findings(plan: dgt.RunPlan, notes: Iterable[dgt.LineNote]) -> list[str]:
    kinds = [problem.kind for problem in plan.problems]
    return [f"{note.index} {note.kind}" for note in notes] + kinds


def answer_about_money(order):
    """See wallets.rs."""
    try:
        return use_wallet(order)
    except dgt.StillPending as error:
        pending = error.transfer.pending
        tally = f"{len(pending.approved_by)} of {pending.needed}"
        return {
            "error": "not paid" if error.is_final else "still pending",
            "tally": tally,
            "text": str(error),
        }
    except dgt.Rejected as error:
        return {
            "error": "not paid" if error.is_final else "rejected",
            "text": str(error),
        }
    except dgt.AlreadyPaid as error:
        return {"error": "too late", "text": str(error)}
    except dgt.RunRefused as error:
        faults = (note for note in error.plan.notes if note.effect == "fault")
        return {
            "error": "refused",
            "list": findings(error.plan, faults),
            "text": str(error),
        }
    except dgt.WouldBeRejected as error:
        return {"error": "invalid", "text": str(error)}
    except dgt.TransferIdUsed as error:
        return {"error": "id used", "text": str(error)}
    except dgt.TransferIdLapsed as error:
        return {"error": "id lapsed", "text": str(error)}


for order in map(json.loads, sys.stdin):
    try:
        if "idempotency_key" in order:
            answer = keyed.perform(client, key, order)
        elif "id" in order or "do" in order:
            answer = answer_about_money(order)
        else:
            answer = {"ok": perform(order)}
    except dgt.Rejected as error:
        answer = {
            "error": "conflict" if error.is_conflict and error.is_final else "rejected",
            "text": str(error),
        }
    except dgt.OutcomeUnknown as error:
        answer = {"error": "undecided", "text": str(error)}
    except dgt.WouldErase as error:
        answer = {"error": "invalid", "text": str(error)}
    except dgt.Error as error:
        answer = {
            "error": "failed",
            "text": str(error),
            "code": getattr(error, "code", None),
        }
    except ValueError as error:
        answer = {"error": "invalid", "text": str(error)}
    print(json.dumps(answer), flush=True)
