"""Waits until other nodes store the private values of committed rows. The node decides how many copies are enough."""

import time
from dataclasses import dataclass
from typing import TYPE_CHECKING

from ._errors import Error, TooFewCopies, reading_answer

if TYPE_CHECKING:
    from ._client import Client

_ROWS_IN_REQUEST = 1000


@dataclass(frozen=True)
class CopyCheck:
    """The addresses of a put's private rows, and how many holders must store them, or None for the default."""

    container: str
    rows: tuple[str, ...]
    wanted: int | None

    def confirm(self, client: "Client") -> None:
        """Raises `TooFewCopies`, and no other `Error`."""
        deadline = time.monotonic() + client._nodes.timeout
        for start in range(0, len(self.rows), _ROWS_IN_REQUEST):
            try:
                shortfall = self._shortfall(client, self.rows[start : start + _ROWS_IN_REQUEST], deadline)
            except Error as error:
                raise TooFewCopies(f"the copies of their private values cannot be checked: {error}") from error
            if shortfall:
                raise TooFewCopies(shortfall)

    def _shortfall(self, client: "Client", rows: tuple[str, ...], deadline: float) -> str | None:
        # The client takes a longer silence for a dead connection.
        extras = {"wait": "1"} | ({} if self.wanted is None else {"copies": str(self.wanted)})
        while True:
            response = client._post_read("/private/reports", {"container": self.container, "rows": rows}, extras=extras)
            with reading_answer():
                # A node of 0.6.0 does not decide.
                copies = response.get("copies")
                if copies is None or copies["shortfall"] is None:
                    return None
                if copies["is_final"] or time.monotonic() >= deadline:
                    return str(copies["shortfall"])
