from datetime import date, datetime, timezone
from decimal import Decimal

import pytest

import dgt


def test_parameters_keep_their_types(client):
    time = datetime(2024, 12, 31, 14, 5, tzinfo=timezone.utc)
    values = ["007", time, Decimal("10.50"), 7, 0.5, b"\x00\xff", 2**64, True]
    result = client.query("SELECT " + ", ".join("?" * len(values)), values)
    assert result.converted() == [tuple(values)]
    assert result.types[:3] == ["STRING", "TIMESTAMP", "DECIMAL"]
    assert client.query("SELECT ? + 1", [date(2024, 12, 31)]).rows == [("2025-01-01",)]


def test_a_time_is_never_compared_as_text(client, key, name):
    events = dgt.Container(client, name, key)
    events.create([dgt.Column("id", "LONG"), dgt.Column("event", "STRING")], ["id"])
    events.put([{"id": 1, "event": '{"time": "2005-04-03T20:33:31.116-06:00"}'}])
    midnight = datetime(2005, 4, 4, tzinfo=timezone.utc)
    with pytest.raises(dgt.NodeError, match="TIMESTAMP"):
        client.query(f"SELECT id FROM {name} WHERE event ->> 'time' > ?", [midnight])
    assert client.query(f"SELECT id FROM {name} WHERE TIMESTAMP(event ->> 'time') > ?", [midnight]).rows == [(1,)]


def test_a_list_is_searched_with_json_each(client):
    sql = "SELECT n FROM generate_series(1, 5) AS n WHERE n IN (SELECT value FROM json_each(?)) ORDER BY n"
    assert client.query(sql, [[2, 4, 9]]).rows == [(2,), (4,)]
    assert client.query(sql, [("3",)]).rows == [(3,)]
    with pytest.raises(dgt.NodeError, match="json_each"):
        client.query("SELECT lower('paid') IN (?)", [["paid", "late"]])
    with pytest.raises(TypeError, match="as str"):
        client.query(sql, [[date(2024, 12, 31)]])
