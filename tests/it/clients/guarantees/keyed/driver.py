"""How the Python library performs the orders of keyed.rs."""

import json
from datetime import datetime, timedelta, timezone
from decimal import Decimal
from typing import Any

import dgt

EPOCH = datetime(1970, 1, 1, tzinfo=timezone.utc)
CONVERSIONS = {
    "long": int,
    "decimal": Decimal,
    "blob": bytes.fromhex,
    "float": float,
    "timestamp": lambda ms: EPOCH + timedelta(milliseconds=ms),
}


def perform(client: dgt.Client, key: dgt.Key, order: dict[str, Any]) -> dict[str, Any]:
    try:
        if order["op"] == "key_status":
            return {"ok": dgt.write_status(client, key, order["idempotency_key"]).status}
        if order["op"] == "cancel_key":
            dgt.cancel_write(client, key, order["idempotency_key"])
            return {"ok": "cancelled"}
        written = write(client, key, order)
    except dgt.IdempotencyError as error:
        return {"error": error.code, "text": str(error)}
    except dgt.WouldBeRejected as error:
        return {"error": "rejected", "text": str(error)}
    receipt = written.receipt
    return {
        "ok": "already_done" if written.is_repeat else "committed",
        "transaction": written.transaction_id,
        "output": receipt.data[0].hex() if receipt and receipt.data else None,
        "events": receipt and [event.data.hex() for event in receipt.events],
    }


def write(client: dgt.Client, key: dgt.Key, order: dict[str, Any]) -> dgt.Written:
    idempotency_key: str = order["idempotency_key"]
    if order["op"] == "keyed_call":
        version = order.get("version", "1.0")
        return client.call(key, order["contract"], version, payload_of(order), idempotency_key=idempotency_key)
    table, versions = dgt.Container(client, order.get("table", "plain"), key), order.get("if_versions")
    if order["op"] == "keyed_delete":
        keys = [tuple(map(value_of, cells)) for cells in order["keys"]]
        return table.delete(keys, erase=True, if_versions=versions, idempotency_key=idempotency_key)
    rows = [{name: value_of(cell) for name, cell in row.items()} for row in order["rows"]]
    for row, version in zip(rows, versions or (), strict=False):
        row["_version"] = version
    options = {name: order[name] for name in ("if_absent", "replace") if name in order}
    return table.put(rows, idempotency_key=idempotency_key, **options)


def payload_of(order: dict[str, Any]) -> bytes:
    if "payload_hex" in order:
        return bytes.fromhex(order["payload_hex"])
    return json.dumps(order["payload"], sort_keys=True, separators=(",", ":"), ensure_ascii=False).encode()


def value_of(cell: Any) -> Any:
    if not isinstance(cell, dict):
        return cell
    [(kind, value)] = cell.items()
    return CONVERSIONS[kind](value)
