"""The one way to make many runs: a pool takes tasks, and yields their outcomes as they end.

:class:`LocalPool` uses the cores of this machine, :class:`~raftkit.sessions.batch.dask.pool.DaskPool` those of a
cluster. Both give each task to a worker that the command supplies, so the results are the same.
"""

import queue
import threading
from collections.abc import Callable, Generator, Iterable, Iterator
from concurrent.futures import Future, ThreadPoolExecutor, wait
from contextlib import ExitStack
from itertools import islice
from typing import Any, Generic, ParamSpec, Protocol, TypeVar

from raftkit.runner.child.client import never_cancel, prestarted
from raftkit.runner.child.process import can_copy
from raftkit.sessions.batch.workers.cores_and_signals import allow_open_files, cores
from raftkit.sessions.batch.workers.task import TaskOutcome, TaskT, TaskWorker

AHEAD = 2
"""Items that are given out for each worker: enough that none is idle, few enough that the caller decides late."""
POLL_SECONDS = 0.25
FILES_A_JOB, OTHER_FILES = 12, 64
"""Open files of this process: pipes and buffers for each runner child, and all others."""


class Pool(Protocol[TaskT]):
    """Makes runs, in any order."""

    @property
    def jobs(self) -> int:
        """How many runs are made at a time."""
        ...

    def outcomes(
        self, tasks: Iterable[TaskT], should_stop: Callable[[], bool] = never_cancel
    ) -> Generator[TaskOutcome[TaskT]]:
        """Yield the outcome of each task as it ends. A trace that the worker has kept is in the task's folder.

        Args:
            tasks: Read only as far as tasks can begin soon, so it may be endless.
            should_stop: Called in the caller's thread, at least four times a second. When it returns True, no
                further task begins. Tasks that have begun are finished, unless it raises.

        Raises:
            OSError: A trace cannot be written.
            ClusterError: The Dask cluster is gone, or one of its workers cannot be used.
        """
        ...

    def close(self) -> None:
        """End all runs and workers at once. A second call does nothing."""
        ...


def open_pool(
    make_worker: Callable[..., TaskWorker[TaskT]], jobs: int | None, dask: str, *, forks: bool = False
) -> Pool[TaskT]:
    """Return a pool on the Dask cluster with this address, or else on this machine, by default with all cores.

    Args:
        forks: Whether runner children may be copies of this process. They then have all that is in its memory.

    Raises:
        ClusterError: There is no such cluster, or it cannot be used.
    """
    if not dask:
        pool = LocalPool(jobs or cores(), make_worker)
        if forks:
            pool.fork_children()
        return pool
    from raftkit.sessions.batch.dask.pool import DaskPool

    return DaskPool(dask, make_worker)


class _Worker(Protocol):
    def close(self) -> None: ...


W = TypeVar("W", bound=_Worker)
P = ParamSpec("P")
T = TypeVar("T")
Item = TypeVar("Item")


class LocalPool(Generic[W]):
    """Threads of this process, each with a worker of its own. The threads only wait: runner children do the work.

    A search that chooses each run by the one before, such as shrinking, uses :meth:`each` or :meth:`submit`.

    Args:
        make_worker: Creates a worker from a function that says whether to give up.
        is_cancelled: Asked by the workers ten times a second. They also give up when the pool is closed.
    """

    def __init__(
        self,
        jobs: int,
        make_worker: Callable[[Callable[[], bool]], W],
        is_cancelled: Callable[[], bool] = never_cancel,
    ) -> None:
        allow_open_files(jobs * FILES_A_JOB + OTHER_FILES)
        self.jobs = jobs
        self._make_worker = make_worker
        self._is_cancelled = is_cancelled
        self._is_closed = False
        self._is_giving_up = False
        self._local = threading.local()
        self._workers: list[W] = []
        self._futures: set[Future[Any]] = set()
        self._threads = ThreadPoolExecutor(jobs, "runs")
        self._spare_children = ExitStack()

    def fork_children(self) -> None:
        """Fork the runner children now, if that is possible: once threads run, this process cannot fork."""
        if can_copy():
            self._spare_children.enter_context(prestarted(min(self.jobs, cores())))

    def should_stop(self) -> bool:
        """Return whether the workers must give up."""
        return self._is_closed or self._is_giving_up or self._is_cancelled()

    @property
    def worker(self) -> W:
        """The worker of the calling thread, created at its first use."""
        if not hasattr(self._local, "worker"):
            self._local.worker = self._make_worker(self.should_stop)
            self._workers.append(self._local.worker)
        worker: W = self._local.worker
        return worker

    def submit(self, work: Callable[P, T], *args: P.args, **kwargs: P.kwargs) -> Future[T]:
        """Call a function in one of the threads."""
        future = self._threads.submit(work, *args, **kwargs)
        self._futures.add(future)
        future.add_done_callback(self._futures.discard)
        return future

    def each(
        self,
        items: Iterable[Item],
        work: Callable[[W, Item], T],
        should_stop: Callable[[], bool] = never_cancel,
    ) -> Generator[T]:
        """Yield ``work(worker, item)`` for each item, by the rules of :meth:`Pool.outcomes`."""
        under_way: set[Future[T]] = set()
        try:
            yield from self._each(iter(items), work, should_stop, under_way)
        except (Exception, KeyboardInterrupt):
            # Whatever ends the work must not take a verdict with it that another thread has found meanwhile.
            self._is_giving_up = True
            begun = [future for future in under_way if not future.cancel()]
            wait(begun)
            self._is_giving_up = False
            yield from (future.result() for future in begun if future.exception() is None)
            raise

    def _each(
        self,
        waiting: Iterator[Item],
        work: Callable[[W, Item], T],
        should_stop: Callable[[], bool],
        under_way: set[Future[T]],
    ) -> Generator[T]:
        ended = queue.SimpleQueue[Future[T]]()
        while True:
            if should_stop():
                waiting = iter(())
                for future in under_way:
                    future.cancel()
            for item in islice(waiting, self.jobs * AHEAD - len(under_way)):
                future = self.submit(lambda item: work(self.worker, item), item)
                under_way.add(future)
                future.add_done_callback(ended.put)
            if not under_way:
                return
            try:
                future = ended.get(timeout=POLL_SECONDS)
            except queue.Empty:
                continue
            under_way.remove(future)
            if not future.cancelled():
                yield future.result()

    def outcomes(
        self: "LocalPool[TaskWorker[TaskT]]",
        tasks: Iterable[TaskT],
        should_stop: Callable[[], bool] = never_cancel,
    ) -> Generator[TaskOutcome[TaskT]]:
        """Yield the outcome of each task as it ends. After ``should_stop``, the runs that have begun are finished."""
        return self.each(tasks, lambda worker, task: worker.make(task), should_stop)

    def close(self) -> None:
        """End all runs and workers at once."""
        self._is_closed = True
        wait([future for future in self._futures.copy() if not future.cancel()])
        while self._workers:
            self._workers.pop().close()
        self._spare_children.close()
        self._threads.shutdown()  # last, because Linux kills a runner child when the thread that started it ends
