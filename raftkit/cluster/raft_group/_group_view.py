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
    def last_applied(self, server: int, /) -> int: ...


class ServiceView(Protocol):
    """What a group needs of the service above a server."""

    @property
    def last_applied(self) -> int: ...
    @property
    def commands(self) -> list[Any]: ...
    @property
    def waiting(self) -> list[Any]: ...
