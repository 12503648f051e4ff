"""The client: submits batches and reads the ledger."""

import base64
import copy
import json
import math
import secrets
import ssl
import time
import warnings
from collections.abc import Callable, Iterable, Iterator, Mapping, Sequence
from dataclasses import dataclass, field
from typing import Any, TypeVar, overload
from urllib.parse import parse_qsl, urlsplit

from ._clock import ClockCheck, clock_ms
from ._deadline import Limit
from ._errors import (
    BadAnswer,
    Error,
    MissingRoute,
    NodeError,
    NoSnapshotWarning,
    OutcomeUnknown,
    Rejected,
    WouldBeRejected,
    reading_answer,
    report_unreadable,
)
from ._events import Block, follow
from ._failover import Failover
from ._failures import Passing
from ._gathering import Gathering
from ._http import Node, Token
from ._keyed_writes import KeyedWrite, Request, Written
from ._keys import Actor, Key
from ._names import KeyName, name_of
from ._parameters import encode_parameters
from ._past import Moment, NamedBlock, block_of, moments
from ._protocol import VOTING_FAMILY, require_protocol
from ._receipts import Receipt, receipt_of
from ._request_digest import call_operation, request_digest
from ._session import NETWORK, Session, checked_position
from ._shared_reads import SharedReads
from ._signing_network import signing_network
from ._simulation import Simulation, simulation_of
from ._streams import Subscription
from ._submission import Submission, await_commit
from ._subscription import EventBlock, Selector, selection_of, subscribe
from ._transactions import ADDRESS, BUILT_IN, ID, PREFIX, PUBLIC_KEY, Batch, Transaction, checked, listed
from ._turns import DEFAULT_CONNECTIONS
from ._values import Value, from_result, to_query

T = TypeVar("T")
C = TypeVar("C", bound="Client")

_HEAD_NOT_FOUND, _BATCH_NOT_FOUND, _STATE_NOT_FOUND, _STATE_NOT_KEPT = 50, 71, 75, 113
# The newest block's state may be deleted, too, before the node has read a page of it.
_NEWER_ATTEMPTS = 3
# A node that searches or sorts takes at least this long for an empty page, and may need many.
_SEARCH_SECONDS, _EMPTY_PAGES = 0.1, 10_000
_TIMEOUT = 60.0
# Unless its rejection is final, anyone can post a call again until it expires.
_CALL_VALID_SECONDS = 300
_MOST_DECLARED = 1000
# The members may vote for another list of families, and the chain's time may jump.
_REMEMBERED_SECONDS = 60
# They go into one URL, whose length proxies limit.
_KEYS_IN_REQUEST = 50
_KEY_OR_ACCOUNT = (f"{PUBLIC_KEY[0]}|0x[0-9a-f]{{44}}", f"{PUBLIC_KEY[1]}, or an account")
_TOO_LARGE = (413, 414, 431)
# A payment that is postdated by this much expires while its transfer id still protects it.
_BELIEVED_AHEAD_MS = 3 * 86_400_000


@dataclass(frozen=True)
class Result:
    """The answer to a query, as of the block at `height`. Decimals, times, blobs and huge integers are text.

    `unreadable_rows` counts the rows that a private query read whose private values are missing or invalid.
    `head` is that block's id. `types` names each column's type, unless that varies.
    """

    columns: list[str]
    rows: list[tuple[Any, ...]]
    height: int
    unreadable_rows: int = 0
    head: str = field(default="", compare=False, repr=False)
    types: list[str | None] = field(default_factory=list, compare=False, repr=False)

    @property
    def position(self) -> str:
        """Subscribe `after` this to learn of all that the result lacks."""
        return f"{self.height}:{self.head}"

    def converted(self) -> list[tuple[Value, ...]]:
        """The rows with Python's values: `Decimal` for decimals and their quotients, `datetime`, `bytes` and `int`."""
        with reading_answer():
            return [tuple(from_result(*pair) for pair in zip(self.types, row, strict=True)) for row in self.rows]


class Client:
    """Talks to one node, or to several of one network. Threads may share it.

    A request is repeated, on the next node if there is one, for up to `timeout` seconds, by default 60. Bytes that move
    add time, and so does waiting behind requests that get answers. No read goes below the client's `position`. `tls`
    replaces the system's trusted certificates. `token` is for nodes with a login: one for all, a dict from URLs to
    tokens, or a function, which gets the node's URL before each request. `trust_chain_time` lifts the limit of
    `now_ms`. With `use_proxy`, requests follow the proxy variables, such as `HTTPS_PROXY` and `NO_PROXY`. With
    `gather`, the batches that threads commit at the same time share a request; each waits up to 15 ms for that, or
    250 ms at a busy node, and up to 2 s for the verdicts of the others.
    `connections` bounds the requests under way at each node. A call raises `Risky` or `Incomplete` if its result or a
    search would be incomplete. With `strict=False`, it warns instead, and also reads from a node that is not ready.

    With `network_id`, the client signs only for that network, and skips the nodes of any other. If none is left, it
    raises `OtherNetwork`. A rollback changes a network's id. Signing needs `network_id` unless all URLs are loopback
    addresses. There, a client without it signs only for the first network that it saw, also after its rollbacks.

    Writes need protocol 7, and raise `Unsupported` under an older one. Reads, votes, `submit`, `commit`,
    `Wallet.withdraw` and `remove_user` work under any protocol that has them.
    """

    def __init__(
        self,
        urls: str | Iterable[str] = "http://127.0.0.1:8108",
        *,
        timeout: float | None = None,
        tls: ssl.SSLContext | None = None,
        token: Token | Mapping[str, Token] = None,
        trust_chain_time: bool = False,
        use_proxy: bool = False,
        gather: bool = False,
        connections: int = DEFAULT_CONNECTIONS,
        strict: bool = True,
        network_id: str | None = None,
    ) -> None:
        urls = [urls] if isinstance(urls, str) else list(urls)
        self._session = Session(None if network_id is None else checked(network_id, NETWORK))
        self._session.accepts_stale = not strict
        if isinstance(token, Mapping) and any(url not in urls for url in token):
            raise ValueError("a token was given for a URL that is not one of the client's node URLs")
        if type(connections) is not int or connections < 1:
            raise ValueError("`connections` must be a whole number above 0")
        nodes = [
            Node(
                url, self._session, tls, token.get(url) if isinstance(token, Mapping) else token, use_proxy, connections
            )
            for url in urls
        ]
        if not nodes:
            raise ValueError("a client needs the URL of at least one node")
        if timeout is not None and not 0 < timeout <= 86_400:
            raise ValueError("the timeout must be more than 0 s, and at most a day")
        self._nodes = Failover(nodes, self._session, timeout or _TIMEOUT, is_firm=timeout is not None)
        self._trusts_chain_time = trust_chain_time
        self._is_fresh = False
        self._is_strict = strict
        self._keys_in_request = _KEYS_IN_REQUEST
        self._gatherings = {node: Gathering(node) for node in nodes if gather}
        self._shared_reads = SharedReads() if gather else None
        self._protocol_checks = SharedReads()
        self._clock_check = ClockCheck()
        # The contracts whose calls may declare all addresses: when that was learned, and the chain's time then.
        self._known_contracts: dict[tuple[str, str], tuple[float, float]] = {}
        # For `id_of`: since when it remembers, and the id of each key.
        self._ids: tuple[float, dict[str, str]] = -math.inf, {}

    def __repr__(self) -> str:
        return f"<Client of {', '.join(node.name for node in self._nodes.nodes)}>"

    def __enter__(self: C) -> C:
        return self

    def __exit__(self, *_: object) -> None:
        self.close()

    def close(self) -> None:
        """Closes the idle connections, as garbage collection also does. A later request opens a new one."""
        for node in self._nodes.nodes:
            node.pool.close()

    @property
    def position(self) -> str | None:
        """The highest block that this client has seen, in answers and events. No read goes below it."""
        return self._session.position

    def see(self, position: str) -> None:
        """Makes later reads include the block at a position, such as that of another process."""
        self._session.see(checked_position(position))

    def fresh(self: C) -> C:
        """A view of this client whose reads see every block that was final when they began, or fail.

        Before protocol 5, they raise `NodeError` with code 154.
        """
        view = copy.copy(self)
        view._is_fresh = True
        return view

    def _after(self) -> dict[str, str]:
        """Makes a node wait for this client's batches, even if a proxy drops the positions."""
        _, newest = self._session.newest
        return {"after": newest} if newest else {}

    def _freshness(self) -> dict[str, str]:
        return {"fresh": "true"} if self._is_fresh else {}

    def block_at(self, moment: Moment) -> NamedBlock:
        """The block that a `head` stands for: an id, a height, an instant, or the end of a day in UTC.

        Raises `NodeError` with code 161 if the chain may still get a block up to that instant, and with code 138 if the
        node's blocks do not reach back to it.
        """
        answer = self.get("/dag", moments(head=moment) | {"limit": "1"})
        with reading_answer():
            return block_of(answer["data"][0])

    def network_id(self) -> str:
        """The id of the nodes' network, read once, and again after it has changed. Unless pinned, it is their word."""
        return self._nodes.run(self._nodes.network_of)

    def _signing_network(self) -> str:
        """Everything that the library signs names this id. Raises `ValueError` for a remote URL without a pin."""
        return signing_network(self._nodes)

    def now_ms(self) -> int:
        """The chain's time since 1970, from which deadlines count: the clock, or 1 ms after the newest block if later.

        Raises `BadAnswer` if that block is more than 3 days ahead. Its time is only the node's word, and what you sign
        with it can be posted until then.
        """
        answer = self._get_shared("/dag", {"limit": 1})
        with reading_answer():
            next_ms = int(answer["data"][0]["time_ms"]) + 1
        own_ms = clock_ms()
        self._clock_check.note(is_chain_ahead=next_ms > own_ms)
        if next_ms - own_ms > _BELIEVED_AHEAD_MS and not self._trusts_chain_time:
            raise BadAnswer(
                f"the newest block is {(next_ms - own_ms) // 3_600_000} hours ahead of this machine's clock. If this "
                "clock is right, and other nodes confirm that block's time, pass trust_chain_time=True"
            )
        return max(own_ms, next_ms)

    def _signing_time_ms(self) -> int:
        """Like `now_ms`, but without a request if that has just returned the clock."""
        return clock_ms() if self._clock_check.is_valid() and not self._is_fresh else self.now_ms()

    def submit(self, batch: Batch) -> None:
        """Posts a batch, and returns when it is committed. It is safe to submit the same batch again.

        Raises `Rejected` or `NodeError` if the batch was refused, and `OutcomeUnknown` after any other failure.
        The batch of a private `put` may also raise `TooFewCopies`.
        """
        self._submit(batch, {})

    def _submit(self, batch: Batch, extras: Mapping[str, str]) -> Any:
        """Returns the status of the committed batch. `extras` are the parameters that ask for more in it."""
        try:
            status = Submission(self._nodes, batch, extras, self._gatherings, self._after).run()
        except Rejected:
            # Its time may have been the cause.
            self._clock_check.forget()
            raise
        if batch._copy_check:
            batch._copy_check.confirm(self)
        return status

    def wait(self, batch_id: str) -> None:
        """Returns when a batch that was posted before is committed. Raises `Rejected` or `OutcomeUnknown`."""
        await_commit(self._nodes, checked(batch_id, ID))

    def get(self, path: str, query: Mapping[str, str | int] | None = None) -> Any:
        """The JSON of any route, such as `get("/blocks", {"limit": 1})`."""
        if not path.startswith("/") or "?" in path:
            raise ValueError("a path begins with / and has no query; pass that as a dict")
        texts = self._after() | ({} if "head" in (query or {}) else self._freshness())
        texts |= {name: to_query(value) for name, value in (query or {}).items()}
        # A `Request` takes any other spelling than "false" for a fresh read.
        if texts.get("fresh", "").lower() == "false":
            del texts["fresh"]
        # These two codes also come from a node that lacks a block which another one has.
        behind = [_HEAD_NOT_FOUND] if "head" in texts and len(self._nodes.nodes) > 1 else []
        if "after" in texts and not path.startswith("/batches/"):
            behind.append(_BATCH_NOT_FOUND)
        return self._nodes.run(lambda node, deadline: node.ask(deadline, path, texts), behind)

    def _get_shared(self, path: str, query: Mapping[str, str | int]) -> Any:
        """Like `get`, for what each write must read first. With `gather`, threads share the request."""
        if self._shared_reads is None:
            return self.get(path, query)
        return self._shared_reads.read((path, self._is_fresh, *query.items()), lambda: self.get(path, query))

    def _ask(self, path: str, question: object) -> Any:
        """The JSON of a POST that changes nothing."""
        body = ("application/json", json.dumps(question).encode())
        return self._nodes.run(lambda node, deadline: node.ask(deadline, path, {}, body))

    def _post_read(
        self, path: str, question: object, *, if_missing: str | None = None, extras: Mapping[str, str] | None = None
    ) -> Any:
        """Like `_ask`, for a read of the ledger, which must be as recent as that of `get`.

        With `if_missing`, a node without the route is skipped. If none is left, `MissingRoute` has these words.
        """
        query = self._after() | self._freshness() | dict(extras or {})
        body = ("application/json", json.dumps(question, ensure_ascii=False).encode())

        def attempt(node: Node, deadline: Limit) -> Any:
            try:
                return node.ask(deadline, path, query, body)
            except NodeError as error:
                if if_missing and error.code is None and error.status in (404, 405):
                    raise MissingRoute(f"{node.name} {if_missing}") from error
                raise

        return self._nodes.run(attempt, [_BATCH_NOT_FOUND], sent=len(body[1]))

    def items(
        self, path: str, query: Mapping[str, str | int] | None = None, *, allow_newer: bool = False
    ) -> Iterator[Any]:
        """The items of any list, as of one block, such as `items("/transactions", {"reverse": ""})`.

        The network may delete that block's state meanwhile. With `allow_newer`, the list then goes on at the newest
        block with a `NoSnapshotWarning`, instead of raising error 113. What exists throughout comes exactly once.
        """
        for page in self._pages(path, query, allow_newer):
            yield from page["data"]

    def _pages(self, path: str, query: Mapping[str, str | int] | None, allow_newer: bool = False) -> Iterator[Any]:
        query = dict(query or {}) | ({"resumable": "true"} if allow_newer else {})
        starts = {query.get("start")}
        empty_pages, wasted_seconds = 0, 0.0
        # A list must begin at the block that its caller has named.
        may_move = allow_newer and "head" not in query
        while True:
            began = time.monotonic()
            page = self._page_or_newer(path, query) if may_move else self.get(path, query)
            seconds = time.monotonic() - began
            with reading_answer():
                items, link = page["data"], page.get("paging", {}).get("next")
                if not isinstance(items, list):
                    raise BadAnswer(f"{path} is not a list")
                # Only the link's query is used. Its host may be wrong behind a proxy, or down by now.
                following = dict(parse_qsl(urlsplit(link or "").query, keep_blank_values=True))
            yield page
            if not link:
                return
            if items:
                empty_pages, wasted_seconds = 0, 0.0
            else:
                empty_pages += 1
                wasted_seconds += seconds if seconds < _SEARCH_SECONDS else 0
            is_stuck = empty_pages >= _EMPTY_PAGES or wasted_seconds > self._nodes.timeout
            if "start" not in following or following["start"] in starts or is_stuck:
                raise BadAnswer(f"the pages of {path} do not advance")
            starts.add(following["start"])
            query, may_move = following, allow_newer

    def _page_or_newer(self, path: str, query: Mapping[str, str | int]) -> Any:
        for _ in range(_NEWER_ATTEMPTS):
            try:
                return self.get(path, query)
            except NodeError as error:
                if error.code != _STATE_NOT_KEPT:
                    raise
            if "head" in query:
                warnings.warn(
                    f"{path} continues at a newer block, so it is not a snapshot", NoSnapshotWarning, stacklevel=4
                )
            query = {name: it for name, it in query.items() if name != "head"}
        return self.get(path, query)

    def state(self, address: str, *, head: Moment | None = None) -> bytes | None:
        """The value at an address, or None. `head` chooses a past block, as for `block_at`."""
        try:
            answer = self.get(f"/state/{checked(address, ADDRESS)}", moments(head=head))
        except NodeError as error:
            if error.code == _STATE_NOT_FOUND:
                return None
            raise
        with reading_answer():
            return base64.b64decode(answer["data"], validate=True)

    def states(
        self, prefix: str, *, head: Moment | None = None, allow_newer: bool = False
    ) -> Iterator[tuple[str, bytes]]:
        """The addresses that begin with `prefix` and their values, in order. `allow_newer` is as for `items`."""
        query = {"address": checked(prefix, PREFIX), "limit": "1000"} | moments(head=head)
        for item in self.items("/state", query, allow_newer=allow_newer):
            with reading_answer():
                entry = item["address"], base64.b64decode(item["data"], validate=True)
            yield entry

    def receipt(self, transaction_id: str) -> dict[str, Any]:
        """What a committed transaction did: its `state_changes`, `events` and `data`, as `/receipts` has them."""
        answer = self.get("/receipts", {"id": checked(transaction_id, ID)})
        with reading_answer():
            [receipt] = answer["data"]
            return _checked_receipt(receipt, transaction_id)

    def events(self, prefixes: Iterable[str] = (), *, after: int | None = None) -> Subscription[Block]:
        """Each block once and in order: from the newest at this call, or from the one `after` a height.

        `prefixes` selects the changes by address. Blocks without any such change come, too.
        It ends only with `close`, or an error such as `Unavailable` when no node has served it for `timeout` seconds.
        """
        selected = [checked(prefix, PREFIX) for prefix in listed(prefixes)]
        if after is not None and (type(after) is not int or after < 0):
            raise ValueError("`after` must be the height of a block")
        return follow(self._nodes, {"address": ",".join(selected)} if selected and all(selected) else {}, after)

    def subscribe(
        self, select: str | Selector | Iterable[str | Selector], *, after: str | None = None, start: int | None = None
    ) -> Subscription[EventBlock]:
        """The events of these types, such as "contract/token/*", block by block, each once and in order.

        They begin `after` a block's `position`; without one, at the height `start`; without that, after the block that
        is the newest when the first item is read. That item only confirms the starting point. Store each `position`
        together with what you make of the block's events, also if there are none.
        It ends only with `close` or an error: `NodeError` with code 149 if the position was undone and 138 if it was
        pruned, or `Unavailable` when no node has served it for `timeout` seconds.
        """
        query = {"select": selection_of(select)}
        if after is not None:
            query["position"] = checked_position(after)
        if start is not None:
            if type(start) is not int or start < 0:
                raise ValueError("`start` must be the height of a block")
            query["from"] = str(start)
        return subscribe(self._nodes, query)

    def query(
        self,
        sql: str,
        parameters: Sequence[Value | Sequence[Value]] = (),
        *,
        private: bool = False,
        complete: bool = False,
    ) -> Result:
        """Runs a SELECT on the containers, with a parameter for each `?`. `private` adds the private columns.

        Private values that are missing or invalid raise `Incomplete`. With `strict=False` and without `complete`, they
        count as NULL, with an `IncompleteWarning`.
        """
        if isinstance(parameters, str | bytes) or not isinstance(parameters, Sequence):
            raise TypeError("the parameters must be a list or a tuple")
        values, types_query = encode_parameters(parameters)
        body = json.dumps({"sql": sql, "parameters": values}).encode()
        # A proxy may drop the positions.
        lowest, _ = self._session.newest
        query = self._freshness() | types_query | ({"private": "true", "complete": "false"} if private else {})

        def attempt(node: Node, deadline: Limit) -> Result:
            answer = node.ask(deadline, "/query", query, ("application/json", body))
            with reading_answer():
                rows = [tuple(row) for row in answer["rows"]]
                unreadable, head = int(answer.get("unreadable_rows", 0)), str(answer["head"])
                types = list(answer["types"])
                result = Result(answer["columns"], rows, int(answer["height"]), unreadable, head, types)
            if result.height < lowest:
                raise Passing(f"the node is at block {result.height}, and not yet at {lowest}")
            return result

        result = self._nodes.run(attempt, is_slow=True)
        report_unreadable(result.unreadable_rows, complete=complete or self._is_strict, stacklevel=2)
        return result

    def contracts(self) -> dict[str, dict[str, Any]]:
        """The contracts by name, each with `definition`, `key` and `module`, as `/tx_families` has them."""
        answer = self.get("/tx_families")
        with reading_answer():
            return {family["name"]: dict(family["contract"]) for family in answer["data"] if "contract" in family}

    def names(self, keys: Iterable[str]) -> dict[str, KeyName]:
        """The members, users and contracts behind these public keys or accounts. Those without a name are left out.

        A former user keeps its name, so look at `kind` before you rely on one. An account has the name of the key from
        which it is derived, whoever its owners are.
        """
        wanted = list(dict.fromkeys(checked(key, _KEY_OR_ACCOUNT) for key in listed(keys)))
        names: dict[str, KeyName] = {}
        while asked := wanted[: self._keys_in_request]:
            try:
                answer = self.get("/names", {"key": ",".join(asked)})
            except NodeError as error:
                if error.status in _TOO_LARGE and len(asked) > 1:
                    self._keys_in_request = len(asked) // 2
                    continue
                raise
            with reading_answer():
                names |= {found["key"]: name_of(found) for found in answer["data"]}
            del wanted[: len(asked)]
        return names

    def simulate(self, signer: str | Actor, family: str, version: str, payload: bytes) -> Simulation:
        """What a transaction of a public key or an `Actor` would do now. Raises `WouldBeRejected` if it would fail."""
        return _accepted(self._simulate(signer, family, version, payload))

    def _simulate(self, signer: str | Actor, family: str, version: str, payload: bytes) -> Any:
        query = self._after() | self._freshness()
        if isinstance(signer, Actor):
            query["as"], signer = f"{signer.member}.{signer.role}", signer.public
        draft = {"family": family, "version": version, "payload": base64.b64encode(_checked_payload(payload)).decode()}
        body = ("application/json", json.dumps({**draft, "signer": checked(signer, PUBLIC_KEY)}).encode())
        answer = self._nodes.run(
            lambda node, deadline: node.ask(deadline, "/simulate", query, body), [_BATCH_NOT_FOUND]
        )
        with reading_answer():
            return answer["data"]

    @overload
    def call(
        self,
        key: Key,
        family: str,
        version: str,
        payload: bytes,
        *,
        exact: bool = False,
        simulate: bool = True,
        idempotency_key: None = None,
    ) -> dict[str, Any]: ...

    @overload
    def call(
        self,
        key: Key,
        family: str,
        version: str,
        payload: bytes,
        *,
        exact: bool = False,
        simulate: bool = True,
        idempotency_key: str,
    ) -> Written: ...

    def call(
        self,
        key: Key,
        family: str,
        version: str,
        payload: bytes,
        *,
        exact: bool = False,
        simulate: bool = True,
        idempotency_key: str | None = None,
    ) -> dict[str, Any] | Written:
        """`prepare` and `commit` in one step, but returns the `receipt` as JSON has it, with `data` in base64.

        With an `idempotency_key`, the call takes effect at most once, and returns `Written`. Repeat it with the same
        key and payload after `OutcomeUnknown` or a crash. It may raise an `IdempotencyError`.
        """
        if idempotency_key is not None:
            if BUILT_IN.fullmatch(family):
                raise ValueError(f"a call with an idempotency key must go to a contract, but {family} is built in")

            def sign() -> tuple[list[Transaction], int]:
                transaction, time_ms = self._sign_call(key, family, version, payload, exact, simulate)
                return [transaction], time_ms

            digest = request_digest([call_operation(family, _checked_payload(payload))])
            return KeyedWrite(self, key, idempotency_key).run(lambda: Request(digest, sign, is_call=True))
        batch = self.prepare(key, family, version, payload, exact=exact, final=True, simulate=simulate)
        return self._commit(batch, dict)

    def _declare_unchecked(
        self, key: Key, family: str, version: str, payload: bytes
    ) -> tuple[list[str], list[str], float]:
        """The inputs, the outputs and the chain's time. It simulates only if it does not know the contract."""
        since, seconds = self._known_contracts.get((family, version), (-math.inf, 0.0))
        if (age := time.monotonic() - since) < _REMEMBERED_SECONDS:
            return [""], [""], seconds + age
        found = self._simulate(_as_simulated(key), family, version, payload)
        if found.get("may_declare_all") is not True:
            # A rejected simulation has not found all the addresses.
            simulation = _accepted(found)
            return simulation.inputs, simulation.outputs, simulation.time.timestamp()
        seconds = simulation_of(found).time.timestamp()
        self._known_contracts[family, version] = time.monotonic(), seconds
        return [""], [""], seconds

    def prepare(
        self,
        key: Key,
        family: str,
        version: str,
        payload: bytes,
        *,
        exact: bool = False,
        final: bool = False,
        simulate: bool = True,
    ) -> Batch:
        """Simulates a transaction, declares the namespaces that it used, and signs it. It is valid for 5 minutes.

        With `exact`, it declares only the addresses used, and is rejected if it needs another by then. `final` is as
        for `Batch.sign`. Raises `WouldBeRejected`, unless `simulate` is false: a contract's call then declares all
        addresses, and needs a simulation only once a minute.
        """
        transaction, _ = self._sign_call(key, family, version, payload, exact, simulate)
        return Batch.sign(key, [transaction], final=final)

    def _sign_call(
        self, key: Key, family: str, version: str, payload: bytes, exact: bool, simulate: bool
    ) -> tuple[Transaction, int]:
        """Also returns the chain's time in milliseconds."""
        _checked_payload(payload)
        if exact and not simulate:
            raise ValueError("exact needs a simulation to find the addresses")
        network = self._signing_network()
        if family != VOTING_FAMILY:
            require_protocol(self)
        if simulate:
            simulation = self.simulate(_as_simulated(key), family, version, payload)
            inputs = simulation.reads if exact and len(simulation.reads) <= _MOST_DECLARED else simulation.inputs
            outputs = simulation.writes if exact and len(simulation.writes) <= _MOST_DECLARED else simulation.outputs
            seconds = simulation.time.timestamp()
        else:
            inputs, outputs, seconds = self._declare_unchecked(key, family, version, payload)
        time_ms = 1000 * math.ceil(seconds)
        nonce = f"until={time_ms + 1000 * _CALL_VALID_SECONDS}:{secrets.token_hex(16)}"
        transaction = Transaction.sign(
            key, family, version, payload, inputs=inputs, outputs=outputs, network=network, nonce=nonce
        )
        return transaction, time_ms

    def commit(self, batch: Batch) -> Receipt:
        """Submits a batch, and returns what its last transaction did. Raises the errors of `submit`.

        To survive a crash, store `batch.encode()` of a batch from `prepare` first, and afterwards commit `Batch.decode`
        of that. A batch that is committed already gives the same receipt, and takes no second effect. Store a put of
        private values with `pickle`, because `encode` refuses it.
        """
        return self._commit(batch, receipt_of)

    def _commit(self, batch: Batch, read: Callable[[dict[str, Any]], T], *, at: int = -1) -> T:
        """`read` gets the receipt of the transaction with the index `at`."""
        receipts = self._submit(batch, {"receipts": "true"}).get("receipts")
        wanted = batch.transactions[at].id
        try:
            with reading_answer():
                receipt = _checked_receipt(receipts[at], wanted) if receipts else None
            return read(receipt or self.receipt(wanted))
        except Error as error:
            # Any other error would invite the caller to repeat a call that has taken effect.
            raise OutcomeUnknown(
                f"the batch is committed, but reading its receipt failed: {error}", batch.id, batch
            ) from error


def _accepted(found: Any) -> Simulation:
    with reading_answer():
        if rejection := found["rejection"]:
            raise WouldBeRejected(rejection["message"], rejection["detail"], rejection.get("rejection_code"))
    return simulation_of(found)


def _as_simulated(key: Key) -> str | Actor:
    return key if isinstance(key, Actor) else key.public


def _checked_payload(payload: bytes) -> bytes:
    if not isinstance(payload, bytes):
        raise TypeError("the payload must be bytes, such as json.dumps(command).encode()")
    return payload


def _checked_receipt(receipt: Any, transaction_id: str) -> dict[str, Any]:
    if receipt["id"] != transaction_id:
        raise BadAnswer("the node returned the receipt of another transaction")
    return dict(receipt)
