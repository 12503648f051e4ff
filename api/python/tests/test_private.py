import itertools
import json
import pickle
import re
from datetime import date
from pathlib import Path
from typing import Any

import cbor2
import pytest
from conftest import Relay, run_dgt, started
from test_containers import EXTREMES, column_name

import dgt

MEMBER = dgt.Key.generate()
DEALS = [dgt.Column("price", "LONG", private=True), dgt.Column("id", "STRING"), dgt.Column("note", "STRING")]


@pytest.fixture(scope="module")
def node(tmp_path_factory):
    """A network of one node, which holds the private values of `MEMBER`."""
    with started(tmp_path_factory.mktemp("holder"), "--set", f"private.member={MEMBER.public}") as node:
        MEMBER.save(node.folder / "member.priv")
        node.run("member", "set", "alpha", "--node", "home/keys/net.pub", "--key", "member.priv")
        node.token = run_dgt(node.folder, "client", "add", "teller", "--role", "write", "--private", "--home", "home")
        yield node


@pytest.fixture
def client(node):
    return dgt.Client(node.url, token=node.token)


@pytest.fixture
def deals(client, key, name):
    deals = dgt.Container(client, name, key)
    deals.create(DEALS, ["id"], holders=[MEMBER.public])
    return deals


def test_private_values_are_read_only_on_request(client, deals, key, name):
    definition = deals.definition()
    assert [column.name for column in definition.columns] == ["id", "note", "commitment"]
    assert (definition.private_columns, set(definition.holders)) == ((DEALS[0],), {key.public, MEMBER.public})

    deals.put([{"id": "D-17", "PRICE": 950_000, "note": "open"}, {"id": "D-18"}])
    public = deals.get("D-17")
    assert list(public) == ["id", "note", "commitment"]
    assert deals.get("D-17", private=True) == public | {"price": 950_000, "_private": "ok"}
    assert [row["price"] for row in deals.rows(reverse=True, private=True)] == [None, 950_000]
    result = client.query(f"SELECT id, _private FROM {name} WHERE price = ?", [950_000], private=True)
    assert (result.rows, result.unreadable_rows) == ([("D-17", "ok")], 0)
    with pytest.raises(dgt.NodeError, match="price"):
        client.query(f"SELECT price FROM {name}")
    deals.delete(["D-17"])
    assert deals.get("D-17", private=True) is None
    deals.drop()


def test_slips_are_those_of_the_vectors(client, name):
    table = dgt.Container(client, name, MEMBER)
    private = [dgt.Column(it, "STRING", private=True) for it in ("price", "v")]
    table.create([dgt.Column("id", "STRING"), dgt.Column("name", "STRING"), *private], ["id"])
    vectors = json.loads((Path(__file__).parents[3] / "tests/vectors/slips.json").read_bytes())
    for cells, verdict, words in vectors["id"]:
        rows = [dict(zip(["id", "name", "price", "v"], cells, strict=True))]
        if verdict == "refuse":
            with pytest.raises(ValueError, match=words):
                table.put(rows)
        elif verdict == "warn":
            with pytest.raises(dgt.Risky, match=words):
                table.put(rows)
        table.put(rows, publish=verdict != "accept")
        assert table.get(cells[0])["name"] == cells[1]
    table.drop(erase=True)


def test_a_text_that_ends_in_an_omitted_value_is_refused(client, name):
    table = dgt.Container(client, name, MEMBER)
    table.create(DEALS, ["id"])
    for text in ("D-2,950000", "D-3;950000", "D-4,prise=950000"):
        with pytest.raises(dgt.Risky, match="looks like a value of price"):
            table.put([{"id": text, "note": "a", "price": None}])
    table.put([{"id": "Lot 2", "note": "Smith, Ann", "price": None}, {"id": "D-3", "note": "net 30", "price": 1}])
    table.drop(erase=True)


def test_all_types_come_back_unchanged(client, name):
    table = dgt.Container(client, name, MEMBER)
    table.create(
        [dgt.Column("id", "LONG"), *(dgt.Column(column_name(it), it, private=True) for it in EXTREMES)], ["id"]
    )
    rows = [{"id": id} | {column_name(kind): pair[id] for kind, pair in EXTREMES.items()} for id in (0, 1)]
    table.put(rows)
    assert [{name: row[name] for name in rows[0]} for row in table.rows(private=True)] == rows


@pytest.mark.parametrize(
    ("kind", "firsts"),
    [
        ("STRING", ["", "a", "abcdefg日本語"]),
        ("LONG", [-(2**63), -1, 0, 24, 2**63 - 1]),
        ("TIMESTAMP", [date(1969, 12, 31), date(2024, 1, 1)]),
    ],
)
def test_commitments_fit_any_key_under_a_reused_name(client, name, kind, firsts):
    table = dgt.Container(client, name, MEMBER)
    table.create([dgt.Column("id", "LONG")], ["id"])
    table.drop()
    table.create([*DEALS, dgt.Column("first", kind)], ["first", "id"])
    table.put({"first": first, "id": "x", "price": price} for price, first in enumerate(firsts))
    assert [row["price"] for row in table.rows(private=True)] == list(range(len(firsts)))


def test_many_rows_and_a_large_one(client, name):
    table = dgt.Container(client, name, MEMBER)
    table.create([dgt.Column("id", "LONG"), dgt.Column("scan", "BLOB", private=True)], ["id"])
    scans = [bytes(3 << 20), *(id.to_bytes(2, "big") for id in range(2100))]
    table.put({"id": id, "scan": scan} for id, scan in enumerate(scans))
    assert [row["scan"] for row in table.rows(private=True)] == scans
    with pytest.raises(dgt.NodeError, match="at most"):
        table.put([{"id": 0, "scan": bytes(4 << 20)}])


def test_a_row_is_put_back_only_with_its_private_values(deals):
    deals.put([{"id": "a", "price": 1}])
    old = deals.get("a", private=True)
    for row in (deals.get("a"), old | {"price": None, "_private": "missing"}):
        with pytest.raises(ValueError, match="without its private values"):
            deals.put([row])
    with pytest.raises(ValueError, match="key"):
        deals.put([{"price": 1}])
    deals.put([old | {"note": "seen"}])
    new = deals.get("a", private=True)
    assert (new["price"], new["note"]) == (1, "seen")
    assert new["commitment"] != old["commitment"]


def test_w11_an_omitted_private_value_is_erased_only_on_request(deals: dgt.Container) -> None:
    deals.put([{"id": "a", "price": 1, "note": "seen"}, {"id": "b", "price": 2, "note": "seen"}])
    with pytest.raises(dgt.WouldErase, match=r"rows\[1\] omits price"):
        deals.put([{"id": "new"}, {"id": "a", "note": "forgot the price"}])
    with pytest.raises(dgt.WouldErase, match="omits note,"):
        deals.put([{"id": "a"}], erase=True)
    assert [row["price"] for row in deals.rows(private=True)] == [1, 2]
    deals.put([{"id": "a", "note": None}], erase=True)
    deals.put([{"id": "b"}], replace=True)
    deals.put([{"id": "a"}, {"id": "b"}])
    assert [(row["price"], row["note"]) for row in deals.rows(private=True)] == [(None, None)] * 2


def test_a_retry_posts_the_same_bytes(node, client, proxy, deals, key, name):
    proxy.faults["/private"] = itertools.repeat(lambda request: request.reply(503))
    with pytest.raises(dgt.OutcomeUnknown) as unknown:
        dgt.Container(dgt.Client(proxy.url, token=node.token, timeout=2), name, key).put([{"id": "a", "price": 7}])
    batch = pickle.loads(pickle.dumps(unknown.value)).batch
    [body] = batch.bodies
    with pytest.raises(TypeError, match="would lose the private values"):
        batch.encode()
    assert repr(body) not in repr(unknown.value)

    proxy.faults["/private"] = iter([Relay.lose_answer])
    for _ in range(2):
        dgt.Client(proxy.url, token=node.token).submit(batch)
    posts = [(it.path.partition("?")[0], it.body) for it in proxy.requests if it.command == "POST"]
    assert [path for path, _ in posts].count("/private/reports") == 2
    posts = [post for post in posts if post[0] != "/private/reports"]
    assert len(posts) > 3
    assert set(posts) == {("/private/batches", posts[0][1])}
    assert deals.get("a", private=True)["price"] == 7


def test_a_put_and_its_retry_fail_while_private_values_have_one_copy(node, proxy, deals, key, name):
    rows = [{"id": "a", "price": 7}]
    for options in ({}, {"idempotency_key": "k"}):
        with pytest.raises(dgt.TooFewCopies, match="committed, but only 1 of 2 holders"):
            deals.put(rows, copies=2, **options)
    assert deals.put(rows, idempotency_key="k").is_repeat

    # The node of this holder never runs.
    absent = dgt.Key.generate()
    node.run("member", "set", name, "--node", absent.public, "--force", "--key", node.key_file(absent))
    deals.alter(holders=[absent.public])
    impatient = dgt.Container(dgt.Client(node.url, token=node.token, timeout=3), name, key)
    with pytest.raises(dgt.TooFewCopies, match="pass copies=1"):
        impatient.put(rows, idempotency_key="k")
    assert deals.put(rows, idempotency_key="k", copies=1).is_repeat

    # This is how a node of 0.6.0 responds to the check.
    proxy.faults["/private"] = iter([Relay.forward, lambda request: request.reply(200, body=b'{"data": []}')])
    dgt.Container(dgt.Client(proxy.url, token=node.token), name, key).put(rows)


def test_a_row_without_its_body_is_missing(node, client, deals, key, name):
    verb = {"Verb": "put", "Name": name, "Rows": [["a", None, bytes(32)]]}
    client.call(key, "container", "1.0", cbor2.dumps(verb))
    lenient = dgt.Client(node.url, token=node.token, strict=False)
    for read, expected in [
        (lambda reader, **options: dgt.Container(reader, name).get("a", **options)["_private"], "missing"),
        (lambda reader, **options: [row["price"] for row in dgt.Container(reader, name).rows(**options)], [None]),
        (lambda reader, **options: reader.query(f"SELECT price FROM {name}", **options).unreadable_rows, 1),
    ]:
        with pytest.raises(dgt.Incomplete):
            read(client, private=True)
        with pytest.warns(dgt.IncompleteWarning, match="of 1 row are missing") as caught:
            assert read(lenient, private=True) == expected
        assert caught[0].filename == __file__
        with pytest.raises(dgt.Incomplete):
            read(lenient, private=True, complete=True)


def test_a_row_whose_body_the_node_lacks_is_not_erased_unnoticed(client: Any, deals: Any, key: Any) -> None:
    verb = {"Verb": "put", "Name": deals.name, "Rows": [["a", None, bytes(32)]]}
    client.call(key, "container", "1.0", cbor2.dumps(verb))
    with pytest.raises(dgt.WouldErase, match=r"rows\[0\] omits price"):
        deals.put([{"id": "a", "note": "forgot the price"}, {"id": "new"}])
    deals.put([{"id": "new"}])


def test_private_values_need_the_right_and_a_holder(node, client, deals, key, name):
    anonymous = dgt.Container(dgt.Client(node.url), name, key)
    foreign = dgt.Container(client, f"{name}_foreign", key)
    foreign.create(DEALS, ["id"])
    for table, status in [(anonymous, 401), (foreign, 403)]:
        with pytest.raises(dgt.NodeError, match=f"HTTP {status}"):
            table.put([{"id": "a", "price": 1}])
        with pytest.raises(dgt.NodeError, match=f"HTTP {status}"):
            table.get("a", private=True)
        assert list(table.rows()) == []
    with pytest.raises(dgt.NodeError, match="nothing was sent"):
        foreign.put([{"id": "a", "price": 1}])
    with pytest.raises(dgt.Rejected, match="needs a private column"):
        dgt.Container(client, f"{name}_public", key).create(DEALS[1:], ["id"], holders=[MEMBER.public])


def test_the_readme(node, key, capsys):
    blocks = re.findall(r"```python\n(.*?)```", (Path(__file__).parents[1] / "README.md").read_text(), re.DOTALL)
    [block] = (block for block in blocks if "private=True" in block)
    given = {"dgt": dgt, "key": key, "token": node.token, "beta_public_key": MEMBER.public}
    given["network"] = dgt.Client(node.url, token=node.token).network_id()
    exec(block.replace("http://127.0.0.1:8108", node.url), given)
    assert capsys.readouterr().out == "950000\n[(950000,)]\n"


def test_a_lenient_client_neither_publishes_nor_erases_by_mistake(node, deals, key, name):
    deals.put([{"id": "a", "price": 7}])
    lenient = dgt.Container(dgt.Client(node.url, token=node.token, strict=False), name, key)
    for row, category in [({"id": "2024|0017"}, dgt.SlipWarning), ({"id": "a", "note": "x"}, dgt.ErasureWarning)]:
        with pytest.raises(dgt.Risky) as refusal:
            lenient.put([row])
        assert refusal.value.category is category
    assert [(row["id"], row["price"]) for row in lenient.rows(private=True)] == [("a", 7)]
