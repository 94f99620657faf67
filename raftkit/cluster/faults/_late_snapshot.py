"""Holds an InstallSnapshot back, so that it reaches a server which has restarted from a newer snapshot.

Such a server may not yet have the commit index that tells it that the request is old. Like labrpc, this repeats no
request. So a leader that sends only one at a time is never overtaken by itself.
"""

from raftkit.cluster import Cluster
from raftkit.cluster.network import RpcCall
from raftkit.model import SECOND
from raftkit.trace.messages import MessageKind, kind_of

LONGEST_NS = 2 * SECOND
REST_NS = 3 * SECOND
"""From one held request to the next. A leader that waits for each answer gets its snapshots through in between."""
OVERTAKING_SNAPSHOTS = 2
"""The receiver's first new snapshot is mostly the leader's retry, which is no newer than the held one."""


class LateSnapshot:
    """At most one request is held at a time."""

    def __init__(self, cluster: Cluster) -> None:
        self._cluster = cluster
        self._held: RpcCall | None = None
        self._snapshots_since = 0
        self._rests_until_ns = 0

    def holds(self, call: RpcCall) -> bool:
        """Decide on a request that has just been sent."""
        kind, now_ns = kind_of(call.title), self._cluster.now_ns
        if kind is MessageKind.REQUEST_VOTE:
            self.release()  # after an election, its old term would give it away
        if kind is not MessageKind.INSTALL_SNAPSHOT or now_ns < self._rests_until_ns:
            return False
        if self._may_rely_on_order(call):
            return False
        self._held, self._snapshots_since, self._rests_until_ns = call, 0, now_ns + REST_NS
        self._cluster.kernel.call_at(now_ns + LONGEST_NS, self.release)
        return True

    def count_snapshot(self, server: int) -> None:
        """Note that a server saves a new snapshot."""
        if self._held and self._held.target == server:
            self._snapshots_since += 1

    def is_overtaken_at(self, server: int) -> bool:
        """Whether the held request is for this server, and is likely to be older than its snapshot."""
        is_receiver = self._held is not None and self._held.target == server
        return is_receiver and self._snapshots_since >= OVERTAKING_SNAPSHOTS

    def is_from(self, server: int) -> bool:
        """Whether this server has sent the held request."""
        return self._held is not None and self._held.source == server

    def release(self) -> None:
        """Let the held request go on, if there is one."""
        if self._held:
            self._cluster.network.release(self._held)
            self._held = None

    def _may_rely_on_order(self, call: RpcCall) -> bool:
        """An app keeps the order by connections, and an adapter by stamps. Neither outlasts a restart."""
        return self._cluster.options.is_app or (type(call.shown) is dict and "stamp" in call.shown)
