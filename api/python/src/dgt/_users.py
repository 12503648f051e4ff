"""A member enrols and removes its users. Each call reads the user's record first, and sends only what that lacks.

These are the rules of the Rust client, in `api/client/src/users`.
"""

import json
import re
import secrets
from collections.abc import Callable, Iterable, Iterator
from contextlib import suppress
from dataclasses import dataclass, replace
from datetime import datetime, timedelta

import cbor2

from ._client import Client
from ._errors import Rejected, UncheckedWarning, UserError, reading_answer, report_risk
from ._keys import Key, checked_key
from ._members import LABEL, ROLE, USERS, id_of, member_id, user_address
from ._protocol import require_protocol
from ._transactions import ID, PUBLIC_KEY, Batch, Transaction, checked, listed
from ._values import time_of, to_cell, truncated

# Otherwise a member with millions of users could hold up another's enrolment.
_SEARCHED_USERS = 100_000
_VALID_MS = 300_000
_ASK_AGAIN = "its owner must run `dgt member request` again"


@dataclass(frozen=True)
class User:
    """A key that a member has enrolled. `member` is that one's id, and `sequence` counts the changes from 1."""

    key: str
    member: str
    label: str
    roles: tuple[str, ...]
    expires: datetime | None
    removed: bool
    sequence: int


@dataclass(frozen=True)
class UserChange:
    """A user is as a call has asked. If `is_repeat`, it was so already."""

    user: User
    is_repeat: bool


@dataclass(frozen=True)
class _Request:
    label: str
    key: str
    member: str
    network: str
    sequence: int
    consent: str


def user(client: Client, public_key: str) -> User | None:
    """The record of a key that a member has enrolled, also if it is removed."""
    record = client.state(user_address(checked(public_key, PUBLIC_KEY)))
    return None if record is None else _user_of(record)


def users(client: Client, member: str) -> Iterator[User]:
    """The users of a member, given by its name or id, also the removed ones. It reads those of all members."""
    wanted = member_id(client, member)
    return (it for it in _all_users(client) if it.member == wanted)


def enrol(
    client: Client,
    admin: Key,
    request: str,
    *,
    roles: Iterable[str] = (),
    expires: datetime | timedelta | None = None,
    label: str | None = None,
    force: bool = False,
) -> UserChange:
    """Enrols the key that has signed an `enrolment_request`, with its member's admin key.

    Make sure that the request is the applicant's: anybody can write one under any label. `force` also enrols a key that
    the member has removed, or that a former member had enrolled. A repeat changes nothing, and keeps an expiry that was
    given as a duration. It raises `UserError` if the user has other terms by now.
    """
    asked = _request_in(request)
    name = _checked_label(asked.label if label is None else label)
    given = tuple(sorted({checked(role, ROLE) for role in listed(roles)}))

    def decide(member: str, old: User | None) -> User:
        now = time_of(client.now_ms())
        end = None if expires is None else truncated(now + expires if isinstance(expires, timedelta) else expires)
        if old and old.member == member and not old.removed:
            is_kept = end is None or (isinstance(expires, timedelta) and old.expires is not None)
            same = replace(old, label=label or old.label, roles=given or old.roles)
            _check_same(old, same if is_kept else replace(same, expires=end), now)
            return old
        _check_request(asked, (member, client._signing_network()), old, force=force)
        for searched, other in enumerate(_all_users(client)):
            if searched == _SEARCHED_USERS:
                doubt = f"only the first {searched} users were searched for the label {name}"
                report_risk(doubt, UncheckedWarning, strict=client._is_strict, stacklevel=5)
                break
            if (other.member, other.label.lower(), other.removed) == (member, name.lower(), False):
                if other.key == asked.key:
                    continue
                raise UserError(f"two keys would have the label {name}: remove the old one first, or choose another")
        return User(asked.key, member, name, given, end, removed=False, sequence=asked.sequence)

    checked_key(admin)
    require_protocol(client)
    return _change(client, admin, asked.key, decide, asked.consent)


def remove_user(client: Client, admin: Key, public_key: str) -> UserChange:
    """Removes a user, who loses the member's rights from the next block on. The network needs protocol 5.

    It is safe to repeat. It takes no label, since that may be somebody else's by then.
    """

    def decide(member: str, old: User | None) -> User:
        if old is None or old.member != member:
            raise UserError(f"{public_key} is not a user of this member")
        return old if old.removed else replace(old, removed=True, sequence=old.sequence + 1)

    checked_key(admin)
    return _change(client, admin, public_key, decide)


def _change(
    client: Client, admin: Key, public_key: str, decide: Callable[[str, User | None], User], consent: str = ""
) -> UserChange:
    """`decide` gets the member's id and the present record, and returns the one that is wanted."""

    def attempt() -> UserChange:
        # A node that is behind could call a user removed who is not.
        old = user(client.fresh(), public_key)
        new = decide(id_of(client, admin.public), old)
        if new != old:
            client.submit(_sign(client, admin, new, consent))
        return UserChange(new, is_repeat=new == old)

    # The batch of a run that crashed may come first.
    with suppress(Rejected):
        return attempt()
    return attempt()


def _sign(client: Client, admin: Key, new: User, consent: str) -> Batch:
    fields: dict[str, object] = {"Verb": "remove", "Key": new.key, "Sequence": new.sequence}
    if not new.removed:
        fields |= {"Verb": "enrol", "Label": new.label, "Roles": list(new.roles), "Consent": consent}
        fields |= {} if new.expires is None else {"Expires": to_cell("TIMESTAMP", new.expires)}
    # No policy blocks version 1.1, which only removes.
    call = "dgt_user", "1.1" if new.removed else "1.0", cbor2.dumps(fields)
    addresses, network = [user_address(new.key)], client._signing_network()
    nonce = f"until={client.now_ms() + _VALID_MS}:{secrets.token_hex(16)}"
    transaction = Transaction.sign(admin, *call, inputs=addresses, outputs=addresses, network=network, nonce=nonce)
    return Batch.sign(admin, [transaction], final=True)


def _check_same(old: User, wanted: User, now: datetime) -> None:
    if old.expires is not None and old.expires < now:
        raise UserError(
            f"{old.label} is enrolled already, but has expired; renew it with `dgt member change --expires`"
        )
    if wanted != old:
        raise UserError(f"{old.label} is enrolled already; change its roles or expiry with `dgt member change`")


def _check_request(request: _Request, admin: tuple[str, str], old: User | None, *, force: bool) -> None:
    """`admin` has the member's id and its network. The ledger checks the signature."""
    member, network = admin
    if old and not force:
        if old.member == member:
            raise UserError("you have removed this key; have its owner create a new one, or set force")
        raise UserError(f"this key belongs to {old.member}; if that is a former member, set force")
    if request.member != member:
        raise UserError(f"the request is for another member, {request.member}")
    if request.network != network:
        raise UserError(f"the request is for another network, or from before a rollback; {_ASK_AGAIN}")
    if old and request.sequence <= old.sequence:
        raise UserError(f"the request is outdated; {_ASK_AGAIN}")


def _request_in(text: str) -> _Request:
    """No error quotes the text, which may be a private key. Mail programs break long lines."""
    match text.replace("\ufeff", " ").split():
        case ["dgt-request", label, key, member, network, sequence, consent] if re.fullmatch("[0-9]{1,19}", sequence):
            keys = checked(key, PUBLIC_KEY), checked(member, PUBLIC_KEY)
            return _Request(label, *keys, network, int(sequence), checked(consent, ID))
    raise ValueError("expected one request: the 7 words that `dgt member request` prints, beginning with dgt-request")


def _checked_label(text: str) -> str:
    label = checked(text, LABEL)
    # `dgt member remove` would take it for another user's key or file.
    if re.fullmatch(PUBLIC_KEY[0], label.lower()) or label.endswith(".pub") or label.startswith("-"):
        raise ValueError("a label must not look like a key, a key file's name or a command-line option")
    return label


def _all_users(client: Client) -> Iterator[User]:
    return (_user_of(record) for _, record in client.states(USERS))


def _user_of(record: bytes) -> User:
    with reading_answer():
        found = json.loads(record)
        return User(
            key=checked(found["key"], PUBLIC_KEY),
            member=checked(found["member"], PUBLIC_KEY),
            label=checked(found["label"], LABEL),
            roles=tuple(checked(role, ROLE) for role in found["roles"]),
            expires=None if found["expires_ms"] is None else time_of(int(found["expires_ms"])),
            removed=found["removed"] is True,
            sequence=int(found["sequence"]),
        )
