"""The answer of `/simulate`."""

import base64
from collections.abc import Mapping
from dataclasses import dataclass, field
from datetime import datetime
from typing import Any

from ._errors import reading_answer
from ._transactions import ADDRESS, PREFIX, checked
from ._values import time_of


@dataclass(frozen=True)
class Simulation:
    """What a transaction would do after the block `head`, in a block of this `time`. Nothing of it took effect.

    `data` has a contract's answers. `events` are as in a receipt. `changes` has None for a deleted address. `reads`
    and `writes` are the addresses used, and `inputs` and `outputs` the prefixes that the node advises to declare.
    """

    head: str
    time: datetime
    fuel: int
    data: list[bytes]
    events: list[dict[str, Any]]
    changes: Mapping[str, bytes | None] = field(repr=False)
    reads: list[str] = field(repr=False)
    writes: list[str] = field(repr=False)
    inputs: list[str]
    outputs: list[str]


def simulation_of(found: Any) -> Simulation:
    with reading_answer():
        return Simulation(
            head=found["head"],
            time=time_of(int(found["time_ms"])),
            fuel=int(found["fuel"]),
            data=[base64.b64decode(data, validate=True) for data in found["data"]],
            events=list(found["events"]),
            changes=changes_of(found),
            reads=[checked(address, ADDRESS) for address in found["reads"]],
            writes=[checked(address, ADDRESS) for address in found["writes"]],
            inputs=[checked(prefix, PREFIX) for prefix in found["inputs"]],
            outputs=[checked(prefix, PREFIX) for prefix in found["outputs"]],
        )


def changes_of(found: Any) -> dict[str, bytes | None]:
    return {change["address"]: _value(change) for change in found["state_changes"]}


def _value(change: Mapping[str, str]) -> bytes | None:
    return None if change["type"] == "DELETE" else base64.b64decode(change.get("value", ""), validate=True)
