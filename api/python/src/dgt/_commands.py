"""Signs the commands that a wallet gives to the family `dec`."""

import secrets
from collections.abc import Mapping, Sequence
from dataclasses import dataclass
from datetime import timedelta
from decimal import Decimal

import cbor2

from ._accounts import DID, address
from ._keys import Key
from ._transactions import Batch, Transaction
from ._values import decimal_text

# Before protocol 5, anyone can post a rejected payment again until it expires.
_VALID_SECONDS = 300


@dataclass(frozen=True)
class Signing:
    """Who signs a command, for which transfer id, and at what time of the chain."""

    key: Key
    network: str
    account: str
    transfer_id: str
    time_ms: int

    @property
    def expires_ms(self) -> int:
        return self.time_ms + 1000 * _VALID_SECONDS


@dataclass(frozen=True)
class Terms:
    """What the caller asks for. An order with `now` is rejected instead of waiting for more approvals."""

    verb: str
    to: str
    amount: Decimal
    now: bool
    once: bool


def sign_send(signing: Signing, terms: Terms) -> Batch:
    send = _order(signing, terms, (signing.account, "accounts"), {}, address("accounts", terms.to))
    return Batch.sign(signing.key, [send], final=True)


def sign_hold(signing: Signing, terms: Terms, lasts: timedelta, call: tuple[str, str, bytes]) -> Batch:
    arguments = {"arbiter": terms.to, "until": _timestamp(signing.time_ms + lasts // timedelta(milliseconds=1))}
    written = address("holds", signing.transfer_id, signing.account)
    hold = _order(signing, terms, (signing.transfer_id, "holds"), arguments, written)
    nonce = f"until={signing.expires_ms}:{secrets.token_hex(16)}"
    # No simulation sees the hold, so none can tell the addresses.
    called = Transaction.sign(signing.key, *call, inputs=[""], outputs=[""], network=signing.network, nonce=nonce)
    return Batch.sign(signing.key, [hold, called], final=True)


def sign_cancel(signing: Signing) -> Batch:
    command = {"Name": [signing.account, "accounts", DID], "Value": _value(signing, "cancel", {}), "Verb": "cancel"}
    return Batch.sign(signing.key, [_transaction(signing, "1.0", command, [])], final=True)


def _order(
    signing: Signing, terms: Terms, subject: tuple[str, str], arguments: Mapping[str, object], written: str
) -> Transaction:
    """`subject` is a record's name and group, and `written` the address that changes besides the account's."""
    command = {
        "Name": [*subject, DID],
        "To": [[terms.to, "accounts", DID]],
        "Value": _value(signing, terms.verb, {**arguments, "now": terms.now, "val": decimal_text(terms.amount)}),
        "Verb": terms.verb,
    }
    # It is no field of the payload, because protocols before 6 would ignore that, and pay.
    version = "1.1" if terms.once else "1.0"
    return _transaction(signing, version, command, [written])


def _value(signing: Signing, verb: str, arguments: Mapping[str, object]) -> dict[str, object]:
    return {
        verb: {"by": signing.account, "tid": signing.transfer_id, **arguments},
        "network": signing.network,
        # From protocol 6 on, this keeps the id out of the account's list, which takes only 1,000 a week.
        "record_only": True,
        "timestamp": _timestamp(signing.time_ms),
        "valid": _VALID_SECONDS,
    }


def _transaction(signing: Signing, version: str, command: Mapping[str, object], written: Sequence[str]) -> Transaction:
    outputs = [address("accounts", signing.account), *written]
    inputs = [*outputs, address("emissions", "_DEC_EMISSION_KEY_")]
    payload = cbor2.dumps({"val": cbor2.dumps(command)})
    return Transaction.sign(
        signing.key, "dec", version, payload, inputs=inputs, outputs=outputs, network=signing.network
    )


def _timestamp(now_ms: int) -> str:
    """Seconds with milliseconds, since an approval counts only if it is later than its signer's last `cancel`."""
    seconds, milliseconds = divmod(now_ms, 1000)
    return f"{seconds}.{milliseconds:03}"
