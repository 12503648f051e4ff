"""Posts an order with all that shares its batch, and finds out what the verdict means for its transfer id."""

from collections.abc import Callable, Sequence
from dataclasses import dataclass, replace
from functools import partial
from typing import Any

from . import _standing
from ._accounts import account_of
from ._attempts import OPEN_ATTEMPTS
from ._client import Client
from ._commands import TRADES, Signing, Terms, sign_call, sign_order
from ._errors import Error, HeldWithoutCall, MissingRoute, OutcomeUnknown, Rejected, SigningError, reading_answer
from ._members import seen_as
from ._order_verdicts import read_verdict
from ._orders import Order, is_for_call, needs_call
from ._outcomes import Done, Outcome, outcome_of
from ._receipts import receipt_of
from ._run_lines import PartTerms
from ._runs import read_part_lines
from ._transactions import BUILT_IN, Batch, Draft, Transaction
from ._transfers import PendingOrder, read_transfer
from ._verdicts import Verdict

_UNPAID_PRICE = "it delivers tokens without payment, although it names a price; cancel it, and offer them instead"


@dataclass(frozen=True)
class Giving:
    """One call of a wallet. The `companions` follow the order in its batch."""

    client: Client
    signing: Signing
    companions: Sequence[Draft]

    def give(self, terms: Terms, call: Callable[[], Transaction] | None = None) -> Outcome:
        """`call` signs the call of a contract that follows the order."""
        signing, order = self.signing, terms.order
        if order.verb in ("send", "token_transfer") and order.to == signing.account:
            raise ValueError("the payee is the payer")
        # The rest of the batch must not take effect after a mere approval.
        terms = replace(terms, now=terms.now or bool(call or self.companions), once=terms.once or order.verb in TRADES)
        attempt = OPEN_ATTEMPTS.begin(signing)
        try:
            first = [sign_order(signing, terms), *([call()] if call else [])]
            companions = [draft.sign(signing.key, signing.network) for draft in self.companions]
            batch = Batch.sign(signing.key, first + companions, final=True)
        except BaseException:
            OPEN_ATTEMPTS.end(signing, attempt)
            raise

        def read(receipt: dict[str, Any]) -> Outcome:
            if call:
                return Done(signing.transfer_id, batch.transactions[0].id, False, receipt_of(receipt))
            return outcome_of(signing, order, receipt)

        earlier = OPEN_ATTEMPTS.note_signed(signing, attempt, batch.id)
        outcome: Outcome | Error
        try:
            outcome = self.client._commit(batch, read, at=1 if call else 0)
        except OutcomeUnknown:
            raise
        except Error as error:
            outcome = error
        # After any other exception, also `KeyboardInterrupt`, the attempt stays open.
        OPEN_ATTEMPTS.end(signing, attempt)
        if isinstance(outcome, Error) and not isinstance(outcome, Rejected):
            raise outcome
        if not isinstance(outcome, Rejected):
            return outcome
        return _standing.after_rejection(Verdict(self.client, signing, batch, outcome), terms, earlier)

    def give_part(self, run: PartTerms, *, now: bool, approves: str | None = None) -> Outcome:
        if self.companions:
            raise ValueError("a payment run cannot share its batch; use a wallet without `together_with`")
        return self.give(Terms(Order("run"), now=now, once=True, run=run, approves=approves))

    def approve_pending(self, pending: PendingOrder, *, once: bool, approves: str | None = None) -> Outcome:
        """Without `approves`, the caller wants this order even if the other owners withdraw."""
        order, call = pending.order, pending.call
        if pending.account != self.signing.account:
            raise ValueError("the pending order belongs to another account")
        if run := pending.run:
            lines = read_part_lines(self.client, pending.account, run)
            return self.give_part(PartTerms(lines, run.part, run.parts, run.digest), now=False, approves=approves)
        if order is None:
            raise ValueError("this node cannot show the pending order; to approve it, submit the same order yourself")
        terms = Terms(order, once=once or pending.once, call=call, approves=approves)
        if call is None:
            if needs_call(order):
                raise ValueError("the hold is for a call that this node cannot show")
            if order.verb == "token_transfer" and order.price is not None:
                raise ValueError(_UNPAID_PRICE)
            return self.give(terms)
        if not is_for_call(order, call):
            raise ValueError("the pending order is not the hold that its contract call requires")
        others = set(pending.approved_by) - {account_of(seen_as(self.client, self.signing.key))}
        return self.give_for_call(terms, is_last=len(others) + 1 >= pending.needed)

    def give_or_join(self, terms: Terms) -> Outcome:
        """Gives an order whose end was asked for as a duration."""
        pending = self.pending_like(terms)
        return self.approve_pending(pending, once=terms.once) if pending else self.give(terms)

    def pending_like(self, terms: Terms) -> PendingOrder | None:
        """The same order, if it awaits approval and ends no later. Co-signers must repeat the first one's end."""
        if read_transfer(self.client, self.signing.account, self.signing.transfer_id).pending is None:
            return None
        try:
            found = read_verdict(self.client, self.signing, terms)
        except MissingRoute as error:
            raise OutcomeUnknown(f"an order with this transfer id is pending, but {error}", "") from error
        pending = found.transfer.pending
        if not (found.is_same_order and pending and pending.order):
            return None
        # Only the end is the node's word. The key signs the caller's own fields.
        return replace(pending, order=replace(terms.order, until=pending.order.until))

    def give_for_call(self, terms: Terms, *, is_last: bool) -> Outcome:
        assert terms.call, "only a hold for a call comes here"
        self._check_contract(terms.call[0])
        # The contract must not care who makes the call.
        call = partial(sign_call, self.signing, terms.call, for_role=False)
        has_call = is_last or bool(self.companions)
        outcome = self.give(terms, call if has_call else None)
        if isinstance(outcome, Done) and not outcome.is_repeat and not has_call:
            # Another owner's approval came in between, so this one was the last.
            return self._call_late(call, outcome)
        return outcome

    def _check_contract(self, name: str) -> None:
        """The first owner has chosen the name, and could otherwise have this key sign for any family."""
        deployed = None if BUILT_IN.fullmatch(name) else self.client.contracts().get(name)
        with reading_answer():
            takes_holds = deployed is not None and "dec" in deployed["definition"]["calls"]
        if not takes_holds:
            raise ValueError(f"{name!r} is not a contract that can accept a hold")

    def _call_late(self, call: Callable[[], Transaction], held: Done) -> Done:
        try:
            batch = Batch.sign(self.signing.key, [call()], final=True)
        except SigningError as error:
            raise HeldWithoutCall(str(error)) from error
        try:
            return replace(held, receipt=self.client.commit(batch))
        except Rejected as error:
            raise HeldWithoutCall(error.reason) from error
        except Error as error:
            raise OutcomeUnknown(f"the coins are held for the call, but {error}", batch.id, batch) from error
