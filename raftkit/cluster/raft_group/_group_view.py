"""What the checks of progress need of a group."""

from typing import Any, Protocol

from raftkit.cluster import Cluster
from raftkit.cluster.raft_group._applied_logs import AppliedLogs
from raftkit.model import SECOND, Configuration, Quorum

AGREE_WAIT_NS = 2 * SECOND
"""How long the lab's tester waits for an accepted command, before it offers the command again."""


class GroupView(Protocol):
    """A ``RaftGroup`` without its checks."""

    cluster: Cluster
    quorum: Quorum
    logs: AppliedLogs

    @property
    def configuration(self) -> Configuration: ...
    def start(self, server: int, command: Any, /) -> tuple[int, int, bool] | None: ...
    def get_state(self, server: int, /) -> tuple[int, bool] | None: ...
    def is_applied_by(self, index: int, servers: int, /) -> bool: ...
    def last_applied(self, server: int, /) -> int: ...
    def transfer_leadership(self, server: int, to: int, /) -> None: ...


def find_leader(group: GroupView) -> int | None:
    """Ask the connected servers, and return the one that says that it leads the latest term."""
    states = {
        server: group.get_state(server) for server in filter(group.cluster.is_connected, group.quorum.members)
    }
    leaders = [(state[0], server) for server, state in states.items() if state and state[1]]
    return max(leaders)[1] if leaders else None


def has_majority_applied(group: GroupView, index: int, command: Any) -> bool:
    """Whether a majority of the members has applied a command at an index."""
    known = group.logs.committed_command.get(index)
    if known is None or known[1] != command:
        return False
    appliers = [server for server in group.quorum.members if group.last_applied(server) >= index]
    return group.configuration.is_majority(appliers)


class ServiceView(Protocol):
    """What a group needs of the service above a server."""

    @property
    def last_applied(self) -> int: ...
    @property
    def commands(self) -> list[Any]: ...
    @property
    def waiting(self) -> list[Any]: ...
