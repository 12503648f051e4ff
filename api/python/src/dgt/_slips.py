"""Recognizes private values that have slipped into a public column. The command line has the same rules."""

import re
from collections.abc import Collection, Mapping

# What separates the cells of a line, or a name from its value.
_SEPARATOR = re.compile(r"[,;\t|=]")


def slip_in(row: Mapping[str, object], key: Collection[str], private: Collection[str]) -> str | None:
    """Why a public text of the row seems to contain the private values that it lacks. The reason quotes no value."""
    empty = {name for name, value in row.items() if value in (None, "", b"")}
    for name, text in row.items():
        if name in private or not isinstance(text, str):
            continue
        refusal = f"column {name}: this text would be public for ever, but"
        for lacking in (column for column in private if "=" in text and column in empty):
            # A very short name does not count as the end of a word.
            start = "" if len(lacking) > 2 else "(?<![a-z])"
            if re.search(f"{start}{re.escape(lacking)}[ \"']*=", text, re.IGNORECASE | re.ASCII):
                return f'{refusal} it contains "{lacking}=", and that private column is empty'
        if (
            name in key
            and sum(bool(cell.strip()) for cell in _SEPARATOR.split(text)) > 1
            and all(other in key or other in empty for other in row)
        ):
            return f"{refusal} it looks like several values, and the other columns are empty"
    return None
