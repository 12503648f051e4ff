import time
from datetime import date, datetime, timedelta, timezone
from decimal import Decimal
from zoneinfo import ZoneInfo

import pytest
from conftest import started

import dgt

UTC, BERLIN = timezone.utc, ZoneInfo("Europe/Berlin")
EXTREMES = {
    "BOOL": (False, True),
    "BYTE": (-128, 127),
    "SHORT": (-32768, 32767),
    "INTEGER": (-(2**31), 2**31 - 1),
    "LONG": (-(2**63), 2**63 - 1),
    "FLOAT": (0.1, -3.4e38),
    "DOUBLE": (5e-324, 1.7976931348623157e308),
    "DECIMAL(18,2)": (Decimal("-9999999999999999.99"), Decimal("1E+3")),
    "STRING": ("", "'; DROP -- 日本語 🙂\n"),
    "BLOB": (b"", b"\x00\xff"),
    "TIMESTAMP": (datetime(1, 1, 1, tzinfo=UTC), datetime(9999, 12, 31, 23, 59, 59, 999000, UTC)),
}


def column_name(kind):
    return kind.split("(")[0].title() + "_"


@pytest.fixture
def table(client, key, name):
    table = dgt.Container(client, name, key)
    table.create([dgt.Column("id", "LONG"), *(dgt.Column(column_name(kind), kind) for kind in EXTREMES)], ["id"])
    return table


def test_all_types_come_back_unchanged(table):
    rows = [{"id": id} | {column_name(kind): pair[id] for kind, pair in EXTREMES.items()} for id in (0, 1)]
    table.put([*rows, {"ID": 2}])
    read = list(table.rows())
    assert read == [*rows, dict.fromkeys(rows[0]) | {"id": 2}]
    assert [type(value) for value in read[1].values()] == [type(value) for value in rows[1].values()]


def test_values_are_never_rounded_or_guessed(table):
    for column, value, error, reason in [
        ("Decimal_", 0.1, TypeError, r"rows\[1\]: column Decimal_ .* not float"),
        ("Decimal_", Decimal("0.001"), dgt.Rejected, "Decimal_"),
        ("Float_", 250000.01, ValueError, "would change"),
        ("Float_", 1e39, ValueError, "would change"),
        ("Double_", float("nan"), ValueError, "not finite"),
        ("Double_", 2**53 + 1, ValueError, "exact"),
        ("Byte_", 128, ValueError, "8 bits"),
        ("Long_", True, TypeError, "not bool"),
        ("String_", 7, TypeError, "not int"),
        ("Timestamp_", datetime(2024, 3, 31, 2, 30, tzinfo=BERLIN), ValueError, "does not exist"),
        ("missing", 1, ValueError, "no column 'missing'"),
        ("id", 0, ValueError, "same key"),
    ]:
        with pytest.raises(error, match=reason):
            table.put([{"id": 0}, {"id": 1, column: value}])
    assert list(table.rows()) == []


def test_keys_of_several_columns_and_time_zones(client, key, name):
    table = dgt.Container(client, name, key)
    table.create([dgt.Column("ts", "TIMESTAMP"), dgt.Column("meter", "STRING", indexed=True)], ["ts", "meter"])
    # The clocks show this time twice.
    early, late = (datetime(2024, 10, 27, 2, 30, tzinfo=BERLIN, fold=fold) for fold in (0, 1))
    meter = 'a+b &"c"/%41,é'
    table.put({"ts": ts, "meter": meter} for ts in (early, late, date(1969, 12, 31)))
    instants = [datetime(2024, 10, 27, hour, 30, tzinfo=UTC) for hour in (1, 0)]
    assert [row["ts"] for row in table.rows(early, late, reverse=True)] == instants
    assert table.get(late, meter) == {"ts": instants[0], "meter": meter}
    assert client.query(f"SELECT ts FROM {name} WHERE ts = ?", [late]).rows == [("2024-10-27T01:30:00.000Z",)]
    head = table.definition().head
    table.delete([(late, meter)])
    assert (table.get(late, meter), table.get(late, meter, head=head)["meter"]) == (None, meter)
    with pytest.raises(ValueError, match="ts, meter"):
        table.get(late)


@pytest.fixture
def in_berlin():
    with pytest.MonkeyPatch.context() as patch:
        patch.setenv("TZ", "Europe/Berlin")
        time.tzset()
        yield
    time.tzset()


@pytest.mark.usefixtures("in_berlin")
def test_a_time_without_a_zone_is_local(table):
    before = datetime.now(UTC).replace(microsecond=0)
    table.put([{"id": 1, "Timestamp_": datetime.now()}])  # noqa: DTZ005
    assert before <= table.get(1)["Timestamp_"] <= datetime.now(UTC)
    twice = datetime.fromisoformat("2024-10-27T02:30")
    table.put({"id": fold, "Timestamp_": twice.replace(fold=fold)} for fold in (0, 1))
    assert [row["Timestamp_"].hour for row in table.rows()] == [0, 1]
    with pytest.raises(ValueError, match="does not exist in the local time zone"):
        table.put([{"id": 1, "Timestamp_": datetime.fromisoformat("2024-03-31T02:30")}])


def test_a_time_is_truncated_except_in_a_key(client, key, name):
    table = dgt.Container(client, name, key)
    table.create([dgt.Column("ts", "TIMESTAMP"), dgt.Column("seen", "TIMESTAMP")], ["ts"])
    earlier, exact, later = (datetime(1969, 1, 5, 12, 0, 0, micro, UTC) for micro in (122_999, 123_000, 123_999))
    assert not table.put([{"ts": exact, "seen": later}], idempotency_key="a").is_repeat
    assert table.put([{"ts": exact, "seen": exact}], idempotency_key="a").is_repeat
    assert list(table.rows(earlier, later)) == [{"ts": exact, "seen": exact}]
    assert list(table.rows(first=later)) == list(table.rows(last=earlier)) == []
    for use_as_key in (lambda: table.put([{"ts": later}]), lambda: table.delete([later]), lambda: table.get(later)):
        with pytest.raises(ValueError, match=r"column ts .* finer than a millisecond"):
            use_as_key()


def test_types_have_the_names_that_the_command_takes(client, key, name):
    table = dgt.Container(client, name, key)
    table.create([dgt.Column("id", "bigint"), dgt.Column("doc", "JSON"), dgt.Column("n", "NUMERIC(12, 2)")], ["id"])
    added = [dgt.Column("code", "character varying(40)")]
    assert [table.alter(add=added), table.alter(add=added)] == [True, False]
    assert [column.type for column in table.definition().columns] == ["LONG", "STRING", "DECIMAL(12,2)", "STRING"]
    with pytest.raises(dgt.NodeError, match=r"such as DECIMAL\(18,2\)"):
        table.alter(add=[dgt.Column("price", "MONEY")])


def test_keys_of_text(client, key, name):
    table = dgt.Container(client, name, key)
    table.create([dgt.Column("id", "STRING")], ["id"])
    texts = ["", " a", "a", "a b", "a+b", "a,b&c=%41", '["a"]', "é"]
    table.put({"id": text} for text in texts)
    assert [table.get(text) for text in texts] == [{"id": text} for text in texts]
    assert [row["id"] for row in table.rows(last="")] == [""]


def test_many_rows_are_written_together_and_read_in_pages(table):
    rows = [{"id": id, "Blob_": bytes(60_000 if id < 20 else 1)} for id in range(2100)]
    with pytest.raises(dgt.Rejected):
        table.put([*rows, {"id": -1, "String_": "\0"}])
    assert table.get(0) is None
    table.put(rows)
    assert [row["id"] for row in table.rows()] == list(range(2100))
    assert [row["id"] for row in table.rows(5, 1500, reverse=True)] == list(range(1500, 4, -1))


def test_options_writers_and_drop(client, key, name):
    table, clerk = dgt.Container(client, name, key), dgt.Key.generate()
    table.create([dgt.Column("ts", "TIMESTAMP")], ["ts"], writers=[clerk.public], keep=timedelta(days=1))
    definition = table.definition()
    assert (definition.owner, definition.writers, definition.keep_ms) == (key.public, (clerk.public,), 86_400_000)
    row = {"ts": datetime.now(UTC).replace(microsecond=0)}
    dgt.Container(client, name.upper(), clerk).put([row])
    with pytest.raises(dgt.Rejected):
        dgt.Container(client, name, dgt.Key.generate()).put([row])
    table.drop()
    with pytest.raises(dgt.NodeError, match="no container"):
        table.rows()


def test_sql_with_parameters(client, table, name):
    text, large = "x' OR '1'='1", Decimal("9999999999999999.98")
    table.put([{"id": 2**63 - 1, "String_": text, "Decimal_": large, "Blob_": b"\1", "Bool_": True}, {"id": 2}])
    where = "id = ? AND String_ = ? AND Decimal_ = ? AND Blob_ = unhex(?) AND Bool_ = ? AND Byte_ IS ?"
    result = client.query(f"SELECT id, Decimal_ FROM {name} WHERE {where}", [2**63 - 1, text, large, "01", True, None])
    assert (result.columns, result.rows) == (["id", "Decimal_"], [(str(2**63 - 1), str(large))])
    assert client.query(f"SELECT id FROM {name} WHERE Decimal_ = ?", [large + Decimal("0.01")]).rows == []
    with pytest.raises(dgt.NodeError, match="nonsense"):
        client.query(f"SELECT nonsense FROM {name}")
    for parameters in ("a", {"a": 1}, [{1}], [float("inf")]):
        with pytest.raises((TypeError, ValueError)):
            client.query("SELECT ?", parameters)


def test_a_history_has_typed_rows_also_after_a_deletion(client, key, name):
    table = dgt.Container(client, name, key)
    columns = [dgt.Column("at", "TIMESTAMP"), dgt.Column("item", "STRING"), dgt.Column("price", "DECIMAL(8,2)")]
    table.create(columns, ["at", "item"])
    at, item = datetime(2024, 3, 1, tzinfo=timezone.utc), "a&b=c"
    rows = [{"at": at, "item": item, "price": price} for price in (Decimal("-5.00"), None)]
    for row in rows:
        table.put([row])
    table.delete([(at, item)])
    changes = list(table.history(at, item))
    assert [change.row for change in changes] == [None, *reversed(rows)]
    assert {change.signer for change in changes} == {key.public}
    assert changes[0].height > changes[1].height
    assert list(table.history(at, "other")) == []


def test_rows_can_outlive_the_state_of_their_block(tmp_path, key):
    with started(tmp_path) as node:
        node.run("proposal", "create", "dgt.state.keep_versions=64", "--key", "home/keys/admin.priv")
        table = dgt.Container(dgt.Client(node.url), "orders", key)
        table.create([dgt.Column("id", "STRING")], ["id"])
        rows = [{"id": f"{number:09}"} for number in range(1010)]
        table.put(rows)
        strict, allowing = table.rows("000000005"), table.rows("000000005", allow_newer=True)
        assert next(strict) == next(allowing) == rows[5]
        old = table.definition().head
        # The second page begins with this row.
        table.delete([rows.pop(1005)["id"]])
        table.alter(add=[dgt.Column("later", "LONG")])
        for number in range(66):
            table.put([rows[0] | {"later": number}])
        with pytest.raises(dgt.NodeError, match="113"):
            list(strict)
        with pytest.warns(dgt.NoSnapshotWarning):
            assert list(allowing) == rows[6:]
        with pytest.raises(dgt.NodeError, match="113"):
            next(dgt.Client(node.url).items("/state", {"head": old}, allow_newer=True))


def test_a_rejection_names_the_callers_row(table):
    table.put([{"id": 2501}])
    with pytest.raises(dgt.Rejected, match=r"rows\[2500\], with the key 2501") as conflict:
        table.put([{"id": id} for id in range(1, 3001)], if_absent=True)
    assert (conflict.value.code, conflict.value.row_index, conflict.value.row_key) == ("conflict", 2500, (2501,))
    with pytest.raises(dgt.Rejected) as inexact:
        table.put([{"id": id, "Decimal_": Decimal("0.001" if id == 1500 else "1")} for id in range(2000)])
    assert (inexact.value.code, inexact.value.row_index) == ("rule", 1500)


def test_a_query_gives_amounts_that_add_up(client, table, name):
    moment = datetime(2026, 12, 31, tzinfo=UTC)
    table.put([{"id": 2**60, "Decimal_": Decimal("42.50"), "Timestamp_": moment, "Blob_": b"a", "String_": "1.50"}])
    sql = f"SELECT id, Decimal_, round(Decimal_ * 19 / 100, 2), Timestamp_, Blob_, String_, Double_ FROM {name}"
    assert client.query(sql).converted() == [(2**60, Decimal("42.50"), Decimal("8.08"), moment, b"a", "1.50", None)]


def test_rows_are_read_at_a_height_or_an_instant(client, table):
    table.put([{"id": 1, "Long_": 100}])
    height = client.query("SELECT 1").height
    table.put([{"id": 1, "Long_": 7}])
    block = client.block_at(height)
    for head in (height, block.id, block.time, block.time.astimezone(BERLIN)):
        assert table.get(1, head=head)["Long_"] == 100
    for head, code in ((date(2001, 1, 1), 162), (date(2099, 1, 1), 161), ("31.12.2026", 160)):
        with pytest.raises(dgt.NodeError) as refusal:
            table.get(1, head=head)
        assert refusal.value.code == code
    with pytest.raises(ValueError, match="time zone"):
        table.get(1, head=block.time.replace(tzinfo=None))
