"""Clusters without workers, and work that kills them."""

import os
from collections import deque
from collections.abc import Callable
from contextlib import closing
from functools import partial
from types import SimpleNamespace
from typing import Any

import msgspec
import pytest
from dask_cluster import WITHOUT_DASK
from waiting import PATIENCE_SECONDS

from raftkit.commands.grade.execution.worker import GradingWorker
from raftkit.sessions.batch.dask import cluster as dask_cluster
from raftkit.sessions.batch.dask.bundle import Bundle
from raftkit.sessions.batch.dask.cluster import DaskCluster, TaskAnswer
from raftkit.sessions.batch.dask.pool import DaskPool, EncodedChunk, EncodedOutcome
from raftkit.sessions.batch.dask.version_check import ClusterError, engine
from raftkit.sessions.batch.workers.task import RunTask, TaskFiles

distributed = pytest.importorskip("distributed", reason=WITHOUT_DASK)
BUNDLE = Bundle(name="b", engine=engine(), cwd=os.getcwd(), files={})


def work(bundle: Bundle, task: str) -> bytes:
    return task.encode()


class FragileClient:
    """One worker with many threads, which the task ``killer`` ends; what is on it then is lost with it."""

    def __init__(self) -> None:
        self.begun: list[str] = []
        self._running: list[Any] = []

    def submit(self, function: Callable[..., Any], *arguments: Any, **options: Any) -> Any:
        if function is not work:
            return None
        task = arguments[1]
        self.begun.append(task)
        future = SimpleNamespace(key=len(self.begun), task=task, status="finished", result=task.encode)
        future.add_done_callback = lambda tell: self._running.append((future, tell))
        return future

    def nthreads(self) -> dict[str, int]:
        """Called before work is given out, and then once more when something may have ended."""
        return {"worker": 1}

    def end(self) -> None:
        """Let all that runs end."""
        running, self._running = self._running, []
        is_killed = any(future.task == "killer" for future, _ in running)
        for future, tell in running:
            if is_killed:
                future.status = "error"
                future.exception = lambda: distributed.KilledWorker("task", None, 3)
            tell(future)

    def cancel(self, futures: list[Any]) -> None:
        """Nothing is left to end."""


def test_work_that_was_on_a_workers_last_journey_is_done_again_alone() -> None:
    """Only the run that kills its workers when it has them for itself is said to do so."""
    client = FragileClient()
    cluster = DaskCluster.__new__(DaskCluster)
    cluster.address, cluster._client, cluster._bundles, cluster._last_seen = "here", client, {}, 0.0

    def should_stop() -> bool:
        client.end()
        return False

    tasks = deque(["a", "killer", "b", "c", "d", "e"])
    answers = {
        answer.task: answer.data
        for answer in cluster.answers(work, ((BUNDLE, t) for t in tasks), should_stop)
    }
    assert answers == {"a": b"a", "killer": None, "b": b"b", "c": b"c", "d": b"d", "e": b"e"}
    assert client.begun == ["a", "killer", "b", "c", "a", "killer", "b", "c", "d", "e"]


class FragileCluster:
    """Loses each chunk that has seed 2, and answers for all others."""

    def __init__(self, address: str) -> None:
        pass

    def answers(self, function: object, chunks: Any, should_stop: object) -> Any:
        for _, chunk in list(chunks):
            data = msgspec.msgpack.encode(EncodedChunk((EncodedOutcome(),) * len(chunk.tasks)))
            yield TaskAnswer(chunk, None if any(task.seed == 2 for task in chunk.tasks) else data)


def test_of_a_lost_chunk_only_the_task_that_kills_workers_is_lost(monkeypatch: pytest.MonkeyPatch) -> None:
    monkeypatch.setattr("raftkit.sessions.batch.dask.pool.DaskCluster", FragileCluster)
    tasks = [RunTask(implementation="/raft.py", seed=seed, chunk_size=3) for seed in range(6)]
    outcomes = DaskPool("here", GradingWorker).outcomes(tasks)
    assert sorted((one.task.seed, one.is_lost) for one in outcomes) == [(n, n == 2) for n in range(6)]


def test_a_task_that_cannot_be_packed_is_refused_and_others_are_made(monkeypatch: pytest.MonkeyPatch) -> None:
    monkeypatch.setattr("raftkit.sessions.batch.dask.pool.DaskCluster", FragileCluster)
    missing = RunTask(implementation="/missing.py", sources=TaskFiles(("/missing.py",)))
    refused, made = DaskPool("here", GradingWorker).outcomes([missing, RunTask(implementation="/raft.py")])
    assert refused.refused.startswith("ContractError: there is no implementation")
    assert not made.refused


@pytest.mark.slow
def test_an_adaptive_cluster_at_rest_starts_a_worker_for_us(
    monkeypatch: pytest.MonkeyPatch, capsys: pytest.CaptureFixture[str]
) -> None:
    """It has none before there is work; a cluster that never gets one is refused, after a line that says what is awaited."""
    # This limit is for the first wait for a worker. Connecting to the scheduler may take longer on a busy machine.
    monkeypatch.setattr(dask_cluster, "CONNECT_SECONDS", 0.5)
    client = partial(distributed.Client, timeout=PATIENCE_SECONDS, set_as_default=False)
    monkeypatch.setattr(dask_cluster, "_connected", client)
    monkeypatch.setattr(dask_cluster, "PATIENCE_SECONDS", 1.0)
    options = {
        "n_workers": 0,
        "threads_per_worker": 1,
        "processes": False,
        "dashboard_address": "127.0.0.1:0",
    }
    with distributed.LocalCluster(protocol="tcp", host="127.0.0.1", **options) as local:
        with pytest.raises(ClusterError, match="has no worker"):
            DaskCluster(local.scheduler_address)
        assert "has no worker yet; waiting up to 1 s for one" in capsys.readouterr().err
        monkeypatch.setattr(dask_cluster, "PATIENCE_SECONDS", 60.0)
        local.adapt(minimum=0, maximum=1, interval="100ms")
        with closing(DaskCluster(local.scheduler_address)) as cluster:
            answers = list(cluster.answers(work, [(BUNDLE, "a")], lambda: False))
        assert [answer.data for answer in answers] == [b"a"]


@pytest.mark.slow
def test_a_lost_scheduler_is_told_without_the_words_of_dask() -> None:
    options = {
        "n_workers": 1,
        "threads_per_worker": 1,
        "processes": False,
        "dashboard_address": "127.0.0.1:0",
    }
    with distributed.LocalCluster(protocol="tcp", host="127.0.0.1", **options) as local:
        cluster = DaskCluster(local.scheduler_address)
        under_way = cluster.answers(work, [(BUNDLE, "a")] * 100, lambda: False)
        assert next(under_way).data == b"a"
    with closing(cluster):
        for answers in (under_way, cluster.answers(work, [(BUNDLE, "b")], lambda: False)):
            with pytest.raises(ClusterError, match=r"no longer answers, .* can reach it$"):
                list(answers)
