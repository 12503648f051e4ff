"""What a committed transaction did."""

import base64
from collections.abc import Mapping
from dataclasses import dataclass, field
from typing import Any

from ._errors import reading_answer
from ._simulation import changes_of
from ._subscription import Event, event_of


@dataclass(frozen=True)
class Receipt:
    """`data` has a contract's answers, and `changes` None for a deleted address, both as in a `Simulation`."""

    transaction_id: str
    data: list[bytes]
    events: list[Event]
    changes: Mapping[str, bytes | None] = field(repr=False)


def receipt_of(found: Any) -> Receipt:
    with reading_answer():
        data = [base64.b64decode(data, validate=True) for data in found["data"]]
        return Receipt(found["id"], data, [event_of(it, found["id"]) for it in found["events"]], changes_of(found))
