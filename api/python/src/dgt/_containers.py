"""Containers, the tables on the ledger."""

import dataclasses
import functools
import hashlib
import json
import math
import re
import secrets
import time
from collections.abc import Iterable, Iterator, Mapping, Sequence
from contextlib import suppress
from dataclasses import dataclass
from datetime import datetime, timedelta
from itertools import islice
from typing import Any, Literal, cast, overload

import cbor2

from ._alterations import Changes, ListChange, StoredColumn
from ._client import Client
from ._column_types import ledger_types
from ._copies import CopyCheck
from ._errors import (
    PrunedWarning,
    Rejected,
    Risky,
    SlipWarning,
    WouldErase,
    reading_answer,
    report_risk,
    report_unreadable,
)
from ._keyed_writes import KeyedWrite, Request, Written
from ._keys import Key, checked_key
from ._members import holder_key, writer_text
from ._past import Moment, moments
from ._private_rows import SALT_BYTES, PrivateRows, SealedRow, commitment_of, read_bodies
from ._protocol import require_protocol
from ._request_digest import request_digest, row_operation
from ._slips import slip_in
from ._stored_rows import RowKey, stored_rows
from ._transactions import PUBLIC_KEY, Batch, Draft, Transaction, checked, listed
from ._values import Value, from_cell, lower_bound, time_of, to_cell, truncated

_NAME = ("[A-Za-z][A-Za-z0-9_.-]{0,62}", "a name: a letter, and up to 62 characters from A-Z a-z 0-9 _ . -")
_VERSION = "_version"
_VERSION_FORM = ("[0-9a-f]{64}", "the `_version` of a row that was read with version=True")
_ROWS_IN_BATCH = 10_000
_ROWS_IN_TRANSACTION = 1000
# A payload has at most 1 MiB, and other fields besides its rows.
_BYTES_IN_TRANSACTION = 1_000_000
# A change that is held up for longer is rejected.
_VALID_MS = 3_600_000
# With private values, a node refuses more than an hour, and clocks differ.
_PRIVATE_VALID_MS = 1_800_000


@dataclass(frozen=True)
class Column:
    """`type` is BOOL, BYTE, SHORT, INTEGER, LONG, FLOAT, DOUBLE, DECIMAL(p,s), STRING, BLOB or TIMESTAMP.

    A new column may have any type that `dgt container create` takes, such as JSON or VARCHAR(40).
    The values of a `private` column are not on the ledger, but only on the nodes of the container's holders.
    """

    name: str
    type: str
    not_null: bool = False
    indexed: bool = False
    private: bool = False


# The ledger's column for the salted hash of a row's private values.
_COMMITMENT = Column("commitment", "BLOB", not_null=True)
# What a node appends to a row's private values: "ok", "missing", "declined" or "invalid".
_STATUS = Column("_private", "STRING")


@dataclass(frozen=True)
class Definition:
    """A container as of the block `head`. `id` is that of the transaction that created it.

    `columns` are those on the ledger, with `commitment` if there are `private_columns`. `holders` include the owner.
    """

    id: str
    columns: tuple[Column, ...]
    primary_key: tuple[Column, ...]
    owner: str
    writers: tuple[str, ...]
    insert_only: bool
    keep_ms: int | None
    head: str
    private_columns: tuple[Column, ...] = ()
    holders: tuple[str, ...] = ()


@dataclass(frozen=True)
class RowChange:
    """What a transaction made of a row. `row` is None if it deleted the row."""

    height: int
    time: datetime
    transaction_id: str
    signer: str
    row: dict[str, Value] | None


@dataclass(frozen=True)
class _Omission:
    """The columns that the row with this `index` in a put leaves out. `version` is the caller's condition, if any."""

    index: int
    key: RowKey
    columns: Sequence[Column]
    version: str | None


@dataclass(frozen=True)
class _Places:
    """The keys of a call's rows as cells, and the indexes of those rows that have a condition."""

    columns: Sequence[Column]
    keys: Sequence[Sequence[object]]
    conditional: Sequence[int]

    def name_row(self, rejection: Rejected, ids: list[str], conditions: list[int], changes: list[int]) -> None:
        """The ledger counts the rows of one transaction. The lists say how many each has, in the order of `ids`."""
        found = re.match(r"(?:conflict: )?row ([0-9]{1,4})\b", rejection.reason)
        if not found or rejection.transaction_id not in ids:
            return
        at = ids.index(rejection.transaction_id)
        is_condition = at < len(conditions)
        indexes = self.conditional if is_condition else range(len(self.keys))
        place = sum(conditions[:at] if is_condition else changes[: at - len(conditions)]) + int(found[1]) - 1
        if 0 <= place < len(indexes):
            rejection.row_index = indexes[place]
            rejection.row_key = tuple(map(_key_value, self.columns, self.keys[indexes[place]]))


@dataclass(frozen=True)
class _RowWrite:
    """A put or a delete. `cells` has its rows or keys.

    `expected` has keys, each with the version that its row must have, or None if it must not exist. A put with
    `omissions` must be guarded before it is signed.
    """

    verb: Literal["put", "delete"]
    definition: Definition
    cells: list[list[object]]
    expected: list[list[Any]]
    places: _Places
    sealed: Sequence[SealedRow] = ()
    omissions: Sequence[_Omission] = ()
    copy_check: CopyCheck | None = None

    @functools.cached_property
    def parts(self) -> list[dict[str, object]]:
        """The fields of each transaction."""
        name = "Rows" if self.verb == "put" else "Keys"
        return [{"Of": self.definition.id, name: part} for part in _parts(self.cells)]

    def digest(self, container: str) -> str:
        columns = self.definition.columns if self.verb == "put" else self.definition.primary_key
        public = [at for at, column in enumerate(columns) if not (self.sealed and column == _COMMITMENT)]
        types = [columns[at].type for at in public]
        return request_digest(
            row_operation(self.verb, container, types, [row[at] for at in public]) for row in self.cells
        )

    def name_row(self, rejection: Rejected, transactions: Sequence[Transaction]) -> None:
        conditions, changes = ([len(part) for part in _parts(rows)] for rows in (self.expected, self.cells))
        self.places.name_row(rejection, [transaction.id for transaction in transactions], conditions, changes)


class Container:
    """A container by its name. `key` signs the changes; reading needs none.

    Each call reads the current definition, so the object stays right when the container is altered.
    """

    def __init__(self, client: Client, name: str, key: Key | None = None) -> None:
        self._client, self._key = client, checked_key(key)
        self.name = checked(name, _NAME)
        self.prefix = "55621a" + hashlib.sha256(name.lower().encode()).hexdigest()[:16]

    def __repr__(self) -> str:
        return f"<Container {self.name}>"

    def create(
        self,
        columns: Iterable[Column],
        primary_key: Iterable[str],
        *,
        writers: Iterable[str] = (),
        insert_only: bool = False,
        keep: timedelta | None = None,
        holders: Iterable[str] = (),
    ) -> None:
        """Creates the container, owned by the key. Rows expire at the age `keep`.

        `writers` are public keys, "*", "contract:NAME", or groups: "member:MEMBER" is that member's admin key and its
        users, and "member:MEMBER:ROLE" its users with that role. MEMBER is a name, an id, or * for any member.

        `holders` are the names or ids of the members whose nodes get the private values, besides the owner's.
        """
        public: list[object] = []
        private: list[object] = []
        for column in self._with_ledger_types(columns):
            (private if column.private else public).append([column.name, column.type, column.not_null, column.indexed])
        fields: dict[str, object] = {
            "Columns": public,
            "Key": listed(primary_key),
            "InsertOnly": insert_only,
            "Writers": self._writers(writers),
        }
        if keep is not None:
            fields["Keep"] = keep // timedelta(milliseconds=1)
        if members := self._holders(holders):
            fields["Holders"] = members
        if private:
            fields["Private"] = private
        self._submit("create", [fields])

    def _with_ledger_types(self, columns: Iterable[Column]) -> list[Column]:
        given = list(columns)
        types = ledger_types(self._client, (column.type for column in given))
        return [dataclasses.replace(column, type=types[column.type]) for column in given]

    def _writers(self, writers: Iterable[str]) -> list[str]:
        return [writer_text(self._client, writer) for writer in listed(writers)]

    def _holders(self, members: Iterable[str]) -> list[str]:
        return [holder_key(self._client, member) for member in listed(members)]

    def alter(
        self,
        *,
        rename: Mapping[str, str] | None = None,
        add: Iterable[Column] = (),
        index: Iterable[str] = (),
        drop_index: Iterable[str] = (),
        keep: timedelta | Literal["forever"] | None = None,
        writers: Iterable[str] = (),
        drop_writers: Iterable[str] = (),
        owner: str | None = None,
        holders: Iterable[str] = (),
        drop_holders: Iterable[str] = (),
        erase: bool = False,
    ) -> bool:
        """Alters the container, and returns whether that has changed it.

        What is so already is left out, so the call is safe to repeat. `rename` maps old names to new ones, which the
        other arguments then use. `writers` and `holders` are added, and are as for `create`. `erase` is needed if a
        holder is lost or private values expire sooner, since nodes then erase them for good.
        """
        added = self._with_ledger_types(add)
        if any(column.private for column in added):
            raise ValueError("private columns cannot be added later; create another container")
        changes = Changes(
            rename=dict(rename or {}),
            add=[StoredColumn(it.name, it.type, it.not_null, it.indexed) for it in added],
            index=ListChange(*(frozenset(map(str.lower, listed(it))) for it in (index, drop_index))),
            writers=ListChange(frozenset(self._writers(writers)), frozenset(self._writers(drop_writers))),
            holders=ListChange(frozenset(self._holders(holders)), frozenset(self._holders(drop_holders))),
            keep_ms=None if keep is None else math.inf if keep == "forever" else keep // timedelta(milliseconds=1),
            owner=None if owner is None else checked(owner, PUBLIC_KEY),
            erase=erase,
        )
        require_protocol(self._client)
        # The batch of a run that crashed may come first.
        with suppress(Rejected):
            return self._alter(changes)
        return self._alter(changes)

    def _alter(self, changes: Changes) -> bool:
        definition = self._current(is_conditional=True)
        stored, digest = self._stored(definition)
        fields = changes.outstanding(stored)
        if fields:
            # Its lists would undo a change that came in between.
            self._submit("alter", [{"Of": definition.id, "Was": digest, **fields}])
        return bool(fields)

    def drop(self, *, erase: bool = False) -> None:
        """Removes the container with all its rows and their private values. `erase` has no effect."""
        definition = self.definition()
        self._submit("drop", [{"Of": definition.id}])

    def definition(self, *, head: Moment | None = None) -> Definition:
        """The columns and options. Raises `NodeError` with code 121 if there is no such container."""
        answer = self._client._get_shared(f"/containers/{self.name}", moments(head=head))
        with reading_answer():
            data = answer["data"]
            columns = {it["name"]: _column(it) for it in data["columns"]}
            privacy = data.get("private", {"columns": (), "holders": ()})
            return Definition(
                id=data["id"],
                columns=tuple(columns.values()),
                primary_key=tuple(columns[name] for name in data["key"]),
                owner=data["owner"],
                writers=tuple(data["writers"]),
                insert_only=data["insert_only"],
                keep_ms=data["keep_ms"],
                head=answer["head"],
                private_columns=tuple(_column(it, private=True) for it in privacy["columns"]),
                holders=tuple(privacy["holders"]),
            )

    @overload
    def put(
        self,
        rows: Iterable[Mapping[str, Value]],
        *,
        publish: bool = False,
        erase: bool = False,
        replace: bool = False,
        if_absent: bool = False,
        copies: int | None = None,
        idempotency_key: None = None,
    ) -> None: ...

    @overload
    def put(
        self,
        rows: Iterable[Mapping[str, Value]],
        *,
        publish: bool = False,
        erase: bool = False,
        replace: bool = False,
        if_absent: bool = False,
        copies: int | None = None,
        idempotency_key: str,
    ) -> Written: ...

    def put(
        self,
        rows: Iterable[Mapping[str, Value]],
        *,
        publish: bool = False,
        erase: bool = False,
        replace: bool = False,
        if_absent: bool = False,
        copies: int | None = None,
        idempotency_key: str | None = None,
    ) -> Written | None:
        """Writes all rows or none. Each takes the place of the stored row with its key.

        If a row omits a column in which the stored row has a value, this raises `WouldErase`. Give that column, as None
        to erase it, or pass `replace`, with which omitted columns become NULL. `erase` does that for private columns
        alone. Only a put that omits a column reads the stored rows, and it is repeated if one changes meanwhile.

        A row with a `_version` must still have that on the ledger. If it is None, or with `if_absent`, the row must not
        exist. Otherwise this raises a `Rejected` that `is_conflict`.

        Private columns need a holder's node, and a token with the right to private values. Without `publish`, a public
        text with `NAME=` of an empty private column is a `ValueError`, and one that only looks like private values
        raises `Risky`. After the commit, the put waits until a second node stores the private values, if the holders
        have one, and otherwise raises `TooFewCopies`. `copies` is the number of holders to wait for instead.

        With an `idempotency_key`, the put takes effect at most once, and returns `Written`. Repeat it with the same key
        and rows after `OutcomeUnknown` or a crash. It may raise an `IdempotencyError`.
        """
        if copies is not None and (type(copies) is not int or copies < 1):
            raise ValueError("`copies` must be a whole number above 0")
        given = _at_most_a_batch(rows)
        encode = functools.partial(
            self._encode_put, given, publish=publish, erase=erase, replace=replace, if_absent=if_absent, copies=copies
        )
        deadline = time.monotonic() + self._client._nodes.timeout
        while True:
            try:
                if idempotency_key is None:
                    require_protocol(self._client)
                    self._write(self._guarded(encode()))
                    return None
                keyed = KeyedWrite(self._client, self._signer(), idempotency_key)
                return keyed.run(lambda: self._request(encode()))
            except Rejected as rejection:
                if not _has_lost_race(rejection, given, if_absent=if_absent) or time.monotonic() >= deadline:
                    raise

    def prepare_put(
        self, rows: Iterable[Mapping[str, Value]], *, replace: bool = False, if_absent: bool = False
    ) -> list[Draft]:
        """The transactions of a `put`, for `Wallet.together_with`. They are valid for an hour.

        The wallet's key signs them, so that must be a writer. The container must have no private columns. If a row
        omits a column and the stored row changes before the order, that raises a `Rejected` that `is_conflict`.
        """
        write = self._encode_put(_at_most_a_batch(rows), publish=True, erase=True, replace=replace, if_absent=if_absent)
        if write.sealed:
            raise ValueError(f"{self.name} has private columns, so its rows need a batch of their own")
        write = self._guarded(write)
        return self._drafts("put", write.parts, write.expected, _VALID_MS)

    def _encode_put(
        self,
        rows: Sequence[Mapping[str, Value]],
        *,
        publish: bool,
        erase: bool,
        replace: bool,
        if_absent: bool,
        copies: int | None = None,
    ) -> _RowWrite:
        definition = self._current(if_absent or any(isinstance(row, Mapping) and _VERSION in row for row in rows))
        expected: list[list[Any]] = []
        conditional: list[int] = []
        private = definition.private_columns
        columns = [it for it in definition.columns + private if not (private and it == _COMMITMENT)]
        in_key = {column: column in definition.primary_key for column in columns}
        rows_prefix = self._rows_prefix(definition) if private else b""
        cells, sealed, first_with_key = [], [], dict[tuple[object, ...], int]()
        # The ledger changes no row of an insert-only container.
        kept = (
            []
            if replace or definition.insert_only
            else [column for column in columns if not (erase and column.private)]
        )
        omissions: list[_Omission] = []
        for index, row in enumerate(rows):
            if not isinstance(row, Mapping):
                raise TypeError("expected a list of rows, each a dict from column names to values")
            values = {name.lower(): value for name, value in row.items()}
            if len(values) != len(row):
                raise ValueError(f"rows[{index}] names a column twice")
            if private and values.keys() & {_COMMITMENT.name, _STATUS.name}:
                # Putting back a row that was read without its private values would erase them.
                if values.pop(_STATUS.name, None) != "ok":
                    raise ValueError(
                        f"rows[{index}] was read without its private values, so writing it would erase them"
                    )
                values.pop(_COMMITMENT.name, None)
            version = values.pop(_VERSION) if _VERSION in row else None
            if version is not None and if_absent:
                raise ValueError(f"rows[{index}] has a `_version`, so it cannot be required to be absent")
            left_out = [column for column in kept if column.name.lower() not in values]
            encoded = {
                column: _cell(column, values.pop(column.name.lower(), None), f"rows[{index}]: ", is_key=is_key)
                for column, is_key in in_key.items()
            }
            if values:
                raise ValueError(f"rows[{index}]: {self.name} has no column {next(iter(values))!r}")
            key = tuple(encoded[column] for column in definition.primary_key)
            if private and None in key:
                raise ValueError(f"rows[{index}] is missing a value of its key")
            # A node sees this only within one transaction.
            first = first_with_key.setdefault(key, index)
            if first != index:
                raise ValueError(f"rows[{first}] and rows[{index}] have the same key")
            if if_absent or _VERSION in row:
                conditional.append(index)
                expected.append([key, None if version is None else checked(cast(str, version), _VERSION_FORM)])
            must_be_absent = if_absent or (_VERSION in row and version is None)
            # The ledger rejects a row without its key.
            if left_out and not must_be_absent and None not in key:
                omissions.append(_Omission(index, key, left_out, cast(str | None, version)))
            if private:
                named = {column.name: cell for column, cell in encoded.items()}
                types = {column.name: column.type for column in private}
                slip = slip_in(named, [it.name for it in definition.primary_key], types)
                if slip and not publish:
                    if slip.is_certain:
                        raise ValueError(f"rows[{index}]: {slip.reason}; separate the values, or pass publish=True")
                    raise Risky(f"rows[{index}]: {slip.reason}; if you intend it, pass publish=True", SlipWarning)
                body = secrets.token_bytes(SALT_BYTES) + cbor2.dumps([encoded[column] for column in private])
                address = rows_prefix + _row_suffix(key)
                sealed.append(SealedRow(address, body, commitment_of(definition.id, address, body)))
                encoded[_COMMITMENT] = sealed[-1].commitment
            cells.append([encoded[column] for column in definition.columns])
        places = _Places(definition.primary_key, list(first_with_key), conditional)
        addresses = tuple(row.address.hex() for row in sealed)
        # The node that accepts the batch stores the first copy.
        copy_check = CopyCheck(self.name, addresses, copies) if sealed and copies != 1 else None
        return _RowWrite("put", definition, cells, expected, places, sealed, omissions, copy_check)

    def _guarded(self, write: _RowWrite) -> _RowWrite:
        """Raises `WouldErase`, or adds the conditions that the rows with omitted columns are as they were read."""
        if not write.omissions:
            return write
        stored = self._stored_rows(write.definition, [omission.key for omission in write.omissions])
        expected, conditional = list(write.expected), list(write.places.conditional)
        existing: list[tuple[_Omission, dict[str, Value]]] = []
        for omission in write.omissions:
            row = stored.get(omission.key)
            version = None if row is None else row[_VERSION]
            # If the caller's version is another one, both cannot hold, so the ledger reports the conflict.
            if omission.version is None or omission.version != version:
                expected.append([omission.key, version])
                conditional.append(omission.index)
            if row is not None and omission.version in (None, version):
                existing.append((omission, row))
        self._refuse_losses(write, existing)
        # Each transaction of conditions counts as a change.
        if len(write.cells) + len(_parts(expected)) > _ROWS_IN_BATCH:
            raise ValueError("too many rows that omit a column; split the put, give all columns, or pass replace=True")
        places = dataclasses.replace(write.places, conditional=conditional)
        return dataclasses.replace(write, expected=expected, places=places, omissions=())

    def _stored_rows(self, definition: Definition, keys: Sequence[RowKey]) -> dict[RowKey, dict[str, Value]]:
        """The public values and the version of each row that exists in the definition's block."""
        columns = definition.primary_key

        def read_one(key: RowKey) -> dict[str, Value] | None:
            text = _key_text(definition, cast(list[Value], list(map(_key_value, columns, key))))
            return next(self._read(definition, {"key": text}, private=False, version=True), None)

        def read_range(first: object, last: object) -> Iterator[tuple[RowKey, dict[str, Value]]]:
            lowest, highest = (_text(columns[0], cast(Value, _key_value(columns[0], cell))) for cell in (first, last))
            query = {"from": lowest, "to": highest, "limit": "1000"}
            for row in self._read(definition, query, private=False, version=True):
                yield tuple(to_cell(column.type, row[column.name]) for column in columns), row

        return stored_rows(keys, read_one, read_range)

    def _refuse_losses(self, write: _RowWrite, existing: Sequence[tuple[_Omission, dict[str, Value]]]) -> None:
        """`existing` has the stored row of each omission."""
        private = [omission for omission, _ in existing if any(column.private for column in omission.columns)]
        addresses = [write.sealed[omission.index].address.hex() for omission in private]
        bodies = dict(
            zip((omission.index for omission in private), read_bodies(self._client, self.name, addresses), strict=True)
        )
        for omission, row in existing:
            filled = {name for name, value in row.items() if value is not None}
            if omission.index in bodies:
                address = write.sealed[omission.index].address
                filled |= _filled_private_columns(write.definition, address, row, bodies[omission.index])
            lost = [column for column in omission.columns if column.name in filled]
            if lost:
                raise _would_erase(self.name, omission.index, lost)

    @overload
    def delete(
        self,
        keys: Iterable[Value | tuple[Value, ...]],
        *,
        erase: bool = False,
        if_versions: Iterable[str] | None = None,
        idempotency_key: None = None,
    ) -> None: ...

    @overload
    def delete(
        self,
        keys: Iterable[Value | tuple[Value, ...]],
        *,
        erase: bool = False,
        if_versions: Iterable[str] | None = None,
        idempotency_key: str,
    ) -> Written: ...

    def delete(
        self,
        keys: Iterable[Value | tuple[Value, ...]],
        *,
        erase: bool = False,
        if_versions: Iterable[str] | None = None,
        idempotency_key: str | None = None,
    ) -> Written | None:
        """Deletes all these rows or none, and ignores absent ones. A key of several columns is a tuple.

        `if_versions` has for each key the `_version` that its row must still have, as for `put`. So is
        `idempotency_key`. `erase` has no effect.
        """
        if isinstance(keys, str | bytes | Mapping):
            raise TypeError("expected a list of keys")
        versions = None if if_versions is None else [checked(version, _VERSION_FORM) for version in listed(if_versions)]
        encode = functools.partial(self._encode_delete, _at_most_a_batch(keys), versions)
        if idempotency_key is None:
            require_protocol(self._client)
            self._write(encode())
            return None
        keyed = KeyedWrite(self._client, self._signer(), idempotency_key)
        return keyed.run(lambda: self._request(encode()))

    def _encode_delete(self, keys: Sequence[Value | tuple[Value, ...]], versions: Sequence[str] | None) -> _RowWrite:
        definition = self._current(versions is not None)
        cells = []
        for key in keys:
            pairs = _paired(definition, key if isinstance(key, tuple) else (key,))
            cells.append([_cell(column, value, is_key=True) for column, value in pairs])
        if versions is not None and len(versions) != len(cells):
            raise ValueError("`if_versions` must have one version for each key")
        expected = [list(pair) for pair in zip(cells, versions or (), strict=False)]
        places = _Places(definition.primary_key, cells, range(len(expected)))
        return _RowWrite("delete", definition, cells, expected, places)

    def get(
        self,
        *key: Value,
        head: Moment | None = None,
        private: bool = False,
        complete: bool = False,
        version: bool = False,
    ) -> dict[str, Value] | None:
        """The row with this key, or None. `head` is as for `Client.block_at`, and the other options as for `rows`."""
        complete = complete or self._client._is_strict
        definition = self.definition(head=head)
        row = next(self._read(definition, {"key": _key_text(definition, key)}, private, version), None)
        report_unreadable(int(row is not None and _is_unreadable(row)), complete=complete, stacklevel=2)
        return row

    def rows(
        self,
        first: Value = None,
        last: Value = None,
        *,
        reverse: bool = False,
        head: Moment | None = None,
        private: bool = False,
        complete: bool = False,
        version: bool = False,
        allow_newer: bool = False,
    ) -> Iterator[dict[str, Value]]:
        """The rows in key order, as of one block. `first` and `last` are inclusive bounds of the key's first column.

        `private` adds the private columns, and `_private`: "ok", or else "missing", "declined" or "invalid" with None.
        Such a row raises `Incomplete`, or with `strict=False` and without `complete` gives an `IncompleteWarning`.
        `version` adds `_version`, with which `put` takes the row back only if nobody has changed it.
        `allow_newer` lets a list that outlives its block's state go on at a newer one, with a `NoSnapshotWarning`.
        """
        definition = self.definition(head=head)
        # Unlike a key, a bound may be finer than a millisecond.
        bounds = {
            "from": lower_bound(first) if isinstance(first, datetime) else first,
            "to": truncated(last) if isinstance(last, datetime) else last,
        }
        query = {name: _text(definition.primary_key[0], bound) for name, bound in bounds.items() if bound is not None}
        query |= {"limit": "1000"} | ({"reverse": ""} if reverse else {})
        complete = complete or self._client._is_strict
        return _reporting_unreadable(self._read(definition, query, private, version, allow_newer), complete)

    def history(self, *key: Value, head: Moment | None = None) -> Iterator[RowChange]:
        """The changes to the row with this key, newest first, also if it is deleted. They have no private values.

        If the node has pruned, `Risky` is raised after the last one.
        """
        definition = self.definition(head=head)
        return self._changes(definition, {"key": _key_text(definition, key), "head": definition.head, "limit": "100"})

    def _changes(self, definition: Definition, query: Mapping[str, str]) -> Iterator[RowChange]:
        oldest = 0
        for page in self._client._pages(f"/containers/{self.name}/history", query):
            with reading_answer():
                oldest = max(oldest, int(page["oldest_state"]), int(page["paging"].get("base", 0)))
                changes = [_change(definition, item) for item in page["data"]]
            yield from changes
        if oldest:
            lack = f"the node may no longer have the changes up to block {oldest}"
            report_risk(lack, PrunedWarning, strict=self._client._is_strict, stacklevel=2)

    def _current(self, is_conditional: bool) -> Definition:
        """A conditional write reads it fresh, so that its outcome does not depend on a node that is behind.

        The definition is never remembered. If the name now belongs to a container with private columns, a put for the
        old one is rejected, but only after it has carried their values to all validators.
        """
        return (Container(self._client.fresh(), self.name) if is_conditional else self).definition()

    def _read(
        self, definition: Definition, query: dict[str, str], private: bool, version: bool, allow_newer: bool = False
    ) -> Iterator[dict[str, Value]]:
        columns = definition.columns
        if private:
            columns, query = (*columns, *definition.private_columns, _STATUS), query | {"private": "true"}
        path = f"/containers/{self.name}/rows"
        for item in self._client.items(path, query | {"head": definition.head}, allow_newer=allow_newer):
            with reading_answer():
                if allow_newer:
                    # Columns that were added meanwhile follow the other public ones.
                    public, added = len(definition.columns), len(item["values"]) - len(columns)
                    del item["values"][public : public + max(added, 0)]
                pairs = zip(columns, item["values"], strict=True)
                row = {column.name: from_cell(column.type, cell) for column, cell in pairs}
                if version:
                    row[_VERSION] = item["version"]
            yield row

    def _rows_prefix(self, definition: Definition) -> bytes:
        """Its last byte depends on how often the name was dropped, which only the stored definition says."""
        stored, _ = self._stored(definition)
        with reading_answer():
            return bytes.fromhex(self.prefix) + bytes([stored["Drops"] % 255 + 1])

    def _stored(self, definition: Definition) -> tuple[dict[str, Any], str]:
        """The definition as the ledger stores it, and the hash of that."""
        stored = self._client.state(self.prefix.ljust(70, "0"), head=definition.head) or b""
        with reading_answer():
            try:
                return dict(cbor2.loads(stored)), hashlib.sha256(stored).hexdigest()
            except cbor2.CBORDecodeError as error:
                raise ValueError("the stored definition is not CBOR") from error

    def _signer(self) -> Key:
        if self._key is None:
            raise ValueError("changing a container needs a key: Container(client, name, key)")
        return self._key

    def _submit(self, verb: str, parts: Sequence[Mapping[str, object]]) -> None:
        self._client.submit(Batch.sign(self._signer(), self._sign(verb, parts, (), _VALID_MS), final=True))

    def _write(self, write: _RowWrite) -> None:
        if not (transactions := self._sign_rows(write)):
            return
        batch = Batch.sign(self._signer(), transactions, final=True)
        bodies = tuple(row.body for row in write.sealed)
        try:
            self._client.submit(dataclasses.replace(batch, bodies=bodies, _copy_check=write.copy_check))
        except Rejected as rejection:
            write.name_row(rejection, transactions)
            raise

    def _request(self, write: _RowWrite) -> Request:
        """The write as `KeyedWrite` takes it."""
        if not 0 < len(write.cells) < _ROWS_IN_BATCH:
            raise ValueError(f"one call with an idempotency key changes 1 to {_ROWS_IN_BATCH - 1} rows")

        # Only signing needs the guard. A retry is recognized whatever the stored rows are by now.
        guarded = functools.cache(lambda: self._guarded(write))

        def sign() -> tuple[list[Transaction], int]:
            return self._sign_rows(guarded()), self._client._signing_time_ms()

        def is_awaited(index: int) -> bool:
            key = cast(list[Value], list(map(_key_value, write.places.columns, write.places.keys[index])))
            row = self._read(self.definition(), {"key": _key_text(write.definition, key)}, private=True, version=False)
            # With "ok", the body has arrived just now.
            return next(row, {}).get(_STATUS.name) in ("missing", "ok")

        def created_ms() -> int:
            stored, _ = self._stored(write.definition)
            with reading_answer():
                return int(stored["Created"])

        types = [column.type for column in write.definition.private_columns]
        private = PrivateRows(self._client, self.name, write.definition.id, types, write.sealed, is_awaited)
        return Request(
            write.digest(self.name),
            sign,
            private=private if write.sealed else None,
            explain=lambda rejection, transactions: guarded().name_row(rejection, transactions),
            created_ms=created_ms,
            copy_check=write.copy_check,
        )

    def _sign_rows(self, write: _RowWrite) -> list[Transaction]:
        return self._sign(write.verb, write.parts, write.expected, _PRIVATE_VALID_MS if write.sealed else _VALID_MS)

    def _sign(
        self, verb: str, parts: Sequence[Mapping[str, object]], expected: Sequence[list[Any]], valid_ms: int
    ) -> list[Transaction]:
        key = self._signer()
        require_protocol(self._client)
        drafts, network = self._drafts(verb, parts, expected, valid_ms), self._client._signing_network()
        return [draft.sign(key, network) for draft in drafts]

    def _drafts(
        self, verb: str, parts: Sequence[Mapping[str, object]], expected: Sequence[list[Any]], valid_ms: int
    ) -> list[Draft]:
        common = {"Verb": verb, "Name": self.name, "Until": self._client._signing_time_ms() + valid_ms}
        conditions = (
            {"Name": self.name, "Keys": [it[0] for it in part], "Versions": [it[1] for it in part]}
            for part in _parts(list(expected))
        )
        prefixes = [self.prefix]
        return [
            *(Draft("container", "1.1", cbor2.dumps(condition), prefixes, []) for condition in conditions),
            *(Draft("container", "1.0", cbor2.dumps({**common, **part}), prefixes, prefixes) for part in parts),
        ]


def _filled_private_columns(
    definition: Definition, address: bytes, row: Mapping[str, Value], body: bytes | None
) -> set[str]:
    """The names of those that have a value in a stored row. Without that row's body, any of them may have one."""
    columns = definition.private_columns
    if body is None or commitment_of(definition.id, address, body) != row[_COMMITMENT.name]:
        return {column.name for column in columns}
    # An invalid body has no values to lose.
    with suppress(cbor2.CBORDecodeError, TypeError):
        cells = cbor2.loads(body[SALT_BYTES:])
        return {column.name for column, cell in zip(columns, cells, strict=False) if cell is not None}
    return set()


def _would_erase(container: str, index: int, columns: Sequence[Column]) -> WouldErase:
    names = tuple(column.name for column in columns)
    return WouldErase(
        f"rows[{index}] omits {', '.join(names)}, so the put would erase what {container} has stored there; "
        "give each column, as None to erase it, or pass replace=True",
        index,
        names,
    )


def _has_lost_race(rejection: Rejected, rows: Sequence[Mapping[str, Value]], *, if_absent: bool) -> bool:
    """Whether the put has failed for good, on a condition that only guards omitted columns."""
    if not (rejection.is_conflict and rejection.is_final) or rejection.row_index is None:
        return False
    return not if_absent and _VERSION not in rows[rejection.row_index]


def _is_unreadable(row: Mapping[str, Value]) -> bool:
    return row.get(_STATUS.name, "ok") != "ok"


def _reporting_unreadable(rows: Iterator[dict[str, Value]], complete: bool) -> Iterator[dict[str, Value]]:
    for row in rows:
        report_unreadable(int(_is_unreadable(row)), complete=complete, stacklevel=2)
        yield row
        if _is_unreadable(row):
            yield from rows


def _change(definition: Definition, item: Any) -> RowChange:
    cells = item["row"]
    row = None if cells is None else {it.name: from_cell(it.type, cells[it.name]) for it in definition.columns}
    return RowChange(int(item["block_num"]), time_of(int(item["time_ms"])), item["transaction_id"], item["signer"], row)


def _key_value(column: Column, cell: Any) -> object:
    return time_of(cell) if column.type == "TIMESTAMP" and cell is not None else cell


def _key_text(definition: Definition, key: Sequence[Value]) -> str:
    texts = [_text(*pair) for pair in _paired(definition, key)]
    return texts[0] if len(texts) == 1 else json.dumps(texts)


def _column(described: Any, private: bool = False) -> Column:
    return Column(described["name"], described["type"], described["not_null"], described["indexed"], private)


def _row_suffix(key: Sequence[Any]) -> bytes:
    """The end of a row's address: 8 bytes that sort like the key's first cell, and a hash of all its cells."""
    first = key[0]
    order = first.encode()[:8].ljust(8, b"\0") if isinstance(first, str) else (first + (1 << 63)).to_bytes(8, "big")
    return bytes(order) + hashlib.sha256(cbor2.dumps(key)).digest()[:15]


def _at_most_a_batch(items: Iterable[Any]) -> list[Any]:
    taken = list(islice(items, _ROWS_IN_BATCH + 1))
    if len(taken) > _ROWS_IN_BATCH:
        raise ValueError(f"one call changes at most {_ROWS_IN_BATCH} rows")
    return taken


def _parts(rows: list[list[object]]) -> list[list[list[object]]]:
    """Splits rows into as many transactions as they need."""
    parts: list[list[list[object]]] = []
    filled = 0
    for row in rows:
        size = len(cbor2.dumps(row))
        if not parts or len(parts[-1]) == _ROWS_IN_TRANSACTION or filled + size > _BYTES_IN_TRANSACTION:
            parts.append([])
            filled = 0
        parts[-1].append(row)
        filled += size
    return parts


def _paired(definition: Definition, key: Sequence[Value]) -> Iterable[tuple[Column, Value]]:
    if len(key) != len(definition.primary_key) or None in key:
        raise ValueError(f"a key needs one value for each of: {', '.join(it.name for it in definition.primary_key)}")
    return zip(definition.primary_key, key, strict=True)


def _cell(column: Column, value: Value, place: str = "", *, is_key: bool) -> Any:
    try:
        return to_cell(column.type, value, is_key=is_key)
    except (TypeError, ValueError) as error:
        raise type(error)(f"{place}column {column.name} ({column.type}): {error}") from None


def _text(column: Column, value: Value) -> str:
    cell = _cell(column, value, is_key=True)
    return time_of(cell).isoformat(timespec="milliseconds") if column.type == "TIMESTAMP" else str(cell)
