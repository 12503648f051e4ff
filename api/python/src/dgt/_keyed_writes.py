"""Makes a call, a put or a delete take effect at most once, under an idempotency key.

The batch begins with a transaction that records the key and the request's digest, and that is rejected if the key has
a record. No failure of one attempt shows what an earlier attempt did, so each failure is followed by a fresh read of
the record, which decides the outcome.
"""

import functools
import secrets
from collections.abc import Callable, Iterator, Mapping, Sequence
from contextlib import contextmanager
from dataclasses import dataclass, field, replace
from typing import TYPE_CHECKING, TypeVar

import cbor2

from ._copies import CopyCheck
from ._errors import (
    Error,
    IdempotencyKeyCancelled,
    IdempotencyKeyUsed,
    NodeError,
    NotComparable,
    OutcomeUnknown,
    Rejected,
    Risky,
    TooLate,
    Unsupported,
    reading_answer,
)
from ._holders import NOT_HOLDER
from ._keys import Key, checked_key
from ._members import seen_as
from ._placeholder_ids import refuse_placeholder_id
from ._private_rows import PrivateRows
from ._protocol import require_protocol_for_key
from ._receipts import Receipt, receipt_of
from ._transactions import Batch, Transaction
from ._values import milliseconds_of, time_of
from ._write_status import WriteStatus, checked_idempotency_key, record_address, write_status

if TYPE_CHECKING:
    from ._client import Client

T = TypeVar("T")

_CONTAINER_NOT_FOUND, _HISTORY_NOT_KEPT = 121, 138
# An attempt that is held up for longer is rejected. A retry signs a new one.
_VALID_MS = 300_000
# Rows that no longer fit their container raise the last two.
_FAILURES = (Error, TypeError, ValueError)


@dataclass(frozen=True)
class Written:
    """A write with an idempotency key has taken effect, once. If `is_repeat`, an earlier attempt made it.

    The other fields describe the attempt that took effect. `transaction_id` is that of the key's record. `receipt` has
    what a call did, and is None for rows. `batch_id` and `receipt` are None if the node no longer stores the block.
    `first_time_ms` is the time of that block since 1970, and is set only in a repeat.
    """

    idempotency_key: str
    is_repeat: bool
    transaction_id: str
    batch_id: str | None
    receipt: Receipt | None = field(repr=False)
    first_time_ms: int | None = field(default=None, compare=False)


@dataclass(frozen=True)
class Request:
    """What is to be written. `sign` returns its transactions, and the chain's time in milliseconds.

    `explain` may add to a rejection of those transactions. `created_ms` reads when the rows' container was created.
    """

    digest: str
    sign: Callable[[], tuple[Sequence[Transaction], int]]
    is_call: bool = False
    private: PrivateRows | None = None
    explain: Callable[[Rejected, Sequence[Transaction]], None] | None = None
    created_ms: Callable[[], int] | None = None
    copy_check: CopyCheck | None = None


class KeyedWrite:
    """One attempt to use or to cancel an idempotency key."""

    def __init__(self, client: "Client", key: Key, idempotency_key: str) -> None:
        checked_key(key)
        self._client, self._key = client, key
        self._idempotency_key = checked_idempotency_key(idempotency_key)
        self._batch: Batch | None = None

    def run(self, describe: Callable[[], Request]) -> Written:
        refuse_placeholder_id(self._idempotency_key)
        # If it fails, it gets a second chance after the fresh read: the node may have been behind.
        describe = functools.cache(describe)
        written = self._execute(describe)
        # A repeat is checked too, because the first attempt may have ended with too few copies.
        if copy_check := describe().copy_check:
            copy_check.confirm(self._client)
        return written

    def _execute(self, describe: Callable[[], Request]) -> Written:
        self._check_network()
        try:
            return self._commit(describe())
        except _FAILURES as error:
            failure = error
        record = self._read_record(failure)
        if record.status == "cancelled":
            raise IdempotencyKeyCancelled(record) from failure
        if record.status == "done":
            return self._compare(record, describe)
        is_contradicted = isinstance(failure, Rejected) and failure.code == "idempotency_key_used"
        if is_contradicted or isinstance(failure, OutcomeUnknown):
            raise self._unknown(f"{_reason(failure)}; the key has no record yet") from failure
        raise failure

    def cancel(self) -> None:
        self._check_network()
        try:
            return self._client.submit(self._sign({"Verb": "cancel"}, [], self._client._signing_time_ms()))
        except Error as error:
            failure = error
        record = self._read_record(failure)
        if record.status == "done":
            raise TooLate(record)
        if record.status == "unused":
            raise self._unknown(f"the key is not cancelled yet: {_reason(failure)}") from failure
        return None

    def _check_network(self) -> None:
        """A failed read says nothing about an earlier attempt."""
        try:
            self._client._signing_network()
            require_protocol_for_key(self._client, self._idempotency_key)
        except Unsupported:
            raise
        except Error as error:
            raise self._unknown(
                f"nothing was sent, because checking the network and its dgt.protocol failed: {error}"
            ) from error

    def _commit(self, request: Request) -> Written:
        record = {"Verb": "record", "Digest": request.digest}
        if request.private:
            record["Private"] = request.private.digest
        transactions, time_ms = request.sign()
        batch, receipt = self._sign(record, transactions, time_ms, request.private), None
        try:
            if request.is_call:
                receipt = self._client.commit(batch)
            else:
                self._client.submit(batch)
        except Rejected as rejection:
            if request.explain:
                request.explain(rejection, transactions)
            raise
        return Written(self._idempotency_key, False, batch.transactions[0].id, batch.id, receipt)

    def _sign(
        self,
        fields: Mapping[str, str],
        transactions: Sequence[Transaction],
        time_ms: int,
        private: PrivateRows | None = None,
    ) -> Batch:
        addresses = [record_address(seen_as(self._client, self._key), self._idempotency_key)]
        record = Transaction.sign(
            self._key,
            "dgt_request",
            "1.0",
            cbor2.dumps({**fields, "Key": self._idempotency_key}),
            inputs=addresses,
            outputs=addresses,
            network=self._client._signing_network(),
            nonce=f"until={time_ms + _VALID_MS}:{secrets.token_hex(16)}",
        )
        batch = Batch.sign(self._key, [record, *transactions], final=True)
        self._batch = replace(batch, bodies=tuple(row.body for row in private.rows) if private else ())
        return self._batch

    def _read_record(self, failure: Exception) -> WriteStatus:
        try:
            record = write_status(self._client, self._key, self._idempotency_key)
            # The failure may have been the first sign of another network, whose record proves nothing.
            self._client._signing_network()
        except Error as error:
            raise self._unknown(f"{_reason(failure)}; then reading the key's record failed: {error}") from failure
        return record

    def _compare(self, record: WriteStatus, describe: Callable[[], Request]) -> Written:
        """The outcome for a key that some attempt has used."""
        is_repeat = self._batch is None or self._batch.transactions[0].id != record.transaction_id

        def judge() -> tuple[Request, bool]:
            request = describe()
            return request, not is_repeat or _is_recorded(request, record)

        with self._comparing(record):
            request, is_same = self._at_a_holder(judge)
        if not is_same:
            raise IdempotencyKeyUsed(record)
        assert record.transaction_id, "a used key has a transaction"
        receipt = self._last_receipt(record) if request.is_call else None
        first_time_ms = milliseconds_of(record.time) if is_repeat and record.time else None
        return Written(self._idempotency_key, is_repeat, record.transaction_id, record.batch_id, receipt, first_time_ms)

    def _at_a_holder(self, read: Callable[[], T]) -> T:
        """The client leaves a node that is no holder, so each repeat goes to the next one."""
        for _ in self._client._nodes.nodes[1:]:
            try:
                return read()
            except NodeError as error:
                if error.code != NOT_HOLDER:
                    raise
        return read()

    def _last_receipt(self, record: WriteStatus) -> Receipt | None:
        if record.receipts or record.batch_id is None:
            return record.receipts[-1] if record.receipts else None
        # The node has the batch, but all its receipts are too large for one response.
        try:
            batch = self._client.get(f"/batches/{record.batch_id}")
            with reading_answer():
                return receipt_of(self._client.receipt(batch["data"]["transactions"][-1]["header_signature"]))
        except Error as error:
            if isinstance(error, NodeError) and error.code == _HISTORY_NOT_KEPT:
                return None
            raise self._unknown(f"the call is done, but reading its receipt failed: {error}") from error

    @contextmanager
    def _comparing(self, record: WriteStatus) -> Iterator[None]:
        try:
            yield
        except _FAILURES as error:
            if _is_lasting(error):
                raise NotComparable(record, str(error)) from error
            raise self._unknown(f"the key is used, but comparing the requests failed: {error}") from error

    def _unknown(self, reason: str) -> OutcomeUnknown:
        batch = self._batch
        return OutcomeUnknown(reason, batch.id if batch else "", batch, idempotency_key=self._idempotency_key)


def cancel_write(client: "Client", key: Key, idempotency_key: str) -> None:
    """Returns only if no write with this idempotency key has taken effect, and none ever will. It is safe to repeat.

    Raises `TooLate` if the write is done, and otherwise `OutcomeUnknown`.
    """
    KeyedWrite(client, key, idempotency_key).cancel()


def _is_recorded(request: Request, record: WriteStatus) -> bool:
    """Raises `ValueError` if the requests cannot be compared."""
    if request.digest != record.digest:
        # The same rows have another digest in a container with other columns.
        if request.created_ms and record.time and time_of(request.created_ms()) > record.time:
            raise ValueError("the container was created after that request")
        return False
    if request.private and record.private_digest and record.time:
        return request.private.match(record.private_digest, record.time)
    return not request.private and not record.private_digest


def _is_lasting(error: Exception) -> bool:
    """Whether a retry would fail alike: the rows no longer fit their container, or this client may not read them."""
    if isinstance(error, NodeError):
        return error.code == _CONTAINER_NOT_FOUND or (error.code is not None and error.status in (401, 403))
    return isinstance(error, Risky | TypeError | ValueError)


def _reason(failure: Exception) -> str:
    return failure.reason if isinstance(failure, OutcomeUnknown) else str(failure)
