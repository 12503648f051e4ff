"""The types of columns by the names that other databases have for them. The node has the table of those names."""

import re
from collections.abc import Iterable

from ._client import Client
from ._errors import reading_answer

_OF_THE_LEDGER = r"BOOL|BYTE|SHORT|INTEGER|LONG|FLOAT|DOUBLE|STRING|BLOB|TIMESTAMP|DECIMAL *\( *[0-9]+ *, *[0-9]+ *\)"


def ledger_types(client: Client, types: Iterable[str]) -> dict[str, str]:
    """For each type, the ledger's name of it, such as STRING for JSON. The ledger's own names need no request."""
    return {name: _ledger_type(client, name) for name in dict.fromkeys(types)}


def _ledger_type(client: Client, name: str) -> str:
    if re.fullmatch(_OF_THE_LEDGER, name, re.IGNORECASE):
        return name
    answer = client.get("/column_type", {"sql_type": name})
    with reading_answer():
        return str(answer["data"])
