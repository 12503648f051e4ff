"""Tells whether the order that has used a transfer id has done all that the caller now asks for.

The record of the id has the order's fields. The caller also asks for a duration and perhaps for a contract's call,
which the record does not store. The rules are in docs/reference/transfer-ids.md, "What counts as a repeat".
"""

import base64
from collections.abc import Iterator
from datetime import timedelta
from itertools import islice, pairwise
from typing import Any

from ._accounts import ACCOUNT_NOT_FOUND, address
from ._client import Client
from ._commands import Terms
from ._errors import Error, HeldWithoutCall, NodeError, reading_answer
from ._orders import Call, Order, has_same_fields
from ._transactions import ID, checked
from ._transfers import Execution
from ._verdicts import Verdict

# How far the first signer's clock may be ahead. The ledger allows no more.
_CLOCK_SKEW = timedelta(minutes=5)
# A duration counts from the signing, and the block may come until the order expires.
_SLACK = _CLOCK_SKEW + timedelta(minutes=5)
_SEARCHED_REVISIONS = 1000


def may_join(terms: Terms, pending: Order | None) -> bool:
    """Whether a pending order is the one that is asked for. With a duration, it may end earlier."""
    if pending is None or not has_same_fields(terms.order, pending):
        return False
    if terms.lasts is None or pending.until is None or terms.order.until is None:
        return pending.until == terms.order.until
    return pending.until - terms.order.until <= _CLOCK_SKEW


def difference(verdict: Verdict, terms: Terms, first: Execution) -> str | None:
    """None if the order repeats `first`. Otherwise the words that follow the text of `first` in the error, if any.

    Raises `OutcomeUnknown` if the node cannot tell, and `HeldWithoutCall` if the call is still to be made.
    """
    client, account = verdict.client, verdict.signing.account
    if not has_same_fields(terms.order, first.order):
        return ""
    with verdict.asking():
        if not _ends_as_asked(client, account, terms, first):
            return ", with another end"
        if terms.paid_call:
            return None if _batch_has_call(client, first, terms.paid_call) else ", without this call"
        if terms.call is None:
            return None
        hold = address("holds", terms.order.name or "", account)
        if not _is_still_held(client, hold, first):
            call = terms.call[0], terms.call[1], terms.call[2]  # The caller may have given a list.
            is_called = _batch_has_call(client, first, call) or _settled_by(client, hold, first) == call
            return None if is_called else ", and that hold was settled without its call"
    raise HeldWithoutCall("an earlier approval created the hold, and no call has settled it")


def _read_transaction(client: Client, transaction_id: str) -> Call:
    """The family, version and payload of a committed transaction."""
    answer = client.get(f"/transactions/{transaction_id}")
    with reading_answer():
        return _call_of(answer["data"])


def _ends_as_asked(client: Client, account: str, terms: Terms, first: Execution) -> bool:
    if terms.lasts is None or first.order.until is None or terms.order.until is None:
        return first.order.until == terms.order.until
    # A caller that means a fixed date computes a shorter duration at each retry.
    if abs(first.order.until - terms.order.until) <= _SLACK:
        return True
    excess = first.order.until - first.time - terms.lasts
    if excess >= -_SLACK:
        return excess <= _SLACK
    # The duration began with the first approval, which may have been days before the last.
    return len(first.approved_by) > 1 if first.approved_by else _needs_several(client, account)


def _needs_several(client: Client, account: str) -> bool:
    try:
        answer = client.get(f"/dec/accounts/{account}")
    except NodeError as error:
        if error.code == ACCOUNT_NOT_FOUND:
            return False
        raise
    with reading_answer():
        return int(answer["data"]["owners"]["needed"]) > 1


def _is_still_held(client: Client, hold: str, made: Execution) -> bool:
    """Another transfer id may have made a hold for the same call since."""
    if client.state(hold) is None:
        return False
    return next(_writers_of(client, hold), made.transaction_id) == made.transaction_id


def _writers_of(client: Client, hold: str) -> Iterator[str]:
    """The transactions that have written to the hold's address, newest first."""
    for revision in islice(client.items(f"/state/{hold}/history"), _SEARCHED_REVISIONS):
        with reading_answer():
            writers = [checked(writer, ID) for writer in revision["transactions"]]
        yield from reversed(writers)


def _batch_has_call(client: Client, hold: Execution, call: Call) -> bool:
    matches = client.get("/find", {"id": hold.transaction_id})
    with reading_answer():
        found = [match["block_id"] for match in matches["data"] if match["kind"] == "transaction"]
        if not any(found):
            raise Error("the node no longer stores the earlier order's block; query a node with a longer history")
        block_id = checked(found[0], ID)
    block = client.get(f"/blocks/{block_id}")
    with reading_answer():
        for batch in block["data"]["batches"]:
            ids = [transaction["header_signature"] for transaction in batch["transactions"]]
            if hold.transaction_id in ids:
                return call in map(_call_of, batch["transactions"][ids.index(hold.transaction_id) + 1 :])
        raise ValueError("the earlier order is missing from its block")


def _settled_by(client: Client, hold: str, made: Execution) -> Call:
    """The transaction that was the next to write to the hold's address."""
    for later, earlier in pairwise(_writers_of(client, hold)):
        if earlier == made.transaction_id:
            return _read_transaction(client, later)
    raise Error("the node cannot determine what settled the hold; query a node with a longer history")


def _call_of(transaction: Any) -> Call:
    header = transaction["header"]
    return header["family_name"], header["family_version"], base64.b64decode(transaction["payload"], validate=True)
