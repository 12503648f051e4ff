import json
import sqlite3
import subprocess
import sys
import time
from contextlib import closing, suppress
from itertools import chain, repeat
from pathlib import Path

import pytest
from conftest import Relay

import dgt

# Imports input, take and emit, and emits `said` with the attribute by=me and its payload as data.
SAY = bytes.fromhex(
    "0061736d01000000 0116 04 60017f017f 60017f00 60067f7f7f7f7f7f00 600000"
    "0226 03 046467743105696e7075740000 04646774310474616b650001 046467743104656d69740002"
    "0302 0103 0503 010001 0709 01056170706c790003"
    "0a18 011600 4100 4104 4104 4106 410a 4100 1000 410a 1001 1002 0b"
    "0b10 01 00 41000b 0a 73616964 6279006d6500"
)


@pytest.fixture
def say(node, client, key, name):
    """Deploys a contract, and gives the function that calls it."""
    (node.folder / "say.wasm").write_bytes(SAY)
    node.run("contract", "deploy", "say.wasm", "--name", name, "--key", "home/keys/admin.priv")
    return lambda text: client.commit(client.prepare(key, name, "1.0", text))


def until(blocks, last):
    events = []
    with closing(blocks):
        while last not in (event.data for event in events):
            events += next(blocks).events
    return events


def test_events_are_selected_and_resumed(client, name, say):
    with closing(client.subscribe(f"contract/{name}/*")) as blocks:
        start = next(blocks)
        receipts = [say(b"a"), say(b"b")]
        first = next(blocks)
    assert start.events == ()
    assert first.events == (dgt.Event(f"contract/{name}/said", (("by", "me"),), b"a", receipts[0].transaction_id),)
    assert list(first.events) == receipts[0].events

    selector = dgt.Selector(f"contract/{name}/said", where={"by": "me"}, matching={"by": "^m"})
    assert until(client.subscribe(selector, after=first.position, start=0), b"b") == receipts[1].events
    assert len(until(client.subscribe(["other", selector], start=0), b"b")) == 2
    with closing(client.subscribe(dgt.Selector(selector.type, {"by": "you"}), after=first.position)) as blocks:
        assert [(block.height, block.events) for block in (next(blocks), next(blocks))] == [
            (first.height, ()),
            (first.height + 1, ()),
        ]


def test_streams_that_break_anywhere_lose_and_repeat_nothing(client, proxy, closed_url, name, say):
    start = next(client.subscribe("*")).position
    expected = [event for text in (b"a", b"b", b"c") for event in say(text).events]
    cuts = [
        lambda relay, lines=lines: relay.forward(lambda passed: passed.count(b"\n") <= lines) for lines in range(12)
    ]
    proxy.faults["/events"] = chain(cuts[2::2], cuts[7::4], repeat(Relay.forward))
    assert until(dgt.Client([proxy.url, closed_url]).subscribe(f"contract/{name}/*", after=start), b"c") == expected


def test_a_position_that_does_not_fit_is_an_error(node, client):
    height, block, network = next(client.subscribe("*")).position.split(":")
    for position, code in ((f"{height}:{'a' * 128}:{network}", 149), (f"{height}:{block}:{'a' * 64}", 150)):
        with pytest.raises(dgt.NodeError) as refused:
            next(dgt.Client([node.url, node.url]).subscribe("*", after=position))
        assert refused.value.code == code
    with pytest.raises(ValueError, match="position"):
        client.subscribe("*", after=height)
    with pytest.raises(TypeError, match="str"):
        client.subscribe(dgt.Selector("*", {"id": 7}))
    with pytest.raises(TypeError, match="not a dict"):
        client.subscribe({"type": "*", "where": {"id": "7"}})


def test_a_history_that_ends_at_a_base_fails(client, proxy, key, name):
    dgt.Container(client, name, key).create([dgt.Column("k", "LONG")], ["k"])
    page = json.dumps({"data": [], "oldest_state": "0", "paging": {"base": "7"}}).encode()
    proxy.faults["/containers"] = iter([Relay.forward, lambda relay: relay.reply(200, body=page)])
    with pytest.raises(dgt.Risky, match="up to block 7"):
        list(dgt.Container(dgt.Client(proxy.url), name).history(1))


def test_the_example_stores_each_event_once(node, name, say, tmp_path):
    def stored():
        with closing(sqlite3.connect(tmp_path / "db")) as database, suppress(sqlite3.OperationalError):
            return [data for (data,) in database.execute("SELECT data FROM events")]
        return []

    example = Path(__file__).parents[1] / "examples" / "subscribe.py"
    texts = [json.dumps(number).encode() for number in range(3)]
    for text in texts:
        say(text)
        with subprocess.Popen([sys.executable, example, node.url, name, tmp_path / "db"]) as ran:
            try:
                end = time.monotonic() + 60
                while text not in stored():
                    assert ran.poll() is None
                    assert time.monotonic() < end
                    time.sleep(0.02)
            finally:
                ran.kill()
    assert stored() == texts
