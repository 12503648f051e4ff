"""Payments with the network's coin, the family `dec`."""

import hashlib
import re
import secrets
import unicodedata
from collections.abc import Iterator, Mapping
from dataclasses import dataclass, field
from datetime import datetime, timedelta, timezone
from decimal import Decimal
from itertools import islice
from typing import Any

import cbor2

from ._client import Client, _checked_payload
from ._errors import BadAnswer, Error, NodeError, OutcomeUnknown, Rejected, TransferIdUsed, reading_answer
from ._keccak import keccak256
from ._keys import Actor, Key, checked_key
from ._members import id_of
from ._receipts import Receipt, receipt_of
from ._transactions import Batch, Transaction, checked
from ._values import decimal_of, decimal_text, plain, time_of

_DID = "did:notary:30563010:000000000"
_ACCOUNT_NOT_FOUND = 120
# Before protocol 5, anyone can post a rejected payment again until it expires.
_VALID_SECONDS = 300
_ID_IS_SPENT_FOR = timedelta(days=7)
_SEARCHED_CHANGES = 10_000


@dataclass(frozen=True)
class Payment:
    """Coins have moved. If `is_repeat`, an earlier transaction with this transfer id moved them.

    After a `hold` that is no repeat, `receipt` has what the call did.
    """

    payer: str
    payee: str
    amount: Decimal
    transfer_id: str
    transaction_id: str
    is_repeat: bool
    receipt: Receipt | None = field(default=None, repr=False)


@dataclass(frozen=True)
class PendingApproval:
    """An approval was counted, and nothing is paid yet."""

    approvals: int
    needed: int
    transfer_id: str
    transaction_id: str


@dataclass(frozen=True)
class BalanceChange:
    """An entry of an account's history. `other` is the other account, or a pool."""

    time: datetime
    change: Decimal
    balance: Decimal
    verb: str
    other: str
    transfer_id: str | None
    transaction_id: str


def account_of(public_key: str) -> str:
    """The account of a public key, as `0x...`."""
    checked(public_key, ("(0[23])?[0-9a-f]{64}", "a public key of 64 or 66 lower-case hex characters"))
    return _with_checksum(keccak256(public_key.encode())[12:].hex())


def _with_checksum(digits: str) -> str:
    text = digits.encode()
    return f"0x{digits}{hashlib.sha256(text + hashlib.sha256(text).digest()).hexdigest()[:4]}"


def _checked_account(text: str) -> str:
    # A public key is refused as well: it has no checksum, and coins sent to a mistyped one are lost.
    form = "an account: 0x and 44 lower-case hex characters with a valid checksum; see account_of"
    account = checked(text, ("0x[0-9a-f]{44}", form))
    if account != _with_checksum(account[2:42]):
        raise ValueError(f"expected {form}")
    return account


def _checked_transfer_id(text: str) -> str:
    if not isinstance(text, str) or not 1 <= len(text.encode()) <= 64:
        raise ValueError("a transfer id must be text of 1 to 64 bytes")
    # Two ids that look the same would pay twice.
    if text != text.strip() or not text.isprintable() or not unicodedata.is_normalized("NFC", text):
        raise ValueError(f"a transfer id must be printable, in Unicode's form NFC, and have no outer spaces: {text!a}")
    return plain(text)


def address(group: str, name: str, scope: str = _DID) -> str:
    parts = ((group, 2), (scope, 22), (name, 40))
    return "c2939e" + "".join(hashlib.sha256(text.encode()).hexdigest()[:length] for text, length in parts)


class Wallet:
    """An account: that of `key`, or another `account` of which the key is an owner. Reading needs no key.

    An `Actor` has its role's account. With a later admin key, the first call changes `account` to that of the id.
    """

    def __init__(self, client: Client, key: Key | None = None, *, account: str | None = None) -> None:
        self._client, self._key = client, checked_key(key)
        self._is_identified = account is not None or isinstance(key, Actor)
        if account is None:
            if key is None:
                raise ValueError("a wallet needs a key or an account")
            account = account_of(key.role_key if isinstance(key, Actor) else key.public)
        self.account = _checked_account(account)
        self.address = address("accounts", self.account)

    def __repr__(self) -> str:
        return f"<Wallet {self.account}>"

    def _identify(self) -> None:
        """Asks only once, because a transfer id prevents a second payment only from the same account."""
        if self._key is not None and not self._is_identified:
            self.account = account_of(id_of(self._client, self._key.public))
            self.address, self._is_identified = address("accounts", self.account), True

    def balance(self) -> Decimal:
        """The coins in the account. One that has never received any has 0."""
        self._identify()
        try:
            answer = self._client.get(f"/dec/accounts/{self.account}")
        except NodeError as error:
            if error.code == _ACCOUNT_NOT_FOUND:
                return Decimal(0)
            raise
        with reading_answer():
            return decimal_of(answer["data"]["balance"])

    def history(self, *, head: str | None = None) -> Iterator[BalanceChange]:
        """The changes of the balance, newest first. `head` is the id of a past block."""
        self._identify()
        query = {} if head is None else {"head": head}
        try:
            for item in self._client.items(f"/dec/accounts/{self.account}/history", query):
                with reading_answer():
                    change = BalanceChange(
                        time=time_of(int(item["time_ms"])),
                        change=decimal_of(item["change"]),
                        balance=decimal_of(item["balance"]),
                        verb=item["verb"],
                        other=item["with"],
                        transfer_id=item["tid"],
                        transaction_id=item["transaction_id"],
                    )
                yield change
        except NodeError as error:
            if error.code != _ACCOUNT_NOT_FOUND:
                raise

    def pay(self, to: str, amount: Decimal | int, *, transfer_id: str) -> Payment:
        """Pays, and returns only if the coins have moved. If more approvals are needed, it is rejected.

        For 7 days, the same call pays no second time, and returns the first payment. So take `transfer_id` from
        your own records, such as an invoice's number, and repeat the call after `OutcomeUnknown` or a crash.
        """
        outcome = self._send(to, amount, transfer_id, now=True)
        if isinstance(outcome, PendingApproval):
            raise BadAnswer(f"nothing was paid: transaction {outcome.transaction_id} was only counted as an approval")
        return outcome

    def approve(self, to: str, amount: Decimal | int, *, transfer_id: str) -> Payment | PendingApproval:
        """Approves a payment from an account with several owners. The last approval that is needed pays."""
        return self._send(to, amount, transfer_id, now=False)

    def hold(
        self,
        amount: Decimal | int,
        call: tuple[str, str, bytes],
        *,
        transfer_id: str,
        lasts: timedelta = timedelta(hours=1),
    ) -> Payment:
        """Pays a contract: holds the coins for it, and makes the `call`, which is its name, a version and a payload.

        Both take effect or neither. The hold's name is `transfer_id`, and repeats are as for `pay`. If the contract
        leaves the coins in the hold, the payer can refund them once the time `lasts` is over.
        """
        contract, version, payload = call
        to = account_of(hashlib.sha256(f"dgt.contract.{contract}".encode()).hexdigest())
        transfer_id, value, payload = _checked_transfer_id(transfer_id), decimal_text(amount), _checked_payload(payload)
        key, network, now_ms = self._begin()
        until = _timestamp(now_ms + lasts // timedelta(milliseconds=1))
        arguments = {"arbiter": to, "now": True, "tid": transfer_id, "until": until, "val": value}
        written = address("holds", transfer_id, self.account)
        hold = self._order(key, network, now_ms, "hold", (transfer_id, "holds"), to, arguments, written)
        # No simulation sees the hold, so none can tell the addresses.
        nonce = f"until={now_ms + 1000 * _VALID_SECONDS}:{secrets.token_hex(16)}"
        called = Transaction.sign(
            key, contract, version, payload, inputs=[""], outputs=[""], network=network, nonce=nonce
        )
        batch = Batch.sign(key, [hold, called], final=True)
        try:
            receipt = self._client._commit(batch, receipt_of)
        except Rejected as rejection:
            return self._earlier_payment(batch, "hold", to, Decimal(amount), transfer_id, rejection)
        return Payment(self.account, to, Decimal(amount), transfer_id, hold.id, is_repeat=False, receipt=receipt)

    def _send(self, to: str, amount: Decimal | int, transfer_id: str, now: bool) -> Payment | PendingApproval:
        to, transfer_id = _checked_account(to), _checked_transfer_id(transfer_id)
        arguments = {"now": now, "tid": transfer_id, "val": decimal_text(amount)}
        key, network, now_ms = self._begin()
        if to == self.account:
            raise ValueError("the payee is the payer")
        subject, written = (self.account, "accounts"), address("accounts", to)
        send = self._order(key, network, now_ms, "send", subject, to, arguments, written)
        batch = Batch.sign(key, [send], final=True)
        try:
            return self._client._commit(batch, lambda receipt: self._outcome(receipt, to, Decimal(amount), transfer_id))
        except Rejected as rejection:
            return self._earlier_payment(batch, "send", to, Decimal(amount), transfer_id, rejection)

    def _begin(self) -> tuple[Key, str, int]:
        """The key, the network's id and the chain's time."""
        if self._key is None:
            raise ValueError("this wallet has no key")
        self._identify()
        return self._key, self._client.network_id(), self._client.now_ms()

    def _order(
        self,
        key: Key,
        network: str,
        now_ms: int,
        verb: str,
        subject: tuple[str, str],
        to: str,
        arguments: Mapping[str, object],
        written: str,
    ) -> Transaction:
        """`subject` is a record's name and group, and `written` the address that changes besides the account's."""
        validity = {"network": network, "timestamp": _timestamp(now_ms), "valid": _VALID_SECONDS}
        command = {
            "Name": [*subject, _DID],
            "To": [[to, "accounts", _DID]],
            "Value": {verb: {"by": self.account, **arguments}, **validity},
            "Verb": verb,
        }
        outputs = [self.address, written]
        inputs = [*outputs, address("emissions", "_DEC_EMISSION_KEY_")]
        payload = cbor2.dumps({"val": cbor2.dumps(command)})
        return Transaction.sign(key, "dec", "1.0", payload, inputs=inputs, outputs=outputs, network=network)

    def _outcome(
        self, receipt: dict[str, Any], to: str, amount: Decimal, transfer_id: str
    ) -> Payment | PendingApproval:
        transaction_id = receipt["id"]
        with reading_answer():
            for event in receipt["events"]:
                fields = {pair["key"]: pair.get("value", "") for pair in event["attributes"]}
                if event["event_type"] == "dec/approval":
                    return PendingApproval(int(fields["approvals"]), int(fields["needed"]), transfer_id, transaction_id)
                if event["event_type"] == "dec/balance" and fields["account"] == self.account:
                    paid = decimal_of(fields["change"]).copy_negate()
                    if (fields["with"], paid) == (to, amount):
                        return Payment(self.account, to, paid, transfer_id, transaction_id, is_repeat=False)
        raise BadAnswer("the receipt shows neither this payment nor an approval")

    def _earlier_payment(
        self, batch: Batch, verb: str, to: str, amount: Decimal, transfer_id: str, rejection: Rejected
    ) -> Payment:
        """Finds the payment that a rejected one repeats, or raises.

        Any rejection is examined, because a repeat may break another rule first, for example in a frozen account.
        """
        is_spent = re.fullmatch("The transfer id .* has already been used", rejection.reason) is not None
        oldest = datetime.now(timezone.utc) - _ID_IS_SPENT_FOR
        try:
            # A node that is behind the rejection would deny the payment, and the caller would pay under another id.
            if is_spent and rejection.block_id is None:
                raise BadAnswer("the node does not have the block of the rejection")
            entry = None
            for entry in islice(self.history(head=rejection.block_id), _SEARCHED_CHANGES):
                if entry.time < oldest and not is_spent:
                    break
                # Incoming payments have the ids of their own payers.
                if entry.transfer_id == transfer_id and entry.change < 0:
                    if (entry.verb, entry.other, entry.change.copy_negate()) == (verb, to, amount):
                        return Payment(self.account, to, amount, transfer_id, entry.transaction_id, is_repeat=True)
                    used_for = f"{entry.verb} {entry.change.copy_negate():f} to {entry.other}"
                    raise TransferIdUsed(f"the transfer id {transfer_id!r} was used for something else: {used_for}")
            else:
                self._require_history_since(oldest, entry, rejection.block_id)
        except TransferIdUsed:
            raise
        except Error as error:
            reason = f"it was rejected ({rejection}), but the search for an earlier payment failed: {error}"
            raise OutcomeUnknown(reason, batch.id, batch) from error
        if is_spent:
            searched = f"the last {_SEARCHED_CHANGES} changes of the balance"
            raise TransferIdUsed(f"{rejection}: it was cancelled, or its payment is not among {searched}")
        raise rejection

    def _require_history_since(self, oldest: datetime, last: BalanceChange | None, head: str | None) -> None:
        """Raises if the node may have pruned changes since `oldest` from the history, which ended with `last`."""
        base = self._client.get("/dag", {"reverse": "", "limit": 1})
        with reading_answer():
            if "base" not in base["paging"] or time_of(int(base["data"][0]["time_ms"])) < oldest:
                return
        query = ({} if head is None else {"head": head}) | ({} if last is None else {"start": last.transaction_id})
        try:
            end = self._client.get(f"/dec/accounts/{self.account}/history", query | {"limit": 1000})
        except NodeError as error:
            if error.code == _ACCOUNT_NOT_FOUND:
                return
            raise
        with reading_answer():
            if "base" in end["paging"]:
                raise Error(f"the node no longer has the blocks up to {end['paging']['base']}; ask another one")


def _timestamp(now_ms: int) -> str:
    """Seconds with milliseconds, since an approval counts only if it is later than its signer's last `cancel`."""
    seconds, milliseconds = divmod(now_ms, 1000)
    return f"{seconds}.{milliseconds:03}"
