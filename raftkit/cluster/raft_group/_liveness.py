"""The checks of progress: the whole group without faults, and a majority whose servers hear each other.

Without faults, a leader is soon elected, and all servers apply the commands that it accepts (Raft §5.2, §5.3, §5.6).
The lab's page wants a new leader within five seconds where a majority can communicate. Here all servers run, and
all hear each other: so there is a leader that soon, and commands commit; a server that was cut off catches up.

Elections that still go on get the same time again. In some correct Rafts, each request for votes restarts the timers of
all servers. If half of them have logs that are too old to win, these can be the first to stand many times in a row.
"""

from collections.abc import Mapping, Sequence
from typing import Any, Protocol

from raftkit.cluster import Cluster
from raftkit.cluster.network import LEARNS_AFTER_MS
from raftkit.cluster.raft_group._applied_logs import AppliedLogs
from raftkit.errors import RunFailed
from raftkit.model import MS, SECOND, Configuration, Quorum, seconds
from raftkit.support.text import listed

AGREE_WAIT_NS = 2 * SECOND
"""How long the lab's tester waits for an accepted command, before it offers the command again."""
LOOK_NS = 50 * MS
"""How often servers are looked at."""
CATCH_UP_NS = LEARNS_AFTER_MS[1] * MS
"""How much longer a server may take to catch up: a call from before may fail that late, and a leader that waits for it
sends this follower nothing meanwhile."""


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


class Liveness:
    """Watches a group after all faults have ended.

    Args:
        group: All its members run, connected by a network without faults.
        within_ns: How long leader and commit may take, on the lab clock.
    """

    def __init__(self, group: GroupView, command: Any, within_ns: int) -> None:
        self._group = group
        self._cluster = cluster = group.cluster
        self._command = command
        self._began_ns = cluster.now_ns
        self._within_ns = within_ns
        self._deadline_ns = cluster.now_ns + within_ns
        self._term = 0
        self._rose_ns = cluster.now_ns  # when a server was first seen in the latest term
        self._states: dict[int, tuple[int, bool]] = {}
        self._leaders: dict[tuple[int, int], int] = {}  # server and term: when it was first seen
        self._accepted: dict[int, tuple[int, int, int]] = {}  # index: server, term, when

    def check(self) -> None:
        """Wait until there is a leader, the command is committed, and all members have applied it.

        Raises:
            RunFailed: ``NoLeader``, ``NothingCommits`` or ``NotCaughtUp``.
        """
        while (index := self._committed()) is None:
            if self._cluster.now_ns >= self._deadline_ns and not self._prolong():
                raise self._nothing_commits() if self._leaders else self._no_leader()
            self._offer()
            self._cluster.sleep(LOOK_NS)
        while late := [
            server for server in self._group.configuration.servers if self._applied(server) < index
        ]:
            if self._cluster.now_ns >= self._deadline_ns + CATCH_UP_NS and not self._offer_to_next_leader():
                raise self._not_caught_up(late[0], index)
            self._cluster.sleep(LOOK_NS)

    def _prolong(self) -> bool:
        """Give elections that go on as much time again, once; False if there is no more time."""
        is_first = self._deadline_ns == self._began_ns + self._within_ns
        if self._leaders or not is_first or self._rose_ns < self._cluster.now_ns - ELECTION_NS:
            return False
        self._deadline_ns += self._within_ns
        return True

    def _offer(self) -> None:
        """Offer the command to the leader of the highest term; again only after ``AGREE_WAIT_NS``."""
        leader = self._look()
        if leader is None or any(
            leader == (server, term) and self._cluster.now_ns < at_ns + AGREE_WAIT_NS
            for server, term, at_ns in self._accepted.values()
        ):
            return
        started = self._group.start(leader[0], self._command)
        if started is not None and started[2]:
            self._accepted[started[0]] = (leader[0], started[1], self._cluster.now_ns)

    def _offer_to_next_leader(self) -> bool:
        """Hand the command to a leader of a later term than all that have accepted it; False if there is none.

        A leader that was elected just after the command had committed may not know that, and learns it only when it
        commits an entry of its own term (Raft §5.4.2). So a server that lacks the command may be right to wait.
        """
        leader = self._look()
        if leader is None or any(term >= leader[1] for _, term, _ in self._accepted.values()):
            return False
        self._offer()
        self._deadline_ns = self._cluster.now_ns
        return True

    def _look(self) -> tuple[int, int] | None:
        """Query all members; return the latest leader and its term."""
        cluster = self._cluster
        for server in self._group.quorum.members:
            state = self._group.get_state(server)
            if state is not None:
                self._states[server] = state
                if state[0] > self._term:
                    self._term, self._rose_ns = state[0], cluster.now_ns
                if state[1]:
                    self._leaders.setdefault((server, state[0]), cluster.now_ns)
        leading = [(term, server) for server, (term, leads) in self._states.items() if leads]
        return max(leading)[::-1] if leading else None

    def _committed(self) -> int | None:
        """An index at which a majority has applied the command."""
        for index in self._accepted:
            if has_majority_applied(self._group, index, self._command):
                return index
        return None

    def _applied(self, server: int) -> int:
        return self._group.last_applied(server)

    # -- failures ------------------------------------------------------------

    def _after_faults(self) -> str:
        return f"after t={seconds(self._began_ns)}, when all faults had ended and all servers could reach each other"

    def _within(self, more_ns: int = 0) -> str:
        return f"within {seconds(self._deadline_ns - self._began_ns + more_ns)}"

    def _no_leader(self) -> RunFailed:
        terms = ", ".join(f"server {server}: term {term}" for server, (term, _) in self._states.items())
        return RunFailed.of(
            "NoLeader",
            f"all faults have ended, but no server leads {self._within()}",
            expected=f"a server becomes the leader {self._within()} {self._after_faults()}",
            observed=f"no server claimed to be the leader; at the end, {terms}",
        )

    def _nothing_commits(self) -> RunFailed:
        led = "; ".join(
            f"server {server} led term {term} at t={seconds(at_ns)}"
            for (server, term), at_ns in list(self._leaders.items())[-3:]
        )
        index = None
        if not self._accepted:
            what, then = "no leader accepts a command", "start() refused the command on every server"
        else:
            index, (server, term, at_ns) = list(self._accepted.items())[-1]
            appliers = [str(other) for other in self._group.quorum.members if self._applied(other) >= index]
            what = f"index {index}, which the leader of term {term} accepted, is not committed"
            then = (
                f"{len(self._accepted)} command(s) accepted, the last by server {server} at t={seconds(at_ns)}; "
                f"servers that have applied the last command: {', '.join(appliers) or 'none'}"
            )
        return RunFailed.of(
            "NothingCommits",
            f"all faults have ended, but {what} {self._within()}",
            expected=f"a majority applies a new command {self._within()} {self._after_faults()}",
            observed=f"{led}; {then}",
            index=index,
        )

    def _not_caught_up(self, server: int, index: int) -> RunFailed:
        applied = self._applied(server)
        return RunFailed.of(
            "NotCaughtUp",
            f"all faults have ended, but server {server} does not catch up {self._within(CATCH_UP_NS)}: "
            f"it lacks index {applied + 1}",
            expected=f"a majority has applied index {index}, so every server must apply it "
            f"{self._within(CATCH_UP_NS)} {self._after_faults()}",
            observed=", ".join(
                f"server {other} has applied up to index {self._applied(other)}"
                for other in self._group.configuration.servers
            ),
            servers=[server],
            index=applied + 1,
        )


# A majority whose servers run and hear each other has a leader and commits, whatever is cut around it (Raft §5.6).
#
# That fails where some still hear a leader that no majority hears any more: as long as it does not give up, they may
# refuse their votes to all others (thesis §6.2).
#
# Candidates that are cut off from most may still reach one of the majority, and spoil its elections for a while. No
# rule keeps them from it, so elections have more time than standing still.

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
