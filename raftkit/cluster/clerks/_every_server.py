"""Lets each server of a key/value service lead in turn, so that a clerk reads its state.

Only a leader answers clerks, so damage on a follower stays hidden until that server is elected. No method of the
contract chooses a leader, but Raft's election restriction does (Raft §5.4.1): if one server of a bare majority has an
entry that the others lack, only that server can win.
"""

from collections.abc import Callable

from raftkit.cluster import Cluster
from raftkit.model import MS, SECOND, Quorum

LOOK_NS = 20 * MS
ENTRY_NS = 1 * SECOND
"""How long a write may take to reach the next server."""
ELECTION_NS = 6 * SECOND
TOUR_NS = 30 * SECOND
"""No further server is tried after this time, so that a Raft with slow elections keeps within the test's limit."""

GetState = Callable[[int], tuple[int, bool] | None]


class ServerTour:
    """Visits the servers of a cluster without faults.

    Args:
        write: Begins a write, and does not wait for it.
        read: Reads every key, and checks the history.
    """

    def __init__(
        self, cluster: Cluster, get_state: GetState, write: Callable[[], None], read: Callable[[], None]
    ) -> None:
        self._cluster = cluster
        self._get_state = get_state
        self._write = write
        self._read = read
        self._unseen = list(range(cluster.n))

    def run(self) -> list[int]:
        """Read at each server that can be made leader; return the others."""
        cluster, until_ns = self._cluster, self._cluster.now_ns + TOUR_NS
        while self._unseen and cluster.now_ns < until_ns:
            leader = self._visit_leader()
            if leader is not None and self._unseen:
                if cluster.n < 3:  # no majority without the present leader
                    break
                self._unseen.append(
                    self._unseen.pop(0)
                )  # a server that cannot win does not keep others waiting
                self._depose(leader, self._unseen[-1])
                self._visit_leader()
                for server in range(cluster.n):
                    if not cluster.is_connected(server):
                        cluster.connect(server)
        return sorted(self._unseen)

    def _visit_leader(self) -> int | None:
        """Wait for a leader, and read there if that is new. It has answered if it still leads the same term."""
        until_ns = self._cluster.now_ns + ELECTION_NS
        while (found := self._leader()) is None:
            if self._cluster.now_ns >= until_ns:
                return None
            self._cluster.sleep(5 * LOOK_NS)
        if found[1] in self._unseen:
            self._read()
            if self._leader() != found:
                return None
            self._unseen.remove(found[1])
        return found[1]

    def _leader(self) -> tuple[int, int] | None:
        states = {
            each: self._get_state(each) for each in range(self._cluster.n) if self._cluster.is_connected(each)
        }
        return max(((state[0], each) for each, state in states.items() if state and state[1]), default=None)

    def _depose(self, leader: int, successor: int) -> None:
        """Give an entry to the successor alone, and leave it with a bare majority that lacks the leader."""
        cluster = self._cluster
        others = [each for each in range(cluster.n) if each not in (leader, successor)]
        for server in others:
            cluster.disconnect(server)
        saved, until_ns = cluster.saved(successor), cluster.now_ns + ENTRY_NS
        self._write()
        while cluster.saved(successor) == saved and cluster.now_ns < until_ns:
            cluster.sleep(LOOK_NS)
        cluster.disconnect(leader)
        # A server that falls behind may get a snapshot, which would repair its state before it is read.
        others.sort(key=lambda each: each not in self._unseen)
        for server in others[: Quorum.of_size(cluster.n).majority - 1]:
            cluster.connect(server)
