"""Has a node check whether a transfer id was used for this very order. The node has both the record and the rules.

They are in docs/reference/transfer-ids.md, "What counts as a repeat".
"""

import base64
from dataclasses import dataclass
from datetime import timedelta

from ._accounts import account_of
from ._client import Client
from ._commands import Signing, Terms, draft_order
from ._errors import reading_answer
from ._members import seen_as
from ._transfers import Transfer, checked_transfer

_UPGRADE = "cannot say what this retry means; upgrade that node to 0.7.0, or ask another"


@dataclass(frozen=True)
class OrderVerdict:
    """`word` is such as "already_done", and `transfer` is as of the same block.

    `is_same_order` says that this very order is pending, and `is_approved` that the signer's approval counts, too.
    """

    word: str
    is_same_order: bool
    is_approved: bool
    reason: str | None
    transfer: Transfer


def read_verdict(client: Client, signing: Signing, terms: Terms, rejection_code: str | None = None) -> OrderVerdict:
    """Raises `MissingRoute` if all nodes are too old."""
    order = draft_order(signing, terms)
    question: dict[str, object] = {
        "version": order.version,
        "payload": base64.b64encode(order.payload).decode(),
        "signer": account_of(seen_as(client, signing.key)),
    }
    if terms.lasts is not None:
        question["lasts_ms"] = str(max(terms.lasts // timedelta(milliseconds=1), 0))
    if terms.paid_call:
        contract, version, payload = terms.paid_call
        question["call"] = {"contract": contract, "version": version, "payload": base64.b64encode(payload).decode()}
    if rejection_code:
        question["rejection_code"] = rejection_code
    answer = client._post_read(f"/dec/accounts/{signing.account}/verdict", question, if_missing=_UPGRADE)
    with reading_answer():
        found = answer["data"]
        return OrderVerdict(
            word=found["verdict"],
            is_same_order=found["same_order"] is True,
            is_approved=found["approved"] is True,
            reason=found.get("reason"),
            transfer=checked_transfer(found["transfer"], signing.account, signing.transfer_id),
        )
