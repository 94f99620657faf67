"""Without faults, a leader is soon elected, and all servers apply the commands that it accepts (Raft §5.2, §5.3, §5.6).

The lab's page wants a new leader within five seconds where a majority can communicate. Here all servers run, and
all hear each other: so there is a leader that soon, and commands commit; a server that was cut off catches up.

Elections that still go on get the same time again. In some correct Rafts, each request for votes restarts the timers of
all servers. If half of them have logs that are too old to win, these can be the first to stand many times in a row.
"""

from typing import Any

from raftkit.cluster.network import LEARNS_AFTER_MS
from raftkit.cluster.raft_group._group_view import AGREE_WAIT_NS, GroupView, has_majority_applied
from raftkit.cluster.raft_group._majority import ELECTION_NS
from raftkit.errors import RunFailed
from raftkit.model import MS, seconds

LOOK_NS = 50 * MS
"""How often servers are looked at."""
CATCH_UP_NS = LEARNS_AFTER_MS[1] * MS
"""How much longer a server may take to catch up: a call from before may fail that late, and a leader that waits for it
sends this follower nothing meanwhile."""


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
