"""Why an attempt has failed, and whether the node may have acted on its request all the same."""

import email.utils
import json
import time
from http.client import HTTPResponse

from ._errors import NodeError

_LARGEST_ERROR = 64 << 10
# The codes that a node may have. Gateways whose errors have the same fields use the HTTP status, or longer numbers.
_NODE_CODES = range(10, 400)


class Passing(Exception):
    """A failure that another node, or the same one after `pause` seconds, may not have. It never reaches the caller.

    `refusal` is the answer, if there was one.
    """

    def __init__(self, reason: str, pause: float = 0.0, refusal: NodeError | None = None) -> None:
        super().__init__(reason)
        self.pause, self.refusal = pause, refusal


class Unsent(Passing):
    """No byte of the request has left."""


class Reset(Passing):
    """The connection ended without an answer."""


class Stale(Reset):
    """A kept connection ended without an answer. It may have been closed for being idle, or the request has arrived."""


class Silent(Passing):
    """A post was given up, because its connection seems dead. The next request gets a new one."""


class TooLarge(Passing):
    """A shared request may have failed for its size. The next one will be smaller."""


def refusal_in(failure: Exception) -> NodeError | None:
    return failure if isinstance(failure, NodeError) else failure.refusal if isinstance(failure, Passing) else None


def may_have_arrived(failure: Exception) -> bool:
    """Whether a node may have taken the batches of a post. A proxy can answer anything after passing it on."""
    refusal = refusal_in(failure)
    if refusal is None or refusal.code is None:
        return not isinstance(failure, Unsent)
    # A replica's source may have taken the batches without answering.
    return refusal.cause == "not_forwarded" or (refusal.status >= 500 and refusal.status != 503)


def refusal_of(answer: HTTPResponse) -> NodeError:
    """It has a code only if it is the node's own error."""
    try:
        error = json.loads(answer.read(_LARGEST_ERROR))["error"]
    except (LookupError, RecursionError, TypeError, ValueError):
        error = None
    match error:
        case {"code": int(code), "title": str(), "message": str(message)} if (
            code in _NODE_CODES and code != answer.status
        ):
            refusal = NodeError(answer.status, code, message, error.get("cause"))
            match error.get("over_budget"):
                case {"member": str() | None as member, "wait_ms": int() | None as wait_ms}:
                    refusal.member, refusal.wait = member, None if wait_ms is None else min(wait_ms, 1 << 64) / 1000
            return refusal
        case {"message": str(message)}:
            return NodeError(answer.status, None, message[:200])
        case _:
            return NodeError(answer.status, None, answer.reason[:200])


def invites_repeat(status: int) -> bool:
    return status in (408, 429) or status >= 500


def failure_of(refusal: NodeError, answer: HTTPResponse) -> Passing | NodeError:
    """A refusal lasts, unless its status invites a repeat. Only a vote ends a suspension."""
    is_suspended = refusal.cause == "over_budget" and refusal.wait is None
    if invites_repeat(refusal.status) and not is_suspended:
        return Passing(str(refusal), _seconds(answer.getheader("Retry-After", "").strip()), refusal)
    return refusal


def _seconds(retry_after: str) -> float:
    """`Retry-After` is a number of seconds, or a date."""
    try:
        if retry_after.isdigit():
            return float(retry_after)
        return email.utils.parsedate_to_datetime(retry_after).timestamp() - time.time()
    except (OverflowError, ValueError):
        return 0.0
