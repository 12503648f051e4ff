"""Performs the month's requests with the Python library; see library.rs."""

import functools
import http.client
import json
import sys
import time
from contextlib import closing
from datetime import timedelta
from decimal import Decimal
from typing import Any

import dgt

options = json.loads(sys.argv[1])
real_time_ns = time.time_ns

Request = dict[str, Any]
OUTCOMES: list[tuple[tuple[type[dgt.Error], ...], str]] = [
    ((dgt.StillPending,), "Pending"),
    ((dgt.AlreadyPaid, dgt.TooLate), "TooLate"),
    ((dgt.TransferIdUsed, dgt.IdempotencyKeyUsed, dgt.IdempotencyKeyCancelled), "Used"),
    ((dgt.TransferIdLapsed,), "Lapsed"),
    ((dgt.SigningError,), "NotSigned"),
    ((dgt.OutcomeUnknown, dgt.Unavailable), "Unknown"),
]
CODES = {"insufficient_funds": "NoFunds", "signer_not_permitted": "Denied", "over_budget": "OverBudget"}


def sign_at_service(_: bytes, digest: bytes) -> bytes:
    with closing(http.client.HTTPConnection(options["service_url"].removeprefix("http://"))) as connection:
        connection.request("GET", f"/{digest.hex()}")
        response = connection.getresponse()
        if response.status != 200:
            raise RuntimeError(response.read().decode())
        return response.read()


@functools.cache
def connect(urls: tuple[str, ...], timeout: int) -> dgt.Client:
    """A client lasts for the whole month, as in a server."""
    return dgt.Client(urls, token=options["token"], timeout=timeout)


def give(wallet: dgt.Wallet, request: Request) -> Any:
    verb, tid, to = request["do"], request["id"], request.get("to", "")
    amount, lasts = Decimal(request.get("amount", 0)), timedelta(days=request.get("days", 0))
    if verb == "send":
        once = {"once": request["once"]} if "once" in request else {}
        return wallet.approve(to, amount, transfer_id=tid, **once)
    if verb == "run":
        lines = [dgt.RunLine(line["to"], Decimal(line["amount"]), line["id"]) for line in request["lines"]]
        return wallet.approve_run(tid, lines)
    if verb == "offer":
        return wallet.offer(to, "BOND", request["bonds"], price=amount, lasts=lasts, transfer_id=tid)
    if verb == "accept":
        return wallet.accept(to, request["offer"], "BOND", request["bonds"], price=amount, transfer_id=tid)
    if verb == "hold":
        return wallet.hold_for(to, amount, lasts=lasts, transfer_id=tid)
    if verb == "release":
        return wallet.release(request["signer"]["account"], request["hold"], transfer_id=tid)
    if verb == "purchase":
        call = ("shop", "1.0", request["payload"].encode())
        return wallet.hold(amount, call, transfer_id=tid, lasts=lasts)
    [pending] = (order for order in wallet.inbox() if order.id == tid)
    return wallet.approve_pending(pending)


def perform(request: Request) -> Request:
    verb, tid, signer, settings = request["do"], request["id"], request["signer"], request["client"]
    client = connect(tuple(settings["urls"]), settings["timeout"])
    if signer["key"]:
        own = dgt.Key.load(f"{signer['key']}.priv")
    else:
        own = dgt.ExternalKey(bytes.fromhex(options["service_key"]), sign_at_service)
    key = dgt.act_as(client, own, signer["member"], signer["role"])
    wallet = dgt.Wallet(client, key, account=None if signer["is_own_account"] else signer["account"])
    closings = {
        "reject": lambda: wallet.reject(tid, "disputed"),
        "cancel": lambda: wallet.cancel(tid),
        "withdraw": lambda: wallet.withdraw(tid),
        "cancel_key": lambda: dgt.cancel_write(client, key, tid),
    }
    if verb in closings:
        closings[verb]()
        return {"outcome": "Closed"}
    output = None
    if verb == "put":
        result = dgt.Container(client, request["container"], key).put([request["row"]], idempotency_key=tid, copies=1)
    elif verb == "call":
        result = client.call(key, "shop", "1.0", request["payload"].encode(), idempotency_key=tid)
        output = int(result.receipt.data[0]) if result.receipt and result.receipt.data else None
    else:
        result = give(wallet, request)
    if isinstance(result, dgt.PendingApproval) or (isinstance(result, dgt.RunOutcome) and not result.is_paid):
        return {"outcome": "Pending"}
    return {"outcome": "Repeat" if result.is_repeat else "Done", "output": output}


def outcome_of(error: dgt.Error) -> str | None:
    for kinds, outcome in OUTCOMES:
        if isinstance(error, kinds):
            return outcome
    if isinstance(error, dgt.RunRefused):
        return "Used" if any(problem.kind == "void" for problem in error.plan.problems) else None
    return CODES.get(str(error.cause if isinstance(error, dgt.NodeError) else getattr(error, "code", "")))


def reply_to(request: Request) -> Request:
    if request["do"] == "set_clock":
        time.time_ns = lambda: real_time_ns() + request["ahead_ms"] * 10**6
        return {}
    try:
        return perform(request)
    except dgt.Error as error:
        return {"outcome": outcome_of(error), "text": f"{type(error).__name__}: {error}"}


for line in sys.stdin:
    print(json.dumps(reply_to(json.loads(line))), flush=True)
