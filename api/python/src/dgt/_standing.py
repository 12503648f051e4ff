"""Tells the outcome of a rejected order, or of a cancellation, from the state of its transfer id.

A rejected batch says little about a payment, since it may be the repeat of one that was made. So the wallet asks what
has become of the id, at that block or a later one. If it gets no answer, the outcome is unknown. These are the rules of
the Rust client, in `api/client/src/wallet`.
"""

from collections.abc import Iterable

from ._accounts import account_of
from ._attempts import Attempt
from ._commands import Terms
from ._errors import AlreadyPaid, OutcomeUnknown, StillPending, TransferIdUsed
from ._members import seen_as
from ._outcomes import Done, Offered, Outcome, PendingApproval
from ._repeats import difference, may_join
from ._transfers import Cancellation, Execution, PendingOrder, RunSummary, Transfer, read_transfer
from ._values import time_of
from ._verdicts import Verdict, check_height


def after_rejection(verdict: Verdict, terms: Terms, earlier: Iterable[Attempt]) -> Outcome:
    transfer = transfer_after(verdict, verdict.signing.transfer_id)
    if (run := transfer.run) and run.payment:
        if _is_same_part(terms, run):
            return Done(transfer.id, run.payment.transaction_id, is_repeat=True)
        raise TransferIdUsed(
            f"the transfer id {transfer.id!r} was used for something else: {run.text}", transfer=transfer
        )
    match _standing(verdict, transfer, once=terms.once):
        case Execution() as first if first is transfer.execution or transfer.status == "offered":
            # The end of an accepted offer counts from its opening.
            differs = difference(verdict, terms, transfer.offer or first)
            if differs is None:
                outcome = Done if first is transfer.execution else Offered
                return outcome(transfer.id, first.transaction_id, is_repeat=True)
            raise TransferIdUsed(f"the transfer id {transfer.id!r} {_last_use(transfer)}{differs}", transfer=transfer)
        case Execution() | Cancellation():
            raise TransferIdUsed(f"the transfer id {transfer.id!r} {_last_use(transfer)}", transfer=transfer)
        case PendingOrder() as pending if not terms.now and _has_approved(verdict, terms, pending):
            return PendingApproval(len(pending.approved_by), pending.needed, transfer.id, pending.transaction_id)
        case PendingOrder():
            raise still_pending(verdict, transfer)
        case _:
            verdict.rule_out(earlier, transfer.time)
            raise verdict.rejected(may_be_final=True)


def after_cancel(verdict: Verdict) -> Transfer:
    transfer = transfer_after(verdict, verdict.signing.transfer_id)
    if transfer.run and transfer.run.payment:
        raise AlreadyPaid(transfer)
    # Whoever cancels wants to know that the id has never paid.
    match _standing(verdict, transfer, once=True):
        case Execution() if transfer.execution:
            raise AlreadyPaid(transfer)
        case Execution() if verdict.rejection:
            # The offer stands.
            raise verdict.rejected(may_be_final=False)
        case Execution():
            raise verdict.unknown("other owners have opened the offer since")
        case PendingOrder():
            raise still_pending(verdict, transfer)
        case None if verdict.rejection:
            # Nothing was cancelled, so nothing about the payment is final.
            raise verdict.rejected(may_be_final=False)
        case _:
            return transfer


def transfer_after(verdict: Verdict, transfer_id: str) -> Transfer:
    with verdict.asking():
        transfer = read_transfer(verdict.client, verdict.signing.account, transfer_id)
        check_height(transfer.height, verdict.height())
    return transfer


def _standing(verdict: Verdict, transfer: Transfer, *, once: bool) -> Execution | Cancellation | PendingOrder | None:
    """What has the id, as far as this command is concerned. None if it is unused.

    An `Execution` that is not the transfer's `execution` has opened an offer, which nobody has accepted or cancelled.
    """
    if once and transfer.execution:
        return transfer.execution
    # The id may have been in use for the command, and be free by now.
    earliest = min(transfer.time, time_of(verdict.signing.time_ms))
    is_within_week = transfer.free_from is not None and earliest < transfer.free_from
    if not (transfer.once or is_within_week or verdict.says_id_is_used):
        return transfer.pending
    if use := transfer.cancellation or transfer.execution or transfer.offer:
        return use
    raise unknown_use(verdict, transfer)


def unknown_use(verdict: Verdict, transfer: Transfer) -> OutcomeUnknown:
    if transfer.once:
        return verdict.unknown(
            f"the transfer id {transfer.id!r} is sealed as already used, and the ledger does not show for which order; "
            "check your own records, and do not pay under another id"
        )
    return verdict.unknown("this node cannot determine the transfer id's use; query one with a longer history")


def _is_same_part(terms: Terms, found: RunSummary | None) -> bool:
    if terms.run is None or found is None:
        return False
    return (terms.run.digest, terms.run.part, terms.run.parts) == (found.digest, found.part, found.parts)


def _has_approved(verdict: Verdict, terms: Terms, pending: PendingOrder) -> bool:
    is_same = may_join(terms, pending.order) or _is_same_part(terms, pending.run)
    if not is_same or (terms.once and not pending.once):
        return False
    with verdict.asking():
        return account_of(seen_as(verdict.client, verdict.signing.key)) in pending.approved_by


def still_pending(verdict: Verdict, transfer: Transfer, cause: str = "other owners have approved it") -> StillPending:
    """`cause` is for a batch that was committed."""
    if rejection := verdict.rejection:
        ids = rejection.batch_id, rejection.transaction_id, rejection.block_id
        pending = StillPending(transfer, rejection.reason, *ids, height=rejection.height)
        pending.code = rejection.code
        return pending
    return StillPending(transfer, cause, verdict.batch.id, verdict.batch.transactions[0].id)


def _last_use(transfer: Transfer) -> str:
    if transfer.status == "expired":
        return "was an offer, which has expired"
    use = transfer.execution or (None if transfer.cancellation else transfer.offer)
    if use is None and transfer.cancellation and transfer.rejections:
        reasons = (f"{it.owner}: {it.reason!r}" if it.reason else it.owner for it in transfer.rejections)
        return f"was rejected for ever at {transfer.cancellation.time:%Y-%m-%dT%H:%M:%SZ} by {', '.join(reasons)}"
    if use is None:
        return "was cancelled"
    order = use.order
    words = f"send {order.amount:f} to {order.to}" if order.verb == "send" and order.amount else order.text
    if transfer.cancellation:
        return f"was cancelled, and earlier used to {words}"
    return f"was used for something else: {words}"
