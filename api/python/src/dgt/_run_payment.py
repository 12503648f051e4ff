"""Signs the parts that the node has planned for a list of payments, one batch after the other."""

from collections.abc import Callable, Sequence
from dataclasses import dataclass
from decimal import Decimal

from ._errors import (
    BadAnswer,
    Error,
    OutcomeUnknown,
    Rejected,
    RunIncomplete,
    RunRefused,
    TransferIdUsed,
)
from ._giving import Giving
from ._outcomes import PendingApproval
from ._run_lines import PartTerms, RunLine, total_of
from ._runs import PlannedPart, RunPlan, left_out_of
from ._verdicts import check_height

# How often a call continues with a new plan, because other orders have paid some of its lines meanwhile.
_CHANGES = 3


@dataclass(frozen=True)
class RunPartOutcome:
    """`approvals` and `needed` are 0 if the part is paid."""

    id: str
    count: int
    total: Decimal
    is_paid: bool
    approvals: int
    needed: int


@dataclass(frozen=True)
class RunOutcome:
    """With `is_paid`, every line is paid. Otherwise some parts await other owners' approvals.

    `count` and `total` are of the lines in the `parts`. `left_out` has the indexes of the lines that other orders had
    paid. If `is_repeat`, this call has changed nothing.
    """

    id: str
    is_paid: bool
    is_repeat: bool
    count: int
    total: Decimal
    left_out: tuple[int, ...]
    parts: tuple[RunPartOutcome, ...]


class RunGiving:
    """One call of `pay_run`, which has `now`, or of `approve_run`. `begin` prepares the order with a transfer id."""

    def __init__(
        self,
        lines: Sequence[RunLine],
        read_plan: Callable[[], RunPlan],
        begin: Callable[[str], Giving],
        *,
        now: bool,
    ) -> None:
        self._lines, self._read_plan, self._begin = lines, read_plan, begin
        self._now = now
        self._is_repeat, self._changes_left = True, _CHANGES

    def give(self) -> RunOutcome:
        plan = self._read_plan()
        if not plan.payable:
            raise RunRefused(plan)
        parts: list[RunPartOutcome] = []
        while len(parts) < len(plan.parts):
            try:
                parts.append(self._give_part(plan, plan.parts[len(parts)]))
            except Error as error:
                plan, parts = self._recover(plan, parts, error)
        signed = [self._lines[index] for part in plan.parts for index in part.lines]
        is_paid, left_out = all(part.is_paid for part in parts), tuple(left_out_of(plan))
        return RunOutcome(plan.id, is_paid, self._is_repeat, len(signed), total_of(signed), left_out, tuple(parts))

    def _needs_signing(self, part: PlannedPart) -> bool:
        # With `now`, the ledger rejects a part that must wait for other owners, which gives `StillPending`.
        return part.state != "paid" and (part.to_sign or self._now)

    def _give_part(self, plan: RunPlan, part: PlannedPart) -> RunPartOutcome:
        lines = [self._lines[index] for index in part.lines]
        tally = None if part.state == "paid" else (len(part.approved_by), plan.needed)
        if self._needs_signing(part):
            approves = part.transaction_id if part.state == "pending" else None
            terms = PartTerms(lines, part.part, part.parts, part.digest)
            outcome = self._begin(part.id).give_part(terms, now=self._now, approves=approves)
            if not isinstance(outcome, PendingApproval):
                tally, self._is_repeat = None, self._is_repeat and outcome.is_repeat
            elif self._now:
                raise BadAnswer(f"transaction {outcome.transaction_id} was counted as an approval, not as a payment")
            else:
                tally, self._is_repeat = (outcome.approvals, outcome.needed), False
        return RunPartOutcome(part.id, len(lines), total_of(lines), tally is None, *(tally or (0, 0)))

    def _recover(
        self, plan: RunPlan, given: list[RunPartOutcome], error: Error
    ) -> tuple[RunPlan, list[RunPartOutcome]]:
        """The part after those `given` has failed. Returns the plan to continue with, and the outcomes that stand."""
        newer = self._plan_after(error) or plan
        is_same = [part.digest for part in newer.parts] == [part.digest for part in plan.parts]
        if newer.payable and is_same and not self._needs_signing(newer.parts[len(given)]):
            return newer, given
        # The batch may still commit, so other parts under the same ids would race with it.
        if isinstance(error, OutcomeUnknown):
            raise error
        if newer.payable and not is_same and self._changes_left:
            self._changes_left -= 1
            return newer, []
        paid = {part.id for part in (*plan.parts, *newer.parts) if part.state == "paid"}
        if paid := paid | {part.id for part in given if part.is_paid}:
            raise RunIncomplete(len(paid), len(plan.parts), str(error)) from error
        if isinstance(error, Rejected) and any(part.state == "pending" for part in newer.parts):
            # Other owners can still approve that part.
            error.is_final = False
        raise error

    def _plan_after(self, error: Error) -> RunPlan | None:
        """None if no batch was sent, or if the error stands without a plan."""
        if not isinstance(error, Rejected | TransferIdUsed | OutcomeUnknown):
            return None
        try:
            plan = self._read_plan()
            check_height(plan.height, error.height if isinstance(error, Rejected) else None)
        except Error as cause:
            if not isinstance(error, Rejected):
                return None
            doubt = f"it was rejected ({error}), but other orders may have paid its lines: {cause}"
            raise OutcomeUnknown(doubt, error.batch_id) from cause
        return plan
