"""Determines the outcome of a rejected order, or of a withdrawal, from the state of its transfer id.

A rejected batch says little about a payment, since it may be the repeat of one that was made. So the wallet asks what
has become of the id, at that block or a later one. If an order has the id, the node says whether it is this one.
Without an answer, the outcome is unknown. These are the rules of the Rust client, in `api/client/src/wallet`.
"""

from collections.abc import Iterable

from ._accounts import account_of
from ._attempts import Attempt
from ._commands import Terms
from ._errors import (
    AlreadyPaid,
    HeldWithoutCall,
    OutcomeUnknown,
    Rejected,
    StillPending,
    TransferIdLapsed,
    TransferIdUsed,
)
from ._members import seen_as
from ._order_verdicts import read_verdict
from ._outcomes import Done, Offered, Outcome, PendingApproval
from ._transfers import Cancellation, Execution, PendingOrder, Transfer, read_transfer
from ._values import milliseconds_of, time_of
from ._verdicts import Verdict, check_height


def after_rejection(verdict: Verdict, terms: Terms, earlier: Iterable[Attempt]) -> Outcome:
    transfer = transfer_after(verdict, verdict.signing.transfer_id)
    has_paid_run = transfer.run is not None and transfer.run.payment is not None
    if not has_paid_run:
        match _standing(verdict, transfer, once=terms.once):
            case None:
                raise _unused(verdict, transfer, earlier)
            case Cancellation():
                raise _used(transfer)
    return _by_the_nodes_verdict(verdict, terms, earlier)


def _by_the_nodes_verdict(verdict: Verdict, terms: Terms, earlier: Iterable[Attempt]) -> Outcome:
    """The id's state is read anew with the verdict, so it may also have become free or cancelled."""
    assert verdict.rejection, "only a rejected order is compared"
    with verdict.asking():
        found = read_verdict(verdict.client, verdict.signing, terms, verdict.rejection.code)
        check_height(found.transfer.height, verdict.height())
    transfer = found.transfer
    first = transfer.execution or (transfer.run.payment if transfer.run else None)
    match found.word:
        case "already_done" if first:
            return Done(transfer.id, first.transaction_id, is_repeat=True, first_time_ms=milliseconds_of(first.time))
        case "still_offered" if offer := transfer.offer:
            return Offered(transfer.id, offer.transaction_id, is_repeat=True, first_time_ms=milliseconds_of(offer.time))
        case "lapsed":
            raise TransferIdLapsed(transfer)
        case "held_without_call":
            raise HeldWithoutCall("an earlier approval created the hold, and no call has settled it")
        case "not_called":
            raise _used(
                transfer, ", and that hold was settled without its call" if terms.call else ", without this call"
            )
        case "used" | "other_offer" | "cancelled":
            raise _used(transfer)
        case "approved" | "blocked" | "pending" if pending := transfer.pending:
            if found.is_approved and not terms.now:
                return PendingApproval(len(pending.approved_by), pending.needed, transfer.id, pending.transaction_id)
            raise still_pending(verdict, transfer, "an order awaits approval")
        case "unused":
            raise _unused(verdict, transfer, earlier)
    raise verdict.unknown(found.reason or f"the node's verdict on the transfer id is {found.word!r}")


def _unused(verdict: Verdict, transfer: Transfer, earlier: Iterable[Attempt]) -> Rejected:
    """Raises `OutcomeUnknown` if an earlier attempt can still use the id."""
    verdict.rule_out(earlier, transfer.time)
    return verdict.rejected(may_be_final=True)


def _used(transfer: Transfer, detail: str = "") -> TransferIdUsed:
    return TransferIdUsed(f"the transfer id {transfer.id!r} {_last_use(transfer)}{detail}", transfer=transfer)


def after_withdrawal(verdict: Verdict) -> Transfer:
    transfer = transfer_after(verdict, verdict.signing.transfer_id)
    if transfer.run and transfer.run.payment:
        raise AlreadyPaid(transfer)
    # Whoever withdraws wants to know that the id has never paid.
    match _standing(verdict, transfer, once=True):
        case Execution() if transfer.execution:
            raise AlreadyPaid(transfer)
        case Execution() if verdict.rejection:
            # The offer stands.
            raise verdict.rejected(may_be_final=False)
        case Execution():
            raise verdict.unknown("other owners have opened the offer since")
        case PendingOrder() as pending:
            with verdict.asking():
                signer = account_of(seen_as(verdict.client, verdict.signing.key))
            # After a rejection, an approval that is still on its way may yet count.
            if verdict.rejection or signer in pending.approved_by:
                raise still_pending(verdict, transfer, "this key has approved it since")
            return transfer
        case None if verdict.rejection:
            # Nothing was withdrawn, so nothing about the payment is final.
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


def still_pending(verdict: Verdict, transfer: Transfer, cause: str) -> StillPending:
    """`cause` is for a batch that was committed."""
    if rejection := verdict.rejection:
        ids = rejection.batch_id, rejection.transaction_id, rejection.block_id
        pending = StillPending(transfer, rejection.reason, *ids, height=rejection.height)
        pending.code = rejection.code
        return pending
    return StillPending(transfer, cause, verdict.batch.id, verdict.batch.transactions[0].id)


def _last_use(transfer: Transfer) -> str:
    if transfer.run and transfer.run.payment:
        return f"was used for something else: {transfer.run.text}"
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
