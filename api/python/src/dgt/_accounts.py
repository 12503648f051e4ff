"""The names in the family `dec`: accounts, transfer ids and addresses."""

import hashlib
import unicodedata

from ._keccak import keccak256
from ._transactions import checked
from ._values import plain

DID = "did:notary:30563010:000000000"
ACCOUNT_NOT_FOUND = 120


def account_of(public_key: str) -> str:
    """The account of a public key, as `0x...`."""
    checked(public_key, ("(0[23])?[0-9a-f]{64}", "a public key of 64 or 66 lower-case hex characters"))
    return _with_checksum(keccak256(public_key.encode())[12:].hex())


def _with_checksum(digits: str) -> str:
    text = digits.encode()
    return f"0x{digits}{hashlib.sha256(text + hashlib.sha256(text).digest()).hexdigest()[:4]}"


def checked_account(text: str) -> str:
    # A public key is refused as well: it has no checksum, and coins sent to a mistyped one are lost.
    form = "an account: 0x and 44 lower-case hex characters with a valid checksum; see account_of"
    account = checked(text, ("0x[0-9a-f]{44}", form))
    if account != _with_checksum(account[2:42]):
        raise ValueError(f"expected {form}")
    return account


def checked_transfer_id(text: str) -> str:
    return checked_label(text, "a transfer id", 64)


def checked_label(text: str, noun: str, most_bytes: int) -> str:
    """A transfer id or an idempotency key."""
    if not isinstance(text, str) or not 1 <= len(text.encode()) <= most_bytes:
        raise ValueError(f"{noun} must be text of 1 to {most_bytes} bytes")
    # Two ids that look the same would pay twice.
    if text != text.strip() or not text.isprintable() or not unicodedata.is_normalized("NFC", text):
        raise ValueError(f"{noun} must be printable, in Unicode NFC, and without leading or trailing spaces: {text!a}")
    return plain(text)


def checked_token(text: str) -> str:
    return checked(text, ("[A-Z0-9]{3,12}", "a token's id of 3 to 12 characters from A-Z 0-9"))


def address(group: str, name: str, scope: str = DID) -> str:
    parts = ((group, 2), (scope, 22), (name, 40))
    return "c2939e" + "".join(hashlib.sha256(text.encode()).hexdigest()[:length] for text, length in parts)
