"""The pool whose runs are made on a Dask cluster: what the client does, and what a Dask worker does for it."""

from collections import defaultdict, deque
from collections.abc import Callable, Generator, Iterable, Iterator
from contextlib import closing
from dataclasses import dataclass
from functools import partial
from itertools import islice, takewhile
from pathlib import Path
from typing import Generic

import msgspec

from raftkit.errors import ContractError
from raftkit.runner.child.client import RunCancelled, never_cancel
from raftkit.runner.explaining.failure_signature import failure_signature
from raftkit.runner.repeating.one_version import count_saves, with_one_version
from raftkit.sessions.batch.dask.bundle import Bundle, pack
from raftkit.sessions.batch.dask.cluster import DaskCluster
from raftkit.sessions.batch.dask.results import EncodedChunk, EncodedOutcome, encode_outcome, receive_outcomes
from raftkit.sessions.batch.dask.version_check import ClusterError
from raftkit.sessions.batch.dask.worker_folder import WorkerFolder, is_cancelled, open_worker_folder
from raftkit.sessions.batch.workers.task import KEPT_OF_A_GROUP, TaskFiles, TaskOutcome, TaskT, TaskWorker


@dataclass(frozen=True, slots=True)
class TaskChunk(Generic[TaskT]):
    """Tasks that one Dask worker makes in turn, and the class of the worker that makes them there."""

    make_worker: Callable[..., TaskWorker[TaskT]]
    tasks: tuple[TaskT, ...]


class DaskPool(Generic[TaskT]):
    """A ``Pool`` that sends tasks in chunks, with a bundle of their sources."""

    def __init__(self, address: str, make_worker: Callable[..., TaskWorker[TaskT]]) -> None:
        """Connect to the scheduler.

        Raises:
            ClusterError: There is no such cluster, or it cannot be used.
        """
        self._cluster = DaskCluster(address)
        self._make_worker = make_worker
        self._packed: tuple[TaskFiles, Bundle] | None = None

    @property
    def jobs(self) -> int:
        return self._cluster.jobs

    def close(self) -> None:
        """Disconnect. The Dask workers then end their runs."""
        self._cluster.close()

    def outcomes(
        self, tasks: Iterable[TaskT], should_stop: Callable[[], bool] = never_cancel
    ) -> Generator[TaskOutcome[TaskT]]:
        """Yield outcomes as their chunks end. After ``should_stop``, the chunks that were sent are finished."""
        waiting, lost = takewhile(lambda _: not should_stop(), tasks), deque[TaskT]()
        while True:
            refused: list[TaskOutcome[TaskT]] = []
            chunks = self._chunks(waiting, lost, refused)
            with closing(self._cluster.answers(run_chunk, chunks, should_stop)) as answers:
                for answer in answers:
                    if answer.task.tasks[0].sources.implementations:
                        count_saves()  # a worker may import a library from a folder that it shares with us
                    if answer.data is not None:
                        yield from receive_outcomes(answer.data, answer.task.tasks)
                    elif len(answer.task.tasks) > 1:
                        lost += answer.task.tasks
                    else:
                        yield TaskOutcome(task=answer.task.tasks[0], is_lost=True)
            yield from refused
            if not (refused or lost):
                return

    def _chunks(
        self, waiting: Iterator[TaskT], lost: deque[TaskT], refused: list[TaskOutcome[TaskT]]
    ) -> Iterator[tuple[Bundle, TaskChunk[TaskT]]]:
        """Yield chunks until there are no tasks, or until one is added to ``refused`` because it cannot be packed.

        The tasks of a lost chunk are sent again one by one, to find the task that kills its worker.
        """
        while True:
            if lost:
                tasks: tuple[TaskT, ...] = (lost.popleft(),)
            elif (first := next(waiting, None)) is not None:
                tasks = (first, *islice(waiting, first.chunk_size - 1))
            else:
                return
            try:
                bundle = self._bundle(tasks[0].sources)
            except ContractError as error:
                refused += [TaskOutcome(task=task, refused=str(error)) for task in tasks]
                return
            yield bundle, TaskChunk(self._make_worker, tasks)

    def _bundle(self, sources: TaskFiles) -> Bundle:
        if self._packed is None or self._packed[0] != sources:
            read = partial(pack, sources.implementations, sources.suites, whole_folders=sources.whole_folders)
            self._packed = sources, with_one_version(read)
        return self._packed[1]


def run_chunk(bundle: Bundle, chunk: TaskChunk[TaskT]) -> bytes:
    """Make a chunk's tasks on this Dask worker, and return an :class:`EncodedChunk` as bytes."""
    try:
        folder = open_worker_folder(bundle)
        with folder.reuse(partial(chunk.make_worker, is_cancelled, cwd=folder.cwd)) as worker:
            answer = EncodedChunk(tuple(_make(worker, chunk.tasks, folder)))
    except (ClusterError, OSError) as error:
        answer = EncodedChunk(trouble=str(error))
    except RunCancelled:
        answer = EncodedChunk()  # the client no longer waits for it
    return msgspec.msgpack.encode(answer)


def _make(
    worker: TaskWorker[TaskT], tasks: Iterable[TaskT], folder: WorkerFolder
) -> Iterator[EncodedOutcome]:
    failed_seeds = defaultdict[tuple[str, str, str], list[int]](list)
    for task in tasks:
        with folder.scratch() as scratch:
            outcome = worker.make(_relocated(task, folder, scratch / "run"))
            run_folder: Path | None = scratch / "run"
            signature = outcome.result and failure_signature(outcome.result, outcome.task.implementation)
            if signature and task.keep == "few":
                failed_seeds[signature.key].append(task.seed)
                if sum(seed < task.seed for seed in failed_seeds[signature.key]) >= KEPT_OF_A_GROUP:
                    run_folder = None  # the client would delete it
            yield encode_outcome(folder, outcome, run_folder)


def _relocated(task: TaskT, folder: WorkerFolder, run_folder: Path) -> TaskT:
    """Return the task with the paths that its files have on this machine."""
    test = task.test
    if test is not None and test.suite:
        test = msgspec.structs.replace(test, suite=str(folder.path(test.suite)))
    implementation = str(folder.path(task.implementation))
    return msgspec.structs.replace(task, implementation=implementation, test=test, folder=str(run_folder))
