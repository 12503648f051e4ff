"""Decides for which network a client signs, so that a URL which leads to another one gets no valid signature."""

from ._deadline import Limit
from ._errors import NodeError, OtherNetwork
from ._failover import Failover
from ._http import Node
from ._session import FOREIGN, UNDONE


def signing_network(nodes: Failover) -> str:
    """The pinned id. Without one, all nodes must be on this machine, and it is the first id that the client saw.

    A rollback gives the same network a new id, which an unpinned client follows.
    """
    session = nodes.session
    remote = next((node for node in nodes.nodes if not node.is_loopback), None)
    if remote and session.pinned_network is None:
        raise ValueError(
            f"nothing was signed: {remote.name} is not a loopback address, so signing needs the network's id. "
            "Pass network_id= to Client; `dgt genesis id` reads it from the network file"
        )

    def attempt(node: Node, limit: Limit) -> str:
        network, known = nodes.network_of(node, limit), session.own_network
        if known is not None and network != known:
            if not _is_rollback_of(node, limit, known):
                raise OtherNetwork(
                    f"nothing was signed: {node.name} belongs to the network {network[:64]}, but this client began "
                    f"with {known}. To sign for the new network, create a Client with that network_id"
                )
            session.own_network = network
        return network

    return nodes.run(attempt)


def _is_rollback_of(node: Node, limit: Limit, network: str) -> bool:
    """A node accepts a position with an earlier id of its own network, and calls any other one foreign."""
    try:
        node.ask(limit, "/status", {"seen": f"0:{'0' * 128}:{network}"}, in_session=False)
    except NodeError as error:
        if error.code not in (FOREIGN, UNDONE):
            raise
        return error.code == UNDONE
    return True
