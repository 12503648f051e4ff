"""HTTP with one node. Each request has a deadline and a size limit, and no redirects.

A firewall may forget a connection without telling either end. So a request that stays unanswered is hedged: a copy goes
out on a new connection, and the first answer counts. A copy that fails is dropped, so a slow node is not cut off. A
post of batches is given up instead, because the node would execute a copy of a rejected batch again.
"""

import http.client
import ipaddress
import json
import logging
import math
import re
import secrets
import socket
import ssl
import time
from collections.abc import Callable, Iterator, Mapping
from contextlib import ExitStack, contextmanager, suppress
from dataclasses import dataclass
from typing import Any, cast
from urllib.parse import quote, urlencode, urlsplit

from ._deadline import LEAST_RATE, Limit
from ._errors import BadAnswer, NodeError
from ._failures import Passing, Reset, Silent, Stale, Unsent, failure_of, invites_repeat, refusal_of
from ._forks import PerProcess
from ._pool import Pool
from ._proxy import basic, proxy_for
from ._session import FOREIGN, NETWORK_HEADER, POSITION_HEADER, Session
from ._turns import Lanes
from ._wire import CONNECT_SECONDS, Wire, await_input, connect

_READY_HEADER = "dgt-ready"
# The silence after a larger body says little, and a copy would fill a slow link. So it gets a new connection at once.
_LARGE_BODY = 128 << 10
# A node may hold an answer back for a second, however short the timeout is.
_LEAST_SILENCE_OF_WAITS = 1.5
# A new connection has just worked, so its silence more likely means a full node, whose queue copies would double.
_PATIENCE_OF_NEW = 3
# A node that keeps a query waiting is probed after this long, and has as long to answer.
_PROBE_SECONDS = 2.0
_MISSED_PROBES = 2
FRESH_UNSUPPORTED = 154
_RESETS = (ConnectionError, ssl.SSLEOFError, ssl.SSLZeroReturnError)
_BREAKS = (OSError, ValueError, http.client.HTTPException)
_TOKEN = re.compile(r"[A-Za-z0-9._~+/=-]+")
_TOKEN_IN_URL = re.compile(r"(dgt_[0-9a-f]{64}|eyJ[\w-]+\.[\w-]+\.[\w-]+)[:@]")

_log = logging.getLogger("dgt")

Token = str | Callable[[str], str] | None


@dataclass(frozen=True)
class Request:
    """With a `body`, it is a post. One that is `in_session` reads no older block than the client has seen."""

    path: str
    query: Mapping[str, str]
    headers: Mapping[str, str]
    body: bytes | None = None
    in_session: bool = False

    @property
    def is_fresh(self) -> bool:
        return self.query.get("fresh", "false") != "false"

    @property
    def has_batches(self) -> bool:
        return self.body is not None and self.path.endswith("/batches")

    @property
    def is_long_poll(self) -> bool:
        return self.query.get("wait", "0") != "0"

    @property
    def is_large(self) -> bool:
        return len(self.body or b"") > _LARGE_BODY

    @property
    def is_stream(self) -> bool:
        return self.path == "/events"

    def silence(self, limit: Limit, is_kept: bool) -> float:
        """How long it may go unanswered on one connection."""
        if self.is_large or (self.has_batches and not limit.may_give_up):
            return math.inf
        least = _LEAST_SILENCE_OF_WAITS if self.has_batches or "wait" in self.query else 0
        return max(limit.silence * (1 if is_kept else _PATIENCE_OF_NEW), least) + len(self.body or b"") / LEAST_RATE


class Node:
    """The address of a node. `name` is its URL without user and password."""

    def __init__(
        self, url: str, session: Session, tls: ssl.SSLContext | None, token: Token, use_proxy: bool, connections: int
    ) -> None:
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
        self._authority = f"{f'[{host}]' if ':' in host else host}:{self._port}"
        self._path = quote(parts.path.rstrip("/"), safe="/%")
        self._headers = {"User-Agent": "dgt-client (Python)", "Cache-Control": "no-cache"}
        if session.pinned_network:
            # The URL may lead to a fork since the last check, and a post cannot be taken back.
            self._headers[NETWORK_HEADER] = session.pinned_network
        if parts.username is not None:
            self._headers["Authorization"] = basic(parts.username, parts.password)
        self.name = f"{parts.scheme}://{parts.netloc.rpartition('@')[2]}{self._path}"
        self._is_unready = False
        self.is_loopback = _is_own_machine(host)
        is_secret = token is not None or _TOKEN_IN_URL.search(parts.netloc)
        if is_secret and not self._tls and not self.is_loopback:
            raise ValueError(f"{self.name}: https is required to send a token to another machine")
        may_use_proxy = use_proxy and not self.is_loopback
        self._proxy = proxy_for(parts.scheme, host, self._port) if may_use_proxy else None
        if self._proxy and not self._tls:
            # A proxy needs the whole URL.
            self._path = f"http://{self._authority}{self._path}"
            self._headers |= self._proxy.headers
        self.pool, self.lanes, self._session = Pool(), PerProcess(lambda: Lanes(connections)), session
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

    def _connect(self, limit: Limit, sockets: ExitStack) -> socket.socket:
        host, port = self._proxy[:2] if self._proxy else (self._host, self._port)
        connected = sockets.enter_context(connect(host, port, limit))
        if not self._tls:
            return connected
        if self._proxy:
            wire = Wire(connected, Limit(min(limit.left(), CONNECT_SECONDS)))
            self._write(wire, "CONNECT", self._authority, self._proxy.headers, None)
            with _answer_on(wire) as answer:
                if answer.status != 200:
                    raise OSError(f"the proxy refuses the tunnel: {answer.status} {answer.reason}")
        connected.settimeout(min(limit.left(), CONNECT_SECONDS))
        # A certificate has its names without the final dot, and `HTTPSConnection` would compare them with it.
        return sockets.enter_context(self._tls.wrap_socket(connected, server_hostname=self._host.removesuffix(".")))

    def _write(self, wire: Wire, method: str, target: str, headers: Mapping[str, str], body: bytes | None) -> None:
        writer = http.client.HTTPConnection(self._host, self._port)
        writer.sock, writer.default_port = cast(socket.socket, wire), 443 if self._tls else 80
        try:
            writer.request(method, target, body, headers)
        except (BrokenPipeError, ConnectionResetError):
            # A node that refuses a large body answers before it has read it.
            if body is None:
                raise
            wire.is_whole = False

    def _target(self, request: Request) -> str:
        query = dict(request.query)
        if request.in_session and (seen := self._session.position):
            query = {"seen": seen, **query}
        if self._session.accepts_stale and self._is_unready:
            # A node of 0.6.0 refuses the parameter from a limited token, so a ready node never gets it.
            query["stale"] = "true"
        if request.body is None and (request.is_fresh or request.path == "/batch_statuses"):
            # A cache may be set up to ignore `Cache-Control`.
            query["nonce"] = secrets.token_hex(8)
        return self._path + quote(request.path) + (f"?{urlencode(query, quote_via=quote)}" if query else "")

    @contextmanager
    def open(self, limit: Limit, request: Request) -> Iterator[http.client.HTTPResponse]:
        """Sends a request, and gives the answer if it is a success. A connection is kept if all of that was read."""
        try:
            headers = {**self._headers, **self._login(), **request.headers}
        except Exception as error:
            # This may happen after a batch was posted, so it must count as any other failure of a request.
            raise Unsent(f"the function in `token` failed: {type(error).__name__}: {error}"[:200]) from error
        kept = None if request.is_large else self.pool.take()
        has_left = is_answered = False

        def send(connected: socket.socket | None) -> Wire:
            nonlocal has_left
            wire = Wire(connected or self._connect(limit, sockets), limit)
            if request.is_stream:
                # Its reader limits the silence.
                wire.stall_seconds = math.inf
            has_left = True
            self._write(wire, "GET" if request.body is None else "POST", self._target(request), headers, request.body)
            return wire

        with ExitStack() as sockets:
            try:
                first = send(kept and sockets.enter_context(kept))
                silence = request.silence(limit, kept is not None)
                wire, answer = self._await_answer(limit, request, first, silence, send)
                with answer:
                    is_answered = True
                    self._check(limit, request, answer)
                    yield answer
                    is_reusable = wire.is_whole and answer.isclosed() and not (answer.will_close or request.is_stream)
                if is_reusable:
                    sockets.pop_all()
                    self.pool.keep(wire.socket)
            except ssl.SSLCertVerificationError as error:
                # Waiting does not make a certificate trusted.
                raise Unsent(f"its certificate is not trusted: {error.verify_message}; see `tls`", math.inf) from error
            except _BREAKS as error:
                # The idle connections have probably met the same fate, and each would cost another attempt.
                self.pool.close()
                if type(error) is http.client.BadStatusLine:
                    raise Passing("the response is not HTTP; is this a REST port, and does it need https://?") from None
                if isinstance(error, TimeoutError) and (not limit.is_over() or (request.is_stream and is_answered)):
                    _log.warning("%s has gone silent (%s); trying a new connection", self.name, error)
                is_reset = not is_answered and isinstance(error, _RESETS)
                kind = Unsent if not has_left else Passing if not is_reset else Stale if kept else Reset
                raise kind(f"{type(error).__name__}: {error}"[:200]) from error

    def _await_answer(
        self, limit: Limit, request: Request, first: Wire, silence: float, send: Callable[[None], Wire]
    ) -> tuple[Wire, http.client.HTTPResponse]:
        """The answer, and its connection. Any other one is closed."""
        copy: Wire | None = None
        misses = 0
        hedge_at = time.monotonic() + silence
        probe_at = time.monotonic() + _PROBE_SECONDS if limit.is_probed else math.inf
        while misses < _MISSED_PROBES:
            if copy:
                await_input([first, copy], limit, probe_at)
            if first.has_answer(0.0 if copy else min(hedge_at, probe_at)):
                if copy:
                    copy.socket.close()
                return first, _answer_on(first)
            try:
                if copy and (answer := _answer_to_copy(copy)):
                    _log.warning("a connection to %s has gone silent; a new one has responded", self.name)
                    first.socket.close()
                    return copy, answer
                if not copy and time.monotonic() >= hedge_at:
                    self.pool.close()
                    if request.has_batches:
                        _log.warning(
                            "%s has not responded to a POST for %.0f s; trying a new connection", self.name, silence
                        )
                        raise Silent(f"no answer for {silence:.0f} s")
                    copy = send(None)
            except _BREAKS:
                if copy:
                    copy.socket.close()
                # The first connection may still be dead.
                copy, hedge_at = None, time.monotonic() + silence
            if time.monotonic() >= probe_at:
                misses = 0 if self._is_alive(min(limit.left(), _PROBE_SECONDS)) else misses + 1
                probe_at = time.monotonic() + _PROBE_SECONDS
        raise TimeoutError("timed out")

    def _check(self, limit: Limit, request: Request, answer: http.client.HTTPResponse) -> None:
        """Learns from the head of an answer, and raises unless it is a success."""
        self._session.check_position(self.name, answer.getheader(POSITION_HEADER))
        limit.is_unready = self._is_unready = answer.getheader(_READY_HEADER) == "false"
        refusal = None if 200 <= answer.status < 300 else refusal_of(answer)
        if request.in_session:
            self._learn(answer, refusal, request.is_fresh)
        if refusal:
            raise failure_of(refusal, answer)

    def _learn(self, answer: http.client.HTTPResponse, refusal: NodeError | None, is_fresh: bool) -> None:
        position, code = answer.getheader(POSITION_HEADER), refusal.code if refusal else None
        self._session.learn(self.name, position, code)
        if code == FOREIGN and self._session.position:
            raise Passing(str(refusal), refusal=refusal)
        # A proxy's 404 has no position either, and says nothing about the node.
        is_absent = answer.status == 404 and code is not None
        if is_fresh and position is None and (refusal is None or is_absent):
            raise NodeError(
                409,
                FRESH_UNSUPPORTED,
                f"Fresh reads and conditional writes need the header {POSITION_HEADER}, but the response from "
                f"{self.name} has none; check that no proxy drops it",
            )

    def _is_alive(self, seconds: float) -> bool:
        """Whether the node answers at all."""
        try:
            with suppress(NodeError, BadAnswer), self.open(Limit(seconds), Request("/healthz", {}, {})):
                pass
        except Passing:
            return False
        return True

    def ask(
        self,
        limit: Limit,
        path: str,
        query: Mapping[str, str],
        body: tuple[str, bytes] | None = None,
        in_session: bool = True,
    ) -> Any:
        """Gets JSON when it is this request's turn. With a `body`, which is a content type and bytes, it posts."""
        request = Request(path, query, {"Content-Type": body[0]} if body else {}, body[1] if body else None, in_session)
        lanes, content = self.lanes.get(), bytearray()
        lane = lanes.posts if request.has_batches else lanes.waits if request.is_long_poll else lanes.reads
        with lanes.turn(lane, limit), self.open(limit, request) as answer:
            while piece := answer.read(1 << 16):
                content += piece
            if answer.length:
                raise Passing("the response was cut off")
            try:
                return json.loads(content)
            except (ValueError, RecursionError):
                raise BadAnswer(f"the response from {self.name} is not JSON; is this a node's REST port?") from None


def _answer_on(wire: Wire) -> http.client.HTTPResponse:
    """Reads the head."""
    answer = http.client.HTTPResponse(cast(socket.socket, wire))
    answer.begin()
    return answer


def _answer_to_copy(copy: Wire) -> http.client.HTTPResponse | None:
    """None if it has not begun. Raises if the copy has failed, perhaps because its original keeps the node busy."""
    if not copy.has_answer(0.0):
        return None
    answer = _answer_on(copy)
    if invites_repeat(answer.status):
        raise http.client.HTTPException(f"the retried request got HTTP {answer.status}")
    return answer


def _is_own_machine(host: str) -> bool:
    try:
        return ipaddress.ip_address(host).is_loopback
    except ValueError:
        return host == "localhost"
