"""The verdict on a wallet's batch, and the errors that follow from it."""

from collections.abc import Iterable, Iterator
from contextlib import contextmanager
from dataclasses import dataclass
from datetime import datetime

from ._attempts import Attempt
from ._client import Client
from ._commands import Signing
from ._errors import BadAnswer, Error, OutcomeUnknown, Rejected, reading_answer
from ._transactions import Batch


@dataclass(frozen=True)
class Verdict:
    """A batch is decided. Without a `rejection`, it is committed."""

    client: Client
    signing: Signing
    batch: Batch
    rejection: Rejected | None

    @property
    def says_id_is_used(self) -> bool:
        return self.rejection is not None and self.rejection.code == "transfer_id_used"

    def height(self) -> int | None:
        """The height of the block that decided the batch, if the node has told it."""
        if self.rejection:
            return self.rejection.height
        matches = self.client.get("/find", {"id": self.batch.id})
        with reading_answer():
            [found] = (match for match in matches["data"] if match["kind"] == "batch")
            return int(found["block_num"])

    def unknown(self, doubt: str) -> OutcomeUnknown:
        verdict = f"it was rejected ({self.rejection})" if self.rejection else "it is committed"
        return OutcomeUnknown(f"{verdict}, but {doubt}", self.batch.id, self.batch)

    @contextmanager
    def asking(self) -> Iterator[None]:
        """Turns a failed request into `OutcomeUnknown`."""
        try:
            yield
        except Error as error:
            raise self.unknown(f"an earlier call may have paid: {error}") from error

    def rejected(self, *, may_be_final: bool) -> Rejected:
        """The rejection as the caller gets it, where `is_final` is said of the payment."""
        rejection = self.rejection
        assert rejection, "only a rejected batch has a reason"
        return Rejected(
            rejection.reason,
            rejection.batch_id,
            rejection.transaction_id,
            rejection.block_id,
            is_final=rejection.is_final and may_be_final,
            height=rejection.height,
            code=rejection.code,
        )

    def rule_out(self, earlier: Iterable[Attempt], after: datetime) -> None:
        """Raises `OutcomeUnknown` if one of these attempts can commit after the block of this time."""
        if any(attempt.may_commit(self.client, after) for attempt in earlier):
            raise self.unknown("an earlier call may still pay; to be certain, reject the transfer id")


def check_height(answered: int, decided: int | None) -> None:
    """An older block may lack the payment. The client's position rules that out, unless a proxy drops it."""
    if decided is not None and answered < decided:
        raise BadAnswer("the node does not have the block that decided the batch")
