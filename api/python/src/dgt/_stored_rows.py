"""Finds the stored rows with many keys in few requests."""

from collections.abc import Callable, Collection, Iterator
from itertools import islice
from typing import Any, TypeVar

Row = TypeVar("Row")
# The cells of a key. Python orders the first ones as the ledger does.
RowKey = tuple[Any, ...]

# A range can be costly to begin, because the node may have to sort its keys.
_FEW_KEYS = 8
# The range of sparse keys may be the whole container, so reading it stops after this many rows for each key.
_SCANNED_FOR_KEY = 20


def stored_rows(
    keys: Collection[RowKey],
    read_one: Callable[[RowKey], Row | None],
    read_range: Callable[[Any, Any], Iterator[tuple[RowKey, Row]]],
) -> dict[RowKey, Row]:
    """The rows that exist. `read_range` lists the rows between two values of the key's first column, in order."""
    found: dict[RowKey, Row] = {}
    outstanding = set(keys)
    if len(outstanding) > _FEW_KEYS:
        firsts = [key[0] for key in outstanding]
        budget, scanned, reached = _SCANNED_FOR_KEY * len(outstanding), 0, min(firsts)
        for key, row in islice(read_range(min(firsts), max(firsts)), budget):
            scanned, reached = scanned + 1, key[0]
            if key in outstanding:
                outstanding.remove(key)
                found[key] = row
        if scanned < budget:
            return found
        outstanding = {key for key in outstanding if key[0] >= reached}
    for key in outstanding:
        if (stored := read_one(key)) is not None:
            found[key] = stored
    return found
