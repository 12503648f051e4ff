"""Signs the commands that a wallet gives to the families `dec`, `dgt_trade` and `dgt_run`."""

import secrets
from collections.abc import Mapping, Sequence
from dataclasses import dataclass
from datetime import timedelta
from decimal import Decimal

import cbor2

from ._accounts import DID, address
from ._keys import Actor, Key
from ._orders import Call, Order
from ._run_lines import PartTerms
from ._transactions import Batch, Draft, Transaction
from ._values import decimal_text, milliseconds_of

# An order that is held up for longer is rejected.
_VALID_SECONDS = 300
_COIN = "_DEC_EMISSION_KEY_"
# The prefix of all accounts, which a run declares instead of its payees.
_ACCOUNTS = "c2939ebc"
TRADES = ("offer", "accept")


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
    """What the caller asks for. An order with `now` is rejected instead of waiting for more approvals.

    `call` is the one that a hold is named after. It goes into the payload, so that the other owners can read it.
    `paid_call` follows a hold that is not named after it. `lasts` is set if the order's end was given as a duration.
    An order with the verb "run" has its lines in `run`. `approves` is the first transaction of the only pending order
    that this one may join.
    """

    order: Order
    now: bool = False
    once: bool = True
    call: Call | None = None
    paid_call: Call | None = None
    lasts: timedelta | None = None
    run: PartTerms | None = None
    approves: str | None = None


@dataclass(frozen=True)
class _Form:
    """An order of `dec`: the name and group of its record, its fields, and what it writes besides its account."""

    subject: tuple[str, str]
    fields: Mapping[str, object]
    written: Sequence[str] = ()
    to: str | None = None


def sign_order(signing: Signing, terms: Terms) -> Transaction:
    return draft_order(signing, terms).sign(signing.key, signing.network)


def draft_order(signing: Signing, terms: Terms) -> Draft:
    if terms.run:
        return _draft_run(signing, terms.run, now=terms.now, approves=terms.approves)
    if terms.order.verb in TRADES:
        return _draft_trade(signing, terms)
    form = _form_of(terms.order, signing.account)
    value = _value(signing, terms.order.verb, {**form.fields, "now": terms.now})
    if terms.approves:
        value["approves"] = terms.approves
    if terms.call:
        value["call"] = dict(zip(("contract", "version", "payload"), terms.call, strict=True))
    command = {"Name": [*form.subject, DID], "To": form.to and [[form.to, "accounts", DID]], "Value": value}
    version = "1.1" if terms.once else "1.0"
    payload = _in_envelope({**command, "Verb": terms.order.verb})
    return _draft(signing, ("dec", version, payload), form.written, terms.order.token)


def sign_call(signing: Signing, call: Call, *, for_role: bool) -> Transaction:
    """The call that follows a hold in its batch, and expires with it."""
    key = signing.key._user if isinstance(signing.key, Actor) and not for_role else signing.key
    nonce = f"until={signing.expires_ms}:{secrets.token_hex(16)}"
    # No simulation sees the hold, so none can tell the addresses.
    return Transaction.sign(key, *call, inputs=[""], outputs=[""], network=signing.network, nonce=nonce)


def sign_withdrawal(signing: Signing) -> Batch:
    return Batch.sign(signing.key, [_cancel(signing, "1.0", {})], final=True)


def sign_reject(signing: Signing, reason: str | None, *, is_seal: bool) -> Transaction:
    return _cancel(signing, "1.1", {"reason": reason or None, "used": is_seal or None})


def _cancel(signing: Signing, version: str, fields: Mapping[str, object]) -> Transaction:
    command = {"Name": [signing.account, "accounts", DID], "Value": _value(signing, "cancel", fields), "Verb": "cancel"}
    return _draft(signing, ("dec", version, _in_envelope(command)), []).sign(signing.key, signing.network)


def _form_of(order: Order, by: str) -> _Form:
    fields: dict[str, object]
    match order:
        case Order("send", to=str(to)):
            return _Form((by, "accounts"), {"val": order.amount}, [address("accounts", to)], to)
        case Order("hold", to=str(to), name=str(name)):
            fields = {"arbiter": order.arbiter, "until": _end(order), "val": order.amount}
            return _Form((name, "holds"), fields, [address("holds", name, by)], to)
        case Order("release" | "refund", name=str(name), payer=str(payer), payee=str(payee)):
            written = [address("holds", name, payer), address("accounts", payer), address("accounts", payee)]
            return _Form((name, "holds"), {"made_by": order.made_by, "payer": payer}, written, payee)
        case Order("token_define", token=str(token)):
            fields = {"cap": order.cap, "decimals": order.decimals, "kind": order.kind}
            return _Form((token, "tokens"), fields, [address("tokens", token)])
        case Order("token_mint", token=str(token), to=str(to)):
            return _Form((token, "tokens"), _quantity(order), [address("tokens", token), *_held(order, to)], to)
        case Order("token_transfer", token=str(token), to=str(to)):
            return _Form((token, "tokens"), _quantity(order) | {"price": order.price}, _held(order, by, to), to)
        case Order("token_burn", token=str(token)):
            return _Form((token, "tokens"), _quantity(order), [address("tokens", token), *_held(order, by)])
        case Order("burn"):
            return _Form((_COIN, "emissions"), {"supply_total": order.amount}, [address("emissions", _COIN)])
        case Order("opts"):
            status = None if order.on is None else "on" if order.on else "off"
            return _Form((by, "accounts"), {"limit": order.limit, "spend_period": order.spend_period, "status": status})
        case Order("govern", account=str(account)):
            fields = {"frozen": order.frozen, "limit": order.limit}
            return _Form((account, "accounts"), fields, [address("accounts", account)])
    raise ValueError(f"this library cannot sign that order {order.verb!r}; approve it with `dgt dec approve`")


def _draft_trade(signing: Signing, terms: Terms) -> Draft:
    order = terms.order
    if order.to is None:
        raise ValueError("a trade needs the other party")
    is_offer = order.verb == "offer"
    fields = {
        **({"buyer": order.to, "until": _end(order)} if is_offer else {"seller": order.to, "offer": order.offer}),
        **_quantity(order),
        **_validity(signing),
        "approves": terms.approves,
        "by": signing.account,
        "now": terms.now,
        "price": order.price,
        "tid": signing.transfer_id,
        "token": order.token,
        "verb": order.verb,
    }
    written = [] if is_offer else _held(order, signing.account, order.to)
    return _draft(signing, ("dgt_trade", "1.0", cbor2.dumps(_given(fields))), written, order.token)


def _draft_run(signing: Signing, run: PartTerms, *, now: bool, approves: str | None) -> Draft:
    fields = {
        **_validity(signing),
        "approves": approves,
        "by": signing.account,
        "lines": [[line.to, decimal_text(line.amount), line.id] for line in run.lines],
        "now": now or None,
        "part": run.part,
        "parts": run.parts,
        "tid": signing.transfer_id,
        "verb": "run",
    }
    return Draft("dgt_run", "1.0", cbor2.dumps(_given(fields)), [address("emissions", _COIN), _ACCOUNTS], [_ACCOUNTS])


def _quantity(order: Order) -> dict[str, object]:
    if (order.amount is None) == (order.name is None):
        raise ValueError("give either an amount of the token, or an item")
    return {"val": order.amount, "item": order.name}


def _held(order: Order, *holders: str) -> list[str]:
    """The addresses that change when these accounts give or get the order's tokens."""
    token = order.token or ""
    item = [] if order.name is None else [address("items", order.name, token)]
    return [*(address("accounts", it) for it in holders), *(address("holdings", token, it) for it in holders), *item]


def _value(signing: Signing, verb: str, arguments: Mapping[str, object]) -> dict[str, object]:
    return {
        verb.removeprefix("token_"): _given({"by": signing.account, "tid": signing.transfer_id, **arguments}),
        # From protocol 6 on, this keeps the id out of the account's list, which takes only 1,000 a week.
        "record_only": True,
        **_validity(signing),
    }


def _validity(signing: Signing) -> dict[str, object]:
    return {"network": signing.network, "timestamp": _timestamp(signing.time_ms), "valid": _VALID_SECONDS}


def _given(fields: Mapping[str, object]) -> dict[str, object]:
    """The fields that have a value, with amounts as text."""
    return {name: decimal_text(it) if isinstance(it, Decimal) else it for name, it in fields.items() if it is not None}


def _in_envelope(command: Mapping[str, object]) -> bytes:
    return cbor2.dumps({"val": cbor2.dumps(_given(command))})


def _draft(signing: Signing, call: Call, written: Sequence[str], token: str | None = None) -> Draft:
    outputs = dict.fromkeys([address("accounts", signing.account), *written])
    inputs = dict.fromkeys([*outputs, address("emissions", _COIN), *([address("tokens", token)] if token else [])])
    return Draft(*call, list(inputs), list(outputs))


def _end(order: Order) -> str | None:
    return None if order.until is None else _timestamp(milliseconds_of(order.until))


def _timestamp(now_ms: int) -> str:
    """Seconds with milliseconds, since an approval counts only if it is later than its signer's last withdrawal."""
    seconds, milliseconds = divmod(now_ms, 1000)
    return f"{seconds}.{milliseconds:03}"
