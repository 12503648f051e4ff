"""The parameters of a query, with the types that JSON cannot show."""

from collections.abc import Sequence
from datetime import date, datetime
from decimal import Decimal

from ._values import Value, _double, _utc, decimal_text


def encode_parameters(parameters: Sequence[Value | Sequence[Value]]) -> tuple[list[object], dict[str, str]]:
    """The values for the body, and their types for the URL, where a node that knows no types ignores them."""
    encoded = [_encode(value) for value in parameters]
    types = [kind for _, kind in encoded]
    return [value for value, _ in encoded], {"types": ",".join(types)} if any(types) else {}


def _encode(value: Value | Sequence[Value]) -> tuple[object, str]:
    if isinstance(value, list | tuple):
        items = [_encode(item) for item in value]
        if any(kind not in ("", "DOUBLE") for _, kind in items):
            raise TypeError("a list is sent as JSON, so give its decimals, times and bytes as str")
        return [item for item, _ in items], ""
    if value is None or isinstance(value, bool | str):
        return value, ""
    if isinstance(value, int) and -(1 << 63) <= value < 1 << 63:
        return int(value), ""
    if isinstance(value, Decimal | int):
        return decimal_text(value), "DECIMAL"
    if isinstance(value, float):
        return _double(value), "DOUBLE"
    if isinstance(value, datetime):
        return _utc(value).isoformat(), "TIMESTAMP"
    if isinstance(value, date):
        return value.isoformat(), "DATE"
    if isinstance(value, bytes):
        return value.hex(), "BLOB"
    raise TypeError(f"{type(value).__name__} cannot be a parameter")
