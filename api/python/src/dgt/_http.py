"""HTTP with one node. Each request has a deadline and a size limit, and no redirects."""

import email.utils
import http.client
import io
import ipaddress
import json
import math
import re
import socket
import ssl
import time
from collections.abc import Callable, Iterator, Mapping
from contextlib import contextmanager, suppress
from typing import Any, cast
from urllib.parse import quote, urlencode, urlsplit

from ._errors import BadAnswer, NodeError
from ._pool import Pool
from ._proxy import basic, proxy_for
from ._session import FOREIGN, POSITION_HEADER, Session

_LARGEST_ANSWER = 256 << 20
_LARGEST_ERROR = 64 << 10
_CONNECT_SECONDS = 5.0
# In bytes per second. A transfer that keeps to it never runs out of time.
_LEAST_RATE = 32 << 10
# A node that keeps a query waiting is probed after this long, and has as long to answer.
_PROBE_SECONDS = 2.0
_MISSED_PROBES = 2
_FRESH_UNSUPPORTED = 154
_PASSING_STATUSES = (408, 429, 500, 502, 503, 504)
_TOKEN = re.compile(r"[A-Za-z0-9._~+/=-]+")
_TOKEN_IN_URL = re.compile(r"(dgt_[0-9a-f]{64}|eyJ[\w-]+\.[\w-]+\.[\w-]+)[:@]")

Token = str | Callable[[str], str] | None


class Passing(Exception):
    """A failure that another node, or the same one after `pause` seconds, may not have."""

    def __init__(self, reason: str, pause: float = 0.0, status: int | None = None) -> None:
        super().__init__(reason)
        self.pause, self.status = pause, status


class Stale(Passing):
    """A kept connection ended without an answer. It may have been closed for being idle, or the request has arrived."""


class Deadline:
    """A moment on the monotonic clock, and a count of the bytes received on the way to it.

    Transfers postpone it, but never beyond `latest`. While an answer is due, a `probed` node must show that it lives.
    """

    def __init__(self, seconds: float, latest: float = math.inf, probed: "Node | None" = None) -> None:
        self.reset(seconds)
        self.latest, self.probed = latest, probed

    def reset(self, seconds: float) -> None:
        self._end, self._seconds, self.latest = time.monotonic() + seconds, seconds, math.inf
        self.received = 0

    def count_sent(self, count: int) -> None:
        """Adds the time in advance: buffers take a body at once, and a replica answers only after passing it on."""
        # A silent node must leave some for the others.
        self._end += min(count / _LEAST_RATE, (self.latest - self._end) / 2)

    def count_received(self, count: int) -> None:
        """Adds time, but a fast beginning does not pay for a long silence."""
        self.received += count
        self._end += min(count / _LEAST_RATE, max(self._seconds - self.left(), 0.0), self.latest - self._end)

    def left(self) -> float:
        # To a socket, a timeout of 0 means something else.
        return max(self._end - time.monotonic(), 0.001)

    def is_over(self) -> bool:
        return time.monotonic() >= self._end


class _TimedSocket(io.RawIOBase):
    """Reads until a deadline or the size limit.

    A socket's own timeout starts again with each byte, and `http.client` reads a chunk of size -1 without any limit.
    """

    def __init__(self, connected: socket.socket, deadline: Deadline) -> None:
        self._socket, self._deadline = connected, deadline

    def readable(self) -> bool:
        return True

    def readinto(self, buffer: Any) -> int:
        count = self._receive(buffer)
        self._deadline.count_received(count)
        if self._deadline.received > _LARGEST_ANSWER:
            raise BadAnswer(f"the node's answer is larger than {_LARGEST_ANSWER >> 20} MiB")
        return count

    def _receive(self, buffer: Any) -> int:
        deadline, misses = self._deadline, 0
        while not deadline.is_over() and misses < _MISSED_PROBES:
            self._socket.settimeout(min(deadline.left(), _PROBE_SECONDS if deadline.probed else math.inf))
            try:
                return self._socket.recv_into(buffer)
            except TimeoutError:
                if not deadline.probed:
                    raise
            misses = 0 if deadline.probed.is_alive(min(deadline.left(), _PROBE_SECONDS)) else misses + 1
        raise TimeoutError("timed out")

    def makefile(self, _mode: str) -> io.BufferedReader:
        return io.BufferedReader(self)


class Node:
    """The address of a node. `name` is its URL without user and password."""

    def __init__(self, url: str, session: Session, tls: ssl.SSLContext | None, token: Token, use_proxy: bool) -> None:
        if not isinstance(url, str) or not isinstance(tls, ssl.SSLContext | None):
            raise TypeError("a URL must be a str, and `tls` a context such as ssl.create_default_context(cafile=...)")
        # The errors of `urlsplit` quote the URL, so they must not even become the context of ours.
        try:
            parts = urlsplit(url.strip())
            port = parts.port
            is_valid = parts.scheme in ("http", "https") and not (parts.query or parts.fragment or "@" in parts.path)
            host = (parts.hostname or "").encode("idna").decode()
        except ValueError:
            is_valid = False
        if not is_valid or not host or port == 0 or " " in host or not host.isprintable():
            raise ValueError("a node's URL must look like http://HOST:PORT; percent-encode a user and a password")
        if tls and parts.scheme != "https":
            raise ValueError("with `tls`, each URL must begin with https://, or it would not be encrypted")
        self._tls = (tls or ssl.create_default_context()) if parts.scheme == "https" else None
        self._host, self._port = host, port or (443 if self._tls else 80)
        self._path = quote(parts.path.rstrip("/"), safe="/%")
        self._headers = {"User-Agent": "dgt-client (Python)"}
        if parts.username is not None:
            self._headers["Authorization"] = basic(parts.username, parts.password)
        self.name = f"{parts.scheme}://{parts.netloc.rpartition('@')[2]}{self._path}"
        is_secret = token is not None or _TOKEN_IN_URL.search(parts.netloc)
        if is_secret and not self._tls and not _is_own_machine(host):
            raise ValueError(f"{self.name}: https is required to send a token to another machine")
        may_use_proxy = use_proxy and not _is_own_machine(host)
        self._proxy = proxy_for(parts.scheme, host, self._port) if may_use_proxy else None
        if self._proxy and not self._tls:
            # A proxy needs the whole URL, and must not answer from its cache.
            self._path = f"http://{f'[{host}]' if ':' in host else host}:{self._port}{self._path}"
            self._headers |= {**self._proxy.headers, "Cache-Control": "no-cache"}
        self.pool, self._session = Pool(), session
        session.nodes.add(self.name)
        self._token = token
        if not callable(token):
            self._login()

    def _login(self) -> dict[str, str]:
        """The header with the current token."""
        if self._token is None:
            return {}
        token = self._token(self.name) if callable(self._token) else self._token
        if not isinstance(token, str) or not _TOKEN.fullmatch(token.strip()):
            raise ValueError("a token must be the word that `dgt client add` printed, or a JWT")
        return {"Authorization": f"Bearer {token.strip()}"}

    def _connect(self, connection: http.client.HTTPConnection, kept: socket.socket | None) -> None:
        if self._tls and self._proxy:
            connection.set_tunnel(self._host, self._port, self._proxy.headers)
        if self._tls:
            connection.default_port = 443
        if kept:
            connection.sock = kept
            return
        connection.connect()
        if self._tls:
            # A certificate has its names without the final dot, and `HTTPSConnection` would compare them with it.
            connection.sock = self._tls.wrap_socket(connection.sock, server_hostname=self._host.removesuffix("."))

    @contextmanager
    def open(
        self,
        deadline: Deadline,
        path: str,
        query: Mapping[str, str],
        headers: Mapping[str, str],
        body: bytes | None,
        keep: bool = False,
        in_session: bool = False,
    ) -> Iterator[http.client.HTTPResponse]:
        """Sends a request, and gives the answer if it is a success.

        With `keep`, the caller reads all of it or raises, so that the connection can serve another request.
        """
        try:
            headers = {**self._headers, **self._login(), **headers}
        except Exception as error:
            # This may happen after a batch was posted, so it must count as any other failure of a request.
            raise Passing(f"the function in `token` failed: {type(error).__name__}: {error}"[:200]) from error
        host, port = self._proxy[:2] if self._proxy else (self._host, self._port)
        connection = http.client.HTTPConnection(host, port, timeout=min(deadline.left(), _CONNECT_SECONDS))
        if in_session and (seen := self._session.position):
            query = {"seen": seen, **query}
        target = self._path + quote(path) + (f"?{urlencode(query, quote_via=quote)}" if query else "")
        kept = self.pool.take()
        may_be_stale = kept is not None
        try:
            self._connect(connection, kept)
            connected = cast(socket.socket, connection.sock)
            deadline.count_sent(len(body or b""))
            connected.settimeout(deadline.left())
            try:
                connection.request("GET" if body is None else "POST", target, body, headers)
            except (BrokenPipeError, ConnectionResetError):
                # A node that refuses a large body answers before it has read it.
                if body is None:
                    raise
                keep = False
            with http.client.HTTPResponse(cast(socket.socket, _TimedSocket(connected, deadline))) as answer:
                answer.begin()
                may_be_stale = False
                refusal = None if 200 <= answer.status < 300 else _refusal(answer)
                if in_session:
                    self._learn(answer, refusal, is_fresh=query.get("fresh", "false") != "false")
                if refusal and answer.status in _PASSING_STATUSES:
                    raise Passing(str(refusal), _seconds(answer.getheader("Retry-After", "").strip()), answer.status)
                if refusal:
                    raise refusal
                yield answer
            if keep and not answer.will_close:
                connection.sock = None
                self.pool.keep(connected)
        except ssl.SSLCertVerificationError as error:
            # Waiting does not make a certificate trusted.
            raise Passing(f"its certificate is not trusted: {error.verify_message}; see `tls`", math.inf) from error
        except (OSError, ValueError, http.client.HTTPException) as error:
            # The idle connections have probably met the same fate, and each would cost another attempt.
            self.pool.close()
            if type(error) is http.client.BadStatusLine:
                raise Passing("the answer is not HTTP; is this a REST port, and does it need https://?") from None
            is_stale = may_be_stale and isinstance(error, ConnectionError | ssl.SSLEOFError | ssl.SSLZeroReturnError)
            raise (Stale if is_stale else Passing)(f"{type(error).__name__}: {error}"[:200]) from error
        finally:
            connection.close()

    def _learn(self, answer: http.client.HTTPResponse, refusal: NodeError | None, is_fresh: bool) -> None:
        position, code = answer.getheader(POSITION_HEADER), refusal.code if refusal else None
        self._session.learn(self.name, position, code)
        if code == FOREIGN and self._session.position:
            raise Passing(str(refusal))
        if is_fresh and position is None and (refusal is None or answer.status == 404):
            raise NodeError(
                409,
                _FRESH_UNSUPPORTED,
                f"Fresh reads and conditional writes need dgt.protocol 5: {self.name} has version 0.3.0 or older, or "
                f"a proxy drops the header {POSITION_HEADER}. Once all nodes are upgraded, the members vote: "
                "`dgt proposal create dgt.protocol=5`",
            )

    def is_alive(self, seconds: float) -> bool:
        """Whether the node answers at all."""
        try:
            with suppress(NodeError, BadAnswer), self.open(Deadline(seconds), "/healthz", {}, {}, None):
                pass
        except Passing:
            return False
        return True

    def ask(
        self,
        deadline: Deadline,
        path: str,
        query: Mapping[str, str],
        body: tuple[str, bytes] | None = None,
        in_session: bool = True,
    ) -> Any:
        """Gets JSON. With a `body`, which is a content type and bytes, it posts."""
        headers = {"Content-Type": body[0]} if body else {}
        content = bytearray()
        with self.open(deadline, path, query, headers, body[1] if body else None, True, in_session) as answer:
            while piece := answer.read(1 << 16):
                content += piece
            if answer.length:
                raise Passing("the answer was cut off")
            try:
                return json.loads(content)
            except (ValueError, RecursionError):
                raise BadAnswer(f"the answer of {self.name} is not JSON; is this a node's REST port?") from None


def _is_own_machine(host: str) -> bool:
    try:
        return ipaddress.ip_address(host).is_loopback
    except ValueError:
        return host == "localhost"


def _refusal(answer: http.client.HTTPResponse) -> NodeError:
    try:
        described = json.loads(answer.read(_LARGEST_ERROR))["error"]
        return NodeError(answer.status, int(described["code"]), str(described["message"]))
    except (ArithmeticError, LookupError, RecursionError, TypeError, ValueError):
        return NodeError(answer.status, None, answer.reason[:200])


def _seconds(retry_after: str) -> float:
    """`Retry-After` is a number of seconds, or a date."""
    try:
        if retry_after.isdigit():
            return float(retry_after)
        return email.utils.parsedate_to_datetime(retry_after).timestamp() - time.time()
    except (OverflowError, ValueError):
        return 0.0
