"""The client of the step ``submit``, whose commands ``raftkit perf`` times.

``agree`` polls as the lab's tester does, which would add up to 70 ms to each figure. This client is woken by the apply
itself, and during an election by each vote. It judges nothing: with a long ``--latency`` or equal timeouts, a correct
Raft can miss any deadline.
"""

from collections import defaultdict
from dataclasses import dataclass
from typing import Any

from raftkit.cluster.raft_group._liveness import GroupView, find_leader
from raftkit.model import MS, seconds
from raftkit.oracles.shared.applied_in_order import is_same
from raftkit.simulator import TIMED_OUT, Task
from raftkit.trace import Event, RpcAnswered, RpcSent

LOOK_NS = 25 * MS
"""How often a client looks for a new leader although nothing has woken it."""
SLOW_LOOK_NS = 200 * MS
"""The same while it only waits for followers."""
REACTION_NS = 1 * MS
"""How long after a message a client without a leader asks again. A failover seems up to so much longer,
provided that a new leader sends at once."""
LOOKS_IN_A_WAIT = 20
REACTIONS_IN_A_WAIT = 200
"""In a long wait, these pauses grow to such a part of it. So a Raft that never commits costs few calls."""


@dataclass(frozen=True, slots=True)
class _Accepted:
    server: int
    index: int
    term: int


class Submitter:
    """Serves all tasks of a test, which share their knowledge of the leader."""

    def __init__(self, group: GroupView) -> None:
        self._group = group
        self._leader = 0
        self._waiting: dict[int, list[Task]] = defaultdict(list)  # by index
        self._seeking: list[Task] = []

    def submit(self, command: Any, servers: int, within_ns: int) -> None:
        """Return when a leader that has accepted the command, and so many servers, have applied it, or time is up."""
        cluster = self._group.cluster
        if self not in self._group.logs.observers:  # other tests do not pay for this
            self._group.logs.observers.append(self)
            cluster.trace.subscribe(self._on_message, RpcSent, RpcAnswered)
        began_ns = cluster.now_ns
        deadline_ns = began_ns + within_ns
        while cluster.now_ns < deadline_ns:
            accepted = self._offer(command)
            if accepted is None:
                self._wait_for_message(began_ns, deadline_ns)
            elif self._wait(accepted, command, servers, deadline_ns):
                return
        cluster.warn(f"`submit` gave up on a command after {seconds(within_ns)}")

    def _offer(self, command: Any) -> _Accepted | None:
        """Offer the command to each connected server until one accepts it, the last leader first."""
        group = self._group
        for server in sorted(group.quorum.members, key=lambda server: server != self._leader):
            answer = group.start(server, command) if group.cluster.is_connected(server) else None
            if answer is None:
                continue
            index, term, is_accepted = answer
            if is_accepted:
                self._leader = server
                return _Accepted(server, index, term)
        return None

    def _wait_for_message(self, began_ns: int, deadline_ns: int) -> None:
        """A server becomes the leader through a reply, and then sends requests. Until then, asking only costs time."""
        kernel = self._group.cluster.kernel
        task = kernel.current
        assert task is not None
        waited_ns = kernel.now_ns - began_ns
        look_ns = max(LOOK_NS, waited_ns // LOOKS_IN_A_WAIT)
        self._seeking.append(task)
        kernel.park(self, max(0, min(look_ns, deadline_ns - kernel.now_ns)))
        self._seeking.remove(task)
        kernel.sleep(max(REACTION_NS, waited_ns // REACTIONS_IN_A_WAIT))

    def _on_message(self, event: Event) -> None:
        for task in self._seeking:
            self._group.cluster.kernel.wake(task)

    def _wait(self, accepted: _Accepted, command: Any, servers: int, deadline_ns: int) -> bool:
        """Return True once the command is applied, and False if its leader is replaced or time is up."""
        kernel = self._group.cluster.kernel
        task = kernel.current
        assert task is not None
        began_ns = kernel.now_ns
        while not self._is_applied(accepted, command, servers):
            if kernel.now_ns >= deadline_ns:
                return False
            is_committed = self._is_applied(accepted, command, servers=1)
            shortest_ns = SLOW_LOOK_NS if is_committed else LOOK_NS
            look_ns = max(shortest_ns, (kernel.now_ns - began_ns) // LOOKS_IN_A_WAIT)
            self._waiting[accepted.index].append(task)
            woken_by = kernel.park(self, min(look_ns, deadline_ns - kernel.now_ns))
            self._waiting[accepted.index].remove(task)
            if woken_by is TIMED_OUT and self._is_replaced(accepted):
                return self._is_applied(accepted, command, servers)
        return True

    def _is_applied(self, accepted: _Accepted, command: Any, servers: int) -> bool:
        applied = self._group.logs.applied[accepted.server]
        if accepted.index not in applied or not is_same(applied[accepted.index], command):
            return False
        return self._group.is_applied_by(accepted.index, servers)

    def _is_replaced(self, accepted: _Accepted) -> bool:
        """Whether its server has stepped down, or another leads a later term, as it may beyond a partition."""
        leader = find_leader(self._group)
        if leader is None:
            return True
        self._leader = leader
        return self._group.get_state(leader) != (accepted.term, True)

    # -- as an observer of the services --------------------------------------

    def begin(self, server: int, commands: list[Any], /) -> None:
        """A snapshot may cover any index, so all tasks look again."""
        for index in list(self._waiting):
            self._wake(index)

    def apply(self, server: int, command: Any, /) -> None:
        """Wake the tasks that wait for this entry."""
        self._wake(self._group.last_applied(server))

    def _wake(self, index: int) -> None:
        for task in self._waiting.get(index, ()):
            self._group.cluster.kernel.wake(task)
