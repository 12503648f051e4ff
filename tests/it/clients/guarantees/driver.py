"""Runs the Python library for drivers.rs: one order per line, and one answer for each."""

import json
import queue
import sys
import threading
import warnings

import dgt

options = json.loads(sys.argv[1])
urls, token, timeout_ms = options["urls"], options["token"], options["timeout_ms"]
client = dgt.Client(
    urls,
    token=token and {urls[0]: token},
    **({"timeout": timeout_ms / 1000} if timeout_ms else {}),
)
key = dgt.Key.load(options["key_file"])


def perform(order):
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


def use_wallet(order):
    wallet = dgt.Wallet(client, key, account=order.get("account"))
    if order["op"] == "transfer":
        return {"ok": wallet.transfer(order["id"]).status}
    if order["op"] == "cancel":
        wallet.cancel(order["id"])
        return {"ok": "cancelled"}
    send = wallet.pay if order["op"] == "pay" else wallet.approve
    once = {"once": True} if order.get("once") else {}
    outcome = send(order["to"], order["amount"], transfer_id=order["id"], **once)
    if isinstance(outcome, dgt.PendingApproval):
        return {"ok": "pending", "tally": f"{outcome.approvals} of {outcome.needed}"}
    return {
        "ok": "paid",
        "is_repeat": outcome.is_repeat,
        "transaction": outcome.transaction_id,
    }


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
        }
    except dgt.Rejected as error:
        return {
            "error": "not paid" if error.is_final else "rejected",
            "text": str(error),
        }
    except dgt.AlreadyPaid as error:
        return {"error": "too late", "text": str(error)}
    except dgt.TransferIdUsed as error:
        return {"error": "id used", "text": str(error)}
    except ValueError as error:
        return {"error": "invalid", "text": str(error)}


for order in map(json.loads, sys.stdin):
    try:
        answer = answer_about_money(order) if "id" in order else {"ok": perform(order)}
    except dgt.Rejected as error:
        answer = {
            "error": "conflict" if error.is_conflict and error.is_final else "rejected",
            "text": str(error),
        }
    except dgt.OutcomeUnknown as error:
        answer = {"error": "undecided", "text": str(error)}
    except dgt.Error as error:
        answer = {
            "error": "failed",
            "text": str(error),
            "code": getattr(error, "code", None),
        }
    print(json.dumps(answer), flush=True)
