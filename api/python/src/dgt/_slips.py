"""Recognizes private values that have slipped into a public column. The command line has the same rules."""

import re
from collections.abc import Collection, Mapping
from itertools import product
from typing import NamedTuple

# What separates the cells of a line, or a name from its value.
_SEPARATOR = re.compile(r"[,;\t|=]")
# What precedes a name that is whole, unlike the end of `max_price` or a link's `?price`.
_BOUNDARY = r"""(?u:(?<![^\s,;|"']))"""
# The form of a value of each type. Every text would be a valid STRING, and short hex is often a word or a number.
_FORMS = {
    "BOOL": "true|false",
    **dict.fromkeys(("BYTE", "SHORT", "INTEGER", "LONG"), "[+-]?[0-9]+"),
    **dict.fromkeys(("FLOAT", "DOUBLE", "DECIMAL"), r"[+-]?[0-9]+(\.[0-9]+)?"),
    "BLOB": "[0-9a-f]{16,}",
    "TIMESTAMP": "[0-9]{4}-[0-9]{2}-[0-9]{2}[0-9TZ:.+ -]{0,25}",
}


class Slip(NamedTuple):
    """It is certain if the text names a private column. The reason quotes no value."""

    is_certain: bool
    reason: str


def slip_in(row: Mapping[str, object], key: Collection[str], private: Mapping[str, str]) -> Slip | None:
    """Why a public text of the row seems to contain the private values that it lacks. `private` has their types."""
    empty = {name for name, value in row.items() if value in (None, "", b"")}
    for is_certain, (name, text) in product((True, False), row.items()):
        if name in private or not isinstance(text, str):
            continue
        risk = f"column {name}: this text {'would' if is_certain else 'will'} be public for ever, but"
        for lacking in (column for column in private if "=" in text and column in empty):
            # A very short name does not count as the end of a word.
            start = _BOUNDARY if is_certain else "" if len(lacking) > 2 else "(?<![a-z])"
            if re.search(f"{start}{re.escape(lacking)}[ \"']*=", text, re.IGNORECASE | re.ASCII):
                return Slip(is_certain, f'{risk} it contains "{lacking}=", and that private column is empty')
        if (
            not is_certain
            and name in key
            and sum(bool(cell.strip()) for cell in _SEPARATOR.split(text)) > 1
            and all(other in key or other in empty for other in row)
        ):
            return Slip(False, f"{risk} it looks like several values, and the other columns are empty")
    for (name, text), (lacking, kind) in product(row.items(), private.items()):
        if name not in private and isinstance(text, str) and lacking in empty and _ends_in_value(text, kind):
            return Slip(
                False,
                f"column {name}: this text will be public for ever, but its end looks like a value of {lacking}, "
                "and that private column is empty",
            )
    return None


def _ends_in_value(text: str, kind: str) -> bool:
    form = _FORMS.get(kind.partition("(")[0])
    if form is None:
        return False
    return re.search(rf"[,;|=\t]({form})\Z", text.rstrip(" \t"), re.IGNORECASE | re.ASCII) is not None
