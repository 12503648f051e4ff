"""How the Python library performs a back office's orders; see office.rs."""

import hashlib
from dataclasses import replace
from datetime import timedelta
from decimal import Decimal
from pathlib import Path
from typing import Any

import dgt

Order = dict[str, Any]
NOTE = hashlib.sha512(b"notes").digest()[:3] + hashlib.sha512(b"office").digest()[:32]


def perform(client: dgt.Client, key: dgt.Key, folder: Path, order: Order) -> Order:
    if "as" in order:
        key = dgt.Key.load(folder / f"{order['as']}.priv")
    if "role" in order:
        key = dgt.act_as(client, key, "alpha", order["role"])
    wallet = dgt.Wallet(client, key, account=order.get("account"))
    if "book" in order:
        wallet = wallet.together_with(dgt.Container(client, order["container"]).prepare_put([order["book"]]))
    if (lines := read(client, wallet, order)) is not None:
        return {"list": [" ".join(str(it) for it in line if it is not None) for line in lines]}
    match order["do"]:
        case "transfer":
            return {"ok": wallet.transfer(order["id"]).status}
        case "cancel":
            wallet.cancel(order["id"])
            return {"ok": "cancelled"}
        case "withdraw":
            wallet.withdraw(order["id"])
            return {"ok": "withdrawn"}
        case "role_account":
            return {"ok": dgt.role_account(client, "alpha", order["of"])}
        case "enrol" | "remove_user":
            return change_user(client, key, order)
        case "alter":
            return {"ok": dgt.Container(client, order["container"], key).alter(**changes(order))}
    try:
        outcome = give(wallet, order)
    except dgt.WouldBeRejected as error:
        return {"error": "invalid", "text": str(error)}
    except dgt.HeldWithoutCall as error:
        return {"error": "failed", "text": str(error)}
    if isinstance(outcome, dgt.PendingApproval):
        return {"ok": "pending", "tally": f"{outcome.approvals} of {outcome.needed}"}
    if isinstance(outcome, dgt.Offered):
        return {"ok": "offered", "is_repeat": outcome.is_repeat}
    return {"ok": "paid", "is_repeat": outcome.is_repeat, "has_receipt": outcome.receipt is not None}


def read(client: dgt.Client, wallet: dgt.Wallet, order: Order) -> list[list[object]] | None:
    token = order.get("token", "")
    match order["do"]:
        case "balance":
            return [[wallet.balance()]]
        case "pending" | "inbox" as name:
            return [[it.id] for it in getattr(wallet, name)()]
        case "pending_orders":
            return [pending_line(it) for it in dgt.pending_orders(client, owner=order["owner"])]
        case "offers":
            return [[it.seller, it.id, it.buyer, it.amount, it.item, it.token, it.price] for it in wallet.offers()]
        case "holdings":
            return [[it.token, it.amount] for it in wallet.holdings()]
        case "token_history":
            history = wallet.token_history(token)
            return [[it.verb, it.change, it.balance, it.item, it.token, it.other, it.transfer_id] for it in history]
        case "token" | "tokens" as name:
            found = [dgt.token(client, token)] if name == "token" else dgt.tokens(client)
            return [[it.issuer, it.decimals, it.supply, it.cap] for it in found if it.token == token]
        case "token_holders":
            return [[it.account, it.amount] for it in dgt.token_holders(client, token, head=order.get("head"))]
        case "names":
            return [[it.name] for it in client.names([order["of"]]).values()]
        case "users":
            own = (it for it in dgt.users(client, "alpha") if it.label == order["label"])
            return [[it.key, ",".join(it.roles), str(it.removed).lower()] for it in own]
    return None


def pending_line(pending: dgt.PendingOrder) -> list[object]:
    it = pending.order
    party = pending.call[0] if pending.call else it.to
    return [pending.account, pending.id, it.verb, it.amount, it.token, it.price, party]


def give(wallet: dgt.Wallet, order: Order) -> dgt.Outcome | dgt.Payment:
    amount, price, cap = (Decimal(order[name]) if name in order else None for name in ("amount", "price", "cap"))
    to, token, item = order.get("to"), order.get("token"), order.get("item")
    lasts, named = timedelta(milliseconds=order.get("lasts_ms", 0)), {"transfer_id": order["id"]}
    if "once" in order:
        named["once"] = order["once"]
    call = order.get("call") and (order.get("contract", "notes"), "1.0", order["call"].encode() + NOTE)
    if "payload" in order:
        call = order["contract"], order["version"], order["payload"].encode()
    match order["do"]:
        case "pay" | "approve" as name:
            return getattr(wallet, name)(to, amount, **named)
        case "define_token":
            kind = {"decimals": order["decimals"]} if "decimals" in order else {"unique": True}
            return wallet.define_token(token, cap=cap, **kind, **named)
        case "mint_token" | "transfer_token" as name:
            return getattr(wallet, name)(token, amount, item=item, to=to, **named)
        case "burn_token":
            return wallet.burn_token(token, amount, item=item, **named)
        case "offer":
            return wallet.offer(to, token, amount, item=item, price=price, lasts=lasts, **named)
        case "accept":
            return wallet.accept(to, order["offer"], token, amount, item=item, price=price, **named)
        case "hold_for":
            return wallet.hold_for(to, amount, lasts=lasts, arbiter=order.get("arbiter"), **named)
        case "release" | "refund" as name:
            return getattr(wallet, name)(order["payer"], order["name"], **named)
        case "hold" | "approve_call" as name:
            return getattr(wallet, name)(amount, call, lasts=lasts, **named)
        case "approve_pending":
            [pending] = (it for it in wallet.pending() if it.id == order["id"])
            pending = replace(pending, approved_by=pending.approved_by[: order.get("approvals")])
            return wallet.approve_pending(replace(pending, call=call) if "call" in order else pending)
    raise KeyError(order["do"])


def change_user(client: dgt.Client, key: dgt.Key, order: Order) -> Order:
    expires = timedelta(milliseconds=order["lasts_ms"]) if "lasts_ms" in order else None
    terms = {"roles": order.get("roles", ()), "expires": expires, "force": order.get("force", False)}
    try:
        if order["do"] == "enrol":
            change = dgt.enrol(client, key, order["request"], **terms)
        else:
            change = dgt.remove_user(client, key, order["key"])
    except dgt.UserError as error:
        return {"error": "refused", "text": str(error)}
    return {"ok": change.user.label, "is_repeat": change.is_repeat}


def changes(order: Order) -> Order:
    given = {name: it for name, it in order.items() if name not in ("do", "as", "container", "keep_ms")}
    if "keep_ms" in order:
        given["keep"] = "forever" if order["keep_ms"] is None else timedelta(milliseconds=order["keep_ms"])
    return given | {"add": [dgt.Column(*it) for it in order.get("add", {}).items()]}
