"""A workload: clients at work on a cluster, and the judgement of what they saw."""

from functools import partial
from typing import Any

from raftkit.cluster import ClusterTask
from raftkit.cluster.clients._client import Client, RequestRouter
from raftkit.cluster.clients._request_generator import RequestGenerator
from raftkit.cluster.raft_group import RaftGroup
from raftkit.errors import RunFailed
from raftkit.linearizability import (
    MODELS,
    CheckResult,
    Counterexample,
    HistoryRecorder,
    HistoryVerdict,
    Model,
    Operation,
    Outcome,
    check,
    describe_counterexample,
    draw_counterexample,
    headline,
)
from raftkit.model import Failure, Verdict
from raftkit.simulator import random_stream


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
