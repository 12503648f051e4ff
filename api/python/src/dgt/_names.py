"""The names that stand for keys."""

from dataclasses import dataclass
from datetime import datetime
from typing import Any

from ._values import time_of


@dataclass(frozen=True)
class KeyName:
    """`name` is MEMBER, MEMBER/LABEL, member:MEMBER:ROLE or contract:NAME.

    `kind` is "member", "user", "role" or "contract", "retired" for a later admin key that was replaced, or for a former
    user "removed", "expired" or "void" (its member no longer votes). Users, also former ones, have `roles` and
    `expires`. They, roles and later admin keys have `member`, their member's id.
    """

    name: str
    kind: str
    member: str | None = None
    roles: tuple[str, ...] = ()
    expires: datetime | None = None


def name_of(found: Any) -> KeyName:
    expires = time_of(int(found["expires_ms"])) if "expires_ms" in found else None
    return KeyName(found["name"], found["kind"], found.get("member"), tuple(found.get("roles", ())), expires)
