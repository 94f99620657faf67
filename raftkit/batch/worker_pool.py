"""Threads that make runs, several at a time, each with a worker of its own: a runner child, say."""

import threading
from collections.abc import Callable, Iterable, Iterator
from concurrent.futures import FIRST_COMPLETED, Future, ThreadPoolExecutor, wait
from itertools import islice
from typing import Generic, ParamSpec, Protocol, TypeVar

from raftkit.runner.child.client import never_cancel

AHEAD = 2
"""Items that wait for each worker: enough that none is idle, few enough that an end comes soon."""


class _Worker(Protocol):
    def close(self) -> None: ...


W = TypeVar("W", bound=_Worker)
P = ParamSpec("P")
T = TypeVar("T")
Item = TypeVar("Item")


class WorkerPool(Generic[W]):
    """Keeps one worker a thread.

    Args:
        jobs: How many at a time.
        make_worker: Makes one; it is given a function that says whether to give up.
        should_stop: Asked ten times a second; a closed pool gives up in any case.
    """

    def __init__(
        self,
        jobs: int,
        make_worker: Callable[[Callable[[], bool]], W],
        should_stop: Callable[[], bool] = never_cancel,
    ) -> None:
        self.jobs = jobs
        self._make_worker = make_worker
        self._stop_wanted = should_stop
        self._is_closed = threading.Event()
        self._own = threading.local()
        self._workers: list[W] = []
        self._threads = ThreadPoolExecutor(jobs, "runs")

    def should_stop(self) -> bool:
        """Whether to give up."""
        return self._is_closed.is_set() or self._stop_wanted()

    @property
    def worker(self) -> W:
        """The calling thread's own, made when it is first asked for."""
        if not hasattr(self._own, "worker"):
            self._own.worker = self._make_worker(self.should_stop)
            self._workers.append(self._own.worker)
        worker: W = self._own.worker
        return worker

    def submit(self, work: Callable[P, T], *args: P.args, **kwargs: P.kwargs) -> Future[T]:
        """Let something be done in one of the threads."""
        return self._threads.submit(work, *args, **kwargs)

    def each(self, items: Iterable[Item], work: Callable[[W, Item], T]) -> Iterator[T]:
        """Yield what comes of each item, as it comes; ``items`` is asked only for what can be begun soon."""
        waiting = iter(items)
        under_way: set[Future[T]] = set()
        while True:
            room = self.jobs * AHEAD - len(under_way)
            under_way |= {
                self.submit(lambda item: work(self.worker, item), item) for item in islice(waiting, room)
            }
            if not under_way:
                return
            done, under_way = wait(under_way, return_when=FIRST_COMPLETED)
            for future in done:
                yield future.result()

    def close(self) -> None:
        """End what is under way, at once."""
        self._is_closed.set()
        self._threads.shutdown(cancel_futures=True)
        for worker in self._workers:
            worker.close()
