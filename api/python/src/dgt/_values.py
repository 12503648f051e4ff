"""Converts between Python's values and those of columns, amounts and SQL. No number is rounded or guessed."""

import math
import re
import struct
from datetime import date, datetime, timedelta, timezone
from decimal import Decimal
from typing import Any, cast

Value = bool | int | float | Decimal | str | bytes | datetime | date | None

_EPOCH = datetime(1970, 1, 1, tzinfo=timezone.utc)
_INTEGER_BITS = {"BYTE": 8, "SHORT": 16, "INTEGER": 32, "LONG": 64}
_PLAIN_TYPES = {"BOOL": bool, "STRING": str, "BLOB": bytes}


def decimal_text(value: object) -> str:
    """Plain digits, without an exponent."""
    if isinstance(value, bool) or not isinstance(value, Decimal | int):
        raise TypeError(f"expected a Decimal, such as Decimal('10.25'), or an int, not {type(value).__name__}")
    number = Decimal(value)
    if not number.is_finite() or abs(number.adjusted()) > 100:
        raise ValueError("the number is not finite, or out of range")
    return format(number, "f")


def decimal_of(text: str) -> Decimal:
    """A decimal of an answer. `Decimal` alone would also take a float and NaN."""
    if not re.fullmatch(r"[+-]?[0-9]{1,100}(\.[0-9]{1,100})?", text):
        raise ValueError("expected a decimal")
    return Decimal(text)


def plain(text: str) -> str:
    """The characters of a string. `str` and f-strings would give the name of a member of an enum."""
    return str.__str__(text)


def to_query(value: object) -> str:
    """The value as a URL's query has it."""
    if isinstance(value, str):
        return plain(value)
    if isinstance(value, bool):
        return str(value).lower()
    if not isinstance(value, int):
        raise TypeError(f"expected a str or an int in the query, not {type(value).__name__}")
    return str(int(value))


def time_of(milliseconds: int) -> datetime:
    return _EPOCH + timedelta(milliseconds=milliseconds)


def milliseconds_of(time: datetime) -> int:
    return (time - _EPOCH) // timedelta(milliseconds=1)


def _utc(value: object) -> datetime:
    if not isinstance(value, datetime):
        if not isinstance(value, date):
            raise TypeError(f"expected a datetime or a date, not {type(value).__name__}")
        return datetime(value.year, value.month, value.day, tzinfo=timezone.utc)
    try:
        # Without a time zone, it is this machine's local time, which is what `datetime.now()` returns.
        instant = value.astimezone(timezone.utc)
    except OverflowError:
        raise ValueError(f"{value} is outside the years 1 to 9999 in UTC") from None
    if instant.astimezone(value.tzinfo).replace(tzinfo=None) != value.replace(tzinfo=None):
        raise ValueError(f"{value.replace(tzinfo=None)} does not exist in {value.tzinfo or 'the local time zone'}")
    return instant


def truncated(time: object) -> datetime:
    """The instant in UTC and in whole milliseconds, as the ledger keeps it."""
    return time_of(milliseconds_of(_utc(time)))


def lower_bound(time: object) -> datetime:
    """The first whole millisecond that is not before the instant."""
    instant = truncated(time)
    return instant if instant == _utc(time) else instant + timedelta(milliseconds=1)


def _integer(value: object, bits: int) -> int:
    if isinstance(value, bool) or not isinstance(value, int):
        raise TypeError(f"expected an int, not {type(value).__name__}")
    if not -(1 << bits - 1) <= value < 1 << bits - 1:
        raise ValueError(f"the number does not fit {bits} bits")
    return int(value)


def _double(value: object) -> float:
    if isinstance(value, bool) or not isinstance(value, float | int):
        raise TypeError(f"expected a float, not {type(value).__name__}")
    if not abs(value) < math.inf or (isinstance(value, int) and abs(value) > 1 << 53):
        raise ValueError("the number is not finite, or too large to be an exact float")
    return float(value)


def _single(value: float) -> float:
    """The nearest number of 32 bits, if it is `value`, or if a node would show it as `value`."""

    def narrow(number: float) -> float:
        try:
            return float(struct.unpack("<f", struct.pack("<f", number))[0])
        except OverflowError:
            return math.inf

    single = narrow(value)
    spellings = (float(f"{single:.{digits}g}") for digits in range(1, 10))
    if value not in (single, next(number for number in spellings if narrow(number) == single)):
        raise ValueError(f"a FLOAT would change {value!r}; round it to 6 digits, or use a DOUBLE")
    return single


def to_cell(kind: str, value: Value, *, is_key: bool = False) -> object:
    """The value as a payload has it in a column of type `kind`. A time is truncated, except in a key."""
    if value is None:
        return None
    if kind in _INTEGER_BITS:
        return _integer(value, _INTEGER_BITS[kind])
    if kind == "DOUBLE":
        return _double(value)
    if kind == "FLOAT":
        return _single(_double(value))
    if kind.startswith("DECIMAL"):
        return decimal_text(value)
    if kind == "TIMESTAMP":
        milliseconds, rest = divmod(_utc(value) - _EPOCH, timedelta(milliseconds=1))
        if rest and is_key:
            raise ValueError(
                f"{value!s} is finer than a millisecond, and a key is never truncated, because two keys could become "
                "one; use time.replace(microsecond=time.microsecond // 1000 * 1000)"
            )
        return milliseconds
    if kind not in _PLAIN_TYPES:
        raise ValueError(f"this version of dgt-client does not know the type {kind}")
    if not isinstance(value, _PLAIN_TYPES[kind]):
        raise TypeError(f"expected {_PLAIN_TYPES[kind].__name__}, not {type(value).__name__}")
    return plain(value) if isinstance(value, str) else value


def from_cell(kind: str, cell: Any) -> Value:
    """The value that an answer has in a column of type `kind`."""
    if cell is None:
        return None
    if kind in _INTEGER_BITS:
        return _integer(int(cell) if isinstance(cell, str) else cell, _INTEGER_BITS[kind])
    if kind in ("FLOAT", "DOUBLE"):
        return _double(cell)
    if kind.startswith("DECIMAL"):
        return decimal_of(cell)
    if kind == "TIMESTAMP":
        time = datetime.fromisoformat(cell.replace("Z", "+00:00"))
        if time.tzinfo is None:
            raise ValueError("expected a time with an offset")
        return _utc(time)
    if kind == "BLOB":
        return bytes.fromhex(cell)
    if kind in _PLAIN_TYPES and isinstance(cell, bool | str) and type(cell) is _PLAIN_TYPES[kind]:
        return cell
    raise ValueError(f"unexpected value of the type {kind}")


def from_result(kind: str | None, cell: Any) -> Value:
    """The value that a query's answer has in a column of type `kind`."""
    if kind == "QUOTIENT" and cell is not None:
        return Decimal(str(cell))
    if isinstance(cell, str) and kind in ("DECIMAL", "LONG", "TIMESTAMP", "BLOB"):
        return from_cell(kind, cell)
    return cast(Value, cell)
