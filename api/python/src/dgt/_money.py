"""An account's coins and tokens, in the family `dec`."""

import copy
from collections.abc import Iterable, Iterator
from dataclasses import replace
from datetime import datetime, timedelta
from decimal import Decimal
from functools import partial
from typing import Any

from . import _holds, _rejections, _runs, _standing, _tokens
from ._accounts import ACCOUNT_NOT_FOUND, account_of, address, checked_account, checked_token, checked_transfer_id
from ._balance_changes import BalanceChange, balance_change_of
from ._client import Client, _checked_payload
from ._commands import Signing, Terms, sign_call, sign_withdrawal
from ._current_status import current_status
from ._errors import (
    BadAnswer,
    NodeError,
    PeriodWarning,
    PrunedWarning,
    Rejected,
    WouldBeRejected,
    reading_answer,
    report_risk,
)
from ._giving import Giving
from ._holds import OpenHold
from ._keys import Actor, Key, checked_key
from ._members import id_of, seen_as
from ._orders import Order, account_of_contract, hold_for_call
from ._outcomes import Done, Outcome, Payment, PendingApproval
from ._past import Moment, Statement, is_just_before_midnight, moments, statement_of
from ._placeholder_ids import refuse_placeholder_id
from ._protocol import require_protocol
from ._run_lines import RunLine, checked_lines
from ._run_payment import RunGiving, RunOutcome
from ._runs import PaymentRun, RunPlan
from ._tokens import Holding, Offer, TokenItem
from ._transactions import Draft
from ._transfers import PendingOrder, Transfer, read_transfer
from ._values import decimal_of, decimal_text, time_of
from ._verdicts import Verdict

# The largest payload that fits into a command of `dec` beside its hold.
_APPROVED_CALL_BYTES = 30 * 1024


class Wallet:
    """An account: that of `key`, or another `account` of which the key is an owner. Reading needs no key.

    An `Actor` has its role's account. With a later admin key, the first call changes `account` to that of the id.

    An order that returns an `Outcome` counts as the key's approval, and the last one that is needed executes it. Its
    `transfer_id`, `once`, repeats and errors are as for `pay`. A quantity of tokens is an `amount` or an `item`.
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
        self._companions: tuple[Draft, ...] = ()

    def __repr__(self) -> str:
        return f"<Wallet {self.account}>"

    def _identify(self) -> None:
        """Asks only once, because a transfer id prevents a second payment only from the same account."""
        if self._key is not None and not self._is_identified:
            self.account = account_of(id_of(self._client, self._key.public))
            self.address, self._is_identified = address("accounts", self.account), True

    def together_with(self, transactions: Iterable[Draft]) -> "Wallet":
        """A wallet whose order shares its batch with these transactions, such as those of `Container.prepare_put`.

        All take effect or none, so an order that needs more approvals is rejected. The repeat of an order that has paid
        executes none of them, also if it has paid without them.
        """
        self._identify()
        wallet = copy.copy(self)
        wallet._companions = tuple(transactions)
        return wallet

    def balance(self, *, head: Moment | None = None) -> Decimal:
        """The coins in the account. One that has never received any has 0. `head` is as for `Client.block_at`."""
        self._identify()
        account = self._read_account(self.account, head)
        with reading_answer():
            return Decimal(0) if account is None else decimal_of(account["balance"])

    def holdings(self, *, head: Moment | None = None) -> list[Holding]:
        """The tokens that the account has."""
        self._identify()
        account = self._read_account(self.account, head) or {"tokens": [], "truncated": False}
        with reading_answer():
            if account["truncated"]:
                return list(_tokens.read_holdings(self._client, self.account, head))
            return [Holding(self.account, it["token"], decimal_of(it["amount"])) for it in account["tokens"]]

    def items(self, *, head: Moment | None = None) -> Iterator[TokenItem]:
        """The account's items of all unique tokens."""
        self._identify()
        return _tokens.read_items(self._client, f"/dec/accounts/{self.account}", moments(head=head))

    def holds(self, *, head: Moment | None = None) -> Iterator[OpenHold]:
        """The open holds that the account has made."""
        self._identify()
        yield from _holds.holds(self._client, payer=self.account, head=head)

    def incoming_holds(self, *, head: Moment | None = None) -> Iterator[OpenHold]:
        """The open holds whose payee is the account."""
        self._identify()
        return _holds.holds(self._client, payee=self.account, head=head)

    def offers(self) -> Iterator[Offer]:
        """The open offers from and to the account."""
        self._identify()
        return _tokens.offers(self._client, account=self.account)

    def pending(self) -> Iterator[PendingOrder]:
        """The account's orders that await approval, also those that this key has approved."""
        self._identify()
        return _tokens.pending_orders(self._client, account=self.account)

    def inbox(self) -> Iterator[PendingOrder]:
        """The account's pending orders that lack this key's approval, unless the key has rejected them."""
        signer = self._owner()
        undecided = (order for order in self.pending() if all(no.owner != signer for no in order.rejections))
        # After the threshold was lowered, a repeated approval executes an order.
        return (it for it in undecided if signer not in it.approved_by or len(it.approved_by) >= it.needed)

    def history(self, *, head: Moment | None = None) -> Iterator[BalanceChange]:
        """The changes of the balance, newest first. `head` is as for `Client.block_at`.

        If the node lacks older ones, a `PrunedWarning` follows the last.
        """
        return self._changes({}, head)

    def token_history(self, token: str, *, head: Moment | None = None) -> Iterator[BalanceChange]:
        """Like `history`, for the account's holding of a token since the vote for protocol 6."""
        # A token that does not exist must not pass for one without changes.
        _tokens.token(self._client, token)
        return self._changes({"token": token}, head)

    def _changes(self, query: dict[str, str], head: Moment | None) -> Iterator[BalanceChange]:
        self._identify()
        query = query | moments(head=head)
        base = 0
        try:
            for page in self._client._pages(f"/dec/accounts/{self.account}/history", query):
                with reading_answer():
                    base = int(page["paging"].get("base", 0))
                yield from map(balance_change_of, page["data"])
        except NodeError as error:
            if error.code != ACCOUNT_NOT_FOUND:
                raise
        if base:
            lack = f"the node no longer has the changes up to block {base}"
            report_risk(lack, PrunedWarning, strict=self._client._is_strict, stacklevel=2)

    def statement(
        self, first: Moment | None = None, last: Moment | None = None, *, token: str | None = None
    ) -> Statement:
        """The statement of the coins or of a token, from the `first` day, instant or block to the `last`.

        By default, the period begins with the chain and ends with the newest block. A text includes its whole
        minute or second, but a `datetime` is exact, so one at 23:59 or 23:59:59 is `Risky`.
        """
        if is_just_before_midnight(last):
            doubt = f"a period that ends at {last} omits the rest of that day; give the day alone, such as 2026-12-31"
            report_risk(doubt, PeriodWarning, strict=self._client._is_strict, stacklevel=2)
        self._identify()
        query = moments(from_=first, to=last) | {"limit": "1000"} | ({"token": checked_token(token)} if token else {})
        return statement_of(self._client._pages(f"/dec/accounts/{self.account}/statement", query))

    def transfer(self, transfer_id: str) -> Transfer:
        """What has become of a transfer id. Unless the id is paid for ever, the read is fresh.

        For a payment run with several parts, that is only the first part; see `run`.
        """
        transfer_id = checked_transfer_id(transfer_id)
        self._identify()
        return current_status(
            self._client,
            lambda client: read_transfer(client, self.account, transfer_id),
            lambda transfer: transfer.status == "done" and transfer.once,
        )

    def pay(self, to: str, amount: Decimal | int, *, transfer_id: str, once: bool = True) -> Payment:
        """Pays, and returns only if the coins have moved. If more approvals are needed, it is rejected.

        The same call pays no second time, and returns the first payment. So take `transfer_id` from your own records,
        such as an invoice's number, and repeat the call after `OutcomeUnknown` or a crash.

        With `once=False`, the id pays again after 7 days. If such an id has lapsed, the same call with `once` raises
        `TransferIdLapsed`, since it may be a retry or a new payment.

        If it raises a `Rejected` that `is_final`, the id has not paid, and no call that this process has made can still
        pay it. For the calls of a process that crashed, `reject` the id.
        """
        return _paid(self._send(to, amount, transfer_id, now=True, once=once))

    def approve(
        self, to: str, amount: Decimal | int, *, transfer_id: str, once: bool = True
    ) -> Payment | PendingApproval:
        """Approves a payment from an account with several owners. The last approval that is needed pays."""
        return self._send(to, amount, transfer_id, now=False, once=once)

    def plan_run(self, run_id: str, lines: Iterable[RunLine]) -> RunPlan:
        """How the node would pay a list of up to 50,000 lines. It signs nothing, and reports bad lines in the plan."""
        run_id, checked = checked_transfer_id(run_id), checked_lines(lines)
        self._identify()
        return _runs.read_plan(self._client, self.account, run_id, checked, self._owner() if self._key else None)

    def pay_run(self, run_id: str, lines: Iterable[RunLine]) -> RunOutcome:
        """Pays a list, and returns only if every line is paid.

        No line's id pays twice, so repeat the call with the same list after any error or a crash. The node splits a
        list of more than 500 lines into parts, each of which pays all its lines or none.

        Raises `RunRefused` if the plan has bad lines or problems, and `RunIncomplete` if only some parts are paid.
        """
        return self._give_run(run_id, lines, now=True)

    def approve_run(self, run_id: str, lines: Iterable[RunLine] | None = None) -> RunOutcome:
        """Like `pay_run`, for the maker or a checker of an account with several owners. Check `is_paid`.

        It approves only `lines`, which are required: your own list, or the result of `run_lines` that you have checked.
        """
        if lines is None:
            raise ValueError(
                "approve_run needs the lines that you have checked, because the maker can replace the run; "
                "pass your own list, or read them with run_lines"
            )
        return self._give_run(run_id, lines, now=False)

    def run(self, run_id: str) -> PaymentRun:
        """The status of a payment run and of all its parts. Unless the run is paid, the read is fresh."""
        run_id = checked_transfer_id(run_id)
        self._identify()
        return current_status(
            self._client, lambda client: _runs.read_run(client, self.account, run_id), lambda run: run.status == "paid"
        )

    def run_lines(self, run_id: str) -> list[RunLine]:
        """The lines of all parts of a run. Raises `WouldBeRejected` if a part is missing, void or pruned."""
        run_id = checked_transfer_id(run_id)
        self._identify()
        return _runs.read_lines(self._client, self.account, run_id)

    def hold(
        self,
        amount: Decimal | int,
        call: tuple[str, str, bytes],
        *,
        transfer_id: str,
        lasts: timedelta = timedelta(hours=1),
        once: bool = True,
    ) -> Payment:
        """Pays a contract: holds the coins for it, and makes the `call`, which is its name, a version and a payload.

        Both take effect or neither. The hold's name is `transfer_id`, and repeats are as for `pay`: they need the same
        call and duration. If the contract leaves the coins in the hold, the payer can refund them once the time `lasts`
        is over.
        """
        contract, version, payload = call
        to, coins, payload = account_of_contract(contract), _amount(amount), _checked_payload(payload)
        giving = self._begin(transfer_id)
        order = Order("hold", to=to, amount=coins, name=transfer_id, arbiter=to, until=_end(giving, lasts))
        called = partial(sign_call, giving.signing, (contract, version, payload), for_role=True)
        terms = Terms(order, now=True, once=once, paid_call=(contract, version, payload), lasts=lasts)
        return _paid(self._payment(to, coins, giving.give(terms, called)))

    def approve_call(
        self,
        amount: Decimal | int,
        call: tuple[str, str, bytes],
        *,
        transfer_id: str,
        lasts: timedelta,
        once: bool = True,
    ) -> Outcome:
        """Like `hold`, for an account with other owners, who approve the coins together with the call.

        The hold is named after the call, so no other call can take it. `lasts` must leave time for all approvals. The
        contract must take the hold with the SDK's `dec::take_approved`.
        """
        if len(_checked_payload(call[2])) > _APPROVED_CALL_BYTES:
            raise ValueError(f"a call that needs approvals is limited to {_APPROVED_CALL_BYTES} bytes")
        giving = self._begin(transfer_id)
        terms = Terms(hold_for_call(call, _amount(amount), _end(giving, lasts)), once=once, call=call, lasts=lasts)
        if pending := giving.pending_like(terms):
            return giving.approve_pending(replace(pending, call=call), once=once)
        account = self._read_account(self.account)
        with reading_answer():
            is_last = account is None or int(account["owners"]["needed"]) == 1
        return giving.give_for_call(terms, is_last=is_last)

    def approve_pending(self, pending: PendingOrder, *, once: bool = False) -> Outcome:
        """Approves a listed order. It signs the fields of `pending.order`, so check those, and not its `text`.

        If the owners have replaced the order since, it raises `StillPending`. The last approval of a hold for a call
        also signs and makes that call, so check its payload. For a payment run, it approves the listed part alone.
        It raises `Rejected` with the code "approval_void" if the order was withdrawn or has lapsed.

        The approval has `once` if the pending order has. `once=True` adds it to an order that was given without.
        """
        giving = self._begin_with_any_id(pending.id)
        return giving.approve_pending(pending, once=once, approves=pending.transaction_id)

    def hold_for(
        self,
        payee: str,
        amount: Decimal | int,
        *,
        lasts: timedelta,
        arbiter: str | None = None,
        transfer_id: str,
        once: bool = True,
    ) -> Outcome:
        """Sets coins aside for a payee, in a hold whose name is `transfer_id`.

        The payer can release it, the payee can refund it, and an `arbiter` can do either. Once the time `lasts` is
        over, the payer can also refund it.
        """
        order = Order("hold", to=checked_account(payee), amount=_amount(amount), name=transfer_id)
        giving = self._begin(transfer_id)
        arbiter = None if arbiter is None else checked_account(arbiter)
        order = replace(order, arbiter=arbiter, until=_end(giving, lasts))
        return giving.give_or_join(Terms(order, once=once, lasts=lasts))

    def release(
        self, payer: str, name: str, *, transfer_id: str, once: bool = True, payee: str | None = None
    ) -> Outcome:
        """Pays the hold with this payer and name to its payee. `transfer_id` is a new one of this account.

        It looks the `payee` up among the payer's holds. Raises `WouldBeRejected` if there is no such hold.
        """
        return self._settle(Order("release", name=name, payer=payer, payee=payee), transfer_id, once)

    def refund(
        self, payer: str, name: str, *, transfer_id: str, once: bool = True, payee: str | None = None
    ) -> Outcome:
        """Like `release`, but the coins return to the payer."""
        return self._settle(Order("refund", name=name, payer=payer, payee=payee), transfer_id, once)

    def define_token(
        self,
        token: str,
        *,
        decimals: int = 0,
        unique: bool = False,
        cap: Decimal | int | None = None,
        transfer_id: str,
        once: bool = True,
    ) -> Outcome:
        """Defines a token, which only this account can mint. A `unique` one has named items. `cap` limits supply."""
        if unique and decimals:
            raise ValueError("a unique token has no decimals")
        kind, most = "unique" if unique else "fungible", None if cap is None else _amount(cap)
        order = Order("token_define", token=checked_token(token), kind=kind, decimals=decimals, cap=most)
        return self._begin(transfer_id).give(Terms(order, once=once))

    def mint_token(
        self,
        token: str,
        amount: Decimal | int | None = None,
        *,
        item: str | None = None,
        to: str,
        transfer_id: str,
        once: bool = True,
    ) -> Outcome:
        """Creates tokens in the account `to`."""
        order = _of_tokens("token_mint", token, amount, item, checked_account(to))
        return self._begin(transfer_id).give(Terms(order, once=once))

    def transfer_token(
        self,
        token: str,
        amount: Decimal | int | None = None,
        *,
        item: str | None = None,
        to: str,
        transfer_id: str,
        once: bool = True,
    ) -> Outcome:
        """Gives tokens away. To be paid for them, make an `offer`."""
        order = _of_tokens("token_transfer", token, amount, item, checked_account(to))
        return self._begin(transfer_id).give(Terms(order, once=once))

    def burn_token(
        self,
        token: str,
        amount: Decimal | int | None = None,
        *,
        item: str | None = None,
        transfer_id: str,
        once: bool = True,
    ) -> Outcome:
        """Destroys tokens of this account."""
        return self._begin(transfer_id).give(Terms(_of_tokens("token_burn", token, amount, item, None), once=once))

    def offer(
        self,
        buyer: str,
        token: str,
        amount: Decimal | int | None = None,
        *,
        item: str | None = None,
        price: Decimal | int,
        lasts: timedelta,
        transfer_id: str,
    ) -> Outcome:
        """Offers tokens to one buyer, at a `price` for all of them.

        The last approval opens the offer. That reserves nothing, and any one owner can `reject` it until it is
        accepted. `transfer_id` names the offer, and is used for ever. A repeat says how the offer stands.
        """
        order = replace(_of_tokens("offer", token, amount, item, checked_account(buyer)), price=_amount(price))
        giving = self._begin(transfer_id)
        return giving.give_or_join(Terms(replace(order, until=_end(giving, lasts)), lasts=lasts))

    def accept(
        self,
        seller: str,
        offer: str,
        token: str,
        amount: Decimal | int | None = None,
        *,
        item: str | None = None,
        price: Decimal | int,
        transfer_id: str,
    ) -> Outcome:
        """Accepts the offer that the seller has opened under its id `offer`, if it has these terms.

        The last approval moves the tokens and the coins, or is rejected. `transfer_id` is the buyer's own, and is used
        for ever.
        """
        order = _of_tokens("accept", token, amount, item, checked_account(seller))
        return self._begin(transfer_id).give(Terms(replace(order, price=_amount(price), offer=offer)))

    def reject(self, transfer_id: str, reason: str | None = None) -> Transfer:
        """Rejects a transfer id as one owner, and returns only if the id is void: it has not paid, and never will.

        It is safe to repeat. `reason` is public, and has at most 200 bytes. If enough other
        owners remain to approve a pending order, the rejection counts, but it raises `StillPending`. Raises
        `AlreadyPaid` if it is too late. The id of a run stands for all its parts, so it may raise `PartlyPaid`.

        Success concerns only this id of this account. If the result has no `rejected`, `offer` or `run`, no order was
        known under the id. The name of an open hold raises `WouldBeRejected`; use `refund`.
        """
        reason = _rejections.checked_reason(reason)
        return _rejections.reject(self._client, self._begin_with_any_id(transfer_id).signing, reason, is_seal=False)

    def seal(self, transfer_id: str) -> Transfer:
        """Closes an id that paid before the ledger remembered ids. It never pays again, and is never called unpaid.

        Unlike `reject`, it also returns if the ledger knows the payment.
        """
        return _rejections.reject(self._client, self._begin_with_any_id(transfer_id).signing, None, is_seal=True)

    def cancel(self, transfer_id: str, reason: str | None = None) -> Transfer:
        """The same as `reject`: it returns only if the id is void for ever. Before protocol 7, use `withdraw`."""
        return self.reject(transfer_id, reason)

    def withdraw(self, transfer_id: str) -> Transfer:
        """Takes back this key's own approval, and returns only if that does not count and the id has not paid.

        **Other owners can still pay the order**: the result's `status` is "pending" while their approvals remain. To
        stop it, use `reject`, which alone stops a line of a pending run.

        It is safe to repeat, and works under any protocol. If the account needs one approval, the id is void for 7
        days. An open offer is closed for good. Raises `AlreadyPaid` if it is too late.
        """
        # It voids only what was signed with an earlier time, perhaps by another process.
        signing = self._signing(transfer_id, reads_time=True)
        batch = sign_withdrawal(signing)
        rejection = None
        try:
            self._client.submit(batch)
        except Rejected as error:
            rejection = error
        return _standing.after_withdrawal(Verdict(self._client, signing, batch, rejection))

    def _send(
        self, to: str, amount: Decimal | int, transfer_id: str, *, now: bool, once: bool
    ) -> Payment | PendingApproval:
        to, coins = checked_account(to), _amount(amount)
        terms = Terms(Order("send", to=to, amount=coins), now, once)
        return self._payment(to, coins, self._begin(transfer_id).give(terms))

    def _give_run(self, run_id: str, lines: Iterable[RunLine], *, now: bool) -> RunOutcome:
        run_id, checked, owner = checked_transfer_id(run_id), checked_lines(lines), self._owner()
        refuse_placeholder_id(run_id)
        # A plan whose parts are all paid needs no signature, but must come from the right network as well.
        self._client._signing_network()
        self._identify()
        require_protocol(self._client)

        def plan() -> RunPlan:
            return _runs.read_plan(self._client, self.account, run_id, checked, owner)

        return RunGiving(checked, plan, self._begin, now=now).give()

    def _payment(self, to: str, amount: Decimal, outcome: Outcome) -> Payment | PendingApproval:
        if isinstance(outcome, PendingApproval):
            return outcome
        receipt = outcome.receipt if isinstance(outcome, Done) else None
        ids = outcome.transfer_id, outcome.transaction_id
        return Payment(self.account, to, amount, *ids, outcome.is_repeat, receipt, outcome.first_time_ms)

    def _settle(self, order: Order, transfer_id: str, once: bool) -> Outcome:
        payer, giving = checked_account(order.payer or ""), self._begin(transfer_id)
        payee = checked_account(order.payee or self._payee_of(payer, order.name, transfer_id))
        return giving.give(Terms(replace(order, payee=payee), once=once))

    def _payee_of(self, payer: str, name: str | None, transfer_id: str) -> str:
        """A repeat finds no hold any more, but the record of its transfer id has the payee."""
        account = self._read_account(payer) or {"holds": [], "truncated": False}
        with reading_answer():
            payees = {it["name"]: str(it["payee"]) for it in account["holds"]}
            is_truncated = account["truncated"]
        if name in payees:
            return payees[name]
        execution = read_transfer(self._client, self.account, transfer_id).execution
        if execution and execution.order.payee:
            return execution.order.payee
        for hold in _holds.holds(self._client, payer=payer) if is_truncated else ():
            if hold.name == name:
                return hold.payee
        raise WouldBeRejected(f"{payer} has no hold {name!r}")

    def _read_account(self, account: str, head: Moment | None = None) -> Any:
        """None if it does not exist."""
        try:
            answer = self._client.get(f"/dec/accounts/{account}", moments(head=head))
        except NodeError as error:
            if error.code == ACCOUNT_NOT_FOUND:
                return None
            raise
        with reading_answer():
            return dict(answer["data"])

    def _owner(self) -> str:
        """The account under which this key's approvals and rejections are listed."""
        return account_of(seen_as(self._client, self._signing_key()))

    def _signing_key(self) -> Key:
        if self._key is None:
            raise ValueError("this wallet has no key")
        return self._key

    def _begin(self, transfer_id: str) -> Giving:
        refuse_placeholder_id(checked_transfer_id(transfer_id))
        return self._begin_with_any_id(transfer_id)

    def _begin_with_any_id(self, transfer_id: str) -> Giving:
        signing = self._signing(transfer_id)
        require_protocol(self._client)
        return Giving(self._client, signing, self._companions)

    def _signing(self, transfer_id: str, *, reads_time: bool = False) -> Signing:
        transfer_id, key = checked_transfer_id(transfer_id), self._signing_key()
        network = self._client._signing_network()
        self._identify()
        time_ms = self._client.now_ms() if reads_time else self._client._signing_time_ms()
        return Signing(key, network, self.account, transfer_id, time_ms)


def _amount(value: Decimal | int) -> Decimal:
    return Decimal(decimal_text(value))


def _end(giving: Giving, lasts: timedelta) -> datetime:
    return time_of(giving.signing.time_ms) + lasts


def _of_tokens(verb: str, token: str, amount: Decimal | int | None, item: str | None, to: str | None) -> Order:
    return Order(verb, to=to, token=checked_token(token), amount=None if amount is None else _amount(amount), name=item)


def _paid(outcome: Payment | PendingApproval) -> Payment:
    if isinstance(outcome, PendingApproval):
        raise BadAnswer(f"transaction {outcome.transaction_id} was counted as an approval, but a payment was expected")
    return outcome
