"""Signed transactions and batches. Their protobuf messages have only fields of text and bytes, besides the round."""

import hashlib
import re
import secrets
from collections.abc import Iterable, Sequence
from dataclasses import dataclass, field

from ._copies import CopyCheck
from ._keys import Actor, Key
from ._values import plain

ID = ("[0-9a-f]{128}", "an id of 128 lower-case hex characters")
ADDRESS = ("[0-9a-f]{70}", "an address of 70 lower-case hex characters")
PUBLIC_KEY = ("(0[23])?[0-9a-f]{64}", "a public key of 64 or 66 lower-case hex characters")
# No contract has such a name, whatever a node says.
BUILT_IN = re.compile("bgt|container|dec|intkey|sabre|xcert|xo|dgt_.*|sawtooth_.*", re.DOTALL)
PREFIX = ("([0-9a-f]{2}){0,35}", "an address or its beginning, in pairs of lower-case hex characters")
_BODIES_FIELD = 15
# Field 15 of a batch's header, with the number 1.
_FIRST_ROUND = bytes([15 << 3, 1])


def checked(text: str, form: tuple[str, str]) -> str:
    """Returns `text` if it has the form. The error does not quote it, since it may be a misplaced secret."""
    if not isinstance(text, str):
        raise TypeError(f"expected {form[1]}, not {type(text).__name__}")
    if not re.fullmatch(form[0], text):
        raise ValueError(f"expected {form[1]}")
    return plain(text)


def listed(texts: Iterable[str]) -> list[str]:
    """Refuses a lone string, which would be taken for a list of characters."""
    if isinstance(texts, str):
        raise TypeError("expected a list of strings, not one string")
    return list(texts)


@dataclass(frozen=True)
class Transaction:
    """A signed transaction. Its id is the signature of its header."""

    id: str
    batcher: str
    header: bytes = field(repr=False)
    payload: bytes = field(repr=False)

    @classmethod
    def sign(
        cls,
        key: Key,
        family: str,
        version: str,
        payload: bytes,
        *,
        inputs: Iterable[str],
        outputs: Iterable[str],
        dependencies: Iterable[str] = (),
        network: str | None = None,
        nonce: str | None = None,
        batcher: str | None = None,
    ) -> "Transaction":
        """Signs a payload of any family.

        `inputs` and `outputs` are the addresses or prefixes that it reads and writes. With `network`, the id to which
        the client is pinned, it is valid on that network only; an `Actor` needs that. The nonce is random unless
        given. `batcher` is the public key that will sign the batch, if that is not `key`.
        """
        if nonce is None:
            nonce = secrets.token_hex(16)
        if isinstance(key, Actor):
            if network is None:
                raise ValueError("a transaction for a role needs network=, the id to which the client is pinned")
            network = f"{network}@{key.member}.{key.role}"
        if network is not None:
            nonce = f"dgt-network:{network}:{nonce}"
        batcher = batcher or key.public
        header = b"".join(
            [
                _single(1, batcher),
                _repeated(2, (checked(text, ID) for text in listed(dependencies))),
                _single(3, family),
                _single(4, version),
                _repeated(5, (checked(text, PREFIX) for text in listed(inputs))),
                _single(6, nonce),
                _repeated(7, (checked(text, PREFIX) for text in listed(outputs))),
                _single(9, hashlib.sha512(payload).hexdigest()),
                _single(10, key.public),
            ]
        )
        return cls(key.sign(header), batcher, header, bytes(payload))

    def encode(self) -> bytes:
        """The protobuf message `Transaction`."""
        return _single(1, self.header) + _single(2, self.id) + _single(3, self.payload)


@dataclass(frozen=True)
class Draft:
    """A transaction that is not signed yet, for `Wallet.together_with`. The fields are as for `Transaction.sign`."""

    family: str
    version: str
    payload: bytes = field(repr=False)
    inputs: Sequence[str]
    outputs: Sequence[str]

    def sign(self, key: Key, network: str) -> Transaction:
        return Transaction.sign(
            key, self.family, self.version, self.payload, inputs=self.inputs, outputs=self.outputs, network=network
        )


@dataclass(frozen=True)
class Batch:
    """Signed transactions that take effect together or not at all. However often it is posted, it commits once.

    `bodies` has the private values of the rows that it puts. They are not signed, and not part of `encode`.
    """

    id: str
    header: bytes = field(repr=False)
    transactions: tuple[Transaction, ...] = field(repr=False)
    bodies: tuple[bytes, ...] = field(default=(), repr=False)
    _copy_check: CopyCheck | None = field(default=None, repr=False)

    @classmethod
    def sign(cls, key: Key, transactions: Iterable[Transaction], *, final: bool = False) -> "Batch":
        """Signs transactions, which will be executed in this order.

        With `final`, a rejection is for good from protocol 5 on: nobody can post the batch again.
        """
        members = tuple(transactions)
        if not members:
            raise ValueError("a batch needs at least one transaction")
        if any(member.batcher != key.public for member in members):
            raise ValueError(f"each transaction must name the batch's signer as its batcher: {key.public}")
        header = _single(1, key.public) + _repeated(2, (member.id for member in members))
        header += _FIRST_ROUND if final else b""
        return cls(key.sign(header), header, members)

    def encode(self) -> bytes:
        """A protobuf `BatchList` with this batch, for `POST /batches` or `dgt batch submit`. Lists can be joined.

        Raises `TypeError` for a batch with private values: without them, its rows would commit and never be readable.
        """
        if self.bodies:
            raise TypeError("encoding would lose the private values; store the batch with pickle")
        return self._list()

    def _list(self) -> bytes:
        transactions = _repeated(3, (member.encode() for member in self.transactions))
        return _single(1, _single(1, self.header) + _single(2, self.id) + transactions)

    @classmethod
    def decode(cls, encoded: bytes) -> "Batch":
        """The batch that `encode` gave these bytes for. Only a node checks its signatures."""
        try:
            [content] = _fields(encoded)[1]
            batch = _fields(content)
            members = []
            for member in map(_fields, batch[3]):
                [header], [signature], [payload] = member[1], member[2], member.get(3, [b""])
                members.append(Transaction(signature.decode(), _fields(header)[1][0].decode(), header, payload))
            [header], [signature] = batch[1], batch[2]
            return cls(signature.decode(), header, tuple(members))
        except (LookupError, ValueError):
            raise ValueError("the bytes are not one encoded batch") from None


def post_of(batch: Batch) -> tuple[str, bytes]:
    """The route that takes a batch, and the bytes to post there."""
    return "/private/batches" if batch.bodies else "/batches", batch._list() + _repeated(_BODIES_FIELD, batch.bodies)


def _fields(message: bytes) -> dict[int, list[bytes]]:
    """The reverse of `_repeated`, for all fields of a message."""
    fields: dict[int, list[bytes]] = {}
    at = 0
    while at < len(message):
        tag, length = message[at], 0
        for shift in range(0, 35, 7):
            at += 1
            length |= (message[at] & 0x7F) << shift
            if message[at] < 0x80:
                break
        start, at = at + 1, at + 1 + length
        if tag & 0x87 != 2 or at > len(message):
            raise ValueError("not a field of text or bytes")
        fields.setdefault(tag >> 3, []).append(bytes(message[start:at]))
    return fields


def _single(number: int, value: str | bytes) -> bytes:
    return _repeated(number, [value] if value else [])


def _repeated(number: int, values: Iterable[str | bytes]) -> bytes:
    encoded = bytearray()
    for value in values:
        content = value.encode() if isinstance(value, str) else value
        encoded.append(number << 3 | 2)
        length = len(content)
        while length > 0x7F:
            encoded.append(length & 0x7F | 0x80)
            length >>= 7
        encoded.append(length)
        encoded += content
    return bytes(encoded)
