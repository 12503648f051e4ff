import json
import pickle
import socket
import time
from concurrent.futures import ThreadPoolExecutor
from contextlib import closing
from itertools import islice, repeat

import cbor2
import pytest
from conftest import Relay, intkey, intkey_address, intkey_batch, intkey_value, started

import dgt


@pytest.mark.parametrize("curve", ["ed25519", "secp256k1"])
def test_a_batch_commits_once(client, name, curve):
    key = dgt.Key.generate(curve)
    assert client.state(intkey_address(name)) is None
    client.submit(intkey_batch(key, "set", name, 1))
    head = client.get("/blocks", {"limit": 1})["head"]
    batch = dgt.Batch.sign(key, [intkey(key, "inc", name, 1, network=client.network_id())])
    client.submit(batch)
    client.submit(batch)
    client.wait(batch.id)
    assert intkey_value(client, name) == 2
    assert cbor2.loads(client.state(intkey_address(name), head=head)) == {name: 1}
    assert client.receipt(batch.transactions[0].id)["state_changes"][0]["address"] == intkey_address(name)


def test_refusals_have_the_nodes_reason(client, key, name):
    batch = dgt.Batch.sign(key, [intkey(key, "set", name, 1), intkey(key, "dec", name, 2)])
    with pytest.raises(dgt.Rejected, match="less than 0") as rejected:
        client.submit(batch)
    assert (rejected.value.batch_id, rejected.value.transaction_id) == (batch.id, batch.transactions[1].id)
    assert client.state(intkey_address(name)) is None
    with pytest.raises(dgt.Rejected, match="network"):
        client.submit(dgt.Batch.sign(key, [intkey(key, "set", name, 1, network="0" * 64)]))
    with pytest.raises(dgt.NodeError, match="invalid signature") as refused:
        client.submit(dgt.Batch("1" * 128, batch.header, batch.transactions))
    assert (refused.value.status, refused.value.code) == (400, 30)
    with pytest.raises(dgt.NodeError, match="exceeds"):
        client.submit(
            dgt.Batch.sign(key, [dgt.Transaction.sign(key, "a", "1", bytes(11 << 20), inputs=[], outputs=[])])
        )


def test_a_rejected_batch_can_commit_later(client, key, name):
    batch = intkey_batch(key, "inc", name, 1)
    with pytest.raises(dgt.Rejected):
        client.submit(batch)
    with pytest.raises(dgt.Rejected):
        client.wait(batch.id)
    client.submit(intkey_batch(key, "set", name, 1))
    client.submit(batch)
    assert intkey_value(client, name) == 2


def test_retries_post_the_same_bytes_and_heed_retry_after(client, proxy, key, name):
    client.submit(intkey_batch(key, "set", name, 1))
    faults = [lambda it: it.reply(429, {"Retry-After": "1"}), lambda it: it.reply(503), Relay.lose_answer]
    proxy.faults["/batches"] = iter(faults)
    batch, began = intkey_batch(key, "inc", name, 1), time.monotonic()
    dgt.Client(proxy.url).submit(batch)
    assert time.monotonic() - began >= 1
    assert {request.body for request in proxy.requests if request.command == "POST"} == {batch.encode()}
    assert intkey_value(client, name) == 2


@pytest.mark.parametrize(("wait_ms", "wait", "posts"), [(90_000, 90, (2, 3)), (None, None, (1,))])
def test_a_budget_is_retried_slowly_and_a_suspension_not_at_all(proxy, key, name, wait_ms, wait, posts):
    details = {"budget": "0", "member": "02ab", "name": "beta", "wait_ms": wait_ms}
    error = {"cause": "over_budget", "code": 31, "message": "full", "over_budget": details, "title": "Full"}
    body = json.dumps({"error": error}).encode()
    proxy.faults["/batches"] = repeat(lambda relay: relay.reply(429, {"Retry-After": "1"}, body))
    with pytest.raises(dgt.NodeError) as raised:
        dgt.Client(proxy.url, timeout=3).submit(intkey_batch(key, "set", name, 1))
    assert (raised.value.cause, raised.value.member, raised.value.wait) == ("over_budget", "02ab", wait)
    assert sum(request.command == "POST" for request in proxy.requests) in posts


def test_an_unknown_outcome_carries_the_batch(client, proxy, key, name):
    proxy.faults["/batches"] = repeat(Relay.lose_answer)
    proxy.faults["/batch_statuses"] = repeat(lambda it: it.reply(502))
    batch = intkey_batch(key, "set", name, 7)
    with pytest.raises(dgt.OutcomeUnknown, match=batch.id) as caught:
        dgt.Client(proxy.url, timeout=1).submit(batch)
    unknown = pickle.loads(pickle.dumps(caught.value))
    client.submit(unknown.batch)
    client.wait(unknown.batch_id)
    assert intkey_value(client, name) == 7


def test_a_refusal_after_a_lost_answer_is_no_rejection(proxy, key, name):
    refusal = b'{"error": {"code": 100, "title": "No", "message": "too large"}}'
    proxy.faults["/batches"] = iter([Relay.lose_answer, lambda it: it.reply(413, body=refusal)])
    proxy.faults["/batch_statuses"] = repeat(lambda it: it.reply(502))
    with pytest.raises(dgt.OutcomeUnknown, match="too large"):
        dgt.Client(proxy.url).submit(intkey_batch(key, "set", name, 1))


def test_a_pending_batch_is_not_committed(node, key, name):
    waiting = dgt.Batch.sign(key, [intkey(key, "set", name, 1, dependencies=["a" * 128])])
    with pytest.raises(dgt.OutcomeUnknown, match="PENDING"):
        dgt.Client(node.url, timeout=1).submit(waiting)


def test_failover_passes_closed_and_silent_nodes(node, closed_url, key, name):
    with socket.create_server(("127.0.0.1", 0)) as silent:
        client = dgt.Client([closed_url, f"http://127.0.0.1:{silent.getsockname()[1]}", node.url], timeout=4)
        client.submit(intkey_batch(key, "set", name, 1))
        assert intkey_value(client, name) == 1


def test_a_node_of_another_network_is_not_believed(proxy, tmp_path, name):
    with started(tmp_path) as other:
        proxy.faults["/blocks"] = repeat(lambda it: it.reply(503))
        with pytest.raises(dgt.BadAnswer, match="different networks"):
            dgt.Client([proxy.url, other.url]).get("/blocks")


def test_a_replica_that_is_behind_gives_no_old_answers(node, proxy, tmp_path, key, name):
    with started(tmp_path, "--network", node.folder / "home/etc/network.toml", "--follow", proxy.url) as replica:
        client = dgt.Client([proxy.url, replica.url], timeout=6)
        table, old = dgt.Container(client, name, key), intkey_batch(key, "set", name, 1)
        table.create([dgt.Column("id", "LONG")], ["id"])
        client.submit(old)
        dgt.Client(replica.url).wait(old.id)
        # The replica may still get one block, for which it has already asked.
        proxy.faults["/runs"] = repeat(lambda it: it.reply(503))
        for number in (1, 2):
            table.put([{"id": number}])
        client.wait(old.id)
        # One failure sends each of the reads to the replica.
        proxy.faults |= {route: iter([lambda it: it.reply(503)]) for route in ("/query", "/containers")}
        assert client.query(f"SELECT count(*) FROM {name}").rows == [(2,)]
        assert table.get(2) == {"id": 2}


def test_answers_are_bounded_and_checked(proxy, closed_url):
    def drip(request):
        request.reply(200)
        while True:
            request.wfile.write(b" ")
            time.sleep(0.05)

    def flood(request):
        request.reply(200)
        while True:
            request.wfile.write(bytes(1 << 20))

    address = intkey_address("a")
    for fault, timeout, error, reason in [
        (drip, 0.5, dgt.Unavailable, "timed out"),
        (flood, 60, dgt.BadAnswer, "larger than"),
        (lambda it: it.reply(200, {"Content-Length": "9"}, b"{}"), 0.5, dgt.Unavailable, "cut off"),
        (lambda it: it.reply(200, body=b"<html>"), 60, dgt.BadAnswer, "not JSON"),
        (lambda it: it.reply(200, body=b"{}"), 60, dgt.BadAnswer, "malformed"),
        (lambda it: it.reply(404), 60, dgt.NodeError, "HTTP 404"),
        (lambda it: it.reply(302, {"Location": closed_url}), 60, dgt.NodeError, "HTTP 302"),
        (lambda it: it.reply(503, {"Retry-After": "9" * 400}), 60, dgt.Unavailable, "HTTP 503"),
    ]:
        proxy.faults["/state"] = repeat(fault)
        with pytest.raises(error, match=reason):
            dgt.Client(proxy.url, timeout=timeout).state(address)


def test_a_request_has_time_while_its_bytes_move(proxy, key, name, monkeypatch):
    def steady(request):
        request.reply(200)
        for _ in range(15):
            request.wfile.write(b" " * 32_768)
            time.sleep(0.1)
        request.wfile.write(b"7")

    def late(request):
        time.sleep(1.5)
        request.forward_without_verdict()

    monkeypatch.setattr("dgt._client._TIMEOUT", 1)
    client = dgt.Client(proxy.url)
    proxy.faults |= {"/steady": repeat(steady), "/batches": iter([late])}
    assert client.get("/steady") == 7
    assert dgt.Client(proxy.url, timeout=1).get("/steady") == 7
    payload, address = cbor2.dumps({"Verb": "set", "Name": name, "Value": 1}), intkey_address(name)
    large = dgt.Transaction.sign(key, "intkey", "1.0", payload, inputs=[address] * 1000, outputs=[address] * 1000)
    batch = dgt.Batch.sign(key, [large])
    pending = b'{"data": [{"id": "%s", "status": "PENDING"}]}' % batch.id.encode()
    proxy.faults["/batch_statuses"] = repeat(lambda it: it.reply(200, body=pending), 2)
    client.submit(batch)
    assert [it.command for it in proxy.requests].count("POST") == 1


def test_a_password_is_sent_and_never_shown(proxy, closed_url):
    dgt.Client(proxy.url.replace("//", "//joe:open%20sesame@")).network_id()
    assert proxy.requests[0].headers["Authorization"] == "Basic am9lOm9wZW4gc2VzYW1l"
    client = dgt.Client(closed_url.replace("//", "//joe:sesame@"), timeout=0.2)
    with pytest.raises(dgt.Unavailable, match=closed_url) as caught:
        client.network_id()
    assert "sesame" not in repr(client) + repr(caught.value)
    for url in ("joe:sesame@host", "http://joe:sesame/x@host", "http://joe:1/sesame@host", "http://joe:sesame@[", ""):
        with pytest.raises(ValueError, match="must look like") as caught:
            dgt.Client(url)
        assert "sesame" not in repr(caught.value) + repr(caught.value.__context__)


def test_pages_show_one_block_across_a_failover(client, node, proxy, key, name):
    client.submit(dgt.Batch.sign(key, [intkey(key, "set", f"{name}{number}", 1) for number in range(7)]))
    before = [address for address, _ in client.states("1cf126")]
    proxy.faults["/state"] = iter([Relay.forward, Relay.lose_answer])
    items = dgt.Client([proxy.url, node.url]).items("/state", {"address": "1cf126", "limit": 2})
    seen = [next(items)]
    client.submit(dgt.Batch.sign(key, [intkey(key, "set", f"{name}x{number}", 1) for number in range(7)]))
    assert [item["address"] for item in [*seen, *items]] == before
    assert before == sorted(set(before))


def test_events_resume_without_gaps_or_repeats(client, node, proxy, key, name):
    client.submit(intkey_batch(key, "set", name, 0))
    with closing(client.events()) as blocks:
        start = next(blocks).height
    for _ in range(4):
        client.submit(intkey_batch(key, "inc", name, 1))

    def cut_within_the_second_delta(request):
        request.forward(lambda passed: not (passed.count(b"state_changes") == 2 and passed.endswith(b"\n\n")))

    proxy.faults["/events"] = iter([cut_within_the_second_delta, lambda it: it.reply(503), cut_within_the_second_delta])
    address = intkey_address(name)
    with closing(dgt.Client(proxy.url).events([address], after=start)) as blocks:
        seen = list(islice(blocks, 4))
        client.submit(intkey_batch(key, "inc", name, 1))
        seen.append(next(blocks))
    assert [block.height for block in seen] == list(range(start + 1, start + 6))
    assert [cbor2.loads(block.changes[address])[name] for block in seen] == [1, 2, 3, 4, 5]
    assert sum(request.path.startswith("/events") for request in proxy.requests) == 4


def test_a_gap_in_the_events_is_an_error(client, proxy, key, name):
    def without_position(request):
        del request.headers["Last-Event-ID"]
        request.forward()

    client.submit(intkey_batch(key, "set", name, 0))
    proxy.faults["/events"] = iter([without_position])
    with pytest.raises(dgt.BadAnswer, match="after block 0"):
        next(dgt.Client(proxy.url).events(after=0))
    with pytest.raises(dgt.NodeError, match="height"):
        next(client.events(after=10**9))


def test_threads_share_a_client(client, key, name):
    client.submit(intkey_batch(key, "set", name, 0))
    with ThreadPoolExecutor(8) as pool:
        list(pool.map(client.submit, [intkey_batch(key, "inc", name, 1) for _ in range(24)]))
    assert intkey_value(client, name) == 24
