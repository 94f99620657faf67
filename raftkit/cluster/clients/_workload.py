"""A workload: clients at work on a cluster, the service that they use, and the judgement of what they saw.

The service is a state machine above each server, which does what the commands in the server's log ask for. Each client
draws its requests from its own stream, with values that no other client writes.
"""

from collections.abc import Callable, Mapping
from functools import partial
from random import Random
from typing import Any

import msgspec

from raftkit.cluster import Cluster, ClusterTask
from raftkit.cluster.raft_group import RaftGroup
from raftkit.errors import RunFailed
from raftkit.linearizability import (
    MODELS,
    Action,
    CheckResult,
    Counterexample,
    HistoryRecorder,
    HistoryVerdict,
    Kind,
    Model,
    Operation,
    Outcome,
    Result,
    check,
    describe_counterexample,
    draw_counterexample,
    headline,
)
from raftkit.model import MS, Failure, Verdict
from raftkit.simulator import Task, random_stream
from raftkit.trace import OperationCalled, OperationReturned

KEY_NAMES = "xyzuvwpqrs"
OPERATIONS_A_KEY = 100
"""Then a fresh key takes its place: the search for an order is quick while a key's history is short."""
WEIGHTS = {Kind.GET: 4, Kind.PUT: 2, Kind.APPEND: 3, Kind.COMPARE_AND_SET: 2}


class Workload:
    """Clients of one test."""

    def __init__(self, group: RaftGroup, seed: str) -> None:
        self._group = group
        self._cluster = group.cluster
        self._seed = seed
        self._tasks: list[ClusterTask] = []
        self._model = ""
        self._is_stopping = False
        self._recorder = HistoryRecorder()

    @property
    def has_begun(self) -> bool:
        """Whether clients are, or were, at work."""
        return self._model != ""

    def begin(self, model: str, *, clients: int, keys: int, by_read_index: bool = False) -> None:
        """Put clients to work on a service whose keys are of a model, by its name; once in a test."""
        assert not self.has_begun
        self._model = model
        requests = RequestGenerator(MODELS[model], keys)
        router = RequestRouter(self._cluster, MODELS[model], requests.by_command)
        self._group.follow(router)
        self._cluster.trace.subscribe(self._recorder, *self._recorder.reads)
        for number in range(clients):
            rng = random_stream(f"{self._seed}/workload/client {number}")
            client = Client(number, self._group, router, rng, by_read_index=by_read_index)
            work = partial(client.work, lambda: self._is_stopping, partial(requests.draw, rng=rng))
            self._tasks.append(self._cluster.spawn(work, name=f"client {number}"))

    def judge(self) -> None:
        """Let clients end what they are at, and judge all that they saw.

        Raises:
            RunFailed: It is not linearizable (failed); it took too long to tell (an error); no operation
                got an answer (vacuous).
        """
        if not self._tasks:
            return
        self._is_stopping = True
        for task in self._tasks:
            task.join()
        self._tasks = []
        operations = self._recorder.operations()
        if not any(operation.outcome is Outcome.OK for operation in operations):
            raise RunFailed(_nothing_answered(len(operations)), Verdict.VACUOUS)
        if found := search_history(operations, MODELS[self._model]):
            raise RunFailed(history_failure(found))


def search_history(operations: list[Operation], model: Model[Any]) -> Counterexample | None:
    """Return operations that no order explains; None if the history is linearizable.

    Raises:
        RunFailed: The search has not finished (an error).
    """
    judgement = check(operations, model)
    if judgement.finding is HistoryVerdict.UNKNOWN:
        raise RunFailed(_unknown(judgement), Verdict.ERROR)
    return judgement.counterexample


def history_failure(found: Counterexample, caller: str = "client") -> Failure:
    """Return the failure for a history that is not linearizable."""
    picture = draw_counterexample(found, caller)
    return Failure(
        kind="NotLinearizable",
        summary=headline(found, caller),
        expected=f"an order of the operations on {found.key} that explains all answers, and in which each operation "
        "takes effect between its call and its answer",
        observed="there is no such order",
        details="\n".join(
            [*describe_counterexample(found, caller=caller), *([""] if picture else []), *picture]
        ),
    )


def _nothing_answered(operations: int) -> Failure:
    return Failure(
        kind="NothingAnswered",
        summary=f"none of the {operations} operations of the clients got an answer",
        expected="some answers, because only answers can be checked",
        observed="no answer at all, so nothing was checked",
        advice="find out whether a majority of the servers run and reach each other for long enough",
    )


def _unknown(judgement: CheckResult) -> Failure:
    return Failure(
        kind="LinearizabilityUnknown",
        summary=f"it took too long to tell whether {judgement.operations} operations are linearizable",
        expected="the search ends within its step limit",
        observed=f"no result for {', '.join(judgement.unknown)}, after {judgement.steps:,} steps in all",
        advice="use fewer clients or more keys: the search is faster if fewer operations overlap",
    )


class ClientRequest(msgspec.Struct, frozen=True):
    """What a client wants done, once; all its attempts bear the same number."""

    client: int
    number: int
    action: Action

    @property
    def command(self) -> str:
        """What goes into the log: a text, that any implementation can carry and people can read."""
        return f"client {self.client} #{self.number}: {self.action}"


class Replica:
    """The service above one server.

    Args:
        requests: Every request by its command. Other commands are passed over: steps of a suite write to the log, too.
    """

    def __init__(self, model: Model[Any], requests: Mapping[str, ClientRequest]) -> None:
        self._model = model
        self._requests = requests
        self._states: dict[str, Any] = {}
        self._answers: dict[int, tuple[int, Result]] = {}

    def apply(self, command: Any) -> None:
        """Take the next command of the log."""
        request = self._requests.get(command) if isinstance(command, str) else None
        if request is None or self._is_old(request):
            return
        key = request.action.key
        state, result = self._model.step(self._states.get(key, self._model.initial), request.action)
        self._states[key] = state
        self._answers[request.client] = (request.number, result)

    def answer(self, request: ClientRequest) -> tuple[Result] | None:
        """Give the result of a request, in a tuple of its own, once it has been carried out here."""
        number, result = self._answers.get(request.client, (0, None))
        return (result,) if number == request.number else None

    def look(self, action: Action) -> Result:
        """Carry out an action on the state of now, and forget it: what a get sees that goes past the log."""
        state = self._states.get(action.key, self._model.initial)
        return self._model.step(state, action)[1]

    def _is_old(self, request: ClientRequest) -> bool:
        """Whether a request comes a second time. Then it is not carried out again."""
        return request.number <= self._answers.get(request.client, (0, None))[0]


# One client: it asks for one thing at a time, and tells the trace what it asked for and what it was told.
#
# Its requests go through the router, which hands each to one server and waits for the answer.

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
        """A server's log begins anew: ``ApplyObserver``."""
        replica = self.replicas[server] = Replica(self._model, self._requests)
        for command in commands:
            replica.apply(command)
        self._wake(server)

    def apply(self, server: int, command: Any) -> None:
        """A server's log has another command: ``ApplyObserver``."""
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


class RequestGenerator:
    """Draws requests, and knows every one by its command.

    Args:
        keys: How many keys are in use at a time, at most ten.
    """

    def __init__(self, model: Model[Any], keys: int) -> None:
        self.by_command: dict[str, ClientRequest] = {}
        self._kinds = model.kinds
        self._weights = [WEIGHTS[kind] for kind in model.kinds]
        self._used = [0] * keys
        self._written: dict[str, list[str]] = {}

    def draw(self, client: int, rng: Random) -> ClientRequest:
        """Draw a client's next request."""
        place = rng.randrange(len(self._used))
        key = f"{KEY_NAMES[place]}{self._used[place] // OPERATIONS_A_KEY}"
        self._used[place] += 1
        number = len(self.by_command) + 1
        request = ClientRequest(client, number, self._action(client, number, key, rng))
        self.by_command[request.command] = request
        return request

    def _action(self, client: int, number: int, key: str, rng: Random) -> Action:
        kind = rng.choices(self._kinds, self._weights)[0]
        if kind is Kind.GET:
            return Action(kind, key)
        value = f"{_letters(client)}{number}"
        earlier = self._written.setdefault(key, [""])
        expected = rng.choice(earlier[-3:]) if kind is Kind.COMPARE_AND_SET else ""
        earlier.append(value)
        return Action(kind, key, value, expected)


def _letters(client: int) -> str:
    """Name a client so that values written one behind the other can be told apart: a, b, ..., z, ba, ..."""
    text = ""
    while True:
        client, letter = divmod(client, 26)
        text = chr(ord("a") + letter) + text
        if client == 0:
            return text
