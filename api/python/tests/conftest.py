"""Real nodes, whose program is `DGT_BINARY`, and a proxy that puts faults between a client and a node."""

import hashlib
import http.client
import os
import re
import secrets
import socket
import subprocess
import threading
import time
from contextlib import contextmanager, suppress
from http.server import BaseHTTPRequestHandler, ThreadingHTTPServer

import cbor2
import pytest

import dgt

COIN = """
name = "DEC"
total = 900000000000
decimals = 7
foundation_share = 20
minting_share = 70
burns = 3
limit = 0
spend_period = 0
admin = "bank.pub"
consortium = "consortium.pub"
issuers = { needed = 1, members = ["bank.pub"] }
signers = { needed = 1, members = ["bank.pub"] }
"""


def program():
    assert "DGT_BINARY" in os.environ, "set DGT_BINARY to the path of the program dgt"
    return os.path.abspath(os.environ["DGT_BINARY"])


def run_dgt(folder, *arguments):
    command = [program(), *map(str, arguments)]
    environment = {"HOME": str(folder)}
    ran = subprocess.run(
        command, cwd=folder, env=environment, stdin=subprocess.DEVNULL, capture_output=True, text=True, timeout=60
    )
    assert ran.returncode == 0, ran.stderr
    return ran.stdout


class Node:
    def __init__(self, folder, url):
        self.folder, self.url = folder, url

    def run(self, *arguments):
        return run_dgt(self.folder, *arguments, "--url", self.url)

    def key_file(self, key):
        path = self.folder / f"{key.public}.priv"
        if not path.exists():
            key.save(path)
        return path

    def fund(self, account, amount):
        self.run(
            "dec", "payout", "minting", amount, "--to", account, "--tid", secrets.token_hex(8), "--key", "bank.priv"
        )


def started(folder, *options):
    return running(folder, ["start", "--home", "home", "--api", "127.0.0.1:0", "--admin", "127.0.0.1:0", *options])


@contextmanager
def running(folder, arguments):
    log = folder / "log"
    command = [program(), *arguments]
    with log.open("w") as output:
        process = subprocess.Popen(command, cwd=folder, env={"HOME": str(folder)}, stdout=output, stderr=output)
    try:
        end = time.monotonic() + 60
        while not (found := re.search(r"API +(https?://\S+)\n", log.read_text())):
            assert process.poll() is None, log.read_text()
            assert time.monotonic() < end, log.read_text()
            time.sleep(0.02)
        yield Node(folder, found[1])
    finally:
        process.kill()
        process.wait()


@pytest.fixture(scope="session")
def node(tmp_path_factory):
    """A network of one node that has issued its coin."""
    with started(tmp_path_factory.mktemp("node")) as node:
        for name in ("bank", "consortium"):
            dgt.Key.generate().save(node.folder / f"{name}.priv")
        (node.folder / "coin.toml").write_text(COIN)
        node.run("dec", "emission", "coin.toml", "--key", "home/keys/admin.priv")
        yield node


@pytest.fixture
def client(node):
    return dgt.Client(node.url)


@pytest.fixture
def key():
    return dgt.Key.generate()


@pytest.fixture
def name():
    """It is also fit for a contract, whose prefix must not begin with 00."""
    names = iter(lambda: f"n{secrets.token_hex(8)}", None)
    return next(it for it in names if hashlib.sha512(it.encode()).digest()[0])


@pytest.fixture
def closed_url():
    """A port that is reserved, and refuses connections."""
    with socket.socket() as reserved:
        reserved.bind(("127.0.0.1", 0))
        yield f"http://127.0.0.1:{reserved.getsockname()[1]}"


@pytest.fixture
def connections(monkeypatch):
    """The sockets that clients open from now on."""

    def connect(*arguments, connect=dgt._http.connect):
        opened.append(connect(*arguments))
        return opened[-1]

    opened = []
    monkeypatch.setattr(dgt._http, "connect", connect)
    return opened


def intkey_address(name):
    return "1cf126" + hashlib.sha512(name.encode()).hexdigest()[-64:]


def intkey(key, verb, name, value, **options):
    payload, addresses = cbor2.dumps({"Verb": verb, "Name": name, "Value": value}), [intkey_address(name)]
    return dgt.Transaction.sign(key, "intkey", "1.0", payload, inputs=addresses, outputs=addresses, **options)


def intkey_batch(key, verb, name, value):
    return dgt.Batch.sign(key, [intkey(key, verb, name, value)])


def intkey_value(client, name):
    return cbor2.loads(client.state(intkey_address(name)))[name]


class Relay(BaseHTTPRequestHandler):
    """Passes a request on to the node, unless the server has a fault for its route."""

    def do_GET(self):
        self.body = self.rfile.read(int(self.headers.get("Content-Length", 0)))
        self.server.requests.append(self)
        route = "/" + re.split("[/?]", self.path)[1]
        fault = next(self.server.faults.get(route, iter(())), Relay.forward)
        with suppress(OSError):
            fault(self)

    do_POST = do_GET

    def forward(self, keep=lambda passed: True):
        """Passes the answer back for as long as `keep` accepts what would then have been passed."""
        upstream = http.client.HTTPConnection(self.server.target, timeout=30)
        try:
            upstream.request(self.command, self.path, self.body or None, dict(self.headers))
            with upstream.getresponse() as answer:
                passed = bytearray()
                if keep(passed):
                    names = ("content-type", "content-length")
                    headers = {name: value for name, value in answer.getheaders() if name.startswith(("dgt-", *names))}
                    self.reply(answer.status, headers)
                    while line := answer.readline():
                        passed += line
                        if not keep(passed):
                            break
                        self.wfile.write(line)
        finally:
            upstream.close()

    def forward_without_verdict(self):
        self.path = re.sub(r"(verdict|receipts)=\w+", "", self.path)
        self.forward()

    def lose_answer(self):
        self.forward(lambda passed: False)

    def reply(self, status, headers=None, body=b""):
        self.send_response(status)
        for header in (headers or {}).items():
            self.send_header(*header)
        self.end_headers()
        self.wfile.write(body)

    def log_message(self, *arguments):
        pass


@pytest.fixture
def proxy(node):
    """`faults` maps the first part of a path to an iterator of functions, each of which handles one request."""
    with ThreadingHTTPServer(("127.0.0.1", 0), Relay) as server:
        server.target, server.faults, server.requests = node.url.removeprefix("http://"), {}, []
        server.url = f"http://127.0.0.1:{server.server_port}"
        threading.Thread(target=server.serve_forever, args=[0.01]).start()
        yield server
        server.shutdown()
