"""What a client has seen, so that its reads never go backwards.

Each answer has its node's position. The client returns the highest with each request, so a node that lacks that block
waits or refuses. If the block was undone, the caller gets one error, and the client starts anew.
"""

import re
import threading

from ._errors import OtherNetwork
from ._forks import PerProcess
from ._transactions import checked

POSITION = ("[0-9]{1,20}:[0-9a-f]{128}(:[0-9a-f]{64})?", "a `position`, such as that of a block of events")
NETWORK = ("[0-9a-f]{64}", "a network's id of 64 lower-case hex characters")
POSITION_HEADER = "dgt-position"
NETWORK_HEADER = "dgt-network"
UNDONE, FOREIGN = 149, 150


def height_of(position: str | None) -> int:
    """-1 unless it is a position."""
    height = int(position.partition(":")[0]) if position and re.fullmatch(POSITION[0], position) else -1
    return height if height < 1 << 64 else -1


def checked_position(position: str) -> str:
    position = checked(position, POSITION)
    if height_of(position) < 0:
        raise ValueError("the height of a position must fit 64 bits")
    return position


class Session:
    """The nodes of a client share it, and so do its threads. Nodes are known by their names."""

    def __init__(self, pinned_network: str | None = None) -> None:
        self.pinned_network = pinned_network
        self.accepts_stale = False
        # The one for which the client signs: the first that it saw, unless a rollback has changed that one's id.
        self.own_network = pinned_network
        # The network is known to run this protocol or a later one.
        self.known_protocol = 0
        self.position: str | None = None
        # The height and the id of the newest batch that was seen committed, in case a proxy drops the positions.
        self.newest = (0, "")
        self.networks: dict[str, str] = {}
        self.nodes: set[str] = set()
        # Those that have found the position to be of another network.
        self._foreign: set[str] = set()
        self._lock = PerProcess(threading.Lock)

    def see(self, position: str) -> None:
        with self._lock.get():
            if height_of(position) >= max(height_of(self.position), 0):
                known = (self.position or "").split(":")
                self.position = ":".join([*position.split(":"), *known[2:]][:3])

    def see_batch(self, height: int, batch_id: str) -> None:
        """Commits are reported in any order, so only the height tells which batch a read must wait for."""
        with self._lock.get():
            self.newest = max(self.newest, (height, batch_id))

    def check_network(self, node: str, network: str) -> None:
        """Refuses a node of another network than the pinned one."""
        if self.pinned_network not in (None, network):
            self.networks.pop(node, None)
            raise OtherNetwork(
                f"{node} belongs to the network {network[:64]}, but this client is pinned to {self.pinned_network}"
            )

    def check_position(self, node: str, position: str | None) -> None:
        """Refuses a response whose position names another network than the pinned one."""
        if position and height_of(position) >= 0 and position.count(":") == 2:
            self.check_network(node, position.rpartition(":")[2])

    def learn(self, node: str, position: str | None, code: int | None) -> None:
        """Notes an answer, with its node's position and the code of its error."""
        if position is None or height_of(position) < 0:
            return
        with self._lock.get():
            # A rollback gives the network a new id.
            if not position.endswith(self.networks.get(node, "")):
                self.networks = {}
            (self._foreign.add if code == FOREIGN else self._foreign.discard)(node)
            # One node may only lack the newest rollback, or have been listed by mistake.
            if code == UNDONE or self._foreign == self.nodes:
                self.position, self.newest, self._foreign = None, (0, ""), set()
                # The rollback may have undone the vote for the protocol.
                self.known_protocol = 0
        if code not in (UNDONE, FOREIGN):
            self.see(position)
