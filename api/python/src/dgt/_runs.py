"""Reads the plan for a list of payments, and the status of a payment run. The node applies all the rules."""

from collections.abc import Sequence
from dataclasses import dataclass, field
from datetime import datetime
from decimal import Decimal
from typing import Any

from ._accounts import checked_account
from ._client import Client
from ._errors import BadAnswer, WouldBeRejected, reading_answer
from ._run_lines import RunLine, digest_of, total_of
from ._transfers import RunSummary, Transfer, transfer_of
from ._values import decimal_of, decimal_text, time_of


@dataclass(frozen=True)
class LineNote:
    """What a plan has found about the line with this `index`, from 0. `kind` is a word such as "paid" or "repeated".

    `effect` is "left_out" if another order has paid the line, "doubt" if a person should check it, or "fault".
    `time` and `transaction_id` are those of the payment that has used the line's id.
    """

    index: int
    effect: str
    kind: str
    message: str
    time: datetime | None
    transaction_id: str | None


@dataclass(frozen=True)
class RunProblem:
    """A reason why a whole list cannot be paid. `kind` is a word such as "balance" or "changed"."""

    kind: str
    message: str


@dataclass(frozen=True)
class PlannedPart:
    """One order of a plan, which pays all its `lines` or none. They are indexes of the caller's list.

    `state` is "new", "pending", "paid", "void" or "used". With `to_sign`, the part needs the wallet's approval.
    """

    id: str
    part: int
    parts: int
    state: str
    to_sign: bool
    lines: tuple[int, ...] = field(repr=False)
    count: int
    total: Decimal
    digest: str
    approved_by: tuple[str, ...]
    rejected_by: tuple[str, ...]
    transaction_id: str | None


@dataclass(frozen=True)
class RunPlan:
    """How a list can be paid, as of the block with this `height` and `time`. A fault or a problem ends `payable`.

    `count` and `total` are of all parts, and `remaining` is the sum of those that are not paid. `needed` is the
    number of approvals that the account needs.
    """

    account: str
    id: str
    payable: bool
    problems: tuple[RunProblem, ...]
    notes: tuple[LineNote, ...]
    parts: tuple[PlannedPart, ...]
    count: int
    total: Decimal
    remaining: Decimal
    balance: Decimal
    needed: int
    height: int
    time: datetime


@dataclass(frozen=True)
class RunPart:
    """`state` is as in a `PlannedPart`. `transfer.run` has the part's count and sum."""

    part: int
    state: str
    transfer: Transfer


@dataclass(frozen=True)
class PaymentRun:
    """All parts of a run, as of the block with this `height` and `time`.

    `status` is "none", "incomplete" (a part is missing), "pending", "paid" or "void" (a part was rejected). Some parts
    may be paid with any status but "none". `count` and `total` are of the parts that are pending or paid, and `paid`
    is the sum of the latter.
    """

    account: str
    id: str
    status: str
    parts: tuple[RunPart, ...]
    count: int
    total: Decimal
    paid: Decimal
    height: int
    time: datetime


def read_plan(client: Client, account: str, run_id: str, lines: Sequence[RunLine], signer: str | None) -> RunPlan:
    """`signer` is the account of the owner who will sign."""
    texts = [{"to": line.to, "amount": decimal_text(line.amount), "id": line.id} for line in lines]
    answer = client._post_read(f"/dec/accounts/{account}/run-plan", {"id": run_id, "lines": texts, "signer": signer})
    with reading_answer():
        plan = _plan_of(answer["data"])
    if (plan.account, plan.id) != (account, run_id):
        raise BadAnswer("the node returned the plan of another run")
    with reading_answer():
        if plan.payable and not _fits(plan, lines):
            raise BadAnswer("the node's plan does not fit the run's lines")
    return plan


def _fits(plan: RunPlan, lines: Sequence[RunLine]) -> bool:
    """Whether the plan contains each line once, and the state of each part is about the caller's own lines."""
    covered = [index for part in plan.parts for index in part.lines] + left_out_of(plan)
    if sorted(covered) != list(range(len(lines))):
        return False
    return all(_is_part(plan, number, part, lines) for number, part in enumerate(plan.parts, 1))


def _is_part(plan: RunPlan, number: int, part: PlannedPart, lines: Sequence[RunLine]) -> bool:
    """The wallet signs the part's id and numbers. With others, `run` and `reject` would not find the part."""
    part_id = plan.id if number == 1 else f"{plan.id}.{number}"
    return (
        (part.id, part.part, part.parts) == (part_id, number, len(plan.parts))
        and (part.state in ("pending", "paid") or (part.state == "new" and part.to_sign))
        and part.digest == digest_of([lines[index] for index in part.lines])
    )


def left_out_of(plan: RunPlan) -> list[int]:
    return [note.index for note in plan.notes if note.effect == "left_out"]


def read_run(client: Client, account: str, run_id: str) -> PaymentRun:
    found = _get_run(client, account, {"id": run_id})
    with reading_answer():
        return PaymentRun(
            account=found["account"],
            id=found["id"],
            status=found["status"],
            parts=tuple(RunPart(int(it["part"]), it["state"], transfer_of(it["transfer"])) for it in found["parts"]),
            count=int(found["count"]),
            total=decimal_of(found["total"]),
            paid=decimal_of(found["paid"]),
            height=int(found["block_num"]),
            time=time_of(int(found["time_ms"])),
        )


def read_lines(client: Client, account: str, run_id: str) -> list[RunLine]:
    """The lines of all parts, in their order."""
    run = read_run(client, account, run_id)
    if not run.parts:
        raise WouldBeRejected(f"the account has no run with the id {run_id!r}")
    if run.id != run_id:
        raise WouldBeRejected(f"{run_id!r} is one part of the run {run.id!r}; use that id")
    lines = []
    for part in run.parts:
        if part.state == "new":
            raise WouldBeRejected(f"part {part.part} of the run is missing; its maker must submit the list again")
        if part.state not in ("pending", "paid") or part.transfer.run is None:
            raise WouldBeRejected(f"the id of part {part.part} is {part.state}; submit the list under a new id")
        lines += read_part_lines(client, account, part.transfer.run)
    return lines


def read_part_lines(client: Client, account: str, summary: RunSummary) -> list[RunLine]:
    """The lines of exactly the part that `summary` describes."""
    found = _get_run(client, account, {"id": summary.id, "part": summary.part})
    with reading_answer():
        if found["lines"] is None:
            raise WouldBeRejected(
                f"the node does not have the lines of part {summary.part}; approve the run with your own list"
            )
        lines = [RunLine(checked_account(it["to"]), decimal_of(it["amount"]), it["id"]) for it in found["lines"]]
        is_same = (digest_of(lines), len(lines), total_of(lines)) == (summary.digest, summary.count, summary.total)
    if not is_same:
        raise WouldBeRejected(f"the lines of part {summary.part} differ from the listed order; read the run again")
    return lines


def _get_run(client: Client, account: str, query: dict[str, str | int]) -> Any:
    answer = client.get(f"/dec/accounts/{account}/run", query)
    with reading_answer():
        return answer["data"]


def _plan_of(found: Any) -> RunPlan:
    return RunPlan(
        account=found["account"],
        id=found["id"],
        payable=found["payable"] is True,
        problems=tuple(RunProblem(it["kind"], it["message"]) for it in found["problems"]),
        notes=tuple(map(_note_of, found["notes"])),
        parts=tuple(map(_planned_part_of, found["parts"])),
        count=int(found["count"]),
        total=decimal_of(found["total"]),
        remaining=decimal_of(found["remaining"]),
        balance=decimal_of(found["balance"]),
        needed=int(found["needed"]),
        height=int(found["block_num"]),
        time=time_of(int(found["time_ms"])),
    )


def _note_of(found: Any) -> LineNote:
    time = None if found["time_ms"] is None else time_of(int(found["time_ms"]))
    return LineNote(
        int(found["index"]), found["effect"], found["kind"], found["message"], time, found["transaction_id"]
    )


def _planned_part_of(found: Any) -> PlannedPart:
    return PlannedPart(
        id=found["id"],
        part=int(found["part"]),
        parts=int(found["parts"]),
        state=found["state"],
        to_sign=found["to_sign"] is True,
        lines=tuple(map(int, found["lines"])),
        count=int(found["count"]),
        total=decimal_of(found["total"]),
        digest=found["digest"],
        approved_by=tuple(found["approved_by"]),
        rejected_by=tuple(found["rejected_by"]),
        transaction_id=found["transaction_id"],
    )
