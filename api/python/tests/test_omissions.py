"""A put never erases a column that its row omits, unless the caller allows it."""

from collections.abc import Callable
from itertools import repeat
from typing import Any

import pytest
from conftest import Node, Relay
from test_outcomes import PAYEE, raised

import dgt
from dgt._stored_rows import stored_rows
from dgt._values import milliseconds_of

BOLT = {"id": 1, "name": "Bolt", "price": 1}


@pytest.fixture
def parts(client: dgt.Client, key: dgt.Key, name: str) -> dgt.Container:
    table = dgt.Container(client, name, key)
    table.create([dgt.Column("id", "LONG"), dgt.Column("name", "STRING"), dgt.Column("price", "LONG")], ["id"])
    return table


@pytest.fixture
def proxied(proxy: Any, parts: dgt.Container, key: dgt.Key) -> dgt.Container:
    return dgt.Container(dgt.Client(proxy.url), parts.name, key)


def after(action: Callable[[], object]) -> Callable[[Relay], None]:
    def fault(request: Relay) -> None:
        action()
        request.forward()

    return fault


def row_reads(proxy: Any) -> int:
    return sum("/rows" in request.path for request in proxy.requests)


def test_w11_a_put_that_would_erase_a_value_is_refused(parts: dgt.Container) -> None:
    parts.put([BOLT])
    version = parts.get(1, version=True)["_version"]
    rows = [{"id": 2, "price": 2}, {"id": 1, "price": 2}]
    for refusal in (
        raised(dgt.WouldErase, parts.put, rows),
        raised(dgt.WouldErase, parts.put, rows, erase=True),
        raised(dgt.WouldErase, parts.put, rows, idempotency_key=parts.name),
        raised(dgt.WouldErase, parts.put, [rows[0], rows[1] | {"_version": version}]),
        raised(dgt.WouldErase, parts.prepare_put, rows),
    ):
        assert (refusal.row_index, refusal.columns) == (1, ("name",))
        assert "replace=True" in str(refusal)
    assert raised(dgt.Rejected, parts.put, [rows[1] | {"_version": "0" * 64}]).is_conflict
    assert list(parts.rows()) == [BOLT]

    parts.put([{"id": 1, "name": None, "price": 2}])
    parts.put([{"id": 1, "price": 3}, {"id": 2, "name": "Nut"}])
    parts.put([{"id": 2}], replace=True)
    assert [list(row.values()) for row in parts.rows()] == [[1, None, 3], [2, None, None]]


def test_w11_an_old_program_keeps_a_new_column_and_its_retry_is_a_repeat(
    client: dgt.Client, parts: dgt.Container, key: dgt.Key
) -> None:
    first = parts.put([BOLT], idempotency_key="bolt")
    parts.alter(add=[dgt.Column("revoked", "BOOL")])
    parts.put([BOLT | {"revoked": True}])
    assert raised(dgt.WouldErase, parts.put, [BOLT]).columns == ("revoked",)
    again = parts.put([BOLT], idempotency_key="bolt")
    assert (again.is_repeat, again.transaction_id) == (True, first.transaction_id)
    first_time_ms = milliseconds_of(dgt.write_status(client, key, "bolt").time)
    assert (first.first_time_ms, again.first_time_ms) == (None, first_time_ms)
    assert parts.get(1) == BOLT | {"revoked": True}


@pytest.mark.parametrize("idempotency_key", [None, "race"])
def test_w11_a_value_that_arrives_after_the_read_is_kept(
    proxy: Any, parts: dgt.Container, proxied: dgt.Container, idempotency_key: str | None
) -> None:
    proxy.faults["/batches"] = iter([after(lambda: parts.put([BOLT]))])
    raised(dgt.WouldErase, proxied.put, [{"id": 1, "price": 2}], idempotency_key=idempotency_key)
    # A change that leaves nothing to lose does not fail the put.
    proxy.faults["/batches"] = iter([after(lambda: parts.put([{"id": 2, "price": 1}]))])
    proxied.put([{"id": 2, "price": 2}], idempotency_key=idempotency_key)
    assert list(parts.rows()) == [BOLT, {"id": 2, "name": None, "price": 2}]


def test_w11_the_rows_of_a_payment_keep_a_later_value(
    node: Node, client: dgt.Client, parts: dgt.Container, key: dgt.Key
) -> None:
    wallet = dgt.Wallet(client, key)
    node.fund(wallet.account, 1)
    booking = wallet.together_with(parts.prepare_put([{"id": 1, "price": 2}]))
    parts.put([BOLT])
    assert raised(dgt.Rejected, booking.pay, PAYEE, 1, transfer_id="a").is_conflict
    assert (wallet.balance(), parts.get(1)) == (1, BOLT)


def test_w11_only_omitted_columns_cost_reads_and_a_failed_read_stops_the_put(
    proxy: Any, parts: dgt.Container, proxied: dgt.Container
) -> None:
    proxied.put([BOLT])
    proxied.put([{"id": 2}], replace=True)
    proxied.put([{"id": 3}], if_absent=True)
    assert row_reads(proxy) == 0
    proxied.put({"id": number, "price": 1} for number in range(2, 200))
    assert raised(dgt.WouldErase, proxied.put, [{"id": number, "price": 2} for number in range(200)]).row_index == 1
    assert row_reads(proxy) == 2

    proxy.faults["/containers"] = repeat(
        lambda request: request.reply(403) if "/rows" in request.path else request.forward()
    )
    raised(dgt.NodeError, proxied.put, [{"id": 1}])
    assert parts.get(1) == BOLT


def test_sparse_keys_are_looked_up_after_a_bounded_scan() -> None:
    table = {(first, second): f"{first}/{second}" for first in range(0, 2000, 2) for second in range(3)}
    scanned, looked_up = [], []

    def read_range(lowest: int, highest: int) -> Any:
        for key, row in table.items():
            if lowest <= key[0] <= highest:
                scanned.append(key)
                yield key, row

    def read_one(key: Any) -> str | None:
        looked_up.append(key)
        return table.get(key)

    # The scan ends between the rows that begin with 132.
    keys = [(0, 0), (1, 0), (132, 0), (132, 2), (133, 0), (500, 1), (501, 1), (900, 7), (1998, 2), (5000, 0)]
    assert stored_rows(keys, read_one, read_range) == {key: table[key] for key in keys if key in table}
    assert (len(scanned), sorted(looked_up)) == (200, keys[3:])
