"""The exceptions. Each passes its required arguments to `Exception`, so that it can be pickled for another process."""

import warnings
from collections.abc import Iterator
from contextlib import contextmanager
from typing import TYPE_CHECKING, ClassVar

if TYPE_CHECKING:
    from ._runs import RunPlan
    from ._transactions import Batch
    from ._transfers import Transfer
    from ._write_status import WriteStatus

_SHOWN_FAULTS = 10


class Error(Exception):
    """The base of all errors that come from a node, from the way to it, or from an external key."""


class SigningError(Error):
    """An external key or an agent has not signed, so the batch was not sent. An earlier call may have taken effect."""


class Unavailable(Error):
    """No node served the request in time, or took its batch. The message has the last failure of each."""


class BadAnswer(Error):
    """An answer is malformed or too large, or belongs to another chain."""


class OtherNetwork(BadAnswer):
    """No node belongs to the network to which the client is pinned with `network_id`, or with which it began."""


class MissingRoute(BadAnswer):
    """A node lacks a route of a later release, so the client skips it. The caller gets `OutcomeUnknown`."""


class NodeError(Error):
    """A node refused a request. `code` is None if the answer is not one of dgt's, but a proxy's for example.

    `cause` is a word such as "links_full", for the codes that have several causes. With "over_budget", `member` is
    the member's id, or None for keys without a member. `wait` is the seconds until a retry can pass, or None if the
    member is suspended.
    """

    member: str | None = None
    wait: float | None = None

    def __init__(self, status: int, code: int | None, reason: str, cause: str | None = None) -> None:
        super().__init__(status, code, reason)
        self.status, self.code, self.reason, self.cause = status, code, reason, cause

    def __str__(self) -> str:
        code = "" if self.code is None else f", code {self.code}"
        return f"{self.reason} (HTTP {self.status}{code})"


class Unsupported(Error):
    """Nothing was sent, because the network runs `protocol`, and the write needs the protocol `needed`."""

    def __init__(self, protocol: int, needed: int, feature: str = "writes") -> None:
        super().__init__(protocol, needed, feature)
        self.protocol, self.needed, self._feature = protocol, needed, feature

    def __str__(self) -> str:
        missing = range(self.protocol + 1, self.needed + 1)
        votes = ", then ".join(f"`dgt proposal create dgt.protocol={number}`" for number in missing)
        text = (
            f"nothing was sent: {self._feature} need dgt.protocol {self.needed}, but the network runs {self.protocol}. "
            f"Upgrade all nodes, then vote with {votes}"
        )
        if self.protocol < 7:
            text += (
                ". Until then, `withdraw` still stops a payment. "
                "Ids that paid before protocol 6 can pay again, so seal them after the vote"
            )
        return f"{text}: see docs/operate/upgrading.md"


class Rejected(Error):
    """The network executed a batch and rejected it. It changed nothing. `block_id` at `height` says so.

    If that `is_final`, the batch can never commit. Otherwise anyone can post it again until it expires. From a
    `Wallet`, `is_final` also says that the transfer id has not paid, and that no earlier call of this process will.

    `code` is a word for the reason, such as "insufficient_funds". If one row of a `put` or a `delete` is the reason,
    `row_index` is its place in the caller's list, and `row_key` has the values of its key.
    """

    def __init__(
        self,
        reason: str,
        batch_id: str,
        transaction_id: str,
        block_id: str | None = None,
        *,
        is_final: bool = False,
        height: int | None = None,
        code: str | None = None,
    ) -> None:
        super().__init__(reason, batch_id, transaction_id, block_id)
        self.reason, self.batch_id, self.transaction_id, self.block_id = reason, batch_id, transaction_id, block_id
        self.is_final, self.height, self.code = is_final, height, code
        self.row_index: int | None = None
        self.row_key: tuple[object, ...] | None = None

    @property
    def is_conflict(self) -> bool:
        """Whether the rows of a conditional write were not as expected."""
        return self.code == "conflict"

    def __str__(self) -> str:
        if self.row_index is None or self.row_key is None:
            return self.reason
        return f"{self.reason} (that is rows[{self.row_index}], with the key {', '.join(map(repr, self.row_key))})"


class StillPending(Rejected):
    """An order with this transfer id awaits approval, and so may still pay. `transfer.pending` has it."""

    def __init__(
        self,
        transfer: "Transfer",
        reason: str,
        batch_id: str,
        transaction_id: str,
        block_id: str | None = None,
        *,
        height: int | None = None,
    ) -> None:
        super().__init__(reason, batch_id, transaction_id, block_id, height=height)
        self.transfer = transfer

    def __reduce__(self) -> tuple[object, ...]:
        # Its `args` are those of any `Rejected`.
        return type(self), (self.transfer, *self.args), self.__dict__

    def __str__(self) -> str:
        pending = self.transfer.pending
        tally = f", {len(pending.approved_by)} of {pending.needed}" if pending else ""
        return f"the transfer id {self.transfer.id!r} is still pending{tally}: {self.reason}"


class WouldBeRejected(Error):
    """Nothing was sent: a simulation was rejected, or a hold or a run is missing.

    `detail` has any words of the engine. `code` is as that of `Rejected`.
    """

    def __init__(self, reason: str, detail: str | None = None, code: str | None = None) -> None:
        super().__init__(reason, detail)
        self.reason, self.detail, self.code = reason, detail, code

    def __str__(self) -> str:
        return self.reason if self.detail is None else f"{self.reason}: {self.detail}"


class OutcomeUnknown(Error):
    """A batch may be committed, now or later. Submit the same `batch` again, or wait for `batch_id`.

    From a `Wallet`, it is said of the transfer id, which another batch may pay. Repeat the call, or reject the id.
    With an `idempotency_key`, it is said of that key. Repeat the call, or cancel the key. In both cases, `batch_id` is
    empty if this attempt has signed nothing.
    """

    def __init__(
        self, reason: str, batch_id: str, batch: "Batch | None" = None, *, idempotency_key: str | None = None
    ) -> None:
        super().__init__(reason, batch_id, batch)
        self.reason, self.batch_id, self.batch, self.idempotency_key = reason, batch_id, batch, idempotency_key

    def __str__(self) -> str:
        if self.idempotency_key is not None:
            return f"the outcome for the idempotency key {self.idempotency_key!r} is unknown: {self.reason}"
        if not self.batch_id:
            return f"the outcome is unknown: {self.reason}"
        return f"the outcome of batch {self.batch_id} is unknown: {self.reason}"


class IdempotencyError(Error):
    """An idempotency key already has a `record`, so this attempt had no effect. `code` is the same in all clients."""

    code: ClassVar[str]

    def __init__(self, record: "WriteStatus") -> None:
        super().__init__(record)
        self.record = record


class IdempotencyKeyUsed(IdempotencyError):
    """The key was used for another request."""

    code = "key_used"

    def __str__(self) -> str:
        return f"the idempotency key {self.record.idempotency_key!r} was used for another request"


class IdempotencyKeyCancelled(IdempotencyError):
    """No write with the key has taken effect, and none ever will."""

    code = "key_cancelled"

    def __str__(self) -> str:
        return f"the idempotency key {self.record.idempotency_key!r} was cancelled"


class NotComparable(IdempotencyError):
    """A write with the key has taken effect, but the client cannot tell whether it was this request."""

    code = "not_comparable"

    def __init__(self, record: "WriteStatus", reason: str) -> None:
        super().__init__(record)
        self.args, self.reason = (record, reason), reason

    def __str__(self) -> str:
        used = f"the idempotency key {self.record.idempotency_key!r} was used"
        return f"{used}, and that request cannot be compared with this one: {self.reason}"


class TooLate(IdempotencyError):
    """The key cannot be cancelled, because its write has taken effect."""

    code = "too_late"

    def __str__(self) -> str:
        return f"too late to cancel: the write with the idempotency key {self.record.idempotency_key!r} is done"


class TransferIdUsed(Error):
    """This call paid nothing: its transfer id was rejected or cancelled, or used for another order.

    `transfer` says which.
    """

    def __init__(self, *args: object, transfer: "Transfer | None" = None) -> None:
        super().__init__(*args)
        self.transfer = transfer


class TransferIdLapsed(Error):
    """This call paid nothing: its transfer id executed the same order without `once`, more than 7 days ago.

    The call may be a late retry, or a new payment under a recurring id. `transfer.execution` has the earlier one.
    """

    def __init__(self, transfer: "Transfer") -> None:
        super().__init__(transfer)
        self.transfer = transfer

    def __str__(self) -> str:
        execution = self.transfer.execution
        when = f" at {execution.time:%Y-%m-%dT%H:%M:%SZ}" if execution else ""
        return (
            f"nothing was paid: the transfer id {self.transfer.id!r} executed the same order{when} without `once`, and "
            "its 7 days are over. For a new payment, use a new id, or pass once=False to use this one again"
        )


class AlreadyPaid(Error):
    """It is too late to stop the id. `transfer.execution`, or `transfer.run`, shows what the id has paid."""

    def __init__(self, transfer: "Transfer") -> None:
        super().__init__(transfer)
        self.transfer = transfer

    def __str__(self) -> str:
        return f"too late to cancel: the transfer id {self.transfer.id!r} has already paid"


class PartlyPaid(Error):
    """A rejection came too late for some parts of a run, and has voided the others. `parts` has the status of each."""

    def __init__(self, parts: "tuple[Transfer, ...]") -> None:
        super().__init__(parts)
        self.parts = parts

    def __str__(self) -> str:
        paid = sum(part.status == "done" for part in self.parts)
        return f"too late: {paid} of the run's {len(self.parts)} parts have already paid, and the others are void"


class RunRefused(Error):
    """The node's `plan` has bad lines or problems, so this call has signed nothing. An earlier call may have paid."""

    def __init__(self, plan: "RunPlan") -> None:
        super().__init__(plan)
        self.plan = plan

    def __str__(self) -> str:
        faults = [f"lines[{note.index}]: {note.message}" for note in self.plan.notes if note.effect == "fault"]
        reasons = [problem.message for problem in self.plan.problems] + faults[:_SHOWN_FAULTS]
        if len(faults) > _SHOWN_FAULTS:
            reasons.append(f"{len(faults) - _SHOWN_FAULTS} more bad lines are in the plan's notes")
        if paid := sum(part.state == "paid" for part in self.plan.parts):
            reasons.append(f"{paid} of its {len(self.plan.parts)} parts are already paid")
        return "\n".join([f"this call has signed nothing of the run {self.plan.id!r}:", *reasons])


class RunIncomplete(Error):
    """Some parts of a payment run are paid, and the next one has failed. Fix the cause, and repeat the call."""

    def __init__(self, paid_parts: int, parts: int, reason: str) -> None:
        super().__init__(paid_parts, parts, reason)
        self.paid_parts, self.parts, self.reason = paid_parts, parts, reason

    def __str__(self) -> str:
        return f"{self.paid_parts} of {self.parts} parts of the run are paid, but the next part failed: {self.reason}"


class HeldWithoutCall(Error):
    """A hold for a call was made, but the contract has not taken it.

    That happens if two owners approve at the same time, or the last one's program is too old. Anybody can make the
    call, and the account can refund the hold after its end.
    """

    def __init__(self, reason: str) -> None:
        super().__init__(reason)
        self.reason = reason

    def __str__(self) -> str:
        return f"the coins are held, but not paid: {self.reason}"


class UserError(Error):
    """A user's record or request does not allow an enrolment or removal, so nothing was changed."""


class Incomplete(Error):
    """The private values of so many rows are missing or invalid."""

    def __init__(self, unreadable_rows: int) -> None:
        super().__init__(unreadable_rows)
        self.unreadable_rows = unreadable_rows

    def __str__(self) -> str:
        rows = "1 row" if self.unreadable_rows == 1 else f"{self.unreadable_rows} rows"
        return f"the result is incomplete: the private values of {rows} are missing or invalid"


class TooFewCopies(Error):
    """A put is committed, but its private values may have fewer copies than required."""

    def __init__(self, reason: str) -> None:
        super().__init__(reason)
        self.reason = reason

    def __str__(self) -> str:
        return (
            f"the rows are committed, but {self.reason}. A retry with the same idempotency key only repeats this "
            "check. If one copy is enough, pass copies=1"
        )


class Risky(Error):
    """A result would be incomplete, or a write would lose or publish values. `category` is the kind of risk."""

    def __init__(self, reason: str, category: type[Warning]) -> None:
        super().__init__(reason, category)
        self.reason, self.category = reason, category

    def __str__(self) -> str:
        return self.reason


class WouldErase(Risky):
    """Nothing was sent: a row of a put omits a column in which the stored row has a value. Every client refuses this.

    `row_index` is the row's place in the caller's list, and `columns` has the names of those columns.
    """

    def __init__(self, reason: str, row_index: int, columns: tuple[str, ...]) -> None:
        super().__init__(reason, ErasureWarning)
        self.args, self.row_index, self.columns = (reason, row_index, columns), row_index, columns


class IncompleteWarning(UserWarning):
    """Private values that are missing or invalid were read as None."""


class PrunedWarning(UserWarning):
    """A history may lack its oldest changes, because the node no longer has their blocks or their state."""


class NoSnapshotWarning(UserWarning):
    """A list has outlived the state of its block, and goes on at a newer one."""


class PeriodWarning(UserWarning):
    """A statement ends just before midnight, so a payment in the day's last moments is in no statement."""


class UncheckedWarning(UserWarning):
    """A check could not be finished, and the call goes on without its result."""


class BehindWarning(UserWarning):
    """A subscription waits at a node that lacks its last block. The node may have been restored from a backup."""


class ErasureWarning(UserWarning):
    """The `category` of `WouldErase`."""


class SlipWarning(UserWarning):
    """The `category` of a `Risky` put whose public text looks like private values."""


def report_risk(reason: str, category: type[Warning], *, strict: bool, stacklevel: int) -> None:
    """`stacklevel` is as for `warnings.warn` in the caller."""
    if strict:
        raise Risky(f"{reason}; to accept that, use a client with strict=False", category)
    warnings.warn(reason, category, stacklevel + 1)


def report_unreadable(rows: int, *, complete: bool, stacklevel: int) -> None:
    """`stacklevel` is as for `warnings.warn` in the caller."""
    if rows and complete:
        raise Incomplete(rows)
    if rows:
        warnings.warn(str(Incomplete(rows)), IncompleteWarning, stacklevel + 1)


@contextmanager
def reading_answer() -> Iterator[None]:
    """Turns the failures of code that takes an answer apart into `BadAnswer`."""
    try:
        yield
    except (ArithmeticError, AttributeError, LookupError, RecursionError, TypeError, ValueError) as error:
        raise BadAnswer(f"the node's response is malformed: {type(error).__name__}: {error}") from error
