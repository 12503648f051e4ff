"""Payments with the network's coin, the family `dec`."""

import hashlib
from collections.abc import Callable, Iterator
from contextlib import suppress
from datetime import timedelta
from decimal import Decimal
from typing import Any

from . import _history_search, _standing
from ._accounts import ACCOUNT_NOT_FOUND, account_of, address, checked_account, checked_transfer_id
from ._attempts import OPEN_ATTEMPTS
from ._balance_changes import BalanceChange, balance_change_of
from ._client import Client, _checked_payload
from ._commands import Signing, Terms, sign_cancel, sign_hold, sign_send
from ._errors import BadAnswer, Error, NodeError, OutcomeUnknown, Rejected, Unsupported, reading_answer
from ._keys import Actor, Key, checked_key
from ._members import id_of
from ._outcomes import Payment, PendingApproval, outcome_of_send, payment_of
from ._receipts import receipt_of
from ._transactions import Batch
from ._transfers import Transfer, read_transfer
from ._values import decimal_of, decimal_text
from ._verdicts import Verdict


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
        self.account = checked_account(account)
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
            if error.code == ACCOUNT_NOT_FOUND:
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
                yield balance_change_of(item)
        except NodeError as error:
            if error.code != ACCOUNT_NOT_FOUND:
                raise

    def transfer(self, transfer_id: str) -> Transfer:
        """What has become of a transfer id. Raises `Unsupported` at a node before 0.5.0."""
        transfer_id = checked_transfer_id(transfer_id)
        self._identify()
        return read_transfer(self._client, self.account, transfer_id)

    def pay(self, to: str, amount: Decimal | int, *, transfer_id: str, once: bool = False) -> Payment:
        """Pays, and returns only if the coins have moved. If more approvals are needed, it is rejected.

        The same call pays no second time, and returns the first payment: for 7 days, or for ever with `once`, which
        needs protocol 6. So take `transfer_id` from your own records, such as an invoice's number, and repeat the call
        after `OutcomeUnknown` or a crash.

        If it raises a `Rejected` that `is_final`, the id has not paid, and no call that this process has made can still
        pay it. For the calls of a process that crashed, `cancel` the id.
        """
        return _paid(self._send(to, amount, transfer_id, now=True, once=once))

    def approve(
        self, to: str, amount: Decimal | int, *, transfer_id: str, once: bool = False
    ) -> Payment | PendingApproval:
        """Approves a payment from an account with several owners. The last approval that is needed pays."""
        return self._send(to, amount, transfer_id, now=False, once=once)

    def hold(
        self,
        amount: Decimal | int,
        call: tuple[str, str, bytes],
        *,
        transfer_id: str,
        lasts: timedelta = timedelta(hours=1),
        once: bool = False,
    ) -> Payment:
        """Pays a contract: holds the coins for it, and makes the `call`, which is its name, a version and a payload.

        Both take effect or neither. The hold's name is `transfer_id`, and repeats are as for `pay`. If the contract
        leaves the coins in the hold, the payer can refund them once the time `lasts` is over.
        """
        contract, version, payload = call
        to = account_of(hashlib.sha256(f"dgt.contract.{contract}".encode()).hexdigest())
        terms = Terms("hold", to, Decimal(decimal_text(amount)), now=True, once=once)
        payload = _checked_payload(payload)
        signing = self._begin(transfer_id)
        batch = sign_hold(signing, terms, lasts, (contract, version, payload))

        def read(receipt: dict[str, Any]) -> Payment:
            return payment_of(signing, terms, batch.transactions[0].id, is_repeat=False, receipt=receipt_of(receipt))

        return _paid(self._give(signing, terms, batch, read))

    def cancel(self, transfer_id: str) -> Transfer:
        """Makes certain that a transfer id has not paid, and that no earlier call with this key will.

        It returns only then, and is safe to repeat. If the account needs one approval, the id is void for 7 days.
        Otherwise this withdraws the key's approval, and raises `StillPending` while others' remain. Raises
        `AlreadyPaid` if it is too late.
        """
        signing = self._begin(transfer_id)
        batch = sign_cancel(signing)
        rejection = None
        try:
            self._client.submit(batch)
        except Rejected as error:
            rejection = error
        verdict = Verdict(self._client, signing, batch, rejection)
        with suppress(Unsupported):
            return _standing.after_cancel(verdict)
        return _history_search.after_cancel(verdict)

    def _send(
        self, to: str, amount: Decimal | int, transfer_id: str, *, now: bool, once: bool
    ) -> Payment | PendingApproval:
        terms = Terms("send", checked_account(to), Decimal(decimal_text(amount)), now, once)
        signing = self._begin(transfer_id)
        if terms.to == signing.account:
            raise ValueError("the payee is the payer")
        batch = sign_send(signing, terms)
        return self._give(signing, terms, batch, lambda receipt: outcome_of_send(signing, terms, receipt))

    def _begin(self, transfer_id: str) -> Signing:
        transfer_id = checked_transfer_id(transfer_id)
        if self._key is None:
            raise ValueError("this wallet has no key")
        self._identify()
        return Signing(self._key, self._client.network_id(), self.account, transfer_id, self._client.now_ms())

    def _give(
        self, signing: Signing, terms: Terms, batch: Batch, read: Callable[[dict[str, Any]], Payment | PendingApproval]
    ) -> Payment | PendingApproval:
        """Posts an order. If it is committed, `read` tells its outcome from the batch's last receipt."""
        earlier = OPEN_ATTEMPTS.begin(signing, batch.id)
        outcome: Payment | PendingApproval | Error
        try:
            outcome = self._client._commit(batch, read)
        except OutcomeUnknown:
            raise
        except Error as error:
            outcome = error
        # After any other exception, also `KeyboardInterrupt`, the attempt stays open.
        OPEN_ATTEMPTS.end(signing, batch.id)
        if isinstance(outcome, Error) and not isinstance(outcome, Rejected):
            raise outcome
        if not isinstance(outcome, Rejected):
            return outcome
        verdict = Verdict(self._client, signing, batch, outcome)
        with suppress(Unsupported):
            return _standing.after_rejection(verdict, terms, earlier)
        return _history_search.after_rejection(verdict, terms, earlier)


def _paid(outcome: Payment | PendingApproval) -> Payment:
    if isinstance(outcome, PendingApproval):
        raise BadAnswer(f"transaction {outcome.transaction_id} was counted as an approval, which was not asked for")
    return outcome
