"""What the scenarios that all libraries share cannot stage: tests/it/clients/guarantees/keyed.rs has those."""

import base64
import itertools
import json
import pickle
from concurrent.futures import ThreadPoolExecutor
from datetime import datetime
from decimal import Decimal
from pathlib import Path

import cbor2
import pytest
from conftest import Relay, run_dgt, started

import dgt
from dgt._request_digest import call_operation, private_digest, request_digest, row_operation
from dgt._values import to_cell
from dgt._write_status import record_address

VECTORS = json.loads((Path(__file__).parents[3] / "tests/vectors/idempotency-keys.json").read_bytes())
MEMBER = dgt.Key.generate()
PARSERS = {
    "STRING": str,
    "BOOL": lambda text: text == "true",
    "FLOAT": float,
    "DOUBLE": float,
    "BLOB": bytes.fromhex,
    "TIMESTAMP": lambda text: datetime.fromisoformat(text.replace("Z", "+00:00")),
    "DECIMAL(12,2)": Decimal,
}
# (module (memory 1) (func (export "apply")))
IDLE_CONTRACT = "0061736d01000000010401600000030201000503010001070901056170706c7900000a040102000b"
ROW = {"id": 1, "price": 950_000}


@pytest.fixture(scope="module")
def node(tmp_path_factory):
    """A network of one node, which holds the private values of `MEMBER`."""
    with started(tmp_path_factory.mktemp("holder"), "--set", f"private.member={MEMBER.public}") as node:
        node.run("member", "set", "alpha", "--node", "home/keys/net.pub", "--key", node.key_file(MEMBER))
        node.token = run_dgt(node.folder, "client", "add", "teller", "--role", "write", "--private", "--home", "home")
        yield node


@pytest.fixture
def client(node, proxy):
    return dgt.Client(proxy.url, token=node.token)


def new_table(client, name, key, *, private=False):
    table = dgt.Container(client, name, key)
    columns = [dgt.Column("id", "LONG"), dgt.Column("price", "LONG", private=private)]
    table.create(columns, ["id"], holders=[MEMBER.public] if private else [])
    return table


def deploy(node, name):
    (node.folder / "idle.wasm").write_bytes(bytes.fromhex(IDLE_CONTRACT))
    node.run("contract", "deploy", "idle.wasm", "--name", name, "--key", "home/keys/admin.priv")


def command(verb, name):
    return cbor2.dumps({"Verb": verb, "Name": name, "Value": 1})


def routes(proxy):
    return [request.path.partition("?")[0] for request in proxy.requests]


def replying(status, answer):
    def reply(relay):
        relay.reply(status, {"Content-Type": "application/json"}, json.dumps(answer).encode())

    return reply


def operation_of(vector):
    if "call" in vector:
        return call_operation(vector["call"], bytes.fromhex(vector["payload_hex"]))
    verb = "put" if "put" in vector else "delete"
    container = VECTORS["containers"][vector[verb]]
    columns = dict(container["columns"])
    types = [columns[name] for name in (columns if verb == "put" else container["key"])]
    texts = zip(types, vector["row" if verb == "put" else "key"], strict=False)
    cells = [None if text is None else to_cell(kind, PARSERS.get(kind, int)(text)) for kind, text in texts]
    return row_operation(verb, vector[verb], types, cells)


def test_digests_and_addresses_are_those_of_the_vectors():
    # Only the Rust library pays for a call with a key.
    requests = [request for request in VECTORS["requests"] if "hold" not in request["operations"][0]]
    assert len(requests) > 10
    for request in requests:
        assert request_digest(map(operation_of, request["operations"])) == request["digest"], request["name"]
    for vector in VECTORS["private"]:
        assert private_digest([bytes.fromhex(text) for text in vector["commitments"]]) == vector["digest"]
    for vector in VECTORS["addresses"]:
        assert record_address(vector["signer"], vector["key"]) == vector["address"]


def test_a_retry_is_done_although_its_simulation_or_its_signer_fails(node, client, proxy, key, name):
    def refuse(*_):
        raise RuntimeError("the key service is down")

    def call(signer, idempotency_key):
        return client.call(signer, name, "1.0", b"{}", idempotency_key=idempotency_key)

    deploy(node, name)
    broken = dgt.ExternalKey(key.public, refuse)
    with pytest.raises(dgt.SigningError):
        call(broken, "call")
    first = call(key, "call")
    assert (first.is_repeat, first.receipt is None) == (False, False)
    expected = dgt.Written("call", True, first.transaction_id, first.batch_id, first.receipt)
    assert call(broken, "call") == expected

    node.run("contract", "pause", name, "--key", "home/keys/admin.priv")
    assert call(key, "call") == expected
    with pytest.raises(dgt.WouldBeRejected):
        call(key, "another")
    status = dgt.write_status(client, key.public, "call")
    assert (status.status, status.batch_id, status.receipts) == ("done", first.batch_id, (first.receipt,))
    assert dgt.write_status(client, MEMBER, "call").status == "unused"

    # A node leaves out receipts that are too large.
    record = client.get("/idempotency_key", {"signer": key.public, "key": "call"})["data"]
    body = json.dumps({"data": record | {"receipts": None}}).encode()
    proxy.faults["/idempotency_key"] = iter([lambda relay: relay.reply(200, {"dgt-position": client.position}, body)])
    assert call(key, "call") == expected


def test_attempts_that_share_a_request_take_effect_once(node, key, name):
    table = new_table(dgt.Client(node.url, gather=True), name, key)
    with ThreadPoolExecutor(12) as threads:
        attempts = threads.map(lambda number: table.put([ROW], idempotency_key=f"row-{number % 3}"), range(12))
        assert [written.is_repeat for written in attempts].count(False) == 3


def test_a_new_admin_key_finds_its_members_keys(tmp_path, name):
    with started(tmp_path) as node:
        client, heir = dgt.Client(node.url), dgt.Key.generate()
        new_table(client, name, dgt.Key.load(node.folder / "home/keys/admin.priv")).put([ROW], idempotency_key="row")
        assert dgt.write_status(client, heir, "row").status == "unused"
        node.run("member", "replace-key", node.key_file(heir), "--key", "home/keys/admin.priv")
        assert dgt.Container(client, name, heir).put([ROW], idempotency_key="row").is_repeat


def test_private_values_are_compared_at_any_holder(node, proxy, key, name):
    new_table(dgt.Client(node.url, token=node.token), name, key, private=True).put([ROW], idempotency_key="row")
    stranger = replying(403, {"error": {"code": 143, "title": "Not a Holder", "message": "No."}})
    proxy.faults["/private"] = iter([Relay.forward, stranger])
    both = dgt.Client([proxy.url, node.url], token=node.token)
    assert dgt.Container(both, name, key).put([ROW], idempotency_key="row").is_repeat


def test_the_users_of_a_role_share_their_keys(node, client, name):
    admin, users = dgt.Key.load(node.folder / "home/keys/admin.priv"), [dgt.Key.generate(), dgt.Key.generate()]
    for label, user in zip(("ann", "ben"), users, strict=True):
        dgt.enrol(client, admin, dgt.enrolment_request(client, user, admin.public, label), roles=["clerk"])
    ann, ben = (dgt.act_as(client, user, admin.public, "clerk") for user in users)
    assert not new_table(client, name, ann).put([ROW], idempotency_key="row").is_repeat
    dgt.remove_user(client, admin, users[1].public)
    assert dgt.Container(client, name, ben).put([ROW], idempotency_key="row").is_repeat


def test_the_usual_write_checks_the_protocol_only_once_and_reads_no_record(client, proxy, key, name):
    table = new_table(client, name, key)
    table.put([ROW], idempotency_key="first")
    proxy.requests.clear()
    table.put([ROW], idempotency_key="second")
    assert [route for route in routes(proxy) if route != "/dag"] == [f"/containers/{name}", "/batches"]


def test_a_large_put_is_one_batch_or_is_not_sent(client, proxy, key, name):
    table = new_table(client, name, key)
    proxy.requests.clear()
    for count in (0, 10_000):
        with pytest.raises(ValueError, match="1 to 9999 rows"):
            table.put(({"id": number} for number in range(count)), idempotency_key="all")
    assert "/batches" not in routes(proxy)

    table.put([{"id": 1500}])
    rows = [{"id": number} for number in range(2001)]
    with pytest.raises(dgt.Rejected) as conflict:
        table.put(rows, if_absent=True, idempotency_key="all")
    assert (conflict.value.row_index, len(list(table.rows()))) == (1500, 1)
    assert not table.put(rows, idempotency_key="all").is_repeat
    assert table.put(iter(rows), idempotency_key="all").is_repeat


def test_a_retry_reads_the_definition_again_after_a_node_that_was_behind(client, proxy, key, name):
    table = new_table(client, name, key)
    table.put([ROW], idempotency_key="row")
    absent = {"error": {"code": 121, "title": "Container Not Found", "message": "There is no container"}}
    proxy.faults["/containers"] = iter([replying(404, absent)])
    assert table.put(iter([ROW]), idempotency_key="row").is_repeat


def test_private_values_are_compared_only_with_the_first_attempts(node, client, proxy, key, name):
    table = new_table(client, name, key, private=True)
    first = table.put([ROW], idempotency_key="row")
    with pytest.raises(dgt.NotComparable) as unreadable:
        dgt.Container(dgt.Client(node.url), name, key).put([ROW], idempotency_key="row")
    assert (unreadable.value.code, unreadable.value.record.batch_id) == ("not_comparable", first.batch_id)

    # The first of each pair of requests is the post.
    forged = base64.b64encode(bytes(32) + cbor2.dumps([7])).decode()
    proxy.faults["/private"] = iter([Relay.forward, replying(200, {"data": [forged]})])
    with pytest.raises(dgt.NotComparable, match="changed or erased"):
        table.put([ROW | {"price": 7}], idempotency_key="row")
    proxy.faults["/private"] = iter([Relay.forward, replying(200, {"data": [None]})])
    with pytest.raises(dgt.OutcomeUnknown, match="not received"):
        table.put([ROW], idempotency_key="row")
    assert table.put([ROW], idempotency_key="row").is_repeat

    # Long after the commit, the values will not arrive any more.
    record = client.get("/idempotency_key", {"signer": key.public, "key": "row"})["data"]
    old = json.dumps({"data": record | {"time_ms": int(record["time_ms"]) - 600_000}}).encode()
    proxy.faults["/idempotency_key"] = iter([lambda relay: relay.reply(200, {"dgt-position": client.position}, old)])
    proxy.faults["/private"] = iter([Relay.forward, replying(200, {"data": [None]})])
    with pytest.raises(dgt.NotComparable, match="missing their values"):
        table.put([ROW], idempotency_key="row")


def test_a_record_that_cannot_be_trusted_leaves_the_outcome_unknown(client, proxy, key, name):
    table = new_table(client, name, key)
    table.put([ROW], idempotency_key="row")
    record, unused = (
        client.get("/idempotency_key", {"signer": key.public, "key": text})["data"] for text in ("row", "other")
    )
    position = {"dgt-position": client.position}
    for data in (unused, unused | {"key": "row"}, record | {"status": "later"}, record | {"digest": None}, []):
        body = json.dumps({"data": data}).encode()
        proxy.faults["/idempotency_key"] = itertools.repeat(lambda relay, body=body: relay.reply(200, position, body))
        with pytest.raises(dgt.OutcomeUnknown, match="idempotency key 'row'") as unknown:
            table.put([ROW], idempotency_key="row")
        assert str(pickle.loads(pickle.dumps(unknown.value))) == str(unknown.value)

    pruned = json.dumps({"data": record | {"block_num": None, "batch_id": None, "receipts": None}}).encode()
    proxy.faults["/idempotency_key"] = iter([lambda relay: relay.reply(200, position, pruned)])
    assert table.put([ROW], idempotency_key="row") == dgt.Written("row", True, record["transaction_id"], None, None)


def test_errors_survive_pickling(client, key, name):
    new_table(client, name, key).put([ROW], idempotency_key="row")
    record = dgt.write_status(client, key, "row")
    for error in (dgt.TooLate(record), dgt.IdempotencyKeyUsed(record), dgt.NotComparable(record, "it is gone")):
        copy = pickle.loads(pickle.dumps(error))
        assert (type(copy), str(copy), copy.record) == (type(error), str(error), record)


@pytest.mark.parametrize("text", ["", "x" * 256, " x", "a\u0308", "x\n", 17])
def test_a_bad_key_is_refused_without_a_request(closed_url, key, text):
    with pytest.raises(ValueError, match="an idempotency key must be"):
        dgt.Client(closed_url).call(key, "notes", "1.0", b"", idempotency_key=text)


def test_a_pinned_client_signs_and_sends_nothing_for_another_network(client, proxy, key, name):
    with pytest.raises(ValueError, match="a network's id"):
        dgt.Client(proxy.url, network_id="main")
    dgt.Client(proxy.url, network_id=client.network_id()).call(key, "intkey", "1.0", command("set", name))
    proxy.requests.clear()
    pinned = dgt.Client(proxy.url, network_id="0" * 64)
    for action in (
        lambda: pinned.call(key, "intkey", "1.0", command("inc", name)),
        lambda: next(pinned.subscribe("*", after=client.position)),
    ):
        with pytest.raises(dgt.OtherNetwork, match=client.network_id()):
            action()
    assert set(routes(proxy)) == {"/status"}
