"""Private keys, and the files of `dgt keygen`: NAME.priv and NAME.pub, each with one line of hex."""

import codecs
import hashlib
import os
import re
import secrets
from pathlib import Path
from typing import Literal

from cryptography.hazmat.primitives import hashes, serialization
from cryptography.hazmat.primitives.asymmetric import ec, ed25519, utils

Curve = Literal["ed25519", "secp256k1"]

_ORDER = 0xFFFFFFFFFFFFFFFFFFFFFFFFFFFFFFFEBAAEDCE6AF48A03BBFD25E8CD0364141
_LARGEST_FILE = 4096


class Key:
    """A private key. It cannot be pickled, and shows only its public half."""

    def __init__(self, secret: bytes, curve: Curve) -> None:
        if not isinstance(secret, bytes) or len(secret) != 32:
            raise ValueError("a private key must be 32 bytes")
        self._key: ed25519.Ed25519PrivateKey | ec.EllipticCurvePrivateKey
        if curve == "ed25519":
            self._key = ed25519.Ed25519PrivateKey.from_private_bytes(secret)
            public = self._key.public_key().public_bytes_raw()
        elif curve == "secp256k1":
            number = int.from_bytes(secret, "big")
            if not 0 < number < _ORDER:
                raise ValueError("the private key is outside the range of secp256k1")
            self._key = ec.derive_private_key(number, ec.SECP256K1())
            form = serialization.Encoding.X962, serialization.PublicFormat.CompressedPoint
            public = self._key.public_key().public_bytes(*form)
        else:
            raise ValueError("the curve must be 'ed25519' or 'secp256k1'")
        self.curve: Curve = curve
        self.public = public.hex()

    @classmethod
    def generate(cls, curve: Curve = "ed25519") -> "Key":
        """Makes a new key with the system's random number generator."""
        return cls(secrets.token_bytes(32), curve)

    @classmethod
    def load(cls, path: str | os.PathLike[str], curve: Curve | None = None) -> "Key":
        """Reads NAME.priv. NAME.pub beside it tells the curve; without that file, `curve` must."""
        if re.fullmatch(r"[\s'\"]*(0x)?[0-9a-fA-F]{64}[\s'\"]*", os.fspath(path)):
            # The error for a missing file would quote the key.
            raise ValueError("expected the path of a key file; for a key in hex, use Key(bytes.fromhex(...), curve)")
        private = Path(path).expanduser()
        if private.suffix.lower() == ".pub":
            raise ValueError(f"{private} holds a public key; the private one is in {private.with_suffix('.priv')}")
        secret = _read_hex(private, "[0-9a-f]{64}", "a private key: expected 64 hex characters")
        beside = private.with_suffix(".pub")
        if not os.path.lexists(beside):
            if curve is None:
                # The same secret is a valid key on both curves, with different accounts.
                raise ValueError(f"{beside} is missing, so pass the key's curve: 'ed25519' or 'secp256k1'")
            return cls(secret, curve)
        public = _read_hex(beside, "(0[23])?[0-9a-f]{64}", "a public key: expected 64 or 66 hex characters")
        key = cls(secret, curve or ("ed25519" if len(public) == 32 else "secp256k1"))
        if key.public != public.hex():
            raise ValueError(f"{private} is not the private key of {beside} on {key.curve}")
        return key

    def save(self, path: str | os.PathLike[str]) -> None:
        """Writes NAME.priv, which only its owner can read, and NAME.pub. It never replaces a file."""
        private = Path(path).expanduser()
        if private.suffix != ".priv":
            raise ValueError(f"the name of a private key's file must end in .priv: {private}")
        if isinstance(self._key, ed25519.Ed25519PrivateKey):
            secret = self._key.private_bytes_raw()
        else:
            secret = self._key.private_numbers().private_value.to_bytes(32, "big")
        private.parent.mkdir(parents=True, exist_ok=True)
        _write_line(private, secret.hex(), 0o600)
        try:
            _write_line(private.with_suffix(".pub"), self.public, 0o644)
        except OSError:
            private.unlink()
            raise

    def sign(self, message: bytes) -> str:
        """The signature in hex. The same key and message always give the same one."""
        if isinstance(self._key, ed25519.Ed25519PrivateKey):
            return self._key.sign(message).hex()
        r, s = utils.decode_dss_signature(
            self._key.sign(message, ec.ECDSA(hashes.SHA256(), deterministic_signing=True))
        )
        # Nodes accept only the lower of the two valid values of s.
        return f"{r:064x}{min(s, _ORDER - s):064x}"

    def __repr__(self) -> str:
        return f"<Key {self.curve}, public {self.public}>"


class Actor(Key):
    """A user's key that acts as a `role` of the member with the id `member`. `act_as` makes one.

    Families and contracts see `role_key` as its signer, while blocks keep `public`.
    """

    def __init__(self, key: Key, member: str, role: str) -> None:
        self._user, self.curve, self.public = key, key.curve, key.public
        self.member, self.role, self.role_key = member, role, key_of_role(member, role)

    def save(self, path: str | os.PathLike[str]) -> None:
        self._user.save(path)

    def sign(self, message: bytes) -> str:
        return self._user.sign(message)

    def __repr__(self) -> str:
        return f"<Actor {self.public} as {self.member}.{self.role}>"


def key_of_role(member: str, role: str) -> str:
    return hashlib.sha256(f"dgt.role.{member}.{role}".encode()).hexdigest()


def checked_key(key: Key | None) -> Key | None:
    if not isinstance(key, Key | None):
        raise TypeError(f"expected a Key, such as Key.load(path), not {type(key).__name__}")
    return key


def _read_hex(path: Path, pattern: str, expected: str) -> bytes:
    with path.open("rb") as file:
        content = file.read(_LARGEST_FILE + 1)
    is_utf16 = content.startswith((codecs.BOM_UTF16_LE, codecs.BOM_UTF16_BE))
    # A decoding error would carry the content.
    text = content.decode("utf-16" if is_utf16 else "utf-8-sig", errors="replace").strip().lower()
    if len(content) > _LARGEST_FILE or not re.fullmatch(pattern, text):
        raise ValueError(f"{path} does not hold {expected}")
    return bytes.fromhex(text)


def _write_line(path: Path, text: str, mode: int) -> None:
    with open(path, "xb", opener=lambda name, flags: os.open(name, flags, mode)) as file:
        try:
            file.write(f"{text}\n".encode())
            file.flush()
            os.fsync(file.fileno())
        except OSError:
            path.unlink()
            raise
