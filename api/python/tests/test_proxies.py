"""Forward proxies. `127.1` is this machine, but the client does not know that."""

import os
import socket
import threading
from contextlib import suppress
from pathlib import Path
from socketserver import StreamRequestHandler, ThreadingTCPServer
from urllib.parse import urlsplit

import pytest
from conftest import intkey_batch, intkey_value

import dgt
from dgt._proxy import is_exempt


class Forward(StreamRequestHandler):
    """Passes plain requests to the node, and keeps the first byte that arrives in a tunnel."""

    def handle(self):
        head = b"".join(iter(self.rfile.readline, b"\r\n")).decode()
        if head.startswith("CONNECT"):
            self.wfile.write(b"HTTP/1.1 200 OK\r\n\r\n")
            self.server.heads.append(head + self.rfile.read(1).hex())
            return
        self.server.heads.append(head)
        length = head.partition("Content-Length: ")[2].partition("\r")[0]
        with socket.create_connection(self.server.node) as node, suppress(OSError):
            node.sendall(f"{head}Connection: close\r\n\r\n".encode() + self.rfile.read(int(length or 0)))
            while piece := node.recv(1 << 16):
                self.wfile.write(piece)


@pytest.fixture
def forward(node, monkeypatch):
    for name in [name for name in os.environ if name.lower().endswith("_proxy")]:
        monkeypatch.delenv(name)
    with ThreadingTCPServer(("127.0.0.1", 0), Forward) as server:
        server.node, server.heads = ("127.0.0.1", urlsplit(node.url).port), []
        monkeypatch.setenv("http_proxy", f"http://ann:s%40fe@127.0.0.1:{server.server_address[1]}")
        threading.Thread(target=server.serve_forever, args=[0.01]).start()
        yield server
        server.shutdown()


def test_plain_http_is_forwarded_and_https_is_tunnelled(forward, key, name):
    login = "Proxy-Authorization: Basic YW5uOnNAZmU=\r\n"
    client = dgt.Client("http://127.1:1", use_proxy=True)
    client.submit(intkey_batch(key, "set", name, 1))
    assert intkey_value(client, name) == 1
    assert all(head.split()[1].startswith("http://127.1:1/") and login in head for head in forward.heads)
    forward.heads.clear()
    with pytest.raises(dgt.Unavailable):
        dgt.Client("https://127.1", timeout=2, use_proxy=True).network_id()
    tunnel = forward.heads[0]
    assert tunnel.startswith("CONNECT 127.1:443 ")
    assert login in tunnel
    assert tunnel.endswith("16"), "a TLS handshake"


def test_other_requests_go_directly_and_an_unusable_proxy_is_an_error(node, forward, monkeypatch):
    url = node.url.replace("127.0.0.1", "127.1")
    assert dgt.Client(url).network_id() == dgt.Client(node.url, use_proxy=True).network_id()
    monkeypatch.setenv("ALL_PROXY", "socks5://127.0.0.1:1")
    with pytest.raises(ValueError, match="ALL_PROXY"):
        dgt.Client(url, use_proxy=True)
    monkeypatch.setenv("no_proxy", url.removeprefix("http://"))
    assert dgt.Client(url, use_proxy=True).network_id()
    assert not forward.heads


def test_entries_cover_domains_ranges_and_ports():
    for case in (Path(__file__).parents[3] / "tests/vectors/no-proxy.txt").read_text().splitlines()[1:]:
        way, url, entries = case.split(" ", 2)
        parts = urlsplit(url)
        port = parts.port or {"http": 80, "https": 443}[parts.scheme]
        assert is_exempt(entries, parts.hostname, port) == (way == "direct"), case
