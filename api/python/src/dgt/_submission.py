"""Posts a batch, and learns what became of it.

Only a node's own refusal, or a failure before any byte has left, shows that a post was not taken. After anything else
the outcome is open until a status decides it, whatever later posts are told.
"""

import math
from collections.abc import Callable, Mapping
from contextlib import suppress
from typing import Any

from ._deadline import Limit
from ._errors import BadAnswer, Error, NodeError, OutcomeUnknown, Rejected, Unavailable, reading_answer
from ._failover import Failover
from ._failures import Passing, Stale, may_have_arrived, refusal_in
from ._gathering import SHARED_VERDICT_SECONDS, Gathering
from ._holders import check_holder, containers_of
from ._http import Node
from ._transactions import Batch, post_of

_BATCH_NOT_FOUND = 71


class _Pending(Passing):
    """The node has the batch."""


class Submission:
    """One call. `extras` ask for more in the status. `after` gives the query that makes a read see earlier calls."""

    def __init__(
        self,
        nodes: Failover,
        batch: Batch,
        extras: Mapping[str, str],
        gatherings: Mapping[Node, Gathering],
        after: Callable[[], Mapping[str, str]],
    ) -> None:
        self._nodes, self._batch, self._extras, self._after = nodes, batch, extras, after
        self._gatherings = {} if batch.bodies else gatherings
        self._path, self._content = post_of(batch)
        self._containers = containers_of(batch)
        # The nodes that have the batch. Posting it again would only fill a slow link.
        self._takers: set[Node] = set()
        self._is_open = False
        self._last_refusal: NodeError | None = None

    def run(self) -> Any:
        """Returns the status of the committed batch."""
        try:
            return self._nodes.run(self._attempt, [_BATCH_NOT_FOUND], is_read=False, sent=len(self._content))
        except Rejected:
            raise
        except Error as error:
            if not self._is_open and isinstance(error, NodeError) and error.code is not None:
                raise
            if not self._is_open and isinstance(error, Unavailable) and self._last_refusal:
                raise self._last_refusal from error
            # Also if nothing has left: programs expect a node's refusal or this, and may safely post again.
            raise OutcomeUnknown(str(error), self._batch.id, self._batch) from error

    def _attempt(self, node: Node, limit: Limit) -> Any:
        status = None if node in self._takers else self._post(node, limit)
        self._takers.discard(node)
        try:
            status = status or _await_status(self._nodes, node, limit, self._batch.id, self._extras)
            return _committed(self._nodes, node, limit, self._batch.id, status)
        except (_Pending, Stale):
            self._takers.add(node)
            raise

    def _post(self, node: Node, limit: Limit) -> Any:
        """The batch's status, or None if the node has yet to be asked for it."""
        for name in self._containers:
            check_holder(node, limit, name, self._after())
        # While other posts wait for their turn, this one must not keep it for long.
        lanes = node.lanes.get()
        is_crowded = not lanes.has_room(lanes.posts)
        hold = min(_hold(self._nodes, limit), SHARED_VERDICT_SECONDS if is_crowded else math.inf)
        query = {"verdict": str(hold), **self._extras}
        try:
            if node in self._gatherings:
                answer = self._gatherings[node].post(limit, query, self._content)
            else:
                answer = node.ask(limit, self._path, query, ("application/octet-stream", self._content))
        except (Passing, Error) as failure:
            if may_have_arrived(failure):
                self._is_open = True
            else:
                self._last_refusal = refusal_in(failure) or self._last_refusal
                if isinstance(failure, NodeError) and not self._is_open:
                    raise
            # Also after a refusal: an earlier call may have committed the batch.
            with suppress(Passing, Error):
                status = _status_in(node.ask(limit, "/batch_statuses", {"id": self._batch.id, **self._extras}))
                # Any other rejection may be older than the post whose answer was lost.
                if status.get("status") == "COMMITTED" or status.get("final") is True:
                    self._is_open = True
                    return status
                if status.get("status") == "PENDING":
                    self._is_open = True
                    return None
            raise
        self._is_open = True
        # A shared request has no status for a batch that is still pending.
        if not (isinstance(answer, dict) and "data" in answer):
            return None
        status = _status_in(answer)
        return None if is_crowded and status.get("status") == "PENDING" else status


def await_commit(nodes: Failover, batch_id: str) -> None:
    def attempt(node: Node, limit: Limit) -> None:
        _committed(nodes, node, limit, batch_id, _await_status(nodes, node, limit, batch_id, {}))

    try:
        nodes.run(attempt, is_read=False)
    except Rejected:
        raise
    except Error as error:
        raise OutcomeUnknown(str(error), batch_id) from error


def _hold(nodes: Failover, limit: Limit) -> int:
    """The seconds for which a node may hold its answer back. It must come before the connection counts as silent."""
    # Without any wait, a healthy node answers PENDING, and would be left for the next one.
    least = 1 if len(nodes.nodes) > 1 else 0
    return max(least, math.floor(min(max(0.8 * nodes.silence, 1), limit.left() / 2)))


def _await_status(nodes: Failover, node: Node, limit: Limit, batch_id: str, extras: Mapping[str, str]) -> Any:
    # Other long polls may keep their places for minutes. A question without a wait needs none of these.
    lanes = node.lanes.get()
    hold = _hold(nodes, limit) if lanes.has_room(lanes.waits) else 0
    return _status_in(node.ask(limit, "/batch_statuses", {"id": batch_id, **extras, "wait": str(hold)}))


def _status_in(answer: Any) -> dict[str, Any]:
    with reading_answer():
        [status] = answer["data"]
        return dict(status)


def _committed(nodes: Failover, node: Node, limit: Limit, batch_id: str, status: Any) -> Any:
    """Returns the status only if it is COMMITTED. Later reads then see the batch."""
    with reading_answer():
        if status["id"] != batch_id:
            raise BadAnswer(f"{node.name} returned the status of another batch")
        if status["status"] == "INVALID":
            raise _rejection(node, limit, status)
        if status["status"] != "COMMITTED":
            kind = _Pending if status["status"] == "PENDING" else Passing
            raise kind(status["status"] + (f": {status['reason']}" if "reason" in status else ""))
    if "block_num" in status:
        with reading_answer():
            height = int(status["block_num"])
    else:
        matches = node.ask(limit, "/find", {"id": batch_id, "after": batch_id})
        with reading_answer():
            [height] = (int(match["block_num"]) for match in matches["data"] if match["kind"] == "batch")
    nodes.session.see_batch(height, batch_id)
    return status


def _rejection(node: Node, limit: Limit, status: Any) -> Rejected:
    culprit = status["invalid_transactions"][0]
    block: Any = {}
    # A failure here must not lead to another post, which would be executed anew.
    with suppress(Passing, Error), reading_answer():
        matches = node.ask(limit, "/find", {"id": status["id"]})["data"]
        block = next((match for match in matches if match["kind"] == "rejected"), {})
    block_num = status.get("block_num", block.get("block_num"))
    return Rejected(
        str(culprit.get("message", "rejected without a reason")),
        status["id"],
        culprit["id"],
        block.get("block_id"),
        is_final=status.get("final") is True,
        height=None if block_num is None else int(block_num),
        code=status.get("rejection_code"),
    )
