"""A majority whose servers run and hear each other has a leader and commits, whatever is cut around it (Raft §5.6).

That fails where some still hear a leader that no majority hears any more: as long as it does not give up, they may
refuse their votes to all others (thesis §6.2).

Candidates that are cut off from most may still reach one of the majority, and spoil its elections for a while. No rule
keeps them from it, so elections have more time than standing still.
"""

from collections.abc import Mapping, Sequence
from typing import Any

from raftkit.cluster.raft_group._group_view import AGREE_WAIT_NS, GroupView, has_majority_applied
from raftkit.errors import RunFailed
from raftkit.model import MS, SECOND, seconds
from raftkit.support.text import listed

LOOK_NS = 50 * MS
"""How often servers are looked at."""
ELECTION_NS = 3 * SECOND
"""Elections count as going on while the term rises this often, and no server leads for longer."""
PATIENCE = 6
"""So many times as long may elections take: one run in six of a correct Raft had no leader after ten seconds."""


class Majority:
    """Watches a majority while the other servers are cut off from it.

    Args:
        servers: The members that run and all reach each other.
        hears: For each member, the servers that it can exchange messages with.
        within_ns: How long that may take, on the lab clock, unless elections go on.
    """

    def __init__(
        self,
        group: GroupView,
        servers: Sequence[int],
        hears: Mapping[int, Sequence[int]],
        command: Any,
        within_ns: int,
    ) -> None:
        self._group = group
        self._cluster = cluster = group.cluster
        self._servers = servers
        self._hears = hears
        self._command = command
        self._began_ns = cluster.now_ns
        self._within_ns = within_ns
        self._leaders: dict[int, tuple[int, int]] = {}  # who leads now: since when, and in which term
        self._offered: dict[tuple[int, int], tuple[int, int]] = {}  # leader and term: index and moment
        self._term = 0
        self._rose_ns = cluster.now_ns  # when a server was first seen in the latest term
        self._led_ns = cluster.now_ns  # when a server that hears a majority was last seen to lead

    def check(self) -> None:
        """Wait until a majority has applied the command.

        Raises:
            RunFailed: ``MajorityStandsStill``.
        """
        while not self._is_committed():
            if self._cluster.now_ns >= self._began_ns + self._patience_ns:
                raise self._stands_still()
            self._look()
            self._cluster.sleep(LOOK_NS)

    @property
    def _patience_ns(self) -> int:
        """How long it may take, as it looks now."""
        recent_ns = self._cluster.now_ns - ELECTION_NS
        stands_still = self._rose_ns < recent_ns or any(
            since < recent_ns for since, _ in self._leaders.values()
        )
        return self._within_ns * (1 if stands_still else PATIENCE)

    def _look(self) -> None:
        """See who leads, and offer the command to each of them once a term, or again when it takes long."""
        for server in self._group.quorum.members:
            state = self._group.get_state(server)
            if state is not None and state[0] > self._term:
                self._term, self._rose_ns = state[0], self._cluster.now_ns
            if state is None or not state[1]:
                self._leaders.pop(server, None)
                continue
            now_ns, term = self._cluster.now_ns, state[0]
            if self._leaders.get(server, (0, -1))[1] != term:
                self._leaders[server] = (now_ns, term)
            if self._group.configuration.is_majority(self._hears[server]):
                self._led_ns = now_ns
            if now_ns >= self._offered.get((server, term), (0, -AGREE_WAIT_NS))[1] + AGREE_WAIT_NS:
                self._offer(server)

    def _offer(self, server: int) -> None:
        started = self._group.start(server, self._command)
        if started is not None and started[2]:
            self._offered[server, started[1]] = (started[0], self._cluster.now_ns)

    def _is_committed(self) -> bool:
        return any(
            has_majority_applied(self._group, index, self._command) for index, _ in self._offered.values()
        )

    # -- failures ------------------------------------------------------------

    def _stands_still(self) -> RunFailed:
        names = listed(map(str, self._servers))
        has_leader = any(
            self._group.configuration.is_majority(self._hears[server]) for server in self._leaders
        )
        lacks = "commit nothing" if has_leader else "have no leader"
        return RunFailed.of(
            "MajorityStandsStill",
            f"servers {names} are a majority and reach each other, but {lacks} for {seconds(self._patience_ns)}",
            expected=f"a leader commits a command within {seconds(self._patience_ns)} after "
            f"t={seconds(self._began_ns)}",
            observed="\n".join(
                [self._lacked(has_leader), *map(self._describe_leader, sorted(self._leaders))]
            ),
            servers=self._servers,
        )

    def _lacked(self, has_leader: bool) -> str:
        names = listed(map(str, self._servers))
        if has_leader:
            return f"servers {names} have committed nothing since t={seconds(self._began_ns)}"
        return f"servers {names} have had no leader that reaches a majority since t={seconds(self._led_ns)}"

    def _describe_leader(self, leader: int) -> str:
        since_ns, term = self._leaders[leader]
        others = [server for server in self._hears[leader] if server != leader]
        heard = "reaches no other server"
        if others:
            only = "" if self._group.configuration.is_majority(self._hears[leader]) else "only "
            heard = f"reaches {only}{'server' if len(others) == 1 else 'servers'} {listed(map(str, others))}"
        offered = self._offered.get((leader, term))
        index = f", and cannot commit index {offered[0]}" if offered else ""
        return (
            f"server {leader} has been the leader of term {term} since t={seconds(since_ns)} or earlier, "
            f"{heard}{index}"
        )
