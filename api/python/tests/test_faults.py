"""Slips of the caller, and nodes that are broken or behind."""

import enum
import json
import ssl
import time
from contextlib import closing, suppress
from datetime import datetime, timedelta, timezone
from itertools import count, cycle, repeat
from urllib.parse import parse_qsl, urlsplit
from urllib.request import ProxyHandler, build_opener

import pytest
from conftest import Relay, intkey_address, intkey_batch, intkey_value, started
from cryptography import x509
from cryptography.hazmat.primitives import hashes, serialization
from cryptography.hazmat.primitives.asymmetric import ec

import dgt

STREAM = {"Content-Type": "text/event-stream"}


def answering(value, status=200):
    return lambda it: it.reply(status, body=json.dumps(value).encode())


def replacing(old, new):
    def fault(request):
        with build_opener(ProxyHandler({})).open(f"http://{request.server.target}{request.path}") as answer:
            request.reply(200, body=answer.read().replace(old.encode(), new.encode()))

    return fault


@pytest.fixture
def payee():
    return dgt.account_of(dgt.Key.generate().public)


@pytest.fixture
def payer(node, proxy, key):
    node.fund(dgt.account_of(key.public), 100)
    return dgt.Wallet(dgt.Client(proxy.url), key)


def test_a_replica_that_is_behind_does_not_deny_a_payment(node, proxy, tmp_path, key, name, payer, payee):
    with started(tmp_path, "--network", node.folder / "home/etc/network.toml", "--follow", proxy.url) as replica:
        batch = intkey_batch(key, "set", name, 1)
        dgt.Client(node.url).submit(batch)
        dgt.Client(replica.url).wait(batch.id)
        # The replica may still get one block, for which it has already asked.
        proxy.faults["/runs"] = repeat(lambda it: it.reply(503))
        payer.pay(payee, 1, transfer_id="filler")
        payer.pay(payee, 1, transfer_id="a")
        proxy.faults["/dec"] = iter([lambda it: it.reply(503)])
        assert dgt.Wallet(dgt.Client([proxy.url, replica.url]), key).pay(payee, 1, transfer_id="a").is_repeat


def test_a_batch_that_the_node_has_lost_is_posted_again(proxy, key, name):
    proxy.faults["/batches"] = iter([answering({}, 202)])
    client = dgt.Client(proxy.url, timeout=30)
    client.submit(intkey_batch(key, "set", name, 1))
    assert intkey_value(client, name) == 1


def test_deadlines_count_from_the_newest_block_if_the_clock_is_before_it(node, monkeypatch, key, name, payer, payee):
    def set_back(hours):
        monkeypatch.setattr(time, "time_ns", lambda: int((time.time() - 3600 * hours) * 1e9))

    set_back(2)
    payer.pay(payee, 1, transfer_id="a")
    table = dgt.Container(dgt.Client(node.url), name, key)
    table.create([dgt.Column("id", "LONG")], ["id"])
    set_back(100)
    with pytest.raises(dgt.BadAnswer, match="hours ahead"):
        payer.pay(payee, 1, transfer_id="b")
    dgt.Wallet(dgt.Client(node.url, trust_chain_time=True), key).pay(payee, 1, transfer_id="b")
    assert payer.balance() == 98


def test_transfer_ids_that_look_alike_are_refused(payer, payee):
    for transfer_id in ("a\n", " a", "\ufeffa", "a\xa0b", "Ma\u0308rz"):
        with pytest.raises(ValueError, match="printable"):
            payer.pay(payee, 1, transfer_id=transfer_id)


def test_only_its_own_receipt_proves_a_payment(proxy, payer, payee):
    proxy.faults["/batches"] = proxy.faults["/batch_statuses"] = repeat(Relay.forward_without_verdict)
    for number, (old, new) in enumerate([(payee, payer.account), ('"-1"', '"-2"'), ('"id": "', '"id": "0')]):
        proxy.faults["/receipts"] = iter([replacing(old, new)])
        with pytest.raises(dgt.OutcomeUnknown, match="receipt"):
            payer.pay(payee, 1, transfer_id=str(number))


def test_malformed_values_are_not_converted(proxy, key, name, payer):
    for balance in ("NaN", 0.1, True):
        proxy.faults["/dec"] = iter([answering({"data": {"balance": balance}})])
        with pytest.raises(dgt.BadAnswer):
            payer.balance()
    table = dgt.Container(dgt.Client(proxy.url), name, key)
    table.create([dgt.Column(f"c{kind}", kind) for kind in ("LONG", "BOOL", "TIMESTAMP")], ["cLONG"])
    for values in ([1.5, None, None], [1, "false", None], [1, None, "2024-01-01T00:00:00"]):
        rows = table.rows()
        proxy.faults["/containers"] = iter([answering({"data": [{"values": values}]})])
        with pytest.raises(dgt.BadAnswer):
            next(rows)


def test_slips_with_types(client, key, name):
    words = enum.Enum("Words", {"TABLE": name, "TEA": "tea"}, type=str)
    table = dgt.Container(client, words.TABLE, key)
    table.create([dgt.Column("item", "STRING")], ["item"])
    table.put([{"item": words.TEA}, {"item": "item"}])
    assert table.get(words.TEA) == {"item": "tea"}
    for slip in (
        lambda: table.delete({"item": "tea"}),
        lambda: client.get("/blocks", {"head": None}),
        lambda: dgt.Wallet(client, "alice.priv"),
        lambda: dgt.Container(client, name, "alice.priv"),
        lambda: dgt.Client(tls=False),
    ):
        with pytest.raises(TypeError):
            slip()


def test_events_begin_at_the_call(client, key, name):
    with closing(client.events()) as blocks:
        client.submit(intkey_batch(key, "set", name, 1))
        client.submit(intkey_batch(key, "set", f"{name}x", 1))
        assert intkey_address(f"{name}x") not in next(blocks).changes
        assert intkey_address(name) in next(blocks).changes


def test_events_leave_a_node_that_is_behind(node, client, proxy, key, name):
    def idle(request):
        request.reply(200, STREAM)
        for _ in range(600):
            request.wfile.write(b":\n\n")
            time.sleep(0.05)

    client.submit(intkey_batch(key, "set", name, 1))
    began = time.monotonic()
    for fault in (idle, answering({"error": {"code": 107, "title": "No", "message": "no such height"}}, 400)):
        proxy.faults["/events"] = repeat(fault)
        with closing(dgt.Client([proxy.url, node.url]).events(after=0)) as blocks:
            assert next(blocks).height == 1
    assert time.monotonic() - began < 30


def test_broken_streams_end_with_an_error(proxy):
    deep = b"event: state-delta\ndata: " + b"[" * 200_000 + b"\n\n"
    for body, error in [(b"", dgt.Unavailable), (b"event: state-delta\n", dgt.Unavailable), (deep, dgt.BadAnswer)]:
        proxy.faults["/events"] = repeat(lambda it, body=body: it.reply(200, STREAM, body))
        with pytest.raises(error):
            next(dgt.Client(proxy.url, timeout=0.5).events(after=0))


def test_pages_that_lead_nowhere_end_with_an_error(proxy):
    for data, starts in [([1], cycle("ab")), ([], count())]:
        proxy.faults["/state"] = (answering({"data": data, "paging": {"next": f"/?start={it}"}}) for it in starts)
        with pytest.raises(dgt.BadAnswer, match="do not advance"):
            list(dgt.Client(proxy.url, timeout=1).items("/state"))


def test_a_long_search_with_empty_pages_goes_on(proxy):
    def search(request):
        # As a node does, it searches for a while before it answers.
        time.sleep(0.1)
        # Counting requests would skip a page whenever one is hedged.
        start = int(dict(parse_qsl(urlsplit(request.path).query)).get("start", 0))
        page = {"data": [7]} if start == 12 else {"data": [], "paging": {"next": f"/?start={start + 1}"}}
        answering(page)(request)

    proxy.faults["/state"] = repeat(search)
    assert list(dgt.Client(proxy.url, timeout=1).items("/state")) == [7]


def test_a_chunk_of_negative_size_is_bounded(proxy):
    sent = []

    def flood(request):
        request.reply(200, {"Transfer-Encoding": "chunked"}, b"-1\r\n")
        for _ in range(400):
            sent.append(request.wfile.write(bytes(1 << 20)))

    proxy.faults["/blocks"] = iter([flood])
    # If Python itself refuses the chunk, the request is repeated and succeeds.
    with suppress(dgt.BadAnswer):
        dgt.Client(proxy.url).get("/blocks")
    assert len(sent) < 400


def test_a_client_does_not_stay_with_a_broken_node(node, proxy):
    for fault in (lambda it: it.reply(200, body=b"<html>"), lambda it: it.reply(404)):
        proxy.faults["/blocks"] = repeat(fault)
        client = dgt.Client([proxy.url, node.url])
        with pytest.raises(dgt.Error):
            client.get("/blocks")
        assert client.get("/blocks")["data"]


def test_https(connections, tmp_path, key, name):
    secret, now = ec.generate_private_key(ec.SECP256R1()), datetime.now(timezone.utc)
    subject, day = x509.Name.from_rfc4514_string("CN=localhost"), timedelta(days=1)
    certificate = (
        x509.CertificateBuilder(subject, subject, secret.public_key(), 1, now - day, now + day)
        .add_extension(x509.SubjectAlternativeName([x509.DNSName("localhost")]), critical=False)
        .sign(secret, hashes.SHA256())
    )
    pem, chain, private = serialization.Encoding.PEM, tmp_path / "chain.pem", tmp_path / "key.pem"
    chain.write_bytes(certificate.public_bytes(pem))
    private.write_bytes(secret.private_bytes(pem, serialization.PrivateFormat.PKCS8, serialization.NoEncryption()))
    tls = ssl.create_default_context(cafile=chain)
    with started(tmp_path, "--set", f"api.tls_certificate={chain}", "--set", f"api.tls_key={private}") as node:
        url = node.url.replace("127.0.0.1", "localhost")
        client = dgt.Client(url, tls=tls)
        client.submit(intkey_batch(key, "set", name, 1))
        assert intkey_value(client, name) == 1
        assert len(connections) == 1
        with closing(client.events(after=0)) as blocks:
            assert intkey_address(name) in next(blocks).changes
        began = time.monotonic()
        for wrong in (dgt.Client(url), dgt.Client(node.url, tls=tls)):
            with pytest.raises(dgt.Unavailable, match="not trusted"):
                wrong.network_id()
        assert time.monotonic() - began < 30
        with pytest.raises(dgt.Unavailable, match="need https"):
            dgt.Client(url.replace("https", "http"), timeout=0.5).network_id()
        with pytest.raises(ValueError, match="encrypted"):
            dgt.Client(url.replace("https", "http"), tls=tls)
