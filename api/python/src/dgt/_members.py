"""Members, their roles, and requests to become a user. A member is given by its name, its id or a later admin key."""

from __future__ import annotations

import hashlib
import json
import re
import time
from typing import TYPE_CHECKING

from ._accounts import account_of
from ._errors import NodeError, Risky, UncheckedWarning, reading_answer
from ._keys import Actor, Key, checked_key, key_of_role
from ._transactions import PUBLIC_KEY, checked

if TYPE_CHECKING:
    from ._client import Client

ROLE = ("[a-z0-9_.-]{1,32}", "a role of 1 to 32 characters from a-z 0-9 _ . -")
LABEL = ("[A-Za-z0-9_.-]{1,64}", "a label of 1 to 64 characters from A-Z a-z 0-9 _ . -")
USERS = "00d002"
# A key may become an admin key at any time.
_REMEMBERED_SECONDS = 60


def act_as(client: Client, key: Key, member: str, role: str) -> Actor:
    """A key that signs everything for a role of its user. Before protocol 5, it raises `NodeError` with code 154."""
    checked_key(key)
    return Actor(key, *_role_of(client, member, role))


def role_key(client: Client, member: str, role: str) -> str:
    """The public key that owns what a role owns. Pay its `account_of`. Nothing checks that a user has the role."""
    return key_of_role(*_role_of(client, member, role))


def role_account(client: Client, member: str, role: str) -> str:
    """The account of a role, which all its users can spend from unless it was opened with other owners."""
    return account_of(role_key(client, member, role))


def seen_as(client: Client, key: Key) -> str:
    """The public key that families see when this one signs."""
    return key.role_key if isinstance(key, Actor) else id_of(client, key.public)


def user_address(public_key: str) -> str:
    return USERS + hashlib.sha256(public_key.encode()).hexdigest()


def id_of(client: Client, public_key: str) -> str:
    """What families see as this signer: the member's id for a later admin key, and otherwise the key itself."""
    since, ids = client._ids
    if time.monotonic() - since > _REMEMBERED_SECONDS:
        since, ids = client._ids = time.monotonic(), {}
    if public_key not in ids:
        # A refusal may pass, so only the node's answer is remembered.
        if (found := _read_id(client, public_key)) is None:
            return public_key
        ids[public_key] = found
    return ids[public_key]


def current_id_of(client: Client, public_key: str) -> str:
    """Like `id_of`, by a fresh read."""
    _, ids = client._ids
    ids.pop(public_key, None)
    return id_of(client.fresh(), public_key)


def enrolment_request(client: Client, key: Key, member: str, label: str) -> str:
    """The text of `dgt member request`, for the member's administrator. The label stays on the ledger for ever."""
    checked_key(key)
    label, network, member = checked(label, LABEL), client._signing_network(), member_id(client, member)
    record = client.state(user_address(key.public))
    with reading_answer():
        sequence = 1 if record is None else int(json.loads(record)["sequence"]) + 1
    signature = key.sign(f"dgt-enrol:{network}:{member}:{key.public}:{sequence}".encode())
    return f"dgt-request {label} {key.public} {member} {network} {sequence} {signature}"


def _role_of(client: Client, member: str, role: str) -> tuple[str, str]:
    role = checked(role, ROLE)
    # Nobody could spend for the role before protocol 5, or if a node that is behind took a later admin key for the id.
    client.fresh().get("/dag", {"limit": 1})
    return member_id(client, member), role


def member_id(client: Client, member: str) -> str:
    if re.fullmatch(PUBLIC_KEY[0], member):
        return _read_id(client, member) or member
    status = client.get("/status")
    with reading_answer():
        keys = [checked(it["key"], PUBLIC_KEY) for it in status["data"]["node"].get("members", ())]
    if status["data"]["node"].get("is_limited"):
        raise ValueError("the token is limited to containers, and cannot look up members")
    # Unlike the status, these leave out a name that resembles another's.
    names = {it.name: key for key, it in client.names(keys).items() if it.kind == "member"}
    if member not in names:
        raise ValueError(f"expected a member's id, or one of the names {sorted(names)}")
    return names[member]


def holder_key(client: Client, member: str) -> str:
    """A member as a container lists it. A key stays as it is, so that whatever is listed can be removed."""
    return member if re.fullmatch(PUBLIC_KEY[0], member) else member_id(client, member)


def writer_text(client: Client, writer: str) -> str:
    """A writer as a container lists it, with keys in place of the names in member:NAME[:ROLE] and contract:NAME."""
    match writer.split(":"):
        case ["member", member, *role] if member != "*":
            return ":".join(["member", holder_key(client, member), *role])
        case ["contract", name]:
            answer = client.get("/signer", {"contract": name})
            with reading_answer():
                return checked(answer["data"]["signer"], PUBLIC_KEY)
        case _:
            return writer


def _read_id(client: Client, public_key: str) -> str | None:
    try:
        name = client.names([public_key]).get(public_key)
    except NodeError as error:
        # A proxy may pass only some routes.
        if error.code is not None or error.status not in (403, 404):
            raise
        if client._is_strict:
            doubt = f"cannot check whether {public_key} is a member's later admin key, with another account: {error}"
            raise Risky(doubt, UncheckedWarning) from error
        return None
    if name is None or name.member is None or name.kind not in ("member", "retired"):
        return public_key
    with reading_answer():
        return checked(name.member, PUBLIC_KEY)
