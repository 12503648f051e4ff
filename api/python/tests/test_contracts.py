import base64
import hashlib
import json
import pickle
import threading
from concurrent.futures import ThreadPoolExecutor

import cbor2
import pytest
from conftest import Relay, intkey_address, intkey_batch, intkey_value

import dgt

# Imports input, take and output, and outputs its payload.
ECHO = bytes.fromhex(
    "0061736d01000000 0112 04 60017f017f 60017f00 60027f7f00 600000"
    "0228 03 046467743105696e7075740000 04646774310474616b650001 0464677431066f75747075740002"
    "0302 0103 0503 010001 0709 01056170706c790003 0a10 010e00 4100 4100 1000 4100 1001 1002 0b"
)


def test_a_contract_is_listed_simulated_and_called(node, client, key, name):
    digest = hashlib.sha256(ECHO).hexdigest()
    deploy_echo(node, client, key, name, "ec0000")
    assert client.contracts()[name]["module"] == {"bytes": len(ECHO), "hash": digest, "problem": None, "schema": None}

    simulation = client.simulate(key.public, name, "1.0", b'"hello"')
    assert (simulation.data, simulation.changes, simulation.outputs) == ([b'"hello"'], {}, ["ec0000"])
    assert simulation.fuel > 10_000
    assert client.call(key, name, "1.0", b'"hello"')["data"] == [base64.b64encode(b'"hello"').decode()]

    stored = client.prepare(key, name, "1.0", b'"again"').encode()
    receipt = client.commit(dgt.Batch.decode(stored))
    assert (receipt.data, receipt.changes) == ([b'"again"'], {})
    assert client.commit(dgt.Batch.decode(stored)) == receipt

    with pytest.raises(dgt.WouldBeRejected, match=f"Contract {name} failed") as failed:
        client.simulate(key.public, name, "1.0", bytes(70_000))
    assert pickle.loads(pickle.dumps(failed.value)).detail == "a pointer is outside the memory"


def test_only_a_whole_batch_is_decoded(key):
    members = [dgt.Transaction.sign(key, "a", "1", payload, inputs=[], outputs=[]) for payload in (b"", bytes(20_000))]
    batch = dgt.Batch.sign(key, members)
    encoded = batch.encode()
    assert dgt.Batch.decode(encoded) == batch
    for wrong in (b"", encoded[:1], encoded[:-1], encoded * 2, b"text"):
        with pytest.raises(ValueError, match="one encoded batch"):
            dgt.Batch.decode(wrong)


def test_a_call_declares_what_it_uses_and_is_not_sent_if_it_would_fail(client, key, name):
    def call(verb, value, **options):
        payload = cbor2.dumps({"Verb": verb, "Name": name, "Value": value})
        receipt = client.call(key, "intkey", "1.0", payload, **options)
        return client.get(f"/transactions/{receipt['id']}")["data"]["header"]

    header = call("set", 1)
    assert header["inputs"] == header["outputs"] == ["1cf126"]
    assert header["nonce"].startswith(f"dgt-network:{client.network_id()}:until=")
    header = call("inc", 1, exact=True)
    assert header["inputs"] == header["outputs"] == [intkey_address(name)]
    head = client.get("/blocks", {"limit": 1})["head"]
    with pytest.raises(dgt.WouldBeRejected, match="less than 0"):
        call("dec", 3)
    assert (intkey_value(client, name), client.get("/blocks", {"limit": 1})["head"]) == (2, head)
    with pytest.raises(TypeError, match="bytes"):
        client.simulate(key.public, "intkey", "1.0", {"Verb": "set"})
    with pytest.raises(TypeError, match="public key"):
        client.simulate(key, "intkey", "1.0", b"")


def deploy_echo(node, client, key, name, prefix):
    client.call(key, "dgt_code", "1.0", ECHO)
    definition = json.dumps({"code": [hashlib.sha256(ECHO).hexdigest()], "versions": ["1.0"], "writes": [prefix]})
    node.run("proposal", "create", f"dgt.contract.{name}={definition}", "--key", "home/keys/admin.priv")


def routes(proxy, route):
    return [it for it in proxy.requests if it.path.partition("?")[0] == route]


def test_calls_share_requests_and_each_has_its_own_verdict(node, client, proxy, key, name):
    def call(number):
        batch = busy.prepare(key, name, "1.0", bytes(70_000) if number == 7 else b"%d" % number, simulate=False)
        if number == 50:
            batch = dgt.Batch("1" * 128, batch.header, batch.transactions)
        if number == 90:
            batch = intkey_batch(key, "inc", name, 1)
        try:
            return int(busy.commit(batch).data[0])
        except dgt.Error as error:
            return type(error)

    deploy_echo(node, client, key, name, "ec0001")
    proxy.socket.listen(128)
    busy = dgt.Client(proxy.url, gather=True)
    assert call(0) == 0
    # The second list commits, but its answer is lost.
    proxy.faults["/batches"] = iter([Relay.forward, Relay.lose_answer])
    with ThreadPoolExecutor(16) as threads:
        outcomes = list(threads.map(call, range(1, 200)))
    failures = {7: dgt.Rejected, 50: dgt.NodeError, 90: dgt.Rejected}
    assert outcomes == [failures.get(number, number) for number in range(1, 200)]
    assert len(routes(proxy, "/simulate")) == 1
    assert len(routes(proxy, "/batches")) < 130


def test_a_silent_post_holds_up_no_other_call(proxy, key, name):
    arrived, is_over = threading.Event(), threading.Event()
    proxy.faults["/batches"] = iter([lambda it: (arrived.set(), is_over.wait(60), it.forward())])
    busy = dgt.Client(proxy.url, gather=True)
    with ThreadPoolExecutor(1) as threads:
        first = threads.submit(busy.submit, intkey_batch(key, "set", name[:8], 1))
        assert arrived.wait(60)
        busy.submit(intkey_batch(key, "set", name, 2))
        assert not first.done()
        is_over.set()
        first.result()
