"""One client: it asks for one thing at a time, and tells the trace what it asked for and what it was told.

Its requests go through the router, which hands each to one server and waits for the answer.
"""

from collections.abc import Callable, Mapping
from random import Random
from typing import Any

from raftkit.cluster import Cluster
from raftkit.cluster.clients._state_machine import ClientRequest, Replica
from raftkit.cluster.raft_group import RaftGroup
from raftkit.linearizability import Kind, Model, Outcome, Result
from raftkit.model import MS
from raftkit.simulator import Task
from raftkit.trace import OperationCalled, OperationReturned

PATIENCE_NS = 2_000 * MS
"""After this a client makes no further attempt: it gives the operation up, and goes on to its next."""
ATTEMPT_MS = (20, 300)
"""How long it waits for the server that has accepted its request, before it asks another: a draw, so that some retry
while their first attempt is still on its way."""
STRAY_PERCENT = 20
"""So often a client begins with any server, not with the last that answered: a deposed leader is asked, too."""
PAUSE_MS = (10, 40)
"""When no server accepts, and between two operations: a draw between these."""


class RequestRouter:
    """Wakes each waiting client when the replica of its server has the answer.

    Attributes:
        replicas: One for each server. A server that restarts or takes a snapshot gets a new one from its log.
    """

    def __init__(self, cluster: Cluster, model: Model[Any], requests: Mapping[str, ClientRequest]) -> None:
        self._cluster = cluster
        self._model = model
        self._requests = requests
        self.replicas: dict[int, Replica] = {}
        self._waiting: dict[int, tuple[int, ClientRequest, Task]] = {}

    def begin(self, server: int, commands: list[Any]) -> None:
        """A server's log begins anew: :class:`raftkit.cluster.raft_group.ApplyObserver`."""
        replica = self.replicas[server] = Replica(self._model, self._requests)
        for command in commands:
            replica.apply(command)
        self._wake(server)

    def apply(self, server: int, command: Any) -> None:
        """A server's log has another command: :class:`raftkit.cluster.raft_group.ApplyObserver`."""
        self.replicas[server].apply(command)
        self._wake(server)

    def wait(self, server: int, request: ClientRequest, patience_ns: int) -> tuple[Result] | None:
        """Wait for the answer of a server's replica, and no longer than that."""
        kernel = self._cluster.kernel
        answer = self.replicas[server].answer(request)
        if answer is None:
            task = kernel.current
            assert task is not None
            self._waiting[request.client] = (server, request, task)
            kernel.park(f"the answer to {request.command!r}", patience_ns)
            self._waiting.pop(request.client, None)
            answer = self.replicas[server].answer(request)
        return answer

    def _wake(self, server: int) -> None:
        for place, request, task in list(self._waiting.values()):
            if place == server and self.replicas[server].answer(request) is not None:
                self._cluster.kernel.wake(task)


class Client:
    """Asks any member that runs, even one that is cut off from its peers: a client cannot know that.

    Args:
        by_read_index: Whether gets bypass the log: they ask ``read_index``, and then look at the replica.
    """

    def __init__(
        self,
        number: int,
        group: RaftGroup,
        router: RequestRouter,
        rng: Random,
        *,
        by_read_index: bool = False,
    ) -> None:
        self._number = number
        self._group = group
        self._cluster = group.cluster
        self._members = group.quorum.members
        self._router = router
        self._rng = rng
        self._by_read_index = by_read_index
        self._server = self._any_member()

    def work(self, is_stopping: Callable[[], bool], next_request: Callable[[int], ClientRequest]) -> None:
        """Do one operation after another until told to stop."""
        while not is_stopping():
            self._operate(next_request(self._number))
            self._pause()

    def _operate(self, request: ClientRequest) -> None:
        cluster, action = self._cluster, request.action
        cluster.trace.emit(
            OperationCalled(
                cluster.now_ns, self._number, request.number, action.kind, action.key, action.value, action.expected
            )
        )  # fmt: skip
        outcome, result = self._insist(request)
        shown: Any = list(result) if isinstance(result, tuple) else result
        cluster.trace.emit(OperationReturned(cluster.now_ns, self._number, request.number, outcome, shown))

    def _insist(self, request: ClientRequest) -> tuple[Outcome, Result]:
        """Ask one server after another until one answers, or patience ends."""
        until_ns = self._cluster.now_ns + PATIENCE_NS
        if self._rng.randrange(100) < STRAY_PERCENT:
            self._server = self._any_member()
        perhaps = False
        refusals = 0
        while self._cluster.now_ns < until_ns:
            is_get = request.action.kind is Kind.GET
            if is_get and self._may_look():
                return Outcome.OK, self._router.replicas[self._server].look(request.action)
            accepted = False if is_get and self._trusts_read_index() else self._offer(request)
            perhaps = perhaps or accepted is not False
            if accepted:
                answer = self._router.wait(self._server, request, self._rng.randint(*ATTEMPT_MS) * MS)
                if answer is not None:
                    return Outcome.OK, answer[0]
            self._server = self._members[(self._members.index(self._server) + 1) % len(self._members)]
            refusals = 0 if accepted else refusals + 1
            if refusals >= len(self._members):
                refusals = 0
                self._pause()
        return (Outcome.INFO if perhaps else Outcome.FAIL), None

    def _any_member(self) -> int:
        return self._members[self._rng.randrange(len(self._members))]

    def _offer(self, request: ClientRequest) -> bool | None:
        """Offer the request to the current server; None if it went down meanwhile, so that the outcome is unknown."""
        if not self._cluster.is_alive(self._server):
            return False
        started = self._group.start(self._server, request.command)
        return None if started is None else started[2]

    def _trusts_read_index(self) -> bool:
        return self._by_read_index and not self._cluster.breaks_drift_bound

    def _may_look(self) -> bool:
        if not self._by_read_index:
            return False
        patience_ns = self._rng.randint(*ATTEMPT_MS) * MS
        return self._group.reads.may_look(self._server, patience_ns) and self._trusts_read_index()

    def _pause(self) -> None:
        self._cluster.sleep(self._rng.randint(*PAUSE_MS) * MS)
