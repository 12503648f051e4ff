"""Posts an order with all that shares its batch, and finds out what the verdict means for its transfer id."""

from collections.abc import Sequence
from contextlib import suppress
from dataclasses import dataclass, replace
from datetime import timedelta
from typing import Any

from . import _history_search, _standing
from ._accounts import account_of
from ._attempts import OPEN_ATTEMPTS
from ._client import Client
from ._commands import TRADES, Signing, Terms, sign_call, sign_order
from ._errors import Error, HeldWithoutCall, OutcomeUnknown, Rejected, Unsupported
from ._members import seen_as
from ._orders import Order, is_for_call, needs_call, repeats
from ._outcomes import Done, Outcome, outcome_of
from ._receipts import receipt_of
from ._transactions import Batch, Draft, Transaction
from ._transfers import PendingOrder, read_transfer
from ._verdicts import Verdict

# How far the first signer's clock may be ahead. The ledger allows no more.
_CLOCK_SKEW = timedelta(minutes=5)


@dataclass(frozen=True)
class Giving:
    """One call of a wallet. The `companions` follow the order in its batch."""

    client: Client
    signing: Signing
    companions: Sequence[Draft]

    def give(self, terms: Terms, call: Transaction | None = None) -> Outcome:
        signing, order = self.signing, terms.order
        if order.verb in ("send", "token_transfer") and order.to == signing.account:
            raise ValueError("the payee is the payer")
        rest = [*([call] if call else []), *(it.sign(signing.key, signing.network) for it in self.companions)]
        # The rest of the batch must not take effect after a mere approval.
        terms = replace(terms, now=terms.now or bool(rest), once=terms.once or order.verb in TRADES)
        batch = Batch.sign(signing.key, [sign_order(signing, terms), *rest], final=True)

        def read(receipt: dict[str, Any]) -> Outcome:
            if call:
                return Done(signing.transfer_id, batch.transactions[0].id, False, receipt_of(receipt))
            return outcome_of(signing, order, receipt)

        earlier = OPEN_ATTEMPTS.begin(signing, batch.id)
        outcome: Outcome | Error
        try:
            outcome = self.client._commit(batch, read, at=1 if call else 0)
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
        verdict = Verdict(self.client, signing, batch, outcome)
        with suppress(Unsupported):
            return _standing.after_rejection(verdict, terms, earlier)
        return _history_search.after_rejection(verdict, terms, earlier)

    def approve_pending(self, pending: PendingOrder, *, once: bool) -> Outcome:
        order, call = pending.order, pending.call
        if order is None:
            raise ValueError("this node cannot show the pending order, so give the same one yourself")
        if pending.account != self.signing.account:
            raise ValueError("the pending order is another account's")
        terms = Terms(order, once=once or pending.once, call=call)
        if call is None:
            if needs_call(order):
                raise ValueError("the hold is for a call that this node cannot show")
            return self.give(terms)
        if not is_for_call(order, call):
            raise ValueError("the order is not the hold for its call")
        others = set(pending.approved_by) - {account_of(seen_as(self.client, self.signing.key))}
        return self.give_for_call(terms, is_last=len(others) + 1 >= pending.needed)

    def give_or_join(self, terms: Terms) -> Outcome:
        """Gives an order whose end was asked for as a duration."""
        pending = self.pending_like(terms.order)
        return self.approve_pending(pending, once=terms.once) if pending else self.give(terms)

    def pending_like(self, order: Order) -> PendingOrder | None:
        """The same order, if it awaits approval and ends no later. Co-signers must repeat the first one's end."""
        try:
            pending = read_transfer(self.client, self.signing.account, self.signing.transfer_id).pending
        except Unsupported:
            return None
        first = pending.order if pending else None
        if first and first.until and order.until and first.until <= order.until + _CLOCK_SKEW:
            return pending if repeats(order, first) else None
        return None

    def give_for_call(self, terms: Terms, *, is_last: bool) -> Outcome:
        assert terms.call, "only a hold for a call comes here"
        # The contract must not care who makes the call.
        call = sign_call(self.signing, terms.call, for_role=False)
        if is_last or self.companions:
            return self.give(terms, call)
        outcome = self.give(terms)
        # Another owner's approval may have come in between, so that this one was the last.
        return self._call_late(call, outcome) if isinstance(outcome, Done) and not outcome.is_repeat else outcome

    def _call_late(self, call: Transaction, held: Done) -> Done:
        batch = Batch.sign(self.signing.key, [call], final=True)
        try:
            return replace(held, receipt=self.client.commit(batch))
        except Rejected as error:
            raise HeldWithoutCall(error.reason) from error
        except Error as error:
            raise OutcomeUnknown(f"the coins are held for the call, but {error}", batch.id, batch) from error
